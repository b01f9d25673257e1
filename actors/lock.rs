//! The actor that holds and renews the lock of one node during an apply.
//!
//! The planner starts it once all locks are taken. Its node checks with it before each call that
//! changes something. If a renewal fails it sends [`LockLost`]. After that, or if the actor ends,
//! the apply makes no further change.

use crate::run::{ErrorKind, RunError};
use actix::{
    Actor, ActorContext, ActorFutureExt, Addr, AsyncContext, AtomicResponse, Context, Handler,
    Message, MessageResult, Recipient, ResponseActFuture, WrapFuture, fut,
};
use pravo_state::{Address, ClockAndRng, Diagnostic};
use pravo_store::{CONFIRM_WITHIN, HeldLock, Locker, RENEW_EVERY};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// The number of locks that are renewed concurrently.
const AT_ONCE: usize = 16;

/// The longest time between the first renewals of two locks.
const SPACING: Duration = Duration::from_millis(10);

/// Confirms that the lock is still held, before its node is changed.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Confirm;

/// Marks the lock before an object is created, and confirms it. If the create never reports back,
/// the mark is its only trace.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct NoteCreate;

/// Clears the create mark once the object is recorded. A marked lock is synced to disk at each
/// renewal, which is slower.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct NoteRecorded;

/// Ends the actor, and returns its lock so that it can be released or left behind.
#[derive(Message)]
#[rtype(result = "HeldLock")]
pub(crate) struct HandOver;

/// Notifies the planner that a lock is lost, or that the state did not confirm it.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct LockLost(pub(crate) RunError);

pub(crate) struct Lock {
    shared: Rc<Shared>,
    held: HeldLock,
    renewed: Instant,
}

/// The state that the locks of one apply share.
struct Shared {
    locker: Locker,
    clock: Arc<dyn ClockAndRng>,
    planner: Recipient<LockLost>,
    renewals: Arc<Semaphore>,
}

impl Lock {
    /// Starts an actor for each lock. Their renewals are spread over time, and an apply of less
    /// than two minutes needs none.
    pub(crate) fn start_all(
        held: Vec<HeldLock>,
        locker: Locker,
        clock: Arc<dyn ClockAndRng>,
        planner: Recipient<LockLost>,
    ) -> HashMap<Address, Addr<Self>> {
        let renewals = Arc::new(Semaphore::new(AT_ONCE));
        let shared = Rc::new(Shared {
            locker,
            clock,
            planner,
            renewals,
        });
        let step = RENEW_EVERY / u32::try_from(held.len().max(1)).unwrap_or(u32::MAX);
        let start = |(held, number): (HeldLock, u32)| {
            let address = held.lock.addr.clone();
            let lock = Self::create(|ctx| {
                Self::renew_after(RENEW_EVERY + step.min(SPACING) * number, ctx);
                Self {
                    shared: Rc::clone(&shared),
                    held,
                    renewed: Instant::now(),
                }
            });
            (address, lock)
        };
        held.into_iter().zip(0..).map(start).collect()
    }

    /// Renews the lock after a delay, and then periodically until that fails. The actor still
    /// responds to its node while it waits.
    fn renew_after(delay: Duration, ctx: &mut Context<Self>) {
        ctx.run_later(delay, |lock, ctx| {
            // The mark of a create may have renewed it too.
            let left = RENEW_EVERY.saturating_sub(lock.renewed.elapsed());
            if !left.is_zero() {
                return Self::renew_after(left, ctx);
            }
            let turn = Arc::clone(&lock.shared.renewals).acquire_owned();
            ctx.spawn(turn.into_actor(lock).map(|turn, lock, ctx| {
                ctx.wait(lock.renew().map(move |renewed, _, ctx| {
                    drop(turn);
                    if renewed.is_ok() {
                        Self::renew_after(RENEW_EVERY, ctx);
                    }
                }));
            }));
        });
    }

    /// Rewrites the lock as a heartbeat. A failure stops the apply.
    fn renew(&self) -> ResponseActFuture<Self, Result<(), RunError>> {
        let (shared, mut held) = (Rc::clone(&self.shared), self.held.clone());
        self.write(async move { shared.locker.renew(&mut held).await.map(|()| held) })
    }

    /// Runs a write, and stores the updated lock.
    fn write(
        &self,
        work: impl Future<Output = Result<HeldLock, pravo_store::LockLost>> + 'static,
    ) -> ResponseActFuture<Self, Result<(), RunError>> {
        let planner = self.shared.planner.clone();
        let work = async move {
            let written = work.await.map_err(|lost| lock_lost(&lost));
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
            lock.renewed = Instant::now();
            Ok(())
        }))
    }

    /// Returns true if the last renewal is so old that another command may have taken the lock. It
    /// checks the wall clock too, which counts the time that the machine slept.
    fn is_doubtful(&self) -> bool {
        let written = self.held.lock.renewed_at.unwrap_or(self.held.lock.since);
        self.renewed
            .elapsed()
            .max(self.shared.clock.now().since(written))
            > CONFIRM_WITHIN
    }
}

fn lock_lost(lost: &pravo_store::LockLost) -> RunError {
    let error_kind = match lost {
        pravo_store::LockLost::Lost { .. } => ErrorKind::Locked,
        pravo_store::LockLost::Unconfirmed(_) => ErrorKind::Failed,
    };
    RunError::of(error_kind, Diagnostic::error(lost.to_string()))
}

impl Actor for Lock {
    type Context = Context<Self>;
}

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

impl Handler<NoteCreate> for Lock {
    type Result = AtomicResponse<Self, Result<(), RunError>>;

    fn handle(&mut self, _: NoteCreate, _: &mut Self::Context) -> Self::Result {
        let (shared, mut held) = (Rc::clone(&self.shared), self.held.clone());
        AtomicResponse::new(
            self.write(async move { shared.locker.mark_create(&mut held).await.map(|()| held) }),
        )
    }
}

impl Handler<NoteRecorded> for Lock {
    type Result = ();

    fn handle(&mut self, _: NoteRecorded, _: &mut Self::Context) {
        self.held.clear_create_mark();
    }
}

impl Handler<HandOver> for Lock {
    type Result = MessageResult<HandOver>;

    fn handle(&mut self, _: HandOver, ctx: &mut Self::Context) -> Self::Result {
        ctx.stop();
        MessageResult(self.held.clone())
    }
}

#[cfg(test)]
mod tests;
