//! Updates the notes of branches after an apply. Main ends those of merged and closed branches, and
//! a branch adds its name to those with the same edits.
//!
//! A record keeps its revision, so the plans of colleagues stay valid. One that another job holds
//! or has written meanwhile keeps its note until the next apply.

use super::actor_ended;
use crate::branch::Item;
use crate::planner::context::RunContext;
use crate::run::RunError;
use crate::transaction::WriteBack;
use actix::Actor;
use futures_util::{StreamExt, TryStreamExt, stream};
use pravo_model::branch::SettledLog;
use pravo_model::{NewestJobMark, Record, TransactionId, TransactionKind};
use pravo_plan::Plan;
use pravo_store::{InheritLocks, Records, Versioned};
use std::collections::BTreeSet;

/// The number of records that are written at the same time.
const AT_ONCE: usize = 32;

/// Ends or shares the notes that a plan has found.
pub(super) async fn update_notes(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    if let Some(edits) = &plan.branch {
        let addresses = Vec::from_iter(edits.shared.keys().cloned());
        let stored = context.locker.state().some_records(&addresses).await?;
        return rewrite(context, &stored, |it| edits.share(it)).await;
    }

    let Some(settlement) = &plan.settlement else {
        return Ok(());
    };
    let addresses = Vec::from_iter(settlement.records.keys().cloned());
    let stored = context.locker.state().some_records(&addresses).await?;

    // The log notes that a closed branch has moved a record away, until that record is back.
    let mut log = settlement.log.clone();
    let recorded = BTreeSet::from_iter(stored.keys().map(|it| Item::Node(it.clone()).id()));
    log.open.retain(|_, items| {
        items.retain(|it| !recorded.contains(it));
        !items.is_empty()
    });

    let without_note = |it: &Record| settlement.records.get(&it.addr)?.applied_to(it);
    let in_records = rewrite(context, &stored, without_note);
    tokio::try_join!(in_records, end_in_log(context, &log)).map(drop)
}

/// Says in the mark of the newest job that the log has notes, if this apply writes the first. A
/// plan without `-skip-unmerged` looks for them only then.
pub(super) async fn announce_notes(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    let has_notes = plan.branch.as_ref().is_some_and(|it| it.needs_log());
    if has_notes && plan.seen.newest.settled.is_none() {
        end_in_log(context, &SettledLog::default()).await?;
    }
    Ok(())
}

/// Writes the next version of each record that has one.
async fn rewrite(
    context: &RunContext,
    stored: &Records,
    next: impl Fn(&Record) -> Option<Record>,
) -> Result<(), RunError> {
    if stored.is_empty() {
        return Ok(());
    }
    let txn = TransactionId::make(context.nodes.clock.as_ref());
    let transaction = context.transaction(&txn, TransactionKind::Apply).start();

    let writes = stored.values().filter_map(|record| {
        Some(WriteBack {
            next: next(record)?,
            read: Versioned::clone(record),
            touched: None,
            inherit: InheritLocks::Only(BTreeSet::new()),
        })
    });
    let write = async |message| {
        let written = transaction.send(message).await;
        written.map_err(|_| actor_ended("the transaction"))??;
        Ok(())
    };
    let written = stream::iter(writes).map(&write).buffer_unordered(AT_ONCE);
    written.try_collect().await
}

/// Writes the settled part of the log, unless a later plan has done so.
async fn end_in_log(context: &RunContext, log: &SettledLog) -> Result<(), RunError> {
    let next = |old: &NewestJobMark| {
        let mut new = old.clone();
        if old.settled.as_ref().is_none_or(|it| it.before < log.before) {
            new.settled = Some(log.clone());
        }
        Ok::<_, RunError>(new)
    };
    context.locker.state().update_newest(next).await.map(drop)
}
