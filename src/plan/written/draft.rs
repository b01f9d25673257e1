//! Builds the configuration of an imported object step by step, adding the attributes that its
//! provider needs.

use super::{Extent, is_blank, is_named, is_null, only};
use pravo_model::schema::{Attribute, AttributeKind, Block};
use pravo_model::{Data, Type, json};
use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};

/// A configuration that sets what is required and what only a configuration can have set, plus the
/// attributes that were added. Attributes are named by their paths without indexes, such as
/// `spec.replicas`.
#[derive(Clone, Debug)]
pub struct ConfigDraft<'a> {
    block: &'a Block,
    object: Data,
    added: BTreeSet<String>,
}

impl<'a> ConfigDraft<'a> {
    /// Starts the configuration of an object.
    pub fn new(block: &'a Block, object: &Data) -> Self {
        let mut object = object.clone();
        restore_document(block, &mut object);
        Self {
            block,
            object,
            added: BTreeSet::new(),
        }
    }

    /// Returns the optional attributes for which the provider would otherwise pick a value of its
    /// own, such as a name or a number of replicas. A new object needs them to be the same.
    pub fn computed(&self) -> Vec<String> {
        let mut paths = self.paths(|attribute, value| {
            attribute.optional && attribute.computed && !attribute.deprecated && !is_empty(value)
        });
        paths.retain(|path| !self.is_derived(path));
        paths
    }

    /// Returns the optional attributes that are zero, false or empty. They need to be set only
    /// where the default is something else.
    pub fn blank(&self) -> Vec<String> {
        self.paths(|attribute, value| {
            attribute.optional && !attribute.computed && is_blank(value) && !is_null(value)
        })
    }

    /// Returns those of them that are numbers. A zero is often meant, as in `threshold = 0`.
    pub fn zeros(&self) -> Vec<String> {
        self.paths(|attribute, value| {
            attribute.optional
                && !attribute.computed
                && is_blank(value)
                && matches!(value, Data::Number(_))
        })
    }

    /// Returns the draft with more attributes.
    #[must_use]
    pub fn with(&self, paths: &[String]) -> Self {
        let mut draft = self.clone();
        draft.added.extend(paths.iter().cloned());
        draft
    }

    /// Returns the configuration, with null for every attribute that it does not set.
    pub fn config(&self) -> Data {
        let keeps = |path: &str, attribute: &Attribute, value: &Data| {
            let is_added = self.added.contains(path) && !(attribute.computed && is_empty(value));
            is_added || is_named(attribute, value, Extent::Brief)
        };
        let Block {
            attributes, blocks, ..
        } = self.block;
        only(attributes, blocks, self.object.clone(), "", &keeps)
    }

    fn paths(&self, wanted: impl Fn(&Attribute, &Data) -> bool) -> Vec<String> {
        let found = RefCell::new(BTreeSet::new());
        let note = |path: &str, attribute: &Attribute, value: &Data| {
            if wanted(attribute, value) && !attribute.write_only {
                found.borrow_mut().insert(path.to_owned());
            }
            !attribute.is_only_computed()
        };
        let Block {
            attributes, blocks, ..
        } = self.block;
        only(attributes, blocks, self.object.clone(), "", &note);
        found.into_inner().into_iter().collect()
    }

    /// Returns true for attributes that schemas call optional although nobody should set them: the
    /// identifiers of the object, and `tags_all` next to `tags`.
    fn is_derived(&self, path: &str) -> bool {
        let merged = path.strip_suffix("_all");
        matches!(path, "id" | "arn") || merged.is_some_and(|n| self.block.attribute(n).is_some())
    }
}

/// Returns true for null and for an empty string or collection.
fn is_empty(value: &Data) -> bool {
    is_blank(value) && !matches!(value, Data::Bool(_) | Data::Number(_))
}

/// Some types take a whole document in a required dynamic attribute, but an import returns it only
/// in a computed one (`manifest` and `object` of `kubernetes_manifest`). Moves it to the former.
fn restore_document(block: &Block, object: &mut Data) {
    let Data::Map(entries) = object else {
        return;
    };
    let dynamic = block.attributes.iter();
    let dynamic = dynamic.filter(|a| a.kind == AttributeKind::Value(Type::Dynamic) && !a.sensitive);
    let (required, others): (Vec<_>, Vec<_>) = dynamic.partition(|a| a.required);
    let ([input], [result]) = (&required[..], &others[..]) else {
        return;
    };
    if !result.computed || !entries.get(&input.name).is_some_and(is_null) {
        return;
    }
    let document = without_nulls(std::mem::take(entries.entry(&result.name)));
    if let Ok(kind) = json::infer_type(&document)
        && !document.is_null()
    {
        *entries.entry(&input.name) = Data::Dynamic(Box::new(kind), Box::new(document));
    }
}

/// Removes null fields, and the structs that hold nothing else.
fn without_nulls(value: Data) -> Data {
    match value {
        Data::Dynamic(_, inner) => without_nulls(*inner),
        Data::List(items) => Data::List(items.into_iter().map(without_nulls).collect()),
        Data::Map(mut entries) if !entries.is_empty() => {
            for entry in entries.values_mut() {
                *entry = without_nulls(std::mem::take(entry));
            }
            entries.retain(|_, entry| !entry.is_null());
            if entries.is_empty() {
                return Data::Null;
            }
            Data::Map(entries)
        }
        other => other,
    }
}

/// Counts the scalars that one of two objects has and the other lacks at the same names. The order
/// of elements does not count, as a changed element of a set moves. Objects that differ only in
/// that order have the distance 1.
pub fn distance(before: &Data, after: &Data) -> usize {
    let mut balance = HashMap::new();
    count_scalars(before, "", 1, &mut balance);
    count_scalars(after, "", -1, &mut balance);
    let scalars: usize = balance.values().map(|count| count.unsigned_abs()).sum();
    scalars + usize::from(!before.means(after))
}

fn count_scalars<'a>(
    value: &'a Data,
    path: &str,
    sign: isize,
    balance: &mut HashMap<(String, &'a Data), isize>,
) {
    match value {
        Data::Null => {}
        Data::Dynamic(_, inner) => count_scalars(inner, path, sign, balance),
        Data::List(items) if !items.is_empty() => {
            for item in items {
                count_scalars(item, path, sign, balance);
            }
        }
        Data::Map(entries) if !entries.is_empty() => {
            for (name, entry) in entries {
                count_scalars(entry, &format!("{path}.{name}"), sign, balance);
            }
        }
        scalar => *balance.entry((path.to_owned(), scalar)).or_default() += sign,
    }
}
