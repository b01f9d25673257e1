//! Finds the objects that an object may still use.
//!
//! This one relation orders deletes, holds what waiting records need, closes a selection, and says
//! which records a delete puts in doubt. A data source has no object, so a use goes on through it.

use pravo_state::{Address, Mode, Record};
use std::collections::BTreeSet;

/// Returns these nodes, and all that the data sources among them read. `data_source` returns the
/// dependencies of a node if it is one.
pub fn through_data_sources<'a>(
    nodes: impl IntoIterator<Item = &'a Address>,
    data_source: impl Fn(&Address) -> Option<&'a [Address]>,
) -> BTreeSet<&'a Address> {
    let mut found = BTreeSet::new();
    let mut open = Vec::from_iter(nodes);
    while let Some(node) = open.pop() {
        if found.insert(node) {
            open.extend(data_source(node).unwrap_or_default());
        }
    }
    found
}

/// Like [`through_data_sources`], by the records that `find` returns. A record names what it read
/// through a data source, but not if that has other edges since, or if an earlier release wrote it.
pub fn through_records<'a>(
    nodes: impl IntoIterator<Item = &'a Address>,
    find: impl Fn(&Address) -> Option<&'a Record>,
) -> BTreeSet<&'a Address> {
    through_data_sources(nodes, |node| {
        let record = find(node).filter(|record| record.mode == Mode::Data)?;
        Some(&record.dependencies)
    })
}
