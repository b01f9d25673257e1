//! Fits a provider's answer to what the specification says about its node.

use super::Specification;
use crate::SpecErrors;
use crate::cue::body::{Body, Open};
use crate::cue::fill::{self, Ambiguous, Filling, STATE};
use crate::cue::generate::NULLABLE;
use crate::cue::graph::Hit;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_model::{Address, AttributePath, Block, Data, PathStep};

impl Specification {
    /// Returns true if the configuration of a node constrains a value and leaves it open, so that
    /// an answer has to be checked with [`Self::fill`] even if nothing reads it. It is known once
    /// [`Self::evaluate_config`] has evaluated the node.
    pub fn has_open_constraints(&self, address: &Address) -> bool {
        if let Some(node) = self.called_node(address) {
            return self.calls.has_postconditions(node);
        }
        let number = self.number(address);
        number.is_ok_and(|number| self.links[number].has_open_constraints)
    }

    /// Makes `$state` readable in expressions that are no part of the specification. Call it before
    /// the first [`Self::fill`].
    pub fn keep_states(&mut self) {
        self.view.keeps_states = true;
    }

    /// Returns the values to fill in for a node, given its answer.
    pub(super) fn filling(
        &mut self,
        number: usize,
        block: &Block,
        body: &Body,
        data: &Data,
    ) -> Filling {
        let path = self.links[number].path.clone();
        let v = self.view.vertex(&path);
        let kind = v.and_then(|v| self.view.composite(v));
        let kind = kind.and_then(|v| self.view.named(v, "$type"));
        let allows_null = kind.is_some_and(|v| self.view.has_flag(v, NULLABLE));
        let own = self.links[number]
            .copy
            .then(|| without_computed(block, body));
        let body = own.as_ref().unwrap_or(body);
        let (mut filling, ambiguous) = fill::overlay(block, body, data, allows_null);
        if ambiguous.is_empty() {
            self.view.ambiguous.remove(&path);
        } else {
            self.view.ambiguous.insert(path, ambiguous);
        }
        if let Some(v) = v {
            self.keep_absent(v, body, &mut filling);
        }
        if !self.view.keeps_states || self.is_call(number) {
            return filling;
        }
        fill::with_state(filling, block, data)
    }

    /// Leaves out the nulls for the fields that the user constrains as optional, as in
    /// `note?: string`. Such a field stays absent.
    fn keep_absent(&mut self, v: VId, body: &Body, filling: &mut Filling) {
        let Some(v) = self.view.composite(v) else {
            return;
        };
        match (body, filling) {
            (Body::Struct(entries), Filling::Struct(fields)) => {
                fields.retain_mut(|(name, inner)| {
                    let label = self.view.ev.string_label(name);
                    let Some(field) = self.view.ev.field(v, label) else {
                        return true;
                    };
                    match entries.iter().find(|entry| entry.label == *name) {
                        Some(entry) => {
                            if let Some(body) = &entry.body {
                                self.keep_absent(field, body, inner);
                            }
                            true
                        }
                        None => *inner != Filling::Null || self.view.position(field).is_none(),
                    }
                })
            }
            (Body::List(items), Filling::List(fillings)) => {
                let elements = self.view.children(v).into_iter().zip(items);
                for ((element, item), inner) in elements.zip(fillings) {
                    self.keep_absent(element, &item.body, inner);
                }
            }
            _ => {}
        }
    }

    /// Checks that the specification does not set `$state` in a node.
    pub(super) fn check_state_is_unset(&mut self, number: usize) -> Result<(), SpecErrors> {
        let mut path = self.links[number].path.clone();
        path.push(self.view.ev.string_label(STATE));
        let field = self.view.vertex(&path);
        let Some(field) = field.filter(|v| self.view.ev.arc_type(*v) != ArcType::Optional) else {
            return Ok(());
        };
        let name = self.view.text(&path);
        Err(SpecErrors::at(
            format!("{name}: this is set by the provider and is read-only; remove it"),
            self.view.position(field).as_ref(),
        ))
    }

    /// Checks that the value at a path reads no ambiguous part of an answer.
    pub(super) fn check_unambiguous(&mut self, path: &[Label]) -> Result<(), SpecErrors> {
        if self.view.ambiguous.is_empty() {
            return Ok(());
        }
        for hit in self.graph.sources(path, &mut self.view) {
            let node = self.graph.node(hit.node);
            let parts = self
                .view
                .ambiguous
                .get(node)
                .filter(|_| !path.starts_with(node));
            let Some(part) = parts
                .into_iter()
                .flatten()
                .find(|part| self.reads(&hit, part))
            else {
                continue;
            };
            let (reader, node) = (
                self.view.text(path),
                self.view.text(self.graph.node(hit.node)),
            );
            let position = self.view.vertex(path).and_then(|v| self.view.position(v));
            return Err(SpecErrors::at(
                format!(
                    "{reader} reads {node}.{}, but it is ambiguous which element of the provider's result that is; write the elements as the provider returns them, or read \
                     {node}.{STATE}",
                    part.path
                ),
                position.as_ref(),
            ));
        }
        Ok(())
    }

    /// Returns true if one of the two paths begins with the other.
    fn overlaps(&self, path: &AttributePath, labels: &[Label]) -> bool {
        path.0.iter().zip(labels).all(|(step, label)| match step {
            PathStep::Index(index) => label.is_int() && label.index() == *index,
            PathStep::Attribute(name) | PathStep::Key(name) => self.view.label(*label) == *name,
        })
    }

    fn reads(&self, hit: &Hit<Label>, part: &Ambiguous) -> bool {
        // `$depends_on` names a whole node without reading it.
        !hit.rest.is_empty()
            && self.overlaps(&part.path, &hit.rest)
            && (part.is_field || hit.rest.len() >= part.path.0.len())
    }
}

/// Returns the body of a copy without what the provider computed for the original. The copy's own
/// answer then conflicts with that, so that no reader gets the original's value instead.
fn without_computed(block: &Block, body: &Body) -> Body {
    let is_computed = |name: &str| block.attribute(name).is_some_and(|a| a.is_only_computed());
    let entries = body.entries().iter().filter(|it| !is_computed(&it.label));
    Body::Struct(entries.cloned().collect())
}

/// Returns true if the user's own text leaves a value open somewhere in a body.
pub(super) fn has_open_constraints(body: &Body) -> bool {
    match body {
        Body::List(items) => items.iter().any(|item| has_open_constraints(&item.body)),
        _ => body.entries().iter().any(|entry| match &entry.body {
            Some(Body::Open(Open::Nothing)) => entry.position.is_some(),
            inner => inner.as_ref().is_some_and(has_open_constraints),
        }),
    }
}
