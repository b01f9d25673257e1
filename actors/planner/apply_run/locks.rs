//! Takes and releases all locks of an apply.

use super::{ApplyRun, actor_ended};
use crate::graph::ResourceGraph;
use crate::lock::{HandOver, Lock};
use crate::node::apply::LockEnd;
use crate::planner::others;
use crate::run::RunError;
use pravo_model::transaction::ApplyScope;
use pravo_model::{Address, Event, Mode};
use pravo_plan::{Action, Change, Plan};
use pravo_store::{ApplyIntent, InheritLocks, LockError, LockOptions, ReleaseMode};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The number of locks that are collected from their actors in one batch.
const AT_ONCE: usize = 4096;

/// The wait for locks after which providers are configured again, as credentials may have expired.
const LONG_WAIT: Duration = Duration::from_secs(60);

/// Returns the resources that an apply builds on, through any others, and those that it destroys.
pub(super) fn intent(graph: &ResourceGraph, plan: &Plan) -> ApplyIntent {
    let destroyed = plan.changes.iter().filter(|it| it.destroys_object());
    let is_built = |change: &&Change| {
        matches!(
            change.action,
            Action::Create | Action::Update | Action::Replace
        )
    };
    let built = plan.changes.iter().filter(is_built);
    let is_used = graph
        .graph
        .needed(built.filter_map(|it| graph.index(&it.address)));

    let used = graph
        .nodes
        .iter()
        .zip(is_used)
        .filter(|(_, is_used)| *is_used);
    let unlocked = used
        .map(|(node, _)| &node.decl)
        .filter(|it| it.mode == Mode::Managed && !plan.expects.contains_key(&it.address));
    ApplyIntent {
        uses: unlocked.map(|it| it.address.clone()).collect(),
        destroys: destroyed.map(|it| it.address.clone()).collect(),
    }
}

impl ApplyRun<'_> {
    /// Takes all locks or none, and starts their actors.
    pub(super) async fn acquire_locks(&mut self, lock_timeout: Duration) -> Result<(), RunError> {
        let context = self.context;
        let mut addresses = self.locked_nodes();
        self.locks_without_records = self.members_of_families();
        self.locks_without_records
            .extend(self.stand_in().map(|it| (it, BTreeSet::new())));
        addresses.extend(self.locks_without_records.keys().cloned());

        let options = LockOptions {
            txn: Some(self.txn.clone()),
            inherit: InheritLocks::Only(self.plan.stopped.clone()),
            timeout: lock_timeout,
            family_timeout: context.family_timeout,
            stopped: context.cancellation.flag(),
            intent: Arc::clone(&self.intent),
        };
        let started = Instant::now();
        let has_waited = Cell::new(false);
        let on_wait = |lock: &_| {
            has_waited.set(true);
            others::announce_wait_for(context, lock);
        };
        let held = context
            .locker
            .acquire_all_with(&addresses, &options, on_wait)
            .await;
        self.has_waited = has_waited.get();
        self.is_intent_checked = started.elapsed() < lock_timeout;
        if started.elapsed() > LONG_WAIT {
            context.nodes.providers.stop_all().await;
        }
        let spelling = &context.graph.spelling;
        let held = held.map_err(|refusal| match refusal {
            LockError::Left { .. } => RunError::stale(
                self.is_saved,
                &[refusal.text(spelling)],
                &self.context.graph.spelling.command_hints,
            ),
            LockError::Held { ref lock, .. } => {
                let advice = context.graph.families.advice_for(&lock.addr);
                RunError::rejected_with("apply", &refusal, spelling, advice.as_deref())
            }
            LockError::State(_) => RunError::rejected("apply", &refusal, spelling),
        })?;
        let count = self.tasks.len();
        context.progress.emit(Event::LocksAcquired { count });
        let (locker, clock) = (context.locker.clone(), Arc::clone(&context.nodes.clock));
        let (retry_budget, planner) = (context.retry_budget.clone(), context.lost_locks.clone());
        self.locks = Lock::start_all(
            held,
            locker,
            clock,
            retry_budget,
            planner,
            Arc::clone(spelling),
        );
        Ok(())
    }

    fn locked_nodes(&self) -> BTreeSet<Address> {
        let locked = self.tasks.iter().filter(|task| task.needs_lock);
        let changed = locked.map(|task| &task.address);
        changed.chain(&self.writes.other_locks).cloned().collect()
    }

    /// Returns the indexes of the tasks that need the lock of each family.
    fn members_of_families(&self) -> BTreeMap<Address, BTreeSet<usize>> {
        let mut members = BTreeMap::<_, BTreeSet<_>>::new();
        for (index, change) in self.changes().enumerate() {
            for family in self.context.graph.family_locks([change]) {
                members.entry(family).or_default().insert(index);
            }
        }
        members
    }

    /// Notes that some tasks will make no more calls, and releases each family that has no other
    /// task left.
    pub(super) async fn release_families_of(&mut self, ended: &[usize]) -> Result<(), RunError> {
        let is_free = |_: &Address, members: &mut BTreeSet<usize>| {
            let count = members.len();
            for index in ended {
                members.remove(index);
            }
            count > 0 && members.is_empty()
        };
        let free = self.locks_without_records.extract_if(.., is_free);
        let free = Vec::from_iter(free.map(|(address, _)| address));
        self.release_locks_without_records(free).await
    }

    async fn release_locks_without_records(
        &mut self,
        addresses: Vec<Address>,
    ) -> Result<(), RunError> {
        let mut result = Ok(());
        for address in addresses {
            let Some(lock) = self.locks.remove(&address) else {
                continue;
            };
            let held = lock.send(HandOver).await;
            let held = held.map_err(|_| actor_ended(&format!("the lock of {address}")))?;
            let released = self.context.locker.release(held, ReleaseMode::Done).await;
            result = result.and(released.map_err(RunError::from));
        }
        result
    }

    /// Returns the address that an apply of only outputs and policies locks, so that a newer job
    /// sees it. No other apply needs that lock.
    fn stand_in(&self) -> Option<Address> {
        let is_needed = self.locked_nodes().is_empty() && self.claim.is_some();
        let text = is_needed.then(|| format!("$outputs.\"{}\"", self.txn))?;
        Some(Address::parse(&text).expect("an ID needs no escape"))
    }

    /// Returns the nodes that the transaction lists while it runs.
    pub(super) fn scope(&self) -> ApplyScope {
        let targets = self.tasks.iter().filter_map(|task| task.target.as_ref());
        let lookups = targets.filter(|it| it.change.mode == Mode::Data);

        ApplyScope {
            holds: self.locked_nodes().into_iter().collect(),
            lookups: lookups.map(|it| it.change.address.clone()).collect(),
            uses: self.intent.uses.clone(),
            destroys: self.intent.destroys.clone(),
            renewal: self.forced_changes.clone(),
        }
    }

    /// Fails if a running apply destroys what this one builds on, or builds on what it destroys.
    pub(super) async fn check_other_applies(&self) -> Result<(), RunError> {
        if self.intent.is_empty() || self.is_intent_checked {
            return Ok(());
        }
        let locker = &self.context.locker;
        let checked = locker
            .refuse_conflicts(&self.intent, self.locks.keys())
            .await;
        checked.map_err(|refusal| {
            let advice = "one of the two applies destroys a resource that the other builds on; \
                          plan again when that apply has ended";
            let spelling = &self.context.graph.spelling;
            RunError::rejected_with("apply", &refusal, spelling, Some(advice))
        })
    }

    /// Releases all locks that are still held.
    pub(super) async fn release_locks(&mut self) -> Result<(), RunError> {
        let all = Vec::from_iter(0..self.tasks.len());
        let mut result = self.release_locks_of_tasks(&all).await;
        result = result.and(self.release_locks_of_moves().await);
        let rest = std::mem::take(&mut self.locks_without_records).into_keys();
        result.and(self.release_locks_without_records(rest.collect()).await)
    }

    /// Releases the locks of some tasks, except those that are the only trace of an unknown
    /// outcome.
    pub(super) async fn release_locks_of_tasks(
        &mut self,
        indexes: &[usize],
    ) -> Result<(), RunError> {
        let locker = &self.context.locker;
        let mut result = Ok(());
        for indexes in indexes.chunks(AT_ONCE) {
            let tasks = indexes.iter().map(|index| &self.tasks[*index]);
            let asked =
                Vec::from_iter(tasks.filter_map(|task| {
                    Some((task, self.locks.remove(&task.address)?.send(HandOver)))
                }));

            let (mut done, mut failed, mut untouched) = (Vec::new(), Vec::new(), Vec::new());
            for (task, answer) in asked {
                let Ok(held) = answer.await else {
                    let name = self.context.graph.spell(&task.address);
                    result = Err(actor_ended(&format!("the lock of {name}")));
                    continue;
                };
                match task.report.as_ref().map(|it| it.lock).unwrap_or_default() {
                    LockEnd::Unused => untouched.push(held),
                    LockEnd::Served if task.is_done() => done.push(held),
                    LockEnd::Served => failed.push(held),
                    LockEnd::Trace => {
                        result = result.and(locker.leave(held).await.map_err(RunError::from));
                    }
                    LockEnd::Kept => {}
                }
            }

            for (held, release_mode) in [
                (done, ReleaseMode::Done),
                (failed, ReleaseMode::Written),
                (untouched, ReleaseMode::Nothing),
            ] {
                let released = locker.release_all(held, release_mode).await;
                result = result.and(released.map_err(RunError::from));
            }
        }
        result
    }

    /// Releases the locks that only the moves needed. At an old address, a reservation or the lock
    /// of a stopped apply ends with the move, unless it is the only trace of a create.
    pub(super) async fn release_locks_of_moves(&mut self) -> Result<(), RunError> {
        let sources = BTreeSet::from_iter(self.writes.moves.values().filter(|_| self.has_moved));
        let (mut vacated, mut others) = (Vec::new(), Vec::new());
        for address in &self.writes.other_locks {
            let Some(lock) = self.locks.remove(address) else {
                continue;
            };
            let held = lock.send(HandOver).await;
            let held = held.map_err(|_| actor_ended("the lock of a move"))?;
            if sources.contains(address) && !held.has_create_mark() {
                vacated.push(held);
            } else {
                others.push(held);
            }
        }

        let locker = &self.context.locker;
        let released = locker.release_all(vacated, ReleaseMode::Done).await;
        Ok(released.and(locker.release_all(others, ReleaseMode::Nothing).await)?)
    }
}
