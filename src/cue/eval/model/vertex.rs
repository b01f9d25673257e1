//! The value tree: vertices, their conjuncts, and the frames in which names are looked up.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

pub(crate) mod index;

use rustc_hash::FxHashMap;
use smallvec::SmallVec;
use thin_vec::ThinVec;

use super::error::ErrId;
use super::kind::ArcType;
use super::label::Label;
use super::program::{DId, Program, SId, XId, ids};
use super::value::Val;
use crate::eval::model::notes::{Notes, Undecided};
use index::ConjunctIndex;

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
    /// A task; 0 is none.
    TId,
}

impl VId {
    /// The finished vertex without a value, which stands in for one that does not exist.
    pub(crate) const EMPTY: VId = VId(1);
}

/// A frame of an environment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Env {
    /// The next outer frame.
    pub up: EnvId,
    /// The vertex whose fields the frame declares.
    pub vertex: VId,
    /// The label a pattern matched.
    pub label: Label,
    /// The comprehension run that made it, or 0.
    pub run: u32,
}

/// Says whether a conjunct came through a cycle.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) enum Cyclic {
    #[default]
    No,
    Optional,
    Maybe,
    Yes,
}

/// The history of a conjunct: its groups, for closedness, and its references, for cycle detection.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CloseInfo {
    pub(crate) def: u32,
    pub(crate) embed: u32,
    pub(crate) outer: u32,
    pub(crate) refs: RefId,
    pub(crate) cycle: Cyclic,
    pub(crate) from_embed: bool,
    pub(crate) from_def: bool,
    pub(crate) top_def: bool,
    pub(crate) opened: bool,
    pub(crate) conjunct_opened: bool,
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
    /// Its groups and references.
    pub info: CloseInfo,
}

/// A reference through which a conjunct came.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct RefNode {
    /// The reference.
    pub expr: XId,
    pub(crate) arc: VId,
    pub(crate) node: VId,
    /// The step before.
    pub next: RefId,
    pub(crate) depth: u32,
}

/// A struct literal that contributed to a vertex.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct StructInfo {
    /// The literal.
    pub lit: SId,
    /// The number of times that it contributed again.
    pub repeats: u32,
    /// The comprehension run it came from, or 0.
    pub run: u32,
}

/// A pattern constraint of a vertex.
#[derive(Clone, PartialEq, Debug)]
pub struct Pattern {
    /// The value that labels are matched against.
    pub pattern: Val,
    /// The vertex that holds the constraint's conjuncts.
    pub constraint: VId,
}

/// The progress of a vertex.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) enum Status {
    #[default]
    Unprocessed,
    Evaluating,
    Finalized,
}

/// A node of the value tree. There are many, so fields that few of them need are boxed in `rare`.
#[derive(Clone, Debug)]
pub struct Vertex {
    pub(crate) parent: VId,
    pub(crate) label: Label,
    pub(crate) base: Val,
    pub(crate) state: NId,
    pub(crate) underlying: VId,
    pub(crate) arc: ArcType,
    pub(crate) status: Status,
    marks: u16,
    pub(crate) arcs: ThinVec<VId>,
    pub(crate) structs: ThinVec<StructInfo>,
    pub(crate) conjuncts: Conjuncts,
    rare: Option<Box<Rare>>,
}

#[cfg(target_pointer_width = "64")]
const _: () = assert!(size_of::<Vertex>() == 104);

/// The fields that few vertices need.
#[derive(Clone, Debug, Default)]
struct Rare {
    conjunct_index: Option<Box<ConjunctIndex>>,
    patterns: Vec<Pattern>,
    index: Option<Box<Index>>,
    child_errors: ErrId,
    undecided: Vec<Undecided>,
    notes: Option<Box<Notes>>,
}

/// The arcs of a vertex by label.
pub(crate) type Index = FxHashMap<Label, VId>;

/// The conjuncts of a vertex. There is usually one.
pub(crate) type Conjuncts = SmallVec<[Conjunct; 1]>;

macro_rules! marks {
    ($($(#[$doc:meta])* $name:ident $set:ident $bit:literal;)*) => {
        impl Vertex { $(
            $(#[$doc])*
            pub(crate) fn $name(&self) -> bool {
                self.marks & 1 << $bit != 0
            }
            pub(crate) fn $set(&mut self, set: bool) {
                self.marks = self.marks & !(1 << $bit) | u16::from(set) << $bit;
            }
        )* }
    };
}

marks! {
    is_data set_is_data 0;
    closed_recursive set_closed_recursive 1;
    closed_here set_closed_here 2;
    opened_shared set_opened_shared 3;
    has_ellipsis set_has_ellipsis 4;
    multi_let set_multi_let 5;
    dynamic set_dynamic 6;
    is_pattern set_is_pattern 7;
    non_rooted set_non_rooted 8;
    anonymous set_anonymous 9;
    is_disjunct set_is_disjunct 10;
    is_shared set_is_shared 11;
    /// True if it has inherited the closedness of its parent.
    placed set_placed 12;
    /// True if it was finished without working state.
    is_leaf set_is_leaf 13;
    /// True if the start of its evaluation is reported.
    is_watched set_is_watched 14;
}

/// Adds to a list that usually has one or two entries. It grows exactly, because there are many
/// such lists.
pub(crate) fn push_few<T>(list: &mut ThinVec<T>, item: T) {
    if list.len() == list.capacity() && list.len() < 2 {
        list.reserve_exact(1);
    }
    list.push(item);
}

/// Returns the bytes that a list has allocated.
pub(crate) fn allocated_bytes<T>(list: &ThinVec<T>) -> usize {
    match list.capacity() {
        0 => 0,
        heap_bytes => size_of::<usize>() * 2 + heap_bytes * size_of::<T>(),
    }
}

impl Vertex {
    /// Returns the bytes of its lists.
    pub(crate) fn list_bytes(&self) -> usize {
        let rare = self.rare.as_ref().map_or(0, |r| {
            let index = r.index.as_ref().map_or(0, |i| i.capacity());
            let conjunct_index = r.conjunct_index.as_ref().map_or(0, |p| p.heap_bytes());
            conjunct_index
                + size_of::<Rare>()
                + r.patterns.capacity() * size_of::<Pattern>()
                + r.undecided.capacity() * size_of::<Undecided>()
                + index * size_of::<(Label, VId)>()
        });
        let conjuncts = if self.conjuncts.spilled() {
            self.conjuncts.capacity() * size_of::<Conjunct>()
        } else {
            0
        };
        allocated_bytes(&self.arcs) + allocated_bytes(&self.structs) + conjuncts + rare
    }

    pub(crate) fn new(parent: VId, label: Label, arc: ArcType) -> Vertex {
        Vertex {
            parent,
            label,
            base: Val::UNSET,
            state: NId::NONE,
            underlying: VId::NONE,
            arc,
            status: Status::Unprocessed,
            marks: 0,
            arcs: ThinVec::new(),
            structs: ThinVec::new(),
            conjuncts: Conjuncts::new(),
            rare: None,
        }
    }

    pub(crate) fn rooted(&self) -> bool {
        !self.non_rooted() && !self.label.is_let() && !self.dynamic()
    }

    fn rare_mut(&mut self) -> &mut Rare {
        self.rare.get_or_insert_default()
    }

    /// Takes the index of conjuncts, or creates one.
    pub(crate) fn take_conjunct_index(&mut self) -> Box<ConjunctIndex> {
        self.rare_mut().conjunct_index.take().unwrap_or_default()
    }

    pub(crate) fn set_conjunct_index(&mut self, conjunct_index: Box<ConjunctIndex>) {
        self.rare_mut().conjunct_index = Some(conjunct_index);
    }

    /// Drops the index of conjuncts, because they are about to be replaced.
    pub(crate) fn drop_conjunct_index(&mut self) {
        if let Some(rare) = &mut self.rare {
            rare.conjunct_index = None;
        }
    }

    pub(crate) fn patterns(&self) -> &[Pattern] {
        self.rare.as_ref().map_or(&[], |r| &r.patterns)
    }

    pub(crate) fn patterns_mut(&mut self) -> &mut Vec<Pattern> {
        &mut self.rare_mut().patterns
    }

    pub(crate) fn take_patterns(&mut self) -> Vec<Pattern> {
        self.rare
            .as_mut()
            .map(|r| std::mem::take(&mut r.patterns))
            .unwrap_or_default()
    }

    pub(crate) fn index(&self) -> Option<&Index> {
        self.rare.as_ref()?.index.as_deref()
    }

    pub(crate) fn index_mut(&mut self) -> Option<&mut Index> {
        self.rare.as_mut()?.index.as_deref_mut()
    }

    pub(crate) fn set_index(&mut self, index: Option<Box<Index>>) {
        if index.is_some() || self.rare.is_some() {
            self.rare_mut().index = index;
        }
    }

    /// Returns the parts that were left undecided.
    pub(crate) fn undecided(&self) -> &[Undecided] {
        self.rare.as_ref().map_or(&[], |r| &r.undecided)
    }

    pub(crate) fn add_undecided(&mut self, note: Undecided) {
        let known = &mut self.rare_mut().undecided;
        if known.last() != Some(&note) {
            known.push(note);
        }
    }

    /// Returns what is noted about values that are still to come.
    #[inline]
    pub(crate) fn notes(&self) -> Option<&Notes> {
        self.rare.as_ref()?.notes.as_deref()
    }

    pub(crate) fn notes_mut(&mut self) -> &mut Notes {
        self.rare_mut().notes.get_or_insert_default()
    }

    /// Returns true if an answer may still change what is written at this vertex.
    #[inline]
    pub(crate) fn may_change(&self) -> bool {
        self.notes().is_some_and(Notes::may_change)
    }

    /// Takes the conjuncts, and returns the vertex as it was before its evaluation.
    pub(crate) fn take_unevaluated(&mut self) -> Vertex {
        let mut fresh = Vertex::new(self.parent, self.label, self.arc);
        fresh.conjuncts = std::mem::take(&mut self.conjuncts);
        fresh.underlying = self.underlying;
        fresh.set_multi_let(self.multi_let());
        fresh.set_dynamic(self.dynamic());
        fresh.set_non_rooted(self.non_rooted());
        fresh.set_anonymous(self.anonymous());
        fresh
    }

    /// Returns the errors of its descendants.
    pub(crate) fn child_errors(&self) -> ErrId {
        self.rare.as_ref().map_or(ErrId::NONE, |r| r.child_errors)
    }

    pub(crate) fn set_child_errors(&mut self, e: ErrId) {
        if e.is_some() || self.rare.is_some() {
            self.rare_mut().child_errors = e;
        }
    }
}

impl Program {
    /// Returns the expression of a conjunct, or `XId::NONE` if the conjunct is an evaluated value.
    pub(crate) fn conjunct_expr(&self, c: &Conjunct) -> XId {
        match c.item {
            Item::Expr(x) => x,
            Item::Decl(d) => self.decl_value(d),
            Item::Val(_) => XId::NONE,
        }
    }
}
