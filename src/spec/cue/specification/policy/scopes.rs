//! Resolves the references of a rule from its source alone.

use super::schema::DocumentPath;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::names::{Name, Names};
use pravo_cue::syntax::tree::{
    Clause, Clauses, Decl, Decls, Expr, ExprId, Field, LitKind, Op, Tree,
};
use rustc_hash::{FxHashMap, FxHashSet};

/// The maximum number of selectors and loops that are followed from one expression.
const MAX_DEPTH: usize = 16;

/// The maximum number of expressions that are visited for one rule.
const MAX_STEPS: usize = 5_000_000;

/// An expression in its scope.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Term {
    pub(super) expr: ExprId,
    scope: usize,
}

impl Term {
    /// Another expression in the same scope.
    pub(super) fn with(self, expr: ExprId) -> Self {
        Self { expr, ..self }
    }
}

/// A possible meaning of an expression.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Meaning {
    /// A value of the plan.
    DocumentPath(DocumentPath),
    /// An expression of the rule that is neither a reference nor made with `&` or `|`.
    Term(Term),
}

/// Returns the document path that an expression stands for, if that is its only meaning.
pub(super) fn sole_path(meanings: &[Meaning]) -> Option<&DocumentPath> {
    match meanings {
        [Meaning::DocumentPath(path)] => Some(path),
        _ => None,
    }
}

/// A construct that declares names.
#[derive(Clone)]
enum Binder {
    /// A struct, with the document path that it is unified with.
    Struct(Decls, Option<DocumentPath>),
    Clause(Clause),
}

struct Scope {
    parent: Option<usize>,
    binder: Binder,
}

/// The scopes of a rule. A struct that is used in several places has a scope for each.
pub(super) struct Scopes<'a> {
    pub(super) tree: &'a Tree,
    pub(super) names: &'a Names,
    all: Vec<Scope>,
    /// The scopes by their parent, their struct or clause, and their document path.
    known: FxHashMap<(Term, usize, Option<DocumentPath>), usize>,
    steps: usize,
}

impl<'a> Scopes<'a> {
    pub(super) fn new(tree: &'a Tree, names: &'a Names) -> Self {
        let file = Scope {
            parent: None,
            binder: Binder::Struct(Decls::default(), None),
        };
        Self {
            tree,
            names,
            all: vec![file],
            known: FxHashMap::default(),
            steps: 0,
        }
    }

    /// An expression at the top of the file.
    pub(super) fn top(expr: ExprId) -> Term {
        Term { expr, scope: 0 }
    }

    /// Counts a step. Returns false once there were too many.
    pub(super) fn step(&mut self) -> bool {
        self.steps += 1;
        self.steps <= MAX_STEPS
    }

    fn enter(&mut self, outer: Term, index: usize, binder: Binder) -> Term {
        let path = match &binder {
            Binder::Struct(_, path) => path.clone(),
            Binder::Clause(_) => None,
        };
        let scope = *self.known.entry((outer, index, path)).or_insert_with(|| {
            let parent = Some(outer.scope);
            self.all.push(Scope { parent, binder });
            self.all.len() - 1
        });
        Term { scope, ..outer }
    }

    /// Returns the scope inside a struct that is unified with a document path.
    pub(super) fn inside(
        &mut self,
        outer: Term,
        decls: Decls,
        path: Option<&DocumentPath>,
    ) -> Term {
        self.enter(outer, 0, Binder::Struct(decls, path.cloned()))
    }

    /// Returns the operands of the clauses of a comprehension, and the scope of its body.
    pub(super) fn clauses(&mut self, outer: Term, clauses: Clauses) -> (Vec<Term>, Term) {
        let (mut operands, mut inner, tree) = (Vec::new(), outer, self.tree);
        for (index, (_, clause)) in tree.clause_list(clauses).enumerate() {
            let operand = match clause {
                Clause::For { source, .. } => Some(source),
                Clause::If { cond, .. } => Some(cond),
                Clause::Let { value, .. } => Some(value),
                Clause::Try { binding, .. } => binding.map(|(_, value)| value),
            };
            operands.extend(operand.map(|operand| inner.with(operand)));
            inner = self.enter(inner, index, Binder::Clause(clause));
        }
        (operands, inner)
    }

    /// Returns the label of a field without its alias.
    pub(super) fn label(&self, field: &Field) -> ExprId {
        match self.tree.expr(field.label) {
            Expr::Alias(alias) => alias.expr,
            _ => field.label,
        }
    }

    /// Returns the text of a label or selector that is an identifier or a string.
    pub(super) fn name(&self, label: ExprId) -> Option<String> {
        match self.tree.expr(label) {
            Expr::Ident(name) => Some(self.names.get(name).to_owned()),
            _ => self.string(label),
        }
    }

    /// Returns true for the label of a hidden field or a definition.
    pub(super) fn is_helper(&self, label: ExprId) -> bool {
        matches!(self.tree.expr(label), Expr::Ident(name)
            if self.names.get(name).starts_with(['_', '#']))
    }

    /// Returns the text of a string literal.
    pub(super) fn string(&self, expr: ExprId) -> Option<String> {
        match self.tree.expr(expr) {
            Expr::Literal(LitKind::String, text) => unquote_string(self.tree.text(text)).ok(),
            _ => None,
        }
    }

    /// Returns the string literals among meanings.
    pub(super) fn strings(&self, meanings: &[Meaning]) -> Vec<String> {
        let string = |meaning: &Meaning| match meaning {
            Meaning::Term(term) => self.string(term.expr),
            Meaning::DocumentPath(_) => None,
        };
        meanings.iter().filter_map(string).collect()
    }

    /// Returns every possible meaning of an expression.
    pub(super) fn meanings(&mut self, term: Term) -> Vec<Meaning> {
        self.follow(vec![Meaning::Term(term)], 0)
    }

    /// Returns every possible meaning of a list's elements.
    pub(super) fn elements(&mut self, list: Term) -> Vec<Meaning> {
        let elements = self.elements_of(list, 0);
        self.follow(elements, 0)
    }

    fn follow(&mut self, mut open: Vec<Meaning>, depth: usize) -> Vec<Meaning> {
        let (mut found, mut seen) = (Vec::new(), FxHashSet::default());
        while let Some(meaning) = open.pop().filter(|_| depth < MAX_DEPTH && self.step()) {
            if !seen.insert(meaning.clone()) {
                continue;
            }
            let Meaning::Term(term) = meaning else {
                found.push(meaning);
                continue;
            };
            match self.referred(term, depth + 1) {
                Some(meanings) => open.extend(meanings.into_iter().rev()),
                None => found.push(meaning),
            }
        }
        found
    }

    /// Returns the meanings that an expression forwards, or `None` if it is a value of its own.
    fn referred(&mut self, term: Term, depth: usize) -> Option<Vec<Meaning>> {
        let own = |expr| Meaning::Term(term.with(expr));
        Some(match self.tree.expr(term.expr) {
            Expr::Ident(name) => self.look_up(term, name, depth)?,
            Expr::Paren(inner, _)
            | Expr::Unary(Op::Multiply, inner)
            | Expr::Open(inner, _)
            | Expr::Optional(inner, _) => vec![own(inner)],
            Expr::Alias(alias) => vec![own(alias.expr)],
            Expr::Binary(Op::And | Op::Or, left, right, _) => vec![own(left), own(right)],
            Expr::Selector(base, label) => self.select(term.with(base), &self.name(label)?, depth),
            Expr::Index(base, index, _) => match self.string(index) {
                Some(name) => self.select(term.with(base), &name, depth),
                // Only evaluation can tell which element of a list literal is selected.
                None => {
                    let list = self.follow(vec![own(base)], depth);
                    let element = sole_path(&list).and_then(DocumentPath::element);
                    Vec::from_iter(element.map(Meaning::DocumentPath))
                }
            },
            Expr::Struct { decls, .. } => match self.tree.decl_list(decls) {
                [only] => match self.tree.decl(*only) {
                    Decl::Embed(inner) => vec![own(inner)],
                    _ => return None,
                },
                _ => return None,
            },
            _ => return None,
        })
    }

    /// Returns `None` for a name that the rule does not declare.
    fn look_up(&mut self, from: Term, name: Name, depth: usize) -> Option<Vec<Meaning>> {
        let mut scope = from.scope;
        while let Some(parent) = self.all[scope].parent {
            let outside = |expr| Term {
                expr,
                scope: parent,
            };
            match self.all[scope].binder.clone() {
                Binder::Struct(decls, path) => {
                    let found = self.declared(Term { scope, ..from }, decls, path, name);
                    if found.is_some() {
                        return found;
                    }
                }
                Binder::Clause(Clause::For { value, source, .. }) if value.name == name => {
                    return Some(self.elements_of(outside(source), depth));
                }
                Binder::Clause(Clause::For { key: Some(key), .. }) if key.name == name => {
                    return Some(Vec::new());
                }
                Binder::Clause(
                    Clause::Let {
                        name: own, value, ..
                    }
                    | Clause::Try {
                        binding: Some((own, value)),
                        ..
                    },
                ) if own.name == name => return Some(vec![Meaning::Term(outside(value))]),
                Binder::Clause(_) => {}
            }
            scope = parent;
        }
        None
    }

    /// Returns the meanings of a name that a struct declares.
    fn declared(
        &self,
        inside: Term,
        decls: Decls,
        path: Option<DocumentPath>,
        name: Name,
    ) -> Option<Vec<Meaning>> {
        let mut found = Vec::new();
        for id in self.tree.decl_list(decls) {
            match self.tree.decl(*id) {
                Decl::Let {
                    name: own, value, ..
                } if own.name == name => found.push(Meaning::Term(inside.with(value))),
                Decl::Field(field) if self.is_called(&field, name) => {
                    let label = self.label(&field);
                    let of_plan = path.as_ref().filter(|_| !self.is_helper(label));
                    found.push(match of_plan {
                        Some(path) => match self.name(label).and_then(|own| path.field(&own)) {
                            Some(own) => Meaning::DocumentPath(own),
                            None => return Some(Vec::new()),
                        },
                        None => Meaning::Term(inside.with(field.value)),
                    });
                }
                _ => {}
            }
        }
        (!found.is_empty()).then_some(found)
    }

    fn is_called(&self, field: &Field, name: Name) -> bool {
        let is_alias =
            matches!(self.tree.expr(field.label), Expr::Alias(alias) if alias.name == name);
        let postfix = self.tree.extra(field).alias;
        is_alias
            || self.tree.expr(self.label(field)) == Expr::Ident(name)
            || postfix.is_some_and(|alias| alias.field.name == name)
    }

    fn select(&mut self, base: Term, name: &str, depth: usize) -> Vec<Meaning> {
        let (mut found, tree) = (Vec::new(), self.tree);
        for meaning in self.follow(vec![Meaning::Term(base)], depth) {
            let term = match meaning {
                Meaning::Term(term) => term,
                Meaning::DocumentPath(path) => {
                    found.extend(path.field(name).map(Meaning::DocumentPath));
                    continue;
                }
            };
            let Expr::Struct { decls, .. } = tree.expr(term.expr) else {
                continue;
            };
            let inside = self.inside(term, decls, None);
            for id in tree.decl_list(decls) {
                if let Decl::Field(field) = tree.decl(*id)
                    && self.name(self.label(&field)).as_deref() == Some(name)
                {
                    found.push(Meaning::Term(inside.with(field.value)));
                }
            }
        }
        found
    }

    fn elements_of(&mut self, list: Term, depth: usize) -> Vec<Meaning> {
        let (mut found, tree) = (Vec::new(), self.tree);
        for meaning in self.follow(vec![Meaning::Term(list)], depth) {
            let term = match meaning {
                Meaning::Term(term) => term,
                Meaning::DocumentPath(path) => {
                    found.extend(path.element().map(Meaning::DocumentPath));
                    continue;
                }
            };
            let Expr::List { items, .. } = tree.expr(term.expr) else {
                continue;
            };
            for item in tree.list(items) {
                let item = term.with(*item);
                found.push(Meaning::Term(match tree.expr(item.expr) {
                    Expr::Comprehension { clauses, body, .. } => {
                        self.clauses(item, clauses).1.with(body)
                    }
                    _ => item,
                }));
            }
        }
        found
    }
}
