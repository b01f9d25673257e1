//! The actor that writes the records and the log entry of one run.
//!
//! The planner starts the actor. For an apply it sends [`Begin`], the nodes send an [`Append`] for
//! each result, and the planner ends with [`Close`]. The actor talks only to the store.
//!
//! An [`Append`] is answered once its write is durable. A result that the state refuses goes to a
//! recovery file. If the actor ends, nothing more is applied, and the next run refreshes whatever
//! is uncertain.
//!
//! Read next: `transaction/planning.rs` for the writes of a plan, then `src/store/state.rs`.

mod planning;
mod progress;

pub(crate) use planning::{ClearLock, Import, Move, UndoImport, WriteBack, WriteBackOutcome};
pub(crate) use progress::Advance;

use crate::recovery::{self, OwnFile};
use crate::run::{ErrorKind, RunError};
use crate::supervision::{EndGuard, MAILBOX_CAPACITY};
use actix::{
    Actor, ActorFutureExt, AsyncContext, Context, Handler, Message, ResponseActFuture,
    ResponseFuture, WrapFuture,
};
use pravo_model::branch::BranchEdits;
use pravo_model::policy::Approval;
use pravo_model::transaction::ApplyScope;
use pravo_model::{
    Address, ClockAndRng, Diagnostic, Record, Revision, Spelling, Status, Time, TouchedNode,
    Transaction as Log, TransactionId, TransactionKind,
};
use pravo_store::recovery::{FailedWrite, Recovery};
use pravo_store::{Error, Locker, OpenTransaction, SealUnchanged, State, Version};
use pravo_team::{Scope, TrunkOptions};
use progress::Progress;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// The time after which the result of a change is saved to the recovery file, while its write is
/// still being tried.
const SLOW_WRITE: Duration = Duration::from_secs(2);

/// The actor of one plan or apply.
pub(crate) struct Transaction {
    locker: Locker,
    clock: Arc<dyn ClockAndRng>,
    spelling: Arc<Spelling>,
    id: TransactionId,
    kind: TransactionKind,
    started: Time,
    /// The log entry, between [`Begin`] and [`Close`]. It is locked while it is written.
    open: Arc<Mutex<Option<OpenTransaction>>>,
    /// The changes so far, which reach the log when it is closed.
    touched: Vec<TouchedNode>,
    progress: Progress,
    recovery: OwnFile,
    /// The ID of the stored plan that is applied.
    plan: Option<String>,
    approvals: Vec<Approval>,
    /// The rules by which a plan gives way to a newer job, instead of moving or importing.
    trunk: Option<(TrunkOptions, Scope)>,
    _guard: EndGuard,
}

impl Transaction {
    pub(crate) fn new(
        locker: Locker,
        clock: Arc<dyn ClockAndRng>,
        root: PathBuf,
        spelling: Arc<Spelling>,
        id: TransactionId,
        kind: TransactionKind,
        guard: EndGuard,
    ) -> Self {
        Self {
            started: clock.now(),
            recovery: OwnFile::new(root, id.clone(), locker.state().clone(), Arc::clone(&clock)),
            locker,
            clock,
            spelling,
            id,
            kind,
            open: Arc::default(),
            touched: Vec::new(),
            progress: Progress::default(),
            plan: None,
            approvals: Vec::new(),
            trunk: None,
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

    /// Makes it the transaction of a job that may have to give way.
    pub(crate) fn on_trunk(self, trunk: Option<(TrunkOptions, Scope)>) -> Self {
        Self { trunk, ..self }
    }

    fn new_log_entry(&self) -> Log {
        let holder = self.locker.holder().clone();
        Log {
            plan: self.plan.clone(),
            approvals: self.approvals.clone(),
            ..Log::new(self.id.clone(), self.kind, holder, self.started)
        }
    }

    /// Saves the failed writes to a recovery file, and returns an error that says how to continue.
    fn save_for_recovery(&mut self, write: FailedWrite, error: &Error) -> RunError {
        let address = self.spelling.of(&write.addr);
        let mut failure = match error {
            // Only the holder of a node's lock may write its record. So if the record has changed,
            // somebody has taken the lock away, as with `force-unlock`.
            Error::Conflict { .. } => {
                let text = format!("lock lost: {error}");
                RunError::of(ErrorKind::Locked, Diagnostic::error(text))
            }
            _ => RunError::failed(format!(
                "failed to write the resource to the state: {error}"
            )),
        };

        let next = if error.is_missing_bucket() {
            ", with the other records; give the root a new backend or state, and run"
        } else {
            "; when the state can be written again, run"
        };
        let saved = self.recovery.add_failed(write, error);
        let error = &mut failure.diagnostics[0];
        match saved {
            Ok(name) => error.suggest_bare(
                &format!("What was done is kept in {name}{next}"),
                &self.spelling.command_hints,
                &recovery::command(&name),
            ),
            // The records hold secrets, so they are not printed.
            Err(problem) => error.add_help(format!(
                "{} could not be written either ({problem}), so the last change of {address} is \
                 not recorded. When the state can be written again, run pravo plan, and import \
                 the object if it was created.",
                Recovery::file_name(&self.id),
            )),
        }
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

/// Records the run as running. All its locks are held.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Begin {
    pub(crate) seal: SealUnchanged,
    pub(crate) scope: ApplyScope,
    /// The names of the outputs that it is going to set or remove.
    pub(crate) outputs: BTreeSet<String>,
    pub(crate) branch: Option<BranchEdits>,
    /// The digest of its plan, if that was saved.
    pub(crate) plan_digest: Option<String>,
}

impl Handler<Begin> for Transaction {
    type Result = ResponseActFuture<Self, Result<(), RunError>>;

    fn handle(&mut self, begin: Begin, _: &mut Self::Context) -> Self::Result {
        let state = self.locker.state().clone();
        let log = Log {
            scope: Some(begin.scope),
            outputs: begin.outputs,
            branch: begin.branch,
            plan_digest: begin.plan_digest,
            ..self.new_log_entry()
        };

        let work = async move { state.begin_after(begin.seal, log).await };
        let done = work.into_actor(self).map(|begun, transaction, _| {
            transaction.open = Arc::new(Mutex::new(Some(begun?)));
            Ok(())
        });
        Box::pin(done)
    }
}

/// Records the result for a node. It responds once the write is durable.
#[derive(Message)]
#[rtype(result = "Result<Option<Version>, RunError>")]
pub(crate) struct Append {
    pub(crate) write: Write,
    /// The revision before the write.
    pub(crate) expects: Revision,
    /// The entry for the log. `None` between the halves of a replacement.
    pub(crate) touched: Option<TouchedNode>,
}

impl Append {
    fn for_recovery(&self) -> FailedWrite {
        let record = match &self.write {
            Write::Put(record, _) => Some(Record::clone(record)),
            Write::Remove(..) => None,
        };
        FailedWrite {
            addr: self.write.address().clone(),
            expects: self.expects.clone(),
            record,
        }
    }
}

/// A write to a record.
#[derive(Clone, Debug)]
pub(crate) enum Write {
    /// Writes the record, replacing the given version if there is one.
    Put(Box<Record>, Option<Version>),
    /// Removes the record with this version.
    Remove(Address, Version),
}

impl Write {
    fn address(&self) -> &Address {
        match self {
            Self::Put(record, _) => &record.addr,
            Self::Remove(address, _) => address,
        }
    }

    async fn make(&self, state: &State) -> Result<Option<Version>, Error> {
        match self {
            Self::Put(record, version) => {
                state.put_record(record, version.as_ref()).await.map(Some)
            }
            Self::Remove(address, version) => {
                state.delete_record(address, version).await.map(|()| None)
            }
        }
    }
}

impl Handler<Append> for Transaction {
    // Each write is a task of its own, as an actor polls all its futures whenever one wakes.
    type Result = ResponseFuture<Result<Option<Version>, RunError>>;

    fn handle(&mut self, append: Append, ctx: &mut Self::Context) -> Self::Result {
        let state = self.locker.state().clone();
        let transaction = ctx.address();

        Box::pin(async move {
            let written = {
                let mut write = std::pin::pin!(append.write.make(&state));
                match tokio::time::timeout(SLOW_WRITE, &mut write).await {
                    Ok(written) => written,
                    Err(_) => {
                        // If the transaction has ended, the message below reports it.
                        let _ = transaction.send(Delayed(append.for_recovery())).await;
                        write.await
                    }
                }
            };

            let noted = transaction.send(Appended(append, written)).await;
            noted.map_err(|_| RunError::failed("the transaction ended"))?
        })
    }
}

/// A write that is still being tried.
#[derive(Message)]
#[rtype(result = "()")]
struct Delayed(FailedWrite);

impl Handler<Delayed> for Transaction {
    type Result = ();

    fn handle(&mut self, Delayed(write): Delayed, _: &mut Self::Context) {
        // If the write fails in the end, the file is tried again, and its error is reported.
        if let Err(error) = self.recovery.add_delayed(write) {
            tracing::warn!(%error, "a slow write could not be saved");
        }
    }
}

/// An [`Append`] with the result of its write.
#[derive(Message)]
#[rtype(result = "Result<Option<Version>, RunError>")]
struct Appended(Append, Result<Option<Version>, Error>);

impl Handler<Appended> for Transaction {
    type Result = Result<Option<Version>, RunError>;

    fn handle(
        &mut self,
        Appended(append, written): Appended,
        _: &mut Self::Context,
    ) -> Self::Result {
        // The provider has already made the change. If its result were dropped, the next apply
        // would create the object a second time.
        let version =
            written.map_err(|error| self.save_for_recovery(append.for_recovery(), &error))?;

        if let Err(error) = self.recovery.remove_delayed(append.write.address()) {
            tracing::warn!(%error, "a recovery file that is not needed stays");
        }
        self.touched.extend(append.touched);
        Ok(version)
    }
}

/// Notes what was done to a node without writing its record.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Note(pub(crate) TouchedNode);

impl Handler<Note> for Transaction {
    type Result = ();

    fn handle(&mut self, note: Note, _: &mut Self::Context) {
        self.touched.push(note.0);
    }
}

/// Ends the run.
#[derive(Message)]
#[rtype(result = "Result<(), RunError>")]
pub(crate) struct Close {
    pub(crate) status: Status,
    pub(crate) summary: String,
    pub(crate) errors: Vec<String>,
    /// The IDs of the parts of outputs that [`Begin`] has named, and that were not written.
    pub(crate) unwritten_outputs: BTreeSet<String>,
}

impl Handler<Close> for Transaction {
    type Result = ResponseActFuture<Self, Result<(), RunError>>;

    fn handle(&mut self, close: Close, _: &mut Self::Context) -> Self::Result {
        let touched = std::mem::take(&mut self.touched);
        let progress = std::mem::take(&mut self.progress);
        let open = std::mem::take(&mut self.open);

        let locker = self.locker.clone();
        let mut log = self.new_log_entry();
        let now = self.clock.now();
        let is_idle_plan = touched.is_empty() && self.kind == TransactionKind::Plan;

        let work = async move {
            if let Some(mut open) = open.lock().await.take() {
                progress.copy_to(&mut open);
                for change in touched {
                    open.append(change);
                }
                for error in &close.errors {
                    open.add_error(error);
                }
                open.disown_outputs(&close.unwritten_outputs);
                return open.finish(close.status, &close.summary, now).await;
            }

            // Most plans write nothing. They would flood the log, and need a permission to write.
            if is_idle_plan {
                return Ok(());
            }

            // A plan, or an apply that did not get its locks, has no entry yet.
            log.changes = touched;
            if !close.errors.is_empty() {
                log.error = Some(close.errors.join("\n"));
            }
            log.finish(close.status, close.summary, now);
            locker.state().log(&log).await
        };
        Box::pin(
            work.into_actor(self)
                .map(|closed, _, _| closed.map_err(RunError::from)),
        )
    }
}
