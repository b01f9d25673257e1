//! Finds the identity, the readers file and this machine's note of a state, and opens seals.

use super::Context;
use crate::exit::Failure;
use crate::outside;
use pravo_seal::{Access, Identity, READERS_FILE, Readers, Sealed, Seen, file};
use pravo_state::{StateLocation, hash, json};
use pravo_store::State;
use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tempfile::NamedTempFile;

const IDENTITY: &str = "identity.txt";

impl Context {
    /// Opens a state to read it, through its seal if it has one.
    pub(crate) fn open_with_seal(
        &self,
        place: &StateLocation,
    ) -> Result<(State, Option<Arc<Sealed>>), Failure> {
        let stored = self.open_as_stored(place)?;
        if !stored.meta().is_some_and(|meta| meta.sealed) {
            return self.accept_clear(place).map(|()| (stored, None));
        }
        let access = self
            .access(place)
            .map_err(|problem| format!("state at {place} is sealed, and {problem}"))?;
        let seen = access.seen.clone();
        let sealed = Arc::new(self.wait(Sealed::open(stored.clone(), access))?);
        if seen != Some(sealed.seen()) {
            self.note_seen(place, Some(sealed.seen()));
        }
        sealed
            .warning()
            .into_iter()
            .for_each(|text| self.warn_once(text));
        Ok((stored.through(sealed.clone()), Some(sealed)))
    }

    /// Anybody who can write to the place can put a clear state there, to be given the next
    /// secrets.
    fn accept_clear(&self, place: &StateLocation) -> Result<(), Failure> {
        let seen = self.seen_file(place).ok().filter(|file| file.exists());
        match (seen, Path::new(READERS_FILE).exists()) {
            (Some(file), true) => {
                return Err(Failure::new(format!(
                    "state at {place} was sealed and is not any more; if an admin meant that, \
                 remove {READERS_FILE} or {}",
                    file.display()
                )));
            }
            (Some(_), false) => {
                self.warn_once(format!("state at {place} is not sealed any more"));
                self.note_seen(place, None);
            }
            (None, true) => self.warn_once(format!(
                "state at {place} is not sealed, though there is {READERS_FILE}; run \"pravo \
                 protect init --encrypt\" or remove the file"
            )),
            (None, false) => {}
        }
        Ok(())
    }

    /// The keys and the trust of this command for a state.
    pub(crate) fn access(&self, place: &StateLocation) -> Result<Access, String> {
        let (identity, file) = (self.identity()?, self.seen_file(place)?);
        let readers = read(Path::new(READERS_FILE))?.ok_or_else(|| {
            format!(
                "{READERS_FILE} is missing; it holds the last line of each reader's \"pravo id \
             show\""
            )
        })?;
        let seen = read(&file)?
            .map(|text| json::parse(text.as_bytes()))
            .transpose();
        let seen_file = file.display().to_string();
        let seen = seen.map_err(|problem| format!("{seen_file} {problem}; remove it"))?;
        Ok(Access {
            identity,
            readers: Readers::parse(&readers)?,
            seen,
            seen_file,
        })
    }

    /// The identity of whoever runs the command.
    pub(crate) fn identity(&self) -> Result<Identity, String> {
        outside::forbid_core_dumps()
            .map_err(|error| format!("core dumps cannot be turned off: {error}"))?;
        let path = self.config_dir()?.join(IDENTITY);
        let shown = path.display();
        let text = read(&path)?.ok_or_else(|| {
            format!("there is no identity at {shown}; set PRAVO_CONFIG_DIR or run \"pravo id new\"")
        })?;
        if fs::metadata(&path).is_ok_and(|about| about.mode() & 0o004 != 0) {
            self.warn_once(format!("everybody may read {shown}; give it the mode 600"));
        }
        Identity::parse(&text)
            .ok_or_else(|| format!("{shown} is not an identity as \"pravo id new\" writes it"))
    }

    /// Writes a new identity, never over another. Returns its path.
    pub(crate) fn save_identity(&self, identity: &Identity) -> Result<PathBuf, String> {
        let path = self.config_dir()?.join(IDENTITY);
        match beside(&path, &identity.to_text()).and_then(|file| Ok(file.persist_noclobber(&path)?))
        {
            Ok(_) => Ok(path),
            Err(_) if path.exists() => Err(format!(
                "{} exists and may be the only key to a state; set PRAVO_CONFIG_DIR to make \
                 another identity",
                path.display()
            )),
            Err(error) => Err(format!("cannot write {}: {error}", path.display())),
        }
    }

    /// The clear bytes of a plan file or recovery file. An error goes on from the file's name.
    pub(crate) fn unsealed(&self, bytes: Vec<u8>) -> Result<Vec<u8>, String> {
        let marked = bytes
            .strip_prefix("\u{feff}".as_bytes())
            .unwrap_or(&bytes)
            .trim_ascii_start();
        if !file::is_sealed(marked) {
            return Ok(bytes);
        }
        file::open(
            &self
                .identity()
                .map_err(|problem| format!("is sealed, and {problem}"))?,
            marked,
        )
    }

    /// Keeps the marks of a state's roster on this machine, or forgets them.
    pub(crate) fn note_seen(&self, place: &StateLocation, seen: Option<Seen>) {
        let Ok(path) = self.seen_file(place) else {
            return;
        };
        let noted = match seen {
            Some(seen) => beside(&path, &json::pretty(&seen))
                .and_then(|file| Ok(file.persist(&path).map(drop)?)),
            None if path.exists() => fs::remove_file(&path),
            None => Ok(()),
        };
        if let Err(error) = noted {
            self.warn_once(format!(
                "cannot write {}, by which an older roster would be noticed: {error}",
                path.display()
            ));
        }
    }

    fn seen_file(&self, place: &StateLocation) -> Result<PathBuf, String> {
        let name = match place {
            StateLocation::Local(path) => self.root.join(path).display().to_string(),
            StateLocation::Bucket(_) => place.full_name(),
        };
        Ok(self
            .config_dir()?
            .join("seen")
            .join(&hash::sha256_hex(name.as_bytes())[..32]))
    }

    fn config_dir(&self) -> Result<PathBuf, String> {
        let dir = outside::config_dir()
            .ok_or("there is no folder for an identity; set PRAVO_CONFIG_DIR")?;
        Ok(self.start.join(dir))
    }
}

/// The text of a file in the encoding that it was saved in; nothing if it is not there.
fn read(path: &Path) -> Result<Option<String>, String> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(pravo_spec::decode(bytes).text)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("{} cannot be read: {error}", path.display())),
    }
}

/// Writes a temporary file beside a path, for its owner alone.
fn beside(path: &Path, text: &str) -> io::Result<NamedTempFile> {
    let folder = path.parent().unwrap_or(path);
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(folder)?;
    let mut file = NamedTempFile::new_in(folder)?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all().map(|()| file)
}
