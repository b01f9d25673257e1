//! Masks sensitive values, and removes providers, before a value is shown.

use super::secrets::{Scope, Secrecy, SecretPart};
use super::{Showing, Specification};
use crate::cue::view::{Path, Shape, View};
use pravo_cue::eval::altered::Instead;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_model::{Attribute, AttributeKind, Block};

/// The placeholder for a sensitive value. No real string is likely to equal it.
pub(super) const MASK: &str = "\u{1}sensitive\u{1}";

/// The same as the printer writes it.
pub(super) const PRINTED_MASK: &str = "\"\\u0001sensitive\\u0001\"";

impl Specification {
    /// Returns a value of the specification with its sensitive parts masked. For the whole package,
    /// provider structs are removed too.
    pub(super) fn for_show(&mut self, value: Val, whole: bool, showing: Showing) -> Val {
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
        if !showing.json {
            let mask = self.view.ev.new_string(MASK);
            let derived = self.derived_parts(&at, showing);
            // A secret that is selected is shown, but not a collection that is made from secrets.
            let is_around = |part: &SecretPart| at.starts_with(&part.path) && !part.is_own_source();
            if self.view.composite(v).is_some() && derived.iter().any(is_around) {
                return mask;
            }
            for path in self.hidden(&at, derived) {
                add(path, Instead::Value(mask));
            }
        }
        if parts.is_empty() {
            return value;
        }
        Val::bare(Data::Vertex(self.view.ev.altered(v, &parts)))
    }

    /// Returns the parts that are made from secrets below a path, or in the node that it leads
    /// into.
    fn derived_parts(&mut self, at: &[Label], showing: Showing) -> Vec<SecretPart> {
        let node = self.graph.node_of(at, &self.view);
        let top = node
            .and_then(|number| self.links.get(number))
            .map_or(at, |links| &links.path)
            .to_vec();
        let is_hidden = !at[top.len()..].iter().all(|label| label.is_regular());
        let scope = Scope::Printed {
            with_hidden: showing.all || is_hidden,
        };

        let mut parts = self.secret_parts(Secrecy::Sensitive, scope, &top);
        // A sensitive attribute without a value shows its type.
        parts.retain(|part| {
            let v = self.view.vertex(&part.path);
            let is_open = v.is_none_or(|v| self.view.shape(v) == Shape::Open);
            !(is_open && part.is_own_source())
        });
        parts
    }

    /// Returns the paths below a path that must be masked: sensitive attributes and outputs, and
    /// values made from them.
    fn hidden(&mut self, at: &[Label], derived: Vec<SecretPart>) -> Vec<Path> {
        let mut hidden = self.sensitive_paths(at);
        let outputs = self.outputs.iter().zip(&self.output_paths);
        let outputs = outputs.filter(|(output, _)| output.sensitive);
        let outputs: Vec<Path> = outputs.map(|(_, path)| path.clone()).collect();
        for mut path in outputs {
            path.push(self.view.ev.string_label("value"));
            hidden.push(path);
        }
        for number in 0..self.nodes.len() {
            let path = self.links[number].path.clone();
            if path.starts_with(at) || at.starts_with(&path) {
                hidden.extend(self.marked_paths(number));
            }
        }
        // Values that are not concrete are masked too, because they print their operands, which may
        // be recorded values.
        hidden.extend(derived.into_iter().map(|part| part.path));
        let in_state = self.hidden_in_state(at, &hidden);
        hidden.extend(in_state);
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
    fn marked_paths(&mut self, number: usize) -> Vec<Path> {
        let node = &self.links[number].path;
        let marked = self.secrets.marked(node).iter();
        let mut paths = Vec::from_iter(marked.map(|part| self.view.path_below(node, part)));
        paths.retain(|path| self.view.exists(path));
        paths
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
