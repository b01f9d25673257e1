//! Keeps track of the parts of a specification whose resources are known only after an apply, such
//! as the body of a condition on an `id`. Nothing there is planned, and no record there is deleted.

use super::{Declared, Types};
use crate::secrets::Secrets;
use crate::specified::Specified;
use pravo_plan::order::Graph;
use pravo_spec::{OpenContainer, SpecErrors};
use pravo_state::Address;
use pravo_store::Records;
use std::collections::{HashMap, HashSet};

/// The open parts of a specification, and which nodes hang on them. A node is meant by its place.
#[derive(Debug, Default)]
pub(crate) struct Open {
    containers: Vec<OpenContainer>,
    /// Nodes that can't be planned before an apply.
    held: HashSet<usize>,
    /// Nodes that can be planned as long as none of these changes.
    hanging: HashMap<usize, Vec<usize>>,
}

/// Lets the specification use recorded values where it can't decide without them what it declares.
pub(super) fn settle(
    spec: &mut dyn Specified,
    records: &Records,
    types: &Types,
) -> Result<(), SpecErrors> {
    let mut secrets = Secrets::default();
    let settled = spec.settle(&mut |address| {
        let record = records.get(address)?;
        let typed = types.get(record.mode, &record.origin.provider, &record.origin.kind)?;
        if record.gone || record.schema_version != typed.schema.version {
            return None;
        }
        let object = typed.object(record).ok()?;
        secrets.take(&typed.schema.block, &object);
        secrets.take_recorded(record, &object);
        Some((typed.schema.clone(), object))
    });
    settled.map_err(|errors| secrets.mask_errors(errors))
}

impl Open {
    pub(super) fn new(containers: Vec<OpenContainer>, nodes: &[Declared], graph: &Graph) -> Self {
        let places = |addresses: &[Address]| -> Vec<usize> {
            addresses.iter().filter_map(|a| graph.place(a)).collect()
        };
        let mut open = Self::default();
        for (place, node) in nodes.iter().enumerate() {
            if !node.decl.extras.hangs_on.is_empty() {
                open.hanging
                    .insert(place, places(&node.decl.extras.hangs_on));
            }
        }
        for container in &containers {
            for reader in places(&container.readers) {
                if container.decided {
                    let on = open.hanging.entry(reader).or_default();
                    on.extend(places(&container.waits_for));
                } else {
                    open.held.insert(reader);
                }
            }
        }
        open.containers = containers;
        open
    }

    /// Whether a node can't be planned now: it reads what nobody knows yet, or it stands there only
    /// because of the recorded values of a node that an apply changes first.
    pub(crate) fn holds(&self, place: usize, is_pending: impl Fn(usize) -> bool) -> bool {
        let on = self.hanging.get(&place).into_iter().flatten();
        self.held.contains(&place) || on.copied().any(is_pending)
    }

    /// The parts that stay open in this plan.
    pub(crate) fn now(&self, is_pending: impl Fn(&Address) -> bool) -> Vec<&OpenContainer> {
        let containers = self.containers.iter();
        let open = containers.filter(|c| !c.decided || c.waits_for.iter().any(&is_pending));
        open.collect()
    }
}

/// Whether an address stands in one of these parts, declared or not.
pub(crate) fn is_in(containers: &[&OpenContainer], address: &str) -> bool {
    containers.iter().any(|container| match &container.path {
        None => true,
        Some(path) => match address.strip_prefix(path.as_str()) {
            Some(rest) => rest.is_empty() || rest.starts_with(['.', '[']),
            None => false,
        },
    })
}

/// The announcement of an open part: where it is and what it waits for.
pub(crate) fn announce(container: &OpenContainer) -> String {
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
