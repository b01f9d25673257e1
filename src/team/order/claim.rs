//! The claim of an apply to be no older than those before it.

use super::verdict::Standing;
use super::{JobOrder, Refusal, is_ranked};
use crate::Scope;
use pravo_model::{NewestJobMark, Time};

/// The claim of an apply to be no older than those before it.
pub struct Claim<'a> {
    /// Its job.
    pub order: JobOrder<'a>,
    /// The part of the root that it answers for.
    pub scope: Scope,
    /// True if its plan changes more than `-replace` asks for. Only then can it undo a commit.
    pub has_edits: bool,
    /// True if it changes anything that its commit decides, also by a move or an import.
    pub writes: bool,
    /// The mark that its plan has read.
    pub seen: NewestJobMark,
}

impl Claim<'_> {
    /// Returns true if the job has a commit or a number, or if its saved plan has a commit.
    pub fn is_comparable(&self) -> bool {
        is_ranked(self.order.holder) || self.order.trunk.first_plan.commit.is_some()
    }

    /// Returns true if the mark has to name this apply.
    pub fn needs_mark(&self) -> bool {
        self.claims_root() || self.writes && self.scope != Scope::Branch
    }

    /// Fails if a newer job has started, whose work this one must leave alone.
    ///
    /// # Errors
    /// Names that job or its commit.
    pub fn check(&self, newest: &NewestJobMark) -> Result<(), Refusal> {
        // With `-allow-older`, only a whole plan has lowered the number in the mark.
        if self.scope.is_whole() || !self.order.trunk.allows_older {
            self.order.refuse_if_superseded(newest)?;
        }
        if self.has_edits {
            self.order.refuse_undoing(newest, self.scope, &self.seen)?;
        }
        Ok(())
    }

    /// Returns the mark after this apply has started. It is written before the first change.
    ///
    /// # Errors
    /// See [`Claim::check`].
    pub fn next_mark(&self, old: &NewestJobMark, now: Time) -> Result<NewestJobMark, Refusal> {
        let (order, allows_older) = (self.order, self.order.trunk.allows_older);
        if !allows_older {
            self.check(old)?;
        }

        // Whoever takes the whole root back to this commit has undone the later ones. Any other
        // apply from an old checkout leaves those in the mark, or the jobs in between could follow.
        let goes_back = self.claims_root() && (allows_older || self.has_edits);
        let is_behind = |other: Option<_>, has_written| {
            let standing = other.map(|it| order.standing(&it, has_written));
            let is_later = matches!(
                standing,
                Some(Standing::Newer | Standing::WroteWithLaterTime)
            );
            is_later && !goes_back
        };

        let mut new = old.clone();
        if self.claims_root() && !is_behind(old.last_begun(), false) {
            new = order.mark(old, now);
        }
        if (self.writes || goes_back) && !is_behind(old.last_written(), true) {
            new.written = order.marked_commit().or(new.written);
        }
        Ok(new)
    }

    fn claims_root(&self) -> bool {
        self.scope.claims_root() && is_ranked(self.order.holder)
    }
}
