//! Finds the source position of an attribute, for diagnostics.

use super::Specification;
use crate::Position;
use pravo_cue::eval::label::Label;
use pravo_state::{Address, AttributePath, PathStep};

impl Specification {
    /// Returns the source position of a node's attribute: that of the deepest step of its path that
    /// is written, or else that of the node.
    pub fn position_of(&mut self, address: &Address, path: &AttributePath) -> Option<Position> {
        let number = self.number(address).ok()?;
        let mut place = self.position(number).cloned();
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
            place = self.view.position(next).or(place);
            at = next;
        }
        place
    }
}
