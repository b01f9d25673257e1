//! Computes the dependencies of nodes, outputs and providers, and the gaps that may contain nodes.

use super::build::has_value;
use super::calls::Part;
use super::containers::Containers;
use crate::body::Open;
use crate::discover::{Found, Gap, Kind};
use crate::graph::{Graph, Hit, Reference, References, cycles};
use crate::reason::{Reasons, depends};
use crate::view::{Path, View};
use crate::waits::Waits;
use crate::{AttributeReads, Needs, OpenContainer, SpecErrors, Undecided};
use pravo_cue::eval::label::Label;
use pravo_cue::syntax::source::Pos;
use pravo_state::{Address, Diagnostic};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// A gap that may hold nodes and waits for others.
pub(super) struct Waiting {
    pub(super) gap: Gap,
    /// The numbers of the nodes that it waits for.
    pub(super) nodes: BTreeSet<usize>,
    /// The numbers of the nodes that read something in it.
    pub(super) readers: BTreeSet<usize>,
    /// The outputs that read something in it.
    pub(super) outputs: BTreeSet<Address>,
}

/// The two ends of the edges that pass through a part of a call.
#[derive(Default)]
pub(super) struct Passage {
    /// The numbers of the nodes and unread remote outputs behind it.
    pub(super) awaited: BTreeSet<usize>,
    /// The numbers of the nodes that read it.
    pub(super) readers: BTreeSet<usize>,
    /// The outputs that read it.
    pub(super) outputs: BTreeSet<Address>,
}

/// The dependencies of nodes and outputs.
pub(super) struct Edges {
    pub(super) addresses: Vec<Address>,
    /// For each node, the numbers of its dependencies, each with the position of the first
    /// reference.
    pub(super) nodes: Vec<BTreeMap<usize, Pos>>,
    /// The dependencies of each output.
    pub(super) outputs: Vec<Vec<usize>>,
    pub(super) reads: AttributeReads,
    /// The dependencies of each provider.
    pub(super) providers: Vec<Vec<usize>>,
    /// The paths that refer to attributes which a node's type lacks.
    pub(super) wrong: Vec<Path>,
    /// The nodes that refer to themselves.
    pub(super) to_themselves: Vec<usize>,
    /// The ephemeral values that are read.
    pub(super) needs: Needs,
    /// The parts of calls that are no resources, by their numbers.
    pub(super) passages: HashMap<usize, Passage>,
    pub(super) gaps: Vec<Waiting>,
    /// The gaps that look like plain data, and the outer parts of the others. They make no edges.
    pub(super) data_gaps: Vec<Gap>,
    /// The errors of gaps that no apply can decide.
    errors: SpecErrors,
    /// The texts of these errors.
    refused: HashSet<String>,
    waits: Waits,
}

impl Edges {
    /// Follows all references, and all that unknowns wait for.
    pub(super) fn new(
        found: &[Found],
        gaps: Vec<Gap>,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) -> Self {
        let nodes = found.iter().filter(|f| has_value(f.kind));
        let mut edges = Self {
            addresses: nodes.map(|f| f.address.clone()).collect(),
            nodes: Vec::new(),
            outputs: Vec::new(),
            providers: Vec::new(),
            reads: AttributeReads::default(),
            wrong: Vec::new(),
            to_themselves: Vec::new(),
            needs: Needs::default(),
            passages: HashMap::new(),
            gaps: Vec::new(),
            data_gaps: Vec::new(),
            errors: SpecErrors::default(),
            refused: HashSet::new(),
            waits: Waits::default(),
        };
        edges.close(gaps, &mut Reasons { view, graph });
        let providers = found.iter().filter(|f| f.kind == Kind::Provider);
        for (number, thing) in providers.enumerate() {
            let (hits, _) = graph.reads(&thing.path, view);
            let seen = edges.seen_reads(thing, &hits, graph, view).into_iter();
            graph.add_provider_reads(number, seen.map(|read| read.path).collect());
        }
        let recorded = found.iter().filter(|f| f.kind.is_node()).count();
        for thing in found {
            if let Some(part) = thing.part {
                edges.add_part(thing, part, graph, view);
            } else if has_value(thing.kind) {
                edges.add_node(thing, recorded, graph, view);
            } else if matches!(thing.kind, Kind::Output | Kind::Provider) {
                let references = view.references(&thing.path);
                let (_, positions) = edges.follow(thing, references, graph, view);
                if thing.kind == Kind::Output {
                    edges.note_output(&thing.address, &positions);
                }
                let numbers = edges.with_gaps(positions, None).into_keys().collect();
                match thing.kind {
                    Kind::Output => edges.outputs.push(numbers),
                    _ => edges.providers.push(numbers),
                }
            }
        }
        edges.record_gaps(graph, view);
        edges
    }

    /// Adds the edges of the next node or ephemeral value. The first `recorded` numbers are of
    /// nodes.
    fn add_node(
        &mut self,
        thing: &Found,
        recorded: usize,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) {
        let this = self.nodes.len();
        let mut references = view.node_references(&thing.path);
        references.read.extend(graph.members(references.named));
        let (hits, mut positions) = self.follow(thing, references.read, graph, view);
        // Attributes are not tracked through an ephemeral value or an undecided clause.
        if hits.iter().all(|hit| hit.node < recorded) {
            self.note_attributes(this, &hits, view);
        }
        if positions.contains_key(&this) {
            self.to_themselves.push(this);
        }
        if !hits.iter().any(|hit| hit.node == this && hit.by_provider) {
            positions.remove(&this);
        }
        let positions = self.with_gaps(positions, Some(this));
        self.nodes.push(positions);
    }

    /// Adds the edges that CUE has for the next part of a call.
    fn add_part(&mut self, thing: &Found, part: Part, graph: &mut Graph<Label>, view: &mut View) {
        let references = part.references(thing, graph, view);
        let positions = references.map(|references| self.follow(thing, references, graph, view).1);
        let positions = self.with_gaps(positions.unwrap_or_default(), Some(self.nodes.len()));
        self.nodes.push(positions);
    }

    /// Returns what the references of a thing lead to and what it waits for beyond that, as
    /// [`Graph::lead`] does.
    fn follow(
        &mut self,
        thing: &Found,
        references: Vec<Reference<Label>>,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) -> (Vec<Hit<Label>>, BTreeMap<usize, Pos>) {
        let (mut hits, positions) = graph.lead(references, view);
        self.look_at(thing, &hits, &*graph, &*view);
        let seen = self.seen_reads(thing, &hits, graph, view);
        if seen.is_empty() {
            return (hits, positions);
        }
        let (more, mut all_positions) = graph.lead(seen, view);
        all_positions.extend(positions);
        hits.extend(more);
        hits.sort();
        hits.dedup();
        (hits, all_positions)
    }

    fn seen_reads(
        &mut self,
        thing: &Found,
        hits: &[Hit<Label>],
        graph: &Graph<Label>,
        view: &mut View,
    ) -> Vec<Reference<Label>> {
        let gaps = hits
            .iter()
            .filter_map(|hit| hit.node.checked_sub(graph.nodes()));
        let through_gaps = gaps
            .flat_map(|gap| &self.gaps[gap].nodes)
            .copied()
            .collect();
        self.waits
            .of_thing(view, graph, &thing.path, hits, &through_gaps)
    }

    /// Notes what the gaps wait for: what a later discovery finds there depends on that.
    fn record_gaps(&self, graph: &Graph<Label>, view: &mut View) {
        for waiting in &self.gaps {
            let reads = waiting.nodes.iter().map(|node| graph.node(*node).to_vec());
            view.seen_reads.add_gap(&waiting.gap.path, reads);
        }
    }

    /// Notes the attributes of the edges whose references all name one. The hits are sorted.
    fn note_attributes(&mut self, reader: usize, hits: &[Hit<Label>], view: &View) {
        for edge in hits.chunk_by(|a, b| a.node == b.node) {
            if edge
                .iter()
                .all(|hit| !hit.by_provider && !view.attribute_of(hit).is_empty())
            {
                for hit in edge {
                    self.reads
                        .add(reader, hit.node, &view.label(view.attribute_of(hit)[0]));
                }
            }
        }
    }

    /// Notes a declaration that refers to an attribute which no node has.
    fn look_at(&mut self, thing: &Found, hits: &[Hit<Label>], graph: &Graph<Label>, view: &View) {
        let nodes = hits.iter().filter(|hit| hit.node < graph.nodes());
        let mut lacking = nodes.map(|hit| view.lacking(graph.node(hit.node), &hit.rest));
        if lacking.any(|label| label.is_some()) {
            self.wrong.push(thing.path.clone());
        }
    }

    /// Keeps the gaps that may hold nodes, with what each waits for.
    fn close(&mut self, gaps: Vec<Gap>, reasons: &mut Reasons<'_>) {
        let mut open: Vec<Gap> = Vec::new();
        for gap in gaps {
            // Whatever a clause could write into a node or a call is an unknown value there.
            let is_in_call =
                (1..=gap.path.len()).any(|length| reasons.view.calls.contains(&gap.path[..length]));
            if is_in_call && gap.whole.is_none() || reasons.graph.is_in_node(&gap.path) {
                continue;
            }
            if !gap.may_hold_nodes(reasons.view, reasons.graph) {
                // A wrong name is an error in plain data too, because it may have been meant to
                // declare nodes.
                let missing = gap
                    .whole
                    .is_some_and(|w| reasons.view.ev.is_missing(w.error));
                if missing && let fails @ Open::Fails(_) = reasons.of_gap(&gap) {
                    self.refuse(&gap, &fails, reasons.view);
                }
                self.data_gaps.push(gap);
                continue;
            }
            if gap.outer < gap.path.len() {
                self.data_gaps.push(gap.clone());
            }
            match reasons.of_gap(&gap) {
                Open::Node if gap.whole.is_some_and(|whole| whole.fixed) => {
                    let name = match &gap.path[..] {
                        [] => "the package".to_owned(),
                        path => reasons.view.text(path),
                    };
                    let error = format!(
                        "{name}: which attributes it has is known only after an apply; write their names as literals"
                    );
                    let error = SpecErrors::at(error, gap.position.as_ref());
                    self.errors.append(error);
                }
                Open::Node => open.push(gap),
                other => self.refuse(&gap, &other, reasons.view),
            }
        }
        self.look_into(&open, reasons);
        let mut indexes: HashMap<Path, usize> = HashMap::new();
        for gap in &open {
            let next = indexes.len();
            if *indexes.entry(gap.path.clone()).or_insert(next) == next {
                reasons.graph.add_gap(&gap.path);
            }
        }
        for gap in open {
            let references = gap.deciding(reasons.view);
            let Reasons { view, graph } = reasons;
            let (hits, mut positions) = graph.lead(references, *view);
            let seen = self.waits.of_unknown(view, graph, gap.error(), &hits);
            positions.extend(graph.lead(seen, *view).1);
            let index = indexes[&gap.path];
            if index == self.gaps.len() {
                self.gaps.push(Waiting {
                    gap,
                    nodes: BTreeSet::new(),
                    readers: BTreeSet::new(),
                    outputs: BTreeSet::new(),
                });
            }
            self.gaps[index].nodes.extend(positions.into_keys());
        }
        self.look_through();
    }

    /// Reports errors in the bodies of waiting conditions now, instead of in the next plan.
    fn look_into(&mut self, open: &[Gap], reasons: &mut Reasons<'_>) {
        let mut last = None;
        for gap in open {
            // A clause has a gap for each of its fields.
            let new = last != gap.part;
            last = gap.part;
            if new
                && let Some(part) = gap.part
                && let Err(errors) = reasons.wrong_bodies(&part).into_result()
                && self.refused.insert(errors.to_string())
            {
                self.errors.append(errors);
            }
        }
    }

    /// Makes a gap that waits for another gap wait for that one's nodes.
    fn look_through(&mut self) {
        let count = self.addresses.len();
        loop {
            let before: usize = self.gaps.iter().map(|gap| gap.nodes.len()).sum();
            for at in 0..self.gaps.len() {
                let others = self.gaps[at].nodes.range(count..);
                let more = others.flat_map(|other| &self.gaps[other - count].nodes);
                let more: Vec<usize> = more.copied().collect();
                self.gaps[at].nodes.extend(more);
            }
            if before == self.gaps.iter().map(|gap| gap.nodes.len()).sum::<usize>() {
                break;
            }
        }
        for gap in &mut self.gaps {
            gap.nodes.retain(|number| *number < count);
        }
    }

    fn refuse(&mut self, gap: &Gap, open: &Open, view: &View) {
        let what = match &gap.path[..] {
            [] => "which resources exist".to_owned(),
            path => format!("{}: which resources exist", view.text(path)),
        };
        let errors = match open {
            Open::Depends { on, tag } => {
                SpecErrors::at(depends(&what, on, *tag), gap.position.as_ref())
            }
            Open::Fails(errors) => errors.clone(),
            Open::Node | Open::Nothing | Open::Null => return,
        };
        if self.refused.insert(errors.to_string()) {
            self.errors.append(errors);
        }
    }

    /// Adds an output to the readers of the gaps among its references.
    fn note_output(&mut self, output: &Address, positions: &BTreeMap<usize, Pos>) {
        let first = self.addresses.len();
        for (number, _) in positions.range(first..) {
            self.gaps[number - first].outputs.insert(output.clone());
        }
    }

    /// Replaces each gap by the nodes that it waits for.
    pub(super) fn with_gaps(
        &mut self,
        mut positions: BTreeMap<usize, Pos>,
        reader: Option<usize>,
    ) -> BTreeMap<usize, Pos> {
        for (number, pos) in positions.split_off(&self.addresses.len()) {
            let gap = &mut self.gaps[number - self.addresses.len()];
            gap.readers.extend(reader);
            for node in &gap.nodes {
                positions.entry(*node).or_insert(pos);
            }
        }
        positions
    }

    /// # Errors
    /// Fails if the set of nodes is undecided and no apply can decide it.
    pub(super) fn decided(&mut self) -> Result<(), SpecErrors> {
        std::mem::take(&mut self.errors).into_result()
    }

    /// Returns the containers whose nodes only an apply decides.
    pub(super) fn open(&self, view: &View) -> Containers {
        let mut open = Containers::default();
        for waiting in &self.gaps {
            let path = match &waiting.gap.path[..] {
                [] => None,
                path => view.address(path),
            };
            open.add(OpenContainer {
                undecided: Undecided::Resources,
                path,
                waits_for: self.sorted(waiting.nodes.iter().copied()),
                readers: self.sorted(waiting.readers.iter().copied()),
                outputs: waiting.outputs.iter().cloned().collect(),
                position: waiting.gap.position.clone(),
            });
        }
        open
    }

    pub(super) fn sorted(&self, numbers: impl Iterator<Item = usize>) -> Vec<Address> {
        let mut addresses: Vec<Address> = numbers.map(|n| self.addresses[n].clone()).collect();
        addresses.sort();
        addresses
    }

    /// # Errors
    /// Fails if there is a dependency cycle.
    pub(super) fn check(&self, view: &View) -> Result<(), SpecErrors> {
        let direct: Vec<Vec<usize>> = self
            .nodes
            .iter()
            .map(|edges| edges.keys().copied().collect())
            .collect();
        let mut errors = SpecErrors::default();
        for group in cycles(&direct) {
            let names = self.sorted(group.iter().copied());
            let names: Vec<&str> = names.iter().map(Address::as_str).collect();
            let mut error =
                Diagnostic::error(format!("dependency cycle between {}", names.join(", ")))
                    .with_code(crate::codes::CYCLE);
            let mut lines = Vec::new();
            for from in &group {
                let inside = self.nodes[*from]
                    .iter()
                    .filter(|(to, _)| group.contains(to));
                for (to, pos) in inside {
                    let (from, to) = (&self.addresses[*from], &self.addresses[*to]);
                    let at = view.locate(*pos);
                    if let Some(at) = &at {
                        let label = pravo_state::Label::new(at.clone(), None);
                        error.add_label(label.with_text(format!("{from} reads {to}")));
                    }
                    let at = at.map(|p| format!(" ({p})")).unwrap_or_default();
                    lines.push(format!("  {from} reads {to}{at}"));
                }
            }
            lines.sort();
            error.detail = lines.join("\n");
            errors.0.push(error);
        }
        errors.into_result()
    }
}
