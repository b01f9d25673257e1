//! Builds the proposed new state, from which a provider starts its plan.
//!
//! The value copies the configuration, and each computed attribute that was left null inherits
//! its prior value. Nothing else changes, so the blocks, their keys and their order are always the
//! configured ones.
//!
//! Read next: `propose/sets.rs` finds the prior element for an element of a set.

mod sets;

use pravo_model::schema::{Attribute, AttributeKind, Block, Nesting, ObjectSchema};
use pravo_model::{Data, Entries};

/// Returns the configuration with the computed values of the prior object.
///
/// If the prior object is unknown, so is everything that is inherited from it. That gives the
/// planned value of a data source which can't be read yet.
pub fn proposed_new(block: &Block, prior: &Data, config: &Data) -> Data {
    let mut proposed = config.clone();
    inherit(block.object_schema(), prior, &mut proposed);
    proposed
}

/// Returns a member of an object. Each member of an unknown object is unknown.
pub(crate) fn inside<'a>(object: &'a Data, name: &str) -> &'a Data {
    object.get(name).unwrap_or_else(|| missing_part(object))
}

fn missing_part(whole: &Data) -> &'static Data {
    match whole.untyped() {
        Data::Unknown => &Data::Unknown,
        _ => &Data::Null,
    }
}

/// Fills the gaps of one configured object, and of the objects inside it.
fn inherit(object_schema: ObjectSchema<'_>, prior: &Data, object: &mut Data) {
    let Data::Map(entries) = object else {
        return;
    };

    for (name, nesting, inner) in object_schema.nested() {
        if let Some(value) = entries.get_mut(name) {
            inherit_each(nesting, inner, inside(prior, name), value);
        }
    }

    for attribute in object_schema.attributes {
        let value = entries.entry(&attribute.name);
        let old = inside(prior, &attribute.name);
        if is_left_to_provider(attribute, value) && !was_configured(attribute, old) {
            *value = old.clone();
        }
    }
}

/// Lets each object of a block or nested attribute inherit from its counterpart in `prior`.
fn inherit_each(nesting: Nesting, object_schema: ObjectSchema<'_>, prior: &Data, value: &mut Data) {
    let no_counterpart = missing_part(prior);

    match (nesting, value) {
        (_, value @ Data::Dynamic(..)) => {
            // An inherited value may change the type, which the encoder then works out anew.
            *value = value.untyped().clone();
            inherit_each(nesting, object_schema, prior, value);
        }
        (Nesting::Single | Nesting::Group, object) => inherit(object_schema, prior, object),
        (Nesting::Map, Data::Map(objects)) => {
            for (key, object) in objects.iter_mut() {
                inherit(object_schema, inside(prior, key), object);
            }
        }
        (Nesting::List, Data::List(objects)) => {
            let mut olds = prior.elements().iter();
            for object in objects {
                inherit(object_schema, olds.next().unwrap_or(no_counterpart), object);
            }
        }
        (Nesting::Set, Data::List(objects)) => {
            let olds = sets::counterparts(object_schema, prior.elements(), objects);
            for (object, old) in objects.iter_mut().zip(olds) {
                // Providers get an unknown element of a set as an object of unknown attributes.
                if *object == Data::Unknown && object_schema.blocks.is_empty() {
                    let names = object_schema.attributes.iter().map(|it| it.name.as_str());
                    *object = Data::Map(names.map(|it| (it, Data::Unknown)).collect());
                }
                inherit(object_schema, old.unwrap_or(no_counterpart), object);
            }
            objects.sort();
        }
        _ => {}
    }
}

fn is_left_to_provider(attribute: &Attribute, configured: &Data) -> bool {
    attribute.computed && configured.untyped().is_null()
}

/// Returns true if the prior value of a nested attribute can only have come from a configuration.
/// A null in its place then means that the user has removed it.
fn was_configured(attribute: &Attribute, prior: &Data) -> bool {
    attribute.optional && has_user_value(&attribute.kind, prior)
}

/// Returns true if an attribute that the provider can't compute is set anywhere inside `value`.
fn has_user_value(kind: &AttributeKind, value: &Data) -> bool {
    let AttributeKind::Nested(nesting, attributes) = kind else {
        return false;
    };

    let is_set_in = |object: &Data| {
        attributes.iter().any(|it| match object.get(&it.name) {
            Some(value) if it.computed => has_user_value(&it.kind, value),
            Some(value) => !value.untyped().is_null(),
            None => false,
        })
    };
    match (nesting, value) {
        (Nesting::Single | Nesting::Group, object) => is_set_in(object),
        (_, Data::Map(objects)) => objects.values().any(is_set_in),
        _ => value.elements().iter().any(is_set_in),
    }
}

/// Returns the configuration of a block in which nothing is written.
pub fn empty_value(block: &Block) -> Data {
    let mut entries = Entries::new();
    for attribute in &block.attributes {
        entries.insert(attribute.name.as_str(), Data::Null);
    }

    for nested in &block.blocks {
        *entries.entry(&nested.name) = match nested.nesting {
            Nesting::List | Nesting::Set => Data::List(Vec::new()),
            Nesting::Map => Data::Map(Entries::new()),
            Nesting::Group => empty_value(&nested.block),
            Nesting::Single => Data::Null,
        };
    }
    Data::Map(entries)
}

#[cfg(test)]
mod tests;
