//! Prints the closing lines of an apply.

use crate::command::output;
use crate::exit::{Code, Failure};
use crate::render::events;
use crate::render::named::runnable;
use crate::ui::Ui;
use pravo_engine::{Applied, Error};
use pravo_render::plan::policies_line;
use pravo_render::text::counted;

/// Prints the counts and the outputs, and says what is left to do.
pub(super) fn success(ui: Ui, applied: &Applied) -> Result<Code, Failure> {
    ui.emit(events::of_applied(applied));
    if let Some(id) = &applied.transaction {
        ui.say(&format!("\n{} [txn {id}]\n", completion(applied)));
    }

    if let Some(sentence) = &applied.superseded {
        ui.emit([events::superseded(sentence)]);
        ui.say(&format!("Nothing more is applied: {sentence}.\n"));
    }

    if let Some(saved) = &applied.saved
        && let Some(left @ 1..) = saved.remaining
    {
        let remain = if left == 1 {
            "change remains"
        } else {
            "changes remain"
        };
        ui.say(&format!(
            "{left} {remain} in {}; apply with \"{}\".\n",
            saved.plan, saved.command
        ));
    }

    if !applied.outputs.is_empty() && !ui.events {
        ui.result(&format!(
            "\nOutputs:\n\n{}",
            output::list(&applied.outputs)?
        ));
    }

    if applied.needs_another_apply {
        ui.say("\n");
        if let Some(names) = &applied.left {
            ui.say(&format!("Left for the next apply: {names}.\n"));
        }
        ui.say(&runnable(
            "What waited for this apply can be planned now: run \"pravo apply\" again.\n",
        ));
    }
    Ok(Code::Done)
}

/// Prints the errors and the counts of an apply that has begun. Any other error is passed on.
pub(super) fn failure(ui: Ui, error: Error) -> Result<Code, Failure> {
    let Error::Incomplete { applied, cause } = error else {
        return Err(error.into());
    };

    ui.emit(events::of_applied(&applied));
    for diagnostic in cause.diagnostics() {
        ui.report(diagnostic);
    }

    let mut line = format!(
        "Apply failed. Resources: {}; {} failed, {} not started.",
        applied.summary(),
        applied.failed,
        applied.not_started
    );
    if let Some(id) = &applied.transaction {
        line += &format!(" [txn {id}]");
    }
    ui.note(&line);

    if let Some(saved) = &applied.saved
        && let Some(left @ 1..) = saved.remaining
    {
        ui.note(&format!(
            "Recorded {} of {}; apply the rest with \"{}\".",
            saved.remaining_before.saturating_sub(left),
            counted(saved.selected, "change"),
            saved.command
        ));
    }
    Ok(Code::of(cause.exit_code()))
}

fn completion(applied: &Applied) -> String {
    if !applied.is_destroy {
        let policies = policies_line(&applied.policies);
        return format!(
            "{policies}Apply complete! Resources: {}.",
            applied.summary()
        );
    }

    let mut counts = format!("{} destroyed", applied.destroyed);
    if applied.forgotten > 0 {
        counts += &format!(", {} forgotten", applied.forgotten);
    }
    format!("Destroy complete! Resources: {counts}.")
}
