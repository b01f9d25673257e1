//! Reads the state with [`State`], and changes it by hand with [`StateEditor`].

mod attributes;
mod check;
mod copy;
mod edit;
mod edit_target;
pub(crate) mod exchange;
mod file;
mod graph;
mod lock;
mod log;
mod query;
mod recover;
mod resources;
mod show;
mod verify;

pub use crate::kind::folder::link::Prefer;
pub use check::StoreCheck;
pub use copy::StateCopy;
pub use edit::{ProviderReplacement, Removal, StateEditor};
pub use exchange::{TfstateExport, TfstateImport};
pub(crate) use file::StateFile;
pub use graph::ResourceGraph;
pub use lock::{Lock, ReleasedLock, TfstateLock};
pub use log::{Activity, Caller, LoggedChange, Transaction, TransactionStatus};
pub use pravo_model::transaction::Authorship;
pub use recover::Recovered;
pub use resources::{Attribute, RecordedResource, Resource};
pub use verify::{Problem, Verification};

use crate::applied::public_outputs;
use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::kind::folder::recorded;
use crate::kind::{OpenedState, StateAccess};
use crate::project::Project;
use crate::schemas::Schemas;
use crate::stored::StoredPlans;
use pravo_model::json::canonical;
use pravo_model::{Address, Outputs, Spelling, Time, TransactionId};
use pravo_seal::{Overview, Sealed};
use pravo_store::{ListedObject, Locker, Records};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

/// The age up to which a new transaction is noticed. An apply gets its ID before it waits for
/// locks.
const RECENT: Duration = Duration::from_secs(3600);

impl Project {
    /// Opens the state for reading, without creating it.
    ///
    /// # Errors
    /// Fails if `$settings` is wrong or the state can't be opened.
    pub fn state(&self) -> Result<State, Error> {
        let context = Context::begin(self);
        let (settings, specification_error) = context.kind.settings(&context)?;
        let found = context.find_state(&settings, StateAccess::Show, false)?;
        let stored = found.stored().clone();
        let OpenedState { state, seal, .. } =
            context.open_found(found, &settings, StateAccess::Show, None)?;

        Ok(State {
            state,
            stored,
            seal,
            recent: TransactionId::bound(context.now(), RECENT),
            locker: OnceLock::new(),
            schemas: Mutex::new(Schemas::new(&context)),
            specification_error,
            context: Arc::new(context),
        })
    }
}

/// The state of a project. Each call reads what it holds at that moment.
pub struct State {
    /// The records and outputs. They are a copy in memory while Terraform's file is newer.
    state: pravo_store::State,
    /// The state as it is stored, which alone has the log, the locks and the stored plans.
    stored: pravo_store::State,
    /// The start of the part of the log that a [`Stamp`] covers.
    recent: String,
    seal: Option<Arc<Sealed>>,
    locker: OnceLock<Locker>,
    schemas: Mutex<Schemas>,
    specification_error: Option<Error>,
    context: Arc<ContextGuard>,
}

/// Objects of the state, of which some may be damaged.
#[derive(Debug)]
#[non_exhaustive]
pub struct Listing<T> {
    /// The objects that could be read.
    pub found: Vec<T>,
    /// The error of each other one.
    pub unreadable: Vec<Error>,
}

impl<T> Listing<T> {
    fn of<S>(listing: pravo_store::Listing<S>, convert: impl FnMut(S) -> T) -> Self {
        Self {
            found: listing.found.into_iter().map(convert).collect(),
            unreadable: listing
                .unreadable
                .into_iter()
                .map(|(_, error)| error.into())
                .collect(),
        }
    }
}

/// A cheap summary of a state. It differs after any command has written to the state.
#[derive(Debug, PartialEq, Eq)]
pub struct Stamp {
    transactions: Vec<String>,
    locks: Vec<String>,
    plans: Vec<ListedObject>,
}

/// A policy that is in force. It serialises as an entry of `pravo policy list --json`.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Policy {
    /// Its address in the specification.
    #[serde(rename = "addr")]
    pub address: Address,
    /// Its address and version, as messages name it.
    #[serde(skip)]
    pub name: String,
    /// The number of times that it was written.
    pub version: u64,
    /// Its description, which may be empty.
    pub description: String,
    /// Its rule, as CUE.
    pub rule: String,
    /// True if the rule can ask for approvals.
    pub asks_for_approvals: bool,
    /// The transaction that wrote it.
    pub written: Authorship,
}

impl State {
    /// Returns true if the state existed when it was opened.
    pub fn exists(&self) -> bool {
        self.state.meta().is_some()
    }

    /// Returns the location of the state, as messages name it.
    pub fn location(&self) -> &str {
        self.stored.location()
    }

    /// Returns the time by the clock of the state.
    pub fn now(&self) -> Time {
        self.context.now()
    }

    /// Returns true if the state is sealed.
    pub fn is_sealed(&self) -> bool {
        self.seal.is_some()
    }

    /// Returns the spelling of addresses in the language of the root.
    #[doc(hidden)]
    pub fn spelling(&self) -> pravo_model::Spelling {
        self.context.spelling()
    }

    /// Returns the error of the specification, if it has one outside of `$settings`.
    pub fn specification_error(&self) -> Option<&Error> {
        self.specification_error.as_ref()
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
                transactions: self.stored.transaction_ids_after(&self.recent).await?,
                locks: self.stored.keys("locks/", ".lock").await?,
                plans: self.stored.plan_versions().await?,
            })
        })
    }

    /// Returns the keys and members of a sealed state.
    pub fn seal(&self) -> Option<Overview> {
        self.seal.as_ref().map(|seal| seal.overview())
    }

    /// Returns the outputs, with `{"$sensitive": true}` for each sensitive one.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn outputs(&self) -> Result<BTreeMap<String, Value>, Error> {
        let outputs = self.public_outputs()?.into_iter();
        Ok(outputs
            .map(|(name, value)| (name, value.unwrap_or_else(hidden)))
            .collect())
    }

    /// Returns the outputs, with `None` for each sensitive one.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn public_outputs(&self) -> Result<BTreeMap<String, Option<Value>>, Error> {
        Ok(public_outputs(self.read_outputs()?))
    }

    /// Returns the outputs with their sensitive values.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn outputs_with_secrets(&self) -> Result<BTreeMap<String, Value>, Error> {
        let outputs = self.read_outputs()?.0.into_iter();
        Ok(outputs
            .map(|(name, output)| (name, canonical(output.value)))
            .collect())
    }

    /// Returns the outputs as `terraform output -json` prints them.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn terraform_outputs_with_secrets(&self) -> Result<Value, Error> {
        let mut outputs = self.read_outputs()?;
        if outputs.0.values().any(exchange::lacks_type)
            && let Ok(mut folder) = recorded::evaluate(&self.context, &self.state)
        {
            recorded::add_missing_types(folder.as_mut(), &mut outputs);
        }
        Ok(canonical(outputs.in_terraform_form()))
    }

    /// Reads the policies that are in force.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn policies(&self) -> Result<Vec<Policy>, Error> {
        let mut policies = self.context.wait(self.state.policies())?;
        policies.retain(|_, policy| !policy.removed);

        let transactions = policies.values().map(|policy| policy.txn.clone()).collect();
        let authors = self
            .context
            .wait(async { Ok::<_, Error>(self.state.authors(transactions).await) })?;

        let described = policies.into_values().map(|policy| Policy {
            name: policy.name(),
            asks_for_approvals: policy.asks_for_approvals(),
            written: authors[&policy.txn].clone(),
            address: policy.addr,
            version: policy.version,
            description: policy.description,
            rule: policy.rule,
        });
        Ok(described.collect())
    }

    fn read_records(&self) -> Result<Records, Error> {
        self.context.wait(self.state.records())
    }

    fn read_outputs(&self) -> Result<Outputs, Error> {
        Ok(self.context.wait(self.state.outputs())?.unwrap_or_default())
    }

    fn locker(&self) -> &Locker {
        self.locker
            .get_or_init(|| self.context.locker(self.stored.clone()))
    }
}

fn hidden() -> Value {
    json!({"$sensitive": true})
}

/// Returns the error for an address without a record.
fn no_record(address: &Address, spelling: &Spelling) -> Error {
    Error::failed(format!(
        "the state has no record of {}; run {}",
        spelling.path(address.as_str()),
        spelling.command_hints.quote("state list")
    ))
}
