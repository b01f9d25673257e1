//! Finds whether and where an attribute is written in the source.

use super::Specification;
use crate::Position;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::value::Data;
use pravo_model::{Address, AttributePath, PathStep};

impl Specification {
    /// Returns true if a node is declared, and certainly leaves an attribute to its provider.
    pub fn leaves_unset(&mut self, address: &Address, attribute: &str) -> bool {
        let number = self.number(address).ok();
        let node = number.and_then(|number| self.view.vertex(&self.links[number].path));
        let Some(node) = node.and_then(|node| self.view.composite(node)) else {
            return false;
        };
        let label = self.view.ev.string_label(attribute);
        let ev = &self.view.ev;
        let is_only_declared = |field| {
            let is_type = matches!(ev.base(ev.deref(field)).data, Data::Kind(_) | Data::Disj(_));
            ev.arc_type(field) == ArcType::Optional
                || is_type && self.view.position(field).is_none()
        };
        ev.field(node, label).is_none_or(is_only_declared) && !ev.may_get_field(node, label)
    }

    /// Returns the source position of a node's attribute: that of the deepest step of its path that
    /// is written, or else that of the node.
    pub fn position_of(&mut self, address: &Address, path: &AttributePath) -> Option<Position> {
        if let Some(node) = self.called_node(address) {
            return Some(self.calls.position_of(node, path));
        }
        let number = self.number(address).ok()?;
        let mut position = self.position(number).cloned();
        let mut at = self.view.vertex(&self.links[number].path)?;
        for step in &path.0 {
            let label = match step {
                PathStep::Attribute(name) | PathStep::Key(name) => self.view.ev.string_label(name),
                PathStep::Index(index) => Label::index_of(*index),
            };
            let inner = self.view.composite(at);
            let Some(next) = inner.and_then(|inner| self.view.ev.field(inner, label)) else {
                break;
            };
            position = self.view.position(next).or(position);
            at = next;
        }
        position
    }
}
