//! Compares a saved plan with the files, providers and records of a root.

use super::pending::PendingRun;
use super::{late_states, load};
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::link::take_over::sync_of;
use crate::kind::{StateAccess, StateStatus};
use crate::providers::{installer, sources};
use pravo_actors::{PluginInfo, RunError};
use pravo_model::record::{KnownEdges, new_user_text};
use pravo_plan::Plan;
use pravo_plan::coverage::new_users;
use pravo_plan::saved::{PlanInputs, TargetRoot};
use pravo_plan::stale::expected;
use pravo_spec::{CachedConfig, Specified};
use pravo_store::{Records, State, moves};
use std::collections::BTreeMap;

/// The specification and the plugins of the root, for comparing saved plans with them.
pub(crate) struct Checkout {
    specification: CachedConfig,
    installed: BTreeMap<String, PluginInfo>,
    /// The values that this command gives its variables.
    given: PlanInputs,
}

impl Checkout {
    /// # Errors
    /// Fails if the specification or a provider can't be read.
    pub(crate) fn load(context: &Context, records: &Records, destroy: bool) -> Result<Self, Error> {
        Self::of(context, load(context, destroy)?, records)
    }

    /// Like [`Checkout::load`], for a specification that is loaded already.
    pub(crate) fn of(
        context: &Context,
        mut specification: CachedConfig,
        records: &Records,
    ) -> Result<Self, Error> {
        let (installed, _) = installer(context, &specification).installed(sources(
            context,
            &specification,
            records,
        ))?;
        Ok(Self {
            given: context.inputs(&mut specification)?,
            specification,
            installed,
        })
    }

    /// Returns the state as an apply would have it: a copy in memory if Terraform's file is newer.
    ///
    /// # Errors
    /// Fails if that file can't be read.
    pub(crate) fn state_of_apply(&self, context: &Context, stored: &State) -> Result<State, Error> {
        let settings = self.specification.settings();
        if settings.backend.is_none() {
            return Ok(stored.clone());
        }

        let found = context.find_state(settings, StateAccess::Show, false)?;
        if !matches!(found.status, StateStatus::FileAhead(_)) {
            return Ok(stored.clone());
        }
        let opened = context.open_found(found, settings, StateAccess::Show, None)?;
        Ok(opened.state)
    }

    /// Names each variable that is given another value than a saved plan was made with.
    pub(crate) fn other_values(&self, planned: &PlanInputs) -> Vec<String> {
        self.given.other_values(planned)
    }

    /// Describes each output of another root that a saved plan has read, and that differs now.
    pub(crate) fn changed_outputs(
        &self,
        as_planned: &Context,
        plan: &Plan,
        records: &Records,
    ) -> Vec<String> {
        late_states::ask_for(as_planned, plan, records, &self.installed);
        let changes = as_planned.changed_outputs(&self.specification.settings().state);
        changes.unwrap_or_else(|problem| vec![problem])
    }

    /// Compares a saved plan with the checkout and the state, as its apply would.
    pub(crate) fn differences(
        &self,
        plan: &Plan,
        known_edges: &KnownEdges,
        state: &State,
        records: &Records,
    ) -> Vec<String> {
        let records = &mut records.clone();
        moves::as_expected(records, &expected(plan));
        moves::as_planned(records, &plan.carried);

        let mut reasons = why_stale(plan, &self.specification, state, records, &self.installed);
        let all = records.values().map(|stored| &stored.value);
        let spelling = self.specification.declarations().spelling();
        let has_edge = |node: &_, dependency: &_| known_edges.may_have(node, dependency);
        for (used, by) in new_users(&plan.expectations(), all, has_edge) {
            reasons.push(new_user_text(&used, &by, &spelling));
        }
        reasons
    }
}

/// Fails if a saved plan is stale, and prepares a run for its apply. Returns the plan if other
/// plans have moved its records since. That alone does not make it stale.
pub(super) fn check_saved(
    pending_run: &mut PendingRun<'_>,
    plan: Plan,
    installed: &BTreeMap<String, PluginInfo>,
) -> Result<Option<Plan>, Error> {
    let specification = &pending_run.specification;
    let records = &mut pending_run.loaded.records;
    let has_moved_records = moves::as_expected(records, &expected(&plan));
    moves::as_planned(records, &plan.carried);

    let reasons = why_stale(
        &plan,
        specification,
        &pending_run.opened.state,
        records,
        installed,
    );
    if !reasons.is_empty() {
        return Err(RunError::stale(true, &reasons, &pending_run.spelling.command_hints).into());
    }

    let location = &specification.settings().state;
    late_states::ask_for(pending_run.context, &plan, records, installed);
    pending_run.context.check_outputs(location, true)?;

    Ok(has_moved_records.then_some(plan))
}

/// Names the files, providers and records that are not those a plan was made from.
fn why_stale(
    plan: &Plan,
    specification: &CachedConfig,
    state: &State,
    records: &Records,
    installed: &BTreeMap<String, PluginInfo>,
) -> Vec<String> {
    // Terraform's work has no revisions, so nothing tells which part of the plan it has done. Its
    // import makes every record anew, so their revisions say nothing either.
    let imported = sync_of(state).and_then(|it| it.imported());
    if imported
        .zip(plan.seen.imported_tfstate.as_ref())
        .is_some_and(|(now, then)| now.sha256 != *then)
    {
        return vec!["Terraform's state file changed since the plan was made".to_owned()];
    }

    let versions = installed
        .iter()
        .map(|(source, plugin)| (source.as_str(), plugin.version.as_str()));
    let root = TargetRoot {
        fingerprint: specification.declarations().fingerprint(),
        lineage: state.lineage(),
        versions: versions.collect(),
        spelling: &specification.declarations().spelling(),
    };
    root.stale(plan, |address| {
        records.get(address).map(|stored| &stored.value)
    })
}
