//! Hashes the files that a configuration names.
//!
//! Some providers get only a path, such as that of a Helm chart, and read the files themselves. No
//! schema says which strings are paths, so most strings count that lead to a file or a directory.
//! A record keeps the digest, and a plan refreshes it when the digest differs. So a string that is
//! wrongly taken for a path costs a refresh, and never changes a plan.

use digest_io::IoWrapper;
use pravo_model::hash::hex;
use pravo_model::{Data, Name, Syntax, Type};
use sha2::{Digest, Sha256};
use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// The digest of files that can't be read, are too many, lie outside the checkout, or changed while
/// a provider used them.
const UNKNOWN: &str = "unknown";

const MAX_PATH_BYTES: usize = 1024;

/// The most that is read below one path. Beyond that, a refresh is cheaper.
const MAX_SIZE: Size = Size {
    entries: 20_000,
    bytes: 1 << 30,
};

/// Below a path with more than this, files are read once in a command, and not for each resource.
const MAX_REREAD_SIZE: Size = Size {
    entries: 200,
    bytes: 1 << 20,
};

/// The entries of a directory that the tools themselves write.
const SKIPPED: [&str; 6] = [
    ".git",
    ".pravo",
    ".terraform",
    ".terragrunt-cache",
    "cue.mod",
    "pravo.state",
];

/// Without a repository, the checkout is taken to begin this many directories above the root.
const ASSUMED_DEPTH: usize = 3;

/// The files of one checkout.
pub(crate) struct NamedFiles {
    /// The directory that providers run in.
    root: PathBuf,
    /// The top of the checkout.
    top: PathBuf,
    /// The language of the root.
    syntax: Syntax,
    /// The digests of the large files and directories, by path and change time.
    large: Mutex<HashMap<(PathBuf, ChangeTime), Option<String>>>,
}

/// Seconds and nanoseconds.
type ChangeTime = [i64; 2];

#[derive(Clone, Copy, Default)]
struct Size {
    entries: usize,
    bytes: u64,
}

/// Returns true if files are known to be as they were when a digest was recorded.
pub(crate) fn are_unchanged(recorded: Option<&Name>, now: Option<&Name>) -> bool {
    recorded == now && now.is_none_or(|digest| *digest != UNKNOWN)
}

/// Returns a digest that matches no files.
pub(crate) fn unknown() -> Option<Name> {
    Some(UNKNOWN.into())
}

impl NamedFiles {
    pub(crate) fn new(root: &Path, syntax: Syntax) -> Self {
        let root = root.canonicalize().unwrap_or_else(|_| root.to_owned());

        // Terragrunt runs a root in a clone inside the checkout, so the outermost repository
        // counts.
        let repository = root
            .ancestors()
            .filter(|it| it.join(".git").exists())
            .last();
        let above = root.ancestors().take(ASSUMED_DEPTH + 1);
        let assumed = above.filter(|it| it.parent().is_some()).last();
        Self {
            top: repository.or(assumed).unwrap_or(&root).to_owned(),
            root,
            syntax,
            large: Mutex::default(),
        }
    }

    /// Returns the digest of all that a configuration names, or `None` if nothing of it exists.
    pub(crate) fn digest(&self, config: &Data, kind: &Type) -> Option<Name> {
        let mut texts = BTreeSet::new();
        add_candidates(config, kind, &mut texts);

        let mut hasher = None;
        for text in texts {
            let Some(path) = self.path_of(text) else {
                continue;
            };
            let content = match fs::metadata(&path) {
                Ok(found) if !found.is_dir() && !found.is_file() => continue,
                Ok(_) if self.is_mere_ancestor(&path) => continue,
                Ok(_) if !self.is_in_checkout(&path) => None,
                Ok(metadata) => self.digest_at(path, &metadata),
                Err(error)
                    if error.kind() == io::ErrorKind::PermissionDenied
                        && path.starts_with(&self.top) =>
                {
                    None
                }
                Err(_) => continue,
            };

            let Some(content) = content else {
                return unknown();
            };
            if !content.is_empty() {
                hasher.get_or_insert_with(Sha256::new).update(content);
            }
        }
        hasher.map(|it| hex(&it.finalize()).as_str().into())
    }

    /// Returns the digest to record after a provider call, given the one from before the call.
    pub(crate) fn after_call(
        &self,
        config: &Data,
        kind: &Type,
        before: Option<&Name>,
    ) -> Option<Name> {
        let now = self.digest(config, kind);
        if now.as_ref() == before {
            now
        } else {
            unknown()
        }
    }

    fn path_of(&self, text: &str) -> Option<PathBuf> {
        if text.len() > MAX_PATH_BYTES || text.contains('\n') {
            return None;
        }

        // A pattern stands for the directory in which it begins.
        let mut text = text.strip_prefix("file://").unwrap_or(text);
        if let Some((fixed, _)) = text.split_once('*') {
            text = fixed.rsplit_once('/')?.0;
        }

        (!text.is_empty()).then(|| self.root.join(text))
    }

    /// Returns true for a path such as `/` or `/home`, which configurations name for other reasons.
    fn is_mere_ancestor(&self, path: &Path) -> bool {
        let is_in_repository = path.starts_with(&self.top) && self.top.join(".git").exists();
        self.root.starts_with(path) && path != self.root && !is_in_repository
    }

    /// A link that lies below the root counts wherever it leads, and so does one that leads in.
    fn is_in_checkout(&self, path: &Path) -> bool {
        let goes_up = path.components().any(|it| it == Component::ParentDir);
        path.starts_with(&self.root) && !goes_up
            || path
                .canonicalize()
                .is_ok_and(|it| it.starts_with(&self.top))
    }

    /// Returns true for an entry of a directory that pravo writes, or reads as a part of the root.
    fn is_skipped(&self, directory: &Path, name: &str) -> bool {
        // Terraform's file has a backup, a lock and a copy, and each write begins with a draft.
        let is_draft = name.starts_with(".tmp") && name.len() == ".tmpXXXXXX".len();
        SKIPPED.contains(&name)
            || name.contains(".tfstate")
            || is_draft
            || self.syntax.is_source(name, directory == self.root)
    }

    fn digest_at(&self, path: PathBuf, metadata: &Metadata) -> Option<String> {
        let mut large = self.large.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (path, [metadata.ctime(), metadata.ctime_nsec()]);
        if let Some(digest) = large.get(&key) {
            return digest.clone();
        }

        let mut size = Size::default();
        let digest = hash_tree(&key.0, &mut size, |parent, name| {
            self.is_skipped(parent, name)
        })
        .ok();
        if size.exceeds(MAX_REREAD_SIZE) {
            large.insert(key, digest.clone());
        }
        digest
    }
}

impl Size {
    fn exceeds(self, limit: Self) -> bool {
        self.entries > limit.entries || self.bytes > limit.bytes
    }
}

/// Collects the strings that may be paths. A value in a map needs a slash, since most are tags.
fn add_candidates<'a>(value: &'a Data, kind: &Type, found: &mut BTreeSet<&'a str>) {
    let element = match kind {
        Type::List(inner) | Type::Set(inner) | Type::Map(inner) => inner,
        _ => &Type::Dynamic,
    };
    match (value, kind) {
        (Data::String(text), _) => {
            found.insert(text);
        }
        (Data::Dynamic(_, inner), _) => add_candidates(inner, &Type::Dynamic, found),
        (Data::List(items), _) => items
            .iter()
            .for_each(|it| add_candidates(it, element, found)),
        (Data::Map(entries), Type::Object(attributes, _)) => {
            for (name, inner) in entries.iter() {
                add_candidates(inner, attributes.get(name).unwrap_or(element), found);
            }
        }
        (Data::Map(entries), _) => {
            for inner in entries
                .values()
                .filter(|it| it.as_str().is_none_or(|text| text.contains('/')))
            {
                add_candidates(inner, element, found);
            }
        }
        _ => {}
    }
}

/// Hashes what git keeps of the files at or below a path: names, contents and executable bits.
/// The result is empty if there is no file.
fn hash_tree(
    top: &Path,
    size: &mut Size,
    is_skipped: impl Fn(&Path, &str) -> bool,
) -> io::Result<String> {
    let mut files = Vec::new();
    let mut pending = vec![top.to_owned()];
    while let Some(path) = pending.pop() {
        let metadata = fs::metadata(&path)?;
        if metadata.is_dir() {
            for entry in fs::read_dir(&path)? {
                let name = entry?.file_name();
                if !is_skipped(&path, &name.to_string_lossy()) {
                    size.entries += 1;
                    pending.push(path.join(name));
                }
            }
        } else if metadata.is_file() {
            size.bytes += metadata.len();
            files.push((path, metadata.len(), metadata.mode() & 0o100 != 0));
        }

        if size.exceeds(MAX_SIZE) {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
    }

    if files.is_empty() {
        return Ok(String::new());
    }

    files.sort();
    let mut hasher = IoWrapper(Sha256::new());
    for (path, length, is_executable) in files {
        let name = path.strip_prefix(top).unwrap_or(&path).display();
        hasher
            .0
            .update(format!("{name}\0{length} {is_executable}\0"));
        io::copy(&mut io::Read::take(File::open(&path)?, length), &mut hasher)?;
    }
    Ok(hex(&hasher.0.finalize()))
}
