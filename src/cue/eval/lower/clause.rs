//! Lowers comprehensions. A clause that declares a name is a step in the path of an error.

use super::{LET, LOOP, Lowerer, Step};
use crate::eval::model::label::Label;
use crate::eval::model::program::{CId, Clause, Comprehension, Run, XId};
use crate::syntax::tree::{self, ExprId, Ident};

impl Lowerer<'_> {
    pub(super) fn comprehension(&mut self, x: ExprId) -> Option<CId> {
        let tree::Expr::Comprehension {
            clauses,
            body,
            orelse,
        } = self.tree.expr(x)
        else {
            return None;
        };
        let written = Vec::from_iter(self.tree.clause_list(clauses).map(|(_, it)| it));
        let outer_steps = self.steps.len();

        let mut lowered = Vec::new();
        for (index, clause) in written.iter().enumerate() {
            if let Some(problem) = self.misuse(clause, index + 1 == written.len()) {
                self.fail(clause.pos(), problem, Vec::new());
                self.steps.truncate(outer_steps);
                return None;
            }
            lowered.push(self.clause(*clause));
        }

        let body = self.expr(body);
        self.steps.truncate(outer_steps);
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

    fn clause(&mut self, clause: tree::Clause) -> Clause {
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

                let value = self.variable(LOOP, value);

                // If the key and the value have the same name, that name refers to the value.
                let key = key
                    .map(|key| self.label_of(key.name))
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
                let value = self.expr(value);
                let label = self.variable(LET, name);
                Clause::Let { label, value, pos }
            }
            tree::Clause::Try {
                pos,
                binding: Some((name, value)),
            } => {
                let value = self.expr(value);
                let label = self.variable(Step::Words("try[]"), name);
                Clause::Try { label, value, pos }
            }
        }
    }

    fn variable(&mut self, step: Step, ident: Ident) -> Label {
        self.steps.push(step);
        self.label_of(ident.name)
    }
}
