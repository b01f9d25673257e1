//! The commands, one file each.

mod adopt;
mod all;
mod apply;
mod backup;
mod compare;
mod console;
pub(crate) mod cue;
mod describe;
mod drift;
mod eval;
pub(crate) mod fmt;
mod import;
mod init;
mod job;
mod keys;
mod mcp;
mod output;
mod plan;
pub(crate) mod plugin;
mod schema;
pub(crate) mod shell;
mod show;
mod state;
mod stored;
mod taint;
mod test;
mod unlock;
mod validate;
pub(crate) mod version;
mod view;
mod why;
mod workspace;

use crate::args::{Command, Metadata, Plugin, Policy, Providers};
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::Applied;

/// Runs a command that needs a root.
///
/// # Errors
/// Fails if the command can't begin. Any later failure is printed here.
pub(crate) fn run(context: &Context, command: Command) -> Result<Code, Failure> {
    if !matches!(
        command,
        Command::Show(_) | Command::Cue(_) | Command::Plugin(_)
    ) {
        warn_of_names(context);
    }
    if let Some(path) = &context.global.folder.backup {
        backup::write(context, path)?;
    }

    Ok(dispatch(context, command).unwrap_or_else(|failure| report_failure(context, failure, None)))
}

/// Prints the failure that ends a command, with the counts of an apply that has begun.
fn report_failure(context: &Context, failure: Failure, applied: Option<&Applied>) -> Code {
    let failure = unlock::with_id(context, failure);
    match applied {
        Some(applied) => context.reporter.apply_failed(applied, &failure),
        None => context.reporter.failure(&failure),
    }
}

fn dispatch(context: &Context, command: Command) -> Result<Code, Failure> {
    match command {
        Command::Init(arguments) if arguments.roots.all => all::init(context, &arguments),
        Command::Plan(arguments) if arguments.roots.all => all::plan(context, &arguments),
        Command::Why(arguments) if arguments.roots.all => all::why(context, &arguments),
        Command::Apply(arguments) if arguments.roots.all => all::apply(context, &arguments),
        Command::Destroy(arguments) if arguments.roots.all => all::destroy(context, &arguments),
        Command::Drift(arguments) if arguments.roots.all => drift::run_in_all(context, &arguments),

        Command::Init(arguments) => init::run(context, &arguments),
        Command::Adopt(arguments) => adopt::run(context, arguments),
        Command::Validate(arguments) => validate::run(context, &arguments),
        Command::Test(arguments) => test::run(context, &arguments),
        Command::Schema(arguments) => schema::run(context, &arguments),
        Command::Mcp(arguments) => mcp::run(context, &arguments),
        Command::Console => console::run(context),
        Command::Eval(arguments) => eval::run(context, &arguments),
        Command::Plan(arguments) => match arguments.stored {
            Some(command) => stored::run(context, command),
            None => plan::run(context, &arguments),
        },
        Command::Policy(Policy::List) => state::policies::list(context),
        Command::Id(command) => keys::id(context, command),
        Command::Protect(command) => keys::protect(context, &command),
        Command::Why(arguments) => why::run(context, &arguments),
        Command::Show(arguments) => show::run(context, &arguments),
        Command::View(arguments) => view::run(context, &arguments),
        Command::Apply(arguments) => apply::run(context, &arguments),
        Command::Destroy(arguments) => apply::destroy(context, &arguments),
        Command::Drift(arguments) => drift::run(context, &arguments),
        Command::Import(arguments) => import::run(context, &arguments),
        Command::Refresh(arguments) => apply::refresh(context, arguments),
        Command::Taint { address } => taint::taint(context, &address),
        Command::Untaint { address } => taint::untaint(context, &address),
        Command::ForceUnlock { id, force } => unlock::run(context, &id, force),
        Command::Get { update } => init::get(context, update),
        Command::Providers { command: None } => describe::providers(context),
        Command::Providers {
            command: Some(Providers::Schema),
        } => describe::schemas(context),
        Command::Providers {
            command: Some(Providers::Lock(arguments)),
        } => init::lock(context, arguments),
        Command::Metadata(Metadata::Functions) => describe::functions(context),
        Command::Graph => describe::graph(context),
        Command::Output(arguments) => output::run(context, &arguments),
        Command::State(command) => state::run(context, command),
        Command::Workspace(command) => workspace::run(context, command),
        Command::Version
        | Command::Completions { .. }
        | Command::Manual { .. }
        | Command::Fmt(_)
        | Command::Cue(_)
        | Command::Plugin(Plugin::Serve { .. }) => {
            Err(Failure::new("this command runs in no root"))
        }
    }
}

/// Warns of files in the root that look like CUE but are not loaded.
fn warn_of_names(context: &Context) {
    // A directory that cannot be read is an error of whatever loads it.
    for name in context.project.misnamed_files().unwrap_or_default() {
        context.warn(&pravo_render::text::misnamed_warning(&name));
    }
}
