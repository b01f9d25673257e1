//! Collects the errors of a finished value, and what keeps it from being data.

use std::ops::Range;

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, ErrId, MsgId, args};
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::value::{Data, Disjunction, Val};
use crate::eval::model::vertex::VId;
use crate::syntax::source::Pos;

/// Selects the errors that a validation reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Config {
    /// If true, values must be concrete.
    pub concrete: bool,
    /// If true, required fields must be present.
    pub required: bool,
    /// If true, cycle errors are reported.
    pub no_cycles: bool,
    /// If true, incomplete errors are reported.
    pub incomplete: bool,
    /// If true, all errors are reported, and not only the first.
    pub all: bool,
}

/// Something that may be wrong with a value. The caller's [`Config`] says whether it counts.
#[derive(Clone, Copy)]
enum Flaw {
    Error(Code),
    NotConcrete,
    Missing,
}

impl Config {
    /// `is_data` is false in definitions and hidden fields, which may stay incomplete.
    fn reports(self, flaw: Flaw, is_data: bool) -> bool {
        match flaw {
            Flaw::Error(code) if !code.is_incomplete() => true,
            Flaw::Error(Code::Cycle) if self.no_cycles => true,
            Flaw::Error(_) => is_data && (self.concrete || self.incomplete),
            Flaw::NotConcrete => is_data && self.concrete,
            Flaw::Missing => is_data && self.required,
        }
    }

    fn reports_only_fatal(self, is_data: bool) -> bool {
        let mildest = [Flaw::Error(Code::Cycle), Flaw::Missing];
        !mildest.into_iter().any(|flaw| self.reports(flaw, is_data))
    }
}

/// The errors in a value, from its first field to its last. Each is found when it is asked for.
struct Findings<'e> {
    ev: &'e mut Evaluator,
    config: Config,
    root: VId,
    /// The values from the root down to the current one.
    open: Vec<OpenValue>,
    /// The targets of lone references so far. Each is reported for its first user.
    targets: FxHashSet<(VId, bool)>,
    count: usize,
}

struct OpenValue {
    /// The field by which it was reached, which may be a lone reference.
    field: VId,
    vertex: VId,
    is_data: bool,
    /// The indexes of the fields that are still to be looked at.
    unvisited: Range<usize>,
    /// The fatal error that has spread up from a field. It is reported if no field explains it.
    inherited: Option<ErrId>,
    count_before: usize,
}

impl Evaluator {
    /// Validates a finalized vertex. Returns its errors, or 0 if it is valid.
    pub fn validate(&mut self, v: VId, config: Config) -> ErrId {
        if self.is_over() {
            return self.over_limit();
        }

        let mut findings = Findings {
            ev: self,
            config,
            root: v,
            open: Vec::new(),
            targets: FxHashSet::default(),
            count: 0,
        };
        let own = findings.enter(v, true);
        let wanted = if config.all { usize::MAX } else { 1 };
        let found = Vec::from_iter(own.into_iter().chain(findings).take(wanted));
        self.combine_many(&found)
    }

    /// Returns the default of a value if it has exactly one, and otherwise the vertex itself.
    pub(crate) fn default_vertex(&mut self, v: VId) -> VId {
        let chosen = self.chosen(v);
        let base = self.base(chosen);
        let default = self.view().plain_default(base);
        if default == base {
            return chosen;
        }
        let mut holder = self.vertices[chosen].frozen();
        holder.base = default;
        self.new_vertex(holder)
    }
}

impl Iterator for Findings<'_> {
    type Item = ErrId;

    fn next(&mut self) -> Option<ErrId> {
        loop {
            let value = self.open.last_mut()?;
            let is_data = value.is_data;
            let found = match value.unvisited.next() {
                Some(index) => {
                    let field = self.ev.arcs(value.vertex)[index];
                    self.look_at(field, is_data)
                }
                None => {
                    let done = self.open.pop()?;
                    done.inherited.filter(|_| done.count_before == self.count)
                }
            };

            if found.is_some() {
                self.count += 1;
                return found;
            }
        }
    }
}

impl Findings<'_> {
    fn look_at(&mut self, field: VId, is_in_data: bool) -> Option<ErrId> {
        let vertex = &self.ev.vertices[field];
        match vertex.arc {
            ArcType::Member if !vertex.base.is_atom() => {
                self.enter(field, is_in_data && vertex.label.is_regular())
            }
            ArcType::Required if self.config.reports(Flaw::Missing, is_in_data) => {
                Some(self.missing(field))
            }
            _ => None,
        }
    }

    /// Opens a value for its fields to be looked at, and returns its own error.
    fn enter(&mut self, field: VId, is_data: bool) -> Option<ErrId> {
        let target = self.ev.vertices.shared(field);
        if target != field
            && (self.ev.base(target).is_atom() || !self.targets.insert((target, is_data)))
        {
            return None;
        }

        let vertex = self.ev.chosen(target);
        let value = self.ev.view().plain_default(self.ev.base(vertex));
        let own = value.err().filter(|it| !self.ev.errors[*it].child_error);
        if own.is_some_and(|it| {
            self.config
                .reports(Flaw::Error(self.ev.errors.code(it)), is_data)
        }) {
            return own;
        }

        // A fatal error spreads upwards, so there is none below a value without one. That does not
        // hold once a field was evaluated again on its own.
        let inherited = value.err().filter(|it| self.ev.errors.is_fatal(*it));
        let may_hide_fatal = inherited.is_some() || self.ev.has_resets;
        if !may_hide_fatal && (own.is_some() || self.config.reports_only_fatal(is_data)) {
            return None;
        }

        let unvisited = 0..self.ev.arcs(vertex).len();
        self.ev.count_looks(vertex, unvisited.len());
        self.open.push(OpenValue {
            field,
            vertex,
            is_data,
            unvisited,
            inherited,
            count_before: self.count,
        });

        let is_open = value.err().is_none() && !self.ev.view().is_concrete(value);
        (is_open && self.config.reports(Flaw::NotConcrete, is_data))
            .then(|| self.not_concrete(value))
    }

    /// Of a disjunction with several defaults, only those are shown.
    fn not_concrete(&mut self, value: Val) -> ErrId {
        let shown = match value.data {
            Data::Disj(id) if self.ev.values[id].defaults > 0 => {
                let Disjunction {
                    values, defaults, ..
                } = &self.ev.values[id];
                let parts = values[..*defaults].iter().flat_map(|it| args![" | ", *it]);
                Arg::Parts(parts.skip(1).collect())
            }
            _ => Arg::Val(value),
        };
        let message = self
            .ev
            .message_at(Pos::NONE, "incomplete value {}", vec![shown]);
        self.at_current_path(message, None)
    }

    fn missing(&mut self, field: VId) -> ErrId {
        let conjuncts = self.ev.conjuncts(field).iter();
        let trails = conjuncts.flat_map(|it| self.ev.frames.trail(it.info.trail));
        let mut positions = self.ev.positions(field);
        positions.extend(trails.map(|visit| self.ev.program.pos(visit.expr)));

        let message = self
            .ev
            .message_at(Pos::NONE, "field is required but not present", args![]);
        self.ev.errors[message].more.extend(positions);
        self.at_current_path(message, Some(field))
    }

    /// Gives a message the path by which its value was reached, and the references on that path.
    fn at_current_path(&mut self, id: MsgId, below: Option<VId>) -> ErrId {
        let fields = self.open.iter().map(|it| it.field);
        let mut path = self.ev.path(self.root);
        path.extend(
            fields
                .clone()
                .skip(1)
                .chain(below)
                .map(|it| self.ev.label(it)),
        );

        let references = fields
            .map(|it| &self.ev.vertices[it])
            .filter(|it| it.is_shared());
        let message = &mut self.ev.errors[id];
        message.path = path;
        message.more.extend(references.map(|it| it.base.pos));
        self.ev.errors.of_message(Code::Incomplete, id, VId::NONE)
    }
}
