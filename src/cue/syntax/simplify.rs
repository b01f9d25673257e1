//! Takes the quotes off labels.
//!
//! A label without quotes declares a name. So it keeps its quotes if a reference in its struct, at
//! any depth, has that name and means something further out.

use super::binding::import_name;
use super::literal::quote_label;
use super::names::{Name, Names};
use super::source::Rel;
use super::tree::{Decl, Decls, Expr, ExprId, LitKind, Tree};
use rustc_hash::{FxHashMap, FxHashSet};

/// The predeclared names, without the sizes of `int8` and the like.
const PREDECLARED: &str = "string bytes bool int uint float number rune len close and or div mod \
    quo rem error matchN matchIf self";

/// The names that a struct uses and does not declare. The flag is true if each use is inside a
/// struct that has this name in quotes.
type Free = FxHashMap<Name, bool>;

struct Labels<'a> {
    tree: &'a mut Tree,
    names: &'a mut Names,
    /// The names of aliases and `let` clauses, which no field near them may declare.
    taken: FxHashSet<Name>,
}

/// Takes the quotes off labels of a tree that do not need them.
pub fn simplify_labels(tree: &mut Tree, names: &mut Names) {
    let taken = tree.all_decls().filter_map(|(_, decl)| match decl {
        Decl::Let { name, .. } => Some(name.name),
        Decl::Field(field) => match tree.expr(field.label) {
            Expr::Alias(alias) => Some(alias.name),
            _ => None,
        },
        _ => None,
    });

    let decls = tree.decls;
    Labels {
        taken: taken.collect(),
        tree,
        names,
    }
    .simplify(decls, true);
}

impl Labels<'_> {
    fn simplify(&mut self, decls: Decls, is_file: bool) -> Free {
        let mut labels = Vec::new();
        let mut values = Vec::new();
        for id in self.tree.decl_list(decls) {
            match self.tree.decl(*id) {
                Decl::Field(field) => {
                    let label = match self.tree.expr(field.label) {
                        Expr::Alias(alias) => alias.expr,
                        _ => field.label,
                    };
                    labels.push(field.label);
                    values.extend(self.tree.operands(label));
                    values.push(field.value);
                }
                Decl::Let { value: x, .. } | Decl::Embed(x) | Decl::Comprehension(x) => {
                    values.push(x)
                }
                _ => {}
            }
        }

        let mut free = self.free_in(values);
        if is_file {
            // Such a use was meant for the inner field, and has no value that could change.
            free.retain(|name, is_behind_quotes| {
                !*is_behind_quotes || self.is_outside_package(*name)
            });
        }

        for &label in &labels {
            let Some(name) = as_name(self.tree, self.names, label) else {
                continue;
            };
            match free.get_mut(&name) {
                Some(is_behind_quotes) => *is_behind_quotes = true,
                None if self.taken.contains(&name) => {}
                None => self.unquote(label, name),
            }
        }
        for label in labels {
            if let Expr::Ident(name) = self.tree.expr(label) {
                free.remove(&name);
            }
        }
        free
    }

    fn free_in(&mut self, mut values: Vec<ExprId>) -> Free {
        let mut free = Free::default();
        while let Some(x) = values.pop() {
            match self.tree.expr(x) {
                Expr::Ident(name) => _ = free.insert(name, false),
                Expr::Struct { decls, .. } => {
                    for (name, is_behind_quotes) in
                        crate::syntax::deeper(|| self.simplify(decls, false))
                    {
                        *free.entry(name).or_insert(true) &= is_behind_quotes;
                    }
                }
                _ => values.extend(self.tree.operands(x)),
            }
        }
        free
    }

    fn is_outside_package(&self, name: Name) -> bool {
        let name = self.names.get(name);
        let mut imports = self
            .tree
            .imports()
            .filter_map(|(id, _)| import_name(self.tree, self.names, id));
        PREDECLARED
            .split(' ')
            .any(|it| it == name.trim_end_matches(char::is_numeric))
            || imports.any(|it| it == name)
    }

    fn unquote(&mut self, label: ExprId, name: Name) {
        self.tree.exprs[label.0 as usize] = Expr::Ident(name);

        // In `cue fmt -s`, such a field begins a line.
        let pos = &mut self.tree.expr_pos[label.0 as usize];
        if pos.rel() < Rel::Newline {
            *pos = pos.with_rel(Rel::None);
        }
    }
}

fn as_name(tree: &Tree, names: &mut Names, label: ExprId) -> Option<Name> {
    let Expr::Literal(LitKind::String, text) = tree.expr(label) else {
        return None;
    };
    let name = tree.text(text).strip_prefix('"')?.strip_suffix('"')?;
    (quote_label(name) == name).then(|| names.intern(name))
}
