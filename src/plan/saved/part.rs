//! Chooses the changes of a plan that one apply makes.

use super::SavedPlanData;
use crate::usage::UsageGraph;
use crate::{Action, Change, Plan};
use pravo_model::{Address, Mode};
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The changes that the user selected.
#[derive(Clone, Debug)]
pub enum Selection {
    /// All changes that are not applied yet.
    All,
    /// Only these changes.
    Only(Vec<Address>),
    /// All changes except these and those that depend on them.
    Except(Vec<Address>),
}

/// The reason why a selection can't be applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SelectionError {
    /// The plan has no change of this node.
    NoChange(Address),
    /// The selection lacks changes that it depends on.
    NotClosed {
        /// The missing changes, sorted.
        missing: Vec<Address>,
        /// The smallest complete selection, sorted.
        closed: Vec<Address>,
    },
}

/// The part of a plan that one apply carries out.
#[derive(Clone, Debug)]
pub struct PlanPart {
    /// The plan, with the chosen changes alone.
    pub plan: Plan,
    /// The nodes whose changes wait for a later apply.
    pub later: Vec<Address>,
}

type Nodes<'a> = BTreeSet<&'a Address>;

/// Returns true if users count the entry as a change. Other entries only write a record, and are
/// included with whatever needs them.
fn counts(change: &Change) -> bool {
    must_be_named(change) || change.has_heading()
}

/// Returns true if `-only` selects it only by name. A move or an import is also included with
/// whatever needs it.
fn must_be_named(change: &Change) -> bool {
    change.action != Action::NoOp || change.needs_consent()
}

/// Returns the edges with their directions turned around.
pub fn reversed(
    edges: &BTreeMap<Address, impl AsRef<[Address]>>,
) -> BTreeMap<Address, Vec<Address>> {
    let mut turned = BTreeMap::<Address, Vec<Address>>::new();
    for (from, all) in edges {
        for to in all.as_ref() {
            turned.entry(to.clone()).or_default().push(from.clone());
        }
    }
    turned
}

/// Returns these nodes and all that the edges lead to.
pub fn closure<'a>(
    mut found: Nodes<'a>,
    edges: &'a BTreeMap<Address, impl AsRef<[Address]>>,
) -> Nodes<'a> {
    let mut open: Vec<&Address> = found.iter().copied().collect();

    // Many nodes may share one list, which is followed only once.
    let mut followed = HashSet::new();
    while let Some(node) = open.pop() {
        let list = edges.get(node).map_or(&[][..], AsRef::as_ref);
        if followed.insert(list.as_ptr_range()) {
            open.extend(list.iter().filter(|next| found.insert(next)));
        }
    }
    found
}

impl PlanPart {
    /// Returns the number of its changes.
    pub fn count(&self) -> usize {
        self.plan
            .changes
            .iter()
            .filter(|change| counts(change))
            .count()
    }
}

impl SavedPlanData {
    /// Returns the changes that are not applied yet.
    pub fn pending(&self) -> impl Iterator<Item = &Change> {
        self.plan.pending()
    }

    /// Returns the number of changes that are not applied yet.
    pub fn remaining(&self) -> usize {
        self.pending().filter(|change| counts(change)).count()
    }

    /// Returns the part for a selection.
    ///
    /// # Errors
    /// Fails if a name is not a change, or a selected change depends on one that is not selected.
    pub fn select(&self, selection: &Selection) -> Result<PlanPart, SelectionError> {
        match selection {
            Selection::All => Ok(self.rest()),
            Selection::Only(names) => self.only(self.named(names)?),
            Selection::Except(names) => Ok(self.plan.except(self.named(names)?)),
        }
    }

    /// Returns everything that is not applied yet.
    pub fn rest(&self) -> PlanPart {
        self.plan.part(|_| true)
    }

    /// Returns the pending changes among these names.
    fn named<'a>(&self, names: &'a [Address]) -> Result<Nodes<'a>, SelectionError> {
        if let Some(name) = names
            .iter()
            .find(|name| !self.plan.expects.contains_key(*name))
        {
            return Err(SelectionError::NoChange(name.clone()));
        }
        let pending: Nodes<'_> = self.pending().map(|change| &change.address).collect();
        Ok(names.iter().filter(|name| pending.contains(name)).collect())
    }

    fn only(&self, named: Nodes<'_>) -> Result<PlanPart, SelectionError> {
        let needed = closure(named.clone(), &self.plan.needs);
        let counted = self.pending().filter(|change| counts(change));
        let counted: Nodes<'_> = counted.map(|change| &change.address).collect();
        let own = self.pending().filter(|change| must_be_named(change));
        let own: Nodes<'_> = own.map(|change| &change.address).collect();
        let missing = &(&own & &needed) - &named;
        if !missing.is_empty() {
            return Err(SelectionError::NotClosed {
                closed: (&missing | &named).into_iter().cloned().collect(),
                missing: missing.into_iter().cloned().collect(),
            });
        }
        let is_last = counted.is_subset(&needed);
        Ok(self
            .plan
            .part(|address| is_last || needed.contains(address)))
    }
}

impl Plan {
    /// Returns the changes that can be applied now, while another plan has to settle the `blocked`
    /// nodes. No such change uses one that has to wait, and none is used by one. None creates
    /// an object while a destroy waits, which `awaits_destroy` says of those outside of this plan.
    pub fn free_part<'a>(
        &'a self,
        blocked: Nodes<'a>,
        uses: &'a UsageGraph,
        awaits_destroy: bool,
    ) -> PlanPart {
        let needed_by = reversed(&self.needs);
        let changes = self.changes.iter().filter(|it| it.needs_consent());
        let those = |is_meant: fn(&&Change) -> bool| -> Nodes<'_> {
            changes
                .clone()
                .filter(is_meant)
                .map(|it| &it.address)
                .collect()
        };
        let changed = those(|_| true);
        let created = those(|it| matches!(it.action, Action::Create | Action::Replace));
        let destroyed = those(|it| it.mode == Mode::Managed && it.destroys());

        let mut left = Nodes::new();
        let mut waiting = blocked;
        while !waiting.is_empty() {
            // Two changes are not tied by an unchanged resource that they both use.
            let used = uses.used_by(waiting.iter().copied());
            let mut tied = &used & &changed;
            tied.extend(uses.users_of(waiting.iter().copied()));
            tied.extend(closure(waiting.clone(), &needed_by));
            if awaits_destroy || !waiting.is_disjoint(&destroyed) {
                tied.extend(&created);
            }

            left.append(&mut waiting);
            waiting = &(&tied & &changed) - &left;
            left.append(&mut tied);
        }

        let mut part = self.part(|address| !left.contains(address));
        part.plan.policies.clear();
        part
    }

    fn pending(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(|it| it.extras.applied.is_none())
    }

    fn except(&self, named: Nodes<'_>) -> PlanPart {
        let needed_by = reversed(&self.needs);
        let left = closure(named, &needed_by);
        self.part(|address| !left.contains(address))
    }

    fn part(&self, is_chosen: impl Fn(&Address) -> bool) -> PlanPart {
        let pending = self.pending().map(|change| &change.address);
        let (chosen, later): (Nodes<'_>, Nodes<'_>) = pending.partition(|node| is_chosen(node));
        let needed = closure(chosen.clone(), &self.needs);
        let mut plan = self.clone();
        let answers = plan.changes.iter();
        let answers = answers.filter(|it| it.is_unused_answer() || it.extras.is_carried_answer);
        plan.own_answers = answers.cloned().collect();
        for change in self.changes.iter().filter(|it| it.extras.applied.is_some()) {
            // Its apply skips the write of a mere refresh if the record is locked.
            if !change.is_mere_refresh() {
                plan.carried.remove(&change.address);
                plan.applied_changes.push(change.clone());
            }
        }
        plan.changes
            .retain(|change| chosen.contains(&change.address));
        // This part reads the records that earlier parts wrote.
        plan.reads.extend(
            plan.expects
                .extract_if(.., |address, _| !chosen.contains(address)),
        );
        plan.reads.retain(|address, _| needed.contains(address));
        if !later.is_empty() {
            // Every part is checked against the old policies.
            plan.policies.clear();
        }
        PlanPart {
            plan,
            later: later.into_iter().cloned().collect(),
        }
    }
}
