//! Makes the vertices that the functions of the standard library need.

use crate::eval::Evaluator;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::value::Val;
use crate::eval::model::vertex::{CloseInfo, Conjunct, EnvId, Item, VId, Vertex};

impl Evaluator {
    /// Returns the vertex of a document, at the path of the running call.
    pub(crate) fn add_document(&mut self, x: XId, is_file: bool) -> VId {
        let conjunct = Conjunct {
            item: Item::Expr(x),
            env: EnvId::NONE,
            info: self.reg.info,
        };
        let v = self.inserter().inline_vertex([conjunct]);

        let at = self.reg.vertex;
        if at.is_some() {
            self.place_beside(v, at);
            self.set_label(v, self.label(at));

            // It is not a field of that struct, so it does not inherit its closedness.
            self.scheduler().create_state(v);
            self.vertices
                .if_unfinished(v, |state| state.drop_parent_reqs = true);
        }
        self.vertices[v].set_dynamic(!is_file);
        v
    }

    /// Returns a vertex with the same place and the same conjuncts.
    pub(crate) fn unevaluated_copy(&mut self, v: VId) -> VId {
        let original = &self.vertices[v];
        let mut copy = Vertex::new(original.parent, original.label, ArcType::Member);
        copy.conjuncts = original.conjuncts.clone();
        self.new_vertex(copy)
    }

    /// Returns a copy that is in no table, with all that is evaluated so far.
    pub(crate) fn vertex_for_editing(&self, v: VId) -> Vertex {
        self.vertices[v].clone()
    }

    /// Gives a vertex the parent of another, for the paths in its messages.
    pub(crate) fn place_beside(&mut self, v: VId, sibling: VId) {
        self.vertices[v].parent = self.vertices[sibling].parent;
    }

    pub(crate) fn set_label(&mut self, v: VId, label: Label) {
        self.vertices[v].label = label;
    }

    pub(crate) fn add_conjunct(&mut self, v: VId, conjunct: Conjunct) {
        self.vertices[v].conjuncts.push(conjunct);
    }

    /// Unifies a value into a field that is not evaluated yet.
    pub(crate) fn add_to_field(&mut self, v: VId, label: Label, value: Val) {
        let (field, _) = self.inserter().get_arc(v, label, ArcType::Member);
        self.add_conjunct(
            field,
            Conjunct {
                item: Item::Val(value),
                env: EnvId::NONE,
                info: CloseInfo::default(),
            },
        );
    }
}
