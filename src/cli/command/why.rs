//! `pravo why`: makes a plan and prints the reasons of each change and each skip.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::{Address, Explanation};
use std::collections::HashMap;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Why) -> Result<Code, Failure> {
    let mut options = arguments
        .scope
        .options(&context.project, &arguments.planning);
    options.cancel = context.cancel.clone();

    let all = context.project.why(&options)?;
    let chosen = choose(&all, &arguments.addresses)?;
    let spellings = all
        .iter()
        .map(|it| (&it.address, it.spelling.as_str()))
        .collect();

    let lines = String::from_iter(chosen.iter().map(|it| text(it, &spellings)));
    context.report(&lines, &chosen.into_iter().map(document).collect());
    Ok(Code::Done)
}

fn choose<'a>(all: &'a [Explanation], asked: &[Address]) -> Result<Vec<&'a Explanation>, String> {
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

fn text(answer: &Explanation, spellings: &HashMap<&Address, &str>) -> String {
    let mut text = format!("{}: {}\n", answer.spelling, answer.action.as_str());
    for reason in &answer.reasons {
        text += &format!("  - {reason}\n");
    }
    if !answer.reaches.is_empty() {
        let reached = Vec::from_iter(
            answer
                .reaches
                .iter()
                .map(|it| spellings.get(it).copied().unwrap_or(it.as_str())),
        );
        text += &format!("  reaches: {}\n", reached.join(", "));
    }
    text
}

fn document(answer: &Explanation) -> serde_json::Value {
    serde_json::json!({
        "addr": answer.address,
        "action": answer.action.as_str(),
        "reasons": answer.reasons,
        "reaches": answer.reaches,
    })
}
