//! `pravo why`: makes a plan and prints the reasons of each change and each skip.

use super::apply::warn;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::plan::explain;
use pravo_plan::{Action, Plan, Reason};
use pravo_state::{Address, json};
use std::collections::HashMap;

/// The explanation for one node.
struct Answer<'a> {
    address: &'a Address,
    /// The address, spelt as in the language of the root.
    shown: String,
    action: Action,
    reasons: &'a [Reason],
    /// Its direct dependents that the plan changes too.
    reaches: Vec<&'a str>,
}

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Why) -> Result<Code, Failure> {
    let mut options = arguments
        .scope
        .options(&context.project, &arguments.planning);
    options.cancel = context.cancel.clone();
    let plan = explain(&context.project, &options)?;
    warn(context, &plan);
    let all = answers(&plan);
    let chosen = choose(&all, &arguments.addresses)?.into_iter();
    context.ui.result(&if context.global.json {
        json::pretty(&chosen.map(Answer::document).collect::<Vec<_>>())
    } else {
        chosen.map(Answer::text).collect()
    });
    Ok(Code::Done)
}

/// Explains every node: declared ones in the order of the specification, then the others.
fn answers(plan: &Plan) -> Vec<Answer<'_>> {
    let changed = plan.changes.iter().map(|change| {
        let reached = change
            .dependents
            .iter()
            .filter(|node| plan.expects.contains_key(*node));
        Answer {
            address: &change.address,
            shown: plan.address_of(change),
            action: change.action,
            reasons: &change.reasons,
            reaches: reached.map(Address::as_str).collect(),
        }
    });
    let left = plan.left_alone.iter().map(|node| Answer {
        address: &node.address,
        shown: plan.spelling(&node.address, node.mode, &node.type_name),
        action: Action::NoOp,
        reasons: &node.reasons,
        reaches: Vec::new(),
    });
    let mut all: Vec<Answer<'_>> = changed.chain(left).collect();
    let places: HashMap<&Address, usize> = plan.order.iter().zip(0..).collect();
    all.sort_by_cached_key(|answer| places.get(answer.address).copied().unwrap_or(usize::MAX));
    all
}

fn choose<'a>(all: &'a [Answer<'a>], asked: &[Address]) -> Result<Vec<&'a Answer<'a>>, String> {
    if asked.is_empty() {
        return Ok(all.iter().collect());
    }
    let mut chosen = Vec::new();
    for path in asked {
        let before = chosen.len();
        chosen.extend(
            all.iter()
                .filter(|answer| answer.address.is_in(path.as_str())),
        );
        if chosen.len() == before {
            return Err(format!(
                "the plan has no resource {path}; \"pravo why\" lists all"
            ));
        }
    }
    Ok(chosen)
}

impl Answer<'_> {
    fn text(&self) -> String {
        let mut text = format!("{}: {}\n", self.shown, self.action.as_str());
        text.extend(self.reasons.iter().map(|reason| format!("  - {reason}\n")));
        if !self.reaches.is_empty() {
            text.push_str(&format!("  reaches: {}\n", self.reaches.join(", ")));
        }
        text
    }

    fn document(&self) -> serde_json::Value {
        serde_json::json!({
            "addr": self.address,
            "action": self.action.as_str(),
            "reasons": self.reasons.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "reaches": self.reaches,
        })
    }
}
