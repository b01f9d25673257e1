//! Field labels, which are interned as numbers.

use crate::syntax::names::{Name, Names};

/// The kind of a label.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub enum LabelKind {
    /// No label: the root, or the blank name.
    None,
    /// A regular field.
    String,
    /// An element of a list.
    Int,
    /// `#x`.
    Definition,
    /// `_x`, private to its package.
    Hidden,
    /// `_#x`, private to its package.
    HiddenDefinition,
    /// A `let`, unique per declaration.
    Let,
}

const KINDS: [LabelKind; 7] = [
    LabelKind::None,
    LabelKind::String,
    LabelKind::Int,
    LabelKind::Definition,
    LabelKind::Hidden,
    LabelKind::HiddenDefinition,
    LabelKind::Let,
];

const BITS: u32 = 28;

/// The largest index of a list element.
pub const MAX_INDEX: i64 = (1 << BITS) - 2;

/// A label: its kind and the number of its text, or the index of a list element.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct Label(u32);

impl Label {
    /// No label.
    pub const NONE: Label = Label(0);

    fn new(kind: LabelKind, index: u32) -> Label {
        Label((kind as u32) << BITS | index & ((1 << BITS) - 1))
    }

    /// Returns a number that is unique to this label.
    pub(crate) fn bits(self) -> u32 {
        self.0
    }

    /// Returns the label of a list element. The index is below [`MAX_INDEX`].
    pub fn index_of(index: usize) -> Label {
        Label::new(LabelKind::Int, index as u32)
    }

    /// Returns the label of a regular field.
    pub fn string(name: Name) -> Label {
        Label::new(LabelKind::String, name.0)
    }

    /// Returns the kind.
    pub fn kind(self) -> LabelKind {
        KINDS[(self.0 >> BITS) as usize % KINDS.len()]
    }

    /// Returns the index of a list element, or the number of the interned name.
    pub fn index(self) -> usize {
        (self.0 & ((1 << BITS) - 1)) as usize
    }

    /// Returns the interned name. It has no meaning for a list element.
    pub fn name(self) -> Name {
        Name(self.index() as u32)
    }

    /// Returns true if this is a string label.
    pub fn is_string(self) -> bool {
        self.kind() == LabelKind::String
    }

    /// Returns true if this is the label of a list element.
    pub fn is_int(self) -> bool {
        self.kind() == LabelKind::Int
    }

    /// Returns true if this is a string or list label.
    pub fn is_regular(self) -> bool {
        self.is_string() || self.is_int()
    }

    /// Returns true if this is `#x` or `_#x`.
    pub fn is_definition(self) -> bool {
        matches!(
            self.kind(),
            LabelKind::Definition | LabelKind::HiddenDefinition
        )
    }

    /// Returns true if this is `_x` or `_#x`.
    pub fn is_hidden(self) -> bool {
        matches!(self.kind(), LabelKind::Hidden | LabelKind::HiddenDefinition)
    }

    /// Returns true if this is the label of a `let`.
    pub fn is_let(self) -> bool {
        self.kind() == LabelKind::Let
    }

    /// Returns true if a closed struct always allows the label.
    pub(crate) fn always_allowed(self) -> bool {
        !self.is_regular() && self != Label::NONE
    }
}

/// Returns the label that an identifier declares. A hidden one is private to its package.
pub(crate) fn identifier(names: &mut Names, name: Name, package: &str) -> Label {
    match names.get(name).as_bytes() {
        b"_" => Label::NONE,
        [b'_', b'#', ..] => private(names, LabelKind::HiddenDefinition, name, package),
        [b'_', ..] => private(names, LabelKind::Hidden, name, package),
        [b'#', ..] => Label::new(LabelKind::Definition, name.0),
        _ => Label::string(name),
    }
}

/// Returns a label that differs from those of all other owners.
pub(crate) fn private(names: &mut Names, kind: LabelKind, name: Name, owner: &str) -> Label {
    Label::new(kind, names.private(name, owner).0)
}

/// Returns the name of a label, unquoted and without its package. For a list element it is the
/// index.
pub fn text(names: &Names, label: Label) -> String {
    match label.kind() {
        LabelKind::None => "_".into(),
        LabelKind::Int => label.index().to_string(),
        _ => names.get(label.name()).into(),
    }
}

/// Returns the owner of a label: the package ID of a hidden one, or the number of a `let`.
pub fn suffix(names: &Names, label: Label) -> &str {
    let owner = names.owner(label.name()).filter(|_| !label.is_int());
    owner.unwrap_or_default()
}

/// Returns a label that prints without quotes, for the paths of errors found during lowering.
pub(crate) fn verbatim(name: Name) -> Label {
    Label::new(LabelKind::Let, name.0)
}

/// Returns a string in NFC, the form in which labels are compared.
pub(crate) fn normalised(text: &str) -> std::borrow::Cow<'_, str> {
    use unicode_normalization::UnicodeNormalization;
    if text.is_ascii() {
        text.into()
    } else {
        text.nfc().collect::<String>().into()
    }
}
