//! Parses expressions.

use super::{Parser, Result};
use crate::syntax::source::Pos;
use crate::syntax::token::Tok;
use crate::syntax::tree::{Alias, Expr, ExprId, ListCommas, LitKind, NodeId, Op, Side};
use smallvec::SmallVec;

type Items = SmallVec<ExprId, 8>;

impl Parser<'_> {
    /// Reads an expression that may begin with `X=`.
    pub(super) fn aliased(&mut self) -> Result<ExprId> {
        let first = self.expression()?;
        let (Tok::Bind, Expr::Ident(name)) = (self.token.tok, self.tree.expr(first)) else {
            return Ok(first);
        };

        let equal = self.advance();
        if self.tree.experiments.aliasv2 {
            self.report(
                equal,
                "old-style alias syntax (=) is not allowed with @experiment(aliasv2); \
                 use postfix syntax (~X or ~(K,V))",
            );
        }

        let expr = self.expression()?;
        self.tree.exprs[first.0 as usize] = Expr::Alias(Alias { name, equal, expr });
        Ok(first)
    }

    pub(super) fn expression(&mut self) -> Result<ExprId> {
        self.tighter_than(0)
    }

    /// Reads operands, and the operators between them whose precedence is above a limit.
    fn tighter_than(&mut self, limit: u8) -> Result<ExprId> {
        let mut left = self.term()?;
        while let Some(op) = operator(self.token.tok).filter(|it| it.precedence() > limit) {
            let pos = self.advance();
            let right = self.tighter_than(op.precedence())?;
            left = self
                .tree
                .push_expr(Expr::Binary(op, left, right, pos), self.tree.pos(left));
        }
        Ok(left)
    }

    /// Reads an operand with its prefixes and suffixes.
    fn term(&mut self) -> Result<ExprId> {
        let mut term = self.with_comments(Self::operand, |_, x| NodeId::Expr(x))?;
        while let Some(longer) = self.suffix(term)? {
            term = longer;
        }
        Ok(term)
    }

    fn operand(&mut self) -> Result<ExprId> {
        Ok(match self.token.tok {
            Tok::Ident => self.reference(),
            Tok::Str => self.string(),
            Tok::Int => self.literal(LitKind::Int),
            Tok::Float => self.literal(LitKind::Float),
            Tok::Null => self.literal(LitKind::Null),
            Tok::True => self.literal(LitKind::True),
            Tok::False => self.literal(LitKind::False),
            Tok::Bottom => self.leaf(Expr::Bottom),
            Tok::LBrace => self.nested(Self::structure)?,
            Tok::LBrack => self.nested(Self::list)?,
            Tok::LParen => self.nested(Self::parentheses)?,
            Tok::StrHead => self.nested(Self::interpolation)?,
            tok if tok.keyword().is_some() => self.reference(),
            _ => self.nested(Self::prefixed)?,
        })
    }

    fn prefixed(&mut self) -> Result<ExprId> {
        match operator(self.token.tok) {
            None | Some(Op::Or | Op::And | Op::LogicOr | Op::LogicAnd | Op::Divide) => {
                self.expected("operand")
            }
            Some(Op::Equal) if !self.tree.experiments.structcmp => self.expected("operand"),
            Some(op) => {
                let pos = self.advance();
                let operand = self.term()?;
                Ok(self.tree.push_expr(Expr::Unary(op, operand), pos))
            }
        }
    }

    fn leaf(&mut self, expr: Expr) -> ExprId {
        let pos = self.advance();
        self.tree.push_expr(expr, pos)
    }

    fn reference(&mut self) -> ExprId {
        let ident = self.any_name();
        self.tree.push_expr(Expr::Ident(ident.name), ident.pos)
    }

    fn literal(&mut self, kind: LitKind) -> ExprId {
        let text = self.token_text();
        self.leaf(Expr::Literal(kind, text))
    }

    fn string(&mut self) -> ExprId {
        let is_bytes = self.word().trim_start_matches('#').starts_with('\'');
        self.literal(if is_bytes {
            LitKind::Bytes
        } else {
            LitKind::String
        })
    }

    fn interpolation(&mut self) -> Result<ExprId> {
        let pos = self.pos();
        let mut parts = Items::new();
        while !self.is_at(Tok::StrTail) {
            parts.push(self.literal(LitKind::Piece));
            let inner = self.expression()?;
            parts.push(inner);

            self.skip_line_end();
            self.give_comments(NodeId::Expr(inner), Side::After);
            if !matches!(self.token.tok, Tok::StrMiddle | Tok::StrTail) {
                return self.expected("')' for string interpolation");
            }
        }
        parts.push(self.literal(LitKind::Piece));

        let parts = self.store(&parts);
        Ok(self.tree.push_expr(Expr::Interpolation(parts), pos))
    }

    fn parentheses(&mut self) -> Result<ExprId> {
        let pos = self.advance();
        let inner = self.expression()?;
        let close = self.expect(Tok::RParen)?;
        Ok(self.tree.push_expr(Expr::Paren(inner, close), pos))
    }

    fn list(&mut self) -> Result<ExprId> {
        let pos = self.advance();
        let mut items = Items::new();
        let mut commas = ListCommas::All;

        while !self.is_at(Tok::RBrack) && !self.is_at(Tok::Eof) {
            let is_tail = self.is_at(Tok::Ellipsis);
            let item = self.with_comments(Self::element, |_, x| NodeId::Expr(x))?;
            items.push(item);

            let has_comma = self.is_at(Tok::Comma) && !self.is_at_line_end();
            self.end_item(NodeId::Expr(item), Tok::RBrack, "list literal")?;

            if !has_comma && (items.len() == 1 || !self.is_at(Tok::RBrack)) {
                commas = ListCommas::Newlines;
            }
            let needs_comma =
                self.tree.minor < 17 && !matches!(self.tree.expr(item), Expr::Comprehension { .. });
            if needs_comma && !has_comma && !self.is_at(Tok::RBrack) {
                self.report(self.pos(), "missing ',' before newline in list literal");
            }
            if is_tail {
                break;
            }
        }

        let items = self.store(&items);
        self.close(Tok::RBrack, pos, |rbrack| Expr::List {
            items,
            commas,
            rbrack,
        })
    }

    fn element(&mut self) -> Result<ExprId> {
        if self.is_at_comprehension() {
            return self.comprehension();
        }
        let Some(pos) = self.take(Tok::Ellipsis) else {
            return self.aliased();
        };

        let has_type = !self.is_at(Tok::Comma) && !self.is_at(Tok::RBrack);
        let kind = has_type.then(|| self.expression()).transpose()?;
        Ok(self.tree.push_expr(Expr::Ellipsis(kind), pos))
    }

    /// Reads a closing bracket, and adds the node that ends with it.
    pub(super) fn close(
        &mut self,
        bracket: Tok,
        start: Pos,
        build: impl FnOnce(Pos) -> Expr,
    ) -> Result<ExprId> {
        let inside = std::mem::take(&mut self.comments);
        let end = self.expect(bracket)?;
        let x = self.tree.push_expr(build(end), start);
        self.attach(NodeId::Expr(x), Side::Inside, inside);
        Ok(x)
    }

    /// Reads a selector, an index, arguments or a postfix operator, if any follows an operand.
    fn suffix(&mut self, x: ExprId) -> Result<Option<ExprId>> {
        let longer = match self.token.tok {
            Tok::LParen => return self.nested(|it| it.call(x)).map(Some),
            Tok::LBrack => self.nested(|it| it.index(x))?,
            Tok::Period => {
                self.advance();
                Expr::Selector(
                    x,
                    self.with_comments(Self::selector, |_, x| NodeId::Expr(x))?,
                )
            }
            Tok::Ellipsis if self.tree.experiments.explicitopen => Expr::Open(x, self.advance()),
            Tok::Ellipsis => {
                return self.stop("postfix ... operator requires @experiment(explicitopen)");
            }
            Tok::Option if self.is_optional_reference(x) => Expr::Optional(x, self.advance()),
            _ => return Ok(None),
        };
        Ok(Some(self.tree.push_expr(longer, self.tree.pos(x))))
    }

    /// Returns true if the `?` after an operand does not mark an optional field.
    fn is_optional_reference(&self, x: ExprId) -> bool {
        matches!(
            self.tree.expr(x),
            Expr::Ident(_) | Expr::Selector(..) | Expr::Index(..)
        ) && self.lexer.upcoming().next() != Some(Tok::Colon)
    }

    fn selector(&mut self) -> Result<ExprId> {
        match self.token.tok {
            Tok::Str if self.word().starts_with('"') && !self.word().starts_with("\"\"") => {
                Ok(self.string())
            }
            tok if tok == Tok::Ident || tok.keyword().is_some() => Ok(self.reference()),
            _ => self.expected("selector"),
        }
    }

    /// Reads `[index]` or `[from:to]`.
    fn index(&mut self, x: ExprId) -> Result<Expr> {
        self.advance();
        let from = (!self.is_at(Tok::Colon))
            .then(|| self.expression())
            .transpose()?;
        if let (Some(index), None) = (from, self.take(Tok::Colon)) {
            return Ok(Expr::Index(x, index, self.end_index()?));
        }

        let to = (!self.is_at(Tok::RBrack))
            .then(|| self.expression())
            .transpose()?;
        Ok(Expr::Slice {
            x,
            ends: self.tree.push_ends([from, to]),
            rbrack: self.end_index()?,
        })
    }

    fn end_index(&mut self) -> Result<Pos> {
        self.take(Tok::Comma);
        self.expect(Tok::RBrack)
    }

    fn call(&mut self, fun: ExprId) -> Result<ExprId> {
        self.advance();
        let mut args = Items::new();
        while !self.is_at(Tok::RParen) && !self.is_at(Tok::Eof) {
            let arg = self.expression()?;
            args.push(arg);
            self.end_item(NodeId::Expr(arg), Tok::RParen, "argument list")?;
        }

        let args = self.tree.push_args(&args);
        self.close(Tok::RParen, self.tree.pos(fun), |rparen| Expr::Call {
            fun,
            args,
            rparen,
        })
    }
}

fn operator(tok: Tok) -> Option<Op> {
    Some(match tok {
        Tok::Or => Op::Or,
        Tok::And => Op::And,
        Tok::LogicOr => Op::LogicOr,
        Tok::LogicAnd => Op::LogicAnd,
        Tok::Equal => Op::Equal,
        Tok::NotEqual => Op::NotEqual,
        Tok::Less => Op::Less,
        Tok::LessEqual => Op::LessEqual,
        Tok::Greater => Op::Greater,
        Tok::GreaterEqual => Op::GreaterEqual,
        Tok::Match => Op::Match,
        Tok::NotMatch => Op::NotMatch,
        Tok::Add => Op::Add,
        Tok::Sub => Op::Subtract,
        Tok::Mul => Op::Multiply,
        Tok::Div => Op::Divide,
        Tok::Not => Op::Not,
        _ => return None,
    })
}
