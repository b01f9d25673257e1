//! Finds the notes that an apply of main ends.
//!
//! A note ends once main has the commit or the configuration of its branch, or `-closed` names that
//! branch. The notes of all that the plan leaves to others stay.

use super::comparison::Comparison;
use super::foreign::Undo;
use super::owner::Writer;
use super::writers::{History, LastWrite};
use super::{Branch, CommitConfig, Foreign, Item, MergedScope};
use pravo_model::Address;
use pravo_model::branch::{ConfigDigests, MergeStatus, SettledLog, SettledNote, Settlement};
use pravo_store::Records;
use std::collections::BTreeMap;

/// The notes that can end, as far as the comparison before the plan shows.
pub(super) struct EndedNotes {
    records: BTreeMap<Address, SettledNote>,
    /// The log, without the point up to which it is settled. It is `None` if that stays.
    log: Option<SettledLog>,
}

/// All that decides which notes have ended.
pub(super) struct NoteReader<'a> {
    pub(super) own: &'a CommitConfig,
    pub(super) history: &'a History,
    /// True if the checkout has files that its commit lacks, so that they prove no merge.
    pub(super) is_dirty: bool,
    /// True if the checkout has the last commit that was applied to the whole root.
    pub(super) is_newest: bool,
    pub(super) undo_steps: &'a BTreeMap<Address, Undo>,
}

impl NoteReader<'_> {
    /// Returns `None` in the checkout of an open branch, which is not main. The `records` are at
    /// the addresses that the moves of the checkout give them.
    pub(super) fn ended_notes(
        &self,
        records: &Records,
        comparison: &Comparison,
        is_left: impl Fn(&Item) -> bool,
    ) -> Option<EndedNotes> {
        let noted = records
            .values()
            .filter_map(|it| Some((it, it.branch_note()?)));
        if noted
            .clone()
            .any(|(_, note)| self.history.has_name(&note.branch))
        {
            return None;
        }

        let writes = Vec::from_iter(noted.clone().map(|(it, _)| LastWrite::of_record(it)));
        self.history.look_up(writes.iter());
        let main = Some(self.history.base.as_str()).filter(|it| !it.is_empty());

        let mut ended = BTreeMap::new();
        for ((record, note), write) in noted.zip(writes) {
            let declared = self.own.digests_of(&Item::Node(record.addr.clone()));
            let recorded = ConfigDigests::of(record);
            let commit = match self
                .history
                .writer(&write, Some(&recorded), declared.as_ref())
            {
                Writer::Base => Some(note.commit.hash.as_str()),
                Writer::Named(MergeStatus::Merged) if !self.is_dirty => main,
                Writer::Closed => main,
                _ => continue,
            };

            // Until the record is moved back or forgotten, only its note protects the object.
            let address = match self.undo_steps.get(&record.addr) {
                Some(Undo::MoveTo(from)) => from,
                Some(Undo::Forget | Undo::Import) => continue,
                None => &record.addr,
            };
            ended.insert(address.clone(), SettledNote::new(note, commit));
        }

        let mut log = SettledLog {
            commit: main.map(str::to_owned),
            ..SettledLog::default()
        };
        for (item, case) in &comparison.cases {
            let txn = case.write.as_ref().and_then(|it| it.logged_in.as_ref());
            if let Some(txn) = txn.filter(|_| is_left(item)) {
                log.open
                    .entry(txn.to_string())
                    .or_default()
                    .insert(item.id());
            }
        }

        // A write in the log that makes no difference to this checkout ends too. An older or an
        // edited checkout may agree with a branch that main lacks.
        Some(EndedNotes {
            records: ended,
            log: (self.is_newest && !self.is_dirty).then_some(log),
        })
    }
}

impl Branch {
    /// Returns the notes that the apply of a plan of all nodes ends. `found` is the work of others
    /// that has shown while planning, and `log_start` sorts before each apply that had not ended.
    pub(crate) fn settlement(
        &self,
        scope: &MergedScope,
        found: &BTreeMap<Address, Foreign>,
        log_start: &str,
    ) -> Option<Settlement> {
        let EndedNotes { records, log } = scope.ended_notes.as_ref()?;

        let is_of_others = |address: &Address| {
            let foreign = found.get(address).or(self.foreign.get(address));
            foreign.is_some_and(Foreign::is_written)
        };
        let mut records = records.clone();
        records.retain(|address, _| !is_of_others(address));

        let log = log.clone().map(|log| SettledLog {
            before: log_start.to_owned(),
            ..log
        });
        Some(Settlement {
            records,
            log: log.unwrap_or_default(),
        })
    }
}
