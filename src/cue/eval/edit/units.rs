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
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::{Label, LabelKind};
use crate::eval::model::program::{Elem, Expr, Run, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, EnvId, Item, Status, VId, Vertex};
use crate::eval::view::View;
use crate::syntax::source::Pos;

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
        let x = &self.vertices[v];
        x.status == Status::Unprocessed && !x.state.is_some()
    }

    /// Makes [`Evaluator::take_touched`] report an untouched vertex when its evaluation begins. A
    /// reset ends the watch.
    pub fn watch(&mut self, v: VId) {
        self.vertices[v].set_is_watched(true);
    }

    /// Returns the watched vertices whose evaluation began since the last call.
    pub fn take_touched(&mut self) -> Vec<VId> {
        self.vertices.take_touched()
    }

    /// Finishes the evaluation of a vertex if it has begun, as a reset does first.
    pub fn finish_unit(&mut self, v: VId) {
        if self.vertices[v].state.is_some() {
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
        self.editor().discard_below(v);
        self.scheduler().free_state(v);
        let old = &self.vertices[v];
        let mut fresh = Vertex::new(old.parent, old.label, old.arc);
        fresh.set_multi_let(old.multi_let());
        fresh.set_dynamic(old.dynamic());
        let kept = old.conjuncts.iter().copied();
        fresh.conjuncts = kept
            .filter(|c| !units.made.contains(&self.program.conjunct_expr(c)))
            .collect();
        for fill in fills {
            units.made.insert(fill.value);
            let x = fill.below.iter().rev().fold(fill.value, |x, label| {
                self.editor().around(units, *label, x)
            });
            let (env, info) = (EnvId::NONE, CloseInfo::default());
            fresh.conjuncts.push(Conjunct {
                item: Item::Expr(x),
                env,
                info,
            });
        }
        self.vertices[v] = fresh;
        self.caches.lets.clear();
        true
    }

    /// Frees the vertices that resets have dropped. Call it after all their readers are reset too.
    pub fn recycle(&mut self) {
        let mut discarded = std::mem::take(&mut self.discarded);
        discarded.sort_unstable();
        discarded.dedup();
        for v in discarded {
            self.scheduler().free_state(v);
            self.vertices.remove(v);
        }
    }

    /// Restarts the whole package with a new root, and replaces all earlier fills with these.
    pub fn restart(&mut self, units: &mut Units, package: PackageId, fills: &[UnitFill]) {
        let old = self.vertices[self.root(package)].conjuncts.clone();
        let mut root = Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
        let written = |c: &Conjunct| !units.made.contains(&self.program.conjunct_expr(c));
        root.conjuncts = old.into_iter().filter(written).collect();
        for fill in fills {
            units.made.insert(fill.value);
            let x = fill.below.iter().rev().fold(fill.value, |x, label| {
                self.editor().around(units, *label, x)
            });
            let (env, info) = (EnvId::NONE, CloseInfo::default());
            root.conjuncts.push(Conjunct {
                item: Item::Expr(x),
                env,
                info,
            });
        }
        let root = self.new_vertex(root);
        self.packages[package.0 as usize].root = root;
        self.caches.lets.clear();
    }
}

impl Editor<'_> {
    /// Frees a vertex and everything that only it owns. Nothing may point to it any more.
    pub(crate) fn forget(&mut self, v: VId) {
        let before = std::mem::take(&mut self.ev.discarded);
        self.discard_below(v);
        self.ev.discarded.push(v);
        self.ev.recycle();
        self.ev.discarded = before;
    }

    /// Marks as discarded what only this vertex owns: its fields, its pattern constraints and the
    /// copies for its alternatives.
    fn discard_below(&mut self, v: VId) {
        let mut list = vec![v];
        while let Some(v) = list.pop() {
            let x = &self.ev.vertices[v];
            let start = list.len();
            let own = |a: &VId| self.ev.vertices[*a].parent == v;
            list.extend(x.arcs.iter().copied().filter(own));
            list.extend(x.patterns().iter().map(|p| p.constraint));
            let tried = |w: VId| {
                let w = &self.ev.vertices[w];
                w.is_disjunct() && w.parent == x.parent && w.label == x.label
            };
            match x.base.data {
                Data::Vertex(w) if tried(w) => list.push(w),
                Data::Disj(d) => {
                    let values = &self.ev.disjunction(d).values;
                    list.extend(values.iter().filter_map(|val| match val.data {
                        Data::Vertex(w) if tried(w) => Some(w),
                        _ => None,
                    }));
                }
                _ => {}
            }
            self.ev.discarded.extend_from_slice(&list[start..]);
        }
    }

    fn around(&mut self, units: &mut Units, label: Label, x: XId) -> XId {
        let outer = if label.kind() == LabelKind::Int {
            let top = self.ev.data_scalar(Val::bare(Data::Kind(Kind::TOP)));
            let mut items = vec![top; label.index()];
            items.push(x);
            self.open_list(&items)
        } else {
            self.ev.data_struct(&[(label, x)])
        };
        units.made.insert(outer);
        outer
    }

    fn open_list(&mut self, items: &[XId]) -> XId {
        let program = &mut self.ev.program;
        let run = Run {
            start: program.elems.len() as u32,
            len: items.len() as u32 + 1,
        };
        program.elems.extend(items.iter().map(|x| Elem::Expr(*x)));
        program.elems.push(Elem::Ellipsis(XId::NONE, Pos::NONE));
        program.add_made(Expr::List(run), Pos::NONE)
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
            v = self.ev.vertices.arc_raw(v, *label)?;
        }
        Some(v)
    }
}
