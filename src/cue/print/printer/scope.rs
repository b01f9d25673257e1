//! Keeps the names in the output meaning what they meant.
//!
//! Merged literals can put a field between a reference and its target. The target then gets an
//! alias, a package another name, and a predeclared name its long form.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Printer;
use crate::eval::model::label::{self, Label};
use crate::eval::model::vertex::{EnvId, VId};
use crate::syntax::literal;
use crate::syntax::source::Rel;
use crate::syntax::tree::{DeclId, ExprId};

/// Where the names of an expression are looked up.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Scope {
    /// A frame of the evaluation.
    Frame(EnvId),
    /// A literal or clause that is being printed, by its index in the printer's levels.
    Text(usize),
}

#[derive(Clone, Copy)]
pub(super) struct Level {
    outer: Scope,
    /// The block in which its members are printed.
    block: usize,
}

/// A struct or a clause of the output that is still open.
#[derive(Default)]
pub(super) struct Block {
    /// The value that it shows, if it is evaluated.
    vertex: VId,
    /// The names that it declares, if it is not.
    pub(super) labels: FxHashSet<Label>,
    /// Its fields so far.
    fields: Vec<(Label, DeclId)>,
    pub(super) aliases: FxHashMap<Label, String>,
    lets: Vec<Binding>,
}

/// A `let` of a block.
#[derive(Clone)]
struct Binding {
    label: Label,
    scope: Scope,
    name: String,
    is_printed: bool,
}

impl Block {
    pub(super) fn of_vertex(vertex: VId) -> Self {
        Self {
            vertex,
            ..Self::default()
        }
    }
}

impl Printer<'_> {
    pub(super) fn open(&mut self, block: Block) {
        self.blocks.push(block);
    }

    pub(super) fn block(&mut self) -> &mut Block {
        self.blocks.last_mut().expect("the file is always open")
    }

    /// Returns the scope of a literal or clause whose members go into the innermost block.
    pub(super) fn inner(&mut self, outer: Scope) -> Scope {
        self.levels.push(Level {
            outer,
            block: self.blocks.len() - 1,
        });
        Scope::Text(self.levels.len() - 1)
    }

    pub(super) fn note_field(&mut self, label: Label, field: DeclId) {
        self.block().fields.push((label, field));
    }

    /// Ends the innermost block. The `let` clauses that it needs come first.
    pub(super) fn close(&mut self, mut members: Vec<DeclId>) -> ExprId {
        members.splice(..0, self.needed_lets());
        let block = self.blocks.pop().unwrap_or_default();
        let mut aliases = block.aliases;
        for (label, field) in block.fields {
            if !aliases.is_empty()
                && let Some(alias) = aliases.remove(&label)
            {
                self.out.alias_label(&mut self.ev.names, field, &alias);
            }
        }
        self.out.structure(&members)
    }

    pub(super) fn needed_lets(&mut self) -> Vec<DeclId> {
        let mut lets = Vec::new();
        while let Some(binding) = self
            .block()
            .lets
            .iter()
            .find(|binding| !binding.is_printed)
            .cloned()
        {
            let place = self
                .ev
                .program
                .pos(self.ev.program.let_value(binding.label));
            lets.push((place, self.let_clause(binding.label, binding.scope)));
        }
        lets.sort_by_key(|(place, _)| *place);
        lets.into_iter().map(|(_, clause)| clause).collect()
    }

    /// Prints a `let` of the innermost block.
    pub(super) fn let_clause(&mut self, label: Label, scope: Scope) -> DeclId {
        let binding = self.binding(self.blocks.len() - 1, label, scope);
        binding.is_printed = true;
        let name = binding.name.clone();
        let value = self.expression(self.ev.program.let_value(label), scope);
        self.out
            .let_clause(&mut self.ev.names, &name, value, Rel::None)
    }

    fn binding(&mut self, block: usize, label: Label, scope: Scope) -> &mut Binding {
        let lets = &self.blocks[block].lets;
        let index = lets
            .iter()
            .take_while(|known| (known.label, known.scope) != (label, scope))
            .count();
        if index == lets.len() {
            let name = self.unique(&label::text(&self.ev.names, label));
            self.blocks[block].lets.push(Binding {
                label,
                scope,
                name,
                is_printed: false,
            });
        }
        &mut self.blocks[block].lets[index]
    }

    pub(super) fn outer(&self, mut scope: Scope, levels: u32) -> Scope {
        for _ in 0..levels {
            scope = match scope {
                Scope::Frame(env) => Scope::Frame(self.ev.view().frame(env).up),
                Scope::Text(level) => self.levels[level].outer,
            };
        }
        scope
    }

    /// Returns the open block that declares the names of a scope.
    pub(super) fn block_of(&self, scope: Scope) -> Option<usize> {
        match scope {
            Scope::Text(level) => Some(self.levels[level].block),
            Scope::Frame(env) => {
                let frame = self.ev.view().frame(env);
                self.block_showing(frame.vertex)
                    .filter(|_| !frame.variable.is_some())
            }
        }
    }

    pub(super) fn block_showing(&self, v: VId) -> Option<usize> {
        self.blocks
            .iter()
            .rposition(|block| block.vertex == v && v.is_some())
    }

    /// Returns true if a block from `first` inwards declares a name.
    fn is_declared(&self, first: usize, label: Label) -> bool {
        let declares = |block: &Block| {
            block.labels.contains(&label) || self.ev.node(block.vertex).field(label).is_some()
        };
        self.blocks.iter().skip(first).any(declares)
    }

    /// Returns a reference to a field of an open block.
    pub(super) fn field_name(&mut self, block: usize, label: Label) -> ExprId {
        let name = self.label_text(label);
        let is_plain = !label.is_string() || literal::quote_label(&name) == name;
        if is_plain && !self.is_declared(block + 1, label) {
            return self.ident(&name);
        }
        let known = self.blocks[block].aliases.get(&label).cloned();
        let alias = known.unwrap_or_else(|| self.numbered(if is_plain { &name } else { "X" }));
        let reference = self.ident(&alias);
        self.blocks[block].aliases.insert(label, alias);
        reference
    }

    pub(super) fn let_name(&mut self, scope: Scope, label: Label) -> ExprId {
        let file = self.outside.is_some().then_some(0);
        let name = match self.block_of(scope).or(file) {
            Some(block) => self.binding(block, label, scope).name.clone(),
            None => label::text(&self.ev.names, label),
        };
        self.ident(&name)
    }

    pub(super) fn predeclared(&mut self, name: &str) -> ExprId {
        let label = self.ev.string_label(name);
        if self.profile.source && self.is_declared(0, label) {
            self.ident(&format!("__{name}"))
        } else {
            self.ident(name)
        }
    }

    /// Returns the name of a package, and imports the package.
    pub(super) fn package(&mut self, path: &str, written: Option<Label>) -> ExprId {
        let last = path.rsplit(['/', ':']).next().unwrap_or(path);
        let usual = last.split('@').next().unwrap_or(last);
        let label = written.unwrap_or_else(|| self.ev.string_label(usual));
        let mut name = label::text(&self.ev.names, label);
        if self.is_declared(0, label) {
            let renamed = self
                .imports
                .iter()
                .filter(|import| import.1 == path)
                .filter_map(|import| import.0.clone())
                .find(|other| *other != name);
            name = renamed.unwrap_or_else(|| self.numbered(&name));
        }

        let import = ((name != usual).then(|| name.clone()), path.to_owned());
        if !self.imports.contains(&import) {
            self.imports.push(import);
        }
        self.ident(&name)
    }
}
