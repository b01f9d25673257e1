//! A trie of the paths of all nodes, providers and gaps.

use super::{Step, Target};
use rustc_hash::FxHashMap;

/// The paths of all found things, as a tree.
pub(super) struct Index<S> {
    children: FxHashMap<(usize, S), usize>,
    /// Per tree node: what was found there, and the tree nodes below it in order.
    nodes: Vec<Entry>,
}

#[derive(Default)]
struct Entry {
    target: Option<Target>,
    /// The number of the gap there.
    gap: Option<usize>,
    /// True if a node or provider is there or below.
    holds: bool,
    /// True if a node or gap is there or below.
    has_members: bool,
    below: Vec<usize>,
}

impl Entry {
    fn is_container(&self) -> bool {
        self.holds && self.target.is_none()
    }
}

/// The classification of a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PathKind {
    /// A node or a part of it: its number, and how many steps its address has.
    Node(usize, usize),
    /// A provider or a part of it.
    Provider(usize),
    /// A struct or list that contains nodes or gaps, by its index in the trie.
    Container(usize),
    /// A path in a gap: the gap's number, and the length of its path.
    Gap(usize, usize),
    /// None of these.
    Plain,
}

/// A member of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Held {
    /// A node.
    Node(usize),
    /// A gap.
    Gap(usize),
}

impl<S> Default for Index<S> {
    fn default() -> Self {
        Self {
            children: FxHashMap::default(),
            nodes: Vec::new(),
        }
    }
}

impl<S: Step> Index<S> {
    /// Adds a found thing.
    pub(super) fn insert(&mut self, path: &[S], target: Target) {
        self.root();
        let holds = !matches!(target, Target::Gap(_));
        let is_member = !matches!(target, Target::Provider(_));
        let mut at = 0;
        self.nodes[at].has_members |= is_member;
        for segment in path {
            let next = self.nodes.len();
            let child = *self.children.entry((at, segment.clone())).or_insert(next);
            if child == next {
                self.nodes.push(Entry::default());
                self.nodes[at].below.push(child);
            }
            at = child;
            self.nodes[at].holds |= holds;
            self.nodes[at].has_members |= is_member;
        }
        match target {
            Target::Gap(number) => self.nodes[at].gap = Some(number),
            _ => self.nodes[at].target = Some(target),
        }
    }

    fn root(&mut self) {
        if self.nodes.is_empty() {
            self.nodes.push(Entry::default());
        }
    }

    /// Classifies a path.
    pub(super) fn kind_of(&self, path: &[S]) -> PathKind {
        let mut at = 0;
        let mut gap = self
            .nodes
            .first()
            .and_then(|top| top.gap)
            .map(|gap| (gap, 0));
        for (depth, segment) in path.iter().enumerate() {
            let Some(child) = self.children.get(&(at, segment.clone())) else {
                return gap.map_or(PathKind::Plain, |(gap, length)| PathKind::Gap(gap, length));
            };
            at = *child;
            match self.nodes[at].target {
                Some(Target::Node(node)) => return PathKind::Node(node, depth + 1),
                Some(Target::Provider(provider)) => return PathKind::Provider(provider),
                _ => {}
            }
            gap = self.nodes[at].gap.map(|gap| (gap, depth + 1)).or(gap);
        }
        if self.nodes.get(at).is_some_and(|entry| entry.has_members) {
            PathKind::Container(at)
        } else {
            PathKind::Plain
        }
    }

    /// Returns true if anything was found below a path, and nothing at it or above.
    pub(super) fn is_container(&self, path: &[S]) -> bool {
        let mut at = 0;
        for step in path {
            match self.children.get(&(at, step.clone())) {
                Some(child) if self.nodes[*child].is_container() => at = *child,
                _ => return false,
            }
        }
        true
    }

    /// Returns the nodes and gaps below a path, not looking into nodes and providers.
    pub(super) fn below(&self, at: usize) -> Vec<Held> {
        let mut found = Vec::new();
        let mut stack = vec![at];
        while let Some(entry) = stack.pop().and_then(|at| self.nodes.get(at)) {
            match entry.target {
                Some(Target::Node(node)) => found.push(Held::Node(node)),
                Some(Target::Provider(_)) => {}
                _ => {
                    found.extend(entry.gap.map(Held::Gap));
                    stack.extend(&entry.below);
                }
            }
        }
        found
    }
}
