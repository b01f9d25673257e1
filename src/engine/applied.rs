//! The result of an apply.

use crate::error::Error;
use pravo_actors::branch::closed_flag;
use pravo_actors::codes;
use pravo_model::text::one_line;
use pravo_model::{Address, Outputs, TransactionId};
use pravo_plan::document::{PolicyChanges, policy_changes};
use pravo_plan::{Plan, some_of};
use serde_json::Value;
use std::collections::BTreeMap;

/// The changes that an apply made.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Applied {
    /// The number of objects that were created, replacements included.
    pub added: usize,
    /// The number of objects that were updated in place.
    pub changed: usize,
    /// The number of objects that were destroyed, replaced ones included.
    pub destroyed: usize,
    /// The number of records that were removed without touching their objects.
    pub forgotten: usize,
    /// The number of imports that the plan asked for.
    pub imported: usize,
    /// The number of changes that failed.
    pub failed: usize,
    /// The number of changes that were not started.
    pub not_started: usize,
    /// The transaction, or `None` if there was nothing to write.
    pub transaction: Option<TransactionId>,
    /// The outputs as they are recorded now, with `None` for each sensitive one.
    pub outputs: BTreeMap<String, Option<Value>>,
    /// The policies that the plan changes. They are recorded only if the apply succeeds.
    pub policies: PolicyChanges,
    /// True if this was a destroy, or the last part of one.
    pub is_destroy: bool,
    /// True if something waited for this apply, and can be planned now. Only a single plan can end
    /// like that, since [`Project::plan_and_apply`](crate::Project::plan_and_apply) goes on.
    pub needs_another_apply: bool,
    /// The first names of what waited, with commas between them.
    pub left: Option<String>,
    /// A sentence that names the branches for which changes of main wait, if there are any.
    pub waits_for_branches: Option<String>,
    /// A sentence that names the job with a higher `-sequence`, if one has taken over the work.
    pub superseded: Option<String>,
    /// The progress of a saved or stored plan. It is `None` if all of it had been applied before.
    pub saved: Option<SavedProgress>,
}

/// The progress of a saved or stored plan after one apply.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SavedProgress {
    /// The file or ID of the plan.
    pub plan: String,
    /// The command that applies the rest.
    pub command: String,
    /// The number of changes that were left before this apply.
    pub remaining_before: usize,
    /// The number of them that this apply selected.
    pub selected: usize,
    /// The resources that it has finished.
    pub done: Vec<Address>,
    /// The number of changes that are left, or `None` if the plan can't be used any more.
    pub remaining: Option<usize>,
}

impl Applied {
    /// Returns the facts that are known from the plan, before the apply consumes it.
    pub(crate) fn expected(plan: &Plan) -> Self {
        let imports = plan
            .changes
            .iter()
            .filter_map(pravo_plan::Change::planned_import);
        Self {
            imported: imports.count(),
            policies: policy_changes(plan),
            is_destroy: plan.is_destroy(),
            waits_for_branches: waiting_sentence(plan),
            ..Self::default()
        }
    }

    /// Adds the outcome of the run, and returns [`Error::Incomplete`] if that failed.
    pub(crate) fn finish(self, outcome: pravo_actors::Applied) -> Result<Self, Error> {
        let applied = Self {
            added: outcome.added,
            changed: outcome.changed,
            destroyed: outcome.destroyed,
            forgotten: outcome.forgotten,
            failed: outcome.failed,
            not_started: outcome.not_started,
            transaction: outcome.txn,
            outputs: public_outputs(outcome.outputs),
            needs_another_apply: outcome.left.is_some(),
            left: outcome.left,
            ..self
        };

        match outcome.error {
            None => Ok(applied),
            Some(error) => Err(applied.incomplete(error.into())),
        }
    }

    /// Returns the result of a command that has applied these changes in earlier parts, and ends
    /// with `last`. To be superseded is no error.
    pub(crate) fn followed_by(self, last: Result<Self, Error>) -> Result<Self, Error> {
        let (last, cause) = match last {
            Ok(applied) => (applied, None),
            Err(Error::Incomplete { applied, cause }) => (*applied, Some(*cause)),
            Err(error) if self.transaction.is_some() || error.has_code(codes::SUPERSEDED) => {
                let outputs = self.outputs.clone();
                let nothing = Self {
                    outputs,
                    ..Self::default()
                };
                (nothing, Some(error))
            }
            Err(error) => return Err(error),
        };

        let total = Self {
            added: self.added + last.added,
            changed: self.changed + last.changed,
            destroyed: self.destroyed + last.destroyed,
            forgotten: self.forgotten + last.forgotten,
            imported: self.imported + last.imported,
            transaction: last.transaction.or(self.transaction),
            policies: if last.policies == PolicyChanges::default() {
                self.policies
            } else {
                last.policies
            },
            ..last
        };
        match cause {
            None => Ok(total),
            Some(cause) if cause.has_code(codes::SUPERSEDED) => Ok(Self {
                superseded: Some(cause.to_string()),
                ..total
            }),
            Some(cause) => Err(total.incomplete(cause)),
        }
    }

    pub(crate) fn incomplete(self, cause: Error) -> Error {
        Error::Incomplete {
            applied: Box::new(self),
            cause: Box::new(cause),
        }
    }

    /// Returns the counts as the log has them: `1 added, 0 changed, 0 destroyed`.
    pub fn summary(&self) -> String {
        let counts = pravo_actors::Applied {
            added: self.added,
            changed: self.changed,
            destroyed: self.destroyed,
            forgotten: self.forgotten,
            ..Default::default()
        };
        counts.summary()
    }
}

/// Says for which branches a plan with `-skip-unmerged` has left out changes of its checkout.
pub(crate) fn waiting_sentence(plan: &Plan) -> Option<String> {
    let postponed = &plan.postponed;
    if !postponed.waits_for_branches {
        return None;
    }

    let names = postponed.awaited_branches.iter();
    let quoted = Vec::from_iter(names.clone().map(|it| format!("\"{}\"", one_line(it))));
    let flags = Vec::from_iter(names.map(|it| closed_flag(it)));
    let rest = match &quoted[..] {
        [] => "the warnings say what is left out, and how to apply it".to_owned(),
        [name] => format!(
            "changes wait for the branch {name}; once that is merged or closed, plan again with {}",
            flags[0]
        ),
        names => format!(
            "changes wait for the branches {}; once one is merged or closed, plan again with its \
             flag: {}",
            some_of(names),
            some_of(&flags)
        ),
    };
    Some(format!("this checkout is not live in full: {rest}"))
}

/// Returns the values of outputs, with `None` for each sensitive one.
pub(crate) fn public_outputs(outputs: Outputs) -> BTreeMap<String, Option<Value>> {
    outputs
        .0
        .into_iter()
        .map(|(name, output)| (name, (!output.sensitive).then_some(output.value)))
        .collect()
}
