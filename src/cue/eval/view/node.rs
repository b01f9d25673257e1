//! All that the printers, the standard library and the search for references may ask of a vertex
//! or a frame. The tables themselves are private to the evaluator.

use rustc_hash::FxHashMap;

use super::View;
use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::history::{Frame, Turn};
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::notes::Undecided;
use crate::eval::model::program::{Expr, SId, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Item, Pattern, Role, VId};
use crate::eval::store::vertices::Vertices;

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
    /// Returns true if the path of the vertex has a definition.
    pub(crate) fn is_in_definition(self) -> bool {
        let line = self.all.upwards(self.id).map(|above| &self.all[above]);
        line.take_while(|vertex| vertex.role != Role::Operand)
            .any(|vertex| vertex.label.is_definition())
    }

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

    /// Returns its own fields, and not those of a vertex that it shares.
    #[inline]
    pub(crate) fn arcs(self) -> &'e [VId] {
        &self.all[self.id].arcs
    }

    #[inline]
    pub(crate) fn field(self, label: Label) -> Option<VId> {
        self.all.field(self.id, label)
    }

    #[inline]
    pub(crate) fn conjuncts(self) -> &'e [Conjunct] {
        &self.all[self.id].conjuncts
    }

    #[inline]
    pub(crate) fn structs(self) -> &'e [SId] {
        self.all[self.id].structs()
    }

    #[inline]
    pub(crate) fn patterns(self) -> &'e [Pattern] {
        self.all[self.id].patterns()
    }

    #[inline]
    pub(crate) fn undecided(self) -> &'e [Undecided] {
        self.all[self.id].undecided()
    }

    /// Returns true for the vertex of an expression that is no field.
    pub(crate) fn is_operand(self) -> bool {
        self.all[self.id].role == Role::Operand
    }

    /// Returns the vertex and those of which it is a field, from the inside out.
    pub(crate) fn holders(self) -> impl Iterator<Item = VId> {
        std::iter::successors(Some(self.id), move |v| {
            (self.all[*v].role == Role::Field).then_some(self.all[*v].parent)
        })
    }

    /// Returns true if one of its literals came through a definition.
    pub(crate) fn has_definition(self) -> bool {
        self.all[self.id]
            .literals()
            .iter()
            .any(|literal| literal.info.from_def)
    }

    pub(crate) fn literal_exprs(self) -> Vec<XId> {
        self.all[self.id]
            .literals()
            .iter()
            .map(|literal| literal.x)
            .collect()
    }

    /// Returns the kinds of the value, or those of its conjuncts if it has an error.
    pub(crate) fn possible_kinds(self, ev: &Evaluator) -> Kind {
        if self.is_error() {
            self.all[self.all.deref(self.id)].kind
        } else {
            ev.kind(Val::of(self.id))
        }
    }

    #[inline]
    pub(crate) fn is_error(self) -> bool {
        self.error().is_some()
    }

    #[inline]
    pub(crate) fn is_closed_struct(self) -> bool {
        let vertex = &self.all[self.id];
        vertex.is_closed || self.is_in_definition() && !vertex.has_ellipsis()
    }

    #[inline]
    pub(crate) fn error(self) -> ErrId {
        self.all.error(self.id)
    }

    #[inline]
    pub(crate) fn is_list(self) -> bool {
        matches!(self.base().data, Data::List(_))
    }

    /// Follows shared vertices, up to an alternative of a disjunction.
    #[inline]
    pub(crate) fn shared(self) -> VId {
        self.all.shared(self.id)
    }

    /// Returns true if the vertex shares a target that `cue` copies.
    pub(crate) fn prints_as_copy(self) -> bool {
        self.all[self.id].prints_as_copy
    }

    pub(crate) fn is_below(self, other: VId) -> bool {
        self.all.upwards(self.id).any(|above| above == other)
    }

    /// Follows a disjunction to the alternative that is left.
    #[inline]
    pub(crate) fn alternative(self) -> VId {
        self.all.alternative(self.id)
    }

    #[inline]
    pub(crate) fn is_value_alone(self) -> bool {
        self.all[self.id].literals().is_empty() || self.all[self.id].has_choices
    }
}

impl View<'_> {
    /// Returns the expressions through which a reference has brought literals to a vertex.
    pub(crate) fn copied_by(&self, v: VId, reference: XId) -> Vec<XId> {
        let literals = self.ev.vertices[v].literals().iter();
        let turns = literals.flat_map(|it| self.ev.frames.turns(it.info.place));
        let mut copied = Vec::from_iter(turns.filter_map(|place| match place.turn {
            Turn::Copy(_, x) if place.at == reference => Some(x),
            _ => None,
        }));
        copied.dedup();
        copied
    }

    /// Returns true if the way to a conjunct has this turn, here or further up.
    pub(crate) fn has_turn(&self, conjunct: &Conjunct, turn: Turn) -> bool {
        let mut turns = self.ev.frames.turns(conjunct.info.place);
        turns.any(|place| place.turn == turn)
    }

    /// For the only field of a literal, returns the body of the loop that spells out the way to it.
    pub(crate) fn loop_above(&self, conjunct: &Conjunct) -> Option<SId> {
        let turns = self.ev.frames.turns(conjunct.info.place);
        let round = turns
            .skip(1)
            .find(|place| !matches!(place.turn, Turn::Field | Turn::OwnRead))
            .filter(|place| matches!(place.turn, Turn::Round(_)))?;
        let siblings = |d| self.ev.program.struct_decls(self.ev.program.decl_struct(d));
        let is_alone = matches!(conjunct.item, Item::Decl(d) if siblings(d).len() == 1);
        match self.ev.program.expr(round.at) {
            Expr::Struct(body) if is_alone => Some(body),
            _ => None,
        }
    }

    /// Returns the frame of each literal in the struct of a field, by the frame around the literal.
    pub(crate) fn frames_beside(&self, field: VId) -> FxHashMap<(SId, EnvId), EnvId> {
        let parent = &self.ev.vertices[self.ev.vertices[field].parent];
        let frames = parent
            .literals()
            .iter()
            .filter_map(|it| match self.ev.program.expr(it.x) {
                Expr::Struct(literal) => Some(((literal, self.ev.frames[it.env].up), it.env)),
                _ => None,
            });
        frames.collect()
    }

    /// Returns true for a value such as a decoded document, which has the path of its reader only
    /// for messages.
    pub(crate) fn borrows_path(&self, v: VId) -> bool {
        let vertex = &self.ev.vertices[v];
        vertex.role == Role::Apart && matches!(&vertex.conjuncts[..], [only] if !only.env.is_some())
    }

    /// Counts the clauses around a declaration, within its own struct.
    pub(crate) fn clauses_around(&self, conjunct: &Conjunct) -> usize {
        let turns = self.ev.frames.turns(conjunct.info.place).skip(1);
        let turns = turns.filter(|place| place.turn != Turn::OwnRead);
        turns
            .take_while(|place| matches!(place.turn, Turn::Round(_)))
            .count()
    }

    /// Returns the outermost reference through which a conjunct came. It is 0 in a recursion.
    pub(crate) fn first_reference(&self, conjunct: &Conjunct) -> XId {
        let trail = || self.ev.frames.trail(conjunct.info.trail);
        let first = trail()
            .map(|visit| visit.expr)
            .filter(|x| x.is_some() && !self.ev.caches.closed_references.contains(x))
            .last();
        first
            .filter(|_| !trail().any(|visit| visit.repeats))
            .unwrap_or_default()
    }

    #[inline]
    pub(crate) fn frame(&self, env: EnvId) -> Frame {
        self.ev.frames[env]
    }

    /// Returns the frame that is `levels` further out.
    #[inline]
    pub(crate) fn outer_frame(&self, env: EnvId, levels: u32) -> EnvId {
        self.ev.frames.outer(env, levels)
    }
}
