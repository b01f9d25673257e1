//! Reads documents into nodes, by recursive descent over the characters.
//!
//! This file has the documents, and the nodes that are no collections. `block` has the collections
//! that indentation delimits, and `flow` those in brackets.

mod block;
mod flow;

use super::comments::Paragraphs;
use super::cursor::{Cursor, ends_flow_item, is_in_name, is_space};
use super::node::{Bad, Comments, Node, NodeId, NodeKind, bad};
use super::tags::Directives;
use super::text;
use rustc_hash::FxHashMap;

const MAX_DEPTH: usize = 10_000;

/// The most characters between the start of a key and its colon, unless the key follows a `?`.
const MAX_KEY: usize = 1024;

pub(super) struct DocumentReader<'a> {
    /// The nodes of all documents so far. An alias may name an anchor of an earlier document.
    pub(super) nodes: Vec<Node>,
    /// The number of nodes after which it fails.
    pub(super) max_nodes: usize,
    text: &'a str,
    cursor: Cursor<'a>,
    anchors: FxHashMap<&'a str, NodeId>,
    directives: Directives<'a>,
    comments: Paragraphs,
    /// The first column that is inside the innermost block collection.
    margin: usize,
    is_in_flow: bool,
    /// True if this reader only looks for the end of a node, and resolves no names.
    is_skimming: bool,
    depth: usize,
}

/// A node whose content is not read yet.
struct Started {
    id: NodeId,
    has_anchor: bool,
    tag: Option<String>,
}

impl Started {
    fn has_properties(&self) -> bool {
        self.has_anchor || self.tag.is_some()
    }
}

impl<'a> DocumentReader<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self {
            nodes: Vec::new(),
            max_nodes: usize::MAX,
            text,
            cursor: Cursor::new(text),
            anchors: FxHashMap::default(),
            directives: Directives::default(),
            comments: Paragraphs::default(),
            margin: 0,
            is_in_flow: false,
            is_skimming: false,
            depth: 0,
        }
    }

    /// Reads the next document, and returns its root.
    pub(super) fn document(&mut self) -> Result<Option<NodeId>, Bad> {
        let is_first = self.nodes.is_empty();
        if is_first
            && self.text.contains(|c: char| {
                c.is_control() && !is_space(c) || matches!(c, '\u{fffe}' | '\u{ffff}')
            })
        {
            return bad(0, "the text has a control character");
        }

        self.skip_space();
        while !is_first && self.skip_marker("...") {
            self.skip_space();
        }
        if self.cursor.peek().is_none() {
            return Ok(None);
        }

        let needs_marker = !is_first || self.cursor.is_past_document();
        self.directives = Directives::default();
        while self.cursor.is_at_directive() {
            self.directives.read(&mut self.cursor)?;
            self.skip_space();
        }
        if !self.skip_marker("---") && needs_marker {
            return self.lacks_in_block(1, "---");
        }
        self.block_node(block::After::Marker).map(Some)
    }

    fn skip_marker(&mut self, marker: &str) -> bool {
        self.cursor.column() == 0 && self.cursor.skip_sign(marker)
    }

    /// Skips white space and comments. A tab indents only in brackets, and between comments.
    fn skip_space(&mut self) {
        let mut is_between_comments = false;
        loop {
            if self.is_in_flow || is_between_comments || !self.cursor.is_first_on_line() {
                self.cursor.take_blanks();
            }
            self.cursor.take_while(|c| c == ' ');

            match self.cursor.peek() {
                Some('#') if self.cursor.is_first_on_line() => {
                    let before = &self.text[..self.cursor.at];
                    self.comments.read(&mut self.cursor, before);
                }
                Some('#') => _ = self.cursor.take_line(),
                _ if self.cursor.take_break().is_some() => continue,
                _ => return,
            }
            is_between_comments = self.cursor.rest().trim_start().starts_with('#');
        }
    }

    /// Adds an empty node at the cursor.
    fn start(&mut self) -> Started {
        self.nodes.push(Node {
            kind: scalar(String::new(), true, None),
            line: self.cursor.line,
            at: self.cursor.at,
            comments: None,
        });
        Started {
            id: self.nodes.len() - 1,
            has_anchor: false,
            tag: None,
        }
    }

    fn check_size(&self) -> Result<(), Bad> {
        if self.nodes.len() > self.max_nodes {
            return self.cursor.fail("the text has too many values");
        }
        Ok(())
    }

    /// Moves a node to the cursor, where its text begins, and gives it the comments above.
    fn place(&mut self, id: NodeId) {
        let head = self.comments.take_all();
        let node = &mut self.nodes[id];
        node.line = self.cursor.line;
        node.at = self.cursor.at;
        node.comments = (!head.is_empty()).then(|| {
            Box::new(Comments {
                head,
                foot: String::new(),
            })
        });
    }

    /// Reads an anchor or a tag that the node lacks. Returns false if none comes next.
    fn property(&mut self, node: &mut Started) -> Result<bool, Bad> {
        match self.cursor.peek() {
            Some('&') if !node.has_anchor => {
                let name = self.anchor_name()?;
                self.anchors.insert(name, node.id);
                node.has_anchor = true;
            }
            Some('!') if self.is_skimming => {
                node.tag = Some(self.cursor.take_while(|c| !is_space(c)).to_owned())
            }
            Some('!') if node.tag.is_none() => {
                node.tag = Some(self.directives.tag(&mut self.cursor)?)
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn anchor_name(&mut self) -> Result<&'a str, Bad> {
        self.cursor.take(1);
        let name = self
            .cursor
            .take_while(|c| !is_space(c) && !ends_flow_item(c));
        if name.is_empty() || !name.chars().all(is_in_name) {
            return self
                .cursor
                .fail("the name of an anchor has only letters, digits, - and _");
        }
        Ok(name)
    }

    /// Reads a node that may be a key, or stand in brackets.
    fn inline_node(&mut self) -> Result<NodeId, Bad> {
        self.check_size()?;
        let mut node = self.start();
        let id = node.id;
        self.place(id);
        while self.property(&mut node)? {
            self.skip_space();
        }
        self.nodes[id].kind = self.inline_content(node)?;
        Ok(id)
    }

    fn inline_content(&mut self, node: Started) -> Result<NodeKind, Bad> {
        let cursor = &mut self.cursor;
        let begins_text = match cursor.peek() {
            Some('[') => return self.nested(self.margin, true, Self::flow_list),
            Some('{') => return self.nested(self.margin, true, Self::flow_map),
            Some('*') if !node.has_properties() => return self.alias(),
            Some(quote @ ('"' | '\'')) => {
                return Ok(scalar(text::quoted(cursor, quote)?, false, node.tag));
            }
            Some('?' | ':') if self.is_in_flow => false,
            Some('%') if cursor.column() > 0 => {
                return cursor.fail("no value can begin with this character");
            }
            Some(first) => {
                !",]}&*!|>%@`\t".contains(first)
                    && !["-", "?", ":"].iter().any(|it| cursor.is_at(it))
            }
            None => false,
        };

        if begins_text && !cursor.is_at_marker() {
            Ok(scalar(
                text::plain(cursor, self.margin, self.is_in_flow)?,
                true,
                node.tag,
            ))
        } else if node.has_properties() {
            Ok(scalar(String::new(), true, node.tag))
        } else {
            cursor.lacks(1, "a value")
        }
    }

    fn alias(&mut self) -> Result<NodeKind, Bad> {
        let name = self.anchor_name()?.to_owned();
        match self
            .anchors
            .get(&*name)
            .copied()
            .or(self.is_skimming.then_some(0))
        {
            Some(target) => Ok(NodeKind::Alias { name, target }),
            None => bad(0, format!("unknown anchor '{name}' referenced")),
        }
    }

    /// Skips the colon after a key that has no `?`. Such a key is short, and on one line.
    fn skip_colon_of(&mut self, key: NodeId) -> bool {
        self.skip_space();
        let key = &self.nodes[key];
        let is_colon = self.cursor.is_at(":") || self.is_in_flow && self.cursor.peek() == Some(':');
        is_colon
            && key.line == self.cursor.line
            && self.text[key.at..self.cursor.at]
                .chars()
                .nth(MAX_KEY)
                .is_none()
            && self.cursor.skip(':')
    }

    /// Reads a collection.
    fn nested(
        &mut self,
        margin: usize,
        is_in_flow: bool,
        read: impl FnOnce(&mut Self) -> Result<NodeKind, Bad>,
    ) -> Result<NodeKind, Bad> {
        if self.depth == MAX_DEPTH {
            return self
                .cursor
                .fail(&format!("values may nest at most {MAX_DEPTH} deep"));
        }

        let outer_margin = std::mem::replace(&mut self.margin, margin);
        let was_in_flow = std::mem::replace(&mut self.is_in_flow, is_in_flow);
        self.depth += 1;
        let collection = stacker::maybe_grow(64 << 10, 2 << 20, || read(self));
        self.depth -= 1;
        self.is_in_flow = was_in_flow;
        self.margin = outer_margin;
        collection
    }
}

fn scalar(text: String, plain: bool, tag: Option<String>) -> NodeKind {
    NodeKind::Scalar {
        text,
        plain,
        is_block: false,
        tag: tag.unwrap_or_default(),
    }
}
