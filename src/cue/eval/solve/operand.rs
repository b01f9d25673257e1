//! Evaluates an expression to a value that an operator, a clause or a function can use.

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::history::Turn;
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::notes::{Part, Undecided};
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Role, VId};
use crate::eval::model::work::{State, Step, Wait};
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::Read;
use crate::syntax::source::Pos;

/// What stands for a vertex: itself, its target, its only alternative or its default.
pub(super) struct Picked {
    pub(super) vertex: VId,
    /// The value without the fields.
    pub(super) value: Val,
    pub(super) wait: Wait,
}

impl Evaluator {
    pub(super) fn run_computation(&mut self, v: VId, conjunct: Conjunct) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&conjunct);
        let value = match self.program.expr(x) {
            Expr::Call(function, args) => self.run_call(v, conjunct, function, args)?,
            _ => self.evaluate(x, conjunct.env)?,
        };
        self.take_result(v, conjunct, value);
        Ok(())
    }

    /// Takes a value in place of the expression that has computed it.
    fn take_result(&mut self, v: VId, mut conjunct: Conjunct, value: Val) {
        if value.vertex().is_some() {
            self.so_far_mut(v).parts -= u32::from(self.vertices[v].role == Role::Operand);
            let x = self.program.conjunct_expr(&conjunct);
            conjunct.info.place = self
                .frames
                .add_place(conjunct.info.place, x, Turn::Round(0));
        }
        self.take_value(v, conjunct, value);
    }

    /// Returns an atom, the vertex of a struct or list, or a value that is not concrete.
    pub(crate) fn evaluate(&mut self, x: XId, env: EnvId) -> Result<Val, ErrId> {
        if let Some(value) = self.constant(&Conjunct::new(x, env))
            && value.vertex().is_none()
        {
            return value.err().map_or(Ok(value), Err);
        }

        self.spend(self.reg.vertex, 1);
        self.at_pos(self.program.pos(x), |ev| {
            ev.nested(|ev| match ev.program.expr(x) {
                Expr::Bound(op, operand) => ev.make_bound(op, operand, env),
                Expr::Unary(op, operand) => ev.unary(x, op, operand, env),
                Expr::Binary(op, left, right) if op != Op::And => ev.binary(op, left, right, env),
                Expr::Interpolation(is_bytes, parts) => ev.interpolate(is_bytes, parts, env),
                Expr::Slice(from, low, high) => ev.slice(from, [low, high], env),
                Expr::Call(function, args) => {
                    let result = ev.call(x, function, args, env)?;
                    result.vertex().map_or(Ok(result), |v| ev.read(v))
                }
                _ => ev.read_reference(x, env),
            })
        })
    }

    fn read_reference(&mut self, x: XId, env: EnvId) -> Result<Val, ErrId> {
        let v = self.resolve(x, env)?;
        self.read(v).map_err(|error| match error {
            ErrId::CYCLE => {
                self.errf_at(Code::Cycle, self.reg.src, "cycle with field: {}", args![x])
            }
            _ => error,
        })
    }

    /// Like [`Evaluator::evaluate`], for a vertex.
    pub(super) fn read(&mut self, v: VId) -> Result<Val, ErrId> {
        let Picked {
            vertex,
            value,
            wait,
        } = self.pick(v)?;
        match value.data {
            // More conjuncts can only confirm a number or a string, or make it an error. So the
            // reader need not wait for them.
            _ if value.is_atom() => return Ok(value),
            Data::Struct | Data::List(_) => return Ok(Val::of(vertex)),
            // Its waiting clauses are noted where they could write, and may not matter to the
            // reader.
            Data::Err(error) if self.is_partial(vertex, error) => return Ok(Val::of(vertex)),
            _ => self.reg.wait.add(wait),
        }

        let is_running = |step: &Step| matches!(step.state, State::Running(_));
        match value.data {
            Data::Err(error) => Err(error),
            Data::Disj(_) => Err(self.unresolved(value, self.reg.src)),
            // In `a: b + 1, b: a - 1`, the value of `b` is not concrete only because its own step
            // is still running. That is a cycle, which another conjunct may yet break.
            _ if wait.is_undecided || self.open_steps(vertex).iter().any(is_running) => {
                Err(ErrId::CYCLE)
            }
            _ => Ok(value),
        }
    }

    /// Returns true if a struct is unknown only in its clauses and computed labels. In `{name:
    /// "db", if ready {port: 1}}`, a reader of `name` need not wait for `ready`.
    pub(crate) fn is_partial(&self, v: VId, error: ErrId) -> bool {
        let vertex = &self.vertices[v];
        let is_clause =
            |part: &Undecided| matches!(part.part, Part::Comprehension(_) | Part::Label(_));
        self.is_unknown(error)
            && vertex.kind == Kind::STRUCT
            && !vertex.undecided().is_empty()
            && vertex.undecided().iter().all(is_clause)
    }

    pub(super) fn unresolved(&mut self, choice: Val, pos: Pos) -> ErrId {
        self.errf_at(
            Code::Incomplete,
            pos,
            "unresolved disjunction {} (type {})",
            args![choice, self.kind(choice)],
        )
    }

    /// Follows a vertex to what stands for it.
    ///
    /// # Errors
    /// Fails if the value is unknown, or is a default that an open choice could still change.
    pub(super) fn pick(&mut self, mut v: VId) -> Result<Picked, ErrId> {
        loop {
            v = self.own_trial(v);
            let wait = self.head(v);
            self.refresher().note_read(v);

            let mut value = self.vertices[v].base;
            if value.vertex().is_none()
                && let Some(unknown) = self.unknown_value(v, None)
            {
                self.reg.wait.add(wait);
                return Err(unknown);
            }
            if let Data::Disj(d) = value.data
                && self.values[d].defaults == 1
            {
                value = self.values[d].values[0];
            }

            // A default holds only until something overrides it. If a waiting step turns `*1 | int`
            // into 2, whatever was computed from 1 is wrong, so that read has to be checked later.
            let is_chosen = self.vertices[v].has_choices
                && !matches!(
                    value.data,
                    Data::Disj(_) | Data::Err(_) | Data::Struct | Data::List(_)
                );
            if is_chosen && wait.is_some() && self.so_far(v).atom.is_unset() {
                self.reg.wait.add(wait);
                if self.view().is_concrete(value) {
                    self.promise(wait, Read::Value(v), |ev| ev.digest(Read::Value(v)))?;
                }
            }
            match value.data {
                Data::Vertex(next) => v = next,
                data => {
                    if wait.is_undecided && matches!(data, Data::Struct | Data::List(_)) {
                        self.reg.wait.add(wait);
                    }
                    return Ok(Picked {
                        vertex: v,
                        value,
                        wait,
                    });
                }
            }
        }
    }

    /// Finishes a value all of whose data is about to be used.
    pub(super) fn read_whole(&mut self, v: VId) -> Result<(), ErrId> {
        let wait = self.finish(v);
        self.reg.wait.add(wait);
        self.vertices.error(v).into_result()?;
        self.promise(wait, Read::Data(v), |ev| ev.digest(Read::Data(v)))
    }

    /// Returns all fields or elements of a value that are data, in the order of the text.
    pub(super) fn read_fields(&mut self, v: VId) -> Result<Vec<VId>, ErrId> {
        self.read_labels(v)?;
        self.sort_fields(v);
        self.count_looks(v, self.vertices[v].arcs.len());
        Ok(self.data_fields(v))
    }

    /// Decides which fields or elements a value has.
    pub(super) fn read_labels(&mut self, v: VId) -> Result<(), ErrId> {
        let wait = self.settle(v, Question::Labels);
        self.reg.wait.add(wait);

        // A loop over only the known fields would drop resources, which a plan would then destroy.
        if let Some(unknown) = self.unknown_values().unknown_shape(v, None) {
            return Err(unknown);
        }
        let error = if self.vertices[v].is_finished() {
            self.vertices.error(v)
        } else {
            self.own_error(v, wait)
        };
        if error.is_some() && !self.is_partial(v, error) {
            return Err(error);
        }

        self.promise(wait, Read::Labels(v), |ev| ev.digest(Read::Labels(v)))
    }
}
