//! A file of a directory that grows by lines. Lines that come together share one sync.

use super::blocking::Root;
use super::queue::Queue;
use super::{DirObjects, answered, swap};
use crate::{Answer, Error, Journal, Version};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::oneshot;

/// A line, the key and version of the object that it needs, and who waits for it.
struct Line {
    text: String,
    needs: (String, Version),
    caller: oneshot::Sender<Result<bool, Error>>,
}

pub(super) struct DirJournal(Arc<Open>);

struct Open {
    root: Arc<Root>,
    key: String,
    file: File,
    queue: Queue<Line>,
    /// The file system was synced since the file was made.
    has_begun: AtomicBool,
    /// A write failed, so the file may end in the middle of a line.
    is_broken: AtomicBool,
}

impl DirJournal {
    /// Makes the file. Answers nothing where the file system can't be synced as a whole.
    pub(super) fn open(root: Arc<Root>, key: String) -> Result<Option<Self>, Error> {
        if !root.is_local() {
            return Ok(None);
        }
        let path = root.path_of(&key);
        let made = root.make_folder(&path).and_then(|()| swap::make(&path));
        let file = made.map_err(|error| root.unwritten(&key, error))?;
        Ok(Some(Self(Arc::new(Open {
            root,
            key,
            file,
            queue: Queue::default(),
            has_begun: AtomicBool::new(false),
            is_broken: AtomicBool::new(false),
        }))))
    }
}

impl Journal for DirJournal {
    fn append(&self, text: String, needs: (String, Version)) -> Answer<'_, bool> {
        let (caller, answer) = oneshot::channel();
        let line = Line {
            text,
            needs,
            caller,
        };
        if self.0.queue.push(line, 1) {
            let open = Arc::clone(&self.0);
            tokio::spawn(async move {
                // Lets the tasks that are ready add their lines first.
                tokio::task::yield_now().await;
                tokio::task::spawn_blocking(move || {
                    while let Some(lines) = open.queue.next_batch(usize::MAX) {
                        open.write(lines);
                    }
                });
            });
        }
        Box::pin(answered(answer))
    }

    fn remove(&self) -> Answer<'_, ()> {
        let (place, key) = (DirObjects(Arc::clone(&self.0.root)), self.0.key.clone());
        let remove = move |root: &Root| match fs::remove_file(root.path_of(&key)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(root.unwritten(&key, error))
            }
            _ => Ok(()),
        };
        Box::pin(async move { place.run(remove).await })
    }
}

impl Open {
    fn write(&self, lines: Vec<Line>) {
        let mut last = None;
        let holds = |line: &Line| self.root.has_version(&line.needs, &mut last);
        let (taken, refused): (Vec<Line>, Vec<Line>) = lines.into_iter().partition(holds);
        let text: String = taken.iter().flat_map(|line| [&line.text, "\n"]).collect();
        let written = self.write_through(&text);
        self.is_broken.fetch_or(written.is_err(), Ordering::Relaxed);
        // A caller that went away needs no answer.
        for line in refused {
            let _ = line.caller.send(Ok(false));
        }
        for line in taken {
            let _ = line.caller.send(match &written {
                Ok(()) => Ok(true),
                Err(error) => {
                    let error = io::Error::new(error.kind(), error.to_string());
                    Err(self.root.unwritten(&self.key, error))
                }
            });
        }
    }

    fn write_through(&self, text: &str) -> io::Result<()> {
        if self.is_broken.load(Ordering::Relaxed) {
            return Err(io::Error::other("an earlier write to it failed"));
        }
        (&self.file).write_all(text.as_bytes())?;
        if !self.has_begun.swap(true, Ordering::Relaxed) {
            self.root.sync_all()?;
        }
        self.file.sync_data()
    }
}
