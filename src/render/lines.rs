//! Lines of values that take more than one: whole values, equal ones, changed lists and texts.

pub(crate) mod pairs;
mod strings;

pub(crate) use strings::{changed_string, json_value};

use super::diff::{Differ, Glyph, Pair, Slot, is_map, plain};
use super::text;
use pravo_model::{Data, PathStep};

/// The maximum number of lines of an unchanged part before it is counted instead of shown.
pub(crate) const MAX_UNCHANGED_LINES: usize = 8;
/// The maximum number of characters in a line.
const WIDTH: usize = 100;

/// A list before and after.
pub(crate) struct Lists<'a> {
    /// The elements before.
    pub(crate) before: &'a [Data],
    /// The elements after.
    pub(crate) after: &'a [Data],
    /// True if the elements have no order.
    pub(crate) set: bool,
}

/// Says how many unchanged parts are left out.
pub(crate) fn hidden(count: usize, noun: &str) -> String {
    let parts = text::counted(count, &format!("unchanged {noun}"));
    format!("({parts} hidden)")
}

/// Returns the placeholder for a long unchanged value, and the note that counts its parts.
fn summary(value: &Data, in_map: bool) -> (String, String) {
    match plain(value) {
        Data::List(items) => ("[…]".to_owned(), hidden(items.len(), "element")),
        Data::Map(entries) if in_map => ("{…}".to_owned(), hidden(entries.len(), "element")),
        Data::Map(entries) => {
            let count = entries.values().filter(|v| !plain(v).is_null()).count();
            ("{…}".to_owned(), hidden(count, "attribute"))
        }
        other => {
            let content = other.as_str().unwrap_or_default();
            match strings::json_value(content).filter(|_| !text::is_block(content)) {
                Some(json) => {
                    let (placeholder, note) = summary(&json, true);
                    (format!("json.Marshal({placeholder})"), note)
                }
                None => {
                    let note = hidden(content.lines().count(), "line");
                    ("\"\"\"…\"\"\"".to_owned(), note)
                }
            }
        }
    }
}

/// Renders an unchanged value without a glyph. A long one takes one line that counts its parts.
pub(crate) fn folded<'a>(differ: &mut Differ, value: &'a Data, slot: Slot<'_, 'a>) {
    let start = differ.lines.len();
    whole(differ, Glyph::None, value, slot);
    if !differ.verbose && differ.lines.len() - start > MAX_UNCHANGED_LINES {
        differ.lines.truncate(start);
        let (placeholder, note) = summary(value, is_map(slot.shape));
        let line = format!("{}{placeholder}{} # {note}", slot.head, slot.tail);
        differ.push(Glyph::None, slot.depth, line);
    }
}

/// A value of which every line has the same glyph.
pub(crate) fn whole<'a>(differ: &mut Differ, glyph: Glyph, value: &'a Data, slot: Slot<'_, 'a>) {
    let Slot {
        depth, head, tail, ..
    } = slot;
    match value {
        Data::Dynamic(_, inner) => whole(differ, glyph, inner, slot),
        Data::String(content) => strings::whole_string(differ, glyph, content, slot),
        Data::Map(entries) if !entries.is_empty() => {
            differ.push(glyph, depth, format!("{head}{{"));
            differ.fields(one_sided(glyph, value), slot.shape, slot.path, depth + 1);
            let suffix = differ.suffix(slot.path);
            differ.push(Glyph::None, depth, format!("}}{tail}{suffix}"));
        }
        Data::List(items) if !items.is_empty() => whole_list(differ, glyph, items, slot),
        other => {
            let shown = text::scalar(other).expect("structure with content is handled above");
            let suffix = differ.suffix(slot.path);
            differ.push(glyph, depth, format!("{head}{shown}{tail}{suffix}"));
        }
    }
}

/// Returns the pair that gives every line of a value the same glyph.
fn one_sided<'a>(glyph: Glyph, value: &'a Data) -> Pair<'a> {
    match glyph {
        Glyph::Remove => Pair {
            before: Some(value),
            after: None,
        },
        Glyph::None => Pair {
            before: Some(value),
            after: Some(value),
        },
        Glyph::Add | Glyph::Change => Pair {
            before: None,
            after: Some(value),
        },
    }
}

fn whole_list<'a>(differ: &mut Differ, glyph: Glyph, items: &'a [Data], slot: Slot<'_, 'a>) {
    let Slot {
        depth, head, tail, ..
    } = slot;
    let flat: Option<Vec<String>> = items.iter().map(one_line).collect();
    if let Some(flat) = flat
        && !differ.masks_element(items, slot)
    {
        let line = format!("{head}[{}]{tail}", flat.join(", "));
        if 4 + 4 * depth + line.chars().count() <= WIDTH {
            let suffix = differ.suffix(slot.path);
            return differ.push(glyph, depth, line + suffix);
        }
    }
    differ.push(glyph, depth, format!("{head}["));
    for (index, item) in items.iter().enumerate() {
        element(differ, one_sided(glyph, item), index, slot);
    }
    let suffix = differ.suffix(slot.path);
    differ.push(Glyph::None, depth, format!("]{tail}{suffix}"));
}

fn element<'a>(differ: &mut Differ, pair: Pair<'a>, index: usize, slot: Slot<'_, 'a>) {
    let path = slot.path.then(PathStep::Index(index));
    let shape = slot.shape.element(index);
    let depth = slot.depth + 1;
    differ.value(
        pair,
        Slot {
            shape,
            path: &path,
            depth,
            head: "",
            tail: ",",
        },
    );
}

/// Renders a changed list, one element a line. If its unchanged elements are long, those that are
/// not next to a change are counted.
pub(crate) fn changed_list<'a>(differ: &mut Differ, lists: Lists<'a>, slot: Slot<'_, 'a>) {
    differ.push(Glyph::Change, slot.depth, format!("{}[", slot.head));
    let matched = if lists.set {
        pairs::of_set(lists.before, lists.after)
    } else {
        pairs::of_list(lists.before, lists.after)
    };
    let is_unchanged = |(_, pair): &pairs::Matched<'_>| pair.glyph() == Glyph::None;
    let mut runs = Vec::new();
    for run in matched.chunk_by(|one, next| is_unchanged(one) == is_unchanged(next)) {
        let render = |(index, pair): &pairs::Matched<'a>| {
            differ.capture(|differ| element(differ, *pair, *index, slot))
        };
        let elements: Vec<_> = run.iter().map(render).collect();
        runs.push((is_unchanged(&run[0]), elements));
    }
    let unchanged = runs.iter().filter(|(unchanged, _)| *unchanged);
    let length: usize = unchanged.flat_map(|(_, run)| run).map(Vec::len).sum();
    let folds = !differ.verbose && length > MAX_UNCHANGED_LINES;
    let count = runs.len();
    for (position, (unchanged, mut run)) in runs.into_iter().enumerate() {
        // A neighbour tells where in a list the change is, if it takes a single line.
        let context = |element: &Vec<_>| !lists.set && element.len() == 1;
        let first = usize::from(position > 0 && context(&run[0]));
        let last = usize::from(position + 1 < count && run.last().is_some_and(context));
        if folds && unchanged && run.len() > first + last {
            let note = format!("# {}", hidden(run.len() - first - last, "element"));
            let note = differ.capture(|differ| differ.push(Glyph::None, slot.depth + 1, note));
            run.splice(first..run.len() - last, [note]);
        }
        differ.lines.extend(run.into_iter().flatten());
    }
    let suffix = differ.suffix(slot.path);
    differ.push(Glyph::None, slot.depth, format!("]{}{suffix}", slot.tail));
}

/// Renders a value that is replaced: `old -> new`.
pub(crate) fn replaced<'a>(
    differ: &mut Differ,
    before: &'a Data,
    after: &'a Data,
    slot: Slot<'_, 'a>,
) {
    match (one_line(before), one_line(after)) {
        (Some(old), _) => {
            let head = format!("{}{old} -> ", slot.head);
            let head = &head;
            whole(differ, Glyph::Change, after, Slot { head, ..slot });
        }
        (None, Some(new)) => {
            let start = differ.lines.len();
            let tail = format!(" -> {new}{}", slot.tail);
            let tail = &tail;
            whole(differ, Glyph::Remove, before, Slot { tail, ..slot });
            differ.lines[start].glyph = Glyph::Change;
        }
        (None, None) => {
            whole(differ, Glyph::Remove, before, slot);
            whole(differ, Glyph::Add, after, slot);
        }
    }
}

/// Returns the text of a value that takes one line; `None` for a list or map with content, JSON and
/// multi-line strings.
fn one_line(value: &Data) -> Option<String> {
    match plain(value) {
        Data::String(content) if strings::is_long(content) => None,
        other => text::scalar(other),
    }
}
