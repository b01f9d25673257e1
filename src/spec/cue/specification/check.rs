//! Checks for mistakes in nodes that CUE itself does not detect.

use crate::SpecErrors;
use crate::codes;
use crate::cue::discover::KindStruct;
use crate::cue::explain::{EVALUATING, as_cue_prints};
use crate::cue::graph::{Graph, References};
use crate::cue::view::{Path, Shape, View, meant};
use pravo_cue::eval::label::Label;
use pravo_model::{CommandHints, Diagnostic, Position};
use std::collections::HashSet;

/// Checks that each element of `$depends_on` leads to a node.
pub(super) fn depends_on(
    view: &mut View,
    graph: &mut Graph<Label>,
    thing: &KindStruct,
) -> Result<(), SpecErrors> {
    let field = view.vertex(&thing.path);
    let Some(list) = field.and_then(|v| view.named(v, "$depends_on")) else {
        return Ok(());
    };

    let mut errors = SpecErrors::default();
    let mut path = thing.path.clone();
    path.push(view.ev.string_label("$depends_on"));
    for element in view.children(list) {
        let mut path: Path = path.clone();
        path.push(view.ev.label(element));
        if !graph.reads(&path, view).0.is_empty() {
            continue;
        }

        let found = match view.shape(element) {
            Shape::String(text) => format!("the text {text:?}"),
            Shape::Number(text) => text,
            _ => named(view, &path).unwrap_or_else(|| "something else".to_owned()),
        };
        let position = view.position(element);
        let name = view.text(&path);
        errors.append(SpecErrors::at(
            format!("{name}: want a resource or data source, without quotes, found {found}"),
            position.as_ref().or(thing.position.as_ref()),
        ));
    }
    errors.into_result()
}

/// Describes what a value refers to if that is not a node.
fn named(view: &mut View, path: &[Label]) -> Option<String> {
    let (target, _) = view.own_positions(path).into_iter().next()?;
    let name = view.text(&target);
    Some(if view.exists(&target) {
        format!("{name}, which is neither and holds none")
    } else {
        format!("{name}, which is not there")
    })
}

/// Checks for references to attributes that a node's type lacks. The evaluator treats one as
/// incomplete if it did not know the node's type yet.
pub(super) fn wrong_names(
    view: &mut View,
    graph: &Graph<Label>,
    path: &[Label],
    deep: bool,
) -> SpecErrors {
    let mut errors = SpecErrors::default();
    let Some(v) = view.vertex(path) else {
        return errors;
    };

    let mut stack = vec![(path.to_vec(), v)];
    while let Some((path, v)) = stack.pop() {
        if view.shape(v) == Shape::Open {
            for (target, pos) in view.own_positions(&path) {
                let Some(node) = graph.node_of(&target, view).filter(|n| *n < graph.nodes()) else {
                    continue;
                };
                let below = &target[graph.node(node).len()..];
                let Some(wrong) = view.lacking(graph.node(node), below) else {
                    continue;
                };
                let meant = meant(view, &target, wrong);
                let (name, wrong) = (view.text(&path), view.label(wrong));
                let summary = format!("{name}: undefined field: {wrong}");
                let command_hints = &view.invocation().command_hints;
                errors.append(undefined_field(
                    summary,
                    meant,
                    view.locate(pos).as_ref(),
                    command_hints,
                ));
            }
        }

        let children = if deep {
            view.below(&path, v)
        } else {
            Vec::new()
        };
        for below in children.into_iter().rev() {
            if let Some(v) = view.vertex(&below) {
                stack.push((below, v));
            }
        }
    }
    errors
}

/// Checks for fields of a node that refer to themselves and so have no value. Labels that shadow
/// another name are reported before evaluation.
pub(super) fn own_names(view: &mut View, thing: &KindStruct) -> SpecErrors {
    let mut errors = SpecErrors::default();
    let Some(v) = view.vertex(&thing.path) else {
        return errors;
    };

    let mut stack = vec![(thing.path.clone(), v)];
    while let Some((path, v)) = stack.pop() {
        let is_empty = matches!(view.shape(v), Shape::Open | Shape::Error(_));
        if path.len() > thing.path.len() && is_empty {
            let mut itself = view.own_positions(&path).into_iter();
            if let Some((_, pos)) = itself.find(|(target, _)| target.starts_with(&path)) {
                let (name, position) = (view.text(&path), view.locate(pos));
                let last = path.last().map(|label| view.label(*label));
                errors.append(SpecErrors::at(
                    format!(
                        "{name} refers to itself; nothing further out is called {}",
                        last.unwrap_or_default()
                    ),
                    position.as_ref(),
                ));
                continue;
            }
        }

        let composite = view.composite(v).unwrap_or(v);
        for child in view.ev.arcs(composite).to_vec() {
            let label = view.ev.label(child);
            if label.is_regular() && !view.label(label).starts_with('$') {
                let mut below = path.clone();
                below.push(label);
                stack.push((below, child));
            }
        }
    }
    errors
}

/// Rejects a container that copies another with all its resources. They would be created a second
/// time, with the values of the first ones.
pub(super) fn copied_containers(
    view: &mut View,
    graph: &Graph<Label>,
    found: &[KindStruct],
) -> SpecErrors {
    let mut errors = SpecErrors::default();
    let mut seen: HashSet<&[Label]> = HashSet::new();
    for thing in found.iter().filter(|thing| thing.kind.is_node()) {
        for length in 1..thing.path.len() {
            let path = &thing.path[..length];
            if !seen.insert(path) || !view.exists(path) {
                continue;
            }
            let places = view.taken_from(path).into_iter();
            let mut copied = places.filter(|(from, _)| graph.is_container(from) && from != path);
            let Some((from, position)) = copied.find(|(from, _)| !from.is_empty()) else {
                continue;
            };

            let (name, from) = (view.text(path), view.text(&from));
            errors.append(SpecErrors::at(
                format!(
                    "{name} takes over the resources of {from}, which would exist twice: write what \
                     both have into a definition and build each from that"
                ),
                view.locate(position).as_ref(),
            ));
        }
    }
    errors
}

/// Refuses a whole resource where a definition wants a value: it would become a second resource,
/// which the provider refuses when the first one exists already.
pub(super) fn handed_over(
    view: &mut View,
    graph: &Graph<Label>,
    thing: &KindStruct,
) -> Result<(), SpecErrors> {
    let Some((last, parent)) = thing.path.split_last() else {
        return Ok(());
    };

    // Only a field that the parent's definition declares is a parameter. Any other copy is meant.
    let declares = |view: &View, path: &[Label]| {
        let mut field = path.to_vec();
        field.push(*last);
        view.exists(&field)
    };
    let built_from = view.references(parent).into_iter().filter(|r| r.own);
    let built_from: Vec<Path> = built_from.map(|r| r.path).collect();
    if !built_from.iter().any(|path| declares(view, path)) {
        return Ok(());
    }

    // It is a mistake only if the value is a resource that exists elsewhere.
    let own = view.references(&thing.path).into_iter().filter(|r| r.own);
    let mut copied = own.filter(|r| graph.makes_nodes(&r.path, view) == Some(true));
    let Some(copied) = copied.find(|r| graph.is_in_node(&r.path)) else {
        return Ok(());
    };

    let (name, copied) = (view.text(&thing.path), view.text(&copied.path));
    let label = view.label(*last);
    Err(SpecErrors::at(
        format!(
            "{name} takes the whole of {copied}, which makes it a second resource: pass what is \
             read of it, as in {label}: {copied}.id, or call the field #{label}"
        ),
        thing.position.as_ref(),
    ))
}

fn undefined_field(
    summary: String,
    help: Option<String>,
    position: Option<&Position>,
    command_hints: &CommandHints,
) -> SpecErrors {
    let mut mistake = Diagnostic::error(&summary)
        .with_code(codes::UNDEFINED_FIELD)
        .at(position);
    let mut line = summary;
    match help {
        Some(help) => {
            line.push_str(&format!(" ({help})"));
            mistake.add_help(help);
        }
        None => mistake.add_command(
            "list the attributes of its type with",
            command_hints.arguments("schema TYPE"),
        ),
    }
    Diagnostic::group(EVALUATING, as_cue_prints(&line, position), vec![mistake]).into()
}
