//! Sorts the elements of a set as OpenTofu and Terraform do.
//!
//! This order shows: in the indexes of `tolist`, in the JSON of a plan, and in requests to plugins,
//! which pair old and new elements by position. Records, hashes and CUE use the order of [`Data`]
//! itself, which must never change.
//!
//! Strings, numbers and bools ascend. Any other element is flattened to a list of [`Part`]s, and
//! the first part that differs decides. Unknown elements follow the known ones, and null is last.
//! The rules were fitted to runs of OpenTofu, which `tests/conformance` records.
//!
//! [`Data`]: crate::Data

mod data;

pub use data::indexes_of;

use regex::Regex;
use std::cmp::Ordering;
use std::sync::LazyLock;

/// A reference to a value that can be sorted.
pub trait Element<'a>: Sized {
    /// The type of its numbers.
    type Number: Numeral + 'a;

    /// Returns its outermost level.
    fn shape(self) -> Shape<'a, Self>;
}

/// A number in a set.
pub trait Numeral {
    /// Compares by value.
    fn compare(&self, other: &Self) -> Ordering;

    /// Returns it as the format `%.10g` prints it.
    fn ten_digits(&self) -> String;
}

/// One level of a value.
pub enum Shape<'a, E: Element<'a>> {
    /// Null.
    Null,
    /// A value that is known only after an apply.
    Unknown,
    /// A bool.
    Bool(bool),
    /// A number.
    Number(&'a E::Number),
    /// A string.
    String(&'a str),
    /// The elements of a list, or those of a set in this order.
    List(Vec<E>),
    /// The entries of a map, by key.
    Map(Vec<(&'a str, E)>),
    /// The elements of a tuple, or the attributes of an object by name.
    Fields(Vec<E>),
}

/// Returns the indexes of the elements in OpenTofu's order. Those that tie keep their order.
pub fn indexes<'a, E: Element<'a>>(elements: impl IntoIterator<Item = E>) -> Vec<usize> {
    let keys = Vec::from_iter(elements.into_iter().map(Key::of));
    let mut indexes = Vec::from_iter(0..keys.len());
    indexes.sort_by(|one, other| keys[*one].compare(&keys[*other]));
    indexes
}

/// The place of a whole element.
enum Key<'a, N> {
    Number(&'a N),
    String(&'a str),
    Parts(Vec<Part>),
    Unknown,
    Null,
}

impl<'a, N: Numeral> Key<'a, N> {
    fn of(element: impl Element<'a, Number = N>) -> Self {
        match element.shape() {
            Shape::Null => Self::Null,
            Shape::Unknown => Self::Unknown,
            Shape::Number(number) => Self::Number(number),
            Shape::String(text) => Self::String(text),
            shape => {
                let mut parts = Vec::new();
                flatten(shape, &mut parts);
                Self::Parts(parts)
            }
        }
    }

    fn compare(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Number(one), Self::Number(other)) => one.compare(other),
            (Self::String(one), Self::String(other)) => one.cmp(other),
            (Self::Parts(one), Self::Parts(other)) => one.cmp(other),
            _ => self.rank().cmp(&other.rank()),
        }
    }

    fn rank(&self) -> u8 {
        match self {
            Self::Number(_) => 0,
            Self::String(_) => 1,
            Self::Parts(_) => 2,
            Self::Unknown => 3,
            Self::Null => 4,
        }
    }
}

/// A piece of an element. The variants stand in their order. For example, the end of a list comes
/// after a string and before null, so `["a", "b"]` < `["a"]` < `["a", null]`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    /// A string in its escaped form, up to and with its closing quote.
    String(String),
    /// A digit, a sign or a point. So numbers do not ascend here: `[10]` < `[1]` < `[9]`.
    Digit(char),
    NumberEnd,
    Exponent,
    Fields,
    Unknown,
    Bool(bool),
    List,
    ListEnd,
    Map,
    MapEnd,
    Null,
}

fn flatten<'a, E: Element<'a>>(shape: Shape<'a, E>, parts: &mut Vec<Part>) {
    match shape {
        Shape::Null => parts.push(Part::Null),
        Shape::Unknown => parts.push(Part::Unknown),
        Shape::Bool(flag) => parts.push(Part::Bool(flag)),
        Shape::String(text) => parts.push(string_part(text)),
        Shape::Number(number) => {
            parts.extend(number.ten_digits().chars().map(|it| match it {
                'e' => Part::Exponent,
                _ => Part::Digit(it),
            }));
            parts.push(Part::NumberEnd);
        }
        // The type fixes the names and the number of fields, so neither can decide.
        Shape::Fields(fields) => {
            parts.push(Part::Fields);
            for field in fields {
                flatten(field.shape(), parts);
            }
        }
        Shape::List(elements) => {
            parts.push(Part::List);
            for element in elements {
                flatten(element.shape(), parts);
            }
            parts.push(Part::ListEnd);
        }
        Shape::Map(entries) => {
            parts.push(Part::Map);
            for (key, value) in entries {
                parts.push(string_part(key));
                flatten(value.shape(), parts);
            }
            parts.push(Part::MapEnd);
        }
    }
}

/// Inside an element, a string sorts as its literal in Go would: `["a b"]` < `["a"]` < `["a\n"]`.
fn string_part(text: &str) -> Part {
    /// The letters of the escapes for the characters 7 to 13.
    const LETTERS: [char; 7] = ['a', 'b', 't', 'n', 'v', 'f', 'r'];

    let mut literal = String::with_capacity(text.len() + 1);
    for character in text.chars() {
        let code = character as usize;
        match character {
            '"' | '\\' => literal.extend(['\\', character]),
            ' '..='~' => literal.push(character),
            '\x07'..='\r' => literal.extend(['\\', LETTERS[code - 7]]),
            ..='\x7f' => literal += &format!("\\x{code:02x}"),
            _ if is_visible(character) => literal.push(character),
            ..='\u{ffff}' => literal += &format!("\\u{code:04x}"),
            _ => literal += &format!("\\U{code:08x}"),
        }
    }
    Part::String(literal + "\"")
}

/// Goes by Unicode 15, as OpenTofu 1.11 does, so that no update of a library moves an element.
fn is_visible(character: char) -> bool {
    static VISIBLE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"[\p{Age=15.0}--\pC--\pZ]").expect("the class is valid"));
    VISIBLE.is_match(character.encode_utf8(&mut [0; 4]))
}
