//! Lets several jobs share Terraform's single lock, through a list of jobs in the state.
//!
//! A job enters the list before the engine takes Terraform's lock, and all jobs of the list use
//! the same lock ID. It leaves once it has published its changes. The last job closes the list,
//! releases the lock and deletes the list.
//!
//! No job joins a closed list while its last job runs. A killed job stays in the list, and so keeps
//! Terraform out, until another job has published its changes. Decision 18 has the reasons.

use super::{Locker, RENEW_EVERY};
use crate::state::update::{Start, Update};
use crate::{Error, Object, State, WriteOutcome};
use pravo_model::holder::{lease_status, random_id};
use pravo_model::{Holder, HostId, LeaseStatus, LockKind, Time, json};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const KEY: &str = "tfstate-lock.json";

/// The jobs that rely on Terraform's lock. The list is stored only while it has any.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SharedLock {
    /// The ID of the lock.
    pub id: String,
    /// True while the last job releases the lock.
    is_closed: bool,
    /// The jobs, by their random names.
    jobs: BTreeMap<String, Job>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Job {
    who: String,
    host: HostId,
    pid: u32,
    pid_start: Option<String>,
    /// The time of its last entry, or `None` if the job has given up.
    entered_at: Option<Time>,
}

/// The jobs that had stopped at one moment. Records that are read later have all their work.
#[derive(Clone, Default)]
pub struct StoppedJobs {
    jobs: BTreeMap<String, Job>,
    /// The number of the other jobs in the list.
    pub running: usize,
}

/// One job's place in the list.
pub struct ListEntry {
    name: String,
    /// The list as the job has last seen it, which spares its next change a read.
    last: Option<Object>,
    /// True until the first attempt to enter, if there is probably no list.
    expects_no_list: bool,
}

/// The state of the list when a job was admitted to it.
pub struct Admission {
    /// The ID with which the job may take the lock.
    pub id: String,
    /// True if there was no list, so that no job of this state has the lock.
    pub is_first: bool,
    /// True if the job was in the list already, so that none has released the lock since.
    pub is_renewal: bool,
    /// The jobs that had stopped.
    pub stopped: StoppedJobs,
}

/// The answer to a job that wants to enter the list.
pub enum JoinOutcome {
    /// The job may take the lock.
    Admitted(Admission),
    /// Another job is releasing the lock.
    Closed,
    /// The job with this description has its turn.
    Occupied(String),
}

impl SharedLock {
    /// Describes each job.
    pub fn holders(&self) -> Vec<String> {
        self.jobs.values().map(Job::description).collect()
    }
}

impl ListEntry {
    /// Returns the entry of a job with this random name, which is not in the list yet. With
    /// `expects_no_list`, it tries to create the list without a read.
    pub fn new(name: String, expects_no_list: bool) -> Self {
        Self {
            name,
            last: None,
            expects_no_list,
        }
    }
}

impl StoppedJobs {
    /// A job that has entered again since is running after all.
    fn has(&self, name: &str, job: &Job) -> bool {
        self.jobs.get(name) == Some(job)
    }
}

impl Job {
    fn description(&self) -> String {
        format!("{} (pid {} on {})", self.who, self.pid, self.host.name())
    }
    fn is_process_of(&self, holder: &Holder) -> bool {
        self.pid == holder.pid && self.host.is_same(&holder.host)
    }
}

impl State {
    /// Returns the list of the jobs that rely on Terraform's lock, unless there are none.
    ///
    /// # Errors
    /// Fails if the list can't be read.
    pub async fn shared_lock(&self) -> Result<Option<SharedLock>, Error> {
        self.parse_list(self.objects().get(KEY).await?.as_ref())
    }

    fn parse_list(&self, stored: Option<&Object>) -> Result<Option<SharedLock>, Error> {
        let list = stored
            .map(|it| serde_json::from_slice(&it.bytes))
            .transpose();
        list.map_err(|_| self.broken(KEY, "is damaged; delete it while no apply runs"))
    }
}

impl Locker {
    /// Adds a job to the list, or renews its entry. With `takes_turns`, no other job may be
    /// running.
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub async fn enter_list(
        &self,
        entry: &mut ListEntry,
        takes_turns: bool,
    ) -> Result<JoinOutcome, Error> {
        let own = Job {
            who: self.holder.who().to_owned(),
            host: self.holder.host.clone(),
            pid: self.holder.pid,
            pid_start: self.holder.pid_start.clone(),
            entered_at: Some(self.clock.now()),
        };
        if std::mem::take(&mut entry.expects_no_list)
            && let Some(admission) = self.create_list(entry, own.clone()).await?
        {
            return Ok(JoinOutcome::Admitted(admission));
        }

        let name = &entry.name;
        let stored = self.state.objects().get(KEY).await?;
        let stopped = self
            .stopped_in(self.state.parse_list(stored.as_ref())?)
            .await?;

        let change = |list: &mut SharedLock| {
            let mut others = list.jobs.iter().filter(|(other, _)| *other != name);
            match others.find(|(other, job)| !stopped.has(other, job)) {
                Some(_) if list.is_closed => return JoinOutcome::Closed,
                Some((_, job)) if takes_turns => return JoinOutcome::Occupied(job.description()),
                _ => {}
            }

            let is_first = list.jobs.is_empty();
            if is_first {
                list.id = random_id(self.clock.as_ref());
            }
            list.is_closed = false;
            let entered_at = list.jobs.get(name).and_then(|it| it.entered_at);
            if entered_at.is_none_or(|it| self.clock.now().since(it) > RENEW_EVERY) {
                list.jobs.insert(name.clone(), own.clone());
            }

            let mut stopped = stopped.clone();
            stopped.running = list
                .jobs
                .iter()
                .filter(|(name, job)| !stopped.has(name, job))
                .count();
            JoinOutcome::Admitted(Admission {
                id: list.id.clone(),
                is_first,
                is_renewal: entered_at.is_some(),
                stopped,
            })
        };

        let (outcome, last) = self.change_list(Start::Read(stored), change).await?;
        entry.last = last;
        Ok(outcome)
    }

    /// Creates the list with one job, without a read. Returns `None` if there is a list already.
    async fn create_list(
        &self,
        entry: &mut ListEntry,
        own: Job,
    ) -> Result<Option<Admission>, Error> {
        let list = SharedLock {
            id: random_id(self.clock.as_ref()),
            is_closed: false,
            jobs: [(entry.name.clone(), own)].into(),
        };
        let text = json::pretty(&list);
        let WriteOutcome::Done(version) = self.state.put(KEY, text.clone(), None).await? else {
            return Ok(None);
        };

        let bytes = text.into_bytes();
        entry.last = Some(Object { bytes, version });
        Ok(Some(Admission {
            id: list.id,
            is_first: true,
            is_renewal: false,
            stopped: StoppedJobs {
                jobs: BTreeMap::new(),
                running: 1,
            },
        }))
    }

    /// Finds the jobs of the list that will change nothing more.
    ///
    /// # Errors
    /// Fails if the list or the locks can't be read.
    pub async fn stopped_jobs(&self) -> Result<StoppedJobs, Error> {
        self.stopped_in(self.state.shared_lock().await?).await
    }

    async fn stopped_in(&self, list: Option<SharedLock>) -> Result<StoppedJobs, Error> {
        let mut jobs = list.unwrap_or_default().jobs;
        let all = jobs.len();
        jobs.retain(|_, job| {
            let process_status =
                self.processes
                    .process_status(&job.host, job.pid, job.pid_start.as_deref());
            job.entered_at.is_none()
                || lease_status(job.entered_at, process_status, self.clock.now())
                    == LeaseStatus::Stale
        });

        // A long apply renews the locks of its nodes, and not its entry.
        if !jobs.is_empty() {
            for lock in self.lock_listing().await?.read.found {
                if lock.kind == LockKind::Lock && self.lease_status(&lock) != LeaseStatus::Stale {
                    jobs.retain(|_, job| {
                        job.entered_at.is_none() || !job.is_process_of(&lock.holder)
                    });
                }
            }
        }
        Ok(StoppedJobs {
            running: all - jobs.len(),
            jobs,
        })
    }

    /// Takes a job off the list, with the stopped jobs whose work it has published. The last job
    /// closes the list instead, and gets true: it has to release the lock, and then to call
    /// [`Locker::delete_list`].
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub async fn leave_list(
        &self,
        entry: &mut ListEntry,
        published: &StoppedJobs,
    ) -> Result<bool, Error> {
        self.change_entry(entry, |list, name| {
            if !list.jobs.contains_key(name) {
                return false;
            }

            list.jobs
                .retain(|other, job| other == name || !published.has(other, job));
            list.is_closed = list.jobs.len() == 1;
            if !list.is_closed {
                list.jobs.remove(name);
            }
            list.is_closed
        })
        .await
    }

    /// Deletes the list that a job has closed.
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub async fn delete_list(&self, entry: &mut ListEntry) -> Result<(), Error> {
        self.change_entry(entry, |list, name| drop(list.jobs.remove(name)))
            .await
    }

    /// Marks a job as stopped, so that the next one finishes its work.
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub async fn give_up_entry(&self, entry: &ListEntry) -> Result<(), Error> {
        self.mark_stopped(|name, _| name == entry.name).await
    }

    /// Marks the jobs of a process as stopped, because somebody has broken its lock on a node.
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub async fn give_up_entries_of(&self, holder: &Holder) -> Result<(), Error> {
        self.mark_stopped(|_, job| job.is_process_of(holder)).await
    }

    /// Marks all jobs as stopped, because somebody breaks Terraform's lock.
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub async fn give_up_all_entries(&self) -> Result<(), Error> {
        self.mark_stopped(|_, _| true).await
    }

    async fn mark_stopped(&self, is_meant: impl Fn(&str, &Job) -> bool) -> Result<(), Error> {
        let change = |list: &mut SharedLock| {
            for (name, job) in &mut list.jobs {
                if is_meant(name, job) {
                    job.entered_at = None;
                }
            }
        };
        self.change_list(Start::Unread, change).await.map(drop)
    }

    /// Changes the list for a job. If that was alone in it, the list is probably still as it was,
    /// and the condition of the write finds out if it is not.
    async fn change_entry<T>(
        &self,
        entry: &mut ListEntry,
        change: impl Fn(&mut SharedLock, &str) -> T,
    ) -> Result<T, Error> {
        let last = entry.last.take();
        let start = match self.state.parse_list(last.as_ref())? {
            Some(list) if list.jobs.len() == 1 => Start::Guessed(last),
            _ => Start::Unread,
        };

        let (result, last) = self
            .change_list(start, |it| change(it, &entry.name))
            .await?;
        entry.last = last;
        Ok(result)
    }

    /// Returns the result of `change`, and the list as it is afterwards.
    async fn change_list<T>(
        &self,
        start: Start,
        change: impl Fn(&mut SharedLock) -> T,
    ) -> Result<(T, Option<Object>), Error> {
        let decide = |stored: Option<&Object>| {
            let before = self.state.parse_list(stored)?.unwrap_or_default();
            let mut list = before.clone();
            let result = change(&mut list);

            let update = if list == before {
                Update::Keep
            } else if list.jobs.is_empty() {
                Update::Delete
            } else {
                Update::Write(json::pretty(&list))
            };
            Ok((update, result))
        };
        self.state.update(KEY, start, decide).await
    }
}
