//! Decides when the state has to be read again, and reads it.

use super::{Activity, Plans, Resources, ShownPlan, Snapshot};
use pravo_engine::state::Stamp;
use pravo_engine::{Diagnostic, Error, Event, FileStatus, Project, Severity, State};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant, SystemTime};

/// The interval at which everything is read again. The stamp does not show manual edits, or expiry.
const REOPEN_AFTER: Duration = Duration::from_secs(60);

/// The same while the state is missing or a part of it can't be read.
const RETRY_AFTER: Duration = Duration::from_secs(3);

/// Makes the snapshots of one project.
pub(crate) struct Loader {
    project: Project,
    /// The workspace that was selected when the root was first seen as a Terraform folder.
    workspace: Option<String>,
    plan_file: Option<PathBuf>,
    /// The time of its last change when it was read. An apply marks the file after its last write.
    file_time: Option<SystemTime>,
    warnings: Receiver<Diagnostic>,
    /// When the state is opened again.
    reopen_at: Instant,
    /// The problems that were found when it was opened.
    opening_problems: Vec<Diagnostic>,
    /// The location of the state that was opened first.
    first_location: Option<String>,
    /// The stamp from just before the last read; `None` if the state can't be opened.
    stamp: Option<Stamp>,
}

impl Loader {
    pub(crate) fn new(project: &Project, plan_file: Option<PathBuf>) -> Self {
        let (sender, warnings) = channel();
        let listener = move |event: &Event| {
            if let Event::Diagnosed { diagnostic, .. } = event {
                sender.send(diagnostic.clone()).ok();
            }
        };
        let project = project.with_options(|options| {
            options.listener = Some(Arc::new(listener));
            options.busy_interval = None;
        });
        Self {
            workspace: current_workspace(&project),
            project,
            plan_file,
            file_time: None,
            warnings,
            reopen_at: Instant::now(),
            opening_problems: Vec::new(),
            first_location: None,
            stamp: None,
        }
    }

    /// Returns the snapshot that stands in until the state is read.
    pub(crate) fn empty(&self) -> Snapshot {
        Snapshot::empty(&self.project)
    }

    /// Returns a new snapshot, or `None` if the last one is still current.
    pub(crate) fn next(&mut self, last: &Snapshot, everything: bool) -> Option<Snapshot> {
        let mut next = Snapshot {
            version: last.version + 1,
            problems: Vec::new(),
            ..last.clone()
        };
        let reopens = everything || Instant::now() >= self.reopen_at;
        let state = if reopens {
            self.open()
        } else {
            Some(self.stamp.as_ref().and(last.state.clone())?)
        };
        let file_time = self.plan_file.as_ref().and_then(|path| {
            let metadata = self.project.root().join(path).metadata().ok()?;
            metadata.modified().ok()
        });

        let mut errors = Vec::new();
        match state.map(|state| state.stamp().map(|stamp| (state, stamp))) {
            Some(Ok((state, stamp))) => {
                let is_same = self.stamp.as_ref() == Some(&stamp) && self.file_time == file_time;
                if is_same && !reopens && !last.activity.is_busy() {
                    return None;
                }
                self.stamp = Some(stamp);
                read(&mut next, &state, &mut errors);
            }
            failed => {
                self.stamp = None;
                errors.extend(failed.and_then(Result::err));
            }
        }
        next.workspace = self.workspace.clone();

        // An apply marks its progress in the file, and any other apply may make it stale.
        self.file_time = file_time;
        if let Some(path) = &self.plan_file {
            match read_file(&self.pinned(), path, &next.activity) {
                Ok(plan) => next.plans = next.plans.with_file(plan),
                Err(error) => errors.push(error),
            }
        }
        if self.stamp.is_none() || !errors.is_empty() {
            self.reopen_at = self.reopen_at.min(Instant::now() + RETRY_AFTER);
        }
        next.problems = self.problems(&next, &errors);
        Some(next)
    }

    /// Returns the project in the workspace that is shown, whichever is selected by now.
    fn pinned(&self) -> Project {
        let workspace = self.workspace.clone();
        self.project
            .with_options(|options| options.workspace = workspace.or(options.workspace.take()))
    }

    fn open(&mut self) -> Option<Arc<State>> {
        // The root may be written or adopted while the viewer runs.
        let workspace = self
            .workspace
            .take()
            .filter(|_| self.project.is_terraform());
        self.workspace = workspace.or_else(|| current_workspace(&self.project));

        let opened = self.pinned().state();
        let error = match &opened {
            Ok(state) => {
                let summary = format!("The {} has errors.", self.project.spelling().syntax.noun());
                state
                    .specification_error()
                    .map(|error| problem(&summary, error))
            }
            Err(error) => Some(problem("The state cannot be opened.", error)),
        };
        self.opening_problems = error.into_iter().chain(self.warnings.try_iter()).collect();
        if let Ok(state) = &opened {
            self.note_location(state.location());
        }

        let exists = opened.as_ref().is_ok_and(State::exists);
        self.reopen_at = Instant::now() + if exists { REOPEN_AFTER } else { RETRY_AFTER };
        opened.ok().map(Arc::new)
    }

    /// Warns if the root names another state than before, as after an `init` for another backend.
    fn note_location(&mut self, location: &str) {
        let first = self
            .first_location
            .get_or_insert_with(|| location.to_owned());
        if first != location {
            self.opening_problems.push(Diagnostic::warning(format!(
                "The root has another state now. This page shows {location}, and no longer {first}."
            )));
        }
    }

    /// Returns the problems of a snapshot, errors first and each once.
    fn problems(&self, snapshot: &Snapshot, errors: &[Error]) -> Vec<Diagnostic> {
        let mut problems = self.opening_problems.clone();
        if let Some(at) = snapshot.read_at.filter(|_| self.stamp.is_none()) {
            let text = format!("This page shows the state as it was at {at}.");
            problems.push(Diagnostic::warning(text));
        }
        problems.extend(errors.iter().flat_map(Error::diagnostics).cloned());
        problems.extend(snapshot.resources.warning());
        problems.extend(self.warnings.try_iter());
        let mut seen = std::collections::HashSet::new();
        problems.retain(|problem| seen.insert(problem.summary.clone()));
        problems.sort_by_key(|problem| problem.severity != Severity::Error);
        problems
    }
}

/// Returns `None` for a root in CUE. A name that is not valid is reported when the state is opened.
fn current_workspace(project: &Project) -> Option<String> {
    let folder = Some(project).filter(|it| it.is_terraform())?;
    folder.workspaces().current().ok()
}

fn read_file(project: &Project, path: &Path, activity: &Activity) -> Result<ShownPlan, Error> {
    let document = project.saved_plan(path)?.into_document();
    let status = match project.status_of_file(&document) {
        // Until it has marked the file, its own apply looks like the work of others.
        Ok(FileStatus::Stale(_)) if activity.running().any(|it| it.applies(&document)) => {
            Err("it is being applied".to_owned())
        }
        status => status.map_err(|error| error.to_string()),
    };

    let mut plan = ShownPlan::given(document);
    plan.file_status = Some(status);
    Ok(plan)
}

fn problem(summary: &str, error: &Error) -> Diagnostic {
    let mut problem = Diagnostic::error(summary);
    problem.detail = error.to_string();
    problem
}

/// Replaces the parts of a snapshot that can be read, and adds the errors of the rest.
fn read(snapshot: &mut Snapshot, state: &Arc<State>, errors: &mut Vec<Error>) {
    snapshot.state = Some(Arc::clone(state));
    // The log comes before the records, so a change that is shown as done has its record.
    match Activity::read(state, &snapshot.activity, errors) {
        Ok(activity) => snapshot.activity = Arc::new(activity),
        Err(error) => errors.push(error),
    }
    match Resources::read(state, &snapshot.resources, errors) {
        Ok(resources) => {
            let spelling = Arc::make_mut(&mut snapshot.spelling);
            spelling.types.extend(resources.types.keys().cloned());

            snapshot.resources = Arc::new(resources);
            snapshot.read_at = Some(state.now());
        }
        Err(error) => errors.push(error),
    }
    match Plans::read(state, &snapshot.plans, errors) {
        Ok(plans) => snapshot.plans = Arc::new(plans),
        Err(error) => errors.push(error),
    }
}
