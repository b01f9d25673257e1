//! Decides if two records or provider results refer to the same object.
//!
//! An `id` alone is not enough: that of a file may be the hash of its content, and that of a
//! password is the word `none`.

use super::differing;
use pravo_model::{Attributes, Block, Data, Record, json};
use serde_json::Value;

/// The attributes that say where an object is. Its `id` may be used again elsewhere.
const PLACES: [&str; 2] = ["arn", "region"];

/// Returns a key that is equal for two records of one type if they hold the same object.
pub fn key(record: &Record) -> String {
    let id = record.attributes.id().filter(|id| is_distinctive(id));
    let identity = record.extras.identity.as_ref();
    id.unwrap_or_else(|| identity.unwrap_or(&record.attributes).value().to_string())
}

/// Returns true if the providers of two records have the same name, in any namespace.
pub fn has_same_provider_name(one: &Record, other: &Record) -> bool {
    one.origin.provider.rsplit('/').next() == other.origin.provider.rsplit('/').next()
}

fn is_distinctive(id: &str) -> bool {
    !matches!(id, "" | "-" | "none")
}

/// Returns true if one of two records with the same [`key`] was imported or moved, and both hold
/// the same object. Two objects that pravo created are never taken for one.
pub fn is_held_twice(block: &Block, one: &Record, other: &Record) -> bool {
    if is_copy(one, other) {
        return true;
    }
    let are_from_one_file = one.is_from_tfstate() && other.is_from_tfstate();
    if one.gone || other.gone || are_from_one_file || !(is_imported(one) || is_imported(other)) {
        return false;
    }

    // An id, and even an identity, may be used again in another account, region or cluster.
    if has_other_global_id(&one.attributes.value(), &other.attributes.value()) {
        return false;
    }
    if let (Some(one), Some(other)) = (&one.extras.identity, &other.extras.identity) {
        return one == other;
    }

    let is_same_place = one.extras.provider_config.digest == other.extras.provider_config.digest;
    let (one, other) = (one.attributes.value(), other.attributes.value());
    let agree = |name: &str| one[name] == other[name] || is_unset(&one[name], &other[name]);
    let mut telling = block.attributes.iter();
    telling.all(|attribute| agree(&attribute.name) || is_same_place && !attribute.required)
}

/// Returns true if nothing tells two records with the same [`key`] apart but their addresses. A
/// backup that is copied over a state leaves such a pair, if a resource has been renamed since.
pub fn is_duplicate(one: &Record, other: &Record) -> bool {
    // Two results of these providers can be equal by chance.
    let name = one.origin.provider.rsplit('/').next();
    let has_real_id = !matches!(name, Some("random" | "time"))
        && one.attributes.id().is_some_and(|id| is_distinctive(&id));

    has_real_id
        && !(one.gone || other.gone)
        && one.origin.provider_key == other.origin.provider_key
        && one.attributes == other.attributes
}

/// Returns true if two objects differ in a value that names one object in the whole world.
fn has_other_global_id(one: &Value, other: &Value) -> bool {
    ["/arn", "/metadata/0/uid"].iter().any(|path| {
        let [one, other] = [one, other].map(|it| it.pointer(path).and_then(Value::as_str));
        one.zip(other)
            .is_some_and(|(one, other)| one != other && !one.is_empty() && !other.is_empty())
    })
}

fn is_unset(one: &Value, other: &Value) -> bool {
    one.is_null() || other.is_null()
}

/// Returns true if pravo did not create the object of a record.
pub fn is_imported(record: &Record) -> bool {
    record.extras.is_imported || record.extras.imported.is_some()
}

/// Returns true if two records are the halves of a move that is running, or that was killed.
pub fn is_copy(one: &Record, other: &Record) -> bool {
    let comes_from = |new: &Record, old: &Record| new.extras.moved_from.contains(&old.addr);
    (comes_from(one, other) || comes_from(other, one))
        && one.generation == other.generation
        && one.attributes == other.attributes
}

/// A deposed object, and its replacement.
#[derive(Clone, Copy, Debug)]
pub struct DeposedPair<'a> {
    /// The old object, as it was recorded.
    pub old: &'a Data,
    /// The current result of reading the old object.
    pub found: &'a Data,
    /// The new object.
    pub new: &'a Data,
    /// The identities of what was found and of the new object, if the provider gives both.
    pub identities: Option<(&'a Attributes, &'a Attributes)>,
    /// True if both belong to one provider instance.
    pub is_same_instance: bool,
}

impl DeposedPair<'_> {
    /// Returns true if the read of the old object found the new one. A read need not report every
    /// attribute, so only those that the type requires can tell two objects with one `id` apart,
    /// and those that say where an object is.
    pub fn is_one_object(&self, block: &Block) -> bool {
        if let Some((found, new)) = self.identities
            && self.is_same_instance
        {
            return found == new && self.may_be_one_object();
        }
        let tells = |name: &&String| {
            !self.is_same_instance
                || PLACES.contains(&name.as_str())
                || block.attribute(name).is_some_and(|a| a.required)
        };
        let changed = differing(self.old, self.new);
        let has_turned = |name: &String| self.found.get(name) == self.new.get(name);
        match id(self.found).filter(|found| Some(*found) == id(self.new)) {
            Some(id) if is_distinctive(id) => changed.iter().filter(tells).all(has_turned),
            Some(_) => changed.iter().all(has_turned),
            None => false,
        }
    }

    /// Returns true if nothing shows for certain that they are two objects.
    pub fn may_be_one_object(&self) -> bool {
        id(self.found) == id(self.new)
    }
}

/// Returns true if two reads of one type may have found the same object: they agree in the `id` and
/// in what the type requires. Without a distinctive `id`, they have to agree in everything.
pub fn may_be_one_object(block: &Block, one: &Data, other: &Data) -> bool {
    let agree = |name: &str| match (one.get(name), other.get(name)) {
        (Some(one), Some(other)) => one == other || one.is_null() || other.is_null(),
        _ => true,
    };

    let has_id = distinctive_id(one).is_some();
    let mut telling = block.attributes.iter().filter(|it| it.required || !has_id);
    id(one) == id(other) && telling.all(|it| agree(&it.name))
}

/// Returns the `id` of an object, unless many objects may have it.
pub fn distinctive_id(object: &Data) -> Option<&str> {
    id(object).filter(|id| is_distinctive(id))
}

fn id(object: &Data) -> Option<&str> {
    object.get("id")?.as_str()
}

/// Returns true if the configuration gives the new object its name, so that it may be the same as
/// an old object with that configuration. That holds if the type requires a string, or the old `id`
/// contains a configured one.
pub fn is_named(block: &Block, old: &Data, new: &Data) -> bool {
    let mut required = block.attributes.iter().filter(|a| a.required);
    let id = id(old).unwrap_or_default();
    required.any(|a| new.get(&a.name).and_then(Data::as_str).is_some()) || has_part_of(new, id)
}

/// Returns the required attributes of an object, if all are known and one is a string.
fn required_values(block: &Block, object: &Data) -> Option<String> {
    let required = block.attributes.iter().filter(|a| a.required);
    let values = required.map(|a| object.get(&a.name));
    values.clone().find_map(|value| value?.as_str())?;
    let plain: Option<Vec<Value>> = values.map(|value| json::to_plain(value?).ok()).collect();
    Some(Value::from(plain?).to_string())
}

/// Returns the names that another record of the same type has too if it holds the same object: the
/// required attributes, and the `id` if that is made of a value which can be configured. Two
/// objects may share them too, so they only decide what is refreshed.
pub fn names(block: &Block, object: &Data) -> Vec<String> {
    let is_chosen = |id: &&str| {
        let settable = block
            .attributes
            .iter()
            .filter(|a| a.name != "id" && !a.is_only_computed());
        let mut values = settable.filter_map(|attribute| object.get(&attribute.name));
        values.any(|value| has_part_of(value, id))
    };
    let id = id(object).filter(is_chosen).map(str::to_owned);
    required_values(block, object)
        .into_iter()
        .chain(id)
        .collect()
}

fn has_part_of(value: &Data, id: &str) -> bool {
    match value {
        Data::String(text) => {
            !text.is_empty() && (id.ends_with(text) || id.split(['/', ':', ',']).any(|p| p == text))
        }
        Data::Dynamic(_, inner) => has_part_of(inner, id),
        Data::List(items) => items.iter().any(|item| has_part_of(item, id)),
        Data::Map(entries) => entries.iter().any(|(_, entry)| has_part_of(entry, id)),
        Data::Null | Data::Unknown | Data::Bool(_) | Data::Number(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::{DeposedPair, has_other_global_id};
    use pravo_model::Block;
    use pravo_model::json::from_plain;
    use serde_json::json;

    #[test]
    fn an_old_object_that_is_found_in_its_own_region_is_not_the_new_one() {
        let in_region = |it| from_plain(&json!({"id": "deploy", "region": it})).unwrap();
        let (old, new) = (in_region("us"), in_region("eu"));
        let is_one_if_found = |found| {
            let pair = DeposedPair {
                old: &old,
                found,
                new: &new,
                identities: None,
                is_same_instance: true,
            };
            pair.is_one_object(&Block::default())
        };

        assert!(!is_one_if_found(&old));
        assert!(is_one_if_found(&new));
    }

    #[test]
    fn only_two_different_global_ids_tell_objects_apart() {
        let uid = |it| json!({"metadata": [{"name": "app", "uid": it}]});
        assert!(has_other_global_id(&uid("1"), &uid("2")));
        assert!(has_other_global_id(
            &json!({"arn": "a"}),
            &json!({"arn": "b"})
        ));

        for other in [uid("1"), uid(""), json!({"arn": "a"})] {
            assert!(!has_other_global_id(&uid("1"), &other));
        }
    }
}
