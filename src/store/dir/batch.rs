//! Writes that reach the disk together. Their files are filled, the file system is synced, each
//! gets its name, and it is synced again.
//!
//! Such a sync also waits for what other programs wrote, so only commands that write much use it,
//! and only while writes come faster than the disk takes them one by one.

use super::blocking::{Put, Root};
use super::queue::Queue;
use super::swap::Swap;
use super::{lock, unnamed};
use crate::{Error, Lasting, Written};
use rustix::process::{Resource, getrlimit};
use std::fs::File;
use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// How many writes a command makes one by one before it uses batches.
const FIRST: usize = 128;

/// How many writes wait for the disk by themselves before the next begins a batch.
const ALONE: usize = 4;

/// The most writes of a batch, where the process may open enough files.
const MOST: usize = 256;

/// How long writes go on in batches after one that had more than [`ALONE`]. A gap between two
/// writes would else send the next ones to the disk one by one, which slows all that follow.
const LULL: Duration = Duration::from_millis(100);

/// A batch grows until no write has come for this long, at most [`PAUSES`] times.
const PAUSE: Duration = Duration::from_millis(2);
const PAUSES: usize = 10;

/// A sync that takes longer than this for each write has waited for other programs.
const SLOW: Duration = Duration::from_millis(20);

/// A write, and who waits for it.
pub(super) type Waiting = (Put, oneshot::Sender<Result<Written, Error>>);

/// The file of a write: one without a name for a new object, else a swap file.
enum Staged<'a> {
    New(File),
    Over(Swap<'a>),
}

/// The writes of a directory that have to outlive a power cut.
pub(super) struct Batches {
    pub(super) queue: Queue<Waiting>,
    /// The most writes of a batch.
    most: usize,
    /// The number of writes so far.
    count: AtomicUsize,
    /// The number of writes that are running outside a batch.
    pub(super) alone: AtomicUsize,
    /// No batch is begun before this moment.
    paused_until: Mutex<Option<Instant>>,
    /// Until this moment batches are made without a look at [`Batches::alone`].
    busy_until: Mutex<Option<Instant>>,
}

impl Batches {
    pub(super) fn new() -> Self {
        Self::within(getrlimit(Resource::Nofile).current)
    }

    /// Makes batches for a process that may open so many files. A write keeps up to two open, and
    /// half of the limit is left for plugins and other threads.
    pub(super) fn within(files: Option<u64>) -> Self {
        let most = files.and_then(|files| usize::try_from(files / 4).ok());
        Self {
            queue: Queue::default(),
            most: most.unwrap_or(MOST).clamp(1, MOST),
            count: AtomicUsize::default(),
            alone: AtomicUsize::default(),
            paused_until: Mutex::default(),
            busy_until: Mutex::default(),
        }
    }

    fn are_busy(&self) -> bool {
        lock(&self.busy_until).is_some_and(|until| Instant::now() < until)
    }
}

impl Root {
    /// Counts a write. Answers whether it joins a batch.
    pub(super) fn wants_batch(&self) -> bool {
        let batches = &self.batches;
        let is_due = |until: Instant| until <= Instant::now();
        batches.count.fetch_add(1, Ordering::Relaxed) >= FIRST
            && (batches.are_busy()
                || batches.queue.has_worker()
                || batches.alone.load(Ordering::Relaxed) >= ALONE)
            && lock(&batches.paused_until).is_none_or(is_due)
            && self.is_local()
    }

    /// How many writes fill a batch, while batches are made.
    pub(super) fn writes_at_once(&self) -> usize {
        match self.batches.are_busy() {
            true => self.batches.most,
            false => 0,
        }
    }

    /// Writes what waits, until nothing does.
    pub(super) fn write_batches(&self) {
        loop {
            self.let_batch_grow();
            let Some(batch) = self.batches.queue.next_batch(self.batches.most) else {
                return;
            };
            if batch.len() > ALONE {
                *lock(&self.batches.busy_until) = Some(Instant::now() + LULL);
            }
            let (puts, callers): (Vec<Put>, Vec<_>) = batch.into_iter().unzip();
            for (caller, written) in callers.into_iter().zip(self.write_batch(&puts)) {
                // A caller that went away needs no answer.
                let _ = caller.send(written);
            }
        }
    }

    fn let_batch_grow(&self) {
        let queue = &self.batches.queue;
        for _ in 0..PAUSES {
            let before = queue.len();
            if before == 0 || before >= self.batches.most / 2 {
                return;
            }
            std::thread::sleep(PAUSE);
            if queue.len() == before {
                return;
            }
        }
    }

    /// Makes writes with the outcomes that they have one by one.
    pub(super) fn write_batch(&self, puts: &[Put]) -> Vec<Result<Written, Error>> {
        // A write that meets any obstacle is left out here and made alone below, which waits for
        // other writers and words the errors.
        let staged: Vec<Option<Staged<'_>>> = puts.iter().map(|put| self.stage(put)).collect();
        let is_synced = self.sync_batch(puts.len());
        let name = |(put, staged): (&Put, Option<Staged<'_>>)| match staged? {
            Staged::New(file) if is_synced => unnamed::link(&file, &self.path_of(&put.key)).map(Ok),
            Staged::Over(swap) if is_synced => Some(swap.run(|swap| swap.name(true))),
            Staged::New(_) => None,
            Staged::Over(swap) => swap.end().err().map(Err),
        };
        let named: Vec<Option<io::Result<bool>>> = puts.iter().zip(staged).map(name).collect();
        let names_last = is_synced && self.sync_all().is_ok();
        let answer = |(put, named): (&Put, Option<io::Result<bool>>)| {
            let Some(named) = named else {
                return self.put(put, Lasting::Always);
            };
            let done = named.map_err(|error| self.unwritten(&put.key, error))?;
            if done && !names_last {
                let file = File::open(self.path_of(&put.key)).and_then(|file| file.sync_all());
                file.map_err(|error| self.unwritten(&put.key, error))?;
                return self.written(put, done, Lasting::Always);
            }
            self.written(put, done, Lasting::ForNow)
        };
        puts.iter().zip(named).map(answer).collect()
    }

    /// Writes the bytes to a file that does not have their name yet.
    fn stage(&self, put: &Put) -> Option<Staged<'_>> {
        let target = self.path_of(&put.key);
        let Some(over) = &put.over else {
            return unnamed::write(&target, &put.bytes).map(Staged::New);
        };
        let mut swap = Swap::hold(self, target, Duration::ZERO).ok()?;
        if swap.finds(over).is_ok_and(|finds| finds) && swap.fill(&put.bytes).is_ok() {
            return Some(Staged::Over(swap));
        }
        // The write that follows removes the file if this fails.
        let _ = swap.end();
        None
    }

    /// Syncs the file system; whether that went well. Its error may belong to any file.
    fn sync_batch(&self, writes: usize) -> bool {
        let started = Instant::now();
        let synced = self.sync_all();
        let took = started.elapsed();
        tracing::trace!(writes, ?took, "synced a batch");
        if took.div_f64(writes.max(ALONE) as f64) > SLOW {
            *lock(&self.batches.paused_until) = Some(Instant::now() + 4 * took);
        }
        synced.is_ok()
    }
}
