//! Computes the outcome that a planned node sends to its dependents.

use super::{EvalState, PublishedValue};
use pravo_model::{Attribute, AttributeKind, Type};
use pravo_plan::decide::differing;
use pravo_plan::propagation::NodeOutcome;
use pravo_spec::NodeView;

impl EvalState {
    /// Publishes the values of a node, and returns the changes that its dependents may see.
    /// `reached` is true if something that the node reads has changed.
    pub(crate) fn publish(
        &mut self,
        index: usize,
        published: PublishedValue,
        reached: bool,
    ) -> NodeOutcome {
        let outcome = self.outcome(index, &published, reached);
        self.note_refreshed(index, &published);
        self.enter(index, published);
        outcome
    }

    fn outcome(&self, index: usize, published: &PublishedValue, reached: bool) -> NodeOutcome {
        let reached = reached && self.graph.dependents_see(index) == NodeView::Text;
        let attributes = match published {
            PublishedValue::Failed => return NodeOutcome::Failed,
            PublishedValue::Held => return NodeOutcome::New,
            PublishedValue::Same if !reached => return NodeOutcome::Same,
            PublishedValue::Same => Vec::new(),
            PublishedValue::Planned { object, .. } => match self.recorded(index) {
                Ok(Some(recorded)) => differing(&recorded, object),
                Ok(None) | Err(_) => return NodeOutcome::New,
            },
        };
        let uncertain = if reached {
            self.rewritten(index, self.nodes[index].as_recorded)
                .collect()
        } else {
            Vec::new()
        };
        NodeOutcome::Changed {
            attributes,
            uncertain,
        }
    }

    /// Returns the attributes whose expressions may have changed although the object has not.
    /// Dependents see the expression's value, because the object only fills in what the
    /// specification leaves open.
    pub(super) fn rewritten(
        &self,
        index: usize,
        has_same_hash: bool,
    ) -> impl Iterator<Item = String> {
        let node = &self.graph.nodes[index];
        let is_hashed = has_same_hash && node.ignored.is_empty();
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
