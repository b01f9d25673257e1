//! Resolves a path that a user wrote, such as `tags.owner`, against a schema.

use super::{Attribute, AttributeKind, Block, Nesting, Type};
use crate::{AttributePath, PathStep};
use std::fmt;

/// The reason why a path does not name a configurable attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttributePathError {
    /// The schema has no such name.
    Missing,
    /// Only the provider sets it.
    Computed,
    /// The path leads into a set, whose elements can't be addressed.
    InSet,
}

impl fmt::Display for AttributePathError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Missing => "the provider has no such attribute",
            Self::Computed => "only the provider sets this attribute",
            Self::InSet => "it leads into a set, whose elements have no order; name the whole set",
        })
    }
}

#[derive(Clone, Copy)]
enum Object<'a> {
    Block(&'a Block),
    Nested(&'a [Attribute]),
}

#[derive(Clone, Copy)]
enum Part<'a> {
    One(Object<'a>),
    Many(Nesting, Object<'a>),
    Value(&'a Type),
}

impl Block {
    /// Returns every top-level attribute and block that a configuration can set.
    pub fn configurable(&self) -> Vec<AttributePath> {
        let attributes = self.attributes.iter().filter(|a| !a.is_only_computed());
        let names = attributes.map(|a| &a.name);
        let names = names.chain(self.blocks.iter().map(|b| &b.name));
        names.map(AttributePath::attribute).collect()
    }

    /// Resolves a path against the schema, so that a name inside a map becomes a key.
    ///
    /// # Errors
    /// Fails if the path does not name anything that a configuration can set.
    pub fn locate(&self, path: &AttributePath) -> Result<AttributePath, AttributePathError> {
        let mut at = Part::One(Object::Block(self));
        let mut steps = Vec::with_capacity(path.0.len());
        for step in &path.0 {
            let (next, step) = at.step(step)?;
            steps.push(step);
            at = next;
        }
        Ok(AttributePath(steps))
    }
}

impl<'a> Part<'a> {
    fn new(nesting: Nesting, object: Object<'a>) -> Self {
        match nesting {
            Nesting::Single | Nesting::Group => Self::One(object),
            Nesting::List | Nesting::Set | Nesting::Map => Self::Many(nesting, object),
        }
    }

    fn step(self, step: &PathStep) -> Result<(Self, PathStep), AttributePathError> {
        use PathStep::{Attribute, Index, Key};
        let found = match (self, step) {
            (Self::Many(Nesting::Set, _) | Self::Value(Type::Set(_)), _) => {
                return Err(AttributePathError::InSet);
            }
            (Self::One(object), Attribute(name) | Key(name)) => {
                return Ok((object.part(name)?, Attribute(name.clone())));
            }
            (Self::Many(Nesting::List, object), Index(_)) => Some(Self::One(object)),
            (Self::Many(Nesting::Map, object), Attribute(name) | Key(name)) => {
                return Ok((Self::One(object), Key(name.clone())));
            }
            (Self::Value(Type::Map(inner)), Attribute(name) | Key(name)) => {
                return Ok((Self::Value(inner), Key(name.clone())));
            }
            (Self::Value(Type::List(inner)), Index(_)) => Some(Self::Value(inner)),
            (Self::Value(Type::Tuple(items)), Index(index)) => items.get(*index).map(Self::Value),
            (Self::Value(Type::Object(kinds, _)), Attribute(name) | Key(name)) => {
                kinds.get(name).map(Self::Value)
            }
            (Self::Value(Type::Dynamic), _) => Some(self),
            _ => None,
        };
        found
            .map(|part| (part, step.clone()))
            .ok_or(AttributePathError::Missing)
    }
}

impl<'a> Object<'a> {
    fn part(self, name: &str) -> Result<Part<'a>, AttributePathError> {
        let attributes = match self {
            Self::Block(block) => &block.attributes,
            Self::Nested(attributes) => attributes,
        };
        if let Some(attribute) = attributes.iter().find(|a| a.name == name) {
            return match &attribute.kind {
                _ if attribute.is_only_computed() => Err(AttributePathError::Computed),
                AttributeKind::Value(kind) => Ok(Part::Value(kind)),
                AttributeKind::Nested(nesting, inner) => {
                    Ok(Part::new(*nesting, Object::Nested(inner)))
                }
            };
        }
        let nested = match self {
            Self::Block(block) => block.nested(name),
            Self::Nested(_) => None,
        };
        let nested = nested.ok_or(AttributePathError::Missing)?;
        Ok(Part::new(nested.nesting, Object::Block(&nested.block)))
    }
}

#[cfg(test)]
mod tests;
