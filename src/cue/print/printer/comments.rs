//! Attaches doc comments and attributes to the printed nodes.

use super::Printer;
use super::build::doc_group;
use crate::eval::model::kind::ArcType;
use crate::eval::model::program::{Comprehension, DId, Decl};
use crate::print::origin::{Attribute, Doc};
use crate::syntax::source::Rel;
use crate::syntax::tree::{Clauses, CommentGroup, Constraint, DeclId, ExprId, NodeId};

impl Printer<'_> {
    /// Returns a field with the attributes of its declarations.
    pub(super) fn field(
        &mut self,
        label: ExprId,
        arc: ArcType,
        value: ExprId,
        decls: &[DId],
    ) -> DeclId {
        let mut texts = Vec::new();
        for text in decls
            .iter()
            .filter(|_| self.profile.attributes)
            .flat_map(|d| self.ev.origins().attributes_of_decl(*d))
        {
            if !texts.contains(&text) {
                texts.push(text);
            }
        }
        let constraint = match arc {
            ArcType::Optional => Constraint::Optional,
            ArcType::Required => Constraint::Required,
            ArcType::Member => Constraint::None,
        };
        let attrs = self.out.attrs(&texts);
        self.out.field(label, constraint, value, attrs)
    }

    /// Attaches the distinct doc comments of declarations to a field. With `chain`, the innermost
    /// field of `a: b: c` gets the comment above it.
    pub(super) fn document(&mut self, field: DeclId, decls: &[DId], chain: bool) {
        let mut seen: Vec<Doc> = Vec::new();
        for d in decls.iter().filter(|d| {
            self.profile.docs && matches!(self.ev.program.decl(**d), Decl::Field { .. })
        }) {
            for doc in self.ev.origins().docs_of(*d, chain) {
                if !seen.iter().any(|s| s.lines == doc.lines) {
                    seen.push(doc);
                }
            }
        }
        self.put_docs(seen, NodeId::Decl(field));
    }

    pub(super) fn document_clauses(
        &mut self,
        written: &Comprehension,
        printed: ExprId,
        clauses: Clauses,
    ) {
        if !self.profile.docs {
            return;
        }
        let (whole, each) = self.ev.origins().comprehension_docs(written);
        self.put_docs(whole, NodeId::Expr(printed));
        let ids: Vec<_> = self
            .out
            .tree
            .clause_list(clauses)
            .map(|(id, _)| id)
            .collect();
        for (docs, id) in each.into_iter().zip(ids) {
            self.put_docs(docs, NodeId::Clause(id));
        }
    }

    /// Returns attributes that stand as members of a struct.
    pub(super) fn attribute_members(&mut self, attributes: &[Attribute]) -> Vec<DeclId> {
        let mut members = Vec::new();
        for attribute in attributes {
            let (d, id) = self.out.attribute(&attribute.text, attribute.rel);
            for (group, lines) in &attribute.comments {
                let rel = group.list.first().map_or(Rel::None, |c| c.pos.rel());
                self.out
                    .comment(NodeId::Attr(id), lines, rel, group.clone());
            }
            members.push(d);
        }
        members
    }

    /// Attaches doc comments to a node.
    pub(super) fn put_docs(&mut self, docs: Vec<Doc>, node: NodeId) {
        for doc in docs {
            let group = CommentGroup {
                side: doc.side,
                ..doc_group()
            };
            self.out.comment(node, &doc.lines, doc.rel, group);
        }
    }
}
