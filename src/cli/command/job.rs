//! Gives an apply the number of its job, and ends the job with a line about its commit.

use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use pravo_engine::{Error, PlanDocument, PlanOptions, Selection};

/// The variable that stands in for `-sequence`.
const SEQUENCE: &str = "PRAVO_SEQUENCE";

/// The share of its commit that a command applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ApplyExtent {
    /// The command is no step of a trunk's job, as with `-base`.
    Outside,
    /// The command gives way to a newer job, and supersedes none.
    Part,
    Whole,
}

/// The place of a command among the jobs of a trunk.
#[derive(Clone, Copy, Default)]
pub(super) struct TrunkJob {
    pub(super) number: Option<u64>,
    /// True if it has a number, and answers for all of its commit.
    pub(super) is_whole: bool,
}

impl ApplyExtent {
    pub(super) fn of_options(options: &PlanOptions) -> Self {
        if options.base.is_some() || options.skip_unmerged || options.refresh_only {
            Self::Outside
        } else if options.destroy || !matches!(options.selection, Selection::All) {
            Self::Part
        } else {
            Self::Whole
        }
    }

    pub(super) fn of_plan(plan: &PlanDocument) -> Self {
        if plan.is_of_whole_root() {
            Self::Whole
        } else if plan.is_destroy() || plan.is_of_selection() {
            Self::Part
        } else {
            Self::Outside
        }
    }
}

impl TrunkJob {
    /// Takes the number from `-sequence`, or else from the environment.
    pub(super) fn new(
        flag: Option<u64>,
        extent: impl FnOnce() -> Result<ApplyExtent, Error>,
    ) -> Result<Self, Failure> {
        let Some(text) = flag
            .map(|it| it.to_string())
            .or_else(|| system::variable(SEQUENCE))
        else {
            return Ok(Self::default());
        };

        let extent = extent()?;
        if extent != ApplyExtent::Whole && flag.is_some() {
            return Err(Failure::new(format!(
                "-sequence is for a plan of the whole root, because only that can take over the \
                 work of an older job; leave the flag out, or set {SEQUENCE} for all steps"
            )));
        }
        if extent == ApplyExtent::Outside {
            return Ok(Self::default());
        }

        let wrong = |_| format!("{SEQUENCE} is {text:?}; want the number of the pipeline");
        Ok(Self {
            number: Some(text.trim().parse().map_err(wrong)?),
            is_whole: extent == ApplyExtent::Whole,
        })
    }

    /// Reports the end of the command. `is_live` tells if a job with at least this number has
    /// finished.
    pub(super) fn end(
        self,
        context: &Context,
        result: Result<Code, Failure>,
        is_live: impl FnOnce(u64) -> bool,
    ) -> Code {
        let code = result.unwrap_or_else(|failure| super::report_failure(context, failure, None));
        let Some(number) = self.number.filter(|_| self.is_whole) else {
            return code;
        };

        let subject = match context.project.short_commit() {
            Some(commit) => format!("Commit {commit}"),
            None => format!("The commit of job {number}"),
        };
        let status = match code {
            Code::Done if is_live(number) => "is live",
            Code::Done => "is not live in full until a newer job has finished",
            _ => "is not live in full, because this job has failed",
        };
        // Some clients join both streams, and expect nothing but JSON there.
        if !context.global.json {
            context.ui.note(&format!("{subject} {status}."));
        }
        code
    }
}
