//! Changes the progress of a stored plan: claims, applied changes and approvals.

use super::{
    AppliedChange, Claim, ClaimKind, PROGRESS, PlanProgress, PlanStatus, Stored, Summary, key,
};
use crate::{Backoff, Error, Locker, WriteOutcome};
use pravo_model::policy::Approval;
use pravo_model::{Address, Revision, TransactionId};
use std::cell::Cell;
use std::collections::BTreeMap;

/// The reason why a plan was not claimed.
#[derive(Debug)]
pub enum ClaimError {
    /// Another command has a claim that excludes this one.
    Held(Box<Claim>),
    /// The plan has this status.
    Closed(PlanStatus),
    /// The state could not be read or written.
    State(Error),
}

impl From<Error> for ClaimError {
    fn from(error: Error) -> Self {
        Self::State(error)
    }
}

/// Says how far the apply of a claim has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClaimEnding {
    /// A part of the plan is still to be applied.
    Partial,
    /// All of it is applied.
    Finished,
    /// All of it is applied, and has left work to another plan.
    LeavesWork,
}

impl Locker {
    /// Claims a plan for an apply, so that no collection removes it.
    ///
    /// # Errors
    /// Fails if the plan is applied, has expired or is being removed.
    pub async fn claim_plan(
        &self,
        summary: &Summary,
        addrs: Vec<Address>,
    ) -> Result<(Claim, PlanProgress), ClaimError> {
        let txn = Some(TransactionId::make(self.clock.as_ref()));
        let claim = Claim {
            addrs,
            txn,
            ..self.draft_claim(ClaimKind::Apply)
        };
        // The apply checks the records of its own part, so they are not read here.
        let read = async || {
            let mut stored = self.read_progress(summary).await?;
            if !stored.status.is_open() {
                return Err(ClaimError::Closed(stored.status));
            }
            stored.progress.add(&claim)?;
            Ok(stored)
        };
        let stored = self.swap_progress(&summary.id, read).await?;
        Ok((claim, stored.progress))
    }

    /// Renews a claim.
    ///
    /// # Errors
    /// Fails if the state can't be written.
    pub async fn renew_claim(&self, id: &str, claim: &Claim) -> Result<PlanProgress, Error> {
        self.change_progress(id, |progress| {
            progress.claims.retain(|other| other.nonce != claim.nonce);
            progress.claims.push(Claim {
                renewed_at: self.clock.now(),
                ..claim.clone()
            });
        })
        .await
    }

    /// Ends a claim and marks the changes that its apply made, each with the record that it left.
    ///
    /// # Errors
    /// Fails if the state can't be written. The claim then becomes stale when its process exits.
    pub async fn end_claim(
        &self,
        id: &str,
        claim: &Claim,
        done: &BTreeMap<Address, Revision>,
        ending: ClaimEnding,
    ) -> Result<PlanProgress, Error> {
        let (at, txn) = (
            self.clock.now(),
            claim.txn.clone().unwrap_or_else(TransactionId::unknown),
        );
        let is_finished = ending != ClaimEnding::Partial;
        self.change_progress(id, |progress| {
            progress.claims.retain(|other| other.nonce != claim.nonce);
            for (addr, left) in done {
                progress.applied.insert(
                    addr.clone(),
                    AppliedChange {
                        txn: txn.clone(),
                        at,
                        left: left.clone(),
                    },
                );
            }
            progress.finished = progress.finished.or(is_finished.then_some(at));
            progress.has_left_work |= ending == ClaimEnding::LeavesWork;
        })
        .await
    }

    /// Adds an approval, in place of an earlier one of its key.
    ///
    /// # Errors
    /// Fails if nothing of the plan can be applied any more.
    pub async fn approve_plan(
        &self,
        summary: &Summary,
        approval: &Approval,
    ) -> Result<Stored, ClaimError> {
        self.update_by_status(
            summary,
            |Stored {
                 status, progress, ..
             }| {
                if !status.is_open() {
                    return Err(ClaimError::Closed(*status));
                }
                progress.refuse(|other| other.kind == ClaimKind::Remove)?;
                progress.approvals.retain(|other| other.key != approval.key);
                progress.approvals.push(approval.clone());
                Ok(())
            },
        )
        .await
    }

    /// Removes the approval of a key. Returns true if there was one.
    ///
    /// # Errors
    /// Fails if it is too late: the plan is applied, or an apply has begun with that approval.
    pub async fn withdraw_approval(
        &self,
        summary: &Summary,
        key: &str,
    ) -> Result<bool, ClaimError> {
        let was_there = Cell::new(false);
        let withdraw = |stored: &mut Stored| {
            if let PlanStatus::Applied(_) = stored.status {
                return Err(ClaimError::Closed(stored.status));
            }
            stored.progress.refuse(|_| true)?;
            let approvals = &mut stored.progress.approvals;
            if approvals.iter().any(|approval| approval.key == key) {
                was_there.set(true);
            }
            approvals.retain(|approval| approval.key != key);
            Ok(())
        };
        self.update_by_status(summary, withdraw).await?;
        Ok(was_there.get())
    }

    pub(super) fn draft_claim(&self, kind: ClaimKind) -> Claim {
        let (holder, now) = (self.holder().clone(), self.clock.now());
        Claim {
            nonce: self.nonce(),
            kind,
            pid: holder.pid,
            pid_start: holder.pid_start,
            host: holder.host,
            user: holder.user,
            actor: holder.actor,
            command: holder.command,
            addrs: Vec::new(),
            txn: None,
            since: now,
            renewed_at: now,
        }
    }

    /// Updates the progress depending on the plan's status, which is computed again for each
    /// attempt.
    pub(super) async fn update_by_status(
        &self,
        summary: &Summary,
        change: impl Fn(&mut Stored) -> Result<(), ClaimError>,
    ) -> Result<Stored, ClaimError> {
        let read = async || {
            let mut stored = self.plan_status(summary).await?;
            change(&mut stored).map(|()| stored)
        };
        self.swap_progress(&summary.id, read).await
    }

    async fn change_progress(
        &self,
        id: &str,
        change: impl Fn(&mut PlanProgress),
    ) -> Result<PlanProgress, Error> {
        let read = async || {
            let mut stored = Stored::new(self.state().progress(id).await?);
            change(&mut stored.progress);
            Ok::<_, Error>(stored)
        };
        Ok(self.swap_progress(id, read).await?.progress)
    }

    /// Writes the progress that `read` returns, and starts over if another command wrote first.
    async fn swap_progress<E: From<Error>>(
        &self,
        id: &str,
        read: impl AsyncFn() -> Result<Stored, E>,
    ) -> Result<Stored, E> {
        let (state, key) = (self.state(), key(id, PROGRESS));
        let mut backoff = Backoff::start(state.shown(&key));
        loop {
            let stored = read().await?;
            let text = stored.progress.to_text(id);
            if state.put(&key, text, Some(&stored.version)).await? != WriteOutcome::Refused {
                return Ok(stored);
            }
            backoff.pause().await?;
        }
    }
}

impl PlanProgress {
    /// Adds a claim unless another one excludes it.
    pub(super) fn add(&mut self, claim: &Claim) -> Result<(), ClaimError> {
        // Removes this claim first: an earlier round may have written it and lost the answer.
        self.claims.retain(|other| other.nonce != claim.nonce);
        self.refuse(|other| [other.kind, claim.kind].contains(&ClaimKind::Remove))?;
        self.claims.push(claim.clone());
        Ok(())
    }

    fn refuse(&self, excludes: impl Fn(&Claim) -> bool) -> Result<(), ClaimError> {
        let other = self.claims.iter().find(|other| excludes(other));
        other.map_or(Ok(()), |other| {
            Err(ClaimError::Held(Box::new(other.clone())))
        })
    }
}
