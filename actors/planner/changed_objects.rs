//! Says which outputs a partial plan or apply writes: those that read an object which it changes.
//!
//! Otherwise an output would keep naming an object that is gone.

use super::context::RunContext;
use super::results::PlanResults;
use crate::evaluator::rounds::Describe;
use crate::evaluator::state::ConfigMatch;
use crate::graph::ResourceGraph;
use crate::run::RunError;
use pravo_model::{Address, Mode};
use pravo_plan::saved::Selection;
use pravo_spec::{NodeView, OutputDecl};
use std::collections::{HashMap, HashSet};

/// The objects that change.
pub(super) struct ChangedObjects<'a> {
    context: &'a RunContext,
    /// Each address, with true if its object is replaced or removed.
    is_lost: HashMap<&'a Address, bool>,
    /// The loops that lose an instance. No output depends on that one any more, but one that has
    /// read it still depends on the others.
    shrunk: HashSet<String>,
    /// The names by which an output may refer to those loops, or to what lies around them. It has
    /// no edge to a loop that loses its last instance.
    shrunk_names: HashSet<String>,
}

impl<'a> ChangedObjects<'a> {
    /// Takes each address with true if its object is replaced or removed.
    pub(super) fn new(
        context: &'a RunContext,
        changes: impl Iterator<Item = (&'a Address, bool)>,
    ) -> Self {
        let graph = &context.graph;
        let is_lost = HashMap::<&Address, bool>::from_iter(changes);
        let removed = is_lost.keys().filter(|it| graph.index(it).is_none());
        let (mut shrunk, mut shrunk_names) = (HashSet::new(), HashSet::new());
        for address in removed {
            let Some(name) = loop_around(graph, address) else {
                continue;
            };
            let calls = name.match_indices('.').map(|(end, _)| &name[..end]);
            shrunk_names.extend(calls.chain([&*name]).map(str::to_owned));
            shrunk_names.extend(outermost_struct(address));
            shrunk.insert(name);
        }
        Self {
            context,
            is_lost,
            shrunk,
            shrunk_names,
        }
    }

    /// Returns true if an output has to be written, although the nodes with an `is_unapplied` index
    /// stay as they are.
    ///
    /// In CUE, a reader sees an edit of such a node although it is not applied. That is better than
    /// to name an object that is gone, but not than an old value of one that is still there.
    pub(super) async fn outdate(
        &self,
        output: &OutputDecl,
        is_unapplied: impl Fn(usize) -> bool,
    ) -> Result<bool, RunError> {
        if self.has_lost_input(output) {
            return Ok(true);
        }
        if !output
            .dependencies
            .iter()
            .any(|it| self.is_lost.contains_key(it))
        {
            return Ok(false);
        }

        let graph = &self.context.graph;
        let inputs = output.dependencies.iter().filter_map(|it| graph.index(it));
        let as_written = inputs.filter(|it| graph.dependents_see(*it) == NodeView::Text);
        let question = Describe(as_written.filter(|it| is_unapplied(*it)).collect());
        let described = self.context.evaluator.ask(question).await?;
        Ok(described
            .iter()
            .all(|it| it.against_record == ConfigMatch::Same))
    }

    /// Returns true if an output may have read an object that is replaced or removed.
    pub(super) fn has_lost_input(&self, output: &OutputDecl) -> bool {
        let is_in_shrunk_loop = |input: &Address| {
            let name = || loop_around(&self.context.graph, input);
            !self.shrunk.is_empty() && name().is_some_and(|it| self.shrunk.contains(&it))
        };

        let mut inputs = output.dependencies.iter();
        output.loops.iter().any(|it| self.shrunk_names.contains(it))
            || inputs.any(|it| self.is_lost.get(it) == Some(&true) || is_in_shrunk_loop(it))
    }
}

/// The loops whose keys are edited, in a plan that leaves that edit out.
pub(super) struct UnappliedLoops {
    /// By the name of each loop, the instances that the text gives it.
    instances: HashMap<String, Vec<Address>>,
}

impl UnappliedLoops {
    pub(super) fn of(graph: &ResourceGraph, results: &PlanResults) -> Self {
        let is_managed = |index: usize| graph.nodes[index].decl.mode == Mode::Managed;
        let comes_or_goes = |it: &&Address| match (graph.index(it), results.records.get(it)) {
            (Some(index), None) => is_managed(index) && has_key(graph, it),
            (None, Some(record)) => record.mode == Mode::Managed,
            _ => false,
        };
        let edited = results.left_out.iter().filter(comes_or_goes);
        let names = edited.filter_map(|it| loop_around(graph, it));
        let mut instances = HashMap::<_, Vec<_>>::from_iter(names.map(|it| (it, Vec::new())));

        for node in graph.nodes.iter().filter(|_| !results.left_out.is_empty()) {
            let name = loop_around(graph, &node.decl.address);
            if let Some(all) = name.and_then(|it| instances.get_mut(&it)) {
                all.push(node.decl.address.clone());
            }
        }
        Self { instances }
    }

    /// Returns true if an output reads the whole of such a loop, and so would show its new keys.
    pub(super) fn are_shown_by(&self, output: &OutputDecl) -> bool {
        let is_read = |it: &Address| output.dependencies.binary_search(it).is_ok();
        let mut loops = output.loops.iter().filter_map(|it| self.instances.get(it));
        loops.any(|instances| instances.iter().all(is_read))
    }
}

/// Returns true if an output names only loops without instances, and `-only` names them all.
pub(super) fn reads_only_empty_targets(
    graph: &ResourceGraph,
    output: &OutputDecl,
    selection: &Selection,
) -> bool {
    let Selection::Only(names) = selection else {
        return false;
    };
    let is_named = |name: &String| {
        let mut loops = names.iter().filter_map(|it| loop_around(graph, it));
        loops.any(|it| it == *name)
    };
    output.dependencies.is_empty() && !output.loops.is_empty() && output.loops.iter().all(is_named)
}

fn has_key(graph: &ResourceGraph, address: &Address) -> bool {
    let instance = graph.spelling.instance(address);
    instance.is_some_and(|it| it.key.is_some())
}

/// Returns true if no output that depends on a node may be written while that has no object. In
/// CUE it would show the arguments of a resource that does not exist. All else is unknown, and so
/// keeps only the outputs from being written that really use it.
pub(super) fn must_exist(graph: &ResourceGraph, index: usize) -> bool {
    graph.nodes[index].decl.mode == Mode::Managed && graph.dependents_see(index) == NodeView::Text
}

/// Returns a name that an address shares with the other instances of its loop: that of its block if
/// the text still has one, or in CUE that of the outermost struct around it.
fn loop_around(graph: &ResourceGraph, address: &Address) -> Option<String> {
    if let Some(instance) = graph.spelling.instance(address) {
        let is_declared = |it: &Address| {
            graph.index(it).is_some() || graph.undeclared.is_empty_block(it, &|_| false)
        };
        if is_declared(address) {
            return Some(instance.block());
        }

        // The block may have moved in the same edit.
        let moved = graph.undeclared.fate(address, &instance.kind)?.address;
        let instance = graph.spelling.instance(&moved)?;
        return is_declared(&moved).then(|| instance.block());
    }
    outermost_struct(address)
}

fn outermost_struct(address: &Address) -> Option<String> {
    let steps = address.steps();
    (steps.len() > 1).then(|| Address::from_steps(&steps[..1]).to_string())
}
