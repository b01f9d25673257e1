//! Answers the two questions that give a vertex its value: what it is, and whether all below it
//! is valid.
//!
//! Both return the running steps that could change the answer. A vertex is finished only when there
//! are none, so nothing is ever added to a finished vertex.

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::program::Expr;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Stage, VId};
use crate::eval::model::work::{Job, State, Wait};
use crate::eval::solve::steps::Question;

impl Evaluator {
    /// Works out the value of a vertex without its fields.
    #[inline]
    pub(super) fn head(&mut self, v: VId) -> Wait {
        if self.vertices[v].is_finished() {
            return Wait::NONE;
        }
        self.evaluate_vertex(v, Question::Value)
    }

    /// Evaluates a vertex with all below it but optional fields.
    #[inline]
    pub(crate) fn finish(&mut self, v: VId) -> Wait {
        if self.vertices[v].is_finished() {
            return Wait::NONE;
        }
        self.evaluate_vertex(v, Question::All)
    }

    fn evaluate_vertex(&mut self, v: VId, question: Question) -> Wait {
        if self.is_over() {
            self.vertices[v].base = Val::error(self.over_limit());
            return Wait::NONE;
        }
        if self.finish_constant(v) || self.so_far(v).is_checking {
            return Wait::NONE;
        }

        let mut wait = self.settle(v, question);
        if self.vertices[v].is_finished() {
            return Wait::NONE;
        }
        let so_far = self.so_far(v);
        if self.stack.still_waits(so_far.finished_until) {
            wait.add(so_far.finished_until);
            return wait;
        }

        if so_far.shared.is_some() {
            return self.deeper(v, |ev| ev.evaluate_shared(v, question));
        }
        if so_far.open_choices > 0 {
            return self.deeper(v, |ev| ev.choose(v, wait));
        }

        self.vertices[v].base = self.own_value(v, wait);
        if self.vertices[v].body().is_some() {
            if question == Question::Value {
                return wait;
            }
            wait.add(self.deeper(v, |ev| ev.finish_fields(v)));
        }
        if !self.vertices.work(v).checks.is_empty() {
            wait.add(self.deeper(v, |ev| ev.run_validators(v)));
        }
        self.conclude(v, wait)
    }

    /// Finishes a field that is a single atom, type or known disjunction, without working state.
    fn finish_constant(&mut self, v: VId) -> bool {
        let vertex = &self.vertices[v];
        if vertex.stage != Stage::Untouched
            || vertex.owner.is_some()
            || self.vertices[vertex.parent].stage < Stage::Settled
        {
            return false;
        }
        self.pull(v);
        let [conjunct] = &self.vertices[v].conjuncts[..] else {
            return false;
        };

        let x = self.program.conjunct_expr(conjunct);
        let value = match self.program.expr(x) {
            Expr::Val(Val {
                data: Data::Func(_),
                ..
            }) => None,
            Expr::Val(value)
                if value.is_atom()
                    || matches!(value.data, Data::Kind(kind) if kind != Kind::TOP) =>
            {
                Some(value)
            }
            Expr::Disjunction(..) => self.caches.lone_choices.get(&x).copied(),
            _ => None,
        };
        let Some(value) = value else { return false };

        self.begin(v);
        let kind = self.kind(value);
        let vertex = &mut self.vertices[v];
        vertex.base = value;
        vertex.kind = kind;
        vertex.stage = Stage::Finished;
        true
    }

    /// Marks a vertex as finished, for good or for as long as some steps run.
    pub(super) fn conclude(&mut self, v: VId, wait: Wait) -> Wait {
        if self.vertices[v].is_finished() {
            return Wait::NONE;
        }
        if wait.is_some() {
            self.so_far_mut(v).finished_until = wait;
            return wait;
        }

        self.vertices[v].stage = Stage::Finished;
        // The owner of a trial still needs to know its choices.
        if !self.vertices[v].owner.is_some() {
            self.vertices.free_work(v);
        }
        wait
    }

    /// Returns the value that the conjuncts have given so far, without fields, choices and
    /// validators.
    pub(super) fn own_value(&mut self, v: VId, wait: Wait) -> Val {
        let error = self.own_error(v, wait);
        if error.is_some() {
            return Val::error(error);
        }

        let work = self.vertices.work(v);
        let vertex = &self.vertices[v];
        let embeds_nothing = work.so_far.holder.is_none()
            && !vertex.literals().is_empty()
            && !self
                .open_steps(v)
                .iter()
                .any(|step| step.job == Job::Compute);
        let has_fields = work.so_far.is_struct_by_default
            || work.checks.is_empty() && (embeds_nothing || !vertex.arcs.is_empty());
        match vertex.kind {
            _ if !work.so_far.atom.is_unset() => work.so_far.atom,
            Kind::LIST if vertex.body().is_some() && self.has_list_literal(v) => {
                Val::bare(Data::List(!work.so_far.is_closed_list))
            }
            kind if kind == Kind::STRUCT && vertex.body().is_some()
                || kind.meets(Kind::STRUCT) && has_fields =>
            {
                Val::bare(Data::Struct)
            }
            _ => self.constraint(v),
        }
    }

    fn has_list_literal(&self, v: VId) -> bool {
        let mut literals = self.vertices[v].literals().iter();
        literals.any(|literal| !matches!(self.program.expr(literal.x), Expr::Struct(_)))
    }

    /// Returns the errors of a vertex itself, with those of the steps that were put back.
    pub(super) fn own_error(&mut self, v: VId, wait: Wait) -> ErrId {
        let work = self.vertices.work(v);
        let mut error = work.so_far.error;
        if self.errors.is_fatal(error) {
            return error;
        }
        if !work.repeats.is_empty() && work.so_far.open_choices == 0 {
            return self.structural_cycle(v);
        }

        let has_atom = !work.so_far.atom.is_unset();
        if let Some(empty) = self.check_range(v) {
            return empty;
        }
        if has_atom {
            let beside_atom = self.check_atom(v);
            error = self.combine(error, beside_atom);
        }
        if wait.is_some() && !error.is_some() {
            let put_back = self.open_steps(v).iter().find_map(|step| match step.state {
                State::PutBack(wait, error) if error.is_some() && self.stack.still_waits(wait) => {
                    Some(error)
                }
                _ => None,
            });
            error = put_back
                .filter(|error| !has_atom || self.errors.is_fatal(*error))
                .unwrap_or_default();
        }
        error
    }

    /// Finishes the fields of a vertex, and makes the vertex an error if one of them is.
    fn finish_fields(&mut self, v: VId) -> Wait {
        let own = self.vertices[v].base;
        if own.err().is_some_and(|error| self.errors.is_fatal(error)) {
            return Wait::NONE;
        }
        let so_far = self.so_far(v);
        if so_far.needs_sorting || so_far.has_computed_label && !self.announced_labels(v).is_empty()
        {
            self.sort_fields(v);
        }
        let is_decided = own.err().is_none();
        let unwanted = self.unwanted_fields(v);
        let stops_early = self.vertices[v].owner.is_some();

        let mut wait = Wait::NONE;
        let mut errors = Vec::new();
        // A loop that runs meanwhile may sort the fields.
        let fields: SmallVec<VId, 16> = SmallVec::from(&self.vertices[v].arcs[..]);
        self.count_looks(v, fields.len());
        for field in fields {
            let arc = self.vertices[field].arc;
            if arc == ArcType::Optional || self.view().is_left_out(v, field) {
                continue;
            }
            wait.add(self.finish(field));

            let error = self.vertices.error(field);
            if self.errors.is_fatal(error)
                && (arc == ArcType::Member || self.errors.code(error) != Code::Structural)
            {
                errors.push(error);
                if stops_early {
                    break;
                }
            }
        }
        if self.vertices[v].is_finished() {
            return Wait::NONE;
        }

        if is_decided && errors.iter().all(|error| self.errors[*error].close_check) {
            for field in unwanted {
                errors.push(self.refuse_field(v, field));
            }
        }
        self.vertices[v].base = match self.so_far(v).error {
            _ if !errors.is_empty() => Val::error(self.error_of_fields(v, &errors)),
            late if late.is_some() => Val::error(late),
            _ => own,
        };
        wait
    }

    pub(super) fn data_count(&self, v: VId) -> usize {
        let vertex = &self.vertices[v];
        if vertex.structs().is_empty() {
            return vertex.arcs.len();
        }
        vertex
            .arcs
            .iter()
            .filter(|field| self.vertices[**field].is_data())
            .count()
    }

    /// Returns the fields of a vertex that are data, in no particular order.
    pub(crate) fn data_fields(&self, v: VId) -> Vec<VId> {
        let fields = self.vertices[v].arcs.iter().copied();
        fields
            .filter(|field| self.vertices[*field].is_data())
            .collect()
    }
}
