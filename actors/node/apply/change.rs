//! Steps that change objects: create, update, replace, delete.

use super::{Run, Stopped};
use crate::evaluator::state::ProviderNow;
use crate::graph::{Declared, Wanted};
use crate::lock::NoteRecorded;
use crate::node::ask::{Asked, Object, Proposal, identity_of};
use crate::node::instance::instance_of;
use crate::node::plan::shown_id;
use crate::node::record::Succession;
use crate::node::stored::{Stored, shown_pair};
use crate::plugin::Problem;
use crate::run::{ErrorKind, RunError};
use crate::transaction::Write;
use pravo_plan::normal::canonical;
use pravo_plan::{Action, Order, Path};
use pravo_provider::contract::{check_applied, check_result};
use pravo_provider::{Applied, ApplyRequest};
use pravo_state::command::When;
use pravo_state::{Action as Done, Attributes, Data, Diagnostic, Operation};
use pravo_store::Versioned;
use std::sync::Arc;

/// The result of `ApplyResourceChange`.
pub(super) struct Made {
    object: Object,
    /// The paths at which a legacy plugin applied other values than it planned.
    otherwise: Vec<Path>,
    /// The configured values of attributes in which the provider stored another value.
    configured: Option<Attributes>,
    /// The error, if any. The object may exist anyway.
    pub(super) error: Option<RunError>,
}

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

impl Run<'_> {
    /// Creates, updates or replaces an object.
    pub(super) async fn change(&mut self, node: &Declared) -> Result<(), Stopped> {
        let (config, hash) = self.evaluate_config(node).await?;
        let resource_type = &node.decl.resource_type;
        let provider = self.instance(&resource_type.provider_key).await?;
        let plugin = self.plugin(&provider, &resource_type.source).await?;
        let named = self.context.graph.named(&resource_type.source);
        let asked = Asked {
            plugin: &plugin,
            type_name: &resource_type.type_name,
            typed: &node.typed,
            named,
        };
        self.check_still_gone(node, &asked).await?;
        let replaces = self.work.subject.is_replaced();
        if replaces && !self.work.subject.ends_first() && !self.is_unplanned_config(&provider) {
            let prior = self.prior();
            if self
                .needs_no_change(node, &asked, &prior, &provider)
                .await?
            {
                return Ok(());
            }
        }
        let (agreed, prior) = if replaces {
            (Action::Create, Object::default())
        } else {
            (self.work.subject.change.action, self.prior())
        };
        self.check_same_object(&asked, &provider, &prior).await?;
        let tainted = self.work.subject.planned_state.tainted && !replaces;
        let proposed = asked.propose(&prior, tainted, node.wants(&config, false));
        let operation = match agreed {
            Action::Update => Operation::Update,
            _ => Operation::Create,
        };
        let proposed = self
            .context
            .progress
            .with_heartbeat(self.address, operation, proposed);
        let proposal = proposed.await.map_err(|problem| self.problem(problem))?;
        self.annotate(proposal.warnings.clone());
        if self.compare(node, agreed, &prior, &proposal)? {
            return self.nothing_left(node, &prior, &provider, &hash).await;
        }
        self.enforce(&proposal.planned).await?;
        self.confirm().await?;
        let inputs = Inputs {
            config: &config,
            hash: &hash,
            provider: &provider,
            replaces,
        };
        self.make(node, &asked, prior, proposal, inputs).await
    }

    /// Stops the apply of a saved plan if an object exists that the plan found gone. The plan may
    /// have been made with the credentials of another account.
    async fn check_still_gone(
        &mut self,
        node: &Declared,
        asked: &Asked<'_>,
    ) -> Result<(), Stopped> {
        let change = &self.work.subject.change;
        let is_due = self.work.is_saved && change.gone && change.refreshed;
        let Some(record) = self.recorded().filter(|_| is_due) else {
            return Ok(());
        };
        let read = async {
            asked
                .refresh(&asked.stored_as(record, &node.decl).await?)
                .await
        }
        .await;
        let (object, _) = read.map_err(|problem| self.problem(problem))?;
        if object.data.is_null() {
            return Ok(());
        }
        let what = "the plan found its object gone, but it exists";
        Err(Stopped::Differs(what.to_owned()))
    }

    /// Returns the object that the plan started from.
    fn prior(&self) -> Object {
        let planned_state = &self.work.subject.planned_state;
        let identity = self.recorded().and_then(identity_of);
        Object {
            identity: identity.filter(|_| !planned_state.prior.is_null()),
            data: Data::clone(&planned_state.prior),
            private: planned_state.private.to_vec(),
        }
    }

    /// Compares the new plan with the approved one. Returns true if nothing is left to do.
    fn compare(
        &self,
        node: &Declared,
        agreed: Action,
        prior: &Object,
        now: &Proposal,
    ) -> Result<bool, Stopped> {
        let block = &node.typed.schema.block;
        let found = now.action;
        let planned = &self.work.subject.planned_state.planned;
        if found == Action::NoOp && agreed != Action::Create {
            let violations = check_result(node.typed.contract(), planned, &prior.data);
            return match violations.first() {
                None => Ok(true),
                // The plan promised values that only a new object gets, so it is replaced.
                Some(_) if agreed == Action::Replace => Ok(false),
                Some(v) => Err(Stopped::Differs(format!("nothing is left to do, but {v}"))),
            };
        }
        // Its dependents may be destroyed already, and the new object is still checked.
        if (agreed, found) == (Action::Replace, Action::Update) {
            return Ok(false);
        }
        if agreed != found {
            let (now, then) = (found.as_str(), agreed.as_str());
            let what = format!("the provider now plans {now} instead of {then}");
            return Err(Stopped::Differs(what));
        }
        let violations = check_result(node.typed.contract(), planned, &now.planned);
        let Some(v) = violations.first() else {
            return Ok(false);
        };
        let (path, sensitive) = (&v.path, &self.work.subject.change.extras.sensitive);
        let plan = if self.work.is_saved {
            "saved plan"
        } else {
            "plan"
        };
        Err(Stopped::Differs(
            match shown_pair(block, [&now.planned, planned], path, sensitive) {
                Some((new, old)) => {
                    format!("the provider now plans {path}: {new}, the {plan} has {old}")
                }
                None => format!("in what the provider now plans, {v}"),
            },
        ))
    }

    /// Writes only the record, because the object is already as planned.
    async fn nothing_left(
        &mut self,
        node: &Declared,
        prior: &Object,
        provider: &ProviderNow,
        hash: &str,
    ) -> Result<(), Stopped> {
        let old = self.recorded();
        let made = self
            .writer()
            .record(node, prior, provider, hash, old, Succession::Goes);
        let mut record = made.map_err(|error| self.unkept(&error))?;
        record.applied_at = old.and_then(|old| old.applied_at);
        record.refreshed_at = old.and_then(|old| old.refreshed_at);
        let touched = self.touched(Done::Refresh, record.revision);
        let version = self.version();
        self.append(Write::Put(Box::new(record), version), Some(touched))
            .await?;
        self.publish(&prior.data).await
    }

    /// Creates or updates the object, and records the result.
    async fn make(
        &mut self,
        node: &Declared,
        asked: &Asked<'_>,
        prior: Object,
        proposal: Proposal,
        inputs: Inputs<'_>,
    ) -> Result<(), Stopped> {
        let Inputs {
            config, replaces, ..
        } = inputs;
        let create = prior.data.is_null();
        let operation = match (create, replaces) {
            (true, true) => Operation::Replace,
            (true, false) => Operation::Create,
            (false, _) => Operation::Update,
        };
        let question = ApplyRequest {
            type_name: asked.type_name.to_owned(),
            prior: prior.data.clone(),
            planned: proposal.planned.clone(),
            config: config.clone(),
            private: proposal.private,
            identity: proposal.identity,
        };
        self.note_create().await?;
        let answer = match self.call(asked, &question, operation).await {
            Ok(answer) => answer,
            Err(problem) => {
                let unknown = problem.is_lost() || self.cancellation().are_calls_stopped();
                let stopped = self.problem(problem);
                return Err(if unknown {
                    self.outcome_unknown(create, replaces, stopped).await
                } else if create {
                    stopped
                } else {
                    self.mark_due().await?;
                    stopped
                });
            }
        };
        // A create is in doubt until it is recorded. Holding the permit until then limits how many
        // a kill can leave in doubt.
        let permit = self.permit.take().filter(|_| create);
        self.release_permit();
        let mut made = self.check_result(asked, &proposal.planned, answer);
        // A provider that was interrupted may have created something without reporting it.
        if made.object.data.is_null()
            && self.cancellation().are_calls_stopped()
            && let Some(error) = made.error.take()
        {
            let stopped = Stopped::Failed(error);
            return Err(self.outcome_unknown(create, replaces, stopped).await);
        }
        let sensitive = &self.work.subject.change.extras.sensitive;
        let block = &asked.typed.schema.block;
        let stored = Stored::find(block, config, &made.object.data, &made.otherwise, sensitive);
        made.configured = stored.configured;
        let object = (!stored.lines.is_empty()).then(|| made.object.clone());
        self.keep(node, made, prior, inputs).await?;
        drop(permit);
        if let Some(object) = object {
            self.warn_of_stored(asked, node.wants(config, false), &object, &stored.lines)
                .await;
        }
        Ok(())
    }

    /// Warns of attributes with another value than the configured one, where the provider would
    /// change the object for that.
    async fn warn_of_stored(
        &mut self,
        asked: &Asked<'_>,
        wanted: Wanted<'_>,
        made: &Object,
        lines: &[String],
    ) {
        let _permit = self.context.permits.acquire().await;
        let next = match asked.propose(made, false, wanted).await {
            Ok(next) if next.action == Action::Replace => "replaces the object",
            Ok(next) if next.action == Action::Update => "changes them back",
            _ => return,
        };
        let mut warning = Diagnostic::warning(format!(
            "{}: the provider stored other values than the configured ones; the next plan that \
             reads it {next}, unless they are configured as they are stored",
            self.address
        ));
        warning.detail = lines.join("\n");
        self.report.warnings.push(warning);
    }

    /// Calls the provider to make a change. A response with error diagnostics still counts as a
    /// response.
    pub(super) async fn call(
        &self,
        asked: &Asked<'_>,
        question: &ApplyRequest,
        operation: Operation,
    ) -> Result<Applied, Problem> {
        let id = match operation {
            Operation::Create | Operation::Replace => None,
            _ => shown_id(asked.typed, &question.prior),
        };
        let failed = |answer: &Applied| {
            answer
                .diagnostics
                .iter()
                .any(|d| d.severity == pravo_state::Severity::Error)
        };
        let call = async {
            match asked.plugin.call(question.clone()).await {
                Ok(answer) if failed(&answer) => Err(Ok(answer)),
                Ok(answer) => Ok(answer),
                Err(error) => Err(Err(Problem::from(error))),
            }
        };
        let id_of = |answer: &Applied| shown_id(asked.typed, &answer.state);
        match self
            .context
            .progress
            .observed(self.address, operation, id, call, id_of)
            .await
        {
            Ok(answer) | Err(Ok(answer)) => Ok(answer),
            Err(Err(problem)) => Err(problem),
        }
    }

    /// Checks that a result has no unknown or write-only values and matches the plan. A violation
    /// is reported like an error of the provider.
    pub(super) fn check_result(
        &mut self,
        asked: &Asked<'_>,
        planned: &Data,
        answer: Applied,
    ) -> Made {
        let block = &asked.typed.schema.block;
        let checked = check_applied(asked.typed.contract(), planned, &answer);
        for violation in &checked.tolerated {
            tracing::debug!(address = %self.address, %violation, "a legacy plugin returned an inconsistent result");
        }
        let otherwise = checked.tolerated.into_iter().map(|v| v.path).collect();
        let mut error = self.annotate(answer.diagnostics);
        if !checked.errors.is_empty() {
            let sensitive = &self.work.subject.change.extras.sensitive;
            let lines = checked.errors.iter().map(|v| {
                match shown_pair(block, [planned, &checked.state], &v.path, sensitive) {
                    Some((old, new)) if old != new => {
                        format!("  - {v} (planned {old}, returned {new})")
                    }
                    _ => format!("  - {v}"),
                }
            });
            let lines: Vec<String> = lines.collect();
            let mut wrong = Diagnostic::error(format!(
                "{}: the provider {} did something else than it planned; this is a bug of the \
                 provider",
                self.address, asked.named
            ));
            wrong.detail = lines.join("\n");
            let found = RunError::of(ErrorKind::Failed, wrong);
            match &mut error {
                Some(error) => error.join(found),
                None => error = Some(found),
            }
        }
        let data = canonical(block, checked.state);
        let object = Object {
            data,
            private: answer.private,
            identity: answer.identity,
        };
        Made {
            object,
            otherwise,
            configured: None,
            error,
        }
    }

    /// Records the result. A new object is recorded even if there were errors, and is tainted if it
    /// was being created. Without a new object the old record stays.
    async fn keep(
        &mut self,
        node: &Declared,
        made: Made,
        prior: Object,
        inputs: Inputs<'_>,
    ) -> Result<(), Stopped> {
        let Inputs {
            hash,
            provider,
            replaces,
            ..
        } = inputs;
        let create = prior.data.is_null();
        let old = self.work.subject.record.clone();
        let old_record = old.as_ref().map(|old| &old.value);
        if made.object.data.is_null() {
            let error = made.error.unwrap_or_else(|| {
                RunError::failed(format!("{}: the provider returned no object", self.address))
            });
            if !create {
                self.mark_due().await?;
            }
            return Err(Stopped::Failed(error));
        }
        let mut object = made.object;
        if object.identity.is_none() {
            object.identity = prior.identity;
        }
        let succession = if replaces {
            Succession::Replaces
        } else {
            Succession::Goes
        };
        let hash = if made.error.is_some() { "" } else { hash };
        let written = self
            .writer()
            .record(node, &object, provider, hash, old_record, succession);
        let mut record = written.map_err(|error| self.unkept(&error))?;
        record.extras.configured = made.configured;
        record.tainted = create && (made.error.is_some() || self.has_commands(When::Create));
        if self.work.subject.ends_first() {
            record.extras.deposed.clear();
        } else if let (Some(old), Order::CreateFirst) = (old_record, self.work.subject.change.order)
        {
            record.extras.deposed.push(old.deposed_by(&self.work.txn));
        }
        if made.error.is_some() {
            record.extras.drifted_at = old_record.and_then(|old| old.extras.drifted_at);
            record.refreshed_at = None;
            if let Some(old) = old_record.filter(|_| !create) {
                record.add_uses(old.used().cloned());
            }
        }
        let done = match (create, replaces) {
            (_, true) => Done::Replace,
            (true, false) => Done::Create,
            (false, false) => Done::Update,
        };
        let touched = self.touched(done, record.revision);
        let version = if self.work.subject.ends_first() {
            None
        } else {
            self.version()
        };
        let tainted = record.tainted.then(|| Box::new(record.clone()));
        let version = self
            .append(Write::Put(Box::new(record), version), Some(touched))
            .await?;
        if create && self.work.lock.try_send(NoteRecorded).is_err() {
            tracing::debug!("a lock ended before a note");
        }
        if let Some(error) = made.error {
            return Err(Stopped::Failed(error));
        }
        if let Some((record, version)) = tainted.zip(version) {
            Box::pin(self.provision(
                Versioned {
                    value: *record,
                    version,
                },
                &object.data,
            ))
            .await?;
        }

        self.report.added = create;
        self.report.forgotten = self.work.subject.change.order == Order::LeaveOld;
        self.report.changed = !create;
        self.publish(&object.data).await
    }

    /// Destroys an object. `successor` is the node that replaces it, if any.
    pub(super) async fn delete(&mut self, successor: Option<&Declared>) -> Result<(), Stopped> {
        let Some(stored) = self.work.subject.record.clone() else {
            return Ok(());
        };
        let Some(typed) = self.context.graph.type_of(&stored).cloned() else {
            return Err(self.fail(format!(
                "the provider {} has no {}",
                stored.origin.provider, stored.origin.type_name
            )));
        };
        let provider = match instance_of(self.context, &stored).await {
            Ok(provider) if provider.is_known() => provider,
            Ok(provider) => {
                let key = provider.key;
                return Err(self.fail(format!(
                    "the configuration of its provider {key} is not known"
                )));
            }
            Err(Some(error)) => return Err(Stopped::Failed(error)),
            Err(None) => {
                let key = &stored.origin.provider_key;
                return Err(self.fail(format!("its provider {key} is not declared any more")));
            }
        };
        let plugin = self.plugin(&provider, &stored.origin.provider).await?;
        let named = self.context.graph.named(&stored.origin.provider);
        let asked = Asked {
            plugin: &plugin,
            type_name: &stored.origin.type_name,
            typed: &typed,
            named,
        };
        let planned_state = Arc::clone(&self.work.subject.planned_state);
        let prior = self.prior();
        self.check_same_object(&asked, &provider, &prior).await?;
        let mut private = planned_state.planned_private.to_vec();
        let mut operation = Operation::Delete;
        if let Some(node) = successor {
            if self
                .needs_no_change(node, &asked, &prior, &provider)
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
        self.confirm().await?;
        if self.has_commands(When::Destroy) {
            Box::pin(self.run_commands(When::Destroy, &prior.data)).await?;
            self.confirm().await?;
        }
        self.destroy(&asked, &prior, private, operation).await?;
        if successor.is_some() {
            let gone = Write::Remove(self.address.clone(), stored.version);
            self.append(gone, None).await?;
            self.report.ended_at = Some(stored.value.revision);
        } else {
            self.kept_delete().await?;
        }
        self.report.destroyed = true;
        self.check_successor().await
    }

    /// Returns true if an object that was to be replaced needs no change after all. This is only
    /// checked if its configuration is fully known by now.
    async fn needs_no_change(
        &mut self,
        node: &Declared,
        asked: &Asked<'_>,
        prior: &Object,
        provider: &ProviderNow,
    ) -> Result<bool, Stopped> {
        let (config, Some(hash)) = self.configuration(node).await? else {
            return Ok(false);
        };
        let tainted = self.work.subject.planned_state.tainted;
        let proposed = asked
            .propose(prior, tainted, node.wants(&config, self.is_forced()))
            .await;
        let proposal = proposed.map_err(|problem| self.problem(problem))?;
        if !self.compare(node, Action::Replace, prior, &proposal)? {
            // A refusal of the new object has to come while the old one is still there.
            self.enforce(&proposal.planned).await?;
            return Ok(false);
        }
        self.annotate(proposal.warnings);
        self.nothing_left(node, prior, provider, &hash).await?;
        self.report.is_unchanged = true;
        Ok(true)
    }

    /// Calls the provider to destroy an object. If that fails, what remains of the object is
    /// recorded.
    async fn destroy(
        &mut self,
        asked: &Asked<'_>,
        prior: &Object,
        private: Vec<u8>,
        operation: Operation,
    ) -> Result<(), Stopped> {
        let question = ApplyRequest {
            type_name: asked.type_name.to_owned(),
            prior: prior.data.clone(),
            planned: Data::Null,
            config: Data::Null,
            private,
            identity: prior.identity.clone(),
        };
        let answer = match self.call(asked, &question, operation).await {
            Ok(answer) => answer,
            Err(problem) => {
                let unknown = problem.is_lost() || self.cancellation().are_calls_stopped();
                let stopped = self.problem(problem);
                if unknown {
                    self.mark_uncertain(Done::Delete).await?;
                } else {
                    self.mark_due().await?;
                }
                return Err(stopped);
            }
        };
        let made = self.check_result(asked, &Data::Null, answer);
        let Some(error) = made.error else {
            return Ok(());
        };
        if !made.object.data.is_null() {
            self.keep_rest(asked, made.object).await?;
        } else if self.cancellation().are_calls_stopped() {
            self.mark_uncertain(Done::Delete).await?;
            return Err(Stopped::Failed(error));
        } else {
            self.mark_due().await?;
        }
        Err(Stopped::Failed(error.with_way_to_forget(self.address)))
    }
}
