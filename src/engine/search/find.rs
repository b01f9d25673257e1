//! Finds the roots below a directory, and gives each the inputs that it declares.
//!
//! A root is a folder or a package that holds a state. So is one that names a state, unless a root
//! calls or imports it.

use super::relative;
use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use pravo_spec::Sketch;
use pravo_spec::terraform::{has_configuration_file, has_cue_file};
use pravo_store::META;
use pravo_terraform::Assignment;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

/// The maximum number of directories that are searched.
const MAX_DIRECTORIES: usize = 200_000;

/// The paths by which a directory holds a state.
const STATES: [&str; 3] = [
    "pravo.state/meta.json",
    "terraform.tfstate",
    "terraform.tfstate.d",
];

/// A directory that looks like a root, and is not taken for one.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct PassedOver {
    /// The directory, relative to that of the command.
    pub dir: String,
    /// The cause, such as `it names no state`.
    pub reason: String,
}

/// A folder or a package.
pub(crate) struct Candidate {
    /// Its project, which still has all inputs of the command.
    pub(crate) project: Project,
    pub(crate) sketch: Sketch,
}

#[derive(Default)]
pub(crate) struct FoundRoots {
    /// The roots, sorted by directory.
    pub(crate) roots: Vec<Candidate>,
    pub(crate) passed_over: Vec<PassedOver>,
}

type Candidates = BTreeMap<PathBuf, Candidate>;

/// Finds the roots at and below `top`. They get the environment and the options of `caller`.
pub(crate) fn below(caller: &Project, top: &Path) -> Result<FoundRoots, Error> {
    let mut candidates = Candidates::new();
    let mut passed_over = BTreeMap::new();

    let mut open = vec![top.to_owned()];
    let mut count = 0;
    while let Some(directory) = open.pop() {
        count += 1;
        if count > MAX_DIRECTORIES {
            return Err(Error::failed(format!(
                "{} has more than {MAX_DIRECTORIES} directories; start further down",
                top.display()
            )));
        }

        let listed = add_subdirectories(&directory, &mut open)
            .map_err(|error| format!("it can't be read: {error}"));
        match listed.and_then(|()| Candidate::read(caller, &directory)) {
            Ok(candidate) => candidates.extend(candidate.map(|it| (directory, it))),
            Err(reason) => drop(passed_over.insert(directory, reason)),
        }
    }

    let roots = sort_out(candidates, &mut passed_over);
    let passed_over = passed_over
        .into_iter()
        .map(|(directory, reason)| PassedOver {
            dir: relative(&directory, top),
            reason,
        });
    Ok(FoundRoots {
        roots,
        passed_over: passed_over.collect(),
    })
}

/// Adds the directories that may hold roots. A link does not count as one.
fn add_subdirectories(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name();
        let name = name.to_string_lossy();

        let is_state = name == "terraform.tfstate.d"
            || (name == "pravo.state" || name.ends_with(".pravo"))
                && entry.path().join(META).exists();
        if entry.file_type()?.is_dir() && !name.starts_with('.') && name != "cue.mod" && !is_state {
            found.push(entry.path());
        }
    }
    Ok(())
}

fn holds_state(directory: &Path) -> bool {
    STATES.iter().any(|path| directory.join(path).exists())
}

/// Returns the roots. Notes each other candidate that no root uses, with the reason.
fn sort_out(candidates: Candidates, passed_over: &mut BTreeMap<PathBuf, String>) -> Vec<Candidate> {
    let is_stateful =
        |(directory, it): &(&PathBuf, &Candidate)| holds_state(directory) || it.sketch.names_state;
    let stateful = candidates.iter().filter(is_stateful).map(|(it, _)| it);
    let stateful = BTreeSet::from_iter(stateful.cloned());

    let called = used_by(&candidates, &stateful);
    let is_certain = |it: &&PathBuf| holds_state(it) || !called.contains(*it);
    let mut roots = BTreeSet::from_iter(stateful.iter().filter(is_certain).cloned());

    // Those that only call each other are roots too, so that their errors show.
    let modules = used_by(&candidates, &roots);
    roots.extend(stateful.difference(&modules).cloned());

    let mut found = Vec::new();
    for (directory, candidate) in candidates {
        if roots.contains(&directory) {
            found.push(candidate);
        } else if !modules.contains(&directory) {
            passed_over.insert(directory, "it names no state".to_owned());
        }
    }
    found
}

/// Returns the directories that some others call or import, also through further ones.
fn used_by(candidates: &Candidates, users: &BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    let mut used = BTreeSet::new();
    let mut open = Vec::from_iter(users);
    while let Some(user) = open.pop() {
        for directory in candidates.get(user).iter().flat_map(|it| &it.sketch.uses) {
            if used.insert(directory.clone()) {
                open.push(directory);
            }
        }
    }
    used
}

/// Returns the path of a root as the user of the caller's project would type it.
fn typed_path(caller: &Project, directory: &Path) -> String {
    let top = Path::new(caller.typed_root.as_deref().unwrap_or("."));
    let below = directory.strip_prefix(&caller.root).unwrap_or(directory);
    pravo_model::file_path::clean(&top.join(below).to_string_lossy())
}

impl Candidate {
    /// Returns `None` for a directory with no sign of a root. An error says why it is skipped.
    fn read(caller: &Project, directory: &Path) -> Result<Option<Self>, String> {
        if directory.join("terragrunt.hcl").exists() {
            return Err("it belongs to Terragrunt".to_owned());
        }

        let is_cue = has_cue_file(caller.files(), directory);
        if !is_cue && !has_configuration_file(caller.files(), directory) {
            if holds_state(directory) {
                return Err("it holds a state, but no configuration".to_owned());
            }
            return Ok(None);
        }

        let project = Project {
            root: directory.to_owned(),
            provider_dir: directory.to_owned(),
            typed_root: Some(typed_path(caller, directory)),
            platform: Arc::new(caller.platform.for_root(directory)),
            ..caller.with_options(|it| it.is_terraform = Some(!is_cue))
        };
        let context = Context::begin(&project);
        let mut sketch = context
            .kind
            .sketch(&context)
            .map_err(|error| error.to_string())?;

        // If a stray file hides a folder with a backend, its plan has to fail and say so.
        if is_cue && !sketch.names_state && has_configuration_file(caller.files(), directory) {
            let folder = project.with_options(|it| it.is_terraform = Some(true));
            let context = Context::begin(&folder);
            sketch.names_state = context.kind.sketch(&context).is_ok_and(|it| it.names_state);
        }

        let real_paths = sketch.uses.iter().filter_map(|it| it.canonicalize().ok());
        sketch.uses = real_paths.filter(|it| it != directory).collect();
        Ok(Some(Self { project, sketch }))
    }

    /// Returns its project with only the inputs that it declares.
    pub(crate) fn with_own_inputs(&self) -> Project {
        self.project.with_options(|options| {
            options.tags.retain(|tag| self.sketch.tags.contains(tag));
            options.variables.retain(|given| self.takes(given));
            options.workspace.take_if(|_| !self.project.is_terraform());
        })
    }

    pub(crate) fn takes(&self, given: &Assignment) -> bool {
        match given {
            Assignment::Value(name, _) => self.sketch.takes_variable(name),
            Assignment::File(_) => self.project.is_terraform(),
        }
    }
}
