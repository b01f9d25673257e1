//! Loads packages: those of the user, and the standard ones.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::{Loader, Surroundings};
use crate::eval::Evaluator;
use crate::eval::library::Item as LibItem;
use crate::eval::model::error::{Bottom, ErrId, MsgId};
use crate::eval::model::kind::Code;
use crate::eval::model::notes::WaitId;
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, VId};
use crate::eval::view::View;
use crate::syntax::parser::{Options, parse_expr};
use crate::syntax::source::Pos;
use crate::syntax::tree::{self, DeclId, Tree};

/// The ID of a loaded package.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct PackageId(pub(crate) u32);

/// A package to load. The packages that it imports must be loaded first.
#[derive(Debug, Default)]
pub struct PackageSource {
    /// The ID that its hidden labels carry: the import path with its version, `:name` outside a
    /// module, or `_` for files without a package clause.
    pub id: String,
    /// The files in order of their names. They must be parsed with the evaluator's `names`.
    pub files: Vec<Arc<Tree>>,
    /// The import paths as written, each with its package. Standard packages are not listed.
    pub imports: Vec<(String, PackageId)>,
    /// The values to inject, each as the index of a file, a field and a value.
    pub inject: Vec<(usize, DeclId, Val)>,
}

/// A loaded package.
#[derive(Clone, Debug)]
pub(crate) struct Loaded {
    pub(crate) id: Arc<str>,
    pub(crate) root: VId,
    pub(crate) imports: FxHashMap<String, u32>,
}

impl Evaluator {
    /// Loads a package.
    ///
    /// # Errors
    /// Returns the messages for unresolved names and invalid literals. Nothing is loaded then.
    pub fn add_package(&mut self, source: PackageSource) -> Result<PackageId, Vec<MsgId>> {
        let mut around = Surroundings {
            id: source.id.as_str().into(),
            ..Surroundings::default()
        };
        around.imports = source
            .imports
            .iter()
            .map(|(path, p)| (path.clone(), p.0))
            .collect();
        for tree in &source.files {
            self.loader()
                .top_labels(tree, &source.id, &mut around.fields);
        }
        let mut files = Vec::new();
        let mut errors = Vec::new();
        for (i, tree) in source.files.iter().enumerate() {
            let mut inject: FxHashMap<DeclId, Vec<Val>> = FxHashMap::default();
            for (_, d, v) in source.inject.iter().filter(|(f, ..)| *f == i) {
                inject.entry(*d).or_default().push(*v);
            }
            let (x, mut errs) = self.loader().lower_file(tree.clone(), &around, &inject);
            errors.append(&mut errs);
            files.push(Conjunct::new(x, EnvId::NONE));
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        let root = self.new_root(files);
        self.packages.push(Loaded {
            id: around.id,
            root,
            imports: around.imports,
        });
        Ok(PackageId(self.packages.len() as u32 - 1))
    }

    /// Returns the root vertex of a package.
    pub fn root(&self, p: PackageId) -> VId {
        self.packages[p.0 as usize].root
    }

    /// Returns the ID that the hidden labels of a package carry.
    pub fn package_id(&self, p: PackageId) -> &str {
        &self.packages[p.0 as usize].id
    }

    /// Evaluates an expression with the package as its outermost scope.
    ///
    /// # Errors
    /// Returns the messages for unresolved names and invalid literals.
    pub fn eval_in(&mut self, p: PackageId, tree: Arc<Tree>) -> Result<VId, Vec<MsgId>> {
        let root = self.root(p);
        let x = self.loader().lower_in(p, root, tree)?;
        let env = self.new_env(EnvId::NONE, self.chosen(root));
        Ok(self.new_root([Conjunct::new(x, env)]))
    }
}

impl Loader<'_> {
    /// Creates the table entries for the constant IDs, such as `ErrId::CYCLE`.
    pub(crate) fn reserve(&mut self) {
        self.ev.message_at(Pos::NONE, "no error", vec![]);
        self.ev
            .errors
            .add(Bottom::new(Code::Eval, Vec::new(), VId::NONE), WaitId::NONE);
        let cycle = self
            .ev
            .errf_at(Code::Cycle, Pos::NONE, "cycle error", vec![]);
        debug_assert_eq!(cycle, ErrId::CYCLE);
    }

    /// Returns the root of a standard package, or `VId::NONE` if there is none with this path.
    pub(crate) fn standard_package(&mut self, path: &str) -> VId {
        if let Some(v) = self.ev.caches.standard.get(path) {
            return *v;
        }
        let v = self.make_standard(path);
        self.ev.caches.standard.insert(path.to_owned(), v);
        v
    }

    /// A standard package has up to two files: its functions and constants, and its CUE source.
    fn make_standard(&mut self, path: &str) -> VId {
        let Some(package) = self.ev.library.package(path) else {
            return VId::NONE;
        };

        let mut files = vec![self.file_of_items(&package.items)];
        if !package.source.is_empty() {
            files.push(self.snippet(path, package.source));
        }
        let conjuncts = files.into_iter().map(|x| Conjunct::new(x, EnvId::NONE));
        self.ev.new_root(conjuncts)
    }

    fn file_of_items(&mut self, items: &[(&str, LibItem)]) -> XId {
        let fields = Vec::from_iter(
            items
                .iter()
                .map(|(name, item)| (self.ev.string_label(name), self.item(name, item))),
        );
        let file = self.ev.program.made_struct(&fields, true);
        self.ev.program.add_made(Expr::Struct(file), Pos::NONE)
    }

    fn item(&mut self, name: &str, item: &LibItem) -> XId {
        match item {
            LibItem::Const(source) => self.snippet(&format!("<builtin:{name}>"), source),
            LibItem::Func(function) => {
                let value = Val::bare(Data::Func(self.ev.functions.id(*function)));
                self.ev.program.add_made(Expr::Val(value), Pos::NONE)
            }
        }
    }

    /// Lowers CUE source of the library, once. Messages use `name` as its file name. If `name` is
    /// empty, it has no positions.
    pub(crate) fn snippet(&mut self, name: &str, text: &'static str) -> XId {
        let key = (name.to_owned(), text);
        if let Some(x) = self.ev.caches.snippets.get(&key) {
            return *x;
        }
        let x = match self.parse_expr(name, text) {
            Some(tree) => {
                // Its hidden fields are private to it.
                let around = Surroundings {
                    id: name.into(),
                    ..Surroundings::default()
                };
                self.lower_expr(tree, &around).0
            }
            None => XId::NONE,
        };
        if name.is_empty() {
            self.without_positions(x);
        }
        self.ev.caches.snippets.insert(key, x);
        x
    }

    /// Removes the positions of a literal of the library, so that messages do not show them.
    fn without_positions(&mut self, x: XId) {
        if let Expr::Val(v) = &mut self.ev.program.exprs[x.i()] {
            v.pos = Pos::NONE;
        }
        self.ev.program.expr_pos[x.i()] = Pos::NONE;
        if let Expr::Unary(_, y) = self.ev.program.expr(x) {
            self.without_positions(y);
        }
    }

    fn parse_expr(&mut self, name: &str, text: &str) -> Option<Arc<Tree>> {
        let file = self.ev.sources.add(name, text).ok()?;
        let parsed = parse_expr(
            &self.ev.sources,
            file,
            &mut self.ev.names,
            &Options::default(),
        );
        parsed.errors.is_empty().then(|| Arc::new(parsed.tree))
    }

    pub(crate) fn lower_in(
        &mut self,
        p: PackageId,
        root: VId,
        tree: Arc<Tree>,
    ) -> Result<XId, Vec<MsgId>> {
        let loaded = &self.ev.packages[p.0 as usize];
        let imports = loaded.imports.clone();
        let around = Surroundings {
            id: loaded.id.clone(),
            imports,
            scope: Some(root),
            ..Surroundings::default()
        };
        // Names are looked up among the evaluated fields.
        self.ev.finalize(root);
        let (x, errors) = self.lower_expr(tree, &around);
        if errors.is_empty() {
            Ok(x)
        } else {
            Err(errors)
        }
    }
}

impl View<'_> {
    /// Returns the experiments of the file that contains a position.
    pub(crate) fn experiments_at(&self, pos: Pos) -> tree::Experiments {
        let Some(file) = self.ev.sources.file_of(pos) else {
            return tree::Experiments::default();
        };
        self.ev
            .experiments
            .get(file.0 as usize)
            .copied()
            .unwrap_or_default()
    }
}
