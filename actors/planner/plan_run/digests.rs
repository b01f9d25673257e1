//! Gives a plan that is to be saved the digests by which its apply proves that it still holds.
//!
//! Read next: `apply_run/values.rs` compares them.

use super::PlanRun;
use crate::evaluator::rounds::DigestScope;
use crate::graph::plan_scope::{PlanScope, is_covered_by_revision};
use crate::run::RunError;
use pravo_plan::{Action, Plan};
use std::collections::BTreeSet;

impl PlanRun<'_> {
    pub(super) async fn add_digests(&self, plan: &mut Plan) -> Result<(), RunError> {
        if !self.options.purpose.may_save() {
            return Ok(());
        }
        let (graph, results) = (&*self.context.graph, &self.results);
        let mut scope = PlanScope::of(graph, plan, plan.changes.iter());

        let changes = plan.changes.iter().filter(|it| !it.is_mere_refresh());
        let named = BTreeSet::from_iter(changes.map(|it| &it.address).chain(plan.reads.keys()));
        let inputs = scope.inputs(graph).chain(named.iter().copied());
        let records = inputs.filter_map(|it| results.records.get(it));

        // A part of the plan has the revisions of what its own nodes read, but not of these.
        let without_nodes = PlanScope {
            nodes: BTreeSet::new(),
            ..scope.clone()
        };
        let shared = BTreeSet::from_iter(without_nodes.inputs(graph));
        let digests = records
            .filter(|it| shared.contains(&it.addr) || !is_covered_by_revision(graph, plan, it))
            .map(|it| (it.addr.clone(), it.object_digest()))
            .collect();

        // Where every refresh raises a revision, that of a deciding node vouches for its loop.
        let loops = named
            .iter()
            .filter(|_| graph.conventions.carries_writes)
            .flat_map(|it| results.deciders.paths_around(it.as_str()));
        let loops = Vec::from_iter(BTreeSet::from_iter(loops).into_iter().map(str::to_owned));

        plan.input_digests = digests;

        // An object that an earlier part of the plan has created may be refreshed too.
        let created = plan
            .changes
            .iter()
            .filter(|it| matches!(it.action, Action::Create | Action::Read));
        let created = created.filter(|_| graph.conventions.carries_writes);
        let inputs = plan.input_digests.keys();
        scope.keep_reached(graph, inputs.chain(created.map(|it| &it.address)));
        let mut digests = self
            .context
            .evaluator
            .ask(DigestScope(scope, loops))
            .await?;

        // In CUE, any write to a record that the plan reads makes it stale.
        if graph.conventions.carries_writes {
            let read = plan.reads.keys().filter_map(|it| results.records.get(it));
            digests.identities = read
                .map(|it| (it.addr.clone(), it.identity_digest()))
                .collect();
        }
        plan.evaluation = Some(digests);
        Ok(())
    }
}
