//! Assembles the plan from what the nodes have found.
//!
//! `plan_run.rs` calls [`gather`] once all nodes are done, compares that work with other jobs, and
//! calls [`PlannedWork::into_plan`]. Each submodule returns one whole part of the plan.
//!
//! Nodes finish in any order, and the plan must not show which: everything here goes by the order
//! of the specification, or by address. The plan also names the revision of every record that it
//! changes or reads, which is how an apply finds out that it is stale.
//!
//! Read next: `src/plan/plan.rs` describes the result, and `src/render/plan.rs` prints it.

mod announce;
mod change;
pub(super) mod commands;
mod expected;
mod minimal_refresh;
mod needs;
pub(super) mod outputs;
mod postponed;
mod recorded;
mod refreshes;
mod renamed;
mod sensitive;
mod summary;

pub(super) use announce::{stopped_creates, under_other_config, warnings};
pub(super) use change::{Dependents, declared_change};
pub(super) use postponed::open_containers;
pub(super) use sensitive::mark;

use super::results::PlanResults;
use crate::graph::ResourceGraph;
use crate::options::{Options, RunGoal};
use crate::planner::context::RunContext;
use crate::run::RunError;
use crate::transaction::{ClearLock, Transaction};
use actix::Addr;
use pravo_model::record::{CarriedWrites, KnownEdges};
use pravo_model::{Address, Revision};
use pravo_plan::reach::ReadCause;
use pravo_plan::saved::Selection;
use pravo_plan::{
    Action, Change, DecidingValue, DeferredWork, LeftAlone, ObservedJobs, OutputChanges, Plan,
    PlanHeader, PlanMode, PlanProvider, PlannedState, Reason, Refresh, reach,
};
use pravo_store::{InheritLocks, LockError};
use recorded::RecordedEdges;
use std::collections::{BTreeMap, BTreeSet};

/// The work that a plan does or leaves, whatever other jobs do.
pub(super) struct PlannedWork {
    pub(super) changes: Vec<Change>,
    pub(super) planned_states: BTreeMap<Address, Box<PlannedState>>,
    pub(super) expected: expected::Expected,
    pub(super) outputs: OutputChanges,
    pub(super) postponed: DeferredWork,
    carried: CarriedWrites,
    drift: Vec<Change>,
    blast_radius: usize,
    scoped_reads: Option<usize>,
    pub(super) warnings: Vec<String>,
}

/// Takes the work out of the results. Only a plan of `-refresh-only` has `drift`.
pub(super) async fn gather(
    context: &RunContext,
    results: &mut PlanResults,
    options: &Options,
    transaction: &Addr<Transaction>,
    drift: Vec<Change>,
) -> Result<PlannedWork, RunError> {
    let graph = &*context.graph;
    clear_left_locks(context, results, transaction).await?;
    if options.refresh == Refresh::Nothing {
        announce::unread(context, results);
    }

    let outputs = outputs::find(context, results, options).await?;
    let branch = context.findings.branch.as_ref();
    let left_to_others = branch.map(|it| it.left_to_others(&results.foreign, &outputs.withheld));
    let awaited = left_to_others.as_ref().and_then(|it| it.awaited_branches());
    let postponed = postponed::find(context, results, options, outputs.held, awaited).await?;

    let scoped_reads = summary::scoped_reads(graph, results, options);
    let (mut entries, blast_radius) = take_entries(graph, results);
    sensitive::mark(context, &results.records, &mut entries.changes).await?;

    let unwritten = &context.nodes.unwritten;
    if unwritten.carries() {
        refreshes::mark(unwritten, results, &mut entries);
    }
    let carried = unwritten.take_carried();
    let expected = expected::list(graph, results, options, &entries, &carried);

    // These plans are never applied, so neither reservations nor provisioners concern them.
    let is_planned_test = graph.conventions.test.is_some() && !options.purpose.applies();
    let mut command_warnings = Vec::new();
    if options.goal != RunGoal::Drift && !is_planned_test {
        refuse_reserved(context, results, &entries.changes)?;
        command_warnings = commands::add(context, &results.records, &mut entries).await?;
    }

    let rename_warnings = renamed::note(graph, results, &mut entries);
    let (changes, planned_states) = entries.into_parts();

    let mut warnings = postponed.open.clone();
    warnings.extend(
        left_to_others
            .iter()
            .flat_map(|it| it.warnings(results.now)),
    );
    let is_selected = !matches!(options.selection, Selection::All);
    if is_selected || branch.is_none() && options.goal != RunGoal::RefreshOnly {
        warnings.extend(announce::partial(graph, results, options));
    }
    warnings.extend(announce::nothing_declared(graph, &changes, options));
    if options.goal == RunGoal::Drift {
        warnings.extend(under_other_config(graph, results));
    } else {
        warnings.extend(rename_warnings);
    }
    warnings.extend(announce::left_behind(graph, &changes));
    warnings.extend(command_warnings);
    warnings.extend(announce::held(graph, &postponed.held));
    warnings.extend(announce::later_destroys(graph, &postponed));
    warnings.extend(announce::awaiting_provider(
        graph,
        &postponed.awaiting_provider,
    ));
    warnings.extend(announce::warnings(results));
    warnings.extend(minimal_refresh::unseen_providers(graph, results, &changes));
    if options.refresh == Refresh::Age && options.goal == RunGoal::Match && !options.full {
        warnings.extend(minimal_refresh::wide_refresh(
            graph,
            results,
            options.purpose.applies(),
        ));
    }

    Ok(PlannedWork {
        changes,
        planned_states,
        expected,
        outputs: outputs.changes,
        postponed,
        carried,
        drift,
        blast_radius,
        scoped_reads,
        warnings,
    })
}

impl PlannedWork {
    pub(super) fn has_changes(&self) -> bool {
        self.changes.iter().any(Change::needs_consent) || !self.outputs.changed.is_empty()
    }

    /// Returns a plan that changes no policy. `in_flight` counts the nodes of running applies.
    pub(super) fn into_plan(
        self,
        context: &RunContext,
        results: &PlanResults,
        options: &Options,
        deciding_values: BTreeMap<Address, DecidingValue>,
        seen: ObservedJobs,
        in_flight: usize,
    ) -> Plan {
        let graph = &*context.graph;
        let applies_in_parts = context
            .job_order()
            .is_some_and(|job_order| job_order.applies_in_parts(options.lock_timeout));
        let is_drift = options.goal == RunGoal::Drift;
        let needs = (options.purpose.may_save() || applies_in_parts || is_drift)
            .then(|| needs::find(graph, results, &self));

        let known_edges = if options.purpose.may_save() {
            recorded::known_edges(graph, &results.records, &self.changes)
        } else {
            KnownEdges::default()
        };

        let awaiting = &self.postponed.awaiting_provider;
        let left_alone = options
            .lists_all()
            .then(|| left_alone(graph, results, &self.expected.expects, awaiting));
        let stopped = results
            .locks
            .iter()
            .filter_map(|lock| context.locker.stopped_apply_of(lock).cloned());

        Plan {
            header: header(context, results, options),
            providers: providers(context, results, &self.changes),
            summary: summary::count(context, results, &self, in_flight, options),
            changes: self.changes,
            drift: self.drift,
            left_alone: left_alone.unwrap_or_default(),
            ephemerals: context.nodes.ephemerals.used(),
            order: self.expected.order,
            outputs: self.outputs,
            postponed: self.postponed,
            policies: Vec::new(),
            deciding_values,
            warnings: self.warnings,
            expects: self.expected.expects,
            reads: self.expected.reads,
            input_digests: BTreeMap::new(),
            evaluation: None,
            carried: self.carried,
            take_over: context.findings.take_over.clone(),
            equal_tfstate: None,
            planned_states: self.planned_states,
            needs: needs.unwrap_or_default(),
            known_edges,
            own_answers: Vec::new(),
            applied_changes: Vec::new(),
            stopped: stopped.collect(),
            seen,
            branch: None,
            settlement: None,
            has_unknown_conditions: false,
            scoped_reads: self.scoped_reads,
        }
    }
}

/// Warns of creates that a stopped apply may have made, and clears those of its locks that hide
/// none.
async fn clear_left_locks(
    context: &RunContext,
    results: &mut PlanResults,
    transaction: &Addr<Transaction>,
) -> Result<(), RunError> {
    let mut finished = announce::stopped_creates(context, results).await;
    finished.retain(|lock| context.nodes.unwritten.may_clear_lock(&lock.addr));

    for lock in finished {
        let clear = ClearLock(
            lock.addr,
            InheritLocks::Only(lock.txn.into_iter().collect()),
        );
        if transaction.send(clear).await.is_err() {
            return Err(RunError::failed("the transaction ended"));
        }
    }
    Ok(())
}

/// The entries of a plan. The three lists have one order.
#[derive(Default)]
struct Entries {
    changes: Vec<Change>,
    /// The index of each node, if it is declared. This saves a search by address.
    indexes: Vec<Option<usize>>,
    #[expect(clippy::vec_box, reason = "the plan takes the boxes")]
    planned_states: Vec<Box<PlannedState>>,
}

impl Entries {
    fn reserve(&mut self, count: usize) {
        self.changes.reserve_exact(count);
        self.indexes.reserve_exact(count);
        self.planned_states.reserve_exact(count);
    }

    fn push(&mut self, index: Option<usize>, change: Change, state: Box<PlannedState>) {
        self.changes.push(change);
        self.indexes.push(index);
        self.planned_states.push(state);
    }

    /// Returns each change with the index of its node.
    fn indexed(&self) -> impl Iterator<Item = (Option<usize>, &Change)> {
        self.indexes.iter().copied().zip(&self.changes)
    }

    fn into_parts(self) -> (Vec<Change>, BTreeMap<Address, Box<PlannedState>>) {
        let addresses = self.changes.iter().map(|change| change.address.clone());
        let planned_states = addresses.zip(self.planned_states).collect();
        (self.changes, planned_states)
    }
}

/// Takes the entries out of the results, declared nodes first. Also returns their blast radius.
fn take_entries(graph: &ResourceGraph, results: &mut PlanResults) -> (Entries, usize) {
    let mut all = Entries::default();
    let count = results.entries.indexes().count() + results.gone.len();
    if count == 0 {
        return (all, 0);
    }
    all.reserve(count);

    let mut dependents = Dependents::new(graph);
    for (index, entry) in results.entries.take() {
        let (change, state) = declared_change(graph, results, &mut dependents, index, *entry);
        all.push(Some(index), change, state);
    }

    let gone = std::mem::take(&mut results.gone);
    let edges = RecordedEdges::new(graph, results);
    for (address, entry) in gone {
        let index = graph.index(&address);
        let (change, state) = change::removed_change(graph, results, &edges, index, address, entry);
        all.push(index, change, state);
    }

    let changed = all.indexed().filter(|(_, change)| change.is_change());
    let blast_radius = edges.blast_radius(changed.map(|(index, change)| (index, &change.address)));
    change::explain_removals(graph, &mut all.changes);
    recorded::note_indirect_users(&results.records, &mut all.changes);
    (all, blast_radius)
}

fn header(context: &RunContext, results: &PlanResults, options: &Options) -> PlanHeader {
    let holder = context.locker.holder();
    let lineage = context.locker.state().lineage();
    let lineage = lineage.filter(|_| !context.findings.is_state_temporary);

    PlanHeader {
        created: results.now.to_string(),
        command: holder.command.clone(),
        user: Some(holder.user.clone()),
        host: Some(holder.host.name().to_owned()),
        actor: holder.actor.clone(),
        reason: holder.reason.clone(),
        branch: None,
        commit: holder.commit.clone(),
        lineage: lineage.unwrap_or_default().to_owned(),
        tags: options.tags.clone(),
        inject_vars: options.inject_vars,
        syntax: context.graph.conventions.syntax,
        fingerprint: context.graph.fingerprint.clone(),
        mode: if options.destroys() {
            PlanMode::Destroy
        } else {
            PlanMode::Apply
        },
        refresh: options.refresh.as_str().to_owned(),
    }
}

/// Returns the instances that were started or that a change needs, declared or not.
fn providers(context: &RunContext, results: &PlanResults, changes: &[Change]) -> Vec<PlanProvider> {
    let graph = &context.graph;
    let mut sources = BTreeMap::new();

    // The instance of a deleted record may no longer be declared, so the record has to name its
    // source.
    for change in changes.iter().filter(|it| it.action == Action::Delete) {
        if let Some(record) = results.records.get(&change.address) {
            sources.insert(&*record.origin.provider_key, &*record.origin.provider);
        }
    }

    // Neighbouring changes mostly share their instance, so one of each run is enough.
    let started = context.nodes.providers.used_instances();
    let keys = changes
        .chunk_by(|one, next| one.provider == next.provider)
        .map(|run| run[0].provider.as_str())
        .chain(started.iter().map(String::as_str));
    for key in keys {
        if let Some(instance) = graph.instances.get(key) {
            sources.insert(key, &instance.decl.source);
        }
    }

    let provider = |(key, source): (&str, &str)| PlanProvider {
        key: key.to_owned(),
        source: source.to_owned(),
        version: graph.version(source).to_owned(),
    };
    sources.into_iter().map(provider).collect()
}

/// Fails if the plan changes a node that another actor has reserved.
fn refuse_reserved(
    context: &RunContext,
    results: &PlanResults,
    changes: &[Change],
) -> Result<(), RunError> {
    if results.locks.is_empty() {
        return Ok(());
    }

    let changed: BTreeSet<&Address> = changes
        .iter()
        .filter(|it| it.needs_consent() || it.deferred())
        .flat_map(|it| it.moved_from().into_iter().chain([&it.address]))
        .collect();

    for lock in &results.locks {
        if changed.contains(&lock.addr) && context.locker.is_reserved_by_other(lock) {
            let refusal = LockError::Held {
                lock: Box::new(lock.value.clone()),
                others: 0,
            };
            return Err(RunError::rejected(
                "plan",
                &refusal,
                &context.graph.spelling,
            ));
        }
    }
    Ok(())
}

/// Lists the nodes without a change, each with its reasons, for `pravo why`.
fn left_alone(
    graph: &ResourceGraph,
    results: &PlanResults,
    changed: &BTreeMap<Address, Revision>,
    awaiting_provider: &[Address],
) -> Vec<LeftAlone> {
    let mut left = Vec::new();
    for (index, node) in graph.nodes.iter().enumerate() {
        let address = &node.decl.address;
        if changed.contains_key(address) {
            continue;
        }

        let reasons = match results.same.get(&index) {
            _ if awaiting_provider.binary_search(address).is_ok() => {
                let key = &node.decl.resource_type.provider_key;
                vec![Reason::ProviderWaits(key.to_string())]
            }
            Some(reasons) if !reasons.is_empty() => reasons.clone(),
            _ if results.left_out.contains(address) => vec![Reason::LeftOut],
            _ if results.held.contains(address) => vec![Reason::Held],
            _ => skipped_reasons(graph, results, index),
        };
        left.push(LeftAlone {
            address: address.clone(),
            mode: node.decl.mode,
            type_name: node.decl.resource_type.type_name.to_string(),
            skipped: !reasons.contains(&Reason::Full),
            reasons,
        });
    }

    let undeclared = results.records.undeclared();
    let held = undeclared.filter(|record| results.held.contains(&record.addr));
    left.extend(held.map(|record| LeftAlone {
        address: record.addr.clone(),
        mode: record.mode,
        type_name: record.origin.type_name.to_string(),
        skipped: true,
        reasons: vec![Reason::Held],
    }));
    left
}

/// Says of a skipped node why its record was read, or why not.
fn skipped_reasons(graph: &ResourceGraph, results: &PlanResults, index: usize) -> Vec<Reason> {
    let age = &graph.nodes[index].age;
    let address = graph.graph.address(index);
    match (results.reads.get(address), results.records.get(address)) {
        (Some((ReadCause::Older, found)), _) => {
            vec![Reason::Refreshed(found.is_drift()), Reason::Skipped]
        }
        (Some((ReadCause::Forced(reason), _)), _) => vec![reason.clone(), Reason::Skipped],
        (None, Some(record)) if graph.trusts_answer(index, record) => {
            vec![Reason::Skipped, Reason::SameArguments]
        }
        (None, Some(record)) => {
            vec![Reason::Skipped, reach::not_read(record, age, results.now)]
        }
        (None, None) => vec![Reason::Skipped],
    }
}
