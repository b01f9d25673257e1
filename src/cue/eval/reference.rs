//! Which paths the conjuncts of a value refer to, read from the program and the frames they are
//! evaluated in.

mod guard;
mod plain;
pub mod undecided;
mod walk;

use rustc_hash::FxHashSet;

use super::context::Evaluator;
use super::kind::ArcType;
use super::label::Label;
use super::vertex::{EnvId, VId};
use crate::syntax::source::Pos;

pub use guard::Guards;
pub use undecided::{Part, Undecided};
pub use walk::Pathless;

/// A reference to a path of the same package.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Reference {
    /// The path from the root of the package, as far as it is known without evaluating more.
    pub path: Vec<Label>,
    /// Where it stands.
    pub pos: Pos,
    /// Whether the value itself is the reference, or has it as conjunct, alternative or embedding;
    /// false for references in its fields, arguments, operands and conditions.
    pub own: bool,
    /// Whether only the names of its fields count, or how many elements it has, as in what a loop
    /// ranges over.
    pub shape: bool,
}

/// How far below a vertex references are looked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Extent {
    Own,
    Shape,
    Regular,
    All,
}

impl Evaluator {
    /// What the value at a path refers to, in the order of discovery: in every conjunct and in
    /// those of its regular fields and elements, in all branches, conditions and bodies. Loops and
    /// conditions that a field stands in count as its own. A loop refers to what its rounds read,
    /// and to the `shape` of what it ranges over. References into imported packages are left out. A
    /// path that does not exist stands for the nearest one above it that does.
    pub fn references(&mut self, guards: &Guards, root: VId, path: &[Label]) -> Vec<Reference> {
        self.walk_references(guards, root, path, Extent::Regular, true)
    }

    /// As [`Evaluator::references`], but `len(x)` and `x != _|_` refer only to the shape of `x`.
    pub fn value_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.nearest(root, path);
        walk_by_round(guards, root, |walk| {
            walk.counts_are_shapes = true;
            walk.vertex(self, v, Extent::Regular);
        })
    }

    /// As [`Evaluator::references`], but only what decides which fields or elements there are, and
    /// what the value itself is.
    pub fn shape_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        self.walk_references(guards, root, path, Extent::Shape, true)
    }

    /// As [`Evaluator::references`], with those of definitions, hidden fields and lets below, and
    /// with all that loops range over: what has to be evaluated again when something there changes.
    pub fn all_references(&mut self, guards: &Guards, root: VId, path: &[Label]) -> Vec<Reference> {
        self.walk_references(guards, root, path, Extent::All, false)
    }

    /// As [`Evaluator::all_references`], but without those of fields and elements that are vertices
    /// of their own.
    pub fn own_references(&mut self, guards: &Guards, root: VId, path: &[Label]) -> Vec<Reference> {
        self.walk_references(guards, root, path, Extent::Own, false)
    }

    /// Returns what the arguments of the calls refer to whose results the struct or list at a path
    /// is built from. The parts of such a result have no references of their own.
    pub fn argument_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.nearest(root, path);
        walk_by_round(guards, root, |walk| walk.arguments(self, v))
    }

    /// What the label of the value at a path is computed from; nothing where it is written out.
    pub fn label_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.nearest(root, path);
        let mut walk = walk::Walk::new(root, guards);
        walk.by_round = true;
        walk.computed_labels(self, v);
        once(walk.out)
    }

    /// Returns what the comprehensions around a path refer to that could write to it: their
    /// conditions and, if they are not decided yet, what they would write there. It is empty for a
    /// plain scalar, which they can't change, and unless answers are expected.
    pub fn clause_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let target = self.vertex_at(root, path);
        let is_there = |v: &VId| self.vx(*v).arc == ArcType::Member;
        let base = target.filter(is_there).map(|v| self.vx(self.deref(v)).base);
        if base.is_some_and(|base| self.is_plain_scalar(base)) {
            return Vec::new();
        }
        walk_by_round(guards, root, |walk| walk.clauses_around(self, path))
    }

    /// Returns what chooses the value that the one at a path is built from: the indices of its
    /// references, and the conditions in a list that one selects from.
    pub fn choosing_references(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> Vec<Reference> {
        let v = self.nearest(root, path);
        walk_by_round(guards, root, |walk| walk.choosing(self, v))
    }

    /// Returns true if a definition declares a field, rather than only the place that uses it.
    pub fn is_from_definition(&self, v: VId) -> bool {
        self.vx(v).conjuncts.iter().any(|c| c.info.from_def)
    }

    /// Returns true if a field is declared once, as a reference and nothing else.
    pub fn is_only_reference(&self, v: VId) -> bool {
        let [conjunct] = &self.vx(v).conjuncts[..] else {
            return false;
        };
        let x = self.conjunct_expr(conjunct);
        x.is_some() && self.is_reference(x)
    }

    /// Returns the paths of the structs of a package in which the conjuncts of a vertex are
    /// written.
    pub fn written_in(&self, root: VId, v: VId) -> Vec<Vec<Label>> {
        let outer = |env: &EnvId| Some(self.envs[env.i()].up).filter(|up| up.is_some());
        let frames = self.vx(v).conjuncts.iter();
        let frames = frames.flat_map(|c| std::iter::successors(Some(c.env), outer));
        let structs = frames.map(|env| self.envs[env.i()].vertex);
        let is_in_package = |v: &VId| {
            let above = std::iter::successors(Some(*v), |v| self.parent(*v));
            above.last() == Some(root)
        };
        structs
            .filter(is_in_package)
            .map(|v| self.path(v))
            .collect()
    }

    /// What decides an undecided part of a value, as far as it has a path: its conditions, the
    /// sources of its loops, its label; a value as a whole.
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

    /// What an undecided part is made of once it is decided, and what of that has no path.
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

    /// What the value at a path and everything below it is built from, as `own` references, and
    /// what of that has no path. References that only parts of expressions make are among them, not
    /// as `own`.
    pub fn made_of(
        &mut self,
        guards: &Guards,
        root: VId,
        path: &[Label],
    ) -> (Vec<Reference>, Pathless) {
        let v = self.nearest(root, path);
        let mut walk = walk::Walk::new(root, guards);
        walk.made_of(self, v);
        (once(walk.out), walk.pathless)
    }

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
        walk.vertex(self, v, extent);
        once(walk.out)
    }

    /// The vertex at a path, or the deepest one on the way to it.
    fn nearest(&self, root: VId, path: &[Label]) -> VId {
        let mut v = root;
        for label in path {
            match self.arc_raw(self.chosen(v), *label) {
                Some(arc) => v = arc,
                None => break,
            }
        }
        v
    }
}

/// Returns the references that `steps` finds. A loop counts by what its rounds read.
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

/// References in the order they were found, each once.
fn once(mut references: Vec<Reference>) -> Vec<Reference> {
    let mut seen = FxHashSet::default();
    references.retain(|r| seen.insert(r.clone()));
    references
}
