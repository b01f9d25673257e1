//! Evaluates single expressions in the scope of a package, as `-e` does.

use std::sync::Arc;

use crate::eval::Evaluator;
use crate::eval::lower::package::PackageId;
use crate::eval::model::error::MsgId;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::value::Val;
use crate::eval::model::vertex::{Conjunct, EnvId, Item, VId};
use crate::syntax::tree::Tree;

impl Evaluator {
    /// Evaluates an expression with the package as its outermost scope. A reference returns its
    /// target, which keeps its own path.
    ///
    /// # Errors
    /// Returns the messages for unresolved names and invalid literals.
    pub fn expression_in(&mut self, p: PackageId, tree: Arc<Tree>) -> Result<VId, Vec<MsgId>> {
        self.expression_within(p, self.root(p), tree)
    }

    /// Like [`Evaluator::expression_in`], but with a value as the outermost scope.
    pub fn expression_within(
        &mut self,
        p: PackageId,
        root: VId,
        tree: Arc<Tree>,
    ) -> Result<VId, Vec<MsgId>> {
        let x = self.loader().lower_in(p, root, tree)?;
        let env = self.new_env(EnvId::NONE, self.deref(root));
        let v = match self.program.is_reference(x).then(|| self.resolve(x, env)) {
            Some(Ok(target)) => target,
            Some(Err(error)) => {
                let v = self.new_root([]);
                self.fail(v, error);
                v
            }
            None => self.new_root([Conjunct::new(x, env)]),
        };
        self.finalize(v);
        Ok(v)
    }

    /// Returns the vertex to print or validate for a result of [`Evaluator::eval_in`]. For a
    /// reference that is its target, so that errors have the target's paths.
    pub fn selected(&mut self, v: VId) -> VId {
        self.finalize(v);
        let [
            Conjunct {
                item: Item::Expr(x),
                env,
                ..
            },
        ] = *self.conjuncts(v)
        else {
            return v;
        };
        let target = if self.program.is_reference(x) {
            self.resolve(x, env).unwrap_or(v)
        } else {
            v
        };
        self.finalize(target);
        target
    }

    /// Returns a struct with these fields, as if it were a literal.
    pub fn struct_of(&mut self, fields: Vec<(String, Val)>) -> Val {
        let fields: Vec<(Label, XId)> = fields
            .into_iter()
            .map(|(name, v)| (self.string_label(&name), self.data_scalar(v)))
            .collect();
        let literal = self.data_struct(&fields);
        Val::of(self.new_root([Conjunct::new(literal, EnvId::NONE)]))
    }
}
