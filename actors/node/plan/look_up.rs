//! Reads a data source during a plan, and compares the result with its record.

use super::{Entry, PlanWork, PlannedNode, Refreshed, shown_id};
use crate::evaluator::state::VisitTask;
use crate::node::ask::ResourceClient;
use crate::node::context::NodeContext;
use crate::node::convert::refusal;
use crate::plugin::PluginError;
use crate::provider::ReadKey;
use crate::transaction::ClearLock;
use pravo_model::{Action as Done, Data, Diagnostic, Mode, Operation, SparseBox};
use pravo_plan::drift::ReadResult;
use pravo_plan::normal::canonical;
use pravo_plan::reach::ReadCause;
use pravo_plan::{Action, Age, PlannedState, ReadKind, Reason};
use pravo_provider::object::normalise;
use pravo_store::InheritLocks;
use std::sync::Arc;

pub(super) async fn look_up(
    context: &NodeContext,
    work: &PlanWork,
    task: &VisitTask,
    asked: &ResourceClient<'_>,
    refreshed: &mut Refreshed,
) -> Result<PlannedNode, PluginError> {
    let foreign = work.foreign_record(context);
    if let Some((record, decl)) = foreign.filter(|(record, _)| record.mode == Mode::Managed) {
        let why = "a data source would replace its object";
        let error = refusal(record, decl, why, &context.graph.spelling);
        return Err(PluginError::Refused(vec![error]));
    }
    let id_of = |(answer, _): &(Data, Vec<Diagnostic>)| shown_id(&work.typed, answer);
    let (answer, warnings) = context
        .progress
        .observed(
            &work.address,
            Operation::Read,
            None,
            answer_of(work, task, asked),
            id_of,
        )
        .await?;
    context.progress.warn(&work.address, warnings);
    clear_stale_lock(context, work, task).await?;

    // Terraform's file may have null for an absent block, where an answer has an empty one.
    let block = &work.typed.schema.block;
    let recorded = match work.record.as_ref().filter(|_| foreign.is_none()) {
        Some(record) => Some(
            work.typed
                .object(record)
                .map(|object| canonical(block, normalise(block, object)))
                .map_err(|error| PluginError::refused(format!("its record: {error}")))?,
        ),
        None => None,
    };
    let same = recorded.as_ref() == Some(&answer);
    refreshed.found = Some(if same {
        ReadResult::Same
    } else {
        ReadResult::Differs
    });
    let mut reasons = task.causes.clone();
    if same && task.causes.is_empty() {
        note_read(context, work, task, refreshed);
        let read = match &task.read {
            Some(ReadCause::Forced(reason)) => reason.clone(),
            _ => Reason::Refreshed(false),
        };
        reasons.extend([read, Reason::Skipped]);
        return Ok(PlannedNode::Same {
            reasons,
            news: None,
        });
    }
    let read = match (&recorded, same) {
        (None, _) => Some(ReadKind::First),
        (Some(_), false) => {
            reasons.push(Reason::DataDiffers);
            if task.read == Some(ReadCause::Forced(Reason::ProviderConfigChanged)) {
                reasons.push(Reason::ProviderConfigChanged);
            }
            Some(ReadKind::Differs)
        }
        (Some(_), true) => None,
    };
    reasons.sort();
    let mut entry = answered(work, task, recorded, answer, reasons, read);
    entry.planned_state.files = work.files_seen(context, task);
    Ok(PlannedNode::Entry(Box::new(entry)))
}

/// Asks the provider, unless it has had the same question in this plan and would answer the same.
async fn answer_of(
    work: &PlanWork,
    task: &VisitTask,
    asked: &ResourceClient<'_>,
) -> Result<(Data, Vec<Diagnostic>), PluginError> {
    let read = asked.look_up(&task.config);
    let Some(hash) = task.hash.as_ref().filter(|_| task.shares_answer) else {
        return read.await;
    };

    let key = ReadKey {
        plan: work.txn.clone(),
        type_name: work.type_name.to_string(),
        config_hash: hash.clone(),
    };
    asked
        .plugin
        .shared_answers()
        .get(key, &task.config, read)
        .await
}

/// Removes the lock that a dead process left, if that lock was the reason for the read.
async fn clear_stale_lock(
    context: &NodeContext,
    work: &PlanWork,
    task: &VisitTask,
) -> Result<(), PluginError> {
    if let Some(ReadCause::Forced(Reason::LockLeft(..))) = &task.read
        && context.unwritten.may_clear_lock(&work.address)
    {
        let cleared = work
            .transaction
            .send(ClearLock(work.address.clone(), InheritLocks::Any));
        if cleared.await.is_err() {
            return Err(PluginError::refused("the transaction ended"));
        }
    }
    Ok(())
}

/// Updates the record of an unchanged data source, if that can spare a later plan the read.
fn note_read(context: &NodeContext, work: &PlanWork, task: &VisitTask, refreshed: &mut Refreshed) {
    if let Some(stored) = &work.record
        && (matches!(*work.age, Age::Every(..))
            || work.has_other_provider_config()
            || work.has_other_files())
    {
        let mut next = stored.value.clone();
        next.extras.provider_config = task.provider.summary.clone();
        next.extras.files = work.files_seen(context, task);
        next.refreshed_at = Some(work.now);
        next.updated_at = Some(work.now);
        next.txn = Some(work.txn.clone());
        refreshed.update_record(stored, next, Done::Refresh);
    }
}

fn answered(
    work: &PlanWork,
    task: &VisitTask,
    recorded: Option<Data>,
    answer: Data,
    reasons: Vec<Reason>,
    read: Option<ReadKind>,
) -> Entry {
    let answer = Arc::new(answer);
    Entry {
        action: if read.is_some() {
            Action::Read
        } else {
            Action::NoOp
        },
        before: recorded.map(Arc::new),
        after: Some(Arc::clone(&answer)),
        reasons,
        extras: SparseBox::default(),
        read,
        gone: false,
        drifted: false,
        planned_state: Box::new(PlannedState {
            planned: answer,
            schema_version: work.typed.schema.version,
            config_hash: task.hash.as_deref().map(Box::from),
            ..PlannedState::default()
        }),
    }
}
