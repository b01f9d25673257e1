//! Values. Each has a type, even if it is null, unknown or empty, and any part may have marks.
//!
//! A value never changes and is cheap to clone. The constructors keep three rules: strings and keys
//! are in Unicode's form NFC, a set is sorted and distinct, and the marks of its elements are on
//! the set.

mod compare;
mod unknown;

pub(crate) use compare::{equals, identity};
pub(crate) use unknown::{Origin, Range, Unknown};

use crate::codes;
use crate::error::Error;
use crate::limits::Size;
use crate::number::Number;
use crate::types;
use pravo_cue::builtin::quote_go;
use pravo_model::Type;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use unicode_normalization::UnicodeNormalization;

/// The number of elements from which a result is worth keeping for the next use of a value.
const MIN_LARGE: usize = 32;

/// The attributes of an object, or the elements of a map.
pub(crate) type Entries = BTreeMap<String, Value>;

#[derive(Clone, Debug)]
pub(crate) struct Value {
    data: Data,
    marks: Marks,
}

#[derive(Clone, Debug)]
pub(crate) enum Data {
    Null(Arc<Type>),
    Unknown(Arc<Unknown>),
    Bool(bool),
    Number(Number),
    String(Arc<str>),
    /// A list, a set or a tuple.
    Sequence(Arc<Collection<Vec<Value>>>),
    /// A map or an object.
    Mapping(Arc<Collection<Entries>>),
}

#[derive(Debug)]
pub(crate) struct Collection<T> {
    pub(crate) elements: T,
    /// The type of a list, a set or a map. That of a tuple or an object follows from its elements.
    declared: Option<Type>,
    summary: Summary,
    /// The first type that it was converted to, with the result.
    converted: OnceLock<Box<(Type, Value)>>,
}

/// The facts about all levels of a value, which would otherwise take a walk through it.
#[derive(Clone, Copy, Debug, Default)]
struct Summary {
    marks: Marks,
    /// True if a part is an unknown with an origin.
    has_traced: bool,
    /// True if a part is an unknown without one.
    has_untraced: bool,
    size: Size,
}

/// The marks on a value. Whatever is computed from it gets them too.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Marks {
    /// True if the value must not be shown.
    pub(crate) sensitive: bool,
    /// True if the value must be neither shown nor recorded.
    pub(crate) ephemeral: bool,
    /// True if the value seems to repeat a secret. Plans hide it, but it never causes an error.
    pub(crate) suspected: bool,
}

impl Marks {
    const NONE: Self = Self {
        sensitive: false,
        ephemeral: false,
        suspected: false,
    };
    pub(crate) const SENSITIVE: Self = Self {
        sensitive: true,
        ..Self::NONE
    };
    pub(crate) const EPHEMERAL: Self = Self {
        ephemeral: true,
        ..Self::NONE
    };
    pub(crate) const SUSPECTED: Self = Self {
        suspected: true,
        ..Self::NONE
    };

    pub(crate) fn union(self, other: Self) -> Self {
        Self {
            sensitive: self.sensitive || other.sensitive,
            ephemeral: self.ephemeral || other.ephemeral,
            suspected: self.suspected || other.suspected,
        }
    }

    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }
}

impl FromIterator<Self> for Marks {
    fn from_iter<I: IntoIterator<Item = Self>>(all: I) -> Self {
        all.into_iter().fold(Self::default(), Self::union)
    }
}

impl Summary {
    fn of<'a>(elements: impl IntoIterator<Item = &'a Value>) -> Self {
        let mut whole = Self::default();
        for element in elements.into_iter().map(Value::summary) {
            whole.marks = whole.marks.union(element.marks);
            whole.has_traced |= element.has_traced;
            whole.has_untraced |= element.has_untraced;
            whole.size.add(element.size);
        }
        whole
    }
}

impl From<Data> for Value {
    fn from(data: Data) -> Self {
        Self {
            data,
            marks: Marks::default(),
        }
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Data::Bool(flag).into()
    }
}

impl From<Number> for Value {
    fn from(number: Number) -> Self {
        Data::Number(number).into()
    }
}

impl From<usize> for Value {
    fn from(count: usize) -> Self {
        Number::from(count as i64).into()
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Data::String(normalized(text).into()).into()
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

pub(crate) fn normalized(text: String) -> String {
    if text.is_ascii() {
        text
    } else {
        text.nfc().collect()
    }
}

/// Constructors.
impl Value {
    pub(crate) fn null(kind: Type) -> Self {
        Data::Null(kind.into()).into()
    }

    /// Returns a bool, which is unknown for `None`.
    pub(crate) fn maybe(flag: Option<bool>) -> Self {
        flag.map_or_else(|| Self::unknown(Type::Bool), Self::from)
    }

    pub(crate) fn tuple(items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(None, items.into_iter().collect())
    }

    /// Returns a list of items that have the type `element` already.
    pub(crate) fn list(element: Type, items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(Some(types::list(element)), items.into_iter().collect())
    }

    /// Returns a set of items that have the type `element` already.
    pub(crate) fn set(element: Type, items: impl IntoIterator<Item = Self>) -> Self {
        Self::sequence(Some(types::set(element)), items.into_iter().collect())
    }

    pub(crate) fn object(entries: impl IntoIterator<Item = (String, Self)>) -> Self {
        Self::mapping(None, entries)
    }

    /// Returns the object that `each` or the iterator of a `dynamic` block stands for.
    pub(crate) fn iterator(key: Self, value: Self) -> Self {
        Self::object([("key".to_owned(), key), ("value".to_owned(), value)])
    }

    /// Returns a map of entries that have the type `element` already.
    pub(crate) fn map(element: Type, entries: impl IntoIterator<Item = (String, Self)>) -> Self {
        Self::mapping(Some(types::map(element)), entries)
    }

    /// Returns a list if there is a type for its elements, and else a tuple.
    pub(crate) fn list_or_tuple(
        element: Option<&Type>,
        items: impl IntoIterator<Item = Self>,
    ) -> Self {
        Self::sequence(
            element.cloned().map(types::list),
            items.into_iter().collect(),
        )
    }

    /// Returns a map if there is a type for its elements, and else an object.
    pub(crate) fn map_or_object(
        element: Option<&Type>,
        entries: impl IntoIterator<Item = (String, Self)>,
    ) -> Self {
        Self::mapping(element.cloned().map(types::map), entries)
    }

    fn sequence(declared: Option<Type>, mut elements: Vec<Self>) -> Self {
        let mut marks = Marks::default();
        if let Some(Type::Set(_)) = declared {
            marks = elements.iter().map(Self::all_marks).collect();
            elements = compare::in_set_order(elements.iter().map(Self::without_any_mark));
        }

        let summary = Summary::of(&elements);
        let data = Data::Sequence(Arc::new(Collection {
            elements,
            declared,
            summary,
            converted: OnceLock::new(),
        }));
        Self { data, marks }
    }

    fn mapping(declared: Option<Type>, entries: impl IntoIterator<Item = (String, Self)>) -> Self {
        let mut elements = Entries::new();
        elements.extend(
            entries
                .into_iter()
                .map(|(key, value)| (normalized(key), value)),
        );

        let mut summary = Summary::of(elements.values());
        summary.size.bytes += elements.keys().map(String::len).sum::<usize>();
        Data::Mapping(Arc::new(Collection {
            elements,
            declared,
            summary,
            converted: OnceLock::new(),
        }))
        .into()
    }

    /// Replaces each element of a collection by one of the same type.
    pub(crate) fn map_elements(&self, change: impl Fn(&Self) -> Self) -> Self {
        let changed = match &self.data {
            Data::Sequence(old) => Self::sequence(
                old.declared.clone(),
                old.elements.iter().map(change).collect(),
            ),
            Data::Mapping(old) => {
                let entries = old
                    .elements
                    .iter()
                    .map(|(key, value)| (key.clone(), change(value)));
                Self::mapping(old.declared.clone(), entries)
            }
            _ => self.clone(),
        };
        changed.marked(self.marks)
    }
}

/// Questions.
impl Value {
    pub(crate) fn data(&self) -> &Data {
        &self.data
    }

    /// Returns its type. For a tuple or an object, that takes a walk through it.
    pub(crate) fn kind(&self) -> Type {
        if let Some(declared) = self.declared() {
            return declared.clone();
        }
        match &self.data {
            Data::Bool(_) => Type::Bool,
            Data::Number(_) => Type::Number,
            Data::String(_) => Type::String,
            Data::Sequence(tuple) => Type::Tuple(tuple.elements.iter().map(Self::kind).collect()),
            Data::Mapping(object) => types::object(
                object
                    .elements
                    .iter()
                    .map(|(name, it)| (name.clone(), it.kind())),
            ),
            Data::Null(kind) => Type::clone(kind),
            Data::Unknown(unknown) => Type::clone(&unknown.kind),
        }
    }

    /// Returns the type that it carries: that of a list, a set, a map, a null or an unknown.
    pub(crate) fn declared(&self) -> Option<&Type> {
        match &self.data {
            Data::Null(kind) => Some(kind),
            Data::Unknown(unknown) => Some(&unknown.kind),
            Data::Sequence(sequence) => sequence.declared.as_ref(),
            Data::Mapping(mapping) => mapping.declared.as_ref(),
            _ => None,
        }
    }

    /// Returns the type of the elements of a list, a set or a map.
    pub(crate) fn element_type(&self) -> Option<&Type> {
        types::element(self.declared()?)
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self.data, Data::Null(_))
    }

    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self.data, Data::Unknown(_))
    }

    /// Returns true for a null or an unknown that has no type yet.
    pub(crate) fn is_untyped(&self) -> bool {
        self.declared() == Some(&Type::Dynamic)
    }

    pub(crate) fn is_set(&self) -> bool {
        matches!(self.declared(), Some(Type::Set(_)))
    }

    /// Returns true if it is a list, a set or a tuple, or a null or an unknown of such a type.
    pub(crate) fn is_sequence(&self) -> bool {
        self.items().is_some()
            || matches!(
                self.declared(),
                Some(Type::List(_) | Type::Set(_) | Type::Tuple(_))
            )
    }

    /// Returns true if it is a map or an object, or a null or an unknown of such a type.
    pub(crate) fn is_mapping(&self) -> bool {
        self.entries().is_some() || matches!(self.declared(), Some(Type::Map(_) | Type::Object(..)))
    }

    /// Returns true if it or any part of it is unknown.
    pub(crate) fn has_unknown(&self) -> bool {
        let summary = self.summary();
        summary.has_traced || summary.has_untraced
    }

    /// Returns true if it is unknown, or is a set whose elements may yet merge or change places.
    pub(crate) fn has_unknown_shape(&self) -> bool {
        let has_several = self.items().is_some_and(|items| items.len() > 1);
        self.is_unknown() || self.is_set() && has_several && self.has_unknown()
    }

    /// Returns true if its shape is unknown and it may be a list, a set or a tuple.
    pub(crate) fn may_be_unknown_sequence(&self) -> bool {
        self.has_unknown_shape() && (self.is_sequence() || self.is_untyped())
    }

    pub(crate) fn size(&self) -> Size {
        self.summary().size
    }

    /// Returns true if both are clones of one large collection, and have the same marks.
    pub(crate) fn is_clone_of_large(&self, other: &Self) -> bool {
        let slots = self.conversion().zip(other.conversion());
        slots.is_some_and(|(own, other)| std::ptr::eq(own, other)) && self.marks == other.marks
    }

    /// Returns the place in which a large collection keeps a conversion for all its clones.
    pub(crate) fn conversion(&self) -> Option<&OnceLock<Box<(Type, Self)>>> {
        match &self.data {
            _ if self.size().elements < MIN_LARGE => None,
            Data::Sequence(sequence) => Some(&sequence.converted),
            Data::Mapping(mapping) => Some(&mapping.converted),
            _ => None,
        }
    }

    fn summary(&self) -> Summary {
        let mut summary = Summary::default();
        match &self.data {
            Data::Sequence(sequence) => summary = sequence.summary,
            Data::Mapping(mapping) => summary = mapping.summary,
            Data::String(text) => summary.size.bytes = text.len(),
            Data::Unknown(unknown) if unknown.origin.is_some() => summary.has_traced = true,
            Data::Unknown(_) => summary.has_untraced = true,
            Data::Null(_) | Data::Bool(_) | Data::Number(_) => {}
        }
        summary.marks = summary.marks.union(self.marks);
        summary
    }

    pub(crate) fn as_bool(&self) -> Option<bool> {
        match self.data {
            Data::Bool(flag) => Some(flag),
            _ => None,
        }
    }

    pub(crate) fn as_number(&self) -> Option<&Number> {
        match &self.data {
            Data::Number(number) => Some(number),
            _ => None,
        }
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        match &self.data {
            Data::String(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn items(&self) -> Option<&[Self]> {
        match &self.data {
            Data::Sequence(sequence) => Some(&sequence.elements),
            _ => None,
        }
    }

    pub(crate) fn entries(&self) -> Option<&Entries> {
        match &self.data {
            Data::Mapping(mapping) => Some(&mapping.elements),
            _ => None,
        }
    }

    /// Returns an unknown tuple or object as a known one with unknown elements. Any other value
    /// stays.
    pub(crate) fn opened(&self) -> Self {
        let opened = match self.declared().filter(|_| self.is_unknown()) {
            Some(Type::Tuple(kinds)) => Self::tuple(kinds.iter().cloned().map(Self::unknown)),
            Some(Type::Object(kinds, _)) => Self::object(
                kinds
                    .clone()
                    .into_iter()
                    .map(|(name, kind)| (name, Self::unknown(kind))),
            ),
            _ => self.clone(),
        };
        opened.marked(self.marks)
    }
}

/// Marks and messages.
impl Value {
    /// Returns its own marks, without those of its elements.
    pub(crate) fn marks(&self) -> Marks {
        self.marks
    }

    /// Returns the marks at all its levels.
    pub(crate) fn all_marks(&self) -> Marks {
        self.summary().marks
    }

    /// Adds marks.
    pub(crate) fn marked(self, marks: Marks) -> Self {
        let marks = self.marks.union(marks);
        self.with_marks(marks)
    }

    /// Replaces its own marks.
    pub(crate) fn with_marks(self, marks: Marks) -> Self {
        Self { marks, ..self }
    }

    fn without_any_mark(&self) -> Self {
        if self.all_marks().is_empty() {
            return self.clone();
        }
        self.map_elements(Self::without_any_mark)
            .with_marks(Marks::default())
    }

    /// Returns a simple value for a message, unless it is a secret. Of any other it names the type.
    pub(crate) fn quoted(&self) -> String {
        match &self.data {
            _ if !self.all_marks().is_empty() => "(sensitive value)".to_owned(),
            Data::String(text) => quote_go(text),
            Data::Number(number) => number.to_string(),
            Data::Bool(flag) => flag.to_string(),
            _ if self.is_null() => "null".to_owned(),
            _ => types::noun(&self.kind()).to_owned(),
        }
    }

    /// Returns the error for a value that stands where something else is needed.
    pub(crate) fn instead_of(&self, wanted: &str) -> Error {
        let found = if self.is_null() {
            "null"
        } else {
            types::noun(&self.kind())
        };
        Error::new(codes::WRONG_TYPE, format!("want {wanted}, found {found}"))
    }
}
