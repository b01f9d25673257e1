//! `pravo state show`: one record in the language of its root, with its bookkeeping as comments.

use super::address;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::{Attribute, RecordedResource};
use pravo_engine::{Error, State, Time};
use pravo_render::Spelling;
use pravo_render::text::{brief_span, json_value, label, with_version};
use serde_json::Value;

/// Runs the command.
pub(super) fn run(context: &Context, given: &str) -> Result<Code, Failure> {
    let address = address(given)?;
    let state = context.project.state()?;
    let record = state.record(&address)?;
    if context.global.json && context.global.prints_as_opentofu() {
        let whole = state.to_terraform_json_with_secrets()?;
        let mut document: Value =
            serde_json::from_str(&record.to_json_text_with_secrets()).unwrap_or_default();
        document["resource"] =
            find_resource(&whole["values"]["root_module"], &record.terraform_address())
                .cloned()
                .into();
        context.reporter.document(document);
        return Ok(Code::Done);
    }
    if context.global.json {
        context.ui.result(&record.to_json_text_with_secrets());
        return Ok(Code::Done);
    }

    if context.global.prints_as_opentofu() {
        context.ui.result(&as_opentofu(context, &state, &record)?);
        return Ok(Code::Done);
    }

    let facts = facts(&record, state.now(), context.spelling());
    let comments =
        |start: &str| String::from_iter(facts.iter().map(|it| format!("{start} {it}\n")));

    let text = if context.global.is_terraform {
        as_opentofu(context, &state, &record)? + &comments("#")
    } else {
        let attributes = as_struct(state.attributes(&record))
            .map_err(|error| format!("the record of {address}: {error}"))?;
        comments("//") + &attributes
    };
    context.ui.result(&text);
    Ok(Code::Done)
}

/// Finds a resource in a module of `show -json`, or below it.
fn find_resource<'a>(module: &'a Value, address: &str) -> Option<&'a Value> {
    let list = |name: &str| module[name].as_array().into_iter().flatten();
    let own = list("resources").find(|it| it["address"] == address);
    own.or_else(|| list("child_modules").find_map(|it| find_resource(it, address)))
}

/// Returns a record as a block of Terraform's language.
pub(in crate::command) fn as_opentofu(
    context: &Context,
    state: &State,
    record: &RecordedResource,
) -> Result<String, Error> {
    let options = context.ui.text_options();
    if context.global.folder.shows_secrets {
        state.opentofu_text_with_secrets(record, options)
    } else {
        state.opentofu_text(record, options)
    }
}

/// Returns what the state knows of a record besides its attributes, line by line.
fn facts(record: &RecordedResource, now: Time, spelling: &Spelling) -> Vec<String> {
    let mut facts = vec![format!(
        "{} (provider {} as {}, schema version {}, revision {})",
        spelling
            .syntax
            .address(record.address(), record.mode(), record.type_name()),
        with_version(record.provider(), record.provider_version()),
        record.provider_key(),
        record.schema_version(),
        record.revision()
    )];

    let ago = |time: Option<Time>, word: &str| {
        time.map(|time| format!("{word} {} ago", brief_span(now.since(time))))
    };
    let hash = record
        .config_hash()
        .and_then(|hash| hash.get(..12))
        .map(|hash| format!("config hash {hash}"));
    let parts = [
        ago(record.refreshed_at(), "refreshed"),
        ago(record.applied_at(), "applied"),
        hash,
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    if !parts.is_empty() {
        facts.push(parts.join(", "));
    }

    if !record.dependencies().is_empty() {
        let names = spelling.all(record.dependencies());
        facts.push(format!("depends on {}", names.join(", ")));
    }
    if record.is_imported() {
        facts.push("imported, and not applied since".to_owned());
    } else if record.config_hash().is_none() {
        facts.push("last apply did not finish".to_owned());
    }
    if let Some(from) = record.moved_from() {
        facts.push(format!(
            "moved from {}, and not applied since",
            spelling.of(from)
        ));
    }

    facts.extend(ago(record.drifted_at(), "drifted"));
    if record.is_gone() {
        facts.push("gone".to_owned());
    }
    if let left @ 1.. = record.deposed_objects() {
        facts.push(format!("replaced objects that still exist: {left}"));
    }
    facts
}

/// Writes the attributes as a CUE struct. Values that may be sensitive become `_` with a comment.
fn as_struct(mut attributes: Vec<Attribute>) -> Result<String, String> {
    attributes.sort_by(|a, b| a.name.cmp(&b.name));
    let widths = attributes.iter().map(|it| label(&it.name).chars().count());
    let width = widths.max().unwrap_or(0) + 2;

    let mut out = "{\n".to_owned();
    for attribute in &attributes {
        let head = format!("{}:", label(&attribute.name));
        let shown = match &attribute.value {
            Some(value) => json_value(value)?.replace('\n', "\n\t"),
            None => "_ // (sensitive)".to_owned(),
        };
        out += &format!("\t{head:<width$}{shown}\n");
    }
    Ok(out + "}\n")
}
