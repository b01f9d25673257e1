//! Renders the result of looking up a type: its attributes, and a skeleton.

use super::{Category, Found, SchemaEntry, cue, terraform};
use pravo_model::diagnostic::with_version;
use pravo_model::text::one_line;
use pravo_model::{Attribute, AttributeKind, Block, NestedBlock, Nesting, Syntax, Type};
use serde_json::{Value, json};

pub(super) const REQUIRED: &str = "required";
const OPTIONAL: &str = "optional";
const READ_ONLY: &str = "read-only";

/// An attribute or a nested block.
pub(super) struct Field<'a> {
    pub(super) name: &'a str,
    pub(super) usage: &'static str,
    pub(super) shape: Shape<'a>,
    flags: Vec<&'static str>,
    description: &'a str,
}

/// The type of a field.
#[derive(Clone, Copy)]
pub(super) enum Shape<'a> {
    Value(&'a Type),
    /// An attribute with nested attributes.
    Objects(Nesting),
    Blocks(Nesting),
}

impl Field<'_> {
    fn line(&self, syntax: Syntax) -> String {
        match syntax {
            Syntax::Cue => cue::line(self.name, self.shape),
            Syntax::Terraform => terraform::line(self.name, self.shape),
        }
    }
}

/// Returns the text for people, in the language of the root.
pub(super) fn text(found: &Found, syntax: Syntax) -> String {
    let (entry, namesakes, path, declaration, block) = match found {
        Found::Matches(entries) => return list(entries),
        Found::Exact {
            entry,
            namesakes,
            path,
            declaration,
            block,
        } => (entry, namesakes, path, declaration, block),
    };
    let name = [std::slice::from_ref(&entry.name), path].concat().join(".");
    let mut out = format!(
        "{name}: {}{}\n",
        if path.is_empty() { "" } else { "block of the " },
        origin(entry)
    );
    out.extend(block.deprecated.then_some("It is deprecated.\n"));
    out.extend(block.description.lines().map(|line| format!("{line}\n")));

    let skeleton = match syntax {
        Syntax::Cue => cue::skeleton(entry, path, block),
        Syntax::Terraform => terraform::skeleton(entry, declaration.as_deref(), block),
    };
    out.push_str(&format!("\n{skeleton}\n"));

    let fields = fields(block);
    for (usage, heading) in [
        (REQUIRED, "Required"),
        (OPTIONAL, "Optional"),
        (READ_ONLY, "Read-only"),
    ] {
        let mut fields = fields
            .iter()
            .filter(|field| field.usage == usage)
            .peekable();
        out.extend(fields.peek().map(|_| format!("\n{heading}:\n")));
        for field in fields {
            out.push_str(&format!("  {}", field.line(syntax)));
            out.extend(
                (!field.flags.is_empty()).then(|| format!("  ({})", field.flags.join(", "))),
            );
            let lines = field
                .description
                .lines()
                .filter(|line| !line.trim().is_empty());
            out.extend(lines.map(|line| format!("\n      {}", line.trim())));
            out.push('\n');
        }
    }

    if let Some(field) = fields
        .iter()
        .find(|field| field.line(syntax).contains("{…}"))
    {
        let example = format!("{name}.{}", field.name);
        out.push_str(&format!(
            "\nTo see the fields of a {{…}}, look up its path, such as {example}.\n"
        ));
    }
    for other in namesakes {
        let kind = json!(other.category);
        out.push_str(&format!(
            "\nThere is also a {}; its kind is {kind}.\n",
            origin(other)
        ));
    }
    out
}

/// Returns the same as a document. Its types and its skeleton are in CUE for every root.
pub(super) fn document(found: &Found) -> Value {
    match found {
        Found::Matches(entries) => json!({ "matches": entries }),
        Found::Exact {
            entry,
            namesakes,
            path,
            block,
            ..
        } => {
            let fields = fields(block).into_iter().map(|field| {
                json!({
                    "name": field.name,
                    "type": cue::shape_text(field.shape),
                    "usage": field.usage,
                    "flags": field.flags,
                    "description": field.description,
                })
            });
            json!({
                "type": entry,
                "path": path,
                "description": block.description,
                "deprecated": block.deprecated,
                "attributes": Vec::from_iter(fields),
                "skeleton": cue::skeleton(entry, path, block),
                "namesakes": namesakes,
            })
        }
    }
}

fn list(entries: &[SchemaEntry]) -> String {
    let width = entries
        .iter()
        .map(|entry| entry.name.len())
        .max()
        .unwrap_or(0);
    let line =
        |entry: &SchemaEntry| format!("{:width$}  {}\n", one_line(&entry.name), origin(entry));
    entries.iter().map(line).collect()
}

/// Returns a phrase such as `data source of hashicorp/aws v6.46.0`.
fn origin(entry: &SchemaEntry) -> String {
    let what = match entry.category {
        Category::Provider => "provider",
        Category::Resource => "resource of",
        Category::Data => "data source of",
        Category::Ephemeral => "ephemeral resource of",
        Category::Function => "function of",
        Category::Module => return format!("module from {}", one_line(&entry.provider)),
    };
    let source = entry
        .provider
        .split_once('/')
        .map_or(&*entry.provider, |it| it.1);
    format!(
        "{what} {}",
        with_version(source, entry.version.as_deref().unwrap_or_default())
    )
}

pub(super) fn fields(block: &Block) -> Vec<Field<'_>> {
    let attributes = block.attributes.iter().map(attribute_field);
    let mut fields = Vec::from_iter(attributes.chain(block.blocks.iter().map(block_field)));
    fields.sort_by_key(|field| field.name);
    fields
}

fn attribute_field(attribute: &Attribute) -> Field<'_> {
    let flags = [
        (
            "computed if unset",
            attribute.computed && attribute.optional,
        ),
        ("sensitive", attribute.sensitive),
        ("write-only", attribute.write_only),
        ("deprecated", attribute.deprecated),
    ];
    Field {
        name: &attribute.name,
        usage: match (attribute.required, attribute.optional) {
            (true, _) => REQUIRED,
            (_, true) => OPTIONAL,
            _ => READ_ONLY,
        },
        shape: match &attribute.kind {
            AttributeKind::Value(kind) => Shape::Value(kind),
            AttributeKind::Nested(nesting, _) => Shape::Objects(*nesting),
        },
        flags: flags.into_iter().filter(|it| it.1).map(|it| it.0).collect(),
        description: &attribute.description,
    }
}

fn block_field(nested: &NestedBlock) -> Field<'_> {
    let flags = [
        ("block", true),
        ("at most one", nested.max_items == 1),
        ("deprecated", nested.block.deprecated),
    ];
    Field {
        name: &nested.name,
        usage: if nested.min_items > 0 {
            REQUIRED
        } else {
            OPTIONAL
        },
        shape: Shape::Blocks(nested.nesting),
        flags: flags.into_iter().filter(|it| it.1).map(|it| it.0).collect(),
        description: &nested.block.description,
    }
}
