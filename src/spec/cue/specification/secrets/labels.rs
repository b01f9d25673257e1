//! Refuses addresses that are made from secrets. They are shown everywhere, and become file names.
//!
//! A secret may decide whether a resource exists, as long as its name is plain.

use super::compare::{Comparison, member};
use super::{Scope, Secrecy, Source, Specification};
use crate::cue::view::View;
use crate::{Position, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::Part;
use pravo_cue::eval::vertex::VId;
use pravo_model::Address;
use std::collections::BTreeSet;

impl Specification {
    /// Checks the labels in the addresses of these nodes, and those that open containers wait for.
    ///
    /// # Errors
    /// Returns the first label that is made from a secret, with the path of that secret.
    pub fn check_labels(&mut self, nodes: &[Address]) -> Result<(), SpecErrors> {
        let mut numbers = Vec::from_iter(nodes.iter().filter_map(|a| self.numbers.get(a).copied()));
        numbers.retain(|number| self.is_exposed(Scope::Node(*number)));
        let gaps = BTreeSet::from_iter(self.graph.gaps().iter().cloned());
        if numbers.is_empty() && (gaps.is_empty() || !self.is_exposed(Scope::Data)) {
            return Ok(());
        }

        self.with_shadow(Secrecy::Any, |comparison| {
            comparison.evaluate_shadow();
            for gap in &gaps {
                comparison.check_computed_labels(gap)?;
            }
            for number in numbers {
                comparison.check_address(number)?;
            }
            Ok(())
        })
    }

    /// Removes the addresses that may be made from secrets from a list of nodes that are yet to be
    /// discovered.
    pub fn keep_plain_addresses(&mut self, addresses: &mut Vec<Address>) {
        if addresses.is_empty() || !self.is_exposed(Scope::Data) {
            return;
        }
        self.with_shadow(Secrecy::Any, |comparison| {
            comparison.evaluate_shadow();
            addresses.retain(|address| {
                let path = comparison.shadow.path_of(address);
                comparison.sources_of_missing(&path).is_empty() || comparison.is_plain(&path)
            });
        });
    }
}

impl Comparison<'_> {
    fn evaluate_shadow(&mut self) {
        if !self.shadow.ev.is_fresh() {
            self.shadow.ev.evaluate_from_start();
        }
    }

    fn check_address(&mut self, number: usize) -> Result<(), SpecErrors> {
        // A module checks the keys inside it.
        let links = &self.spec.links[number];
        let path = links
            .part
            .map_or(&links.path, |part| self.spec.calls.path_of(part))
            .clone();
        if self.shadow.exists(&path) {
            return Ok(());
        }
        self.check_computed_labels(&path)?;
        if self.is_plain(&path) {
            return Ok(());
        }
        let sources = self.sources_of_missing(&path);
        Err(self.refusal(&sources, self.spec.position(number)))
    }

    /// Fails if a label waits for a secret in the last struct on a path that the shadow has.
    fn check_computed_labels(&mut self, path: &[Label]) -> Result<(), SpecErrors> {
        let mut lengths = (0..=path.len()).rev();
        let existing = lengths.find(|length| self.shadow.exists(&path[..*length]));
        let Some(v) = existing.and_then(|length| self.shadow.vertex(&path[..length])) else {
            return Ok(());
        };

        let mut parts = self.shadow.ev.undecided(v).to_vec();
        parts.retain(|part| matches!(part.part, Part::Label(_)));
        for part in parts {
            let sources = self.sources(part.error);
            if !sources.is_empty() {
                let references = self.shadow.deciding(&part);
                let position = references
                    .first()
                    .and_then(|it| self.shadow.locate(it.position));
                return Err(self.refusal(&sources, position.as_ref()));
            }
        }
        Ok(())
    }

    /// Returns true if each label of a path is known without the secrets, or stands in the text.
    fn is_plain(&mut self, path: &[Label]) -> bool {
        let mut candidates = vec![self.shadow.root()];
        for label in path {
            candidates = possible_fields(self.shadow, candidates, *label);
            if candidates.is_empty()
                && label.is_string()
                && !self.shadow.is_in_source(&self.shadow.label(*label))
            {
                return false;
            }
        }
        true
    }

    fn refusal(&self, sources: &[Source], position: Option<&Position>) -> SpecErrors {
        let source = sources
            .iter()
            .min_by_key(|source| !self.spec.is_declared(source));
        let secret = source.map_or("a value".to_owned(), |it| self.spec.view.text(&it.path));
        let summary = format!(
            "a label is made from {secret}, which is sensitive: labels are shown and stored as \
             plain text, so take something else"
        );
        SpecErrors::at(summary, position)
    }
}

/// Returns the fields with a label that some structs have, or get if undecided conditions hold.
fn possible_fields(shadow: &mut View, structs: Vec<VId>, label: Label) -> Vec<VId> {
    let mut fields = Vec::new();
    let mut clauses = Vec::new();
    for v in structs {
        fields.extend(member(shadow, v, label));
        clauses.extend_from_slice(shadow.ev.undecided(v));
    }
    while let Some(clause) = clauses.pop() {
        if let Some(body) = clause.error.and_then(|_| shadow.ev.try_body(&clause)) {
            fields.extend(member(shadow, body, label));
            clauses.extend(shadow.clauses_inside(body, &clause));
        }
    }
    fields
}
