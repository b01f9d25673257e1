//! `pravo import`: imports an existing object into a declared resource.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::{declaration, plan};
use pravo_engine::import::{Imported, import, taken};
use pravo_plan::{Action, written};
use pravo_spec::root_package;
use pravo_state::{Address, json};
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Import) -> Result<Code, Failure> {
    let address = Address::parse(&arguments.address)?;
    let file = arguments.generate.as_deref();
    let adopted = import(
        &context.project,
        &address,
        &arguments.id,
        file,
        &context.cancel,
    );
    context.end_progress();
    let adopted = adopted?;
    let note = match file {
        Some(file) => Some(generate(context, file, &address, &adopted)?),
        None => None,
    };
    report(context, &address, adopted, note);
    Ok(Code::Done)
}

/// Writes the generated configuration to a new file. Returns the message to print.
fn generate(
    context: &Context,
    file: &Path,
    address: &Address,
    adopted: &Imported,
) -> Result<String, Failure> {
    let Some((schema, config)) = &adopted.written else {
        return Err(Failure::new("nothing was generated; this is a bug"));
    };
    let missing = written::missing(schema, config);
    let (config, secrets) = written::written(schema, config);
    let package = root_package(context.project.root()).unwrap_or_default();
    let text = declaration::text(&package, address, &config, &secrets, &missing);
    let mut open = File::options();
    let opened = open
        .write(true)
        .create_new(true)
        .open(context.project.root().join(file));
    let done = opened.and_then(|mut file| file.write_all(text.as_bytes()));
    done.map_err(|error| {
        let mut failure = match error.kind() {
            ErrorKind::AlreadyExists => Failure::new(taken(file)),
            _ => Failure::new(format!("{}: {error}", file.display())),
        };
        failure.errors[0].detail = format!(
            "  {address} is recorded; to try again, run \"pravo state rm {address}\" first"
        );
        failure
    })?;
    for path in &secrets {
        context.ui.warn(&format!(
            "{address}.{path} is sensitive, so it is not in {}; set it yourself",
            file.display()
        ));
    }
    for path in &missing {
        context.ui.warn(&format!(
            "{address}.{path} is required, but the provider did not return it; set it yourself"
        ));
    }
    Ok(format!("Wrote {}.\n", file.display()))
}

fn report(context: &Context, address: &Address, adopted: Imported, note: Option<String>) {
    let (next, known) = match adopted.next {
        Ok(next) => (next.filter(|change| change.action != Action::NoOp), true),
        Err(error) => {
            let reasons = &error.diagnostics;
            context.report_broken("what the next apply does with it is not known", reasons);
            (None, false)
        }
    };
    if context.global.json {
        let action = next.map_or(Action::NoOp, |change| change.action);
        let action = known.then_some(action.as_str());
        context.ui.result(&json::pretty(&serde_json::json!({
            "addr": address.as_str(),
            "txn": adopted.txn.to_string(),
            "next": action,
        })));
        return;
    }
    let mut text = format!("Imported {address}. [txn {}]\n", adopted.txn);
    text.push_str(&note.unwrap_or_default());
    match next {
        Some(change) => {
            text.push_str("\nThe next apply will do this:\n\n");
            let kind = plan::PlanKind {
                is_destroy: false,
                is_terraform: context.project.is_terraform(),
            };
            text.push_str(&plan::change(&change, kind, context.ui.style()));
        }
        None if known => text.push_str("The next apply will leave it as it is.\n"),
        None => {}
    }
    context.ui.result(&text);
}
