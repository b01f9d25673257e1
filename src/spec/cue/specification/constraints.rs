//! Enforces the constraints that plain fields put on the values of nodes, as in
//! `account: who.id & "123"`. No node reads such a field, so nothing else would evaluate it again.

use super::Specification;
use super::edges::Edges;
use super::secrets::Scope;
use crate::cue::discover::KindStruct;
use crate::cue::graph::Graph;
use crate::cue::view::{Path, View};
use crate::{OpenContainer, SpecErrors, Undecided};
use pravo_cue::eval::label::Label;
use pravo_model::Address;
use std::collections::BTreeSet;

/// The plain fields whose values wait for nodes.
#[derive(Default)]
pub(super) struct Constraints {
    fields: Vec<Path>,
    /// The nodes that they read.
    nodes: BTreeSet<Address>,
}

impl Constraints {
    /// Finds them among the plain values that are `open`, and the containers of plain data.
    pub(super) fn among(
        open: &[Path],
        containers: &[OpenContainer],
        view: &mut View,
        graph: &mut Graph<Label>,
        found: &[KindStruct],
        edges: &Edges,
    ) -> Self {
        // The numbers of ephemeral values and gaps come after those of the nodes.
        let count = found.iter().filter(|it| it.kind.is_node()).count();

        let mut constraints = Self::default();
        for path in open {
            let read = graph.sources(path, view).into_iter().map(|hit| hit.node);
            let nodes = edges.sorted(read.filter(|number| *number < count));
            if !nodes.is_empty() {
                constraints.fields.push(path.clone());
                constraints.nodes.extend(nodes);
            }
        }

        // A list such as `[if !ok {error("…")}]` is decided only by the apply.
        for container in containers
            .iter()
            .filter(|it| it.undecided == Undecided::Data)
        {
            if let Some(address) = &container.path {
                constraints.fields.push(view.path_of(address));
                constraints
                    .nodes
                    .extend(container.waits_for.iter().cloned());
            }
        }
        constraints
    }

    /// Returns the nodes that these constraints and some `other` conditions read, or `None` if
    /// there is nothing to check.
    pub(super) fn checked_with(&self, other: Option<Vec<Address>>) -> Option<Vec<Address>> {
        if self.fields.is_empty() {
            return other;
        }
        let all = self
            .nodes
            .iter()
            .cloned()
            .chain(other.into_iter().flatten());
        Some(Vec::from_iter(BTreeSet::from_iter(all)))
    }
}

impl Specification {
    /// Fails if the values that are filled in break a constraint of a plain field.
    pub(super) fn check_constraints(&mut self) -> Result<(), SpecErrors> {
        let mut errors = SpecErrors::default();
        for path in self.constraints.fields.clone() {
            // A condition may have taken the field away.
            if self.view.ev.refresh(&path).is_some()
                && let Err(broken) = self.view.current(&path)
            {
                errors.append(self.mask_errors(Scope::Data, &path, broken));
            }
        }
        errors.into_result()
    }
}
