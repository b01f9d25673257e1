//! Makes the commits of a random trunk.

use crate::testing::dice::Dice;
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use std::collections::BTreeMap;
use std::fmt;

const NODES: usize = 5;

/// The text of one commit. Each number in a node is that of the commit which wrote it.
#[derive(Clone, Default)]
pub(super) struct Text {
    /// The nodes by their keys. A node keeps its key when it is renamed.
    nodes: BTreeMap<usize, Node>,
    output: Option<usize>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Node {
    /// An edit of this gives the node another address.
    label: usize,
    /// The label in its `$from`.
    from: Option<usize>,
    /// An edit of this updates the object.
    input: usize,
    /// An edit of this gives the object another name, which replaces it.
    version: usize,
    /// The key in that name, if it has the name from another node.
    name_key: Option<usize>,
    /// A node with a lower key, whose ID and echo go into the input.
    reads: Option<usize>,
    /// A node with a lower key, which it only depends on.
    after: Option<usize>,
    /// True if it has `destroy: false`.
    is_kept: bool,
}

/// Returns commits that each edit or revert the one before. Most edit the same node as the one
/// before, as the correction of a mistake does.
pub(super) fn random(dice: &mut Dice, count: usize) -> Vec<Text> {
    let mut first = Text::default();
    for key in 0..NODES {
        if !dice.one_in(3) {
            first.add(dice, key, 0);
        }
    }

    let mut commits = vec![first];
    let mut key = 0;
    for number in 1..count {
        let is_revert = number > 1 && dice.one_in(5);
        let mut next = commits[number - 1 - usize::from(is_revert)].clone();
        if is_revert || dice.one_in(2) {
            next.nodes.values_mut().for_each(|node| node.from = None);
        }

        let edits = if is_revert { 0 } else { 1 + dice.below(2) };
        for _ in 0..edits {
            if dice.one_in(2) {
                key = dice.below(NODES);
            }
            next.edit(dice, key, number);
        }
        commits.push(next);
    }
    commits
}

/// Returns commits that add a resource, give its object another name, and then give the first name
/// to a new resource.
pub(super) fn passing_names(dice: &mut Dice, count: usize) -> Vec<Text> {
    let mut commits = vec![Text::default()];
    let mut free_name = None;
    for number in 1..count {
        let mut next = commits[number - 1].clone();
        match next
            .nodes
            .get_mut(&(number - 1))
            .filter(|_| !dice.one_in(5))
        {
            Some(node) => {
                free_name = Some((node.name_key.take().unwrap_or(number - 1), node.version));
                node.version = number;
            }
            None => {
                let (key, version) = free_name.take().unwrap_or((number, number));
                next.nodes.insert(
                    number,
                    Node {
                        version,
                        name_key: Some(key),
                        ..Node::default()
                    },
                );
            }
        }
        commits.push(next);
    }
    commits
}

/// Returns the key of the node that made an object.
pub(super) fn key_of(name: &str) -> &str {
    name.split_once('v').unwrap().0
}

impl Text {
    fn add(&mut self, dice: &mut Dice, key: usize, commit: usize) {
        let lower = self.nodes.range(..key).next_back().map(|(other, _)| *other);
        let node = Node {
            label: commit,
            version: commit,
            reads: lower.filter(|_| dice.one_in(3)),
            after: lower.filter(|_| dice.one_in(2)),
            ..Node::default()
        };
        self.nodes.insert(key, node);
    }

    fn edit(&mut self, dice: &mut Dice, key: usize, commit: usize) {
        let Some(node) = self.nodes.get_mut(&key) else {
            return self.add(dice, key, commit);
        };

        match dice.below(12) {
            _ if node.is_kept && dice.one_in(2) => self.remove(key),
            0 => self.output = (!dice.one_in(4)).then_some(commit),
            1 | 2 => node.input = commit,
            3..=5 => node.version = commit,
            6..=8 if node.label != commit => {
                node.from = (!dice.one_in(4)).then_some(node.label);
                node.label = commit;
            }
            9 => node.is_kept = true,
            _ => self.remove(key),
        }
    }

    fn remove(&mut self, key: usize) {
        self.nodes.remove(&key);
        for node in self.nodes.values_mut() {
            node.reads.take_if(|other| *other == key);
            node.after.take_if(|other| *other == key);
        }
    }

    fn address(&self, key: usize) -> String {
        format!("n{key}_{}", self.nodes[&key].label)
    }

    fn name(&self, key: usize) -> String {
        let node = self.nodes[&key];
        format!("k{}v{}", node.name_key.unwrap_or(key), node.version)
    }

    /// Returns the key of the node whose object has this name.
    pub(super) fn owner_of(&self, name: &str) -> Option<usize> {
        self.nodes
            .keys()
            .copied()
            .find(|key| self.name(*key) == name)
    }

    /// Returns the names of its objects.
    pub(super) fn names(&self) -> Vec<String> {
        self.nodes.keys().map(|key| self.name(*key)).collect()
    }

    /// Returns the names of the objects that have `destroy: false`.
    pub(super) fn kept(&self) -> impl Iterator<Item = String> {
        let kept = self.nodes.iter().filter(|(_, node)| node.is_kept);
        kept.map(|(key, _)| self.name(*key))
    }

    /// Returns the names of the objects that an object uses, directly or through others.
    pub(super) fn used_by(&self, name: &str) -> Vec<String> {
        let next = |key: &usize| self.nodes[key].reads.or(self.nodes[key].after);
        let chain = std::iter::successors(self.owner_of(name), next);
        chain.skip(1).map(|key| self.name(key)).collect()
    }

    fn sketch_of(&self, key: usize) -> Sketched {
        let node = self.nodes[&key];
        let mut input = text(node.input.to_string());
        if let Some(other) = node.reads {
            input.extend(of(self.address(other), "id"));
            input.extend(of(self.address(other), "echo"));
        }

        let mut sketched = Sketched::thing(self.address(key))
            .with("name", text(self.name(key)))
            .with("input", input);
        sketched.depends_on = Vec::from_iter(node.after.map(|other| self.address(other)));
        sketched.from = Vec::from_iter(node.from.map(|it| address(&format!("n{key}_{it}"))));
        sketched.lifecycle.destroy = node.is_kept.then_some(false);
        sketched
    }

    pub(super) fn sketch(&self) -> Sketch {
        let mut sketch = Sketch::new(self.nodes.keys().map(|key| self.sketch_of(*key)));
        if let Some(value) = self.output {
            sketch = sketch.output("version", text(value.to_string()));
        }
        if let Some(last) = self.nodes.keys().next_back() {
            sketch = sketch.output("last", of(self.address(*last), "echo"));
        }
        sketch
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (key, node) in &self.nodes {
            write!(f, "\n  {key}: {node:?}")?;
        }
        write!(f, "\n  output: {:?}", self.output)
    }
}
