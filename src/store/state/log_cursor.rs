//! Walks through the log from its newest entry, without listing all of it.
//!
//! A store lists keys only in ascending order, and IDs sort by time. So the cursor lists the last
//! hour, and looks further back while it has too few.

use super::State;
use crate::Error;
use pravo_model::{Time, TransactionId};
use std::time::Duration;

/// The ages in hours up to which the log is listed in turn, before all of it is.
const HOURS: [u64; 4] = [1, 16, 256, 4096];

/// A position in the log.
#[derive(Debug)]
pub struct LogCursor {
    /// The texts after which the next listings start, the last one first.
    starts: Vec<String>,
    /// The text after which the last listing started.
    listed_after: Option<String>,
    /// The IDs that were listed and not yet returned, newest first.
    waiting: Vec<String>,
}

impl LogCursor {
    /// Creates a cursor before the newest transaction. A wrong time only costs requests.
    pub fn new(now: Time) -> Self {
        let start = |hours: &u64| TransactionId::bound(now, Duration::from_secs(hours * 3600));
        let mut starts = vec![String::new()];
        starts.extend(HOURS.iter().rev().map(start));
        Self {
            starts,
            listed_after: None,
            waiting: Vec::new(),
        }
    }

    /// Returns the next `count` IDs, newest first. There are fewer only at the end of the log.
    ///
    /// # Errors
    /// Fails if the log can't be listed.
    pub async fn next_ids(&mut self, state: &State, count: usize) -> Result<Vec<String>, Error> {
        if count == usize::MAX {
            self.starts.truncate(1);
        }

        while self.waiting.len() <= count
            && let Some(start) = self.starts.last()
        {
            let mut ids = state.transaction_ids_after(start).await?;
            ids.retain(|id| self.listed_after.as_ref().is_none_or(|last| id < last));
            self.waiting.extend(ids);
            self.listed_after = self.starts.pop();
        }

        Ok(self
            .waiting
            .drain(..count.min(self.waiting.len()))
            .collect())
    }

    /// Returns the number of older transactions that were seen. There may be more, unless it is 0.
    pub fn older(&self) -> usize {
        self.waiting.len()
    }
}
