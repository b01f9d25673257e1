//! Imports one object for `pravo import`, and plans what would happen to it next.

use super::PlanRun;
use crate::estate::transients::Reader;
use crate::evaluator::state::Task;
use crate::evaluator::{Configure, EvaluateConfig, Load};
use crate::node::plan::{self, Aim, Planned};
use crate::options::{Adopted, Options};
use crate::planner::context::RunContext;
use crate::planner::{AdoptObject, Inbox, gather};
use crate::run::RunError;
use crate::transaction::Close;
use pravo_plan::Reason;
use pravo_provider::ImportKey;
use pravo_state::{Address, Data, Diagnostic, Event, Mode, Status, TransactionKind};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Imports the object of one declared resource. Everything else is left alone.
pub(in crate::planner) async fn adopt(
    context: &RunContext,
    inbox: Inbox,
    first_actor: u64,
    asked: &AdoptObject,
) -> Result<Adopted, RunError> {
    let mut run = PlanRun::new(
        context,
        (inbox, first_actor),
        TransactionKind::Import,
        Options::default(),
    )
    .await?;
    let place = match run.place_to_import(&asked.address).await {
        Ok(place) => place,
        Err(error) => {
            if context.estate.has_answers {
                run.log(Err(&error)).await;
            }
            return Err(error);
        }
    };
    let adopted = run.adopt(place, asked).await;
    let (status, summary, errors) = match &adopted {
        Ok(_) => (Status::Applied, "1 imported", Vec::new()),
        Err(error) => {
            let errors = error.diagnostics.iter().map(|d| d.summary.clone());
            (Status::Failed, "0 imported", errors.collect())
        }
    };
    let close = Close {
        status,
        summary: summary.to_owned(),
        errors,
    };
    let closed = run.transaction.send(close).await;
    closed.map_err(|_| RunError::failed("the transaction of the import ended"))??;
    adopted
}

impl PlanRun<'_> {
    /// Finds the resource. If it is in an open container or reads one, plans what decides that.
    async fn place_to_import(&mut self, address: &Address) -> Result<usize, RunError> {
        self.undo_unconfirmed().await?;
        let estate = &self.context.estate;
        let is_open = || estate.open.contains(address.as_str());
        if estate
            .place(address)
            .map_or_else(is_open, |place| estate.open.holds(place))
        {
            self.decide_nodes().await?;
        }
        let problem = match estate.place(address) {
            None if is_open() => {
                "may be declared only after an apply; apply the other changes first".to_owned()
            }
            None => format!(
                "is not declared; declare it with its type first, such as {address}: \
                 $aws.#Resource.aws_instance"
            ),
            Some(place) if estate.nodes[place].decl.mode == Mode::Data => {
                "is a data source; only resources are imported".to_owned()
            }
            Some(_) if self.findings.records.get(address).is_some() => format!(
                "is recorded already; if it is to be another object, run \"pravo state rm \
                 {address}\" first"
            ),
            Some(place) => return Ok(place),
        };
        Err(RunError::failed(format!("{address} {problem}")))
    }

    /// Evaluates what the node and its provider need for the import.
    async fn import_task(&mut self, place: usize, asked: &AdoptObject) -> Result<Task, RunError> {
        let estate = Arc::clone(&self.context.estate);
        let node = &estate.nodes[place];
        let keys = [node.decl.offered.provider_key.to_string()].into();
        self.read_provider_inputs(&keys).await;
        self.context
            .nodes
            .ephemerals
            .provide(Reader::Node(place))
            .await?;
        let config = match asked.write {
            true => Data::Null,
            false => {
                self.context
                    .evaluator
                    .ask(EvaluateConfig(asked.address.clone()))
                    .await??
            }
        };
        let key = node.decl.offered.provider_key.clone();
        Ok(Task {
            config,
            hash: None,
            causes: vec![Reason::New],
            read: None,
            import: Some(ImportKey::Id(asked.id.clone())),
            is_by_hand: true,
            write: asked.write,
            provider: self
                .context
                .evaluator
                .ask(Configure(key.to_string()))
                .await??,
        })
    }

    async fn adopt(&mut self, place: usize, asked: &AdoptObject) -> Result<Adopted, RunError> {
        if !self.context.estate.has_answers {
            self.context.evaluator.ask(Load(self.input())).await?;
        }
        let estate = Arc::clone(&self.context.estate);
        let node = &estate.nodes[place];
        let task = self.import_task(place, asked).await?;
        let work = self
            .node_input(place)
            .work(&self.context.nodes, Aim::Declared(Box::new(task)));
        let mut report = plan::run(&self.context.nodes, work).await;
        self.findings.note_read(&report);
        let written = report.written.take();
        let (gate, records) = (self.gate(BTreeSet::new()), self.findings.records.clone());
        if let Some(record) = records.at(place) {
            self.findings.warnings.remove(&asked.address);
            self.warn_of_twins(&gate, record);
            for text in self.findings.warnings.values().flatten() {
                let (addr, diagnostic) = (None, Diagnostic::warning(text));
                self.context
                    .progress
                    .emit(Event::Diagnosed { addr, diagnostic });
            }
            if let Ok(Planned::Entry(entry)) = &report.result {
                match self.guard_replacement(&gate, record, entry).await {
                    Ok(is_left) => self.spared(record).object = is_left,
                    Err(error) => report.result = Err(error),
                }
            }
        }
        let next = match report.result {
            Err(error) if !report.imported => return Err(error),
            Err(error) => Err(error),
            Ok(Planned::Same { .. }) => Ok(None),
            Ok(Planned::Entry(entry)) => {
                let (change, _) = gather::declared_change(&estate, &self.findings, place, *entry);
                let mut changes = [change];
                gather::mark(self.context, &self.findings.records, &mut changes).await?;
                let [change] = changes;
                Ok(Some(Box::new(change)))
            }
        };
        Ok(Adopted {
            next,
            written: written.map(|config| (Arc::clone(&node.typed.block), config)),
            txn: self.txn.clone(),
        })
    }
}
