//! Bounds such as `>5`. A vertex keeps its tightest lower and upper bound, and all others.

use std::cmp::Ordering;

use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::value::{Bound, Data, Val};
use crate::eval::model::vertex::{CloseInfo, EnvId, VId};
use crate::eval::model::work::Progress;
use crate::number::Decimal;

fn is_strict(bound: Bound) -> bool {
    matches!(bound.op, Op::Less | Op::Greater)
}

impl Evaluator {
    /// Evaluates `op x`.
    pub(super) fn make_bound(&mut self, op: Op, x: XId, env: EnvId) -> Result<Val, ErrId> {
        let pos = self.program.pos(x);
        let value = self.evaluate(x, env)?;
        let kind = self.kind(value);
        let allowed = match op {
            Op::Equal | Op::NotEqual => Kind::TOP,
            _ => Kind::STRING | Kind::BYTES | Kind::NUMBER,
        };

        if !kind.meets(allowed) {
            return Err(match kind {
                Kind::NULL | Kind::STRUCT | Kind::LIST => self.errf_at(
                    Code::Eval,
                    pos,
                    "cannot use {} for bound {}",
                    args![kind, op],
                ),
                _ => self.errf_at(
                    Code::Eval,
                    pos,
                    "invalid value {} (type {}) for bound {}",
                    args![value, kind, op],
                ),
            });
        }
        if matches!(
            self.program.expr(x),
            Expr::Val(Val {
                data: Data::Kind(_),
                ..
            })
        ) {
            return Err(self.errf_at(
                Code::Eval,
                pos,
                "bound has fixed non-concrete value",
                args![],
            ));
        }
        if !self.view().is_concrete(value) {
            return Err(self.errf_at(
                Code::Incomplete,
                pos,
                "non-concrete value {} for bound {}",
                args![x, op],
            ));
        }
        if let Some(v) = value.vertex() {
            self.read_whole(v)?;
        }
        Ok(self.values.new_bound(op, value, self.reg.src))
    }

    pub(crate) fn as_bound(&self, value: Val) -> Option<Bound> {
        match value.data {
            Data::Bound(id) => Some(self.values[id]),
            _ => None,
        }
    }

    /// Adds a bound or a validator whose kind fits the vertex.
    pub(super) fn meet_constraint(&mut self, v: VId, value: Val, info: CloseInfo) {
        let Progress { lower, upper, .. } = *self.so_far(v);
        match self.as_bound(value).map(|bound| bound.op) {
            Some(Op::Greater | Op::GreaterEqual) => {
                self.so_far_mut(v).lower = self.tighter(lower, value, Ordering::Greater)
            }
            Some(Op::Less | Op::LessEqual) => {
                self.so_far_mut(v).upper = self.tighter(upper, value, Ordering::Less)
            }
            _ => {
                self.lift_seals(v, value, info);
                let key = self.value_key(value);
                let work = self.vertices.work_mut(v);
                if work.seen.insert(key) {
                    work.checks.push((value, info));
                }
            }
        }
    }

    fn tighter(&self, known: Option<Val>, new: Val, inwards: Ordering) -> Option<Val> {
        let Some((old_bound, new_bound)) = known
            .and_then(|known| self.as_bound(known))
            .zip(self.as_bound(new))
        else {
            return Some(new);
        };
        let order = self.compare_atoms(new_bound.value, old_bound.value)?;
        let wins = order == inwards
            || order == Ordering::Equal && is_strict(new_bound) && !is_strict(old_bound);
        if wins { Some(new) } else { known }
    }

    pub(super) fn bounds_of(&self, v: VId) -> SmallVec<Val, 4> {
        let work = self.vertices.work(v);
        let others = work
            .checks
            .iter()
            .map(|(check, _)| *check)
            .filter(|check| matches!(check.data, Data::Bound(_)));
        [work.so_far.lower, work.so_far.upper]
            .into_iter()
            .flatten()
            .chain(others)
            .collect()
    }

    /// Returns an error if no value lies between the bounds of a vertex.
    pub(super) fn check_range(&mut self, v: VId) -> Option<ErrId> {
        let lower = self.so_far(v).lower?;
        let upper = self.so_far(v).upper?;
        let low = self.as_bound(lower)?;
        let high = self.as_bound(upper)?;
        let kind = self.vertices[v].kind;

        let is_crossed = match self.compare_atoms(low.value, high.value)? {
            Ordering::Less => false,
            Ordering::Equal => is_strict(low) || is_strict(high),
            Ordering::Greater => true,
        };
        if !is_crossed && (kind != Kind::INT || self.has_integer_between(low, high)?) {
            return None;
        }

        let sort = match kind {
            Kind::INT => "integer",
            Kind::STRING => "string",
            Kind::BYTES => "bytes",
            _ => "number",
        };
        let args = if !is_crossed && is_strict(low) && is_strict(high) {
            args![sort, lower, upper]
        } else {
            args![sort, upper, lower]
        };
        Some(self.at_vertex(v, |ev| {
            ev.errf_at(
                Code::Eval,
                upper.pos.max(lower.pos),
                "incompatible {} bounds {} and {}",
                args,
            )
        }))
    }

    fn has_integer_between(&self, low: Bound, high: Bound) -> Option<bool> {
        let from = self.number(low.value)?.value;
        let to = self.number(high.value)?.value;
        let is_inside = |a: &Decimal, b: &Decimal, bound| {
            a.order(b).is_lt() || a.order(b).is_eq() && !is_strict(bound)
        };

        let mut first = from.truncated()?;
        if !is_inside(&from, &first, low) {
            first = Decimal::from_bigint(&(first.to_bigint()? + 1));
        }
        Some(is_inside(&first, &to, high))
    }

    /// Returns true for `!=x` if `x` lies outside the range of the vertex anyway.
    pub(super) fn is_implied(&mut self, v: VId, check: Val) -> bool {
        let Some(Bound {
            op: Op::NotEqual,
            value,
        }) = self.as_bound(check)
        else {
            return false;
        };
        let Progress { lower, upper, .. } = *self.so_far(v);
        let mut range = [lower, upper].into_iter().flatten();
        value.data != Data::Null && range.any(|bound| self.satisfies(bound, value) == Ok(false))
    }

    pub(super) fn satisfies(&mut self, bound: Val, value: Val) -> Result<bool, ErrId> {
        let Some(Bound { op, value: limit }) = self.as_bound(bound) else {
            return Ok(true);
        };
        let result = self.at_pos(bound.pos, |ev| ev.apply(op, value, limit))?;
        Ok(result.data == Data::Bool(true))
    }

    pub(super) fn check_bound(&mut self, bound: Val, value: Val) -> Result<(), ErrId> {
        if self.satisfies(bound, value)? {
            return Ok(());
        }
        Err(self.errf_at(
            Code::Eval,
            bound.pos,
            "invalid value {} (out of bound {})",
            args![value, bound],
        ))
    }
}
