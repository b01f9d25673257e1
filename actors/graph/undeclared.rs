//! Applies a root's rules for undeclared records, such as `moved` and `removed` blocks. To the
//! planner, each move is then a `$from`.

use super::{Declared, ResourceGraph};
use pravo_plan::order::Graph;
use pravo_spec::Undeclared;
use pravo_spec::terraform::Fate;
use pravo_state::{Address, Mode, Record, RecordedLifecycle, Syntax};
use pravo_store::Records;
use std::sync::Arc;

/// Gives each node the recorded addresses that move to it. Returns the other moves, as pairs of a
/// record's address and one that is not declared.
pub(super) fn add_former_addresses(
    rules: &Undeclared,
    records: &Records,
    graph: &Graph,
    nodes: &mut [Declared],
) -> Vec<(Address, Address)> {
    let mut elsewhere = Vec::new();
    if rules.is_empty() {
        return elsewhere;
    }

    for record in records.values() {
        // An earlier plan may have moved the record already.
        for former in record.addresses().filter(|it| graph.index(it).is_none()) {
            let Some(fate) = fate(rules, record, former) else {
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

/// Applies the `moved` and `removed` blocks to one of a resource's addresses. A data source is
/// simply read again.
fn fate(rules: &Undeclared, record: &Record, address: &Address) -> Option<Fate> {
    if record.mode != Mode::Managed {
        return None;
    }
    rules.fate(address, &record.origin.type_name)
}

impl ResourceGraph {
    /// Returns the settings that the root has for a record that is not declared: those of its
    /// block, or of a `removed` block.
    pub(crate) fn lifecycle_of_block(&self, record: &Record) -> Option<RecordedLifecycle> {
        fate(&self.undeclared, record, &record.addr)?.lifecycle
    }

    /// Returns the language that declares an address, or would have to.
    pub(crate) fn syntax_at(&self, address: &Address) -> Syntax {
        self.undeclared.syntax_at(address)
    }
}
