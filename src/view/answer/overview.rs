//! The overview, which the page asks for every second: counts, problems, plans and running applies.

use super::{log, page, plan};
use crate::snapshot::Snapshot;
use pravo_engine::{Diagnostic, Severity};
use serde_json::{Value, json};

/// The maximum number of problems that are listed.
const MAX_PROBLEMS: usize = 50;

pub(super) fn answer(snapshot: &Snapshot) -> Value {
    let (resources, activity, state) = (&snapshot.resources, &snapshot.activity, &snapshot.state);
    let locks = activity
        .locks
        .values()
        .filter(|it| !it.address().is_family());
    let locked = locks.clone().filter(|it| !it.is_reservation());
    let reserved = locks.filter(|it| it.is_reservation() && !it.is_stale());
    let running = activity.running();
    let problem = |problem: &Diagnostic| {
        let is_error = problem.severity == Severity::Error;
        json!({"summary": problem.summary, "detail": problem.detail, "isError": is_error})
    };
    json!({
        "version": snapshot.version,
        "title": snapshot.title,
        "workspace": snapshot.workspace,
        "place": state.as_ref().map(|state| state.location()),
        "sealed": state.as_ref().is_some_and(|state| state.is_sealed()),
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
        "problems": page(&snapshot.problems, MAX_PROBLEMS, problem),
        "plans": Vec::from_iter(snapshot.plans.all.iter().map(|it| plan::row(snapshot, it))),
        "running": Vec::from_iter(running.map(|logged| log::row(snapshot, logged))),
    })
}
