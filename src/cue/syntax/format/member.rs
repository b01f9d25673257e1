//! Writes structs, and the members that are no fields.

use super::Formatter;
use super::writer::{Gap, begins_line};
use crate::syntax::source::Pos;
use crate::syntax::tree::{
    AttrId, CommentGroup, Decl, DeclId, Decls, Expr, ExprId, Ident, Import, NodeId, Side,
};

impl Formatter<'_> {
    pub(super) fn file(&mut self) {
        if let Some(&first) = self.tree.decl_list(self.tree.decls).first()
            && matches!(
                self.tree.decl(first),
                Decl::Embed(_) | Decl::Let { .. } | Decl::Comprehension(_)
            )
            && Gap::of_member(self.tree.decl_pos(first)) >= Gap::Line
            && self.tree.comments(NodeId::File).is_empty()
            && !self.has_doc(self.tree.comment_holder(first))
        {
            self.out.begin_with_empty_line();
        }
        self.commented(NodeId::File, |it| {
            it.out.joins_next_line = it
                .tree
                .comments(NodeId::File)
                .last()
                .is_some_and(CommentGroup::is_doc);
            it.members(it.tree.decls, true);
        });
    }

    pub(super) fn structure(&mut self, x: ExprId, decls: Decls, rbrace: Pos) {
        self.out.token("{");
        let breaks_before = self.out.breaks;
        if !rbrace.is_set() && !decls.0.is_empty() {
            self.out.need(Gap::Line);
        }

        self.indented(|it| {
            it.comments_at(NodeId::Expr(x), Side::Inside);
            it.members(decls, false);
        });

        let gap = Gap::of_member(rbrace);
        match self
            .tree
            .decl_list(decls)
            .last()
            .map(|it| self.tree.decl(*it))
        {
            None => {}
            Some(Decl::Let { .. }) if gap < Gap::Line && self.out.breaks == breaks_before => {
                self.out.token(", ")
            }
            Some(_) if self.out.follows(&['}', ']']) => self.keep_line_of(rbrace),
            Some(_) if gap >= Gap::Line || self.out.breaks > breaks_before => {
                self.out.need(Gap::Line)
            }
            Some(_) => {}
        }
        self.out.unindented("}");
    }

    /// Writes members. Those on the line of an opening brace are not aligned.
    fn members(&mut self, decls: Decls, mut is_aligned: bool) {
        let mut previous = None;
        let mut depth_above = 0;
        let mut ellipses = Vec::new();
        for &id in self.tree.decl_list(decls) {
            if self.style.simplify && self.is_ellipsis(id) {
                ellipses.push(id);
                continue;
            }

            self.keep_line_of(self.tree.decl_pos(id));
            if let Some(previous) = previous.replace(id) {
                self.separate(previous, id);
            }
            is_aligned |= self.out.will_break();

            let depth = self.depth(id);
            if depth != depth_above || self.stands_apart(id) {
                self.out.end_section();
            }
            depth_above = depth;

            self.item(|it| it.member(id, is_aligned));
        }

        if previous.is_some() && !ellipses.is_empty() {
            self.out.need(Gap::Line);
        }
        self.one_ellipsis(&ellipses);
    }

    fn keep_line_of(&mut self, pos: Pos) {
        let gap = Gap::of_member(pos);
        if gap >= Gap::Line {
            self.out.keep(gap);
        }
    }

    /// Writes one `...` for several, with the comments of all.
    fn one_ellipsis(&mut self, ids: &[DeclId]) {
        let Some(first) = ids.first() else { return };
        if begins_line(self.tree.decl_pos(*first)) {
            self.out.need(Gap::Line);
        }

        let outer = self.later.len();
        for id in ids {
            self.commented(NodeId::Decl(*id), |_| {});
        }
        self.out.end_section();
        self.out.token("...");
        self.end_item(outer);
    }

    /// Returns true for `...`, `[string]: _` and `[_]: _`.
    fn is_ellipsis(&self, id: DeclId) -> bool {
        let is = |x, name| matches!(self.tree.expr(x), Expr::Ident(_)) && self.name_of(x) == name;
        match self.tree.decl(id) {
            Decl::Field(field)
                if is(field.value, "_")
                    && field.extra == 0
                    && matches!(self.tree.expr(field.label), Expr::List { .. }) =>
            {
                matches!(self.tree.operands(field.label)[..], [key] if is(key, "string") || is(key, "_"))
            }
            other => matches!(other, Decl::Ellipsis { .. }),
        }
    }

    /// Writes the comma between two members, or asks for an empty line.
    fn separate(&mut self, previous: DeclId, next: DeclId) {
        let is_regular = match self.tree.decl(previous) {
            Decl::Field(field) => !self.name_of(field.label).contains('#'),
            _ => false,
        };
        if self.out.will_break()
            && !is_regular
            && !self
                .tree
                .comments(self.tree.comment_holder(next))
                .is_empty()
        {
            self.out.need(Gap::EmptyLine);
        }

        if !self.out.will_break() {
            self.out.token(",");
            self.out.need(Gap::Space);
        }
    }

    pub(super) fn member(&mut self, id: DeclId, is_aligned: bool) {
        self.commented(NodeId::Decl(id), |it| match it.tree.decl(id) {
            Decl::Field(field) => it.field(id, field, is_aligned),
            Decl::Embed(x) | Decl::Comprehension(x) => it.value(x),
            Decl::Let { name, value, .. } => {
                it.binding_start("let", name);
                it.keep_break(it.tree.pos(value));
                it.value(value);
            }
            Decl::Attribute(id) => it.attribute(id),
            Decl::Ellipsis { .. } => it.out.token("..."),
            Decl::Bad { .. } => it.out.token("_|_"),
            Decl::Import(import) => it.import(id, import),
            Decl::Package { name, .. } => {
                it.out.spaced("package");
                it.name(name);
                it.out.need(Gap::EmptyLine);
            }
        });
    }

    pub(super) fn name(&mut self, ident: Ident) {
        self.out.token(self.names.get(ident.name));
    }

    pub(super) fn attribute(&mut self, id: AttrId) {
        self.commented(NodeId::Attr(id), |it| {
            it.out.token(it.tree.text(it.tree.attr(id).text))
        });
    }

    pub(super) fn binding_start(&mut self, keyword: &str, name: Ident) {
        self.out.spaced(keyword);
        self.name(name);
        self.out.spaced("=");
    }

    fn import(&mut self, id: DeclId, import: Import) {
        let is_block = import.lparen.is_set() || import.specs.0.len != 1;
        self.out.spaced("import");
        if is_block {
            self.out.token("(");
        }

        self.indented(|it| {
            it.comments_at(NodeId::Decl(id), Side::Inside);
            for (id, spec) in it.tree.spec_list(import.specs) {
                let start = spec.name.map_or(spec.path_pos, |name| name.pos);
                if id.0 > import.specs.0.start || is_block && !start.is_valid() {
                    it.out.need(Gap::Line);
                }
                it.keep_break(start);

                it.commented(NodeId::Spec(id), |it| {
                    if let Some(name) = spec.name {
                        it.name(name);
                        it.out.need(Gap::Space);
                    }
                    it.out.token(it.tree.text(spec.path));
                });
                it.end_item(0);
            }
        });

        if is_block {
            self.keep_line_of(import.rparen);
            self.out.unindented(")");
        }
        self.out.need(if import.specs.0.is_empty() {
            Gap::Line
        } else {
            Gap::EmptyLine
        });
    }
}
