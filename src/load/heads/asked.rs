//! What a file asks of the versions of providers, read from its syntax: before a provider is
//! installed nothing that imports it can be evaluated.

use pravo_cue::syntax::binding::import_name;
use pravo_cue::syntax::literal::unquote_string;
use pravo_cue::syntax::names::Names;
use pravo_cue::syntax::tree::{Decl, Expr, ExprId, LitKind, Op, Tree};

/// Reads each `$version` that stands beside a provider, as in
/// `aws.#Provider & {$version: "~> 6"}`, with the import path of the provider. Only fields at the
/// top of the file count: others may depend on something.
pub(super) fn versions(tree: &Tree, names: &Names) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for decl in tree.decl_list(tree.decls) {
        let Decl::Field(field) = tree.decl(*decl) else {
            continue;
        };
        let parts = operands(tree, field.value);
        let provider = parts.iter().find_map(|part| provider(tree, names, *part));
        let version = parts.iter().find_map(|part| version(tree, names, *part));
        found.extend(provider.zip(version));
    }
    found
}

/// The parts of `a & b & c`.
fn operands(tree: &Tree, id: ExprId) -> Vec<ExprId> {
    let (mut parts, mut rest) = (Vec::new(), vec![id]);
    while let Some(id) = rest.pop() {
        match tree.expr(id) {
            Expr::Binary(Op::And, left, right, _) => rest.extend([right, left]),
            _ => parts.push(id),
        }
    }
    parts
}

/// The import path of `aws` in `aws.#Provider`.
fn provider(tree: &Tree, names: &Names, id: ExprId) -> Option<String> {
    let Expr::Selector(package, member) = tree.expr(id) else {
        return None;
    };
    let (Expr::Ident(package), Expr::Ident(member)) = (tree.expr(package), tree.expr(member))
    else {
        return None;
    };
    let named = |name: Option<String>| name.as_deref() == Some(names.get(package));
    let mut imports = tree.imports();
    let (_, import) = imports.find(|(id, _)| named(import_name(tree, names, *id)))?;
    let path = unquote_string(tree.text(import.path)).ok()?;
    (names.get(member) == "#Provider").then_some(path)
}

/// The text of `$version` in a struct.
fn version(tree: &Tree, names: &Names, id: ExprId) -> Option<String> {
    let Expr::Struct { decls, .. } = tree.expr(id) else {
        return None;
    };
    tree.decl_list(decls).iter().find_map(|decl| {
        let Decl::Field(field) = tree.decl(*decl) else {
            return None;
        };
        match (tree.expr(field.label), tree.expr(field.value)) {
            (Expr::Ident(label), Expr::Literal(LitKind::String, text))
                if names.get(label) == "$version" =>
            {
                unquote_string(tree.text(text)).ok()
            }
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests;
