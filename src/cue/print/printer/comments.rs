//! Attaches doc comments and attributes to the printed nodes.

use super::build::doc_group;
use super::{Member, Printer};
use crate::eval::program::{DId, Decl};
use crate::eval::vertex::{Item, VId};
use crate::print::origin::{Attribute, Doc};
use crate::syntax::source::Rel;
use crate::syntax::tree::{CommentGroup, NodeId};

impl Printer<'_> {
    /// Attaches the doc comments of all declarations of a vertex to a node.
    pub(super) fn doc_comments(&mut self, v: VId, node: NodeId) {
        let decls: Vec<DId> = self
            .ev
            .node(v)
            .conjuncts()
            .iter()
            .filter_map(|c| match c.item {
                Item::Decl(d) => Some(d),
                _ => None,
            })
            .collect();
        self.doc_comments_of(&decls, node, true);
    }

    /// Attaches the distinct doc comments of declarations to a node.
    pub(super) fn doc_comments_of(&mut self, decls: &[DId], node: NodeId, chain: bool) {
        let mut seen: Vec<Doc> = Vec::new();
        for d in decls {
            if !matches!(self.ev.program.decl(*d), Decl::Field { .. }) {
                continue;
            }
            for doc in self.ev.origins().docs_of(*d, chain) {
                if !seen.iter().any(|s| s.lines == doc.lines) {
                    seen.push(doc);
                }
            }
        }
        self.put_docs(seen, node);
    }

    /// Adds attribute declarations to the frame.
    pub(super) fn add_attributes(&mut self, attributes: &[Attribute]) {
        for attribute in attributes {
            let (d, id) = self.out.attribute(&attribute.text, attribute.rel);
            for (group, lines) in &attribute.comments {
                let rel = group.list.first().map_or(Rel::None, |c| c.pos.rel());
                let group = CommentGroup {
                    list: Vec::new(),
                    ..group.clone()
                };
                self.out.comment(NodeId::Attr(id), lines, rel, group);
            }
            self.add(Member::Decl(d));
        }
    }

    /// Attaches doc comments to a node.
    pub(super) fn put_docs(&mut self, docs: Vec<Doc>, node: NodeId) {
        for doc in docs {
            let group = CommentGroup {
                position: doc.position,
                ..doc_group()
            };
            self.out.comment(node, &doc.lines, doc.rel, group);
        }
    }
}
