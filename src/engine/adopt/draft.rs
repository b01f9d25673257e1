//! The private directory in which a translation is tried, inside the folder that is adopted.

use crate::error::Error;
use crate::platform::git;
use crate::project::Project;
use pravo_adopt::Translation;
use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The directory that keeps a translation which has failed.
pub(super) const REJECTED: &str = "adopt.rejected";

const STATE: &str = "pravo.state";

/// The files and directories that `init` and the import make.
const MADE: [&str; 4] = ["cue.mod", ".pravo", "pravo.lock.hcl", STATE];

pub(super) struct DraftDirectory {
    /// Its root is the draft, and its providers run in the folder.
    pub(super) project: Project,
    dir: TempDir,
    /// The files of the specification, each with true if it holds secrets.
    files: BTreeMap<String, bool>,
}

fn cannot(path: &Path) -> impl Fn(io::Error) -> Error {
    move |error| Error::failed(format!("cannot write {}: {error}", path.display()))
}

impl DraftDirectory {
    pub(super) fn new(project: &Project, package: &str, only_looks: bool) -> Result<Self, Error> {
        let folder = project.root();
        if !only_looks {
            check_free(project)?;
        }

        let mut builder = tempfile::Builder::new();
        let dir = builder
            .prefix(".pravo-adopt-")
            .permissions(fs::Permissions::from_mode(0o700))
            .tempdir_in(folder);
        let dir = dir.map_err(cannot(folder))?;
        let project = Project {
            root: dir.path().to_owned(),
            ..project.with_options(|options| options.is_terraform = Some(false))
        };
        let mut draft = Self {
            project,
            dir,
            files: BTreeMap::new(),
        };
        let path = pravo_spec::generate::module_path(package);
        let module = format!("module: \"{path}\"\nlanguage: version: \"v0.16.0\"\n");
        for (path, text) in [
            (".gitignore", "*\n"),
            ("cue.mod/gen/pravo.dev/.gitignore", "*\n"),
            ("cue.mod/module.cue", &module),
        ] {
            draft.write(path, text, false)?;
        }
        draft.files.clear();
        Ok(draft)
    }

    pub(super) fn files(&self) -> Vec<String> {
        self.files.keys().cloned().collect()
    }

    pub(super) fn write(&mut self, path: &str, text: &str, is_secret: bool) -> Result<(), Error> {
        let path_here = self.dir.path().join(path);
        let mut options = OpenOptions::new();
        options
            .create(true)
            .write(true)
            .truncate(true)
            .mode(if is_secret { 0o600 } else { 0o666 });
        self.files.insert(path.to_owned(), is_secret);
        let written = make_parent(&path_here)
            .and_then(|()| options.open(&path_here)?.write_all(text.as_bytes()));
        written.map_err(cannot(Path::new(path)))
    }

    /// Replaces the previous translation, and removes its state.
    pub(super) fn replace(&mut self, translation: &Translation) -> Result<(), Error> {
        for path in std::mem::take(&mut self.files).into_keys() {
            fs::remove_file(self.dir.path().join(&path)).map_err(cannot(Path::new(&path)))?;
        }
        self.remove_state()?;
        for path in &translation.embedded {
            let (from, to) = (
                self.project.provider_dir.join(path),
                self.dir.path().join(path),
            );
            let copied = make_parent(&to).and_then(|()| fs::write(&to, fs::read(from)?));
            copied.map_err(cannot(Path::new(path)))?;
        }
        translation
            .files
            .iter()
            .try_for_each(|file| self.write(&file.path, &file.text, file.is_secret))
    }

    fn remove_state(&self) -> Result<(), Error> {
        let state = self.dir.path().join(STATE);
        if state.exists() {
            fs::remove_dir_all(state).map_err(cannot(Path::new(STATE)))
        } else {
            Ok(())
        }
    }

    /// Keeps the draft without its state. It replaces only an earlier rejected one.
    pub(super) fn keep_as(self, path: &Path) -> Result<(), Error> {
        self.remove_state()?;
        let target = self.project.provider_dir.join(path);
        if path == Path::new(REJECTED)
            && target.join("cue.mod").is_dir()
            && !target.join(STATE).exists()
        {
            fs::remove_dir_all(&target).map_err(cannot(path))?;
        }
        fs::rename(self.dir.path(), &target)
            .or_else(|error| match error.kind() {
                io::ErrorKind::CrossesDevices => copy_tree(self.dir.path(), &target),
                _ => Err(error),
            })
            .map_err(cannot(path))
    }

    /// Moves everything into the folder. If that fails, it moves it back.
    pub(super) fn finish(self) -> Result<(), Error> {
        let (draft, folder) = (self.dir.path(), &self.project.provider_dir);
        let made = MADE.into_iter().filter(|name| draft.join(name).exists());
        let paths = Vec::from_iter(
            made.chain(self.files.keys().map(String::as_str))
                .map(PathBuf::from),
        );
        if let Some(path) = paths.iter().find(|path| folder.join(path).exists()) {
            return Err(Error::failed(format!(
                "{} exists; move it away, and adopt again",
                path.display()
            )));
        }
        let secrets = self
            .files
            .iter()
            .filter(|(_, is_secret)| **is_secret)
            .map(|(path, _)| &**path);
        git::ignore(folder, secrets).map_err(cannot(Path::new(".gitignore")))?;
        for (done, path) in paths.iter().enumerate() {
            let moved = make_parent(&folder.join(path))
                .and_then(|()| fs::rename(draft.join(path), folder.join(path)));
            if let Err(error) = moved {
                paths[..done]
                    .iter()
                    .for_each(|path| drop(fs::rename(folder.join(path), draft.join(path))));
                return Err(cannot(path)(error));
            }
        }
        Ok(())
    }
}

/// Fails if the folder has files that an adoption would replace.
fn check_free(project: &Project) -> Result<(), Error> {
    let entries = fs::read_dir(project.root()).into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.map(|it| it.file_name().to_string_lossy().into_owned()));
    names.retain(|name| {
        name.ends_with(".cue")
            || name == pravo_spec::terraform::SETTINGS_FILE
            || MADE.contains(&&**name)
    });

    match names.first() {
        None => Ok(()),
        Some(_) if project.is_terraform() => Err(Error::failed(format!(
            "pravo has been used in this folder; the adopted root keeps neither its seal nor its \
             policies; to adopt it, first move these away: {}",
            names.join(", ")
        ))),
        Some(name) => Err(Error::failed(format!(
            "{name} exists, so this folder seems to be adopted; move it away to start again"
        ))),
    }
}

fn make_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

/// Copies the draft to a new directory on another file system, without its plugins.
fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        if from.join(&name).is_file() {
            fs::copy(from.join(&name), to.join(&name))?;
        } else if name != ".pravo" {
            copy_tree(&from.join(&name), &to.join(&name))?;
        }
    }
    Ok(())
}
