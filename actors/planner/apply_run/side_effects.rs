//! Keeps the records true that an apply changes without having planned to.
//!
//! Attaching an address to a server changes the server's `public_ip`. A quick plan would trust the
//! old record for good, so an apply ends by refreshing the inputs of what it has changed. In the
//! other direction, a changed resource ends the refresh age of the data sources that depend on it.

use super::{ApplyRun, NodeTask};
use crate::evaluator::EvaluateConfig;
use crate::graph::ResourceGraph;
use crate::node::ask::{ResourceClient, kept_identity};
use crate::node::instance::{has_settings, instance_of};
use crate::run::RunError;
use futures_util::{StreamExt, stream};
use pravo_model::{Address, Data, Diagnostic, Event, Mode, Record};
use pravo_plan::decide::differing;
use pravo_plan::drift::{ReadBack, ReadResult, read_back};
use pravo_plan::reach::has_other_provider_config;
use pravo_plan::{Age, some_of};
use pravo_store::{Records, Versioned};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The records that the changes of an apply may outdate.
#[derive(Default)]
pub(super) struct SideEffects {
    /// Each input that needs a refresh, with the index of a task that uses it.
    inputs: Vec<(Address, usize)>,
    /// The data sources that have an age, and depend on a changed resource.
    aged: BTreeSet<Address>,
    /// The data sources that this apply reads after their dependencies.
    deferred: BTreeSet<Address>,
}

impl SideEffects {
    pub(super) fn find(graph: &ResourceGraph, tasks: &[NodeTask], records: &Records) -> Self {
        let mut found = Self::default();
        if graph.conventions.test.is_some() {
            return found;
        }

        let mut changed = BTreeSet::new();
        let targets = tasks.iter().filter_map(|it| it.target.as_ref());
        for (task, change) in targets.map(|it| &it.change).enumerate() {
            if change.deferred() {
                found.deferred.insert(change.address.clone());
            } else if change.mode == Mode::Managed && change.action.is_change() {
                changed.insert(&change.address);
                let inputs = inputs_of(graph, &change.address, records);
                found.inputs.extend(inputs.into_iter().map(|it| (it, task)));
            }
        }

        for node in &graph.nodes {
            if node.decl.mode == Mode::Data
                && node.own_age
                && *node.age != Age::Always
                && !graph
                    .with_indirect(node.dependencies.iter())
                    .is_disjoint(&changed)
            {
                found.aged.insert(node.decl.address.clone());
            }
        }
        found
    }

    /// Returns true if a change of this apply ends the age of a data source.
    pub(super) fn is_aged(&self, node: &Address) -> bool {
        self.aged.contains(node)
    }
}

/// Returns the present and the former inputs of a resource in which a side effect would matter.
fn inputs_of(graph: &ResourceGraph, address: &Address, records: &Records) -> Vec<Address> {
    let index = graph.index(address);
    let present = index.into_iter().flat_map(|it| graph.inputs(it));

    // Detaching an address changes its server just as attaching did.
    let is_dropped = |it: &&Address| {
        index.is_none_or(|own| graph.nodes[own].dependencies.binary_search(it).is_err())
    };
    let recorded = records
        .get(address)
        .into_iter()
        .flat_map(|it| &*it.dependencies);
    let former = recorded.filter(is_dropped).filter_map(|it| graph.index(it));

    // A provider without settings, such as `random`, has no service in which objects could meet.
    present
        .chain(former)
        .map(|it| &graph.nodes[it].decl)
        .filter(|it| it.extras.has_unset_reads && has_settings(graph, &it.resource_type.source))
        .map(|it| it.address.clone())
        .collect()
}

impl ApplyRun<'_> {
    /// Ends ages before the first step, since the apply may be killed. A data source that is
    /// locked needs no mark for that, because its lock would stay behind.
    pub(super) async fn end_ages_before_steps(&self) {
        let unlocked = self
            .side_effects
            .aged
            .iter()
            .filter(|it| !self.locks.contains_key(*it));

        // If this fails, `record_side_effects` tries again and reports it.
        let state = self.context.locker.state();
        if let Ok(records) = state.some_records(&Vec::from_iter(unlocked.cloned())).await {
            self.mark_all_for_refresh(records.into_values().collect())
                .await;
        }
    }

    /// Refreshes the inputs of the tasks that have started, and ends the ages.
    pub(super) async fn record_side_effects(&self) {
        let SideEffects {
            inputs,
            aged,
            deferred,
        } = &self.side_effects;
        let mut outdated = aged.clone();
        for task in self
            .tasks
            .iter()
            .filter(|it| it.is_done() && deferred.contains(&it.address))
        {
            outdated.remove(&task.address);
        }
        let started = inputs
            .iter()
            .filter(|(_, task)| self.tasks[*task].target.is_none());
        outdated.extend(started.map(|(input, _)| input.clone()));

        let state = self.context.locker.state();
        let failures = match state.some_records(&Vec::from_iter(outdated)).await {
            Ok(records) => self.refresh_or_mark(records).await,
            Err(error) => vec![format!("the inputs of its changes ({error})")],
        };
        if !failures.is_empty() {
            let diagnostic = Diagnostic::warning(format!(
                "this apply may have outdated records that it could not update: {}; run {}",
                some_of(&failures),
                self.context.graph.command("drift")
            ));
            self.context.progress.emit(Event::Diagnosed {
                addr: None,
                diagnostic,
            });
        }
    }

    /// Marks each record for the next plan that can't be settled now. Returns the failures.
    async fn refresh_or_mark(&self, records: Records) -> Vec<String> {
        let unsettled = async |record: Arc<Versioned<Record>>| {
            let may_ask = record.mode == Mode::Managed
                && record.refreshed_at.is_some()
                && !self.context.cancellation.is_set();
            let is_settled = may_ask && self.refresh_input(&record).await.is_some();
            (!is_settled).then_some(record)
        };

        let results = stream::iter(records.into_values()).map(&unsettled);
        let results: Vec<_> = results.buffered(self.context.parallelism).collect().await;
        self.mark_all_for_refresh(results.into_iter().flatten().collect())
            .await
    }

    /// Refreshes a record. Returns `None` after an error, or if the object may need a change. The
    /// next plan then reads it again, and reports what it finds.
    async fn refresh_input(&self, stored: &Versioned<Record>) -> Option<()> {
        let (nodes, graph, origin) = (&self.context.nodes, &self.context.graph, &stored.origin);
        let typed = graph.type_of(stored)?;
        let provider = instance_of(nodes, stored).await.ok()?;
        if !provider.is_known()
            || has_other_provider_config(stored, &provider.summary)
            || stored.schema_version != typed.schema.version
        {
            return None;
        }

        let plugin = nodes
            .providers
            .of_instance(&provider, &origin.provider)
            .acquire()
            .await
            .ok()?;
        let client = ResourceClient {
            plugin: &plugin,
            type_name: &origin.type_name,
            typed,
            named: graph.named(&origin.provider),
            meta: graph
                .undeclared
                .provider_meta(&stored.addr, stored.mode, &origin.type_name),
        };
        let before = client.stored(stored).await.ok()?;
        let (after, warnings) = client.refresh(&before).await.ok()?;
        nodes.progress.warn(&stored.addr, warnings);

        match ReadResult::classify(stored, &before.data, &after.data) {
            ReadResult::Same => return Some(()),
            ReadResult::Differs
                if self
                    .differs_only_where_unset(stored, &before.data, &after.data)
                    .await
                    .ok()? => {}
            _ => return None,
        }

        let read = ReadBack {
            found: ReadResult::SideEffect,
            object: &after.data,
            private: &after.private,
            provider_config: &stored.extras.provider_config,
            identity: kept_identity(after.identity.as_ref()),
            now: nodes.clock.now(),
            txn: &self.txn,
        };

        // As with any refresh that calls for no change, the revision stays.
        let mut next = Record {
            revision: stored.revision,
            generation: stored.generation.clone(),
            txn: stored.txn.clone(),
            ..read_back(stored, &typed.schema, &read).ok()?
        };
        self.context
            .evaluator
            .note_read_secrets(&mut next, stored)
            .await;
        self.rewrite(stored, next).await.ok()
    }

    /// Returns true if the configuration leaves each changed attribute to the provider.
    async fn differs_only_where_unset(
        &self,
        record: &Record,
        before: &Data,
        after: &Data,
    ) -> Result<bool, RunError> {
        let config = self
            .context
            .evaluator
            .ask(EvaluateConfig(record.addr.clone()))
            .await??;
        let typed = self.context.graph.type_of(record);

        Ok(differing(before, after).iter().all(|name| {
            let attribute = typed.and_then(|it| it.block.attribute(name));
            attribute.is_some_and(|it| it.computed) && config.get(name).is_none_or(Data::is_null)
        }))
    }
}
