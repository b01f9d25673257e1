//! Reads only the types of a stored schema that a run uses. The schema of a large provider has
//! tens of megabytes, and building all of it would cost more than the rest of a small plan.

use super::{FORMAT, StoredSchema, broken, read_schema};
use pravo_state::schema::Unasked;
use pravo_state::{Function, ProviderSchema, Schema};
use serde::Deserialize;
use serde_json::value::RawValue;
use std::collections::{BTreeMap, BTreeSet};

type RawTypes<'a> = BTreeMap<String, &'a RawValue>;

#[derive(Deserialize)]
struct RawStored<'a> {
    format: u32,
    source: String,
    version: Option<String>,
    #[serde(borrow)]
    schema: RawSchema<'a>,
}

#[derive(Deserialize)]
struct RawSchema<'a> {
    provider: Schema,
    #[serde(borrow)]
    resources: RawTypes<'a>,
    #[serde(borrow)]
    data_sources: RawTypes<'a>,
    ephemerals: BTreeMap<String, Schema>,
    functions: BTreeMap<String, Function>,
    unasked: Option<Unasked>,
}

/// Like [`read_schema`], but leaves out the resources and data sources that `types` does not name.
///
/// # Errors
/// See [`read_schema`].
pub fn read_schema_of(bytes: &[u8], types: &BTreeSet<String>) -> Result<StoredSchema, String> {
    let stored = serde_json::from_slice::<RawStored<'_>>(bytes).ok();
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
        let files = crate::generate::generate("example.com/acme/x", Some("1.0.0"), &schema);
        let bytes = files.unwrap().pop().unwrap().bytes;
        let used = BTreeSet::from(["x_b".to_owned()]);
        schema.resources.remove("x_a");
        schema.data_sources.remove("x_a");
        assert_eq!(read_schema_of(&bytes, &used).unwrap().schema, schema);
        let newer = br#"{"format": 2}"#;
        assert_eq!(read_schema_of(newer, &used), read_schema(newer));
    }
}
