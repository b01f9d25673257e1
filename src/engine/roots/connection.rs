//! Hands the planned outputs of one root to those that read it. They stay in memory.
//!
//! The location of a state may be known only while its reader runs. So every read passes the
//! reader's [`RootConnection`], which refuses it until the writer is done. The reader then starts
//! again.

use super::survey::StateWriters;
use crate::inputs::CommandInputs;
use crate::other_roots::{NextOutputs, OtherRoots, StateId};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// The outputs of all roots in one pass over them.
pub(super) struct OutputExchange {
    writers: StateWriters,
    /// The outputs of each root, once it is done.
    done: Vec<OnceLock<NextOutputs>>,
    /// The inputs that the roots share.
    inputs: Arc<CommandInputs>,
}

/// The connection of one attempt at a root to the other roots.
pub(super) struct RootConnection {
    exchange: Arc<OutputExchange>,
    own: usize,
    /// The roots that were asked for before they were done.
    awaited: Mutex<BTreeSet<usize>>,
    has_given_changes: AtomicBool,
}

impl OutputExchange {
    /// Creates the exchange of `count` roots. In a destroy, no reader waits for a writer.
    pub(super) fn new(
        writers: &StateWriters,
        count: usize,
        is_destroy: bool,
        inputs: Arc<CommandInputs>,
    ) -> Arc<Self> {
        Arc::new(Self {
            writers: if is_destroy {
                StateWriters::new()
            } else {
                writers.clone()
            },
            done: (0..count).map(|_| OnceLock::new()).collect(),
            inputs,
        })
    }

    pub(super) fn connection(self: &Arc<Self>, own: usize) -> Arc<RootConnection> {
        Arc::new(RootConnection {
            exchange: Arc::clone(self),
            own,
            awaited: Mutex::default(),
            has_given_changes: AtomicBool::new(false),
        })
    }
}

impl RootConnection {
    pub(super) fn inputs(&self) -> Arc<CommandInputs> {
        Arc::clone(&self.exchange.inputs)
    }
}

impl OtherRoots for RootConnection {
    fn next_outputs(&self, state: &StateId) -> Result<Option<&NextOutputs>, String> {
        let writer = self.exchange.writers.get(state);
        let Some(writer) = writer.filter(|it| **it != self.own) else {
            return Ok(None);
        };

        let Some(next) = self.exchange.done[*writer].get() else {
            self.awaited
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .insert(*writer);
            return Err(format!(
                "the root that writes {} has not finished",
                state.path
            ));
        };
        self.has_given_changes
            .fetch_or(!next.changed.is_empty(), Ordering::Relaxed);
        Ok(Some(next))
    }

    fn has_given_changes(&self) -> bool {
        self.has_given_changes.load(Ordering::Relaxed)
    }
}

impl RootConnection {
    /// Returns the roots after which this one has to start again, if there are any.
    pub(super) fn awaited(&self) -> Option<BTreeSet<usize>> {
        let awaited = self.awaited.lock().unwrap_or_else(PoisonError::into_inner);
        (!awaited.is_empty()).then(|| awaited.clone())
    }

    /// Lets other roots read this one.
    pub(super) fn hand_on(&self, outputs: NextOutputs) {
        self.exchange.done[self.own].get_or_init(|| outputs);
    }
}
