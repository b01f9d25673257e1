//! Imports an existing object for `$import`.

mod generate;

use super::{PlanGoal, PlanWork, Refreshed, error_of};
use crate::node::ask::{Object, ResourceClient};
use crate::node::context::NodeContext;
use crate::node::record::{GenerationChange, Writer};
use crate::plugin::PluginError;
use crate::provider::ProviderHandle;
use crate::run::RunError;
use crate::secrets::Secrets;
use crate::transaction::{Import, UndoImport};
use pravo_model::branch::WriteOrigin;
use pravo_model::{Operation, Record, Severity};
use pravo_plan::{Reason, Triggers};
use pravo_provider::ImportKey;
use pravo_store::{Version, Versioned};
use std::sync::Arc;

/// Imports the object that a node names, and records it. From then on the node is planned like any
/// other with a record.
pub(super) async fn import(
    context: &NodeContext,
    work: &mut PlanWork,
    plugin: &ProviderHandle,
    refreshed: &mut Refreshed,
) -> Result<(), RunError> {
    let (PlanGoal::Declared(task), Some(index)) = (&work.goal, work.index) else {
        return Ok(());
    };
    let Some(key) = task.import.clone() else {
        return Ok(());
    };

    let id = key.to_string();
    let asked = work.client(context, plugin);
    if !task.provider.is_known() {
        return Err(RunError::failed(format!(
            "{}: can't be imported before the configuration of its provider {} is known; apply \
             the changes that it waits for first",
            context.graph.spell(&work.address),
            context.graph.spelling.provider(&task.provider.key)
        )));
    }

    let found = find(context, work, &asked, &key).await;
    let object = found.map_err(|plugin_error| error_of(context, work, plugin_error))?;
    let writer = Writer {
        graph: &context.graph,
        txn: &work.txn,
        origin: WriteOrigin::default(),
        changes_object: false,
        now: work.now,
        sensitive: &[],
        triggers: &Triggers::default(),
        files: None,
        protects: false,
    };
    let node = &context.graph.nodes[index];

    // The record gets no hash, because no apply has confirmed this configuration.
    let made = writer.record(
        node,
        &object,
        &task.provider,
        "",
        None,
        GenerationChange::Continues,
    );
    let mut record = made.map_err(|plugin_error| {
        RunError::failed(format!(
            "{}: could not record the imported object: {plugin_error}",
            context.graph.spell(&work.address)
        ))
    })?;

    record.applied_at = None;
    record.extras.is_imported = true;
    record.extras.is_planned_import = !task.is_by_hand;
    context.evaluator.note_secrets(&mut record).await;

    // An import ID can contain a password, and a plan would show it.
    let mut secrets = Secrets::default();
    secrets.take(&work.typed.schema.block, &object.data);
    let shown = if secrets.mask(&id) == id && context.evaluator.mask(&id).await == id {
        id
    } else {
        String::new()
    };
    record.extras.imported = Some(shown.clone());

    let kept = Arc::new(keep(context, work, record).await?);
    let generator = context
        .generator
        .as_ref()
        .filter(|it| it.targets.contains(&work.address));
    if task.write || generator.is_some() {
        let config = generate::configuration(&asked, &object).await;
        if let Some(generator) = generator {
            let schema = Arc::clone(&work.typed.block);
            let _ = generator
                .results
                .send((work.address.clone(), schema, config.clone()));
        }
        refreshed.written = Some(config);
    }

    // The node is now planned against the imported object, with any generated configuration.
    if let PlanGoal::Declared(task) = &mut work.goal {
        task.causes.retain(|it| *it == Reason::ReplacementRequested);
        task.causes.insert(0, Reason::Imported(shown));
        task.config = refreshed
            .written
            .clone()
            .unwrap_or(std::mem::take(&mut task.config));
    }

    refreshed.kept = Some(kept.clone());
    refreshed.imported = Some(object);
    work.record = Some(kept);
    Ok(())
}

/// Writes the record of an imported object, unless the plan writes no imports. It takes the place
/// of another object that an earlier plan has imported.
async fn keep(
    context: &NodeContext,
    work: &PlanWork,
    record: Record,
) -> Result<Versioned<Record>, RunError> {
    let unwritten = &context.unwritten;
    if record.extras.is_planned_import && !unwritten.may_write(&context.locker, &record.addr).await
    {
        unwritten.add_import(&record);
        return Ok(Versioned {
            value: record,
            version: Version::new(""),
        });
    }

    let has_ended = |_| RunError::failed("the transaction ended");
    if let Some(earlier) = &work.record {
        let undone = work.transaction.send(UndoImport(Versioned::clone(earlier)));
        undone.await.map_err(has_ended)??;
    }
    let kept = work.transaction.send(Import(record)).await;
    kept.map_err(has_ended)?
}

/// Imports the object and then reads it, because the result of an import is incomplete.
async fn find(
    context: &NodeContext,
    work: &PlanWork,
    asked: &ResourceClient<'_>,
    key: &ImportKey,
) -> Result<Object, PluginError> {
    let imported = context.progress.observed(
        &work.address,
        Operation::Import,
        None,
        asked.import(key),
        |_| None,
    );

    let imported = imported.await;
    let id = &context.evaluator.mask(&key.to_string()).await;
    let (object, warnings) = imported.map_err(|plugin_error| in_context(plugin_error, id))?;
    context.progress.warn(&work.address, warnings);
    if object.data.is_null() {
        return Err(PluginError::refused(format!(
            "there is no {} with the ID {id:?} to import",
            work.type_name
        )));
    }
    Ok(object)
}

/// Adds the import id to each error of a provider.
fn in_context(plugin_error: PluginError, id: &str) -> PluginError {
    let mut diagnostics = plugin_error.diagnostics();
    for diagnostic in &mut diagnostics {
        if diagnostic.severity == Severity::Error {
            diagnostic.summary = format!("can't import {id:?}: {}", diagnostic.summary);
        }
    }
    PluginError::Refused(diagnostics)
}
