//! Evaluates single expressions in a folder, and prints their values as OpenTofu's console does.

use crate::evaluation::Evaluation;
use crate::source::Source;
use crate::syntax::Expression;
use crate::types;
use crate::value::{Data, Value};
use pravo_cue::builtin::quote_go;
use pravo_hcl::Kind;
use pravo_model::{Diagnostic, Type};

impl Evaluation {
    /// Returns the value of an expression as text, without secrets. `type(x)` gives the type of
    /// `x`.
    ///
    /// # Errors
    /// Fails if the expression is wrong, or a local that it reads.
    pub fn answer(&self, text: &str) -> Result<String, Vec<Diagnostic>> {
        let expression = Expression::parse(&Source::new("<input>", text))?;

        if let Kind::Call {
            name,
            arguments,
            expands: false,
        } = &*expression.expr.kind
            && let ("type", [only]) = (name.as_str(), &arguments[..])
        {
            return Ok(type_text(
                &self.evaluate(&expression.part(only))?.kind(),
                "",
            ));
        }
        Ok(value_text(&self.evaluate(&expression)?, ""))
    }
}

/// Formats data of a type as the console does. Returns `None` if it has a number that the language
/// can't hold.
pub fn data_text(data: &pravo_model::Data, kind: &Type) -> Option<String> {
    Some(value_text(&crate::data::from_data(data, kind).ok()?, ""))
}

/// Formats a value that begins on a line with this indentation.
fn value_text(value: &Value, indent: &str) -> String {
    let inner = format!("{indent}  ");
    let text = match value.data() {
        Data::Unknown(_) => return "(known after apply)".to_owned(),
        _ if value.marks().sensitive || value.marks().suspected => {
            return "(sensitive value)".to_owned();
        }
        _ if value.marks().ephemeral => return "(ephemeral value)".to_owned(),
        Data::Null(kind) => return null_text(kind),
        Data::Bool(flag) => flag.to_string(),
        Data::Number(number) => number.to_string(),
        Data::String(text) if text.contains('\n') => heredoc(text, indent),
        Data::String(text) => quote_go(text),
        Data::Sequence(sequence) => {
            let lines = sequence
                .elements
                .iter()
                .map(|item| format!("{inner}{},", value_text(item, &inner)));
            format!("[{}]", block(lines, indent))
        }
        Data::Mapping(mapping) => {
            let lines = mapping.elements.iter().map(|(key, item)| {
                format!(
                    "{inner}{} = {}",
                    value_text(&key.as_str().into(), &inner),
                    value_text(item, &inner)
                )
            });
            format!("{{{}}}", block(lines, indent))
        }
    };

    match value.declared() {
        Some(kind) => format!("to{}({text})", keyword(kind)),
        None => text,
    }
}

/// Returns the text between two brackets.
fn block(lines: impl Iterator<Item = String>, indent: &str) -> String {
    let text = String::from_iter(lines.map(|line| line + "\n"));
    if text.is_empty() {
        text
    } else {
        format!("\n{text}{indent}")
    }
}

fn heredoc(text: &str, indent: &str) -> String {
    let mut marker = "EOT".to_owned();
    while text.lines().any(|line| line.trim() == marker) {
        marker.push('_');
    }

    let dash = if indent.is_empty() { "" } else { "-" };
    let lines = text.split('\n').map(|line| format!("{indent}{line}"));
    format!("<<{dash}{marker}{}{marker}", block(lines, indent))
}

fn null_text(kind: &Type) -> String {
    let name = keyword(kind);
    match kind {
        Type::Dynamic => "null".to_owned(),
        Type::Bool | Type::Number | Type::String => format!("to{name}(null)"),
        Type::Object(..) | Type::Tuple(_) => format!("null /* {name} */"),
        Type::List(element) | Type::Set(element) | Type::Map(element) => {
            let levels = std::iter::successors(Some(&**element), |it| types::element(it));
            format!(
                "to{name}(null) /* of {} */",
                Vec::from_iter(levels.map(keyword)).join(" of ")
            )
        }
    }
}

fn type_text(kind: &Type, indent: &str) -> String {
    let name = keyword(kind);
    let inner = format!("{indent}    ");
    let line = |label: &str, kind: &Type| format!("{inner}{label}{},", type_text(kind, &inner));

    match kind {
        Type::Object(attributes, _) => {
            let lines = attributes
                .iter()
                .map(|(name, kind)| line(&format!("{name}: "), kind));
            format!("object({{{}}})", block(lines, indent))
        }
        Type::Tuple(items) => format!(
            "tuple([{}])",
            block(items.iter().map(|it| line("", it)), indent)
        ),
        _ => match types::element(kind) {
            Some(element @ (Type::Object(..) | Type::Tuple(_))) => {
                format!("{name}(\n{}\n{indent})", line("", element))
            }
            Some(element) => format!("{name}({})", type_text(element, indent)),
            None => name.to_owned(),
        },
    }
}

fn keyword(kind: &Type) -> &'static str {
    match kind {
        Type::Bool => "bool",
        Type::Number => "number",
        Type::String => "string",
        Type::Dynamic => "dynamic",
        Type::List(_) => "list",
        Type::Set(_) => "set",
        Type::Map(_) => "map",
        Type::Object(..) => "object",
        Type::Tuple(_) => "tuple",
    }
}
