//! Finds the references of values from their source.

use super::{Path, Shape, View};
use crate::cue::discover::KIND;
use crate::cue::graph::{Reference, References};
use crate::cue::lifecycle::TRIGGERS;
use pravo_cue::eval::label::Label;
use pravo_cue::eval::reference::{Part, Pathless, Undecided};
use pravo_cue::eval::vertex::VId;
use pravo_cue::syntax::source::Pos;
use std::collections::HashSet;

/// The maximum length of an inherited path. Values that refer back to themselves would make it grow
/// forever.
const MAX_INHERITED: usize = 24;

/// The field of a node that names what it depends on without reading it.
pub(super) const DEPENDS_ON: &str = "$depends_on";

/// The field with a node's lifecycle settings.
pub(super) const LIFECYCLE: &str = "$lifecycle";

/// The values that a struct or list is built from.
pub(super) struct BuiltFrom {
    /// The values that it takes as a whole.
    sources: Vec<Reference<Label>>,
    /// The references that choose among these values.
    choosing: Vec<Reference<Label>>,
}

/// The references of a node.
#[derive(Default)]
pub(crate) struct NodeReferences {
    /// The references whose values it reads.
    pub read: Vec<Reference<Label>>,
    /// The references in `$depends_on` and `replace_triggered_by`, which only name nodes.
    pub named: Vec<Reference<Label>>,
}

impl View {
    /// Returns true if a value is built from a type that its provider lacks.
    pub(crate) fn lacks_type(&mut self, path: &[Label]) -> bool {
        self.references(path).iter().any(|reference| {
            let at = reference
                .path
                .iter()
                .position(|label| self.builders.contains(label));
            let types = at.and_then(|at| Some((at, self.vertex(&reference.path[..=at])?)));
            types.is_some_and(|(at, types)| {
                let wanted = reference.path.get(at + 1);
                wanted.is_some_and(|label| self.ev.field(self.ev.deref(types), *label).is_none())
            })
        })
    }

    /// Returns what the conjuncts of a value refer to, without the clauses around it that did not
    /// write to it.
    pub(crate) fn written_references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.references(&self.guards, root, path);
        found.into_iter().map(converted).collect()
    }

    /// Returns the references of a value itself, without those of its fields, and their positions.
    pub(crate) fn own_positions(&mut self, path: &[Label]) -> Vec<(Path, Pos)> {
        let root = self.root();
        let found = self.ev.own_references(&self.guards, root, path);
        found.into_iter().map(|r| (r.path, r.pos)).collect()
    }

    /// Returns the values that a value is or contains as a whole, and the positions of those
    /// references.
    pub(crate) fn taken_from(&mut self, path: &[Label]) -> Vec<(Path, Pos)> {
        let root = self.root();
        let mut found = self.ev.own_references(&self.guards, root, path);
        found.retain(|reference| reference.own);
        found.into_iter().map(|r| (r.path, r.pos)).collect()
    }

    /// Returns the references of a node. For `$depends_on` and `replace_triggered_by` only the
    /// listed names count, not what those resources refer to.
    pub(crate) fn node_references(&mut self, path: &[Label]) -> NodeReferences {
        let mut found = NodeReferences::default();
        let fields = self.vertex(path).and_then(|v| self.composite(v));
        let lifecycle = fields.and_then(|v| self.named(v, LIFECYCLE));
        let lifecycle = lifecycle.and_then(|v| self.composite(v));
        let triggers = lifecycle.and_then(|v| self.named(v, TRIGGERS));
        let has_lists = |v: &VId| triggers.is_some() || self.named(*v, DEPENDS_ON).is_some();
        let Some(v) = fields.filter(has_lists) else {
            found.read = self.references(path);
            return found;
        };
        found.read = self.shape_references(path);
        for below in self.below(path, v) {
            let last = below.last().map(|label| self.label(*label));
            match (last.as_deref(), lifecycle) {
                (Some(DEPENDS_ON), _) => found.named.extend(self.listed(&below)),
                (Some(LIFECYCLE), Some(lifecycle)) if triggers.is_some() => {
                    found.read.extend(self.shape_references(&below));
                    for field in self.below(&below, lifecycle) {
                        match field.last().map(|label| self.label(*label)).as_deref() {
                            Some(TRIGGERS) => found.named.extend(self.listed(&field)),
                            _ => found.read.extend(self.references(&field)),
                        }
                    }
                }
                _ => found.read.extend(self.references(&below)),
            }
        }
        found
    }

    /// Returns the references in the `$depends_on` of the struct at a path.
    pub(crate) fn depends_on(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let list = [path, &[self.ev.string_label(DEPENDS_ON)]].concat();
        self.listed(&list)
    }

    /// Returns the references of a list's elements. An element that is a plain reference gives only
    /// that.
    fn listed(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let Some(list) = self.vertex(path) else {
            return Vec::new();
        };
        let elements = self.below(path, list);
        let mut found = Vec::new();
        if elements.is_empty() || !self.ev.undecided(list).is_empty() {
            found.extend(self.references(path));
        }
        for element in elements {
            let own = self.shape_references(&element);
            if own.is_empty() {
                found.extend(self.references(&element));
            }
            found.extend(own);
        }
        found
    }

    /// Returns the paths of the provider instances in whose definitions the type of a node is
    /// written, or of the copies that were made of them.
    pub(crate) fn instances_of_type(&mut self, v: VId) -> Vec<Path> {
        let field = self.composite(v).and_then(|v| self.named(v, "$type"));
        let structs = field.map(|field| self.ev.written_in(self.root(), field));
        let instance = |mut path: Path| {
            path.truncate(path.iter().position(|label| self.builds(label))?);
            Some(path)
        };
        structs.into_iter().flatten().filter_map(instance).collect()
    }

    /// Returns the undecided clauses of a body that are written in it, and not in a definition it
    /// takes.
    pub(crate) fn clauses_inside(&self, body: VId, part: &Undecided) -> Vec<Undecided> {
        let all = self.ev.undecided(body).iter().copied();
        let inside = |inner: &Undecided| {
            inner.error.is_some() && self.ev.is_inside(&self.guards, inner, part)
        };
        all.filter(inside).collect()
    }

    /// Returns the references that decide an undecided part.
    pub(crate) fn deciding(&mut self, part: &Undecided) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.deciding(&self.guards, root, part);
        found.into_iter().map(converted).collect()
    }

    /// Returns the references in the body of an undecided part, and those of its inputs that have
    /// no path.
    pub(crate) fn bringing(&mut self, part: &Undecided) -> (Vec<Reference<Label>>, Pathless) {
        let root = self.root();
        let (found, pathless) = self.ev.bringing(&self.guards, root, part);
        (found.into_iter().map(converted).collect(), pathless)
    }

    /// Returns the references that a value and everything below it are built from, and the inputs
    /// that have no path.
    pub(crate) fn made_of(&mut self, path: &[Label]) -> (Vec<Reference<Label>>, Pathless) {
        let root = self.root();
        let (found, pathless) = self.ev.made_of(&self.guards, root, path);
        (found.into_iter().map(converted).collect(), pathless)
    }

    /// Adds what the comprehensions around a path refer to that could write to it.
    fn with_clauses(
        &mut self,
        path: &[Label],
        mut found: Vec<pravo_cue::eval::reference::Reference>,
    ) -> Vec<Reference<Label>> {
        let root = self.root();
        found.extend(self.ev.clause_references(&self.guards, root, path));
        found.into_iter().map(converted).collect()
    }

    /// Returns what the struct or list at a path is built from. The answer is kept, because each of
    /// its fields asks.
    fn built_from(&mut self, path: &[Label]) -> &BuiltFrom {
        if !self.built_from.contains_key(path) {
            let root = self.root();
            let own = self.ev.own_references(&self.guards, root, path).into_iter();
            let choosing = self.ev.choosing_references(&self.guards, root, path);
            let built_from = BuiltFrom {
                sources: own.filter(|r| r.own).map(converted).collect(),
                choosing: choosing.into_iter().map(converted).collect(),
            };
            self.built_from.insert(path.to_vec(), built_from);
        }
        &self.built_from[path]
    }
}

impl References<Label> for View {
    fn references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.references(&self.guards, root, path);
        self.with_clauses(path, found)
    }

    fn shape_references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let root = self.root();
        let found = self.ev.shape_references(&self.guards, root, path);
        self.with_clauses(path, found)
    }

    fn fields(&self, path: &[Label]) -> Vec<Path> {
        let v = self.vertex(path);
        v.map_or_else(Vec::new, |v| self.below(path, v))
    }

    fn value_references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let mut found = self.references(path);
        let may_be_counted = |view: &Self, r: &Reference<Label>| {
            let shape = view.vertex(&r.path).map(|v| view.shape(v));
            !r.shape && !r.own && matches!(shape, Some(Shape::Struct(_) | Shape::List(_)))
        };
        if found.iter().any(|r| may_be_counted(self, r)) {
            let root = self.root();
            let all = self.ev.value_references(&self.guards, root, path);
            let counted: HashSet<Pos> = all.iter().filter(|r| r.shape).map(|r| r.pos).collect();
            let read = all.iter().filter(|r| !r.shape).map(|r| r.pos);
            let counted = &counted - &read.collect();
            for r in &mut found {
                r.shape |= counted.contains(&r.position) && may_be_counted(self, r);
            }
        }
        found
    }

    fn key_references(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let (root, mut found) = (self.root(), Vec::new());
        for field in self.fields(path) {
            found.extend(self.ev.label_references(&self.guards, root, &field));
        }
        let open = self.vertex(path).map(|v| self.ev.undecided(v).to_vec());
        for part in open.iter().flatten() {
            if matches!(part.part, Part::Label(_)) {
                found.extend(self.ev.deciding(&self.guards, root, part));
            }
        }
        // A label may be the key of another loop, or come with a struct that is taken whole.
        let shape = self.ev.shape_references(&self.guards, root, path);
        found.extend(shape.into_iter().filter(|r| r.shape || r.own));
        found.into_iter().map(converted).collect()
    }

    fn hides(&self, step: &Label) -> bool {
        !step.is_regular()
    }

    fn inherited(&mut self, path: &[Label], skipped: usize) -> Vec<Reference<Label>> {
        let mut found = Vec::new();
        for length in skipped + 1..path.len().min(MAX_INHERITED) {
            let (above, below) = path.split_at(length);
            let BuiltFrom { sources, choosing } = self.built_from(above);
            found.extend(sources.iter().map(|source| Reference {
                path: [&source.path, below].concat(),
                own: false,
                ..*source
            }));
            found.extend_from_slice(choosing);
        }
        found
    }

    fn computed_from(&mut self, path: &[Label]) -> Vec<Reference<Label>> {
        let mut found = Vec::new();
        if self.vertex(path).is_some_and(|v| self.is_only_written(v)) {
            return found;
        }
        let (root, kind) = (self.root(), self.ev.string_label(KIND));
        for length in (1..path.len().min(MAX_INHERITED)).rev() {
            let above = &path[..length];
            if !self.arguments.contains_key(above) {
                let arguments = self.ev.argument_references(&self.guards, root, above);
                let arguments = arguments.into_iter().map(converted).collect();
                self.arguments.insert(above.to_vec(), arguments);
            }
            found.extend_from_slice(&self.arguments[above]);
            // The answer of a node is not computed by a call that returns the node.
            if self.exists(&[above, &[kind]].concat()) {
                break;
            }
        }
        found
    }

    fn may_come(&self, path: &[Label]) -> bool {
        let is_unmade = |length| {
            let above = self.vertex(&path[..length]);
            above.is_some_and(|v| self.unmade(v).is_some() && !self.is_partial(v))
        };
        path.iter().all(|label| label.is_regular())
            && (!self.exists(path) || (1..path.len()).any(is_unmade))
    }

    fn builds(&self, step: &Label) -> bool {
        self.builders.contains(step)
    }
}

fn converted(r: pravo_cue::eval::reference::Reference) -> Reference<Label> {
    Reference {
        path: r.path,
        position: r.pos,
        own: r.own,
        shape: r.shape,
    }
}
