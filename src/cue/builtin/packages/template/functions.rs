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
    ("eq", 1, usize::MAX),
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
        "html" => text(escape(&joined(args), true)),
        "js" => text(js(&joined(args))),
        "urlquery" => text(crate::builtin::packages::net::query_escape(&joined(args))),
        "call" => Err("data has no functions".into()),
        "eq" => equal(args),
        "ne" => match equal(args)? {
            Value::Bool(b) => Ok(Value::Bool(!b)),
            other => Ok(other),
        },
        _ => compared(name, &args[0], &args[1]),
    }
}

fn joined(args: &[Value]) -> String {
    match args {
        [Value::Str(text)] => text.to_string(),
        _ => format::print(args),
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

/// Returns the class of values that a value can be compared with.
fn basic(value: &Value) -> Option<u8> {
    Some(match value {
        Value::Bool(_) => 0,
        Value::Int(..) => 1,
        Value::Float(_) => 2,
        Value::Str(_) => 3,
        _ => return None,
    })
}

fn incompatible(a: &Value, b: &Value) -> String {
    let (a, b) = (a.type_name(), b.type_name());
    format!("{a} can't be compared with {b}")
}

fn equal(args: &[Value]) -> Result<Value, String> {
    if args.len() < 2 {
        return Err("want at least two values".into());
    }
    let first = &args[0];
    for other in &args[1..] {
        let nil = |v: &Value| matches!(v, Value::Missing | Value::Nil);
        let same = match (basic(first), basic(other)) {
            (Some(a), Some(b)) if a == b => match (first, other) {
                (Value::Int(a, _), Value::Int(b, _)) => a == b,
                _ => first == other,
            },
            _ if nil(first) || nil(other) => nil(first) && nil(other),
            (a, b) if a != b => return Err(incompatible(first, other)),
            _ if [first, other]
                .iter()
                .any(|it| matches!(it, Value::List(_) | Value::Map(_))) =>
            {
                return Err("lists and structs can't be compared".into());
            }
            _ => first == other,
        };
        if same {
            return Ok(Value::Bool(true));
        }
    }
    Ok(Value::Bool(false))
}

fn compared(name: &str, a: &Value, b: &Value) -> Result<Value, String> {
    let order = match (a, b) {
        (Value::Int(a, _), Value::Int(b, _)) => Some(a.cmp(b)),
        (Value::Float(a), Value::Float(b)) => a.partial_cmp(b),
        (Value::Str(a), Value::Str(b)) => Some(a.cmp(b)),
        _ => {
            return match (basic(a), basic(b)) {
                (Some(x), Some(y)) if x != y => Err(incompatible(a, b)),
                _ => Err("only numbers and strings have an order".into()),
            };
        }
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
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\\' => out.push_str("\\\\"),
            '\'' => out.push_str("\\'"),
            '"' => out.push_str("\\\""),
            '<' | '>' | '&' | '=' => {
                let _ = write!(out, "\\u{:04X}", u32::from(c));
            }
            c if c < ' ' || !c.is_ascii() && !crate::text::unicode::is_print(c) => {
                let _ = write!(out, "\\u{:04X}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out
}
