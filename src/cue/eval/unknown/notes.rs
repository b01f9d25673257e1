//! What is noted at a vertex about values that are still to come.

use smallvec::SmallVec;
use thin_vec::ThinVec;

use super::AddressId;
use super::clauses::PendingWrite;
use crate::eval::error::ErrId;
use crate::eval::label::Label;
use crate::eval::reference::Undecided;

/// Says that a vertex is a node, a copy of one, or a copy of a part of one.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct NodeNote {
    /// The address of the node.
    pub(super) address: AddressId,
    /// The attribute that the vertex is a copy of, or of a part of. None for a whole node.
    pub(super) attribute: Label,
    /// The version of the answer that the vertex was evaluated with.
    pub(super) version: u32,
    /// True if that version has values.
    pub(super) is_answered: bool,
    /// True unless the vertex is the node at that address itself.
    pub(super) is_copy: bool,
}

/// The notes of one vertex. Few vertices have any.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes {
    /// The unknown that the vertex is unified with.
    pub(super) value: ErrId,
    /// The unknown that a validator or a `try` of the vertex waits for.
    pub(super) check: ErrId,
    /// What undecided clauses could write to the vertex.
    pub(super) writes: ThinVec<PendingWrite>,
    /// The comprehensions of the vertex that were decided.
    pub(super) decided: ThinVec<Undecided>,
    /// The nodes that the vertex stands for.
    pub(super) nodes: SmallVec<[NodeNote; 1]>,
    /// The addresses of the values that the vertex is a copy of.
    pub(super) copy_of: SmallVec<[AddressId; 2]>,
    /// The address whose answer the vertex does not get, because it is that node's configuration.
    pub(super) config_of: Option<AddressId>,
}

impl Notes {
    /// Returns true if an answer may still change what is written at the vertex.
    pub(crate) fn may_change(&self) -> bool {
        self.value.is_some() || !self.writes.is_empty()
    }

    /// Returns all unknowns of these notes.
    pub(super) fn unknowns(&self) -> impl Iterator<Item = ErrId> + '_ {
        let own = [self.value, self.check].into_iter();
        let writes = self.writes.iter().map(|write| write.unknown);
        own.filter(|e| e.is_some()).chain(writes)
    }
}
