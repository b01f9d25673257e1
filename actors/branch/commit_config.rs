//! Evaluates every node of a specification with the recorded values of all others.

use super::ChangedFiles;
use crate::evaluator::state::{ConfigMatch, EvalState, NodeDescription, PlanInput};
use crate::graph::{PluginInfo, ResourceGraph};
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::policy::{Policies, PolicyChange, Rules};
use pravo_model::{Address, Mode, Output, Outputs, Spelling, Time, json};
use pravo_plan::OutputValue;
use pravo_spec::Specified;
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The evaluated configuration of one commit. The default value is an empty configuration.
#[derive(Default)]
pub struct CommitConfig {
    pub(super) nodes: BTreeMap<Address, NodeSummary>,
    /// The value of each output, unless it has errors.
    pub(super) outputs: BTreeMap<String, Option<OutputValue>>,
    pub(super) rules: Rules,
    graph: Option<Arc<ResourceGraph>>,
}

/// Summarises the configuration of one node, and how it compares with the record in the state.
pub(super) struct NodeSummary {
    pub(super) digest: String,
    pub(super) against_record: ConfigMatch,
    pub(super) has_other_version: bool,
    /// True if its configuration has the path of a file that the branch edits, or of a directory
    /// with one. Only its provider reads that, so the digest does not show the edit.
    pub(super) names_edited_file: bool,
    /// The same for a file that has changed on the branch that this one started from.
    pub(super) names_outdated_file: bool,
    /// True for a data source whose configuration has a path in the checkout.
    pub(super) may_read_files: bool,
}

impl CommitConfig {
    /// Returns the spelling of its addresses.
    pub(super) fn spelling(&self) -> Arc<Spelling> {
        let spelling = self.graph.as_ref().map(|it| Arc::clone(&it.spelling));
        spelling.unwrap_or_default()
    }

    /// Evaluates a specification. No provider is asked.
    ///
    /// # Errors
    /// Fails if its nodes can't be found, or one has a type that is not installed.
    pub fn read(
        mut specification: Box<dyn Specified>,
        installed: BTreeMap<String, PluginInfo>,
        records: &Records,
        files: &ChangedFiles,
        now: Time,
    ) -> Result<Self, RunError> {
        let spec = specification.as_mut();
        let graph =
            ResourceGraph::without_rounds(spec, installed, records, &BTreeMap::new(), None)?;
        let graph = Arc::new(graph);
        let mut state = EvalState::new(specification, Arc::clone(&graph), None);
        state.load(PlanInput::of(
            RecordIndex::new(&graph, records.clone()),
            now,
        ));

        let mut nodes = BTreeMap::new();
        for &index in &graph.sorted {
            let decl = &graph.nodes[index].decl;
            let node = NodeSummary::new(state.describe(index), decl.mode, files);
            nodes.insert(decl.address.clone(), node);
        }

        let outputs = state.outputs(&BTreeMap::new()).into_iter();
        Ok(Self {
            nodes,
            outputs: outputs.map(|(name, value)| (name, value.ok())).collect(),
            rules: graph.rules.clone(),
            graph: Some(graph),
        })
    }

    /// Returns true if the state differs from this text and its base in a way that only the log can
    /// explain: a record is missing, or an output or a policy has another value.
    pub fn has_unexplained_differences(
        &self,
        base: &Self,
        records: &Records,
        outputs: &Outputs,
        policies: &Policies,
    ) -> bool {
        let lacks_record = |(address, node): (&Address, &NodeSummary)| {
            node.against_record == ConfigMatch::Differs
                && base.nodes.contains_key(address)
                && !records.contains_key(address)
        };
        let differs = |name: &String| {
            let is_edited = self.outputs.get(name) != base.outputs.get(name);
            let recorded = outputs.0.get(name).map(|it| it.clone().with_type(None));
            !is_edited && self.output(name) != recorded
        };

        self.nodes.iter().any(lacks_record)
            || self.outputs.keys().chain(outputs.0.keys()).any(differs)
            || !PolicyChange::between(policies, &base.rules).is_empty()
    }

    /// Returns an output without its type, if its value is known.
    fn output(&self, name: &str) -> Option<Output> {
        let output = self.outputs.get(name)?.as_ref()?;
        Output::new(json::to_plain(&output.value).ok()?, output.sensitive).ok()
    }

    /// Returns these addresses, and those of all nodes that depend on them.
    pub(super) fn with_dependents(&self, addresses: Vec<&Address>) -> BTreeSet<Address> {
        let mut all = BTreeSet::from_iter(addresses.into_iter().cloned());
        if let Some(resources) = &self.graph {
            let graph = &resources.graph;
            let is_below = graph.reachable(all.iter().filter_map(|it| graph.index(it)));
            let below = (0..is_below.len()).filter(|index| is_below[*index]);
            all.extend(below.map(|index| graph.address(index).clone()));
        }
        all
    }
}

impl NodeSummary {
    fn new(description: NodeDescription, mode: Mode, files: &ChangedFiles) -> Self {
        let paths = files.paths_in(&description.config);
        let is_data = mode == Mode::Data;
        Self {
            digest: description.digest,
            against_record: description.against_record,
            has_other_version: description.has_other_version,
            names_edited_file: paths.iter().any(|it| files.is_edited(it)),
            names_outdated_file: is_data && paths.iter().any(|it| files.is_outdated(it)),
            may_read_files: is_data && paths.iter().any(|it| it.exists()),
        }
    }
}
