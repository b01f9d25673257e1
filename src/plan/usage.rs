//! Finds the objects that an object may still use.
//!
//! This one relation orders deletes, holds what waiting records need, closes a selection, and says
//! which records a delete puts in doubt. A data source has no object, so a use goes on through it.

use crate::order::Graph;
use pravo_model::{Address, Groups, Mode, Record, Step};
use std::collections::{BTreeMap, BTreeSet};

/// The uses among some nodes and records, through all that lie in between and through groups.
/// Whatever guards a delete against the work of others asks this.
pub struct UsageGraph(Graph);

impl UsageGraph {
    /// Joins lists of dependencies. An address may have several, such as a declared and a recorded
    /// one, and these may form cycles.
    pub fn new<'a, D>(lists: impl IntoIterator<Item = (&'a Address, D)>) -> Self
    where
        D: IntoIterator<Item = &'a Address>,
    {
        let mut edges = BTreeMap::<&Address, Vec<&Address>>::new();
        for (address, dependencies) in lists {
            edges.entry(address).or_default().extend(dependencies);
        }
        let edges = edges.into_iter();
        Self(Graph::new(edges.map(|(node, used)| (node.clone(), used))))
    }

    /// Returns these addresses, and all that use one of them.
    pub fn users_of<'a>(&self, used: impl IntoIterator<Item = &'a Address>) -> BTreeSet<&Address> {
        let indexes = used.into_iter().filter_map(|it| self.0.index(it));
        self.addresses(&self.0.reachable(indexes))
    }

    /// Returns these addresses, and all that one of them uses.
    pub fn used_by<'a>(&self, users: impl IntoIterator<Item = &'a Address>) -> BTreeSet<&Address> {
        let indexes = users.into_iter().filter_map(|it| self.0.index(it));
        self.addresses(&self.0.needed(indexes))
    }

    /// Returns pairs of one of the `users` and one of the `used` that it uses. Each address that
    /// could be in a pair is in at least one, and the time stays linear.
    pub fn pairs<'a>(
        &self,
        users: impl IntoIterator<Item = &'a Address>,
        used: impl IntoIterator<Item = &'a Address>,
    ) -> Vec<(&Address, &Address)> {
        let graph = &self.0;
        let users = Vec::from_iter(users.into_iter().filter_map(|it| graph.index(it)));
        let used = Vec::from_iter(used.into_iter().filter_map(|it| graph.index(it)));
        let (user_of, used_by) = (graph.first_needing(&users), graph.first_reaching(&used));

        let mut pairs = BTreeSet::new();
        pairs.extend(used.iter().filter_map(|it| Some((user_of[*it]?, *it))));
        pairs.extend(users.iter().filter_map(|it| Some((*it, used_by[*it]?))));
        let pairs = pairs.into_iter().filter(|(user, used)| user != used);
        pairs
            .map(|(user, used)| (graph.address(user), graph.address(used)))
            .collect()
    }

    fn addresses(&self, mask: &[bool]) -> BTreeSet<&Address> {
        let indexes = (0..mask.len()).filter(|index| mask[*index]);
        indexes.map(|index| self.0.address(index)).collect()
    }
}

/// Returns these nodes, and all that the data sources among them read. `data_source` returns the
/// dependencies of a node if it is one.
pub fn through_data_sources<'a>(
    nodes: impl IntoIterator<Item = &'a Address>,
    data_source: impl Fn(&Address) -> Option<&'a [Address]>,
) -> BTreeSet<&'a Address> {
    let mut found = BTreeSet::new();
    let mut open = Vec::from_iter(nodes);
    while let Some(node) = open.pop() {
        if found.insert(node) {
            open.extend(data_source(node).unwrap_or_default());
        }
    }
    found
}

/// Like [`through_data_sources`], by the records that `find` returns. A record names what it read
/// through a data source, but its list may be incomplete, or that may have other edges since.
pub fn through_records<'a>(
    nodes: impl IntoIterator<Item = &'a Address>,
    find: impl Fn(&Address) -> Option<&'a Record>,
) -> BTreeSet<&'a Address> {
    through_data_sources(nodes, |node| {
        let record = find(node).filter(|record| record.mode == Mode::Data)?;
        Some(&record.dependencies)
    })
}

/// Returns each group that a record names, with the records that its users use through it: its
/// members, and all that the data sources among them read.
pub fn through_groups<'a>(
    records: impl Iterator<Item = &'a Record> + Clone,
) -> BTreeMap<Address, Vec<Address>> {
    let groups = Groups::among(records.clone().flat_map(Record::all_dependencies));
    if groups.is_empty() {
        return BTreeMap::new();
    }

    let members = groups.members(records.clone().map(|record| &record.addr));
    let data_sources = records.filter(|record| record.mode == Mode::Data);
    let mut edges =
        BTreeMap::from_iter(data_sources.map(|it| (&it.addr, it.dependencies.to_vec())));
    for (group, members) in &members {
        edges.insert(group, members.iter().copied().cloned().collect());
    }

    let used_through = |group: &Address| {
        let all = through_data_sources([group], |node| edges.get(node).map(Vec::as_slice));
        all.into_iter()
            .filter(|it| !it.is_group())
            .cloned()
            .collect()
    };
    members
        .into_keys()
        .map(|group| (group.clone(), used_through(group)))
        .collect()
}

/// Returns the group of all that use a group. In the needs of a plan, it stands between the destroy
/// of a member and the users that have to let go first.
pub fn users_of(group: &Address) -> Address {
    Address::from_steps(&[Step::Field("$users".to_owned())]).join(group)
}
