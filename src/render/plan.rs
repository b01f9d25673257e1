//! Renders a plan for a person: a block for each change, then outputs, then the closing lines.
//!
//! The engine's `PlanDocument` calls [`plan`] for the terminal. Markdown, the viewer and agents
//! show the same blocks through [`change`], so a diff reads alike everywhere. Headings and closing
//! lines are the same for every root. Its values are written in its own language, by a `Notation`.
//!
//! People approve what they see here, so every destroy has a heading, also that of a deposed
//! object. No sensitive value is shown: the `Differ` hides those of resources, and each notation
//! hides sensitive outputs.
//!
//! Read next: `diff.rs` compares two values line by line.

mod cue;
#[cfg(test)]
pub(crate) mod fixtures;
mod terraform;

use super::diff::Pair;
use super::paint::Paint;
use super::signs::Signs;
use super::summary::{Summary, later_destroys};
use super::terraform_text::name_of;
use super::text;
use cue::Cue;
use pravo_model::Syntax;
use pravo_model::command::{PlannedCommand, ProvisionerPhase};
use pravo_model::policy::PolicyChange;
use pravo_plan::document::{PolicyChanges, policy_changes};
use pravo_plan::reason::Wording;
use pravo_plan::saved::SavedPlanData;
use pravo_plan::{Action, Change, Plan, ReadKind, ReplaceOrder};
use std::cmp::Reverse;
use terraform::Terraform;

/// The number of lines above which a plan repeats its destroys at its end.
const LONG_PLAN: usize = 100;

/// Returns the text of a plan.
pub fn plan(saved: &SavedPlanData, style: Style) -> String {
    let plan = &saved.plan;
    let mut out = drift_with(saved, style, Signs::Indented);
    if plan.shows_anything() {
        let notation = notation(plan.header.syntax, style, Signs::Indented);

        out.push_str("pravo will perform the following actions:\n\n");
        for change in in_order(plan) {
            push_change(&mut out, change, plan.into(), &*notation, style.paint);
        }
        push_other_changes(&mut out, plan, &*notation, style);
    }

    // The end of a plan is where somebody types "yes".
    if out.lines().nth(LONG_PLAN).is_some() && plan.summary.destroy > 0 {
        let destroys = Summary::of(plan).destroys(false);
        out.extend(destroys.map(|it| it.to_text(style.paint)));
    }
    out.extend(later_destroys(plan).map(|it| it.to_text(style.paint)));
    out + &closing_lines(plan)
}

/// Returns the summary of a plan, which takes the place of its diffs.
pub fn summary(plan: &Plan, style: Style) -> String {
    Summary::of(plan).to_text(style.paint) + &closing_lines(plan)
}

/// Returns the changes in the order in which the root's language shows them.
pub(crate) fn in_order(plan: &Plan) -> impl Iterator<Item = &Change> {
    order_of(plan).into_iter().map(|index| &plan.changes[index])
}

/// Returns the indexes of the changes in that order. OpenTofu sorts them by their modules, then
/// data sources first, then by their addresses.
pub(crate) fn order_of(plan: &Plan) -> Vec<usize> {
    let mut indexes = Vec::from_iter(0..plan.changes.len());
    if plan.header.syntax.has_blocks() {
        indexes.sort_by_cached_key(|index| {
            let change = &plan.changes[*index];
            let name = name_of(&change.address, change.mode, &change.type_name);
            (
                name.modules.len(),
                name.modules.clone(),
                Reverse(name.mode),
                name,
            )
        });
    }
    indexes
}

fn closing_lines(plan: &Plan) -> String {
    let mut out = format!("{}\n{}\n", conclusion(plan), plan.summary.graph_line());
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

/// The facts about a plan that the text of each change depends on.
#[derive(Clone, Copy, Debug)]
pub struct PlanKind {
    /// True if the plan destroys everything.
    pub is_destroy: bool,
    /// The words of the root.
    pub wording: Wording,
}

impl From<&Plan> for PlanKind {
    fn from(plan: &Plan) -> Self {
        Self {
            is_destroy: plan.is_destroy(),
            wording: plan.wording(),
        }
    }
}

/// Writes the values of a plan in one language.
trait Notation {
    /// Returns the start of a comment below a heading.
    fn comment_start(&self) -> &'static str;

    /// Writes a deposed object that is destroyed.
    fn push_deposed(&self, out: &mut String, change: &Change, id: &str);

    /// Writes what changes in an object and in its lifecycle settings, if anything does.
    fn push_diff(&self, out: &mut String, change: &Change);

    /// Writes the differences between any two objects of a resource.
    fn push_objects(&self, out: &mut String, change: &Change, pair: Pair<'_>);

    /// Writes the outputs that change, below a heading.
    fn push_outputs(&self, out: &mut String, plan: &Plan);
}

/// Returns the notation of a language. CUE always has its signs at the margin.
fn notation(syntax: Syntax, style: Style, signs: Signs) -> Box<dyn Notation> {
    if syntax.has_blocks() {
        Box::new(Terraform { style, signs })
    } else {
        Box::new(Cue { style })
    }
}

/// Returns the counts of a plan, or the sentence that it has no changes.
pub fn conclusion(plan: &Plan) -> String {
    if plan.shows_anything() {
        plan.summary.plan_line()
    } else if plan.is_destroy() && !plan.summary.is_partial() {
        "No changes. The state holds nothing that could be destroyed.".to_owned()
    } else {
        plan.summary.no_changes_sentence(plan.header.syntax)
    }
}

/// Renders the changes that are not those of a resource: policies, outputs and the like.
pub fn other_changes(plan: &Plan, style: Style) -> String {
    let notation = notation(plan.header.syntax, style, Signs::AtMargin);

    let mut out = String::new();
    push_other_changes(&mut out, plan, &*notation, style);
    out
}

/// Renders the drift that a plan with `-refresh-only` accepts.
pub fn drift(saved: &SavedPlanData, style: Style) -> String {
    drift_with(saved, style, Signs::AtMargin)
}

fn drift_with(saved: &SavedPlanData, style: Style, signs: Signs) -> String {
    let syntax = saved.plan.header.syntax;
    let notation = notation(syntax, style, signs);

    let mut out = String::new();
    for change in &saved.plan.drift {
        let subject = syntax.subject(&change.address, change.mode, &change.type_name);
        let outcome = if change.gone {
            "has been deleted"
        } else {
            "has changed"
        };
        push_heading(&mut out, &subject, outcome, style.paint);
        notation.push_objects(&mut out, change, drifted_objects(saved, change));
        out.push('\n');
    }
    out
}

/// Returns the object of a resource as it was recorded, and as it was read.
pub(crate) fn drifted_objects<'a>(saved: &'a SavedPlanData, change: &'a Change) -> Pair<'a> {
    let present = change.before.as_deref();
    Pair {
        before: saved.before_drift.get(&change.address).or(present),
        after: present.filter(|_| !change.gone),
    }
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
    let notation = notation(kind.wording.syntax, style, Signs::AtMargin);

    let mut out = String::new();
    push_change(&mut out, change, kind, &*notation, style.paint);
    out.truncate(out.trim_end().len());
    out.push('\n');
    out
}

/// Writes the block of one change: its heading, its remarks and its diff.
fn push_change(
    out: &mut String,
    change: &Change,
    kind: PlanKind,
    notation: &dyn Notation,
    paint: Paint,
) {
    let syntax = kind.wording.syntax;
    let subject = syntax.subject(&change.address, change.mode, &change.type_name);

    // A deposed object is destroyed even if its resource has no change to show.
    for id in &change.extras.deposed {
        push_heading(
            out,
            &subject,
            &paint.red("will be destroyed (deposed)"),
            paint,
        );
        if let Some(id) = id {
            notation.push_deposed(out, change, id);
        }
        out.push('\n');
    }

    let Some(outcome) = change.heading(kind.is_destroy, syntax) else {
        return;
    };
    if change.destroys_object() {
        push_heading(out, &subject, &paint.red(&outcome), paint);
    } else {
        push_heading(out, &subject, &outcome, paint);
    }

    let comment = notation.comment_start();
    if let Some(author) = &change.extras.created {
        out.push_str(&format!("{comment} {} {author}\n", author.verb()));
    }
    for command in &change.extras.commands {
        push_command(out, command, comment);
    }

    notation.push_diff(out, change);
    out.push('\n');
}

/// Writes the command of a provisioner as a comment.
fn push_command(out: &mut String, command: &PlannedCommand, comment: &str) {
    let moment = match command.when {
        ProvisionerPhase::Create => "after the create",
        ProvisionerPhase::Destroy => "before the destroy",
    };
    let lines = Vec::from_iter(command.text.lines().map(pravo_model::text::one_line));
    let text = lines.join(&format!("\n{comment}   "));
    out.push_str(&format!("{comment} runs {moment}: {text}\n"));
}

/// Returns true if a change has attributes to compare.
fn has_diff(change: &Change) -> bool {
    change.read != Some(ReadKind::First) && !matches!(change.action, Action::Forget | Action::NoOp)
}

/// Returns the three columns in front of a change.
pub(crate) fn glyph(change: &Change) -> &'static str {
    match (change.action, change.order) {
        (Action::Create, _) => "  +",
        (Action::Update, _) => "  ~",
        (Action::Replace, ReplaceOrder::DeleteFirst) => "-/+",
        (Action::Replace, ReplaceOrder::CreateFirst) => "+/-",
        (Action::Replace, ReplaceOrder::LeaveOld) => "+/.",
        (Action::Delete, _) => "  -",
        (Action::Read, _) => " <=",
        (Action::Forget, _) => "  .",
        (Action::NoOp, _) => "   ",
    }
}

fn push_other_changes(out: &mut String, plan: &Plan, notation: &dyn Notation, style: Style) {
    for waiting in plan.ephemerals.iter().filter(|used| used.deferred) {
        let syntax = plan.header.syntax;
        let subject = syntax.ephemeral_subject(&waiting.address, &waiting.type_name);
        let outcome = "will be opened during the apply (it depends on pending changes)";
        push_heading(out, &subject, outcome, style.paint);
        out.push('\n');
    }

    for change in &plan.policies {
        push_policy(out, change, style);
    }

    if !plan.outputs.changed.is_empty() {
        let start = out.len();
        notation.push_outputs(out, plan);
        out.extend((out.len() > start).then_some('\n'));
    }
}

/// Writes the block of a policy. Policies are written in CUE, also in a Terraform folder.
pub(crate) fn push_policy(out: &mut String, change: &PolicyChange, style: Style) {
    let notation = Cue { style };
    let subject = format!("{} (policy)", change.addr);
    let outcome = format!("will be {}", change.action());

    push_heading(out, &subject, &outcome, style.paint);
    if let Some(author) = &change.written {
        out.push_str(&format!("{} written {author}\n", notation.comment_start()));
    }
    notation.push_policy(out, change);
    out.push('\n');
}

fn push_heading(out: &mut String, subject: &str, outcome: &str, paint: Paint) {
    let heading = paint.bold(&format!("# {} {outcome}", text::visible(subject)));
    out.push_str(&format!("  {heading}\n"));
}
