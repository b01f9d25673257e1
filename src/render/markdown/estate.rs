//! Renders the previews of many roots as one comment.
//!
//! The bytes go first to the destroys, then to the list of roots, and the rest to the plans.

use super::{
    Destroy, MIN_BYTES, Markdown, NOTE_BYTES, Page, PlanFacts, code, fenced, markdown,
    push_destroys,
};
use crate::plan::Style;
use pravo_plan::Plan;

/// The previews of many roots.
pub struct Estate<'a> {
    /// The line with the total.
    pub conclusion: String,
    /// The roots, in their order.
    pub roots: Vec<RootPlan<'a>>,
    /// A line for each directory that is not taken for a root.
    pub passed_over: Vec<String>,
}

/// The preview of one root.
pub struct RootPlan<'a> {
    /// Its directory and its workspace.
    pub name: String,
    /// The word for its outcome.
    pub status: &'static str,
    /// Its counts, and the roots that it reads.
    pub details: String,
    /// True if it has nothing to do.
    pub is_unchanged: bool,
    /// The reasons why it has failed.
    pub errors: Vec<String>,
    /// Its plan, if it has one.
    pub plan: Option<(&'a Plan, PlanFacts)>,
}

impl Estate<'_> {
    /// Renders all in at most `max_bytes`, or [`MIN_BYTES`] if that is more.
    pub fn to_markdown(&self, style: Style, max_bytes: usize) -> Markdown {
        let mut page = Page {
            text: format!("## {}\n\n", self.conclusion),
            limit: max_bytes.max(MIN_BYTES) - NOTE_BYTES,
            left_out: Vec::new(),
        };

        let destroys = Vec::from_iter(self.roots.iter().flat_map(RootPlan::destroys));
        let for_destroys: usize = destroys.iter().map(|it| it.item.len()).sum();
        let for_list = page.budget().saturating_sub(for_destroys) / 2;
        page.within(for_list.max(page.budget() / 8), |page| self.push_list(page));
        let unnamed_destroys = push_destroys(&mut page, &destroys);

        let errors = self.roots.iter().flat_map(|root| {
            root.errors
                .iter()
                .map(|error| fenced("text", &format!("{}: {error}", root.name)))
        });
        page.within(page.budget() / 2, |page| {
            page.section("#### Errors\n\n", "error", errors)
        });

        let passed_over = self
            .passed_over
            .iter()
            .map(|line| format!("- {}\n", code(line)));
        page.within(page.budget() / 8, |page| {
            page.section("#### Skipped\n\n", "passed-over path", passed_over)
        });

        let plans = self.plans(style, page.budget().saturating_sub(1));
        page.section("", "plan", plans.into_iter());
        page.finish("`pravo plan -all` shows everything", unnamed_destroys)
    }

    /// Lists the roots. The unchanged ones go last if not all fit.
    fn push_list(&self, page: &mut Page) {
        let mut lines = Vec::from_iter(self.roots.iter().map(|it| (it.is_unchanged, it.line())));
        if lines.iter().map(|(_, line)| line.len()).sum::<usize>() >= page.budget() {
            lines.sort_by_key(|(is_unchanged, _)| *is_unchanged);
        }
        page.section("", "root", lines.into_iter().map(|(_, line)| line));
    }

    /// Renders the plans that say anything. Each gets an equal share of the bytes, and a small one
    /// leaves the rest of its share to the larger ones.
    fn plans(&self, style: Style, mut bytes: usize) -> Vec<String> {
        let mut plans = Vec::from_iter(
            self.roots
                .iter()
                .filter_map(|it| Some((it, it.section(style, bytes)?))),
        );

        let mut by_size = Vec::from_iter(&mut plans);
        by_size.sort_by_key(|(_, text)| text.len());
        let remaining = (1..=by_size.len()).rev();
        for ((root, text), count) in by_size.into_iter().zip(remaining) {
            if text.len() > bytes / count {
                *text = root.section(style, bytes / count).unwrap_or_default();
            }
            bytes = bytes.saturating_sub(text.len());
        }
        plans.into_iter().map(|(_, text)| text).collect()
    }
}

impl RootPlan<'_> {
    fn line(&self) -> String {
        let details = if self.details.is_empty() {
            String::new()
        } else {
            format!(": {}", code(&self.details))
        };
        format!("- {} **{}**{details}\n", code(&self.name), self.status)
    }

    fn destroys(&self) -> impl Iterator<Item = Destroy> {
        self.plan.iter().flat_map(|(plan, _)| {
            let destroyed = plan.changes.iter().filter(|it| it.destroys());
            destroyed
                .map(|it| Destroy::new(format!("{}:{}", self.name, plan.address_of(it)), plan, it))
        })
    }

    fn section(&self, style: Style, bytes: usize) -> Option<String> {
        let (plan, report) = self.plan.as_ref()?;
        if self.is_unchanged && report.warnings.is_empty() {
            return None;
        }

        let heading = format!("## {}\n\n", code(&self.name));
        let body = markdown(plan, report, style, bytes.saturating_sub(heading.len() + 1));
        Some(format!("{heading}{}\n", body.text))
    }
}
