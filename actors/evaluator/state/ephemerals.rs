//! Decides when ephemeral values are needed, and keeps them out of messages.

use super::{EvalState, ProviderNow};
use crate::graph::ephemerals::{EphemeralKind, EphemeralReader};
use pravo_model::{Address, Data};
use pravo_spec::SpecErrors;
use std::sync::Arc;

/// The status of an ephemeral value in this run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum EphemeralStatus {
    /// No node has asked for the value yet.
    #[default]
    NotRequested,
    /// Its arguments are not known yet, or it depends on a change that is not applied yet.
    Deferred,
    /// Its value has been filled into the specification.
    Available,
}

/// An ephemeral resource to open, or a function to call.
#[derive(Clone, Debug)]
pub(crate) struct EphemeralCall {
    /// Its configuration or arguments.
    pub(crate) config: Data,
    /// The instance that opens it; a function needs none.
    pub(crate) provider: Option<ProviderNow>,
    /// The number of dependencies that an apply has yet to change. A value that was obtained with
    /// another number is outdated.
    pub(crate) pending: usize,
}

/// The next step in getting the value of an ephemeral resource or a function call.
#[derive(Clone, Debug)]
pub(crate) enum EphemeralStep {
    /// No provider call is needed, because the value is available or is already deferred.
    Nothing,
    /// The value is known only after an apply.
    Defer,
    Run(EphemeralCall),
}

impl EvalState {
    /// Returns true if the reader needs an ephemeral value that has not been requested yet.
    pub(super) fn lacks(&self, reader: EphemeralReader<'_>) -> bool {
        let mut indexes = self.graph.ephemerals.of(reader).iter();
        indexes.any(|index| self.ephemerals[*index] == EphemeralStatus::NotRequested)
    }

    /// Returns true if the reader needs an ephemeral value that is not available now.
    pub(super) fn lacks_value(&self, reader: EphemeralReader<'_>) -> bool {
        let mut indexes = self.graph.ephemerals.of(reader).iter();
        indexes.any(|index| self.ephemerals[*index] != EphemeralStatus::Available)
    }

    /// Returns true if the reader needs an ephemeral value that this plan or a later one may still
    /// get. No plan gets one whose arguments come from a function such as `timestamp`.
    pub(super) fn awaits_value(&self, reader: EphemeralReader<'_>) -> bool {
        let is_awaited = |index: &usize| match self.ephemerals[*index] {
            EphemeralStatus::NotRequested => true,
            EphemeralStatus::Deferred => {
                let dependencies = &self.graph.ephemerals.list[*index].decl.dependencies;
                !dependencies.iter().all(|it| self.is_known(it))
                    || !self.pending_before_opening(*index).is_empty()
            }
            EphemeralStatus::Available => false,
        };
        self.graph.ephemerals.of(reader).iter().any(is_awaited)
    }

    /// Returns true if the reader needs a function that has not been called yet.
    pub(super) fn lacks_call(&self, reader: EphemeralReader<'_>) -> bool {
        let ephemerals = &self.graph.ephemerals;
        let not_requested =
            |index: &usize| self.ephemerals[*index] == EphemeralStatus::NotRequested;
        let mut indexes = ephemerals.of(reader).iter();
        indexes.any(|index| not_requested(index) && ephemerals.list[*index].is_call())
    }

    /// Returns the next step for getting an ephemeral value. `for_delete` is true if it is needed
    /// to destroy an object, which may have to happen before its dependencies are replaced.
    pub(crate) fn request(
        &mut self,
        index: usize,
        for_delete: bool,
    ) -> Result<EphemeralStep, SpecErrors> {
        let status = self.ephemerals[index];
        if status == EphemeralStatus::Available
            || status == EphemeralStatus::Deferred && !for_delete
        {
            return Ok(EphemeralStep::Nothing);
        }
        let graph = Arc::clone(&self.graph);
        let ephemeral = &graph.ephemerals.list[index];
        let (typed, key) = match &ephemeral.kind {
            EphemeralKind::Variable => return Ok(EphemeralStep::Nothing),
            EphemeralKind::Ephemeral(resource_type, typed) => {
                (typed, Some(&resource_type.provider_key))
            }
            EphemeralKind::Call(_, typed, _) => (typed, None),
        };
        self.fill_addresses(&ephemeral.decl.dependencies)?;
        let evaluate = |state: &mut Self| {
            let language = state.spec.language()?;
            let config = language.evaluate_config(ephemeral.address(), &typed.schema);
            state.redact_errors(config)
        };
        let mut config = evaluate(self)?;
        if for_delete && !config.is_wholly_known() {
            // The object still lies where the records say, so that is where to log in.
            config = self.with_recorded_values(&ephemeral.decl.dependencies, evaluate)?;
        }
        self.note_ephemeral_config(ephemeral.address(), &typed.block, &config)?;

        let provider = match key {
            Some(key) if for_delete => Some(self.provider_of_recorded(key)?),
            Some(key) => Some(self.provider(key)?),
            None => None,
        };
        let is_known = provider.as_ref().is_none_or(ProviderNow::is_known);
        let pending = self.pending_before_opening(index);
        // A provider needs its credentials to plan at all, so they wait only for objects that do
        // not exist yet. They are opened again after each change.
        let exists = |at: &usize| {
            self.record(*at).is_some_and(|record| !record.gone)
                && (for_delete || self.keeps_object(*at))
        };
        let may_open = pending.is_empty()
            || graph.ephemerals.configures_provider(index) && pending.iter().all(exists);
        if is_known && config.is_wholly_known() && may_open {
            let pending = pending.len();
            return Ok(EphemeralStep::Run(EphemeralCall {
                config,
                provider,
                pending,
            }));
        }
        self.set_ephemeral(index, EphemeralStatus::Deferred, &Data::Unknown)?;
        Ok(EphemeralStep::Defer)
    }

    /// Returns true if the planned values of a node are those of its recorded object: the `id` is
    /// the same or, for a type without one, nothing is unknown.
    fn keeps_object(&self, index: usize) -> bool {
        let (Ok(Some(planned)), Ok(Some(recorded))) = (self.value(index), self.recorded(index))
        else {
            return false;
        };
        match recorded.get("id") {
            Some(id) => planned.get("id") == Some(id),
            None => planned.is_wholly_known(),
        }
    }

    /// Returns the dependencies of an ephemeral resource that an apply has to change first. A
    /// function needs only its arguments.
    fn pending_before_opening(&self, index: usize) -> Vec<usize> {
        let ephemeral = &self.graph.ephemerals.list[index];
        if ephemeral.is_call() {
            return Vec::new();
        }
        let is_pending = |at: &usize| {
            let node = &self.nodes[*at];
            node.is_pending() || node.waits || node.is_held() && self.record(*at).is_none()
        };
        let dependencies = ephemeral.decl.dependencies.iter();
        let indexes = dependencies.filter_map(|address| self.graph.index(address));
        indexes.filter(is_pending).collect()
    }

    /// Fills an ephemeral value into the specification.
    pub(crate) fn give(&mut self, index: usize, value: &Data) -> Result<(), SpecErrors> {
        let graph = Arc::clone(&self.graph);
        if let EphemeralKind::Ephemeral(_, typed) = &graph.ephemerals.list[index].kind {
            self.learn_ephemeral(&typed.block, value);
        }
        self.set_ephemeral(index, EphemeralStatus::Available, value)
    }

    fn set_ephemeral(
        &mut self,
        index: usize,
        status: EphemeralStatus,
        value: &Data,
    ) -> Result<(), SpecErrors> {
        let graph = Arc::clone(&self.graph);
        let ephemeral = &graph.ephemerals.list[index];
        if let EphemeralKind::Ephemeral(_, typed) | EphemeralKind::Call(_, typed, _) =
            &ephemeral.kind
        {
            let filled = self
                .spec
                .language()?
                .fill(ephemeral.address(), &typed.schema, value);
            self.redact_errors(filled)?;
            // A provider instance that reads it now has another configuration.
            self.providers
                .retain(|key, _| !graph.ephemerals.configure(key));
        }
        self.ephemerals[index] = status;
        Ok(())
    }

    /// Drops all ephemeral values, because they are closed or their inputs may have changed.
    pub(crate) fn forget_ephemerals(&mut self) {
        for index in 0..self.ephemerals.len() {
            self.forget_ephemeral(index);
        }
    }

    fn forget_ephemeral(&mut self, index: usize) {
        if self.ephemerals[index] == EphemeralStatus::Available
            && let Err(errors) =
                self.set_ephemeral(index, EphemeralStatus::NotRequested, &Data::Unknown)
        {
            tracing::debug!(%errors, "could not drop an ephemeral value");
        }
        self.ephemerals[index] = EphemeralStatus::NotRequested;
    }

    /// Asks again for the values that waited for an apply or that depend on the applied node.
    pub(super) fn wake_ephemerals(&mut self, applied: &Address) {
        let graph = Arc::clone(&self.graph);
        for (index, ephemeral) in graph.ephemerals.list.iter().enumerate() {
            let dependencies = &ephemeral.decl.dependencies;
            if self.ephemerals[index] == EphemeralStatus::Deferred
                || dependencies.binary_search(applied).is_ok()
            {
                self.forget_ephemeral(index);
            }
        }
    }

    /// Masks the known secrets in the errors of a result.
    pub(super) fn redact_errors<T>(
        &mut self,
        answer: Result<T, SpecErrors>,
    ) -> Result<T, SpecErrors> {
        answer.map_err(|errors| self.secrets().mask_errors(errors))
    }
}
