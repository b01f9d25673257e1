//! Writes the types and the skeleton of a schema in CUE.

use super::render::{REQUIRED, Shape, fields};
use super::{Category, SchemaEntry, inner_block};
use pravo_model::{Block, Nesting, Type};
use pravo_render::text::label;
use pravo_spec::generate::package_name;

/// Returns a field with its type.
pub(super) fn line(name: &str, shape: Shape<'_>) -> String {
    format!("{}: {}", label(name), shape_text(shape))
}

/// Returns a type, with `{…}` for an object.
pub(super) fn shape_text(shape: Shape<'_>) -> String {
    match shape {
        Shape::Value(kind) => type_text(kind),
        Shape::Objects(nesting) | Shape::Blocks(nesting) => nested_text(nesting),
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
pub(super) fn skeleton(entry: &SchemaEntry, path: &[String], block: &Block) -> String {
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
        let kind = shape_text(field.shape).replace("[...{…}]", "[{…}]");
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
