//! Makes the plan of `-refresh-only`: all is read, the outputs follow, and no object changes.

use super::PlanRun;
use super::moves::Move;
use crate::evaluator::Load;
use crate::planner::gather;
use crate::run::RunError;
use crate::secrets::recorded_paths;
use pravo_model::{Mode, Record};
use pravo_plan::{Action, Change, ChangeExtras, Plan, ReplaceOrder};
use std::sync::Arc;

impl PlanRun<'_> {
    pub(super) async fn plan_refresh_only(&mut self) -> Result<Plan, RunError> {
        self.select()?;
        let load = Load(self.evaluator_input());
        self.context.evaluator.ask(load).await?;
        let pending_moves = self.pending_moves();

        let records = self.results.records.clone();
        let mut selected = Vec::from_iter(records.sorted());
        selected.retain(|it| it.mode == Mode::Managed && !self.results.left_out.contains(&it.addr));
        self.read_all(selected.into_iter()).await?;

        self.leave_resources_as_recorded();
        let all = vec![true; self.context.graph.nodes.len()];
        self.propagate(&all).await?;
        self.fail_on_node_errors()?;

        let mut drift = self.unaccepted_drift()?;
        gather::mark(self.context, &self.results.records, &mut drift).await?;

        let mut warnings = self.context.graph.warnings.clone();
        warnings.extend(pending_moves);
        warnings.extend(drift.iter().map(|it| {
            if it.gone {
                format!(
                    "{} was deleted outside pravo; the apply forgets it",
                    self.spell(&it.address)
                )
            } else {
                format!("{} has changed outside pravo", self.spell(&it.address))
            }
        }));

        let deciding_values = self.deciding_values();
        let work = self.gather_work(drift, warnings).await?;
        let mut plan = work.into_plan(
            self.context,
            &self.results,
            &self.options,
            deciding_values,
            self.other_jobs().seen_alone(),
            0,
        );
        self.add_digests(&mut plan).await?;
        Ok(plan)
    }

    /// Returns a warning for each move, since only an ordinary apply records it. A wrong move is
    /// left for that apply to report.
    fn pending_moves(&self) -> Vec<String> {
        let apply = self.context.graph.command("apply");
        let warning = |(from, to): Move| {
            format!(
                "-refresh-only does not move {} to {}, nor update what reads it; keep the move \
                 until you have run {apply}",
                self.spell(&from.addr),
                self.spell(&to)
            )
        };
        let moves = self.moves(|_| true).unwrap_or_default();
        moves.into_iter().map(warning).collect()
    }

    /// Returns an entry for each resource whose drift no earlier `-refresh-only` has accepted.
    fn unaccepted_drift(&self) -> Result<Vec<Change>, RunError> {
        let mut entries = Vec::new();
        for record in self.results.records.sorted() {
            let Some((_, found)) = self.results.reads.get(&record.addr) else {
                continue;
            };
            let is_new = found.is_drift() || record.gone || !record.extras.drifted_in.is_empty();
            if is_new && record.mode == Mode::Managed {
                entries.extend(self.drift_entry(record)?);
            }
        }
        Ok(entries)
    }

    /// Returns an entry that has the object of a record, if its type is known.
    pub(super) fn drift_entry(&self, record: &Record) -> Result<Option<Change>, RunError> {
        let graph = &self.context.graph;
        let Some(typed) = graph.type_of(record) else {
            return Ok(None);
        };
        let object = typed.object(record).map_err(|error| {
            RunError::failed(format!(
                "the record of {}: {error}",
                self.spell(&record.addr)
            ))
        })?;

        Ok(Some(Change {
            address: record.addr.clone(),
            mode: record.mode,
            type_name: record.origin.type_name.clone(),
            action: Action::NoOp,
            provider: record.origin.provider_key.clone(),
            reasons: Vec::new(),
            before: Some(Arc::new(object)),
            after: None,
            schema: Arc::clone(&typed.block),
            read: None,
            refreshed: true,
            drifted: true,
            gone: record.gone,
            removed: graph.index(&record.addr).is_none(),
            dependencies: Arc::clone(&record.dependencies),
            dependents: Arc::default(),
            order: ReplaceOrder::default(),
            extras: ChangeExtras {
                sensitive_before: recorded_paths(record),
                ..ChangeExtras::default()
            }
            .into(),
        }))
    }

    /// Leaves only the data sources in the plan. Whatever reads a resource without an object stays
    /// as it is, too.
    fn leave_resources_as_recorded(&mut self) {
        let graph = &self.context.graph;
        let results = &mut self.results;
        let is_managed = |index: &usize| graph.nodes[*index].decl.mode == Mode::Managed;
        let has_object = |index: &usize| results.records.at(*index).is_some_and(|it| !it.gone);

        let resources = (0..graph.nodes.len()).filter(is_managed);
        let is_unknown = graph
            .graph
            .reachable(resources.filter(|it| !has_object(it)));
        for (index, node) in graph.nodes.iter().enumerate() {
            let address = &node.decl.address;
            if is_unknown[index] && !(is_managed(&index) && has_object(&index)) {
                results.left_out.insert(address.clone());
            } else if is_managed(&index) && results.left_out.insert(address.clone()) {
                results.as_recorded.insert(address.clone());
            }
        }
    }
}
