//! The interface between the runner and the tests of a language.

use crate::context::Context;
use crate::error::Error;
use crate::run::Run;
use pravo_model::Diagnostic;
use pravo_plan::Plan;
use pravo_spec::LoadOptions;
use pravo_terraform::evaluation::Verdict;
use pravo_terraform::suite::{PlanOptions, Recorded};
use std::collections::BTreeSet;

/// A sequence of runs that share their states: a `.tftest.hcl` file, or a test in CUE.
pub(super) trait TestScript: Sync {
    /// Returns its name in reports.
    fn path(&self) -> String;

    /// Returns true if a `-filter` chooses it.
    fn matches(&self, filter: &str) -> bool;

    fn steps(&self) -> &[Step];

    /// Returns true if it can't affect another script, because it makes nothing real.
    fn is_isolated(&self) -> bool;

    /// Fails if it names something that none of its runs has.
    fn check_names(&self, _context: &Context) -> Result<(), Error> {
        Ok(())
    }

    /// Works out how the root is loaded for a run.
    fn prepare(
        &self,
        context: &Context,
        step: usize,
        recorded: &Recorded,
    ) -> Result<PreparedRun, Error>;

    /// Checks the plan of a run. Returns false if it must not be applied.
    fn review(&self, _step: usize, _run: &Run, _plan: &Plan, _verdict: &mut Verdict) -> bool {
        true
    }

    /// Decides which errors of a run were expected, and checks its assertions.
    fn judge(&self, step: usize, stage: RunStage<'_>, verdict: &mut Verdict) -> Result<(), Error>;
}

/// The facts about a run that the runner needs.
#[derive(Default)]
pub(super) struct Step {
    pub(super) name: String,
    pub(super) applies: bool,
    pub(super) state_key: String,
    pub(super) options: PlanOptions,
    pub(super) is_parallel: bool,
    /// The earlier runs whose outputs it reads.
    pub(super) reads: BTreeSet<usize>,
}

/// A run that is ready to be loaded.
#[derive(Clone)]
pub(super) struct PreparedRun {
    pub(super) context: Context,
    pub(super) options: LoadOptions,
    /// The values from which another command can prepare it again.
    pub(super) recorded: Recorded,
}

/// The point that a run has got to.
pub(super) struct RunStage<'a> {
    /// Its session, unless the root did not load.
    pub(super) run: Option<&'a Run>,
    /// True if its plan has succeeded.
    pub(super) is_planned: bool,
    pub(super) errors: Vec<Diagnostic>,
}
