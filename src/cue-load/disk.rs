//! All disk access of a load. Each access can be recorded and repeated later, to check if a load
//! would find the same.

use pravo_model::InputFiles;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

/// One access to the disk.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Question {
    /// The bytes of a file.
    Bytes(String),
    /// The names in a directory, without those of directories.
    Files(String),
    /// The names of the directories in a directory.
    Directories(String),
    /// The type of the entry at a path.
    Kind(String),
}

/// The type of a directory entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A directory.
    Directory,
    /// Anything else.
    File,
}

/// Names in a directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    /// The names that are Unicode, sorted.
    pub known: Vec<String>,
    /// The others, sorted, with `\xE9` for each byte that is not a string. No path can name them.
    pub odd: Vec<String>,
}

/// The digest of an answer: SHA-256 of the bytes read, of sorted names, or of the kind. One that
/// is an error has a digest as well.
pub type Answer = [u8; 32];

/// The accesses, each with the digest of its result.
pub type Seen = BTreeMap<Question, Answer>;

/// The disk, optionally recording each access. Clones share the recording.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    files: InputFiles,
    watch: Option<Rc<RefCell<Watch>>>,
    given: Option<Rc<Given>>,
    snapshot: Option<Snapshot>,
}

/// The answers to all questions of a load, so that it can be made again after the files changed.
/// Cloning it is cheap.
#[derive(Clone, Debug)]
pub struct Snapshot(Arc<Found>);

/// The answers of the disk, by path. A question that failed has no entry.
#[derive(Clone, Debug, Default)]
struct Found {
    bytes: HashMap<PathBuf, Vec<u8>>,
    files: HashMap<PathBuf, Names>,
    directories: HashMap<PathBuf, Names>,
    kinds: HashMap<PathBuf, Kind>,
}

/// Texts that stand in for all files of the language in some directories: by directory and name.
pub(crate) type Given = BTreeMap<PathBuf, BTreeMap<String, Vec<u8>>>;

#[derive(Debug, Default)]
struct Watch {
    seen: Seen,
    found: Found,
    /// True if the same access gave two different results.
    unsteady: bool,
}

impl Disk {
    /// Creates a disk that reads the inputs of a command.
    pub fn new(files: &InputFiles) -> Self {
        Self {
            files: files.clone(),
            ..Self::default()
        }
    }

    /// Makes it record each access.
    pub fn watching(self) -> Self {
        Self {
            watch: Some(Rc::default()),
            ..self
        }
    }

    /// Gives some directories these files of the language and no other.
    pub fn with_files(self, given: Given) -> Self {
        Self {
            given: Some(Rc::new(given)),
            ..self
        }
    }

    /// A disk on which lies what a snapshot holds, and nothing else. It does not watch.
    pub fn of(snapshot: &Snapshot) -> Self {
        Self {
            snapshot: Some(snapshot.clone()),
            ..Self::default()
        }
    }

    /// Returns the text that stands in for a file, or that there is no such file; `None` if the
    /// disk itself is asked.
    fn given(&self, path: &Path) -> Option<Option<&Vec<u8>>> {
        let name = path.file_name()?.to_str()?;
        let directory = self.given.as_ref()?.get(path.parent()?)?;
        name.ends_with(".cue").then(|| directory.get(name))
    }

    /// Returns all accesses with the digests of their results. Returns `None` if the disk does not
    /// record, or changed in the meantime.
    pub fn seen(&self) -> Option<Seen> {
        let watch = self.watch.as_ref()?.borrow();
        (!watch.unsteady).then(|| watch.seen.clone())
    }

    /// Returns everything that was read, or `None` if the disk does not watch.
    pub fn snapshot(&self) -> Option<Snapshot> {
        let watch = self.watch.as_ref()?.borrow();
        Some(Snapshot(Arc::new(watch.found.clone())))
    }

    /// Returns the bytes of a file.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn bytes(&self, path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
        let path = path.as_ref();
        if let Some(given) = self.given(path) {
            return given.cloned().ok_or_else(|| io::ErrorKind::NotFound.into());
        }
        if let Some(Snapshot(found)) = &self.snapshot {
            return recall(&found.bytes, path);
        }
        let bytes = self.files.read(path);
        self.note(path, Question::Bytes, || digest_of_bytes(&bytes));
        self.keep(path, bytes.as_ref().ok(), |found| &mut found.bytes);
        bytes
    }

    /// Returns the names in a directory that are not those of directories.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn files(&self, path: impl AsRef<Path>) -> io::Result<Names> {
        let path = path.as_ref();
        if let Some(Snapshot(found)) = &self.snapshot {
            return recall(&found.files, path);
        }
        let mut names = names(&self.files, path, false);
        if let Some(given) = self.given.as_ref().and_then(|given| given.get(path))
            && let Ok(names) = &mut names
        {
            let names = &mut names.known;
            names.retain(|name| !name.ends_with(".cue"));
            names.extend(given.keys().cloned());
            names.sort();
        }
        self.note(path, Question::Files, || digest_of_names(&names));
        self.keep(path, names.as_ref().ok(), |found| &mut found.files);
        names
    }

    /// Returns the names of the directories in a directory.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn directories(&self, path: impl AsRef<Path>) -> io::Result<Names> {
        let path = path.as_ref();
        if let Some(Snapshot(found)) = &self.snapshot {
            return recall(&found.directories, path);
        }
        let names = names(&self.files, path, true);
        self.note(path, Question::Directories, || digest_of_names(&names));
        self.keep(path, names.as_ref().ok(), |found| &mut found.directories);
        names
    }

    /// Returns the type of the entry at a path, or `None` if it can't be inspected.
    pub fn kind(&self, path: impl AsRef<Path>) -> Option<Kind> {
        let path = path.as_ref();
        if let Some(given) = self.given(path) {
            return given.map(|_| Kind::File);
        }
        if let Some(Snapshot(found)) = &self.snapshot {
            return found.kinds.get(path).copied();
        }
        let kind = kind(&self.files, path);
        self.note(path, Question::Kind, || digest_of_kind(kind));
        self.keep(path, kind.as_ref(), |found| &mut found.kinds);
        kind
    }

    fn keep<T: Clone>(
        &self,
        path: &Path,
        answer: Option<&T>,
        table: fn(&mut Found) -> &mut HashMap<PathBuf, T>,
    ) {
        if let (Some(watch), Some(answer)) = (&self.watch, answer) {
            table(&mut watch.borrow_mut().found).insert(path.to_owned(), answer.clone());
        }
    }

    fn note(&self, path: &Path, question: fn(String) -> Question, answer: impl FnOnce() -> Answer) {
        let Some(watch) = &self.watch else { return };
        let mut watch = watch.borrow_mut();
        match path.to_str() {
            Some(path) => {
                let answer = answer();
                let known = watch.seen.insert(question(path.to_owned()), answer);
                watch.unsteady |= known.is_some_and(|known| known != answer);
            }
            None => watch.unsteady = true,
        }
    }
}

impl Snapshot {
    /// Repeats the accesses of a load. Returns `None` if any result differs.
    pub fn take(files: &InputFiles, seen: &Seen) -> Option<Self> {
        let mut found = Found::default();
        let is_same =
            |(question, answer): (&Question, &Answer)| found.ask(files, question) == *answer;
        seen.iter().all(is_same).then(|| Self(Arc::new(found)))
    }
}

impl Found {
    /// Repeats one access and stores its result. Returns the digest.
    fn ask(&mut self, files: &InputFiles, question: &Question) -> Answer {
        fn keep<T>(table: &mut HashMap<PathBuf, T>, path: &str, answer: Option<T>) {
            table.extend(answer.map(|answer| (path.into(), answer)));
        }
        match question {
            Question::Bytes(path) => {
                let bytes = files.read(Path::new(path));
                let digest = digest_of_bytes(&bytes);
                keep(&mut self.bytes, path, bytes.ok());
                digest
            }
            Question::Files(path) | Question::Directories(path) => {
                let directories = matches!(question, Question::Directories(_));
                let names = names(files, Path::new(path), directories);
                let digest = digest_of_names(&names);
                let table = if directories {
                    &mut self.directories
                } else {
                    &mut self.files
                };
                keep(table, path, names.ok());
                digest
            }
            Question::Kind(path) => {
                let kind = kind(files, Path::new(path));
                keep(&mut self.kinds, path, kind);
                digest_of_kind(kind)
            }
        }
    }
}

fn recall<T: Clone>(table: &HashMap<PathBuf, T>, path: &Path) -> io::Result<T> {
    let found = table.get(path).cloned();
    found.ok_or_else(|| io::ErrorKind::NotFound.into())
}

fn kind(files: &InputFiles, path: &Path) -> Option<Kind> {
    let found = files.file_type(path).ok()?;
    Some(if found.is_dir() {
        Kind::Directory
    } else {
        Kind::File
    })
}

fn names(files: &InputFiles, path: &Path, directories: bool) -> io::Result<Names> {
    let mut names = Names::default();
    for entry in files.entries(path)? {
        if entry.is_directory != directories {
            continue;
        }
        match entry.name.into_string() {
            Ok(name) => names.known.push(name),
            Err(name) => names.odd.push(odd_name(name.as_encoded_bytes())),
        }
    }
    names.known.sort();
    names.odd.sort();
    Ok(names)
}

fn odd_name(name: &[u8]) -> String {
    let mut out = String::new();
    for chunk in name.utf8_chunks() {
        out.push_str(chunk.valid());
        for byte in chunk.invalid() {
            out.push_str(&format!("\\x{byte:02X}"));
        }
    }
    out
}

fn digest_of_bytes(bytes: &io::Result<Vec<u8>>) -> Answer {
    match bytes {
        Ok(bytes) => Sha256::digest(bytes).into(),
        Err(_) => [0; 32],
    }
}

fn digest_of_names(names: &io::Result<Names>) -> Answer {
    match names {
        // No name holds a zero byte or is empty.
        Ok(names) => {
            let lists = [names.known.join("\0"), names.odd.join("\0")];
            Sha256::digest(lists.join("\0\0")).into()
        }
        Err(_) => [0; 32],
    }
}

fn digest_of_kind(kind: Option<Kind>) -> Answer {
    let first = match kind {
        None => 0,
        Some(Kind::Directory) => 1,
        Some(Kind::File) => 2,
    };
    let mut answer = [0; 32];
    answer[0] = first;
    answer
}

#[cfg(test)]
mod tests {
    //! The same answer as long as nothing changes.

    use super::{Disk, InputFiles, Kind, Names, Snapshot};

    #[test]
    fn given_files_stand_in_for_those_of_their_directory() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        for name in ["a.cue", "b.cue", "c.json"] {
            std::fs::write(at(name), "disk").unwrap();
        }
        let given = [("a.cue".to_owned(), b"given".to_vec())].into();
        let disk = Disk::default().with_files([(directory.path().to_owned(), given)].into());
        assert_eq!(
            disk.files(directory.path()).unwrap().known,
            ["a.cue", "c.json"]
        );
        assert_eq!(disk.bytes(at("a.cue")).unwrap(), b"given");
        assert_eq!(disk.bytes(at("c.json")).unwrap(), b"disk");
        assert!(disk.bytes(at("b.cue")).is_err());
        assert_eq!(disk.kind(at("a.cue")), Some(Kind::File));
        assert_eq!(disk.kind(at("b.cue")), None);
    }

    #[test]
    fn a_question_is_answered_alike_until_something_changes() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        std::fs::write(at("a"), "1").unwrap();
        let disk = Disk::default().watching();
        assert_eq!(disk.bytes(at("a")).unwrap(), b"1");
        assert!(disk.bytes(at("b")).is_err());
        assert_eq!(disk.files(directory.path()).unwrap().known, ["a"]);
        assert_eq!(
            disk.directories(directory.path()).unwrap(),
            Names::default()
        );
        assert_eq!(disk.kind(directory.path()), Some(Kind::Directory));
        assert_eq!(disk.kind(at("c")), None);
        let seen = disk.seen().unwrap();
        let changed = || {
            let alone = seen
                .iter()
                .map(|(question, answer)| [(question.clone(), *answer)].into());
            alone
                .filter(|seen| Snapshot::take(&InputFiles::default(), seen).is_none())
                .count()
        };
        assert_eq!((seen.len(), changed()), (6, 0));
        let then = Disk::of(&Snapshot::take(&InputFiles::default(), &seen).unwrap());
        let kept = Disk::of(&disk.snapshot().unwrap());
        std::fs::write(at("a"), "2").unwrap();
        assert_eq!(changed(), 1);
        std::fs::write(at("b"), "1").unwrap();
        assert_eq!(changed(), 3);
        std::fs::create_dir(at("c")).unwrap();
        assert_eq!(changed(), 5);
        assert_eq!(then.bytes(at("a")).unwrap(), b"1");
        assert_eq!(kept.bytes(at("a")).unwrap(), b"1");
        assert_eq!(kept.files(directory.path()).unwrap().known, ["a"]);
        assert!(then.bytes(at("b")).is_err());
        assert_eq!(then.files(directory.path()).unwrap().known, ["a"]);
        assert_eq!(
            then.directories(directory.path()).unwrap(),
            Names::default()
        );
        assert_eq!(then.kind(directory.path()), Some(Kind::Directory));
        assert_eq!(then.kind(at("c")), None);
        assert!(disk.bytes(at("a")).is_ok());
        assert_eq!(disk.seen(), None);
        assert_eq!(Disk::default().seen(), None);
    }
}
