//! `pravo state import-tfstate` and `export-tfstate`: state files of OpenTofu and Terraform.

use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::text::counted;
use pravo_engine::state::tfstate::{self, Import};
use pravo_engine::terraform::take_over::{self, Prefer};
use serde_json::{Value, json};
use std::path::Path;

/// Runs `import-tfstate`.
pub(super) fn run(
    context: &Context,
    path: &Path,
    map: Option<&Path>,
    dry_run: bool,
) -> Result<Code, Failure> {
    let import = tfstate::import(&context.project, path, map, dry_run)?;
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
    let count = take_over::import(&context.project, path, prefer, dry_run)?;

    let (text, count) = match prefer {
        Some(Prefer::Pravo) if dry_run => ("Would keep pravo's state.".to_owned(), 0),
        Some(Prefer::Pravo) => ("Kept pravo's state.".to_owned(), 0),
        _ if dry_run => (
            format!("Would take over {}.", counted(count, "record")),
            count,
        ),
        _ => (format!("Took over {}.", counted(count, "record")), count),
    };
    context.report(
        &format!("{text}\n"),
        &json!({"dry_run": dry_run, "records": count}),
    );
    Ok(Code::Done)
}

/// Runs `export-tfstate`.
pub(super) fn export(context: &Context, path: &Path) -> Result<Code, Failure> {
    let resources = tfstate::export(&context.project, path)?;
    let lines = resources
        .iter()
        .map(|(from, to)| format!("Exported {from} as {to}\n"));
    let last = format!(
        "Wrote {} to {}.\n",
        counted(resources.len(), "resource"),
        path.display()
    );
    let exported = resources
        .iter()
        .map(|(from, to)| json!({"from": from, "to": to}));
    let document = json!({"exported": Vec::from_iter(exported)});
    context.report(&String::from_iter(lines.chain([last])), &document);
    Ok(Code::Done)
}

fn text(import: &Import, dry_run: bool) -> String {
    let verb = if dry_run { "Would import" } else { "Imported" };
    let lines = import
        .records
        .iter()
        .map(|(name, record)| format!("{verb} {name} as {}\n", record.addr));
    let mut text: String = lines.collect();
    for (was, is) in &import.renamed {
        text.push_str(&format!("The provider {was} is {is} here.\n"));
    }
    if import.data_sources > 0 {
        text.push_str("Data sources are not imported: the next plan reads them.\n");
    }
    let (taken, left, outputs) = (
        import.records.len(),
        import.left_out.len(),
        import.outputs.set.len(),
    );
    let done = if dry_run { "to import" } else { "imported" };
    text + &format!("Resources: {taken} {done}, {left} left out. Outputs: {outputs} {done}.\n")
}

fn document(import: &Import, dry_run: bool) -> Value {
    let imported = import
        .records
        .iter()
        .map(|(name, record)| json!({"from": name, "to": record.addr}));
    let left_out = import
        .left_out
        .iter()
        .map(|(name, why)| json!({"from": name, "reason": why.to_string()}));
    json!({
        "dry_run": dry_run,
        "imported": imported.collect::<Value>(),
        "left_out": left_out.collect::<Value>(),
        "outputs": import.outputs.set.keys().collect::<Vec<_>>(),
    })
}
