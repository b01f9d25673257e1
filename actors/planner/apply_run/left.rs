//! Finds the work that an apply leaves to the next plan.

use super::{ApplyRun, NodeTask};
use crate::evaluator::FindReconfigured;
use crate::node::recheck::may_need_change;
use crate::planner::context::RunContext;
use crate::run::RunError;
use futures_util::{StreamExt, stream};
use pravo_model::{Address, Record};
use pravo_plan::coverage::{Coverage, Outside};
use pravo_plan::{Action, Plan, Refresh, some_of};
use pravo_store::Versioned;
use std::collections::HashSet;
use std::sync::Arc;

/// Names the work that pravo has put off. Returns `None` if the command is done.
pub(super) async fn names(context: &RunContext, plan: &Plan, left: &Coverage) -> Option<String> {
    if !left.is_unfinished() {
        return None;
    }

    // A loop that is still to be decided has no instances to name.
    let names = match left.put_off().next() {
        Some(_) => context.graph.list(left.put_off()),
        None => some_of(&plan.summary.left),
    };
    Some(context.evaluator.mask(&names).await)
}

impl ApplyRun<'_> {
    /// Returns what the plan leaves out, as far as that still holds after its steps have succeeded.
    pub(super) async fn left_after_steps(&self) -> Coverage {
        let mut left = self.plan.coverage(&self.later);
        if self.later.is_empty()
            && let Ok(unchecked) = self.unchecked_resources().await
        {
            left.narrow_awaiting(&unchecked);
        }

        let unfinished = self.tasks.iter().filter(|task| !task.is_done());
        left.leave_out(unfinished.map(|task| &task.address), Outside::LaterRound);
        left
    }

    /// Returns the resources that the plan could not check, and that may need work now: their
    /// provider has another configuration or is configured from a new object, or they have drifted.
    /// A new cluster is empty, even if it has the address of the old one.
    async fn unchecked_resources(&self) -> Result<Vec<Address>, RunError> {
        let (graph, awaiting) = (&self.context.graph, &self.plan.postponed.awaiting_provider);
        if awaiting.is_empty() {
            return Ok(Vec::new());
        }

        let is_renewed = |task: &&NodeTask| task.lost_at.is_some() && task.has_made_object();
        let renewed = self.tasks.iter().filter(is_renewed);
        let earlier = self.plan.applied_changes.iter();
        let earlier = earlier.filter(|it| it.action == Action::Replace || it.gone);
        let renewed = renewed
            .map(|it| &it.address)
            .chain(earlier.map(|it| &it.address));
        let renewed = HashSet::<_>::from_iter(renewed.filter_map(|it| graph.index(it)));
        let mut instances = HashSet::new();
        for (key, instance) in &graph.instances {
            let read = instance
                .dependencies
                .iter()
                .filter_map(|it| graph.index(it));
            if !graph.all_inputs(read).is_disjoint(&renewed) {
                instances.insert(key.as_str());
            }
        }
        let has_new_server = |address: &Address| {
            let key = |index: usize| graph.nodes[index].decl.resource_type.provider_key.as_str();
            graph
                .index(address)
                .is_some_and(|it| instances.contains(key(it)))
        };

        let (mut found, mut others): (Vec<_>, Vec<_>) =
            awaiting.iter().cloned().partition(has_new_server);
        let question = FindReconfigured(others.clone());
        let reconfigured = HashSet::<_>::from_iter(self.context.evaluator.ask(question).await?);

        others.retain(|it| !reconfigured.contains(it));
        found.extend(reconfigured);
        found.extend(self.drifted_among(&others).await?);
        Ok(found)
    }

    /// Makes up for the refresh that the plan had to leave out, now that the providers are known to
    /// be as before. Returns the resources that need a change.
    async fn drifted_among(&self, unread: &[Address]) -> Result<Vec<Address>, RunError> {
        let context = self.context;
        let refresh = self.plan.header.refresh.parse();
        if unread.is_empty() || !matches!(refresh, Ok(Refresh::All | Refresh::Expired)) {
            return Ok(Vec::new());
        }

        let check = async |record: Arc<Versioned<Record>>| {
            let index = context.graph.index(&record.addr)?;
            let has_drifted = may_need_change(&context.nodes, index, &record).await;
            has_drifted.then_some(record)
        };
        let records = context.locker.state().some_records(unread).await?;
        let checks = stream::iter(records.into_values()).map(check);
        let checked: Vec<_> = checks.buffered(context.parallelism).collect().await;

        // The next plan has to read them, however young their records are.
        let drifted = Vec::from_iter(checked.into_iter().flatten());
        let addresses = drifted.iter().map(|it| it.addr.clone()).collect();
        self.mark_all_for_refresh(drifted).await;
        Ok(addresses)
    }
}
