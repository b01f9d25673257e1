//! Destroys objects that others took the place of.

use super::{Run, Stopped};
use crate::estate::Typed;
use crate::evaluator::desk::ProviderNow;
use crate::node::ask::{Asked, Object};
use crate::node::record::Succession;
use crate::planner::instance_of;
use crate::plugin::Plugin;
use crate::transaction::Write;
use pravo_plan::decide::differing;
use pravo_plan::drift::{Found, ReadBack, read_back};
use pravo_provider::ApplyRequest;
use pravo_state::{Action as Done, Data, Deposed, Diagnostic, Operation, Record, Touched};
use pravo_store::Kept;
use std::sync::Arc;

impl Run<'_> {
    /// Destroys what the record holds besides the present object. Each one stays there until it is
    /// gone, so that another run can go on.
    pub(super) async fn clear(&mut self) -> Result<(), Stopped> {
        while let Some(kept) = self.work.subject.record.clone()
            && let Some(old) = kept.extras.deposed.first()
        {
            let destroyed = self.destroy_deposed(&kept, old).await?;
            let mut record = kept.value.clone();
            record.extras.deposed.remove(0);
            // A replacement is one step of the record, and one line of the log.
            let own = !self.work.subject.is_replaced();
            if own {
                let writer = self.writer();
                writer.stamp(&mut record, Some(&kept.value), Succession::Goes);
            }
            let touched = own.then(|| self.touched(Done::Delete, record.revision));
            let write = Write::Put(Box::new(record.clone()), Some(kept.version));
            let version = self.append(write, touched).await?;
            // Writing gave the permit back, and there may be more to ask the provider.
            self.permit = self.world.permits.acquire().await.ok();
            self.work.subject.record = version.map(|version| {
                Box::new(Kept {
                    value: record,
                    version,
                })
            });
            self.report.cleared += usize::from(destroyed);
        }
        Ok(())
    }

    /// Destroys one of them. Answers whether there was one to destroy.
    async fn destroy_deposed(&mut self, present: &Record, old: &Deposed) -> Result<bool, Stopped> {
        let record = present.of_deposed(old);
        let within = self.reach(&record).await?;
        let asked = within.asked(&record);
        let stored = asked.stored(&record).await;
        let stored = stored.map_err(|problem| self.problem(problem))?;
        // An earlier run may have destroyed it and not come to say so.
        let found = asked.refresh(&stored).await;
        let (found, _) = found.map_err(|problem| self.problem(problem))?;
        if found.data.is_null() {
            return Ok(true);
        }
        let typed = &within.typed;
        let new = typed.object(present).map_err(|error| self.unkept(&error))?;
        if is_same((&stored.data, &found.data), &new) {
            self.report.warnings.push(Diagnostic::warning(format!(
                "{}: the old object turned into the new one, so it is not destroyed",
                self.address
            )));
            return Ok(false);
        }
        self.end(&asked, found).await.map(|()| true)
    }

    /// Finds the provider of a recorded object.
    async fn reach(&mut self, record: &Record) -> Result<Within, Stopped> {
        let Some(typed) = self.world.estate.type_of(record).cloned() else {
            return Err(self.fail(format!("its provider has no {}", record.origin.kind)));
        };
        let provider = match instance_of(self.world, record).await {
            Ok(provider) if provider.is_known() => provider,
            Err(Some(error)) => return Err(Stopped::Failed(error)),
            Ok(_) | Err(None) => {
                let key = &record.origin.provider_key;
                return Err(self.fail(format!("its provider {key} can't be used")));
            }
        };
        Ok(Within {
            plugin: self.plugin(&provider, &record.origin.provider).await?,
            named: self.world.estate.named(&record.origin.provider).to_owned(),
            typed,
            provider,
        })
    }

    /// Looks whether the object is still there that was made in this run and may be the one that
    /// was destroyed just now, under another address. If it is not, its record says so from now on.
    pub(super) async fn check_heir(&mut self) -> Result<(), Stopped> {
        let Some(heir) = self.work.subject.change.extras.heir.clone() else {
            return Ok(());
        };
        let found = self.world.state.record(&heir).await;
        let found = found.map_err(|error| Stopped::Failed(error.into()))?;
        let Some(kept) = found.filter(|kept| kept.txn.as_ref() == Some(&self.work.txn)) else {
            // It is made after this one, as it should be.
            return Ok(());
        };
        self.permit = self.world.permits.acquire().await.ok();
        let within = self.reach(&kept).await?;
        let asked = within.asked(&kept);
        let stored = asked.stored(&kept).await;
        let stored = stored.map_err(|problem| self.problem(problem))?;
        let object = asked.refresh(&stored).await;
        let (object, _) = object.map_err(|problem| self.problem(problem))?;
        if !object.data.is_null() {
            return Ok(());
        }
        let read = ReadBack {
            found: Found::Gone,
            object: &Data::Null,
            private: &[],
            provider_config: within.provider.digest.as_deref(),
            identity: None,
            now: self.world.outside.now(),
            txn: &self.work.txn,
        };
        let next = read_back(&kept, &within.typed.schema, &read);
        let next = next.map_err(|error| self.unkept(&error))?;
        let touched = Touched::new(heir.clone(), Done::Drift, kept.revision, next.revision);
        let write = Write::Put(Box::new(next), Some(kept.version));
        self.append(write, Some(touched)).await?;
        Err(self.fail(format!(
            "the object of {heir} went with it, as both were one; run \"pravo apply\" again to make it \
             anew"
        )))
    }

    async fn end(&mut self, asked: &Asked<'_>, object: Object) -> Result<(), Stopped> {
        let proposed = asked.propose_delete(&object).await;
        let proposal = proposed.map_err(|problem| self.problem(problem))?;
        self.told(proposal.warnings);
        self.confirm().await?;
        let question = ApplyRequest {
            kind: asked.kind.to_owned(),
            prior: object.data,
            planned: Data::Null,
            config: Data::Null,
            private: proposal.private,
            identity: proposal.identity,
        };
        let answer = self.call(asked, &question, Operation::Delete).await;
        let answer = answer.map_err(|problem| self.problem(problem))?;
        match self.judge(asked, &Data::Null, answer).error {
            Some(error) => Err(Stopped::Failed(error)),
            None => Ok(()),
        }
    }
}

/// What it takes to ask about a recorded object.
struct Within {
    plugin: Arc<dyn Plugin>,
    named: String,
    typed: Arc<Typed>,
    provider: ProviderNow,
}

impl Within {
    fn asked<'a>(&'a self, record: &'a Record) -> Asked<'a> {
        Asked {
            plugin: self.plugin.as_ref(),
            kind: &record.origin.kind,
            typed: &self.typed,
            named: &self.named,
        }
    }
}

/// Whether a read of the old object finds the new one: it has the same `id`, and whatever the new
/// one has that the old one had not.
fn is_same((old, found): (&Data, &Data), new: &Data) -> bool {
    let id = |object: &Data| object.get("id").and_then(Data::as_str).map(str::to_owned);
    let turned = |name: &String| found.get(name) == new.get(name);
    id(found).is_some() && id(found) == id(new) && differing(old, new).iter().all(turned)
}
