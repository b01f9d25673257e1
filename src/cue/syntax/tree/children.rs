//! Lists the expressions inside an expression.

use super::{Clause, Expr, ExprId, Op, Tree};
use smallvec::SmallVec;

impl Tree {
    /// Returns the operands of `a | b | c`.
    pub(crate) fn alternatives(&self, x: ExprId) -> Vec<ExprId> {
        let mut found = Vec::new();
        let mut left = vec![x];
        while let Some(x) = left.pop() {
            match self.expr(x) {
                Expr::Binary(Op::Or, first, second, _) => left.extend([second, first]),
                _ => found.push(x),
            }
        }
        found
    }

    /// Returns an alternative without the `*` that makes it a default.
    pub(crate) fn without_marks(&self, mut x: ExprId) -> ExprId {
        while let Expr::Unary(Op::Multiply, marked) = self.expr(x) {
            x = marked;
        }
        x
    }

    /// Returns the operands of an expression. A struct has none, and the name in a selector is
    /// no operand.
    pub(crate) fn operands(&self, x: ExprId) -> SmallVec<ExprId, 4> {
        match self.expr(x) {
            Expr::Bad
            | Expr::Bottom
            | Expr::Ident(_)
            | Expr::Literal(..)
            | Expr::Struct { .. }
            | Expr::Ellipsis(None) => SmallVec::new(),
            Expr::Ellipsis(Some(x))
            | Expr::Unary(_, x)
            | Expr::Paren(x, _)
            | Expr::Selector(x, _)
            | Expr::Open(x, _)
            | Expr::Optional(x, _) => SmallVec::from([x]),
            Expr::Alias(alias) => SmallVec::from([alias.expr]),
            Expr::Binary(_, x, y, _) | Expr::Index(x, y, _) => SmallVec::from([x, y]),
            Expr::Interpolation(items) | Expr::List { items, .. } => self.list(items).into(),
            Expr::Slice { x, ends, .. } => {
                self.ends(ends).into_iter().flatten().chain([x]).collect()
            }
            Expr::Call { fun, args, .. } => self.args(args).iter().copied().chain([fun]).collect(),
            Expr::Comprehension {
                clauses,
                body,
                orelse,
            } => {
                let values = self
                    .clause_list(clauses)
                    .filter_map(|(_, clause)| match clause {
                        Clause::For { source: x, .. }
                        | Clause::If { cond: x, .. }
                        | Clause::Let { value: x, .. } => Some(x),
                        Clause::Try { binding, .. } => binding.map(|it| it.1),
                    });
                values
                    .chain([body])
                    .chain(self.else_part(orelse).map(|it| it.body))
                    .collect()
            }
        }
    }
}
