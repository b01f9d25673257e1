//! Writes comprehensions.

use super::Formatter;
use super::writer::Gap;
use crate::syntax::tree::{Clause, ClauseId, Clauses, Else, ElseKind, ExprId, NodeId, Side};

impl Formatter<'_> {
    pub(super) fn comprehension(&mut self, clauses: Clauses, body: ExprId, orelse: Option<Else>) {
        for (index, (id, clause)) in self.tree.clause_list(clauses).enumerate() {
            if index > 0 {
                self.keep_break(clause.pos());
            }
            self.item(|it| it.commented(NodeId::Clause(id), |it| it.clause(id, clause)));
            self.out.need(Gap::Space);
        }
        self.value(body);

        if let Some(orelse) = orelse {
            self.out.spaced(match orelse.kind {
                ElseKind::Else => "else",
                ElseKind::Otherwise | ElseKind::Fallback => "otherwise",
            });
            self.value(orelse.body);
        }
    }

    fn clause(&mut self, id: ClauseId, clause: Clause) {
        let operand = match clause {
            Clause::Try { binding: None, .. } => return self.out.spaced("try"),
            Clause::Try {
                binding: Some((name, value)),
                ..
            } => {
                self.binding_start("try", name);
                value
            }
            Clause::Let { name, value, .. } => {
                self.binding_start("let", name);
                value
            }
            Clause::If { cond, .. } => {
                self.out.token("if");
                cond
            }
            Clause::For {
                key, value, source, ..
            } => {
                self.out.token("for");
                if let Some(key) = key {
                    self.out.need(Gap::Space);
                    self.name(key);
                    self.out.token(",");
                }
                self.keep_break(value.pos);
                self.indented(|it| {
                    it.comments_at(NodeId::Clause(id), Side::Inside);
                    it.out.spaced(it.names.get(value.name));
                });
                self.out.token("in");
                source
            }
        };

        self.out.need(Gap::Space);
        self.keep_break(self.tree.pos(operand));

        self.indented(|it| it.value(operand));
    }
}
