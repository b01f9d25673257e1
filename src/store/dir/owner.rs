//! Preserves ownership, so that files which root writes into a user's state still belong to that
//! user.

use rustix::fs::OFlags;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;

/// Gives a newly created file to the owner of a directory. This is only needed, and only possible,
/// for root. If it is refused, as in a container, the file stays root's.
pub(super) fn keep(made: &File, directory: &Path) -> io::Result<()> {
    if !rustix::process::geteuid().is_root() || !can_use_files_of_others() {
        return Ok(());
    }
    let directory = fs::metadata(directory)?;
    if made.metadata()?.uid() == directory.uid() {
        return Ok(());
    }
    match fchown(made, Some(directory.uid()), Some(directory.gid())) {
        Err(error) if super::sync::is_refused(&error) => Ok(()),
        changed => changed,
    }
}

/// Returns false if root would lock itself out of a file by giving it away.
#[cfg(target_os = "linux")]
fn can_use_files_of_others() -> bool {
    use rustix::thread::{CapabilitySet, capabilities};
    let needed = CapabilitySet::DAC_OVERRIDE | CapabilitySet::FOWNER;
    capabilities(None).map_or(true, |sets| sets.effective.contains(needed))
}

#[cfg(not(target_os = "linux"))]
fn can_use_files_of_others() -> bool {
    true
}

/// Like [`keep`], for a new directory and its parent. It does not follow links.
pub(super) fn keep_directory(made: &Path) -> io::Result<()> {
    let above = match made.parent() {
        Some(above) if above != Path::new("") => above,
        _ => Path::new("."),
    };
    let flags = (OFlags::NOFOLLOW | OFlags::DIRECTORY).bits();
    let mut options = OpenOptions::new();
    let flags = i32::try_from(flags).map_err(io::Error::other)?;
    keep(&options.read(true).custom_flags(flags).open(made)?, above)
}
