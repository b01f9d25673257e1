//! The counts of a plan.

use super::{PlannedWork, postponed};
use crate::graph::ResourceGraph;
use crate::graph::undecided::{name_of, path_of, prefixes};
use crate::options::{Options, RunGoal};
use crate::planner::context::RunContext;
use crate::planner::results::PlanResults;
use crate::writes::WritePolicy;
use pravo_plan::drift::ReadResult;
use pravo_plan::reach::Age;
use pravo_plan::{Change, DeferredWork, Refresh, Summary};
use std::time::Duration;

use pravo_model::{Address, Mode};
use std::collections::BTreeSet;

/// A plan names the age of its oldest unread record from this age on. The age is there to show that
/// a scheduled `drift` has stopped, and would only be noise right after an apply.
const NOTABLE_AGE: Duration = Duration::from_secs(3600);

pub(super) fn count(
    context: &RunContext,
    results: &PlanResults,
    work: &PlannedWork,
    in_flight: usize,
    input: &Options,
) -> Summary {
    let graph = &*context.graph;
    let changes = &work.changes;
    let (ephemeral, calls) = context.nodes.ephemerals.counts();

    let mut summary = Summary {
        ephemeral,
        calls,
        in_flight,
        blast_radius: work.blast_radius,
        open: !work.postponed.open.is_empty(),
        left: left(graph, results, input, &work.postponed),
        waits_for_branches: work.postponed.waits_for_branches,
        is_targeted: input.is_targeted(),
        refresh_off: input.refresh == Refresh::Nothing,
        refresh_only: input.goal == RunGoal::RefreshOnly,
        lacks_refresh_age: *graph.default_age == Age::Always
            && graph.nodes.iter().all(|node| *node.age == Age::Always),
        ..Summary::default()
    };
    for change in changes {
        summary.count(change);
        summary.read -= usize::from(change.extras.hidden);
        summary.moved += usize::from(change.moved_from().is_some());
    }
    summary.to_import = changes.iter().filter_map(Change::planned_import).count();
    let mut undeclared = 0;
    let mut oldest = Duration::ZERO;

    for (index, record) in results.records.indexed() {
        undeclared += usize::from(index.is_none());
        let managed = record.mode == Mode::Managed;
        summary.resources += usize::from(managed);
        if results.imported.contains(&record.addr) {
            summary.imported += 1;
            continue;
        }
        if let Some((_, found)) = results.reads.get(&record.addr) {
            summary.refreshed += 1;
            summary.resources_read += usize::from(managed);
            let marked = managed
                && (record.is_marked() || matches!(found, ReadResult::Differs | ReadResult::Gone));
            summary.drifted += usize::from(marked);
            continue;
        }
        if index.is_some_and(|it| graph.trusts_answer(it, record)) {
            summary.reused += 1;
            continue;
        }

        let age = index.map_or(&graph.default_age, |index| &graph.nodes[index].age);
        if age.is_older(record.refreshed_at, results.now) {
            summary.not_read += 1;
            if let Some(read_at) = record.refreshed_at
                && managed
            {
                oldest = oldest.max(results.now.since(read_at));
            }
        } else {
            summary.within_refresh_age += 1;
        }
    }
    if graph.conventions.counts_harmless_drift && !summary.refresh_only {
        summary.harmless_drift = summary.drifted.saturating_sub(drift_with_effects(changes));
    }
    if summary.refresh_only {
        summary.drifted = work.drift.len();
        let is_carried = |it: &Change| work.carried.refreshes.contains_key(&it.address);
        summary.is_drift_unrecorded = summary.drifted > 0
            && (context.findings.is_state_temporary
                || context.findings.write_policy == WritePolicy::Nothing
                || results.unrecorded.is_some()
                || work.drift.iter().any(is_carried));
    }
    if oldest >= NOTABLE_AGE && !summary.refresh_off {
        summary.oldest_unread_seconds = Some(oldest.as_secs());
    }

    summary.total = if input.destroys() {
        results.records.indexed().count()
    } else {
        graph.nodes.len() + undeclared
    };
    let is_counted = |address: &&Address| {
        results.records.get(address).is_some()
            || !input.destroys() && graph.index(address).is_some()
    };
    summary.left_out = results.unselected().filter(is_counted).count();
    let awaiting = work.postponed.awaiting_provider.iter();
    let unplanned = awaiting.filter(|address| !work.expected.expects.contains_key(*address));
    summary.held = results.held.difference(&results.left_out).count() + unplanned.count();
    let selected = summary
        .total
        .saturating_sub(summary.left_out + summary.held);
    summary.planned = if input.full { selected } else { changes.len() };
    summary.skipped = selected.saturating_sub(summary.planned);

    let branch = context.findings.branch.as_ref();
    let is_loop = |address: &&Address| !input.destroys() && !is_counted(address);
    summary.left_out += results.unselected().filter(is_loop).count();
    summary.left_out += branch.map_or(0, |it| it.count_values_left_alone());
    summary
}

/// Counts the resources whose drift leads to a change. Other drift is mostly no work of a person:
/// an attachment raises the `attachment_count` of its policy, and a route adds to its table.
fn drift_with_effects(changes: &[Change]) -> usize {
    let links = changes.iter().flat_map(|it| &it.extras.links);
    let causes = BTreeSet::from_iter(links.map(|it| &it.from));

    let has_effect = |change: &&Change| {
        change.gone
            || !change.overwritten_drift().is_empty()
            || !change.is_change() && causes.contains(&change.address)
    };
    let drifted = changes.iter().filter(|it| it.drifted && it.refreshed);
    drifted.filter(has_effect).count()
}

/// Returns the number of resources that the changes reach or read, if the plan has read the others
/// too. The results must still have their entries.
pub(super) fn scoped_reads(
    graph: &ResourceGraph,
    results: &PlanResults,
    options: &Options,
) -> Option<usize> {
    if options.refresh != Refresh::Expired
        || matches!(options.goal, RunGoal::Destroy | RunGoal::RefreshOnly)
    {
        return None;
    }

    let is_change = |index: &usize| {
        results
            .entries
            .get(*index)
            .is_some_and(|it| it.is_pending())
    };
    let changed = results.entries.indexes().filter(is_change);
    let mut is_needed = vec![false; graph.nodes.len()];
    for index in changed.flat_map(|index| graph.inputs(index).chain([index])) {
        is_needed[index] = true;
    }

    let is_due =
        |index: &usize| graph.nodes[*index].own_age && results.is_read(graph.graph.address(*index));
    let read = (0..graph.nodes.len()).filter(|index| is_needed[*index] || is_due(index));

    let declared = read.filter_map(|index| results.records.at(index));
    let records = declared.chain(results.records.undeclared());
    Some(
        records
            .filter(|record| record.mode == Mode::Managed)
            .count(),
    )
}

/// Names the work that is left for the next apply: what is held, and the other open containers.
fn left(
    graph: &ResourceGraph,
    results: &PlanResults,
    options: &Options,
    work: &DeferredWork,
) -> Vec<String> {
    let spelling = &graph.spelling;
    let containers = postponed::open_containers(graph, results, options, &work.held);
    let held = &[&work.held[..], &work.awaiting_provider].concat();

    let around: BTreeSet<&str> = held.iter().flat_map(|at| prefixes(at.as_str())).collect();
    let others = containers.iter().filter(|c| !around.contains(path_of(c)));
    let mut names: BTreeSet<String> = others
        .map(|container| name_of(container, spelling))
        .collect();
    names.extend(spelling.all(held));
    names.into_iter().collect()
}
