//! Acts on the verdicts about the ties between a plan and what it leaves out.
//!
//! A change that belongs to held work waits with it, so that rounds act as one apply. A change that
//! the held work waits for can't. The next round of the same command then makes up for the split,
//! as `earlier_rounds.rs` lets it, and the engine refuses any other use of the plan.

use super::PlanRun;
use crate::evaluator::rounds::DeferNodes;
use crate::planner::ties::{TieSearch, text};
use crate::run::RunError;
use pravo_model::Mode;
use pravo_plan::coverage::{Otherwise, Outside, Tie, Verdict};
use std::collections::{BTreeMap, BTreeSet};

impl PlanRun<'_> {
    /// Returns the ties of the changes that are planned by now.
    pub(super) async fn ties(&self) -> Result<Vec<Tie>, RunError> {
        match TieSearch::new(self.context, &self.results, &self.options) {
            Some(search) => search.ties().await,
            None => Ok(Vec::new()),
        }
    }

    /// Holds each change that has to wait for the next round and can, with all that depends on it.
    pub(super) async fn hold_what_belongs_together(&mut self) -> Result<(), RunError> {
        let graph = &self.context.graph;
        self.results.hold_undeclared(graph);
        if self.results.held.is_empty() && graph.undecided.containers.is_empty() {
            return Ok(());
        }

        let awaited = self
            .results
            .deciders
            .all()
            .chain(self.results.waiting.keys());
        let is_awaited = graph.graph.needed(awaited.filter_map(|it| graph.index(it)));
        let requested = self.replaced.iter().filter_map(|it| graph.index(it));
        let is_requested = graph.graph.needed(requested);
        self.hold_predecessors(&is_awaited).await?;

        // A held `-replace` is an error. That is needless where a later round makes up for it.
        let waits = |tie: &Tie| match (tie.verdict(), graph.index(&tie.changed)) {
            _ if tie.outside != Outside::LaterRound => false,
            (Verdict::Wait(_), None) => true,
            (Verdict::Wait(Otherwise::MakeUp), Some(it)) => !is_awaited[it] && !is_requested[it],
            (Verdict::Wait(_), Some(index)) => !is_awaited[index],
            (Verdict::Allow | Verdict::KeepOld | Verdict::Refuse, _) => false,
        };

        let mut postponed = Vec::new();
        loop {
            let ties = self.ties().await?.into_iter().rev().filter(waits);
            let waiting = BTreeMap::from_iter(ties.map(|it| (it.changed.clone(), it)));
            if waiting.is_empty() {
                break;
            }

            let mut nodes = Vec::new();
            for (address, tie) in waiting {
                if let Some(index) = graph.index(&address) {
                    let why = text::of_wait(graph, &tie);
                    self.results
                        .warn(&address, format!("{why}, so it waits too"));
                    nodes.push(index);
                } else {
                    self.results.held.insert(address);
                }
            }
            self.results.hold_with_dependents(graph, &nodes);
            postponed.extend(nodes);
        }

        if !postponed.is_empty() {
            graph.replace(self.context.evaluator.ask(DeferNodes(postponed)).await??);
        }
        Ok(())
    }

    /// Holds the removed resources that share a provider instance with a waiting one. A typo in a
    /// new object must not cost the old one. One that an awaited node makes again has to go first.
    async fn hold_predecessors(&mut self, is_awaited: &[bool]) -> Result<(), RunError> {
        let (graph, results) = (&self.context.graph, &self.results);
        let nodes = results.waiting.keys().filter_map(|it| graph.index(it));
        let keys = nodes.map(|it| &graph.nodes[it].decl.resource_type.provider_key);
        let keys = BTreeSet::from_iter(keys);
        if keys.is_empty() {
            return Ok(());
        }

        let removed = results.records.undeclared().filter(|it| {
            it.mode == Mode::Managed
                && keys.contains(&it.origin.provider_key)
                && !results.left_out.contains(&it.addr)
        });
        let removed = Vec::from_iter(removed);
        let mut held = BTreeSet::from_iter(removed.iter().map(|it| it.addr.clone()));
        if let Some(search) = TieSearch::new(self.context, results, &self.options) {
            let removed = removed.iter().map(|it| (&it.value, Outside::LaterRound));
            for tie in search.namesakes(removed).await? {
                if graph.index(&tie.changed).is_some_and(|it| is_awaited[it]) {
                    held.remove(&tie.other);
                }
            }
        }
        self.results.held.extend(held);
        Ok(())
    }

    /// Settles the ties that are left once all is planned, and nothing more can wait.
    ///
    /// # Errors
    /// Fails if the plan would harm what it leaves out.
    pub(super) async fn settle_ties(&mut self) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let mut refused = Vec::new();
        for tie in self.ties().await? {
            let ephemerals = &self.context.nodes.ephemerals;
            let can_be_made_up = tie.shared.iter().all(|it| ephemerals.will_last(it));
            match tie.verdict() {
                Verdict::Allow | Verdict::Wait(Otherwise::Allow) => {}
                Verdict::KeepOld => {
                    self.results.keeps_deposed.insert(tie.changed);
                }
                Verdict::Wait(Otherwise::MakeUp) if can_be_made_up => {
                    self.results.warn(&tie.changed, text::of_split(graph, &tie));
                    self.results.split.insert(text::of_wait(graph, &tie));
                }
                Verdict::Refuse | Verdict::Wait(Otherwise::Refuse | Otherwise::MakeUp) => {
                    refused.push(tie)
                }
            }
        }

        if let Some(branch) = &self.context.findings.branch {
            let conflicts = refused
                .iter()
                .filter(|it| it.outside == Outside::OtherBranch);
            let others = conflicts.map(|it| &it.other);
            self.refuse_conflicts(branch, others.collect())?;
        }
        text::refusal(graph, &self.results, &refused).map_or(Ok(()), Err)
    }
}
