//! Reads the state, and changes it by hand.

mod attributes;
pub mod check;
pub mod copy;
pub mod edit;
pub mod lock;
mod query;
pub mod tfstate;

pub use pravo_store::{Finding, Listing, LogCursor, Records, Survey, Verified, Versioned};

use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::project::Project;
use crate::schemas::Schemas;
use crate::stored::StoredPlans;
use crate::terraform::recorded;
use crate::terraform::take_over::{Access, Opened};
use attributes::{Public, plain_attributes};
use pravo_seal::{Overview, Sealed};
use pravo_state::policy::Policy;
use pravo_state::transaction::Authorship;
use pravo_state::{Address, Lock, Outputs, Record, Standing, Time, Transaction, TransactionId};
use pravo_store::{Listed, Locker, State};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

/// The placeholder for a sensitive value.
const REDACTED: &str = "(sensitive)";

/// The age up to which a new transaction is noticed. An apply gets its ID before it waits for
/// locks.
const RECENT: Duration = Duration::from_secs(3600);

/// The state of a project, opened for reading. Its records hold sensitive values.
pub struct Reader {
    state: State,
    /// The start of the part of the log that a [`Stamp`] covers.
    recent: String,
    seal: Option<Arc<Sealed>>,
    locker: OnceLock<Locker>,
    schemas: Mutex<Schemas>,
    specification_error: Option<Error>,
    context: Arc<ContextGuard>,
}

/// A cheap summary of a state. It differs after any command has written to the state.
#[derive(Debug, PartialEq, Eq)]
pub struct Stamp {
    transactions: Vec<String>,
    locks: Vec<String>,
    plans: Vec<Listed>,
}

impl Reader {
    /// Opens the state, without creating it.
    ///
    /// # Errors
    /// Fails if `$settings` is wrong or the state can't be opened.
    pub fn open(project: &Project) -> Result<Self, Error> {
        let context = Context::begin(project);
        let (settings, specification_error) = context.settings_and_error()?;
        let Opened { state, seal, .. } = context.open_root(&settings, Access::Look, None)?;
        Ok(Self {
            state,
            seal,
            recent: TransactionId::bound(context.now(), RECENT),
            locker: OnceLock::new(),
            schemas: Mutex::new(Schemas::new(&context.root)),
            specification_error,
            context: Arc::new(context),
        })
    }

    /// Returns the error of the specification, if it has one outside of `$settings`.
    pub fn specification_error(&self) -> Option<&Error> {
        self.specification_error.as_ref()
    }

    /// Returns true if the state existed when it was opened.
    pub fn exists(&self) -> bool {
        self.state.meta().is_some()
    }

    /// Returns the stored plans of the same state.
    pub fn stored_plans(&self) -> StoredPlans {
        StoredPlans::new(&self.context, self.locker().clone(), self.seal.clone())
    }

    /// Reads the stamp of the state.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn stamp(&self) -> Result<Stamp, Error> {
        self.context.wait(async {
            Ok::<_, Error>(Stamp {
                transactions: self.state.transaction_ids_after(&self.recent).await?,
                locks: self.state.keys("locks/", ".lock").await?,
                plans: self.state.plan_versions().await?,
            })
        })
    }

    /// Returns the location of the state, as messages name it.
    pub fn location(&self) -> &str {
        self.state.location()
    }

    /// Returns the time by the clock of the state.
    pub fn now(&self) -> Time {
        self.context.now()
    }

    /// Returns true if the state is sealed.
    pub fn is_sealed(&self) -> bool {
        self.seal.is_some()
    }

    /// Returns the keys and members of a sealed state.
    pub fn overview(&self) -> Option<Overview> {
        self.seal.as_ref().map(|seal| seal.overview())
    }

    /// Reads all records.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn records(&self) -> Result<Records, Error> {
        self.context.wait(self.state.records())
    }

    /// Reads the records that can be read, and returns the errors of the others.
    ///
    /// # Errors
    /// Fails if the records can't be listed.
    pub fn readable_records(&self) -> Result<(Records, Vec<Error>), Error> {
        let (records, errors) = self.context.wait(self.state.readable_records())?;
        Ok((records, errors.into_iter().map(Error::from).collect()))
    }

    /// Reads one record.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn record(&self, address: &Address) -> Result<Option<Record>, Error> {
        Ok(self
            .context
            .wait(self.state.record(address))?
            .map(|stored| stored.value))
    }

    /// Returns the attributes of a record, and the names of those that are or may be sensitive.
    pub fn attributes(&self, record: &Record) -> (Value, BTreeSet<String>) {
        let mut schemas = self.schemas.lock().unwrap_or_else(PoisonError::into_inner);
        let attributes = plain_attributes(record, &mut schemas);
        let public = Public::of(record, &mut schemas);
        let names = attributes.as_object().into_iter().flat_map(Map::keys);
        let hidden = names.filter(|name| !public.holds(name)).cloned().collect();
        (attributes, hidden)
    }

    /// Returns the attributes of a record, with a placeholder for each that may be sensitive.
    pub fn redacted_attributes(&self, record: &Record) -> Map<String, Value> {
        let (Value::Object(mut attributes), hidden) = self.attributes(record) else {
            return Map::new();
        };
        for (name, value) in &mut attributes {
            if hidden.contains(name) && !value.is_null() {
                *value = REDACTED.into();
            }
        }
        attributes
    }

    /// Reads the outputs, with a placeholder for each sensitive one.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn redacted_outputs(&self) -> Result<Map<String, Value>, Error> {
        let outputs = self.outputs()?.0.into_iter().map(|(name, output)| {
            let value = if output.sensitive {
                REDACTED.into()
            } else {
                output.value
            };
            (name, value)
        });
        Ok(outputs.collect())
    }

    /// Returns true if `pravo init` has saved the schema of a record's type. Without it, all of
    /// the record's attributes count as sensitive.
    pub fn has_schema(&self, record: &Record) -> bool {
        let mut schemas = self.schemas.lock().unwrap_or_else(PoisonError::into_inner);
        let origin = &record.origin;
        schemas
            .of(&origin.provider, record.mode, &origin.type_name)
            .is_some()
    }

    /// Reads the outputs.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn outputs(&self) -> Result<Outputs, Error> {
        Ok(self.context.wait(self.state.outputs())?.unwrap_or_default())
    }

    /// Returns the outputs as `terraform output -json` prints them. If the folder can't be
    /// evaluated, their types follow from their values.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn outputs_as_in_terraform(&self) -> Result<Value, Error> {
        let outputs = self.outputs()?;
        let folder = recorded::evaluate(&self.context, &self.state);
        let types = folder.map(|mut it| recorded::output_types(it.as_mut(), &outputs));
        Ok(outputs.in_terraform_form(&types.unwrap_or_default()))
    }

    /// Returns the transitive dependents of a record.
    ///
    /// # Errors
    /// Fails if there is no such record.
    pub fn dependents(&self, start: &Address) -> Result<BTreeSet<Address>, Error> {
        let records = self.records()?;
        if !records.contains_key(start) {
            return Err(no_record(start));
        }
        let mut readers: BTreeMap<&Address, Vec<&Address>> = BTreeMap::new();
        for (from, stored) in &records {
            for to in &stored.value.dependencies {
                readers.entry(to).or_default().push(from);
            }
        }
        let mut found: BTreeSet<&Address> = BTreeSet::new();
        let mut open = vec![start];
        while let Some(address) = open.pop() {
            for reader in readers.get(address).into_iter().flatten() {
                if *reader != start && found.insert(reader) {
                    open.push(reader);
                }
            }
        }
        Ok(found.into_iter().cloned().collect())
    }

    /// Returns a cursor before the newest transaction.
    pub fn log_cursor(&self) -> LogCursor {
        LogCursor::new(self.now())
    }

    /// Returns the next IDs of the log, newest first. There are fewer only at its end.
    ///
    /// # Errors
    /// Fails if the log can't be listed.
    pub fn next_transaction_ids(
        &self,
        cursor: &mut LogCursor,
        count: usize,
    ) -> Result<Vec<String>, Error> {
        self.context.wait(cursor.next_ids(&self.state, count))
    }

    /// Returns the IDs of the transactions from `start` on, newest first.
    ///
    /// # Errors
    /// Fails if the log can't be listed.
    pub fn transaction_ids_after(&self, start: &str) -> Result<Vec<String>, Error> {
        self.context.wait(self.state.transaction_ids_after(start))
    }

    /// Reads the transactions with these IDs.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn some_transactions(&self, ids: &[String]) -> Result<Listing<Transaction>, Error> {
        let read = async { Ok::<_, Error>(self.state.some_transactions(ids).await) };
        let mut log = self.context.wait(read)?;
        if !self.state.is_sealed() {
            // Anybody can write a name into a clear log.
            log.found.iter_mut().for_each(|txn| txn.signer = None);
        }
        Ok(log)
    }

    /// Reads the locks and reservations.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn list_locks(&self) -> Result<Listing<Versioned<Lock>>, Error> {
        self.context.wait(self.state.list_locks())
    }

    /// Like [`Reader::list_locks`], but it reads only a few locks of each running apply.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn survey_locks(&self) -> Result<Survey, Error> {
        self.context.wait(self.locker().survey())
    }

    /// Returns the status of a lock.
    pub fn standing(&self, lock: &Lock) -> Standing {
        self.locker().standing(lock)
    }

    /// Returns true if a transaction is recorded as running and its process is gone.
    pub fn is_interrupted(&self, transaction: &Transaction, locks: &[Versioned<Lock>]) -> bool {
        self.locker().is_interrupted(transaction, locks)
    }

    /// Reads the policies that are in force, each with its author.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn policies(&self) -> Result<Vec<(Policy, Authorship)>, Error> {
        let mut policies = self.context.wait(self.state.policies())?;
        policies.retain(|_, policy| !policy.removed);
        let transactions = policies.values().map(|policy| policy.txn.clone()).collect();
        let authors = async { Ok::<_, Error>(self.state.authors(transactions).await) };
        let authors = self.context.wait(authors)?;
        let with_author = |policy: Policy| {
            let author = authors[&policy.txn].clone();
            (policy, author)
        };
        Ok(policies.into_values().map(with_author).collect())
    }

    /// Checks the records and policies against the log.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn verify(&self) -> Result<Verified, Error> {
        let state = Context::existing(self.state.clone())?;
        let mut verified = self.context.wait(state.verify())?;
        if self
            .seal
            .as_ref()
            .is_some_and(|seal| !seal.requires_policy_list())
        {
            verified.warnings.push(
            "an earlier version sealed this state, so a fresh machine may not notice a removed \
             policy; let an admin run \"pravo protect rekey\""
                .to_owned(),
        );
        }
        Ok(verified)
    }

    fn locker(&self) -> &Locker {
        self.locker
            .get_or_init(|| self.context.locker(self.state.clone()))
    }
}

/// Returns the error for an address without a record.
pub fn no_record(address: &Address) -> Error {
    Error::failed(format!(
        "the state has no record of {address}; run \"pravo state list\""
    ))
}
