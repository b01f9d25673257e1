//! Turns the nodes of CUE's YAML reader into values, by Terraform's rules for scalars.

use crate::convert::{convert, require};
use crate::error::{Error, Result, catch};
use crate::functions::times::Moment;
use crate::limits::{MAX_ELEMENTS, check_depth, check_elements, too_many_elements};
use crate::number::Number;
use crate::value::{Entries, Value};
use pravo_cue::decode::yaml::{NodeKind, ReadError, read_nodes};
use pravo_model::Type;

pub(super) fn document(text: &str) -> Result<Value> {
    // An entry of a mapping is two nodes, its key and its value.
    let (nodes, roots) = read_nodes(text, 2 * MAX_ELEMENTS + 1).map_err(|error| match error {
        ReadError::Invalid(line) => {
            Error::argument(0, format!("this is not valid YAML near line {line}"))
        }
        ReadError::TooManyNodes => too_many_elements(),
    })?;
    let [root] = roots[..] else {
        return Err(Error::argument(0, "want exactly one YAML document"));
    };
    Decoder {
        nodes: &nodes,
        values: vec![None; nodes.len()],
        merged: 0,
    }
    .value(root, 0)
}

struct Decoder<'a> {
    nodes: &'a [NodeKind],
    /// The value of each node that is done, which its aliases share.
    values: Vec<Option<Value>>,
    /// The number of entries that `<<` has copied.
    merged: usize,
}

impl Decoder<'_> {
    fn value(&mut self, node: usize, depth: usize) -> Result<Value> {
        check_depth(depth)?;
        let value = match &self.nodes[node] {
            NodeKind::Scalar {
                text,
                is_block: true,
                tag,
                ..
            } if tag.is_empty() => block(text),
            NodeKind::Scalar {
                text, plain, tag, ..
            } => scalar(text, *plain, tag)?,
            NodeKind::List(items) => Value::tuple(
                items
                    .iter()
                    .map(|it| self.value(*it, depth + 1))
                    .collect::<Result<Vec<_>>>()?,
            ),
            NodeKind::Map(pairs) => self.mapping(pairs, depth + 1)?,
            NodeKind::Alias { target, .. } => self.values[*target]
                .clone()
                .ok_or_else(|| Error::invalid("an anchor contains itself"))?,
        };

        value.size().check()?;
        self.values[node] = Some(value.clone());
        Ok(value)
    }

    fn mapping(&mut self, pairs: &[(usize, usize)], depth: usize) -> Result<Value> {
        let mut entries = Entries::new();
        for (key, value) in pairs {
            let is_merge =
                matches!(&self.nodes[*key], NodeKind::Scalar { text, .. } if text == "<<");
            let key = require(&self.value(*key, depth)?, &Type::String)
                .map_err(|error| error.about("a key"))?;
            let value = self.value(*value, depth)?;

            if is_merge {
                for mapping in value.items().unwrap_or(std::slice::from_ref(&value)) {
                    let merged = mapping
                        .entries()
                        .ok_or_else(|| mapping.instead_of("a mapping after <<"))?;
                    self.merged += merged.len();
                    check_elements(self.merged)?;
                    entries.extend(merged.clone());
                }
            } else {
                entries.insert(key.as_str().unwrap_or_default().to_owned(), value);
            }
        }
        Ok(Value::object(entries))
    }
}

fn scalar(text: &str, is_plain: bool, tag: &str) -> Result<Value> {
    match tag.strip_prefix("!!").unwrap_or(tag) {
        "" if is_plain => plain(text),
        "" | "str" | "binary" => Ok(text.into()),
        "null" | "bool" | "int" | "float" | "timestamp" if !is_plain => Ok(text.into()),
        "null" => Ok(Value::null(Type::Dynamic)),
        "bool" => require(&plain(text)?, &Type::Bool),
        "int" | "float" => require(&plain(text)?, &Type::Number),
        "timestamp" => time(text).ok_or_else(|| Error::invalid("a timestamp is not valid")),
        _ => Err(Error::invalid("only YAML's standard tags are allowed")),
    }
}

/// OpenTofu reads a block like a scalar without quotes, and turns the result back into a string.
fn block(text: &str) -> Value {
    plain(text)
        .and_then(|it| convert(&it, &Type::String))
        .unwrap_or_else(|_| text.into())
}

/// Returns the value of a scalar without quotes.
fn plain(text: &str) -> Result<Value> {
    Ok(match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::null(Type::Dynamic),
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => {
            true.into()
        }
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            false.into()
        }
        ".nan" | ".NaN" | ".NAN" => return Err(Error::invalid("NaN is not a number")),
        _ => match number(text)? {
            Some(number) => number.into(),
            None => time(text).unwrap_or_else(|| text.into()),
        },
    })
}

fn number(text: &str) -> Result<Option<Number>> {
    for (prefix, radix) in [("0x", 16), ("0o", 8)] {
        if let Some(digits) = text.strip_prefix(prefix) {
            return u64::from_str_radix(digits, radix)
                .ok()
                .map(|it| Number::from_integer(it.into()))
                .transpose();
        }
    }
    match text.strip_prefix(['+', '-']).unwrap_or(text) {
        ".inf" | ".Inf" | ".INF" => Ok(Some(Number::infinite(text.starts_with('-')))),
        "inf" | "Inf" => Ok(None),
        _ => Ok(catch(Number::parse(text))?.ok()),
    }
}

/// Returns a date or a time in the form of RFC 3339. YAML lets its parts have a single digit.
fn time(text: &str) -> Option<Value> {
    let (day, clock) = match (text.split_once(['T', 't']), text.split_once(' ')) {
        (Some((day, clock)), _) => (day, clock.to_owned()),
        (None, Some((day, clock))) => (day, format!("{clock}Z")),
        (None, None) => (text, "0:0:0Z".to_owned()),
    };
    let (clock, rest) = clock.split_at(clock.find(['.', 'Z', '+', '-'])?);

    let padded = |text: &str, sign: &str| {
        Vec::from_iter(text.split(sign).map(|part| format!("{part:0>2}"))).join(sign)
    };
    let moment = Moment::parse(&format!(
        "{}T{}{rest}",
        padded(day, "-"),
        padded(clock, ":")
    ))?;
    Some(moment.to_string().into())
}
