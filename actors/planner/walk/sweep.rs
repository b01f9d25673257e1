//! Reads the records that are older than their refresh age, the oldest first, and plans nothing.

use super::crew::{Crew, Role};
use super::{LAST, Walk};
use crate::evaluator::Load;
use crate::node::plan::{Aim, PlanWork};
use crate::planner::{Inbox, gather, instance_of, removed};
use crate::run::RunError;
use crate::session::Options;
use crate::world::World;
use pravo_plan::drift::{Drifted, Report};
use pravo_plan::{Reason, reach};
use pravo_state::{Mode, Record, TransactionKind};
use pravo_store::Kept;
use std::rc::Rc;
use std::sync::Arc;

/// Reads at most `limit` records. Answers what that found, and warnings.
pub(in crate::planner) async fn sweep(
    world: &Rc<World>,
    inbox: Inbox,
    wave: u64,
    limit: usize,
) -> Result<(Report, Vec<String>), RunError> {
    let mut walk = Walk::new(
        world,
        (inbox, wave),
        TransactionKind::Plan,
        Options::default(),
    )
    .await?;
    let report = walk.sweep(limit).await;
    let summary = |report: &Report| {
        format!(
            "{} of {} records read, {} drifted",
            report.read,
            report.total,
            report.changed.len()
        )
    };
    let mut warnings = gather::warnings(&walk.findings);
    warnings.extend(gather::under_other_config(&walk.findings));
    warnings.extend(walk.log(report.as_ref().map(summary)).await);
    Ok((report?, warnings))
}

impl Walk<'_> {
    async fn sweep(&mut self, limit: usize) -> Result<Report, RunError> {
        self.world.evaluate(Load(self.input())).await?;
        gather::stopped_creates(self.world, &mut self.findings).await;
        let records = self.findings.records.clone();
        let mut due: Vec<_> = records
            .sorted()
            .filter(|kept| kept.mode == Mode::Managed)
            .collect();
        let total = due.len();
        due.retain(|kept| {
            self.world
                .estate
                .age_of(&kept.addr)
                .is_older(kept.refreshed_at, self.findings.now)
        });
        due.sort_by_key(|kept| kept.refreshed_at);
        for kept in due.iter().take(limit) {
            match self.read_of(kept).await {
                Ok(work) => self.crew.start_aside(Role::Record, Box::new(work)),
                Err(error) => self.errors.push((LAST, error)),
            }
            self.hear_records(Crew::has_room).await?;
        }
        self.hear_records(Crew::is_idle).await?;
        self.finish()?;
        let records = self.findings.records.sorted();
        let marked = records.filter(|kept| kept.is_marked() && self.findings.is_read(&kept.addr));
        let changed = marked.map(|kept| Drifted {
            address: kept.addr.clone(),
            gone: kept.gone,
            action: None,
            reasons: std::iter::once(Reason::Drift)
                .chain(reach::drift_in(kept))
                .collect(),
            needs_change: true,
        });
        let read = self.findings.reads.len();
        Ok(Report {
            total,
            read,
            due: due.len() - read,
            changed: changed.collect(),
        })
    }

    /// The read of a record through the instance that wrote it, whatever is declared there now.
    async fn read_of(&self, kept: &Kept<Record>) -> Result<PlanWork, RunError> {
        let (estate, address) = (&self.world.estate, &kept.addr);
        let missing = || {
            removed::missing(
                &kept.origin.provider_key,
                &kept.origin.provider,
                std::slice::from_ref(address),
            )
        };
        let provider = instance_of(self.world, kept)
            .await
            .map_err(|error| error.unwrap_or_else(missing))?;
        Ok(PlanWork {
            address: address.clone(),
            place: estate.place(address),
            mode: kept.mode,
            kind: kept.origin.kind.clone(),
            source: kept.origin.provider.clone(),
            typed: removed::usable_type(self.world, kept, &provider)?,
            age: estate.age_of(address).clone(),
            record: Some(Arc::new(kept.clone())),
            earlier: None,
            provider: self.world.provider(&provider, &kept.origin.provider),
            aim: Aim::Read(provider),
            transaction: self.transaction.clone(),
            txn: self.txn.clone(),
            now: self.findings.now,
        })
    }
}
