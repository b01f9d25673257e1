//! The notes by which a write says which branch has made it, and what that branch has changed.
//!
//! A plan with `-base` carries its [`BranchEdits`]. Its apply turns them into a [`BranchNote`] in
//! each record that it changes. The log gets the rest: removals, outputs and policies. An apply of
//! main ends the notes again, by its [`Settlement`].
//!
//! Read next: `actors/branch/owner.rs` decides from these notes who owns a resource.

mod edit;
mod name;
mod settlement;

pub use edit::{ConfigDigests, Edit, MergeStatus};
pub use name::{BranchName, RequestLabels};
pub use settlement::{SettledLog, SettledNote, Settlement};

use crate::transaction::Commit;
use crate::{Address, Mode, Record};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The field `branch` of a record whose configuration a branch has changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchNote {
    /// The branch.
    #[serde(flatten)]
    pub branch: BranchName,
    /// The commit of the apply.
    #[serde(flatten)]
    pub commit: Commit,
    /// The commit at which the branch has left its base.
    pub base: String,
    /// The difference from that base.
    #[serde(flatten)]
    pub edit: Edit,
    /// The address that the base has for the resource, if the branch has moved it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moved_from: Option<Address>,
    /// The other branches that have the same edit, and whose applies have found it live.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub shared_with: BTreeSet<BranchName>,
}

/// The changes of a plan with `-base`, each with the configuration that the base has for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchEdits {
    /// The branch.
    #[serde(flatten)]
    pub branch: BranchName,
    /// The commit at which the branch has left its base.
    pub base: String,
    /// The resources whose records the plan may write. The log does not have them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub resources: BTreeMap<Address, PlannedEdit>,
    /// The resources to which another branch has applied the same edit, each with the digest of
    /// its note. The log does not have them either.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shared: BTreeMap<Address, String>,
    /// The resources that may lose their records, each with the digest of its arguments in the
    /// base. Here and below, `None` means that the base lacks it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub removed: BTreeMap<Address, Option<String>>,
    /// Those of them whose objects stay.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub forgotten: BTreeSet<Address>,
    /// The IDs of the edited parts of outputs, each with the digest of its value in the base.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub outputs: BTreeMap<String, Option<String>>,
    /// The policies, each with the digest of its rule in the base.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub policies: BTreeMap<Address, Option<String>>,
}

/// The facts about one resource that only the plan knows, and that its note needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlannedEdit {
    /// The configuration in the base, or `None` if the base lacks the resource. A part that the
    /// text of the base can't tell is missing, and is taken from the old record.
    pub base: Option<ConfigDigests>,
    /// The digest of the arguments in the branch, evaluated with the records before the apply.
    pub arguments: Option<String>,
    /// True if those arguments had unknown parts.
    pub has_unknowns: bool,
    /// True if the branch has chosen another version of its provider than the record has.
    pub is_upgrade: bool,
    /// The address that the plan moves it from.
    pub moved_from: Option<Address>,
}

/// The commit and the branch that an apply runs from.
#[derive(Clone, Copy, Default)]
pub struct WriteOrigin<'a> {
    /// The commit, if the root is in a repository.
    pub commit: Option<&'a Commit>,
    /// The edits, if the plan is that of a branch with a name.
    pub edits: Option<&'a BranchEdits>,
}

impl Record {
    /// Returns the note of the branch that has last changed its configuration.
    pub fn branch_note(&self) -> Option<&BranchNote> {
        // A note holds only for the commit that it names.
        let note = self.extras.branch.as_deref()?;
        (self.extras.commit.as_deref() == Some(&note.commit.hash)).then_some(note)
    }

    /// Names the commit that has written it. The note of any other commit ends with that.
    pub fn set_commit(&mut self, commit: Option<&Commit>) {
        self.extras.commit = commit.map(|it| it.hash.as_str().into());
        if self.branch_note().is_none() {
            self.extras.branch = None;
        }
    }
}

impl BranchNote {
    /// Returns a digest that tells it from any later note. Other branches may come to share it.
    pub fn digest(&self) -> String {
        let facts = serde_json::json!([self.branch, self.commit, self.edit, self.moved_from]);
        ConfigDigests::digest(&facts)
    }

    /// Returns true if a branch has written or shares it.
    pub fn names(&self, branch: &BranchName) -> bool {
        let mut all = self.shared_with.iter().chain([&self.branch]);
        all.any(|it| it.is_same_request(branch))
    }
}

impl BranchEdits {
    /// Returns a record whose note names this branch too, if it still has the edit that they share.
    /// Its revision stays, so that no plan gets stale.
    pub fn share(&self, record: &Record) -> Option<Record> {
        let digest = self.shared.get(&record.addr)?;
        record.branch_note().filter(|it| it.digest() == *digest)?;

        let mut next = record.clone();
        let note = next.extras.branch.as_mut()?;
        note.shared_with.insert(self.branch.clone()).then_some(next)
    }

    /// Returns true if it has edits that no record can note.
    pub fn needs_log(&self) -> bool {
        !(self.removed.is_empty() && self.outputs.is_empty() && self.policies.is_empty())
    }

    /// Returns the part that the log keeps.
    #[must_use]
    pub fn for_log(&self) -> Self {
        Self {
            resources: BTreeMap::new(),
            shared: BTreeMap::new(),
            ..self.clone()
        }
    }
}

impl WriteOrigin<'_> {
    /// Notes in a new record who has given the resource its configuration. A write that only
    /// repairs drift keeps what the `old` record says.
    pub fn sign(self, record: &mut Record, old: Option<&Record>, changes_object: bool) {
        if record.mode == Mode::Data {
            return;
        }

        let planned = self.edits.and_then(|it| it.resources.get(&record.addr));

        // A provider's version is nobody's edit, unless older checkouts would undo what it has done
        // or could not read the record.
        let counts_version = changes_object && planned.is_some_and(|it| it.is_upgrade)
            || old.is_some_and(|it| it.schema_version < record.schema_version);
        let is_kept = |old: &&Record| {
            let (was, is) = (ConfigDigests::of(old), ConfigDigests::of(record));
            let is_edited = was.arguments != is.arguments
                || is.arguments.is_none()
                || changes_object && (was.provider != is.provider || was.files != is.files);
            let is_of_branch = |it: &PlannedEdit| {
                let in_base = it.base.as_ref().and_then(|it| it.provider.as_ref());
                let had_provider_of_base = in_base.is_some() && in_base == was.provider.as_ref();
                it.moved_from.is_some()
                    || counts_version && was.version != is.version
                    || had_provider_of_base && was.provider != is.provider
            };
            !is_edited && !planned.is_some_and(is_of_branch)
        };
        if let Some(old) = old.filter(is_kept) {
            record.extras.commit.clone_from(&old.extras.commit);
            record.extras.branch.clone_from(&old.extras.branch);
            return;
        }

        record.extras.commit = self.commit.map(|it| it.hash.as_str().into());
        record.extras.branch = None;
        let (Some(commit), Some(edits), Some(planned)) = (self.commit, self.edits, planned) else {
            return;
        };

        let earlier = old.and_then(Record::branch_note);
        let earlier = earlier.filter(|it| it.branch.is_same_request(&edits.branch));
        let edit = planned.edit(record, old, earlier, counts_version);

        // The branch has taken its work back, or has finished that of its base.
        if edit.is_empty() {
            record.extras.commit = Some(edits.base.as_str().into());
            return;
        }

        let moved_earlier = earlier.filter(|_| planned.base.is_none());
        let moved_earlier = moved_earlier.and_then(|it| it.moved_from.clone());
        record.extras.branch = Some(Box::new(BranchNote {
            branch: edits.branch.clone(),
            commit: commit.clone(),
            base: edits.base.clone(),
            edit,
            shared_with: BTreeSet::new(),
            moved_from: moved_earlier.or_else(|| planned.moved_from.clone()),
        }));
    }
}

impl PlannedEdit {
    /// Compares a new record with the base. `earlier` is the note of the same branch in the `old`
    /// record.
    fn edit(
        &self,
        record: &Record,
        old: Option<&Record>,
        earlier: Option<&BranchNote>,
        counts_version: bool,
    ) -> Edit {
        let mut before = self.base.clone();
        if let Some(before) = &mut before {
            let noted = earlier.and_then(|it| it.edit.before.clone());
            before.complete_from(noted.unwrap_or_default());
            before.complete_from(old.map(ConfigDigests::of).unwrap_or_default());
        }

        // A later checkout finds the same unknown parts, such as a `timestamp()`. And the record of
        // a change that has failed has no digest.
        let mut after = ConfigDigests::of(record);
        if self.has_unknowns || after.arguments.is_none() {
            after.arguments.clone_from(&self.arguments);
        }
        let is_noted = earlier.and_then(|it| it.edit.after.as_ref()?.version.as_ref());
        if !counts_version && is_noted.is_none() {
            after.version = None;
        }
        Edit::between(before, Some(after))
    }
}

#[cfg(test)]
mod tests;
