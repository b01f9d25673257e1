//! Names the open bugs that the judge finds. A test that meets one does not fail.
//!
//! Each has a script of its name in `stories/scripts`, which fails once the bug is fixed. Then
//! delete the entry here, and keep the script.

use super::line::{EXCEPT, ONLY};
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
        name: "output-names-a-deposed-object",
        invariant: Invariant::Outputs,
        what: "names deposed",
        fits: |run| !run.has_succeeded(),
    },
    Exclusion {
        name: "partial-apply-leaves-an-old-output",
        invariant: Invariant::Outputs,
        what: "still names",
        fits: |run| {
            run.line.is_partial() || run.options().is_partial() || run.says("left as they are")
        },
    },
    Exclusion {
        name: "apply-leaves-a-loop-and-succeeds",
        invariant: Invariant::Complete,
        what: "",
        fits: |run| {
            let apply = run.previous.as_ref().filter(|_| run.is_recheck);
            apply.unwrap_or(run).printed.contains("left for the next")
        },
    },
    Exclusion {
        name: "drift-skips-a-waiting-provider",
        invariant: Invariant::Complete,
        what: "is unread",
        fits: |run| !run.read.is_empty(),
    },
    Exclusion {
        name: "replacement-lacks-the-new-configuration-of-its-provider",
        invariant: Invariant::NotRefused,
        what: "configuration of its provider",
        fits: |run| run.line.is_apply(),
    },
    Exclusion {
        name: "drift-is-refused-for-a-pending-edit",
        invariant: Invariant::NotRefused,
        what: "may be the same object",
        fits: |run| run.line.is("drift"),
    },
    Exclusion {
        name: "main-undoes-an-open-branch",
        invariant: Invariant::Contained,
        what: "open branch",
        fits: |run| !run.options().has("base") && !run.options().has("skip-unmerged"),
    },
    Exclusion {
        name: "branch-is-refused-in-its-second-round",
        invariant: Invariant::NotRefused,
        what: "is not closed",
        fits: |run| run.options().has("base") && run.says("Round 2"),
    },
    Exclusion {
        name: "drift-overlooks-an-ignored-attribute",
        invariant: Invariant::Complete,
        what: "drift of the ignored",
        fits: |_| true,
    },
    Exclusion {
        name: "waiting-data-source-costs-an-object",
        invariant: Invariant::Warranted,
        what: "zone",
        fits: |run| !run.is_in_folder,
    },
    Exclusion {
        name: "rounds-hand-out-two-passwords",
        invariant: Invariant::OnePassword,
        what: "",
        fits: |run| !run.is_in_folder && run.says("Round 2"),
    },
    Exclusion {
        name: "move-in-cue-counts-as-no-change",
        invariant: Invariant::Complete,
        what: "shows work",
        fits: |run| {
            let mut shown = run.shown().into_iter();
            !run.is_in_folder && !shown.any(|it| it.changes_object())
        },
    },
    Exclusion {
        name: "target-with-a-move-changes-its-users",
        invariant: Invariant::Contained,
        what: "selected",
        fits: |run| {
            run.options().is_partial() && run.shown().iter().any(|it| it.action.contains("moved"))
        },
    },
    Exclusion {
        name: "reader-of-left-out-work-fails-in-its-apply",
        invariant: Invariant::NotRefused,
        what: "is still not known",
        fits: |run| run.says("left as they are, because"),
    },
    Exclusion {
        name: "listing-calls-a-stale-plan-pending",
        invariant: Invariant::OneVerdict,
        what: " pending ",
        fits: |run| run.says("-allow-skipped"),
    },
    Exclusion {
        name: "merged-branch-counts-as-open",
        invariant: Invariant::Complete,
        what: "the text",
        fits: |run| run.says("left as they are, because the branch"),
    },
    Exclusion {
        name: "plan-is-stale-by-its-own-move",
        invariant: Invariant::NotRefused,
        what: "",
        fits: |run| {
            run.code == Some(3)
                && run.shown().iter().any(|it| it.action.contains("moved"))
                && (run.says("changed while it waited") || run.says("is stale"))
        },
    },
    Exclusion {
        name: "upgrade-refuses-each-branch",
        invariant: Invariant::NotRefused,
        what: "after an upgrade",
        fits: |run| run.says("this branch needs"),
    },
    Exclusion {
        name: "destroy-after-an-upgrade-lacks-a-provider",
        invariant: Invariant::NotRefused,
        what: "after an upgrade",
        fits: |run| run.line.is_destroy() && run.says("cannot be configured before"),
    },
    Exclusion {
        name: "called-module-drops-a-planned-replacement",
        invariant: Invariant::Announced,
        what: "not replaced as planned",
        fits: |run| !run.is_in_folder,
    },
    Exclusion {
        name: "branch-takes-a-value-out-of-an-output",
        invariant: Invariant::Outputs,
        what: "has lost",
        fits: |run| run.options().has("base") && run.says("left as they are, because"),
    },
    Exclusion {
        name: "branch-needs-a-second-apply",
        invariant: Invariant::Complete,
        what: "has work left",
        fits: |run| run.line.has("base") && run.says("left as they are, because"),
    },
    Exclusion {
        name: "last-part-forgets-unchecked-resources",
        invariant: Invariant::Complete,
        what: "",
        fits: |run| {
            let apply = run.previous.as_ref().filter(|_| run.is_recheck);
            let printed = &apply.unwrap_or(run).printed;
            printed.contains("not checked, because") && printed.contains(" remaining change")
        },
    },
    Exclusion {
        name: "edge-in-the-text-orders-no-delete",
        invariant: Invariant::InOrder,
        what: "uses it in the text",
        fits: |_| true,
    },
    Exclusion {
        name: "edge-from-tfstate-crosses-module-instances",
        invariant: Invariant::Contained,
        what: "in another instance of the module: Delete",
        fits: |run| run.is_in_folder && run.options().is_destroy(),
    },
    Exclusion {
        name: "target-refuses-an-old-address-beside-a-loop",
        invariant: Invariant::NotRefused,
        what: "there is no such resource or data source",
        fits: |run| run.is_in_folder && run.line.values(&[ONLY, EXCEPT].concat()).len() > 1,
    },
];

/// Returns the name of the open bug that explains a violation.
pub(crate) fn open_bug(run: &Run, violation: &Violation) -> Option<&'static str> {
    let found = EXCLUSIONS.iter().find(|it| {
        it.invariant == violation.invariant && violation.what.contains(it.what) && (it.fits)(run)
    });
    found.map(|it| it.name)
}
