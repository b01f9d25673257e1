//! Decides if a folder is read as Terraform reads it, or as OpenTofu does.
//!
//! The tool that has made its objects counts. The first of these that has an answer gives it: a
//! saved plan, `$settings.dialect`, the state, what the folder remembers of that, the lock file.
//!
//! The state can be found only by reading the folder. So what merely finds or shows the state
//! reads it in the dialect that this machine knows.

use super::init_record::InitRecord;
use super::link::compare::{EarlyComparison, TfstateStatus, compare};
use super::link::take_over::sync_of;
use super::{Folder, workspace};
use crate::context::EarlyState;
use crate::error::Error;
use crate::parallel;
use crate::tfstate::TfstateContents;
use pravo_actors::plugins::{Lock, Source, TERRAFORM_LOCK_FILE};
use pravo_model::meta::{Dialect, TfstateSync};
use pravo_model::terraform::{TfstateVersion, full_source};
use pravo_spec::Settings;
use pravo_spec::terraform::SETTINGS_FILE;

/// The providers in Terraform's lock file.
#[derive(Default)]
struct Locked {
    sources: Vec<String>,
    /// True if OpenTofu has written the file. It then has the other registry only for a provider
    /// whose source names that host.
    is_of_opentofu: bool,
}

impl Folder<'_> {
    /// Asks the state for the dialect of a folder. [`Folder::dialect`] has the answer afterwards.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub(crate) fn find_dialect(&self) -> Result<(), Error> {
        let known = &self.folder_facts.dialect;
        if self.folder_facts.release.get().is_some()
            || self.planned.is_some() && self.snapshot.is_none()
        {
            return Ok(());
        }

        let found = self.dialect_of_state(&self.settings()?)?;
        if self.given_dialect().is_none() {
            let dialect = found.unwrap_or_else(|| self.dialect());
            known.get_or_init(|| dialect);
        }
        Ok(())
    }

    /// Returns the dialect of a folder, as far as it is known.
    pub(super) fn dialect(&self) -> Dialect {
        let remembered = || InitRecord::read(self).ok()?.own.dialect;
        self.given_dialect()
            .or_else(|| self.folder_facts.dialect.get().copied())
            .or_else(remembered)
            .or_else(|| {
                let locked = self.locked();
                locked.dialect_of(locked.sources.iter())
            })
            .unwrap_or_default()
    }

    /// Returns the minor release whose results the folder follows, if that is a recent one.
    pub(super) fn release(&self) -> Option<u32> {
        match &self.planned {
            Some(planned) => planned.release,
            None => *self.folder_facts.release.get()?,
        }
    }

    /// Returns the written settings. Whatever loads the folder reports their errors.
    pub(crate) fn written_settings(&self) -> Option<&Settings> {
        self.folder_facts
            .settings
            .get_or_init(|| self.read_settings())
            .as_ref()
    }

    fn read_settings(&self) -> Option<Settings> {
        let workspace = workspace::of(self).ok()?;
        pravo_spec::terraform::written_settings(&self.load_options(), self.host(), &workspace).ok()
    }

    /// Finds the dialect of another commit whose settings name none, although this commit's do.
    pub(crate) fn find_default_dialect(&self) {
        let of_state = || self.dialect_of_state(&self.settings().ok()?).ok()?;
        self.folder_facts
            .dialect
            .get_or_init(|| of_state().unwrap_or_default());
    }

    /// Returns the file in which the folder has its settings, or should get them.
    pub(crate) fn settings_file(&self) -> &'static str {
        self.written_settings()
            .map_or(SETTINGS_FILE, Settings::file)
    }

    /// Says how each workspace gets a state of its own.
    pub(super) fn advice_for_workspaces(&self) -> String {
        let file = self.settings_file();
        let name = if file == SETTINGS_FILE {
            "${terraform.workspace}"
        } else {
            "a field with @tag(workspace)"
        };
        format!("in {file}, name the state after {name}")
    }

    /// Returns true if the settings have `publish_tfstate`.
    pub(crate) fn asks_to_publish(&self) -> bool {
        self.publish_setting() == Some(true)
    }

    pub(crate) fn publish_setting(&self) -> Option<bool> {
        self.written_settings()?.publish_tfstate
    }

    /// Notes in a state file that is about to be imported which tool has written it.
    pub(crate) fn decide_dialect(&self, file: &mut TfstateContents) {
        file.dialect = self.locked().dialect_of(file.providers.iter());

        let minor = file
            .release
            .strip_prefix("1.")
            .and_then(|it| it.split('.').next()?.parse().ok());
        file.version.release =
            minor.filter(|it| pravo_terraform::Rules::differ_in(file.dialect, *it));
    }

    pub(super) fn given_dialect(&self) -> Option<Dialect> {
        match &self.planned {
            _ if self.snapshot.is_some() => self.read_settings()?.dialect,
            Some(planned) => Some(planned.dialect),
            None => self.written_settings()?.dialect,
        }
    }

    /// Also notes the release.
    fn dialect_of_state(&self, settings: &Settings) -> Result<Option<Dialect>, Error> {
        let state = self.storage.peek(&settings.state)?;
        let sync = state
            .as_ref()
            .and_then(sync_of)
            .cloned()
            .unwrap_or_default();
        let tfstate = settings
            .backend
            .as_ref()
            .and_then(|it| it.place.tfstate.as_ref())
            .filter(|it| it.has_valid_workspace());

        // A file that is about to be taken over takes precedence over the sync record.
        let mut dialect = self.recorded_dialect(&sync);
        let mut release = sync.imported().and_then(|it| it.release);
        let mut is_only_state = false;
        if let Some(tfstate) = tfstate.filter(|_| !sync.has_unexported_changes()) {
            // Opening the state reports a second one.
            let backend = settings.backend.as_ref().filter(|_| state.is_some());
            let is_only =
                || backend.is_some_and(|it| self.refuse_second_state(it, &settings.state).is_ok());
            let status;
            (is_only_state, status) = parallel::join(is_only, || compare(self, tfstate, &sync));
            let status = status?;
            if let TfstateStatus::New(file) = &status
                && sync.is_superseded_by(&file.version)
            {
                dialect = file.dialect.or(dialect);
                release = file.version.release;
            }
            let place = tfstate.to_string();
            EarlyComparison {
                place,
                sync,
                status,
            }
            .keep(self);
        }
        if let Ok(mut early) = self.folder_facts.early_state.lock() {
            *early = state.map(|state| EarlyState {
                location: settings.state.clone(),
                state,
                is_only_state,
            });
        }
        self.folder_facts.release.get_or_init(|| release);
        Ok(dialect)
    }

    /// Returns what the search for the dialect has read of the state, once.
    pub(crate) fn take_early_state(&self) -> Option<EarlyState> {
        self.folder_facts.early_state.lock().ok()?.take()
    }

    /// Returns the tool that wrote the state file which was taken over, if its providers show that.
    pub(super) fn dialect_of_tfstate(&self, sync: &TfstateSync) -> Option<Dialect> {
        let version = sync.imported()?;
        self.locked().dialect_of(version.sources.values())
    }

    /// Lets an exported file name Terraform's registry for each provider that a folder of
    /// OpenTofu's takes from there. OpenTofu would otherwise look for it in its own.
    pub(crate) fn add_written_hosts(&self, version: &mut TfstateVersion) {
        let locked = self.locked();
        for source in locked
            .sources
            .iter()
            .filter(|it| locked.is_named_in_text(it))
        {
            version
                .sources
                .entry(full_source(source))
                .or_insert_with(|| source.clone());
        }
    }

    /// Keeps a provider from Terraform's registry, which the text has asked for, from making a
    /// folder of OpenTofu's look like one of Terraform's. A `removed` block would then destroy.
    pub(super) fn name_dialect_in_lock_file(&self, installed: &Source) -> Result<(), Error> {
        let locked = self.locked();
        let is_misleading = self.dialect() == Dialect::OpenTofu
            && installed.host == Dialect::Terraform.registry()
            && locked.sources.contains(&installed.to_string())
            && !locked.is_of_opentofu;
        if !is_misleading {
            return Ok(());
        }

        let old =
            pravo_spec::decode(self.read_input(TERRAFORM_LOCK_FILE)?.unwrap_or_default()).text;
        let text = format!("# This file is shared with \"tofu init\".\n{old}");
        self.write_input(TERRAFORM_LOCK_FILE, text.as_bytes(), 0o666)
    }

    /// `pravo init` reports the errors of the lock file.
    fn locked(&self) -> Locked {
        let bytes = self.read_input(TERRAFORM_LOCK_FILE).ok().flatten();
        let text = pravo_spec::decode(bytes.unwrap_or_default()).text;
        let lock = Lock::parse(&text).unwrap_or_default();
        Locked {
            sources: lock.sources().map(ToString::to_string).collect(),
            is_of_opentofu: text
                .lines()
                .next()
                .is_some_and(|it| it.contains("tofu init")),
        }
    }
}

impl Locked {
    fn is_named_in_text(&self, source: &String) -> bool {
        self.is_of_opentofu
            && source.starts_with(Dialect::Terraform.registry())
            && self.sources.contains(source)
    }

    fn dialect_of<'a>(&self, sources: impl Iterator<Item = &'a String> + Clone) -> Option<Dialect> {
        if sources.clone().any(|it| self.is_named_in_text(it)) {
            return Some(Dialect::OpenTofu);
        }
        Dialect::of_sources(sources.map(String::as_str))
    }
}

impl Folder<'_> {
    /// Warns if the release that wrote a state file gets other bytes from `base64gzip`.
    pub(super) fn warn_of_later_gzip(&self, file: &TfstateContents) {
        let parse = pravo_actors::plugins::Version::parse;
        if file.dialect != Some(Dialect::Terraform)
            && parse(&file.release) >= parse("1.13.0-alpha1")
            && super::init::with_installed_modules(self).is_ok_and(|it| it.may_call("base64gzip"))
        {
            self.warn_once(format!(
                "OpenTofu {} has written this state, and pravo's base64gzip gives the bytes of \
                 releases before 1.13; an argument that contains its result stays as it is, but a \
                 hash of that result changes",
                file.release
            ));
        }
    }
}
