//! Writes a file in one step, so that nobody finds half of it.

use std::fs::{DirBuilder, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;
use tempfile::NamedTempFile;

/// A temporary file beside the path that it is to take. It is removed unless it takes that path.
///
/// Each method fails if the file system does, and the path is then unchanged.
#[derive(Debug)]
pub struct NewFile<'a> {
    path: &'a Path,
    draft: NamedTempFile,
}

#[expect(clippy::missing_errors_doc, reason = "the type describes them")]
impl<'a> NewFile<'a> {
    /// The mode of a file that only its owner can read.
    pub const PRIVATE: u32 = 0o600;

    /// The mode of a file that the umask alone restricts.
    pub const SHARED: u32 = 0o666;

    /// Begins an empty file in a directory that exists.
    pub fn beside(path: &'a Path, mode: u32) -> io::Result<Self> {
        let draft = tempfile::Builder::new()
            .permissions(Permissions::from_mode(mode))
            .tempfile_in(directory_of(path))?;
        Ok(Self { path, draft })
    }

    /// Begins a private file, and makes the missing directories private too.
    pub fn in_private_directory(path: &'a Path) -> io::Result<Self> {
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(directory_of(path))?;
        Self::beside(path, Self::PRIVATE)
    }

    /// Returns the open file.
    pub fn file(&mut self) -> &mut File {
        self.draft.as_file_mut()
    }

    /// Appends bytes.
    pub fn with(mut self, bytes: impl AsRef<[u8]>) -> io::Result<Self> {
        self.file().write_all(bytes.as_ref())?;
        Ok(self)
    }

    /// Waits until the content is on the disk.
    pub fn synced(mut self) -> io::Result<Self> {
        self.file().sync_all()?;
        Ok(self)
    }

    /// Takes the path, in place of any file that has it.
    pub fn replace(self) -> io::Result<()> {
        self.draft.persist(self.path)?;
        Ok(())
    }

    /// Takes the path, or fails if a file has it.
    pub fn create(self) -> io::Result<()> {
        let Err(refused) = self.draft.persist_noclobber(self.path) else {
            return Ok(());
        };
        if refused.error.kind() == io::ErrorKind::AlreadyExists {
            return Err(refused.error);
        }

        // Some network mounts have neither hard links nor a rename that refuses. There an empty
        // file reserves the path.
        File::create_new(self.path)?;
        refused.file.persist(self.path)?;
        Ok(())
    }
}

fn directory_of(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}
