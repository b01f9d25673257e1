//! Passes the replacements and deposed objects of a plan through the [`DestroyGate`].

use super::{LAST, PlanRun};
use crate::node::instance::{instance_of_deposed, missing};
use crate::node::plan::Entry;
use crate::planner::gate::{DestroyGate, advice};
use crate::planner::results::ForgottenObjects;
use crate::run::{ErrorKind, RunError};
use pravo_model::syntax::Problem;
use pravo_model::{Address, Deposed, Diagnostic, Record};
use pravo_plan::decide::destroy::{DestroyDecision, DestroyRefusal};
use pravo_plan::{Action, Change, Path, Reason};
use std::collections::BTreeSet;

impl PlanRun<'_> {
    /// Returns the gate of a plan that removes these records.
    pub(super) fn gate(&self, going: BTreeSet<Address>) -> DestroyGate {
        let records = self.results.records.clone();
        DestroyGate::new(&self.context.graph, records, self.options.destroys(), going)
    }

    /// Marks the deletes that only the removal of a protection allows, so that a policy sees that.
    pub(super) fn mark_lifted_protections(&self, changes: &mut [Change]) {
        for change in changes.iter_mut().filter(|it| it.action == Action::Delete) {
            let record = self.results.records.get(&change.address);
            if record.is_some_and(|it| it.recorded_lifecycle().prevent_destroy) {
                change.extras.lifts_protection = true;
            }
        }
    }

    /// Notes which old objects are spared, and which must not be destroyed.
    pub(super) async fn guard_old_objects(&mut self, gate: &DestroyGate) {
        let records = self.results.records.clone();
        for index in Vec::from_iter(self.results.entries.indexes()) {
            let (Some(record), Some(entry)) = (records.at(index), self.results.entries.get(index))
            else {
                continue;
            };
            match self.guard_replacement(gate, record, entry).await {
                Ok(false) => {}
                Ok(true) => self.spared(record).object = true,
                Err(error) => self.errors.push((index, error)),
            }
            self.guard_deposed(gate, record).await;
            self.warn_of_twins(gate, record);
        }

        // A resource that is removed takes its deposed objects with it, and they need the same
        // check.
        let is_deleted = |entry: &Entry| entry.action == Action::Delete || entry.gone;
        let deleted = self.results.gone.iter();
        let deleted = deleted.filter(|(_, entry)| is_deleted(entry));
        for record in Vec::from_iter(deleted.filter_map(|(address, _)| records.get(address))) {
            self.guard_deposed(gate, record).await;
        }
    }

    /// Returns true if an entry replaces an object that is left where it is.
    pub(super) async fn guard_replacement(
        &self,
        gate: &DestroyGate,
        record: &Record,
        entry: &Entry,
    ) -> Result<bool, RunError> {
        if entry.action != Action::Replace {
            return Ok(false);
        }
        match gate.replacement(record) {
            DestroyDecision::Destroy => Ok(false),
            DestroyDecision::Leave(_) => Ok(true),
            DestroyDecision::Refuse(why) => {
                Err(self.refuse_replacement(&record.addr, entry, &why).await)
            }
        }
    }

    async fn guard_deposed(&mut self, gate: &DestroyGate, record: &Record) {
        let address = &record.addr;
        for old in &record.extras.deposed {
            match gate.deposed(record, old) {
                DestroyDecision::Destroy => self.check_instance_of_deposed(record, old).await,
                DestroyDecision::Leave(why) => {
                    self.spared(record).deposed.push(old.key.clone());
                    let why = self.context.graph.refusal_text(address, &why);
                    let text = format!(
                        "{}: a deposed object is forgotten, because {why}",
                        self.spell(address)
                    );
                    self.results.warn(address, text);
                }
                DestroyDecision::Refuse(why) => {
                    let reason = self.context.graph.refusal_text(address, &why);
                    let mut error = Diagnostic::error(format!(
                        "{}: a deposed object would be destroyed, but {reason}",
                        self.spell(address)
                    ));
                    error.add_help(advice(&self.context.graph, address, &why));
                    self.errors
                        .push((LAST, RunError::of(ErrorKind::Failed, error)));
                }
            }
        }
    }

    /// Fails the plan if the apply would find no instance to destroy a deposed object with.
    async fn check_instance_of_deposed(&mut self, record: &Record, old: &Deposed) {
        let key = &old.provider_key;

        // The record's own instance is known to exist, since the plan has just used it.
        if old.provider_config.is_none() && (key.is_empty() || *key == record.origin.provider_key) {
            return;
        }
        if let Err(error) = instance_of_deposed(&self.context.nodes, record, old).await {
            let (source, addresses) = (&record.origin.provider, [record.addr.clone()]);
            let absent = || missing(&self.context.graph, key, source, &addresses);
            self.errors.push((LAST, error.unwrap_or_else(absent)));
        }
    }

    /// Passes the protection of a forgotten record on to the record that keeps its object.
    ///
    /// Suppose a protected database is imported under a new name, and its old record is forgotten.
    /// Without this, the next edit could destroy the database.
    pub(super) fn pass_on_protection(
        &mut self,
        gate: &DestroyGate,
        record: &Record,
        why: &DestroyRefusal,
    ) -> Result<(), RunError> {
        let (graph, records) = (&self.context.graph, self.results.records.clone());
        let recorded_lifecycle = graph.recorded_lifecycle(graph.index(&record.addr), record);

        let DestroyRefusal::AlsoHeld(successor) = why else {
            return Ok(());
        };
        let Some(stored) = records
            .get(successor)
            .filter(|_| recorded_lifecycle.prevent_destroy)
        else {
            return Ok(());
        };

        let index = graph.index(successor);
        if stored.prevent_destroy || self.options.destroys() && index.is_none() {
            return Ok(());
        }

        // If this plan does not write the other record, the protection would be lost with this one.
        let is_planned = |at: &usize| !self.is_left_out(*at) && !graph.undecided.holds(*at);
        let Some(index) = index
            .filter(is_planned)
            .filter(|_| !self.options.destroys())
        else {
            return Err(gate.refusal(record, &DestroyRefusal::Protected));
        };

        let mut protected = stored.value.clone();
        protected.prevent_destroy = true;
        let now = graph.recorded_lifecycle(Some(index), &protected);
        // The successor's source may remove the protection, which policies have to see.
        let was = if now.prevent_destroy {
            stored.recorded_lifecycle()
        } else {
            protected.recorded_lifecycle()
        };

        let reason = Reason::LifecycleChanged(was, now);
        match self.results.entries.remove(index) {
            Some(mut entry) => {
                let is_lifecycle = |it: &Reason| matches!(it, Reason::LifecycleChanged(..));
                entry.reasons.retain(|other| !is_lifecycle(other));
                entry.reasons.push(reason);
                entry.reasons.sort();
                self.results.entries.insert(index, entry);
            }
            None => self.results.rewrite(graph, index, vec![reason])?,
        }

        let successors = &mut self.results.protection_successors;
        successors.push((record.addr.clone(), successor.clone()));
        Ok(())
    }

    pub(super) fn spared(&mut self, record: &Record) -> &mut ForgottenObjects {
        self.results.spared.entry(record.addr.clone()).or_default()
    }

    /// Warns of what the heading of a forgotten record does not say.
    pub(super) fn warn_of_forgotten(&mut self, record: &Record, why: &DestroyRefusal) {
        let address = &record.addr;
        if matches!(why, DestroyRefusal::AlsoHeld(_)) {
            let why = self.context.graph.refusal_text(address, why);
            let text = format!(
                "{} is forgotten and not destroyed, because {why}",
                self.spell(address)
            );
            self.results.warn(address, text);
        }
        if let Some(commit) = self.context.graph.forgotten_by(record) {
            let text = format!(
                "{} is forgotten, as the skipped commit {commit} says",
                self.spell(address)
            );
            self.results.warn(address, text);
        }
        if !record.extras.deposed.is_empty() {
            let text = format!(
                "{}: its deposed objects are forgotten with it",
                self.spell(address)
            );
            self.results.warn(address, text);
        }
    }

    /// Warns of an imported object that another record holds, unless the plan removes that one.
    pub(super) fn warn_of_twins(&mut self, gate: &DestroyGate, record: &Record) {
        if record.extras.imported.is_none() {
            return;
        }
        let twins = gate.twins(record).map(|twin| &twin.addr);
        for twin in Vec::from_iter(twins.filter(|at| !self.results.gone.contains_key(*at))) {
            let (one, other) = (twin.min(&record.addr), twin.max(&record.addr));
            let text = format!(
                "{} and {} are the same object, so a change of one changes the other; remove one \
                 of them from the {}",
                self.spell(one),
                self.spell(other),
                self.context.graph.conventions.syntax.noun()
            );
            self.results.warn(&record.addr, text);
        }
    }

    /// Reports a refused replacement, with its cause and that cause's source position.
    async fn refuse_replacement(
        &self,
        address: &Address,
        entry: &Entry,
        why: &DestroyRefusal,
    ) -> RunError {
        let forcing = &entry.extras.requires_replace;
        let paths: Vec<String> = forcing.iter().map(Path::to_string).collect();
        let because = match entry.reasons.iter().find(|r| r.forces_replacement()) {
            _ if !paths.is_empty() => format!("{} cannot change in place", paths.join(", ")),
            Some(Reason::Triggered(values)) => format!("{} changed", values.join(", ")),
            Some(_) => "-replace names it".to_owned(),
            None => "the last apply did not finish it".to_owned(),
        };

        let reason = self.context.graph.refusal_text(address, why);
        let mut error = Diagnostic::error(format!(
            "{}: would be replaced, as {because}, but {reason}",
            self.spell(address)
        ));

        let mut lines = Vec::new();
        for path in forcing {
            let position = self
                .context
                .evaluator
                .position_of(address, path.clone())
                .await;
            lines.extend(position.map(|at| format!("    {at}")));
        }
        lines.dedup();

        let graph = &self.context.graph;
        let help = match why {
            DestroyRefusal::Protected => graph
                .syntax_at(address)
                .advice(Problem::ProtectedReplacement, &graph.spelling.command_hints),
            _ => advice(graph, address, why),
        };
        lines.push(format!("  {help}"));
        error.detail = lines.join("\n");
        RunError::of(ErrorKind::Failed, error)
    }
}
