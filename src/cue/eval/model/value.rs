//! Values as the evaluator passes them around. Each takes twelve bytes, and larger parts are in
//! tables.

use super::error::ErrId;
use super::kind::Kind;
use super::program::{Op, XId, ids};
use super::vertex::VId;
use crate::syntax::names::Name;
use crate::syntax::source::Pos;

ids! {
    /// A number too large for the inline form, or a float.
    NumId,
    /// Bytes.
    BytesId,
    /// A bound such as `>5`.
    BoundId,
    /// A conjunction that can't be simplified.
    ConjId,
    /// An evaluated disjunction.
    DisjId,
    /// A function applied to all arguments but the first.
    ValidatorId,
}

/// The ID of a library function.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct FuncId(pub(crate) u32);

/// The content of a value.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Data {
    /// Nothing yet.
    Unset,
    /// `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A small int.
    Int(i32),
    /// Any other number.
    Num(NumId),
    /// A string.
    Str(Name),
    /// Bytes.
    Bytes(BytesId),
    /// A type or a union of types; all kinds together are `_`.
    Kind(Kind),
    /// A bound.
    Bound(BoundId),
    /// A conjunction of bounds, types and validators.
    Conj(ConjId),
    /// A disjunction.
    Disj(DisjId),
    /// A function.
    Func(FuncId),
    /// A validator.
    Validator(ValidatorId),
    /// The vertex is a struct.
    Struct,
    /// The vertex is a list; true if more elements may come.
    List(bool),
    /// An error.
    Err(ErrId),
    /// A vertex: the value of that vertex.
    Vertex(VId),
}

/// A value, and the position at which it was written or computed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Val {
    /// The content.
    pub data: Data,
    /// The position that it comes from.
    pub pos: Pos,
}

impl Val {
    /// No value.
    pub const UNSET: Val = Val {
        data: Data::Unset,
        pos: Pos::NONE,
    };
    /// The mark of a vertex that is being evaluated.
    pub const CYCLE: Val = Val {
        data: Data::Err(ErrId::CYCLE),
        pos: Pos::NONE,
    };

    /// Creates a value with a position.
    pub fn new(data: Data, pos: Pos) -> Val {
        Val { data, pos }
    }

    /// Creates a value without a position.
    pub fn bare(data: Data) -> Val {
        Val {
            data,
            pos: Pos::NONE,
        }
    }

    /// Returns true if this is [`Val::UNSET`].
    pub fn is_unset(self) -> bool {
        self.data == Data::Unset
    }

    pub(crate) fn err(self) -> Option<ErrId> {
        match self.data {
            Data::Err(e) => Some(e),
            _ => None,
        }
    }
}

impl Default for Val {
    fn default() -> Val {
        Val::UNSET
    }
}

/// A bound such as `>5` or `=~"a"`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Bound {
    /// The comparison.
    pub op: Op,
    /// The operand.
    pub value: Val,
}

/// An evaluated disjunction: defaults first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Disjunction {
    /// The disjuncts.
    pub values: Vec<Val>,
    /// The number of leading disjuncts that are defaults.
    pub defaults: usize,
    /// True if any disjunct was marked as a default, even one that has failed.
    pub has_defaults: bool,
}

/// A function with all arguments but the first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Validator {
    /// The function.
    pub func: FuncId,
    /// The call; 0 for a bare function.
    pub call: XId,
    /// The other arguments.
    pub args: Vec<Val>,
}

/// A compiled regular expression.
pub type Matcher = Box<dyn Fn(&[u8]) -> bool + Send + Sync>;

impl Val {
    #[inline]
    pub(crate) fn of(v: VId) -> Val {
        Val::bare(Data::Vertex(v))
    }

    pub(crate) fn error(error: ErrId) -> Val {
        Val::bare(Data::Err(error))
    }

    #[inline]
    pub(crate) fn vertex(self) -> Option<VId> {
        match self.data {
            Data::Vertex(v) => Some(v),
            _ => None,
        }
    }

    /// Returns true for a concrete value that has no parts.
    #[inline]
    pub(crate) fn is_atom(self) -> bool {
        matches!(
            self.data,
            Data::Null
                | Data::Bool(_)
                | Data::Int(_)
                | Data::Num(_)
                | Data::Str(_)
                | Data::Bytes(_)
                | Data::Func(_)
        )
    }
}
