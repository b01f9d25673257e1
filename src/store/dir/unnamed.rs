//! Shortcuts for Linux, where an open file can be given a name. Each answers nothing where it meets
//! an obstacle, and the way through a new swap file takes over.

use super::owner;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;

/// Writes bytes to a file without a name, in the folder of a target. No crash leaves a trace of it.
pub(super) fn write(target: &Path, bytes: &[u8]) -> Option<File> {
    let folder = target.parent()?;
    let mut file = system::make(folder).ok()?;
    owner::keep(&file, folder).ok()?;
    file.write_all(bytes).ok()?;
    Some(file)
}

/// Gives a file a name that must be free; whether it was.
pub(super) fn link(file: &File, name: &Path) -> Option<bool> {
    match system::link(file, name) {
        Ok(()) => Some(true),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Some(false),
        Err(_) => None,
    }
}

#[cfg(target_os = "linux")]
mod system {
    use super::{File, Path, io};
    use rustix::fs::{AtFlags, CWD, Mode, OFlags, linkat, open};
    use std::os::fd::AsRawFd as _;

    pub(super) fn make(folder: &Path) -> io::Result<File> {
        let flags = OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC;
        Ok(open(folder, flags, Mode::RUSR | Mode::WUSR)?.into())
    }

    pub(super) fn link(file: &File, name: &Path) -> io::Result<()> {
        match linkat(file, "", CWD, name, AtFlags::EMPTY_PATH) {
            // Before 6.10 only the administrator may link by descriptor.
            Err(rustix::io::Errno::NOENT) => {
                let path = format!("/proc/self/fd/{}", file.as_raw_fd());
                Ok(linkat(CWD, path, CWD, name, AtFlags::SYMLINK_FOLLOW)?)
            }
            linked => Ok(linked?),
        }
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    use super::{File, Path, io};

    pub(super) fn make(_: &Path) -> io::Result<File> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(super) fn link(_: &File, _: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
