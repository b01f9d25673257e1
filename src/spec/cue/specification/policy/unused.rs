//! Finds hidden fields of a rule that compute an answer which nothing looks at.

use super::check::is_comparison;
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::tree::{Clause, Decl, Expr, ExprId, Op, Tree};
use std::collections::BTreeSet;

/// Functions that answer a question about their arguments and do not fail on a no.
const QUESTIONS: [&str; 6] = [
    "len",
    "Contains",
    "HasPrefix",
    "HasSuffix",
    "Match",
    "UniqueItems",
];

/// Returns a line for each such field. `_ok: summary.destroy == 0` is one: false is no conflict.
pub(super) fn helpers(tree: &Tree, names: &Names) -> BTreeSet<String> {
    let mut mentions = vec![0_usize; names.len()];
    for id in (0..).map(ExprId).take(tree.expr_count()) {
        if let Expr::Ident(name) = tree.expr(id) {
            mentions[name.0 as usize] += 1;
        }
    }
    let mut lines = BTreeSet::new();
    for (_, decl) in tree.all_decls() {
        if let Decl::Field(field) = decl
            && let Expr::Ident(name) = tree.expr(field.label)
            && names.get(name).starts_with('_')
            && mentions[name.0 as usize] == 1
            && only_answers(tree, names, field.value)
        {
            lines.insert(format!(
                "{}: it refuses nothing, whatever its value; say what the value has to be, as in \
                 true & (a == b), 0 & len(x) or [] & [for …]",
                names.get(name)
            ));
        }
    }
    lines
}

/// Returns true for a condition, a count or a filter, and for lists and structs of these.
fn only_answers(tree: &Tree, names: &Names, expr: ExprId) -> bool {
    let answers = |inner: ExprId| only_answers(tree, names, inner);
    match tree.expr(expr) {
        Expr::Paren(inner, _) => answers(inner),
        Expr::Unary(op, _) => op == Op::Not,
        Expr::Binary(op, ..) => is_comparison(op) || matches!(op, Op::LogicAnd | Op::LogicOr),
        Expr::Call { fun, .. } => {
            let name = match tree.expr(fun) {
                Expr::Selector(_, name) => name,
                _ => fun,
            };
            matches!(tree.expr(name), Expr::Ident(name) if QUESTIONS.contains(&names.get(name)))
        }
        Expr::List { items, .. } => {
            !items.0.is_empty() && tree.list(items).iter().all(|item| answers(*item))
        }
        Expr::Struct { decls, .. } => {
            let mut members = tree.decl_list(decls).iter().map(|id| tree.decl(*id));
            !decls.0.is_empty()
                && members.all(|member| match member {
                    Decl::Field(field) => answers(field.value),
                    Decl::Embed(inner) | Decl::Comprehension(inner) => answers(inner),
                    _ => false,
                })
        }
        Expr::Comprehension { clauses, body, .. } => {
            let mut clauses = tree.clause_list(clauses);
            let filters = clauses.any(|(_, clause)| matches!(clause, Clause::If { .. }));
            answers(body) || filters && names_a_change(tree, body)
        }
        _ => false,
    }
}

/// Returns true for a body such as `{c}` or `{c.addr}`. A longer path may be meant to fail where
/// an attribute is missing.
fn names_a_change(tree: &Tree, body: ExprId) -> bool {
    let Expr::Struct { decls, .. } = tree.expr(body) else {
        return false;
    };
    let [only] = tree.decl_list(decls) else {
        return false;
    };
    let Decl::Embed(inner) = tree.decl(*only) else {
        return false;
    };
    match tree.expr(inner) {
        Expr::Selector(base, _) => matches!(tree.expr(base), Expr::Ident(_)),
        other => matches!(other, Expr::Ident(_)),
    }
}
