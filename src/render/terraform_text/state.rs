//! The text of a recorded resource, for `show` and `state show`.

use super::{Style, block_header, name_of, values};
use crate::diff::{Pair, Shape};
use crate::terraform_json::Unchanged;
use pravo_model::Block;
use std::collections::BTreeSet;

/// Returns the block of a resource. `schema` tells its nested blocks from its attributes.
pub fn resource(resource: &Unchanged, schema: Option<&Block>, style: Style) -> String {
    let record = &resource.record;
    let name = name_of(&record.addr, record.mode, &record.origin.type_name);

    let mut differ = style.differ(BTreeSet::new());
    differ.verbose = true;
    let pair = Pair {
        before: Some(&resource.value),
        after: Some(&resource.value),
    };
    let shape = schema.map_or(Shape::Plain, Shape::Block);
    differ.hide(resource.sensitive.iter(), pair, shape);
    values::body(&mut differ, pair, values::top(shape));

    let mark = if record.tainted { " (tainted)" } else { "" };
    let mut out = format!("# {name}:{mark}\n{} {{\n", block_header(&name));
    for line in &differ.lines {
        out += format!("{}{}", "    ".repeat(line.depth), line.text).trim_end();
        out.push('\n');
    }
    out + "}\n"
}
