//! Finds the prior element of a set that a configured element stands for.
//!
//! An element has neither an index nor a key, so it has a counterpart only if the user has left it
//! unchanged. To keep large sets quick, the prior elements are looked up by the plain attributes
//! that the configuration decides.

use super::{inside, is_left_to_provider};
use pravo_model::schema::{Attribute, AttributeKind, Nesting, ObjectSchema};
use pravo_model::{Data, Type, set_order};
use std::collections::{HashMap, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Returns the prior element for each configured one. None serves twice.
///
/// Both sides take turns in OpenTofu's order, in which null is last. So `{subnet = "a", ip = "x"}`
/// gets its prior element before `{subnet = "a"}` can take it, which would fit any `ip`.
pub(super) fn counterparts<'a>(
    object_schema: ObjectSchema<'a>,
    prior: &'a [Data],
    configured: &[Data],
) -> Vec<Option<&'a Data>> {
    let mut found = vec![None; configured.len()];
    if prior.is_empty() || configured.is_empty() {
        return found;
    }

    let kind = object_schema.implied_type();
    let order = set_order::indexes_of(prior, &kind).into_iter();
    let mut olds = PriorSet::new(object_schema, order.map(|index| &prior[index]));
    for index in set_order::indexes_of(configured, &kind) {
        let new = &configured[index];
        found[index] = olds.take_first(new, |old| is_unchanged(object_schema, old, new));
    }
    found
}

/// The positions of elements, by a hash of some of their attributes.
type Index = HashMap<u64, VecDeque<usize>>;

/// The prior elements of a set, each of which is handed out once.
pub(super) struct PriorSet<'a> {
    object_schema: ObjectSchema<'a>,
    /// An element is `None` once it is taken.
    elements: Vec<Option<&'a Data>>,
    /// An index for each combination of attributes that was asked for.
    indexes: HashMap<Vec<&'a str>, Index>,
}

impl<'a> PriorSet<'a> {
    pub(super) fn new(
        object_schema: ObjectSchema<'a>,
        elements: impl IntoIterator<Item = &'a Data>,
    ) -> Self {
        Self {
            object_schema,
            elements: elements.into_iter().map(Some).collect(),
            indexes: HashMap::new(),
        }
    }

    /// Takes the first element that agrees with the plain attributes of `configured`, and `fits`.
    pub(super) fn take_first(
        &mut self,
        configured: &Data,
        fits: impl Fn(&Data) -> bool,
    ) -> Option<&'a Data> {
        let names = deciding_names(self.object_schema, configured);
        let wanted = hash_of(configured, &names);
        let index = self.indexes.entry(names);
        let index = index.or_insert_with_key(|names| index_by(&self.elements, names));

        let positions = index.get_mut(&wanted)?;
        let fits = |position: &usize| self.elements[*position].is_some_and(&fits);
        let position = positions.remove(positions.iter().position(fits)?)?;
        self.elements[position].take()
    }
}

/// Returns the attributes in which a counterpart of `configured` must be identical.
fn deciding_names<'a>(object_schema: ObjectSchema<'a>, configured: &Data) -> Vec<&'a str> {
    let is_plain = |kind: &AttributeKind| match kind {
        AttributeKind::Value(of) => !of.has_dynamic(),
        AttributeKind::Nested(..) => false,
    };

    let plain = object_schema
        .attributes
        .iter()
        .filter(|it| is_plain(&it.kind));
    plain
        .filter(|it| !may_differ(it, inside(configured, &it.name)))
        .map(|it| it.name.as_str())
        .collect()
}

/// Returns true if a counterpart may have any value for an attribute. An inner set has to be equal
/// even if it is computed: an element from which the user has removed it would inherit it again.
fn may_differ(attribute: &Attribute, configured: &Data) -> bool {
    is_left_to_provider(attribute, configured)
        && !matches!(attribute.kind, AttributeKind::Value(Type::Set(_)))
}

fn index_by(elements: &[Option<&Data>], names: &[&str]) -> Index {
    let mut index = Index::new();
    for (position, element) in elements.iter().enumerate() {
        if let Some(element) = element {
            let hash = hash_of(element, names);
            index.entry(hash).or_default().push_back(position);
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
fn is_unchanged(object_schema: ObjectSchema<'_>, old: &Data, configured: &Data) -> bool {
    match (old, configured) {
        (Data::Null, _) => return true,
        (_, Data::Null) => return false,
        _ => {}
    }

    let keeps_value = |attribute: &Attribute| {
        let new = inside(configured, &attribute.name);
        matches!(attribute.kind, AttributeKind::Nested(..))
            || may_differ(attribute, new)
            || inside(old, &attribute.name).means(new)
    };
    let keeps_objects = |(name, nesting, inner)| {
        are_unchanged(nesting, inner, inside(old, name), inside(configured, name))
    };
    object_schema.attributes.iter().all(keeps_value) && object_schema.nested().all(keeps_objects)
}

/// Returns true if each prior object of a block or nested attribute is still there, unchanged.
fn are_unchanged(
    nesting: Nesting,
    object_schema: ObjectSchema<'_>,
    old: &Data,
    configured: &Data,
) -> bool {
    let is_kept =
        |old, new: Option<&Data>| new.is_some_and(|new| is_unchanged(object_schema, old, new));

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
