//! Finds the states of other roots whose locations come from a resource or a data source.
//!
//! Loading a root does not reach them. A saved plan has to compare their outputs too, before it
//! changes anything.

use crate::context::{Context, UpstreamState};
use crate::error::Error;
use pravo_actors::PluginInfo;
use pravo_model::{Address, Data, Schema};
use pravo_plan::Plan;
use pravo_spec::{Specified, fill_nodes};
use pravo_store::Records;
use std::collections::{BTreeMap, HashMap};

/// Evaluates the root with the values of a saved plan, if the plan has outputs of a state that has
/// not been asked for. [`Context::changed_outputs`] then covers that state.
pub(super) fn ask_for(
    context: &Context,
    plan: &Plan,
    records: &Records,
    installed: &BTreeMap<String, PluginInfo>,
) {
    if !context.has_unasked_states() {
        return;
    }

    let changes: HashMap<_, _> = plan
        .changes
        .iter()
        .chain(&plan.own_answers)
        .map(|it| (&it.address, it))
        .collect();
    let mut object_of = |address: &Address| {
        if let Some(change) = changes.get(address)
            && let Some(object) = &change.after
        {
            let schema = Schema {
                version: 0,
                block: (*change.schema).clone(),
            };
            return Some((schema, Data::clone(object)));
        }

        let record = records.get(address)?;
        let schemas = &installed.get(&*record.origin.provider)?.schema;
        let schema = schemas.types(record.mode).get(&*record.origin.type_name)?;
        Some((
            schema.clone(),
            crate::schemas::recorded(record, None, schema)?,
        ))
    };

    // A state that is missed here is still compared when the apply first reads it.
    ask_with(context, &mut object_of).ok();
}

fn ask_with(context: &Context, object_of: &mut pravo_spec::Recorded<'_>) -> Result<(), Error> {
    let mut specification = context.cached_config()?;
    specification.resolve_containers(object_of)?;
    let root = specification.language()?;
    fill_nodes(root, object_of)?;

    for read in root.remote_reads() {
        if let Some(source) = &read.source
            && let Some(upstream) = UpstreamState::of(source, context)?
        {
            context.note_names(&upstream, &read.names);
            context.pinned_outputs(&upstream)?;
        }
    }
    Ok(())
}
