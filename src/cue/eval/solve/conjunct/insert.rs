//! Inserts evaluated values into a vertex: scalars, types, bounds and validators.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Inserter;
use crate::eval::library::R;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::program::Op;
use crate::eval::model::state::{
    Alternative, Cond, HAS_OPEN_VALIDATOR, HAS_TOP, KindOrigin, Run, Subject,
};
use crate::eval::model::value::{Bound, Data, FuncId, Val, Validator};
use crate::eval::model::vertex::{CloseInfo, Conjunct, EnvId, Item, VId};

impl Inserter<'_> {
    pub(crate) fn insert_value(&mut self, v: VId, env: EnvId, val: Val, info: CloseInfo) -> R<()> {
        match val.data {
            Data::Unset => return Ok(()),
            Data::Vertex(x) => return self.insert_vertex(v, env, val, x, info),
            Data::Err(e) => {
                self.ev.unifier().unshare(v)?;
                if e != ErrId::NO_SHARING {
                    self.ev.reporter().add_bottom(v, e);
                }
                return Ok(());
            }
            Data::Func(f) => {
                self.ev.unifier().unshare(v)?;
                if let Some(val) = self.bare_validator(f, val) {
                    return self.insert_value(v, env, val, info);
                }
            }
            _ => {}
        }
        let kind = self.ev.kind(val);
        if !self.update_type(v, kind, KindOrigin::Val(val), info) {
            return Ok(());
        }
        match val.data {
            Data::Disj(d) => {
                self.ev.cycles().update_cyclic(v, info)?;
                self.ev.unifier().unshare(v)?;
                let d = self.ev.disjunction(d).clone();
                let alternatives = d
                    .values
                    .iter()
                    .enumerate()
                    .map(|(i, w)| Alternative::new(Item::Val(*w), d.has_defaults, i < d.defaults))
                    .collect();
                self.schedule_disjunction(v, env, info, alternatives)?;
            }
            Data::Conj(c) => {
                for w in self.ev.conjunction(c).to_vec() {
                    self.insert_value(v, env, w, info)?;
                }
            }
            Data::Kind(Kind::TOP) => {
                self.ev.cycles().update_cyclic(v, info)?;
                self.ev
                    .vertices
                    .if_unfinished(v, |state| state.has_top = true);
                self.ev.closedness().add_evidence(v, info, HAS_TOP);
            }
            Data::Kind(_) => {
                self.ev.unifier().unshare(v)?;
                self.ev.cycles().update_cyclic(v, info)?;
                self.ev.closedness().add_evidence(v, info, HAS_TOP);
            }
            Data::Bound(b) => {
                if self.insert_bound(v, env, val, self.ev.bound(b), info)? {
                    return Ok(());
                }
            }
            Data::Validator(_) => {
                if self.insert_validator(v, env, val, kind, info)? {
                    return Ok(());
                }
            }
            _ => self.insert_scalar(v, val, kind, info)?,
        }
        self.join_bounds(v, env, info)
    }

    /// Simplifies the lower and upper bound of a vertex, which may exclude each other.
    fn join_bounds(&mut self, v: VId, env: EnvId, info: CloseInfo) -> R<()> {
        let n = self.ev.vertices.state(v);
        let (lower, upper, kind) = (n.lower, n.upper, n.kind);
        if lower.is_unset() || upper.is_unset() {
            return Ok(());
        }
        let Some(u) = self.simplify_bounds(kind, lower, upper) else {
            return Ok(());
        };
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.lower = Val::UNSET;
            n.upper = Val::UNSET;
        }
        self.insert_value(v, env, u, info)
    }

    fn insert_scalar(&mut self, v: VId, val: Val, kind: Kind, info: CloseInfo) -> R<()> {
        self.ev.unifier().unshare(v)?;
        self.ev.cycles().update_cyclic(v, info)?;
        let old = self.ev.vertices.state(v).scalar;
        if old.is_unset() {
            if let Some(n) = self.ev.vertices.state_mut(v) {
                n.scalar = val;
                n.scalar_group = info.def;
            }
            self.ev.scheduler().signal(v, Cond::SCALAR);
            return Ok(());
        }
        if self.ev.view().scalar_op(Op::Equal, val, old) != Some(true) {
            let (k, g) = (self.ev.kind(old), self.ev.vertices.state(v).scalar_group);
            self.conflict_scalars(v, (val, kind, info.def), (old, k, g));
        }
        Ok(())
    }

    fn conflict_scalars(&mut self, v: VId, new: (Val, Kind, u32), old: (Val, Kind, u32)) {
        let a = (KindOrigin::Val(new.0), new.1, old.2);
        let b = (KindOrigin::Val(old.0), old.1, new.2);
        self.ev.reporter().conflict(v, a, b);
    }

    /// Turns a function with one parameter and a bool result into a validator.
    fn bare_validator(&mut self, f: FuncId, val: Val) -> Option<Val> {
        let func = self.ev.functions.get(f);
        if func.params.len() != 1 || func.result != Kind::BOOL && func.result != Kind::BOTTOM {
            return None;
        }
        let call = crate::eval::model::program::XId::NONE;
        Some(self.ev.values.new_validator(
            Validator {
                func: f,
                call,
                args: Vec::new(),
            },
            val.pos,
        ))
    }

    fn insert_vertex(
        &mut self,
        v: VId,
        env: EnvId,
        val: Val,
        x: VId,
        mut info: CloseInfo,
    ) -> R<()> {
        let (here, recursive) = (
            self.ev.vertices[x].closed_here(),
            self.ev.vertices[x].closed_recursive(),
        );
        if here || recursive {
            if here {
                self.ev.vertices[v].set_closed_here(true);
            } else {
                self.ev.vertices[v].set_closed_recursive(true);
            }
            if !self.is_from_disjunction(x) {
                let pos = self.ev.vertices.pos_of(val);
                info = self.ev.closedness().add_resolver(v, pos, x, info, false);
            }
        }
        if self.ev.vertices[x].base.data == Data::Struct {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.a_struct = true);
            self.update_type(v, Kind::STRUCT, KindOrigin::Val(val), info);
        }
        if !self.ev.vertices.is_data(x) {
            self.ev.cycles().update_cyclic(v, info)?;
            let c = Conjunct {
                item: Item::Val(val),
                env,
                info,
            };
            return self.schedule_vertex_conjuncts(v, c, x, info);
        }
        let base = self.ev.vertices[x].base;
        match base.data {
            Data::List(_) => {
                self.ev.cycles().update_cyclic(v, info)?;
                self.ev
                    .scheduler()
                    .schedule(v, Run::ListVertex, env, Subject::Vertex(x), info)?;
            }
            Data::Struct => {
                for a in self.ev.vertices[x].arcs.clone() {
                    let (label, arc) = (self.ev.vertices[a].label, self.ev.vertices[a].arc);
                    if arc != ArcType::Member {
                        continue;
                    }
                    let item = Item::Val(Val::bare(Data::Vertex(a)));
                    self.insert_arc(
                        v,
                        label,
                        arc,
                        Conjunct {
                            item,
                            env: EnvId::NONE,
                            info,
                        },
                        info,
                        true,
                    )?;
                }
                let structs = self.ev.vertices[x].structs.clone();
                self.ev.vertices[v].structs.extend(structs);
            }
            _ => self.insert_value(v, env, base, info)?,
        }
        Ok(())
    }

    fn is_from_disjunction(&self, mut x: VId) -> bool {
        loop {
            let vertex = &self.ev.vertices[x];
            if vertex.is_disjunct() {
                return true;
            }
            match vertex.base.data {
                Data::Vertex(y) => x = y,
                Data::Disj(_) => return true,
                _ => return false,
            }
        }
    }

    /// Inserts a bound. Returns true if nothing is left to do.
    fn insert_bound(&mut self, v: VId, env: EnvId, val: Val, b: Bound, info: CloseInfo) -> R<bool> {
        self.ev.unifier().unshare(v)?;
        self.ev.cycles().update_cyclic(v, info)?;
        let kind = self.ev.vertices.state(v).kind;
        match b.op {
            Op::Less | Op::LessEqual | Op::Greater | Op::GreaterEqual => {
                let lower = matches!(b.op, Op::Greater | Op::GreaterEqual);
                let old = if lower {
                    self.ev.vertices.state(v).lower
                } else {
                    self.ev.vertices.state(v).upper
                };
                let mut new = val;
                if !old.is_unset()
                    && let Some(w) = self.simplify_bounds(kind, val, old)
                {
                    if w.err().is_some() {
                        return self.insert_value(v, env, w, info).map(|()| true);
                    }
                    new = w;
                }
                if let Some(n) = self.ev.vertices.state_mut(v) {
                    if lower {
                        n.lower = new;
                    } else {
                        n.upper = new;
                    }
                }
                return Ok(false);
            }
            Op::Equal | Op::NotEqual => {
                self.ev
                    .closedness()
                    .add_evidence(v, info, HAS_OPEN_VALIDATOR | HAS_TOP);
                if self.ev.view().bound_kind(b).meets(Kind::COMPOSITE) {
                    self.ev
                        .vertices
                        .if_unfinished(v, |state| state.has_top = true);
                }
            }
            _ => {}
        }
        let mut found = false;
        for c in self.ev.vertices.take(v, |state| &mut state.checks) {
            let mut keep = true;
            if let Item::Val(y) = c.item
                && let Data::Bound(_) = y.data
                && let Some(w) = self.simplify_bounds(kind, val, y)
            {
                if self.ev.view().identical(w, y) {
                    found = true;
                } else if self.ev.view().identical(w, val) {
                    keep = false;
                }
            }
            if keep {
                self.ev
                    .vertices
                    .if_unfinished(v, |state| state.checks.push(c));
            }
        }
        if !found {
            self.ev.vertices.if_unfinished(v, |state| {
                state.checks.push(Conjunct {
                    item: Item::Val(val),
                    env,
                    info,
                })
            });
        }
        Ok(true)
    }

    /// Inserts a validator. Returns true if nothing is left to do.
    fn insert_validator(
        &mut self,
        v: VId,
        env: EnvId,
        val: Val,
        kind: Kind,
        info: CloseInfo,
    ) -> R<bool> {
        self.ev.unifier().unshare(v)?;
        let Data::Validator(id) = val.data else {
            return Ok(true);
        };
        if kind.meets(Kind::COMPOSITE) {
            let open = self
                .ev
                .functions
                .get(self.ev.validator(id).func)
                .non_concrete;
            self.ev.closedness().add_evidence(
                v,
                info,
                if open {
                    HAS_OPEN_VALIDATOR | HAS_TOP
                } else {
                    HAS_TOP
                },
            );
        }
        let new = Conjunct {
            item: Item::Val(val),
            env,
            info,
        };
        for (i, check) in self
            .ev
            .vertices
            .state(v)
            .checks
            .clone()
            .into_iter()
            .enumerate()
        {
            if let Item::Val(y) = check.item
                && self.same_validator(val, y)?
            {
                // Comparing evaluates the arguments, which may have finished this vertex.
                if let Some(state) = self.ev.vertices.state_mut(v)
                    && let Some(old) = state.checks.get_mut(i)
                {
                    *old = new;
                }
                return Ok(true);
            }
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.checks.push(new));
        if kind == Kind::TOP {
            self.ev
                .vertices
                .if_unfinished(v, |state| state.has_top = true);
        }
        self.update_type(v, kind, KindOrigin::Val(val), info);
        Ok(false)
    }

    fn same_validator(&mut self, a: Val, b: Val) -> R<bool> {
        let (Data::Validator(a), Data::Validator(b)) = (a.data, b.data) else {
            return Ok(false);
        };
        if a == b {
            return Ok(true);
        }
        let (x, y) = (self.ev.validator(a).clone(), self.ev.validator(b).clone());
        if x.func != y.func || x.args.len() != y.args.len() {
            return Ok(false);
        }
        for (p, q) in x.args.iter().zip(&y.args) {
            for w in [p, q] {
                if let Data::Vertex(w) = w.data {
                    self.ev.unifier().finalize_inner(w)?;
                }
            }
            if !self
                .ev
                .expressions()
                .equal(*p, *q, crate::eval::solve::expr::equal::STRUCTURAL)?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
