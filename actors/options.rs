//! Defines the options of a session and of an apply, and the result of an import.

use crate::earlier_rounds::EarlierWork;
use crate::graph::policy::PolicyChecker;
use crate::local_exec::LocalExec;
use crate::run::RunError;
use crate::secrets::log::LogMask;
use pravo_model::policy::Approval;
use pravo_model::{Address, Block, Data, TransactionId};
use pravo_plan::saved::{SavedPlanData, Selection};
use pravo_plan::{Change, Refresh};
use pravo_store::RetryBudget;
use pravo_team::TrunkOptions;
use std::sync::Arc;
use std::time::Duration;

/// The kinds of plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunGoal {
    /// Makes the infrastructure match the specification.
    Match,
    /// Destroys everything.
    Destroy,
    /// Checks for drift. Every record is read, and reservations of others are ignored because the
    /// plan will not be applied.
    Drift,
    /// Reads every record and brings the outputs up to date, but changes no object.
    RefreshOnly,
}

/// The use that a command makes of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunPurpose {
    /// The plan is only shown.
    Show,
    /// The command reports on a plan, and records nothing but refreshes.
    Inspect,
    /// The plan is saved to a file.
    Save,
    /// The plan is stored or reserved, and may be saved too.
    Store,
    /// The plan is applied at once.
    Apply,
    /// The plan is applied if somebody confirms it.
    Confirm,
    /// The caller may save, store or apply the plan at any later time.
    Any,
    /// The command imports or applies a saved plan, so it writes without a new plan.
    Write,
}

impl RunPurpose {
    /// Returns true if the plan may be saved, so that it needs all that a later apply checks.
    pub fn may_save(self) -> bool {
        matches!(self, Self::Save | Self::Store | Self::Any)
    }

    /// Returns true if the same command is going to apply the plan.
    pub fn applies(self) -> bool {
        matches!(self, Self::Apply | Self::Confirm)
    }

    /// Returns true if the command writes to the state, whatever anybody answers.
    pub fn is_sure_to_write(self) -> bool {
        matches!(self, Self::Store | Self::Apply | Self::Write)
    }
}

/// Says if a new resource that its provider can't plan yet may wait for the next round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Waiting {
    /// Its error stands.
    #[default]
    Never,
    /// It waits if the root sets `rounds`. Otherwise its error stands, and names that setting.
    NeedsSetting,
    /// It waits, once.
    Allowed,
}

/// The options of a session, which never change. See also [`Findings`](crate::Findings).
#[derive(Clone, Debug)]
pub struct Options {
    /// The maximum number of concurrent operations, at least 1.
    pub parallelism: usize,
    /// The time to keep trying for a lock that is held.
    pub lock_timeout: Duration,
    /// The time to wait for the lock of a family, if that is longer.
    pub family_timeout: Duration,
    /// Tells if the backend is down, so that the locks are in doubt.
    pub retry_budget: RetryBudget,
    /// The use that the command makes of the plan.
    pub purpose: RunPurpose,
    /// True if the plan must write nothing to the state.
    pub read_only: bool,
    /// The kind of plan.
    pub goal: RunGoal,
    /// For a drift check that plans nothing: the most records to read, of those that are due.
    pub drift_limit: Option<usize>,
    /// The value of `-refresh`.
    pub refresh: Refresh,

    /// True to plan every resource with its provider.
    pub full: bool,
    /// The resources that `-replace` names.
    pub replace: Vec<Address>,
    /// The part of the estate that is planned.
    pub selection: Selection,
    /// True to list the skipped nodes too, with their reasons.
    pub explain: bool,
    /// True if the user has asked for a refresh, which is then recorded in a Terraform folder too.
    pub records_refresh: bool,
    /// The tags of the specification, for the plan.
    pub tags: Vec<String>,
    /// True if system variables were injected, for the plan.
    pub inject_vars: bool,
    /// Receives the secrets of the session, if there is a log.
    pub log_mask: Option<LogMask>,
    /// The permission to run the commands of provisioners, if the user has given it.
    pub local_exec: Option<LocalExec>,
    /// The imports whose configurations the plan generates.
    pub generator: Option<ConfigGenerator>,
    /// The rules for jobs of other commits. A destroy, an import and a drift check have none.
    pub trunk: Option<TrunkOptions>,
    /// The saved plan that this plan may not go beyond.
    pub limit: Option<Arc<SavedPlanData>>,
    /// The work of the earlier applies of this command.
    pub earlier: Arc<EarlierWork>,
    /// The rule for a resource that its provider can't plan yet.
    pub waiting: Waiting,
}

/// Asks a plan for the configurations of imported objects. They are sent at once, since the plan
/// may fail for a value that the provider does not return.
#[derive(Clone, Debug)]
pub struct ConfigGenerator {
    /// The resources to import.
    pub targets: std::collections::BTreeSet<Address>,
    /// Takes each of them with its schema and its configuration.
    pub results: crossbeam_channel::Sender<(Address, Arc<Block>, Data)>,
}

/// The options of one apply.
#[derive(Debug, Default)]
pub struct ApplyOptions {
    /// For a saved plan: the nodes whose changes wait for a later apply.
    pub later: Option<Vec<Address>>,
    /// For a stored plan: its id, and the transaction that its claim names.
    pub stored: Option<(String, TransactionId)>,
    /// The approvals, for the log.
    pub approvals: Vec<Approval>,
    /// The policies, for checking values that only the apply makes known.
    pub checker: Option<Arc<PolicyChecker>>,
    /// A check to make once all locks are held.
    pub last_check: Option<LastCheck>,
}

/// Runs under the locks of an apply, and fails if something outside of the state has made its plan
/// stale. It may block.
pub struct LastCheck(pub Box<dyn FnOnce() -> Result<(), RunError> + Send + Sync>);

impl std::fmt::Debug for LastCheck {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("LastCheck")
    }
}

/// An object that was imported.
#[derive(Debug)]
pub struct Imported {
    /// The change that the next plan will make, if any, or the error that prevented planning it.
    pub next: Result<Option<Box<Change>>, RunError>,
    /// The generated configuration, if requested, with its schema. It contains secrets.
    pub written: Option<(Arc<Block>, Data)>,
    /// The transaction that recorded it.
    pub txn: TransactionId,
}

impl Options {
    /// Returns true with `-only`.
    pub(crate) fn is_targeted(&self) -> bool {
        matches!(self.selection, Selection::Only(_))
    }

    /// Returns true if the plan destroys everything.
    pub fn destroys(&self) -> bool {
        self.goal == RunGoal::Destroy
    }

    /// Returns true if the plan also lists the nodes that it leaves alone.
    pub(crate) fn lists_all(&self) -> bool {
        (self.explain || self.full) && !self.destroys()
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            parallelism: 10,
            lock_timeout: Duration::ZERO,
            family_timeout: Duration::ZERO,
            retry_budget: RetryBudget::default(),
            purpose: RunPurpose::Write,
            read_only: false,
            goal: RunGoal::Match,
            drift_limit: None,
            refresh: Refresh::default(),

            full: false,
            replace: Vec::new(),
            selection: Selection::All,
            explain: false,
            records_refresh: false,
            tags: Vec::new(),
            inject_vars: false,
            log_mask: None,
            local_exec: None,
            generator: None,
            trunk: None,
            limit: None,
            earlier: Arc::default(),
            waiting: Waiting::default(),
        }
    }
}
