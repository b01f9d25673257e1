//! The ways into the core from outside. Only these may start an evaluation again (rule 5).

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::key::Key;
use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::value::Data;
use crate::eval::model::vertex::{Conjunct, Role, VId, Vertex};
use crate::eval::solve::steps::Question;
use crate::eval::store::stack::Registers;

impl Evaluator {
    /// Evaluates a vertex and everything below it.
    pub fn finalize(&mut self, v: VId) {
        let is_outermost = !self.stack.is_entered;
        let wait = self.enter(v, |ev| ev.finish(v));
        self.reg.wait.add(wait);
        if self.eager_optional && is_outermost {
            self.enter(v, |ev| ev.finish_optional(v));
        }
    }

    /// Evaluates a vertex far enough to decide which fields it has, but not their values.
    pub fn eval_fields(&mut self, v: VId) {
        self.enter(v, |ev| {
            ev.settle(v, Question::All);
            ev.head(v);
            ev.settle(ev.deref(v), Question::All);
        });
    }

    /// Evaluates only what is needed for one path, and returns its vertex. Errors elsewhere are not
    /// noticed.
    ///
    /// # Errors
    /// Returns the error of the step that fails.
    pub fn eval_path(&mut self, root: VId, path: &[Label]) -> Result<VId, ErrId> {
        self.enter(root, |ev| {
            let v = path
                .iter()
                .try_fold(root, |v, label| ev.select(v, *label, XId::NONE))?;
            ev.finish(v);
            Ok(v)
        })
    }

    /// Asks a question about `top`, and asks it again for as long as that teaches an order of
    /// steps.
    fn enter<T>(&mut self, top: VId, mut ask: impl FnMut(&mut Self) -> T) -> T {
        if self.stack.is_entered || self.stack.depth() > 0 {
            return ask(self);
        }

        self.stack.is_entered = true;
        let may_restart = !self.vertices[top].is_finished();
        loop {
            self.stack.has_learnt = false;
            self.stack.put_back_in_vain.clear();
            self.reg = Registers::at(VId::NONE);
            let answer = ask(self);
            if !self.stack.has_learnt || !may_restart || self.is_over() {
                self.stack.is_entered = false;
                return answer;
            }
            self.start_again(top);
        }
    }

    /// Forgets the values below `top`. For a root, those of all packages go too.
    fn start_again(&mut self, top: VId) {
        let config_of = self.vertices[top].notes().and_then(|notes| notes.config_of);
        self.vertices.reset(top);
        self.unknown_values().inherit_writes(top);
        if config_of.is_some() {
            self.vertices[top].notes_mut().config_of = config_of;
        }

        if let Some(own) = self.packages.iter().position(|package| package.root == top) {
            for package in &self.packages[..own] {
                self.vertices.reset(package.root);
            }
        }
        self.caches.forget_values();
    }

    fn finish_optional(&mut self, top: VId) {
        let mut seen = FxHashSet::default();
        let mut left = vec![top];
        while let Some(v) = left.pop() {
            self.finish(v);
            let v = self.deref(v);
            if !seen.insert(v) {
                continue;
            }
            match self.vertices[v].base.data {
                Data::Disj(d) => left.extend(
                    self.values[d]
                        .values
                        .iter()
                        .filter_map(|value| value.vertex()),
                ),
                Data::Struct | Data::List(_) => left.extend(self.vertices[v].arcs.iter().rev()),
                _ => {}
            }
        }
    }

    /// Returns a vertex without a parent.
    pub(crate) fn new_root(&mut self, conjuncts: impl IntoIterator<Item = Conjunct>) -> VId {
        let mut root = Vertex::new(VId::NONE, Label::NONE, Role::Apart);
        self.roots += 1;
        root.key = Key::NONE.with(self.roots);
        root.conjuncts.extend(conjuncts);
        self.new_vertex(root)
    }

    /// Returns a vertex without a path, such as the result of a call.
    pub(crate) fn new_operand(&mut self, conjuncts: impl IntoIterator<Item = Conjunct>) -> VId {
        let v = self.new_root(conjuncts);
        self.vertices[v].role = Role::Operand;
        v
    }

    /// Returns a vertex with the path of another.
    pub(crate) fn new_beside(
        &mut self,
        other: VId,
        conjuncts: impl IntoIterator<Item = Conjunct>,
    ) -> VId {
        let v = self.new_root(conjuncts);
        self.vertices[v].parent = self.vertices[other].parent;
        self.vertices[v].label = self.label(other);
        self.vertices[v].depth = self.vertices[other].depth;
        v
    }

    /// Frees a vertex that only its maker has read, unless a promise may point into it.
    pub(crate) fn forget(&mut self, v: VId) {
        if self.stack.promised.is_empty() {
            self.vertices.remove_tree(v);
        }
    }

    /// Returns a vertex with the same path and the same conjuncts.
    pub(crate) fn unevaluated_copy(&mut self, v: VId) -> VId {
        self.settle(v, Question::Conjuncts);
        let mut copy = self.vertices[v].unevaluated();
        copy.role = Role::Apart;
        copy.arc = ArcType::Member;
        self.new_vertex(copy)
    }
}
