//! Provider schemas: types, attributes, blocks and functions.

mod locate;
mod object;
mod sensitive;

pub use sensitive::sensitive;

pub use locate::AttributePathError;
pub use object::ObjectSchema;

use crate::Mode;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The type of an attribute. Source: the type constraints of the plugin protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Type {
    /// True or false.
    Bool,
    /// An exact decimal number.
    Number,
    /// Text.
    String,
    /// Any type. The value carries its actual type.
    Dynamic,
    /// Elements of one type, in order.
    List(Box<Type>),
    /// Distinct elements of one type, without order.
    Set(Box<Type>),
    /// Entries of one type, by name.
    Map(Box<Type>),
    /// Named attributes, each with its own type, and the names of the optional ones.
    Object(BTreeMap<String, Type>, Vec<String>),
    /// A fixed number of elements, each of its own type.
    Tuple(Vec<Type>),
}

/// The number of times that a nested object or block may occur.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Nesting {
    /// At most once; absent is null.
    Single,
    /// Always once; never null. Only for blocks.
    Group,
    /// Any number, in order.
    List,
    /// Any number, without order.
    Set,
    /// Any number, by name.
    Map,
}

/// The content of an attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttributeKind {
    /// A value of a type.
    Value(Type),
    /// Nested attributes (protocol 6), as often as the nesting says.
    Nested(Nesting, Vec<Attribute>),
}

/// One attribute of a block or nested object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attribute {
    /// Its name.
    pub name: String,
    /// Its type, or its nested attributes.
    pub kind: AttributeKind,
    /// The configuration must set it.
    pub required: bool,
    /// The configuration may set it.
    pub optional: bool,
    /// The provider may set it.
    pub computed: bool,
    /// True if its value is never shown.
    pub sensitive: bool,
    /// True if its value is never recorded.
    pub write_only: bool,
    /// Marked as deprecated.
    pub deprecated: bool,
    /// The provider's description. May be empty.
    pub description: String,
}

/// A block inside a block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NestedBlock {
    /// Its name.
    pub name: String,
    /// The number of times that it may occur.
    pub nesting: Nesting,
    /// Its attributes and blocks.
    pub block: Block,
    /// The minimum number of occurrences, or 0.
    pub min_items: u64,
    /// The maximum number of occurrences, or 0 for no limit.
    pub max_items: u64,
}

/// Attributes and nested blocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Block {
    /// The attributes, sorted by name.
    pub attributes: Vec<Attribute>,
    /// The nested blocks, sorted by name.
    pub blocks: Vec<NestedBlock>,
    /// The provider's description. May be empty.
    pub description: String,
    /// Marked as deprecated.
    pub deprecated: bool,
}

/// The schema of one type of resource or data source, or of a provider's configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schema {
    /// The schema version, which rises with each incompatible change.
    pub version: i64,
    /// Its attributes and blocks.
    pub block: Block,
}

/// Everything a provider offers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderSchema {
    /// Its own configuration.
    pub provider: Schema,
    /// Managed resources, by type.
    pub resources: BTreeMap<String, Schema>,
    /// Data sources, by type.
    pub data_sources: BTreeMap<String, Schema>,
    /// Ephemeral resources, by type.
    pub ephemerals: BTreeMap<String, Schema>,
    /// Functions, by name.
    pub functions: BTreeMap<String, Function>,
    /// The other facts that calls need. `None` if the plugin must be asked for its schema before
    /// any call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unasked: Option<PluginCapabilities>,
}

impl ProviderSchema {
    /// Returns the schemas of either the managed resources or the data sources, by type.
    pub fn types(&self, mode: Mode) -> &BTreeMap<String, Schema> {
        match mode {
            Mode::Managed => &self.resources,
            Mode::Data => &self.data_sources,
        }
    }
}

/// The facts that are needed to call a plugin without asking for its schema first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PluginCapabilities {
    /// True if the provider wants to plan destroys too.
    pub plan_destroy: bool,
    /// The schema of `provider_meta`, which each call carries. It is rarely used.
    pub meta: Option<Schema>,
}

/// A function that a provider offers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Function {
    /// Its parameters, in order.
    pub parameters: Vec<Parameter>,
    /// The parameter that takes all further arguments.
    pub variadic: Option<Parameter>,
    /// The return type.
    pub result: Type,
    /// One sentence; may be empty.
    pub summary: String,
}

/// A parameter of a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parameter {
    /// Its name.
    pub name: String,
    /// Its type.
    pub kind: Type,
    /// True if null is a valid argument.
    pub allow_null: bool,
    /// True if an argument may be or contain an unknown value.
    pub allow_unknown: bool,
    /// The provider's description. May be empty.
    pub description: String,
}

impl Attribute {
    /// Returns true if only the provider can set it.
    pub fn is_only_computed(&self) -> bool {
        self.computed && !self.optional && !self.required
    }
}

impl Block {
    /// Returns the attribute of that name.
    pub fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes.iter().find(|a| a.name == name)
    }

    /// Returns the nested block of that name.
    pub fn nested(&self, name: &str) -> Option<&NestedBlock> {
        self.blocks.iter().find(|b| b.name == name)
    }

    /// Returns true if an attribute of it is write-only, at any depth.
    pub fn has_write_only(&self) -> bool {
        fn any(attributes: &[Attribute]) -> bool {
            attributes.iter().any(|attribute| match &attribute.kind {
                AttributeKind::Nested(_, inner) => attribute.write_only || any(inner),
                AttributeKind::Value(_) => attribute.write_only,
            })
        }
        any(&self.attributes) || self.blocks.iter().any(|b| b.block.has_write_only())
    }

    /// Returns the object type of the block, which is used on the wire and in records.
    ///
    /// A repeated block with a dynamic attribute is dynamic itself, because its elements may have
    /// different types.
    pub fn implied_type(&self) -> Type {
        self.object_schema().implied_type()
    }
}

impl NestedBlock {
    /// Returns the type of the property that holds the block.
    pub fn implied_type(&self) -> Type {
        let inner = self.block.implied_type();
        match self.nesting {
            Nesting::List | Nesting::Map if inner.has_dynamic() => Type::Dynamic,
            nesting => nest(nesting, inner),
        }
    }
}

impl Type {
    /// Returns true if any part of the type is dynamic.
    pub fn has_dynamic(&self) -> bool {
        match self {
            Self::Dynamic => true,
            Self::List(inner) | Self::Set(inner) | Self::Map(inner) => inner.has_dynamic(),
            Self::Object(attributes, _) => attributes.values().any(Self::has_dynamic),
            Self::Tuple(items) => items.iter().any(Self::has_dynamic),
            Self::Bool | Self::Number | Self::String => false,
        }
    }

    /// Returns the common type of two types, in which a dynamic part takes the other's type.
    /// Returns `None` if they conflict.
    pub fn unify(&self, other: &Self) -> Option<Self> {
        let boxed = |one: &Self, other: &Self| one.unify(other).map(Box::new);
        match (self, other) {
            (Self::Dynamic, kind) | (kind, Self::Dynamic) => Some(kind.clone()),
            (Self::List(one), Self::List(other)) => boxed(one, other).map(Self::List),
            (Self::Set(one), Self::Set(other)) => boxed(one, other).map(Self::Set),
            (Self::Map(one), Self::Map(other)) => boxed(one, other).map(Self::Map),
            (Self::Tuple(one), Self::Tuple(other)) if one.len() == other.len() => {
                let pairs = one.iter().zip(other);
                let kinds: Option<_> = pairs.map(|(one, other)| one.unify(other)).collect();
                kinds.map(Self::Tuple)
            }
            (Self::Object(one, _), Self::Object(other, _)) if one.keys().eq(other.keys()) => {
                let pairs = one.iter().zip(other.values());
                let kinds: Option<_> = pairs
                    .map(|((name, one), other)| Some((name.clone(), one.unify(other)?)))
                    .collect();
                kinds.map(|kinds| Self::Object(kinds, Vec::new()))
            }
            (one, other) => (one == other).then(|| one.clone()),
        }
    }
}

impl AttributeKind {
    /// Returns the type of the attribute's value.
    pub fn implied_type(&self) -> Type {
        match self {
            Self::Value(kind) => kind.clone(),
            Self::Nested(nesting, attributes) => {
                nest(*nesting, ObjectSchema::of(attributes).implied_type())
            }
        }
    }
}

fn nest(nesting: Nesting, inner: Type) -> Type {
    match nesting {
        Nesting::Single | Nesting::Group => inner,
        Nesting::List => Type::List(Box::new(inner)),
        Nesting::Set => Type::Set(Box::new(inner)),
        Nesting::Map => Type::Map(Box::new(inner)),
    }
}
