//! The contents of a state that a run starts from.

use crate::options::Options;
use crate::run::RunError;
use crate::writes::WritePolicy;
use pravo_model::{Holder, Lock, NewestJobMark, Outputs, Spelling, TransactionId};
use pravo_store::{Error, LockError, Locker, Records, RunningApply, Versioned, moves};
use pravo_team::is_ranked;
use std::time::{Duration, Instant};

/// The contents of a state, read just now.
#[derive(Debug)]
pub struct LoadedState {
    /// All records.
    pub records: Records,
    /// The locks and outputs, if they were read together with the records.
    pub rest: Option<LocksAndOutputs>,
    /// The time that reading took.
    pub took: Duration,
}

/// The parts of a state that a plan needs beside the records.
#[derive(Debug, Default)]
pub struct LocksAndOutputs {
    /// Most locks of running applies are left out: those are in `running`.
    pub(crate) locks: Vec<Versioned<Lock>>,
    pub(crate) running: Vec<RunningApply>,
    /// A text that sorts before the ID of each apply that is running, or that begins later.
    pub(crate) log_start: Option<String>,
    pub(crate) outputs: Option<Outputs>,
    pub(crate) newest: NewestJobMark,
    /// True if they were read as [`StateParts::InOrder`] says.
    pub(crate) is_in_order: bool,
}

/// The parts of a state that are read, and their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateParts {
    /// Only the records.
    Records,
    /// All that a plan needs, at the same time.
    AtOnce,
    /// The mark of the newest job, then the locks, then the rest. An apply that has read an older
    /// mark then shows either in the locks or in the records.
    InOrder,
}

impl StateParts {
    /// Returns the way in which the plan of this holder reads the state.
    pub fn for_plan(options: &Options, holder: &Holder) -> Self {
        if options.purpose.applies() && options.trunk.is_some() && is_ranked(holder) {
            Self::InOrder
        } else {
            Self::AtOnce
        }
    }
}

impl LocksAndOutputs {
    pub(crate) async fn read(locker: &Locker) -> Result<Self, Error> {
        let outputs = locker.state().outputs();
        let (locks, outputs, newest) =
            tokio::try_join!(Self::read_locks(locker), outputs, read_newest(locker))?;
        Ok(Self {
            outputs,
            newest,
            ..locks
        })
    }

    async fn read_locks(locker: &Locker) -> Result<Self, Error> {
        let now = TransactionId::bound(locker.now(), Duration::ZERO);
        let listing = locker.lock_listing().await?;
        let running = locker.running_applies(&listing);

        let ids = running.iter().map(|it| it.txn.bound_before());
        Ok(Self {
            log_start: Some(ids.fold(now, String::min)),
            running,
            locks: listing.read.into_whole()?,
            ..Self::default()
        })
    }
}

/// Reads the mark of the newest job, unless this job can't be compared with it.
async fn read_newest(locker: &Locker) -> Result<NewestJobMark, Error> {
    if !is_ranked(locker.holder()) {
        return Ok(NewestJobMark::default());
    }
    locker.state().newest().await
}

impl LoadedState {
    /// Reads the state.
    ///
    /// # Errors
    /// Fails if a part of it can't be read.
    pub async fn read(locker: &Locker, state_parts: StateParts) -> Result<Self, Error> {
        let state = locker.state();
        let started = Instant::now();
        let (records, rest) = match state_parts {
            StateParts::Records => (state.records().await?, None),
            StateParts::AtOnce => {
                let (records, rest) = tokio::join!(state.records(), LocksAndOutputs::read(locker));
                (records?, Some(rest?))
            }
            StateParts::InOrder => {
                let newest = read_newest(locker).await?;
                let locks = LocksAndOutputs::read_locks(locker).await?;
                let (records, outputs) = tokio::try_join!(state.records(), state.outputs())?;
                let rest = LocksAndOutputs {
                    outputs,
                    newest,
                    is_in_order: true,
                    ..locks
                };
                (records, Some(rest))
            }
        };

        Ok(Self {
            records,
            rest,
            took: started.elapsed(),
        })
    }

    /// Returns the mark of the newest job, if it was read.
    pub fn newest(&self) -> Option<&NewestJobMark> {
        Some(&self.rest.as_ref()?.newest)
    }

    /// Returns the outputs, if they were read. A state may have none.
    pub fn outputs(&self) -> Option<Option<&Outputs>> {
        Some(self.rest.as_ref()?.outputs.as_ref())
    }

    /// Finishes the moves of a command that was killed, and reads the state again. A run that can't
    /// write finishes them in memory. Returns what the run may write from now on.
    ///
    /// # Errors
    /// Fails if a run that has to write can't finish them.
    pub async fn finish_moves(
        &mut self,
        locker: &Locker,
        state_parts: StateParts,
        policy: WritePolicy,
        spelling: &Spelling,
    ) -> Result<WritePolicy, RunError> {
        if policy != WritePolicy::Nothing {
            match locker.finish_moves(&self.records).await {
                Ok(()) => {
                    *self = Self::read(locker, state_parts).await?;
                    return Ok(policy);
                }
                Err(LockError::State(_)) if policy != WritePolicy::All => {}
                Err(refusal) => return Err(RunError::rejected("plan", &refusal, spelling)),
            }
        }
        moves::as_finished(&mut self.records);
        Ok(WritePolicy::Nothing)
    }
}
