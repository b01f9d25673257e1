//! The nodes of the value tree, and the conjuncts that they are made of.

use rustc_hash::FxHashMap;
use smallvec::SmallVec;
use thin_vec::ThinVec;

use super::history::{MarkId, PlaceId};
use super::key::Key;
use super::kind::{ArcType, Kind};
use super::label::Label;
use super::notes::{Notes, Undecided};
use super::program::{DId, SId, XId, ids};
use super::value::{Data, Val};

ids! {
    /// A vertex of the value tree; 0 is none.
    VId,
    /// A frame, which binds a struct literal to the vertex that it was unified into. 0 is the
    /// outermost.
    EnvId,
    /// A reference through which a conjunct came. 0 is none.
    RefId,
    /// The working state of a vertex. 0 is none.
    NId,
    /// One run of a step; 0 is none.
    TId,
}

/// The history of a conjunct, which decides closedness, cycles and the order of fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CloseInfo {
    pub(crate) marks: MarkId,
    pub(crate) trail: RefId,
    pub(crate) place: PlaceId,
    /// The number of the choice in whose alternative the conjunct stands, from 1. Otherwise 0.
    pub(crate) within: u16,
    /// True if the conjunct came through a definition.
    pub(crate) from_def: bool,
    /// True if the conjunct is a vertex of which only the data counts.
    pub(crate) is_data: bool,
}

/// The content of a conjunct.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Item {
    /// An expression.
    Expr(XId),
    /// The value of a declaration.
    Decl(DId),
    /// An evaluated value.
    Val(Val),
}

/// One of the values that are unified into a vertex.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Conjunct {
    /// The expression or value.
    pub item: Item,
    /// The frame its names are looked up in.
    pub env: EnvId,
    /// Its history.
    pub info: CloseInfo,
}

impl Conjunct {
    pub(crate) fn new(x: XId, env: EnvId) -> Self {
        Self {
            item: Item::Expr(x),
            env,
            info: CloseInfo::default(),
        }
    }

    pub(crate) fn of_value(value: Val) -> Self {
        Self {
            item: Item::Val(value),
            env: EnvId::NONE,
            info: CloseInfo::default(),
        }
    }

    /// Returns a part of this conjunct, which has the same frame and history.
    #[inline]
    pub(crate) fn part(self, x: XId) -> Self {
        Self {
            item: Item::Expr(x),
            ..self
        }
    }
}

/// A reference through which a conjunct came.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct RefNode {
    /// The reference.
    pub expr: XId,
    /// The step before.
    pub next: RefId,
    pub(crate) target: Key,
    /// The vertex that the target was copied into.
    pub(crate) copy: VId,
    /// True if the target was on the trail already, or is an ancestor of the copy.
    pub(crate) repeats: bool,
}

/// A pattern constraint of a vertex.
#[derive(Clone, PartialEq, Debug)]
pub struct Pattern {
    /// The value that labels are matched against.
    pub pattern: Val,
    /// The vertex that holds the constraint's conjuncts.
    pub constraint: VId,
}

/// One use of a struct or list literal in a vertex.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Literal {
    pub(crate) x: XId,
    /// The literal's own frame.
    pub(crate) env: EnvId,
    /// The history that the literal gives to its fields.
    pub(crate) info: CloseInfo,
    pub(crate) has_ellipsis: bool,
}

/// How a vertex belongs to its parent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    /// A field or an element, which gets its conjuncts from the parent.
    Field,
    /// A root or a second version of a field. It has a path, but gets nothing from the parent.
    Apart,
    /// An operand or a `let`, which has no path. The parent is the struct in which it is written.
    Operand,
}

/// How much of a vertex is final.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Stage {
    Untouched,
    Begun,
    /// No step is left that could write to the vertex.
    Settled,
    /// The value is final, with everything below it.
    Finished,
}

/// A node of the value tree.
#[derive(Clone, Debug)]
pub struct Vertex {
    pub(crate) key: Key,
    pub(crate) parent: VId,
    pub(crate) label: Label,
    pub(crate) arc: ArcType,
    pub(crate) role: Role,
    pub(crate) stage: Stage,
    pub(crate) depth: u32,
    /// For a trial, the vertex whose alternatives are tried.
    pub(crate) owner: VId,
    pub(crate) has_choices: bool,
    pub(crate) is_closed: bool,
    pub(crate) is_let: bool,
    /// True if the vertex shares a target that `cue` copies. A copy prints its fields in another
    /// order.
    pub(crate) prints_as_copy: bool,
    /// The kinds that the conjuncts so far have in common.
    pub(crate) kind: Kind,
    /// The value without the fields, as it was when it was last asked for.
    pub(crate) base: Val,
    /// The number of the parent's patterns that were matched against the label.
    pub(crate) matched: u32,
    pub(crate) work: NId,
    pub(crate) conjuncts: SmallVec<Conjunct, 1>,
    pub(crate) arcs: ThinVec<VId>,
    body: Option<Box<Body>>,
    notes: Option<Box<Notes>>,
}

/// The parts of a vertex that only structs and lists have.
#[derive(Clone, Debug, Default)]
pub(crate) struct Body {
    pub(crate) literals: ThinVec<Literal>,
    /// The struct literals that were taken, each once, in the order of their first arrival.
    pub(crate) structs: ThinVec<SId>,
    /// True if one of them has arrived more than once.
    pub(crate) has_repeated_struct: bool,
    pub(crate) patterns: ThinVec<Pattern>,
    /// The fields by label, if there are many.
    pub(crate) index: Option<Box<FxHashMap<Label, VId>>>,
    /// The operands that are written in the vertex. They are freed with it.
    pub(crate) operands: ThinVec<VId>,
    /// The literals at or above the vertex that a definition closes by being embedded in them.
    pub(crate) closed_hosts: ThinVec<Key>,
    /// The places and bodies of the clauses that spell out structs further down.
    pub(crate) deep_clauses: ThinVec<(PlaceId, XId)>,
    /// The seals that a validator lifts, here and below.
    pub(crate) lifted: ThinVec<Key>,
    /// The number of literals from which `closed_hosts` was worked out.
    pub(crate) sealed_literals: u32,
    /// True if the fields are in the order of the text.
    pub(crate) is_sorted: bool,
}

impl Vertex {
    pub(crate) fn new(parent: VId, label: Label, role: Role) -> Self {
        Self {
            key: Key::NONE,
            parent,
            label,
            arc: ArcType::Member,
            role,
            stage: Stage::Untouched,
            depth: 0,
            owner: VId::NONE,
            has_choices: false,
            is_closed: false,
            is_let: false,
            prints_as_copy: false,
            kind: Kind::TOP,
            base: Val::UNSET,
            matched: 0,
            work: NId::NONE,
            conjuncts: SmallVec::new(),
            arcs: ThinVec::new(),
            body: None,
            notes: None,
        }
    }

    /// Returns the vertex as it was before its evaluation.
    pub(crate) fn unevaluated(&self) -> Self {
        Self {
            key: self.key,
            arc: self.arc,
            depth: self.depth,
            matched: self.matched,
            is_let: self.is_let,
            conjuncts: self.conjuncts.clone(),
            ..Self::new(self.parent, self.label, self.role)
        }
    }

    /// Returns a copy that keeps the present value, and has the same vertices as its fields.
    pub(crate) fn frozen(&self) -> Self {
        Self {
            stage: Stage::Finished,
            work: NId::NONE,
            ..self.clone()
        }
    }

    #[inline]
    pub(crate) fn is_finished(&self) -> bool {
        self.stage == Stage::Finished
    }

    /// Returns true for a lone reference, which points at its target.
    #[inline]
    pub(crate) fn is_shared(&self) -> bool {
        matches!(self.base.data, Data::Vertex(_)) && !self.has_choices
    }

    /// Returns true for a field or an element that is part of the data.
    #[inline]
    pub(crate) fn is_data(&self) -> bool {
        self.arc == ArcType::Member && self.label.is_regular()
    }

    #[inline]
    pub(crate) fn body(&self) -> Option<&Body> {
        self.body.as_deref()
    }

    #[inline]
    pub(crate) fn body_mut(&mut self) -> &mut Body {
        self.body.get_or_insert_default()
    }

    #[inline]
    pub(crate) fn literals(&self) -> &[Literal] {
        self.body().map_or(&[], |body| &body.literals)
    }

    #[inline]
    pub(crate) fn structs(&self) -> &[SId] {
        self.body().map_or(&[], |body| &body.structs)
    }

    pub(crate) fn has_repeated_struct(&self) -> bool {
        self.body().is_some_and(|body| body.has_repeated_struct)
    }

    #[inline]
    pub(crate) fn patterns(&self) -> &[Pattern] {
        self.body().map_or(&[], |body| &body.patterns)
    }

    pub(crate) fn has_ellipsis(&self) -> bool {
        self.literals().iter().any(|literal| literal.has_ellipsis)
    }

    #[inline]
    pub(crate) fn notes(&self) -> Option<&Notes> {
        self.notes.as_deref()
    }

    pub(crate) fn notes_mut(&mut self) -> &mut Notes {
        self.notes.get_or_insert_default()
    }

    pub(crate) fn may_change(&self) -> bool {
        self.notes().is_some_and(Notes::may_change)
    }

    pub(crate) fn undecided(&self) -> &[Undecided] {
        self.notes().map_or(&[], |notes| &notes.undecided)
    }

    pub(crate) fn list_bytes(&self) -> usize {
        let body = self.body().map_or(0, |body| {
            size_of::<Body>() + size_of_val(&body.literals[..])
        });
        let conjuncts = if self.conjuncts.spilled() {
            self.conjuncts.capacity()
        } else {
            0
        };
        body + conjuncts * size_of::<Conjunct>() + size_of_val(&self.arcs[..])
    }
}
