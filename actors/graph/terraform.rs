//! Applies the `moved` and `removed` blocks of Terraform's language to the records. To the planner,
//! each move is then a `$from`.

use super::{Declared, ResourceGraph};
use crate::specified::Specified;
use pravo_plan::order::Graph;
use pravo_spec::modules::CallRules;
use pravo_spec::terraform::{Extras, Fate};
use pravo_state::record::tfstate::InstanceName;
use pravo_state::{Address, Mode, Record, RecordedLifecycle};
use pravo_store::Records;
use std::sync::Arc;

/// The part of a root that is in Terraform's language.
#[derive(Debug)]
pub(super) enum Terraform {
    /// The whole root.
    Folder(Arc<Extras>),
    /// The modules that CUE calls.
    Calls(Arc<CallRules>),
}

impl Terraform {
    pub(super) fn of(spec: &dyn Specified) -> Option<Self> {
        spec.terraform()
            .map(Self::Folder)
            .or_else(|| spec.calls().map(Self::Calls))
    }
}

/// Gives each node the recorded addresses that move to it. Returns the other moves, as pairs of a
/// record's address and one that is not declared.
pub(super) fn add_former_addresses(
    terraform: &Terraform,
    records: &Records,
    graph: &Graph,
    nodes: &mut [Declared],
) -> Vec<(Address, Address)> {
    let mut elsewhere = Vec::new();
    for record in records.values() {
        // An earlier plan may have moved the record already.
        for former in record.addresses().filter(|it| graph.index(it).is_none()) {
            let Some(fate) = fate(terraform, record, former) else {
                continue;
            };
            match graph.index(&fate.address) {
                // The `$from` of its call may name the record already.
                Some(index) if nodes[index].decl.extras.from.contains(former) => {}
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
fn fate(terraform: &Terraform, record: &Record, address: &Address) -> Option<Fate> {
    let type_name = &record.origin.type_name;
    match terraform {
        _ if record.mode != Mode::Managed => None,
        Terraform::Folder(folder) => Some(folder.moves.fate(&InstanceName::parse(
            address,
            record.mode,
            type_name,
        )?)),
        Terraform::Calls(calls) => calls.fate(address, type_name),
    }
}

impl ResourceGraph {
    /// Returns true if the root is a Terraform folder.
    pub(crate) fn is_terraform(&self) -> bool {
        matches!(self.terraform, Some(Terraform::Folder(_)))
    }

    /// Returns true if the root is one, or calls Terraform modules.
    pub(crate) fn has_terraform(&self) -> bool {
        self.terraform.is_some()
    }

    /// Returns true if a node is written in Terraform's language.
    pub(crate) fn is_terraform_node(&self, index: usize) -> bool {
        self.is_terraform() || self.nodes[index].decl.extras.is_in_call
    }

    /// Returns true if a block in that language declares an address, or would have to.
    pub(crate) fn is_terraform_address(&self, address: &Address) -> bool {
        match &self.terraform {
            Some(Terraform::Calls(calls)) => calls.contain(address),
            other => other.is_some(),
        }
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
        let checked = match self.terraform.as_ref()? {
            Terraform::Folder(folder) => folder.checked.as_ref()?,
            Terraform::Calls(calls) => calls.checked.as_ref()?,
        };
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
