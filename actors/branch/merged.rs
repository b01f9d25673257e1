//! Finds the work of unmerged branches, which a plan with `-skip-unmerged` leaves alone.

use super::comparison::{Comparison, Texts};
use super::owner::{Owner, Position, Writer};
use super::writers::{History, LastWrite};
use super::{Branch, ChangedFiles, CommitConfig, Foreign, Item, Recorded, Scope, foreign};
use crate::evaluator::state::ConfigMatch;
use crate::run::RunError;
use crate::trunk::Ancestry;
use pravo_model::branch::{ConfigDigests, MergeStatus};
use pravo_model::{Address, Record};
use pravo_plan::saved::Selection;
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The checkout of a plan with `-skip-unmerged`.
pub struct MainCheckout {
    /// Its commit.
    pub commit: String,
    /// True if the clone lacks older commits.
    pub is_shallow: bool,
    /// The place of its files, of which none counts as edited.
    pub files: ChangedFiles,
    /// The part that the user has selected.
    pub selection: Selection,
}

/// All of a root but the work of unmerged branches.
pub(crate) struct MergedScope {
    history: History,
    pub(super) is_shallow: bool,
    /// The addresses of `-target`, whose resources are taken back from any branch.
    targets: Vec<Address>,
    /// Those of them that name an output or a policy.
    value_targets: Vec<Address>,
    /// The policies that the plan may change.
    pub(super) policies: BTreeSet<Address>,
    /// The differences whose last writes may be too old to be found in the log.
    pub(super) beyond_log: Vec<Item>,
}

impl MergedScope {
    /// Returns true if `-target` names an output or a policy by this address.
    pub(crate) fn is_value_target(&self, name: &Address) -> bool {
        self.value_targets.contains(name)
    }

    /// Asks git about the commits of many records at once.
    pub(crate) fn look_up<'a>(&self, records: impl Iterator<Item = &'a Record>) {
        let writes = Vec::from_iter(records.map(LastWrite::of_record));
        self.history.look_up(writes.iter());
    }
}

impl Branch {
    /// Compares the checkout of the main branch with the state.
    ///
    /// # Errors
    /// Fails if the state can't be read, or if `-target` names something that no apply can take
    /// back.
    pub async fn of_merged_work(
        own: CommitConfig,
        checkout: MainCheckout,
        recorded: Recorded<'_>,
        ancestry: Arc<dyn Ancestry>,
    ) -> Result<Self, RunError> {
        let history = History::of_main(checkout.commit, ancestry);
        let texts = Texts {
            base: &own,
            own: &own,
            files: &checkout.files,
            position: Position::Main,
        };
        let comparison = Comparison::new(texts, recorded, &history).await?;

        let is_whole = matches!(checkout.selection, Selection::All);
        let targets = match checkout.selection {
            Selection::Only(names) => names,
            Selection::All | Selection::Except(_) => Vec::new(),
        };
        let is_target = |item: &Item| is_target(item, &targets, &own);

        let left = comparison.owned_by(&[Owner::Others, Owner::Unclear]);
        let left = left.filter(|(item, _)| !is_target(item));
        let (mut foreign, foreign_values) =
            foreign::split(left.map(|(item, case)| (item.clone(), case.foreign())));
        let followers = followers(&own, &foreign, recorded.records, &history);
        foreign.extend(
            followers
                .into_iter()
                .filter(|(it, _)| !is_target(&Item::Node(it.clone()))),
        );
        for (to, from) in &own.moves {
            let found = foreign.get(to).cloned();
            foreign.extend(found.map(|it| (from.clone(), it)));
        }

        // The records can't tell if the checkout declares these.
        for (address, left) in &mut foreign {
            if recorded
                .records
                .get(address)
                .is_some_and(|it| !own.nodes.contains_key(address) && own.may_declare(it))
            {
                *left = Foreign::written(left.author.clone(), true);
            }
        }

        let values = comparison.cases.keys().filter(|it| it.node().is_none());
        let (mut outputs, mut policies) = (BTreeSet::new(), BTreeSet::new());
        for item in values
            .clone()
            .filter(|it| is_target(it) || is_whole && !foreign_values.contains_key(it))
        {
            match item {
                Item::Output(name) => outputs.insert(name.clone()),
                Item::Policy(address) => policies.insert(address.clone()),
                Item::Node(_) => continue,
            };
        }

        let names_value = |name: &&Address| values.clone().any(|it| it.is_named_by(name));
        let undo_steps = comparison.undo_steps(&own, recorded.records);
        let mut undone = BTreeSet::from_iter(comparison.cases.keys().filter_map(Item::node));
        undone.retain(|it| is_target(&Item::Node((*it).clone())));

        let scope = MergedScope {
            history,
            is_shallow: checkout.is_shallow,
            value_targets: targets.iter().filter(names_value).cloned().collect(),
            beyond_log: comparison
                .beyond_log
                .iter()
                .filter(|it| is_whole && !is_target(it))
                .cloned()
                .collect(),
            targets,
            policies,
        };
        let branch = Self {
            scope: Scope::Merged(scope),
            spelling: own.spelling(),
            own,
            foreign,
            foreign_values,
            undo_steps,
            outputs,
        };
        branch.refuse_undo_by_apply(|node| undone.contains(node))?;
        Ok(branch)
    }

    /// Returns true if a plan with `-skip-unmerged` has to leave an output as it is recorded.
    pub(crate) fn is_foreign_output(&self, name: &str) -> bool {
        self.foreign_values
            .contains_key(&Item::Output(name.to_owned()))
    }

    /// Returns true if `-target` names an output.
    pub(crate) fn is_targeted_output(&self, scope: &MergedScope, name: &str) -> bool {
        is_target(&Item::Output(name.to_owned()), &scope.targets, &self.own)
    }

    /// Returns true if a node is known to differ from its record, or has none.
    pub(crate) fn differs(&self, node: &Address) -> bool {
        self.own
            .nodes
            .get(node)
            .is_none_or(|it| it.against_record == ConfigMatch::Differs)
    }

    /// Says whose work a plan would undo by giving a record the `planned` configuration, or by
    /// destroying it. The comparison before the plan had only recorded values. So it has missed
    /// what comes from the answers of data sources, and from files.
    pub(crate) fn undone_work(
        &self,
        scope: &MergedScope,
        record: &Record,
        planned: Option<&ConfigDigests>,
        has_other_files: bool,
    ) -> Option<Foreign> {
        if is_target(&Item::Node(record.addr.clone()), &scope.targets, &self.own) {
            return None;
        }

        let (write, recorded) = (LastWrite::of_record(record), ConfigDigests::of(record));
        let writer = |config| scope.history.writer(&write, Some(&recorded), config);
        let is_unclear = match writer(planned) {
            Writer::Named(MergeStatus::Unmerged) => false,
            Writer::Named(MergeStatus::Unclear) | Writer::Unnamed => true,
            _ => return None,
        };

        // The text of the checkout has the edit, and the change only follows a new value of
        // another node.
        let before_plan = self.own.nodes.get(&record.addr);
        let is_merged = before_plan.is_some_and(|it| {
            it.against_record == ConfigMatch::Same
                || writer(Some(&it.digests)) == Writer::Named(MergeStatus::Merged)
        });
        let only_follows = is_unclear && is_merged && planned.is_some() && !has_other_files;
        (!only_follows).then(|| Foreign::written(scope.history.author(&write), is_unclear))
    }
}

/// Returns the resources that an unmerged branch has changed only because they read one that it
/// edits. They fit the checkout as long as that is read as it is recorded, and have to be taken
/// back together with it.
fn followers(
    own: &CommitConfig,
    foreign: &BTreeMap<Address, Foreign>,
    records: &Records,
    history: &History,
) -> BTreeMap<Address, Foreign> {
    let mut edited_by = BTreeMap::<_, Vec<_>>::new();
    for (address, left) in foreign {
        edited_by.entry(left).or_default().push(address);
    }

    let mut found = BTreeMap::new();
    for (left, edited) in edited_by {
        for address in own.with_dependents(edited) {
            let write = records.get(&address).map(|it| LastWrite::of_record(it));
            let follows = |write: LastWrite| {
                write.branch.is_some()
                    && history.author(&write) == left.author
                    && history.writer(&write, None, None) != Writer::Base
            };
            if !foreign.contains_key(&address) && write.is_some_and(follows) {
                found.insert(address, left.clone());
            }
        }
    }
    found
}

/// Returns true if `-target` names an item, or the record that is to move to it.
fn is_target(item: &Item, targets: &[Address], own: &CommitConfig) -> bool {
    let former = item.node().and_then(|it| own.moves.get(it));
    targets
        .iter()
        .any(|name| item.is_named_by(name) || former.is_some_and(|it| it.is_in(name.as_str())))
}
