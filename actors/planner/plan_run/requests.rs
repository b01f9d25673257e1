//! Handles `$from` and `-replace`.

use super::PlanRun;
use super::moves::Move;
use crate::run::RunError;
use pravo_model::{Address, Mode};

impl PlanRun<'_> {
    /// Checks all requests, then moves the records.
    pub(super) async fn take_requests(&mut self) -> Result<(), RunError> {
        let moves = self.moves(|_| true)?;
        self.check_occupied(&moves)?;
        for address in &self.replaced {
            self.check_replacement(address, &moves)?;
        }
        self.move_records(moves).await
    }

    /// Moves the records of the nodes in one round.
    pub(super) async fn take_requests_of(&mut self, scope: &[bool]) -> Result<(), RunError> {
        self.move_records(self.moves(|index| scope[index])?).await
    }

    fn check_replacement(&self, address: &Address, moves: &[Move]) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let is_recorded = self.results.records.get(address).is_some()
            || moves.iter().any(|(_, to)| to == address);
        let problem = match graph
            .index(address)
            .map(|index| graph.nodes[index].decl.mode)
        {
            // A resource without a record is created, or is imported and then replaced.
            Some(Mode::Managed) => return Ok(()),
            Some(Mode::Data) => "it is a data source; only resources are replaced",
            // It is refused as held.
            None if is_recorded && graph.undecided.contains(address.as_str()) => return Ok(()),
            None if is_recorded => &format!(
                "it is not in the {} any more",
                graph.conventions.syntax.noun()
            ),
            None if self.is_group(address) => {
                "it names a module or a block with keys; give one -replace for each instance"
            }
            None => &format!(
                "there is no such resource; {} names them",
                graph.command("state list")
            ),
        };
        Err(RunError::failed(format!(
            "-replace {}: {problem}",
            self.spell(address)
        )))
    }

    fn is_group(&self, name: &Address) -> bool {
        let graph = &self.context.graph;
        let mut addresses = graph.nodes.iter().map(|node| &node.decl.address);
        addresses.any(|it| it.is_in(name.as_str()))
    }

    /// Fails if a resource that is to be replaced was left as it is.
    pub(super) fn refuse_held_replacements(&self) -> Result<(), RunError> {
        match self
            .replaced
            .iter()
            .find(|address| self.results.held.contains(*address))
        {
            None => Ok(()),
            Some(address) => Err(RunError::failed(format!(
                "-replace {}: only an apply decides whether it is wanted; apply the other changes \
                 first",
                self.spell(address)
            ))),
        }
    }
}
