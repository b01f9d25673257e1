//! Turns the entry that a node has reported into a change of the plan.

use super::recorded::RecordedEdges;
use super::sensitive;
use crate::graph::ResourceGraph;
use crate::node::plan::{Entry, shown_id};
use crate::planner::results::PlanResults;
use pravo_model::{Address, Record};
use pravo_plan::order::Graph;
use pravo_plan::{Action, Change, ChangeExtras, PlannedState, Reason, ReplaceOrder};
use rustc_hash::FxHashMap;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The sorted dependents of the declared nodes. Those with equal lists share one.
pub(crate) struct Dependents<'a> {
    graph: &'a Graph,
    lists: FxHashMap<&'a [usize], Arc<[Address]>>,
}

impl<'a> Dependents<'a> {
    pub(crate) fn new(graph: &'a ResourceGraph) -> Self {
        Self {
            graph: &graph.graph,
            lists: FxHashMap::default(),
        }
    }

    fn of(&mut self, index: usize) -> Arc<[Address]> {
        let below = self.graph.downstream(index);
        let list = self.lists.entry(below).or_insert_with(|| {
            let mut list = Vec::from_iter(below.iter().map(|it| self.graph.address(*it).clone()));
            list.sort();
            list.into()
        });
        Arc::clone(list)
    }
}

/// Returns the change of a declared node.
pub(crate) fn declared_change(
    graph: &ResourceGraph,
    results: &PlanResults,
    dependents: &mut Dependents<'_>,
    index: usize,
    entry: Entry,
) -> (Change, Box<PlannedState>) {
    let record = results.records.at(index).map(|stored| &stored.value);
    let node = &graph.nodes[index];
    let address = node.decl.address.clone();

    let order = order(graph, results, index, entry.action);
    let keeps_deposed = results.keeps_deposed.contains(&address);

    let mut reasons = entry.reasons;
    if entry.action == Action::Replace && record.is_some_and(|it| it.tainted) {
        reasons.insert(0, Reason::Tainted);
    }

    let change = Change {
        mode: node.decl.mode,
        type_name: node.decl.resource_type.type_name.clone(),
        action: entry.action,
        provider: node.decl.resource_type.provider_key.clone(),
        reasons,
        before: entry.before,
        after: entry.after,
        schema: Arc::clone(&node.typed.block),
        read: entry.read,
        refreshed: results.is_read(&address),
        drifted: entry.drifted,
        gone: entry.gone,
        removed: false,
        dependencies: node.dependencies.clone(),
        dependents: dependents.of(index),
        order,
        extras: ChangeExtras {
            requires_replace: entry.extras.requires_replace.clone(),
            write_only_set: entry.extras.write_only_set.clone(),
            sensitive_before: sensitive::recorded(record),
            deposed: deposed(graph, results, record.filter(|_| !keeps_deposed)),
            keeps_deposed,
            spared: results.spared_keys(&address).to_vec(),
            imported: record.and_then(|it| it.extras.imported.clone()),
            is_planned_import: record.is_some_and(|it| it.extras.is_planned_import),
            warnings: results.warnings.get(&address).cloned().unwrap_or_default(),
            ..Default::default()
        }
        .into(),
        address,
    };
    (change, entry.planned_state)
}

/// Returns the change that removes a record. Its edges are the recorded ones.
pub(super) fn removed_change(
    graph: &ResourceGraph,
    results: &PlanResults,
    edges: &RecordedEdges<'_>,
    index: Option<usize>,
    address: Address,
    entry: Entry,
) -> (Change, Box<PlannedState>) {
    let record = results
        .records
        .of(index, &address)
        .map(|stored| &stored.value);
    let typed = record.and_then(|record| graph.type_of(record));

    let mut dependents: Vec<Address> = edges
        .dependents((index, &address))
        .map(|(_, below)| below.clone())
        .collect();
    dependents.sort();
    dependents.dedup();

    let change = Change {
        mode: record.map_or(pravo_model::Mode::Managed, |record| record.mode),
        type_name: record
            .map(|record| record.origin.type_name.clone())
            .unwrap_or_default(),
        action: entry.action,
        provider: record
            .map(|record| record.origin.provider_key.clone())
            .unwrap_or_default(),
        reasons: entry.reasons,
        before: entry.before,
        after: None,
        schema: typed.map(|it| Arc::clone(&it.block)).unwrap_or_default(),
        read: None,
        refreshed: results.is_read(&address),
        drifted: entry.drifted,
        gone: entry.gone,
        removed: true,
        dependencies: record
            .map(|record| Arc::clone(&record.dependencies))
            .unwrap_or_default(),
        dependents: dependents.into(),
        order: ReplaceOrder::DeleteFirst,
        extras: ChangeExtras {
            sensitive_before: sensitive::recorded(record),
            deposed: match entry.action {
                Action::Forget if !entry.gone => Vec::new(),
                _ => deposed(graph, results, record),
            },
            spared: results.spared_keys(&address).to_vec(),
            imported: record.and_then(|record| record.extras.imported.clone()),
            warnings: results.warnings.get(&address).cloned().unwrap_or_default(),
            ..Default::default()
        }
        .into(),
        address,
    };
    (change, entry.planned_state)
}

/// Adds to each removal the reason why Terraform's text no longer declares it.
pub(super) fn explain_removals(graph: &ResourceGraph, changes: &mut [Change]) {
    let declared = LazyCell::new(|| {
        BTreeSet::from_iter(graph.nodes.iter().map(|it| it.decl.address.as_str()))
    });
    let has_resources = |module: &Address| {
        let module = module.as_str();
        [format!("{module}."), format!("{module}[")]
            .iter()
            .any(|start| {
                let next = declared.range(start.as_str()..).next();
                next.is_some_and(|it| it.starts_with(start))
            })
    };

    for change in changes {
        if change.reasons.contains(&Reason::NotInSpecification) {
            let cause = graph
                .undeclared
                .reason(&change.address, &change.type_name, &has_resources);
            change
                .reasons
                .extend(cause.map(|it| Reason::Undeclared(it.into())));
        }
    }
}

/// Lists the deposed objects of a node that are destroyed, each by its `id`.
fn deposed(
    graph: &ResourceGraph,
    results: &PlanResults,
    record: Option<&Record>,
) -> Vec<Option<String>> {
    let Some(record) = record.filter(|record| !record.extras.deposed.is_empty()) else {
        return Vec::new();
    };

    let spared = results.spared_keys(&record.addr);
    let objects = record.extras.deposed.iter();
    let objects = objects
        .filter(|old| !spared.contains(&old.key))
        .map(|old| record.of_deposed(old));

    let id = |old: Record| {
        let typed = graph.type_of(&old)?;
        shown_id(typed, &typed.object(&old).ok()?)
    };
    objects.map(id).collect()
}

/// Chooses what happens to the old object of a replaced node.
fn order(
    graph: &ResourceGraph,
    results: &PlanResults,
    index: usize,
    action: Action,
) -> ReplaceOrder {
    match results.spared.get(graph.graph.address(index)) {
        _ if action != Action::Replace => ReplaceOrder::DeleteFirst,
        Some(spared) if spared.object => ReplaceOrder::LeaveOld,
        _ if graph.renewed[index] => ReplaceOrder::CreateFirst,
        _ => ReplaceOrder::DeleteFirst,
    }
}
