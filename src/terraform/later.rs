//! The features of later releases that pravo lacks. Using one is not a mistake, and its error says
//! so. Compare this table with the changelogs of both tools before each release.

use crate::codes;
use crate::error::Error;

/// Each feature by the block that it stands in and its name, with the first release that has it.
const FEATURES: [(&str, &str, &str); 6] = [
    ("a called module", "import", "Terraform 1.16"),
    ("terraform", "state_store", "Terraform 1.16"),
    ("terraform_data", "store", "Terraform 1.16"),
    ("action_trigger", "before_destroy", "Terraform 1.16"),
    ("action_trigger", "after_destroy", "Terraform 1.16"),
    ("action_trigger", "on_failure", "Terraform 1.16"),
];

/// Returns the error for a name in a block, if a later release has it there.
pub(crate) fn refusal(block: &str, name: &str) -> Option<Error> {
    let (.., release) = FEATURES.iter().find(|it| (it.0, it.1) == (block, name))?;
    let message =
        format!("{name} in {block} came with {release}, and pravo does not support it yet");
    Some(Error::new(codes::UNSUPPORTED, message))
}
