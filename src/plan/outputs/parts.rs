//! Splits outputs by their keys, so that several branches can each change a part of one.
//!
//! Only maps and objects are split. The elements of a list have no identity that two texts share.

use super::OutputValue;
use pravo_model::{Data, Type, hash};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The number of hexadecimal digits by which the ID of a part names a key.
const DIGITS: usize = 16;

/// The value that some keys lead to in an output. Without keys it is the whole output.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OutputPart {
    /// The name of the output.
    pub name: String,
    /// The keys, the outermost first.
    pub keys: Vec<String>,
}

/// A part of an output that an apply sets or removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenPart {
    /// The keys that lead to it.
    pub keys: Vec<String>,
    /// False if it only follows a change of the resources that it reads.
    pub is_edit: bool,
}

impl OutputPart {
    /// Creates the part of an output that some keys lead to.
    pub fn new(name: &str, keys: &[String]) -> Self {
        Self {
            name: name.to_owned(),
            keys: keys.to_vec(),
        }
    }

    /// Returns its name in the log: that of the output, and a `/` and a digest for each key. The
    /// keys themselves may be secret.
    pub fn id(&self) -> String {
        let step = |key: &String| format!("/{}", &hash::sha256_hex(key.as_bytes())[..DIGITS]);
        self.name.clone() + &String::from_iter(self.keys.iter().map(step))
    }

    /// Returns the part that has only the first `count` of its keys.
    #[must_use]
    pub fn around(&self, count: usize) -> Self {
        Self::new(&self.name, &self.keys[..count])
    }

    /// Returns true if it is another part, or lies in that.
    pub fn is_in(&self, other: &Self) -> bool {
        self.name == other.name && self.keys.starts_with(&other.keys)
    }
}

/// Returns what some keys lead to in a value.
pub fn value_at<'a>(value: Option<&'a Data>, keys: &[String]) -> Option<&'a Data> {
    keys.iter().try_fold(value?, |value, key| value.get(key))
}

/// Returns true if it is known what some keys lead to in a value, or that they lead to nothing.
pub fn is_known_at(value: &Data, keys: &[String]) -> bool {
    match keys {
        [] => value.is_wholly_known(),
        [key, rest @ ..] => value
            .get(key)
            .map_or(*value != Data::Unknown, |it| is_known_at(it, rest)),
    }
}

/// Returns the keys of each part in which some versions of an output differ, or may differ.
pub fn differing(versions: &[Option<&OutputValue>]) -> Vec<Vec<String>> {
    let marks = BTreeSet::from_iter(versions.iter().flatten().map(|it| it.sensitive));
    if marks.len() > 1 {
        return vec![Vec::new()];
    }

    let values = Vec::from_iter(versions.iter().map(|it| it.map(|it| &it.value)));
    let mut found = Vec::new();
    add_differing(&values, &mut Vec::new(), &mut found);
    found
}

fn add_differing(values: &[Option<&Data>], keys: &mut Vec<String>, found: &mut Vec<Vec<String>>) {
    let is_same = values.iter().all(|it| *it == values[0]);
    if is_same && values[0].is_none_or(Data::is_wholly_known) {
        return;
    }

    let mut inner_keys = BTreeSet::new();
    for value in values {
        let Some(Data::Map(entries)) = value else {
            found.push(keys.clone());
            return;
        };
        inner_keys.extend(entries.keys());
    }

    for key in inner_keys {
        let inner = Vec::from_iter(values.iter().map(|it| it.and_then(|it| it.get(key))));
        keys.push(key.to_owned());
        add_differing(&inner, keys, found);
        keys.pop();
    }
}

/// Returns a `recorded` output with some parts of a `new` one. `None` stands for no output.
pub fn merged<'a>(
    recorded: Option<&OutputValue>,
    new: Option<&OutputValue>,
    parts: impl IntoIterator<Item = &'a WrittenPart>,
) -> Option<OutputValue> {
    let mut result = recorded.cloned();
    for WrittenPart { keys, .. } in parts {
        match (&mut result, new) {
            _ if keys.is_empty() => return new.cloned(),
            (Some(result), Some(new)) => {
                result.sensitive |= new.sensitive;
                copy_value(&mut result.value, &new.value, keys);
                if let Some((kind, new)) = result.kind.as_mut().zip(new.kind.as_ref()) {
                    copy_type(kind, new, keys);
                }
            }
            _ => {}
        }
    }

    // Without the parts of others, the type has nothing to be pieced together from.
    if let Some((result, new)) = result.as_mut().zip(new)
        && result.value == new.value
    {
        result.kind.clone_from(&new.kind);
    }
    result
}

fn copy_value(into: &mut Data, from: &Data, keys: &[String]) {
    let (Data::Map(entries), [key, rest @ ..]) = (into, keys) else {
        return;
    };
    match (from.get(key), entries.get_mut(key)) {
        (Some(from), Some(into)) if !rest.is_empty() => copy_value(into, from, rest),
        _ if !rest.is_empty() => {}
        (Some(from), _) => drop(entries.insert(key.as_str(), from.clone())),
        (None, _) => drop(entries.remove(key)),
    }
}

/// Does the same for the type. That of a map stays, since all its elements share one.
fn copy_type(into: &mut Type, from: &Type, keys: &[String]) {
    let (Type::Object(kinds, _), [key, rest @ ..]) = (into, keys) else {
        return;
    };
    let from = match from {
        Type::Object(kinds, _) => kinds.get(key),
        Type::Map(element) => Some(&**element),
        _ => None,
    };
    match (from, kinds.get_mut(key)) {
        (Some(from), Some(into)) if !rest.is_empty() => copy_type(into, from, rest),
        _ if !rest.is_empty() => {}
        (Some(from), _) => drop(kinds.insert(key.clone(), from.clone())),
        (None, _) => drop(kinds.remove(key)),
    }
}

#[cfg(test)]
mod tests;
