//! Recovery files: writes that the backend refused are saved beside the specification, and retried
//! later.

use crate::{Error, ObjectStore, Records, Seal, State, Versioned};
use pravo_model::hash::sha256_hex;
use pravo_model::json::{Fields, Writer};
use pravo_model::record::RevisionMatch;
use pravo_model::{Address, NewFile, Record, Revision, Time, TransactionId};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The version of the file format.
const FORMAT: u64 = 1;

/// The parts of a file's name around the ID of its run.
const NAME: (&str, &str) = ("pravo.recovery-", ".json");

/// The directory below a root that has an empty file for each recovery file that has been dealt
/// with, named by its digest.
const RECOVERED: &str = ".pravo/recovered";

/// The field with the signature of the apply, in a file of a sealed state.
const SIGNATURE: &str = "signature";

/// The kind of command that writes a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// An apply, which has had its approvals. It signs the file of a sealed state.
    Apply,
    /// An edit, which the file undoes.
    Edit,
}

/// One write that failed.
#[derive(Clone, Debug, PartialEq)]
pub struct FailedWrite {
    /// The node.
    pub addr: Address,
    /// The revision before the write.
    pub expects: Revision,
    /// The record to write, or `None` to remove it.
    pub record: Option<Record>,
}

/// All failed writes of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct Recovery {
    /// The run.
    pub txn: TransactionId,
    /// The lineage of the state.
    pub lineage: String,
    /// The time at which the file was written.
    pub created: Time,
    /// The writes.
    pub writes: Vec<FailedWrite>,
    /// The records before those writes, if the bucket of the state is gone.
    pub records: Vec<Record>,
}

/// The result of recovering one write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PutBack {
    /// The record was written.
    Done,
    /// The state already had the record.
    Already,
    /// The record has changed since, so it is left alone.
    Moved {
        /// Its current revision.
        found: Revision,
    },
}

impl Recovery {
    /// Returns the name of the file of a run.
    pub fn file_name(txn: &TransactionId) -> String {
        format!("{}{txn}{}", NAME.0, NAME.1)
    }

    /// Returns the pattern of all such names for git, with those of unfinished files.
    pub fn pattern() -> String {
        format!("{}*{}*", NAME.0, NAME.1)
    }

    /// Returns the files in a root, sorted. The directories that all users share are searched only
    /// for the files of the `stopped` runs.
    pub fn find<'a>(root: &Path, stopped: impl Iterator<Item = &'a TransactionId>) -> Vec<PathBuf> {
        let is_recovery = |name: &str| name.starts_with(NAME.0) && name.ends_with(NAME.1);
        let entries = std::fs::read_dir(root).into_iter().flatten().flatten();
        let own = entries.filter(|it| it.file_name().to_str().is_some_and(is_recovery));
        let mut files = BTreeSet::from_iter(own.map(|it| it.path()));

        for txn in BTreeSet::from_iter(stopped) {
            let paths = other_directories().map(|it| it.join(Self::file_name(txn)));
            files.extend(paths.into_iter().filter(|it| it.is_file()));
        }
        files.into_iter().collect()
    }

    /// Notes in a root that the file with these bytes has been dealt with. Otherwise it would look
    /// new again once a resource that it has created is destroyed.
    ///
    /// # Errors
    /// Fails if the root can't be written.
    pub fn note_as_recovered(root: &Path, bytes: &[u8]) -> std::io::Result<()> {
        std::fs::create_dir_all(root.join(RECOVERED))?;
        std::fs::write(root.join(RECOVERED).join(sha256_hex(bytes)), "")
    }

    /// Returns true if a root has such a note.
    pub fn is_recovered(root: &Path, bytes: &[u8]) -> bool {
        root.join(RECOVERED).join(sha256_hex(bytes)).exists()
    }

    /// Returns the nodes whose records `state recover` would write or remove.
    pub fn missing_from<'a>(&'a self, records: &Records) -> Vec<&'a Address> {
        let is_missing = |write: &&FailedWrite| {
            write.effect_on(records.get(&write.addr).map(AsRef::as_ref)) == PutBack::Done
        };
        let missing = self.writes.iter().filter(is_missing);
        missing.map(|write| &write.addr).collect()
    }

    /// Returns true if the state has exactly what each write would have put there.
    pub fn has_landed(&self, records: &Records) -> bool {
        self.writes.iter().all(|write| {
            write.effect_on(records.get(&write.addr).map(AsRef::as_ref)) == PutBack::Already
        })
    }

    /// Returns the writes that give an empty state all that the file knows.
    #[must_use]
    pub fn for_empty_state(self) -> Self {
        let before = self.records.into_iter();
        let mut all = BTreeMap::from_iter(before.map(|it| (it.addr.clone(), Some(it))));
        all.extend(self.writes.into_iter().map(|it| (it.addr, it.record)));

        let writes = all.into_values().flatten().map(|record| FailedWrite {
            addr: record.addr.clone(),
            expects: Revision::none(),
            record: Some(record),
        });
        Self {
            writes: writes.collect(),
            records: Vec::new(),
            ..self
        }
    }

    /// Returns the text of the file. It holds attributes, secrets included.
    pub fn to_text(&self) -> String {
        self.fields().text()
    }

    fn fields(&self) -> Writer {
        let writes: Vec<Value> = self.writes.iter().map(FailedWrite::to_value).collect();
        let mut out = Writer::new();
        out.put("format", FORMAT)
            .put_text("txn", &self.txn)
            .put("lineage", self.lineage.as_str())
            .put_text("created", &self.created)
            .put("writes", writes);
        if !self.records.is_empty() {
            out.put("records", Vec::from_iter(self.records.iter().map(to_value)));
        }
        out
    }

    /// Returns the bytes of the file, encrypted if the state is sealed.
    fn to_bytes(&self, backend: &dyn ObjectStore, origin: Origin) -> std::io::Result<Vec<u8>> {
        let mut out = self.fields();
        if let Some(seal) = backend.seal().filter(|_| origin == Origin::Apply) {
            let signed = signed_text(self.to_text().as_bytes()).unwrap_or_default();
            out.put(SIGNATURE, seal.sign_recovery(&signed.0));
        }
        backend.protect(out.text().into_bytes())
    }

    /// Returns true if a writer of a sealed state has signed the clear text of a file.
    pub fn is_signed(clear: &[u8], seal: &dyn Seal) -> bool {
        signed_text(clear).is_some_and(|(text, signature)| {
            signature.is_some_and(|it| seal.has_signed_recovery(&text, &it))
        })
    }

    /// Writes the file into the root. If that is read-only or its disk is full, the file goes to
    /// the temporary directory or to shared memory.
    ///
    /// # Errors
    /// Returns the error of the root if no directory takes the file.
    pub fn save_anywhere(
        &self,
        root: &Path,
        backend: &dyn ObjectStore,
        origin: Origin,
    ) -> std::io::Result<PathBuf> {
        let bytes = self.to_bytes(backend, origin)?;
        self.save(root, &bytes).or_else(|error| {
            let others = other_directories();
            let saved = others.iter().find_map(|dir| self.save(dir, &bytes).ok());
            saved.ok_or(error)
        })
    }

    /// Writes the file into a directory, for its user alone, and replaces one of the same run.
    fn save(&self, directory: &Path, bytes: &[u8]) -> std::io::Result<PathBuf> {
        let path = directory.join(Self::file_name(&self.txn));
        let file = NewFile::beside(&path, NewFile::PRIVATE)?;
        file.with(bytes)?.synced()?.replace()?;
        std::fs::File::open(directory)?.sync_all()?;
        Ok(path)
    }

    /// Parses a recovery file.
    ///
    /// # Errors
    /// Fails if the text is invalid.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut fields = Fields::parse(bytes)?;
        let format: u64 = fields.take("format")?;
        if format > FORMAT {
            return Err(format!("was written by a newer pravo (format {format})"));
        }
        let writes: Vec<&RawValue> = fields.take("writes")?;
        let writes: Result<Vec<FailedWrite>, String> = writes
            .iter()
            .map(|raw| FailedWrite::parse(raw.get()))
            .collect();
        let records: Vec<&RawValue> = fields.optional("records")?.unwrap_or_default();
        let records = records.iter().map(|it| Record::parse(it.get().as_bytes()));
        Ok(Self {
            records: records.collect::<Result<_, _>>()?,
            txn: fields.take("txn")?,
            lineage: fields.take("lineage")?,
            created: fields.take("created")?,
            writes: writes?,
        })
    }
}

fn to_value(record: &Record) -> Value {
    pravo_model::json::from_str(&record.to_text()).unwrap_or_default()
}

/// Returns what the signature of a file covers, which is all other fields, and that signature.
fn signed_text(clear: &[u8]) -> Option<(String, Option<String>)> {
    let mut fields: BTreeMap<String, Value> = pravo_model::json::from_slice(clear).ok()?;
    let signature = fields.remove(SIGNATURE);
    let signature = signature.and_then(|it| Some(it.as_str()?.to_owned()));
    Some((serde_json::to_string(&fields).ok()?, signature))
}

/// Returns the directories that take a file if the root does not.
fn other_directories() -> [PathBuf; 2] {
    [std::env::temp_dir(), PathBuf::from("/dev/shm")]
}

impl FailedWrite {
    /// Returns the result that this write would have on the stored record.
    fn effect_on(&self, stored: Option<&Versioned<Record>>) -> PutBack {
        if stored.map(|it| &it.value) == self.record.as_ref() {
            return PutBack::Already;
        }
        let found = stored.map_or_else(Revision::none, |stored| stored.at());
        match found.compare_to(&self.expects) {
            RevisionMatch::Same => PutBack::Done,
            _ => PutBack::Moved { found },
        }
    }

    fn to_value(&self) -> Value {
        let mut expects = Writer::new();
        expects
            .put("revision", self.expects.count)
            .put_some("generation", self.expects.generation.as_ref());
        let mut out = Writer::new();
        out.put_text("addr", &self.addr)
            .put("expects", expects.value());
        if let Some(record) = &self.record {
            out.put("record", to_value(record));
        }
        out.value()
    }

    fn parse(text: &str) -> Result<Self, String> {
        let mut fields = Fields::parse(text.as_bytes())?;
        let mut expects = Fields::parse(fields.raw("expects").unwrap_or("{}").as_bytes())?;
        let record = fields.raw("record");
        let record = record
            .map(|text| Record::parse(text.as_bytes()))
            .transpose()?;
        Ok(Self {
            addr: Address::parse(&fields.take::<String>("addr")?)?,
            expects: Revision {
                count: expects.take("revision")?,
                generation: expects.optional("generation")?,
            },
            record,
        })
    }
}

impl State {
    /// Retries one failed write if the record has not changed since. The caller must hold the
    /// node's lock.
    ///
    /// # Errors
    /// Fails if the record can't be read or written.
    pub async fn put_back(&self, failed_write: &FailedWrite) -> Result<PutBack, Error> {
        let stored = self.record(&failed_write.addr).await?;
        let effect = failed_write.effect_on(stored.as_ref());
        if effect != PutBack::Done {
            return Ok(effect);
        }

        match (&failed_write.record, &stored) {
            (Some(record), stored) => {
                let version = stored.as_ref().map(|stored| &stored.version);
                self.put_record(record, version).await?;
            }
            (None, Some(stored)) => {
                self.delete_record(&failed_write.addr, &stored.version)
                    .await?
            }
            (None, None) => {}
        }
        Ok(PutBack::Done)
    }
}

#[cfg(test)]
mod tests;
