//! The declarations of resources, data sources, providers and outputs.

mod reads;

pub use reads::AttributeReads;

use crate::{Age, Lifecycle, NodeView, Position};
use pravo_model::command::ActionTrigger;
use pravo_model::{Address, Data, Mode, Name, SharedDefault, SparseBox};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A resource or data source that the specification declares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeDecl {
    /// Its path in the specification.
    pub address: Address,
    /// Resource or data source.
    pub mode: Mode,
    /// Its type and provider, which many nodes share. The evaluation cache stores them in a table.
    #[serde(skip)]
    pub resource_type: Arc<ResourceType>,
    /// True if it says which existing object it is: `$import`.
    pub imports: bool,
    /// The position of its declaration.
    pub position: Option<Position>,
    /// The fields that most nodes leave empty.
    pub extras: SparseBox<NodeExtras>,
}

/// The fields of a [`NodeDecl`] that most nodes leave empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeExtras {
    /// `$lifecycle.refresh`, where it is set.
    pub refresh: Option<Age>,
    /// The other fields of `$lifecycle`.
    pub lifecycle: Lifecycle,
    /// The addresses that it had before: `$from`.
    pub from: Vec<Address>,
    /// The groups that it depends on, such as `module.net[*]`, sorted. One group takes the place of
    /// hundreds of edges.
    pub groups: Vec<Address>,
    /// The dependencies that its values come from, sorted. A quick plan refreshes these, and not
    /// those of `depends_on`. `None` stands for all.
    pub inputs: Option<Vec<Address>>,
    /// For a data source of Terraform, the nodes and the groups of resources whose changes defer
    /// its read, sorted. `None` stands for all its dependencies.
    pub awaited: Option<Vec<Address>>,
    /// True for the data source of a `check` block, whose failure is only a warning.
    pub may_fail: bool,
    /// True if its block in Terraform has provisioners.
    pub has_provisioners: bool,
    /// Set if its block has provisioners with `when = destroy`, so that they can be found once the
    /// node is no longer declared. It is the name in `$settings.modules`, and empty in a folder.
    pub destroy_commands: Option<String>,
    /// The `action_trigger` blocks in Terraform that may fire.
    pub action_triggers: Vec<ActionTrigger>,
    /// True if a block with `create_before_destroy` depends on its block. Terraform passes that
    /// setting on between blocks, so it holds even if no instance depends on this one.
    pub inherits_create_first: bool,
    /// True if anything may read one of its attributes that the configuration does not set.
    pub has_unset_reads: bool,
    /// True if a `count` or `for_each` reads one.
    pub has_unset_reads_in_loop: bool,
    /// Says how references to it are resolved. It is set in a Terraform module that CUE calls,
    /// which keeps Terraform's rules.
    pub dependents_see: Option<NodeView>,
    /// True if [`crate::Conventions::sees_local_changes`] holds for it, whatever the root says.
    pub sees_local_changes: bool,
}

impl SharedDefault for NodeExtras {
    const USUAL: &'static Self = &Self {
        refresh: None,
        lifecycle: Lifecycle::NONE,
        from: Vec::new(),
        groups: Vec::new(),
        inputs: None,
        awaited: None,
        may_fail: false,
        has_provisioners: false,
        destroy_commands: None,
        action_triggers: Vec::new(),
        inherits_create_first: false,
        has_unset_reads: false,
        has_unset_reads_in_loop: false,
        dependents_see: None,
        sees_local_changes: false,
    };
}

/// The kind of thing that is undecided in an [`OpenContainer`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Undecided {
    /// The set of resources. The source shows that there may be some.
    Resources,
    /// A value that looks like plain data. A pattern or a type may still make resources of it.
    Data,
    /// A field of pravo's own, such as `$lifecycle`. The readers are the nodes that it applies to.
    Field(String),
    /// A value that no plan or apply decides.
    Stuck(Obstacle),
}

/// The reason why neither a plan nor an apply can decide a value.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Obstacle {
    /// The reason, as a sentence that names the path.
    pub why: String,
    /// True if it is a tag without a value.
    pub is_tag: bool,
    /// True if it deserves a warning even where no record is affected.
    pub is_notable: bool,
}

/// A part of the specification that is not decided yet, so that nodes may appear in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenContainer {
    /// The kind of thing that is undecided.
    pub undecided: Undecided,
    /// The path below which nodes may appear, or `None` for the whole package.
    pub path: Option<Address>,
    /// The nodes and the remote outputs whose values decide it, sorted.
    pub waits_for: Vec<Address>,
    /// The declared nodes that read something in it, sorted.
    pub readers: Vec<Address>,
    /// The outputs that read something in it, sorted.
    pub outputs: Vec<Address>,
    /// The position of the condition, loop or label.
    pub position: Option<Position>,
    /// What its nodes are known to share with others.
    pub shared: SharedInputs,
}

/// The inputs that the nodes of an open container have to get in the same apply as other nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedInputs {
    /// The ephemeral resources that they may read, or `None` if it may be any.
    pub ephemerals: Option<Vec<Address>>,
    /// The nodes whose changes may replace them, each with the path that counts.
    pub triggers: Vec<(Address, pravo_model::AttributePath)>,
}

impl OpenContainer {
    /// Returns true if values of nodes can decide it.
    pub fn waits(&self) -> bool {
        !matches!(self.undecided, Undecided::Stuck(_))
    }
}

/// A provider instance that the specification declares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderDecl {
    /// Its address without one leading `$`: `random` for `$random`.
    pub key: String,
    /// Its path in the specification.
    pub address: Address,
    /// The source address with host.
    pub source: String,
    /// `$version`: a constraint on the provider's version, where it is set.
    pub version: Option<String>,
    /// The position of its declaration.
    pub position: Option<Position>,
    /// True for an empty block in a module.
    pub is_empty_in_module: bool,
}

/// An output that the specification declares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutputDecl {
    /// Its path in the specification; its text is the name of the output.
    pub address: Address,
    /// True if it is sensitive.
    pub sensitive: bool,
    /// The nodes its value reads, sorted.
    pub dependencies: Vec<Address>,
    /// All that it names and that may have instances, even if it has none now: the blocks and calls
    /// of Terraform's language, or the top-level fields in CUE. They are sorted.
    pub loops: Vec<String>,
    /// The position of its declaration.
    pub position: Option<Position>,
}

/// An ephemeral value: something that exists only while a command runs, and has no record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EphemeralDecl {
    /// Its path in the specification.
    pub address: Address,
    /// Its kind.
    pub what: Ephemeral,
    /// The nodes that it reads, sorted.
    pub dependencies: Vec<Address>,
    /// The position of its declaration.
    pub position: Option<Position>,
}

/// The kind of an ephemeral value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ephemeral {
    /// A secret environment variable, by its name.
    Variable(String),
    /// An environment variable that is never shown but may be recorded, by its name.
    Sensitive(String),
    /// An ephemeral resource.
    Ephemeral(ResourceType),
    /// A call of a function.
    Call(ResourceType),
    /// The outputs of another root, which are not read or not all known yet.
    Unread,
    /// A value that passes between CUE and a module. A specification computes these itself, and
    /// declares none.
    OfCall {
        /// True for an output that says `sensitive`.
        is_sensitive: bool,
        /// True for an output that says `ephemeral`.
        is_ephemeral: bool,
    },
}

/// The type of a node, an ephemeral resource or a function, together with its provider.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ResourceType {
    /// Its type or name: its `$type`.
    pub type_name: Name,
    /// The provider's source address with host: its `$source`.
    pub source: Name,
    /// The key of the provider instance that it is built from, as in [`ProviderDecl::key`].
    pub provider_key: Name,
}

/// The ephemeral values that are read directly or indirectly. Each list has their indexes in
/// [`crate::Specification::ephemerals`], in dependency order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Needs {
    /// The list of each node, in the order of the specification.
    pub nodes: Vec<Vec<usize>>,
    /// The list of each provider.
    pub providers: Vec<Vec<usize>>,
    /// The list of each output.
    pub outputs: Vec<Vec<usize>>,
}

impl Ephemeral {
    /// Returns its name for messages.
    pub(crate) fn words(&self) -> &'static str {
        match self {
            Self::Variable(_) => "a secret environment variable",
            Self::Sensitive(_) => "a sensitive environment variable",
            Self::Ephemeral(_) => "an ephemeral resource",
            Self::Call(_) => "a function call",
            Self::Unread => "remote outputs",
            Self::OfCall {
                is_ephemeral: true, ..
            } => "an ephemeral output",
            Self::OfCall { .. } => "a value of a module",
        }
    }
}

/// The value of an output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutputValue {
    /// The value; unknown parts are those that wait for an apply.
    pub value: Data,
    /// True if it is sensitive.
    pub sensitive: bool,
    /// The type to record with it. A value of CUE has none.
    pub kind: Option<pravo_model::Type>,
}

/// The number of declarations of each kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Counts {
    /// Resources.
    pub managed: usize,
    /// Data sources.
    pub data: usize,
    /// Ephemeral resources.
    pub ephemeral: usize,
    /// Function calls.
    pub calls: usize,
    /// Outputs.
    pub outputs: usize,
    /// Providers.
    pub providers: usize,
    /// Nodes with `$from`.
    pub moves: usize,
    /// Nodes with `$import`.
    pub imports: usize,
    /// Policies.
    pub policies: usize,
}
