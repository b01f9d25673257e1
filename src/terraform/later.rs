//! The features that only the latest releases have. Compare this file and `dialect.rs` with the
//! changelogs of both tools before each release.

use crate::codes;
use crate::dialect::TERRAFORM_16;
use crate::error::Error;

/// The features that pravo lacks, by their block and name, with the first release that has each.
/// Using one is not a mistake, and its error says so.
const LACKING: [(&str, &str, &str); 1] = [("terraform", "state_store", "Terraform 1.16")];

/// Returns the error that an old Terraform gives for a call. Modules catch it with `try`, and would
/// get other objects if the call suddenly worked.
pub(crate) fn too_new(what: &str, release: &str) -> Error {
    Error::invalid(format!("{what} is not allowed before {release}"))
}

/// Returns true if a `required_version` rules out all releases before Terraform 1.16.
pub(crate) fn is_required_by(constraint: &str) -> bool {
    constraint.split(',').any(|bound| {
        let lowest = bound.trim_start_matches(['>', '=', '~', 'v', ' ']);
        let mut numbers = lowest.trim().split('.').map(|it| it.parse::<u32>().ok());
        (numbers.next().flatten(), numbers.next().flatten()) >= (Some(1), Some(TERRAFORM_16))
    })
}

/// Returns the error for a name in a block, if a later release has it there.
pub(crate) fn refusal(block: &str, name: &str) -> Option<Error> {
    let (.., release) = LACKING.iter().find(|it| (it.0, it.1) == (block, name))?;
    let message =
        format!("{name} in {block} came with {release}, and pravo does not support it yet");
    Some(Error::new(codes::UNSUPPORTED, message))
}
