//! `pravo state`: looks at records, edges, transactions and locks, and changes them by hand.

mod check;
mod copy;
mod edit;
mod graph;
mod list;
mod lock;
mod log;
pub(super) mod policies;
mod provider;
pub(super) mod show;
mod tfstate;
mod verify;

use crate::args::{GraphFormat, State};
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::Address;
use pravo_engine::state::Listing;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: State) -> Result<Code, Failure> {
    match command {
        State::List {
            prefixes,
            kind,
            mode,
        } => list::run(
            context,
            &list::Filter {
                prefixes,
                kind,
                mode,
            },
        ),
        State::Show { address } => show::run(context, &address),
        State::Graph {
            format: Some(_), ..
        } if context.global.json => Err(Failure::new(
            "-format and --json ask for different output; leave one out",
        )),
        State::Graph {
            address,
            format,
            dot,
        } => graph::graph(
            context,
            address.as_deref(),
            format.or(dot.then_some(GraphFormat::Dot)),
        ),
        State::Dependents { address } => graph::dependents(context, &address),
        State::Query { expression } => {
            let state = context.project.state()?;
            context
                .ui
                .result(&state.query(&expression, context.global.json)?);
            Ok(Code::Done)
        }
        State::Log { address, limit } => log::run(context, address.as_deref(), limit),
        State::Rm {
            addresses,
            auto_approve,
        } => edit::remove(context, &addresses, auto_approve),
        State::Mv { from, to } => edit::relocate(context, &from, &to),
        State::ReplaceProvider { from, to, .. } => provider::replace(context, &from, &to),
        State::Recover { file } => edit::recover(context, &file),
        State::ExportTfstate { file } => tfstate::export(context, &file),
        State::ImportTfstate { map: Some(_), .. } if context.global.is_terraform => Err(
            Failure::new("-map is for CUE; in a Terraform folder, write moved blocks"),
        ),
        State::ImportTfstate {
            file,
            prefer,
            dry_run,
            ..
        } if context.global.is_terraform || prefer.is_some() => {
            tfstate::take_over(context, file.as_deref(), prefer.as_deref(), dry_run)
        }
        State::ImportTfstate {
            file, map, dry_run, ..
        } => {
            let file =
                file.ok_or_else(|| Failure::new("\"pravo state import-tfstate\" needs <FILE>"))?;
            tfstate::run(context, &file, map.as_deref(), dry_run)
        }
        State::Pull { dir: None, .. } => tfstate::pull(context),
        State::Push { dir, force } if context.global.is_terraform && !dir.is_dir() => {
            tfstate::push(context, &dir, force)
        }
        State::Pull {
            dir: Some(dir),
            force,
        } => copy::print(context, &context.project.edit_state().pull(dir, force)?),
        State::Push { dir, force } => {
            copy::print(context, &context.project.edit_state().push(dir, force)?)
        }
        State::Verify => verify::run(context),
        State::CheckStore => check::run(context),
        State::Locks => lock::list(context),
        State::Unlock {
            address,
            stale,
            force,
        } => lock::unlock(context, address.as_deref(), stale, force),
    }
}

/// Parses an address from the command line.
fn address(text: &str) -> Result<Address, Failure> {
    Ok(Address::parse(text)?)
}

/// Names what could not be read; the rest of the list is shown.
fn warn<T>(context: &Context, listing: &Listing<T>) {
    for error in &listing.unreadable {
        context.warn(&error.to_string());
    }
}
