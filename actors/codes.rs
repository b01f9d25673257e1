//! The codes of diagnostics about runs. `docs/reference/diagnostics.md` explains each.

/// A provider reports a problem.
pub const PROVIDER: &str = "provider";
/// A provider can't be started or configured.
pub const PROVIDER_NOT_READY: &str = "provider-not-ready";
/// Another command holds a lock or a reservation.
pub const LOCKED: &str = "locked";
/// A plan no longer fits the state or the specification.
pub const STALE_PLAN: &str = "stale-plan";
/// A policy refuses.
pub const POLICY: &str = "policy";
/// A plan lacks approvals.
pub const MISSING_APPROVALS: &str = "missing-approvals";
/// A plan would destroy something that must stay.
pub const PROTECTED: &str = "protected";
/// A warning that was saved with a plan is repeated before its apply.
pub const SAVED_WARNING: &str = "saved-warning";
/// A job with a higher `-sequence` has come.
pub const SUPERSEDED: &str = "superseded";
/// An apply would undo the work of a newer commit.
pub const OLDER_COMMIT: &str = "older-commit";
/// A commit whose job has not finished has to be applied first.
pub const SKIPPED_COMMIT: &str = "skipped-commit";
/// Somebody else has changed what a branch edits.
pub const NEEDS_REBASE: &str = "needs-rebase";
/// A job would have to do more than its saved plan shows.
pub const BEYOND_SAVED_PLAN: &str = "beyond-saved-plan";
/// The backend or the file system does not allow an access.
pub const ACCESS_DENIED: &str = "access-denied";
/// A recovery file has records that the state lacks.
pub const UNRECOVERED: &str = "unrecovered";
/// A provider can't plan a resource, although the changes that it has waited for are applied.
pub const STILL_MISSING: &str = "still-missing";
