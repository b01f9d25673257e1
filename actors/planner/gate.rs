//! Collects the facts that may prevent destroying an object, and passes them to [`decide`].

use crate::graph::ResourceGraph;
use crate::known::Known;
use crate::run::{ErrorKind, RunError};
use pravo_plan::decide::destroy::{Cause, DestroyDecision, Objection, Request, decide};
use pravo_plan::decide::same;
use pravo_state::{Address, Deposed, Diagnostic, Mode, Name, Record};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// The parts of the specification and the records that matter for deletes.
pub(super) struct Gate {
    graph: Arc<ResourceGraph>,
    records: Known,
    is_destroy: bool,
    /// The records that the plan removes.
    going: BTreeSet<Address>,
    /// For each address, a record that has come to depend on it since the plan was made.
    pub(super) new_dependents: BTreeMap<Address, Address>,
    /// The indexes of the nodes whose `$from` names an address.
    successors: OnceCell<HashMap<Address, Vec<usize>>>,
    /// The records that may hold one object, by type and [`same::key`].
    alike: OnceCell<HashMap<Name, HashMap<String, Vec<Address>>>>,
    /// The records whose import no apply has confirmed, by the `id` of their object.
    new_imports: OnceCell<HashMap<String, Vec<Address>>>,
}

impl Gate {
    pub(super) fn new(
        graph: &Arc<ResourceGraph>,
        records: Known,
        is_destroy: bool,
        going: BTreeSet<Address>,
    ) -> Self {
        Self {
            graph: Arc::clone(graph),
            records,
            is_destroy,
            going,
            new_dependents: BTreeMap::new(),
            successors: OnceCell::new(),
            alike: OnceCell::new(),
            new_imports: OnceCell::new(),
        }
    }

    /// Decides about the object of a record that is removed.
    pub(super) fn removal(&self, record: &Record) -> DestroyDecision {
        if self.is_destroy {
            self.ask(record, Cause::Destroy)
        } else {
            self.ask(record, Cause::Removed)
        }
    }

    /// Decides about the old object of a replacement.
    pub(super) fn replacement(&self, record: &Record) -> DestroyDecision {
        self.ask(record, Cause::Replaced)
    }

    /// Decides about a deposed object.
    pub(super) fn deposed(&self, record: &Record, old: &Deposed) -> DestroyDecision {
        self.ask(&record.of_deposed(old), Cause::Deposed)
    }

    fn ask(&self, record: &Record, cause: Cause) -> DestroyDecision {
        let graph = &self.graph;
        let indexes = self.nodes_naming(record);
        let mut written = Vec::from_iter(
            indexes
                .iter()
                .map(|index| graph.recorded_lifecycle(Some(*index), record)),
        );
        if written.is_empty() {
            written.extend(graph.lifecycle_of_block(record));
        }
        let mut named_by = indexes.iter().map(|index| graph.graph.address(*index));
        let unread = graph.unread_protection.as_ref().filter(|unread| {
            cause == Cause::Destroy && (unread.is_broken || graph.open.keeps(record))
        });
        let stays =
            |other: &&Record| !self.going.contains(&other.addr) || self.is_kept(other, record);
        let twin = self.twins(record).find(stays).map(|other| &other.addr);
        let importer = || self.importer(record).filter(|_| cause == Cause::Removed);
        decide(&Request {
            record,
            cause,
            written,
            named_by: named_by.find(|address| **address != record.addr),
            unread_protection: unread.map(|unread| unread.place.as_str()),
            also_held_by: twin.or_else(importer),
            new_dependent: self.new_dependents.get(&record.addr),
        })
    }

    /// Returns true if `$lifecycle` keeps the object of a record. The old half of a move that was
    /// killed has `destroy: false` too, but does not mean its `twin`.
    fn is_kept(&self, record: &Record, twin: &Record) -> bool {
        let recorded_lifecycle = self
            .graph
            .recorded_lifecycle(self.graph.index(&record.addr), record);
        (recorded_lifecycle.forget || recorded_lifecycle.prevent_destroy)
            && !same::is_copy(record, twin)
    }

    /// Returns the indexes of the nodes that name a record: by its address, with `$from`, or by an
    /// address that it had before a move that this specification does not ask for.
    pub(super) fn nodes_naming(&self, record: &Record) -> Vec<usize> {
        let graph = &self.graph;
        let successors = self.successors.get_or_init(|| {
            let mut successors = HashMap::<_, Vec<_>>::new();
            for (index, node) in graph.nodes.iter().enumerate() {
                for from in &node.decl.extras.from {
                    successors.entry(from.clone()).or_default().push(index);
                }
            }
            successors
        });
        let naming = |address| {
            let successors = successors.get(address).into_iter().flatten().copied();
            graph.index(address).into_iter().chain(successors)
        };
        let mut indexes: Vec<usize> = naming(&record.addr).collect();
        if !graph.asks_for_move(record) {
            let former = record.extras.moved_from.iter().flat_map(naming);
            indexes.extend(former.filter(|index| self.records.at(*index).is_none()));
        }
        indexes
    }

    /// Returns the other records that hold the object of a record.
    pub(super) fn twins<'a>(&'a self, record: &'a Record) -> impl Iterator<Item = &'a Record> {
        let of_kind = self.alike().get(&record.origin.type_name);
        let alike = of_kind.and_then(|of_kind| of_kind.get(&same::key(record)));
        let others = alike.into_iter().flatten().filter(|at| **at != record.addr);
        let others = others.filter_map(|address| Some(&self.records.get(address)?.value));
        others.filter(move |other| {
            let typed = self.graph.type_of(record);
            same::has_same_provider_name(record, other)
                && typed.is_some_and(|typed| same::is_held_twice(&typed.block, record, other))
        })
    }

    /// Returns the resource of another type that is importing an object with the `id` of a record.
    /// Types of one provider often share ids, so an import that is confirmed does not count.
    fn importer(&self, record: &Record) -> Option<&Address> {
        let by_id = self.new_imports.get_or_init(|| {
            let mut by_id = HashMap::<_, Vec<_>>::new();
            for (index, other) in self.records.indexed() {
                if index.is_some() && other.extras.imported.is_some() && !other.is_from_tfstate() {
                    let addresses = by_id.entry(same::key(other)).or_default();
                    addresses.push(other.addr.clone());
                }
            }
            by_id
        });
        let is_other_type = |other: &Record| {
            other.origin.type_name != record.origin.type_name
                && same::has_same_provider_name(record, other)
        };
        let found = (!by_id.is_empty()).then(|| by_id.get(&same::key(record)))??;
        let mut found = found.iter();
        found.find(|at| self.records.get(at).is_some_and(|it| is_other_type(it)))
    }

    /// Only an import or a move gives an object a second record, so other types are left out.
    fn alike(&self) -> &HashMap<Name, HashMap<String, Vec<Address>>> {
        self.alike.get_or_init(|| {
            let records = self.records.indexed().map(|(_, stored)| &stored.value);
            let resources: Vec<&Record> = records.filter(|r| r.mode == Mode::Managed).collect();
            let kinds: HashSet<&Name> = resources
                .iter()
                .filter(|record| same::is_imported(record) || !record.extras.moved_from.is_empty())
                .map(|record| &record.origin.type_name)
                .collect();
            let mut alike = HashMap::<Name, HashMap<_, Vec<_>>>::new();
            for record in resources
                .iter()
                .filter(|r| kinds.contains(&r.origin.type_name))
            {
                let of_kind = alike.entry(record.origin.type_name.clone()).or_default();
                let addresses = of_kind.entry(same::key(record)).or_default();
                addresses.push(record.addr.clone());
            }
            alike
        })
    }

    /// Returns the error about a delete that is refused, with the way out.
    pub(super) fn refusal(&self, record: &Record, objection: &Objection) -> RunError {
        let address = &record.addr;
        let mut diagnostic = Diagnostic::error(match objection {
            // This message names no address, so it is the same for every record and is shown once.
            Objection::UnreadProtection(index) => format!(
                "nothing is destroyed, because it is not known what the $lifecycle at {index} \
                 protects"
            ),
            _ => format!("{address}: would be destroyed, but {objection}"),
        });
        let advice = match objection {
            Objection::Protected if self.graph.is_terraform_address(address) => {
                match self.graph.lifecycle_of_block(record) {
                    Some(_) => "take prevent_destroy out of its block to allow that".to_owned(),
                    None => "if it has a new name, add a moved block; to destroy it, add a \
                         removed block with lifecycle { destroy = true }"
                        .to_owned(),
                }
            }
            Objection::Protected if self.nodes_naming(record).is_empty() => {
                "if it has a new name, give that to its record with \"pravo state mv\"\n  to \
                 destroy it, put the resource back with $lifecycle: prevent_destroy: false, apply, \
                 then remove it"
                    .to_owned()
            }
            _ => advice(address, objection),
        };
        diagnostic = diagnostic
            .with_code(crate::codes::PROTECTED)
            .with_help(advice);
        RunError::of(ErrorKind::Failed, diagnostic)
    }
}

/// Returns advice on how to resolve an objection.
pub(super) fn advice(address: &Address, objection: &Objection) -> String {
    match objection {
        Objection::Protected => {
            "set $lifecycle: prevent_destroy: false first to allow destroying it".into()
        }
        Objection::Named(other) => format!(
            "move the record with \"pravo state mv\" if it belongs to {other}; otherwise remove the \
             $from that names {address}"
        ),
        Objection::AlsoHeld(other) => format!(
            "remove {address} or {other} from the specification; its record is forgotten, and the \
             object stays"
        ),
        Objection::UnreadProtection(_) => {
            "fix the errors in the specification, or apply it so that its conditions are decided"
                .into()
        }
        Objection::Kept | Objection::UnconfirmedImport | Objection::NewDependent(_) => {
            "run \"pravo plan\" again".into()
        }
    }
}
