//! All that the printers, the standard library and the search for references may ask of a vertex
//! or a frame. The tables themselves are private to the evaluator.

use super::View;
use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::notes::Undecided;
use crate::eval::model::value::Val;
use crate::eval::model::vertex::{Conjunct, Env, EnvId, Pattern, Status, StructInfo, VId};
use crate::eval::store::vertices::Vertices;
use crate::syntax::source::Pos;

/// A vertex, as far as it is evaluated.
#[derive(Clone, Copy)]
pub(crate) struct Node<'e> {
    all: &'e Vertices,
    id: VId,
}

impl Evaluator {
    #[inline]
    pub(crate) fn node(&self, id: VId) -> Node<'_> {
        Node {
            all: &self.vertices,
            id,
        }
    }
}

impl<'e> Node<'e> {
    #[inline]
    pub(crate) fn label(self) -> Label {
        self.all[self.id].label
    }

    /// Returns the parent, or `VId::NONE`.
    #[inline]
    pub(crate) fn parent(self) -> VId {
        self.all[self.id].parent
    }

    /// Returns whether the field is regular, required or optional.
    #[inline]
    pub(crate) fn arc(self) -> ArcType {
        self.all[self.id].arc
    }

    /// Returns the value without the fields.
    #[inline]
    pub(crate) fn base(self) -> Val {
        self.all[self.id].base
    }

    #[inline]
    pub(crate) fn status(self) -> Status {
        self.all[self.id].status
    }

    /// Returns its own fields, and not those of a vertex that it shares.
    #[inline]
    pub(crate) fn arcs(self) -> &'e [VId] {
        &self.all[self.id].arcs
    }

    #[inline]
    pub(crate) fn field(self, label: Label) -> Option<VId> {
        self.all.arc_raw(self.id, label)
    }

    #[inline]
    pub(crate) fn conjuncts(self) -> &'e [Conjunct] {
        &self.all[self.id].conjuncts
    }

    #[inline]
    pub(crate) fn structs(self) -> &'e [StructInfo] {
        &self.all[self.id].structs
    }

    #[inline]
    pub(crate) fn patterns(self) -> &'e [Pattern] {
        self.all[self.id].patterns()
    }

    #[inline]
    pub(crate) fn undecided(self) -> &'e [Undecided] {
        self.all[self.id].undecided()
    }

    /// Returns true if the vertex is closed with all its fields, as a definition is.
    #[inline]
    pub(crate) fn closed_recursive(self) -> bool {
        self.all[self.id].closed_recursive()
    }

    #[inline]
    pub(crate) fn closed_here(self) -> bool {
        self.all[self.id].closed_here()
    }

    #[inline]
    pub(crate) fn is_disjunct(self) -> bool {
        self.all[self.id].is_disjunct()
    }

    #[inline]
    pub(crate) fn dynamic(self) -> bool {
        self.all[self.id].dynamic()
    }

    #[inline]
    pub(crate) fn is_leaf(self) -> bool {
        self.all[self.id].is_leaf()
    }

    #[inline]
    pub(crate) fn anonymous(self) -> bool {
        self.all[self.id].anonymous()
    }

    #[inline]
    pub(crate) fn is_error(self) -> bool {
        self.all.is_err(self.id)
    }

    #[inline]
    pub(crate) fn is_data(self) -> bool {
        self.all.is_data(self.id)
    }

    #[inline]
    pub(crate) fn is_closed_struct(self) -> bool {
        self.all.is_closed_struct(self.id)
    }

    #[inline]
    pub(crate) fn is_closed_list(self) -> bool {
        self.all.is_closed_list(self.id)
    }

    #[inline]
    pub(crate) fn error(self) -> ErrId {
        self.all.bottom(self.id)
    }

    #[inline]
    pub(crate) fn is_open_struct(self) -> bool {
        self.all.is_open_struct(self.id)
    }

    #[inline]
    pub(crate) fn is_list(self) -> bool {
        self.all.is_list(self.id)
    }

    /// Follows shared vertices, up to an alternative of a disjunction.
    #[inline]
    pub(crate) fn shared(self) -> VId {
        self.all.deref_non_disjunct(self.id)
    }

    /// Follows a disjunction to the alternative that is left.
    #[inline]
    pub(crate) fn alternative(self) -> VId {
        self.all.deref_disjunct(self.id)
    }

    #[inline]
    pub(crate) fn is_value_alone(self) -> bool {
        self.all.is_value_alone(self.id)
    }
}

impl View<'_> {
    #[inline]
    pub(crate) fn frame(&self, env: EnvId) -> Env {
        self.ev.frames[env]
    }

    /// Returns the frame that is `levels` further out.
    #[inline]
    pub(crate) fn outer_frame(&self, env: EnvId, levels: u32) -> EnvId {
        self.ev.frames.outer(env, levels)
    }

    #[inline]
    pub(crate) fn is_concrete(&self, value: Val) -> bool {
        self.ev.vertices.is_concrete(value)
    }

    #[inline]
    pub(crate) fn is_scalar(&self, value: Val) -> bool {
        self.ev.vertices.is_scalar(value)
    }

    #[inline]
    pub(crate) fn is_plain_scalar(&self, value: Val) -> bool {
        self.ev.vertices.is_plain_scalar(value)
    }

    #[inline]
    pub(crate) fn pos_of(&self, value: Val) -> Pos {
        self.ev.vertices.pos_of(value)
    }
}
