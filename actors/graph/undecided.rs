//! Open containers: parts of a specification that are not decided yet, such as the body of a
//! condition on an `id`. No record in one is deleted.

pub(crate) mod imports;

use super::SchemaRegistry;
use crate::secrets::Secrets;
use pravo_model::{Address, Record, Spelling};
use pravo_plan::DecidingValue;
use pravo_plan::order::Graph;
use pravo_spec::{FormerName, OpenContainer, OutputDecl, SpecErrors, Specified, Undecided};
use pravo_store::Records;
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet};

/// The open containers, and everything that has to wait with them.
#[derive(Debug, Default)]
pub(crate) struct UndecidedContainers {
    /// The containers that wait for nodes.
    pub(crate) containers: Vec<OpenContainer>,
    paths: Deciders,
    /// The containers that neither a plan nor an apply can decide.
    pub(crate) stuck: Vec<OpenContainer>,
    stuck_paths: Deciders,
    /// For each node, true if it reads an open container, directly or through other nodes.
    held: Vec<bool>,
    /// The outputs that read an open container or a held node.
    pub(crate) outputs: BTreeSet<String>,
    /// The addresses that a `$from` in an open container may name.
    former: Vec<FormerName>,
    /// The records whose objects an open container may import, or that move into one.
    claimed: BTreeSet<Address>,
}

/// The nodes that decide each container, by its path. The package has the empty path.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deciders(FxHashMap<String, Vec<Address>>);

impl Deciders {
    pub(crate) fn add<'a>(&mut self, containers: impl IntoIterator<Item = &'a OpenContainer>) {
        for container in containers {
            let nodes = self.0.entry(path_of(container).to_owned()).or_default();
            nodes.extend_from_slice(&container.waits_for);
            nodes.sort();
            nodes.dedup();
        }
    }

    /// Returns the nodes that decide any container.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Address> {
        self.0.values().flatten()
    }

    /// Returns the deciding nodes of each container that lies around, at or below an address.
    pub(crate) fn near(&self, address: &Address) -> impl Iterator<Item = &Vec<Address>> {
        let is_below = |path: &str| Address::parse(path).is_ok_and(|p| p.is_in(address.as_str()));
        let below = self.0.iter().filter(move |(path, _)| is_below(path));
        self.around(address.as_str())
            .chain(below.map(|(_, nodes)| nodes))
    }

    /// Returns the path of each container that an address lies in.
    pub(crate) fn paths_around<'a>(&self, address: &'a str) -> impl Iterator<Item = &'a str> {
        prefixes(address).filter(|path| self.0.contains_key(*path))
    }

    /// Returns the deciding nodes of each container that an address lies in.
    pub(crate) fn around<'a>(&'a self, address: &str) -> impl Iterator<Item = &'a Vec<Address>> {
        prefixes(address).filter_map(|path| self.0.get(path))
    }
}

/// Decides the open containers without asking a provider: by `planned` values, else by the records.
pub(crate) fn decide_by_records(
    spec: &mut dyn Specified,
    planned: &BTreeMap<Address, DecidingValue>,
    records: &Records,
    schemas: &SchemaRegistry,
) -> Result<(), SpecErrors> {
    let mut secrets = Secrets::default();
    let decided = spec.resolve_containers(&mut |address| {
        let (typed, object) = if let Some(value) = planned.get(address) {
            let typed = schemas.get(value.mode, &value.source, &value.type_name)?;
            (typed, value.object.clone())
        } else {
            let record = records.get(address)?;
            let typed = schemas.get(
                record.mode,
                &record.origin.provider,
                &record.origin.type_name,
            )?;
            if record.gone || record.schema_version != typed.schema.version {
                return None;
            }
            let object = typed.object(record).ok()?;
            secrets.take_recorded(record, &object);
            (typed, object)
        };
        secrets.take(&typed.schema.block, &object);
        Some((typed.schema.clone(), object))
    });
    decided.map_err(|errors| secrets.mask_errors(errors))
}

impl UndecidedContainers {
    pub(super) fn new(
        spec: &mut dyn Specified,
        graph: &Graph,
        outputs: &[OutputDecl],
        records: &Records,
        schemas: &SchemaRegistry,
    ) -> Self {
        let containers = spec.declarations().open.clone();
        if containers.is_empty() {
            return Self::default();
        }
        let (containers, stuck): (Vec<_>, Vec<_>) =
            containers.into_iter().partition(OpenContainer::waits);
        let (mut paths, mut stuck_paths) = (Deciders::default(), Deciders::default());
        paths.add(&containers);
        stuck_paths.add(&stuck);
        let readers = containers.iter().flat_map(|container| &container.readers);
        let readers = readers.filter_map(|reader| graph.index(reader));
        let readers = Vec::from_iter(readers.chain(recorded_readers(&containers, graph, records)));
        let reading_open = containers.iter().flat_map(|container| &container.outputs);

        let (former, import_ids) = spec
            .evaluated()
            .map(|root| (root.former_names(), root.import_ids()))
            .unwrap_or_default();

        let mut open = Self {
            outputs: reading_open.map(Address::to_string).collect(),
            containers,
            paths,
            stuck,
            stuck_paths,
            held: Vec::new(),
            former,
            claimed: imports::named_records(&import_ids, records, schemas),
        };
        open.hold(readers, graph, outputs);
        open
    }

    /// Keeps each record whose new address lies in an open container.
    pub(super) fn keep_moving_in(&mut self, moves: Vec<(Address, Address)>) {
        for (from, to) in moves {
            if self.contains(to.as_str()) {
                self.claimed.insert(from);
            }
        }
    }

    /// Sets the held nodes to these and their dependents, and holds the outputs that read one.
    pub(crate) fn hold(
        &mut self,
        nodes: impl IntoIterator<Item = usize>,
        graph: &Graph,
        outputs: &[OutputDecl],
    ) {
        self.held = graph.reachable(nodes);
        let is_held = |node: &Address| graph.index(node).is_some_and(|index| self.held[index]);
        let reading = outputs
            .iter()
            .filter(|output| output.dependencies.iter().any(is_held));
        self.outputs
            .extend(reading.map(|output| output.address.to_string()));
    }

    /// Returns true if a node can't be planned, because it reads an open container.
    pub(crate) fn holds(&self, index: usize) -> bool {
        self.held.get(index) == Some(&true)
    }

    /// Returns true if an address, declared or not, lies in an open container.
    pub(crate) fn contains(&self, address: &str) -> bool {
        self.paths.around(address).next().is_some()
    }

    /// Returns true if an open container lies around, at or below an address.
    pub(crate) fn is_near(&self, address: &Address) -> bool {
        self.paths.near(address).next().is_some()
    }

    /// Returns true if an undeclared record has to stay: an open container may declare its
    /// resource, its new address, an import of its object, or the provider instance that would
    /// delete it.
    pub(crate) fn keeps(&self, record: &Record) -> bool {
        let key = &record.origin.provider_key;
        let may_be_named = |address: &Address| {
            self.contains(address.as_str())
                || self.claimed.contains(address)
                || self.former.iter().any(|name| name.may_be(address))
        };
        let is_stuck = self.stuck_paths.around(record.addr.as_str()).next();
        is_stuck.is_some()
            || !self.containers.is_empty()
                && (record.addresses().any(may_be_named)
                    || self.contains(key)
                    || self.contains(&format!("${key}")))
    }

    /// Returns the paths of all containers.
    pub(crate) fn paths(&self) -> Vec<String> {
        let all = self.paths.0.keys().chain(self.stuck_paths.0.keys());
        all.cloned().collect()
    }

    /// Returns true if a container that looks like plain data is waiting, so that an apply may
    /// bring nodes that the plan does not know.
    pub(crate) fn has_waiting_data(&self) -> bool {
        let mut all = self.containers.iter();
        all.any(|container| container.undecided == Undecided::Data)
    }

    /// Returns the containers that leave work for the next apply: those that are known to hold
    /// resources, and those that look like data and are the reason why something is `held`.
    pub(crate) fn with_work(
        &self,
        is_selected: impl Fn(&OpenContainer) -> bool,
        held: &[Address],
    ) -> Vec<&OpenContainer> {
        let planned = self.containers.iter().filter(|it| is_selected(it));
        let (data, mut shown): (Vec<_>, Vec<_>) =
            planned.partition(|container| container.undecided == Undecided::Data);
        let mut explained = Deciders::default();
        explained.add(shown.iter().copied());
        let is_new = |address: &&Address| explained.around(address.as_str()).next().is_none();
        let unexplained: BTreeSet<&str> = held.iter().filter(is_new).map(Address::as_str).collect();
        let around: BTreeSet<&str> = unexplained.iter().flat_map(|at| prefixes(at)).collect();
        shown.extend(data.iter().filter(|data| around.contains(path_of(data))));
        if shown.is_empty() && !unexplained.is_empty() {
            // A `$from` or a provider instance may be in any of them.
            return data;
        }
        shown
    }
}

/// Returns the declared nodes whose records depend on an undeclared record in a container that
/// looks like data. They probably still read it. The nodes that decide that container are left out.
fn recorded_readers(containers: &[OpenContainer], graph: &Graph, records: &Records) -> Vec<usize> {
    let mut data = Deciders::default();
    data.add(containers.iter().filter(|c| c.undecided == Undecided::Data));
    let (mut needed, mut readers) = (FxHashMap::default(), Vec::new());
    for record in records.values().filter(|_| !data.0.is_empty()) {
        let undeclared = |used: &&Address| graph.index(used).is_none();
        let used = record.dependencies.iter().filter(undeclared);
        for deciders in used.flat_map(|used| data.around(used.as_str())) {
            let indexes = deciders.iter().filter_map(|node| graph.index(node));
            let needed = needed
                .entry(deciders)
                .or_insert_with(|| graph.needed(indexes));
            readers.extend(graph.index(&record.addr).filter(|index| !needed[*index]));
        }
    }
    readers
}

/// Returns the path of a container, which is empty for the package.
pub(crate) fn path_of(container: &OpenContainer) -> &str {
    container.path.as_ref().map_or("", Address::as_str)
}

/// Returns an address and the paths of everything around it, including the package.
pub(crate) fn prefixes(address: &str) -> impl Iterator<Item = &str> {
    let steps = address.match_indices(['.', '[']).map(|(at, _)| at);
    steps.chain([0, address.len()]).map(|end| &address[..end])
}

/// Returns the name of a container for messages.
pub(crate) fn name_of(container: &OpenContainer, spelling: &Spelling) -> String {
    match (&container.path, &container.position) {
        (Some(path), _) => spelling.of(path),
        (None, Some(position)) => position.to_string(),
        (None, None) => "the package".to_owned(),
    }
}

/// Describes the position of a container and what it waits for.
pub(crate) fn describe(container: &OpenContainer, spelling: &Spelling) -> String {
    let what = match &container.undecided {
        Undecided::Field(field) => format!("its {field}"),
        _ => "which resources exist".to_owned(),
    };
    let waits_for = spelling.all(&container.waits_for);
    format!(
        "{}: {what} is known only after {}",
        name_of(container, spelling),
        waits_for.join(", ")
    )
}
