//! Lists, selects, creates and deletes the workspaces of a Terraform folder. The selection is
//! shared with Terraform.

use super::Folder;
use super::link::compare::read_if_changed;
use super::link::stored_file::{StoredFile, read_tfstate};
use super::link::take_over::sync_of;
use crate::backend::lock::refuse_if_locked;
use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::kind::StateAccess;
use crate::project::Project;
use pravo_actors::codes;
use pravo_model::meta::Cloud;
use pravo_model::{Diagnostic, Mode, Record, StateLocation};
use pravo_spec::Settings;
use pravo_spec::terraform::{SHELTER, Tfstate};
use pravo_store::{APPLIED, META, NEWEST, OUTPUTS, ObjectStore, RECORDS, State};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const DEFAULT: &str = "default";

impl Project {
    /// Returns the workspaces of a Terraform folder.
    pub fn workspaces(&self) -> Workspaces {
        Workspaces {
            project: self.clone(),
        }
    }
}

impl Folder<'_> {
    /// Returns the workspaces that have a state in the backend, without the current one.
    pub(crate) fn other_workspaces(&self) -> Result<Vec<String>, Error> {
        let mut names = BTreeSet::from([DEFAULT.to_owned()]);
        if let Some(place) = tfstate(&self.settings()?) {
            names.extend(in_backend(self, place)?);
        }
        names.remove(&of(self)?);
        Ok(Vec::from_iter(names))
    }
}

/// The workspaces of a Terraform folder. Each has a state of its own.
#[derive(Clone, Debug)]
pub struct Workspaces {
    project: Project,
}

impl Workspaces {
    /// Returns the name of the current workspace.
    ///
    /// # Errors
    /// Fails if it is not a valid name.
    pub fn current(&self) -> Result<String, Error> {
        of(&Context::begin(&self.project))
    }

    /// Returns the workspaces that have a state in the backend, with the default one and the
    /// current one.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub fn list(&self) -> Result<Vec<String>, Error> {
        let context = &Context::begin(&self.project);
        let mut names = BTreeSet::from([of(context)?]);
        if let Some(place) = tfstate(&context.settings()?) {
            match in_backend(context, place) {
                Ok(found) => names.extend(found),
                // Terraform's usual policy has no right to list them, and it shows the default one.
                Err(error) if error.has_code(codes::ACCESS_DENIED) => {
                    context.warn_of_errors("other workspaces may be missing", error.diagnostics())
                }
                Err(error) => return Err(error),
            }
        }

        names.remove(DEFAULT);
        Ok([DEFAULT.to_owned()].into_iter().chain(names).collect())
    }

    /// Returns true if a workspace has a state of pravo or of Terraform.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub fn exists(&self, name: &str) -> Result<bool, Error> {
        let context = &begin_in(&self.project, name);
        let settings = context.settings()?;
        let state = context.storage.open_as_stored(&settings.state)?;
        if name == DEFAULT || sync_of(&state).is_some_and(|it| it.workspace() == name) {
            return Ok(true);
        }

        match tfstate(&settings) {
            // A server fails for a workspace that it does not have.
            Some(place) if place.server.is_some() => read_tfstate(context, place).map(|_| true),
            Some(place) if place.bucket.is_some() => Ok(read_tfstate(context, place)?.is_some()),
            Some(place) => Ok(in_backend(context, place)?.contains(name)),
            None => Ok(false),
        }
    }

    /// Creates a workspace with an empty state.
    ///
    /// # Errors
    /// Fails if it exists.
    pub fn create(&self, name: &str) -> Result<(), Error> {
        if self.exists(name)? {
            return Err(Error::failed(format!(
                "the workspace {name} exists already"
            )));
        }

        let context = &begin_in(&self.project, name);
        context
            .open_root(&context.settings()?, StateAccess::Write, None)
            .map(drop)
    }

    /// Makes a workspace the current one.
    ///
    /// # Errors
    /// Fails if it does not exist, or if the environment names another.
    pub fn select(&self, name: &str) -> Result<(), Error> {
        let context = &Context::begin(&self.project);
        if let Some(other) = overriding(context).filter(|it| it != name) {
            return Err(Error::failed(format!(
                "TF_WORKSPACE or -workspace names {other}, and wins over a selection"
            )));
        }

        require(&self.project, name)?;
        context.write_input(&selection_file(context), name.as_bytes(), 0o666)
    }

    /// Deletes a workspace that manages nothing: Terraform's state file, and pravo's state with its
    /// log.
    ///
    /// # Errors
    /// Fails if it is in use or is sealed, or if its file is on a server.
    pub fn delete(&self, name: &str) -> Result<(), Error> {
        self.remove(name, false)
    }

    /// Like [`Workspaces::delete`], also if it has resources. Their objects stay, and nothing
    /// manages them any more.
    ///
    /// # Errors
    /// See [`Workspaces::delete`].
    pub fn force_delete(&self, name: &str) -> Result<(), Error> {
        self.remove(name, true)
    }

    fn remove(&self, name: &str, may_have_resources: bool) -> Result<(), Error> {
        let refuse = |why: &str| {
            Err(Error::failed(format!(
                "the workspace {name} is not deleted: {why}"
            )))
        };
        require(&self.project, name)?;
        if name == DEFAULT || name == self.current()? {
            return refuse("it is the default one or the current one");
        }

        let context = &begin_in(&self.project, name);
        let settings = context.settings()?;
        let place = tfstate(&settings);
        let file = place.map(|it| StoredFile::read(context, it)).transpose()?;
        let file = place.zip(file).filter(|(_, file)| file.exists());
        if let Some((place, _)) = file.as_ref().filter(|(it, _)| it.server.is_some()) {
            return refuse(&format!("pravo never deletes {place}, so do that first"));
        }

        let state = context.storage.open(&settings.state)?;
        let resources = managed_resources(context, &settings, &state)?;
        if !resources.is_empty() && !may_have_resources {
            return refuse("it has resources; destroy them first");
        }
        if state.is_sealed() || !context.wait(state.locks())?.is_empty() {
            return refuse("its state is sealed or locked");
        }
        refuse_if_locked(&context.storage, place, None)?;

        if let Some((place, file)) = file {
            file.delete(context, place)?;
        }
        let objects = state.objects();
        let mut keys = Vec::new();
        for directory in DIRECTORIES {
            keys.extend(context.wait(objects.list(directory))?);
        }
        for key in keys
            .iter()
            .map(String::as_str)
            .chain([NEWEST, OUTPUTS, META])
        {
            if let Some(object) = context.wait(objects.get(key))? {
                context.wait(objects.delete(key, &object.version))?;
            }
        }
        if let Some(place) = tfstate(&settings).filter(|_| {
            settings
                .backend
                .as_ref()
                .is_some_and(|it| it.is_state_named)
        }) {
            Folder::of(context).store_pointer(place, None)?;
        }
        remove_directories(context, &settings);

        if !resources.is_empty() {
            let names = Vec::from_iter(resources.iter().map(String::as_str));
            context.warn(&format!(
                "nothing manages the objects of {} any more",
                pravo_plan::some_of(&names)
            ));
        }
        Ok(())
    }
}

/// Returns the resources of a workspace: the recorded ones, and those of a file that pravo has not
/// seen yet.
fn managed_resources(
    context: &Context,
    settings: &Settings,
    state: &State,
) -> Result<BTreeSet<String>, Error> {
    let opened = context.open_root(settings, StateAccess::Show, None)?;
    let records = context.wait(opened.state.records())?;

    let sync = sync_of(state).cloned().unwrap_or_default();
    let file = tfstate(settings).map(|it| read_if_changed(context, it, &sync));
    let file = file.transpose()?.flatten().unwrap_or_default();

    let all = records
        .values()
        .map(|it| &it.value)
        .chain(file.records.values());
    let resources = all.filter(|it| it.mode == Mode::Managed);
    Ok(resources.map(Record::terraform_address).collect())
}

/// Returns the workspace of an operation. A saved plan stays with the one that it was made for.
pub(crate) fn of(context: &Context) -> Result<String, Error> {
    let name = match &context.planned {
        Some(planned) => planned.workspace.clone(),
        None => selected(context)?,
    };

    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.~$&+=:@".contains(c);
    if !name.chars().all(is_allowed) || name.chars().all(|c| c == '.') || name == SHELTER {
        return Err(Error::failed(format!(
            "{name:?} is not the name of a workspace; use letters, digits, - and _"
        )));
    }
    Ok(name)
}

/// Fails if a saved plan was made for another workspace than the current one.
pub(crate) fn refuse_other_selection(context: &Context) -> Result<(), Error> {
    let Some(planned) = context.planned.as_ref().filter(|_| context.is_folder()) else {
        return Ok(());
    };
    let (planned, current) = (&planned.workspace, selected(context)?);
    if *planned == current {
        return Ok(());
    }

    let error = Diagnostic::error(format!(
        "the plan was made for the workspace {planned}, and {current} is selected"
    ));
    let help = match overriding(context) {
        Some(_) => format!("to apply it, name {planned} in TF_WORKSPACE or -workspace"),
        None => format!(
            "to apply it, first run {}",
            context.command(&format!("workspace select {planned}"))
        ),
    };
    Err(Error::Failed(vec![error.with_help(help)]))
}

/// Fails if `TF_WORKSPACE` names none of the workspaces of a backend block, as OpenTofu's `init`
/// does. The next apply would build a second environment. The first workspace may begin this way.
pub(crate) fn refuse_unknown_selection(project: &Project) -> Result<(), Error> {
    let context = &Context::begin(project);
    let is_variable = context.is_folder() && context.options.workspace.is_none();
    let Some(name) = overriding(context).filter(|_| is_variable) else {
        return Ok(());
    };

    // The commands that need the state report a backend that can't be read.
    let Ok(settings) = context.settings() else {
        return Ok(());
    };
    let has_block = settings.backend.iter().any(|it| it.position.is_some());
    let has_others = |place| in_backend(context, place).is_ok_and(|it| !it.is_empty());
    if has_block
        && matches!(project.workspaces().exists(&name), Ok(false))
        && tfstate(&settings).is_some_and(has_others)
    {
        return Err(Error::failed(format!(
            "TF_WORKSPACE names {name}, which does not exist; correct it, or run {}",
            project.quote_command(&format!("workspace new {name}"))
        )));
    }
    Ok(())
}

fn selected(context: &Context) -> Result<String, Error> {
    Folder::of(context).workspace_for(chosen(context)?)
}

/// Returns the workspace that a flag, the environment or the last selection names.
fn chosen(context: &Context) -> Result<String, Error> {
    if let Some(name) = overriding(context) {
        return Ok(name);
    }

    let bytes = context.read_input(&selection_file(context))?;
    let text = pravo_spec::decode(bytes.unwrap_or_default()).text;
    Ok(match text.trim() {
        "" => DEFAULT.to_owned(),
        name => name.to_owned(),
    })
}

/// The directories of a state that is not sealed.
const DIRECTORIES: [&str; 6] = [RECORDS, APPLIED, "txn/", "locks/", "plans/", "policies/"];

/// Removes the directories of a deleted workspace. One that holds a file of somebody else stays.
fn remove_directories(context: &Context, settings: &Settings) {
    let mut directories = Vec::new();
    if let StateLocation::Local(path) = &settings.state {
        let mut state = context.root.join(path);
        if let Some(sheltered) = tfstate(settings).and_then(Tfstate::sheltered_state)
            && state.is_symlink()
        {
            fs::remove_file(&state).ok();
            state = context.root.join(sheltered);
        }
        fs::remove_file(state.join(".gitignore")).ok();
        directories.extend(DIRECTORIES.map(|it| state.join(it)));
        directories.push(state);
    }
    if let Some(place) = tfstate(settings).filter(|it| it.is_local()) {
        directories.push(context.root.join(&place.path).with_file_name(""));
    }

    for directory in directories {
        if let Err(error) = fs::remove_dir(&directory)
            && directory.exists()
        {
            context.warn(&format!("{} stays: {error}", directory.display()));
        }
    }
}

/// Fails if a workspace does not exist.
pub(crate) fn require(project: &Project, name: &str) -> Result<(), Error> {
    if project.workspaces().exists(name)? {
        return Ok(());
    }
    Err(Error::failed(format!(
        "there is no workspace {name}; {} shows them",
        project.quote_command("workspace list")
    )))
}

/// Returns the workspaces that have a state of either tool, without the default one.
pub(super) fn in_backend(context: &Context, place: &Tfstate) -> Result<BTreeSet<String>, Error> {
    if let Some(server) = &place.server {
        if !server.has_one_state {
            context.warn(
                "pravo does not list the workspaces of a server, and knows only the selected one",
            );
        }
        return Ok(BTreeSet::new());
    }

    let (before, after) = &place.around_workspace();
    let Some(bucket) = &place.bucket else {
        let directory = context.root.join(before);
        let mut names = directories_in(&directory);
        names.remove(SHELTER);

        let sheltered = directories_in(&directory.join(SHELTER));
        names.extend(
            sheltered
                .iter()
                .filter_map(|it| it.strip_suffix(".state"))
                .map(str::to_owned),
        );
        return Ok(names);
    };

    if bucket.cloud == Cloud::Azure && !place.has_plain_name() {
        context.warn(&format!(
            "pravo can't list the workspaces of {place}, because its key is no plain path"
        ));
        return Ok(BTreeSet::new());
    }

    let bucket = context.storage.new_bucket(bucket, None)?;
    let mut candidates = context.wait(bucket.directories(before))?;
    if !after.starts_with('/') {
        // The workspace is part of the name of the file, and of pravo's directory beside it.
        let parent = before.trim_end_matches(|c| c != '/');
        let mut files = context.wait(bucket.list(before))?;
        files.extend(
            candidates
                .iter()
                .filter_map(|name| Some(format!("{parent}{}", name.strip_suffix(".pravo")?))),
        );
        candidates = files
            .iter()
            .filter_map(|key| key.strip_prefix(before)?.strip_suffix(after))
            .map(str::to_owned)
            .collect();
    }

    // Other roots have their workspaces in the same bucket.
    let mut names = BTreeSet::new();
    for name in candidates {
        let key = format!("{before}{name}{after}");
        if context.wait(bucket.list(&key))?.contains(&key)
            || context
                .wait(bucket.get(&format!("{key}.pravo/{META}")))?
                .is_some()
        {
            names.insert(name);
        }
    }
    Ok(names)
}

fn directories_in(directory: &Path) -> BTreeSet<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries
        .filter(|it| it.path().is_dir())
        .filter_map(|it| it.file_name().into_string().ok())
        .collect()
}

pub(super) fn begin_in(project: &Project, name: &str) -> ContextGuard {
    Context::begin(&project.with_options(|options| options.workspace = Some(name.to_owned())))
}

/// Returns the workspace that a flag or `TF_WORKSPACE` asks for.
pub(crate) fn overriding(context: &Context) -> Option<String> {
    context
        .options
        .workspace
        .clone()
        .or_else(|| context.platform.variable("TF_WORKSPACE"))
}

fn selection_file(context: &Context) -> String {
    format!("{}/environment", context.data_directory())
}

fn tfstate(settings: &Settings) -> Option<&Tfstate> {
    settings.backend.as_ref()?.place.tfstate.as_ref()
}
