//! Converts the body of a node to the configuration object that its provider takes.

mod dynamic;
mod path;

use crate::body::{Body, Entry, Item, Open};
use crate::codes;
use crate::explain::{EVALUATING, as_cue_prints};
use crate::reason::depends;
use crate::{Position, SpecErrors};
use path::Path;
use pravo_state::{
    Attribute, AttributeKind, Block, Data, Diagnostic, Entries, Label, NestedBlock, Nesting, Type,
};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;

/// The node or provider that is being converted.
pub(crate) struct Subject<'a> {
    /// Its path in the specification, with which messages begin.
    pub name: &'a str,
    /// The position of its declaration.
    pub position: Option<&'a Position>,
    /// True if it is a copy of another node. It may then contain attributes that the provider
    /// computed for the original, which are not part of its configuration.
    pub copy: bool,
    /// True if a provider plans or reads it, and so may pick the values that it leaves open.
    pub has_answer: bool,
}

/// Converts a body using the schema of its type. Absent attributes and blocks become null or empty,
/// and fields that begin with `$` are skipped.
///
/// # Errors
/// Reports every value that is not concrete, missing, not in the schema, of the wrong type or
/// read-only, and every block that occurs too few or too many times.
pub(crate) fn convert(
    subject: &Subject<'_>,
    block: &Block,
    body: &Body,
) -> Result<Data, SpecErrors> {
    let mut conversion = Conversion {
        subject,
        path: Path::new(subject.name),
        missing: Vec::new(),
        errors: SpecErrors::default(),
        is_in_dynamic: false,
    };
    let own: Vec<&Entry> = body
        .entries()
        .iter()
        .filter(|e| !e.label.starts_with('$'))
        .collect();
    let data = conversion.block(block, &own);
    conversion.finish(data)
}

/// Builds the error for missing required fields. It uses the position of the subject, because a
/// missing field has none.
pub(crate) fn missing_fields(fields: Vec<Diagnostic>) -> SpecErrors {
    let lines = fields
        .iter()
        .map(|it| as_cue_prints(&it.summary, it.position.as_deref()));
    Diagnostic::group(EVALUATING, Vec::from_iter(lines).join("\n"), fields).into()
}

/// Builds the error for one missing required field.
pub(crate) fn missing_field(path: &str, position: Option<&Position>) -> Diagnostic {
    let mut error = Diagnostic::error("field is required but not present")
        .with_code(codes::MISSING_FIELD)
        .at(position)
        .with_help(format!("give {path} a value"));
    error.add_subject(path);
    error
}

struct Conversion<'a> {
    subject: &'a Subject<'a>,
    path: Path,
    missing: Vec<Diagnostic>,
    errors: SpecErrors,
    /// True inside a value of any type, whose parts have no schema.
    is_in_dynamic: bool,
}

impl Conversion<'_> {
    fn finish(mut self, data: Data) -> Result<Data, SpecErrors> {
        if !self.missing.is_empty() {
            let mut errors = missing_fields(self.missing);
            errors.append(self.errors);
            self.errors = errors;
        }
        self.errors.into_result().map(|()| data)
    }

    fn fail(&mut self, what: &str, position: Option<&Position>) {
        self.report(
            Diagnostic::error(what)
                .with_code(codes::INVALID)
                .at(position),
        );
    }

    /// Adds an error about the current attribute.
    fn report(&mut self, mut error: Diagnostic) {
        error.add_subject(&self.path.to_string());
        if let (None, Some(position)) = (&error.position, self.subject.position) {
            error.add_label(Label::new(position.clone(), None));
        }
        self.errors.0.push(error);
    }

    fn block(&mut self, block: &Block, entries: &[&Entry]) -> Data {
        let mut found: FxHashMap<&str, &Entry> =
            entries.iter().map(|e| (e.label.as_str(), *e)).collect();
        let mut data = self.attributes(&block.attributes, &mut found);
        for nested in &block.blocks {
            let entry = found.remove(nested.name.as_str());
            let mark = self.path.attribute(&nested.name);
            data.insert(nested.name.clone(), self.nested(nested, entry));
            self.path.cut(mark);
        }
        self.strangers(entries, &found);
        Data::Map(data)
    }

    fn object(&mut self, attributes: &[Attribute], entries: &[Entry]) -> Data {
        let mut found = entries.iter().map(|e| (e.label.as_str(), e)).collect();
        let data = self.attributes(attributes, &mut found);
        let entries: Vec<&Entry> = entries.iter().collect();
        self.strangers(&entries, &found);
        Data::Map(data)
    }

    fn attributes(
        &mut self,
        attributes: &[Attribute],
        found: &mut FxHashMap<&str, &Entry>,
    ) -> Entries {
        let mut data = Entries::with_capacity(attributes.len());
        for attribute in attributes {
            let entry = found.remove(attribute.name.as_str());
            let mark = self.path.attribute(&attribute.name);
            data.insert(&attribute.name, self.attribute(attribute, entry));
            self.path.cut(mark);
        }
        data
    }

    /// Reports the fields that the schema does not have.
    fn strangers(&mut self, entries: &[&Entry], left: &FxHashMap<&str, &Entry>) {
        for entry in entries {
            if left.contains_key(entry.label.as_str()) {
                let mark = self.path.attribute(&entry.label);
                self.fail(
                    "the provider has no such attribute",
                    entry.position.as_ref(),
                );
                self.path.cut(mark);
            }
        }
    }

    fn attribute(&mut self, attribute: &Attribute, entry: Option<&Entry>) -> Data {
        let body = entry.and_then(|e| e.body.as_ref());
        let position = entry.and_then(|e| e.position.as_ref());
        let errors = self.errors.0.len();
        let data = match body {
            None => Data::Null,
            Some(body) => match &attribute.kind {
                AttributeKind::Value(kind) => self.value(kind, body, position),
                AttributeKind::Nested(nesting, inner) => {
                    let element = |s: &mut Self, entries: &[Entry]| s.object(inner, entries);
                    self.repeated(*nesting, body, position, &element)
                }
            },
        };
        let only_provider = attribute.is_only_computed();
        let is_marked = entry.is_some_and(|e| e.is_required || e.body.is_none()) && !only_provider;
        if (attribute.required || is_marked) && data.is_null() && self.errors.0.len() == errors {
            let field = missing_field(&self.path.to_string(), self.subject.position);
            self.missing.push(field);
        } else if entry.is_some_and(|entry| entry.rejects_null)
            && (attribute.write_only || !self.subject.has_answer)
        {
            self.not_concrete("this attribute", position);
        }
        if only_provider && self.subject.copy {
            return Data::Null;
        }
        if only_provider && !data.is_null() {
            self.fail("only the provider sets this attribute; remove it", position);
        }
        data
    }

    /// Converts a nested object or block according to its nesting mode.
    fn repeated(
        &mut self,
        nesting: Nesting,
        body: &Body,
        position: Option<&Position>,
        element: &dyn Fn(&mut Self, &[Entry]) -> Data,
    ) -> Data {
        match (nesting, body) {
            (_, Body::Null) => Data::Null,
            (_, Body::Open(open)) => self.open(open, position),
            (Nesting::Single | Nesting::Group, Body::Struct(entries)) => element(self, entries),
            (Nesting::List | Nesting::Set, Body::List(items)) => {
                let items = self.items(items, |s, item| match &item.body {
                    Body::Struct(entries) => element(s, entries),
                    other => s.repeated(Nesting::Single, other, item.position.as_ref(), element),
                });
                collection(nesting == Nesting::Set, items)
            }
            (Nesting::Map, Body::Struct(entries)) => {
                Data::Map(self.entries(entries, |s, body, position| {
                    s.repeated(Nesting::Single, body, position, element)
                }))
            }
            (Nesting::List | Nesting::Set, other) => self.mismatch("list", other, position),
            (_, other) => self.mismatch("struct", other, position),
        }
    }

    fn nested(&mut self, nested: &NestedBlock, entry: Option<&Entry>) -> Data {
        let body = entry.and_then(|e| e.body.as_ref());
        let position = entry.and_then(|e| e.position.as_ref());
        let element = |s: &mut Self, entries: &[Entry]| {
            let entries: Vec<&Entry> = entries.iter().collect();
            s.block(&nested.block, &entries)
        };
        let data = match body {
            Some(body) => self.repeated(nested.nesting, body, position, &element),
            None => Data::Null,
        };
        let data = match (data, nested.nesting) {
            (Data::Null, Nesting::List | Nesting::Set) => Data::List(Vec::new()),
            (Data::Null, Nesting::Map) => Data::Map(Entries::new()),
            (Data::Null, Nesting::Group) => element(self, &[]),
            (data, _) => data,
        };
        self.count(nested, &data, position);
        data
    }

    fn count(&mut self, nested: &NestedBlock, data: &Data, position: Option<&Position>) {
        let count = match data {
            Data::List(items) => items.len() as u64,
            Data::Map(entries) if nested.nesting == Nesting::Map => entries.len() as u64,
            Data::Null => 0,
            Data::Map(_) => 1,
            _ => return,
        };
        let position = position.or(self.subject.position);
        if count < nested.min_items {
            let least = nested.min_items;
            self.fail(
                &format!("want at least {}, found {count}", blocks(least)),
                position,
            );
        } else if nested.max_items > 0 && count > nested.max_items {
            let most = nested.max_items;
            self.fail(
                &format!("want at most {}, found {count}", blocks(most)),
                position,
            );
        }
    }

    fn value(&mut self, kind: &Type, body: &Body, position: Option<&Position>) -> Data {
        match (kind, body) {
            (_, Body::Null) => Data::Null,
            (_, Body::Open(Open::Nothing)) if self.is_in_dynamic => {
                self.not_concrete("a part of a dynamic value", position)
            }
            (_, Body::Open(open)) => self.open(open, position),
            (Type::Bool, Body::Bool(value)) => Data::Bool(*value),
            (Type::Number, Body::Number(value)) => Data::Number(value.clone()),
            (Type::String, Body::String(value)) => Data::String(value.clone()),
            (Type::Dynamic, body) => self.dynamic(body, position),
            (Type::List(inner) | Type::Set(inner), Body::List(items)) => {
                let items = self.items(items, |s, item| {
                    s.value(inner, &item.body, item.position.as_ref())
                });
                collection(matches!(kind, Type::Set(_)), items)
            }
            (Type::Map(inner), Body::Struct(entries)) => {
                Data::Map(self.entries(entries, |s, body, position| s.value(inner, body, position)))
            }
            (Type::Tuple(kinds), Body::List(items)) if kinds.len() == items.len() => {
                let mut kinds = kinds.iter();
                Data::List(self.items(items, |s, item| match kinds.next() {
                    Some(kind) => s.value(kind, &item.body, item.position.as_ref()),
                    None => Data::Null,
                }))
            }
            (Type::Object(kinds, _), Body::Struct(entries)) => self.plain_object(kinds, entries),
            (kind, other) => self.mismatch(&word(kind), other, position),
        }
    }

    fn plain_object(&mut self, kinds: &BTreeMap<String, Type>, entries: &[Entry]) -> Data {
        let mut left: FxHashMap<&str, &Entry> =
            entries.iter().map(|e| (e.label.as_str(), e)).collect();
        let mut data = Entries::with_capacity(kinds.len());
        for (name, kind) in kinds {
            let mark = self.path.attribute(name);
            let value = match left.remove(name.as_str()) {
                Some(Entry {
                    body: Some(body),
                    position,
                    ..
                }) => self.value(kind, body, position.as_ref()),
                _ => Data::Null,
            };
            data.insert(name, value);
            self.path.cut(mark);
        }
        let entries: Vec<&Entry> = entries.iter().collect();
        self.strangers(&entries, &left);
        Data::Map(data)
    }

    fn dynamic(&mut self, body: &Body, position: Option<&Position>) -> Data {
        match dynamic::infer(body) {
            Ok(kind) => {
                let outer = std::mem::replace(&mut self.is_in_dynamic, true);
                let value = self.value(&kind, body, position);
                self.is_in_dynamic = outer;
                Data::Dynamic(Box::new(kind), Box::new(value))
            }
            Err(found) => {
                self.fail(
                    &format!("want a value that a provider accepts, found {found}"),
                    position,
                );
                Data::Null
            }
        }
    }

    fn items(
        &mut self,
        items: &[Item],
        mut convert: impl FnMut(&mut Self, &Item) -> Data,
    ) -> Vec<Data> {
        let mut data = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            let mark = self.path.index(index);
            data.push(match item.body {
                Body::Open(Open::Nothing) => {
                    self.not_concrete("an element of a list", item.position.as_ref())
                }
                _ => convert(self, item),
            });
            self.path.cut(mark);
        }
        data
    }

    fn entries(
        &mut self,
        entries: &[Entry],
        mut convert: impl FnMut(&mut Self, &Body, Option<&Position>) -> Data,
    ) -> Entries {
        let mut data = Vec::with_capacity(entries.len());
        for entry in entries {
            if let Some(body) = &entry.body {
                let mark = self.path.key(&entry.label);
                let position = entry.position.as_ref();
                let value = match body {
                    Body::Open(Open::Nothing) => self.not_concrete("an entry of a map", position),
                    body => convert(self, body, position),
                };
                data.push((&entry.label, value));
                self.path.cut(mark);
            }
        }
        Entries::from_iter(data)
    }

    /// Reports an open value that no provider will fill in.
    fn not_concrete(&mut self, place: &str, position: Option<&Position>) -> Data {
        let what = format!("value is not concrete, and no provider picks one for {place}; set it");
        self.fail(&what, position.or(self.subject.position));
        Data::Null
    }

    fn open(&mut self, open: &Open, position: Option<&Position>) -> Data {
        match open {
            Open::Node => Data::Unknown,
            Open::Nothing | Open::Null => Data::Null,
            Open::Fails(errors) => {
                self.errors.append(errors.clone());
                Data::Null
            }
            Open::Depends { on, tag } => {
                let mut error = Diagnostic::error(depends("value", on, *tag));
                if let Some(position) = position {
                    error.add_label(Label::new(position.clone(), None));
                }
                let is_own_attribute = on.starts_with(&format!("{}.", self.subject.name));
                if !tag && !is_own_attribute {
                    error.add_help(format!(
                        "give {on} a value, or mark one as its default with *"
                    ));
                }
                self.report(error.with_code(codes::NOT_CONCRETE));
                Data::Null
            }
        }
    }

    fn mismatch(&mut self, wanted: &str, found: &Body, position: Option<&Position>) -> Data {
        let mut what = format!("want {wanted}, found {}", found.kind());
        if let Body::Unfit { on, found } = found {
            what = format!("want {wanted}, found {on}, which is a {found}");
            if let Some(advice) = conversion(wanted, found, on) {
                what.push_str(&format!(": write {advice}"));
            }
        }
        self.fail(&what, position);
        Data::Null
    }
}

/// Builds a list unchanged, or a set sorted and without duplicates.
fn collection(set: bool, mut items: Vec<Data>) -> Data {
    if set {
        items.sort();
        items.dedup_by(|a, b| a == b && a.is_wholly_known());
    }
    Data::List(items)
}

fn blocks(count: u64) -> String {
    if count == 1 {
        "1 block".into()
    } else {
        format!("{count} blocks")
    }
}

/// Returns advice on converting a value from one type to another.
fn conversion(wanted: &str, found: &str, on: &str) -> Option<String> {
    Some(match (wanted, found) {
        ("string", "number" | "int" | "bool") => format!("\"\\({on})\""),
        ("number", "string") => format!("strconv.Atoi({on}), with import \"strconv\""),
        ("bool", "string") => format!("strconv.ParseBool({on}), with import \"strconv\""),
        ("list", _) => format!("[{on}]"),
        _ => return None,
    })
}

fn word(kind: &Type) -> String {
    match kind {
        Type::Bool => "bool".into(),
        Type::Number => "number".into(),
        Type::String => "string".into(),
        Type::Dynamic => "a value".into(),
        Type::List(_) | Type::Set(_) => "list".into(),
        Type::Tuple(items) => format!("a list of {}", items.len()),
        Type::Map(_) | Type::Object(..) => "struct".into(),
    }
}

#[cfg(test)]
mod tests;
