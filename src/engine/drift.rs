//! Finds the resources that changed outside pravo.

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::run::Run;
use pravo_actors::{Options, RunGoal, RunPurpose, Session};
use pravo_model::{Address, Event};
use pravo_plan::reason::{Wording, sentences};
use pravo_plan::{Action, Reason, Refresh};
use pravo_render::summary::differences;

/// The options of [`Project::drift`]. Start from the default and set the fields that you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct DriftOptions {
    /// If set, reads at most this many records that are past their refresh age, and plans nothing.
    pub due: Option<usize>,
    /// Cancels the check.
    pub cancel: CancelToken,
}

/// The result of a drift check.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Drift {
    /// The number of recorded resources.
    pub total: usize,
    /// The number of them that were read.
    pub read: usize,
    /// The number that are past their refresh age, and were left for the next check.
    pub due: usize,
    /// The resources that have drifted.
    pub changed: Vec<Drifted>,
    /// The error that kept the remaining resources from being checked.
    pub error: Option<Error>,
}

/// A resource that changed outside pravo.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Drifted {
    /// Its address.
    pub address: Address,
    /// The address as the user writes it, in the syntax of CUE or of Terraform.
    pub spelling: String,
    /// True if the object is gone, and false if it differs.
    pub gone: bool,
    /// The action of the next apply, or `None` if nothing was planned.
    pub action: Option<Action>,
    /// The reasons for that action.
    pub reasons: Vec<String>,
    /// The same reasons in the words of the root's language, for people.
    pub reasons_in_own_words: Vec<String>,
    /// The values that have changed, one line each, as far as the earlier ones are known. Sensitive
    /// values are hidden.
    pub differences: Vec<String>,
    /// The attributes that have changed.
    pub attributes: Vec<String>,
    /// False if the next apply is known to change neither this resource nor one that depends on it.
    pub needs_change: bool,
}

impl Project {
    /// Reads the recorded resources from their providers, as `pravo drift` does.
    ///
    /// # Errors
    /// Fails if the root has no state. Any other failure that follows the first drift is in
    /// [`Drift::error`].
    pub fn drift(&self, options: &DriftOptions) -> Result<Drift, Error> {
        let context = Context::begin(self);
        let session = Options {
            goal: RunGoal::Drift,
            purpose: RunPurpose::Inspect,
            drift_limit: options.due,
            refresh: Refresh::All,
            records_refresh: true,
            ..Options::default()
        };
        let run = Run::start(&context, session, &options.cancel)?;
        let spelling = run.spelling.clone();
        let found = run.call(Session::drift)?;
        drop(run);

        context.emit(&Event::PlanMade);
        for warning in &found.warnings {
            context.warn(warning);
        }

        let report = found.report;
        let changed = report.changed.into_iter().map(|it| Drifted {
            spelling: spelling.of(&it.address),
            address: it.address,
            gone: it.gone,
            action: it.action,
            reasons: sentences(&it.reasons, &spelling),
            reasons_in_own_words: Wording::of(spelling.syntax).sentences(&it.reasons, &spelling),
            differences: it
                .outside_change
                .map(|it| differences(&it))
                .unwrap_or_default(),
            attributes: Reason::drifted_attributes(&it.reasons).to_vec(),
            needs_change: it.needs_change,
        });
        Ok(Drift {
            total: report.total,
            read: report.read,
            due: report.due,
            changed: changed.collect(),
            error: found.error.map(Error::from),
        })
    }
}
