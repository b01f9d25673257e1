//! Gives the evaluator of Terraform's language the files and the environment of a root.

use crate::context::Context;
use pravo_model::Time;
use pravo_terraform::{FileKind, Host};
use std::fs;
use std::io::{self, ErrorKind, Read};

impl Host for Context {
    fn commands(&self) -> pravo_model::Commands {
        Self::commands(self)
    }

    fn root(&self) -> String {
        self.provider_dir.display().to_string()
    }

    fn start_directory(&self) -> String {
        self.platform.working_dir.display().to_string()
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
