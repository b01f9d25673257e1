//! Decides choices among atoms and types, such as `string | null`, without trials.

use smallvec::SmallVec;

use super::FEW_CHOICES;
use crate::eval::Evaluator;
use crate::eval::model::key::Key;
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::Expr;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Item, VId};
use crate::eval::model::work::{Choice, Seen, Wait};
use crate::syntax::source::Pos;

/// A value that the choices so far allow.
#[derive(Clone, Copy)]
struct Candidate {
    value: Val,
    /// Bit `n` is set if a marked alternative of choice `n` leads to the value.
    marks: u64,
}

type Candidates = SmallVec<Candidate, 4>;

/// With more choices than this, defaults that disagree are an error at once. Their trials would
/// take quadratic time.
const MAX_DISAGREEING: usize = 32;

impl Evaluator {
    /// Returns the value of a vertex without fields, or `None` if it takes trials.
    pub(super) fn choose_scalar(&mut self, v: VId, wait: Wait) -> Option<Val> {
        let error = self.own_error(v, wait);
        if error.is_some()
            && (self.errors.code(error) != Code::Cycle || self.so_far(v).error.is_some())
        {
            return Some(Val::error(error));
        }

        let work = self.vertices.work(v);
        let count = work.choices.len();
        let atom = work.so_far.atom;
        let has_validator = work
            .checks
            .iter()
            .any(|(check, _)| matches!(check.data, Data::Validator(_)));
        if !self.has_fast_paths
            || error.is_some() && wait.is_undecided
            || has_validator
            || !work.repeats.is_empty()
        {
            return None;
        }

        let pos = work
            .so_far
            .holder
            .map_or(Pos::NONE, |holder| self.view().conjunct_pos(&holder));
        let value = if atom.is_unset() {
            Val::new(Data::Kind(self.vertices[v].kind), pos)
        } else {
            atom
        };
        let mut candidates: Candidates = SmallVec::from([Candidate { value, marks: 0 }]);
        let mut has_defaults = false;
        let mut seen = Seen::default();
        let mut distinct = 0;
        for number in 0..count {
            let choice = *self.vertices.work(v).choices.get(number)?;
            let alternatives = self.plain_alternatives(&choice, count > FEW_CHOICES)?;
            if count > FEW_CHOICES && !seen.insert(self.alternatives_key(&alternatives)) {
                continue;
            }
            if distinct == u64::BITS && atom.is_unset() {
                return None;
            }

            has_defaults |= self.has_marks(&choice);
            candidates = self.narrow(v, &candidates, &alternatives, 1u64.wrapping_shl(distinct))?;
            distinct += 1;
        }

        for bound in self.bounds_of(v) {
            if !candidates.iter().all(|candidate| candidate.value.is_atom()) {
                return None;
            }
            candidates.retain(|candidate| self.satisfies(bound, candidate.value) == Ok(true));
        }
        // The trials will say what is wrong with each alternative.
        if candidates.is_empty() {
            return None;
        }

        let live = candidates
            .iter()
            .fold(0, |live, candidate| live | candidate.marks);
        let mut survivors: SmallVec<(Val, bool), 4> = candidates
            .iter()
            .map(|candidate| (candidate.value, live != 0 && candidate.marks == live))
            .collect();
        // If two defaults disagree, a third choice may still give one. That takes trials.
        let default_count = survivors
            .iter()
            .filter(|(_, is_default)| *is_default)
            .count();
        if live != 0 && default_count != 1 && (3..=MAX_DISAGREEING).contains(&count) {
            return None;
        }

        let value = self.disjunction_of(&mut survivors, has_defaults);
        self.remember_lone_choice(v, value);
        Some(value)
    }

    /// Returns the values of a choice with their marks, if all are atoms or types.
    fn plain_alternatives(
        &mut self,
        choice: &Choice,
        may_evaluate: bool,
    ) -> Option<SmallVec<(Val, bool), 8>> {
        let mut all = SmallVec::new();
        for index in 0..self.alternative_count(choice) {
            let (alternative, is_marked) = self.alternative(choice, index);
            let value = match self.plain_alternative(alternative) {
                None if may_evaluate => {
                    self.atom_of_round(self.program.conjunct_expr(&alternative), alternative.env)
                }
                plain => plain,
            };
            all.push((value?, is_marked));
        }
        Some(all)
    }

    fn alternatives_key(&self, alternatives: &[(Val, bool)]) -> Key {
        let add = |key: Key, (value, is_marked): &(Val, bool)| {
            key.with(self.value_key(*value)).with(*is_marked)
        };
        alternatives.iter().fold(Key::NONE, add)
    }

    fn narrow(
        &mut self,
        v: VId,
        candidates: &[Candidate],
        alternatives: &[(Val, bool)],
        bit: u64,
    ) -> Option<Candidates> {
        let mut narrowed = Candidates::new();
        for candidate in candidates {
            for (alternative, is_marked) in alternatives.iter().copied() {
                let Some(value) = self.meet_scalars(candidate.value, alternative) else {
                    continue;
                };

                self.count_looks(v, narrowed.len() / 4);
                let marks = candidate.marks | if is_marked { bit } else { 0 };
                match narrowed.iter_mut().find(|known| {
                    self.kind(known.value) == self.kind(value)
                        && self.equal_atoms(known.value, value)
                }) {
                    None => narrowed.push(Candidate { value, marks }),
                    Some(known)
                        if value.is_atom() || known.marks | marks == known.marks.max(marks) =>
                    {
                        known.marks |= marks
                    }
                    Some(_) => return None,
                }
            }
            self.count_looks(v, alternatives.len());
        }
        Some(narrowed)
    }

    /// Returns the value of an alternative that is an atom or a type, or names such a definition.
    pub(super) fn plain_alternative(&self, alternative: Conjunct) -> Option<Val> {
        let value = match (
            alternative.item,
            self.program.expr(self.program.conjunct_expr(&alternative)),
        ) {
            (Item::Val(value), _) | (_, Expr::Val(value)) => value,
            (_, Expr::Field { up, label, .. })
                if label.is_definition() && !self.expects_answers() =>
            {
                let frame = &self.frames[self.frames.outer(alternative.env, up)];
                let target = &self.vertices[self
                    .member(frame.vertex, label)
                    .filter(|_| !frame.variable.is_some())?];
                (target.is_finished()
                    && target.base.is_atom()
                    && target.body().is_none()
                    && !target.has_choices)
                    .then_some(target.base)?
            }
            _ => return None,
        };
        (value.is_atom() || matches!(value.data, Data::Kind(_))).then_some(value)
    }

    fn meet_scalars(&self, a: Val, b: Val) -> Option<Val> {
        let kind = self.kind(a) & self.kind(b);
        match (a.is_atom(), b.is_atom()) {
            _ if kind == Kind::BOTTOM => None,
            (true, true) => self.equal_atoms(a, b).then_some(a),
            (true, false) => Some(a),
            (false, true) => Some(b),
            (false, false) if kind == self.kind(a) => Some(a),
            (false, false) => Some(Val::new(Data::Kind(kind), b.pos)),
        }
    }

    fn remember_lone_choice(&mut self, v: VId, value: Val) {
        let [conjunct] = self.conjuncts(v) else {
            return;
        };
        let x = self.program.conjunct_expr(conjunct);
        let Expr::Disjunction(run, _) = self.program.expr(x) else {
            return;
        };
        if self
            .program
            .disjunct_list(run)
            .iter()
            .all(|(x, _)| matches!(self.program.expr(*x), Expr::Val(_)))
        {
            self.caches.lone_choices.insert(x, value);
        }
    }
}
