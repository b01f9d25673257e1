//! The state of the evaluator: the specification, and the values of its nodes in this run.

mod changed;
mod commands;
mod configured;
mod constraints;
mod describe;
mod diff;
mod digests;
mod ephemerals;
mod groups;
mod links;
mod memory;
mod outcome;
mod providers;
mod rounds;
mod secrets;
mod testing;
mod triggers;
mod unused;
mod upgraded;
mod verify;

use crate::earlier_rounds::EarlierWork;
use crate::graph::ResourceGraph;
use crate::graph::is_foreign;
use crate::named_files::NamedFiles;
use crate::options::{RunGoal, RunPurpose};
use crate::record_index::RecordIndex;
use crate::secrets::Secrets;
use crate::secrets::log::LogMask;
use pravo_model::{Address, AttributePath, Data, Lock, Name, Record, Term, Time};
use pravo_plan::reach::ReadCause;
use pravo_plan::{OutputValue, Reason, Refresh, gzip};
use pravo_provider::ImportKey;
use pravo_spec::saved::InputDigest;
use pravo_spec::{NodeView, OutputDecl, Position, SpecErrors, Specified};

pub(crate) use configured::ConfiguredResource;
pub(crate) use describe::{ConfigMatch, NodeDescription};
pub(crate) use digests::digest_of;
use ephemerals::EphemeralStatus;
pub(crate) use ephemerals::{EphemeralCall, EphemeralStep};
pub(crate) use links::{Effect, LinkQuestion, Linked, Source};
use pravo_store::Records;
pub(crate) use providers::ProviderNow;
pub(crate) use rounds::DiscoveredNodes;
use rustc_hash::{FxHashMap, FxHashSet};
pub(crate) use secrets::GivenSecrets;
use secrets::SecretFlow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;
pub(crate) use testing::Inspection;
pub(crate) use unused::NewAnswer;
pub(crate) use verify::{ResultsToVerify, VerifyMismatch, VerifyOutcome};

/// The records and requests that a pass of a plan starts from.
#[derive(Clone)]
pub(crate) struct PlanInput {
    /// The records as they are now.
    pub(crate) records: RecordIndex,
    /// Locks that stopped applies left, by address.
    pub(crate) left_locks: Arc<HashMap<Address, Lock>>,
    /// Records that this plan has read already.
    pub(crate) read: Arc<HashSet<Address>>,
    /// Records that a read of this plan found to differ.
    pub(crate) drifted: Arc<HashSet<Address>>,
    /// The results of the data sources that this plan has read, each with the hash of its
    /// configuration.
    pub(crate) answers: Arc<HashMap<Address, (String, Arc<Data>)>>,
    /// The value of `-refresh`.
    pub(crate) refresh: Refresh,
    /// The current time, which is fixed for the whole plan.
    pub(crate) now: Time,
    /// Reasons that neither the specification nor the record shows: requested replacements and
    /// moves.
    pub(crate) requests: Arc<FxHashMap<Address, Vec<Reason>>>,
    /// True if `-full` plans every resource.
    pub(crate) full: bool,
    pub(crate) purpose: RunPurpose,
    pub(crate) goal: RunGoal,
    pub(crate) earlier: Arc<EarlierWork>,
}

impl PlanInput {
    /// Creates an input with only the records.
    pub(crate) fn of(records: RecordIndex, now: Time) -> Self {
        Self {
            records,
            left_locks: Arc::default(),
            read: Arc::default(),
            drifted: Arc::default(),
            answers: Arc::default(),
            refresh: Refresh::default(),
            now,
            requests: Arc::default(),
            full: false,
            purpose: RunPurpose::Show,
            goal: RunGoal::Match,
            earlier: Arc::default(),
        }
    }
}

/// Work on one node.
#[derive(Clone, Debug)]
pub(crate) struct VisitTask {
    /// The configuration, with unknown parts.
    pub(crate) config: Data,
    /// Its hash, when it is wholly known.
    pub(crate) hash: Option<String>,
    /// The reasons to plan the node. Empty if only its record is refreshed.
    pub(crate) causes: Vec<Reason>,
    /// The reason to refresh its record.
    pub(crate) read: Option<ReadCause>,
    /// True to skip that refresh if the provider plans no change for the recorded values.
    pub(crate) plans_first: bool,
    /// The digest of the files that the configuration names.
    pub(crate) files: Option<Name>,
    /// The object to import, if the node has `$import` and no record.
    pub(crate) import: Option<ImportKey>,
    /// True if `pravo import` asks for the import.
    pub(crate) is_by_hand: bool,
    /// True to generate a configuration from the imported object.
    pub(crate) write: bool,
    /// True if the data source may take the answer that an equal one gets in this plan.
    pub(crate) shares_answer: bool,
    /// True if the data source keeps its recorded answer in case it can't be read.
    pub(crate) may_keep_answer: bool,
    /// The provider instance.
    pub(crate) provider: ProviderNow,
}

/// The decision for a node, once all its dependencies are planned.
#[derive(Debug)]
pub(crate) enum NodeDecision {
    /// Its record is up to date.
    Skipped,
    /// Its object is unchanged, but its dependencies or lifecycle settings have to be recorded.
    Rewrite(Vec<Reason>),
    /// A data source that an earlier pass of this plan has read.
    Answered { hash: String, answer: Arc<Data> },
    /// Its provider has to be called.
    Reach(Box<VisitTask>),
    /// A data source that can't be read before the apply.
    Deferred {
        planned: Arc<Data>,
        causes: Vec<Reason>,
    },
    /// The node is compared with its record again once its ephemeral resources are opened and its
    /// provider functions are called.
    Needs,
    /// Its configuration is wrong.
    Failed(SpecErrors),

    /// Its existence or its inputs are known only after an apply.
    Held,
}

/// The values that a node publishes to its dependents.
#[derive(Clone, Debug, Default)]
pub(crate) enum PublishedValue {
    /// The values of its record.
    #[default]
    Same,
    /// These values.
    Planned {
        object: Arc<Data>,
        /// True if an apply has to produce them.
        pending: bool,
        /// The object as it is now, if the plan that is being made updates or replaces it.
        before: Option<Arc<Data>>,
    },
    /// No values, because the node failed.
    Failed,
    /// The values of its record, if it has one. The node is left for the next plan.
    Held,
}

impl PublishedValue {
    /// Returns values that fire no trigger.
    pub(crate) fn of(object: Arc<Data>, pending: bool) -> Self {
        Self::Planned {
            object,
            pending,
            before: None,
        }
    }
}

#[derive(Clone, Default)]
struct NodeEvalState {
    published: PublishedValue,
    /// True if its configuration has the recorded hash.
    as_recorded: bool,
    /// True if an ignored part of its configuration waits for an apply, so that its dependents wait
    /// too.
    waits: bool,
    /// Its configuration constrains a value that it leaves to the provider.
    has_open_constraints: bool,
    /// The time of the object's last change, if this apply has written its record.
    applied_at: Option<Time>,
    /// True if its values have been filled into the specification.
    filled: bool,
    /// True if the values that were last filled in have no unknown part.
    is_filled_with_known: bool,

    /// True if the values of all its dependencies have been filled in.
    above: bool,
    /// The digest of all its inputs, or `None` while one of them waits for an apply.
    inputs: Option<InputDigest>,
    /// The digest of its published values, once a dependent has needed it.
    value_digest: std::cell::OnceCell<Option<InputDigest>>,
}

impl NodeEvalState {
    /// Returns true if an apply has to change the node.
    fn is_pending(&self) -> bool {
        matches!(
            self.published,
            PublishedValue::Planned { pending: true, .. }
        )
    }

    fn is_held(&self) -> bool {
        matches!(self.published, PublishedValue::Held)
    }
}

/// The specification, and the evaluation state of each node.
pub(crate) struct EvalState {
    /// Receives every secret, if there is a log.
    log_mask: Option<LogMask>,
    spec: Box<dyn Specified>,
    graph: Arc<ResourceGraph>,
    input: PlanInput,
    /// The checkout, unless the specification is that of another commit.
    files: Option<Arc<NamedFiles>>,

    nodes: Vec<NodeEvalState>,
    groups: FxHashMap<usize, groups::GroupState>,
    ranks: Vec<usize>,

    providers: FxHashMap<String, ProviderNow>,
    /// The objects of records with older schemas, as their providers have upgraded them.
    upgraded: FxHashMap<usize, Data>,
    /// The sensitive values that messages must not show; gathered when first needed.
    secrets: Option<Arc<Secrets>>,
    /// Those of them that no record holds.
    hidden: Secrets,
    flow: SecretFlow,
    ephemerals: Vec<EphemeralStatus>,
    /// True once an applied value has replaced a planned one.
    is_applying: bool,
    /// The nodes that are seen as objects, and have got their values since the last were filled
    /// in.
    settled: Vec<usize>,
    /// The nodes and groups whose conditions have held in this apply, with those of all their
    /// dependencies.
    passed: FxHashSet<usize>,
    /// The nodes that this plan has left to the next one, although they read no open container.
    deferred: Vec<Address>,
}

impl EvalState {
    pub(crate) fn new(
        spec: Box<dyn Specified>,
        graph: Arc<ResourceGraph>,
        log_mask: Option<LogMask>,
    ) -> Self {
        let mut state = Self {
            log_mask,
            files: None,
            hidden: Secrets::default(),
            flow: SecretFlow::default(),
            ephemerals: Vec::new(),
            is_applying: false,
            settled: Vec::new(),
            passed: FxHashSet::default(),
            deferred: Vec::new(),
            spec,
            input: PlanInput::of(RecordIndex::new(&graph, Records::new()), Time::EPOCH),
            graph: Arc::clone(&graph),
            nodes: Vec::new(),
            groups: FxHashMap::default(),
            ranks: Vec::new(),
            providers: FxHashMap::default(),
            upgraded: FxHashMap::default(),
            secrets: None,
        };
        state.use_graph(graph);
        state
    }

    /// Lets it compare the files that configurations name.
    pub(crate) fn with_files(mut self, files: Arc<NamedFiles>) -> Self {
        self.files = Some(files);
        self
    }

    /// Switches to another graph, and resets everything that is indexed by node.
    fn use_graph(&mut self, graph: Arc<ResourceGraph>) {
        self.ranks = vec![0; graph.sorted.len()];
        for (rank, index) in graph.sorted.iter().enumerate() {
            self.ranks[*index] = rank;
        }
        for secret in &graph.secrets {
            self.hidden.all(&Data::String(secret.clone()));
        }
        self.nodes = vec![NodeEvalState::default(); graph.nodes.len()];
        self.ephemerals = vec![EphemeralStatus::NotRequested; graph.ephemerals.list.len()];
        self.providers.clear();
        self.upgraded.clear();
        self.secrets = None;
        self.settled.clear();
        self.passed.clear();
        self.groups.clear();
        self.flow.add_sources(&graph);
        self.graph = graph;
    }

    /// Finds the file and line that set an attribute of a node.
    pub(crate) fn position_of(
        &mut self,
        address: &Address,
        path: &AttributePath,
    ) -> Option<Position> {
        self.spec.language().ok()?.position_of(address, path)
    }

    /// Finds the arguments that are made from the bytes of `base64gzip`, and can't be unpacked.
    pub(crate) fn packed_arguments(
        &mut self,
        nodes: Vec<Address>,
    ) -> BTreeMap<Address, Vec<String>> {
        let root = self.spec.evaluated();
        let configs = root.and_then(|it| it.configs_with_other_gzip(&nodes));
        let arguments = configs.into_iter().flatten().map(gzip::opaque_arguments);
        nodes.into_iter().zip(arguments).collect()
    }

    /// Finds the nodes whose keys are made from the bytes of `base64gzip`.
    pub(crate) fn packed_keys(&mut self) -> Vec<Address> {
        let root = self.spec.evaluated();
        root.map_or_else(Vec::new, |it| it.nodes_with_packed_keys())
    }

    /// Loads the records, and clears all published values.
    pub(crate) fn load(&mut self, input: PlanInput) {
        self.take_input(input);
        self.forget_values();
        self.nodes.fill(NodeEvalState::default());
    }

    /// Restores the node values of a saved plan.
    pub(crate) fn restore(&mut self, nodes: Vec<(usize, PublishedValue)>) {
        let graph = Arc::clone(&self.graph);
        let mut is_settled = vec![false; self.nodes.len()];

        for (index, published) in nodes {
            self.enter(index, published);
            for &dependency in graph.graph.upstream(index) {
                if !std::mem::replace(&mut is_settled[dependency], true) {
                    self.settle(dependency);
                }
            }
        }
    }

    /// Takes back the planned values of some nodes. Returns those that have no object, which are
    /// unknown from now on.
    pub(crate) fn show_as_recorded(
        &mut self,
        nodes: &[usize],
        lost: &BTreeSet<usize>,
    ) -> Vec<usize> {
        let mut missing = Vec::new();
        for &index in nodes {
            if lost.contains(&index) || self.record(index).is_none_or(|it| it.gone) {
                self.enter(index, PublishedValue::of(Arc::new(Data::Unknown), false));
                missing.push(index);
            } else {
                self.enter(index, PublishedValue::Same);
            }
        }
        missing
    }

    fn forget_values(&mut self) {
        if let Some(root) = self.spec.evaluated() {
            root.forget_values();
        }
    }

    pub(crate) fn begin_apply(&mut self) {
        if let Some(root) = self.spec.evaluated() {
            root.begin_apply();
        }
        self.passed.clear();
        self.providers.retain(|_, it| it.config.is_wholly_known());
    }

    fn take_input(&mut self, input: PlanInput) {
        self.input = input;
        for node in &mut self.nodes {
            node.value_digest.take();
        }
        self.groups.clear();
        self.settled.clear();
        self.reset_secrets();
        self.providers.clear();
        self.upgraded.clear();
        self.forget_ephemerals();
    }

    /// Publishes the values that an apply gave a node.
    pub(crate) fn keep(&mut self, address: &Address, object: Arc<Data>, applied_at: Option<Time>) {
        let Some(index) = self.graph.index(address) else {
            return;
        };
        if self.nodes[index].filled
            && self.graph.conventions.dependents_see == NodeView::Text
            && !std::mem::replace(&mut self.is_applying, true)
        {
            self.forget_planned_values();
        }
        self.enter(index, PublishedValue::of(object, false));
        self.nodes[index].inputs = None;
        self.nodes[index].applied_at = applied_at;
        self.wake_ephemerals(address);
        // An instance whose configuration reads the node may be known now.
        self.providers.retain(|_, provider| provider.is_known());
    }

    /// Removes all planned values from the specification at once. Some providers apply other values
    /// than they planned, and replacing each of those would cost a whole evaluation.
    fn forget_planned_values(&mut self) {
        self.forget_values();
        for node in &mut self.nodes {
            (node.filled, node.above) = (false, false);
        }
    }

    /// Stores the values of a node. They are filled in when a dependent needs them.
    pub(crate) fn enter(&mut self, index: usize, published: PublishedValue) {
        if let PublishedValue::Planned { object, .. } = &published {
            self.learn(index, object);
        }
        self.nodes[index].published = published;
        self.nodes[index].is_filled_with_known = false;
        self.nodes[index].value_digest.take();
        for group in self.graph.graph.groups_around(index) {
            self.groups.remove(group);
        }
        self.settle(index);
        if !std::mem::take(&mut self.nodes[index].filled) {
            return;
        }
        // The values that were filled in for its dependents are now outdated.
        let mut open = self.graph.graph.downstream(index).to_vec();
        while let Some(below) = open.pop() {
            if self.nodes[below].waits {
                self.nodes[below].filled = false;
            }
            if std::mem::take(&mut self.nodes[below].above) {
                open.extend(self.graph.graph.downstream(below));
            }
        }
    }

    fn record(&self, index: usize) -> Option<&Record> {
        self.input.records.at(index).map(|stored| &stored.value)
    }

    /// Returns true if newer records have other attributes for a node than the loaded ones.
    pub(super) fn is_rewritten(&self, index: usize, newer: &pravo_store::Records) -> bool {
        let record = newer.get(self.graph.graph.address(index));
        record.map(|it| &it.attributes) != self.record(index).map(|it| &it.attributes)
    }

    /// Returns the values of a node as its dependents see them, or `None` if it has none yet.
    fn value(&self, index: usize) -> Result<Option<Arc<Data>>, SpecErrors> {
        match &self.nodes[index].published {
            PublishedValue::Planned { object, .. } => Ok(Some(Arc::clone(object))),
            PublishedValue::Failed => Ok(None),
            PublishedValue::Same | PublishedValue::Held => Ok(self.recorded(index)?.map(Arc::new)),
        }
    }

    /// Returns the values that the record of a node holds.
    fn recorded(&self, index: usize) -> Result<Option<Data>, SpecErrors> {
        let node = &self.graph.nodes[index];
        let fits = |r: &&Record| {
            r.schema_version == node.typed.schema.version && !is_foreign(r, &node.decl)
        };
        let Some(record) = self.record(index).filter(fits) else {
            return Ok(self.upgraded.get(&index).cloned());
        };
        let object = node.typed.object(record);
        object.map(Some).map_err(|problem| {
            SpecErrors::one(format!(
                "the record of {}: {problem}",
                self.graph.spell(&record.addr)
            ))
        })
    }

    /// Has a node filled in together with the next ones. A local of Terraform that reads all
    /// instances of a block would otherwise be computed again for each of them.
    fn settle(&mut self, index: usize) {
        if self.graph.dependents_see(index) == NodeView::Object
            && !self.nodes[index].is_held()
            && !self.graph.graph.downstream(index).is_empty()
        {
            self.settled.push(index);
        }
    }

    /// Fills the values of these nodes and their dependencies into the specification.
    fn fill(&mut self, indexes: &[usize]) -> Result<(), SpecErrors> {
        if indexes.iter().any(|index| !self.nodes[*index].filled) {
            let settled = std::mem::take(&mut self.settled);
            self.fill_exactly(&settled)?;
        }
        self.fill_exactly(indexes)
    }

    fn fill_exactly(&mut self, indexes: &[usize]) -> Result<(), SpecErrors> {
        for index in self.unfilled_dependencies(indexes) {
            self.fill_one(index)?;
        }
        for index in indexes {
            self.fill_one(*index)?;
        }
        Ok(())
    }

    fn fill_one(&mut self, index: usize) -> Result<(), SpecErrors> {
        if self.nodes[index].filled {
            return Ok(());
        }
        if let Some(object) = self.value(index)? {
            let object = self.for_readers(index, object)?;
            self.fill_with(index, &object)?;
            self.note_answer(index, &object);

            let (address, node) = (self.graph.graph.address(index), &self.nodes[index]);
            self.spec
                .language()?
                .set_pending(address, node.is_pending());
        }
        self.nodes[index].filled = true;
        Ok(())
    }

    fn fill_with(&mut self, index: usize, object: &Data) -> Result<(), SpecErrors> {
        self.nodes[index].is_filled_with_known = object.is_wholly_known();
        let node = &self.graph.nodes[index];
        let language = self.spec.language()?;
        let filled = language.fill(&node.decl.address, &node.typed.schema, object);
        self.redact_errors(filled)
    }

    /// Returns the object with unknown values wherever an ignored part of its configuration waits
    /// for an apply.
    fn for_readers(&mut self, index: usize, object: Arc<Data>) -> Result<Arc<Data>, SpecErrors> {
        let graph = Arc::clone(&self.graph);
        let node = &graph.nodes[index];
        self.nodes[index].waits = false;
        if graph.dependents_see(index) == NodeView::Object
            || node.ignored.is_empty()
            || self.pending_upstream(index).next().is_none()
        {
            return Ok(object);
        }
        let config = self
            .spec
            .language()?
            .evaluate_config(&node.decl.address, &node.typed.schema);
        let seen =
            pravo_plan::ignored::waiting(&object, &self.redact_errors(config)?, &node.ignored);
        self.nodes[index].waits = seen != *object;
        Ok(Arc::new(seen))
    }

    /// Returns the dependencies of these nodes that are not filled in yet, in topological order. A
    /// node that was skipped without evaluation has not filled in its own.
    fn unfilled_dependencies(&mut self, indexes: &[usize]) -> Vec<usize> {
        let mut found = rustc_hash::FxHashSet::default();
        let mut open: Vec<usize> = indexes.to_vec();
        while let Some(index) = open.pop() {
            if !std::mem::replace(&mut self.nodes[index].above, true) {
                let is_done = |node: &NodeEvalState| node.filled && node.above;
                let upstream = self.graph.graph.upstream(index).iter();
                open.extend(
                    upstream.filter(|it| !is_done(&self.nodes[**it]) && found.insert(**it)),
                );
            }
        }

        let mut found = Vec::from_iter(found);
        found.sort_by_key(|index| self.ranks[*index]);
        found
    }

    fn fill_addresses(&mut self, addresses: &[Address]) -> Result<(), SpecErrors> {
        let indexes: Vec<usize> = addresses
            .iter()
            .filter_map(|a| self.graph.index(a))
            .collect();
        self.fill(&indexes)
    }

    /// Evaluates something with the recorded values of these nodes and their dependencies, in place
    /// of the planned ones.
    fn with_recorded_values<T>(
        &mut self,
        addresses: &[Address],
        evaluate: impl FnOnce(&mut Self) -> Result<T, SpecErrors>,
    ) -> Result<T, SpecErrors> {
        let indexes = self.with_dependencies(addresses);
        for &index in &indexes {
            if let Some(object) = self.recorded(index)? {
                self.fill_with(index, &object)?;
                self.nodes[index].filled = false;
            }
        }
        let result = evaluate(self);
        self.fill(&indexes)?;
        result
    }

    /// Returns these nodes and all that they depend on, in topological order.
    fn with_dependencies(&self, addresses: &[Address]) -> Vec<usize> {
        let graph = &self.graph;
        let is_needed = graph
            .graph
            .needed(addresses.iter().filter_map(|it| graph.index(it)));
        Vec::from_iter(graph.sorted.iter().copied().filter(|it| is_needed[*it]))
    }

    /// Returns true if the values that the specification has of a node are wholly known.
    fn is_known(&self, address: &Address) -> bool {
        self.graph.index(address).is_some_and(|index| {
            let node = &self.nodes[index];
            node.is_filled_with_known && !node.is_held()
        })
    }

    /// Returns the configuration of a node.
    pub(crate) fn config(&mut self, address: &Address) -> Result<Data, SpecErrors> {
        self.config_at(self.index(address)?)
    }

    fn index(&self, address: &Address) -> Result<usize, SpecErrors> {
        let index = self.graph.index(address);
        index.ok_or_else(|| {
            SpecErrors::one(format!("{} is not declared", self.graph.spell(address)))
        })
    }

    fn config_at(&mut self, index: usize) -> Result<Data, SpecErrors> {
        let graph = Arc::clone(&self.graph);
        self.fill_dependencies(index)?;
        let node = &graph.nodes[index];
        let config = self
            .spec
            .language()?
            .evaluate_config(&node.decl.address, &node.typed.schema);
        let config = self.redact_errors(config)?;
        self.note_config(index, &config)?;
        self.nodes[index].has_open_constraints = self
            .spec
            .language()?
            .has_open_constraints(&node.decl.address);
        Ok(pravo_plan::normal::canonical(
            &node.typed.schema.block,
            config,
        ))
    }

    /// Returns the `$import` of a node that has no record.
    ///
    /// # Errors
    /// Fails if the id is not known yet, or differs from that of an unconfirmed import.
    fn import(&mut self, index: usize) -> Result<Option<ImportKey>, SpecErrors> {
        let graph = Arc::clone(&self.graph);
        let decl = &graph.nodes[index].decl;
        let imported = self
            .record(index)
            .map(|record| record.extras.imported.clone());
        // Where only an apply or a command imports, any record is one that the user has accepted.
        let is_confirmed = |id: &Option<String>| id.is_none() || graph.conventions.carries_writes;
        if !decl.imports || imported.as_ref().is_some_and(is_confirmed) {
            return Ok(None);
        }
        let address = &decl.address;
        let wrong = |what: String| {
            let origin = graph.spelling.part_of(address, Term::Import);
            let text = format!("{origin}: {what}");
            Err(SpecErrors::at(text, decl.position.as_ref()))
        };
        let id = self.spec.language()?.import(address);
        let id = self.redact_errors(id)?;
        let id = match (id.is_wholly_known(), id) {
            (true, Data::String(id)) => ImportKey::Id(id),
            (true, Data::Map(identity)) => ImportKey::Identity(identity),
            _ => {
                let text = "the ID has to be known before an apply; use a literal or a data source";
                return wrong(text.to_owned());
            }
        };
        match imported.flatten() {
            None => Ok(Some(id)),
            Some(was) if was.is_empty() || was == id.to_string() => Ok(None),
            // A mistyped ID is simply corrected, as long as only a plan has used it.
            Some(_)
                if self
                    .record(index)
                    .is_some_and(|it| it.extras.is_planned_import) =>
            {
                Ok(Some(id))
            }
            Some(was) => self.redact_errors(wrong(format!(
                "the object {was:?} was imported here already; to import another one, run {} first",
                graph.command(&format!("state rm {}", graph.spelling.argument(address)))
            ))),
        }
    }

    /// Evaluates all outputs, and saves the evaluation cache. Outputs whose inputs are unchanged
    /// keep their recorded values.
    pub(crate) fn outputs(
        &mut self,
        recorded: &BTreeMap<String, OutputValue>,
    ) -> BTreeMap<String, Result<OutputValue, SpecErrors>> {
        let omits_null = self.spec.declarations().settings.omit_null_outputs;
        let mut values = BTreeMap::new();
        for decl in Arc::clone(&self.graph).outputs.iter() {
            let name = decl.address.to_string();
            if self.graph.undecided.outputs.contains(&name) {
                continue;
            }
            let value = match recorded.get(&name).filter(|old| self.is_cached(decl, old)) {
                Some(old) => Ok(old.clone()),
                None => self.output(decl, &name),
            };
            if !(omits_null && value.as_ref().is_ok_and(|it| it.value.is_null())) {
                values.insert(name, value);
            }
        }
        if let Err(error) = self.spec.save() {
            tracing::debug!(%error, "the evaluation could not be saved");
        }
        values
    }

    fn output(&mut self, decl: &OutputDecl, name: &str) -> Result<OutputValue, SpecErrors> {
        self.fill_addresses(&decl.dependencies)?;
        let output = self.spec.language()?.output(name);
        let output = self.redact_errors(output)?;
        let output = OutputValue {
            value: output.value,
            sensitive: output.sensitive,
            kind: output.kind,
        };
        self.cache_output_digest(decl, &output);
        Ok(output)
    }
}
