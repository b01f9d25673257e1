//! Keeps the state of a local workspace safe from `terraform workspace delete`.
//!
//! That command removes the directory of a workspace whose own file has no resources. So pravo's
//! state moves into a directory beside it, and leaves a link where earlier releases look for it.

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

impl Folder<'_> {
    /// Moves the state of a local workspace to its shelter, unless it is there.
    pub(super) fn shelter_state(&self, backend: &Backend) {
        let tfstate = backend.place.tfstate.as_ref();
        let Some(tfstate) = tfstate.filter(|_| !backend.is_state_named) else {
            return;
        };
        let (StateLocation::Local(usual), Some(sheltered)) =
            (tfstate.usual_state(), tfstate.sheltered_state())
        else {
            return;
        };

        if let Err(error) =
            move_and_link(self, &self.root.join(&usual), &self.root.join(&sheltered))
        {
            self.warn_once(format!(
                "\"terraform workspace delete\" would delete {}, which can't be moved to {}: {error}",
                usual.display(),
                sheltered.display()
            ));
        }
    }
}

fn move_and_link(context: &Context, usual: &Path, sheltered: &Path) -> io::Result<()> {
    let is_directory = |path: &Path| path.symlink_metadata().is_ok_and(|it| it.is_dir());
    // If the directory of a workspace is a symbolic link, Terraform deletes only the link.
    if !is_directory(usual) || !usual.parent().is_some_and(is_directory) {
        return Ok(());
    }

    let notice = sheltered.with_file_name("terraform.tfstate");
    write(&notice, NOTICE.as_bytes(), 0o644).map_err(io::Error::other)?;
    let directory = fs::File::open(notice.with_file_name(""))?;
    context.lock_file(&directory, &SHELTER)?;
    if !is_directory(usual) {
        return Ok(());
    }

    // The link and the state change places in one step, so other commands never miss the state.
    let name = sheltered.file_name().unwrap_or_default();
    if !sheltered.is_symlink() {
        symlink(Path::new("..").join(SHELTER).join(name), sheltered)?;
    }
    Ok(renameat_with(
        CWD,
        usual,
        CWD,
        sheltered,
        RenameFlags::EXCHANGE,
    )?)
}
