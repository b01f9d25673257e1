//! `pravo state replace-provider`: follows a provider to its new namespace or registry.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_actors::plugins::Source;
use pravo_state::diagnostic::few;
use pravo_state::{Address, Record};
use pravo_store::Kept;
use serde_json::json;
use std::collections::{BTreeSet, HashMap};

/// How many names a message lists.
const MAX_NAMED: usize = 10;

/// Gives all records of one provider source another one.
pub(super) fn replace(context: &Context, from: &str, to: &str) -> Result<Code, Failure> {
    let (from, to) = (
        Source::parse(from)?.to_string(),
        Source::parse(to)?.to_string(),
    );
    if from == to {
        return Err(Failure::new(format!(
            "both sources are {to}; name the old one and the new one"
        )));
    }
    let records = context.wait(context.read_state()?.records())?;
    let chosen = records.values().filter(|kept| kept.origin.provider == from);
    let chosen: Vec<Kept<Record>> = chosen.map(|kept| kept.as_ref().clone()).collect();
    if chosen.is_empty() {
        let sources = records.values().map(|kept| kept.origin.provider.as_str());
        let mut text = format!("the state has no record of the provider {from}");
        if !records.is_empty() {
            let known = Vec::from_iter(BTreeSet::from_iter(sources)).join(", ");
            text.push_str(&format!("; it has records of {known}"));
        }
        return Err(Failure::new(text));
    }
    warn_of_other_declarations(context, &chosen, &to);
    let locker = context.writing_locker()?;
    context.wait(locker.replace_provider(&chosen, &to))?;
    let names: Vec<&str> = chosen.iter().map(|kept| kept.addr.as_str()).collect();
    let lines: String = names.iter().map(|name| format!("  {name}\n")).collect();
    context.report(
        &format!("Replaced {from} with {to} in:\n{lines}"),
        &json!({"replaced": {"from": from, "to": to}, "records": names}),
    );
    Ok(Code::Done)
}

/// Warns of resources that the specification declares with yet another provider.
fn warn_of_other_declarations(context: &Context, records: &[Kept<Record>], to: &str) {
    let Ok(specification) = context.remembered() else {
        return;
    };
    let nodes = specification.nodes().iter();
    let sources: HashMap<&Address, _> = nodes
        .map(|node| (&node.address, &node.offered.source))
        .collect();
    let addresses = records.iter().map(|kept| &kept.addr);
    let others =
        addresses.filter(|address| sources.get(address).is_some_and(|source| **source != to));
    let others: Vec<&Address> = others.collect();
    if !others.is_empty() {
        context.screen.warn(&format!(
            "the specification declares {} with another provider than {to}; change its import and \
             run \"pravo init\"",
            few(others, MAX_NAMED)
        ));
    }
}
