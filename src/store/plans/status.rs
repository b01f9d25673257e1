//! Computes the status of a stored plan by comparing each change with the state.

use super::{AppliedChange, Baseline, Claim, Entry, ListedPlan, PlanProgress, Summary};
use crate::moves::{ExpectedRevisions, as_expected, as_planned};
use crate::{Error, Locker, Records, Version, Versioned};
use pravo_model::holder::lease_status;
use pravo_model::record::{Expectations, StaleRecord, new_user_text};
use pravo_model::{Address, LeaseStatus, Record, Spelling, Time, TransactionId};
use pravo_plan::coverage::new_users;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;

/// The status of a stored plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanStatus {
    /// All of it can be applied.
    Pending,
    /// A part is applied, and the rest can be.
    Partial,
    /// Some changes conflict with the state, and others can be applied.
    PartlyStale,
    /// Nothing of it can be applied, for this reason.
    Stale(&'static str),
    /// All of it was applied at this time.
    Applied(Time),
    /// Its time to live ended before it was applied.
    Expired,
}

impl PlanStatus {
    /// Returns true if any part of the plan can still be applied.
    pub fn is_open(self) -> bool {
        matches!(self, Self::Pending | Self::Partial | Self::PartlyStale)
    }
}

impl fmt::Display for PlanStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Pending => "pending",
            Self::Partial => "partial",
            Self::PartlyStale => "partly-stale",
            Self::Stale(_) => "stale",
            Self::Applied(_) => "applied",
            Self::Expired => "expired",
        })
    }
}

/// A stored plan with its current status.
#[derive(Clone, Debug)]
pub struct Stored {
    /// Its status.
    pub status: PlanStatus,
    /// Its progress. The claims of dead commands are replaced by what those have applied.
    pub progress: PlanProgress,
    /// The changes that can't be applied any more.
    pub conflicts: Vec<Address>,
    /// The changes that still can.
    pub live: Vec<Address>,
    /// The records that are not as the plan expects.
    pub findings: RecordFindings,
    pub(super) version: Version,
}

/// The records that make a stored plan stale, or may do so.
#[derive(Clone, Debug, Default)]
pub struct RecordFindings {
    /// Those that have changed.
    pub changed: Vec<StaleRecord>,
    /// A new user of each object that it destroys and that has one.
    pub new_users: BTreeMap<Address, Address>,
    /// The reads that another apply has updated. Only an evaluation tells if that matters.
    pub updated: Vec<Address>,
}

impl RecordFindings {
    fn of(expected: &Expectations, records: &Records) -> Self {
        let current = |address: &Address| Some(&records.get(address)?.value);
        let updated = expected.updated_reads(current).into_iter();

        let all = records.values().map(|it| &it.value);
        let known = &expected.details.known_edges;
        Self {
            changed: expected.conflicts(current),
            new_users: new_users(expected, all, |node, it| known.may_have(node, it)),
            updated: updated.map(|it| it.addr.clone()).collect(),
        }
    }

    /// Returns a line for each record that makes the plan stale.
    pub fn causes(&self, spelling: &Spelling) -> Vec<String> {
        let changed = self.changed.iter().map(|it| it.text(spelling));
        let users = self.new_users.iter();
        changed
            .chain(users.map(|(used, by)| new_user_text(used, by, spelling)))
            .collect()
    }
}

impl Locker {
    /// Compares a stored plan with the state.
    ///
    /// # Errors
    /// Fails if its progress or one of its records can't be read.
    pub async fn plan_status(&self, summary: &Summary) -> Result<Stored, Error> {
        let plan = self.read_progress(summary).await?;
        if plan.progress.finished.is_some() {
            return Ok(plan);
        }

        let expected = summary.expectations(&plan.progress);
        let revisions = expected.revisions();
        let addrs = Vec::from_iter(revisions.keys().copied().cloned());
        let mut records = self.state().listed_records(&addrs).await?;
        if !expected.details.destroys.is_empty() || may_be_moved(&records, &revisions) {
            records = self.state().records().await?;
        }
        self.compare(summary, plan, &Baseline::of(records)).await
    }

    /// Like [`Locker::plan_status`] for one of many plans. The result may lag behind.
    ///
    /// # Errors
    /// See [`Locker::plan_status`].
    pub async fn listed_status(
        &self,
        listed: &ListedPlan,
        baseline: &Baseline,
    ) -> Result<Stored, Error> {
        let summary = &listed.summary;
        let Some(progress) = listed.progress.clone() else {
            return self.plan_status(summary).await;
        };
        let plan = self.with_progress(summary, progress).await?;
        if plan.progress.finished.is_some() {
            return Ok(plan);
        }

        match self.compare(summary, plan, baseline).await {
            // The damaged record may be none of this plan.
            Err(error) if error.is_damage() => self.plan_status(summary).await,
            compared => compared,
        }
    }

    async fn compare(
        &self,
        summary: &Summary,
        mut plan: Stored,
        baseline: &Baseline,
    ) -> Result<Stored, Error> {
        let mut records = Cow::Borrowed(baseline.records(self.state()).await?);
        let expected = summary.expectations(&plan.progress);
        if may_be_moved(&records, &expected.revisions()) {
            as_expected(records.to_mut(), &expected.revisions());
        }
        if !summary.carried.is_empty() {
            as_planned(records.to_mut(), &summary.carried);
        }

        plan.findings = RecordFindings::of(&expected, &records);
        plan.split(summary, &records);
        if plan.status.is_open() {
            plan.status = match self.why_all_is_stale(summary, &plan, baseline).await? {
                Some(reason) => PlanStatus::Stale(reason),
                None => plan.by_changes(summary),
            };
        }
        if !plan.status.is_open() {
            plan.live.clear();
        }
        Ok(plan)
    }

    /// Reads the progress of a plan without comparing the plan with the state. The status is
    /// applied, expired or else pending, and the lists of changes are empty.
    pub(super) async fn read_progress(&self, summary: &Summary) -> Result<Stored, Error> {
        self.with_progress(summary, self.state().progress(&summary.id).await?)
            .await
    }

    async fn with_progress(
        &self,
        summary: &Summary,
        progress: Versioned<PlanProgress>,
    ) -> Result<Stored, Error> {
        let mut plan = Stored::new(progress);
        let claims = &mut plan.progress.claims;
        let dead: Vec<Claim> = claims.extract_if(.., |claim| self.is_dead(claim)).collect();
        if let Some(at) = plan.progress.finished {
            plan.status = PlanStatus::Applied(at);
            return Ok(plan);
        }
        for claim in &dead {
            let records = self.state().some_records(&claim.addrs).await?;
            plan.take_over(claim, summary, &records);
        }
        let last = plan.progress.applied.values().map(|done| done.at).max();
        if let Some(at) = last
            && summary.ends_with(&plan.progress)
        {
            plan.status = PlanStatus::Applied(at);
        } else if self.clock.now() >= summary.expires {
            plan.status = PlanStatus::Expired;
        }
        Ok(plan)
    }

    fn is_dead(&self, claim: &Claim) -> bool {
        let process_status =
            self.processes
                .process_status(&claim.host, claim.pid, claim.pid_start.as_deref());
        lease_status(Some(claim.renewed_at), process_status, self.clock.now()) == LeaseStatus::Stale
    }

    async fn why_all_is_stale(
        &self,
        summary: &Summary,
        plan: &Stored,
        baseline: &Baseline,
    ) -> Result<Option<&'static str>, Error> {
        if self.state().lineage() != Some(&summary.lineage) {
            return Ok(Some("another lineage"));
        }
        if plan.findings.changed.iter().any(|it| it.read_only) {
            return Ok(Some("a record moved"));
        }
        if summary.policies.is_empty() {
            return Ok(None);
        }
        let policies = baseline.policies(self.state()).await?;
        let mut conflicts = summary
            .policies
            .iter()
            .filter_map(|change| change.conflict(policies.get(&change.addr)));
        Ok(conflicts.next().map(|_| "a policy changed"))
    }
}

impl Stored {
    pub(super) fn new(progress: Versioned<PlanProgress>) -> Self {
        Self {
            status: PlanStatus::Pending,
            progress: progress.value,
            conflicts: Vec::new(),
            live: Vec::new(),
            findings: RecordFindings::default(),
            version: progress.version,
        }
    }

    /// Marks the changes that a killed apply had finished.
    fn take_over(&mut self, claim: &Claim, summary: &Summary, records: &Records) {
        let Some(txn) = &claim.txn else { return };
        let claimed = BTreeSet::from_iter(&claim.addrs);
        for entry in summary
            .changes
            .iter()
            .filter(|entry| claimed.contains(&entry.addr))
        {
            let record = records.get(&entry.addr).map(|stored| &stored.value);
            if is_made_by(entry, record, txn) {
                let done = AppliedChange {
                    txn: txn.clone(),
                    at: claim.renewed_at,
                    left: record.map(Record::at).unwrap_or_default(),
                };
                self.progress
                    .applied
                    .entry(entry.addr.clone())
                    .or_insert(done);
            }
        }
    }

    /// Sorts the changes that are not applied into conflicts and live ones.
    fn split(&mut self, summary: &Summary, records: &Records) {
        let changed = BTreeSet::from_iter(self.findings.changed.iter().map(|it| &it.address));
        let PlanProgress {
            applied, claims, ..
        } = &self.progress;
        let (mut needed_by, mut open) = (HashMap::<&Address, Vec<&Address>>::new(), Vec::new());
        for entry in &summary.changes {
            for need in entry
                .needs
                .iter()
                .filter(|_| !applied.contains_key(&entry.addr))
            {
                needed_by.entry(need).or_default().push(&entry.addr);
            }

            // An apply that still runs marks its changes when it ends.
            let record = records.get(&entry.addr).map(|stored| &stored.value);
            let is_running = claims
                .iter()
                .filter_map(|claim| claim.txn.as_ref())
                .any(|txn| is_made_by(entry, record, txn));
            let is_in_use = self.findings.new_users.contains_key(&entry.addr);
            if is_in_use || changed.contains(&entry.addr) && !is_running {
                open.push(&entry.addr);
            }
        }
        let mut moved = BTreeSet::new();
        while let Some(addr) = open.pop() {
            moved.insert(addr);
            open.extend(needed_by.remove(addr).unwrap_or_default());
        }
        let is_left = |addr: &&Address| !applied.contains_key(*addr);
        self.live = summary
            .counted()
            .filter(is_left)
            .filter(|addr| !moved.contains(addr))
            .cloned()
            .collect();
        self.conflicts = moved.into_iter().filter(is_left).cloned().collect();
    }

    fn by_changes(&self, summary: &Summary) -> PlanStatus {
        let unused = summary.changes.iter().filter(|entry| entry.unused);
        let unused = BTreeSet::from_iter(unused.map(|entry| &entry.addr));
        let has_no_work = self.live.iter().all(|addr| unused.contains(addr));

        match (self.conflicts.is_empty(), has_no_work) {
            (false, true) => PlanStatus::Stale("a record moved"),
            (false, false) => PlanStatus::PartlyStale,
            (true, _) if self.progress.applied.is_empty() => PlanStatus::Pending,
            (true, _) => PlanStatus::Partial,
        }
    }
}

/// Returns true if a later plan may have moved one of the expected records.
fn may_be_moved(records: &Records, expected: &ExpectedRevisions<'_>) -> bool {
    expected
        .iter()
        .any(|(addr, revision)| match records.get(*addr) {
            Some(record) => record.move_history().is_some() && !record.fits(revision),
            None => revision.count > 0,
        })
}

/// Returns true if the record shows that the transaction completed the change.
fn is_made_by(entry: &Entry, record: Option<&Record>, txn: &TransactionId) -> bool {
    if matches!(entry.action.as_str(), "delete" | "forget") {
        return record.is_none();
    }
    record.is_some_and(|it| it.is_finished() && it.txn.as_ref() == Some(txn))
}
