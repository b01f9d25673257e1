//! Lays the planned outputs of another root over its recorded ones, for a preview.
//!
//! The reader first reads the state with its own credentials, so a preview gives it nothing that it
//! could not read after the apply.

use super::upstream::{LACKS_TYPE, name_of};
use super::{Context, UpstreamState};
use crate::other_roots::{NextOutput, PendingOutputs};
use crate::storage::RemoteStateError;
use pravo_model::json::type_to_json;
use pravo_model::{Data, PublishedOutputs};
use pravo_spec::RemoteRead;
use serde_json::{Value, json};

impl Context {
    /// Reads the outputs of a state, with all changes that a root of the same command plans there.
    pub(super) fn read_with_planned(
        &self,
        upstream: &UpstreamState,
    ) -> Result<PublishedOutputs, RemoteStateError> {
        let next = match &self.other_roots {
            Some(others) => others.next_outputs(&upstream.id(self))?,
            None => None,
        };
        let Some(next) = next else {
            return upstream.read(self);
        };

        let mut published = match upstream.read(self) {
            Err(RemoteStateError::Missing(_)) if next.are_first => PublishedOutputs::default(),
            other => other?,
        };
        for (address, output) in &next.changed {
            match upstream {
                UpstreamState::State(_) => lay_over_for_cue(&mut published, address, output),
                UpstreamState::File(_) => lay_over_for_folder(&mut published, address, output),
            }
        }
        Ok(published)
    }

    /// Returns this context with the recorded outputs of other roots, in place of any planned ones.
    pub(crate) fn without_planned_outputs(&self) -> Self {
        let mut context = self.clone();
        if context.other_roots.take().is_some() {
            context.upstream = Default::default();
        }
        context
    }

    pub(crate) fn is_one_of_many_roots(&self) -> bool {
        self.other_roots.is_some()
    }

    /// Returns the planned outputs that a read names.
    pub(crate) fn planned_outputs_in(&self, read: &RemoteRead) -> Vec<&NextOutput> {
        let upstream = read
            .source
            .as_ref()
            .and_then(|it| UpstreamState::of(it, self).ok()?);
        let next = self
            .other_roots
            .as_ref()
            .zip(upstream)
            .and_then(|(others, it)| others.next_outputs(&it.id(self)).ok()?);

        let changed = next.into_iter().flat_map(|it| it.changed.values());
        changed
            .filter(|output| read.names.contains(&output.origin.name))
            .collect()
    }
}

/// CUE gets only the name of a sensitive output.
fn lay_over_for_cue(published: &mut PublishedOutputs, address: &str, output: &NextOutput) {
    let name = PublishedOutputs::name_of(address);
    let is_sensitive = output.is_sensitive || published.sensitive.contains(&name);

    if output.value == PendingOutputs::Typed {
        return;
    }

    published.sensitive.retain(|it| *it != name);
    match &output.value {
        PendingOutputs::Removed => drop(published.values.shift_remove(&name)),
        PendingOutputs::Planned(value) if !is_sensitive => {
            published.values.insert(name.clone(), Value::Null);
            published.planned.insert(name, value.clone());
        }
        PendingOutputs::Planned(_) | PendingOutputs::Hidden | PendingOutputs::Typed => {
            published.values.shift_remove(&name);
            published.sensitive.push(name);
        }
    }
}

/// A folder gets the value of a sensitive output too, and hides it.
fn lay_over_for_folder(published: &mut PublishedOutputs, address: &str, output: &NextOutput) {
    let name = name_of(address);
    if output.value == PendingOutputs::Removed {
        published.values.shift_remove(&name);
        return;
    }

    let entry = published
        .values
        .entry(&name)
        .or_insert_with(|| json!({"value": null}));
    if output.is_sensitive {
        entry["sensitive"] = true.into();
    }
    if output.kind.is_some() {
        entry[LACKS_TYPE] = false.into();
    }

    match (&output.value, &output.kind) {
        (PendingOutputs::Planned(value), Some(kind)) => {
            let typed = Data::Dynamic(kind.clone().into(), value.clone().into());
            published.planned.insert(name, typed);
        }
        (PendingOutputs::Planned(value), None) => {
            drop(published.planned.insert(name, value.clone()))
        }
        (_, Some(kind)) => entry["type"] = type_to_json(kind),
        (_, None) => {}
    }
}
