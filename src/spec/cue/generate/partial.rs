//! Reads only the types of a stored schema that a run uses. The schema of a large provider has
//! tens of megabytes, and building all of it would cost more than the rest of a small plan.
//!
//! Each resource and data source is stored on a line of its own, so the others can be skipped
//! without parsing them. A file that is laid out otherwise is only slower to read.

use super::{FORMAT, StoredSchema, broken, read_schema};
use pravo_model::schema::PluginCapabilities;
use pravo_model::{Function, ProviderSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::collections::{BTreeMap, BTreeSet};
use std::io::BufRead;

type RawTypes<'a> = BTreeMap<String, &'a RawValue>;

#[derive(Deserialize, Serialize)]
struct RawStored<T> {
    format: u32,
    source: String,
    version: Option<String>,
    schema: RawSchema<T>,
}

#[derive(Deserialize, Serialize)]
struct RawSchema<T> {
    provider: Schema,
    resources: T,
    data_sources: T,
    ephemerals: BTreeMap<String, Schema>,
    functions: BTreeMap<String, Function>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unasked: Option<PluginCapabilities>,
}

/// Returns the JSON of a [`StoredSchema`], with a line for each type.
pub(super) fn to_json(
    source: &str,
    version: Option<&str>,
    schema: &ProviderSchema,
) -> serde_json::Result<Vec<u8>> {
    let in_lines = |types: &BTreeMap<String, Schema>| {
        let mut lines = Vec::new();
        for (name, schema) in types {
            lines.push(format!(
                "\n{}:{}",
                serde_json::to_string(name)?,
                serde_json::to_string(schema)?
            ));
        }
        RawValue::from_string(format!("{{{}\n}}", lines.join(",")))
    };

    serde_json::to_vec(&RawStored {
        format: FORMAT,
        source: source.to_owned(),
        version: version.map(str::to_owned),
        schema: RawSchema {
            provider: schema.provider.clone(),
            resources: in_lines(&schema.resources)?,
            data_sources: in_lines(&schema.data_sources)?,
            ephemerals: schema.ephemerals.clone(),
            functions: schema.functions.clone(),
            unasked: schema.unasked.clone(),
        },
    })
}

/// Drops the lines of the types that are not wanted. The last of each kind stays, since it alone
/// has no comma.
fn wanted_lines(mut file: impl BufRead, types: &BTreeSet<String>) -> std::io::Result<Vec<u8>> {
    let mut kept = Vec::new();
    loop {
        let start = kept.len();
        if file.read_until(b'\n', &mut kept)? == 0 {
            return Ok(kept);
        }

        if let [b'"', entry @ .., b',', b'\n'] = &kept[start..]
            && let Some(Ok(name)) = entry.split(|byte| *byte == b'"').next().map(str::from_utf8)
            && !types.contains(name)
        {
            kept.truncate(start);
        }
    }
}

/// Like [`read_schema`], but leaves out the resources and data sources that `types` does not name.
///
/// # Errors
/// See [`read_schema`].
pub fn read_schema_of(
    file: impl BufRead,
    types: &BTreeSet<String>,
) -> Result<StoredSchema, String> {
    let bytes = &wanted_lines(file, types).map_err(|error| error.to_string())?;
    let stored = serde_json::from_slice::<RawStored<RawTypes<'_>>>(bytes).ok();
    let Some(stored) = stored.filter(|stored| stored.format == FORMAT) else {
        // The full parser reports the error.
        return read_schema(bytes);
    };
    let parse = |all: RawTypes<'_>| -> Result<BTreeMap<String, Schema>, String> {
        let used = all.into_iter().filter(|(name, _)| types.contains(name));
        used.map(|(name, text)| Ok((name, serde_json::from_str(text.get()).map_err(broken)?)))
            .collect()
    };
    let raw = stored.schema;
    Ok(StoredSchema {
        format: stored.format,
        source: stored.source,
        version: stored.version,
        schema: ProviderSchema {
            provider: raw.provider,
            resources: parse(raw.resources)?,
            data_sources: parse(raw.data_sources)?,
            ephemerals: raw.ephemerals,
            functions: raw.functions,
            unasked: raw.unasked,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_types_are_read() {
        let types = BTreeMap::from(["x_a", "x_b"].map(|name| (name.to_owned(), Schema::default())));
        let mut schema = ProviderSchema {
            resources: types.clone(),
            data_sources: types.clone(),
            ephemerals: types,
            ..ProviderSchema::default()
        };
        let files = crate::cue::generate::generate("example.com/acme/x", Some("1.0.0"), &schema);
        let bytes = files.unwrap().pop().unwrap().bytes;
        let used = BTreeSet::from(["x_b".to_owned()]);
        schema.resources.remove("x_a");
        schema.data_sources.remove("x_a");
        let one_line = serde_json::to_vec(&read_schema(&bytes).unwrap()).unwrap();
        for bytes in [&bytes, &one_line] {
            assert_eq!(read_schema_of(&bytes[..], &used).unwrap().schema, schema);
        }
        assert!(wanted_lines(&bytes[..], &used).unwrap().len() < one_line.len());
        let newer = br#"{"format": 2}"#;
        assert_eq!(read_schema_of(&newer[..], &used), read_schema(newer));
    }
}
