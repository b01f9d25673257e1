//! Names the open bugs that the stories find. A story that meets one does not fail.
//!
//! Each has a script of its name in `scripts`, which fails once the bug is fixed. Then delete the
//! entry here, and keep the script.

use super::evidence::Evidence;
use super::script::Shape;
use crate::support::judge::{Invariant, Object, Verb, Violation};

pub(super) struct Exclusion {
    pub(super) name: &'static str,
    invariant: Invariant,
    /// A part of the violation's description.
    what: &'static str,
    fits: fn(&Evidence) -> bool,
}

const UNDONE: &str = "the work of others";

pub(super) const EXCLUSIONS: &[Exclusion] = &[
    Exclusion {
        name: "replacement-lacks-the-new-configuration-of-its-provider",
        invariant: Invariant::NotRefused,
        what: "reads something that does not exist yet",
        fits: |seen| seen.line.is_apply(),
    },
    Exclusion {
        name: "destroy-is-refused-beside-a-moving-protection",
        invariant: Invariant::NotRefused,
        what: "not known what the $lifecycle",
        fits: |seen| seen.is_partial() && seen.job.is_destroy,
    },
    // The rest are about branches, and about the order of jobs.
    Exclusion {
        name: "branch-replaces-a-tainted-object-only-in-its-second-plan",
        invariant: Invariant::Complete,
        what: "the same command has work left",
        fits: |seen| {
            let mut printed = seen.previous.iter().map(|it| &it.printed);
            seen.says("is tainted") && printed.any(|it| it.contains("others have changed them"))
        },
    },
    Exclusion {
        name: "main-leaves-its-own-move-to-a-branch-and-succeeds",
        invariant: Invariant::Complete,
        what: "is not moved or imported, and waits for others",
        fits: |seen| seen.job.flags.skips_unmerged && seen.repository.has_unmerged_work(),
    },
    Exclusion {
        name: "selection-beside-skip-unmerged-writes-the-wrong-outputs",
        invariant: Invariant::Outputs,
        what: "",
        fits: |seen| seen.job.flags.skips_unmerged && seen.job.flags.selection().is_some(),
    },
    Exclusion {
        name: "turn-of-opentofu-drops-the-notes-of-a-branch",
        invariant: Invariant::Contained,
        what: UNDONE,
        fits: |seen| {
            !seen.history.updated_by_tofu.is_empty() && seen.repository.has_unmerged_work()
        },
    },
    Exclusion {
        name: "main-undoes-the-removal-of-a-branch-once-the-log-is-gone",
        invariant: Invariant::Contained,
        what: "the work of others: Create",
        fits: |seen| seen.history.has_lost_log && seen.repository.has_unmerged_work(),
    },
    Exclusion {
        name: "branch-leaves-a-loop-over-a-moved-resource-undecided",
        invariant: Invariant::Complete,
        what: "has 0 records",
        fits: |seen| {
            let has_loop = seen.root.any(|it| it.shape == Shape::Loop);
            seen.job.branch.is_some() && has_loop && seen.repository.is_edited_elsewhere(0)
        },
    },
    Exclusion {
        name: "branch-succeeds-although-its-edit-waits-for-others",
        invariant: Invariant::Complete,
        what: "and waits for others",
        fits: |seen| seen.job.branch.is_some(),
    },
    Exclusion {
        name: "main-takes-the-member-of-an-open-branch-out-of-a-list",
        invariant: Invariant::Contained,
        what: UNDONE,
        fits: |seen| {
            // pravo takes a value that is unknown in the plan for that of the branch.
            let reads_new_object =
                |reader: &Object| seen.tried(Verb::Create).any(|it| reader.holds(it));
            let mut written = seen.started().map(|it| &it.object);
            seen.job.branch.is_none()
                && seen.repository.has_unmerged_work()
                && written.any(reads_new_object)
        },
    },
    Exclusion {
        name: "older-push-undoes-a-later-one-that-its-clone-lacks",
        invariant: Invariant::Contained,
        what: UNDONE,
        fits: |seen| {
            let tip = seen
                .job
                .branch
                .map(|it| seen.repository.branch(it).tip.number);
            tip.is_some_and(|it| it > seen.job.commit.number)
        },
    },
    Exclusion {
        name: "main-moves-a-block-and-makes-again-what-a-branch-has-removed",
        invariant: Invariant::Contained,
        what: "the work of others: Create",
        fits: |seen| {
            let has_move = seen.root.any(|it| !it.labels.former.is_empty())
                || !seen.root.module.former.is_empty();
            seen.job.branch.is_none() && seen.repository.has_unmerged_work() && has_move
        },
    },
    Exclusion {
        name: "old-job-of-a-branch-undoes-main-once-the-log-is-gone",
        invariant: Invariant::Contained,
        what: UNDONE,
        fits: |seen| seen.job.is_old && seen.job.branch.is_some() && seen.history.has_lost_log,
    },
    Exclusion {
        name: "main-destroys-a-lost-object-that-a-branch-has-made-again",
        invariant: Invariant::Contained,
        what: "the work of others: Delete",
        fits: |seen| seen.job.flags.skips_unmerged && seen.history.has_drift,
    },
    Exclusion {
        name: "branch-undoes-another-while-it-applies-the-work-of-main",
        invariant: Invariant::Contained,
        what: UNDONE,
        fits: |seen| {
            let is_beside_undone_work = seen.job.branch.is_some() && !seen.history.is_main_applied;
            is_beside_undone_work && seen.repository.has_unmerged_work() && !seen.job.is_old
        },
    },
];

/// Returns the name of the open bug that explains a violation.
pub(super) fn open_bug(seen: &Evidence, violation: &Violation) -> Option<&'static str> {
    let found = EXCLUSIONS.iter().find(|it| {
        it.invariant == violation.invariant && violation.what.contains(it.what) && (it.fits)(seen)
    });
    found.map(|it| it.name)
}
