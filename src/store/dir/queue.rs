//! Work that many callers hand to a few threads, which take it in batches.

use super::lock;
use std::collections::VecDeque;
use std::sync::Mutex;

/// Items that wait for workers. There are workers only while there are items.
pub(super) struct Queue<T>(Mutex<Waiting<T>>);

struct Waiting<T> {
    items: VecDeque<T>,
    workers: usize,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Self(Mutex::new(Waiting {
            items: VecDeque::new(),
            workers: 0,
        }))
    }
}

impl<T> Queue<T> {
    /// Adds an item. Answers whether the caller has to start a worker, as there are fewer than
    /// `most`.
    pub(super) fn push(&self, item: T, most: usize) -> bool {
        let mut waiting = lock(&self.0);
        waiting.items.push_back(item);
        let starts = waiting.workers < most;
        waiting.workers += usize::from(starts);
        starts
    }

    pub(super) fn len(&self) -> usize {
        lock(&self.0).items.len()
    }

    pub(super) fn has_worker(&self) -> bool {
        lock(&self.0).workers > 0
    }

    /// Gives a worker its next batch. When there is none the worker has to end.
    pub(super) fn next_batch(&self, most: usize) -> Option<Vec<T>> {
        let mut waiting = lock(&self.0);
        let count = waiting.items.len().min(most);
        waiting.workers -= usize::from(count == 0);
        (count > 0).then(|| waiting.items.drain(..count).collect())
    }
}
