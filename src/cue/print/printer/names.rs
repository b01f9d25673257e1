//! Prints labels, and chooses new names that collide with none that the value uses.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Printer;
use crate::eval::Evaluator;
use crate::eval::model::label::{self, Label};
use crate::eval::model::program::{Decl, Expr, XId};
use crate::eval::model::vertex::VId;
use crate::syntax::literal;
use crate::syntax::tree::ExprId;
use md5::{Digest, Md5};

#[derive(Default)]
pub(super) struct NewNames {
    /// The names in use. They are collected when the first new name is needed.
    taken: Option<FxHashSet<String>>,
    /// The last number that each name was given.
    counts: FxHashMap<String, usize>,
}

impl Printer<'_> {
    pub(super) fn ident(&mut self, name: &str) -> ExprId {
        self.out.ident(&mut self.ev.names, name)
    }

    /// Returns the name of a label. A hidden label of a package that is inlined gets a suffix.
    pub(super) fn label_text(&self, label: Label) -> String {
        let name = label::text(&self.ev.names, label);
        let package = label::suffix(&self.ev.names, label);
        if !label.is_hidden() || !self.profile.inline || package == self.profile.package {
            return name;
        }
        let digest = Md5::digest(package);
        format!(
            "{name}_{:08X}",
            u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]])
        )
    }

    pub(super) fn label(&mut self, label: Label) -> ExprId {
        if let Some(known) = self.bare_labels.get(label) {
            return known;
        }
        let name = self.label_text(label);
        if label.is_string() && literal::quote_label(&name) != name {
            return self.out.string(&name);
        }
        let bare = self.ident(&name);
        self.bare_labels.insert(label, bare);
        bare
    }

    /// Returns an unused name, which is `name` if that is free.
    pub(super) fn unique(&mut self, name: &str) -> String {
        if self.reserve(name) {
            name.to_owned()
        } else {
            self.numbered(name)
        }
    }

    /// Returns an unused name such as `name_1`.
    pub(super) fn numbered(&mut self, name: &str) -> String {
        loop {
            let count = self.names.counts.entry(name.to_owned()).or_default();
            *count += 1;

            let numbered = format!("{name}_{count}");
            if self.reserve(&numbered) {
                return numbered;
            }
        }
    }

    /// Returns false if the name is in use.
    fn reserve(&mut self, name: &str) -> bool {
        let taken = self
            .names
            .taken
            .get_or_insert_with(|| names_in(self.ev, self.root));
        taken.insert(name.to_owned())
    }
}

/// Returns the names of the fields, variables and packages that are written in a value.
fn names_in(ev: &Evaluator, v: VId) -> FxHashSet<String> {
    let mut labels = FxHashSet::default();
    let mut left: Vec<XId> = ev
        .conjuncts(v)
        .iter()
        .map(|conjunct| ev.program.conjunct_expr(conjunct))
        .collect();
    while let Some(x) = left.pop() {
        match ev.program.expr(x) {
            Expr::Field { label, .. }
            | Expr::ValueRef { label, .. }
            | Expr::Import(_, label)
            | Expr::Selector { sel: label, .. } => {
                labels.insert(label);
            }
            Expr::Struct(literal) => {
                labels.extend(ev.program.struct_decls(literal).iter().filter_map(|d| {
                    match ev.program.decl(*d) {
                        Decl::Field { label, .. } | Decl::Pattern { label, .. } => Some(label),
                        _ => None,
                    }
                }))
            }
            _ => {}
        }
        ev.program.push_parts(x, &mut left);
    }
    labels
        .into_iter()
        .map(|label| label::text(&ev.names, label))
        .collect()
}
