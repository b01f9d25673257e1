//! `pravo state show`: one record, its bookkeeping as comments and its attributes as CUE.

use super::{address, no_record};
use crate::command::schemas::Schemas;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::diff::Shape;
use crate::render::text;
use pravo_state::diagnostic::with_version;
use pravo_state::time::brief_span;
use pravo_state::{AttributePath, Block, Data, PathStep, Record, Time, Type, json};
use std::collections::BTreeSet;

/// Runs the command.
pub(super) fn run(context: &Context, given: &str) -> Result<Code, Failure> {
    let address = address(given)?;
    let state = context.read_state()?;
    let Some(kept) = context.wait(state.record(&address))? else {
        return Err(no_record(&address));
    };
    let record = kept.value;
    if context.global.json {
        context.screen.result(&record.to_text());
        return Ok(Code::Done);
    }
    let mut schemas = Schemas::default();
    let attributes = json::from_plain(&plain_attributes(&record, &mut schemas))
        .map_err(|error| Failure::new(format!("the record of {address}: {error}")))?;
    let mut out = comments(&record, context.now());
    push(&mut out, &attributes, &Public::of(&record, &mut schemas));
    context.screen.result(&out);
    Ok(Code::Done)
}

/// Returns the attributes of a record, with dynamic values as plain values instead of the stored
/// `{type, value}`. An attribute stays as stored if no schema is at hand that fits it.
pub(super) fn plain_attributes(record: &Record, schemas: &mut Schemas) -> serde_json::Value {
    let mut attributes = record.attributes.value();
    let schema = schemas.of(&record.origin.provider, record.mode, &record.origin.kind);
    let Some(Type::Object(types, _)) = schema.map(|schema| schema.block.implied_type()) else {
        return attributes;
    };
    for (name, kind) in types.iter().filter(|(_, kind)| kind.has_dynamic()) {
        if let Some(value) = attributes.get_mut(name)
            && let Ok(plain) = json::from_json(value, kind).and_then(|data| json::to_plain(&data))
        {
            *value = plain;
        }
    }
    attributes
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

/// The attributes as a CUE struct; what is sensitive, or may be, is `_` with a comment.
fn push(out: &mut String, attributes: &Data, public: &Public<'_>) {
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
        let shown = if public.holds(name) || value.is_null() {
            text::value(value).replace('\n', "\n\t")
        } else {
            "_ // (sensitive)".to_owned()
        };
        out.push_str(&format!("\t{head}{shown}\n"));
    }
    out.push_str("}\n");
}

/// Which attributes of a record may be shown.
pub(super) struct Public<'a> {
    /// The schema of its type, as it was generated; without one nothing is known to be public.
    schema: Option<&'a Block>,
    /// The attributes that the record itself calls sensitive, or that hold something it does.
    hidden: BTreeSet<String>,
}

impl<'a> Public<'a> {
    pub(super) fn of(record: &Record, schemas: &'a mut Schemas) -> Self {
        let schema = schemas.of(&record.origin.provider, record.mode, &record.origin.kind);
        let paths = record
            .extras
            .sensitive
            .iter()
            .filter_map(|text| AttributePath::parse(text));
        let names = paths.filter_map(|path| match path.0.into_iter().next() {
            Some(PathStep::Attribute(name)) => Some(name),
            _ => None,
        });
        Self {
            schema: schema.map(|schema| &schema.block),
            hidden: names.collect(),
        }
    }

    /// Whether an attribute holds nothing that is sensitive.
    pub(super) fn holds(&self, name: &str) -> bool {
        let by_schema = |block: &Block| !Shape::Block(block).field(name).holds_sensitive();
        !self.hidden.contains(name) && self.schema.is_some_and(by_schema)
    }
}
