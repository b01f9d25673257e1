//! Writes fields, and decides which of them are aligned.

use super::Formatter;
use super::writer::Gap;
use crate::syntax::literal::{quote_string, unquote_string};
use crate::syntax::tree::{
    Constraint, Decl, DeclId, Expr, ExprId, Field, LitKind, NodeId, PostfixAlias,
};

impl Formatter<'_> {
    pub(super) fn field(&mut self, id: DeclId, field: Field, is_aligned: bool) {
        let extra = self.tree.extra(&field);
        self.label(field.label);
        if let Some(alias) = extra.alias {
            self.postfix_alias(alias);
        }
        self.out.token(match field.constraint {
            Constraint::None => ":",
            Constraint::Optional => "?:",
            Constraint::Required => "!:",
        });
        self.out.need(Gap::Space);

        if let Some((id, inner)) = self.short_form(id, field) {
            if !self.style.simplify {
                self.keep_break(self.tree.pos(inner.label));
            }
            let write = |it: &mut Self| crate::syntax::deeper(|| it.field(id, inner, is_aligned));
            return if self.out.will_break() {
                self.indented(write)
            } else {
                write(self)
            };
        }

        let mut gap = if is_aligned && !self.is_bulky(field.value) {
            Gap::Column
        } else {
            Gap::Space
        };
        self.out.need(gap);
        if !matches!(
            self.tree.expr(field.value),
            Expr::Struct { braces: false, .. }
        ) {
            self.keep_break(self.tree.pos(field.value));
        }
        if self.is_collection(field.value) {
            self.value(field.value);
        } else {
            self.indented(|it| it.value(field.value));
        }

        for (id, _) in self.tree.attr_list(extra.attrs) {
            self.out.need(std::mem::replace(&mut gap, Gap::Space));
            self.attribute(id);
        }
    }

    /// A raw string, or a string of several lines, becomes an ordinary string.
    fn label(&mut self, label: ExprId) {
        if let Expr::Literal(LitKind::String, text) = self.tree.expr(label)
            && let text = self.tree.text(text)
            && (text.starts_with('#') || text.starts_with(r#"""""#))
            && let Ok(name) = unquote_string(text)
        {
            self.commented(NodeId::Expr(label), |it| it.out.token(&quote_string(&name)));
        } else {
            self.value(label);
        }
    }

    fn postfix_alias(&mut self, alias: PostfixAlias) {
        self.out.token("~(");
        if let Some(label) = alias.label {
            self.name(label);
            self.out.token(",");
        }
        self.name(alias.field);
        self.out.token(")");
    }

    /// Returns the field `b`, if a field is written as `a: b: 1`.
    fn short_form(&self, id: DeclId, field: Field) -> Option<(DeclId, Field)> {
        let Expr::Struct { decls, braces, .. } = self.tree.expr(field.value) else {
            return None;
        };
        let &[only] = self.tree.decl_list(decls) else {
            return None;
        };
        let Decl::Field(inner) = self.tree.decl(only) else {
            return None;
        };

        let has_attributes = |it| !self.tree.extra(it).attrs.0.is_empty();
        let has_comments = |it| !self.tree.comments(it).is_empty();
        if has_attributes(&field)
            || has_attributes(&inner)
            || has_comments(NodeId::Decl(only))
            || has_comments(NodeId::Expr(field.value))
            || self.has_doc(NodeId::Expr(inner.label))
        {
            return None;
        }

        // A dotted key of TOML has a position for each label, and none for the structs.
        let is_generated = !self.tree.pos(field.value).is_valid();
        let is_dotted = is_generated && self.tree.pos(inner.label).is_valid();
        let stays_open = if is_generated {
            self.name_of(field.label).starts_with(['#', '_'])
        } else {
            has_comments(NodeId::Decl(id))
        };
        (!braces || is_dotted || self.style.simplify && !stays_open).then_some((only, inner))
    }

    /// Returns the name that a label declares, or the empty text.
    pub(super) fn name_of(&self, label: ExprId) -> &str {
        match self.tree.expr(label) {
            Expr::Alias(alias) => self.name_of(alias.expr),
            Expr::Ident(name) => self.names.get(name),
            _ => "",
        }
    }

    /// Counts the labels that lead to a single value. Only fields of the same depth are aligned.
    pub(super) fn depth(&self, mut id: DeclId) -> usize {
        let mut count = 0;
        while let Decl::Field(field) = self.tree.decl(id) {
            let Expr::Struct { decls, .. } = self.tree.expr(field.value) else {
                return count + 1;
            };
            let &[only] = self.tree.decl_list(decls) else {
                break;
            };
            id = only;
            count += 1;
        }
        count
    }

    /// Returns true for a member that is never aligned with the lines above.
    pub(super) fn stands_apart(&self, id: DeclId) -> bool {
        let Decl::Field(field) = self.tree.decl(id) else {
            return true;
        };
        let has_braces =
            matches!(self.tree.expr(field.value), Expr::Struct { rbrace, .. } if rbrace.is_valid());
        has_braces || self.is_collection(field.value) && self.short_form(id, field).is_none()
    }

    fn is_collection(&self, x: ExprId) -> bool {
        matches!(self.tree.expr(x), Expr::Struct { .. } | Expr::List { .. })
    }

    /// Returns true if a value has a struct, a list or a plain string of several lines.
    pub(super) fn is_bulky(&self, x: ExprId) -> bool {
        match self.tree.expr(x) {
            Expr::Literal(_, text) => self.tree.text(text).contains('\n'),
            Expr::Alias(_) | Expr::Slice { .. } | Expr::Interpolation(_) => false,
            _ => {
                self.is_collection(x)
                    || self
                        .tree
                        .operands(x)
                        .iter()
                        .any(|it| crate::syntax::deeper(|| self.is_bulky(*it)))
            }
        }
    }
}
