//! `pravo state rm`, `mv` and `recover`: changes of the state by hand.

use super::{address, no_record};
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::outside;
use crate::screen;
use pravo_state::diagnostic::{few, shell_word};
use pravo_state::{Address, Mode, Record};
use pravo_store::recovery::{PutBack, Recovery};
use pravo_store::{Kept, State};
use serde_json::json;
use std::collections::{BTreeSet, HashMap};
use std::path::Path;

/// How many addresses a message names.
const MAX_NAMED: usize = 10;

/// Removes records; their objects stay.
pub(super) fn remove(
    context: &Context,
    addresses: &[String],
    auto_approve: bool,
) -> Result<Code, Failure> {
    let wanted: Result<BTreeSet<Address>, Failure> =
        addresses.iter().map(|text| address(text)).collect();
    let wanted = wanted?;
    if !auto_approve && (context.global.json || !outside::stdin_is_terminal()) {
        let why = if context.global.json {
            "the answer is to be JSON"
        } else {
            "stdin is not a terminal"
        };
        return Err(Failure::new(format!(
            "state rm asks for a confirmation and {why}; use -auto-approve"
        )));
    }
    let state = context.read_state()?;
    let mut records = Vec::with_capacity(wanted.len());
    for address in &wanted {
        records.push(record(context, &state, address)?);
    }
    let lines = records
        .iter()
        .map(|r| format!("  {} ({})\n", r.addr, r.origin.kind));
    let question = format!(
        "pravo will forget these, and leave their objects as they are:\n\n{}\nWhat the \
         specification still declares is created anew by the next apply. Type \"yes\" to go on: ",
        lines.collect::<String>()
    );
    if !auto_approve {
        context.screen.result(&question);
    }
    if !auto_approve && screen::line().as_deref() != Some("yes") {
        context.screen.result("Cancelled; nothing was changed.\n");
        return Ok(Code::Error);
    }
    let locker = context.writing_locker()?;
    context.wait(locker.remove_records(&records))?;
    let lines = wanted.iter().map(|address| format!("Removed {address}\n"));
    let names: Vec<&str> = wanted.iter().map(Address::as_str).collect();
    context.report(&lines.collect::<String>(), &json!({"removed": names}));
    Ok(Code::Done)
}

/// The record at an address, or a stand-in for a damaged one. Where there are only some below it,
/// the failure names them.
fn record(context: &Context, state: &State, address: &Address) -> Result<Kept<Record>, Failure> {
    let read = async {
        match state.record(address).await {
            Err(error) if error.is_damage() => state.damaged_record(address).await,
            found => found,
        }
    };
    if let Some(found) = context.wait(read)? {
        return Ok(found);
    }
    let steps = address.steps();
    let records = context.wait(state.records())?;
    let mut below = records
        .keys()
        .filter(|other| other.steps().starts_with(&steps))
        .peekable();
    if below.peek().is_none() {
        return Err(no_record(address));
    }
    Err(Failure::new(format!(
        "{address} has no record of its own; these lie below it: {}; name each",
        few(below, MAX_NAMED)
    )))
}

/// Moves a record, or all records below a path, to another address.
pub(super) fn relocate(context: &Context, from: &str, to: &str) -> Result<Code, Failure> {
    let (from, to) = (address(from)?, address(to)?);
    let state = context.read_state()?;
    let records = context.wait(state.records())?;
    let (old, new) = (from.steps(), to.steps());
    let mut moves: Vec<(Kept<Record>, Address)> = Vec::new();
    for kept in records.values() {
        if let Some(below) = kept.addr.steps().strip_prefix(&old[..]) {
            let steps = [&new[..], below].concat();
            moves.push((kept.as_ref().clone(), Address::from_steps(&steps)));
        }
    }
    if moves.is_empty() {
        return Err(no_record(&from));
    }
    if let Some((_, taken)) = moves.iter().find(|(_, to)| records.contains_key(to)) {
        return Err(Failure::new(format!(
            "the state has a record of {taken} already; choose another address, or forget that \
             record first with \"pravo state rm {}\"",
            shell_word(taken.as_str())
        )));
    }
    check_declared(context, &moves)?;
    let locker = context.writing_locker()?;
    context.wait(locker.move_records(&moves))?;
    let mut document = json!({"moved": {"from": from.as_str(), "to": to.as_str()}});
    let moved = moves
        .iter()
        .map(|(kept, to)| (kept.addr.as_str(), to.as_str()));
    document["records"] = moved
        .clone()
        .map(|(from, to)| json!({"from": from, "to": to}))
        .collect();
    let lines: String = moved
        .map(|(from, to)| format!("Moved {from} to {to}\n"))
        .collect();
    context.report(&lines, &document);
    Ok(Code::Done)
}

/// The specification has to declare the same types at the new addresses, as far as it can be read:
/// else the next plan destroys the objects.
fn check_declared(context: &Context, moves: &[(Kept<Record>, Address)]) -> Result<(), Failure> {
    let addresses = moves.iter().map(|(_, to)| to);
    let Ok(specification) = context.remembered() else {
        context.screen.warn(&format!(
            "the specification has errors, so nobody knows whether it declares {}",
            few(addresses, MAX_NAMED)
        ));
        return Ok(());
    };
    let word = |mode| match mode {
        Mode::Managed => "resource",
        Mode::Data => "data source",
    };
    let nodes = specification.nodes().iter();
    let nodes: HashMap<&Address, _> = nodes.map(|node| (&node.address, node)).collect();
    for (record, to) in moves {
        if let Some(node) = nodes.get(to)
            && (node.mode, &node.offered.kind) != (record.mode, &record.origin.kind)
        {
            let (wanted, found) = (word(node.mode), word(record.mode));
            return Err(Failure::new(format!(
                "{to} is a {wanted} of type {} in the specification, and {} is a {found} of type {}",
                node.offered.kind, record.addr, record.origin.kind
            )));
        }
    }
    let missing: Vec<&Address> = addresses.filter(|to| !nodes.contains_key(to)).collect();
    if !missing.is_empty() {
        let them = if missing.len() == 1 { "it" } else { "them" };
        context.screen.warn(&format!(
            "the specification does not declare {}: declare {them} there before the next apply, \
             which destroys {them} otherwise",
            few(missing, MAX_NAMED)
        ));
    }
    Ok(())
}

/// Puts back what a failing state did not take.
pub(super) fn recover(context: &Context, file: &Path) -> Result<Code, Failure> {
    let shown = file.display();
    let bytes = std::fs::read(file).map_err(|error| format!("cannot read {shown}: {error}"))?;
    let recovery = context
        .unsealed(bytes)
        .and_then(|bytes| Recovery::parse(&bytes))
        .map_err(|problem| format!("{shown} {problem}"))?;
    let locker = context.writing_locker()?;
    if locker.state().lineage() != Some(recovery.lineage.as_str()) {
        return Err(Failure::new(format!(
            "{shown} was written for another state (lineage {}); run the command in the root whose \
             apply wrote it",
            recovery.lineage
        )));
    }
    let results = context.wait(locker.recover(&recovery))?;
    let mut left = 0;
    let mut lines = String::new();
    for (address, result) in &results {
        let became = match result {
            PutBack::Done => "put back".to_owned(),
            PutBack::Already => "was there already".to_owned(),
            PutBack::Moved { found } => {
                left += 1;
                let revision = found.count;
                format!("left alone: the state was written since (it holds revision {revision})")
            }
        };
        lines.push_str(&format!("{address}: {became}\n"));
    }
    if left > 0 {
        let mut failure = Failure::new(format!(
            "{left} of {} records did not fit any more; compare them with \"pravo state show\"",
            results.len()
        ));
        failure.errors[0].detail = lines.lines().map(|line| format!("  {line}\n")).collect();
        return Err(failure);
    }
    lines.push_str(&format!(
        "{shown} is not needed any more; remove it, since it holds attributes.\n"
    ));
    let names: Vec<&str> = results.iter().map(|(addr, _)| addr.as_str()).collect();
    context.report(&lines, &json!({"recovered": names}));
    Ok(Code::Done)
}
