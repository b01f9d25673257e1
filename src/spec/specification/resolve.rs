//! Finds the nodes again once the nodes that open containers wait for have values.

use super::{Recorded, Specification};
use crate::SpecErrors;
use pravo_state::Address;
use std::collections::HashSet;

/// The number of rounds that answer only the nodes that containers wait for. Later rounds answer
/// all nodes, because a container may name the many nodes that it waits for one at a time.
pub const NARROW_ROUNDS: usize = 3;

impl Specification {
    /// Decides the open containers by recorded values: fills in the nodes that they wait for, with
    /// all their dependencies, and finds the nodes again, until nothing new is waited for.
    ///
    /// # Errors
    /// Fails if the specification is wrong with these values in place.
    pub fn resolve_containers(mut self, recorded: &mut Recorded<'_>) -> Result<Self, SpecErrors> {
        let mut asked = HashSet::new();
        for round in 0.. {
            let mut wanted = self.waited_for();
            wanted.retain(|number| !asked.contains(&self.nodes[*number].address));
            if round >= NARROW_ROUNDS && !wanted.is_empty() {
                wanted = self.not_held(0..self.nodes.len());
            }
            let mut has_filled = false;
            for number in wanted {
                let address = self.nodes[number].address.clone();
                if asked.insert(address.clone())
                    && let Some((schema, data)) = recorded(&address)
                {
                    has_filled = true;
                    if self.fill(&address, &schema, &data).is_err() {
                        // Values that the text no longer allows decide nothing.
                        self.empty(&address);
                    }
                }
            }
            if !has_filled {
                break;
            }
            self = self.discover_again()?;
        }
        Ok(self)
    }

    /// Like [`Specification::resolve_containers`], but fills in the recorded values of all nodes.
    /// It does so in dependency order, so that a value which the source now computes is not
    /// mistaken for open and overwritten with its old value.
    ///
    /// # Errors
    /// See [`Specification::resolve_containers`] and [`Specification::fill`].
    pub fn fill_all(self, recorded: &mut Recorded<'_>) -> Result<Self, SpecErrors> {
        let mut this = self.resolve_containers(recorded)?;
        for number in this.in_order() {
            let address = this.nodes[number].address.clone();
            if let Some((schema, data)) = recorded(&address) {
                this.fill(&address, &schema, &data)?;
            }
        }
        Ok(this)
    }

    /// Returns the nodes that open containers wait for, each after its dependencies.
    fn waited_for(&self) -> Vec<usize> {
        let waited = self.open.iter().flat_map(|open| &open.waits_for);
        self.not_held(waited.filter_map(|node| self.numbers.get(node).copied()))
    }

    /// Returns these nodes with their dependencies, in order, except for those that read an open
    /// container directly or through others.
    fn not_held(&self, nodes: impl Iterator<Item = usize>) -> Vec<usize> {
        let mut held: HashSet<&Address> = self.open.iter().flat_map(|o| &o.readers).collect();
        let mut order = self.with_dependencies(nodes);
        order.retain(|number| {
            let (address, links) = (&self.nodes[*number].address, &self.links[*number]);
            if links.dependencies.iter().any(|node| held.contains(node)) {
                held.insert(address);
            }
            !held.contains(address)
        });
        order
    }

    /// Returns the numbers of all nodes, each after those that it depends on.
    pub(super) fn in_order(&self) -> Vec<usize> {
        self.with_dependencies(0..self.nodes.len())
    }

    /// Returns these nodes and their transitive dependencies, each after those that it depends on.
    fn with_dependencies(&self, nodes: impl Iterator<Item = usize>) -> Vec<usize> {
        let mut order = Vec::new();
        let mut seen = vec![false; self.nodes.len()];
        for first in nodes {
            let mut stack = vec![(first, false)];
            while let Some((number, done)) = stack.pop() {
                if done {
                    order.push(number);
                    continue;
                }
                if std::mem::replace(&mut seen[number], true) {
                    continue;
                }
                stack.push((number, true));
                let on = self.links[number].dependencies.iter();
                stack.extend(on.filter_map(|a| Some((*self.numbers.get(a)?, false))));
            }
        }
        order
    }

    /// Finds the nodes and the open containers again, with all values that are filled in.
    ///
    /// # Errors
    /// Fails if the specification is wrong with these values in place.
    pub fn discover_again(mut self) -> Result<Self, SpecErrors> {
        self.evaluate_with_secrets()?;
        let secrets = self.secrets.for_next_round();
        let mut found = Self::find(self.view, self.fingerprint, self.environment, self.answers)?;
        found.schemas = self.schemas;
        found.secrets = secrets;
        for links in &mut found.links {
            links.decides = found.view.is_answered(&links.path);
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
