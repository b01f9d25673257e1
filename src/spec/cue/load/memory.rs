//! Fits the memory limit of an evaluation to what the process may use.

use crate::cue::functions::package::Builtins;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::limit::Limits;
use rustix::process::{Resource, getrlimit};
use std::sync::Arc;

/// An evaluation may use the process's limit divided by this. A table that grows holds its old
/// memory and twice as much new memory for a moment.
const SHARE: u64 = 3;

/// Returns an evaluator that fails with an error before `ulimit -v` or `ulimit -d` would abort the
/// process.
pub(super) fn evaluator() -> Evaluator {
    let limits = Limits::default();
    let allowed = [Resource::As, Resource::Data].map(|resource| getrlimit(resource).current);
    let shares = allowed.into_iter().flatten().map(|bytes| bytes / SHARE);
    let bytes = shares.fold(limits.bytes, u64::min);
    let mut ev = Evaluator::new(Arc::new(Builtins));
    ev.set_limits(Limits { bytes, ..limits });
    ev
}
