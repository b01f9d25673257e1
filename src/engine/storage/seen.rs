//! Keeps what this machine has seen of each sealed state, in a file beside the identity.
//!
//! An old version of a record still has a valid signature. So if somebody puts one back into the
//! bucket, only a machine that remembers the newer version can tell.

use super::Storage;
use super::keys::read;
use crate::error::Error;
use pravo_model::NewFile;
use pravo_model::{StateLocation, hash, json};
use pravo_seal::{Sealed, Seen};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

type Opened = Vec<(PathBuf, Arc<Sealed>)>;

/// The seals that a command has opened, each with the file for what it sees.
pub(super) type Seals = Arc<Mutex<Opened>>;

impl Storage {
    /// Saves what the seal of a state has seen so far, and the rest at the end of the command.
    pub(super) fn watch(
        &self,
        location: &StateLocation,
        sealed: &Arc<Sealed>,
    ) -> Result<(), Error> {
        let file = self.seen_file(location)?;
        self.save_seen(&file, sealed);
        self.opened().push((file, Arc::clone(sealed)));
        Ok(())
    }

    /// Saves what the command has seen of sealed states.
    pub(crate) fn leave_seals(&self) {
        for (file, sealed) in std::mem::take(&mut *self.opened()) {
            self.save_seen(&file, &sealed);
        }
    }

    /// Forgets that a state was sealed. After `protect off`, it would otherwise look like an
    /// attack.
    pub(crate) fn forget_seen(&self, location: &StateLocation) {
        let Ok(file) = self.seen_file(location) else {
            return;
        };

        // The end of this command must not write the file again.
        self.opened().retain(|(other, _)| *other != file);
        if let Err(error) = fs::remove_file(&file)
            && error.kind() != io::ErrorKind::NotFound
        {
            self.warn_once(format!("cannot remove {}: {error}", file.display()));
        }
    }

    pub(super) fn seen_file(&self, location: &StateLocation) -> Result<PathBuf, Error> {
        let name = match location {
            StateLocation::Local(path) => self.root.join(path).display().to_string(),
            StateLocation::Bucket(_) => location.full_name(),
        };
        Ok(self
            .config_dir()?
            .join("seen")
            .join(&hash::sha256_hex(name.as_bytes())[..32]))
    }

    fn save_seen(&self, file: &Path, sealed: &Sealed) {
        if let Some(news) = sealed.newly_seen()
            && let Err(error) = add(file, news)
        {
            self.warn_once(format!(
                "cannot write {}, by which a rollback of the state would be noticed: {error}",
                file.display()
            ));
        }
    }

    fn opened(&self) -> MutexGuard<'_, Opened> {
        self.seals.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reads the file that remembers a sealed state. Returns `None` if there is none.
pub(super) fn load(file: &Path) -> Result<Option<Seen>, Error> {
    let seen = read(file)?.map(|text| json::parse(text.as_bytes()));
    seen.transpose()
        .map_err(|problem| format!("{} {problem}; remove it", file.display()).into())
}

/// Merges into the file, since another command may have seen newer records meanwhile.
fn add(file: &Path, news: Seen) -> io::Result<()> {
    // Commands of one machine take turns. Without the lock one of them may forget what it saw.
    let directory = file
        .parent()
        .and_then(|directory| File::open(directory).ok());
    let _turn = directory.filter(|directory| directory.lock().is_ok());
    let before = load(file).map_err(io::Error::other)?;
    let mut seen = before.clone().unwrap_or_default();
    seen.merge(news);
    if before.as_ref() != Some(&seen) {
        let new = NewFile::in_private_directory(file)?;
        new.with(serde_json::to_string(&seen)?)?
            .synced()?
            .replace()?;
    }
    Ok(())
}
