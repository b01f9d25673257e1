//! Says which trials `cue` takes for the same between two choices (rule 9). It goes on with the
//! first of them only, which can change the default.
//!
//! To see how it treats `A` and `B`, export `((A | *B) | 3) & (_ | 4)`. That has a default only if
//! they differ.

use crate::eval::Evaluator;
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::program::{Elem, Expr, Op, XId};
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Literal, VId};
use crate::eval::solve::meaning::Names;

impl Evaluator {
    /// Returns a key that such trials share.
    pub(super) fn likeness(&mut self, trial: VId) -> Key {
        let vertex = &self.vertices[self.vertices.shared(trial)];
        let unique = Key::NONE.with(trial.0);
        if vertex.may_change() {
            return unique;
        }

        // After the last choice, equal trials are merged already. All empty lists are alike too.
        if self.so_far(trial).open_choices == 0 {
            let is_empty_list = vertex.arcs.is_empty() && self.node(trial).is_list();
            return if is_empty_list { Key::NONE } else { unique };
        }

        let members = self.members_likeness(trial);
        self.key_with_literals(trial, Vec::new()).with(members)
    }

    /// Closedness does not count, nor which labels a pattern matches.
    fn members_likeness(&mut self, v: VId) -> Key {
        let mut parts = Vec::new();
        for field in self.vertices[v].arcs.clone() {
            let value = self.deeper(field, |ev| ev.field_likeness(field));
            parts.push(value.with(self.label(field).bits()));
        }

        for pattern in self.vertices[v].patterns().to_vec() {
            let constraint = self.vertices[pattern.constraint].conjuncts[0];
            let x = self.program.conjunct_expr(&constraint);
            let meaning = self.meaning_key(x, constraint.env, Names::ByTarget);
            parts.push(meaning.unwrap_or(self.key_of(&constraint)));
        }
        let mut literals = self.vertices[v].literals().iter();
        let has_tail = literals.any(|it| self.has_tail(it));

        self.spend(v, parts.len() as u64);
        Key::of_set(parts).with(has_tail)
    }

    /// Atoms, types and structs count by their value. All else counts by where it is written.
    fn field_likeness(&mut self, field: VId) -> Key {
        if self.arc_type(field) == ArcType::Optional || self.is_over() {
            return Key::NONE;
        }

        self.pull(field);
        self.take_new(field);
        let conjuncts = self.conjuncts(field).iter();
        let unevaluated = conjuncts.filter(|it| !self.is_plain(self.program.conjunct_expr(it)));
        let mut parts = Vec::from_iter(unevaluated.map(|it| self.key_of(it)));

        let so_far = self.so_far(field);
        parts.push(
            self.value_key(so_far.atom)
                .with(self.vertices[field].kind.0)
                .with(so_far.has_top),
        );
        if self.vertices[field].kind == Kind::STRUCT {
            parts.push(self.members_likeness(field));
        }
        Key::of_set(parts)
    }

    fn is_plain(&self, x: XId) -> bool {
        match self.program.expr(x) {
            Expr::Val(value) => value.is_atom() || matches!(value.data, Data::Kind(_)),
            Expr::Struct(literal) => !self.program.struct_lit(literal).embeds,
            Expr::Binary(Op::And, left, right) => {
                crate::syntax::deeper(|| self.is_plain(left) && self.is_plain(right))
            }
            _ => false,
        }
    }

    pub(super) fn has_tail(&self, literal: &Literal) -> bool {
        let Expr::List(elements) = self.program.expr(literal.x) else {
            return false;
        };
        let last = elements.range().last();
        last.is_some_and(|at| matches!(self.program.elems[at], Elem::Ellipsis(..)))
    }
}
