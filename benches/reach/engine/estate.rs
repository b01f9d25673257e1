//! A specification without text: the `input` of each node reads the `id` of those above it.

use super::provider::{KIND, object, schema};
use pravo_model::{Address, Attributes, Data, Mode, ObjectOrigin, Record, Schema, Time, hash};
use pravo_plan::order::Graph;
use pravo_spec::saved::{Configured, InputDigest, Subject};
use pravo_spec::{
    Age, Declarations, Language, NodeDecl, OutputValue, ProviderDecl, ResourceType, SpecErrors,
    Specified,
};
use pravo_store::{Records, Version, Versioned};
use std::sync::{Arc, OnceLock};

/// The source of the provider.
pub const SOURCE: &str = "example.com/bench/instant";

/// Its version.
pub const VERSION: &str = "1.0.0";

/// The key of its instance.
const KEY: &str = "instant";

/// Gives the earlier nodes that a node depends on.
pub type Shape = fn(usize) -> Vec<usize>;

/// The shapes. Layers are 100 nodes wide, with 1.5 edges a node.
pub const SHAPES: [(&str, Shape); 4] = [
    ("chain", |at| Vec::from_iter(at.checked_sub(1))),
    ("fan", |at| Vec::from_iter((at > 0).then_some(0))),
    ("tree", |at| {
        Vec::from_iter(at.checked_sub(1).map(|at| at / 4))
    }),
    ("layers", |at| {
        (0..=at % 2)
            .filter_map(|step| at.checked_sub(100 + step))
            .collect()
    }),
];

/// An estate. Its copies share the saved evaluation.
#[derive(Clone)]
pub struct Estate {
    pub graph: Arc<Graph>,
    pub declared: Arc<Declarations>,
    unknown: Vec<bool>,
    digests: Arc<[OnceLock<InputDigest>]>,
    configured: Arc<OnceLock<Configured>>,
}

impl Estate {
    fn dependencies(&self, address: &Address) -> Vec<Address> {
        self.upstream(address)
            .iter()
            .map(|up| self.graph.address(*up).clone())
            .collect()
    }

    pub fn new(size: usize, shape: Shape) -> Self {
        let names = (0..size).map(|at| Address::parse(&format!("n{at:07}")).unwrap());
        let names: Vec<Address> = names.collect();
        let edges = |at| shape(at).into_iter().map(|up| &names[up]);
        let graph = Graph::new((0..size).map(|at| (names[at].clone(), edges(at))));
        Self {
            declared: Arc::new(declare(&graph)),
            graph: Arc::new(graph),
            unknown: vec![false; size],
            digests: vec![OnceLock::new(); size].into(),
            configured: Arc::default(),
        }
    }

    /// The fewest nodes whose change reaches the last so many, and no others.
    pub fn sources(&self, reach: usize) -> impl Iterator<Item = usize> {
        let first = self.graph.len() - reach;
        (first..self.graph.len())
            .filter(move |at| self.graph.upstream(*at).iter().all(|up| *up < first))
    }

    /// The records after an apply.
    pub fn records(&self) -> Records {
        let block = &schema().resources[KIND].block;
        let hash = hash::config_hash(&object(Data::Null, "made".into()), block, &[]).unwrap();
        // Has the shape of what a directory gives: a shared origin, and versions of 22 characters.
        let origin = Arc::new(ObjectOrigin {
            type_name: KIND.into(),
            provider: SOURCE.into(),
            provider_key: KEY.into(),
            provider_version: VERSION.into(),
        });
        let record = |address: &Address| Versioned {
            version: Version::new(&hash[..22]),
            value: Record {
                origin: Arc::clone(&origin),
                attributes: Attributes::parse(r#"{"id":"made","input":"made"}"#).unwrap(),
                dependencies: self.dependencies(address).into(),
                config_hash: hash.clone(),
                refreshed_at: Some(Time::EPOCH),
                ..Record::new(address.clone(), Mode::Managed, KIND)
            },
        };
        self.addresses()
            .map(|address| (address.clone(), Arc::new(record(address))))
            .collect()
    }

    fn addresses(&self) -> impl Iterator<Item = &Address> {
        (0..self.graph.len()).map(|at| self.graph.address(at))
    }

    fn upstream(&self, address: &Address) -> &[usize] {
        index_of(address).map_or(&[], |at| self.graph.upstream(at))
    }
}

/// The place of a node, which its name tells.
fn index_of(address: &Address) -> Option<usize> {
    address.as_str().strip_prefix('n')?.parse().ok()
}

fn declare(graph: &Graph) -> Declarations {
    let mut declared = Declarations::default();
    declared.settings.refresh = Age::Never;
    declared.provider_dependencies.push(Vec::new());
    declared.providers.push(ProviderDecl {
        key: KEY.to_owned(),
        address: Address::parse("$instant").unwrap(),
        source: SOURCE.into(),
        version: None,
        position: None,
        is_empty_in_module: false,
    });

    let resource_type = Arc::new(ResourceType {
        type_name: KIND.into(),
        source: SOURCE.into(),
        provider_key: KEY.into(),
    });
    for at in 0..graph.len() {
        declared.nodes.push(Arc::new(NodeDecl {
            address: graph.address(at).clone(),
            mode: Mode::Managed,
            resource_type: Arc::clone(&resource_type),
            imports: false,
            position: None,
            extras: Default::default(),
        }));
        let upstream = graph.upstream(at);
        declared
            .dependencies
            .push(upstream.iter().map(|up| *up as u32).collect());
        for up in upstream {
            declared.reads.add(at, *up, "id");
        }
    }
    declared
}

impl Language for Estate {
    fn declarations(&self) -> Declarations {
        Declarations::clone(&self.declared)
    }

    fn declare_again(self: Box<Self>) -> Result<Box<dyn Language>, SpecErrors> {
        Ok(self)
    }

    fn evaluate_config(&mut self, address: &Address, _: &Schema) -> Result<Data, SpecErrors> {
        let waits = self.upstream(address).iter().any(|up| self.unknown[*up]);
        Ok(object(
            Data::Null,
            if waits { Data::Unknown } else { "made".into() },
        ))
    }

    fn fill(&mut self, address: &Address, _: &Schema, data: &Data) -> Result<(), SpecErrors> {
        self.unknown[index_of(address).unwrap()] = !data.is_wholly_known();
        Ok(())
    }

    fn provider_config(&mut self, _: &str, _: &Schema) -> Result<Data, SpecErrors> {
        Ok(Data::Map([].into()))
    }

    fn output(&mut self, _: &str) -> Result<OutputValue, SpecErrors> {
        unreachable!("no output is declared")
    }

    fn import(&mut self, _: &Address) -> Result<Data, SpecErrors> {
        unreachable!("no import is declared")
    }
}

impl Specified for Estate {
    fn declarations(&self) -> &Declarations {
        &self.declared
    }

    fn language(&mut self) -> Result<&mut dyn Language, SpecErrors> {
        Ok(self)
    }

    fn evaluated(&mut self) -> Option<&mut dyn Language> {
        Some(self)
    }

    fn cached_digest(&self, subject: Subject<'_>) -> Option<InputDigest> {
        let Subject::Node(at) = subject else {
            return None;
        };
        self.digests[at].get().copied()
    }

    fn cache_digest(&mut self, subject: Subject<'_>, digest: InputDigest) {
        if let Subject::Node(at) = subject {
            self.digests[at].get_or_init(|| digest);
        }
    }

    fn configured(&self, _: &str) -> Option<Configured> {
        self.configured.get().cloned()
    }

    fn configure(&mut self, _: &str, configured: Configured) {
        self.configured.get_or_init(|| configured);
    }
}
