//! Writes a value as JSON that can be read back without a schema, unknown parts included.
//!
//! An object whose first key begins with `$` is a marker: `{"$unknown": true}`,
//! `{"$type": T, "$value": V}` for a value of a dynamic attribute, and `{"$map": {…}}` around a map
//! that has such a key itself.

use super::Data;
use crate::{Number, json};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::{Map, Value, json};

impl Serialize for Data {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        write(self)
            .map_err(ser::Error::custom)?
            .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Data {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(deserializer)?;
        read(&value).ok_or_else(|| de::Error::custom("a value is malformed"))
    }
}

fn write(data: &Data) -> serde_json::Result<Value> {
    Ok(match data {
        Data::Null => Value::Null,
        Data::Bool(flag) => (*flag).into(),
        Data::Number(number) => Value::Number(number.as_str().parse()?),
        Data::String(text) => text.as_str().into(),
        Data::List(items) => items.iter().map(write).collect::<Result<_, _>>()?,
        Data::Map(entries) => {
            let mut map = Map::new();
            for (key, entry) in entries {
                map.insert(key.to_owned(), write(entry)?);
            }
            if is_marker(&map) {
                Value::from_iter([("$map", map)])
            } else {
                map.into()
            }
        }
        Data::Dynamic(kind, inner) => Value::from_iter([
            ("$type", json::type_to_json(kind)),
            ("$value", write(inner)?),
        ]),
        Data::Unknown => json!({"$unknown": true}),
    })
}

fn is_marker(map: &Map<String, Value>) -> bool {
    map.keys().next().is_some_and(|key| key.starts_with('$'))
}

fn read(value: &Value) -> Option<Data> {
    Some(match value {
        Value::Null => Data::Null,
        Value::Bool(flag) => Data::Bool(*flag),
        Value::Number(number) => Data::Number(Number::parse(number.as_str())?),
        Value::String(text) => text.as_str().into(),
        Value::Array(items) => Data::List(items.iter().map(read).collect::<Option<_>>()?),
        Value::Object(map) if !is_marker(map) => read_map(map)?,
        Value::Object(map) if map.contains_key("$unknown") => Data::Unknown,
        Value::Object(map) => match map.get("$map") {
            Some(inner) => read_map(inner.as_object()?)?,
            None => {
                let kind = json::type_from_json(map.get("$type")?).ok()?;
                Data::Dynamic(Box::new(kind), Box::new(read(map.get("$value")?)?))
            }
        },
    })
}

fn read_map(map: &Map<String, Value>) -> Option<Data> {
    let entries = map.iter().map(|(key, entry)| Some((key, read(entry)?)));
    entries.collect::<Option<_>>().map(Data::Map)
}

#[cfg(test)]
mod tests {
    use crate::{Data, Number, Type};
    use proptest::prelude::*;

    fn data() -> impl Strategy<Value = Data> {
        let leaf = prop_oneof![
            Just(Data::Null),
            Just(Data::Unknown),
            any::<bool>().prop_map(Data::Bool),
            ".{0,4}".prop_map(Data::String),
            "-?[1-9][0-9]{0,40}(\\.[0-9]{1,30})?"
                .prop_map(|n| Data::Number(Number::parse(&n).unwrap())),
        ];
        leaf.prop_recursive(4, 24, 4, |inner| {
            let key = "[$!]?(unknown|map|type|value)";
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..3).prop_map(Data::List),
                prop::collection::vec((key, inner.clone()), 0..3)
                    .prop_map(|all| Data::Map(all.into_iter().collect())),
                inner.prop_map(|inner| Data::Dynamic(Box::new(Type::String), Box::new(inner))),
            ]
        })
    }

    proptest! {
        #[test]
        fn every_value_comes_back_even_if_its_keys_look_like_markers(data in data()) {
            let text = serde_json::to_string(&data).unwrap();
            prop_assert_eq!(serde_json::from_str::<Data>(&text).unwrap(), data);
        }
    }
}
