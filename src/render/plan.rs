//! A plan as a person reads it: a block for each change, the outputs, the closing lines.

use super::diff::{Differ, Glyph, Line, Pair, Shape, Slot};
use super::paint::Paint;
use super::text;
use super::written::with_written;
use pravo_plan::document::{PolicyChanges, policy_changes};
use pravo_plan::{Action, Change, Order, Plan, ReadKind, UsedEphemeral};
use pravo_state::command::{PlannedCommand, When};
use pravo_state::policy::{PolicyChange, Rule};
use pravo_state::{Address, Data, Step};
use std::collections::BTreeSet;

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
    fn differ(self, replace: BTreeSet<String>) -> Differ {
        let mut differ = Differ::new(replace);
        differ.verbose = self.verbose;
        differ
    }
}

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
    out.push_str(&conclusion(plan));
    out.push('\n');
    out.push_str(&plan.summary.graph_line());
    out.push('\n');
    out.push_str(&policies_line(&policy_changes(plan)));
    out.extend(plan.summary.left_line().map(|line| line + "\n"));
    out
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

/// Says that an ephemeral resource waits for the apply.
fn push_deferred(out: &mut String, waiting: &UsedEphemeral, paint: Paint) {
    let heading = format!(
        "# {} ({}) will be opened during the apply (it depends on pending changes)",
        waiting.address, waiting.type_name
    );
    out.push_str(&format!("  {}\n\n", paint.bold(&heading)));
}

fn push_policy(out: &mut String, change: &PolicyChange, style: Style) {
    let paint = style.paint;
    let data = |rule: &Rule| {
        let fields = [("description", &rule.description), ("rule", &rule.source)].into_iter();
        Data::Map(
            fields
                .filter(|(_, text)| !text.is_empty())
                .map(|(name, text)| (name.to_owned(), Data::String(text.replace('\t', "    "))))
                .collect(),
        )
    };
    let (before, after) = (
        change.before.as_ref().map(data),
        change.after.as_ref().map(data),
    );
    let heading = format!("# {} (policy) will be {}", change.addr, change.action());
    out.push_str(&format!("  {}\n", paint.bold(&heading)));
    if let Some(author) = &change.written {
        out.push_str(&format!("    // written {author}\n"));
    }
    let (mut differ, head) = (
        style.differ(BTreeSet::new()),
        &format!("{} ", labels(&change.addr)),
    );
    differ.value(
        Pair {
            before: before.as_ref(),
            after: after.as_ref(),
        },
        Slot {
            shape: Shape::Free,
            path: "",
            depth: 0,
            head,
            tail: "",
        },
    );
    for line in &differ.lines {
        push_line(out, line, paint);
    }
    out.push('\n');
}

/// The facts about a plan that the text of each change depends on.
#[derive(Clone, Copy, Debug)]
pub struct PlanKind {
    /// The plan destroys everything.
    pub is_destroy: bool,
    /// The root is a Terraform folder, so addresses are spelt as Terraform does.
    pub is_terraform: bool,
}

impl From<&Plan> for PlanKind {
    fn from(plan: &Plan) -> Self {
        Self {
            is_destroy: plan.is_destroy(),
            is_terraform: plan.header.is_terraform,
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

fn push_change(out: &mut String, change: &Change, kind: PlanKind, style: Style) {
    let paint = style.paint;
    let (subject, labels) = if kind.is_terraform {
        let address =
            pravo_state::record::tfstate::spelling(&change.address, change.mode, &change.type_name);
        (address.clone(), address + ":")
    } else {
        (
            format!("{} ({})", change.address, change.type_name),
            labels(&change.address),
        )
    };

    push_deposed(out, change, &subject, &labels, paint);
    let Some(heading) = change.heading(kind.is_destroy) else {
        return;
    };
    let lifecycle = if kind.is_terraform {
        "lifecycle"
    } else {
        "$lifecycle"
    };
    let heading = format!("# {subject} {}", heading.replace("$lifecycle", lifecycle));
    out.push_str(&format!("  {}\n", paint.bold(&heading)));
    if let Some(author) = &change.extras.created {
        out.push_str(&format!("    // {} {author}\n", author.verb()));
    }
    for command in &change.extras.commands {
        push_command(out, command);
    }
    push_body(out, change, &labels, style);
    for promise in change.lifecycle() {
        let glyph = paint.glyph("  ~");
        out.push_str(&format!("{glyph} {labels} {lifecycle}: {promise}\n"));
    }
    out.push('\n');
}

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
        let heading = format!("# {subject} will be destroyed (deposed)");
        out.push_str(&format!("  {}\n", paint.bold(&heading)));
        if let Some(id) = id {
            let glyph = paint.glyph("  -");
            out.push_str(&format!("{glyph} {labels} id: {}\n", text::quote(id)));
        }
        out.push('\n');
    }
}

fn push_body(out: &mut String, change: &Change, labels: &str, style: Style) {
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
    let paths = change
        .extras
        .requires_replace
        .iter()
        .map(ToString::to_string)
        .collect();
    let mut differ = style.differ(paths);
    differ.hide_equal = change.action == Action::Read;
    differ.hide(
        change
            .extras
            .sensitive
            .iter()
            .chain(&change.extras.sensitive_before),
    );
    let before = with_written(change.before.as_deref(), &change.extras.write_only_set);
    let after = with_written(change.after.as_deref(), &change.extras.write_only_set);
    let (before, after) = (before.as_deref(), after.as_deref());
    let pair = match change.action {
        Action::Create => Pair {
            before: None,
            after,
        },
        Action::Delete => Pair {
            before,
            after: None,
        },
        _ => Pair { before, after },
    };
    differ.fields(pair, Shape::Block(&change.schema), "", 1);
    out.push_str(&format!("{glyph} {labels} {{\n"));
    for line in differ.lines {
        push_line(out, &line, paint);
    }
    out.push_str("    }\n");
}

fn push_line(out: &mut String, line: &Line, paint: Paint) {
    let start = out.len();
    out.extend([&*paint.glyph(line.glyph.columns()), " "]);
    out.extend(std::iter::repeat_n("    ", line.depth));
    out.push_str(&line.text);
    out.truncate(start + out[start..].trim_end().len());
    out.push('\n');
}

fn glyph(change: &Change) -> &'static str {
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

/// An address as nested labels: `ports: a:`, `servers[0]:`.
pub fn labels(address: &Address) -> String {
    let mut out = String::new();
    for step in address.steps() {
        match step {
            Step::Field(name) => {
                if !out.is_empty() {
                    out.push_str(": ");
                }
                out.push_str(&text::label(&name));
            }
            Step::Index(index) => out.push_str(&format!("[{index}]")),
        }
    }
    out.push(':');
    out
}

fn push_outputs(out: &mut String, plan: &Plan, style: Style) {
    let paint = style.paint;
    if plan.outputs.is_empty() {
        return;
    }
    let width = plan
        .outputs
        .keys()
        .map(|name| name.chars().count())
        .max()
        .unwrap_or(0)
        + 2;
    out.push_str("Changes to outputs:\n");
    let mut differ = style.differ(BTreeSet::new());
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
            continue;
        }
        let slot = Slot {
            shape: Shape::Free,
            path: name,
            depth: 0,
            head: &head,
            tail: "",
        };
        differ.value(pair, slot);
    }
    for line in &differ.lines {
        push_line(out, line, paint);
    }
    out.push('\n');
}
