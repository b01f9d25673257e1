//! Refuses a replacement that `$lifecycle` forbids.

use super::{PlanWork, place_of};
use crate::node::ask::Proposal;
use crate::plugin::Problem;
use crate::world::World;
use pravo_plan::{Action, Path, Reason};
use pravo_state::Diagnostic;

/// Refuses to replace a resource with `prevent_destroy`, and says what asks for it and where that
/// is written.
pub(super) async fn refuse_replacement(
    world: &World,
    work: &PlanWork,
    causes: &[Reason],
    proposal: &Proposal,
) -> Result<(), Problem> {
    let Some(record) = &work.record else {
        return Ok(());
    };
    let promises = world.estate.promises(work.place, record);
    if proposal.action != Action::Replace || !promises.prevent_destroy {
        return Ok(());
    }
    let paths: Vec<String> = proposal
        .requires_replace
        .iter()
        .map(Path::to_string)
        .collect();
    let because = match causes.iter().find(|cause| cause.forces_replacement()) {
        _ if !paths.is_empty() => format!("{} cannot change in place", paths.join(", ")),
        Some(Reason::Triggered(values)) => format!("{} changed", values.join(", ")),
        Some(_) => "-replace names it".to_owned(),
        None => "the last apply did not finish it".to_owned(),
    };
    let mut diagnostic = Diagnostic::error(format!(
        "would be replaced, as {because}, but prevent_destroy is set"
    ));
    let mut lines = Vec::new();
    for path in &proposal.requires_replace {
        if let Some(place) = place_of(world, &work.address, path.clone()).await {
            lines.push(format!("  {place}"));
        }
    }
    lines.dedup();
    lines.push("undo the change, or set $lifecycle: prevent_destroy: false".to_owned());
    diagnostic.detail = lines.join("\n");
    Err(Problem::Refused(vec![diagnostic]))
}
