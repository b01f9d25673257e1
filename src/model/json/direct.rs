//! Parses JSON directly into a typed value, without building a JSON tree first.

use super::from_json;
use crate::{Data, Entries, Name, Type};
use serde::de::{Deserialize, DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use std::fmt;

/// Returns the same as [`from_json`] if the text matches the type exactly. Otherwise returns
/// `None`, and [`from_json`] has to convert the value or report the error.
pub(crate) fn from_text(text: &str, kind: &Type) -> Option<Data> {
    let mut reader = serde_json::Deserializer::from_str(text);
    let data = Of(kind).deserialize(&mut reader).ok()?;
    reader.end().ok().map(|()| data)
}

/// A serde visitor for a value of this type.
#[derive(Clone, Copy)]
struct Of<'a>(&'a Type);

fn unfit<E: Error>() -> E {
    E::custom("does not match its type")
}

impl<'de> DeserializeSeed<'de> for Of<'_> {
    type Value = Data;

    fn deserialize<D: Deserializer<'de>>(self, reader: D) -> Result<Data, D::Error> {
        reader.deserialize_option(self)
    }
}

impl<'de> Visitor<'de> for Of<'_> {
    type Value = Data;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value of its type")
    }

    fn visit_none<E>(self) -> Result<Data, E> {
        Ok(Data::Null)
    }

    fn visit_some<D: Deserializer<'de>>(self, reader: D) -> Result<Data, D::Error> {
        match self.0 {
            Type::Bool => bool::deserialize(reader).map(Data::Bool),
            Type::String => String::deserialize(reader).map(Data::String),
            Type::List(_) | Type::Set(_) => reader.deserialize_seq(self),
            Type::Map(_) | Type::Object(..) => reader.deserialize_map(self),
            Type::Number | Type::Tuple(_) | Type::Dynamic => {
                from_json(&Value::deserialize(reader)?, self.0).map_err(|_| unfit())
            }
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Data, A::Error> {
        let (Type::List(inner) | Type::Set(inner)) = self.0 else {
            return Err(unfit());
        };
        let mut items = Vec::new();
        while let Some(item) = list.next_element_seed(Of(inner))? {
            items.push(item);
        }
        Ok(Data::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Data, A::Error> {
        let names = match self.0 {
            Type::Object(kinds, _) => Some(kinds),
            _ => None,
        };
        let mut entries = Vec::with_capacity(names.map_or(0, |kinds| kinds.len()));
        while let Some(name) = map.next_key::<Name>()? {
            let kind = match self.0 {
                Type::Map(inner) => Some(&**inner),
                _ => names.and_then(|kinds| kinds.get(name.as_str())),
            };
            entries.push((name, map.next_value_seed(Of(kind.ok_or_else(unfit)?))?));
        }
        let entries = Entries::from_iter(entries);
        if names.is_none_or(|kinds| kinds.len() == entries.len()) {
            Ok(Data::Map(entries))
        } else {
            Err(unfit())
        }
    }
}
