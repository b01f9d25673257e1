//! Compares the records and policies of a state with its log.

use super::damage::{SalvagedObjects, address_of, salvaged};
use super::history::History;
use super::policies::{POLICIES, policy_key};
use super::records::record_key;
use super::{NEWEST, OUTPUTS, Records, State};
use crate::Error;
use pravo_model::policy::Policies;
use pravo_model::{Address, Time, Transaction};
use std::collections::BTreeSet;

/// The maximum number of reads if other commands keep changing the state.
const ROUNDS: usize = 3;

/// The kind of problem with an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// It can't be read, or its signature does not hold.
    Damaged,
    /// It was replaced by an older version.
    RolledBack,
    /// It is gone, and no transaction removed it.
    Removed,
}

impl Problem {
    /// Returns its name in the output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Damaged => "damaged",
            Self::RolledBack => "rolled-back",
            Self::Removed => "removed",
        }
    }
}

/// An object that has a problem.
#[derive(Debug)]
pub struct VerifyFinding {
    /// Its key.
    pub key: String,
    /// Its address, if it is a record or a policy.
    pub addr: Option<Address>,
    /// The kind of problem.
    pub problem: Problem,
    /// A sentence that names the object and the problem.
    pub message: String,
    /// The last revision or version that the log has of it; 0 for none.
    pub logged: u64,
}

/// The result of [`State::verify`].
#[derive(Debug, Default)]
pub struct VerifyReport {
    /// The number of records that could be read.
    pub records: usize,
    /// The number of policies in force.
    pub policies: usize,
    /// The number of transactions that could be read.
    pub transactions: usize,
    /// The problems, sorted by key.
    pub findings: Vec<VerifyFinding>,
    /// Doubts that the log can neither confirm nor refute.
    pub warnings: Vec<String>,
}

impl VerifyReport {
    fn add(&mut self, key: String, problem: Problem, message: String) {
        self.findings.push(VerifyFinding {
            addr: address_of(&key),
            key,
            problem,
            message,
            logged: 0,
        });
    }

    /// Adds a finding, unless a run that has not logged its changes may be the cause.
    fn add_missing(&mut self, addr: &Address, evidence: &str, unfinished: Option<&Transaction>) {
        match unfinished {
            Some(txn) => self.warnings.push(format!(
                "record {addr} is missing; transaction {} has not ended and may have deleted it",
                txn.id
            )),
            None => {
                let message = format!("record {addr} was removed: {evidence}");
                self.add(record_key(addr), Problem::Removed, message);
            }
        }
    }

    fn check_records(&mut self, history: &History<'_>, records: &Records) {
        let mut unlogged = Vec::new();
        for (addr, record) in records {
            if let Some(objection) = history.objection(record) {
                let message = format!("record {addr} {objection}");
                self.add(record_key(addr), Problem::RolledBack, message);
            } else if record.txn.as_ref().is_none_or(|txn| !history.has(txn)) {
                unlogged.push(addr);
            }
        }
        if !unlogged.is_empty() {
            self.warnings.push(format!(
                "the log was pruned or cut, and lacks the transactions that wrote {}",
                pravo_model::diagnostic::few(unlogged, 10)
            ));
        }
    }

    /// Finds the records that the log or this machine knows and the state lacks.
    fn check_missing(
        &mut self,
        history: &History<'_>,
        seen: Vec<(Address, Time)>,
        is_there: impl Fn(&Address) -> bool,
    ) {
        for (addr, last) in &history.records {
            if last.revision > 0 && !is_there(addr) {
                let (id, revision) = (&last.txn.id, last.revision);
                let evidence = format!("transaction {id} wrote revision {revision}");
                self.add_missing(addr, &evidence, history.unfinished_since(last.txn.started));
            }
        }
        for (addr, written) in seen {
            if !is_there(&addr) && !history.records.contains_key(&addr) && history.reaches(written)
            {
                let evidence = "this machine has seen it, and no transaction deleted it";
                self.add_missing(&addr, evidence, history.unfinished_since(written));
            }
        }
    }

    fn check_policies(&mut self, history: &History<'_>, policies: &SalvagedObjects<Policies>) {
        for (addr, last) in &history.policies {
            let (key, id, logged) = (policy_key(addr), &last.txn.id, last.revision);
            let evidence = format!("transaction {id} wrote version {logged}");
            match policies.whole.get(*addr).map(|policy| policy.version) {
                Some(version) if version < logged => {
                    let message = format!(
                        "policy {addr} was rolled back: it has version {version}, and {evidence}"
                    );
                    self.add(key, Problem::RolledBack, message);
                }
                None if policies.damaged.iter().all(|(other, _)| *other != key) => {
                    let message = format!("policy {addr} was removed: {evidence}");
                    self.add(key, Problem::Removed, message);
                }
                _ => {}
            }
        }
    }
}

impl State {
    /// Reads all records, policies, outputs and transactions and the mark of the newest job, and
    /// names those that are damaged or contradict the log. It takes no lock.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub async fn verify(&self) -> Result<VerifyReport, Error> {
        let (mut log, mut round) = (self.salvage_log().await?, 1);
        loop {
            let mut report = self.verify_against(&log.whole).await?;
            if !report.findings.is_empty() && round < ROUNDS {
                let again = self.salvage_log().await?;
                if again.whole != log.whole {
                    (log, round) = (again, round + 1);
                    continue;
                }
            }
            self.add_damaged(&mut report, log.damaged).await?;
            report.findings.sort_by(|a, b| a.key.cmp(&b.key));
            return Ok(report);
        }
    }

    pub(crate) async fn salvage_log(&self) -> Result<SalvagedObjects<Vec<Transaction>>, Error> {
        salvaged(self.transactions(usize::MAX).await?)
    }

    async fn verify_against(&self, log: &[Transaction]) -> Result<VerifyReport, Error> {
        let history = History::of(log);
        let records = self.salvage_records().await?;
        let policies = self.salvage_policies().await?;
        let mut report = VerifyReport {
            records: records.whole.len(),
            policies: policies.whole.values().filter(|p| !p.removed).count(),
            transactions: log.len(),
            ..VerifyReport::default()
        };
        report.check_records(&history, &records.whole);
        let damaged = BTreeSet::from_iter(records.damaged.iter().map(|(key, _)| key));
        // A plan logs its moves when it ends, and may have been killed or still run.
        let all = records.whole.values();
        let unlogged =
            all.filter(|stored| stored.txn.as_ref().is_some_and(|txn| !history.has(txn)));
        let moved = BTreeSet::from_iter(unlogged.flat_map(|stored| &stored.extras.moved_from));
        let seen = self.objects.seal().map(|seal| seal.records_seen());
        report.check_missing(&history, seen.unwrap_or_default(), |addr| {
            records.whole.contains_key(addr)
                || moved.contains(addr)
                || damaged.contains(&record_key(addr))
        });
        report.check_policies(&history, &policies);
        self.add_damaged(&mut report, records.damaged).await?;
        self.add_damaged(&mut report, policies.damaged).await?;
        let outputs = self.outputs().await.map(drop);
        let newest = self.newest().await.map(drop);
        for (key, read) in [(OUTPUTS, outputs), (NEWEST, newest)] {
            match read {
                Err(error) if error.is_damage() => {
                    report.add(key.to_owned(), Problem::Damaged, error.to_string());
                }
                read => read?,
            }
        }
        for finding in &mut report.findings {
            let all = if finding.key.starts_with(POLICIES) {
                &history.policies
            } else {
                &history.records
            };
            let last = finding.addr.as_ref().and_then(|addr| all.get(addr));
            finding.logged = last.map_or(0, |last| last.revision);
        }
        Ok(report)
    }

    async fn add_damaged(
        &self,
        report: &mut VerifyReport,
        damaged: Vec<(String, Error)>,
    ) -> Result<(), Error> {
        for (key, error) in damaged {
            let problem = match error {
                Error::Outdated { .. } => Problem::RolledBack,
                _ if key != POLICIES && self.stored_version(&key).await?.is_none() => {
                    Problem::Removed
                }
                _ => Problem::Damaged,
            };
            report.add(key, problem, error.to_string());
        }
        Ok(())
    }
}
