//! Finds the changes of a saved plan that must be applied together.

use super::PlannedWork;
use super::renamed::may_be_one_object;
use crate::graph::ResourceGraph;
use crate::planner::results::PlanResults;
use pravo_model::Address;
use pravo_plan::coverage::ties::{Effect, PlannedChange};
use pravo_plan::{Change, ReplaceOrder};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// Returns, for each node that is changed or read, the nodes whose changes must not come in a later
/// part.
pub(super) fn find(
    graph: &ResourceGraph,
    results: &PlanResults,
    work: &PlannedWork,
) -> BTreeMap<Address, Arc<[Address]>> {
    // Most nodes need just their dependencies, and share that list with the graph.
    let mut needs = BTreeMap::new();
    let mut further = BTreeMap::<Address, Vec<Address>>::new();
    let mut add = |node: &Address, need: &Address| {
        further.entry(node.clone()).or_default().push(need.clone())
    };
    let staying = work.changes.iter().filter(|change| !change.removed);
    let staying = Vec::from_iter(staying.filter_map(|change| graph.index(&change.address)));
    let read = work
        .expected
        .reads
        .keys()
        .filter_map(|address| graph.index(address));

    // The members of a group are not read, so they count only if they lead to a change.
    let leads_to_change = graph.graph.reachable(staying.iter().copied());
    let is_needed = graph.graph.needed(staying);
    let between = (0..is_needed.len()).filter(|it| is_needed[*it] && leads_to_change[*it]);

    let mut groups = BTreeSet::new();
    for index in BTreeSet::from_iter(between.chain(read)) {
        let node = &graph.nodes[index];
        if !node.dependencies.is_empty() {
            needs.insert(node.decl.address.clone(), Arc::clone(&node.dependencies));
        }
        groups.extend(graph.graph.groups_before(index));
    }
    for group in groups {
        for member in graph.graph.upstream(group) {
            if leads_to_change[*member] {
                add(graph.graph.address(group), graph.graph.address(*member));
            }
        }
    }

    // Each apply opens an ephemeral resource anew. In a ring, every sender needs all the others.
    for senders in senders_by_ephemeral(graph, &work.changes).into_values() {
        let next = senders.iter().cycle().skip(1);
        for (sender, next) in senders.iter().zip(next).filter(|(one, other)| one != other) {
            add(sender, next);
        }
    }

    for (forgotten, successor) in &results.protection_successors {
        add(forgotten, successor);
    }
    // These destroy an object that its users have to leave first.
    let ending = work.changes.iter().filter(|c| {
        c.removed || c.order == ReplaceOrder::CreateFirst || !c.extras.deposed.is_empty()
    });
    let ending: HashSet<&Address> = ending.map(|change| &change.address).collect();
    let changes: HashMap<_, _> = work.changes.iter().map(|c| (&c.address, c)).collect();
    let records = &results.records;
    let users = work
        .changes
        .iter()
        .filter_map(|it| Some(&records.get(&it.address)?.value));
    for (used, user) in records.needed_users(users, |it| ending.contains(it)) {
        add(&used, &user);
    }

    for change in &work.changes {
        for awaited in change.awaited_changes() {
            add(&change.address, awaited);
        }
        if change.removed {
            let deciders = results.deciders.around(change.address.as_str());
            deciders
                .flatten()
                .for_each(|node| add(&change.address, node));
        }
        if let Some(successor) = change
            .extras
            .successor
            .as_ref()
            .and_then(|at| changes.get(at))
            && may_be_one_object(change, successor)
        {
            add(&successor.address, &change.address);
        }
    }

    for (node, further) in further {
        let all = needs.entry(node).or_default();
        *all = all.iter().cloned().chain(further).collect();
    }
    needs
}

/// Returns, for each ephemeral resource, the changes that may leave its value in their objects.
fn senders_by_ephemeral<'a>(
    graph: &'a ResourceGraph,
    changes: &'a [Change],
) -> BTreeMap<&'a Address, Vec<&'a Address>> {
    let mut senders = BTreeMap::<_, Vec<_>>::new();
    for change in changes.iter().filter(|it| !it.removed) {
        let planned = PlannedChange {
            before: change.before.as_deref(),
            after: change.after.as_deref(),
            write_only_set: &change.extras.write_only_set,
            ..PlannedChange::with_effect(&change.address, change.action, Effect::Keeps)
        };
        let index = graph.index(&change.address);
        for value in index
            .into_iter()
            .flat_map(|it| graph.ephemerals_sent_by(it))
        {
            if planned.may_send_secret() {
                senders.entry(value).or_default().push(&change.address);
            }
        }
    }
    senders
}
