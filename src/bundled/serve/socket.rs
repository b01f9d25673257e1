//! The socket a host connects to, in a directory that only this user can enter.

use crate::Environment;
use crate::secure;
use pravo_model::hash::hex;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use tokio::net::UnixListener;

/// A socket; it is removed when this is dropped.
pub(super) struct Socket {
    directory: PathBuf,
    path: String,
}

impl Socket {
    /// Chooses a new path for a socket, in the directory that the host names or else a temporary
    /// one.
    ///
    /// # Errors
    /// Fails if the directory can't be created, or its name is not valid.
    pub(super) fn new(environment: &Environment) -> io::Result<Self> {
        let base = environment
            .get("PLUGIN_UNIX_SOCKET_DIR")
            .map_or_else(|| environment.temporary(), PathBuf::from);
        let random = secure::bytes(6).map_err(|fault| io::Error::other(fault.detail))?;
        let directory = base.join(format!("pravo-{}", hex(&random)));
        let path = directory.join("plugin");
        let path = path.to_str().filter(|text| !text.contains(['|', '\n']));
        let path = path
            .map(str::to_owned)
            .ok_or_else(|| io::Error::other(format!("a socket cannot be in {}", base.display())))?;
        DirBuilder::new()
            .mode(0o700)
            .create(&directory)
            .map_err(|error| named(&format!("making {}", directory.display()), &error))?;
        Ok(Self { directory, path })
    }

    /// Returns its path.
    pub(super) fn path(&self) -> &str {
        &self.path
    }

    /// Makes the socket.
    ///
    /// # Errors
    /// Fails if the path is too long for a socket, or the system refuses.
    pub(super) fn listener(&self) -> io::Result<UnixListener> {
        UnixListener::bind(&self.path)
            .map_err(|error| named(&format!("making the socket {}", self.path), &error))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // A file that can't be removed is temporary and harmless.
        let _ = fs::remove_file(&self.path);
        let _ = fs::remove_dir(&self.directory);
    }
}

fn named(what: &str, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{what} failed: {error}"))
}

#[cfg(test)]
mod tests;
