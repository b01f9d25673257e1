//! Tells if the changes of a stored plan that was applied are still live.
//!
//! Main or a later push may have taken back what a pull request has applied. Its job must then not
//! succeed by finding the old plan, since a required check trusts that job.

use crate::context::Context;
use crate::error::Error;
use pravo_model::{Diagnostic, Outputs, json};
use pravo_plan::outputs::parts::value_at;
use pravo_plan::{Change, Plan};
use pravo_store::plans::PlanProgress;
use pravo_store::{Records, State};

/// Fails if somebody has since changed what the plan of a branch has applied. A later commit of
/// main takes the place of an earlier one, so any other plan stays applied.
pub(super) fn refuse_if_taken_back(
    context: &Context,
    state: &State,
    id: &str,
    plan: &Plan,
    progress: &PlanProgress,
) -> Result<(), Error> {
    if plan.branch.is_none() {
        return Ok(());
    }

    let changes = Vec::from_iter(
        plan.changes
            .iter()
            .filter(|it| it.touches_object() || it.moved_from().is_some()),
    );
    let addresses = Vec::from_iter(changes.iter().map(|it| it.address.clone()));
    let (records, outputs) = context
        .wait(async { tokio::try_join!(state.some_records(&addresses), state.outputs()) })?;

    let lost = changes
        .into_iter()
        .find(|it| !is_live(it, plan, progress, &records));
    let lost = lost.map(|it| plan.address_of(it));
    let Some(name) = lost.or_else(|| lost_output(plan, &outputs.unwrap_or_default())) else {
        return Ok(());
    };

    let summary = format!("{id} was applied, but {name} has been changed since");
    let error = Diagnostic::error(summary).with_help("store a new plan, and apply that");
    Err(Error::Stale(vec![error]))
}

/// Returns true if a record is as the apply has left it, or has only been repaired since.
fn is_live(change: &Change, plan: &Plan, progress: &PlanProgress, records: &Records) -> bool {
    let Some(record) = records.get(&change.address) else {
        return change.removed;
    };
    let applied = progress.applied.get(&change.address);
    let commit = plan.header.commit.as_ref().map(|it| it.hash.as_str());
    applied.is_some_and(|it| record.fits(&it.left))
        || commit.is_some() && record.extras.commit.as_deref() == commit
}

/// Returns the name of an output with an edit that the plan knew the value of, and that is gone.
fn lost_output(plan: &Plan, outputs: &Outputs) -> Option<String> {
    let lost = plan.outputs.edited_parts().into_iter().find(|part| {
        let recorded = outputs
            .0
            .get(&part.name)
            .and_then(|it| json::from_plain(&it.value).ok());
        let found = value_at(recorded.as_ref(), &part.keys);
        match value_at(plan.outputs.changed[&part.name].after.as_ref(), &part.keys) {
            Some(planned) if !planned.is_wholly_known() => found.is_none(),
            planned => planned != found,
        }
    })?;
    Some(format!(
        "the output {}",
        plan.header.syntax.output_name(&lost.name)
    ))
}
