//! Computes the steps of an apply and their order.

use super::groups::{Barrier, barriers};
use super::outages::{self, Outage};
use super::transitive::through;
use super::{Edges, Graph, closure, components, declared, renewals, sorted};
use pravo_model::Address;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

/// The number of dependencies up to which a task has its own edge from each.
const MAX_OWN_EDGES: usize = 2;

/// The kind of work that an apply does for a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepKind {
    /// Its object is created or read, or only its record is written.
    Made,
    /// Its object is changed in place.
    Changed,
    /// Its object is destroyed, and then another one is created.
    Replaced,
    /// A new object is created or the current one is kept, and then the older ones are destroyed.
    Renewed,
    /// Its record is removed. Its object is destroyed unless it is deliberately kept.
    Gone,
}

impl StepKind {
    /// Returns true if it destroys an object or removes a record.
    pub fn ends(self) -> bool {
        matches!(self, Self::Replaced | Self::Renewed | Self::Gone)
    }
}

/// A node that an apply works on.
#[derive(Clone, Copy, Debug)]
pub struct Task<'a> {
    /// The node.
    pub address: &'a Address,
    /// Its address in the text. That is another one if a destroy comes before its move.
    pub declared_as: &'a Address,
    /// The kind of work.
    pub step_kind: StepKind,
    /// True if only its deposed objects are destroyed, and the current one stays.
    pub keeps_object: bool,
    /// Its declared dependencies, sorted. Empty if the node is removed.
    pub declared: &'a [Address],
    /// For an update, the nodes that it will use, also through data sources, sorted.
    pub will_use: &'a [Address],
    /// Its recorded dependencies. Empty if it has no record.
    pub recorded: &'a [Address],
    /// The other nodes that its object may use, such as those behind a data source.
    pub indirect: &'a [Address],
    /// The dependencies of its deposed objects.
    pub deposed: &'a [Address],
    /// The nodes whose changes a data source waits for. It is read after those that are removed.
    pub awaited: &'a [Address],
    /// The node that creates an object which may be the one that is destroyed here.
    pub successor: Option<&'a Address>,
}

impl Task<'_> {
    /// Returns true if its object does not use a node or a group after its update.
    pub(super) fn leaves(&self, used: &Address) -> bool {
        self.will_use.binary_search(used).is_err()
    }
}

/// A step of an apply, with the index of its task. A replacement has two steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Destroys the old object, or removes the record.
    End(usize),
    /// Creates, updates or reads the object, or only writes its record.
    Make(usize),
    /// Does nothing, but passes on the order between other steps.
    Pass,
}

/// The steps of an apply, which are identified by their index.
#[derive(Clone, Debug)]
pub struct StepOrder {
    /// The steps, those of the first task first.
    pub steps: Vec<Step>,
    /// For each step, the outage that it is a part of.
    pub outages: Vec<Option<Outage>>,
    /// For each step, those that it waits for.
    pub(crate) before: Edges,
    /// For each step, those that wait for it.
    pub(crate) after: Edges,
}

impl StepOrder {
    /// Marks in `is_blocked` all steps that wait for a failed one, directly or not.
    pub fn block_after(&self, failed: usize, is_blocked: &mut [bool]) {
        let mut open = self.after[failed].to_vec();
        while let Some(step) = open.pop() {
            if !std::mem::replace(&mut is_blocked[step], true) {
                open.extend(&self.after[step]);
            }
        }
    }

    /// Returns the step that creates the replacement, if this one destroys an old object.
    pub fn replacement_of(&self, step: usize) -> Option<usize> {
        let Step::End(task) = self.steps[step] else {
            return None;
        };
        (self.steps[make_of(task)] != Step::Pass).then(|| make_of(task))
    }
}

/// The reason why one step waits for another. In a cycle, the reasons listed first give way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum OrderingReason {
    /// The destroyed object has a successor, which the other one is to use.
    InUse,
    /// The replacement of a destroyed object reads the other one. If that fails, the old object
    /// still exists.
    Care,
    /// The text says that a destroyed object uses another destroyed one.
    Declared,
    /// A record keeps an edge until its users are destroyed, in case that fails.
    KeepsEdge,
    /// An update comes before the destroy of something that it used through other objects.
    Distant,
    /// The created object may be the same as the destroyed one, at a new address.
    Same,
    /// A destroyed object used one that is changed in place, and may not be found after the change.
    Reach,
    /// An object that is updated in place stops using the destroyed one.
    Leave,
    /// A destroyed object was used indirectly. Such edges may be older than all others.
    Older,
    /// A destroyed object was used by a deposed one, which may be older than the object.
    Deposed,
    /// A destroyed object used the group of another, which may have joined it only later.
    Group,
    /// The order is required.
    Must,
}

pub(super) struct Edge {
    pub(super) first: usize,
    pub(super) then: usize,
    pub(super) reason: OrderingReason,
}

/// Orders the steps of an apply:
///
/// - An object is created or updated after everything that it reads.
/// - An object is destroyed after its recorded dependents are destroyed or have stopped using it. A
///   dependent that is updated in place and keeps using it waits for its replacement.
/// - With `create_before_destroy`, the new object is created, then all below it is created,
///   updated or read, and then the old object is destroyed.
/// - If the rules above allow it, an object is destroyed before its dependencies are updated, after
///   its dependents in the text, and after everything that its replacement waits for.
/// - If they allow it, an object is also destroyed before its successor is created, and before a
///   data source that depended on it is read.
///
/// `estate` has all declared edges, and `recorded` those of all records. Both order two steps even
/// through nodes that have no task.
///
/// # Errors
/// Returns the nodes of a cycle, sorted.
pub fn apply_order(
    tasks: &[Task<'_>],
    estate: &Graph,
    recorded: &Graph,
) -> Result<StepOrder, Vec<Address>> {
    let kept = between(tasks, estate);
    let (mut edges, mut count) = edges(tasks, estate, &kept);

    let task_of: HashMap<usize, usize> = (0..tasks.len())
        .filter_map(|task| Some((recorded.index(tasks[task].address)?, task)))
        .collect();
    let through = through(tasks, &task_of, recorded, count);
    edges.extend(through.edges);
    count += through.steps;

    let barriers = barriers(tasks, &task_of, recorded, count);
    edges.extend(barriers.iter().flat_map(Barrier::edges));
    count += barriers.len();
    count += renewals::add(tasks, estate, count, &mut edges);
    count += declared::add(tasks, estate, count, &mut edges);

    let mut edges = without_cycles(edges, 2 * tasks.len()..count, &barriers);

    // A cycle that is left has only required edges.
    let (before, after) = neighbours(count, &edges);
    if sorted(&before, &after).is_none() {
        let component_of = components(&before);
        let tied = edges
            .iter()
            .filter(|e| component_of[e.first] == component_of[e.then]);
        let mut names: Vec<Address> = tied
            .filter_map(|e| tasks.get(e.first / 2))
            .map(|task| task.address.clone())
            .collect();
        names.sort();
        names.dedup();
        return Err(names);
    }

    let outages = outages::add(tasks, count, &mut edges);
    let count = outages.len();
    let (before, after) = neighbours(count, &edges);

    let mut steps = Vec::with_capacity(count);
    for (at, task) in tasks.iter().enumerate() {
        let end = task.step_kind.ends().then_some(Step::End(at));
        let make = (task.step_kind != StepKind::Gone).then_some(Step::Make(at));
        steps.extend([end.unwrap_or(Step::Pass), make.unwrap_or(Step::Pass)]);
    }
    steps.resize(count, Step::Pass);
    Ok(StepOrder {
        steps,
        outages,
        before,
        after,
    })
}

/// Returns the edges without the cycles that old and new ones form together. It takes them by their
/// reasons, the strongest first, and leaves out those that would close a cycle.
///
/// `passes` are the steps that only pass an order on. Many steps may wait for one of them, so the
/// edges into those are taken before the others of their reason.
fn without_cycles(edges: Vec<Edge>, passes: Range<usize>, barriers: &[Barrier]) -> Vec<Edge> {
    let (before, after) = neighbours(passes.end, &edges);
    if sorted(&before, &after).is_some() {
        return edges;
    }

    let mut by_strength = BTreeMap::<_, Vec<Edge>>::new();
    for edge in edges {
        let strength = (edge.reason, passes.contains(&edge.then));
        by_strength.entry(strength).or_default().push(edge);
    }

    let mut kept = Vec::new();
    for ((reason, leads_to_pass), mut edges) in by_strength.into_iter().rev() {
        if reason != OrderingReason::Must {
            let component_of = components(&neighbours(passes.end, kept.iter().chain(&edges)).0);
            edges.retain(|it| component_of[it.first] != component_of[it.then]);

            let cut = barriers
                .iter()
                .filter(|it| it.reason == reason && !leads_to_pass);
            edges.extend(cut.flat_map(|it| it.bypasses(&component_of)));
        }
        kept.append(&mut edges);
    }
    kept
}

/// Returns the step that destroys the old object of a task.
pub(super) fn end_of(task: usize) -> usize {
    2 * task
}

/// Returns the step that creates or updates the object of a task.
pub(super) fn make_of(task: usize) -> usize {
    2 * task + 1
}

/// Returns the indexes of the nodes and groups that have no task but lie between two tasks.
fn between(tasks: &[Task<'_>], estate: &Graph) -> Vec<usize> {
    let indexes: Vec<usize> = tasks
        .iter()
        .filter_map(|task| estate.index(task.address))
        .collect();
    nodes_between(&indexes, estate)
}

/// Returns the indexes of the other nodes and groups on the paths from one of these to another.
pub(super) fn nodes_between(ends: &[usize], estate: &Graph) -> Vec<usize> {
    let mut is_user = closure(&estate.downstream, ends.iter().copied());
    let is_used = closure(&estate.upstream, ends.iter().copied());
    for end in ends {
        is_user[*end] = false;
    }
    Vec::from_iter((0..is_used.len()).filter(|it| is_user[*it] && is_used[*it]))
}

/// Returns the edges that the tasks themselves ask for, and the number of steps so far.
fn edges(tasks: &[Task<'_>], estate: &Graph, kept: &[usize]) -> (Vec<Edge>, usize) {
    let indexes: HashMap<&Address, usize> = tasks
        .iter()
        .enumerate()
        .map(|(at, task)| (task.address, at))
        .collect();
    let passes: HashMap<usize, usize> = kept
        .iter()
        .enumerate()
        .map(|(at, index)| (*index, 2 * tasks.len() + at))
        .collect();
    let made = |address: &Address| match indexes.get(address) {
        Some(at) => Some(make_of(*at)),
        None => passes.get(&estate.node_or_group(address)?).copied(),
    };

    let mut edges = Vec::new();
    let mut add_edge = |first, then, reason| {
        edges.push(Edge {
            first,
            then,
            reason,
        })
    };

    // A node without a task still passes on the order from its inputs to its readers.
    for (at, index) in kept.iter().enumerate() {
        let upstream = estate.upstream[*index].iter();
        for first in upstream.filter_map(|up| made(estate.address(*up))) {
            add_edge(first, 2 * tasks.len() + at, OrderingReason::Must);
        }
    }

    // Tasks with the same long list of dependencies wait for one step, which waits for the list.
    let mut count = 2 * tasks.len() + kept.len();
    let mut shared_passes = HashMap::new();

    for (at, task) in tasks.iter().enumerate() {
        let (end, make) = (end_of(at), make_of(at));
        let replaced = task.step_kind == StepKind::Replaced;
        match task.step_kind {
            StepKind::Replaced => add_edge(end, make, OrderingReason::Must),
            StepKind::Renewed => add_edge(make, end, OrderingReason::Must),
            StepKind::Made | StepKind::Changed | StepKind::Gone => {}
        }
        if let Some(successor) = task.successor.and_then(|successor| indexes.get(successor)) {
            add_edge(end, make_of(*successor), OrderingReason::Same);
        }

        let inputs = task.declared.iter().filter_map(made);
        if task.declared.len() > MAX_OWN_EDGES {
            let pass = *shared_passes.entry(task.declared).or_insert(count);
            if pass == count {
                count += 1;
                for first in inputs.clone() {
                    add_edge(first, pass, OrderingReason::Must);
                }
            }
            add_edge(pass, make, OrderingReason::Must);
        } else {
            for first in inputs.clone() {
                add_edge(first, make, OrderingReason::Must);
            }
        }
        if replaced {
            for first in inputs {
                add_edge(first, end, OrderingReason::Care);
            }
        }

        // A data source that lists servers must not see one that this apply removes.
        let awaited = task.awaited.iter().filter_map(|node| indexes.get(node));
        for gone in awaited.filter(|at| tasks[**at].step_kind == StepKind::Gone) {
            add_edge(end_of(*gone), make, OrderingReason::Same);
        }

        // An object can go only after those that use it, also if they are deposed.
        let used = task.deposed.iter().filter_map(|used| indexes.get(used));
        for used in used.filter(|used| **used != at && tasks[**used].step_kind.ends()) {
            add_edge(end, end_of(*used), OrderingReason::Deposed);
        }

        // The recorded edges say what the current object uses, whatever the text says now. They say
        // nothing about its deposed objects.
        let own_kind = if task.keeps_object {
            StepKind::Changed
        } else {
            task.step_kind
        };
        let direct = task
            .recorded
            .iter()
            .map(|used| (used, OrderingReason::Must));
        let indirect = task
            .indirect
            .iter()
            .map(|used| (used, OrderingReason::Older));
        for (used, strength) in direct.chain(indirect) {
            let Some(used) = indexes.get(used) else {
                continue;
            };
            let other = &tasks[*used];
            match (own_kind, other.step_kind) {
                (by, of) if by.ends() && of.ends() => add_edge(end, end_of(*used), strength),
                (StepKind::Replaced | StepKind::Gone, StepKind::Changed) => {
                    add_edge(end, make_of(*used), OrderingReason::Reach);
                }
                (StepKind::Changed, StepKind::Renewed | StepKind::Gone) => {
                    add_edge(make, end_of(*used), OrderingReason::Leave)
                }
                (StepKind::Changed, StepKind::Replaced) if task.leaves(other.address) => {
                    add_edge(make, end_of(*used), OrderingReason::Leave);
                }
                _ => {}
            }
        }
    }
    (edges, count)
}

/// Returns the predecessors and the successors of each step.
pub(super) fn neighbours<'a>(
    count: usize,
    edges: impl IntoIterator<Item = &'a Edge, IntoIter: Clone>,
) -> (Edges, Edges) {
    let pairs = edges.into_iter().map(|edge| (edge.first, edge.then));
    let after = Edges::of(count, pairs);
    (after.reversed(), after)
}
