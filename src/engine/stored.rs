//! Lists, reviews, approves and removes the plans that are stored in the state.

mod authors;
mod choice;
mod read;
mod reviewer;
mod store;

pub use crate::document::{Approver, Review};
pub use pravo_store::plans::{Counts, PlanStatus};
pub(crate) use read::{PlanStore, digits_of};
pub(crate) use store::{PlanDraft, overlaps};

use crate::context::{Context, ContextGuard};
use crate::document::PlanDocument;
use crate::document::commands::{apply_command, command, tag_flags};
use crate::error::Error;
use crate::project::Project;
use pravo_model::Time;
use pravo_model::policy::{ApproverInvolvement, Role};
use pravo_model::text::one_line;
use pravo_seal::Sealed;
use pravo_store::Locker;
use pravo_store::plans::{Baseline, ClaimError, ClaimKind, PlanGc, Summary};
use std::collections::BTreeSet;
use std::sync::Arc;

impl Project {
    /// Opens the plans that are stored in the state.
    ///
    /// # Errors
    /// Fails if `$settings` is wrong or the state can't be opened.
    pub fn stored_plans(&self) -> Result<StoredPlans, Error> {
        let context = Context::begin(self);
        Ok(StoredPlans {
            store: PlanStore::open(&context)?,
            context: Arc::new(context),
        })
    }
}

/// The stored plans of a project.
pub struct StoredPlans {
    store: PlanStore,
    context: Arc<ContextGuard>,
}

impl StoredPlans {
    /// Returns the plans of a state that is already open.
    pub(crate) fn new(
        context: &Arc<ContextGuard>,
        locker: Locker,
        seal: Option<Arc<Sealed>>,
    ) -> Self {
        Self {
            store: PlanStore { locker, seal },
            context: Arc::clone(context),
        }
    }

    /// Returns the time by the clock of the state.
    pub fn now(&self) -> Time {
        self.context.now()
    }

    /// Finds the plan whose ID begins with `word`.
    ///
    /// # Errors
    /// Fails unless there is exactly one.
    pub fn find(&self, word: &str) -> Result<StoredPlan<'_>, Error> {
        Ok(StoredPlan {
            summary: self.store.find(&self.context, word)?,
            plans: self,
        })
    }

    /// Removes the plans that are no longer of use, and returns their IDs.
    ///
    /// # Errors
    /// Fails if the plans can't be listed.
    pub fn remove_unusable(&self, dry_run: bool) -> Result<Vec<String>, Error> {
        let (context, store) = (&self.context, &self.store);
        let locker = if dry_run || store.state().meta().is_none() {
            store.locker.clone()
        } else {
            store.for_writing(context)?.locker
        };
        let collection = PlanGc {
            dry_run,
            ..PlanGc::default()
        };
        let (removed, troubles) = context.wait(collection.run(&locker, &Baseline::default()))?;
        for trouble in troubles {
            context.warn(&format!("a plan is left alone: {trouble}"));
        }
        Ok(removed)
    }
}

/// One of the [`StoredPlans`].
pub struct StoredPlan<'a> {
    plans: &'a StoredPlans,
    summary: Summary,
}

impl StoredPlan<'_> {
    /// Returns its whole ID.
    pub fn id(&self) -> &str {
        &self.summary.id
    }

    /// Reads the plan, with the changes that were applied marked in it.
    ///
    /// # Errors
    /// Fails if the plan was removed or altered.
    pub fn read(&self) -> Result<PlanDocument, Error> {
        Ok(self.read_with_status()?.0)
    }

    fn read_with_status(&self) -> Result<(PlanDocument, pravo_store::plans::Stored), Error> {
        let StoredPlans { context, store } = self.plans;
        store.author(&self.summary)?;
        let status = context.wait(store.locker.plan_status(&self.summary))?;

        let mut saved = store.read(context, &self.summary, &status.progress)?;
        store.hide_new_secrets(context, &mut saved.plan)?;

        let mut document = PlanDocument::new(saved);
        document.id = Some(self.summary.id.clone());
        document.apply_command = Some(apply_command(&self.summary));
        Ok((document, status))
    }

    /// Signs a plan as approved. Returns the name of the approver.
    ///
    /// # Errors
    /// Fails if the state is not sealed, if the caller is no writer, or if the plan is closed.
    pub fn approve(&self) -> Result<String, Error> {
        let StoredPlans { context, store } = self.plans;
        let summary = &self.summary;

        let seal = seal_of(store)?;
        store.author(summary)?;
        context.wait(store.state().plan_bytes(summary))?;
        let (id, approval, locker) = (
            &summary.id,
            seal.approve(summary, context.now())?,
            store.for_writing(context)?.locker,
        );
        context.wait(async {
            locker
                .approve_plan(summary, &approval)
                .await
                .map_err(|why| unclaimed(id, why))
        })?;

        let why = match summary.involvement(&approval) {
            _ if store.unknown_author(summary).is_some() => {
                "no key has the name of this plan's author, who could be you, so"
            }
            ApproverInvolvement::None => return Ok(approval.name),
            ApproverInvolvement::Changes => {
                "a change of this plan was stored for you, so for that change"
            }
            ApproverInvolvement::Whole if summary.key.as_ref() == Some(&approval.key) => {
                "you stored this plan, so"
            }
            ApproverInvolvement::Whole => "this plan was stored for you, so",
        };
        context.warn(&format!(
            "{why} your approval counts only where a rule says self: true"
        ));
        Ok(approval.name)
    }

    /// Withdraws the caller's approval. Returns the caller's name.
    ///
    /// # Errors
    /// Fails if there is none, or if the plan is closed or being applied.
    pub fn withdraw_approval(&self) -> Result<String, Error> {
        let StoredPlans { context, store } = self.plans;
        let summary = &self.summary;

        let (id, own) = (&summary.id, seal_of(store)?.acting_as(Role::Writer)?);
        let locker = store.for_writing(context)?.locker;
        let withdrawn = context.wait(async {
            let withdrawn = locker.withdraw_approval(summary, &own.key).await;
            withdrawn.map_err(|why| unclaimed(id, why))
        })?;
        let name = own.name;
        if !withdrawn {
            return Err(Error::failed(format!("{id} has no approval by {name}")));
        }
        Ok(name)
    }

    /// Removes a plan.
    ///
    /// # Errors
    /// Fails unless the caller stored it or is an admin.
    pub fn remove(&self) -> Result<(), Error> {
        let StoredPlans { context, store } = self.plans;
        let summary = &self.summary;

        let (id, locker) = (&summary.id, store.for_writing(context)?.locker);
        let (may, who) = match store
            .seal
            .as_ref()
            .map(|seal| seal.acting_as(Role::Writer))
            .transpose()?
        {
            Some(own) => (
                own.role == Role::Admin || summary.key == Some(own.key),
                "that key or an admin",
            ),
            None => (summary.author == locker.holder().who(), "that actor"),
        };
        if !may {
            return Err(Error::failed(format!(
                "{id} was stored by {}; only {who} can drop it",
                one_line(&store.author(summary)?)
            )));
        }
        context.wait(async {
            locker
                .remove_plan(summary, |_| true)
                .await
                .map_err(|why| unclaimed(id, why))
        })?;
        Ok(())
    }
}

/// Approvals are signatures, so they need a seal.
fn seal_of(store: &PlanStore) -> Result<&Sealed, pravo_store::Error> {
    store.seal.as_deref().ok_or_else(|| {
        store.state().unfit(
            "is not sealed, so it has no keys that can approve; see \"pravo protect init --help\"",
        )
    })
}

/// Builds the error for a command that may not claim a plan.
pub(crate) fn unclaimed(id: &str, why: ClaimError) -> Error {
    match why {
        ClaimError::State(error) => error.into(),
        ClaimError::Closed(PlanStatus::Expired) => {
            Error::stale(format!("{id} has expired; plan again"))
        }
        ClaimError::Closed(status) => Error::failed(format!(
            "{id} is {status}, so nothing of it is left to apply"
        )),
        ClaimError::Held(claim) => match claim.kind {
            ClaimKind::Apply => {
                Error::locked(format!("{id} is being applied by {}", claim.holder()))
            }
            ClaimKind::Remove => {
                Error::stale(format!("{id} is being removed by {}", claim.holder()))
            }
        },
    }
}

/// Lists the flags of tags in a sentence.
pub(crate) fn listed_tags(flags: &BTreeSet<String>) -> String {
    if flags.is_empty() {
        "no tags".to_owned()
    } else {
        Vec::from_iter(flags.iter().cloned()).join(" ")
    }
}

/// Refuses a stored plan that was made with other tags. Tags select the state, so unlike a file it
/// can't bring its own.
pub(crate) fn refuse_other_tags(
    context: &Context,
    summary: &Summary,
    verb: &str,
) -> Result<(), String> {
    let planned = tag_flags(&summary.tags.values, summary.tags.system);
    if planned == tag_flags(&context.tags, context.inject_vars) {
        return Ok(());
    }
    Err(format!(
        "{} was made with {}; run: {}",
        summary.id,
        listed_tags(&planned),
        command(summary, verb)
    ))
}
