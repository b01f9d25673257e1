//! The resource graph: the declared nodes, their edges, and the schemas of their providers.
//!
//! The session builds a [`ResourceGraph`] from the specification, and every actor reads it. It has
//! no values, so answering a question about it never needs the evaluator.
//!
//! A graph has no cycle and never changes. When a round of a plan finds more nodes, a new graph
//! takes its place, and an index is valid only in the graph that it came from.
//!
//! Read next: `graph/undecided.rs` for the parts that are not decided yet, and `planner.rs`.

mod applied;
pub(crate) mod current;
pub(crate) mod ephemerals;
mod migrate;
pub(crate) mod plan_scope;
pub(crate) mod policy;
mod schemas;
pub(crate) mod skipped;
pub(crate) mod successors;
pub(crate) mod undecided;
mod undeclared;

pub use applied::applied_records;
pub use schemas::PluginInfo;
pub(crate) use schemas::{SchemaRegistry, TypedSchema};
pub use skipped::{HistoryGap, SkippedEffects};
pub(crate) use undeclared::{OtherCommits, TakenBack};

use crate::run::RunError;
use ephemerals::Ephemerals;
use pravo_model::diagnostic::with_version;
use pravo_model::{
    Address, AttributePath, Data, LockFamilies, Mode, Record, RecordedLifecycle, Spelling,
};
use pravo_plan::decide::destroy::DestroyRefusal;
use pravo_plan::ignored::IgnoreRule;
use pravo_plan::order::Graph;
use pravo_plan::{Age, Change, DecidingValue, known_types, reach};
use pravo_spec::saved::UnreadProtection;
use pravo_spec::{
    AttributeReads, Conventions, Declarations, NodeDecl, NodeView, OpenContainer, OutputDecl,
    ProviderDecl, Specified, Undeclared,
};
use pravo_store::Records;
use rustc_hash::FxHashMap;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use undecided::Deciders;
use undecided::UndecidedContainers;

/// All declared nodes and their edges. A node is identified by its index in the order of the
/// specification.
#[derive(Debug)]
pub(crate) struct ResourceGraph {
    pub(crate) nodes: Vec<GraphNode>,
    /// The edges in both directions, and the index of each address.
    pub(crate) graph: Graph,
    /// The attributes that each edge reads.
    reads: AttributeReads,
    /// The indexes in topological order.
    pub(crate) sorted: Vec<usize>,
    /// For each node, true if it is replaced with `create_before_destroy`. That extends to its
    /// dependencies, which can neither be destroyed while in use nor be created after their
    /// dependents.
    pub(crate) renewed: Vec<bool>,

    /// The provider instances, by key.
    pub(crate) instances: BTreeMap<String, Instance>,
    pub(crate) outputs: Vec<OutputDecl>,
    pub(crate) rules: pravo_model::policy::Rules,

    /// The parts of the specification whose resources are known only after an apply.
    pub(crate) undecided: UndecidedContainers,
    /// Warnings about valid CUE that is probably a mistake.
    pub(crate) warnings: Vec<String>,
    /// True if the values of nodes decided which nodes exist.
    pub(crate) has_answers: bool,
    /// A `prevent_destroy` in source that a destroy can't evaluate.
    pub(crate) unread_protection: Option<UnreadProtection>,

    /// The plugins, by source.
    pub(crate) installed: BTreeMap<String, PluginInfo>,
    /// The installed sources with their versions, for messages.
    names: BTreeMap<String, String>,
    pub(crate) schemas: SchemaRegistry,

    /// The setting `rounds`.
    pub(crate) has_rounds: bool,
    /// The refresh age of `$settings`.
    pub(crate) default_age: Arc<Age>,
    pub(crate) families: LockFamilies,
    pub(crate) fingerprint: String,
    /// The secrets from the environment, which messages must mask.
    pub(crate) secrets: Vec<String>,
    /// The indexes of the nodes whose types have sensitive attributes.
    pub(crate) with_secrets: Vec<usize>,
    pub(crate) ephemerals: Ephemerals,

    /// The rules of the root's language.
    pub(crate) conventions: Conventions,
    /// Spells addresses as that language does.
    pub(crate) spelling: Arc<Spelling>,
    /// The rules for records that are not declared.
    pub(crate) undeclared: Arc<Undeclared>,
    /// The effects of the commits that this job may have skipped.
    pub(crate) skipped: Option<Arc<SkippedEffects>>,
    taken_back: Arc<TakenBack>,
    /// The nodes that the root's conditions read, if it has any.
    checked: Option<Vec<Address>>,
}

impl ResourceGraph {
    /// Builds the graph of a specification.
    ///
    /// # Errors
    /// Fails if a provider is not installed or lacks a declared type, or if there is a dependency
    /// cycle.
    pub(crate) fn new(
        spec: &mut dyn Specified,
        installed: BTreeMap<String, PluginInfo>,
        records: &Records,
        other_commits: OtherCommits,
    ) -> Result<Self, RunError> {
        let schemas = SchemaRegistry::new(&installed);
        let secrets = spec.open_secrets()?;
        let declared = spec.declarations();
        let conventions = declared.conventions;
        let spelling = Arc::new(spec.spelling());
        let default_age = Arc::new(age(&declared.settings.refresh));

        let mut nodes = declared_nodes(declared, &installed, &schemas, &default_age, &spelling)?;
        let ephemerals = Ephemerals::new(declared, &installed, &spelling)?;

        let edges = nodes
            .iter()
            .map(|node| (node.decl.address.clone(), node.dependencies.iter()));
        let graph = Graph::new(edges);
        let sorted = graph
            .sorted()
            .map_err(|cycle| cycle_error(&cycle, &spelling))?;

        // Terraform's `moved` blocks become former addresses of nodes, like `$from` in CUE.
        let undeclared = Arc::clone(&declared.undeclared);
        let OtherCommits {
            skipped,
            taken_back,
        } = other_commits;
        let rules = undeclared::UndeclaredRules {
            own: &undeclared,
            skipped: skipped.as_deref(),
            taken_back: &taken_back,
        };
        let moved_elsewhere = rules.add_former_addresses(records, &graph, &mut nodes);
        rules.add_skipped_protections(&graph, &mut nodes);

        let renewed = graph.needed(created_first(&nodes, declared, &graph, records));
        let instances = provider_instances(declared, &installed, &spelling)?;
        let outputs = declared.outputs.clone();

        let warnings = declared.warnings.clone();
        let mut undecided = UndecidedContainers::new(spec, &graph, &outputs, records, &schemas);

        // A record that moves into an undecided loop has no node yet, and must not be destroyed.
        undecided.keep_moving_in(moved_elsewhere);

        let declared = spec.declarations();
        Ok(Self {
            with_secrets: (0..nodes.len())
                .filter(|index| nodes[*index].typed.has_secrets)
                .collect(),
            reads: declared.reads.clone(),
            rules: declared.rules.clone(),
            names: names_with_versions(&installed),
            fingerprint: declared.fingerprint().to_owned(),
            has_rounds: declared.settings.rounds,
            families: declared.settings.lock_families.clone(),
            checked: declared.checked.clone(),
            spelling,
            has_answers: false,
            unread_protection: None,
            nodes,
            graph,
            sorted,
            renewed,
            instances,
            outputs,
            undecided,
            warnings,
            installed,
            schemas,
            default_age,
            secrets,
            ephemerals,
            conventions,
            undeclared,
            skipped,
            taken_back,
        })
    }

    /// Builds the graph again, after more values of its specification have become known.
    pub(crate) fn again(
        &self,
        spec: &mut dyn Specified,
        records: &Records,
    ) -> Result<Self, RunError> {
        let other_commits = OtherCommits {
            skipped: self.skipped.clone(),
            taken_back: Arc::clone(&self.taken_back),
        };
        Self::new(spec, self.installed.clone(), records, other_commits)
    }

    /// Like [`ResourceGraph::new`], but first decides the open containers with the `planned`
    /// values, or else the records. This is for commands that plan no declared node.
    pub(crate) fn without_rounds(
        spec: &mut dyn Specified,
        installed: BTreeMap<String, PluginInfo>,
        records: &Records,
        planned: &BTreeMap<Address, DecidingValue>,
        other_commits: OtherCommits,
    ) -> Result<Self, RunError> {
        let has_answers = spec.declarations().open.iter().any(OpenContainer::waits);
        if has_answers {
            undecided::decide_by_records(spec, planned, records, &SchemaRegistry::new(&installed))?;
        }

        let graph = Self::new(spec, installed, records, other_commits)?;
        Ok(Self {
            has_answers,
            unread_protection: spec.unread_protection(),
            ..graph
        })
    }

    /// Returns true if a dependent reads any of these changed attributes of a node.
    pub(crate) fn reads(&self, reader: usize, read: usize, changed: &[String]) -> bool {
        // A data source waits for every change of what it depends on.
        self.reads_attributes(reader, read, changed) || self.nodes[reader].decl.mode == Mode::Data
    }

    /// Returns true if the configuration of a node may read one of these attributes of another.
    pub(crate) fn reads_attributes(&self, reader: usize, read: usize, changed: &[String]) -> bool {
        let block = &self.nodes[read].typed.schema.block;

        // A field outside of the schema, such as a hidden one, may be made of anything.
        let is_outside_schema =
            |name: &str| block.attribute(name).is_none() && block.nested(name).is_none();
        let concerns = |name: &str| changed.iter().any(|it| it == name) || is_outside_schema(name);

        self.reads.any(reader, read, concerns)
    }

    /// Returns the dependencies that the values of a node may come from. The others only order it.
    pub(crate) fn inputs(&self, index: usize) -> impl Iterator<Item = usize> {
        let inputs = self.nodes[index].decl.extras.inputs.as_ref();
        self.graph
            .upstream(index)
            .iter()
            .copied()
            .filter(move |it| {
                inputs.is_none_or(|inputs| inputs.binary_search(self.graph.address(*it)).is_ok())
            })
    }

    /// Returns these nodes, and all that their values may come from.
    pub(crate) fn all_inputs(&self, of: impl Iterator<Item = usize>) -> HashSet<usize> {
        let mut open = Vec::from_iter(of);
        let mut found = HashSet::new();
        while let Some(index) = open.pop() {
            if found.insert(index) {
                open.extend(self.inputs(index));
            }
        }
        found
    }

    /// Returns what the dependents of a node see of it.
    pub(crate) fn dependents_see(&self, index: usize) -> NodeView {
        let own = self.nodes[index].decl.extras.dependents_see;
        own.unwrap_or(self.conventions.dependents_see)
    }

    /// Returns true if the root has a condition that may depend on the result of an apply.
    pub(crate) fn has_conditions(&self) -> bool {
        self.checked.is_some()
    }

    /// Returns the nodes that the root's conditions read, without those that are held, are left
    /// out, or depend on one of `unfinished`. Returns `None` if there is nothing to check.
    pub(crate) fn checked_nodes<'a>(
        &self,
        unfinished: impl IntoIterator<Item = &'a Address>,
        is_left_out: impl Fn(&Address) -> bool,
    ) -> Option<Vec<usize>> {
        let checked = self.checked.as_ref()?;

        // A condition would fail on values that are not applied yet, and hide the real error.
        let is_behind = self
            .graph
            .reachable(unfinished.into_iter().filter_map(|it| self.index(it)));

        let planned = checked.iter().filter(|address| !is_left_out(address));
        let indexes = planned.filter_map(|address| self.index(address));
        Some(
            indexes
                .filter(|index| !is_behind[*index] && !self.undecided.holds(*index))
                .collect(),
        )
    }

    /// Returns the locks of the families that some changes need.
    pub(crate) fn family_locks<'a>(
        &self,
        changes: impl IntoIterator<Item = &'a Change>,
    ) -> BTreeSet<Address> {
        let calls = changes.into_iter().filter(|it| it.touches_object());

        // A replaced object may be of the type that its record had.
        let types = calls.flat_map(|it| [&*it.type_name, it.former_type()]);
        self.families.locks_for(types)
    }

    /// Spells an address for a message.
    pub(crate) fn spell(&self, address: &Address) -> String {
        self.spelling.of(address)
    }

    /// Quotes a command that a message suggests, with the flags of this one.
    pub(crate) fn command(&self, arguments: &str) -> String {
        self.spelling.command_hints.quote(arguments)
    }

    /// Lists the first few of some addresses for a message.
    pub(crate) fn list<'a>(&self, addresses: impl IntoIterator<Item = &'a Address>) -> String {
        pravo_plan::some_of(&self.spelling.all(addresses))
    }

    /// Returns the text of an objection to destroying the object at an address.
    pub(crate) fn refusal_text(&self, address: &Address, refusal: &DestroyRefusal) -> String {
        refusal.text(self.syntax_at(address), &self.spelling)
    }

    /// Returns the index of a declared node.
    pub(crate) fn index(&self, address: &Address) -> Option<usize> {
        self.graph.index(address)
    }

    /// Returns the lifecycle settings of a recorded node: from the specification if it is declared,
    /// and else from its record.
    pub(crate) fn recorded_lifecycle(
        &self,
        index: Option<usize>,
        record: &Record,
    ) -> RecordedLifecycle {
        match index {
            // With `prevent_destroy`, a test would leave its objects behind.
            _ if self.conventions.is_cleanup() => RecordedLifecycle::default(),
            Some(index) => self.nodes[index]
                .decl
                .extras
                .lifecycle
                .recorded_lifecycle(Some(record)),
            // In Terraform, a block also protects the instances that it no longer has.
            None => self
                .lifecycle_of_block(record)
                .unwrap_or_else(|| record.recorded_lifecycle()),
        }
    }

    /// Returns true if a plan has moved a record, and the node at its address has that `$from`.
    pub(crate) fn asks_for_move(&self, record: &Record) -> bool {
        record.extras.moved_from.iter().any(|former| {
            self.index(&record.addr)
                .is_some_and(|index| self.nodes[index].decl.extras.from.contains(former))
        })
    }

    /// Returns true if a scoped plan takes the record of a data source in place of a read. A
    /// refresh age on the node itself overrules that.
    pub(crate) fn trusts_answer(&self, index: usize, record: &Record) -> bool {
        let node = &self.nodes[index];
        !node.own_age && reach::has_lasting_answer(record, self.version(&record.origin.provider))
    }

    /// Returns the refresh age of a record, declared or not.
    pub(crate) fn age_of(&self, address: &Address) -> &Arc<Age> {
        self.index(address)
            .map_or(&self.default_age, |index| &self.nodes[index].age)
    }

    /// Returns the installed version of a provider, or an empty string.
    pub(crate) fn version(&self, source: &str) -> &str {
        self.installed
            .get(source)
            .map_or("", |plugin| plugin.version.as_str())
    }

    /// Returns a source with its installed version, for messages. A reattached provider has no
    /// version.
    pub(crate) fn named<'a>(&'a self, source: &'a str) -> &'a str {
        self.names.get(source).map_or(source, String::as_str)
    }

    /// Returns the current schema of a record's type.
    pub(crate) fn type_of(&self, record: &Record) -> Option<&Arc<TypedSchema>> {
        self.schemas.get(
            record.mode,
            &record.origin.provider,
            &record.origin.type_name,
        )
    }

    /// Returns the declared dependencies of an address, sorted. One without a node has none.
    pub(crate) fn dependencies_of(&self, address: &Address) -> &[Address] {
        self.index(address)
            .map_or(&[], |it| &self.nodes[it].dependencies)
    }

    /// Returns the data sources that a declared node reads, and all that those read.
    pub(crate) fn read_through_data_sources(&self, address: &Address) -> BTreeSet<&Address> {
        let upstream = self
            .index(address)
            .map_or(&[][..], |it| self.graph.upstream(it));
        let read = upstream.iter().map(|it| &self.nodes[*it].decl);
        self.with_indirect(
            read.filter(|it| it.mode == Mode::Data)
                .map(|it| &it.address),
        )
    }

    /// Returns these nodes, and all that the declared data sources among them read.
    pub(crate) fn with_indirect<'a>(
        &'a self,
        nodes: impl IntoIterator<Item = &'a Address>,
    ) -> BTreeSet<&'a Address> {
        pravo_plan::usage::through_data_sources(nodes, |address| {
            let node = &self.nodes[self.index(address)?];
            (node.decl.mode == Mode::Data).then_some(&node.dependencies)
        })
    }
}

/// A declared node, with the schema of its type.
#[derive(Debug)]
pub(crate) struct GraphNode {
    pub(crate) decl: Arc<NodeDecl>,
    pub(crate) dependencies: Arc<[Address]>,
    pub(crate) typed: Arc<TypedSchema>,
    /// The paths in `ignore_changes`.
    pub(crate) ignored: Box<[AttributePath]>,
    /// Says how references to it are resolved, and so by which language's rules it is applied.
    pub(crate) view: NodeView,
    /// Its refresh age.
    pub(crate) age: Arc<Age>,
    /// True if that age is set on the node, and not only in `$settings`.
    pub(crate) own_age: bool,
    /// True if its record keeps a digest of the files that its configuration names.
    pub(crate) tracks_files: bool,
    /// The argument that this digest leaves out, because it names what the node writes.
    untracked_argument: Option<&'static str>,
}

/// The configuration that an object should have.
#[derive(Clone, Copy)]
pub(crate) struct DesiredConfig<'a> {
    pub(crate) config: &'a Data,
    /// The paths in which an existing object keeps its values.
    pub(crate) ignored: &'a [AttributePath],
    pub(crate) rule: IgnoreRule,
    /// True to replace the object even if its provider sees no reason to.
    pub(crate) anew: bool,
}

impl<'a> DesiredConfig<'a> {
    /// Returns a configuration of which nothing is ignored.
    pub(crate) fn exactly(config: &'a Data) -> Self {
        Self {
            config,
            ignored: &[],
            rule: IgnoreRule::default(),
            anew: false,
        }
    }
}

impl GraphNode {
    /// Returns the part of a configuration in which the names of files count.
    pub(crate) fn tracked_part<'a>(&self, config: &'a Data) -> Cow<'a, Data> {
        let mut part = Cow::Borrowed(config);
        if let Some(argument) = self.untracked_argument
            && let Data::Map(entries) = part.to_mut()
        {
            entries.insert(argument, Data::Null);
        }
        part
    }

    /// Combines a configuration with the node's ignored paths.
    pub(crate) fn wants<'a>(&'a self, config: &'a Data, anew: bool) -> DesiredConfig<'a> {
        DesiredConfig {
            config,
            ignored: &self.ignored,
            rule: match self.view {
                NodeView::Text => IgnoreRule::Cue,
                NodeView::Object => IgnoreRule::Terraform,
            },
            anew,
        }
    }
}

/// A declared provider instance.
#[derive(Debug)]
pub(crate) struct Instance {
    pub(crate) decl: ProviderDecl,

    pub(crate) config: Arc<TypedSchema>,
    pub(crate) dependencies: Vec<Address>,
}

/// Returns true if a record is of another type or provider than the node at its address.
pub(crate) fn is_foreign(record: &Record, decl: &NodeDecl) -> bool {
    record.mode != decl.mode
        || record.origin.type_name != decl.resource_type.type_name
        || record.origin.provider != decl.resource_type.source
}

/// Converts a refresh age from the specification to the form that the planner uses.
pub(crate) fn age(age: &pravo_spec::Age) -> Age {
    match age {
        pravo_spec::Age::Always => Age::Always,
        pravo_spec::Age::Never => Age::Never,
        pravo_spec::Age::Every(seconds, text) => {
            Age::Every(std::time::Duration::from_secs(*seconds), text.into())
        }
    }
}

fn declared_nodes(
    declared: &Declarations,
    installed: &BTreeMap<String, PluginInfo>,
    schemas: &SchemaRegistry,
    default_age: &Arc<Age>,
    spelling: &Spelling,
) -> Result<Vec<GraphNode>, RunError> {
    let mut nodes = Vec::with_capacity(declared.nodes.len());

    // Teams deploy through data sources, so in a folder the general age does not cover them.
    let data_age = if declared.conventions.age_covers_data_sources {
        Arc::clone(default_age)
    } else {
        Arc::new(Age::Always)
    };

    // The instances of a block often have the same long list.
    let mut lists = FxHashMap::<_, Arc<[Address]>>::default();

    for (index, decl) in declared.nodes.iter().enumerate() {
        let typed = find_type(decl, installed, schemas, spelling)?;
        let type_name = &decl.resource_type.type_name;
        let checks_written_files =
            declared.conventions.sees_local_changes || decl.extras.sees_local_changes;
        let mut own_age = decl.extras.refresh.as_ref().map(age);

        // A certificate expires by itself, and a generated file is missing in each fresh checkout.
        if known_types::expires(type_name)
            || checks_written_files && known_types::uses_disk(type_name)
        {
            own_age.get_or_insert(Age::Always);
        }

        let usual_age = match decl.mode {
            Mode::Managed => default_age,
            Mode::Data => &data_age,
        };
        let is_always_read = match &own_age {
            Some(age) => *age == Age::Always,
            None => decl.mode == Mode::Data && **usual_age == Age::Always,
        };

        let dependencies = lists
            .entry((&declared.dependencies[index], &decl.extras.groups))
            .or_insert_with(|| declared.dependencies_at(index).into());

        let view = decl.extras.dependents_see;
        nodes.push(GraphNode {
            view: view.unwrap_or(declared.conventions.dependents_see),
            // The digest only decides on a refresh, which such a node gets anyway.
            tracks_files: !is_always_read,
            untracked_argument: known_types::written_path(decl.mode, type_name)
                .filter(|_| !checks_written_files),
            dependencies: Arc::clone(dependencies),
            ignored: decl.extras.lifecycle.ignored(&typed.schema.block).into(),
            own_age: own_age.is_some(),
            age: own_age.map_or_else(|| Arc::clone(usual_age), Arc::new),
            typed,
            decl: Arc::clone(decl),
        });
    }
    Ok(nodes)
}

fn find_type(
    decl: &NodeDecl,
    installed: &BTreeMap<String, PluginInfo>,
    schemas: &SchemaRegistry,
    spelling: &Spelling,
) -> Result<Arc<TypedSchema>, RunError> {
    let source = decl.resource_type.source.as_str();
    let type_name = &decl.resource_type.type_name;

    let plugin = installed
        .get(source)
        .ok_or_else(|| not_installed(source, spelling))?;
    if let Some(typed) = schemas.get(decl.mode, source, type_name) {
        return Ok(Arc::clone(typed));
    }

    let provider = with_version(source, &plugin.version);
    let what = match decl.mode {
        Mode::Managed => "resource",
        Mode::Data => "data source",
    };
    Err(RunError::failed(format!(
        "{}: the provider {provider} has no {what} {type_name}",
        spelling.of(&decl.address)
    )))
}

fn provider_instances(
    declared: &Declarations,
    installed: &BTreeMap<String, PluginInfo>,
    spelling: &Spelling,
) -> Result<BTreeMap<String, Instance>, RunError> {
    let mut instances = BTreeMap::new();
    for decl in &declared.providers {
        let Some(plugin) = installed.get(&decl.source) else {
            return Err(not_installed(&decl.source, spelling));
        };

        let instance = Instance {
            config: TypedSchema::new(&plugin.schema.provider),
            dependencies: declared.dependencies_of_provider(&decl.address).to_vec(),
            decl: decl.clone(),
        };
        instances.insert(instance.decl.key.clone(), instance);
    }
    Ok(instances)
}

/// Returns the indexes of the nodes that have or inherit `create_before_destroy`, or whose records
/// have it.
fn created_first(
    nodes: &[GraphNode],
    declared: &Declarations,
    graph: &Graph,
    records: &Records,
) -> Vec<usize> {
    // A record may be about to move, so it is looked for under all addresses that a node has had.
    let marked: BTreeMap<&Address, &Record> = records
        .values()
        .filter(|stored| stored.create_before_destroy)
        .flat_map(|stored| stored.addresses().map(|address| (address, &stored.value)))
        .collect();

    // The resources of an undecided loop have no nodes yet, so their records pass it on.
    let mut undecided = Deciders::default();
    if declared.conventions.keeps_recorded_lifecycle {
        undecided.add(&declared.open);
    }
    let waiting = marked.values().filter(|record| {
        let mut loops = undecided.around(record.addr.as_str());
        graph.index(&record.addr).is_none() && loops.next().is_some()
    });
    let used_by_waiting = BTreeSet::from_iter(waiting.flat_map(|it| it.dependencies.iter()));

    let mut indexes = Vec::new();
    for (index, GraphNode { decl, .. }) in nodes.iter().enumerate() {
        let mut addresses = std::iter::once(&decl.address).chain(&decl.extras.from);
        let is_inherited = decl.extras.inherits_create_first
            || addresses.clone().any(|it| used_by_waiting.contains(it));
        let record = addresses.find_map(|address| marked.get(address).copied());

        let lifecycle = decl.extras.lifecycle.recorded_lifecycle(record);
        if lifecycle.create_before_destroy || is_inherited {
            indexes.push(index);
        }
    }
    indexes
}

fn names_with_versions(installed: &BTreeMap<String, PluginInfo>) -> BTreeMap<String, String> {
    installed
        .iter()
        .map(|(source, plugin)| (source.clone(), with_version(source, &plugin.version)))
        .collect()
}

fn not_installed(source: &str, spelling: &Spelling) -> RunError {
    RunError::failed(format!(
        "the provider {source} is not installed; run {}",
        spelling.command_hints.quote("init")
    ))
}

fn cycle_error(cycle: &[Address], spelling: &Spelling) -> RunError {
    let names = spelling.all(cycle);
    RunError::specification(format!("dependency cycle between {}", names.join(", ")))
}
