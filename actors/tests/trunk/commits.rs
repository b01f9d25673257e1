//! Makes the commits of a random trunk.

use crate::testing::estate::{Sketch, Sketched, of, text};
use proptest::prelude::Rng;
use proptest::test_runner::{RngAlgorithm, TestRng};
use std::collections::BTreeMap;
use std::fmt;

pub(super) const NODES: usize = 5;

pub(super) struct Dice(TestRng);

impl Dice {
    pub(super) fn new(seed: u64) -> Self {
        let bytes = seed.to_le_bytes().repeat(4);
        Self(TestRng::from_seed(RngAlgorithm::ChaCha, &bytes))
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        self.0.next_u32() as usize % end
    }

    pub(super) fn one_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }
}

/// The text of one commit. Each number is that of the commit which wrote it.
#[derive(Clone, Default)]
pub(super) struct Text {
    nodes: BTreeMap<usize, Node>,
    output: Option<usize>,
}

#[derive(Clone, Copy, Default)]
struct Node {
    /// An edit of this updates the object.
    input: usize,
    /// An edit of this replaces it.
    force: usize,
    /// A node with a lower number, whose ID and echo go into the input.
    reads: Option<usize>,
}

/// Returns commits that each edit or revert the one before.
pub(super) fn random(dice: &mut Dice, count: usize) -> Vec<Text> {
    let mut first = Text::default();
    for _ in 0..2 * NODES {
        first.edit(dice, 0);
    }

    let mut commits = vec![first];
    for number in 1..count {
        let next = if number > 1 && dice.one_in(3) {
            commits[number - 2].clone()
        } else {
            let mut next = commits[number - 1].clone();
            next.edit(dice, number);
            next
        };
        commits.push(next);
    }
    commits
}

impl Text {
    fn edit(&mut self, dice: &mut Dice, commit: usize) {
        let number = dice.below(NODES);
        let lower = self
            .nodes
            .range(..number)
            .next_back()
            .map(|(other, _)| *other);

        match (dice.below(6), self.nodes.get_mut(&number)) {
            (0, _) => self.output = (!dice.one_in(4)).then_some(commit),
            (_, None) => {
                let reads = lower.filter(|_| dice.one_in(2));
                self.nodes.insert(
                    number,
                    Node {
                        reads,
                        ..Node::default()
                    },
                );
            }
            (1 | 2, Some(node)) => node.input = commit,
            (3 | 4, Some(node)) => node.force = commit,
            (_, Some(_)) => {
                self.nodes.remove(&number);
                for node in self.nodes.values_mut() {
                    node.reads.take_if(|other| *other == number);
                }
            }
        }
    }

    pub(super) fn sketch(&self) -> Sketch {
        let nodes = self.nodes.iter().map(|(number, node)| {
            let mut input = text(node.input.to_string());
            if let Some(other) = node.reads {
                input.extend(of(format!("n{other}"), "id"));
                input.extend(of(format!("n{other}"), "echo"));
            }
            Sketched::thing(format!("n{number}"))
                .with("input", input)
                .with("force", text(node.force.to_string()))
        });

        let mut sketch = Sketch::new(nodes);
        if let Some(value) = self.output {
            sketch = sketch.output("version", text(value.to_string()));
        }
        if let Some(last) = self.nodes.keys().next_back() {
            sketch = sketch.output("last", of(format!("n{last}"), "echo"));
        }
        sketch
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (
            number,
            Node {
                input,
                force,
                reads,
            },
        ) in &self.nodes
        {
            write!(
                f,
                "n{number}(input {input}, force {force}, reads {reads:?}) "
            )?;
        }
        write!(f, "output {:?}", self.output)
    }
}
