//! Reads, locks and writes a state file on a disk.
//!
//! The file is written in place, because a Terraform that waits for the lock keeps it open. A
//! complete copy lies beside it during the write. The writer holds the lock of that copy, on which
//! pravo's readers and its other writers wait.
//!
//! On an SMB share, a lock denies IO through any other descriptor, even in the same process. So a
//! file that this process has locked is read and written only through the descriptor of that lock.

use crate::error::Error;
use crate::invocation::write;
use crate::storage::Storage;
use pravo_model::terraform::LockInfo;
use pravo_model::{Diagnostic, NewFile};
use pravo_spec::terraform::Tfstate;
use serde::de::IgnoredAny;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// The descriptors through which this process has locked state files.
static LOCKED: Mutex<Vec<Weak<File>>> = Mutex::new(Vec::new());

/// Says who else may lock a file. Terraform never may.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LockMode {
    /// The other jobs of pravo.
    Shared,
    Exclusive,
}

/// A state file on which this process holds the lock of the operating system.
pub(crate) struct LockedFile {
    path: PathBuf,
    file: Arc<File>,
    /// True if the file was created only to be locked.
    is_new: bool,
}

impl LockedFile {
    /// Locks the file, or returns `None` if somebody else has.
    pub(crate) fn take(
        storage: &Storage,
        place: &Tfstate,
        mode: LockMode,
    ) -> Result<Option<Self>, Error> {
        require_regular(storage, place)?;
        let path = real_path(storage, place);
        let is_new = !path.exists();

        match open(&path).and_then(|file| lock(&file, mode).map(|()| file)) {
            Ok(file) => {
                let file = Arc::new(file);
                let mut locked = LOCKED.lock().unwrap_or_else(PoisonError::into_inner);
                locked.retain(|it| it.strong_count() > 0);
                locked.push(Arc::downgrade(&file));
                Ok(Some(Self { path, file, is_new }))
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(failure(&format!("lock {place} for writing"), &error)),
        }
    }

    /// Releases a lock that nobody shares, and removes a file that was never written.
    pub(crate) fn release(self) {
        let sizes = [self.file.metadata(), self.path.metadata()];
        if self.is_new
            && sizes
                .iter()
                .all(|it| it.as_ref().is_ok_and(|it| it.len() == 0))
        {
            fs::remove_file(&self.path).ok();
        }
    }
}

/// Returns the descriptor through which this process has locked the file at a path, if it has.
fn locked_descriptor(path: &Path) -> Option<Arc<File>> {
    let named = path.metadata().ok()?;
    let is_named = |file: &Arc<File>| {
        let held = file.metadata();
        held.is_ok_and(|it| (it.dev(), it.ino()) == (named.dev(), named.ino()))
    };
    let locked = LOCKED.lock().unwrap_or_else(PoisonError::into_inner);
    locked.iter().filter_map(Weak::upgrade).find(is_named)
}

/// Returns true if a shared lock of the file keeps its other holders from writing, as on an SMB
/// share. Whatever fails here fails again when the lock is taken, and is reported there.
pub(crate) fn has_mandatory_locks(storage: &Storage, place: &Tfstate) -> bool {
    let is_write_denied = || -> io::Result<bool> {
        let path = real_path(storage, place);
        fs::create_dir_all(directory_of(&path))?;
        let probe = tempfile::Builder::new()
            .prefix(copy_of(&path).file_name().unwrap_or_default())
            .tempfile_in(directory_of(&path))?;
        lock(probe.as_file(), LockMode::Shared)?;

        let written = probe.reopen()?.write_all_at(b"\n", 0);
        Ok(written.is_err_and(|it| it.kind() == ErrorKind::PermissionDenied))
    };
    is_write_denied().unwrap_or(false)
}

/// Writes the file at `path` that describes a lock, unless it exists. Returns the holder that it
/// names.
pub(crate) fn describe_lock(
    storage: &Storage,
    path: &str,
    own: &LockInfo,
) -> Result<LockInfo, Error> {
    let target = storage.provider_dir.join(path);
    let create = || {
        let file = NewFile::beside(&target, NewFile::PRIVATE)?;
        file.with(own.to_text())?.create()
    };

    loop {
        if let Some(description) = storage.read_optional(path)? {
            return Ok(LockInfo::parse(&description));
        }
        match create() {
            Ok(()) => return Ok(own.clone()),
            Err(error) if error.kind() == ErrorKind::AlreadyExists && target.exists() => {}
            Err(error) => return Err(failure(&format!("write {path}"), &error)),
        }
    }
}

/// Fails if a state that is to be changed is a pipe or a device, which can only be read.
pub(crate) fn require_regular(storage: &Storage, place: &Tfstate) -> Result<(), Error> {
    match storage.provider_dir.join(&place.path).metadata() {
        Ok(found) if !found.is_file() && !found.is_dir() => Err(Error::failed(format!(
            "{place} is no regular file, so its state can't be changed; save it to a file first"
        ))),
        _ => Ok(()),
    }
}

/// Returns the bytes of the file, unless it is absent.
pub(crate) fn read(
    storage: &Storage,
    place: &Tfstate,
) -> Result<Option<Vec<u8>>, pravo_store::Error> {
    let path = real_path(storage, place);
    let copy = copy_of(&path);
    let unreadable = |source| pravo_store::Error::Io {
        what: format!("read {place}"),
        source,
    };
    let read_once = || match locked_descriptor(&path) {
        Some(file) => read_all(&file).map(Some).map_err(unreadable),
        None => storage.read_optional(&place.path),
    };

    // The file is written in place. Its writer holds the lock of the copy for that time, so a read
    // counts once no write is under way and a second one agrees.
    let mut bytes = read_once()?;
    loop {
        if let Ok(file) = File::open(&copy) {
            let waited = storage.wait_for_lock(|| file.try_lock_shared(), &copy.display());
            waited.map_err(unreadable)?;
        }

        let again = read_once()?;
        if again == bytes && !is_being_written(&copy) {
            break;
        }
        bytes = again;
    }

    let is_torn =
        |bytes: &Vec<u8>| !bytes.is_empty() && serde_json::from_slice::<IgnoredAny>(bytes).is_err();
    if copy.exists() && bytes.as_ref().is_some_and(is_torn) {
        return Err(pravo_store::Error::Broken {
            file: place.to_string(),
            problem: format!(
                "was cut off during a write; move {} over it",
                copy.display()
            ),
        });
    }
    Ok(bytes)
}

fn is_being_written(copy: &Path) -> bool {
    let locked = File::open(copy).map(|it| it.try_lock_shared());
    matches!(locked, Ok(Err(fs::TryLockError::WouldBlock)))
}

/// Reads a whole file without moving its offset, which other threads share.
fn read_all(file: &File) -> io::Result<Vec<u8>> {
    let (mut bytes, mut chunk) = (Vec::new(), vec![0; 1 << 16]);
    loop {
        match file.read_at(&mut chunk, bytes.len() as u64)? {
            0 => return Ok(bytes),
            length => bytes.extend_from_slice(&chunk[..length]),
        }
    }
}

/// Copies the file to where Terraform keeps its own backup, unless it is absent or empty.
pub(crate) fn back_up(storage: &Storage, place: &Tfstate) -> Result<(), Error> {
    match read(storage, place)?.filter(|it| !it.is_empty()) {
        Some(bytes) => write(
            &real_path(storage, place).with_added_extension("backup"),
            &bytes,
            0o600,
        ),
        None => Ok(()),
    }
}

/// Deletes the file and its backup.
pub(crate) fn remove(storage: &Storage, place: &Tfstate) -> Result<(), Error> {
    remove_backup(storage, place)?;
    fs::remove_file(real_path(storage, place))
        .map_err(|error| failure(&format!("delete {place}"), &error))
}

/// Deletes the backup, if there is one.
pub(crate) fn remove_backup(storage: &Storage, place: &Tfstate) -> Result<(), Error> {
    match fs::remove_file(real_path(storage, place).with_added_extension("backup")) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(failure(&format!("delete the backup of {place}"), &error))
        }
        _ => Ok(()),
    }
}

/// Writes a text if the file has the `old` bytes, and returns false otherwise. The caller holds the
/// lock.
pub(crate) fn replace(
    storage: &Storage,
    place: &Tfstate,
    old: &[u8],
    text: &str,
) -> Result<bool, Error> {
    replace_at(&real_path(storage, place), old, text.as_bytes())
        .map_err(|error| failure(&format!("write {place}"), &error))
}

fn failure(deed: &str, error: &io::Error) -> Error {
    let is_denial = matches!(
        error.kind(),
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem
    );
    Error::of_access(
        Diagnostic::error(format!("cannot {deed}: {error}")),
        is_denial,
    )
}

fn replace_at(path: &Path, old: &[u8], new: &[u8]) -> io::Result<bool> {
    let file = locked_descriptor(path).map_or_else(|| open(path).map(Arc::new), Ok)?;
    let copy_path = copy_of(path);
    let copy = lock_copy(&copy_path)?;

    if read_all(&file)? != old {
        // A copy with bytes is that of a killed write, and may be needed to repair the file.
        if copy.metadata()?.len() == 0 {
            fs::remove_file(copy_path)?;
        }
        return Ok(false);
    }

    if let Err(error) = overwrite(&copy, new) {
        fs::remove_file(copy_path)?;
        return Err(error);
    }
    File::open(directory_of(path))?.sync_all()?;

    let written = overwrite(&file, new);
    if written.is_ok() || overwrite(&file, old).is_ok() {
        fs::remove_file(copy_path)?;
    }
    written.map(|()| true)
}

/// Waits until no other job writes the file. Each removes the copy before it gives up that lock.
fn lock_copy(path: &Path) -> io::Result<File> {
    loop {
        let copy = open(path)?;
        copy.lock()?;
        if copy.metadata()?.nlink() > 0 {
            return Ok(copy);
        }
    }
}

fn overwrite(file: &File, bytes: &[u8]) -> io::Result<()> {
    file.write_all_at(bytes, 0)?;
    file.set_len(bytes.len() as u64)?;
    file.sync_all()
}

/// Opens the file for writing. Only the owner can read a new one.
fn open(path: &Path) -> io::Result<File> {
    fs::create_dir_all(directory_of(path))?;
    File::options()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .mode(0o600)
        .open(path)
}

/// Takes a lock that conflicts with Terraform's. A plain lock of `fcntl` would end whenever this
/// process has read the file.
#[cfg(target_os = "linux")]
fn lock(file: &File, mode: LockMode) -> io::Result<()> {
    use nix::fcntl::{FcntlArg, fcntl};
    use nix::libc::{F_RDLCK, F_WRLCK, flock};

    let kind = match mode {
        LockMode::Shared => F_RDLCK,
        LockMode::Exclusive => F_WRLCK,
    };
    let whole_file = flock {
        l_type: kind.try_into().map_err(io::Error::other)?,
        l_whence: 0,
        l_start: 0,
        l_len: 0,
        l_pid: 0,
    };
    fcntl(file, FcntlArg::F_OFD_SETLK(&whole_file))?;
    Ok(())
}

/// On macOS and the BSDs, a lock of `flock` conflicts with Terraform's lock of `fcntl`.
#[cfg(not(target_os = "linux"))]
fn lock(file: &File, mode: LockMode) -> io::Result<()> {
    Ok(match mode {
        LockMode::Shared => file.try_lock_shared(),
        LockMode::Exclusive => file.try_lock(),
    }?)
}

fn real_path(storage: &Storage, place: &Tfstate) -> PathBuf {
    let path = storage.provider_dir.join(&place.path);
    path.canonicalize().unwrap_or(path)
}

fn directory_of(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// If a kill leaves the copy behind, the usual rule `*.tfstate.*` keeps it out of git.
fn copy_of(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".pravo-new");
    name.into()
}
