//! Takes what a plan is asked for besides the configurations: `$from` and `-replace`.

use super::Walk;
use crate::known::Known;
use crate::run::RunError;
use crate::transaction::Move;
use pravo_plan::Reason;
use pravo_spec::{NodeDecl, SpecErrors};
use pravo_state::{Address, Mode, Record};
use pravo_store::Kept;
use std::collections::HashMap;

impl Walk<'_> {
    /// Checks all requests, then moves the records.
    pub(super) async fn take_requests(&mut self) -> Result<(), RunError> {
        let moves = self.moves(|_| true)?;
        for address in &self.options.replace {
            self.check_replacement(address, &moves)?;
        }
        self.move_records(moves).await
    }

    /// Moves the records of the nodes in one round.
    pub(super) async fn take_requests_of(&mut self, scope: &[bool]) -> Result<(), RunError> {
        self.move_records(self.moves(|place| scope[place])?).await
    }

    /// Moves records. Each move becomes a cause of its node.
    async fn move_records(&mut self, moves: Vec<(Kept<Record>, Address)>) -> Result<(), RunError> {
        if moves.is_empty() {
            return Ok(());
        }
        for (from, to) in &moves {
            self.requests
                .entry(to.clone())
                .or_default()
                .push(Reason::Moved(from.addr.clone()));
        }
        let patience = self.options.lock_timeout;
        let moved = self.transaction.send(Move { moves, patience }).await;
        moved.map_err(|_| RunError::failed("the transaction ended"))??;
        self.findings.records = Known::new(&self.world.estate, self.world.state.records().await?);
        self.findings.locks = self.world.state.locks().await?;
        Ok(())
    }

    /// The records that `$from` names, each with its new address.
    fn moves(
        &self,
        is_wanted: impl Fn(usize) -> bool,
    ) -> Result<Vec<(Kept<Record>, Address)>, SpecErrors> {
        let (estate, records) = (&self.world.estate, &self.findings.records);
        let mut claimed = HashMap::new();
        let (mut moves, mut errors) = (Vec::new(), SpecErrors::default());
        for (place, decl) in estate.nodes.iter().map(|node| &node.decl).enumerate() {
            let Some(record) = decl.extras.from.iter().find_map(|from| records.get(from)) else {
                continue;
            };
            if records.get(&decl.address).is_some()
                || self.findings.left_out.contains(&decl.address)
            {
                continue;
            }
            let from = &record.addr;
            let problem = if estate.place(from).is_some() {
                format!("{from} is still declared; remove it, or this line")
            } else if let Some(other) = claimed.insert(from, &decl.address) {
                format!("{other} comes from {from} too; one record can move to one address")
            } else if let Some(misfit) = misfit(record, decl) {
                misfit
            } else {
                moves.extend(is_wanted(place).then(|| (record.clone(), decl.address.clone())));
                continue;
            };
            let text = format!("{}.$from: {problem}", decl.address);
            errors.append(SpecErrors::at(text, decl.position.as_ref()));
        }
        errors.into_result().map(|()| moves)
    }

    fn check_replacement(
        &self,
        address: &Address,
        moves: &[(Kept<Record>, Address)],
    ) -> Result<(), RunError> {
        let estate = &self.world.estate;
        let is_recorded = self.findings.records.get(address).is_some()
            || moves.iter().any(|(_, to)| to == address);
        let problem = match estate
            .place(address)
            .map(|place| estate.nodes[place].decl.mode)
        {
            Some(Mode::Managed) if is_recorded => return Ok(()),
            Some(Mode::Managed) => "it does not exist yet, and is created without the flag",
            Some(Mode::Data) => "it is a data source; only resources are replaced",
            // It is refused as held.
            None if is_recorded && estate.open.contains(address.as_str()) => return Ok(()),
            None if is_recorded => "it is not in the specification any more",
            None => "there is no such resource; \"pravo state list\" names them",
        };
        Err(RunError::failed(format!("-replace {address}: {problem}")))
    }

    /// Fails if a resource that is to be replaced was left as it is.
    pub(super) fn refuse_held_replacements(&self) -> Result<(), RunError> {
        match self
            .options
            .replace
            .iter()
            .find(|address| self.findings.held.contains(*address))
        {
            None => Ok(()),
            Some(address) => Err(RunError::failed(format!(
                "-replace {address}: only an apply decides whether it is wanted; apply the other \
                 changes first"
            ))),
        }
    }
}

/// Why a record can't become that of a declared node.
fn misfit(record: &Record, decl: &NodeDecl) -> Option<String> {
    let (was, is) = if record.origin.kind != decl.offered.kind {
        (
            format!("a {}", record.origin.kind),
            format!("a {}", decl.offered.kind),
        )
    } else if record.origin.provider != decl.offered.source {
        (
            format!("of {}", record.origin.provider),
            format!("of {}", decl.offered.source),
        )
    } else if record.mode != decl.mode {
        (record.mode.to_string(), decl.mode.to_string())
    } else {
        return None;
    };
    Some(format!(
        "{} is {was}, not {is}; a move keeps the type",
        record.addr
    ))
}
