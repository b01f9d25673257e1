//! Adds what a story knows to what the judge has seen of a command.

use super::root::{Root, Slot};
use super::script::{Command, Route};
use crate::support::judge::{Object, Run};
use std::collections::BTreeSet;
use std::ops::Deref;

/// The part that a command plays in its step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Role {
    /// A command that changes no object, such as `plan` or `drift`.
    Look,
    /// The apply of a part of a saved plan.
    Part,
    Apply,
    /// The same apply once more, after it has succeeded.
    Retry,
    /// A plan of what has just been applied.
    Recheck,
}

/// What the story knows beyond its text.
#[derive(Default)]
pub(super) struct History {
    /// The `id`s of objects that a kill or a hand may have parted from their records.
    pub(super) parted: BTreeSet<String>,
    /// The objects that a killed apply has made and not recorded, until the next plan.
    pub(super) lost: Vec<Object>,
    /// The blocks that may be made anew under their old names, until a whole apply succeeds.
    pub(super) relabelled: BTreeSet<usize>,
    /// The `id`s of the objects whose records were removed for an import, with their dependencies.
    pub(super) reimported: BTreeSet<String>,
    /// The `id`s of the objects that an open branch has made or changed.
    pub(super) unmerged: BTreeSet<String>,
    /// The `id`s of those among them that `main` declared too, when the branch was applied.
    pub(super) declared_by_main: BTreeSet<String>,
    pub(super) has_open_branch: bool,
    /// The branches that were squashed into `main` since that was last applied.
    pub(super) squashed: Vec<String>,
    /// True if the last step on `main` has applied all of it.
    pub(super) is_main_applied: bool,
    /// True if a commit of `main` has not been applied as a whole.
    pub(super) has_skipped_commit: bool,
    pub(super) has_had_protection: bool,
    pub(super) has_had_kill: bool,
    /// True if an object was changed by hand, and no apply has read all objects since.
    pub(super) has_drift: bool,
    /// True if a plan was saved, and somebody else has changed an object since.
    pub(super) is_overtaken: bool,
    /// The number of saved plans of the present step that have left work.
    pub(super) saved_rounds: usize,
}

/// All that is known of one command of a story.
pub(super) struct Evidence<'a> {
    pub(super) run: &'a Run,
    pub(super) root: &'a Root,
    pub(super) history: &'a History,
    pub(super) command: Command,
    pub(super) route: Route,
    pub(super) role: Role,
}

impl Deref for Evidence<'_> {
    type Target = Run;

    fn deref(&self) -> &Run {
        self.run
    }
}

/// An object of a story tells in its name which instance it was made for.
impl Object {
    pub(super) fn slot(&self) -> Slot {
        let mut parts = self.name.split('/');
        Slot {
            number: parts.next().unwrap()[1..].parse().unwrap(),
            key: parts.next().unwrap().to_owned(),
        }
    }

    /// Returns true if an argument holds the `id` of another object.
    pub(super) fn holds(&self, other: &Self) -> bool {
        let mut texts = self.names.iter().chain([&self.name]);
        texts.any(|it| it.contains(&other.id))
    }
}
