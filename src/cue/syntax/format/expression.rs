//! Writes expressions.

use super::Formatter;
use super::writer::{Gap, begins_line};
use crate::syntax::source::{Pos, Rel};
use crate::syntax::tree::{Expr, ExprId, ListCommas, LitKind, NodeId, Op, Side};

/// The precedences above those of all binary operators.
const PREFIX: u8 = 8;
const SUFFIX: u8 = 9;

/// The number of reasons to write arithmetic without spaces. Parentheses take one away.
pub(super) type Tightness = usize;

impl Formatter<'_> {
    pub(super) fn value(&mut self, x: ExprId) {
        self.expression(x, 0);
    }

    /// Keeps a line break that the source has before a token.
    pub(super) fn keep_break(&mut self, pos: Pos) {
        if begins_line(pos) {
            self.keep_gap(pos);
        }
    }

    /// Keeps a space too.
    pub(super) fn keep_gap(&mut self, pos: Pos) {
        if !(self.is_one_line && begins_line(pos)) {
            self.out.keep(Gap::before(pos).unwrap_or_default());
        }
    }

    pub(super) fn expression(&mut self, x: ExprId, tight: Tightness) {
        self.commented(NodeId::Expr(x), |it| it.bare(x, tight));
    }

    /// Writes an expression after the gap that the source has before it.
    fn after_gap(&mut self, x: ExprId, tight: Tightness) {
        self.keep_gap(self.tree.pos(x));
        self.expression(x, tight);
    }

    fn bare(&mut self, x: ExprId, tight: Tightness) {
        match self.tree.expr(x) {
            Expr::Bad | Expr::Bottom => self.out.token("_|_"),
            Expr::Ident(name) => self.out.token(self.names.get(name)),
            Expr::Literal(kind, text) => self.literal(kind, self.tree.text(text)),
            Expr::Interpolation(parts) => self.interpolation(self.tree.list(parts), tight),
            Expr::Struct { decls, rbrace, .. } => self.structure(x, decls, rbrace),
            Expr::List {
                items,
                commas,
                rbrack,
            } => self.list(x, self.tree.list(items), commas, rbrack),
            Expr::Comprehension {
                clauses,
                body,
                orelse,
            } => self.comprehension(clauses, body, self.tree.else_part(orelse)),
            Expr::Binary(op, left, right, _) => self.binary(op, left, right, tight),
            Expr::Call { fun, args, rparen } => {
                self.call(x, fun, self.tree.args(args), rparen, tight)
            }
            Expr::Index(list, index, end) => self.index(list, &[Some(index)], end, tight),
            Expr::Slice { x, ends, rbrack } => self.index(x, &self.tree.ends(ends), rbrack, tight),
            Expr::Open(operand, _) => self.suffixed(operand, "...", tight),
            Expr::Optional(operand, _) => self.suffixed(operand, "?", tight),
            Expr::Selector(operand, name) => {
                self.suffixed(operand, ".", tight);
                self.keep_break(self.tree.pos(name));
                self.value(name);
            }
            Expr::Unary(op, operand) => {
                self.out.token(op.as_str());
                self.operand(operand, PREFIX, tight);
            }
            Expr::Paren(inner, _) if matches!(self.tree.expr(inner), Expr::Paren(..)) => {
                self.expression(inner, tight)
            }
            Expr::Paren(inner, end) => {
                self.out.token("(");
                self.after_gap(inner, tight.saturating_sub(1));
                self.keep_gap(end);
                self.out.token(")");
            }
            Expr::Alias(alias) => {
                self.out.token(self.names.get(alias.name));
                self.keep_gap(alias.equal);
                self.out.token("=");
                self.after_gap(alias.expr, 0);
            }
            Expr::Ellipsis(kind) => {
                self.out.token("...");
                if let Some(kind) = kind {
                    self.after_gap(kind, 0);
                }
            }
        }
    }

    fn precedence(&self, x: ExprId) -> u8 {
        match self.tree.expr(x) {
            Expr::Binary(op, ..) => op.precedence(),
            Expr::Unary(..) => PREFIX,
            _ => SUFFIX,
        }
    }

    /// Writes an operand, with the parentheses that a generated tree may lack.
    fn operand(&mut self, x: ExprId, least: u8, tight: Tightness) {
        if self.precedence(x) >= least {
            return self.expression(x, tight);
        }
        self.out.token("(");
        self.expression(x, tight.saturating_sub(1));
        self.out.token(")");
    }

    fn suffixed(&mut self, x: ExprId, suffix: &str, tight: Tightness) {
        self.operand(x, SUFFIX, tight);
        if suffix == "." && matches!(self.tree.expr(x), Expr::Literal(LitKind::Int, _)) {
            self.out.need(Gap::Space);
        }
        self.out.token(suffix);
    }

    fn binary(&mut self, op: Op, left: ExprId, right: ExprId, tight: Tightness) {
        let precedence = op.precedence();
        let is_chain = self.precedence(left) == precedence;
        self.operand(left, precedence, tight + usize::from(!is_chain));

        if tight == 0 || precedence < Op::Add.precedence() {
            self.out.spaced(op.as_str());
        } else {
            self.out.token(op.as_str());
        }

        self.keep_break(self.tree.pos(right));
        self.out.end_section();
        self.operand(right, precedence + 1, tight + 1);
    }

    /// Writes an index, or the two ends of a slice.
    fn index(&mut self, list: ExprId, ends: &[Option<ExprId>], close: Pos, tight: Tightness) {
        self.operand(list, SUFFIX, 0);
        self.open_suffix(list, "[");

        let has_operator = ends
            .iter()
            .flatten()
            .any(|it| self.precedence(*it) < PREFIX);
        let is_wide = tight == 0 && has_operator && !ends.contains(&None);
        for (index, end) in ends.iter().enumerate() {
            match index {
                0 => {}
                _ if is_wide => self.out.spaced(":"),
                _ => self.out.token(":"),
            }
            if let Some(end) = end {
                self.after_gap(*end, tight + 1);
            }
        }
        self.keep_gap(close);
        self.out.token("]");
    }

    /// Writes the bracket after an operand. The tree has no position for that bracket, so the
    /// source is asked for a space before it.
    fn open_suffix(&mut self, operand: ExprId, bracket: &str) {
        let end = self.end_of(operand).place().checked_sub(self.tree.base);
        let rest = end
            .and_then(|it| self.tree.source.get(it as usize..))
            .unwrap_or_default();
        if !rest.starts_with(bracket) && rest.trim_start().starts_with(bracket) {
            self.out.need(Gap::Space);
        }
        self.out.token(bracket);
    }

    fn end_of(&self, x: ExprId) -> Pos {
        match self.tree.expr(x) {
            Expr::Ident(name) => self.tree.pos(x).plus(self.names.get(name).len()),
            Expr::Literal(_, text) => self.tree.pos(x).plus(text.len as usize),
            Expr::Selector(_, name) => self.end_of(name),
            Expr::Interpolation(parts) => self
                .tree
                .list(parts)
                .last()
                .map_or(Pos::NONE, |it| self.end_of(*it)),
            Expr::Paren(_, end)
            | Expr::Index(.., end)
            | Expr::Slice { rbrack: end, .. }
            | Expr::List { rbrack: end, .. }
            | Expr::Struct { rbrace: end, .. }
            | Expr::Call { rparen: end, .. } => end.plus(1),
            _ => Pos::NONE,
        }
    }

    fn call(&mut self, x: ExprId, fun: ExprId, args: &[ExprId], close: Pos, tight: Tightness) {
        let tight = tight + usize::from(args.len() > 1);
        self.operand(fun, SUFFIX, tight);
        self.open_suffix(fun, "(");
        if args
            .first()
            .is_some_and(|it| self.tree.pos(*it).rel() == Rel::Blank)
        {
            self.out.need(Gap::Space);
        }

        self.items(x, args, ListCommas::All, close, tight);
        self.keep_break(close);
        self.out.token(")");
    }

    fn list(&mut self, x: ExprId, items: &[ExprId], commas: ListCommas, close: Pos) {
        self.out.token("[");
        let breaks_before = self.out.breaks;
        self.indented(|it| it.items(x, items, commas, close, 0));
        if self.out.will_break() {
            self.keep_break(close);
        }
        self.out.unindented("]");
        if self.out.breaks > breaks_before {
            self.out.end_section();
        }
    }

    /// Writes the elements or arguments of `x`, up to the closing bracket.
    fn items(
        &mut self,
        x: ExprId,
        items: &[ExprId],
        commas: ListCommas,
        close: Pos,
        tight: Tightness,
    ) {
        self.comments_at(NodeId::Expr(x), Side::Inside);

        for (index, item) in items.iter().enumerate() {
            let outer = self.later.len();
            self.keep_break(self.tree.pos(*item));
            self.expression(*item, tight);

            let next = items.get(index + 1).map(|it| self.tree.pos(*it));
            let ends_line = self.later.len() > outer
                || next.map_or(begins_line(close), |it| {
                    begins_line(it) && !self.is_one_line
                });
            if ends_line && commas == ListCommas::All || !ends_line && next.is_some() {
                self.out.token(",");
                self.out.need(Gap::Space);
            }
            if ends_line {
                self.out.need(Gap::Line);
            }
            self.end_item(outer);
        }
    }
}
