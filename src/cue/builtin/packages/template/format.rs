//! Formats values, plainly and with the verbs of `printf`.

use super::value::Value;
use crate::builtin::float_format::format_float;
use crate::builtin::quote_go;
use crate::regexp::Regexp;
use std::sync::LazyLock;

fn float(value: f64, verb: u8, precision: i64) -> String {
    format_float(value, verb, precision, 64).unwrap_or_default()
}

/// Returns a value as `%v` prints it.
pub(super) fn plain(value: &Value) -> String {
    match value {
        Value::Missing | Value::Nil => "<nil>".to_owned(),
        Value::Bool(b) => b.to_string(),
        Value::Int(n, _) => n.to_string(),
        Value::Big(digits) => digits.to_string(),
        Value::Float(x) => general(*x),
        Value::Str(s) => s.to_string(),
        Value::Bytes(b) => bracketed(b.iter().map(u8::to_string)),
        Value::List(items) => crate::print::deeper(|| bracketed(items.iter().map(plain))),
        Value::Map(fields) => crate::print::deeper(|| {
            let parts = fields.iter().map(|(k, v)| format!("{k}:{}", plain(v)));
            format!("map{}", bracketed(parts))
        }),
    }
}

/// Returns the shortest digits, with an exponent for large and small numbers.
fn general(x: f64) -> String {
    float(x, b'g', -1)
}

fn bracketed(parts: impl Iterator<Item = String>) -> String {
    format!("[{}]", parts.collect::<Vec<_>>().join(" "))
}

/// Joins operands, with a space between two that are not strings.
pub(super) fn print(args: &[Value]) -> String {
    let mut out = String::new();
    let is_text = |v: &Value| matches!(v, Value::Str(_));
    for (i, arg) in args.iter().enumerate() {
        if i > 0 && !is_text(arg) && !is_text(&args[i - 1]) {
            out.push(' ');
        }
        out.push_str(&plain(arg));
    }
    out
}

pub(super) fn println(args: &[Value]) -> String {
    let mut out = args.iter().map(plain).collect::<Vec<_>>().join(" ");
    out.push('\n');
    out
}

/// What stands between a `%` and its verb, as in `%-8.2f`.
struct Spec<'a> {
    flags: &'a str,
    width: usize,
    precision: Option<usize>,
}

impl Spec<'_> {
    fn has(&self, flag: char) -> bool {
        self.flags.contains(flag)
    }

    fn pad(&self, text: &str, number: bool) -> String {
        let missing = self.width.saturating_sub(text.chars().count());
        if missing == 0 {
            return text.to_owned();
        }
        if self.has('-') {
            return format!("{text}{}", " ".repeat(missing));
        }
        if !self.has('0') {
            return format!("{}{text}", " ".repeat(missing));
        }
        let zeros = "0".repeat(missing);
        match text.strip_prefix(['-', '+']) {
            Some(digits) if number => format!("{}{zeros}{digits}", &text[..1]),
            _ => format!("{zeros}{text}"),
        }
    }

    fn sign(&self, negative: bool) -> &'static str {
        match (negative, self.has('+'), self.has(' ')) {
            (true, ..) => "-",
            (_, true, _) => "+",
            (_, _, true) => " ",
            _ => "",
        }
    }
}

/// Formats values by a pattern. As in Go, a mistake is written into the result.
pub(super) fn printf(pattern: &str, args: &[Value]) -> String {
    static DIRECTIVE: LazyLock<Regexp> = LazyLock::new(|| {
        Regexp::new(r"(?s)%([-+# 0]*)([0-9]*)(\.[0-9]*)?(.?)").expect("the pattern is valid")
    });

    let mut args = args.iter();
    let text = DIRECTIVE.replace(pattern, |groups, out| {
        let [flags, width, precision, verb] =
            [1, 2, 3, 4].map(|it| groups[it].map_or("", |(start, end)| &pattern[start..end]));
        let spec = Spec {
            flags,
            width: size(width),
            precision: precision.strip_prefix('.').map(size),
        };

        *out += &match verb.parse() {
            Ok('%') => verb.to_owned(),
            Ok(verb) => args.next().map_or_else(
                || format!("%!{verb}(MISSING)"),
                |arg| formatted(verb, arg, &spec),
            ),
            Err(_) => "%!(NOVERB)".to_owned(),
        };
    });

    match Vec::from_iter(args.map(with_type)).join(", ") {
        unused if unused.is_empty() => text,
        unused => format!("{text}%!(EXTRA {unused})"),
    }
}

/// Reads a width or a precision, up to more than any text would be padded to.
fn size(digits: &str) -> usize {
    match digits {
        "" => 0,
        _ => digits.parse().unwrap_or(usize::MAX).min(1_000_000),
    }
}

fn with_type(value: &Value) -> String {
    match value {
        Value::Missing | Value::Nil => plain(value),
        _ => format!("{}={}", value.type_name(), plain(value)),
    }
}

fn formatted(verb: char, value: &Value, spec: &Spec<'_>) -> String {
    if verb == 'T' {
        return spec.pad(value.type_name(), false);
    }
    match (verb, value) {
        (_, Value::Missing | Value::Nil) if verb == 'v' => spec.pad("<nil>", false),
        ('v', Value::Str(s)) if spec.has('#') => spec.pad(&quote_go(s), false),
        ('v', Value::Int(n, _)) => spec.pad(&integer(*n, 10, spec), true),
        ('v', Value::Float(x)) if spec.precision.is_none() => spec.pad(
            &format!(
                "{}{}",
                if spec.has('+') && *x >= 0.0 { "+" } else { "" },
                general(*x)
            ),
            true,
        ),
        ('v' | 's', Value::Str(s)) => spec.pad(&cut(s, spec), false),
        ('v', other) => spec.pad(&plain(other), false),
        ('s', Value::Bytes(b)) => spec.pad(&cut(&String::from_utf8_lossy(b), spec), false),
        ('q', Value::Str(s)) => spec.pad(&quote_go(&cut(s, spec)), false),
        ('q', Value::Bytes(b)) => spec.pad(&quote_go(&String::from_utf8_lossy(b)), false),
        ('t', Value::Bool(b)) => spec.pad(&b.to_string(), false),
        ('d', Value::Int(n, _)) => spec.pad(&integer(*n, 10, spec), true),
        ('d', Value::Big(digits)) => spec.pad(digits, true),
        ('b', Value::Int(n, _)) => spec.pad(&integer(*n, 2, spec), true),
        ('o', Value::Int(n, _)) => spec.pad(&integer(*n, 8, spec), true),
        ('x', Value::Int(n, _)) => spec.pad(&integer(*n, 16, spec), true),
        ('X', Value::Int(n, _)) => spec.pad(&integer(*n, 16, spec).to_uppercase(), true),
        ('x', Value::Str(s)) => spec.pad(&hex::encode(s.as_bytes()), false),
        ('X', Value::Str(s)) => spec.pad(&hex::encode_upper(s.as_bytes()), false),
        ('x', Value::Bytes(b)) => spec.pad(&hex::encode(b), false),
        ('c', Value::Int(n, _)) => spec.pad(&character(*n).to_string(), false),
        ('q', Value::Int(n, _)) => spec.pad(&format!("'{}'", character(*n)), false),
        ('U', Value::Int(n, _)) => spec.pad(&format!("U+{n:04X}"), false),
        ('e' | 'E' | 'f' | 'F' | 'g' | 'G', Value::Float(x)) => real(verb, *x, spec),
        (_, Value::List(items)) => bracketed(items.iter().map(|i| formatted(verb, i, spec))),
        (_, Value::Map(fields)) => {
            let parts = fields.iter().map(|(k, v)| {
                let key = formatted(verb, &Value::Str(k.clone()), spec);
                format!("{key}:{}", formatted(verb, v, spec))
            });
            format!("map{}", bracketed(parts))
        }
        _ => format!("%!{verb}({})", with_type(value)),
    }
}

fn cut(text: &str, spec: &Spec<'_>) -> String {
    match spec.precision {
        Some(n) => text.chars().take(n).collect(),
        None => text.to_owned(),
    }
}

fn character(n: i64) -> char {
    u32::try_from(n)
        .ok()
        .and_then(char::from_u32)
        .unwrap_or('\u{fffd}')
}

fn integer(n: i64, base: u32, spec: &Spec<'_>) -> String {
    let magnitude = n.unsigned_abs();
    let digits = match base {
        2 => format!("{magnitude:b}"),
        8 => format!("{magnitude:o}"),
        16 => format!("{magnitude:x}"),
        _ => magnitude.to_string(),
    };
    let prefix = match (spec.has('#'), base) {
        (true, 2) => "0b",
        (true, 8) => "0",
        (true, 16) => "0x",
        _ => "",
    };
    let zeros = spec.precision.unwrap_or(0).saturating_sub(digits.len());
    format!("{}{prefix}{}{digits}", spec.sign(n < 0), "0".repeat(zeros))
}

fn real(verb: char, x: f64, spec: &Spec<'_>) -> String {
    let precision = match (spec.precision, verb) {
        (Some(n), _) => n as i64,
        (None, 'g' | 'G') => -1,
        (None, _) => 6,
    };
    let verb = if verb == 'F' { b'f' } else { verb as u8 };
    let text = if x.is_finite() {
        float(x, verb, precision)
    } else {
        general(x)
    };
    let sign = if x >= 0.0 && !text.starts_with('+') {
        spec.sign(false)
    } else {
        ""
    };
    spec.pad(&format!("{sign}{text}"), true)
}
