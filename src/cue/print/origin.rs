//! Finds attributes, comments and written names in the syntax trees.

use crate::eval::Evaluator;
use crate::eval::program::{Clause, Comprehension, DId, Decl, Expr, SId, XId};
use crate::eval::vertex::{Item, VId};
use crate::syntax::source::Rel;
use crate::syntax::tree::{
    self, AttrId, CommentGroup, Decl as TreeDecl, DeclId, Field, LitKind, NodeId, Side, Tree,
};

/// Finds how a value was written: its order of fields, comments, attributes and aliases.
pub(crate) struct Origins<'e> {
    pub(crate) ev: &'e Evaluator,
}

impl Evaluator {
    pub(crate) fn origins(&self) -> Origins<'_> {
        Origins { ev: self }
    }
}

impl<'e> Origins<'e> {
    /// Returns the declarations of a field.
    pub(super) fn declarations(&self, v: VId) -> Vec<DId> {
        let items = self.ev.conjuncts(v).iter().map(|conjunct| conjunct.item);
        items
            .filter_map(|item| {
                if let Item::Decl(d) = item {
                    Some(d)
                } else {
                    None
                }
            })
            .collect()
    }

    /// Returns the kind and the text of a literal among the conjuncts of an atom.
    pub(super) fn basic_literal(&self, v: VId) -> Option<(LitKind, &'e str)> {
        let mut conjuncts = self
            .ev
            .conjuncts(v)
            .iter()
            .filter(|_| self.ev.base(v).is_atom() && self.ev.arcs(v).is_empty());
        conjuncts.find_map(|conjunct| {
            let x = self.ev.program.conjunct_expr(conjunct);
            let (source, node) = self.ev.program.origin(x)?;
            match source.tree.expr(node) {
                tree::Expr::Literal(kind, text)
                    if self.ev.program.pos(x) == self.ev.base(v).pos =>
                {
                    Some((kind, source.tree.text(text)))
                }
                _ => None,
            }
        })
    }

    /// Returns what stands before the values in the files of a package.
    pub(super) fn file_head(&self, root: VId) -> FileHead {
        let mut head = FileHead::default();
        let exprs = self
            .ev
            .conjuncts(root)
            .iter()
            .map(|conjunct| self.ev.program.conjunct_expr(conjunct));
        for tree in exprs.filter_map(|x| self.file_of_literal(x)) {
            head.docs.extend(
                tree.comments(NodeId::File)
                    .iter()
                    .filter(|group| group.side == Side::Before)
                    .map(|group| Doc::of(tree, group)),
            );
            let mut attributes = Vec::new();
            for d in tree.decl_list(tree.decls) {
                match tree.decl(*d) {
                    TreeDecl::Attribute(id) => attributes.push(Attribute::of(tree, id)),
                    TreeDecl::Package { name, .. } => {
                        head.package =
                            Some(name.name).filter(|name| !self.ev.names.is_blank(*name));
                        head.docs.extend(groups(tree, NodeId::Decl(*d)));
                        // These have done their work when the files were loaded.
                        attributes.retain(|attribute| {
                            !["@if(", "@extern("]
                                .iter()
                                .any(|name| attribute.text.starts_with(name))
                        });
                        add_new(&mut head.attributes, std::mem::take(&mut attributes));
                    }
                    _ => break,
                }
            }
        }
        head
    }

    /// Returns the attributes that stand as members of the literals of a struct.
    pub(super) fn member_attributes(&self, v: VId) -> Vec<Attribute> {
        let mut out = Vec::new();
        for literal in self.ev.node(v).structs() {
            add_new(&mut out, self.attributes_of_literal(*literal));
        }
        out
    }

    fn tree_field(&self, d: DId) -> Option<(&'e Tree, DeclId, Field)> {
        let (source, id) = self.ev.program.decl_origin(d)?;
        match source.tree.decl(id) {
            TreeDecl::Field(f) => Some((&source.tree, id, f)),
            _ => None,
        }
    }

    pub(super) fn attributes_of_decl(&self, d: DId) -> Vec<String> {
        let Some((tree, _, field)) = self.tree_field(d) else {
            return Vec::new();
        };
        let attrs = tree.extra(&field).attrs;
        tree.attr_list(attrs)
            .map(|(_, a)| tree.text(a.text).to_owned())
            .collect()
    }

    /// Attributes among the members of a struct literal or file.
    fn attributes_of_literal(&self, s: SId) -> Vec<Attribute> {
        let Some((tree, list)) = self.literal_members(s) else {
            return Vec::new();
        };
        let mut out = Vec::new();
        for d in list {
            if let TreeDecl::Attribute(a) = tree.decl(*d) {
                out.push(Attribute::of(tree, a));
            }
        }
        out
    }

    /// Returns the members of a literal in the tree, found through one of its own.
    fn literal_members(&self, s: SId) -> Option<(&'e Tree, &'e [DeclId])> {
        let lit = self.ev.program.struct_lit(s);
        let (tree, node) = self.literal_origin(s)?;
        if lit.is_file {
            return Some((tree, tree.decl_list(tree.decls)));
        }
        match tree.expr(node?) {
            tree::Expr::Struct { decls, .. } => Some((tree, tree.decl_list(decls))),
            _ => None,
        }
    }

    /// Finds the tree and the node of a literal by its position.
    fn literal_origin(&self, s: SId) -> Option<(&'e Tree, Option<tree::ExprId>)> {
        let lit = self.ev.program.struct_lit(s);
        let file = self.ev.sources.file_of(lit.pos).or_else(|| {
            let first = self.ev.program.struct_decls(s).first()?;
            self.ev.sources.file_of(self.ev.program.decl_pos(*first))
        })?;
        let tree = &self
            .ev
            .program
            .trees
            .iter()
            .find(|t| t.tree.file == Some(file))?
            .tree;
        if lit.is_file {
            return Some((tree, None));
        }
        let node = (0..tree.expr_count() as u32).map(tree::ExprId).find(|x| {
            tree.pos(*x) == lit.pos && matches!(tree.expr(*x), tree::Expr::Struct { .. })
        });
        Some((tree, node))
    }

    /// Returns the file that a literal is the members of.
    pub(super) fn file_of_literal(&self, x: XId) -> Option<&'e Tree> {
        let Expr::Struct(s) = self.ev.program.expr(x) else {
            return None;
        };
        let (_, tree) = self.ev.program.files.iter().find(|f| f.0 == s)?;
        Some(&self.ev.program.trees.get(*tree as usize)?.tree)
    }

    /// Attributes among the members of the struct literal or file that an expression is.
    pub(super) fn attributes_of_struct(&self, x: XId) -> Vec<Attribute> {
        let mut out = Vec::new();
        let list = match (self.file_of_literal(x), self.ev.program.origin(x)) {
            (Some(tree), _) => Some((tree, tree.decls)),
            (None, Some((source, node))) => match source.tree.expr(node) {
                tree::Expr::Struct { decls, .. } => Some((&*source.tree, decls)),
                _ => None,
            },
            _ => None,
        };
        let Some((tree, decls)) = list else {
            return out;
        };
        for d in tree.decl_list(decls) {
            match tree.decl(*d) {
                TreeDecl::Attribute(a) => out.push(Attribute::of(tree, a)),
                // Attributes before these belong to the file, and not to its value.
                TreeDecl::Package { .. } | TreeDecl::Import(_) => out.clear(),
                _ => {}
            }
        }
        out
    }

    /// Returns the old-style alias of a field's label.
    pub(super) fn label_alias(&self, d: DId) -> Option<String> {
        let (tree, _, f) = self.tree_field(d)?;
        match tree.expr(f.label) {
            tree::Expr::Alias(a) => Some(self.ev.names.get(a.name).to_owned()),
            _ => None,
        }
    }

    /// Returns the alias of the value of a field.
    pub(super) fn value_alias(&self, d: DId) -> Option<String> {
        let (tree, _, f) = self.tree_field(d)?;
        match tree.expr(f.value) {
            tree::Expr::Alias(a) => Some(self.ev.names.get(a.name).to_owned()),
            _ => None,
        }
    }

    /// Returns the doc comments that are attached to a declaration itself.
    pub(super) fn own_docs(&self, d: DId) -> Vec<Doc> {
        let Some((source, id)) = self.ev.program.decl_origin(d) else {
            return Vec::new();
        };
        let node = match (self.ev.program.decl(d), source.tree.decl(id)) {
            (Decl::Embed(x), _) => match self.ev.program.origin(x) {
                Some((_, node)) => NodeId::Expr(node),
                None => return Vec::new(),
            },
            (_, TreeDecl::Comprehension(x)) => NodeId::Expr(x),
            _ => NodeId::Decl(id),
        };
        groups(&source.tree, node)
    }

    /// Returns the distinct doc comments of a field, without their slashes.
    pub(crate) fn doc_texts(&self, v: VId) -> Vec<String> {
        let mut out: Vec<String> = Vec::new();
        for c in self.ev.node(v).conjuncts() {
            let Item::Decl(d) = c.item else { continue };
            for doc in self.docs_of(d, true) {
                let text = doc.text();
                if !out.contains(&text) {
                    out.push(text);
                }
            }
        }
        out
    }

    /// Returns the name a reference was written with.
    pub(super) fn written_name(&self, x: XId) -> Option<String> {
        let (source, node) = self.ev.program.origin(x)?;
        match source.tree.expr(node) {
            tree::Expr::Ident(name) => Some(self.ev.names.get(name).to_owned()),
            _ => None,
        }
    }

    /// Returns the white space before each clause of a comprehension.
    pub(super) fn clause_spaces(&self, c: &Comprehension) -> Vec<Rel> {
        let clauses = self.ev.program.clause_list(c.clauses);
        clauses
            .iter()
            .map(|clause| match clause {
                Clause::For { pos, .. }
                | Clause::If { pos, .. }
                | Clause::Let { pos, .. }
                | Clause::Try { pos, .. } => pos.rel(),
            })
            .collect()
    }

    /// Returns true if a `for` clause was written with a key, maybe a blank one.
    pub(super) fn names_key(&self, c: &Comprehension, i: usize) -> bool {
        let (file, node) = c.node;
        let Some(source) = self.ev.program.trees.get(file as usize) else {
            return false;
        };
        let tree::Expr::Comprehension { clauses, .. } = source.tree.expr(node) else {
            return false;
        };
        let clause = source.tree.clause_list(clauses).nth(i);
        matches!(clause, Some((_, tree::Clause::For { key: Some(_), .. })))
    }

    /// Doc comments of a comprehension, and of each of its clauses.
    pub(super) fn comprehension_docs(&self, c: &Comprehension) -> (Vec<Doc>, Vec<Vec<Doc>>) {
        let (file, node) = c.node;
        let Some(source) = self.ev.program.trees.get(file as usize) else {
            return Default::default();
        };
        let tree::Expr::Comprehension { clauses, .. } = source.tree.expr(node) else {
            return Default::default();
        };
        let clauses = source.tree.clause_list(clauses);
        (
            groups(&source.tree, NodeId::Expr(node)),
            clauses
                .map(|(id, _)| groups(&source.tree, NodeId::Clause(id)))
                .collect(),
        )
    }

    /// Returns the doc comments of a field; with `chain`, those of `a: b: c` above it, too, for the
    /// innermost.
    pub(super) fn docs_of(&self, d: DId, chain: bool) -> Vec<Doc> {
        let Some((tree, id, _)) = self.tree_field(d) else {
            return Vec::new();
        };
        match tree.commented_chains.get(&id) {
            None => groups(tree, NodeId::Decl(id)),
            Some(head) if chain && *head != id => groups(tree, NodeId::Decl(*head)),
            Some(_) => Vec::new(),
        }
    }
}

#[derive(Default)]
pub(super) struct FileHead {
    pub(super) package: Option<crate::syntax::names::Name>,
    pub(super) docs: Vec<Doc>,
    pub(super) attributes: Vec<Attribute>,
}

/// An attribute that stands as a member, with the white space and the comments around it.
pub(super) struct Attribute {
    pub(super) text: String,
    pub(super) rel: Rel,
    pub(super) comments: Vec<(CommentGroup, Vec<String>)>,
}

impl Attribute {
    fn of(tree: &Tree, id: AttrId) -> Attribute {
        let attr = tree.attr(id);
        let groups = tree.comments(NodeId::Attr(id)).iter();
        let lines = |g: &CommentGroup| {
            let list = g.list.iter();
            list.map(|c| tree.text(c.text).to_owned()).collect()
        };
        Attribute {
            text: tree.text(attr.text).to_owned(),
            rel: attr.pos.rel(),
            comments: groups.map(|g| (g.clone(), lines(g))).collect(),
        }
    }
}

/// Adds the attributes that are not in a list yet.
pub(super) fn add_new(list: &mut Vec<Attribute>, more: Vec<Attribute>) {
    for attribute in more {
        if !list.iter().any(|a| a.text == attribute.text) {
            list.push(attribute);
        }
    }
}

/// A doc comment, with its side of the declaration.
pub(super) struct Doc {
    pub(super) lines: Vec<String>,
    pub(super) side: Side,
    pub(super) rel: Rel,
}

impl Doc {
    fn of(tree: &Tree, group: &CommentGroup) -> Doc {
        Doc {
            lines: group
                .list
                .iter()
                .map(|c| tree.text(c.text).to_owned())
                .collect(),
            side: group.side,
            rel: group.list.first().map_or(Rel::Newline, |c| c.pos.rel()),
        }
    }

    /// Returns the lines without slashes. Empty lines are trimmed at the ends, and collapsed in
    /// between.
    fn text(&self) -> String {
        let mut out: Vec<&str> = Vec::new();
        for line in &self.lines {
            let line = line.strip_prefix("//").unwrap_or(line);
            let line = line.strip_prefix(' ').unwrap_or(line).trim_end();
            if !line.is_empty() || out.last().is_some_and(|l| !l.is_empty()) {
                out.push(line);
            }
        }
        out.join("\n").trim_end().to_owned()
    }
}

fn groups(tree: &Tree, node: NodeId) -> Vec<Doc> {
    tree.comments(node)
        .iter()
        .filter(|g| g.is_doc())
        .map(|g| Doc::of(tree, g))
        .collect()
}
