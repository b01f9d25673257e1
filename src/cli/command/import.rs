//! `pravo import`: imports an existing object into a declared resource.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::report::Outcome;
use pravo_engine::{Action, Address, ImportOptions};
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Import) -> Result<Code, Failure> {
    let address = Address::parse(&arguments.address)?;
    let mut options = ImportOptions::default();
    options.generate = arguments.generate.clone();
    options.cancel = context.cancel.clone();

    let import = || context.project.import(&address, &arguments.id, &options);
    let imported = context.waiting_for_locks(import);
    context.reporter.end_progress();
    let imported = imported?;

    let name = context.spell(&address);
    let mut text = format!("Imported {name}. [txn {}]\n", imported.transaction);
    if let Some(file) = &arguments.generate {
        text += &format!("Wrote {}.\n", file.display());
    }

    let next = match imported.next_change() {
        Ok(Some(change)) => {
            text += "\nThe next apply will do this:\n\n";
            text += &change.to_text(context.ui.text_options());
            Some(change.action().as_str())
        }
        Ok(None) => {
            text += "The next apply will leave it as it is.\n";
            Some(Action::NoOp.as_str())
        }
        Err(error) => {
            context.report_broken(
                "what the next apply does with it is not known",
                error.diagnostics(),
            );
            None
        }
    };

    let document = json!({"addr": address, "txn": imported.transaction, "next": next});
    context
        .reporter
        .outcome(Outcome::Imported, &text, &document);
    Ok(Code::Done)
}
