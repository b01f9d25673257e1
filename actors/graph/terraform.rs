//! Applies the `moved` and `removed` blocks of a Terraform folder to the records. To the planner,
//! each move is then a `$from`.

use super::{Declared, ResourceGraph};
use pravo_plan::order::Graph;
use pravo_spec::terraform::{Extras, Fate};
use pravo_state::record::tfstate::InstanceName;
use pravo_state::{Address, Mode, Record, RecordedLifecycle};
use pravo_store::Records;
use std::sync::Arc;

/// Gives each node the recorded addresses that move to it. Returns the other moves, as pairs of a
/// record's address and one that is not declared.
pub(super) fn add_former_addresses(
    folder: &Extras,
    records: &Records,
    graph: &Graph,
    nodes: &mut [Declared],
) -> Vec<(Address, Address)> {
    let mut elsewhere = Vec::new();
    for record in records.values() {
        // An earlier plan may have moved the record already.
        for former in record.addresses().filter(|it| graph.index(it).is_none()) {
            let Some(fate) = fate(folder, record, former) else {
                continue;
            };
            match graph.index(&fate.address) {
                Some(index) => Arc::make_mut(&mut nodes[index].decl)
                    .extras
                    .from
                    .push(former.clone()),
                None => elsewhere.push((former.clone(), fate.address)),
            }
        }
    }
    elsewhere
}

/// Returns the future of a resource under one of its addresses. A data source is simply read again.
fn fate(folder: &Extras, record: &Record, address: &Address) -> Option<Fate> {
    let name = InstanceName::parse(address, record.mode, &record.origin.type_name);
    Some(
        folder
            .moves
            .fate(&name.filter(|it| it.mode == Mode::Managed)?),
    )
}

impl ResourceGraph {
    pub(crate) fn is_terraform(&self) -> bool {
        self.terraform.is_some()
    }

    /// Returns the settings that the folder has for a record that is not declared: those of its
    /// block, or of a `removed` block.
    pub(crate) fn lifecycle_of_block(&self, record: &Record) -> Option<RecordedLifecycle> {
        fate(self.terraform.as_ref()?, record, &record.addr)?.lifecycle
    }

    /// Returns the nodes that the folder's conditions read, without those that are held or depend
    /// on one of `unfinished`. Returns `None` if there is nothing to check.
    pub(crate) fn checked_nodes<'a>(
        &self,
        unfinished: impl IntoIterator<Item = &'a Address>,
    ) -> Option<Vec<usize>> {
        let checked = self.terraform.as_ref()?.checked.as_ref()?;
        let is_behind = self
            .graph
            .reachable(unfinished.into_iter().filter_map(|it| self.index(it)));

        let indexes = checked.iter().filter_map(|address| self.index(address));
        Some(
            indexes
                .filter(|index| !is_behind[*index] && !self.open.holds(*index))
                .collect(),
        )
    }
}
