//! The current resource graph of a session, which each round of a plan replaces.

use super::Estate;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

/// A shared handle that always points to the newest graph. Earlier ones are kept, so a reference to
/// one stays valid.
#[derive(Clone)]
pub(crate) struct CurrentEstate(Arc<Version>);

struct Version {
    estate: Arc<Estate>,
    next: OnceLock<CurrentEstate>,
}

impl CurrentEstate {
    pub(crate) fn new(estate: Arc<Estate>) -> Self {
        let next = OnceLock::new();
        Self(Arc::new(Version { estate, next }))
    }

    /// Replaces the graph. No node may be running, because indexes change.
    pub(crate) fn replace(&self, estate: Arc<Estate>) {
        self.newest().next.get_or_init(|| Self::new(estate));
    }

    fn newest(&self) -> &Version {
        let mut version = &*self.0;
        while let Some(next) = version.next.get() {
            version = &next.0;
        }
        version
    }
}

impl Deref for CurrentEstate {
    type Target = Arc<Estate>;

    fn deref(&self) -> &Arc<Estate> {
        &self.newest().estate
    }
}
