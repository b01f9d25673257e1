//! Turns a provider's answer into the values that the readers of a node see.
//!
//! An answer fills only what the specification leaves open, and only with what the generated type
//! accepts. The whole of it can be read through `$state`.

mod matching;

use crate::cue::body::{Body, Entry, Item, Open};
use crate::cue::generate::is_flat;
use pravo_cue::eval::unknown::AddressId;
use pravo_model::{
    Attribute, AttributeKind, AttributePath, Block, Data, NestedBlock, Nesting, Number, PathStep,
    Type,
};
use std::cmp::Ordering;

/// The field of a node that holds the provider's whole answer.
pub(crate) const STATE: &str = "$state";

/// A value to put into the specification.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Filling {
    /// Nothing is filled in here.
    Open,
    /// The provider does not know it yet.
    Unknown,
    /// The secret at this address, which is kept from the evaluation.
    Withheld(AddressId),
    /// `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number.
    Number(Number),
    /// A string.
    String(String),
    /// A list.
    List(Vec<Filling>),
    /// A struct.
    Struct(Vec<(String, Filling)>),
}

impl Filling {
    /// Returns true if any part of it is unknown.
    pub(crate) fn has_unknown(&self) -> bool {
        match self {
            Self::List(items) => items.iter().any(Self::has_unknown),
            Self::Struct(fields) => fields.iter().any(|(_, value)| value.has_unknown()),
            other => *other == Self::Unknown,
        }
    }
}

/// A part of a written element that has no value, because the element can't be told apart from
/// others in the answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ambiguous {
    pub(crate) path: AttributePath,
    /// True if the element has this field in any case, so that reading the whole element reads it.
    pub(crate) is_field: bool,
}

/// Returns the known values of a node that the specification does not give itself, and the parts
/// that stay open because they are ambiguous. A null collection is left out, so it stays absent.
///
/// `allows_null` says that the generated type allows null for the required attributes of blocks.
pub(crate) fn overlay(
    block: &Block,
    body: &Body,
    data: &Data,
    allows_null: bool,
) -> (Filling, Vec<Ambiguous>) {
    let mut overlay = Overlay {
        allows_null,
        ..Overlay::default()
    };
    let filling = overlay.value(Schema::Block(block), Some(body), data);
    (filling, overlay.ambiguous)
}

/// The schema of one part of an object.
#[derive(Clone, Copy)]
enum Schema<'a> {
    Block(&'a Block),
    Blocks(&'a NestedBlock),
    Object(&'a [Attribute]),
    ObjectStore(Nesting, &'a [Attribute]),
    Value(&'a Type),
}

impl<'a> Schema<'a> {
    fn of(attribute: &'a Attribute) -> Self {
        match &attribute.kind {
            AttributeKind::Value(kind) => Self::Value(kind),
            AttributeKind::Nested(nesting, inner) => Self::ObjectStore(*nesting, inner),
        }
    }
}

type Fields = Vec<(String, Filling)>;

#[derive(Default)]
struct Overlay {
    /// True if the generated type allows null for the required attributes of blocks.
    allows_null: bool,
    /// True inside a set of which an apply has yet to decide a part.
    is_pending: bool,
    ambiguous: Vec<Ambiguous>,
}

impl Overlay {
    fn value(&mut self, schema: Schema<'_>, body: Option<&Body>, data: &Data) -> Filling {
        let data = match data {
            Data::Dynamic(_, inner) => inner,
            other => other,
        };
        if matches!(
            body,
            Some(Body::Null | Body::Bool(_) | Body::Number(_) | Body::String(_))
        ) {
            return Filling::Open;
        }
        let is_dynamic = matches!(schema, Schema::Value(Type::Dynamic));
        match schema {
            _ if *data == Data::Unknown && !is_dynamic => Filling::Unknown,
            Schema::Block(block) => self.object(&block.attributes, &block.blocks, body, data),
            Schema::Object(attributes) => self.object(attributes, &[], body, data),
            Schema::Blocks(nested)
                if !has_allowed_count(nested, data) && !matches!(body, Some(Body::List(_))) =>
            {
                Filling::Open
            }
            Schema::Blocks(nested) => {
                self.repeated(nested.nesting, Schema::Block(&nested.block), body, data)
            }
            Schema::ObjectStore(nesting, attributes) => {
                self.repeated(nesting, Schema::Object(attributes), body, data)
            }
            Schema::Value(kind) => self.typed(kind, body, data),
        }
    }

    /// Calls [`Self::value`] for a part one step further down.
    fn part(
        &mut self,
        step: impl FnOnce() -> PathStep,
        schema: Schema<'_>,
        body: Option<&Body>,
        data: &Data,
    ) -> Filling {
        let before = self.ambiguous.len();
        let filling = self.value(schema, body, data);
        self.prefix(before, step);
        filling
    }

    /// Puts a step in front of the paths of the ambiguous parts from index `first` on.
    fn prefix(&mut self, first: usize, step: impl FnOnce() -> PathStep) {
        if first < self.ambiguous.len() {
            let step = step();
            for part in &mut self.ambiguous[first..] {
                part.path.0.insert(0, step.clone());
            }
        }
    }

    fn field(
        &mut self,
        name: &str,
        schema: Schema<'_>,
        body: Option<&Body>,
        data: &Data,
    ) -> Filling {
        let entry = entry(body, name);
        // This makes the user's constraint fail, as it does for a scalar.
        if data.is_null() && entry.is_some_and(|entry| entry.rejects_null) {
            return Filling::Null;
        }
        if data.is_null() && entry.is_some_and(|entry| entry.is_bare_type) {
            return Filling::Open;
        }
        let body = entry.and_then(|entry| entry.body.as_ref());
        self.part(|| PathStep::Attribute(name.to_owned()), schema, body, data)
    }

    fn object(
        &mut self,
        attributes: &[Attribute],
        blocks: &[NestedBlock],
        body: Option<&Body>,
        data: &Data,
    ) -> Filling {
        let Data::Map(values) = data else {
            return Filling::Open;
        };
        let is_written = matches!(body, Some(Body::Struct(_)));
        let mut fields = Vec::new();
        for attribute in attributes {
            let (name, value) = (&attribute.name, values.get(&attribute.name));
            let allows_null = self.allows_null && is_flat(&attribute.kind);
            let filling = match value {
                // An answer may have null in a required attribute of a block that it adds.
                Some(Data::Null) if attribute.required && (is_written || !allows_null) => {
                    Filling::Open
                }
                Some(Data::Null) if attribute.required => Filling::Null,
                Some(value) if !attribute.write_only => {
                    self.field(name, Schema::of(attribute), body, value)
                }
                _ => Filling::Open,
            };
            // A required field that is missing would be an error.
            if filling != Filling::Open || attribute.required && !is_written {
                fields.push((name.clone(), filling));
            }
        }
        for nested in blocks {
            let is_single = matches!(nested.nesting, Nesting::Single | Nesting::Group);
            let is_missing = is_single && nested.min_items > 0 && !is_written;
            match values.get(&nested.name) {
                Some(Data::Null) | None if is_missing => {
                    let empty = Data::Map(Default::default());
                    let filling = self.value(Schema::Block(&nested.block), None, &empty);
                    fields.push((nested.name.clone(), filling));
                }
                Some(value) => {
                    let filling = self.field(&nested.name, Schema::Blocks(nested), body, value);
                    push(&mut fields, &nested.name, filling);
                }
                None => {}
            }
        }
        of_fields(fields)
    }

    fn repeated(
        &mut self,
        nesting: Nesting,
        element: Schema<'_>,
        body: Option<&Body>,
        data: &Data,
    ) -> Filling {
        match nesting {
            Nesting::Single | Nesting::Group => self.value(element, body, data),
            Nesting::List => self.list(element, body, data),
            Nesting::Set => self.set(element, body, data),
            Nesting::Map => self.map(element, body, data),
        }
    }

    fn typed(&mut self, kind: &Type, body: Option<&Body>, data: &Data) -> Filling {
        match (kind, data) {
            (Type::Bool | Type::Number | Type::String | Type::Dynamic, _) => match body {
                None | Some(Body::Open(_)) => known(data),
                Some(_) => Filling::Open,
            },
            (Type::List(inner), _) => self.list(Schema::Value(inner), body, data),
            (Type::Set(inner), _) => self.set(Schema::Value(inner), body, data),
            (Type::Map(inner), _) => self.map(Schema::Value(inner), body, data),
            (Type::Tuple(kinds), Data::List(items)) => {
                let items = kinds.iter().zip(items).enumerate();
                of_items(items.map(|(at, (kind, data))| {
                    let step = || PathStep::Index(at);
                    self.part(step, Schema::Value(kind), item(body, at), data)
                }))
            }
            (Type::Object(kinds, _), Data::Map(values)) => {
                let mut fields = Vec::new();
                for (name, data) in values {
                    if let Some(kind) = kinds.get(name) {
                        let filling = self.field(name, Schema::Value(kind), body, data);
                        push(&mut fields, name, filling);
                    }
                }
                of_fields(fields)
            }
            (Type::Tuple(_) | Type::Object(..), _) => Filling::Open,
        }
    }

    /// Pairs the elements of a list by index. If the answer has another length, that says nothing,
    /// and they are matched as those of a set are.
    fn list(&mut self, element: Schema<'_>, body: Option<&Body>, data: &Data) -> Filling {
        match (body, data) {
            (Some(Body::List(written)), Data::List(items)) if written.len() == items.len() => {
                let pairs = written.iter().zip(items).enumerate();
                of_items(pairs.map(|(at, (written, data))| {
                    self.part(|| PathStep::Index(at), element, Some(&written.body), data)
                }))
            }
            (Some(Body::List(_)), _) => self.set(element, body, data),
            (_, Data::List(items)) => self.unwritten(element, items),
            _ => Filling::Open,
        }
    }

    fn unwritten(&mut self, element: Schema<'_>, items: &[Data]) -> Filling {
        let items = items.iter().map(|data| self.value(element, None, data));
        Filling::List(items.collect())
    }

    /// Fills each written element from the element of the answer that agrees with it.
    fn set(&mut self, element: Schema<'_>, body: Option<&Body>, data: &Data) -> Filling {
        let Data::List(items) = data else {
            return Filling::Open;
        };
        let Some(Body::List(written)) = body else {
            if is_unsettled_set(items) {
                return Filling::Unknown;
            }
            return self.unwritten(element, items);
        };
        let has_parts = |item: &Item| matches!(item.body, Body::Struct(_) | Body::List(_));
        if !written.iter().any(has_parts) {
            return Filling::Open;
        }
        let was_pending = self.is_pending;
        self.is_pending |= !data.is_wholly_known();
        let matches = written.iter().zip(matching::candidates(written, items));
        let filling = of_items(matches.enumerate().map(|(at, (item, candidates))| {
            if !has_parts(item) {
                return Filling::Open;
            }
            let before = self.ambiguous.len();
            let filling = self.common(element, &item.body, &candidates, items);
            self.prefix(before, || PathStep::Index(at));
            filling
        }));
        self.is_pending = was_pending;
        filling
    }

    /// Returns what all candidates have in common, and notes the rest as ambiguous.
    fn common(
        &mut self,
        element: Schema<'_>,
        body: &Body,
        candidates: &[&Data],
        all: &[Data],
    ) -> Filling {
        let mut fill = |data| self.value(element, Some(body), data);
        let fillings: Vec<Filling> = match candidates {
            // An open filling among them leaves nothing in common.
            [] => all.iter().map(fill).chain([Filling::Open]).collect(),
            _ => candidates.iter().map(|data| fill(data)).collect(),
        };
        let fillings: Vec<&Filling> = fillings.iter().collect();
        self.intersect(Some(body), &fillings, candidates.is_empty())
    }

    fn intersect(&mut self, body: Option<&Body>, fillings: &[&Filling], is_lost: bool) -> Filling {
        match body {
            Some(Body::Struct(entries)) => {
                let mut names: Vec<&str> = entries.iter().map(|e| e.label.as_str()).collect();
                names.extend(
                    fillings
                        .iter()
                        .flat_map(|f| f.fields())
                        .map(|(n, _)| n.as_str()),
                );
                names.sort_unstable();
                names.dedup();
                let mut fields = Vec::new();
                for name in names {
                    let parts: Vec<&Filling> = fillings.iter().map(|f| f.field(name)).collect();
                    let inner = entry(body, name).and_then(|entry| entry.body.as_ref());
                    let before = self.ambiguous.len();
                    push(&mut fields, name, self.intersect(inner, &parts, is_lost));
                    self.prefix(before, || PathStep::Attribute(name.to_owned()));
                }
                of_fields(fields)
            }
            Some(Body::List(items)) => of_items(items.iter().enumerate().map(|(at, item)| {
                let parts: Vec<&Filling> = fillings.iter().map(|f| f.item(at)).collect();
                let before = self.ambiguous.len();
                let filling = self.intersect(Some(&item.body), &parts, is_lost);
                self.prefix(before, || PathStep::Index(at));
                filling
            })),
            _ => {
                let is_field = body == Some(&Body::Open(Open::Nothing));
                let is_null = |filling: &&Filling| matches!(filling, Filling::Open | Filling::Null);
                if fillings.windows(2).all(|pair| pair[0] == pair[1]) && !(is_lost && is_field) {
                    return fillings[0].clone();
                }
                if self.is_pending {
                    return Filling::Unknown;
                }
                if is_field || !fillings.iter().all(is_null) {
                    let path = AttributePath::default();
                    self.ambiguous.push(Ambiguous { path, is_field });
                }
                Filling::Open
            }
        }
    }

    /// Fills the entries that the specification writes, or all if it writes no map.
    fn map(&mut self, element: Schema<'_>, body: Option<&Body>, data: &Data) -> Filling {
        let Data::Map(values) = data else {
            return Filling::Open;
        };
        let Some(Body::Struct(entries)) = body else {
            let values = values.iter();
            let fields =
                values.map(|(key, data)| (key.to_owned(), self.value(element, None, data)));
            return Filling::Struct(fields.collect());
        };
        let mut fields = Vec::new();
        for Entry { label, body, .. } in entries {
            if let Some(data) = values.get(label) {
                let step = || PathStep::Key(label.clone());
                push(
                    &mut fields,
                    label,
                    self.part(step, element, body.as_ref(), data),
                );
            }
        }
        of_fields(fields)
    }
}

impl Filling {
    fn fields(&self) -> &[(String, Self)] {
        match self {
            Self::Struct(fields) => fields,
            _ => &[],
        }
    }

    fn field(&self, name: &str) -> &Self {
        let field = self.fields().iter().find(|(label, _)| label == name);
        field.map_or(&Self::Open, |(_, filling)| filling)
    }

    fn item(&self, index: usize) -> &Self {
        match self {
            Self::List(items) => items.get(index).unwrap_or(&Self::Open),
            _ => &Self::Open,
        }
    }
}

/// Returns true if the order or the number of a set's elements may still change.
fn is_unsettled_set(items: &[Data]) -> bool {
    let is_ordered = |pair: &[Data]| known_order(&pair[0], &pair[1]) == Some(Ordering::Less);
    !items.iter().all(Data::is_wholly_known) && !items.windows(2).all(is_ordered)
}

/// Compares two values as sets sort them. Returns `None` if that depends on an unknown part.
fn known_order(a: &Data, b: &Data) -> Option<Ordering> {
    match (a, b) {
        (Data::Map(a), Data::Map(b)) if a.keys().eq(b.keys()) => {
            let mut parts = a.values().zip(b.values()).map(|(a, b)| known_order(a, b));
            let first = parts.find(|order| *order != Some(Ordering::Equal));
            first.unwrap_or(Some(Ordering::Equal))
        }
        _ => (a.is_wholly_known() && b.is_wholly_known()).then(|| a.cmp(b)),
    }
}

/// Adds `$state` to the values of a node.
pub(crate) fn with_state(filling: Filling, block: &Block, data: &Data) -> Filling {
    let mut fields = match filling {
        Filling::Struct(fields) => fields,
        _ => Vec::new(),
    };
    fields.push((STATE.to_owned(), state(&block.implied_type(), data)));
    Filling::Struct(fields)
}

/// Returns the whole of an answer, with its nulls, as `$state` gives it.
fn state(kind: &Type, data: &Data) -> Filling {
    match (kind, data) {
        (_, Data::Dynamic(kind, inner)) => state(kind, inner),
        (Type::Set(_), Data::List(items)) if is_unsettled_set(items) => Filling::Unknown,
        (Type::List(kind) | Type::Set(kind), Data::List(items)) => {
            Filling::List(items.iter().map(|item| state(kind, item)).collect())
        }
        (Type::Map(kind), Data::Map(values)) => {
            let values = values.iter();
            Filling::Struct(
                values
                    .map(|(k, v)| (k.to_owned(), state(kind, v)))
                    .collect(),
            )
        }
        (Type::Object(kinds, _), Data::Map(values)) => {
            let field = |(name, value): (&str, &Data)| {
                let kind = kinds.get(name).unwrap_or(&Type::Dynamic);
                (name.to_owned(), state(kind, value))
            };
            Filling::Struct(values.iter().map(field).collect())
        }
        _ => known(data),
    }
}

/// Returns true if the generated type accepts as many blocks as an answer has.
fn has_allowed_count(nested: &NestedBlock, data: &Data) -> bool {
    let Data::List(items) = data else {
        return true;
    };
    let count = items.len() as u64;
    count >= nested.min_items && (nested.max_items == 0 || count <= nested.max_items)
}

/// Converts a value for which the specification writes nothing.
pub(crate) fn known(data: &Data) -> Filling {
    match data {
        Data::Unknown => Filling::Unknown,
        Data::Null => Filling::Null,
        Data::Bool(value) => Filling::Bool(*value),
        Data::Number(value) => Filling::Number(value.clone()),
        Data::String(value) => Filling::String(value.clone()),
        Data::List(items) => Filling::List(items.iter().map(known).collect()),
        Data::Map(entries) => {
            let entries = entries.iter();
            Filling::Struct(entries.map(|(n, d)| (n.to_owned(), known(d))).collect())
        }
        Data::Dynamic(_, inner) => known(inner),
    }
}

fn entry<'a>(body: Option<&'a Body>, name: &str) -> Option<&'a Entry> {
    body?.entries().iter().find(|entry| entry.label == name)
}

fn item(body: Option<&Body>, index: usize) -> Option<&Body> {
    match body? {
        Body::List(items) => items.get(index).map(|item: &Item| &item.body),
        _ => None,
    }
}

fn push(fields: &mut Fields, name: &str, filling: Filling) {
    if filling != Filling::Open {
        fields.push((name.to_owned(), filling));
    }
}

/// Sorts the fields, so that an earlier and a later answer have the same order.
fn of_fields(mut fields: Fields) -> Filling {
    fields.sort_by(|a, b| a.0.cmp(&b.0));
    if fields.is_empty() {
        return Filling::Open;
    }
    Filling::Struct(fields)
}

fn of_items(items: impl Iterator<Item = Filling>) -> Filling {
    let items: Vec<Filling> = items.collect();
    if items.iter().all(|i| *i == Filling::Open) {
        return Filling::Open;
    }
    Filling::List(items)
}

#[cfg(test)]
mod tests;
