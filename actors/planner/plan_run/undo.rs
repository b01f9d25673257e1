//! Undoes the moves and imports that no apply has confirmed.
//!
//! A record may be marked as moved or imported by a plan that was never applied. So every plan
//! first undoes that, unless its own text asks for the same.

use super::PlanRun;
use super::moves::Move;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use crate::transaction::UndoImport;
use pravo_model::{Address, Record, Term};
use pravo_plan::decide::same::is_copy;
use std::collections::HashSet;

impl PlanRun<'_> {
    /// Undoes the unconfirmed moves and imports that this plan would not make itself.
    pub(super) async fn undo_unconfirmed(&mut self) -> Result<(), RunError> {
        self.undo_imports().await?;
        // Undoing one move can free the address for another.
        loop {
            let returns = self.returns();
            if returns.is_empty() {
                return self.refuse_blocked_returns();
            }
            for (record, to) in &returns {
                let text = format!(
                    "{} takes its record back from {}: a plan moved it there, and no apply has \
                     confirmed that",
                    self.spell(to),
                    self.spell(&record.addr)
                );
                self.results.warn(to, text);
            }
            self.relocate(returns).await?;
            self.undo_imports().await?;
        }
    }

    /// Returns the address at which an apply left a record, if the record has to go back there.
    fn home_of<'r>(&self, record: &'r Record) -> Option<&'r Address> {
        let (graph, home) = (&self.context.graph, record.extras.moved_from.first()?);
        let stays = match graph.index(&record.addr) {
            Some(index) if self.answered[index] => true,
            _ if self.options.destroys() || graph.index(home).is_some() => false,
            Some(index) => graph.nodes[index].decl.extras.from.contains(home),
            // A later round or apply shows whether the text asks for this move.
            None => graph.undecided.contains(record.addr.as_str()),
        };
        (!stays).then_some(home)
    }

    fn returns(&self) -> Vec<Move> {
        let (records, mut taken) = (&self.results.records, HashSet::new());
        let mut returns = Vec::new();
        for (_, record) in records.indexed() {
            if let Some(home) = self.home_of(record)
                && records.get(home).is_none()
                && taken.insert(home)
            {
                returns.push((record.clone(), home.clone()));
            }
        }
        returns
    }

    /// Fails if an unconfirmed import has taken the address of a record that has to go back.
    fn refuse_blocked_returns(&self) -> Result<(), RunError> {
        let records = &self.results.records;
        for (_, record) in records.indexed() {
            let other = self.home_of(record).and_then(|home| records.get(home));
            let is_blocking = |it: &Record| it.extras.imported.is_some() && !is_copy(record, it);
            if let Some(other) = other.filter(|other| is_blocking(other)) {
                let (home, moved) = (&other.addr, &record.addr);
                return Err(RunError::failed(format!(
                    "{}: a plan moved its record to {}, another object was imported in its place, \
                     and no apply has confirmed either; run {} to forget the import",
                    self.spell(home),
                    self.spell(moved),
                    self.context.graph.command(&format!(
                        "state rm {}",
                        self.context.graph.spelling.argument(home)
                    ))
                )));
            }
        }
        Ok(())
    }

    /// Removes the records that a plan imported for a resource that has no `$import` in this text.
    async fn undo_imports(&mut self) -> Result<(), RunError> {
        let (graph, records) = (&self.context.graph, self.results.records.clone());
        let planned = records.indexed().filter(|(_, record)| {
            record.extras.is_planned_import && record.extras.imported.is_some()
        });
        let planned = Vec::from_iter(planned);
        if planned.is_empty() || self.options.destroys() {
            return Ok(());
        }
        let nodes = graph.nodes.iter();
        let named: HashSet<&Address> = nodes.flat_map(|node| &node.decl.extras.from).collect();
        let mut remaining = records.all();
        for (index, record) in planned {
            let is_undone = match index {
                Some(index) if self.answered[index] || graph.undecided.holds(index) => false,
                Some(index) => !graph.nodes[index].decl.imports,
                None if named.contains(&record.addr) => true,
                // A plan that writes nothing itself shows that the record is forgotten.
                None => !self.context.nodes.unwritten.carries() && !graph.undecided.keeps(record),
            };
            if !is_undone {
                continue;
            }
            if self
                .context
                .nodes
                .unwritten
                .may_write(&self.context.locker, &record.addr)
                .await
            {
                let undone = self.transaction.send(UndoImport(record.clone())).await;
                undone.map_err(|_| RunError::failed("the transaction ended"))??;
            } else {
                self.context.nodes.unwritten.undo_import(&record.addr);
            }
            let syntax = self.context.graph.conventions.syntax;
            let text = format!(
                "{}: a plan imported an object here, and no apply has confirmed that; the import \
                 is undone, because this {} has no such {}",
                self.spell(&record.addr),
                syntax.noun(),
                syntax.word(Term::Import)
            );
            self.results.warn(&record.addr, text);
            remaining.remove(&record.addr);
        }
        self.results.records = RecordIndex::new(graph, remaining);
        Ok(())
    }
}
