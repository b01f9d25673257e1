//! Finds the nodes again once the nodes that open containers wait for have values.

use super::{Part, Recorded, Specification};
use crate::SpecErrors;
use crate::declarations::in_dependency_order;
use crate::rounds::{Rounds, fill_nodes};

impl Specification {
    /// Like [`crate::resolve_containers`].
    ///
    /// # Errors
    /// Fails if the specification is wrong with these values in place.
    pub fn resolve_containers(mut self, recorded: &mut Recorded<'_>) -> Result<Self, SpecErrors> {
        let mut rounds = Rounds::default();
        while rounds.fill_next(&mut self, recorded) {
            self = self.discover_again()?;
        }
        Ok(self)
    }

    /// Like [`Specification::resolve_containers`], but fills in the recorded values of all nodes.
    ///
    /// # Errors
    /// See [`Specification::resolve_containers`] and [`Specification::fill`].
    pub fn fill_all(self, recorded: &mut Recorded<'_>) -> Result<Self, SpecErrors> {
        let mut this = self.resolve_containers(recorded)?;
        fill_nodes(&mut this, recorded)?;
        Ok(this)
    }

    /// Returns the numbers of all nodes, each after those that it depends on.
    pub(super) fn in_order(&self) -> Vec<usize> {
        in_dependency_order(self.nodes.len(), 0..self.nodes.len(), |number| {
            let dependencies = self.links[number].dependencies.iter();
            dependencies.filter_map(|address| self.numbers.get(address).copied())
        })
    }

    /// Finds the nodes and the open containers again, with all values that are filled in.
    ///
    /// # Errors
    /// Fails if the specification is wrong with these values in place.
    pub fn discover_again(mut self) -> Result<Self, SpecErrors> {
        self.advance_calls()?;
        self.discover_once()?.settle()
    }

    pub(super) fn discover_once(mut self) -> Result<Self, SpecErrors> {
        self.evaluate_with_secrets()?;
        let secrets = self.secrets.for_next_round();
        let mut found = Self::find(
            self.view,
            self.fingerprint,
            self.environment,
            self.answers,
            self.calls,
        )?;
        found.schemas = self.schemas;
        found.secrets = secrets;
        for links in &mut found.links {
            links.decides = match links.part.and_then(Part::as_node) {
                Some(node) => found.calls.has_object(node),
                None => found.view.is_answered(&links.path),
            };
        }
        Ok(found)
    }

    /// Removes the values of all nodes, except those that decided which nodes exist.
    ///
    /// A value that replaces a different known one costs an evaluation of the whole package. So
    /// call this before many nodes get other values, as between a plan and its apply.
    pub fn forget_values(&mut self) {
        for number in 0..self.nodes.len() {
            if !self.links[number].decides {
                self.empty(&self.nodes[number].address.clone());
            }
        }
    }
}
