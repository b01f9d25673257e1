//! Which units read what: the index from a path to the units that refer to it.

mod idle;

use super::{ArcType, Graph, Label, Path, View};
use idle::Idle;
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
    idle: Idle,
}

/// A step on the way to a path that somebody refers to.
#[derive(Default)]
struct Place {
    below: Vec<usize>,
    readers: Vec<usize>,
    /// The unit of this path, if one is in the index.
    unit: Option<usize>,
}

/// The units that a change of some values concerns.
#[derive(Default)]
pub(super) struct Stale {
    /// The paths of the units that have to be reset.
    pub(super) paths: BTreeSet<Path>,
    /// The units that were visited, also untouched ones.
    visited: Vec<usize>,
    /// The edges `(read, reader)` that lead out of them.
    edges: Vec<(usize, usize)>,
}

impl Readers {
    fn empty() -> Self {
        Self {
            units: Vec::new(),
            children: FxHashMap::default(),
            places: vec![Place::default()],
            idle: Idle::default(),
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

    /// Takes a unit into the index.
    fn add(&mut self, view: &mut View, graph: &Graph<Label>, path: Path) {
        let references = match graph.is_container(&path) {
            true => view.own_references(&path),
            false => view.all_references(&path),
        };
        for reference in &references {
            let place = self.place(reference);
            self.places[place].readers.push(self.units.len());
        }
        let own = self.place(&path);
        self.places[own].unit = Some(self.units.len());
        self.units.push(Unit { path });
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

    /// The unit at a path, if one is in the index.
    fn unit_at(&self, path: &[Label]) -> Option<usize> {
        let step = |at: usize, label: &Label| self.children.get(&(at, *label)).copied();
        self.places[path.iter().try_fold(0, step)?].unit
    }

    /// Finds the units that have to be reset when the values at some paths change: these, and who
    /// reads them, directly or through others, as far as it was evaluated. Nothing when that is the
    /// whole package.
    pub(super) fn stale(&mut self, view: &mut View, changed: &[Path]) -> Option<Stale> {
        let mut touched = view.ev.take_touched();
        loop {
            self.idle.wake(&touched);
            let mut stale = self.visit(changed)?;
            stale.paths = self.finish_touched(view, changed, &stale.visited);
            // Finishing may have evaluated units that were passed over as idle.
            touched = view.ev.take_touched();
            if touched.is_empty() {
                return Some(stale);
            }
        }
    }

    /// Walks from some paths to all their readers that are not idle.
    fn visit(&self, changed: &[Path]) -> Option<Stale> {
        let mut open: Vec<_> = changed.iter().map(|p| (self.unit_at(p), p)).collect();
        let mut seen: FxHashSet<usize> = open.iter().filter_map(|(unit, _)| *unit).collect();
        let mut stale = Stale::default();
        while let Some((unit, path)) = open.pop() {
            stale.visited.extend(unit);
            for reader in self.readers(path) {
                stale.edges.extend(unit.map(|unit| (unit, reader)));
                let path = &self.units[reader].path;
                if path.is_empty() {
                    return None;
                }
                // An untouched reader is followed too: a value may have been read through it.
                if !self.idle.has(reader) && seen.insert(reader) {
                    open.push((Some(reader), path));
                }
            }
        }
        Some(stale)
    }

    /// Answers the changed paths, and those of the visited units that were looked at.
    ///
    /// A reset finishes what is half evaluated, and that may evaluate other readers with the old
    /// values. So it is done here, until no further reader is touched.
    fn finish_touched(&self, view: &mut View, changed: &[Path], units: &[usize]) -> BTreeSet<Path> {
        let mut stale: BTreeSet<Path> = changed.iter().cloned().collect();
        let readers = units.iter().map(|unit| &self.units[*unit].path);
        let mut rest: Vec<&Path> = changed.iter().chain(readers).collect();
        loop {
            let before = rest.len();
            rest.retain(|path| {
                let touched = view.vertex(path).filter(|v| !view.ev.is_untouched(*v));
                if let Some(v) = touched {
                    view.ev.finish_unit(v);
                    stale.insert((*path).clone());
                }
                touched.is_none()
            });
            if rest.len() == before {
                return stale;
            }
        }
    }

    /// Notes, after their reset, that the visited units are idle. Where a container is among them
    /// no unit is, as the vertices below it are made anew.
    pub(super) fn rest(&mut self, view: &mut View, graph: &Graph<Label>, stale: &Stale) {
        let untouched = |unit: &usize| {
            let path = &self.units[*unit].path;
            let vertex = view.vertex(path).filter(|v| view.ev.is_untouched(*v))?;
            (!graph.is_container(path)).then_some((*unit, vertex))
        };
        let Some(units) = stale
            .visited
            .iter()
            .map(untouched)
            .collect::<Option<Vec<_>>>()
        else {
            return self.wake_all();
        };
        units.iter().for_each(|(_, vertex)| view.ev.watch(*vertex));
        self.idle.add(&units, &stale.edges);
    }

    /// Forgets which units are idle.
    pub(super) fn wake_all(&mut self) {
        self.idle.clear();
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
