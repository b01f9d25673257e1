//! Frees the working state of vertices that are finished.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use smallvec::{SmallVec, smallvec};

use super::Unifier;
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Status, VId};
use crate::eval::solve::limit::FAR_LOOKS;

impl Unifier<'_> {
    /// Frees the working state of the children of a finished vertex, unless something still needs
    /// it.
    pub(super) fn reclaim(&mut self, v: VId) {
        let n = self.ev.vertices.state(v);
        if n.ref_count > 0 || n.is_disjunct {
            return;
        }
        for t in self.ev.vertices.take(v, |state| &mut state.temporaries) {
            self.release(t);
        }
        for i in 0..self.ev.vertices[v].arcs.len() {
            let a = self.ev.vertices[v].arcs[i];
            self.free_arc_state(a);
        }
        let x = &self.ev.vertices[v];
        let late = |p: VId| {
            self.ev.vertices[p].status == Status::Finalized && !self.ev.vertices.has_state(p)
        };
        if !x.parent.is_some() || x.label.is_let() || late(x.parent) {
            self.free_arc_state(v);
        }
    }

    pub(super) fn free_arc_state(&mut self, a: VId) {
        if !self.ev.vertices.has_state(a)
            || self.ev.vertices.state(a).ref_count > 0
            || self.ev.vertices.state(a).is_disjunct
        {
            return;
        }
        if self.ev.vertices[a].status == Status::Finalized
            && self.ev.vertices.state(a).has_disjunction
            || self.ev.vertices.deref_disjunct(a) != a
        {
            self.release(a);
        }
        self.ev.scheduler().free_state(a);
    }

    /// Returns true if a vertex is a root whose fields need no closedness check. Their working
    /// state can be freed as soon as they are finished.
    pub(super) fn is_unchecked_root(&self, v: VId) -> bool {
        !self.ev.vertices[v].parent.is_some()
            && self.ev.vertices.state(v).reqs.is_empty()
            && !self.ev.vertices.state(v).is_disjunct
    }

    /// Frees the working state of a subtree that is not used any more, and of the alternatives in
    /// it.
    pub(crate) fn release(&mut self, v: VId) {
        let mut list: SmallVec<[VId; 16]> = smallvec![v];
        while let Some(v) = list.pop() {
            self.ev
                .count_looks(v, FAR_LOOKS + self.ev.vertices[v].arcs.len());
            if self.ev.is_over() {
                return;
            }
            if self.ev.vertices.state(v).ref_count > 0 {
                continue;
            }
            if self.ev.vertices[v].status == Status::Finalized {
                self.push_alternatives(v, &mut list);
                self.ev.scheduler().free_state(v);
            }
            self.push_own_arcs(v, &mut list);
        }
    }

    /// Frees the working state of the fields of a vertex that now shares the value of another.
    pub(crate) fn discard(&mut self, v: VId) {
        let mut list: SmallVec<[VId; 16]> = smallvec![v];
        while let Some(v) = list.pop() {
            self.ev
                .count_looks(v, FAR_LOOKS + self.ev.vertices[v].arcs.len());
            if self.ev.is_over() {
                return;
            }
            if self.ev.vertices.state(v).ref_count > 0 {
                continue;
            }
            self.push_alternatives(v, &mut list);
            if self.ev.vertices.state(v).blocking.is_empty() {
                self.ev.scheduler().free_state(v);
            }
            self.push_own_arcs(v, &mut list);
        }
    }

    fn push_own_arcs(&self, v: VId, list: &mut SmallVec<[VId; 16]>) {
        let own = |a: &VId| self.ev.vertices[*a].parent == v && !self.ev.vertices[*a].is_leaf();
        list.extend(self.ev.vertices[v].arcs.iter().copied().filter(own));
    }

    /// Adds to `list` the copies in which the alternatives of a vertex were tried, if they have
    /// working state.
    fn push_alternatives(&self, v: VId, list: &mut SmallVec<[VId; 16]>) {
        let copy = |w: VId| self.ev.vertices[w].is_disjunct() && self.ev.vertices.has_state(w);
        match self.ev.vertices[v].base.data {
            Data::Vertex(w) if copy(w) => list.push(w),
            Data::Disj(d) => {
                list.extend(
                    self.ev
                        .disjunction(d)
                        .values
                        .iter()
                        .filter_map(|val| match val.data {
                            Data::Vertex(w) if copy(w) => Some(w),
                            _ => None,
                        }),
                )
            }
            _ => {}
        }
        list.extend(
            self.ev
                .vertices
                .state(v)
                .disjuncts
                .iter()
                .copied()
                .filter(|w| copy(*w)),
        );
    }
}
