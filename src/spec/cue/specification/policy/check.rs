//! Checks the text of a rule against the schema of the plan document.
//!
//! Unifying the rule with a schema would not do: it finds nothing in an optional field, in one of
//! several alternatives, behind a condition or in a bound such as `!="destroy"`.

use super::schema::{DocumentPath, Type};
use super::scopes::{Meaning, Scopes, Term, sole_path};
use crate::cue::view::nearest;
use pravo_cue::regexp::Regexp;
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_cue::syntax::source::Sources;
use pravo_cue::syntax::tree::{Constraint, Decl, Decls, Expr, ExprId, Field, LitKind, Op};
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;

pub(super) const DEMAND: &str = r#"want {min: N, role?: "writer" | "admin", self?: bool}"#;

/// The problems of a rule, one line each.
#[derive(Default)]
pub(super) struct Findings {
    /// Parts that can't do what they say.
    pub(super) errors: BTreeSet<String>,
    /// Parts that look odd, in a rule that may work all the same.
    pub(super) doubts: BTreeSet<String>,
}

impl Findings {
    fn error(text: &str) -> Self {
        Self {
            errors: [text.to_owned()].into(),
            ..Self::default()
        }
    }
}

/// Returns a line for each mistake in a rule, certain or not.
pub fn mistakes(source: &str) -> Vec<String> {
    let Findings { errors, doubts } = findings(source);
    errors.union(&doubts).cloned().collect()
}

/// Checks a rule.
pub(super) fn findings(source: &str) -> Findings {
    let (mut sources, mut names) = (Sources::default(), Names::new());
    let Ok(file) = sources.add("rule", super::evaluate::as_file(source)) else {
        return Findings::error("the rule is too large");
    };
    let tree = parse_file(&sources, file, &mut names, &Options::default()).tree;
    let mut checker = Checker {
        scopes: Scopes::new(&tree, &names),
        open: Vec::new(),
        seen: FxHashSet::default(),
        mistakes: super::unused::helpers(&tree, &names),
        doubts: BTreeSet::new(),
        unknown_words: Vec::new(),
        with_known_word: BTreeSet::new(),
        source,
        asks: false,
        has_minimum: false,
    };
    for id in tree.decl_list(tree.decls) {
        if let Decl::Field(rule) = tree.decl(*id) {
            checker.add(Scopes::top(rule.value), Some(DocumentPath::plan()));
        }
    }
    checker.run()
}

struct Checker<'a> {
    scopes: Scopes<'a>,
    /// The expressions that are left to check, each with the document path that it is unified with.
    open: Vec<(Term, Option<DocumentPath>)>,
    seen: FxHashSet<(Term, Option<DocumentPath>)>,
    mistakes: BTreeSet<String>,
    doubts: BTreeSet<String>,
    /// Comparisons with a word that a field never has: the path of the field, and the problem.
    unknown_words: Vec<(String, String)>,
    /// The paths of the fields that are compared with a word that they can have.
    with_known_word: BTreeSet<String>,
    source: &'a str,
    /// True if the rule has a field `approvals`.
    asks: bool,
    /// True if the rule gives `approvals.min` a value.
    has_minimum: bool,
}

impl Checker<'_> {
    fn run(mut self) -> Findings {
        while let Some((term, path)) = self.open.pop().filter(|_| self.scopes.step()) {
            if let Some(path) = &path {
                self.unify(term, path);
            }
            self.descend(term, path);
        }
        if !self.scopes.step() {
            return Findings::error("it is too large to be checked; split it into several");
        }
        // A spare word beside the right ones does no harm.
        for (path, problem) in std::mem::take(&mut self.unknown_words) {
            if self.with_known_word.contains(&path) {
                self.doubts.insert(format!("{path}: {problem}"))
            } else {
                self.mistakes.insert(format!("{path}: {problem}"))
            };
        }
        if self.asks && !self.has_minimum && self.mistakes.is_empty() {
            self.mistakes.insert(format!("approvals: {DEMAND}"));
        }
        Findings {
            errors: &self.mistakes - &self.doubts,
            doubts: self.doubts,
        }
    }

    fn add(&mut self, term: Term, path: Option<DocumentPath>) {
        let path = path.filter(|path| !matches!(path.kind, Type::Any));
        if self.seen.insert((term, path.clone())) {
            self.open.push((term, path));
        }
    }

    fn report(&mut self, path: &str, problem: &str) {
        self.mistakes.insert(format!("{path}: {problem}"));
    }

    /// Checks an expression against the document path that it is unified with.
    fn unify(&mut self, term: Term, path: &DocumentPath) {
        let is_minimum = path.text == "approvals.min";
        let found = match self.scopes.tree.expr(term.expr) {
            Expr::Ident(_) | Expr::Selector(..) | Expr::Index(..) => {
                let meanings = self.scopes.meanings(term);
                self.has_minimum |= is_minimum && meanings.is_empty();
                for meaning in meanings {
                    match meaning {
                        Meaning::Term(value) => self.add(value, Some(path.clone())),
                        Meaning::DocumentPath(_) => self.has_minimum |= is_minimum,
                    }
                }
                return;
            }
            Expr::Binary(Op::And | Op::Or, ..) | Expr::Paren(..) => return,
            Expr::Unary(Op::Multiply, _) => return,
            Expr::Unary(op, operand) => {
                let operand = self.scopes.meanings(term.with(operand));
                return self.compare(path, op, &operand);
            }
            Expr::Struct { decls, .. } if self.has_fields(decls) => "a struct",
            Expr::List { .. } => "a list",
            Expr::Literal(LitKind::Float, _) if is_minimum => return,
            _ => {
                self.has_minimum |= is_minimum;
                return self.compare(path, Op::Equal, &[Meaning::Term(term)]);
            }
        };
        self.expect(path, found);
    }

    /// Returns true if a struct has regular fields, other than the mark of an unknown value.
    fn has_fields(&self, decls: Decls) -> bool {
        let tree = self.scopes.tree;
        tree.decl_list(decls).iter().any(|id| {
            let Decl::Field(field) = tree.decl(*id) else {
                return false;
            };
            let label = self.scopes.label(&field);
            !self.scopes.is_helper(label) && self.scopes.name(label).as_deref() != Some("$unknown")
        })
    }

    fn expect(&mut self, path: &DocumentPath, found: &str) {
        let wanted = path.kind.words();
        if path.text == "approvals" && found != wanted {
            self.report(&path.text, DEMAND);
        } else if found != wanted && !path.text.is_empty() && !matches!(path.kind, Type::Any) {
            self.report(&path.text, &format!("it is {wanted}, not {found}"));
        }
    }

    /// Checks the literals that a value of the plan is compared with.
    fn compare(&mut self, path: &DocumentPath, op: Op, others: &[Meaning]) {
        for other in others {
            let Meaning::Term(term) = other else { continue };
            match self.scopes.tree.expr(term.expr) {
                Expr::Literal(LitKind::True | LitKind::False, _) => self.expect(path, "a bool"),
                Expr::Literal(LitKind::Int | LitKind::Float, _) => self.expect(path, "a number"),
                Expr::Literal(LitKind::String, _) => self.expect(path, "a string"),
                _ => {}
            }
        }
        let Type::Word(words) = path.kind else {
            return;
        };
        for text in self.scopes.strings(others) {
            let problem = match op {
                Op::Equal | Op::NotEqual if !words.contains(&text.as_str()) => "it is never",
                Op::Match | Op::NotMatch if matches_none(&text, words) => "it never matches",
                _ => {
                    self.with_known_word.insert(path.text.clone());
                    continue;
                }
            };
            let all = Vec::from_iter(words.iter().map(|word| format!("{word:?}"))).join(", ");
            let problem = format!("{problem} {text:?}; it is one of {all}");
            self.unknown_words.push((path.text.clone(), problem));
        }
    }

    /// Checks both sides of a comparison against each other.
    fn compare_both(&mut self, left: &[Meaning], op: Op, right: &[Meaning]) {
        for (one, other) in [(left, right), (right, left)] {
            if let Some(path) = sole_path(one) {
                self.compare(path, op, other);
            }
        }
    }

    /// Checks the parts of an expression.
    fn descend(&mut self, term: Term, path: Option<DocumentPath>) {
        let tree = self.scopes.tree;
        match tree.expr(term.expr) {
            Expr::Struct { decls, .. } => self.members(term, decls, path),
            Expr::List { items, .. } => {
                let element = path.as_ref().and_then(DocumentPath::element);
                for item in tree.list(items) {
                    self.add(term.with(*item), element.clone());
                }
            }
            Expr::Comprehension {
                clauses,
                body,
                orelse,
            } => {
                let (operands, inside) = self.scopes.clauses(term, clauses);
                for operand in operands {
                    self.add(operand, None);
                }
                self.add(inside.with(body), path.clone());
                if let Some(orelse) = tree.else_part(orelse) {
                    self.add(term.with(orelse.body), path);
                }
            }
            Expr::Ellipsis(Some(inner))
            | Expr::Paren(inner, _)
            | Expr::Unary(Op::Multiply, inner)
            | Expr::Open(inner, _)
            | Expr::Optional(inner, _) => self.add(term.with(inner), path),
            Expr::Alias(alias) => self.add(term.with(alias.expr), path),
            Expr::Unary(_, inner) | Expr::Slice { x: inner, .. } => {
                self.add(term.with(inner), None);
            }
            Expr::Binary(op, left, right, _) => {
                self.binary(op, term.with(left), term.with(right), path);
            }
            Expr::Selector(base, label) => {
                let name = self.scopes.name(label);
                let name = name.filter(|_| !self.scopes.is_helper(label));
                self.select(term.with(base), name);
            }
            Expr::Index(base, index, _) => {
                self.add(term.with(index), None);
                self.select(term.with(base), self.scopes.string(index));
            }
            Expr::Interpolation(parts) => {
                for part in tree.list(parts) {
                    self.add(term.with(*part), None);
                }
            }
            Expr::Call { fun, args, .. } => self.call(term.with(fun), tree.args(args), path),
            _ => {}
        }
    }

    fn binary(&mut self, op: Op, left: Term, right: Term, path: Option<DocumentPath>) {
        let path = path.filter(|_| matches!(op, Op::And | Op::Or));
        self.add(left, path.clone());
        self.add(right, path);
        if op == Op::And {
            for (one, other) in [(left, right), (right, left)] {
                if let Some(path) = sole_path(&self.scopes.meanings(one)) {
                    self.add(other, Some(path.clone()));
                }
            }
        } else if is_comparison(op) {
            let (left, right) = (self.scopes.meanings(left), self.scopes.meanings(right));
            self.compare_both(&left, op, &right);
        }
    }

    fn select(&mut self, base: Term, name: Option<String>) {
        self.add(base, None);
        let Some(name) = name else { return };
        if let Some(path) = sole_path(&self.scopes.meanings(base)) {
            self.field(path, &name);
        }
    }

    /// Returns a field of a document path, and reports it if no plan has it.
    fn field(&mut self, path: &DocumentPath, name: &str) -> Option<DocumentPath> {
        if let Some(problem) = unknown_field(path, name) {
            self.mistakes.insert(problem);
        }
        path.field(name)
    }

    /// Returns true if a field that no plan has can still affect the outcome: it computes
    /// something, or it is a constant that the rule uses.
    fn has_effect(&mut self, name: &str, value: Term) -> bool {
        let words = self
            .source
            .split(|c: char| !c.is_alphanumeric() && c != '_');
        let is_used = words.filter(|word| *word == name).count() > 1;
        let is_type = matches!(self.scopes.tree.expr(value.expr), Expr::Ident(_));
        is_used && !is_type || self.computes(value)
    }

    /// Returns true if a value refers to anything, calls a function or is an error.
    fn computes(&mut self, value: Term) -> bool {
        let tree = self.scopes.tree;
        let mut open = vec![value.expr];
        while let Some(expr) = open.pop() {
            match tree.expr(expr) {
                Expr::Literal(..) | Expr::Ellipsis(None) => {}
                Expr::Ident(_) if self.scopes.meanings(value.with(expr)).is_empty() => {}
                Expr::Unary(_, inner) | Expr::Paren(inner, _) | Expr::Ellipsis(Some(inner)) => {
                    open.push(inner);
                }
                Expr::Binary(_, left, right, _) => open.extend([left, right]),
                Expr::List { items, .. } => open.extend(tree.list(items)),
                Expr::Struct { decls, .. } => {
                    for id in tree.decl_list(decls) {
                        let Decl::Field(field) = tree.decl(*id) else {
                            return true;
                        };
                        open.push(field.value);
                    }
                }
                _ => return true,
            }
        }
        false
    }

    fn call(&mut self, function: Term, arguments: &[ExprId], path: Option<DocumentPath>) {
        let name = match self.scopes.tree.expr(function.expr) {
            Expr::Selector(_, name) => self.scopes.name(name),
            _ => self.scopes.name(function.expr),
        };
        let arguments = Vec::from_iter(arguments.iter().map(|expr| function.with(*expr)));
        let element = path.as_ref().and_then(DocumentPath::element);
        let name = name.unwrap_or_default();
        let schemas = match (name.trim_start_matches('_'), &arguments[..]) {
            ("or" | "and", [list]) | ("matchN", [_, list]) => self.scopes.elements(*list),
            ("close" | "matchIf", all) => all.iter().copied().map(Meaning::Term).collect(),
            ("MatchN", [_, schema]) | ("Contains", [schema]) => {
                self.add(*schema, element);
                Vec::new()
            }
            ("Contains", [list, value]) => {
                let (list, value) = (self.scopes.elements(*list), self.scopes.meanings(*value));
                self.compare_both(&list, Op::Equal, &value);
                Vec::new()
            }
            _ => Vec::new(),
        };
        for schema in schemas {
            if let Meaning::Term(schema) = schema {
                self.add(schema, path.clone());
            }
        }
        for argument in arguments {
            self.add(argument, None);
        }
    }

    fn members(&mut self, outer: Term, decls: Decls, path: Option<DocumentPath>) {
        let (inside, tree) = (
            self.scopes.inside(outer, decls, path.as_ref()),
            self.scopes.tree,
        );
        for id in tree.decl_list(decls) {
            match tree.decl(*id) {
                Decl::Field(field) => self.member(inside, &field, path.as_ref()),
                Decl::Let { value, .. } => self.add(inside.with(value), None),
                Decl::Embed(inner) | Decl::Comprehension(inner) => {
                    self.add(inside.with(inner), path.clone());
                }
                _ => {}
            }
        }
    }

    fn member(&mut self, inside: Term, field: &Field, parent: Option<&DocumentPath>) {
        let (label, value) = (self.scopes.label(field), inside.with(field.value));
        let parent = parent.filter(|_| !self.scopes.is_helper(label));
        let names = match (self.scopes.name(label), self.scopes.tree.expr(label)) {
            (Some(name), _) => vec![name],
            (None, Expr::List { items, .. }) => {
                if let (Some(parent), [pattern]) = (parent, self.scopes.tree.list(items)) {
                    self.pattern(inside.with(*pattern), parent);
                }
                Vec::new()
            }
            (None, _) => {
                self.add(inside.with(label), None);
                let meanings = self.scopes.meanings(inside.with(label));
                self.scopes.strings(&meanings)
            }
        };
        let Some(parent) = parent.filter(|_| !names.is_empty()) else {
            self.has_minimum |= parent.is_some_and(DocumentPath::is_demand);
            return self.add(value, parent.and_then(DocumentPath::element));
        };
        for name in names {
            // A name close to that of a field is a typing error, whatever its value computes.
            if meant_field(parent, &name).is_none() && self.has_effect(&name, value) {
                self.doubts.extend(unknown_field(parent, &name));
            }
            let path = self.field(parent, &name);
            let is_demand = path.as_ref().is_some_and(DocumentPath::is_demand);
            if is_demand && field.constraint != Constraint::None {
                self.marked_demand(&parent.path_of(&name), value);
            }
            self.asks |= is_demand;
            self.add(value, path);
        }
    }

    /// Reports a field of `approvals` that has a value although it is optional or required. A
    /// type there only describes what another part of the rule sets.
    fn marked_demand(&mut self, path: &str, value: Term) {
        let meanings = self.scopes.meanings(value);
        if let [Meaning::Term(only)] = meanings[..]
            && matches!(
                self.scopes.tree.expr(only.expr),
                Expr::Literal(..) | Expr::Struct { .. }
            )
        {
            self.report(path, "with ? or ! it asks for nothing; remove the mark");
        }
    }

    /// Checks that the label of a pattern constraint can match a field.
    fn pattern(&mut self, pattern: Term, parent: &DocumentPath) {
        let Some(names) = parent.names() else { return };
        for meaning in self.scopes.meanings(pattern) {
            let Meaning::Term(term) = meaning else {
                continue;
            };
            if let Some(name) = self.scopes.string(term.expr) {
                self.field(parent, &name);
            } else if let Expr::Unary(Op::Match, operand) = self.scopes.tree.expr(term.expr)
                && let Some(text) = self.scopes.string(operand)
                && matches_none(&text, &names)
            {
                let path = parent.path_of(&format!("[=~{text:?}]"));
                self.report(&path, "no plan has such a field");
            }
        }
    }
}

/// Returns the problem with a field that no plan has at this path.
fn unknown_field(path: &DocumentPath, name: &str) -> Option<String> {
    if path.field(name).is_some() || name == "$unknown" {
        return None;
    }
    let names = path.names()?;
    let advice = match meant_field(path, name) {
        Some(meant) => format!("did you mean {meant}?"),
        None => format!(
            "the fields are {}; a helper's name begins with _",
            names.join(", ")
        ),
    };
    let field = path.path_of(name);
    Some(format!("{field}: no plan has this field ({advice})"))
}

/// Returns the field at this path whose name is close to `name`.
fn meant_field(path: &DocumentPath, name: &str) -> Option<&'static str> {
    nearest(name, path.names()?.into_iter())
}

/// Returns true for the operators that compare two values.
pub(super) fn is_comparison(op: Op) -> bool {
    op.precedence() == Op::Equal.precedence()
}

fn matches_none(pattern: &str, words: &[&str]) -> bool {
    Regexp::new(pattern).is_ok_and(|regexp| !words.iter().any(|w| regexp.is_match(w.as_bytes())))
}

#[cfg(test)]
mod tests;
