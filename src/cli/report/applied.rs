//! Prints the closing lines of an apply.

use crate::ui::Ui;
use pravo_engine::{Applied, Project};
use pravo_render::plan::policies_line;
use pravo_render::text::counted;

/// Prints the counts, and says what is left of a saved plan.
pub(super) fn completion(ui: Ui, project: &Project, applied: &Applied) {
    if let Some(id) = &applied.transaction {
        ui.say(&format!(
            "\n{} [txn {id}]\n",
            counts_for(applied, project.spelling().syntax.has_blocks())
        ));
    }
    remainder(ui, applied);
}

/// Says why an apply has left changes of its plan.
pub(super) fn remainder(ui: Ui, applied: &Applied) {
    if let Some(sentence) = &applied.superseded {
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
}

/// Prints the counts of an apply that has failed.
pub(super) fn failure(ui: Ui, applied: &Applied) {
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

    let Some(saved) = &applied.saved else {
        return;
    };
    match saved.remaining {
        Some(0) => {}
        Some(left) => ui.note(&format!(
            "Recorded {} of {}; apply the rest with \"{}\".",
            saved.remaining_before.saturating_sub(left),
            counted(saved.selected, "change"),
            saved.command
        )),
        None => ui.note(&format!(
            "{} can't do the rest; make a new plan.",
            saved.plan
        )),
    }
}

/// Returns the line with the counts of an apply that has succeeded. In CUE the plan has imported.
pub(super) fn counts_for(applied: &Applied, with_imports: bool) -> String {
    if with_imports {
        counts_with_imports(applied)
    } else {
        counts(applied)
    }
}

fn counts(applied: &Applied) -> String {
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

/// Like [`counts`], as OpenTofu has it.
pub(super) fn counts_with_imports(applied: &Applied) -> String {
    match applied.imported {
        0 => counts(applied),
        count => {
            counts(applied).replacen("Resources:", &format!("Resources: {count} imported,"), 1)
        }
    }
}
