//! Chooses the part of an estate that `-only` and `-except` ask for.
//!
//! Read next: `selector.rs` finds what belongs to it.

use super::PlanRun;
use super::selector::Selector;
use crate::branch::Scope;
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::Plan;
use pravo_plan::saved::Selection;
use pravo_spec::Undecided;
use std::collections::BTreeSet;

impl PlanRun<'_> {
    pub(super) fn selector(&self) -> Selector<'_> {
        Selector {
            context: self.context,
            options: &self.options,
            results: &self.results,
        }
    }

    /// Notes the nodes and records that this plan leaves out.
    pub(super) fn select(&mut self) -> Result<(), RunError> {
        let Some(branch) = &self.context.findings.branch else {
            return match &self.options.selection {
                Selection::All => Ok(()),
                _ => self.select_named(),
            };
        };

        self.results.foreign = branch.foreign.clone();
        self.results.foreign.extend(self.found_foreign.clone());
        match &branch.scope {
            Scope::Edits(scope) => self.leave_out(self.outside_of(branch, scope)?),
            Scope::Merged(scope) => self.leave_out_unmerged(branch, scope),
        }
    }

    /// Selects the part that `-only` or `-except` asks for.
    fn select_named(&mut self) -> Result<(), RunError> {
        let is_only = matches!(self.options.selection, Selection::Only(_));
        if is_only && !self.options.destroys() {
            let selector = self.selector();
            self.unnamed = selector.unselected(&selector.needs_without_users(), |_| true)?;
        }

        let selector = self.selector();
        self.leave_out(selector.unselected(&selector.needs(), |_| true)?)
    }

    /// Fails if the plan destroys an object that is selected only because it uses a deleted one.
    /// OpenTofu would not touch it.
    pub(super) fn refuse_unnamed_destroys(&self, plan: &Plan) -> Result<(), RunError> {
        let unnamed = plan
            .changes
            .iter()
            .filter(|it| self.unnamed.contains(&it.address));
        let destroyed = Vec::from_iter(unnamed.filter(|it| it.destroys()).map(|it| &it.address));
        if destroyed.is_empty() {
            return Ok(());
        }

        let error = RunError::failed(format!(
            "the selection deletes an object that is still in use, and would have to destroy \
             these too: {}",
            self.context.graph.spelling.few(destroyed, super::MAX_NAMED)
        ));
        let flag = self.selector().selecting_flag();
        Err(error.with_advice(&format!("if you want that, name them with {flag}")))
    }

    pub(super) fn leave_out(&mut self, mut left_out: BTreeSet<Address>) -> Result<(), RunError> {
        left_out.retain(|node| !node.is_group());

        // Changes that an earlier round has planned stay in the plan.
        let graph = &self.context.graph;
        let is_planned = |node: &Address| {
            graph.index(node).is_some_and(|index| self.answered[index])
                && !self.results.left_out.contains(node)
        };
        left_out.retain(|node| !is_planned(node));

        if let Some(address) = self.replaced.iter().find(|at| left_out.contains(*at)) {
            return Err(RunError::failed(format!(
                "-replace {}: {} leaves it out of the plan",
                self.spell(address),
                self.selector().selecting_flag()
            )));
        }
        self.results.left_out = left_out;

        // A loop without instances yet has no node that could stand for it.
        let loops = graph.undecided.containers.iter().filter(|it| {
            it.undecided == Undecided::Resources
                && !self.options.destroys()
                && self.results.is_decided_by_plan(it)
                && !self.results.selects(graph, &self.options.selection, it)
        });
        let paths = loops.filter_map(|it| it.path.clone());
        let paths = Vec::from_iter(paths.filter(|it| graph.index(it).is_none()));
        self.results.left_out.extend(paths);
        Ok(())
    }
}
