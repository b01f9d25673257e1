//! Finds the commit that a branch started from, and writes its files to a temporary directory.

use super::{Git, is_hash};
use pravo_actors::branch::{Files, Origin};
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The endings of the files whose edits show in the evaluation.
const SOURCES: [&str; 7] = [
    ".cue",
    ".tf",
    ".tf.json",
    ".tofu",
    ".tofu.json",
    ".tfvars",
    ".tfvars.json",
];

/// The mode of a submodule in a tree.
const SUBMODULE: &str = "160000";

/// The merge base of a checkout and another branch.
pub(crate) struct Base {
    pub(crate) commit: String,
    pub(crate) origin: Origin,
    temporary: TempDir,
}

impl Base {
    /// Writes the base's own files, and links to those that git does not have.
    ///
    /// # Errors
    /// Returns a sentence if git can't tell the base, or its files can't be written.
    pub(crate) fn find(git: &Git, reference: &str) -> Result<Self, String> {
        let root = git.directory.clone();
        let prefix = git.text(&["rev-parse", "--show-prefix"])?;
        let depth = Path::new(prefix.trim_end_matches('\n'))
            .components()
            .count();
        let top = root.ancestors().nth(depth).unwrap_or(&root).to_owned();
        let git = git.at(&top);

        let revision = format!("{reference}^{{commit}}");
        let other = git
            .hash(&["rev-parse", "--verify", "--end-of-options", &revision])
            .ok_or("git has no such commit; fetch it")?;
        let commit = git.hash(&["merge-base", &other, "HEAD"]).ok_or(
            "git knows no commit that both this checkout and that one contain; fetch the whole \
             history",
        )?;

        let commits = git.text(&["rev-list", &format!("{commit}..HEAD")])?;
        let edited = git.changed_files(&[&commit])?;
        let outdated = git.changed_files(&[&commit, &other])?;
        let other_files = |names: &[String]| {
            let is_source = |name: &&String| SOURCES.iter().any(|it| name.ends_with(it));
            let others = names.iter().filter(|name| !is_source(name));
            others.map(|name| top.join(name)).collect()
        };
        let files = Files {
            edited: other_files(&edited),
            outdated: other_files(&outdated),
            top: top.clone(),
            root,
        };

        let base = Self {
            commit,
            origin: Origin {
                reference: reference.to_owned(),
                commits: commits.lines().map(str::to_owned).collect(),
                files,
            },
            temporary: tempfile::tempdir().map_err(|error| format!("no directory: {error}"))?,
        };
        base.write_files(&git)?;
        base.link_submodules(&git, &edited)?;
        base.link_untracked(&git)?;
        Ok(base)
    }

    /// Returns the place of a path of the checkout among the files of the base.
    pub(crate) fn locate(&self, path: &Path) -> PathBuf {
        match path.strip_prefix(&self.origin.files.top) {
            Ok(inner) => self.top().join(inner),
            Err(_) => path.to_owned(),
        }
    }

    fn top(&self) -> PathBuf {
        self.temporary.path().join("files")
    }

    /// Checks the commit out through an index of its own, which leaves the repository as it is.
    fn write_files(&self, git: &Git) -> Result<(), String> {
        let mut git = git.clone();
        let index = self.temporary.path().join("index");
        git.variables.push(("GIT_INDEX_FILE".into(), index.into()));

        let prefix = format!("--prefix={}/", self.top().display());
        git.text(&["-c", "core.splitIndex=false", "read-tree", &self.commit])?;
        git.text(&["checkout-index", "--all", &prefix]).map(drop)
    }

    fn link_submodules(&self, git: &Git, edited: &[String]) -> Result<(), String> {
        for entry in git.names(&["ls-tree", "-r", "-z", &self.commit])? {
            let Some((_, name)) = entry
                .split_once('\t')
                .filter(|_| entry.starts_with(SUBMODULE))
            else {
                continue;
            };
            if edited.iter().any(|it| it == name) {
                return Err(format!(
                    "the submodule {name} has changed; plan without -base"
                ));
            }

            let linked = fs::remove_dir(self.top().join(name)).and_then(|()| self.link(name));
            linked.map_err(|error| format!("cannot link {name}: {error}"))?;
        }
        Ok(())
    }

    /// Links what tools have installed or generated. Any other new file is an edit of the branch.
    fn link_untracked(&self, git: &Git) -> Result<(), String> {
        let untracked = ["ls-files", "-z", "--others", "--directory"];
        let ignored = [&untracked[..], &["--ignored", "--exclude-standard"]].concat();
        let of_tools = git.names(&untracked)?.into_iter().filter(|name| {
            let mut parts = name.split('/');
            parts.any(|it| it.starts_with('.') || it == "cue.mod" || it.contains(".tfvars"))
        });

        for name in BTreeSet::from_iter(of_tools.chain(git.names(&ignored)?)) {
            self.link(name.trim_end_matches('/'))
                .map_err(|error| format!("cannot link {name}: {error}"))?;
        }
        Ok(())
    }

    fn link(&self, name: &str) -> io::Result<()> {
        let place = self.top().join(name);
        if place.symlink_metadata().is_ok() {
            return Ok(());
        }
        fs::create_dir_all(place.parent().unwrap_or(&place))?;
        symlink(self.origin.files.top.join(name), place)
    }

    /// Turns the link to a directory of the checkout into a directory of links to its entries, so
    /// that an entry can be replaced for the base alone.
    ///
    /// # Errors
    /// Fails if the directory is outside of the repository, or can't be made.
    pub(crate) fn unshare(&self, directory: &Path) -> io::Result<()> {
        let place = self.locate(directory);
        if place.is_symlink() {
            fs::remove_file(&place)?;
            fs::create_dir(&place)?;
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                symlink(entry.path(), place.join(entry.file_name()))?;
            }
        }

        let existing = place.ancestors().find_map(|it| it.canonicalize().ok());
        if !existing.is_some_and(|it| {
            self.top()
                .canonicalize()
                .is_ok_and(|top| it.starts_with(top))
        }) {
            return Err(io::Error::other("it is not a directory of the repository"));
        }
        Ok(())
    }
}

impl Git {
    fn at(&self, directory: &Path) -> Self {
        Self {
            directory: directory.to_owned(),
            ..self.clone()
        }
    }

    /// Returns what git prints, or a sentence with its complaint.
    fn text(&self, arguments: &[&str]) -> Result<String, String> {
        let output = self.run(arguments, "");
        let output = output.map_err(|error| format!("git can't be run: {error}"))?;
        if !output.status.success() {
            let complaint = String::from_utf8_lossy(&output.stderr);
            return Err(format!(
                "git says: {}",
                complaint.lines().next().unwrap_or_default()
            ));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    fn hash(&self, arguments: &[&str]) -> Option<String> {
        let text = self.text(arguments).ok()?;
        is_hash(text.trim()).then(|| text.trim().to_owned())
    }

    /// Returns the entries of a list that git prints with `-z`.
    fn names(&self, arguments: &[&str]) -> Result<Vec<String>, String> {
        let text = self.text(arguments)?;
        Ok(text.split_terminator('\0').map(str::to_owned).collect())
    }

    /// Returns the files that differ between two commits, or between one and the checkout.
    fn changed_files(&self, commits: &[&str]) -> Result<Vec<String>, String> {
        let diff = [
            "diff",
            "--name-only",
            "--no-renames",
            "--ignore-submodules=untracked",
            "-z",
        ];
        self.names(&[&diff, commits, &["--"]].concat())
    }
}
