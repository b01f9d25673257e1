//! Finds what belongs to a selection.
//!
//! A selection is closed: a node comes with everything that it depends on, and a delete comes with
//! everything that still uses the object.

use crate::options::Options;
use crate::planner::context::RunContext;
use crate::planner::gate::DestroyGate;
use crate::planner::results::PlanResults;
use crate::run::RunError;
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Record};
use pravo_plan::saved::{Selection, closure, reversed};
use std::collections::{BTreeMap, BTreeSet};

/// The nodes and records from which a plan selects its part.
pub(super) struct Selector<'a> {
    pub(super) context: &'a RunContext,
    pub(super) options: &'a Options,
    pub(super) results: &'a PlanResults,
}

impl Selector<'_> {
    /// Returns the flag that selects the part of this plan.
    pub(super) fn selecting_flag(&self) -> &'static str {
        let command_hints = &self.context.graph.spelling.command_hints;
        match (&self.options.selection, &self.context.findings.branch) {
            (Selection::All, Some(branch)) => branch.flag(),
            (Selection::Except(_), _) => command_hints.except(),
            _ => command_hints.only(),
        }
    }

    /// Returns the nodes and records that `-only` or `-except` leaves out. An address for which
    /// `is_node` is false selects none.
    pub(super) fn unselected(
        &self,
        needs: &BTreeMap<Address, Vec<Address>>,
        is_node: impl Fn(&Address) -> bool,
    ) -> Result<BTreeSet<Address>, RunError> {
        let (Selection::Only(names) | Selection::Except(names)) = &self.options.selection else {
            return Ok(BTreeSet::new());
        };

        let (mut named, mut deciding) = (BTreeSet::new(), BTreeSet::new());
        for name in names.iter().filter(|it| is_node(it)) {
            let spelling = &self.context.graph.spelling;
            let below = needs
                .keys()
                .filter(|node| !node.is_group() && spelling.selects(name, node));

            // This plan may have moved the record already, to decide a loop.
            let moved = self
                .results
                .records
                .indexed()
                .map(|(_, it)| it)
                .filter(|it| {
                    let mut former = it.extras.moved_from.iter();
                    former.any(|from| spelling.selects(name, from))
                });
            let containers: Vec<_> = self.results.deciders.near(name).collect();
            let has_nodes = |path: &Address| needs.keys().any(|it| it.is_in(path.as_str()));

            // A mistyped address would give "No changes". A block with `count = 0` is no mistake,
            // nor is one whose instances are not known yet.
            // An earlier round may have destroyed or moved all that it has selected.
            if containers.is_empty()
                && !self.context.graph.undecided.is_near(name)
                && below.clone().next().is_none()
                && moved.clone().next().is_none()
                && self.options.earlier.revisions.is_empty()
                && !self
                    .context
                    .graph
                    .undeclared
                    .is_empty_block(name, &has_nodes)
            {
                return Err(self.no_such_node(self.selecting_flag(), name, needs.keys()));
            }
            named
                .extend(below.chain(moved.filter_map(|it| Some(needs.get_key_value(&it.addr)?.0))));
            deciding.extend(containers.into_iter().flatten());
        }

        // `-only` takes along all that its nodes need. `-except` leaves out all that needs them.
        let left_out: BTreeSet<Address> = if matches!(self.options.selection, Selection::Only(_)) {
            named.extend(deciding);
            let chosen = closure(named, needs);
            needs
                .keys()
                .filter(|node| !chosen.contains(node))
                .cloned()
                .collect()
        } else {
            self.excluded(&named, needs)
        };
        Ok(left_out)
    }

    /// Returns the `named` nodes, and all that need them.
    ///
    /// OpenTofu's edges join blocks, so its destroy keeps every instance of a block that an
    /// excluded object uses. To destroy no more than that, this does so too.
    fn excluded(
        &self,
        named: &BTreeSet<&Address>,
        needs: &BTreeMap<Address, Vec<Address>>,
    ) -> BTreeSet<Address> {
        let needed_by = reversed(needs);
        let mut kept = closure(named.clone(), &needed_by);
        if self.options.destroys() {
            let spelling = &self.context.graph.spelling;
            let names = needs.keys().filter(|it| !it.is_group());
            let names =
                BTreeMap::from_iter(names.filter_map(|it| Some((it, spelling.instance(it)?))));
            loop {
                let siblings = siblings_of_used(&kept, &needed_by, &names);
                if siblings.is_subset(&kept) {
                    break;
                }
                kept.extend(closure(siblings, &needed_by));
            }
        }
        kept.into_iter().cloned().collect()
    }

    /// Returns the error for an address that selects nothing. It may lack the key of a module.
    fn no_such_node<'a>(
        &self,
        flag: &str,
        name: &Address,
        nodes: impl Iterator<Item = &'a Address>,
    ) -> RunError {
        let graph = &self.context.graph;
        let typed = graph.spelling.path(name.as_str());
        let block = graph.spelling.instance(name).map(|it| it.block());

        let mut instances = nodes
            .filter(|it| !it.is_group())
            .filter_map(|it| graph.spelling.instance(it));
        let advice = match instances.find(|it| Some(it.block()) == block) {
            Some(meant) => format!("its instances have addresses such as {meant}"),
            None => format!("{} lists them", graph.command("why -v")),
        };
        RunError::failed(format!(
            "{flag} {typed}: there is no such resource or data source; {advice}"
        ))
    }

    /// Returns every node, record and group, each with those that have to be planned together with
    /// it.
    pub(super) fn needs(&self) -> BTreeMap<Address, Vec<Address>> {
        let records = &self.results.records;
        let all = records.sorted().map(|it| &it.value);
        let mut needs = self.needs_without_users();

        // The direction is reversed for a delete: a network can go only with the servers that use
        // it.
        let gate = self.gate();
        for (used, user) in records.needed_users(all, |it| self.is_deleted(&gate, it)) {
            needs.entry(used).or_default().push(user);
        }
        needs
    }

    /// A record that is about to move is not deleted, although no node has its address.
    fn is_deleted(&self, gate: &DestroyGate, address: &Address) -> bool {
        let records = &self.results.records;
        let stays = |record: &Record| {
            self.context.graph.index(address).is_some()
                || (gate.nodes_naming(record).iter()).any(|it| records.at(*it).is_none())
        };
        records
            .get(address)
            .is_some_and(|it| self.options.destroys() || !stays(it))
    }

    /// Like [`Self::needs`], but a delete does not need the users of its object.
    pub(super) fn needs_without_users(&self) -> BTreeMap<Address, Vec<Address>> {
        let (graph, records) = (&self.context.graph, &self.results.records);
        let destroy = self.options.destroys();
        let mut needs = BTreeMap::<Address, Vec<Address>>::new();
        let mut add = |node: &Address, needed: &[Address]| {
            needs
                .entry(node.clone())
                .or_default()
                .extend_from_slice(needed);
        };

        for node in &graph.nodes {
            add(
                &node.decl.address,
                if destroy { &[] } else { &node.dependencies },
            );
        }
        for group in graph.graph.groups().filter(|_| !destroy) {
            for member in graph.graph.upstream(group) {
                add(
                    graph.graph.address(group),
                    std::slice::from_ref(graph.graph.address(*member)),
                );
            }
        }

        let gate = self.gate();
        let mut importing = BTreeMap::<&str, Vec<Address>>::new();
        for (index, node) in graph.nodes.iter().enumerate() {
            if node.decl.imports && records.at(index).is_none() {
                let of_type = importing
                    .entry(&node.decl.resource_type.type_name)
                    .or_default();
                of_type.push(node.decl.address.clone());
            }
        }

        for record in records.sorted() {
            add(&record.addr, &[]);
            // A node waits for a loop if its record says that it has read an instance.
            if graph
                .index(&record.addr)
                .is_some_and(|it| graph.undecided.holds(it))
            {
                let read = record.dependencies.iter();
                let around = read.flat_map(|it| self.results.deciders.around(it.as_str()));
                around.for_each(|deciders| add(&record.addr, deciders));
            }
            // A record goes with the node that it is about to move to.
            for index in gate.nodes_naming(record) {
                if records.at(index).is_none() {
                    let node = graph.graph.address(index);
                    add(node, std::slice::from_ref(&record.addr));
                    add(&record.addr, std::slice::from_ref(node));
                }
            }
            if !destroy && self.is_deleted(&gate, &record.addr) {
                // Only the import shows whether it is the same object.
                let importing = importing.get(record.origin.type_name.as_str());
                add(&record.addr, importing.map_or(&[], Vec::as_slice));

                // An undecided loop may still declare the record, so the nodes that decide it are
                // needed.
                let around = self.results.deciders.around(record.addr.as_str());
                around.for_each(|deciders| add(&record.addr, deciders));

                // A loop elsewhere may move or import it, and nothing tells which.
                if graph.undecided.keeps(record) && !graph.undecided.contains(record.addr.as_str())
                {
                    let containers = graph.undecided.containers.iter();
                    containers.for_each(|it| add(&record.addr, &it.waits_for));
                }
            }
        }
        needs
    }

    /// Returns a gate that only says which nodes name a record.
    fn gate(&self) -> DestroyGate {
        let (graph, records) = (&self.context.graph, self.results.records.clone());
        DestroyGate::new(graph, records, self.options.destroys(), BTreeSet::new())
    }
}

/// Returns all instances of the blocks that the `kept` objects use. If both blocks are in one
/// module, only that instance of the module counts.
fn siblings_of_used<'a>(
    kept: &BTreeSet<&Address>,
    used_by: &BTreeMap<Address, Vec<Address>>,
    names: &BTreeMap<&'a Address, InstanceName>,
) -> BTreeSet<&'a Address> {
    let mut blocks = BTreeSet::new();
    for user in kept {
        let modules = names.get(user).map(|it| &it.modules);
        let used = used_by.get(*user).into_iter().flatten();
        for name in used.filter_map(|it| names.get(it)) {
            blocks.insert((name.block(), modules.filter(|it| **it == name.modules)));
        }
    }

    let siblings = names.iter().filter(|(_, name)| {
        let scopes = [None, Some(&name.modules)];
        scopes
            .iter()
            .any(|it| blocks.contains(&(name.block(), *it)))
    });
    siblings.map(|(address, _)| *address).collect()
}
