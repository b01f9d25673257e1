//! The commands that act on a stored plan.

use pravo_model::Address;
use pravo_model::diagnostic::shell_word;
use pravo_store::plans::Summary;
use std::collections::BTreeSet;

/// Formats tags as command-line flags.
pub(crate) fn tag_flags(tags: &[String], system: bool) -> BTreeSet<String> {
    let tags = tags.iter().map(|tag| format!("-t {}", shell_word(tag)));
    tags.chain(system.then(|| "-T".to_owned())).collect()
}

/// Returns a command about a plan, such as `plan approve`, with the tags that it needs.
pub(crate) fn command(summary: &Summary, verb: &str) -> String {
    let flags: String = tag_flags(&summary.tags.values, summary.tags.system)
        .into_iter()
        .map(|flag| flag + " ")
        .collect();
    format!("pravo {flags}{verb} {}", summary.id)
}

/// Returns the command that applies a plan, in its root.
pub(crate) fn apply_command(summary: &Summary) -> String {
    command(summary, "apply")
}

/// Returns the command that applies some of its changes.
pub(crate) fn only_command(summary: &Summary, addrs: &[Address]) -> String {
    format!(
        "{} --only {}",
        apply_command(summary),
        shell_word(&Vec::from_iter(addrs.iter().map(Address::as_str)).join(","))
    )
}
