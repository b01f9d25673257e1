//! Evaluates the configurations of provider instances, and sums them up for the records.

use super::EvalState;
use crate::graph::Instance;
use crate::graph::ephemerals::EphemeralReader;
use pravo_model::schema::ObjectSchema;
use pravo_model::{
    Address, AttributePath, Block, Data, Nesting, PathStep, ProviderConfig, hash, sensitive,
};
use pravo_plan::reach::has_other_provider_config;
use pravo_spec::SpecErrors;
use std::sync::Arc;

/// A provider instance with its configuration.
#[derive(Clone, Debug)]
pub(crate) struct ProviderNow {
    pub(crate) key: String,
    pub(crate) config: Arc<Data>,
    /// The configuration in the form that records keep. It is empty until the instance is usable.
    pub(crate) summary: ProviderConfig,
    /// True if the only unknown values come from ephemeral resources that are not open yet.
    pub(crate) asleep: bool,
    /// True if its unknown values come from functions such as `timestamp`. No plan will ever know
    /// them, so the provider gets them as they are.
    pub(crate) is_never_known: bool,
}

impl ProviderNow {
    /// Returns the instance with a key, if that is a mock. Its configuration is its key, so it
    /// shares no actor with another.
    pub(crate) fn of_mock(key: &str) -> Option<Self> {
        pravo_model::mock::is_mock(key).then(|| Self {
            key: key.to_owned(),
            config: Arc::new(Data::String(key.to_owned())),
            summary: ProviderConfig::default(),
            asleep: false,
            is_never_known: false,
        })
    }

    /// Returns true if its configuration is as known as it can be.
    pub(crate) fn is_known(&self) -> bool {
        self.is_never_known || self.config.is_wholly_known()
    }

    /// Returns true if it can be used without applying anything first.
    pub(crate) fn is_usable(&self) -> bool {
        self.asleep || self.is_known()
    }
}

impl EvalState {
    /// Returns a provider instance, configured with the values published so far.
    pub(crate) fn provider(&mut self, key: &str) -> Result<ProviderNow, SpecErrors> {
        if let Some(provider) = self
            .providers
            .get(key)
            .cloned()
            .or_else(|| ProviderNow::of_mock(key))
        {
            return Ok(provider);
        }
        let graph = Arc::clone(&self.graph);
        let Some(instance) = graph.instances.get(key) else {
            return Err(SpecErrors::one(format!(
                "there is no provider {}",
                self.graph.spelling.provider(key)
            )));
        };
        self.fill_addresses(&instance.dependencies)?;
        let provider = self.configured(instance)?;
        if provider.config.is_wholly_known() {
            self.keep_provider(key, provider.summary.clone());
        }
        self.providers.insert(key.to_owned(), provider.clone());
        Ok(provider)
    }

    /// Returns true if a configuration may wait for the apply of another root.
    pub(crate) fn has_planned_outputs(&self) -> bool {
        self.spec.has_planned_outputs()
    }

    /// Returns true if the provider of a resource is known to be configured as its record says.
    pub(crate) fn has_recorded_provider_config(&mut self, address: &Address) -> bool {
        let graph = Arc::clone(&self.graph);
        let Some(index) = graph.index(address) else {
            return false;
        };
        let Ok(provider) = self.provider(&graph.nodes[index].decl.resource_type.provider_key)
        else {
            return false;
        };

        provider.is_usable()
            && self.record(index).is_some_and(|record| {
                !record.is_from_tfstate() && !has_other_provider_config(record, &provider.summary)
            })
    }

    /// Returns a provider instance for destroying objects. If its configuration waits for an apply,
    /// the recorded values are used, because that is where the objects still are.
    pub(crate) fn provider_of_recorded(&mut self, key: &str) -> Result<ProviderNow, SpecErrors> {
        let now = self.provider(key)?;
        if now.is_known() {
            return Ok(now);
        }
        let graph = Arc::clone(&self.graph);
        let instance = &graph.instances[key];
        self.with_recorded_values(&instance.dependencies, |state| state.configured(instance))
    }

    /// Returns a provider instance, configured with the values that are filled in now.
    pub(super) fn configured(&mut self, instance: &Instance) -> Result<ProviderNow, SpecErrors> {
        let key = &instance.decl.key;
        let schema = &instance.config.schema;
        let config = self.spec.language()?.provider_config(key, schema);
        let config = self.redact_errors(config)?;
        self.note_provider_config(key, &schema.block, &config)?;

        let is_unknown = !config.is_wholly_known();
        let lacks_ephemeral = is_unknown && self.lacks(EphemeralReader::Instance(key));
        let is_never_known = is_unknown
            && !self.awaits_value(EphemeralReader::Instance(key))
            && instance.dependencies.iter().all(|it| self.is_known(it))
            && !self.has_planned_outputs();

        let summary = if is_never_known {
            let mut known = config.clone();
            clear_unknown(&mut known);
            self.summary_of(key, &schema.block, &known)?
        } else {
            self.summary_of(key, &schema.block, &config)?
        };
        let asleep = summary.is_some() && lacks_ephemeral;
        Ok(ProviderNow {
            key: key.clone(),
            config: Arc::new(config),
            summary: summary.unwrap_or_default(),
            asleep,
            is_never_known,
        })
    }

    /// Returns what records keep of a configuration, or `None` if that is not known yet.
    fn summary_of(
        &mut self,
        key: &str,
        block: &Block,
        config: &Data,
    ) -> Result<Option<ProviderConfig>, SpecErrors> {
        let (mut rest, mut secrets) = self.without_secrets(key, block, config)?;
        if !rest.is_wholly_known() {
            return Ok(None);
        }

        clear_session_labels(block.object_schema(), &mut rest);
        let digest = hash::provider_config(&rest, block)
            .map_err(|problem| {
                SpecErrors::one(format!(
                    "provider {}: {problem}",
                    self.graph.spelling.provider(key)
                ))
            })?
            .or_else(|| hash::hidden_config(config));
        if digest.is_none() {
            return Ok(Some(ProviderConfig::EMPTY));
        }

        let plain_parts = self.spec.language()?.plain_parts_of_secrets(key, &secrets);
        secrets.extend(sensitive(block, &rest));
        let origins = self.spec.language()?.secret_origins(key, &secrets);
        Ok(Some(ProviderConfig {
            digest,
            secrets: Some(Arc::new(origins)),
            plain_parts,
        }))
    }

    /// Returns a digest of what records would keep of a configuration, as far as that is known.
    pub(super) fn provider_digest(&mut self, key: &str) -> Option<String> {
        let provider = self.provider(key).ok()?;
        let graph = Arc::clone(&self.graph);
        let block = &graph.instances[key].config.schema.block;

        let (mut rest, _) = self.without_secrets(key, block, &provider.config).ok()?;
        clear_session_labels(block.object_schema(), &mut rest);
        clear_unknown(&mut rest);
        let parts = [
            hash::provider_config(&rest, block).ok()?,
            provider.summary.plain_parts,
        ];
        let text = parts.map(Option::unwrap_or_default).join(" ");
        Some(hash::sha256_hex(text.as_bytes()))
    }

    /// Returns a configuration without its secrets, and their paths.
    fn without_secrets(
        &mut self,
        key: &str,
        block: &Block,
        config: &Data,
    ) -> Result<(Data, Vec<AttributePath>), SpecErrors> {
        let mut secrets = Vec::new();
        if self.graph.conventions.contains_hcl || self.graph.ephemerals.configure(key) {
            secrets = self.spec.language()?.provider_secrets(key);
        }

        let mut rest = config.clone();
        for AttributePath(path) in &secrets {
            take_out(block, &mut rest, path);
        }
        Ok((rest, secrets))
    }
}

/// Replaces each unknown part of a value by null.
fn clear_unknown(value: &mut Data) {
    match value {
        Data::Unknown => *value = Data::Null,
        Data::List(items) => items.iter_mut().for_each(clear_unknown),
        Data::Map(entries) => entries.iter_mut().for_each(|(_, it)| clear_unknown(it)),
        Data::Dynamic(_, inner) => clear_unknown(inner),
        _ => {}
    }
}

/// Removes the names of sessions from an object, or from each object of a list.
fn clear_session_labels(object_schema: ObjectSchema<'_>, value: &mut Data) {
    match value {
        Data::List(items) => {
            for item in items {
                clear_session_labels(object_schema, item);
            }
        }
        Data::Map(entries) => {
            entries.retain(|name, _| !ProviderConfig::SESSION_LABELS.contains(&name));
            for (name, _, inner) in object_schema.nested() {
                if let Some(nested) = entries.get_mut(name) {
                    clear_session_labels(inner, nested);
                }
            }
        }
        _ => {}
    }
}

/// Removes the value at a path. A path into a set removes the whole set.
fn take_out(block: &Block, object: &mut Data, path: &[PathStep]) -> Option<Data> {
    let (PathStep::Attribute(name) | PathStep::Key(name), rest) = path.split_first()? else {
        return None;
    };
    let Data::Map(entries) = object else {
        return None;
    };
    let value = entries.get_mut(name)?;
    let nested = block.nested(name).filter(|_| !rest.is_empty());
    let inner = match (
        nested.map(|nested| nested.nesting),
        rest.split_first(),
        value,
    ) {
        (Some(Nesting::Single | Nesting::Group), _, value) => Some((value, rest)),
        (Some(Nesting::List), Some((PathStep::Index(index), rest)), Data::List(items)) => {
            items.get_mut(*index).map(|item| (item, rest))
        }
        (Some(Nesting::Map), Some((step, rest)), Data::Map(entries)) => match step {
            PathStep::Attribute(key) | PathStep::Key(key) => {
                entries.get_mut(key).map(|entry| (entry, rest))
            }
            PathStep::Index(_) => None,
        },
        _ => None,
    };
    match (inner, nested) {
        (Some((value, rest)), Some(nested)) if !rest.is_empty() => {
            take_out(&nested.block, value, rest)
        }
        _ => entries.insert(name.clone(), Data::Null),
    }
}

#[cfg(test)]
mod tests {
    //! Tests for removing secrets from a configuration.

    use super::take_out;
    use crate::secrets::strings;
    use pravo_model::{AttributePath, Block, Data, NestedBlock, Nesting, json};

    #[test]
    fn a_value_is_taken_out_where_it_has_a_place() {
        let nested = |name: &str, nesting| NestedBlock {
            name: name.to_owned(),
            nesting,
            block: Block::default(),
            min_items: 0,
            max_items: 0,
        };
        let block = Block {
            blocks: vec![nested("list", Nesting::List), nested("set", Nesting::Set)],
            ..Block::default()
        };
        let object = serde_json::json!({
            "a": "x", "list": [{"a": "1", "b": "2"}], "set": [{"a": "1"}, {"b": "2"}],
        });
        for (path, left) in [
            (
                "a",
                r#"{"a":null,"list":[{"a":"1","b":"2"}],"set":[{"a":"1"},{"b":"2"}]}"#,
            ),
            (
                "list[0].a",
                r#"{"a":"x","list":[{"a":null,"b":"2"}],"set":[{"a":"1"},{"b":"2"}]}"#,
            ),
            (
                "set[1].b",
                r#"{"a":"x","list":[{"a":"1","b":"2"}],"set":null}"#,
            ),
        ] {
            let mut data: Data = json::from_plain(&object).unwrap();
            let AttributePath(steps) = AttributePath::parse(path).unwrap();
            let taken = take_out(&block, &mut data, &steps).unwrap();
            assert!(!strings(&taken).is_empty(), "{path}");
            assert_eq!(json::to_plain(&data).unwrap().to_string(), left, "{path}");
        }
    }
}
