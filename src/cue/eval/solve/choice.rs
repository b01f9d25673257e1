//! Decides the disjunctions of a vertex. Each alternative is tried on a fresh vertex (rule 8).
//!
//! `trials` finds the survivors, `sequence` and `defaults` say which of them are defaults, and
//! `failure` explains why there are none. `scalars` does without trials where all alternatives are
//! atoms and types.

mod defaults;
mod failure;
mod likeness;
mod scalars;
mod sequence;
mod trials;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::args;
use crate::eval::model::history::Turn;
use crate::eval::model::key::Key;
use crate::eval::model::kind::Code;
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Disjunction, Val};
use crate::eval::model::vertex::{Conjunct, Item, Stage, VId};
use crate::eval::model::work::{Alternatives, Choice, Choosing, Job, State, Step, Wait};
use crate::eval::solve::meaning::Names;
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::{Activity, Read};
use crate::syntax::source::Pos;
use trials::{Search, Survivor};

/// A vertex with more choices than this compares them by the values that they name.
const FEW_CHOICES: usize = 4;

/// A choice that is repeated is made at least this often. The second and the third time can still
/// overrule a default that disagrees.
const REPETITIONS: u32 = 3;

impl Evaluator {
    pub(super) fn take_choice(&mut self, v: VId, conjunct: Conjunct, alternatives: Alternatives) {
        let key = self.choice_key(v, &conjunct, alternatives);
        let repetition = key
            .with(self.witness_key(conjunct.info.marks))
            .with(conjunct.info.within);
        let work = self.vertices.work_mut(v);
        let turn = work.picks.iter().take_while(|pick| pick.0 != key).count();
        let picked = work.picks.get(turn).map(|pick| pick.1);
        let choice = Choice {
            key,
            conjunct,
            alternatives,
            picked,
        };
        if work.seen.insert(key) {
            work.choices.push(choice);
            work.so_far.open_choices += u32::from(picked.is_none());
        }
        let Some(index) = picked else {
            self.vertices[v].has_choices = true;
            return;
        };

        if !work.seen.insert(repetition) && work.so_far.taken > FEW_CHOICES {
            return;
        }

        let number = work
            .choices
            .iter()
            .rposition(|known| known.key == key)
            .unwrap_or_default()
            + 1;
        self.count_looks(v, number);
        let (mut alternative, _) = self.alternative(&choice, index as usize);
        alternative.info.within = u16::try_from(number).unwrap_or_default();
        alternative.info.place = self.frames.add_place(
            conjunct.info.place,
            self.program.conjunct_expr(&conjunct),
            Turn::Alternative(turn as u32 + 1),
        );
        self.put_off(v, Job::Alternative, alternative);
    }

    /// Returns the same key for all late repetitions of a disjunction. A loop repeats one unless it
    /// reads what differs between the rounds.
    fn choice_key(&mut self, v: VId, conjunct: &Conjunct, alternatives: Alternatives) -> Key {
        let own = self.key_of(conjunct);
        // The first choice of most fields is their only one, and needs no comparison.
        let is_first_of_few =
            self.vertices.work(v).choices.is_empty() && self.conjuncts(v).len() <= FEW_CHOICES;
        if is_first_of_few
            || conjunct.info.within > 0
            || matches!(alternatives, Alternatives::Evaluated(_))
            || self.vertices.work(v).seen.contains(own)
        {
            return own;
        }

        let x = self.program.conjunct_expr(conjunct);
        let Some(meaning) = self.meaning_key(x, conjunct.env, Names::ByTarget) else {
            return own;
        };

        let work = self.vertices.work_mut(v);
        let is_early = (1..REPETITIONS).any(|number| work.seen.insert(meaning.with(number)));
        // A trial may meet the repetitions in another order than its owner.
        let is_picked = work.picks.iter().any(|(key, _)| *key == own);
        if is_early || is_picked { own } else { meaning }
    }

    /// Returns an alternative, and whether it is marked as a default.
    #[inline]
    fn alternative(&self, choice: &Choice, index: usize) -> (Conjunct, bool) {
        match choice.alternatives {
            Alternatives::Written(run) => {
                let (x, is_marked) = self.program.disjunct_list(run)[index];
                (choice.conjunct.part(x), is_marked)
            }
            Alternatives::Evaluated(d) => {
                let item = Item::Val(self.values[d].values[index]);
                (
                    Conjunct {
                        item,
                        ..choice.conjunct
                    },
                    index < self.values[d].defaults,
                )
            }
        }
    }

    fn alternative_count(&self, choice: &Choice) -> usize {
        match choice.alternatives {
            Alternatives::Written(run) => run.range().len(),
            Alternatives::Evaluated(d) => self.values[d].values.len(),
        }
    }

    fn has_marks(&self, choice: &Choice) -> bool {
        match choice.alternatives {
            Alternatives::Written(_) => matches!(
                self.program
                    .expr(self.program.conjunct_expr(&choice.conjunct)),
                Expr::Disjunction(_, true)
            ),
            Alternatives::Evaluated(d) => self.values[d].defaults > 0,
        }
    }

    /// Inside a trial, the path of its owner means the trial.
    #[inline]
    pub(super) fn own_trial(&mut self, v: VId) -> VId {
        if !self.vertices[v].has_choices {
            return v;
        }
        let trial = self
            .vertices
            .upwards(self.reg.vertex)
            .find(|above| self.vertices[*above].owner == v);
        self.stack.trials_read += u64::from(trial.is_some());
        trial.unwrap_or(v)
    }

    /// Gives a value to a vertex with open choices. `wait` is what its own steps wait for.
    pub(super) fn choose(&mut self, v: VId, mut wait: Wait) -> Wait {
        if let Choosing::Confirming(wait) = self.so_far(v).choosing {
            return wait;
        }
        if let Some(obstacle) = self.obstacle_to_trials(v, wait) {
            wait.add(obstacle);
            // A reader from outside is put back until the trials have said whether the value is
            // valid.
            let own = self.own_value(v, wait);
            self.vertices[v].base = if own.is_atom() && obstacle.inner > 0 {
                Val::CYCLE
            } else {
                own
            };
            return wait;
        }

        wait.add(self.settle(v, Question::All));
        if self.vertices[v].is_finished() {
            return Wait::NONE;
        }
        if self.vertices[v].body().is_none()
            && let Some(value) = self.choose_scalar(v, wait)
        {
            self.vertices[v].base = value;
            return self.conclude(v, wait);
        }
        self.at_vertex(v, |ev| ev.choose_by_trials(v))
    }

    /// Returns a wait if the vertex can only show what all its alternatives have in common.
    fn obstacle_to_trials(&self, v: VId, wait: Wait) -> Option<Wait> {
        if let Choosing::Trying(depth) = self.so_far(v).choosing {
            return Some(Wait {
                is_undecided: true,
                ..self.stack.wait_for(depth)
            });
        }
        if self.has_rival_default(v, wait) {
            return Some(Wait::NONE);
        }
        let is_asked_from_inside = self
            .vertices
            .upwards(self.reg.vertex)
            .any(|above| above == v);
        (is_asked_from_inside || self.vertices[v].owner.is_some()).then_some(Wait::UNDECIDED)
    }

    /// Returns true if a vertex is computed in a cycle with another that has choices. A default
    /// could break the cycle, but the result would depend on which of them is asked first.
    fn has_rival_default(&self, v: VId, wait: Wait) -> bool {
        let is_bound = |step: &Step| {
            matches!(
                self.program
                    .expr(self.program.conjunct_expr(&step.conjunct)),
                Expr::Bound(..)
            )
        };
        let is_in_cycle = |step: &Step| match step.state {
            _ if is_bound(step) => false,
            State::Running(_) => step.job == Job::Compute,
            State::PutBack(_, error) => {
                step.job == Job::Compute && self.errors.code(error) == Code::Cycle
            }
            _ => false,
        };
        let mut others = self
            .stack
            .running
            .iter()
            .skip(wait.outer.saturating_sub(1) as usize);
        self.open_steps(v).iter().any(is_in_cycle)
            && others.any(|other| {
                other.activity == Activity::Value
                    && other.vertex != v
                    && self.vertices[other.vertex].has_choices
            })
    }

    fn choose_by_trials(&mut self, v: VId) -> Wait {
        let is_first_time = self.vertices.work(v).trials.is_empty();
        let mut outer = self.settle(v, Question::Conjuncts);
        if self.so_far(v).sweep_at > 0 {
            outer.add(self.stack.wait_for(self.so_far(v).sweep_at));
        }
        for step in self.open_steps(v) {
            if let State::Running(depth) = step.state {
                outer.add(self.stack.wait_for(depth));
            }
        }

        let depth = self.stack.push(Activity::Trials, v, XId::NONE);
        self.so_far_mut(v).choosing = Choosing::Trying(depth);
        let (value, mut wait) = self.try_all(v);
        let promises = self.stack.pop();
        self.vertices[v].base = value;

        let has_read_itself = wait.inner == depth || !promises.is_empty();
        if has_read_itself {
            outer.add(Wait {
                is_undecided: false,
                ..self.stack.remaining(wait)
            });
            self.so_far_mut(v).choosing = Choosing::Confirming(outer);
            self.check_promises(v, XId::NONE, promises);
            wait = self.confirm(v);
        }
        self.so_far_mut(v).choosing = Choosing::No;

        wait.add(outer);
        if !wait.is_some() {
            self.drop_trials(
                v,
                is_first_time && !has_read_itself && self.stack.promised.is_empty(),
            );
        }
        self.conclude(v, wait)
    }

    /// Continues the trials that have waited for their own result, which must then stay the same.
    fn confirm(&mut self, v: VId) -> Wait {
        let was_chosen = self
            .view()
            .is_concrete(self.view().plain_default(Val::of(v)));
        let before = self.digest(Read::Value(v));
        let (value, wait) = self.try_all(v);
        self.vertices[v].base = value;

        if was_chosen && value.err().is_none() && before != self.digest(Read::Value(v)) {
            let pos = self.positions(v).first().copied().unwrap_or(Pos::NONE);
            let error = self.errf_at(
                Code::Cycle,
                pos,
                "ambiguous default elimination by referencing {}",
                args![self.label(v)],
            );
            self.vertices[v].base = Val::error(error);
        }
        wait
    }

    fn try_all(&mut self, v: VId) -> (Val, Wait) {
        let own = self.so_far(v).error;
        if self.errors.is_fatal(own) {
            return (Val::error(own), Wait::NONE);
        }

        let mut search = Search::default();
        let survivors = self.survivors(v, &mut search);
        let value = if self.is_over() {
            Val::error(self.over_limit())
        } else if survivors.is_empty() {
            self.without_survivor(v, &mut search)
        } else {
            let has_defaults = survivors
                .iter()
                .flat_map(|survivor| &survivor.ways)
                .flatten()
                .any(|decision| decision.has_marks);
            let distinct = self.with_defaults(v, &survivors, &mut search);
            self.join_survivors(v, distinct, has_defaults)
        };
        (value, search.wait)
    }

    /// Returns the distinct survivors, and whether each is a default.
    fn with_defaults(
        &mut self,
        v: VId,
        survivors: &[Survivor],
        search: &mut Search,
    ) -> Vec<(VId, bool)> {
        let has_several_choices = !search.first_equal.is_empty();
        let trials = survivors.iter().map(|survivor| survivor.trial);
        let are_defaults = defaults::find(survivors, &self.vertices.work(v).choices);
        let mut distinct = self.merge_equal(trials.zip(are_defaults).collect(), search);

        if has_several_choices
            && distinct.len() > 1
            && let Some(default) = self.default_in_sequence(v, search)
            && self.view().is_concrete(Val::of(default))
        {
            for (trial, is_default) in &mut distinct {
                *is_default = *trial == default;
            }
        }
        distinct
    }

    /// Keeps the first of equal trials, which is a default if any of them is.
    fn merge_equal(&mut self, trials: Vec<(VId, bool)>, search: &mut Search) -> Vec<(VId, bool)> {
        if trials.len() == 1 {
            return trials;
        }
        let mut distinct: Vec<(VId, bool)> = Vec::new();
        let mut similar: FxHashMap<Key, SmallVec<usize, 1>> = FxHashMap::default();
        for (trial, is_default) in trials {
            let candidates = similar.entry(self.outline_key(trial)).or_default();
            let twin = candidates.iter().copied().find(|index| {
                let other = distinct[*index].0;
                self.same_value(other, trial)
                    && !self.unknown_values().may_differ_later(other, trial)
            });
            let first = twin.map_or(trial, |index| distinct[index].0);
            search.first_equal.insert(trial, first);
            if let Some(index) = twin {
                distinct[index].1 |= is_default;
            } else {
                candidates.push(distinct.len());
                distinct.push((trial, is_default));
            }
        }
        distinct
    }

    fn join_survivors(&mut self, v: VId, survivors: Vec<(VId, bool)>, has_defaults: bool) -> Val {
        if survivors.len() > 1 {
            let trials: Vec<VId> = survivors.iter().map(|survivor| survivor.0).collect();
            if let Some(unknown) = self.unknown_values().unknown_choice(v, &trials) {
                return Val::error(unknown);
            }
        }

        let value_of = |(trial, is_default): (VId, bool)| {
            let vertex = &self.vertices[trial];
            let is_plain =
                vertex.is_finished() && vertex.body().is_none() && vertex.notes().is_none();
            (
                if is_plain {
                    vertex.base
                } else {
                    Val::of(trial)
                },
                is_default,
            )
        };
        let mut values: Vec<(Val, bool)> = survivors.into_iter().map(value_of).collect();
        self.disjunction_of(&mut values, has_defaults)
    }

    fn disjunction_of(&mut self, survivors: &mut [(Val, bool)], has_defaults: bool) -> Val {
        if let [(only, _)] = survivors {
            return *only;
        }
        // The defaults change places with the first values. An `enum` of OpenAPI shows this order.
        let mut defaults = 0;
        for index in 0..survivors.len() {
            if survivors[index].1 {
                survivors.swap(defaults, index);
                defaults += 1;
            }
        }
        let values = survivors.iter().map(|(value, _)| *value).collect();
        self.meter()
            .charge(size_of::<Disjunction>() + size_of_val(survivors));
        self.values.new_disj(
            Disjunction {
                values,
                defaults,
                has_defaults,
            },
            Pos::NONE,
        )
    }

    /// Lets go of all but the surviving trials. `is_private` says that nobody else has seen any.
    fn drop_trials(&mut self, v: VId, is_private: bool) {
        let base = self.vertices[v].base;
        let mut kept: SmallVec<VId, 4> = match base.data {
            Data::Disj(d) => self.values[d]
                .values
                .iter()
                .filter_map(|value| value.vertex())
                .collect(),
            _ => base.vertex().into_iter().collect(),
        };
        kept.sort();

        let mut left = std::mem::take(&mut self.vertices.work_mut(v).trials);
        while let Some(trial) = left.pop() {
            if !trial.is_some() {
                continue;
            }
            left.append(&mut self.vertices.work_mut(trial).trials);
            // The messages of a failure show parts of the trials.
            if is_private && base.err().is_none() && kept.binary_search(&trial).is_err() {
                self.vertices.remove_tree(trial);
                continue;
            }
            self.vertices[v].body_mut().operands.push(trial);
            if self.vertices[trial].is_finished() {
                self.vertices.free_work(trial);
            }
        }

        if base.err().is_none() {
            for field in self.vertices.take_fields(v) {
                if is_private && self.vertices[field].stage == Stage::Untouched {
                    self.vertices.remove_tree(field);
                }
            }
        }
    }
}
