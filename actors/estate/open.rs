//! The open containers of a specification: places whose resources are not known yet, such as the
//! body of a condition on an `id`. Nothing that depends on one is planned or deleted.

use super::Types;
use crate::secrets::Secrets;
use crate::specified::Specified;
use pravo_plan::DecidingValue;
use pravo_plan::order::Graph;
use pravo_spec::{FormerName, OpenContainer, OutputDecl, SpecErrors};
use pravo_state::{Address, Record};
use pravo_store::Records;
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet};

/// The open containers, and everything that has to wait with them.
#[derive(Debug, Default)]
pub(crate) struct Open {
    pub(crate) containers: Vec<OpenContainer>,
    paths: Deciders,
    /// For each node, true if it reads an open container, directly or through other nodes.
    held: Vec<bool>,
    /// The outputs that read an open container or a held node.
    pub(crate) outputs: BTreeSet<String>,
    /// The addresses that a `$from` in an open container may name.
    former: Vec<FormerName>,
}

/// The nodes that decide each container, by its path. The package has the empty path.
#[derive(Debug, Default)]
pub(crate) struct Deciders(FxHashMap<String, Vec<Address>>);

impl Deciders {
    pub(crate) fn add(&mut self, containers: &[OpenContainer]) {
        for container in containers {
            let path = container.path.as_ref().map_or("", Address::as_str);
            let nodes = self.0.entry(path.to_owned()).or_default();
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

    /// Returns the deciding nodes of each container that an address lies in.
    pub(crate) fn around(&self, address: &str) -> impl Iterator<Item = &Vec<Address>> {
        let steps = address.match_indices(['.', '[']).map(|(at, _)| at);
        let ends = steps.chain([0, address.len()]);
        ends.filter_map(|end| self.0.get(&address[..end]))
    }
}

/// Decides the open containers without asking a provider: by `planned` values, else by the records.
pub(crate) fn decide_by_records(
    spec: &mut dyn Specified,
    planned: &BTreeMap<Address, DecidingValue>,
    records: &Records,
    types: &Types,
) -> Result<(), SpecErrors> {
    let mut secrets = Secrets::default();
    let decided = spec.settle(&mut |address| {
        let (typed, object) = if let Some(value) = planned.get(address) {
            let typed = types.get(value.mode, &value.source, &value.type_name)?;
            (typed, value.object.clone())
        } else {
            let record = records.get(address)?;
            let typed = types.get(record.mode, &record.origin.provider, &record.origin.kind)?;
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

impl Open {
    pub(super) fn new(spec: &dyn Specified, graph: &Graph, outputs: &[OutputDecl]) -> Self {
        let containers = spec.open_containers();
        if containers.is_empty() {
            return Self::default();
        }
        let readers = containers.iter().flat_map(|container| &container.readers);
        let held = graph.reachable(readers.filter_map(|reader| graph.place(reader)));
        let is_held = |node: &Address| graph.place(node).is_some_and(|place| held[place]);
        let reading_held = outputs
            .iter()
            .filter(|output| output.dependencies.iter().any(is_held))
            .map(|output| &output.address);
        let reading_open = containers.iter().flat_map(|container| &container.outputs);
        let outputs = reading_held
            .chain(reading_open)
            .map(Address::to_string)
            .collect();
        let mut paths = Deciders::default();
        paths.add(&containers);
        Self {
            containers,
            paths,
            held,
            outputs,
            former: spec.former_names(),
        }
    }

    /// Returns true if a node can't be planned, because it reads an open container.
    pub(crate) fn holds(&self, place: usize) -> bool {
        self.held.get(place) == Some(&true)
    }

    /// Returns true if an address, declared or not, lies in an open container.
    pub(crate) fn contains(&self, address: &str) -> bool {
        self.paths.around(address).next().is_some()
    }

    /// Returns true if an undeclared record has to stay: an open container may declare its
    /// resource, its new address, or the provider instance that would delete it.
    pub(crate) fn keeps(&self, record: &Record) -> bool {
        let key = &record.origin.provider_key;
        let may_be_named = |address: &Address| {
            self.contains(address.as_str()) || self.former.iter().any(|name| name.may_be(address))
        };
        !self.containers.is_empty()
            && (record.addresses().any(may_be_named)
                || self.contains(key)
                || self.contains(&format!("${key}")))
    }

    /// Returns a sentence for each container that says where it is and what it waits for. Omits
    /// those that wait for a node which a partial plan leaves out.
    pub(crate) fn describe(&self, left_out: &BTreeSet<Address>) -> Vec<String> {
        let is_planned = |container: &&OpenContainer| {
            !container
                .waits_for
                .iter()
                .any(|node| left_out.contains(node))
        };
        self.containers
            .iter()
            .filter(is_planned)
            .map(describe)
            .collect()
    }
}

fn describe(container: &OpenContainer) -> String {
    let place = match (&container.path, &container.position) {
        (Some(path), _) => path.to_string(),
        (None, Some(position)) => position.to_string(),
        (None, None) => "the package".to_owned(),
    };
    let waits_for: Vec<&str> = container.waits_for.iter().map(Address::as_str).collect();
    format!(
        "{place}: which resources exist is known only after {}",
        waits_for.join(", ")
    )
}
