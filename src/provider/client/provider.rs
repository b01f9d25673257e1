//! Calls about the provider itself: its schema, its configuration, and stopping it.

use super::answer::{capabilities, to_wire, warnings};
use crate::error::CallError;
use crate::launch::Protocol;
use crate::{Client, Located, v5, v6};
use pravo_model::{Data, Diagnostic, Schema, Type};
use pravo_proto::schema::{self, Capabilities, Offer};
use pravo_proto::tfplugin6 as wire;
use pravo_proto::types;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, PoisonError};

/// The Terraform version that pravo reports to plugins. They derive the host's abilities from it,
/// so it is that of a release with the same abilities.
const HOST_VERSION: &str = "1.13.0";

impl Client {
    /// Returns the plugin's schema. It is requested once, or never if it is cached and the plugin
    /// allows that.
    ///
    /// # Errors
    /// Fails if the call fails, or a schema breaks the protocol's rules.
    pub async fn schema(&self) -> Result<Arc<Offer>, CallError> {
        match self.0.offer.get() {
            Some(offer) => Ok(Arc::clone(offer)),
            None => Box::pin(self.ask_schema()).await,
        }
    }

    async fn ask_schema(&self) -> Result<Arc<Offer>, CallError> {
        let offer = self.0.offer.get_or_try_init(|| async {
            let channel = self.0.channel.clone();
            let answer = match self.0.protocol {
                Protocol::V5 => self.guarded(v5::NAMES.schema, v5::schema(channel)).await?,
                Protocol::V6 => self.guarded(v6::NAMES.schema, v6::schema(channel)).await?,
            };
            let mut answer: wire::get_provider_schema::Response = answer;
            warnings(std::mem::take(&mut answer.diagnostics))?;
            let offer = schema::read(answer).map_err(|error| CallError::Schema {
                plugin: self.0.plugin.clone(),
                error,
            })?;
            Ok(Arc::new(offer))
        });
        offer.await.cloned()
    }

    /// Returns the identity schemas by resource type. They are requested once.
    pub(super) async fn identities(&self) -> Result<&HashMap<String, IdentitySchema>, CallError> {
        let ask = || async {
            let request = wire::get_resource_identity_schemas::Request {};
            let answer = self.call("GetResourceIdentitySchemas", request).await;
            let answer: wire::get_resource_identity_schemas::Response = match answer {
                Err(CallError::Unknown { .. }) => return Ok(HashMap::new()),
                answer => answer?,
            };
            warnings(answer.diagnostics)?;
            let one = |(type_name, schema): (String, wire::ResourceIdentitySchema)| {
                let of = identity_type(&schema).map_err(|error| {
                    self.breach(format!("has an invalid identity of {type_name}: {error}"))
                })?;
                let schema = IdentitySchema {
                    version: schema.version,
                    of,
                    attributes: schema.identity_attributes,
                };
                Ok((type_name, schema))
            };
            answer.identity_schemas.into_iter().map(one).collect()
        };
        Box::pin(self.0.identities.get_or_try_init(ask)).await
    }

    /// Returns the object type of a resource. It is cached, because a large one is slow to build.
    pub(super) fn type_of(&self, name: &str, schema: &Schema) -> Arc<Type> {
        let mut types = self.0.types.lock().unwrap_or_else(PoisonError::into_inner);
        if !types.contains_key(name) {
            types.insert(name.to_owned(), Arc::new(schema.block.implied_type()));
        }
        Arc::clone(&types[name])
    }

    /// Returns the schema of a type, out of the table that `word` names.
    pub(super) fn find_schema<'a>(
        &self,
        schemas: &'a BTreeMap<String, Schema>,
        word: &'static str,
        name: &str,
    ) -> Result<&'a Schema, CallError> {
        schemas.get(name).ok_or_else(|| CallError::NoType {
            plugin: self.0.plugin.clone(),
            word,
            name: name.to_owned(),
        })
    }

    /// Encodes the `provider_meta` of a call. A plugin with a schema for it needs at least a null.
    pub(super) fn meta(
        &self,
        offer: &Offer,
        given: Option<&str>,
    ) -> Result<Option<wire::DynamicValue>, CallError> {
        let Some(schema) = &offer.meta else {
            return Ok(None);
        };

        let what = "the provider_meta block";
        let kind = schema.block.implied_type();
        let value = pravo_proto::json::from_bytes(given.unwrap_or("null").as_bytes(), &kind)
            .map_err(|error| CallError::Value { what, error })?;
        to_wire(what, &value, &kind)
    }

    /// Checks the provider's configuration, unknown values included. Returns warnings.
    ///
    /// # Errors
    /// Fails if the plugin reports errors or the call fails.
    pub async fn validate_provider_config(
        &self,
        config: &Data,
    ) -> Result<Vec<Diagnostic>, CallError> {
        let offer = self.schema().await?;
        let of = offer.schema.provider.block.implied_type();
        let request = wire::validate_provider_config::Request {
            config: to_wire("the provider's configuration", config, &of)?,
        };
        let name = self.names().validate_provider;
        // Version 5 also returns a configuration, in a field that is skipped here.
        let answer: wire::validate_provider_config::Response = self.call(name, request).await?;
        warnings(answer.diagnostics)
    }

    /// Configures the plugin. A second time replaces the first. Returns warnings.
    ///
    /// # Errors
    /// Fails if the plugin reports errors or the call fails.
    pub async fn configure(&self, config: &Data) -> Result<Vec<Diagnostic>, CallError> {
        let offer = self.schema().await?;
        let of = offer.schema.provider.block.implied_type();
        let request = wire::configure_provider::Request {
            terraform_version: HOST_VERSION.into(),
            config: to_wire("the provider's configuration", config, &of)?,
            client_capabilities: capabilities(),
        };
        let name = self.names().configure;
        let answer: wire::configure_provider::Response = self.call(name, request).await?;
        warnings(answer.diagnostics)
    }

    /// Asks the plugin to cancel its running calls, which still respond. Use it only on an
    /// interrupt, because some plugins exit. Returns the plugin's error text, if any.
    ///
    /// # Errors
    /// Fails if the call fails.
    pub async fn stop(&self) -> Result<Option<String>, CallError> {
        let request = wire::stop_provider::Request {};
        let path = format!("{}{}", self.names().service, self.names().stop);
        // It must not wait behind the calls that it is to end.
        let answer = crate::wire::unary(self.0.channel.clone(), path, request).await;
        let answer: wire::stop_provider::Response = match answer {
            Ok(answer) => answer,
            Err(status) => return Err(self.explain(self.names().stop, status).await),
        };
        Ok(Some(answer.error).filter(|text| !text.is_empty()))
    }
}

/// Returns the cached schema of a plugin, if it may be used without asking.
pub(super) fn known(located: &Located) -> Option<Arc<Offer>> {
    let schema = located.known.clone()?;
    let unasked = schema.unasked.clone()?;
    let capabilities = Capabilities {
        plan_destroy: unasked.plan_destroy,
        schema_optional: true,
        ..Capabilities::default()
    };
    Some(Arc::new(Offer {
        schema,
        meta: unasked.meta,
        capabilities,
    }))
}

/// The identity schema of a resource type.
#[derive(Debug)]
pub(super) struct IdentitySchema {
    pub(super) version: i64,
    pub(super) of: Type,
    pub(super) attributes: Vec<wire::resource_identity_schema::IdentityAttribute>,
}

fn identity_type(schema: &wire::ResourceIdentitySchema) -> Result<Type, pravo_proto::ValueError> {
    let attributes = schema
        .identity_attributes
        .iter()
        .map(|attribute| {
            let of = types::from_bytes(&attribute.r#type)?;
            Ok((attribute.name.clone(), of))
        })
        .collect::<Result<_, pravo_proto::ValueError>>()?;
    Ok(Type::Object(attributes, Vec::new()))
}
