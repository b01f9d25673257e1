//! Applies a node: plans its change again with known values, compares that with the approved plan,
//! makes the change, and records the result before any dependent starts.

mod change;
mod clear;
mod failure;
mod keep;
mod origin;
mod provision;

use crate::cancellation::Cancellation;
use crate::graph::Declared;
use crate::lock::{Confirm, Lock, NoteCreate};
use crate::node::context::NodeContext;
use crate::provider::ApplyGuard;
use crate::run::{ErrorKind, RunError};
use crate::transaction::Transaction;
use actix::{Addr, MailboxError};
use pravo_plan::{Action, Change, Order, PlannedState, Triggers};
use pravo_state::{Address, Diagnostic, Record, Revision, Time, TransactionId};
use pravo_store::Versioned;
use std::sync::Arc;
use tokio::sync::SemaphorePermit;

/// The planned change and the record of a node.
#[derive(Clone)]
pub(crate) struct Subject {
    pub(crate) change: Arc<Change>,
    pub(crate) planned_state: Arc<PlannedState>,
    /// The record, as it was found under the lock.
    pub(crate) record: Option<Box<Versioned<Record>>>,
}

impl Subject {
    pub(crate) fn is_replaced(&self) -> bool {
        self.change.action == Action::Replace
    }

    /// Returns true if the old object is destroyed before the new one is created. In between, the
    /// node has no record.
    pub(crate) fn ends_first(&self) -> bool {
        self.is_replaced() && self.change.order == Order::DeleteFirst
    }

    /// Returns the first part of a change that has two.
    pub(crate) fn first_of_two_parts(&self) -> Option<Part> {
        let creates_first = self.creates_first().then_some(Part::Make);
        self.ends_first().then_some(Part::End).or(creates_first)
    }

    /// Returns true if an old object is destroyed after its replacement exists
    /// (`create_before_destroy`, or deposed objects).
    pub(crate) fn creates_first(&self) -> bool {
        let change = &self.change;
        let has_deposed = !(change.extras.deposed.is_empty() && change.extras.spared.is_empty());
        let leaves = change.order == Order::CreateFirst || has_deposed;
        leaves && !change.removed && !self.ends_first() && !change.extras.keeps_deposed
    }
}

/// The part of a node's change that a step applies. Most changes have one part, and replacements
/// have both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// Destroys the object or its deposed objects, or removes the record.
    End,
    /// Creates or updates the object.
    Make,
}

/// The change of one node, with the actors that it needs to apply it.
#[derive(Clone)]
pub(crate) struct ApplyWork {
    pub(crate) subject: Subject,
    /// True if the plan comes from a file.
    pub(crate) is_saved: bool,
    /// The policies, if there are any.
    pub(crate) checker: Option<Arc<crate::graph::policy::PolicyChecker>>,
    pub(crate) lock: Addr<Lock>,
    pub(crate) transaction: Addr<Transaction>,
    pub(crate) txn: TransactionId,
}

/// The result of a step.
#[derive(Clone, Debug)]
pub(crate) enum Ended {
    /// The step succeeded, and its result was written to the state.
    Done,
    /// The step failed. Any partial result was written to the state.
    Failed(RunError),
    /// The step was not started.
    NotStarted,
    /// The node depends on one that only this apply has added, so the step waits for the next
    /// apply.
    Postponed,
}

/// The report of a step.
pub(crate) struct Report {
    pub(crate) ended: Ended,
    /// True if an object was created.
    pub(crate) added: bool,
    pub(crate) changed: bool,
    pub(crate) destroyed: bool,
    pub(crate) forgotten: bool,
    /// The number of deposed objects that were destroyed.
    pub(crate) cleared: usize,
    /// Something was done to the node, so its lock has served its purpose.
    pub(crate) touched: bool,
    /// True if the outcome is unknown, so that the lock has to stay as its only trace.
    pub(crate) keep_lock: bool,
    /// True if the first part of a replacement found that nothing needs to change, so that there is
    /// no second.
    pub(crate) is_unchanged: bool,
    /// The revision of an object that was destroyed to be replaced.
    pub(crate) ended_at: Option<u64>,
    /// The revision after the last write, or `None` if nothing was written.
    pub(crate) written: Option<Revision>,
    /// The hash of the configuration in the record that was written last.
    pub(crate) config_hash: Option<String>,
    /// True if the change has been added to the log.
    pub(crate) logged: bool,
    pub(crate) warnings: Vec<Diagnostic>,
}

impl Report {
    pub(crate) fn new(ended: Ended) -> Self {
        Self {
            ended,
            added: false,
            changed: false,
            destroyed: false,
            forgotten: false,
            cleared: 0,
            touched: false,
            keep_lock: false,
            is_unchanged: false,
            ended_at: None,
            written: None,
            config_hash: None,
            logged: false,
            warnings: Vec::new(),
        }
    }

    pub(crate) fn is_done(&self) -> bool {
        matches!(self.ended, Ended::Done)
    }

    /// Merges the report of the second part into this one.
    pub(crate) fn join(&mut self, second: Self) {
        if !matches!(self.ended, Ended::Failed(_) | Ended::Postponed) {
            self.ended = second.ended;
        }
        self.written = second.written.or(self.written.take());
        self.config_hash = second.config_hash.or(self.config_hash.take());
        self.added |= second.added;
        self.cleared += second.cleared;
        self.touched |= second.touched;
        self.keep_lock |= second.keep_lock;
    }
}

/// The reason why a step did not finish.
pub(crate) enum Stopped {
    /// The step failed. Other steps continue.
    Failed(RunError),
    /// The provider's new plan differs from the approved one, which stops the whole apply.
    Differs(String),
    /// The whole apply has to stop.
    Whole(RunError),
    /// The whole apply stopped before this step changed anything.
    NotStarted,
    /// The step waits for the next apply.
    Postponed,
}

/// One step while it runs.
struct Run<'a> {
    context: &'a NodeContext,
    address: &'a Address,
    work: ApplyWork,
    part: Part,
    /// The record that this step wrote, if the next step of the node needs it.
    kept: Option<Box<Versioned<Record>>>,
    /// The current values of `replace_triggered_by`.
    triggers: Triggers,
    /// The time of the object's last change, from the record that this step wrote.
    applied_at: Option<Time>,
    report: Report,
    /// The permit to call the provider. Except in a create, it is released as soon as there is only
    /// a record left to write.
    permit: Option<SemaphorePermit<'a>>,
    /// Held from the moment the step has its plugin, and given back with the permit.
    applying: Option<ApplyGuard>,
}

/// Applies one part of a change, and leaves in `work` the record that the next part starts from.
pub(super) async fn run(
    context: &NodeContext,
    address: &Address,
    work: &mut ApplyWork,
    part: Part,
) -> Report {
    let mut run = Run {
        context,
        address,
        work: work.clone(),
        part,
        kept: None,
        triggers: Triggers::default(),
        applied_at: None,
        report: Report::new(Ended::Done),
        permit: None,
        applying: None,
    };
    let result = run.carry_out().await;
    run.report.ended = match result {
        Ok(()) => Ended::Done,
        Err(Stopped::Failed(mut error)) => {
            context.evaluator.add_positions(address, &mut error).await;
            Ended::Failed(error)
        }
        Err(Stopped::Whole(error)) => {
            context.cancellation.stop(error.clone());
            Ended::Failed(error)
        }
        Err(Stopped::Differs(what)) => {
            let error = run.difference(&what).await;
            context.cancellation.stop(error.clone());
            Ended::Failed(error)
        }
        Err(Stopped::NotStarted) => Ended::NotStarted,
        Err(Stopped::Postponed) => Ended::Postponed,
    };
    if run.kept.is_some() {
        work.subject.record = run.kept;
    }
    run.report
}

impl Run<'_> {
    /// Checks the object that is about to be created or updated against the policies. A refusal
    /// stops the apply.
    async fn enforce(&self, planned: &pravo_state::Data) -> Result<(), Stopped> {
        let Some(checker) = self.work.checker.clone() else {
            return Ok(());
        };
        let (change, planned) = (Arc::clone(&self.work.subject.change), planned.clone());
        let checked = tokio::task::spawn_blocking(move || checker.enforce(&change, &planned)).await;
        checked
            .unwrap_or_else(|_| Err(RunError::failed("could not check the policies")))
            .map_err(Stopped::Whole)
    }

    async fn carry_out(&mut self) -> Result<(), Stopped> {
        let index = self.context.graph.index(self.address);
        let change = Arc::clone(&self.work.subject.change);
        let graph = Arc::clone(&self.context.graph);
        let declared: Option<&Declared> = index.map(|index| &graph.nodes[index]);
        self.permit = self.context.permits.acquire().await.ok();
        if self.permit.is_none() || self.cancellation().is_set() {
            return Err(Stopped::NotStarted);
        }
        if let Some(node) = declared
            && !change.removed
            && node.decl.extras.lifecycle.has_triggers()
        {
            self.triggers = self.evaluate_triggers(node).await?;
        }
        if let Some(node) = declared {
            self.update_origin(node).await?;
        }
        let leaves = change.action == Action::Forget && !change.gone;
        if self.part == Part::End && !leaves {
            self.clear().await?;
            if self.work.subject.creates_first() {
                return Ok(());
            }
        }
        match (change.action, declared) {
            (Action::Forget, _) => self.forget().await,
            (Action::NoOp, _) if change.removed => self.drop_record().await,
            (Action::Delete, _) => self.delete(None).await,
            (Action::NoOp, Some(node)) => self.rewrite(node).await,
            (Action::Read, Some(node)) => match self.read(node).await {
                Err(Stopped::Failed(error)) if node.decl.extras.may_fail => {
                    self.context
                        .progress
                        .warn_of_failed_check(self.address, &error);
                    self.publish(&pravo_state::Data::Unknown).await
                }
                result => result,
            },
            (Action::Replace, Some(node)) if self.part == Part::End => {
                self.delete(Some(node)).await
            }
            (Action::Create | Action::Update | Action::Replace, Some(node)) => {
                self.change(node).await
            }
            (action, None) => Err(Stopped::Failed(RunError::failed(format!(
                "{}: the plan has the action {}, but the node is not declared",
                self.address,
                action.as_str()
            )))),
        }
    }

    /// Lets other steps call providers.
    fn release_permit(&mut self) {
        self.permit = None;
        self.applying = None;
    }

    fn cancellation(&self) -> &Cancellation {
        &self.context.cancellation
    }

    /// Confirms that the lock is still held and the run has not been stopped. This is the last
    /// check before an object is changed.
    async fn confirm(&self) -> Result<(), Stopped> {
        self.still_held(self.work.lock.send(Confirm).await)?;
        if self.cancellation().is_set() {
            Err(Stopped::NotStarted)
        } else {
            Ok(())
        }
    }

    /// Marks the lock before an object is created.
    async fn note_create(&self) -> Result<(), Stopped> {
        if self.work.subject.change.action == Action::Update {
            return Ok(());
        }
        self.still_held(self.work.lock.send(NoteCreate).await)
    }

    fn still_held(
        &self,
        answer: Result<Result<(), RunError>, MailboxError>,
    ) -> Result<(), Stopped> {
        let ended = |_| {
            Err(RunError::failed(format!(
                "{}: its lock ended",
                self.address
            )))
        };
        answer.unwrap_or_else(ended).map_err(Stopped::Whole)
    }

    /// Builds the error for a provider whose new plan differs from the approved one.
    async fn difference(&self, what: &str) -> RunError {
        let reason = format!(
            "{}: {}",
            self.address,
            self.context.evaluator.mask(what).await
        );
        if !self.work.is_saved {
            return RunError::stale(false, &[reason]);
        }
        let mut error = Diagnostic::error(reason);
        error.add_help("run \"pravo plan\" again");
        RunError::of(ErrorKind::Stale, error)
    }
}
