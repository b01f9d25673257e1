//! Masks sensitive values, and removes providers, before a value is shown.

use super::{Marks, Showing, Specification};
use crate::graph::References;
use crate::view::{Path, Shape, View};
use pravo_cue::eval::altered::Instead;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_state::{Attribute, AttributeKind, Block, PathStep};

/// The placeholder for a sensitive value. No real string is likely to equal it.
pub(super) const MASK: &str = "\u{1}sensitive\u{1}";

/// The same as the printer writes it.
pub(super) const PRINTED_MASK: &str = "\"\\u0001sensitive\\u0001\"";

impl Specification {
    /// Returns a value with its sensitive parts masked. For the whole package, provider structs are
    /// removed too.
    pub(super) fn for_show(
        &mut self,
        value: Val,
        whole: bool,
        showing: Showing,
        marks: &Marks<'_>,
    ) -> Val {
        let Data::Vertex(v) = value.data else {
            return value;
        };
        let at = self.view.ev.path(self.view.ev.deref(v));
        let mut parts = Vec::new();
        let mut add = |path: Path, instead| {
            if path.len() > at.len() && path.starts_with(&at) {
                parts.push((path[at.len()..].to_vec(), instead));
            }
        };
        if whole && !showing.all {
            for path in &self.provider_paths {
                add(path.clone(), Instead::Nothing);
            }
        }
        let stands_there = self.view.vertex(&at).map(|at| self.view.ev.deref(at));
        if !showing.json && stands_there == Some(self.view.ev.deref(v)) {
            let mask = Instead::Value(self.view.ev.new_string(MASK));
            for path in self.hidden(&at, marks) {
                add(path, mask);
            }
        }
        if parts.is_empty() {
            return value;
        }
        Val::bare(Data::Vertex(self.view.ev.altered(v, &parts)))
    }

    /// Returns the paths below a path that must be masked: sensitive attributes and outputs, and
    /// values made from them.
    fn hidden(&mut self, at: &[Label], marks: &Marks<'_>) -> Vec<Path> {
        let mut hidden = self.sensitive_paths(at);
        let outputs = self.outputs.iter().zip(&self.output_paths);
        let outputs = outputs.filter(|(output, _)| output.sensitive);
        let outputs: Vec<Path> = outputs.map(|(_, path)| path.clone()).collect();
        for mut path in outputs {
            path.push(self.view.ev.string_label("value"));
            hidden.push(path);
        }
        let mut made = self.derived_paths(None, at, marks);
        for number in 0..self.nodes.len() {
            let path = self.links[number].path.clone();
            if path.starts_with(at) || at.starts_with(&path) {
                made.extend(self.derived_paths(Some(number), &path, marks));
                made.extend(self.marked_paths(number, marks));
            }
        }
        // Values that are not concrete are masked too, because they print their operands, which may
        // be recorded values.
        hidden.extend(made);
        let in_state = self.hidden_in_state(at, &hidden);
        hidden.extend(in_state);
        // A list inside a decoded document can only be masked as a whole.
        for path in &mut hidden {
            let is_decoded_list = |length: &usize| {
                let list = &path[..*length];
                path[*length].is_int() && {
                    let origins = self.view.inherited(list, 0).into_iter().map(|r| r.path);
                    let mut origins = origins.chain([list.to_vec()]);
                    origins.any(|origin| !self.view.computed_from(&origin).is_empty())
                }
            };
            let mut lengths = at.len() + 1..path.len();
            if let Some(length) = lengths.find(is_decoded_list) {
                path.truncate(length);
            }
        }
        hidden.sort();
        // One mask covers what lies below it.
        hidden.dedup_by(|below, above| below.starts_with(above));
        hidden
    }

    /// Returns what is hidden in the `$state` that a path leads into, given what is hidden in its
    /// node. A list is hidden as a whole, because it may have another order there.
    fn hidden_in_state(&mut self, at: &[Label], hidden: &[Path]) -> Vec<Path> {
        let mut found = Vec::new();
        let Some(number) = self
            .graph
            .node_of(at, &self.view)
            .filter(|n| *n < self.nodes.len())
        else {
            return found;
        };
        let node = self.links[number].path.clone();
        let address = self.view.ev.address(&node);
        let state = [&node[..], &[self.view.ev.state_label(address)]].concat();
        let Some(v) = self.view.vertex(&state).filter(|_| at.starts_with(&state)) else {
            return found;
        };
        for attribute in hidden
            .iter()
            .filter_map(|path| path.strip_prefix(&node[..]))
        {
            let labels = attribute.iter().take_while(|label| !label.is_int());
            found.push(state.iter().chain(labels).copied().collect());
        }
        found.retain(|path| self.view.exists(path));
        if let Some(block) = self.block_of(number) {
            in_block(&mut self.view, &block, &state, v, &mut found);
        }
        found
    }

    /// Returns the marked parts of a node that have a value in the specification.
    fn marked_paths(&mut self, number: usize, marks: &Marks<'_>) -> Vec<Path> {
        let marked = marks(&self.nodes[number].address).unwrap_or_default();
        let mut found = Vec::new();
        for steps in marked.paths.iter() {
            let mut path = self.links[number].path.clone();
            path.extend(steps.0.iter().map(|step| match step {
                PathStep::Attribute(name) | PathStep::Key(name) => self.view.ev.string_label(name),
                PathStep::Index(index) => Label::index_of(*index),
            }));
            if self.view.exists(&path) {
                found.push(path);
            }
        }
        found
    }

    /// Returns the paths of sensitive values at nodes below a path, or at the one it leads into.
    fn sensitive_paths(&mut self, at: &[Label]) -> Vec<Path> {
        let mut found = Vec::new();
        for number in 0..self.nodes.len() {
            let path = self.links[number].path.clone();
            if !path.starts_with(at) && !at.starts_with(&path) {
                continue;
            }
            let Some(block) = self.block_of(number) else {
                continue;
            };
            if let Some(v) = self.view.vertex(&path) {
                in_block(&mut self.view, &block, &path, v, &mut found);
            }
        }
        found
    }
}

fn in_block(view: &mut View, block: &Block, path: &[Label], v: VId, out: &mut Vec<Path>) {
    in_attributes(view, &block.attributes, path, v, out);
    for nested in &block.blocks {
        let element = |view: &mut View, path: &[_], v: VId, out: &mut Vec<Path>| {
            in_block(view, &nested.block, path, v, out);
        };
        in_elements(view, &nested.name, path, v, &element, out);
    }
}

fn in_attributes(
    view: &mut View,
    attributes: &[Attribute],
    path: &[Label],
    v: VId,
    out: &mut Vec<Path>,
) {
    for attribute in attributes {
        if attribute.sensitive {
            let mut below = path.to_vec();
            below.push(view.ev.string_label(&attribute.name));
            if view
                .vertex(&below)
                .is_some_and(|v| view.shape(v) != Shape::Open)
            {
                out.push(below);
            }
        } else if let AttributeKind::Nested(_, inner) = &attribute.kind {
            let element = |view: &mut View, path: &[_], v: VId, out: &mut Vec<Path>| {
                in_attributes(view, inner, path, v, out);
            };
            in_elements(view, &attribute.name, path, v, &element, out);
        }
    }
}

/// A callback for each object. It gets the object's path, its vertex, and the list to add paths to.
type Element<'a> = dyn Fn(&mut View, &[Label], VId, &mut Vec<Path>) + 'a;

/// Visits the objects of an attribute or block: the single one, or those in the list or map.
fn in_elements(
    view: &mut View,
    name: &str,
    path: &[Label],
    v: VId,
    element: &Element<'_>,
    out: &mut Vec<Path>,
) {
    let Some(inner) = view.composite(v) else {
        return;
    };
    let Some(field) = view.named(inner, name) else {
        return;
    };
    let mut below = path.to_vec();
    below.push(view.ev.string_label(name));
    element(view, &below, field, out);
    for child in view.children(field) {
        let mut path = below.clone();
        path.push(view.ev.label(child));
        element(view, &path, child, out);
    }
}
