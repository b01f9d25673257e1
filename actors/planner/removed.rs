//! Plans the records that are no longer declared.

use super::gate::DestroyGate;
use super::results::bare;
use crate::evaluator::state::ProviderNow;
use crate::graph::TypedSchema;
use crate::node::instance::instance_of;
use crate::node::plan::{Entry, PlanGoal, PlanWork};
use crate::planner::context::RunContext;
use crate::run::RunError;
use crate::transaction::Transaction;
use actix::Addr;
use pravo_model::{Lock, Mode, Record, Time, TransactionId};
use pravo_plan::decide::destroy::{DestroyDecision, DestroyRefusal};
use pravo_plan::reach::{RefreshInputs, read_cause};
use pravo_plan::{Action, PlannedState, Reason, Refresh};
use pravo_store::Versioned;
use std::sync::Arc;

/// The decision for a record that is to be removed.
pub(super) enum RemovalDecision {
    /// Its provider has to be called.
    Work(Box<PlanWork>),
    /// No call is needed, and this is the entry.
    Entry(Box<Entry>),
    /// The record is removed and its object is kept, for this reason.
    Left(Box<Entry>, DestroyRefusal),
    /// No instance of its provider can be used.
    Missing,
    /// Removing the record is forbidden or impossible.
    Failed(RunError),
}

/// A record that is to be removed, and the run that removes it.
pub(super) struct Removal<'a> {
    pub(super) record: &'a Versioned<Record>,
    /// The lock that an earlier run left on the record.
    pub(super) lock: Option<&'a Lock>,
    /// True if the plan destroys all resources.
    pub(super) destroy: bool,
    pub(super) transaction: Addr<Transaction>,
    pub(super) txn: TransactionId,
    pub(super) refresh: Refresh,
    pub(super) now: Time,
}

/// Decides what to do with a record that is undeclared, or is part of a destroy.
pub(super) async fn plan(
    context: &RunContext,
    gate: &DestroyGate,
    removal: Removal<'_>,
) -> RemovalDecision {
    let stored = removal.record;
    let causes = if removal.destroy {
        Vec::new()
    } else {
        vec![Reason::NotInSpecification]
    };
    if stored.mode == Mode::Data {
        return RemovalDecision::Entry(Box::new(bare(
            Action::NoOp,
            causes,
            PlannedState::default(),
        )));
    }
    match gate.removal(stored) {
        DestroyDecision::Destroy => {}
        DestroyDecision::Leave(why) => {
            return RemovalDecision::Left(
                Box::new(bare(Action::Forget, causes, PlannedState::default())),
                why,
            );
        }
        DestroyDecision::Refuse(why) => return RemovalDecision::Failed(gate.refusal(stored, &why)),
    }
    let provider = match instance_of(&context.nodes, stored).await {
        Ok(provider) => provider,
        Err(None) => return RemovalDecision::Missing,
        Err(Some(error)) => return RemovalDecision::Failed(error),
    };
    let typed = match usable_type(context, stored, &provider) {
        Ok(typed) => typed,
        Err(error) => return RemovalDecision::Failed(error),
    };
    RemovalDecision::Work(Box::new(work(context, removal, typed, provider, causes)))
}

/// Returns the schema of a record's type, if its provider can be called now.
pub(super) fn usable_type(
    context: &RunContext,
    record: &Record,
    provider: &ProviderNow,
) -> Result<Arc<TypedSchema>, RunError> {
    let address = || context.graph.spell(&record.addr);
    if !provider.is_known() {
        return Err(RunError::failed(format!(
            "{}: its provider {} cannot be configured before other changes are applied",
            address(),
            context.graph.spelling.provider(&provider.key)
        )));
    }
    context.graph.type_of(record).cloned().ok_or_else(|| {
        let named = context.graph.named(&record.origin.provider);
        RunError::failed(format!(
            "{}: the provider {named} has no resource {}",
            address(),
            record.origin.type_name
        ))
    })
}

fn work(
    context: &RunContext,
    removal: Removal<'_>,
    typed: Arc<TypedSchema>,
    provider: ProviderNow,
    causes: Vec<Reason>,
) -> PlanWork {
    let Removal {
        record: stored,
        lock,
        transaction,
        txn,
        refresh,
        now,
        ..
    } = removal;
    let declared = context
        .graph
        .index(&stored.addr)
        .map(|index| &context.graph.nodes[index]);
    let age = declared
        .map_or(&context.graph.default_age, |node| &node.age)
        .clone();
    let refresh_inputs = RefreshInputs {
        refresh,
        age: &age,
        own_age: declared.is_some_and(|node| node.own_age),
        looked_at: true,
        lock,
        provider_config: Some(&provider.summary),
    };
    let read = read_cause(stored, &refresh_inputs, now);
    PlanWork {
        address: stored.addr.clone(),
        index: None,
        mode: stored.mode,
        type_name: stored.origin.type_name.clone(),
        source: stored.origin.provider.clone(),
        typed,
        age,
        record: Some(Arc::new(stored.clone())),
        earlier: None,
        provider: context
            .nodes
            .providers
            .of_instance(&provider, &stored.origin.provider),
        goal: PlanGoal::Delete {
            read,
            causes,
            provider,
        },
        transaction,
        txn,
        now,
    }
}
