//! Recognises the differences that come from a data source which only the other tool postpones.
//!
//! OpenTofu postpones a read if any instance of a block that it names has a change, even a delete.
//! pravo waits only for the instances that are read, so it knows values that OpenTofu does not.

use super::{EntryPair, actions};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct PostponedReads<'a> {
    /// The blocks of those data sources, as `data.TYPE.NAME`.
    blocks: BTreeSet<String>,
    /// The addresses of the existing resources that depend on none of them.
    independent: BTreeSet<&'a str>,
}

impl<'a> PostponedReads<'a> {
    /// `state` is the root module in the other plan's prior state.
    pub(super) fn find(
        ours: &BTreeMap<String, Value>,
        theirs: &BTreeMap<String, Value>,
        state: &'a Value,
    ) -> Self {
        let postponed = theirs.iter().filter(|(address, it)| {
            it["action_reason"] == "read_because_dependency_pending" && !ours.contains_key(*address)
        });
        let blocks = BTreeSet::from_iter(postponed.filter_map(|(_, it)| {
            Some(format!(
                "data.{}.{}",
                it["type"].as_str()?,
                it["name"].as_str()?
            ))
        }));

        let is_postponed = |address: &str| blocks.iter().any(|it| address.ends_with(it));
        let mut independent = BTreeSet::new();
        let mut modules = vec![state];
        while let Some(module) = modules.pop() {
            modules.extend(items(&module["child_modules"]));
            for resource in items(&module["resources"]) {
                if !items(&resource["depends_on"])
                    .filter_map(Value::as_str)
                    .any(is_postponed)
                {
                    independent.extend(resource["address"].as_str());
                }
            }
        }
        Self {
            blocks,
            independent,
        }
    }

    pub(super) fn intention(&self, pair: &EntryPair<'_>) -> Option<&'static str> {
        let (theirs, ours) = (actions(pair.theirs), actions(pair.ours));
        if self.blocks.is_empty() {
            return None;
        }
        if theirs == "read" && ours.is_empty() {
            return Some("a data source waits only for the instances that it reads");
        }

        let change = &pair.theirs["change"];
        let is_dependent = pair.theirs["address"]
            .as_str()
            .is_none_or(|it| !self.independent.contains(it));
        let does_no_more = ours == theirs || matches!(&*ours, "no-op" | "update");
        let only_knows_more = change["after_unknown"] != pair.ours["change"]["after_unknown"]
            && fills_unknowns(
                &pair.ours["change"]["after"],
                &change["after"],
                &change["after_unknown"],
            );

        (is_dependent && does_no_more && only_knows_more)
            .then_some("pravo has read a data source that the other plan postpones")
    }
}

/// Returns true if our value equals theirs wherever theirs is known.
fn fills_unknowns(ours: &Value, theirs: &Value, unknown: &Value) -> bool {
    match (ours, theirs) {
        _ if *unknown == true => true,
        (Value::Object(own), Value::Object(other)) => own
            .keys()
            .chain(other.keys())
            .all(|it| fills_unknowns(&ours[it], &theirs[it], &unknown[it])),
        (Value::Array(own), Value::Array(other)) if own.len() == other.len() => {
            (0..own.len()).all(|it| fills_unknowns(&own[it], &other[it], &unknown[it]))
        }
        _ => ours == theirs,
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
