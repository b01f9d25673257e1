//! Destroys deposed objects, and keeps a destroy from removing an object that was created first.

use super::{Run, StepFailure};
use crate::evaluator::state::ProviderNow;
use crate::graph::TypedSchema;
use crate::node::ask::{Object, ResourceClient, kept_identity};
use crate::node::instance::{instance_of, instance_of_deposed};
use crate::node::plan::shown_id;
use crate::node::record::GenerationChange;
use crate::provider::ProviderHandle;
use crate::run::RunError;
use crate::transaction::Write;
use pravo_model::{
    Action as LoggedAction, Address, Data, Deposed, Diagnostic, Operation, Record, TouchedNode,
    syntax,
};
use pravo_plan::decide::same::{self, Sameness};
use pravo_plan::drift::{ReadBack, ReadResult, read_back};
use pravo_provider::ApplyRequest;
use pravo_store::Versioned;
use std::sync::Arc;

/// The result of handling a deposed object: it was either kept or destroyed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DeposedOutcome {
    Left,
    Destroyed,
    /// The deposed object had the same `id` as the new object, so destroying it may have
    /// destroyed the new object too.
    DestroyedWithDoubt,
}

impl Run<'_> {
    /// Destroys the deposed objects of the record. Each stays in the record until it is gone, so
    /// that another run can continue.
    pub(super) async fn destroy_deposed_objects(&mut self) -> Result<(), StepFailure> {
        while let Some(stored) = self.work.target.record.clone()
            && let Some(old) = stored.extras.deposed.first()
        {
            let outcome = if self.work.target.change.extras.spared.contains(&old.key) {
                DeposedOutcome::Left
            } else {
                self.destroy_deposed(&stored, old).await?
            };

            let mut record = stored.value.clone();
            record.extras.deposed.remove(0);
            // A replacement counts as one revision of the record, and one line of the log.
            let is_own_revision = !self.work.target.is_replaced();
            if is_own_revision {
                let writer = self.writer();
                writer.stamp(
                    &mut record,
                    Some(&stored.value),
                    GenerationChange::Continues,
                );
            }

            let done = if outcome == DeposedOutcome::Left {
                LoggedAction::Forget
            } else {
                LoggedAction::Delete
            };
            let touched = is_own_revision.then(|| self.touched(done, record.revision));
            let write = Write::Put(Box::new(record.clone()), Some(stored.version));
            let version = self.append(write, touched).await?;

            // The write released the permit, and more provider calls may follow.
            self.permit = self.context.permits.acquire().await.ok();
            self.work.target.record = version.map(|version| {
                Box::new(Versioned {
                    value: record,
                    version,
                })
            });

            self.report.cleared += usize::from(outcome != DeposedOutcome::Left);
            if outcome == DeposedOutcome::DestroyedWithDoubt && !self.work.target.change.removed {
                self.check_survivor(self.address).await?;
            }
        }
        Ok(())
    }

    /// Destroys one deposed object, unless it turns out to be the current one.
    async fn destroy_deposed(
        &mut self,
        present: &Record,
        old: &Deposed,
    ) -> Result<DeposedOutcome, StepFailure> {
        let record = present.of_deposed(old);
        let instance = instance_of_deposed(self.context, present, old).await;
        let provider = self.provider_of(&record, instance).await?;
        let client = provider.client(&record);
        let stored = client.stored(&record).await;
        let stored = stored.map_err(|problem| self.provider_failed(problem))?;

        // An earlier run may have destroyed it without recording that.
        let found = client.refresh(&stored).await;
        let (found, _) = found.map_err(|problem| self.provider_failed(problem))?;
        if found.data.is_null() {
            let id = shown_id(&provider.typed, &stored.data).map(|id| format!(" {id:?}"));
            let text = format!(
                "{}: the old object{} was not found through the provider {}, so it is forgotten; \
                 if that provider pointed elsewhere before, the object may still exist there",
                self.name(),
                id.unwrap_or_default(),
                self.provider_name(&provider.instance.key)
            );
            let text = self.context.evaluator.mask(&text).await;
            self.report.warnings.push(Diagnostic::warning(text));
            return Ok(DeposedOutcome::Left);
        }

        let outcome = match self.compare_with_new(&client, &record, &stored, &found, present)? {
            Sameness::Same => {
                self.report.warnings.push(Diagnostic::warning(format!(
                    "{}: the old object turned into the new one, so it is not destroyed",
                    self.name()
                )));
                return Ok(DeposedOutcome::Left);
            }
            Sameness::Unknown => DeposedOutcome::DestroyedWithDoubt,
            Sameness::Different => DeposedOutcome::Destroyed,
        };
        self.delete_object(&client, found).await.map(|()| outcome)
    }

    /// Compares what a read of an old object has `found` with an object that was created beside it.
    ///
    /// A provider may derive the ID from the name. The "new" object is then the old one, and
    /// destroying the old one would remove what was just created.
    fn compare_with_new(
        &self,
        client: &ResourceClient<'_>,
        old_record: &Record,
        old: &Object,
        found: &Object,
        new_record: &Record,
    ) -> Result<Sameness, StepFailure> {
        let new = client.typed.object(new_record);
        let new = new.map_err(|error| self.unrecordable(&error))?;

        let identity = kept_identity(found.identity.as_ref()).map(|(identity, _)| identity);
        let pair = same::DeposedPair {
            old: &old.data,
            found: &found.data,
            new: &new,
            identities: identity.as_ref().zip(new_record.extras.identity.as_ref()),
            is_same_instance: old_record.origin.provider_key == new_record.origin.provider_key,
        };
        Ok(pair.compare(&client.typed.block))
    }

    /// Returns true if a successor at another address was created first, and has taken the place of
    /// an object. Its destroy is then left out, as in a replacement that creates first.
    pub(super) async fn is_taken_by_successor(
        &mut self,
        client: &ResourceClient<'_>,
        record: &Record,
        old: &Object,
    ) -> Result<bool, StepFailure> {
        let Some(successor) = self.work.target.change.extras.successor.clone() else {
            return Ok(false);
        };
        let Some(new) = self.made_record(&successor).await? else {
            return Ok(false);
        };

        // A file whose content has changed counts as gone, and its destroy would still delete it.
        let found = Box::pin(client.refresh(old)).await;
        let (found, _) = found.map_err(|problem| self.provider_failed(problem))?;
        let is_taken = found.data.is_null()
            || self.compare_with_new(client, record, old, &found, &new)? == Sameness::Same;

        if is_taken {
            self.report.warnings.push(Diagnostic::warning(format!(
                "{}: {} has taken the place of its object, so only its record is removed",
                self.name(),
                self.context.graph.spell(&successor)
            )));
        }
        Ok(is_taken)
    }

    /// Returns the record at an address, if this apply has made its object.
    async fn made_record(
        &self,
        address: &Address,
    ) -> Result<Option<Versioned<Record>>, StepFailure> {
        let found = self.context.locker.state().record(address).await;
        let found = found.map_err(|error| StepFailure::Failed(error.into()))?;
        Ok(found.filter(|versioned| {
            // An earlier part of a saved plan may have made it.
            let is_alike = |own: &Record| own.config_hash == versioned.config_hash;
            let is_of_earlier_part = self.work.is_saved && self.recorded().is_some_and(is_alike);
            !versioned.gone
                && (versioned.txn.as_ref() == Some(&self.work.txn) || is_of_earlier_part)
        }))
    }

    /// Finds the provider of a recorded object.
    async fn provider_of(
        &mut self,
        record: &Record,
        instance: Result<ProviderNow, Option<RunError>>,
    ) -> Result<RecordProvider, StepFailure> {
        let Some(typed) = self.context.graph.type_of(record).cloned() else {
            return Err(self.fail(format!("its provider has no {}", record.origin.type_name)));
        };
        let provider = match instance {
            Ok(provider) if provider.is_known() => provider,
            Err(Some(error)) => return Err(StepFailure::Failed(error)),
            Ok(_) | Err(None) => {
                let key = &record.origin.provider_key;
                return Err(self.fail(format!(
                    "its provider {} can't be used; declare ${key} as it was",
                    self.provider_name(key)
                )));
            }
        };
        Ok(RecordProvider {
            meta: self.provider_meta().map(str::to_owned),
            plugin: self.plugin(&provider, &record.origin.provider).await?,
            named: self.context.graph.named(&record.origin.provider).to_owned(),
            typed,
            instance: provider,
        })
    }

    /// Checks the successor of the object that was just destroyed, if that was created earlier.
    pub(super) async fn check_successor(&mut self) -> Result<(), StepFailure> {
        match self.work.target.change.extras.successor.clone() {
            Some(successor) => self.check_survivor(&successor).await,
            None => Ok(()),
        }
    }

    /// Reads an object that may be the one that was destroyed just now. If it is gone, its record
    /// says so from now on, and the step fails.
    async fn check_survivor(&mut self, successor: &Address) -> Result<(), StepFailure> {
        let Some(versioned) = self.made_record(successor).await? else {
            // The successor has not been created yet, so this destroy cannot have removed it.
            return Ok(());
        };

        self.permit = None;
        self.permit = self.context.permits.acquire().await.ok();
        let provider = self
            .provider_of(&versioned, instance_of(self.context, &versioned).await)
            .await?;
        let client = provider.client(&versioned);
        let stored = client.stored(&versioned).await;
        let stored = stored.map_err(|problem| self.provider_failed(problem))?;
        let object = client.refresh(&stored).await;
        let (object, _) = object.map_err(|problem| self.provider_failed(problem))?;
        if !object.data.is_null() {
            return Ok(());
        }

        let read = ReadBack {
            found: ReadResult::Gone,
            object: &Data::Null,
            private: &[],
            provider_config: &provider.instance.summary,
            identity: None,
            now: self.context.clock.now(),
            txn: &self.work.txn,
        };
        let next = read_back(&versioned, &provider.typed.schema, &read);
        let next = next.map_err(|error| self.unrecordable(&error))?;
        let touched = TouchedNode::new(
            successor.clone(),
            LoggedAction::Drift,
            versioned.revision,
            next.revision,
        );
        let write = Write::Put(Box::new(next), Some(versioned.version));
        self.append(write, Some(touched)).await?;

        Err(self.fail(format!(
            "the object of {} was destroyed too, because both were the same object; run {} again \
             to create it",
            self.context.graph.spell(successor),
            self.context.graph.command("apply")
        )))
    }

    async fn delete_object(
        &mut self,
        client: &ResourceClient<'_>,
        object: Object,
    ) -> Result<(), StepFailure> {
        let proposed = client.propose_delete(&object).await;
        let provider_plan = proposed.map_err(|problem| self.provider_failed(problem))?;
        self.annotate(provider_plan.warnings);
        self.confirm_lock().await?;

        let request = ApplyRequest {
            type_name: client.type_name.to_owned(),
            meta: client.meta.map(str::to_owned),
            prior: object.data,
            planned: Data::Null,
            config: Data::Null,
            private: provider_plan.private,
            identity: provider_plan.identity,
        };
        let answer = self.call(client, &request, Operation::Delete).await;
        let answer = answer.map_err(|problem| self.provider_failed(problem))?;

        match self.check_result(client, &Data::Null, answer).error {
            Some(error) => {
                let syntax = self
                    .context
                    .graph
                    .syntax_at(&self.work.target.change.address);
                Err(StepFailure::Failed(error.with_advice(&syntax.advice(
                    syntax::Problem::StuckDeposed,
                    &self.context.graph.spelling.command_hints,
                ))))
            }
            None => Ok(()),
        }
    }
}

/// The provider and schema for calls about a recorded object.
struct RecordProvider {
    plugin: ProviderHandle,
    named: String,
    meta: Option<String>,
    typed: Arc<TypedSchema>,
    instance: ProviderNow,
}

impl RecordProvider {
    fn client<'a>(&'a self, record: &'a Record) -> ResourceClient<'a> {
        ResourceClient {
            plugin: &self.plugin,
            type_name: &record.origin.type_name,
            typed: &self.typed,
            named: &self.named,
            meta: self.meta.as_deref(),
        }
    }
}
