//! Simplifies bounds, and checks values against them.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use std::cmp::Ordering;

use super::Inserter;
use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::Op;
use crate::eval::model::value::{Bound, Data, Val};
use crate::eval::view::View;
use crate::number::{Decimal, Number};

/// Returns the operator that means "at least as tight", and the direction of the bound.
fn direction(op: Op) -> (Op, i8) {
    match op {
        Op::Greater => (Op::GreaterEqual, 1),
        Op::GreaterEqual => (Op::Greater, 1),
        Op::Less => (Op::LessEqual, -1),
        Op::LessEqual => (Op::Less, -1),
        Op::Equal => (Op::Equal, 4),
        Op::Match => (Op::Match, 2),
        Op::NotMatch => (Op::NotMatch, 3),
        _ => (Op::NotEqual, 0),
    }
}

impl Inserter<'_> {
    /// Simplifies two bounds to the tighter one or an error. Returns `None` if both must be kept.
    pub(crate) fn simplify_bounds(&mut self, kind: Kind, a: Val, b: Val) -> Option<Val> {
        let (Data::Bound(x), Data::Bound(y)) = (a.data, b.data) else {
            return None;
        };
        let (x, y) = (self.ev.bound(x), self.ev.bound(y));
        let ((cmp, dx), (_, dy)) = (direction(x.op), direction(y.op));
        if dx == dy {
            if matches!(x.op, Op::Equal | Op::NotEqual | Op::Match | Op::NotMatch) {
                return (self.ev.view().scalar_op(Op::Equal, x.value, y.value) == Some(true))
                    .then_some(a);
            }
            return Some(
                if self.ev.view().scalar_op(cmp, x.value, y.value) == Some(true) {
                    a
                } else {
                    b
                },
            );
        }
        if dx == -dy {
            let (lo, hi) = if dx == -1 {
                ((b, y), (a, x))
            } else {
                ((a, x), (b, y))
            };
            return self.opposite_bounds(kind, lo, hi);
        }
        if x.op == Op::Equal {
            self.holds(y.op, x.value, y.value).then_some(a)
        } else if y.op == Op::Equal {
            self.holds(x.op, y.value, x.value).then_some(b)
        } else if x.op == Op::NotEqual {
            (!self.holds(y.op, x.value, y.value)).then_some(b)
        } else if y.op == Op::NotEqual {
            (!self.holds(x.op, y.value, x.value)).then_some(a)
        } else {
            None
        }
    }

    /// Returns true if a comparison or a match holds between two scalars.
    fn holds(&mut self, op: Op, left: Val, right: Val) -> bool {
        match op {
            Op::Match | Op::NotMatch => {
                self.ev.expressions().match_op(op, left, right).data == Data::Bool(true)
            }
            _ => self.ev.view().scalar_op(op, left, right) == Some(true),
        }
    }

    fn opposite_bounds(
        &mut self,
        kind: Kind,
        (lo, x): (Val, Bound),
        (hi, y): (Val, Bound),
    ) -> Option<Val> {
        if let (Some(a), Some(b)) = (self.ev.number(x.value), self.ev.number(y.value)) {
            return self.number_bounds(kind, (lo, x.op, &a), (hi, y.op, &b));
        }
        let template = match (x.value.data, y.value.data) {
            (Data::Str(_), Data::Str(_)) if kind == Kind::STRING => {
                "incompatible string bounds {} and {}"
            }
            (Data::Bytes(_), Data::Bytes(_)) if kind == Kind::BYTES => {
                "incompatible bytes bounds {} and {}"
            }
            _ => return None,
        };
        match self.ev.view().scalar_order(x.value, y.value)?? {
            Ordering::Less => None,
            Ordering::Equal if x.op == Op::GreaterEqual && y.op == Op::LessEqual => None,
            _ => Some(
                self.ev
                    .err_val(Code::Eval, template, vec![Arg::Val(hi), Arg::Val(lo)]),
            ),
        }
    }

    fn number_bounds(
        &mut self,
        kind: Kind,
        lo: (Val, Op, &Number),
        hi: (Val, Op, &Number),
    ) -> Option<Val> {
        let (a, b) = (&lo.2.value, &hi.2.value);
        if !a.is_finite() || !b.is_finite() {
            return None;
        }
        let ints = !kind.meets(Kind::FLOAT);
        let (mut from, mut to) = (a.clone(), b.clone());
        if ints && a.exponent() < 0 {
            from = round(a, lo.1 == Op::GreaterEqual);
        }
        if ints && b.exponent() < 0 {
            to = round(b, hi.1 != Op::LessEqual);
        }
        if to.sign() > 0 && from.sign() <= 0 && to.exponent() >= 0 && to.digits() > 1 {
            return None;
        }
        let diff = to.sub(&from).ok()?;
        let clash = |e: &mut Evaluator| {
            let template = if kind == Kind::INT {
                "incompatible integer bounds {} and {}"
            } else {
                "incompatible number bounds {} and {}"
            };
            Some(e.err_val(Code::Eval, template, vec![Arg::Val(hi.0), Arg::Val(lo.0)]))
        };
        if diff.is_negative() && !diff.is_zero() {
            return clash(self.ev);
        }
        let closed = lo.1 == Op::GreaterEqual && hi.1 == Op::LessEqual;
        match diff.to_i64() {
            Some(1) if ints && lo.1 == Op::Greater && hi.1 == Op::Less => {
                let args = vec![Arg::Val(lo.0), Arg::Val(hi.0)];
                Some(
                    self.ev
                        .err_val(Code::Eval, "incompatible integer bounds {} and {}", args),
                )
            }
            Some(0) if !closed && diff.is_zero() => clash(self.ev),
            _ => None,
        }
    }

    pub(crate) fn validate_bound(&mut self, check: Val, val: Val) -> R<ErrId> {
        let Data::Bound(b) = check.data else {
            return Ok(ErrId::NONE);
        };
        let b = self.ev.bound(b);
        if self.ev.has_err() {
            return Ok(self.ev.reporter().take_err());
        }
        let plain = self.ev.view().unwrap(val);
        let scalar = !matches!(plain.data, Data::Vertex(_) | Data::Err(_))
            && !matches!(b.op, Op::Match | Op::NotMatch);
        let r = match if scalar {
            self.ev.view().scalar_op(b.op, plain, b.value)
        } else {
            None
        } {
            Some(r) => Val::bare(Data::Bool(r)),
            None => self
                .ev
                .expressions()
                .binary_values(check.pos, b.op, val, b.value)?,
        };
        match r.data {
            Data::Err(e) => Ok(e),
            Data::Bool(true) => Ok(ErrId::NONE),
            _ => {
                let args = vec![Arg::Val(val), Arg::Val(check)];
                let e = self.ev.errf("invalid value {} (out of bound {})", args);
                Ok(e)
            }
        }
    }
}

impl View<'_> {
    /// Compares two scalars. None if the operator does not apply.
    pub(crate) fn scalar_op(&self, op: Op, a: Val, b: Val) -> Option<bool> {
        let order = self.scalar_order(a, b);
        match op {
            Op::Equal => order.map(|o| o == Some(Ordering::Equal)),
            Op::NotEqual => order.map(|o| o != Some(Ordering::Equal)),
            _ => {
                let o = order??;
                Some(match op {
                    Op::Less => o == Ordering::Less,
                    Op::LessEqual => o != Ordering::Greater,
                    Op::Greater => o == Ordering::Greater,
                    Op::GreaterEqual => o != Ordering::Less,
                    _ => return None,
                })
            }
        }
    }

    /// Compares two scalars. Returns `None` for different types, and `Some(None)` for unequal
    /// values that have no order.
    fn scalar_order(&self, a: Val, b: Val) -> Option<Option<Ordering>> {
        Some(match (a.data, b.data) {
            (Data::Int(x), Data::Int(y)) => Some(x.cmp(&y)),
            (Data::Str(x), Data::Str(y)) if x == y => Some(Ordering::Equal),
            (Data::Str(x), Data::Str(y)) => Some(
                self.ev
                    .names
                    .get(x)
                    .as_bytes()
                    .cmp(self.ev.names.get(y).as_bytes()),
            ),
            (Data::Bytes(x), Data::Bytes(y)) => Some(self.ev.values[x].cmp(&self.ev.values[y])),
            (Data::Bool(x), Data::Bool(y)) => (x == y).then_some(Ordering::Equal),
            (Data::Null, Data::Null) => Some(Ordering::Equal),
            (Data::Func(x), Data::Func(y)) => (x == y).then_some(Ordering::Equal),
            _ => {
                let (x, y) = (self.ev.number(a)?, self.ev.number(b)?);
                Some(x.value.order(&y.value))
            }
        })
    }
}

/// Rounds to an integer, up or down.
fn round(d: &Decimal, up: bool) -> Decimal {
    let Some(t) = d.truncated() else {
        return d.clone();
    };
    let one = Decimal::from_i64(1);
    match t.order(d) {
        Ordering::Less if up => t.add(&one).unwrap_or(t),
        Ordering::Greater if !up => t.sub(&one).unwrap_or(t),
        _ => t,
    }
}
