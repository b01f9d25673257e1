//! Finds the changes of a saved plan that must be applied together.

use super::renamed::may_be_one_object;
use crate::graph::ResourceGraph;
use crate::planner::findings::Findings;
use pravo_plan::{Order, Plan};
use pravo_state::Address;
use std::collections::{BTreeMap, HashMap, HashSet};

/// Returns, for each node that is changed or read, the nodes whose changes must not come in a later
/// part.
pub(super) fn find(
    graph: &ResourceGraph,
    findings: &Findings,
    plan: &Plan,
) -> BTreeMap<Address, Vec<Address>> {
    let mut needs = BTreeMap::<Address, Vec<Address>>::new();
    let mut add =
        |node: &Address, need: &Address| needs.entry(node.clone()).or_default().push(need.clone());
    let staying = plan.changes.iter().filter(|change| !change.removed);
    for address in staying
        .map(|change| &change.address)
        .chain(plan.reads.keys())
    {
        let node = graph.index(address).map(|index| &graph.nodes[index]);
        for dependency in node.into_iter().flat_map(|node| node.dependencies.iter()) {
            add(address, dependency);
        }
    }
    for (forgotten, successor) in &findings.protection_successors {
        add(forgotten, successor);
    }
    // These destroy an object that its users have to leave first.
    let ending = plan
        .changes
        .iter()
        .filter(|c| c.removed || c.order == Order::CreateFirst || !c.extras.deposed.is_empty());
    let ending: HashSet<&Address> = ending.map(|change| &change.address).collect();
    let changes: HashMap<_, _> = plan.changes.iter().map(|c| (&c.address, c)).collect();
    for change in &plan.changes {
        let used = findings
            .records
            .get(&change.address)
            .into_iter()
            .flat_map(|record| findings.records.used_by(record));
        for used in used.filter(|used| ending.contains(used)) {
            add(used, &change.address);
        }
        for awaited in change.awaited_changes() {
            add(&change.address, awaited);
        }
        if change.removed {
            let deciders = findings.deciders.around(change.address.as_str());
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
    needs
}
