//! Finds the work of unmerged branches, which a plan with `-skip-unmerged` leaves alone.

use super::commit_config::after_moves;
use super::comparison::{Comparison, Texts};
use super::foreign::{Cause, Undo};
use super::owner::{Owner, Position, Writer};
use super::settle::{EndedNotes, NoteReader};
use super::writers::{History, LastWrite};
use super::{Branch, ChangedFiles, CommitConfig, Foreign, Item, Recorded, Scope, foreign};
use crate::evaluator::state::ConfigMatch;
use crate::graph::TakenBack;
use crate::run::RunError;
use pravo_model::branch::{BranchName, ConfigDigests, MergeStatus};
use pravo_model::transaction::Commit;
use pravo_model::{Address, Record};
use pravo_plan::outputs::parts::OutputPart;
use pravo_plan::saved::Selection;
use pravo_store::Records;
use pravo_team::{Ancestry, Refusal};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The checkout of a plan without `-base`.
pub struct MainCheckout {
    /// Its commit, unless it is outside of git.
    pub commit: Option<Commit>,
    /// The name of its branch, if that may be an open one whose work is its own.
    pub name: Option<BranchName>,
    /// The names that `-closed` gives.
    pub closed: BTreeSet<String>,
    /// The configurations of those commits of [`CommitConfig::bases_in_doubt`] that can be read.
    pub bases: BTreeMap<String, CommitConfig>,
    /// True if the clone lacks older commits.
    pub is_shallow: bool,
    /// The reason why it may be older than a commit that has been applied.
    pub objection: Option<Refusal>,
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
    pub(super) targets: Vec<Address>,
    /// Those of them that name an output or a policy.
    value_targets: Vec<Address>,
    /// The policies that the plan may change.
    pub(super) policies: BTreeSet<Address>,
    /// The differences whose last writes may be too old to be found in the log.
    pub(super) beyond_log: Vec<Item>,
    pub(super) taken_back: Arc<TakenBack>,
    /// The closed branches whose work stays, each with an open branch that shares some of it.
    pub(super) held: BTreeMap<String, BranchName>,
    pub(super) ended_notes: Option<EndedNotes>,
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
    /// Fails if the state can't be read, if `-target` names something that no apply can take back,
    /// or if the checkout is too old for `-closed`.
    pub async fn of_merged_work(
        own: CommitConfig,
        checkout: MainCheckout,
        recorded: Recorded<'_>,
        ancestry: Arc<dyn Ancestry>,
    ) -> Result<Self, RunError> {
        let is_dirty = checkout.commit.as_ref().is_some_and(|it| it.dirty);
        let commit = checkout.commit.map(|it| it.hash).unwrap_or_default();
        let held = held_branches(&own, recorded.records, &checkout.closed);
        let mut closed = checkout.closed;
        closed.retain(|it| !held.contains_key(it));
        let history = History {
            name: checkout.name,
            closed,
            ..History::of_main(commit, ancestry)
        };
        let texts = Texts {
            base: &own,
            own: &own,
            files: &checkout.files,
            position: Position::Main,
            bases_of_others: Some(&checkout.bases),
        };
        let comparison = Comparison::new(texts, recorded, &history).await?;
        refuse_older_checkout(checkout.objection, &comparison)?;

        let is_whole = matches!(checkout.selection, Selection::All);
        let targets = match checkout.selection {
            Selection::Only(names) => names,
            Selection::All | Selection::Except(_) => Vec::new(),
        };
        let is_target = |item: &Item| is_target(item, &targets, &own);

        let undo_steps = comparison.undo_steps(&own, recorded.records);
        let (of_closed, undo_by_hand) = split_undo_steps(&comparison, undo_steps.clone());
        let is_protected = |node: &Address| {
            recorded
                .records
                .get(node)
                .is_some_and(|it| own.refuses_to_remove(it))
        };
        let left = left_items(&comparison, &undo_steps, is_protected);
        let left = left.filter(|(item, _)| !is_target(item));
        let (mut foreign, foreign_values) = foreign::split(left);
        add_related_nodes(&mut foreign, &own, recorded.records, &history, is_target);

        let values = comparison.cases.keys().filter(|it| it.node().is_none());
        let (mut outputs, mut policies) = (BTreeSet::new(), BTreeSet::new());
        for item in values
            .clone()
            .filter(|it| is_target(it) || is_whole && !foreign_values.contains_key(it))
        {
            match item {
                Item::Output(part) => outputs.insert(part.name.clone()),
                Item::Policy(address) => policies.insert(address.clone()),
                Item::Node(_) => continue,
            };
        }

        let names_value = |name: &&Address| values.clone().any(|it| it.is_named_by(name));
        let mut undone = BTreeSet::from_iter(comparison.cases.keys().filter_map(Item::node));
        undone.retain(|it| is_target(&Item::Node((*it).clone())));

        let notes = NoteReader {
            own: &own,
            history: &history,
            is_dirty,
            is_newest: recorded
                .newest
                .commit
                .as_deref()
                .is_none_or(|it| history.contains(it)),
            undo_steps: &undo_steps,
        };
        let moving_back = BTreeSet::from_iter(of_closed.moves.values());
        let is_left = |item: &Item| match item.node() {
            Some(node) => foreign.contains_key(node) || moving_back.contains(node),
            None => foreign_values.contains_key(item),
        };
        let records = after_moves(recorded.records, &own.moves);
        let ended_notes = notes.ended_notes(&records, &comparison, is_left);

        let scope = MergedScope {
            history,
            is_shallow: checkout.is_shallow,
            taken_back: Arc::new(of_closed),
            held,
            ended_notes,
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
            undo_steps: undo_by_hand,
            first_writes: comparison.first_writes(),
            outputs,
        };
        branch.refuse_undo_by_apply(|node| undone.contains(node))?;
        Ok(branch)
    }

    /// Returns true if `-target` names an output.
    pub(crate) fn is_targeted_output(&self, scope: &MergedScope, name: &str) -> bool {
        is_target(
            &Item::Output(OutputPart::new(name, &[])),
            &scope.targets,
            &self.own,
        )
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

/// Returns the `closed` branches that have an unmerged edit which an open branch has applied too,
/// each with such a branch. A successor may rely on any of their work, so none is taken back.
fn held_branches(
    own: &CommitConfig,
    records: &Records,
    closed: &BTreeSet<String>,
) -> BTreeMap<String, BranchName> {
    let held = records.values().filter_map(|record| {
        let note = record
            .branch_note()
            .filter(|it| closed.contains(&it.branch.name))?;
        let holder = note
            .shared_with
            .iter()
            .find(|it| !closed.contains(&it.name))?;
        let is_unmerged = own.merge_status(record)? == MergeStatus::Unmerged;
        is_unmerged.then(|| (note.branch.name.clone(), holder.clone()))
    });
    held.collect()
}

/// Fails if `-closed` would take work back in a checkout that is older than the last apply of main.
/// It may lack the merge of that branch.
fn refuse_older_checkout(
    objection: Option<Refusal>,
    comparison: &Comparison,
) -> Result<(), RunError> {
    let takes_back = comparison.cases.values().any(|it| it.is_closed());
    objection
        .filter(|_| takes_back)
        .map_or(Ok(()), |it| Err(it.into()))
}

/// Returns the moves and imports of closed branches, which the plan takes back, and the other
/// steps.
fn split_undo_steps(
    comparison: &Comparison,
    mut steps: BTreeMap<Address, Undo>,
) -> (TakenBack, BTreeMap<Address, Undo>) {
    let mut taken_back = TakenBack::default();
    steps.retain(|node, undo| {
        let is_closed = comparison.cases[&Item::Node(node.clone())].is_closed();
        match undo {
            Undo::MoveTo(from) if is_closed => {
                drop(taken_back.moves.insert(node.clone(), from.clone()))
            }
            Undo::Forget if is_closed => drop(taken_back.imports.insert(node.clone())),
            _ => return true,
        }
        false
    });
    (taken_back, steps)
}

/// Returns the items that others have written, and those of closed branches that only a person can
/// take back.
fn left_items(
    comparison: &Comparison,
    undo_steps: &BTreeMap<Address, Undo>,
    is_protected: impl Fn(&Address) -> bool,
) -> impl Iterator<Item = (Item, Foreign)> {
    comparison.cases.iter().filter_map(move |(item, case)| {
        if matches!(case.owner(), Owner::Others | Owner::Unclear) {
            return Some((item.clone(), case.foreign()));
        }

        let node = item.node().filter(|_| case.is_closed())?;
        let cause = match undo_steps.get(node) {
            Some(Undo::Import) => Cause::Forgotten,
            None if is_protected(node) => Cause::Protected,
            _ => return None,
        };
        Some((item.clone(), case.foreign().with_cause(cause)))
    })
}

/// Adds the nodes and records that belong to the work of others, although they do not differ.
fn add_related_nodes(
    foreign: &mut BTreeMap<Address, Foreign>,
    own: &CommitConfig,
    records: &Records,
    history: &History,
    is_target: impl Fn(&Item) -> bool,
) {
    let followers = followers(own, foreign, records, history).into_iter();
    foreign.extend(followers.filter(|(it, _)| !is_target(&Item::Node(it.clone()))));
    for (to, from) in &own.moves {
        let found = foreign.get(to).cloned();
        foreign.extend(found.map(|it| (from.clone(), it)));
    }

    // The records can't tell if the checkout declares these.
    for (address, left) in foreign {
        let record = records.get(address);
        if record.is_some_and(|it| !own.nodes.contains_key(address) && own.may_declare(it)) {
            *left = left.with_cause(Cause::Unclear);
        }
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
                    && history.author(&write).is_same(&left.author)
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
