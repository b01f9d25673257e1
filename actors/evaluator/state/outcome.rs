//! Computes the outcome that a planned node sends to its dependents.

use super::{EvalState, Settled};
use pravo_plan::decide::differing;
use pravo_plan::propagation::Outcome;
use pravo_state::{Attribute, AttributeKind, Type};

impl EvalState {
    /// Publishes the values of a node, and returns the changes that its dependents may see.
    /// `reached` is true if something that the node reads has changed.
    pub(crate) fn settle(&mut self, place: usize, settled: Settled, reached: bool) -> Outcome {
        let outcome = self.outcome(place, &settled, reached);
        self.enter(place, settled);
        outcome
    }

    fn outcome(&self, place: usize, settled: &Settled, reached: bool) -> Outcome {
        let attributes = match settled {
            Settled::Failed => return Outcome::Failed,
            Settled::Held => return Outcome::New,
            Settled::Same if !reached => return Outcome::Same,
            Settled::Same => Vec::new(),
            Settled::Planned { object, .. } => match self.recorded(place) {
                Ok(Some(recorded)) => differing(&recorded, object),
                Ok(None) | Err(_) => return Outcome::New,
            },
        };
        let uncertain = if reached {
            self.rewritten(place).collect()
        } else {
            Vec::new()
        };
        Outcome::Changed {
            attributes,
            uncertain,
        }
    }

    /// Returns the attributes whose expressions may have changed although the object has not.
    /// Dependents see the expression's value, because the object only fills in what the
    /// specification leaves open.
    fn rewritten(&self, place: usize) -> impl Iterator<Item = String> {
        let node = &self.estate.nodes[place];
        let is_hashed = self.nodes[place].as_recorded && node.ignored.is_empty();
        // The hash covers neither the order of a set nor write-only values.
        let is_same = move |attribute: &Attribute| {
            let plain = matches!(
                attribute.kind,
                AttributeKind::Value(Type::String | Type::Number | Type::Bool)
            );
            attribute.is_only_computed() || is_hashed && plain && !attribute.write_only
        };
        let block = &node.typed.schema.block;
        let attributes = block.attributes.iter().filter(move |a| !is_same(a));
        attributes
            .map(|a| &a.name)
            .chain(block.blocks.iter().map(|b| &b.name))
            .cloned()
    }
}
