//! Compares a plan with the work of other commits, and with the saved plan of its job.

use super::PlanRun;
use crate::planner::others::{self, MOST_NAMED};
use crate::run::RunError;
use crate::trunk::{Rank, Relation, beyond_saved_plan, is_ranked};
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Spelling};
use pravo_plan::{Plan, cover};
use std::collections::{BTreeMap, BTreeSet};

/// The resources that a plan changes, and the commits that last changed them.
#[derive(Default)]
struct Work<'a> {
    nodes: Vec<&'a Address>,
    commits: BTreeSet<&'a str>,
}

impl PlanRun<'_> {
    /// Spares a job its plan if a newer one has come already.
    pub(super) fn refuse_if_superseded(&self) -> Result<(), RunError> {
        match self.context.rank() {
            Some(rank) if !rank.trunk.allows_older => rank.refuse_if_superseded(&self.newest),
            _ => Ok(()),
        }
    }

    /// Fails unless the plan is what a queue of the skipped commits would do.
    pub(super) fn check_skipped(&self, plan: &mut Plan) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let warnings = graph.check_skipped(plan, self.context.trunk.as_ref())?;
        plan.warnings.extend(warnings);

        // A job whose next plan may be refused must not supersede the jobs that it skips.
        if self
            .options
            .skipped
            .as_ref()
            .is_some_and(|it| it.doubts_held_nodes)
            && let Some(older) = self.awaited_applies().first()
        {
            return Err(others::refusal(older, &graph.spelling));
        }
        Ok(())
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

    /// Notes what the apply has to compare, and warns of changes to the work of other commits.
    pub(super) fn note_commits(&self, plan: &mut Plan) {
        let Some(rank) = self.context.rank() else {
            return;
        };

        plan.seen.newest = self.newest.clone();
        plan.seen.is_settled = self.is_read_in_order && rank.is_marked(&self.newest);
        let is_of_job = self.options.apply_follows || rank.trunk.is_unattended || rank.has_number();
        let may_compare = is_of_job && is_ranked(rank.holder);
        if plan.seen.is_whole && (self.options.save || may_compare && !plan.seen.is_settled) {
            let records = self.findings.records.sorted().map(|stored| &stored.value);
            let digest = others::digest(plan, records, self.findings.outputs.as_ref());
            plan.seen.digest = Some(digest);
        }

        let spelling = &self.context.graph.spelling;
        let mut undone = None;
        let mut warnings = Vec::new();
        for (relation, work) in self.work_of_others(rank, plan) {
            match relation {
                Relation::Newer => {
                    undone = Some(work.sentence("which is newer than this one", spelling))
                }
                Relation::Unrelated if !rank.has_number() => {
                    warnings.push(work.sentence("which this checkout does not contain", spelling));
                }
                Relation::Unknown if !rank.has_number() => {
                    warnings.push(work.sentence(
                        "and git can't tell if this checkout contains that",
                        spelling,
                    ));
                }
                _ => {}
            }
        }

        let renewal = others::renewal(&self.context.graph, plan);
        if undone.is_none() && others::has_edits(plan, renewal.as_ref()) {
            undone = rank.behind(&self.newest);
        }
        if rank.refuses_older() {
            plan.seen.undone = undone;
        } else {
            plan.warnings.extend(undone);
        }
        plan.warnings.extend(warnings);
    }

    fn work_of_others<'a>(&'a self, rank: Rank<'_>, plan: &Plan) -> BTreeMap<Relation, Work<'a>> {
        let changes = plan.changes.iter().filter(|it| it.needs_consent());
        let branch = self.options.branch.as_ref();
        let is_proven = |node| branch.is_some_and(|it| it.proven.contains(node));
        let nodes = changes.map(|it| &it.address).filter(|it| !is_proven(*it));
        let records = nodes.filter_map(|it| self.findings.records.get(it));
        let stamped = records.filter_map(|it| Some((&it.addr, it.extras.commit.as_deref()?)));
        let stamped = Vec::from_iter(stamped);
        let relations = rank.relations(stamped.iter().map(|(_, commit)| *commit).collect());

        let mut by_relation = BTreeMap::<Relation, Work<'_>>::new();
        for (node, commit) in stamped {
            let work = by_relation.entry(relations[commit]).or_default();
            work.nodes.push(node);
            work.commits.insert(commit);
        }
        by_relation
    }
}

impl Work<'_> {
    fn sentence(&self, ending: &str, spelling: &Spelling) -> String {
        let nodes = spelling.few(self.nodes.iter().copied(), MOST_NAMED);
        let first = short_hash(self.commits.first().unwrap_or(&""));
        let others = if self.commits.len() > 1 {
            "among others "
        } else {
            ""
        };
        format!("this plan changes {nodes}, last applied {others}from commit {first}, {ending}")
    }
}
