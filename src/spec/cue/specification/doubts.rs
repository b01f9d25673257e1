//! Finds valid CUE that is not what its author meant.
//!
//! An input without an effect is an error. A copy of a resource may be meant, and gets a warning.

use crate::cue::discover::{KIND, KindStruct};
use crate::cue::graph::Graph;
use crate::cue::view::{Path, Shape, View};
use crate::{SpecErrors, codes};
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_model::{Diagnostic, Position};
use std::collections::HashSet;

/// Fails if a module gets an input that it does not declare, or lacks one that it uses.
pub(super) fn check_inputs(
    view: &mut View,
    graph: &mut Graph<Label>,
    found: &[KindStruct],
) -> Result<(), SpecErrors> {
    let mut errors = Vec::new();
    for thing in found.iter().filter(|thing| thing.kind.is_node()) {
        inputs_without_value(view, graph, &thing.path, &mut errors);
    }
    undeclared_inputs(view, &mut errors);
    SpecErrors::from(errors).into_result()
}

/// Returns a warning for each of `copies` that is only a reference to another node.
pub(super) fn about_copies(
    view: &mut View,
    found: &[KindStruct],
    copies: &[&KindStruct],
) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    let nodes: HashSet<&Path> = found.iter().map(|thing| &thing.path).collect();
    for copy in copies {
        let is_bare = view
            .vertex(&copy.path)
            .is_some_and(|v| view.ev.is_only_reference(v));
        let mut sources = view.taken_from(&copy.path).into_iter();
        if let Some((original, _)) = sources.find(|(path, _)| is_bare && nodes.contains(path)) {
            let (name, original) = (&copy.address, view.text(&original));
            let text = format!(
                "{name} is a second resource, not another name for {original}; for an alias, use let"
            );
            warnings.push(warning(text, copy.position.clone()));
        }
    }
    warnings
}

/// Finds attributes that are left to the provider because a `#` input has no value.
fn inputs_without_value(
    view: &mut View,
    graph: &mut Graph<Label>,
    node: &[Label],
    errors: &mut Vec<Diagnostic>,
) {
    let mut stack = Vec::from_iter(view.vertex(node).map(|v| (node.to_vec(), v)));
    while let Some((path, v)) = stack.pop() {
        for child in view.children(v) {
            let shape = view.shape(child);
            let below = || [&path[..], &[view.ev.label(child)]].concat();
            match shape {
                Shape::Struct(_) | Shape::List(_) if !view.is_meta_field(child) => {
                    stack.push((below(), child));
                }
                Shape::Open if is_left_open(view, child) => {
                    let attribute = below();

                    // An attribute that another node leaves null is open too.
                    if let Some(input) = open_input(view, &attribute)
                        && graph.sources(&attribute, view).is_empty()
                    {
                        let (attribute, input) = (view.text(&attribute), view.text(&input));
                        let text = format!(
                            "{attribute} would be left unset, because the input {input} has no \
                             value or has two defaults"
                        );
                        let error = Diagnostic::error(text).with_code(codes::NOT_CONCRETE);
                        let error = error.at(view.position(child).as_ref());
                        errors.push(error.with_help("give it a value, which may be null"));
                    }
                }
                _ => {}
            }
        }
    }
}

/// Returns true if the user wrote a field that is only a type or a choice, and waits for nothing.
fn is_left_open(view: &View, v: VId) -> bool {
    view.ev.noted_unknown(v).is_none() && view.unmade(v).is_none() && view.position(v).is_some()
}

/// Returns the input of a module's instance, or the part of one, that a value is taken from.
fn open_input(view: &mut View, path: &[Label]) -> Option<Path> {
    let sources = view.taken_from(path).into_iter();
    sources.map(|(source, _)| source).find(|source| {
        let input = source.iter().position(|it| it.is_definition());
        let value = view.vertex(source).map(|v| view.shape(v));
        input.is_some_and(|at| at > 0) && value == Some(Shape::Open)
    })
}

/// Finds `#` fields that are passed to a module which neither declares nor reads them. CUE allows
/// any definition in a closed struct.
fn undeclared_inputs(view: &mut View, errors: &mut Vec<Diagnostic>) {
    let (kind, mut read) = (view.ev.string_label(KIND), None);
    let mut stack = view.children(view.root());
    while let Some(v) = stack.pop() {
        let inner = view.composite(v);
        let Some(inner) = inner.filter(|inner| view.ev.field(*inner, kind).is_none()) else {
            continue;
        };
        for arc in view.ev.arcs(inner).to_vec() {
            let label = view.ev.label(arc);
            if label.is_definition()
                && view.ev.arc_type(arc) == ArcType::Member
                && view.ev.is_closed(inner)
                && !view.ev.is_from_definition(arc)
                && !read
                    .get_or_insert_with(|| view.ev.program.selected_labels())
                    .contains(&label)
                && !is_read_in(view, inner, arc)
            {
                let name = view.text(&view.ev.path(arc));
                let text =
                    format!("{name} has no effect, because the module declares no such input");
                let error = Diagnostic::error(text).with_code(codes::UNKNOWN_FIELD);
                let error = error.at(view.position(arc).as_ref());
                errors.push(error.with_help("correct its name, or remove it"));
            }
        }
        stack.extend(view.searched(inner));
    }
}

/// Returns true if a part of a struct, hidden or not, refers to one of its fields.
fn is_read_in(view: &mut View, instance: VId, field: VId) -> bool {
    let wanted = view.ev.path(field);
    let parts = [&[instance][..], &view.hidden_children(instance)].concat();
    parts.into_iter().any(|part| {
        let references = view.written_references(&view.ev.path(part));
        references.iter().any(|it| it.path.starts_with(&wanted))
    })
}

fn warning(text: String, position: Option<Position>) -> Diagnostic {
    let mut warning = Diagnostic::warning(text).with_code(codes::SUSPICIOUS);
    if let Some(position) = position {
        warning.add_label(pravo_model::Label::new(position, None));
    }
    warning
}
