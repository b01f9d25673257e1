//! The current resource graph of a session, which each round of a plan replaces.

use super::ResourceGraph;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

/// A shared handle that always points to the newest graph. Earlier ones are kept, so a reference to
/// one stays valid.
#[derive(Clone)]
pub(crate) struct CurrentGraph(Arc<Version>);

struct Version {
    graph: Arc<ResourceGraph>,
    next: OnceLock<CurrentGraph>,
}

impl CurrentGraph {
    pub(crate) fn new(graph: Arc<ResourceGraph>) -> Self {
        let next = OnceLock::new();
        Self(Arc::new(Version { graph, next }))
    }

    /// Replaces the graph. No node may be running, because indexes change.
    pub(crate) fn replace(&self, graph: Arc<ResourceGraph>) {
        self.newest().next.get_or_init(|| Self::new(graph));
    }

    fn newest(&self) -> &Version {
        let mut version = &*self.0;
        while let Some(next) = version.next.get() {
            version = &next.0;
        }
        version
    }
}

impl Deref for CurrentGraph {
    type Target = Arc<ResourceGraph>;

    fn deref(&self) -> &Arc<ResourceGraph> {
        &self.newest().graph
    }
}
