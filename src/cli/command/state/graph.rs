//! `pravo state graph` and `pravo state dependents`: the recorded edges.

use super::address;
use crate::args::GraphFormat;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_render::text::pretty_json;

/// Prints the edges, each from a dependent to its dependency.
pub(super) fn graph(
    context: &Context,
    around: Option<&str>,
    format: Option<GraphFormat>,
) -> Result<Code, Failure> {
    let around = around.map(address).transpose()?;
    let graph = context.project.state()?.graph(around.as_ref())?;
    // JSON keeps the addresses of the records, because programs read it.
    let graph = if context.global.json {
        graph
    } else {
        graph.in_own_language()
    };
    let edges = graph.edges();

    context.ui.result(&match format {
        _ if context.global.json => {
            let edges = edges.map(|(from, to)| serde_json::json!({"from": from, "to": to}));
            pretty_json(&edges.collect::<serde_json::Value>())
        }
        None => edges
            .map(|(from, to)| format!("{from} -> {to}\n"))
            .collect(),
        Some(GraphFormat::Dot) => graph.to_dot(),
        Some(GraphFormat::Mermaid) => graph.to_mermaid(),
        Some(GraphFormat::Svg) => graph.to_svg()?,
    });
    if format.is_some() && graph.is_empty() {
        context
            .ui
            .note("The graph is empty, because the state has no records.");
    }
    Ok(Code::Done)
}

/// Prints the transitive dependents of a node.
pub(super) fn dependents(context: &Context, text: &str) -> Result<Code, Failure> {
    let start = address(text)?;
    let found = context.project.state()?.dependents(&start)?;
    let shown = if context.global.json {
        let addresses: Vec<&str> = found.iter().map(|address| address.as_str()).collect();
        pretty_json(&serde_json::json!(addresses))
    } else {
        found
            .iter()
            .map(|address| context.spell(address) + "\n")
            .collect()
    };
    context.ui.result(&shown);
    Ok(Code::Done)
}
