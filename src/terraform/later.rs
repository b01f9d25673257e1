//! The features of later releases that pravo lacks. Using one is not a mistake, and its error says
//! so. Compare this table with the changelogs of both tools before each release.

use crate::codes;
use crate::dialect::Rules;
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

/// The newest minor release of Terraform whose language pravo has.
const NEWEST_MINOR: u32 = 15;

/// The functions of OpenTofu 1.13 that describe an unknown value. Some also end in `min` or `max`.
const ASSUMPTIONS: [&str; 6] = [
    "assumeequal",
    "assumelistlength",
    "assumemaplength",
    "assumenotnull",
    "assumesetlength",
    "assumestringprefix",
];

/// Returns the error for a function that a later release has.
pub(crate) fn function(name: &str) -> Option<Error> {
    let stem = name.trim_end_matches("min").trim_end_matches("max");
    let feature = format!("the function {name}");
    ASSUMPTIONS
        .contains(&stem)
        .then(|| lacking(&feature, "OpenTofu 1.13"))
}

/// Returns the error for an argument that only later releases accept. `try` catches it, as it does
/// in earlier releases, unless the configuration rules those out.
pub(crate) fn argument(rules: Rules, index: usize, what: &str, release: &str) -> Error {
    if rules.needs_later_release {
        lacking(what, release).in_argument(index)
    } else {
        Error::argument(index, format!("{what} is not allowed before {release}"))
    }
}

/// Returns true if a `required_version` allows only releases whose language pravo lacks.
pub(crate) fn is_required_by(constraint: &str) -> bool {
    constraint.split(',').any(|bound| {
        let lowest = bound.trim_start_matches(['>', '=', '~', 'v', ' ']);
        let mut numbers = lowest.trim().split('.').map(|it| it.parse::<u32>().ok());
        (numbers.next().flatten(), numbers.next().flatten()) > (Some(1), Some(NEWEST_MINOR))
    })
}

/// Returns the error for a name in a block, if a later release has it there.
pub(crate) fn refusal(block: &str, name: &str) -> Option<Error> {
    let (.., release) = FEATURES.iter().find(|it| (it.0, it.1) == (block, name))?;
    Some(lacking(&format!("{name} in {block}"), release))
}

fn lacking(feature: &str, release: &str) -> Error {
    let message = format!("{feature} came with {release}, and pravo does not support it yet");
    Error::new(codes::UNSUPPORTED, message)
}
