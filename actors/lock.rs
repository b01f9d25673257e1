//! The actor that holds and renews the lock of one node during an apply.
//!
//! The planner starts the actors with [`Lock::start_all`] once all locks are taken, and ends each
//! with [`HandOver`]. A node sends [`Confirm`] before each call that changes something.
//!
//! The actor makes one write at a time, because each is conditional on the one before. If a write
//! fails, the planner has handled [`LockLost`] before the node gets an answer. After that, or if
//! the actor ends, the apply makes no further change. While the backend is down a write waits for
//! it, and so does the node.
//!
//! Read next: `node/apply.rs`.

use crate::run::{ErrorKind, RunError};
use actix::{
    Actor, ActorContext, ActorFutureExt, Addr, AsyncContext, AtomicResponse, Context, Handler,
    Message, MessageResult, Recipient, ResponseActFuture, WrapFuture, fut,
};
use pravo_model::{Address, ClockAndRng, Diagnostic, Spelling};
use pravo_store::{CONFIRM_WITHIN, HeldLock, Locker, RENEW_EVERY, RetryBudget};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

/// The number of locks that are renewed concurrently.
const AT_ONCE: usize = 16;

/// The longest time between the first renewals of two locks.
const MAX_SPACING: Duration = Duration::from_millis(10);

/// The actor of one held lock.
pub(crate) struct Lock {
    shared: Rc<Shared>,
    held: HeldLock,
    /// The time of the last write.
    renewed: Instant,
}

/// The state that the locks of one apply share.
struct Shared {
    locker: Locker,
    clock: Arc<dyn ClockAndRng>,
    retry_budget: RetryBudget,
    planner: Recipient<LockLost>,
    spelling: Arc<Spelling>,
    renewals: Arc<Semaphore>,
}

impl Lock {
    /// Starts an actor for each lock. Their renewals are spread over time, and an apply of less
    /// than two minutes needs none.
    pub(crate) fn start_all(
        held: Vec<HeldLock>,
        locker: Locker,
        clock: Arc<dyn ClockAndRng>,
        retry_budget: RetryBudget,
        planner: Recipient<LockLost>,
        spelling: Arc<Spelling>,
    ) -> HashMap<Address, Addr<Self>> {
        let renewals = Arc::new(Semaphore::new(AT_ONCE));
        let shared = Rc::new(Shared {
            locker,
            clock,
            retry_budget,
            planner,
            spelling,
            renewals,
        });

        let count = u32::try_from(held.len().max(1)).unwrap_or(u32::MAX);
        let spacing = MAX_SPACING.min(RENEW_EVERY / count);

        let mut actors = HashMap::with_capacity(held.len());
        let mut delay = RENEW_EVERY;
        for held in held {
            let address = held.lock.addr.clone();
            // Taking the other locks may have had to wait for the backend.
            let age = age_of(&held, shared.clock.as_ref());
            let actor = Self::create(|ctx| {
                ctx.run_later(delay.saturating_sub(age), Self::renew_if_due);
                Self {
                    shared: Rc::clone(&shared),
                    held,
                    renewed: ago(age),
                }
            });

            actors.insert(address, actor);
            delay += spacing;
        }
        actors
    }

    /// Renews the lock when its turn comes. Until then the actor still responds to its node.
    fn renew_if_due(&mut self, ctx: &mut Context<Self>) {
        // The mark of a create may have renewed the lock since this call was scheduled.
        let remaining = RENEW_EVERY.saturating_sub(self.renewed.elapsed());
        if !remaining.is_zero() {
            ctx.run_later(remaining, Self::renew_if_due);
            return;
        }

        let permit = Arc::clone(&self.shared.renewals).acquire_owned();
        let renewal = permit
            .into_actor(self)
            .map(|permit, lock, ctx| lock.renew_and_schedule(permit.ok(), ctx));
        ctx.spawn(renewal);
    }

    /// Renews the lock, handling no message meanwhile. A success schedules the next renewal.
    fn renew_and_schedule(&self, permit: Option<OwnedSemaphorePermit>, ctx: &mut Context<Self>) {
        ctx.wait(self.renew().map(move |renewed, lock, ctx| {
            drop(permit);
            if renewed.is_ok() {
                lock.renew_if_due(ctx);
            }
        }));
    }

    /// Rewrites the lock as a heartbeat. A failure stops the apply.
    fn renew(&self) -> ResponseActFuture<Self, Result<(), RunError>> {
        let shared = Rc::clone(&self.shared);
        let mut held = self.held.clone();

        self.write(async move { shared.locker.renew(&mut held).await.map(|()| held) })
    }

    /// Runs a write, and stores the updated lock.
    fn write(
        &self,
        work: impl Future<Output = Result<HeldLock, pravo_store::LockLost>> + 'static,
    ) -> ResponseActFuture<Self, Result<(), RunError>> {
        let planner = self.shared.planner.clone();
        let spelling = Arc::clone(&self.shared.spelling);
        let work = async move {
            let written = work.await.map_err(|lost| to_run_error(&lost, &spelling));

            // Waits for the planner, so that the apply has stopped before this lock answers its
            // node.
            if let Err(error) = &written
                && planner.send(LockLost(error.clone())).await.is_err()
            {
                tracing::debug!("the planner ended before a lock was lost");
            }
            written
        };

        Box::pin(work.into_actor(self).map(|written, lock, _| {
            lock.held = written?;
            lock.renewed = ago(age_of(&lock.held, lock.shared.clock.as_ref()));
            Ok(())
        }))
    }

    /// Returns true if the backend is down, or the last renewal is so old that another command may
    /// have taken the lock. It checks the wall clock too, which counts the time that the machine
    /// slept.
    fn is_doubtful(&self) -> bool {
        let age = age_of(&self.held, self.shared.clock.as_ref());
        self.shared.retry_budget.is_waiting() || self.renewed.elapsed().max(age) > CONFIRM_WITHIN
    }
}

/// Returns the age of a lock's heartbeat by the wall clock, as other commands see it.
fn age_of(held: &HeldLock, clock: &dyn ClockAndRng) -> Duration {
    clock
        .now()
        .since(held.lock.renewed_at.unwrap_or(held.lock.since))
}

fn ago(age: Duration) -> Instant {
    let now = Instant::now();
    now.checked_sub(age).unwrap_or(now)
}

/// Notifies the planner that a lock is lost, or that the state did not confirm it.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct LockLost(pub(crate) RunError);

fn to_run_error(lost: &pravo_store::LockLost, spelling: &Spelling) -> RunError {
    let error_kind = match lost {
        pravo_store::LockLost::Lost { .. } => ErrorKind::Locked,
        pravo_store::LockLost::Unconfirmed(_) => ErrorKind::Failed,
    };
    RunError::of(error_kind, Diagnostic::error(lost.text(spelling)))
}

impl Actor for Lock {
    type Context = Context<Self>;
}

/// Confirms that the lock is still held, before its node is changed.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Confirm;

impl Handler<Confirm> for Lock {
    type Result = AtomicResponse<Self, Result<(), RunError>>;

    fn handle(&mut self, _: Confirm, _: &mut Self::Context) -> Self::Result {
        AtomicResponse::new(if self.is_doubtful() {
            self.renew()
        } else {
            Box::pin(fut::ok(()))
        })
    }
}

/// Marks the lock before an object is created, and confirms it. If the create never reports back,
/// the mark is its only trace.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct NoteCreate;

impl Handler<NoteCreate> for Lock {
    type Result = AtomicResponse<Self, Result<(), RunError>>;

    fn handle(&mut self, _: NoteCreate, _: &mut Self::Context) -> Self::Result {
        let shared = Rc::clone(&self.shared);
        let mut held = self.held.clone();

        let mark = async move { shared.locker.mark_create(&mut held).await.map(|()| held) };
        AtomicResponse::new(self.write(mark))
    }
}

/// Clears the create mark once the object is recorded. A marked lock is synced to disk at each
/// renewal, which is slower.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct NoteRecorded;

impl Handler<NoteRecorded> for Lock {
    type Result = ();

    fn handle(&mut self, _: NoteRecorded, _: &mut Self::Context) {
        self.held.clear_create_mark();
    }
}

/// Ends the actor, and returns its lock so that it can be released or left behind.
#[derive(Message)]
#[rtype(result = "HeldLock")]
pub(crate) struct HandOver;

impl Handler<HandOver> for Lock {
    type Result = MessageResult<HandOver>;

    fn handle(&mut self, _: HandOver, ctx: &mut Self::Context) -> Self::Result {
        ctx.stop();
        MessageResult(self.held.clone())
    }
}

#[cfg(test)]
mod tests;
