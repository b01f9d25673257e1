//! Copies a finished value with some parts left out or replaced, for display.

use rustc_hash::FxHashMap;

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::model::label::Label;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Stage, VId};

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
        let copy = self.ev.new_vertex(self.ev.vertices[holder].frozen());
        self.ev.vertices[copy].label = self.ev.label(v);

        for arc in self.ev.vertices.take_fields(copy) {
            let field = match parts.below.get(&self.ev.label(arc)) {
                None => arc,
                Some(inner) => match inner.instead {
                    Some(Instead::Nothing) => continue,
                    Some(Instead::Value(val)) => self.replaced(arc, val),
                    None => self.altered_vertex(arc, inner),
                },
            };
            self.ev.vertices.push_field(copy, field);
        }
        copy
    }

    fn replaced(&mut self, arc: VId, val: Val) -> VId {
        let old = &self.ev.vertices[arc];
        let mut fresh = old.unevaluated();
        fresh.base = Val {
            data: val.data,
            pos: old.base.pos,
        };
        fresh.stage = Stage::Finished;
        debug_assert!(!matches!(val.data, Data::Vertex(_)));
        self.ev.new_vertex(fresh)
    }
}
