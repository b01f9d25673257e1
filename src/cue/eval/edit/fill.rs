//! Fills values into a package from outside, and restarts its evaluation.

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::lower::package::PackageId;
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, Run, XId};
use crate::eval::model::value::Val;
use crate::eval::model::vertex::{Conjunct, EnvId};
use crate::syntax::source::Pos;

/// A value at a path of a package.
#[derive(Clone, Debug)]
pub(crate) struct Fill {
    pub(crate) package: PackageId,
    pub(crate) path: Vec<Label>,
    pub(crate) value: XId,
}

impl Evaluator {
    /// Unifies a value with a path of a package, as if another file declared it. It replaces an
    /// earlier fill of the same path. Create the value with [`Evaluator::data_scalar`],
    /// [`Evaluator::data_struct`] or [`Evaluator::data_list`].
    pub fn fill(&mut self, package: PackageId, path: &[Label], value: XId) {
        self.fills
            .retain(|f| f.package != package || f.path != path);
        self.fills.push(Fill {
            package,
            path: path.to_vec(),
            value,
        });
        self.editor().evaluate_again(package);
    }

    /// Returns an expression for a scalar.
    pub fn data_scalar(&mut self, v: Val) -> XId {
        self.program.add_made(Expr::Val(v), Pos::NONE)
    }

    /// Returns an expression for a list of data.
    pub fn data_list(&mut self, items: &[XId]) -> XId {
        let run = Run {
            start: self.program.elems.len() as u32,
            len: items.len() as u32,
        };
        self.program.elems.extend(
            items
                .iter()
                .map(|x| crate::eval::model::program::Elem::Expr(*x)),
        );
        self.program.add_made(Expr::List(run), Pos::NONE)
    }

    /// Returns an expression for a struct of data.
    pub fn data_struct(&mut self, fields: &[(Label, XId)]) -> XId {
        let s = self.program.made_struct(fields, false);
        self.program.add_made(Expr::Struct(s), Pos::NONE)
    }
}

impl Editor<'_> {
    /// Gives a package a new root, built from its files and fills. It is evaluated on demand.
    pub(super) fn evaluate_again(&mut self, package: PackageId) {
        let old = self.ev.root(package);
        let mut files: Vec<Conjunct> = self.ev.vertices[old]
            .conjuncts
            .iter()
            .copied()
            .filter(|c| !self.is_filled(c))
            .collect();
        for f in self.ev.fills.clone() {
            if f.package == package {
                let x = f.path.iter().rev().fold(f.value, |value, label| {
                    let s = self.ev.program.made_struct(&[(*label, value)], true);
                    self.ev.program.add_made(Expr::Struct(s), Pos::NONE)
                });
                files.push(Conjunct::new(x, EnvId::NONE));
            }
        }
        let root = self.ev.new_root(files);
        self.ev.packages[package.0 as usize].root = root;
        self.ev.caches.forget_values();
    }

    fn is_filled(&self, c: &Conjunct) -> bool {
        let x = self.ev.program.conjunct_expr(c);
        match self.ev.program.expr(x) {
            Expr::Struct(s) => {
                let lit = self.ev.program.struct_lit(s);
                // A file has a syntax tree, and a generated literal has none.
                lit.is_file
                    && self
                        .ev
                        .program
                        .struct_decls(s)
                        .iter()
                        .any(|d| self.ev.program.decl_origin(*d).is_none())
            }
            _ => false,
        }
    }
}
