//! The log, one transaction of it, and the locks.

use super::page;
use super::scope::Scope;
use crate::snapshot::{Logged, Snapshot, Step, natural_order};
use pravo_state::{Address, LockKind};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Returns a transaction as a row of the log.
pub(super) fn row(snapshot: &Snapshot, logged: &Logged) -> Value {
    let (transaction, holder) = (&logged.transaction, &logged.transaction.holder);
    let steps = logged.is_running().then(|| {
        let mut counts = BTreeMap::<Step, usize>::new();
        for step in snapshot
            .activity
            .steps(logged, &snapshot.resources)
            .into_values()
        {
            *counts.entry(step).or_default() += 1;
        }
        counts
    });
    json!({
        "id": transaction.id,
        "kind": transaction.kind.as_str(),
        "status": if logged.is_interrupted { "interrupted" } else { transaction.status.as_str() },
        "who": holder.author(transaction.signer.as_ref().map(|signer| &*signer.name)),
        "signer": transaction.signer.as_ref().map(|signer| &signer.name),
        "reason": holder.reason,
        "command": holder.command,
        "commit": holder.commit.as_ref().map(ToString::to_string),
        "started": transaction.started,
        "finished": transaction.finished,
        "summary": transaction.summary,
        "plan": transaction.plan,
        "approvedBy": Vec::from_iter(transaction.approvals.iter().map(|it| &it.name)),
        "steps": steps,
    })
}

/// Returns the lock or the reservation on an address.
pub(super) fn lock(snapshot: &Snapshot, address: &Address) -> Option<Value> {
    let held = snapshot.activity.locks.get(address)?;
    let (lock, holder) = (&held.lock, &held.lock.holder);
    Some(json!({
        "address": address,
        "isReservation": lock.kind == LockKind::Reservation,
        "isStale": held.is_stale,
        "who": holder.who(),
        "host": holder.host.name(),
        "since": lock.since,
        "expires": lock.expires,
    }))
}

pub(super) fn answer(scope: &Scope<'_>) -> Result<Value, String> {
    let (snapshot, limit) = (scope.snapshot, scope.question.limit());
    let activity = &snapshot.activity;
    // The locks of a running apply are shown as its progress.
    let locks = activity
        .locks
        .keys()
        .filter(|it| !scope.steps.contains_key(it));
    Ok(json!({
        "transactions": page(&activity.log, limit, |logged| row(snapshot, logged)),
        "older": activity.older,
        "locks": page(locks, limit, |address| lock(snapshot, address).into()),
    }))
}

pub(super) fn transaction(scope: &Scope<'_>) -> Result<Value, String> {
    let activity = &scope.snapshot.activity;
    let logged = activity
        .get(&scope.question.txn)
        .ok_or("No transaction was named.")?;
    let mut steps = Vec::from_iter(&scope.steps);
    steps.sort_by(|a, b| a.1.cmp(b.1).then_with(|| natural_order(a.0, b.0)));
    let changes = page(steps, scope.question.limit(), |(address, _)| {
        let mut row = scope.row(address);
        row["did"] = logged
            .changes_of(address)
            .last()
            .map(|it| it.action.as_str())
            .into();
        row
    });
    Ok(json!({
        "row": row(scope.snapshot, logged),
        "failure": logged.transaction.error,
        "changes": changes,
    }))
}
