//! Tracks the writes that an undecided clause could make.
//!
//! A comprehension, computed label, pattern or embedding that waits leaves a [`PendingWrite`] at
//! its struct and at each field that it could write. A plain scalar stays as it is, because the
//! clause can only agree with it. A default, the set of fields and an absent field become unknown.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Cause, UnknownValues};
use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{Part, PendingWrite, Undecided, WritesId};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::eval::model::work::Job;
use crate::eval::view::View;

/// The certainty that a clause writes a field, lowest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mention {
    /// The clause has a computed label.
    Computed,
    /// The clause embeds a value that is written elsewhere.
    Indirect,
    /// The clause names the field.
    Named,
}

/// What is known about the clauses that were looked at so far.
#[derive(Clone, Default)]
pub(super) struct Clauses {
    /// The clauses whose computed labels could name a field that exists without them.
    overlapping: FxHashSet<Part>,
    /// The clauses whose computed labels are assumed to name only new fields.
    adding: FxHashSet<Part>,
    /// For structs that were asked about, their clauses by the label that each could write.
    pub(super) by_label: FxHashMap<VId, ClauseIndex>,
}

/// The clauses of one struct; those under [`Label::NONE`] could write any field.
pub(super) type ClauseIndex = FxHashMap<Label, Vec<Undecided>>;

impl Evaluator {
    /// Records whether a step that has ended decided its part or left it open.
    pub(crate) fn note_outcome(&mut self, v: VId, job: Job, conjunct: Conjunct, error: ErrId) {
        let env = conjunct.env;
        let value = Part::Value(self.program.conjunct_expr(&conjunct));
        match job {
            Job::Clause(c) if !error.is_some() => {
                self.unknown_values()
                    .note_decided_part(v, Part::Comprehension(c), env)
            }
            _ if !self.errors.incomplete(error) => {}
            Job::Clause(c) => self.note_undecided(v, Part::Comprehension(c), env, error),
            Job::List => {
                self.note_undecided(v, Part::Elements(self.so_far(v).failed_clause), env, error)
            }
            Job::Label(d) => self.note_undecided(v, Part::Label(d), env, error),
            Job::Reference => self.note_undecided(v, value, env, error),
            Job::Pattern(d) => {
                self.unknown_values()
                    .note_pending_part(v, Part::Label(d), env, error)
            }
            Job::Compute | Job::Alternative | Job::Answer => self
                .unknown_values()
                .note_pending_part(v, value, env, error),
        }
    }

    pub(super) fn note_undecided(&mut self, v: VId, part: Part, env: EnvId, error: ErrId) {
        if self.partial || self.vertices[v].body().is_some() {
            self.unknown_values().note_pending_part(v, part, env, error);
            self.vertices[v].notes_mut().undecided.push(Undecided {
                part,
                env,
                error: Some(error),
            });
        }
    }

    /// Returns true if a computed label of a clause was taken to name a field that exists without
    /// it.
    pub fn may_name_existing_field(&self, part: Part) -> bool {
        let clauses = self.unknowns.as_ref().map(|unknowns| &unknowns.clauses);
        clauses.is_some_and(|clauses| clauses.overlapping.contains(&part))
    }

    /// Assumes from the next whole evaluation on that the computed labels of a clause name only new
    /// fields.
    pub fn assume_new_labels(&mut self, part: Part) {
        let clauses = &mut self.unknowns_mut().clauses;
        clauses.overlapping.remove(&part);
        clauses.adding.insert(part);
    }

    /// Returns true if a clause that is not decided could add a field to a struct.
    pub fn may_get_field(&self, v: VId, label: Label) -> bool {
        let mut writes = self.view().pending_writes(self.deref(v));
        writes.any(|write| self.view().may_add(write, label))
    }

    /// Returns the unknown that a struct is unified with as a whole, if there is one.
    pub fn unknown_operand(&self, v: VId) -> Option<ErrId> {
        let is_value = |write: &PendingWrite| matches!(write.part, None | Some(Part::Value(_)));
        let mut writes = self.view().pending_writes(self.deref(v));
        let write = writes.find(|write| is_value(write) && !write.is_inherited);
        write.map(|write| write.unknown)
    }

    /// Returns the unknown of each waiting clause that could add a field to a struct.
    pub fn clauses_adding(&self, v: VId, label: Label) -> Vec<(Mention, ErrId)> {
        let writes = self.view().pending_writes(self.deref(v));
        let writes = writes.filter(|write| self.view().may_add(*write, label));
        writes
            .map(|write| (self.view().mention(write, Some(label)), write.unknown))
            .collect()
    }

    /// Returns the unknown of each waiting clause that could write to a value.
    pub fn clauses_changing(&self, v: VId) -> Vec<(Mention, ErrId)> {
        let writes = self.view().pending_writes(self.deref(v));
        writes
            .map(|write| (self.view().mention(write, None), write.unknown))
            .collect()
    }
}

impl UnknownValues<'_> {
    /// Notes that a part of a vertex failed with an incomplete error, and so is not decided.
    pub(crate) fn note_pending_part(&mut self, v: VId, part: Part, env: EnvId, error: ErrId) {
        if !self.ev.expects_answers() {
            return;
        }
        let unknown = if self.ev.is_unknown(error) {
            error
        } else {
            let error = Some(error);
            self.unknown(Cause::Clause(Undecided { part, env, error }))
        };
        let write = PendingWrite {
            unknown,
            writes: self.writes_of_part(part),
            part: Some(part),
            label_depth: 0,
            is_inherited: false,
        };
        self.add_write(v, write);
    }

    /// Notes that a comprehension of a struct was decided.
    pub(crate) fn note_decided_part(&mut self, v: VId, part: Part, env: EnvId) {
        if self.ev.expects_answers() {
            let error = None;
            let decided = &mut self.ev.vertices[v].notes_mut().decided;
            decided.push(Undecided { part, env, error });
        }
    }

    /// Notes that a vertex is unified with an unknown, which could say anything about its fields.
    pub(crate) fn note_unknown_value(&mut self, v: VId, unknown: ErrId) {
        let known = self.ev.vertices[v].notes_mut().value;
        if known == unknown {
            return;
        }
        self.ev.vertices[v].notes_mut().value = self.ev.combine(known, unknown);
        let write = PendingWrite {
            unknown,
            writes: WritesId::ANYTHING,
            part: None,
            label_depth: 0,
            is_inherited: false,
        };
        self.add_write(v, write);
    }

    /// Adds a write to a vertex, to the fields that it reaches, and to the vertices that copy
    /// these.
    fn add_write(&mut self, v: VId, write: PendingWrite) {
        self.ev.vertices[v].notes_mut().writes.push(write);
        let mut next = 0;
        while let Some(field) = self.ev.vertices[v].arcs.get(next).copied() {
            next += 1;
            self.ev
                .nested(|e| e.unknown_values().hand_down(field, write));
        }
    }

    fn hand_down(&mut self, field: VId, write: PendingWrite) {
        // The lists of meta fields only name nodes. A write would copy each, with its own lists.
        let mut above =
            std::iter::successors(self.ev.parent(field), |v| self.ev.parent(*v)).take(2);
        if self.ev.vertices[field].label.is_int()
            && above.any(|v| self.ev.view().is_meta_field(self.ev.vertices[v].label))
        {
            return;
        }
        for below in self.writes_below(write, self.ev.vertices[field].label) {
            self.receive_write(field, below);
        }
    }

    fn copy_write(&mut self, v: VId, write: PendingWrite) {
        let is_inherited = false;
        let copy = PendingWrite {
            is_inherited,
            ..write
        };
        self.receive_write(v, copy);
    }

    fn receive_write(&mut self, v: VId, write: PendingWrite) {
        if self.ev.vertices[v]
            .notes()
            .is_some_and(|n| n.writes.contains(&write))
        {
            return;
        }
        self.add_write(v, write);
    }

    /// Gives a new field the writes that its struct has for it.
    #[inline]
    pub(crate) fn inherit_writes(&mut self, field: VId) {
        let parent = self.ev.vertices[field].parent;
        let Some(notes) = self.ev.vertices[parent]
            .notes()
            .filter(|n| !n.writes.is_empty())
        else {
            return;
        };
        for write in notes.writes.clone() {
            self.hand_down(field, write);
        }
    }

    /// Gives a vertex the writes that clauses around another have for that one.
    pub(super) fn copy_writes(&mut self, v: VId, from: VId) {
        let mut writes: Vec<PendingWrite> = self.ev.view().pending_writes(from).collect();
        writes.retain(|write| write.is_inherited);
        for write in writes {
            let label_depth = 0;
            let write = PendingWrite {
                label_depth,
                ..write
            };
            self.copy_write(v, write);
        }
    }

    /// Returns what a write to a struct could write to one of its fields.
    fn writes_below(&mut self, write: PendingWrite, label: Label) -> Vec<PendingWrite> {
        let deeper = write.label_depth + u32::from(write.label_depth > 0);
        let below = |writes: WritesId, label_depth: u32| PendingWrite {
            writes,
            label_depth,
            is_inherited: true,
            ..write
        };
        let Some(writes) = self.ev.shapes.get(write.writes) else {
            return vec![below(WritesId::ANYTHING, deeper)];
        };
        let fixed = writes.fields.get(&label).map(|field| field.writes);
        let pattern = writes.patterns.filter(|_| label.is_regular());
        let computed = writes.computed.filter(|_| label.is_string());
        let mut found: Vec<_> = (fixed.into_iter().chain(pattern))
            .map(|writes| below(writes, deeper))
            .collect();
        let clauses = &mut self.ev.unknowns_mut().clauses;
        if let (Some(writes), Some(part)) = (computed, write.part)
            && !clauses.adding.contains(&part)
        {
            clauses.overlapping.insert(part);
            found.push(below(writes, deeper.max(1)));
        }
        found
    }

    /// Returns the regular fields that a write could add to a struct, or `None` if it could add
    /// any.
    pub(super) fn added_fields(&self, v: VId, write: PendingWrite) -> Option<Vec<Label>> {
        let writes = self.ev.shapes.get(write.writes);
        let fields = writes
            .filter(|writes| writes.computed.is_none())?
            .fields
            .iter();
        let is_there = |label: Label| {
            let field = self.ev.vertices.field(v, label);
            field.is_some_and(|field| self.ev.vertices[field].arc == ArcType::Member)
        };
        let added = fields.filter(|(label, field)| field.adds && label.is_regular());
        let mut added: Vec<Label> = added.map(|(label, _)| *label).collect();
        added.retain(|label| !is_there(*label));
        added.sort();
        Some(added)
    }

    /// Returns the comprehensions of a struct, decided or not, that could write at a path below it
    /// or add a field there.
    pub(crate) fn clauses_writing(&mut self, v: VId, below: &[Label]) -> Vec<Undecided> {
        let x = &self.ev.vertices[v];
        let has_clauses = x.notes().is_some_and(|notes| !notes.decided.is_empty());
        let Some(first) = below.first() else {
            return Vec::new();
        };
        if !self.ev.expects_answers() || !has_clauses && x.undecided().is_empty() {
            return Vec::new();
        }
        if !self.ev.unknowns().clauses.by_label.contains_key(&v) {
            let index = self.index_clauses(v);
            self.ev.unknowns_mut().clauses.by_label.insert(v, index);
        }
        let clauses = &self.ev.unknowns().clauses;
        let lists = [*first, Label::NONE].map(|label| clauses.by_label[&v].get(&label));
        let found = lists.into_iter().flatten().flatten().copied();
        let reaches = |clause: &Undecided| {
            let mut at = self.ev.shapes.of_part[&clause.part];
            for label in below {
                let Some(writes) = self.ev.shapes.get(at) else {
                    return true;
                };
                let fixed = writes.fields.get(label).map(|field| field.writes);
                match fixed.or(writes.patterns) {
                    Some(writes) => at = writes,
                    None => return false,
                }
            }
            true
        };
        found.filter(reaches).collect()
    }

    fn index_clauses(&mut self, v: VId) -> ClauseIndex {
        let x = &self.ev.vertices[v];
        let decided = x.notes().map_or(&[][..], |notes| &notes.decided);
        let mut all: Vec<Undecided> = [decided, x.undecided()].concat();
        all.retain(|clause| matches!(clause.part, Part::Comprehension(_)));
        let mut index = ClauseIndex::default();
        for clause in all {
            let id = self.writes_of_part(clause.part);
            let writes = self.ev.shapes.get(id);
            let labels = match writes.filter(|writes| writes.patterns.is_none()) {
                Some(writes) => writes.fields.keys().copied().collect(),
                None => vec![Label::NONE],
            };
            for label in labels {
                index.entry(label).or_default().push(clause);
            }
        }
        index
    }

    fn writes_of_part(&mut self, part: Part) -> WritesId {
        self.ev.shapes.of(&self.ev.program, part)
    }
}

impl<'e> View<'e> {
    fn mention(&self, write: PendingWrite, field: Option<Label>) -> Mention {
        match (self.ev.shapes.get(write.writes), field) {
            _ if write.label_depth > 0 => Mention::Computed,
            (None, None) if !write.is_inherited => Mention::Named,
            (None, _) => Mention::Indirect,
            (Some(writes), Some(field)) if !writes.fields.contains_key(&field) => Mention::Computed,
            (Some(_), _) => Mention::Named,
        }
    }

    /// Returns the writes that may still reach a vertex. A computed label is assumed not to name a
    /// node that exists without it: else a loop at the top of a package would block its own source.
    pub(super) fn pending_writes(&self, v: VId) -> impl Iterator<Item = PendingWrite> + use<'e> {
        let ev = self.ev;
        let writes = ev.vertices[v]
            .notes()
            .map_or(&[][..], |notes| &notes.writes);
        writes.iter().copied().filter(move |write| {
            let above = std::iter::successors(Some(v), |v| ev.parent(*v));
            !(above.take(write.label_depth as usize)).any(|v| ev.view().has_kind_field(v))
        })
    }

    /// Returns true if a write could add a field with that label.
    pub(super) fn may_add(&self, write: PendingWrite, label: Label) -> bool {
        let Some(writes) = self.ev.shapes.get(write.writes) else {
            return true;
        };
        writes.fields.get(&label).is_some_and(|field| field.adds)
            || writes.computed.is_some() && label.is_string()
    }
}
