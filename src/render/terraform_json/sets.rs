//! Puts the elements of sets into OpenTofu's order, since scripts and policies index them.

use pravo_model::{Data, Type};
use serde_json::Value;
use std::cmp::Ordering;

/// Reorders the sets in JSON that has the shape of `data`: its values, or their marks.
pub(super) fn reorder(json: &mut Value, data: &Data, kind: &Type) {
    match (json, data) {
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
                let order = order(items, inner).into_iter();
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

/// Returns the indexes of the elements of a set, in its order.
fn order(items: &[Data], kind: &Type) -> Vec<usize> {
    let texts = Vec::from_iter(items.iter().map(|item| sort_text(item, kind)));
    let rank = |item: &Data| (item.is_null(), *item == Data::Unknown);

    let mut indexes = Vec::from_iter(0..items.len());
    indexes.sort_by(|&one, &other| {
        let by_value = || match (&items[one], &items[other]) {
            (Data::String(one), Data::String(other)) => one.cmp(other),
            (Data::Number(one), Data::Number(other)) => one.as_f64().total_cmp(&other.as_f64()),
            _ => texts[one].cmp(&texts[other]),
        };
        Ordering::then_with(rank(&items[one]).cmp(&rank(&items[other])), by_value)
    });
    indexes
}

/// Returns the text by which OpenTofu sorts an element that is neither a string nor a number.
fn sort_text(data: &Data, kind: &Type) -> String {
    let is_uniform = matches!(kind, Type::List(_) | Type::Set(_) | Type::Map(_));
    match data {
        Data::Null => "~".to_owned(),
        Data::Bool(flag) => if *flag { "T" } else { "F" }.to_owned(),
        Data::Number(number) => number.to_string(),
        Data::String(text) => format!("{text:?}"),
        Data::List(items) => {
            let indexes = match kind {
                Type::Set(inner) => order(items, inner),
                _ => Vec::from_iter(0..items.len()),
            };
            let text_at = |at: usize| sort_text(&items[at], type_of_item(kind, at)) + ";";
            let inner = String::from_iter(indexes.into_iter().map(text_at));
            if is_uniform {
                format!("[{inner}]")
            } else {
                format!("<{inner}>")
            }
        }
        Data::Map(entries) => {
            let mut inner = String::new();
            for (name, part) in entries.iter() {
                if is_uniform {
                    inner += &format!("{name:?}:");
                }
                inner += &sort_text(part, type_of_field(kind, name).unwrap_or(&Type::Dynamic));
                inner += ";";
            }
            if is_uniform {
                format!("{{{inner}}}")
            } else {
                format!("<{inner}>")
            }
        }
        _ => "?".to_owned(),
    }
}
