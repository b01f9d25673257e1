//! Finds the identity and the readers file, and opens seals.

use super::{Storage, seen};
use crate::error::Error;
use crate::platform;
use pravo_model::{NewFile, StateLocation};
use pravo_seal::{Access, Identity, Member, READERS_FILE, Readers, Sealed, file};
use pravo_store::State;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const IDENTITY: &str = "identity.txt";

pub(crate) const IGNORE_FILE: &str = ".pravo/.gitignore";

/// People write the files in `access`, and pravo generates all others.
pub(crate) const IGNORED: &str = "/*\n!/access/\n";

/// The variable that lets a checkout with a readers file write a clear state.
const ALLOW_CLEAR: &str = "PRAVO_ALLOW_CLEAR_STATE";

impl Storage {
    /// Opens a state to read it, through its seal if it has one.
    pub(crate) fn open_with_seal(
        &self,
        location: &StateLocation,
    ) -> Result<(State, Option<Arc<Sealed>>), Error> {
        self.open_seal(location, self.open_as_stored(location)?)
    }

    /// Like [`Storage::open_with_seal`], for a state that has been opened as it is stored.
    pub(crate) fn open_seal(
        &self,
        location: &StateLocation,
        stored: State,
    ) -> Result<(State, Option<Arc<Sealed>>), Error> {
        if !stored.is_sealed() {
            return self.accept_clear(location).map(|()| (stored, None));
        }
        let access = self
            .access(location)
            .map_err(|problem| format!("state at {location} is sealed, and {problem}"))?;
        let sealed = self.wait(Sealed::open(stored.clone(), access))?;
        let is_newcomer = |it: &Member| self.git().gains_text(&self.readers_file(), &it.key);
        let sealed = Arc::new(sealed.without_removed_readers(is_newcomer));
        self.watch(location, &sealed)?;
        sealed
            .warning()
            .into_iter()
            .for_each(|text| self.warn_once(text));
        Ok((stored.through(sealed.clone()), Some(sealed)))
    }

    /// Opens a copy of a state. It may be clear, or older than what this machine has seen.
    pub(crate) fn open_copy(
        &self,
        location: &StateLocation,
    ) -> Result<(State, Option<Arc<Sealed>>), Error> {
        let stored = Self::existing(self.open_as_stored(location)?)?;
        if !stored.is_sealed() {
            return Ok((stored, None));
        }
        let mut access = self
            .access(location)
            .map_err(|problem| format!("state at {location} is sealed, and {problem}"))?;
        access.seen = None;
        let sealed = Arc::new(self.wait(Sealed::open(stored.clone(), access))?);
        Ok((stored.through(sealed.clone()), Some(sealed)))
    }

    /// Returns true if nothing may be written in the clear, because there is a readers file.
    pub(crate) fn wants_seal(&self) -> bool {
        let is_allowed = self
            .platform
            .variable(ALLOW_CLEAR)
            .is_some_and(|value| value == "1");
        self.readers_file().exists() && !is_allowed && !self.has_scratch_states
    }

    /// Returns the directory with the files in `.pravo/access`. Terragrunt does not copy them into
    /// its cache, so the unit around a root counts first.
    pub(super) fn access_root(&self) -> &Path {
        let home = platform::git::home_of(&self.root);
        if home.join(".pravo/access").exists() {
            home
        } else {
            &self.root
        }
    }

    pub(super) fn readers_file(&self) -> PathBuf {
        self.access_root().join(READERS_FILE)
    }

    /// Tells git to ignore pravo's files in the root, unless the root is read-only.
    pub(crate) fn ignore_own_files(&self) {
        let path = self.root.join(IGNORE_FILE);
        if !path.exists()
            && let Err(error) = crate::invocation::write(&path, IGNORED.as_bytes(), 0o666)
        {
            tracing::debug!(%error, "the root has no {IGNORE_FILE}");
        }
    }

    /// Refuses to write an unencrypted state if there is a readers file.
    pub(crate) fn refuse_clear(&self, location: &str) -> Result<(), Error> {
        if !self.wants_seal() {
            return Ok(());
        }
        Err(Error::failed(format!(
            "state at {location} is not sealed, and a checkout with {READERS_FILE} writes nothing \
             in the clear; let an admin run {}, or set {ALLOW_CLEAR}=1 if this state is meant to \
             be clear",
            self.command("protect init --encrypt")
        )))
    }

    /// Checks that an unencrypted state is expected. Anybody with write access could plant one to
    /// receive the next secrets.
    fn accept_clear(&self, location: &StateLocation) -> Result<(), Error> {
        let seen = self.seen_file(location).ok().filter(|file| file.exists());
        match (seen, self.readers_file().exists()) {
            (Some(file), true) => {
                return Err(Error::failed(format!(
                    "state at {location} was sealed and is not any more; if an admin meant that, \
                 remove {READERS_FILE} or {}",
                    file.display()
                )));
            }
            (Some(_), false) => {
                self.warn_once(format!("state at {location} is not sealed any more"));
                self.forget_seen(location);
            }
            (None, true) => self.warn_once(format!(
                "state at {location} is not sealed, though there is {READERS_FILE}; run {} or \
                 remove the file",
                self.command("protect init --encrypt")
            )),
            (None, false) => {}
        }
        Ok(())
    }

    /// Returns this command's keys and trusted readers for a state.
    pub(crate) fn access(&self, location: &StateLocation) -> Result<Access, Error> {
        let access = self.access_for(location, Readers::default())?;
        let readers = read(&self.readers_file())?.ok_or_else(|| {
            format!(
                "{READERS_FILE} is missing; it holds the last line of each reader's \"pravo id \
                 show\""
            )
        })?;
        let readers = Readers::parse(&readers)?;
        self.uncover_readers_file();
        Ok(Access { readers, ..access })
    }

    /// Returns this command's keys for a state, trusting the given readers.
    pub(super) fn access_for(
        &self,
        location: &StateLocation,
        readers: Readers,
    ) -> Result<Access, Error> {
        let (identity, file) = (self.identity()?, self.seen_file(location)?);
        Ok(Access {
            identity,
            readers,
            seen: seen::load(&file)?,
            seen_file: file.display().to_string(),
            now: self.now(),
            command_hints: self.command_hints(),
        })
    }

    /// Loads the identity of the user.
    pub(crate) fn identity(&self) -> Result<Identity, Error> {
        platform::forbid_core_dumps()
            .map_err(|error| format!("core dumps cannot be turned off: {error}"))?;
        // The value may be a damaged secret, so no message repeats it.
        let named = self.platform.variable(platform::IDENTITY);
        let (path, shown) = match &named {
            Some(text) if text.contains("AGE-SECRET-KEY") => {
                let problem = "PRAVO_IDENTITY is not an identity; want all lines of the file that \
                               \"pravo id new\" writes";
                return Identity::parse(text).ok_or_else(|| Error::failed(problem));
            }
            Some(_) => (
                self.platform.path(platform::IDENTITY).unwrap_or_default(),
                "the file of PRAVO_IDENTITY".to_owned(),
            ),
            None => {
                let path = self.config_dir()?.join(IDENTITY);
                (path.clone(), path.display().to_string())
            }
        };
        let text = match (read(&path), named) {
            (Ok(None) | Err(_), Some(_)) => Err(Error::failed(
                "PRAVO_IDENTITY holds neither an identity nor the path of one",
            )),
            (text, _) => text,
        };
        let text = text?.ok_or_else(|| {
            format!(
                "there is no identity at {shown}; set PRAVO_IDENTITY or PRAVO_CONFIG_DIR, or run \
                 \"pravo id new\""
            )
        })?;
        if fs::metadata(&path).is_ok_and(|about| about.mode() & 0o004 != 0) {
            self.warn_once(format!("everybody may read {shown}; give it the mode 600"));
        }
        Identity::parse(&text).ok_or_else(|| {
            format!("{shown} is not an identity as \"pravo id new\" writes it").into()
        })
    }

    /// Writes a new identity, never over another. Returns its path.
    pub(crate) fn save_identity(&self, identity: &Identity) -> Result<PathBuf, Error> {
        let path = self.config_dir()?.join(IDENTITY);
        let saved = NewFile::in_private_directory(&path)
            .and_then(|file| file.with(&*identity.to_text())?.synced()?.create());
        match saved {
            Ok(()) => Ok(path),
            Err(_) if path.exists() => Err(Error::failed(format!(
                "{} exists and may be the only key to a state; set PRAVO_CONFIG_DIR to make \
                 another identity",
                path.display()
            ))),
            Err(error) => Err(format!("cannot write {}: {error}", path.display()).into()),
        }
    }

    /// Decrypts a plan file or recovery file. An error continues a sentence that begins with the
    /// file's name.
    pub(crate) fn unsealed(&self, bytes: Vec<u8>) -> Result<Vec<u8>, String> {
        let marked = pravo_model::json::without_mark(&bytes).trim_ascii_start();
        if !file::is_sealed(marked) {
            return Ok(bytes);
        }
        let identity = self
            .identity()
            .map_err(|problem| format!("is sealed, and {problem}"))?;
        file::open(&identity, marked)
    }

    pub(super) fn config_dir(&self) -> Result<PathBuf, Error> {
        let dir = self.platform.config_dir().ok_or_else(|| {
            Error::failed("there is no directory for an identity; set PRAVO_CONFIG_DIR")
        })?;
        Ok(dir)
    }
}

/// Reads a text file in whatever encoding it was saved in. Returns `None` if it does not exist.
pub(super) fn read(path: &Path) -> Result<Option<String>, Error> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(pravo_spec::decode(bytes).text)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("{} cannot be read: {error}", path.display()).into()),
    }
}
