//! Lets a new resource wait for the next round if its provider can plan it only after other
//! changes, as an object waits for its CRD.
//!
//! Only a plan that has failed comes here, so no root that plans in one round is affected. A
//! provider answers a misspelt kind in the same way. So a resource needs a change to wait for,
//! waits only once, and keeps the removed resources of its provider from being destroyed.

use super::PlanRun;
use crate::codes;
use crate::evaluator::rounds::DeferNodes;
use crate::options::{RunGoal, Waiting};
use crate::planner::results::WaitingNode;
use crate::run::RunError;
use pravo_model::{Address, Term};

impl PlanRun<'_> {
    /// Takes back the errors of the resources that may wait, and holds those with their dependents.
    /// The errors of the others get advice.
    pub(super) async fn let_resources_wait(&mut self) -> Result<(), RunError> {
        let candidates = std::mem::take(&mut self.can_wait);
        if self.options.waiting == Waiting::Never || self.options.goal != RunGoal::Match {
            return Ok(());
        }

        let graph = &self.context.graph;
        let mut waiting = Vec::new();
        for (index, error) in std::mem::take(&mut self.errors) {
            if !candidates.contains(&index) {
                self.errors.push((index, error));
                continue;
            }

            let address = graph.graph.address(index);
            let awaited = self.nearest_changes_before(index);
            match self.reason_not_to_wait(address, &awaited) {
                Some(advice) => {
                    let mut error = error.with_advice(&advice);
                    if self.options.earlier.waited.contains_key(address) {
                        error = error.with_code(codes::STILL_MISSING);
                    }
                    self.errors.push((index, error));
                }
                None => {
                    let refusal = in_one_line(&error);
                    let node = WaitingNode { awaited, refusal };
                    self.results.waiting.insert(address.clone(), node);
                    waiting.push(index);
                }
            }
        }

        if !waiting.is_empty() {
            self.results.hold_with_dependents(graph, &waiting);
            graph.replace(self.context.evaluator.ask(DeferNodes(waiting)).await??);
        }
        Ok(())
    }

    /// Returns advice if the error of a resource has to stand.
    fn reason_not_to_wait(&self, address: &Address, awaited: &[Address]) -> Option<String> {
        let graph = &self.context.graph;
        if let Some(applied) = self.options.earlier.waited.get(address) {
            return Some(format!(
                "it has already waited for {}. Check the spelling. If an operator installs this \
                 kind later, apply again",
                graph.list(applied)
            ));
        }
        if awaited.is_empty() {
            return Some(format!(
                "if another resource of this plan brings what it lacks, name that in its {}",
                graph.spelling.syntax.word(Term::DependsOn)
            ));
        }
        (self.options.waiting == Waiting::NeedsSetting && !graph.has_rounds).then(|| {
            format!(
                "to let it wait until {} is applied, set {}",
                graph.list(awaited),
                graph.spelling.syntax.rounds_setting()
            )
        })
    }

    /// Returns the changes that a node or its provider depends on, without those behind another
    /// one.
    fn nearest_changes_before(&self, index: usize) -> Vec<Address> {
        let graph = &self.context.graph.graph;
        let is_needed = graph.needed([index]);
        let is_change = |it: &usize| {
            let entry = self.results.entries.get(*it);
            is_needed[*it] && entry.is_some_and(|entry| entry.action.is_change())
        };
        let changes = Vec::from_iter(self.results.entries.indexes().filter(is_change));

        let is_behind = graph.needed(changes.iter().flat_map(|it| graph.upstream(*it)).copied());
        let nearest = changes.into_iter().filter(|it| !is_behind[*it]);
        nearest.map(|it| graph.address(it).clone()).collect()
    }
}

/// Returns what a provider has said, with the first line of its detail.
fn in_one_line(error: &RunError) -> String {
    let Some(first) = error.diagnostics.first() else {
        return String::new();
    };
    match first
        .detail
        .lines()
        .map(str::trim)
        .find(|it| !it.is_empty())
    {
        Some(line) if !first.detail.starts_with("    ") => format!("{}: {line}", first.message()),
        _ => first.message().to_owned(),
    }
}
