//! Reads the moves, removals, imports and policies that one skipped commit declares.

use super::{Course, Trace};
use crate::graph::open::{Deciders, decide_by_records};
use crate::graph::{Installed, Types};
use pravo_spec::{FormerName, NodeDecl, OpenContainer, SpecErrors, Specified, Undeclared};
use pravo_state::policy::{Rule, Rules};
use pravo_state::transaction::short_hash;
use pravo_state::{Address, Mode};
use pravo_store::Records;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The declarations that some skipped commits in a row have in common.
pub struct SkippedText {
    /// These commits, the newest first.
    commits: Vec<String>,
    resources: BTreeMap<Address, Arc<NodeDecl>>,
    /// The resources by the addresses in their `$from`.
    successors: HashMap<Address, Arc<NodeDecl>>,
    undeclared: Arc<Undeclared>,
    /// The containers that the records do not decide, and the addresses that a `$from` in them may
    /// name.
    open: Deciders,
    former: Vec<FormerName>,
    rules: Rules,
}

impl SkippedText {
    /// Finds the resources of a commit, with the recorded values where it needs any.
    ///
    /// # Errors
    /// Fails if the text is wrong with these values.
    pub fn read(
        commit: String,
        spec: &mut dyn Specified,
        installed: &BTreeMap<String, Installed>,
        records: &Records,
    ) -> Result<Self, SpecErrors> {
        if spec.declarations().open.iter().any(OpenContainer::waits) {
            decide_by_records(spec, &BTreeMap::new(), records, &Types::new(installed))?;
        }
        let former = spec.evaluated().map(|root| root.former_names());

        let declared = spec.declarations();
        let mut open = Deciders::default();
        open.add(&declared.open);

        let resources = declared.nodes.iter().filter(|it| it.mode == Mode::Managed);
        let mut successors = HashMap::new();
        for node in resources.clone() {
            let from = node.extras.from.iter();
            successors.extend(from.map(|it| (it.clone(), Arc::clone(node))));
        }

        Ok(Self {
            commits: vec![commit],
            resources: resources
                .map(|it| (it.address.clone(), Arc::clone(it)))
                .collect(),
            successors,
            undeclared: Arc::clone(&declared.undeclared),
            open,
            former: former.unwrap_or_default(),
            rules: declared.rules.clone(),
        })
    }

    /// Adds the commit before its others, which has the same text.
    pub fn add_parent(&mut self, commit: String) {
        self.commits.push(commit);
    }

    /// Returns its policies, each with its name for messages.
    pub fn rules(&self) -> impl Iterator<Item = (String, Rule)> {
        let commit = short_hash(self.first_commit());
        let named = move |address| format!("{address} of the skipped commit {commit}");
        let rules = self.rules.iter();
        rules.map(move |(address, rule)| (named(address), rule.clone()))
    }

    pub(super) fn is_of(&self, commit: &str) -> bool {
        self.commits.iter().any(|it| it == commit)
    }

    fn first_commit(&self) -> &str {
        self.commits.last().expect("a text has a commit")
    }

    /// Returns the records that its imports would have made.
    pub(super) fn imports(&self) -> impl Iterator<Item = Trace> {
        let importing = self.resources.values().filter(|it| it.imports);
        importing.map(|node| Trace {
            address: node.address.clone(),
            type_name: node.resource_type.type_name.clone(),
            lifecycle: node.extras.lifecycle.recorded_lifecycle(None),
            course: Course::Recorded,
            commit: self.first_commit().to_owned(),
        })
    }

    /// Returns what the apply of this text would have made of a record.
    pub(super) fn follow(&self, trace: Trace) -> Trace {
        if trace.has_ended() {
            return trace;
        }

        let mut next = self.apply_to(trace.clone());
        if next.differs_from(&trace) {
            next.commit = self.first_commit().to_owned();
        }
        next
    }

    fn apply_to(&self, mut trace: Trace) -> Trace {
        let fate = self.undeclared.fate(&trace.address, &trace.type_name);
        let target = fate.as_ref().map_or(&trace.address, |it| &it.address);
        let resource = self
            .resources
            .get(&trace.address)
            .or_else(|| self.resources.get(target))
            .or_else(|| self.successors.get(&trace.address));

        if let Some(node) = resource {
            trace.address = node.address.clone();
            trace.type_name = node.resource_type.type_name.clone();
            trace.lifecycle = node.extras.lifecycle.over(trace.lifecycle);
        } else if self.open.around(target.as_str()).next().is_some() {
            trace.address = target.clone();
        } else if self.former.iter().any(|it| it.may_be(&trace.address)) {
            trace.course = Course::Undecided;
        } else {
            trace.lifecycle = fate.and_then(|it| it.lifecycle).unwrap_or(trace.lifecycle);
            if trace.lifecycle.forget {
                trace.course = Course::Forgotten;
            } else if !trace.lifecycle.prevent_destroy {
                trace.course = Course::Destroyed;
            }
        }
        trace
    }
}
