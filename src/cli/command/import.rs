//! `pravo import`: records an object that exists as the one of a declared resource.

use super::run::{Footing, Run};
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::{declaration, plan};
use pravo_actors::Adopted;
use pravo_actors::Options;
use pravo_plan::{Action, written};
use pravo_spec::{Remembered, Specification, root_package};
use pravo_state::{Address, Step, json};
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Import) -> Result<Code, Failure> {
    let address = Address::parse(&arguments.address)?;
    let file = arguments.generate.as_deref();
    if arguments.id.trim().is_empty() {
        return Err(Failure::new("the ID of the object is empty"));
    }
    let run = match file {
        None => Run::start(context, Options::default())?,
        Some(file) => {
            check(file, &address)?;
            let mut options = context.load_options();
            options.unfinished = true;
            let mut specification = Remembered::load(options, None)?;
            check_unwritten(specification.specification()?, &address)?;

            Run::with(
                context,
                specification,
                Options::default(),
                Footing::Unfinished,
            )?
        }
    };
    let adopted = run.import(&address, &arguments.id, file.is_some());
    run.settle(context.screen);
    run.close();
    let adopted = adopted?;
    let note = match file {
        Some(file) => Some(generate(context, file, &address, &adopted)?),
        None => None,
    };
    report(context, &address, adopted, note);
    Ok(Code::Done)
}

/// Makes sure that the file can be written before anything is imported.
fn check(file: &Path, address: &Address) -> Result<(), Failure> {
    let name = file.display();
    if file.extension().is_none_or(|end| end != "cue") {
        return Err(Failure::new(format!(
            "{name}: want a name that ends in .cue"
        )));
    }
    if file.symlink_metadata().is_ok() {
        return Err(taken(file));
    }
    let folder = file
        .parent()
        .filter(|folder| !folder.as_os_str().is_empty());
    if folder.is_some_and(|folder| !folder.is_dir()) {
        return Err(Failure::new(format!("{name}: there is no such folder")));
    }
    if address.steps().iter().any(|s| matches!(s, Step::Index(_))) {
        return Err(Failure::new(format!(
            "{address} is an element of a list, which another file can't add to; import it without \
             -generate"
        )));
    }
    Ok(())
}

/// Makes sure that there is nothing yet that could contradict what will be written.
fn check_unwritten(specification: &mut Specification, address: &Address) -> Result<(), Failure> {
    if specification
        .nodes()
        .iter()
        .all(|node| node.address != *address)
    {
        // The import says so.
        return Ok(());
    }
    let set = specification.attributes_of(address)?;
    if set.is_empty() {
        return Ok(());
    }
    Err(Failure::new(format!(
        "{address} sets {} already; leave only its type for -generate, or import it without",
        set.join(", ")
    )))
}

fn taken(file: &Path) -> Failure {
    Failure::new(format!(
        "{} exists already and is not overwritten; give another name",
        file.display()
    ))
}

/// Writes the configuration of the object into a file that does not exist. Answers what to say.
fn generate(
    context: &Context,
    file: &Path,
    address: &Address,
    adopted: &Adopted,
) -> Result<String, Failure> {
    let Some((schema, config)) = &adopted.written else {
        return Err(Failure::new("nothing was generated; this is a bug"));
    };
    let missing = written::missing(schema, config);
    let (config, secrets) = written::written(schema, config);
    let package = root_package(&context.root).unwrap_or_default();
    let text = declaration::text(&package, address, &config, &secrets, &missing);
    let mut open = File::options();
    let opened = open.write(true).create_new(true).open(file);
    let done = opened.and_then(|mut file| file.write_all(text.as_bytes()));
    done.map_err(|error| {
        let mut failure = match error.kind() {
            ErrorKind::AlreadyExists => taken(file),
            _ => Failure::new(format!("{}: {error}", file.display())),
        };
        failure.errors[0].detail = format!(
            "  {address} is recorded; to try again, run \"pravo state rm {address}\" first"
        );
        failure
    })?;
    for path in &secrets {
        context.screen.warn(&format!(
            "{address}.{path} is sensitive, so it is not in {}; set it yourself",
            file.display()
        ));
    }
    for path in &missing {
        context.screen.warn(&format!(
            "{address}.{path} is required, but the provider did not return it; set it yourself"
        ));
    }
    Ok(format!("Wrote {}.\n", file.display()))
}

fn report(context: &Context, address: &Address, adopted: Adopted, note: Option<String>) {
    let (next, known) = match adopted.next {
        Ok(next) => (next.filter(|change| change.action != Action::NoOp), true),
        Err(error) => {
            let reasons = &error.diagnostics;
            context.tell_broken("what the next apply does with it is not known", reasons);
            (None, false)
        }
    };
    if context.global.json {
        let action = next.map_or(Action::NoOp, |change| change.action);
        let action = known.then_some(action.as_str());
        context.screen.result(&json::pretty(&serde_json::json!({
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
            text.push_str(&plan::change(&change, context.screen.style()));
        }
        None if known => text.push_str("The next apply will leave it as it is.\n"),
        None => {}
    }
    context.screen.result(&text);
}
