//! The notes that a vertex keeps about values that are still to come.

use smallvec::SmallVec;
use thin_vec::ThinVec;

use super::error::ErrId;
use super::label::Label;
use super::program::{CId, DId, XId, ids};
use super::vertex::EnvId;

/// A part of a value that may come out differently once more is known.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Undecided {
    /// The part of the source.
    pub part: Part,
    /// The frame its names are looked up in.
    pub env: EnvId,
    /// The error that left it undecided. It is `None` for a comprehension that the answers so far
    /// have decided.
    pub error: Option<ErrId>,
}

/// The kinds of source that can be undecided.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Part {
    /// A comprehension.
    Comprehension(CId),
    /// A comprehension in a list.
    Elements(CId),
    /// A field whose label is computed.
    Label(DId),
    /// A value, or one that is embedded.
    Value(XId),
}

ids! {
    /// A path of regular fields and elements from the root of the package; 0 is the root.
    AddressId,
}

/// A write that an undecided clause could make to a vertex.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct PendingWrite {
    /// The unknown that the clause waits for.
    pub(crate) unknown: ErrId,
    pub(crate) writes: WritesId,
    /// The clause, if it declares fields.
    pub(crate) part: Option<Part>,
    /// Above 0 if the write comes through a computed label: the number of vertices from this one up
    /// to the one that the label would have to name.
    pub(crate) label_depth: u32,
    /// True if it was inherited from the parent of the vertex.
    pub(crate) is_inherited: bool,
}

/// The ID of the writes that a clause could make at one path.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WritesId(pub(crate) usize);

impl WritesId {
    pub(crate) const ANYTHING: WritesId = WritesId(0);
}

/// The ID of the values that an unknown waits for. It is 0 for any other error.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct WaitId(pub(crate) u32);

impl WaitId {
    pub(crate) const NONE: WaitId = WaitId(0);

    pub(crate) fn is_some(self) -> bool {
        self != Self::NONE
    }
}

/// Marks a vertex as a node, a copy of one, or a copy of a part of one.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct NodeNote {
    /// The address of the node.
    pub(crate) address: AddressId,
    /// The attribute that the vertex is a copy of, or of a part of. None for a whole node.
    pub(crate) attribute: Label,
    /// The version of the answer that the vertex was evaluated with.
    pub(crate) version: u32,
    /// True if that version has values.
    pub(crate) is_answered: bool,
    /// True unless the vertex is the node at that address itself.
    pub(crate) is_copy: bool,
}

/// The notes of one vertex. Few vertices have any.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes {
    /// The unknown that the vertex is unified with.
    pub(crate) value: ErrId,
    /// The unknown that a validator or a `try` of the vertex waits for.
    pub(crate) check: ErrId,
    /// The writes that undecided clauses could make to the vertex.
    pub(crate) writes: ThinVec<PendingWrite>,
    /// The comprehensions of the vertex that were decided.
    pub(crate) decided: ThinVec<Undecided>,
    /// The parts of the vertex that were left undecided.
    pub(crate) undecided: ThinVec<Undecided>,
    /// The nodes that the vertex stands for.
    pub(crate) nodes: SmallVec<NodeNote, 1>,
    /// The addresses of the values that the vertex is a copy of.
    pub(crate) copy_of: SmallVec<AddressId, 2>,
    /// The address whose answer the vertex does not get, because it is that node's configuration.
    pub(crate) config_of: Option<AddressId>,
}

impl Notes {
    /// Returns true if an answer may still change what is written at the vertex.
    pub(crate) fn may_change(&self) -> bool {
        self.value.is_some() || !self.writes.is_empty()
    }

    /// Returns all unknowns of these notes.
    pub(crate) fn unknowns(&self) -> impl Iterator<Item = ErrId> + '_ {
        let own = [self.value, self.check].into_iter();
        let writes = self.writes.iter().map(|write| write.unknown);
        own.filter(|e| e.is_some()).chain(writes)
    }
}
