//! `pravo eval`: the value of the specification, with what the state records filled in.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::EvalOptions;
use pravo_render::text::pretty_json;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Eval) -> Result<Code, Failure> {
    let mut options = EvalOptions::default();
    options.all = arguments.all;
    options.json = context.global.json;

    let texts = context.project.eval(&arguments.expressions, &options)?;
    context.ui.result(&if options.json && texts.len() > 1 {
        one_document(&texts)?
    } else {
        texts.concat()
    });
    Ok(Code::Done)
}

/// Several JSON texts as one list.
fn one_document(texts: &[String]) -> Result<String, Failure> {
    let values: Result<Vec<serde_json::Value>, _> = texts
        .iter()
        .map(|text| serde_json::from_str(text))
        .collect();
    let values = values.map_err(|error| format!("the values are no JSON: {error}"))?;
    Ok(pretty_json(&values))
}
