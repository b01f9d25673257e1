//! Lets jobs with shallow clones apply in various orders.

use super::{Claim, FirstPlan, JobOrder, Refusal, TrunkOptions};
use crate::{Ancestry, CommitHeader, CommitRelation, Scope};
use pravo_model::transaction::Commit;
use pravo_model::{Holder, HostId, NewestJobMark, Time};
use std::sync::Arc;

/// A history without branches, of which each clone has one commit. A commit is named by its number.
#[derive(Debug)]
struct Shallow {
    /// The time between two commits.
    milliseconds: i64,
}

impl Ancestry for Shallow {
    fn relations(&self, _: &str, others: &[&str]) -> Vec<CommitRelation> {
        vec![CommitRelation::Unknown; others.len()]
    }

    fn header(&self, own: &str) -> CommitHeader {
        let number: i64 = own.parse().unwrap();
        CommitHeader {
            parents: vec![(number - 1).to_string()],
            time: Time::from_unix_ms(number * self.milliseconds),
        }
    }
}

/// An unattended job that applies edits to the whole root.
struct Job {
    trunk: TrunkOptions,
    holder: Holder,
    scope: Scope,
    has_edits: bool,
}

impl Job {
    fn of(commit: u64) -> Self {
        let trunk = TrunkOptions {
            ancestry: Arc::new(Shallow { milliseconds: 1000 }),
            is_unattended: true,
            allows_older: false,
            allows_skipped: false,
            replaces: false,
            first_plan: Arc::default(),
        };
        let commit = Commit {
            hash: commit.to_string(),
            dirty: false,
        };
        Self {
            trunk,
            holder: Holder {
                user: "ci".to_owned(),
                host: HostId::new("runner"),
                pid: 1,
                pid_start: None,
                command: "apply".to_owned(),
                actor: None,
                reason: None,
                commit: Some(commit),
                sequence: None,
                plan: None,
            },
            scope: Scope::Whole,
            has_edits: true,
        }
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    fn empty(commit: u64) -> Self {
        Self::of(commit).with(|it| it.has_edits = false)
    }

    /// Returns a job in a history whose commits all have the same time.
    fn without_times(commit: u64) -> Self {
        Self::of(commit).with(|it| it.trunk.ancestry = Arc::new(Shallow { milliseconds: 0 }))
    }

    /// Plans and applies. Returns the commit that has stopped it.
    fn run(&self, mark: &mut NewestJobMark) -> Option<String> {
        self.trunk.first_plan.note(mark);
        let claim = Claim {
            order: JobOrder {
                trunk: &self.trunk,
                holder: &self.holder,
            },
            scope: self.scope,
            has_edits: self.has_edits,
            writes: self.has_edits,
            seen: mark.clone(),
        };

        let result = if claim.needs_mark() {
            let next = claim.next_mark(mark, Time::from_unix_ms(0).unwrap());
            next.map(|next| *mark = next)
        } else {
            claim.check(mark)
        };
        result.err().map(|refusal| match refusal {
            Refusal::Older { commit, .. } => commit,
            other => other.to_string(),
        })
    }
}

fn after(jobs: &[Job]) -> NewestJobMark {
    let mut mark = NewestJobMark::default();
    for job in jobs {
        assert_eq!(job.run(&mut mark), None);
    }
    mark
}

fn stopper(job: &Job, earlier: &[Job]) -> Option<String> {
    job.run(&mut after(earlier))
}

#[test]
fn a_child_stops_its_parent_even_if_it_has_written_nothing() {
    let earlier = [Job::of(1), Job::empty(3)];
    assert_eq!(stopper(&Job::of(2), &earlier).unwrap(), "3");
    assert_eq!(stopper(&Job::empty(2), &earlier), None);
}

#[test]
fn any_other_commit_stops_a_job_only_if_it_has_written_and_is_later() {
    assert_eq!(stopper(&Job::of(2), &[Job::of(1), Job::empty(5)]), None);
    assert_eq!(stopper(&Job::of(8), &[Job::of(5)]), None);

    let earlier = [Job::of(5), Job::empty(9)];
    assert_eq!(stopper(&Job::of(2), &earlier).unwrap(), "5");
}

#[test]
fn a_commit_that_writes_after_the_first_plan_stops_each_later_plan() {
    let mut mark = after(&[Job::without_times(1)]);
    let waiting = Job::without_times(2);
    waiting.trunk.first_plan.note(&mark);

    assert_eq!(Job::without_times(5).run(&mut mark), None);
    assert_eq!(waiting.run(&mut mark).unwrap(), "5");
}

#[test]
fn a_saved_plan_stops_although_it_has_seen_the_newer_commit() {
    let mark = after(&[Job::of(5)]);
    let person = Job::of(2).with(|it| it.trunk.is_unattended = false);
    assert_eq!(person.run(&mut mark.clone()), None);

    let saved = person.with(|it| it.trunk.first_plan = FirstPlan::saved(Some("2"), &mark).into());
    assert_eq!(saved.run(&mut mark.clone()).unwrap(), "5");
}

#[test]
fn a_selected_apply_counts_as_a_write_and_a_branch_does_not() {
    for scope in [Scope::Selected, Scope::SelectedOfMain, Scope::Branch] {
        let earlier = [Job::of(1), Job::of(5).with(|it| it.scope = scope)];
        let stops = stopper(&Job::of(2), &earlier).is_some();
        assert_eq!(stops, scope != Scope::Branch, "{scope:?}");
    }
}

#[test]
fn only_an_apply_of_the_whole_root_takes_the_mark_back() {
    let older = |scope| {
        Job::of(2).with(|it| {
            it.scope = scope;
            it.trunk.allows_older = true;
        })
    };
    let earlier = [Job::of(7), older(Scope::Selected)];
    assert_eq!(stopper(&Job::of(4), &earlier).unwrap(), "7");

    let earlier = [
        Job::of(7),
        older(Scope::Whole).with(|it| it.has_edits = false),
    ];
    assert_eq!(stopper(&Job::of(4), &earlier), None);
}

#[test]
fn numbers_decide_what_the_times_would_get_wrong() {
    let numbered = |commit, number| Job::of(commit).with(|it| it.holder.sequence = Some(number));
    assert_eq!(stopper(&numbered(2, 11), &[numbered(5, 10)]), None);
}

#[test]
fn the_commit_of_an_earlier_format_counts_as_one_that_has_written() {
    let mut mark: NewestJobMark = serde_json::from_str(r#"{"commit": "5"}"#).unwrap();
    let saved = FirstPlan::saved(Some("2"), &NewestJobMark::default());
    let job = Job::of(2).with(|it| it.trunk.first_plan = saved.into());
    assert_eq!(job.run(&mut mark).unwrap(), "5");
}
