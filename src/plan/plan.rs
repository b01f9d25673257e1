//! The plan: everything that a run has decided to do.

mod authors;
mod observed_jobs;

pub use observed_jobs::ObservedJobs;

use crate::outputs::OutputChanges;
use crate::reason::Wording;
use crate::{Change, Reason, Summary};
use pravo_model::branch::{BranchEdits, Settlement};
use pravo_model::policy::{Demand, Policies, PolicyChange, Rule};
use pravo_model::record::{CarriedWrites, KnownEdges};
use pravo_model::transaction::Commit;
use pravo_model::{Address, Data, Mode, Revision, Spelling, Syntax, TransactionId};
use pravo_team::FirstPlan;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The goal of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlanMode {
    /// Match the specification.
    Apply,
    /// Destroy every node of the state.
    Destroy,
}

impl PlanMode {
    /// Returns its name in documents.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Apply => "apply",
            Self::Destroy => "destroy",
        }
    }
}

/// The author, the time and the inputs of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanHeader {
    /// The time, RFC 3339 in UTC.
    pub created: String,
    /// The command line, as it is recorded.
    pub command: String,
    /// The user of the operating system, if it is known.
    pub user: Option<String>,
    /// The host name, if it is known.
    pub host: Option<String>,
    /// The label given with `--actor`.
    pub actor: Option<String>,
    /// The reason given with `--reason`.
    pub reason: Option<String>,
    /// The value of `PRAVO_BRANCH`. With `-base` it may also be git's current branch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// The git commit of the root, if it is in a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<Commit>,
    /// The lineage of the state. It is empty if there is no state yet.
    pub lineage: String,
    /// The tags of the specification, as typed (`name=value` or `name`).
    pub tags: Vec<String>,
    /// True if system variables were injected with `-T`.
    pub inject_vars: bool,
    /// The language of the root.
    #[serde(
        rename = "is_terraform",
        default,
        skip_serializing_if = "Syntax::is_default"
    )]
    pub syntax: Syntax,
    /// The fingerprint of the specification's files.
    pub fingerprint: String,
    /// Apply or destroy.
    pub mode: PlanMode,
    /// The value of `-refresh`.
    pub refresh: String,
}

/// A provider instance that the plan used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanProvider {
    /// The key of the instance.
    pub key: String,
    /// The address of the provider, with host.
    pub source: String,
    /// The version of the plugin.
    pub version: String,
}

/// A node of the specification that the plan left as it is.
#[derive(Clone, Debug)]
pub struct LeftAlone {
    /// The node.
    pub address: Address,
    /// Resource or data source.
    pub mode: Mode,
    /// The resource type.
    pub type_name: String,
    /// True if it was skipped, and false if its provider planned no change.
    pub skipped: bool,
    /// The reasons, in the order in which they are shown.
    pub reasons: Vec<Reason>,
}

/// An ephemeral resource that the plan opened or left for the apply, or a function that it called.
/// No value is kept.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UsedEphemeral {
    /// Its path in the specification.
    pub address: Address,
    /// True for a function call.
    pub is_call: bool,
    /// True if it is opened only during the apply, after the changes that it depends on.
    #[serde(default)]
    pub deferred: bool,
    /// The name of the type or function.
    pub type_name: String,
    /// The key of the provider instance.
    pub provider: String,
    /// The nodes that it reads, sorted.
    pub dependencies: Vec<Address>,
}

/// The provider's plan for one change. The apply needs it, but it is not shown.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PlannedState {
    /// The object that the plan started from; null without one.
    #[serde(skip)]
    pub prior: Arc<Data>,
    /// The planned object, or the result of a data source that was read.
    #[serde(skip)]
    pub planned: Arc<Data>,
    /// The provider's private data of the prior object.
    #[serde(with = "crate::saved::forms::bytes")]
    pub private: Box<[u8]>,
    /// The private data of the provider's plan.
    #[serde(with = "crate::saved::forms::bytes")]
    pub planned_private: Box<[u8]>,
    /// The schema version of these objects.
    pub schema_version: i64,
    /// True if the object is replaced because its creation failed earlier.
    pub tainted: bool,
    /// The hash of the configuration, when that is wholly known.
    pub config_hash: Option<Box<str>>,
    /// The digest of the files that the configuration names, as the provider saw them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<pravo_model::Name>,
}

/// The planned object of a node that decided which other nodes exist.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DecidingValue {
    /// Resource or data source.
    pub mode: Mode,
    /// The address of its provider, with host.
    pub source: String,
    /// The resource type.
    pub type_name: String,
    /// The object, with unknown parts.
    pub object: Data,
}

/// The work that a plan leaves to a later plan.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DeferredWork {
    /// One sentence for each part of the specification whose resources are known only after an
    /// apply, and for each resource that waits. The next plan covers them.
    pub open: Vec<String>,
    /// The paths of all undecided parts, including those that look like plain data. The package
    /// itself has an empty path.
    #[serde(skip)]
    pub undecided: Vec<String>,
    /// The nodes, records and outputs that are left for the next plan.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held: Vec<Address>,
    /// Those of them that their providers can't plan yet, each with the changes that it waits for.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub waiting: BTreeMap<Address, Vec<Address>>,
    /// Those of them whose objects a later round is known to destroy, each with its type.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub later_destroys: BTreeMap<Address, String>,
    /// One sentence for each change that belongs together with held work, but has to come first.
    /// Only the rounds of one command can do both, so such a plan is never saved.
    #[serde(skip)]
    pub split: Vec<String>,
    /// The unchanged resources whose provider's configuration is known only after the apply.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaiting_provider: Vec<Address>,
    /// The nodes and records that `-only` or `-except` kept from being planned, sorted.
    #[serde(default)]
    pub left_out: Vec<Address>,
    /// True if `-skip-unmerged` has left out something that may be work of this checkout.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub waits_for_branches: bool,
    /// The branches that this waits for, as far as they have names.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub awaited_branches: BTreeSet<String>,
}

impl DeferredWork {
    /// Returns true if the apply may find that another round is needed.
    pub fn may_need_round(&self) -> bool {
        !self.open.is_empty()
            || !self.undecided.is_empty()
            || !self.held.is_empty()
            || !self.awaiting_provider.is_empty()
    }
}

/// The state of a Terraform folder that was only in memory when a plan was made.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PendingTakeOver {
    /// The digest of the backend and the workspace.
    pub place: String,
    /// The lineage of the stored state, once the plan has its revisions.
    #[serde(skip)]
    pub lineage: Option<String>,
}

/// A local state file that had exactly the records from which a plan was made.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct EqualTfstate {
    /// The digest of the backend and the workspace.
    pub place: String,
    /// The digest of the file.
    pub digest: String,
}

/// Digests of what the root evaluated to when a plan was saved. If other jobs have recorded new
/// values since, the apply evaluates the root again and compares.
///
/// Only what depends on one of [`Plan::input_digests`] is listed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvaluationDigests {
    /// The configuration of each node that the plan changes or reads, with its unknown parts.
    pub configs: BTreeMap<Address, String>,
    /// The configuration of each of their provider instances, without its secrets.
    pub providers: BTreeMap<String, String>,
    /// The value of each output that the apply writes.
    pub outputs: BTreeMap<String, String>,
    /// The addresses in each loop around those nodes, by the path of the loop.
    pub instances: BTreeMap<String, String>,
    /// The identity of each record that the plan reads, and that another apply may update.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub identities: BTreeMap<Address, String>,
}

/// The whole plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Plan {
    /// The author, the time and the inputs.
    pub header: PlanHeader,
    /// The provider instances that the plan used, sorted by key.
    pub providers: Vec<PlanProvider>,
    /// The changes: declared nodes in the order of the specification, then removed ones by address.
    pub changes: Vec<Change>,
    /// In a plan of `-refresh-only`, the resources that were changed or deleted outside pravo. Its
    /// apply accepts that, and no actor sees them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub drift: Vec<Change>,
    /// Everything else that is declared, in the order of the specification. Skipped nodes are
    /// listed only on request.
    #[serde(skip)]
    pub left_alone: Vec<LeftAlone>,
    /// The ephemeral resources and functions that were used, in the order of the specification.
    #[serde(rename = "transients", default)]
    pub ephemerals: Vec<UsedEphemeral>,
    /// The declared nodes that the plan names anywhere, in the order of the specification.
    pub order: Vec<Address>,
    /// The changes to the outputs.
    #[serde(flatten)]
    pub outputs: OutputChanges,
    /// The work that is left to a later plan.
    #[serde(flatten)]
    pub postponed: DeferredWork,
    /// The policies that change. Only a plan for the root's own state has any. The engine reads
    /// them after the resources are planned, so that a policy recorded meanwhile counts.
    #[serde(default)]
    pub policies: Vec<PolicyChange>,

    /// The counts.
    pub summary: Summary,
    /// The values that decided which nodes exist, where they are not the recorded ones. Only
    /// a plan that is to be saved has them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub deciding_values: BTreeMap<Address, DecidingValue>,
    /// Warnings about the plan, one line each, including the undecided parts. They have not been
    /// emitted yet.
    pub warnings: Vec<String>,
    /// The expected revision of every node that the plan changes.
    pub expects: BTreeMap<Address, Revision>,
    /// The expected revision of all their transitive dependencies.
    pub reads: BTreeMap<Address, Revision>,
    /// The digest of each recorded object that the plan depends on, and whose revision does not
    /// vouch for it: a refresh in a Terraform folder keeps the revision, and none is expected of
    /// what only an output or a provider reads. Only a plan that is to be saved has them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub input_digests: BTreeMap<Address, String>,
    /// What the root evaluated to with those objects. Without it, the planned values stand in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub evaluation: Option<EvaluationDigests>,
    /// The refreshes, moves and imports that the apply has to write.
    #[serde(default, skip_serializing_if = "CarriedWrites::is_empty")]
    pub carried: CarriedWrites,
    /// Set if the plan was made from Terraform's file, which the apply has to take over first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub take_over: Option<PendingTakeOver>,
    /// The file with which a job that lacks the state can apply the plan too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub equal_tfstate: Option<EqualTfstate>,
    /// The provider's plan for each change.
    #[serde(rename = "frozen")]
    pub planned_states: BTreeMap<Address, Box<PlannedState>>,
    /// For each node that is changed or read, the nodes that must be applied in the same part or
    /// earlier. Only a plan that may be applied in parts has them. A plan file has them in its
    /// table of edges.
    #[serde(default, skip_serializing)]
    pub needs: BTreeMap<Address, Arc<[Address]>>,
    /// The edges that the summary of a stored plan keeps. Only a new plan that may be stored has
    /// them.
    #[serde(skip)]
    pub known_edges: KnownEdges,
    /// In a part of a saved plan, the unused and the carried answers of the whole plan. No record
    /// need hold them, and each part may use one, for example as the credentials of a provider.
    #[serde(skip)]
    pub own_answers: Vec<Change>,
    /// In such a part, the changes that earlier parts have applied.
    #[serde(skip)]
    pub applied_changes: Vec<Change>,
    /// The stopped applies whose locks the plan found. Its apply takes over no others.
    pub stopped: BTreeSet<TransactionId>,
    /// The other jobs as they were during planning. It is empty if they were not noted.
    #[serde(default)]
    pub seen: ObservedJobs,
    /// The branch with its edits, if the plan was made with `-base` and the branch has a name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub branch: Option<Arc<BranchEdits>>,
    /// The notes of merged and closed branches that the apply ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settlement: Option<Arc<Settlement>>,
    /// True if the plan changes nothing, but has a condition that only its apply can decide.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unknown_conditions: bool,
    /// The number of resources that a scoped plan would have read, if this one has read all that
    /// were due.
    #[serde(skip)]
    pub scoped_reads: Option<usize>,
}

impl Plan {
    /// Returns the lineage of the state that the plan can be applied to.
    pub fn lineage(&self) -> &str {
        let taken_over = self.take_over.as_ref().and_then(|it| it.lineage.as_ref());
        taken_over.unwrap_or(&self.header.lineage)
    }

    /// Returns true if the plan changes an object, a `$lifecycle`, an output or a policy.
    pub fn has_changes(&self) -> bool {
        self.changes.iter().any(Change::needs_consent)
            || !self.outputs.changed.is_empty()
            || !self.policies.is_empty()
    }

    /// Returns the recorded rules that apply to the plan, each with its name for messages.
    pub fn rules_to_check(&self, recorded: &Policies) -> Vec<(String, Rule)> {
        let policies = recorded.values().filter(|_| self.has_rules_to_check());
        let rules = policies.filter_map(|policy| Some((policy.name(), policy.in_force()?)));
        rules.collect()
    }

    /// Returns true if the plan has to pass the policies. A plan that changes only policies does
    /// not, because otherwise a rule that refuses everything could never be corrected.
    pub fn has_rules_to_check(&self) -> bool {
        let is_shown = |change: &Change| change.is_change() || change.has_heading();
        self.changes.iter().any(is_shown)
            || !self.outputs.changed.is_empty()
            || self.forgets_drift()
    }

    /// Returns a `forget` for each record that a `-refresh-only` drops, because its object was not
    /// found.
    pub fn forgotten_drift(&self) -> impl Iterator<Item = Change> {
        let gone = self.drift.iter().filter(|it| it.gone);
        gone.map(|it| Change {
            action: crate::Action::Forget,
            ..it.clone()
        })
    }

    fn forgets_drift(&self) -> bool {
        self.drift.iter().any(|it| it.gone)
    }

    /// Returns the approval that the plan needs in a sealed state to change or remove a policy.
    pub fn own_demand(&self, recorded: &Policies) -> Option<Demand> {
        let alters = self.policies.iter().any(|change| change.before.is_some());
        Demand::of_admin(recorded).filter(|_| alters)
    }

    /// Returns true if the infrastructure differs from the specification, so that
    /// `-detailed-exitcode` gives 2.
    pub fn has_work(&self) -> bool {
        self.needs_consent() || !self.postponed.open.is_empty() || self.postponed.waits_for_branches
    }

    /// Returns true if an apply has to ask first.
    ///
    /// A move or an import changes no object, but it is not harmless. Once a branch has moved a
    /// database, the main branch no longer declares it, and would destroy it.
    pub fn needs_consent(&self) -> bool {
        let moves_or_imports = self.summary.to_import + self.summary.moved > 0;
        self.has_changes() || moves_or_imports || !self.drift.is_empty()
    }

    /// Returns a digest that tells this plan from any other. It is the same for all its copies and
    /// parts.
    pub fn digest(&self) -> String {
        let header = &self.header;
        let origin = serde_json::json!([
            header.created,
            header.host,
            header.command,
            header.fingerprint,
            self.seen.log_start,
        ]);
        pravo_model::hash::sha256_hex(origin.to_string().as_bytes())
    }

    /// Describes it as the saved plan from which a job starts.
    pub fn as_first_plan(&self) -> FirstPlan {
        let commit = self.header.commit.as_ref();
        FirstPlan::saved(commit.map(|it| it.hash.as_str()), &self.seen.newest)
    }

    /// Returns the address of a change, spelt as in the language of the root.
    pub fn address_of(&self, change: &Change) -> String {
        self.header
            .syntax
            .address(&change.address, change.mode, &change.type_name)
    }

    /// Returns the words in which people get the reasons of this plan.
    pub fn wording(&self) -> Wording {
        Wording {
            syntax: self.header.syntax,
            lacks_refresh_age: self.summary.lacks_refresh_age,
        }
    }

    /// Returns the spelling of the other addresses that the plan names.
    pub fn spelling(&self) -> Spelling {
        let changed = self.changes.iter().map(|it| it.type_name.as_str());
        let left_alone = self.left_alone.iter().map(|it| it.type_name.as_str());
        let types = BTreeSet::from_iter(changed.chain(left_alone));
        Spelling {
            syntax: self.header.syntax,
            types: types.into_iter().map(str::to_owned).collect(),
            ..Spelling::default()
        }
    }

    /// Returns true if the plan is empty but for unused answers.
    pub fn writes_nothing(&self) -> bool {
        self.changes.iter().all(Change::is_unused_answer)
            && !self.has_changes()
            && !self.forgets_drift()
    }

    /// Returns true if the plan has no entry, and changes no output or policy.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
            && self.outputs.to_write().next().is_none()
            && self.policies.is_empty()
    }

    /// Takes the unused answers and the mere refreshes out of the changes, because the apply does
    /// not lock their records. Returns the revisions of those records.
    pub fn take_unused(&mut self) -> BTreeMap<Address, Revision> {
        let mut revisions = BTreeMap::new();
        for change in self.changes.extract_if(.., |change| change.extras.unused) {
            let expected = self.expects.remove_entry(&change.address);
            if change.is_unused_answer() && !change.extras.is_carried_answer {
                self.reads.extend(expected.clone());
            }
            revisions.extend(expected);
        }
        revisions
    }

    /// Returns true if the plan shows any change, read or output.
    pub fn shows_anything(&self) -> bool {
        self.has_changes() || self.changes.iter().any(|c| c.has_heading())
    }

    /// Returns the addresses of the policies that are `added`, `changed` or `removed`.
    pub fn policies_with(&self, action: &str) -> Vec<&Address> {
        self.policies
            .iter()
            .filter(|change| change.action() == action)
            .map(|change| &change.addr)
            .collect()
    }

    /// Returns the changes that a change depends on, directly or through unchanged records.
    pub fn changes_needed_by(&self, address: &Address) -> Vec<Address> {
        let (mut seen, mut open) = (BTreeSet::new(), vec![address]);
        while let Some(node) = open.pop() {
            let needs = self.needs.get(node).into_iter().flat_map(Arc::as_ref);
            open.extend(
                needs.filter(|need| seen.insert(*need) && !self.expects.contains_key(*need)),
            );
        }
        seen.into_iter()
            .filter(|need| *need != address && self.expects.contains_key(*need))
            .cloned()
            .collect()
    }

    /// Returns the change of that node.
    pub fn change(&self, address: &Address) -> Option<&Change> {
        self.changes.iter().find(|c| c.address == *address)
    }

    /// Returns true if this is the plan of a destroy.
    pub fn is_destroy(&self) -> bool {
        self.header.mode == PlanMode::Destroy
    }
}
