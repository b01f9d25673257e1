//! Recovery files: writes that the backend refused are saved beside the specification, and retried
//! later.

use crate::{Error, ObjectStore, State, Versioned};
use pravo_model::json::{Fields, Writer};
use pravo_model::record::RevisionMatch;
use pravo_model::{Address, Record, Revision, Time, TransactionId};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

/// The version of the file format.
const FORMAT: u64 = 1;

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
        format!("pravo.recovery-{txn}.json")
    }

    /// Returns the text of the file. It holds attributes, secrets included.
    pub fn to_text(&self) -> String {
        let writes: Vec<Value> = self.writes.iter().map(FailedWrite::to_value).collect();
        let mut out = Writer::new();
        out.put("format", FORMAT)
            .put_text("txn", &self.txn)
            .put("lineage", self.lineage.as_str())
            .put_text("created", &self.created)
            .put("writes", writes);
        out.text()
    }

    /// Returns the bytes of the file, encrypted if the state is sealed.
    ///
    /// # Errors
    /// Fails if they can't be encrypted.
    pub fn to_bytes(&self, backend: &dyn ObjectStore) -> std::io::Result<Vec<u8>> {
        backend.protect(self.to_text().into_bytes())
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
    ) -> std::io::Result<PathBuf> {
        self.save(root, backend).or_else(|error| {
            let others = [std::env::temp_dir(), PathBuf::from("/dev/shm")];
            let saved = others.iter().find_map(|dir| self.save(dir, backend).ok());
            saved.ok_or(error)
        })
    }

    /// Writes the file into a directory, for its user alone, and replaces one of the same run.
    ///
    /// # Errors
    /// Fails if the directory can't be written.
    pub fn save(&self, directory: &Path, backend: &dyn ObjectStore) -> std::io::Result<PathBuf> {
        let path = directory.join(Self::file_name(&self.txn));
        let part = path.with_extension("json.part");
        let mut options = OpenOptions::new();
        // In a shared directory an existing file may belong to somebody else.
        options.write(true).create_new(true).mode(0o600);
        let bytes = self.to_bytes(backend)?;
        let mut file = options.open(&part)?;
        let written = file.write_all(&bytes).and_then(|()| file.sync_all());
        if let Err(error) = written.and_then(|()| std::fs::rename(&part, &path)) {
            let _ = std::fs::remove_file(&part);
            return Err(error);
        }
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
        Ok(Self {
            txn: fields.take("txn")?,
            lineage: fields.take("lineage")?,
            created: fields.take("created")?,
            writes: writes?,
        })
    }
}

impl FailedWrite {
    fn to_value(&self) -> Value {
        let mut expects = Writer::new();
        expects
            .put("revision", self.expects.count)
            .put_some("generation", self.expects.generation.as_ref());
        let mut out = Writer::new();
        out.put_text("addr", &self.addr)
            .put("expects", expects.value());
        if let Some(record) = &self.record {
            let record: Map<String, Value> =
                serde_json::from_str(&record.to_text()).unwrap_or_default();
            out.put("record", record);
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
        if is_done(stored.as_ref(), failed_write.record.as_ref()) {
            return Ok(PutBack::Already);
        }
        let found = stored
            .as_ref()
            .map_or_else(Revision::none, |stored| stored.at());
        if found.compare_to(&failed_write.expects) != RevisionMatch::Same {
            return Ok(PutBack::Moved { found });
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

fn is_done(stored: Option<&Versioned<Record>>, wanted: Option<&Record>) -> bool {
    match (stored, wanted) {
        (Some(stored), Some(wanted)) => stored.value == *wanted,
        (None, None) => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests;
