//! The writes outside the locks of an apply: refreshed records, and the imports and moves of a plan
//! in CUE.
//!
//! A plan holds no locks, so each of these takes its own for the time of the write. A job reads
//! the mark of the newest job under them, so that it leaves no move or import if it is superseded.

use super::Transaction;
use crate::run::RunError;
use actix::{
    ActorFutureExt, ActorTryFutureExt, Handler, Message, ResponseActFuture, ResponseFuture,
    WrapFuture,
};
use pravo_model::{Action, Address, Record, Spelling, TouchedNode};
use pravo_store::{
    Error, InheritLocks, LockError, LockOptions, Locker, ReleaseMode, State, Version, Versioned,
};
use pravo_team::{JobOrder, Scope, TrunkOptions, is_ranked};
use std::sync::Arc;
use std::time::Duration;

/// Writes a refreshed record under a brief lock, unless another command has changed it.
#[derive(Message)]
#[rtype(result = "Result<WriteBackOutcome, Error>")]
pub(crate) struct WriteBack {
    pub(crate) read: Versioned<Record>,
    pub(crate) next: Record,
    /// The entry for the log, if the write is worth one.
    pub(crate) touched: Option<TouchedNode>,
    /// The stopped applies whose lock the write may remove, because the refresh came after them.
    pub(crate) inherit: InheritLocks,
}

/// Writes the record of an imported object under a brief lock.
#[derive(Message)]
#[rtype(result = "Result<Versioned<Record>, RunError>")]
pub(crate) struct Import(pub(crate) Record);

/// Removes the record of an import that no apply has confirmed, under the lock of its node.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct UndoImport(pub(crate) Versioned<Record>);

/// Gives records new addresses, under the locks of both.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Move {
    pub(crate) moves: Vec<(Versioned<Record>, Address)>,
    pub(crate) lock_timeout: Duration,
}

/// The result of writing back a refreshed record.
#[derive(Clone, Debug)]
pub(crate) enum WriteBackOutcome {
    /// The record was written.
    Written(Box<Versioned<Record>>),
    /// Another command holds it; it is left alone.
    Held,
    /// Another command wrote it meanwhile; it is left alone.
    Moved,
}

/// Removes the lock that a stopped apply left on a node that has been verified since.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct ClearLock(pub(crate) Address, pub(crate) InheritLocks);

impl Handler<WriteBack> for Transaction {
    type Result = ResponseActFuture<Self, Result<WriteBackOutcome, Error>>;

    fn handle(&mut self, message: WriteBack, _: &mut Self::Context) -> Self::Result {
        let locker = self.locker.clone();
        let touched = message.touched;
        let work =
            async move { write_back(&locker, message.read, message.next, message.inherit).await };
        Box::pin(work.into_actor(self).map_ok(move |back, transaction, _| {
            if matches!(back, WriteBackOutcome::Written(_)) {
                transaction.touched.extend(touched);
            }
            back
        }))
    }
}

impl Handler<Import> for Transaction {
    type Result = ResponseActFuture<Self, Result<Versioned<Record>, RunError>>;

    fn handle(&mut self, import: Import, _: &mut Self::Context) -> Self::Result {
        let locker = self.locker.clone();
        let touched = TouchedNode::new(import.0.addr.clone(), Action::Import, 0, import.0.revision);
        let trunk = self.trunk.clone();
        let spelling = Arc::clone(&self.spelling);
        let work = async move { write_new(&locker, trunk.as_ref(), import.0, &spelling).await };
        Box::pin(work.into_actor(self).map_ok(move |kept, transaction, _| {
            transaction.touched.push(touched);
            kept
        }))
    }
}

impl Handler<UndoImport> for Transaction {
    type Result = ResponseActFuture<Self, Result<(), RunError>>;

    fn handle(&mut self, UndoImport(stored): UndoImport, _: &mut Self::Context) -> Self::Result {
        let locker = self.locker.clone();
        let touched = TouchedNode::new(stored.addr.clone(), Action::Forget, stored.revision, 0);
        let spelling = Arc::clone(&self.spelling);
        let work = async move {
            let held = locker.acquire(&stored.addr, &LockOptions::default()).await;
            let held = held.map_err(|refusal| RunError::rejected("plan", &refusal, &spelling))?;
            let removed = locker.state().delete_record(&stored.addr, &stored.version);
            let removed = removed.await;
            locker.release(held, ReleaseMode::Nothing).await?;
            removed.map_err(|error| stale_if_conflict(error, &spelling))
        };
        let done = work.into_actor(self);
        Box::pin(done.map_ok(move |(), transaction, _| transaction.touched.push(touched)))
    }
}

impl Handler<Move> for Transaction {
    type Result = ResponseActFuture<Self, Result<(), RunError>>;

    fn handle(
        &mut self,
        Move {
            moves,
            lock_timeout,
        }: Move,
        _: &mut Self::Context,
    ) -> Self::Result {
        let locker = self.locker.clone();
        let txn = self.id.clone();
        let spelling = Arc::clone(&self.spelling);
        let trunk = self.trunk.clone();

        let work = async move {
            let mut touched = Vec::new();
            let moved = async {
                let prepared = locker.prepare_moves(txn, moves, lock_timeout).await;
                let prepared =
                    prepared.map_err(|refusal| RunError::rejected("plan", &refusal, &spelling))?;
                if let Err(error) = check_turn(&locker, trunk.as_ref()).await {
                    prepared.call_off().await?;
                    return Err(error);
                }
                prepared
                    .make(&mut touched)
                    .await
                    .map_err(|error| stale_if_conflict(error, &spelling))
            };
            (moved.await, touched)
        };
        Box::pin(
            work.into_actor(self)
                .map(|(moved, touched), transaction, _| {
                    transaction.touched.extend(touched);
                    moved
                }),
        )
    }
}

/// Fails if a newer job has started.
async fn check_turn(
    locker: &Locker,
    trunk: Option<&(TrunkOptions, Scope)>,
) -> Result<(), RunError> {
    let holder = locker.holder();
    if let Some((trunk, scope)) = trunk.filter(|_| is_ranked(holder)) {
        JobOrder { trunk, holder }.give_way(&locker.state().newest().await?, *scope)?;
    }
    Ok(())
}

/// A record that another command has written since the plan read it calls for a new plan.
fn stale_if_conflict(error: Error, spelling: &Spelling) -> RunError {
    match error {
        Error::Conflict { .. } => RunError::stale(false, &[error], &spelling.command_hints),
        other => other.into(),
    }
}

async fn write_new(
    locker: &Locker,
    trunk: Option<&(TrunkOptions, Scope)>,
    record: Record,
    spelling: &Spelling,
) -> Result<Versioned<Record>, RunError> {
    let held = locker.acquire(&record.addr, &LockOptions::default()).await;
    let held = held.map_err(|refusal| RunError::rejected("import", &refusal, spelling))?;

    // No job waits for this lock, so the mark is read after the write, and that is taken back.
    let state = locker.state();
    let written = async {
        let written = state.put_record(&record, None).await;
        let version = written.map_err(|error| stale_if_conflict(error, spelling))?;
        if let Err(error) = check_turn(locker, trunk).await {
            state.delete_record(&record.addr, &version).await?;
            return Err(error);
        }
        Ok(version)
    };
    let written = written.await;

    let ending = match &written {
        Ok(_) => ReleaseMode::Written,
        Err(_) => ReleaseMode::Nothing,
    };
    locker.release(held, ending).await?;
    Ok(Versioned {
        value: record,
        version: written?,
    })
}

fn brief_lock(inherit: InheritLocks) -> LockOptions {
    LockOptions {
        inherit,
        ..LockOptions::default()
    }
}

async fn write_back(
    locker: &Locker,
    read: Versioned<Record>,
    next: Record,
    inherit: InheritLocks,
) -> Result<WriteBackOutcome, Error> {
    let held = match locker.acquire(&next.addr, &brief_lock(inherit)).await {
        Ok(held) => held,
        Err(LockError::State(error)) => return Err(error),
        Err(LockError::Held { .. } | LockError::Left { .. }) => return Ok(WriteBackOutcome::Held),
    };

    // Reading the recorded object says nothing about another one that was being created.
    let is_in_doubt = match &held.previous {
        Some(left) => locker.is_create_in_doubt(left, Some(&read)).await,
        None => false,
    };

    let back = write_if_same(locker.state(), &read.version, next).await;
    let ending = match back {
        Ok(WriteBackOutcome::Written(_)) if !is_in_doubt => ReleaseMode::Written,
        _ => ReleaseMode::Nothing,
    };

    // A lock that stayed after a failed write would refuse the apply of this very plan.
    let released = locker.release(held, ending).await;
    back.and_then(|back| released.map(|()| back))
}

/// Writes a record if the state still holds the version that was read.
async fn write_if_same(
    state: &State,
    read: &Version,
    next: Record,
) -> Result<WriteBackOutcome, Error> {
    match state.put_record(&next, Some(read)).await {
        Ok(version) => Ok(WriteBackOutcome::Written(Box::new(Versioned {
            value: next,
            version,
        }))),
        Err(Error::Conflict { .. }) => Ok(WriteBackOutcome::Moved),
        Err(error) => Err(error),
    }
}

impl Handler<ClearLock> for Transaction {
    type Result = ResponseFuture<()>;

    fn handle(
        &mut self,
        ClearLock(address, inherit): ClearLock,
        _: &mut Self::Context,
    ) -> Self::Result {
        let locker = self.locker.clone();
        Box::pin(async move {
            let cleared = match locker.acquire(&address, &brief_lock(inherit)).await {
                Ok(held) => locker.release(held, ReleaseMode::Written).await,
                Err(LockError::State(error)) => Err(error),
                Err(LockError::Held { .. } | LockError::Left { .. }) => Ok(()),
            };
            if let Err(error) = cleared {
                tracing::warn!(%error, %address, "a stale lock could not be removed");
            }
        })
    }
}
