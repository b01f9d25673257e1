//! The fast path for sorting. It compares two elements without evaluating the struct with `x`, `y`
//! and `less`, because a copy of it for each comparison would be slow.

use super::FastPaths;
use crate::eval::model::kind::Kind;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, Op, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{EnvId, Item, Status, VId};

/// Two elements, and the struct that compares them.
struct Pair {
    by: VId,
    elements: [(Label, Val); 2],
}

impl FastPaths<'_> {
    /// Returns the value of `less` for two elements, if it only compares their finished parts.
    /// Returns `None` if the struct has to be evaluated.
    pub(crate) fn compare_finished(&mut self, by: VId, x: Val, y: Val) -> Option<bool> {
        if !self.ev.has_fast_paths {
            return None;
        }
        self.ev.spend(by, 1);
        let by = self.ev.deref(by);
        let [first, second, less] =
            ["x", "y", "less"].map(|name| self.ev.names.lookup(name).map(Label::string));
        let elements = [(first?, x), (second?, y)];
        if !elements
            .iter()
            .all(|(label, val)| self.takes(by, *label, *val))
        {
            return None;
        }
        let mut said = None;
        for c in &self.ev.vertices[self.ev.vertices.arc_raw(by, less?)?].conjuncts {
            let x = match c.item {
                Item::Val(_) => return None,
                _ => self.ev.program.conjunct_expr(c),
            };
            let expr = self.ev.program.expr(x);
            let is_type = matches!(expr, Expr::Val(Val { data: Data::Kind(k), .. })
                if Kind::BOOL.within(k));
            if !is_type && said.replace((x, c.env)).is_some() {
                return None;
            }
        }
        let (x, env) = said?;
        match self.compared(x, env, &Pair { by, elements })?.data {
            Data::Bool(less) => Some(less),
            _ => None,
        }
    }

    /// Returns true if `x` or `y` only constrains the kind of an element, and the element has that
    /// kind.
    fn takes(&self, by: VId, label: Label, element: Val) -> bool {
        let Some(a) = self.ev.vertices.arc_raw(by, label) else {
            return false;
        };
        let a = self.ev.deref(a);
        let (x, kind) = (&self.ev.vertices[a], self.ev.kind(element));
        let open = !x.closed_recursive() && !x.closed_here();
        let alone = x.arcs.is_empty() && x.patterns().is_empty() && open;
        let within = |val: &Val| matches!(val.data, Data::Kind(k) if kind.within(k));
        kind != Kind::BOTTOM
            && match x.base.data {
                Data::Kind(_) => within(&x.base),
                Data::Struct => alone && kind == Kind::STRUCT,
                Data::Disj(d) => {
                    let d = self.ev.disjunction(d);
                    !d.has_defaults && d.values.iter().any(within)
                }
                _ => false,
            }
    }

    /// Returns the scalar value of an expression for a pair of elements.
    fn compared(&self, x: XId, env: EnvId, pair: &Pair) -> Option<Val> {
        let val = match self.ev.program.expr(x) {
            Expr::Val(val) => val,
            Expr::Binary(op, a, b) => {
                let (a, b) = (self.compared(a, env, pair)?, self.compared(b, env, pair)?);
                return self.compared_pair(op, a, b);
            }
            _ => match self.part(x, env, pair)? {
                Val {
                    data: Data::Vertex(v),
                    ..
                } => {
                    let v = &self.ev.vertices[self.ev.deref(v)];
                    Some(v.base).filter(|_| v.status == Status::Finalized)?
                }
                val => val,
            },
        };
        let scalar = matches!(
            val.data,
            Data::Bool(_) | Data::Int(_) | Data::Num(_) | Data::Str(_)
        );
        scalar.then_some(val)
    }

    fn compared_pair(&self, op: Op, a: Val, b: Val) -> Option<Val> {
        let result = match (op, a.data, b.data) {
            (Op::LogicAnd, Data::Bool(a), Data::Bool(b)) => a && b,
            (Op::LogicOr, Data::Bool(a), Data::Bool(b)) => a || b,
            (Op::Equal | Op::NotEqual, ..) => self.ev.view().scalar_op(op, a, b)?,
            (Op::Less | Op::LessEqual | Op::Greater | Op::GreaterEqual, a_data, _) => {
                let ordered = !matches!(a_data, Data::Bool(_));
                ordered
                    .then(|| self.ev.view().scalar_op(op, a, b))
                    .flatten()?
            }
            _ => return None,
        };
        Some(Val::bare(Data::Bool(result)))
    }

    /// Returns the element, or the part of it, that an expression selects.
    fn part(&self, x: XId, env: EnvId, pair: &Pair) -> Option<Val> {
        match self.ev.program.expr(x) {
            Expr::Field {
                up,
                label,
                optional: false,
            } if self.ev.frames[self.ev.frames.outer(env, up)].vertex == pair.by => {
                let found = pair.elements.iter().find(|(name, _)| *name == label);
                found.map(|(_, element)| *element)
            }
            Expr::Selector {
                x,
                sel,
                optional: false,
                ..
            } => {
                let Data::Vertex(v) = self.part(x, env, pair)?.data else {
                    return None;
                };
                let a = self.ev.view().present_arc(v, sel)?;
                Some(Val::bare(Data::Vertex(a)))
            }
            _ => None,
        }
    }
}
