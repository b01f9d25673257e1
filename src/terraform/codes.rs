//! The codes of diagnostics about Terraform's language. `docs/reference/diagnostics.md` explains
//! each.

pub(crate) const SYNTAX: &str = "syntax";
pub(crate) const UNKNOWN_NAME: &str = "unknown-name";
pub(crate) const UNDEFINED_FIELD: &str = "undefined-field";
pub(crate) const WRONG_TYPE: &str = "wrong-type";
pub(crate) const CYCLE: &str = "cycle";
pub(crate) const INVALID: &str = "invalid";
pub(crate) const LIMIT: &str = "limit";
pub(crate) const UNSUPPORTED: &str = "unsupported";
/// The code of a false condition, whose message the user has written.
pub const CONDITION: &str = "condition";
