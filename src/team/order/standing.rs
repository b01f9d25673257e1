//! Finds out how the commits that have been applied stand to this checkout.

use super::JobOrder;
use super::refusal::{Refusal, UndoneWork};
use super::verdict::{Consent, Standing, Verdict, verdict};
use crate::{CommitRelation, Scope};
use pravo_model::newest::MarkedCommit;
use pravo_model::{Address, NewestJobMark};
use std::cmp::Ordering;
use std::collections::BTreeMap;

impl JobOrder<'_> {
    /// Returns the reason why a plan with edits may undo a commit of the mark, if there is one.
    pub fn objection(self, newest: &NewestJobMark, scope: Scope) -> Option<Refusal> {
        self.find(newest, scope, |_| Consent::Informed, Verdict::Warn)
    }

    /// Fails if a plan must not write to the state, as its moves and imports would.
    ///
    /// # Errors
    /// Names the newer job or commit. A person who is to confirm the plan only gets a warning.
    pub fn give_way(self, newest: &NewestJobMark, scope: Scope) -> Result<(), Refusal> {
        if !self.trunk.allows_older {
            self.refuse_if_superseded(newest)?;
        }
        self.refuse_undoing(newest, scope, newest)
    }

    /// Sorts the resources that a plan changes by the commits that have last changed them. Returns
    /// those whose commits this checkout may lack.
    ///
    /// The mark has only the last commits, and none of a branch. A job with a number trusts that
    /// for all that git can't order.
    pub fn undone_work<'r>(self, changed: &[(&'r Address, &'r str)]) -> Vec<UndoneWork<'r>> {
        let relations = self.relations(changed.iter().map(|(_, commit)| *commit).collect());
        let may_be_lacked = |relation| match relation {
            CommitRelation::Newer => true,
            CommitRelation::Unrelated | CommitRelation::Unknown => !self.has_number(),
            CommitRelation::Same | CommitRelation::Older => false,
        };

        let mut by_relation = BTreeMap::new();
        for &(node, commit) in changed {
            let relation = relations[commit];
            if may_be_lacked(relation) {
                let work = by_relation.entry(relation);
                work.or_insert_with(|| UndoneWork::new(relation))
                    .add(node, commit);
            }
        }
        by_relation.into_values().collect()
    }

    /// Fails if the table stops a plan with edits, which has `seen` an earlier mark.
    pub(super) fn refuse_undoing(
        self,
        newest: &NewestJobMark,
        scope: Scope,
        seen: &NewestJobMark,
    ) -> Result<(), Refusal> {
        let trunk = self.trunk;
        let consent = |other: &MarkedCommit| {
            let mut known = seen.last_begun().into_iter().chain(seen.last_written());
            if trunk.allows_older {
                Consent::Flag
            } else if trunk.is_unattended || trunk.first_plan.is_saved {
                Consent::Nobody
            } else if known.any(|it| it.hash == other.hash) {
                Consent::Informed
            } else {
                Consent::Uninformed
            }
        };
        let refusal = self.find(newest, scope, consent, Verdict::Stop);
        refusal.map_or(Ok(()), Err)
    }

    /// Returns the first commit of the mark for which the table has a verdict.
    fn find(
        self,
        newest: &NewestJobMark,
        scope: Scope,
        consent: impl Fn(&MarkedCommit) -> Consent,
        wanted: Verdict,
    ) -> Option<Refusal> {
        let begun = newest.last_begun().map(|it| (it, false));
        let written = newest.last_written().map(|it| (it, true));

        begun.into_iter().chain(written).find_map(|(other, wrote)| {
            let standing = self.standing(&other, wrote);

            // A branch lacks the later commits of main by its nature, and changes only its edits.
            let counts = scope != Scope::Branch || standing == Standing::Newer;
            (counts && verdict(standing, consent(&other)) == wanted).then(|| Refusal::Older {
                commit: other.hash,
                is_shown: standing == Standing::Newer,
            })
        })
    }

    pub(super) fn standing(self, other: &MarkedCommit, has_written: bool) -> Standing {
        let first_plan = &self.trunk.first_plan;
        let mut own = self
            .commit()
            .into_iter()
            .chain(first_plan.commit.as_deref());
        if own.clone().any(|it| it == other.hash) {
            return Standing::Contained;
        }

        let relation = match self.relation(Some(&other.hash)) {
            CommitRelation::Unknown if own.any(|it| other.has_parent(it)) => CommitRelation::Newer,
            relation => relation,
        };
        let has_later_time = || {
            let times = other.time.zip(self.header().time);
            times.is_some_and(|(other, own)| other > own)
        };
        let is_news = |writer: &Option<String>| writer.as_ref() != Some(&other.hash);

        match self.order(relation, other.number) {
            Some(Ordering::Less) => Standing::Contained,
            Some(Ordering::Greater) => Standing::Newer,
            Some(Ordering::Equal) | None if !has_written => Standing::OnlyBegan,
            Some(Ordering::Equal) | None if has_later_time() => Standing::WroteWithLaterTime,
            Some(Ordering::Equal) | None if first_plan.writer.get().is_some_and(is_news) => {
                Standing::WroteSincePlan
            }
            Some(Ordering::Equal) | None => Standing::WroteEarlier,
        }
    }

    /// Returns the commit of this job as the mark keeps it.
    pub(super) fn marked_commit(self) -> Option<MarkedCommit> {
        let hash = self.commit().or(self.trunk.first_plan.commit.as_deref())?;
        let header = self.header();
        Some(MarkedCommit {
            hash: hash.to_owned(),
            time: header.time,
            parents: header.parents,
            number: self.holder.sequence,
        })
    }
}
