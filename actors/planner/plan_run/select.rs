//! Chooses the part of an estate that `-only` and `-except` ask for.
//!
//! The part is closed: a node comes with everything that it depends on, and a delete comes with
//! everything that still uses the object.

use super::PlanRun;
use crate::branch::Scope;
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::saved::{Selection, closure, reversed};
use pravo_plan::{Plan, ReplaceOrder};
use std::collections::{BTreeMap, BTreeSet};

impl PlanRun<'_> {
    /// Notes the nodes and records that this plan leaves out.
    pub(super) fn select(&mut self) -> Result<(), RunError> {
        let Some(branch) = &self.context.findings.branch else {
            return match &self.options.selection {
                Selection::All => Ok(()),
                _ => self.select_named(),
            };
        };

        self.results.foreign = branch.foreign.clone();
        self.results.foreign.extend(self.found_foreign.clone());
        match &branch.scope {
            Scope::Edits(scope) => self.leave_out(self.outside_of(branch, scope)?),
            Scope::Merged(scope) => self.leave_out_unmerged(branch, scope),
        }
    }

    /// Selects the part that `-only` or `-except` asks for.
    fn select_named(&mut self) -> Result<(), RunError> {
        let is_only = matches!(self.options.selection, Selection::Only(_));
        let conventions = self.context.graph.conventions;
        if is_only && !self.options.destroys() && !conventions.destroys_unnamed_users {
            self.unnamed = self.unselected(&self.needs_without_users(), |_| true)?;
        }
        self.leave_out(self.unselected(&self.needs(), |_| true)?)
    }

    /// Fails if the plan destroys an object that is selected only because it uses a deleted one.
    /// OpenTofu would not touch it.
    pub(super) fn refuse_unnamed_destroys(&self, plan: &Plan) -> Result<(), RunError> {
        let unnamed = plan
            .changes
            .iter()
            .filter(|it| self.unnamed.contains(&it.address));
        let destroyed = Vec::from_iter(unnamed.filter(|it| it.destroys()).map(|it| &it.address));
        if destroyed.is_empty() {
            return Ok(());
        }

        let error = RunError::failed(format!(
            "the selection deletes an object that is still in use, and would have to destroy \
             these too: {}",
            self.context.graph.spelling.few(destroyed, super::MAX_NAMED)
        ));
        let flag = self.selecting_flag();
        Err(error.with_advice(&format!("if you want that, name them with {flag}")))
    }

    /// Returns the flag that selects the part of this plan.
    fn selecting_flag(&self) -> &'static str {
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
            let containers: Vec<_> = self.results.deciders.near(name).collect();
            let has_nodes = |path: &Address| needs.keys().any(|it| it.is_in(path.as_str()));

            // A mistyped address would give "No changes". A block with `count = 0` is no mistake,
            // nor is one whose instances are not known yet.
            if containers.is_empty()
                && below.clone().next().is_none()
                && !self
                    .context
                    .graph
                    .undeclared
                    .is_empty_block(name, &has_nodes)
            {
                return Err(self.no_such_node(self.selecting_flag(), name, needs.keys()));
            }
            named.extend(below);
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
            closure(named, &reversed(needs))
                .into_iter()
                .cloned()
                .collect()
        };
        Ok(left_out)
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

    pub(super) fn leave_out(&mut self, mut left_out: BTreeSet<Address>) -> Result<(), RunError> {
        left_out.retain(|node| !node.is_group());

        // Changes that an earlier round has planned stay in the plan.
        let graph = &self.context.graph;
        let is_planned = |node: &Address| {
            graph.index(node).is_some_and(|index| self.answered[index])
                && !self.results.left_out.contains(node)
        };
        left_out.retain(|node| !is_planned(node));

        if let Some(address) = self.replaced.iter().find(|at| left_out.contains(*at)) {
            return Err(RunError::failed(format!(
                "-replace {}: {} leaves it out of the plan",
                self.spell(address),
                self.selecting_flag()
            )));
        }
        self.results.left_out = left_out;
        Ok(())
    }

    /// Returns every node, record and group, each with those that have to be planned together with
    /// it.
    pub(super) fn needs(&self) -> BTreeMap<Address, Vec<Address>> {
        let records = &self.results.records;
        let all = records.sorted().map(|it| &it.value);
        let mut needs = self.needs_without_users();

        // The direction is reversed for a delete: a network can go only with the servers that use
        // it.
        for (used, user) in records.needed_users(all, |it| self.is_deleted(it)) {
            needs.entry(used).or_default().push(user);
        }
        needs
    }

    fn is_deleted(&self, address: &Address) -> bool {
        self.results.records.get(address).is_some()
            && (self.options.destroys() || self.context.graph.index(address).is_none())
    }

    /// Like [`Self::needs`], but a delete does not need the users of its object.
    fn needs_without_users(&self) -> BTreeMap<Address, Vec<Address>> {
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

        let gate = self.gate(BTreeSet::new());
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
            // A record goes with the node that it is about to move to.
            for index in gate.nodes_naming(record) {
                if records.at(index).is_none() {
                    let node = graph.graph.address(index);
                    add(node, std::slice::from_ref(&record.addr));
                    add(&record.addr, std::slice::from_ref(node));
                }
            }
            if !destroy && self.is_deleted(&record.addr) {
                // Only the import shows whether it is the same object.
                let importing = importing.get(record.origin.type_name.as_str());
                add(&record.addr, importing.map_or(&[], Vec::as_slice));

                // An undecided loop may still declare the record, so the nodes that decide it are
                // needed.
                let around = self.results.deciders.around(record.addr.as_str());
                around.for_each(|deciders| add(&record.addr, deciders));
            }
        }
        needs
    }

    /// Fails if the plan makes an object that may be the very one of a record whose delete is left
    /// out. That delete would destroy the new object later.
    pub(super) fn refuse_split_namesakes(&self) -> Result<(), RunError> {
        let results = &self.results;
        let going = results.records.undeclared();
        let left_out = going.filter(|record| results.left_out.contains(&record.addr));

        let mut namesakes = self.namesakes(left_out.map(|it| &it.value)).into_iter();
        match namesakes.find(|(_, it)| it.has_same_name) {
            None => Ok(()),
            Some((node, namesake)) => Err(RunError::failed(format!(
                "the selection is not closed under dependencies: {} also needs {}, which has the \
                 same name and is to be destroyed; select both or neither",
                self.spell(self.context.graph.graph.address(node)),
                self.spell(&namesake.old)
            ))),
        }
    }

    /// Fails if the plan destroys a replaced object that a resource outside of the plan still uses,
    /// although `create_before_destroy` requires its dependents to be updated first.
    pub(super) fn refuse_stranded_users(&self, plan: &Plan) -> Result<(), RunError> {
        let ending = plan.changes.iter().filter(|change| {
            change.order == ReplaceOrder::CreateFirst || !change.extras.deposed.is_empty()
        });
        let ending: BTreeSet<&Address> = ending.map(|change| &change.address).collect();
        if ending.is_empty() {
            return Ok(());
        }

        let mut groups = self.results.records.groups();
        for members in groups.values_mut() {
            members.retain(|member| ending.contains(member));
        }

        let left_out = self.results.left_out.iter();
        for user in left_out.filter_map(|address| self.results.records.get(address)) {
            if let Some(used) = self
                .results
                .records
                .used_by(user)
                .into_iter()
                .find_map(|used| {
                    ending
                        .get(used)
                        .copied()
                        .or_else(|| groups.get(used)?.first())
                })
            {
                return Err(RunError::failed(format!(
                    "the selection is not closed under dependencies: {} still uses the object of \
                     {} that is destroyed; select both or neither",
                    self.spell(&user.addr),
                    self.spell(used)
                )));
            }
        }
        Ok(())
    }
}
