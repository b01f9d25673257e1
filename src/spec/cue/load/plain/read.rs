//! Reads values out of a plain evaluation, without asking why one is not concrete.

use crate::cue::body::{Body, Entry, Item, Open};
use crate::cue::discover::KIND;
use crate::cue::specification::text_of;
use crate::cue::view::{Path, Shape, View};
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::Undecided;
use pravo_cue::eval::vertex::VId;
use pravo_model::{Data, Number};

/// The nesting depth at which a value is no longer read, to bound the recursion.
pub(super) const MAX_DEPTH: usize = 256;

/// Returns the path and the `$kind` of each struct that has one.
pub(super) fn kinds(view: &mut View) -> Vec<(Path, String)> {
    let (mut found, mut stack) = (Vec::new(), vec![(Path::new(), view.root())]);
    while let Some((path, v)) = stack.pop() {
        if let Some(kind) = kind(view, v)
            && !path.is_empty()
        {
            found.push((path, kind));
            continue;
        }
        let children = view.searched(v).into_iter().rev();
        stack.extend(children.map(|child| ([&path[..], &[view.ev.label(child)]].concat(), child)));
    }
    found
}

/// Returns the `$kind` of a struct.
pub(super) fn kind(view: &mut View, v: VId) -> Option<String> {
    text_of(view, v, &[KIND])
}

/// Returns the undecided clauses of regular and hidden fields outside of nodes, each with the path
/// of its struct.
pub(super) fn undecided_clauses(view: &mut View) -> Vec<(Path, Undecided)> {
    let (mut found, mut stack) = (Vec::new(), vec![(Path::new(), view.root())]);
    while let Some((path, v)) = stack.pop() {
        if path.len() > MAX_DEPTH || kind(view, v).is_some() {
            continue;
        }
        found.extend(undecided(view, v).map(|clause| (path.clone(), *clause)));
        let inner = view.composite(v);
        for arc in inner.map_or(&[][..], |inner| view.ev.arcs(inner)) {
            let label = view.ev.label(*arc);
            let is_data = !label.is_definition() && !label.is_let() && !view.only_refers(v, *arc);
            if is_data && view.ev.arc_type(*arc) == ArcType::Member {
                stack.push(([&path[..], &[label]].concat(), *arc));
            }
        }
    }
    found
}

fn undecided(view: &View, v: VId) -> impl Iterator<Item = &Undecided> {
    let clauses = view.ev.undecided(v).iter();
    clauses.filter(|clause| clause.error.is_some())
}

/// Returns true if a value has an undecided clause, or is neither concrete nor free of errors.
pub(super) fn is_unfinished(view: &View, v: VId) -> bool {
    undecided(view, v).next().is_some() || matches!(view.shape(v), Shape::Open | Shape::Error(_))
}

/// Returns true if an undecided clause of a struct could write at or below a relative path.
pub(super) fn may_write(view: &View, v: VId, path: &[Label]) -> bool {
    let mut fields = undecided(view, v).flat_map(|clause| view.ev.undecided_fields(clause));
    fields.any(|field| field.starts_with(path) || path.starts_with(&field))
}

/// Returns true if a value could still get a node at a relative path: from an undecided clause, or
/// from an alternative that is not chosen yet.
pub(super) fn may_bring(view: &View, v: VId, path: &[Label]) -> bool {
    let has_it = |one: &VId| view.ev.vertex_at(*one, path).is_some();
    let is_unmade = view.unmade(v).is_some() && view.composite(v).is_none();
    let has_clauses = undecided(view, v).next().is_some();
    may_write(view, v, path) || is_unmade && !has_clauses || view.alternatives(v).iter().any(has_it)
}

/// Returns the fields of a node, except for pravo's own.
pub(super) fn attributes(view: &View, v: VId) -> Body {
    let mut fields = view.children(v);
    fields.retain(|field| !view.is_meta_field(*field));
    entries(view, &fields, 0)
}

fn entries(view: &View, fields: &[VId], depth: usize) -> Body {
    let entry = |field: &VId| Entry {
        label: view.label(view.ev.label(*field)),
        body: Some(body(view, *field, depth + 1)),
        rejects_null: false,
        is_bare_type: view.is_bare_type(*field),
        is_required: false,
        position: None,
    };
    Body::Struct(fields.iter().map(entry).collect())
}

/// Returns a value with its defaults. An incomplete value is unknown, and a type is left open.
pub(super) fn body(view: &View, v: VId, depth: usize) -> Body {
    let unusable = Body::Foreign("a value that no provider accepts");
    if view.unmade(v).is_some() || undecided(view, v).next().is_some() {
        return Body::Open(Open::Node);
    }
    match view.shape(v) {
        Shape::Null => Body::Null,
        Shape::Bool(value) => Body::Bool(value),
        Shape::Number(text) => Number::parse(&text).map_or(unusable, Body::Number),
        Shape::String(text) => Body::String(text),
        Shape::Struct(inner) if depth < MAX_DEPTH => entries(view, &view.children(inner), depth),
        Shape::List(inner) if depth < MAX_DEPTH => {
            let item = |element| Item {
                body: body(view, element, depth + 1),
                position: None,
            };
            Body::List(view.children(inner).into_iter().map(item).collect())
        }
        Shape::Open => Body::Open(Open::Nothing),
        _ => unusable,
    }
}

/// Returns a value as data, or `None` if a part of it is not concrete.
pub(super) fn concrete(body: &Body) -> Option<Data> {
    Some(match body {
        Body::Null => Data::Null,
        Body::Bool(value) => Data::Bool(*value),
        Body::Number(value) => Data::Number(value.clone()),
        Body::String(value) => Data::String(value.clone()),
        Body::List(items) => {
            let items = items.iter().map(|item| concrete(&item.body));
            Data::List(items.collect::<Option<_>>()?)
        }
        Body::Struct(entries) => {
            let field =
                |entry: &Entry| Some((entry.label.clone(), concrete(entry.body.as_ref()?)?));
            Data::Map(entries.iter().map(field).collect::<Option<_>>()?)
        }
        _ => return None,
    })
}
