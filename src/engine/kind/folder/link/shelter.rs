//! Keeps the state of a local workspace safe from `terraform workspace delete`.
//!
//! That command removes the directory of a workspace whose own file has no resources. So a state
//! that does not publish moves into a directory beside it, and leaves a link in its place.
//!
//! Terraform takes that directory for a workspace. So a state that publishes, which its file
//! protects, stays out of it.

use super::decide::Publishing;
use crate::context::Context;
use crate::invocation::write;
use crate::kind::folder::Folder;
use pravo_model::StateLocation;
use pravo_spec::terraform::{Backend, SHELTER};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

/// Terraform lists the shelter as a workspace, and refuses to use or delete one whose state file
/// has this text.
const NOTICE: &str = "This is no workspace. It holds pravo's states of the other ones.\n";

const NOTICE_FILE: &str = "terraform.tfstate";

impl Folder<'_> {
    /// Moves the state of a local workspace into its shelter, or out of it if it publishes.
    pub(super) fn shelter_state(&self, backend: &Backend, publishing: Publishing) {
        let tfstate = backend.place.tfstate.as_ref();
        let Some(tfstate) = tfstate.filter(|_| !backend.is_state_named) else {
            return;
        };
        let (StateLocation::Local(usual), Some(sheltered)) =
            (tfstate.usual_state(), tfstate.sheltered_state())
        else {
            return;
        };

        let (inside, outside) = (self.root.join(&usual), self.root.join(&sheltered));
        if publishing == Publishing::Records {
            if let Err(error) = move_back(self, &inside, &outside) {
                tracing::warn!(%error, "{} stays in its shelter", usual.display());
            }
        } else if let Err(error) = move_and_link(self, &inside, &outside) {
            self.warn_once(format!(
                "\"terraform workspace delete\" would delete {}, which can't be moved to {}: {error}",
                usual.display(),
                sheltered.display()
            ));
        }
    }
}

fn move_and_link(context: &Context, usual: &Path, sheltered: &Path) -> io::Result<()> {
    // If the directory of a workspace is a symbolic link, Terraform deletes only the link.
    if !is_directory(usual) || !usual.parent().is_some_and(is_directory) {
        return Ok(());
    }

    let notice = sheltered.with_file_name(NOTICE_FILE);
    write(&notice, NOTICE.as_bytes(), 0o644).map_err(io::Error::other)?;
    let directory = fs::File::open(notice.with_file_name(""))?;
    context.wait_for_lock(|| directory.try_lock(), &SHELTER)?;
    if !is_directory(usual) {
        return Ok(());
    }

    // The link and the state change places in one step, so other commands never miss the state.
    let name = sheltered.file_name().unwrap_or_default();
    if !sheltered.is_symlink() {
        symlink(Path::new("..").join(SHELTER).join(name), sheltered)?;
    }
    exchange(usual, sheltered)
}

/// Undoes [`move_and_link`], and removes the shelter with its last state.
fn move_back(context: &Context, usual: &Path, sheltered: &Path) -> io::Result<()> {
    let is_sheltered = || usual.is_symlink() && is_directory(sheltered);
    if !is_sheltered() {
        return Ok(());
    }

    let shelter = sheltered.with_file_name("");
    let directory = fs::File::open(&shelter)?;
    context.wait_for_lock(|| directory.try_lock(), &SHELTER)?;
    if is_sheltered() {
        exchange(usual, sheltered)?;
        fs::remove_file(sheltered)?;
    }

    if fs::read_dir(&shelter)?.count() == 1 {
        fs::remove_file(shelter.join(NOTICE_FILE))?;
        fs::remove_dir(shelter)?;
    }
    Ok(())
}

fn exchange(one: &Path, other: &Path) -> io::Result<()> {
    Ok(renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE)?)
}

fn is_directory(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|it| it.is_dir())
}
