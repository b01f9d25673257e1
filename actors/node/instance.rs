//! Chooses the provider instance that reads or destroys a recorded object.
//!
//! The wrong one looks in another region or account: it forgets the object, or destroys another one
//! of the same name. Instances can be renamed, so the recorded key alone does not decide. Nor does
//! the digest of the configuration, which leaves out the credentials.

use crate::evaluator::ConfigureForRecorded;
use crate::evaluator::state::ProviderNow;
use crate::graph::ResourceGraph;
use crate::node::context::NodeContext;
use crate::node::upgrade::upgrade_records;
use crate::run::{ErrorKind, RunError};
use pravo_model::terraform::ProviderName;
use pravo_model::{Address, Deposed, Diagnostic, ProviderConfig, Record, Spelling};
use pravo_plan::propose::empty_value;
use pravo_plan::reach::has_other_provider_config;
use std::sync::Arc;

/// An instance, or `Err(None)` if there is none, or what is wrong with its configuration.
type Chosen = Result<ProviderNow, Option<RunError>>;

/// Returns the instance for the object of a record.
pub(crate) async fn instance_of(context: &NodeContext, record: &Record) -> Chosen {
    let instance = match declared_for(context, record).await? {
        Some(instance) => instance,
        None => unconfigured(&context.graph, record).ok_or(None)?,
    };
    refuse_other_place(&context.graph, record, &instance)?;
    Ok(instance)
}

/// Fails if the leftover of a test would be looked for with another configuration, where a namesake
/// may stand. One that reads resources or data sources follows the test's own state.
fn refuse_other_place(
    graph: &ResourceGraph,
    record: &Record,
    instance: &ProviderNow,
) -> Result<(), RunError> {
    let declared = graph.instances.get(&instance.key);
    if graph.conventions.test != Some(pravo_spec::suite::TestPhase::LateCleanup)
        || declared.is_some_and(|it| !it.dependencies.is_empty())
        || record.extras.provider_config.digest == instance.summary.digest
    {
        return Ok(());
    }

    let error = RunError::failed(format!(
        "{}: the test made it with another configuration of the provider {}",
        graph.spell(&record.addr),
        graph.spelling.provider(&instance.key)
    ));
    Err(error.with_advice("clean up with the text and the variables that the test had"))
}

/// Returns the instance for an object that is replaced. The plan has found it through the instance
/// of its resource, so that one serves if the recorded one is gone.
pub(crate) async fn instance_of_replaced(context: &NodeContext, record: &Record) -> Chosen {
    match declared_for(context, record).await? {
        Some(instance) => Ok(instance),
        None => of_resource(context, record).await?.ok_or(None),
    }
}

/// Returns the instance for a deposed object. Its record may have only the key of that instance.
pub(crate) async fn instance_of_deposed(
    context: &NodeContext,
    record: &Record,
    old: &Deposed,
) -> Chosen {
    if old.provider_config.is_some() || pravo_model::mock::is_mock(&old.provider_key) {
        return instance_of(context, &record.of_deposed(old)).await;
    }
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

/// Returns the instance that is shown to have the recorded configuration, whatever it is called
/// now. If there is none, returns the one with the recorded key, or else the one that the resource
/// names if it differs only in its secrets.
async fn declared_for(
    context: &NodeContext,
    record: &Record,
) -> Result<Option<ProviderNow>, RunError> {
    if let Some(mock) = ProviderNow::of_mock(&record.origin.provider_key) {
        return Ok(Some(mock));
    }

    let config = &record.extras.provider_config;
    let is_as_recorded = |instance: &ProviderNow| {
        instance.is_known() && !has_other_provider_config(record, &instance.summary)
    };

    let by_key = declared(context, record, &record.origin.provider_key).await?;
    if by_key.as_ref().is_some_and(is_as_recorded) {
        return Ok(by_key);
    }
    let named = of_resource(context, record).await?;
    if named.as_ref().is_some_and(is_as_recorded) {
        return Ok(named);
    }

    let mut alike = alike_instances(context, record).await;
    if may_stand_in(record, &alike, by_key.is_some()) {
        if by_key.as_ref().is_some_and(ProviderNow::is_known) {
            return Err(reconfigured(record, &alike[0], &context.graph.spelling));
        }
        return Ok(alike.pop());
    }

    match (by_key, alike.first()) {
        (Some(by_key), Some(other)) if config.has_other_origins(&by_key.summary) => {
            Err(ambiguous(record, other, &context.graph.spelling))
        }
        (Some(by_key), _) => Ok(Some(by_key)),
        (None, _) => Ok(named.filter(|it| it.is_known() && it.summary.digest == config.digest)),
    }
}

/// Returns the instances that nothing in a record tells from the one that wrote it. Those with
/// equal configurations count as one.
async fn alike_instances(context: &NodeContext, record: &Record) -> Vec<ProviderNow> {
    let config = &record.extras.provider_config;
    let mut alike: Vec<ProviderNow> = Vec::new();
    for key in context.graph.instances.keys() {
        // The errors of an unrelated instance are reported by whatever needs it.
        if let Ok(Some(other)) = declared(context, record, key).await
            && other.is_known()
            && other.summary.digest == config.digest
            && (config.secrets.is_none() || other.summary.secrets == config.secrets)
            && alike.iter().all(|known| known.config != other.config)
        {
            alike.push(other);
        }
    }
    alike
}

/// Returns true if just one instance is `alike`, and the record says enough to rely on that.
fn may_stand_in(record: &Record, alike: &[ProviderNow], is_key_declared: bool) -> bool {
    let config = &record.extras.provider_config;
    let says_enough = match (&config.secrets, &config.digest) {
        (Some(secrets), _) => !secrets.is_computed,
        (None, Some(_)) => !config.is_hidden(),
        (None, None) => is_key_declared && !record.is_from_tfstate(),
    };
    says_enough && alike.len() == 1
}

/// Builds the error for a record whose instance seems to have swapped its name with another.
fn ambiguous(record: &Record, other: &ProviderNow, spelling: &Spelling) -> RunError {
    let key = spelling.provider(&record.origin.provider_key);
    let error = RunError::failed(format!(
        "{}: it is not certain which provider instance has its object: {key} made it, but {} now \
         reads the secrets that {key} read then",
        spelling.of(&record.addr),
        spelling.provider(&other.key)
    ));
    error.with_advice(&format!(
        "call the instance that has the object {key} for one apply"
    ))
}

/// Builds the error for a record whose instance points elsewhere now, as with the variables of
/// another environment, while another instance points to its object.
fn reconfigured(record: &Record, other: &ProviderNow, spelling: &Spelling) -> RunError {
    let key = spelling.provider(&record.origin.provider_key);
    let other = spelling.provider(&other.key);
    let error = RunError::failed(format!(
        "{}: its provider {key} has another configuration than it had, and {other} has the old one",
        spelling.of(&record.addr),
    ));
    error.with_advice(&format!(
        "check the variables and the workspace; to destroy the object through {other}, name that \
         provider in its block for one apply"
    ))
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
    let Some(instance) = instance.filter(|it| it.decl.source == record.origin.provider) else {
        return Ok(None);
    };
    context.ephemerals.provide_for_delete(key).await?;

    let configure = || context.evaluator.ask(ConfigureForRecorded(key.to_owned()));
    let mut configured = configure().await??;
    if !configured.is_known() {
        Box::pin(upgrade_records(context, instance.dependencies.to_vec())).await?;
        configured = configure().await??;
    }
    Ok(Some(configured))
}

/// Returns an empty configuration for an instance that is no longer declared, if it is known to
/// have had none.
fn unconfigured(graph: &ResourceGraph, record: &Record) -> Option<ProviderNow> {
    let key = record.origin.provider_key.as_str();
    let plugin = graph.installed.get(record.origin.provider.as_str())?;
    let block = &plugin.schema.provider.block;
    let needs_some =
        block.attributes.iter().any(|a| a.required) || block.blocks.iter().any(|b| b.min_items > 0);

    // A state file does not say how its providers were configured. But Terraform needs no block for
    // the default configuration of the root module, so a folder may never have had one.
    let name = ProviderName::of_key(&record.origin.provider, key);
    let is_implied = graph.conventions.syntax.implies_default_providers()
        && name.modules.is_empty()
        && name.alias.is_none()
        && name.key() == key;
    let may_have_had_some = record.extras.provider_config.digest.is_some()
        || record.is_from_tfstate() && is_configurable(graph, record) && !is_implied;
    let is_usable = !needs_some && !may_have_had_some && !graph.instances.contains_key(key);
    is_usable.then(|| ProviderNow {
        key: key.to_owned(),
        config: Arc::new(empty_value(block)),
        summary: ProviderConfig::EMPTY,
        asleep: false,
        is_never_known: false,
    })
}

pub(crate) fn is_configurable(graph: &ResourceGraph, record: &Record) -> bool {
    has_settings(graph, &record.origin.provider)
}

/// Returns false if the `provider` block of a source takes no arguments.
pub(crate) fn has_settings(graph: &ResourceGraph, source: &str) -> bool {
    let plugin = graph.installed.get(source);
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
    let names = graph.spelling.all(addresses);
    let (name, declaration) = graph.spelling.syntax.provider_instance(source, key);
    let mut diagnostic = Diagnostic::error(format!(
        "the provider instance {name} ({source}) is not declared, but records need it: {}",
        names.join(", ")
    ));
    diagnostic.detail = match graph.instances.get(key).map(|other| &other.decl.source) {
        Some(other) if other != source => format!(
            "  {declaration} is {other} now; if the provider only has a new name, run {}",
            graph.command(&format!("state replace-provider {source} {other}"))
        ),
        _ => format!("  put {declaration} back for one apply"),
    };
    if graph
        .instances
        .values()
        .any(|other| other.decl.source == source)
    {
        diagnostic
            .detail
            .push_str("; if it only has a new name, declare it under both");
    }
    RunError::of(ErrorKind::Failed, diagnostic)
}
