//! The schema of a type as data: its attributes, what they accept and how a plan treats them.

use super::{Fault, Object};
use pravo_model::schema::{NestedBlock, Nesting};
use pravo_model::{Attribute, AttributeKind, Block, Data, Schema, Type};

/// Says who may set an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// The configuration must set it.
    Required,
    /// The configuration may set it.
    Optional,
    /// The plugin sets it.
    Computed,
    /// The configuration may set it, and otherwise the plugin does.
    OptionalComputed,
}

/// A validator function. It gets one attribute's value and the whole configuration.
pub type CheckFn = fn(value: &Data, config: &Object) -> Option<Fault>;

/// A validator. All but [`Check::ExactlyOneOf`] and [`Check::AnyOf`] pass on a null or unknown
/// value.
#[derive(Clone, Debug)]
pub enum Check {
    /// A number that is not below this one.
    AtLeast(i64),
    /// A text that is one of these.
    OneOf(&'static [&'static str]),
    /// A list of no more than this many elements.
    AtMostItems(usize),
    /// Each element of a list fulfils this; a fault is put on the element.
    Each(Box<Check>),
    /// One of these attributes, which include this one, is set; an unknown one counts as set.
    AnyOf(&'static [&'static str]),
    /// This attribute is not set as well, or unknown.
    Without(&'static str),
    /// This attribute is set as well, or unknown.
    With(&'static str),
    /// A number that is not below the sum of these attributes; an unknown one ends the check.
    AtLeastSumOf(&'static [&'static str]),
    /// One of these attributes is set, and only one. Skipped when this attribute is unknown; an
    /// unknown one among the others ends the check. Each member of the group carries it.
    ExactlyOneOf(&'static [&'static str]),
    /// A rule of one type; its fault is put on the attribute.
    Rule(CheckFn),
}

/// One attribute in the middle of a plan.
pub struct Change<'a> {
    /// The configured value.
    pub config: &'a Data,
    /// The value before.
    pub prior: &'a Data,
    /// The value planned so far.
    pub planned: &'a Data,
    /// The whole configuration.
    pub whole_config: &'a Object,
}

/// Computes a planned value. `None` keeps the value that is planned so far.
pub type ComputeFn = fn(&Change<'_>) -> Result<Option<Data>, Fault>;

/// A plan modifier. An attribute's modifiers run in order.
#[derive(Clone, Debug)]
pub enum Modifier {
    /// A planned unknown takes the prior value, null included, when there is a prior state and
    /// the configured value is known.
    Keep,
    /// A planned value that differs from the prior one asks for a replacement.
    Replace,
    /// The same, when the function agrees. It is asked about differing values only.
    ReplaceIf(fn(&Change<'_>) -> bool),
    /// The planned value is computed from the configuration.
    Compute(ComputeFn),
}

/// One attribute.
#[derive(Clone, Debug)]
pub struct Field {
    /// Its name.
    pub name: &'static str,
    /// Its type.
    pub kind: Type,
    /// True if it holds 64-bit integers.
    pub whole: bool,
    /// Says who may set it.
    pub presence: Presence,
    /// Never shown.
    pub sensitive: bool,
    /// True if its value reaches neither a plan nor the state.
    pub write_only: bool,
    /// The advice to show if it is deprecated.
    pub deprecated: Option<&'static str>,
    /// The value where the configuration has none.
    pub default: Option<Data>,
    /// Its validators.
    pub checks: Vec<Check>,
    /// Its plan modifiers.
    pub modifiers: Vec<Modifier>,
    /// The attributes of a block, which may occur any number of times; empty for an attribute.
    pub nested: Vec<Field>,
    /// One sentence about it.
    pub about: &'static str,
}

impl Field {
    fn new(name: &'static str, kind: Type, presence: Presence) -> Self {
        Self {
            name,
            kind,
            whole: false,
            presence,
            sensitive: false,
            write_only: false,
            deprecated: None,
            default: None,
            checks: Vec::new(),
            modifiers: Vec::new(),
            nested: Vec::new(),
            about: "",
        }
    }

    /// Blocks with these attributes, none of them computed. Without any block the value is an
    /// empty list.
    pub fn blocks(name: &'static str, nested: Vec<Field>) -> Self {
        let kind = Type::List(Box::new(object_type(&nested)));
        Self {
            nested: sorted(nested),
            ..Self::new(name, kind, Presence::Optional)
        }
    }

    /// A nested block that may come once.
    pub fn single_block(name: &'static str, nested: Vec<Field>) -> Self {
        Self {
            kind: object_type(&nested),
            ..Self::blocks(name, nested)
        }
    }

    fn is_list_of_blocks(&self) -> bool {
        !self.nested.is_empty() && matches!(self.kind, Type::List(_))
    }

    /// An attribute that holds text.
    pub fn text(name: &'static str, presence: Presence) -> Self {
        Self::new(name, Type::String, presence)
    }

    /// An attribute that holds true or false.
    pub fn flag(name: &'static str, presence: Presence) -> Self {
        Self::new(name, Type::Bool, presence)
    }

    /// An attribute that holds a whole number of 64 bits.
    pub fn integer(name: &'static str, presence: Presence) -> Self {
        Self {
            whole: true,
            ..Self::new(name, Type::Number, presence)
        }
    }

    /// An attribute that holds a list of texts.
    pub fn texts(name: &'static str, presence: Presence) -> Self {
        Self::new(name, Type::List(Box::new(Type::String)), presence)
    }

    /// An attribute of any other type.
    pub fn of_type(name: &'static str, kind: Type, presence: Presence) -> Self {
        Self::new(name, kind, presence)
    }

    /// An attribute that holds texts by key.
    pub fn text_map(name: &'static str, presence: Presence) -> Self {
        Self::new(name, Type::Map(Box::new(Type::String)), presence)
    }

    /// With a sentence about it.
    pub fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    /// Never shown.
    pub fn sensitive(self) -> Self {
        Self {
            sensitive: true,
            ..self
        }
    }

    /// Marks the field as deprecated, with advice on what to use instead.
    pub fn deprecated(self, advice: &'static str) -> Self {
        Self {
            deprecated: Some(advice),
            ..self
        }
    }

    /// With a value for where the configuration has none.
    pub fn default(self, value: impl Into<Data>) -> Self {
        Self {
            default: Some(value.into()),
            ..self
        }
    }

    /// With a further validator.
    pub fn check(mut self, check: Check) -> Self {
        self.checks.push(check);
        self
    }

    /// With a further plan modifier.
    pub fn modifier(mut self, modifier: Modifier) -> Self {
        self.modifiers.push(modifier);
        self
    }

    /// With [`Modifier::Keep`].
    pub fn keep(self) -> Self {
        self.modifier(Modifier::Keep)
    }

    /// With [`Modifier::Replace`].
    pub fn replace(self) -> Self {
        self.modifier(Modifier::Replace)
    }

    /// Returns true if the plugin may set it.
    pub fn is_computed(&self) -> bool {
        matches!(
            self.presence,
            Presence::Computed | Presence::OptionalComputed
        )
    }

    /// Returns its value when it is not set: null, or no blocks.
    pub fn absent(&self) -> Data {
        if self.is_list_of_blocks() {
            Data::List(Vec::new())
        } else {
            Data::Null
        }
    }

    fn attribute(&self) -> Attribute {
        Attribute {
            name: self.name.to_owned(),
            kind: AttributeKind::Value(self.kind.clone()),
            required: self.presence == Presence::Required,
            optional: matches!(
                self.presence,
                Presence::Optional | Presence::OptionalComputed
            ),
            computed: self.is_computed(),
            sensitive: self.sensitive,
            write_only: self.write_only,
            deprecated: self.deprecated.is_some(),
            description: self.about.to_owned(),
        }
    }
}

fn sorted(mut fields: Vec<Field>) -> Vec<Field> {
    fields.sort_by_key(|field| field.name);
    fields
}

fn object_type(fields: &[Field]) -> Type {
    let types = fields.iter().map(|f| (f.name.to_owned(), f.kind.clone()));
    Type::Object(types.collect(), Vec::new())
}

/// The schema of one type.
#[derive(Clone, Debug)]
pub struct Shape {
    /// Counts incompatible changes of the recorded form.
    pub version: i64,
    /// The advice to show if the whole type is deprecated.
    pub deprecated: Option<&'static str>,
    /// One sentence about it.
    pub about: &'static str,
    /// Its attributes, sorted by name.
    pub fields: Vec<Field>,
    /// The type of an object with these attributes.
    pub object: Type,
    /// Attributes of which a configuration must set at least one; empty without that rule.
    pub any_of: &'static [&'static str],
}

impl Shape {
    /// A shape of version 0.
    pub fn new(about: &'static str, fields: Vec<Field>) -> Self {
        Self {
            version: 0,
            deprecated: None,
            about,
            object: object_type(&fields),
            fields: sorted(fields),
            any_of: &[],
        }
    }

    /// The same, where a configuration must set at least one of these attributes.
    pub fn any_of(self, any_of: &'static [&'static str]) -> Self {
        Self { any_of, ..self }
    }

    /// The same with another version.
    pub fn version(self, version: i64) -> Self {
        Self { version, ..self }
    }

    /// Marks the type as deprecated, with advice on what to use instead.
    pub fn deprecated(self, advice: &'static str) -> Self {
        Self {
            deprecated: Some(advice),
            ..self
        }
    }

    /// Returns the attribute of that name.
    pub fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|f| f.name == name)
    }

    /// The shape as a schema.
    pub fn schema(&self) -> Schema {
        Schema {
            version: self.version,
            block: Block {
                deprecated: self.deprecated.is_some(),
                ..block(&self.fields, self.about)
            },
        }
    }

    /// An object with every attribute of the shape; those that are not set are null, and blocks
    /// an empty list.
    pub fn complete(&self, object: &Object) -> Object {
        let mut whole = Object::default();
        for field in &self.fields {
            let value = match object.get(field.name) {
                Data::Null => field.absent(),
                value => value.clone(),
            };
            whole.set(field.name, value);
        }
        whole
    }
}

fn block(fields: &[Field], about: &str) -> Block {
    let (attributes, blocks): (Vec<_>, Vec<_>) =
        fields.iter().partition(|field| field.nested.is_empty());
    let nested = |field: &Field| NestedBlock {
        name: field.name.to_owned(),
        nesting: if field.is_list_of_blocks() {
            Nesting::List
        } else {
            Nesting::Single
        },
        block: block(&field.nested, field.about),
        min_items: 0,
        max_items: 0,
    };
    Block {
        attributes: attributes.into_iter().map(Field::attribute).collect(),
        blocks: blocks.into_iter().map(nested).collect(),
        description: about.to_owned(),
        deprecated: false,
    }
}
