//! Asks a provider about an existing object once more, before or after the steps of an apply.

use super::ask::{Object, ProviderPlan, ResourceClient};
use super::context::NodeContext;
use crate::diagnostics::{about, not_ready};
use crate::evaluator::{ConfigureForRecorded, EvaluateConfig};
use crate::graph::GraphNode;
use crate::graph::ephemerals::EphemeralReader;
use crate::plugin::PluginError;
use crate::run::{ErrorKind, RunError};
use pravo_model::{Block, Data, Record};
use pravo_plan::Action;
use pravo_plan::refreshed::differing_arguments;

/// Returns what the provider of a node plans for its record now, or `None` if that provider can't
/// be configured before the apply. With `anew` the object is replaced in any case.
pub(crate) async fn plan_again(
    context: &NodeContext,
    index: usize,
    record: &Record,
    anew: bool,
) -> Result<Option<ProviderPlan>, RunError> {
    let node = &context.graph.nodes[index];
    let config = config_of(context, index).await?;

    with_client(context, node, async |client| {
        let prior = client.stored(record).await?;
        client
            .propose(&prior, record.tainted, node.wants(&config, anew))
            .await
    })
    .await
}

/// Like [`plan_again`], for an object that was just read.
pub(crate) async fn plan_from(
    context: &NodeContext,
    index: usize,
    prior: &Object,
) -> Result<Option<ProviderPlan>, RunError> {
    let node = &context.graph.nodes[index];
    let config = config_of(context, index).await?;

    with_client(context, node, async |client| {
        client
            .propose(prior, false, node.wants(&config, false))
            .await
    })
    .await
}

/// Reads the object of a record, and returns true unless its provider then plans no change.
pub(crate) async fn may_need_change(context: &NodeContext, index: usize, record: &Record) -> bool {
    let node = &context.graph.nodes[index];
    let Ok(config) = config_of(context, index).await else {
        return true;
    };

    let action = with_client(context, node, async |client| {
        let (found, _) = client.refresh(&client.stored(record).await?).await?;
        if found.data.is_null() {
            return Ok(Action::Create);
        }
        let wanted = node.wants(&config, false);
        Ok(client.propose(&found, record.tainted, wanted).await?.action)
    });
    !matches!(action.await, Ok(Some(Action::NoOp)))
}

/// Reads a data source. Returns `None` if its configuration or that of its provider is not known.
pub(crate) async fn look_up_again(
    context: &NodeContext,
    index: usize,
) -> Result<Option<Data>, RunError> {
    let config = config_of(context, index).await?;
    if !config.is_wholly_known() {
        return Ok(None);
    }

    with_client(context, &context.graph.nodes[index], async |client| {
        let (answer, _) = client.look_up(&config).await?;
        Ok(answer)
    })
    .await
}

async fn config_of(context: &NodeContext, index: usize) -> Result<Data, RunError> {
    context
        .ephemerals
        .provide(EphemeralReader::Node(index))
        .await?;
    let question = EvaluateConfig(context.graph.nodes[index].decl.address.clone());
    Ok(context.evaluator.ask(question).await??)
}

/// Reads the object of a node. Returns `None` as [`plan_again`] does.
pub(crate) async fn read_again(
    context: &NodeContext,
    index: usize,
    prior: &Object,
) -> Result<Option<Object>, RunError> {
    with_client(context, &context.graph.nodes[index], async |client| {
        let (found, _) = client.refresh(prior).await?;
        Ok(found)
    })
    .await
}

/// Says in which arguments an object that was read again differs from the one that a plan has read.
pub(crate) fn differing_since_plan(block: &Block, prior: &Data, found: &Data) -> Option<String> {
    if found.is_null() {
        return Some("its object has been deleted since the plan read it".to_owned());
    }

    let names = differing_arguments(block, prior, found);
    (!names.is_empty()).then(|| {
        format!(
            "its object has changed in {} since the plan read it",
            names.join(", ")
        )
    })
}

/// Makes a call to the provider of a node, at the place where its object is now.
async fn with_client<T>(
    context: &NodeContext,
    node: &GraphNode,
    call: impl AsyncFnOnce(ResourceClient<'_>) -> Result<T, PluginError>,
) -> Result<Option<T>, RunError> {
    let (graph, decl) = (&context.graph, &node.decl);
    let resource_type = &decl.resource_type;
    let key = &resource_type.provider_key;

    context.ephemerals.provide_for_delete(key).await?;
    let provider = context
        .evaluator
        .ask(ConfigureForRecorded(key.to_string()))
        .await??;
    if !provider.is_known() {
        return Ok(None);
    }

    let instance = context
        .providers
        .of_instance(&provider, &resource_type.source);
    let plugin = instance.acquire().await;
    let plugin = plugin.map_err(|problem| not_ready(key, problem, &graph.spelling))?;
    let client = ResourceClient {
        plugin: &plugin,
        type_name: &resource_type.type_name,
        typed: &node.typed,
        named: graph.named(&resource_type.source),
        meta: graph
            .undeclared
            .provider_meta(&decl.address, decl.mode, &resource_type.type_name),
    };

    call(client).await.map(Some).map_err(|problem| {
        let diagnostics = problem.diagnostics().into_iter();
        RunError {
            error_kind: ErrorKind::Failed,
            diagnostics: diagnostics
                .map(|it| about(&decl.address, it, &graph.spelling))
                .collect(),
        }
    })
}
