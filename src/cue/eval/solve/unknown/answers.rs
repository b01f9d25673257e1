//! Addresses, and the answer that belongs to each.
//!
//! An answer is written into a struct when the struct gets the field that makes it a node. So an
//! answer never creates an address, and every copy of a node gets it, as it would in plain CUE.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::{Cause, UnknownValues};
use crate::eval::Evaluator;
use crate::eval::model::history::{PlaceId, Turn};
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{NodeNote, Notes};
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::eval::model::work::Job;
use crate::eval::view::View;

pub use crate::eval::model::notes::AddressId;

#[derive(Clone)]
struct Address {
    parent: AddressId,
    label: Label,
    /// The values of the node there; none before its answer.
    answer: XId,
    /// The number of times that the answer was replaced.
    version: u32,
    /// The field that the answer gives whatever the text says about it, or none.
    result: Label,
    /// True if a node was seen there.
    is_node: bool,
}

impl Address {
    fn new(parent: AddressId, label: Label) -> Self {
        Self {
            parent,
            label,
            answer: XId::NONE,
            version: 0,
            result: Label::NONE,
            is_node: false,
        }
    }
}

/// The addresses that were used so far, as a tree.
#[derive(Clone)]
pub(super) struct Addresses {
    table: Vec<Address>,
    children: FxHashMap<(AddressId, Label), AddressId>,
}

impl Default for Addresses {
    fn default() -> Self {
        Self {
            table: vec![Address::new(AddressId::NONE, Label::NONE)],
            children: FxHashMap::default(),
        }
    }
}

impl Addresses {
    fn below(&mut self, top: AddressId, labels: impl Iterator<Item = Label>) -> AddressId {
        labels.fold(top, |parent, label| {
            *self.children.entry((parent, label)).or_insert_with(|| {
                self.table.push(Address::new(parent, label));
                AddressId(self.table.len() as u32 - 1)
            })
        })
    }

    pub(super) fn result(&self, address: AddressId) -> Label {
        self.table[address.i()].result
    }
}

/// An address that a vertex stands for.
#[derive(Clone, Copy)]
pub(super) struct Standing {
    pub(super) address: AddressId,
    /// True if the vertex is in a copy of the value at the address.
    pub(super) is_copy: bool,
}

impl Evaluator {
    /// Returns the id of a path.
    pub fn address(&mut self, path: &[Label]) -> AddressId {
        let addresses = &mut self.unknowns_mut().addresses;
        addresses.below(AddressId::NONE, path.iter().copied())
    }

    /// Returns the path of an address.
    pub fn address_path(&self, mut address: AddressId) -> Vec<Label> {
        let mut path = Vec::new();
        while address.is_some() {
            let entry = &self.unknowns().addresses.table[address.i()];
            path.push(entry.label);
            address = entry.parent;
        }
        path.reverse();
        path
    }

    /// Returns the path of an attribute of a node, or of the node for [`Label::NONE`].
    pub fn attribute_path(&self, node: AddressId, attribute: Label) -> Vec<Label> {
        let mut path = self.address_path(node);
        path.extend(Some(attribute).filter(|label| *label != Label::NONE));
        path
    }

    /// Returns an expression for an attribute that the next answer of a node leaves unknown.
    pub fn data_unknown(&mut self, node: AddressId, attribute: Label) -> XId {
        let cause = Cause::Attribute {
            node,
            attribute,
            version: self.view().answer_version(node) + 1,
        };
        let unknown = self.unknown_values().unknown(cause);
        self.data_scalar(Val::bare(Data::Err(unknown)))
    }

    /// Gives a node its answer, made as for [`Evaluator::fill`], or takes it away. Only what was
    /// unknown is evaluated again. So if the answer changes something that an earlier one gave as
    /// known, call [`Evaluator::discard_values`] too.
    pub fn set_answer(&mut self, node: AddressId, value: Option<XId>) {
        let unknowns = self.unknowns_mut();
        let entry = &mut unknowns.addresses.table[node.i()];
        entry.answer = value.unwrap_or(XId::NONE);
        entry.version += 1;
        unknowns.refresh.has_new_answers = true;
    }

    /// Evaluates the node at a vertex once more without its own answer, as its configuration. Its
    /// fields read each other as they are written. Give the result to [`Evaluator::drop_config`].
    pub fn evaluate_config(&mut self, v: VId, node: AddressId) -> VId {
        let config = self.unevaluated_copy(v);
        self.vertices[config].notes_mut().config_of = Some(node);
        self.unknown_values().inherit_writes(config);
        self.finalize(config);
        config
    }

    /// Frees what [`Evaluator::evaluate_config`] made.
    pub fn drop_config(&mut self, config: VId) {
        self.forget(config);
    }
}

impl UnknownValues<'_> {
    /// Returns the address of a vertex, and those of the values that it is a copy of.
    pub(super) fn standings(&mut self, v: VId) -> SmallVec<Standing, 2> {
        let mut found = SmallVec::new();
        let mut labels: SmallVec<Label, 8> = SmallVec::new();
        let mut next = Some(v);
        while let Some(at) = next {
            let copied = self.ev.vertices[at]
                .notes()
                .map(|notes| notes.copy_of.clone());
            let copies = copied.into_iter().flatten().map(|top| (top, true));
            let own = self
                .ev
                .view()
                .is_package_root(at)
                .then_some((AddressId::NONE, false));
            for (top, is_copy) in copies.chain(own) {
                let addresses = &mut self.ev.unknowns_mut().addresses;
                let address = addresses.below(top, labels.iter().rev().copied());
                found.push(Standing { address, is_copy });
            }
            labels.push(self.ev.vertices[at].label);
            next = self.ev.view().address_parent(at);
        }
        found
    }

    /// Marks a struct as a node and gives it its answer, if the field that it gets is the kind.
    #[inline]
    pub(crate) fn note_field(&mut self, v: VId, field: VId, c: &Conjunct) {
        if self.ev.kind_label() == Some(self.ev.label(field)) {
            self.note_node(v, field, c);
        }
    }

    fn note_node(&mut self, v: VId, field: VId, c: &Conjunct) {
        let rules = &self.ev.unknowns().rules;
        let kind = match self.ev.program.expr(self.ev.program.conjunct_expr(c)) {
            Expr::Val(Val {
                data: Data::Str(kind),
                ..
            }) => Some(kind),
            _ => None,
        };
        let is_plain = kind.is_some_and(|kind| rules.kinds_without_answer.contains(&kind));
        if is_plain || self.ev.vertices[field].arc != ArcType::Member {
            return;
        }
        let result = rules.results.iter().find(|(of, _)| Some(*of) == kind);
        let result = result.map_or(Label::NONE, |(_, label)| *label);
        for Standing { address, is_copy } in self.standings(v) {
            let entry = &mut self.ev.unknowns_mut().addresses.table[address.i()];
            entry.result = result;
            entry.is_node |= !is_copy;
            let (answer, version) = (entry.answer, entry.version);
            let notes = self.ev.vertices[v].notes_mut();
            let is_noted = notes.nodes.iter().any(|note| note.address == address);
            if is_noted || notes.config_of == Some(address) {
                continue;
            }
            notes.nodes.push(NodeNote {
                address,
                attribute: Label::NONE,
                version,
                is_answered: answer.is_some(),
                is_copy,
            });
            if answer.is_some() {
                let mut conjunct = Conjunct::new(answer, EnvId::NONE);
                conjunct.info.place =
                    self.ev
                        .frames
                        .add_place(PlaceId::NONE, answer, Turn::Alternative(u32::MAX));
                self.ev.put_off(v, Job::Answer, conjunct);
            }
        }
    }

    /// Gives a trial what its owner has from outside.
    pub(crate) fn note_trial(&mut self, trial: VId, owner: VId) {
        let Some(notes) = self.ev.vertices[owner].notes() else {
            return;
        };
        let writes = notes
            .writes
            .iter()
            .filter(|write| write.is_inherited)
            .copied()
            .collect();
        let copy_of = notes.copy_of.clone();
        *self.ev.vertices[trial].notes_mut() = Notes {
            writes,
            copy_of,
            config_of: notes.config_of,
            ..Notes::default()
        };
    }

    /// Returns true if a note is of a node that has not answered. A node that is built from plain
    /// data has a note with the address of that data too, from where no answer comes.
    pub(super) fn waits_for_answer(&mut self, note: NodeNote) -> bool {
        let is_node = |ev: &Evaluator| ev.unknowns().addresses.table[note.address.i()].is_node;
        if !note.is_answered && !is_node(self.ev) {
            self.evaluate_fields_at(note.address);
        }
        !note.is_answered && is_node(self.ev)
    }

    /// Evaluates the value at an address until its fields are known.
    fn evaluate_fields_at(&mut self, address: AddressId) {
        let mut v = self.ev.unknowns().root;
        for label in self.ev.address_path(address) {
            let Some(field) = self.ev.vertices.field(self.ev.chosen(v), label) else {
                return;
            };
            v = field;
            self.ev.head(v);
        }
    }
}

impl View<'_> {
    pub(super) fn answer_version(&self, node: AddressId) -> u32 {
        self.ev.unknowns().addresses.table[node.i()].version
    }

    /// Returns the parent of a vertex if the vertex is a regular field or an element of it.
    fn regular_parent(&self, v: VId) -> Option<VId> {
        let x = &self.ev.vertices[v];
        (x.parent.is_some() && x.label.is_regular()).then_some(x.parent)
    }

    /// Returns true if a struct has the field that makes it a node.
    pub(super) fn has_kind_field(&self, v: VId) -> bool {
        let field = self.ev.vertices.field(v, self.ev.unknowns().rules.kind);
        field.is_some_and(|field| self.ev.vertices[field].arc == ArcType::Member)
    }

    /// Returns the parent of a vertex if addresses go on from there; they end at nodes.
    fn address_parent(&self, v: VId) -> Option<VId> {
        self.regular_parent(v).filter(|p| !self.has_kind_field(*p))
    }

    fn is_package_root(&self, v: VId) -> bool {
        let root = self.ev.unknowns().root;
        v == root || self.ev.vertices[v].owner == root
    }

    /// Returns true if a vertex stands where a node would be found.
    pub(super) fn has_address(&self, v: VId) -> bool {
        let top = std::iter::successors(Some(v), |v| self.address_parent(*v)).last();
        top.is_some_and(|top| self.is_package_root(top))
    }

    /// Returns the nodes that a vertex is in, each with the attribute that leads to the vertex.
    pub(super) fn enclosing_nodes(&self, v: VId) -> SmallVec<NodeNote, 2> {
        let mut found = SmallVec::new();
        let (mut next, mut attribute) = (Some(v), Label::NONE);
        while let Some(at) = next {
            for note in self.ev.vertices[at]
                .notes()
                .map_or(&[][..], |notes| &notes.nodes)
            {
                if note.attribute != Label::NONE {
                    found.push(*note);
                } else if !self.is_meta_field(attribute) {
                    found.push(NodeNote { attribute, ..*note });
                }
            }
            attribute = self.ev.vertices[at].label;
            next = self.regular_parent(at);
        }
        found
    }

    pub(super) fn is_meta_field(&self, label: Label) -> bool {
        self.ev.unknowns().rules.meta_fields.contains(&label)
    }
}
