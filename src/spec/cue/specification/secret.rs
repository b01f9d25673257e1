//! Checks if a path into a node reaches a sensitive or write-only attribute.

use pravo_model::{Attribute, AttributeKind, Block};

/// Returns true if a path reads something sensitive: a sensitive attribute, a part of one, or a
/// value that contains one.
pub(super) fn reads_sensitive(block: &Block, path: &[&str]) -> bool {
    in_block(block, path, &|attribute| attribute.sensitive)
}

/// Returns true if a path leads to a write-only attribute.
pub(super) fn reads_write_only(block: &Block, path: &[&str]) -> bool {
    let first = path.first().and_then(|name| block.attribute(name));
    first.is_some_and(|attribute| attribute.write_only)
}

/// Returns true if a path leads to or into a write-only attribute, at any depth.
pub(super) fn is_write_only(block: &Block, path: &[&str]) -> bool {
    // Further steps tell such an attribute from a block that only contains one.
    let inside = [path, &["", ""]].concat();
    in_block(block, &inside, &|attribute| attribute.write_only)
}

fn in_block(block: &Block, path: &[&str], test: &dyn Fn(&Attribute) -> bool) -> bool {
    let [name, rest @ ..] = path else {
        let nested = block.blocks.iter().any(|b| in_block(&b.block, &[], test));
        return nested || any(&block.attributes, test);
    };
    if let Some(nested) = block.nested(name) {
        // A step may be the key or index of one of several.
        return in_block(&nested.block, rest, test)
            || rest
                .first()
                .is_some_and(|_| in_block(&nested.block, &rest[1..], test));
    }
    in_attributes(&block.attributes, path, test)
}

fn in_attributes(
    attributes: &[Attribute],
    path: &[&str],
    test: &dyn Fn(&Attribute) -> bool,
) -> bool {
    let [name, rest @ ..] = path else {
        return any(attributes, test);
    };
    let Some(attribute) = attributes.iter().find(|a| a.name == *name) else {
        return false;
    };
    match &attribute.kind {
        _ if test(attribute) => true,
        AttributeKind::Nested(_, inner) => {
            in_attributes(inner, rest, test)
                || rest
                    .first()
                    .is_some_and(|_| in_attributes(inner, &rest[1..], test))
        }
        AttributeKind::Value(_) => false,
    }
}

fn any(attributes: &[Attribute], test: &dyn Fn(&Attribute) -> bool) -> bool {
    attributes.iter().any(|attribute| match &attribute.kind {
        _ if test(attribute) => true,
        AttributeKind::Nested(_, inner) => any(inner, test),
        AttributeKind::Value(_) => false,
    })
}
