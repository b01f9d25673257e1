//! Copies a finished value with some parts left out or replaced, for display.

use rustc_hash::FxHashMap;

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::model::label::Label;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{NId, Status, VId, Vertex};

/// The replacement for the value at a path.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Instead {
    /// The field is left out.
    Nothing,
    /// Another value.
    Value(Val),
}

/// The replacements below one vertex.
#[derive(Default)]
struct Parts {
    instead: Option<Instead>,
    below: FxHashMap<Label, Parts>,
}

impl Evaluator {
    /// Returns a copy of a finished vertex in which some fields are left out or replaced. Paths are
    /// relative to the vertex, and those that do not exist are ignored. The original is unchanged,
    /// and the copy shares everything else with it.
    pub fn altered(&mut self, v: VId, parts: &[(Vec<Label>, Instead)]) -> VId {
        let mut top = Parts::default();
        for (path, instead) in parts {
            let at = path
                .iter()
                .fold(&mut top, |at, label| at.below.entry(*label).or_default());
            at.instead = Some(*instead);
        }
        self.editor().altered_vertex(v, &top)
    }
}

impl Editor<'_> {
    fn altered_vertex(&mut self, v: VId, parts: &Parts) -> VId {
        let holder = self.ev.default_vertex(v);
        let mut copy = self.ev.vertices[holder].clone();
        copy.state = NId::NONE;
        copy.status = Status::Finalized;
        copy.label = self.ev.vertices[v].label;
        copy.set_index(None);
        let mut arcs = Vec::with_capacity(copy.arcs.len());
        for arc in copy.arcs {
            let label = self.ev.vertices[arc].label;
            match parts.below.get(&label) {
                None => arcs.push(arc),
                Some(Parts {
                    instead: Some(Instead::Nothing),
                    ..
                }) => {}
                Some(Parts {
                    instead: Some(Instead::Value(val)),
                    ..
                }) => {
                    arcs.push(self.replaced(arc, *val));
                }
                Some(inner) => arcs.push(self.altered_vertex(arc, inner)),
            }
        }
        copy.arcs = arcs.into();
        let copy = self.ev.new_vertex(copy);
        self.ev.vertices.index_arcs(copy);
        copy
    }

    fn replaced(&mut self, arc: VId, val: Val) -> VId {
        let old = &self.ev.vertices[arc];
        let mut fresh = Vertex::new(old.parent, old.label, old.arc);
        fresh.conjuncts = old.conjuncts.clone();
        fresh.base = Val {
            data: val.data,
            pos: old.base.pos,
        };
        fresh.status = Status::Finalized;
        debug_assert!(!matches!(val.data, Data::Vertex(_)));
        self.ev.new_vertex(fresh)
    }
}
