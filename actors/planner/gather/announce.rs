//! The warnings of a plan.

use crate::graph::ResourceGraph;
use crate::options::Options;
use crate::planner::context::RunContext;
use crate::planner::results::PlanResults;
use pravo_model::{Address, Lock, Term};
use pravo_plan::DeferredWork;
use pravo_plan::{Action, Change, ReplaceOrder, reach};
use std::collections::{HashMap, HashSet};

/// Warns of creates that stopped halfway, of which the lock is the only trace. Returns the other
/// locks of stopped applies that no record needs.
pub(in crate::planner) async fn stopped_creates(
    context: &RunContext,
    results: &mut PlanResults,
) -> Vec<Lock> {
    let moved = context.nodes.unwritten.new_addresses();
    let mut finished = Vec::new();
    for lock in &results.locks {
        if context.locker.stopped_apply_of(lock).is_none() {
            continue;
        }
        let address = moved.get(&lock.addr).unwrap_or(&lock.addr);
        let record = results.records.get(address).map(|stored| &stored.value);
        let is_marked = context.locker.is_create_in_doubt(lock, record).await;
        // A read of this plan removes the lock if the record showed the create until then.
        let is_removed = async || matches!(context.locker.state().lock(&lock.addr).await, Ok(None));
        if record.is_some() && (!is_marked || is_removed().await) {
            continue;
        }
        // A lock with an unknown writer may have had a mark, so assume that it did.
        if !is_marked && lock.holder.pid_start.is_some() {
            // Nothing was begun there, or its object is gone and so is its record.
            finished.push(lock.value.clone());
            continue;
        }
        results
            .warnings
            .entry(lock.addr.clone())
            .or_default()
            .push(format!(
                "{}. The resource may exist without being in the state. Import it if it does; \
                 otherwise apply again.",
                lock.cut_off_create(&context.graph.spelling)
            ));
    }
    finished
}

/// Warns of records that can't be trusted without a refresh, when refreshing is off.
pub(super) fn unread(context: &RunContext, results: &mut PlanResults) {
    let left: HashMap<&Address, &Lock> = results
        .locks
        .iter()
        .filter(|lock| context.locker.stopped_apply_of(lock).is_some())
        .map(|lock| (&lock.addr, &lock.value))
        .collect();
    for (_, record) in results.records.indexed() {
        if !results.reads.contains_key(&record.addr)
            && let Some(doubt) = reach::doubt(record, left.get(&record.addr).copied())
        {
            let text = format!(
                "{} was not read, although {doubt}",
                context.graph.spell(&record.addr)
            );
            let all = results.warnings.entry(record.addr.clone()).or_default();
            all.push(text);
        }
    }
}

/// Returns the warnings that were collected, without duplicates.
pub(in crate::planner) fn warnings(results: &PlanResults) -> Vec<String> {
    let mut reported = HashSet::new();
    let mut all: Vec<String> = Vec::new();
    let about_nodes = results.warnings.values().flatten();
    all.extend(about_nodes.filter(|text| reported.insert(*text)).cloned());
    all.extend(unrecorded(results));
    all
}

/// Names the resources whose differences a search for drift reports, but does not record.
pub(in crate::planner) fn under_other_config(
    graph: &ResourceGraph,
    results: &PlanResults,
) -> Option<String> {
    let names = results.differing_under_other_config();
    (!names.is_empty()).then(|| {
        format!(
            "these differ from their records, which may be due to the changed configuration of \
             their provider and is not recorded as drift (run {}): {}",
            graph.command("plan"),
            graph.list(names)
        )
    })
}

/// Returns a warning if refreshed records could not be written.
fn unrecorded(results: &PlanResults) -> Option<String> {
    let (count, error) = results.unrecorded.as_ref()?;
    let records = match count {
        1 => "1 record was".to_owned(),
        n => format!("{n} records were"),
    };
    Some(format!(
        "{records} read, but that is not kept in the state, so the next plan reads again: {error}"
    ))
}

/// Returns a warning about the nodes whose existence is decided only after an apply.
pub(super) fn held(graph: &ResourceGraph, held: &[Address]) -> Option<String> {
    (!held.is_empty())
        .then(|| format!("left as they are until that is known: {}", graph.list(held)))
}

/// Names the held resources whose objects a later round destroys.
pub(super) fn later_destroys(graph: &ResourceGraph, postponed: &DeferredWork) -> Option<String> {
    let destroyed = Vec::from_iter(postponed.later_destroys.keys());
    (!destroyed.is_empty()).then(|| {
        format!(
            "to be destroyed in the next round: {}",
            graph.list(destroyed)
        )
    })
}

/// Names the resources that can't be planned, because their provider can't be configured yet.
pub(super) fn awaiting_provider(graph: &ResourceGraph, awaiting: &[Address]) -> Option<String> {
    let names = Vec::from_iter(awaiting);
    (!names.is_empty()).then(|| {
        format!(
            "not checked, because the configuration of their provider is known only after this \
             apply: {}",
            graph.list(names)
        )
    })
}

/// Returns a warning if `-only` or `-except` left something out.
pub(super) fn partial(
    graph: &ResourceGraph,
    results: &PlanResults,
    options: &Options,
) -> Option<String> {
    let names = Vec::from_iter(results.unselected());
    if !names.is_empty() {
        return Some(format!(
            "this plan is partial; it leaves out these, which may have changes: {}",
            graph.list(names)
        ));
    }

    let has_more =
        !graph.rules.is_empty() || graph.outputs.iter().any(|it| it.dependencies.is_empty());
    (options.is_targeted() && has_more).then(|| {
        "this plan is partial; it leaves out the policies, and the outputs that read no resource"
            .to_owned()
    })
}

/// Returns a warning if a plan destroys everything because nothing is declared.
pub(super) fn nothing_declared(
    graph: &ResourceGraph,
    changes: &[Change],
    input: &Options,
) -> Option<String> {
    let gone = changes.iter().filter(|change| change.is_change()).count();
    let destroyed = changes
        .iter()
        .filter(|it| it.is_change() && it.action != Action::Forget)
        .count();
    (!input.destroys() && graph.nodes.is_empty() && destroyed > 0).then(|| {
        let what = match gone {
            n if destroyed < n => format!("{destroyed} of the {n} resources of the state"),
            1 => "the one resource of the state".to_owned(),
            n => format!("all {n} resources of the state"),
        };
        let noun = graph.conventions.syntax.noun();
        format!("the {noun} declares no resources, so {what} will be destroyed")
    })
}

/// Names the replaced resources whose old objects stay without a record.
pub(super) fn left_behind(graph: &ResourceGraph, changes: &[Change]) -> Option<String> {
    let syntax = graph.conventions.syntax;
    let leaves = |change: &&Change| {
        change.action == Action::Replace && change.order == ReplaceOrder::LeaveOld
    };
    let left = changes.iter().filter(leaves);
    let names = Vec::from_iter(left.map(|change| &change.address));
    (!names.is_empty()).then(|| {
        format!(
            "the old objects of these replacements stay where they are, and nobody manages them any \
             more ({}: {}): {}",
syntax.word(Term::Lifecycle), syntax.keeping(),
            graph.list(names)
        )
    })
}
