//! Creates or updates the object of a node.
//!
//! A step of an apply calls [`Run::create_or_update`], also for the new object of a replacement.
//!
//! The provider plans again with the values that are known by now. That plan may fill in what was
//! unknown, and any other difference from the approved plan stops the apply. An object that the
//! provider returns is always recorded, also with an error, so that it is never lost track of.
//!
//! Read next: `call.rs` for the call itself, and `keep.rs` for the write.

use super::call::ApplyResult;
use super::{Run, StepFailure};
use crate::evaluator::state::ProviderNow;
use crate::graph::{DesiredConfig, GraphNode};
use crate::lock::NoteRecorded;
use crate::node::ask::{Object, ProviderPlan, ResourceClient};
use crate::node::recheck::differing_since_plan;
use crate::node::record::GenerationChange;
use crate::node::stored::{self, StoredDifferences, shown_pair};
use crate::transaction::Write;
use pravo_model::command::ProvisionerPhase;
use pravo_model::{Action as LoggedAction, Data, Operation, Record};
use pravo_plan::{Action, ReplaceOrder};
use pravo_provider::ApplyRequest;
use pravo_provider::contract::check_result;
use pravo_spec::NodeView;
use pravo_store::Versioned;

/// The values from which an object is created or updated.
#[derive(Clone, Copy)]
struct Inputs<'a> {
    config: &'a Data,
    /// The digest of `config`.
    hash: &'a str,
    provider: &'a ProviderNow,
    /// True if the new object replaces an old one.
    replaces: bool,
}

/// The work that remains of an approved change, by the provider's new plan.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Remaining {
    /// The object is already as it should be.
    Nothing,
    /// The change has to be made.
    Change,
}

impl Run<'_> {
    /// Creates or updates an object, if the provider still plans what was approved.
    pub(super) async fn create_or_update(&mut self, node: &GraphNode) -> Result<(), StepFailure> {
        let (config, hash) = self.evaluate_config(node).await?;
        let resource_type = &node.decl.resource_type;
        let provider = self.instance(&resource_type.provider_key).await?;
        let plugin = self.plugin(&provider, &resource_type.source).await?;
        let client = self.client_for(node, &plugin);
        self.check_still_gone(node, &client).await?;

        // While the old object exists, the known values may show that it can stay.
        let replaces = self.work.target.is_replaced();
        if replaces && !self.work.target.ends_first() && !self.is_unplanned_config(&provider) {
            let prior = self.work.target.prior();
            if self
                .needs_no_change(node, &client, &prior, &provider)
                .await?
            {
                return Ok(());
            }
        }

        // To the provider, the new object of a replacement is a plain create.
        let (approved, prior) = if replaces {
            (Action::Create, Object::default())
        } else {
            (self.work.target.change.action, self.work.target.prior())
        };
        self.check_same_object(&client, &provider, &prior).await?;
        self.check_parent(&client, &prior).await?;

        let provider_plan = self
            .plan_again(&client, approved, &prior, node.wants(&config, false))
            .await?;
        if self.compare_plans(node, approved, &prior, &provider_plan)? == Remaining::Nothing {
            return self.record_no_change(node, &prior, &provider, &hash).await;
        }

        self.enforce_policies(&provider_plan.planned).await?;
        self.confirm_lock().await?;

        // An update was planned from a refresh with the plan's files, so their digest stays.
        if approved == Action::Create || self.work.target.planned_state.config_hash.is_none() {
            self.hash_files(node, &config);
        }

        let inputs = Inputs {
            config: &config,
            hash: &hash,
            provider: &provider,
            replaces,
        };
        self.apply_proposal(node, &client, prior, provider_plan, inputs)
            .await
    }

    /// Asks the provider for its plan, now that the whole configuration is known.
    async fn plan_again(
        &mut self,
        client: &ResourceClient<'_>,
        approved: Action,
        prior: &Object,
        desired_config: DesiredConfig<'_>,
    ) -> Result<ProviderPlan, StepFailure> {
        let target = &self.work.target;
        let is_tainted = target.planned_state.tainted && !target.is_replaced();
        let operation = match approved {
            Action::Update => Operation::Update,
            _ => Operation::Create,
        };

        let call = client.propose(prior, is_tainted, desired_config);
        let provider_plan = self
            .context
            .progress
            .with_heartbeat(self.address, operation, call)
            .await
            .map_err(|problem| self.provider_failed(problem))?;
        self.annotate(provider_plan.warnings.clone());
        Ok(provider_plan)
    }

    /// Stops the apply of a saved plan if an object exists that the plan found gone. The plan may
    /// have been made with the credentials of another account.
    async fn check_still_gone(
        &mut self,
        node: &GraphNode,
        client: &ResourceClient<'_>,
    ) -> Result<(), StepFailure> {
        let change = &self.work.target.change;
        let needs_check = self.work.is_saved && change.gone && change.refreshed;
        let Some(record) = self.recorded().filter(|_| needs_check) else {
            return Ok(());
        };

        let recorded = client
            .stored_as(record, &node.decl, &self.context.graph.spelling)
            .await
            .map_err(|problem| self.provider_failed(problem))?;
        let (object, _) = client
            .refresh(&recorded)
            .await
            .map_err(|problem| self.provider_failed(problem))?;
        if object.data.is_null() {
            return Ok(());
        }

        let difference = "the plan found its object gone, but it exists";
        Err(StepFailure::Differs(difference.to_owned()))
    }

    /// Stops the apply if other resources have edited an object that could not be read before.
    async fn check_parent(
        &mut self,
        client: &ResourceClient<'_>,
        prior: &Object,
    ) -> Result<(), StepFailure> {
        if !self.work.target.is_read_due {
            return Ok(());
        }

        let read = Box::pin(client.refresh(prior)).await;
        let (found, _) = read.map_err(|problem| self.provider_failed(problem))?;
        match differing_since_plan(&client.typed.block, &prior.data, &found.data) {
            Some(difference) => Err(StepFailure::Differs(difference)),
            None => Ok(()),
        }
    }

    /// Compares the provider's new plan with the approved one, and stops the apply if they differ.
    fn compare_plans(
        &self,
        node: &GraphNode,
        approved: Action,
        prior: &Object,
        provider_plan: &ProviderPlan,
    ) -> Result<Remaining, StepFailure> {
        let planned = &self.work.target.planned_state.planned;

        if provider_plan.action == Action::NoOp && approved != Action::Create {
            let violations = check_result(node.typed.contract(), planned, &prior.data);
            return match violations.first() {
                None => Ok(Remaining::Nothing),
                // The plan promised values that only a new object gets, so it is replaced.
                Some(_) if approved == Action::Replace => Ok(Remaining::Change),
                Some(violation) => Err(StepFailure::Differs(format!(
                    "nothing is left to do, but {violation}"
                ))),
            };
        }

        // A replacement stays one even if an update would do now, because dependents may be
        // destroyed already. The new object is still checked.
        if approved == Action::Replace && provider_plan.action == Action::Update {
            return Ok(Remaining::Change);
        }

        // A reviewer who has approved an update of a database has not approved its replacement.
        if approved != provider_plan.action {
            return Err(StepFailure::Differs(format!(
                "the provider now plans {} instead of {}",
                provider_plan.action.as_str(),
                approved.as_str()
            )));
        }

        let violations = check_result(node.typed.contract(), planned, &provider_plan.planned);
        let Some(violation) = violations.first() else {
            return Ok(Remaining::Change);
        };

        let block = &node.typed.schema.block;
        let path = &violation.path;
        let sensitive = &self.work.target.change.extras.sensitive;
        let plan = if self.work.is_saved {
            "saved plan"
        } else {
            "plan"
        };
        let difference = match shown_pair(block, [&provider_plan.planned, planned], path, sensitive)
        {
            Some((new, old)) => {
                format!("the provider now plans {path}: {new}, the {plan} has {old}")
            }
            None => format!("in what the provider now plans, {violation}"),
        };
        Err(StepFailure::Differs(difference))
    }

    /// Writes only the record, because the object is already as planned.
    async fn record_no_change(
        &mut self,
        node: &GraphNode,
        prior: &Object,
        provider: &ProviderNow,
        hash: &str,
    ) -> Result<(), StepFailure> {
        let record = self.record_of_unchanged(node, prior, provider, hash)?;
        self.put_record(record, LoggedAction::Refresh).await?;
        self.publish(&prior.data).await
    }

    /// Creates or updates the object, and records the result.
    async fn apply_proposal(
        &mut self,
        node: &GraphNode,
        client: &ResourceClient<'_>,
        prior: Object,
        provider_plan: ProviderPlan,
        inputs: Inputs<'_>,
    ) -> Result<(), StepFailure> {
        let Inputs {
            config, replaces, ..
        } = inputs;
        let is_create = prior.data.is_null();
        let operation = match (is_create, replaces) {
            (true, true) => Operation::Replace,
            (true, false) => Operation::Create,
            (false, _) => Operation::Update,
        };
        let request = ApplyRequest {
            type_name: client.type_name.to_owned(),
            meta: client.meta.map(str::to_owned),
            prior: prior.data.clone(),
            planned: provider_plan.planned.clone(),
            config: config.clone(),
            private: provider_plan.private,
            identity: provider_plan.identity,
        };

        self.note_create(node).await?;
        let answer = match self.call(client, &request, operation).await {
            Ok(answer) => answer,
            Err(problem) => {
                // A plugin that crashed may have reached the cloud first. Even one that refused an
                // update may have made half of it, so the next plan has to read the object.
                let is_unknown = problem.is_lost() || self.cancellation().are_calls_stopped();
                let failure = self.provider_failed(problem);
                if is_unknown {
                    return Err(self.outcome_unknown(is_create, replaces, failure).await);
                }
                if !is_create {
                    self.mark_due().await?;
                }
                return Err(failure);
            }
        };

        let mut result = self.check_result(client, &provider_plan.planned, answer);
        if let Some(error) = &result.error
            && !result.object.data.is_null()
            && self.is_unchanged_by_failure(client, &prior).await
        {
            self.mark_due().await?;
            return Err(StepFailure::Failed(error.clone()));
        }

        // A create is in doubt until it is recorded. Holding the permit until then limits how many
        // a kill can leave in doubt.
        let permit = self.permit.take().filter(|_| is_create);
        self.release_permit();

        // A provider that was interrupted may have created something without reporting it.
        if result.object.data.is_null()
            && self.cancellation().are_calls_stopped()
            && let Some(error) = result.error.take()
        {
            let failure = StepFailure::Failed(error);
            return Err(self.outcome_unknown(is_create, replaces, failure).await);
        }

        // Some providers store other values than the configured ones, which the record has to know.
        let sensitive = &self.work.target.change.extras.sensitive;
        let block = &client.typed.schema.block;
        let stored = StoredDifferences::find(
            block,
            config,
            &result.object.data,
            &result.otherwise,
            sensitive,
        );
        result.configured = stored.configured;
        let is_otherwise = !stored.lines.is_empty()
            || stored::differs_at(
                &provider_plan.planned,
                &result.object.data,
                &result.otherwise,
            );
        let object = is_otherwise.then(|| result.object.clone());

        self.check_files(node, config);
        self.record_result(node, result, prior, inputs).await?;
        drop(permit);

        if let Some(object) = object {
            let desired_config = node.wants(config, false);
            Box::pin(self.check_if_settled(client, desired_config, &object, &stored.lines)).await?;
        }
        Ok(())
    }

    /// Records what the provider returned, and runs the provisioners of a new object. If no object
    /// came back, the old record stays.
    async fn record_result(
        &mut self,
        node: &GraphNode,
        mut result: ApplyResult,
        prior: Object,
        inputs: Inputs<'_>,
    ) -> Result<(), StepFailure> {
        let is_create = prior.data.is_null();
        if result.object.data.is_null() {
            if !is_create {
                self.mark_due().await?;
            }
            return Err(match result.error {
                Some(error) => StepFailure::Failed(error),
                None => self.fail("the provider returned no object"),
            });
        }

        if result.object.identity.is_none() {
            result.object.identity = prior.identity;
        }
        let record = self.record_of_result(node, &result, is_create, inputs)?;
        let tainted = record.tainted.then(|| record.clone());

        let action = match (is_create, inputs.replaces) {
            (_, true) => LoggedAction::Replace,
            (true, false) => LoggedAction::Create,
            (false, false) => LoggedAction::Update,
        };
        let touched = self.touched(action, record.revision);
        // A replacement that destroys first has removed the old record.
        let old_version = self.version().filter(|_| !self.work.target.ends_first());
        let version = self
            .append(Write::Put(Box::new(record), old_version), Some(touched))
            .await?;
        if is_create && self.lock()?.try_send(NoteRecorded).is_err() {
            tracing::debug!("a lock ended before a note");
        }

        if let Some(error) = result.error {
            return Err(StepFailure::Failed(error));
        }
        if let Some(value) = tainted
            && let Some(version) = version
        {
            Box::pin(self.provision(Versioned { value, version }, &result.object.data)).await?;
        }

        self.report.added = is_create;
        self.report.changed = !is_create;
        self.report.forgotten = self.work.target.change.order == ReplaceOrder::LeaveOld;
        self.publish(&result.object.data).await
    }

    /// Builds the record of a created or updated object. A new object is tainted if its create
    /// failed, and until its provisioners have run.
    fn record_of_result(
        &self,
        node: &GraphNode,
        result: &ApplyResult,
        is_create: bool,
        inputs: Inputs<'_>,
    ) -> Result<Record, StepFailure> {
        let old = self.recorded();
        let has_failed = result.error.is_some();
        let generation_change = if inputs.replaces {
            GenerationChange::Replaces
        } else {
            GenerationChange::Continues
        };
        // No configuration has the empty hash, so the next plan looks at the node again.
        let hash = if has_failed { "" } else { inputs.hash };

        let mut record = self
            .writer()
            .record(
                node,
                &result.object,
                inputs.provider,
                hash,
                old,
                generation_change,
            )
            .map_err(|error| self.unrecordable(&error))?;
        record.extras.configured.clone_from(&result.configured);
        record.tainted = is_create && (has_failed || self.has_commands(ProvisionerPhase::Create));

        if self.work.target.ends_first() {
            record.extras.deposed.clear();
        } else if self.work.target.change.order == ReplaceOrder::CreateFirst
            && let Some(old) = old
        {
            record.extras.deposed.push(old.deposed_by(&self.work.txn));
        }

        // After a failed update the object may still use what it used before.
        if has_failed {
            record.extras.drifted_at = old.and_then(|old| old.extras.drifted_at);
            record.refreshed_at = None;
            if !is_create && let Some(old) = old {
                record.add_uses(old.used().cloned());
            }
        }
        Ok(record)
    }

    /// Returns true if an object that was to be replaced needs no change after all. This is only
    /// checked if its configuration is fully known by now.
    pub(super) async fn needs_no_change(
        &mut self,
        node: &GraphNode,
        client: &ResourceClient<'_>,
        prior: &Object,
        provider: &ProviderNow,
    ) -> Result<bool, StepFailure> {
        let (config, Some(hash)) = self.configuration(node).await? else {
            return Ok(false);
        };

        let tainted = self.work.target.planned_state.tainted;

        // OpenTofu replaces whatever it has planned to, and its provisioners rely on that.
        let is_forced = self.is_forced() || node.view == NodeView::Object;
        let proposed = client
            .propose(prior, tainted, node.wants(&config, is_forced))
            .await;
        let provider_plan = proposed.map_err(|problem| self.provider_failed(problem))?;

        if self.compare_plans(node, Action::Replace, prior, &provider_plan)? == Remaining::Change {
            // A refusal of the new object has to come while the old one is still there.
            self.enforce_policies(&provider_plan.planned).await?;
            return Ok(false);
        }

        self.annotate(provider_plan.warnings);
        self.record_no_change(node, prior, provider, &hash).await?;
        self.report.is_unchanged = true;
        Ok(true)
    }
}
