//! Enforces the constraints that plain fields put on the values of nodes, as in
//! `account: who.id & "123"`. No node reads such a field, so nothing else would evaluate it again.
//!
//! The result is that of `cue export`, which also reports a conflict in a hidden field. Only the
//! fields that read a node are evaluated again, so that a quick plan stays quick.

use super::Specification;
use super::edges::Edges;
use super::secrets::Scope;
use crate::cue::discover::KindStruct;
use crate::cue::graph::{Graph, Hit, References};
use crate::cue::view::{Path, View};
use crate::{OpenContainer, SpecErrors, Undecided};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::kind::ArcType;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::vertex::VId;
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
        let mut add = |checked: Path, read: Vec<Hit<Label>>| {
            let read = read.into_iter().map(|hit| hit.node);
            let nodes = edges.sorted(read.filter(|number| *number < count));
            if !nodes.is_empty() {
                constraints.fields.push(checked);
                constraints.nodes.extend(nodes);
            }
        };

        let candidates = Candidates::find(view, graph);
        let open = open.iter().map(|path| (path.clone(), path.clone()));
        for (path, checked) in open.chain(candidates.hidden) {
            add(checked, graph.sources(&path, view));
        }
        // If no answer decides its keys, a struct that lacks a required field is a template.
        for path in candidates.lacking {
            let keys = view.shape_references(&path);
            let (mut deciders, _) = graph.lead(keys.clone(), view);
            deciders.extend(graph.sources_of(keys, view));
            add(path, deciders);
        }

        // A list such as `[if !ok {error("…")}]` is decided only by the apply.
        for container in containers
            .iter()
            .filter(|it| it.undecided == Undecided::Data)
        {
            let path = container.path.as_ref().map(|it| view.path_of(it));
            constraints.fields.push(path.unwrap_or_default());
            constraints
                .nodes
                .extend(container.waits_for.iter().cloned());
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

/// The places that may hold a constraint although their values are not open.
#[derive(Default)]
struct Candidates {
    /// The outermost hidden fields, each with the value to check for it. That is the field itself,
    /// or its struct while a condition decides if it exists.
    hidden: Vec<(Path, Path)>,
    /// The plain structs that lack a required field.
    lacking: Vec<Path>,
}

impl Candidates {
    /// Searches all but the attributes of nodes.
    fn find(view: &View, graph: &Graph<Label>) -> Self {
        let mut found = Self::default();
        let mut open = vec![(Path::new(), view.root())];
        while let Some((path, value)) = open.pop() {
            found.add_hidden_fields(view, &path, value);
            if graph.is_in_node(&path) {
                continue;
            }

            let mut arcs = view
                .composite(value)
                .into_iter()
                .flat_map(|it| view.ev.arcs(it));
            if arcs.any(|it| view.ev.arc_type(*it) == ArcType::Required) {
                found.lacking.push(path.clone());
            }

            let below = |field: VId| ([&path[..], &[view.ev.label(field)]].concat(), field);
            open.extend(view.searched(value).into_iter().map(below));
        }
        found
    }

    fn add_hidden_fields(&mut self, view: &View, path: &[Label], value: VId) {
        let below = |label: Label| [path, &[label]].concat();
        for field in view.hidden_children(value) {
            let label = view.ev.label(field);
            if !view.builds(&label) {
                self.hidden.push((below(label), below(label)));
            }
        }
        for label in view.ev.hidden_fields_to_come(value) {
            self.hidden.push((below(label), path.to_vec()));
        }
    }
}

impl Specification {
    /// Fails if the values that are filled in break a constraint of a plain field.
    pub(super) fn check_constraints(&mut self) -> Result<(), SpecErrors> {
        let mut errors = SpecErrors::default();
        for path in self.constraints.fields.clone() {
            // A condition may have taken the field away.
            if self.view.ev.refresh(&path).is_some()
                && let Err(broken) = self.check_field(&path)
            {
                errors.append(self.mask_errors(Scope::Data, &path, broken));
            }
        }
        errors.into_result()
    }

    fn check_field(&mut self, path: &[Label]) -> Result<(), SpecErrors> {
        let value = self.view.current(path)?;

        // A hidden field may stay incomplete, and an answer may still bring a required key.
        let is_data = !path.is_empty() && path.iter().all(|it| it.is_regular());
        if !is_data || self.view.ev.unknown_data(value, None).is_some() {
            return Ok(());
        }
        let config = Config {
            required: true,
            all: true,
            ..Config::default()
        };
        match self.view.ev.validate(value, config) {
            error if error == ErrId::default() => Ok(()),
            error => Err(self.view.errors_of(value, error)),
        }
    }
}
