//! Turns the values of a plain evaluation into CUE expressions.

use crate::cue::fill::{Filling, STATE};
use crate::cue::view::{Path, View};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::program::XId;
use pravo_cue::eval::unknown::AddressId;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Returns one value for the package that holds all of these, and creates none of their fields.
/// Also returns the range of the expressions that it consists of.
pub(super) fn all(view: &mut View, values: &BTreeMap<Path, Filling>) -> (RangeInclusive<XId>, XId) {
    let first = anything(view);
    let values: Vec<(&[Label], XId)> = values
        .iter()
        .map(|(path, filling)| (&path[..], expression(view, filling)))
        .collect();
    let whole = tree(view, &values);
    (first..=whole, whole)
}

/// Returns the struct or list that holds values at their sorted, relative paths.
fn tree(view: &mut View, values: &[(&[Label], XId)]) -> XId {
    if let Some(([], value)) = values.first() {
        return *value;
    }
    let mut members = Vec::new();
    for group in values.chunk_by(|a, b| a.0[0] == b.0[0]) {
        let below: Vec<_> = group.iter().map(|(path, x)| (&path[1..], *x)).collect();
        members.push((group[0].0[0], tree(view, &below)));
    }
    if members.iter().any(|(label, _)| label.is_int()) {
        return list(view, &members);
    }
    view.ev.data_where_present(&members)
}

/// Returns a value for the package that has `value` at a path, and creates the fields of the path.
pub(super) fn at(view: &mut View, path: &[Label], value: XId) -> XId {
    path.iter().rev().fold(value, |inner, label| {
        if label.is_int() {
            return list(view, &[(*label, inner)]);
        }
        view.ev.data_struct(&[(*label, inner)])
    })
}

/// Returns an open list with these elements, which are sorted by index.
fn list(view: &mut View, elements: &[(Label, XId)]) -> XId {
    let mut items = Vec::new();
    for (label, value) in elements.iter().filter(|(label, _)| label.is_int()) {
        items.resize(label.index(), anything(view));
        items.push(*value);
    }
    view.ev.data_open_list(&items)
}

fn anything(view: &mut View) -> XId {
    view.scalar_expression(&Filling::Open)
}

/// Returns the known parts of a value as an expression.
fn expression(view: &mut View, filling: &Filling) -> XId {
    match filling {
        Filling::List(items) => {
            let items: Vec<XId> = items.iter().map(|item| expression(view, item)).collect();
            view.ev.data_list(&items)
        }
        Filling::Struct(fields) => {
            let mut known = Vec::new();
            for (name, value) in fields {
                let label = match name.as_str() {
                    STATE => view.ev.state_label(AddressId::default()),
                    name => view.ev.string_label(name),
                };
                known.push((label, expression(view, value)));
            }
            view.ev.data_struct(&known)
        }
        _ => view.scalar_expression(filling),
    }
}
