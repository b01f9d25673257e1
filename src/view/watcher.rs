//! Keeps the snapshot up to date, on a thread of its own. It reads only while a page is asking.

use crate::snapshot::{Loader, Snapshot};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// The time that a request waits for the first snapshot, before the page says that it is still
/// reading.
const TIMEOUT: Duration = Duration::from_secs(5);

/// After a read, the thread rests for this many times as long as the read took.
const REST: u32 = 2;

/// The longest rest.
const LONGEST_REST: Duration = Duration::from_secs(10);

/// The server's end of the thread.
pub(crate) struct Watcher {
    snapshots: watch::Receiver<Arc<Snapshot>>,
    wake: SyncSender<()>,
    wants_everything: Arc<AtomicBool>,
}

impl Watcher {
    /// Starts the thread, which reads the state at once and ends when the watcher is dropped.
    pub(crate) fn start(loader: Loader) -> io::Result<Self> {
        let (publisher, snapshots) = watch::channel(Arc::new(loader.empty()));
        let (wake, woken) = sync_channel(1);
        let wants_everything = Arc::<AtomicBool>::default();
        let wanted = Arc::clone(&wants_everything);
        let thread = std::thread::Builder::new().name("watcher".to_owned());
        thread.spawn(move || run(loader, &publisher, &woken, &wanted))?;
        Ok(Self {
            snapshots,
            wake,
            wants_everything,
        })
    }

    /// Returns the latest snapshot, and asks the thread to look for changes.
    pub(crate) async fn snapshot(&self) -> Arc<Snapshot> {
        // If the channel is full, the thread has been asked already.
        self.wake.try_send(()).ok();
        let mut snapshots = self.snapshots.clone();
        let first = snapshots.wait_for(|snapshot| snapshot.version > 0);
        tokio::time::timeout(TIMEOUT, first).await.ok();
        Arc::clone(&self.snapshots.borrow())
    }

    /// Asks the thread to read the specification and the whole state again.
    pub(crate) fn reload(&self) {
        if self.snapshots.borrow().version > 0 {
            self.wants_everything.store(true, Ordering::Relaxed);
        }
    }
}

fn run(
    mut loader: Loader,
    publisher: &watch::Sender<Arc<Snapshot>>,
    woken: &Receiver<()>,
    wants_everything: &AtomicBool,
) {
    loop {
        let (started, last) = (Instant::now(), Arc::clone(&publisher.borrow()));
        let next = loader.next(&last, wants_everything.swap(false, Ordering::Relaxed));
        let rest = LONGEST_REST.min(started.elapsed() * REST);
        drop(last);
        if let Some(next) = next.map(Arc::new) {
            publisher.send_replace(Arc::clone(&next));
            next.prepare_search();
        }
        std::thread::sleep(rest);
        if woken.recv().is_err() {
            return;
        }
    }
}
