//! A specification in memory: nodes whose attributes are texts made of constants and of attributes
//! of other nodes.

mod plain;

use super::SOURCE;
use plain::PlainSketch;
use pravo_model::{Address, AttributeKind, Block, Data, LockFamilies, Mode, Schema, Type};
use pravo_spec::saved::{Configured, InputDigest, Subject};
use pravo_spec::{
    Age, Answer, AttributeReads, Conventions, Declarations, Language, Lifecycle, LoadOptions,
    NodeDecl, NodeExtras, OpenContainer, OutputDecl, OutputValue, PlainEvaluation, ProviderDecl,
    Recorded, ResourceType, SpecErrors, Specified,
};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

/// A piece of a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Piece {
    Text(String),
    /// An attribute of a node.
    Of(String, &'static str),
}

/// A declared node.
#[derive(Clone, Debug)]
pub(crate) struct Sketched {
    pub(crate) name: String,
    pub(crate) mode: Mode,
    pub(crate) kind: &'static str,
    pub(crate) attributes: BTreeMap<&'static str, Vec<Piece>>,
    pub(crate) depends_on: Vec<String>,
    pub(crate) refresh: Option<Age>,
    pub(crate) lifecycle: Lifecycle,
    /// Its former addresses.
    pub(crate) from: Vec<Address>,
    /// Its `replace_triggered_by`.
    triggers: Vec<Vec<Piece>>,
    /// The existing object that it is.
    import: Option<Vec<Piece>>,
    instance: &'static str,
}

/// Nodes that are there only if an attribute of another node contains `yes`.
#[derive(Clone, Debug)]
pub(crate) struct Maybe {
    /// The container they stand in; `None` for the package.
    pub(crate) path: Option<&'static str>,
    /// The node and the attribute.
    pub(crate) on: (&'static str, &'static str),
    pub(crate) nodes: Vec<Sketched>,
}

/// A specification.
#[derive(Clone, Debug)]
pub(crate) struct Sketch {
    pub(crate) nodes: Vec<Sketched>,
    pub(crate) maybe: Vec<Maybe>,
    /// The indices of those of `maybe` that are decided.
    decided: BTreeSet<usize>,
    /// A root whose text gives the second opinion.
    pub(crate) text: Option<PathBuf>,
    pub(crate) outputs: BTreeMap<String, Vec<Piece>>,
    /// Texts that must not contain `bad`, as the conditions of a Terraform folder say.
    pub(crate) conditions: Vec<Vec<Piece>>,
    pub(crate) refresh: Age,
    /// The world in which it runs sets these.
    pub(crate) conventions: Conventions,
    /// The types whose applies take turns.
    pub(crate) family: Vec<String>,
    pub(crate) endpoint: Vec<Piece>,
    /// The key of the first instance of the provider.
    key: &'static str,
    /// The endpoint of the second provider instance, if there is one.
    pub(crate) west: Option<Vec<Piece>>,
    /// The result of the last [`Sketch::declare`].
    declared: Declarations,
    filled: HashMap<Address, Data>,
    memory: Option<Arc<Mutex<Memory>>>,
}

/// The evaluation cache, and a count of the evaluations.
#[derive(Debug, Default)]
struct Memory {
    digests: HashMap<String, InputDigest>,
    providers: HashMap<String, Configured>,
    asked: usize,
}

pub(crate) fn address(text: &str) -> Address {
    Address::parse(text).unwrap()
}

pub(crate) fn text(text: impl Into<String>) -> Vec<Piece> {
    vec![Piece::Text(text.into())]
}

pub(crate) fn of(node: impl Into<String>, attribute: &'static str) -> Vec<Piece> {
    vec![Piece::Of(node.into(), attribute)]
}

impl Sketched {
    /// A thing with a name.
    pub(crate) fn thing(name: impl Into<String>) -> Self {
        let name = name.into();
        Self {
            attributes: BTreeMap::from([("name", text(name.clone()))]),
            name,
            mode: Mode::Managed,
            kind: "cloud_thing",
            from: Vec::new(),
            depends_on: Vec::new(),
            refresh: None,
            lifecycle: Lifecycle::default(),
            triggers: Vec::new(),
            import: None,
            instance: "cloud",
        }
    }

    /// A data source that looks something up.
    pub(crate) fn lookup(name: impl Into<String>, key: Vec<Piece>) -> Self {
        Self {
            attributes: BTreeMap::from([("key", key)]),
            name: name.into(),
            mode: Mode::Data,
            kind: "cloud_lookup",
            from: Vec::new(),
            depends_on: Vec::new(),
            refresh: None,
            lifecycle: Lifecycle::default(),
            triggers: Vec::new(),
            import: None,
            instance: "cloud",
        }
    }

    pub(crate) fn with(mut self, attribute: &'static str, value: Vec<Piece>) -> Self {
        self.attributes.insert(attribute, value);
        self
    }

    /// Gives a data source another type.
    pub(crate) fn of_type(mut self, kind: &'static str) -> Self {
        self.kind = kind;
        self
    }

    pub(crate) fn after(mut self, node: &str) -> Self {
        self.depends_on.push(node.to_owned());
        self
    }

    /// Built through the second instance.
    pub(crate) fn west(mut self) -> Self {
        self.instance = "west";
        self
    }

    pub(crate) fn living(mut self, lifecycle: Lifecycle) -> Self {
        self.lifecycle = lifecycle;
        self
    }

    /// Replaced when a value changes.
    pub(crate) fn replaced_for(mut self, name: &str, value: Vec<Piece>) -> Self {
        self.lifecycle.triggers.push(name.to_owned());
        self.triggers.push(value);
        self
    }

    /// Is an object that exists.
    pub(crate) fn import(mut self, id: Vec<Piece>) -> Self {
        self.import = Some(id);
        self
    }

    pub(crate) fn aged(mut self, age: &str) -> Self {
        self.refresh = Age::parse(age);
        self
    }
}

impl Sketch {
    pub(crate) fn new(nodes: impl IntoIterator<Item = Sketched>) -> Self {
        Self {
            nodes: nodes.into_iter().collect(),
            maybe: Vec::new(),
            decided: BTreeSet::new(),
            text: None,
            outputs: BTreeMap::new(),
            conditions: Vec::new(),
            refresh: Age::parse("1h").unwrap(),
            conventions: Conventions::CUE,
            family: Vec::new(),
            endpoint: text("here"),
            key: "cloud",
            west: None,
            declared: Declarations::default(),
            filled: HashMap::new(),
            memory: None,
        }
    }

    /// Gives the first instance of the provider another key.
    pub(crate) fn with_instance(mut self, key: &'static str) -> Self {
        let own = self
            .nodes
            .iter_mut()
            .filter(|node| node.instance == self.key);
        own.for_each(|node| node.instance = key);
        self.key = key;
        self
    }

    /// Remembers what is proved, from one run to the next.
    pub(crate) fn caching(mut self) -> Self {
        self.memory = Some(Arc::default());
        self
    }

    /// Returns the number of configurations evaluated since the last call.
    pub(crate) fn asked(&self) -> usize {
        let memory = self.memory.as_ref().unwrap();
        std::mem::take(&mut memory.lock().unwrap().asked)
    }

    pub(crate) fn maybe(mut self, maybe: Maybe) -> Self {
        self.maybe.push(maybe);
        self
    }

    pub(crate) fn output(mut self, name: &str, value: Vec<Piece>) -> Self {
        self.outputs.insert(name.to_owned(), value);
        self
    }

    fn endpoint_of(&self, key: &str) -> &[Piece] {
        match (key, &self.west) {
            ("west", Some(west)) => west,
            _ => &self.endpoint,
        }
    }

    /// The text of pieces: unknown as long as one of them is.
    fn value(&self, pieces: &[Piece]) -> Data {
        let mut all = String::new();
        for piece in pieces {
            match piece {
                Piece::Text(text) => all.push_str(text),
                Piece::Of(node, attribute) => {
                    let filled = self.filled.get(&address(node));
                    match filled.and_then(|object| object.get(attribute)) {
                        None | Some(Data::Unknown) => return Data::Unknown,
                        Some(Data::String(text)) => all.push_str(text),
                        Some(_) => all.push_str("null"),
                    }
                }
            }
        }
        Data::String(all)
    }

    fn object(&self, block: &Block, attributes: &BTreeMap<&'static str, Vec<Piece>>) -> Data {
        let value = |name: &str| attributes.get(name).map_or(Data::Null, |p| self.value(p));
        Data::Map(
            block
                .attributes
                .iter()
                .map(|a| (a.name.clone(), value(&a.name)))
                .collect(),
        )
    }
}

fn nodes_of<'a>(pieces: impl IntoIterator<Item = &'a Piece>) -> BTreeSet<Address> {
    let nodes = pieces.into_iter().filter_map(|piece| match piece {
        Piece::Of(node, _) => Some(address(node)),
        Piece::Text(_) => None,
    });
    nodes.collect()
}

impl Specified for Sketch {
    fn declarations(&self) -> &Declarations {
        &self.declared
    }

    fn language(&mut self) -> Result<&mut dyn Language, SpecErrors> {
        Ok(self)
    }

    fn evaluated(&mut self) -> Option<&mut dyn Language> {
        Some(self)
    }

    fn resolve_containers(&mut self, recorded: &mut Recorded<'_>) -> Result<(), SpecErrors> {
        for index in 0..self.maybe.len() {
            let on = address(self.maybe[index].on.0);
            self.filled
                .extend(recorded(&on).map(|(_, object)| (on, object)));
        }
        self.discover_again()
    }

    fn discover_again(&mut self) -> Result<(), SpecErrors> {
        for (index, maybe) in self.maybe.iter().enumerate() {
            let value = self.value(&of(maybe.on.0, maybe.on.1));
            let is_yes = value.as_str().is_some_and(|text| text.contains("yes"));
            if value.is_wholly_known() && self.decided.insert(index) && is_yes {
                let nodes = maybe.nodes.iter().cloned();
                self.nodes.extend(nodes.map(|node| node.after(maybe.on.0)));
            }
        }
        self.declare();
        Ok(())
    }

    fn reload(&mut self) -> Result<(), SpecErrors> {
        let members = || self.maybe.iter().flat_map(|maybe| &maybe.nodes);
        self.nodes
            .retain(|node| members().all(|member| member.name != node.name));
        self.decided.clear();
        self.filled.clear();
        self.declare();
        Ok(())
    }

    fn plain_evaluation(
        &mut self,
        answers: Vec<Answer>,
        focus: Option<&[Address]>,
    ) -> Result<Option<Box<dyn pravo_spec::SecondOpinion>>, SpecErrors> {
        if self.conventions.carries_writes && !self.maybe.is_empty() {
            return Ok(Some(Box::new(PlainSketch::new(self.clone(), &answers)?)));
        }

        let load = |root| {
            let options = LoadOptions {
                root,
                ..LoadOptions::default()
            };
            PlainEvaluation::load(&Default::default(), &options, answers, focus)
                .map(|it| Box::new(it) as _)
        };
        self.text.clone().map(load).transpose()
    }

    fn cached_digest(&self, subject: Subject<'_>) -> Option<InputDigest> {
        let memory = self.memory.as_ref()?.lock().unwrap();
        memory.digests.get(&format!("{subject:?}")).copied()
    }

    fn cache_digest(&mut self, subject: Subject<'_>, digest: InputDigest) {
        if let Some(memory) = &self.memory {
            let mut memory = memory.lock().unwrap();
            memory.digests.insert(format!("{subject:?}"), digest);
        }
    }

    fn configured(&self, key: &str) -> Option<Configured> {
        let memory = self.memory.as_ref()?.lock().unwrap();
        memory.providers.get(key).cloned()
    }

    fn configure(&mut self, key: &str, configured: Configured) {
        if let Some(memory) = &self.memory {
            let mut memory = memory.lock().unwrap();
            memory.providers.insert(key.to_owned(), configured);
        }
    }
}

impl Language for Sketch {
    fn declarations(&self) -> Declarations {
        self.declared.clone()
    }

    fn declare_again(mut self: Box<Self>) -> Result<Box<dyn Language>, SpecErrors> {
        self.discover_again()?;
        Ok(self)
    }

    fn evaluate_config(&mut self, of: &Address, schema: &Schema) -> Result<Data, SpecErrors> {
        if let Some(memory) = &self.memory {
            memory.lock().unwrap().asked += 1;
        }
        let node = self.nodes.iter().find(|node| node.name == of.as_str());
        let node = node.ok_or_else(|| SpecErrors::one(format!("{of} is not declared")))?;
        if node.attributes.contains_key("wrong") {
            return Err(SpecErrors::one(format!("{of}.wrong: field not allowed")));
        }
        Ok(self.object(&schema.block, &node.attributes))
    }

    fn triggers(&mut self, of: &Address) -> Result<Vec<Option<Data>>, SpecErrors> {
        let node = self.nodes.iter().find(|node| node.name == of.as_str());
        let values = node.into_iter().flat_map(|node| &node.triggers);
        let value = |pieces: &Vec<Piece>| (!pieces.is_empty()).then(|| self.value(pieces));
        Ok(values.map(value).collect())
    }

    fn import(&mut self, of: &Address) -> Result<Data, SpecErrors> {
        let node = self.nodes.iter().find(|node| node.name == of.as_str());
        let id = node.and_then(|node| node.import.as_ref());
        Ok(id.map_or(Data::Null, |id| self.value(id)))
    }

    fn provider_config(&mut self, key: &str, schema: &Schema) -> Result<Data, SpecErrors> {
        let attributes = BTreeMap::from([("endpoint", self.endpoint_of(key).to_vec())]);
        Ok(self.object(&schema.block, &attributes))
    }

    fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors> {
        let value = self.value(&self.outputs[name]);
        Ok(OutputValue {
            kind: None,
            value,
            sensitive: false,
        })
    }

    fn fill(&mut self, of: &Address, _: &Schema, data: &Data) -> Result<(), SpecErrors> {
        self.filled.insert(of.clone(), data.clone());
        Ok(())
    }

    fn check(&mut self) -> Result<Vec<pravo_model::Diagnostic>, SpecErrors> {
        let mut values = self.conditions.iter().map(|it| self.value(it));
        if values.any(|it| it.as_str().is_some_and(|text| text.contains("bad"))) {
            return Err(SpecErrors::one("a condition is false"));
        }
        Ok(Vec::new())
    }

    fn forget_values(&mut self) {
        self.filled.clear();
    }
}

/// A text attribute; `flags` holds `r`, `o`, `c` for required, optional, computed.
pub(crate) fn attribute(name: &str, flags: &str) -> pravo_model::Attribute {
    pravo_model::Attribute {
        name: name.into(),
        kind: AttributeKind::Value(Type::String),
        required: flags.contains('r'),
        optional: flags.contains('o'),
        computed: flags.contains('c'),
        sensitive: false,
        write_only: false,
        deprecated: false,
        description: String::new(),
    }
}

impl Sketch {
    /// Brings the declarations up to date with the nodes.
    pub(crate) fn declare(&mut self) {
        let nodes = self.nodes();
        let providers = self.providers();
        let indexes: HashMap<&Address, u32> = nodes.iter().map(|it| &it.address).zip(0..).collect();
        let dependencies = nodes.iter().map(|node| {
            let addresses = self.dependencies(&node.address);
            addresses
                .iter()
                .filter_map(|it| indexes.get(it).copied())
                .collect()
        });

        let mut declared = Declarations::default();
        declared.conventions = self.conventions;
        declared.settings.refresh = self.refresh.clone();
        declared.settings.lock_families =
            LockFamilies::new([("cloud".to_owned(), self.family.clone())].into());
        declared.dependencies = dependencies.collect();
        declared.provider_dependencies = providers
            .iter()
            .map(|it| self.dependencies(&it.address))
            .collect();
        let checked = nodes_of(self.conditions.iter().flatten());
        declared.checked = (!checked.is_empty()).then(|| Vec::from_iter(checked));
        declared.nodes = nodes;
        declared.providers = providers;
        declared.outputs = self.outputs();
        declared.open = self.open_containers();
        declared.reads = self.attribute_reads();
        self.declared = declared;
    }

    fn open_containers(&self) -> Vec<OpenContainer> {
        let all = self.maybe.iter().enumerate();
        let open = all.filter(|(index, _)| !self.decided.contains(index));
        let open = open.map(|(_, maybe)| {
            let inside: Vec<Address> = maybe.nodes.iter().map(|n| address(&n.name)).collect();
            let reads = |node: &&Sketched| {
                let read = nodes_of(node.attributes.values().flatten());
                inside.iter().any(|inside| read.contains(inside))
            };
            OpenContainer {
                shared: Default::default(),
                undecided: pravo_spec::Undecided::Resources,
                path: maybe.path.map(address),
                waits_for: vec![address(maybe.on.0)],
                position: None,
                outputs: Vec::new(),
                readers: self
                    .nodes
                    .iter()
                    .filter(reads)
                    .map(|n| address(&n.name))
                    .collect(),
            }
        });
        open.collect()
    }

    fn providers(&self) -> Vec<ProviderDecl> {
        let keys = [self.key]
            .into_iter()
            .chain(self.west.as_ref().map(|_| "west"));
        let decl = |key: &str| ProviderDecl {
            key: key.into(),
            address: address(&format!("${key}")),
            source: SOURCE.into(),
            version: None,
            position: None,
            is_empty_in_module: false,
        };
        keys.map(decl).collect()
    }

    fn nodes(&self) -> Vec<Arc<NodeDecl>> {
        let nodes = self.nodes.iter();
        nodes
            .map(|node| NodeDecl {
                address: address(&node.name),
                mode: node.mode,
                resource_type: Arc::new(ResourceType {
                    type_name: node.kind.into(),
                    source: SOURCE.into(),
                    provider_key: node.instance.into(),
                }),
                imports: node.import.is_some(),
                position: None,
                extras: NodeExtras {
                    refresh: node.refresh.clone(),
                    lifecycle: node.lifecycle.clone(),
                    from: node.from.clone(),
                    ..NodeExtras::default()
                }
                .into(),
            })
            .map(Arc::new)
            .collect()
    }

    fn outputs(&self) -> Vec<OutputDecl> {
        let outputs = self.outputs.iter();
        outputs
            .map(|(name, pieces)| OutputDecl {
                address: address(name),
                sensitive: false,
                dependencies: nodes_of(pieces).into_iter().collect(),
                loops: Vec::new(),
                position: None,
            })
            .collect()
    }

    fn attribute_reads(&self) -> AttributeReads {
        let mut reads = AttributeReads::default();
        let places: HashMap<&String, usize> =
            self.nodes.iter().map(|node| &node.name).zip(0..).collect();
        for (reader, node) in self.nodes.iter().enumerate() {
            let pieces = node
                .attributes
                .values()
                .chain(&node.triggers)
                .chain(&node.import)
                .flatten();
            for piece in pieces.chain(self.endpoint_of(node.instance)) {
                if let Piece::Of(name, attribute) = piece
                    && let Some(read) = places.get(name)
                    && !node.depends_on.contains(name)
                {
                    reads.add(reader, *read, attribute);
                }
            }
        }
        reads
    }

    fn dependencies(&self, of: &Address) -> Vec<Address> {
        let node = self.nodes.iter().find(|node| node.name == of.as_str());
        let key = node.map_or(&of.as_str()[1..], |node| node.instance);
        let endpoint = nodes_of(self.endpoint_of(key));
        let Some(node) = node else {
            return endpoint.into_iter().collect();
        };
        let mut all = nodes_of(
            node.attributes
                .values()
                .chain(&node.triggers)
                .chain(&node.import)
                .flatten(),
        );
        all.extend(node.depends_on.iter().map(|name| address(name)));
        all.extend(endpoint);
        all.remove(of);
        all.into_iter().collect()
    }
}
