//! Units that no fill has to visit. Without them each fill in a chain of resources would walk along
//! the whole rest of the chain.

use pravo_cue::eval::vertex::VId;
use rustc_hash::{FxHashMap, FxHashSet};

/// The *idle* units: each is untouched, and so is every unit that reads it, directly or not.
#[derive(Default)]
pub(super) struct Idle {
    units: FxHashSet<usize>,
    /// The unit of each vertex that the evaluator watches.
    watched: FxHashMap<VId, usize>,
    /// For an idle unit, the units that it reads and that may be idle because it is.
    above: FxHashMap<usize, Vec<usize>>,
}

impl Idle {
    pub(super) fn has(&self, unit: usize) -> bool {
        self.units.contains(&unit)
    }

    /// Adds units with their vertices, and the edges `(read, reader)` that lead out of them. Each
    /// reader has to be idle or among these units.
    pub(super) fn add(&mut self, units: &[(usize, VId)], edges: &[(usize, usize)]) {
        for (unit, vertex) in units {
            self.units.insert(*unit);
            self.watched.insert(*vertex, *unit);
        }
        for (read, reader) in edges {
            self.above.entry(*reader).or_default().push(*read);
        }
    }

    /// Takes out all units.
    pub(super) fn clear(&mut self) {
        (self.units, self.above) = Default::default();
    }

    /// Takes out the units of vertices that were looked at, and all that these read.
    pub(super) fn wake(&mut self, touched: &[VId]) {
        let units = touched.iter().map(|vertex| self.watched.remove(vertex));
        // A vertex that nobody asked to watch is a copy, and may stand for any unit.
        let Some(mut open) = units.collect::<Option<Vec<usize>>>() else {
            return self.clear();
        };
        while let Some(unit) = open.pop() {
            if self.units.remove(&unit) {
                open.extend(self.above.remove(&unit).unwrap_or_default());
            }
        }
    }
}
