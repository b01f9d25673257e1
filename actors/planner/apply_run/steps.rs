//! Sends the steps of an apply to the actors of their nodes, and collects the reports.
//!
//! A step starts only after all steps before it have succeeded. A node runs one step at a time,
//! and a step that has started is always waited for, also after an interrupt.

use super::{ApplyRun, actor_ended};
use crate::node::apply::{ApplyWork, ChangePart, LockEnd, StepOutcome, StepReport};
use crate::node::messages::{ApplyStep, NodeReport};
use crate::node::{Node, NodeState};
use crate::planner::PhaseMessage;
use crate::run::RunError;
use crate::supervision::{ActorKind, post};
use crate::transaction::{Advance, Note};
use actix::Addr;
use pravo_model::{Action, Event, TouchedNode};
use pravo_plan::order::{Outage, Step, StepOrder};
use pravo_plan::propagation::{Propagation, VisitReason};
use std::collections::HashMap;

/// What the scheduling of steps waits for.
enum News {
    /// The index of a job, and the report of its step if the node left one.
    StepEnded(usize, Option<Box<StepReport>>),
    Interrupted,
}

impl ApplyRun<'_> {
    /// Runs each step as soon as the steps before it are done.
    ///
    /// # Errors
    /// Fails if a lock could not be released after an interrupt.
    pub(super) async fn run_steps(&mut self, order: &StepOrder) -> Result<(), RunError> {
        let mut released = Ok(());
        // Updates and deletes release their permit before their record is written.
        let most_running = self.context.parallelism.saturating_mul(2);
        let mut propagation = Propagation::of_steps(order);
        let mut step_of_job = HashMap::new();
        let mut is_doomed = vec![false; order.steps.len()];

        loop {
            while step_of_job.len() < most_running
                && let Some((step, visit)) = propagation.next_visit()
            {
                let outage = order.outages[step];
                // An old object stays if it is clear by now that its replacement won't come.
                let is_blocked = visit == VisitReason::Blocked
                    || self.context.cancellation.stops_step(outage)
                    || order.replacement_of(step).is_some_and(|it| is_doomed[it]);

                match self.start_step(order.steps[step], outage, is_blocked).await {
                    Some(index) => {
                        step_of_job.insert(index, step);
                    }
                    None if is_blocked => propagation.finish_failed(step),
                    None => propagation.finish_unchanged(step),
                }
            }
            if step_of_job.is_empty() {
                return released;
            }
            if self.context.cancellation.is_interrupted() && self.inbox.is_empty() {
                released = released.and(self.release_idle_locks(&step_of_job).await);
            }

            let (index, report) = match self.next_news().await {
                Some(News::StepEnded(index, report)) => (index, report),
                Some(News::Interrupted) => {
                    // The steps that wait for a permit end at once.
                    self.context.nodes.permits.close();
                    continue;
                }
                None => return released,
            };
            let Some(step) = step_of_job.remove(&index) else {
                continue;
            };
            let report = report.map_or_else(
                || missing_report(&self.context.graph.spell(&self.tasks[index].address)),
                |report| *report,
            );

            self.announce_end(index, &report);
            if report.is_done() {
                self.tasks[index].has_values |= matches!(order.steps[step], Step::Make(_));
                propagation.finish_unchanged(step);
            } else {
                propagation.finish_failed(step);
                order.block_after(step, &mut is_doomed);
            }
            let is_last_step = self.tasks[index].node.is_none() || !report.is_done();
            self.add_report(index, report).await;

            // After the last step of all, the families go with the other locks.
            if is_last_step && self.finished < self.tasks.len() {
                released = released.and(self.release_families_of(&[index]).await);
            }
        }
    }

    /// Sends a step to its node. Returns the index of the job, or `None` if the step needs no work
    /// or is blocked.
    async fn start_step(
        &mut self,
        step: Step,
        outage: Option<Outage>,
        is_blocked: bool,
    ) -> Option<usize> {
        let (index, part) = match step {
            Step::Pass => return None,
            Step::End(index) => (index, ChangePart::End),
            Step::Make(index) => (index, ChangePart::Make),
        };

        let task = &mut self.tasks[index];
        let waiting_node = task.node.take();
        if task.needs_no_change() && part == ChangePart::Make {
            return None;
        }
        if is_blocked {
            self.add_report(index, StepReport::new(StepOutcome::NotStarted))
                .await;
            return None;
        }
        if part == ChangePart::Make {
            task.made_at = self.losses;
        }

        let node = waiting_node.or_else(|| self.spawn_node(index))?;
        post(&node, ApplyStep { part, outage });

        let task = &mut self.tasks[index];
        if task.first_part == Some(part) {
            task.node = Some(node);
        }
        post(&self.transaction, Advance::Started(task.address.clone()));
        Some(index)
    }

    /// Starts the actor of a job. Returns `None` if the job has had one already.
    fn spawn_node(&mut self, index: usize) -> Option<Addr<Node>> {
        let task = &mut self.tasks[index];
        let work = ApplyWork {
            target: task.target.take()?,
            is_saved: self.is_saved,
            branch: self.plan.branch.clone(),
            checker: self.checker.clone(),
            lock: self.locks.get(&task.address).cloned(),
            transaction: self.transaction.clone(),
            txn: self.txn.clone(),
        };

        let id = self.first_actor + index as u64;
        let state = NodeState::Planned(Box::new(work));
        Some(self.context.spawn_node(task.address.clone(), id, state))
    }

    /// Waits until a node ends a step, or the user interrupts.
    async fn next_news(&mut self) -> Option<News> {
        let cancellation = &self.context.cancellation;
        loop {
            let (id, report) = match self.inbox.recv().await? {
                PhaseMessage::Report(NodeReport::Applied(id, report)) => (id, Some(report)),
                PhaseMessage::Interrupted => return Some(News::Interrupted),
                PhaseMessage::Report(NodeReport::Planned(..)) => continue,
                PhaseMessage::Ended(end) => match end.actor_kind {
                    ActorKind::Node(_, id) => (id, None),
                    ActorKind::Provider(_) => continue,
                    ActorKind::Transaction => {
                        cancellation.stop(actor_ended("the transaction"));
                        continue;
                    }
                    ActorKind::Evaluator => {
                        cancellation.stop(actor_ended("the evaluator"));
                        continue;
                    }
                },
            };

            // A lower ID is that of an actor of the plan.
            if let Some(index) = id.checked_sub(self.first_actor) {
                return Some(News::StepEnded(usize::try_from(index).ok()?, report));
            }
        }
    }

    /// Tells the transaction that a step has ended, and the user if that finishes its job.
    fn announce_end(&mut self, index: usize, report: &StepReport) {
        let task = &self.tasks[index];
        let advance = match report.outcome {
            StepOutcome::Failed(_) => Advance::Failed(task.address.clone()),
            _ => Advance::Ended(task.address.clone()),
        };
        post(&self.transaction, advance);

        let has_second_part = task.node.is_some() && report.is_done() && !report.is_unchanged;
        if !has_second_part {
            self.finished += 1;
            self.context.progress.emit(Event::Advanced {
                done: self.finished,
                total: self.tasks.len(),
            });
        }
    }

    /// Adds the report of a step to that of its job.
    async fn add_report(&mut self, index: usize, report: StepReport) {
        let task = &mut self.tasks[index];
        for diagnostic in &report.warnings {
            self.context.progress.emit(Event::Diagnosed {
                addr: Some(task.address.clone()),
                diagnostic: diagnostic.clone(),
            });
        }

        if report.destroyed || report.cleared > 0 {
            self.losses += 1;
            task.lost_at = Some(self.losses);
        }

        let is_logged = report.logged;
        let Some(first) = &mut task.report else {
            task.report = Some(report);
            return;
        };
        first.join(report);

        // The log has one line for a replacement. Without its second half it is logged as a delete.
        if !is_logged && let Some(revision) = first.destroyed_revision {
            let touched = TouchedNode::new(task.address.clone(), Action::Delete, revision, 0);
            if self.transaction.send(Note(touched)).await.is_err() {
                tracing::debug!("the transaction ended before a note");
            }
        }
    }
}

/// Returns the report for a node that ended without one, so that its outcome is unknown.
fn missing_report(address: &str) -> StepReport {
    let text = format!("{address}: its work ended without a result; this is a bug");
    let mut report = StepReport::new(StepOutcome::Failed(RunError::failed(text)));
    report.end_lock(LockEnd::Trace);
    report
}
