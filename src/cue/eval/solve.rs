//! The core of the evaluator. It answers questions about a vertex, and does only the work that
//! could change the answer. `docs/internals/evaluator.md` has its ten rules, each with its file.
//!
//! Read `take`, `steps` and `finish` first.

mod bounds;
pub mod call;
mod choice;
mod clause;
mod closedness;
mod compare;
mod copy;
mod entry;
mod equal;
mod errors;
mod finish;
pub mod limit;
mod lookup;
mod meaning;
mod meet;
mod missing;
mod operand;
mod operator;
mod order;
mod pattern;
mod predeclared;
mod promise;
mod recursion;
pub(super) mod shape;
mod steps;
mod sweep;
mod take;
pub mod unknown;
pub mod validate;
mod validator;
