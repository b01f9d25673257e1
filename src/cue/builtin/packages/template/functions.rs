//! The functions of templates.

use std::cmp::Ordering;
use std::fmt::Write;
use std::rc::Rc;

use super::format;
use super::value::{Value, Width};
use crate::builtin::packages::html::escape;

/// The functions, each with its least and most arguments.
const FUNCTIONS: &[(&str, usize, usize)] = &[
    ("and", 1, usize::MAX),
    ("call", 1, usize::MAX),
    ("eq", 2, usize::MAX),
    ("ge", 2, 2),
    ("gt", 2, 2),
    ("html", 0, usize::MAX),
    ("index", 1, usize::MAX),
    ("js", 0, usize::MAX),
    ("le", 2, 2),
    ("len", 1, 1),
    ("lt", 2, 2),
    ("ne", 2, 2),
    ("not", 1, 1),
    ("or", 1, usize::MAX),
    ("print", 0, usize::MAX),
    ("printf", 1, usize::MAX),
    ("println", 0, usize::MAX),
    ("slice", 1, usize::MAX),
    ("urlquery", 0, usize::MAX),
];

pub(super) fn is_function(name: &str) -> bool {
    FUNCTIONS.iter().any(|f| f.0 == name)
}

/// Returns a value as an action prints it.
pub(super) fn printed(value: &Value) -> String {
    match value {
        Value::Missing => "<no value>".to_owned(),
        other => format::plain(other),
    }
}

pub(super) fn call(name: &str, args: &[Value]) -> Result<Value, String> {
    if !FUNCTIONS
        .iter()
        .any(|it| it.0 == name && (it.1..=it.2).contains(&args.len()))
    {
        return Err(format!("it does not take {} arguments", args.len()));
    }

    let text = |text: String| Ok(Value::Str(text.into()));
    match name {
        "and" | "or" => Ok(args[args.len() - 1].clone()),
        "not" => Ok(Value::Bool(!args[0].is_true())),
        "len" => Ok(Value::Int(
            args[0].len().ok_or("this value has no length")? as i64,
            Width::Word,
        )),
        "index" => Ok(index(&args[0], &args[1..]).ok_or("the value has no such element")?),
        "slice" => Ok(slice(&args[0], &args[1..])
            .ok_or("want a list or a string, and ascending bounds inside it")?),
        "print" => text(format::print(args)),
        "println" => text(format::println(args)),
        "printf" => match &args[0] {
            Value::Str(pattern) => text(format::printf(pattern, &args[1..])),
            _ => Err("the format must be a string".into()),
        },
        "html" => text(escape(&format::print(args), true)),
        "js" => text(js(&format::print(args))),
        "urlquery" => text(crate::text::percent::query_escape(&format::print(args))),
        "call" => Err("data has no functions".into()),
        "eq" => is_among(&args[0], &args[1..]).map(Value::Bool),
        "ne" => Ok(Value::Bool(!are_equal(&args[0], &args[1])?)),
        _ => compared(name, &args[0], &args[1]),
    }
}

fn index(value: &Value, keys: &[Value]) -> Option<Value> {
    let start = Some(value.clone()).filter(|it| !matches!(it, Value::Missing | Value::Nil))?;
    keys.iter()
        .try_fold(start, |value, key| match (&value, key) {
            (Value::Map(_), Value::Str(name)) => {
                Some(value.get(name).cloned().unwrap_or(Value::Nil))
            }
            (Value::Map(_), _) => None,
            _ => Some(value.entry(offset(key)?)?.1),
        })
}

fn slice(value: &Value, bounds: &[Value]) -> Option<Value> {
    let mut bounds = bounds.iter().map(offset).collect::<Option<Vec<_>>>()?;
    bounds.push(value.len()?);

    // A third bound is a capacity, which a string does not have.
    let range = match bounds[..] {
        _ if !bounds.is_sorted() => return None,
        [end] => 0..end,
        [start, end] | [start, end, _] => start..end,
        [start, end, _, _] if !matches!(value, Value::Str(_)) => start..end,
        _ => return None,
    };
    match value {
        Value::Str(text) => Some(Value::Str(
            String::from_utf8_lossy(&text.as_bytes()[range]).into(),
        )),
        Value::Bytes(bytes) => Some(Value::Bytes(bytes[range].into())),
        Value::List(items) => Some(Value::List(Rc::new(items[range].to_vec()))),
        _ => None,
    }
}

fn offset(value: &Value) -> Option<usize> {
    match value {
        Value::Int(number, _) => usize::try_from(*number).ok(),
        _ => None,
    }
}

fn incompatible(a: &Value, b: &Value) -> String {
    let (a, b) = (a.type_name(), b.type_name());
    format!("{a} can't be compared with {b}")
}

fn is_among(value: &Value, others: &[Value]) -> Result<bool, String> {
    let mut answers = others.iter().map(|other| are_equal(value, other));
    answers.find(|it| *it != Ok(false)).unwrap_or(Ok(false))
}

fn are_equal(a: &Value, b: &Value) -> Result<bool, String> {
    use Value::{Big, Bool, Bytes, Float, Int, List, Map, Missing, Nil, Str};

    match (a, b) {
        (Missing | Nil, other) | (other, Missing | Nil) => Ok(matches!(other, Missing | Nil)),
        (Int(a, _), Int(b, _)) => Ok(a == b),
        (Bool(_), Bool(_)) | (Float(_), Float(_)) | (Str(_), Str(_)) => Ok(a == b),
        (Big(_) | Bytes(_), Big(_) | Bytes(_)) => Ok(a == b),
        (List(_) | Map(_), List(_) | Map(_)) => Err("lists and structs can't be compared".into()),
        _ => Err(incompatible(a, b)),
    }
}

fn compared(name: &str, a: &Value, b: &Value) -> Result<Value, String> {
    let order = match (a, b) {
        (Value::Int(a, _), Value::Int(b, _)) => Some(a.cmp(b)),
        (Value::Float(a), Value::Float(b)) => a.partial_cmp(b),
        (Value::Str(a), Value::Str(b)) => Some(a.cmp(b)),
        _ if a.type_name() != b.type_name() => return Err(incompatible(a, b)),
        _ => return Err("only numbers and strings have an order".into()),
    };
    Ok(Value::Bool(match name {
        "lt" => order == Some(Ordering::Less),
        "le" => matches!(order, Some(Ordering::Less | Ordering::Equal)),
        "gt" => order == Some(Ordering::Greater),
        _ => matches!(order, Some(Ordering::Greater | Ordering::Equal)),
    }))
}

/// Escapes a string for a string of JavaScript.
pub(super) fn js(text: &str) -> String {
    const BY_BACKSLASH: &str = r#""'\"#;
    const BY_CODE: &str = "&<=>";

    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        let is_readable = crate::text::unicode::is_print(c) || c == '\x7f';
        if is_readable && !BY_CODE.contains(c) {
            out.extend(BY_BACKSLASH.contains(c).then_some('\\'));
            out.push(c);
        } else {
            let _ = write!(out, "\\u{:04X}", u32::from(c));
        }
    }
    out
}
