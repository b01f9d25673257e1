//! Reads the state of a folder that an earlier build has applied.
//!
//! Those builds recorded no dialect, and read every folder as OpenTofu does. They also ignored the
//! workspace that a `cloud` block names. Both stay for their states, whose objects might otherwise
//! be replaced.

use super::Folder;
use super::link::take_over::sync_of;
use crate::context::Context;
use pravo_model::meta::{Dialect, TfstateSync};
use pravo_spec::terraform::written_settings;

impl Folder<'_> {
    /// Returns the dialect in which the objects of a state were made.
    pub(super) fn recorded_dialect(&self, sync: &TfstateSync) -> Option<Dialect> {
        match sync.dialect() {
            None if sync.has_changes() => Some(Dialect::OpenTofu),
            None => self.dialect_of_tfstate(sync),
            recorded => recorded,
        }
    }

    /// Returns true, and warns, if the selected workspace has a state although the `cloud` block
    /// names another.
    pub(super) fn keeps_workspace(&self, selected: &str, named: &str) -> bool {
        let has_state = self.has_state_of(selected);
        if has_state {
            self.warn_once(format!(
                "terraform.workspace stays {selected:?}, as an earlier release had it for this \
                 state, although the cloud block names {named:?}"
            ));
        }
        has_state
    }

    /// Whatever opens the state reports its errors.
    fn has_state_of(&self, workspace: &str) -> bool {
        let settings = written_settings(&self.load_options(), self.host(), workspace).ok();
        let state = settings.and_then(|it| self.storage.open_as_stored(&it.state).ok());
        state.is_some_and(|it| sync_of(&it).is_some_and(|sync| sync.workspace() == workspace))
    }
}

/// Returns the tool that an export of a folder's state is for. A folder of Terraform's may have
/// been applied in the other dialect, so its file counts here too.
///
/// The sync record shows that the root is a folder, even while a stray `.cue` file hides that.
pub(crate) fn dialect_for_export(context: &Context, sync: &TfstateSync) -> Dialect {
    let folder = Folder::of(context);
    let of_terraform = || {
        folder
            .dialect_of_tfstate(sync)
            .filter(|it| *it == Dialect::Terraform)
    };
    folder
        .given_dialect()
        .or_else(of_terraform)
        .or(sync.dialect())
        .unwrap_or_default()
}
