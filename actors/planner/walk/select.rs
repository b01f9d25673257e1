//! Chooses the part of an estate that `-only` and `-except` ask for.
//!
//! The part is closed: a node comes with everything that it depends on, and a delete comes with
//! everything that still uses the object.

use super::Walk;
use crate::estate::open;
use crate::run::RunError;
use pravo_plan::saved::{Selection, closure, reversed};
use pravo_plan::{Order, Plan};
use pravo_state::Address;
use std::collections::{BTreeMap, BTreeSet};

impl Walk<'_> {
    /// Notes the nodes and records that this plan leaves out.
    pub(super) fn select(&mut self) -> Result<(), RunError> {
        let (flag, names) = match &self.options.selection {
            Selection::All => return Ok(()),
            Selection::Only(names) => ("-only", names),
            Selection::Except(names) => ("-except", names),
        };
        let needs = self.needs();
        let open = self.world.estate.open.now(|_| true);
        let (mut named, mut deciding) = (BTreeSet::new(), BTreeSet::new());
        for name in names {
            let below = needs.keys().filter(|node| node.is_in(name.as_str()));
            let may_come = open::is_in(&open, name.as_str());
            if !may_come
                && below.clone().next().is_none()
                && !open.iter().any(|c| is_below(c, name))
            {
                return Err(RunError::failed(format!(
                    "{flag} {name}: there is no such resource or data source; \"pravo why\" lists \
                     them"
                )));
            }
            named.extend(below);
            let around = open
                .iter()
                .filter(|c| open::is_in(&[c], name.as_str()) || is_below(c, name));
            deciding.extend(around.flat_map(|container| &container.waits_for));
        }
        let left_out: BTreeSet<Address> = if matches!(self.options.selection, Selection::Only(_)) {
            named.extend(deciding.into_iter().filter(|_| !self.options.destroy));
            let chosen = closure(named, &needs);
            needs
                .keys()
                .filter(|node| !chosen.contains(node))
                .cloned()
                .collect()
        } else {
            closure(named, &reversed(&needs))
                .into_iter()
                .cloned()
                .collect()
        };
        if let Some(address) = self
            .options
            .replace
            .iter()
            .find(|at| left_out.contains(*at))
        {
            return Err(RunError::failed(format!(
                "-replace {address}: {flag} leaves it out of the plan"
            )));
        }
        self.findings.left_out = left_out;
        Ok(())
    }

    /// Returns every node and record, each with those that have to be planned together with it.
    fn needs(&self) -> BTreeMap<Address, Vec<Address>> {
        let (estate, records) = (&self.world.estate, &self.findings.records);
        let destroy = self.options.destroy;
        let mut needs = BTreeMap::<Address, Vec<Address>>::new();
        let mut add = |node: &Address, needed: &[Address]| {
            needs
                .entry(node.clone())
                .or_default()
                .extend_from_slice(needed);
        };
        let is_deleted = |address: &Address| {
            records.get(address).is_some() && (destroy || estate.place(address).is_none())
        };
        for node in &estate.nodes {
            let address = &node.decl.address;
            add(address, if destroy { &[] } else { &node.dependencies });
            for from in node
                .decl
                .extras
                .from
                .iter()
                .filter(|from| !destroy && is_deleted(from))
            {
                add(address, std::slice::from_ref(from));
                add(from, std::slice::from_ref(address));
            }
        }
        let containers = estate.open.now(|_| !destroy);
        for record in records.sorted() {
            add(&record.addr, &[]);
            for used in record.dependencies.iter().filter(|used| is_deleted(used)) {
                add(used, std::slice::from_ref(&record.addr));
            }
            if !destroy && is_deleted(&record.addr) {
                let around = containers
                    .iter()
                    .filter(|c| open::is_in(&[c], record.addr.as_str()));
                around.for_each(|container| add(&record.addr, &container.waits_for));
            }
        }
        needs
    }

    /// Fails if the plan destroys a replaced object that a resource outside of the plan still uses,
    /// although `create_before_destroy` promises that its users move first.
    pub(super) fn refuse_stranded_users(&self, plan: &Plan) -> Result<(), RunError> {
        let ending = plan.changes.iter().filter(|change| {
            change.order == Order::CreateFirst || !change.extras.deposed.is_empty()
        });
        let ending: BTreeSet<&Address> = ending.map(|change| &change.address).collect();
        let left_out = self.findings.left_out.iter();
        for user in left_out.filter_map(|address| self.findings.records.get(address)) {
            if let Some(used) = user.dependencies.iter().find(|used| ending.contains(used)) {
                return Err(RunError::failed(format!(
                    "the selection is not closed under dependencies: {} still uses the object of \
                     {used} that is destroyed; select both or neither",
                    user.addr
                )));
            }
        }
        Ok(())
    }
}

/// Returns true if an undecided part of the specification lies at or below `name`.
fn is_below(container: &pravo_spec::OpenContainer, name: &Address) -> bool {
    container
        .path
        .as_ref()
        .is_some_and(|path| path.is_in(name.as_str()))
}
