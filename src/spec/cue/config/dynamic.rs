//! The type of a value whose attribute takes any type.

use crate::cue::body::Body;
use pravo_model::Type;

/// Infers the type of a body: structs are objects, lists are tuples, and null or open values are
/// dynamic. The error names a type that no provider accepts.
pub(super) fn infer(body: &Body) -> Result<Type, &'static str> {
    Ok(match body {
        Body::Bool(_) => Type::Bool,
        Body::Number(_) => Type::Number,
        Body::String(_) => Type::String,
        Body::Null | Body::Open(_) => Type::Dynamic,
        Body::List(items) => {
            let items: Result<_, &'static str> = items.iter().map(|i| infer(&i.body)).collect();
            Type::Tuple(items?)
        }
        Body::Struct(entries) => {
            let fields = entries
                .iter()
                .filter_map(|e| Some((&e.label, e.body.as_ref()?)));
            let fields: Result<_, &'static str> = fields
                .map(|(label, body)| infer(body).map(|kind| (label.clone(), kind)))
                .collect();
            Type::Object(fields?, Vec::new())
        }
        Body::Foreign(kind) | Body::Unfit { found: kind, .. } => return Err(kind),
    })
}
