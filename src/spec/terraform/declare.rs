//! Turns the outline of a folder into [`Declarations`].

use super::Folder;
use crate::node::SharedInputs;
use crate::{
    Conventions, Counts, Declarations, Ephemeral, EphemeralDecl, Ignored, Lifecycle, Needs,
    NodeDecl, NodeExtras, OpenContainer, OutputDecl, ProviderDecl, ResourceType, SpecErrors,
    Undecided, Undeclared,
};
use pravo_model::{Address, Diagnostic, Mode, Step};
use pravo_terraform::Category;
use pravo_terraform::evaluation::{self, Edges, Node, Outline};
use rustc_hash::FxHashMap;
use std::sync::Arc;

/// An outline with the planner's indexes. Resources and data sources are numbered separately from
/// ephemeral resources.
struct Numbered {
    outline: Outline,
    /// The planner's index for each node of the outline.
    indexes: Vec<usize>,
}

impl Folder {
    /// Finds the nodes again. The settings, the policies and the fingerprint stay.
    pub(super) fn declare(&mut self) -> Result<(), SpecErrors> {
        let found = Numbered::new(self.evaluation.declare()?);
        let outline = &found.outline;
        let configuration = self.evaluation.configuration();
        let requirements = configuration.requirements();

        let providers = outline.providers.iter().map(|it| ProviderDecl {
            address: Address::from_steps(&[Step::Field(format!("${}", it.key))]),
            key: it.key.clone(),
            source: it.source.clone(),
            version: Some(requirements[&it.source].constraint()).filter(|it| !it.is_empty()),
            position: it.position.clone(),
            is_empty_in_module: it.is_empty_in_module,
        });
        let outputs = outline.outputs.iter().map(|it| OutputDecl {
            address: output_address(&it.name),
            sensitive: it.is_sensitive,
            dependencies: found.addresses(&it.edges.nodes),
            loops: it.blocks.clone(),
            position: Some(it.position.clone()),
        });
        let types = requirements.values().flat_map(|it| it.types.clone());
        let mut undeclared = Undeclared::default();
        undeclared.add_call(
            Address::from_steps(&[]),
            Vec::new(),
            Arc::clone(&outline.moves),
        );

        self.declared = Declarations {
            providers: providers.collect(),
            provider_dependencies: outline
                .providers
                .iter()
                .map(|it| found.addresses(&it.edges.nodes))
                .collect(),
            nodes: found.node_declarations(),
            dependencies: found.dependencies(),
            ephemerals: found.ephemeral_declarations(),
            needs: found.needs(),
            open: self.containers(&found),
            warnings: configuration
                .warnings()
                .iter()
                .map(with_position)
                .chain(outline.warnings.iter().cloned())
                .collect(),
            outputs: outputs.collect(),
            counts: found.counts(self.declared.rules.len()),
            conventions: Conventions::FOLDER,
            undeclared: undeclared.into(),
            checked: outline
                .checked
                .as_ref()
                .map(|it| found.addresses(&it.nodes)),
            types: Some(types.collect()),
            ..std::mem::take(&mut self.declared)
        };
        super::refresh_ages::assign(&mut self.declared, configuration);
        self.waiting_imports = outline.waiting_imports.clone();
        self.indexes = found
            .recorded()
            .map(|it| it.address.clone())
            .zip(0..)
            .collect();
        self.outputs = outline
            .outputs
            .iter()
            .map(|it| {
                (
                    output_address(&it.name).to_string(),
                    (it.name.clone(), it.is_sensitive),
                )
            })
            .collect();
        Ok(())
    }

    fn containers(&self, found: &Numbered) -> Vec<OpenContainer> {
        let mut containers = Vec::from_iter(self.evaluation.undecided().iter().map(|block| {
            OpenContainer {
                undecided: Undecided::Resources,
                path: Some(block.address.clone()),
                waits_for: found.awaited_by(block),
                readers: Vec::new(),
                outputs: Vec::new(),
                position: Some(block.position.clone()),
                shared: SharedInputs {
                    ephemerals: Some(Vec::from_iter(
                        (block.ephemerals.iter())
                            .map(|it| found.outline.nodes[*it].address.clone()),
                    )),
                    triggers: block.triggers.clone(),
                },
            }
        }));

        for node in found.recorded() {
            for block in &node.edges.undecided {
                containers[*block].readers.push(node.address.clone());
            }
        }
        for output in &found.outline.outputs {
            for block in &output.edges.undecided {
                containers[*block]
                    .outputs
                    .push(output_address(&output.name));
            }
        }
        for container in &mut containers {
            container.readers.sort();
            container.outputs.sort();
        }
        containers
    }
}

impl Numbered {
    fn new(outline: Outline) -> Self {
        let mut recorded = 0..;
        let mut ephemeral = 0..;
        let mut remote = 0..;
        let next = |node: &Node| match node.category {
            Category::Managed | Category::Data => recorded.next(),
            Category::Ephemeral => ephemeral.next(),
            Category::RemoteState => remote.next(),
        };
        Self {
            indexes: outline.nodes.iter().filter_map(next).collect(),
            outline,
        }
    }

    fn recorded(&self) -> impl Iterator<Item = &Node> {
        self.outline.nodes.iter().filter(|node| has_record(node))
    }

    /// Returns the resources and data sources among these nodes, sorted by address.
    fn sorted(&self, nodes: &[usize]) -> impl Iterator<Item = usize> {
        let mut nodes = nodes.to_vec();
        nodes.retain(|node| has_record(&self.outline.nodes[*node]));
        nodes.sort_by_key(|node| &self.outline.nodes[*node].address);
        nodes.into_iter()
    }

    fn addresses(&self, nodes: &[usize]) -> Vec<Address> {
        self.sorted(nodes)
            .map(|node| self.outline.nodes[node].address.clone())
            .collect()
    }

    fn awaited_by(&self, block: &evaluation::Undecided) -> Vec<Address> {
        let nodes = block.waits_for.iter().chain(&block.awaited_states);
        let mut addresses =
            Vec::from_iter(nodes.map(|node| self.outline.nodes[*node].address.clone()));
        addresses.sort();
        addresses
    }

    /// Returns the dependencies of each node. Many have the same, which are sorted only once.
    fn dependencies(&self) -> Vec<Arc<[u32]>> {
        let mut lists = FxHashMap::<_, Arc<[u32]>>::default();
        let of_node = |node: &Node| {
            let list = lists
                .entry(Arc::clone(&node.edges.nodes))
                .or_insert_with_key(|nodes| {
                    self.sorted(nodes)
                        .map(|it| self.indexes[it] as u32)
                        .collect()
                });
            Arc::clone(list)
        };
        self.recorded().map(of_node).collect()
    }

    fn needs(&self) -> Needs {
        let ephemerals = |edges: &Edges| {
            let read = edges
                .nodes
                .iter()
                .filter(|node| is_ephemeral(&self.outline.nodes[**node]));
            read.map(|node| self.indexes[*node]).collect()
        };
        Needs {
            nodes: self.recorded().map(|it| ephemerals(&it.edges)).collect(),
            providers: self
                .outline
                .providers
                .iter()
                .map(|it| ephemerals(&it.edges))
                .collect(),
            outputs: self
                .outline
                .outputs
                .iter()
                .map(|it| ephemerals(&it.edges))
                .collect(),
        }
    }

    fn node_declarations(&self) -> Vec<Arc<NodeDecl>> {
        let mut types = FxHashMap::default();
        let declare = |node: &Node| {
            let shared = types
                .entry((node.kind.clone(), node.provider))
                .or_insert_with(|| Arc::new(self.resource_type(node)));
            let mut declaration = node_declaration(node, Arc::clone(shared));
            if let Some(read) = &node.edges.read {
                declaration.extras.inputs = Some(self.addresses(read));
            }
            Arc::new(declaration)
        };
        self.recorded().map(declare).collect()
    }

    fn ephemeral_declarations(&self) -> Vec<EphemeralDecl> {
        let declare = |node: &Node| EphemeralDecl {
            address: node.address.clone(),
            what: Ephemeral::Ephemeral(self.resource_type(node)),
            dependencies: self.addresses(&node.edges.nodes),
            position: Some(node.position.clone()),
        };
        self.outline
            .nodes
            .iter()
            .filter(|node| is_ephemeral(node))
            .map(declare)
            .collect()
    }

    fn resource_type(&self, node: &Node) -> ResourceType {
        let provider = &self.outline.providers[node.provider];
        ResourceType {
            type_name: node.kind.clone(),
            source: provider.source.as_str().into(),
            provider_key: provider.key.as_str().into(),
        }
    }

    fn counts(&self, policies: usize) -> Counts {
        let count = |category| {
            self.outline
                .nodes
                .iter()
                .filter(|it| it.category == category)
                .count()
        };
        Counts {
            managed: count(Category::Managed),
            data: count(Category::Data),
            ephemeral: count(Category::Ephemeral),
            outputs: self.outline.outputs.len(),
            providers: self.outline.providers.len(),
            imports: self.recorded().filter(|it| it.is_imported).count(),
            policies,
            ..Counts::default()
        }
    }
}

pub(crate) fn node_declaration(node: &Node, resource_type: Arc<ResourceType>) -> NodeDecl {
    let extras = NodeExtras {
        lifecycle: lifecycle(node),
        groups: node.edges.groups.clone(),
        awaited: node.awaited.clone(),
        // No record shows that the input of a `store` has changed, so every plan has to ask.
        refresh: node.has_store.then_some(crate::Age::Always),
        may_fail: node.is_in_check,
        has_provisioners: node.has_provisioners,
        destroy_commands: node.has_destroy_commands.then(String::new),
        action_triggers: node.lifecycle.action_triggers.clone(),
        inherits_create_first: node.inherits_create_first,
        has_unset_reads: node.has_unset_reads,
        has_unset_reads_in_loop: node.has_unset_reads_in_loop,
        ..NodeExtras::default()
    };
    NodeDecl {
        address: node.address.clone(),
        mode: if node.category == Category::Data {
            Mode::Data
        } else {
            Mode::Managed
        },
        resource_type,
        imports: node.is_imported,
        position: Some(node.position.clone()),
        extras: extras.into(),
    }
}

fn has_record(node: &Node) -> bool {
    node.category.has_record()
}

fn is_ephemeral(node: &Node) -> bool {
    node.category == Category::Ephemeral
}

fn output_address(label: &str) -> Address {
    Address::from_steps(&[Step::Field(label.to_owned())])
}

/// Converts the `lifecycle` of a node. Unlike in CUE, an argument that is not set is false,
/// whatever the record says.
fn lifecycle(node: &Node) -> Lifecycle {
    let written = &node.lifecycle;
    let ignores_all = written.ignored.iter().any(|path| path.0.is_empty());
    Lifecycle {
        prevent_destroy: Some(written.prevent_destroy),
        destroy: Some(!written.forgets),
        create_before_destroy: Some(written.create_before_destroy),
        ignored: if ignores_all {
            Ignored::All
        } else {
            Ignored::Parts(written.ignored.clone())
        },
        triggers: Vec::new(),
        watched: written.triggers.clone(),
    }
}

/// Returns the text of a warning after its position, if it has one.
fn with_position(warning: &Diagnostic) -> String {
    match &warning.position {
        Some(position) => format!("{position}: {}", warning.summary),
        None => warning.summary.clone(),
    }
}
