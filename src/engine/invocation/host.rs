//! Gives the evaluator of Terraform's language the files and the environment of a root.

use super::Invocation;
use pravo_actors::LocalExec;
use pravo_model::Time;
use pravo_model::meta::Dialect;
use pravo_terraform::{FileKind, Host, Inputs};
use std::fs;
use std::io::{self, ErrorKind, Read};
use std::sync::{Arc, PoisonError};

impl Host for Invocation {
    fn command_hints(&self) -> pravo_model::CommandHints {
        Self::command_hints(self)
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
        let file = fs::File::open(self.locate(self.provider_dir.join(path)))?;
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

    fn read(&self, path: &str, limit: usize) -> io::Result<Vec<u8>> {
        let key = self.provider_dir.join(path);
        let mut pipes = self.pipes.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(bytes) = pipes.get(&key) {
            return Ok(bytes.clone());
        }

        let mut bytes = Vec::new();
        self.stream(path, limit, &mut |piece| bytes.extend_from_slice(piece))?;
        if self.kind(path)? == FileKind::Other {
            pipes.insert(key, bytes.clone());
        }
        Ok(bytes)
    }

    fn kind(&self, path: &str) -> io::Result<FileKind> {
        match fs::metadata(self.locate(self.provider_dir.join(path))) {
            Ok(found) if found.is_file() => Ok(FileKind::File),
            Ok(found) if found.is_dir() => Ok(FileKind::Directory),
            Ok(_) => Ok(FileKind::Other),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(FileKind::Absent),
            Err(error) => Err(error),
        }
    }

    fn link_target(&self, path: &str) -> Option<String> {
        let path = self.provider_dir.join(path);
        let target = match &self.snapshot {
            Some(snapshot) => snapshot.link_target(&path),
            None => fs::read_link(path).ok(),
        };
        Some(target?.to_string_lossy().into_owned())
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        let entries = fs::read_dir(self.locate(self.provider_dir.join(directory)))?;
        entries
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
            .collect()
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

impl Invocation {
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
