//! The plan and the transaction that a question is about, and the marks that resources get by them.

use super::Question;
use crate::snapshot::{Changes, ShownPlan, Snapshot, Step};
use pravo_engine::state::{RecordedResource, Transaction};
use pravo_engine::{Address, Change, Groups, Mode, State, parse_terraform_address};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// The value of `plan` that stands for every open stored plan.
pub(super) const ALL_PLANS: &str = "all";

pub(super) struct Scope<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) question: &'a Question,
    pub(super) plan: Option<(&'a ShownPlan, &'a Changes)>,
    /// The changes of that plan that can no longer be applied.
    conflicts: HashSet<&'a Address>,
    /// The progress of the transaction that was asked for, or else of the running ones.
    pub(super) steps: HashMap<&'a Address, Step>,
    groups: UsedGroups<'a>,
}

/// The groups among the dependencies. The viewer shows an edge to each of their members.
struct UsedGroups<'a> {
    all: Groups<'a>,
    members: BTreeMap<&'a Address, Vec<&'a Address>>,
    users: HashMap<&'a Address, Vec<&'a Address>>,
}

impl<'a> UsedGroups<'a> {
    fn new(snapshot: &'a Snapshot, plan: Option<&'a Changes>) -> Self {
        let records = || snapshot.resources.all().iter().map(|it| &it.record);
        let changes = || plan.into_iter().flat_map(Changes::all);

        let mut users = HashMap::<_, Vec<_>>::new();
        let recorded = records().map(|it| (it.address(), it.dependencies()));
        for (user, dependencies) in
            recorded.chain(changes().map(|it| (it.address(), it.dependencies())))
        {
            for group in dependencies.iter().filter(|it| it.is_group()) {
                users.entry(group).or_default().push(user);
            }
        }

        let all = Groups::among(users.keys().copied());
        let new = changes()
            .map(|it| it.address())
            .filter(|it| snapshot.resources.record(it).is_none());
        Self {
            members: all.members(records().map(|it| it.address()).chain(new)),
            all,
            users,
        }
    }
}

/// The signs on a resource, or on a group of resources.
#[derive(Default, Serialize)]
pub(super) struct Marks<'a> {
    count: usize,
    /// The number of changes with each action.
    actions: BTreeMap<&'a str, usize>,
    /// The number of resources at each step of a transaction.
    steps: BTreeMap<Step, usize>,
    flags: BTreeSet<&'static str>,
    /// The stored plans that still have a change here.
    plans: BTreeSet<&'a str>,
    /// True if two of them change the same resource.
    overlap: bool,
}

impl<'a> Scope<'a> {
    pub(super) fn new(snapshot: &'a Snapshot, question: &'a Question) -> Result<Self, String> {
        let plan = match question.plan.as_str() {
            "" | ALL_PLANS => None,
            id => {
                let plan = snapshot.plans.get(id).ok_or_else(|| {
                    format!("There is no plan {id} in this state. It may have been removed.")
                })?;
                Some((&**plan, plan.changes(snapshot.state.as_deref())?))
            }
        };
        let activity = &snapshot.activity;
        let transactions = match question.txn.as_str() {
            // The progress of another apply would hide the changes of the plan.
            "" => {
                let is_shown =
                    |it: &&Transaction| plan.is_none_or(|(_, changes)| it.applies(&changes.plan));
                activity.running().filter(is_shown).collect()
            }
            id => vec![
                activity
                    .get(id)
                    .ok_or(format!("The log has no transaction {id}."))?,
            ],
        };
        let steps = transactions
            .into_iter()
            .flat_map(|it| activity.steps(it, &snapshot.resources));
        let reviews = plan.iter().flat_map(|(plan, _)| &plan.review);
        Ok(Self {
            conflicts: reviews.flat_map(|review| &review.conflicts).collect(),
            steps: steps.collect(),
            groups: UsedGroups::new(snapshot, plan.map(|(_, changes)| changes)),
            snapshot,
            question,
            plan,
        })
    }

    pub(super) fn state(&self) -> Option<&'a State> {
        self.snapshot.state.as_deref()
    }

    pub(super) fn record(&self, address: &Address) -> Option<&'a RecordedResource> {
        self.snapshot.resources.record(address)
    }

    pub(super) fn change(&self, address: &Address) -> Option<Change<'a>> {
        self.plan?.1.get(address)
    }

    /// Returns the selected resource, if there is one. A link may spell it as Terraform does.
    pub(super) fn selected(&self) -> Result<Option<Address>, String> {
        let text = &self.question.resource;
        if text.is_empty() {
            return Ok(None);
        }

        let own = Address::parse(text);
        let is_known = |it: &Address| self.record(it).is_some() || self.change(it).is_some();
        if self.snapshot.spelling.syntax.has_blocks()
            && !own.as_ref().is_ok_and(is_known)
            && let Some(address) = parse_terraform_address(text)
        {
            return Ok(Some(address));
        }
        own.map(Some)
    }

    /// Spells the address of a resource in the language of the root.
    pub(super) fn name(&self, address: &Address) -> String {
        let spelling = &self.snapshot.spelling;
        let planned = self.change(address).map(|it| (it.mode(), it.type_name()));
        let recorded = || self.record(address).map(|it| (it.mode(), it.type_name()));

        match planned.or_else(recorded) {
            Some((mode, kind)) => spelling.syntax.address(address, mode, kind),
            None => spelling.of(address),
        }
    }

    /// Spells the path that the members of a group begin with.
    pub(super) fn path_name(&self, path: &str) -> String {
        self.snapshot.spelling.path(path)
    }

    /// Returns the type of a resource, as planned or else as recorded.
    pub(super) fn kind(&self, address: &Address) -> &'a str {
        let planned = self.change(address).map(|change| change.type_name());
        let recorded = || Some(self.record(address)?.type_name());
        // An exported plan comes without the state.
        let unknown = if self.state().is_some() {
            "not recorded"
        } else {
            "unchanged"
        };
        planned.or_else(recorded).unwrap_or(unknown)
    }

    /// Returns the direct dependencies of a resource, as planned or else as recorded.
    pub(super) fn dependencies(&self, address: &Address) -> Vec<&'a Address> {
        let mut all = Vec::new();
        for dependency in self.nodes_and_groups(address) {
            if dependency.is_group() {
                all.extend(self.groups.members.get(dependency).into_iter().flatten());
            } else {
                all.push(dependency);
            }
        }
        all
    }

    fn nodes_and_groups(&self, address: &Address) -> &'a [Address] {
        match self.change(address).filter(|change| !change.is_removed()) {
            Some(change) => change.dependencies(),
            None => self.record(address).map_or(&[], |it| it.dependencies()),
        }
    }

    /// Returns the direct dependents of a resource, planned and recorded. Some may come twice.
    pub(super) fn dependents(
        &self,
        address: &Address,
    ) -> impl Iterator<Item = &'a Address> + use<'a> {
        let planned = self.change(address).map_or(&[][..], |it| it.dependents());
        let groups = &self.groups;
        let users = groups
            .all
            .of(address)
            .into_iter()
            .flat_map(|it| &groups.users[it]);
        planned
            .iter()
            .chain(self.snapshot.resources.dependents(address))
            .chain(Vec::from_iter(users.copied()))
    }

    /// Returns the flags of one resource, such as `drifted` or `locked`.
    pub(super) fn flags(&self, address: &Address) -> impl Iterator<Item = &'static str> + use<> {
        let (record, change) = (self.record(address), self.change(address));
        let lock = self.snapshot.activity.locks.get(address);

        let flags = [
            (
                "drifted",
                record.is_some_and(|it| it.drifted_at().is_some()),
            ),
            ("gone", record.is_some_and(|it| it.is_gone())),
            ("tainted", record.is_some_and(|it| it.is_tainted())),
            ("locked", lock.is_some_and(|it| !it.is_reservation())),
            (
                "reserved",
                lock.is_some_and(|it| it.is_reservation() && !it.is_stale()),
            ),
            ("conflict", self.conflicts.contains(address)),
            (
                "applied",
                change.is_some_and(|it| it.applied_in().is_some()),
            ),
        ];
        flags.into_iter().filter(|it| it.1).map(|it| it.0)
    }

    pub(super) fn is_data_source(&self, address: &Address) -> bool {
        let planned = self.change(address).map(|change| change.mode());
        planned.or(self.record(address).map(|it| it.mode())) == Some(Mode::Data)
    }

    pub(super) fn marks<'b>(&self, members: impl IntoIterator<Item = &'b Address>) -> Marks<'a> {
        let mut marks = Marks::default();
        for address in members {
            marks.count += 1;
            if let Some(change) = self.change(address) {
                *marks.actions.entry(change.action().as_str()).or_default() += 1;
            }
            if let Some(step) = self.steps.get(address) {
                *marks.steps.entry(*step).or_default() += 1;
            }
            marks.flags.extend(self.flags(address));
            let plans = self.snapshot.plans.on(address);
            marks
                .plans
                .extend(plans.iter().map(|plan| plan.id.as_str()));
            marks.overlap |= plans.len() > 1;
        }
        marks
    }

    /// Returns one resource as a row of a list.
    pub(super) fn row(&self, address: &Address) -> serde_json::Value {
        let (kind, marks) = (self.kind(address), self.marks([address]));
        let name = self.name(address);
        serde_json::json!({"address": address, "name": name, "type": kind, "marks": marks})
    }
}
