//! Many records in a form that is read several times faster than their JSON. Only the build that
//! packed them reads them, from a file that nobody else can write.

use super::{Attributes, Mode, ObjectOrigin, PrivateData, ProviderConfig, Record, RecordExtras};
use crate::{Address, Time, TransactionId};
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;

/// The type and the provider of a record, with the configuration of that provider.
type Instance = (Arc<ObjectOrigin>, ProviderConfig);

/// Records, with what they repeat in tables.
#[derive(Serialize, Deserialize)]
pub struct PackedRecords<'a> {
    origins: Vec<Instance>,
    transactions: Vec<TransactionId>,
    #[serde(borrow)]
    dependencies: Vec<Vec<&'a str>>,
    #[serde(borrow)]
    entries: Vec<Entry<'a>>,
}

/// The fields that most records have. Fields of the type `usize` are indexes into the tables.
#[derive(Serialize, Deserialize)]
struct Entry<'a> {
    addr: &'a str,
    name: &'a str,
    mode: Mode,
    origin: usize,
    transactions: [Option<usize>; 2],
    times: [Option<i64>; 3],
    schema_version: i64,
    revision: u64,
    attributes: &'a str,
    private: &'a [u8],
    dependencies: usize,
    also_uses: Vec<&'a str>,
    config_hash: &'a str,
    commit: Option<&'a str>,
    files: Option<&'a str>,
    identity: Option<(&'a str, i64)>,
    /// The whole record as JSON, if it has any other field.
    text: Option<String>,
}

impl<'a> PackedRecords<'a> {
    /// Packs records.
    pub fn new(records: impl IntoIterator<Item = &'a Record>) -> Self {
        let (mut origins, mut transactions) = (Table::new(), Table::new());
        let mut lists = Table::new();

        let pack = |record: &'a Record| {
            let list = lists.index(&&*record.dependencies);
            let mut entry = Entry::new(record, list, &mut origins, &mut transactions);

            // The comparison also covers fields that are added to records later.
            let dependencies = Arc::clone(&record.dependencies);
            let unpacked = entry.record(&origins.items, &transactions.items, dependencies);
            if unpacked.as_ref() != Some(record) {
                (entry.attributes, entry.text) = ("", Some(record.to_text()));
            }
            entry
        };
        let entries = records.into_iter().map(pack).collect();

        let texts = |list: &'a [Address]| list.iter().map(Address::as_str).collect();
        Self {
            entries,
            origins: origins.items,
            transactions: transactions.items,
            dependencies: lists.items.into_iter().map(texts).collect(),
        }
    }

    /// Returns the records in order, with `None` for a damaged one.
    pub fn records(&self) -> impl Iterator<Item = Option<Record>> {
        let restored = |list: &Vec<&str>| list.iter().copied().map(Address::restored).collect();
        let lists: Vec<Arc<[Address]>> = self.dependencies.iter().map(restored).collect();

        self.entries.iter().map(move |entry| {
            let dependencies = Arc::clone(lists.get(entry.dependencies)?);
            entry.record(&self.origins, &self.transactions, dependencies)
        })
    }
}

impl<'a> Entry<'a> {
    fn new(
        record: &'a Record,
        dependencies: usize,
        origins: &mut Table<Instance>,
        transactions: &mut Table<TransactionId>,
    ) -> Self {
        let times = [record.refreshed_at, record.applied_at, record.updated_at];
        let identity = record.extras.identity.as_ref().map(Attributes::text);
        Self {
            addr: record.addr.as_str(),
            name: &record.name,
            mode: record.mode,
            origin: origins.index(&(
                Arc::clone(&record.origin),
                record.extras.provider_config.clone(),
            )),
            transactions: [&record.generation, &record.txn]
                .map(|id| Some(transactions.index(id.as_ref()?))),
            times: times.map(|time| time.map(Time::unix_ms)),
            schema_version: record.schema_version,
            revision: record.revision,
            attributes: record.attributes.text(),
            private: record
                .extras
                .private
                .as_ref()
                .map_or(&[], PrivateData::bytes),
            dependencies,
            also_uses: record
                .extras
                .also_uses
                .iter()
                .map(Address::as_str)
                .collect(),
            config_hash: &record.config_hash,
            commit: record.extras.commit.as_deref(),
            files: record.extras.files.as_deref(),
            identity: identity.zip(record.extras.identity_schema_version),
            text: None,
        }
    }

    fn record(
        &self,
        origins: &[Instance],
        transactions: &[TransactionId],
        dependencies: Arc<[Address]>,
    ) -> Option<Record> {
        if let Some(text) = &self.text {
            // The JSON has the dependencies sorted, and a file that was edited by hand may not.
            return Some(Record {
                dependencies,
                ..Record::parse(text.as_bytes()).ok()?
            });
        }
        let (origin, provider_config) = origins.get(self.origin)?.clone();
        let [generation, txn] = self.transactions.map(|at| transactions.get(at?).cloned());
        let [refreshed_at, applied_at, updated_at] =
            self.times.map(|time| Time::from_unix_ms(time?));
        let (addr, attributes) = (
            Address::restored(self.addr),
            Attributes::restored(self.attributes),
        );
        let extras = RecordExtras {
            private: PrivateData::new(self.private.to_vec()),
            provider_config,
            commit: self.commit.map(Into::into),
            files: self.files.map(Into::into),
            identity: self.identity.map(|(text, _)| Attributes::restored(text)),
            identity_schema_version: self.identity.map(|(_, version)| version),
            also_uses: super::shared_list::uses(
                self.also_uses.iter().copied().map(Address::restored),
            ),
            ..RecordExtras::default()
        };
        Some(Record {
            schema_version: self.schema_version,
            dependencies,
            config_hash: self.config_hash.to_owned(),
            revision: self.revision,
            generation,
            refreshed_at,
            applied_at,
            updated_at,
            txn,
            extras: extras.into(),
            ..Record::bare(addr, self.mode, origin, self.name.into(), attributes)
        })
    }
}

/// Distinct items in the order in which they were first seen.
struct Table<T> {
    items: Vec<T>,
    indexes: HashMap<T, usize>,
}

impl<T: Clone + Eq + Hash> Table<T> {
    fn new() -> Self {
        Self {
            items: Vec::new(),
            indexes: HashMap::new(),
        }
    }

    fn index(&mut self, item: &T) -> usize {
        *self.indexes.entry(item.clone()).or_insert_with(|| {
            self.items.push(item.clone());
            self.items.len() - 1
        })
    }
}
