//! Keeps the commits, branches and jobs of a story, and so knows whose work each object is.
//!
//! All of that follows from the story and from what the jobs have written. Nothing here reads
//! pravo's notes of branches, or its log.

use super::root::{Instance, Root};
use super::script::{Flags, Language, Refresh};
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Repository {
    /// The number of commits on all branches.
    commits: usize,
    /// The last commit of `main`.
    main: Commit,
    branches: Vec<Branch>,
    /// The jobs that may be run again, the oldest first.
    jobs: Vec<Job>,
    /// The job that has last written each instance.
    writers: BTreeMap<Instance, Job>,
    /// The last job that has applied all of `main`.
    last_whole: Option<Job>,
    /// The newest commit of `main` whose job has written anything.
    last_written: usize,
}

#[derive(Clone)]
pub(super) struct Commit {
    /// A later commit has a higher number.
    pub(super) number: usize,
    pub(super) text: Root,
}

pub(super) struct Branch {
    pub(super) name: String,
    base: Commit,
    pub(super) tip: Commit,
    /// The blocks in which any of its commits differs from the base.
    edited: BTreeSet<usize>,
    /// True once a job has run on it.
    has_job: bool,
    /// True if the apply of its tip has succeeded.
    is_live: bool,
    status: Status,
    /// True once `main` has been applied after its end.
    is_settled: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Status {
    Open,
    Closed,
    /// The branch was squashed into the commit of `main` that has this number.
    Merged(usize),
}

/// A commit, and the way in which a command runs it.
#[derive(Clone)]
pub(super) struct Job {
    pub(super) commit: Commit,
    /// The index of its branch, unless it runs `main`.
    pub(super) branch: Option<usize>,
    pub(super) flags: Flags,
    pub(super) is_destroy: bool,
    /// The branches that had ended when it first ran.
    pub(super) ended: Vec<String>,
    /// True if it runs after the job of a later commit may have run.
    pub(super) is_old: bool,
    /// True if it applies a plan that was saved before that.
    pub(super) is_delayed: bool,
}

impl Job {
    pub(super) fn text(&self) -> &Root {
        &self.commit.text
    }

    /// Returns true if it applies the present `main`, without a selection.
    pub(super) fn is_whole(&self) -> bool {
        let is_main = self.branch.is_none() && !self.is_old;
        is_main && !self.is_destroy && self.flags.selection().is_none()
    }

    /// Returns true if its plan refreshes every object that it covers.
    pub(super) fn reads_all(&self) -> bool {
        let is_folder = self.text().language == Language::Folder;
        (self.flags.refresh).map_or(is_folder, |it| it == Refresh::All)
    }
}

impl Repository {
    pub(super) fn new(text: &Root) -> Self {
        Self {
            commits: 0,
            main: Commit {
                number: 0,
                text: text.clone(),
            },
            branches: Vec::new(),
            jobs: Vec::new(),
            writers: BTreeMap::new(),
            last_whole: None,
            last_written: 0,
        }
    }

    pub(super) fn branch(&self, index: usize) -> &Branch {
        &self.branches[index]
    }

    pub(super) fn newest_open_branch(&self) -> Option<usize> {
        let mut branches = self.branches.iter();
        branches.rposition(|it| it.status == Status::Open)
    }

    /// Returns true if a branch may have live work that `main` lacks.
    pub(super) fn has_unmerged_work(&self) -> bool {
        self.unmerged().next().is_some()
    }

    /// Returns true if `-skip-unmerged` may leave a part of the root to a branch.
    pub(super) fn skips_a_branch(&self, job: &Job) -> bool {
        job.flags.skips_unmerged && self.has_unmerged_work()
    }

    /// Returns true if pravo may still have notes of a branch.
    pub(super) fn has_unsettled_branch(&self) -> bool {
        self.branches.iter().any(|it| !it.is_settled)
    }

    /// Returns true if a job lacks a commit of `main`.
    pub(super) fn is_behind(&self, job: &Job) -> bool {
        self.base_of(job).number < self.main.number
    }

    /// Returns true if a later commit of `main` than that of a job has been applied.
    pub(super) fn has_later_apply(&self, job: &Job) -> bool {
        let last_whole = self.last_whole.as_ref().map_or(0, |it| it.commit.number);
        self.last_written.max(last_whole) > job.commit.number
    }

    /// Returns true if a branch that `main` lacks has edited a block.
    pub(super) fn is_edited_elsewhere(&self, number: usize) -> bool {
        self.unmerged().any(|it| it.edited.contains(&number))
    }

    pub(super) fn commit(&mut self, branch: Option<usize>, text: &Root) {
        self.commits += 1;
        let commit = Commit {
            number: self.commits,
            text: text.clone(),
        };
        let Some(branch) = branch.map(|it| &mut self.branches[it]) else {
            self.main = commit;
            return;
        };
        branch.edited.extend(text.edited_blocks(&branch.base.text));
        branch.tip = commit;
        branch.is_live = false;
    }

    /// Returns the index of a new branch from `main`.
    pub(super) fn open_branch(&mut self) -> usize {
        let index = self.branches.len();
        self.branches.push(Branch {
            name: format!("branch{index}"),
            base: self.main.clone(),
            tip: self.main.clone(),
            edited: BTreeSet::new(),
            has_job: false,
            is_live: false,
            status: Status::Open,
            is_settled: false,
        });
        index
    }

    pub(super) fn close(&mut self, index: usize) {
        self.branches[index].status = Status::Closed;
    }

    /// Returns true if a branch is live, and its text would be that of `main` after a merge.
    pub(super) fn can_merge(&self, index: usize) -> bool {
        let branch = &self.branches[index];
        branch.is_live && branch.base.text.edited_blocks(&self.main.text).is_empty()
    }

    /// Notes that the last commit of `main` has merged a branch.
    pub(super) fn note_merge(&mut self, index: usize) {
        self.branches[index].status = Status::Merged(self.main.number);
    }

    /// Returns a job for the last commit of a branch, or of `main`.
    pub(super) fn job(&self, branch: Option<usize>, flags: Flags) -> Job {
        let commit = branch.map_or(&self.main, |it| &self.branches[it].tip);
        let ended = self.branches.iter().filter(|it| it.status != Status::Open);
        Job {
            commit: commit.clone(),
            branch,
            flags,
            is_destroy: false,
            ended: ended.map(|it| it.name.clone()).collect(),
            is_old: false,
            is_delayed: false,
        }
    }

    /// Notes a job that is about to run for the first time.
    pub(super) fn keep(&mut self, job: &Job) {
        if let Some(index) = job.branch {
            self.branches[index].has_job = true;
        }
        self.jobs.push(Job {
            is_old: true,
            ..job.clone()
        });
    }

    /// Returns an earlier job. The last one has the number 0, and the first follows the oldest.
    pub(super) fn old_job(&self, back: usize) -> Job {
        self.jobs.iter().rev().cycle().nth(back).unwrap().clone()
    }

    /// After a destroy or an edit by hand, an instance is nobody's work.
    pub(super) fn note_write(&mut self, instance: Instance, job: Option<&Job>) {
        let Some(job) = job.filter(|it| !it.is_destroy) else {
            self.writers.remove(&instance);
            return;
        };

        if job.branch.is_none() {
            self.last_written = self.last_written.max(job.commit.number);
        }

        // "A value that merely follows a changed resource belongs to no branch."
        let last = self.writers.get(&instance).filter(|_| job.branch.is_some());
        if last.is_none_or(|it| it.text().differs_in(job.text(), instance)) {
            self.writers.insert(instance, job.clone());
        }
    }

    /// Notes that the state has started anew.
    pub(super) fn forget_writes(&mut self) {
        self.writers.clear();
        self.last_whole = None;
        self.last_written = 0;
    }

    /// Notes that the apply of a job has ended with exit code 0, or that it had nothing to do.
    pub(super) fn note_success(&mut self, job: &Job) {
        if let Some(index) = job.branch.filter(|_| !job.is_old) {
            self.branches[index].is_live = true;
        }
        if job.is_whole() {
            self.last_whole = Some(job.clone());
        }
    }

    /// Notes that `main` has been applied as a whole, which ends the notes of some branches.
    pub(super) fn settle(&mut self, job: &Job) {
        let is_settled = |branch: &Branch| match branch.status {
            Status::Open => false,
            Status::Closed => self.is_taken_back_by(branch, job),
            Status::Merged(_) => true,
        };
        let settled = Vec::from_iter(self.branches.iter().map(is_settled));
        for (branch, is_settled) in self.branches.iter_mut().zip(settled) {
            branch.is_settled |= is_settled;
        }
    }

    /// Returns the texts against which the job of a branch finds its edits of an instance: its base,
    /// and an earlier commit whose edit it may take back.
    pub(super) fn former_texts<'a>(&'a self, job: &'a Job, instance: Instance) -> Vec<&'a Root> {
        let writer = self.writers.get(&instance);
        let own = writer.filter(|it| it.branch == job.branch && self.is_own_edit(it, instance));
        [&self.base_of(job).text]
            .into_iter()
            .chain(own.map(Job::text))
            .collect()
    }

    /// Returns true if a job would undo the work of an open branch, or that of a later commit, by
    /// writing an instance.
    pub(super) fn is_foreign(&self, job: &Job, instance: Instance) -> bool {
        // A destroy asks to undo all that it selects.
        if job.is_destroy {
            return false;
        }

        // A saved plan stops once a commit that it does not contain has written.
        if job.is_delayed && self.last_written > job.commit.number {
            return true;
        }

        // A whole apply also decides about what it finds no need to write.
        let last_whole = self.last_whole.iter().filter(|_| job.branch.is_none());
        let mut writers = self.writers.get(&instance).into_iter().chain(last_whole);
        writers.any(|it| {
            it.text().differs_in(job.text(), instance) && self.outranks(it, job, instance)
        })
    }

    /// Returns the bases of the branches whose edits may reach a block, and which a job leaves alone.
    pub(super) fn bases_reaching(&self, job: &Job, number: usize) -> Vec<&Root> {
        let needed = job.text().with_needs([number].into());
        let left = self.unmerged().filter(|it| !self.is_taken_back_by(it, job));
        let reaching = left.filter(|it| !it.edited.is_disjoint(&needed));
        reaching.map(|it| &it.base.text).collect()
    }

    /// Returns true if another branch may have notes on the output of a block.
    pub(super) fn may_hold_output(&self, job: &Job, number: usize) -> bool {
        let mut branches = self.branches.iter().enumerate();
        branches.any(|(index, branch)| {
            !branch.is_settled && job.branch != Some(index) && branch.edited.contains(&number)
        })
    }

    fn unmerged(&self) -> impl Iterator<Item = &Branch> {
        let branches = self.branches.iter();
        branches
            .filter(|it| it.has_job && !it.is_settled && !matches!(it.status, Status::Merged(_)))
    }

    /// "If another pull request has applied one of the same edits, all of his work stays until that
    /// pull request ends too."
    fn is_taken_back_by(&self, branch: &Branch, job: &Job) -> bool {
        let mut open = self.branches.iter().filter(|it| it.status == Status::Open);
        job.flags.skips_unmerged
            && job.ended.contains(&branch.name)
            && open.all(|it| it.edited.is_disjoint(&branch.edited))
    }

    /// Returns the commit of `main` that a job contains.
    fn base_of<'a>(&'a self, job: &'a Job) -> &'a Commit {
        job.branch.map_or(&job.commit, |it| &self.branches[it].base)
    }

    fn is_own_edit(&self, job: &Job, instance: Instance) -> bool {
        self.base_of(job).text.differs_in(job.text(), instance)
    }

    /// Returns true if a job must leave an instance as another one has written it.
    fn outranks(&self, writer: &Job, job: &Job, instance: Instance) -> bool {
        if writer.branch.is_some() && writer.branch == job.branch {
            return writer.commit.number > job.commit.number;
        }

        // The job of a branch that has ended undoes nothing that has come after it.
        let has_ended = job
            .branch
            .is_some_and(|it| self.branches[it].status != Status::Open);
        if has_ended && writer.commit.number > job.commit.number {
            return true;
        }

        let base = self.base_of(job);
        let is_news =
            |commit: usize| commit > base.number && writer.text().differs_in(&base.text, instance);

        // If a branch applies a change that it has not edited, that change belongs to its base commit.
        let branch = writer.branch.filter(|_| self.is_own_edit(writer, instance));
        match branch.map(|it| self.branches[it].status) {
            None => is_news(self.base_of(writer).number),
            Some(Status::Merged(commit)) => is_news(commit),
            Some(Status::Open) => true,
            Some(Status::Closed) => false,
        }
    }
}
