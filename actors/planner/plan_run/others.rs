//! Keeps a plan from skipping the nodes that other applies are working on.

use crate::options::{Options, RunGoal};
use crate::planner::context::RunContext;
use crate::planner::gather::PlannedWork;
use crate::planner::others::{self, MAX_NAMED};
use crate::planner::results::PlanResults;
use crate::run::RunError;
use pravo_model::{Address, NewestJobMark};
use pravo_plan::Plan;
use pravo_store::RunningApply;
use pravo_team::JobOrder;

/// The maximum number of applies that get a warning of their own.
const MAX_WARNINGS: usize = 3;

/// The other jobs as they were when a plan read the state.
pub(super) struct JobsAtStart {
    /// The applies that held locks.
    pub(super) running: Vec<RunningApply>,
    /// The place in the log from which on applies may change what the plan reads.
    pub(super) log_start: Option<String>,
    /// The mark of the newest job.
    pub(super) newest: NewestJobMark,
    /// True if the mark was read before the locks, and those before the records.
    pub(super) is_read_in_order: bool,
}

/// Compares a plan with other jobs: here with those that are running, and in `commits.rs` with
/// those that have ended.
pub(super) struct OtherJobs<'a> {
    pub(super) context: &'a RunContext,
    pub(super) options: &'a Options,
    pub(super) results: &'a PlanResults,
    pub(super) jobs: &'a JobsAtStart,
}

/// The running applies that concern a plan.
#[derive(Default)]
pub(super) struct ConcurrentApplies {
    /// The number of nodes whose results they have not recorded yet.
    pub(super) in_flight: usize,
    /// True if there are older jobs, after which this job plans again.
    pub(super) has_awaited: bool,
    /// The older jobs, if this job can't plan again. They must have no edit left to apply.
    pub(super) older: Vec<RunningApply>,
    rest: Vec<RunningApply>,
}

impl OtherJobs<'_> {
    /// Returns the running applies of older jobs, if this job plans again after them.
    pub(super) fn awaited_applies(&self) -> Vec<RunningApply> {
        match self.context.job_order() {
            Some(job_order) if job_order.applies_in_parts(self.options.lock_timeout) => {
                job_order
                    .split_older(self.jobs.running.clone(), RunningApply::holder)
                    .0
            }
            _ => Vec::new(),
        }
    }

    /// Returns the error with which a failed plan ends. Beside an older job it may come from work
    /// that is half done, so the plan waits for that job and is then only stale.
    pub(super) async fn after_older_jobs(&self, error: RunError) -> RunError {
        let older = self.awaited_applies();
        if older.is_empty() || error.has_given_way() {
            return error;
        }

        match others::wait_for_any(self.context, &older, self.options.lock_timeout).await {
            Ok(()) => RunError::stale(
                false,
                &["an older job has been running"],
                &self.context.graph.spelling.command_hints,
            ),
            Err(reason) if reason.has_given_way() => reason,
            Err(_) => error,
        }
    }

    pub(super) fn running_beside(&self, work: &PlannedWork, is_whole: bool) -> ConcurrentApplies {
        if self.options.goal == RunGoal::Drift {
            return ConcurrentApplies::default();
        }

        let mut all = self.jobs.running.clone();
        if !is_whole {
            others::keep_selected(
                &self.context.graph,
                &work.expected.expects,
                &work.postponed,
                &mut all,
            );
        }
        let in_flight = all.iter().flat_map(|apply| self.unfinished(apply)).count();

        let job_order = self
            .context
            .job_order()
            .filter(|_| self.options.purpose.applies());
        let applies_in_parts = job_order
            .is_some_and(|job_order| job_order.applies_in_parts(self.options.lock_timeout));
        let (older, rest) = match job_order {
            Some(job_order) => job_order.split_older(all, RunningApply::holder),
            None => (Vec::new(), all),
        };
        ConcurrentApplies {
            in_flight,
            has_awaited: applies_in_parts && !older.is_empty(),
            older: if applies_in_parts { Vec::new() } else { older },
            rest,
        }
    }

    /// Returns warnings of the applies that this job does not wait for.
    ///
    /// # Errors
    /// Fails if an older job is running, and the apply of this plan could not plan again after it.
    pub(super) async fn check_running(
        &self,
        running: ConcurrentApplies,
        plan: &Plan,
    ) -> Result<Vec<String>, RunError> {
        if let Some(job_order) = self.context.job_order() {
            self.refuse_beside(job_order, &running.older).await?;
        }
        Ok(self.warnings_of(&[running.rest, running.older].concat(), plan))
    }

    /// Returns the nodes whose results an apply has not recorded yet.
    fn unfinished<'a>(&self, apply: &'a RunningApply) -> impl Iterator<Item = &'a Address> {
        apply.nodes.iter().filter(|node| {
            let record = self.results.records.get(node);
            record.is_none_or(|it| it.txn.as_ref() != Some(&apply.txn))
        })
    }

    /// Fails if an older job has edits left to apply. Within the timeout it waits for them first,
    /// so that the next plan succeeds.
    async fn refuse_beside(
        &self,
        job_order: JobOrder<'_>,
        older: &[RunningApply],
    ) -> Result<(), RunError> {
        let fingerprint = &self.context.graph.fingerprint;
        for apply in older {
            let forced_changes = self.context.locker.renewal_of(apply).await?;
            let is_renewed = |node| {
                forced_changes
                    .as_ref()
                    .is_some_and(|it| it.covers(node, fingerprint))
            };

            // A job with `-sequence` is also responsible for the outputs, which an apply writes
            // last.
            if !job_order.has_number() && self.unfinished(apply).all(is_renewed) {
                continue;
            }

            let timeout = self.options.lock_timeout;
            if !timeout.is_zero() {
                others::wait_for_any(self.context, std::slice::from_ref(apply), timeout).await?;
            }
            return Err(others::refusal(apply, &self.context.graph.spelling));
        }
        Ok(())
    }

    /// Returns warnings that name the nodes which other applies are changing. A node that this plan
    /// changes too is left out, because its lock reports the conflict.
    fn warnings_of(&self, applies: &[RunningApply], plan: &Plan) -> Vec<String> {
        let is_passed_over = |node: &&Address| !plan.expects.contains_key(*node);
        let nodes_of = |apply| Vec::from_iter(self.unfinished(apply).filter(is_passed_over));
        let mut found = Vec::from_iter(applies.iter().map(|it| (it.to_string(), nodes_of(it))));
        found.retain(|(_, nodes)| !nodes.is_empty());

        if found.len() > MAX_WARNINGS {
            let more = found.split_off(MAX_WARNINGS - 1);
            let name = format!("one of {} more applies", more.len());
            found.push((
                name,
                more.into_iter().flat_map(|(_, nodes)| nodes).collect(),
            ));
        }

        let warning = |(name, nodes)| {
            let nodes = self.context.graph.spelling.few(nodes, MAX_NAMED);
            format!("{name} is working on {nodes}; this plan does not know the result")
        };
        found.into_iter().map(warning).collect()
    }
}
