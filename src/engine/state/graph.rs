//! The recorded dependencies between resources.

use super::{State, no_record};
use crate::error::Error;
use pravo_draw::{Graph, MAX_EDGES, MAX_NODES, Node, TooLarge};
use pravo_model::{Address, Groups, Spelling};
use pravo_render::text::quote;
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};

/// The second line of a dependency whose record was removed.
const NOT_RECORDED: &str = "(not recorded)";

/// Recorded resources, and the dependencies between them.
pub struct ResourceGraph {
    graph: Graph,
    spelling: Spelling,
}

impl State {
    /// Returns the graph of all records, or its part around the records at or below an address.
    ///
    /// # Errors
    /// Fails if there is no record at or below that address.
    pub fn graph(&self, around: Option<&Address>) -> Result<ResourceGraph, Error> {
        let spelling = self.context.spelling();
        let graph = recorded_graph(&self.read_records()?, around, &spelling)?;
        Ok(ResourceGraph { graph, spelling })
    }

    /// Returns the transitive dependents of a record.
    ///
    /// # Errors
    /// Fails if there is no such record.
    pub fn dependents(&self, start: &Address) -> Result<BTreeSet<Address>, Error> {
        let records = self.read_records()?;
        if !records.contains_key(start) {
            return Err(no_record(start, &self.context.spelling()));
        }
        let mut readers: BTreeMap<&Address, Vec<&Address>> = BTreeMap::new();
        for (from, to) in edges(&records) {
            readers.entry(to).or_default().push(from);
        }
        let mut found: BTreeSet<&Address> = BTreeSet::new();
        let mut open = vec![start];
        while let Some(address) = open.pop() {
            for reader in readers.get(address).into_iter().flatten() {
                if *reader != start && found.insert(reader) {
                    open.push(reader);
                }
            }
        }
        Ok(found
            .into_iter()
            .filter(|it| !it.is_group())
            .cloned()
            .collect())
    }
}

impl ResourceGraph {
    /// Returns the same graph with its addresses spelt in the language of the root.
    #[must_use]
    pub fn in_own_language(mut self) -> Self {
        for node in &mut self.graph.nodes {
            if let Ok(address) = Address::parse_dependency(&node.label) {
                node.label = self.spelling.of(&address);
            }
        }
        self
    }

    /// Returns true if the graph has no resource.
    pub fn is_empty(&self) -> bool {
        self.graph.nodes.is_empty()
    }

    /// Returns the edges, each as the addresses of a dependent and of its dependency.
    pub fn edges(&self) -> impl Iterator<Item = (&str, &str)> {
        let address = |index: usize| self.graph.nodes[index].label.as_str();
        self.graph
            .edges
            .iter()
            .map(move |&(from, to)| (address(from), address(to)))
    }

    /// Returns the graph in the language of Graphviz.
    pub fn to_dot(&self) -> String {
        let mut text = "digraph {\n".to_owned();
        for node in self
            .graph
            .nodes
            .iter()
            .filter(|it| it.detail != NOT_RECORDED)
        {
            text += &format!("\t{}\n", quote(&node.label));
        }
        for (from, to) in self.edges() {
            text += &format!("\t{} -> {}\n", quote(from), quote(to));
        }
        text + "}\n"
    }

    /// Returns the graph as a Mermaid diagram.
    pub fn to_mermaid(&self) -> String {
        self.graph.to_mermaid()
    }

    /// Draws the graph.
    ///
    /// # Errors
    /// Fails if it is too large for an image.
    pub fn to_svg(&self) -> Result<String, Error> {
        self.graph.to_svg().map_err(|TooLarge| {
            Error::failed(format!(
                "the graph has {} nodes and {} edges, and an image shows at most {MAX_NODES} and \
                 {MAX_EDGES}; give an address to draw a part, or use -format dot",
                self.graph.nodes.len(),
                self.graph.edges.len()
            ))
        })
    }
}

/// Returns each recorded edge as a dependent and its dependency. A group depends on its members.
pub(super) fn edges(records: &Records) -> Vec<(&Address, &Address)> {
    let mut edges = Vec::new();
    for (from, record) in records {
        edges.extend(record.dependencies.iter().map(|to| (from, to)));
    }

    for (group, members) in Groups::among(edges.iter().map(|(_, to)| *to)).members(records.keys()) {
        edges.extend(members.into_iter().map(|member| (group, member)));
    }
    edges
}

fn recorded_graph(
    records: &Records,
    around: Option<&Address>,
    spelling: &Spelling,
) -> Result<Graph, Error> {
    let edges = edges(records).into_iter();
    let all = records.keys().chain(edges.clone().map(|(_, to)| to));
    let addresses = Vec::from_iter(BTreeSet::from_iter(all));
    let index = |address: &Address| addresses.partition_point(|other| *other < address);
    let node = |address: &&Address| Node {
        label: address.to_string(),
        detail: match records.get(*address) {
            Some(record) => record.origin.type_name.to_string(),
            None if address.is_group() => "(group)".to_owned(),
            None => NOT_RECORDED.to_owned(),
        },
    };
    let graph = Graph {
        nodes: addresses.iter().map(node).collect(),
        edges: edges.map(|(from, to)| (index(from), index(to))).collect(),
    };
    let Some(path) = around else {
        return Ok(graph);
    };
    let inside = records.keys().filter(|other| other.is_in(path.as_str()));
    match &Vec::from_iter(inside.map(index))[..] {
        [] => Err(no_record(path, spelling)),
        starts => Ok(graph.around(starts)),
    }
}
