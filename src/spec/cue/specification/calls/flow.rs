//! Tracks which inputs and outputs of calls have to be computed again.
//!
//! A vertex is *current* if nothing that it depends on has changed since it was last visited. All
//! dependencies of a current vertex are current, so both walks here end early.

use crate::SpecErrors;
use rustc_hash::FxHashMap;

/// The graph of a specification, before its edges are led past the parts of calls. It is empty
/// if there are no calls.
#[derive(Default)]
pub(super) struct Flow {
    dependencies: Vec<Vec<usize>>,
    dependents: Vec<Vec<usize>>,
    is_current: Vec<bool>,
    /// The dependencies of each provider instance.
    pub(super) providers: Vec<Vec<usize>>,
    /// The dependencies of each output of the root.
    pub(super) outputs: Vec<Vec<usize>>,
    /// The inputs and outputs that are wrong, or are made from a wrong one.
    pub(super) failures: FxHashMap<usize, SpecErrors>,
}

impl Flow {
    pub(super) fn new(dependencies: Vec<Vec<usize>>) -> Self {
        let mut dependents = vec![Vec::new(); dependencies.len()];
        for (number, edges) in dependencies.iter().enumerate() {
            for dependency in edges {
                dependents[*dependency].push(number);
            }
        }
        Self {
            is_current: vec![false; dependencies.len()],
            dependencies,
            dependents,
            ..Self::default()
        }
    }

    pub(super) fn dependencies(&self, number: usize) -> &[usize] {
        self.dependencies.get(number).map_or(&[], Vec::as_slice)
    }

    /// Notes that the value of a vertex has changed.
    pub(super) fn note_change(&mut self, number: usize) {
        let mut open = self.dependents.get(number).cloned().unwrap_or_default();
        while let Some(next) = open.pop() {
            if std::mem::take(&mut self.is_current[next]) {
                open.extend(&self.dependents[next]);
            }
        }
    }

    pub(super) fn note_change_of_all(&mut self) {
        self.is_current.fill(false);
    }

    /// Returns the outdated vertices among these and their dependencies, in dependency order. They
    /// count as current from now on.
    pub(super) fn take_outdated(&mut self, numbers: &[usize]) -> Vec<usize> {
        let mut order = Vec::new();
        let mut open = Vec::from_iter(numbers.iter().rev().map(|number| (*number, false)));
        while let Some((number, is_done)) = open.pop() {
            if is_done {
                order.push(number);
            } else if !std::mem::replace(&mut self.is_current[number], true) {
                open.push((number, true));
                open.extend(self.dependencies[number].iter().map(|it| (*it, false)));
            }
        }
        order
    }

    /// Returns the failure of the first of these vertices that has one.
    pub(super) fn check(&self, numbers: &[usize]) -> Result<(), SpecErrors> {
        numbers
            .iter()
            .find_map(|it| self.failures.get(it))
            .cloned()
            .map_or(Ok(()), Err)
    }
}
