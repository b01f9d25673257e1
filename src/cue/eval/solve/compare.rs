//! Compares two values by a struct with the fields `x`, `y` and `less`, as `list.Sort` does.

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, VId};

/// The labels `x` and `y`, each with its value.
type Sides = [(Label, Val); 2];

impl Evaluator {
    pub(crate) fn compare_by(&mut self, comparator: VId, x: Val, y: Val) -> Result<bool, ErrId> {
        let comparator = self.deref(comparator);
        let sides = [("x", x), ("y", y)].map(|(name, value)| (self.string_label(name), value));
        let less = self.string_label("less");
        self.spend(comparator, 1);
        if let Some(Data::Bool(is_less)) = self
            .compare_directly(comparator, less, &sides)
            .map(|value| value.data)
        {
            return Ok(is_less);
        }

        let copy = self.unevaluated_copy(comparator);
        for (label, value) in sides {
            self.declare(copy, label, ArcType::Member, Conjunct::of_value(value));
        }
        let less = self.select(copy, less, XId::NONE)?;
        let is_less = self.read(less)?.data == Data::Bool(true);
        self.forget(copy);
        Ok(is_less)
    }

    /// Does without a copy if `less` only applies operators to atoms that the two values have.
    fn compare_directly(&mut self, comparator: VId, less: Label, sides: &Sides) -> Option<Val> {
        let fits = |(label, value): &(Label, Val)| {
            self.member(comparator, *label)
                .is_some_and(|field| self.kind(*value).within(self.kind(Val::of(field))))
        };
        if !self.has_fast_paths || !sides.iter().all(fits) {
            return None;
        }
        let written = self
            .conjuncts(self.member(comparator, less)?)
            .iter()
            .map(|conjunct| self.program.conjunct_expr(conjunct));
        let tests: SmallVec<XId, 2> = written
            .filter(|x| {
                !matches!(
                    self.program.expr(*x),
                    Expr::Val(Val {
                        data: Data::Kind(Kind::BOOL),
                        ..
                    })
                )
            })
            .collect();
        let [test] = tests[..] else { return None };
        self.direct_atom(test, sides)
    }

    fn direct_atom(&mut self, x: XId, sides: &Sides) -> Option<Val> {
        let value = self.nested(|ev| ev.direct_value(x, sides))?;
        Some(self.vertices.base_of(value)).filter(|value| value.is_atom())
    }

    fn direct_value(&mut self, x: XId, sides: &Sides) -> Option<Val> {
        match self.program.expr(x) {
            Expr::Val(value) => Some(value),
            Expr::Field { up: 0, label, .. } => {
                sides.iter().find(|side| side.0 == label).map(|side| side.1)
            }
            Expr::Selector { x, sel, .. } => {
                let holder = self.nested(|ev| ev.direct_value(x, sides))?.vertex()?;
                self.member(self.deref(holder), sel).map(Val::of)
            }
            Expr::Binary(op, a, b) if op != Op::And => {
                let a = self.direct_atom(a, sides)?;
                let b = self.direct_atom(b, sides)?;
                self.at_pos(self.program.pos(x), |ev| ev.apply(op, a, b))
                    .ok()
            }
            _ => None,
        }
    }
}
