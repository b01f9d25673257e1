//! The input and the report of a node's provider calls in a plan.

use crate::evaluator::state::{ProviderNow, VisitTask};
use crate::graph::TypedSchema;
use crate::named_files::are_unchanged;
use crate::node::ask::ResourceClient;
use crate::node::context::NodeContext;
use crate::provider::{ProviderHandle, ProviderRef};
use crate::run::RunError;
use crate::transaction::Transaction;
use actix::Addr;
use pravo_model::{Address, Data, Mode, Name, Record, SparseBox, Time, TransactionId};
use pravo_plan::drift::ReadResult;
use pravo_plan::reach::{ReadCause, has_other_provider_config, only_lacks_hash};
use pravo_plan::{Action, Age, ChangeExtras, PlannedState, ReadKind, Reason};
use pravo_spec::NodeDecl;
use pravo_store::Versioned;
use std::sync::Arc;

/// The provider calls that one node has to make.
pub(crate) struct PlanWork {
    pub(crate) address: Address,
    /// The index of the node, if it is declared.
    pub(crate) index: Option<usize>,
    pub(crate) mode: Mode,
    pub(crate) type_name: Name,
    pub(crate) source: Name,
    pub(crate) typed: Arc<TypedSchema>,
    pub(crate) age: Arc<Age>,
    pub(crate) record: Option<Arc<Versioned<Record>>>,
    /// The reason and the result, if an earlier pass of this plan has read the record.
    pub(crate) earlier: Option<(ReadCause, ReadResult)>,
    pub(crate) goal: PlanGoal,
    pub(crate) provider: ProviderRef,
    pub(crate) transaction: Addr<Transaction>,
    pub(crate) txn: TransactionId,
    pub(crate) now: Time,
}

impl PlanWork {
    /// Returns the client that makes the calls.
    pub(super) fn client<'a>(
        &'a self,
        context: &'a NodeContext,
        plugin: &'a ProviderHandle,
    ) -> ResourceClient<'a> {
        let blocks = &context.graph.undeclared;
        ResourceClient {
            plugin,
            type_name: &self.type_name,
            typed: &self.typed,
            named: context.graph.named(&self.source),
            meta: blocks.provider_meta(&self.address, self.mode, &self.type_name),
        }
    }

    /// Returns true if the provider is configured differently than when the record was written.
    pub(super) fn has_other_provider_config(&self) -> bool {
        let provider = self.goal.provider();
        let differs = |record: &Record| has_other_provider_config(record, &provider.summary);
        provider.is_known() && self.record.as_ref().is_some_and(|kept| differs(kept))
    }

    /// Returns true if the node is planned only because its record comes from Terraform's file.
    pub(super) fn only_lacks_hash(&self) -> bool {
        match (&self.goal, &self.record) {
            (PlanGoal::Declared(task), Some(record)) => only_lacks_hash(record, &task.causes),
            _ => false,
        }
    }

    /// Returns true if the files that the configuration names may differ from the recorded ones.
    pub(super) fn has_other_files(&self) -> bool {
        let (PlanGoal::Declared(task), Some(record)) = (&self.goal, &self.record) else {
            return false;
        };
        !are_unchanged(record.extras.files.as_ref(), task.files.as_ref())
    }

    /// Returns the digest of the files that the provider has just seen, if the record keeps one.
    pub(super) fn files_seen(&self, context: &NodeContext, task: &VisitTask) -> Option<Name> {
        let node = &context.graph.nodes[self.index?];
        if !node.tracks_files {
            return None;
        }
        let config = node.tracked_part(&task.config);
        context
            .files
            .after_call(&config, &self.typed.kind, task.files.as_ref())
    }

    /// Returns true if the provider takes a secret from elsewhere than the record says. Only an
    /// apply may record that, because it decides in which account the object is destroyed.
    pub(super) fn has_other_secret_origins(&self) -> bool {
        let now = &self.goal.provider().summary;
        let record = self.record.as_ref();
        record.is_some_and(|record| record.extras.provider_config.has_other_origins(now))
    }

    /// Returns the record and the declared node, if the record has to be converted for this work.
    pub(super) fn foreign_record<'a>(
        &'a self,
        context: &'a NodeContext,
    ) -> Option<(&'a Record, &'a NodeDecl)> {
        let (record, decl) = (
            &self.record.as_ref()?.value,
            &context.graph.nodes[self.index?].decl,
        );
        // A destroy and a drift check take the record as it is.
        let origin = &record.origin;
        let is_own = (self.mode, &self.type_name, &self.source)
            == (record.mode, &origin.type_name, &origin.provider);
        (!is_own).then_some((record, decl))
    }

    /// Returns what this plan's read of the object found: the one just now, else an earlier one.
    pub(super) fn found(&self, now: Option<ReadResult>) -> Option<ReadResult> {
        now.or(self.earlier.as_ref().map(|(_, found)| *found))
    }
}

/// The facts that the planner gives a declared node when it starts its actor.
pub(crate) struct NodeInput {
    pub(crate) index: usize,
    pub(crate) record: Option<Arc<Versioned<Record>>>,
    pub(crate) earlier: Option<(ReadCause, ReadResult)>,
    pub(crate) transaction: Addr<Transaction>,
    pub(crate) txn: TransactionId,
    pub(crate) now: Time,
}

impl NodeInput {
    /// Builds the work for the node, given its aim.
    pub(crate) fn work(self, context: &NodeContext, goal: PlanGoal) -> PlanWork {
        let node = &context.graph.nodes[self.index];
        PlanWork {
            address: node.decl.address.clone(),
            index: Some(self.index),
            mode: node.decl.mode,
            type_name: node.decl.resource_type.type_name.clone(),
            source: node.decl.resource_type.source.clone(),
            typed: Arc::clone(&node.typed),
            age: Arc::clone(&node.age),
            record: self.record,
            earlier: self.earlier,
            provider: context
                .providers
                .of_instance(goal.provider(), &node.decl.resource_type.source),
            goal,
            transaction: self.transaction,
            txn: self.txn,
            now: self.now,
        }
    }
}

/// The purpose of the work.
pub(crate) enum PlanGoal {
    /// A declared node: its record is read if the task says so, and it is planned if it has to be.
    Declared(Box<VisitTask>),
    /// Only its record is read.
    Read(ProviderNow),
    /// A planned node depends on it, so its record is read and its provider is asked whether it
    /// would change the object. If so, the next pass plans it.
    Input(ProviderNow),
    /// The recorded object is to be destroyed.
    Delete {
        read: Option<ReadCause>,
        causes: Vec<Reason>,
        provider: ProviderNow,
    },
}

impl PlanGoal {
    /// Returns why the record is read, or `None` if it is not.
    pub(super) fn read_cause(&self) -> Option<&ReadCause> {
        match self {
            Self::Declared(task) => task.read.as_ref(),
            Self::Delete { read, .. } => read.as_ref(),
            Self::Read(_) | Self::Input(_) => Some(&ReadCause::Older),
        }
    }

    pub(super) fn provider(&self) -> &ProviderNow {
        match self {
            Self::Declared(task) => &task.provider,
            Self::Read(provider) | Self::Input(provider) | Self::Delete { provider, .. } => {
                provider
            }
        }
    }
}

/// The result of the work.
pub(crate) struct WorkReport {
    pub(crate) address: Address,
    /// The reason and the result, if the record was refreshed.
    pub(crate) read: Option<(ReadCause, ReadResult)>,
    /// The node has a cause or its provider plans a change, so the plan looks at its inputs too.
    pub(crate) planned: bool,
    /// True if its object was imported.
    pub(crate) imported: bool,
    /// The configuration that was generated from it.
    pub(crate) written: Option<Data>,
    /// The record as a read left it, where it was written.
    pub(crate) kept: Option<Arc<Versioned<Record>>>,
    pub(crate) warnings: Vec<String>,
    /// The error, if the result of the refresh could not be written.
    pub(crate) unrecorded: Option<String>,
    /// The plugin broke down, so the error says nothing about the node.
    pub(crate) is_lost: bool,
    /// The provider has refused to plan a new object, and may do so after other changes.
    pub(crate) can_wait: bool,
    pub(crate) result: Result<PlannedNode, RunError>,
}

/// The result of planning the node.
pub(crate) enum PlannedNode {
    /// Its record is up to date.
    Same {
        reasons: Vec<Reason>,
        /// The object, if a refresh returned new values that need no action.
        news: Option<Arc<Data>>,
    },
    /// The node has an entry in the plan.
    Entry(Box<Entry>),
}

/// An entry of the plan, as far as the node knows it.
pub(crate) struct Entry {
    pub(crate) action: Action,
    pub(crate) before: Option<Arc<Data>>,
    pub(crate) after: Option<Arc<Data>>,
    pub(crate) reasons: Vec<Reason>,
    /// The paths that force a replacement, and the write-only ones that are set.
    pub(crate) extras: SparseBox<ChangeExtras>,
    pub(crate) read: Option<ReadKind>,
    pub(crate) gone: bool,
    pub(crate) drifted: bool,
    pub(crate) planned_state: Box<PlannedState>,
}

impl Entry {
    /// Returns true if the node's values are final only after an apply.
    pub(crate) fn is_pending(&self) -> bool {
        self.action.is_change() || self.read == Some(ReadKind::Deferred)
    }
}
