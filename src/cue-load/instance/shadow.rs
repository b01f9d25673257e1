//! Finds fields that refer to themselves because their label hides a name further out, as in
//! `tags: tags`: the language lets them say nothing, and whoever wrote them meant the other name.

use super::{Instance, Set};
use crate::path;
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::binding::import_name;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::names::{Name, Names};
use pravo_cue::syntax::source::Pos;
use pravo_cue::syntax::tree::{Clause, Decl, Decls, Expr, ExprId, Field, LitKind, Tree};
use std::collections::HashMap;

/// A field whose label hides the name that its value was to read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shadow {
    /// The names on the way to the field, as they are written.
    pub field: String,
    /// Its label.
    pub label: String,
    /// The reference that is its whole value, if it is one.
    pub read: Option<String>,
    /// The position of that reference.
    pub pos: Pos,
}

impl Set {
    /// Such fields in all files of the module that belong to its authors.
    pub fn shadows(&self, ev: &Evaluator) -> Vec<Shadow> {
        let packages = self.instances.iter().chain(&self.packages);
        let own = packages.filter(|package| self.is_own(package));
        own.flat_map(|package| find(package, &ev.names)).collect()
    }

    fn is_own(&self, package: &Instance) -> bool {
        let root = self
            .module
            .as_ref()
            .map_or(&self.dir, |module| &module.root);
        package.files.iter().all(|file| {
            let below = path::below(root, &file.path);
            below.is_some_and(|name| !name.trim_start_matches('/').starts_with("cue.mod/"))
        })
    }
}

fn find(package: &Instance, names: &Names) -> Vec<Shadow> {
    let mut found = Vec::new();
    // A file sees the fields of the whole package.
    let fields = package.files.iter();
    let fields: Vec<Name> = fields.flat_map(|f| labels(&f.tree, f.tree.decls)).collect();
    for file in &package.files {
        let mut look = Look {
            tree: &file.tree,
            names,
            known: HashMap::new(),
            scopes: 0,
            steps: Vec::new(),
            found: Vec::new(),
        };
        let imports = file.tree.imports();
        let imports = imports.filter_map(|(spec, _)| import_name(&file.tree, names, spec));
        let imports: Vec<Name> = imports.filter_map(|name| names.lookup(&name)).collect();
        look.scoped(&imports, |look| {
            look.scoped(&fields, |look| look.fields(look.tree.decls));
        });
        found.append(&mut look.found);
    }
    found
}

/// One level of nesting between the file and the current expression.
enum Step {
    /// The value of a field, with its label where others may refer to it, and the scope it is in.
    Field {
        text: String,
        label: Option<(Name, u32)>,
        value: ExprId,
    },
    /// A struct in braces: what is inside may read the fields beside it.
    Struct,
    /// A list, whose parts have no names.
    List,
    /// An argument of a call, or a part of a text: the value is made of it.
    Apart,
}

struct Look<'a> {
    tree: &'a Tree,
    names: &'a Names,
    /// For each name the scopes that declare it, the innermost last.
    known: HashMap<Name, Vec<u32>>,
    /// The number of scopes so far.
    scopes: u32,
    steps: Vec<Step>,
    found: Vec<Shadow>,
}

/// Returns the names that members of a struct declare.
fn labels(tree: &Tree, decls: Decls) -> Vec<Name> {
    let mut found = Vec::new();
    for decl in tree.decl_list(decls) {
        match tree.decl(*decl) {
            Decl::Field(field) => {
                if let Expr::Alias(alias) = tree.expr(field.label) {
                    found.push(alias.name);
                }
                if let Some(alias) = tree.extra(&field).alias {
                    found.extend(alias.label.map(|label| label.name));
                    found.push(alias.field.name);
                }
                found.extend(label(tree, &field));
            }
            Decl::Let { name, .. } => found.push(name.name),
            _ => {}
        }
    }
    found
}

/// Returns the label of a field if others may refer to it: it is a name and not in quotes.
fn label(tree: &Tree, field: &Field) -> Option<Name> {
    let expr = match tree.expr(field.label) {
        Expr::Alias(alias) => tree.expr(alias.expr),
        expr => expr,
    };
    match expr {
        Expr::Ident(name) => Some(name),
        _ => None,
    }
}

impl Look<'_> {
    /// Looks at something that sees more names.
    fn scoped(&mut self, names: &[Name], look: impl FnOnce(&mut Self)) {
        self.scopes += 1;
        let scope = self.scopes;
        let mut declared = Vec::with_capacity(names.len());
        for name in names {
            let scopes = self.known.entry(*name).or_default();
            if scopes.last() != Some(&scope) {
                scopes.push(scope);
                declared.push(*name);
            }
        }
        look(self);
        for name in declared {
            self.known.entry(name).and_modify(|scopes| {
                scopes.pop();
            });
        }
    }

    fn members(&mut self, decls: Decls) {
        let names = labels(self.tree, decls);
        self.scoped(&names, |look| look.fields(decls));
    }

    fn fields(&mut self, decls: Decls) {
        for decl in self.tree.decl_list(decls) {
            match self.tree.decl(*decl) {
                Decl::Field(field) => self.field(&field),
                Decl::Embed(x) | Decl::Comprehension(x) | Decl::Let { value: x, .. } => {
                    self.expr(x);
                }
                _ => {}
            }
        }
    }

    fn field(&mut self, field: &Field) {
        let name = label(self.tree, field);
        let declared = name.and_then(|name| Some((name, *self.known.get(&name)?.last()?)));
        if name.is_none() {
            self.expr(field.label);
        }
        let step = Step::Field {
            text: self.label_text(field.label),
            label: declared,
            value: field.value,
        };
        // `[Name=string]: …` names the label for the value.
        let pattern = match self.tree.expr(field.label) {
            Expr::List { items, .. } => self.tree.list(items).first().copied(),
            _ => None,
        };
        let names: Vec<Name> = match pattern.map(|item| self.tree.expr(item)) {
            Some(Expr::Alias(alias)) => vec![alias.name],
            _ => Vec::new(),
        };
        self.below(step, |look| {
            look.scoped(&names, |look| look.expr(field.value));
        });
    }

    fn label_text(&self, label: ExprId) -> String {
        match self.tree.expr(label) {
            Expr::Ident(name) => self.names.get(name).to_owned(),
            Expr::Alias(alias) => self.label_text(alias.expr),
            Expr::Paren(inner, _) => format!("({})", self.label_text(inner)),
            Expr::Literal(_, text) => self.tree.text(text).to_owned(),
            Expr::List { .. } => "[…]".to_owned(),
            _ => "(…)".to_owned(),
        }
    }

    fn expr(&mut self, x: ExprId) {
        stacker::maybe_grow(64 << 10, 2 << 20, || self.expr_inner(x));
    }

    fn expr_inner(&mut self, x: ExprId) {
        let tree = self.tree;
        match tree.expr(x) {
            Expr::Ident(_) => self.reference(x, x, &[]),
            Expr::Selector(..) | Expr::Index(..) => self.chain(x),
            Expr::Struct {
                decls,
                braces: false,
                ..
            } => self.members(decls),
            Expr::Struct { decls, .. } => self.below(Step::Struct, |look| look.members(decls)),
            Expr::List { items, .. } => self.all(Step::List, tree.list(items)),
            Expr::Interpolation(parts) => self.all(Step::Apart, tree.list(parts)),
            Expr::Call { fun, args, .. } => {
                self.expr(fun);
                self.all(Step::Apart, tree.args(args));
            }
            Expr::Comprehension {
                clauses,
                body,
                orelse,
            } => {
                let clauses: Vec<Clause> = tree.clause_list(clauses).map(|(_, c)| c).collect();
                self.clauses(&clauses, body);
                if let Some(orelse) = tree.else_part(orelse) {
                    self.expr(orelse.body);
                }
            }
            Expr::Alias(alias) => self.scoped(&[alias.name], |look| look.expr(alias.expr)),
            Expr::Binary(_, a, b, _) => {
                self.expr(a);
                self.expr(b);
            }
            Expr::Unary(_, y)
            | Expr::Paren(y, _)
            | Expr::Open(y, _)
            | Expr::Optional(y, _)
            | Expr::Ellipsis(Some(y)) => self.expr(y),
            Expr::Slice { x, ends, .. } => {
                self.expr(x);
                tree.ends(ends)
                    .into_iter()
                    .flatten()
                    .for_each(|end| self.expr(end));
            }
            Expr::Bad | Expr::Bottom | Expr::Literal(..) | Expr::Ellipsis(None) => {}
        }
    }

    fn all(&mut self, step: Step, parts: &[ExprId]) {
        self.below(step, |look| parts.iter().for_each(|part| look.expr(*part)));
    }

    fn below(&mut self, step: Step, look: impl FnOnce(&mut Self)) {
        self.steps.push(step);
        look(self);
        self.steps.pop();
    }

    /// Each clause sees the names of those before it, and the body sees all.
    fn clauses(&mut self, clauses: &[Clause], body: ExprId) {
        let Some((first, rest)) = clauses.split_first() else {
            return self.expr(body);
        };
        let names = match *first {
            Clause::For {
                key, value, source, ..
            } => {
                self.expr(source);
                key.into_iter()
                    .chain([value])
                    .map(|name| name.name)
                    .collect()
            }
            Clause::If { cond, .. } => {
                self.expr(cond);
                Vec::new()
            }
            Clause::Let { name, value, .. }
            | Clause::Try {
                binding: Some((name, value)),
                ..
            } => {
                self.expr(value);
                vec![name.name]
            }
            Clause::Try { binding: None, .. } => Vec::new(),
        };
        self.scoped(&names, |look| look.clauses(rest, body));
    }

    /// A name with selectors and indices behind it.
    fn chain(&mut self, whole: ExprId) {
        let mut selectors = Vec::new();
        let mut x = whole;
        loop {
            match self.tree.expr(x) {
                Expr::Selector(of, selector) => {
                    selectors.push(self.selector(selector));
                    x = of;
                }
                Expr::Index(of, index, _) => {
                    self.expr(index);
                    selectors.push(self.selector(index));
                    x = of;
                }
                Expr::Ident(_) => break,
                _ => return self.expr(x),
            }
        }
        selectors.reverse();
        self.reference(whole, x, &selectors);
    }

    /// Returns the name of a selected field, where it is written down.
    fn selector(&self, x: ExprId) -> Option<String> {
        match self.tree.expr(x) {
            Expr::Ident(name) => Some(self.names.get(name).to_owned()),
            Expr::Literal(LitKind::String, text) => unquote_string(self.tree.text(text)).ok(),
            _ => None,
        }
    }

    /// Notes a reference that leads to a field around it, where its name is declared further out
    /// too.
    fn reference(&mut self, whole: ExprId, base: ExprId, selectors: &[Option<String>]) {
        let Expr::Ident(name) = self.tree.expr(base) else {
            return;
        };
        // Definitions do lead to themselves: trees are described so.
        let text = self.names.get(name);
        if text.trim_start_matches('_').starts_with('#') {
            return;
        }
        let Some([.., _, scope]) = self.known.get(&name).map(Vec::as_slice) else {
            return;
        };
        let field = Some((name, *scope));
        let at = self.steps.iter().rposition(|step| match step {
            Step::Field { label, .. } => *label == field,
            _ => false,
        });
        let Some(at) = at else { return };
        if !self.leads_around(at, selectors) {
            return;
        }
        let label = text.to_owned();
        let is_value = matches!(self.steps[at], Step::Field { value, .. } if value == whole);
        let read = is_value && selectors.iter().all(Option::is_some);
        let read = read.then(|| {
            let steps = selectors.iter().flatten();
            steps.fold(label.clone(), |text, step| format!("{text}.{step}"))
        });
        let texts = self.steps[..=at].iter().filter_map(|step| match step {
            Step::Field { text, .. } => Some(text.as_str()),
            _ => None,
        });
        let shadow = Shadow {
            field: texts.collect::<Vec<_>>().join("."),
            label,
            read,
            pos: self.tree.pos(base),
        };
        self.found.push(shadow);
    }

    /// Returns true if the selectors after a name follow the path from its field to the current
    /// expression, so that the value would refer to itself.
    fn leads_around(&self, at: usize, selectors: &[Option<String>]) -> bool {
        let mut steps = self.steps[at + 1..].iter().peekable();
        for selector in selectors {
            let beside = steps.next_if(|step| matches!(step, Step::Struct)).is_some();
            match steps.next() {
                Some(Step::Field { text, .. }) if Some(text) == selector.as_ref() => {}
                Some(Step::Field { .. } | Step::Struct) => return false,
                Some(Step::List) => return !beside && selector.is_some(),
                Some(Step::Apart) | None => return !beside,
            }
        }
        true
    }
}
