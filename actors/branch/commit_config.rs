//! Evaluates every node of a specification with the recorded values of all others.

use super::{ChangedFiles, ComparedRecords, Item};
use crate::evaluator::state::{ConfigMatch, EvalState, PlanInput, ProviderNow};
use crate::graph::{GraphNode, PluginInfo, ResourceGraph};
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::branch::{ConfigDigests, MergeStatus};
use pravo_model::policy::{Rule, Rules};
use pravo_model::{Address, Data, Mode, Name, Record, Spelling, Time, json};
use pravo_plan::OutputValue;
use pravo_plan::order::Graph;
use pravo_plan::outputs::parts::{OutputPart, value_at};
use pravo_spec::Specified;
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The evaluated configuration of one commit. The default value is an empty configuration.
#[derive(Default)]
pub struct CommitConfig {
    pub(super) nodes: BTreeMap<Address, NodeSummary>,
    /// The value of each output, which is unknown if it has errors.
    pub(super) outputs: BTreeMap<String, OutputValue>,
    /// In a base, the names of all outside values, if the branch may have edited them.
    pub(super) outside_values: Option<String>,
    pub(super) rules: Rules,
    /// The addresses of the records that it has yet to move, by those of their nodes.
    pub(super) moves: BTreeMap<Address, Address>,
    /// Its nodes that have no records, by their addresses and by the former ones that they name.
    unrecorded_names: BTreeMap<Address, Address>,
    graph: Option<Arc<ResourceGraph>>,
}

/// The part that a configuration plays in a comparison.
#[derive(Clone, Copy)]
pub enum ConfigRole<'a> {
    /// The checkout of a plan with `-base`, or the newest commit of the branch that this names.
    Branch,
    /// The base of that checkout, which is evaluated with its outside values.
    Base(&'a OutsideValues),
    /// The checkout of a plan with `-skip-unmerged`.
    Main,
}

/// The values that a job passes to a root, and that git does not have.
#[derive(Debug, Default)]
pub struct OutsideValues {
    /// The names of the variables that get such a value.
    pub variables: BTreeSet<String>,
    /// A name for those that any node may use, in a language that can't tell which does.
    pub of_any_node: Option<String>,
}

/// Summarises the configuration of one node, and how it compares with the record in the state.
pub(super) struct NodeSummary {
    pub(super) mode: Mode,
    pub(super) type_name: Name,
    /// A digest of all that the text says about it.
    pub(super) digest: String,
    pub(super) digests: ConfigDigests,
    /// The digest of its arguments in its next record.
    pub(super) next_arguments: String,
    pub(super) has_unknowns: bool,
    pub(super) against_record: ConfigMatch,
    pub(super) has_other_version: bool,
    /// True if its configuration has the path of a file that the branch edits, or of a directory
    /// with one. Only its provider reads that, so the digest does not show the edit.
    pub(super) names_edited_file: bool,
    /// The same for a file that has changed on the branch that this one started from.
    pub(super) names_outdated_file: bool,
    /// True for a data source whose configuration has a path in the checkout.
    pub(super) may_read_files: bool,
    /// In a branch, true for a data source whose files may differ from those that it has read,
    /// although git shows no edit at their path. They may be built, linked or downloaded.
    pub(super) may_read_other_files: bool,
    /// In a base, the name of an outside value that may explain why its arguments differ from the
    /// record.
    pub(super) outside_value: Option<String>,
    /// In a base, the configuration of a resource whose record has no digest to compare with.
    unrecorded: Option<Box<(Data, ProviderNow)>>,
}

/// The configuration that a base has for a resource from Terraform's file.
pub(crate) struct BaseConfig<'a> {
    pub(crate) node: &'a GraphNode,
    pub(crate) config: &'a Data,
    pub(crate) provider: &'a ProviderNow,
    /// The name of an outside value that it uses, if the branch may have edited that.
    pub(crate) outside_value: Option<&'a str>,
}

impl CommitConfig {
    /// Evaluates a specification. No provider is asked.
    ///
    /// # Errors
    /// Fails if its nodes can't be found, or one has a type that is not installed.
    pub fn read(
        mut specification: Box<dyn Specified>,
        installed: BTreeMap<String, PluginInfo>,
        compared: &ComparedRecords,
        files: &ChangedFiles,
        role: ConfigRole<'_>,
        now: Time,
    ) -> Result<Self, RunError> {
        let (spec, records) = (specification.as_mut(), &compared.upgraded);
        let graph = ResourceGraph::without_rounds(
            spec,
            installed,
            records,
            &BTreeMap::new(),
            Default::default(),
        )?;
        let graph = Arc::new(graph);

        // For `-base`, a move is an edit like any other.
        let moves = match role {
            ConfigRole::Main => pending_moves(&graph, records),
            _ => BTreeMap::new(),
        };
        let records = after_moves(records, &moves);

        let mut state = EvalState::new(specification, Arc::clone(&graph), None);
        state.load(PlanInput::of(
            RecordIndex::new(&graph, records.clone()),
            now,
        ));

        let mut nodes = BTreeMap::new();
        for &index in &graph.sorted {
            let node = &graph.nodes[index];
            let address = &node.decl.address;
            let record = compared.stored.get(moves.get(address).unwrap_or(address));
            let record = record.map(|it| &it.value);
            let summary = NodeSummary::new(&mut state, index, node, record, files, role);
            nodes.insert(node.decl.address.clone(), summary);
        }

        let declared = graph.nodes.iter().map(|node| &node.decl);
        let new = declared.filter(|it| !records.contains_key(&it.address));
        let names = new.flat_map(|decl| {
            let names = decl.extras.from.iter().chain([&decl.address]);
            names.map(|it| (it.clone(), decl.address.clone()))
        });
        let unrecorded_names = names.collect();

        let unknown = || OutputValue {
            value: Data::Unknown,
            sensitive: false,
            kind: None,
        };
        let outputs = state.outputs(&BTreeMap::new()).into_iter();
        let outputs = outputs.map(|(name, value)| (name, value.unwrap_or_else(|_| unknown())));
        Ok(Self {
            nodes,
            outputs: outputs.collect(),
            outside_values: match role {
                ConfigRole::Base(outside) if files.may_edit_values => outside.names(),
                _ => None,
            },
            rules: graph.rules.clone(),
            moves,
            unrecorded_names,
            graph: Some(graph),
        })
    }

    /// Returns the spelling of its addresses.
    pub(super) fn spelling(&self) -> Arc<Spelling> {
        let spelling = self.graph.as_ref().map(|it| Arc::clone(&it.spelling));
        spelling.unwrap_or_default()
    }

    /// Returns the configuration that it has for an item, if it declares that.
    pub(super) fn digests_of(&self, item: &Item) -> Option<ConfigDigests> {
        let digest = match item {
            Item::Node(address) => return Some(self.nodes.get(address)?.digests.clone()),
            Item::Policy(address) => digest_of_rule(self.rules.get(address)?),
            Item::Output(part) => digest_of_part(part, self.outputs.get(&part.name)?)?,
        };
        Some(ConfigDigests::only(digest))
    }

    /// Says if it has the edit that the note of a record describes.
    pub(super) fn merge_status(&self, record: &Record) -> Option<MergeStatus> {
        let declared = self.nodes.get(&record.addr).map(|it| &it.digests);
        Some(
            record
                .branch_note()?
                .edit
                .status(Some(&ConfigDigests::of(record)), declared),
        )
    }

    /// Returns the bases of the branches whose notes can't tell if this configuration has edited a
    /// resource since. Only the text of such a commit shows that.
    pub fn bases_in_doubt(&self, records: &Records) -> BTreeSet<String> {
        let in_doubt = records
            .values()
            .filter(|it| self.merge_status(it) == Some(MergeStatus::Unclear));
        in_doubt
            .filter_map(|it| Some(it.branch_note()?.base.clone()))
            .collect()
    }

    /// Returns its value for a part of an output.
    pub(super) fn value_of(&self, part: &OutputPart) -> Option<&Data> {
        value_at(self.outputs.get(&part.name).map(|it| &it.value), &part.keys)
    }

    /// Returns the configuration of a resource whose record has no digest.
    pub(super) fn unrecorded(&self, address: &Address) -> Option<BaseConfig<'_>> {
        let (summary, graph) = self.nodes.get(address).zip(self.graph.as_ref())?;
        let (config, provider) = summary.unrecorded.as_deref()?;
        Some(BaseConfig {
            node: &graph.nodes[graph.index(address)?],
            config,
            provider,
            outside_value: summary.outside_value.as_deref(),
        })
    }

    /// Returns true if a node without a record would get the one at an address, if there were one.
    pub(super) fn would_take(&self, address: &Address, type_name: &str) -> bool {
        self.taker_of(address, type_name).is_some()
    }

    /// Returns that node.
    pub(super) fn taker_of(&self, address: &Address, type_name: &str) -> Option<&Address> {
        let after_moves = || {
            let fate = self.graph.as_ref()?.undeclared.fate(address, type_name)?;
            self.unrecorded_names.get(&fate.address)
        };
        self.unrecorded_names.get(address).or_else(after_moves)
    }

    /// Returns true if a loop or a condition that the records can't decide may declare a record.
    pub(super) fn may_declare(&self, record: &Record) -> bool {
        self.graph
            .as_ref()
            .is_some_and(|it| it.undecided.keeps(record))
    }

    /// Returns true if it neither declares a protected record, nor says what is to become of it.
    pub(super) fn refuses_to_remove(&self, record: &Record) -> bool {
        let of_block = self
            .graph
            .as_ref()
            .and_then(|it| it.lifecycle_of_block(record));
        of_block.map_or(record.prevent_destroy, |it| it.prevent_destroy)
            && !self.nodes.contains_key(&record.addr)
            && !self.would_take(&record.addr, &record.origin.type_name)
    }

    /// Returns these addresses, and those of all nodes that depend on them.
    pub(super) fn with_dependents(&self, addresses: Vec<&Address>) -> BTreeSet<Address> {
        self.with_related(addresses, |graph, nodes| graph.reachable(nodes))
    }

    /// Returns these addresses, and those of all nodes that they depend on.
    pub(super) fn with_dependencies(&self, addresses: Vec<&Address>) -> BTreeSet<Address> {
        self.with_related(addresses, |graph, nodes| graph.needed(nodes))
    }

    /// Returns these addresses, and those of the nodes that a search from them marks.
    fn with_related(
        &self,
        addresses: Vec<&Address>,
        search: fn(&Graph, Vec<usize>) -> Vec<bool>,
    ) -> BTreeSet<Address> {
        let mut all = BTreeSet::from_iter(addresses.into_iter().cloned());
        if let Some(resources) = &self.graph {
            let graph = &resources.graph;
            let is_found = search(graph, all.iter().filter_map(|it| graph.index(it)).collect());
            let found = (0..is_found.len()).filter(|index| is_found[*index]);
            all.extend(found.map(|index| graph.address(index).clone()));
        }
        all
    }

    /// Returns true if an item is one of these nodes, or an output that reads one.
    pub(super) fn is_among(&self, item: &Item, nodes: &BTreeSet<Address>) -> bool {
        match item {
            Item::Node(address) => nodes.contains(address),
            Item::Output(part) => {
                let mut outputs = self.graph.iter().flat_map(|it| &it.outputs);
                let output = outputs.find(|it| it.address.as_str() == part.name);
                output.is_some_and(|it| it.dependencies.iter().any(|it| nodes.contains(it)))
            }
            Item::Policy(_) => false,
        }
    }
}

impl NodeSummary {
    fn new(
        state: &mut EvalState,
        index: usize,
        node: &GraphNode,
        record: Option<&Record>,
        files: &ChangedFiles,
        role: ConfigRole<'_>,
    ) -> Self {
        let (decl, description) = (&node.decl, state.describe(index, record));
        let paths = files.paths_in(&description.config);
        let is_data = decl.mode == Mode::Data;

        let may_read_other_files = is_data
            && matches!(role, ConfigRole::Branch)
            && paths.iter().any(|it| files.may_edit_unseen(it));

        let (mut outside_value, mut unrecorded) = (None, None);
        if let (ConfigRole::Base(outside), Some(record)) = (role, record) {
            let recorded = ConfigDigests::of(record).arguments;
            let lacks_digest = recorded.is_none() && record.is_from_tfstate() && !is_data;
            let differs = recorded.is_some()
                && recorded != description.digests.arguments
                && !description.has_unknowns;

            if differs || lacks_digest && files.may_edit_values {
                outside_value = outside.used_by(state, &decl.address);
            }
            if lacks_digest && let Ok(provider) = state.provider(&decl.resource_type.provider_key) {
                unrecorded = Some(Box::new((description.config, provider)));
            }
        }

        Self {
            mode: decl.mode,
            type_name: decl.resource_type.type_name.clone(),
            digest: description.digest,
            digests: description.digests,
            next_arguments: description.next_arguments,
            has_unknowns: description.has_unknowns,
            against_record: description.against_record,
            has_other_version: description.has_other_version,
            names_edited_file: paths.iter().any(|it| files.is_edited(it)),
            names_outdated_file: is_data && paths.iter().any(|it| files.is_outdated(it)),
            may_read_files: is_data && paths.iter().any(|it| it.exists()),
            may_read_other_files,
            outside_value,
            unrecorded,
        }
    }
}

impl OutsideValues {
    /// Returns the name of one that a node uses.
    fn used_by(&self, state: &mut EvalState, node: &Address) -> Option<String> {
        if self.variables.is_empty() {
            return self.of_any_node.clone();
        }

        let mut used = state.variables_of(node)?;
        used.retain(|name| self.variables.contains(name));
        list_variables(&used)
    }

    fn names(&self) -> Option<String> {
        list_variables(&self.variables).or_else(|| self.of_any_node.clone())
    }
}

fn list_variables<'a>(names: impl IntoIterator<Item = &'a String>) -> Option<String> {
    let names = Vec::from_iter(names.into_iter().map(|name| format!("var.{name}")));
    (!names.is_empty()).then(|| names.join(", "))
}

/// Returns the digest of a part of an output, if it has that part.
pub(super) fn digest_of_part(part: &OutputPart, output: &OutputValue) -> Option<String> {
    let value = value_at(Some(&output.value), &part.keys)?;
    let plain = json::to_plain(value).unwrap_or_else(|_| format!("{value:?}").into());
    let facts = serde_json::json!([part.id(), json::canonical(plain), output.sensitive]);
    Some(ConfigDigests::digest(&facts))
}

pub(super) fn digest_of_rule(rule: &Rule) -> String {
    ConfigDigests::digest(&serde_json::json!([rule.description, rule.source]))
}

/// Returns the address of each record that a node without one takes over, by that of the node.
fn pending_moves(graph: &ResourceGraph, records: &Records) -> BTreeMap<Address, Address> {
    let is_free = |from: &&Address| records.contains_key(*from) && graph.index(from).is_none();
    let declared = graph.nodes.iter().map(|node| &node.decl);
    declared
        .filter(|decl| !records.contains_key(&decl.address))
        .filter_map(|decl| {
            let from = decl.extras.from.iter().find(is_free)?;

            // A branch that adds `count` moves a record, and a checkout without it would move back.
            let moved_from = records[from]
                .branch_note()
                .and_then(|it| it.moved_from.as_ref());
            (moved_from != Some(&decl.address)).then(|| (decl.address.clone(), from.clone()))
        })
        .collect()
}

/// Returns the records at the addresses that some moves give them.
pub(super) fn after_moves(records: &Records, moves: &BTreeMap<Address, Address>) -> Records {
    let mut records = records.clone();
    for (to, from) in moves {
        if let Some(mut record) = records.remove(from) {
            Arc::make_mut(&mut record).value.addr = to.clone();
            records.insert(to.clone(), record);
        }
    }
    records
}
