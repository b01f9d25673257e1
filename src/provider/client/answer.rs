//! Converts diagnostics, values and identities between the wire format and pravo's types.

use super::provider::IdentitySchema;
use crate::error::CallError;
use crate::request::Identity;
use crate::{Client, contract};
use pravo_model::{Block, Data, Diagnostic, Severity, Type};
use pravo_proto::tfplugin6 as wire;
use pravo_proto::{diagnostic, value};
use std::cmp::Ordering;
use std::time::{Duration, SystemTime};
use wire::attribute_path::step::Selector;
use wire::deferred::Reason;

/// Returns the warnings of a response.
///
/// # Errors
/// Returns all diagnostics if one of them is an error.
pub(super) fn warnings(diagnostics: Vec<wire::Diagnostic>) -> Result<Vec<Diagnostic>, CallError> {
    let read = diagnostic::from_wire(diagnostics);
    if read.iter().any(|d| d.severity == Severity::Error) {
        Err(CallError::Diagnostics(read))
    } else {
        Ok(read)
    }
}

/// Truncates each diagnostic's path at the first set, because the plugin's numbering of set
/// elements says nothing about how they are written.
pub(super) fn end_at_sets(
    mut diagnostics: Vec<wire::Diagnostic>,
    of: &Type,
) -> Vec<wire::Diagnostic> {
    for path in diagnostics.iter_mut().filter_map(|d| d.attribute.as_mut()) {
        let mut type_name = Some(of);
        for at in 0..path.steps.len() {
            type_name = match (type_name, &path.steps[at].selector) {
                (Some(Type::Set(_)), _) => {
                    path.steps.truncate(at);
                    break;
                }
                (Some(Type::Object(attributes, _)), Some(Selector::AttributeName(name))) => {
                    attributes.get(name)
                }
                (Some(Type::List(element) | Type::Map(element)), _) => Some(&**element),
                _ => None,
            };
        }
    }
    diagnostics
}

/// Encodes a value for the wire.
///
/// # Errors
/// Fails if it does not fit the type. The error names it as `what`.
pub(super) fn to_wire(
    what: &'static str,
    value: &Data,
    type_name: &Type,
) -> Result<Option<wire::DynamicValue>, CallError> {
    value::to_wire(value, type_name)
        .map(Some)
        .map_err(|error| CallError::Value { what, error })
}

/// Returns the client capabilities that pravo announces.
pub(super) fn capabilities() -> Option<wire::ClientCapabilities> {
    Some(wire::ClientCapabilities {
        deferral_allowed: false,
        write_only_attributes_allowed: true,
    })
}

/// Converts a protobuf timestamp. Returns `None` if it is out of range.
pub(super) fn time(seconds: i64, nanos: i32) -> Option<SystemTime> {
    let past = Duration::from_secs(u64::try_from(seconds).ok()?);
    let rest = Duration::from_nanos(u64::try_from(nanos).ok()?);
    SystemTime::UNIX_EPOCH.checked_add(past)?.checked_add(rest)
}

impl Client {
    /// Decodes a value of a response.
    pub(super) fn read_value(
        &self,
        what: &str,
        value: Option<&wire::DynamicValue>,
        type_name: &Type,
    ) -> Result<Data, CallError> {
        value::from_wire(value, type_name).map_err(|error| {
            self.breach(format!(
                "gave {what} that does not match its schema: {error}"
            ))
        })
    }

    /// Rejects a value in which a write-only attribute is set.
    pub(super) fn refuse_write_only(&self, block: &Block, value: &Data) -> Result<(), CallError> {
        match contract::write_only(block, value).first() {
            None => Ok(()),
            Some(path) => Err(self.breach(format!(
                "gave back a value for the write-only attribute {path}"
            ))),
        }
    }

    /// Rejects a deferred response, which pravo did not allow.
    pub(super) fn refuse_deferral(
        &self,
        deferred: Option<wire::Deferred>,
    ) -> Result<(), CallError> {
        let Some(deferred) = deferred else {
            return Ok(());
        };
        let reason = match deferred.reason() {
            Reason::Unknown => "no reason given",
            Reason::ResourceConfigUnknown => "the resource's configuration is not known",
            Reason::ProviderConfigUnknown => "the provider's configuration is not known",
            Reason::AbsentPrereq => "something it needs does not exist",
        };
        Err(self.breach(format!(
            "deferred an action that it was not allowed to defer ({reason})"
        )))
    }

    /// Decodes the identity of a response.
    pub(super) async fn identity_from_wire(
        &self,
        type_name: &str,
        identity: Option<wire::ResourceIdentityData>,
    ) -> Result<Option<Identity>, CallError> {
        let Some(data) = identity.and_then(|identity| identity.identity_data) else {
            return Ok(None);
        };
        let Some(IdentitySchema { version, of, .. }) = self.identities().await?.get(type_name)
        else {
            return Err(self.breach(format!("gave an identity for {type_name}, which has none")));
        };
        let data = self.read_value("an identity", Some(&data), of)?;
        let version = *version;
        Ok(Some(Identity { version, data }).filter(|it| !it.is_empty()))
    }

    /// Encodes an identity for the wire, upgraded to the plugin's current schema. It is left out if
    /// it is empty, or if the type no longer has identities.
    pub(super) async fn identity_to_wire(
        &self,
        type_name: &str,
        identity: Option<&Identity>,
    ) -> Result<Option<wire::ResourceIdentityData>, CallError> {
        let Some(identity) = identity.filter(|it| !it.is_empty()) else {
            return Ok(None);
        };
        let Some(IdentitySchema { version, of, .. }) = self.identities().await?.get(type_name)
        else {
            return Ok(None);
        };
        match identity.version.cmp(version) {
            Ordering::Less => self.upgrade_identity(type_name, identity).await.map(Some),
            Ordering::Equal => {
                let identity_data = to_wire("the identity", &identity.data, of)?;
                Ok(Some(wire::ResourceIdentityData { identity_data }))
            }
            Ordering::Greater => Err(CallError::Newer {
                plugin: self.0.plugin.clone(),
                what: "the identity in the record",
                kind: type_name.to_owned(),
                recorded: identity.version,
                known: *version,
            }),
        }
    }

    async fn upgrade_identity(
        &self,
        type_name: &str,
        identity: &Identity,
    ) -> Result<wire::ResourceIdentityData, CallError> {
        let json = pravo_model::json::to_plain(&identity.data)
            .map_err(|error| self.breach(format!("gave an identity of which {error}")))?;
        let request = wire::upgrade_resource_identity::Request {
            type_name: type_name.to_owned(),
            version: identity.version,
            raw_identity: Some(value::raw_state(json.to_string().into_bytes())),
        };
        let answer = self.call("UpgradeResourceIdentity", request).await?;
        let answer: wire::upgrade_resource_identity::Response = answer;
        warnings(answer.diagnostics)?;
        let upgraded = answer.upgraded_identity;
        upgraded.ok_or_else(|| self.breach(format!("gave no upgraded identity for a {type_name}")))
    }
}
