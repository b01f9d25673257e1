//! The writes that a plan leaves to its apply.
//!
//! A plan of a Terraform folder refreshes, moves and imports only in memory. Its records keep their
//! stored revisions, so nothing that another plan does can make it stale.

use super::{Attributes, Record};
use crate::{Address, Time, hash};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// The differences between the records of a plan and the stored ones.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CarriedWrites {
    /// The old address of each record that moves, by its new one.
    pub moves: BTreeMap<Address, Address>,
    /// The records of the imported objects.
    pub imports: BTreeMap<Address, Record>,
    /// The results of refreshes, by the addresses that the records have after the moves.
    pub refreshes: BTreeMap<Address, CarriedRefresh>,
    /// The locks of stopped applies that hide no unknown outcome, and can be removed.
    pub left_locks: BTreeSet<Address>,
    /// The records whose import no apply has confirmed, and that are to be removed.
    pub undone_imports: BTreeSet<Address>,
    /// The records whose move no apply has confirmed, and that are to go back.
    pub undone_moves: BTreeSet<Address>,
}

impl CarriedWrites {
    /// Returns true if there is nothing to write.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the part that says where the records are. It has no values, and so no secrets.
    #[must_use]
    pub fn addresses_only(&self) -> Self {
        Self {
            moves: self.moves.clone(),
            undone_imports: self.undone_imports.clone(),
            undone_moves: self.undone_moves.clone(),
            ..Self::default()
        }
    }

    /// Drops the writes of a node whose change is applied.
    pub fn remove(&mut self, address: &Address) {
        self.moves.remove(address);
        self.imports.remove(address);
        self.refreshes.remove(address);
    }
}

/// The result of one refresh.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CarriedRefresh {
    /// The record with the new values. It has the stored revision.
    pub record: Record,
    /// The time of the refresh that the stored record had.
    pub replaces: Option<Time>,
}

impl CarriedRefresh {
    /// Returns true unless somebody has changed the record since, or has stored a later refresh.
    pub fn is_newer_than(&self, stored: &Record) -> bool {
        let is_newer =
            stored.refreshed_at == self.replaces || stored.refreshed_at < self.record.refreshed_at;
        is_newer && stored.fits(&self.record.at())
    }

    /// Returns a stored record with the results of this refresh.
    pub fn merged_into(&self, stored: &Record) -> Record {
        let read = &self.record;
        let mut next = Record {
            attributes: read.attributes.clone(),
            schema_version: read.schema_version,
            gone: read.gone,
            updated_at: stored.updated_at.max(read.updated_at),
            ..stored.clone()
        };

        // An apply clears the time if it may have damaged the object. An earlier refresh says
        // nothing about that, so the next plan still has to read it.
        if stored.refreshed_at.is_some() || self.replaces.is_none() {
            next.refreshed_at = read.refreshed_at;
        }

        let (extras, read) = (&mut next.extras, &read.extras);
        extras.private.clone_from(&read.private);
        extras.identity.clone_from(&read.identity);
        extras.identity_schema_version = read.identity_schema_version;
        extras.sensitive.clone_from(&read.sensitive);
        extras.drifted_at = read.drifted_at;
        extras.drifted_in.clone_from(&read.drifted_in);
        extras.provider_config.clone_from(&read.provider_config);
        extras.files.clone_from(&read.files);
        next
    }
}

impl Record {
    /// Returns a digest of all that a refresh leaves as it is. It covers no value of the object.
    pub fn digest_without_refresh(&self) -> String {
        let mut rest = Self {
            attributes: Attributes::default(),
            gone: false,
            revision: 0,
            refreshed_at: None,
            updated_at: None,
            txn: None,
            ..self.clone()
        };

        let extras = &mut rest.extras;
        extras.private = None;
        extras.identity = None;
        extras.identity_schema_version = None;
        extras.drifted_at = None;
        extras.drifted_in.clear();
        extras.files = None;
        extras.move_history = None;
        hash::sha256_hex(rest.to_text().as_bytes())
    }

    /// Returns true if it has this [`Record::digest_without_refresh`], and no apply has marked it
    /// as due for a read.
    pub fn is_only_refreshed_since(&self, digest: &str) -> bool {
        self.refreshed_at.is_some() && self.digest_without_refresh() == digest
    }
}

/// A plan file has the text of a record as a string, which keeps every digit of its numbers.
impl Serialize for Record {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&self.to_text())
    }
}

impl<'de> Deserialize<'de> for Record {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        Self::parse(String::deserialize(from)?.as_bytes()).map_err(serde::de::Error::custom)
    }
}
