//! Parses structs and their members.
//!
//! A label looks like an expression, so it is read as an expression. The token after it decides.

use super::{Parser, Result, Stopped, append, run_from};
use crate::syntax::source::{Pos, Rel};
use crate::syntax::token::Tok;
use crate::syntax::tree::{
    Alias, AttrId, Attribute, Attrs, Constraint, Decl, DeclId, Decls, Expr, ExprId, Field,
    FieldExtra, Ident, LitKind, NodeId, PostfixAlias, Side,
};
use smallvec::SmallVec;

/// A field up to its colon.
struct Head {
    label: ExprId,
    alias: Option<PostfixAlias>,
    constraint: Constraint,
    colon: Pos,
}

impl Parser<'_> {
    pub(super) fn structure(&mut self) -> Result<ExprId> {
        let pos = self.pos();
        let first = self.members.len();
        let outcome = self.expect(Tok::LBrace).and_then(|_| self.members());
        let decls = self.take_members(first);

        // The rest of the text is not read, so the struct stays open.
        if outcome.is_err() {
            self.lexer.skip_rest();
            let end = Pos::new(self.tree.base, Rel::None).plus(self.text.len());
            self.report(end, "expected '}', found 'EOF'");
        }
        outcome?;

        self.close(Tok::RBrace, pos, |rbrace| Expr::Struct {
            decls,
            braces: true,
            rbrace,
        })
    }

    pub(super) fn members(&mut self) -> Result<()> {
        while !self.is_at(Tok::RBrace) && !self.is_at(Tok::Eof) {
            self.member(Self::declaration)?;
        }
        Ok(())
    }

    /// Reads a member with its comments and its comma.
    pub(super) fn member(&mut self, read: impl FnOnce(&mut Self) -> Result<Decl>) -> Result<()> {
        let add = |it: &mut Self| read(it).map(|decl| it.tree.push_decl(decl));
        let id = self.with_comments(add, |it, id| it.tree.comment_holder(id))?;
        self.members.push(id);
        self.end_item(self.tree.comment_holder(id), Tok::RBrace, "struct literal")?;

        if !self.tree.comments(NodeId::Decl(id)).is_empty() {
            self.record_chain(id);
        }
        Ok(())
    }

    /// Records how far the fixed labels of a member such as `a: b: [string]: 1` go.
    fn record_chain(&mut self, head: DeclId) {
        let tree = &mut self.tree;
        let mut end = head;
        while let Decl::Field(outer) = tree.decl(end)
            && let Expr::Struct {
                decls,
                braces: false,
                ..
            } = tree.expr(outer.value)
            && let [next] = *tree.decl_list(decls)
            && let Decl::Field(inner) = tree.decl(next)
            && let Expr::Ident(_) | Expr::Literal(..) = tree.expr(inner.label)
        {
            end = next;
        }

        if end != head {
            tree.commented_chains.extend([(head, head), (end, head)]);
        }
    }

    fn declaration(&mut self) -> Result<Decl> {
        match self.token.tok {
            Tok::Ellipsis => {
                return Ok(Decl::Ellipsis {
                    pos: self.advance(),
                });
            }
            Tok::Attribute => return Ok(Decl::Attribute(self.attribute())),
            Tok::Let if self.is_at_keyword() => return self.let_clause(),
            _ if self.is_at_comprehension() => {
                return self.comprehension().map(Decl::Comprehension);
            }
            _ => {}
        }

        let first = self.aliased()?;

        // The `cue` command ignores a mark that no colon follows.
        let is_mark = self.is_at(Tok::Option) || self.is_at(Tok::Not);
        if is_mark && self.is_label(first) && self.lexer.upcoming().next().is_some_and(ends_member)
        {
            self.advance();
        }

        if let Some(head) = self.head(first)? {
            if let Expr::Ident(name) | Expr::Alias(Alias { name, .. }) = self.tree.expr(first) {
                self.check_not_reserved(Ident {
                    name,
                    pos: self.tree.pos(first),
                });
            }
            return self.field(head);
        }

        let is_alias = matches!(self.tree.expr(first), Expr::Alias(_));
        if is_alias && self.lexer.upcoming().next() != Some(Tok::Eof) {
            self.skip_line_end();
        }
        if is_alias || self.is_label(first) && !ends_member(self.token.tok) {
            return self.expected("label or ':'");
        }
        Ok(Decl::Embed(first))
    }

    /// Reads the rest of a field. `a: b: c: 1` is read in a loop, and built from the inside.
    fn field(&mut self, mut head: Head) -> Result<Decl> {
        let mut outer = SmallVec::<Head, 2>::new();
        let mut value = self.label_or_value()?;
        while let Some(inner) = self.head(value)? {
            outer.push(std::mem::replace(&mut head, inner));
            value = self.label_or_value()?;
        }

        let first = self.tree.attrs.len();
        let mut attrs = Attrs::default();
        while self.is_at(Tok::Attribute) {
            self.attribute();
            attrs = Attrs(run_from(&self.tree.attrs, first));
        }

        let mut field = self.build_field(&head, value, attrs);
        for head in outer.iter().rev() {
            let value = self.without_braces(field);
            field = self.build_field(head, value, Attrs::default());
        }
        Ok(field)
    }

    fn label_or_value(&mut self) -> Result<ExprId> {
        if self.is_at(Tok::Let) && self.is_at_keyword() {
            return self
                .nested(Self::let_clause)
                .map(|it| self.without_braces(it));
        }
        self.aliased()
    }

    fn without_braces(&mut self, only: Decl) -> ExprId {
        let id = self.tree.push_decl(only);
        let decls = Decls(append(&mut self.tree.decl_lists, [id]));
        self.tree.push_expr(
            Expr::Struct {
                decls,
                braces: false,
                rbrace: Pos::NONE,
            },
            self.tree.decl_pos(id),
        )
    }

    fn let_clause(&mut self) -> Result<Decl> {
        let let_pos = self.advance();
        if !self.is_at(Tok::Ident) {
            return self.expected("label or ':'");
        }

        let (name, equal, value) = self.binding()?;
        Ok(Decl::Let {
            let_pos,
            name,
            equal,
            value,
        })
    }

    fn build_field(&mut self, head: &Head, value: ExprId, attrs: Attrs) -> Decl {
        Decl::Field(Field {
            label: head.label,
            constraint: head.constraint,
            colon: head.colon,
            value,
            extra: self.tree.push_extra(FieldExtra {
                alias: head.alias,
                attrs,
            }),
        })
    }

    /// Reads up to the colon, if the expression before turns out to be a label.
    fn head(&mut self, label: ExprId) -> Result<Option<Head>> {
        if !matches!(
            self.token.tok,
            Tok::Colon | Tok::Option | Tok::Not | Tok::Tilde
        ) || !self.is_label(label)
        {
            return Ok(None);
        }

        if matches!(self.tree.expr(label), Expr::List { items, .. } if items.0.len != 1) {
            self.report(
                self.tree.pos(label),
                "square bracket must have exactly one element",
            );
        }

        let alias = self
            .take(Tok::Tilde)
            .map(|it| self.postfix_alias(it))
            .transpose()?;
        let constraint = if self.take(Tok::Option).is_some() {
            Constraint::Optional
        } else if self.take(Tok::Not).is_some() {
            Constraint::Required
        } else {
            Constraint::None
        };
        Ok(Some(Head {
            label,
            alias,
            constraint,
            colon: self.expect(Tok::Colon)?,
        }))
    }

    fn is_label(&self, x: ExprId) -> bool {
        match self.tree.expr(x) {
            Expr::Alias(_) => true,
            Expr::Literal(kind, _) => !matches!(kind, LitKind::Int | LitKind::Float),
            other => matches!(
                other,
                Expr::Ident(_) | Expr::Interpolation(_) | Expr::Paren(..) | Expr::List { .. }
            ),
        }
    }

    /// Returns false if the tokens after a keyword show that it is a label or a reference.
    pub(super) fn is_at_keyword(&self) -> bool {
        let mut upcoming = self.lexer.upcoming();
        match upcoming.next() {
            Some(Tok::Not) => self.is_at(Tok::If) && upcoming.next() != Some(Tok::Colon),
            Some(Tok::Colon | Tok::Option | Tok::Bind | Tok::Tilde | Tok::Attribute) => false,
            next => !next.is_some_and(ends_member),
        }
    }

    /// Reads `X`, `(X)` or `(K,V)` after a tilde.
    fn postfix_alias(&mut self, tilde: Pos) -> Result<PostfixAlias> {
        if !self.tree.experiments.aliasv2 {
            self.report(tilde, "postfix alias syntax requires @experiment(aliasv2)");
        }
        if self.take(Tok::LParen).is_none() {
            return Ok(PostfixAlias {
                tilde,
                label: None,
                field: self.new_name("identifier or '('")?,
            });
        }

        let mut alias = PostfixAlias {
            tilde,
            label: None,
            field: self.new_name("identifier for label alias")?,
        };
        if self.take(Tok::Comma).is_some() {
            alias.label = Some(alias.field);
            alias.field = self.new_name("identifier for field alias")?;
        }
        self.expect(Tok::RParen)?;
        Ok(alias)
    }

    pub(super) fn attribute(&mut self) -> AttrId {
        let attribute = Attribute {
            text: self.token_text(),
            pos: self.advance(),
        };
        self.tree.attrs.push(attribute);
        AttrId(self.tree.attrs.len() as u32 - 1)
    }

    /// Reads the comma and the comments after an item. The last item needs no comma.
    pub(super) fn end_item(&mut self, item: NodeId, close: Tok, place: &str) -> Result<()> {
        if self.take(Tok::Comma).is_none() && !self.is_at(close) && !self.is_at(Tok::Eof) {
            self.report(self.pos(), format!("missing ',' in {place}"));
            if close == Tok::RBrace {
                return Err(Stopped);
            }
        }
        self.give_comments(item, Side::After);
        Ok(())
    }
}

fn ends_member(tok: Tok) -> bool {
    matches!(tok, Tok::Comma | Tok::RBrace | Tok::Eof)
}
