//! Assembles the plan from its findings.

mod announce;
pub(super) mod commands;
mod expected;
mod needs;
mod recorded;
mod renamed;
mod sensitive;
mod summary;

pub(super) use announce::{stopped_creates, under_other_config, warnings};
pub(super) use sensitive::mark;

use super::findings::Findings;
use crate::evaluator::EvaluateOutputs;
use crate::graph::ephemerals::Reader;
use crate::graph::{ResourceGraph, open};
use crate::options::Options;

use crate::node::plan::{Entry, shown_id};
use crate::planner::context::RunContext;
use crate::run::RunError;
use crate::transaction::{ClearLock, Transaction};
use actix::Addr;
use pravo_plan::outputs::output_changes;
use pravo_plan::reach::ReadCause;
use pravo_plan::{
    Action, Change, ChangeExtras, Header, LeftAlone, Order, OutputAction, OutputValue, Plan,
    PlanMode, PlanProvider, PlannedState, Reason, Refresh, reach,
};
use pravo_spec::OutputDecl;
use pravo_state::{Address, Lock, Outputs, Record, Revision, json};
use pravo_store::{LockError, Versioned};
use recorded::RecordedEdges;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) async fn gather(
    context: &RunContext,
    findings: &mut Findings,
    input: &Options,
    transaction: &Addr<Transaction>,
) -> Result<Plan, RunError> {
    let graph = &*context.graph;
    clear_left_locks(context, findings, transaction).await?;
    if input.refresh == Refresh::Nothing {
        announce::unread(context, findings);
    }
    let mut outputs = outputs(context, findings, input.destroy).await?;
    let held = findings.held.difference(&findings.left_out);
    let mut held: Vec<Address> = held.cloned().collect();
    let (held_nodes, mut containers) = (held.len(), Vec::new());
    if !input.destroy {
        held.extend(hold_outputs(graph, findings, &mut outputs));
        containers = graph.open.with_work(&findings.left_out, &held);
    }
    let open: Vec<String> = containers.iter().map(|c| open::describe(c)).collect();
    let expected = expected::list(graph, findings, input);
    let (mut entries, blast_radius) = entries(graph, findings);
    sensitive::mark(context, &findings.records, &mut entries.changes).await?;
    if !input.drift {
        refuse_reserved(context, findings, &entries.changes)?;
        commands::add(context, &findings.records, &mut entries).await?;
    }
    let renamed = renamed::note(graph, findings, &mut entries);
    let (changes, planned_states) = entries.into_parts();
    let mut summary = summary::count(graph, findings, &changes, held_nodes, input);
    summary.left = summary::left(&held, &containers);
    summary.blast_radius = blast_radius;
    summary.open = !open.is_empty();
    (summary.ephemeral, summary.calls) = context.nodes.ephemerals.counts();
    let left_alone = if input.lists_all() {
        left_alone(graph, findings, &expected.expects)
    } else {
        Vec::new()
    };
    let trace = |lock: &Versioned<Lock>| context.locker.trace(lock).cloned();
    let mut warnings = open.clone();
    warnings.extend(announce::partial(findings));
    warnings.extend(announce::nothing_declared(graph, &changes, input));
    warnings.extend(renamed.into_iter().filter(|_| !input.drift));
    warnings.extend(under_other_config(findings).filter(|_| input.drift));
    warnings.extend(announce::left_behind(&changes));
    warnings.extend(announce::held(&held));
    warnings.extend(announce::warnings(findings));
    let mut plan = Plan {
        header: header(context, findings, input),
        providers: providers(context, findings, &changes),
        left_alone,
        order: expected.order,
        outputs,
        ephemerals: context.nodes.ephemerals.used(),
        summary,
        open,
        is_trial: false,
        undecided: graph.open.paths(),
        held,
        deciding_values: BTreeMap::new(),
        left_out: findings.left_out.iter().cloned().collect(),
        warnings,
        expects: expected.expects,
        reads: expected.reads,
        planned_states,
        changes,
        needs: BTreeMap::new(),
        policies: Vec::new(),
        unused_answers: Vec::new(),
        stopped: findings.locks.iter().filter_map(trace).collect(),
    };
    if input.save {
        plan.needs = needs::find(graph, findings, &plan);
    }
    Ok(plan)
}

/// Keeps the outputs that wait for an open container from being deleted, and returns those of them
/// that are recorded, or declared and selected.
fn hold_outputs(
    graph: &ResourceGraph,
    findings: &Findings,
    outputs: &mut BTreeMap<String, pravo_plan::OutputChange>,
) -> Vec<Address> {
    let waiting = &graph.open.outputs;
    let mut held = BTreeSet::new();
    outputs.retain(|name, change| {
        let is_deleted = change.action == OutputAction::Delete;
        if is_deleted && graph.open.contains(name) {
            held.extend(Address::parse(name));
            return false;
        }
        !(is_deleted && waiting.contains(name))
    });
    let is_held = |output: &&OutputDecl| {
        let mut read = output.dependencies.iter();
        waiting.contains(output.address.as_str()) && !read.any(|a| findings.left_out.contains(a))
    };
    let declared = graph.outputs.iter().filter(is_held);
    held.extend(declared.map(|output| output.address.clone()));
    held.into_iter().collect()
}

async fn clear_left_locks(
    context: &RunContext,
    findings: &mut Findings,
    transaction: &Addr<Transaction>,
) -> Result<(), RunError> {
    let finished = announce::stopped_creates(context, findings).await;
    if context.nodes.unwritten.writes_nothing() {
        return Ok(());
    }
    for lock in finished {
        if transaction
            .send(ClearLock(lock.addr.clone(), Some(lock)))
            .await
            .is_err()
        {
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

/// Makes the entries of the plan, and counts their blast radius.
fn entries(graph: &ResourceGraph, findings: &mut Findings) -> (Entries, usize) {
    let mut all = Entries::default();
    match findings.entries.indexes().count() + findings.gone.len() {
        0 => return (all, 0),
        count => all.reserve(count),
    }
    for (index, entry) in findings.entries.take() {
        let (change, state) = declared_change(graph, findings, index, *entry);
        all.push(Some(index), change, state);
    }
    let gone = std::mem::take(&mut findings.gone);
    let edges = RecordedEdges::new(graph, findings);
    for (address, entry) in gone {
        let index = graph.index(&address);
        let (change, state) = gone_change(graph, findings, &edges, index, address, entry);
        all.push(index, change, state);
    }
    let changed = all.indexed().filter(|(_, change)| change.is_change());
    let blast_radius = edges.blast_radius(changed.map(|(index, change)| (index, &change.address)));
    recorded::note_indirect_users(&findings.records, &mut all.changes);
    (all, blast_radius)
}

fn header(context: &RunContext, findings: &Findings, input: &Options) -> Header {
    let holder = context.locker.holder();
    Header {
        created: findings.now.to_string(),
        command: holder.command.clone(),
        user: Some(holder.user.clone()),
        host: Some(holder.host.name().to_owned()),
        actor: holder.actor.clone(),
        reason: holder.reason.clone(),
        commit: holder.commit.clone(),
        lineage: context
            .locker
            .state()
            .lineage()
            .unwrap_or_default()
            .to_owned(),
        tags: input.tags.clone(),
        inject_vars: input.inject_vars,
        is_terraform: context.graph.is_terraform(),
        fingerprint: context.graph.fingerprint.clone(),
        mode: if input.destroy {
            PlanMode::Destroy
        } else {
            PlanMode::Apply
        },
        refresh: input.refresh.as_str().to_owned(),
    }
}

/// Returns the instances that were started or that a change needs, declared or not.
fn providers(context: &RunContext, findings: &Findings, changes: &[Change]) -> Vec<PlanProvider> {
    let (graph, started) = (&context.graph, context.nodes.providers.used_instances());
    let removed = changes
        .iter()
        .filter(|change| change.action == Action::Delete);
    let records = removed.filter_map(|change| findings.records.get(&change.address));
    let mut sources: BTreeMap<_, _> = records
        .map(|r| (&*r.origin.provider_key, &*r.origin.provider))
        .collect();
    let runs = changes.chunk_by(|one, next| one.provider == next.provider);
    let keys = runs.map(|run| run[0].provider.as_str());
    let keys = keys.chain(started.iter().map(String::as_str));
    sources.extend(keys.filter_map(|key| Some((key, &*graph.instances.get(key)?.decl.source))));
    let provider = |(key, source): (&str, &str)| PlanProvider {
        key: key.to_owned(),
        source: source.to_owned(),
        version: graph.version(source).to_owned(),
    };
    sources.into_iter().map(provider).collect()
}

async fn outputs(
    context: &RunContext,
    findings: &Findings,
    destroy: bool,
) -> Result<BTreeMap<String, pravo_plan::OutputChange>, RunError> {
    let recorded = recorded_outputs(findings.outputs.as_ref())?;
    // A partial plan changes only the outputs that follow from its part.
    let is_partial = !findings.left_out.is_empty();
    let mut wanted = if is_partial {
        recorded.clone()
    } else {
        BTreeMap::new()
    };
    let outputs = &context.graph.outputs;
    if destroy {
        let is_gone = |address: &Address| findings.gone.contains_key(address);
        for output in outputs
            .iter()
            .filter(|output| output.dependencies.iter().any(is_gone))
        {
            wanted.remove(output.address.as_str());
        }
        return Ok(output_changes(&recorded, &wanted));
    }
    let mut chosen = BTreeSet::new();
    for (index, output) in outputs.iter().enumerate() {
        if !output
            .dependencies
            .iter()
            .any(|node| findings.left_out.contains(node))
        {
            context
                .nodes
                .ephemerals
                .provide(Reader::Output(index))
                .await?;
            chosen.insert(output.address.as_str());
            if !context.graph.open.outputs.contains(output.address.as_str()) {
                wanted.remove(output.address.as_str());
            }
        }
    }
    for (name, value) in context
        .evaluator
        .ask(EvaluateOutputs(recorded.clone()))
        .await?
    {
        if chosen.contains(name.as_str()) {
            wanted.insert(name, value?);
        }
    }
    Ok(output_changes(&recorded, &wanted))
}

/// Returns the recorded outputs as plain data.
pub(super) fn recorded_outputs(
    outputs: Option<&Outputs>,
) -> Result<BTreeMap<String, OutputValue>, RunError> {
    let mut recorded = BTreeMap::new();
    for (name, output) in outputs.map(|o| &o.0).into_iter().flatten() {
        let value = json::from_plain(&output.value).map_err(|problem| {
            RunError::failed(format!("the recorded output {name}: {problem}"))
        })?;
        recorded.insert(
            name.clone(),
            OutputValue {
                value,
                sensitive: output.sensitive,
            },
        );
    }
    Ok(recorded)
}

pub(super) fn declared_change(
    graph: &ResourceGraph,
    findings: &Findings,
    index: usize,
    entry: Entry,
) -> (Change, Box<PlannedState>) {
    let record = findings.records.at(index).map(|stored| &stored.value);
    let node = &graph.nodes[index];
    let address = node.decl.address.clone();
    let mut dependents: Vec<Address> = graph
        .graph
        .downstream(index)
        .iter()
        .map(|down| graph.graph.address(*down).clone())
        .collect();
    dependents.sort();
    let order = order(graph, findings, index, entry.action);
    let has_old_objects = match (entry.action, order) {
        (Action::Replace, Order::DeleteFirst) => false,
        (Action::Replace, Order::CreateFirst) => true,
        _ => record.is_some_and(|record| !record.extras.deposed.is_empty()),
    };
    let keeps_deposed = has_old_objects && findings.used_by_held.contains(&address);
    let change = Change {
        mode: node.decl.mode,
        type_name: node.decl.resource_type.type_name.clone(),
        action: entry.action,
        provider: node.decl.resource_type.provider_key.clone(),
        reasons: entry.reasons,
        before: entry.before,
        after: entry.after,
        schema: Arc::clone(&node.typed.block),
        read: entry.read,
        refreshed: findings.is_read(&address),
        drifted: entry.drifted,
        gone: entry.gone,
        removed: false,
        dependencies: node.dependencies.clone(),
        dependents,
        order,
        extras: ChangeExtras {
            requires_replace: entry.extras.requires_replace.clone(),
            write_only_set: entry.extras.write_only_set.clone(),
            sensitive_before: sensitive::recorded(record),
            deposed: deposed(graph, findings, record.filter(|_| !keeps_deposed)),
            keeps_deposed,
            spared: findings.spared_keys(&address).to_vec(),
            imported: record.and_then(|r| r.extras.imported.clone()),
            warnings: findings.warnings.get(&address).cloned().unwrap_or_default(),
            ..Default::default()
        }
        .into(),
        address,
    };
    (change, entry.planned_state)
}

/// Lists the deposed objects of a node that are destroyed, each by its `id`.
fn deposed(
    graph: &ResourceGraph,
    findings: &Findings,
    record: Option<&Record>,
) -> Vec<Option<String>> {
    let Some(record) = record.filter(|record| !record.extras.deposed.is_empty()) else {
        return Vec::new();
    };
    let spared = findings.spared_keys(&record.addr);
    let objects = record.extras.deposed.iter();
    let objects = objects
        .filter(|old| !spared.contains(&old.key))
        .map(|old| record.of_deposed(old));
    let id = |old: Record| {
        let typed = graph.type_of(&old)?;
        shown_id(typed, &typed.object(&old).ok()?)
    };
    objects.map(id).collect()
}

/// Chooses what happens to the old object of a replaced node.
fn order(graph: &ResourceGraph, findings: &Findings, index: usize, action: Action) -> Order {
    match findings.spared.get(graph.graph.address(index)) {
        _ if action != Action::Replace => Order::DeleteFirst,
        Some(spared) if spared.object => Order::LeaveOld,
        _ if graph.renewed[index] => Order::CreateFirst,
        _ => Order::DeleteFirst,
    }
}

fn gone_change(
    graph: &ResourceGraph,
    findings: &Findings,
    edges: &RecordedEdges<'_>,
    index: Option<usize>,
    address: Address,
    entry: Entry,
) -> (Change, Box<PlannedState>) {
    let record = findings
        .records
        .of(index, &address)
        .map(|stored| &stored.value);
    let typed = record.and_then(|record| graph.type_of(record));
    let mut dependents: Vec<Address> = edges
        .dependents((index, &address))
        .map(|(_, below)| below.clone())
        .collect();
    dependents.sort();
    dependents.dedup();
    let change = Change {
        mode: record.map_or(pravo_state::Mode::Managed, |record| record.mode),
        type_name: record
            .map(|record| record.origin.type_name.clone())
            .unwrap_or_default(),
        action: entry.action,
        provider: record
            .map(|record| record.origin.provider_key.clone())
            .unwrap_or_default(),
        reasons: entry.reasons,
        before: entry.before,
        after: None,
        schema: typed.map(|t| Arc::clone(&t.block)).unwrap_or_default(),
        read: None,
        refreshed: findings.is_read(&address),
        drifted: entry.drifted,
        gone: entry.gone,
        removed: true,
        dependencies: record
            .map(|record| Arc::from(&*record.dependencies))
            .unwrap_or_default(),
        dependents,
        order: Order::DeleteFirst,
        extras: ChangeExtras {
            sensitive_before: sensitive::recorded(record),
            deposed: match entry.action {
                Action::Forget if !entry.gone => Vec::new(),
                _ => deposed(graph, findings, record),
            },
            spared: findings.spared_keys(&address).to_vec(),
            imported: record.and_then(|record| record.extras.imported.clone()),
            warnings: findings.warnings.get(&address).cloned().unwrap_or_default(),
            ..Default::default()
        }
        .into(),
        address,
    };
    (change, entry.planned_state)
}

/// Fails if the plan changes a node that another actor has reserved.
fn refuse_reserved(
    context: &RunContext,
    findings: &Findings,
    changes: &[Change],
) -> Result<(), RunError> {
    if findings.locks.is_empty() {
        return Ok(());
    }
    let changed: BTreeSet<&Address> = changes
        .iter()
        .filter(|c| c.needs_consent() || c.deferred())
        .map(|c| &c.address)
        .collect();
    let mut locks = findings.locks.iter();
    match locks
        .find(|lock| changed.contains(&lock.addr) && context.locker.is_reserved_by_other(lock))
    {
        None => Ok(()),
        Some(first) => {
            let lock = Box::new(first.value.clone());
            Err(RunError::rejected(
                "plan",
                &LockError::Held { lock, others: 0 },
            ))
        }
    }
}

fn left_alone(
    graph: &ResourceGraph,
    findings: &Findings,
    changed: &BTreeMap<Address, Revision>,
) -> Vec<LeftAlone> {
    let mut left = Vec::new();
    for (index, node) in graph.nodes.iter().enumerate() {
        let address = &node.decl.address;
        if changed.contains_key(address) {
            continue;
        }
        let reasons = match findings.same.get(&index) {
            Some(reasons) if !reasons.is_empty() => reasons.clone(),
            _ if findings.left_out.contains(address) => vec![Reason::LeftOut],
            _ if findings.held.contains(address) => vec![Reason::Held],
            _ => skipped_reasons(findings, address, &node.age),
        };
        left.push(LeftAlone {
            address: address.clone(),
            mode: node.decl.mode,
            type_name: node.decl.resource_type.type_name.to_string(),
            skipped: !reasons.contains(&Reason::Full),
            reasons,
        });
    }
    let undeclared = findings.records.undeclared();
    let held = undeclared.filter(|record| findings.held.contains(&record.addr));
    left.extend(held.map(|record| LeftAlone {
        address: record.addr.clone(),
        mode: record.mode,
        type_name: record.origin.type_name.to_string(),
        skipped: true,
        reasons: vec![Reason::Held],
    }));
    left
}

fn skipped_reasons(findings: &Findings, address: &Address, age: &pravo_plan::Age) -> Vec<Reason> {
    match (findings.reads.get(address), findings.records.get(address)) {
        (Some((ReadCause::Older, found)), _) => {
            vec![Reason::Refreshed(found.is_drift()), Reason::Skipped]
        }
        (Some((ReadCause::Forced(reason), _)), _) => vec![reason.clone(), Reason::Skipped],
        (None, Some(record)) => {
            vec![Reason::Skipped, reach::not_read(record, age, findings.now)]
        }
        (None, None) => vec![Reason::Skipped],
    }
}
