//! Evaluates only those top-level fields of a package that some expressions can read.

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::Editor;
use crate::eval::Evaluator;
use crate::eval::lower::package::PackageId;
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{CId, Clause, DId, Decl, Elem, Expr, Program, XId};
use crate::eval::model::vertex::{Item, VId};
use crate::eval::solve::validate::Config;
use crate::eval::view::View;
use crate::syntax::tree::{self, Tree};

/// The fields of a root that are evaluated with it. The others are skipped.
#[derive(Clone, Debug)]
pub(crate) struct Needed {
    root: VId,
    fields: FxHashSet<Label>,
}

impl Evaluator {
    /// Evaluates the top-level fields that the expressions can read, and returns the root. Each
    /// expression then has the same value as after evaluating the whole package.
    ///
    /// A field is needed if a needed field mentions its name, in any scope. The whole package is
    /// evaluated, under a new root, if the order of evaluation could show: after an error or a
    /// cycle. It is also evaluated if its top level has more than fields, `let` clauses and
    /// patterns, or if a value refers to an enclosing struct.
    pub fn finalize_for(&mut self, p: PackageId, expressions: &[Arc<Tree>]) -> VId {
        let root = self.root(p);
        let Some(fields) = self.editor().needed_fields(p, expressions) else {
            self.finalize(root);
            return root;
        };
        self.needed = Some(Needed { root, fields });
        self.order_matters = false;
        self.finalize(root);
        let needed = self.needed.take();
        if needed.is_none_or(|n| self.is_over() || self.editor().is_enough(&n)) {
            return root;
        }
        for i in 0..self.packages.len() {
            self.editor().evaluate_again(PackageId(i as u32));
        }
        let root = self.root(p);
        self.finalize(root);
        root
    }
}

impl Editor<'_> {
    /// Returns true if the needed fields are all the fields, or were evaluated without an error or
    /// a cycle.
    fn is_enough(&mut self, needed: &Needed) -> bool {
        let config = Config {
            incomplete: true,
            no_cycles: true,
            ..Config::default()
        };
        let arcs = self.ev.vertices[needed.root].arcs.clone();
        let is_needed = |e: &Evaluator, a: VId| needed.fields.contains(&e.vertices[a].label);
        let sound = |e: &mut Evaluator, a| !is_needed(e, a) || !e.validate(a, config).is_some();
        arcs.iter().all(|a| is_needed(self.ev, *a))
            || !self.ev.order_matters && arcs.iter().all(|a| sound(self.ev, *a))
    }

    fn needed_fields(&mut self, p: PackageId, trees: &[Arc<Tree>]) -> Option<FxHashSet<Label>> {
        let id = self.ev.package_id(p).to_owned();
        let mut named = Vec::new();
        for tree in trees {
            for x in &tree.exprs {
                let tree::Expr::Ident(name) = *x else {
                    continue;
                };
                if matches!(self.ev.names.get(name), "self" | "__self") {
                    return None;
                }
                named.push(label::identifier(&mut self.ev.names, name, &id));
            }
        }
        let mut files = Vec::new();
        for c in &self.ev.vertices[self.ev.root(p)].conjuncts {
            let Item::Expr(x) = c.item else { return None };
            let Expr::Struct(s) = self.ev.program.expr(x) else {
                return None;
            };
            files.extend_from_slice(self.ev.program.struct_decls(s));
        }
        let mut search = Search::new(&self.ev.program, &files)?;
        named.into_iter().for_each(|label| search.name(label));
        search.found()
    }
}

impl View<'_> {
    /// Returns true if a field is skipped when its parent is evaluated.
    pub(crate) fn is_left_out(&self, v: VId, arc: VId) -> bool {
        self.ev
            .needed
            .as_ref()
            .is_some_and(|n| n.root == v && !n.fields.contains(&self.ev.vertices[arc].label))
    }
}

/// Finds the fields that the needed fields mention, transitively.
struct Search<'a> {
    program: &'a Program,
    /// The expressions of the top-level fields, by label.
    top: FxHashMap<Label, Vec<XId>>,
    found: FxHashSet<Label>,
    /// The expressions that are still to be searched.
    left: Vec<XId>,
    /// True if an imported package is mentioned. The order in which its fields are first read can
    /// show, so every field that mentions a package is then needed.
    packages: bool,
}

impl<'a> Search<'a> {
    /// Returns `None` if a top-level declaration has no fixed label.
    fn new(program: &'a Program, decls: &[DId]) -> Option<Self> {
        let mut search = Search {
            program,
            top: FxHashMap::default(),
            found: FxHashSet::default(),
            left: Vec::new(),
            packages: false,
        };
        for d in decls {
            match program.decl(*d) {
                Decl::Field { label, value, .. } | Decl::Let { label, value, .. } => {
                    search.top.entry(label).or_default().push(value);
                }
                Decl::Pattern { filter, value, .. } => search.left.extend([filter, value]),
                Decl::Ellipsis => {}
                Decl::Dynamic { .. } | Decl::Comprehension(_) | Decl::Embed(_) => return None,
            }
        }
        Some(search)
    }

    fn name(&mut self, label: Label) {
        if let Some(values) = self.top.get(&label)
            && self.found.insert(label)
        {
            self.left.extend(values);
        }
    }

    /// Returns the labels that were found, or `None` if a value refers to an enclosing struct.
    fn found(mut self) -> Option<FxHashSet<Label>> {
        while let Some(x) = self.left.pop() {
            match self.program.expr(x) {
                Expr::Field { label, .. } | Expr::Let { label, .. } => self.name(label),
                Expr::ValueRef { .. } => return None,
                Expr::Import(i, _) if self.is_loaded(i) => self.name_all_with_packages(),
                _ => self.program.push_parts(x, &mut self.left),
            }
        }
        Some(self.found)
    }

    fn is_loaded(&self, import: u32) -> bool {
        self.program.imports[import as usize].package.is_some()
    }

    fn name_all_with_packages(&mut self) {
        if std::mem::replace(&mut self.packages, true) {
            return;
        }
        let mut with = Vec::new();
        for (label, values) in &self.top {
            let mut left = values.clone();
            while let Some(x) = left.pop() {
                if matches!(self.program.expr(x), Expr::Import(i, _) if self.is_loaded(i)) {
                    with.push(*label);
                    break;
                }
                self.program.push_parts(x, &mut left);
            }
        }
        with.into_iter().for_each(|label| self.name(label));
    }
}

impl Program {
    /// Adds the direct subexpressions of an expression to `out`, including the members of a
    /// literal. An absent one is `XId::NONE`.
    pub(crate) fn push_parts(&self, x: XId, out: &mut Vec<XId>) {
        match self.expr(x) {
            Expr::Struct(s) => {
                for d in self.struct_decls(s) {
                    self.push_decl(*d, out);
                }
            }
            Expr::List(run) => {
                for elem in self.elem_list(run) {
                    match *elem {
                        Elem::Expr(x) | Elem::Ellipsis(x, _) => out.push(x),
                        Elem::Comprehension(c) => self.push_comprehension(c, out),
                    }
                }
            }
            Expr::Selector { x, .. } | Expr::DynamicRef { label: x, .. } => out.push(x),
            Expr::Index { x, index, .. } => out.extend([x, index]),
            _ => self.push_operands(x, out),
        }
    }

    fn push_decl(&self, d: DId, out: &mut Vec<XId>) {
        match self.decl(d) {
            Decl::Pattern { filter: x, .. } | Decl::Dynamic { key: x, .. } => out.push(x),
            Decl::Comprehension(c) => self.push_comprehension(c, out),
            _ => {}
        }
        out.push(self.decl_value(d));
    }

    fn push_comprehension(&self, c: CId, out: &mut Vec<XId>) {
        let comp = self.comprehension(c);
        out.extend([comp.body, comp.orelse]);
        out.extend(self.clause_list(comp.clauses).iter().map(Clause::value));
    }
}
