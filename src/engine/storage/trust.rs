//! Opens the sealed state of another root, whose readers file is not the one of this checkout.

use super::Storage;
use super::foreign::wait;
use super::keys::read;
use crate::error::Error;
use crate::storage::RemoteStateError;
use pravo_model::StateLocation;
use pravo_seal::{Access, READERS_FILE, Readers, Sealed};
use pravo_store::State;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The admins of other roots whose outputs this root reads, in the form of a readers file.
const TRUSTED_FILE: &str = ".pravo/access/trusted.txt";

impl Storage {
    /// Opens the state of another root through its seal.
    pub(super) fn open_foreign(
        &self,
        location: &StateLocation,
        stored: State,
    ) -> Result<State, RemoteStateError> {
        let signer = wait(pravo_seal::keyring_signer(&stored))?;
        let access = self
            .access_for(location, Readers(vec![signer.clone()]))
            .map_err(|problem| {
                RemoteStateError::Denied(format!("state at {location} is sealed, and {problem}"))
            })?;
        let files = self.trust_files(location)?;
        let mut admins = files.iter().flat_map(|readers| readers.admins());
        if files.is_empty() {
            self.warn_of_first_use(location, &access);
        } else if !admins.any(|admin| admin.key == signer.key) {
            return Err(format!(
                "state at {location} is sealed by {:?}, which is not an admin that this checkout knows; \
                 copy the admins' lines from the readers file of that root into {TRUSTED_FILE}",
                signer.key ).into());
        }
        let sealed = Arc::new(wait(Sealed::open(stored.clone(), access))?);
        self.watch(location, &sealed)?;
        Ok(stored.through(sealed))
    }

    /// Refuses the clear outputs of a state that this machine has seen sealed.
    pub(super) fn refuse_unsealed_foreign(&self, location: &StateLocation) -> Result<(), Error> {
        match self.seen_file(location).ok().filter(|file| file.exists()) {
            Some(file) => Err(Error::failed(format!(
                "state at {location} was sealed and is not any more; if an admin meant that, remove {}",
                file.display()
            ))),
            None => Ok(()),
        }
    }

    /// Reads the files that may name the admins of a state: the two of this checkout, and for a
    /// directory the readers file of the root that it lies in.
    fn trust_files(&self, location: &StateLocation) -> Result<Vec<Readers>, Error> {
        let mut paths = vec![PathBuf::from(TRUSTED_FILE), PathBuf::from(READERS_FILE)];
        if let StateLocation::Local(dir) = location
            && let Ok(dir) = self.root.join(dir).canonicalize()
        {
            let mut above = dir.ancestors().skip(1).map(|root| root.join(READERS_FILE));
            paths.extend(above.find(|file| file.exists()));
        }
        let mut all = Vec::new();
        for path in paths {
            all.extend(read_readers(self.access_root(), &path)?);
        }
        Ok(all)
    }

    fn warn_of_first_use(&self, location: &StateLocation, access: &Access) {
        if access.seen.is_none() {
            self.warn_once(format!(
                "nothing in this checkout says who may seal {location}, so its keys are trusted as \
                 they are now; copy the admins' lines from the readers file of that root into \
                 {TRUSTED_FILE}"
            ));
        }
    }
}

fn read_readers(root: &Path, path: &Path) -> Result<Option<Readers>, Error> {
    let parsed = read(&root.join(path))?
        .map(|text| Readers::parse(&text))
        .transpose();
    Ok(parsed.map_err(|problem| problem.replacen(READERS_FILE, &path.display().to_string(), 1))?)
}
