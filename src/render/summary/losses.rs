//! Lists the changes that end an object or its management, each with its whole address.

use super::groups::{self, Fact};
use super::outline::{Line, Phrase, Section};
use super::{Summary, edits, push_facts, section, stands_alone};
use crate::text::counted;
use pravo_model::{Address, Mode, Term};
use pravo_plan::{Action, Plan};

/// Returns the section of the objects that a later round destroys. Its lines have no sign,
/// since the counts of this plan leave them out.
pub(crate) fn later_destroys(plan: &Plan) -> Option<Section> {
    let destroyed = &plan.postponed.later_destroys;
    let line = |(address, type_name): (&Address, &String)| {
        let syntax = plan.header.syntax;
        let name = syntax.address(address, Mode::Managed, type_name);
        Line::new(0, Phrase::default().quoted(&name))
    };

    let count = counted(destroyed.len(), "resource");
    let heading = format!("The next round destroys {count}, which this plan does not count");
    section(heading, true, destroyed.iter().map(line).collect())
}

impl Summary<'_> {
    /// Returns the section of the changes that destroy an object, if there are any.
    pub(crate) fn destroys(&self, has_effects: bool) -> Option<Section> {
        let members = self.select(|_, change| change.destroys());
        let heading = format!("Destroys {}", counted(members.len(), "resource"));
        section(heading, true, self.listed(&members, has_effects))
    }

    /// Gives each change a line with its address. Equal ones share their details, and a cause
    /// stands before its effects.
    pub(super) fn listed(&self, members: &[usize], has_effects: bool) -> Vec<Line> {
        let described = members.iter().map(|it| (*it, self.facts_of_loss(*it)));
        let mut groups = groups::groups(described.collect());
        groups.sort_by_cached_key(|group| {
            group.members.iter().map(|it| self.causes.depth(*it)).min()
        });

        let mut lines = Vec::new();
        for group in groups {
            let mut causes = group.members.clone();
            for member in &group.members {
                lines.push(Line::new(0, self.subject(&[*member])));
                if let Some(&create) = self.renames.get(member) {
                    lines.push(Line::new(
                        1,
                        self.subject(&[create]).words(" takes its place"),
                    ));
                    causes.push(create);
                }
            }

            let first_detail = lines.len();
            push_facts(&mut lines, &group.facts, 1);
            let others = self.other_causes(&group.members, &self.roots(&group.members));
            lines.extend(others.map(|it| Line::new(1, it)));
            if has_effects {
                self.push_effects(&mut lines, &causes, 1);
            }

            if let Some(first) = lines
                .get_mut(first_detail)
                .filter(|_| group.members.len() > 1)
            {
                let count = Phrase::of(format!("these {}: ", group.members.len()));
                first.phrase = count.then(std::mem::take(&mut first.phrase));
            }
        }
        lines
    }

    fn facts_of_loss(&self, index: usize) -> Vec<Fact> {
        let change = &self.plan.changes[index];
        let create = self.renames.get(&index).map(|it| &self.plan.changes[*it]);
        let mut facts = Vec::new();

        let deposed = change.extras.deposed.len();
        if deposed > 0 {
            let objects = counted(deposed, "deposed object");
            facts.push(Fact::Note(Phrase::of(format!("destroys {objects}"))));
        }

        // Nearly everything of a new object is unknown, so only known values are worth a word.
        let mut edits = edits::between(change, create.unwrap_or(change));
        edits.retain(|it| it.is_known() || it.forces || change.action == Action::Update);
        facts.extend(edits.into_iter().map(Fact::Edit));

        facts.extend(self.own_fact(change));
        let mut chain = self.chain(index, stands_alone).into_iter();
        facts.extend(chain.next().map(Fact::Note));
        facts.extend(chain.map(Fact::Continued));

        if change.extras.is_also_edited && !self.is_root(index) {
            facts.push(Fact::Note(Phrase::of("also edited itself")));
        }
        facts.extend(self.record_notes(change).into_iter().map(Fact::Note));
        facts.extend(create.map(|_| Fact::Note(self.advice_on_rename())));
        facts
    }

    fn advice_on_rename(&self) -> Phrase {
        let syntax = self.plan.header.syntax;
        let advice = Phrase::of("if that is only a new name, keep the object with ");
        if syntax.has_blocks() {
            advice
                .words("a ")
                .quoted(syntax.word(Term::Move))
                .words(" block")
        } else {
            advice.quoted(syntax.word(Term::Move))
        }
    }
}
