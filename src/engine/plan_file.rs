//! The file of a saved plan: readable by its owner alone, and replaced whole or not at all.

use crate::context::Context;
use crate::error::Error;
use pravo_model::diagnostic::shell_word;
use pravo_model::{NewFile, ProcessStatus};
use pravo_plan::saved::SavedPlanData;
use pravo_store::{Processes, State, SystemProcesses};
use std::fmt;
use std::fs::{self, File, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The path of a saved plan.
#[derive(Clone, Debug)]
pub(crate) struct PlanFile {
    /// The path as it was given, for messages.
    given: PathBuf,
    absolute: PathBuf,
}

impl PlanFile {
    pub(crate) fn new(context: &Context, path: &Path) -> Self {
        Self {
            given: path.to_owned(),
            absolute: context.root.join(path),
        }
    }

    /// Returns the file behind any links. They are followed only once, because one such as
    /// `/dev/stdin` leads nowhere after the file has been replaced.
    pub(crate) fn to_apply(context: &Context, path: &Path) -> Self {
        let mut file = Self::new(context, path);
        if let Ok(target) = fs::canonicalize(&file.absolute) {
            file.absolute = target;
        }
        file
    }

    /// Checks that a plan can be saved at a path. This happens first, because planning may take
    /// long.
    ///
    /// # Errors
    /// Fails if the path can't be written, or if the plan would have to be encrypted and can't be.
    pub(crate) fn to_write(context: &Context, path: &Path) -> Result<Self, Error> {
        if let Some(folder) = context.folder() {
            folder.refuse_clear_plan()?;
        }

        let file = Self::new(context, path);
        if path
            .extension()
            .is_some_and(|ending| ending.eq_ignore_ascii_case("cue"))
        {
            return Err(file.unwritten("files that end in .cue belong to the specification"));
        }
        if file.absolute.is_dir() {
            return Err(file.unwritten("it is a directory"));
        }
        if file.is_written_through() {
            return Ok(file);
        }
        match NewFile::beside(&file.absolute, NewFile::PRIVATE).map(drop) {
            Ok(()) => Ok(file),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Err(file.unwritten("its directory does not exist"))
            }
            Err(error) => Err(file.unwritten(error.kind())),
        }
    }

    /// Reads the plan.
    ///
    /// # Errors
    /// Fails if the file is not a saved plan.
    pub(crate) fn read(&self, context: &Context) -> Result<SavedPlanData, Error> {
        self.parse(context, context.files().live().read(&self.absolute))
    }

    fn parse(&self, context: &Context, read: io::Result<Vec<u8>>) -> Result<SavedPlanData, Error> {
        let bytes = read.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound if self.given.is_relative() => {
                "does not exist in the root".to_owned()
            }
            _ => format!("cannot be read: {error}"),
        });
        let saved = match bytes.map(|bytes| context.storage.unsealed(bytes)) {
            Ok(clear) => {
                SavedPlanData::parse(&clear.map_err(|problem| format!("{self} {problem}"))?)
            }
            Err(problem) => Err(problem),
        };
        Ok(saved.map_err(|problem| {
            format!(
                "{self} {problem}; {} saves a plan",
                context.command("plan -out FILE")
            )
        })?)
    }

    /// Writes the plan, sealed if its state is.
    ///
    /// # Errors
    /// Fails if it can't be written. A regular file is then unchanged.
    pub(crate) fn write(&self, state: &State, saved: &SavedPlanData) -> Result<(), Error> {
        let write = || -> io::Result<()> {
            let bytes = state.objects().protect(saved.to_bytes()?)?;
            if self.is_written_through() {
                return self.write_through(&bytes);
            }

            let file = NewFile::beside(&self.absolute, NewFile::PRIVATE)?;
            file.with(bytes)?.synced()?.replace()
        };
        write().map_err(|error| self.unwritten(error))
    }

    /// Returns true for a link, a device or a pipe, which must not be replaced.
    fn is_written_through(&self) -> bool {
        fs::symlink_metadata(&self.absolute).is_ok_and(|found| !found.is_file())
    }

    fn write_through(&self, bytes: &[u8]) -> io::Result<()> {
        let mut options = File::options();
        options.write(true).create(true).truncate(false).mode(0o600);
        let mut file = options.open(&self.absolute)?;

        // A plan holds secrets, also behind a link.
        if file.metadata()?.is_file() {
            file.set_permissions(Permissions::from_mode(0o600))?;
            file.set_len(0)?;
        }
        file.write_all(bytes)
    }

    /// Updates the plan in the file, after reading it again because another apply may have marked
    /// its own part.
    ///
    /// # Errors
    /// Fails if the file can't be written, or now holds another plan than `known`.
    pub(crate) fn update(
        &self,
        context: &Context,
        state: &State,
        known: &SavedPlanData,
        change: impl FnOnce(&mut SavedPlanData),
    ) -> Result<SavedPlanData, Error> {
        self.with_latest(context, known, |mut saved| {
            change(&mut saved);
            self.write(state, &saved).map(|()| saved)
        })
    }

    /// Reads the plan again, for the progress of other applies.
    ///
    /// # Errors
    /// Fails if the file can't be read twice, or now holds another plan than `known`.
    pub(crate) fn latest(
        &self,
        context: &Context,
        known: &SavedPlanData,
    ) -> Result<SavedPlanData, Error> {
        self.with_latest(context, known, Ok)
    }

    /// Locks the file, and passes its present content to `work`.
    fn with_latest(
        &self,
        context: &Context,
        known: &SavedPlanData,
        work: impl FnOnce(SavedPlanData) -> Result<SavedPlanData, Error>,
    ) -> Result<SavedPlanData, Error> {
        if !self.absolute.is_file() || self.absolute.is_symlink() {
            return Err(self.unwritten("it is not a regular file"));
        }

        // Where files can't be locked a mark may be lost, which makes the plan stale.
        let turn = self.lock(context);
        let mut saved = match turn.as_ref() {
            // On an SMB share, the lock denies a read through any other descriptor.
            Ok(mut file) => {
                let mut bytes = Vec::new();
                self.parse(context, file.read_to_end(&mut bytes).map(|_| bytes))?
            }
            Err(_) => self.read(context)?,
        };
        if saved.plan.header != known.plan.header {
            return Err(Error::failed(format!("{self} holds another plan by now")));
        }

        // Under the lock no part can leave its marks and exit, which would look like a kill.
        let processes = SystemProcesses::new();
        saved.running.retain(|part| {
            processes.process_status(&part.host, part.pid, part.pid_start.as_deref())
                != ProcessStatus::Gone
        });
        work(saved)
    }

    /// Locks the file against other commands. Each change replaces the file.
    fn lock(&self, context: &Context) -> io::Result<File> {
        loop {
            // NFS locks only a file that is open for writing. A read-only one is still replaced.
            let writable = File::options().read(true).write(true).open(&self.absolute);
            let file = writable.or_else(|_| File::open(&self.absolute))?;
            context.wait_for_lock(|| file.try_lock(), self)?;
            if file.metadata()?.ino() == fs::metadata(&self.absolute)?.ino() {
                return Ok(file);
            }
        }
    }

    /// Returns the command that applies it, in its root.
    pub(crate) fn command(&self) -> String {
        format!("pravo apply {}", shell_word(&self.to_string()))
    }

    fn unwritten(&self, why: impl fmt::Display) -> Error {
        Error::failed(format!("the plan cannot be saved to {self}: {why}"))
    }
}

impl fmt::Display for PlanFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.given.display().fmt(f)
    }
}
