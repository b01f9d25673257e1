//! Upgrades the records of nodes that a command reads, but does not plan.
//!
//! After a provider is upgraded, only that provider can read its older records. A plan asks it for
//! each node that it visits. But the provider of a delete may be configured from a cluster that is
//! not visited, and an output of a partial plan may read resources that are left out.

use crate::evaluator::{ConfigureForRecorded, FindOlderRecords, NoteUpgraded};
use crate::node::ask::ResourceClient;
use crate::node::context::NodeContext;
use crate::run::RunError;
use pravo_model::{Address, Data, Record};

/// Gives the evaluator the objects of older schemas among some nodes and their dependencies.
pub(crate) async fn upgrade_records(
    context: &NodeContext,
    nodes: Vec<Address>,
) -> Result<(), RunError> {
    let question = FindOlderRecords(nodes);
    for (index, record) in context.evaluator.ask(question).await? {
        if let Some(object) = upgraded(context, index, &record).await {
            context.evaluator.ask(NoteUpgraded(index, object)).await?;
        }
    }
    Ok(())
}

/// Returns the object of a node's record in the present schema, if its provider can upgrade it.
///
/// After an error the node's values stay unknown. A broken provider of a resource that is left out
/// must not stop the command, and its error may quote secrets that nothing masks yet.
async fn upgraded(context: &NodeContext, index: usize, record: &Record) -> Option<Data> {
    let node = &context.graph.nodes[index];
    let resource_type = &node.decl.resource_type;
    let key = resource_type.provider_key.to_string();

    context.ephemerals.provide_for_delete(&key).await.ok()?;
    let configured = context.evaluator.ask(ConfigureForRecorded(key)).await;
    let instance = configured.ok()?.ok().filter(|it| it.is_known())?;

    let provider = context
        .providers
        .of_instance(&instance, &resource_type.source);
    let plugin = provider.acquire().await.ok()?;
    let client = ResourceClient {
        plugin: &plugin,
        type_name: &resource_type.type_name,
        typed: &node.typed,
        named: context.graph.named(&resource_type.source),
        meta: None,
    };
    Some(client.stored(record).await.ok()?.data)
}
