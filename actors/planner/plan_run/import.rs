//! Imports one object for `pravo import`, and plans what would happen to it next.

use super::PlanRun;
use crate::evaluator::state::VisitTask;
use crate::evaluator::{Configure, EvaluateConfig, Load};
use crate::graph::ephemerals::EphemeralReader;
use crate::node::plan::{self, PlanGoal, PlannedNode};
use crate::options::{Imported, Options};
use crate::planner::context::RunContext;
use crate::planner::{ImportObject, Inbox, gather};
use crate::run::RunError;
use crate::transaction::Close;
use pravo_model::{Address, Data, Diagnostic, Event, Mode, Status, TransactionKind};
use pravo_plan::Reason;
use pravo_provider::ImportKey;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Imports the object of one declared resource. Everything else is left alone.
pub(in crate::planner) async fn import(
    context: &RunContext,
    inbox: Inbox,
    first_actor: u64,
    asked: &ImportObject,
) -> Result<Imported, RunError> {
    let mut run = PlanRun::new(
        context,
        inbox,
        first_actor,
        TransactionKind::Import,
        Options::default(),
    )
    .await?;

    let index = match run.index_to_import(&asked.address).await {
        Ok(index) => index,
        Err(error) => {
            if context.graph.has_answers {
                run.log(Err(&error)).await;
            }
            return Err(error);
        }
    };

    // Finding the resource may have planned others. Only the import itself is to last.
    let carried = context.nodes.unwritten.take_carried();
    let undone = context.locker.undo_unconfirmed(&carried).await;
    undone.map_err(|refusal| RunError::rejected("import", &refusal, &context.graph.spelling))?;

    let imported = run.import(index, asked).await;
    let (status, summary, errors) = match &imported {
        Ok(_) => (Status::Applied, "1 imported", Vec::new()),
        Err(error) => {
            let errors = error.diagnostics.iter().map(|d| d.summary.clone());
            (Status::Failed, "0 imported", errors.collect())
        }
    };

    let close = Close {
        unwritten_outputs: Default::default(),
        status,
        summary: summary.to_owned(),
        errors,
    };
    let closed = run.transaction.send(close).await;
    closed.map_err(|_| RunError::failed("the transaction of the import ended"))??;
    imported
}

impl PlanRun<'_> {
    /// Finds the resource. If it is in an open container or reads one, plans what decides that.
    async fn index_to_import(&mut self, address: &Address) -> Result<usize, RunError> {
        self.undo_unconfirmed().await?;
        let graph = &self.context.graph;
        let is_open = || graph.undecided.contains(address.as_str());
        if graph
            .index(address)
            .map_or_else(is_open, |index| graph.undecided.holds(index))
        {
            self.decide_nodes().await?;
        }

        let problem = match graph.index(address) {
            None if is_open() => {
                "may be declared only after an apply; apply the other changes first".to_owned()
            }
            None => format!(
                "is not declared; declare it {}",
                graph.conventions.syntax.declaration(address)
            ),
            Some(index) if graph.nodes[index].decl.mode == Mode::Data => {
                "is a data source; only resources are imported".to_owned()
            }
            Some(_) if self.results.records.get(address).is_some() => format!(
                "is recorded already; if it is to be another object, run {} first",
                graph.command(&format!("state rm {}", graph.spelling.argument(address)))
            ),
            Some(index) => return Ok(index),
        };
        Err(RunError::failed(format!(
            "{} {problem}",
            graph.spell(address)
        )))
    }

    /// Evaluates what the node and its provider need for the import.
    async fn import_task(
        &mut self,
        index: usize,
        asked: &ImportObject,
    ) -> Result<VisitTask, RunError> {
        let graph = Arc::clone(&self.context.graph);
        let node = &graph.nodes[index];
        let keys = [node.decl.resource_type.provider_key.to_string()].into();
        self.read_provider_inputs(&keys).await;
        self.context
            .nodes
            .ephemerals
            .provide(EphemeralReader::Node(index))
            .await?;

        let config = if asked.write {
            Data::Null
        } else {
            self.context
                .evaluator
                .ask(EvaluateConfig(asked.address.clone()))
                .await??
        };
        let key = node.decl.resource_type.provider_key.clone();
        Ok(VisitTask {
            config,
            hash: None,
            causes: vec![Reason::New],
            read: None,
            import: Some(ImportKey::Id(asked.id.clone())),
            plans_first: false,
            files: None,
            shares_answer: false,
            may_keep_answer: false,
            is_by_hand: true,
            write: asked.write,
            provider: self
                .context
                .evaluator
                .ask(Configure(key.to_string()))
                .await??,
        })
    }

    async fn import(&mut self, index: usize, asked: &ImportObject) -> Result<Imported, RunError> {
        if !self.context.graph.has_answers {
            self.context
                .evaluator
                .ask(Load(self.evaluator_input()))
                .await?;
        }

        let graph = Arc::clone(&self.context.graph);
        let node = &graph.nodes[index];
        let task = self.import_task(index, asked).await?;
        let work = self
            .node_input(index)
            .work(&self.context.nodes, PlanGoal::Declared(Box::new(task)));
        let mut report = plan::run(&self.context.nodes, work).await;
        self.results.note_read(&report);
        let written = report.written.take();

        // The import is recorded by now. What follows only tells the user what the next plan will
        // do.
        let (gate, records) = (self.gate(BTreeSet::new()), self.results.records.clone());
        if let Some(record) = records.at(index) {
            self.results.warnings.remove(&asked.address);
            self.warn_of_twins(&gate, record);
            for text in self.results.warnings.values().flatten() {
                let (addr, diagnostic) = (None, Diagnostic::warning(text));
                self.context
                    .progress
                    .emit(Event::Diagnosed { addr, diagnostic });
            }
            if let Ok(PlannedNode::Entry(entry)) = &report.result {
                match self.guard_replacement(&gate, record, entry).await {
                    Ok(is_left) => self.spared(record).object = is_left,
                    Err(error) => report.result = Err(error),
                }
            }
        }

        let next = match report.result {
            Err(error) if !report.imported => return Err(error),
            Err(error) => Err(error),
            Ok(PlannedNode::Same { .. }) => Ok(None),
            Ok(PlannedNode::Entry(entry)) => {
                let dependents = &mut gather::Dependents::new(&graph);
                let (change, _) =
                    gather::declared_change(&graph, &self.results, dependents, index, *entry);
                let mut changes = [change];
                gather::mark(self.context, &self.results.records, &mut changes).await?;
                let [change] = changes;
                Ok(Some(Box::new(change)))
            }
        };

        Ok(Imported {
            next,
            written: written.map(|config| (Arc::clone(&node.typed.block), config)),
            txn: self.txn.clone(),
        })
    }
}
