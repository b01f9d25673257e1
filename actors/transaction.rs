//! The actor that writes the records and the log entry of one run.
//!
//! The planner starts it, and the planner and the nodes send it requests. It talks only to the
//! store. If it ends, nothing more is applied, and the next run refreshes whatever is uncertain.

mod progress;

pub(crate) use progress::Advance;

use crate::run::{ErrorKind, RunError};
use crate::supervision::{EndGuard, MAILBOX_CAPACITY};
use actix::{
    Actor, ActorFutureExt, ActorTryFutureExt, AsyncContext, Context, Handler, Message,
    ResponseActFuture, ResponseFuture, WrapFuture,
};
use pravo_state::policy::Approval;
use pravo_state::transaction::Scope;
use pravo_state::{
    Action, Address, ClockAndRng, Diagnostic, Lock, Record, Revision, Status, Time, Touched,
    Transaction as Log, TransactionId, TransactionKind,
};
use pravo_store::recovery::{Recovery, Refused};
use pravo_store::{
    Ending, Error, LockError, Locker, OpenTransaction, Purpose, State, Version, Versioned,
};
use progress::Progress;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Writes a refreshed record under a brief lock, unless another command has changed it.
#[derive(Message)]
#[rtype(result = "Result<Back, Error>")]
pub(crate) struct WriteBack {
    pub(crate) read: Versioned<Record>,
    pub(crate) next: Record,
    /// The entry for the log, if the write is worth one.
    pub(crate) touched: Option<Touched>,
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
pub(crate) enum Back {
    /// The record was written.
    Written(Box<Versioned<Record>>),
    /// Another command holds it; it is left alone.
    Held,
    /// Another command wrote it meanwhile; it is left alone.
    Moved,
}

/// Removes the lock that a stopped apply left on a node that has been verified. If the lock is
/// given, a newer one is left alone.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct ClearLock(pub(crate) Address, pub(crate) Option<Lock>);

/// Notes what was done to a node without writing its record.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Note(pub(crate) Touched);

/// Records the run as running. All its locks are held.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Begin(pub(crate) Scope);

/// A write to a record.
#[derive(Clone, Debug)]
pub(crate) enum Write {
    /// Writes the record, replacing the given version if there is one.
    Put(Box<Record>, Option<Version>),
    /// Removes the record with this version.
    Remove(Address, Version),
}

/// Records the result for a node. It responds once the write is durable.
#[derive(Message)]
#[rtype(result = "Result<Option<Version>, RunError>")]
pub(crate) struct Append {
    pub(crate) write: Write,
    /// The revision before the write.
    pub(crate) expects: Revision,
    /// The entry for the log. `None` between the halves of a replacement.
    pub(crate) touched: Option<Touched>,
}

/// An [`Append`] with the result of its write.
#[derive(Message)]
#[rtype(result = "Result<Option<Version>, RunError>")]
struct Appended(Append, Result<Option<Version>, Error>);

/// Ends the run.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Close {
    pub(crate) status: Status,
    pub(crate) summary: String,
    pub(crate) errors: Vec<String>,
}

pub(crate) struct Transaction {
    locker: Locker,
    clock: Arc<dyn ClockAndRng>,
    root: PathBuf,
    id: TransactionId,
    kind: TransactionKind,
    started: Time,
    open: Option<OpenTransaction>,
    touched: Vec<Touched>,
    progress: Progress,
    refused: Vec<Refused>,
    plan: Option<String>,
    approvals: Vec<Approval>,
    _guard: EndGuard,
}

impl Transaction {
    pub(crate) fn new(
        locker: Locker,
        clock: Arc<dyn ClockAndRng>,
        root: PathBuf,
        id: TransactionId,
        kind: TransactionKind,
        guard: EndGuard,
    ) -> Self {
        Self {
            started: clock.now(),
            locker,
            clock,
            root,
            id,
            kind,
            open: None,
            touched: Vec::new(),
            progress: Progress::default(),
            refused: Vec::new(),
            plan: None,
            approvals: Vec::new(),
            _guard: guard,
        }
    }

    /// Names the stored plan that is applied, and its approvals.
    pub(crate) fn of_plan(self, plan: Option<String>, approvals: Vec<Approval>) -> Self {
        Self {
            plan,
            approvals,
            ..self
        }
    }

    fn log(&self) -> Log {
        let holder = self.locker.holder().clone();
        Log {
            plan: self.plan.clone(),
            approvals: self.approvals.clone(),
            ..Log::new(self.id.clone(), self.kind, holder, self.started)
        }
    }

    /// Saves the failed writes to a recovery file, and returns an error that says how to continue.
    fn recover(&mut self, refused: Refused, error: &Error) -> RunError {
        let address = refused.addr.clone();
        self.refused.push(refused);
        let recovery = Recovery {
            txn: self.id.clone(),
            lineage: self.locker.state().lineage().unwrap_or_default().to_owned(),
            created: self.clock.now(),
            writes: self.refused.clone(),
        };
        let mut failure = match error {
            // Only the holder of a node's lock may write its record.
            Error::Conflict { .. } => {
                let text = format!("lock lost: {error}");
                RunError::of(ErrorKind::Locked, Diagnostic::error(text))
            }
            _ => RunError::failed(format!(
                "failed to write the resource to the state: {error}"
            )),
        };
        let index = self.locker.state().objects().as_ref();
        failure.diagnostics[0].detail = match recovery.save_anywhere(&self.root, index) {
            Ok(path) => {
                let name = path.strip_prefix(&self.root).unwrap_or(&path).display();
                format!(
                    "  What was done is kept in {name}; when the state can be written again, run: \
                     pravo state recover {name}"
                )
            }
            // The records hold secrets, so they are not printed.
            Err(problem) => format!(
                "  {} could not be written either ({problem}), so the last change of {address} is \
                 not recorded. When the state can be written again, run pravo plan, and import \
                 the object if it was created.",
                Recovery::file_name(&self.id),
            ),
        };
        failure
    }
}

impl Actor for Transaction {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_CAPACITY);
        ctx.run_interval(progress::TICK, Self::tick);
    }
}

impl Handler<WriteBack> for Transaction {
    type Result = ResponseActFuture<Self, Result<Back, Error>>;

    fn handle(&mut self, message: WriteBack, _: &mut Self::Context) -> Self::Result {
        let locker = self.locker.clone();
        let touched = message.touched;
        let work = async move { write_back(&locker, message.read, message.next).await };
        Box::pin(work.into_actor(self).map_ok(move |back, transaction, _| {
            if matches!(back, Back::Written(_)) {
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
        let touched = Touched::new(import.0.addr.clone(), Action::Import, 0, import.0.revision);
        let work = async move { write_new(&locker, import.0).await };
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
        let touched = Touched::new(stored.addr.clone(), Action::Forget, stored.revision, 0);
        let work = async move {
            let held = locker.acquire(&stored.addr, &Purpose::default()).await;
            let held = held.map_err(|refusal| RunError::rejected("plan", &refusal))?;
            let removed = locker.state().delete_record(&stored.addr, &stored.version);
            let removed = removed.await;
            locker.release(held, Ending::Nothing).await?;
            Ok(removed?)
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
        let (locker, txn) = (self.locker.clone(), self.id.clone());
        let work = async move {
            let mut touched = Vec::new();
            let moved = locker
                .move_within(txn, &moves, lock_timeout, &mut touched)
                .await;
            (moved, touched)
        };
        Box::pin(
            work.into_actor(self)
                .map(|(moved, touched), transaction, _| {
                    transaction.touched.extend(touched);
                    moved.map_err(|refusal| RunError::rejected("plan", &refusal))
                }),
        )
    }
}

async fn write_new(locker: &Locker, record: Record) -> Result<Versioned<Record>, RunError> {
    let held = locker.acquire(&record.addr, &Purpose::default()).await;
    let held = held.map_err(|refusal| RunError::rejected("import", &refusal))?;
    let written = locker.state().put_record(&record, None).await;
    let ending = match &written {
        Ok(_) => Ending::Written,
        Err(_) => Ending::Nothing,
    };
    locker.release(held, ending).await?;
    match written {
        Ok(version) => Ok(Versioned {
            value: record,
            version,
        }),
        Err(Error::Conflict { .. }) => Err(RunError::failed(format!(
            "{}: another command recorded it meanwhile; run pravo plan again",
            record.addr
        ))),
        Err(error) => Err(error.into()),
    }
}

async fn write_back(locker: &Locker, read: Versioned<Record>, next: Record) -> Result<Back, Error> {
    let held = match locker.acquire(&next.addr, &Purpose::default()).await {
        Ok(held) => held,
        Err(LockError::State(error)) => return Err(error),
        Err(LockError::Held { .. } | LockError::Left { .. }) => return Ok(Back::Held),
    };
    // Reading the recorded object says nothing about another one that was being created.
    let is_in_doubt = match &held.previous {
        Some(left) => locker.is_create_in_doubt(left, Some(&read)).await,
        None => false,
    };
    let back = write_if_same(locker.state(), &read.version, next).await;
    let ending = match back {
        Ok(Back::Written(_)) if !is_in_doubt => Ending::Written,
        _ => Ending::Nothing,
    };
    // A lock that stayed after a failed write would refuse the apply of this very plan.
    let released = locker.release(held, ending).await;
    back.and_then(|back| released.map(|()| back))
}

/// Writes a record if the state still holds the version that was read.
async fn write_if_same(state: &State, read: &Version, next: Record) -> Result<Back, Error> {
    match state.put_record(&next, Some(read)).await {
        Ok(version) => Ok(Back::Written(Box::new(Versioned {
            value: next,
            version,
        }))),
        Err(Error::Conflict { .. }) => Ok(Back::Moved),
        Err(error) => Err(error),
    }
}

impl Handler<ClearLock> for Transaction {
    type Result = ResponseFuture<()>;

    fn handle(
        &mut self,
        ClearLock(address, read): ClearLock,
        _: &mut Self::Context,
    ) -> Self::Result {
        let locker = self.locker.clone();
        Box::pin(async move {
            let cleared = match locker.acquire(&address, &Purpose::default()).await {
                Ok(held) if read.is_none() || held.previous.as_deref() == read.as_ref() => {
                    locker.release(held, Ending::Written).await
                }
                Ok(held) => locker.release(held, Ending::Nothing).await,
                Err(LockError::State(error)) => Err(error),
                Err(LockError::Held { .. } | LockError::Left { .. }) => Ok(()),
            };
            if let Err(error) = cleared {
                tracing::warn!(%error, %address, "a stale lock could not be removed");
            }
        })
    }
}

impl Handler<Note> for Transaction {
    type Result = ();

    fn handle(&mut self, note: Note, _: &mut Self::Context) {
        self.touched.push(note.0);
    }
}

impl Handler<Begin> for Transaction {
    type Result = ResponseActFuture<Self, Result<(), RunError>>;

    fn handle(&mut self, Begin(scope): Begin, _: &mut Self::Context) -> Self::Result {
        let state = self.locker.state().clone();
        let log = Log {
            scope: Some(scope),
            ..self.log()
        };
        let work = async move { state.begin(log).await };
        let done = work.into_actor(self).map(|begun, transaction, _| {
            transaction.open = Some(begun?);
            Ok(())
        });
        Box::pin(done)
    }
}

impl Handler<Append> for Transaction {
    // Each write is a task of its own, as an actor polls all its futures whenever one wakes.
    type Result = ResponseFuture<Result<Option<Version>, RunError>>;

    fn handle(&mut self, append: Append, ctx: &mut Self::Context) -> Self::Result {
        let (state, this) = (self.locker.state().clone(), ctx.address());
        Box::pin(async move {
            let kept = match &append.write {
                Write::Put(record, version) => {
                    state.put_record(record, version.as_ref()).await.map(Some)
                }
                Write::Remove(address, version) => {
                    state.delete_record(address, version).await.map(|()| None)
                }
            };
            let noted = this.send(Appended(append, kept)).await;
            noted.map_err(|_| RunError::failed("the transaction ended"))?
        })
    }
}

impl Handler<Appended> for Transaction {
    type Result = Result<Option<Version>, RunError>;

    fn handle(&mut self, Appended(append, kept): Appended, _: &mut Self::Context) -> Self::Result {
        let error = match kept {
            Ok(version) => {
                self.touched.extend(append.touched);
                return Ok(version);
            }
            Err(error) => error,
        };
        let (addr, record) = match append.write {
            Write::Put(record, _) => (record.addr.clone(), Some(*record)),
            Write::Remove(address, _) => (address, None),
        };
        let refused = Refused {
            addr,
            expects: append.expects,
            record,
        };
        Err(self.recover(refused, &error))
    }
}

impl Handler<Close> for Transaction {
    type Result = ResponseActFuture<Self, Result<(), RunError>>;

    fn handle(&mut self, close: Close, _: &mut Self::Context) -> Self::Result {
        let touched = std::mem::take(&mut self.touched);
        let mut open = self.open.take();
        open.iter_mut().for_each(|open| self.progress.copy_to(open));
        let (state, mut log, now) = (self.locker.state().clone(), self.log(), self.clock.now());
        let idle = touched.is_empty() && self.kind == TransactionKind::Plan;
        let locker = self.locker.clone();
        let work = async move {
            locker.remove_inherited_journals().await;
            if let Some(mut open) = open {
                for touched in touched {
                    open.append(touched);
                }
                for error in &close.errors {
                    open.add_error(error);
                }
                return open.finish(close.status, &close.summary, now).await;
            }
            if idle {
                return Ok(());
            }
            log.changes = touched;
            if !close.errors.is_empty() {
                log.error = Some(close.errors.join("\n"));
            }
            log.finish(close.status, close.summary, now);
            state.log(&log).await
        };
        Box::pin(
            work.into_actor(self)
                .map(|closed, _, _| closed.map_err(RunError::from)),
        )
    }
}
