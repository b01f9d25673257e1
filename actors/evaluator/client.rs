//! The client through which the planner and the nodes call the evaluator.

use super::{Evaluator, FindSecrets, KnownSecrets, PositionOf};
use crate::graph::current::CurrentGraph;
use crate::run::RunError;
use crate::secrets::{NodeSecrets, recorded_paths};
use actix::{Addr, Handler, Message};
use pravo_model::{Address, AttributePath, Label, Record};
use pravo_spec::Position;

/// The address of the evaluator, with helpers for requests that take several messages.
#[derive(Clone)]
pub(crate) struct EvaluatorClient {
    evaluator: Addr<Evaluator>,
    graph: CurrentGraph,
}

impl EvaluatorClient {
    pub(crate) fn new(evaluator: Addr<Evaluator>, graph: CurrentGraph) -> Self {
        Self { evaluator, graph }
    }

    /// Sends a message and waits for the response.
    pub(crate) async fn ask<M>(&self, message: M) -> Result<M::Result, RunError>
    where
        M: Message + Send + 'static,
        M::Result: Send,
        Evaluator: Handler<M>,
    {
        let response = self.evaluator.send(message).await;
        response.map_err(|_| RunError::failed("the evaluator ended"))
    }

    /// Finds where the specification sets an attribute of a node. Returns `None` if the evaluator
    /// has ended: the run fails then, and reports that.
    pub(crate) async fn position_of(
        &self,
        address: &Address,
        path: AttributePath,
    ) -> Option<Position> {
        let asked = self.evaluator.send(PositionOf(address.clone(), path)).await;
        asked.ok().flatten()
    }

    /// Points each error about a node at its attribute, or else at the node.
    pub(crate) async fn add_positions(&self, address: &Address, error: &mut RunError) {
        for diagnostic in &mut error.diagnostics {
            if let Some(path) = diagnostic
                .attribute
                .as_deref()
                .and_then(AttributePath::parse)
            {
                if let Some(position) = self.position_of(address, path).await {
                    diagnostic.add_position(position);
                }
            } else if diagnostic.address.as_ref() == Some(address)
                && diagnostic.labels().is_empty()
                && let Some(position) = self.position_of(address, AttributePath::default()).await
            {
                diagnostic.add_label(Label::new(position, None));
            }
        }
    }

    /// Returns a text without the secrets that the run knows.
    pub(crate) async fn mask(&self, text: &str) -> String {
        match self.evaluator.send(KnownSecrets).await {
            Ok(secrets) => secrets.mask(text),
            // Without the evaluator, any text could be a secret.
            Err(_) => "(hidden)".to_owned(),
        }
    }

    /// Returns the `id` of a node's object, unless it holds a secret.
    pub(crate) async fn visible_id(&self, address: &Address, id: Option<String>) -> Option<String> {
        let id = id?;
        if !self.evaluator.send(KnownSecrets).await.ok()?.is_in(&id) {
            return Some(id);
        }
        // It may only happen to contain the secret of another node.
        let node = &self.graph.nodes[self.graph.index(address)?];
        let asked = FindSecrets(
            address.clone(),
            node.decl.resource_type.provider_key.clone(),
        );
        let given = self.evaluator.send(asked).await.ok()?;
        (!given.node?.is_in(&given.provider, &id)).then_some(id)
    }

    /// Marks the sensitive parts of an object that was applied or imported, in its record.
    pub(crate) async fn note_secrets(&self, record: &mut Record) {
        self.mark_record(record, None).await;
    }

    /// Marks the sensitive parts of an object that was read, in the record that replaces `old`.
    pub(crate) async fn note_read_secrets(&self, record: &mut Record, old: &Record) {
        if record.attributes != old.attributes || old.extras.sensitive.is_empty() {
            self.mark_record(record, Some(old)).await;
        }
    }

    async fn mark_record(&self, record: &mut Record, read_over: Option<&Record>) {
        let asked = FindSecrets(record.addr.clone(), record.origin.provider_key.clone());
        let (Some(typed), Ok(given)) = (self.graph.type_of(record), self.ask(asked).await) else {
            return;
        };
        if given.is_empty() && !typed.has_secrets && record.extras.sensitive.is_empty() {
            return;
        }
        let Ok(object) = typed.object(record) else {
            return;
        };
        let mut paths = recorded_paths(record);
        match (given.node, read_over) {
            (Some(secrets), None) => {
                secrets.mark(&given.provider, &typed.block, &object, &mut paths)
            }
            // The configuration may have changed since the apply, so the record decides what is not
            // sensitive.
            (configured, old) => {
                let old = old.and_then(|old| Some((old, typed.object(old).ok()?)));
                let (old, before) = old.as_ref().map_or((&*record, &object), |(r, o)| (*r, o));
                let mut secrets = NodeSecrets::of_record(&typed.block, old, before);
                configured
                    .iter()
                    .for_each(|other| secrets.add_secrets(other));
                secrets.mark(&given.provider, &typed.block, &object, &mut paths);
            }
        }
        paths.extend(pravo_model::sensitive(&typed.block, &object));
        paths.sort();
        paths.dedup();
        record.extras.sensitive = paths.iter().map(ToString::to_string).collect();
    }
}
