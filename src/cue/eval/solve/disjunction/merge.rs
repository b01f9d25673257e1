//! Merges the alternatives of a disjunction that have the same value.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::Disjunctions;
use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::state::{DefaultMode, TaskState};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Item, Status, VId};
use crate::eval::solve::expr::equal::STRUCTURAL;

impl Disjunctions<'_> {
    pub(super) fn append_disjunct(&mut self, list: &mut Vec<VId>, x: VId, flags: u8) -> R<()> {
        self.ev.count_looks(x, list.len());
        for y in list.iter().copied() {
            if y == x || self.ev.is_over() {
                return Ok(());
            }
            if !self.same_disjunct(x, y, flags)? || self.ev.unknown_values().may_differ_later(x, y)
            {
                continue;
            }
            let (dx, dy) = (self.ev.deref(x), self.ev.deref(y));
            if self.ev.vertices.is_closed_list(dx) && self.ev.vertices.is_list(dy) {
                self.ev.vertices[dy].base.data = Data::List(false);
            }
            if self.ev.vertices.state(x).default_mode == DefaultMode::Is {
                self.ev
                    .vertices
                    .if_unfinished(y, |state| state.default_mode = DefaultMode::Is);
            }
            self.ev.closedness().merge_evidence(y, x);
            self.free_copy(x);
            return Ok(());
        }
        list.push(x);
        Ok(())
    }

    fn same_disjunct(&mut self, x: VId, y: VId, flags: u8) -> R<bool> {
        let (dx, dy) = (self.ev.deref(x), self.ev.deref(y));
        let done = |e: &Evaluator, v: VId| e.vertices[v].status == Status::Finalized;
        if done(self.ev, dx) && done(self.ev, dy) {
            let (a, b) = (Val::bare(Data::Vertex(dx)), Val::bare(Data::Vertex(dy)));
            return self.ev.expressions().equal(a, b, flags);
        }
        if !self.equal_partial(x, y)? {
            return Ok(false);
        }
        let a = self.partial_value(x, dx);
        let b = self.partial_value(x, dy);
        let plain = |v: Val| !matches!(v.data, Data::Struct | Data::List(_) | Data::Unset);
        Ok(!plain(a) || !plain(b) || self.ev.expressions().equal(a, b, STRUCTURAL)?)
    }

    fn partial_value(&mut self, x: VId, d: VId) -> Val {
        let base = self.ev.vertices[d].base;
        if base.is_unset() || self.ev.vertices.is_cycle(base) {
            self.ev.unifier().validators(x)
        } else {
            base
        }
    }

    fn equal_partial(&mut self, x: VId, y: VId) -> R<bool> {
        self.ev.count_looks(x, 160);
        let (sx, sy) = (self.ev.scheduler().start(x)?, self.ev.scheduler().start(y)?);
        if !sx && !sy {
            let (a, b) = (Val::bare(Data::Vertex(x)), Val::bare(Data::Vertex(y)));
            return self.ev.expressions().equal(a, b, STRUCTURAL);
        }
        if sx != sy || !self.equal_node(x, y)? {
            return Ok(false);
        }
        let (px, py) = (
            self.ev.vertices[x].patterns().to_vec(),
            self.ev.vertices[y].patterns().to_vec(),
        );
        if px.len() != py.len() {
            return Ok(false);
        }
        for (a, b) in px.iter().zip(&py) {
            self.ev.unifier().finalize_inner(a.constraint)?;
            self.ev.unifier().finalize_inner(b.constraint)?;
            let (a, b) = (Data::Vertex(a.constraint), Data::Vertex(b.constraint));
            if !self
                .ev
                .expressions()
                .equal(Val::bare(a), Val::bare(b), STRUCTURAL)?
            {
                return Ok(false);
            }
        }
        if self.ev.vertices[x].arcs.len() != self.ev.vertices[y].arcs.len() {
            return Ok(false);
        }
        for a in self.ev.vertices[x].arcs.clone() {
            match self.ev.vertices.arc_raw(y, self.ev.vertices[a].label) {
                Some(b) if self.ev.nested(|e| e.disjunctions().equal_partial(a, b))? => {}
                _ => return Ok(false),
            }
        }
        Ok(true)
    }

    fn equal_node(&mut self, x: VId, y: VId) -> R<bool> {
        let (a, b) = (self.ev.vertices.state(x), self.ev.vertices.state(y));
        if a.kind != b.kind || a.has_top != b.has_top || a.checks.len() != b.checks.len() {
            return Ok(false);
        }
        let ready = |e: &Evaluator,
                     n: &crate::eval::model::state::VertexState,
                     m: &crate::eval::model::state::VertexState| {
            n.tasks
                .iter()
                .map(|t| &e.tasks[*t])
                .filter(|t| t.state == TaskState::Ready)
                .all(|t| m.tasks.iter().any(|u| e.tasks[*u].subject == t.subject))
        };
        if !ready(self.ev, a, b) || !ready(self.ev, b, a) {
            return Ok(false);
        }
        let mut pairs = vec![(a.scalar, b.scalar), (a.lower, b.lower), (a.upper, b.upper)];
        for (c, d) in a.checks.iter().zip(&b.checks) {
            if let (Item::Val(c), Item::Val(d)) = (c.item, d.item) {
                pairs.push((c, d));
            }
        }
        for (p, q) in pairs {
            let same = p.data == q.data
                || !p.is_unset()
                    && !q.is_unset()
                    && self.ev.expressions().equal(p, q, STRUCTURAL)?;
            if !same {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
