//! Prints the values of an edit. Whatever is cut for its length is counted.

use super::outline::{Line, Phrase};
use crate::text::{self, counted};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// The maximum number of characters of a value that changes into another.
pub(super) const LONGEST_VALUE: usize = 60;

/// The maximum number of characters of a value that stands alone, and of a line of such values.
const LONGEST_SINGLE: usize = 120;

/// The number of equal characters that stay before the first difference of two long values.
const CONTEXT: usize = 16;

/// The number of edited lines of one text, after which the others are counted.
const FEW_LINES: usize = 10;

/// The values of an edit. They are whole, so that only equal edits compare as equal.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Values {
    Changed(String, String),
    /// Two texts of several lines, not yet quoted.
    Lines(String, String),
    Added(Inline),
    Removed(Inline),
    /// The two differ only as null and empty, in their types, or in the layout of JSON.
    Alike,
    Unknown,
    Sensitive,
}

/// The text of a value in pieces, of which each ends with one scalar. A line may end after any.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Inline(Vec<Piece>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Piece {
    /// The brackets and the names before the scalar.
    opening: String,
    scalar: String,
    /// The brackets and the comma after it.
    closing: String,
}

impl Values {
    /// Returns true if they are known and may be shown.
    pub(super) fn are_plain(&self) -> bool {
        !matches!(self, Self::Alike | Self::Unknown | Self::Sensitive)
    }

    /// Continues a phrase with them. Any further lines stand below the first.
    pub(super) fn lines(&self, start: Phrase) -> Vec<Line> {
        let (first, further) = match self {
            Self::Changed(old, new) => (changed(old, new), Vec::new()),
            Self::Lines(old, new) => edited_lines(old, new),
            Self::Added(value) => value.after_verb("adds "),
            Self::Removed(value) => value.after_verb("removes "),
            Self::Alike => (Phrase::of("the same value in another form"), Vec::new()),
            Self::Unknown => (Phrase::of("known after apply"), Vec::new()),
            Self::Sensitive => (Phrase::of("a sensitive value"), Vec::new()),
        };

        let further = further.into_iter().map(|it| Line::new(1, it));
        Vec::from_iter([Line::new(0, start.then(first))].into_iter().chain(further))
    }
}

impl Inline {
    pub(super) fn scalar(scalar: String) -> Self {
        Self(vec![Piece {
            scalar,
            ..Piece::default()
        }])
    }

    /// Puts commas between values.
    pub(super) fn joined(values: Vec<Self>) -> Self {
        let mut pieces = Vec::<Piece>::new();
        for value in values {
            if let Some(last) = pieces.last_mut() {
                last.closing += ", ";
            }
            pieces.extend(value.0);
        }
        Self(pieces)
    }

    /// Joins values, and puts them between two brackets.
    pub(super) fn enclosed([open, close]: [char; 2], values: Vec<Self>) -> Self {
        let Self(mut pieces) = Self::joined(values);
        let Some(last) = pieces.last_mut() else {
            return Self::scalar(format!("{open}{close}"));
        };
        last.closing.push(close);
        pieces[0].opening.insert(0, open);
        Self(pieces)
    }

    /// Puts the name of a field before the value.
    pub(super) fn named(mut self, name: &str) -> Self {
        let label = format!("{}: ", text::label(name));
        self.0[0].opening.insert_str(0, &label);
        self
    }

    /// Returns true for null, and for a string, list or map without content.
    pub(super) fn is_empty(&self) -> bool {
        matches!(&self.0[..], [only] if only.opening.is_empty()
            && ["null", "\"\"", "[]", "{}"].contains(&only.scalar.as_str()))
    }

    /// Returns a verb with the first line of the value, and the other lines.
    fn after_verb(&self, verb: &str) -> (Phrase, Vec<Phrase>) {
        let mut lines = self.lines().into_iter();
        let first = Phrase::of(verb).then(lines.next().unwrap_or_default());
        (first, lines.collect())
    }

    /// Fills lines with the pieces. Only a scalar is ever cut, so none hides those after it.
    fn lines(&self) -> Vec<Phrase> {
        let mut lines = Vec::new();
        let mut line = String::new();
        for piece in &self.0 {
            let (scalar, missing) = clipped(&piece.scalar, LONGEST_SINGLE);
            let text = format!("{}{scalar}{}", piece.opening, piece.closing);
            if !line.is_empty() && line.chars().count() + text.chars().count() > LONGEST_SINGLE {
                lines.push(shown(&std::mem::take(&mut line), 0));
            }

            line += &text;
            if missing > 0 {
                lines.push(shown(&std::mem::take(&mut line), missing));
            }
        }
        lines.extend((!line.is_empty()).then(|| shown(&line, 0)));
        lines
    }
}

impl std::fmt::Display for Inline {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut pieces = self.0.iter();
        pieces.try_for_each(|it| write!(f, "{}{}{}", it.opening, it.scalar, it.closing))
    }
}

/// Returns `old -> new`. Long values are cut so that their first difference stays.
fn changed(old: &str, new: &str) -> Phrase {
    let [old, new] = [old, new].map(|it| Vec::from_iter(it.chars()));
    let equal_start = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
    let ends = old[equal_start..]
        .iter()
        .rev()
        .zip(new[equal_start..].iter().rev());
    let equal_end = ends.take_while(|(a, b)| a == b).count();

    let is_long = old.len().max(new.len()) > LONGEST_VALUE;
    let start = if is_long {
        equal_start.saturating_sub(CONTEXT)
    } else {
        0
    };
    let end = |value: &[char]| value.len().min(start + LONGEST_VALUE);
    let visible = |value: &[char]| {
        let dots = |is_cut| if is_cut { "…" } else { "" };
        let kept = String::from_iter(&value[start..end(value)]);
        format!(
            "{}{kept}{}",
            dots(start > 0),
            dots(end(value) < value.len())
        )
    };
    let phrase = Phrase::default().quoted(&format!("{} -> {}", visible(&old), visible(&new)));

    let missing = new.len() - (end(&new) - start);
    let hides_difference = [&old, &new].iter().any(|it| end(it) + equal_end < it.len());
    let count = counted(missing, "character");
    match (missing, hides_difference) {
        (0, _) => phrase,
        (_, false) => phrase.words(format!(" ({count} not shown, all as before)")),
        (_, true) => phrase
            .words(" (")
            .alarm("more differs")
            .words(format!(" in the {count} not shown)")),
    }
}

/// Returns the number of lines that differ between two texts, and the first few of them.
fn edited_lines(old: &str, new: &str) -> (Phrase, Vec<Phrase>) {
    let [old, new] = [old, new].map(|it| Vec::from_iter(it.split('\n').map(text::quote)));

    // Each edit has the number of its line in the new text.
    let mut edits = Vec::new();
    for operation in capture_diff_slices(Algorithm::Myers, &old, &new) {
        let (tag, removed, added) = operation.as_tag_tuple();
        if tag == DiffTag::Equal {
            continue;
        }
        for offset in 0..removed.len().max(added.len()) {
            let number = added.start + offset.min(added.len()) + 1;
            let pair = (
                old[removed.clone()].get(offset),
                new[added.clone()].get(offset),
            );
            edits.push((number, pair));
        }
    }

    let phrase = |(number, pair): &(usize, (Option<&String>, Option<&String>))| {
        Phrase::of(format!("line {number}: ")).then(match *pair {
            (Some(old), Some(new)) => changed(old, new),
            (None, Some(new)) => single("adds ", new),
            (old, None) => single("removes ", old.map_or("", String::as_str)),
        })
    };
    let mut lines = Vec::from_iter(edits.iter().take(FEW_LINES).map(phrase));
    if edits.len() > FEW_LINES {
        let count = counted(edits.len() - FEW_LINES, "more edited line");
        lines.push(Phrase::of(format!("({count} not shown)")));
    }

    let (edited, all) = (counted(edits.len(), "edit"), counted(new.len(), "line"));
    (Phrase::of(format!("{edited} in a text of {all}")), lines)
}

/// Returns a verb and a value, which is cut if it is long.
fn single(verb: &str, value: &str) -> Phrase {
    let (text, missing) = clipped(value, LONGEST_SINGLE);
    Phrase::of(verb).then(shown(&text, missing))
}

/// Returns a text with the number of characters that were cut from it.
fn shown(text: &str, missing: usize) -> Phrase {
    let phrase = Phrase::default().quoted(text.trim_end());
    match missing {
        0 => phrase,
        _ => phrase.words(format!(" ({} not shown)", counted(missing, "character"))),
    }
}

/// Returns the start of a text, and the number of characters after it.
pub(super) fn clipped(text: &str, most: usize) -> (String, usize) {
    match text.char_indices().nth(most) {
        Some((end, _)) => (format!("{}…", &text[..end]), text[end..].chars().count()),
        None => (text.to_owned(), 0),
    }
}
