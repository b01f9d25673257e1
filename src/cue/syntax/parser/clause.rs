//! Parses comprehensions.

use super::{Parser, Result};
use crate::syntax::source::Pos;
use crate::syntax::token::Tok;
use crate::syntax::tree::{Clause, ClauseId, Else, ElseKind, Expr, ExprId, Ident, NodeId, Side};
use std::num::NonZeroU32;

impl Parser<'_> {
    pub(super) fn is_at_comprehension(&self) -> bool {
        self.is_at(Tok::Try) || matches!(self.token.tok, Tok::For | Tok::If) && self.is_at_keyword()
    }

    pub(super) fn comprehension(&mut self) -> Result<ExprId> {
        let pos = self.pos();
        let mut ids = Vec::new();
        while matches!(self.token.tok, Tok::For | Tok::If | Tok::Try | Tok::Let) {
            let id = self.with_comments(Self::clause, |_, id| NodeId::Clause(id))?;
            ids.push(id);
            self.take(Tok::Comma);
            self.give_comments(NodeId::Clause(id), Side::After);
        }

        let body = self.with_comments(|it| it.nested(Self::structure), |_, x| NodeId::Expr(x))?;
        let is_condition =
            ids.len() == 1 && !matches!(self.tree.clause(ids[0]), Clause::For { .. });
        let orelse = self.alternative(is_condition)?;
        let clauses = self.tree.push_clauses(&ids);
        Ok(self.tree.push_expr(
            Expr::Comprehension {
                clauses,
                body,
                orelse,
            },
            pos,
        ))
    }

    fn clause(&mut self) -> Result<ClauseId> {
        let keyword = self.token.tok;
        let pos = self.advance();
        let clause = match keyword {
            Tok::For => self.for_clause(pos)?,
            Tok::If => Clause::If {
                pos,
                cond: self.expression()?,
            },
            Tok::Let => self
                .binding()
                .map(|(name, _, value)| Clause::Let { pos, name, value })?,
            _ if !self.is_at(Tok::Ident) => Clause::Try { pos, binding: None },
            _ => self.binding().map(|(name, _, value)| Clause::Try {
                pos,
                binding: Some((name, value)),
            })?,
        };

        self.tree.clauses.push(clause);
        Ok(ClauseId(self.tree.clauses.len() as u32 - 1))
    }

    fn for_clause(&mut self, pos: Pos) -> Result<Clause> {
        let mut key = None;
        let mut value = self.new_name("'IDENT'")?;
        if self.take(Tok::Comma).is_some() {
            key = Some(value);
            value = self.new_name("'IDENT'")?;
        }
        let in_pos = self.expect(Tok::In)?;

        let between = std::mem::take(&mut self.comments);
        let source = self.expression()?;

        // The clause gets the next ID.
        let id = ClauseId(self.tree.clauses.len() as u32);
        self.attach(NodeId::Clause(id), Side::Inside, between);
        Ok(Clause::For {
            pos,
            key,
            value,
            in_pos,
            source,
        })
    }

    /// Reads `name = value`.
    pub(super) fn binding(&mut self) -> Result<(Ident, Pos, ExprId)> {
        Ok((
            self.new_name("'IDENT'")?,
            self.expect(Tok::Bind)?,
            self.expression()?,
        ))
    }

    /// Reads the `else` of a single condition, or the `otherwise` of any other comprehension.
    fn alternative(&mut self, is_condition: bool) -> Result<Option<NonZeroU32>> {
        let kind = match self.token.tok {
            Tok::Else => ElseKind::Else,
            Tok::Otherwise => ElseKind::Otherwise,
            Tok::Fallback => ElseKind::Fallback,
            _ => return Ok(None),
        };

        let word = self.word();
        let pos = self.advance();
        if !self.tree.experiments.try_ {
            self.report(pos, format!("{word} requires @experiment(try)"));
        } else if is_condition && kind != ElseKind::Else {
            self.report(pos, "use 'else' with single 'if' or 'try' clause");
        } else if !is_condition && kind == ElseKind::Else {
            self.report(
                pos,
                "use 'otherwise' for comprehensions with multiple clauses or 'for' clauses",
            );
        }

        let body = self.nested(Self::structure)?;
        self.tree.elses.push(Else { kind, pos, body });
        Ok(NonZeroU32::new(self.tree.elses.len() as u32))
    }
}
