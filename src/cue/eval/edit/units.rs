//! Evaluates single vertices again after a value was filled in.
//!
//! [`Evaluator::fill`] restarts a whole package. A *unit* is a vertex that can be reset alone: it
//! drops its value and its children, keeps the conjuncts from its ancestors, and is evaluated on
//! demand. The caller decides what to reset: the filled vertex and everything that depends on it,
//! which [`Evaluator::references`] finds.

use rustc_hash::FxHashSet;

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::lower::package::PackageId;
use crate::eval::model::kind::Kind;
use crate::eval::model::label::{Label, LabelKind};
use crate::eval::model::program::XId;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Stage, VId};
use crate::eval::view::View;

/// The values that were filled into vertices of a package.
#[derive(Clone, Debug, Default)]
pub struct Units {
    made: FxHashSet<XId>,
}

/// A value for a vertex or one of its descendants.
#[derive(Clone, Debug)]
pub struct UnitFill {
    /// The path below the vertex that is reset, or below the root; empty for the vertex itself.
    pub below: Vec<Label>,
    /// The value. See [`Evaluator::fill`].
    pub value: XId,
}

impl Evaluator {
    /// Returns true if the vertex at a path can be reset alone, because no ancestor is shared or
    /// chosen from a disjunction.
    pub fn is_unit(&self, root: VId, path: &[Label]) -> bool {
        self.view().unit(root, path).is_some()
    }

    /// Returns true if a vertex was not evaluated since it was created or reset.
    pub fn is_untouched(&self, v: VId) -> bool {
        self.vertices[v].stage == Stage::Untouched
    }

    /// Makes [`Evaluator::take_touched`] report an untouched vertex when its evaluation begins. A
    /// reset ends the watch.
    pub fn watch(&mut self, v: VId) {
        self.vertices[v].is_watched = true;
    }

    /// Returns the watched vertices whose evaluation began since the last call.
    pub fn take_touched(&mut self) -> Vec<VId> {
        std::mem::take(&mut self.vertices.touched)
    }

    /// Finishes the evaluation of a vertex if it has begun, as a reset does first.
    pub fn finish_unit(&mut self, v: VId) {
        if !self.is_untouched(v) {
            self.finalize(v);
        }
    }

    /// Resets the vertex at a path, and replaces its earlier fills with these. Returns false and
    /// does nothing if the path does not lead to a unit.
    pub fn reset_unit(
        &mut self,
        units: &mut Units,
        root: VId,
        path: &[Label],
        fills: &[UnitFill],
    ) -> bool {
        let Some(v) = self.view().unit(root, path) else {
            return false;
        };
        self.finish_unit(v);
        self.vertices.push_owned(v, &mut self.discarded);
        self.vertices.reset(v);
        self.vertices[v].conjuncts = self.editor().refilled(units, v, fills).into();
        self.caches.forget_values();
        self.has_resets = true;
        true
    }

    /// Frees the vertices that resets have dropped. Call it after all their readers are reset too.
    pub fn recycle(&mut self) {
        for v in std::mem::take(&mut self.discarded) {
            self.vertices.remove_tree(v);
        }
    }

    /// Restarts the whole package with a new root, and replaces all earlier fills with these.
    pub fn restart(&mut self, units: &mut Units, package: PackageId, fills: &[UnitFill]) {
        let old = self.root(package);
        let conjuncts = self.editor().refilled(units, old, fills);
        self.packages[package.0 as usize].root = self.new_root(conjuncts);
        self.caches.forget_values();
    }
}

impl Editor<'_> {
    /// Returns the conjuncts of a vertex, with these fills in place of the earlier ones.
    fn refilled(&mut self, units: &mut Units, v: VId, fills: &[UnitFill]) -> Vec<Conjunct> {
        let mut conjuncts = self.ev.conjuncts(v).to_vec();
        conjuncts.retain(|c| !units.made.contains(&self.ev.program.conjunct_expr(c)));
        for fill in fills {
            units.made.insert(fill.value);
            let x = fill
                .below
                .iter()
                .rev()
                .fold(fill.value, |x, label| self.around(units, *label, x));
            conjuncts.push(Conjunct::new(x, EnvId::NONE));
        }
        conjuncts
    }

    fn around(&mut self, units: &mut Units, label: Label, x: XId) -> XId {
        let outer = if label.kind() == LabelKind::Int {
            let top = self.ev.data_scalar(Val::bare(Data::Kind(Kind::TOP)));
            let mut items = vec![top; label.index()];
            items.push(x);
            self.ev.data_open_list(&items)
        } else {
            self.ev.data_struct(&[(label, x)])
        };
        units.made.insert(outer);
        outer
    }
}

impl View<'_> {
    /// Returns the vertex at a path, unless an ancestor is shared or chosen from a disjunction.
    fn unit(&self, root: VId, path: &[Label]) -> Option<VId> {
        let mut v = root;
        for label in path {
            if matches!(self.ev.vertices[v].base.data, Data::Vertex(_)) {
                return None;
            }
            v = self.ev.vertices.field(v, *label)?;
        }
        Some(v)
    }
}
