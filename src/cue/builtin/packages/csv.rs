//! `encoding/csv`.

pub(super) static PACKAGE: Package = Package {
    path: "encoding/csv",
    members: MEMBERS,
    source: "",
};

use crate::builtin::call::Call;
use crate::builtin::host::{Data, Failure, Handle, Outcome, Purpose, Scalar};
use crate::builtin::kind::Kind;
use crate::builtin::registry::{ANY, BYTES, Member, Package, function};
use crate::data::json_writer::{JsonStyle, write_json};

static MEMBERS: &[Member] = &[
    function("Encode", &[ANY], Kind::STRING, encode),
    function("Decode", &[BYTES], Kind::LIST, |c| {
        decode(&String::from_utf8_lossy(&c.bytes(0)?)).or_else(Failure::fatal)
    }),
];

fn items(c: &mut Call<'_>, list: Handle) -> Result<Vec<Handle>, Failure> {
    match c.host.elements(list).map_err(Failure::Error)? {
        Some(elements) => Ok(elements.items),
        None => Err(c.misfit(list, Kind::LIST)),
    }
}

fn encode(c: &mut Call<'_>) -> Outcome {
    let list = c.concrete(0)?;
    let mut out = String::new();
    for record in items(c, list)? {
        for (i, field) in items(c, record)?.into_iter().enumerate() {
            if i > 0 {
                out.push(',');
            }
            let text = match c.host.scalar(field) {
                Some(Scalar::String(text)) => text,
                _ => write_json(&c.host.data(field, Purpose::Json)?, JsonStyle::default()),
            };
            push_field(&mut out, &text);
        }
        out.push('\n');
    }
    Ok(out.into())
}

fn push_field(out: &mut String, text: &str) {
    let quoted = text.contains(['"', ',', '\r', '\n'])
        || text == "\\."
        || text.starts_with(char::is_whitespace);
    if !quoted {
        out.push_str(text);
        return;
    }
    out.push('"');
    out.push_str(&text.replace('"', "\"\""));
    out.push('"');
}

/// Reads the format of RFC 4180. Empty lines are skipped.
fn decode(text: &str) -> Result<Data, String> {
    let text = text.replace("\r\n", "\n");
    let mut records = Vec::new();
    let mut width = None;

    for (start, record) in split_outside_quotes(&text, '\n').filter(|it| !it.1.is_empty()) {
        let mut fields = Vec::new();
        for (offset, field) in split_outside_quotes(record, ',') {
            fields.push(unquote(field).map_err(|problem| {
                let quote = start + offset + field.find('"').unwrap_or(0);
                let (line, column) = position_after(&text[..quote]);
                format!("line {line}, column {column}: {problem}")
            })?);
        }

        if *width.get_or_insert(fields.len()) != fields.len() {
            let (line, _) = position_after(&text[..start]);
            return Err(format!(
                "line {line} has another number of fields than the first"
            ));
        }
        records.push(Data::strings(fields));
    }
    Ok(Data::List(records))
}

/// Returns the pieces with their offsets. An escaped quote is written twice, so a separator is
/// inside a field exactly if an odd number of quotes come before it.
fn split_outside_quotes(text: &str, separator: char) -> impl Iterator<Item = (usize, &str)> {
    let mut is_quoted = false;
    let pieces = text.split(move |c| {
        is_quoted ^= c == '"';
        c == separator && !is_quoted
    });

    pieces.scan(0, |next, piece| {
        let start = *next;
        *next += piece.len() + 1;
        Some((start, piece))
    })
}

fn unquote(field: &str) -> Result<String, &'static str> {
    if !field.contains('"') {
        return Ok(field.to_owned());
    }

    let opened = field
        .strip_prefix('"')
        .ok_or("a field with a \" must be in quotes")?;
    match opened.strip_suffix('"') {
        Some(inner) if !inner.split("\"\"").any(|it| it.contains('"')) => {
            Ok(inner.replace("\"\"", "\""))
        }
        _ => Err("the quotes of this field are not balanced"),
    }
}

fn position_after(text: &str) -> (usize, usize) {
    let last_line = text.rsplit('\n').next().unwrap_or_default();
    (text.split('\n').count(), last_line.len() + 1)
}
