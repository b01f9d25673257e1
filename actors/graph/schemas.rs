//! The schemas of the installed providers, prepared once for all nodes of a type.

use crate::secrets::Secrets;
use pravo_model::{Block, Data, Mode, ProviderSchema, Record, Schema, Type, json};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// A schema and the type of its objects.
#[derive(Debug)]
pub(crate) struct TypedSchema {
    pub(crate) schema: Schema,
    /// The block of the schema, shared with the changes of a plan.
    pub(crate) block: Arc<Block>,
    pub(crate) kind: Type,
    /// True if the schema has sensitive attributes.
    pub(crate) has_secrets: bool,
    digest: OnceLock<[u8; 32]>,
}

impl TypedSchema {
    pub(crate) fn new(schema: &Schema) -> Arc<Self> {
        Arc::new(Self {
            kind: schema.block.implied_type(),
            has_secrets: Secrets::are_in(&schema.block),
            block: Arc::new(schema.block.clone()),
            schema: schema.clone(),
            digest: OnceLock::new(),
        })
    }

    /// Returns true if a record has an older version of this schema, so that its provider has to
    /// upgrade it.
    pub(crate) fn is_newer_than(&self, record: &Record) -> bool {
        record.schema_version < self.schema.version
    }

    /// Returns the block and the type, which the checks of a provider's answers need.
    pub(crate) fn contract(&self) -> pravo_provider::contract::Typed<'_> {
        (&self.schema.block, &self.kind)
    }

    /// Returns the digest of the schema.
    pub(crate) fn digest(&self) -> &[u8; 32] {
        self.digest.get_or_init(|| {
            let text = serde_json::to_vec(&self.schema).expect("a schema has names as keys");
            Sha256::digest(text).into()
        })
    }

    /// Returns the object of a record that was written with this schema.
    pub(crate) fn object(&self, record: &Record) -> Result<Data, json::Error> {
        let data = record.attributes.data(&self.kind)?;
        Ok(pravo_plan::normal::canonical(&self.schema.block, data))
    }
}

/// The facts about a plugin that are known without starting it.
#[derive(Clone, Debug)]
pub struct PluginInfo {
    /// The version of the plugin.
    pub version: String,
    /// Its schema.
    pub schema: Arc<ProviderSchema>,
}

/// The schemas of types by source, each prepared when it is first needed.
#[derive(Debug, Default)]
pub(crate) struct SchemaRegistry(BTreeMap<String, Offer>);

#[derive(Debug)]
struct Offer {
    schema: Arc<ProviderSchema>,
    resources: BTreeMap<String, OnceLock<Arc<TypedSchema>>>,
    data_sources: BTreeMap<String, OnceLock<Arc<TypedSchema>>>,
}

impl SchemaRegistry {
    pub(crate) fn new(installed: &BTreeMap<String, PluginInfo>) -> Self {
        let empty = |schemas: &BTreeMap<String, Schema>| {
            schemas
                .keys()
                .map(|name| (name.clone(), OnceLock::new()))
                .collect()
        };
        let offers = installed.iter().map(|(source, PluginInfo { schema, .. })| {
            let offer = Offer {
                schema: Arc::clone(schema),
                resources: empty(&schema.resources),
                data_sources: empty(&schema.data_sources),
            };
            (source.clone(), offer)
        });
        Self(offers.collect())
    }

    pub(crate) fn get(&self, mode: Mode, source: &str, kind: &str) -> Option<&Arc<TypedSchema>> {
        let offer = self.0.get(source)?;
        let (typed, schemas) = match mode {
            Mode::Managed => (&offer.resources, &offer.schema.resources),
            Mode::Data => (&offer.data_sources, &offer.schema.data_sources),
        };
        Some(
            typed
                .get(kind)?
                .get_or_init(|| TypedSchema::new(&schemas[kind])),
        )
    }
}
