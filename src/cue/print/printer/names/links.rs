//! Renames references that would resolve to something else in the output.
//!
//! A package that a field shadows is imported under another name, and a shadowed field gets an
//! alias. The reference implementation identifies fields by their printed values. So a field that
//! shares another's value, is printed twice or has a value alias counts as shadowed too, and gets a
//! `let` at the end of the file. The new names are pseudo-random.

use rustc_hash::{FxHashMap, FxHashSet};

use super::lots::NameGenerator;
use super::walk::each_name;
use crate::eval::label::Label;
use crate::eval::value::Data;
use crate::eval::vertex::{EnvId, VId};
use crate::print::printer::Printer;
use crate::print::printer::imports::Entry;
use crate::syntax::source::Rel;
use crate::syntax::tree::{Decl, DeclId, Expr, ExprId};

/// The printed form of a vertex, and the references to it.
#[derive(Default)]
struct Link {
    /// The value of the field, if it was printed before anything referred to it.
    printed: Option<ExprId>,
    /// The references to it since it was last printed.
    waiting: Vec<ExprId>,
}

/// Maps the printed references to their targets.
#[derive(Default)]
pub(in crate::print) struct Links {
    known: FxHashMap<VId, Link>,
    /// The value of the field that each reference points to.
    values: FxHashMap<ExprId, ExprId>,
    /// The references to packages.
    pub(in crate::print) packages: FxHashMap<ExprId, Entry>,
}

impl Printer<'_> {
    /// Records that a field is printed with this value.
    pub(in crate::print) fn link_field(&mut self, v: VId, value: ExprId) {
        if v == VId::default() {
            return;
        }
        let Links { known, values, .. } = &mut self.links;
        match known.get_mut(&v) {
            Some(link) => values.extend(link.waiting.drain(..).map(|name| (name, value))),
            None => {
                let printed = Some(value);
                let waiting = Vec::new();
                known.insert(v, Link { printed, waiting });
            }
        }
    }

    /// Records that a field of the current literal is printed with this value.
    pub(in crate::print) fn link_member(&mut self, label: Label, value: ExprId) {
        if let Some(field) = self.field_of(self.node(), label) {
            self.link_field(field, value);
        }
    }

    /// Returns the vertex of a field, following shared structure.
    fn field_of(&self, owner: VId, label: Label) -> Option<VId> {
        if owner == VId::default() {
            return None;
        }
        let arc = self.ev.node(owner).field(label)?;
        match self.ev.node(arc).base().data {
            Data::Vertex(_) => Some(self.ev.deref(arc)),
            _ => Some(arc),
        }
    }

    /// Records that a reference points to a field.
    pub(in crate::print) fn link_name(&mut self, env: EnvId, up: u32, label: Label, name: ExprId) {
        let frame = self.ev.view().outer_frame(env, up);
        let owner = self.ev.view().frame(frame).vertex;
        if self.ev.node(owner).dynamic() {
            return;
        }
        let Some(field) = self.field_of(owner, label) else {
            return;
        };
        let link = self.links.known.entry(field).or_default();
        match link.printed {
            Some(value) => _ = self.links.values.insert(name, value),
            None => link.waiting.push(name),
        }
    }

    /// Renames the references that would resolve to something else, and declares the new names of
    /// fields last.
    pub(in crate::print) fn rename_shadowed(&mut self, decls: &mut Vec<DeclId>) {
        let Links {
            values, packages, ..
        } = std::mem::take(&mut self.links);
        if values.is_empty() && packages.is_empty() {
            return;
        }
        let (mut found, mut direct) = (Vec::new(), FxHashSet::default());
        each_name(&self.out.tree, decls, |x, name, scopes| {
            if let Some(entry) = packages.get(&x) {
                match scopes.find(name) {
                    Some(_) => found.push((x, name, Shadowed::Package(entry))),
                    None => _ = direct.insert(entry),
                }
            } else if let Some(value) = values.get(&x).copied()
                && scopes.find(name).is_some_and(|leads| leads != Some(value))
            {
                let hidden = scopes.find_field(name, value);
                found.push((x, name, hidden.map_or(Shadowed::Field, Shadowed::Hidden)));
            }
        });
        let mut lots = NameGenerator::default();
        let mut packages: FxHashMap<&Entry, String> = FxHashMap::default();
        let mut fields: FxHashMap<DeclId, String> = FxHashMap::default();
        for (x, name, astray) in found {
            let base = self.ev.names.get(name).to_owned();
            let known = match astray {
                Shadowed::Package(entry) => packages.get(entry).cloned(),
                Shadowed::Hidden(field) => {
                    (fields.get(&field).cloned()).or_else(|| self.alias_of(field))
                }
                Shadowed::Field => None,
            };
            let is_new = known.is_none();
            let drawn = known.unwrap_or_else(|| lots.any(&base, |name| self.take_name(name)));
            self.out.tree.exprs[x.0 as usize] = Expr::Ident(self.ev.names.intern(&drawn));
            match astray {
                Shadowed::Package(entry) => _ = packages.insert(entry, drawn),
                Shadowed::Hidden(field) => {
                    if is_new {
                        self.out.alias_label(&mut self.ev.names, field, &drawn);
                    }
                    fields.insert(field, drawn);
                }
                Shadowed::Field => {
                    let value = self.ident(&base);
                    let names = &mut self.ev.names;
                    decls.push(self.out.let_clause(names, &drawn, value, Rel::NewSection));
                }
            }
        }
        self.imports
            .retain(|entry| direct.contains(entry) || !packages.contains_key(entry));
        for (entry, name) in packages {
            self.imports.push((Some(name), entry.1.clone()));
        }
    }

    /// Returns the alias that the label of a printed field has already.
    fn alias_of(&self, field: DeclId) -> Option<String> {
        let Decl::Field(f) = self.out.tree.decl(field) else {
            return None;
        };
        match self.out.tree.expr(f.label) {
            Expr::Alias(a) => Some(self.ev.names.get(a.name).to_owned()),
            _ => None,
        }
    }
}

/// The reason why a reference would resolve to something else.
#[derive(Clone, Copy)]
enum Shadowed<'a> {
    /// A field shadows the package.
    Package(&'a Entry),
    /// Another declaration shadows the enclosing field.
    Hidden(DeclId),
    /// The field is not in scope.
    Field,
}
