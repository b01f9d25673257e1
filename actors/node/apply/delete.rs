//! Destroys the object of a node, alone or as the first part of a replacement.
//!
//! The record is removed only after the provider has confirmed that the object is gone.

use super::{Run, StepFailure};
use crate::evaluator::state::ProviderNow;
use crate::graph::GraphNode;
use crate::node::ask::{Object, ResourceClient};
use crate::node::instance::instance_of;
use crate::transaction::Write;
use pravo_model::command::ProvisionerPhase;
use pravo_model::{Action as LoggedAction, Data, Operation, Record};
use pravo_provider::ApplyRequest;
use std::sync::Arc;

impl Run<'_> {
    /// Destroys an object. `successor` is the node that replaces it, if any.
    pub(super) async fn delete(
        &mut self,
        successor: Option<&GraphNode>,
    ) -> Result<(), StepFailure> {
        let Some(stored) = self.work.target.record.clone() else {
            return Ok(());
        };
        let Some(typed) = self.context.graph.type_of(&stored).cloned() else {
            return Err(self.fail(format!(
                "the provider {} has no {}",
                stored.origin.provider, stored.origin.type_name
            )));
        };

        let provider = self.recorded_instance(&stored).await?;
        let plugin = self.plugin(&provider, &stored.origin.provider).await?;
        let named = self.context.graph.named(&stored.origin.provider);
        let client = ResourceClient {
            plugin: &plugin,
            type_name: &stored.origin.type_name,
            typed: &typed,
            named,
            meta: self.provider_meta(),
        };

        let planned_state = Arc::clone(&self.work.target.planned_state);
        let prior = self.work.target.prior();
        self.check_same_object(&client, &provider, &prior).await?;

        let mut private = planned_state.planned_private.to_vec();
        let mut operation = Operation::Delete;
        if let Some(node) = successor {
            if self
                .needs_no_change(node, &client, &prior, &provider)
                .await?
            {
                return Ok(());
            }
            operation = Operation::DeleteForReplacement;
            if planned_state.tainted {
                // The plan started from a null object, so it lacks this object's private data.
                private = prior.private.clone();
            }
        }

        let is_taken = self.is_taken_by_successor(&client, &stored, &prior).await?;
        self.confirm_lock().await?;
        if !is_taken {
            if self.has_commands(ProvisionerPhase::Destroy) {
                Box::pin(self.run_commands(ProvisionerPhase::Destroy, &prior.data)).await?;
                self.confirm_lock().await?;
            }
            self.destroy(&client, &prior, private, operation).await?;
        }

        if successor.is_some() {
            let gone = Write::Remove(self.address.clone(), stored.version);
            self.append(gone, None).await?;
            self.report.destroyed_revision = Some(stored.value.revision);
        } else {
            self.drop_record().await?;
        }
        self.report.destroyed = true;
        if is_taken {
            return Ok(());
        }
        self.check_successor().await
    }

    /// Calls the provider to destroy an object. If that fails, what remains of the object is
    /// recorded.
    async fn destroy(
        &mut self,
        client: &ResourceClient<'_>,
        prior: &Object,
        private: Vec<u8>,
        operation: Operation,
    ) -> Result<(), StepFailure> {
        let request = ApplyRequest {
            type_name: client.type_name.to_owned(),
            meta: client.meta.map(str::to_owned),
            prior: prior.data.clone(),
            planned: Data::Null,
            config: Data::Null,
            private,
            identity: prior.identity.clone(),
        };

        let answer = match self.call(client, &request, operation).await {
            Ok(answer) => answer,
            Err(problem) => {
                let unknown = problem.is_lost() || self.cancellation().are_calls_stopped();
                let stopped = self.provider_failed(problem);
                if unknown {
                    self.mark_uncertain(LoggedAction::Delete).await?;
                } else {
                    self.mark_due().await?;
                }
                return Err(stopped);
            }
        };

        let result = self.check_result(client, &Data::Null, answer);
        let Some(error) = result.error else {
            return Ok(());
        };

        let has_answer = !result.object.data.is_null();
        if !has_answer && self.cancellation().are_calls_stopped() {
            self.mark_uncertain(LoggedAction::Delete).await?;
            return Err(StepFailure::Failed(error));
        }

        if has_answer && !self.is_unchanged_by_failure(client, prior).await {
            self.keep_rest(client, result.object).await?;
        } else {
            self.mark_due().await?;
        }
        let error = error.with_way_to_forget(self.address, &self.context.graph.spelling);
        Err(StepFailure::Failed(error))
    }

    /// Returns the provider instance that manages a recorded object, as it is configured now.
    async fn recorded_instance(&self, record: &Record) -> Result<ProviderNow, StepFailure> {
        let problem = match instance_of(self.context, record).await {
            Ok(provider) if provider.is_known() => return Ok(provider),
            Err(Some(error)) => return Err(StepFailure::Failed(error)),
            Ok(provider) => format!(
                "its object can't be destroyed, because the configuration of its provider {} reads \
                 something that does not exist yet; if that was renamed, move its record first",
                self.provider_name(&provider.key)
            ),
            Err(None) => format!(
                "its provider {} is not declared any more",
                self.provider_name(&record.origin.provider_key)
            ),
        };
        Err(self.fail(problem))
    }
}
