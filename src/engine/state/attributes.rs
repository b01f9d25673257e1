//! Decides which recorded attributes may be shown.

use crate::schemas::Schemas;
use pravo_model::{Attribute, AttributeKind, AttributePath, Block, PathStep, Record, Type, json};
use std::collections::BTreeSet;

/// Returns the attributes of a record, with dynamic values as plain values instead of the stored
/// `{type, value}`. An attribute stays as stored if no schema is at hand that fits it.
pub(super) fn plain_attributes(record: &Record, schemas: &mut Schemas) -> serde_json::Value {
    let mut attributes = record.attributes.value();
    let schema = schemas.of(
        &record.origin.provider,
        record.mode,
        &record.origin.type_name,
    );
    let Some(Type::Object(types, _)) = schema.map(|schema| schema.block.implied_type()) else {
        return attributes;
    };
    for (name, kind) in types.iter().filter(|(_, kind)| kind.has_dynamic()) {
        if let Some(value) = attributes.get_mut(name)
            && let Ok(plain) = json::from_json(value, kind).and_then(|data| json::to_plain(&data))
        {
            *value = plain;
        }
    }
    attributes
}

/// Decides which attributes of a record may be shown.
pub(super) struct AttributeVisibility<'a> {
    /// The schema of its type, as it was generated; without one nothing is known to be public.
    schema: Option<&'a Block>,
    /// The attributes that the record marks as sensitive, in whole or in part.
    hidden: BTreeSet<String>,
}

impl<'a> AttributeVisibility<'a> {
    pub(super) fn of(record: &Record, schemas: &'a mut Schemas) -> Self {
        let schema = schemas.of(
            &record.origin.provider,
            record.mode,
            &record.origin.type_name,
        );
        let paths = record
            .extras
            .sensitive
            .iter()
            .filter_map(|text| AttributePath::parse(text));
        let names = paths.filter_map(|path| match path.0.into_iter().next() {
            Some(PathStep::Attribute(name)) => Some(name),
            _ => None,
        });
        Self {
            schema: schema.map(|schema| &schema.block),
            hidden: names.collect(),
        }
    }

    /// Returns true if an attribute contains nothing sensitive.
    pub(super) fn holds(&self, name: &str) -> bool {
        let by_schema = |block: &Block| {
            !(block.attribute(name).is_some_and(is_sensitive)
                || block
                    .nested(name)
                    .is_some_and(|nested| has_sensitive(&nested.block)))
        };
        !self.hidden.contains(name) && self.schema.is_some_and(by_schema)
    }
}

fn is_sensitive(attribute: &Attribute) -> bool {
    match &attribute.kind {
        _ if attribute.sensitive => true,
        AttributeKind::Nested(_, attributes) => attributes.iter().any(is_sensitive),
        AttributeKind::Value(_) => false,
    }
}

fn has_sensitive(block: &Block) -> bool {
    block.attributes.iter().any(is_sensitive)
        || block
            .blocks
            .iter()
            .any(|nested| has_sensitive(&nested.block))
}
