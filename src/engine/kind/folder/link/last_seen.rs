//! Notices that a local state file was deleted or put back, in a folder that publishes by default.
//!
//! The state alone can't tell. A pipeline may hand on only `pravo.state`, so a missing file is no
//! conflict by itself. But a new environment often begins as a copy of a folder without that file,
//! and would destroy the first one. So a note beside the file says what was last seen there.
//! A copy may lack that note too, so the state also knows the path of its file in git.

use super::compare::read_text;
use super::decide::{self, Age, LocalFile};
use super::take_over::sync_of;
use crate::error::Error;
use crate::invocation::write;
use crate::kind::folder::Folder;
use crate::platform::git::checkout_of;
use crate::tfstate::{FileBehind, version_of};
use pravo_model::hash::sha256_hex;
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{Diagnostic, json};
use pravo_plan::{Action, Change, Plan};
use pravo_spec::terraform::{Backend, Place, Tfstate};
use pravo_store::State;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

const DIRECTORY: &str = ".pravo/tfstate";

/// The last version of a state file that a checkout has seen.
#[derive(Serialize, Deserialize)]
struct LastSeen {
    /// The lineage of pravo's state, and the digest of its last import. The note says nothing about
    /// another state, or about one that has started anew from a file.
    state: (String, String),
    serial: u64,
    sha256: String,
}

impl Folder<'_> {
    /// Compares a file that the state knows with the note. `digest` is `None` if it is missing.
    pub(super) fn look_at_local_file(
        &self,
        place: &Tfstate,
        state: &State,
        digest: Option<&str>,
    ) -> Result<Option<FileBehind>, Error> {
        let Some(sync) = sync_of(state).filter(|it| it.has_seen_file()) else {
            return Ok(None);
        };
        let seen = self.last_seen(place, state)?;
        if seen.as_ref().is_some_and(|it| Some(&*it.sha256) == digest) {
            return Ok(None);
        }

        let version = read_text(self, place, sync)?.as_deref().map(version_of);
        let age = decide::age(LocalFile {
            serial: version.as_ref().map(|it| it.serial),
            seen_here: seen.map(|it| it.serial),
            newest: sync.last_serial(),
            has_other_path: self.has_other_path(place, sync),
        });
        if let Some(version) = version.as_ref().filter(|_| age == Age::Current) {
            self.note_local_file(place, state, version);
        }
        Ok((age != Age::Current).then(|| FileBehind {
            file: place.to_string(),
            state: state.location().to_owned(),
            is_missing: version.is_none(),
            is_set_back: age == Age::SetBack,
        }))
    }

    /// Returns the missing file of a state that does not publish, if its folder was copied or
    /// renamed. People may delete such a file, so only the path in git tells.
    pub(super) fn copy_without_file(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<Option<FileBehind>, Error> {
        let place = backend.place.tfstate.as_ref();
        let place = place.filter(|it| it.is_local() && !backend.is_state_named);
        let Some((place, sync)) = place.zip(sync_of(state)) else {
            return Ok(None);
        };

        let is_copy = sync.has_seen_file()
            && self.has_other_path(place, sync)
            && read_text(self, place, sync)?.is_none()
            && self.storage.has_records(state)?;
        Ok(is_copy.then(|| FileBehind {
            file: place.to_string(),
            state: state.location().to_owned(),
            is_missing: true,
            is_set_back: true,
        }))
    }

    fn has_other_path(&self, place: &Tfstate, sync: &TfstateSync) -> bool {
        let now = || self.path_in_repository(place);
        let before = sync.path_in_repository();
        before.is_some_and(|before| now().is_some_and(|now| now != before))
    }

    /// Returns a local file that was deleted or put back, unless the state has nothing to lose.
    pub(super) fn file_set_back(
        &self,
        place: &Tfstate,
        state: &State,
    ) -> Result<Option<FileBehind>, Error> {
        let Some(sync) = sync_of(state) else {
            return Ok(None);
        };

        let digest = read_text(self, place, sync)?.map(|it| sha256_hex(it.as_bytes()));
        let behind = self.look_at_local_file(place, state, digest.as_deref())?;
        match behind.filter(|it| it.is_set_back) {
            Some(behind) if self.storage.has_records(state)? => Ok(Some(behind)),
            _ => Ok(None),
        }
    }

    /// Notes that the checkout has this version of the file.
    pub(crate) fn note_local_file(&self, place: &Tfstate, state: &State, version: &TfstateVersion) {
        let seen = LastSeen {
            state: identity_of(state),
            serial: version.serial,
            sha256: version.sha256.clone(),
        };

        // Without an `init`, nothing has told git to ignore these files yet.
        let [path, _] = self.notes_of(place);
        let written = write(&path.with_file_name(".gitignore"), b"*\n", 0o644)
            .and_then(|()| write(&path, json::pretty(&seen).as_bytes(), 0o644));
        if let Err(error) = written {
            tracing::warn!(%error, "this checkout will not notice if {place} is put back");
        }
    }

    /// Removes the note of a file that was deleted or put back on purpose.
    pub(crate) fn forget_local_file(&self, place: &Place) {
        let place = place.tfstate.as_ref().filter(|it| it.is_local());
        for path in place.into_iter().flat_map(|it| self.notes_of(it)) {
            std::fs::remove_file(&path).ok();

            // The directory of a workspace can be deleted only if it is empty.
            let directory = path.with_file_name("");
            if std::fs::read_dir(&directory).is_ok_and(|all| all.count() == 1) {
                std::fs::remove_file(directory.join(".gitignore")).ok();
                std::fs::remove_dir(&directory).ok();
                directory.parent().map(std::fs::remove_dir);
            }
        }
    }

    /// Returns the error for a write to a state whose file was set back.
    pub(crate) fn set_back(&self, behind: &FileBehind) -> Diagnostic {
        let summary = format!(
            "{}; pravo changes nothing until you choose a side",
            behind.describe()
        );
        Diagnostic::error(summary).with_help(self.ways_out(behind))
    }

    /// Returns the path of a local file in the git repository around it.
    pub(super) fn path_in_repository(&self, place: &Tfstate) -> Option<String> {
        let path = self.provider_dir.join(&place.path);
        let directory = path.parent()?.canonicalize().ok()?;
        let inside = directory.strip_prefix(checkout_of(&directory)?).ok()?;
        Some(inside.join(path.file_name()?).to_str()?.to_owned())
    }

    /// Fails if a plan creates or destroys anything although the file was set back. Otherwise it
    /// warns of any doubt about the records.
    pub(crate) fn check_against_local_file(
        &self,
        behind: &FileBehind,
        plan: &Plan,
    ) -> Result<(), Error> {
        let destroys = plan.changes.iter().any(Change::destroys);
        let creates = plan
            .changes
            .iter()
            .any(|it| matches!(it.action, Action::Create | Action::Replace));

        if behind.is_set_back && (destroys || creates) {
            return Err(Error::Failed(vec![self.set_back(behind)]));
        }
        if !behind.is_set_back && destroys {
            let FileBehind { file, state, .. } = behind;
            self.warn_once(format!(
                "the records of this plan come from {state}, and not from {file}; if this folder \
                 is a copy for another environment, delete {state} first"
            ));
        }
        self.warn_of_local_file(behind);
        Ok(())
    }

    /// Warns if the file was set back.
    pub(super) fn warn_of_local_file(&self, behind: &FileBehind) {
        if behind.is_set_back {
            self.warn_once(format!(
                "{}, so pravo will change nothing; {}",
                behind.describe(),
                self.ways_out(behind)
            ));
        }
    }

    fn ways_out(&self, behind: &FileBehind) -> String {
        let other = if behind.is_missing {
            "start empty, as in a copy for another environment,"
        } else {
            "go on from the file"
        };
        format!(
            "keep the records with {}, or {other} with {}",
            self.command("state import-tfstate -prefer=pravo"),
            self.command("state import-tfstate -prefer=tfstate")
        )
    }

    fn last_seen(&self, place: &Tfstate, state: &State) -> Result<Option<LastSeen>, Error> {
        let Some(path) = self.notes_of(place).into_iter().find(|it| it.exists()) else {
            return Ok(None);
        };
        let path = path
            .strip_prefix(&self.root)
            .unwrap_or(&path)
            .display()
            .to_string();
        let Some(bytes) = self.read_optional(&path)? else {
            return Ok(None);
        };

        let seen: LastSeen =
            serde_json::from_slice(&bytes).map_err(|_| format!("{path} is damaged; delete it"))?;
        Ok(Some(seen).filter(|it| it.state == identity_of(state)))
    }

    /// Returns the path of the note beside a file, and the one in the root that earlier releases
    /// wrote.
    fn notes_of(&self, place: &Tfstate) -> [PathBuf; 2] {
        let note = |name: &[u8]| format!("{DIRECTORY}/{}.json", sha256_hex(name));
        let file = self.root.join(&place.path);
        let name = file.file_name().unwrap_or_default().as_encoded_bytes();
        [
            file.with_file_name("").join(note(name)),
            self.root.join(note(place.path.as_bytes())),
        ]
    }
}

impl FileBehind {
    pub(super) fn describe(&self) -> String {
        let Self { file, state, .. } = self;
        if self.is_missing {
            format!("{file} is missing or empty, but {state} still has its records")
        } else {
            format!("{file} was replaced by an older version, but {state} has the newer records")
        }
    }
}

fn identity_of(state: &State) -> (String, String) {
    let imported = sync_of(state).map_or("", TfstateSync::imported_digest);
    let lineage = state.lineage().unwrap_or_default();
    (lineage.to_owned(), imported.to_owned())
}
