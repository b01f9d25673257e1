//! Finds the single values that a change edits.
//!
//! An [`Edit`] holds only text that may be shown. So whatever compares two edits can't tell whether
//! two secrets are equal.

use super::outline::{Line, Phrase};
use super::values::{Inline, LONGEST_VALUE, Values, clipped};
use crate::diff::{Differ, Glyph, Pair, Shape, Slot, is_map, join, plain};
use crate::lines::{self, pairs};
use crate::terraform_text::values::top;
use crate::text;
use pravo_model::{AttributePath, Data, PathStep};
use pravo_plan::{Action, Change};
use std::collections::BTreeSet;

/// The fields that tell the elements of a list apart, in lower case.
const NAMING_FIELDS: [&str; 3] = ["name", "key", "sid"];

/// One value that changes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Edit {
    /// The attribute or block of the resource that it lies in.
    pub(super) attribute: String,
    /// Its path, with whatever tells each element on it from the others.
    pub(super) name: String,
    pub(super) values: Values,
    /// True if it forces a replacement.
    pub(super) forces: bool,
}

/// Returns the edits of a change. Those between two values come first.
pub(super) fn of(change: &Change) -> Vec<Edit> {
    between(change, change)
}

/// Returns the edits that lead from the object of one change to the planned object of another.
pub(super) fn between(old: &Change, new: &Change) -> Vec<Edit> {
    let (Some(before), Some(after)) = (old.before.as_deref(), new.after.as_deref()) else {
        return Vec::new();
    };
    let pair = Pair {
        before: Some(before),
        after: Some(after),
    };
    let shape = Shape::Block(&new.schema);

    let mut differ = Differ::new(BTreeSet::new());
    let secrets = new.extras.sensitive.iter();
    differ.hide(secrets.chain(&old.extras.sensitive_before), pair, shape);
    let mut walk = Walk {
        differ,
        forcing: &new.extras.requires_replace,
        is_new_object: matches!(new.action, Action::Replace | Action::Create),
        edits: Vec::new(),
    };
    walk.fields(pair, top(shape), "");

    // Providers often turn null into empty beside a real edit.
    let mut edits = walk.edits;
    let real = edits.iter().filter(|it| it.values != Values::Alike);
    let has_real_edit = BTreeSet::from_iter(real.map(|it| it.attribute.clone()));
    edits.retain(|it| it.values != Values::Alike || !has_real_edit.contains(&it.attribute));

    edits.sort_by_key(|it| {
        let rank = match it.values {
            Values::Changed(..) | Values::Lines(..) | Values::Sensitive => 0,
            Values::Added(_) | Values::Removed(_) => 1,
            Values::Unknown | Values::Alike => 2,
        };
        (!it.forces, rank)
    });
    edits
}

impl Edit {
    /// Returns true if it gives its attribute another value that is known, be it secret or not.
    pub(super) fn is_known(&self) -> bool {
        !matches!(self.values, Values::Unknown | Values::Alike)
    }

    /// Returns its lines. The first has the depth zero.
    pub(super) fn lines(&self) -> Vec<Line> {
        let mut start = Phrase::default().quoted(&self.name);
        if self.forces {
            start = start.words(" ").alarm("forces the replacement");
        }
        self.values.lines(start.words(": "))
    }
}

struct Walk<'a> {
    differ: Differ,
    forcing: &'a [AttributePath],
    /// True if the planned object is not the present one, so that nothing is carried over.
    is_new_object: bool,
    edits: Vec<Edit>,
}

impl Walk<'_> {
    fn value<'a>(&mut self, pair: Pair<'a>, mut slot: Slot<'_, 'a>, name: &str) {
        if pair.glyph() == Glyph::None {
            return;
        }
        if pair.after.map(plain) == Some(&Data::Unknown) {
            return self.push(slot, name, Values::Unknown);
        }
        if self.differ.masks(pair, slot) {
            return self.push(slot, name, Values::Sensitive);
        }
        let mut sides = pair.before.into_iter().chain(pair.after);
        if sides.any(|it| matches!(it, Data::Dynamic(..))) {
            slot.shape = Shape::Free;
        }

        let count = self.edits.len();
        let [before, after] = [pair.before, pair.after].map(|it| it.map_or(&Data::Null, plain));
        match (before, after) {
            _ if before == after => {}
            (Data::Map(_), Data::Map(_)) => self.fields(pair, slot, name),
            (Data::Map(_) | Data::Null, Data::Map(_) | Data::Null) => {
                self.fields(pair, slot, name);
                // An empty map is like none, but an empty block or object is a setting.
                if !is_map(slot.shape)
                    && self.edits[count..]
                        .iter()
                        .all(|it| it.values == Values::Alike)
                {
                    self.whole(before, after, slot, name);
                }
            }
            (Data::List(_) | Data::Null, Data::List(_) | Data::Null) => {
                self.elements(before.elements(), after.elements(), slot, name);
            }
            (Data::String(text), Data::Null) | (Data::Null, Data::String(text))
                if text.is_empty() => {}
            (zero, Data::Null) if self.is_filled_in(zero, slot) => {}
            _ => self.whole(before, after, slot, name),
        }
        if self.edits.len() == count {
            self.push(slot, name, Values::Alike);
        }
    }

    /// Returns true for a zero that a provider stores for an argument that is not set. The plan of
    /// a new object has null there.
    fn is_filled_in(&self, value: &Data, slot: Slot<'_, '_>) -> bool {
        let is_zero = matches!(text::scalar(value).as_deref(), Some("0" | "false"));
        let is_key = matches!(slot.path.0.last(), Some(PathStep::Key(_)));
        self.is_new_object && is_zero && !is_key && !self.is_forcing(slot)
    }

    fn fields<'a>(&mut self, pair: Pair<'a>, slot: Slot<'_, 'a>, name: &str) {
        let has_keys = is_map(slot.shape);
        let mut emptied = Vec::new();
        for field in pair.names() {
            let inner = Slot {
                shape: slot.shape.field(field),
                path: &join(slot.path, field, has_keys),
                ..slot
            };
            let dot = if name.is_empty() { "" } else { "." };
            let name = format!("{name}{dot}{}", text::label(field));

            let count = self.edits.len();
            self.value(pair.field(field), inner, &name);
            if has_keys
                && self.edits[count..]
                    .iter()
                    .all(|it| it.values == Values::Alike)
            {
                let removed = self.empty_entry(pair.key(field), inner, &name);
                emptied.extend(removed.map(|it| it.named(field)));
            }
        }

        // Services fill their documents with empty entries, so those that go share a line.
        if !emptied.is_empty() {
            self.push(slot, name, Values::Removed(Inline::joined(emptied)));
        }
    }

    /// Notes a key that comes with an empty value, or gets another empty one. Returns the value of
    /// one that goes.
    fn empty_entry(&mut self, pair: Pair<'_>, slot: Slot<'_, '_>, name: &str) -> Option<Inline> {
        match (pair.before.map(plain), pair.after) {
            (None, Some(added)) => self.push(slot, name, Values::Added(self.inline(added, slot))),
            (Some(removed), None) => return Some(self.inline(removed, slot)),
            // In a document, null may mean "none" where an empty value means "all".
            (Some(old), Some(new))
                if old != plain(new) && text::scalar(old).and(text::scalar(new)).is_some() =>
            {
                self.whole(old, plain(new), slot, name);
            }
            _ => {}
        }
        None
    }

    fn elements<'a>(&mut self, old: &'a [Data], new: &'a [Data], slot: Slot<'_, 'a>, name: &str) {
        let mut changed = if slot.shape.is_set() {
            pairs::of_set(old, new)
        } else {
            pairs::of_list(old, new)
        };
        changed.retain(|(_, pair)| pair.glyph() != Glyph::None);

        // If one element goes and one comes, that is most likely an edit of it.
        if let [(old_index, removed), (index, added)] = changed[..]
            && removed.after.is_none()
            && added.before.is_none()
            && (old_index == index || slot.shape.is_set())
        {
            let before = removed.before;
            changed = vec![(index, Pair { before, ..added })];
        }

        let (mut added, mut removed) = (Vec::new(), Vec::new());
        for (index, pair) in changed {
            let inner = Slot {
                shape: slot.shape.element(index),
                path: &slot.path.then(PathStep::Index(index)),
                ..slot
            };
            match (pair.before, pair.after) {
                (None, Some(element)) => added.push((index, self.inline(element, inner))),
                (Some(element), None) => removed.push((index, self.inline(element, inner))),
                _ => {
                    let index = (new.len() > 1 && !slot.shape.is_set()).then_some(index);
                    let selector = self.selector(pair, slot.shape, inner, index);
                    self.value(pair, inner, &format!("{name}{selector}"));
                }
            }
        }

        self.push_runs(removed, old.len(), slot, name, Values::Removed);
        self.push_runs(added, new.len(), slot, name, Values::Added);
    }

    /// Gives adjacent elements of a list with this length one edit. It has their index unless they
    /// are the last ones. All elements of a set count as adjacent.
    fn push_runs(
        &mut self,
        elements: Vec<(usize, Inline)>,
        length: usize,
        slot: Slot<'_, '_>,
        name: &str,
        values: fn(Inline) -> Values,
    ) {
        let is_set = slot.shape.is_set();
        for run in elements.chunk_by(|one, next| is_set || one.0 + 1 == next.0) {
            let start = run[0].0;
            let name = if is_set || start + run.len() == length {
                name.to_owned()
            } else {
                format!("{name}[{start}]")
            };
            let texts = run.iter().map(|(_, text)| text.clone());
            self.push(slot, &name, values(Inline::joined(texts.collect())));
        }
    }

    /// Returns what tells an edited element from others: its name, else its index. Where a list has
    /// no order, or no schema says what an element is, its unchanged scalars do that.
    fn selector(
        &self,
        pair: Pair<'_>,
        list: Shape<'_>,
        slot: Slot<'_, '_>,
        index: Option<usize>,
    ) -> String {
        if matches!(list, Shape::Blocks(nested) if nested.max_items == 1) {
            return String::new();
        }

        let kept = self.unchanged_scalars(pair, slot);
        let is_name = |field: &str| NAMING_FIELDS.contains(&field.to_lowercase().as_str());
        let name = kept.iter().position(|(field, _)| is_name(field));
        let fields = match (name, index) {
            (Some(name), _) => &kept[name..=name],
            (None, Some(index)) => return format!("[{index}]"),
            (None, None) if list.is_set() || matches!(list, Shape::Free) => &kept[..],
            (None, None) => &[],
        };
        if fields.is_empty() {
            return String::new();
        }

        let field = |(field, value): &(&str, String)| {
            format!(
                "{}: {}",
                text::label(field),
                clipped(value, LONGEST_VALUE).0
            )
        };
        format!("[{}]", Vec::from_iter(fields.iter().map(field)).join(", "))
    }

    /// Returns the fields of an object that keep a scalar which is neither empty nor secret.
    fn unchanged_scalars<'a>(&self, pair: Pair<'a>, slot: Slot<'_, '_>) -> Vec<(&'a str, String)> {
        if self.differ.masks(pair, slot) {
            return Vec::new();
        }

        let scalar = |field: &'a str| {
            let pair = pair.field(field);
            let inner = Slot {
                shape: slot.shape.field(field),
                path: &join(slot.path, field, is_map(slot.shape)),
                ..slot
            };
            let is_shown = pair.glyph() == Glyph::None && !self.differ.masks(pair, inner);
            let value = pair.after.map(plain).filter(|_| is_shown)?;
            let is_telling =
                matches!(value, Data::Number(_)) || value.as_str().is_some_and(|it| !it.is_empty());
            Some((field, text::scalar(value).filter(|_| is_telling)?))
        };
        pair.names().into_iter().filter_map(scalar).collect()
    }

    /// Compares two values that have no parts in common, unless they are JSON or lines of text.
    fn whole(&mut self, before: &Data, after: &Data, slot: Slot<'_, '_>, name: &str) {
        let decoded = [before, after].map(|it| it.as_str().and_then(lines::json_value));
        let free = Slot {
            shape: Shape::Free,
            ..slot
        };
        if let [Some(before), Some(after)] = &decoded {
            let pair = Pair {
                before: Some(before),
                after: Some(after),
            };
            return self.value(pair, free, name);
        }

        let [old, new] = [before, after].map(|it| self.inline(it, slot));
        let texts = [old.to_string(), new.to_string()];
        let is_short = texts.iter().all(|it| it.chars().count() <= LONGEST_VALUE);
        let new_parts = match &decoded[1] {
            Some(document) => Some(self.inline(document, free)),
            None => text::scalar(after).is_none().then_some(new),
        };
        let has_lines = after.as_str().is_some_and(|it| it.contains('\n'));

        match new_parts {
            Some(new) if !is_short => {
                if !old.is_empty() {
                    self.push(slot, name, Values::Removed(old));
                }
                self.push(slot, name, Values::Added(new));
            }
            None if !is_short && has_lines && (before.is_null() || before.as_str().is_some()) => {
                let [old, new] = [before, after].map(|it| it.as_str().unwrap_or_default());
                self.push(slot, name, Values::Lines(old.to_owned(), new.to_owned()));
            }
            _ => {
                let [old, new] = texts;
                self.push(slot, name, Values::Changed(old, new));
            }
        }
    }

    /// Returns the text of a value, without its null and empty attributes.
    fn inline(&self, value: &Data, mut slot: Slot<'_, '_>) -> Inline {
        let pair = Pair {
            before: None,
            after: Some(value),
        };
        if self.differ.masks(pair, slot) {
            return Inline::scalar("(sensitive)".to_owned());
        }
        if let Data::Dynamic(..) = value {
            slot.shape = Shape::Free;
        }

        match plain(value) {
            Data::List(items) => {
                let element = |(index, item)| {
                    let inner = Slot {
                        shape: slot.shape.element(index),
                        path: &slot.path.then(PathStep::Index(index)),
                        ..slot
                    };
                    self.inline(item, inner)
                };
                Inline::enclosed(['[', ']'], items.iter().enumerate().map(element).collect())
            }
            Data::Map(entries) => {
                let has_keys = is_map(slot.shape);
                let entry = |(field, item)| {
                    let inner = Slot {
                        shape: slot.shape.field(field),
                        path: &join(slot.path, field, has_keys),
                        ..slot
                    };
                    let text = self.inline(item, inner);
                    (has_keys || !text.is_empty()).then(|| text.named(field))
                };
                Inline::enclosed(['{', '}'], entries.iter().filter_map(entry).collect())
            }
            other => Inline::scalar(text::scalar(other).unwrap_or_default()),
        }
    }

    fn push(&mut self, slot: Slot<'_, '_>, name: &str, values: Values) {
        self.edits.push(Edit {
            attribute: names(slot.path).next().unwrap_or_default().to_owned(),
            name: name.to_owned(),
            values,
            forces: self.is_forcing(slot),
        });
    }

    fn is_forcing(&self, slot: Slot<'_, '_>) -> bool {
        // A provider's path ends at a set, and may also go on below an unknown value.
        let overlaps =
            |other: &AttributePath| names(other).zip(names(slot.path)).all(|(a, b)| a == b);
        self.forcing.iter().any(overlaps)
    }
}

/// Returns the names and keys on a path.
pub(super) fn names(path: &AttributePath) -> impl Iterator<Item = &str> {
    path.0.iter().filter_map(|step| match step {
        PathStep::Attribute(name) | PathStep::Key(name) => Some(name.as_str()),
        PathStep::Index(_) => None,
    })
}
