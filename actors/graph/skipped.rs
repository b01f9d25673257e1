//! Replays on the records what the commits between the last finished job and this one would have
//! done to them.
//!
//! A newer commit contains the edits of objects that came before it. It does not contain a move, a
//! forget or an import whose block it has dropped. So the engine reads the skipped commits, and
//! [`Skipped::replay`] follows each record through them, without a provider. The graph then treats
//! the result like a `moved` or `removed` block, and [`ResourceGraph::check_skipped`] refuses what
//! that can't express.
//!
//! Read next: `skipped/text.rs` for one commit, and `undeclared.rs`.

mod check;
mod text;

pub use text::SkippedText;

use super::applied_records;
use pravo_spec::Undeclared;
use pravo_spec::terraform::Fate;
use pravo_state::policy::Rule;
use pravo_state::{Address, Diagnostic, Mode, Name, RecordedLifecycle};
use pravo_store::Records;
use std::collections::{BTreeMap, HashSet};

/// The effects of the skipped commits.
#[derive(Debug, Default)]
pub struct Skipped {
    /// Warnings and errors about commits that could not be read. They count only if a resource is
    /// removed.
    pub gaps: Vec<Diagnostic>,
    /// The rules that the commits declare, each with its name for messages. It is `None` unless all
    /// of them were read.
    pub rules: Option<Vec<(String, Rule)>>,
    /// The records that the commits affect, by the addresses at which applies have left them.
    traces: BTreeMap<Address, Trace>,
    /// The objects that the commits import.
    imports: Vec<Trace>,
    /// The addresses of all records that were replayed.
    replayed: HashSet<Address>,
}

/// The way of one record through the skipped commits.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Trace {
    pub(crate) address: Address,
    pub(crate) type_name: Name,
    pub(crate) lifecycle: RecordedLifecycle,
    pub(crate) course: Course,
    /// The last commit that has changed any of this.
    pub(crate) commit: String,
}

/// Says what a queue would have done with a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Course {
    /// The commits have kept the record.
    Recorded,
    /// A commit has destroyed the object. A later commit may still need that object.
    Destroyed,
    /// A commit has removed the record, and left the object in place.
    Forgotten,
    /// A commit may have moved the record. Its new address depends on a value from a provider.
    Undecided,
}

impl Skipped {
    /// Follows the records through some texts, given with the oldest first. `own` is the commit of
    /// this job.
    pub fn replay(texts: &[SkippedText], own: Option<&str>, records: &Records) -> Self {
        let records = applied_records(records);
        let mut skipped = Self {
            replayed: records.keys().cloned().collect(),
            ..Self::default()
        };

        for record in records.values().filter(|it| it.mode == Mode::Managed) {
            // A job that failed may have brought this record up to its commit.
            let first = match record.extras.commit.as_deref() {
                Some(commit) if Some(commit) == own => continue,
                Some(commit) => texts.iter().position(|it| it.is_of(commit)),
                None => None,
            };

            let start = Trace {
                address: record.addr.clone(),
                type_name: record.origin.type_name.clone(),
                lifecycle: record.recorded_lifecycle(),
                course: Course::Recorded,
                commit: String::new(),
            };
            let trace = start.clone().through(&texts[first.unwrap_or(0)..]);
            if trace.differs_from(&start) {
                skipped.traces.insert(record.addr.clone(), trace);
            }
        }

        for (index, text) in texts.iter().enumerate() {
            let imports = text.imports().map(|it| it.through(&texts[index + 1..]));
            skipped.imports.extend(imports);
        }
        skipped
    }

    /// Returns true if the commits do something to a record that this job's text may not show.
    pub(crate) fn has_traces(&self) -> bool {
        !self.traces.is_empty()
    }

    /// Returns the way of the record that an apply has left at `home`, if the commits affect it.
    pub(crate) fn trace(&self, home: &Address) -> Option<&Trace> {
        self.traces.get(home)
    }

    pub(crate) fn traces(&self) -> impl Iterator<Item = (&Address, &Trace)> {
        self.traces.iter()
    }
}

impl Trace {
    fn through(self, texts: &[SkippedText]) -> Self {
        texts.iter().fold(self, |trace, text| text.follow(trace))
    }

    /// Returns true if the two differ in anything that may keep the object.
    fn differs_from(&self, other: &Self) -> bool {
        let keeps = |it: &Self| (it.lifecycle.prevent_destroy, it.lifecycle.forget);
        self.address != other.address
            || keeps(self) != keeps(other)
            || self.has_ended() != other.has_ended()
    }

    fn has_ended(&self) -> bool {
        matches!(self.course, Course::Forgotten | Course::Undecided)
    }
}

impl Trace {
    /// Applies the blocks of this job's text to a record as the skipped commits have left it.
    pub(super) fn fate(&self, own: &Undeclared) -> Fate {
        let (address, lifecycle) = match own.fate(&self.address, &self.type_name) {
            Some(fate) => (fate.address, fate.lifecycle),
            None => (self.address.clone(), None),
        };
        Fate {
            address,
            lifecycle: lifecycle.or(Some(self.lifecycle)),
        }
    }
}
