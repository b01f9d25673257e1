//! Writes the types and the skeleton of a schema in Terraform's language.

use super::render::{REQUIRED, Shape, fields};
use super::{Category, SchemaEntry, inner_block};
use pravo_model::text::one_line;
use pravo_model::{Block, Nesting, Type};

/// The fields of an object or a block, which are shown only when their path is looked up.
const FOLDED: &str = "{…}";

/// Returns an argument with its type, or a nested block.
pub(super) fn line(name: &str, shape: Shape<'_>) -> String {
    let name = one_line(name);
    let object = format!("object({FOLDED})");
    match shape {
        Shape::Value(kind) => format!("{name} = {}", type_text(kind)),
        Shape::Objects(Nesting::Single | Nesting::Group) => format!("{name} = {object}"),
        Shape::Objects(Nesting::List) => format!("{name} = list({object})"),
        Shape::Objects(Nesting::Set) => format!("{name} = set({object})"),
        Shape::Objects(Nesting::Map) => format!("{name} = map({object})"),
        Shape::Blocks(Nesting::Map) => format!("{name} \"key\" {FOLDED}"),
        Shape::Blocks(_) => format!("{name} {FOLDED}"),
    }
}

/// Returns that line for a field of a block.
pub(super) fn declaration(block: &Block, name: &str) -> Option<String> {
    let field = fields(block).into_iter().find(|it| it.name == name)?;
    Some(line(name, field.shape))
}

fn type_text(kind: &Type) -> String {
    match kind {
        Type::Bool => "bool".to_owned(),
        Type::Number => "number".to_owned(),
        Type::String => "string".to_owned(),
        Type::Dynamic => "any".to_owned(),
        Type::List(inner) => format!("list({})", type_text(inner)),
        Type::Set(inner) => format!("set({})", type_text(inner)),
        Type::Map(inner) => format!("map({})", type_text(inner)),
        Type::Object(..) => format!("object({FOLDED})"),
        Type::Tuple(kinds) => {
            let kinds = Vec::from_iter(kinds.iter().map(type_text));
            format!("tuple([{}])", kinds.join(", "))
        }
    }
}

/// Returns a block with the required arguments, each set to its type.
pub(super) fn skeleton(entry: &SchemaEntry, declaration: Option<&str>, block: &Block) -> String {
    if let Some(line) = declaration {
        return line.replace(FOLDED, &required(block));
    }

    let name = one_line(&entry.name);
    let head = match entry.category {
        Category::Provider => format!("provider \"{name}\" "),
        Category::Resource => format!("resource \"{name}\" \"example\" "),
        Category::Data => format!("data \"{name}\" \"example\" "),
        Category::Ephemeral => format!("ephemeral \"{name}\" \"example\" "),
        Category::Module => format!("module \"{name}\" "),
        Category::Function => {
            let provider = entry.provider.rsplit('/').next().unwrap_or_default();
            return format!("provider::{provider}::{name}(…)");
        }
    };
    head + &required(block)
}

fn required(block: &Block) -> String {
    let mut body = String::new();
    for field in fields(block).iter().filter(|field| field.usage == REQUIRED) {
        let inner = inner_block(block, field.name).map(|inner| required(&inner));
        let text = line(field.name, field.shape).replace(FOLDED, inner.as_deref().unwrap_or("{}"));
        body.push_str(&format!("\n  {}", text.replace('\n', "\n  ")));
    }

    if body.is_empty() {
        "{}".to_owned()
    } else {
        format!("{{{body}\n}}")
    }
}
