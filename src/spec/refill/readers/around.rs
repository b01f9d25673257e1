//! The index of a part of a package. The part holds all that any of its units refers to, so every
//! unit that is ever evaluated is reset when a value that it read changes.

use super::{Graph, Label, Path, Readers, View, members};
use rustc_hash::FxHashSet;

impl Readers {
    /// Evaluates and looks at the units of some paths, and all that these refer to.
    pub(in crate::refill) fn around(
        view: &mut View,
        graph: &Graph<Label>,
        paths: Vec<Path>,
    ) -> Self {
        let (mut readers, mut wanted) = (Self::empty(), paths);
        let mut whole = FxHashSet::default();
        while !wanted.is_empty() {
            while let Some(path) = wanted.pop() {
                let unit = unit_of(graph, &path);
                if whole.insert(unit.to_vec()) {
                    wanted.extend(readers.add_with_containers(view, graph, unit));
                }
            }
            // A container that is reset is finished first, with everything in it.
            wanted = readers.containers_that_read_nodes(graph);
            wanted.retain(|path| !whole.contains(path));
        }
        readers
    }

    /// Evaluates a unit, and adds it and the containers around it. Answers what is wanted next.
    fn add_with_containers(
        &mut self,
        view: &mut View,
        graph: &Graph<Label>,
        unit: &[Label],
    ) -> Vec<Path> {
        let root = view.root();
        // A reference may name a field that is not there.
        let is_there = view.ev.eval_path(root, unit).is_ok();
        let mut next = Vec::new();
        for length in 0..unit.len() + usize::from(is_there) {
            if !self.is_unit(&unit[..length]) {
                next.extend(self.add(view, graph, unit[..length].to_vec()));
            }
        }
        if graph.is_container(unit) {
            next.extend(members(view, unit));
        }
        next
    }

    /// The containers whose fields depend on a node, directly or through other units.
    fn containers_that_read_nodes(&self, graph: &Graph<Label>) -> Vec<Path> {
        let paths = self.units.iter().map(|unit| &unit.path);
        let mut open: Vec<&Path> = paths.filter(|path| graph.is_in_node(path)).collect();
        let mut reached = FxHashSet::default();
        while let Some(path) = open.pop() {
            let new = self
                .readers(path)
                .into_iter()
                .filter(|unit| reached.insert(*unit));
            open.extend(new.map(|unit| &self.units[unit].path));
        }
        let paths = reached.into_iter().map(|unit| &self.units[unit].path);
        paths
            .filter(|path| graph.is_container(path))
            .cloned()
            .collect()
    }

    /// Whether the unit that holds a path is in the index.
    pub(in crate::refill) fn has_unit_of(&self, graph: &Graph<Label>, path: &[Label]) -> bool {
        self.is_unit(unit_of(graph, path))
    }

    fn is_unit(&self, path: &[Label]) -> bool {
        self.unit_at(path).is_some()
    }
}

/// The unit that holds a path; the path itself where that is a container.
fn unit_of<'a>(graph: &Graph<Label>, path: &'a [Label]) -> &'a [Label] {
    let mut above = (1..path.len()).map(|length| &path[..length]);
    above.find(|unit| !graph.is_container(unit)).unwrap_or(path)
}
