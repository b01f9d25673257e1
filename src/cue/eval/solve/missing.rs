//! Evaluates `x == _|_`, which asks whether a value is missing. The answer is often a promise.

use super::operand::Picked;
use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::program::{Decl, Expr, XId};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Conjunct, EnvId, Item, Role, VId};
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::{Activity, Promise, Read};

impl Evaluator {
    pub(super) fn is_bottom(&mut self, x: XId, env: EnvId) -> Result<bool, ErrId> {
        let (answer, wait) = self.waiting(|ev| ev.is_bottom_now(x, env));
        self.reg.wait.add(wait);
        let answer = answer?;

        let is_open = answer && wait.is_some() && self.is_open_field(x, env);
        let read = if is_open {
            Read::Open(x, env)
        } else {
            Read::Test(x, env)
        };
        self.promise(wait, read, |_| Key::NONE.with(answer))?;
        Ok(answer)
    }

    pub(super) fn is_bottom_now(&mut self, x: XId, env: EnvId) -> Result<bool, ErrId> {
        match self.has_value(x, env) {
            Err(error) if self.is_unknown(error) || self.is_over() => Err(error),
            answer => Ok(answer != Ok(true)),
        }
    }

    fn has_value(&mut self, x: XId, env: EnvId) -> Result<bool, ErrId> {
        if let Expr::Selector { x: from, .. } = self.program.expr(x)
            && !self.program.is_reference(from)
        {
            self.nested(|ev| ev.has_value(from, env))?;
        }
        let tested = self.resolve(x, env)?;
        let Picked {
            vertex,
            value,
            wait,
        } = self.pick(tested)?;
        if value.is_atom() && self.vertices[vertex].role == Role::Field {
            return Ok(true);
        }
        self.reg.wait.add(wait);

        // A struct with a path is there whatever it holds, because an error in it fails anyway.
        let has_path = self.has_path(vertex);
        let wait = if has_path {
            self.settle(vertex, Question::Labels)
        } else {
            self.finish(vertex)
        };
        self.reg.wait.add(wait);
        if has_path && !self.vertices[vertex].has_choices {
            self.head(vertex);
        }
        if let Some(unknown) = self.unknown_values().unknown_test(vertex) {
            return Err(unknown);
        }

        match self.vertices.error(vertex) {
            ErrId::NONE => Ok(self.view().is_concrete(value)
                || matches!(value.data, Data::Disj(_) | Data::Kind(Kind::TOP))),
            error if self.is_partial(vertex, error) => Ok(true),
            error => Err(error),
        }
    }

    /// Returns true if a reference finds a field that has no error.
    fn is_open_field(&mut self, x: XId, env: EnvId) -> bool {
        self.program.is_reference(x)
            && self
                .resolve(x, env)
                .is_ok_and(|field| !self.vertices.error(field).is_some())
    }

    /// Returns true if a clause has itself filled in what it found missing. Two forms are allowed:
    /// `a: int, if a == _|_ {a: 1}`, and `for k, v in defaults if s[k] == _|_ {s: (k): v}`.
    /// `writer` is the step of `v` that has just ended.
    pub(super) fn is_filled_in(&mut self, v: VId, writer: XId, promise: Promise) -> bool {
        let (Read::Open(x, env) | Read::Test(x, env)) = promise.read else {
            return false;
        };
        let Ok(field) = self.resolve(x, env) else {
            return false;
        };

        let is_own = |conjunct: &Conjunct| self.comes_from(conjunct, promise.clause);
        let mut conjuncts = self.conjuncts(field).iter();
        if matches!(promise.read, Read::Open(..)) {
            let has_rival = conjuncts
                .clone()
                .any(|conjunct| !is_own(conjunct) && self.comes_from(conjunct, writer));
            return !has_rival
                && (conjuncts.any(is_own) || v == field && !promise.clause.is_some());
        }

        promise.answer == Key::NONE.with(true)
            && matches!(self.program.expr(x), Expr::Index { .. })
            && conjuncts
                .filter(|conjunct| self.adds_field(conjunct))
                .all(is_own)
    }

    fn comes_from(&self, conjunct: &Conjunct, clause: XId) -> bool {
        self.frames
            .turns(conjunct.info.place)
            .any(|place| place.at == clause)
    }

    /// Returns false for a conjunct that only constrains its field.
    fn adds_field(&self, conjunct: &Conjunct) -> bool {
        let Item::Decl(d) = conjunct.item else {
            return true;
        };
        match self.program.decl(d) {
            Decl::Field { arc, .. } | Decl::Dynamic { arc, .. } => arc == ArcType::Member,
            _ => false,
        }
    }

    /// Refuses two clauses of which each fires only if the other does not. Either alone would be
    /// consistent, so the order of evaluation would decide. `field` is what the running clause
    /// tests.
    pub(super) fn check_rivals(&mut self, field: VId, x: XId) -> Result<(), ErrId> {
        let Some(running) = self
            .stack
            .running
            .last()
            .filter(|running| running.activity == Activity::Clause)
        else {
            return Ok(());
        };
        let body = running.step;
        let is_member = |conjunct: &&Conjunct| self.adds_field(conjunct);
        let is_rival = |promise: &&Promise| {
            let Read::Test(tested, _) = promise.read else {
                return false;
            };
            let mut declarations = self.conjuncts(field).iter().filter(is_member).peekable();
            promise.clause != body
                && promise.answer == Key::NONE.with(true)
                && declarations.peek().is_some()
                && declarations.all(|conjunct| self.comes_from(conjunct, promise.clause))
                && self.declares(body, tested)
        };
        let Some(rival) = running
            .promises
            .iter()
            .find(is_rival)
            .map(|promise| promise.clause)
        else {
            return Ok(());
        };

        // Between two optional fields the first clause has always won, and programs rely on that.
        if self
            .conjuncts(field)
            .iter()
            .any(|conjunct| !is_member(&conjunct))
        {
            self.learn(rival, body, self.reg.vertex);
        }
        Err(self.errf_at(
            Code::Cycle,
            self.program.pos(x),
            "cyclic reference to field {}",
            args![self.label(field)],
        ))
    }

    /// Returns true if a body spells out a field with the last label of a reference.
    fn declares(&self, body: XId, reference: XId) -> bool {
        let (Expr::Field { label: wanted, .. } | Expr::Selector { sel: wanted, .. }) =
            self.program.expr(reference)
        else {
            return false;
        };
        let Expr::Struct(literal) = self.program.expr(body) else {
            return false;
        };
        self.program
            .struct_decls(literal)
            .iter()
            .any(|d| match self.program.decl(*d) {
                Decl::Field { label, value, .. } => {
                    label == wanted || crate::syntax::deeper(|| self.declares(value, reference))
                }
                _ => false,
            })
    }
}
