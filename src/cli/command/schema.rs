//! `pravo schema`: searches the providers' types, or prints one.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::catalog::look_up;
use pravo_render::schema::{document, text};

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Schema) -> Result<Code, Failure> {
    let name = arguments.name.as_deref().unwrap_or_default();
    let found = look_up(&context.project, name, arguments.kind)?;
    context.report(&text(&found), &document(&found));
    Ok(Code::Done)
}
