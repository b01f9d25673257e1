//! Names the open bugs that stories find. A story ends where it meets one, and does not fail.
//!
//! Each has a script of its name in `scripts`, which fails once the bug is fixed. Then delete the
//! entry here, and keep the script.

use super::evidence::{Evidence, Role};
use super::judge::{Invariant, Violation};
use super::script::{Command, Route};

pub(super) struct Exclusion {
    pub(super) name: &'static str,
    invariant: Invariant,
    fits: fn(&Evidence, &str) -> bool,
}

pub(super) const EXCLUSIONS: &[Exclusion] = &[
    Exclusion {
        name: "output-names-a-deposed-object",
        invariant: Invariant::Outputs,
        fits: |seen, what| what.contains("still names") && !seen.has_succeeded(),
    },
    Exclusion {
        name: "partial-apply-leaves-an-old-output",
        invariant: Invariant::Outputs,
        fits: |seen, what| what.contains("still names") && seen.command.selection().is_some(),
    },
    Exclusion {
        name: "saved-plan-leaves-a-loop-and-succeeds",
        invariant: Invariant::Complete,
        fits: |seen, _| {
            seen.route != Route::Direct && seen.given_plan.contains("left for the next")
        },
    },
    Exclusion {
        name: "replacement-lacks-the-new-configuration-of-its-provider",
        invariant: Invariant::NotRefused,
        fits: |seen, what| {
            seen.role != Role::Look && what.contains("configuration of its provider")
        },
    },
    Exclusion {
        name: "drift-is-refused-for-a-pending-edit",
        invariant: Invariant::NotRefused,
        fits: |seen, what| {
            seen.command == Command::Drift && what.contains("may be the same object")
        },
    },
    Exclusion {
        name: "main-undoes-an-open-branch",
        invariant: Invariant::Contained,
        fits: |seen, what| {
            what.contains("open branch") && matches!(seen.command, Command::Whole | Command::Quick)
        },
    },
    Exclusion {
        name: "branch-is-refused-in-its-second-round",
        invariant: Invariant::NotRefused,
        fits: |seen, what| {
            seen.command.is_on_branch() && seen.says("Round 2") && what.contains("is not closed")
        },
    },
];

/// Returns the name of the open bug that explains a violation.
pub(super) fn open_bug(seen: &Evidence, violation: &Violation) -> Option<&'static str> {
    let mut exclusions = EXCLUSIONS.iter();
    let found = exclusions
        .find(|it| it.invariant == violation.invariant && (it.fits)(seen, &violation.what));
    found.map(|it| it.name)
}
