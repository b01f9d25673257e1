//! Applies a plan that was made earlier, or a part of it, from a file or from the state.

mod file;
mod stored;

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::plan_file::PlanFile;
use crate::project::Project;
use crate::retry::while_locked;
use crate::run::policies::{self, Named};
use crate::run::{self, Run, StartMode};
use pravo_actors::{Applied, ErrorKind, Options};
use pravo_plan::saved::{Part, Saved, Selection, Unselectable};
use pravo_plan::{Header, Plan};
use pravo_state::diagnostic::shell_word;
use pravo_state::policy::Approved;
use pravo_state::{Address, Event};
use pravo_store::State;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The options for applying a saved plan. Start from the default and set the fields that you need.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ApplyOptions {
    /// The changes to apply. The others stay in the plan for a later apply.
    pub selection: Selection,
    /// Files or directories with policies that are enforced beside the recorded ones.
    pub policies: Vec<PathBuf>,
    /// The time to wait for locks that others hold.
    pub lock_timeout: Duration,
    /// Cancels the apply.
    pub cancel: CancelToken,
}

impl Default for ApplyOptions {
    fn default() -> Self {
        Self {
            selection: Selection::All,
            policies: Vec::new(),
            lock_timeout: Duration::ZERO,
            cancel: CancelToken::default(),
        }
    }
}

/// Names a plan that was made earlier.
#[derive(Clone, Debug)]
pub enum PlanRef {
    /// A file, relative to the root.
    File(PathBuf),
    /// The ID of a stored plan, or its first digits.
    Stored(String),
}

impl PlanRef {
    /// Parses an argument as an ID if it looks like one and the root has no such file, and
    /// otherwise as a file.
    pub fn parse(project: &Project, word: &Path) -> Self {
        let is_id = |id: &&str| crate::stored::digits_of(id).is_some();
        match word.to_str().filter(is_id) {
            Some(id) if !project.root.join(word).exists() => Self::Stored(id.to_owned()),
            _ => Self::File(word.to_owned()),
        }
    }
}

/// A stage that the apply of a saved plan has reached.
pub enum Stage<'a> {
    /// The plan was read. Its tags are used from here on.
    Read(&'a Plan),
    /// The plan is not stale.
    Current(&'a Plan),
    /// All of the plan with this name was applied before.
    NothingLeft(&'a str),
    /// The policies allow the apply, which starts now.
    Starting {
        /// The name of the plan.
        name: &'a str,
        /// The whole plan.
        saved: &'a Saved,
        /// The part that is applied.
        part: &'a Part,
    },
    /// The apply has ended, with or without success.
    Finished {
        /// Its result.
        outcome: &'a Applied,
        /// The command that applies the rest.
        command: &'a str,
        /// The number of changes that remain, or `None` if the plan can't be used any more.
        remaining: Option<usize>,
    },
}

/// The options that the caller of an apply gave.
struct Request<'a> {
    options: ApplyOptions,
    rules: Named,
    report: &'a mut dyn FnMut(Stage<'_>),
}

/// Reads a plan file. This needs no specification, no state and no provider.
///
/// # Errors
/// Fails if the file is no saved plan, or is sealed for somebody else.
pub fn read_file(project: &Project, path: &Path) -> Result<Plan, Error> {
    let context = Context::begin(project);
    Ok(PlanFile::new(&context, path).read(&context)?.plan)
}

/// Applies a saved plan, if it is not stale and has the approvals that the policies ask for. A
/// caller that has shown a file passes its header as `expected`, so that no other plan is applied.
///
/// # Errors
/// Fails if nothing was changed. A later failure is returned in the `error` of the outcome.
pub fn apply(
    project: &Project,
    plan: &PlanRef,
    expected: Option<&Header>,
    options: &ApplyOptions,
    mut report: impl FnMut(Stage<'_>),
) -> Result<Applied, Error> {
    let context = Context::begin(project);
    let mut request = Request {
        options: options.clone(),
        rules: policies::given(&context, &options.policies)?,
        report: &mut report,
    };
    while_locked(options.lock_timeout, &options.cancel, |lock_timeout| {
        request.options.lock_timeout = lock_timeout;
        match plan {
            PlanRef::File(path) => file::run(
                &context,
                PlanFile::new(&context, path),
                expected,
                &mut request,
            ),
            PlanRef::Stored(id) => stored::run(&context, id, &mut request),
        }
    })
}

/// The storage of a saved plan and its progress: a file or the state.
trait Source {
    /// Returns the name of the plan.
    fn name(&self) -> String;

    /// Returns the command that applies it.
    fn command(&self) -> String;

    /// Returns the changes and reads that must not be stale when a part is applied.
    fn current(&self, saved: &Saved, _part: &Part) -> Plan {
        saved.rest().plan
    }

    /// Returns the approvals of the plan.
    fn approved(&self) -> Approved {
        Approved::Unstored
    }

    /// Adds what the log records of the plan.
    fn add_to(&self, _options: &mut pravo_actors::ApplyOptions) {}

    /// Marks what was applied. Returns how many changes remain.
    fn mark(
        &mut self,
        context: &Context,
        state: &State,
        saved: &Saved,
        applied: &Applied,
    ) -> Result<usize, Error>;
}

/// Applies the selected part of a plan.
fn run(
    context: &Context,
    source: &mut dyn Source,
    saved: &Saved,
    request: &mut Request<'_>,
) -> Result<Applied, Error> {
    let name = &source.name();
    let part = saved
        .select(&request.options.selection)
        .map_err(|why| unselectable(name, &why))?;
    if saved.finished {
        return Ok(nothing_left(request, name));
    }
    (request.report)(Stage::Read(&saved.plan));
    let context = &context.as_planned(saved);
    let specification = run::load(context, saved.plan.is_destroy())?;
    for description in saved.inputs.changed_files(specification.files()) {
        context.emit(&Event::FileChanged { description });
    }
    let session = Options {
        selection: request.options.selection.clone(),
        lock_timeout: request.options.lock_timeout,
        ..Options::default()
    };
    let current = source.current(saved, &part);
    let mode = StartMode::Saved(&current);
    let run = Run::with(
        context,
        specification,
        session,
        mode,
        &request.options.cancel,
    )?;
    (request.report)(Stage::Current(&saved.plan));
    let rest = &saved.rest().plan;
    let mut options = run.enforce(context, rest, &request.rules, source.approved())?;
    source.add_to(&mut options);
    run.move_back(&current)?;
    (request.report)(Stage::Starting {
        name,
        saved,
        part: &part,
    });
    let state = run.locker.state().clone();
    options.later = Some(part.later);
    let outcome = run.apply(options, part.plan)?;
    drop(run);
    let remaining = mark(context, source, &state, saved, &outcome);
    (request.report)(Stage::Finished {
        outcome: &outcome,
        command: &source.command(),
        remaining,
    });
    Ok(outcome)
}

fn nothing_left(request: &mut Request<'_>, name: &str) -> Applied {
    (request.report)(Stage::NothingLeft(name));
    Applied::default()
}

/// Returns true if an apply made all remaining changes. Only then has it written all outputs.
fn is_whole(saved: &Saved, applied: &Applied) -> bool {
    saved
        .pending()
        .all(|change| applied.done.contains_key(&change.address))
}

/// Marks what was applied. Returns how many changes remain, unless the plan can't be used any more.
fn mark(
    context: &Context,
    source: &mut dyn Source,
    state: &State,
    saved: &Saved,
    applied: &Applied,
) -> Option<usize> {
    // After a provider changed its mind or a policy refused, the rest needs a new plan and review.
    if applied
        .error
        .as_ref()
        .is_some_and(|error| matches!(error.error_kind, ErrorKind::Stale | ErrorKind::Refused))
    {
        return None;
    }
    let text = "the state has what was applied, but the plan does not; any rest needs a new plan";
    source
        .mark(context, state, saved, applied)
        .map_err(|error| context.warn_of_errors(text, error.diagnostics()))
        .ok()
}

fn unselectable(name: &str, why: &Unselectable) -> Error {
    let list = |all: &[Address], between| {
        all.iter()
            .map(Address::as_str)
            .collect::<Vec<_>>()
            .join(between)
    };
    match why {
        Unselectable::NoChange(address) => {
            Error::failed(format!("{address} is not a change in {name}"))
        }
        Unselectable::NotClosed { missing, closed } => {
            let (missing, closed) = (list(missing, ", "), shell_word(&list(closed, ",")));
            Error::detailed(
                format!("the selection is not closed under dependencies; it also needs {missing}"),
                format!("  (the smallest closed selection is -only {closed})"),
            )
        }
    }
}
