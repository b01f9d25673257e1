//! The codes of diagnostics about the text. `docs/reference/diagnostics.md` explains each.

/// The text is not well formed.
pub const SYNTAX: &str = "syntax";
/// A package or one of its files can't be loaded.
pub const PACKAGE: &str = "package";
/// A reference names nothing that is in scope.
pub const UNKNOWN_NAME: &str = "unknown-name";
/// A label hides the name that its own value reads.
pub const SELF_REFERENCE: &str = "self-reference";
/// A field is set that its struct does not allow.
pub const UNKNOWN_FIELD: &str = "unknown-field";
/// A field or an element is read that does not exist.
pub const UNDEFINED_FIELD: &str = "undefined-field";
/// A required field is not set.
pub const MISSING_FIELD: &str = "missing-field";
/// A value does not fit another value or a constraint.
pub const CONFLICT: &str = "conflict";
/// A value has another type than is needed.
pub const WRONG_TYPE: &str = "wrong-type";
/// A value is needed, and only its type is known.
pub const NOT_CONCRETE: &str = "not-concrete";
/// Values or resources need each other.
pub const CYCLE: &str = "cycle";
/// A value of `-t` does not fit its field.
pub const TAG: &str = "tag";
/// A secret would be recorded.
pub const SECRET: &str = "secret";
/// A string has a reference in Terraform's syntax.
pub const PLAIN_TEXT: &str = "plain-text";
/// The text is valid, but probably not what was meant.
pub const SUSPICIOUS: &str = "suspicious";
/// Any other mistake in the specification.
pub const INVALID: &str = "invalid";
