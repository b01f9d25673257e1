//! The public types for making, keeping and applying plans.

use crate::error::Error;
use crate::plan::{Outcome, Pending, PlanOptions, Purpose, SaveOptions};
use crate::project::Project;
use crate::saved::{self, ApplyOptions, PlanRef, Stage};
use crate::stored::StoredPlans;
use pravo_plan::{Plan, Shown, document};
use pravo_state::TransactionId;
use serde_json::Value;
use std::path::Path;

impl Project {
    /// Makes a plan. The policies are enforced when it is checked, saved, stored or applied.
    ///
    /// # Errors
    /// Fails if the specification is wrong, or if a provider or the state fails.
    pub fn plan(&self, options: &PlanOptions) -> Result<Planned, Error> {
        let mut pending = Pending::new(self, options, Purpose::Any, false)?;
        pending.emit_warnings();
        pending.warn_of_overlaps();
        pending.pause();
        Ok(Planned(pending))
    }

    /// Reads a plan from a file. A relative path starts from the root.
    ///
    /// # Errors
    /// Fails if the file is no saved plan, or is sealed for somebody else.
    pub fn saved_plan(&self, path: impl AsRef<Path>) -> Result<SavedPlan, Error> {
        Ok(SavedPlan {
            plan: saved::read_file(self, path.as_ref())?,
            source: PlanRef::File(path.as_ref().to_owned()),
            project: self.clone(),
        })
    }

    /// Reads a stored plan by its ID, or by at least six digits of it.
    ///
    /// # Errors
    /// Fails unless exactly one plan has such an ID.
    pub fn stored_plan(&self, id: &str) -> Result<SavedPlan, Error> {
        let plans = StoredPlans::open(self)?;
        let summary = plans.find(id)?;
        Ok(SavedPlan {
            plan: plans.read(&summary)?,
            source: PlanRef::Stored(summary.id),
            project: self.clone(),
        })
    }
}

/// A plan that was just made. It holds no lock and no provider process.
pub struct Planned(Pending);

impl Planned {
    /// Returns true if the plan changes a resource, an output or a policy.
    pub fn has_changes(&self) -> bool {
        self.0.plan().has_changes()
    }

    /// Returns the plan as the document of `pravo plan --json --redact`.
    pub fn document(&self) -> Value {
        redacted(self.0.plan())
    }

    /// Returns the same document with its sensitive values.
    pub fn document_with_secrets(&self) -> Value {
        document(self.0.plan(), Shown::Planned)
    }

    /// Checks the plan against the policies. Returns the number of approvals that it needs.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses the plan.
    pub fn check(&mut self) -> Result<usize, Error> {
        Ok(self.0.check()?.map_or(0, |demand| demand.min))
    }

    /// Saves the plan to a file that only its owner can read. A relative path starts from the root.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses the plan.
    pub fn save(&mut self, path: impl AsRef<Path>) -> Result<(), Error> {
        let keep = SaveOptions {
            file: Some(path.as_ref()),
            ..SaveOptions::default()
        };
        self.0.keep(&keep, |_| {}).map(drop)
    }

    /// Stores the plan in the state for seven days. Returns its ID, or `None` if it has no work.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses the plan.
    pub fn store(&mut self) -> Result<Option<String>, Error> {
        let keep = SaveOptions {
            store: true,
            ..SaveOptions::default()
        };
        self.0.keep(&keep, |_| {})
    }

    /// Applies the plan, after checking it against the policies as they are now.
    ///
    /// # Errors
    /// Returns [`Error::Incomplete`] if the apply began and failed. Otherwise nothing was changed.
    pub fn apply(self) -> Result<Applied, Error> {
        Applied::of(self.0.apply(|_| {})?)
    }
}

/// A plan from a file or from the state.
pub struct SavedPlan {
    project: Project,
    source: PlanRef,
    plan: Plan,
}

impl SavedPlan {
    /// Returns the plan as the document of `pravo plan --json --redact`.
    pub fn document(&self) -> Value {
        redacted(&self.plan)
    }

    /// Returns the same document with its sensitive values.
    pub fn document_with_secrets(&self) -> Value {
        document(&self.plan, Shown::Planned)
    }

    /// Applies the plan with the tags and variables that it was made with. It must not be stale,
    /// and must have the approvals that the policies ask for.
    ///
    /// # Errors
    /// See [`Planned::apply`]. Also fails if the file holds another plan by now.
    pub fn apply(&self, options: &ApplyOptions) -> Result<Applied, Error> {
        let context = crate::context::Context::begin(&self.project);
        let warn = |stage: Stage<'_>| {
            if let Stage::Current(plan) = stage {
                plan.warnings
                    .iter()
                    .for_each(|warning| context.warn(warning));
            }
        };
        let expected = Some(&self.plan.header);
        Applied::of(saved::apply(
            &self.project,
            &self.source,
            expected,
            options,
            warn,
        )?)
    }
}

fn redacted(plan: &Plan) -> Value {
    let mut plan = plan.clone();
    document::redact(&mut plan);
    document(&plan, Shown::Planned)
}

/// The changes that an apply made.
#[derive(Clone, Debug, PartialEq, Eq)]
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
    /// The transaction, or `None` if there was nothing to write.
    pub transaction: Option<TransactionId>,
}

impl Applied {
    fn of(outcome: Outcome) -> Result<Self, Error> {
        let applied = Self {
            added: outcome.added,
            changed: outcome.changed,
            destroyed: outcome.destroyed,
            forgotten: outcome.forgotten,
            transaction: outcome.txn,
        };
        match outcome.error {
            None => Ok(applied),
            Some(error) => Err(Error::Incomplete {
                applied: Box::new(applied),
                cause: Box::new(error.into()),
            }),
        }
    }
}
