//! Everything that the viewer knows about a state at one moment.

mod activity;
mod loader;
mod plans;
mod resources;

pub(crate) use activity::{Activity, Step, is_running};
pub(crate) use loader::Loader;
pub(crate) use plans::{Changes, FILE, Plans, ShownPlan};
pub(crate) use resources::{Resource, Resources, natural_order, public_values};

use pravo_engine::{Diagnostic, Project, State, Time};
use pravo_render::Spelling;
use std::sync::Arc;

/// A state as it was read. A part that could not be read is that of the snapshot before.
#[derive(Clone, Default)]
pub(crate) struct Snapshot {
    /// Counts the snapshots. It is 0 until the state was first read.
    pub(crate) version: u64,
    /// The name of the root, for the heading.
    pub(crate) title: String,
    /// The workspace that is shown, if the root is a Terraform folder.
    pub(crate) workspace: Option<String>,
    /// Spells addresses in the language of the root.
    pub(crate) spelling: Arc<Spelling>,
    /// `None` if the state has never been opened.
    pub(crate) state: Option<Arc<State>>,
    /// `None` if the records have never been read.
    pub(crate) read_at: Option<Time>,
    pub(crate) resources: Arc<Resources>,
    pub(crate) plans: Arc<Plans>,
    pub(crate) activity: Arc<Activity>,
    pub(crate) problems: Vec<Diagnostic>,
}

impl Snapshot {
    /// Returns a snapshot that has only the title and the spelling of a project.
    pub(crate) fn empty(project: &Project) -> Self {
        let name = project.root().file_name().unwrap_or_default();
        Self {
            title: name.display().to_string(),
            spelling: Arc::new(project.spelling()),
            ..Self::default()
        }
    }

    /// Returns the time by the clock of the state, if that is open.
    pub(crate) fn now(&self) -> Option<Time> {
        self.state.as_deref().map(State::now)
    }

    /// Computes the search text of each resource, so that the first search does not wait for it.
    pub(crate) fn prepare_search(&self) {
        if let Some(state) = &self.state {
            for resource in self.resources.all() {
                resource.search_text(state, self.spelling.syntax);
            }
        }
    }
}
