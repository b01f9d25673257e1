//! Shares structure: a vertex whose only conjunct is a reference points to its target.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Unifier;
use crate::eval::library::R;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, Cyclic, VId};

impl Unifier<'_> {
    /// Undoes sharing, and forbids it from now on.
    pub(crate) fn unshare(&mut self, v: VId) -> R<()> {
        self.ev
            .vertices
            .if_unfinished(v, |state| state.no_sharing = true);
        if !self.ev.vertices.state(v).shared {
            return Ok(());
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.shared = false);
        let x = &mut self.ev.vertices[v];
        x.set_is_shared(false);
        x.set_opened_shared(false);
        let Data::Vertex(target) = x.base.data else {
            return Ok(());
        };
        self.ev.vertices[v].base = self.ev.vertices.state(v).share_base;
        let infos = self.ev.vertices.state(v).shared_infos.clone();
        if let Some(c) = self.ev.vertices.state(v).share_conjunct {
            for info in infos {
                self.ev
                    .inserter()
                    .schedule_vertex_conjuncts(v, c, target, info)?;
            }
        }
        self.count_shared(v);
        Ok(())
    }

    fn count_shared(&mut self, v: VId) {
        if self.ev.vertices.state(v).share_decremented {
            return;
        }
        self.ev
            .vertices
            .if_unfinished(v, |state| state.share_decremented = true);
        for info in self.ev.vertices.state(v).shared_infos.clone() {
            self.ev.closedness().add_evidence(v, info, 0);
        }
    }

    pub(super) fn finalize_sharing(&mut self, v: VId) -> R<()> {
        self.count_shared(v);
        if !self.ev.vertices.state(v).shared {
            return Ok(());
        }
        if let Data::Vertex(w) = self.ev.vertices[v].base.data {
            if self.ev.vertices.state(v).share_cycle == Cyclic::No {
                self.finalize_inner(w)?;
            }
            let parent = self.ev.vertices.state(w).parent;
            if self.ev.vertices.has_state(w) && parent.is_some() {
                self.ev.vertices[w].parent = parent;
            }
        }
        Ok(())
    }

    fn is_detached(&self, mut v: VId) -> bool {
        while v.is_some() {
            if self.ev.vertices[v].rooted() {
                return false;
            }
            let attached = self.ev.vertices.state(v).parent;
            v = if self.ev.vertices.has_state(v) && attached.is_some() {
                attached
            } else {
                self.ev.vertices[v].parent
            };
        }
        true
    }

    pub(crate) fn share(&mut self, v: VId, c: Conjunct, arc: VId, info: CloseInfo) -> R<()> {
        let share_base = self.ev.vertices[v].base;
        self.ev
            .vertices
            .if_unfinished(v, |state| state.share_base = share_base);
        self.ev.vertices[v].base = Val::bare(Data::Vertex(arc));
        self.ev.vertices[v].set_is_shared(true);
        if let Some(n) = self.ev.vertices.state_mut(v) {
            n.shared = true;
            n.share_conjunct = Some(c);
        }
        self.ev.vertices.add_shared(v, info);
        self.ev.vertices[v].set_opened_shared(info.opened || info.conjunct_opened);
        let a = &self.ev.vertices[arc];
        let may_attach = !a.label.is_let() && !a.anonymous();
        if self.is_detached(arc) && may_attach && self.ev.scheduler().start(arc)? {
            self.ev
                .vertices
                .if_unfinished(arc, |state| state.parent = v);
        }
        Ok(())
    }

    pub(crate) fn share_if_possible(
        &mut self,
        v: VId,
        c: Conjunct,
        arc: VId,
        info: CloseInfo,
    ) -> bool {
        let (x, a, n) = (
            &self.ev.vertices[v],
            &self.ev.vertices[arc],
            self.ev.vertices.state(v),
        );
        let inline = x.non_rooted() || x.dynamic();
        if !x.arcs.is_empty()
            || a.non_rooted()
            || a.dynamic()
            || info.cycle == Cyclic::Yes && inline
            || n.no_sharing
            || n.shared
            || self.ev.reg.errs.is_some()
            || x.closed_recursive() && !a.closed_recursive()
            || a.label.is_let()
            // A definition's constraints on its own fields apply to those of the value.
            || self.ev.partial && !a.label.is_regular()
            || !self.ev.view().may_share(v, arc)
        {
            return false;
        }
        self.share(v, c, arc, info).is_ok()
    }
}
