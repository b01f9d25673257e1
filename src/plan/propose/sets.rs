//! Finds the prior element of a set that a configured element stands for.
//!
//! An element has neither an index nor a key, so it has a counterpart only if the user has left it
//! unchanged. To keep large sets quick, the prior elements are looked up by the plain attributes
//! that the configuration decides.

use super::{inside, is_left_to_provider};
use pravo_model::Data;
use pravo_model::schema::{Attribute, AttributeKind, Nesting, ObjectSchema};
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The positions of elements, by a hash of some of their attributes.
type Index = HashMap<u64, Vec<usize>>;

/// The prior elements of a set, each of which is handed out once.
pub(super) struct PriorSet<'a> {
    members: ObjectSchema<'a>,
    /// An element is `None` once it is taken.
    elements: Vec<Option<&'a Data>>,
    /// An index for each combination of attributes that was asked for.
    indexes: HashMap<Vec<&'a str>, Index>,
}

impl<'a> PriorSet<'a> {
    pub(super) fn new(members: ObjectSchema<'a>, elements: &'a [Data]) -> Self {
        Self {
            members,
            elements: elements.iter().map(Some).collect(),
            indexes: HashMap::new(),
        }
    }

    /// Takes the first element that `configured` leaves unchanged.
    pub(super) fn take(&mut self, configured: &Data) -> Option<&'a Data> {
        let members = self.members;
        self.take_first(configured, |old| is_unchanged(members, old, configured))
    }

    /// Takes the first element that agrees with the plain attributes of `configured`, and `fits`.
    pub(super) fn take_first(
        &mut self,
        configured: &Data,
        fits: impl Fn(&Data) -> bool,
    ) -> Option<&'a Data> {
        let names = deciding_names(self.members, configured);
        let wanted = hash_of(configured, &names);
        let index = self.indexes.entry(names);
        let index = index.or_insert_with_key(|names| index_by(&self.elements, names));

        let mut positions = index.get(&wanted)?.iter();
        positions.find_map(|position| self.elements[*position].take_if(|old| fits(old)))
    }
}

/// Returns the attributes in which a counterpart of `configured` must be identical.
fn deciding_names<'a>(members: ObjectSchema<'a>, configured: &Data) -> Vec<&'a str> {
    let is_plain = |kind: &AttributeKind| match kind {
        AttributeKind::Value(of) => !of.has_dynamic(),
        AttributeKind::Nested(..) => false,
    };

    let plain = members.attributes.iter().filter(|it| is_plain(&it.kind));
    plain
        .filter(|it| !is_left_to_provider(it, inside(configured, &it.name)))
        .map(|it| it.name.as_str())
        .collect()
}

fn index_by(elements: &[Option<&Data>], names: &[&str]) -> Index {
    let mut index = Index::new();
    for (position, element) in elements.iter().enumerate() {
        if let Some(element) = element {
            let hash = hash_of(element, names);
            index.entry(hash).or_default().push(position);
        }
    }
    index
}

fn hash_of(object: &Data, names: &[&str]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for name in names {
        inside(object, name).hash(&mut hasher);
    }
    hasher.finish()
}

/// Returns true if `old` differs only where the configuration leaves a value to the provider, or
/// has added an object. The objects of a nested type count as blocks do, even if they are computed.
fn is_unchanged(members: ObjectSchema<'_>, old: &Data, configured: &Data) -> bool {
    match (old, configured) {
        (Data::Null, _) => return true,
        (_, Data::Null) => return false,
        _ => {}
    }

    let keeps_value = |attribute: &Attribute| {
        let new = inside(configured, &attribute.name);
        matches!(attribute.kind, AttributeKind::Nested(..))
            || is_left_to_provider(attribute, new)
            || inside(old, &attribute.name).means(new)
    };
    let keeps_objects = |(name, nesting, inner)| {
        are_unchanged(nesting, inner, inside(old, name), inside(configured, name))
    };
    members.attributes.iter().all(keeps_value) && members.nested().all(keeps_objects)
}

/// Returns true if each prior object of a block or nested attribute is still there, unchanged.
fn are_unchanged(
    nesting: Nesting,
    members: ObjectSchema<'_>,
    old: &Data,
    configured: &Data,
) -> bool {
    let is_kept = |old, new: Option<&Data>| new.is_some_and(|new| is_unchanged(members, old, new));

    match (nesting, old.untyped()) {
        (Nesting::Set, _) => old.means(configured),
        (Nesting::Single | Nesting::Group, old) => is_kept(old, Some(configured)),
        (_, Data::Map(olds)) => olds
            .iter()
            .all(|(key, old)| is_kept(old, configured.get(key))),
        (_, olds) => {
            let mut news = configured.elements().iter();
            olds.elements().iter().all(|old| is_kept(old, news.next()))
        }
    }
}
