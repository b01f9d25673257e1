//! The part `configuration` of a plan in Terraform's JSON. Both languages describe their roots so.

use crate::{Address, Attribute, AttributeKind};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::ops::Not;

/// The settings of a provider that a redacted document keeps. Providers often fail to mark their
/// credentials as sensitive, so the schema can't decide this.
const PUBLIC_SETTINGS: [&str; 4] = ["location", "project", "region", "zone"];

/// A whole root.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Configuration {
    /// The provider configurations, by the keys that resources name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub provider_config: BTreeMap<String, Provider>,
    /// The root, with the modules that it calls.
    pub root_module: Module,
}

/// A provider configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Provider {
    /// The local name of the provider.
    pub name: String,
    /// Its source.
    pub full_name: String,
    /// The alias of the configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alias: Option<String>,
    /// The versions that are allowed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version_constraint: Option<String>,
    /// The module that has the block, unless that is the root.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub module_address: Option<String>,
    /// The settings.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub expressions: Fields,
}

/// The blocks of one module.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Module {
    /// The outputs, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub outputs: BTreeMap<String, Output>,
    /// The resources and data sources.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub resources: Vec<Resource>,
    /// The calls of other modules, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub module_calls: BTreeMap<String, Call>,
    /// The variables, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub variables: BTreeMap<String, Variable>,
}

/// The block of a resource or data source.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Resource {
    /// Its address within its module, without a key.
    pub address: String,
    /// In CUE, the address of its first instance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pravo_address: Option<Address>,
    /// Either `managed`, `data` or `ephemeral`.
    pub mode: &'static str,
    /// Its type.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its name.
    pub name: String,
    /// In CUE, the source of its provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider_name: Option<String>,
    /// The key of its provider configuration.
    pub provider_config_key: String,
    /// Its provisioners.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub provisioners: Vec<Provisioner>,
    /// Its arguments and nested blocks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expressions: Option<Fields>,
    /// The version of its schema.
    pub schema_version: i64,
    /// Its meta-arguments.
    #[serde(flatten)]
    pub meta: Meta,
}

/// The call of a module.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Call {
    /// Its source, if that is a constant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// Its `version`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version_constraint: Option<String>,
    /// Its arguments.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub expressions: Fields,
    /// The module that it calls.
    pub module: Module,
    /// Its meta-arguments.
    #[serde(flatten)]
    pub meta: Meta,
}

/// The meta-arguments that resources and calls share.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Meta {
    /// The argument `count`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count_expression: Option<Expression>,
    /// The argument `for_each`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub for_each_expression: Option<Expression>,
    /// The addresses in `depends_on`. In CUE, these are all dependencies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub depends_on: Option<Vec<String>>,
}

/// A provisioner of a resource.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Provisioner {
    /// Its type, such as `local-exec`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its arguments.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub expressions: Fields,
}

/// The block of an output.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Output {
    /// True if it is declared sensitive.
    #[serde(skip_serializing_if = "Not::not")]
    pub sensitive: bool,
    /// True if it is declared ephemeral.
    #[serde(skip_serializing_if = "Not::not")]
    pub ephemeral: bool,
    /// The message for those who still read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<String>,
    /// Its value.
    pub expression: Expression,
    /// The addresses in its `depends_on`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub depends_on: Option<Vec<String>>,
    /// Its description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
}

/// The block of a variable.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Variable {
    /// Its type, unless it takes any.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    pub kind: Option<Value>,
    /// Its default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default: Option<Value>,
    /// Its description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// True if it has no default.
    #[serde(skip_serializing_if = "Not::not")]
    pub required: bool,
    /// True if it is declared sensitive.
    #[serde(skip_serializing_if = "Not::not")]
    pub sensitive: bool,
    /// True if it is declared ephemeral.
    #[serde(skip_serializing_if = "Not::not")]
    pub ephemeral: bool,
    /// The message for those who still set it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<String>,
}

/// The facts about an expression that need no evaluation.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Expression {
    /// Its value, if it reads nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub constant_value: Option<Value>,
    /// Each thing that it reads, followed by those that contain it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<String>,
}

/// The arguments and nested blocks of a body, by name.
pub type Fields = BTreeMap<String, Field>;

/// An argument, or the nested blocks of one type.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum Field {
    /// An argument.
    Argument(Expression),
    /// A single block, or a map of blocks by their labels.
    Block(Fields),
    /// A list or set of blocks.
    Blocks(Vec<Fields>),
}

impl Field {
    /// Removes the constant values at any depth.
    pub fn hide_constants(&mut self) {
        match self {
            Self::Argument(expression) => expression.constant_value = None,
            Self::Block(fields) => fields.values_mut().for_each(Self::hide_constants),
            Self::Blocks(blocks) => blocks
                .iter_mut()
                .flat_map(Fields::values_mut)
                .for_each(Self::hide_constants),
        }
    }
}

impl Provider {
    /// Removes the values of all settings that could be credentials.
    pub fn redact(&mut self) {
        for (name, field) in &mut self.expressions {
            if !PUBLIC_SETTINGS.contains(&name.as_str()) {
                field.hide_constants();
            }
        }
    }
}

/// Returns true if the value of an attribute may stand in the document as a constant.
pub fn may_show(attribute: &Attribute, redact: bool) -> bool {
    match &attribute.kind {
        _ if attribute.write_only || (redact && attribute.sensitive) => false,
        AttributeKind::Nested(_, inner) => inner.iter().all(|it| may_show(it, redact)),
        AttributeKind::Value(_) => true,
    }
}
