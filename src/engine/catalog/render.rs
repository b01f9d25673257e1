//! Renders the result of looking up a type: its attributes, and a skeleton in CUE.

use super::{Category, Found, SchemaEntry, inner_block};
use pravo_render::text::label;
use pravo_spec::generate::package_name;
use pravo_state::diagnostic::with_version;
use pravo_state::text::one_line;
use pravo_state::{Attribute, AttributeKind, Block, NestedBlock, Nesting, Type};
use serde_json::{Value, json};

const REQUIRED: &str = "required";
const OPTIONAL: &str = "optional";
const READ_ONLY: &str = "read-only";

/// An attribute or a nested block.
struct Field<'a> {
    name: &'a str,
    usage: &'static str,
    /// Its type in CUE, with `{…}` for an object.
    kind: String,
    flags: Vec<&'static str>,
    description: &'a str,
}

/// Returns the text for people.
pub(super) fn text(found: &Found) -> String {
    let (entry, namesakes, path, block) = match found {
        Found::Matches(entries) => return list(entries),
        Found::Exact {
            entry,
            namesakes,
            path,
            block,
        } => (entry, namesakes, path, block),
    };
    let name = [std::slice::from_ref(&entry.name), path].concat().join(".");
    let mut out = format!(
        "{name}: {}{}\n",
        if path.is_empty() { "" } else { "block of the " },
        origin(entry)
    );
    out.extend(block.deprecated.then_some("It is deprecated.\n"));
    out.extend(block.description.lines().map(|line| format!("{line}\n")));
    out.push_str(&format!("\n{}\n", skeleton(entry, path, block)));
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
            out.push_str(&format!("  {}: {}", label(field.name), field.kind));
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
    if let Some(field) = fields.iter().find(|field| field.kind.contains("{…}")) {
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

/// Returns the same as a document.
pub(super) fn document(found: &Found) -> Value {
    match found {
        Found::Matches(entries) => json!({ "matches": entries }),
        Found::Exact {
            entry,
            namesakes,
            path,
            block,
        } => {
            let fields = fields(block).into_iter().map(|field| {
                json!({
                    "name": field.name,
                    "type": field.kind,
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
                "skeleton": skeleton(entry, path, block),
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

fn fields(block: &Block) -> Vec<Field<'_>> {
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
        kind: match &attribute.kind {
            AttributeKind::Value(kind) => type_text(kind),
            AttributeKind::Nested(nesting, _) => nested_text(*nesting),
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
        kind: nested_text(nested.nesting),
        flags: flags.into_iter().filter(|it| it.1).map(|it| it.0).collect(),
        description: &nested.block.description,
    }
}

fn nested_text(nesting: Nesting) -> String {
    let text = match nesting {
        Nesting::Single | Nesting::Group => "{…}",
        Nesting::List | Nesting::Set => "[...{…}]",
        Nesting::Map => "{[string]: {…}}",
    };
    text.to_owned()
}

fn type_text(kind: &Type) -> String {
    match kind {
        Type::Bool => "bool".to_owned(),
        Type::Number => "number".to_owned(),
        Type::String => "string".to_owned(),
        Type::Dynamic => "_".to_owned(),
        Type::List(inner) | Type::Set(inner) => format!("[...{}]", type_text(inner)),
        Type::Map(inner) => format!("{{[string]: {}}}", type_text(inner)),
        Type::Object(..) => "{…}".to_owned(),
        Type::Tuple(kinds) => format!(
            "[{}]",
            Vec::from_iter(kinds.iter().map(type_text)).join(", ")
        ),
    }
}

/// Returns a declaration with the required fields, each set to its type.
fn skeleton(entry: &SchemaEntry, path: &[String], block: &Block) -> String {
    let package = package_name(entry.provider.rsplit('/').next().unwrap_or_default());
    let instance = format!("${}", package.trim_end_matches('_'));
    let declare = |definition: &str| {
        format!(
            "example: {instance}.#{definition}.{} & ",
            label(&entry.name)
        )
    };
    let head = match entry.category {
        _ if !path.is_empty() => String::new(),
        Category::Provider => format!("{instance}: {package}.#Provider & "),
        Category::Resource => declare("Resource"),
        Category::Data => declare("Data"),
        Category::Ephemeral => declare("Ephemeral"),
        Category::Function => declare("Function"),
        Category::Module => format!(
            "example: {}.#Module\nexample: inputs: ",
            package_name(&entry.name)
        ),
    };
    head + &required(block)
}

fn required(block: &Block) -> String {
    let mut body = String::new();
    for field in fields(block).iter().filter(|field| field.usage == REQUIRED) {
        let inner = inner_block(block, field.name).map(|inner| required(&inner));
        let kind = field.kind.replace("[...{…}]", "[{…}]");
        let kind = kind.replace("{…}", inner.as_deref().unwrap_or("{}"));
        body.push_str(&format!(
            "\n\t{}: {}",
            label(field.name),
            kind.replace('\n', "\n\t")
        ));
    }
    if body.is_empty() {
        "{}".to_owned()
    } else {
        format!("{{{body}\n}}")
    }
}
