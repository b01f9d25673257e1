//! Sees through the moves and imports that plans have written, and no apply has confirmed.

use pravo_model::Record;
use pravo_store::{Records, Versioned};
use std::sync::Arc;

/// Returns the records as applies have left them, without the moves and imports of plans.
pub fn applied_records(records: &Records) -> Records {
    let applied = records.values().filter(|it| !it.extras.is_planned_import);
    let at_home = |stored: &Arc<Versioned<Record>>| match stored.extras.moved_from.first() {
        None => (stored.addr.clone(), Arc::clone(stored)),
        Some(home) => {
            let mut returned = Versioned::clone(stored);
            returned.value.addr = home.clone();
            returned.value.extras.moved_from.clear();
            (home.clone(), Arc::new(returned))
        }
    };
    applied.map(at_home).collect()
}
