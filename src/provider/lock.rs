//! The lock file of a root: which version of each provider was chosen, and the checksums of its
//! package. It has the form of the lock files of OpenTofu and Terraform, and may be that very file.

use crate::find::hcl;
use crate::{Constraint, FindError, Source, Version};
use pravo_model::InputFiles;
use pravo_model::NewFile;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;

/// The name of the lock file in the root of a specification.
pub const LOCK_FILE: &str = "pravo.lock.hcl";

/// The name of the lock file of OpenTofu and Terraform.
pub const TERRAFORM_LOCK_FILE: &str = ".terraform.lock.hcl";

const HEADER: &str = "\
# Written by \"pravo init\": the chosen version of each provider and the checksums of
# its package. Keep it in version control; \"pravo init -upgrade\" chooses again.
";

/// The file that locks the providers of a root.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LockFile {
    /// pravo's own.
    #[default]
    Own,
    /// That of OpenTofu and Terraform.
    Shared,
}

impl LockFile {
    /// Returns the name of the file.
    pub fn name(self) -> &'static str {
        match self {
            Self::Own => LOCK_FILE,
            Self::Shared => TERRAFORM_LOCK_FILE,
        }
    }

    /// Replaces the file in one step. The comment at its top stays as it is.
    ///
    /// # Errors
    /// Fails if it can't be written.
    pub fn write(self, root: &Path, lock: &Lock) -> std::io::Result<()> {
        let path = root.join(self.name());
        if lock.is_empty() && self == Self::Own {
            return std::fs::remove_file(path);
        }

        let old = std::fs::read_to_string(&path).unwrap_or_default();
        let comments = old
            .split_inclusive('\n')
            .take_while(|it| it.starts_with('#'));
        let text = match String::from_iter(comments) {
            header if header.ends_with('\n') => lock.to_string().replacen(HEADER, &header, 1),
            _ => lock.to_string(),
        };

        NewFile::beside(&path, NewFile::SHARED)?
            .with(text)?
            .replace()
    }
}

/// The entry of one provider in a lock file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Locked {
    /// The version that was chosen.
    pub version: Version,
    /// The constraint at the time it was chosen.
    pub constraint: Constraint,
    /// Checksums of the package, each with its scheme: `h1:` over the files, `zh:` over the
    /// archive. There may be those of other platforms.
    pub hashes: BTreeSet<String>,
}

/// The content of a lock file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lock(BTreeMap<Source, Locked>);

impl Lock {
    /// Reads the lock file of a root. A missing file counts as empty.
    ///
    /// # Errors
    /// Fails if the file is unreadable or invalid, or if a Terraform folder has the lock file of a
    /// root in CUE, whose versions would not hold.
    pub fn read(files: &InputFiles, root: &Path, file: LockFile) -> Result<Self, FindError> {
        if file == LockFile::Shared && files.exists(&root.join(LOCK_FILE)) {
            return Err(FindError::Lock {
                file: Path::new(".").join(LOCK_FILE),
                problem: format!(
                    "a Terraform folder does not read it; rename it to {TERRAFORM_LOCK_FILE}, or \
                     delete it"
                ),
            });
        }

        let wrong = |problem| FindError::Lock {
            file: Path::new(".").join(file.name()),
            problem,
        };
        match files.read_to_string(&root.join(file.name())) {
            Ok(text) => Self::parse(&text).map_err(wrong),
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(wrong(error.to_string()))
            }
            Err(_) => Ok(Self::default()),
        }
    }

    /// Returns true if both lock the same versions of the same providers.
    pub fn has_same_versions(&self, other: &Self) -> bool {
        let is_in_other = |(source, locked): (&Source, &Locked)| {
            other
                .get(source)
                .is_some_and(|it| it.version == locked.version)
        };
        self.0.len() == other.0.len() && self.0.iter().all(is_in_other)
    }

    /// Returns true if both differ at most in their constraints.
    pub fn has_same_packages(&self, other: &Self) -> bool {
        let [own, theirs] = [self, other].map(|lock| {
            lock.0
                .iter()
                .map(|(source, it)| (source, &it.version, &it.hashes))
        });
        own.eq(theirs)
    }

    /// Parses a lock file.
    ///
    /// # Errors
    /// Returns the problem, with its line or provider.
    pub fn parse(text: &str) -> Result<Self, String> {
        let root = hcl::read(text)?;
        let mut all = BTreeMap::new();
        for (key, body) in root.entries() {
            let Some(name) = key.strip_prefix("provider ") else {
                return Err(format!(
                    "{key:?} is not known; want provider \"SOURCE\" {{…}}"
                ));
            };
            let source = Source::parse(name)?;
            let locked = locked(body).map_err(|problem| format!("{name}: {problem}"))?;
            if all.insert(source, locked).is_some() {
                return Err(format!("{name} is there twice"));
            }
        }
        Ok(Self(all))
    }

    /// Returns the entry of a provider.
    pub fn get(&self, source: &Source) -> Option<&Locked> {
        let same = || self.0.iter().find(|(other, _)| other.same(source));
        self.0.get(source).or_else(|| Some(same()?.1))
    }

    /// Returns the providers that have an entry.
    pub fn sources(&self) -> impl Iterator<Item = &Source> {
        self.0.keys()
    }

    /// Returns a source with the host that its entry has.
    pub fn spelling<'a>(&'a self, source: &'a Source) -> &'a Source {
        if self.0.contains_key(source) {
            return source;
        }
        self.0
            .keys()
            .find(|other| other.same(source))
            .unwrap_or(source)
    }

    /// Locks a provider. The same version from the same host keeps the checksums that it had.
    pub fn set(&mut self, source: &Source, mut locked: Locked) {
        let old = self
            .0
            .get(source)
            .filter(|old| old.version == locked.version);
        locked
            .hashes
            .extend(old.iter().flat_map(|old| old.hashes.clone()));
        self.0.retain(|other, _| !other.same(source));
        self.0.insert(source.clone(), locked);
    }

    /// Keeps the providers that pass a test.
    pub fn retain(&mut self, mut keep: impl FnMut(&Source) -> bool) {
        self.0.retain(|source, _| keep(source));
    }

    /// Returns true if nothing is locked.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

fn locked(body: &hcl::Value) -> Result<Locked, String> {
    let (mut version, mut constraint, mut hashes) = (None, Constraint::default(), BTreeSet::new());
    for (key, value) in body.entries() {
        match (key, value) {
            ("version", hcl::Value::Text(text)) => {
                let parsed = Version::parse(text);
                version = Some(parsed.ok_or_else(|| format!("{text:?} is not a version"))?);
            }
            ("constraints", hcl::Value::Text(text)) => constraint = Constraint::parse(text)?,
            ("hashes", hcl::Value::List(_)) => hashes.extend(value.texts()),
            _ => return Err(format!("{key} is not known here")),
        }
    }
    Ok(Locked {
        version: version.ok_or("the version is missing")?,
        constraint,
        hashes,
    })
}

impl fmt::Display for Lock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(HEADER)?;
        for (source, locked) in &self.0 {
            writeln!(f, "\nprovider \"{source}\" {{")?;
            let constraint = locked.constraint.to_string();
            if constraint.is_empty() {
                writeln!(f, "  version = \"{}\"", locked.version)?;
            } else {
                writeln!(f, "  version     = \"{}\"", locked.version)?;
                writeln!(f, "  constraints = \"{constraint}\"")?;
            }
            if !locked.hashes.is_empty() {
                writeln!(f, "  hashes = [")?;
                for hash in &locked.hashes {
                    writeln!(f, "    \"{hash}\",")?;
                }
                writeln!(f, "  ]")?;
            }
            writeln!(f, "}}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
