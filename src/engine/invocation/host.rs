//! Gives the evaluator of Terraform's language the files and the environment of a root.

use super::Invocation;
use pravo_actors::LocalExec;
use pravo_model::Time;
use pravo_model::meta::Dialect;
use pravo_terraform::{FileKind, Host, Inputs, ParsedFiles};
use std::fs;
use std::io::{self, ErrorKind, Read};
use std::path::PathBuf;
use std::sync::Arc;

impl Host for Invocation {
    fn command_hints(&self) -> pravo_model::CommandHints {
        Self::command_hints(self)
    }

    fn parsed_files(&self) -> Option<&ParsedFiles> {
        Some(&self.command_inputs.parsed)
    }

    fn root(&self) -> String {
        self.provider_dir.display().to_string()
    }

    fn start_directory(&self) -> String {
        self.platform.working_dir_as_entered().display().to_string()
    }

    fn root_as_entered(&self) -> String {
        if self.provider_dir == self.platform.working_dir {
            self.start_directory()
        } else {
            self.root()
        }
    }

    fn stream(&self, path: &str, limit: usize, take: &mut dyn FnMut(&[u8])) -> io::Result<()> {
        let file = fs::File::open(self.place_of(path))?;
        let mut file = file.take((limit as u64).saturating_add(1));

        let mut buffer = vec![0; 64 << 10];
        loop {
            match file.read(&mut buffer) {
                Ok(0) => return Ok(()),
                Ok(length) => take(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }

    fn read_input(&self, path: &str, limit: usize) -> io::Result<Vec<u8>> {
        self.files().read_up_to(&self.place_of(path), limit)
    }

    fn kind(&self, path: &str) -> io::Result<FileKind> {
        kind_of(fs::metadata(self.place_of(path)).map(|it| it.file_type()))
    }

    fn kind_of_input(&self, path: &str) -> io::Result<FileKind> {
        kind_of(self.files().file_type(&self.place_of(path)))
    }

    fn link_target(&self, path: &str) -> Option<String> {
        let path = self.provider_dir.join(path);
        let target = match &self.snapshot {
            Some(snapshot) => snapshot.link_target(&path),
            None => self.files().link_target(&path),
        };
        Some(target?.to_string_lossy().into_owned())
    }

    fn list_inputs(&self, directory: &str) -> io::Result<Vec<String>> {
        self.files().names(&self.place_of(directory))
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        self.files().live().names(&self.place_of(directory))
    }

    fn variable(&self, name: &str) -> Option<String> {
        self.platform.public_variable(name).ok()
    }

    fn now(&self) -> Time {
        self.clock().now()
    }

    fn random(&self) -> [u8; 16] {
        self.clock().random()
    }
}

fn kind_of(found: io::Result<fs::FileType>) -> io::Result<FileKind> {
    match found {
        Ok(found) if found.is_file() => Ok(FileKind::File),
        Ok(found) if found.is_dir() => Ok(FileKind::Directory),
        Ok(_) => Ok(FileKind::Other),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(FileKind::Absent),
        Err(error) => Err(error),
    }
}

impl Invocation {
    /// Returns the file that a path in the configuration stands for.
    fn place_of(&self, path: &str) -> PathBuf {
        self.locate(self.provider_dir.join(path))
    }

    /// Returns the files and variables of this machine.
    pub(crate) fn host(&self) -> &dyn Host {
        self
    }

    /// Like [`Invocation::host`], for an evaluator to keep.
    pub(crate) fn shared_host(&self) -> Arc<Self> {
        Arc::new(self.clone())
    }

    /// Returns the permission to run the commands of provisioners, if the user has given it.
    pub(crate) fn local_exec(&self) -> Option<LocalExec> {
        let by_variable = self
            .platform
            .variable("PRAVO_ALLOW_LOCAL_EXEC")
            .is_some_and(|it| it == "1");
        (self.options.allow_local_exec || by_variable).then(|| LocalExec {
            directory: self.provider_dir.clone(),
            environment: self.platform.public_variables(),
        })
    }

    /// Returns the inputs of a module that has no variables of its own.
    pub(crate) fn module_inputs(&self) -> Inputs {
        Inputs {
            assignments: Vec::new(),
            planned_values: None,
            declares_import_targets: false,
            workspace: "default".to_owned(),
            dialect: Dialect::default(),
            release: None,
            plan_time: self.planned.as_ref().map_or(self.began, |it| it.time),
        }
    }

    /// Returns the directory in which Terraform keeps its own files, from the root.
    pub(crate) fn data_directory(&self) -> String {
        self.platform
            .variable("TF_DATA_DIR")
            .unwrap_or_else(|| ".terraform".to_owned())
    }
}
