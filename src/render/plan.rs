//! Renders a plan for a person: a block for each change, then outputs, then the closing lines.
//!
//! The engine's `PlanDocument` calls [`plan`] for the terminal. Markdown, the viewer and agents
//! show the same blocks through [`change`], so a diff reads alike everywhere.
//!
//! People approve what they see here, so every destroy has a heading, also that of a deposed
//! object. No sensitive value is shown: those of resources are hidden by the `Differ`, and
//! outputs in this file.
//!
//! Read next: `diff.rs` compares two values line by line.

use super::diff::{Differ, Glyph, Line, Pair, Shape, Slot};
use super::paint::Paint;
use super::text;
use super::written::with_written;
use pravo_plan::document::{PolicyChanges, policy_changes};
use pravo_plan::{Action, Change, Order, Plan, ReadKind, UsedEphemeral};
use pravo_state::command::{PlannedCommand, When};
use pravo_state::policy::{PolicyChange, Rule};
use pravo_state::syntax::cue_labels;
use pravo_state::{Data, Syntax, Term};
use std::collections::BTreeSet;

/// Returns the text of a plan.
pub fn plan(plan: &Plan, style: Style) -> String {
    let mut out = String::new();
    if plan.shows_anything() {
        out.push_str("pravo will perform the following actions:\n\n");
        for change in &plan.changes {
            push_change(&mut out, change, plan.into(), style);
        }
        out.push_str(&other_changes(plan, style));
    }

    out += &format!("{}\n{}\n", conclusion(plan), plan.summary.graph_line());
    out += &policies_line(&policy_changes(plan));
    if let Some(line) = plan.summary.left_line() {
        out += &format!("{line}\n");
    }
    out
}

/// The options for rendering a plan.
#[derive(Clone, Copy, Debug, Default)]
pub struct Style {
    /// The colours.
    pub paint: Paint,
    /// If true, no unchanged value is left out or counted.
    pub verbose: bool,
}

impl Style {
    /// Returns a differ in this style; `replace` names the paths that force a replacement.
    fn differ(self, syntax: Syntax, replace: BTreeSet<String>) -> Differ {
        let mut differ = Differ::new(replace);
        differ.verbose = self.verbose;
        differ.syntax = syntax;
        differ
    }
}

/// The facts about a plan that the text of each change depends on.
#[derive(Clone, Copy, Debug)]
pub struct PlanKind {
    /// True if the plan destroys everything.
    pub is_destroy: bool,
    /// The language of the root.
    pub syntax: Syntax,
}

impl From<&Plan> for PlanKind {
    fn from(plan: &Plan) -> Self {
        Self {
            is_destroy: plan.is_destroy(),
            syntax: plan.header.syntax,
        }
    }
}

/// Returns the counts of a plan, or the sentence that it has no changes.
pub fn conclusion(plan: &Plan) -> String {
    if plan.shows_anything() {
        plan.summary.plan_line()
    } else if plan.is_destroy() && plan.summary.left_out == 0 {
        "No changes. The state holds nothing that could be destroyed.".to_owned()
    } else {
        plan.summary.no_changes_sentence()
    }
}

/// Renders the changes that are not those of a resource: policies, outputs and the like.
pub fn other_changes(plan: &Plan, style: Style) -> String {
    let mut out = String::new();
    for waiting in plan.ephemerals.iter().filter(|used| used.deferred) {
        push_deferred(&mut out, waiting, style.paint);
    }
    for change in &plan.policies {
        push_policy(&mut out, change, style);
    }
    push_outputs(&mut out, plan, style);
    out
}

/// Counts the policies that a plan changes. The text is empty if there are none.
pub fn policies_line(policies: &PolicyChanges) -> String {
    match [&policies.added, &policies.changed, &policies.removed].map(Vec::len) {
        [0, 0, 0] => String::new(),
        [new, changed, removed] => {
            format!("Policies: +{new} new, ~{changed} changed, -{removed} removed.\n")
        }
    }
}

/// Renders one change.
pub fn change(change: &Change, kind: PlanKind, style: Style) -> String {
    let mut out = String::new();
    push_change(&mut out, change, kind, style);
    out.truncate(out.trim_end().len());
    out.push('\n');
    out
}

/// Writes the block of one change: its heading, its remarks and its diff.
fn push_change(out: &mut String, change: &Change, kind: PlanKind, style: Style) {
    let paint = style.paint;
    let syntax = kind.syntax;
    let subject = syntax.subject(&change.address, change.mode, &change.type_name);
    let labels = syntax.labels(&change.address, change.mode, &change.type_name);
    let lifecycle = syntax.word(Term::Lifecycle);

    // A deposed object is destroyed even if its resource has no change to show.
    push_deposed(out, change, &subject, &labels, paint);
    let Some(outcome) = change.heading(kind.is_destroy, syntax) else {
        return;
    };

    push_heading(out, &subject, &outcome, paint);
    if let Some(author) = &change.extras.created {
        out.push_str(&format!("    // {} {author}\n", author.verb()));
    }
    for command in &change.extras.commands {
        push_command(out, command);
    }

    push_body(out, change, &labels, syntax, style);
    for setting in change.lifecycle() {
        let glyph = paint.glyph("  ~");
        out.push_str(&format!("{glyph} {labels} {lifecycle}: {setting}\n"));
    }
    out.push('\n');
}

/// Writes the command of a provisioner as a comment.
fn push_command(out: &mut String, command: &PlannedCommand) {
    let moment = match command.when {
        When::Create => "after the create",
        When::Destroy => "before the destroy",
    };
    let lines = Vec::from_iter(command.text.lines().map(pravo_state::text::one_line));
    out.push_str(&format!(
        "    // runs {moment}: {}\n",
        lines.join("\n    //   ")
    ));
}

/// Lists the deposed objects that are destroyed.
fn push_deposed(out: &mut String, change: &Change, subject: &str, labels: &str, paint: Paint) {
    for id in &change.extras.deposed {
        push_heading(out, subject, "will be destroyed (deposed)", paint);
        if let Some(id) = id {
            let glyph = paint.glyph("  -");
            out.push_str(&format!("{glyph} {labels} id: {}\n", text::quote(id)));
        }
        out.push('\n');
    }
}

/// Writes the diff of a change, if it has one.
fn push_body(out: &mut String, change: &Change, labels: &str, syntax: Syntax, style: Style) {
    let paint = style.paint;
    let glyph = paint.glyph(glyph(change));

    if change.deferred() {
        out.push_str(&format!("{glyph} {labels} (known after apply)\n"));
        return;
    }
    if change.read == Some(ReadKind::First)
        || matches!(change.action, Action::Forget | Action::NoOp)
    {
        return;
    }

    out.push_str(&format!("{glyph} {labels} {{\n"));
    push_lines(out, &attribute_lines(change, syntax, style), paint);
    out.push_str("    }\n");
}

/// Compares the object before a change with the one after it.
fn attribute_lines(change: &Change, syntax: Syntax, style: Style) -> Vec<Line> {
    let extras = &change.extras;
    let forcing_paths = extras.requires_replace.iter().map(ToString::to_string);

    // A value that is sensitive on either side is hidden on both.
    let mut differ = style.differ(syntax, forcing_paths.collect());
    differ.hide(extras.sensitive.iter().chain(&extras.sensitive_before));
    differ.hide_equal = change.action == Action::Read;

    let before = with_written(change.before.as_deref(), &extras.write_only_set);
    let after = with_written(change.after.as_deref(), &extras.write_only_set);
    let mut pair = Pair {
        before: before.as_deref(),
        after: after.as_deref(),
    };
    match change.action {
        Action::Create => pair.before = None,
        Action::Delete => pair.after = None,
        _ => {}
    }

    differ.fields(pair, Shape::Block(&change.schema), "", 1);
    differ.lines
}

/// Returns the three columns in front of a change.
pub(crate) fn glyph(change: &Change) -> &'static str {
    match (change.action, change.order) {
        (Action::Create, _) => "  +",
        (Action::Update, _) => "  ~",
        (Action::Replace, Order::DeleteFirst) => "-/+",
        (Action::Replace, Order::CreateFirst) => "+/-",
        (Action::Replace, Order::LeaveOld) => "+/.",
        (Action::Delete, _) => "  -",
        (Action::Read, _) => " <=",
        (Action::Forget, _) => "  .",
        (Action::NoOp, _) => "   ",
    }
}

/// Says that an ephemeral resource waits for the apply.
fn push_deferred(out: &mut String, waiting: &UsedEphemeral, paint: Paint) {
    let subject = format!("{} ({})", waiting.address, waiting.type_name);
    let outcome = "will be opened during the apply (it depends on pending changes)";
    push_heading(out, &subject, outcome, paint);
    out.push('\n');
}

/// Writes the diff of a policy, as if it were an object with a description and a rule.
pub(crate) fn push_policy(out: &mut String, change: &PolicyChange, style: Style) {
    let subject = format!("{} (policy)", change.addr);
    let outcome = format!("will be {}", change.action());
    push_heading(out, &subject, &outcome, style.paint);
    if let Some(author) = &change.written {
        out.push_str(&format!("    // written {author}\n"));
    }

    let before = change.before.as_ref().map(rule_as_object);
    let after = change.after.as_ref().map(rule_as_object);
    let pair = Pair {
        before: before.as_ref(),
        after: after.as_ref(),
    };

    let head = format!("{} ", cue_labels(&change.addr));
    let mut differ = style.differ(Syntax::default(), BTreeSet::new());
    differ.value(pair, top_level_slot("", &head));

    push_lines(out, &differ.lines, style.paint);
    out.push('\n');
}

fn rule_as_object(rule: &Rule) -> Data {
    let fields = [("description", &rule.description), ("rule", &rule.source)]
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .map(|(name, text)| (name.to_owned(), Data::String(text.replace('\t', "    "))));
    Data::Map(fields.collect())
}

fn push_outputs(out: &mut String, plan: &Plan, style: Style) {
    let paint = style.paint;
    if plan.outputs.is_empty() {
        return;
    }

    // The values line up behind the longest name, its colon and a space.
    let longest = plan.outputs.keys().map(|name| name.chars().count()).max();
    let width = longest.unwrap_or(0) + 2;

    let mut differ = style.differ(plan.header.syntax, BTreeSet::new());
    for (name, change) in &plan.outputs {
        let head = format!("{:<width$}", format!("{name}:"));
        let pair = Pair {
            before: change.before.as_ref(),
            after: change.after.as_ref(),
        };

        if change.sensitive {
            let glyph = match pair.glyph() {
                Glyph::None => Glyph::Change,
                other => other,
            };
            differ.push(glyph, 0, format!("{head}(sensitive)"));
        } else {
            differ.value(pair, top_level_slot(name, &head));
        }
    }

    out.push_str("Changes to outputs:\n");
    push_lines(out, &differ.lines, paint);
    out.push('\n');
}

/// Returns the place of a value that has no schema and is in no other. `head` stands before it.
fn top_level_slot<'a>(path: &'a str, head: &'a str) -> Slot<'a, 'a> {
    Slot {
        shape: Shape::Free,
        path,
        depth: 0,
        head,
        tail: "",
    }
}

fn push_heading(out: &mut String, subject: &str, outcome: &str, paint: Paint) {
    let heading = paint.bold(&format!("# {subject} {outcome}"));
    out.push_str(&format!("  {heading}\n"));
}

/// Writes each line with its glyph and its indentation, and without spaces at its end.
fn push_lines(out: &mut String, lines: &[Line], paint: Paint) {
    for line in lines {
        let start = out.len();
        out.extend([&*paint.glyph(line.glyph.columns()), " "]);
        out.extend(std::iter::repeat_n("    ", line.depth));
        out.push_str(&line.text);

        out.truncate(start + out[start..].trim_end().len());
        out.push('\n');
    }
}
