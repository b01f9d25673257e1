//! Results that are kept so that they are computed only once.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::eval::model::program::XId;
use crate::eval::model::value::{Matcher, Val};
use crate::eval::model::vertex::{EnvId, VId};
use crate::syntax::names::Name;

/// The vertex that holds the value of a `let` clause in one frame.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LetEntry {
    pub(crate) vertex: VId,
    pub(crate) recomputed: bool,
}

/// The caches of an evaluator.
#[derive(Clone, Default)]
pub(crate) struct Caches {
    /// The values of disjunctions that consist of literals and types.
    pub(crate) plain_disjunctions: FxHashMap<XId, Val>,
    /// The compiled regular expressions, by their source.
    pub(crate) regexps: FxHashMap<Name, Result<Arc<Matcher>, String>>,
    /// The evaluated `let` clauses. They point to vertices, so a reset of any vertex clears them.
    pub(crate) lets: FxHashMap<(EnvId, XId, VId), LetEntry>,
    /// The roots of the standard packages, by import path.
    pub(crate) standard: FxHashMap<String, VId>,
    /// The expressions that the library defines as CUE source.
    pub(crate) snippets: FxHashMap<(String, &'static str), XId>,
}
