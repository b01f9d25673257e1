//! The backend that a folder was initialised for, by pravo and by Terraform.
//!
//! Each tool keeps a file in the data directory. Every command compares the place that the folder
//! names now with both files, so that a changed backend is never taken for an empty state.
//!
//! Read next: `switch.rs`, which lets `init` change the place.

use super::Folder;
use super::stored_file::read_tfstate;
use super::take_over::sync_of;
use crate::context::Context;
use crate::error::Error;
use crate::tfstate::TfstateContents;
use pravo_model::meta::Dialect;
use pravo_model::{Data, Diagnostic, Entries, Mode, StateLocation, json};
use pravo_spec::Settings;
use pravo_spec::terraform::{Backend, Completion, Place};
use serde::{Deserialize, Serialize};
use std::fs;

/// pravo's file in the data directory.
const OWN_FILE: &str = "pravo-backend.json";

/// Terraform's file in the data directory.
const TERRAFORM_FILE: &str = "terraform.tfstate";

/// The one file that `3e36180` kept for all data directories. It has no place.
const EARLIER_FILE: &str = ".pravo/backend.json";

/// The content of pravo's file. Terraform's has `backend` in the same form.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct BackendFile {
    /// The values of `-backend-config`. Without them, Terraform's settings complete the block.
    pub(super) backend: Option<SavedSettings>,
    /// The place, unless the block was incomplete.
    pub(super) place: Option<Place>,
    /// The location of pravo's state at the last write, in the workspace of `place`.
    pub(super) state: Option<StateLocation>,
    /// The dialect that this state had, for the commands that do not open it.
    pub(super) dialect: Option<Dialect>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct SavedSettings {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) config: serde_json::Map<String, serde_json::Value>,
}

/// The files of both tools.
#[derive(Clone, Default)]
pub(super) struct InitRecord {
    pub(super) own: BackendFile,
    /// True if `own` is the file of an earlier release.
    pub(super) is_earlier: bool,
    pub(super) terraform: Option<SavedSettings>,
}

/// A place that the folder named before.
pub(super) struct FormerPlace {
    pub(super) place: Place,
    /// The start of the message that says where the old place was found.
    evidence: &'static str,
}

impl SavedSettings {
    fn entries(&self) -> Entries {
        let values = self.config.iter().map(|(name, value)| {
            let data = json::from_plain(value).unwrap_or(Data::Unknown);
            (name.as_str(), data)
        });
        values.collect()
    }

    /// Returns the place that these settings name by themselves.
    fn place(&self, context: &Context, workspace: &str) -> Place {
        Place::new(&self.kind, &self.entries(), context.host(), workspace)
            .unwrap_or_else(|_| Place::unknown(&self.kind))
    }
}

impl InitRecord {
    pub(super) fn read(context: &Context) -> Result<Self, Error> {
        let mut files = Self {
            terraform: Self::read_terraform(context)?,
            ..Self::default()
        };
        if let Some(own) = read_file(context, &in_data_directory(context, OWN_FILE))? {
            files.own = own;
        } else if let Some(earlier) = read_file(context, EARLIER_FILE)? {
            files.own = earlier;
            files.is_earlier = true;
        }
        Ok(files)
    }

    pub(super) fn read_terraform(context: &Context) -> Result<Option<SavedSettings>, Error> {
        let file = read_file(context, &in_data_directory(context, TERRAFORM_FILE))?;
        Ok(file.and_then(|it| it.backend))
    }

    /// Returns the settings that pravo's `init` was given, or else those of Terraform's.
    pub(super) fn completion(&self) -> Option<Completion> {
        let saved = self.own.backend.as_ref().or(self.terraform.as_ref())?;
        Some(Completion {
            kind: saved.kind.clone(),
            settings: saved.entries(),
            overrides: self.own.backend.is_some(),
        })
    }

    /// Returns true if the file of an earlier release may belong to another data directory.
    pub(super) fn is_doubtful(&self, context: &Context) -> bool {
        self.is_earlier && context.platform.variable("TF_DATA_DIR").is_some()
    }

    /// Returns the place that Terraform was initialised for, if it is another one than `now`.
    pub(super) fn other_place_of_terraform(&self, context: &Context, now: &Place) -> Option<Place> {
        let theirs = self.terraform.as_ref()?.place(context, &now.workspace);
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
        let own = own.or_else(|| Some(flags?.place(context, &now.workspace)));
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
            .filter(|it| it.place(context, &place.workspace).has_same_backend(place));
        let flags = self.own.backend.as_ref().filter(|it| it.kind == place.kind);
        let mut saved = theirs.map(SavedSettings::entries).unwrap_or_default();
        for (name, value) in flags.map(SavedSettings::entries).unwrap_or_default() {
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
        let has_own_records =
            Folder::of(context).has_records_at(&old.state_beside(context.host()))?;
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
        error.with_help(format!(
            "run {} to take the state along, or {} to leave it where it is; repeat any \
                 -backend-config",
            context.command("init -migrate-state"),
            context.command("init -reconfigure")
        ))
    }

    /// Says which state of a place has resources, if any has.
    fn describe_resources(
        &self,
        context: &Context,
        place: &Place,
    ) -> Result<Option<String>, Error> {
        for location in self.locations_of(context, place) {
            if Folder::of(context).has_records_at(&location)? {
                return Ok(Some(format!("{location} has records")));
            }
        }
        Ok(file_has_resources(context, place)?.then(|| format!("{place} has resources")))
    }

    /// Writes pravo's file.
    pub(super) fn save(&self, context: &Context) -> Result<(), Error> {
        let path = in_data_directory(context, OWN_FILE);
        context.write_input(&path, json::pretty(&self.own).as_bytes(), 0o600)
    }
}

impl Folder<'_> {
    /// Fails if a folder names another place than the one that it was initialised for.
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
        if files.is_doubtful(self) {
            self.warn_once(format!(
                "{EARLIER_FILE} names {place} for every TF_DATA_DIR; run {} once for each",
                self.command("init -backend-config")
            ));
        }
        match files.former_place(self, place, Some(&settings.state))? {
            None => Ok(()),
            Some(former) => {
                let error = files.refusal(self, &former, place).at(position.as_ref());
                Err(Error::Specification(vec![error]))
            }
        }
    }

    /// Notes where the state of a folder is, also for one that no `init` has looked at.
    pub(super) fn remember_place(
        &self,
        place: &Place,
        state: &StateLocation,
        dialect: Option<Dialect>,
    ) {
        let remember = || {
            let mut files = InitRecord::read(self)?;
            let before = json::pretty(&files.own);
            files.own.place = Some(place.clone());
            files.own.state = Some(state.clone());
            files.own.dialect = dialect;

            // The JSON forms are compared, because they leave out the credentials.
            let is_unchanged = json::pretty(&files.own) == before;
            if is_unchanged || files.is_doubtful(self) || self.options.state_file.is_some() {
                return Ok(());
            }
            files.save(self)
        };
        if let Err(error) = remember() {
            self.warn_once(format!("a change of the backend may go unnoticed: {error}"));
        }
    }

    /// Returns true if a state has records. It need not be possible to open its seal.
    pub(super) fn has_records_at(&self, location: &StateLocation) -> Result<bool, Error> {
        let state = self.storage.open_as_stored(location)?;
        Ok(state.meta().is_some() && self.storage.has_records(&state)?)
    }
}

/// Removes the file of an earlier release, once pravo's own has taken its place.
pub(super) fn remove_earlier_file(context: &Context) -> Result<(), Error> {
    fs::remove_file(context.root.join(EARLIER_FILE))
        .map_err(|error| Error::failed(format!("cannot remove {EARLIER_FILE}: {error}")))
}

/// Renames Terraform's backend file, so that Terraform asks for an `init` too. Returns the new
/// path.
pub(super) fn set_terraform_file_aside(context: &Context) -> Result<String, Error> {
    let path = in_data_directory(context, TERRAFORM_FILE);
    let aside = format!("{path}.before-pravo");
    fs::rename(context.root.join(&path), context.root.join(&aside))
        .map_err(|error| Error::failed(format!("cannot move {path} to {aside}: {error}")))?;
    Ok(aside)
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
