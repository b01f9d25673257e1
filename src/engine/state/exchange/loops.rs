//! Decides the loops and conditions of a specification by the values in a state file, so that the
//! resources in them can be imported.

use crate::context::Context;
use crate::error::Error;
use crate::schemas::Schemas;
use crate::tfstate::{self, Declared, Tfstate};
use pravo_model::{Address, Data, Mode, Record, Schema};
use pravo_spec::{CachedConfig, NodeDecl, ResourceType, Specified};
use pravo_store::Records;
use std::collections::{BTreeMap, HashMap};

/// Finds the nodes with the values of the file and of the records, until no new node appears.
pub(super) fn decide(
    context: &Context,
    specification: &mut CachedConfig,
    file: &Tfstate,
    map: &BTreeMap<String, Address>,
    recorded: &Records,
) -> Result<(), Error> {
    let mut schemas = Schemas::new(context);
    while specification.waits() {
        let nodes = specification.nodes().to_vec();
        let mut sources = resources(specification, file, map)?;
        let mut values = HashMap::new();
        for node in &nodes {
            let Some(schema) = schemas.of(
                &node.resource_type.source,
                node.mode,
                &node.resource_type.type_name,
            ) else {
                continue;
            };
            let record = recorded.get(&node.address).map(|stored| &stored.value);
            let record = match node.mode {
                Mode::Managed => record.or(sources.remove(&node.address)),
                Mode::Data => data_source(specification, file, node, schema).or(record),
            };
            values.extend(record.map(|record| (&node.address, (node, record))));
        }
        specification.resolve_containers(&mut |address| {
            let (node, record) = values.get(address)?;
            let schema = schemas.of(
                &node.resource_type.source,
                node.mode,
                &node.resource_type.type_name,
            )?;
            Some((schema.clone(), object(record, schema)?))
        })?;
        if specification.nodes().len() <= nodes.len() {
            break;
        }
    }
    Ok(())
}

/// Returns the declared resources with their types, by address.
pub(super) fn declared(specification: &CachedConfig) -> HashMap<&Address, Declared<'_>> {
    let nodes = specification.nodes().iter();
    nodes
        .filter(|node| node.mode == Mode::Managed)
        .map(|node| {
            let ResourceType {
                type_name: kind,
                source,
                ..
            } = &*node.resource_type;
            (&node.address, Declared { kind, source })
        })
        .collect()
}

/// Returns the instance of the file for each resource that is declared so far.
fn resources<'a>(
    specification: &CachedConfig,
    file: &'a Tfstate,
    map: &BTreeMap<String, Address>,
) -> Result<HashMap<Address, &'a Record>, Error> {
    let declared = declared(specification);
    let mut map = map.clone();
    map.retain(|_, address| declared.contains_key(address));
    let places =
        tfstate::places(file, declared, &map).map_err(|problem| format!("-map: {problem}"))?;
    let instance = |(name, location): (&str, Result<Address, _>)| {
        Some((location.ok()?, &file.instances[name].record))
    };
    Ok(places.into_iter().filter_map(instance).collect())
}

/// Finds the instance of a data source among those of its type: by path, else by name, else by
/// configuration, else the only one.
fn data_source<'a>(
    specification: &mut CachedConfig,
    file: &'a Tfstate,
    node: &NodeDecl,
    schema: &Schema,
) -> Option<&'a Record> {
    let of_type = |record: &&Record| record.origin.type_name == node.resource_type.type_name;
    let candidates = file.data_sources.iter().filter(of_type);
    let only = |fits: &dyn Fn(&Record) -> bool| {
        let mut fitting = candidates.clone().filter(|record| fits(record));
        fitting.next().filter(|_| fitting.next().is_none())
    };
    only(&|record| record.addr == node.address)
        .or_else(|| only(&|record| record.addr.name() == node.address.name()))
        .or_else(|| {
            let evaluated = specification.language().ok()?;
            let config = evaluated.evaluate_config(&node.address, schema).ok()?;
            let mut answers = candidates.clone();
            answers.find(|record| object(record, schema).is_some_and(|o| answers_to(&o, &config)))
        })
        .or_else(|| only(&|_| true))
}

/// Returns true if an object has every value that a configuration sets.
fn answers_to(object: &Data, config: &Data) -> bool {
    match config {
        Data::Null => true,
        Data::Map(entries) => entries
            .iter()
            .all(|(name, value)| answers_to(object.get(name).unwrap_or(&Data::Null), value)),
        Data::List(items) => match object {
            Data::List(found) if found.len() == items.len() => {
                found.iter().zip(items).all(|(a, b)| answers_to(a, b))
            }
            _ => items.is_empty(),
        },
        value => value == object,
    }
}

fn object(record: &Record, schema: &Schema) -> Option<Data> {
    record.attributes.data(&schema.block.implied_type()).ok()
}
