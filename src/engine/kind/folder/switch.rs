//! The part of `pravo init` that records the place of a folder's state, or changes it.
//!
//! Another place is taken only with `-reconfigure` or `-migrate-state`. The records are written
//! last, so the folder keeps its old place until every state has been copied.

use super::Folder;
use super::init_record::{FormerPlace, InitRecord, MIGRATION_BY_OPENTOFU};
use super::link::compare::read_if_changed;
use super::link::stored_file::read_tfstate;
use super::link::take_over::sync_of;
use super::link::{Migration, Source};
use super::workspace::in_backend;
use crate::backend::lock::refuse_if_locked;
use crate::context::Context;
use crate::error::Error;
use crate::init::{BackendChange, InitOptions};
use crate::kind::Variables;
use pravo_model::meta::TfstateSync;
use pravo_model::{Data, Diagnostic, StateLocation, json};
use pravo_spec::Settings;
use pravo_spec::terraform::{Options, Place, SavedBackend, saved_backend};
use pravo_terraform::{Assignment, Configuration};
use std::collections::{BTreeMap, BTreeSet};

/// One run of `init` in a folder.
struct Switch<'a> {
    context: &'a Context,
    root: &'a Configuration,
    /// The files as they were.
    before: InitRecord,
    /// The files as they will be.
    after: InitRecord,
}

/// Records the settings and the place of the backend. Returns the old places of the workspaces
/// that have moved to another one.
pub(super) fn initialise(
    context: &Context,
    root: &Configuration,
    options: &InitOptions,
) -> Result<Vec<Place>, Error> {
    let mut moved = Vec::new();
    let change = options.backend_change;
    if change == BackendChange::Ignore && options.backend.is_none() {
        return Ok(moved);
    }

    let before = match InitRecord::read(context) {
        Ok(files) => files,
        Err(_) if change == BackendChange::Reconfigure => {
            InitRecord::of_terraform(context).unwrap_or_default()
        }
        Err(error) => return Err(error),
    };
    let mut switch = Switch {
        context,
        root,
        after: before.clone(),
        before,
    };
    let has_new_settings = switch.take_settings(options)?;

    let place = match switch.place(&switch.after) {
        Ok(place) => place,
        // A folder whose backend is incomplete can still be validated.
        Err(_) if !has_new_settings => return Ok(moved),
        Err(error) => return switch.finish_without_place(change, error).map(|()| moved),
    };

    let former = switch.former_place(&place)?;
    let is_missing =
        |it: &FormerPlace| is_bucket_missing(context, &it.place.reachable_from(&place));
    match (change, &former) {
        // A misspelt bucket has no state to take along or to leave.
        (_, Some(former)) if is_missing(former) => switch.leave(None, &place),
        (BackendChange::Refuse | BackendChange::Ignore, None) => {}
        (BackendChange::Refuse | BackendChange::Ignore, Some(former)) => {
            let error = switch.before.refusal(context, former, &place);
            return Err(Error::Specification(vec![error]));
        }
        (BackendChange::Reconfigure, _) => switch.leave(former.as_ref(), &place),
        (BackendChange::MigrateState, _) => {
            let old = former.map_or_else(|| place.clone(), |it| it.place);
            moved = switch.migrate(&old.reachable_from(&place), &place)?;
        }
    }

    let is_known = |it: &Place| it.has_same_backend(&place);
    if !switch.before.own.place.as_ref().is_some_and(is_known) && is_bucket_missing(context, &place)
    {
        context.warn(&format!(
            "the bucket of {place} does not exist; correct the backend, or create the bucket"
        ));
    }
    switch.finish(place).map(|()| moved)
}

impl Switch<'_> {
    /// Takes the values of `-backend-config`. Returns false if the earlier ones stay.
    fn take_settings(&mut self, options: &InitOptions) -> Result<bool, Error> {
        let starts_anew = matches!(
            options.backend_change,
            BackendChange::Reconfigure | BackendChange::MigrateState
        );
        let flags = match options.backend.as_deref() {
            None if !starts_anew => return Ok(false),
            flags => flags.unwrap_or_default(),
        };

        self.after.own.backend = Some(saved_settings(self.context, self.root, flags)?);
        Ok(true)
    }

    fn former_place(&self, now: &Place) -> Result<Option<FormerPlace>, Error> {
        let settings = self.settings(&self.after, &now.workspace).ok();
        self.before
            .former_place(self.context, now, settings.as_ref().map(|it| &it.state))
    }

    /// Leaves the old state where it is. If it has no digest of its place yet, it gets one now, so
    /// that the new place can't take it for its own.
    fn leave(&mut self, former: Option<&FormerPlace>, now: &Place) {
        self.after.own.state = None;
        self.after.own.dialect = None;
        let Some(FormerPlace { place, .. }) = former else {
            return;
        };
        let Ok(settings) = self.settings(&self.after, &now.workspace) else {
            return;
        };
        if !settings.backend.is_some_and(|it| it.is_state_named) {
            return;
        }

        let bound = Folder::of(self.context).bind(&settings.state, None, place, |_| {});
        if let Err(error) = bound {
            let summary = format!("{} may still be the state of {place}", settings.state);
            self.context.warn_of_errors(&summary, error.diagnostics());
        }
    }

    /// Takes the states of all workspaces along. Each step can be repeated after a failure.
    fn migrate(&mut self, old: &Place, new: &Place) -> Result<Vec<Place>, Error> {
        let mut workspaces = BTreeSet::from(["default".to_owned(), old.workspace.clone()]);
        if let Some(tfstate) = &old.tfstate {
            workspaces.extend(in_backend(self.context, tfstate)?);
        }

        let mut migrations = BTreeMap::<String, Migration>::new();
        for workspace in workspaces {
            let Some(migration) = self.migration(old.in_workspace(&workspace))? else {
                continue;
            };
            let target = migration.target.full_name();
            if let Some(other) = migrations.insert(target.clone(), migration) {
                return Err(Error::failed(format!(
                    "the workspaces {} and {workspace} would share {target}; {}",
                    other.old.workspace,
                    Folder::of(self.context).advice_for_workspaces()
                )));
            }
        }

        if migrations.is_empty() {
            self.refuse_backend_out_of_reach(old, new)?;
            self.refuse_unknown_origin(old)?;
        }

        let mut moved = Vec::new();
        for migration in migrations.into_values() {
            if !migration.old.has_same_backend(&migration.backend.place) {
                moved.push(migration.old.clone());
            }
            Folder::of(self.context).migrate(migration)?;
        }
        self.after.own.state = None;
        Ok(moved)
    }

    /// Fails if only Terraform can move the file. That needs its record of the old backend, which
    /// therefore stays.
    fn refuse_backend_out_of_reach(&self, old: &Place, new: &Place) -> Result<(), Error> {
        let problem = match (&old.tfstate, &new.tfstate) {
            _ if old.has_same_backend(new) => return Ok(()),
            (None, _) => format!("pravo can't read {old}"),
            (_, None) => format!("pravo can't write to {new}"),
            (Some(_), Some(_)) => return Ok(()),
        };
        let error = Diagnostic::error(format!("the state is not migrated: {problem}"));
        let help = format!(
            "run {MIGRATION_BY_OPENTOFU}, or that of Terraform, and then {}",
            self.context.command("init")
        );
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Fails if the state may lie at a location that this checkout has never seen. A server has no
    /// pointer to it, and its file is out of date unless the state publishes.
    fn refuse_unknown_origin(&self, old: &Place) -> Result<(), Error> {
        let settings = self.settings(&self.after, &old.workspace)?;
        let is_on_server = old.tfstate.as_ref().is_some_and(|it| it.server.is_some());
        let Some(backend) = settings.backend.filter(|it| it.is_state_named) else {
            return Ok(());
        };
        if !is_on_server
            || !old.has_same_backend(&backend.place)
            || settings.publish_tfstate != Some(false)
        {
            return Ok(());
        }

        let error = Diagnostic::error(format!(
            "there is no state at {}, and this checkout knows of none to take there",
            settings.state
        ));
        let help = format!(
            "leave out -migrate-state; if pravo has a state elsewhere, run {} with its old \
             location, and then {} with the new one",
            self.context.command("state pull DIR"),
            self.context.command("state push DIR")
        );
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Finds the records of one workspace. Returns `None` if nothing has to be taken along.
    fn migration(&self, old: Place) -> Result<Option<Migration>, Error> {
        let context = self.context;
        let settings = self.settings(&self.after, &old.workspace)?;
        let (target, Some(backend)) = (settings.state, settings.backend) else {
            return Ok(None);
        };
        refuse_if_locked(&context.storage, old.tfstate.as_ref(), None)?;

        let mut source = None;
        let pointed = old
            .tfstate
            .as_ref()
            .map(|it| Folder::of(context).pointed_state(it));
        let mut locations = self.before.locations_of(context, &old);
        // The pointer decides, because the folder may remember a copy that was left behind.
        if let Some(pointed) = pointed.transpose()?.flatten() {
            let id = context.state_id(&pointed);
            locations.push(pointed);
            locations.retain(|it| context.state_id(it) == id);
        }
        for location in locations {
            if sync_of(&context.storage.open_as_stored(&location)?).is_some() {
                source.get_or_insert(Source::State(location));
            }
        }

        // A named state stays where it is, and only gets the digest of the new place.
        let digests = [None, Some(old.digest()), Some(backend.place.digest())];
        let is_own = |sync: &TfstateSync| {
            sync.workspace() == old.workspace && digests.contains(&sync.place().map(str::to_owned))
        };
        if backend.is_state_named
            && sync_of(&context.storage.open_as_stored(&target)?).is_some_and(is_own)
        {
            source = Some(Source::State(target.clone()));
        }

        if source.is_none()
            && let (Some(from), Some(to)) = (&old.tfstate, &backend.place.tfstate)
            && from.has_valid_workspace()
            && to.has_valid_workspace()
            && read_tfstate(context, to)?.is_none()
        {
            source = read_if_changed(context, from, &TfstateSync::default())?
                .map(|file| Source::File(file.into()));
        }
        Ok(source.map(|source| Migration {
            old,
            source,
            backend,
            target,
        }))
    }

    fn finish(mut self, place: Place) -> Result<(), Error> {
        if self.after.own.state.is_none() {
            self.after.own.place = Some(place);
        }

        let dialect = Folder::of(self.context).dialect();
        let backend = saved_backend(self.root, self.after.completion().as_ref(), dialect)?;
        let bare = saved_backend(self.root, None, dialect)?;
        let flags = backend.as_ref().zip(bare).map(|(all, it)| all.beyond(&it));
        self.after.save(self.context, backend.zip(flags))
    }

    /// Keeps settings that leave the backend incomplete, unless a place would be forgotten unasked.
    fn finish_without_place(mut self, change: BackendChange, error: Error) -> Result<(), Error> {
        let is_allowed = match change {
            BackendChange::Refuse | BackendChange::Ignore => {
                self.before.own.place.is_none() && self.before.terraform.is_none()
            }
            BackendChange::Reconfigure => true,
            BackendChange::MigrateState => false,
        };
        if !is_allowed {
            return Err(error);
        }

        self.after.own.place = None;
        self.after.own.state = None;
        self.after.save(self.context, None)
    }

    fn place(&self, files: &InitRecord) -> Result<Place, Error> {
        Ok(pravo_spec::terraform::place(
            self.root,
            &self.options(files)?,
        )?)
    }

    fn settings(&self, files: &InitRecord, workspace: &str) -> Result<Settings, Error> {
        let mut options = self.options(files)?;
        workspace.clone_into(&mut options.inputs.workspace);
        Ok(pravo_spec::terraform::settings(
            &self.context.load_options(),
            &options,
        )?)
    }

    fn options(&self, files: &InitRecord) -> Result<Options, Error> {
        Folder::of(self.context).options_with(files, Variables::MayBeUnknown)
    }
}

/// Returns true if the store says that the bucket of a place does not exist. `PRAVO_OFFLINE` leaves
/// only a store with an endpoint of its own to be asked.
fn is_bucket_missing(context: &Context, place: &Place) -> bool {
    let may_ask =
        place.endpoint().is_some() || context.platform.variable("PRAVO_OFFLINE").is_none();
    let beside = place
        .tfstate
        .as_ref()
        .map(|it| it.state_beside(context.host()));
    match beside {
        Some(StateLocation::Bucket(location)) if may_ask => context.storage.is_missing(&location),
        _ => false,
    }
}

fn saved_settings(
    context: &Context,
    root: &Configuration,
    flags: &[Assignment],
) -> Result<SavedBackend, Error> {
    let kind = match root.backend().map_err(Error::Specification)? {
        Some(block) => block.kind,
        None if flags.is_empty() => "local".to_owned(),
        None => return Err(Error::failed("-backend-config needs a backend block")),
    };

    let settings = root.backend_flags(flags).map_err(Error::Specification)?;
    pravo_spec::terraform::check_names(&kind, &settings, context.host())
        .map_err(|problem| format!("-backend-config: {problem}"))?;

    let settings = Data::Map(settings);
    let config = json::to_plain(&settings).map_err(|error| format!("-backend-config: {error}"))?;
    Ok(SavedBackend {
        kind,
        config: config.as_object().cloned().unwrap_or_default(),
        hash: None,
    })
}
