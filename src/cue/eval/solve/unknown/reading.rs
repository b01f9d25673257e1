//! Decides when a read gives an unknown. A read can be of a value, of an absent field, of the set
//! of fields, or of everything in a value.
//!
//! Each function returns an unknown or no error. The parameter `own` is the node whose
//! configuration is read: what it leaves open is not unknown to itself.

use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use super::{AddressId, Cause, UnknownValues};
use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::notes::NodeNote;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Item, VId};
use crate::eval::view::View;

/// The degree to which the source has decided a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Openness {
    /// A scalar, a struct, a closed list or an error.
    Decided,
    /// A default or an open list: it counts as written unless something more comes.
    Default,
    /// A type, a bound or a choice without a default.
    Open,
}

/// The fields that may still be added to a struct.
#[derive(Clone, Debug, Default)]
pub struct FieldsToCome {
    /// Fields with a fixed label, each with what it waits for.
    pub named: Vec<(Label, ErrId)>,
    /// The unknown that fields with any other name wait for.
    pub any: Option<ErrId>,
}

impl Evaluator {
    /// Returns the unknown that the text of a vertex meets, not counting the answers of the nodes
    /// that it is in.
    pub fn noted_unknown(&self, v: VId) -> Option<ErrId> {
        let v = self.deref(v);
        let notes = self.vertices[v]
            .notes()
            .filter(|notes| notes.may_change())?;
        if notes.value.is_some() {
            return Some(notes.value);
        }
        let write = self.view().pending_writes(v).next()?;
        (self.view().openness(v) != Openness::Decided).then_some(write.unknown)
    }

    /// Returns the unknown that a vertex reads as, without looking at its fields. An error that the
    /// vertex has as its value does not count.
    pub fn unknown_value(&mut self, v: VId, own: Option<AddressId>) -> Option<ErrId> {
        self.unknowns.as_ref()?;
        let v = self.deref(v);
        let x = &self.vertices[v];
        if x.notes().is_none() && x.base.is_atom() {
            return None;
        }
        let found = match self.noted_unknown(v) {
            Some(noted) if self.vertices[v].notes().is_some_and(|n| n.value == noted) => {
                Some(noted)
            }
            Some(_) => {
                let unknowns = self.view().pending_writes(v).map(|w| w.unknown).collect();
                self.unknown_values().join_unknowns(unknowns)
            }
            None => self
                .unknown_values()
                .open_attribute(v, own)
                .or_else(|| self.unknown_values().open_tag(v)),
        };
        self.refresher().seen_at(v, found)
    }

    /// Returns the unknown of a field that a struct does not have, if it may still come.
    pub fn unknown_field(&mut self, v: VId, label: Label, own: Option<AddressId>) -> Option<ErrId> {
        self.unknowns.as_ref()?;
        let v = self.deref(v);
        let writes = self
            .view()
            .pending_writes(v)
            .filter(|w| self.view().may_add(*w, label));
        let unknowns = writes.map(|write| write.unknown).collect();
        let found = self
            .unknown_values()
            .join_unknowns(unknowns)
            .or_else(|| self.unknown_value(v, own))
            .or_else(|| {
                let field = self
                    .vertices
                    .field(v, label)
                    .filter(|f| self.unknown_values().awaits_answer(*f))?;
                let node = *self.unknown_values().unanswered_nodes(v, own).first()?;
                let attribute = self.vertices[field].label;
                Some(self.unknown_values().unknown_attribute(node, attribute))
            });
        self.refresher().seen_at(v, found)
    }

    /// Returns the hidden fields that an undecided comprehension may add to a struct.
    pub fn hidden_fields_to_come(&self, v: VId) -> Vec<Label> {
        let pending = self.view().pending_writes(self.deref(v));
        let writes = pending.filter_map(|write| self.shapes.get(write.writes));
        let labels = writes.flat_map(|it| it.fields.keys().copied());
        labels
            .filter(|it| it.is_hidden() && !it.is_definition())
            .collect()
    }

    /// Returns the regular fields that may still be added to a struct.
    pub fn fields_to_come(&mut self, v: VId, own: Option<AddressId>) -> FieldsToCome {
        let mut to_come = FieldsToCome::default();
        let v = self.deref(v);
        if !self.expects_answers() || self.node(v).is_list() {
            return to_come;
        }
        let mut any = Vec::new();
        for write in self.view().pending_writes(v).collect::<Vec<_>>() {
            self.refresher().seen_at(v, Some(write.unknown));
            match self.unknown_values().added_fields(v, write) {
                Some(labels) => (to_come.named).extend(labels.iter().map(|l| (*l, write.unknown))),
                None => any.push(write.unknown),
            }
        }
        to_come.any = self.unknown_values().join_unknowns(any);
        if let Some(node) = self
            .unknown_values()
            .unanswered_nodes(v, own)
            .first()
            .copied()
        {
            for field in self.vertices[v].arcs.clone() {
                if self.unknown_values().awaits_answer(field) {
                    let label = self.vertices[field].label;
                    let unknown = self.unknown_values().unknown_attribute(node, label);
                    self.refresher().seen_at(v, Some(unknown));
                    to_come.named.push((label, unknown));
                }
            }
        }
        to_come
    }

    /// Returns the unknown that a vertex has as its value, also while it is being evaluated.
    pub fn stored_unknown(&mut self, v: VId) -> Option<ErrId> {
        let v = self.deref(v);
        let errors = [self.vertices.error(v), self.so_far(v).error];
        let found = errors.into_iter().find(|e| self.is_unknown(*e));
        self.refresher().seen_at(v, found)
    }

    /// Returns an unknown for all that is unknown in the data of a value, at any depth. The meta
    /// fields of nodes are left out.
    pub fn unknown_data(&mut self, v: VId, own: Option<AddressId>) -> Option<ErrId> {
        self.unknown_values().unknown_data_inner(v, own)
    }
}

impl UnknownValues<'_> {
    /// Returns the unknown of a value that is left open in a node which has not answered.
    fn open_attribute(&mut self, v: VId, own: Option<AddressId>) -> Option<ErrId> {
        let openness = self.ev.view().openness(v);
        let nodes = self.unanswered_nodes(v, own);
        let is_open = |node: &NodeNote| {
            let result = self.ev.unknowns().addresses.result(node.address);
            // In a copy the default may be that of the reader, and the answer wins over it.
            openness == Openness::Open
                || openness == Openness::Default && node.is_copy
                || result != Label::NONE && result == node.attribute
        };
        let node = nodes.into_iter().find(is_open)?;
        Some(self.unknown_attribute(node, Label::NONE))
    }

    /// Returns the nodes that a vertex is in and that have no answer yet.
    pub(super) fn unanswered_nodes(
        &mut self,
        v: VId,
        own: Option<AddressId>,
    ) -> SmallVec<NodeNote, 2> {
        let mut nodes = self.ev.view().enclosing_nodes(v);
        nodes.retain(|node| Some(node.address) != own && self.waits_for_answer(*node));
        nodes
    }

    /// Returns the unknown of the attribute that a note names, or of `field` if it names none.
    pub(super) fn unknown_attribute(&mut self, node: NodeNote, field: Label) -> ErrId {
        let is_whole = node.attribute == Label::NONE;
        self.unknown(Cause::Attribute {
            node: node.address,
            attribute: if is_whole { field } else { node.attribute },
            version: node.version,
        })
    }

    /// Returns true if one of the declarations of a field makes it a tag.
    pub(super) fn is_tag(&self, v: VId) -> bool {
        let tags = &self.ev.unknowns().tags;
        let mut items = self.ev.vertices[v].conjuncts.iter().map(|c| c.item);
        !tags.is_empty() && items.any(|item| matches!(item, Item::Decl(d) if tags.contains(&d)))
    }

    /// Returns the unknown of a tag that was not given and has no default. In a node it is an
    /// attribute that is left to the provider.
    fn open_tag(&mut self, v: VId) -> Option<ErrId> {
        if self.ev.view().openness(v) != Openness::Open || !self.is_tag(v) {
            return None;
        }
        let mut above = std::iter::successors(self.ev.parent(v), |v| self.ev.parent(*v));
        if self.ev.label(v).is_regular() && above.any(|v| self.ev.view().has_kind_field(v)) {
            return None;
        }
        let address = self.ev.address(&self.ev.path(v));
        Some(self.unknown(Cause::Tag(address)))
    }

    /// Returns true if a field is declared and absent, so that an answer may give it.
    fn awaits_answer(&self, field: VId) -> bool {
        let x = &self.ev.vertices[field];
        matches!(x.arc, ArcType::Optional | ArcType::Required)
            && x.label.is_regular()
            && !self.ev.view().is_meta_field(x.label)
    }

    /// Returns the unknown of the set of fields of a struct or of the length of a list.
    pub(crate) fn unknown_shape(&mut self, v: VId, own: Option<AddressId>) -> Option<ErrId> {
        self.ev.unknowns.as_ref()?;
        self.ev.unknown_value(v, own).or_else(|| {
            let FieldsToCome { named, any } = self.ev.fields_to_come(v, own);
            let named = named.into_iter().map(|(_, unknown)| unknown);
            self.join_unknowns(named.chain(any).collect())
        })
    }

    pub(crate) fn unknown_data_inner(&mut self, v: VId, own: Option<AddressId>) -> Option<ErrId> {
        if !self.ev.expects_answers() {
            return None;
        }
        let (mut found, mut seen, mut stack) = (Vec::new(), FxHashSet::default(), vec![v]);
        while let Some(v) = stack.pop() {
            self.ev.finish(v);
            self.ev.refresher().note_read(v);
            let target = self.ev.deref(v);
            if target != v && !seen.insert(target) {
                continue;
            }
            found.extend(self.ev.stored_unknown(target));
            found.extend(self.unknown_shape(target, own));
            if let Data::Disj(d) = self.ev.vertices[target].base.data
                && let [Val { data, .. }] = self.defaults_of(d)
                && let Data::Vertex(default) = *data
            {
                stack.push(default);
            }
            let is_data = |field: &VId| {
                let x = &self.ev.vertices[*field];
                x.arc == ArcType::Member
                    && x.label.is_regular()
                    && !self.ev.view().is_meta_field(x.label)
            };
            stack.extend(
                self.ev.vertices[target]
                    .arcs
                    .iter()
                    .rev()
                    .copied()
                    .filter(is_data),
            );
        }
        self.join_unknowns(found)
    }

    fn defaults_of(&self, d: crate::eval::model::value::DisjId) -> &[Val] {
        let choice = self.ev.disjunction(d);
        &choice.values[..choice.defaults]
    }

    /// Returns the unknowns in a value that could still turn it into an error, as far as it is
    /// evaluated. They decide whether an alternative fits and whether a test holds.
    pub(super) fn unknown_constraints(&mut self, v: VId) -> Vec<ErrId> {
        let (mut found, mut seen, mut stack) = (Vec::new(), FxHashSet::default(), vec![v]);
        while let Some(v) = stack.pop() {
            self.ev.refresher().note_read(v);
            let x = &self.ev.vertices[v];
            let target = self.ev.deref(v);
            // Such a field only names a value, which is checked where it stands.
            let is_alias = x.is_shared() && x.parent.is_some() && !x.label.is_regular();
            if is_alias || target != v && !seen.insert(target) {
                continue;
            }
            let before = found.len();
            found.extend(self.ev.stored_unknown(target));
            if let Some(notes) = self.ev.vertices[target].notes() {
                found.extend([notes.value, notes.check].iter().filter(|e| e.is_some()));
                found.extend(
                    self.ev
                        .view()
                        .pending_writes(target)
                        .map(|write| write.unknown),
                );
                let copies = notes.nodes.clone().into_iter();
                for node in copies.filter(|node| node.is_copy) {
                    if self.waits_for_answer(node) {
                        found.push(self.unknown_attribute(node, Label::NONE));
                    }
                }
            }
            for unknown in &found[before..] {
                self.ev.refresher().seen_at(target, Some(*unknown));
            }
            let counts = |field: &VId| {
                let x = &self.ev.vertices[*field];
                x.arc <= ArcType::Required && !self.ev.view().is_meta_field(x.label)
            };
            stack.extend(self.ev.vertices[target].arcs.iter().copied().filter(counts));
        }
        found
    }

    pub(super) fn join_unknowns(&mut self, mut unknowns: Vec<ErrId>) -> Option<ErrId> {
        unknowns.dedup();
        match unknowns[..] {
            [] => None,
            [one] => Some(one),
            _ => Some(self.ev.combine_many(&unknowns)),
        }
    }
}

impl View<'_> {
    fn openness(&self, v: VId) -> Openness {
        let x = &self.ev.vertices[v];
        match x.base.data {
            Data::Disj(d) if self.ev.disjunction(d).defaults == 1 => Openness::Default,
            Data::List(true) => Openness::Default,
            Data::Kind(_) | Data::Bound(_) | Data::Conj(_) | Data::Validator(_) | Data::Disj(_) => {
                Openness::Open
            }
            _ => Openness::Decided,
        }
    }
}
