//! Finds the value that an expression on the command line selects.

use crate::eval::Evaluator;
use crate::eval::label::Label;
use crate::eval::program::{Expr, XId};
use crate::eval::value::{Data, Val};
use crate::eval::vertex::{EnvId, Item, VId};
use crate::print::origin::Origins;

/// Finds the value that an expression selects.
pub(crate) struct Selector<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn selector(&mut self) -> Selector<'_> {
        Selector { ev: self }
    }

    /// Returns the vertex to print or validate for a result of [`Evaluator::eval_in`]. For a
    /// reference that is its target, so that errors have the target's paths.
    pub fn selected(&mut self, v: VId) -> VId {
        self.finalize(v);
        match self.selector().selected_target(v) {
            Some(target) => {
                self.finalize(target);
                target
            }
            None => v,
        }
    }
}

impl Selector<'_> {
    /// Evaluates an expression in a frame, only for printing. With `default`, it selects the
    /// default.
    pub(super) fn evaluate_in(&mut self, env: EnvId, x: XId, default: bool) -> Val {
        match self.ev.program.expr(x) {
            Expr::Val(v) => v,
            _ => {
                let info = Default::default();
                let conjunct = crate::eval::vertex::Conjunct {
                    item: Item::Expr(x),
                    env,
                    info,
                };
                let v = self.ev.inserter().inline_vertex([conjunct]);
                self.ev.finalize(v);
                let value = self.ev.value(v);
                if default {
                    self.ev.view().plain_default(value)
                } else {
                    value
                }
            }
        }
    }

    fn selected_target(&mut self, v: VId) -> Option<VId> {
        let [c] = self.ev.node(v).conjuncts()[..] else {
            return None;
        };
        let Item::Expr(x) = c.item else {
            return None;
        };
        let env = c.env;
        self.static_target(env, x)
    }

    /// Returns the vertex that a reference means, if plain lookups lead to a field. Imported
    /// packages lead nowhere.
    fn static_target(&mut self, env: EnvId, x: XId) -> Option<VId> {
        self.target(env, x, false)
    }

    /// As [`Evaluator::static_target`]; with `imports` through packages that are not of the
    /// standard library as well.
    pub(super) fn target(&mut self, env: EnvId, x: XId, imports: bool) -> Option<VId> {
        let member = |ev: &Evaluator, owner: VId, label: Label| {
            let found = ev
                .node(owner)
                .field(label)
                .or_else(|| ev.field(owner, label))?;
            let x = ev.node(found);
            match x.base().data {
                // The value variable of a loop stands for the element itself.
                Data::Vertex(element) if x.anonymous() && x.dynamic() => Some(element),
                _ => (x.arc() == crate::eval::kind::ArcType::Member).then_some(found),
            }
        };
        match self.ev.program.expr(x) {
            Expr::Field { up, label, .. } => {
                let frame = self.ev.view().outer_frame(env, up);
                let owner = self.ev.view().frame(frame).vertex;
                member(self.ev, owner, label)
            }
            Expr::ValueRef { up, .. } => {
                let frame = self.ev.view().outer_frame(env, up.saturating_sub(1));
                let owner = self.ev.view().frame(frame).vertex;
                (owner.is_some() && owner != VId::EMPTY).then_some(owner)
            }
            Expr::Selector { x, sel, .. } => {
                let base = self.target(env, x, imports)?;
                let vertex = self.ev.deref(base);
                let state = self.ev.unknown_values().state_field(vertex, sel);
                state.or_else(|| member(self.ev, base, sel))
            }
            Expr::Index { x, index, .. } => {
                let base = self.target(env, x, imports)?;
                let index = self.evaluate_in(env, index, true);
                let label = match index.data {
                    Data::Int(i) => Label::index_of(usize::try_from(i).ok()?),
                    Data::Str(name) => Label::string(name),
                    _ => return None,
                };
                member(self.ev, base, label)
            }
            Expr::Import(i, _) if imports => {
                let import = &self.ev.program.imports[i as usize];
                let package = import.package.filter(|_| import.path.contains('.'))?;
                let root = self.ev.packages[package as usize].root;
                self.ev.finalize(root);
                Some(root)
            }
            _ => None,
        }
    }
}

impl Origins<'_> {
    /// Returns true if a vertex is the value of an expression on its own, not of a package or
    /// field.
    pub(super) fn is_expression(&self, v: VId) -> bool {
        let x = self.ev.node(v);
        !x.parent().is_some()
            && x.label() == Label::NONE
            && x.conjuncts().iter().all(|c| match c.item {
                Item::Expr(x) => match self.ev.program.expr(x) {
                    Expr::Struct(s) => !self.ev.program.struct_lit(s).is_file,
                    _ => true,
                },
                _ => false,
            })
    }
}
