//! The fast path for scalars, types and disjunctions of them. They need no copies of the vertex.

use smallvec::{SmallVec, smallvec};

use super::FastPaths;
use crate::eval::library::R;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::program::{Expr, Op, Run as Items, XId};
use crate::eval::model::state::{
    Alternative, Cond, DefaultMode, PendingDisjunction, Run, TaskState,
};
use crate::eval::model::value::{Data, DisjId, Disjunction, Val};
use crate::eval::model::vertex::{Cyclic, EnvId, Item, Status, VId};
use crate::eval::solve::disjunction::join;
use crate::syntax::source::Pos;

/// A combination of alternatives so far.
#[derive(Clone, Copy)]
struct Partial {
    val: Val,
    mode: DefaultMode,
    /// The default mark of the most recent alternative.
    last: DefaultMode,
}

type Partials = SmallVec<[Partial; 4]>;

impl FastPaths<'_> {
    /// Combines all pending disjunctions of a vertex without copies. Returns false if the general
    /// path must be taken. That includes the case where all alternatives fail, because only it
    /// builds the errors.
    pub(crate) fn combine_disjunctions(&mut self, v: VId, list: &[PendingDisjunction]) -> R<bool> {
        if !self.ev.has_fast_paths || list.is_empty() || !self.is_plain(v) {
            return Ok(false);
        }
        let n = self.ev.vertices.state(v);
        let start = if n.scalar.is_unset() {
            Val::bare(Data::Kind(n.kind))
        } else {
            n.scalar
        };
        let mut cross: Partials = smallvec![Partial {
            val: start,
            mode: n.default_mode,
            last: n.orig_default_mode,
        }];
        for d in list {
            let alternatives: Option<SmallVec<[_; 4]>> = d
                .alternatives
                .iter()
                .map(|a| self.scalar_alternative(a).map(|val| (val, a.mode)))
                .collect();
            let Some(alternatives) = alternatives else {
                return Ok(false);
            };
            cross = self.combine_one(&cross, &alternatives);
            if cross.is_empty() {
                return Ok(false);
            }
        }
        self.store_result(v, &list[0], cross).map(|()| true)
    }

    fn combine_one(&self, cross: &[Partial], alternatives: &[(Val, DefaultMode)]) -> Partials {
        let (mut left_drops, mut right_drops) = (true, true);
        let mut tried = Partials::new();
        for p in cross {
            for (val, mode) in alternatives {
                let Some(val) = self.unify_scalars(p.val, *val) else {
                    continue;
                };
                left_drops &= p.mode != DefaultMode::Is && p.last != DefaultMode::Is;
                right_drops &= *mode != DefaultMode::Is;
                tried.push(Partial {
                    val,
                    mode: p.mode,
                    last: *mode,
                });
            }
        }
        let mut out = Partials::new();
        for mut p in tried {
            p.mode = join(p.mode, p.last, left_drops, right_drops);
            let same = out.iter_mut().find(|q| {
                q.val.data == p.val.data
                    || self.ev.kind(q.val) == self.ev.kind(p.val)
                        && self.ev.view().scalar_op(Op::Equal, q.val, p.val) == Some(true)
            });
            match same {
                Some(q) if p.mode == DefaultMode::Is => q.mode = DefaultMode::Is,
                Some(_) => {}
                None => out.push(p),
            }
        }
        out
    }

    /// Unifies two scalars or types. Returns the first if they are equal, and `None` on a conflict.
    pub(super) fn unify_scalars(&self, a: Val, b: Val) -> Option<Val> {
        let k = self.ev.kind(a) & self.ev.kind(b);
        if k == Kind::BOTTOM {
            return None;
        }
        match (a.data, b.data) {
            (Data::Kind(x), Data::Kind(_)) if x == k => Some(a),
            (Data::Kind(_), Data::Kind(x)) if x == k => Some(b),
            (Data::Kind(_), Data::Kind(_)) => Some(Val::bare(Data::Kind(k))),
            (Data::Kind(_), _) => Some(b),
            (_, Data::Kind(_)) => Some(a),
            _ => (self.ev.view().scalar_op(Op::Equal, b, a) == Some(true)).then_some(a),
        }
    }

    fn store_result(&mut self, v: VId, d: &PendingDisjunction, out: Partials) -> R<()> {
        if let [p] = out[..] {
            if let Some(n) = self.ev.vertices.state_mut(v)
                && n.default_mode == DefaultMode::Maybe
            {
                n.default_mode = p.mode;
            }
            return self.ev.inserter().insert_value(v, d.env, p.val, d.info);
        }
        let defaults = out.iter().filter(|p| p.mode == DefaultMode::Is).count();
        let cheap_disjunction = self.cheap_disjunction(out);
        self.ev
            .vertices
            .if_unfinished(v, |state| state.cheap_disjunction = cheap_disjunction);
        if defaults == 1 {
            self.ev.scheduler().signal(v, Cond::SCALAR);
        }
        Ok(())
    }

    fn cheap_disjunction(&mut self, mut out: Partials) -> Val {
        let has_defaults = out.iter().any(|p| p.mode != DefaultMode::Maybe);
        let mut defaults = 0;
        for i in 0..out.len() {
            if out[i].mode == DefaultMode::Is {
                out.swap(defaults, i);
                defaults += 1;
            }
        }
        let values = out.into_iter().map(|p| p.val).collect();
        let d = Disjunction {
            values,
            defaults,
            has_defaults,
        };
        self.ev.values.new_disj(d, Pos::NONE)
    }

    /// Returns true if a vertex has only a kind and a scalar, and all its other tasks are done.
    fn is_plain(&self, v: VId) -> bool {
        let (n, x) = (self.ev.vertices.state(v), &self.ev.vertices[v]);
        let busy = n.tasks.iter().any(|t| {
            let t = &self.ev.tasks[*t];
            t.run != Run::Disjunctions && t.state < TaskState::Success
        });
        x.arcs.is_empty()
            && x.patterns().is_empty()
            && x.structs.is_empty()
            && !x.is_disjunct()
            && n.lower.is_unset()
            && n.upper.is_unset()
            && n.checks.is_empty()
            && n.cyclic_conjuncts.is_empty()
            && !n.errs.is_some()
            && !n.default_attempt.is_some()
            && !self.ev.reg.errs.is_some()
            && !busy
    }

    /// Finishes a field without working state. Its conjuncts must be literals, types, disjunctions
    /// of these, or references to finished fields. Returns false if the general path must be taken,
    /// as for a conflict.
    pub(crate) fn finish_leaf(&mut self, a: VId) -> bool {
        if !self.ev.has_fast_paths {
            return false;
        }
        let x = &self.ev.vertices[a];
        let fresh = x.status == Status::Unprocessed && x.base.is_unset() && !x.state.is_some();
        if !fresh || x.arc > ArcType::Required || x.label.is_let() || x.may_change() {
            return false;
        }
        let from_def = x.conjuncts.iter().any(|c| c.info.from_def);
        let outer = std::mem::replace(&mut self.ev.reg.vertex, a);
        let val = self.leaf_value(a);
        self.ev.reg.vertex = outer;
        let Some(val) = val else {
            return false;
        };
        self.ev.budget.begun += 1;
        self.ev.vertices.note_touch(a);
        let x = &mut self.ev.vertices[a];
        x.base = val;
        x.status = Status::Finalized;
        x.set_closed_recursive(x.closed_recursive() || from_def);
        x.set_is_leaf(true);
        true
    }

    fn leaf_value(&mut self, a: VId) -> Option<Val> {
        let mut start = Val::bare(Data::Kind(Kind::TOP));
        let (mut choice, mut referred) = (None, None);
        let several = self.ev.vertices[a].conjuncts.len() > 1;
        for i in 0..self.ev.vertices[a].conjuncts.len() {
            let c = self.ev.vertices[a].conjuncts[i];
            if c.info.cycle > Cyclic::Optional || c.info.opened || c.info.conjunct_opened {
                return None;
            }
            let x = self.ev.program.conjunct_expr(&c);
            let val = match self.ev.program.expr(x) {
                Expr::Disjunction(items, marked) => {
                    if choice.replace((x, items, marked)).is_some() {
                        return None;
                    }
                    continue;
                }
                Expr::Interpolation(false, parts) => {
                    let mut text = Vec::with_capacity(32);
                    self.ev
                        .view()
                        .push_finished_parts(parts, c.env, &mut text)?;
                    let pos = self.ev.program.pos(x);
                    self.ev.string_at(std::str::from_utf8(&text).ok()?, pos)
                }
                // A reference that is the only conjunct would share its target instead.
                Expr::Field { .. } | Expr::Selector { .. } | Expr::Index { .. } if several => {
                    let val = self.finished_leaf(x, c.env)?;
                    if let Data::Disj(d) = val.data {
                        if referred.replace(d).is_some() {
                            return None;
                        }
                        continue;
                    }
                    val
                }
                _ => self.scalar_item(c.item)?,
            };
            let both = self.ev.vertices.is_concrete(start) && self.ev.vertices.is_concrete(val);
            let joined = self.unify_scalars(start, val)?;
            if both || joined.data != start.data && joined.data != val.data {
                return None;
            }
            start = joined;
        }
        let val = match choice {
            Some((x, items, marked)) => self.leaf_choice(start, x, items, marked)?,
            None => Some(start).filter(|s| s.data != Data::Kind(Kind::TOP))?,
        };
        let alike = referred.is_none_or(|d| self.is_like(val, d));
        alike.then_some(val)
    }

    /// Returns the scalar or the disjunction of scalars that a reference to a finished field means.
    /// A type keeps the position at which it was written, which may not be that of the field.
    fn finished_leaf(&self, x: XId, env: EnvId) -> Option<Val> {
        let v = &self.ev.vertices[self.ev.view().finished_vertex(x, env)?];
        let known = match v.base.data {
            Data::Kind(_) => false,
            // An answer may still decide the choice.
            Data::Disj(_) => v.is_leaf() && !self.ev.expects_answers(),
            _ => v.is_leaf(),
        };
        known.then_some(v.base)
    }

    /// Returns true if two values are disjunctions of the same alternatives in the same order,
    /// without defaults. Unifying them then changes nothing.
    fn is_like(&self, val: Val, other: DisjId) -> bool {
        let Data::Disj(d) = val.data else {
            return false;
        };
        let (a, b) = (self.ev.disjunction(d), self.ev.disjunction(other));
        let data = |v: &Val| v.data;
        !a.has_defaults
            && !b.has_defaults
            && a.values.iter().map(data).eq(b.values.iter().map(data))
    }

    /// Unifies a literal or type with a disjunction of such.
    fn leaf_choice(&mut self, mut start: Val, x: XId, items: Items, marked: bool) -> Option<Val> {
        let alone = start.data == Data::Kind(Kind::TOP);
        if alone && let Some(val) = self.ev.caches.plain_disjunctions.get(&x) {
            return Some(*val);
        }
        if let Data::Kind(k) = start.data {
            start = Val::bare(Data::Kind(k));
        }
        let mut alternatives: SmallVec<[_; 4]> = SmallVec::new();
        for (x, default) in self.ev.program.disjunct_list(items) {
            let item = Item::Expr(*x);
            let mode = Alternative::new(item, marked, *default).mode;
            alternatives.push((self.scalar_item(item)?, mode));
        }
        let none = DefaultMode::Maybe;
        let start = Partial {
            val: start,
            mode: none,
            last: none,
        };
        let out = self.combine_one(&[start], &alternatives);
        match out[..] {
            [] => None,
            [p] => Some(p.val).filter(|val| self.ev.vertices.is_concrete(*val)),
            _ => {
                let val = self.cheap_disjunction(out);
                if alone {
                    self.ev.caches.plain_disjunctions.insert(x, val);
                }
                Some(val)
            }
        }
    }

    fn scalar_alternative(&self, a: &Alternative) -> Option<Val> {
        match a.item {
            Item::Decl(_) => None,
            item => self.scalar_item(item),
        }
    }

    fn scalar_item(&self, item: Item) -> Option<Val> {
        let x = match item {
            Item::Val(val) => return self.scalar_literal(val),
            Item::Expr(x) => x,
            Item::Decl(d) => self.ev.program.decl_value(d),
        };
        match self.ev.program.expr(x) {
            Expr::Val(val) => self.scalar_literal(val),
            _ => None,
        }
    }

    /// Returns the value if it is a scalar or a type.
    pub(super) fn scalar_literal(&self, val: Val) -> Option<Val> {
        match val.data {
            Data::Null
            | Data::Bool(_)
            | Data::Int(_)
            | Data::Num(_)
            | Data::Str(_)
            | Data::Bytes(_) => Some(val),
            Data::Kind(k) if k != Kind::TOP => Some(val),
            // An element that a function passed on.
            Data::Vertex(v) if self.ev.vertices[v].is_leaf() => {
                Some(self.ev.vertices[v].base).filter(|base| self.ev.vertices.is_concrete(*base))
            }
            _ => None,
        }
    }
}
