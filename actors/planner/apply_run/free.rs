//! Chooses the changes that a job applies while it waits for other applies.
//!
//! Two addresses may mean one object, so creates and destroys keep their order. A create waits
//! while any destroy waits or is running. A removal, a move or an import waits for all those
//! applies. Any other change waits only for what the graph ties it to.

use crate::planner::context::RunContext;
use crate::planner::others;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::transaction::ApplyScope;
use pravo_model::{Address, Event, Mode};
use pravo_plan::coverage::uses::RecordedUses;
use pravo_plan::saved::PlanPart;
use pravo_plan::stale::stale;
use pravo_plan::{Change, Plan};
use pravo_store::{RunningApply, moves};
use std::collections::BTreeSet;

/// Returns the part of a plan that can be applied beside the `awaited` applies, if there is one.
///
/// # Errors
/// Fails if the state can't be read.
pub(super) async fn part(
    context: &RunContext,
    plan: &Plan,
    awaited: &[RunningApply],
) -> Result<Option<PlanPart>, RunError> {
    let Some(first) = awaited.first() else {
        return Ok(None);
    };
    if !plan.has_changes() {
        return Ok(None);
    }

    let mut scopes = Vec::new();
    for apply in awaited {
        let Some(scope) = context.locker.scope_of_apply(apply).await? else {
            return Ok(None);
        };
        scopes.push(scope);
    }

    let mut records = context.locker.state().records().await?;
    moves::as_planned(&mut records, &plan.carried);
    let records = RecordIndex::new(&context.graph, records);
    let outdated = stale(plan, |address| Some(&records.get(address)?.value));

    let mut blocked = BTreeSet::from_iter(awaited.iter().flat_map(|it| &it.nodes));
    blocked.extend(outdated.iter().map(|it| &it.address));
    let held_families = BTreeSet::from_iter(awaited.iter().flat_map(|it| it.families.clone()));
    for change in &plan.changes {
        // The part takes all its locks or none, so one such change would hold up all others.
        if !held_families.is_empty()
            && !context
                .graph
                .family_locks([change])
                .is_disjoint(&held_families)
        {
            blocked.insert(&change.address);
        }

        // Their texts may have edges that this one lacks.
        let is_used = scopes.iter().any(|it| it.uses.contains(&change.address));
        if relocates(change) || change.needs_consent() && is_used {
            blocked.insert(&change.address);
            blocked.extend(change.moved_from());
        }
    }

    // The next plan removes a record that has come since this plan, unless this text declares it.
    let planned = BTreeSet::from_iter(
        plan.changes
            .iter()
            .flat_map(|it| it.moved_from().into_iter().chain([&it.address])),
    );
    let strays = records
        .undeclared()
        .filter(|it| it.mode == Mode::Managed && !planned.contains(&it.addr));
    let strays = Vec::from_iter(strays.map(|it| &it.addr));
    blocked.extend(&strays);

    let mut applies = awaited.iter().zip(&scopes);
    let awaits_destroy = !strays.is_empty()
        || applies.any(|(apply, scope)| may_end_in_destroy(context, plan, &records, apply, scope));

    let uses = records.uses();
    let part = plan.free_part(blocked.clone(), &uses, awaits_destroy);
    let has_outputs = has_free_output(context, plan, blocked.into_iter().chain(&part.later));

    let count = |plan: &Plan| plan.changes.iter().filter(|it| it.needs_consent()).count();
    let free = count(&part.plan);
    let all = count(plan);
    if free > 0 && free < all {
        let other = others::at_work(first, &context.graph.spelling);
        let message = format!("Applying {free} of {all} changes now; the rest waits for {other}.");
        context.progress.emit(Event::Waiting { message });
    }
    Ok((free > 0 || has_outputs).then_some(part))
}

/// Returns true if an apply has yet to destroy an object, or makes one that this job may destroy.
fn may_end_in_destroy(
    context: &RunContext,
    plan: &Plan,
    records: &RecordIndex,
    apply: &RunningApply,
    scope: &ApplyScope,
) -> bool {
    let graph = &context.graph;
    let changes = plan
        .changes
        .iter()
        .filter(|it| it.is_change() && !apply.nodes.contains(&it.address));
    let has_new_inputs = graph
        .graph
        .reachable(changes.filter_map(|it| graph.index(&it.address)));

    let commit = apply.lock.holder.commit.as_ref();
    let is_wanted = |node: &Address| {
        let both = graph.skipped.as_ref().zip(commit);
        both.is_some_and(|(skipped, commit)| skipped.configures_alike(&commit.hash, node))
            && graph
                .index(node)
                .is_some_and(|index| !has_new_inputs[index])
    };

    let mut resources = apply.nodes.iter().filter(|it| !scope.lookups.contains(*it));
    resources.any(|node| match records.get(node) {
        Some(record) if !record.extras.deposed.is_empty() => true,
        Some(record) if !record.gone && record.generation.as_ref() != Some(&apply.txn) => {
            scope.destroys.contains(node)
        }
        _ => !is_wanted(node),
    })
}

/// Returns true if a plan changes an output that reads none of the `waiting` nodes.
fn has_free_output<'a>(
    context: &RunContext,
    plan: &Plan,
    waiting: impl Iterator<Item = &'a Address>,
) -> bool {
    let graph = &context.graph;
    let waits = graph
        .graph
        .reachable(waiting.filter_map(|it| graph.index(it)));
    let is_ready = |node: &Address| graph.index(node).is_some_and(|index| !waits[index]);

    let mut changed = graph
        .outputs
        .iter()
        .filter(|it| plan.outputs.changed.contains_key(it.address.as_str()));
    changed.any(|it| it.dependencies.iter().all(is_ready))
}

/// Returns true if a change removes, moves or imports a resource. Its object may then be one that
/// another change, or another apply, has under a different address.
fn relocates(change: &Change) -> bool {
    change.mode == Mode::Managed
        && (change.removed || change.moved_from().is_some() || change.planned_import().is_some())
}
