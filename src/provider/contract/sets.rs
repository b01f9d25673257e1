//! Matches the planned elements of a set with the actual ones.

use super::parts::part;
use pravo_model::Data;
use std::collections::{HashMap, HashSet};

/// Returns true if each planned element matches an actual one, and each actual one a planned one.
///
/// Equal elements are found by value. For the others, `may_be` compares only those that agree in
/// all known parts, so that a large set takes little longer than a list.
pub(super) fn match_up(
    planned: &[Data],
    actual: &[Data],
    may_be: impl Fn(&Data, &Data) -> bool,
) -> bool {
    let wanted: HashSet<&Data> = planned.iter().collect();
    let found: HashSet<&Data> = actual.iter().collect();
    if wanted == found {
        return true;
    }
    let mut lonely: HashSet<&Data> = found.difference(&wanted).copied().collect();
    for (places, mut groups) in by_known_parts(planned, &found) {
        for element in actual {
            let Some(group) = groups.get_mut(&places.of(element)) else {
                continue;
            };
            group.open.retain(|planned| !may_be(planned, element));
            if lonely.contains(element) && group.all.iter().any(|p| may_be(p, element)) {
                lonely.remove(element);
            }
        }
        if groups.values().any(|group| !group.open.is_empty()) {
            return false;
        }
    }
    lonely.is_empty()
}

/// The known parts of a planned element.
#[derive(PartialEq, Eq, Hash)]
enum KnownParts<'a> {
    /// As a whole.
    Whole,
    /// In these attributes.
    Attributes(Vec<&'a str>),
}

impl KnownParts<'_> {
    /// Returns the values that an element has in those parts.
    fn of<'d>(&self, element: &'d Data) -> Vec<&'d Data> {
        match self {
            Self::Whole => vec![element],
            Self::Attributes(names) => names.iter().map(|name| part(element, name)).collect(),
        }
    }
}

/// Planned elements that have the same values in their known parts.
#[derive(Default)]
struct Group<'a> {
    all: Vec<&'a Data>,
    /// Those that no actual element was found for.
    open: Vec<&'a Data>,
}

fn by_known_parts<'a>(
    planned: &'a [Data],
    found: &HashSet<&Data>,
) -> HashMap<KnownParts<'a>, HashMap<Vec<&'a Data>, Group<'a>>> {
    let mut all: HashMap<KnownParts<'a>, HashMap<Vec<&'a Data>, Group<'a>>> = HashMap::new();
    for element in planned {
        let places = match element {
            element if is_fixed(element) => KnownParts::Whole,
            Data::Map(entries) => {
                let fixed = entries.iter().filter(|(_, value)| is_fixed(value));
                KnownParts::Attributes(fixed.map(|(name, _)| name).collect())
            }
            _ => KnownParts::Attributes(Vec::new()),
        };
        let values = places.of(element);
        let group = all.entry(places).or_default().entry(values).or_default();
        group.all.push(element);
        if !found.contains(element) {
            group.open.push(element);
        }
    }
    all
}

/// Returns true if a value can't change: it is a scalar, or a collection of scalars. A null or
/// empty one may be a block, which its plugin may write either way.
fn is_fixed(value: &Data) -> bool {
    let is_scalar =
        |value: &Data| matches!(value, Data::Bool(_) | Data::Number(_) | Data::String(_));
    match value {
        Data::List(items) => !items.is_empty() && items.iter().all(is_scalar),
        Data::Map(entries) => !entries.is_empty() && entries.values().all(is_scalar),
        value => is_scalar(value),
    }
}

#[cfg(test)]
mod tests;
