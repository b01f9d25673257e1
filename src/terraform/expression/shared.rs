//! Computes a part of an expression once for all instances and turns that it is the same for.
//!
//! Otherwise `element(aws_subnet.all[*].id, count.index)` would take quadratic time.

use super::{ELEMENT, Evaluator};
use crate::error::Result;
use crate::functions;
use crate::value::Value;
use pravo_hcl::{Expr, Kind};

/// Tells a part of a block from its other parts. Offsets alone repeat in override files.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct PartId {
    address: usize,
    offset: usize,
}

impl<'a> Evaluator<'a> {
    pub(super) fn compute_or_reuse(&mut self, expr: &'a Expr) -> Result<Value> {
        let may_be_costly = matches!(
            *expr.kind,
            Kind::Splat(..) | Kind::For { .. } | Kind::Call { .. }
        );
        if let Some(scope) = self.scope
            && may_be_costly
            && self.site.templates == 0
            && (scope.has_key() || !self.bindings.is_empty())
            && !self.varies(expr)
        {
            let id = PartId {
                address: std::ptr::from_ref(expr).addr(),
                offset: expr.range.start,
            };

            // A part that fails is computed again, because a trace needs the operands that it read.
            if let Ok(value) = scope.shared(id, &mut || self.compute_traced(expr)) {
                return Ok(value);
            }
        }

        self.compute(expr)
    }

    fn compute_traced(&mut self, expr: &'a Expr) -> Result<Value> {
        let first_operand = self.operands.len();
        let value = self.compute(expr)?;
        Ok(self.note_result(expr, value, first_operand))
    }

    /// Returns true if another instance or another turn may give an expression another value.
    fn varies(&self, expr: &Expr) -> bool {
        let mut varies = match &*expr.kind {
            Kind::Name(name) => {
                matches!(name.as_str(), "count" | "each" | "self") || self.variable(name).is_some()
            }
            Kind::Element => self.variable(ELEMENT).is_some(),
            Kind::Call { name, .. } => functions::may_vary(name.trim_start_matches("core::")),
            _ => false,
        };
        expr.kind
            .for_each_child(&mut |child| varies = varies || self.varies(child));
        varies
    }
}
