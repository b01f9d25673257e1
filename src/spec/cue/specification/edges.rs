//! Computes the dependencies of nodes, outputs and providers.
//!
//! `build.rs` calls [`Edges::new`] with all that discovery has found.
//!
//! A missing edge would let a plan skip a resource that a change reaches, so edges come from two
//! sources: the references in the text, and the values that the evaluator was seen to wait for.
//! Whoever reads into a gap depends on the nodes that the gap waits for. Until that is resolved,
//! gaps have numbers too, which follow those of the nodes and ephemeral values.
//!
//! Read next: `src/spec/cue/graph.rs` follows a reference to its node, and `edges/gaps.rs` sorts
//! out the gaps.

mod gaps;

use super::build::has_value;
use super::calls::Part;
use super::containers::Containers;
use crate::cue::discover::{Gap, Kind, KindStruct};
use crate::cue::graph::{Graph, Hit, Reference, References};
use crate::cue::reason::Reasons;
use crate::cue::view::{Path, View};
use crate::cue::waits::Waits;
use crate::{AttributeReads, Needs, OpenContainer, SpecErrors, Undecided};
use pravo_cue::eval::label::Label;
use pravo_cue::syntax::source::Pos;
use pravo_model::cycle::cycles;
use pravo_model::{Address, Diagnostic};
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
#[derive(Default)]
pub(super) struct Edges {
    /// The address of each node and ephemeral value, by its number.
    pub(super) addresses: Vec<Address>,
    /// For each node, the numbers of its dependencies, each with the position of the first
    /// reference.
    pub(super) nodes: Vec<BTreeMap<usize, Pos>>,
    /// The dependencies of each output.
    pub(super) outputs: Vec<Vec<usize>>,
    /// The attributes that each edge reads.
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

    /// The gaps that may hold nodes.
    pub(super) gaps: Vec<Waiting>,
    /// The gaps that look like plain data, and the outer parts of the others. They make no edges.
    pub(super) data_gaps: Vec<Gap>,
    /// The errors of gaps that no apply can decide.
    errors: SpecErrors,
    /// The texts of these errors, so that each is reported once.
    refused: HashSet<String>,
    /// Finds the values that the evaluator waits for.
    waits: Waits,
}

impl Edges {
    /// Follows all references, and all that unknowns wait for.
    pub(super) fn new(
        found: &[KindStruct],
        gaps: Vec<Gap>,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) -> Self {
        let numbered = found.iter().filter(|it| has_value(it.kind));
        let mut edges = Self {
            addresses: numbered.map(|it| it.address.clone()).collect(),
            ..Self::default()
        };

        // References lead through gaps and providers, so the graph has to know about these first.
        edges.add_gaps(gaps, &mut Reasons { view, graph });
        edges.add_seen_reads_of_providers(found, graph, view);

        let node_count = found.iter().filter(|it| it.kind.is_node()).count();
        for declared in found {
            match (declared.part, declared.kind) {
                (Some(part), _) => edges.add_part(declared, part, graph, view),
                (None, kind) if has_value(kind) => {
                    edges.add_node(declared, node_count, graph, view)
                }
                (None, Kind::Output) => edges.add_output(declared, graph, view),
                (None, Kind::Provider) => edges.add_provider(declared, graph, view),
                (None, _) => {}
            }
        }

        edges.remember_gaps(graph, view);
        edges
    }

    /// Tells the graph what each provider waits for beyond its references. Its nodes inherit that.
    fn add_seen_reads_of_providers(
        &mut self,
        found: &[KindStruct],
        graph: &mut Graph<Label>,
        view: &mut View,
    ) {
        let providers = found.iter().filter(|it| it.kind == Kind::Provider);
        for (number, provider) in providers.enumerate() {
            let (hits, _) = graph.reads(&provider.path, view);
            let seen = self.seen_reads(provider, &hits, graph, view);
            graph.add_provider_reads(number, seen.into_iter().map(|read| read.path).collect());
        }
    }

    /// Adds the edges of the next node or ephemeral value. The first `node_count` numbers are of
    /// nodes.
    fn add_node(
        &mut self,
        declared: &KindStruct,
        node_count: usize,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) {
        let this = self.nodes.len();
        let mut references = view.node_references(&declared.path);
        references.read.extend(graph.members(references.named));
        let (hits, mut dependencies) = self.follow(declared, references.read, graph, view);

        // Attributes are not tracked through an ephemeral value or an undecided clause.
        if hits.iter().all(|hit| hit.node < node_count) {
            self.note_attributes(this, &hits, view);
        }

        // A node may read its own attributes. Only if its provider reads it is that a cycle.
        if dependencies.contains_key(&this) {
            self.to_themselves.push(this);
        }
        if !hits.iter().any(|hit| hit.node == this && hit.by_provider) {
            dependencies.remove(&this);
        }

        let dependencies = self.with_gaps(dependencies, Some(this));
        self.nodes.push(dependencies);
    }

    /// Adds the edges that CUE has for the next part of a call.
    fn add_part(
        &mut self,
        declared: &KindStruct,
        part: Part,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) {
        let references = part.references(declared, graph, view);
        let dependencies =
            references.map(|references| self.follow(declared, references, graph, view).1);
        let dependencies = self.with_gaps(dependencies.unwrap_or_default(), Some(self.nodes.len()));
        self.nodes.push(dependencies);
    }

    fn add_output(&mut self, output: &KindStruct, graph: &mut Graph<Label>, view: &mut View) {
        let references = view.references(&output.path);
        let (_, dependencies) = self.follow(output, references, graph, view);
        self.add_output_to_gaps(&output.address, &dependencies);

        let dependencies = self.with_gaps(dependencies, None);
        self.outputs.push(dependencies.into_keys().collect());
    }

    fn add_provider(&mut self, provider: &KindStruct, graph: &mut Graph<Label>, view: &mut View) {
        let references = view.references(&provider.path);
        let (_, dependencies) = self.follow(provider, references, graph, view);

        let dependencies = self.with_gaps(dependencies, None);
        self.providers.push(dependencies.into_keys().collect());
    }

    /// Returns the parts of nodes that a declaration reads, and those nodes by number, each with
    /// the position of its first reference.
    fn follow(
        &mut self,
        declared: &KindStruct,
        references: Vec<Reference<Label>>,
        graph: &mut Graph<Label>,
        view: &mut View,
    ) -> (Vec<Hit<Label>>, BTreeMap<usize, Pos>) {
        let (mut hits, dependencies) = graph.lead(references, view);
        self.note_unknown_attributes(declared, &hits, &*graph, &*view);

        let seen = self.seen_reads(declared, &hits, graph, view);
        if seen.is_empty() {
            return (hits, dependencies);
        }

        // Where both sources give an edge, the position in the text wins.
        let (more, mut all_dependencies) = graph.lead(seen, view);
        all_dependencies.extend(dependencies);

        hits.extend(more);
        hits.sort();
        hits.dedup();
        (hits, all_dependencies)
    }

    /// Returns what the evaluator waits for in a declaration, beyond what its references lead to.
    fn seen_reads(
        &mut self,
        declared: &KindStruct,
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
            .of_thing(view, graph, &declared.path, hits, &through_gaps)
    }

    /// Notes what the gaps wait for: what a later discovery finds there depends on that.
    fn remember_gaps(&self, graph: &Graph<Label>, view: &mut View) {
        for waiting in &self.gaps {
            let reads = waiting.nodes.iter().map(|node| graph.node(*node).to_vec());
            view.seen_reads.add_gap(&waiting.gap.path, reads);
        }
    }

    /// Notes the attributes of the edges whose references all name one. The hits are sorted.
    fn note_attributes(&mut self, reader: usize, hits: &[Hit<Label>], view: &View) {
        let names_attribute =
            |hit: &Hit<Label>| !hit.by_provider && !view.attribute_of(hit).is_empty();

        for edge in hits.chunk_by(|a, b| a.node == b.node) {
            if !edge.iter().all(names_attribute) {
                continue;
            }
            for hit in edge {
                let attribute = view.label(view.attribute_of(hit)[0]);
                self.reads.add(reader, hit.node, &attribute);
            }
        }
    }

    /// Notes a declaration that refers to an attribute which no node has.
    fn note_unknown_attributes(
        &mut self,
        declared: &KindStruct,
        hits: &[Hit<Label>],
        graph: &Graph<Label>,
        view: &View,
    ) {
        let nodes = hits.iter().filter(|hit| hit.node < graph.nodes());
        let mut lacking = nodes.map(|hit| view.lacking(graph.node(hit.node), &hit.rest));
        if lacking.any(|label| label.is_some()) {
            self.wrong.push(declared.path.clone());
        }
    }

    /// Adds an output to the readers of the gaps among its references.
    fn add_output_to_gaps(&mut self, output: &Address, dependencies: &BTreeMap<usize, Pos>) {
        let first = self.addresses.len();
        for (number, _) in dependencies.range(first..) {
            self.gaps[number - first].outputs.insert(output.clone());
        }
    }

    /// Replaces each gap by the nodes that it waits for.
    pub(super) fn with_gaps(
        &mut self,
        mut dependencies: BTreeMap<usize, Pos>,
        reader: Option<usize>,
    ) -> BTreeMap<usize, Pos> {
        for (number, pos) in dependencies.split_off(&self.addresses.len()) {
            let gap = &mut self.gaps[number - self.addresses.len()];
            gap.readers.extend(reader);
            for node in &gap.nodes {
                dependencies.entry(*node).or_insert(pos);
            }
        }
        dependencies
    }

    /// Fails if the set of nodes is undecided, and no apply can decide it.
    pub(super) fn refuse_undecidable_gaps(&mut self) -> Result<(), SpecErrors> {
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
                shared: Default::default(),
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

    /// Returns the addresses that these numbers stand for, sorted.
    pub(super) fn sorted(&self, numbers: impl Iterator<Item = usize>) -> Vec<Address> {
        let mut addresses: Vec<Address> = numbers.map(|n| self.addresses[n].clone()).collect();
        addresses.sort();
        addresses
    }

    /// Returns the dependencies of each provider, sorted.
    pub(super) fn provider_dependencies(&self) -> Vec<Vec<Address>> {
        self.providers
            .iter()
            .map(|numbers| self.sorted(numbers.iter().copied()))
            .collect()
    }

    /// Fails with one error for each group of nodes that depend on each other.
    pub(super) fn refuse_cycles(&self, view: &View) -> Result<(), SpecErrors> {
        let direct: Vec<Vec<usize>> = self
            .nodes
            .iter()
            .map(|edges| edges.keys().copied().collect())
            .collect();

        let mut errors = SpecErrors::default();
        for group in cycles(&direct) {
            errors.0.push(self.cycle_error(&group, view));
        }
        errors.into_result()
    }

    /// Names each edge within the group, with the reference that makes it.
    fn cycle_error(&self, group: &[usize], view: &View) -> Diagnostic {
        let addresses = self.sorted(group.iter().copied());
        let names = Vec::from_iter(addresses.iter().map(Address::as_str)).join(", ");
        let mut error = Diagnostic::error(format!("dependency cycle between {names}"))
            .with_code(crate::codes::CYCLE);

        let mut lines = Vec::new();
        for from in group {
            for (to, pos) in self.nodes[*from]
                .iter()
                .filter(|(to, _)| group.contains(to))
            {
                let edge = format!("{} reads {}", self.addresses[*from], self.addresses[*to]);
                match view.locate(*pos) {
                    Some(position) => {
                        lines.push(format!("  {edge} ({position})"));
                        error.add_label(pravo_model::Label::new(position, None).with_text(edge));
                    }
                    None => lines.push(format!("  {edge}")),
                }
            }
        }

        lines.sort();
        error.detail = lines.join("\n");
        error
    }
}
