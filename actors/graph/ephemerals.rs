//! Ephemeral resources and function calls, together with their schemas.

use super::{PluginInfo, ResourceGraph, TypedSchema};
use crate::run::RunError;
use pravo_model::{Address, Function, Mode, Spelling};
use pravo_spec::{Declarations, Ephemeral, EphemeralDecl, Needs, ResourceType, function_schema};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// All declared ephemeral values, which are identified by their index.
#[derive(Debug)]
pub(crate) struct Ephemerals {
    pub(crate) list: Vec<EphemeralValue>,
    /// The keys of the provider instances that read an ephemeral value or a secret variable.
    secretive: Vec<String>,
    /// For each node, the ephemeral values that it reads.
    nodes: Vec<Vec<usize>>,
    outputs: Vec<Vec<usize>>,
    /// The indexes of the nodes, and of the outputs, that read a sensitive variable.
    sensitive: [BTreeSet<usize>; 2],
    /// For each provider instance, the ephemeral values that it reads.
    instances: BTreeMap<String, Vec<usize>>,
}

/// A value that exists only while a command runs.
#[derive(Debug)]
pub(crate) struct EphemeralValue {
    pub(crate) decl: EphemeralDecl,
    pub(crate) kind: EphemeralKind,
}

#[derive(Debug)]
pub(crate) enum EphemeralKind {
    /// An environment variable, which is available from the start.
    Variable,
    Ephemeral(ResourceType, Arc<TypedSchema>),
    Call(ResourceType, Arc<TypedSchema>, Function),
}

impl EphemeralValue {
    pub(crate) fn address(&self) -> &Address {
        &self.decl.address
    }

    pub(crate) fn is_call(&self) -> bool {
        matches!(self.kind, EphemeralKind::Call(..))
    }
}

/// Something that reads ephemeral values.
#[derive(Clone, Copy, Debug)]
pub(crate) enum EphemeralReader<'a> {
    /// A declared node, by its index.
    Node(usize),
    /// An instance of a provider, by its key.
    Instance(&'a str),
    /// An output, by its index.
    Output(usize),
}

impl Ephemerals {
    pub(super) fn new(
        declared: &Declarations,
        installed: &BTreeMap<String, PluginInfo>,
        spelling: &Spelling,
    ) -> Result<Self, RunError> {
        let mut list = Vec::with_capacity(declared.ephemerals.len());
        for decl in declared.ephemerals.iter().cloned() {
            let kind = kind_of(&decl, installed, spelling)?;
            list.push(EphemeralValue { decl, kind });
        }
        // Variables are available from the start, so nothing waits for them.
        let without_variables = |mut all: Vec<Vec<usize>>| {
            for indexes in &mut all {
                indexes.retain(|index| !matches!(list[*index].kind, EphemeralKind::Variable));
            }
            all
        };
        let Needs {
            nodes,
            providers,
            outputs,
        } = declared.needs.clone();
        let is_sensitive =
            |index: &usize| matches!(list[*index].decl.what, Ephemeral::Sensitive(_));
        let sensitive = [&nodes, &outputs].map(|all| {
            (0..all.len())
                .filter(|at| all[*at].iter().any(is_sensitive))
                .collect()
        });
        let (nodes, outputs) = (without_variables(nodes), without_variables(outputs));
        let keys = declared.providers.iter().map(|it| it.key.clone());
        let reads: Vec<(String, Vec<usize>)> = keys.zip(providers).collect();
        let secretive = reads.iter().filter(|(_, indexes)| !indexes.is_empty());
        let secretive = secretive.map(|(key, _)| key.clone()).collect();
        let (keys, providers): (Vec<_>, Vec<_>) = reads.into_iter().unzip();
        Ok(Self {
            secretive,
            sensitive,
            instances: keys.into_iter().zip(without_variables(providers)).collect(),
            nodes,
            outputs,
            list,
        })
    }

    /// Returns the indexes of the values that a reader needs, in dependency order.
    pub(crate) fn of(&self, reader: EphemeralReader<'_>) -> &[usize] {
        let found = match reader {
            EphemeralReader::Node(index) => self.nodes.get(index),
            EphemeralReader::Instance(key) => self.instances.get(key),
            EphemeralReader::Output(index) => self.outputs.get(index),
        };
        found.map_or(&[], Vec::as_slice)
    }

    /// Returns true if the configuration of some provider instance reads this ephemeral value.
    pub(crate) fn configures_provider(&self, index: usize) -> bool {
        self.instances.values().any(|read| read.contains(&index))
    }

    /// Like [`Ephemerals::configures_provider`], by the address of the value.
    pub(crate) fn is_login(&self, address: &Address) -> bool {
        let mut read = self.instances.values().flatten();
        read.any(|index| self.list[*index].address() == address)
    }

    /// Returns true if the configuration of a provider instance reads any ephemeral value or secret
    /// variable.
    pub(crate) fn configure(&self, key: &str) -> bool {
        self.secretive.iter().any(|reader| reader == key)
    }

    /// Returns true if a reader uses something that the evaluation cache can't cover: the result of
    /// a function, which may change with its provider, or a sensitive variable, which is never
    /// hashed.
    pub(crate) fn is_volatile(&self, reader: EphemeralReader<'_>) -> bool {
        let [nodes, outputs] = &self.sensitive;
        let reads_variable = match reader {
            EphemeralReader::Node(index) => nodes.contains(&index),
            EphemeralReader::Output(index) => outputs.contains(&index),
            EphemeralReader::Instance(_) => false,
        };
        reads_variable
            || self
                .of(reader)
                .iter()
                .any(|index| self.list[*index].is_call())
    }
}

impl ResourceGraph {
    /// Returns the ephemeral resources that a node or its provider reads.
    pub(crate) fn ephemerals_read_by(&self, node: usize) -> impl Iterator<Item = &Address> {
        let of_provider = self.ephemerals_of_provider(node);
        let own = self.ephemerals.of(EphemeralReader::Node(node));
        self.opened(own.iter().chain(of_provider))
    }

    /// Returns all ephemeral resources.
    pub(crate) fn ephemeral_resources(&self) -> impl Iterator<Item = &Address> {
        let all = self.ephemerals.list.iter();
        all.filter(|it| matches!(it.kind, EphemeralKind::Ephemeral(..)))
            .map(EphemeralValue::address)
    }

    /// Returns those whose values a resource may leave in its object. The login of a provider ends
    /// with the apply.
    pub(crate) fn ephemerals_sent_by(&self, node: usize) -> impl Iterator<Item = &Address> {
        let is_resource = self.nodes[node].decl.mode == Mode::Managed;
        let of_provider = self.ephemerals_of_provider(node);
        let read = self.ephemerals.of(EphemeralReader::Node(node)).iter();
        self.opened(read.filter(move |it| is_resource && !of_provider.contains(it)))
    }

    fn ephemerals_of_provider(&self, node: usize) -> &[usize] {
        let key = &self.nodes[node].decl.resource_type.provider_key;
        self.ephemerals.of(EphemeralReader::Instance(key))
    }

    /// Leaves out the calls of functions, which give the same result each time.
    fn opened<'a>(
        &'a self,
        indexes: impl Iterator<Item = &'a usize>,
    ) -> impl Iterator<Item = &'a Address> {
        let values = indexes.map(|index| &self.ephemerals.list[*index]);
        values
            .filter(|it| !it.is_call())
            .map(EphemeralValue::address)
    }
}

/// Looks up the schema of an ephemeral resource or a function.
fn kind_of(
    decl: &EphemeralDecl,
    installed: &BTreeMap<String, PluginInfo>,
    spelling: &Spelling,
) -> Result<EphemeralKind, RunError> {
    let (resource_type, word) = match &decl.what {
        Ephemeral::Variable(_)
        | Ephemeral::Sensitive(_)
        | Ephemeral::Unread
        | Ephemeral::OfCall { .. } => {
            return Ok(EphemeralKind::Variable);
        }
        Ephemeral::Ephemeral(resource_type) => (resource_type, "ephemeral resource"),
        Ephemeral::Call(resource_type) => (resource_type, "function"),
    };
    let plugin = installed.get(&*resource_type.source);
    let plugin = plugin.ok_or_else(|| super::not_installed(&resource_type.source, spelling))?;
    let found = match &decl.what {
        Ephemeral::Call(_) => {
            plugin
                .schema
                .functions
                .get(&*resource_type.type_name)
                .map(|function| {
                    let typed = TypedSchema::new(&function_schema(function));
                    EphemeralKind::Call(resource_type.clone(), typed, function.clone())
                })
        }
        _ => plugin
            .schema
            .ephemerals
            .get(&*resource_type.type_name)
            .map(|schema| {
                EphemeralKind::Ephemeral(resource_type.clone(), TypedSchema::new(schema))
            }),
    };
    found.ok_or_else(|| {
        RunError::failed(format!(
            "{}: the provider {} v{} has no {word} {}",
            spelling.of(&decl.address),
            resource_type.source,
            plugin.version,
            resource_type.type_name
        ))
    })
}
