//! Reads the JSON form of the language into the tree of the native one.

use super::{Argument, Block, Body, Expression};
use crate::codes;
use crate::error::{Error, Result};
use crate::source::Source;
use pravo_hcl::{Comments, Entry, Expr, Kind, MAX_EXPRESSIONS};
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::fmt;
use std::sync::Arc;

/// The name of a property that is a comment.
const COMMENT: &str = "//";

type Parser = fn(&str, usize) -> Result<Expr, pravo_hcl::Error>;

/// Parses a document into literals.
pub(super) fn parse(source: &Source) -> Result<Expression> {
    // A property is two expressions, its name and its value.
    if 2 * pravo_model::json::elements(source.text()) > MAX_EXPRESSIONS {
        let message = format!("a file may have at most {} elements", MAX_EXPRESSIONS / 2);
        return Err(Error::limit(message).at(source.span(&(0..0))));
    }

    // The first pass finds all errors, and refuses a depth that would overflow the stack.
    let parsed = serde_json::from_str::<serde_json::Value>(source.text())
        .and_then(|_| literal(source, serde_json::from_str(source.text())?));

    let expr = parsed.map_err(|error| {
        let line_start = source.line_starts().get(error.line().saturating_sub(1));
        let offset = line_start.map_or(0, |start| start + error.column().saturating_sub(1));
        Error::new(codes::SYNTAX, format!("this is not valid JSON: {error}"))
            .at(source.span(&(offset..offset)))
    })?;
    Ok(Expression {
        is_json: true,
        ..Expression::new(source, expr)
    })
}

/// Converts a value that is borrowed from the text of the source.
fn literal(source: &Source, raw: &RawValue) -> serde_json::Result<Expr> {
    let text = raw.get();
    let kind = match text.chars().next() {
        Some('n') => Kind::Null,
        Some('t' | 'f') => Kind::Bool(text == "true"),
        Some('"') => {
            Arc::unwrap_or_clone(Expr::string(&serde_json::from_str::<String>(text)?, 1).kind)
        }
        Some('[') => {
            let mut items = Vec::new();
            for item in serde_json::from_str::<Vec<&RawValue>>(text)? {
                items.push((literal(source, item)?, Comments::default()));
            }
            Kind::Tuple(items)
        }
        Some('{') => {
            let mut entries = Vec::new();
            for (key, value) in serde_json::from_str::<Properties<'_>>(text)?.0 {
                entries.push(Entry {
                    key: literal(source, key)?,
                    value: literal(source, value)?,
                    is_in_parentheses: true,
                    comments: Comments::default(),
                });
            }
            Kind::Object(entries)
        }
        _ => Kind::Number(text.to_owned()),
    };

    let start = text.as_ptr().addr() - source.text().as_ptr().addr();
    let mut expr = Expr::new(kind, 1);
    expr.range = start..start + text.len();
    Ok(expr)
}

/// Returns the properties of an object as arguments.
pub(super) fn body(object: &Expression) -> Result<Body> {
    let mut body = Body::default();
    for (key, value) in object.entries()? {
        let name = key.text()?;
        if name != COMMENT {
            body.arguments.push(Argument {
                name,
                value,
                span: key.span(),
            });
        }
    }
    Ok(body)
}

/// Returns the blocks in a property. Each label is one level of objects, and any level may be a
/// list.
pub(super) fn blocks(property: &Argument, labels: usize) -> Result<Vec<Block>> {
    let objects = match &*property.value.expr.kind {
        Kind::Null => Vec::new(),
        Kind::Tuple(_) => property.value.items()?,
        _ => vec![property.value.clone()],
    };

    let mut found = Vec::new();
    for object in &objects {
        let body = body(object)?;
        if labels == 0 {
            found.push(Block {
                name: property.name.clone(),
                labels: Vec::new(),
                body,
                span: property.span.clone(),
            });
            continue;
        }

        for inner in &body.arguments {
            for mut block in blocks(inner, labels - 1)? {
                let label = std::mem::replace(&mut block.name, property.name.clone());
                block.labels.insert(0, label);
                found.push(block);
            }
        }
    }
    Ok(found)
}

/// Replaces each string in nested lists and objects by the result of a parser.
pub(super) fn parse_strings(whole: &Expression, parser: Parser) -> Result<Expression> {
    let mut expr = Expr::clone(&whole.expr);
    replace_strings(&mut expr, &whole.source, parser)?;
    Ok(Expression::new(&whole.source, expr))
}

fn replace_strings(expr: &mut Expr, source: &Source, parser: Parser) -> Result<()> {
    if let Some(text) = expr.as_str() {
        let quotes = usize::from(expr.range.len() > text.len());
        let parsed = parser(text, expr.range.start + quotes);
        *expr = parsed.map_err(|error| {
            Error::new(codes::SYNTAX, error.message).at(source.span(&expr.range))
        })?;
        return Ok(());
    }

    let mut replace = |inner| replace_strings(inner, source, parser);
    match Arc::make_mut(&mut expr.kind) {
        Kind::Tuple(items) => items.iter_mut().try_for_each(|(item, _)| replace(item)),
        Kind::Object(entries) => entries
            .iter_mut()
            .flat_map(|it| [&mut it.key, &mut it.value])
            .try_for_each(&mut replace),
        _ => Ok(()),
    }
}

/// The properties of an object, in their order. A name may come twice, as a type of blocks does.
#[derive(Default)]
struct Properties<'a>(Vec<(&'a RawValue, &'a RawValue)>);

impl<'a> Deserialize<'a> for Properties<'a> {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self::default())
    }
}

impl<'a> Visitor<'a> for Properties<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<M: MapAccess<'a>>(mut self, mut map: M) -> Result<Self, M::Error> {
        while let Some(property) = map.next_entry()? {
            self.0.push(property);
        }
        Ok(self)
    }
}
