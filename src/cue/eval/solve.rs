//! Evaluates vertices: unifies their conjuncts until a value or an error is known.
//!
//! Each submodule is one stage with a type of its own, such as `Scheduler` or `Disjunctions`.
//! CUE is lazy, so the stages call each other: a reference in an expression starts the unification
//! of another vertex. They do so only through the methods that a stage makes visible. Start reading
//! in `unify`.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

mod closedness;
mod comprehension;
mod conjunct;
mod cycle;
mod disjunction;
pub(crate) mod expr;
mod fast;
pub mod limit;
mod report;
mod resolve;
mod schedule;
mod unify;
pub mod unknown;
pub mod validate;
