//! Remembers the work of the earlier applies of one command, so that its rounds act as one apply.

use crate::run::{Applied, GivenValues};
use pravo_model::{Address, AttributePath, Data, Revision};
use pravo_plan::triggers::fires;
use pravo_plan::{Action, Change};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The work of the earlier applies of a command.
#[derive(Clone, Debug, Default)]
pub struct EarlierWork {
    /// The nodes that were applied, with their revisions. They are not changed twice, as `-replace`
    /// or a time in their configuration would have it.
    pub revisions: BTreeMap<Address, Revision>,
    /// The resources that have waited, each with the changes that it waited for.
    pub waited: BTreeMap<Address, Vec<Address>>,
    /// The ephemeral values that resources were given, and that their later readers get too.
    pub(crate) ephemerals: GivenValues,
    rounds: Vec<Round>,
    /// The index of the last round that has applied each node.
    last_round: BTreeMap<Address, usize>,
}

/// The objects that one apply has updated or replaced, as its plan had them before and after.
#[derive(Clone, Default)]
struct Round(BTreeMap<Address, [Arc<Data>; 2]>);

impl EarlierWork {
    /// Adds an apply. `changes` are those of its plan.
    pub fn add(&mut self, changes: &[Change], applied: &Applied) {
        let is_done = |change: &&Change| applied.done.contains_key(&change.address);
        let edit = |change: &Change| {
            let objects = [change.before.clone()?, change.after.clone()?];
            matches!(change.action, Action::Update | Action::Replace)
                .then(|| (change.address.clone(), objects))
        };

        let index = self.rounds.len();
        let edits = changes.iter().filter(is_done).filter_map(edit);
        self.rounds.push(Round(edits.collect()));
        self.last_round
            .extend(applied.done.keys().map(|it| (it.clone(), index)));
        self.revisions.extend(applied.done.clone());
        self.ephemerals.0.extend(applied.ephemerals.0.clone());
    }

    /// Returns true if a round has fired a trigger of a node, and has left that node for later.
    pub(crate) fn has_fired(
        &self,
        node: &Address,
        watched: &Address,
        path: &AttributePath,
    ) -> bool {
        let first = self.last_round.get(node).map_or(0, |index| index + 1);
        let mut edits = self.rounds[first..]
            .iter()
            .filter_map(|it| it.0.get(watched));
        edits.any(|[before, after]| fires(before, after, path))
    }
}

/// Leaves out the values, which may be secrets.
impl std::fmt::Debug for Round {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}
