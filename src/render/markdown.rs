//! Renders a plan as Markdown for a pull request, within a limit on its size.
//!
//! Text from the specification, the state or a provider only ever stands in code spans, fenced
//! blocks or escaped HTML. So it can't become markup, a link or a mention.

mod estate;

pub use estate::{Estate, RootPlan};

use crate::plan::{self, Style};
use crate::summary::outline::{Line, Part, Section};
use crate::summary::{Summary, later_destroys};
use crate::text::counted;
use pravo_draw::{Graph, Node};
use pravo_model::text::{one_line, printable};
use pravo_model::{Address, Spelling};
use pravo_plan::document::policy_changes;
use pravo_plan::{Change, Plan};
use std::collections::BTreeMap;

/// The smallest limit that fits the counts and the note on what is left out.
pub const MIN_BYTES: usize = 1000;

/// The bytes that are reserved for that note.
const NOTE_BYTES: usize = 500;

/// The bytes that are reserved for the caution that a summary is incomplete.
const CAUTION_BYTES: usize = 100;

/// The maximum number of characters of a code span.
const LONGEST_SPAN: usize = 500;

/// The number of diffs above which even their headings are folded away.
const FEW_DIFFS: usize = 20;

/// The maximum number of nodes of the graph.
const MAX_NODES: usize = 30;

/// The facts about a plan that are not in the plan itself.
#[derive(Clone, Debug, Default)]
pub struct PlanFacts {
    /// The policies that refuse it, a message each.
    pub refusals: Vec<String>,
    /// All warnings about it, including its own.
    pub warnings: Vec<String>,
    /// The text of the drift that it accepts, which may be empty.
    pub drift: String,
    /// Further facts as a label and a value, such as its approvals and the command to apply it.
    pub facts: Vec<(&'static str, String)>,
}

/// A plan as Markdown.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Markdown {
    /// The text.
    pub text: String,
    /// The number of destroyed resources that did not fit even as a bare list.
    pub unnamed_destroys: usize,
}

/// A text that takes only as much as fits, and counts the rest.
struct Page {
    text: String,
    limit: usize,
    left_out: Vec<String>,
}

impl Page {
    fn budget(&self) -> usize {
        self.limit.saturating_sub(self.text.len())
    }

    /// Adds the items that fit between `open` and `close`. Returns the number of the others.
    fn push_some(&mut self, open: &str, items: impl Iterator<Item = String>, close: &str) -> usize {
        let (mut body, mut left) = (String::new(), 0);
        let budget = self.budget().saturating_sub(open.len() + close.len());
        for item in items {
            if body.len() + item.len() <= budget {
                body.push_str(&item);
            } else {
                left += 1;
            }
        }
        if !body.is_empty() {
            self.text.extend([open, &body, close]);
        }
        left
    }

    /// Adds a section, and notes how many of its items did not fit.
    fn section(&mut self, heading: &str, noun: &str, items: impl Iterator<Item = String>) {
        self.enclosed([heading, "\n"], noun, items);
    }

    /// Like [`Page::section`], with a text to close it.
    fn enclosed(
        &mut self,
        [open, close]: [&str; 2],
        noun: &str,
        items: impl Iterator<Item = String>,
    ) {
        let left = self.push_some(open, items, close);
        self.left_out
            .extend((left > 0).then(|| counted(left, noun)));
    }

    /// Returns the number of bytes that `fill` would add.
    fn measure(&self, fill: impl FnOnce(&mut Self)) -> usize {
        let mut scratch = Self {
            text: String::new(),
            limit: self.budget(),
            left_out: Vec::new(),
        };
        fill(&mut scratch);
        scratch.text.len()
    }

    /// Lets `fill` use at most so many bytes.
    fn within(&mut self, bytes: usize, fill: impl FnOnce(&mut Self)) {
        let reserved = self.budget().saturating_sub(bytes);
        self.limit -= reserved;
        fill(self);
        self.limit += reserved;
    }

    /// Ends the text with a note on what is left out, and with advice on how to see it.
    fn finish(mut self, advice: &str, unnamed_destroys: usize) -> Markdown {
        if !self.left_out.is_empty() {
            self.text += &format!(
                "_Left out for size: {}. {advice}._\n",
                self.left_out.join(", ")
            );
        }
        Markdown {
            text: self.text.trim_end().to_owned() + "\n",
            unnamed_destroys,
        }
    }
}

/// Renders a plan in at most `max_bytes`, or [`MIN_BYTES`] if that is more.
pub fn markdown(plan: &Plan, report: &PlanFacts, style: Style, max_bytes: usize) -> Markdown {
    let shown = plan::in_order(plan).filter(|change| change.is_shown());
    let (destroys, others): (Vec<_>, Vec<_>) = shown.partition(|change| change.destroys());
    let mut page = Page {
        text: heading(plan, report),
        limit: max_bytes.max(MIN_BYTES) - NOTE_BYTES,
        left_out: Vec::new(),
    };

    // The facts say how to apply the plan, so no list above them may take their room.
    let for_facts = page.measure(|page| push_facts(page, plan, report));
    let for_facts = for_facts.min(page.budget() / 2);
    let for_others = page.measure(|page| {
        push_refusals(page, report);
        push_warnings(page, plan, report);
    });
    let mut unnamed_destroys = 0;
    page.within(page.budget() - for_facts, |page| {
        unnamed_destroys = push_summary(page, plan, &destroys, for_others);
        push_refusals(page, report);
    });
    push_facts(&mut page, plan, report);
    push_warnings(&mut page, plan, report);

    let rest = Some(plan::other_changes(plan, style)).filter(|text| !text.is_empty());
    let rest = rest
        .into_iter()
        .map(|text| folded("Outputs and policies", &text));
    page.section("", "diff of outputs and policies", rest);
    let drift = Some(&report.drift).filter(|text| !text.is_empty());
    page.section(
        "",
        "diff of the drift",
        drift
            .into_iter()
            .map(|text| folded("Changed outside pravo", text)),
    );
    let all = || destroys.iter().chain(&others);
    let diffs = all().map(|change| {
        let summary = format!(
            "<code>{}</code> {}",
            html(&plan.address_of(change)),
            html(&outcome(plan, change))
        );
        folded(&summary, &plan::change(change, plan.into(), style))
    });
    if all().nth(FEW_DIFFS).is_some() {
        let open = "#### Changes\n\n<details><summary>The diff of each</summary>\n\n";
        page.enclosed([open, "\n</details>\n\n"], "diff", diffs);
    } else {
        page.section("#### Changes\n\n", "diff", diffs);
    }
    match reach(&plan.spelling(), all().copied()) {
        Some(graph) if graph.edges.is_empty() => {}
        Some(graph) => {
            let diagram = fenced("mermaid", &graph.to_mermaid());
            page.section(
                "#### Reach\n\nArrows point to dependencies.\n\n",
                "graph",
                [diagram].into_iter(),
            );
        }
        None => page
            .left_out
            .push(format!("the graph, which has over {MAX_NODES} resources")),
    }
    page.finish("`pravo view` shows the whole plan", unnamed_destroys)
}

/// Adds the summary in the bytes that are not `reserved`. If the destroys do not fit there with
/// their details, they are only named. Returns the number that is not even named.
fn push_summary(page: &mut Page, plan: &Plan, destroys: &[&Change], reserved: usize) -> usize {
    let room = |page: &Page| page.budget().saturating_sub(reserved + CAUTION_BYTES);
    let summary = Summary::of(plan);

    let (mut unnamed, mut missing) = (0, 0);
    if let Some(section) = summary.destroys(true) {
        let lines = String::from_iter(section.lines.iter().map(list_item));
        let text = format!("#### {}\n\n{lines}\n", section.heading);
        if text.len() <= room(page) {
            page.text += &text;
        } else {
            let listed = destroys
                .iter()
                .map(|it| Destroy::new(plan.address_of(it), plan, it));
            let listed = Vec::from_iter(listed);
            page.within(page.budget().saturating_sub(2 * CAUTION_BYTES), |page| {
                unnamed = push_destroys(page, &listed);
            });
            missing = section.lines.iter().filter(|it| it.depth > 0).count();
        }
    }

    page.within(room(page), |page| {
        for section in later_destroys(plan)
            .into_iter()
            .chain(summary.other_sections())
        {
            missing += push_section(page, &section);
        }
    });
    if missing > 0 {
        let count = counted(missing, "line");
        page.text += &caution(&format!("This summary is incomplete: {count} did not fit."));
    }
    unnamed
}

/// Adds as much of a section as fits, and returns the number of its other lines. Each item is cut
/// at its end, so that no line comes to stand under another one than its own.
fn push_section(page: &mut Page, section: &Section) -> usize {
    let heading = format!("#### {}\n\n", section.heading);
    let mut room = page.budget().saturating_sub(heading.len() + 1);

    let mut shown = Vec::new();
    for item in section.lines.chunk_by(|_, next| next.depth > 0) {
        for text in item.iter().map(list_item) {
            let Some(rest) = room.checked_sub(text.len()) else {
                break;
            };
            room = rest;
            shown.push(text);
        }
    }

    let missing = section.lines.len() - shown.len();
    page.push_some(&heading, shown.into_iter(), "\n");
    missing
}

fn caution(text: &str) -> String {
    format!("> [!CAUTION]\n> **{text}**\n\n")
}

fn list_item(line: &Line) -> String {
    let markup = |part: &Part| match part {
        Part::Sign("") => String::new(),
        Part::Sign(sign) => code(sign) + " ",
        Part::Words(words) => words.replace('$', "\\$"),
        Part::Alarm(words) => format!("**{words}**"),
        Part::Quoted(text) | Part::Address(text, _) => code(text),
    };
    let text = String::from_iter(line.phrase.0.iter().map(markup));
    format!("{}- {text}\n", "  ".repeat(line.depth))
}

fn push_refusals(page: &mut Page, report: &PlanFacts) {
    let refusals = report.refusals.iter().map(|text| fenced("text", text));
    page.section("#### Refused by policies\n\n", "refusal", refusals);
}

/// Adds the facts for reviewers.
fn push_facts(page: &mut Page, plan: &Plan, report: &PlanFacts) {
    let header = &plan.header;
    let own = [
        ("Reason", header.reason.clone()),
        ("Commit", header.commit.as_ref().map(ToString::to_string)),
    ];
    let own = own
        .into_iter()
        .filter_map(|(label, value)| Some((label, value?)));
    let facts = own.chain(report.facts.iter().cloned());
    page.section(
        "#### Review\n\n",
        "fact",
        facts.map(|(label, value)| format!("- {label}: {}\n", code(&value))),
    );
}

fn push_warnings(page: &mut Page, plan: &Plan, report: &PlanFacts) {
    // A provider may warn of every resource, and must not crowd out the changes.
    let warnings = plan.summary.left_line().into_iter();
    let warnings = report.warnings.iter().cloned().chain(warnings);
    let blocks = warnings.map(|text| fenced("text", &text));
    page.within(page.budget().div_ceil(2), |page| {
        page.section("#### Warnings\n\n", "warning", blocks)
    });
}

fn heading(plan: &Plan, report: &PlanFacts) -> String {
    let line = plan::conclusion(plan).replacen(". ", ".\n\n", 1);
    let refused = if report.refusals.is_empty() {
        ""
    } else {
        "**A policy refuses this plan.** "
    };
    let policies = plan::policies_line(&policy_changes(plan)).replace('\n', " ");
    format!(
        "### {line}\n\n{refused}{policies}{}\n\n",
        plan.summary.graph_line()
    )
}

/// A resource that is destroyed, in its two forms.
struct Destroy {
    name: String,
    item: String,
}

impl Destroy {
    fn new(name: String, plan: &Plan, change: &Change) -> Self {
        Self {
            item: item(&name, plan, change),
            name,
        }
    }
}

/// Adds the list of destroys, in the fullest form that fits. Returns the number that is not named.
fn push_destroys(page: &mut Page, destroys: &[Destroy]) -> usize {
    let heading = format!("#### Destroys {}\n\n", counted(destroys.len(), "resource"));
    let items = destroys.iter().map(|it| it.item.clone());
    // The full form must leave enough bytes for the policy results.
    if items.clone().map(|item| item.len()).sum::<usize>() + heading.len() < page.budget() * 3 / 4 {
        return page.push_some(&heading, items, "\n");
    }
    let names = destroys
        .iter()
        .map(|it| format!("{}\n", one_line(&it.name)));
    // Only a line of nothing but backticks could close the block.
    let unnamed = page.push_some(&(heading + "```text\n"), names, "```\n\n");
    if unnamed > 0 {
        let count = counted(unnamed, "more destroyed resource");
        page.text += &caution(&format!("This list is incomplete: {count} did not fit."));
    }
    unnamed
}

/// Returns the words for what happens to a resource.
fn outcome(plan: &Plan, change: &Change) -> String {
    let deposed = change.extras.deposed.len();
    let deposed =
        (deposed > 0).then(|| format!("{} will be destroyed", counted(deposed, "deposed object")));
    let parts = change
        .heading(plan.is_destroy(), plan.header.syntax)
        .into_iter()
        .chain(deposed);
    Vec::from_iter(parts).join("; ")
}

fn item(name: &str, plan: &Plan, change: &Change) -> String {
    let (address, kind) = (code(name), code(&change.type_name));
    let outcome = outcome(plan, change);
    // Remarks such as "moved from" quote the user's text.
    let is_plain = outcome
        .chars()
        .all(|c| c.is_ascii_alphabetic() || " (),;".contains(c));
    format!(
        "- {address} ({kind}) {}\n",
        if is_plain { outcome } else { code(&outcome) }
    )
}

/// Returns the changes and their direct dependents, or `None` if there are too many.
fn reach<'a>(
    spelling: &Spelling,
    changes: impl Iterator<Item = &'a Change> + Clone,
) -> Option<Graph> {
    let dependents = changes.clone().flat_map(|change| change.dependents.iter());
    let mut labels: BTreeMap<&Address, String> =
        dependents.map(|it| (it, spelling.of(it))).collect();
    labels.extend(changes.clone().map(|it| {
        (
            &it.address,
            format!("{} {}", it.action.as_str(), spelling.of(&it.address)),
        )
    }));
    if labels.len() > MAX_NODES {
        return None;
    }
    let index = |address: &Address| labels.keys().position(|other| *other == address);
    let edges = changes.flat_map(|change| {
        let inward = change.dependents.iter().map(|from| (from, &change.address));
        inward.chain(change.dependencies.iter().map(|to| (&change.address, to)))
    });
    let mut edges = Vec::from_iter(edges.filter_map(|(from, to)| index(from).zip(index(to))));
    edges.sort_unstable();
    edges.dedup();
    let node = |label| Node {
        label,
        detail: String::new(),
    };
    let nodes = labels.into_values().map(node).collect();
    Some(Graph { nodes, edges })
}

/// Returns a folded `diff` block. Its signs move to the first column, where they get their colour.
fn folded(summary: &str, text: &str) -> String {
    let line = |line: &str| {
        let sign = match line.get(..3).map(str::trim) {
            Some("+") => '+',
            Some("-") => '-',
            Some("#") => '#',
            Some("") | None => ' ',
            Some(_) if line.starts_with(char::is_alphabetic) => return format!("# {line}\n"),
            Some(_) => '!',
        };
        format!("{sign}{}\n", line.get(3..).unwrap_or_default())
    };
    let block = fenced("diff", &text.lines().map(line).collect::<String>());
    format!("<details><summary>{summary}</summary>\n\n{block}\n</details>\n")
}

/// Returns a run of backticks that is longer than any in the text.
fn backticks(text: &str, at_least: usize) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(at_least.max(longest + 1))
}

fn fenced(language: &str, text: &str) -> String {
    let (text, fence) = (
        printable(text.trim_end()).replace('\r', "\\r"),
        backticks(text, 3),
    );
    format!("{fence}{language}\n{text}\n{fence}\n")
}

fn code(text: &str) -> String {
    let mut text = one_line(text);
    if let Some((end, _)) = text.char_indices().nth(LONGEST_SPAN) {
        let missing = counted(text[end..].chars().count(), "more character");
        text.replace_range(end.., &format!("… ({missing})"));
    }
    let ticks = backticks(&text, 1);
    let space = if ticks.len() > 1 || text.is_empty() {
        " "
    } else {
        ""
    };
    format!("{ticks}{space}{text}{space}{ticks}")
}

/// Escapes a line for a `<summary>`.
fn html(text: &str) -> String {
    let character = |c: char| match c {
        _ if c.is_alphanumeric() || " .,()_-".contains(c) => c.to_string(),
        _ => format!("&#{};", u32::from(c)),
    };
    one_line(text).chars().map(character).collect()
}

#[cfg(test)]
mod tests;
