//! Edges that only the evaluation shows.
//!
//! References are read from the text, which can't follow every way in which a value travels. An
//! unknown names what it waits for however it came, so what it names and no reference explains
//! becomes an edge too.

use crate::graph::{Graph, Hit, Reference};
use crate::view::{Path, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::unknown::Cause;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeSet;

/// What earlier discoveries saw. A node that has answered since is no unknown any more, but its
/// readers still depend on it.
#[derive(Default)]
pub(crate) struct SeenReads {
    /// For each node, output and provider that was found, the paths that it waited for.
    things: FxHashMap<Path, BTreeSet<Path>>,
    /// For each gap, the paths that it waited for; what is found there later depends on them.
    gaps: FxHashMap<Path, BTreeSet<Path>>,
}

impl SeenReads {
    /// Notes what a gap waits for.
    pub(crate) fn add_gap(&mut self, path: &[Label], reads: impl Iterator<Item = Path>) {
        self.gaps.entry(path.to_vec()).or_default().extend(reads);
    }

    /// Adds what the thing at a path waits for now, and returns all that it ever waited for.
    fn add_thing(&mut self, path: &[Label], reads: Vec<Path>) -> Vec<Path> {
        let all = self.things.entry(path.to_vec()).or_insert_with(|| {
            let around = (0..=path.len()).filter_map(|length| self.gaps.get(&path[..length]));
            around.flatten().cloned().collect()
        });
        all.extend(reads);
        all.iter().cloned().collect()
    }
}

/// An attribute of a node, by the node's number; [`Label::NONE`] stands for the whole node.
type Attribute = (usize, Label);

/// Finds what values wait for beyond what their references lead to.
#[derive(Default)]
pub(crate) struct Waits {
    /// What the attributes of nodes wait for themselves, as far as it was asked.
    behind: FxHashMap<Attribute, FxHashSet<Attribute>>,
}

impl Waits {
    /// Returns references for what the node, output or provider at a path waits for, or waited for
    /// in an earlier discovery, and that its hits do not explain.
    pub(crate) fn of_thing(
        &mut self,
        view: &mut View,
        graph: &Graph<Label>,
        path: &[Label],
        hits: &[Hit<Label>],
        through_gaps: &BTreeSet<usize>,
    ) -> Vec<Reference<Label>> {
        let own = graph.is_in_node(path).then(|| view.ev.address(path));
        let unknown = view.vertex(path).and_then(|v| view.ev.unknown_data(v, own));
        let mut attributes = self.unexplained(view, graph, unknown, hits);
        attributes.retain(|(node, _)| !through_gaps.contains(node) && graph.node(*node) != path);
        let paths = attributes.into_iter().map(|at| path_of(graph, at));
        let paths = view.seen_reads.add_thing(path, paths.collect());
        paths.into_iter().map(Reference::reading).collect()
    }

    /// Returns references for what an unknown waits for and some hits do not explain.
    pub(crate) fn of_unknown(
        &mut self,
        view: &mut View,
        graph: &Graph<Label>,
        unknown: Option<ErrId>,
        hits: &[Hit<Label>],
    ) -> Vec<Reference<Label>> {
        let attributes = self.unexplained(view, graph, unknown, hits).into_iter();
        attributes
            .map(|at| Reference::reading(path_of(graph, at)))
            .collect()
    }

    /// Returns the attributes that an unknown waits for which no hit reads, either itself or as
    /// what the attribute of a hit waits for.
    fn unexplained(
        &mut self,
        view: &mut View,
        graph: &Graph<Label>,
        unknown: Option<ErrId>,
        hits: &[Hit<Label>],
    ) -> Vec<Attribute> {
        let mut left = attributes(view, graph, unknown);
        if left.is_empty() {
            return left;
        }
        let nodes = hits.iter().filter(|hit| hit.node < graph.nodes());
        let first_step = |hit: &Hit<Label>| hit.rest.first().copied().unwrap_or(Label::NONE);
        let read: FxHashSet<Attribute> = nodes.map(|hit| (hit.node, first_step(hit))).collect();
        left.retain(|at| !read.contains(at) && !read.contains(&(at.0, Label::NONE)));
        // A hidden field is no attribute: its node does not wait for what it reads.
        for hit in read
            .iter()
            .filter(|(_, label)| *label == Label::NONE || label.is_regular())
        {
            if left.is_empty() {
                break;
            }
            let behind = self.behind.entry(*hit).or_insert_with(|| {
                let unknown = unknown_at(view, graph, *hit);
                attributes(view, graph, unknown).into_iter().collect()
            });
            left.retain(|at| !behind.contains(at));
        }
        left
    }
}

/// Returns the unknown in what the configuration of a node says about one of its attributes.
fn unknown_at(view: &mut View, graph: &Graph<Label>, (node, label): Attribute) -> Option<ErrId> {
    let own = Some(view.ev.address(graph.node(node)));
    let path = path_of(graph, (node, label));
    if view.exists(&path) {
        return view.ev.unknown_data(view.vertex(&path)?, own);
    }
    let v = view.vertex(graph.node(node))?;
    view.ev.unknown_field(v, label, own)
}

/// Returns the attributes of the nodes of a graph that an unknown waits for.
fn attributes(view: &View, graph: &Graph<Label>, unknown: Option<ErrId>) -> Vec<Attribute> {
    let causes = unknown.map(|unknown| view.ev.causes(unknown));
    let attribute = |cause: Cause| {
        let Cause::Attribute {
            node, attribute, ..
        } = cause
        else {
            return None;
        };
        let node = graph.node_of(&view.ev.address_path(node), view)?;
        (node < graph.nodes()).then_some((node, attribute))
    };
    causes.into_iter().flatten().filter_map(attribute).collect()
}

fn path_of(graph: &Graph<Label>, (node, label): Attribute) -> Path {
    let mut path = graph.node(node).to_vec();
    path.extend(Some(label).filter(|label| *label != Label::NONE));
    path
}
