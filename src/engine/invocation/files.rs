//! Finds, reads and writes single files of the root.

use super::Invocation;
use crate::error::Error;
use pravo_model::{Event, InputFiles, NewFile, Syntax};
use std::fmt::Display;
use std::fs::{self, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The longest wait for the lock of a file, the part of it that is not shown, and the pause between
/// two attempts.
const LOCK_TIMEOUT: Duration = Duration::from_secs(10);
const SILENT_WAIT: Duration = Duration::from_secs(1);
const LOCK_PAUSE: Duration = Duration::from_millis(5);

impl Invocation {
    /// Returns the input files of the command, which stay as they were first read.
    pub(crate) fn files(&self) -> &InputFiles {
        &self.command_inputs.files
    }

    /// Returns the directory in which `init` keeps the schemas of providers.
    pub(crate) fn schema_directory(&self) -> PathBuf {
        match self.syntax {
            Syntax::Cue => pravo_spec::generate::generated_directory(&self.root),
            Syntax::Terraform => self.init_directory().join("schemas"),
        }
    }

    /// Returns the directory of pravo's own files that `init` can make again.
    pub(crate) fn init_directory(&self) -> PathBuf {
        match self.platform.variable("TF_DATA_DIR") {
            Some(data) if self.is_folder() => self.root.join(data).join("pravo"),
            _ => self.root.join(".pravo"),
        }
    }

    /// Returns the git pathspecs of the files whose edits make a checkout dirty.
    pub(super) fn tracked_files(&self) -> &'static [&'static str] {
        match self.syntax {
            Syntax::Cue => &["*.cue", ":(exclude)cue.mod"],
            Syntax::Terraform => &[
                "*.cue",
                ":(exclude)cue.mod",
                "*.tf",
                "*.tf.json",
                "*.tofu",
                "*.tofu.json",
                "pravo.hcl",
                "*.tfvars",
                "*.tfvars.json",
                ":(exclude).terraform",
            ],
        }
    }

    /// Returns the path from which a file or a directory of the specification is read.
    pub(crate) fn locate(&self, path: PathBuf) -> PathBuf {
        match &self.snapshot {
            Some(snapshot) => snapshot.locate(&self.platform.without_entered_links(path)),
            None => path,
        }
    }

    /// Reads a text file that the user has named.
    pub(crate) fn read_text(&self, path: &Path) -> Result<String, Error> {
        let shown = path.display();
        let bytes = self
            .files()
            .read(&self.root.join(path))
            .map_err(|error| format!("cannot read {shown}: {error}"))?;
        let decoded = pravo_spec::decode(bytes);
        match decoded.bad {
            None => Ok(decoded.text),
            Some(_) => Err(format!("{shown} is neither UTF-8 nor UTF-16").into()),
        }
    }

    /// Reads an input in the root that need not exist.
    pub(crate) fn read_input(&self, path: &str) -> Result<Option<Vec<u8>>, pravo_store::Error> {
        if_present(self.files().read(&self.provider_dir.join(path)), path)
    }

    /// Reads the present content of a file that need not exist, and that other commands write.
    pub(crate) fn read_optional(&self, path: &str) -> Result<Option<Vec<u8>>, pravo_store::Error> {
        let files = self.files().live();
        if_present(files.read(&self.provider_dir.join(path)), path)
    }

    /// Locks one of pravo's own files against its other commands, which hold that lock only for a
    /// moment. A longer wait is shown, and then given up.
    pub(crate) fn wait_for_lock(
        &self,
        try_lock: impl Fn() -> Result<(), TryLockError>,
        name: &dyn Display,
    ) -> io::Result<()> {
        let started = Instant::now();
        let mut is_shown = false;
        loop {
            match try_lock() {
                Err(TryLockError::WouldBlock) if started.elapsed() < LOCK_TIMEOUT => {}
                Err(TryLockError::WouldBlock) => {
                    return Err(io::Error::other(format!(
                        "another process has locked {name}"
                    )));
                }
                result => return Ok(result?),
            }

            if started.elapsed() > SILENT_WAIT && !std::mem::replace(&mut is_shown, true) {
                let message = format!("Waiting for another process, which has locked {name}.");
                self.emit(&Event::Waiting { message });
            }
            std::thread::sleep(LOCK_PAUSE);
        }
    }

    /// Writes an input in the root, which the rest of the command then finds.
    pub(crate) fn write_input(&self, path: &str, bytes: &[u8], mode: u32) -> Result<(), Error> {
        let path = self.root.join(path);
        write(&path, bytes, mode)?;
        self.files().note_written(&path, bytes);
        Ok(())
    }
}

fn if_present(
    read: io::Result<Vec<u8>>,
    path: &str,
) -> Result<Option<Vec<u8>>, pravo_store::Error> {
    match read {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(source) => Err(pravo_store::Error::Io {
            what: format!("read {path}"),
            source,
        }),
    }
}

/// Writes a file atomically, and makes its directory.
pub(crate) fn write(path: &Path, bytes: &[u8], mode: u32) -> Result<(), Error> {
    let directory = path.parent().unwrap_or(path);
    let attempt = || -> io::Result<()> {
        fs::create_dir_all(directory)?;
        NewFile::beside(path, mode)?.with(bytes)?.replace()
    };
    attempt().map_err(|error| Error::failed(format!("cannot write {}: {error}", path.display())))
}
