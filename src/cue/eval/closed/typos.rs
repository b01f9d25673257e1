//! Finds the fields that a closed struct does not allow.

use smallvec::SmallVec;

use crate::eval::context::Evaluator;
use crate::eval::error::ErrId;
use crate::eval::kind::{ArcType, Kind};
use crate::eval::label::Label;
use crate::eval::library::R;
use crate::eval::node::{ReqSet, ReqSets};
use crate::eval::value::{Data, Val};
use crate::eval::vertex::{Item, Status, VId};

impl Evaluator {
    /// Reports the fields of a complete vertex that a closed struct does not allow.
    pub(crate) fn check_typos(&mut self, v0: VId) -> R<()> {
        let v = self.deref(v0);
        // A clause that waits may be what allows a field.
        if self.vx(v).arcs.is_empty() || self.vx(v).may_change() || self.is_over() {
            return Ok(());
        }
        if let Some(e) = self.vx(v).base.err()
            && !self.errors[e.i()].close_check
        {
            return Ok(());
        }
        let mut sets = self.req_sets(v0);
        if sets.is_empty() {
            return Ok(());
        }
        let own = self.open_evidence(v0);
        let mut failed = Vec::new();
        for s in &mut sets {
            if self.ellipsis_of(v0, s.id, &own) != 0 {
                s.removed = true;
            }
        }
        if sets.iter().all(|s| s.ignored || s.removed) {
            return Ok(());
        }
        for i in 0..self.vx(v).arcs.len() {
            let arc = self.vx(v).arcs[i];
            let label = self.vx(arc).label;
            let a = self.deref_disjunct(arc);
            if !self.has_state(a) && !self.vx(a).is_leaf() {
                continue;
            }
            if let Some(e) = self.vx(a).base.err()
                && !self.errors[e.i()].close_check
            {
                continue;
            }
            let left = self.vx(a).arc == ArcType::Optional && !self.n(a).initialized;
            if label.always_allowed() || left {
                continue;
            }
            let (at, evidence) = self.evidence_of(a);
            if self.evidence_for_all(at, &sets, &evidence) || self.is_answered_attribute(a) {
                continue;
            }
            let e = self.not_allowed(a);
            if e.is_some() && self.vx(a).arc <= ArcType::Required {
                failed.push(e);
            }
        }
        if !failed.is_empty() {
            let err = self.combine_many(&failed);
            self.add_child_error(v0, err);
        }
        Ok(())
    }

    /// Whether a vertex whose tasks are done, and whose fields may not be evaluated, has a field
    /// that a closed struct will not allow: what the conjuncts of the field refer to lies in
    /// their own groups, so that it gives no evidence they do not give.
    pub(crate) fn has_certain_typo(&mut self, v: VId) -> bool {
        if self.exact > 0 || self.n(v).shared || self.is_err(v) {
            return false;
        }
        let sets = self.sets_of_typos(v);
        !sets.is_empty()
            && (0..self.vx(v).arcs.len()).any(|i| self.is_certain_typo(self.vx(v).arcs[i], &sets))
    }

    /// The labels of such fields of a vertex that gets more conjuncts.
    pub(crate) fn certain_typos<L: FromIterator<Label>>(&mut self, v: VId) -> L {
        let n = self.n(v);
        let known = (n.req_sets.clone(), n.flat_replaced.clone());
        let sets = self.sets_of_typos(v);
        let count = if sets.is_empty() {
            0
        } else {
            self.vx(v).arcs.len()
        };
        let typos = (0..count).filter_map(|i| {
            let a = self.vx(v).arcs[i];
            self.is_certain_typo(a, &sets).then(|| self.vx(a).label)
        });
        let typos = typos.collect();
        let n = self.nm(v);
        (n.req_sets, n.flat_replaced) = known;
        typos
    }

    fn sets_of_typos(&mut self, v: VId) -> ReqSets {
        if self.vx(v).arcs.is_empty() || self.vx(v).may_change() {
            return ReqSets::new();
        }
        let mut sets = self.req_sets(v);
        let own = self.open_evidence(v);
        sets.retain(|s| !s.ignored && !s.removed && s.embed == 0);
        sets.retain(|s| self.ellipsis_of(v, s.id, &own) == 0);
        sets
    }

    fn is_certain_typo(&mut self, a: VId, sets: &[ReqSet]) -> bool {
        let x = self.vx(a);
        if x.arc > ArcType::Required || x.label.always_allowed() {
            return false;
        }
        let mut groups: SmallVec<[u32; 8]> = x.conjuncts.iter().map(|c| c.info.def).collect();
        let (at, evidence) = self.evidence_of(a);
        groups.extend(evidence.iter().map(|e| e.id));
        let known = at != a || self.n(a).flat_replaced.is_some();
        let typo = sets
            .iter()
            .any(|s| !groups.iter().any(|g| self.contains(at, s.id, *g)));
        if !known {
            self.nm(a).flat_replaced = None;
        }
        typo && !self.is_answered_attribute(a)
    }

    fn not_allowed(&mut self, a: VId) -> ErrId {
        if self.vx(a).arc == ArcType::Pending || self.has_err() {
            return ErrId::NONE;
        }
        let mark = self.more_pos.len();
        let mut more = Vec::new();
        for c in &self.vx(a).conjuncts {
            match c.item {
                Item::Decl(d) => more.push(self.program.decl_pos(d)),
                Item::Expr(x) => more.push(self.program.pos(x)),
                Item::Val(val) => {
                    self.positions_of(val, &mut more);
                }
            }
        }
        self.more_pos.extend(more);
        let saved = std::mem::replace(&mut self.reg.vertex, a);
        let e = self.errf("field not allowed", vec![]);
        self.reg.vertex = saved;
        self.more_pos.truncate(mark);
        self.errors[e.i()].close_check = true;
        self.errors[e.i()].node = a;
        self.note_touch(a);
        self.vm(a).base = Val::bare(Data::Err(e));
        self.vm(a).status = Status::Finalized;
        if self.has_state(a) {
            self.nm(a).kind = Kind::BOTTOM;
        }
        e
    }
}
