//! One view of blocks and of attributes with a nested type, for code that treats them alike.

use super::{Attribute, AttributeKind, Block, NestedBlock, Nesting, Type};

/// The schema of one object.
#[derive(Clone, Copy, Debug)]
pub struct ObjectSchema<'a> {
    /// Its attributes.
    pub attributes: &'a [Attribute],
    /// Its blocks. An object of a nested type has none.
    pub blocks: &'a [NestedBlock],
}

impl Block {
    /// Returns the attributes and the nested blocks.
    pub fn object_schema(&self) -> ObjectSchema<'_> {
        ObjectSchema {
            attributes: &self.attributes,
            blocks: &self.blocks,
        }
    }
}

impl<'a> ObjectSchema<'a> {
    /// Returns the members of an object of a nested type.
    pub fn of(attributes: &'a [Attribute]) -> Self {
        Self {
            attributes,
            blocks: &[],
        }
    }

    /// Returns the type of the object.
    pub fn implied_type(self) -> Type {
        let of_attribute = |it: &Attribute| (it.name.clone(), it.kind.implied_type());
        let of_block = |it: &NestedBlock| (it.name.clone(), it.implied_type());

        let attributes = self.attributes.iter().map(of_attribute);
        let members = attributes.chain(self.blocks.iter().map(of_block));
        Type::Object(members.collect(), Vec::new())
    }

    /// Returns the name, the nesting and the schema of each member that holds further objects.
    pub fn nested(self) -> impl Iterator<Item = (&'a str, Nesting, Self)> {
        let of_attribute = |it: &'a Attribute| match &it.kind {
            AttributeKind::Nested(nesting, inner) => Some((&*it.name, *nesting, Self::of(inner))),
            AttributeKind::Value(_) => None,
        };
        let of_block = |it: &'a NestedBlock| (&*it.name, it.nesting, it.block.object_schema());

        let attributes = self.attributes.iter().filter_map(of_attribute);
        attributes.chain(self.blocks.iter().map(of_block))
    }
}
