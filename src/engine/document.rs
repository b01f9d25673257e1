//! A plan with all that is said about it: warnings, the verdict of the policies, and its review.
//!
//! Every format renders this one value, so a fact that is added here reaches all of them. A front
//! end adds nothing of its own.

mod change;
pub(crate) mod commands;
mod formats;
mod review;

pub use change::Change;
pub use formats::TextOptions;
pub use review::{Approver, Review};

use pravo_model::event::{Outline, OutlinedChange};
use pravo_model::policy::Demand;
use pravo_model::transaction::Commit;
use pravo_model::{Diagnostic, Spelling};
use pravo_plan::document::{self, PlanSummary, PolicyChanges};
use pravo_plan::reason::sentences;
use pravo_plan::saved::SavedPlanData;
use pravo_plan::{Action, Plan, Reason, Summary};
use pravo_team::Scope;
use serde::Serialize;
use std::collections::HashSet;

/// A plan, and all that is said about it. Sensitive values come out only through the methods whose
/// names end in `with_secrets`.
#[derive(Clone)]
pub struct PlanDocument {
    pub(crate) saved: SavedPlanData,
    spelling: Spelling,
    /// The warnings about stored plans that change the same resources. They would soon be out of
    /// date, so they are not saved.
    pub(crate) overlaps: Vec<Diagnostic>,
    pub(crate) verdict: Verdict,
    pub(crate) lists_skipped: bool,
    pub(crate) file: Option<String>,
    pub(crate) id: Option<String>,
    pub(crate) apply_command: Option<String>,
    pub(crate) review: Option<Review>,
}

/// The result of checking a plan against the policies. It is empty if no policy was checked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Verdict {
    /// The number of policies that let the plan pass.
    pub satisfied: usize,
    /// The message of each policy that refuses it.
    pub refusals: Vec<String>,
    /// The approvals that it needs, unless an admin applies it.
    pub approvals_needed: Option<Demand>,
}

impl PlanDocument {
    pub(crate) fn new(saved: SavedPlanData) -> Self {
        Self {
            verdict: Verdict {
                satisfied: saved.satisfied_policies,
                ..Verdict::default()
            },
            spelling: saved.plan.spelling(),
            saved,
            overlaps: Vec::new(),
            lists_skipped: false,
            file: None,
            id: None,
            apply_command: None,
            review: None,
        }
    }

    pub(crate) fn plan(&self) -> &Plan {
        &self.saved.plan
    }

    /// Returns the changes: declared resources in their order, then removed ones by address.
    pub fn changes(&self) -> impl ExactSizeIterator<Item = Change<'_>> {
        let kind = self.plan().into();
        self.plan()
            .changes
            .iter()
            .map(move |it| Change::new(it, kind, &self.spelling))
    }

    /// Returns the change at an index of [`PlanDocument::changes`].
    pub fn change_at(&self, index: usize) -> Option<Change<'_>> {
        Some(Change::new(
            self.plan().changes.get(index)?,
            self.plan().into(),
            &self.spelling,
        ))
    }

    /// Returns every warning once: those of the plan, of overlapping plans, of providers and of
    /// policies. A warning may have several lines.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = self.plan().warnings.clone();
        warnings.extend(self.overlaps.iter().map(text_of));
        warnings.extend_from_slice(&self.saved.notices);

        let mut seen = HashSet::new();
        warnings.retain(|it| seen.insert(it.clone()));
        warnings
    }

    /// Returns the changes without any values.
    pub fn outline(&self) -> Outline {
        outline(self.plan())
    }

    /// Returns the counts.
    pub fn summary(&self) -> PlanSummary {
        document::summary(&self.plan().summary)
    }

    /// Returns the policies that the plan adds, changes or removes.
    pub fn policy_changes(&self) -> PolicyChanges {
        document::policy_changes(self.plan())
    }

    /// Returns true if the plan changes a resource, an output or a policy.
    pub fn has_changes(&self) -> bool {
        self.plan().has_changes()
    }

    /// Returns the number of resources that the plan has read, and the number that it would have
    /// read with [`Refresh::Age`](crate::Refresh). Only a new plan with `Refresh::Expired` knows.
    pub fn reads_if_scoped(&self) -> Option<(usize, usize)> {
        let plan = self.plan();
        Some((plan.summary.resources_read, plan.scoped_reads?))
    }

    /// Returns true if it has changes or leaves a part undecided, so `-detailed-exitcode` gives 2.
    pub fn has_work(&self) -> bool {
        self.plan().has_work()
    }

    /// Returns true if `pravo apply` would ask first: the plan has changes, accepts drift, or moves
    /// or imports something in a Terraform folder.
    pub fn needs_consent(&self) -> bool {
        self.plan().needs_consent()
    }

    /// Returns true if the plan brings the whole root to its specification, and not just a part.
    pub fn is_of_whole_root(&self) -> bool {
        self.plan().seen.scope.is_whole() && !self.is_destroy()
    }

    /// Returns true if the plan is a part that `-only` or `-except` has selected.
    pub fn is_of_selection(&self) -> bool {
        self.plan().seen.scope == Scope::Selected && !self.plan().summary.refresh_only
    }

    /// Returns true if this is the plan of a destroy.
    pub fn is_destroy(&self) -> bool {
        self.plan().is_destroy()
    }

    /// Returns true if it is the plan of a Terraform folder.
    pub fn is_of_folder(&self) -> bool {
        self.saved.inputs.terraform.is_some()
    }

    /// Returns the result of the last check against the policies.
    pub fn verdict(&self) -> &Verdict {
        &self.verdict
    }

    /// Returns the review, if the plan came from [`crate::stored::StoredPlan::review`].
    pub fn review(&self) -> Option<&Review> {
        self.review.as_ref()
    }

    /// Returns the ID under which the plan is stored, or else the file that it is saved in.
    pub fn name(&self) -> Option<&str> {
        self.id.as_deref().or(self.file.as_deref())
    }

    /// Returns the time at which the plan was made, as RFC 3339 in UTC.
    pub fn created(&self) -> &str {
        &self.plan().header.created
    }

    /// Returns the command that made the plan.
    pub fn command(&self) -> &str {
        &self.plan().header.command
    }

    /// Returns the user who ran that command. Plans of early releases have none.
    pub fn user(&self) -> Option<&str> {
        self.plan().header.user.as_deref()
    }

    /// Returns the actor that the command was given.
    pub fn actor(&self) -> Option<&str> {
        self.plan().header.actor.as_deref()
    }

    /// Returns the reason that the command was given.
    pub fn reason(&self) -> Option<&str> {
        self.plan().header.reason.as_deref()
    }

    /// Returns the git commit that the plan was made from.
    pub fn commit(&self) -> Option<&Commit> {
        self.plan().header.commit.as_ref()
    }
}

pub(crate) fn outline(plan: &Plan) -> Outline {
    let mut outline = Outline::default();
    let mut counts = Summary::default();
    let spelling = plan.spelling();

    for change in &plan.changes {
        let mut add = |action: Action, reasons: &[Reason]| {
            let mut entry = OutlinedChange::default();
            entry.addr = change.address.to_string();
            entry.resource_type = change.type_name.to_string();
            entry.action = action.as_str();
            entry.reasons = sentences(reasons, &spelling);
            outline.changes.push(entry);
        };
        for _ in &change.extras.deposed {
            add(Action::Delete, &[Reason::Deposed]);
        }
        add(change.action, &change.reasons);
        counts.count(change);
    }

    outline.add = counts.add;
    outline.change = counts.change;
    outline.destroy = counts.destroy;
    outline.forget = counts.forget;
    outline
}

/// Returns the summary of a diagnostic, with its detail below.
pub(crate) fn text_of(diagnostic: &Diagnostic) -> String {
    format!("{}\n{}", diagnostic.summary, diagnostic.detail)
        .trim_end()
        .to_owned()
}

pub(crate) fn texts(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}
