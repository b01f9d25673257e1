//! Tries the alternatives of one choice after another. A trial is made of the conjuncts of its
//! owner and the picks so far. Nothing is undone.

use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use super::FEW_CHOICES;
use super::defaults::{self, Decision, Way};
use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::program::Expr;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Literal, VId};
use crate::eval::model::work::{Choice, State, Wait};
use crate::eval::solve::limit;
use crate::eval::solve::meaning::Names;
use crate::eval::solve::steps::Question;

/// Up to this many choices are made in the order of `cue`, and more as they have come. Each trial
/// has to work that order out again.
const MAX_ORDERED: usize = 16;

/// A trial in which all choices are made and nothing has failed.
#[derive(Clone)]
pub(super) struct Survivor {
    pub(super) trial: VId,
    /// The sets of decisions that lead to this value.
    pub(super) ways: SmallVec<Way, 1>,
}

/// An alternative that has failed.
#[derive(Clone, Copy)]
pub(super) struct Dropped {
    /// The vertex or trial for whose first open choice it stands.
    pub(super) from: VId,
    pub(super) index: usize,
    /// The error, unless the failure was plain without one.
    pub(super) error: ErrId,
}

#[derive(Default)]
pub(super) struct Search {
    pub(super) wait: Wait,
    pub(super) dropped: Vec<Dropped>,
    /// For each trial that has not failed, the first with the same value.
    pub(super) first_equal: FxHashMap<VId, VId>,
    /// The trials for which all further picks have failed.
    pub(super) dead_ends: FxHashSet<VId>,
    /// The first trial that has reached each state, and the survivors below it.
    reached: FxHashMap<Key, (VId, Vec<Survivor>)>,
}

impl Evaluator {
    /// Returns the choice that is made next: the first to arrive in the innermost alternative.
    pub(super) fn first_open_choice(&self, v: VId) -> Option<Choice> {
        let choices = &self.vertices.work(v).choices;
        let open = choices.iter().filter(|choice| choice.picked.is_none());
        let innermost = open.clone().map(|it| it.conjunct.info.within).max()?;
        let mut rivals = open.filter(|it| it.conjunct.info.within == innermost);

        if choices.len() > MAX_ORDERED || rivals.clone().nth(1).is_none() {
            return rivals.next().copied();
        }
        rivals
            .min_by_key(|it| self.arrival(v, &it.conjunct))
            .copied()
    }

    /// Returns the survivors among the trials that go on from a vertex or a trial.
    pub(super) fn survivors(&mut self, from: VId, search: &mut Search) -> Vec<Survivor> {
        let mut found: Vec<Survivor> = Vec::new();
        let Some(choice) = self.first_open_choice(from) else {
            return found;
        };
        let around = self.enclosing_alternative(from, &choice);
        let has_marks = self.has_marks(&choice)
            && (around == Key::NONE || !self.repeats_one_value(from, &choice));

        for index in 0..self.alternative_count(&choice) {
            let (alternative, is_marked) = self.alternative(&choice, index);
            if self.is_over() || self.cannot_fit(from, alternative) {
                search.dropped.push(Dropped {
                    from,
                    index,
                    error: ErrId::NONE,
                });
                continue;
            }

            let decision = Decision {
                around,
                choice: choice.key,
                index: index as u32,
                is_marked: is_marked && has_marks,
                has_marks,
            };
            let earlier = found.len();
            for mut survivor in self.deeper(from, |ev| ev.go_on(from, index, search)) {
                survivor.ways.iter_mut().for_each(|way| way.push(decision));
                self.count_looks(from, earlier / 8 + survivor.ways.len());
                match found[..earlier]
                    .iter_mut()
                    .find(|known| known.trial == survivor.trial)
                {
                    Some(known) => defaults::add_ways(&mut known.ways, survivor.ways),
                    None => found.push(survivor),
                }
            }
        }
        found
    }

    /// Returns true for `(3 | *3)`. That is just `3`, and no default of the choice around it.
    fn repeats_one_value(&mut self, from: VId, choice: &Choice) -> bool {
        if !self.so_far(from).atom.is_unset() {
            return false;
        }

        let mut states = Vec::new();
        for index in 0..self.alternative_count(choice) {
            let (alternative, _) = self.alternative(choice, index);
            if self.is_over() || self.cannot_fit(from, alternative) {
                continue;
            }

            let trial = self.trial(from, index);
            self.deeper(from, |ev| ev.settle(trial, Question::All));
            if !self.early_error(trial).is_some() {
                states.push(self.state_key(trial));
            }
        }
        states.len() > 1 && states.iter().all(|state| *state == states[0])
    }

    pub(super) fn enclosing_alternative(&self, v: VId, choice: &Choice) -> Key {
        let Some(index) = usize::from(choice.conjunct.info.within).checked_sub(1) else {
            return Key::NONE;
        };
        let outer = &self.vertices.work(v).choices[index];
        outer.key.with(outer.picked.unwrap_or_default())
    }

    /// Returns true if the text of an alternative already contradicts the kind or the atom so far.
    fn cannot_fit(&mut self, v: VId, alternative: Conjunct) -> bool {
        self.count_looks(v, limit::FAR_LOOKS);
        let value = match self.program.expr(self.program.conjunct_expr(&alternative)) {
            Expr::Struct(literal) if !self.program.struct_lit(literal).embeds => {
                Val::bare(Data::Struct)
            }
            Expr::List(_) => Val::bare(Data::List(true)),
            _ => match self.plain_alternative(alternative) {
                Some(value) => value,
                None => return false,
            },
        };
        let atom = self.so_far(v).atom;
        !self.vertices[v].kind.meets(self.kind(value))
            || value.is_atom() && atom.is_atom() && !self.equal_atoms(value, atom)
    }

    /// Returns the trial of an alternative of the first open choice.
    pub(super) fn trial(&mut self, from: VId, index: usize) -> VId {
        let work = self.vertices.work(from);
        if let Some(known) = work.trials.get(index).filter(|known| known.is_some()) {
            return *known;
        }
        let mut picks: SmallVec<(Key, u32), 4> = SmallVec::from(&work.picks[..]);
        picks.extend(
            self.first_open_choice(from)
                .map(|choice| (choice.key, index as u32)),
        );

        let owner = Some(self.vertices[from].owner)
            .filter(|owner| owner.is_some())
            .unwrap_or(from);
        let mut vertex = self.vertices[owner].unevaluated();
        vertex.owner = owner;
        let trial = self.new_vertex(vertex);
        self.meter().step(owner);
        self.vertices.work_mut(trial).picks.extend(picks);
        self.unknown_values().note_trial(trial, owner);

        let trials = &mut self.vertices.work_mut(from).trials;
        trials.resize(trials.len().max(index + 1), VId::NONE);
        trials[index] = trial;
        trial
    }

    fn go_on(&mut self, from: VId, index: usize, search: &mut Search) -> Vec<Survivor> {
        let trial = self.trial(from, index);
        let wait = self.settle(trial, Question::All);
        let is_complete = self.so_far(trial).open_choices == 0;

        let mut error = self.early_error(trial);
        if !error.is_some() && is_complete {
            if !wait.is_some() && self.has_unwanted_field(trial) {
                search.dropped.push(Dropped { from, index, error });
                return Vec::new();
            }
            let wait = self.finish(trial);
            search.wait.add(wait);
            error = self.final_error(trial);
        }
        if error.is_some() {
            search.dropped.push(Dropped { from, index, error });
            return Vec::new();
        }
        if is_complete {
            return vec![Survivor {
                trial,
                ways: SmallVec::from([Way::new()]),
            }];
        }

        let state = self.state_key(trial);
        if let Some((first, survivors)) = search.reached.get(&state) {
            search.first_equal.insert(trial, *first);
            return survivors.clone();
        }

        let survivors = self.survivors(trial, search);
        search.first_equal.insert(trial, trial);
        if survivors.is_empty() {
            search.dead_ends.insert(trial);
        }
        search.reached.insert(state, (trial, survivors.clone()));
        survivors
    }

    /// Like [`Self::early_error`], but also looks into the fields that are made of plain structs.
    pub(super) fn has_deep_conflict(&mut self, v: VId) -> bool {
        if self.early_error(v).is_some() {
            return true;
        }

        self.vertices[v].arcs.clone().into_iter().any(|field| {
            let is_literal = |it: &Conjunct| match self.program.expr(self.program.conjunct_expr(it))
            {
                Expr::Struct(literal) => !self.program.struct_lit(literal).embeds,
                _ => false,
            };
            let conjuncts = self.conjuncts(field);
            if self.arc_type(field) == ArcType::Optional
                || conjuncts.len() < 2
                || !conjuncts.iter().all(is_literal)
            {
                return false;
            }

            self.settle(field, Question::All);
            self.deeper(field, |ev| ev.has_deep_conflict(field))
        })
    }

    fn has_unwanted_field(&mut self, trial: VId) -> bool {
        let is_checked =
            self.vertices[trial].body().is_some() && !self.so_far(trial).error.is_some();
        is_checked && !self.unwanted_fields(trial).is_empty()
    }

    /// Returns a conflict in a trial or in one of its plain fields. No later choice can fix it.
    pub(super) fn early_error(&mut self, trial: VId) -> ErrId {
        // `cue` checks bounds after the last choice. Until then, a default beyond them still
        // counts.
        let so_far = self.so_far(trial);
        let is_bare_atom = !so_far.atom.is_unset() && self.vertices[trial].arcs.is_empty();
        let own = if is_bare_atom && so_far.open_choices > 0 {
            so_far.error
        } else {
            self.own_error(trial, Wait::NONE)
        };
        if self.errors.is_fatal(own) {
            return own;
        }

        for index in 0..self.vertices[trial].arcs.len() {
            let field = self.vertices[trial].arcs[index];
            let is_constant = |conjunct: &Conjunct| {
                matches!(
                    self.program.expr(self.program.conjunct_expr(conjunct)),
                    Expr::Val(_)
                )
            };
            let conjuncts = self.conjuncts(field);
            if self.arc_type(field) == ArcType::Optional
                || conjuncts.len() < 2
                || !conjuncts.iter().any(is_constant)
            {
                continue;
            }
            self.settle(field, Question::Value);
            let error = self.own_error(field, Wait::NONE);
            if self.errors.is_fatal(error) && self.errors.code(error) != Code::Structural {
                return error;
            }
        }
        ErrId::NONE
    }

    /// Returns the error that drops a finished trial: a fatal one anywhere, or an incomplete one in
    /// the trial or in one of its own fields.
    fn final_error(&mut self, trial: VId) -> ErrId {
        let own = self.vertices.error(trial);
        if self.errors.is_fatal(own) {
            return own;
        }

        let fields = self.vertices[trial]
            .arcs
            .iter()
            .filter(|field| self.arc_type(**field) != ArcType::Optional);
        let mut errors =
            std::iter::once(own).chain(fields.filter_map(|field| self.vertices[*field].base.err()));
        let drops = |error: &ErrId| {
            self.errors.code(*error) == Code::Incomplete
                && !self.is_absence(*error)
                && !(self.is_unknown(*error) && self.view().waits_for_input(*error))
        };
        errors.find(drops).unwrap_or_default()
    }

    /// Returns a key that two unfinished trials share if all further picks give both the same
    /// value.
    fn state_key(&mut self, trial: VId) -> Key {
        let literals = self.vertices[trial].literals().to_vec();
        if !self.so_far(trial).is_closed_list || !self.vertices[trial].arcs.is_empty() {
            return self.key_with_literals(trial, literals);
        }

        // The constraints on elements mean nothing to a list that can't have any. `likeness` only
        // needs to know that there are some.
        let has_tail = literals.iter().any(|it| self.has_tail(it));
        self.key_with_literals(trial, Vec::new()).with(has_tail)
    }

    /// Returns a key for the state of a trial, as if it had just these literals.
    pub(super) fn key_with_literals(&mut self, trial: VId, literals: Vec<Literal>) -> Key {
        let atom = self.so_far(trial).atom;
        let value = if atom.is_unset() {
            self.constraint(trial)
        } else {
            atom
        };
        let work = self.vertices.work(trial);
        if work.so_far.error.is_some()
            || !work.repeats.is_empty()
            || self.vertices[trial].may_change()
        {
            return Key::NONE.with(trial.0);
        }

        let mut parts = vec![self.value_key(value).with(work.so_far.has_top)];
        let bounds = [work.so_far.lower, work.so_far.upper].into_iter().flatten();
        parts.extend(bounds.map(|bound| self.value_key(bound)));
        parts.extend(work.checks.iter().map(|(check, _)| self.value_key(*check)));
        for choice in work.choices.iter().filter(|choice| choice.picked.is_none()) {
            parts.push(choice.key.with(self.enclosing_alternative(trial, choice)));
        }
        for step in self
            .open_steps(trial)
            .iter()
            .filter(|step| step.state != State::Done)
        {
            parts.push(self.key_of(&step.conjunct));
        }
        // All trials of a vertex count names in the same way, unless their own choices are many.
        let shared = self.vertices.work(self.vertices[trial].owner).choices.len();
        let names = if shared > FEW_CHOICES || work.choices.len() > shared + FEW_CHOICES {
            Names::ByValue
        } else {
            Names::ByTarget
        };
        let counts_marks = names == Names::ByTarget
            || literals
                .iter()
                .any(|it| self.frames[it.info.marks].has_seal);
        for literal in literals {
            let frame = self.frames[literal.env];
            let content = self
                .meaning_key(literal.x, frame.up, names)
                .unwrap_or(frame.key);

            let marks = if counts_marks {
                self.witness_key(literal.info.marks)
            } else {
                Key::NONE
            };
            parts.push(content.with(marks));
        }

        self.spend(trial, parts.len() as u64);
        Key::of_set(parts)
    }
}
