//! Helps both a plan and its apply to deal with other jobs that run on the same state.

use crate::graph::ResourceGraph;
use crate::planner::context::RunContext;
use crate::run::RunError;
use pravo_model::text::one_line;
use pravo_model::transaction::ForcedChanges;
use pravo_model::{
    Address, Event, Lock, LockKind, Mode, Outputs, Record, Revision, Spelling, hash,
};
use pravo_plan::{Change, DeferredWork, Plan, PlannedState, Reason};
use pravo_store::{LockError, RunningApply};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::Duration;
use tokio::time::Instant;

/// The maximum number of nodes that one sentence names.
pub(super) const MAX_NAMED: usize = 5;

const FIRST_PAUSE: Duration = Duration::from_millis(100);

const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// Keeps only the nodes that a partial plan answers for. A whole plan answers for all, even those
/// that it has never heard of, because it would have to remove them.
pub(super) fn keep_selected(
    graph: &ResourceGraph,
    changed: &BTreeMap<Address, Revision>,
    postponed: &DeferredWork,
    applies: &mut Vec<RunningApply>,
) {
    let is_selected = |node: &Address| {
        changed.contains_key(node)
            || graph.index(node).is_some() && postponed.left_out.binary_search(node).is_err()
    };
    applies.retain_mut(|apply| {
        apply.nodes.retain(is_selected);
        !apply.nodes.is_empty()
    });
}

/// Returns the changes that a plan makes only because of `-replace`, if there are any.
pub(super) fn forced_changes(
    graph: &ResourceGraph,
    fingerprint: &str,
    changes: &[Change],
    states: &BTreeMap<Address, Box<PlannedState>>,
) -> Option<ForcedChanges> {
    let unedited = || changes.iter().filter(|it| !is_edited(it));
    let with_hash = |change: &Change| {
        let hash = states.get(&change.address)?.config_hash.as_deref()?;
        Some((change.address.clone(), hash.to_owned()))
    };
    let requested = unedited().filter(|it| it.reasons.contains(&Reason::ReplacementRequested));
    let replaced = BTreeMap::from_iter(requested.filter_map(with_hash));
    if replaced.is_empty() {
        return None;
    }

    let is_below = graph
        .graph
        .reachable(replaced.keys().filter_map(|it| graph.index(it)));
    let follows = |node: &&Address| {
        !replaced.contains_key(*node) && graph.index(node).is_some_and(|index| is_below[index])
    };
    let following = unedited().map(|it| &it.address).filter(follows);
    Some(ForcedChanges {
        following: following.cloned().collect(),
        replaced,
        fingerprint: fingerprint.to_owned(),
    })
}

/// Returns true if a change shows that the text differs from the record.
fn is_edited(change: &Change) -> bool {
    change.reasons.iter().any(|reason| {
        matches!(
            reason,
            Reason::New
                | Reason::SpecificationChanged(..)
                | Reason::LastApplyUnfinished
                | Reason::LifecycleChanged(..)
        )
    })
}

/// Returns true if a plan changes more than `-replace` asks for, and so may undo another commit.
pub(super) fn has_edits(plan: &Plan, forced_changes: Option<&ForcedChanges>) -> bool {
    match forced_changes {
        Some(forced_changes) => !plan.policies.is_empty() || exceeds(&plan.changes, forced_changes),
        None => plan.has_changes(),
    }
}

/// Returns true if a renewal does not explain all changes.
pub(super) fn exceeds(changes: &[Change], forced_changes: &ForcedChanges) -> bool {
    changes.iter().any(|change| {
        change.needs_consent()
            && !forced_changes.covers(&change.address, &forced_changes.fingerprint)
    })
}

/// Returns a digest of all that an apply can change and a plan leaves as it is. The records must be
/// sorted. Those that `await_take_over` have no lasting generations yet.
pub(super) fn digest<'a>(
    changes: &[Change],
    records: impl Iterator<Item = &'a Record>,
    outputs: Option<&Outputs>,
    await_take_over: bool,
) -> String {
    let changes = changes.iter().filter(|it| !it.is_mere_refresh());
    let changed = BTreeSet::from_iter(changes.map(|it| &it.address));

    let mut text = outputs.cloned().unwrap_or_default().to_text();
    for record in records.filter(|it| it.mode == Mode::Managed) {
        if changed.contains(&record.addr) {
            continue;
        }

        let generation = record.generation.as_ref().filter(|_| !await_take_over);
        let facts = (
            (&record.addr, generation, &record.config_hash),
            (record.applied_at, record.refreshed_at.is_none()),
            (&record.dependencies, record.recorded_lifecycle()),
        );
        writeln!(text, "{facts:?}").expect("a string takes any text");
    }
    hash::sha256_hex(text.as_bytes())
}

/// Says who is working on what.
pub(super) fn at_work(apply: &RunningApply, spelling: &Spelling) -> String {
    if let Some(family) = apply.families.first().filter(|_| apply.nodes.is_empty()) {
        let name = family.name();
        return format!(
            "{apply}, which also changes a resource of the family {}",
            one_line(&name)
        );
    }

    let nodes = spelling.few(&apply.nodes, MAX_NAMED);
    format!("{apply}, which is working on {nodes}")
}

/// Returns the error for an apply that can't go on before another one has ended.
pub(super) fn refusal(apply: &RunningApply, spelling: &Spelling) -> RunError {
    let first = apply.nodes.first().or(apply.families.first());
    let addr = first.unwrap_or(&apply.lock.addr).clone();
    let held = LockError::Held {
        lock: Box::new(Lock {
            addr,
            ..apply.lock.clone()
        }),
        others: apply.nodes.len().saturating_sub(1),
    };
    let advice = format!("{apply} has to end first; -lock-timeout says how long to wait for that");
    RunError::rejected_with("apply", &held, spelling, Some(&advice))
}

/// Says that this apply waits for the holder of a lock or a reservation.
pub(super) fn announce_wait_for(context: &RunContext, lock: &Lock) {
    match lock.txn.clone().filter(|_| lock.kind == LockKind::Lock) {
        Some(txn) => {
            let held = [lock.addr.clone()].into_iter();
            let (families, nodes) = held.partition(Address::is_family);
            let lock = lock.clone();
            announce_wait(
                context,
                &RunningApply {
                    txn,
                    lock,
                    nodes,
                    families,
                },
            );
        }
        None => {
            let message = format!(
                "Waiting, because {}.",
                lock.refusal(&context.graph.spelling)
            );
            context.progress.emit(Event::Waiting { message });
        }
    }
}

fn announce_wait(context: &RunContext, apply: &RunningApply) {
    let graph = &context.graph;
    let family = apply.families.first().filter(|_| apply.nodes.is_empty());
    let advice = family.and_then(|it| graph.families.advice_for(it));

    let mut message = format!("Waiting for {}", at_work(apply, &graph.spelling));
    message.extend(advice.map(|it| format!("; {it}")));
    message.push('.');
    context.progress.emit(Event::Waiting { message });
}

/// Waits until one of the applies has ended.
///
/// # Errors
/// Fails at the end of the timeout, after an interrupt, and once this job is superseded.
pub(super) async fn wait_for_any(
    context: &RunContext,
    applies: &[RunningApply],
    timeout: Duration,
) -> Result<(), RunError> {
    let Some(first) = applies.first() else {
        return Ok(());
    };
    announce_wait(context, first);

    let locker = &context.locker;
    let started = Instant::now();
    let mut pause = FIRST_PAUSE;
    while locker.still_running(applies).await?.len() == applies.len() {
        if let Some(job_order) = context.job_order().filter(|it| it.has_number()) {
            job_order.refuse_if_superseded(&locker.state().newest().await?)?;
        }
        if context.cancellation.is_interrupted() {
            return Err(RunError::failed(
                "the apply was interrupted while it waited",
            ));
        }

        let left = timeout.saturating_sub(started.elapsed());
        if left.is_zero() {
            return Err(refusal(first, &context.graph.spelling));
        }
        tokio::time::sleep(pause.min(left)).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
    Ok(())
}
