//! `pravo providers`, `graph` and `metadata`: what the text of a Terraform folder says.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::RequiredProviders;
use std::collections::BTreeSet;

pub(super) fn providers(context: &Context) -> Result<Code, Failure> {
    let mut text = "\nProviders required by configuration:\n.\n".to_owned();
    push_branches(&mut text, &context.project.required_providers()?, "");
    context.ui.result(&text);

    let records = context.project.state()?.records()?;
    let sources = BTreeSet::from_iter(records.iter().map(|it| it.provider()));
    if !sources.is_empty() {
        let lines = sources.iter().map(|it| format!("\n    provider[{it}]\n"));
        let lines = String::from_iter(lines);
        context
            .ui
            .result(&format!("\nProviders required by state:\n{lines}"));
    }
    Ok(Code::Done)
}

/// Draws the providers of a module and the modules below it.
fn push_branches(text: &mut String, module: &RequiredProviders, indent: &str) {
    let providers = module.providers.iter();
    let providers =
        providers.map(|(source, versions)| (format!("provider[{source}] {versions}"), None));
    let calls = module.modules.iter();
    let calls = calls.map(|(name, inner)| (format!("module.{name}"), Some(inner)));

    let mut branches = providers.chain(calls).peekable();
    while let Some((label, inner)) = branches.next() {
        let (branch, below) = match branches.peek() {
            Some(_) => ("├──", "│   "),
            None => ("└──", "    "),
        };
        *text += &format!("{indent}{branch} {}\n", label.trim_end());
        if let Some(inner) = inner {
            push_branches(text, inner, &format!("{indent}{below}"));
        }
    }
}

pub(super) fn schemas(context: &Context) -> Result<Code, Failure> {
    context
        .reporter
        .document(context.project.terraform_schemas()?);
    Ok(Code::Done)
}

pub(super) fn functions(context: &Context) -> Result<Code, Failure> {
    context
        .reporter
        .document(pravo_engine::terraform_functions());
    Ok(Code::Done)
}

/// Prints the blocks with the names that OpenTofu gives their nodes.
pub(super) fn graph(context: &Context) -> Result<Code, Failure> {
    let blocks = context.project.block_dependencies()?;
    let node = |block: &str| format!("\"[root] {block} (expand)\"");

    let mut text = "digraph {\n\tsubgraph \"root\" {\n".to_owned();
    for block in blocks.keys() {
        text += &format!("\t\t{} [label = {block:?}, shape = \"box\"]\n", node(block));
    }
    for (block, used) in &blocks {
        text.extend(
            used.iter()
                .map(|it| format!("\t\t{} -> {}\n", node(block), node(it))),
        );
    }
    context.ui.result(&(text + "\t}\n}\n"));
    Ok(Code::Done)
}
