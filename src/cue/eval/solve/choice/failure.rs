//! Explains why no alternative is left.

use rustc_hash::FxHashSet;

use super::trials::{Dropped, Search};
use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, Bottom, ErrId, MsgId, args};
use crate::eval::model::kind::Code;
use crate::eval::model::notes::WaitId;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::VId;
use crate::eval::solve::steps::Question;
use crate::syntax::source::Pos;

/// How much the error of an alternative tells the user. Only the most telling ones are shown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    /// The alternative does not fit, so it was probably not meant.
    Conflict,
    /// The alternative fits so far, and lacks something.
    Incomplete,
    /// The author wrote `error("…")` for just this case.
    Written,
}

/// So few errors are all worth reading.
const FEW_ERRORS: usize = 2;

impl Evaluator {
    pub(super) fn without_survivor(&mut self, v: VId, search: &mut Search) -> Val {
        let incomplete: Vec<Dropped> = search
            .dropped
            .iter()
            .copied()
            .filter(|dropped| self.errors.incomplete(dropped.error))
            .collect();
        // No other alternative can ever fit, so the rest of this one can be read.
        if let [only] = incomplete[..]
            && (search.wait.is_some() || self.is_unknown(only.error))
        {
            return Val::of(self.trial(only.from, only.index));
        }

        let is_nested = self
            .vertices
            .upwards(v)
            .any(|above| self.vertices[above].owner.is_some());
        let mut errors = Vec::new();
        for dropped in self.worth_listing(&search.dropped) {
            errors.push(self.reason(dropped, is_nested));
        }
        errors.retain(|error| error.is_some());
        Val::error(self.empty_disjunction(v, &errors))
    }

    /// Of several disjunctions, only the last is listed, each of its alternatives once.
    fn worth_listing(&self, dropped: &[Dropped]) -> Vec<Dropped> {
        let progress = |dropped: &Dropped| {
            let choices = self.vertices.work(dropped.from).choices.iter();
            let made = choices
                .filter(|choice| choice.picked.is_some() && choice.conjunct.info.within == 0)
                .count();
            made + usize::from(
                self.first_open_choice(dropped.from)
                    .is_some_and(|choice| choice.conjunct.info.within == 0),
            )
        };
        let furthest = dropped.iter().map(progress).max();

        let mut seen = FxHashSet::default();
        let mut listed: Vec<Dropped> = dropped.iter().rev().copied().collect();
        listed.retain(|dropped| {
            let choice = self
                .first_open_choice(dropped.from)
                .map(|choice| choice.key);
            let is_incomplete = self.errors.incomplete(dropped.error);
            (is_incomplete || Some(progress(dropped)) == furthest)
                && seen.insert((choice, dropped.index, is_incomplete))
        });
        listed.reverse();
        listed
    }

    /// Returns the error of a dropped alternative. In another trial it will hardly be read, and the
    /// first that is at hand will do.
    fn reason(&mut self, dropped: Dropped, is_nested: bool) -> ErrId {
        if dropped.error.is_some() {
            return dropped.error;
        }
        let trial = self.trial(dropped.from, dropped.index);
        self.settle(trial, Question::All);
        let early = self.early_error(trial);
        if early.is_some() {
            return early;
        }
        if is_nested && let Some(field) = self.unwanted_fields(trial).first() {
            return self.refuse_field(trial, *field);
        }
        self.finish(trial);
        self.vertices.error(trial)
    }

    fn empty_disjunction(&mut self, v: VId, errors: &[ErrId]) -> ErrId {
        let relevance = |error: &ErrId| match self.errors.code(*error) {
            Code::User => Relevance::Written,
            code if code.is_incomplete() && errors.len() > FEW_ERRORS => Relevance::Incomplete,
            _ => Relevance::Conflict,
        };
        let best = errors.iter().map(relevance).max();
        let (shown, hidden): (Vec<ErrId>, Vec<ErrId>) =
            errors.iter().partition(|it| Some(relevance(it)) == best);

        let mut messages = self.distinct_messages(&shown);
        self.spend(v, messages.len() as u64);
        if best == Some(Relevance::Written) {
            self.point_at_value(&mut messages, &hidden);
        }

        let heading = match messages.len() {
            0 => Some("empty disjunction"),
            1 => None,
            _ => Some("{} errors in empty disjunction:"),
        };
        let heading = heading.map(|it| self.message_at(Pos::NONE, it, args![messages.len()]));
        messages.splice(..0, heading);

        // While any alternative may still fit, shown or not, the failure is not final.
        let open = hidden.iter().filter(|it| self.errors.incomplete(**it));
        let code = open.chain(&shown).map(|it| self.errors.code(*it)).max();
        self.errors.add(
            Bottom::new(code.unwrap_or(Code::Eval), messages, v),
            WaitId::NONE,
        )
    }

    /// Returns the messages of some errors, without those that would print the same.
    fn distinct_messages(&self, errors: &[ErrId]) -> Vec<MsgId> {
        let mut seen = FxHashSet::default();
        let is_new = |id: &MsgId| {
            let message = &self.errors[*id];
            let mut places = [&message.more[..], &[message.pos]].concat();
            places.sort();

            let values: Vec<Data> = message
                .args
                .iter()
                .filter_map(|arg| match arg {
                    Arg::Val(value) => Some(value.data),
                    _ => None,
                })
                .collect();
            seen.insert((message.template, places, values, &message.path))
        };

        let all = errors
            .iter()
            .flat_map(|error| &self.errors[*error].messages);
        all.copied().filter(is_new).collect()
    }

    /// The text of an `error` call replaces the other errors, but only those know the wrong value.
    fn point_at_value(&mut self, messages: &mut [MsgId], hidden: &[ErrId]) {
        let mut conflicts = hidden.iter().flat_map(|it| &self.errors[*it].messages);
        let Some(conflict) = conflicts.next().map(|it| &self.errors[*it]) else {
            return;
        };
        let positions = [&conflict.more[..], &[conflict.pos]].concat();

        // Other values may fail by the same call, so its message is copied.
        for id in messages {
            let mut copy = self.errors[*id].clone();
            copy.more.extend(&positions);
            *id = self.errors.add_message(copy);
        }
    }
}
