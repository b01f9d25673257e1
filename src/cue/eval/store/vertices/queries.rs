//! Reads and links vertices without evaluating them.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::FxHashMap;

use super::Vertices;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::Kind;
use crate::eval::model::label::Label;
use crate::eval::model::value::{Concreteness, Data, Val};
use crate::eval::model::vertex::index::MAX_LINEAR;
use crate::eval::model::vertex::{CloseInfo, VId};
use crate::syntax::source::Pos;

impl Vertices {
    pub(crate) fn set_embed_closedness(&mut self, v: VId, arc: VId) {
        let a = &self[arc];
        let (recursive, here) = (a.closed_recursive(), a.closed_here());
        if let Some(n) = self.state_mut(v) {
            if recursive {
                n.embed_closedness = 2;
            } else if here && n.embed_closedness < 1 {
                n.embed_closedness = 1;
            }
        }
    }

    /// Returns the arc with this label, even if it is optional or pending. Nothing is evaluated.
    pub(crate) fn arc_raw(&self, v: VId, label: Label) -> Option<VId> {
        let x = &self[v];
        let has_label = |a: &VId| self[*a].label == label;
        match x.index() {
            Some(index) => index.get(&label).copied(),
            None if x.arcs.len() > MAX_LINEAR => {
                let place = label.is_int().then(|| x.arcs.get(label.index()))?;
                place.copied().filter(has_label)
            }
            None => x.arcs.iter().copied().find(has_label),
        }
    }

    pub(crate) fn push_arc(&mut self, v: VId, arc: VId) {
        let label = self[arc].label;
        let x = &mut self[v];
        x.arcs.push(arc);
        let place = x.arcs.len() - 1;
        if let Some(index) = x.index_mut() {
            index.entry(label).or_insert(arc);
        } else if place == MAX_LINEAR || place > MAX_LINEAR && label != Label::index_of(place) {
            self.index_arcs(v);
        }
    }

    /// Builds an index of the arcs of a vertex that has many. A list needs none as long as each
    /// element is at its own index.
    pub(crate) fn index_arcs(&mut self, v: VId) {
        self[v].set_index(None);
        let arcs = &self[v].arcs;
        let is_element = |(i, a): (usize, &VId)| self[*a].label == Label::index_of(i);
        if arcs.len() <= MAX_LINEAR || arcs.iter().enumerate().all(is_element) {
            return;
        }
        let mut index = FxHashMap::default();
        for a in &self[v].arcs {
            index.entry(self[*a].label).or_insert(*a);
        }
        self[v].set_index(Some(Box::new(index)));
    }

    /// Returns the labels from the root to a vertex.
    pub(crate) fn path(&self, v: VId) -> Vec<Label> {
        let mut out = Vec::new();
        let mut v = v;
        loop {
            let x = &self[v];
            if !x.parent.is_some() {
                break;
            }
            let own = self[x.parent].base.data == Data::Vertex(v);
            if x.label != Label::NONE && !own {
                out.push(x.label);
            }
            v = x.parent;
        }
        out.reverse();
        out
    }

    pub(crate) fn is_closed_struct(&self, v: VId) -> bool {
        let x = &self[v];
        match x.base.data {
            Data::Vertex(_) => x.closed_recursive() && !x.has_ellipsis(),
            Data::Struct | Data::Disj(_) => x.closed_recursive() || x.closed_here(),
            _ => false,
        }
    }

    pub(crate) fn is_open_struct(&self, v: VId) -> bool {
        let x = &self[v];
        x.has_ellipsis() || !x.closed_here() && !self.is_closed_struct(v)
    }

    /// Makes a vertex inherit the closedness of its parent. This happens once, before its first
    /// conjunct.
    pub(crate) fn inherit_closedness(&mut self, v: VId) {
        if self[v].placed() {
            return;
        }
        let parent = self[v].parent;
        let closed = parent.is_some() && self[parent].closed_recursive();
        let x = &mut self[v];
        x.set_placed(true);
        let closed = closed || x.label.is_definition();
        x.set_closed_recursive(x.closed_recursive() || closed);
    }

    /// Keeps the working state of a vertex alive until the hold is released.
    pub(crate) fn hold(&mut self, v: VId) {
        self.if_unfinished(v, |state| state.ref_count += 1);
    }

    /// Releases a hold. The vertex may have another state by now, or none, because a finished
    /// vertex that is discarded loses its state even while it is held.
    pub(crate) fn release_hold(&mut self, v: VId) {
        if let Some(n) = self.state_mut(v) {
            n.ref_count = n.ref_count.saturating_sub(1);
        }
    }

    pub(crate) fn add_shared(&mut self, v: VId, info: CloseInfo) {
        if let Some(n) = self.state_mut(v) {
            if n.shared_infos.is_empty() || n.share_cycle < info.cycle {
                n.share_cycle = info.cycle;
            }
            n.shared_infos.push(info);
        }
    }

    /// Returns the vertex that holds the value, following shared structure and chosen disjuncts.
    pub(crate) fn deref(&self, mut v: VId) -> VId {
        while let Data::Vertex(w) = self[v].base.data {
            v = w;
        }
        v
    }

    pub(crate) fn concreteness(&self, v: Val) -> Concreteness {
        match v.data {
            Data::Err(_) => Concreteness::Bottom,
            Data::Kind(Kind::TOP) => Concreteness::Any,
            Data::Kind(_) => Concreteness::Type,
            Data::Bound(_) | Data::Conj(_) | Data::Disj(_) | Data::Validator(_) => {
                Concreteness::Constraint
            }
            Data::Vertex(v) => match self[v].base.data {
                Data::Unset | Data::Struct | Data::List(_) => Concreteness::Concrete,
                _ => self.concreteness(self[v].base),
            },
            _ => Concreteness::Concrete,
        }
    }

    /// Returns true if a value is a concrete scalar, and not a vertex that holds one.
    pub(crate) fn is_scalar(&self, v: Val) -> bool {
        !matches!(v.data, Data::Vertex(_)) && self.is_concrete(v) && v.err().is_none()
    }

    /// Returns true if the base of a vertex is a string, a number or the like.
    pub(crate) fn is_plain_scalar(&self, base: Val) -> bool {
        self.is_scalar(base) && !matches!(base.data, Data::Struct | Data::List(_))
    }

    pub(crate) fn is_concrete(&self, v: Val) -> bool {
        !v.is_unset() && self.concreteness(v) <= Concreteness::Concrete
    }

    /// Returns true if a base value marks a running evaluation. It follows shared vertices.
    pub(crate) fn is_cycle(&self, base: Val) -> bool {
        match base.data {
            Data::Vertex(v) => self[self.deref(v)].base.data == Val::CYCLE.data,
            data => data == Val::CYCLE.data,
        }
    }

    pub(crate) fn deref_disjunct(&self, mut v: VId) -> VId {
        while let Data::Vertex(w) = self[v].base.data
            && self[w].is_disjunct()
        {
            v = w;
        }
        v
    }

    pub(crate) fn deref_non_disjunct(&self, mut v: VId) -> VId {
        while let Data::Vertex(w) = self[v].base.data
            && !self[w].is_disjunct()
        {
            v = w;
        }
        v
    }

    pub(crate) fn deref_non_rooted(&self, mut v: VId) -> VId {
        while let Data::Vertex(w) = self[v].base.data {
            let arc = &self[w];
            if arc.is_disjunct() || self[v].is_shared() && !arc.label.is_let() {
                return v;
            }
            v = w;
        }
        v
    }

    pub(crate) fn deref_non_shared(&self, v: VId) -> VId {
        if self.state(v).shared && self[v].state.is_some() {
            v
        } else {
            self.deref(v)
        }
    }

    /// Returns the original of a vertex that was copied for a disjunct. It follows shared vertices
    /// first.
    pub(crate) fn origin_of(&self, v: VId) -> VId {
        self.origin_behind(v).0
    }

    /// Like [`Vertices::origin_of`], but also returns the number of shared vertices on the way.
    pub(crate) fn origin_behind(&self, mut v: VId) -> (VId, usize) {
        let mut aliases = 0;
        while let Data::Vertex(w) = self[v].base.data {
            v = w;
            aliases += 1;
        }
        let u = self[v].underlying;
        (if u.is_some() { u } else { v }, aliases)
    }

    pub(crate) fn same(&self, a: VId, b: VId) -> bool {
        a == b || self.origin_of(a) == self.origin_of(b)
    }

    /// Returns the error of a vertex, following shared vertices.
    pub(crate) fn bottom(&self, v: VId) -> ErrId {
        self[self.deref(v)].base.err().unwrap_or(ErrId::NONE)
    }

    pub(crate) fn is_err(&self, v: VId) -> bool {
        self.bottom(v).is_some()
    }

    pub(crate) fn is_data(&self, v: VId) -> bool {
        let x = &self[v];
        x.is_data() || x.conjuncts.is_empty()
    }

    pub(crate) fn is_list(&self, v: VId) -> bool {
        matches!(self[v].base.data, Data::List(_))
    }

    pub(crate) fn is_closed_list(&self, v: VId) -> bool {
        self[v].base.data == Data::List(false)
    }

    /// Returns the position at which a value was written.
    pub(crate) fn pos_of(&self, mut v: Val) -> Pos {
        while let Data::Vertex(x) = v.data {
            v = self[x].base;
            if matches!(v.data, Data::Struct | Data::List(_) | Data::Unset) {
                return Pos::NONE;
            }
        }
        v.pos
    }

    /// Returns true if a vertex has no fields or elements, and does not share another's value.
    pub(crate) fn is_value_alone(&self, v: VId) -> bool {
        !matches!(
            self[v].base.data,
            Data::Struct | Data::List(_) | Data::Unset | Data::Vertex(_)
        )
    }
}
