//! Decides if two records or provider results refer to the same object.
//!
//! An `id` alone is not enough: that of a file may be the hash of its content, and that of a
//! password is the word `none`.
//!
//! [`compare`] is the only judge of two records. Where it can't tell, it says so, because a wrong
//! "same" leaves an object running that nobody manages, and a wrong "different" destroys one.

use super::differing;
use pravo_model::{Attributes, Block, Data, Record, json};
use serde_json::Value;

/// The attributes that say where an object is. Its `id` may be used again elsewhere.
const PLACES: [&str; 2] = ["arn", "region"];

/// Returns a key that is equal for two records of one type if they hold the same object.
pub fn key(record: &Record) -> String {
    let id = record.attributes.id().filter(|id| is_distinctive(id));
    id.unwrap_or_else(|| match identity(record) {
        Some(identity) => identity.to_string(),
        None => record.attributes.value().to_string(),
    })
}

/// Returns true if the providers of two records have the same name, in any namespace.
pub fn has_same_provider_name(one: &Record, other: &Record) -> bool {
    one.origin.provider.rsplit('/').next() == other.origin.provider.rsplit('/').next()
}

fn is_distinctive(id: &str) -> bool {
    !matches!(id, "" | "-" | "none")
}

/// Says if two records hold one object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sameness {
    /// They do, so removing one record must leave the object.
    Same,
    /// They hold two objects.
    Different,
    /// Only a person can tell.
    Unknown,
}

/// A record whose object may be destroyed.
#[derive(Clone, Copy, Debug)]
pub struct Candidate<'a> {
    /// The record.
    pub record: &'a Record,
    /// The schema of its type, if its provider still has that.
    pub block: Option<&'a Block>,
    /// True if the specification still declares it.
    pub is_declared: bool,
}

/// Compares a record with another one of its state that has the same [`key`].
pub fn compare(candidate: Candidate<'_>, other: &Record) -> Sameness {
    let record = candidate.record;
    let is_same_type = record.origin.type_name == other.origin.type_name;
    if !has_same_provider_name(record, other) {
        return Sameness::Different;
    }
    if is_copy(record, other) {
        return Sameness::Same;
    }
    if record.gone || other.gone {
        return Sameness::Different;
    }

    // Many types use the name of a bucket as their `id`, so another type is suspect only while it
    // is being imported.
    if !is_same_type {
        return if is_new_import(other) {
            by_global_names(record, other).unwrap_or(Sameness::Unknown)
        } else {
            Sameness::Different
        };
    }

    if !candidate.is_declared && is_duplicate(record, other) {
        return Sameness::Same;
    }
    let Some(block) = candidate.block.filter(|_| may_share_object(record, other)) else {
        return Sameness::Different;
    };
    if let Some(sameness) = by_global_names(record, other) {
        return sameness;
    }

    let place = compare_places(record, other);
    if !have_same_values(block, record, other, place == Sameness::Same) {
        return Sameness::Different;
    }

    // Whoever renames an object by an import may give it to a provider that differs only in a tag.
    match place {
        Sameness::Different if is_new_import(record) || is_new_import(other) => Sameness::Unknown,
        place => place,
    }
}

/// Returns true if a record of another state, with the same type and [`key`], may hold the object
/// of a record. The providers of two roots differ in many ways, also if they use one account.
pub fn may_be_held_elsewhere(block: &Block, record: &Record, other: &Record) -> bool {
    if record.gone || other.gone || !may_share_object(record, other) {
        return false;
    }
    let is_same_place = record.extras.provider_config.digest == other.extras.provider_config.digest;
    match by_global_names(record, other) {
        Some(sameness) => sameness == Sameness::Same,
        None => have_same_values(block, record, other, is_same_place),
    }
}

/// Returns true if an import may have given an object a second record. Two objects that pravo has
/// created are never taken for one, and neither are two of one state file.
fn may_share_object(one: &Record, other: &Record) -> bool {
    let are_from_one_file = one.is_from_tfstate() && other.is_from_tfstate();
    !are_from_one_file && (is_imported(one) || is_imported(other))
}

/// Compares what names one object in the whole world, if both records have such a name.
fn by_global_names(one: &Record, other: &Record) -> Option<Sameness> {
    // An identity may be used again in another account or cluster, so it comes second.
    let are_equal = have_same_global_id(&one.attributes.value(), &other.attributes.value())
        .or_else(|| have_same_identity(&identity(one)?, &identity(other)?))?;
    Some(if are_equal {
        Sameness::Same
    } else {
        Sameness::Different
    })
}

fn have_same_global_id(one: &Value, other: &Value) -> Option<bool> {
    ["/arn", "/metadata/0/uid"].iter().find_map(|path| {
        let [one, other] = [one, other].map(|it| it.pointer(path)?.as_str());
        let (one, other) = one.zip(other)?;
        (!one.is_empty() && !other.is_empty()).then(|| one == other)
    })
}

/// The identities of two types can be compared only if they have the same attributes.
fn have_same_identity(one: &Value, other: &Value) -> Option<bool> {
    let (one, other) = one.as_object().zip(other.as_object())?;
    let have_same_form = one.len() == other.len() && one.keys().all(|it| other.contains_key(it));
    have_same_form.then(|| one == other)
}

/// Returns the identity of a record. One whose attributes are all null names nothing.
fn identity(record: &Record) -> Option<Value> {
    let identity = record.extras.identity.as_ref()?.value();
    let has_value = identity.as_object()?.values().any(|it| !it.is_null());
    has_value.then_some(identity)
}

/// Says if the providers of two records point to one account or server.
fn compare_places(one: &Record, other: &Record) -> Sameness {
    if one.origin.provider_key == other.origin.provider_key {
        return Sameness::Same;
    }

    let (one, other) = (&one.extras.provider_config, &other.extras.provider_config);
    if one.digest != other.digest || one.has_other_origins(other) {
        return Sameness::Different;
    }

    // A secret that is written in place leaves no trace in a record, and may select the account.
    let mut secrets = one.secrets.iter().chain(&other.secrets);
    if secrets.any(|it| it.is_computed) {
        Sameness::Unknown
    } else {
        Sameness::Same
    }
}

/// Returns true if no attribute tells two objects apart. In one place only the required ones can,
/// since one record may be older than the other.
fn have_same_values(block: &Block, one: &Record, other: &Record, is_same_place: bool) -> bool {
    let (one, other) = (one.attributes.value(), other.attributes.value());
    let agree = |name: &str| one[name] == other[name] || is_unset(&one[name], &other[name]);
    let mut telling = block.attributes.iter();
    telling.all(|attribute| agree(&attribute.name) || is_same_place && !attribute.required)
}

/// Returns true if nothing tells two records with the same [`key`] apart but their addresses. A
/// backup that is copied over a state leaves such a pair, if a resource has been renamed since.
fn is_duplicate(one: &Record, other: &Record) -> bool {
    // Two results of these providers can be equal by chance.
    let name = one.origin.provider.rsplit('/').next();
    let has_real_id = !matches!(name, Some("random" | "time"))
        && one.attributes.id().is_some_and(|id| is_distinctive(&id));

    has_real_id
        && one.origin.provider_key == other.origin.provider_key
        && one.attributes == other.attributes
}

fn is_unset(one: &Value, other: &Value) -> bool {
    one.is_null() || other.is_null()
}

/// Returns true if pravo did not create the object of a record.
pub fn is_imported(record: &Record) -> bool {
    record.extras.is_imported || record.extras.imported.is_some()
}

/// Returns true if its object was imported by itself, and no apply has written the record since.
pub fn is_new_import(record: &Record) -> bool {
    record.extras.imported.is_some() && !record.is_from_tfstate()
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
    /// Says if the old object is the new one.
    pub fn compare(&self, block: &Block) -> Sameness {
        if self.is_one_object(block) {
            Sameness::Same
        } else if self.may_be_one_object() {
            Sameness::Unknown
        } else {
            Sameness::Different
        }
    }

    /// Returns true if the read of the old object found the new one. A read need not report every
    /// attribute, so only those that the type requires can tell two objects with one `id` apart,
    /// and those that say where an object is.
    fn is_one_object(&self, block: &Block) -> bool {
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
    fn may_be_one_object(&self) -> bool {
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
mod tests;
