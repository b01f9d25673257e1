//! Tracks which attributes a node reads of each of its dependencies.

use serde::{Deserialize, Serialize};
use std::ops::Range;

/// The attributes that edges read. Nodes are identified by their index in the specification. An
/// edge that is not listed reads everything.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct AttributeReads {
    names: Vec<String>,
    /// For each dependent, the index in `edges` after its last edge.
    ends: Vec<u32>,
    /// The dependency and an index into `names`, sorted by dependent and then by dependency.
    edges: Vec<[u32; 2]>,
}

impl AttributeReads {
    /// Notes that a node reads an attribute of another.
    pub fn add(&mut self, reader: usize, read: usize, attribute: &str) {
        let known = self.names.iter().position(|name| name == attribute);
        let name = known.unwrap_or_else(|| {
            self.names.push(attribute.to_owned());
            self.names.len() - 1
        });
        if self.ends.len() <= reader {
            self.ends.resize(reader + 1, self.edges.len() as u32);
        }
        let at = self.of(reader, read).end;
        self.edges.insert(at, [read as u32, name as u32]);
        self.ends[reader..].iter_mut().for_each(|end| *end += 1);
    }

    /// Returns true if the edge reads everything, or an attribute that passes the test.
    pub fn any(&self, reader: usize, read: usize, test: impl Fn(&str) -> bool) -> bool {
        let own = &self.edges[self.of(reader, read)];
        own.is_empty()
            || own
                .iter()
                .any(|[_, name]| test(&self.names[*name as usize]))
    }

    /// Finds where the attributes of an edge are in `edges`, or would be.
    fn of(&self, reader: usize, read: usize) -> Range<usize> {
        let Some(end) = self.ends.get(reader) else {
            return 0..0;
        };
        let start = reader
            .checked_sub(1)
            .map_or(0, |before| self.ends[before] as usize);
        let all = &self.edges[start..*end as usize];
        let before = |node: usize| start + all.partition_point(|[at, _]| (*at as usize) < node);
        before(read)..before(read + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::AttributeReads;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn an_edge_reads_what_was_added_in_any_order(
            added in prop::collection::vec((0_usize..4, 0_usize..4, "[ab]"), 0..12),
            (reader, read) in (0_usize..5, 0_usize..5),
        ) {
            let mut reads = AttributeReads::default();
            added.iter().for_each(|(reader, read, name)| reads.add(*reader, *read, name));
            let own: Vec<_> = added.iter().filter(|e| (e.0, e.1) == (reader, read)).collect();
            let expected = own.is_empty() || own.iter().any(|edge| edge.2 == "a");
            prop_assert_eq!(reads.any(reader, read, |name| name == "a"), expected);
        }
    }
}
