//! Detects reference cycles and structural cycles.
//!
//! Each conjunct remembers the references through which it came. One that passes the same reference
//! twice is cyclic, and is held back until the vertex gets a conjunct that is not. If none comes,
//! the vertex is a structural cycle.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::Code;
use crate::eval::model::program::{Elem, Expr, XId};
use crate::eval::model::state::{CyclicConjunct, Flags, Mode, Run, Subject, TaskState};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Cyclic, EnvId, Item, RefNode, Status, VId};
use crate::eval::view::View;

/// The way in which a reference closes a cycle.
#[derive(Clone, Copy, PartialEq)]
enum Cycle {
    /// The reference points to a struct or list that contains the reference itself, as in
    /// `a: b: a`.
    Ancestor,
    /// The same reference was already followed on the way to this conjunct.
    Path,
}

/// Detects reference cycles and structural cycles.
pub(crate) struct Cycles<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn cycles(&mut self) -> Cycles<'_> {
        Cycles { ev: self }
    }
}

impl Cycles<'_> {
    fn has_ancestor(&mut self, v: VId, arc: VId) -> bool {
        if self.ev.view().has_depth_cycle(arc) {
            return true;
        }
        self.is_ancestor(v, arc)
    }

    fn is_ancestor(&mut self, v: VId, arc: VId) -> bool {
        let (mut p, mut up) = (self.ev.vertices[v].parent, 0);
        while p.is_some() && !self.ev.vertices.same(p, arc) {
            up += 1;
            p = self.ev.vertices[p].parent;
        }
        self.ev.count_looks(v, super::limit::FAR_LOOKS * up);
        p.is_some()
    }

    fn has_disjunct_conjunct(&self, v: VId) -> bool {
        self.ev.vertices[v].conjuncts.iter().any(|c| match c.item {
            Item::Val(val) => matches!(val.data, Data::Disj(_)),
            _ => matches!(
                self.ev.program.expr(self.ev.program.conjunct_expr(c)),
                Expr::Disjunction(..)
            ),
        })
    }

    /// Adds a reference to the history of a conjunct. The flag is true if the conjunct is dropped.
    pub(super) fn detect_cycle(
        &mut self,
        v: VId,
        arc: VId,
        env: Option<EnvId>,
        x: XId,
        mut info: CloseInfo,
    ) -> (CloseInfo, bool) {
        if self.has_ancestor(v, arc) {
            return self.mark_cyclic(v, arc, env, x, info, Cycle::Ancestor);
        }
        let n = self.ev.vertices.state(v);
        if n.has_non_cyclic && info.cycle == Cyclic::Maybe {
            return (info, false);
        }
        let mut chain = false;
        let mut id = info.refs;
        let (target, node) = (
            self.ev.vertices.origin_of(arc),
            self.ev.vertices.origin_of(v),
        );
        while id.is_some() {
            let r = self.ev.frames[id];
            id = r.next;
            let (origin, aliases) = self.ev.vertices.origin_behind(r.arc);
            self.ev
                .count_looks(v, super::limit::FAR_LOOKS * (1 + aliases));
            if origin == target {
                if self.ev.vertices.origin_of(r.node) == node {
                    return (info, true);
                }
                let n = self.ev.vertices.state(v);
                if info.cycle == Cyclic::Optional && n.has_non_cyclic {
                    info.cycle = Cyclic::Maybe;
                    if r.depth == n.depth {
                        return (info, true);
                    }
                    info.refs = crate::eval::model::vertex::RefId::NONE;
                    return (info, false);
                }
                let final_arc = self.ev.vertices[self.ev.deref(arc)].status == Status::Finalized;
                let feeding =
                    self.ev.vertices[v].dynamic() && !final_arc && self.has_disjunct_conjunct(arc);
                if r.expr != x && n.has_non_cycle && n.has_non_cyclic && !feeding {
                    continue;
                }
                return self.mark_cyclic(v, arc, env, x, info, Cycle::Path);
            }
            if r.expr == x && self.ev.vertices[arc].non_rooted() {
                let (origin, aliases) = self.ev.vertices.origin_behind(r.node);
                self.ev.count_looks(v, super::limit::FAR_LOOKS * aliases);
                if origin == node {
                    if chain || self.is_chain_step(v, env, &r) {
                        chain = true;
                        continue;
                    }
                    return self.mark_cyclic(v, arc, env, x, info, Cycle::Path);
                }
                let p = self.ev.vertices[arc].parent;
                if self.ev.vertices[r.arc].non_rooted()
                    && p.is_some()
                    && self.ev.vertices[p].dynamic()
                    && !self.ev.vertices[p].parent.is_some()
                    && self.ev.vertices.state(p).has_ancestor_cycle
                {
                    return self.mark_cyclic(v, arc, env, x, info, Cycle::Ancestor);
                }
            }
        }
        let depth = self.ev.vertices.state(v).depth;
        info.refs = self.ev.frames.add_reference(RefNode {
            expr: x,
            arc: target,
            node,
            next: info.refs,
            depth,
        });
        (info, false)
    }

    fn is_chain_step(&self, v: VId, env: Option<EnvId>, r: &RefNode) -> bool {
        let Some(env) = env else { return false };
        let owner = self.ev.frames[env].vertex;
        if !owner.is_some() {
            return false;
        }
        let parent = self.ev.vertices[r.arc].parent;
        self.ev.vertices.same(owner, v) || parent.is_some() && self.ev.vertices.same(owner, parent)
    }

    /// Marks a conjunct as cyclic. Also returns true if the caller has to skip the conjunct for
    /// now, because the vertex has only cyclic conjuncts so far.
    fn mark_cyclic(
        &mut self,
        v: VId,
        arc: VId,
        env: Option<EnvId>,
        x: XId,
        mut info: CloseInfo,
        cycle: Cycle,
    ) -> (CloseInfo, bool) {
        info.cycle = Cyclic::Yes;
        let Some(n) = self.ev.vertices.state_mut(v) else {
            return (info, env.is_some());
        };
        n.has_cyclic_conjunct = true;
        n.has_ancestor_cycle |= cycle == Cycle::Ancestor;
        let is_released = n.has_non_cycle || cycle == Cycle::Path && n.has_non_cyclic;
        match env {
            Some(env) if !is_released => {
                let conjunct = Conjunct {
                    item: Item::Expr(x),
                    env,
                    info,
                };
                n.cyclic_conjuncts.push(CyclicConjunct { conjunct, arc });
                (info, true)
            }
            _ => (info, false),
        }
    }

    /// Records that a vertex got a conjunct. One that is not cyclic releases those that were held
    /// back.
    pub(super) fn update_cyclic(&mut self, v: VId, info: CloseInfo) -> R<()> {
        self.ev
            .vertices
            .if_unfinished(v, |state| state.has_field_value = true);
        if info.cycle == Cyclic::Yes {
            return Ok(());
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.has_non_cycle = true);
        for c in self
            .ev
            .vertices
            .take(v, |state| &mut state.cyclic_conjuncts)
        {
            self.release_cyclic(v, c, c.conjunct.info)?;
        }
        Ok(())
    }

    fn release_cyclic(&mut self, v: VId, c: CyclicConjunct, info: CloseInfo) -> R<()> {
        if c.arc.is_some() {
            self.ev
                .inserter()
                .schedule_vertex_conjuncts(v, c.conjunct, c.arc, info)
        } else {
            self.ev
                .inserter()
                .schedule_conjunct(v, Conjunct { info, ..c.conjunct }, info)
        }
    }

    /// Inserts the cyclic conjuncts that were held back, if the vertex has nothing else.
    pub(super) fn flush_cyclic(&mut self, v: VId) -> R<()> {
        if self.ev.vertices.state(v).cyclic_conjuncts.is_empty()
            || !self.ev.vertices.state(v).tasks.is_empty()
        {
            return Ok(());
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.has_non_cyclic = true);
        let mut kept = Vec::new();
        for c in self
            .ev
            .vertices
            .take(v, |state| &mut state.cyclic_conjuncts)
        {
            let safe = match c.conjunct.item {
                Item::Val(_) => true,
                _ => self.is_safe_to_flush(self.ev.program.conjunct_expr(&c.conjunct)),
            };
            if !safe {
                kept.push(c);
                continue;
            }
            let info = CloseInfo {
                cycle: Cyclic::No,
                ..c.conjunct.info
            };
            self.release_cyclic(v, c, info)?;
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.cyclic_conjuncts = kept.into());
        Ok(())
    }

    fn is_safe_to_flush(&self, x: XId) -> bool {
        match self.ev.program.expr(x) {
            Expr::LabelRef { .. } | Expr::Val(_) => true,
            Expr::Binary(_, a, b) => self.is_safe_to_flush(a) && self.is_safe_to_flush(b),
            Expr::Unary(_, a) => self.is_safe_to_flush(a),
            Expr::Call(_, args) | Expr::Interpolation(_, args) => self
                .ev
                .program
                .arg_list(args)
                .iter()
                .all(|a| self.is_safe_to_flush(*a)),
            Expr::List(run) => self.ev.program.elem_list(run).iter().all(|e| match e {
                Elem::Expr(x) => self.is_safe_to_flush(*x),
                _ => true,
            }),
            _ => false,
        }
    }

    pub(super) fn assert_structural_cycle(&mut self, v: VId) -> bool {
        self.ev
            .vertices
            .if_unfinished(v, |state| state.cyclic_conjuncts.clear());
        if self.ev.vertices.state(v).only_cyclic() {
            self.report_cycle(v);
            return true;
        }
        false
    }

    pub(super) fn report_cycle(&mut self, v: VId) {
        self.ev.reads.order_matters = true;
        let pos = self.ev.reg.src;
        let m = self.ev.message_at(pos, "structural cycle", vec![]);
        let e = self.ev.reporter().error_at(Code::Structural, m, v);
        let old = self.ev.value(v).err().unwrap_or(ErrId::NONE);
        let e = self.ev.reporter().combine(old, e);
        self.ev.vertices[v].base = Val::bare(Data::Err(e));
        self.ev.vertices[v].arcs.clear();
        self.ev.vertices[v].set_index(None);
    }

    /// Returns true if a shared target waits for something that is being evaluated further up.
    pub(super) fn target_in_cycle(&mut self, w: VId) -> R<bool> {
        if !self.ev.vertices.has_state(w) {
            return Ok(false);
        }
        for t in self.ev.vertices.state(w).tasks.clone() {
            let task = self.ev.tasks[t];
            let (TaskState::Ready, Run::Resolver, Subject::Expr(x)) =
                (task.state, task.run, task.subject)
            else {
                continue;
            };
            let saved = self.ev.reg;
            self.ev.reg.env = task.env;
            self.ev.reg.info = task.info;
            self.ev.reg.errs = ErrId::NONE;
            let arc = self.ev.resolver().resolve(
                x,
                Flags::new(crate::eval::model::state::Cond::FIELD_SET, Mode::Ignore),
            );
            self.ev.reg = saved;
            let arc = arc?;
            if arc.is_some() && arc != VId::EMPTY {
                let arc = self.ev.vertices.deref_non_disjunct(arc);
                if self.ev.view().has_depth_cycle(arc) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    pub(super) fn is_above(&mut self, v: VId, w: VId) -> bool {
        self.has_ancestor(v, w)
    }
}

impl View<'_> {
    /// Returns true if a vertex is being evaluated at a shallower depth.
    pub(super) fn has_depth_cycle(&self, v: VId) -> bool {
        if !self.ev.vertices.has_state(v) || self.ev.vertices[v].status == Status::Finalized {
            return false;
        }
        let depth = self.ev.vertices.state(v).eval_depth;
        depth > 0 && depth < self.ev.reg.eval_depth
    }
}
