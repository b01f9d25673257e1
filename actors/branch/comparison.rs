//! Collects the evidence on each resource, output and policy that differs somewhere.

use super::commit_config::{NodeSummary, after_moves, digest_of_part, digest_of_rule};
use super::foreign::{Author, Cause, Foreign, Undo};
use super::log::LogSearch;
use super::owner::{Evidence, Owner, Position, Writer, owner};
use super::writers::{History, LastWrite};
use super::{ChangedFiles, CommitConfig, Item};
use crate::evaluator::state::ConfigMatch;
use crate::recorded_outputs::recorded_outputs;
use crate::run::RunError;
use pravo_model::branch::{ConfigDigests, MergeStatus};
use pravo_model::policy::Policies;
use pravo_model::{Address, Data, Mode, NewestJobMark, Outputs, Record, Time, TransactionId};
use pravo_plan::outputs::parts::{self, OutputPart};
use pravo_store::{Records, State};
use std::collections::{BTreeMap, BTreeSet};

/// A state, with the parts of it that the plan starts from.
#[derive(Clone, Copy)]
pub struct Recorded<'a> {
    /// The state.
    pub state: &'a State,
    /// Its records, without the moves and imports that no apply has confirmed.
    pub records: &'a Records,
    /// Its outputs.
    pub outputs: &'a Outputs,
    /// Its policies.
    pub policies: &'a Policies,
    /// Its mark of the newest job.
    pub newest: &'a NewestJobMark,
}

/// The two texts of a comparison, which are the same one for `-skip-unmerged`.
#[derive(Clone, Copy)]
pub(super) struct Texts<'a> {
    pub(super) base: &'a CommitConfig,
    pub(super) own: &'a CommitConfig,
    pub(super) files: &'a ChangedFiles,
    pub(super) position: Position,
    /// For main, the configurations of some commits at which other branches have left it.
    pub(super) bases_of_others: Option<&'a BTreeMap<String, CommitConfig>>,
}

/// One item that is edited, or that differs from the state.
pub(super) struct Case {
    pub(super) evidence: Evidence,
    /// Its last write, if that is known.
    pub(super) write: Option<LastWrite>,
    author: Author,
    /// The configuration that the state has for it.
    pub(super) recorded: Option<ConfigDigests>,
    /// The transaction that has written its record.
    txn: Option<TransactionId>,
    is_data: bool,
}

/// The differences between a checkout, its base and the state.
pub(super) struct Comparison {
    pub(super) cases: BTreeMap<Item, Case>,
    /// The items whose last writes may be older than the part of the log that was read.
    pub(super) beyond_log: Vec<Item>,
}

impl Comparison {
    /// Compares two texts with a state, and finds the writer of each difference.
    pub(super) async fn new(
        texts: Texts<'_>,
        recorded: Recorded<'_>,
        history: &History,
    ) -> Result<Self, RunError> {
        let records = after_moves(recorded.records, &texts.own.moves);
        let mut comparison = Self {
            cases: BTreeMap::new(),
            beyond_log: Vec::new(),
        };
        comparison.add_nodes(texts, &records);
        comparison.add_outputs(texts, recorded.outputs)?;
        comparison.add_policies(texts, recorded.policies);

        comparison.ask_log(texts, recorded, history).await?;
        comparison.find_writers(texts, history);
        comparison.follow_unmerged_edits(texts, &records);
        comparison.follow_moves(texts.own, &records);

        // The record of a data source names no commit.
        let uses_value = |_: &Item, case: &Case| case.is_data && case.evidence.uses_outside_value;
        comparison
            .ask_transactions(recorded.state, history, uses_value)
            .await;
        Ok(comparison)
    }

    /// Returns the items that have one of some owners.
    pub(super) fn owned_by(&self, owners: &[Owner]) -> impl Iterator<Item = (&Item, &Case)> {
        self.cases
            .iter()
            .filter(|(_, case)| owners.contains(&case.owner()))
    }

    /// Returns the nodes whose last writes the checkout lacks, and can't undo by an apply. That
    /// would destroy an object that was only moved or imported, or create one that still exists.
    pub(super) fn undo_steps(
        &self,
        own: &CommitConfig,
        records: &Records,
    ) -> BTreeMap<Address, Undo> {
        let step = |(item, case): (&Item, &Case)| {
            let (node, undo) = (
                item.node()?,
                case.write.as_ref()?.branch.as_ref()?.undo.as_ref()?,
            );
            let type_name = records.get(node).map_or("", |it| &it.origin.type_name);
            let is_declared = own.nodes.contains_key(node);
            let is_moved_on = own.would_take(node, type_name);

            // A record that was imported and then moved has no earlier address in this checkout.
            let is_imported = records.get(node).is_some_and(|it| it.extras.is_imported);
            let undo = match undo {
                Undo::MoveTo(from) if is_imported && !own.would_take(from, type_name) => {
                    &Undo::Forget
                }
                undo => undo,
            };

            let is_due = match undo {
                // The branch itself may go on to another address.
                Undo::MoveTo(_) if is_declared || is_moved_on && case.owner() == Owner::Branch => {
                    false
                }
                Undo::MoveTo(from) => {
                    !records.contains_key(from) && own.would_take(from, type_name)
                }
                Undo::Forget => !is_declared && !is_moved_on,
                Undo::Import => is_declared,
            };
            let is_lacked = case.owner() != Owner::Nobody || case.is_closed();
            (is_due && is_lacked).then(|| (node.clone(), undo.clone()))
        };
        self.cases.iter().filter_map(step).collect()
    }

    /// Returns the time of the oldest write of each branch, by its name.
    pub(super) fn first_writes(&self) -> BTreeMap<String, Time> {
        let mut first = BTreeMap::<String, Time>::new();
        let writes = self
            .cases
            .values()
            .filter_map(|it| it.write.as_ref()?.branch.as_ref());
        for (name, time) in writes.filter_map(|it| Some((&it.name.name, it.time?))) {
            let earliest = first.entry(name.clone()).or_insert(time);
            *earliest = time.min(*earliest);
        }
        first
    }

    /// Returns the commits of the writes that are the branch's only because they have its name.
    pub(super) fn commits_by_name(&self, history: &History) -> BTreeSet<String> {
        let commits = self
            .cases
            .values()
            .filter_map(|it| it.commit_by_name(history));
        commits.map(str::to_owned).collect()
    }

    /// Treats writes of the branch as the work of another, if `is_foreign` says so.
    pub(super) fn disown(
        &mut self,
        base: &CommitConfig,
        is_foreign: impl Fn(&Item, &Case, &LastWrite) -> bool,
    ) {
        for (item, case) in &mut self.cases {
            if let Some(write) = &case.write
                && let Some(branch) = &write.branch
                && is_foreign(item, case, write)
            {
                let in_base = base.digests_of(item);
                case.evidence.writer = branch.seen_from(case.recorded.as_ref(), in_base.as_ref());
            }
        }
    }

    /// Takes the writers of some records from their transactions. Only those say if an apply had
    /// uncommitted files, and so is not the work of the commit that it names.
    pub(super) async fn ask_transactions(
        &mut self,
        state: &State,
        history: &History,
        is_wanted: impl Fn(&Item, &Case) -> bool,
    ) {
        let wanted = self
            .cases
            .iter_mut()
            .filter(|(item, case)| is_wanted(item, case));
        let wanted = Vec::from_iter(wanted.map(|(_, case)| case));
        let ids = BTreeSet::from_iter(wanted.iter().filter_map(|it| it.txn.clone()));
        if ids.is_empty() {
            return;
        }

        let authors = state.authors(ids).await;
        for case in wanted {
            let author = case.txn.as_ref().and_then(|it| authors.get(it));
            let commit = author.and_then(|it| it.commit.clone());
            if case.is_data {
                let write = LastWrite {
                    commit,
                    ..LastWrite::default()
                };
                case.evidence.writer = history.writer(&write, None, None);
            } else if commit.is_some_and(|it| it.dirty) {
                case.evidence.writer = Writer::Outside;
            }
        }
    }

    fn add_nodes(&mut self, texts: Texts<'_>, records: &Records) {
        let declared = texts.base.nodes.keys().chain(texts.own.nodes.keys());
        for address in BTreeSet::from_iter(declared.chain(records.keys())) {
            let record = records.get(address).map(|stored| &stored.value);
            let (was, is) = (texts.base.nodes.get(address), texts.own.nodes.get(address));
            let mut evidence = evidence_of_node(texts, was, is, record);
            evidence.may_exist_by_value = texts.base.outside_values.is_some()
                && was.is_some() != record.is_some()
                && texts.base.spelling().may_be_instance(address);

            // The branch means to move a record that is no longer there.
            let is_moved = |it: &NodeSummary| texts.own.would_take(address, &it.type_name);
            if is.is_none() && record.is_none() && was.is_some_and(is_moved) {
                evidence.own = evidence.base;
            }

            let is_settled = evidence.own == ConfigMatch::Same && !evidence.is_edited;
            if is_settled && is.is_none_or(|it| !it.has_other_version && !it.names_outdated_file) {
                continue;
            }

            let mode = record.map(|it| it.mode).or(is.or(was).map(|it| it.mode));
            let case = Case {
                evidence,
                write: record.map(LastWrite::of_record),
                author: Author::Unknown,
                recorded: record.map(ConfigDigests::of),
                txn: record.and_then(|it| it.txn.clone()),
                is_data: mode == Some(Mode::Data),
            };
            self.cases.insert(Item::Node(address.clone()), case);
        }
    }

    /// Adds each part of an output on which the texts and the state do not agree.
    fn add_outputs(&mut self, texts: Texts<'_>, recorded: &Outputs) -> Result<(), RunError> {
        let recorded = recorded_outputs(Some(recorded))?;
        let declared = texts.base.outputs.keys().chain(texts.own.outputs.keys());

        for name in BTreeSet::from_iter(declared.chain(recorded.keys())) {
            let versions = [&texts.base.outputs, &texts.own.outputs, &recorded];
            for keys in parts::differing(&versions.map(|it| it.get(name))) {
                let part = OutputPart::new(name, &keys);
                let digest = recorded.get(name).and_then(|it| digest_of_part(&part, it));
                let item = Item::Output(part.clone());
                let is_edited = texts.base.digests_of(&item) != texts.own.digests_of(&item);

                // A value that this plan is going to write must not pass for that of the state.
                let is_written = is_edited || texts.position == Position::Main;
                let is_unknown = digest.is_some()
                    && !is_written
                    && !texts.own.value_of(&part).is_none_or(Data::is_wholly_known);
                if !is_unknown {
                    self.add_value(texts, item, digest, is_edited);
                }
            }
        }
        Ok(())
    }

    fn add_policies(&mut self, texts: Texts<'_>, recorded: &Policies) {
        let declared = texts.base.rules.keys().chain(texts.own.rules.keys());
        for address in BTreeSet::from_iter(declared.chain(recorded.keys())) {
            let is_edited = texts.base.rules.get(address) != texts.own.rules.get(address);
            let rule = recorded.get(address).and_then(|it| it.in_force());
            let digest = rule.as_ref().map(digest_of_rule);
            self.add_value(texts, Item::Policy(address.clone()), digest, is_edited);
        }
    }

    /// Adds an output or a policy, unless the texts and the state agree on it.
    fn add_value(&mut self, texts: Texts<'_>, item: Item, digest: Option<String>, is_edited: bool) {
        let recorded = digest.map(ConfigDigests::only);
        let compare = |config: &CommitConfig| match config.digests_of(&item) {
            declared if declared == recorded => ConfigMatch::Same,
            _ => ConfigMatch::Differs,
        };
        let evidence = Evidence {
            is_edited,
            base: compare(texts.base),
            own: compare(texts.own),
            may_exist_by_value: item.output().is_some() && texts.base.outside_values.is_some(),
            ..texts.blank_evidence()
        };

        if is_edited || evidence.own == ConfigMatch::Differs {
            let case = Case {
                evidence,
                write: None,
                author: Author::Unknown,
                recorded,
                txn: None,
                is_data: false,
            };
            self.cases.insert(item, case);
        }
    }

    /// Looks up the last write of each item that has no record to name it, if it matches neither
    /// text.
    async fn ask_log(
        &mut self,
        texts: Texts<'_>,
        recorded: Recorded<'_>,
        history: &History,
    ) -> Result<(), RunError> {
        let is_wanted = |case: &Case| {
            let Evidence { base, own, .. } = case.evidence;
            case.write.is_none() && base == ConfigMatch::Differs && own != ConfigMatch::Same
        };
        let wanted = self.cases.iter().filter(|(_, case)| is_wanted(case));
        let digest = |case: &Case| case.recorded.as_ref()?.arguments.clone();
        let wanted = wanted.map(|(item, case)| (item.clone(), digest(case)));

        let settled = recorded.newest.settled.clone().unwrap_or_default();
        let search = LogSearch::new(texts.base, history, &settled, wanted);
        let is_main = texts.position == Position::Main;
        let mut logged = search.run(recorded.state, is_main).await?;
        for (item, case) in self.cases.iter_mut().filter(|(_, case)| is_wanted(case)) {
            case.write = logged.found.remove(item);
            if case.write.is_none() && logged.is_cut_short {
                self.beyond_log.push(item.clone());
            }
        }
        Ok(())
    }

    fn find_writers(&mut self, texts: Texts<'_>, history: &History) {
        history.look_up(self.cases.values().filter_map(|it| it.write.as_ref()));
        for (item, case) in &mut self.cases {
            if let Some(write) = &case.write {
                case.author = history.author(write);
                let in_base = texts.base.digests_of(item);
                case.evidence.writer =
                    history.writer(write, case.recorded.as_ref(), in_base.as_ref());
            }

            // A change that has failed leaves no digest, and may still have changed the object.
            let has_failed = case
                .recorded
                .as_ref()
                .is_some_and(|it| it.arguments.is_none());
            if has_failed && case.evidence.writer == Writer::Named(MergeStatus::Unclear) {
                case.evidence.base = ConfigMatch::Differs;
                case.evidence.own = ConfigMatch::Differs;
            }
        }
    }

    /// A node that would take over a record is the work of others if that record is. The base may
    /// have a `moved` block that waits for another branch, or that the branch has gone on from.
    fn follow_moves(&mut self, own: &CommitConfig, records: &Records) {
        let takers = self.owned_by(&[Owner::Others]).filter_map(|(item, case)| {
            let record = records.get(item.node()?)?;
            let moved_from = record.branch_note().and_then(|it| it.moved_from.as_ref());
            let mut addresses = [&record.addr].into_iter().chain(moved_from);
            let taker = addresses.find_map(|it| own.taker_of(it, &record.origin.type_name))?;
            Some((
                Item::Node(taker.clone()),
                case.evidence.writer,
                case.author.clone(),
            ))
        });

        for (taker, writer, author) in Vec::from_iter(takers) {
            if let Some(case) = self.cases.get_mut(&taker)
                && case.evidence.writer == Writer::Base
            {
                (case.evidence.writer, case.author) = (writer, author);
                case.evidence.base = ConfigMatch::Differs;
            }
        }
    }

    /// One apply of a branch may change both a resource and one that reads it. The base is
    /// evaluated with the new record of the first, so the second has a configuration that its note
    /// can't know. It is still unmerged, unless main has edited it too.
    ///
    /// The first change is either an unmerged edit, or work of the base that the branch finished.
    fn follow_unmerged_edits(&mut self, texts: Texts<'_>, records: &Records) {
        let base = texts.base;
        let has_status = |case: &Case, status| case.evidence.writer == Writer::Named(status);
        let unclear = self
            .cases
            .values()
            .filter(|it| has_status(it, MergeStatus::Unclear));

        for author in BTreeSet::from_iter(unclear.map(|it| it.author.clone())) {
            let is_of_author =
                |case: &Case, status| has_status(case, status) && case.author.is_same(&author);
            let unmerged = self
                .cases
                .iter()
                .filter(|(_, it)| is_of_author(it, MergeStatus::Unmerged));
            let mut changed = Vec::from_iter(unmerged.filter_map(|(item, _)| item.node()));

            let doubts = self.cases.values();
            let doubts = doubts.filter(|it| is_of_author(it, MergeStatus::Unclear));
            let applies = BTreeSet::from_iter(doubts.filter_map(|it| it.txn.as_ref()));
            let finished = records.values().filter(|it| {
                it.branch_note().is_none() && it.txn.as_ref().is_some_and(|it| applies.contains(it))
            });
            changed.extend(finished.map(|it| &it.addr));
            let below = base.with_dependents(changed);

            for (item, case) in &mut self.cases {
                if is_of_author(case, MergeStatus::Unclear)
                    && base.is_among(item, &below)
                    && !texts.may_be_edited_on_main(item, case)
                {
                    case.evidence.writer = Writer::Named(MergeStatus::Unmerged);
                }
            }
        }
    }
}

impl Case {
    pub(super) fn owner(&self) -> Owner {
        owner(self.evidence)
    }

    /// Returns true if `-closed` names the branch that has written it last.
    pub(super) fn is_closed(&self) -> bool {
        self.evidence.writer == Writer::Closed
    }

    /// Returns true if its owner depends on the base having made the last write to its record.
    pub(super) fn trusts_commit(&self) -> bool {
        let Evidence { writer, base, .. } = self.evidence;
        writer == Writer::Base && base == ConfigMatch::Differs && !self.is_data
    }

    /// Returns true if the branch has written it last, and has since dropped that edit.
    pub(super) fn takes_back(&self) -> bool {
        let Evidence {
            writer,
            own,
            is_edited,
            ..
        } = self.evidence;
        writer == Writer::Own && own != ConfigMatch::Same && !is_edited
    }

    /// Returns the commit of its last write, if only the name makes that the branch's own.
    pub(super) fn commit_by_name(&self, history: &History) -> Option<&str> {
        let commit = &self.write.as_ref()?.commit.as_ref()?.hash;
        let is_taken =
            self.evidence.writer == Writer::Own && self.evidence.own != ConfigMatch::Same;
        (is_taken && !history.own_commits.contains(commit)).then_some(commit)
    }

    /// Describes it as the work of others.
    pub(super) fn foreign(&self) -> Foreign {
        let foreign = Foreign::written(self.author.clone(), false);
        match self.owner() {
            Owner::Unclear | Owner::Both => foreign.with_cause(Cause::Unclear),
            Owner::Base => foreign.with_cause(Cause::OfBase),
            _ => foreign,
        }
    }
}

impl Texts<'_> {
    /// Returns true if main may have edited a resource since the branch of its last write began.
    fn may_be_edited_on_main(self, item: &Item, case: &Case) -> bool {
        let (Some(bases), Item::Node(_)) = (self.bases_of_others, item) else {
            return false;
        };
        let arguments = |config: &CommitConfig| {
            config
                .digests_of(item)
                .map(|it| (it.arguments, it.provider))
        };

        let note = case.write.as_ref().and_then(|it| it.branch.as_ref());
        let base = note.and_then(|it| bases.get(&it.base));
        base.is_none_or(|base| arguments(base) != arguments(self.own))
    }

    /// Returns the evidence on something that is the same everywhere.
    fn blank_evidence(self) -> Evidence {
        Evidence {
            position: self.position,
            writer: Writer::Base,
            is_edited: false,
            base: ConfigMatch::Same,
            own: ConfigMatch::Same,
            is_outdated: false,
            uses_outside_value: false,
            may_exist_by_value: false,
            may_edit_values: self.files.may_edit_values,
        }
    }
}

/// Returns the evidence on a node that `was` in the base, `is` in the checkout, and has this
/// record. Its writer is not known yet.
fn evidence_of_node(
    texts: Texts<'_>,
    was: Option<&NodeSummary>,
    is: Option<&NodeSummary>,
    record: Option<&Record>,
) -> Evidence {
    let compare = |node: Option<&NodeSummary>| match node {
        Some(node) => node.against_record,
        None if record.is_some() => ConfigMatch::Differs,
        None => ConfigMatch::Same,
    };
    let is_outdated = is.is_some_and(|it| it.names_outdated_file);

    Evidence {
        is_edited: was.map(|it| &it.digest) != is.map(|it| &it.digest)
            || is.is_some_and(|it| it.names_edited_file),
        base: compare(was),
        own: compare(is),
        is_outdated: is_outdated && texts.position != Position::Main,
        uses_outside_value: was.is_some_and(|it| it.outside_value.is_some()),
        ..texts.blank_evidence()
    }
}
