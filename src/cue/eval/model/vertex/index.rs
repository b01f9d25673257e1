//! The index of a vertex that has many conjuncts or struct literals.

use rustc_hash::FxHashMap;

use super::{EnvId, Item, StructInfo, VId, Vertex, push_few};
use crate::eval::model::program::SId;

/// A vertex with more arcs or conjuncts than this gets an index.
pub(crate) const MAX_LINEAR: usize = 12;

/// The identity of a conjunct: its item, and the outer frame and the vertex of its frame.
pub(crate) type ConjunctKey = (Item, EnvId, VId);

/// Maps the conjuncts and struct literals of a vertex to their index in its lists. The `known_`
/// fields count the entries that are indexed so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConjunctIndex {
    pub(crate) conjuncts: FxHashMap<ConjunctKey, usize>,
    pub(crate) known_conjuncts: usize,
    pub(crate) literals: FxHashMap<SId, usize>,
    pub(crate) known_literals: usize,
}

impl ConjunctIndex {
    /// Returns the bytes that the index takes on the heap.
    pub(crate) fn heap_bytes(&self) -> usize {
        self.conjuncts.capacity() * size_of::<(ConjunctKey, usize)>()
            + self.literals.capacity() * size_of::<(SId, usize)>()
    }
}

impl Vertex {
    /// Records that a struct literal contributed to the vertex, or counts a repeat.
    pub(crate) fn add_literal(&mut self, lit: SId, run: u32) {
        let found = if self.structs.len() <= MAX_LINEAR {
            self.structs.iter().position(|i| i.lit == lit)
        } else {
            let mut index = self.take_conjunct_index();
            let more = self.structs.iter().enumerate().skip(index.known_literals);
            for (i, info) in more {
                index.literals.entry(info.lit).or_insert(i);
            }
            index.known_literals = self.structs.len();
            let found = index.literals.get(&lit).copied();
            self.set_conjunct_index(index);
            found
        };
        match found {
            Some(i) => self.structs[i].repeats += 1,
            None => {
                let repeats = 0;
                push_few(&mut self.structs, StructInfo { lit, repeats, run });
            }
        }
    }
}
