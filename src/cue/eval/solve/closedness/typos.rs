//! Finds the fields that a closed struct does not allow.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use smallvec::SmallVec;

use super::Closedness;
use crate::eval::library::R;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::state::{ReqSet, ReqSets};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Item, Status, VId};

impl Closedness<'_> {
    /// Reports the fields of a complete vertex that a closed struct does not allow.
    pub(crate) fn check_typos(&mut self, v0: VId) -> R<()> {
        let v = self.ev.deref(v0);
        // An undecided clause may allow the field later.
        if self.ev.vertices[v].arcs.is_empty()
            || self.ev.vertices[v].may_change()
            || self.ev.is_over()
        {
            return Ok(());
        }
        if let Some(e) = self.ev.vertices[v].base.err()
            && !self.ev.errors[e].close_check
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
        for i in 0..self.ev.vertices[v].arcs.len() {
            let arc = self.ev.vertices[v].arcs[i];
            let label = self.ev.vertices[arc].label;
            let a = self.ev.vertices.deref_disjunct(arc);
            if !self.ev.vertices.has_state(a) && !self.ev.vertices[a].is_leaf() {
                continue;
            }
            if let Some(e) = self.ev.vertices[a].base.err()
                && !self.ev.errors[e].close_check
            {
                continue;
            }
            let left = self.ev.vertices[a].arc == ArcType::Optional
                && !self.ev.vertices.state(a).initialized;
            if label.always_allowed() || left {
                continue;
            }
            let (at, evidence) = self.evidence_of(a);
            if self.evidence_for_all(at, &sets, &evidence)
                || self.ev.view().is_answered_attribute(a)
            {
                continue;
            }
            let e = self.not_allowed(a);
            if e.is_some() && self.ev.vertices[a].arc <= ArcType::Required {
                failed.push(e);
            }
        }
        if !failed.is_empty() {
            let err = self.ev.reporter().combine_many(&failed);
            self.ev.reporter().add_child_error(v0, err);
        }
        Ok(())
    }

    /// Returns true if a vertex whose tasks are done has a field that is certainly not allowed. The
    /// field need not be evaluated: whatever its conjuncts refer to is inside their own groups, so
    /// it can add no new evidence.
    pub(crate) fn has_certain_typo(&mut self, v: VId) -> bool {
        if self.ev.trial.exact > 0 || self.ev.vertices.state(v).shared || self.ev.vertices.is_err(v)
        {
            return false;
        }
        let sets = self.sets_of_typos(v);
        !sets.is_empty()
            && (0..self.ev.vertices[v].arcs.len())
                .any(|i| self.is_certain_typo(self.ev.vertices[v].arcs[i], &sets))
    }

    /// Returns the labels that are certainly not allowed, unless a later conjunct declares them.
    pub(crate) fn certain_typos<L: FromIterator<Label>>(&mut self, v: VId) -> L {
        let n = self.ev.vertices.state(v);
        let known = (n.req_sets.clone(), n.flat_replaced.clone());
        let sets = self.sets_of_typos(v);
        let count = if sets.is_empty() {
            0
        } else {
            self.ev.vertices[v].arcs.len()
        };
        let typos = (0..count).filter_map(|i| {
            let a = self.ev.vertices[v].arcs[i];
            self.is_certain_typo(a, &sets)
                .then(|| self.ev.vertices[a].label)
        });
        let typos = typos.collect();
        if let Some(n) = self.ev.vertices.state_mut(v) {
            (n.req_sets, n.flat_replaced) = known;
        }
        typos
    }

    fn sets_of_typos(&mut self, v: VId) -> ReqSets {
        if self.ev.vertices[v].arcs.is_empty() || self.ev.vertices[v].may_change() {
            return ReqSets::new();
        }
        let mut sets = self.req_sets(v);
        let own = self.open_evidence(v);
        sets.retain(|s| !s.ignored && !s.removed && s.embed == 0);
        sets.retain(|s| self.ellipsis_of(v, s.id, &own) == 0);
        sets
    }

    fn is_certain_typo(&mut self, a: VId, sets: &[ReqSet]) -> bool {
        let x = &self.ev.vertices[a];
        if x.arc > ArcType::Required || x.label.always_allowed() {
            return false;
        }
        let mut groups: SmallVec<[u32; 8]> = x.conjuncts.iter().map(|c| c.info.def).collect();
        let (at, evidence) = self.evidence_of(a);
        groups.extend(evidence.iter().map(|e| e.id));
        let known = at != a || self.ev.vertices.state(a).flat_replaced.is_some();
        let typo = sets
            .iter()
            .any(|s| !groups.iter().any(|g| self.contains(at, s.id, *g)));
        if !known {
            self.ev
                .vertices
                .if_unfinished(a, |state| state.flat_replaced = None);
        }
        typo && !self.ev.view().is_answered_attribute(a)
    }

    fn not_allowed(&mut self, a: VId) -> ErrId {
        if self.ev.vertices[a].arc == ArcType::Pending || self.ev.has_err() {
            return ErrId::NONE;
        }
        let mark = self.ev.errors.extra_positions.len();
        let mut more = Vec::new();
        for c in &self.ev.vertices[a].conjuncts {
            match c.item {
                Item::Decl(d) => more.push(self.ev.program.decl_pos(d)),
                Item::Expr(x) => more.push(self.ev.program.pos(x)),
                Item::Val(val) => {
                    self.ev.view().positions_of(val, &mut more);
                }
            }
        }
        self.ev.errors.extra_positions.extend(more);
        let saved = std::mem::replace(&mut self.ev.reg.vertex, a);
        let e = self.ev.errf("field not allowed", vec![]);
        self.ev.reg.vertex = saved;
        self.ev.errors.extra_positions.truncate(mark);
        self.ev.errors[e].close_check = true;
        self.ev.errors[e].node = a;
        self.ev.vertices.note_touch(a);
        self.ev.vertices[a].base = Val::bare(Data::Err(e));
        self.ev.vertices[a].status = Status::Finalized;
        if self.ev.vertices.has_state(a) {
            self.ev
                .vertices
                .if_unfinished(a, |state| state.kind = Kind::BOTTOM);
        }
        e
    }
}
