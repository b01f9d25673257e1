//! Renders the document of a plan as text, Markdown, JSON and Terraform's JSON.

use super::{PlanDocument, Verdict};
use crate::project::Project;
use crate::surroundings::surroundings;
use pravo_plan::document::{Document, EntryFilter, SecretHandling};
use pravo_render::markdown::{Markdown, PlanFacts, markdown};
use pravo_render::paint::Paint;
use pravo_render::plan::{self, Style};
use pravo_render::{terraform_json, terraform_text};
use serde::Serialize;
use serde_json::{Value, json};

/// The options for rendering a plan. Start from the default and set the fields that you need.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct TextOptions {
    /// If true, the text has the escape sequences that colour it in a terminal.
    pub color: bool,
    /// If true, unchanged values are shown too.
    pub verbose: bool,
    /// If true, the text of a plan has its summary in place of the diffs.
    pub summary: bool,
}

impl TextOptions {
    pub(crate) fn style(self) -> Style {
        Style {
            paint: Paint { on: self.color },
            verbose: self.verbose,
        }
    }

    pub(crate) fn opentofu_style(self, shows_secrets: bool) -> terraform_text::Style {
        terraform_text::Style {
            paint: Paint { on: self.color },
            verbose: self.verbose,
            shows_secrets,
        }
    }
}

/// The JSON of a plan: the document that policies check, and the facts that come after that.
#[derive(Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    plan: Document<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    review: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    verdict: Option<&'a Verdict>,
}

impl PlanDocument {
    /// Renders the changes and the closing lines, as `pravo plan` writes them to standard output.
    /// Show [`PlanDocument::warnings`] beside it, unless your listener has shown them.
    pub fn to_text(&self, options: TextOptions) -> String {
        if options.summary {
            plan::summary(self.plan(), options.style())
        } else {
            plan::plan(&self.saved, options.style())
        }
    }

    /// Renders the plan of a Terraform folder as `tofu plan` does.
    pub fn to_opentofu_text(&self, options: TextOptions) -> String {
        terraform_text::plan(&self.saved, options.opentofu_style(false))
    }

    /// Returns the same text with its sensitive values, as `-show-sensitive` does.
    pub fn to_opentofu_text_with_secrets(&self, options: TextOptions) -> String {
        terraform_text::plan(&self.saved, options.opentofu_style(true))
    }

    /// Returns the messages that `tofu plan -json` has for the plan, without their level and time.
    pub fn to_opentofu_messages(&self) -> Vec<Value> {
        pravo_render::terraform_messages::of_plan(self.plan())
    }

    /// Renders only the changes of outputs and policies.
    pub fn other_changes_text(&self, options: TextOptions) -> String {
        plan::other_changes(self.plan(), options.style())
    }

    /// Returns the line with the counts, or the sentence that there are no changes.
    pub fn conclusion(&self) -> String {
        plan::conclusion(self.plan())
    }

    /// Returns the sentence that names what is left for the next apply, if anything is.
    pub fn left_for_next_apply(&self) -> Option<String> {
        self.plan().summary.left_line()
    }

    /// Renders a comment for a pull request in at most `max_bytes`, or in 1,000 if that is more.
    pub fn to_markdown(&self, options: TextOptions, max_bytes: usize) -> Markdown {
        let options = TextOptions {
            color: false,
            ..options
        };
        markdown(
            self.plan(),
            &self.for_reviewers(),
            options.style(),
            max_bytes,
        )
    }

    pub(crate) fn for_reviewers(&self) -> PlanFacts {
        PlanFacts {
            refusals: self.verdict.refusals.clone(),
            warnings: self.warnings(),
            drift: plan::drift(&self.saved, plan::Style::default()),
            facts: self.facts(),
        }
    }

    /// Returns the document of `pravo plan --json --redact`.
    pub fn to_json(&self) -> Value {
        self.json(SecretHandling::Redacted)
    }

    /// Returns the same document with its sensitive values.
    pub fn to_json_with_secrets(&self) -> Value {
        self.json(SecretHandling::Kept)
    }

    /// Returns the plan in the format of `terraform show -json`, with null for sensitive values.
    ///
    /// Terraform's JSON includes unchanged resources and the configuration, which are read from
    /// `project`. A part that can't be read is left out, with a warning to the listener.
    pub fn to_terraform_json(&self, project: &Project) -> Value {
        self.terraform_json(project, SecretHandling::Redacted)
    }

    /// Returns the same document with its sensitive values, as Terraform does.
    pub fn to_terraform_json_with_secrets(&self, project: &Project) -> Value {
        self.terraform_json(project, SecretHandling::Kept)
    }

    fn json(&self, secrets: SecretHandling) -> Value {
        let shown = if self.lists_skipped {
            EntryFilter::WithSkipped
        } else {
            EntryFilter::Planned
        };
        let warnings = self.warnings();

        let mut plan = Document::new(self.plan(), shown, secrets);
        plan.warnings = warnings.iter().map(String::as_str).collect();

        let review = self.review.as_ref().map(|it| it.findings_json());
        json!(Json {
            plan,
            id: self.id.as_deref(),
            review,
            verdict: self.known_verdict()
        })
    }

    fn terraform_json(&self, project: &Project, secrets: SecretHandling) -> Value {
        let redact = secrets == SecretHandling::Redacted;
        let surroundings = surroundings(project, &self.saved, redact);
        let mut document = terraform_json::document(&self.saved, &surroundings, redact);

        // Terraform's format has no place for these.
        document["pravo_warnings"] = json!(self.warnings());
        if let Some(verdict) = self.known_verdict() {
            document["pravo_verdict"] = json!(verdict);
        }
        document
    }

    fn known_verdict(&self) -> Option<&Verdict> {
        (self.verdict != Verdict::default()).then_some(&self.verdict)
    }

    /// Returns the facts for a reviewer, each with its label.
    fn facts(&self) -> Vec<(&'static str, String)> {
        let mut facts = Vec::new();
        if self.verdict.satisfied > 0 {
            facts.push(("Policies", format!("{} satisfied", self.verdict.satisfied)));
        }

        let needed = self.verdict.approvals_needed.as_ref();
        let Some(review) = &self.review else {
            facts.extend(needed.map(|demand| ("Needs", demand.to_string())));
            facts.extend(self.id.clone().map(|id| ("Stored as", id)));

            // The workflow of a pull request applies its plan, and says how.
            let is_by_hand = self.plan().header.branch.is_none();
            let command = self.apply_command.clone().filter(|_| is_by_hand);
            facts.extend(command.map(|it| ("Apply with", it)));
            return facts;
        };

        facts.push(("Stored as", review.id.clone()));
        facts.push(("Author", review.author.clone()));
        facts.push(("Status", review.status.to_string()));
        if let Some(demand) = needed {
            facts.push(("Needs", format!("{demand}; {} missing", review.missing)));
        }
        for approver in &review.approvals {
            facts.push(("Approved by", approver.name.clone()));
        }
        for difference in review.differences.iter().flatten() {
            facts.push(("Stale here", difference.clone()));
        }
        if review.fits() == Some(true) {
            facts.push(("Apply with", review.apply_command()));
        }
        facts
    }
}
