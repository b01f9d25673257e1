//! Gets the values and the plugin that a step needs, now that its dependencies are applied.

use super::{Run, StepFailure};
use crate::diagnostics::not_ready;
use crate::evaluator::rounds::CheckDependencies;
use crate::evaluator::state::ProviderNow;
use crate::evaluator::{Configure, EvaluateConfig, EvaluateTriggers, Evaluator};
use crate::graph::GraphNode;
use crate::graph::ephemerals::EphemeralReader;
use crate::node::ask::ResourceClient;
use crate::provider::ProviderHandle;
use actix::{Handler, Message};
use pravo_model::{Data, hash};
use pravo_plan::{Reason, Triggers};
use pravo_spec::SpecErrors;

impl<'a> Run<'a> {
    /// Asks the evaluator. An error in the specification fails this step, while an evaluator that
    /// has ended stops the whole apply.
    pub(super) async fn evaluate<M, T>(&self, message: M) -> Result<T, StepFailure>
    where
        M: Message<Result = Result<T, SpecErrors>> + Send + 'static,
        T: Send + 'static,
        Evaluator: Handler<M>,
    {
        match self.context.evaluator.ask(message).await {
            Ok(evaluated) => evaluated.map_err(|errors| StepFailure::Failed(errors.into())),
            Err(error) => Err(StepFailure::Fatal(error)),
        }
    }

    /// Fails if a condition that the node depends on has turned out to be false.
    pub(super) async fn check_dependencies(&self) -> Result<(), StepFailure> {
        let graph = &self.context.graph;
        match graph.index(self.address) {
            Some(index) if graph.has_conditions() => self.evaluate(CheckDependencies(index)).await,
            _ => Ok(()),
        }
    }

    /// Returns the current configuration, and its hash if it is fully known.
    pub(super) async fn configuration(
        &self,
        node: &GraphNode,
    ) -> Result<(Data, Option<String>), StepFailure> {
        self.provide_own_ephemerals().await?;
        let config = self.evaluate(EvaluateConfig(self.address.clone())).await?;
        if !config.is_wholly_known() {
            return Ok((config, None));
        }

        let hash = hash::config_hash(&config, &node.typed.schema.block, &node.ignored)
            .map_err(|error| self.unrecordable(&error))?;
        Ok((config, Some(hash)))
    }

    /// Returns the configuration with known values, and its hash.
    pub(super) async fn evaluate_config(
        &self,
        node: &GraphNode,
    ) -> Result<(Data, String), StepFailure> {
        match self.configuration(node).await? {
            (config, Some(hash)) => Ok((config, hash)),
            (_, None) if self.context.graph.undecided.has_waiting_data() => {
                Err(StepFailure::Postponed)
            }
            (_, None) => Err(self.fail(
                "its configuration is still not known, although everything it reads is applied",
            )),
        }
    }

    /// Hashes the files that a provider is about to be given.
    pub(super) fn hash_files(&mut self, node: &GraphNode, config: &Data) {
        if node.tracks_files {
            let config = node.tracked_part(config);
            self.files = self.context.files.digest(&config, &node.typed.kind);
        }
    }

    /// Gives up that digest if the files have changed during the call.
    pub(super) fn check_files(&mut self, node: &GraphNode, config: &Data) {
        if node.tracks_files {
            let config = node.tracked_part(config);
            self.files =
                self.context
                    .files
                    .after_call(&config, &node.typed.kind, self.files.as_ref());
        }
    }

    pub(super) async fn evaluate_triggers(
        &self,
        node: &GraphNode,
    ) -> Result<Triggers, StepFailure> {
        self.provide_own_ephemerals().await?;
        self.evaluate(EvaluateTriggers(node.decl.address.clone()))
            .await
    }

    /// Returns true if the plan replaces the node on request or because of a trigger. The plan's
    /// decision stands, because a recreated object has changed even if its values are the same.
    pub(super) fn is_forced(&self) -> bool {
        self.work
            .target
            .change
            .reasons
            .iter()
            .any(Reason::forces_replacement)
    }

    /// Returns a provider instance, as it is configured now.
    pub(super) async fn instance(&self, key: &str) -> Result<ProviderNow, StepFailure> {
        self.provide_ephemerals(EphemeralReader::Instance(key))
            .await?;

        let provider = self.evaluate(Configure(key.to_owned())).await?;
        if !provider.is_known() {
            return Err(self.fail(format!(
                "the configuration of its provider {} is not known",
                self.provider_name(key)
            )));
        }
        Ok(provider)
    }

    /// Returns the running plugin of an instance, once it may change objects.
    pub(super) async fn plugin(
        &mut self,
        provider: &ProviderNow,
        source: &str,
    ) -> Result<ProviderHandle, StepFailure> {
        self.applying = None;
        let providers = &self.context.providers;
        let handle = providers.of_instance(provider, source).acquire().await;
        let spelling = &self.context.graph.spelling;
        let handle = handle
            .map_err(|problem| StepFailure::Failed(not_ready(&provider.key, problem, spelling)))?;
        self.applying = Some(providers.allow_apply(&provider.key, &handle).await);
        Ok(handle)
    }

    /// Returns a client for calls about the resource type of a node.
    pub(super) fn client_for<'b>(
        &self,
        node: &'b GraphNode,
        plugin: &'b ProviderHandle,
    ) -> ResourceClient<'b>
    where
        'a: 'b,
    {
        let resource_type = &node.decl.resource_type;
        ResourceClient {
            plugin,
            type_name: &resource_type.type_name,
            typed: &node.typed,
            named: self.context.graph.named(&resource_type.source),
            meta: self.provider_meta(),
        }
    }

    /// Returns the `provider_meta` of the node's module, as JSON.
    pub(super) fn provider_meta(&self) -> Option<&'a str> {
        let change = &self.work.target.change;
        let blocks = &self.context.graph.undeclared;
        blocks.provider_meta(self.address, change.mode, &change.type_name)
    }

    async fn provide_own_ephemerals(&self) -> Result<(), StepFailure> {
        match self.context.graph.index(self.address) {
            Some(index) => self.provide_ephemerals(EphemeralReader::Node(index)).await,
            None => Ok(()),
        }
    }

    /// Opens the ephemeral resources that a reader needs.
    async fn provide_ephemerals(&self, reader: EphemeralReader<'_>) -> Result<(), StepFailure> {
        self.context
            .ephemerals
            .provide(reader)
            .await
            .map_err(StepFailure::Failed)
    }
}
