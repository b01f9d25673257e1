//! All that `init` leaves behind to say which state a folder uses.
//!
//! The backend is recorded in Terraform's own file in the data directory, which is the one that
//! people delete to forget it. pravo's file adds the flags and the place, and is void without it.
//!
//! `-backend-config` can complete or override a backend block, so the block by itself never says
//! which state is meant.
//!
//! Every command compares the place that the folder names now with the records, so that a changed
//! backend is never taken for an empty state.
//!
//! Read next: `switch.rs`, which lets `init` change the place.

use super::Folder;
use super::link::stored_file::read_tfstate;
use super::link::take_over::sync_of;
use crate::context::Context;
use crate::error::Error;
use crate::tfstate::TfstateContents;
use pravo_model::meta::Dialect;
use pravo_model::{Diagnostic, Entries, Mode, StateLocation, json};
use pravo_spec::Settings;
use pravo_spec::terraform::{Backend, Completion, Place, SavedBackend};
use serde::{Deserialize, Serialize};
use std::fs;

/// pravo's file in the data directory.
const OWN_FILE: &str = "pravo-backend.json";

/// Terraform's file in the data directory.
const TERRAFORM_FILE: &str = "terraform.tfstate";

/// The command for a backend that pravo can't read or write.
pub(super) const MIGRATION_BY_OPENTOFU: &str = "\"tofu init -migrate-state\"";

/// The way in which pravo's own file came about.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Origin {
    /// An `init` wrote the record. It is valid only together with the backend in Terraform's file.
    Init,
    /// No `init` has chosen a backend, and the record only names the place that was last used.
    #[default]
    #[serde(other)]
    LastUse,
}

/// The content of pravo's file. Terraform's has `backend` in the same form.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct BackendFile {
    /// The values of `-backend-config`. Without them, Terraform's settings complete the block.
    pub(super) backend: Option<SavedBackend>,
    /// The place, unless the block was incomplete.
    pub(super) place: Option<Place>,
    /// The location of pravo's state at the last write, in the workspace of `place`.
    pub(super) state: Option<StateLocation>,
    /// The dialect that this state had, for the commands that do not open it.
    pub(super) dialect: Option<Dialect>,
    #[serde(default)]
    origin: Origin,
}

/// The files of both tools.
#[derive(Clone, Default)]
pub(super) struct InitRecord {
    pub(super) own: BackendFile,
    pub(super) terraform: Option<SavedBackend>,
}

/// A place that the folder named before.
pub(super) struct FormerPlace {
    pub(super) place: Place,
    /// The start of the message that says where the old place was found.
    evidence: &'static str,
}

/// Returns the place that saved settings name by themselves.
fn place_of(saved: &SavedBackend, context: &Context, workspace: &str) -> Place {
    Place::new(&saved.kind, &saved.entries(), context.host(), workspace)
        .unwrap_or_else(|_| Place::unknown(&saved.kind))
}

impl InitRecord {
    pub(super) fn read(context: &Context) -> Result<Self, Error> {
        let mut files = Self::of_terraform(context)?;
        let own = read_file(context, &in_data_directory(context, OWN_FILE))?;
        files.own = own.filter(|it| !files.voids(it)).unwrap_or_default();
        Ok(files)
    }

    /// Returns true if Terraform's file has been deleted since pravo's was written, or if Terraform
    /// has left a backend in which pravo has had no state.
    fn voids(&self, own: &BackendFile) -> bool {
        let Some(theirs) = &self.terraform else {
            return own.origin == Origin::Init;
        };
        let has_left = |it: &Place| it.tfstate.is_none() && it.kind != theirs.kind;
        own.state.is_none() && own.place.as_ref().is_some_and(has_left)
    }

    /// Reads only Terraform's file.
    pub(super) fn of_terraform(context: &Context) -> Result<Self, Error> {
        let file = read_file(context, &in_data_directory(context, TERRAFORM_FILE))?;
        Ok(Self {
            terraform: file.and_then(|it| it.backend),
            ..Self::default()
        })
    }

    /// Returns the settings that pravo's `init` was given, or else those of Terraform's.
    pub(super) fn completion(&self) -> Option<Completion> {
        let flags = self.own.backend.clone().map(Completion::Flags);
        flags.or_else(|| self.terraform.clone().map(Completion::OfTerraform))
    }

    /// Returns the place that Terraform was initialised for, if it is another one than `now`.
    fn other_place_of_terraform(&self, context: &Context, now: &Place) -> Option<Place> {
        let theirs = place_of(self.terraform.as_ref()?, context, &now.workspace);
        (!theirs.has_same_backend(now)).then_some(theirs)
    }

    /// Returns the place that the folder named before, if it is another one than `now`. `state` is
    /// the location of pravo's state for `now`.
    pub(super) fn former_place(
        &self,
        context: &Context,
        now: &Place,
        state: Option<&StateLocation>,
    ) -> Result<Option<FormerPlace>, Error> {
        let former = |evidence, place: Place| {
            let place = place.in_workspace(&now.workspace);
            (!place.has_same_backend(now)).then_some(FormerPlace { place, evidence })
        };

        let flags = self.own.backend.as_ref().filter(|it| it.kind != now.kind);
        let own = self
            .own
            .place
            .as_ref()
            .map(|it| self.with_login(context, it));
        let own = own.or_else(|| Some(place_of(flags?, context, &now.workspace)));
        if let Some(found) = own.and_then(|it| former("pravo was initialised for", it)) {
            return Ok(Some(found));
        }
        if let Some(theirs) = self.other_place_of_terraform(context, now) {
            return Ok(former("Terraform was initialised for", theirs));
        }
        if self.own.place.is_some() {
            return Ok(None);
        }

        // A folder without a backend block need never have been initialised.
        let implied = Place::new("local", &Entries::default(), context.host(), &now.workspace)?;
        match former("its state was in", implied) {
            Some(found) if self.is_left_behind(context, &found.place, now, state)? => {
                Ok(Some(found))
            }
            _ => Ok(None),
        }
    }

    /// Gives a remembered place on a server as much of its login as the two tools have saved.
    fn with_login(&self, context: &Context, place: &Place) -> Place {
        // Terraform saves the settings of the block too.
        let theirs = self
            .terraform
            .as_ref()
            .filter(|it| place_of(it, context, &place.workspace).has_same_backend(place));
        let flags = self.own.backend.as_ref().filter(|it| it.kind == place.kind);
        let mut saved = theirs.map(SavedBackend::entries).unwrap_or_default();
        for (name, value) in flags.map(SavedBackend::entries).unwrap_or_default() {
            saved.insert(name, value);
        }
        place.with_saved_settings(&saved, context.host())
    }

    /// Returns true if the default local state has resources that were not migrated to the present
    /// backend.
    fn is_left_behind(
        &self,
        context: &Context,
        implied: &Place,
        now: &Place,
        state: Option<&StateLocation>,
    ) -> Result<bool, Error> {
        let Some(old) = &implied.tfstate else {
            return Ok(false);
        };
        let has_own_records = context
            .storage
            .has_records_at(&old.state_beside(context.host()))?;
        let has_file = self.terraform.is_none() && file_has_resources(context, implied)?;
        if !has_own_records && !has_file {
            return Ok(false);
        }

        if let Some(state) = state
            && sync_of(&context.storage.open_as_stored(state)?).is_some()
        {
            return Ok(false);
        }
        match &now.tfstate {
            _ if has_own_records => Ok(true),
            Some(new) => Ok(read_tfstate(context, new)?.is_none()),
            None => Ok(false),
        }
    }

    /// Returns the locations in which pravo may have kept the state of a place, the likeliest
    /// first.
    pub(super) fn locations_of(&self, context: &Context, place: &Place) -> Vec<StateLocation> {
        let is_remembered = self
            .own
            .place
            .as_ref()
            .is_some_and(|own| own.has_same_backend(place) && own.workspace == place.workspace);
        let mut locations = Vec::from_iter(self.own.state.clone().filter(|_| is_remembered));

        if let Some(tfstate) = &place.tfstate {
            locations.push(tfstate.state_beside(context.host()));
            locations.extend(tfstate.earlier_state());
        }
        locations.dedup();
        locations
    }

    /// Returns the error for a folder that names another place than before.
    pub(super) fn refusal(
        &self,
        context: &Context,
        former: &FormerPlace,
        now: &Place,
    ) -> Diagnostic {
        let FormerPlace { place, evidence } = former;
        let change = if place.to_string() == now.to_string() {
            let names = Vec::from_iter(place.differences(now)).join(" and ");
            format!("{evidence} {place} with another {names}")
        } else {
            format!("{evidence} {place}, and the folder now names {now}")
        };
        let mut error = Diagnostic::error(format!("the backend has changed: {change}"));

        match self.describe_resources(context, &place.reachable_from(now)) {
            Ok(None) => {}
            Ok(Some(found)) => error.add_cause("", Diagnostic::error(found)),
            Err(problem) => {
                let text = format!("the old state can't be read: {problem}");
                error.add_cause("", Diagnostic::error(text));
            }
        }

        let leave = context.command("init -reconfigure");
        let is_out_of_reach = place.tfstate.is_none() || now.tfstate.is_none();
        let migrate = if is_out_of_reach && self.own.state.is_none() {
            MIGRATION_BY_OPENTOFU.to_owned()
        } else {
            context.command("init -migrate-state")
        };
        error.with_help(format!(
            "run {migrate} to take the state along, or {leave} to leave it where it is; repeat any \
             -backend-config"
        ))
    }

    /// Says which state of a place has resources, if any has.
    fn describe_resources(
        &self,
        context: &Context,
        place: &Place,
    ) -> Result<Option<String>, Error> {
        for location in self.locations_of(context, place) {
            if context.storage.has_records_at(&location)? {
                return Ok(Some(format!("{location} has records")));
            }
        }
        Ok(file_has_resources(context, place)?.then(|| format!("{place} has resources")))
    }

    /// Writes the records of an `init`. If the folder has a block, `backend` is its completed form
    /// and the settings that complete it.
    pub(super) fn save(
        &mut self,
        context: &Context,
        backend: Option<(SavedBackend, SavedBackend)>,
    ) -> Result<(), Error> {
        let path = in_data_directory(context, TERRAFORM_FILE);
        let is_same_place = |one: &SavedBackend, other: &SavedBackend| {
            let [one, other] = [one, other].map(|it| place_of(it, context, "default"));
            one.has_same_backend(&other)
        };
        match (backend, &self.terraform) {
            // Terraform saves types and a checksum that pravo can't make for every backend.
            (Some((new, _)), Some(old)) if is_same_place(&new, old) => {}
            (Some((new, flags)), _) => {
                let file = serde_json::json!({"version": 3, "backend": new});
                write_record(context, &path, &file, Some(&new))?;

                // The old copy of the block must not fill in a setting that is removed later.
                self.own.backend.get_or_insert(flags);
                self.terraform = Some(new);
            }
            (None, Some(_)) => {
                remove(context, &path)?;
                self.terraform = None;
            }
            (None, None) => {}
        }

        self.own.origin = self.origin();
        self.save_own(context)
    }

    fn origin(&self) -> Origin {
        match self.terraform {
            Some(_) => Origin::Init,
            None => Origin::LastUse,
        }
    }

    fn save_own(&self, context: &Context) -> Result<(), Error> {
        let path = in_data_directory(context, OWN_FILE);
        write_record(context, &path, &self.own, self.own.backend.as_ref())
    }
}

impl Folder<'_> {
    /// Fails unless the folder names the place that it was initialised for. One without a backend
    /// block needs no `init`.
    pub(crate) fn check_place(&self, settings: &Settings) -> Result<(), Error> {
        let Some(Backend {
            place, position, ..
        }) = &settings.backend
        else {
            return Ok(());
        };
        if self.options.state_file.is_some() {
            return Ok(());
        }

        let files = InitRecord::read(self)?;
        let error = match files.former_place(self, place, Some(&settings.state))? {
            Some(former) => files.refusal(self, &former, place),
            // A saved plan names its state, and is stale in any other.
            None if self.planned.is_some() => return Ok(()),
            None if position.is_none() || files.terraform.is_some() => return Ok(()),
            None => self.needs_init(),
        };
        Err(Error::Specification(vec![error.at(position.as_ref())]))
    }

    fn needs_init(&self) -> Diagnostic {
        let summary = format!(
            "the backend is not initialised: {} has no record of it",
            self.data_directory()
        );
        Diagnostic::error(summary).with_help(format!(
            "run {} with any -backend-config of this environment, or set TF_DATA_DIR as it was \
             for that",
            self.command("init")
        ))
    }

    /// Notes where the state of a folder is, also for one that no `init` has looked at.
    pub(super) fn remember_place(
        &self,
        backend: &Backend,
        state: &StateLocation,
        dialect: Option<Dialect>,
    ) -> Result<(), Error> {
        let remember = || {
            let mut files = InitRecord::read(self)?;
            let before = json::pretty(&files.own);
            files.own.place = Some(backend.place.clone());
            files.own.state = Some(state.clone());
            files.own.dialect = dialect;
            files.own.origin = files.origin();

            // The JSON forms are compared, because they leave out the credentials.
            let is_unchanged = json::pretty(&files.own) == before;
            if is_unchanged || self.options.state_file.is_some() {
                return Ok(());
            }
            files.save_own(self)
        };

        // Any other state follows its place, and a change of that shows without this record.
        let Some(cause) = remember().err().filter(|_| backend.is_state_named) else {
            return Ok(());
        };
        let error = Diagnostic::error(format!(
            "pravo can't note that the state is {state}, so it would miss a change of that location"
        ));
        let help = format!(
            "make {} writable, or name another directory in TF_DATA_DIR",
            self.data_directory()
        );
        let error = error.with_causes(cause.diagnostics()).with_help(help);
        Err(Error::Failed(vec![error]))
    }
}

/// Writes a record. Only its owner can read one whose settings may hold a secret.
fn write_record(
    context: &Context,
    path: &str,
    record: &impl Serialize,
    settings: Option<&SavedBackend>,
) -> Result<(), Error> {
    let is_private = settings.is_some_and(|it| it.may_hold_secret(context.host()));
    let mode = if is_private { 0o600 } else { 0o666 };
    context.write_input(path, json::pretty(record).as_bytes(), mode)
}

fn remove(context: &Context, path: &str) -> Result<(), Error> {
    fs::remove_file(context.root.join(path))
        .map_err(|error| Error::failed(format!("cannot remove {path}: {error}")))
}

/// Returns true if the state file of a place has resources, or is encrypted and so may have.
fn file_has_resources(context: &Context, place: &Place) -> Result<bool, Error> {
    let Some(tfstate) = &place.tfstate else {
        return Ok(false);
    };
    let bytes = read_tfstate(context, tfstate)?.unwrap_or_default();
    let text = pravo_spec::decode(bytes).text;

    Ok(match TfstateContents::parse(&text) {
        Ok(file) => file.records.values().any(|it| it.mode == Mode::Managed),
        Err(_) => !text.trim().is_empty(),
    })
}

fn in_data_directory(context: &Context, name: &str) -> String {
    format!("{}/{name}", context.data_directory())
}

fn read_file(context: &Context, path: &str) -> Result<Option<BackendFile>, Error> {
    let Some(bytes) = context.read_input(path)? else {
        return Ok(None);
    };
    let damaged = |_| {
        Error::failed(format!(
            "{path} is damaged; run {}",
            context.command("init -reconfigure")
        ))
    };
    let text = pravo_spec::decode(bytes).text;
    serde_json::from_str(&text).map(Some).map_err(damaged)
}
