//! Writes the values of a plan in CUE.

use super::{Notation, Style, glyph, has_diff};
use crate::diff::{Differ, Glyph, Line, Pair, Shape, Slot, TOP};
use crate::signs::Signs;
use crate::text;
use crate::written::with_written;
use pravo_model::policy::{PolicyChange, Rule};
use pravo_model::syntax::cue_labels;
use pravo_model::{AttributePath, Data};
use pravo_plan::{Action, Change, Plan};
use std::collections::BTreeSet;

/// The notation of a root in CUE, and of policies in any root.
pub(super) struct Cue {
    pub(super) style: Style,
}

impl Notation for Cue {
    fn comment_start(&self) -> &'static str {
        "    //"
    }

    fn push_deposed(&self, out: &mut String, change: &Change, id: &str) {
        let sign = self.style.paint.glyph(Glyph::Remove.columns());
        let labels = cue_labels(&change.address);
        out.push_str(&format!("{sign} {labels} id: {}\n", text::quote(id)));
    }

    fn push_diff(&self, out: &mut String, change: &Change) {
        let labels = cue_labels(&change.address);
        let sign = self.style.paint.glyph(glyph(change));

        if change.deferred() {
            out.push_str(&format!("{sign} {labels} (known after apply)\n"));
        } else if has_diff(change) {
            out.push_str(&format!("{sign} {labels} {{\n"));
            self.push_lines(out, &self.attribute_lines(change));
            out.push_str("    }\n");
        }

        for setting in change.lifecycle() {
            let sign = self.style.paint.glyph(Glyph::Change.columns());
            out.push_str(&format!("{sign} {labels} $lifecycle: {setting}\n"));
        }
    }

    fn push_objects(&self, out: &mut String, change: &Change, pair: Pair<'_>) {
        let sign = self.style.paint.glyph(pair.glyph().columns());
        out.push_str(&format!("{sign} {} {{\n", cue_labels(&change.address)));
        self.push_lines(out, &self.object_lines(change, pair));
        out.push_str("    }\n");
    }

    fn push_outputs(&self, out: &mut String, plan: &Plan) {
        // The values line up behind the longest name, its colon and a space.
        let longest = plan
            .outputs
            .changed
            .keys()
            .map(|name| name.chars().count())
            .max();
        let width = longest.unwrap_or(0) + 2;

        let mut differ = self.differ(BTreeSet::new());
        for (name, change) in &plan.outputs.changed {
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
                differ.value(pair, top_level_slot(&AttributePath::attribute(name), &head));
            }
        }

        out.push_str("Changes to outputs:\n");
        self.push_lines(out, &differ.lines);
    }
}

impl Cue {
    /// Writes the diff of a policy, as if it were an object with a description and a rule.
    pub(super) fn push_policy(&self, out: &mut String, change: &PolicyChange) {
        let before = change.before.as_ref().map(rule_as_object);
        let after = change.after.as_ref().map(rule_as_object);
        let pair = Pair {
            before: before.as_ref(),
            after: after.as_ref(),
        };

        let head = format!("{} ", cue_labels(&change.addr));
        let mut differ = self.differ(BTreeSet::new());
        differ.value(pair, top_level_slot(TOP, &head));
        self.push_lines(out, &differ.lines);
    }

    /// Compares the object before a change with the object after it.
    fn attribute_lines(&self, change: &Change) -> Vec<Line> {
        let extras = &change.extras;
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

        self.object_lines(change, pair)
    }

    /// Compares any two objects of a resource.
    fn object_lines(&self, change: &Change, pair: Pair<'_>) -> Vec<Line> {
        let extras = &change.extras;
        let shape = Shape::Block(&change.schema);

        // A value that is sensitive on either side is hidden on both.
        let mut differ = self.differ(extras.requires_replace.iter().cloned().collect());
        differ.hide(
            extras.sensitive.iter().chain(&extras.sensitive_before),
            pair,
            shape,
        );
        differ.hide_equal = change.action == Action::Read;
        differ.fields(pair, shape, TOP, 1);
        differ.lines
    }

    /// Returns a differ in this style. `replace` names the paths that force a replacement.
    fn differ(&self, replace: BTreeSet<AttributePath>) -> Differ {
        let mut differ = Differ::new(replace);
        differ.verbose = self.style.verbose;
        differ
    }

    fn push_lines(&self, out: &mut String, lines: &[Line]) {
        Signs::AtMargin.push_lines(out, lines, self.style.paint);
    }
}

fn rule_as_object(rule: &Rule) -> Data {
    let fields = [("description", &rule.description), ("rule", &rule.source)]
        .into_iter()
        .filter(|(_, text)| !text.is_empty())
        .map(|(name, text)| (name.to_owned(), Data::String(text.replace('\t', "    "))));
    Data::Map(fields.collect())
}

/// Returns the place of a value that has no schema and is in no other. `head` stands before it.
fn top_level_slot<'a>(path: &'a AttributePath, head: &'a str) -> Slot<'a, 'a> {
    Slot {
        shape: Shape::Free,
        path,
        depth: 0,
        head,
        tail: "",
    }
}
