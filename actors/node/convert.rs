//! Turns the record of another type or provider into an object of the declared type.
//!
//! A plan only computes the converted object. The record keeps its type until an apply writes it,
//! so a checkout that still has the old type can go on using it.

use super::ask::{Object, ResourceClient, identity_of};
use crate::graph::is_foreign;
use crate::plugin::PluginError;
use crate::provider::ProviderHandle;
use pravo_model::{Diagnostic, Mode, Record, Severity, Spelling};
use pravo_plan::normal::canonical;
use pravo_provider::MoveRequest;
use pravo_spec::NodeDecl;

/// Returns true if a resource keeps its type and goes to a provider of the same name in another
/// namespace. That one can read the record as it is.
pub(crate) fn is_of_fork(record: &Record, decl: &NodeDecl) -> bool {
    let (old, new) = (&record.origin, &decl.resource_type);
    (record.mode, decl.mode) == (Mode::Managed, Mode::Managed)
        && old.type_name == new.type_name
        && old.provider.rsplit('/').next() == new.source.rsplit('/').next()
        && record.extras.deposed.is_empty()
}

impl ResourceClient<'_> {
    /// Returns the object of the record at the address of a node, converted if it is foreign.
    pub(crate) async fn stored_as(
        &self,
        record: &Record,
        decl: &NodeDecl,
        spelling: &Spelling,
    ) -> Result<Object, PluginError> {
        if !is_foreign(record, decl) {
            return self.stored(record).await;
        }
        let mut object = match Box::pin(convert(self.plugin, record, decl, spelling)).await {
            Err(PluginError::Refused(_)) if is_of_fork(record, decl) => {
                return Box::pin(self.stored(record)).await;
            }
            converted => converted?,
        };
        object.data = canonical(&self.typed.schema.block, object.data);
        Ok(object)
    }
}

/// Asks the provider of a node to take over the object of a foreign record.
///
/// # Errors
/// Returns one error that says why that is not possible, and how to keep the object.
pub(crate) async fn convert(
    plugin: &ProviderHandle,
    record: &Record,
    decl: &NodeDecl,
    spelling: &Spelling,
) -> Result<Object, PluginError> {
    let refused = |why: &str| PluginError::Refused(vec![refusal(record, decl, why, spelling)]);
    if record.mode == Mode::Data || decl.mode == Mode::Data {
        return Err(refused("only resources are converted"));
    }
    if !record.extras.deposed.is_empty() {
        return Err(refused(
            "it has a deposed object, which an apply has to destroy first",
        ));
    }
    let private = record.extras.private.as_ref();
    let request = MoveRequest {
        type_name: decl.resource_type.type_name.to_string(),
        from_provider: record.origin.provider.to_string(),
        from_kind: record.origin.type_name.to_string(),
        schema_version: record.schema_version,
        attributes: record.attributes.value(),
        private: private.map(|p| p.bytes().to_vec()).unwrap_or_default(),
        identity: identity_of(record),
    };
    match plugin.call(request).await.map_err(PluginError::from) {
        Ok(moved) => Ok(Object {
            data: moved.state,
            private: moved.private,
            identity: moved.identity,
        }),
        Err(PluginError::Refused(all)) => {
            let errors = all.iter().filter(|one| one.severity == Severity::Error);
            let lines = errors.flat_map(|one| one.summary.lines().chain(one.detail.lines()));
            let lines: Vec<&str> = lines.filter(|line| !line.trim().is_empty()).collect();
            Err(refused(&lines.join("\n")))
        }
        Err(lost) => Err(lost),
    }
}

/// Builds the error for a record that can't be converted. None of its advice destroys the object.
pub(crate) fn refusal(
    record: &Record,
    decl: &NodeDecl,
    why: &str,
    spelling: &Spelling,
) -> Diagnostic {
    let (old, new) = (&record.origin, &decl.resource_type);
    let from = spelling.argument(&record.addr);
    let to = spelling.argument(&decl.address);
    let forget = format!(
        "run {}",
        spelling.command_hints.quote(&format!("state rm {from}"))
    );
    let (was, is, advice) = if record.mode != decl.mode {
        let word = |mode| match mode {
            Mode::Managed => "a resource",
            Mode::Data => "a data source",
        };
        let advice = format!("{forget}, which forgets the record and destroys nothing");
        (
            word(record.mode).to_owned(),
            word(decl.mode).to_owned(),
            advice,
        )
    } else if old.type_name == new.type_name {
        let advice = format!(
            "if the provider only has a new name, run {}",
            spelling.command_hints.quote(&format!(
                "state replace-provider {} {}",
                old.provider, new.source
            ))
        );
        (
            format!("of {}", old.provider),
            format!("of {}", new.source),
            advice,
        )
    } else if !record.extras.deposed.is_empty() {
        let advice = "apply without this move first, which destroys its deposed object".to_owned();
        (old.type_name.to_string(), new.type_name.to_string(), advice)
    } else {
        let advice = format!(
            "to keep the object, {forget}, then {}",
            spelling.command_hints.quote(&format!("import {to} ID"))
        );
        (
            format!("a {}", old.type_name),
            format!("a {}", new.type_name),
            advice,
        )
    };
    let mut error = Diagnostic::error(format!(
        "the record of {} is {was}, not {is}",
        spelling.of(&record.addr)
    ));
    error.detail = format!("{why}\n{advice}");
    error
}
