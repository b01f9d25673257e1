//! Writes the differences between two values in Terraform's language.
//!
//! The `Differ` collects the lines, and decides what is hidden, as it does for pravo's own text.

use crate::diff::{Differ, Glyph, Pair, Shape, Slot, TOP, is_map, join, plain};
use crate::lines::{self, pairs};
use crate::text;
use pravo_model::{AttributePath, Data, Nesting, PathStep};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// The attributes that are shown even if they are unchanged.
const IDENTIFYING: [&str; 3] = ["id", "name", "tags"];

/// Writes the attributes and nested blocks of an object, or the entries of a map.
pub(crate) fn body<'a>(differ: &mut Differ, pair: Pair<'a>, slot: Slot<'_, 'a>) {
    let has_keys = is_map(slot.shape);
    let fields = pair.names().into_iter().map(|name| {
        let field = if has_keys {
            pair.key(name)
        } else {
            pair.field(name)
        };
        (name, field)
    });
    let (blocks, attributes): (Vec<_>, Vec<_>) = fields
        .filter(|(_, field)| has_keys || !field.is_null())
        .filter(|(name, field)| !is_destroyed_blank(differ, name, *field, slot))
        .partition(|(name, _)| matches!(slot.shape.field(name), Shape::Blocks(_)));

    let start = differ.lines.len();
    write_attributes(differ, pair, &attributes, slot);
    write_blocks(differ, pair, &blocks, slot, start);
}

/// Returns true for an empty string in a block that is destroyed. Older providers store one for
/// each argument that was not set, and OpenTofu leaves them out.
fn is_destroyed_blank(differ: &Differ, name: &str, field: Pair<'_>, block: Slot<'_, '_>) -> bool {
    let is_blank =
        field.after.is_none() && field.before.map(plain).and_then(Data::as_str) == Some("");
    if !is_blank || differ.verbose || !matches!(block.shape, Shape::Block(_)) {
        return false;
    }

    let slot = Slot {
        shape: block.shape.field(name),
        path: &join(block.path, name, false),
        ..block
    };
    !differ.masks(field, slot)
}

fn write_attributes<'a>(
    differ: &mut Differ,
    whole: Pair<'a>,
    attributes: &[(&str, Pair<'a>)],
    slot: Slot<'_, 'a>,
) {
    let has_keys = is_map(slot.shape);
    let is_typed_map = has_keys && !matches!(slot.shape, Shape::Free);
    let labels = Vec::from_iter(attributes.iter().map(|(name, _)| label(name, is_typed_map)));
    let width = labels
        .iter()
        .map(|it| it.chars().count())
        .max()
        .unwrap_or(0);

    let is_counting = counts_unchanged(differ, whole, slot);
    let mut hidden = 0;
    for ((name, pair), label) in attributes.iter().zip(labels) {
        let is_identifying = !is_typed_map && IDENTIFYING.contains(name);
        if is_counting && pair.glyph() == Glyph::None && !is_identifying {
            hidden += 1;
            continue;
        }

        let becomes_null = pair.glyph() == Glyph::Remove
            && (whole.after.is_some() && !matches!(slot.shape, Shape::Free)
                || matches!(slot.shape, Shape::Block(_)));
        let inner = Slot {
            shape: slot.shape.field(name),
            path: &join(slot.path, name, has_keys),
            depth: slot.depth + 1,
            head: &format!("{label:<width$} = "),
            tail: if becomes_null { " -> null" } else { "" },
        };
        value(differ, *pair, inner);
    }

    let noun = if is_typed_map { "element" } else { "attribute" };
    note_hidden(differ, hidden, noun, slot.depth + 1);
}

/// Writes the nested blocks. `start` is the index of the first line of their parent's body.
fn write_blocks<'a>(
    differ: &mut Differ,
    whole: Pair<'a>,
    blocks: &[(&str, Pair<'a>)],
    slot: Slot<'_, 'a>,
    start: usize,
) {
    let set_apart = |differ: &mut Differ| {
        if differ.lines.len() > start {
            differ.push(Glyph::None, 0, String::new());
        }
    };

    let is_counting = counts_unchanged(differ, whole, slot);
    let mut hidden = 0;
    for (name, all) in blocks {
        let outer = Slot {
            shape: slot.shape.field(name),
            path: &join(slot.path, name, false),
            ..slot
        };
        let is_masked = differ.masks(*all, outer);
        let is_forcing = differ.replace.contains(outer.path);

        let mut is_first = true;
        for block in blocks_in(*all, name, outer) {
            if is_counting && block.pair.glyph() == Glyph::None {
                hidden += 1;
                continue;
            }
            if std::mem::take(&mut is_first) {
                set_apart(differ);
            }

            let inner = Slot {
                shape: outer.shape.element(0),
                path: &block.path,
                depth: slot.depth + 1,
                head: &block.head,
                tail: "",
            };
            if is_forcing {
                differ.replace.insert(block.path.clone());
            }
            if is_masked {
                masked(differ, block.pair, inner);
            } else {
                value(differ, block.pair, inner);
            }
        }
    }

    if hidden > 0 {
        set_apart(differ);
    }
    note_hidden(differ, hidden, "block", slot.depth + 1);
}

/// One of the nested blocks of a type.
struct Nested<'a> {
    /// Its type and any label.
    head: String,
    path: AttributePath,
    pair: Pair<'a>,
}

fn blocks_in<'a>(all: Pair<'a>, name: &str, slot: Slot<'_, 'a>) -> Vec<Nested<'a>> {
    let is_unknown = all.after == Some(&Data::Unknown);
    let unlabelled = |path, pair| Nested {
        head: format!("{name} "),
        path,
        pair,
    };

    match slot.shape {
        Shape::Blocks(nested) if nested.nesting == Nesting::Map && !is_unknown => {
            let labelled = all.names().into_iter().map(|key| Nested {
                head: format!("{name} {} ", text::quote(key)),
                path: join(slot.path, key, true),
                pair: all.key(key),
            });
            labelled.collect()
        }
        Shape::Blocks(nested) if matches!(nested.nesting, Nesting::List | Nesting::Set) => {
            let elements = elements(all, slot.shape).into_iter();
            let known =
                elements.map(|(at, pair)| unlabelled(slot.path.then(PathStep::Index(at)), pair));

            let unknown = Pair {
                before: None,
                after: Some(&Data::Unknown),
            };
            let unknown = is_unknown.then(|| unlabelled(slot.path.clone(), unknown));
            known.chain(unknown).collect()
        }
        _ => vec![unlabelled(slot.path.clone(), all)],
    }
}

/// Returns true if the unchanged parts of a value are only counted, as they stand beside a change.
fn counts_unchanged(differ: &Differ, whole: Pair<'_>, slot: Slot<'_, '_>) -> bool {
    !differ.verbose && (slot.path == TOP || whole.glyph() != Glyph::None)
}

fn note_hidden(differ: &mut Differ, count: usize, noun: &str, depth: usize) {
    if count > 0 {
        differ.push(
            Glyph::None,
            depth,
            format!("# {}", lines::hidden(count, noun)),
        );
    }
}

fn label(name: &str, is_quoted: bool) -> String {
    let is_identifier = name.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && name
            .chars()
            .all(|c| c.is_alphanumeric() || "_-".contains(c));
    if is_identifier && !is_quoted && !name.contains(text::is_invisible) {
        name.to_owned()
    } else {
        text::quote(name)
    }
}

/// Writes one value in its slot.
pub(super) fn value<'a>(differ: &mut Differ, pair: Pair<'a>, mut slot: Slot<'_, 'a>) {
    if differ.masks(pair, slot) {
        return masked(differ, pair, slot);
    }
    if let Some(Data::Dynamic(..)) = pair.before.or(pair.after) {
        slot.shape = Shape::Free;
    }

    let glyph = pair.glyph();
    let pair = Pair {
        before: pair.before.map(plain).filter(|_| glyph != Glyph::Add),
        after: pair.after.map(plain).filter(|_| glyph != Glyph::Remove),
    };
    if glyph == Glyph::Change && pair.glyph() == Glyph::None {
        return with_note(differ, "only the type changes", pair, slot);
    }

    match (pair.before, pair.after) {
        (Some(Data::Map(_)) | None, Some(Data::Map(_))) | (Some(Data::Map(_)), None) => {
            bracketed(differ, pair, slot, ["{", "}"], |differ| {
                body(differ, pair, slot)
            });
        }
        (Some(Data::List(_)) | None, Some(Data::List(_))) | (Some(Data::List(_)), None) => {
            bracketed(differ, pair, slot, ["[", "]"], |differ| {
                list(differ, pair, slot)
            });
        }
        (Some(Data::String(_)) | None, Some(Data::String(_))) | (Some(Data::String(_)), None) => {
            string(differ, pair, slot);
        }
        _ => scalars(differ, pair, slot),
    }
}

/// Writes the new value alone, and names a difference that its lines would not show.
fn with_note<'a>(differ: &mut Differ, note: &str, pair: Pair<'a>, slot: Slot<'_, 'a>) {
    let start = differ.lines.len();
    value(
        differ,
        Pair {
            before: pair.after,
            ..pair
        },
        slot,
    );

    let first = &mut differ.lines[start];
    first.glyph = Glyph::Change;
    first.text += &format!(" # {note}");
}

/// Writes a placeholder for a value.
pub(super) fn masked(differ: &mut Differ, pair: Pair<'_>, slot: Slot<'_, '_>) {
    let placeholder = if slot.shape.write_only() {
        "(write-only attribute)"
    } else {
        "(sensitive value)"
    };
    line(differ, pair.glyph(), placeholder, slot);
}

fn line(differ: &mut Differ, glyph: Glyph, content: &str, slot: Slot<'_, '_>) {
    let suffix = differ.suffix(slot.path);
    let text = format!("{}{content}{}{suffix}", slot.head, slot.tail);
    differ.push(glyph, slot.depth, text);
}

/// Writes the lines that `inside` makes between brackets.
fn bracketed(
    differ: &mut Differ,
    pair: Pair<'_>,
    slot: Slot<'_, '_>,
    [open, close]: [&str; 2],
    inside: impl FnOnce(&mut Differ),
) {
    let suffix = differ.suffix(slot.path);
    let inner = differ.capture(inside);
    let (head, tail) = (slot.head, slot.tail);
    if inner.is_empty() {
        return differ.push(
            pair.glyph(),
            slot.depth,
            format!("{head}{open}{close}{tail}{suffix}"),
        );
    }

    differ.push(pair.glyph(), slot.depth, format!("{head}{open}{suffix}"));
    differ.lines.extend(inner);
    differ.push(Glyph::None, slot.depth, format!("{close}{tail}"));
}

/// Writes a value without parts, or one that changes into a value of another kind.
fn scalars<'a>(differ: &mut Differ, pair: Pair<'a>, slot: Slot<'_, 'a>) {
    let (Some(before), Some(after), Glyph::Change) = (pair.before, pair.after, pair.glyph()) else {
        let only = pair.after.or(pair.before).and_then(text::scalar);
        return line(differ, pair.glyph(), &only.unwrap_or_default(), slot);
    };

    let removed = Pair {
        after: None,
        ..pair
    };
    let added = Pair {
        before: None,
        ..pair
    };
    let start = differ.lines.len();
    match (one_line(before), one_line(after)) {
        (Some(old), Some(new)) => line(differ, Glyph::Change, &format!("{old} -> {new}"), slot),
        (Some(old), None) => {
            let head = &format!("{}{old} -> ", slot.head);
            value(differ, added, Slot { head, ..slot });
        }
        (None, Some(new)) => {
            let tail = &format!(" -> {new}{}", slot.tail);
            value(differ, removed, Slot { tail, ..slot });
        }
        (None, None) => {
            value(differ, removed, slot);
            return value(differ, added, slot);
        }
    }
    differ.lines[start].glyph = Glyph::Change;
}

/// Returns the text of a value, unless it takes several lines.
fn one_line(value: &Data) -> Option<String> {
    match value {
        Data::String(text) if text.contains('\n') || lines::json_value(text).is_some() => None,
        other => text::scalar(other),
    }
}

fn elements<'a>(pair: Pair<'a>, shape: Shape<'_>) -> Vec<pairs::Matched<'a>> {
    let items = |side: Option<&'a Data>| match side {
        Some(Data::List(items)) => &items[..],
        _ => &[],
    };
    if shape.is_set() {
        pairs::of_set(items(pair.before), items(pair.after))
    } else {
        pairs::of_list(items(pair.before), items(pair.after))
    }
}

/// Writes the elements of a list or a set. In a list, those next to a change are shown too.
fn list<'a>(differ: &mut Differ, pair: Pair<'a>, slot: Slot<'_, 'a>) {
    let elements = elements(pair, slot.shape);
    let is_changed = |at: usize| {
        elements
            .get(at)
            .is_some_and(|it| it.1.glyph() != Glyph::None)
    };

    let is_counting = counts_unchanged(differ, pair, slot);
    let mut hidden = 0;
    for (at, (index, element)) in elements.iter().enumerate() {
        let is_context = is_changed(at + 1) || at.checked_sub(1).is_some_and(is_changed);
        if is_counting && !is_changed(at) && (slot.shape.is_set() || !is_context) {
            hidden += 1;
            continue;
        }

        if !slot.shape.is_set() {
            note_hidden(
                differ,
                std::mem::take(&mut hidden),
                "element",
                slot.depth + 1,
            );
        }
        let inner = Slot {
            shape: slot.shape.element(*index),
            path: &slot.path.then(PathStep::Index(*index)),
            depth: slot.depth + 1,
            head: "",
            tail: ",",
        };
        value(differ, *element, inner);
    }
    note_hidden(differ, hidden, "element", slot.depth + 1);
}

/// Writes a string: JSON as its value, several lines as a heredoc, and any other in quotes.
fn string<'a>(differ: &mut Differ, pair: Pair<'a>, slot: Slot<'_, 'a>) {
    let texts = [pair.before, pair.after].map(|side| side.and_then(Data::as_str));
    let [before, after] = texts.map(|text| text.and_then(lines::json_value));
    let decoded = Pair {
        before: before.as_ref(),
        after: after.as_ref(),
    };

    let is_all_json = [before.is_some(), after.is_some()] == texts.map(|it| it.is_some());
    if is_all_json && decoded.glyph() == pair.glyph() {
        let inner = Slot {
            shape: Shape::Free,
            depth: slot.depth + 1,
            head: "",
            tail: "",
            ..slot
        };
        bracketed(differ, pair, slot, ["jsonencode(", ")"], |differ| {
            let start = differ.lines.len();
            value(differ, decoded, inner);
            if pair.glyph() != Glyph::Change {
                differ.lines[start].glyph = Glyph::None;
            }
        });
    } else if is_all_json && without_spaces(texts[0]) == without_spaces(texts[1]) {
        with_note(differ, "whitespace changes", pair, slot);
    } else if let Some(lines) = heredoc_lines(texts) {
        bracketed(differ, pair, slot, ["<<-EOT", "EOT"], |differ| {
            heredoc(differ, &lines, slot.depth + 1)
        });
    } else if let [Some(old), Some(new)] = texts
        && old != new
        && before == after
    {
        line(
            differ,
            Glyph::Change,
            &format!("{} -> {}", text::quote(old), text::quote(new)),
            slot,
        );
    } else {
        scalars(differ, pair, slot);
    }
}

fn without_spaces(text: Option<&str>) -> String {
    text.unwrap_or_default()
        .replace([' ', '\t', '\r', '\n'], "")
}

/// Returns the lines of two texts, unless each has only one. A text that is only added or removed
/// stands on both sides, so it has no glyphs inside.
fn heredoc_lines([before, after]: [Option<&str>; 2]) -> Option<[Vec<&str>; 2]> {
    let texts = [before.or(after)?, after.or(before)?];
    let lines = match texts.map(|it| it.strip_suffix('\n')) {
        [Some(old), Some(new)] => [old, new],
        _ => texts,
    };
    texts
        .iter()
        .any(|it| it.contains('\n'))
        .then(|| lines.map(|it| it.split('\n').collect()))
}

fn heredoc(differ: &mut Differ, [old, new]: &[Vec<&str>; 2], depth: usize) {
    // An escaped character must not look like a backslash that was typed.
    let has_escapes = old != new
        && old
            .iter()
            .chain(new)
            .any(|it| text::with_visible_end(text::visible(it)) != *it);
    let mut push = |glyph, lines: &[&str]| {
        for line in lines {
            let shown = match glyph {
                Glyph::Add | Glyph::Remove if has_escapes => {
                    text::with_visible_end(text::visible(&line.replace('\\', "\\\\")))
                }
                _ => text::visible(line),
            };
            differ.push(glyph, depth, shown);
        }
    };
    for op in capture_diff_slices(Algorithm::Myers, old, new) {
        if op.tag() == DiffTag::Equal {
            push(Glyph::None, &new[op.new_range()]);
        } else {
            push(Glyph::Remove, &old[op.old_range()]);
            push(Glyph::Add, &new[op.new_range()]);
        }
    }
}

/// Returns the slot of a whole object.
pub(crate) fn top(shape: Shape<'_>) -> Slot<'static, '_> {
    Slot {
        shape,
        path: TOP,
        depth: 0,
        head: "",
        tail: "",
    }
}
