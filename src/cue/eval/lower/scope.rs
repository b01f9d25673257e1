//! The scopes during lowering, and the names that each declares.
//!
//! Contains code ported from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::FxHashMap;

use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::syntax::names::Name;
use crate::syntax::source::Pos;
use crate::syntax::tree::{DeclId, ExprId, SpecId};

/// The thing that a name refers to.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Target {
    /// A field with an identifier as label.
    Field,
    /// `X=f`, `f~X`: another name of a field.
    Alias(DeclId),
    /// The `K` in `f~(K,V)`, which is the label of a field.
    FieldLabel(DeclId),
    Let,
    Import(SpecId),
    /// A variable of a clause.
    Variable,
    /// `[X=p]` or `[p]~(X,V)`: the label that matched.
    PatternLabel(DeclId),
    /// `X=[p]: v` or `[p]~X`: the field that matched.
    PatternField(DeclId),
    /// `f: X=v`.
    Value(DeclId),
}

/// A `let` clause or an alias.
#[derive(Clone, Debug)]
pub(super) struct Alias {
    pub(super) pos: Pos,
    pub(super) used: bool,
    /// The label of a let.
    pub(super) label: Label,
    /// The value of a `let`, until the first reference lowers it.
    pub(super) source: Option<ExprId>,
    /// True if something refers to it.
    pub(super) seen: bool,
    /// The lowered value of a `let`, or the lowered label of a dynamic field.
    pub(super) lowered: XId,
    /// True if the value refers to a loop variable.
    pub(super) uses_loop: bool,
}

/// A step of the path of an error.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    Label(ExprId),
    Words(&'static str),
}

#[derive(Debug)]
pub(super) struct Frame {
    /// The number of run-time frames that this scope adds: 0 or 1.
    pub(super) up: u32,
    /// The step that this scope adds to the path of an error.
    pub(super) label: Option<Step>,
    pub(super) field: Option<DeclId>,
    pub(super) is_loop: bool,
    pub(super) names: FxHashMap<Name, Target>,
    pub(super) aliases: FxHashMap<Name, Alias>,
}

impl Frame {
    pub(super) fn new(up: u32) -> Frame {
        Frame {
            up,
            label: None,
            field: None,
            is_loop: false,
            names: FxHashMap::default(),
            aliases: FxHashMap::default(),
        }
    }
}
