//! Chooses the changes that a job applies while it waits for other applies.
//!
//! Waiting is always right, so this part is small. It exists only while every object stays at its
//! address, and it has only changes that are unrelated to those which wait.

use crate::known::Known;
use crate::planner::context::RunContext;
use crate::planner::others;
use crate::run::RunError;
use pravo_plan::saved::Part;
use pravo_plan::stale::stale;
use pravo_plan::{Change, Plan};
use pravo_state::{Event, Mode};
use pravo_store::RunningApply;
use std::collections::BTreeSet;

/// Returns the part of a plan that can be applied beside the `awaited` applies, if there is one.
///
/// # Errors
/// Fails if the state can't be read.
pub(super) async fn part(
    context: &RunContext,
    plan: &Plan,
    awaited: &[RunningApply],
) -> Result<Option<Part>, RunError> {
    let Some(first) = awaited.first() else {
        return Ok(None);
    };
    if !plan.has_changes() || plan.changes.iter().any(relocates) {
        return Ok(None);
    }

    // Their texts may have edges that this one lacks.
    let mut used = BTreeSet::new();
    for apply in awaited {
        let Some(scope) = context.locker.scope_of_apply(apply).await? else {
            return Ok(None);
        };

        // A resource that this text does not declare may be in it under another name.
        let mut resources = apply.nodes.iter().filter(|it| !scope.lookups.contains(*it));
        if resources.any(|it| context.graph.index(it).is_none()) {
            return Ok(None);
        }
        used.extend(scope.uses);
    }

    let records = Known::new(&context.graph, context.locker.state().records().await?);
    if records.undeclared().any(|it| it.mode == Mode::Managed) {
        return Ok(None);
    }
    let outdated = stale(plan, |address| Some(&records.get(address)?.value));

    let changed = plan.changes.iter().filter(|it| it.needs_consent());
    let mut blocked = BTreeSet::from_iter(awaited.iter().flat_map(|it| &it.nodes));
    blocked.extend(outdated.iter().map(|it| &it.address));
    blocked.extend(
        changed
            .map(|it| &it.address)
            .filter(|it| used.contains(*it)),
    );
    let uses = records.uses();
    let part = plan.free_part(blocked, &uses);

    let count = |plan: &Plan| plan.changes.iter().filter(|it| it.needs_consent()).count();
    let (free, all) = (count(&part.plan), count(plan));
    if free > 0 && free < all {
        let other = others::at_work(first, &context.graph.spelling);
        let message = format!("Applying {free} of {all} changes now; the rest waits for {other}.");
        context.progress.emit(Event::Waiting { message });
    }
    Ok((free > 0).then_some(part))
}

/// Returns true if a change removes, moves or imports a resource. Its object may then be one that
/// another change, or another apply, has under a different address.
fn relocates(change: &Change) -> bool {
    change.mode == Mode::Managed
        && (change.removed || change.moved_from().is_some() || change.planned_import().is_some())
}
