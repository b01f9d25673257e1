//! Collects the results of a plan while it runs.

mod by_index;

use crate::branch::{Foreign, Scope};
use crate::graph::ResourceGraph;
use crate::graph::undecided::Deciders;
use crate::node::plan::{Entry, PlannedNode, WorkReport};
use crate::options::Options;
use crate::planner::context::RunContext;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use by_index::ByIndex;
use pravo_model::{Address, Data, Lock, Mode, Outputs, SparseBox, Time};
use pravo_plan::coverage::{Coverage, Outside};
use pravo_plan::drift::ReadResult;
use pravo_plan::reach::ReadCause;
use pravo_plan::saved::Selection;
use pravo_plan::{Action, PlannedState, ReadKind, Reason};
use pravo_spec::OpenContainer;
use pravo_store::Versioned;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// The results of a plan.
pub(super) struct PlanResults {
    pub(super) now: Time,
    pub(super) records: RecordIndex,
    pub(super) locks: Vec<Versioned<Lock>>,
    pub(super) outputs: Option<Outputs>,
    /// The records that this plan refreshed, each with the reason and the result.
    pub(super) reads: HashMap<Address, (ReadCause, ReadResult)>,
    /// The nodes whose objects were imported in this plan.
    pub(super) imported: BTreeSet<Address>,
    /// The entries of declared nodes, by index.
    pub(super) entries: ByIndex,
    /// The entries of removed nodes, by address.
    pub(super) gone: BTreeMap<Address, Entry>,
    /// The nodes that their provider planned as unchanged, with the reasons.
    pub(super) same: HashMap<usize, Vec<Reason>>,
    pub(super) warnings: BTreeMap<Address, Vec<String>>,
    /// The number of refreshed records that could not be written, and the first error.
    pub(super) unrecorded: Option<(usize, String)>,
    /// The nodes and records whose existence is decided only after an apply.
    pub(super) held: BTreeSet<Address>,
    /// The nodes whose replacement was already planned when they had to be held.
    pub(super) held_replacements: BTreeSet<Address>,
    /// Those of them that their providers can't plan yet.
    pub(super) waiting: BTreeMap<Address, WaitingNode>,
    /// One sentence for each change that comes a round before something that it belongs to.
    pub(super) split: BTreeSet<String>,
    /// The nodes whose old objects stay deposed, because something outside still uses them.
    pub(super) keeps_deposed: BTreeSet<Address>,
    /// The containers that were open in any round, with the nodes that they waited for.
    pub(super) deciders: Deciders,
    /// The nodes and records that `-only` or `-except` leave out.
    pub(super) left_out: BTreeSet<Address>,
    /// Those of them that are selected, but that `-refresh-only` takes as they are recorded.
    pub(super) as_recorded: BTreeSet<Address>,
    /// Those of them that `-base` or `-skip-unmerged` leaves to other branches.
    pub(super) foreign: BTreeMap<Address, Foreign>,
    /// The nodes that may have changed, once all have been looked at.
    pub(super) dirty: Option<Vec<usize>>,
    /// Protected records that are forgotten, each with the record that takes over the protection.
    pub(super) protection_successors: Vec<(Address, Address)>,
    /// The old objects that are left where they are, by the addresses of their records.
    pub(super) spared: HashMap<Address, ForgottenObjects>,
}

/// A new resource that waits for the next round.
pub(super) struct WaitingNode {
    /// The changes that it waits for.
    pub(super) awaited: Vec<Address>,
    /// What its provider has said.
    pub(super) refusal: String,
}

/// The objects that are removed from a record without being destroyed.
#[derive(Default)]
pub(super) struct ForgottenObjects {
    /// True if the replaced object is kept.
    pub(super) object: bool,
    /// The keys of deposed ones.
    pub(super) deposed: Vec<String>,
}

impl PlanResults {
    /// Returns all that the plan leaves out by now.
    pub(super) fn coverage(&self) -> Coverage {
        let mut coverage = Coverage::default();
        coverage.leave_out(self.foreign.keys(), Outside::OtherBranch);
        coverage.leave_out(&self.left_out, Outside::Unselected);
        coverage.leave_out(&self.held, Outside::LaterRound);
        coverage
    }

    /// Returns true if the plan covers the whole root. Even a `-target` that needs every resource
    /// leaves out the policies, and the outputs that read no resource.
    pub(super) fn is_whole(&self, context: &RunContext, options: &Options) -> bool {
        self.left_out.is_empty() && context.findings.branch.is_none() && !options.is_targeted()
    }

    /// Returns true if the plan covers all nodes that a container waits for.
    pub(super) fn is_decided_by_plan(&self, container: &OpenContainer) -> bool {
        !container
            .waits_for
            .iter()
            .any(|it| self.left_out.contains(it))
    }

    /// Returns true if the next round of this command would plan what a container declares.
    pub(super) fn selects(
        &self,
        graph: &ResourceGraph,
        selection: &Selection,
        container: &OpenContainer,
    ) -> bool {
        let is_named = |name: &Address| {
            let path = container.path.as_ref();
            path.is_none_or(|it| graph.spelling.selects(name, it) || name.is_in(it.as_str()))
        };
        let is_read = || {
            container
                .readers
                .iter()
                .any(|it| !self.left_out.contains(it))
        };

        self.is_decided_by_plan(container)
            && match selection {
                Selection::All => true,
                Selection::Only(names) => names.iter().any(is_named) || is_read(),
                // To exclude one instance leaves the others selected.
                Selection::Except(names) => !names
                    .iter()
                    .any(|name| (container.path.iter()).any(|it| graph.spelling.selects(name, it))),
            }
    }

    /// Returns the nodes and records that the plan says nothing about.
    pub(super) fn unselected(&self) -> impl Iterator<Item = &Address> {
        self.left_out.difference(&self.as_recorded)
    }

    /// Returns the resources that differ from their records, and whose providers have another
    /// configuration than those say. They are sorted.
    pub(super) fn differing_under_other_config(&self) -> Vec<&Address> {
        let reads = self.reads.iter();
        let differing = reads.filter(|(_, (_, found))| *found == ReadResult::UnderOtherConfig);
        let mut addresses = Vec::from_iter(differing.map(|(address, _)| address));
        addresses.sort_unstable_by_key(|it| it.as_str());
        addresses
    }

    /// Returns true if `-skip-unmerged` leaves a node out, and lets its record stand in for it.
    pub(super) fn stands_in(&self, context: &RunContext, node: &Address) -> bool {
        let scope = context.findings.branch.as_ref().map(|it| &it.scope);
        matches!(scope, Some(Scope::Merged(_)))
            && self.foreign.contains_key(node)
            && self.records.get(node).is_some_and(|it| !it.gone)
    }

    pub(super) fn new(
        now: Time,
        records: RecordIndex,
        locks: Vec<Versioned<Lock>>,
        outputs: Option<Outputs>,
    ) -> Self {
        Self {
            now,
            records,
            locks,
            outputs,
            reads: HashMap::new(),
            imported: BTreeSet::new(),
            entries: ByIndex::default(),
            gone: BTreeMap::new(),
            same: HashMap::new(),
            warnings: BTreeMap::new(),
            unrecorded: None,
            held: BTreeSet::new(),
            held_replacements: BTreeSet::new(),
            waiting: BTreeMap::new(),
            split: BTreeSet::new(),
            keeps_deposed: BTreeSet::new(),
            deciders: Deciders::default(),
            left_out: BTreeSet::new(),
            as_recorded: BTreeSet::new(),
            foreign: BTreeMap::new(),
            dirty: None,
            protection_successors: Vec::new(),
            spared: HashMap::new(),
        }
    }

    /// Clears the results for these nodes, which the next pass plans again. Refreshes are kept.
    pub(super) fn forget(&mut self, graph: &ResourceGraph, indexes: &[usize]) {
        for index in indexes {
            self.entries.remove(*index);
            self.same.remove(index);
            self.held.remove(graph.graph.address(*index));
        }
    }

    /// Leaves these nodes and all that depends on them to the next plan.
    pub(super) fn hold_with_dependents(&mut self, graph: &ResourceGraph, indexes: &[usize]) {
        let is_below = graph.graph.reachable(indexes.iter().copied());
        let below = Vec::from_iter((0..is_below.len()).filter(|index| is_below[*index]));
        let address = |index: &usize| graph.graph.address(*index).clone();
        let is_replaced = |index: &&usize| {
            let entry = self.entries.get(**index);
            entry.is_some_and(|it| it.action == Action::Replace)
        };
        let replaced = Vec::from_iter(below.iter().filter(is_replaced).map(address));

        self.forget(graph, &below);
        self.held.extend(below.iter().map(address));
        self.held_replacements.extend(replaced);
    }

    /// Moves the results to the indexes of the next round. `planned` has the old index of each node
    /// whose results stay. Refreshes are kept.
    pub(super) fn renumber(&mut self, graph: &Arc<ResourceGraph>, planned: &[Option<usize>]) {
        let mut entries: HashMap<_, _> = self.entries.take().collect();
        let mut same = std::mem::take(&mut self.same);
        for (index, old) in planned.iter().enumerate() {
            if let Some(entry) = old.and_then(|old| entries.remove(&old)) {
                self.entries.insert(index, entry);
            }
            let reasons = old.and_then(|old| same.remove(&old));
            self.same.extend(reasons.map(|reasons| (index, reasons)));
        }
        self.records = RecordIndex::new(graph, self.records.all());
        self.held.clear();
        self.held_replacements.clear();
        self.dirty = Some((0..planned.len()).collect());
    }

    /// Holds the undeclared records that an open container may still need.
    pub(super) fn hold_undeclared(&mut self, graph: &ResourceGraph) {
        let kept = self.records.undeclared();
        let kept = kept.filter(|record| graph.undecided.keeps(record));
        self.held.extend(kept.map(|record| record.addr.clone()));
    }

    /// Returns the undeclared records that are to be deleted.
    pub(super) fn undeclared(&self) -> Vec<Address> {
        let addresses = self.records.undeclared().map(|record| &record.addr);
        let gone = addresses.filter(|address| !self.held.contains(*address));
        gone.cloned().collect()
    }

    pub(super) fn warn(&mut self, address: &Address, text: String) {
        let all = self.warnings.entry(address.clone()).or_default();
        if !all.contains(&text) {
            all.push(text);
        }
    }

    /// Returns the keys of the deposed objects of a record that are not destroyed.
    pub(super) fn spared_keys(&self, address: &Address) -> &[String] {
        self.spared.get(address).map_or(&[], |it| &it.deposed)
    }

    pub(super) fn is_read(&self, address: &Address) -> bool {
        self.reads.contains_key(address)
    }

    /// Records the refresh in a node's report, even if the node failed.
    pub(super) fn note_read(&mut self, report: &WorkReport) {
        if let Some(read) = &report.read
            && self.records.get(&report.address).is_some()
        {
            self.reads.insert(report.address.clone(), read.clone());
        }
        if report.imported {
            self.imported.insert(report.address.clone());
        }
        if let Some(kept) = &report.kept {
            self.records.put(kept.clone());
        }
        if let Some(error) = &report.unrecorded {
            let (count, _) = self.unrecorded.get_or_insert_with(|| (0, error.clone()));
            *count += 1;
        }
        if !report.warnings.is_empty() {
            let all = self.warnings.entry(report.address.clone()).or_default();
            all.extend(report.warnings.iter().cloned());
        }
    }

    pub(super) fn removed(&mut self, address: &Address, planned: PlannedNode) {
        if let PlannedNode::Entry(entry) = planned {
            self.gone.insert(address.clone(), *entry);
        }
    }

    /// Adds an entry for a node whose object is unchanged, but whose record has to be rewritten.
    pub(super) fn rewrite(
        &mut self,
        graph: &ResourceGraph,
        index: usize,
        mut reasons: Vec<Reason>,
    ) -> Result<(), RunError> {
        let node = &graph.nodes[index];
        let Some(record) = self.records.get(&node.decl.address) else {
            return Ok(());
        };
        let object = node.typed.object(record).map_err(|problem| {
            RunError::failed(format!(
                "the record of {}: {problem}",
                graph.spell(&record.addr)
            ))
        })?;
        let object = Arc::new(object);
        if node.decl.mode == Mode::Managed {
            reasons.push(Reason::RefreshSkipped);
        }
        let private: Box<[u8]> = record
            .extras
            .private
            .as_ref()
            .map(|p| Box::from(p.bytes()))
            .unwrap_or_default();
        let planned_state = PlannedState {
            prior: Arc::clone(&object),
            planned: Arc::clone(&object),
            private: private.clone(),
            planned_private: private,
            schema_version: record.schema_version,
            config_hash: Some(record.config_hash.as_str().into()),
            files: record.extras.files.clone(),
            ..PlannedState::default()
        };
        let entry = Entry {
            before: Some(Arc::clone(&object)),
            after: Some(object),
            drifted: record.is_marked(),
            ..bare(Action::NoOp, reasons, planned_state)
        };
        self.entries.insert(index, Box::new(entry));
        Ok(())
    }

    /// Adds an entry for a data source that an earlier pass has read.
    pub(super) fn answered(
        &mut self,
        graph: &ResourceGraph,
        index: usize,
        hash: String,
        answer: Arc<Data>,
    ) {
        let node = &graph.nodes[index];
        let record = self.records.get(&node.decl.address);
        let recorded = record.and_then(|record| node.typed.object(record).ok());
        let same_hash = record.is_some_and(|record| record.config_hash == hash);
        let same = recorded.as_ref() == Some(answer.as_ref());
        if same && same_hash {
            self.same
                .insert(index, vec![Reason::Refreshed(false), Reason::Skipped]);
            return;
        }
        let (read, reason) = match (&recorded, same) {
            (None, _) => (Some(ReadKind::First), Reason::New),
            (Some(_), false) => (Some(ReadKind::Differs), Reason::DataDiffers),
            (Some(_), true) => {
                let was = record.map(|r| r.config_hash.clone()).unwrap_or_default();
                (
                    None,
                    Reason::SpecificationChanged(was.into(), hash.as_str().into()),
                )
            }
        };
        let action = if read.is_some() {
            Action::Read
        } else {
            Action::NoOp
        };
        let planned_state = PlannedState {
            planned: Arc::clone(&answer),
            schema_version: node.typed.schema.version,
            config_hash: Some(hash.into()),
            files: graph.nodes[index]
                .tracks_files
                .then(crate::named_files::unknown)
                .flatten(),
            ..PlannedState::default()
        };
        let entry = Entry {
            before: recorded.map(Arc::new),
            after: Some(answer),
            read,
            ..bare(action, vec![reason], planned_state)
        };
        self.entries.insert(index, Box::new(entry));
    }

    /// Adds an entry for a data source that is deferred to the apply.
    pub(super) fn deferred(
        &mut self,
        graph: &ResourceGraph,
        index: usize,
        planned: Arc<Data>,
        reasons: Vec<Reason>,
    ) {
        let node = &graph.nodes[index];
        let recorded = self
            .records
            .get(&node.decl.address)
            .and_then(|record| node.typed.object(record).ok());
        let planned_state = PlannedState {
            planned: Arc::clone(&planned),
            schema_version: node.typed.schema.version,
            ..PlannedState::default()
        };
        let entry = Entry {
            before: recorded.map(Arc::new),
            after: Some(planned),
            read: Some(ReadKind::Deferred),
            ..bare(Action::Read, reasons, planned_state)
        };
        self.entries.insert(index, Box::new(entry));
    }
}

/// Builds an entry without objects.
pub(super) fn bare(action: Action, reasons: Vec<Reason>, planned_state: PlannedState) -> Entry {
    Entry {
        action,
        before: None,
        after: None,
        reasons,
        extras: SparseBox::default(),
        read: None,
        gone: false,
        drifted: false,
        planned_state: Box::new(planned_state),
    }
}
