//! Follows the flow of values to find the parts of a node that are made from secrets.

mod inputs;
mod providers;

pub use inputs::{Marked, Marks, SensitiveInputs};

use super::{Specification, secret};
use crate::graph::{Hit, References};
use crate::view::Path;
use crate::{Ephemeral, SpecErrors};
use pravo_cue::eval::label::{Label, LabelKind};
use pravo_state::{Address, AttributePath, PathStep};
use std::collections::HashSet;

/// A reference from one node's configuration to another node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The part of the configuration that reads.
    pub from: AttributePath,
    /// The node that is read.
    pub to: Address,
    /// The attribute that is read, or `None` for the whole node.
    pub attribute: Option<String>,
}

/// Returns true if a read is of the kind that a search looks for.
pub(super) type Test<'a> = dyn Fn(&Specification, &Hit<Label>) -> bool + 'a;

/// Tells a search how to go on after it has seen a read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Next {
    /// End the search with this read.
    Stop,
    /// Go on with what the read value is made from.
    Follow,
    /// Ignore what the read value is made from.
    Skip,
}

/// Looks at each read of a search.
pub(super) type Visit<'a> = dyn FnMut(&Specification, &Hit<Label>) -> Next + 'a;

fn stop_at<'a>(test: &'a Test<'_>) -> impl FnMut(&Specification, &Hit<Label>) -> Next + 'a {
    move |spec, hit| {
        if test(spec, hit) {
            Next::Stop
        } else {
            Next::Follow
        }
    }
}

impl Specification {
    /// Returns the parts of a node's configuration that are made from a sensitive attribute, such
    /// as a string with a password in it. A type whose schema was never given ([`Self::know`]) is
    /// assumed to have no sensitive attribute.
    pub fn secrets(&mut self, address: &Address) -> Vec<AttributePath> {
        self.sensitive_inputs(address, &|_| None).paths
    }

    /// Returns the references in a node's configuration to other resources and data sources.
    pub fn references(&mut self, address: &Address) -> Vec<Reference> {
        let Ok(number) = self.number(address) else {
            return Vec::new();
        };
        let (top, mut found) = (self.links[number].path.clone(), Vec::new());
        for (part, _) in self.parts_from(Some(number), &top, &|_, _| true) {
            let from = self.attribute_path(&part[top.len()..]);
            self.search_path(Some(number), &part, &mut |spec, hit| {
                let Some(node) = spec.nodes.get(hit.node).filter(|_| hit.node != number) else {
                    return Next::Follow;
                };
                let attribute = spec.view.attribute_of(hit).first();
                found.extend((!hit.by_provider).then(|| Reference {
                    from: from.clone(),
                    to: node.address.clone(),
                    attribute: attribute.map(|label| spec.view.label(*label).to_string()),
                }));
                Next::Skip
            });
        }
        found
    }

    /// Converts paths below `top` to attribute paths.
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

    /// Returns the innermost values at and below a path that are made from a read that passes the
    /// test, each with that read. It looks inside `node`, or outside of all nodes for `None`.
    pub(super) fn parts_from(
        &mut self,
        node: Option<usize>,
        top: &[Label],
        test: &Test<'_>,
    ) -> Vec<(Path, Hit<Label>)> {
        self.find_parts(node, top, &mut stop_at(test))
    }

    /// Like [`Self::parts_from`], for the reads at which `visit` stops.
    pub(super) fn find_parts(
        &mut self,
        node: Option<usize>,
        top: &[Label],
        visit: &mut Visit<'_>,
    ) -> Vec<(Path, Hit<Label>)> {
        let mut found = Vec::new();
        let mut stack = vec![top.to_vec()];
        while let Some(path) = stack.pop() {
            if node.is_none() && self.graph.is_in_node(&path) {
                continue;
            }
            // No value flows into the package itself, only into its fields.
            let source = match &path[..] {
                [] => None,
                path => match self.search_path(node, path, visit) {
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

    /// Returns true if a value is made from a sensitive one, directly or through other nodes.
    pub(super) fn flows_from_secret(&mut self, node: Option<usize>, path: &[Label]) -> bool {
        self.source(node, path, &Self::is_secret).is_some()
    }

    /// Returns a read that passes the test and that a value is made from, directly or indirectly.
    pub(super) fn source(
        &mut self,
        node: Option<usize>,
        path: &[Label],
        test: &Test<'_>,
    ) -> Option<Hit<Label>> {
        self.search_path(node, path, &mut stop_at(test))
    }

    /// Visits the reads that the value at a path is made from.
    pub(super) fn search_path(
        &mut self,
        node: Option<usize>,
        path: &[Label],
        visit: &mut Visit<'_>,
    ) -> Option<Hit<Label>> {
        let hits = match node {
            Some(node) if self.links[node].path == path => self.inputs_of(node),
            _ => self.sources(path),
        };
        self.search(node, hits, visit)
    }

    /// Visits the reads that the last label of a path is computed from.
    pub(super) fn search_label(
        &mut self,
        node: Option<usize>,
        path: &[Label],
        visit: &mut Visit<'_>,
    ) -> Option<Hit<Label>> {
        let references = self.view.labels_from(path);
        let hits = self.graph.sources_of(references, &mut self.view);
        self.search(node, hits, visit)
    }

    /// Visits reads of `node` and the reads that their values are made from, until `visit` stops.
    fn search(
        &mut self,
        node: Option<usize>,
        hits: Vec<Hit<Label>>,
        visit: &mut Visit<'_>,
    ) -> Option<Hit<Label>> {
        let mut seen = HashSet::new();
        let mut stack = vec![(node, hits)];
        while let Some((reader, hits)) = stack.pop() {
            for hit in hits {
                let is_whole = self.view.attribute_of(&hit).is_empty() || self.is_call(hit.node);
                let names_itself = is_whole && Some(hit.node) == reader;
                if names_itself || hit.node >= self.links.len() || !seen.insert(hit.clone()) {
                    continue;
                }
                match visit(self, &hit) {
                    Next::Stop => return Some(hit),
                    Next::Skip => continue,
                    Next::Follow => {}
                }
                // The result of a function is made from all of its arguments.
                let sources = if is_whole {
                    self.inputs_of(hit.node)
                } else {
                    let path = self.configured_path(&hit);
                    self.sources(&path)
                };
                stack.push((Some(hit.node), sources));
            }
        }
        None
    }

    /// Returns the reads that the value at a path is made from. A part of a struct or list that is
    /// taken from elsewhere as a whole has no reference of its own, so that counts too.
    fn sources(&mut self, path: &[Label]) -> Vec<Hit<Label>> {
        let mut hits = self.graph.sources(path, &mut self.view);
        let mut inherited = self.view.inherited(path, 0);
        inherited.retain(|reference| self.view.vertex(&reference.path).is_some());
        let inherited = self.graph.sources_of(inherited, &mut self.view);
        hits.extend(inherited.into_iter().filter(|hit| !hit.by_provider));
        hits
    }

    /// Returns what the fields of a node or ephemeral value are made from. The configuration of the
    /// provider that it is built from does not count, unless a field reads it.
    fn inputs_of(&mut self, number: usize) -> Vec<Hit<Label>> {
        let top = self.links[number].path.clone();
        let mut hits = self.graph.sources(&top, &mut self.view);
        if !hits.iter().any(|hit| hit.by_provider) {
            return hits;
        }
        hits.retain(|hit| !hit.by_provider);
        let fields = self.view.vertex(&top).map(|v| self.view.children(v));
        for field in fields.unwrap_or_default() {
            let label = self.view.ev.label(field);
            if self.view.position(field).is_some() && !self.view.label(label).starts_with('$') {
                let path = [&top[..], &[label]].concat();
                hits.extend(self.graph.sources(&path, &mut self.view));
            }
        }
        hits
    }

    pub(super) fn is_call(&self, number: usize) -> bool {
        let ephemeral = number.checked_sub(self.nodes.len());
        let ephemeral = ephemeral.and_then(|index| self.ephemerals.get(index));
        ephemeral.is_some_and(|ephemeral| matches!(ephemeral.what, Ephemeral::Call(_)))
    }

    /// Returns the part of a configuration that a read comes from. In `$state` the elements of a
    /// list may have another order, so that path ends at the list.
    fn configured_path(&self, hit: &Hit<Label>) -> Path {
        let attribute = self.view.attribute_of(hit);
        let is_state = attribute.len() < hit.rest.len();
        let labels = attribute
            .iter()
            .take_while(|label| !is_state || !label.is_int());
        self.links[hit.node]
            .path
            .iter()
            .chain(labels)
            .copied()
            .collect()
    }

    pub(super) fn path_of_hit(&self, hit: &Hit<Label>) -> Path {
        [self.graph.node(hit.node), &hit.rest].concat()
    }

    /// Rejects labels that are made from secrets, in these nodes and in open containers. Addresses
    /// are shown everywhere, and become file names.
    ///
    /// # Errors
    /// Returns the first such label, with the path of its secret.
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
        let position = self.view.locate(first.position);
        let hits = self.graph.sources_of(references, &mut self.view);
        let Some(secret) = self.search(None, hits, &mut stop_at(&Self::is_secret)) else {
            return Ok(());
        };
        let secret = self.view.text(&self.path_of_hit(&secret));
        Err(SpecErrors::at(
            format!(
                "a label is made from {secret}, which is sensitive: labels are shown and stored as \
                 plain text, so take something else"
            ),
            position.as_ref(),
        ))
    }

    /// Returns true if a read is of a secret variable, or of an attribute that its schema declares
    /// sensitive.
    pub(super) fn is_secret(&self, hit: &Hit<Label>) -> bool {
        if let Some(index) = hit.node.checked_sub(self.nodes.len()) {
            return match self.ephemerals[index].what {
                Ephemeral::Ephemeral(_) => {
                    self.is_flagged(&self.links[hit.node].path, self.view.attribute_of(hit))
                }
                _ => self.is_hidden(hit),
            };
        }
        let Some(block) = self.block_of(hit.node) else {
            return false;
        };
        let labels = self.view.attribute_names(hit);
        let names: Vec<&str> = labels.iter().map(String::as_str).collect();
        secret::reads_sensitive(&block, &names)
    }

    /// Returns true if a path below `top` leads to, into or above a field that the generated
    /// package flags with `@pravo(sensitive)`.
    fn is_flagged(&self, top: &[Label], rest: &[Label]) -> bool {
        let has_flag = |v| self.view.has_flag(v, "sensitive");
        let mut reached = self.view.vertex(top);
        for label in rest {
            reached = reached.and_then(|v| self.view.composite(v));
            reached = reached.and_then(|v| self.view.ev.field(v, *label));
            if reached.is_some_and(has_flag) {
                return true;
            }
        }
        let mut stack = Vec::from_iter(reached);
        while let Some(v) = stack.pop() {
            if has_flag(v) {
                return true;
            }
            stack.extend(self.view.children(v));
        }
        false
    }

    pub(super) fn attribute_path(&self, labels: &[Label]) -> AttributePath {
        let step = |label: &Label| match label.kind() {
            LabelKind::Int => PathStep::Index(label.index()),
            _ => PathStep::Attribute(self.view.label(*label)),
        };
        AttributePath(labels.iter().map(step).collect())
    }
}
