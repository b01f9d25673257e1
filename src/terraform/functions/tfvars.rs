//! The functions of the built-in provider, which write and read Terraform's own syntax.

use crate::convert::require;
use crate::error::{Error, Result};
use crate::expression::constant;
use crate::source::Source;
use crate::syntax::{Body, is_identifier};
use crate::value::{Data, Entries, Value};
use pravo_model::Type;

/// Calls `provider::terraform::NAME`.
pub(crate) fn call(name: &str, arguments: &[Value]) -> Result<Value> {
    let (result, function): (Type, fn(&Value) -> Result<Value>) = match name {
        "encode_expr" => (Type::String, |value| Ok(expression(value, "").into())),
        "encode_tfvars" => (Type::String, encode),
        "decode_tfvars" => (Type::Dynamic, decode),
        _ => return Err(Error::invalid("the provider has no such function").fatal()),
    };

    match arguments {
        [only] if only.has_unknown() => Ok(Value::unknown(result)),
        [only] => function(only),
        _ => Err(Error::invalid("want one argument")),
    }
}

fn decode(text: &Value) -> Result<Value> {
    let text = require(text, &Type::String)?;
    let source = Source::new("<tfvars>", text.as_str().unwrap_or_default());

    let mut entries = Entries::new();
    for argument in Body::parse(&source)?.into_arguments()? {
        entries.insert(argument.name, constant(&argument.value)?);
    }
    Ok(Value::object(entries))
}

fn encode(object: &Value) -> Result<Value> {
    let entries = object
        .entries()
        .ok_or_else(|| object.instead_of("an object"))?;
    if !entries.keys().all(|name| is_identifier(name)) {
        return Err(Error::argument(0, "each key has to be a valid name"));
    }
    Ok(assignments(entries, "").into())
}

fn expression(value: &Value, indent: &str) -> String {
    match value.data() {
        Data::Null(_) | Data::Unknown(_) => "null".to_owned(),
        Data::Bool(flag) => flag.to_string(),
        Data::Number(number) => number.to_string(),
        Data::String(text) => quoted(text),
        Data::Sequence(sequence) => {
            let items = sequence
                .elements
                .iter()
                .map(|item| expression(item, indent));
            let joined = Vec::from_iter(items).join(", ");

            // OpenTofu indents a line that closes one object and opens the next.
            let between = |extra| format!("\n{indent}{extra}}}, {{\n");
            format!("[{}]", joined.replace(&between(""), &between("  ")))
        }
        Data::Mapping(mapping) if mapping.elements.is_empty() => "{}".to_owned(),
        Data::Mapping(mapping) => format!(
            "{{\n{}{indent}}}",
            assignments(&mapping.elements, &format!("{indent}  "))
        ),
    }
}

/// Returns a line for each entry. Neighbours whose values take one line have their `=` aligned.
fn assignments(entries: &Entries, indent: &str) -> String {
    let lines = Vec::from_iter(entries.iter().map(|(name, value)| {
        let name = if is_identifier(name) {
            name.clone()
        } else {
            quoted(name)
        };
        (name, expression(value, indent))
    }));

    let mut text = String::new();
    for run in lines.chunk_by(|one, next| !one.1.contains('\n') && !next.1.contains('\n')) {
        let width = run
            .iter()
            .map(|(name, _)| name.chars().count())
            .max()
            .unwrap_or(0);
        for (name, value) in run {
            let padding = " ".repeat(width - name.chars().count());
            text.push_str(&format!("{indent}{name}{padding} = {value}\n"));
        }
    }
    text
}

fn quoted(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        match character {
            '\n' | '\r' | '\t' | '"' | '\\' => escaped.extend(character.escape_default()),
            _ if character.is_control() => {
                escaped.push_str(&format!("\\u{:04x}", character as u32))
            }
            _ => escaped.push(character),
        }
    }
    format!("\"{}\"", escaped.replace("${", "$${").replace("%{", "%%{"))
}
