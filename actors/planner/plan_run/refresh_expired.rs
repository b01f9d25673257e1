//! Checks for drift, either with a plan that reads every record, or by refreshing only the oldest
//! expired records.

use super::active::{ActiveNodes, Role};
use super::{LAST, PlanRun};
use crate::evaluator::Load;
use crate::node::instance;
use crate::node::instance::instance_of;
use crate::node::plan::{PlanGoal, PlanWork};
use crate::planner::context::RunContext;
use crate::planner::{FindDrift, Inbox, gather, removed};
use crate::run::{Drift, RunError};
use pravo_model::{Address, Mode, Record, TransactionKind};
use pravo_plan::drift::{DriftReport, Drifted, before_drift};
use pravo_plan::{Change, Reason, reach};
use pravo_store::Versioned;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// Reports the drift that is known, also where some records could not be read.
pub(in crate::planner) async fn find_drift(
    context: &RunContext,
    inbox: Inbox,
    first_actor: u64,
    FindDrift(options): FindDrift,
) -> Result<Drift, RunError> {
    let limit = options.drift_limit;
    let mut run = PlanRun::new(context, inbox, first_actor, TransactionKind::Plan, options).await?;
    let recorded = run.results.records.clone();
    let (mut planned, mut unread) = (Vec::new(), BTreeSet::new());
    let found = match limit {
        Some(limit) => run.logged_refresh_expired(limit).await,
        None => run.logged_plan().await.map(|plan| {
            let report = DriftReport::of(&plan);
            let is_unread = |address: &&Address| {
                let record = run.results.records.get(address);
                record.is_some_and(|it| it.mode == Mode::Managed) && !run.results.is_read(address)
            };
            unread.extend(plan.coverage(&[]).put_off().filter(is_unread).cloned());
            planned = plan.changes;
            (report, plan.warnings)
        }),
    };
    let (mut report, mut warnings, error) = match found {
        Ok((report, warnings)) => (report, warnings, None),
        Err(error) => match run.marks(0) {
            report if report.is_drift() => (report, Vec::new(), Some(error)),
            _ => return Err(error),
        },
    };

    let planned = HashMap::<_, _>::from_iter(planned.iter().map(|it| (&it.address, it)));
    for drifted in report.changed.iter_mut().filter(|it| !it.gone) {
        let earlier = recorded.get(&drifted.address).map(|it| &it.value);
        let change = run.outside_change(earlier, planned.get(&drifted.address).copied());
        drifted.outside_change = change.await.map(Box::new);
    }

    // A check that runs under another role would otherwise never find anything.
    let reported = HashSet::<_>::from_iter(report.changed.iter().map(|it| it.address.clone()));
    for address in run.results.differing_under_other_config() {
        if !reported.contains(address) {
            let unrecorded = Drifted::unrecorded(address, planned.get(address).copied());
            report.changed.push(unrecorded);
        }
    }

    if !unread.is_empty() && !report.is_drift() {
        let error = RunError::failed(format!(
            "these can't be checked for drift, because they or their provider wait for a change \
             that is not applied: {}",
            context.graph.list(Vec::from_iter(&unread))
        ));
        return Err(error.with_advice("apply that change first"));
    }

    if report.is_drift() && run.context.findings.is_state_temporary {
        warnings.push(format!(
            "pravo has no state here yet, so this drift is not recorded, and a quick plan may miss \
             it; {} records it",
            context.graph.command("apply -refresh-only")
        ));
    }
    Ok(Drift {
        report,
        warnings,
        error,
    })
}

impl PlanRun<'_> {
    /// Returns the difference between a record as this run has found it, and as it has read it.
    /// Drift that an earlier run has recorded shows only in the planned change.
    async fn outside_change(
        &self,
        earlier: Option<&Record>,
        planned: Option<&Change>,
    ) -> Option<Change> {
        let records = &self.results.records;
        let earlier = earlier?;
        let now = records
            .get(&earlier.addr)
            .filter(|it| it.schema_version == earlier.schema_version)?;

        let mut change = self.drift_entry(earlier).ok()??;
        change.after = self.drift_entry(now).ok()??.before;
        if let Some(planned) = planned {
            let secrets = planned
                .extras
                .sensitive
                .iter()
                .chain(&planned.extras.sensitive_before);
            change.extras.sensitive_before.extend(secrets.cloned());
            if change.before == change.after {
                change.before = before_drift(planned).map(Arc::new);
            }
        }

        gather::mark(self.context, records, std::slice::from_mut(&mut change))
            .await
            .ok()?;
        Some(change)
    }

    async fn logged_refresh_expired(
        &mut self,
        limit: usize,
    ) -> Result<(DriftReport, Vec<String>), RunError> {
        let report = self.refresh_expired(limit).await;
        let summary = |report: &DriftReport| {
            format!(
                "{} of {} records read, {} drifted",
                report.read,
                report.total,
                report.changed.len()
            )
        };
        let mut warnings = gather::warnings(&self.results);
        warnings.extend(gather::under_other_config(
            &self.context.graph,
            &self.results,
        ));
        warnings.extend(self.log(report.as_ref().map(summary)).await);
        Ok((report?, warnings))
    }

    /// Reports the records that a read has marked, in this run or an earlier one.
    pub(super) fn marks(&self, due: usize) -> DriftReport {
        let (records, reads) = (&self.results.records, &self.results.reads);
        let resources = Vec::from_iter(
            records
                .sorted()
                .filter(|stored| stored.mode == Mode::Managed),
        );
        let describe = |stored: &&Versioned<Record>| {
            let is_new = reads
                .get(&stored.addr)
                .is_some_and(|(_, found)| found.is_drift());
            let since = stored.extras.drifted_at.filter(|_| !is_new);
            let when = since.map_or(Reason::Drift, |time| Reason::DriftEarlier(time.to_string()));
            Drifted {
                address: stored.addr.clone(),
                gone: stored.gone,
                action: None,
                reasons: std::iter::once(when)
                    .chain(reach::drift_in(stored))
                    .collect(),
                needs_change: true,
                outside_change: None,
            }
        };
        let read = resources
            .iter()
            .filter(|stored| reads.contains_key(&stored.addr));
        let marked = resources.iter().filter(|stored| stored.is_marked());
        DriftReport {
            total: resources.len(),
            read: read.count(),
            due,
            changed: marked.map(describe).collect(),
        }
    }

    async fn refresh_expired(&mut self, limit: usize) -> Result<DriftReport, RunError> {
        self.context
            .evaluator
            .ask(Load(self.evaluator_input()))
            .await?;
        gather::stopped_creates(self.context, &mut self.results).await;
        let records = self.results.records.clone();
        let mut due: Vec<_> = records
            .sorted()
            .filter(|stored| stored.mode == Mode::Managed)
            .collect();
        due.retain(|stored| {
            self.context
                .graph
                .age_of(&stored.addr)
                .is_older(stored.refreshed_at, self.results.now)
        });
        due.sort_by_key(|stored| stored.refreshed_at);
        self.read_all(due.iter().take(limit).copied()).await?;
        Ok(self.marks(due.len() - self.results.reads.len()))
    }

    /// Reads records from their providers, and plans nothing.
    pub(super) async fn read_all(
        &mut self,
        records: impl Iterator<Item = &Versioned<Record>>,
    ) -> Result<(), RunError> {
        for stored in records {
            match self.read_of(stored).await {
                Ok(work) => self.active.plan_record(Role::Record, Box::new(work)),
                Err(error) => self.errors.push((LAST, error)),
            }
            self.receive_records(ActiveNodes::has_capacity).await?;
        }
        self.receive_records(ActiveNodes::is_idle).await?;
        self.fail_on_node_errors()
    }

    /// Returns the refresh of a record through the instance that wrote it, whatever is declared at
    /// its address now.
    async fn read_of(&self, stored: &Versioned<Record>) -> Result<PlanWork, RunError> {
        let (graph, address) = (&self.context.graph, &stored.addr);
        let missing = || {
            instance::missing(
                graph,
                &stored.origin.provider_key,
                &stored.origin.provider,
                std::slice::from_ref(address),
            )
        };
        let provider = instance_of(&self.context.nodes, stored)
            .await
            .map_err(|error| error.unwrap_or_else(missing))?;
        Ok(PlanWork {
            address: address.clone(),
            index: graph.index(address),
            mode: stored.mode,
            type_name: stored.origin.type_name.clone(),
            source: stored.origin.provider.clone(),
            typed: removed::usable_type(self.context, stored, &provider)?,
            age: graph.age_of(address).clone(),
            record: Some(Arc::new(stored.clone())),
            earlier: None,
            provider: self
                .context
                .nodes
                .providers
                .of_instance(&provider, &stored.origin.provider),
            goal: PlanGoal::Read(provider),
            transaction: self.transaction.clone(),
            txn: self.txn.clone(),
            now: self.results.now,
        })
    }
}
