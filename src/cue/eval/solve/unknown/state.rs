//! The parts of an answer that the type of a node does not hold.
//!
//! The whole answer stands in a hidden field, so that no loop, builtin or export sees it. Only a
//! lookup of the optional field [`NodeRules::state`](super::NodeRules::state) leads there.

use super::{AddressId, UnknownValues};
use crate::eval::Evaluator;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::Decl;
use crate::eval::model::vertex::{Item, VId};
use crate::eval::view::View;

impl Evaluator {
    /// Returns the label of the hidden field that holds the whole answer of a node. Each node has
    /// its own, because a node that copies another gets both answers.
    pub fn state_label(&mut self, node: AddressId) -> Label {
        self.identifier_label("_state", &format!("${}", node.i()))
    }
}

impl UnknownValues<'_> {
    /// Returns the whole answer of a node, if that is what a label asks for.
    pub(crate) fn state_field(&mut self, v: VId, label: Label) -> Option<VId> {
        if !self.ev.expects_answers() {
            if !self.ev.partial || label != self.ev.string_label("$state") {
                return None;
            }
            // Where answers are written in as data, all nodes use the label of the root.
            let hidden = self.ev.state_label(AddressId::NONE);
            return self.ev.vertices.field(v, hidden);
        }
        if self.ev.unknowns().rules.state != label {
            return None;
        }
        let nodes = self.ev.vertices[v].notes()?.nodes.iter();
        let nodes = nodes.filter(|node| node.attribute == Label::NONE);
        let node = nodes.min_by_key(|node| node.is_copy)?.address;
        let hidden = self.ev.state_label(node);
        self.ev.vertices.field(v, hidden)
    }
}

impl View<'_> {
    /// Returns true if an answer gave a value to an optional field of a node's type. A closed
    /// definition of the user's restricts what is written there, not what the provider returns.
    pub(crate) fn is_answered_attribute(&self, field: VId) -> bool {
        if !self.ev.partial {
            return false;
        }
        let (mut is_answered, mut is_declared) = (false, false);
        for conjunct in &self.ev.vertices[field].conjuncts {
            let Item::Decl(d) = conjunct.item else {
                continue;
            };
            match self.ev.program.decl(d) {
                Decl::Field {
                    arc: ArcType::Optional,
                    ..
                } => is_declared = true,
                _ => is_answered |= self.ev.program.decl_origin(d).is_none(),
            }
        }
        // An evaluation that expects no answers has them written in as data, and notes no nodes.
        let is_in_answered_node = || {
            !self.ev.expects_answers() || self.enclosing_nodes(field).iter().any(|n| n.is_answered)
        };
        is_answered && is_declared && is_in_answered_node()
    }
}
