//! Questions about expressions that the program alone can answer.

use super::Program;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Decl, Expr, Run, SId, StructLit, XId};
use crate::syntax::source::Pos;

impl Program {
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
