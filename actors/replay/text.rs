//! Reads the resources, moves, removals, imports and policies that one commit declares.

use crate::evaluator::state::{ConfiguredResource, EvalState, PlanInput};
use crate::graph::ResourceGraph;
use crate::graph::skipped::{Arguments, ReplayConflict, ReplayOutcome, ReplayedRecord};
use crate::graph::undecided::Deciders;
use crate::record_index::RecordIndex;
use pravo_model::command::PlannedCommand;
use pravo_model::policy::Rules;
use pravo_model::{Address, Mode, Name, Record, Time};
use pravo_spec::{FormerName, NodeDecl, Specified, Undeclared};
use pravo_store::Records;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

/// The declarations of one commit.
pub struct SkippedText {
    /// True if its files have an import that this job's commit may lack.
    pub may_import: bool,
    /// True if its job has run, so that a queue would have applied no more of its edits.
    pub has_run: bool,
    pub(super) resources: BTreeMap<Address, Arc<NodeDecl>>,
    /// The configuration of each resource that has no errors.
    pub(super) configs: HashMap<Address, ConfiguredResource>,
    /// The resources that read one which it edits, directly or not.
    with_edited_inputs: HashSet<Address>,
    /// The provisioners with `when = destroy` for each record that has any, or `None` for errors.
    destroy_commands: HashMap<Address, Option<Vec<PlannedCommand>>>,
    /// The resources by the addresses in their `$from`.
    successors: HashMap<Address, Arc<NodeDecl>>,
    undeclared: Arc<Undeclared>,
    /// The containers that the records do not decide, and the addresses that a `$from` in them may
    /// name.
    pub(super) open: Deciders,
    former: Vec<FormerName>,
    pub(super) rules: Rules,
}

impl SkippedText {
    /// Takes the declarations of a specification, without any configuration.
    pub(super) fn declared_by(spec: &mut dyn Specified) -> Self {
        // A `$from` outside of an open container is evaluated, and so leaves no doubt.
        let has_open = !spec.declarations().open.is_empty();
        let evaluated = spec.evaluated().filter(|_| has_open);
        let former = evaluated.map(|root| root.former_names());

        let declared = spec.declarations();
        let mut open = Deciders::default();
        open.add(&declared.open);

        let resources = declared.nodes.iter().filter(|it| it.mode == Mode::Managed);
        let mut successors = HashMap::new();
        for node in resources.clone() {
            let from = node.extras.from.iter();
            successors.extend(from.map(|it| (it.clone(), Arc::clone(node))));
        }

        Self {
            may_import: false,
            has_run: false,
            resources: resources
                .map(|it| (it.address.clone(), Arc::clone(it)))
                .collect(),
            configs: HashMap::new(),
            with_edited_inputs: HashSet::new(),
            destroy_commands: HashMap::new(),
            successors,
            undeclared: Arc::clone(&declared.undeclared),
            open,
            former: former.unwrap_or_default(),
            rules: declared.rules.clone(),
        }
    }

    /// Evaluates each resource with the recorded values of all others.
    pub(super) fn configure(
        &mut self,
        spec: Box<dyn Specified>,
        graph: &Arc<ResourceGraph>,
        records: Records,
    ) {
        let mut state = EvalState::new(spec, Arc::clone(graph), None);
        let records = RecordIndex::new(graph, records);
        state.load(PlanInput::of(records.clone(), Time::EPOCH));

        for (_, record) in records.indexed().filter(|(_, it)| it.mode == Mode::Managed) {
            let commands = state.destroy_commands_of(record);
            if commands != Some(Vec::new()) {
                self.destroy_commands.insert(record.addr.clone(), commands);
            }
        }

        let mut may_change = vec![false; graph.nodes.len()];
        for &index in &graph.sorted {
            let address = graph.nodes[index].decl.address.clone();
            if graph.graph.upstream(index).iter().any(|it| may_change[*it]) {
                may_change[index] = true;
                self.with_edited_inputs.insert(address.clone());
            }

            if let Some(config) = state.arguments_of(index) {
                let record = records.at(index);
                may_change[index] |= record.is_some_and(|it| config.is_that_of(it) == Some(false));
                self.configs.insert(address, config);
            }
        }
    }

    pub(super) fn arguments_of(&self, address: &Address) -> Option<Arguments> {
        Some(self.configs.get(address)?.arguments.clone())
    }

    /// Returns what the apply of this text, as that of `commit`, would have made of a record.
    pub(super) fn follow(
        &self,
        commit: &Name,
        replayed_record: &ReplayedRecord,
        record: Option<&Record>,
    ) -> ReplayedRecord {
        let mut next = self.apply_to(replayed_record);
        if next.differs_from(replayed_record) || next.outcome != replayed_record.outcome {
            next.commit = commit.clone();
        }

        let is_destroyed =
            next.outcome == ReplayOutcome::Destroyed && next.outcome != replayed_record.outcome;
        if is_destroyed && !self.has_run {
            self.note_destroy_commands(commit, &mut next);
        }

        let is_absent =
            next.outcome != ReplayOutcome::Recorded && !self.resources.contains_key(&next.address);
        if is_absent || next.has_ended() || self.has_run {
            return next;
        }

        let config = self.configs.get(&next.address);
        if let Some(config) = config.filter(|_| self.with_edited_inputs.contains(&next.address)) {
            next.add_conflict(ReplayConflict::EditedInput {
                commit: commit.clone(),
                ignored: config.arguments.ignored.clone(),
            });
        }

        let commit = commit.clone();
        match config {
            Some(config) if next.applied.as_ref() == Some(&config.arguments) => {}
            Some(config) if record.is_some_and(|it| config.is_that_of(it) == Some(true)) => {}
            Some(config) => {
                // The edit may be one that replaces the object.
                self.note_destroy_commands(&commit, &mut next);
                let arguments = config.arguments.clone();
                next.add_conflict(ReplayConflict::Edit { commit, arguments });
            }
            None => next.add_conflict(ReplayConflict::Unknown { commit }),
        }
        next
    }

    fn note_destroy_commands(&self, commit: &Name, replayed_record: &mut ReplayedRecord) {
        if let Some(commands) = self.destroy_commands.get(&replayed_record.address) {
            replayed_record.add_conflict(ReplayConflict::DestroyCommands {
                commit: commit.clone(),
                commands: commands.clone(),
            });
        }
    }

    /// Applies the moves, removals and protections of this text to a record.
    pub(super) fn apply_to(&self, replayed_record: &ReplayedRecord) -> ReplayedRecord {
        let mut replayed_record = replayed_record.clone();
        if replayed_record.has_ended() {
            return replayed_record;
        }

        let fate = self
            .undeclared
            .fate(&replayed_record.address, &replayed_record.type_name);
        let target = fate
            .as_ref()
            .map_or(&replayed_record.address, |it| &it.address);
        let resource = self
            .resources
            .get(&replayed_record.address)
            .or_else(|| self.resources.get(target))
            .or_else(|| self.successors.get(&replayed_record.address));

        if let Some(node) = resource {
            replayed_record.address = node.address.clone();
            replayed_record.type_name = node.resource_type.type_name.clone();
            replayed_record.lifecycle = node.extras.lifecycle.over(replayed_record.lifecycle);
            if node.imports && replayed_record.outcome == ReplayOutcome::Destroyed {
                replayed_record.outcome = ReplayOutcome::Supplanted;
            }
        } else if self.open.around(target.as_str()).next().is_some() {
            replayed_record.address = target.clone();
        } else if self
            .former
            .iter()
            .any(|it| it.may_be(&replayed_record.address))
        {
            replayed_record.outcome = ReplayOutcome::Undecided;
        } else {
            replayed_record.lifecycle = fate
                .and_then(|it| it.lifecycle)
                .unwrap_or(replayed_record.lifecycle);
            if replayed_record.lifecycle.forget {
                replayed_record.outcome = ReplayOutcome::Forgotten;
            } else if !replayed_record.lifecycle.prevent_destroy {
                replayed_record.outcome = ReplayOutcome::Destroyed;
            }
        }
        replayed_record
    }
}
