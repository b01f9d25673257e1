//! Applies the rules for undeclared records: the `moved` and `removed` blocks of a root, after the
//! commits that its job has skipped, and after taking back closed branches. To the planner, each
//! move is then a `$from`.

use super::skipped::{ReplayOutcome, ReplayedRecord, SkippedEffects};
use super::successors::Successors;
use super::{GraphNode, ResourceGraph};
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Mode, Record, RecordedLifecycle, Syntax};
use pravo_plan::order::Graph;
use pravo_spec::Undeclared;
use pravo_spec::terraform::Fate;
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

/// The effects that other commits have on the records which a root does not declare.
#[derive(Clone, Default)]
pub(crate) struct OtherCommits {
    /// The effects of the commits that this job may have skipped.
    pub(crate) skipped: Option<Arc<SkippedEffects>>,
    pub(crate) taken_back: Arc<TakenBack>,
}

/// The records whose objects have to stay, although the branch that has written them is closed.
#[derive(Debug, Default)]
pub(crate) struct TakenBack {
    /// The address from which the branch has moved each record, and to which it goes back.
    pub(crate) moves: BTreeMap<Address, Address>,
    /// The records that the branch has imported, which are forgotten.
    pub(crate) imports: BTreeSet<Address>,
}

/// All that decides about the records which a root does not declare.
#[derive(Clone, Copy)]
pub(super) struct UndeclaredRules<'a> {
    pub(super) own: &'a Undeclared,
    pub(super) skipped: Option<&'a SkippedEffects>,
    pub(super) taken_back: &'a TakenBack,
}

impl UndeclaredRules<'_> {
    /// Gives each node the recorded addresses that move to it. Returns the other moves, as pairs of
    /// a record's address and one that is not declared.
    pub(super) fn add_former_addresses(
        self,
        records: &Records,
        graph: &Graph,
        nodes: &mut [GraphNode],
    ) -> Vec<(Address, Address)> {
        let mut elsewhere = Vec::new();
        let has_traces = self.skipped.is_some_and(SkippedEffects::has_traces);
        if self.own.is_empty() && !has_traces && self.taken_back.moves.is_empty() {
            return elsewhere;
        }

        let successors = Successors::of(nodes);
        let mut taken = HashSet::new();
        for record in records.values() {
            // An earlier plan may have moved the record already.
            for former in record.addresses().filter(|it| graph.index(it).is_none()) {
                let Some(fate) = self.fate(record, former) else {
                    continue;
                };
                let is_replayed = self.replayed_record(former).is_some();
                let successor = || successors.get(&fate.address).filter(|_| is_replayed);
                let Some(index) = graph.index(&fate.address).or_else(successor) else {
                    elsewhere.push((former.clone(), fate.address));
                    continue;
                };

                // No block of this text could be blamed if a skipped move finds its place taken.
                let to = graph.address(index);
                let is_free = *to == record.addr || !records.contains_key(to);
                if is_replayed && !(is_free && taken.insert(index)) {
                    continue;
                }

                // The `$from` of its call may name the record already.
                let from = &mut Arc::make_mut(&mut nodes[index].decl).extras.from;
                if !from.contains(former) {
                    from.push(former.clone());
                }
            }
        }
        elsewhere
    }

    /// Gives each node the protections that a skipped commit has set for its record, unless it sets
    /// them itself. A queue would have recorded them.
    pub(super) fn add_skipped_protections(self, graph: &Graph, nodes: &mut [GraphNode]) {
        let Some(skipped) = self.skipped else {
            return;
        };

        let successors = Successors::of(nodes);
        let recorded = skipped
            .replayed_records()
            .filter(|(_, it)| it.outcome == ReplayOutcome::Recorded);
        for (home, replayed_record) in recorded {
            if let Some(index) = graph.index(home).or(successors.get(home)) {
                let lifecycle = &mut Arc::make_mut(&mut nodes[index].decl).extras.lifecycle;
                lifecycle
                    .prevent_destroy
                    .get_or_insert(replayed_record.lifecycle.prevent_destroy);
                lifecycle
                    .destroy
                    .get_or_insert(!replayed_record.lifecycle.forget);
            }
        }
    }

    /// Applies the rules to one of a resource's addresses. A data source is simply read again.
    fn fate(self, record: &Record, address: &Address) -> Option<Fate> {
        let type_name = &record.origin.type_name;
        if let Some(from) = self.taken_back.moves.get(address) {
            return Some(self.own.fate(from, type_name).unwrap_or_else(|| Fate {
                address: from.clone(),
                lifecycle: None,
            }));
        }

        match self.replayed_record(address) {
            _ if record.mode != Mode::Managed => None,
            _ if self.taken_back.imports.contains(address) => Some(Fate {
                address: address.clone(),
                lifecycle: Some(RecordedLifecycle {
                    forget: true,
                    ..RecordedLifecycle::default()
                }),
            }),
            Some(replayed_record) if replayed_record.outcome == ReplayOutcome::Forgotten => {
                Some(Fate {
                    address: address.clone(),
                    lifecycle: Some(replayed_record.lifecycle),
                })
            }
            Some(replayed_record) => Some(replayed_record.fate(self.own)),
            None => self.own.fate(address, type_name),
        }
    }

    fn replayed_record(&self, address: &Address) -> Option<&ReplayedRecord> {
        self.skipped?.replayed_record(address)
    }
}

impl ResourceGraph {
    /// Returns the settings that the root has for a record that is not declared: those of its
    /// block, of a `removed` block, or of a skipped commit.
    pub(crate) fn lifecycle_of_block(&self, record: &Record) -> Option<RecordedLifecycle> {
        let rules = UndeclaredRules {
            own: &self.undeclared,
            skipped: self.skipped.as_deref(),
            taken_back: &self.taken_back,
        };
        rules.fate(record, &record.addr)?.lifecycle
    }

    /// Returns the skipped commit that has forgotten a record, if there is one.
    pub(crate) fn forgotten_by(&self, record: &Record) -> Option<String> {
        let replayed_record = self.skipped.as_ref()?.replayed_record(&record.addr)?;
        (replayed_record.outcome == ReplayOutcome::Forgotten)
            .then(|| short_hash(&replayed_record.commit))
    }

    /// Returns the language that declares an address, or would have to.
    pub(crate) fn syntax_at(&self, address: &Address) -> Syntax {
        self.undeclared.syntax_at(address)
    }
}
