//! The traits through which an evaluation reaches the world.

use crate::module::parsed::ParsedFiles;
use crate::module::resource::Category;
use pravo_model::{CommandHints, Data, Entries, OutputNames, ProviderSchema, Time};
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

/// The type of the file at a path, after following symbolic links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKind {
    /// A regular file.
    File,
    /// A directory.
    Directory,
    /// A device, a pipe or a socket.
    Other,
    /// No file exists at the path.
    Absent,
}

/// Gives access to files, the environment, the clock and randomness. A relative path starts from
/// the root.
///
/// The *inputs* are the configuration, the variable files and the settings. They stay the same for
/// a whole command. The files that functions read are no inputs, since an apply may write them.
pub trait Host: Send + Sync {
    /// Returns the absolute path of the root.
    fn root(&self) -> String;

    /// Like [`Host::root`], but through the links by which the user has entered it.
    fn root_as_entered(&self) -> String {
        self.root()
    }

    /// Returns the absolute path of the directory in which the command was started.
    fn start_directory(&self) -> String;

    /// Returns the flags for the commands that errors suggest.
    fn command_hints(&self) -> CommandHints {
        CommandHints::default()
    }

    /// Passes on a file piece by piece. It may stop once that was more than `limit` bytes.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    fn stream(&self, path: &str, limit: usize, take: &mut dyn FnMut(&[u8])) -> io::Result<()>;

    /// Reads a file. It may stop once it has more than `limit` bytes.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    fn read(&self, path: &str, limit: usize) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.stream(path, limit, &mut |piece| bytes.extend_from_slice(piece))?;
        Ok(bytes)
    }

    /// Like [`Host::read`], for an input.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    fn read_input(&self, path: &str, limit: usize) -> io::Result<Vec<u8>> {
        self.read(path, limit)
    }

    /// Returns the place that keeps the parsed inputs, if they may be read again.
    fn parsed_files(&self) -> Option<&ParsedFiles> {
        None
    }

    /// Returns what a path leads to.
    ///
    /// # Errors
    /// Fails if that can't be found out.
    fn kind(&self, path: &str) -> io::Result<FileKind>;

    /// Like [`Host::kind`], for an input.
    ///
    /// # Errors
    /// Fails if that can't be found out.
    fn kind_of_input(&self, path: &str) -> io::Result<FileKind> {
        self.kind(path)
    }

    /// Returns the target of a symbolic link on the way to an input.
    fn link_target(&self, _path: &str) -> Option<String> {
        None
    }

    /// Returns the names in a directory, in any order.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    fn list(&self, directory: &str) -> io::Result<Vec<String>>;

    /// Like [`Host::list`], for a directory of inputs.
    ///
    /// # Errors
    /// Fails if the directory can't be read.
    fn list_inputs(&self, directory: &str) -> io::Result<Vec<String>> {
        self.list(directory)
    }

    /// Notes a file that `fileexists` or `fileset` has found, since a result depends on its
    /// name.
    fn note_found(&self, _path: &str) {}

    /// Returns an environment variable, which may be empty.
    fn variable(&self, name: &str) -> Option<String>;

    /// Returns the current time.
    fn now(&self) -> Time;

    /// Returns random bytes.
    fn random(&self) -> [u8; 16];
}

/// Gives access to the providers and modules that `pravo init` installs, and to other roots.
pub trait Installation: Send + Sync {
    /// Returns the directory of a module that is not local, relative to the root.
    ///
    /// # Errors
    /// Fails with a message if the module is not installed.
    fn module_directory(&self, module: &RemoteModule) -> Result<String, String>;

    /// Returns the schema of a provider.
    ///
    /// # Errors
    /// Fails with a message if no version that meets the requirement is installed.
    fn schema(
        &self,
        source: &str,
        requirement: &Requirement,
    ) -> Result<Arc<ProviderSchema>, String>;

    /// Returns the names of all types of a category that a provider has, for a suggestion.
    fn type_names(&self, _source: &str, _category: Category) -> Vec<String> {
        Vec::new()
    }

    /// Calls a function of a provider whose schema was asked for.
    ///
    /// # Errors
    /// Fails if the function refuses its arguments, or can't be called.
    fn call(&self, source: &str, function: &str, arguments: Vec<Data>) -> Result<Data, CallError>;

    /// Reads all outputs of another root, of which the module names `read`. Repeated calls have to
    /// return the same.
    ///
    /// # Errors
    /// Fails with a message if its state can't be read.
    fn remote_outputs(
        &self,
        state: RemoteState,
        read: &OutputNames,
    ) -> Result<Vec<RemoteOutput>, String>;

    /// Like [`Installation::remote_outputs`], and reads the state again as it is now.
    ///
    /// # Errors
    /// Fails with a message if its state can't be read.
    fn current_remote_outputs(
        &self,
        state: RemoteState,
        read: &OutputNames,
    ) -> Result<Vec<RemoteOutput>, String> {
        self.remote_outputs(state, read)
    }
}

/// The arguments of a `terraform_remote_state`.
pub struct RemoteState {
    /// The type of the backend.
    pub backend: String,
    /// Its settings.
    pub settings: Entries,
    /// The name of the workspace.
    pub workspace: String,
}

/// A `terraform_remote_state`, or one instance of it.
pub struct RemoteBlock {
    /// Its address.
    pub name: String,
    /// Its arguments, if they are known.
    pub state: Option<RemoteState>,
    /// The outputs that are read from it.
    pub read: OutputNames,
}

/// An output of another root.
#[derive(Clone)]
pub struct RemoteOutput {
    /// Its name.
    pub name: String,
    /// Its value, with its type if that is recorded.
    pub value: Data,
    /// True if it must not be shown.
    pub is_sensitive: bool,
}

/// A call of a module whose source is not a local path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteModule {
    /// The names of the calls that lead to it, joined by dots.
    pub key: String,
    /// Its `source`.
    pub source: String,
    /// Its constraint on the version.
    pub version: Option<String>,
}

/// The requirements of all modules for one provider.
#[derive(Clone, Debug, Default)]
pub struct Requirement {
    /// Its source, if a module writes that with a host. It is then installed from there.
    pub with_host: Option<String>,
    /// The constraints on its version.
    pub versions: BTreeSet<String>,
    /// The types of resources and data sources that are used.
    pub types: BTreeSet<String>,
    /// True if one of them is a data source that exists whatever the variables say. Public modules
    /// have many with `count = 0`, whose providers never have anything to do.
    pub is_always_read: bool,
}

impl Requirement {
    /// Returns all constraints as one, which may be empty.
    pub fn constraint(&self) -> String {
        Vec::from_iter(self.versions.iter().map(String::as_str)).join(", ")
    }
}

/// The failure of a provider's function.
#[derive(Clone, Debug)]
pub enum CallError {
    /// The function refuses its arguments, which `try` may catch.
    Refused(String),
    /// The plugin gave no answer.
    Broken(String),
}
