//! Which units read what: the index from a path to the units that refer to it.

mod around;

use super::{ArcType, Graph, Label, Path, View};
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeSet;

/// A part of the specification that can be evaluated again alone.
struct Unit {
    path: Path,
}

/// Units, and who refers to which path.
pub(super) struct Readers {
    units: Vec<Unit>,
    children: FxHashMap<(usize, Label), usize>,
    places: Vec<Place>,
}

/// A step on the way to a path that somebody refers to.
#[derive(Default)]
struct Place {
    below: Vec<usize>,
    readers: Vec<usize>,
    /// Whether the path is that of a unit which is in the index.
    is_unit: bool,
}

impl Readers {
    fn empty() -> Self {
        Self {
            units: Vec::new(),
            children: FxHashMap::default(),
            places: vec![Place::default()],
        }
    }

    /// Looks at everything that an evaluated package says, once.
    pub(super) fn new(view: &mut View, graph: &Graph<Label>) -> Self {
        let mut readers = Self::empty();
        let mut stack = vec![Path::new()];
        while let Some(path) = stack.pop() {
            if graph.is_container(&path) {
                stack.extend(members(view, &path));
            }
            readers.add(view, graph, path);
        }
        readers
    }

    /// Takes a unit into the index. Answers what it refers to.
    fn add(&mut self, view: &mut View, graph: &Graph<Label>, path: Path) -> Vec<Path> {
        let references = match graph.is_container(&path) {
            true => view.own_references(&path),
            false => view.all_references(&path),
        };
        for reference in &references {
            let place = self.place(reference);
            self.places[place].readers.push(self.units.len());
        }
        let own = self.place(&path);
        self.places[own].is_unit = true;
        self.units.push(Unit { path });
        references
    }

    /// The paths of all units in the index.
    pub(super) fn units(&self) -> Vec<Path> {
        self.units.iter().map(|unit| unit.path.clone()).collect()
    }

    fn place(&mut self, path: &[Label]) -> usize {
        let mut at = 0;
        for label in path {
            let next = self.places.len();
            let child = *self.children.entry((at, *label)).or_insert(next);
            if child == next {
                self.places.push(Place::default());
                self.places[at].below.push(child);
            }
            at = child;
        }
        at
    }

    /// The paths of all units that have to be reset when the values at some paths change: these,
    /// and who reads them, directly or through others, as far as it was evaluated. Nothing when
    /// that is the whole package.
    pub(super) fn stale(&self, view: &mut View, changed: &[Path]) -> Option<BTreeSet<Path>> {
        let mut stale: BTreeSet<Path> = changed.iter().cloned().collect();
        let mut seen = FxHashSet::default();
        let mut queue: Vec<Path> = stale.iter().cloned().collect();
        let mut reached: Vec<&Path> = changed.iter().collect();
        while let Some(path) = queue.pop() {
            for reader in self.readers(&path) {
                if !seen.insert(reader) {
                    continue;
                }
                let unit = &self.units[reader];
                if unit.path.is_empty() {
                    return None;
                }
                reached.push(&unit.path);
                // A value may have been read through one that was never settled itself.
                queue.push(unit.path.clone());
            }
        }
        // A reset finishes what is half evaluated, and that may evaluate other readers with the old
        // values. So it is done here, until no further reader is touched.
        loop {
            let before = reached.len();
            reached.retain(|path| {
                let touched = view.vertex(path).filter(|v| !view.ev.is_untouched(*v));
                if let Some(v) = touched {
                    view.ev.finish_unit(v);
                    stale.insert((*path).clone());
                }
                touched.is_none()
            });
            if reached.len() == before {
                return Some(stale);
            }
        }
    }

    /// The units that refer to a path, to something above it or to something below it.
    fn readers(&self, path: &[Label]) -> Vec<usize> {
        let mut found = Vec::new();
        let mut at = 0;
        for label in path {
            let Some(child) = self.children.get(&(at, *label)) else {
                return found;
            };
            at = *child;
            found.extend_from_slice(&self.places[at].readers);
        }
        let mut stack = self.places[at].below.clone();
        while let Some(at) = stack.pop() {
            found.extend_from_slice(&self.places[at].readers);
            stack.extend_from_slice(&self.places[at].below);
        }
        found
    }
}

/// The paths of all fields and elements of a container, hidden ones and definitions too.
fn members(view: &View, path: &[Label]) -> Vec<Path> {
    let arcs = view.vertex(path).map_or(&[][..], |v| view.ev.arcs(v));
    let members = arcs
        .iter()
        .filter(|arc| view.ev.arc_type(**arc) == ArcType::Member);
    members
        .map(|arc| [path, &[view.ev.label(*arc)]].concat())
        .collect()
}
