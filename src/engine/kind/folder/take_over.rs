//! Takes over Terraform's state of a folder when that is due.
//!
//! Trying pravo costs nothing: until a command has to write, the state file is imported into
//! memory. From then on each command compares the file with the version that was imported. If it
//! has changed, it is imported again, unless pravo has changed something too.

use super::Folder;
use super::compare::{
    Comparison, compare, conflict, missing, needs_file, read_if_changed, read_named,
};
use super::digest::DigestItem;
use super::initialised::Initialised;
use crate::backend::lock::refuse_if_locked;
use crate::context::StateEdit;
use crate::error::Error;
use crate::kind::{Access, Opened, Variables};
use crate::tfstate::Whole;
use pravo_model::hash::sha256_hex;
use pravo_model::meta::{Dialect, TakeOver};
use pravo_model::terraform::Stamp;
use pravo_model::{Address, Commands, Diagnostic, Mode, Severity, StateLocation};
use pravo_spec::terraform::{Backend, Place};
use pravo_spec::{Declarations, Settings};
use pravo_store::{Locker, MemoryStore, State};
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

/// The side that wins when both pravo's state and the state file have changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prefer {
    /// The file replaces all records.
    Tfstate,
    /// The records stay, and this version of the file is ignored.
    Pravo,
}

impl Folder<'_> {
    /// Returns the state that an operation uses in place of the `stored` one. `declared` spares an
    /// import most edges between large blocks.
    pub(crate) fn take_over_if_due(
        &self,
        stored: Opened,
        backend: &Backend,
        settings: &Settings,
        access: Access,
        declared: Option<&Declarations>,
    ) -> Result<Opened, Error> {
        if backend.is_published && access != Access::Look {
            self.refuse_to_publish(backend, &stored.state)?;
        }
        if let Some(link) = link(&stored.state).filter(|_| access == Access::Write) {
            self.settle_in(backend, &settings.state, self.dialect_of_link(link));
        }

        let due = self.due_import(backend, settings, &stored.state, access);
        if !matches!(due, Ok(None)) && self.has_new_link(&stored.state)? {
            return self.open_root(settings, access, declared);
        }

        let mut file = match due {
            Err(Error::Stale(reasons)) if access == Access::Look => {
                for mut reason in reasons {
                    reason.severity = Severity::Warning;
                    self.report(reason);
                }
                return Ok(stored);
            }
            Err(Error::Stale(reasons)) => return Err(Error::Failed(reasons)),
            other => other?,
        };
        let is_only_read = matches!(access, Access::Look | Access::Export);
        if declared.is_some() && !is_only_read && self.planned.is_none() {
            self.refuse_missing_variables(
                backend,
                &link(&stored.state).cloned().unwrap_or_default(),
            )?;
        }
        if file.is_none() && (link(&stored.state).is_some() || is_only_read) {
            return Ok(stored);
        }
        if let Some(file) = &mut file {
            tracing::debug!(file = %name_of(backend), serial = file.stamp.serial, "importing Terraform's state");
            if declared.is_some() {
                self.warn_of_later_gzip(file);
            }
            let edges = edges(declared);
            file.link(&edges);
            if link(&stored.state).is_some() {
                self.carry_over(backend, file, &stored.state, &edges)?;
            }
        }

        if access != Access::Write {
            return Ok(Opened {
                state: self.in_memory(file.as_ref())?,
                seal: None,
                is_temporary: true,
            });
        }

        self.require_seal(
            backend,
            &stored.state,
            file.as_ref().is_some_and(|it| it.is_encrypted),
        )?;
        if link(&stored.state).is_none() {
            self.require_choice_to_publish(backend, settings)?;
        }
        if file.is_some() {
            self.admit(StateEdit::TakeOver)?;
        }
        let locker = self.claim(backend, stored.state)?;
        if let Some(file) = file {
            let is_due = |link: &TakeOver| {
                !link.knows(&file.stamp.sha256) && link.is_superseded_by(&file.stamp)
            };
            if self.wait(locker.import_tfstate(file.contents(), is_due))? {
                let fate = if backend.is_published {
                    "is kept up to date"
                } else {
                    "stays as it is"
                };
                self.warn(&format!(
                    "pravo has taken over {} into {}; the file {fate}",
                    name_of(backend),
                    settings.state
                ));
            }
        }
        self.open_root(settings, access, declared)
    }

    /// Reads the pulled copy that `-state` names into memory, for a plan that is not kept.
    pub(crate) fn open_copy(
        &self,
        backend: &Backend,
        declared: &Declarations,
    ) -> Result<Opened, Error> {
        let name = name_of(backend);
        let place = backend.place.tfstate.as_ref();
        let file = place
            .map(|it| read_if_changed(self, it, &TakeOver::default()))
            .transpose()?;
        let mut file = file.flatten().ok_or_else(|| {
            format!("-state: {name} is missing or empty; write it with \"tofu state pull\"")
        })?;

        self.warn_once(format!(
            "this plan is of the copy {name}, and lacks any later change in the backend"
        ));
        file.link(&edges(Some(declared)));
        Ok(Opened {
            state: self.in_memory(Some(&file))?,
            seal: None,
            is_temporary: true,
        })
    }

    /// Returns the state file if it has to be imported. [`Error::Stale`] says that the state does
    /// not fit it.
    fn due_import(
        &self,
        backend: &Backend,
        settings: &Settings,
        state: &State,
        access: Access,
    ) -> Result<Option<Whole>, Error> {
        let link = self.checked_link(backend, state)?;
        if link.workspace.is_empty() {
            self.refuse_state_left_behind(&backend.place, &settings.state)?;
        }

        self.refuse_second_state(backend, &settings.state)?;

        let Some(place) = &backend.place.tfstate else {
            if link.has_finished_import() {
                return Ok(None);
            }
            return Err(Error::failed(format!(
                "pravo can't read the backend {}; give a pulled copy of its state to {}",
                backend.place.kind,
                self.command("state import-tfstate")
            )));
        };
        let check_digest = || match DigestItem::of(self, place)? {
            Some(item) if access != Access::Look => item.refuse_other_file(),
            _ => Ok(()),
        };
        let file = match compare(self, place, &link)? {
            Comparison::New(file) => *file,
            Comparison::Missing if needs_file(backend, place, &link) => {
                return Err(Error::Stale(vec![missing(place, &self.commands())]));
            }
            Comparison::Missing if link.tfstate.is_none() && !link.has_changes => {
                return check_digest().map(|()| None);
            }
            Comparison::Missing | Comparison::Known => return Ok(None),
        };

        if !file.is_encrypted {
            self.refuse_clear_file(backend, place)?;
        }

        // Nobody has signed the file, so it replaces sealed records only if somebody asks for that.
        if link.is_superseded_by(&file.stamp)
            && !(state.is_sealed() && self.storage.has_records(state)?)
        {
            if access != Access::Look {
                refuse_if_locked(&self.storage, Some(place), Some(state))?;
            }
            return check_digest().map(|()| Some(file));
        }
        Err(Error::Stale(vec![conflict(
            &place.to_string(),
            &file,
            &self.wait(state.records())?,
            &self.commands(),
        )]))
    }

    /// Returns the link that a state has now.
    pub(crate) fn present_link(&self, state: &State) -> Result<TakeOver, Error> {
        Ok(link(&self.reopen(state)?).cloned().unwrap_or_default())
    }

    /// Reads the metadata of a state once more.
    pub(crate) fn reopen(&self, state: &State) -> Result<State, Error> {
        self.wait(State::open_read(Arc::clone(state.objects())))
    }

    /// Returns true if another job has imported or published a file since a state was opened.
    fn has_new_link(&self, state: &State) -> Result<bool, Error> {
        let opened = link(state).cloned().unwrap_or_default();
        Ok(!self.present_link(state)?.has_seen_same_files(&opened))
    }

    /// Prepares a file for replacing the records of a state. Nothing proves that Terraform has
    /// dropped an object on purpose, so those are named.
    fn carry_over(
        &self,
        backend: &Backend,
        file: &mut Whole,
        state: &State,
        declared: &HashMap<Address, Vec<Address>>,
    ) -> Result<(), Error> {
        let records = self.wait(state.records())?;
        file.keep_protections(&records);
        file.keep_unchanged(&records, declared);

        let dropped = records.values().filter(|it| {
            it.mode == Mode::Managed
                && !it.extras.is_planned_import
                && !file.records.contains_key(&it.addr)
        });
        let names = Vec::from_iter(dropped.map(|it| it.terraform_address()));
        if !names.is_empty() && link(state).is_some_and(|it| it.has_changes) {
            self.warn_once(format!(
                "{} has changed since pravo's last apply, and no longer has {}",
                name_of(backend),
                pravo_plan::some_of(&Vec::from_iter(names.iter().map(String::as_str)))
            ));
        }
        Ok(())
    }

    /// Fails if pravo has the records of a place in another location than `empty`, as it has after
    /// an edit of `$settings.state`.
    fn refuse_state_left_behind(&self, place: &Place, empty: &StateLocation) -> Result<(), Error> {
        for location in Initialised::read(self)?.locations_of(self, place) {
            if location.full_name() == empty.full_name() {
                continue;
            }
            match self.has_records_at(&location) {
                Ok(false) => {}
                Ok(true) => {
                    let error = Diagnostic::error(format!(
                        "{empty} is empty, and {location} has the records of {place}"
                    ));
                    let help = format!(
                        "run {} to copy them, with any -backend-config",
                        self.command("init -migrate-state")
                    );
                    return Err(Error::Stale(vec![error.with_help(help)]));
                }
                Err(error) => self.warn_once(format!(
                    "pravo can't tell if {location} has records of this folder: {error}"
                )),
            }
        }
        Ok(())
    }

    /// Returns the link of a state, after checking that the state belongs to this place.
    fn checked_link(&self, backend: &Backend, state: &State) -> Result<TakeOver, Error> {
        let location = state.location();
        if link(state).is_some() {
            self.require_seal(backend, state, false)?;
        }

        // A state beside the file belongs to it by lying there, also after both were moved.
        let place = &backend.place;
        let is_other_place = |digest: &String| backend.is_state_named && *digest != place.digest();
        match link(state) {
            Some(link) if link.workspace != place.workspace => Err(Error::failed(format!(
                "{location} is the state of the workspace {}; {}",
                link.workspace,
                self.advice_for_workspaces()
            ))),
            Some(link) if link.place.as_ref().is_some_and(is_other_place) => Err(
                belongs_elsewhere(location, backend, self.settings_file(), &self.commands()),
            ),
            Some(link) => Ok(link.clone()),
            None if self.is_of_cue(state)? => Err(Error::stale(format!(
                "{location} belongs to a root in CUE, as \"pravo adopt\" makes one; put its \
                     .cue files back"
            ))),
            None => {
                self.require_cloud_workspace(place)?;
                Ok(TakeOver::default())
            }
        }
    }

    /// Returns true if a state without a link has records. Another command may just be taking it
    /// over, so the link is looked for once more.
    pub(super) fn is_of_cue(&self, state: &State) -> Result<bool, Error> {
        if state.meta().is_none() || !self.storage.has_records(state)? {
            return Ok(false);
        }
        Ok(link(&self.reopen(state)?).is_none())
    }

    /// Returns a state in memory with the contents of a file, and the link to it.
    pub(crate) fn in_memory(&self, file: Option<&Whole>) -> Result<State, Error> {
        let objects = Arc::new(MemoryStore::new());
        let open = || self.wait(State::open_write(objects.clone(), &*self.clock()));
        if let Some(file) = file {
            self.wait(
                self.locker(open()?)
                    .import_tfstate(file.contents(), |_| true),
            )?;
        }
        open()
    }

    /// Creates a state if needed, and marks it as that of a place.
    pub(super) fn claim(&self, backend: &Backend, state: State) -> Result<Locker, Error> {
        self.require_named_state(backend)?;

        let locker = self.storage.writer(state)?;
        self.wait(locker.state().change_link(|link| {
            let is_new = link.workspace.is_empty();
            link.workspace.clone_from(&backend.place.workspace);
            link.place = Some(backend.place.digest());
            is_new
        }))?;
        Ok(locker)
    }

    /// Lets the folder remember where its state is, and keeps that state out of Terraform's reach.
    fn settle_in(&self, backend: &Backend, location: &StateLocation, dialect: Option<Dialect>) {
        self.remember_place(&backend.place, location, dialect);
        self.shelter_state(backend);
    }

    /// Gives the link of a state the digest of its place, if an earlier release left that out or
    /// the state was moved by hand. A state that lies elsewhere also leaves its pointer. The link
    /// learns whether that place is kept current.
    pub(crate) fn note_place(&self, backend: &Backend, state: &State) -> Result<(), Error> {
        if backend.is_state_named {
            self.leave_pointer(backend, self.present_link(state)?.has_changes)?;
        }

        let digest = Some(backend.place.digest());
        let setting = self.publish_setting();
        if link(state).is_some_and(|link| link.place != digest || setting == Some(!link.publishes))
        {
            self.wait(state.change_link(|link| {
                link.place.clone_from(&digest);
                link.publishes = setting.unwrap_or(link.publishes);
                true
            }))?;
        }
        Ok(())
    }

    /// Takes over a state file on request: that of the backend, or the copy at `path`. Returns its
    /// number of records.
    pub(crate) fn take_over_by_hand(
        &self,
        settings: &Settings,
        backend: &Backend,
        path: Option<&Path>,
        prefer: Option<Prefer>,
        dry_run: bool,
    ) -> Result<usize, Error> {
        let state = self.storage.open(&settings.state)?;
        let link = self.checked_link(backend, &state)?;

        self.refuse_second_state(backend, &settings.state)
            .map_err(|it| Error::Failed(it.diagnostics().to_vec()))?;
        let mut file = match read_named(self, backend, path)? {
            Some(file) => file,
            None if prefer.is_some()
                && backend
                    .place
                    .tfstate
                    .as_ref()
                    .is_some_and(|it| needs_file(backend, it, &link)) =>
            {
                no_file(&state, &link)
            }
            None => {
                return Err(Error::failed(
                    "pravo finds no state file in the backend; name a copy of it",
                ));
            }
        };
        self.require_seal(backend, &state, file.is_encrypted)?;
        if prefer.is_none() && !link.is_superseded_by(&file.stamp) {
            return Err(Error::Failed(vec![conflict(
                "the state file",
                &file,
                &self.wait(state.records())?,
                &self.commands(),
            )]));
        }
        if dry_run {
            return Ok(file.records.len());
        }

        if path.is_none() && link.workspace.is_empty() {
            self.require_choice_to_publish(backend, settings)?;
        }
        self.admit(StateEdit::ImportTfstate)?;
        // A team that leaves a server may have locked it for good.
        let place = backend.place.tfstate.as_ref();
        refuse_if_locked(
            &self.storage,
            place.filter(|it| it.server.is_none() || path.is_none()),
            Some(&state),
        )?;
        let locker = self.claim(backend, state)?;
        if prefer == Some(Prefer::Pravo) {
            self.wait(locker.state().change_link(|link| {
                link.pass_over(&file.stamp);
                link.may_lack_file = file.is_from_elsewhere;
                link.dialect = self.dialect_of_link(link).or(file.dialect);
                true
            }))?;
        } else {
            // While there is a conflict, no apply can finish the work of a killed one.
            self.storage
                .refuse_during_apply(locker.state(), "state unlock -stale")?;
            file.link(&edges(
                self.load_any(Variables::MayBeUnknown)
                    .ok()
                    .map(|it| it.declarations())
                    .as_ref(),
            ));
            file.keep_protections(&self.wait(locker.state().records())?);
            self.wait(locker.import_tfstate(file.contents(), |_| true))?;
        }
        self.settle_in(backend, &settings.state, file.dialect.or(link.dialect));
        Ok(file.records.len())
    }
}

/// Returns the empty state that a missing file stands for.
fn no_file(state: &State, link: &TakeOver) -> Whole {
    let mut file = Whole::default();
    file.stamp = last_version(state);
    file.stamp.sha256 = sha256_hex(&[]);
    file.dialect = link.dialect;
    file.is_from_elsewhere = true;
    file
}

/// Returns the newest version of the state file that a folder's state has imported or published.
/// Without any, it has the lineage of the state and the serial number 0.
pub(crate) fn last_version(state: &State) -> Stamp {
    let imported = link(state).and_then(|it| it.tfstate.clone());
    let mut stamp = imported.unwrap_or_else(|| Stamp {
        lineage: state.lineage().unwrap_or_default().to_owned(),
        ..Stamp::default()
    });
    stamp.serial = link(state).map_or(0, TakeOver::last_serial);
    stamp
}

fn belongs_elsewhere(location: &str, backend: &Backend, file: &str, commands: &Commands) -> Error {
    let error = Diagnostic::error(format!(
        "{location} belongs to another place than {}",
        name_of(backend)
    ));
    let help = format!(
        "give each environment its own state in {file}; if the state has \
         moved, run {} for the old place, and then {} for the new one",
        commands.quote("init -reconfigure"),
        commands.quote("init -migrate-state")
    );
    Error::Failed(vec![error.with_help(help)])
}

pub(crate) fn link(state: &State) -> Option<&TakeOver> {
    state.meta()?.terraform.as_ref()
}

pub(super) fn name_of(backend: &Backend) -> String {
    match &backend.place.tfstate {
        Some(tfstate) => tfstate.to_string(),
        None => format!("the state in {}", backend.place),
    }
}

pub(crate) fn edges(declared: Option<&Declarations>) -> HashMap<Address, Vec<Address>> {
    let Some(declared) = declared else {
        return HashMap::new();
    };
    declared
        .nodes
        .iter()
        .enumerate()
        .map(|(index, node)| (node.address.clone(), declared.dependencies_at(index)))
        .collect()
}
