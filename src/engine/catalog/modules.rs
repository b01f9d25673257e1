//! Describes the Terraform modules of a root like types: inputs can be set, and outputs are
//! read-only.

use super::{Category, SchemaEntry};
use crate::context::Context;
use crate::error::Error;
use pravo_model::{Attribute, AttributeKind, Block};
use pravo_spec::modules::Source;
use pravo_terraform::Parameter;

pub(super) fn entry(source: &Source) -> SchemaEntry {
    SchemaEntry {
        name: source.module.key.clone(),
        category: Category::Module,
        provider: source.module.source.clone(),
        version: None,
    }
}

pub(super) fn block(context: &Context, source: &Source) -> Result<Block, Error> {
    let module = context.module_loader().load(source)?;
    let inputs = module.inputs.iter().map(|it| Attribute {
        optional: !it.is_required,
        ..attribute(it)
    });
    let outputs = module.outputs.iter().map(|it| Attribute {
        computed: true,
        ..attribute(it)
    });
    let mut attributes = Vec::from_iter(inputs.chain(outputs));
    attributes.sort_by(|a, b| a.name.cmp(&b.name));

    let mut description = format!(
        "Import it as \"pravo.dev/modules/{}\". Set its fields under inputs, and find the read-only ones under outputs.",
        source.module.key
    );
    let providers = Vec::from_iter(module.providers.iter().map(|it| it.label.as_str()));
    if !providers.is_empty() {
        description += &format!("\n$providers takes {}.", providers.join(", "));
    }
    Ok(Block {
        attributes,
        description,
        ..Block::default()
    })
}

fn attribute(parameter: &Parameter) -> Attribute {
    Attribute {
        name: parameter.name.clone(),
        kind: AttributeKind::Value(parameter.kind.clone()),
        required: parameter.is_required,
        optional: false,
        computed: false,
        sensitive: parameter.is_sensitive,
        write_only: false,
        deprecated: parameter.deprecated.is_some(),
        description: parameter.description.clone(),
    }
}
