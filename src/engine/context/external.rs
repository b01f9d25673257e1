//! Provides the variables and the outputs of other roots that a specification reads.

use super::{Context, UpstreamState};
use crate::platform;
use pravo_model::{OutputNames, PublishedOutputs, StateLocation};
use pravo_spec::{ExternalValues, RemoteRead};
use std::env::VarError;

impl ExternalValues for Context {
    fn variable(&self, name: &str) -> Result<String, VarError> {
        let pinned = self.pinned_variables.get(name);
        match pinned.filter(|_| name != platform::IDENTITY) {
            Some(value) => value.clone().ok_or(VarError::NotPresent),
            None => self.platform.public_variable(name),
        }
    }

    fn outputs(&self, location: &StateLocation) -> Result<PublishedOutputs, String> {
        self.pinned_outputs(&UpstreamState::State(location.clone()))
    }

    fn note_outputs_read(&self, location: &StateLocation, names: &OutputNames) {
        self.note_names(&UpstreamState::State(location.clone()), names);
    }

    fn has_planned_outputs(&self) -> bool {
        self.other_roots
            .as_ref()
            .is_some_and(|others| others.has_given_changes())
    }

    fn awaits_changes(&self, read: &RemoteRead) -> bool {
        self.planned_outputs_in(read)
            .iter()
            .any(|output| !output.origin.causes.is_empty())
    }
}
