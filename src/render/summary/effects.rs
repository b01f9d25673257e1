//! Lists the changes that some other changes cause, each below its cause.
//!
//! A cause only decides where a change stands. Its known values are printed like any others.

use super::Summary;
use super::groups::{self, Fact, Family, by_key};
use super::outline::{Line, Phrase};
use super::words::{FEW, is_answered};
use super::{edits, push_facts};
use pravo_model::Mode;
use pravo_plan::causes::Through;
use pravo_plan::{Action, Change};
use std::collections::HashSet;

/// The number of levels of effects. The last one also has all that lie deeper.
const LEVELS: usize = 3;

/// The number of kinds of effects on one level, from which on only their actions tell them apart.
const MANY_KINDS: usize = 6;

/// What effects must have in common to share a line.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Kind<'a> {
    action: Action,
    is_answered: bool,
    through: Option<Through>,
    /// The attributes that get their values from the cause.
    attributes: &'a [String],
}

impl<'a> Summary<'a> {
    /// Adds the effects of these changes at a depth.
    pub(super) fn push_effects(&self, lines: &mut Vec<Line>, causes: &[usize], depth: usize) {
        let roots = self.roots(causes);
        let effects = self.lines_of_level(causes, &roots, 1).into_iter();
        lines.extend(effects.map(|it| it.deeper(depth)));
    }

    /// Returns the lines of one level and of those below it. The first level has the depth zero.
    fn lines_of_level(&self, causes: &[usize], roots: &HashSet<usize>, level: usize) -> Vec<Line> {
        let effects = self.effects_of(causes, level == LEVELS);
        let mut kinds = by_key(effects.iter().map(|it| (self.kind(*it), *it)));
        if kinds.len() >= MANY_KINDS {
            let coarse = |it: &usize| Kind {
                attributes: &[],
                ..self.kind(*it)
            };
            kinds = by_key(effects.iter().map(|it| (coarse(it), *it)));
        }

        let mut lines = Vec::new();
        for (kind, members) in kinds {
            let phrase = Phrase::of("affects ").then(self.subject(&members));
            lines.push(Line::new(level - 1, phrase.then(self.manner(&kind))));

            self.push_known_edits(&mut lines, &members, level);
            let further = self.further_causes(&members, roots).into_iter();
            lines.extend(further.map(|it| Line::new(level, it)));
            if level < LEVELS {
                lines.extend(self.lines_of_level(&members, roots, level + 1));
            }
        }
        lines
    }

    /// Adds the known values that these effects get.
    fn push_known_edits(&self, lines: &mut Vec<Line>, members: &[usize], depth: usize) {
        let describe = |index: &usize| {
            let change = &self.plan.changes[*index];
            let edits = edits::of(change).into_iter();
            let edits = edits.filter(|it| change.mode == Mode::Managed && it.is_known());
            (*index, Vec::from_iter(edits.map(Fact::Edit)))
        };

        let Family { shared, groups } = groups::family(members.iter().map(describe).collect());
        if !shared.is_empty() {
            lines.extend(self.namely(members).map(|it| Line::new(depth, it)));
        }
        push_facts(lines, &shared, depth);
        for group in groups.iter().filter(|it| !it.facts.is_empty()) {
            lines.push(Line::new(depth, self.of_these(&group.members)));
            push_facts(lines, &group.facts, depth + 1);
        }
    }

    /// Returns the effects that are not listed by themselves. Those that are not shown at all only
    /// pass on theirs, and with `are_all_wanted` every one does.
    pub(super) fn effects_of(&self, causes: &[usize], are_all_wanted: bool) -> Vec<usize> {
        let mut found = Vec::new();
        let mut open = Vec::from_iter(causes.iter().copied().rev());
        while let Some(cause) = open.pop() {
            for &effect in self.causes.effects(cause) {
                let change = &self.plan.changes[effect];
                if super::stands_alone(change) {
                    continue;
                }
                if change.is_shown() {
                    found.push(effect);
                }
                if are_all_wanted || !change.is_shown() {
                    open.push(effect);
                }
            }
        }
        found
    }

    fn kind(&self, index: usize) -> Kind<'a> {
        let change = &self.plan.changes[index];
        let link = self.causes.cause(index).map(|(_, link)| link);
        let attributes = link
            .filter(|_| change.mode == Mode::Managed)
            .map(|it| &it.attributes[..]);
        Kind {
            action: change.action,
            is_answered: is_answered(change),
            through: link.map(|it| it.through),
            attributes: attributes.unwrap_or_default(),
        }
    }

    fn manner(&self, kind: &Kind<'_>) -> Phrase {
        match kind.action {
            Action::Read if kind.is_answered => Phrase::of(", with another answer"),
            Action::Read if kind.through == Some(Through::DependsOn) => Phrase::of(format!(
                ", read during the apply because of {}",
                self.depends_on()
            )),
            Action::Read => Phrase::of(", read during the apply"),
            _ if kind.attributes.is_empty() => Phrase::default(),
            _ => Phrase::of(" in ").some_of(kind.attributes, FEW),
        }
    }

    /// Says what else these effects would change for, if their cause were undone.
    fn further_causes(&self, members: &[usize], roots: &HashSet<usize>) -> Vec<Phrase> {
        let notes = members
            .iter()
            .flat_map(|it| self.further_notes(&self.plan.changes[*it]));
        let counted = by_key(notes.map(|it| (it, ())))
            .into_iter()
            .map(|(note, all)| {
                if all.len() < members.len() {
                    Phrase::of(format!("{} of them: ", all.len())).then(note)
                } else {
                    note
                }
            });
        counted.chain(self.other_causes(members, roots)).collect()
    }

    fn further_notes(&self, change: &Change) -> Vec<Phrase> {
        let mut notes = self.record_notes(change);
        if change.extras.is_also_edited {
            notes.push(Phrase::of("also edited itself"));
        }
        match (change.own_cause(), self.own_fact(change)) {
            (Some(_), Some(Fact::Note(cause))) => notes.push(Phrase::of("also ").then(cause)),
            (None, Some(Fact::Note(drift))) => notes.push(drift),
            _ => {}
        }
        notes
    }
}
