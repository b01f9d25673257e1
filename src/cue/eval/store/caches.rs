//! Results that are worth keeping.

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::eval::model::history::MarkId;
use crate::eval::model::program::XId;
use crate::eval::model::value::{Matcher, Val};
use crate::eval::model::vertex::{EnvId, VId};
use crate::syntax::names::Name;

#[derive(Clone, Default)]
pub(crate) struct Caches {
    /// The vertex of each operand, by expression and frame.
    pub(crate) operands: FxHashMap<(XId, EnvId), VId>,
    /// The vertex of each `let`, by expression, outer frame and struct.
    pub(crate) lets: FxHashMap<(XId, EnvId, VId), VId>,
    /// The result of each call. A copy of the call has the same expression and frame.
    pub(crate) calls: FxHashMap<(XId, EnvId), Val>,
    /// The value of each disjunction of atoms and types that stands alone.
    pub(crate) lone_choices: FxHashMap<XId, Val>,
    /// For the seal of a copy, the seals of the later copies that it stands for.
    pub(crate) reused_seals: FxHashMap<MarkId, Vec<MarkId>>,
    /// The arguments that are being evaluated without closedness.
    pub(crate) open_arguments: Vec<VId>,
    /// The references that are an argument of `close`. They do not count for the order of fields.
    pub(crate) closed_references: FxHashSet<XId>,
    /// The root of each standard package, by its path.
    pub(crate) standard: FxHashMap<String, VId>,
    pub(crate) snippets: FxHashMap<(String, &'static str), XId>,
    pub(crate) regexps: FxHashMap<Name, Result<Arc<Matcher>, String>>,
}

impl Caches {
    /// Forgets the values of expressions, because a vertex that they may have read was reset.
    pub(crate) fn forget_operands(&mut self) {
        self.operands = FxHashMap::default();
        self.calls = FxHashMap::default();
    }

    /// Forgets those of `let` clauses too.
    pub(crate) fn forget_values(&mut self) {
        self.forget_operands();
        self.lets = FxHashMap::default();
    }
}
