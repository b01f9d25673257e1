//! Prints a plan as the document that `-format` names, for `plan`, `show` and `plan show`.

use crate::args::{Format, Formatting};
use crate::context::Context;
use pravo_engine::stored::{Review, apply_command};
use pravo_engine::surroundings::surroundings;
use pravo_plan::{Plan, document};
use pravo_render::markdown::{Report, markdown};
use pravo_render::paint::Paint;
use pravo_render::plan::Style;
use pravo_render::terraform;
use pravo_render::text::counted;

/// The default of `-max-bytes`. A comment on GitHub holds 65,536 characters.
const MAX_BYTES: usize = 65_000;

/// A plan, and the facts about it that its command has.
pub(super) struct Subject {
    pub(super) plan: Plan,
    /// Its file or ID, if it was kept.
    pub(super) name: Option<String>,
    pub(super) report: Report,
    pub(super) review: Option<Review>,
}

impl Subject {
    /// Wraps a stored plan.
    pub(super) fn stored(plan: Plan, review: Review) -> Self {
        let (summary, stored) = (&review.summary, &review.stored);
        let mut facts = vec![
            ("Stored as", summary.id.clone()),
            ("Author", review.author.clone()),
            ("Status", stored.status.to_string()),
        ];
        let needs = |demand| format!("{demand}; {} missing", review.missing);
        facts.extend(review.demand.iter().map(|demand| ("Needs", needs(demand))));
        facts.extend(
            review
                .approvals
                .iter()
                .map(|(it, _)| ("Approved by", it.name.clone())),
        );
        facts.extend(
            review
                .differences
                .iter()
                .flatten()
                .map(|it| ("Stale here", it.clone())),
        );
        facts.extend((review.fits() == Some(true)).then(|| ("Apply with", apply_command(summary))));
        let refusals = review.refusals.clone();
        Self {
            plan,
            name: Some(summary.id.clone()),
            report: Report { refusals, facts },
            review: Some(review),
        }
    }
}

/// Prints the document.
pub(super) fn print(context: &Context, format: Format, formatting: &Formatting, subject: Subject) {
    let Subject {
        mut plan,
        name,
        report,
        review,
    } = subject;
    let text = match format {
        Format::Markdown => {
            let limit = formatting
                .max_bytes
                .map_or(MAX_BYTES, |bytes| bytes as usize);
            let style = Style {
                paint: Paint::default(),
                ..context.ui.style()
            };
            let markdown = markdown(&plan, &report, style, limit);
            if markdown.unnamed_destroys > 0 {
                let count = counted(markdown.unnamed_destroys, "destroyed resource");
                let text =
                    format!("the Markdown is too small for the names of {count}; raise -max-bytes");
                context.ui.warn(&text);
            }
            markdown.text
        }
        Format::Html => {
            // Without a review, the page has no other section for the policy results.
            if review.is_none() {
                let needs = report.facts.iter().filter(|(label, _)| *label == "Needs");
                let needs = needs.map(|(_, demand)| format!("This plan needs {demand}."));
                plan.warnings
                    .splice(..0, report.refusals.into_iter().chain(needs));
            }
            pravo_view::export(&context.project, name, plan, review)
        }
        Format::TerraformJson => {
            let around = surroundings(&context.project, &plan);
            document::text(&terraform::document(&plan, &around, formatting.redact))
        }
    };
    context.ui.result(&text);
}
