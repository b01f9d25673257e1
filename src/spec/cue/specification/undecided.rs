//! Makes an open container of every undecided path, whatever it seems to hold.
//!
//! The type of a resource can come from a pattern, a list type, an optional field or a builtin, so
//! the text of a clause can't prove that it brings none. Only the type of its value can.

use super::build::has_value;
use super::containers::Containers;
use super::edges::Edges;
use crate::cue::body::Open;
use crate::cue::discover::{Gap, Kind, KindStruct};
use crate::cue::graph::Graph;
use crate::cue::lifecycle::IMPORT;
use crate::cue::reason::{Reasons, depends};
use crate::cue::view::{Path, View};
use crate::cue::waits::awaited;
use crate::{Obstacle, OpenContainer, Position, SpecErrors, Undecided};
use pravo_cue::eval::error::ErrId;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::unknown::Mention;
use pravo_cue::eval::vertex::VId;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeSet;

const LIFECYCLE: &str = "$lifecycle";
const FROM: &str = "$from";
const DEPENDS_ON: &str = "$depends_on";

/// Collects the open containers of a specification.
pub(super) struct OpenContainers<'a> {
    reasons: Reasons<'a>,
    edges: &'a Edges,
    /// The nodes and ephemeral values, by number.
    things: Vec<&'a KindStruct>,
    containers: Containers,
}

/// A waiting clause that could write a field of pravo's own for a node.
struct FieldClause {
    node: usize,
    field: &'static str,
    mention: Mention,
    unknown: ErrId,
}

/// The thing that a container waits for.
enum Wait {
    /// The nodes with these numbers.
    Nodes(BTreeSet<usize>),
    /// Something that no round can provide.
    Forever(Obstacle),
}

impl<'a> OpenContainers<'a> {
    pub(super) fn new(
        view: &'a mut View,
        graph: &'a mut Graph<Label>,
        found: &'a [KindStruct],
        edges: &'a Edges,
    ) -> Self {
        Self {
            containers: edges.open(view),
            reasons: Reasons { view, graph },
            things: found.iter().filter(|f| has_value(f.kind)).collect(),
            edges,
        }
    }

    /// Returns all open containers. `values` are the paths of the values that are not concrete.
    ///
    /// # Errors
    /// Fails if a field of pravo's own depends on something that no round decides.
    pub(super) fn containers(mut self, values: &[Path]) -> Result<Vec<OpenContainer>, SpecErrors> {
        for gap in &self.edges.data_gaps {
            self.add_gap(gap);
        }
        for path in values {
            self.add_value(path);
        }
        self.add_fields()?;
        Ok(self.containers.into_list())
    }

    fn is_plain(&mut self, path: &[Label]) -> bool {
        let view = &mut *self.reasons.view;
        view.exists(path) && view.vertex(path).is_some_and(|v| view.ev.is_plain_data(v))
    }

    fn add_gap(&mut self, gap: &Gap) {
        let path = &gap.path[..gap.outer];
        if !self.is_plain(path) {
            let reason = self.reasons.of_gap(gap);
            let wait = self.wait(path, reason, gap.error());
            self.add(path, wait, gap.position.clone());
        }
    }

    /// Adds a value that is unified with an unknown. One that could not be made is a gap already.
    fn add_value(&mut self, path: &[Label]) {
        let view = &mut *self.reasons.view;
        let Some(v) = view.vertex(path).filter(|v| view.unmade(*v).is_none()) else {
            return;
        };
        let unknown = view.ev.unknown_value(v, None);
        let position = unknown.and_then(|_| view.position(v));
        if let Some(unknown) = unknown
            && !self.is_plain(path)
        {
            let reason = self.reasons.of_unknown(unknown);
            let wait = self.wait(path, reason, Some(unknown));
            self.add(path, wait, position);
        }
    }

    fn add(&mut self, path: &[Label], wait: Wait, position: Option<Position>) {
        let (undecided, nodes) = match wait {
            Wait::Nodes(nodes) => (Undecided::Data, nodes),
            Wait::Forever(obstacle) => (Undecided::Stuck(obstacle), BTreeSet::new()),
        };
        let view = &self.reasons.view;
        self.containers.add(OpenContainer {
            shared: Default::default(),
            undecided,
            path: view.address(path).filter(|_| !path.is_empty()),
            waits_for: self.edges.sorted(nodes.into_iter()),
            readers: Vec::new(),
            outputs: Vec::new(),
            position,
        });
    }

    fn wait(&self, path: &[Label], reason: Open, unknown: Option<ErrId>) -> Wait {
        let Reasons { view, graph } = &self.reasons;
        let name = match path {
            [] => "the package".to_owned(),
            path => view.text(path),
        };
        let forever = |why, is_tag, is_notable| {
            Wait::Forever(Obstacle {
                why,
                is_tag,
                is_notable,
            })
        };
        let nodes = match (reason, unknown) {
            (Open::Node, Some(unknown)) => self.edges.past_calls(&awaited(view, graph, unknown)),
            (Open::Depends { on, tag }, _) => return forever(depends(&name, &on, tag), tag, true),
            _ => return forever(format!("{name} is not concrete"), false, true),
        };
        let mut things = nodes.iter().map(|number| self.things[*number]);
        let is_never_recorded = |kind: Kind| kind.is_ephemeral() && kind != Kind::PlannedOutputs;
        let Some(ephemeral) = things.find(|thing| is_never_recorded(thing.kind)) else {
            return Wait::Nodes(nodes);
        };
        // Data that is computed from a secret or a function is normal, unless something types it.
        let is_typed = |v| !view.ev.patterns(view.ev.deref(v)).is_empty();
        let why = format!(
            "{name} depends on {}, {}, whose value is known only while a plan runs",
            ephemeral.address,
            ephemeral.kind.words()
        );
        let is_notable =
            ephemeral.kind != Kind::UnreadOutputs && view.vertex(path).is_some_and(is_typed);
        forever(why, false, is_notable)
    }

    /// Adds the nodes in which a waiting clause could write a field of pravo's own.
    fn add_fields(&mut self) -> Result<(), SpecErrors> {
        let clauses = self.field_clauses();
        let mut waits = Vec::with_capacity(clauses.len());
        for clause in &clauses {
            let mut path = self.things[clause.node].path.clone();
            path.push(self.reasons.view.ev.string_label(clause.field));
            let reason = self.reasons.of_unknown(clause.unknown);
            waits.push(self.wait(&path, reason, Some(clause.unknown)));
        }
        let needed = self.needed_by(&waits);
        let mut errors = SpecErrors::default();
        for (clause, wait) in clauses.iter().zip(waits) {
            let thing = self.things[clause.node];
            let refusal = |why: &str| {
                let text = format!("{why}; it has to be known before the resource is planned");
                SpecErrors::at(text, thing.position.as_ref())
            };
            match (clause.mention, wait) {
                (Mention::Named, Wait::Forever(obstacle)) => errors.append(refusal(&obstacle.why)),
                // The node depends on all that the clause could name.
                (_, Wait::Nodes(_)) if clause.field == DEPENDS_ON => {}
                (Mention::Named, Wait::Nodes(nodes)) if nodes.contains(&clause.node) => {
                    let (address, field) = (&thing.address, clause.field);
                    errors.append(refusal(&format!("{address}.{field} depends on {address}")));
                }
                (Mention::Named, Wait::Nodes(nodes)) => self.hold(clause, nodes),
                (Mention::Indirect, Wait::Nodes(nodes)) if !needed.contains(&clause.node) => {
                    self.hold(clause, nodes);
                }
                (_, Wait::Nodes(nodes)) if nodes.contains(&clause.node) => {}
                (_, wait) => self.add(&thing.path, wait, thing.position.clone()),
            }
        }
        errors.0.dedup();
        errors.into_result()
    }

    fn hold(&mut self, clause: &FieldClause, nodes: BTreeSet<usize>) {
        let thing = self.things[clause.node];
        self.containers.add(OpenContainer {
            shared: Default::default(),
            undecided: Undecided::Field(clause.field.to_owned()),
            path: Some(thing.address.clone()),
            waits_for: self.edges.sorted(nodes.into_iter()),
            readers: vec![thing.address.clone()],
            outputs: Vec::new(),
            position: thing.position.clone(),
        });
    }

    /// Returns the awaited nodes with all their dependencies. Holding one of them would never end.
    fn needed_by(&self, waits: &[Wait]) -> FxHashSet<usize> {
        let (mut needed, mut open) = (FxHashSet::default(), Vec::<usize>::new());
        for wait in waits {
            if let Wait::Nodes(nodes) = wait {
                open.extend(nodes);
            }
        }
        while let Some(node) = open.pop() {
            if needed.insert(node) {
                open.extend(self.edges.nodes[node].keys().copied());
            }
        }
        needed
    }

    fn field_clauses(&mut self) -> Vec<FieldClause> {
        let view = &mut *self.reasons.view;
        let fields =
            [LIFECYCLE, FROM, IMPORT, DEPENDS_ON].map(|name| (name, view.ev.string_label(name)));
        let mut is_in_text = FxHashMap::default();
        let mut found = Vec::new();
        let nodes = self.things.iter().enumerate();
        for (node, thing) in nodes.filter(|(_, thing)| thing.kind == Kind::Resource) {
            let mut v = view.root();
            for (depth, step) in thing.path.iter().enumerate() {
                let Some(next) = view.ev.vertex_at(v, &[*step]) else {
                    break;
                };
                v = next;
                // `$from` also counts on the structs around a node.
                let is_node = depth + 1 == thing.path.len();
                for (field, label) in fields.into_iter().filter(|f| is_node || f.0 == FROM) {
                    for (mut mention, unknown) in clauses_of(view, v, field, label) {
                        let mut written = view.ev.program.regular_fields();
                        let is_written = || written.any(|(other, _)| other == label);
                        if !*is_in_text.entry(label).or_insert_with(is_written) {
                            mention = Mention::Computed;
                        }
                        if is_node || mention != Mention::Computed {
                            found.push(FieldClause {
                                node,
                                field,
                                mention,
                                unknown,
                            });
                        }
                    }
                }
            }
        }
        found
    }
}

/// Returns the waiting clauses that could write a field of pravo's own in a struct. A `$from` or
/// `$import` that exists and is not concrete is refused where it is read.
fn clauses_of(view: &mut View, v: VId, field: &str, label: Label) -> Vec<(Mention, ErrId)> {
    let Some(inner) = view.composite(v) else {
        return Vec::new();
    };
    match view.named(inner, field) {
        None => view.ev.clauses_adding(inner, label),
        Some(value) if field == LIFECYCLE => {
            let parts = view.children(value).into_iter().chain([value]);
            parts.flat_map(|v| view.ev.clauses_changing(v)).collect()
        }
        Some(value) if field == DEPENDS_ON => view.ev.clauses_changing(value),
        Some(_) => Vec::new(),
    }
}
