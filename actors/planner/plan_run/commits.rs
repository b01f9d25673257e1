//! Compares a plan with the work of other commits, and with the saved plan of its job.

use super::others::{ConcurrentApplies, OtherJobs};
use crate::options::RunGoal;
use crate::planner::gather::PlannedWork;
use crate::planner::others;
use crate::run::{RunError, beyond_saved_plan};
use pravo_plan::{ObservedJobs, Plan, cover};
use pravo_team::{JobOrder, Refusal, Scope, UndoneWork, is_ranked};

impl OtherJobs<'_> {
    /// Fails before planning if a newer job has already started.
    pub(super) fn refuse_if_superseded(&self) -> Result<(), RunError> {
        match self.context.job_order() {
            Some(job_order) if !job_order.trunk.allows_older => {
                Ok(job_order.refuse_if_superseded(&self.jobs.newest)?)
            }
            _ => Ok(()),
        }
    }

    /// Fails unless the plan is what a queue of the skipped commits would do. Returns warnings.
    pub(super) fn check_skipped(&self, plan: &Plan) -> Result<Vec<String>, RunError> {
        let graph = &self.context.graph;
        let warnings = graph.check_skipped(plan, self.context.job_order())?;

        // A job whose next plan may be refused must not supersede the jobs that it skips.
        if self
            .context
            .findings
            .skipped
            .as_ref()
            .is_some_and(|it| it.doubts_held_nodes)
            && let Some(older) = self.awaited_applies().first()
        {
            return Err(others::refusal(older, &graph.spelling));
        }
        Ok(warnings)
    }

    /// Fails if the plan does more than the saved plan of its job.
    pub(super) fn check_limit(&self, plan: &Plan) -> Result<(), RunError> {
        let excess = self
            .options
            .limit
            .as_ref()
            .map(|it| cover::excess(it, plan));
        match excess {
            Some(reasons) if !reasons.is_empty() => Err(beyond_saved_plan(&reasons)),
            _ => Ok(()),
        }
    }

    /// Returns what a plan has seen if it does not look at other jobs.
    pub(super) fn seen_alone(&self) -> ObservedJobs {
        let link = self
            .context
            .locker
            .state()
            .meta()
            .and_then(|meta| meta.terraform.as_ref());
        ObservedJobs {
            imported_tfstate: link.map(|link| link.imported_digest().to_owned()),
            log_start: self.jobs.log_start.clone(),
            ..ObservedJobs::default()
        }
    }

    /// Returns what the apply has to compare, and warnings of changes to the work of other commits.
    pub(super) fn compare_with_commits(
        &self,
        work: &PlannedWork,
        running: &ConcurrentApplies,
        is_whole: bool,
    ) -> (ObservedJobs, Vec<String>) {
        // An apply that is running may have made a plan leave something out.
        let scope = match self.context.scope_of(self.options) {
            _ if is_whole => Scope::Whole,
            Scope::Whole => Scope::Selected,
            scope => scope,
        };
        let alone = ObservedJobs {
            scope,
            ..self.seen_alone()
        };
        let Some(job_order) = self
            .context
            .job_order()
            .filter(|_| self.options.goal != RunGoal::Drift)
        else {
            return (alone, Vec::new());
        };

        let is_settled = self.jobs.is_read_in_order && job_order.is_marked(&self.jobs.newest);
        let is_of_job = self.options.purpose.applies()
            || job_order.trunk.is_unattended
            || job_order.has_number();
        let may_compare = is_of_job && is_ranked(job_order.holder);
        let digest = (is_whole && (self.options.purpose.may_save() || may_compare && !is_settled))
            .then(|| {
                let records = self.results.records.sorted().map(|stored| &stored.value);
                others::digest(
                    &work.changes,
                    records,
                    self.results.outputs.as_ref(),
                    self.context.findings.take_over.is_some(),
                )
            });

        let (undone, warnings) = self.undone_work(job_order, scope, work);
        let seen = ObservedJobs {
            newest: self.jobs.newest.clone(),
            digest,
            is_settled,
            has_older_applies: running.has_awaited,
            harmless: running
                .older
                .iter()
                .map(|apply| apply.txn.clone())
                .collect(),
            undone,
            ..alone
        };
        (seen, warnings)
    }

    /// Returns the reason for which an unattended apply is refused, and the warnings.
    fn undone_work(
        &self,
        job_order: JobOrder<'_>,
        scope: Scope,
        own: &PlannedWork,
    ) -> (Option<Refusal>, Vec<String>) {
        let graph = &self.context.graph;
        let (mut undone, mut warnings) = (None, Vec::new());
        for work in self.work_of_others(job_order, own) {
            let sentence = work.sentence(&graph.spelling);
            if work.is_newer() {
                undone = Some(Refusal::Undoes(sentence));
            } else {
                warnings.push(sentence);
            }
        }

        let has_edits = match others::forced_changes(
            graph,
            &graph.fingerprint,
            &own.changes,
            &own.planned_states,
        ) {
            Some(forced_changes) => others::exceeds(&own.changes, &forced_changes),
            None => own.has_changes(),
        };
        if undone.is_none() && has_edits {
            undone = job_order.objection(&self.jobs.newest, scope);
        }

        if !job_order.refuses_older() {
            warnings.splice(..0, undone.take().map(|it| it.to_string()));
        }
        (undone, warnings)
    }

    fn work_of_others<'a>(
        &'a self,
        job_order: JobOrder<'_>,
        own: &PlannedWork,
    ) -> Vec<UndoneWork<'a>> {
        let changes = own.changes.iter().filter(|it| it.needs_consent());
        let branch = self.context.findings.branch.as_ref();
        let is_proven = |node| branch.is_some_and(|it| it.is_proven(node));
        let nodes = changes.map(|it| &it.address).filter(|it| !is_proven(*it));

        let records = nodes.filter_map(|it| self.results.records.get(it));
        let stamped = records.filter_map(|it| Some((&it.addr, it.extras.commit.as_deref()?)));
        job_order.undone_work(&Vec::from_iter(stamped))
    }
}
