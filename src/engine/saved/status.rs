//! Finds out if a plan file can still be applied, without applying it.

use super::take_over;
use crate::context::Context;
use crate::document::PlanDocument;
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::workspace;
use crate::project::Project;
use crate::run::Checkout;
use pravo_spec::Specified;

/// The status of a plan file, by the checkout and the state as they are now.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileStatus {
    /// The plan can still be applied, and some of its changes are not applied yet.
    Pending,
    /// An apply would refuse it, for these reasons.
    Stale(Vec<String>),
    /// All of it was applied.
    Applied,
}

impl Project {
    /// Compares the plan of a file with the checkout and the state, as its apply would. It uses the
    /// variables that the plan was made with, writes nothing and checks no policy.
    ///
    /// # Errors
    /// Fails if the plan is for another workspace, or if the root or the state can't be read.
    pub fn status_of_file(&self, plan: &PlanDocument) -> Result<FileStatus, Error> {
        if plan.saved.finished {
            return Ok(FileStatus::Applied);
        }

        let context = Context::begin(self);
        let context = &context.as_planned(&plan.saved);
        workspace::refuse_other_selection(context)?;

        let specification = match super::load(context, &plan.saved) {
            Err(Error::Stale(errors)) => {
                let causes = errors.iter().flat_map(|it| it.causes());
                return Ok(FileStatus::Stale(
                    causes.map(|it| it.summary.clone()).collect(),
                ));
            }
            loaded => loaded?,
        };
        let (settings, declared) = (specification.settings(), specification.declarations());
        let opened = context.open_root(settings, StateAccess::Plan, Some(declared))?;
        let state = &opened.state;

        let mut saved = plan.saved.clone();
        if let Some(due) = take_over::DueTakeOver::of(context, &saved) {
            let checked = due.check_root(&saved.plan, &specification);
            if let Err(reason) = checked.and_then(|()| due.check_file(state)) {
                return Ok(FileStatus::Stale(vec![reason.to_owned()]));
            }
            due.fit_to(context, &mut saved.plan, state)?;
        }

        let rest = &saved.rest().plan;
        let records = &context.wait(state.records())?;
        let checkout = Checkout::of(context, specification, records)?;
        let mut reasons = checkout.differences(rest, &rest.known_edges, state, records);
        reasons.extend(checkout.changed_outputs(context, rest, records));

        Ok(if reasons.is_empty() {
            FileStatus::Pending
        } else {
            FileStatus::Stale(reasons)
        })
    }
}
