//! `pravo validate`: evaluation and discovery, without the state. In CUE, only `-providers` starts
//! plugins.

use crate::args::Validate;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::ValidateOptions;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &Validate) -> Result<Code, Failure> {
    let mut options = ValidateOptions::default();
    options.ask_providers = arguments.providers || context.global.is_terraform;
    let validation = context.project.validate_with_report(&options)?;
    context.reporter.validation(&validation);
    Ok(Code::Done)
}
