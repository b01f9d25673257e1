//! Which parts of a node are made of what another node keeps secret.

use super::{Specification, secret};
use crate::SpecErrors;
use crate::graph::Hit;
use crate::view::Path;
use pravo_cue::eval::label::{Label, LabelKind};
use pravo_state::{Address, AttributePath, PathStep};
use std::collections::HashSet;

/// Whether something that is read is what is looked for.
pub(super) type Test<'a> = dyn Fn(&Specification, &Hit<Label>) -> bool + 'a;

impl Specification {
    /// The parts of a node's configuration whose values flow from a sensitive attribute of another
    /// node, such as a text with a password in it. Types that were never told ([`Self::know`]) are
    /// taken for types without secrets.
    pub fn secrets(&mut self, address: &Address) -> Vec<AttributePath> {
        let Some(number) = self.numbers.get(address).copied() else {
            return Vec::new();
        };
        let top = self.links[number].path.clone();
        let parts = self.secret_parts(Some(number), &top);
        self.below(&top, parts.into_iter())
    }

    /// Paths below another, as paths of attributes.
    pub(super) fn below(
        &self,
        top: &[Label],
        parts: impl Iterator<Item = Path>,
    ) -> Vec<AttributePath> {
        let parts = parts.map(|path| self.attribute_path(&path[top.len()..]));
        let mut found: Vec<AttributePath> = parts.collect();
        found.sort();
        found
    }

    /// The innermost values at and below a path that flow from a sensitive attribute of a node:
    /// those inside this node, or those outside of all nodes.
    pub(super) fn secret_parts(&mut self, node: Option<usize>, top: &[Label]) -> Vec<Path> {
        let parts = self.parts_from(node, top, &Self::is_secret);
        parts.into_iter().map(|(path, _)| path).collect()
    }

    /// The innermost values at and below a path that flow from something that a test names, each
    /// with that.
    pub(super) fn parts_from(
        &mut self,
        node: Option<usize>,
        top: &[Label],
        test: &Test<'_>,
    ) -> Vec<(Path, Hit<Label>)> {
        let mut found = Vec::new();
        let mut stack = vec![top.to_vec()];
        while let Some(path) = stack.pop() {
            if node.is_none() && self.graph.is_in_node(&path) {
                continue;
            }
            // Nothing flows into the package itself, but much into what it holds.
            let source = match &path[..] {
                [] => None,
                path => match self.source(node, path, test) {
                    Some(source) => Some(source),
                    None => continue,
                },
            };
            let v = self.view.vertex(&path);
            let below = v.map_or_else(Vec::new, |v| self.view.below(&path, v));
            if let Some(source) = source.filter(|_| below.is_empty()) {
                found.push((path, source));
            }
            stack.extend(below);
        }
        found
    }

    /// Whether a value of a node is made of what another keeps secret, directly or through other
    /// nodes.
    pub(super) fn flows_from_secret(&mut self, node: Option<usize>, path: &[Label]) -> bool {
        self.source(node, path, &Self::is_secret).is_some()
    }

    /// What a value of a node is made of, directly or through others, and a test names.
    pub(super) fn source(
        &mut self,
        node: Option<usize>,
        path: &[Label],
        test: &Test<'_>,
    ) -> Option<Hit<Label>> {
        let hits = self.graph.sources(path, &mut self.view);
        self.among(node, hits, test)
    }

    /// The first of these parts of nodes, or of what they are made of, that a test names. What a
    /// node reads of itself counts only by what it is made of.
    fn among(
        &mut self,
        node: Option<usize>,
        hits: Vec<Hit<Label>>,
        test: &Test<'_>,
    ) -> Option<Hit<Label>> {
        let mut seen = HashSet::new();
        let mut stack = vec![(node, hits)];
        while let Some((node, hits)) = stack.pop() {
            for hit in hits {
                let own = Some(hit.node) == node;
                let whole = hit.rest.is_empty() || hit.node >= self.nodes.len();
                if (own && whole)
                    || hit.node >= self.links.len()
                    || !seen.insert((hit.clone(), own))
                {
                    continue;
                }
                if !own && test(self, &hit) {
                    return Some(hit);
                }
                let mut path = self.links[hit.node].path.clone();
                // What a transient answers is made of all that it is given.
                if hit.node < self.nodes.len() {
                    path.extend_from_slice(&hit.rest);
                }
                stack.push((Some(hit.node), self.graph.sources(&path, &mut self.view)));
            }
        }
        None
    }

    /// Refuses labels that are made of what a node keeps secret: of these nodes, and of what may
    /// come to be. Addresses are shown everywhere, and are the names of files.
    ///
    /// # Errors
    /// The first such label, with the secret that it is made of.
    pub fn check_labels(&mut self, nodes: &[Address]) -> Result<(), SpecErrors> {
        let numbers = nodes.iter().filter_map(|address| self.numbers.get(address));
        let paths = numbers.map(|number| &self.links[*number].path);
        let mut paths: Vec<Path> = paths.chain(self.graph.gaps()).cloned().collect();
        let mut seen = HashSet::new();
        while let Some(path) = paths.pop() {
            for length in 0..=path.len() {
                if seen.insert(path[..length].to_vec()) {
                    self.check_label(&path[..length])?;
                }
            }
        }
        Ok(())
    }

    fn check_label(&mut self, path: &[Label]) -> Result<(), SpecErrors> {
        let references = self.view.labels_from(path);
        let Some(first) = references.first() else {
            return Ok(());
        };
        let position = self.view.place(first.position);
        let hits = self.graph.sources_of(references, &mut self.view);
        let Some(secret) = self.among(None, hits, &Self::is_secret) else {
            return Ok(());
        };
        let mut read = self.links[secret.node].path.clone();
        read.extend_from_slice(&secret.rest);
        let secret = self.view.text(&read);
        Err(SpecErrors::at(
            format!(
                "a label is made from {secret}, which is sensitive: labels are shown and stored as \
                 plain text, so take something else"
            ),
            position.as_ref(),
        ))
    }

    /// Whether what is read is sensitive.
    fn is_secret(&self, hit: &Hit<Label>) -> bool {
        if hit.node >= self.nodes.len() {
            return self.is_hidden(hit);
        }
        let Some(block) = self.block_of(hit.node) else {
            return false;
        };
        let labels: Vec<String> = hit.rest.iter().map(|l| self.view.label(*l)).collect();
        let names: Vec<&str> = labels.iter().map(String::as_str).collect();
        secret::reads_sensitive(&block, &names)
    }

    fn attribute_path(&self, labels: &[Label]) -> AttributePath {
        let step = |label: &Label| match label.kind() {
            LabelKind::Int => PathStep::Index(label.index()),
            _ => PathStep::Attribute(self.view.label(*label)),
        };
        AttributePath(labels.iter().map(step).collect())
    }
}
