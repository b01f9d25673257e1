//! `pravo schema`: searches the providers' types, or prints one.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Schema) -> Result<Code, Failure> {
    let name = arguments.name.as_deref().unwrap_or_default();
    let found = context.project.schema(name, arguments.kind)?;
    context.report(&found.to_text(), &found.to_json());
    Ok(Code::Done)
}
