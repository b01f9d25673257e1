//! Everything that a root declares, without any values. It has one form for every language, and
//! the evaluation cache stores it.

use crate::cue::specification::Answers;
use crate::fingerprint::Fingerprint;
use crate::{
    AttributeReads, Conventions, Counts, EphemeralDecl, Needs, NodeDecl, OpenContainer, OutputDecl,
    ProviderDecl, ResourceType, Settings, Undeclared,
};
use pravo_model::policy::Rules;
use pravo_model::terraform::ProviderName;
use pravo_model::{Address, Spelling};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The declarations of a root. Each list is in the order of the specification.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Declarations {
    /// The settings.
    pub settings: Settings,
    /// The provider instances.
    pub providers: Vec<ProviderDecl>,
    /// For each provider instance, the nodes that its configuration reads, sorted.
    pub provider_dependencies: Vec<Vec<Address>>,
    /// The resources and data sources.
    #[serde(serialize_with = "write_nodes", deserialize_with = "read_nodes")]
    pub nodes: Vec<Arc<NodeDecl>>,
    /// For each node, the indexes of its dependencies, sorted by their addresses. Nodes may share
    /// a list.
    pub dependencies: Vec<Arc<[u32]>>,
    /// The ephemeral values.
    pub ephemerals: Vec<EphemeralDecl>,
    /// The readers of the ephemeral values.
    pub needs: Needs,
    /// The attributes that each edge reads.
    pub reads: AttributeReads,
    /// The digests of the values from the environment.
    pub(crate) answers: Answers,
    /// The open containers, in which nodes may still appear.
    pub open: Vec<OpenContainer>,
    /// The warnings that a plan shows.
    pub warnings: Vec<String>,
    /// The outputs.
    pub outputs: Vec<OutputDecl>,
    /// The number of declarations of each kind.
    pub counts: Counts,
    /// The rules of the policies.
    pub rules: Rules,
    pub(crate) fingerprint: Fingerprint,
    /// The rules of its language.
    pub conventions: Conventions,
    /// The rules for records that are not declared.
    pub undeclared: Arc<Undeclared>,
    /// The nodes that [`Language::check`](crate::Language::check) reads, or `None` if it has
    /// nothing to do.
    pub checked: Option<Vec<Address>>,
    /// The types of all blocks, also of those that have no instances yet, if the text tells them.
    pub types: Option<BTreeSet<String>>,
    /// The sources of the providers of the Terraform modules that CUE imports, also of those whose
    /// calls are not decided yet. It is `None` if it imports none.
    pub module_providers: Option<BTreeSet<String>>,
}

impl Declarations {
    /// Returns the fingerprint of the root's files, as 64 hexadecimal digits.
    pub fn fingerprint(&self) -> &str {
        &self.fingerprint.whole
    }

    /// Returns the spelling of the root's addresses and providers.
    pub fn spelling(&self) -> Spelling {
        if self.conventions.syntax.is_default() {
            return Spelling::default();
        }

        let mut spelling = Spelling::of_folder(self.types.clone().unwrap_or_default());
        for provider in &self.providers {
            let name = ProviderName::of_key(&provider.source, &provider.key);
            spelling
                .providers
                .insert(provider.key.clone(), name.as_written());
        }
        spelling
    }

    /// Returns true if there is no resource, data source or output, and none may still appear.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty() && self.outputs.is_empty() && self.open.is_empty()
    }

    /// Returns the direct dependencies of the node with this index and its groups, sorted.
    pub fn dependencies_at(&self, index: usize) -> Vec<Address> {
        let address = |above: &u32| self.nodes[*above as usize].address.clone();
        let mut all = Vec::from_iter(self.dependencies[index].iter().map(address));

        let groups = &self.nodes[index].extras.groups;
        if !groups.is_empty() {
            all.extend_from_slice(groups);
            all.sort();
        }
        all
    }

    /// Returns the nodes that the configuration of a provider instance reads, sorted.
    pub fn dependencies_of_provider(&self, address: &Address) -> &[Address] {
        let index = self.providers.iter().position(|it| it.address == *address);
        index.map_or(&[], |index| &self.provider_dependencies[index])
    }

    /// Returns these nodes and their transitive dependencies, each after those that it depends on.
    pub(crate) fn with_dependencies(&self, nodes: impl Iterator<Item = usize>) -> Vec<usize> {
        let dependencies = |index: usize| self.dependencies[index].iter().map(|it| *it as usize);
        in_dependency_order(self.nodes.len(), nodes, dependencies)
    }
}

/// Like [`Declarations::with_dependencies`], for any graph of `count` nodes.
pub(crate) fn in_dependency_order<I: Iterator<Item = usize>>(
    count: usize,
    nodes: impl Iterator<Item = usize>,
    dependencies: impl Fn(usize) -> I,
) -> Vec<usize> {
    let mut order = Vec::new();
    let mut seen = vec![false; count];

    for first in nodes {
        let mut stack = vec![(first, false)];
        while let Some((index, is_done)) = stack.pop() {
            if is_done {
                order.push(index);
            } else if !std::mem::replace(&mut seen[index], true) {
                stack.push((index, true));
                stack.extend(dependencies(index).map(|above| (above, false)));
            }
        }
    }
    order
}

/// Writes each distinct type once, then each node with the index of its type.
fn write_nodes<S: Serializer>(nodes: &[Arc<NodeDecl>], to: S) -> Result<S::Ok, S::Error> {
    let (mut types, mut indexes) = (Vec::new(), FxHashMap::default());
    let mut placed = Vec::with_capacity(nodes.len());
    for node in nodes {
        let index = indexes.entry(&node.resource_type).or_insert_with(|| {
            types.push(&node.resource_type);
            types.len() - 1
        });
        placed.push((*index, node));
    }
    (types, placed).serialize(to)
}

fn read_nodes<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Arc<NodeDecl>>, D::Error> {
    let (types, placed) = <(Vec<Arc<ResourceType>>, Vec<(usize, NodeDecl)>)>::deserialize(from)?;
    let node = |(index, node): (usize, NodeDecl)| {
        let resource_type = Arc::clone(types.get(index)?);
        Some(Arc::new(NodeDecl {
            resource_type,
            ..node
        }))
    };
    let nodes: Option<_> = placed.into_iter().map(node).collect();
    nodes.ok_or_else(|| serde::de::Error::custom("a node has no type"))
}
