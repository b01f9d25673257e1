//! `pravo state show`: one record, its bookkeeping as comments and its attributes as CUE.

use super::{address, no_record};
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::text;
use pravo_engine::state::Reader;
use pravo_state::diagnostic::with_version;
use pravo_state::time::brief_span;
use pravo_state::{Data, Record, Time, json};
use std::collections::BTreeSet;

/// Runs the command.
pub(super) fn run(context: &Context, given: &str) -> Result<Code, Failure> {
    let address = address(given)?;
    let state = Reader::open(&context.project)?;
    let record = state.record(&address)?.ok_or_else(|| no_record(&address))?;
    if context.global.json {
        context.ui.result(&record.to_text());
        return Ok(Code::Done);
    }
    let (attributes, hidden) = state.attributes(&record);
    let attributes = json::from_plain(&attributes)
        .map_err(|error| Failure::new(format!("the record of {address}: {error}")))?;
    let mut out = comments(&record, state.now());
    push(&mut out, &attributes, &hidden);
    context.ui.result(&out);
    Ok(Code::Done)
}

fn comments(record: &Record, now: Time) -> String {
    let mut out = format!(
        "// {} (provider {} as {}, schema version {}, revision {})\n",
        record.addr,
        with_version(&record.origin.provider, &record.origin.provider_version),
        record.origin.provider_key,
        record.schema_version,
        record.revision
    );
    let ago = |time: Option<Time>, word: &str| {
        time.map(|time| format!("{word} {} ago", brief_span(now.since(time))))
    };
    let hash = record
        .config_hash
        .get(..12)
        .map(|hash| format!("config hash {hash}"));
    let parts = [
        ago(record.refreshed_at, "refreshed"),
        ago(record.applied_at, "applied"),
        hash,
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    if !parts.is_empty() {
        out.push_str(&format!("// {}\n", parts.join(", ")));
    }
    if !record.dependencies.is_empty() {
        let names: Vec<&str> = record
            .dependencies
            .iter()
            .map(|address| address.as_str())
            .collect();
        out.push_str(&format!("// depends on {}\n", names.join(", ")));
    }
    match &record.extras.imported {
        Some(_) => out.push_str("// imported, and not applied since\n"),
        None if record.config_hash.is_empty() => out.push_str("// last apply did not finish\n"),
        None => {}
    }
    if let Some(from) = record.extras.moved_from.first() {
        out.push_str(&format!("// moved from {from}, and not applied since\n"));
    }
    if let Some(drifted) = ago(record.extras.drifted_at, "drifted") {
        out.push_str(&format!("// {drifted}\n"));
    }
    if record.gone {
        out.push_str("// gone\n");
    }
    if !record.extras.deposed.is_empty() {
        let left = record.extras.deposed.len();
        out.push_str(&format!("// replaced objects that still exist: {left}\n"));
    }
    out
}

/// Writes the attributes as a CUE struct. Values that may be sensitive become `_` with a comment.
fn push(out: &mut String, attributes: &Data, hidden: &BTreeSet<String>) {
    let Data::Map(entries) = attributes else {
        return;
    };
    let width = entries
        .keys()
        .map(|name| text::label(name).chars().count())
        .max()
        .unwrap_or(0)
        + 2;
    out.push_str("{\n");
    for (name, value) in entries {
        let head = format!("{:<width$}", format!("{}:", text::label(name)));
        let shown = if !hidden.contains(name) || value.is_null() {
            text::value(value).replace('\n', "\n\t")
        } else {
            "_ // (sensitive)".to_owned()
        };
        out.push_str(&format!("\t{head}{shown}\n"));
    }
    out.push_str("}\n");
}
