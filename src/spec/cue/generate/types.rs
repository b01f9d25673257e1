//! Types of attributes as CUE.

use super::names;
use pravo_model::{AttributeKind, Type};

/// Returns true for a scalar type, whose attribute may be null unless it is required.
pub(super) fn is_scalar(kind: &Type) -> bool {
    matches!(kind, Type::Bool | Type::Number | Type::String)
}

/// Returns true for a scalar and for a list, set or map of scalars. Only these may be written as
/// null: CUE drops an alternative with an incomplete part, and a deeper value may refer to an
/// absent collection, which stands for null.
pub(crate) fn is_flat(kind: &AttributeKind) -> bool {
    match kind {
        AttributeKind::Value(Type::List(inner) | Type::Set(inner) | Type::Map(inner)) => {
            is_scalar(inner)
        }
        AttributeKind::Value(kind) => is_scalar(kind),
        AttributeKind::Nested(..) => false,
    }
}

/// Formats a type. Only its elements allow null.
pub(super) fn value(kind: &Type) -> String {
    match kind {
        Type::Bool => "bool".into(),
        Type::Number => "number".into(),
        Type::String => "string".into(),
        Type::Dynamic => "_".into(),
        Type::List(inner) | Type::Set(inner) => format!("[...{}]", element(inner)),
        Type::Map(inner) => format!("{{[string]: {}}}", element(inner)),
        Type::Tuple(items) => {
            let items: Vec<String> = items.iter().map(element).collect();
            format!("[{}]", items.join(", "))
        }
        Type::Object(attributes, _) => {
            let fields: Vec<String> = attributes
                .iter()
                .map(|(name, kind)| format!("{}?: {}", names::label(name), element(kind)))
                .collect();
            format!("{{{}}}", fields.join(", "))
        }
    }
}

/// Formats the type of an element of a list, map, tuple or object, where a scalar may be null.
fn element(kind: &Type) -> String {
    let text = value(kind);
    if is_scalar(kind) {
        return text + " | null";
    }
    text
}
