//! Finds the paths that a value refers to, from its conjuncts and their frames.

mod guard;
mod plain;
pub mod undecided;
mod walk;

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::vertex::{EnvId, VId};
use crate::syntax::source::Pos;

pub use guard::Guards;
pub use undecided::{Part, Undecided};
pub use walk::Pathless;

/// A reference to a path of the same package.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Reference {
    /// The path from the root of the package, as far as it is known without evaluating more.
    pub path: Vec<Label>,
    /// The position of the reference.
    pub pos: Pos,
    /// True if the value is the reference, or has it as a conjunct, alternative or embedding. False
    /// for references in its fields, arguments, operands and conditions.
    pub own: bool,
    /// True if only the field names or the length of the target matter, as for the source of a
    /// loop.
    pub shape: bool,
}

/// The depth to which references are searched below a vertex.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Extent {
    Own,
    Shape,
    Regular,
}

/// Finds the references of a value, and records the parts that are undecided.
pub(crate) struct Tracer<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn tracer(&mut self) -> Tracer<'_> {
        Tracer { ev: self }
    }

    /// Returns the references of the value at a path, in the order in which they are found.
    ///
    /// It searches every conjunct, regular field and element, in all branches, conditions and
    /// bodies. The loops and conditions around a field count as its own. A loop refers to what its
    /// iterations read, and to the `shape` of its source. References into imported packages are
    /// left out. If the path does not exist, its nearest existing ancestor is used.
    pub fn references(&mut self, guards: &Guards, root: VId, path: &[Label]) -> Vec<Reference> {
        self.tracer()
            .walk_references(guards, root, path, Extent::Regular, true)
    }

    /// As [`Evaluator::references`], but `len(x)` and `x != _|_` refer only to the shape of `x`.
    pub fn value_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.tracer().nearest(root, path);
        walk_by_round(guards, root, |walk| {
            walk.counts_are_shapes = true;
            walk.vertex(self, v, Extent::Regular);
        })
    }

    /// Like [`Evaluator::references`], but only those that decide the value itself and its set of
    /// fields or elements.
    pub fn shape_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        self.tracer()
            .walk_references(guards, root, path, Extent::Shape, true)
    }

    /// Returns the references of a value's own expressions, with the whole source of each loop.
    /// Those of its fields and elements are left out.
    pub fn own_references(&mut self, guards: &Guards, root: VId, path: &[Label]) -> Vec<Reference> {
        self.tracer()
            .walk_references(guards, root, path, Extent::Own, false)
    }

    /// Returns the references in the arguments of the calls that build the struct or list at a
    /// path. The parts of a call's result have no references of their own.
    pub fn argument_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.tracer().nearest(root, path);
        walk_by_round(guards, root, |walk| walk.arguments(self, v))
    }

    /// Returns the references from which the label at a path is computed. A fixed label has none.
    pub fn label_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.tracer().nearest(root, path);
        let mut walk = walk::Walk::new(root, guards);
        walk.by_round = true;
        walk.computed_labels(self, v);
        once(walk.out)
    }

    /// Returns the references of the comprehensions that could write to a path: those of their
    /// conditions and, while they are undecided, of the values that they would write. It is empty
    /// for a plain scalar, which they can't change, and unless answers are expected.
    pub fn clause_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let target = self.vertex_at(root, path);
        let is_there = |v: &VId| self.node(*v).arc() == ArcType::Member;
        let base = target
            .filter(is_there)
            .map(|v| self.node(self.deref(v)).base());
        if base.is_some_and(|base| base.is_atom()) {
            return Vec::new();
        }
        walk_by_round(guards, root, |walk| walk.clauses_around(self, path))
    }

    /// Returns the references that select what the value at a path is built from: those in its
    /// indices, and in the conditions of a list that it indexes.
    pub fn choosing_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.tracer().nearest(root, path);
        walk_by_round(guards, root, |walk| walk.choosing(self, v))
    }

    /// Returns true if a field is declared by a definition, and not only where the definition is
    /// used.
    pub fn is_from_definition(&self, v: VId) -> bool {
        self.node(v).conjuncts().iter().any(|c| c.info.from_def)
    }

    /// Returns true if a field is declared once, as a reference and nothing else.
    pub fn is_only_reference(&self, v: VId) -> bool {
        let [conjunct] = self.node(v).conjuncts() else {
            return false;
        };
        let x = self.program.conjunct_expr(conjunct);
        x.is_some() && self.program.is_reference(x)
    }

    /// Returns the paths of the structs of a package in which the conjuncts of a vertex are
    /// written.
    pub fn written_in(&self, root: VId, v: VId) -> Vec<Vec<Label>> {
        let outer = |env: &EnvId| Some(self.view().frame(*env).up).filter(|up| up.is_some());
        let frames = self.node(v).conjuncts().iter();
        let frames = frames.flat_map(|c| std::iter::successors(Some(c.env), outer));
        let structs = frames.map(|env| self.view().frame(env).vertex);
        let is_in_package = |v: &VId| {
            let above = std::iter::successors(Some(*v), |v| self.parent(*v));
            above.last() == Some(root)
        };
        structs
            .filter(is_in_package)
            .map(|v| self.path(v))
            .collect()
    }

    /// Returns the references that decide an undecided part: those of its conditions, loop sources
    /// and label, or all of them for a value.
    pub fn deciding(
        &mut self,
        guards: &Guards,
        root: VId,
        undecided: &Undecided,
    ) -> Vec<Reference> {
        let mut walk = walk::Walk::new(root, guards);
        walk.deciding(self, undecided);
        once(walk.out)
    }

    /// Returns the references of the values that an undecided part will add, and the sources that
    /// have no path.
    pub fn bringing(
        &mut self,
        guards: &Guards,
        root: VId,
        undecided: &Undecided,
    ) -> (Vec<Reference>, Pathless) {
        let mut walk = walk::Walk::new(root, guards);
        walk.bringing(self, undecided);
        (once(walk.out), walk.pathless)
    }

    /// Returns the references of the value at a path and its descendants, and the sources that have
    /// no path. A reference is marked `own` if a value is built from it, and not if it is only an
    /// operand.
    pub fn made_of(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> (Vec<Reference>, Pathless) {
        let v = self.tracer().nearest(root, path);
        let mut walk = walk::Walk::new(root, guards);
        walk.made_of(self, v);
        (once(walk.out), walk.pathless)
    }
}

impl Tracer<'_> {
    fn walk_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
        extent: Extent,
        by_round: bool,
    ) -> Vec<Reference> {
        let v = self.nearest(root, path);
        let mut walk = walk::Walk::new(root, guards);
        walk.by_round = by_round;
        walk.vertex(self.ev, v, extent);
        once(walk.out)
    }

    /// Returns the vertex at a path, or the deepest one on the way to it.
    fn nearest(&self, root: VId, path: &[Label]) -> VId {
        let mut v = root;
        for label in path {
            match self.ev.node(self.ev.chosen(v)).field(*label) {
                Some(arc) => v = arc,
                None => break,
            }
        }
        v
    }
}

/// Returns the references that `steps` finds. A loop counts by what its iterations read.
fn walk_by_round(
    guards: &Guards,
    root: VId,
    steps: impl FnOnce(&mut walk::Walk<'_>),
) -> Vec<Reference> {
    let mut walk = walk::Walk::new(root, guards);
    walk.by_round = true;
    steps(&mut walk);
    once(walk.out)
}

/// Removes duplicates, and keeps the order.
fn once(mut references: Vec<Reference>) -> Vec<Reference> {
    let mut seen = FxHashSet::default();
    references.retain(|r| seen.insert(r.clone()));
    references
}
