//! The resource graph: the declared nodes, their edges, and the schemas of their providers.

use crate::run::RunError;
use crate::secrets::Secrets;
use pravo_plan::order::Graph;
use pravo_plan::{Age, DecidingValue};
use pravo_spec::saved::UnreadProtection;
use pravo_spec::{AttributeReads, NodeDecl, OpenContainer, OutputDecl, ProviderDecl};
use pravo_state::diagnostic::with_version;
use pravo_state::{
    Address, AttributePath, Block, Data, Mode, ProviderSchema, Record, RecordedLifecycle, Schema,
    Type, json,
};
use pravo_store::Records;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

pub(crate) mod current;
pub(crate) mod ephemerals;
pub(crate) mod open;
pub(crate) mod policy;
mod terraform;

use crate::specified::Specified;
use ephemerals::Ephemerals;
use open::Open;

/// A schema and the type of its objects.
#[derive(Debug)]
pub(crate) struct Typed {
    pub(crate) schema: Schema,
    /// The block of the schema, shared with the changes of a plan.
    pub(crate) block: Arc<Block>,
    pub(crate) kind: Type,
    /// True if the schema has sensitive attributes.
    pub(crate) has_secrets: bool,
    digest: OnceLock<[u8; 32]>,
}

impl Typed {
    pub(crate) fn new(schema: &Schema) -> Arc<Self> {
        Arc::new(Self {
            kind: schema.block.implied_type(),
            has_secrets: Secrets::are_in(&schema.block),
            block: Arc::new(schema.block.clone()),
            schema: schema.clone(),
            digest: OnceLock::new(),
        })
    }

    /// Returns the block and the type, which the checks of a provider's answers need.
    pub(crate) fn contract(&self) -> pravo_provider::contract::Typed<'_> {
        (&self.schema.block, &self.kind)
    }

    /// Returns the digest of the schema.
    pub(crate) fn digest(&self) -> &[u8; 32] {
        self.digest.get_or_init(|| {
            let text = serde_json::to_vec(&self.schema).expect("a schema has names as keys");
            Sha256::digest(text).into()
        })
    }

    /// Returns the object of a record that was written with this schema.
    pub(crate) fn object(&self, record: &Record) -> Result<Data, json::Error> {
        let data = record.attributes.data(&self.kind)?;
        Ok(pravo_plan::normal::canonical(&self.schema.block, data))
    }
}

/// The facts about a plugin that are known without starting it.
#[derive(Clone, Debug)]
pub struct Installed {
    /// The version of the plugin.
    pub version: String,
    /// Its schema.
    pub schema: Arc<ProviderSchema>,
}

/// A declared node, with the schema of its type.
#[derive(Debug)]
pub(crate) struct Declared {
    pub(crate) decl: Arc<NodeDecl>,
    pub(crate) dependencies: Arc<[Address]>,
    pub(crate) typed: Arc<Typed>,
    /// The paths in `ignore_changes`.
    pub(crate) ignored: Box<[AttributePath]>,
    pub(crate) age: Arc<Age>,
    pub(crate) own_age: bool,
}

/// The configuration that an object should have.
#[derive(Clone, Copy)]
pub(crate) struct Wanted<'a> {
    pub(crate) config: &'a Data,
    /// The paths in which an existing object keeps its values.
    pub(crate) ignored: &'a [AttributePath],
    /// True to replace the object even if its provider sees no reason to.
    pub(crate) anew: bool,
}

impl Declared {
    /// Combines a configuration with the node's ignored paths.
    pub(crate) fn wants<'a>(&'a self, config: &'a Data, anew: bool) -> Wanted<'a> {
        Wanted {
            config,
            ignored: &self.ignored,
            anew,
        }
    }
}

/// Returns true if a record is of another type or provider than the node at its address.
pub(crate) fn is_foreign(record: &Record, decl: &NodeDecl) -> bool {
    record.mode != decl.mode
        || record.origin.type_name != decl.resource_type.type_name
        || record.origin.provider != decl.resource_type.source
}

/// A declared provider instance.
#[derive(Debug)]
pub(crate) struct Instance {
    pub(crate) decl: ProviderDecl,

    pub(crate) config: Arc<Typed>,
    pub(crate) dependencies: Vec<Address>,
}

/// All declared nodes and their edges. A node is identified by its index in the order of the
/// specification.
#[derive(Debug)]
pub(crate) struct ResourceGraph {
    pub(crate) nodes: Vec<Declared>,
    pub(crate) graph: Graph,
    reads: AttributeReads,
    /// The indexes in topological order.
    pub(crate) sorted: Vec<usize>,
    /// For each node, true if it is replaced with `create_before_destroy`. That extends to its
    /// dependencies, which can neither be destroyed while in use nor be created after their
    /// dependents.
    pub(crate) renewed: Vec<bool>,
    pub(crate) instances: BTreeMap<String, Instance>,
    pub(crate) outputs: Vec<OutputDecl>,
    pub(crate) rules: pravo_state::policy::Rules,
    /// The parts of the specification whose resources are known only after an apply.
    pub(crate) open: Open,
    /// Warnings about valid CUE that is probably a mistake.
    pub(crate) warnings: Vec<String>,
    /// True if the values of nodes decided which nodes exist.
    pub(crate) has_answers: bool,
    /// A `prevent_destroy` in source that a destroy can't evaluate.
    pub(crate) unread_protection: Option<UnreadProtection>,
    pub(crate) installed: BTreeMap<String, Installed>,
    /// The installed sources with their versions, for messages.
    names: BTreeMap<String, String>,
    pub(crate) types: Types,
    pub(crate) default_age: Arc<Age>,
    pub(crate) fingerprint: String,
    /// The secrets from the environment, which messages must mask.
    pub(crate) secrets: Vec<String>,
    /// The indexes of the nodes whose types have sensitive attributes.
    pub(crate) with_secrets: Vec<usize>,
    pub(crate) ephemerals: Ephemerals,
    /// The declarations that only a Terraform folder has.
    terraform: Option<terraform::Terraform>,
}

/// The schemas of types by source, each prepared when it is first needed.
#[derive(Debug, Default)]
pub(crate) struct Types(BTreeMap<String, Offer>);

#[derive(Debug)]
struct Offer {
    schema: Arc<ProviderSchema>,
    resources: BTreeMap<String, OnceLock<Arc<Typed>>>,
    data_sources: BTreeMap<String, OnceLock<Arc<Typed>>>,
}

impl Types {
    fn new(installed: &BTreeMap<String, Installed>) -> Self {
        let empty = |schemas: &BTreeMap<String, Schema>| {
            schemas
                .keys()
                .map(|name| (name.clone(), OnceLock::new()))
                .collect()
        };
        let offers = installed.iter().map(|(source, Installed { schema, .. })| {
            let offer = Offer {
                schema: Arc::clone(schema),
                resources: empty(&schema.resources),
                data_sources: empty(&schema.data_sources),
            };
            (source.clone(), offer)
        });
        Self(offers.collect())
    }

    pub(crate) fn get(&self, mode: Mode, source: &str, kind: &str) -> Option<&Arc<Typed>> {
        let offer = self.0.get(source)?;
        let (typed, schemas) = match mode {
            Mode::Managed => (&offer.resources, &offer.schema.resources),
            Mode::Data => (&offer.data_sources, &offer.schema.data_sources),
        };
        Some(typed.get(kind)?.get_or_init(|| Typed::new(&schemas[kind])))
    }
}

/// Returns a warning for rotations that no plan would notice. Their provider learns only from a
/// read that the time has passed.
fn unwatched_rotations(nodes: &[Declared]) -> Option<String> {
    let is_unwatched =
        |node: &&Declared| node.decl.resource_type.type_name == "time_rotating" && !node.own_age;
    let unwatched = Vec::from_iter(
        nodes
            .iter()
            .filter(is_unwatched)
            .map(|node| &node.decl.address),
    );
    (!unwatched.is_empty()).then(|| {
        format!(
            "{}: a time_rotating expires only when a plan reads it; add $lifecycle: refresh: \
             \"always\"",
            pravo_state::diagnostic::few(unwatched, 3)
        )
    })
}

/// Converts a refresh age from the specification to the form that the planner uses.
pub(crate) fn age(age: &pravo_spec::Age) -> Age {
    match age {
        pravo_spec::Age::Always => Age::Always,
        pravo_spec::Age::Never => Age::Never,
        pravo_spec::Age::Every(seconds, text) => {
            Age::Every(std::time::Duration::from_secs(*seconds), text.into())
        }
    }
}

impl ResourceGraph {
    /// Builds the graph of a specification.
    ///
    /// # Errors
    /// Fails if a provider is not installed or lacks a declared type, or if there is a dependency
    /// cycle.
    pub(crate) fn new(
        spec: &mut dyn Specified,
        installed: BTreeMap<String, Installed>,
        records: &Records,
    ) -> Result<Self, RunError> {
        let types = Types::new(&installed);
        let secrets = spec.open_secrets()?;
        let default_age = Arc::new(age(&spec.settings().refresh));
        let declared = spec.nodes();
        let mut nodes = Vec::with_capacity(declared.len());
        for (decl, dependencies) in declared.into_iter().zip(spec.all_dependencies()) {
            let typed = find_type(&decl, &installed, &types)?;
            let own = decl.extras.refresh.as_ref().map(age);
            nodes.push(Declared {
                dependencies: dependencies.into(),
                ignored: decl.extras.lifecycle.ignored(&typed.schema.block).into(),
                typed,
                own_age: own.is_some(),
                age: own.map_or_else(|| Arc::clone(&default_age), Arc::new),
                decl,
            });
        }
        let ephemerals = Ephemerals::new(spec, &installed)?;
        let graph = Graph::new(
            nodes
                .iter()
                .map(|n| (n.decl.address.clone(), n.dependencies.iter())),
        );
        let sorted = graph.sorted().map_err(|cycle| {
            let names: Vec<&str> = cycle.iter().map(Address::as_str).collect();
            RunError::specification(format!("dependency cycle between {}", names.join(", ")))
        })?;
        let terraform = terraform::Terraform::of(spec);
        let moved_elsewhere = terraform.as_ref().map_or_else(Vec::new, |part| {
            terraform::add_former_addresses(part, records, &graph, &mut nodes)
        });
        let renewed = graph.needed(created_first(&nodes, records));
        let mut instances = BTreeMap::new();
        for decl in spec.providers() {
            let Some(plugin) = installed.get(&decl.source) else {
                return Err(not_installed(&decl.source));
            };
            let instance = Instance {
                config: Typed::new(&plugin.schema.provider),
                dependencies: spec.provider_dependencies(&decl.address),
                decl,
            };
            instances.insert(instance.decl.key.clone(), instance);
        }
        let outputs = spec.outputs();
        let mut warnings = spec.warnings();
        if spec.terraform().is_none() {
            warnings.extend(unwatched_rotations(&nodes));
        }
        let mut open = Open::new(spec, &graph, &outputs, records, &types);
        open.keep_moving_in(moved_elsewhere);

        Ok(Self {
            open,
            terraform,
            warnings,
            has_answers: false,
            unread_protection: None,
            with_secrets: (0..nodes.len())
                .filter(|at| nodes[*at].typed.has_secrets)
                .collect(),
            nodes,
            graph,
            sorted,
            reads: spec.attribute_reads(),
            renewed,
            instances,
            outputs,
            rules: spec.rules(),
            names: names(&installed),
            installed,
            types,
            default_age,
            fingerprint: spec.fingerprint(),
            secrets,
            ephemerals,
        })
    }

    /// Like [`ResourceGraph::new`], but first decides the open containers with the `planned`
    /// values, or else the records. This is for commands that plan no declared node.
    pub(crate) fn without_rounds(
        spec: &mut dyn Specified,
        installed: BTreeMap<String, Installed>,
        records: &Records,
        planned: &BTreeMap<Address, DecidingValue>,
    ) -> Result<Self, RunError> {
        let has_answers = spec.open_containers().iter().any(OpenContainer::waits);
        if has_answers {
            open::decide_by_records(spec, planned, records, &Types::new(&installed))?;
        }
        let graph = Self::new(spec, installed, records)?;
        Ok(Self {
            has_answers,
            unread_protection: spec.unread_protection(),
            ..graph
        })
    }

    /// Returns true if a dependent reads any of these changed attributes of a node.
    pub(crate) fn reads(&self, reader: usize, read: usize, changed: &[String]) -> bool {
        // A data source waits for every change of what it depends on.
        self.reads_attributes(reader, read, changed) || self.nodes[reader].decl.mode == Mode::Data
    }

    /// Returns true if the configuration of a node may read one of these attributes of another.
    pub(crate) fn reads_attributes(&self, reader: usize, read: usize, changed: &[String]) -> bool {
        let block = &self.nodes[read].typed.schema.block;
        // A field outside of the schema, such as a hidden one, may be made of anything.
        let is_foreign =
            |name: &str| block.attribute(name).is_none() && block.nested(name).is_none();
        let concerns = |name: &str| changed.iter().any(|c| c == name) || is_foreign(name);
        self.reads.any(reader, read, concerns)
    }

    /// Returns the index of a declared node.
    pub(crate) fn index(&self, address: &Address) -> Option<usize> {
        self.graph.index(address)
    }

    /// Returns the lifecycle settings of a recorded node: from the specification if it is declared,
    /// and else from its record.
    pub(crate) fn recorded_lifecycle(
        &self,
        index: Option<usize>,
        record: &Record,
    ) -> RecordedLifecycle {
        match index {
            Some(index) => self.nodes[index]
                .decl
                .extras
                .lifecycle
                .recorded_lifecycle(Some(record)),
            None => self
                .lifecycle_of_block(record)
                .unwrap_or_else(|| record.recorded_lifecycle()),
        }
    }

    /// Returns true if a plan has moved a record, and the node at its address has that `$from`.
    pub(crate) fn asks_for_move(&self, record: &Record) -> bool {
        let is_named = |former: &Address| {
            let index = self.index(&record.addr);
            index.is_some_and(|index| self.nodes[index].decl.extras.from.contains(former))
        };
        record.extras.moved_from.iter().any(is_named)
    }

    /// Returns the refresh age of a record, declared or not.
    pub(crate) fn age_of(&self, address: &Address) -> &Arc<Age> {
        self.index(address)
            .map_or(&self.default_age, |index| &self.nodes[index].age)
    }

    /// Returns the installed version of a provider, or an empty string.
    pub(crate) fn version(&self, source: &str) -> &str {
        self.installed
            .get(source)
            .map_or("", |plugin| plugin.version.as_str())
    }

    /// Returns a source with its installed version, for messages. A reattached provider has no
    /// version.
    pub(crate) fn named<'a>(&'a self, source: &'a str) -> &'a str {
        self.names.get(source).map_or(source, String::as_str)
    }

    /// Returns the current schema of a record's type.
    pub(crate) fn type_of(&self, record: &Record) -> Option<&Arc<Typed>> {
        self.types.get(
            record.mode,
            &record.origin.provider,
            &record.origin.type_name,
        )
    }

    /// Returns these nodes, and all that the declared data sources among them read.
    pub(crate) fn with_indirect<'a>(&'a self, nodes: &'a [Address]) -> BTreeSet<&'a Address> {
        pravo_plan::uses::through_data_sources(nodes, |address| {
            let node = &self.nodes[self.index(address)?];
            (node.decl.mode == Mode::Data).then_some(&node.dependencies)
        })
    }
}

/// Returns the indexes of the nodes that have `create_before_destroy`, or whose records do.
fn created_first(nodes: &[Declared], records: &Records) -> Vec<usize> {
    let promised = records
        .values()
        .filter(|stored| stored.create_before_destroy);
    let promised: BTreeMap<&Address, &Record> = promised
        .flat_map(|stored| stored.addresses().map(|address| (address, &stored.value)))
        .collect();
    let is_first = |index: &usize| {
        let decl = &nodes[*index].decl;
        let mut names = std::iter::once(&decl.address).chain(&decl.extras.from);
        let record = names.find_map(|name| promised.get(name).copied());
        decl.extras
            .lifecycle
            .recorded_lifecycle(record)
            .create_before_destroy
    };
    (0..nodes.len()).filter(is_first).collect()
}

fn names(installed: &BTreeMap<String, Installed>) -> BTreeMap<String, String> {
    let named = |(source, plugin): (&String, &Installed)| {
        (source.clone(), with_version(source, &plugin.version))
    };
    installed.iter().map(named).collect()
}

fn not_installed(source: &str) -> RunError {
    RunError::failed(format!(
        "the provider {source} is not installed; run \"pravo init\""
    ))
}

fn find_type(
    decl: &NodeDecl,
    installed: &BTreeMap<String, Installed>,
    types: &Types,
) -> Result<Arc<Typed>, RunError> {
    let plugin = installed
        .get(decl.resource_type.source.as_str())
        .ok_or_else(|| not_installed(&decl.resource_type.source))?;
    types
        .get(
            decl.mode,
            &decl.resource_type.source,
            &decl.resource_type.type_name,
        )
        .cloned()
        .ok_or_else(|| {
            let what = match decl.mode {
                Mode::Managed => "resource",
                Mode::Data => "data source",
            };
            RunError::failed(format!(
                "{}: the provider {} has no {what} {}",
                decl.address,
                with_version(&decl.resource_type.source, &plugin.version),
                decl.resource_type.type_name
            ))
        })
}
