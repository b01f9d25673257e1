//! Sorts the sets of plain data, whose types stand beside them.

use super::{Element, Numeral, Shape, indexes};
use crate::{Data, Number, Type};
use std::cmp::Ordering;

/// Returns the indexes of a set's elements in OpenTofu's order. `kind` is the type of one element.
pub fn indexes_of<'a>(
    elements: impl IntoIterator<Item = &'a Data, IntoIter: ExactSizeIterator>,
    kind: &'a Type,
) -> Vec<usize> {
    let elements = elements.into_iter();
    match elements.len() {
        count @ (0 | 1) => Vec::from_iter(0..count),
        _ => indexes(elements.map(|it| Typed(it, kind))),
    }
}

struct Typed<'a>(&'a Data, &'a Type);

impl<'a> Element<'a> for Typed<'a> {
    type Number = Number;

    fn shape(self) -> Shape<'a, Self> {
        let untyped = |value| Self(value, &Type::Dynamic);

        match (self.0, self.1) {
            (Data::Dynamic(own, value), Type::Dynamic) => Self(value, own).shape(),
            (Data::Dynamic(_, value), kind) => Self(value, kind).shape(),
            (Data::Null, _) => Shape::Null,
            (Data::Unknown, _) => Shape::Unknown,
            (Data::Bool(flag), _) => Shape::Bool(*flag),
            (Data::Number(number), _) => Shape::Number(number),
            (Data::String(text), _) => Shape::String(text),

            (Data::List(items), Type::List(kind)) => {
                Shape::List(items.iter().map(|it| Self(it, kind)).collect())
            }
            (Data::List(items), Type::Set(kind)) => {
                let order = indexes_of(items, kind).into_iter();
                Shape::List(order.map(|index| Self(&items[index], kind)).collect())
            }
            (Data::List(items), Type::Tuple(kinds)) => {
                let pairs = items.iter().zip(kinds);
                Shape::Fields(pairs.map(|(item, kind)| Self(item, kind)).collect())
            }
            (Data::List(items), _) => Shape::Fields(items.iter().map(untyped).collect()),

            (Data::Map(entries), Type::Map(kind)) => {
                let entries = entries.iter();
                Shape::Map(entries.map(|(key, it)| (key, Self(it, kind))).collect())
            }
            (Data::Map(entries), Type::Object(kinds, _)) => {
                let value = |name: &str| entries.get(name).unwrap_or(&Data::Null);
                let fields = kinds.iter().map(|(name, kind)| Self(value(name), kind));
                Shape::Fields(fields.collect())
            }
            (Data::Map(entries), _) => Shape::Fields(entries.values().map(untyped).collect()),
        }
    }
}

impl Numeral for Number {
    fn compare(&self, other: &Self) -> Ordering {
        self.cmp(other)
    }

    fn ten_digits(&self) -> String {
        let rounded = format!("{:.9e}", self.as_f64());
        let Some((mantissa, exponent)) = rounded.split_once('e') else {
            // The number is beyond the range of a float, so all its digits have to serve.
            return self.to_string();
        };

        let shortest = |text| Self::parse(text).expect("a float prints as a decimal");
        match exponent.parse::<i32>().expect("an exponent is an integer") {
            -4..10 => shortest(&rounded).to_string(),
            exponent => format!("{}e{exponent:+03}", shortest(mantissa)),
        }
    }
}
