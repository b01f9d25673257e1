//! Names the open bugs that the judge finds. A test that meets one does not fail.
//!
//! Each has a script of its name in `stories/scripts`, which fails once the bug is fixed. Then
//! delete the entry here, and keep the script.

use super::{Invariant, Run, Violation};

pub(crate) struct Exclusion {
    pub(crate) name: &'static str,
    invariant: Invariant,
    /// A part of the violation's description.
    what: &'static str,
    fits: fn(&Run) -> bool,
}

pub(crate) const EXCLUSIONS: &[Exclusion] = &[
    Exclusion {
        name: "replacement-lacks-the-new-configuration-of-its-provider",
        invariant: Invariant::NotRefused,
        what: "reads something that does not exist yet",
        fits: |run| run.line.is_apply(),
    },
    Exclusion {
        name: "destroy-is-refused-beside-a-moving-protection",
        invariant: Invariant::NotRefused,
        what: "not known what the $lifecycle",
        fits: |run| run.is_partial() && run.options().is_destroy(),
    },
    Exclusion {
        name: "branch-replaces-a-tainted-object-only-in-its-second-plan",
        invariant: Invariant::Complete,
        what: "the same command has work left",
        fits: |run| {
            let mut printed = run.previous.iter().map(|it| &it.printed);
            run.says("is tainted") && printed.any(|it| it.contains("others have changed them"))
        },
    },
];

/// Returns the name of the open bug that explains a violation.
pub(crate) fn open_bug(run: &Run, violation: &Violation) -> Option<&'static str> {
    let found = EXCLUSIONS.iter().find(|it| {
        it.invariant == violation.invariant && violation.what.contains(it.what) && (it.fits)(run)
    });
    found.map(|it| it.name)
}
