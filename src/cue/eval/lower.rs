//! Lowers syntax trees to a `Program`. `syntax/binding.rs` says what each name refers to.

mod clause;
mod expr;
mod member;
mod names;
pub mod package;

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, Message, MsgId};
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{Expr, Import, Source, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::VId;
use crate::syntax::binding::{Resolution, resolve};
use crate::syntax::source::Pos;
use crate::syntax::tree::{self, DeclId, ExprId, Tree};

/// A step in the path of an error.
#[derive(Clone, Copy, PartialEq)]
enum Step {
    Label(ExprId),
    Words(&'static str),
}

const LOOP: Step = Step::Words("for[]");
const LET: Step = Step::Words("let[]");

/// The context in which the files of a package are lowered.
#[derive(Debug, Default)]
pub(crate) struct Surroundings {
    /// The ID of the package, which is part of its hidden labels.
    pub(crate) id: Arc<str>,
    /// Maps an import path, as written, to the index of the loaded package.
    pub(crate) imports: FxHashMap<String, u32>,
    /// The labels of the top-level fields of all files.
    pub(crate) fields: FxHashSet<Label>,
    /// The outermost scope of a single expression.
    pub(crate) scope: Option<VId>,
}

pub(super) struct Lowerer<'a> {
    e: &'a mut Evaluator,
    tree: Arc<Tree>,
    index: u32,
    around: &'a Surroundings,
    inject: &'a FxHashMap<DeclId, Vec<Val>>,
    resolution: Resolution,
    cyclic_lets: FxHashSet<DeclId>,
    let_labels: FxHashMap<DeclId, Label>,
    /// The index of the file's first import in the program.
    first_import: u32,
    /// The expression of each computed label. It is 0 while the label is being lowered.
    computed_labels: FxHashMap<ExprId, XId>,
    steps: Vec<Step>,
    errors: Vec<MsgId>,
}

/// Lowers files and expressions, and loads the standard packages.
pub(crate) struct Loader<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn loader(&mut self) -> Loader<'_> {
        Loader { ev: self }
    }
}

impl Loader<'_> {
    /// Adds to `out` the labels of the top-level fields of a file, which other files of the package
    /// can refer to.
    fn top_labels(&mut self, tree: &Tree, package: &str, out: &mut FxHashSet<Label>) {
        if tree.package().is_none() {
            return;
        }
        for d in tree.decl_list(tree.decls) {
            let tree::Decl::Field(f) = tree.decl(*d) else {
                continue;
            };
            let label = match tree.expr(f.label) {
                tree::Expr::Alias(a) => tree.expr(a.expr),
                x => x,
            };
            if let tree::Expr::Ident(name) = label {
                out.insert(label::identifier(&mut self.ev.names, name, package));
            }
        }
    }

    /// Lowers a file to a struct literal. Also returns the messages for unresolved names and
    /// invalid literals.
    fn lower_file(
        &mut self,
        tree: Arc<Tree>,
        around: &Surroundings,
        inject: &FxHashMap<DeclId, Vec<Val>>,
    ) -> (XId, Vec<MsgId>) {
        let mut l = Lowerer::new(self.ev, tree.clone(), None, around, inject);
        let decls = tree.decl_list(tree.decls).to_vec();
        let pos = decls.first().map_or(Pos::NONE, |d| tree.decl_pos(*d));
        let s = l.members(&decls, pos, true);
        let x = l.e.program.add_made(Expr::Struct(s), pos);
        l.e.program.files.push((s, l.index));
        (x, l.errors)
    }

    /// Lowers a data document, which can't refer to any names.
    pub(crate) fn lower_document(&mut self, tree: Arc<Tree>) -> (XId, Vec<MsgId>) {
        self.lower_expr(tree, &Surroundings::default())
    }

    /// Lowers a single expression.
    fn lower_expr(&mut self, tree: Arc<Tree>, around: &Surroundings) -> (XId, Vec<MsgId>) {
        let Some(root) = tree.root else {
            return (XId::NONE, Vec::new());
        };
        let inject = FxHashMap::default();
        let mut l = Lowerer::new(self.ev, tree.clone(), Some(root), around, &inject);
        let x = l.expr(root);
        (x, l.errors)
    }
}

impl<'a> Lowerer<'a> {
    fn new(
        e: &'a mut Evaluator,
        tree: Arc<Tree>,
        root: Option<ExprId>,
        around: &'a Surroundings,
        inject: &'a FxHashMap<DeclId, Vec<Val>>,
    ) -> Lowerer<'a> {
        if let Some(file) = tree.file {
            let i = file.0 as usize;
            if e.experiments.len() <= i {
                e.experiments.resize(i + 1, tree::Experiments::default());
            }
            e.experiments[i] = tree.experiments;
            e.has_explicit_open |= tree.experiments.explicitopen;
        }
        let index = e.program.trees.len() as u32;
        e.program.trees.push(Source {
            tree: tree.clone(),
            package: around.id.clone(),
        });
        let first_import = e.program.imports.len() as u32;
        for spec in &tree.specs {
            let path =
                crate::syntax::literal::unquote_string(tree.text(spec.path)).unwrap_or_default();
            let package = around.imports.get(&path).copied();
            e.program.imports.push(Import { path, package });
        }

        let resolution = resolve(&tree, &e.names, root);
        Lowerer {
            e,
            tree,
            index,
            around,
            inject,
            cyclic_lets: resolution.cyclic_lets(),
            resolution,
            let_labels: FxHashMap::default(),
            first_import,
            computed_labels: FxHashMap::default(),
            steps: Vec::new(),
            errors: Vec::new(),
        }
    }

    fn add(&mut self, x: Expr, pos: Pos, node: ExprId) -> XId {
        self.e.program.add(x, pos, Some((self.index, node)))
    }

    fn val(&mut self, data: Data, node: ExprId) -> XId {
        let pos = self.tree.pos(node);
        self.add(Expr::Val(Val::new(data, pos)), pos, node)
    }

    /// Records an error, and returns an expression that stands in for the invalid one.
    fn fail(&mut self, pos: Pos, template: &'static str, args: Vec<Arg>) -> XId {
        let path = self.path();
        let m = Message {
            template,
            args,
            pos,
            more: Vec::new(),
            path,
            no_path: false,
            cause: Vec::new(),
        };
        let m = self.e.errors.add_message(m);
        self.errors.push(m);
        let e = self
            .e
            .errors
            .of_message(crate::eval::model::kind::Code::Eval, m, VId::NONE);
        let val = Val::new(Data::Err(e), pos);
        self.e.program.add_made(Expr::Val(val), pos)
    }

    fn quoted(&self, name: crate::syntax::names::Name) -> Arg {
        Arg::Text(format!("{:?}", self.e.names.get(name)).into())
    }

    fn path(&mut self) -> Vec<Label> {
        let texts = Vec::from_iter(self.steps.iter().map(|step| match *step {
            Step::Words(text) => text.to_owned(),
            Step::Label(x) => match self.tree.expr(x) {
                tree::Expr::List { .. } => "[]".to_owned(),
                tree::Expr::Interpolation(_) => "?".to_owned(),
                tree::Expr::Ident(name) => self.e.names.get(name).to_owned(),
                tree::Expr::Literal(..) => {
                    crate::syntax::literal::quote_label(&self.literal_label(x).unwrap_or_default())
                }
                _ => "<unknown>".to_owned(),
            },
        }));
        texts
            .iter()
            .map(|it| label::verbatim(self.e.names.intern(it)))
            .collect()
    }

    /// Lowers an expression whose errors have one more step in their path.
    fn expr_below(&mut self, step: Step, x: ExprId) -> XId {
        self.steps.push(step);
        let lowered = self.expr(x);
        self.steps.pop();
        lowered
    }
}
