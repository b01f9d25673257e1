//! Finds the commit that a branch started from, and what the branch has changed since.

use super::{Git, Snapshot, is_source};
use pravo_actors::branch::{BranchOrigin, ChangedFiles};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The merge base of a checkout and another branch.
#[derive(Clone)]
pub(crate) struct MergeBase {
    /// The difference between the two. The caller adds the name of the branch.
    pub(crate) origin: BranchOrigin,
    /// The branch that is checked out, unless that is a bare commit.
    pub(crate) current_branch: Option<String>,
    /// The commit that the other branch has now.
    pub(crate) tip: String,
    pub(crate) snapshot: Arc<Snapshot>,
}

/// The bases that the roots and rounds of one command share, by the top directory of each checkout
/// and the name of the other branch.
#[derive(Default)]
pub(crate) struct MergeBases(Mutex<BTreeMap<(PathBuf, String), MergeBase>>);

impl MergeBases {
    /// Like [`MergeBase::find`], but writes the files of a checkout's base only once.
    pub(crate) fn find(
        &self,
        git: &Git,
        root: &Path,
        reference: &str,
    ) -> Result<MergeBase, String> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut base = match known.entry((git.at_top()?.directory, reference.to_owned())) {
            Entry::Occupied(entry) => entry.get().clone(),
            Entry::Vacant(entry) => entry.insert(MergeBase::find(git, root, reference)?).clone(),
        };
        root.clone_into(&mut base.origin.files.root);
        Ok(base)
    }

    /// Returns true if no files of a base were written.
    pub(crate) fn is_empty(&self) -> bool {
        let known = self.0.lock();
        known.unwrap_or_else(PoisonError::into_inner).is_empty()
    }
}

impl MergeBase {
    /// Finds the base for a root, and writes its files.
    ///
    /// # Errors
    /// Returns a sentence if git can't tell the base, or its files can't be written.
    fn find(git: &Git, root: &Path, reference: &str) -> Result<Self, String> {
        let git = git.at_top()?;
        let top = &git.directory;

        let revision = format!("{reference}^{{commit}}");
        let other = git
            .hash(&["rev-parse", "--verify", "--end-of-options", &revision])
            .ok_or("git has no such commit; fetch it")?;
        let commit = git.hash(&["merge-base", &other, "HEAD"]).ok_or(
            "git knows no commit that both this checkout and that one contain; fetch the whole \
             history",
        )?;

        let commits = git.text(&["rev-list", &format!("{commit}..HEAD")])?;
        let other_files = |names: Vec<String>| {
            let others = names.into_iter().filter(|name| !is_source(Path::new(name)));
            others.map(|name| top.join(name)).collect()
        };
        let edited = git.changed_files(&[&commit])?;
        let may_have_values =
            |name: &String| !is_source(Path::new(name)) || name.contains(".tfvars");
        let snapshot = super::Snapshots::default().of(&git, &commit);
        let snapshot = snapshot.map_err(|it| format!("{it}; plan without -base"))?;
        let files = ChangedFiles {
            untracked: snapshot.untracked().cloned().collect(),
            may_edit_values: edited.iter().any(may_have_values),
            edited: other_files(edited),
            outdated: other_files(git.changed_files(&[&commit, &other])?),
            top: top.clone(),
            root: root.to_owned(),
        };

        Ok(Self {
            snapshot,
            current_branch: git.current_branch(),
            tip: other.clone(),
            origin: BranchOrigin {
                reference: reference.to_owned(),
                is_current: commit == other,
                base: commit,
                commits: commits.lines().map(str::to_owned).collect(),
                name: None,
                files,
            },
        })
    }
}
