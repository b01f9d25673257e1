//! A directory as a place for objects.
//!
//! Whole or not at all: bytes go to `NAME.swap`, are synced, and get their name by a rename, which
//! for a new object must find the name free; then the folder is synced. A process holds the `.swap`
//! file by a lock of the file system that ends with the process. So what a crash leaves behind, a
//! `.swap` file that nobody holds, means nothing: it is never listed, and the next writer removes
//! it.
//!
//! On a local disk of Linux a new object may begin as a file without a name instead, many
//! writes may share their syncs, and objects with the same bytes may share their file.

mod batch;
mod blocking;
mod git;
mod index;
mod journal;
mod links;
mod local;
mod owner;
mod queue;
mod swap;
mod sync;
#[cfg(test)]
mod tests;
mod unnamed;

pub use index::IndexOptions;

use crate::mutex::lock;
use crate::objects::LOCKS_AT_ONCE;
use crate::{Answer, Error, Indexed, Journal, Lasting, Object, Objects, Version, Written};
use blocking::{Put, Reply, Root};
use journal::DirJournal;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::sync::oneshot;

/// How many threads write locks.
const WRITERS: usize = 2;

/// How many delete them. A delete may wait for the disk to free a block.
const DELETERS: usize = 16;

/// The most jobs that such a thread does before it answers them. Each answer may wake the caller.
const JOBS: usize = 16;

/// A directory, private to its user (0700, files 0600).
pub struct DirObjects(Arc<Root>);

impl DirObjects {
    /// The directory at a path, which need not exist, and how people are shown it.
    pub fn new(path: impl Into<PathBuf>, shown: impl Into<String>) -> Self {
        Self(Arc::new(Root::new(path.into(), shown.into())))
    }

    /// As [`DirObjects::new`], with an index of the records in a cache folder.
    pub fn with_index(
        path: impl Into<PathBuf>,
        shown: impl Into<String>,
        options: IndexOptions,
    ) -> Self {
        let mut root = Root::new(path.into(), shown.into());
        root.index = Some(options);
        Self(Arc::new(root))
    }

    /// Runs file work off the caller's thread.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Root) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let root = Arc::clone(&self.0);
        let done = tokio::task::spawn_blocking(move || work(&root)).await;
        done.unwrap_or_else(|stopped| Err(unfinished(&stopped)))
    }

    /// Runs file work that needs no sync. On a local disk a few threads take it from a queue:
    /// waking one costs as much as the work, and many would only wait for the same folder.
    async fn run_short<T: Send + 'static>(
        &self,
        threads: usize,
        work: impl FnOnce(&Root) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        if !self.0.is_local() {
            return self.run(work).await;
        }
        let (caller, answer) = oneshot::channel();
        let job = move |root: &Root| -> Reply {
            let done = work(root);
            Box::new(move || drop(caller.send(done)))
        };
        if self.0.jobs.push(Box::new(job), threads) {
            let root = Arc::clone(&self.0);
            tokio::task::spawn_blocking(move || {
                let share = || (root.jobs.len() / threads).clamp(1, JOBS);
                while let Some(jobs) = root.jobs.next_batch(share()) {
                    let replies: Vec<Reply> = jobs.into_iter().map(|job| job(&root)).collect();
                    replies.into_iter().for_each(|reply| reply());
                }
            });
        }
        answered(answer).await
    }

    /// Writes an object, alone or in a batch.
    async fn write(&self, put: Put, lasting: Lasting) -> Result<Written, Error> {
        if lasting == Lasting::ForNow {
            return self
                .run_short(WRITERS, move |root| root.put(&put, lasting))
                .await;
        }
        if !self.0.wants_batch() {
            self.0.batches.alone.fetch_add(1, Ordering::Relaxed);
            let write = move |root: &Root| {
                let written = root.put(&put, lasting);
                root.batches.alone.fetch_sub(1, Ordering::Relaxed);
                written
            };
            return self.run(write).await;
        }
        let (caller, answer) = oneshot::channel();
        if self.0.batches.queue.push((put, caller), 1) {
            let root = Arc::clone(&self.0);
            tokio::task::spawn_blocking(move || root.write_batches());
        }
        answered(answer).await
    }
}

/// Waits for the answer of a thread that works on files.
async fn answered<T>(answer: oneshot::Receiver<Result<T, Error>>) -> Result<T, Error> {
    answer.await.unwrap_or_else(|ended| Err(unfinished(&ended)))
}

fn unfinished(why: &dyn std::error::Error) -> Error {
    Error::Io {
        what: "finish work on files".to_owned(),
        source: std::io::Error::other(why.to_string()),
    }
}

impl Objects for DirObjects {
    fn place(&self) -> &str {
        self.0.shown()
    }

    fn prepare(&self) -> Answer<'_, ()> {
        Box::pin(self.run(Root::prepare))
    }

    fn get<'a>(&'a self, key: &'a str) -> Answer<'a, Option<Object>> {
        let key = key.to_owned();
        Box::pin(self.run(move |root| root.get(&key)))
    }

    fn create<'a>(&'a self, key: &'a str, bytes: Vec<u8>, lasting: Lasting) -> Answer<'a, Written> {
        Box::pin(self.write(Put::new(key, bytes, None), lasting))
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        lasting: Lasting,
    ) -> Answer<'a, Written> {
        Box::pin(self.write(Put::new(key, bytes, Some(version)), lasting))
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> Answer<'a, bool> {
        let (key, version) = (key.to_owned(), version.clone());
        Box::pin(async move {
            match key.starts_with("locks/") {
                true => {
                    self.run_short(DELETERS, move |root| root.delete(&key, &version))
                        .await
                }
                false => self.run(move |root| root.delete(&key, &version)).await,
            }
        })
    }

    fn create_alike(&self, keys: Vec<String>, bytes: Vec<u8>) -> Answer<'_, Vec<Option<Version>>> {
        Box::pin(self.run(move |root| Ok(root.create_alike(&keys, &bytes))))
    }

    fn delete_alike(&self, keys: Vec<String>, version: Version) -> Answer<'_, Vec<bool>> {
        Box::pin(self.run(move |root| Ok(root.delete_alike(&keys, &version))))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> Answer<'a, Vec<String>> {
        let prefix = prefix.to_owned();
        Box::pin(self.run(move |root| root.list(&prefix)))
    }

    fn writes_at_once(&self) -> usize {
        self.0.writes_at_once()
    }

    fn locks_at_once(&self) -> usize {
        match self.0.is_local() {
            true => 2 * DELETERS * JOBS,
            false => LOCKS_AT_ONCE,
        }
    }

    fn journal<'a>(&'a self, key: &'a str) -> Answer<'a, Option<Box<dyn Journal>>> {
        let (root, key) = (Arc::clone(&self.0), key.to_owned());
        Box::pin(self.run(move |_| {
            let journal = DirJournal::open(root, key)?;
            Ok(journal.map(|journal| Box::new(journal) as Box<dyn Journal>))
        }))
    }

    fn indexed(&self) -> Answer<'_, Option<Indexed>> {
        Box::pin(self.run(index::records))
    }

    fn get_many<'a>(&'a self, keys: &'a [String]) -> Answer<'a, Vec<Option<Object>>> {
        let keys = keys.to_owned();
        Box::pin(self.run(move |root| root.get_many(&keys)))
    }
}
