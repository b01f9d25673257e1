//! Lowers comprehensions. A clause that declares a name opens a scope, which lasts to the end of
//! the body.

use super::Lowerer;
use super::scope::{Frame, Step, Target};
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{CId, Clause, Comprehension, Run, XId};
use crate::syntax::tree::{self, ExprId, Ident};

impl Lowerer<'_> {
    pub(super) fn comprehension(&mut self, x: ExprId, is_in_list: bool) -> Option<CId> {
        let tree::Expr::Comprehension {
            clauses,
            body,
            orelse,
        } = self.tree.expr(x)
        else {
            return None;
        };
        let written = Vec::from_iter(self.tree.clause_list(clauses).map(|(_, it)| it));
        let outer_scopes = self.stack.len();

        let mut lowered = Vec::new();
        for (index, clause) in written.iter().enumerate() {
            if let Some(problem) = self.misuse(clause, index + 1 == written.len()) {
                self.fail(clause.pos(), problem, Vec::new());
                self.stack.truncate(outer_scopes);
                return None;
            }
            lowered.push(self.clause(*clause, is_in_list));
        }

        let body = match written.last() {
            Some(tree::Clause::Try { binding: None, .. }) => self.attempt(body),
            _ => self.expr(body),
        };
        self.stack.truncate(outer_scopes);
        let orelse = self
            .tree
            .else_part(orelse)
            .map_or(XId::NONE, |it| self.expr(it.body));

        let program = &mut self.e.program;
        program.comprehensions.push(Comprehension {
            clauses: Run {
                start: program.clauses.len() as u32,
                len: lowered.len() as u32,
            },
            body,
            orelse,
            pos: self.tree.pos(x),
            node: (self.index, x),
        });
        program.clauses.extend(lowered);
        Some(CId(program.comprehensions.len() as u32 - 1))
    }

    fn misuse(&self, clause: &tree::Clause, is_last: bool) -> Option<&'static str> {
        match clause {
            tree::Clause::Try { .. } if !self.tree.experiments.try_ => {
                Some("try clause requires the try experiment (language version v0.16.0 or later)")
            }
            tree::Clause::Try { binding: None, .. } if !is_last => {
                Some("struct-form try clause must be the last clause in a comprehension")
            }
            _ => None,
        }
    }

    fn clause(&mut self, clause: tree::Clause, is_in_list: bool) -> Clause {
        match clause {
            tree::Clause::If { pos, cond } => Clause::If {
                cond: self.expr(cond),
                pos,
            },
            tree::Clause::Try { pos, binding: None } => Clause::Try {
                label: Label::NONE,
                value: XId::NONE,
                pos,
            },
            tree::Clause::For {
                pos,
                key,
                value,
                source,
                ..
            } => {
                let source = self.expr(source);

                // In a list each round has a struct of its own, so no `let` is shared.
                let value = self.open_scope("for[]", value, !is_in_list);

                // If the key and the value have the same name, that name refers to the value.
                let key = key
                    .map(|key| self.variable(key))
                    .filter(|key| *key != value)
                    .unwrap_or(Label::NONE);
                Clause::For {
                    key,
                    value,
                    source,
                    pos,
                }
            }
            tree::Clause::Let { pos, name, value } => {
                let (label, value) = self.define("let[]", name, |it| it.expr(value));
                Clause::Let { label, value, pos }
            }
            tree::Clause::Try {
                pos,
                binding: Some((name, value)),
            } => {
                let (label, value) = self.define("try[]", name, |it| it.attempt(value));
                Clause::Try { label, value, pos }
            }
        }
    }

    /// Lowers an expression in which a reference may end in `?`.
    fn attempt(&mut self, x: ExprId) -> XId {
        self.in_try += 1;
        let lowered = self.expr(x);
        self.in_try -= 1;
        lowered
    }

    /// Lowers the value of a name. The name differs between rounds if its value does.
    fn define(
        &mut self,
        step: &'static str,
        name: Ident,
        lower: impl FnOnce(&mut Self) -> XId,
    ) -> (Label, XId) {
        let used_before = std::mem::take(&mut self.uses_loop);
        let value = lower(self);
        let label = self.open_scope(step, name, self.uses_loop);
        self.uses_loop |= used_before;
        (label, value)
    }

    /// Opens the scope of a variable. The path of an error has `step` for it.
    fn open_scope(&mut self, step: &'static str, variable: Ident, is_loop: bool) -> Label {
        self.stack.push(Frame {
            label: Some(Step::Words(step)),
            is_loop,
            ..Frame::new(1)
        });
        self.variable(variable)
    }

    fn variable(&mut self, ident: Ident) -> Label {
        if self.is_blank(ident.name) {
            return Label::NONE;
        }
        self.bind(ident.name, Target::Variable);
        label::identifier(&mut self.e.names, ident.name, &self.around.id)
    }
}
