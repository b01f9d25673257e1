//! Puts the elements of sets into OpenTofu's order, since scripts and policies index them.

use pravo_model::{Data, Type, set_order};
use serde_json::Value;

/// Reorders the sets in JSON that has the shape of `data`: its values, or their marks.
pub(super) fn reorder(json: &mut Value, data: &Data, kind: &Type) {
    match (json, data) {
        (json, Data::Dynamic(own, inner)) => reorder(json, inner, own),
        (Value::Object(fields), Data::Map(entries)) => {
            for (name, field) in fields {
                if let Some((part, kind)) = entries.get(name).zip(type_of_field(kind, name)) {
                    reorder(field, part, kind);
                }
            }
        }
        (Value::Array(elements), Data::List(items)) if elements.len() == items.len() => {
            for (index, (element, item)) in elements.iter_mut().zip(items).enumerate() {
                reorder(element, item, type_of_item(kind, index));
            }
            if let Type::Set(inner) = kind {
                let order = set_order::indexes_of(items, inner).into_iter();
                *elements = order.map(|index| elements[index].take()).collect();
            }
        }
        _ => {}
    }
}

fn type_of_field<'a>(kind: &'a Type, name: &str) -> Option<&'a Type> {
    match kind {
        Type::Object(attributes, _) => attributes.get(name),
        Type::Map(inner) => Some(inner),
        _ => None,
    }
}

fn type_of_item(kind: &Type, index: usize) -> &Type {
    match kind {
        Type::List(inner) | Type::Set(inner) => inner,
        Type::Tuple(items) => items.get(index).unwrap_or(&Type::Dynamic),
        _ => &Type::Dynamic,
    }
}
