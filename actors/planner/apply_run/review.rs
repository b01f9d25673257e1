//! Asks for a second opinion after an apply, and checks the conditions once more.

use super::{ApplyRun, NodeTask, add_error};
use crate::evaluator::Restore;
use crate::evaluator::rounds::{AskSecondOpinion, CheckConditions};
use crate::evaluator::state::{PublishedValue, ResultsToVerify, VerifyMismatch};
use crate::graph::undecided::Deciders;
use crate::node::recheck::look_up_again;
use crate::recorded_outputs::recorded_outputs;
use crate::run::{Applied, ErrorKind, RunError};
use futures_util::{StreamExt, stream};
use pravo_model::{Address, Data, Diagnostic, Event, Mode, Spelling};
use pravo_plan::Action;
use pravo_plan::coverage::{Coverage, Outside};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

impl ApplyRun<'_> {
    /// Checks the conditions of a root again, now that all values are known.
    pub(super) async fn check_conditions(&self) -> Result<(), RunError> {
        let Some(nodes) = self.nodes_with_conditions(self.unapplied()) else {
            return Ok(());
        };
        self.read_checks_again(&nodes).await?;

        for diagnostic in self.context.evaluator.ask(CheckConditions(nodes)).await?? {
            self.context.progress.emit(Event::Diagnosed {
                addr: None,
                diagnostic,
            });
        }
        Ok(())
    }

    /// Reads the data sources of `check` blocks among some nodes, if the apply has changed an
    /// object. Only their checks see the answers, so these are not recorded.
    async fn read_checks_again(&self, nodes: &[usize]) -> Result<(), RunError> {
        let context = self.context;
        if self.losses == 0 && !self.tasks.iter().any(NodeTask::has_made_object) {
            return Ok(());
        }

        let read = async |index: usize| {
            let answer = look_up_again(&context.nodes, index).await;
            let answer = answer.unwrap_or_else(|error| {
                let address = context.graph.graph.address(index);
                context.progress.warn_of_failed_check(address, &error);
                None
            });
            let answer = Arc::new(answer.unwrap_or(Data::Unknown));
            (index, PublishedValue::of(answer, false))
        };

        let is_in_check = |index: &usize| context.graph.nodes[*index].decl.extras.may_fail;
        let due = nodes.iter().copied().filter(is_in_check);
        let reads = stream::iter(due).map(&read).buffered(context.parallelism);
        context.evaluator.ask(Restore(reads.collect().await)).await
    }

    /// Returns the nodes whose conditions concern this apply. The others wait for an `unapplied`
    /// change, or belong to another text.
    pub(super) fn nodes_with_conditions<'b>(
        &'b self,
        unapplied: impl Iterator<Item = &'b Address>,
    ) -> Option<Vec<usize>> {
        let postponed = &self.plan.postponed;
        let is_left_out = |node: &Address| postponed.left_out.binary_search(node).is_ok();
        let unrelated = self
            .applied_by_others
            .iter()
            .filter(|(_, is_used)| !**is_used);

        let behind = unapplied
            .chain(&postponed.held)
            .chain(unrelated.map(|it| it.0));
        self.context.graph.checked_nodes(behind, is_left_out)
    }

    /// Compares the state after a successful apply with a plain evaluation. A difference is an
    /// error. The nodes that only this apply has brought are added to what is `left`.
    pub(super) async fn review(&self, applied: &mut Applied, left: &mut Coverage) {
        let warnings = self.findings(applied, left).await.unwrap_or_else(|error| {
            let text = format!("the result of this apply could not be checked: {error}");
            vec![Diagnostic::warning(text)]
        });
        for diagnostic in warnings {
            let addr = None;
            self.context
                .progress
                .emit(Event::Diagnosed { addr, diagnostic });
        }
    }

    async fn findings(
        &self,
        applied: &mut Applied,
        left: &mut Coverage,
    ) -> Result<Vec<Diagnostic>, RunError> {
        let graph = &self.context.graph;
        let reached = self.reached_nodes();
        let to_verify = self.results_to_verify(applied, &reached)?;
        let mut opinion = self
            .context
            .evaluator
            .ask(AskSecondOpinion(to_verify))
            .await??;
        // Other applies may have run since a saved plan was made.
        let is_of_others = |(address, _): &mut (Address, VerifyMismatch)| {
            let is_unreached = graph.index(address).is_some_and(|index| !reached[index]);
            self.is_saved && is_unreached || self.applied_by_others.contains_key(address)
        };
        let objected = opinion.objections.extract_if(.., is_of_others);
        let mut outdated = Vec::from_iter(objected.map(|(address, _)| address));
        outdated.extend(self.removed_by_others.iter().cloned());
        let mut warnings = Vec::new();
        if !outdated.is_empty() {
            let names = graph.list(&outdated);
            warnings.push(Diagnostic::warning(format!(
                "changed by another apply since this plan was made, and now different from this \
                 {}: {names}; run {}",
                graph.conventions.syntax.noun(),
                graph.command("plan")
            )));
        }
        if !opinion.objections.is_empty() {
            let mut diagnostic = Diagnostic::error(format!(
                "the second opinion disagrees with the result of this apply; run {} to see the \
                 work that is left",
                graph.command("plan")
            ));
            let lines = Vec::from_iter(
                opinion
                    .objections
                    .iter()
                    .map(|it| line(it, &graph.spelling)),
            );
            diagnostic.detail = self.context.evaluator.mask(&lines.join("\n")).await;
            add_error(applied, RunError::of(ErrorKind::Failed, diagnostic));
        }

        // A container is of no concern if it is left out, or if a node that decides it is.
        let is_covered = |node: &Address| left.get(node).is_none_or(Outside::is_put_off);
        let mut covered = Deciders::default();
        covered.add(
            graph
                .undecided
                .containers
                .iter()
                .filter(|it| it.waits_for.iter().chain(&it.path).all(is_covered)),
        );
        let new = opinion.in_open_containers.iter();
        let new = new.filter(|it| covered.around(it.as_str()).next().is_some());
        left.leave_out(new, Outside::LaterRound);
        Ok(warnings)
    }

    /// Returns, for each node, if it is a concern of this apply. Since a saved plan was made,
    /// others may have refreshed a resource that it leaves as it is, so its reach ends there.
    fn reached_nodes(&self) -> Vec<bool> {
        let graph = &self.context.graph;
        let own = self.tasks.iter().filter_map(|it| graph.index(&it.address));
        if !self.is_saved {
            return graph.graph.reachable(own);
        }

        let changes = self
            .plan
            .changes
            .iter()
            .filter(|it| it.action != Action::NoOp);
        let changed = changes.filter_map(|it| graph.index(&it.address));
        let readers = changed.flat_map(|it| graph.graph.downstream(it)).copied();

        let mut reached = vec![false; graph.nodes.len()];
        own.chain(readers).for_each(|index| reached[index] = true);
        reached
    }

    /// Returns what this apply claims about the state, for the second opinion to check.
    fn results_to_verify(
        &self,
        applied: &Applied,
        reached: &[bool],
    ) -> Result<ResultsToVerify, RunError> {
        let checked = self.checked_nodes();
        let written: HashMap<&Address, &String> = self
            .tasks
            .iter()
            .filter_map(|task| Some((&task.address, task.report.as_ref()?.config_hash.as_ref()?)))
            .collect();
        let claim = |index: usize| {
            let hash = written.get(self.context.graph.graph.address(index));
            (index, hash.map(|hash| (*hash).clone()))
        };

        // In a folder, the record of a data source may be that of another job.
        let graph = &self.context.graph;
        let is_shared = |index: usize| {
            graph.conventions.carries_writes
                && graph.nodes[index].decl.mode == Mode::Data
                && !written.contains_key(graph.graph.address(index))
        };
        let indexes = (0..checked.len()).filter(|it| checked[*it] && !is_shared(*it));
        Ok(ResultsToVerify {
            absent: Vec::new(),
            hashes: indexes.map(claim).collect(),
            outputs: self.checked_outputs(applied, reached)?,
            has_all_nodes: self.unfinished().next().is_none(),
        })
    }

    /// Returns, for each node, if it should be up to date after the apply.
    fn checked_nodes(&self) -> Vec<bool> {
        let graph = &self.context.graph;
        let waiting = self.unfinished().chain(&self.plan.postponed.held);
        let later = graph
            .graph
            .reachable(waiting.filter_map(|node| graph.index(node)));
        let is_checked = |index: usize| !later[index] && !graph.undecided.holds(index);
        (0..later.len()).map(is_checked).collect()
    }

    /// Returns the recorded outputs that should be up to date, sorted by address.
    fn checked_outputs(
        &self,
        applied: &Applied,
        reached: &[bool],
    ) -> Result<Vec<(Address, Data)>, RunError> {
        let graph = &self.context.graph;
        let mut recorded = recorded_outputs(Some(&applied.outputs))?;
        let mut outputs = Vec::new();

        // Beside other branches, an output may have parts that this text does not give it.
        if self.plan.seen.scope.spares_branches() || self.unfinished().next().is_some() {
            return Ok(outputs);
        }
        let held = BTreeSet::from_iter(&self.plan.postponed.held);
        for output in graph
            .outputs
            .iter()
            .filter(|output| !held.contains(&output.address))
        {
            let name = output.address.as_str();
            let mut read = output.dependencies.iter().filter_map(|a| graph.index(a));
            // An overlapping apply may have written an output that this one does not reach.
            let is_ours = self.plan.outputs.changed.contains_key(name)
                || !self.is_saved && read.any(|index| reached[index]);
            if is_ours
                && !graph.undecided.outputs.contains(name)
                && let Some(value) = recorded.remove(name)
            {
                outputs.push((output.address.clone(), value.value));
            }
        }
        outputs.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(outputs)
    }
}

fn line((address, refusal): &(Address, VerifyMismatch), spelling: &Spelling) -> String {
    let text = match refusal {
        VerifyMismatch::Declared
        | VerifyMismatch::MayBeDeclared
        | VerifyMismatch::Unproven
        | VerifyMismatch::Missed => "is declared, but was not planned",
        VerifyMismatch::NotDeclared => "is recorded, but no longer declared",
        VerifyMismatch::Differs => &format!(
            "is recorded with another value than the {} gives it",
            spelling.syntax.noun()
        ),
    };
    format!("  {} {text}", spelling.of(address))
}
