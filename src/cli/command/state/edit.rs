//! `pravo state rm`, `mv` and `recover`: changes of the state by hand.

use super::address;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::question::Place;
use crate::report::Outcome;
use crate::system;
use crate::ui;
use pravo_engine::state::Recovered;
use serde_json::json;
use std::path::Path;

/// Removes records; their objects stay.
pub(super) fn remove(
    context: &Context,
    addresses: &[String],
    auto_approve: bool,
) -> Result<Code, Failure> {
    // Terraform does not ask, so a script for it gives no answer.
    let auto_approve = auto_approve || context.global.is_terraform;
    let wanted = addresses
        .iter()
        .map(|text| address(text))
        .collect::<Result<Vec<_>, _>>()?;
    let editor = context.project.edit_state();
    let removal = editor.prepare_removal(&wanted)?;
    if context.global.folder.is_dry_run {
        let names = Vec::from_iter(removal.records().iter().map(|it| context.address_of(it)));
        let lines = names.iter().map(|name| format!("Would remove {name}\n"));
        context.report(&String::from_iter(lines), &json!({"would_remove": names}));
        return Ok(Code::Done);
    }

    if !auto_approve && (context.global.json || !system::stdin_is_terminal()) {
        let why = if context.global.json {
            "the answer is to be JSON"
        } else {
            "stdin is not a terminal"
        };
        return Err(Failure::new(format!(
            "state rm asks for a confirmation and {why}; use -auto-approve"
        )));
    }
    let records = removal.records();
    let lines = records
        .iter()
        .map(|r| format!("  {} ({})\n", r.address(), r.type_name()));
    if !auto_approve {
        context.ui.result(&format!(
            "pravo will forget these{}, and leave their objects as they are:\n\n{}\nWhat the \
             specification still declares is created anew by the next apply. Type \"yes\" to go \
             on: ",
            Place::of([&context.project])?,
            lines.collect::<String>()
        ));
    }
    if !auto_approve && ui::line().as_deref() != Some("yes") {
        context.ui.result("Cancelled; nothing was changed.\n");
        return Ok(Code::Error);
    }

    // Only a folder can wait for locks, and there nobody has confirmed these very records.
    let mut prepared = Some(removal);
    context.waiting_for_locks(|| match prepared.take() {
        Some(removal) => removal.run(),
        None => editor.prepare_removal(&wanted)?.run(),
    })?;

    let lines = records
        .iter()
        .map(|it| format!("Removed {}\n", context.address_of(it)));
    let names: Vec<&str> = records.iter().map(|it| it.address().as_str()).collect();
    let outcome = Outcome::Removed(records.len());
    context.reporter.outcome(
        outcome,
        &String::from_iter(lines),
        &json!({"removed": names}),
    );
    Ok(Code::Done)
}

/// Moves a record, or all records below a path, to another address.
pub(super) fn relocate(context: &Context, from: &str, to: &str) -> Result<Code, Failure> {
    let (from, to) = (address(from)?, address(to)?);
    let editor = context.project.edit_state();
    let other_file = other_file(context)?;
    if context.global.folder.is_dry_run {
        let moves = match other_file {
            Some(file) => editor.move_records_out(&from, &to, file, true)?,
            None => editor.find_moves(&from, &to)?,
        };
        let lines = moves.iter().map(|(from, to)| {
            format!(
                "Would move {} to {}\n",
                context.spell(from),
                context.spell(to)
            )
        });
        context.report(&String::from_iter(lines), &json!({"would_move": moves}));
        return Ok(Code::Done);
    }

    let moves = match other_file {
        Some(file) => editor.move_records_out(&from, &to, file, false)?,
        None => context.waiting_for_locks(|| editor.move_records(&from, &to))?,
    };
    let mut document = json!({"moved": {"from": from.as_str(), "to": to.as_str()}});
    document["records"] = moves
        .iter()
        .map(|(from, to)| json!({"from": from, "to": to}))
        .collect();
    let lines: String = moves
        .iter()
        .map(|(from, to)| format!("Moved {} to {}\n", context.spell(from), context.spell(to)))
        .collect();
    context
        .reporter
        .outcome(Outcome::Moved(moves.len()), &lines, &document);
    Ok(Code::Done)
}

/// Returns the file of `-state-out`, unless `-state` names it too, and copies it for `-backup-out`.
fn other_file(context: &Context) -> Result<Option<&str>, Failure> {
    let flags = &context.global.folder;
    let Some(file) = flags.state_out.as_deref() else {
        return Ok(None);
    };
    let root = context.project.root();
    let real = |path: &str| root.join(path).canonicalize().ok();
    let Some(existing) = real(file) else {
        return Ok(Some(file));
    };

    if let Some(backup) = flags.backup_out.as_ref()
        && !flags.is_dry_run
    {
        std::fs::copy(&existing, root.join(backup))
            .map_err(|error| Failure::new(format!("cannot write {}: {error}", backup.display())))?;
    }
    let source = flags.state_file.as_deref().and_then(real);
    Ok((source != Some(existing)).then_some(file))
}

/// Retries the writes in a recovery file.
pub(super) fn recover(context: &Context, file: &Path) -> Result<Code, Failure> {
    let shown = file.display();
    let results = context.project.edit_state().recover(file)?;

    let mut left = 0;
    let mut lines = String::new();
    for (address, result) in &results {
        let became = match result {
            Recovered::Written => "put back".to_owned(),
            Recovered::AlreadyThere => "was there already".to_owned(),
            Recovered::Superseded { revision } => {
                left += 1;

                format!("left alone: the state was written since (it holds revision {revision})")
            }
        };
        lines.push_str(&format!("{}: {became}\n", context.spell(address)));
    }
    if left > 0 {
        let mut failure = Failure::new(format!(
            "{left} of {} records no longer matched; compare them with {}",
            results.len(),
            context.project.quote_command("state show")
        ));
        failure.errors[0].detail = lines.lines().map(|line| format!("  {line}\n")).collect();
        return Err(failure);
    }
    lines.push_str(&format!(
        "{shown} is not needed any more; remove it, since it holds attributes.\n"
    ));
    let names: Vec<&str> = results.iter().map(|(addr, _)| addr.as_str()).collect();
    context.report(&lines, &json!({"recovered": names}));
    Ok(Code::Done)
}
