//! Converts the body of a node to the configuration object that its provider takes.
//!
//! The specification calls [`convert`] whenever it is asked for the configuration of a node or a
//! provider.
//!
//! The result has exactly the shape of the schema, with its sets sorted, so equal configurations
//! have equal hashes. A value is unknown only if it waits for another node. After a mistake the
//! conversion goes on with null in that place, so that all mistakes are reported at once.
//!
//! Read next: `body.rs` reads a body from the evaluator, and `config/dynamic.rs` infers missing
//! types.

mod dynamic;
mod path;

use crate::codes;
use crate::cue::body::{Body, Entry, Item, Open};
use crate::cue::explain::{EVALUATING, as_cue_prints};
use crate::cue::reason::depends;
use crate::{Position, SpecErrors};
use path::Path;
use pravo_model::{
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
        .filter(|entry| !entry.label.starts_with('$'))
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

/// The fields of a struct, by their labels.
type Fields<'a> = FxHashMap<&'a str, &'a Entry>;

/// The walk through one body, with the mistakes so far.
struct Conversion<'a> {
    subject: &'a Subject<'a>,
    /// The path of the value that is being converted.
    path: Path,
    /// The required fields that are missing. They are reported first, as one group.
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
        if error.position.is_none()
            && let Some(position) = self.subject.position
        {
            error.add_label(Label::new(position.clone(), None));
        }
        self.errors.0.push(error);
    }

    /// Runs a conversion with the name of an attribute added to the current path.
    fn in_attribute<T>(&mut self, name: &str, convert: impl FnOnce(&mut Self) -> T) -> T {
        let outer = self.path.attribute(name);
        let result = convert(self);
        self.path.cut(outer);
        result
    }

    /// Converts the fields of a block: its attributes, and then its nested blocks.
    fn block(&mut self, block: &Block, entries: &[&Entry]) -> Data {
        let mut unused = by_label(entries.iter().copied());
        let mut data = self.attributes(&block.attributes, &mut unused);

        for nested in &block.blocks {
            let entry = unused.remove(nested.name.as_str());
            let value = self.in_attribute(&nested.name, |this| this.nested_block(nested, entry));
            data.insert(nested.name.clone(), value);
        }

        self.refuse_unknown_fields(entries.iter().copied(), &unused);
        Data::Map(data)
    }

    /// Converts one object of a nested attribute, whose fields have schemas of their own.
    fn object(&mut self, attributes: &[Attribute], entries: &[Entry]) -> Data {
        let mut unused = by_label(entries);
        let data = self.attributes(attributes, &mut unused);

        self.refuse_unknown_fields(entries, &unused);
        Data::Map(data)
    }

    /// Converts each attribute of a schema, and takes its field out of `unused`.
    fn attributes(&mut self, attributes: &[Attribute], unused: &mut Fields<'_>) -> Entries {
        let mut data = Entries::with_capacity(attributes.len());
        for attribute in attributes {
            let entry = unused.remove(attribute.name.as_str());
            let value = self.in_attribute(&attribute.name, |this| this.attribute(attribute, entry));
            data.insert(&attribute.name, value);
        }
        data
    }

    /// Reports the fields that the schema had no use for, in the order in which they are written.
    fn refuse_unknown_fields<'e>(
        &mut self,
        entries: impl IntoIterator<Item = &'e Entry>,
        unused: &Fields<'_>,
    ) {
        for entry in entries {
            if unused.contains_key(entry.label.as_str()) {
                let position = entry.position.as_ref();
                self.in_attribute(&entry.label, |this| {
                    this.fail("the provider has no such attribute", position)
                });
            }
        }
    }

    /// Converts one attribute, and checks that it is set if it has to be, and only if it may be.
    fn attribute(&mut self, attribute: &Attribute, entry: Option<&Entry>) -> Data {
        let body = entry.and_then(|entry| entry.body.as_ref());
        let position = entry.and_then(|entry| entry.position.as_ref());

        let errors_before = self.errors.0.len();
        let data = match (body, &attribute.kind) {
            (None, _) => Data::Null,
            (Some(body), AttributeKind::Value(kind)) => self.value(kind, body, position),
            (Some(body), AttributeKind::Nested(nesting, inner)) => {
                let element = |this: &mut Self, entries: &[Entry]| this.object(inner, entries);
                self.by_nesting(*nesting, body, position, &element)
            }
        };

        // A null that stands for a wrong value has its error already.
        let is_unset = data.is_null() && self.errors.0.len() == errors_before;
        let is_read_only = attribute.is_only_computed();
        let is_required_by_cue =
            !is_read_only && entry.is_some_and(|it| it.is_required || it.body.is_none());
        let provider_may_pick = self.subject.has_answer && !attribute.write_only;

        if is_unset && (attribute.required || is_required_by_cue) {
            let error = missing_field(&self.path.to_string(), self.subject.position);
            self.missing.push(error);
        } else if !provider_may_pick && entry.is_some_and(|it| it.rejects_null) {
            self.not_concrete("this attribute", position);
        }

        if is_read_only && self.subject.copy {
            return Data::Null;
        }
        if is_read_only && !data.is_null() {
            self.fail("only the provider sets this attribute; remove it", position);
        }
        data
    }

    /// Converts a nested object or block according to its nesting mode.
    fn by_nesting(
        &mut self,
        nesting: Nesting,
        body: &Body,
        position: Option<&Position>,
        element: &dyn Fn(&mut Self, &[Entry]) -> Data,
    ) -> Data {
        match (nesting, body) {
            (_, Body::Null) => Data::Null,
            (_, Body::Open(open)) => self.open_value(open, position),

            (Nesting::Single | Nesting::Group, Body::Struct(entries)) => element(self, entries),
            (Nesting::List | Nesting::Set, Body::List(items)) => {
                let items = self.items(items, |this, item| match &item.body {
                    Body::Struct(entries) => element(this, entries),
                    other => {
                        this.by_nesting(Nesting::Single, other, item.position.as_ref(), element)
                    }
                });
                collection(nesting == Nesting::Set, items)
            }
            (Nesting::Map, Body::Struct(entries)) => {
                Data::Map(self.entries(entries, |this, body, position| {
                    this.by_nesting(Nesting::Single, body, position, element)
                }))
            }

            (Nesting::List | Nesting::Set, other) => self.wrong_type("list", other, position),
            (_, other) => self.wrong_type("struct", other, position),
        }
    }

    /// Converts the blocks of one type, and checks their number.
    fn nested_block(&mut self, nested: &NestedBlock, entry: Option<&Entry>) -> Data {
        let body = entry.and_then(|entry| entry.body.as_ref());
        let position = entry.and_then(|entry| entry.position.as_ref());
        let element = |this: &mut Self, entries: &[Entry]| {
            let entries: Vec<&Entry> = entries.iter().collect();
            this.block(&nested.block, &entries)
        };

        let data = match body {
            Some(body) => self.by_nesting(nested.nesting, body, position, &element),
            None => Data::Null,
        };

        // Providers expect an empty collection or group where no block is written.
        let data = match (data, nested.nesting) {
            (Data::Null, Nesting::List | Nesting::Set) => Data::List(Vec::new()),
            (Data::Null, Nesting::Map) => Data::Map(Entries::new()),
            (Data::Null, Nesting::Group) => element(self, &[]),
            (data, _) => data,
        };

        self.check_block_count(nested, &data, position);
        data
    }

    fn check_block_count(
        &mut self,
        nested: &NestedBlock,
        data: &Data,
        position: Option<&Position>,
    ) {
        let count = match data {
            Data::List(items) => items.len() as u64,
            Data::Map(entries) if nested.nesting == Nesting::Map => entries.len() as u64,
            Data::Null => 0,
            Data::Map(_) => 1,
            _ => return,
        };

        let position = position.or(self.subject.position);
        let wanted = if count < nested.min_items {
            format!("at least {}", counted_blocks(nested.min_items))
        } else if nested.max_items > 0 && count > nested.max_items {
            format!("at most {}", counted_blocks(nested.max_items))
        } else {
            return;
        };
        self.fail(&format!("want {wanted}, found {count}"), position);
    }

    /// Converts a value to a type. Unlike Terraform, it turns no scalar into another.
    fn value(&mut self, kind: &Type, body: &Body, position: Option<&Position>) -> Data {
        match (kind, body) {
            (_, Body::Null) => Data::Null,
            (_, Body::Open(Open::Nothing)) if self.is_in_dynamic => {
                self.not_concrete("a part of a dynamic value", position)
            }
            (_, Body::Open(open)) => self.open_value(open, position),

            (Type::Bool, Body::Bool(value)) => Data::Bool(*value),
            (Type::Number, Body::Number(value)) => Data::Number(value.clone()),
            (Type::String, Body::String(value)) => Data::String(value.clone()),
            (Type::Dynamic, body) => self.dynamic(body, position),

            (Type::List(inner) | Type::Set(inner), Body::List(items)) => {
                let items = self.items(items, |this, item| {
                    this.value(inner, &item.body, item.position.as_ref())
                });
                collection(matches!(kind, Type::Set(_)), items)
            }
            (Type::Map(inner), Body::Struct(entries)) => {
                Data::Map(self.entries(entries, |this, body, position| {
                    this.value(inner, body, position)
                }))
            }
            (Type::Tuple(kinds), Body::List(items)) if kinds.len() == items.len() => {
                let mut kinds = kinds.iter();
                Data::List(self.items(items, |this, item| match kinds.next() {
                    Some(kind) => this.value(kind, &item.body, item.position.as_ref()),
                    None => Data::Null,
                }))
            }
            (Type::Object(kinds, _), Body::Struct(entries)) => self.plain_object(kinds, entries),

            (kind, other) => self.wrong_type(&type_name(kind), other, position),
        }
    }

    /// Converts a value of an object type, whose fields have only types.
    fn plain_object(&mut self, kinds: &BTreeMap<String, Type>, entries: &[Entry]) -> Data {
        let mut unused = by_label(entries);

        let mut data = Entries::with_capacity(kinds.len());
        for (name, kind) in kinds {
            let mut value = Data::Null;
            if let Some(entry) = unused.remove(name.as_str())
                && let Some(body) = &entry.body
            {
                let position = entry.position.as_ref();
                value = self.in_attribute(name, |this| this.value(kind, body, position));
            }
            data.insert(name, value);
        }

        self.refuse_unknown_fields(entries, &unused);
        Data::Map(data)
    }

    /// Converts a value for which the schema allows any type. The result carries the type that it
    /// has.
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

    /// Converts each element of a list.
    fn items(
        &mut self,
        items: &[Item],
        mut convert: impl FnMut(&mut Self, &Item) -> Data,
    ) -> Vec<Data> {
        let mut data = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            let outer = self.path.index(index);
            data.push(match item.body {
                Body::Open(Open::Nothing) => {
                    self.not_concrete("an element of a list", item.position.as_ref())
                }
                _ => convert(self, item),
            });
            self.path.cut(outer);
        }
        data
    }

    /// Converts each entry of a map.
    fn entries(
        &mut self,
        entries: &[Entry],
        mut convert: impl FnMut(&mut Self, &Body, Option<&Position>) -> Data,
    ) -> Entries {
        let mut data = Vec::with_capacity(entries.len());
        for entry in entries {
            if let Some(body) = &entry.body {
                let outer = self.path.key(&entry.label);
                let position = entry.position.as_ref();
                let value = match body {
                    Body::Open(Open::Nothing) => self.not_concrete("an entry of a map", position),
                    body => convert(self, body, position),
                };
                data.push((&entry.label, value));
                self.path.cut(outer);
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

    /// Converts a value that is not concrete: to unknown if it waits for a node, and otherwise to
    /// null.
    fn open_value(&mut self, open: &Open, position: Option<&Position>) -> Data {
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

    fn wrong_type(&mut self, wanted: &str, found: &Body, position: Option<&Position>) -> Data {
        let mut what = format!("want {wanted}, found {}", found.kind());
        if let Body::Unfit { on, found } = found {
            what = format!("want {wanted}, found {on}, which is a {found}");
            if let Some(advice) = conversion_advice(wanted, found, on) {
                what.push_str(&format!(": write {advice}"));
            }
        }
        self.fail(&what, position);
        Data::Null
    }
}

fn by_label<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> Fields<'a> {
    entries
        .into_iter()
        .map(|entry| (entry.label.as_str(), entry))
        .collect()
}

/// Builds a list unchanged, or a set sorted and without duplicates.
fn collection(set: bool, mut items: Vec<Data>) -> Data {
    if set {
        items.sort();
        // Two unknown elements may still turn out to differ.
        items.dedup_by(|a, b| a == b && a.is_wholly_known());
    }
    Data::List(items)
}

fn counted_blocks(count: u64) -> String {
    if count == 1 {
        "1 block".into()
    } else {
        format!("{count} blocks")
    }
}

/// Returns advice on converting a value from one type to another.
fn conversion_advice(wanted: &str, found: &str, on: &str) -> Option<String> {
    Some(match (wanted, found) {
        ("string", "number" | "int" | "bool") => format!("\"\\({on})\""),
        ("number", "string") => format!("strconv.Atoi({on}), with import \"strconv\""),
        ("bool", "string") => format!("strconv.ParseBool({on}), with import \"strconv\""),
        ("list", _) => format!("[{on}]"),
        _ => return None,
    })
}

fn type_name(kind: &Type) -> String {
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
