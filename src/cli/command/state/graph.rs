//! `pravo state graph` and `pravo state dependents`: the recorded edges.

use super::address;
use crate::args::GraphFormat;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::text::quote;
use pravo_engine::state::{Reader, Records, no_record};
use pravo_graph::{Graph, MAX_EDGES, MAX_NODES, Node, TooLarge};
use pravo_state::{Address, json};
use std::collections::BTreeSet;

/// The second line of a dependency whose record was removed.
const NOT_RECORDED: &str = "(not recorded)";

/// Prints the edges, each from a dependent to its dependency.
pub(super) fn graph(
    context: &Context,
    around: Option<&str>,
    format: Option<GraphFormat>,
) -> Result<Code, Failure> {
    let around = around.map(address).transpose()?;
    let records = Reader::open(&context.project)?.records()?;
    let graph = recorded_graph(&records, around.as_ref())?;
    let label = |index: usize| graph.nodes[index].label.as_str();
    let edges = graph
        .edges
        .iter()
        .map(|&(from, to)| (label(from), label(to)));
    context.ui.result(&match format {
        _ if context.global.json => {
            let edges = edges.map(|(from, to)| serde_json::json!({"from": from, "to": to}));
            json::pretty(&edges.collect::<serde_json::Value>())
        }
        None => edges
            .map(|(from, to)| format!("{from} -> {to}\n"))
            .collect(),
        Some(GraphFormat::Dot) => {
            let nodes = graph
                .nodes
                .iter()
                .filter(|node| node.detail != NOT_RECORDED);
            let nodes = nodes.map(|node| format!("\t{}\n", quote(&node.label)));
            let edges = edges.map(|(from, to)| format!("\t{} -> {}\n", quote(from), quote(to)));
            format!("digraph {{\n{}}}\n", String::from_iter(nodes.chain(edges)))
        }
        Some(GraphFormat::Mermaid) => graph.to_mermaid(),
        Some(GraphFormat::Svg) => graph.to_svg().map_err(|TooLarge| {
            format!(
                "the graph has {} nodes and {} edges, and an image shows at most {MAX_NODES} and \
                 {MAX_EDGES}; give an address to draw a part, or use -format dot",
                graph.nodes.len(),
                graph.edges.len()
            )
        })?,
    });
    if format.is_some() && records.is_empty() {
        context
            .ui
            .note("The graph is empty, because the state has no records.");
    }
    Ok(Code::Done)
}

/// Returns the graph of the records, or its part around the records at or below an address.
fn recorded_graph(records: &Records, around: Option<&Address>) -> Result<Graph, Failure> {
    let edges = records
        .iter()
        .flat_map(|(from, stored)| stored.value.dependencies.iter().map(move |to| (from, to)));
    let all = records.keys().chain(edges.clone().map(|(_, to)| to));
    let addresses = Vec::from_iter(BTreeSet::from_iter(all));
    let index = |address: &Address| addresses.partition_point(|other| *other < address);
    let node = |address: &&Address| Node {
        label: address.to_string(),
        detail: records
            .get(*address)
            .map_or(NOT_RECORDED, |stored| &stored.origin.type_name)
            .to_owned(),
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
        [] => Err(no_record(path).into()),
        starts => Ok(graph.around(starts)),
    }
}

/// Prints the transitive dependents of a node.
pub(super) fn dependents(context: &Context, text: &str) -> Result<Code, Failure> {
    let start = address(text)?;
    let found = Reader::open(&context.project)?.dependents(&start)?;
    let shown = if context.global.json {
        let addresses: Vec<&str> = found.iter().map(|address| address.as_str()).collect();
        json::pretty(&serde_json::json!(addresses))
    } else {
        found.iter().map(|address| format!("{address}\n")).collect()
    };
    context.ui.result(&shown);
    Ok(Code::Done)
}
