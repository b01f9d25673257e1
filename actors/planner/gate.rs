//! Collects the facts that may prevent destroying an object, and passes them to [`decide`].
//!
//! A plan makes a [`DestroyGate`] for its deletes and replacements. The apply makes another from
//! the records that it has read under its locks, and asks again.
//!
//! The gate decides nothing itself. It has to find every way in which the specification or another
//! record may still mean the same object. Most plans destroy nothing, so each index is built at its
//! first use.
//!
//! Read next: `src/plan/decide/destroy.rs` has the rules, and `same.rs` beside it compares two
//! objects.

use crate::graph::ResourceGraph;
use crate::record_index::RecordIndex;
use crate::run::{ErrorKind, RunError};
use pravo_model::syntax::Problem;
use pravo_model::{Address, Deposed, Diagnostic, Mode, Name, Record, Term};
use pravo_plan::decide::destroy::{
    DestroyCause, DestroyDecision, DestroyRefusal, DestroyRequest, decide,
};
use pravo_plan::decide::same::{self, Candidate, Sameness};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// The addresses of records, by the [`same::key`] of their objects, which is mostly the `id`.
type ByKey = HashMap<String, Vec<Address>>;

/// The parts of the specification and the records that matter for deletes.
pub(super) struct DestroyGate {
    graph: Arc<ResourceGraph>,
    records: RecordIndex,
    is_destroy: bool,
    /// The records that the plan removes.
    removed: BTreeSet<Address>,
    /// For each address, a record that has come to depend on it since the plan was made.
    pub(super) new_dependents: BTreeMap<Address, Address>,

    /// The indexes of the nodes whose `$from` names an address.
    successors: OnceCell<HashMap<Address, Vec<usize>>>,
    /// The records that may hold one object, by type and [`same::key`].
    alike: OnceCell<HashMap<Name, ByKey>>,
    /// The records whose import no apply has confirmed, by the `id` of their object.
    new_imports: OnceCell<ByKey>,
}

impl DestroyGate {
    pub(super) fn new(
        graph: &Arc<ResourceGraph>,
        records: RecordIndex,
        is_destroy: bool,
        removed: BTreeSet<Address>,
    ) -> Self {
        Self {
            graph: Arc::clone(graph),
            records,
            is_destroy,
            removed,
            new_dependents: BTreeMap::new(),
            successors: OnceCell::new(),
            alike: OnceCell::new(),
            new_imports: OnceCell::new(),
        }
    }

    /// Decides about the object of a record that is removed.
    pub(super) fn removal(&self, record: &Record) -> DestroyDecision {
        if self.is_destroy {
            self.ask(record, DestroyCause::Destroy)
        } else {
            self.ask(record, DestroyCause::Removed)
        }
    }

    /// Decides about the old object of a replacement.
    pub(super) fn replacement(&self, record: &Record) -> DestroyDecision {
        self.ask(record, DestroyCause::Replaced)
    }

    /// Decides about a deposed object.
    pub(super) fn deposed(&self, record: &Record, old: &Deposed) -> DestroyDecision {
        self.ask(&record.of_deposed(old), DestroyCause::Deposed)
    }

    fn ask(&self, record: &Record, cause: DestroyCause) -> DestroyDecision {
        let graph = &self.graph;
        let naming_nodes = self.nodes_naming(record);

        // Each node that names the record has a say. Without one, a block of Terraform may.
        let mut written: Vec<_> = naming_nodes
            .iter()
            .map(|index| graph.recorded_lifecycle(Some(*index), record))
            .collect();

        // A test has to clean up after a module that sets `prevent_destroy`, or it would leave a
        // database behind on every run.
        if graph.conventions.is_cleanup() {
            written = vec![pravo_model::RecordedLifecycle::default()];
        } else if written.is_empty() {
            written.extend(graph.lifecycle_of_block(record));
        }

        let named_by = naming_nodes
            .iter()
            .map(|index| graph.graph.address(*index))
            .find(|address| **address != record.addr);

        decide(&DestroyRequest {
            record,
            cause,
            written,
            named_by,
            unread_protection: self.unread_protection(record, cause),
            also_held_by: self.other_holder(record, cause, Sameness::Same),
            maybe_held_by: self.other_holder(record, cause, Sameness::Unknown),
            new_dependent: self.new_dependents.get(&record.addr),
            is_imported_by_test: graph.conventions.test.is_some()
                && same::is_imported(record)
                && !pravo_model::mock::is_mock(&record.origin.provider_key),
        })
    }

    /// Returns the position of a `prevent_destroy` that may mean the record and was not evaluated.
    /// Only a destroy goes ahead with such a specification.
    fn unread_protection(&self, record: &Record, cause: DestroyCause) -> Option<&str> {
        let unread = self.graph.unread_protection.as_ref()?;
        let may_apply = cause == DestroyCause::Destroy
            && (unread.is_broken || self.graph.undecided.keeps(record));
        may_apply.then_some(unread.place.as_str())
    }

    /// Returns another record whose object stays, and that compares with a record as `wanted`.
    fn other_holder<'a>(
        &'a self,
        record: &'a Record,
        cause: DestroyCause,
        wanted: Sameness,
    ) -> Option<&'a Address> {
        // Somebody renames a bucket by importing it at the new address and deleting the old block.
        // Destroying the old record would take the bucket from the new one.
        let stays =
            |twin: &&Record| !self.removed.contains(&twin.addr) || self.is_kept(twin, record);

        // In the same way, an object may be imported as the type that succeeds its own.
        let importers = (cause == DestroyCause::Removed).then(|| self.new_imports_like(record));

        let others = self.alike(record).filter(stays);
        let mut others = others.chain(importers.into_iter().flatten());
        let holder = others.find(|other| self.compare(record, other) == wanted)?;
        Some(&holder.addr)
    }

    fn compare(&self, record: &Record, other: &Record) -> Sameness {
        let candidate = Candidate {
            record,
            block: self.graph.type_of(record).map(|typed| &*typed.block),
            is_declared: self.graph.index(&record.addr).is_some(),
        };
        same::compare(candidate, other)
    }

    /// Returns true if `$lifecycle` keeps the object of a record. The old half of a move that was
    /// killed has `destroy: false` too, but does not mean its `twin`.
    fn is_kept(&self, record: &Record, twin: &Record) -> bool {
        let index = self.graph.index(&record.addr);
        let lifecycle = self.graph.recorded_lifecycle(index, record);
        (lifecycle.forget || lifecycle.prevent_destroy) && !same::is_copy(record, twin)
    }

    /// Returns the indexes of the nodes that name a record: by its address, with `$from`, or by an
    /// address that it had before a move that this specification does not ask for.
    pub(super) fn nodes_naming(&self, record: &Record) -> Vec<usize> {
        let graph = &self.graph;
        let successors = self.successors.get_or_init(|| index_successors(graph));
        let naming = |address| {
            let successors = successors.get(address).into_iter().flatten().copied();
            graph.index(address).into_iter().chain(successors)
        };

        let mut indexes: Vec<usize> = naming(&record.addr).collect();
        if !graph.asks_for_move(record) {
            // A node that has a record of its own by now does not mean this one.
            let former = record.extras.moved_from.iter().flat_map(naming);
            indexes.extend(former.filter(|index| self.records.at(*index).is_none()));
        }
        indexes
    }

    /// Returns the other records that hold the object of a record.
    pub(super) fn twins<'a>(&'a self, record: &'a Record) -> impl Iterator<Item = &'a Record> {
        self.alike(record)
            .filter(move |other| self.compare(record, other) == Sameness::Same)
    }

    /// Returns the other records with the type and the [`same::key`] of a record.
    fn alike<'a>(&'a self, record: &'a Record) -> impl Iterator<Item = &'a Record> {
        let by_type = self.alike.get_or_init(|| index_alike(&self.records));
        self.others_in(by_type.get(&record.origin.type_name), record)
    }

    /// Returns the resources that are importing an object with the [`same::key`] of a record.
    fn new_imports_like<'a>(&'a self, record: &'a Record) -> impl Iterator<Item = &'a Record> {
        let by_key = self
            .new_imports
            .get_or_init(|| index_new_imports(&self.records));
        self.others_in(Some(by_key).filter(|it| !it.is_empty()), record)
    }

    fn others_in<'a>(
        &'a self,
        by_key: Option<&'a ByKey>,
        record: &'a Record,
    ) -> impl Iterator<Item = &'a Record> {
        let addresses = by_key.and_then(|it| it.get(&same::key(record)));
        addresses
            .into_iter()
            .flatten()
            .filter(|address| **address != record.addr)
            .filter_map(|address| Some(&self.records.get(address)?.value))
    }

    /// Returns the error about a delete that is refused, with the way out.
    pub(super) fn refusal(&self, record: &Record, refusal: &DestroyRefusal) -> RunError {
        let summary = match refusal {
            // This message names no address, so it is the same for every record and is shown once.
            DestroyRefusal::UnreadProtection(position) => format!(
                "nothing is destroyed, because it is not known what the $lifecycle at {position} \
                 protects"
            ),
            _ => format!(
                "{}: would be destroyed, but {}",
                self.graph.spell(&record.addr),
                self.graph.refusal_text(&record.addr, refusal)
            ),
        };
        let help = match refusal {
            DestroyRefusal::Protected => self.how_to_unprotect(record),
            _ => advice(&self.graph, &record.addr, refusal),
        };

        let diagnostic = Diagnostic::error(summary)
            .with_code(crate::codes::PROTECTED)
            .with_help(help);
        RunError::of(ErrorKind::Failed, diagnostic)
    }

    fn how_to_unprotect(&self, record: &Record) -> String {
        let is_declared = self.graph.lifecycle_of_block(record).is_some()
            || !self.nodes_naming(record).is_empty();
        let problem = if is_declared {
            Problem::ProtectedDestroy
        } else {
            Problem::ProtectedRemoval
        };
        self.graph
            .syntax_at(&record.addr)
            .advice(problem, &self.graph.spelling.command_hints)
    }
}

fn index_successors(graph: &ResourceGraph) -> HashMap<Address, Vec<usize>> {
    let mut successors = HashMap::<_, Vec<_>>::new();
    for (index, node) in graph.nodes.iter().enumerate() {
        for former in &node.decl.extras.from {
            successors.entry(former.clone()).or_default().push(index);
        }
    }
    successors
}

fn index_alike(records: &RecordIndex) -> HashMap<Name, ByKey> {
    let resources: Vec<&Record> = records
        .indexed()
        .map(|(_, stored)| &stored.value)
        .filter(|record| record.mode == Mode::Managed)
        .collect();

    // An import or a move gives an object a second record. So does a restore, and one of the two is
    // then undeclared. All other types are left out.
    let types: HashSet<&Name> = resources
        .iter()
        .filter(|record| same::is_imported(record) || !record.extras.moved_from.is_empty())
        .copied()
        .chain(records.undeclared().map(|stored| &stored.value))
        .map(|record| &record.origin.type_name)
        .collect();

    let mut by_type = HashMap::<Name, ByKey>::new();
    for record in resources {
        if types.contains(&record.origin.type_name) {
            let by_key = by_type.entry(record.origin.type_name.clone()).or_default();
            by_key
                .entry(same::key(record))
                .or_default()
                .push(record.addr.clone());
        }
    }
    by_type
}

fn index_new_imports(records: &RecordIndex) -> ByKey {
    let mut by_key = ByKey::new();
    for (index, record) in records.indexed() {
        let is_declared = index.is_some();
        if is_declared && same::is_new_import(record) {
            by_key
                .entry(same::key(record))
                .or_default()
                .push(record.addr.clone());
        }
    }
    by_key
}

/// Returns advice on how to resolve a refusal.
pub(super) fn advice(graph: &ResourceGraph, address: &Address, refusal: &DestroyRefusal) -> String {
    let syntax = graph.syntax_at(address);
    match refusal {
        DestroyRefusal::Protected => {
            syntax.advice(Problem::ProtectedDestroy, &graph.spelling.command_hints)
        }
        DestroyRefusal::Named(other) => format!(
            "move the record with {} if it belongs to {}; otherwise remove the {} that names {}",
            graph.command("state mv"),
            graph.spell(other),
            syntax.word(Term::Move),
            graph.spell(address)
        ),
        DestroyRefusal::AlsoHeld(other) => format!(
            "remove {} or {} from the {}; its record is forgotten, and the object stays",
            graph.spell(address),
            graph.spell(other),
            graph.conventions.syntax.noun()
        ),
        DestroyRefusal::MaybeHeld(_) => {
            let (name, only) = (
                graph.spelling.argument(address),
                graph.spelling.command_hints.only(),
            );
            format!(
                "if it is the same object, forget this record with {}; if it is another, destroy \
                 it first with {}",
                graph.command(&format!("state rm {name}")),
                graph.command(&format!("destroy {only} {name}"))
            )
        }
        DestroyRefusal::ImportedByTest => {
            "mock or override it, or let the test create an object of its own".into()
        }
        DestroyRefusal::UnreadProtection(_) => format!(
            "fix the errors in the {}, or apply it so that its conditions are decided",
            graph.conventions.syntax.noun()
        ),
        DestroyRefusal::Kept
        | DestroyRefusal::UnconfirmedImport
        | DestroyRefusal::NewDependent(_) => {
            format!("run {} again", graph.command("plan"))
        }
    }
}
