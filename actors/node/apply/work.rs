//! The work that the planner hands to a node in an apply.

use crate::lock::Lock;
use crate::node::ask::{Object, identity_of};
use crate::transaction::Transaction;
use actix::Addr;
use pravo_model::branch::BranchEdits;
use pravo_model::{Data, Record, TransactionId};
use pravo_plan::normal::canonical;
use pravo_plan::refreshed::rebase;
use pravo_plan::{Action, Change, PlannedState, ReplaceOrder};
use pravo_store::Versioned;
use std::sync::Arc;

/// The planned change and the record of a node.
#[derive(Clone)]
pub(crate) struct ApplyTarget {
    pub(crate) change: Arc<Change>,
    pub(crate) planned_state: Arc<PlannedState>,
    /// The record, as it was found under the lock.
    pub(crate) record: Option<Box<Versioned<Record>>>,
    /// True if the record has moved, was imported, or has refreshed values that may not be stored.
    pub(crate) must_be_written: bool,
    /// True if other resources may edit the object, and it could not be read before the steps.
    pub(crate) is_read_due: bool,
}

impl ApplyTarget {
    /// Returns the object that the plan started from.
    pub(crate) fn prior(&self) -> Object {
        let planned_state = &self.planned_state;
        let identity = self.record.as_ref().and_then(|it| identity_of(it));
        Object {
            identity: identity.filter(|_| !planned_state.prior.is_null()),
            data: Data::clone(&planned_state.prior),
            private: planned_state.private.to_vec(),
        }
    }

    /// Returns the same change of an object that was read later. Returns `None` if the change
    /// concerns a value that differs there.
    pub(crate) fn starting_from(&self, new: Data, private: &[u8]) -> Option<Self> {
        let change = &*self.change;
        let mut state = (*self.planned_state).clone();
        let mut after = change.after.clone();
        if matches!(change.action, Action::Update | Action::NoOp) && !change.removed {
            let planned = rebase(&state.planned, change.before.as_deref()?, &new)?;
            state.planned = Arc::new(canonical(&change.schema, planned));
            after = Some(Arc::clone(&state.planned));
        }

        state.private = private.into();
        if change.action == Action::NoOp {
            state.planned_private.clone_from(&state.private);
        }
        state.prior = Arc::new(new);

        Some(Self {
            change: Arc::new(Change {
                before: Some(Arc::clone(&state.prior)),
                after,
                ..change.clone()
            }),
            planned_state: Arc::new(state),
            ..self.clone()
        })
    }

    pub(crate) fn is_replaced(&self) -> bool {
        self.change.action == Action::Replace
    }

    /// Returns true if the old object is destroyed before the new one is created. In between, the
    /// node has no record.
    pub(crate) fn ends_first(&self) -> bool {
        self.is_replaced() && self.change.order == ReplaceOrder::DeleteFirst
    }

    /// Returns the first part of a change that has two.
    pub(crate) fn first_of_two_parts(&self) -> Option<ChangePart> {
        if self.ends_first() {
            Some(ChangePart::End)
        } else if self.creates_first() {
            Some(ChangePart::Make)
        } else {
            None
        }
    }

    /// Returns true if an old object is destroyed after its replacement exists
    /// (`create_before_destroy`, or deposed objects).
    pub(crate) fn creates_first(&self) -> bool {
        let change = &self.change;
        let has_deposed = !(change.extras.deposed.is_empty() && change.extras.spared.is_empty());
        let leaves = change.order == ReplaceOrder::CreateFirst || has_deposed;
        leaves && !change.removed && !self.ends_first() && !change.extras.keeps_deposed
    }
}

/// The part of a node's change that a step applies. Most changes have one part, and replacements
/// have both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChangePart {
    /// Destroys the object or its deposed objects, or removes the record.
    End,
    /// Creates or updates the object.
    Make,
}

/// The change of one node, with the actors that it needs to apply it.
#[derive(Clone)]
pub(crate) struct ApplyWork {
    pub(crate) target: ApplyTarget,
    /// True if the plan comes from a file.
    pub(crate) is_saved: bool,
    /// The edits of the branch whose plan this is.
    pub(crate) branch: Option<Arc<BranchEdits>>,
    /// The policies, if there are any.
    pub(crate) checker: Option<Arc<crate::graph::policy::PolicyChecker>>,
    /// The lock of the node. An answer that the plan carries has none.
    pub(crate) lock: Option<Addr<Lock>>,
    pub(crate) transaction: Addr<Transaction>,
    pub(crate) txn: TransactionId,
}
