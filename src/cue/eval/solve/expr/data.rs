//! Copies values as plain data, to check them against schemas.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::FxHashMap;

use super::Expressions;
use crate::eval::library::R;
use crate::eval::model::kind::ArcType;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{NId, Status, VId};

impl Expressions<'_> {
    /// Returns a copy of a value as open data, with only regular fields and with defaults selected.
    pub(super) fn data_copy(&mut self, v: VId) -> R<VId> {
        let mut seen = FxHashMap::default();
        self.as_data(v, &mut seen)
    }

    fn as_data(&mut self, v: VId, seen: &mut FxHashMap<VId, VId>) -> R<VId> {
        if let Some(w) = seen.get(&v) {
            return Ok(*w);
        }
        self.ev.unifier().finalize_inner(v)?;
        let src = self.ev.deref(v);
        let mut x = self.ev.vertices[src].clone();
        x.label = self.ev.vertices[v].label;
        x.parent = self.ev.vertices[v].parent;
        x.arc = self.ev.vertices[v].arc;
        x.state = NId::NONE;
        x.status = Status::Finalized;
        x.set_is_data(true);
        x.set_closed_recursive(false);
        x.set_closed_here(false);
        x.set_is_shared(false);
        x.set_index(None);
        for c in &mut x.conjuncts {
            c.info.def = 0;
            c.info.embed = 0;
            c.info.outer = 0;
        }
        let arcs = std::mem::take(&mut x.arcs);
        x.base = self.data_of(x.base, seen)?;
        let w = self.ev.new_vertex(x);
        seen.insert(v, w);
        for a in arcs {
            let x = &self.ev.vertices[a];
            if x.arc == ArcType::Member && x.label.is_regular() {
                let a = stacker::maybe_grow(64 * 1024, 2 * 1024 * 1024, || self.as_data(a, seen))?;
                self.ev.vertices.push_arc(w, a);
            }
        }
        Ok(w)
    }

    fn data_of(&mut self, base: Val, seen: &mut FxHashMap<VId, VId>) -> R<Val> {
        let Data::Disj(d) = base.data else {
            return Ok(base);
        };
        let mut d = self.ev.disjunction(d).clone();
        if d.defaults == 1 {
            let first = d.values[0];
            return match first.data {
                Data::Vertex(x) => {
                    let x = self.as_data(x, seen)?;
                    Ok(Val::new(Data::Vertex(x), first.pos))
                }
                _ => Ok(first),
            };
        }
        if d.defaults > 1 {
            d.values.truncate(d.defaults);
        }
        for val in &mut d.values {
            if let Data::Vertex(x) = val.data {
                val.data = Data::Vertex(self.as_data(x, seen)?);
            }
        }
        Ok(self.ev.values.new_disj(d, base.pos))
    }
}
