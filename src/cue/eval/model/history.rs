//! Where a conjunct stands: its frame, its marks and its place. Each is a list that points
//! outwards, and never changes.

use super::key::Key;
use super::label::Label;
use super::program::{XId, ids};
use super::vertex::{EnvId, RefId, VId};

ids! {
    /// The innermost mark of a conjunct; 0 is none.
    MarkId,
    /// The last turn on the way to a conjunct; 0 is the top of a package.
    PlaceId,
}

/// The names that a literal or a clause declares.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Frame {
    pub(crate) key: Key,
    pub(crate) up: EnvId,
    /// The vertex that the literal or clause was unified into.
    pub(crate) vertex: VId,
    /// The label that a pattern has matched, or the key of a loop's round.
    pub(crate) label: Label,
    /// The trail of the literal, which its operands inherit.
    pub(crate) trail: RefId,
    /// For a clause, the value of its variable.
    pub(crate) variable: VId,
    /// For a loop, the name of its key.
    pub(crate) key_name: Label,
}

/// Something around a conjunct that matters to closedness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Mark {
    /// A reference to a definition, in the vertex with this key.
    Seal(Key),
    /// A call of `close`, which seals only the vertex with this key.
    Close(Key),
    /// The own fields of a literal that has embeddings. The key is that of the literal's frame.
    Host(Key),
    /// One embedding of such a literal, or one round of a clause.
    Embedding(Key, Key),
    /// An embedding or a round at the top of a package. All the rest of the package is its host.
    TopLevel(Key),
    /// The operator `...`.
    Open(Key),
}

impl Mark {
    pub(crate) fn host(self) -> Option<Key> {
        match self {
            Mark::Host(host) | Mark::Embedding(host, _) => Some(host),
            _ => None,
        }
    }
}

/// A mark, with those around it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Marks {
    pub(crate) mark: Mark,
    /// Stands for the whole list, and so identifies a seal.
    pub(crate) key: Key,
    pub(crate) up: MarkId,
    /// True if the list has a seal of either kind.
    pub(crate) has_seal: bool,
}

/// A turn on the way from the top of a package to a conjunct.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub(crate) up: PlaceId,
    /// The expression at which the turn is taken. Within a package, IDs follow the text.
    pub(crate) at: XId,
    pub(crate) turn: Turn,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Turn {
    /// Into a field with a fixed label, or an element.
    Field,
    /// Into a field with a computed label.
    Computed,
    /// Into a field that a pattern matches.
    Pattern,
    /// Along a reference, to the target's conjunct with this place and expression.
    Copy(PlaceId, XId),
    /// Into the round of a clause with this number.
    Round(u32),
    /// Before the turn of a step that has read its own struct.
    OwnRead,
    /// Into an alternative of the choice that is made as this number, from 1.
    Alternative(u32),
}
