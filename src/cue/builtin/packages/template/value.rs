//! The values that templates work on.

use crate::builtin::host::Data;
use std::rc::Rc;

/// The Go type of an integer, as messages name it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Width {
    /// An element of bytes.
    Byte,
    /// A literal or a length.
    Word,
    /// An integer of the data.
    Long,
}

/// A value of a running template.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Value {
    /// No value, as for a missing field.
    Missing,
    Nil,
    Bool(bool),
    Int(i64, Width),
    /// An integer of more than 64 bits, in digits.
    Big(Rc<str>),
    Float(f64),
    Str(Rc<str>),
    Bytes(Rc<[u8]>),
    List(Rc<Vec<Value>>),
    /// Sorted by key.
    Map(Rc<Vec<(Rc<str>, Value)>>),
}

impl Value {
    pub(super) fn of(data: &Data) -> Value {
        match data {
            Data::Null | Data::Value(_) => Value::Nil,
            Data::Tagged(_, inner) => Value::of(inner),
            Data::Bool(b) => Value::Bool(*b),
            Data::Number(n) | Data::Literal(n, _) if n.is_int() => match n.value.to_bigint() {
                Some(value) => match i64::try_from(&value) {
                    Ok(small) => Value::Int(small, Width::Long),
                    Err(_) => Value::Big(value.to_string().into()),
                },
                None => Value::Big(n.text().into()),
            },
            Data::Number(n) | Data::Literal(n, _) => Value::Float(n.value.to_f64()),
            Data::String(text) => Value::Str(text.as_str().into()),
            Data::Bytes(bytes) => Value::Bytes(bytes.as_slice().into()),
            Data::List(items) => {
                crate::print::deeper(|| Value::List(Rc::new(items.iter().map(Value::of).collect())))
            }
            Data::Struct(fields) => crate::print::deeper(|| {
                let mut out: Vec<(Rc<str>, Value)> = fields
                    .iter()
                    .map(|(k, v)| (k.as_str().into(), Value::of(v)))
                    .collect();
                out.sort_by(|a, b| a.0.cmp(&b.0));
                Value::Map(Rc::new(out))
            }),
        }
    }

    /// Returns the name of its Go type.
    pub(super) fn type_name(&self) -> &'static str {
        match self {
            Value::Missing | Value::Nil => "<nil>",
            Value::Bool(_) => "bool",
            Value::Int(_, Width::Byte) => "uint8",
            Value::Int(_, Width::Word) => "int",
            Value::Int(_, Width::Long) => "int64",
            Value::Big(_) => "*big.Int",
            Value::Float(_) => "float64",
            Value::Str(_) => "string",
            Value::Bytes(_) => "[]uint8",
            Value::List(_) => "[]interface {}",
            Value::Map(_) => "map[string]interface {}",
        }
    }

    pub(super) fn is_true(&self) -> bool {
        match self {
            Value::Missing | Value::Nil => false,
            Value::Bool(b) => *b,
            Value::Int(n, _) => *n != 0,
            Value::Big(_) => true,
            Value::Float(x) => *x != 0.0,
            Value::Str(s) => !s.is_empty(),
            Value::Bytes(b) => !b.is_empty(),
            Value::List(l) => !l.is_empty(),
            Value::Map(m) => !m.is_empty(),
        }
    }

    /// Returns the number of its bytes, elements or fields.
    pub(super) fn len(&self) -> Option<usize> {
        match self {
            Value::Str(text) => Some(text.len()),
            Value::Bytes(bytes) => Some(bytes.len()),
            Value::List(items) => Some(items.len()),
            Value::Map(fields) => Some(fields.len()),
            _ => None,
        }
    }

    /// Returns the key and the value of one of those.
    pub(super) fn entry(&self, index: usize) -> Option<(Value, Value)> {
        let byte = |bytes: &[u8]| Some(Value::Int((*bytes.get(index)?).into(), Width::Byte));
        let value = match self {
            Value::Str(text) => byte(text.as_bytes())?,
            Value::Bytes(bytes) => byte(bytes)?,
            Value::List(items) => items.get(index)?.clone(),
            Value::Map(fields) => {
                return fields
                    .get(index)
                    .cloned()
                    .map(|(key, value)| (Value::Str(key), value));
            }
            _ => return None,
        };
        Some((Value::Int(index as i64, Width::Word), value))
    }

    pub(super) fn get(&self, key: &str) -> Option<&Value> {
        match self {
            Value::Map(m) => m
                .binary_search_by(|(k, _)| (**k).cmp(key))
                .ok()
                .map(|i| &m[i].1),
            _ => None,
        }
    }
}
