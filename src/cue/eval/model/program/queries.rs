//! Questions about expressions that the program alone can answer.

use super::Program;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::{DId, Decl, Expr, Run, SId, StructLit, XId};
use crate::eval::model::vertex::{Conjunct, Item};
use crate::syntax::source::Pos;

impl Program {
    /// Returns the expression of a conjunct, or 0 if it is an evaluated value.
    #[inline]
    pub(crate) fn conjunct_expr(&self, conjunct: &Conjunct) -> XId {
        match conjunct.item {
            Item::Expr(x) => x,
            Item::Decl(d) => self.decl_value(d),
            Item::Val(_) => XId::NONE,
        }
    }

    /// Returns a literal with some of the members of another.
    pub(crate) fn part_of_struct(&mut self, whole: SId, members: &[DId]) -> XId {
        let decls = Run {
            start: self.decl_lists.len() as u32,
            len: members.len() as u32,
        };
        self.decl_lists.extend(members);
        self.structs.push(StructLit {
            decls,
            ..self.struct_lit(whole)
        });
        self.add_made(
            Expr::Struct(SId(self.structs.len() as u32 - 1)),
            self.struct_lit(whole).pos,
        )
    }

    pub(crate) fn let_value(&self, label: Label) -> XId {
        self.lets.get(&label).copied().unwrap_or_default()
    }

    /// Returns true for a reference that ends in `?`.
    pub(crate) fn is_optional(&self, x: XId) -> bool {
        matches!(
            self.expr(x),
            Expr::Field { optional: true, .. }
                | Expr::Selector { optional: true, .. }
                | Expr::Index { optional: true, .. }
        )
    }

    /// Adds a struct literal with these fields. It has no source text.
    pub(crate) fn made_struct(&mut self, fields: &[(Label, XId)], is_file: bool) -> SId {
        let decls: Vec<_> = fields
            .iter()
            .map(|(label, value)| {
                let decl = Decl::Field {
                    label: *label,
                    arc: ArcType::Member,
                    value: *value,
                };
                self.add_decl(decl, Pos::NONE, None)
            })
            .collect();
        let lit = StructLit {
            is_file,
            ..StructLit::of_fields(Run::default(), Pos::NONE)
        };
        self.add_struct(&decls, lit)
    }

    pub(crate) fn is_reference(&self, x: XId) -> bool {
        matches!(
            self.expr(x),
            Expr::Field { .. }
                | Expr::ValueRef { .. }
                | Expr::DynamicRef { .. }
                | Expr::Let { .. }
                | Expr::Import(..)
                | Expr::Selector { .. }
                | Expr::Index { .. }
        )
    }
}
