//! Gives an evaluation access to files, the environment, the clock and random numbers.

use pravo_state::Time;
use std::io;

/// The type of the file at a path, after following symbolic links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// A regular file.
    File,
    /// A directory.
    Directory,
    /// A device, a pipe or a socket.
    Other,
    /// Nothing.
    Absent,
}

/// Gives access to files, the environment, the clock and randomness. A relative path starts from
/// the root.
pub trait Host {
    /// Returns the absolute path of the root.
    fn root(&self) -> String;

    /// Returns the absolute path of the directory in which the command was started.
    fn start_directory(&self) -> String;

    /// Reads a file. It may stop once it has more than [`MAX_BYTES`](crate::MAX_BYTES).
    ///
    /// # Errors
    /// Fails if the file can't be read.
    fn read(&self, path: &str) -> io::Result<Vec<u8>>;

    /// Returns what a path leads to.
    ///
    /// # Errors
    /// Fails if that can't be found out.
    fn kind(&self, path: &str) -> io::Result<FileKind>;

    /// Returns the names in a directory, in any order.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    fn list(&self, directory: &str) -> io::Result<Vec<String>>;

    /// Returns an environment variable, which may be empty.
    fn variable(&self, name: &str) -> Option<String>;

    /// Returns the current time.
    fn now(&self) -> Time;

    /// Returns random bytes.
    fn random(&self) -> [u8; 16];
}
