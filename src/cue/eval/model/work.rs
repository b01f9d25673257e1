//! The working state of a vertex, which is freed when the vertex is finished.

use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use super::error::ErrId;
use super::history::MarkId;
use super::key::Key;
use super::label::Label;
use super::notes::WritesId;
use super::program::{CId, DId, Run};
use super::value::{DisjId, Val};
use super::vertex::{CloseInfo, Conjunct, TId, VId};

/// The running steps that could still change an answer, as a range of depths in the stack.
///
/// - Either `outer`, `inner` and `run` are all 0, or `1 <= outer <= inner`.
/// - Both ends are steps that are waited for. Those in between may be, so they count as well.
/// - A depth is used again once its step has ended. So a wait that outlives a step is cut with
///   `Stack::remaining`, and a stored one holds only while `Stack::still_waits` finds its `run`.
/// - An answer that came with a wait is not final. Its reader is put back or makes a promise, and
///   no vertex is finished with it.
/// - `is_undecided` has no depth, and ends only in a trial. No promise can stand for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Wait {
    /// The depth of the outermost step, from 1. It is 0 if there is none.
    pub(crate) outer: u32,
    pub(crate) inner: u32,
    /// The run of the innermost step. Once that has ended, it is worth asking again.
    pub(crate) run: TId,
    /// True if the answer lies in a vertex whose choices are not all made.
    pub(crate) is_undecided: bool,
}

impl Wait {
    pub(crate) const NONE: Wait = Wait {
        outer: 0,
        inner: 0,
        run: TId::NONE,
        is_undecided: false,
    };
    pub(crate) const UNDECIDED: Wait = Wait {
        is_undecided: true,
        ..Wait::NONE
    };

    #[inline]
    pub(crate) fn is_some(self) -> bool {
        self.inner > 0 || self.is_undecided
    }

    #[inline]
    pub(crate) fn add(&mut self, other: Wait) {
        self.is_undecided |= other.is_undecided;
        if other.inner == 0 {
            return;
        }
        if self.outer == 0 || other.outer < self.outer {
            self.outer = other.outer;
        }
        if other.inner > self.inner {
            self.inner = other.inner;
            self.run = other.run;
        }
    }
}

/// Work that a vertex has put off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub(crate) job: Job,
    pub(crate) conjunct: Conjunct,
    pub(crate) shape: WritesId,
    pub(crate) state: State,
    /// True once it has been put back with an unknown.
    pub(crate) was_unknown: bool,
    /// The number of times that it has been put back.
    pub(crate) retries: u32,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Job {
    Reference,
    Compute,
    /// A list that has clauses.
    List,
    Clause(CId),
    Label(DId),
    Pattern(DId),
    /// The alternative that a trial has picked.
    Alternative,
    /// The answer of a provider.
    Answer,
}

impl Job {
    /// Returns true for a job that decides which fields or constraints a struct gets.
    pub(crate) fn is_clause(self) -> bool {
        matches!(self, Job::Clause(_) | Job::Label(_) | Job::Pattern(_))
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum State {
    Ready,
    /// The step runs at this depth of the stack.
    Running(u32),
    /// The step will be tried again. A reference that may only get more to copy has no error.
    PutBack(Wait, ErrId),
    Done,
}

/// A disjunction among the conjuncts of a vertex.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Choice {
    pub(crate) key: Key,
    pub(crate) conjunct: Conjunct,
    pub(crate) alternatives: Alternatives,
    /// In a trial, the alternative that is tried.
    pub(crate) picked: Option<u32>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Alternatives {
    Written(Run),
    Evaluated(DisjId),
}

/// How far the trials of a vertex are.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub(crate) enum Choosing {
    #[default]
    No,
    /// They run at this depth of the stack.
    Trying(u32),
    /// They have a result, and now run the steps that have waited for that result.
    Confirming(Wait),
}

/// A set of keys that is a plain list while it is small.
#[derive(Clone, Default)]
pub(crate) struct Seen {
    few: Vec<Key>,
    many: FxHashSet<Key>,
}

impl Seen {
    const FEW: usize = 16;

    pub(crate) fn contains(&self, key: Key) -> bool {
        self.few.contains(&key) || self.many.contains(&key)
    }

    /// Returns true if the key is new.
    pub(crate) fn insert(&mut self, key: Key) -> bool {
        if self.few.contains(&key) {
            return false;
        }
        if self.few.len() == Self::FEW {
            return self.many.insert(key);
        }
        self.few.push(key);
        true
    }
}

/// The steps of a vertex that has many, by the first label that each may write.
#[derive(Clone, Default)]
pub(crate) struct StepIndex {
    /// The steps under [`Label::NONE`] may write any label.
    pub(crate) by_label: FxHashMap<Label, Vec<usize>>,
    /// The number of steps that are indexed.
    pub(crate) len: usize,
}

/// What the conjuncts of a vertex have given so far, apart from fields.
#[derive(Clone, Copy, Default)]
pub(crate) struct Progress {
    /// The number of conjuncts that were taken apart.
    pub(crate) taken: usize,
    /// The number of parts that they had, without `_`.
    pub(crate) parts: u32,
    /// All steps before this one are done.
    pub(crate) first_step: usize,
    /// The number of its steps that are running.
    pub(crate) running: u32,
    /// The number of its clauses that may write any label.
    pub(crate) loose_clauses: u32,
    /// The depth of the stack at which its steps are swept, or 0.
    pub(crate) sweep_at: u32,
    pub(crate) atom: Val,
    /// The conjunct that gave the atom or else the kind, for messages.
    pub(crate) holder: Option<Conjunct>,
    /// True if a conjunct was `_`.
    pub(crate) has_top: bool,
    pub(crate) lower: Option<Val>,
    pub(crate) upper: Option<Val>,
    pub(crate) length: usize,
    pub(crate) is_closed_list: bool,
    /// The clause at which a list has last failed.
    pub(crate) failed_clause: CId,
    /// True if the vertex is a struct unless an embedding says otherwise.
    pub(crate) is_struct_by_default: bool,
    /// True if an atom or a type came through no repeating reference.
    pub(crate) is_fed: bool,
    /// True if the fields may not have come in the order of a loop, and printing depends on that.
    pub(crate) needs_sorting: bool,
    pub(crate) has_computed_label: bool,
    pub(crate) error: ErrId,
    pub(crate) open_choices: u32,
    pub(crate) choosing: Choosing,
    /// True while the validators run.
    pub(crate) is_checking: bool,
    /// The reference of a vertex that shares its target.
    pub(crate) shared: Option<Conjunct>,
    /// The depth of the stack at which that target is being finished, or 0.
    pub(crate) sharing_at: u32,
    /// Set if the vertex is finished as far as it can be while these steps run.
    pub(crate) finished_until: Wait,
}

#[derive(Clone, Default)]
pub(crate) struct Work {
    pub(crate) so_far: Progress,
    pub(crate) steps: Vec<Step>,
    pub(crate) index: Option<Box<StepIndex>>,
    /// The literals and copies that were taken, so that none is taken twice.
    pub(crate) seen: Seen,
    /// The seals of the copies that each reference inside a definition has made.
    pub(crate) sealed_copies: FxHashMap<Key, SmallVec<MarkId, 4>>,
    /// The validators, and the bounds that are neither upper nor lower.
    pub(crate) checks: Vec<(Val, CloseInfo)>,
    /// The references that repeat and are not fed, each with its target.
    pub(crate) repeats: Vec<(Conjunct, Key)>,
    pub(crate) choices: Vec<Choice>,
    /// In a trial, the alternative for each choice so far.
    pub(crate) picks: Vec<(Key, u32)>,
    /// The trials for the first open choice, by alternative.
    pub(crate) trials: Vec<VId>,
}

impl Work {
    /// Empties the state for the next vertex, and keeps the memory of its lists.
    pub(crate) fn clear(&mut self) {
        self.so_far = Progress::default();
        self.steps.clear();
        self.index = None;
        self.seen.few.clear();
        self.seen.many = FxHashSet::default();
        self.sealed_copies.clear();
        self.checks.clear();
        self.repeats.clear();
        self.choices.clear();
        self.picks.clear();
        self.trials.clear();
    }

    pub(crate) fn list_bytes(&self) -> usize {
        self.steps.capacity() * size_of::<Step>()
            + self.choices.capacity() * size_of::<Choice>()
            + self.seen.many.capacity() * size_of::<Key>()
            + size_of_val(&self.picks[..])
    }
}
