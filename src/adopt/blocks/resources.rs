//! Translates resources and data sources: their loops, attributes, blocks and lifecycles.

use super::{field_if, lifecycle_argument};
use crate::code::{Code, member, quote};
use crate::inputs::literal;
use crate::moved::steps;
use crate::providers::{Instance, REMOTE_STATE};
use crate::scope::Scope;
use pravo_hcl::{Attribute, Block, Body, Expr, Item, Kind};
use pravo_model::{Address, AttributeKind, Nesting, Type};
use std::collections::HashSet;

type Schema = pravo_model::Block;

/// The arguments and blocks of a resource that its provider does not get.
const META: [&str; 7] = [
    "count",
    "for_each",
    "provider",
    "depends_on",
    "lifecycle",
    "provisioner",
    "connection",
];

/// Returns the paths in `ignore_changes` of a resource, or `all`.
pub(crate) fn ignored(block: &Block) -> Vec<String> {
    let lifecycles = block
        .body
        .blocks()
        .filter(|inner| inner.name == "lifecycle");
    let path = |item: &Expr| {
        item.as_str()
            .map(str::to_owned)
            .or_else(|| Some(Address::from_steps(&steps(item)?).to_string()))
    };
    let lists = lifecycles.filter_map(|it| it.body.get("ignore_changes"));
    lists
        .flat_map(|list| match &*list.kind {
            Kind::Tuple(items) => items.iter().filter_map(|(item, _)| path(item)).collect(),
            _ => Vec::from_iter(path(list)),
        })
        .collect()
}

/// Returns a type as it is written for a provider, which takes a list for a set.
fn written(kind: &Type) -> Type {
    match kind {
        Type::List(inner) | Type::Set(inner) => Type::List(Box::new(written(inner))),
        Type::Map(inner) => Type::Map(Box::new(written(inner))),
        Type::Object(fields, _) => {
            let types = fields
                .iter()
                .map(|(name, kind)| (name.clone(), written(kind)));
            Type::Object(types.collect(), fields.keys().cloned().collect())
        }
        other => other.clone(),
    }
}

/// Returns true if the generated package lets an attribute of this type be null.
fn takes_null(kind: &Type) -> bool {
    match kind {
        Type::List(inner) | Type::Map(inner) => {
            matches!(**inner, Type::String | Type::Number | Type::Bool)
        }
        other => !matches!(other, Type::Object(..) | Type::Tuple(_)),
    }
}

impl Scope<'_> {
    pub(super) fn resource_block(&mut self, block: &Block) -> String {
        let (kind, name) = (&block.labels[0], self.label(&block.labels[1]));
        let (head, definition) = match block.name.as_str() {
            "resource" => (format!("{kind}:"), "Resource"),
            "data" => (format!("data: {}:", self.label(kind)), "Data"),
            _ => (format!("ephemeral: {}:", self.label(kind)), "Ephemeral"),
        };
        if kind == REMOTE_STATE {
            let text = "the outputs of this remote state are now a copy in secrets.cue. Use pravo.#RemoteOutputs once that root is adopted.";
            self.remark(block.line, "remote-state", text);
            return format!(
                "{head} {name}: {}",
                self.repeat(block, |scope| {
                    let has_copy = !scope.shared.job.instances.is_empty();
                    format!(
                        "{{outputs: {}}}",
                        if has_copy { "_" } else { scope.missing() }
                    )
                })
            );
        }
        let condition = self.enabled(block);
        let value = self.repeat(block, |scope| {
            let schema = scope.schema(block);
            let mut fields = scope.body(&block.body, schema.as_deref(), &META, Some(block));
            let waits_for = scope.depends_on(block);
            fields.extend(
                (!waits_for.is_empty()).then(|| format!("$depends_on: [{}]", waits_for.join(", "))),
            );
            fields.extend(scope.lifecycle(block));
            fields.extend(scope.preconditions(block));
            let definition = format!("{}.#{definition}.{kind}", Instance::of(block).key());
            if fields.is_empty() {
                definition
            } else {
                format!(
                    "{definition} & {}",
                    scope.enclose(['{', '}'], &fields, true)
                )
            }
        });
        format!("{head} {}", field_if(condition, &name, &value))
    }

    /// Returns the condition under which a resource or a module exists, if it has one.
    pub(super) fn enabled(&mut self, block: &Block) -> Option<String> {
        Some(
            self.inline(lifecycle_argument(block, "enabled")?, &Type::Bool)
                .text,
        )
    }

    /// Returns the value of a block: what `one` gives, in a loop if it has `count` or `for_each`.
    pub(super) fn repeat(
        &mut self,
        block: &Block,
        one: impl FnOnce(&mut Self) -> String,
    ) -> String {
        if let Some(collection) = block.body.get("for_each") {
            let clause = self.clause(collection, (Some("k"), "v"), false);
            let key = if *clause.key.kind() == Type::String {
                format!("({})", clause.key.text)
            } else {
                format!("\"\\({})\"", clause.key.text)
            };
            let name = Code::new(clause.key.text, Type::String);
            self.bindings.extend([
                ("each.key".to_owned(), name),
                ("each.value".to_owned(), clause.value),
            ]);
            return format!("{{{} {{\n{key}: {}\n}}}}", clause.text, one(self));
        }
        let Some(count) = block.body.get("count") else {
            return one(self);
        };
        let is =
            |value: &Expr, digit: &str| matches!(&*value.kind, Kind::Number(text) if text == digit);
        let (clause, index) = match &*count.kind {
            Kind::Conditional(test, a, b) if is(a, "1") && is(b, "0") => (
                format!("if {}", self.inline(test, &Type::Bool).text),
                "0".to_owned(),
            ),
            Kind::Conditional(test, a, b) if is(a, "0") && is(b, "1") => (
                format!(
                    "if !{}",
                    self.inline(test, &Type::Bool).operand(crate::code::PRIMARY)
                ),
                "0".to_owned(),
            ),
            _ => {
                let (count, index) = (self.inline(count, &Type::Number).text, self.variable("i"));
                (
                    format!("for {index} in {}(0, {count}, 1)", member("list.Range")),
                    index,
                )
            }
        };
        self.bindings
            .push(("count.index".to_owned(), Code::new(index, Type::Number)));
        format!("[{clause} {{\n{}\n}}]", one(self))
    }

    /// Returns the references that a resource or a module waits for.
    pub(super) fn depends_on(&mut self, block: &Block) -> Vec<String> {
        self.references(block.body.get("depends_on"))
    }

    fn references(&mut self, list: Option<&Expr>) -> Vec<String> {
        let Some(Kind::Tuple(items)) = list.map(|it| &*it.kind) else {
            return Vec::new();
        };
        items
            .iter()
            .map(|(item, _)| {
                // Terraform 0.11 wrote references in quotes.
                let unquoted = item
                    .as_str()
                    .and_then(|text| pravo_hcl::parse_expression(text).ok());
                self.expr(unquoted.as_ref().unwrap_or(item), &Type::Dynamic)
                    .text
            })
            .collect()
    }

    fn lifecycle(&mut self, block: &Block) -> Option<String> {
        let mut fields = Vec::new();
        for (name, default) in [
            ("create_before_destroy", false),
            ("prevent_destroy", false),
            ("destroy", true),
        ] {
            let given = lifecycle_argument(block, name);
            if let Some(value) = given.filter(|value| *value.kind != Kind::Bool(default)) {
                fields.push(format!("{name}: {}", self.inline(value, &Type::Bool).text));
            }
        }

        let triggers = self.references(lifecycle_argument(block, "replace_triggered_by"));
        for trigger in &triggers {
            let named = self.folder.block(&format!("resource.{trigger}"));
            if named.is_some_and(|it| it.body.get("count").or(it.body.get("for_each")).is_some()) {
                let text = format!(
                    "adding or removing an instance of {trigger} now replaces this resource too. \
                     List an attribute of the instances that matter."
                );
                self.remark(block.line, "lifecycle", text);
            }
        }
        if !triggers.is_empty() {
            fields.push(format!("replace_triggered_by: [{}]", triggers.join(", ")));
        }

        match &ignored(block)[..] {
            [] => {}
            [all] if all == "all" => fields.push("ignore_changes: \"all\"".to_owned()),
            paths => fields.push(format!(
                "ignore_changes: [{}]",
                Vec::from_iter(paths.iter().map(|it| quote(it))).join(", ")
            )),
        }
        match &fields[..] {
            [] => None,
            [only] => Some(format!("$lifecycle: {only}")),
            _ => Some(format!(
                "$lifecycle: {}",
                self.enclose(['{', '}'], &fields, true)
            )),
        }
    }

    /// Returns the fields for the attributes and blocks of a body. `owner` is its resource, unless
    /// the body is that of a nested block.
    pub(super) fn body(
        &mut self,
        body: &Body,
        schema: Option<&Schema>,
        skipped: &[&str],
        owner: Option<&Block>,
    ) -> Vec<String> {
        let (mut fields, mut done) = (
            Vec::new(),
            HashSet::<&str>::from_iter(skipped.iter().copied()),
        );
        for item in &body.items {
            match item {
                Item::Attribute(attribute) if done.insert(&attribute.name) => {
                    let field = self.attribute(attribute, schema, owner);
                    fields.push(self.commented(&attribute.comments, &field));
                }
                Item::Block(first) if done.insert(block_name(first)) => {
                    let all = Vec::from_iter(
                        body.blocks()
                            .filter(|it| block_name(it) == block_name(first)),
                    );
                    let field = self.nested_blocks(&all, schema);
                    fields.push(self.commented(&first.comments, &field));
                }
                _ => {}
            }
        }
        fields.extend(
            body.last_comments
                .iter()
                .map(|line| crate::code::comment(line).trim_end().to_owned()),
        );
        fields.retain(|field| !field.trim().is_empty());
        fields
    }

    fn attribute(
        &mut self,
        attribute: &Attribute,
        schema: Option<&Schema>,
        owner: Option<&Block>,
    ) -> String {
        let Attribute { name, value, .. } = attribute;
        let declared = schema.and_then(|block| block.attribute(name));
        let kind = declared.map_or(Type::Dynamic, |it| written(&it.kind.implied_type()));
        let label = self.label(name);
        // The provider fills in a computed attribute only if it is left out.
        let omits_null = !takes_null(&kind) || declared.is_some_and(|it| it.computed);
        if let Kind::Conditional(test, then, otherwise) = &*value.kind
            && (*then.kind == Kind::Null || *otherwise.kind == Kind::Null)
        {
            let test = self.inline(test, &Type::Bool);
            let (test, value) = if *otherwise.kind == Kind::Null {
                (test.text, then)
            } else {
                (
                    format!("!{}", test.operand(crate::code::PRIMARY)),
                    otherwise,
                )
            };
            let code = self.value(value, &kind);
            return format!("if {test} {{{}}}", self.field(&label, &code, omits_null));
        }
        let (gaps, remarks) = (self.gaps, self.remarks.len());
        let mut code = self.value(value, &kind);
        let is_public = declared.is_some_and(|it| {
            !it.sensitive && matches!(it.kind, AttributeKind::Value(_)) && kind != Type::Dynamic
        });
        if self.gaps > gaps
            && let Some(recorded) = owner
                .filter(|_| is_public)
                .and_then(|owner| self.recorded(owner, name))
        {
            self.remarks
                .truncate(remarks.max(self.remarks_in_comments()));
            self.remark(
                value.line,
                "fixed",
                format!("{name} can't be translated, so it is fixed to its value in the state."),
            );
            code = self.value(&literal(&recorded), &kind);
        }
        self.field(&label, &code, omits_null)
    }

    /// Returns the value that all instances of a resource have for an attribute, unless it is
    /// secret.
    fn recorded(&self, block: &Block, attribute: &str) -> Option<serde_json::Value> {
        let job = self.shared.job;
        let own = job
            .instances
            .iter()
            .filter(|(name, _)| [&name.kind, &name.name] == [&block.labels[0], &block.labels[1]]);
        let records = own
            .filter(|(name, _)| name.modules.is_empty())
            .map(|(_, record)| record);
        let is_marked = |path: &String| path.split(['.', '[']).next() == Some(attribute);
        let mut values = records.map(|it| {
            (!it.extras.sensitive.iter().any(is_marked))
                .then(|| it.attributes.value()[attribute].take())
        });
        let first = values.next()??;
        values
            .all(|other| other.as_ref() == Some(&first))
            .then_some(first)
    }

    /// Returns the one field for all blocks of a name, `dynamic` ones included.
    fn nested_blocks(&mut self, blocks: &[&Block], outer: Option<&Schema>) -> String {
        let name = block_name(blocks[0]);
        let (nesting, schema) = outer.and_then(|outer| inner_schema(outer, name)).unzip();
        let is_single = matches!(nesting, Some(Nesting::Single | Nesting::Group));
        let mut parts = Vec::new();
        for (at, block) in blocks.iter().enumerate() {
            let (clause, label, body) = self.nested(|scope| {
                let (clause, body) = match (
                    block.name.as_str(),
                    block.body.get("for_each"),
                    block.body.blocks().next(),
                ) {
                    ("dynamic", Some(collection), Some(content)) => {
                        (Some(scope.dynamic(block, collection)), &content.body)
                    }
                    _ => (None, &block.body),
                };
                let fields = scope.body(body, schema.as_ref(), &[], None);
                (
                    clause,
                    scope.label(name),
                    scope.enclose(['{', '}'], &fields, true),
                )
            });
            let part = match (clause, is_single) {
                (Some(clause), true) => format!("{clause} {{\n{label}: {body}\n}}"),
                (None, true) => format!("{label}: {body}"),
                (Some(clause), false) => format!("{clause} {body}"),
                (None, false) => body,
            };
            let has_comments = at > 0 && !block.comments.above.is_empty();
            parts.push(if has_comments {
                format!("\n{}", self.commented(&block.comments, &part).trim())
            } else {
                part
            });
        }
        if is_single {
            parts.join("\n")
        } else {
            format!("{}: [{}]", self.label(name), parts.join(", "))
        }
    }

    /// Begins the loop of a `dynamic` block.
    fn dynamic(&mut self, block: &Block, collection: &Expr) -> String {
        let iterator = match block.body.get("iterator").map(|it| &*it.kind) {
            Some(Kind::Name(name)) => name.as_str(),
            _ => block_name(block),
        };
        let clause = self.clause(collection, (Some("k"), iterator), true);
        self.bindings.extend([
            (format!("{iterator}.key"), clause.key),
            (format!("{iterator}.value"), clause.value),
        ]);
        clause.text
    }
}

fn block_name(block: &Block) -> &str {
    block
        .labels
        .first()
        .filter(|_| block.name == "dynamic")
        .unwrap_or(&block.name)
}

/// Returns the schema of a nested block. Some providers take blocks for an attribute of objects.
fn inner_schema(outer: &Schema, name: &str) -> Option<(Nesting, Schema)> {
    if let Some(nested) = outer.nested(name) {
        return Some((nested.nesting, nested.block.clone()));
    }
    let attribute = outer.attribute(name)?;
    let Type::Object(fields, _) = crate::expr::element_of(&attribute.kind.implied_type()).clone()
    else {
        return None;
    };
    let field = |(name, kind)| pravo_model::Attribute {
        name,
        kind: AttributeKind::Value(kind),
        ..attribute.clone()
    };
    Some((
        Nesting::List,
        Schema {
            attributes: fields.into_iter().map(field).collect(),
            ..Schema::default()
        },
    ))
}
