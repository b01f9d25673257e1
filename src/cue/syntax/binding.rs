//! Resolves the names of one file.
//!
//! The parser takes the mistakes from [`bind`]: clashes of aliases and fields, patterns that refer
//! to their own struct, and unused imports. The evaluator takes the targets from the same walk.

mod resolution;

pub(crate) use resolution::{Declared, Reference, Resolution};

use super::error::SyntaxError;
use super::names::{Name, Names};
use super::source::Pos;
use super::tree::{Clause, Decl, DeclId, Decls, Expr, ExprId, Field, SpecId, Tree};
use rustc_hash::FxHashMap;
use std::ops::RangeInclusive;

/// The result of checking the names of a file.
#[derive(Debug, Default)]
pub struct Binding {
    /// Clashes, in the order they were found.
    pub errors: Vec<SyntaxError>,
    /// Imports nothing refers to.
    pub unused: Vec<SpecId>,
}

/// Binds the names of a file.
pub fn bind(tree: &Tree, names: &Names) -> Binding {
    let binder = Binder::run(tree, names, None, None);
    let unused = (0..binder.used.len()).filter(|i| !binder.used[*i]);
    Binding {
        unused: unused.map(|i| SpecId(i as u32)).collect(),
        errors: binder.errors,
    }
}

/// Resolves the names of a file, or of one expression in it.
pub(crate) fn resolve(tree: &Tree, names: &Names, root: Option<ExprId>) -> Resolution {
    Binder::run(tree, names, root, Some(Resolution::default()))
        .resolution
        .unwrap_or_default()
}

/// Returns the name an import is referred to by: the given one, the qualifier, or the last element
/// of the path.
pub fn import_name(tree: &Tree, names: &Names, spec: SpecId) -> Option<String> {
    let spec = tree.spec(spec);
    if let Some(ident) = spec.name {
        return Some(names.get(ident.name).to_owned());
    }
    let path = super::literal::unquote_string(tree.text(spec.path)).ok()?;
    let last = path.rsplit('/').next().unwrap_or("");
    let name = match last.split_once(':') {
        Some((_, qualifier)) => qualifier,
        None => last.split('@').next().unwrap_or(""),
    };
    Some(name.to_owned())
}

/// Returns the name of a `let`, or the alias of a field or a pattern.
fn alias_of(tree: &Tree, id: DeclId) -> Option<Name> {
    match tree.decl(id) {
        Decl::Let { name, .. } => Some(name.name),
        Decl::Field(field) => match tree.expr(field.label) {
            Expr::Alias(alias) => Some(alias.name),
            _ => Some(tree.extra(&field).alias?.field.name),
        },
        _ => None,
    }
}

fn is_pattern(tree: &Tree, id: DeclId) -> bool {
    let Decl::Field(field) = tree.decl(id) else {
        return false;
    };
    let label = match tree.expr(field.label) {
        Expr::Alias(alias) => alias.expr,
        _ => field.label,
    };
    matches!(tree.expr(label), Expr::List { .. })
}

/// A name that a scope declares. `outer` is the entry that it shadows.
struct Entry {
    kind: Declared,
    scope: u32,
    outer: u32,
    /// The number of frames around it.
    frames: u32,
    /// The struct or value that declares it, unless the file does.
    owner: Option<ExprId>,
    name: Name,
}

impl Entry {
    const NONE: Entry = Entry {
        kind: Declared::Field,
        scope: 0,
        outer: 0,
        frames: 0,
        owner: None,
        name: Name(0),
    };
}

struct Binder<'a> {
    tree: &'a Tree,
    names: &'a Names,
    /// The innermost entry of each name.
    heads: FxHashMap<Name, u32>,
    entries: Vec<Entry>,
    /// The first entry of each open scope.
    scopes: Vec<usize>,
    /// The number of scopes outside the innermost value of a field or a `let`. All scopes inside
    /// declare fields of that one value, since they are embedded in each other.
    outside_value: u32,
    used: Vec<bool>,
    /// Imports that have the name of an earlier one, with its entry.
    twins: Vec<(u32, SpecId)>,
    errors: Vec<SyntaxError>,
    /// Inside a pattern, the scopes whose fields it could match.
    in_label: Option<RangeInclusive<u32>>,
    /// The number of structs, lists and clauses around the expression that is being visited.
    frames: u32,
    /// The innermost `let` or computed label around it.
    in_let: Option<DeclId>,
    /// The innermost struct around it.
    in_struct: Option<ExprId>,
    /// For each name, the structs around it in which a member declares that name.
    alias_owners: FxHashMap<Name, Vec<Option<ExprId>>>,
    /// The references with a `?` that no `try` has caught so far.
    question_marks: Vec<ExprId>,
    /// The targets so far, if they are wanted.
    resolution: Option<Resolution>,
}

impl<'a> Binder<'a> {
    fn run(
        tree: &'a Tree,
        names: &'a Names,
        root: Option<ExprId>,
        resolution: Option<Resolution>,
    ) -> Self {
        let mut binder = Binder {
            tree,
            names,
            heads: FxHashMap::default(),
            entries: vec![Entry::NONE],
            scopes: Vec::new(),
            outside_value: 0,
            used: vec![false; tree.specs.len()],
            twins: Vec::new(),
            errors: Vec::new(),
            in_label: None,
            frames: 0,
            in_let: None,
            in_struct: None,
            alias_owners: FxHashMap::default(),
            question_marks: Vec::new(),
            resolution,
        };
        binder.scope(|binder| {
            binder.imports();
            match root {
                Some(root) => binder.walk(root),
                None => binder.members(tree.decls),
            }
        });
        binder
    }

    /// Returns the innermost entry of a name, or 0.
    fn head(&self, name: Name) -> u32 {
        self.heads.get(&name).copied().unwrap_or(0)
    }

    /// Visits the value of a `let`, or a computed label.
    fn defining(&mut self, id: DeclId, visit: impl FnOnce(&mut Self)) {
        self.note_let_use(id);
        let outer = self.in_let.replace(id);
        visit(self);
        self.in_let = outer;
    }

    fn note_let_use(&mut self, used: DeclId) {
        if let Some((resolution, user)) = self.resolution.as_mut().zip(self.in_let) {
            resolution.let_uses.entry(user).or_default().push(used);
        }
    }

    fn scope(&mut self, inside: impl FnOnce(&mut Self)) {
        let depth = self.scopes.len();
        self.push_scope();
        inside(self);
        self.pop_scopes(depth);
    }

    fn push_scope(&mut self) {
        self.scopes.push(self.entries.len());
    }

    fn pop_scopes(&mut self, depth: usize) {
        if let Some(first) = self.scopes.drain(depth..).next() {
            for entry in self.entries.drain(first..).rev() {
                self.heads.insert(entry.name, entry.outer);
            }
        }
    }

    fn error(&mut self, pos: Pos, text: String) {
        self.errors.push(SyntaxError { pos, text });
    }

    /// Returns the declarations of a name that are in scope, from the inside out.
    fn declarations(&self, name: Name) -> impl Iterator<Item = &Entry> {
        std::iter::successors(Some(self.head(name)), |it| {
            Some(self.entries[*it as usize].outer)
        })
        .take_while(|it| *it != 0)
        .map(|it| &self.entries[it as usize])
    }

    /// Returns the reason why a name can't be declared here.
    fn clash(&self, name: Name, new: Declared) -> Option<String> {
        let old = self.declarations(name).next()?;
        let is_further_out = (old.scope as usize) < self.scopes.len();
        let text = self.names.get(name);

        match [old.kind, new].map(Declared::alias) {
            [None, None] => None,
            [Some(_), Some(_)] if is_further_out => None,
            [Some(_), Some(_)] => Some(format!("alias \"{text}\" redeclared in same scope")),
            _ => Some(format!(
                "cannot have both alias and field with name \"{text}\" in same scope"
            )),
        }
    }

    fn insert(&mut self, name: Name, kind: Declared, pos: Pos) {
        let scope = self.scopes.len() as u32;
        let head = self.head(name);
        if self.resolution.is_none()
            && let Some(text) = self.clash(name, kind)
        {
            return self.error(pos, text);
        }

        let owner = match (kind, kind.alias().map(|id| self.tree.decl(id))) {
            (Declared::ValueAlias(_), Some(Decl::Field(field))) => Some(field.value),
            _ => self.in_struct,
        };
        self.heads.insert(name, self.entries.len() as u32);
        self.entries.push(Entry {
            kind,
            scope,
            outer: head,
            frames: self.frames,
            owner,
            name,
        });

        if let Some((resolution, id)) = self.resolution.as_mut().zip(kind.alias())
            && !matches!(kind, Declared::LabelAlias(_))
        {
            resolution
                .aliases
                .entry(id)
                .or_default()
                .push(((owner, name), pos));
        }
    }

    fn imports(&mut self) {
        for (id, spec) in self.tree.imports() {
            let Some(name) = import_name(self.tree, self.names, id) else {
                continue;
            };
            let Some(name) = self.names.lookup(&name) else {
                continue;
            };
            if self.head(name) != 0 {
                // A second import of one name is an error of its own; references count for both.
                self.twins.push((self.head(name), id));
                continue;
            }
            self.insert(name, Declared::Import(id), spec.path_pos);
        }
    }

    fn refer(&mut self, name: Name, id: ExprId) {
        let pos = self.tree.pos(id);
        let head = self.head(name);
        let entry = &self.entries[head as usize];
        let kind = entry.kind;

        if let Some(resolution) = &mut self.resolution {
            let owner = match kind {
                _ if self.names.is_blank(name) => None,
                Declared::Field | Declared::Import(_) | Declared::LabelAlias(_) => None,
                // As in `cue`, the alias of a pattern counts for the innermost one of that name.
                Declared::FieldAlias(id) if is_pattern(self.tree, id) => self
                    .alias_owners
                    .get(&name)
                    .and_then(|owners| owners.last()),
                _ => Some(&entry.owner),
            };
            resolution
                .used_aliases
                .extend(owner.map(|owner| (*owner, name)));
            let target = (head != 0).then_some(kind);
            resolution.references.insert(
                id,
                Reference {
                    target,
                    frames: self.frames - entry.frames,
                    depth: self.frames,
                },
            );
        }
        if let Declared::Let(used) | Declared::FieldAlias(used) = kind {
            self.note_let_use(used);
        }
        if let Declared::Import(spec) = kind {
            self.used[spec.0 as usize] = true;
            for (entry, twin) in &self.twins {
                if *entry == head {
                    self.used[twin.0 as usize] = true;
                }
            }
        }
        if let Some(matched) = &self.in_label
            && self
                .declarations(name)
                .any(|it| matched.contains(&it.scope))
        {
            let text = format!(
                "reference \"{}\" in label expression refers to field against which it would be \
                 matched",
                self.names.get(name)
            );
            self.error(pos, text);
        }
    }

    /// Declares the members of a struct or file, and then visits them.
    fn members(&mut self, decls: Decls) {
        let tree = self.tree;
        for id in tree.decl_list(decls) {
            match tree.decl(*id) {
                Decl::Field(f) => self.declare_field(*id, &f),
                Decl::Let { name, let_pos, .. } => {
                    self.insert(name.name, Declared::Let(*id), let_pos)
                }
                _ => {}
            }
        }
        let aliases = tree
            .decl_list(decls)
            .iter()
            .filter_map(|id| alias_of(tree, *id));
        for name in aliases.clone() {
            self.alias_owners
                .entry(name)
                .or_default()
                .push(self.in_struct);
        }
        for id in tree.decl_list(decls) {
            self.member(*id);
        }
        for name in aliases {
            self.alias_owners.entry(name).or_default().pop();
        }

        // A computed label with an alias may name only the aliases of earlier ones.
        let is_computed =
            |label| matches!(tree.expr(label), Expr::Paren(..) | Expr::Interpolation(_));
        let aliased = tree
            .decl_list(decls)
            .iter()
            .filter(|id| match tree.decl(**id) {
                Decl::Field(field) => match tree.expr(field.label) {
                    Expr::Alias(alias) => is_computed(alias.expr),
                    _ => is_computed(field.label) && tree.extra(&field).alias.is_some(),
                },
                _ => false,
            });
        if let Some(resolution) = &mut self.resolution {
            for pair in Vec::from_iter(aliased.copied()).windows(2) {
                resolution
                    .let_uses
                    .entry(pair[1])
                    .or_default()
                    .push(pair[0]);
            }
        }
    }

    fn declare_field(&mut self, id: DeclId, f: &Field) {
        let tree = self.tree;
        let pos = tree.pos(f.label);
        let mut label = tree.expr(f.label);
        if let Expr::Alias(a) = label {
            if !matches!(tree.expr(a.expr), Expr::List { .. }) {
                self.insert(a.name, Declared::FieldAlias(id), pos);
            }
            label = tree.expr(a.expr);
        }
        let pattern = matches!(label, Expr::List { .. });
        if let Some(alias) = tree.extra(f).alias {
            self.check_postfix(f, &alias);
            if !pattern {
                self.declare_postfix(id, f);
            }
        }
        if let Expr::Ident(name) = label {
            let at = tree.pos(f.value);
            self.insert(name, Declared::Field, at);
        }
    }

    fn declare_postfix(&mut self, id: DeclId, f: &Field) {
        let Some(alias) = self.tree.extra(f).alias else {
            return;
        };
        let label = alias.label.map(|it| (it, Declared::LabelAlias(id)));
        for (ident, kind) in label
            .into_iter()
            .chain([(alias.field, Declared::FieldAlias(id))])
        {
            if !self.names.is_blank(ident.name) {
                self.insert(ident.name, kind, self.tree.pos(f.label));
            }
        }
    }

    fn check_postfix(&mut self, f: &Field, alias: &super::tree::PostfixAlias) {
        let blank = |n: Name| self.names.is_blank(n);
        let text = match alias.label {
            None if blank(alias.field.name) => {
                "single postfix alias \"_\" field cannot be the blank identifier"
            }
            Some(l) if blank(l.name) && blank(alias.field.name) => {
                "both label and field in postfix alias cannot be the blank identifier"
            }
            _ => match self.tree.expr(f.label) {
                Expr::Alias(a) => match self.tree.expr(a.expr) {
                    Expr::List { .. } => {
                        "pattern constraint has both label alias and postfix alias"
                    }
                    _ => "field has both label alias and postfix alias",
                },
                _ => return,
            },
        };
        self.error(alias.tilde, text.to_owned());
    }

    fn member(&mut self, id: DeclId) {
        match self.tree.decl(id) {
            Decl::Field(f) => self.field(id, &f),
            Decl::Let { name, value, .. } => self.defining(id, |it| it.let_value(name.name, value)),
            Decl::Embed(value) => self.walk(value),
            Decl::Comprehension(e) => self.walk(e),
            _ => {}
        }
    }

    /// Visits the value of a `let`, in which its own name is not in scope.
    fn let_value(&mut self, name: Name, value: ExprId) {
        let head = self.head(name);
        let own = head != 0 && self.entries[head as usize].scope as usize == self.scopes.len();
        if own {
            self.heads.insert(name, self.entries[head as usize].outer);
        }
        self.value(value);
        if own {
            self.heads.insert(name, head);
        }
    }

    fn field(&mut self, id: DeclId, f: &Field) {
        let tree = self.tree;
        let depth = self.scopes.len();
        let (label, outer_alias) = match tree.expr(f.label) {
            Expr::Alias(a) => (a.expr, Some(a.name)),
            _ => (f.label, None),
        };
        match tree.expr(label) {
            Expr::Paren(..) | Expr::Interpolation(_) => self.defining(id, |it| it.walk(label)),
            Expr::List { items, .. } => self.pattern(id, f, outer_alias, tree.list(items)),
            _ => {}
        }
        let mut value = f.value;
        if let Expr::Alias(a) = tree.expr(value) {
            self.push_scope();
            let pos = tree.pos(value);
            self.insert(a.name, Declared::ValueAlias(id), pos);
            value = a.expr;
        }
        self.value(value);
        self.pop_scopes(depth);
    }

    fn value(&mut self, x: ExprId) {
        let outer = std::mem::replace(&mut self.outside_value, self.scopes.len() as u32);
        self.walk(x);
        self.outside_value = outer;
    }

    fn pattern(&mut self, id: DeclId, f: &Field, outer_alias: Option<Name>, items: &[ExprId]) {
        let [item] = items else { return };
        let tree = self.tree;
        self.push_scope();
        let pos = tree.pos(f.label);
        if let Some(name) = outer_alias {
            self.insert(name, Declared::FieldAlias(id), pos);
        }
        let mut pattern = *item;
        if let Expr::Alias(a) = tree.expr(pattern) {
            let at = tree.pos(a.expr);
            self.insert(a.name, Declared::LabelAlias(id), at);
            pattern = a.expr;
        }
        self.declare_postfix(id, f);
        let own = self.scopes.len() as u32;
        let before = self.in_label.replace(self.outside_value + 1..=own);
        self.walk(pattern);
        self.in_label = before;
    }

    fn walk(&mut self, id: ExprId) {
        // Chains of fields and of operators are walked in a loop; everything else nests.
        match self.tree.expr(id) {
            Expr::Ident(name) => self.refer(name, id),
            Expr::Literal(..) | Expr::Bad | Expr::Bottom | Expr::Ellipsis(None) => {}
            Expr::Binary(..) => self.binary(id),
            _ => stacker::maybe_grow(64 << 10, 2 << 20, || self.nested(id)),
        }
    }

    /// The operands of a left-deep chain, first to last.
    fn binary(&mut self, id: ExprId) {
        let mut rights = Vec::new();
        let mut x = id;
        while let Expr::Binary(_, left, right, _) = self.tree.expr(x) {
            rights.push(right);
            x = left;
        }
        self.walk(x);
        while let Some(right) = rights.pop() {
            self.walk(right);
        }
    }

    fn nested(&mut self, id: ExprId) {
        let tree = self.tree;
        let outer_frames = self.frames;
        self.frames += u32::from(matches!(
            tree.expr(id),
            Expr::List { .. } | Expr::Struct { .. }
        ));

        match tree.expr(id) {
            Expr::Interpolation(list) | Expr::List { items: list, .. } => self.all(tree.list(list)),
            Expr::Struct { decls, .. } => {
                let outer = self.in_struct.replace(id);
                self.scope(|b| b.members(decls));
                self.in_struct = outer;
            }
            Expr::Comprehension {
                clauses,
                body,
                orelse,
            } => {
                let depth = self.scopes.len();
                for (_, clause) in tree.clause_list(clauses) {
                    self.clause(&clause);
                }
                let last = tree.clause_list(clauses).last();
                self.walk_and_catch(
                    body,
                    matches!(last, Some((_, Clause::Try { binding: None, .. }))),
                );
                self.pop_scopes(depth);
                self.frames = outer_frames;
                if let Some(part) = tree.else_part(orelse) {
                    self.walk(part.body);
                }
            }
            Expr::Alias(a) => self.walk(a.expr),
            Expr::Ellipsis(Some(x)) | Expr::Unary(_, x) | Expr::Paren(x, _) | Expr::Open(x, _) => {
                self.walk(x)
            }
            Expr::Optional(x, _) => {
                self.question_marks.push(id);
                self.walk(x);
            }
            Expr::Selector(x, sel) => {
                self.walk(x);
                // In a pattern even a selected name counts as one that could match.
                if self.in_label.is_some() && self.resolution.is_none() {
                    self.walk(sel);
                }
            }
            Expr::Index(x, i, _) => self.all(&[x, i]),
            Expr::Slice { x, ends, .. } => {
                self.walk(x);
                for i in tree.ends(ends).into_iter().flatten() {
                    self.walk(i);
                }
            }
            Expr::Call { fun, args, .. } => {
                self.walk(fun);
                self.all(tree.args(args));
            }
            _ => {}
        }
        self.frames = outer_frames;
    }

    fn walk_and_catch(&mut self, x: ExprId, is_tried: bool) {
        let outside = self.question_marks.len();
        self.walk(x);
        if is_tried && let Some(resolution) = &mut self.resolution {
            resolution
                .caught
                .extend(self.question_marks.drain(outside..));
        }
    }

    fn all(&mut self, list: &[ExprId]) {
        for id in list {
            self.walk(*id);
        }
    }

    fn clause(&mut self, clause: &Clause) {
        match clause {
            Clause::If { cond, .. } => self.walk(*cond),
            Clause::For {
                key, value, source, ..
            } => {
                self.walk(*source);
                self.frames += 1;
                self.push_scope();
                for ident in key.iter().chain([value]) {
                    self.insert(ident.name, Declared::Field, ident.pos);
                }
            }
            Clause::Let { name, value, .. }
            | Clause::Try {
                binding: Some((name, value)),
                ..
            } => {
                self.walk_and_catch(*value, matches!(clause, Clause::Try { .. }));
                self.frames += 1;
                self.push_scope();
                self.insert(name.name, Declared::Field, name.pos);
            }
            Clause::Try { binding: None, .. } => {}
        }
    }
}
