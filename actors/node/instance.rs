//! Chooses the provider instance that reads or destroys a recorded object.
//!
//! The wrong one looks in another region or account: it forgets the object, or destroys another one
//! of the same name. Instances can be renamed, so the recorded key alone does not decide.

use crate::evaluator::ConfigureForRecorded;
use crate::evaluator::state::ProviderNow;
use crate::graph::ResourceGraph;
use crate::node::context::NodeContext;
use crate::run::{ErrorKind, RunError};
use pravo_plan::propose::empty_value;
use pravo_plan::reach::has_other_provider_config;
use pravo_state::hash::HIDDEN_CONFIG;
use pravo_state::{Address, Deposed, Diagnostic, Record};
use std::sync::Arc;

/// An instance, or `Err(None)` if there is none, or what is wrong with its configuration.
type Chosen = Result<ProviderNow, Option<RunError>>;

/// Returns the instance for the object of a record.
pub(crate) async fn instance_of(context: &NodeContext, record: &Record) -> Chosen {
    match declared_for(context, record).await? {
        Some(instance) => Ok(instance),
        None => unconfigured(&context.graph, record).ok_or(None),
    }
}

/// Returns the instance for an object that is replaced. The plan has found it through the instance
/// of its resource, so that one serves if the recorded one is gone.
pub(crate) async fn instance_of_replaced(context: &NodeContext, record: &Record) -> Chosen {
    match declared_for(context, record).await? {
        Some(instance) => Ok(instance),
        None => of_resource(context, record).await?.ok_or(None),
    }
}

/// Returns the instance for a deposed object. Of another instance than that of the record, only the
/// key is known.
pub(crate) async fn instance_of_deposed(
    context: &NodeContext,
    record: &Record,
    old: &Deposed,
) -> Chosen {
    if old.provider_key.is_empty() || old.provider_key == record.origin.provider_key {
        return instance_of(context, record).await;
    }
    if let Some(instance) = declared(context, record, &old.provider_key).await? {
        return Ok(instance);
    }
    let plain = unconfigured(&context.graph, &record.of_deposed(old));
    plain
        .filter(|_| !is_configurable(&context.graph, record))
        .ok_or(None)
}

/// Returns the instance that has the recorded configuration, whatever it is called now. If there is
/// none, returns the one with the recorded key.
async fn declared_for(
    context: &NodeContext,
    record: &Record,
) -> Result<Option<ProviderNow>, RunError> {
    let is_as_recorded = |instance: &ProviderNow| {
        instance.is_known() && !has_other_provider_config(record, instance.digest.as_deref())
    };
    let recorded = declared(context, record, &record.origin.provider_key).await?;
    if recorded.as_ref().is_some_and(is_as_recorded) {
        return Ok(recorded);
    }
    let renamed = of_resource(context, record).await?;
    if renamed.as_ref().is_some_and(is_as_recorded) {
        return Ok(renamed);
    }
    // A record that does not say how its instance was configured would match any other.
    let is_distinctive = match record.extras.provider_config.as_deref() {
        Some(digest) => digest != HIDDEN_CONFIG,
        None => recorded.is_some() && !record.is_from_tfstate(),
    };
    for key in context.graph.instances.keys().filter(|_| is_distinctive) {
        // The errors of an unrelated instance are reported by whatever needs it.
        if let Ok(Some(other)) = declared(context, record, key).await
            && other.is_known()
            && other.digest == record.extras.provider_config
        {
            return Ok(Some(other));
        }
    }
    Ok(recorded)
}

/// Returns the instance of the resource that is declared at the address of a record.
async fn of_resource(
    context: &NodeContext,
    record: &Record,
) -> Result<Option<ProviderNow>, RunError> {
    let Some(index) = context.graph.index(&record.addr) else {
        return Ok(None);
    };
    let key = &context.graph.nodes[index].decl.resource_type.provider_key;
    declared(context, record, key).await
}

/// Configures the instance with this key, if there is one of the record's provider.
async fn declared(
    context: &NodeContext,
    record: &Record,
    key: &str,
) -> Result<Option<ProviderNow>, RunError> {
    let instance = context.graph.instances.get(key);
    if instance.is_none_or(|instance| instance.decl.source != record.origin.provider) {
        return Ok(None);
    }
    context.ephemerals.provide_for_delete(key).await?;
    let configured = context
        .evaluator
        .ask(ConfigureForRecorded(key.to_owned()))
        .await?;
    Ok(Some(configured?))
}

/// Returns an empty configuration for an instance that is no longer declared, if it is known to
/// have had none.
fn unconfigured(graph: &ResourceGraph, record: &Record) -> Option<ProviderNow> {
    let key = record.origin.provider_key.as_str();
    let plugin = graph.installed.get(record.origin.provider.as_str())?;
    let block = &plugin.schema.provider.block;
    let needs_some =
        block.attributes.iter().any(|a| a.required) || block.blocks.iter().any(|b| b.min_items > 0);
    // A state file does not say how its providers were configured.
    let may_have_had_some = record.extras.provider_config.is_some()
        || record.is_from_tfstate() && is_configurable(graph, record);
    let is_usable = !needs_some && !may_have_had_some && !graph.instances.contains_key(key);
    is_usable.then(|| ProviderNow {
        key: key.to_owned(),
        config: Arc::new(empty_value(block)),
        digest: None,
        asleep: false,
    })
}

fn is_configurable(graph: &ResourceGraph, record: &Record) -> bool {
    let plugin = graph.installed.get(record.origin.provider.as_str());
    let block = plugin.map(|plugin| &plugin.schema.provider.block);
    block.is_none_or(|block| !block.attributes.is_empty() || !block.blocks.is_empty())
}

/// Builds the error for records whose provider instance is no longer declared.
pub(crate) fn missing(
    graph: &ResourceGraph,
    key: &str,
    source: &str,
    addresses: &[Address],
) -> RunError {
    let names: Vec<&str> = addresses.iter().map(Address::as_str).collect();
    let mut diagnostic = Diagnostic::error(format!(
        "the provider instance {key} ({source}) is not declared, but records need it: {}",
        names.join(", ")
    ));
    diagnostic.detail = match graph.instances.get(key).map(|other| &other.decl.source) {
        Some(other) if other != source => format!(
            "  ${key} is {other} now; if the provider only has a new name, run \"pravo state \
             replace-provider {source} {other}\""
        ),
        // A key leaves out the `$` of its address, and a nested instance need not have one.
        _ if key.contains(['.', '[']) => format!("  put the instance {key} back for one apply"),
        _ => format!("  put ${key} back for one apply"),
    };
    RunError::of(ErrorKind::Failed, diagnostic)
}
