//! Says which records a plan expects, and finds those that are otherwise.
//!
//! The apply of a plan and the listing of stored plans both ask here, so they give one verdict.

use super::{Mode, Record, Revision, RevisionMatch};
use crate::{Address, Spelling, hash};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// All that a plan expects of the records, as they are after the writes that it carries.
#[derive(Clone, Debug, Default)]
pub struct Expectations {
    /// The revisions of the records that it changes.
    pub changes: BTreeMap<Address, Revision>,
    /// The revisions of those that it only reads.
    pub reads: BTreeMap<Address, Revision>,
    /// The facts that revisions don't tell.
    pub details: ExpectedDetails,
}

/// The part of [`Expectations`] beside the revisions. A stored plan has it in its summary.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExpectedDetails {
    /// The old address of each change that moves its resource.
    pub homes: BTreeMap<Address, Address>,
    /// The moves that the apply has yet to write, in the same form.
    pub moves: BTreeMap<Address, Address>,
    /// The [`Record::import_digest`] of each import, if it is known. An apply that failed may have
    /// written that record.
    pub imports: BTreeMap<Address, Option<String>>,
    /// The [`Record::digest_without_refresh`] of each record that the plan has refreshed. The
    /// nightly check for drift gives it a new revision, although the plan knows of that drift.
    pub refreshed: BTreeMap<Address, String>,
    /// The [`Record::identity_digest`] of each read that the apply can judge by its values.
    pub identities: BTreeMap<Address, String>,
    /// The data sources whose answers the plan carries. It expects nothing of their records.
    pub answers: BTreeSet<Address>,
    /// The objects that the plan destroys.
    pub destroys: BTreeMap<Address, ExpectedDestroy>,
    /// The nodes whose recorded edges the plan does not bring up to date.
    pub unplanned: BTreeSet<Address>,
    /// The edges of its text around the objects that it destroys, for a reader without that text.
    #[serde(skip_serializing_if = "KnownEdges::is_empty")]
    pub known_edges: KnownEdges,
}

/// The declared dependencies of the objects that a plan destroys, and of all that use them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct KnownEdges(pub BTreeMap<Address, Vec<Address>>);

impl KnownEdges {
    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns false if the text lacks an edge that may lead to one of those objects.
    pub fn may_have(&self, node: &Address, dependency: &Address) -> bool {
        match self.0.get(node) {
            Some(declared) => declared.binary_search(dependency).is_ok(),
            None if dependency.is_group() => self.is_empty(),
            None => !self.0.contains_key(dependency),
        }
    }
}

/// An object that a plan deletes or replaces.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ExpectedDestroy {
    /// True for a replacement.
    pub is_replaced: bool,
    /// The records that the plan knows to use it.
    pub users: BTreeSet<Address>,
}

/// A record that is not as the plan expects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StaleRecord {
    /// The node.
    pub address: Address,
    /// The current revision.
    pub found: Revision,
    /// The revision that the plan was made against.
    pub expected: Revision,
    /// True if the plan only reads the record.
    pub read_only: bool,
}

impl StaleRecord {
    /// Returns the reason why the plan is stale, in the spelling of a root.
    pub fn text(&self, spelling: &Spelling) -> String {
        let address = spelling.of(&self.address);
        let mut text = if self.found.compare_to(&self.expected) == RevisionMatch::Recreated {
            format!("{address} was removed and created again since the plan was made")
        } else if self.found.count == self.expected.count {
            format!("another plan has moved a different record to {address}")
        } else {
            format!(
                "{address} changed in state (revision {}, plan expected {})",
                self.found.count, self.expected.count
            )
        };
        if self.read_only {
            text.push_str("; the plan reads it");
        }
        text
    }
}

/// Returns the reason why a plan is stale if an object that it destroys has a new user.
pub fn new_user_text(used: &Address, by: &Address, spelling: &Spelling) -> String {
    format!(
        "{} has come to depend on {}",
        spelling.of(by),
        spelling.of(used)
    )
}

impl Expectations {
    /// Returns the revision of each record that is changed or read.
    pub fn revisions(&self) -> BTreeMap<&Address, &Revision> {
        self.changes.iter().chain(&self.reads).collect()
    }

    /// Makes every write to a read a conflict, for a caller that can't judge its values.
    #[must_use]
    pub fn by_revisions(mut self) -> Self {
        self.details.identities.clear();
        self
    }

    /// Notes that a change is applied, and has left this revision.
    pub fn note_applied(&mut self, address: &Address, left: &Revision) {
        self.changes.insert(address.clone(), left.clone());

        let details = &mut self.details;
        details.homes.remove(address);
        details.moves.remove(address);
        details.imports.remove(address);
        details.refreshed.remove(address);
        details.destroys.remove(address);
    }

    /// Returns the records that make the plan stale.
    pub fn conflicts<'a>(
        &self,
        current: impl Fn(&Address) -> Option<&'a Record>,
    ) -> Vec<StaleRecord> {
        let changes = self.changes.iter().map(|it| (it, false));
        let reads = self.reads.iter().map(|it| (it, true));

        let conflict = |((address, expected), read_only): ((&Address, &Revision), bool)| {
            let record = current(address);
            let holds = record.map_or(expected.count == 0, |it| {
                self.fits(it, expected) || read_only && self.is_updated_in_place(it, expected)
            });
            (!holds).then(|| StaleRecord {
                address: address.clone(),
                found: record.map_or_else(Revision::none, Record::at),
                expected: expected.clone(),
                read_only,
            })
        };
        changes
            .chain(reads)
            .filter(|((address, _), _)| !self.details.answers.contains(*address))
            .filter_map(conflict)
            .collect()
    }

    /// Returns the reads that another apply has updated. They are no conflicts, but the plan holds
    /// only if it evaluates the same with their new values.
    pub fn updated_reads<'a>(
        &self,
        current: impl Fn(&Address) -> Option<&'a Record>,
    ) -> Vec<&'a Record> {
        let updated = |(address, expected): (&Address, &Revision)| {
            current(address)
                .filter(|it| !self.fits(it, expected) && self.is_updated_in_place(it, expected))
        };
        self.reads.iter().filter_map(updated).collect()
    }

    /// Returns true if a record is the one that the plan was made from.
    fn fits(&self, record: &Record, expected: &Revision) -> bool {
        if self.is_import(record) {
            return true;
        }

        // The move of an earlier part may have changed its edges, while it had its old address.
        let former = self.details.moves.get(&record.addr);
        let has_revision =
            record.fits(expected) || former.is_some_and(|it| record.was_at(it, expected));

        let refreshed = self.details.refreshed.get(&record.addr);
        let is_same = self.has_same_home(record, expected) && has_revision
            || refreshed.is_some_and(|it| record.is_only_refreshed_since(it));
        is_same && !self.is_in_the_way(record)
    }

    fn is_import(&self, record: &Record) -> bool {
        match self.details.imports.get(&record.addr) {
            Some(Some(digest)) => record.import_digest() == *digest,
            Some(None) => record.extras.imported.is_some(),
            None => false,
        }
    }

    /// Another plan may have moved a record with an equal revision into the place of this one.
    fn has_same_home(&self, record: &Record, expected: &Revision) -> bool {
        let home = self.details.homes.get(&record.addr);
        match (record.extras.moved_from.first(), home) {
            (Some(found), Some(home)) => found == home,
            (Some(_), None) => record.revision == expected.count,
            (None, _) => true,
        }
    }

    /// Returns true if the plan moves a resource to the address of this record, which is another
    /// one. Resources that one apply has created have equal revisions, so those can't tell.
    fn is_in_the_way(&self, record: &Record) -> bool {
        self.details.moves.get(&record.addr).is_some_and(|from| {
            let moved_from = &record.extras.moved_from;
            let has_come = moved_from.last().or(record.moved_by_apply_from());
            record.mode == Mode::Managed && has_come != Some(from)
        })
    }

    /// Returns true if a record still has the object that the plan has read, and each write since
    /// then has come to its end.
    fn is_updated_in_place(&self, record: &Record, expected: &Revision) -> bool {
        let identity = self.details.identities.get(&record.addr);
        let is_later = record.at().compare_to(expected) == RevisionMatch::Changed
            && record.revision > expected.count;
        let has_stayed = record.extras.moved_from.is_empty()
            && record.moved_by_apply_from().is_none()
            && !self.details.moves.contains_key(&record.addr);

        is_later
            && has_stayed
            && record.is_finished()
            && !(record.gone || record.tainted)
            && identity.is_some_and(|it| *it == record.identity_digest())
    }
}

impl Record {
    /// Returns true if its last change has left nothing to do or to read.
    pub fn is_finished(&self) -> bool {
        !self.config_hash.is_empty()
            && self.refreshed_at.is_some()
            && self.extras.deposed.is_empty()
    }

    /// Returns a digest of the facts that say which object it has.
    pub fn identity_digest(&self) -> String {
        let origin = &self.origin;
        let id = (self.mode == Mode::Managed).then(|| self.attributes.value().get("id").cloned());
        let facts = serde_json::json!([
            origin.type_name.as_str(),
            origin.provider.as_str(),
            origin.provider_key.as_str(),
            self.schema_version,
            id,
        ]);
        hash::sha256_hex(facts.to_string().as_bytes())
    }

    /// Returns a digest by which a plan knows the record of its own import.
    pub fn import_digest(&self) -> String {
        let facts = serde_json::json!([self.revision, self.extras.imported, self.object_digest()]);
        hash::sha256_hex(facts.to_string().as_bytes())
    }
}
