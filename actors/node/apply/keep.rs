//! Writes the record of a node, and hands its values on to its dependents.
//!
//! Every step of an apply writes through [`Run::append`]. The steps that change only a record are
//! here too: a forget, a rewrite and the read of a data source.
//!
//! A step publishes its values only after its record is written. If a write fails, the whole apply
//! stops and the lock stays, as the sign that the record may be behind its object.
//!
//! Read next: `transaction.rs`, the actor that makes the writes.

use super::{LockEnd, Run, StepFailure};
use crate::evaluator::state::ProviderNow;
use crate::evaluator::{CheckAnswer, PublishValue};
use crate::graph::GraphNode;
use crate::node::ask::{Object, identity_of};
use crate::node::plan::shown_id;
use crate::node::record::{GenerationChange, Writer};
use crate::run::RunError;
use crate::transaction::{Append, Write, WriteBack};
use pravo_model::branch::WriteOrigin;
use pravo_model::{
    Action as LoggedAction, Data, Diagnostic, Mode, Operation, Record, Revision, TouchedNode,
};
use pravo_plan::drift::ReadResult;
use pravo_plan::reach::has_other_provider_config;
use pravo_plan::{Age, ReadKind, Reason};
use pravo_store::{InheritLocks, Version, Versioned};
use std::sync::Arc;

impl Run<'_> {
    /// Writes a record. If that fails, the whole apply stops and the lock is kept.
    pub(super) async fn append(
        &mut self,
        mut write: Write,
        touched: Option<TouchedNode>,
    ) -> Result<Option<Version>, StepFailure> {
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
        self.report.end_lock(LockEnd::Served);
        self.report.logged |= touched.is_some();

        // The second part of a replacement that creates first starts from this record.
        let for_next_part = match &write {
            Write::Put(record, _) if self.work.target.creates_first() => {
                Some(Record::clone(record))
            }
            _ => None,
        };

        let append = Append {
            write,
            expects,
            touched,
        };
        let answer = self
            .work
            .transaction
            .send(append)
            .await
            .unwrap_or_else(|_| Err(RunError::failed("the transaction ended")));
        let version = match answer {
            Ok(version) => version,
            Err(error) => {
                self.report.end_lock(LockEnd::Kept);
                return Err(StepFailure::Fatal(error));
            }
        };

        self.written_record = for_next_part
            .zip(version.clone())
            .map(|(value, version)| Box::new(Versioned { value, version }));
        self.report.written = Some(written);
        Ok(version)
    }

    /// Writes a record over the one that the step started from, and logs the action.
    pub(super) async fn put_record(
        &mut self,
        record: Record,
        action: LoggedAction,
    ) -> Result<(), StepFailure> {
        let touched = self.touched(action, record.revision);
        let write = Write::Put(Box::new(record), self.version());
        self.append(write, Some(touched)).await?;
        Ok(())
    }

    /// Gives the evaluator the values, so that dependents can read them.
    pub(super) async fn publish(&self, object: &Data) -> Result<(), StepFailure> {
        let object = Arc::new(object.clone());
        if let Some(index) = self.context.graph.index(self.address) {
            let check = CheckAnswer(index, Some(Arc::clone(&object)));
            self.evaluate(check).await?;
        }

        let publish = PublishValue {
            address: self.address.clone(),
            object,
            applied_at: self.applied_at,
        };
        self.context
            .evaluator
            .ask(publish)
            .await
            .map_err(StepFailure::Fatal)
    }

    async fn remove_record(&mut self, action: LoggedAction) -> Result<(), StepFailure> {
        let Some(version) = self.version() else {
            return Ok(());
        };

        let touched = self.touched(action, 0);
        self.append(Write::Remove(self.address.clone(), version), Some(touched))
            .await?;
        Ok(())
    }

    /// Drops the record and leaves the object.
    pub(super) async fn forget(&mut self) -> Result<(), StepFailure> {
        self.remove_record(LoggedAction::Forget).await?;
        self.report.forgotten = true;
        Ok(())
    }

    /// Drops a record that has no object: that of a data source, or of an object that is gone.
    pub(super) async fn drop_record(&mut self) -> Result<(), StepFailure> {
        self.remove_record(LoggedAction::Delete).await
    }

    /// Rewrites a record whose object is unchanged, to update its hash, dependencies, versions or
    /// drift mark.
    pub(super) async fn rewrite_record(&mut self, node: &GraphNode) -> Result<(), StepFailure> {
        let provider = self.instance(&node.decl.resource_type.provider_key).await?;
        let planned_state = Arc::clone(&self.work.target.planned_state);
        let hash = match &planned_state.config_hash {
            Some(hash) => hash.to_string(),
            None => self.evaluate_config(node).await?.1,
        };

        let object = Object {
            data: Data::clone(&planned_state.planned),
            private: planned_state.planned_private.to_vec(),
            identity: self.recorded().and_then(identity_of),
        };

        let mut record = self.record_of_unchanged(node, &object, &provider, &hash)?;
        if self
            .work
            .target
            .change
            .reasons
            .contains(&Reason::MatchesTfstate)
            && record.refreshed_at.is_none()
        {
            Box::pin(self.refresh_taken_over(node, &provider, &object, &mut record)).await?;
        }

        let old = self.recorded();
        if node.decl.mode == Mode::Data {
            record.refreshed_at = Some(self.context.clock.now());
        } else if let Some(old) = old.filter(|old| !old.is_from_tfstate()) {
            // A provider configuration that only this apply made known has yet to be planned.
            if self.is_unplanned_config(&provider) {
                record.extras.provider_config = old.extras.provider_config.clone();
            }
        }

        let is_unchanged = old.is_some_and(|old| has_same_content(&record, old));
        if is_unchanged && !self.work.target.must_be_written {
            return self.publish(&object.data).await;
        }

        let carries_writes = self.context.graph.conventions.carries_writes;
        if let Some(old) = old.filter(|it| carries_writes && only_notes_origin(&record, it)) {
            record.revision = old.revision;
        }

        let change = &self.work.target.change;
        let action = if change.reasons.contains(&Reason::DependenciesChanged) {
            LoggedAction::Edges
        } else if !change.lifecycle().is_empty() {
            LoggedAction::Lifecycle
        } else {
            LoggedAction::Refresh
        };
        self.put_record(record, action).await?;
        self.publish(&object.data).await
    }

    /// Makes the refresh that a saved plan has left out, before a record from Terraform's file is
    /// tied to a provider configuration. An object that differs gets no time of a refresh, so the
    /// next plan reads it.
    async fn refresh_taken_over(
        &mut self,
        node: &GraphNode,
        provider: &ProviderNow,
        object: &Object,
        record: &mut Record,
    ) -> Result<(), StepFailure> {
        let plugin = self
            .plugin(provider, &node.decl.resource_type.source)
            .await?;
        let client = self.client_for(node, &plugin);
        let id = shown_id(&node.typed, &object.data);

        let call = client.refresh(object);
        let progress = &self.context.progress;
        let read = progress
            .observed(self.address, Operation::Refresh, id.clone(), call, |_| id)
            .await;
        let (found, warnings) = read.map_err(|problem| self.provider_failed(problem))?;
        self.annotate(warnings);

        // With credentials of the wrong account, every record would be tied to that account, and
        // later quick plans would see no reason to look.
        if found.data.is_null() {
            return Err(self.fail(format!(
                "its object is not found, and the plan has not refreshed it; check the region and \
                 the account of its provider, and run {}",
                self.context.graph.command("plan -refresh=all")
            )));
        }
        if !ReadResult::classify(record, &object.data, &found.data).is_drift() {
            record.refreshed_at = Some(self.context.clock.now());
        }
        Ok(())
    }

    /// Records the result of a data source, reading it now if the plan deferred that.
    pub(super) async fn read(&mut self, node: &GraphNode) -> Result<(), StepFailure> {
        let provider = self.instance(&node.decl.resource_type.provider_key).await?;
        let planned_state = Arc::clone(&self.work.target.planned_state);
        let is_deferred = self.work.target.change.read == Some(ReadKind::Deferred);
        let (answer, hash) = match (&planned_state.config_hash, is_deferred) {
            (Some(hash), false) => (Data::clone(&planned_state.planned), hash.to_string()),
            _ => self.look_up(node, &provider).await?,
        };

        let object = Object {
            data: answer,
            ..Object::default()
        };
        let old = self.recorded();
        let mut record = self
            .writer()
            .record(
                node,
                &object,
                &provider,
                &hash,
                old,
                GenerationChange::Continues,
            )
            .map_err(|error| self.unrecordable(&error))?;

        // An unchanged answer is written only if its age counts, and then keeps its revision.
        let is_same = old.is_some_and(|old| {
            old.attributes == record.attributes
                && old.config_hash == record.config_hash
                && old.dependencies == record.dependencies
                && old.extras.files == record.extras.files
                && !has_other_provider_config(old, &provider.summary)
        });
        if is_same && !matches!(*node.age, Age::Every(..)) {
            self.report.end_lock(LockEnd::Served);
            return self.publish(&object.data).await;
        }
        if is_same && let Some(old) = old {
            record.revision = old.revision;
        }

        // A carried answer has a lock only if a move of this apply has written its record.
        if self.work.target.change.extras.is_carried_answer && self.work.lock.is_none() {
            self.write_back(record).await?;
        } else {
            self.put_record(record, LoggedAction::Read).await?;
        }
        self.publish(&object.data).await
    }

    /// Writes an answer like a refresh: under the same revision, and not at all if another job is
    /// writing its own.
    async fn write_back(&mut self, mut next: Record) -> Result<(), StepFailure> {
        let Some(read) = self.work.target.record.as_deref().cloned() else {
            return Ok(());
        };
        self.context.evaluator.note_secrets(&mut next).await;
        next.revision = read.revision;
        self.release_permit();

        let write = WriteBack {
            touched: Some(self.touched(LoggedAction::Read, next.revision)),
            read,
            next,
            inherit: InheritLocks::Any,
        };
        match self.work.transaction.send(write).await {
            Ok(written) => written.map(drop).map_err(RunError::from),
            Err(_) => Err(RunError::failed("the transaction ended")),
        }
        .map_err(StepFailure::Fatal)
    }

    /// Calls the provider to read a data source. Returns the answer and the hash of its
    /// configuration.
    async fn look_up(
        &mut self,
        node: &GraphNode,
        provider: &ProviderNow,
    ) -> Result<(Data, String), StepFailure> {
        let (config, hash) = self.evaluate_config(node).await?;
        let plugin = self
            .plugin(provider, &node.decl.resource_type.source)
            .await?;
        let client = self.client_for(node, &plugin);

        self.hash_files(node, &config);
        let call = client.look_up(&config);
        let id_of = |(answer, _): &(Data, Vec<Diagnostic>)| shown_id(&node.typed, answer);
        let answered = self
            .context
            .progress
            .observed(self.address, Operation::Read, None, call, id_of)
            .await;

        let (answer, warnings) = answered.map_err(|problem| self.provider_failed(problem))?;
        self.annotate(warnings);
        self.check_files(node, &config);
        Ok((answer, hash))
    }

    /// Builds the next record of an object that this apply has neither changed nor read.
    pub(super) fn record_of_unchanged(
        &self,
        node: &GraphNode,
        object: &Object,
        provider: &ProviderNow,
        hash: &str,
    ) -> Result<Record, StepFailure> {
        let old = self.recorded();
        let mut record = self
            .writer()
            .record(
                node,
                object,
                provider,
                hash,
                old,
                GenerationChange::Continues,
            )
            .map_err(|error| self.unrecordable(&error))?;

        record.applied_at = old.and_then(|old| old.applied_at);
        record.refreshed_at = old.and_then(|old| old.refreshed_at);
        Ok(record)
    }

    /// Returns the builder of the records of this step.
    pub(super) fn writer(&self) -> Writer<'_> {
        Writer {
            graph: &self.context.graph,
            txn: &self.work.txn,
            origin: WriteOrigin {
                commit: self.context.locker.holder().commit.as_ref(),
                edits: self.work.branch.as_deref(),
            },
            changes_object: self.work.target.change.action.is_change(),
            now: self.context.clock.now(),
            sensitive: &self.work.target.change.extras.sensitive,
            triggers: &self.triggers,
            files: self.files.as_ref(),
            protects: self.work.target.change.gains_protection(),
        }
    }

    /// Returns the record that the step started from.
    pub(super) fn recorded(&self) -> Option<&Record> {
        self.work.target.record.as_ref().map(|stored| &stored.value)
    }

    /// Returns the version of that record, which is the condition of the next write.
    pub(super) fn version(&self) -> Option<Version> {
        self.work
            .target
            .record
            .as_ref()
            .map(|stored| stored.version.clone())
    }

    /// Returns the entry for the log of a write that leads to the revision `after`.
    pub(super) fn touched(&self, action: LoggedAction, after: u64) -> TouchedNode {
        let before = self.recorded().map_or(0, |record| record.revision);
        TouchedNode::new(self.address.clone(), action, before, after)
    }
}

/// Returns true if a record only gets its first digest, or another version of its provider. Nobody
/// has edited it then, so the plans of colleagues that read or change it must stay valid.
fn only_notes_origin(new: &Record, old: &Record) -> bool {
    let is_upgraded = old.origin.provider_version != new.origin.provider_version
        && old.config_hash == new.config_hash
        && old.dependencies == new.dependencies;

    (old.is_taken_over() || is_upgraded)
        && old.schema_version == new.schema_version
        && (old.prevent_destroy, old.forget) == (new.prevent_destroy, new.forget)
}

/// Returns true if two records differ only in when they were written.
fn has_same_content(new: &Record, old: &Record) -> bool {
    let mut new = new.clone();
    new.revision = old.revision;
    new.updated_at = old.updated_at;
    new.txn = old.txn.clone();
    new == *old
}
