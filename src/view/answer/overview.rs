//! The overview, which the page asks for every second: counts, problems, plans and running applies.

use super::{log, page, plan};
use crate::snapshot::Snapshot;
use pravo_state::{Diagnostic, LockKind, Severity};
use serde_json::{Value, json};

/// The most problems that are listed.
const MOST_PROBLEMS: usize = 50;

pub(super) fn answer(snapshot: &Snapshot) -> Value {
    let (resources, activity, reader) = (&snapshot.resources, &snapshot.activity, &snapshot.reader);
    let locks = activity.locks.values();
    let locked = locks
        .clone()
        .filter(|held| held.lock.kind == LockKind::Lock);
    let reserved = locks.filter(|held| held.lock.kind == LockKind::Reservation && !held.is_stale);
    let running = activity.log.iter().filter(|logged| logged.is_running());
    let problem = |problem: &Diagnostic| {
        let is_error = problem.severity == Severity::Error;
        json!({"summary": problem.summary, "detail": problem.detail, "isError": is_error})
    };
    json!({
        "version": snapshot.version,
        "title": snapshot.title,
        "place": reader.as_ref().map(|reader| reader.location()),
        "sealed": reader.as_ref().is_some_and(|reader| reader.is_sealed()),
        "now": snapshot.now(),
        "counts": snapshot.read_at.map(|_| json!({
            "resources": resources.all().len(),
            "drifted": resources.drifted,
            "gone": resources.gone,
            "locked": locked.count(),
            "reserved": reserved.count(),
        })),
        "types": resources.types,
        "providers": resources.providers,
        "problems": page(&snapshot.problems, MOST_PROBLEMS, problem),
        "plans": Vec::from_iter(snapshot.plans.all.iter().map(|it| plan::row(snapshot, it))),
        "running": Vec::from_iter(running.map(|logged| log::row(snapshot, logged))),
    })
}
