//! Writes the outputs that the plan changes, and no others, so that overlapping applies do not
//! overwrite each other's outputs.

use super::ApplyRun;
use crate::evaluator::{EvaluateOutputs, FindRewritten, ShowAsRecorded};
use crate::node::upgrade::upgrade_records;
use crate::planner::changed_objects::{ChangedObjects, must_exist};
use crate::recorded_outputs::{recorded_output, recorded_outputs};
use crate::run::RunError;
use pravo_model::applied_plan::AppliedPart;
use pravo_model::{Address, Diagnostic, Event, Mode, Output, Outputs, json};
use pravo_plan::OutputValue;
use pravo_plan::outputs::parts::{self, OutputPart, WrittenPart};
use pravo_spec::OutputDecl;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// The outputs that an apply writes. Those that it removes have no value.
type NewValues = BTreeMap<String, Option<OutputValue>>;

impl ApplyRun<'_> {
    /// Records the outputs that the plan changes, as far as this apply has come.
    pub(super) async fn outputs(&self) -> Result<Outputs, RunError> {
        let changes = if self.plan.is_destroy() {
            self.destroyed()
        } else {
            self.changed().await?
        };
        let state = self.context.locker.state();
        let (outputs, overtaken) = state
            .update_outputs(|it| self.write_into(it, &changes))
            .await?;

        // A later plan would take whatever such a part has for the work of this one.
        let mut unwritten = self.plan.outputs.edited_parts();
        unwritten.retain(|it| overtaken.contains(it) || !changes.contains_key(&it.name));
        self.unwritten_outputs
            .replace(unwritten.iter().map(OutputPart::id).collect());

        let overtaken = BTreeSet::from_iter(overtaken.iter().map(|it| it.name.as_str()));
        let shared = self.plan.outputs.parts.keys();
        let shared =
            shared.filter(|it| changes.contains_key(*it) && !overtaken.contains(it.as_str()));
        let digest =
            |name: &String| Some((name.clone(), AppliedPart::digest_of(outputs.0.get(name)?)));
        self.shared_outputs
            .replace(shared.filter_map(digest).collect());

        for name in &overtaken {
            let name = self.context.graph.spelling.syntax.output_name(name);
            self.warn(format!(
                "the output {name} is left to the next apply of main, because another apply has \
                 changed the same value since this plan was made"
            ));
        }

        // Of two applies that change inputs of one output, at least the later one sees the other.
        let is_whole = |name: &str| {
            let parts = self.plan.outputs.parts.get(name);
            parts.is_none_or(|parts| parts.iter().any(|it| it.keys.is_empty()))
        };
        let written = changes
            .iter()
            .filter(|(_, value)| value.is_some())
            .map(|(it, _)| it.as_str());
        let written = written.filter(|it| is_whole(it) && !overtaken.contains(*it));
        self.warn_if_outdated(written.collect()).await?;
        Ok(outputs)
    }

    /// Gives the current outputs their new values. Returns the parts that another apply has changed
    /// since this one planned to write them beside other branches. They stay as they are.
    fn write_into(
        &self,
        outputs: &mut Outputs,
        new: &NewValues,
    ) -> Result<BTreeSet<OutputPart>, RunError> {
        let mut overtaken = BTreeSet::new();
        for (name, new) in new {
            let mut value = new.clone();
            let planned = &self.plan.outputs;
            if let Some((parts, change)) = planned.parts.get(name).zip(planned.changed.get(name)) {
                let current = outputs
                    .0
                    .get(name)
                    .map(|it| recorded_output(name, it))
                    .transpose()?;
                let is_hidden = |output: &OutputValue| output.sensitive;
                let is_hidden_since = current.as_ref().is_some_and(is_hidden) && !change.sensitive;

                // An earlier part writes a value that is neither the old nor the final one.
                let recorded = outputs.0.get(name);
                let is_own = recorded.is_some_and(|it| self.earlier_parts.has_written(name, it));

                let is_free = |part: &&WrittenPart| {
                    let at = |value| parts::value_at(value, &part.keys);
                    let found = at(current.as_ref().map(|it| &it.value));
                    let is_expected = found == at(change.before.as_ref())
                        || found == at(new.as_ref().map(|it| &it.value))
                        || is_own;
                    is_expected && !(is_hidden_since && part.keys.is_empty())
                };
                let (free, taken): (Vec<_>, Vec<_>) = parts.iter().partition(is_free);
                overtaken.extend(taken.iter().map(|it| OutputPart::new(name, &it.keys)));
                value = parts::merged(current.as_ref(), new.as_ref(), free);
            }

            match value {
                Some(value) => outputs.0.insert(name.clone(), recordable(name, &value)?),
                None => outputs.0.remove(name),
            };
        }
        Ok(overtaken)
    }

    /// Returns true if all is known that the plan writes of an output.
    fn is_known(&self, name: &str, output: &OutputValue) -> bool {
        match self.plan.outputs.parts.get(name) {
            Some(parts) => parts
                .iter()
                .all(|it| parts::is_known_at(&output.value, &it.keys)),
            None => output.value.is_wholly_known(),
        }
    }

    fn warn(&self, text: String) {
        self.context.progress.emit(Event::Diagnosed {
            addr: None,
            diagnostic: Diagnostic::warning(text),
        });
    }

    /// Warns of the written outputs that also read a resource which another apply has changed since
    /// this one read it.
    async fn warn_if_outdated(&self, written: BTreeSet<&str>) -> Result<(), RunError> {
        let (graph, state) = (&self.context.graph, self.context.locker.state());
        let own = HashSet::<&Address>::from_iter(self.tasks.iter().map(|it| &it.address));
        let other_inputs = |output: &OutputDecl| {
            let inputs = output.dependencies.iter().filter(|it| !own.contains(it));
            let indexes = inputs.filter_map(|it| graph.index(it));
            Vec::from_iter(indexes.filter(|it| graph.nodes[*it].decl.mode == Mode::Managed))
        };
        let outputs = graph.outputs.iter();
        let outputs = outputs.filter(|it| written.contains(it.address.as_str()));
        let outputs = Vec::from_iter(outputs.map(|it| (it.address.as_str(), other_inputs(it))));

        let inputs = BTreeSet::from_iter(outputs.iter().flat_map(|(_, inputs)| inputs).copied());
        if inputs.is_empty() || !self.may_have_other_apply().await {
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
            self.warn(text);
        }
        Ok(())
    }

    /// Returns the outputs that a destroy removes: all of them if everything is gone, and else
    /// those that read a destroyed resource.
    fn destroyed(&self) -> NewValues {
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
        let removed = names.filter(|name| all_gone || readers.contains(name.as_str()));
        removed.map(|name| (name.clone(), None)).collect()
    }

    async fn changed(&self) -> Result<NewValues, RunError> {
        let mut changes = NewValues::new();
        if self.plan.outputs.to_write().next().is_none() {
            return Ok(changes);
        }
        let readiness = self.readiness().await?;
        let recorded = self.context.locker.state().outputs().await?;
        let recorded = recorded_outputs(recorded.as_ref())?;
        self.upgrade_inputs_of_outputs().await?;
        self.context.nodes.ephemerals.provide_for_outputs().await?;
        let asked = self.context.evaluator.ask(EvaluateOutputs(recorded)).await;
        let mut values = asked.map_err(|_| RunError::failed("the evaluator ended"))?;
        for name in self.plan.outputs.to_write() {
            let readiness = readiness.get(name.as_str()).copied();
            match (values.remove(name), readiness) {
                (_, Some(Readiness::Waits)) => {}
                (None, _) if self.later.is_empty() => {
                    changes.insert(name.clone(), None);
                }
                (Some(Ok(value)), _) if self.is_known(name, &value) => {
                    changes.insert(name.clone(), Some(value));
                }
                (Some(Err(errors)), None | Some(Readiness::Final)) => return Err(errors.into()),
                // It keeps its old value.
                _ => {}
            }
        }
        Ok(changes)
    }

    /// Upgrades the records that the outputs read, unless this apply has covered every node.
    async fn upgrade_inputs_of_outputs(&self) -> Result<(), RunError> {
        if self.plan.seen.scope.is_whole()
            && self.later.is_empty()
            && self.unfinished().next().is_none()
        {
            return Ok(());
        }

        let written = HashSet::<_>::from_iter(self.plan.outputs.to_write().map(String::as_str));
        let outputs = self.context.graph.outputs.iter();
        let outputs = outputs.filter(|it| written.contains(it.address.as_str()));
        let applied = HashSet::<_>::from_iter(
            self.tasks
                .iter()
                .filter(|it| it.is_done())
                .map(|it| &it.address),
        );
        let read = outputs
            .flat_map(|it| &it.dependencies)
            .filter(|it| !applied.contains(it));
        upgrade_records(&self.context.nodes, read.cloned().collect()).await
    }

    /// Says for each declared output if this apply writes it. Afterwards the evaluator shows each
    /// node that was not applied as it is recorded.
    async fn readiness(&self) -> Result<HashMap<&str, Readiness>, RunError> {
        let graph = &self.context.graph;
        let failed = self
            .tasks
            .iter()
            .filter(|it| !it.is_done() && !it.has_values);
        let unapplied = failed.clone().map(|it| &it.address).chain(&self.later);
        let unapplied = Vec::from_iter(unapplied.filter_map(|it| graph.index(it)));
        let is_behind = graph.graph.reachable(unapplied.iter().copied());

        let overtaken = self.overtaken().await?;
        let mut has_no_value = graph
            .graph
            .reachable(overtaken.iter().filter_map(|it| graph.index(it)));
        if !unapplied.is_empty() {
            let lost = failed.filter(|it| it.lost_at.is_some());
            let lost = lost.filter_map(|it| graph.index(&it.address)).collect();
            let question = ShowAsRecorded { unapplied, lost };
            for index in self.context.evaluator.ask(question).await? {
                has_no_value[index] |= must_exist(graph, index);
            }
        }

        let changed = self.tasks.iter().filter(|it| it.has_changed_object());
        let changed = changed.map(|it| (&it.address, !it.is_updated_in_place()));
        let changed = ChangedObjects::new(self.context, changed);

        let mut all = HashMap::new();
        for output in &graph.outputs {
            let name = output.address.as_str();
            let reads = |mask: &[bool]| {
                let mut inputs = output.dependencies.iter().filter_map(|it| graph.index(it));
                inputs.any(|index| mask[index])
            };

            let readiness = if reads(&has_no_value) || graph.undecided.outputs.contains(name) {
                Readiness::Waits
            } else if self.later.is_empty() && !reads(&is_behind) {
                Readiness::Final
            } else if changed.outdate(output, |it| is_behind[it]).await? {
                Readiness::ForNow
            } else {
                Readiness::Waits
            };
            all.insert(name, readiness);
        }
        Ok(all)
    }
}

/// Says if an apply writes an output that its plan changes.
#[derive(Clone, Copy)]
enum Readiness {
    /// All that it reads is applied.
    Final,
    /// It reads an object that has changed, so it is written if the other records allow that.
    ForNow,
    /// It keeps its value.
    Waits,
}

fn recordable(name: &str, value: &OutputValue) -> Result<Output, RunError> {
    let broken = |problem: String| RunError::failed(format!("the output {name}: {problem}"));
    let plain = json::to_plain(&value.value).map_err(|e| broken(e.to_string()))?;
    let output = Output::new(plain, value.sensitive).map_err(broken)?;
    Ok(output.with_type(value.kind.clone()))
}
