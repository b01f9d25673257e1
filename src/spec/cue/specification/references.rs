//! Lists the references between nodes, for Terraform's JSON form of a plan.

use super::Specification;
use crate::cue::graph::{Hit, References};
use pravo_cue::eval::label::Label;
use pravo_model::Address;
pub use pravo_model::path::Reference;
use rustc_hash::FxHashSet;

impl Specification {
    /// Returns the references in a node's configuration to other resources and data sources.
    pub fn references(&mut self, address: &Address) -> Vec<Reference> {
        let Ok(number) = self.number(address) else {
            return Vec::new();
        };
        if let Some(node) = self.called_node(address) {
            return self
                .calls
                .references(node, &self.links[number].dependencies);
        }

        let top = self.links[number].path.clone();

        let mut found = Vec::new();
        let mut open = self.view.fields(&top);
        open.retain(|path| !self.view.label(path[top.len()]).starts_with('$'));
        while let Some(path) = open.pop() {
            let below = self.view.fields(&path);
            if !below.is_empty() {
                open.extend(below);
                continue;
            }
            for hit in self.other_nodes_read(number, &path) {
                let attribute = self.view.attribute_of(&hit).first();
                found.push(Reference {
                    from: self.view.attribute_path(&path[top.len()..]),
                    to: self.nodes[hit.node].address.clone(),
                    attribute: attribute.map(|label| self.view.label(*label)),
                });
            }
        }
        found
    }

    /// Returns what a part of a node reads of other nodes, also through its own attributes and
    /// through function calls.
    fn other_nodes_read(&mut self, number: usize, path: &[Label]) -> Vec<Hit<Label>> {
        let mut found = Vec::new();
        let mut seen = FxHashSet::default();
        let mut open = vec![path.to_vec()];
        while let Some(path) = open.pop() {
            // A part of a value that is taken from elsewhere as a whole has no reference of its
            // own.
            let mut inherited = self.view.inherited(&path, 0);
            inherited.retain(|reference| self.view.vertex(&reference.path).is_some());
            let mut hits = self.graph.sources(&path, &mut self.view);
            hits.extend(self.graph.sources_of(inherited, &mut self.view));
            hits.retain(|hit| !hit.by_provider && seen.insert(hit.clone()));

            for hit in hits {
                if self.is_call(hit.node) {
                    open.push(self.links[hit.node].path.clone());
                } else if hit.node != number && hit.node < self.nodes.len() {
                    found.push(hit);
                } else if hit.node == number && !hit.rest.is_empty() {
                    open.push(self.path_of_hit(&hit));
                }
            }
        }
        found
    }
}
