//! Renders strings that have structure: JSON as the value it encodes, and multi-line strings.

use super::{hidden, whole};
use crate::diff::{Differ, Glyph, Pair, Shape, Slot};
use crate::text;
use pravo_model::{Data, json};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// The number of unchanged lines that are shown on each side of a changed one.
const CONTEXT_LINES: usize = 3;

/// Returns true if a string is laid out over lines: it has several, or it is JSON.
pub(super) fn is_long(content: &str) -> bool {
    text::is_block(content) || json_value(content).is_some()
}

/// Parses a string that is a JSON object or array with content. Returns `None` if a key occurs
/// twice, because the value would hide one of them.
pub(crate) fn json_value(content: &str) -> Option<Data> {
    if !content.trim_start().starts_with(['{', '[']) {
        return None;
    }
    let value = json::from_plain(&serde_json::from_str(content).ok()?).ok()?;
    (text::scalar(&value).is_none() && keys_in(&value) == keys_written(content)).then_some(value)
}

fn keys_in(value: &Data) -> usize {
    match value {
        Data::Map(entries) => entries.len() + entries.values().map(keys_in).sum::<usize>(),
        Data::List(items) => items.iter().map(keys_in).sum(),
        _ => 0,
    }
}

/// Counts the colons outside of strings in valid JSON.
fn keys_written(content: &str) -> usize {
    let (mut count, mut in_string) = (0, false);
    let mut bytes = content.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => drop(bytes.next()),
            b'"' => in_string = !in_string,
            b':' if !in_string => count += 1,
            _ => {}
        }
    }
    count
}

/// Renders a whole string, every line with the same glyph.
pub(super) fn whole_string(differ: &mut Differ, glyph: Glyph, content: &str, slot: Slot<'_, '_>) {
    let Slot {
        depth, head, tail, ..
    } = slot;
    if text::is_block(content) {
        differ.push(glyph, depth, format!("{head}\"\"\""));
        for line in content.split('\n') {
            differ.push(glyph, depth + 1, text::block_line(line));
        }
        let suffix = differ.suffix(slot.path);
        differ.push(glyph, depth + 1, format!("\"\"\"{tail}{suffix}"));
    } else if let Some(value) = json_value(content) {
        in_encoder(slot, |slot| whole(differ, glyph, &value, slot));
    } else {
        let (quoted, suffix) = (text::quote(content), differ.suffix(slot.path));
        differ.push(glyph, depth, format!("{head}{quoted}{tail}{suffix}"));
    }
}

/// Renders a changed string: the difference between two JSON values, between the lines of
/// multi-line strings, or `old -> new`.
pub(crate) fn changed_string(differ: &mut Differ, before: &str, after: &str, slot: Slot<'_, '_>) {
    if let (Some(old), Some(new)) = (json_value(before), json_value(after))
        && old != new
    {
        let (before, after) = (Some(&old), Some(&new));
        return in_encoder(slot, |slot| differ.value(Pair { before, after }, slot));
    }
    if text::is_block(before) || text::is_block(after) {
        return changed_lines(differ, before, after, slot);
    }
    if is_long(before) != is_long(after) {
        return super::replaced(differ, &before.into(), &after.into(), slot);
    }
    let (old, new) = (text::quote(before), text::quote(after));
    let suffix = differ.suffix(slot.path);
    let line = format!("{}{old} -> {new}{}{suffix}", slot.head, slot.tail);
    differ.push(Glyph::Change, slot.depth, line);
}

/// Calls `render` with the slot for the argument of `json.Marshal(…)`.
fn in_encoder<'a>(slot: Slot<'_, '_>, render: impl FnOnce(Slot<'_, 'a>)) {
    render(Slot {
        shape: Shape::Free,
        path: slot.path,
        depth: slot.depth,
        head: &format!("{}json.Marshal(", slot.head),
        tail: &format!("){}", slot.tail),
    });
}

/// Renders a line diff. Unchanged lines far from any change are counted.
fn changed_lines(differ: &mut Differ, before: &str, after: &str, slot: Slot<'_, '_>) {
    let old: Vec<&str> = before.split('\n').collect();
    let new: Vec<&str> = after.split('\n').collect();
    let depth = slot.depth + 1;
    let push = |differ: &mut Differ, glyph, lines: &[&str]| {
        for line in lines {
            let shown = text::block_line(line);
            differ.push(
                glyph,
                depth,
                if glyph == Glyph::None {
                    shown
                } else {
                    text::with_visible_end(shown)
                },
            );
        }
    };
    differ.push(Glyph::Change, slot.depth, format!("{}\"\"\"", slot.head));
    let ops = capture_diff_slices(Algorithm::Myers, &old, &new);
    for (index, op) in ops.iter().enumerate() {
        let lines = &new[op.new_range()];
        if op.tag() != DiffTag::Equal {
            push(differ, Glyph::Remove, &old[op.old_range()]);
            push(differ, Glyph::Add, lines);
            continue;
        }
        let first = usize::from(index > 0) * CONTEXT_LINES;
        let last = usize::from(index + 1 < ops.len()) * CONTEXT_LINES;
        let count = lines.len().saturating_sub(first + last);
        if differ.verbose || count < 2 {
            push(differ, Glyph::None, lines);
            continue;
        }
        push(differ, Glyph::None, &lines[..first]);
        differ.push(Glyph::None, depth, format!("… {}", hidden(count, "line")));
        push(differ, Glyph::None, &lines[first + count..]);
    }
    let suffix = differ.suffix(slot.path);
    differ.push(Glyph::None, depth, format!("\"\"\"{}{suffix}", slot.tail));
}
