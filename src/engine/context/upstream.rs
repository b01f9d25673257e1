//! Keeps the outputs that a command has read of other roots, and finds out if they still hold.
//!
//! A command uses one version of them: that of its saved plan, or the first that it reads.
//! An apply that has waited reads them again, and is stale if one that its text names differs.

use super::Context;
use crate::other_roots::StateId;
use crate::storage::RemoteStateError;
use pravo_actors::RunError;
use pravo_model::{Address, Output, OutputNames, PublishedOutputs, StateLocation, json};
use pravo_plan::saved::PlanInputs;
use pravo_spec::RemoteSource;
use pravo_spec::terraform::{Place, Tfstate};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{MutexGuard, PoisonError};

/// The field of an output in a saved plan that says that the output may have been a set.
pub(super) const LACKS_TYPE: &str = "lacks_type";

/// The state of another root, as its reader names it.
#[derive(Clone)]
pub(crate) enum UpstreamState {
    /// By `#RemoteOutputs`.
    State(StateLocation),
    /// By `terraform_remote_state`.
    File(Box<Tfstate>),
}

/// All that a command knows about other roots. Each map has the keys of [`UpstreamState::key`].
#[derive(Default)]
pub(super) struct UpstreamReads {
    outputs: BTreeMap<String, PublishedOutputs>,
    names: BTreeMap<String, OutputNames>,
    /// The states that the evaluation has asked for.
    asked: BTreeMap<String, UpstreamState>,
    /// The reads that failed. They aren't repeated, because the graph was built without them.
    failures: BTreeMap<String, String>,
    /// The root's own state, once the others were compared with the plan.
    checked_for: Option<StateLocation>,
}

impl UpstreamReads {
    pub(super) fn of_plan(saved: &PlanInputs) -> Self {
        Self {
            outputs: saved.remote.clone(),
            names: saved.remote_names.clone(),
            ..Self::default()
        }
    }
}

impl UpstreamState {
    /// Returns the state that a reader names, or `None` if pravo keeps none in that backend.
    pub(crate) fn of(source: &RemoteSource, context: &Context) -> Result<Option<Self>, String> {
        Ok(match source {
            RemoteSource::State(location) => Some(Self::State(location.clone())),
            RemoteSource::Backend(it) => {
                let place = Place::new(&it.backend, &it.settings, context.host(), &it.workspace)?;
                place.tfstate.map(|file| Self::File(file.into()))
            }
        })
    }

    /// Returns its name in a saved plan.
    fn key(&self) -> String {
        if let Self::File(place) = self
            && let Some(server) = &place.server
        {
            return format!("{} {}", self.address(), server.settings_digest);
        }
        self.address()
    }

    /// Returns its name without the settings of a server. A saved plan may have only that.
    fn address(&self) -> String {
        match self {
            Self::State(location) => location.full_name(),
            Self::File(place) => {
                format!("terraform_remote_state {}", place.usual_state().full_name())
            }
        }
    }

    pub(crate) fn id(&self, context: &Context) -> StateId {
        match self {
            Self::State(location) => context.state_id(location),
            Self::File(place) => context.state_id(&place.state_beside(context.host())),
        }
    }

    pub(super) fn read(&self, context: &Context) -> Result<PublishedOutputs, RemoteStateError> {
        let read = || match self {
            Self::State(location) => {
                Ok(context.storage.read_current_outputs(location)?.published())
            }
            Self::File(place) => context.kind.remote_state(context, place),
        };

        // The evaluator may ask from the runtime of the actors, in which no other can be run.
        let reading = std::thread::scope(|scope| scope.spawn(read).join());
        reading.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    /// Returns the value of an output without its type, and true if it is sensitive.
    fn output<'a>(&self, all: &'a PublishedOutputs, name: &String) -> Option<(&'a Value, bool)> {
        match (self, all.values.get(name)) {
            (_, None) => all.sensitive.contains(name).then_some((&Value::Null, true)),
            (Self::State(_), Some(value)) => Some((value, false)),
            (Self::File(_), Some(output)) => Some((&output["value"], output["sensitive"] == true)),
        }
    }

    fn has_same_type(
        &self,
        then: &PublishedOutputs,
        now: &PublishedOutputs,
        name: &String,
    ) -> bool {
        let kind = |all: &PublishedOutputs| match self {
            Self::State(_) => None,
            Self::File(_) => json::type_from_json(&all.values.get(name)?["type"]).ok(),
        };
        Output::have_same_type(kind(then).as_ref(), kind(now).as_ref())
    }

    /// Says how one output differs, without its values.
    fn difference(
        &self,
        then: &PublishedOutputs,
        now: &PublishedOutputs,
        name: &String,
    ) -> Option<String> {
        let change = match (self.output(then, name), self.output(now, name)) {
            (old, new) if old == new && self.has_same_type(then, now, name) => return None,
            (None, _) => "is new",
            (_, None) => "is gone",
            (Some((_, false)), Some((_, true))) => "has become sensitive",
            (Some((_, true)), Some((_, false))) => "is no longer sensitive",
            _ => "has changed",
        };
        Some(format!("the output {name} of {self} {change}"))
    }
}

impl std::fmt::Display for UpstreamState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::State(location) => location.fmt(f),
            Self::File(place) => place.fmt(f),
        }
    }
}

impl Context {
    /// Returns the outputs that this command or its saved plan has of a state, and else reads them.
    pub(crate) fn pinned_outputs(
        &self,
        upstream: &UpstreamState,
    ) -> Result<PublishedOutputs, String> {
        let key = upstream.key();
        if !self.reads().asked.contains_key(&key) {
            if let Err(failure) = self.read_first(upstream) {
                self.reads().failures.insert(key.clone(), failure);
            }
            self.reads().asked.insert(key.clone(), upstream.clone());
        }

        let reads = self.reads();
        reads
            .failures
            .get(&key)
            .cloned()
            .map_or_else(|| Ok(reads.outputs[&key].clone()), Err)
    }

    fn read_first(&self, upstream: &UpstreamState) -> Result<(), String> {
        let saved_earlier = self.reads().outputs.remove(&upstream.address());
        self.reads()
            .outputs
            .extend(saved_earlier.map(|it| (upstream.key(), it)));

        if !self.reads().outputs.contains_key(&upstream.key()) {
            let published = self
                .read_with_planned(upstream)
                .map_err(|it| it.to_string())?;
            self.reads()
                .outputs
                .entry(upstream.key())
                .or_insert(published);
            return Ok(());
        }

        // The apply may be the first to know a location, after the check of the saved plan.
        let Some(own) = self.reads().checked_for.clone() else {
            return Ok(());
        };
        match self.changes_in(upstream, &own)?.first() {
            Some(change) => Err(format!(
                "{change} since the plan was made; run {} again",
                self.command("plan")
            )),
            None => Ok(()),
        }
    }

    /// Notes some outputs that the root reads.
    pub(crate) fn note_names(&self, upstream: &UpstreamState, names: &OutputNames) {
        self.reads()
            .names
            .entry(upstream.key())
            .or_default()
            .merge(names);
    }

    /// Returns true if the saved plan has outputs of a state that the root has not asked for yet.
    pub(crate) fn has_unasked_states(&self) -> bool {
        let reads = self.reads();
        reads
            .outputs
            .keys()
            .any(|key| !reads.asked.contains_key(key))
    }

    /// Returns the states that the root has asked for so far, with the outputs that it names.
    pub(crate) fn states_read(&self) -> Vec<(UpstreamState, OutputNames)> {
        let reads = self.reads();
        let names = |key| reads.names.get(key).cloned().unwrap_or_default();
        reads
            .asked
            .iter()
            .map(|(key, it)| (it.clone(), names(key)))
            .collect()
    }

    /// Returns a warning for each state of which the root reads outputs that may have been sets.
    pub(crate) fn warnings_of_missing_types(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (upstream, names) in self.states_read() {
            let reads = self.reads();
            let outputs = reads.outputs.get(&upstream.key()).into_iter();
            let untyped = outputs
                .flat_map(|it| &it.values)
                .filter(|(name, output)| names.contains(name) && output[LACKS_TYPE] == true);
            let untyped = Vec::from_iter(untyped.map(|(name, _)| name.as_str()));

            if matches!(upstream, UpstreamState::File(_)) && !untyped.is_empty() {
                warnings.push(format!(
                    "this plan destroys objects, and {upstream} has no type for {}: a set arrives \
                     as a list, which gives a loop other keys; apply that root once, and plan again",
                    pravo_plan::some_of(&untyped)
                ));
            }
        }
        warnings
    }

    /// Saves in a plan only the remote outputs that it has used. Unused outputs are left out,
    /// because they may be secrets.
    pub(crate) fn keep_outputs_read(&self, inputs: &mut PlanInputs) {
        let reads = self.reads();
        inputs.remote = reads.outputs.clone();
        inputs.remote_names = reads.names.clone();

        for (key, kept) in &mut inputs.remote {
            let is_read = |name: &String| reads.names.get(key).is_some_and(|it| it.contains(name));
            kept.values.retain(|name, _| is_read(name));
            kept.sensitive.retain(is_read);
        }
    }

    /// Reads the other roots again, and describes each output that is read and differs.
    pub(crate) fn changed_outputs(&self, own: &StateLocation) -> Result<Vec<String>, String> {
        self.reads().checked_for = Some(own.clone());
        let asked = self.reads().asked.clone();

        let mut changes = Vec::new();
        for upstream in asked.values() {
            changes.extend(self.changes_in(upstream, own)?);
        }
        Ok(changes)
    }

    /// Like [`Context::changed_outputs`], and fails if there are any.
    pub(crate) fn check_outputs(
        &self,
        own: &StateLocation,
        is_saved: bool,
    ) -> Result<(), RunError> {
        let changes = self.changed_outputs(own).map_err(RunError::failed)?;
        if changes.is_empty() {
            Ok(())
        } else {
            Err(RunError::stale(is_saved, &changes, &self.command_hints()))
        }
    }

    fn changes_in(
        &self,
        upstream: &UpstreamState,
        own: &StateLocation,
    ) -> Result<Vec<String>, String> {
        let names = self
            .reads()
            .names
            .get(&upstream.key())
            .cloned()
            .unwrap_or_default();
        let then = self.reads().outputs.get(&upstream.key()).cloned();
        let is_own = upstream.id(self) == self.state_id(own);
        let Some(then) = then.filter(|_| !names.is_empty() && !is_own) else {
            return Ok(Vec::new());
        };

        let now = match upstream.read(self) {
            Ok(now) => now,
            Err(RemoteStateError::Missing(_)) => PublishedOutputs::default(),
            Err(RemoteStateError::Denied(why)) => {
                self.warn_once(format!(
                    "the plan keeps the outputs of {upstream}, which may have changed: {why}"
                ));
                return Ok(Vec::new());
            }
            Err(RemoteStateError::Failed(why)) => {
                return Err(format!(
                    "cannot check the outputs that the plan has read: {why}"
                ));
            }
        };

        let all = [&then, &now]
            .into_iter()
            .flat_map(|it| it.values.keys().chain(&it.sensitive));
        let read = BTreeSet::from_iter(all.filter(|name| names.contains(name)));
        Ok(read
            .into_iter()
            .filter_map(|name| upstream.difference(&then, &now, name))
            .collect())
    }

    fn reads(&self) -> MutexGuard<'_, UpstreamReads> {
        self.upstream.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the name under which a folder sees the output with this address.
pub(crate) fn name_of(address: &str) -> String {
    let label = Address::parse(address)
        .ok()
        .filter(|it| it.steps().len() == 1);
    label.map_or_else(|| address.to_owned(), |it| it.name())
}
