//! Steps that change only records, and helpers for recording results.

use super::{Run, Stopped};
use crate::diagnostics::{about, not_ready};
use crate::evaluator::state::ProviderNow;
use crate::evaluator::{CheckAnswer, Configure, EvaluateConfig, EvaluateTriggers, PublishValue};
use crate::graph::Declared;
use crate::graph::ephemerals::Reader;
use crate::node::ask::{Asked, Object, identity_of};
use crate::node::plan::shown_id;
use crate::node::record::{Succession, Writer};
use crate::plugin::Problem;
use crate::provider::ProviderHandle;
use crate::run::{ErrorKind, RunError};
use crate::transaction::{Append, Write};
use pravo_plan::reach::has_other_provider_config;
use pravo_plan::{ReadKind, Reason, Triggers};
use pravo_spec::SpecErrors;
use pravo_state::{
    Action as Done, Data, Diagnostic, Operation, Record, Revision, Severity, Touched, hash, json,
};
use pravo_store::{Version, Versioned};
use std::sync::Arc;

impl Run<'_> {
    pub(super) fn fail(&self, text: impl std::fmt::Display) -> Stopped {
        Stopped::Failed(RunError::failed(format!("{}: {text}", self.address)))
    }

    /// Adds the node's address to a provider's errors. Warnings are saved for the end.
    pub(super) fn annotate(&mut self, diagnostics: Vec<Diagnostic>) -> Option<RunError> {
        let (errors, warnings): (Vec<_>, Vec<_>) = diagnostics
            .into_iter()
            .partition(|d| d.severity == Severity::Error);
        let named = |d| about(self.address, d);
        self.report.warnings.extend(warnings.into_iter().map(named));
        let diagnostics: Vec<Diagnostic> = errors.into_iter().map(named).collect();
        (!diagnostics.is_empty()).then_some(RunError {
            error_kind: ErrorKind::Failed,
            diagnostics,
        })
    }

    pub(super) fn problem(&mut self, problem: Problem) -> Stopped {
        match self.annotate(problem.diagnostics()) {
            Some(error) => Stopped::Failed(error),
            None => self.fail("its provider failed without saying why"),
        }
    }

    pub(super) fn wrong(&self, errors: SpecErrors) -> Stopped {
        Stopped::Failed(RunError::from(errors))
    }

    pub(super) fn unkept(&self, error: &json::Error) -> Stopped {
        self.fail(format!("the object can't be kept: {error}"))
    }

    /// Provides the ephemeral values that a reader needs.
    async fn provide_ephemerals(&self, reader: Option<Reader<'_>>) -> Result<(), Stopped> {
        match reader {
            Some(reader) => self
                .context
                .ephemerals
                .provide(reader)
                .await
                .map_err(Stopped::Failed),
            None => Ok(()),
        }
    }

    /// Returns the current configuration, and its hash if it is fully known.
    pub(super) async fn configuration(
        &self,
        node: &Declared,
    ) -> Result<(Data, Option<String>), Stopped> {
        self.provide_ephemerals(self.context.graph.index(self.address).map(Reader::Node))
            .await?;
        let asked = self
            .context
            .evaluator
            .ask(EvaluateConfig(self.address.clone()))
            .await;
        let config = asked.map_err(Stopped::Whole)?;
        let config = config.map_err(|errors| self.wrong(errors))?;
        if !config.is_wholly_known() {
            return Ok((config, None));
        }
        let hash = hash::config_hash(&config, &node.typed.schema.block, &node.ignored);
        Ok((config, Some(hash.map_err(|error| self.unkept(&error))?)))
    }

    /// Returns the configuration with known values, and its hash.
    pub(super) async fn evaluate_config(&self, node: &Declared) -> Result<(Data, String), Stopped> {
        match self.configuration(node).await? {
            (config, Some(hash)) => Ok((config, hash)),
            (_, None) if self.context.graph.open.has_waiting_data() => Err(Stopped::Postponed),
            (_, None) => Err(self.fail(
                "its configuration is still not known, although everything it reads is applied",
            )),
        }
    }

    pub(super) async fn evaluate_triggers(&self, node: &Declared) -> Result<Triggers, Stopped> {
        let index = self.context.graph.index(self.address);
        self.provide_ephemerals(index.map(Reader::Node)).await?;
        let asked = EvaluateTriggers(node.decl.address.clone());
        let asked = self.context.evaluator.ask(asked).await;
        asked
            .map_err(Stopped::Whole)?
            .map_err(|errors| self.wrong(errors))
    }

    /// Returns true if the plan replaces the node on request or because of a trigger. The plan's
    /// decision stands, because a recreated object has changed even if its values are the same.
    pub(super) fn is_forced(&self) -> bool {
        self.work
            .subject
            .change
            .reasons
            .iter()
            .any(Reason::forces_replacement)
    }

    /// Returns the instance of the node, as it is configured now.
    pub(super) async fn instance(&self, key: &str) -> Result<ProviderNow, Stopped> {
        self.provide_ephemerals(Some(Reader::Instance(key))).await?;
        let asked = self.context.evaluator.ask(Configure(key.to_owned())).await;
        let provider = asked
            .map_err(Stopped::Whole)?
            .map_err(|errors| self.wrong(errors))?;
        if !provider.is_known() {
            return Err(self.fail(format!(
                "the configuration of its provider {key} is not known"
            )));
        }
        Ok(provider)
    }

    /// Returns the running plugin of an instance, once it may change objects.
    pub(super) async fn plugin(
        &mut self,
        provider: &ProviderNow,
        source: &str,
    ) -> Result<ProviderHandle, Stopped> {
        self.applying = None;
        let providers = &self.context.providers;
        let handle = providers.of_instance(provider, source).acquire().await;
        let handle =
            handle.map_err(|problem| Stopped::Failed(not_ready(&provider.key, problem)))?;
        self.applying = Some(providers.allow_apply(&provider.key, &handle).await);
        Ok(handle)
    }

    pub(super) fn writer(&self) -> Writer<'_> {
        Writer {
            graph: &self.context.graph,
            txn: &self.work.txn,
            now: self.context.clock.now(),
            sensitive: &self.work.subject.change.extras.sensitive,
            triggers: &self.triggers,
            protects: self.work.subject.change.gains_protection(),
        }
    }

    pub(super) fn recorded(&self) -> Option<&Record> {
        self.work
            .subject
            .record
            .as_ref()
            .map(|stored| &stored.value)
    }

    pub(super) fn version(&self) -> Option<Version> {
        self.work
            .subject
            .record
            .as_ref()
            .map(|stored| stored.version.clone())
    }

    pub(super) fn touched(&self, done: Done, after: u64) -> Touched {
        let before = self.recorded().map_or(0, |record| record.revision);
        Touched::new(self.address.clone(), done, before, after)
    }

    /// Writes a record. If that fails, the whole apply stops and the lock is kept.
    pub(super) async fn append(
        &mut self,
        mut write: Write,
        touched: Option<Touched>,
    ) -> Result<Option<Version>, Stopped> {
        if let Write::Put(record, _) = &mut write {
            self.context.evaluator.note_secrets(record).await;
            self.report.config_hash = Some(record.config_hash.clone());
            self.applied_at = record.applied_at;
        }
        let expects = match &write {
            Write::Put(_, None) => Revision::none(),
            _ => self.recorded().map_or_else(Revision::none, Record::at),
        };
        let written = match &write {
            Write::Put(record, _) => record.at(),
            Write::Remove(..) => Revision::none(),
        };
        self.release_permit();
        self.report.touched = true;
        self.report.logged |= touched.is_some();
        let next = match &write {
            Write::Put(record, _) if self.work.subject.creates_first() => Some(record.clone()),
            _ => None,
        };
        match self
            .work
            .transaction
            .send(Append {
                write,
                expects,
                touched,
            })
            .await
        {
            Ok(Ok(version)) => {
                let kept = next.zip(version.clone());
                let kept = kept.map(|(value, version)| Versioned {
                    value: *value,
                    version,
                });
                self.kept = kept.map(Box::new);
                self.report.written = Some(written);
                Ok(version)
            }
            Ok(Err(error)) => {
                self.report.keep_lock = true;
                Err(Stopped::Whole(error))
            }
            Err(_) => {
                self.report.keep_lock = true;
                Err(Stopped::Whole(RunError::failed("the transaction ended")))
            }
        }
    }

    /// Gives the evaluator the values, so that dependents can read them.
    pub(super) async fn publish(&self, object: &Data) -> Result<(), Stopped> {
        let object = Arc::new(object.clone());
        if let Some(index) = self.context.graph.index(self.address) {
            let check = CheckAnswer(index, Some(Arc::clone(&object)));
            let checked = self
                .context
                .evaluator
                .ask(check)
                .await
                .map_err(Stopped::Whole)?;
            checked.map_err(|errors| self.wrong(errors))?;
        }
        let keep = PublishValue {
            address: self.address.clone(),
            object,
            applied_at: self.applied_at,
        };
        self.context
            .evaluator
            .ask(keep)
            .await
            .map_err(Stopped::Whole)
    }

    async fn remove(&mut self, done: Done) -> Result<(), Stopped> {
        let Some(version) = self.version() else {
            return Ok(());
        };
        let touched = self.touched(done, 0);
        self.append(Write::Remove(self.address.clone(), version), Some(touched))
            .await?;
        Ok(())
    }

    /// Drops the record and leaves the object.
    pub(super) async fn forget(&mut self) -> Result<(), Stopped> {
        self.remove(Done::Forget).await?;
        self.report.forgotten = true;
        Ok(())
    }

    /// Drops a record behind which there is no object: a data source, or a gone one.
    pub(super) async fn drop_record(&mut self) -> Result<(), Stopped> {
        self.remove(Done::Delete).await
    }

    pub(super) async fn kept_delete(&mut self) -> Result<(), Stopped> {
        self.remove(Done::Delete).await
    }

    /// Rewrites a record whose object is unchanged, to update its hash, dependencies, versions or
    /// drift mark.
    pub(super) async fn rewrite(&mut self, node: &Declared) -> Result<(), Stopped> {
        let provider = self.instance(&node.decl.resource_type.provider_key).await?;
        let planned_state = Arc::clone(&self.work.subject.planned_state);
        let hash = match &planned_state.config_hash {
            Some(hash) => hash.to_string(),
            None => self.evaluate_config(node).await?.1,
        };
        let old = self.recorded();
        let object = Object {
            data: Data::clone(&planned_state.planned),
            private: planned_state.planned_private.to_vec(),
            identity: old.and_then(identity_of),
        };
        let made = self
            .writer()
            .record(node, &object, &provider, &hash, old, Succession::Goes);
        let mut record = made.map_err(|error| self.unkept(&error))?;
        // The object itself was neither changed nor read by this run.
        record.applied_at = old.and_then(|old| old.applied_at);
        record.refreshed_at = old.and_then(|old| old.refreshed_at);
        if node.decl.mode == pravo_state::Mode::Data {
            record.refreshed_at = Some(self.context.clock.now());
        } else if let Some(old) = old.filter(|old| !old.is_from_tfstate()) {
            // A provider configuration that only this apply made known has yet to be planned.
            if self.is_unplanned_config(&provider) {
                record.extras.provider_config = old.extras.provider_config.clone();
            }
        }
        if old.is_some_and(|old| says_the_same(&record, old)) {
            return self.publish(&object.data).await;
        }
        let change = &self.work.subject.change;
        let done = if change.reasons.contains(&Reason::DependenciesChanged) {
            Done::Edges
        } else if !change.lifecycle().is_empty() {
            Done::Lifecycle
        } else {
            Done::Refresh
        };
        let touched = self.touched(done, record.revision);
        let version = self.version();
        self.append(Write::Put(Box::new(record), version), Some(touched))
            .await?;
        self.publish(&object.data).await
    }

    /// Records the result of a data source, reading it now if the plan deferred that.
    pub(super) async fn read(&mut self, node: &Declared) -> Result<(), Stopped> {
        let provider = self.instance(&node.decl.resource_type.provider_key).await?;
        let planned_state = Arc::clone(&self.work.subject.planned_state);
        let deferred = self.work.subject.change.read == Some(ReadKind::Deferred);
        let (answer, hash) = match (&planned_state.config_hash, deferred) {
            (Some(hash), false) => (Data::clone(&planned_state.planned), hash.to_string()),
            _ => self.look_up(node, &provider).await?,
        };
        let object = Object {
            data: answer,
            ..Object::default()
        };
        let old = self.recorded();
        let made = self
            .writer()
            .record(node, &object, &provider, &hash, old, Succession::Goes);
        let mut record = made.map_err(|error| self.unkept(&error))?;
        let same = old.is_some_and(|old| {
            old.attributes == record.attributes
                && old.config_hash == record.config_hash
                && old.dependencies == record.dependencies
                && !has_other_provider_config(old, &provider.summary)
        });
        if same && !matches!(*node.age, pravo_plan::Age::Every(..)) {
            self.report.touched = true;
            return self.publish(&object.data).await;
        }
        if let (true, Some(old)) = (same, old) {
            record.revision = old.revision;
        }
        let touched = self.touched(Done::Read, record.revision);
        let version = self.version();
        self.append(Write::Put(Box::new(record), version), Some(touched))
            .await?;
        self.publish(&object.data).await
    }

    async fn look_up(
        &mut self,
        node: &Declared,
        provider: &ProviderNow,
    ) -> Result<(Data, String), Stopped> {
        let (config, hash) = self.evaluate_config(node).await?;
        let plugin = self
            .plugin(provider, &node.decl.resource_type.source)
            .await?;
        let named = self.context.graph.named(&node.decl.resource_type.source);
        let asked = Asked {
            plugin: &plugin,
            type_name: &node.decl.resource_type.type_name,
            typed: &node.typed,
            named,
        };
        let id_of = |(answer, _): &(Data, Vec<Diagnostic>)| shown_id(&node.typed, answer);
        let answered = self
            .context
            .progress
            .observed(
                self.address,
                Operation::Read,
                None,
                asked.look_up(&config),
                id_of,
            )
            .await;
        let (answer, warnings) = answered.map_err(|problem| self.problem(problem))?;
        self.annotate(warnings);
        Ok((answer, hash))
    }
}

/// Returns true if two records differ only in when they were written.
fn says_the_same(new: &Record, old: &Record) -> bool {
    let mut new = new.clone();
    new.revision = old.revision;
    new.updated_at = old.updated_at;
    new.txn = old.txn.clone();
    new == *old
}
