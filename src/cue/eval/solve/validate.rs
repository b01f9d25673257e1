//! Collects the errors of a finished value, and what keeps it from being data.

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, ErrId, args};
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::label::Label;
use crate::eval::model::value::Data;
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

struct Validation<'e> {
    ev: &'e mut Evaluator,
    config: Config,
    found: Vec<ErrId>,
    /// The path by which the current value was reached.
    path: Vec<Label>,
    /// The positions of the lone references on that path.
    references: Vec<Pos>,
    /// The targets of lone references so far. Each is reported for its first user.
    targets: FxHashSet<(VId, bool)>,
}

impl Evaluator {
    /// Validates a finalized vertex. Returns its errors, or 0 if it is valid.
    pub fn validate(&mut self, v: VId, config: Config) -> ErrId {
        if self.is_over() {
            return self.over_limit();
        }
        let path = self.path(v);
        let mut validation = Validation {
            ev: self,
            config,
            found: Vec::new(),
            path,
            references: Vec::new(),
            targets: FxHashSet::default(),
        };
        validation.visit(v, true);
        let found = validation.found;
        self.combine_many(&found)
    }

    /// Returns the default of a value if it has exactly one, and otherwise the vertex itself.
    pub fn default_vertex(&mut self, v: VId) -> VId {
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

impl Validation<'_> {
    /// `is_data` is false in definitions and hidden fields, where only fatal errors count.
    fn visit(&mut self, v: VId, is_data: bool) {
        let vertex = &self.ev.vertices[v];
        if !vertex.is_shared() {
            return self.visit_value(v, is_data);
        }
        let target = self.ev.vertices.shared(v);
        if !self.ev.base(target).is_atom() && self.targets.insert((target, is_data)) {
            self.references.push(vertex.base.pos);
            self.visit_value(target, is_data);
            self.references.pop();
        }
    }

    fn visit_value(&mut self, declared: VId, is_data: bool) {
        let Config {
            concrete,
            required,
            no_cycles,
            incomplete,
            ..
        } = self.config;
        let v = self.ev.chosen(declared);
        let value = self.ev.view().plain_default(self.ev.base(v));
        let is_fatal = value
            .err()
            .is_some_and(|error| self.ev.errors.is_fatal(error));
        let wants_more = no_cycles || is_data && (concrete || required || incomplete);
        // A fatal error spreads upwards, unless a field was evaluated again on its own.
        if !is_fatal && !wants_more && !self.ev.has_resets {
            return;
        }

        let before = self.found.len();
        match value.data {
            Data::Err(error) if self.ev.errors[error].child_error => {}
            Data::Err(error) => {
                let is_cycle = self.ev.errors.code(error) == Code::Cycle;
                if is_fatal || is_data && (concrete || incomplete) || is_cycle && no_cycles {
                    return self.found.push(error);
                }
                if !self.ev.has_resets {
                    return;
                }
            }
            _ if is_data && concrete && !self.ev.view().is_concrete(value) => {
                let shown = self.ev.defaults_alone(value);
                self.report("incomplete value {}", args![shown], Vec::new());
            }
            _ => {}
        }

        self.ev.count_looks(v, self.ev.arcs(v).len());
        for index in 0..self.ev.arcs(v).len() {
            if self.config.all || self.found.is_empty() {
                self.visit_field(self.ev.arcs(v)[index], is_data);
            }
        }
        if is_fatal && self.found.len() == before {
            self.found.extend(value.err());
        }
    }

    fn visit_field(&mut self, field: VId, is_data: bool) {
        let vertex = &self.ev.vertices[field];
        if vertex.arc == ArcType::Optional || vertex.arc == ArcType::Member && vertex.base.is_atom()
        {
            return;
        }

        self.path.push(vertex.label);
        if vertex.arc == ArcType::Member {
            let is_data = is_data && vertex.label.is_regular();
            crate::syntax::deeper(|| self.visit(field, is_data));
        } else if is_data && self.config.required {
            let trails = vertex
                .conjuncts
                .iter()
                .flat_map(|conjunct| self.ev.frames.trail(conjunct.info.trail));
            let mut positions = self.ev.positions(field);
            positions.extend(trails.map(|visit| self.ev.program.pos(visit.expr)));
            self.report("field is required but not present", args![], positions);
        }
        self.path.pop();
    }

    fn report(&mut self, template: &'static str, args: Vec<Arg>, positions: Vec<Pos>) {
        let id = self.ev.message_at(Pos::NONE, template, args);
        let message = &mut self.ev.errors[id];
        message.path.clone_from(&self.path);
        message
            .more
            .extend(positions.iter().chain(&self.references));
        self.found
            .push(self.ev.errors.of_message(Code::Incomplete, id, VId::NONE));
    }
}
