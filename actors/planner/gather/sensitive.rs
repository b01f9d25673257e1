//! Marks the parts of a plan that are sensitive although their schemas do not say so.

use crate::evaluator::{CheckLabels, FindSecrets, KnownSecrets};
use crate::planner::context::RunContext;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use crate::secrets::{NodeSecrets, Secrets, recorded_paths};
use pravo_model::{PathSet, Record};
use pravo_plan::{Change, Path};

/// Returns the parts of an object that its record names as sensitive.
pub(super) fn recorded(record: Option<&Record>) -> Vec<Path> {
    record.map(recorded_paths).unwrap_or_default()
}

/// Marks what is made from sensitive values, in the objects as they are and as they will be.
pub(in crate::planner) async fn mark(
    context: &RunContext,
    records: &RecordIndex,
    changes: &mut [Change],
) -> Result<(), RunError> {
    let declared = changes.iter().filter(|change| !change.removed);
    let addresses = declared.map(|change| change.address.clone()).collect();
    context.evaluator.ask(CheckLabels(addresses)).await??;

    let mut newly_hidden = NodeSecrets::default();
    for change in changes.iter_mut() {
        let asked = FindSecrets(change.address.clone(), change.provider.clone());
        let given = context.evaluator.ask(asked).await?;
        let block = &change.schema;
        let (mut recorded, mut is_converted) = (NodeSecrets::default(), false);
        if let (Some(record), Some(object)) = (records.get(&change.address), &change.before)
            && (!record.extras.sensitive.is_empty() || Secrets::are_in(block))
        {
            recorded = NodeSecrets::of_record(block, record, object);
            // After a conversion the secrets of the record may be in other attributes.
            if let Some(typed) = context.graph.type_of(record)
                && record.origin.type_name != change.type_name
                && let Ok(old) = typed.object(record)
            {
                recorded = NodeSecrets::of_record(&typed.block, record, &old);
                is_converted = true;
            }
            let paths = &mut change.extras.sensitive_before;
            recorded.mark(&given.provider, block, object, paths);
        }
        if let (Some(node), Some(object)) = (&given.node, &change.before)
            && !node.is_empty()
        {
            let marked = PathSet::from_iter(change.extras.sensitive_before.iter().cloned());
            newly_hidden.add_newly_hidden(node, object, &marked);
            let mut copies = node.copies_in_old(block, object);
            copies.retain(|path| !marked.covers(path));
            if !copies.is_empty() {
                change.extras.sensitive_before.extend(copies);
            }
        }
        if let Some(object) = &change.after
            && (given.node.is_some() || !change.extras.sensitive_before.is_empty())
        {
            let mut paths = Vec::new();
            let secrets = given.node.as_deref().unwrap_or(&recorded);
            secrets.mark(&given.provider, block, object, &mut paths);
            if is_converted {
                recorded.mark(&given.provider, block, object, &mut paths);
            }
            if !paths.is_empty() {
                change.extras.sensitive = paths;
            }
        }
        if !change.extras.deposed.is_empty() {
            let secrets = context.evaluator.ask(KnownSecrets).await?;
            for id in &mut change.extras.deposed {
                id.take_if(|id| secrets.is_in(id));
            }
        }
    }

    if !newly_hidden.is_empty() {
        changes
            .iter_mut()
            .for_each(|it| hide_old_copies(it, &newly_hidden));
    }
    Ok(())
}

/// Marks where an old object repeats a value that this plan makes sensitive in any resource.
fn hide_old_copies(change: &mut Change, newly_hidden: &NodeSecrets) {
    let Some(object) = &change.before else {
        return;
    };
    let mut copies = Vec::new();
    newly_hidden.mark(&NodeSecrets::default(), &change.schema, object, &mut copies);

    let marked = PathSet::from_iter(change.extras.sensitive_before.iter().cloned());
    copies.retain(|path| !marked.covers(path));
    if !copies.is_empty() {
        change.extras.sensitive_before.extend(copies);
    }
}
