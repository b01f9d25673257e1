//! Upgrades the records that the configuration of a provider reads.
//!
//! After a provider is upgraded, only that provider can read its older records. A plan asks it for
//! each node that it visits. A delete visits none, and yet needs the recorded address of a cluster.

use crate::evaluator::{ConfigureForRecorded, FindOlderInputs, NoteUpgraded};
use crate::node::ask::ResourceClient;
use crate::node::context::NodeContext;
use crate::run::RunError;
use pravo_model::{Data, Record};

/// Gives the evaluator the objects of older schemas that an instance reads.
pub(super) async fn upgrade_inputs(context: &NodeContext, key: &str) -> Result<(), RunError> {
    let question = FindOlderInputs(key.to_owned());
    for (index, record) in context.evaluator.ask(question).await? {
        if let Some(object) = upgraded(context, index, &record).await? {
            context.evaluator.ask(NoteUpgraded(index, object)).await?;
        }
    }
    Ok(())
}

/// Returns the object of a node's record in the present schema, if its provider can upgrade it. The
/// provider's error is dropped, because it may quote secrets that nothing masks yet.
async fn upgraded(
    context: &NodeContext,
    index: usize,
    record: &Record,
) -> Result<Option<Data>, RunError> {
    let node = &context.graph.nodes[index];
    let resource_type = &node.decl.resource_type;
    let key = resource_type.provider_key.to_string();

    context.ephemerals.provide_for_delete(&key).await?;
    let instance = context.evaluator.ask(ConfigureForRecorded(key)).await??;
    if !instance.is_known() {
        return Ok(None);
    }

    let provider = context
        .providers
        .of_instance(&instance, &resource_type.source);
    let Ok(plugin) = provider.acquire().await else {
        return Ok(None);
    };
    let client = ResourceClient {
        plugin: &plugin,
        type_name: &resource_type.type_name,
        typed: &node.typed,
        named: context.graph.named(&resource_type.source),
        meta: None,
    };
    Ok(client.stored(record).await.ok().map(|it| it.data))
}
