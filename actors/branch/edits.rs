//! Finds what a branch edits, for a plan with `-base`, and what its apply has to note.

use super::commit_config::BaseConfig;
use super::comparison::{Case, Comparison, Texts};
use super::owner::{Owner, Position, Writer};
use super::writers::{History, LastWrite};
use super::{Branch, ChangedFiles, CommitConfig, Foreign, Item, Recorded, Scope, foreign};
use crate::evaluator::state::ConfigMatch;
use crate::run::RunError;
use pravo_model::branch::{BranchEdits, BranchName, MergeStatus, PlannedEdit};
use pravo_model::policy::PolicyChange;
use pravo_model::{Address, Data, Mode, Record};
use pravo_plan::outputs::parts::OutputPart;
use pravo_plan::{Action, Change, Plan, usage};
use pravo_store::Records;
use pravo_team::{Ancestry, is_later_push};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The commits and files in which a branch differs from its base.
#[derive(Clone, Debug)]
pub struct BranchOrigin {
    /// The value of `-base`.
    pub reference: String,
    /// The commit at which the branch has left that reference.
    pub base: String,
    /// True if the branch has every commit of that reference.
    pub is_current: bool,
    /// The commits that were made on the branch since it left its base.
    pub commits: BTreeSet<String>,
    /// The name of the branch, if it has one.
    pub name: Option<BranchName>,
    /// The files that differ.
    pub files: ChangedFiles,
}

/// The differences between a branch, its base and the state, before their owners are settled.
pub struct BranchComparison {
    base: CommitConfig,
    own: CommitConfig,
    origin: BranchOrigin,
    history: History,
    comparison: Comparison,
}

/// The part of a root that a branch edits.
pub(crate) struct EditScope {
    /// The value of `-base`.
    pub(super) reference: String,
    pub(crate) is_current: bool,
    name: Option<BranchName>,
    base_commit: String,
    base: CommitConfig,
    /// The nodes and records that it edits.
    pub(crate) edited: BTreeSet<Address>,
    /// Those, the data sources whose files it may edit unseen, and all that depend on them.
    pub(crate) reached: BTreeSet<Address>,
    /// The data sources that are left out of those, because others may have changed their files.
    pub(super) unread: Vec<Address>,
    /// The nodes whose records are known to match the branch or its base, or to be its own work.
    pub(super) proven: BTreeSet<Address>,
    /// The policies that it was the last to write, or whose changes its base has left undone.
    own_policies: BTreeSet<Address>,
    /// The nodes whose records are of another version of their provider, if it edits the lock file.
    upgraded: BTreeSet<Address>,
    /// For each record that it has moved already, the address that the base has.
    moved_from: BTreeMap<Address, Address>,
    /// The records to which another branch has applied its edits, each with the digest of its note.
    shared: BTreeMap<Address, String>,
    /// The parts of outputs that it edits, takes back or finishes for its base.
    pub(super) own_outputs: BTreeMap<Item, ()>,
    /// The items that an outside value of the branch may add or remove, each with its recorded
    /// digest. The base has the same value here, so only the state shows what it had.
    by_value: BTreeMap<Item, Option<String>>,
}

impl BranchOrigin {
    /// Returns true if the branch has given a record its configuration.
    pub fn has_written(&self, record: &Record) -> bool {
        let commit = record.extras.commit.as_deref();
        let branch = record.branch_note().map(|it| &it.branch);
        commit.is_some_and(|it| self.commits.contains(it))
            || branch
                .zip(self.name.as_ref())
                .is_some_and(|(it, own)| own.is_same_request(it))
    }
}

impl EditScope {
    /// Returns some nodes, and all that depend on them in the base.
    pub(crate) fn dependents_in_base(&self, nodes: Vec<&Address>) -> BTreeSet<Address> {
        self.base.with_dependents(nodes)
    }

    /// Returns the configuration that the base has for a resource, if its record has no digest.
    pub(crate) fn unrecorded(&self, address: &Address) -> Option<BaseConfig<'_>> {
        self.base.unrecorded(address)
    }

    /// Returns the largest part around one of an output that the base has no keys for. The branch
    /// has then added all of that, and main compares it as a whole.
    fn outermost_new(&self, part: OutputPart) -> OutputPart {
        let mut around = (0..part.keys.len()).map(|count| part.around(count));
        let new = around.find(|it| !matches!(self.base.value_of(it), Some(Data::Map(_))));
        new.unwrap_or(part)
    }
}

impl BranchComparison {
    /// Compares a branch with its base. Both were evaluated with the same records.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub async fn new(
        base: CommitConfig,
        own: CommitConfig,
        origin: BranchOrigin,
        recorded: Recorded<'_>,
        ancestry: Arc<dyn Ancestry>,
    ) -> Result<Self, RunError> {
        let history = History {
            base: origin.base.clone(),
            own_commits: origin.commits.clone(),
            name: origin.name.clone(),
            closed: BTreeSet::new(),
            is_of_main: origin.is_current,
            ancestry,
        };
        let texts = Texts {
            base: &base,
            own: &own,
            files: &origin.files,
            position: if origin.is_current {
                Position::UpToDate
            } else {
                Position::Behind
            },
            bases_of_others: None,
        };
        let comparison = Comparison::new(texts, recorded, &history).await?;
        Ok(Self {
            base,
            own,
            origin,
            history,
            comparison,
        })
    }

    /// Returns true if the branch would change work that may have been merged by another way.
    pub fn may_undo_merged_work(&self) -> bool {
        let mut cases = self.comparison.cases.values();
        cases.any(|it| it.takes_back() || it.commit_by_name(&self.history).is_some())
    }

    /// Gives up the work of the commits that came after `head`. The job of an older push may run
    /// late, or again, and must not take back a newer one.
    pub fn leave_later_commits(&mut self, head: &str, ancestry: &dyn Ancestry) {
        let mut later = self.comparison.commits_by_name(&self.history);
        later.retain(|commit| is_later_push(ancestry, head, commit));

        self.comparison.disown(&self.base, |_, case, _| {
            let commit = case.commit_by_name(&self.history);
            commit.is_some_and(|it| later.contains(it))
        });
    }

    /// Gives up the work that the branch of `-base` has by now, at the commit `tip`. It comes from
    /// an earlier branch of the same name, from a cherry-pick, or from a squashed lower branch.
    /// Without the configuration of that commit, any work of the name may.
    pub fn leave_merged_work(
        &mut self,
        tip: String,
        config: Option<&CommitConfig>,
        ancestry: Arc<dyn Ancestry>,
    ) {
        let main = History::of_main(tip, ancestry);
        self.comparison.disown(&self.base, |item, case, write| {
            let is_by_name = case.commit_by_name(&self.history).is_some();
            let Some(config) = config else {
                return is_by_name;
            };

            let in_main = config.digests_of(item);
            let writer = main.writer(write, case.recorded.as_ref(), in_main.as_ref());
            let is_merged = matches!(writer, Writer::Base | Writer::Named(MergeStatus::Merged));
            is_merged && (is_by_name || case.takes_back())
        });
    }

    /// Returns the part that the branch edits.
    ///
    /// # Errors
    /// Fails if it edits what somebody else has changed.
    pub async fn finish(self, recorded: Recorded<'_>) -> Result<Branch, RunError> {
        let Self {
            base,
            own,
            origin,
            history,
            mut comparison,
        } = self;

        let nodes_of = |comparison: &Comparison, owners| {
            BTreeSet::from_iter(
                comparison
                    .owned_by(owners)
                    .filter_map(|(it, _)| it.node().cloned()),
            )
        };
        let is_taken =
            |_: &Item, case: &Case| case.trusts_commit() && case.owner() == Owner::Branch;
        comparison
            .ask_transactions(recorded.state, &history, is_taken)
            .await;
        let edited = nodes_of(&comparison, &[Owner::Branch, Owner::Both]);

        // Only a read shows if such files were edited. It must not take back those of others.
        let readers = own.nodes.iter().filter(|(_, it)| it.may_read_other_files);
        let readers = readers.map(|(it, _)| it).filter(|it| !edited.contains(*it));
        let (read, unread): (Vec<_>, Vec<_>) = readers.partition(|it| {
            let users = own.with_dependents(vec![it]);
            origin.files.outdated.is_empty() && has_all_writes(&history, recorded.records, &users)
        });
        let unread = unread.into_iter().cloned().collect();

        // The plan of an upgrade shows what the new version changes, but owns nothing by that.
        let has_edited_lock = origin.files.has_edited_lock();
        let upgraded = own
            .nodes
            .iter()
            .filter(|(_, it)| has_edited_lock && it.has_other_version);
        let upgraded = BTreeSet::from_iter(upgraded.map(|(it, _)| it.clone()));
        let mut reached = own.with_dependents(edited.iter().chain(read).chain(&upgraded).collect());

        // The branch finishes the work of its base. If that borders on the work of others, it is
        // left to main unless it is in the way.
        let mut needed = nodes_of(&comparison, &[Owner::Base]);
        let others = nodes_of(&comparison, &[Owner::Others, Owner::Both]);
        let mut bordering = bordering_on(&others, &needed, &own, recorded.records);

        // An output that others have written may name an object that the base removes.
        let has_output_of_others = comparison
            .owned_by(&[Owner::Others, Owner::Both, Owner::Unclear])
            .any(|(item, _)| item.output().is_some());
        if has_output_of_others {
            let removed = needed.iter().filter(|it| !own.nodes.contains_key(*it));
            bordering.extend(removed.cloned());
        }
        needed.retain(|it| {
            !bordering.contains(it) || is_needed(it, &own, &reached, recorded.records)
        });
        reached.extend(own.with_dependents(needed.difference(&bordering).collect()));

        let is_needed = |item: &Item| item.node().is_some_and(|it| needed.contains(it));
        let is_taken = |item: &Item, case: &Case| case.trusts_commit() && is_needed(item);
        comparison
            .ask_transactions(recorded.state, &history, is_taken)
            .await;

        let is_left = |item: &Item, case: &Case| match case.owner() {
            Owner::Others | Owner::Both | Owner::Unclear => true,
            Owner::Base => item.output().is_none() && !is_needed(item),
            Owner::Nobody | Owner::Branch => false,
        };
        let left = comparison
            .cases
            .iter()
            .filter(|(item, case)| is_left(item, case));
        let (foreign, foreign_values) =
            foreign::split(left.map(|(item, case)| (item.clone(), case.foreign())));

        let values = OwnValues::of(&comparison);
        let own_records = recorded
            .records
            .values()
            .filter(|it| origin.has_written(it));
        let moved = own_records
            .filter_map(|it| Some((it.addr.clone(), it.branch_note()?.moved_from.clone()?)));

        let parts = values.outputs.keys().filter_map(Item::output);
        let outputs = parts.map(|it| it.name.clone()).collect();

        let scope = EditScope {
            moved_from: moved.collect(),
            shared: shared_notes(&comparison, recorded.records, origin.name.as_ref()),
            reference: origin.reference,
            is_current: origin.is_current,
            name: origin.name,
            base_commit: origin.base,
            proven: proven(&base, &own, &comparison, &history),
            base,
            edited: edited.clone(),
            upgraded,
            reached,
            unread,
            own_policies: values.policies,
            own_outputs: values.outputs,
            by_value: items_by_value(&comparison),
        };
        let branch = Branch {
            scope: Scope::Edits(scope),
            spelling: own.spelling(),
            undo_steps: comparison.undo_steps(&own, recorded.records),
            own,
            foreign,
            foreign_values,
            first_writes: comparison.first_writes(),
            outputs,
        };
        branch.refuse_conflicts(&comparison)?;
        branch.refuse_undo_by_apply(|node| edited.contains(node))?;
        Ok(branch)
    }
}

impl Branch {
    /// Fails if the branch edits the work of others, or may do so.
    fn refuse_conflicts(&self, comparison: &Comparison) -> Result<(), RunError> {
        // An output that can't be shared by its keys is left to main.
        let conflicts = comparison.owned_by(&[Owner::Both]);
        let conflicts = conflicts.filter(|(item, _)| item.output().is_none());
        let conflicts =
            Vec::from_iter(conflicts.map(|(item, case)| (item.clone(), case.foreign())));
        self.refuse(&conflicts)?;

        let Scope::Edits(scope) = &self.scope else {
            return Ok(());
        };
        let unclear = comparison
            .owned_by(&[Owner::Unclear])
            .filter_map(|(item, case)| {
                let node = item.node()?;
                let used = scope
                    .base
                    .nodes
                    .get(node)
                    .and_then(|it| it.outside_value.as_ref());
                let value = used.or(scope.base.outside_values.as_ref())?;
                Some(self.unclear_value(scope, node, value, &case.foreign()))
            });
        unclear.into_iter().next().map_or(Ok(()), Err)
    }

    fn refuse(&self, conflicts: &[(Item, Foreign)]) -> Result<(), RunError> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for (item, foreign) in conflicts {
            groups.entry(foreign).or_default().push(item.clone());
        }
        if groups.is_empty() {
            return Ok(());
        }
        Err(self.conflict_of(&groups))
    }

    /// Keeps only the changes of those policies that the branch edits, or was the last to write.
    /// The plan has read the policies anew, so somebody may have changed one since the comparison.
    pub(super) fn select_edited_policies(
        &self,
        scope: &EditScope,
        changes: &mut Vec<PolicyChange>,
    ) -> Result<(), RunError> {
        let of_base = |change: &PolicyChange| scope.base.rules.get(&change.addr);
        let is_own = |change: &PolicyChange| scope.own_policies.contains(&change.addr);
        changes.retain(|change| is_own(change) || change.after.as_ref() != of_base(change));

        let conflicts = changes
            .iter()
            .filter(|it| !is_own(it) && it.before.as_ref() != of_base(it));
        let conflict = |it: &PolicyChange| (Item::Policy(it.addr.clone()), Foreign::OF_UNKNOWN);
        self.refuse(&Vec::from_iter(conflicts.map(conflict)))
    }

    /// Returns what the apply of a plan has to note, if that is the plan of a branch with a name.
    pub fn edits_of(&self, plan: &Plan) -> Option<BranchEdits> {
        let Scope::Edits(scope) = &self.scope else {
            return None;
        };
        let in_base = |item: Item| match scope.by_value.get(&item) {
            Some(recorded) => recorded.clone(),
            None => scope.base.digests_of(&item)?.arguments,
        };

        let (mut resources, mut removed) = (BTreeMap::new(), BTreeMap::new());
        for change in plan.changes.iter().filter(|it| it.mode == Mode::Managed) {
            if !change.removed {
                resources.insert(change.address.clone(), self.planned_edit(scope, change));
            }

            // A replacement has no record between its halves.
            let may_end = change.removed || change.action == Action::Replace;
            for address in may_end
                .then_some(&change.address)
                .into_iter()
                .chain(change.moved_from())
            {
                removed.insert(address.clone(), in_base(Item::Node(address.clone())));
            }
        }

        let forgotten = plan
            .changes
            .iter()
            .filter(|it| it.action == Action::Forget && !it.gone);
        let outputs = plan.outputs.edited_parts().into_iter();
        let outputs = outputs.map(|it| scope.outermost_new(it));
        let policies = plan.policies.iter().map(|it| &it.addr);
        Some(BranchEdits {
            branch: scope.name.clone()?,
            base: scope.base_commit.clone(),
            resources,
            shared: scope.shared.clone(),
            removed,
            forgotten: forgotten.map(|it| it.address.clone()).collect(),
            outputs: outputs
                .map(|it| (it.id(), in_base(Item::Output(it))))
                .collect(),
            policies: policies
                .map(|it| (it.clone(), in_base(Item::Policy(it.clone()))))
                .collect(),
        })
    }

    fn planned_edit(&self, scope: &EditScope, change: &Change) -> PlannedEdit {
        let (was, is) = (
            scope.base.nodes.get(&change.address),
            self.own.nodes.get(&change.address),
        );

        // The base was evaluated with the records, the outside values and the providers of the
        // branch. Where the change comes from those, only the old record knows what the base had.
        let is_added = scope.by_value.get(&Item::Node(change.address.clone())) == Some(&None);
        let base = was.filter(|_| !is_added).map(|was| {
            let only_follows = was.against_record == ConfigMatch::Same
                && is.is_some_and(|is| is.digest == was.digest);
            let may_be_value =
                was.against_record == ConfigMatch::Differs && was.outside_value.is_some();

            let mut digests = was.digests.clone();
            digests.version = None;
            digests.arguments =
                (!only_follows && !may_be_value).then(|| was.next_arguments.clone());
            digests
        });

        PlannedEdit {
            base,
            arguments: is.map(|it| it.next_arguments.clone()),
            has_unknowns: is.is_some_and(|it| it.has_unknowns),
            is_upgrade: scope.upgraded.contains(&change.address),
            moved_from: change
                .moved_from()
                .map(|it| scope.moved_from.get(it).unwrap_or(it).clone()),
        }
    }
}

/// The parts of outputs and the policies that a branch plans.
#[derive(Default)]
struct OwnValues {
    outputs: BTreeMap<Item, ()>,
    policies: BTreeSet<Address>,
}

impl OwnValues {
    fn of(comparison: &Comparison) -> Self {
        let mut own = Self::default();
        for (item, case) in &comparison.cases {
            match (item, case.owner()) {
                (_, Owner::Nobody | Owner::Others) => {}
                (Item::Output(_), _) => own.outputs.extend([(item.clone(), ())]),
                (Item::Policy(address), Owner::Branch)
                    if case.evidence.base != ConfigMatch::Same =>
                {
                    own.policies.insert(address.clone());
                }
                _ => {}
            }
        }
        own
    }
}

/// Returns the records that have an edit of a branch already, although their notes do not name it.
fn shared_notes(
    comparison: &Comparison,
    records: &Records,
    branch: Option<&BranchName>,
) -> BTreeMap<Address, String> {
    let shared = comparison.cases.iter().filter_map(|(item, case)| {
        let (record, evidence) = (records.get(item.node()?)?, case.evidence);
        let note = record.branch_note()?;
        let is_live = evidence.is_edited && evidence.own == ConfigMatch::Same;
        (is_live && !note.names(branch?)).then(|| (record.addr.clone(), note.digest()))
    });
    shared.collect()
}

/// Returns the items that only an outside value of the branch sets apart, with their recorded
/// digests.
fn items_by_value(comparison: &Comparison) -> BTreeMap<Item, Option<String>> {
    let cases = comparison.cases.iter().filter(|(_, case)| {
        let evidence = case.evidence;
        evidence.may_exist_by_value && evidence.writer == Writer::Base && !evidence.is_edited
    });
    let recorded = |case: &Case| case.recorded.as_ref()?.arguments.clone();
    cases
        .map(|(item, case)| (item.clone(), recorded(case)))
        .collect()
}

/// Returns the nodes and records whose changes may reach the work of `others`, or need one of the
/// `unapplied` nodes that does.
fn bordering_on(
    others: &BTreeSet<Address>,
    unapplied: &BTreeSet<Address>,
    own: &CommitConfig,
    records: &Records,
) -> BTreeSet<Address> {
    let used = others
        .iter()
        .filter_map(|it| records.get(it))
        .flat_map(|it| it.used());
    let used = usage::through_records(used, |node| Some(&records.get(node)?.value));
    let mut bordering = own.with_dependencies(others.iter().chain(used).collect());

    let blocked = unapplied.intersection(&bordering);
    let below = own.with_dependents(others.iter().chain(blocked).collect());
    bordering.extend(below);
    bordering
}

/// Returns true if the edits reach a node, or read it although it has no record.
///
/// They also reach a record that is not declared and uses what they reach. An earlier round may
/// have changed the value that its loop goes over.
fn is_needed(
    node: &Address,
    own: &CommitConfig,
    reached: &BTreeSet<Address>,
    records: &Records,
) -> bool {
    match records.get(node) {
        _ if reached.contains(node) => true,
        Some(record) => {
            !own.nodes.contains_key(node) && record.used().any(|it| reached.contains(it))
        }
        None => !own.with_dependents(vec![node]).is_disjoint(reached),
    }
}

fn proven(
    base: &CommitConfig,
    own: &CommitConfig,
    comparison: &Comparison,
    history: &History,
) -> BTreeSet<Address> {
    let nodes = base.nodes.iter().chain(&own.nodes);
    let matching = nodes.filter(|(_, it)| it.against_record == ConfigMatch::Same);

    // After an amend or a squash, git no longer shows that the checkout has these writes. The
    // user is still told if the plan takes back what only the name makes the branch's own.
    let is_contained = |case: &Case| match case.evidence.writer {
        Writer::Own => case.evidence.is_edited || case.commit_by_name(history).is_none(),
        writer => writer == Writer::Named(MergeStatus::Merged),
    };
    let contained = comparison
        .cases
        .iter()
        .filter(|(_, case)| is_contained(case));
    let contained = contained.filter_map(|(item, _)| item.node());
    matching
        .map(|(address, _)| address)
        .chain(contained)
        .cloned()
        .collect()
}

/// Returns true if the last write to each of some resources is in the history of the branch. Their
/// configurations can't show that, since those are made from the recorded answers.
fn has_all_writes(history: &History, records: &Records, nodes: &BTreeSet<Address>) -> bool {
    let written = nodes.iter().filter_map(|it| records.get(it));
    let resources = written.filter(|it| it.mode == Mode::Managed);
    let writes = Vec::from_iter(resources.map(|it| LastWrite::of_record(it)));

    history.look_up(writes.iter());
    let is_ours = |it| matches!(history.writer(it, None, None), Writer::Base | Writer::Own);
    writes.iter().all(is_ours)
}
