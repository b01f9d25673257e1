//! The log, one transaction of it, and the locks.

use super::page;
use super::scope::Scope;
use crate::snapshot::{Snapshot, Step, is_running, natural_order};
use pravo_engine::Address;
use pravo_engine::state::Transaction;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Returns a transaction as a row of the log.
pub(super) fn row(snapshot: &Snapshot, transaction: &Transaction) -> Value {
    let caller = transaction.caller();
    let steps = is_running(transaction).then(|| {
        let mut counts = BTreeMap::<Step, usize>::new();
        for step in snapshot
            .activity
            .steps(transaction, &snapshot.resources)
            .into_values()
        {
            *counts.entry(step).or_default() += 1;
        }
        counts
    });
    json!({
        "id": transaction.id(),
        "kind": transaction.kind(),
        "status": transaction.status().as_str(),
        "who": transaction.author(),
        "signer": transaction.signer(),
        "reason": caller.reason,
        "command": caller.command,
        "commit": caller.commit.map(ToString::to_string),
        "started": transaction.started(),
        "finished": transaction.finished(),
        "summary": transaction.summary(),
        "plan": transaction.plan(),
        "approvedBy": transaction.approved_by(),
        "steps": steps,
    })
}

/// Returns the lock or the reservation on an address.
pub(super) fn lock(snapshot: &Snapshot, address: &Address) -> Option<Value> {
    let lock = snapshot.activity.locks.get(address)?;
    Some(json!({
        "address": address,
        "name": snapshot.spelling.of(address),
        "isReservation": lock.is_reservation(),
        "isStale": lock.is_stale(),
        "who": lock.holder().name(),
        "host": lock.holder().host,
        "since": lock.since(),
        "expires": lock.expires(),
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
        "transactions": page(&activity.log.transactions, limit, |logged| row(snapshot, logged)),
        "older": activity.log.older,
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
        row["did"] = logged.changes_to(address).last().map(|it| it.action).into();
        row
    });
    Ok(json!({
        "row": row(scope.snapshot, logged),
        "failure": logged.error(),
        "changes": changes,
    }))
}
