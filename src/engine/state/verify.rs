//! Checks the records and policies of a state against its log.

use super::State;
use crate::error::Error;
use crate::storage::Storage;
use pravo_model::Address;
use serde::Serialize;

/// The result of [`State::verify`]. It serialises as `pravo state verify --json`.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Verification {
    /// True if the log is signed.
    pub sealed: bool,
    /// The number of records that could be read.
    pub records: usize,
    /// The number of policies in force.
    pub policies: usize,
    /// The number of transactions that could be read.
    pub transactions: usize,
    /// The objects that are not as their writers left them.
    pub problems: Vec<Problem>,
    /// Doubts that the log can neither confirm nor refute.
    pub warnings: Vec<String>,
}

/// An object of the state that is not as its writers left it.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Problem {
    /// Its path in the state.
    pub object: String,
    /// Its address, if it is a record or a policy.
    #[serde(rename = "addr")]
    pub address: Option<Address>,
    /// A word for the kind of problem, such as `removed`.
    #[serde(rename = "problem")]
    pub kind: &'static str,
    /// A sentence that names the object and the problem.
    pub message: String,
}

impl State {
    /// Checks the records and policies against the log.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn verify(&self) -> Result<Verification, Error> {
        let state = Storage::existing(self.state.clone())?;
        let mut verified = self.context.wait(state.verify())?;
        if self
            .seal
            .as_ref()
            .is_some_and(|seal| !seal.requires_policy_list())
        {
            verified.warnings.push(format!(
                "this state has no signed list of its policies, so a fresh machine may not notice \
                 a removed policy; let an admin run {}",
                self.context.command("protect rekey")
            ));
        }

        let problems = verified.findings.into_iter().map(|it| Problem {
            object: it.key,
            address: it.addr,
            kind: it.problem.as_str(),
            message: it.message,
        });
        Ok(Verification {
            sealed: self.is_sealed(),
            records: verified.records,
            policies: verified.policies,
            transactions: verified.transactions,
            problems: problems.collect(),
            warnings: verified.warnings,
        })
    }
}
