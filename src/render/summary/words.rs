//! The phrases for some changes, and for the causes of one.

use super::groups::{Fact, by_key};
use super::outline::Phrase;
use super::{Summary, blocks};
use crate::plan::glyph;
use crate::text::counted;
use pravo_model::{Mode, Term};
use pravo_plan::causes::{Link, MAX_LINKS, OwnCause, Through};
use pravo_plan::{Action, Change, ReadKind};
use std::cmp::Reverse;
use std::collections::HashSet;

/// The number of names in a list, after which the others are counted.
pub(super) const FEW: usize = 3;

/// The number of changes with equal values up to which each is named.
const MOST_NAMED: usize = 8;

/// The number of columns after which a list of types ends.
const LIST_WIDTH: usize = 66;

/// The number of links of a chain, after which it goes straight to its end.
const LONGEST_CHAIN: usize = 6;

impl Summary<'_> {
    pub(super) fn address(&self, index: usize) -> String {
        self.plan.address_of(&self.plan.changes[index])
    }

    /// Names one change by its address, and counts several. All have the same action.
    pub(super) fn subject(&self, members: &[usize]) -> Phrase {
        let signed = Phrase::default().sign(glyph(&self.plan.changes[members[0]]));
        match members {
            [only] => signed.quoted(&self.address(*only)),
            _ => signed.then(self.types(members, Phrase::default())),
        }
    }

    /// Names some of the changes of the line above, or counts them if they are many.
    pub(super) fn of_these(&self, members: &[usize]) -> Phrase {
        let named = self.addresses(members);
        Phrase::of("of these, ")
            .then(named.unwrap_or_else(|| self.types(members, Phrase::default())))
    }

    /// Returns a line that says which changes a count stands for, unless they are many.
    pub(super) fn namely(&self, members: &[usize]) -> Option<Phrase> {
        let named = self.addresses(members).filter(|_| members.len() > 1)?;
        Some(Phrase::of("namely ").then(named))
    }

    fn addresses(&self, members: &[usize]) -> Option<Phrase> {
        (members.len() <= MOST_NAMED).then(|| {
            let names = Vec::from_iter(members.iter().map(|it| self.address(*it)));
            Phrase::default().some_of(&names, MOST_NAMED)
        })
    }

    /// Counts changes by their types. `place` says where they are.
    pub(super) fn types(&self, members: &[usize], place: Phrase) -> Phrase {
        let changes = &self.plan.changes;
        let mut types = by_key(
            members
                .iter()
                .map(|it| (changes[*it].type_name.as_str(), ())),
        );
        types.sort_by_key(|(name, all)| (Reverse(all.len()), *name));
        if let [(name, _)] = types[..] {
            return Phrase::of(format!("{} ", members.len()))
                .quoted(name)
                .then(place);
        }

        let mut phrase = match place.0[..] {
            [] => Phrase::of(counted(members.len(), noun(&changes[members[0]]))),
            _ => Phrase::of(members.len().to_string()).then(place),
        };

        // The types fill what is left of the line.
        for (shown, (name, all)) in types.iter().enumerate() {
            if shown > 0 && phrase.width() + name.len() > LIST_WIDTH {
                return phrase.words(", …");
            }
            let separator = if shown == 0 { ":" } else { "," };
            phrase = phrase
                .words(format!("{separator} {} ", all.len()))
                .quoted(name);
        }
        phrase
    }

    /// Returns the lines that lead from a change to its cause. They end early at a change of which
    /// `is_explained` says that the reader finds it elsewhere.
    pub(super) fn chain(
        &self,
        index: usize,
        is_explained: impl Fn(&Change) -> bool,
    ) -> Vec<Phrase> {
        let changes = &self.plan.changes;
        let mut lines = Vec::new();
        let mut last = index;

        for (cause, link) in self.causes.chain(index) {
            if lines.len() == LONGEST_CHAIN {
                last = self.causes.root(index);
                lines.push(self.named(Phrase::of("which in the end goes back to "), last));
                break;
            }

            let subject = match &link.attributes[..] {
                _ if last != index && changes[last].extras.is_also_edited => {
                    Phrase::of("which is edited, and also")
                }
                _ if last != index => Phrase::of("which"),
                [only] => Phrase::of("because ").quoted(only),
                _ => Phrase::of("because it"),
            };
            lines.push(subject.then(self.link(cause, link)));
            last = cause;
            if is_explained(&changes[cause]) {
                break;
            }
        }

        if last != index {
            lines.push(Phrase::of("which ").then(self.outcome(&changes[last])));
        }
        lines
    }

    fn link(&self, cause: usize, link: &Link) -> Phrase {
        let verb = match link.through {
            Through::Value => " reads ".to_owned(),
            Through::Reference => " waits for ".to_owned(),
            Through::DependsOn => format!(" waits, through {}, for ", self.depends_on()),
        };
        self.named(Phrase::of(verb), cause)
    }

    /// Adds the address of a change to a phrase.
    fn named(&self, phrase: Phrase, index: usize) -> Phrase {
        let without_keys = blocks::without_keys(&self.plan.changes[index], self.plan.header.syntax);
        phrase.address(&self.address(index), &without_keys)
    }

    pub(super) fn depends_on(&self) -> &'static str {
        self.plan.header.syntax.word(Term::DependsOn)
    }

    /// Says what happens to the change at the end of a chain.
    pub(super) fn outcome(&self, change: &Change) -> Phrase {
        let edited = change.edited_attributes();
        let drifted = change.drifted_attributes();
        let phrase = match change.action {
            Action::Create => Phrase::of("is created"),
            Action::Delete => Phrase::of("is destroyed"),
            Action::Forget => Phrase::of("is forgotten"),
            Action::Replace => Phrase::of("is replaced"),
            Action::Read if change.deferred() => Phrase::of("is read during the apply"),
            Action::Read => Phrase::of("gives another answer"),
            Action::Update if edited.is_empty() => Phrase::of("is updated"),
            Action::Update => Phrase::of("changes ").some_of(&edited, FEW),
            Action::NoOp if drifted.is_empty() => Phrase::of("has other values"),
            Action::NoOp => Phrase::of("has changed outside pravo: ").some_of(drifted, FEW),
        };
        match self.own_cause(change) {
            Some(cause) => phrase.words(" ").then(cause),
            None => phrase,
        }
    }

    /// Returns a phrase that begins with "because" or "after".
    fn own_cause(&self, change: &Change) -> Option<Phrase> {
        let cause = change.own_cause().filter(|_| change.action.is_change())?;
        let noun = self.plan.header.syntax.noun();

        let because = Phrase::of("because ");
        Some(match cause {
            OwnCause::Removed(_) if self.plan.is_destroy() => return None,
            OwnCause::Removed(Some(why)) => because.quoted(why),
            OwnCause::Removed(None) => because.words(format!("it is not in the {noun}")),
            OwnCause::Requested => because.words("-replace asks for it"),
            OwnCause::Tainted => because.words("it is tainted"),
            OwnCause::Triggered(values) => because
                .words("replace_triggered_by names ")
                .some_of(values, FEW),
            OwnCause::Gone => because.words("it was deleted outside pravo"),
            OwnCause::Drift => because.words("it was changed outside pravo"),
            OwnCause::ProviderConfig => Phrase::of("after an edit of the provider's configuration"),
            OwnCause::ProviderVersion(was, now) => {
                Phrase::of("after a change of the provider: ").quoted(&format!("{was} -> {now}"))
            }
        })
    }

    /// Returns the cause that lies in a change itself, if one is known. Drift beside an edit is
    /// only mentioned.
    pub(super) fn own_fact(&self, change: &Change) -> Option<Fact> {
        let Some(phrase) = self.own_cause(change) else {
            let drifted = change.overwritten_drift();
            let note = Phrase::of("also changed outside pravo: ").some_of(&drifted, FEW);
            return (!drifted.is_empty()).then_some(Fact::Note(note));
        };
        Some(if change.own_cause()?.is_in_provider() {
            Fact::Background(phrase)
        } else {
            Fact::Note(phrase)
        })
    }

    /// Returns the ends of the chains of some changes.
    pub(super) fn roots(&self, members: &[usize]) -> HashSet<usize> {
        members.iter().map(|it| self.causes.root(*it)).collect()
    }

    /// Names the causes of some changes that go back to none of the `roots` that they stand under.
    pub(super) fn other_causes(&self, members: &[usize], roots: &HashSet<usize>) -> Option<Phrase> {
        let links = members.iter().flat_map(|it| self.causes.links(*it));
        let others = links
            .map(|(cause, _)| cause)
            .filter(|it| !roots.contains(&self.causes.root(*it)));

        let others = by_key(others.map(|it| (it, ())));
        let names = Vec::from_iter(others.iter().map(|(index, _)| self.address(*index)));
        let phrase = Phrase::of("also affected by ");

        // A change keeps only its first causes, so the others can't be counted.
        let is_cut = |member: &usize| self.causes.links(*member).count() == MAX_LINKS;
        match &names[..] {
            [] => None,
            [first, _, ..] if members.iter().any(is_cut) => {
                Some(phrase.quoted(first).words(" and others"))
            }
            _ => Some(phrase.some_of(&names, 1)),
        }
    }
}

pub(super) fn noun(change: &Change) -> &'static str {
    match change.mode {
        Mode::Managed => "resource",
        Mode::Data => "data source",
    }
}

/// Returns true if the text of a plan shows a data source although it needs no apply.
pub(super) fn is_answered(change: &Change) -> bool {
    matches!(change.read, Some(ReadKind::Differs | ReadKind::First))
}
