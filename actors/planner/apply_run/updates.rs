//! Reads again, under the locks, the objects to be updated that others may have edited.
//!
//! The plan of a deployment holds its variables. If another job has set one as a resource of its
//! own, the provider would write the old list back. No lock helps, because the two jobs need not
//! overlap, and no table knows every such parent.

use super::ApplyRun;
use crate::evaluator::rounds::{DigestScope, FindOtherNodes};
use crate::graph::plan_scope::PlanScope;
use crate::node::apply::ApplyTarget;
use crate::node::recheck::{differing_since_plan, plan_from, read_again};
use crate::planner::context::RunContext;
use crate::run::RunError;
use futures_util::{StreamExt, TryStreamExt, stream};
use pravo_model::{Address, TransactionId};
use pravo_plan::refreshed::differs_in_unknown_argument;
use pravo_plan::{Action, Change, EvaluationDigests, Plan};
use pravo_provider::contract::check_result;
use pravo_store::Records;
use std::sync::Arc;

/// An object that has other arguments than the plan has read.
struct Edited {
    address: Address,
    difference: String,
    /// True if the same change is planned for it now.
    is_planned_alike: bool,
}

impl ApplyRun<'_> {
    /// Returns true if another apply may have changed an object that the plan updates. After a wait
    /// of any length, nothing can rule that out.
    pub(super) async fn may_be_overtaken(&self) -> bool {
        self.changes().any(|it| it.action == Action::Update)
            && (self.is_saved || self.has_waited || self.may_have_other_apply().await)
    }

    /// Returns true if another apply may have begun its work since the plan began.
    pub(super) async fn may_have_other_apply(&self) -> bool {
        may_have_apply_since(self.context, &self.plan, Some(&self.txn)).await
    }

    /// Lets each update start from its object as it is now, if the plan was overtaken or a family
    /// lists its type. Fails unless that leaves all changes as they were reviewed.
    pub(super) async fn read_updates_again(
        &mut self,
        is_overtaken: bool,
        stored: &Records,
    ) -> Result<(), RunError> {
        let context = self.context;
        let graph = &context.graph;
        let is_due = |it: &Change| {
            it.action == Action::Update && (is_overtaken || graph.families.lists(&it.type_name))
        };

        let targets = self.tasks.iter_mut().filter_map(|it| it.target.as_mut());
        let reads = stream::iter(targets.filter(|it| is_due(&it.change)));
        let found: Vec<_> = reads
            .map(|it| update_target(context, it))
            .buffered(context.parallelism)
            .try_collect()
            .await?;
        let edited = Vec::from_iter(found.into_iter().flatten());
        if edited.is_empty() {
            return Ok(());
        }

        let is_each_alike = edited.iter().all(|it| it.is_planned_alike);
        let holds = is_each_alike && self.publish_edited(&edited).await?;
        let checked = if holds {
            self.refuse_failed_conditions().await
        } else {
            Ok(())
        };
        if holds && checked.is_ok() {
            return Ok(());
        }

        // The next plan has to read them, however young their records are.
        let moves = &self.plan.carried.moves;
        let record_of = |it: &Edited| {
            let former = || stored.get(moves.get(&it.address)?);
            stored.get(&it.address).or_else(former).cloned()
        };
        self.mark_all_for_refresh(edited.iter().filter_map(record_of).collect())
            .await;
        checked?;

        let causes = edited
            .iter()
            .filter(|it| is_each_alike || !it.is_planned_alike);
        let reasons = causes.map(|it| format!("{}: {}", graph.spell(&it.address), it.difference));
        Err(RunError::stale(
            self.is_saved,
            &Vec::from_iter(reasons),
            &graph.spelling.command_hints,
        ))
    }

    /// Shows the new objects to their readers. Returns true if no other part of the plan changes.
    async fn publish_edited(&self, edited: &[Edited]) -> Result<bool, RunError> {
        let graph = &self.context.graph;
        let addresses = edited.iter().map(|it| &it.address);
        let mut scope = PlanScope::of(graph, &self.plan, self.changes());
        scope.drop_outputs_of(graph, &self.later);
        scope.keep_reached(graph, addresses.clone());
        let before = self.digests_of(&scope).await?;

        let is_edited = |change: &&Change| addresses.clone().any(|it| *it == change.address);
        let changes = self.changes().filter(is_edited);
        self.publish_planned(changes.filter_map(|it| Some((it, Arc::clone(it.after.as_ref()?)))))
            .await?;

        let has_other_nodes = graph.has_answers
            && graph.conventions.carries_writes
            && !self
                .context
                .evaluator
                .ask(FindOtherNodes)
                .await??
                .is_empty();
        let failed = self
            .failed_conditions(&addresses.cloned().collect())
            .await?;
        Ok(!has_other_nodes && failed.is_empty() && self.digests_of(&scope).await? == before)
    }

    async fn digests_of(&self, scope: &PlanScope) -> Result<EvaluationDigests, RunError> {
        self.call_functions(scope).await?;
        let question = DigestScope(scope.clone(), Vec::new());
        self.context.evaluator.ask(question).await
    }
}

/// Reads the object of an update. If it was edited and gets the same change, that starts from it.
async fn update_target(
    context: &RunContext,
    target: &mut ApplyTarget,
) -> Result<Option<Edited>, RunError> {
    let address = target.change.address.clone();
    let Some(index) = context.graph.index(&address) else {
        return Ok(None);
    };

    // A provider that only this apply configures is asked in the step.
    let prior = target.prior();
    let Some(found) = read_again(&context.nodes, index, &prior).await? else {
        target.is_read_due = true;
        return Ok(None);
    };
    let Some(difference) = differing_since_plan(&target.change.schema, &prior.data, &found.data)
    else {
        return Ok(None);
    };

    let mut is_planned_alike = false;
    let (schema, planned) = (&target.change.schema, &target.planned_state.planned);
    if !found.data.is_null()
        && !differs_in_unknown_argument(schema, planned, &prior.data, &found.data)
        && let Some(rebased) = target.starting_from(found.data.clone(), &found.private)
        && let Some(now) = plan_from(&context.nodes, index, &found).await?
    {
        let contract = context.graph.nodes[index].typed.contract();
        let violations = check_result(contract, &rebased.planned_state.planned, &now.planned);

        // Values that an earlier part has made known may leave nothing to do.
        is_planned_alike =
            matches!(now.action, Action::Update | Action::NoOp) && violations.is_empty();
        *target = rebased;
    }
    Ok(Some(Edited {
        address,
        difference,
        is_planned_alike,
    }))
}

/// Returns true if an apply other than `own` may have begun its work since a plan began.
pub(super) async fn may_have_apply_since(
    context: &RunContext,
    plan: &Plan,
    own: Option<&TransactionId>,
) -> bool {
    match &plan.seen.log_start {
        Some(start) => {
            context
                .locker
                .state()
                .may_have_apply_since(start, own)
                .await
        }
        None => true,
    }
}
