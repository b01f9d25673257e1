//! The commands below `pravo state` that read or write a state file of OpenTofu or Terraform.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::{Prefer, TfstateImport};
use pravo_render::text::counted;
use serde_json::{Value, json};
use std::path::Path;

/// Runs `import-tfstate`.
pub(super) fn run(
    context: &Context,
    path: &Path,
    map: Option<&Path>,
    dry_run: bool,
) -> Result<Code, Failure> {
    let import = context
        .project
        .edit_state()
        .import_tfstate(path, map, dry_run)?;
    context.report(&text(&import, dry_run), &document(&import, dry_run));
    Ok(Code::Done)
}

/// Runs `import-tfstate` in a Terraform folder.
pub(super) fn take_over(
    context: &Context,
    path: Option<&Path>,
    prefer: Option<&str>,
    dry_run: bool,
) -> Result<Code, Failure> {
    let prefer = prefer.map(|it| {
        if it == "pravo" {
            Prefer::Pravo
        } else {
            Prefer::Tfstate
        }
    });
    let count = context
        .project
        .edit_state()
        .take_over(path, prefer, dry_run)?;

    let (text, count) = match prefer {
        Some(Prefer::Pravo) if dry_run => ("Would keep pravo's state.".to_owned(), 0),
        Some(Prefer::Pravo) => ("Kept pravo's state.".to_owned(), 0),
        _ if dry_run => (
            format!("Would migrate {}.", counted(count, "record")),
            count,
        ),
        _ => (format!("Migrated {}.", counted(count, "record")), count),
    };
    context.report(
        &format!("{text}\n"),
        &json!({"dry_run": dry_run, "records": count}),
    );
    Ok(Code::Done)
}

/// Runs `export-tfstate`.
pub(super) fn export(context: &Context, path: &Path) -> Result<Code, Failure> {
    let export = context.project.edit_state().export_tfstate(path)?;

    let mut text = String::new();

    // In a Terraform folder each resource keeps its address.
    if !context.global.is_terraform {
        for (from, to) in &export.resources {
            text += &format!("Exported {from} as {to}\n");
        }
    }
    for (from, to) in &export.outputs {
        text += &format!("Exported the output {from} as {to}\n");
    }
    for (from, to) in &export.providers {
        text += &format!("Exported the provider {from} as {to}\n");
    }
    let count = counted(export.resources.len(), "resource");
    text += &format!("Wrote {count} to {}.\n", path.display());

    let document = json!({
        "exported": renames(&export.resources),
        "outputs": renames(&export.outputs),
        "providers": renames(&export.providers),
    });
    context.report(&text, &document);
    Ok(Code::Done)
}

/// Runs `pull` without a directory.
pub(super) fn pull(context: &Context) -> Result<Code, Failure> {
    let text = context.project.state()?.to_tfstate_with_secrets()?;
    context.ui.verbatim(&text.unwrap_or_default());
    Ok(Code::Done)
}

/// Runs `push` with a file, or with `-` for standard input.
pub(super) fn push(context: &Context, path: &Path, force: bool) -> Result<Code, Failure> {
    let bytes = if path == Path::new("-") {
        crate::ui::stdin()
    } else {
        std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?
    };

    let editor = context.project.edit_state();
    if path != Path::new("-") {
        let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        editor.refuse_outdated_tfstate(&absolute.to_string_lossy())?;
    }
    let count = context.waiting_for_locks(|| editor.push_tfstate(&bytes, force))?;
    let text = format!(
        "Pushed the state file: {} changed.\n",
        counted(count, "record")
    );
    context.report(&text, &json!({"records": count}));
    Ok(Code::Done)
}

fn renames(pairs: &[(impl ToString, String)]) -> Value {
    pairs
        .iter()
        .map(|(from, to)| json!({"from": from.to_string(), "to": to}))
        .collect()
}

fn text(import: &TfstateImport, dry_run: bool) -> String {
    let verb = if dry_run { "Would import" } else { "Imported" };
    let lines = import
        .imported
        .iter()
        .map(|(name, address)| format!("{verb} {name} as {address}\n"));
    let mut text: String = lines.collect();
    for (was, is) in &import.renamed_providers {
        text.push_str(&format!("The provider {was} is {is} here.\n"));
    }
    if import.data_sources > 0 {
        text.push_str("Data sources are not imported: the next plan reads them.\n");
    }
    let (taken, left, outputs) = (
        import.imported.len(),
        import.left_out.len(),
        import.outputs.len(),
    );
    let done = if dry_run { "to import" } else { "imported" };
    text + &format!("Resources: {taken} {done}, {left} left out. Outputs: {outputs} {done}.\n")
}

fn document(import: &TfstateImport, dry_run: bool) -> Value {
    let imported = import
        .imported
        .iter()
        .map(|(name, address)| json!({"from": name, "to": address}));
    let left_out = import
        .left_out
        .iter()
        .map(|(name, why)| json!({"from": name, "reason": why}));
    json!({
        "dry_run": dry_run,
        "imported": imported.collect::<Value>(),
        "left_out": left_out.collect::<Value>(),
        "outputs": import.outputs,
    })
}
