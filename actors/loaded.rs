//! The contents of a state that a run starts from.

use crate::run::RunError;
use crate::writes::Writes;
use pravo_state::{Lock, Outputs};
use pravo_store::{Error, LockError, Locker, Records, Versioned, moves};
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
    /// Most locks of running applies are left out, because they do not concern a plan.
    pub(crate) locks: Vec<Versioned<Lock>>,
    pub(crate) outputs: Option<Outputs>,
}

impl LocksAndOutputs {
    pub(crate) async fn read(locker: &Locker) -> Result<Self, Error> {
        let (survey, outputs) = tokio::try_join!(locker.survey(), locker.state().outputs())?;
        let locks = survey.read.into_whole()?;
        Ok(Self { locks, outputs })
    }
}

impl Loaded {
    /// Reads the records. For a command that plans, it reads locks and outputs at the same time.
    ///
    /// # Errors
    /// Fails if one of them can't be read.
    pub async fn read(locker: &Locker, will_plan: bool) -> Result<Self, Error> {
        let state = locker.state();
        let started = Instant::now();
        let (records, rest) = if will_plan {
            let (records, rest) = tokio::join!(state.records(), LocksAndOutputs::read(locker));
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

    /// Finishes the moves of a command that was killed, and reads the state again. A run that can't
    /// write finishes them in memory, and becomes read-only.
    ///
    /// # Errors
    /// Fails if a run that has to write can't finish them.
    pub async fn finish_moves(
        &mut self,
        locker: &Locker,
        writes: &mut Writes,
    ) -> Result<(), RunError> {
        if *writes != Writes::Nothing {
            match locker.finish_moves(&self.records).await {
                Ok(()) => {
                    *self = Self::read(locker, self.rest.is_some()).await?;
                    return Ok(());
                }
                Err(LockError::State(_)) if *writes != Writes::All => *writes = Writes::Nothing,
                Err(refusal) => return Err(RunError::rejected("plan", &refusal)),
            }
        }
        moves::as_finished(&mut self.records);
        Ok(())
    }
}
