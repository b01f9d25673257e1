//! Lists the variables of the root that reach one node.

use super::Evaluation;
use crate::configuration::ROOT;
use crate::module::names::Item;
use std::collections::BTreeSet;

impl Evaluation {
    /// Returns the names of the root's variables that a node reads through no other node.
    pub fn variables_of(&self, node: usize) -> BTreeSet<&str> {
        let node = &self.tree.nodes[node];
        let reader = self.symbol(node.instance, Item::Resource(node.resource));

        let variables = &self.configuration().text(ROOT).variables;
        let sources = self.program.graph.sources(self.configuration(), reader);
        let of_root = sources.into_iter().filter(|it| it.module == ROOT);
        of_root
            .filter_map(|it| match it.item {
                Item::Variable(index) => Some(variables[index].name.as_str()),
                _ => None,
            })
            .collect()
    }
}
