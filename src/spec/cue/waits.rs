//! Edges that only the evaluation shows.
//!
//! References are read from the text, which can't follow every way in which a value travels. An
//! unknown names what it waits for however it came, so what it names and no reference explains
//! becomes an edge too.

use crate::cue::graph::{Graph, Hit, Reference};
use crate::cue::view::{Path, View};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::unknown::Cause;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeSet;

/// The reads that earlier discoveries saw. A node that has an answer by now is no longer unknown,
/// but its dependents still depend on it.
#[derive(Default)]
pub(crate) struct SeenReads {
    /// For each node, output and provider that was found, the attributes that it read while it was
    /// not known. A later discovery may not see them: an answer drops alternatives, for example.
    things: FxHashMap<Path, BTreeSet<Path>>,
    /// For each gap, the paths that it waited for; what is found there later depends on them.
    gaps: FxHashMap<Path, BTreeSet<Path>>,
    /// For each reader of a gap, the attributes that both it and the gap waited for. The gap stands
    /// for them only as long as it is open.
    through_gaps: FxHashMap<Path, BTreeSet<Path>>,
}

impl SeenReads {
    /// Notes what a gap waits for.
    pub(crate) fn add_gap(&mut self, path: &[Label], reads: impl Iterator<Item = Path>) {
        self.gaps.entry(path.to_vec()).or_default().extend(reads);
    }

    /// Returns the attributes that the thing at a path has read so far.
    fn of_thing(&mut self, path: &[Label]) -> &mut BTreeSet<Path> {
        self.things.entry(path.to_vec()).or_insert_with(|| {
            let around = (0..=path.len()).filter_map(|length| self.gaps.get(&path[..length]));
            around.flatten().cloned().collect()
        })
    }

    /// Returns true if the node at a path is known to wait for the node of an attribute.
    fn waits_for(&mut self, node: &[Label], attribute: &[Label]) -> bool {
        let mut reads = self.of_thing(node).iter();
        attribute.starts_with(node) || reads.any(|read| attribute.starts_with(read))
    }
}

/// An attribute of a node, by the node's number; [`Label::NONE`] stands for the whole node.
type Attribute = (usize, Label);

/// Finds what values wait for beyond what their references lead to.
#[derive(Default)]
pub(crate) struct Waits {
    /// The attributes that each attribute waits for, cached on demand.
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
        let unknown = match view.vertex(path) {
            Some(v) if view.exists(path) => view.ev.unknown_data(v, own),
            Some(_) => view.unknown_of_absent(path),
            None => None,
        };
        let mut attributes = self.unexplained(view, graph, unknown, hits);
        attributes.retain(|(node, _)| graph.node(*node) != path);

        let (covered, attributes): (Vec<_>, Vec<_>) = attributes
            .into_iter()
            .partition(|(node, _)| through_gaps.contains(node));
        if !covered.is_empty() {
            let noted = view
                .seen_reads
                .through_gaps
                .entry(path.to_vec())
                .or_default();
            noted.extend(covered.into_iter().map(|at| path_of(graph, at)));
        }
        let uncovered = no_longer_covered(view, graph, path, hits, through_gaps);
        let direct = hits.iter().filter(|hit| !hit.by_provider);
        let read = attributes_of(direct, graph).map(|at| path_of(graph, at));
        let read: BTreeSet<Path> = read.collect();
        let seen = view.seen_reads.of_thing(path);
        seen.extend(attributes.into_iter().map(|at| path_of(graph, at)));
        seen.extend(uncovered);
        let beyond = seen.difference(&read).cloned().map(Reference::reading);
        let beyond = beyond.collect();
        if unknown.is_some() {
            seen.extend(read);
        }
        beyond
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
        let read: FxHashSet<Attribute> = attributes_of(hits.iter(), graph).collect();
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

/// Returns the attributes that a reader once waited for through a gap, and that neither a gap nor
/// one of the nodes that it reads waits for now.
fn no_longer_covered(
    view: &mut View,
    graph: &Graph<Label>,
    reader: &[Label],
    hits: &[Hit<Label>],
    through_gaps: &BTreeSet<usize>,
) -> BTreeSet<Path> {
    let seen = &mut view.seen_reads;
    let mut attributes = seen.through_gaps.get(reader).cloned().unwrap_or_default();

    attributes.retain(|attribute| {
        let read = attributes_of(hits.iter(), graph).map(|(node, _)| node);
        let mut nodes = read.chain(through_gaps.iter().copied());
        !nodes.any(|node| seen.waits_for(graph.node(node), attribute))
    });
    attributes
}

/// Returns the attributes of nodes that hits lead to.
fn attributes_of<'a>(
    hits: impl Iterator<Item = &'a Hit<Label>>,
    graph: &Graph<Label>,
) -> impl Iterator<Item = Attribute> {
    let nodes = hits.filter(|hit| hit.node < graph.nodes());
    nodes.map(|hit| (hit.node, hit.rest.first().copied().unwrap_or(Label::NONE)))
}

/// Returns the unknown in what the configuration of a node says about one of its attributes.
fn unknown_at(view: &mut View, graph: &Graph<Label>, attribute: Attribute) -> Option<ErrId> {
    let (node, label) = attribute;
    let own = Some(view.ev.address(graph.node(node)));
    let path = path_of(graph, (node, label));
    if view.exists(&path) {
        return view.ev.unknown_data(view.vertex(&path)?, own);
    }
    let v = view.vertex(graph.node(node))?;
    view.ev.unknown_field(v, label, own)
}

/// Returns the numbers of the nodes and ephemeral values that an unknown waits for.
pub(crate) fn awaited(view: &View, graph: &Graph<Label>, unknown: ErrId) -> BTreeSet<usize> {
    let all = attributes(view, graph, Some(unknown));
    all.into_iter().map(|(node, _)| node).collect()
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
        // The attribute may be the output of a call, which is a vertex itself.
        let path = view.ev.attribute_path(node, attribute);
        let node = graph
            .node_of(&path, view)
            .filter(|it| *it < graph.nodes())?;
        Some((
            node,
            if graph.node(node) == path {
                Label::NONE
            } else {
                attribute
            },
        ))
    };
    causes.into_iter().flatten().filter_map(attribute).collect()
}

fn path_of(graph: &Graph<Label>, attribute: Attribute) -> Path {
    let (node, label) = attribute;
    let mut path = graph.node(node).to_vec();
    path.extend(Some(label).filter(|label| *label != Label::NONE));
    path
}
