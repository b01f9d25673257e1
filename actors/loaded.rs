//! The contents of a state that a run starts from.

use pravo_state::{Lock, Outputs};
use pravo_store::{Error, Records, State, Versioned};
use std::time::{Duration, Instant};

/// The contents of a state, read just now.
#[derive(Debug)]
pub struct Loaded {
    /// All records.
    pub records: Records,
    /// The locks and outputs, if they were read together with the records.
    pub rest: Option<LocksAndOutputs>,
    /// The time that reading took.
    pub took: Duration,
}

/// The parts of a state that a plan needs beside the records.
#[derive(Debug)]
pub struct LocksAndOutputs {
    pub(crate) locks: Vec<Versioned<Lock>>,
    pub(crate) outputs: Option<Outputs>,
}

impl LocksAndOutputs {
    pub(crate) async fn read(state: &State) -> Result<Self, Error> {
        let (locks, outputs) = tokio::try_join!(state.locks(), state.outputs())?;
        Ok(Self { locks, outputs })
    }
}

impl Loaded {
    /// Reads the records. For a command that plans, it reads locks and outputs at the same time.
    ///
    /// # Errors
    /// Fails if one of them can't be read.
    pub async fn read(state: &State, will_plan: bool) -> Result<Self, Error> {
        let started = Instant::now();
        let (records, rest) = if will_plan {
            let (records, rest) = tokio::join!(state.records(), LocksAndOutputs::read(state));
            (records?, Some(rest?))
        } else {
            (state.records().await?, None)
        };
        let took = started.elapsed();
        Ok(Self {
            records,
            rest,
            took,
        })
    }
}
