//! Writes the outputs that the plan changes, and no others, so that overlapping applies do not
//! overwrite each other's outputs.

use super::ApplyRun;
use super::updates::has_other_apply;
use crate::evaluator::{EvaluateOutputs, FindRewritten};
use crate::planner::gather::recorded_outputs;
use crate::run::RunError;
use pravo_model::{Address, Diagnostic, Event, Mode, Output, OutputEdits, Outputs, json};
use pravo_plan::OutputValue;
use pravo_spec::OutputDecl;
use std::collections::{BTreeSet, HashSet};

impl ApplyRun<'_> {
    /// Records the outputs that the plan changes. One whose inputs are not all applied keeps its
    /// value.
    pub(super) async fn outputs(&self) -> Result<Outputs, RunError> {
        let changes = if self.plan.is_destroy() {
            self.destroyed()
        } else {
            self.changed().await?
        };
        let outputs = self.context.locker.state().merge_outputs(&changes).await?;

        // Of two applies that change inputs of one output, at least the later one sees the other.
        self.warn_if_outdated(&changes).await?;
        Ok(outputs)
    }

    /// Warns of the written outputs that also read a resource which another apply has changed since
    /// this one read it.
    async fn warn_if_outdated(&self, written: &OutputEdits) -> Result<(), RunError> {
        let (graph, state) = (&self.context.graph, self.context.locker.state());
        let own = HashSet::<&Address>::from_iter(self.tasks.iter().map(|it| &it.address));
        let other_inputs = |output: &OutputDecl| {
            let inputs = output.dependencies.iter().filter(|it| !own.contains(it));
            let indexes = inputs.filter_map(|it| graph.index(it));
            Vec::from_iter(indexes.filter(|it| graph.nodes[*it].decl.mode == Mode::Managed))
        };
        let outputs = graph.outputs.iter();
        let outputs = outputs.filter(|it| written.set.contains_key(it.address.as_str()));
        let outputs = Vec::from_iter(outputs.map(|it| (it.address.as_str(), other_inputs(it))));

        let inputs = BTreeSet::from_iter(outputs.iter().flat_map(|(_, inputs)| inputs).copied());
        let Some(start) = self
            .plan
            .seen
            .log_start
            .as_ref()
            .filter(|_| !inputs.is_empty())
        else {
            return Ok(());
        };
        if !has_other_apply(state, start, Some(&self.txn)).await {
            return Ok(());
        }

        let question = FindRewritten(Vec::from_iter(inputs), state.records().await?);
        let rewritten = self.context.evaluator.ask(question).await?;
        for (name, mut inputs) in outputs {
            inputs.retain(|it| rewritten.binary_search(it).is_ok());
            if inputs.is_empty() {
                continue;
            }
            let text = format!(
                "the output {} may be out of date, because another apply has meanwhile changed \
                 {}; the next apply of a checkout with both changes corrects it",
                graph.spelling.syntax.output_name(name),
                graph.list(inputs.iter().map(|it| graph.graph.address(*it))),
            );
            self.context.progress.emit(Event::Diagnosed {
                addr: None,
                diagnostic: Diagnostic::warning(text),
            });
        }
        Ok(())
    }

    /// Returns the outputs that a destroy removes: all of them if everything is gone, and else
    /// those that read a destroyed resource.
    fn destroyed(&self) -> OutputEdits {
        let all_gone = self.unfinished().next().is_none();
        let tasks = self.tasks.iter();
        let gone: HashSet<&Address> = tasks
            .filter(|task| task.report.as_ref().is_some_and(|report| report.destroyed))
            .map(|task| &task.address)
            .collect();
        let outputs = self.context.graph.outputs.iter();
        let readers: HashSet<&str> = outputs
            .filter(|output| output.dependencies.iter().any(|a| gone.contains(a)))
            .map(|output| output.address.as_str())
            .collect();
        let names = self.plan.outputs.changed.keys();
        OutputEdits {
            removed: names
                .filter(|name| all_gone || readers.contains(name.as_str()))
                .cloned()
                .collect(),
            ..OutputEdits::default()
        }
    }

    async fn changed(&self) -> Result<OutputEdits, RunError> {
        let mut changes = OutputEdits::default();
        if self.plan.outputs.to_write().next().is_none() {
            return Ok(changes);
        }
        let held = self.held(&self.overtaken().await?);
        let recorded = self.context.locker.state().outputs().await?;
        let recorded = recorded_outputs(recorded.as_ref())?;
        self.context.nodes.ephemerals.provide_for_outputs().await?;
        let asked = self.context.evaluator.ask(EvaluateOutputs(recorded)).await;
        let mut values = asked.map_err(|_| RunError::failed("the evaluator ended"))?;
        for name in self
            .plan
            .outputs
            .to_write()
            .filter(|name| !held.contains(*name))
        {
            match values.remove(name) {
                None if self.later.is_empty() => changes.removed.push(name.clone()),
                None => {}
                Some(Ok(value)) if value.value.is_wholly_known() => {
                    changes.set.insert(name.clone(), recordable(name, &value)?);
                }
                // It is still unknown although all its inputs are applied, so it keeps its old
                // value.
                Some(Ok(_)) => {}
                Some(Err(errors)) => return Err(errors.into()),
            }
        }
        Ok(changes)
    }

    /// Returns the outputs that read something this apply did not finish, or an `overtaken` node.
    fn held(&self, overtaken: &[Address]) -> HashSet<String> {
        let graph = &self.context.graph;
        let indexes = self
            .unapplied()
            .chain(overtaken)
            .filter_map(|address| graph.index(address));
        let reached = graph.graph.reachable(indexes);
        let is_open = |address: &Address| graph.index(address).is_some_and(|index| reached[index]);
        let outputs = graph.outputs.iter();
        let held = outputs.filter(|output| output.dependencies.iter().any(is_open));
        let held = held.map(|output| output.address.to_string());
        held.chain(graph.undecided.outputs.iter().cloned())
            .collect()
    }
}

fn recordable(name: &str, value: &OutputValue) -> Result<Output, RunError> {
    let broken = |problem: String| RunError::failed(format!("the output {name}: {problem}"));
    let plain = json::to_plain(&value.value).map_err(|e| broken(e.to_string()))?;
    let output = Output::new(plain, value.sensitive).map_err(broken)?;
    Ok(output.with_type(value.kind.clone()))
}
