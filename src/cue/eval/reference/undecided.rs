//! Records the parts of a value that could not be evaluated yet, and finds what they may add.

use super::Tracer;
use super::guard::Guards;
use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Clause, Decl, Expr, Op, XId};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::syntax::source::Pos;

pub use crate::eval::model::notes::{Part, Undecided};

impl Evaluator {
    /// Returns the undecided parts of a vertex, in the order of evaluation. They are only recorded
    /// if [`Evaluator::partial`] is set.
    pub fn undecided(&self, v: VId) -> &[Undecided] {
        if self.partial {
            self.node(self.deref(v)).undecided()
        } else {
            &[]
        }
    }

    /// Returns the position of an undecided part.
    pub fn undecided_pos(&self, undecided: &Undecided) -> Pos {
        match undecided.part {
            Part::Comprehension(c) | Part::Elements(c) => self.program.comprehension(c).pos,
            Part::Label(d) => self.program.decl_pos(d),
            Part::Value(x) => self.program.pos(x),
        }
    }

    /// Returns the paths below the vertex that an undecided part may add. An empty path means any.
    pub fn undecided_fields(&self, undecided: &Undecided) -> Vec<Vec<Label>> {
        let Part::Comprehension(c) = undecided.part else {
            return vec![Vec::new()];
        };
        let comp = self.program.comprehension(c);
        let mut found = Vec::new();
        let mut stack = vec![(Vec::new(), comp.orelse), (Vec::new(), comp.body)];
        while let Some((path, x)) = stack.pop() {
            if !x.is_some() {
                continue;
            }
            let Expr::Struct(s) = self.program.expr(x) else {
                found.push(path);
                continue;
            };
            let before = (found.len(), stack.len());
            for d in self.program.struct_decls(s).iter().rev() {
                match self.program.decl(*d) {
                    Decl::Field { label, value, .. } => {
                        if label.is_regular() {
                            let mut below = path.clone();
                            below.push(label);
                            stack.push((below, value));
                        }
                    }
                    Decl::Comprehension(c) => {
                        let comp = self.program.comprehension(c);
                        stack.push((path.clone(), comp.orelse));
                        stack.push((path.clone(), comp.body));
                    }
                    Decl::Embed(x) => stack.push((path.clone(), x)),
                    Decl::Dynamic { .. } | Decl::Pattern { .. } => found.push(path.clone()),
                    Decl::Let { .. } | Decl::Ellipsis => {}
                }
            }
            if before == (found.len(), stack.len()) && !path.is_empty() {
                found.push(path);
            }
        }
        found
    }

    /// Evaluates each operand of an interpolation or a calculation alone, and returns their errors.
    /// Normal evaluation stops at the first incomplete operand, and misses mistakes in the others.
    pub fn part_errors(&mut self, v: VId) -> Vec<ErrId> {
        let conjuncts = self.node(v).conjuncts().to_vec();
        let whole = conjuncts
            .iter()
            .map(|c| (self.program.conjunct_expr(c), c.env));
        let mut stack: Vec<(XId, EnvId)> = whole.filter(|(x, _)| x.is_some()).collect();
        let mut errors = Vec::new();
        while let Some((x, env)) = stack.pop() {
            match self.program.expr(x) {
                Expr::Interpolation(_, run) => {
                    let parts = self.program.arg_list(run).iter().rev();
                    stack.extend(parts.map(|part| (*part, env)));
                }
                Expr::Binary(Op::And | Op::Or | Op::LogicAnd | Op::LogicOr, ..) => {}
                Expr::Binary(_, a, b) => stack.extend([(b, env), (a, env)]),
                _ if self.program.is_reference(x) => errors.extend(self.evaluate(x, env).err()),
                _ => {}
            }
        }
        errors
    }

    /// Evaluates the body of an undecided condition alone, to find mistakes that do not depend on
    /// the condition. Nested conditions stay undecided, so that a recursive definition ends.
    /// Returns `None` if the condition may guard the body against errors, or if the body needs a
    /// loop variable.
    pub fn try_body(&mut self, undecided: &Undecided) -> Option<VId> {
        let Part::Comprehension(c) = undecided.part else {
            return None;
        };
        let comp = self.program.comprehension(c);
        for clause in self.program.clause_list(comp.clauses).to_vec() {
            let Clause::If { cond, .. } = clause else {
                return None;
            };
            if !self.tracer().may_hold(cond, undecided.env) {
                return None;
            }
        }
        let body = self.new_root([Conjunct::new(comp.body, undecided.env)]);
        // Messages use the path that the body would have.
        let owner = self.view().frame(undecided.env).vertex;
        self.vertices[body].parent = owner;
        if self.expects_answers() {
            self.unknown_values().note_copy(body, owner);
        }
        self.finalize(body);
        Some(body)
    }

    /// Returns true if a comprehension is written in the body of another.
    pub fn is_inside(&self, guards: &Guards, inner: &Undecided, outer: &Undecided) -> bool {
        let (Part::Comprehension(inner), Part::Comprehension(outer)) = (inner.part, outer.part)
        else {
            return false;
        };
        guards
            .of_comprehension(inner)
            .is_some_and(|guard| guard.comprehension == outer)
    }

    /// Returns the label of the missing field, if that is what the error is about.
    pub fn absent_field(&self, e: ErrId) -> Option<Label> {
        let messages = self.errors[e].messages.iter();
        messages
            .map(|m| &self.errors[*m])
            .filter(|message| message.template.starts_with("undefined field"))
            .find_map(|message| match message.args[..] {
                [Arg::Label(label)] => Some(label),
                _ => None,
            })
    }
}

impl Tracer<'_> {
    /// Returns true if no part of a condition is certainly false or tests whether a field exists.
    fn may_hold(&mut self, cond: XId, env: EnvId) -> bool {
        match self.ev.program.expr(cond) {
            Expr::Binary(Op::LogicAnd, a, b) => self.may_hold(a, env) && self.may_hold(b, env),
            _ => {
                let value = self.ev.evaluate(cond, env).ok();
                let no = value.is_some_and(|v| v.data == Data::Bool(false));
                !no && !self.has_test(cond)
            }
        }
    }

    /// Returns true if a condition contains a comparison with `_|_`.
    fn has_test(&self, x: XId) -> bool {
        match self.ev.program.expr(x) {
            Expr::Binary(Op::Equal | Op::NotEqual, a, b) => {
                self.ev.view().is_literal_bottom(a) || self.ev.view().is_literal_bottom(b)
            }
            Expr::Binary(_, a, b) => self.has_test(a) || self.has_test(b),
            Expr::Unary(_, y) => self.has_test(y),
            _ => false,
        }
    }
}
