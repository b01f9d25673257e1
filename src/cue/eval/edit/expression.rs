//! Evaluates single expressions in the scope of a package, as `-e` does.

use std::sync::Arc;

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::lower::package::PackageId;
use crate::eval::model::error::{ErrId, MsgId};
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::state::{Cond, Flags, Mode};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, EnvId, Item, Status, VId, Vertex};
use crate::eval::store::registers::Registers;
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
        let root = self.deref(root);
        let env = self.new_env(EnvId::NONE, root);
        let saved = std::mem::replace(
            &mut self.reg,
            Registers {
                env,
                ..Registers::default()
            },
        );
        let flags = Flags::new(Cond::NEED_FIELD_SET, Mode::Finalize);
        let found = if self.program.is_reference(x) {
            self.resolver()
                .resolve(x, flags)
                .map(|v| Val::bare(Data::Vertex(v)))
        } else {
            self.expressions().eval(x, flags)
        };
        let err = self.reg.errs;
        self.reg = saved;
        let mut value = match found {
            // A required field that is missing has no value.
            Ok(_) if err.is_some() => Val::bare(Data::Err(err)),
            Ok(v) if v.data == Data::Vertex(VId::NONE) => Val::bare(Data::Err(err)),
            Ok(v) => v,
            Err(_) => Val::bare(Data::Err(err)),
        };
        if let Data::Vertex(v) = value.data {
            self.finalize(v);
            let e = self.editor().structural_beneath(v);
            if !e.is_some() {
                return Ok(v);
            }
            value = Val::bare(Data::Err(e));
        }
        let mut v = Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
        v.base = value;
        v.status = Status::Finalized;
        Ok(self.new_vertex(v))
    }

    /// Returns a struct with these fields, as if it were a literal.
    pub fn struct_of(&mut self, fields: Vec<(String, Val)>) -> Val {
        let fields: Vec<(Label, XId)> = fields
            .into_iter()
            .map(|(name, v)| (self.string_label(&name), self.data_scalar(v)))
            .collect();
        let item = Item::Expr(self.data_struct(&fields));
        let mut v = Vertex::new(VId::NONE, Label::NONE, ArcType::Member);
        v.conjuncts.push(Conjunct {
            item,
            env: EnvId::NONE,
            info: CloseInfo::default(),
        });
        Val::bare(Data::Vertex(self.new_vertex(v)))
    }
}

impl Editor<'_> {
    /// Returns the errors below a vertex if they are structural cycles. A reference to such a
    /// vertex fails.
    fn structural_beneath(&self, v: VId) -> ErrId {
        let e = self.ev.vertices[v].child_errors();
        if e.is_some() && self.ev.errors.code(e) == Code::Structural {
            return e;
        }
        ErrId::NONE
    }
}
