//! Records of a state, each written on its own.

use super::{RECORDS, State, Versioned, is_own};
use crate::{Error, IndexedRecords, ListedObject, Object, Version, WriteOutcome};
use pravo_model::{Address, Record, name};
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use tokio::task::JoinSet;

/// All records of a state, by address. A record is large, so it is shared and not moved around.
pub type Records = BTreeMap<Address, Arc<Versioned<Record>>>;

/// A batch of records that were read together.
type Piece = Vec<(Address, Arc<Versioned<Record>>)>;

/// The number of records in one batch.
const PIECE: usize = 512;

/// The number of batches that are read concurrently.
const PIECES: usize = 4;

/// The number of records that are read one by one, rather than through a listing.
const FEW: usize = 16;

/// The maximum number of further listings. One that lags behind names a deleted record every time.
const MAX_LISTINGS: usize = 4;

impl State {
    /// Returns the record of a node; `None` if there is none.
    ///
    /// # Errors
    /// Fails if the record is unreadable, damaged or has another address. It is never treated as
    /// missing.
    pub async fn record(&self, addr: &Address) -> Result<Option<Versioned<Record>>, Error> {
        let key = record_key(addr);
        let Some(object) = self.objects.get(&key).await? else {
            return Ok(None);
        };
        let stored = self.parse_record(&key, &object)?;
        if stored.addr != *addr {
            return Err(self.misplaced(&key, &stored.addr, addr));
        }
        Ok(Some(stored))
    }

    /// Returns all records, read in parallel.
    ///
    /// # Errors
    /// Fails like [`State::record`], for the first damaged record in the order of file names.
    pub async fn records(&self) -> Result<Records, Error> {
        if self.meta().is_some_and(|meta| !meta.sealed)
            && let Some(IndexedRecords {
                mut records,
                others,
            }) = self.objects.indexed().await?
        {
            let listed = records.len() + others.len();
            records.extend(self.records_of(&others).await?);
            return self.with_moved(records, listed).await;
        }

        let mut listing = self.objects.list_versions(RECORDS).await?;
        listing.retain(|listed| is_own(&listed.key, RECORDS, ".json"));
        let records = self.records_in(&listing).await?;
        self.with_moved(records, listing.len()).await
    }

    /// Lists the records again if fewer were found than were `listed`. A record that has vanished
    /// may have moved, and a plan that misses both its addresses would create its object again.
    async fn with_moved(&self, mut records: Records, mut listed: usize) -> Result<Records, Error> {
        for _ in 0..MAX_LISTINGS {
            if records.len() >= listed {
                break;
            }

            let found = HashSet::<String>::from_iter(records.keys().map(record_key));
            let mut keys = self.keys(RECORDS, ".json").await?;
            keys.retain(|key| !found.contains(key));
            listed = records.len() + keys.len();
            records.extend(self.records_of(&keys).await?);
        }
        Ok(records)
    }

    /// Like [`State::records`], but it trusts no cache.
    ///
    /// # Errors
    /// See [`State::records`].
    pub async fn uncached_records(&self) -> Result<Records, Error> {
        self.records_of(&self.keys(RECORDS, ".json").await?).await
    }

    /// Reads all records that can be read, and returns the errors of the others. This is for
    /// showing a state; a plan must not go on without a record.
    ///
    /// # Errors
    /// Fails if the records can't be listed.
    pub async fn readable_records(&self) -> Result<(Records, Vec<Error>), Error> {
        if let Ok(records) = self.records().await {
            return Ok((records, Vec::new()));
        }
        let keys = self.keys(RECORDS, ".json").await?;
        let read = |key: &str, object| self.parse_listed(key, &object);
        let listing = self.listing(&keys, read).await;
        let errors = listing.unreadable.into_iter().map(|(_, error)| error);
        Ok((listing.found.into_iter().collect(), errors.collect()))
    }

    /// Reads the records of some nodes in parallel. Nodes without a record are left out.
    ///
    /// # Errors
    /// Fails like [`State::record`], for the first damaged record.
    pub async fn some_records(&self, addrs: &[Address]) -> Result<Records, Error> {
        let keys: Vec<String> = addrs.iter().map(record_key).collect();
        self.records_of(&keys).await
    }

    /// Like [`State::some_records`], with fewer requests where the backend keeps a local copy. The
    /// result may lag behind as a listing does.
    ///
    /// # Errors
    /// Fails like [`State::record`], for the first broken one.
    pub(crate) async fn listed_records(&self, addrs: &[Address]) -> Result<Records, Error> {
        if addrs.len() <= FEW {
            return self.some_records(addrs).await;
        }

        let wanted: HashSet<String> = addrs.iter().map(record_key).collect();
        let mut listing = self.objects.list_versions(RECORDS).await?;
        listing.retain(|listed| wanted.contains(&listed.key));
        self.records_in(&listing).await
    }

    async fn records_in(&self, listing: &[ListedObject]) -> Result<Records, Error> {
        if listing.iter().all(|listed| listed.version.is_none()) {
            return self.records_of(&ListedObject::keys(listing)).await;
        }

        let objects = self.objects.get_listed(listing).await?;
        listing
            .iter()
            .zip(objects)
            .filter_map(|(listed, object)| Some(self.parse_listed(&listed.key, &object?)))
            .collect()
    }

    async fn records_of(&self, keys: &[String]) -> Result<Records, Error> {
        let mut pieces = keys.chunks(PIECE).map(<[String]>::to_vec).enumerate();
        let mut running = JoinSet::new();
        let mut read: BTreeMap<usize, Result<Piece, Error>> = BTreeMap::new();
        loop {
            while running.len() < PIECES {
                let Some((at, keys)) = pieces.next() else {
                    break;
                };
                let state = self.clone();
                running.spawn(async move { (at, state.read_piece(keys).await) });
            }
            match running.join_next().await {
                Some(Ok((at, piece))) => read.insert(at, piece),
                Some(Err(stopped)) => return Err(self.stopped(&stopped)),
                None => break,
            };
        }
        let pieces: Vec<Piece> = read.into_values().collect::<Result<_, _>>()?;
        Ok(pieces.into_iter().flatten().collect())
    }

    async fn read_piece(&self, keys: Vec<String>) -> Result<Piece, Error> {
        let objects = self.objects.get_many(&keys).await?;
        let state = self.clone();
        let parsed = tokio::task::spawn_blocking(move || {
            let found = keys.iter().zip(objects);
            // Records that were removed since the listing are skipped.
            let found = found.filter_map(|(key, object)| Some((key, object?)));
            found
                .map(|(key, object)| state.parse_listed(key, &object))
                .collect()
        });
        parsed
            .await
            .unwrap_or_else(|stopped| Err(self.stopped(&stopped)))
    }

    pub(super) fn parse_listed(
        &self,
        key: &str,
        object: &Object,
    ) -> Result<(Address, Arc<Versioned<Record>>), Error> {
        let stored = self.parse_record(key, object)?;
        if record_key(&stored.addr) != key {
            let problem = format!(
                "is the record of {}, whose file has another name",
                stored.addr
            );
            return Err(self.broken(key, problem));
        }
        Ok((stored.addr.clone(), Arc::new(stored)))
    }

    fn parse_record(&self, key: &str, object: &Object) -> Result<Versioned<Record>, Error> {
        let value = Record::parse(&object.bytes).map_err(|problem| self.broken(key, problem))?;
        Ok(Versioned {
            value,
            version: object.version.clone(),
        })
    }

    /// Writes the record of a node, and returns its new version. It is created if `expected` is
    /// `None`, and otherwise replaces the record with that version.
    ///
    /// # Errors
    /// Returns [`Error::Conflict`] if another command wrote or removed it, and [`Error::Collision`]
    /// if the backend confuses two addresses. After any other error it is unknown if the record was
    /// written.
    pub async fn put_record(
        &self,
        record: &Record,
        expected: Option<&Version>,
    ) -> Result<Version, Error> {
        let key = record_key(&record.addr);
        if record.all_dependencies().any(Address::is_group) {
            self.allow_groups().await?;
        }

        match self.put(&key, record.to_text(), expected).await? {
            WriteOutcome::Done(version) => {
                self.written.note(&record.addr, Some((record, &version)));
                Ok(version)
            }
            WriteOutcome::Refused => {
                // If the existing record has another address, this reports the collision.
                self.record(&record.addr).await?;
                Err(self.conflict(&key))
            }
        }
    }

    /// Removes the record of a node, which must have the version it was read with.
    ///
    /// # Errors
    /// Returns [`Error::Conflict`] if another command wrote or removed it. Also fails if the
    /// backend can't be written.
    pub async fn delete_record(&self, addr: &Address, expected: &Version) -> Result<(), Error> {
        let key = record_key(addr);
        if self.delete(&key, expected).await? {
            self.written.note(addr, None);
            return Ok(());
        }
        Err(self.conflict(&key))
    }

    /// Builds the error for an object that another command wrote in the meantime.
    pub fn conflict(&self, key: &str) -> Error {
        Error::Conflict {
            file: self.shown(key),
        }
    }

    /// Builds the error for an object whose address does not match its name.
    pub(crate) fn misplaced(&self, key: &str, found: &Address, wanted: &Address) -> Error {
        let (a, b) = (name::encode(found), name::encode(wanted));
        if a.eq_ignore_ascii_case(&b) {
            return Error::Collision {
                kept: found.clone(),
                wanted: wanted.clone(),
            };
        }
        self.broken(key, format!("is of {found}, not of {wanted}"))
    }

    fn stopped(&self, stopped: &tokio::task::JoinError) -> Error {
        Error::Io {
            what: format!("read {}", self.location()),
            source: std::io::Error::other(stopped.to_string()),
        }
    }
}

pub(crate) fn record_key(addr: &Address) -> String {
    [RECORDS, &name::encode(addr), ".json"].concat()
}
