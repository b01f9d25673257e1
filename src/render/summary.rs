//! Renders the summary of a plan: what is destroyed, which changes are equal, and what causes what.
//!
//! The terminal, the Markdown and `why` all get their lines here, as pure functions of a plan.
//!
//! Every change that the text of a plan shows is counted in exactly one line, which has its sign.
//! A change that ends an object stands first, with its whole address. Any other effect stands under
//! its cause. Wherever a change stands, each known value that it gives an existing resource is
//! printed.
//!
//! Read next: `src/plan/causes.rs` has the causes, and `summary/groups.rs` the grouping.

mod blocks;
mod edits;
mod effects;
mod groups;
mod losses;
pub(crate) mod outline;
mod renames;
mod values;
mod words;

pub(crate) use losses::later_destroys;

use crate::paint::Paint;
use crate::plan::{glyph, order_of};
use crate::text::counted;
use edits::Edit;
use groups::{Fact, Family, by_key};
use outline::{Line, Phrase, Section};
use pravo_model::Term;
use pravo_plan::causes::Causes;
use pravo_plan::{Action, Change, Plan, ReadKind};
use std::collections::{HashMap, HashSet};
use values::Values;
use words::{FEW, noun};

/// The number of differences of a drifted object, after which the others are counted.
const FEW_EDITS: usize = 4;

/// A plan with its causes.
pub struct Summary<'a> {
    plan: &'a Plan,
    causes: Causes<'a>,
    /// The indexes of the changes, in the order of the plan's text.
    order: Vec<usize>,
    /// The creates that stand under a destroy, by the index of that.
    renames: HashMap<usize, usize>,
}

impl<'a> Summary<'a> {
    /// Finds the causes of a plan.
    pub fn of(plan: &'a Plan) -> Self {
        Self {
            plan,
            causes: Causes::of(&plan.changes),
            order: order_of(plan),
            renames: renames::find(&plan.changes),
        }
    }

    /// Returns the causes.
    pub fn causes(&self) -> &Causes<'a> {
        &self.causes
    }

    /// Returns the text for a terminal, without the closing lines.
    pub fn to_text(&self, paint: Paint) -> String {
        let sections = self
            .destroys(true)
            .into_iter()
            .chain(later_destroys(self.plan));
        let sections = sections.chain(self.other_sections());
        sections.map(|it| it.to_text(paint)).collect()
    }

    /// Returns the sentences that lead from the change with this index back to its cause.
    pub fn causes_of(&self, index: usize) -> Vec<String> {
        let lines = self.chain(index, |_| false).into_iter();
        let lines = lines.chain(self.other_causes(&[index], &self.roots(&[index])));
        lines.map(|it| it.to_text(Paint::default())).collect()
    }

    /// Returns the sections that follow those of the destroys.
    pub(crate) fn other_sections(&self) -> Vec<Section> {
        let renamed = HashSet::<&usize>::from_iter(self.renames.values());
        let roots = |action| {
            self.select(|index, change| {
                let is_listed = stands_alone(change) || renamed.contains(&index);
                change.action == action && !is_listed && self.is_root(index)
            })
        };
        let titled = |verb: &str, members: &[usize], lines| {
            let noun = noun(&self.plan.changes[*members.first()?]);
            section(
                format!("{verb} {}", counted(members.len(), noun)),
                false,
                lines,
            )
        };

        let abandoned = self.select(|_, change| stands_alone(change) && !change.destroys());
        let [updates, creates, reads, records] =
            [Action::Update, Action::Create, Action::Read, Action::NoOp].map(roots);
        let updating = self.heading("Updates", &[Action::Update], &updates);
        let creating = self.heading("Creates", &[Action::Create, Action::Replace], &creates);

        let sections = [
            titled(
                "Stops managing the present objects of",
                &abandoned,
                self.listed(&abandoned, true),
            ),
            self.outside(),
            section(updating, false, self.updated(&updates)),
            section(creating, false, self.created(&creates)),
            titled("Reads", &reads, self.read(&reads)),
            titled(
                "Changes only the records of",
                &records,
                self.updated(&records),
            ),
            self.rest(),
        ];
        sections.into_iter().flatten().collect()
    }

    /// Returns a heading with the count that the `Plan:` line has for some actions. It says how
    /// many of those do not stand below it, with these roots or as their effects.
    fn heading(&self, verb: &str, actions: &[Action], roots: &[usize]) -> String {
        let is_counted = |change: &Change| actions.contains(&change.action);
        let all = self.select(|_, change| is_counted(change)).len();
        let effects = self.effects_of(roots, true).into_iter();
        let below = roots.len()
            + effects
                .filter(|it| is_counted(&self.plan.changes[*it]))
                .count();

        let heading = format!("{verb} {}", counted(all, "resource"));
        match all - below {
            0 => heading,
            others => format!("{heading}, {others} of them under another heading"),
        }
    }

    /// Returns the indexes of the shown changes that pass a test.
    fn select(&self, test: impl Fn(usize, &Change) -> bool) -> Vec<usize> {
        let changes = self
            .order
            .iter()
            .map(|index| (*index, &self.plan.changes[*index]));
        let selected = changes.filter(|(index, change)| test(*index, change) && change.is_shown());
        selected.map(|(index, _)| index).collect()
    }

    fn is_root(&self, index: usize) -> bool {
        self.causes.cause(index).is_none()
    }

    /// Says what happens to the record of a change, beside its object.
    fn record_notes(&self, change: &Change) -> Vec<Phrase> {
        let mut notes = Vec::new();
        if change.moved_from().is_some() {
            notes.push(Phrase::of("moved from another address"));
        }
        if change.extras.imported.is_some() && !change.removed {
            notes.push(Phrase::of("imported"));
        }
        if change.former_type() != change.type_name.as_str() {
            notes.push(Phrase::of("converted from ").quoted(change.former_type()));
        }
        if change.extras.applied.is_some() {
            notes.push(Phrase::of("already applied"));
        }

        let lifecycle = self.plan.header.syntax.word(Term::Lifecycle);
        let settings = change.lifecycle().into_iter();
        notes.extend(settings.map(|it| Phrase::default().quoted(&format!("{lifecycle}.{it}"))));
        notes
    }

    /// Groups changes by their edits.
    fn updated(&self, members: &[usize]) -> Vec<Line> {
        let describe = |index: &usize| {
            let change = &self.plan.changes[*index];
            let mut facts = Vec::from_iter(edits::of(change).into_iter().map(Fact::Edit));
            facts.extend(self.own_fact(change));
            facts.extend(self.record_notes(change).into_iter().map(Fact::Note));
            (*index, facts)
        };

        let mut lines = Vec::new();
        for family in groups::families(members.iter().map(describe).collect()) {
            self.push_family(&mut lines, &family);
        }
        lines
    }

    fn push_family(&self, lines: &mut Vec<Line>, family: &Family) {
        let members = family.members();
        if members.len() <= FEW && family.groups.len() == 1 {
            lines.extend(members.iter().map(|it| Line::new(0, self.subject(&[*it]))));
        } else {
            lines.push(Line::new(0, self.subject(&members)));
            lines.extend(self.namely(&members).map(|it| Line::new(1, it)));
        }
        push_facts(lines, &family.shared, 1);

        // The effects of a member with further edits may come from those.
        let (plain, others): (Vec<_>, Vec<_>) =
            family.groups.iter().partition(|it| it.facts.is_empty());
        for group in plain {
            self.push_effects(lines, &group.members, 1);
        }
        for group in others {
            lines.push(Line::new(1, self.of_these(&group.members)));
            push_facts(lines, &group.facts, 2);
            self.push_effects(lines, &group.members, 2);
        }
    }

    /// Groups creates by their modules and blocks.
    fn created(&self, members: &[usize]) -> Vec<Line> {
        let changes = &self.plan.changes;
        let describe = |index: &usize| {
            let change = &changes[*index];
            let mut facts = Vec::from_iter(self.own_fact(change));
            facts.extend(self.record_notes(change).into_iter().map(Fact::Note));
            (facts, *index)
        };

        let mut lines = Vec::new();
        for (facts, members) in by_key(members.iter().map(describe)) {
            for place in blocks::places(changes, &members, self.plan.header.syntax) {
                lines.push(Line::new(0, self.place(&place)));
                push_facts(&mut lines, &facts, 1);
                self.push_effects(&mut lines, &place.members, 1);
            }
        }

        if !lines.is_empty() {
            let note = "The values of new resources are not shown. They are in the plan without ";
            lines.push(Line::new(0, Phrase::of(note).quoted("-summary").words(".")));
        }
        lines
    }

    fn place(&self, place: &blocks::Place) -> Phrase {
        let count = place.members.len();
        let signed = Phrase::default().sign(glyph(&self.plan.changes[place.members[0]]));

        if count == 1 || place.name.is_empty() {
            self.subject(&place.members)
        } else if place.is_block && self.plan.header.syntax.has_blocks() {
            signed.words(format!("{count} of ")).quoted(&place.name)
        } else {
            signed.then(self.types(&place.members, Phrase::of(" in ").quoted(&place.name)))
        }
    }

    /// Groups data sources. Those that cause nothing are only counted.
    fn read(&self, members: &[usize]) -> Vec<Line> {
        let changes = &self.plan.changes;
        let kind = |it: &usize| (self.causes.effects(*it).is_empty(), changes[*it].read);

        let mut lines = Vec::new();
        for ((causes_nothing, read), members) in by_key(members.iter().map(|it| (kind(it), *it))) {
            let when = match read {
                Some(ReadKind::Differs) => ", with another answer",
                Some(ReadKind::First) => ", for the first time",
                Some(ReadKind::Deferred) | None => ", during the apply",
            };
            if causes_nothing && members.len() > FEW {
                let count = counted(members.len(), "data source");
                let signed = Phrase::default().sign(glyph(&changes[members[0]]));
                lines.push(Line::new(0, signed.words(count + when)));
                continue;
            }

            for place in blocks::places(changes, &members, self.plan.header.syntax) {
                lines.push(Line::new(0, self.place(&place).words(when)));
                self.push_effects(&mut lines, &place.members, 1);
            }
        }
        lines
    }

    /// Returns the section of the drift that a plan accepts, or that only causes other changes.
    fn outside(&self) -> Option<Section> {
        let mut lines = Vec::new();
        for change in &self.plan.drift {
            let outcome = if change.gone {
                " was deleted"
            } else {
                " has changed"
            };
            let named = Phrase::default().quoted(&self.plan.address_of(change));
            lines.push(Line::new(0, named.words(outcome)));
        }

        for (index, change) in self.plan.changes.iter().enumerate() {
            if change.is_shown() || !self.is_root(index) {
                continue;
            }
            let mut effects = Vec::new();
            self.push_effects(&mut effects, &[index], 1);
            if !effects.is_empty() {
                let named = Phrase::default().quoted(&self.address(index));
                lines.push(Line::new(0, named.words(" ").then(self.outcome(change))));
                lines.extend(effects);
            }
        }
        section("Found by the refresh".to_owned(), false, lines)
    }

    /// Returns the section of all that is no change of a resource.
    fn rest(&self) -> Option<Section> {
        let plan = self.plan;
        let outputs = plan
            .outputs
            .changed
            .keys()
            .map(|it| plan.header.syntax.output_name(it));
        let policies = plan.policies.iter().map(|it| it.addr.to_string());
        let provisioned = plan
            .changes
            .iter()
            .filter(|it| !it.extras.commands.is_empty());
        let waiting = plan.ephemerals.iter().filter(|it| it.deferred);
        let waiting = waiting.map(|it| {
            plan.header
                .syntax
                .ephemeral_subject(&it.address, &it.type_name)
        });

        let lists: [(&str, Vec<String>); 4] = [
            ("changes the outputs ", outputs.collect()),
            ("changes the policies ", policies.collect()),
            (
                "runs the provisioners of ",
                provisioned.map(|it| plan.address_of(it)).collect(),
            ),
            ("opens during the apply ", waiting.collect()),
        ];
        let lists = lists.into_iter().filter(|(_, names)| !names.is_empty());
        let lines =
            lists.map(|(words, names)| Line::new(0, Phrase::of(words).some_of(&names, FEW)));
        section("Also".to_owned(), false, lines.collect())
    }
}

/// Returns the differences between the two objects of a change, as lines.
pub fn differences(change: &Change) -> Vec<String> {
    let mut edits = edits::of(change);
    if edits.iter().any(|it| it.values != Values::Alike) {
        edits.retain(|it| it.values != Values::Alike);
    }

    let shown = if edits.len() > FEW_EDITS + 1 {
        FEW_EDITS
    } else {
        edits.len()
    };
    let (shown, others) = edits.split_at(shown);
    let mut lines = Vec::from_iter(shown.iter().flat_map(Edit::lines));
    if !others.is_empty() {
        let count = Phrase::of(format!("and {} more in ", others.len()));
        lines.push(Line::new(0, count.some_of(&attributes_of(others), 2 * FEW)));
    }
    lines
        .iter()
        .map(|it| it.to_text(Paint::default()))
        .collect()
}

/// Returns true if a change is listed with its whole address, whatever its cause.
fn stands_alone(change: &Change) -> bool {
    change.destroys() || matches!(change.action, Action::Replace | Action::Forget)
}

fn section(heading: String, is_destructive: bool, lines: Vec<Line>) -> Option<Section> {
    (!lines.is_empty()).then_some(Section {
        heading,
        is_destructive,
        lines,
    })
}

/// Returns the attributes that some edits lie in.
fn attributes_of(edits: &[Edit]) -> Vec<&str> {
    let attributes = by_key(edits.iter().map(|it| (it.attribute.as_str(), ())));
    attributes.into_iter().map(|(name, _)| name).collect()
}

/// Adds the edits, and then the notes. Several unknown values share a line.
fn push_facts(lines: &mut Vec<Line>, facts: &[Fact], depth: usize) {
    let edits = facts.iter().filter_map(|fact| match fact {
        Fact::Edit(edit) => Some(edit),
        Fact::Note(_) | Fact::Continued(_) | Fact::Background(_) => None,
    });
    let (unknown, edits): (Vec<_>, Vec<_>) =
        edits.partition(|it| it.values == Values::Unknown && !it.forces);

    lines.extend(
        edits
            .into_iter()
            .flat_map(Edit::lines)
            .map(|it| it.deeper(depth)),
    );
    if !unknown.is_empty() {
        let names = Vec::from_iter(unknown.iter().map(|it| &it.name));
        let names = Phrase::default().some_of(&names, 2 * FEW);
        lines.extend(
            Values::Unknown
                .lines(names.words(": "))
                .into_iter()
                .map(|it| it.deeper(depth)),
        );
    }

    lines.extend(facts.iter().filter_map(|fact| match fact {
        Fact::Edit(_) => None,
        Fact::Note(phrase) | Fact::Background(phrase) => Some(Line::new(depth, phrase.clone())),
        Fact::Continued(phrase) => Some(Line::new(depth + 1, phrase.clone())),
    }));
}

#[cfg(test)]
mod properties;
#[cfg(test)]
mod tests;
