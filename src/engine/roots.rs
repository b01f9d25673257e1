//! Plans and applies all roots in a directory, in the order in which they read each other.
//!
//! Start with [`Project::roots`]. Each root keeps its own state, credentials, policies and locks.
//! [`Roots::plan`] gives each a *preview*: a read-only plan with the planned outputs of the roots
//! before it. Those outputs are only shown. [`Previews::apply`] plans each root again with the
//! recorded ones, and destroys nothing that its preview did not show. In between, `marks.rs` tells
//! older jobs that this one has come.

mod apply;
mod connection;
mod former_readers;
mod handover;
mod marks;
mod preview;
mod reasons;
mod report;
mod retired;
mod select;
mod survey;

pub use crate::search::PassedOver;
pub use preview::Previews;
pub use report::{Report, RootReport, Status};

use crate::context::Context;
use crate::drift::{Drift, DriftOptions};
use crate::error::Error;
use crate::parallel::{self, AttemptOutcome};
use crate::plan::PlanOptions;
use crate::project::Project;
use crate::search::{self, Candidate, relative};
use connection::RootConnection;
use pravo_model::Event;
use pravo_terraform::Assignment;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The options of [`Project::roots`]. Start from the default and set the fields that you need.
#[derive(Clone)]
#[non_exhaustive]
pub struct RootsOptions {
    /// If not empty, only the roots at and below these directories are taken.
    pub only: Vec<PathBuf>,
    /// The roots at and below these directories are left out.
    pub except: Vec<PathBuf>,
    /// The number of roots that run at once. The default is 4.
    pub parallel: usize,
    /// If true, each root takes its [`Project::default_refresh`], whatever the options of the plan
    /// say.
    pub uses_default_refresh: bool,
    /// Receives the events of all roots, in place of the project's listener.
    pub listener: Option<RootListener>,
}

/// A function that receives the events of many roots. It is called on several threads at once.
pub type RootListener = Arc<dyn Fn(&Root, RootEvent<'_>) + Send + Sync>;

/// One thing that happened in one of many roots.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum RootEvent<'a> {
    /// Its preview begins. It begins again if it turns out to read a root that is not done yet.
    Planning,
    /// Its preview has ended.
    Planned(&'a RootReport),
    /// Its apply begins.
    Applying,
    /// Its apply has ended.
    Applied(&'a RootReport),
    /// An event of its own project.
    Project(&'a Event),
}

/// One root, with those inputs of the command that it declares.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Root {
    /// Its directory, relative to that of the command.
    pub dir: String,
    /// Its workspace, if it is a Terraform folder.
    pub workspace: Option<String>,
    /// Its tags.
    pub tags: Vec<String>,
    /// Its values of `-var` and `-var-file`.
    pub variables: Vec<Assignment>,
}

/// The selected roots of a directory.
pub struct Roots {
    top: Project,
    options: RootsOptions,
    /// The roots, sorted by directory. The other modules name a root by its index here.
    members: Vec<Member>,
    passed_over: Vec<PassedOver>,
}

struct Member {
    root: Root,
    project: Project,
    /// False if its text shows that it reads no other root.
    may_read_states: bool,
}

impl Project {
    /// Finds the roots at and below the directory of this project, as `-all` does.
    ///
    /// # Errors
    /// Fails if there is none, or if none declares one of the tags or variables.
    pub fn roots(&self, options: &RootsOptions) -> Result<Roots, Error> {
        let mut found = search::below(self, &self.root)?;
        found.select(&self.root, options)?;
        found.check_inputs(self)?;

        let member = |candidate| Member::new(&self.root, candidate, options.listener.clone());
        Ok(Roots {
            top: self.clone(),
            options: options.clone(),
            passed_over: found.passed_over,
            members: found.roots.into_iter().map(member).collect(),
        })
    }
}

impl Roots {
    /// Returns each root with a project for it alone, sorted by directory.
    pub fn projects(&self) -> impl ExactSizeIterator<Item = (&Root, &Project)> {
        self.members.iter().map(|it| (&it.root, &it.project))
    }

    /// Returns the selected directories that are not taken for roots, and that no root uses.
    pub fn passed_over(&self) -> &[PassedOver] {
        &self.passed_over
    }

    /// Checks each root for drift, and returns the results in the order of [`Roots::projects`].
    /// The checks use the recorded outputs of other roots, so one that fails stops no other.
    pub fn drift(&self, options: &DriftOptions) -> Vec<Result<Drift, Error>> {
        let mut no_edges = vec![BTreeSet::new(); self.members.len()];
        let check = |index: usize| AttemptOutcome::Done(self.members[index].project.drift(options));

        parallel::run(&mut no_edges, self.options.parallel, &options.cancel, check)
            .into_iter()
            .map(|it| it.unwrap_or_else(|| Err(Error::failed("cancelled before its check"))))
            .collect()
    }

    /// Returns the options of one root's plan.
    fn plan_options(&self, index: usize, shared: &PlanOptions) -> PlanOptions {
        let mut options = shared.clone();
        if self.options.uses_default_refresh {
            options.refresh = self.members[index].project.default_refresh();
        }

        let up = relative(&self.top.root, &self.members[index].project.root);
        for path in &mut options.policies {
            *path = Path::new(&up).join(&path);
        }
        options
    }

    fn emit(&self, index: usize, event: RootEvent<'_>) {
        if let Some(listener) = &self.options.listener {
            listener(&self.members[index].root, event);
        }
    }

    fn dir(&self, index: usize) -> &str {
        &self.members[index].root.dir
    }
}

impl Member {
    fn new(top: &Path, candidate: Candidate, listener: Option<RootListener>) -> Self {
        let mut project = candidate.with_own_inputs();
        let workspace = project
            .is_terraform()
            .then(|| project.workspaces().current().ok());
        let root = Root {
            dir: relative(&project.root, top),
            workspace: workspace.flatten(),
            tags: project.options.tags.clone(),
            variables: project.options.variables.clone(),
        };

        if let Some(listener) = listener {
            let root = root.clone();
            let forward = move |event: &Event| listener(&root, RootEvent::Project(event));
            project = project.with_options(|it| it.listener = Some(Arc::new(forward)));
        }
        Self {
            root,
            project,
            may_read_states: candidate.sketch.may_read_states,
        }
    }

    fn linked(&self, connection: &Arc<RootConnection>) -> Project {
        Project {
            other_roots: Some(connection.clone()),
            ..self.project.with_inputs(connection.inputs())
        }
    }

    /// Emits a warning, and adds it to the root's preview.
    fn warn(&self, report: &mut RootReport, text: String) {
        Context::begin(&self.project).warn(&text);
        if let Some(plan) = &mut report.plan {
            Arc::make_mut(plan).saved.notices.push(text);
        }
    }
}

impl Default for RootsOptions {
    fn default() -> Self {
        Self {
            only: Vec::new(),
            except: Vec::new(),
            parallel: search::PARALLEL,
            uses_default_refresh: false,
            listener: None,
        }
    }
}
