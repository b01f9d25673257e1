//! Which attributes a node reads of each node that it depends on.

use serde::{Deserialize, Serialize};

/// The attributes that edges read. Nodes are meant by their place in the specification. An edge
/// that is not listed reads everything.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct AttributeReads {
    names: Vec<String>,
    /// The reader, the node that is read, and a place in `names`; sorted by the first two.
    edges: Vec<[u32; 3]>,
}

impl AttributeReads {
    /// Notes that a node reads an attribute of another.
    pub fn add(&mut self, reader: usize, read: usize, attribute: &str) {
        let known = self.names.iter().position(|name| name == attribute);
        let name = known.unwrap_or_else(|| {
            self.names.push(attribute.to_owned());
            self.names.len() - 1
        });
        let [reader, read, name] = [reader, read, name].map(|number| number as u32);
        let at = self
            .edges
            .partition_point(|[a, b, _]| (*a, *b) <= (reader, read));
        self.edges.insert(at, [reader, read, name]);
    }

    /// Whether the edge reads everything, or an attribute that passes the test.
    pub fn any(&self, reader: usize, read: usize, test: impl Fn(&str) -> bool) -> bool {
        let (reader, read) = (reader as u32, read as u32);
        let first = self
            .edges
            .partition_point(|[a, b, _]| (*a, *b) < (reader, read));
        let edges = self.edges[first..].iter();
        let mut own = edges
            .take_while(|[a, b, _]| (*a, *b) == (reader, read))
            .peekable();
        own.peek().is_none() || own.any(|[.., name]| test(&self.names[*name as usize]))
    }
}
