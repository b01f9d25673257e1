//! Reads the collections that indentation delimits.

use super::{DocumentReader, MAX_KEY, scalar};
use crate::decode::yaml::cursor::BLANKS;
use crate::decode::yaml::node::{Bad, NodeId, NodeKind};
use crate::decode::yaml::text;

/// The sign before a node, which decides where a collection may begin.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum After {
    /// The start of a document.
    Marker,
    Dash,
    /// The colon behind a key.
    Key,
    /// A `?` or a `:` that begins an entry.
    Indicator,
}

impl DocumentReader<'_> {
    pub(super) fn block_node(&mut self, after: After) -> Result<NodeId, Bad> {
        self.check_size()?;
        let mut node = self.start();
        let id = node.id;

        // After these signs, the rest of the line counts as a line of its own.
        let is_compact = matches!(after, After::Dash | After::Indicator);
        let rest = self.cursor.rest().trim_start_matches(' ');
        if is_compact && rest.starts_with('\t') && !rest.trim_start_matches(BLANKS).starts_with('#')
        {
            return self.cursor.fail("no value can begin with this character");
        }

        self.nodes[id].kind = loop {
            self.skip_space();
            let margin = self.cursor.column() + 1;
            let is_list = self.cursor.is_at("-");
            let is_block = matches!(self.cursor.peek(), Some('|' | '>'));

            // A list may stand in the column of its key.
            let is_flush = margin == self.margin && (is_block || is_list && after != After::Dash);
            let is_empty = self.has_left(self.margin) && !is_flush;
            if !node.has_properties() && (!is_empty || after == After::Marker) {
                self.place(id);
            }
            if is_empty {
                break scalar(String::new(), true, node.tag);
            }

            let may_nest = self.cursor.is_first_on_line() || is_compact && !node.has_properties();
            if is_list && !may_nest {
                return self.cursor.fail("a list with - must begin on a new line");
            } else if is_list {
                break self.nested(margin, false, |it| it.block_list(is_flush))?;
            } else if may_nest && self.is_at_key() {
                break self.nested(margin, false, Self::block_map)?;
            } else if is_block {
                break super::NodeKind::Scalar {
                    text: text::block(&mut self.cursor, self.margin)?,
                    plain: false,
                    is_block: true,
                    tag: node.tag.unwrap_or_default(),
                };
            } else if !self.property(&mut node)? {
                break self.inline_content(node)?;
            }
        };
        Ok(id)
    }

    /// Returns true if the cursor is past everything that begins in this column.
    fn has_left(&self, column: usize) -> bool {
        self.cursor.column() < column || self.cursor.is_past_document()
    }

    /// Returns true at an entry of a mapping. A second reader skims the line for that.
    fn is_at_key(&self) -> bool {
        let mut ahead = DocumentReader {
            cursor: self.cursor.limited_to(MAX_KEY + 2),
            is_skimming: true,
            ..DocumentReader::new(self.text)
        };
        self.cursor.is_at("?")
            || ahead
                .inline_node()
                .is_ok_and(|key| ahead.skip_colon_of(key))
    }

    fn block_list(&mut self, is_flush: bool) -> Result<NodeKind, Bad> {
        let start = self.cursor;
        let mut items = Vec::new();
        while self.skip_sign("-") {
            items.push(self.block_node(After::Dash)?);
            self.skip_space();
        }

        if !is_flush && !self.has_left(start.column()) {
            return self.lacks_in_block(start.line, "'-'");
        }
        Ok(NodeKind::List(items))
    }

    fn block_map(&mut self) -> Result<NodeKind, Bad> {
        let start = self.cursor;
        let mut entries = Vec::new();
        while !self.has_left(start.column()) {
            let is_aligned = self.cursor.column() == start.column()
                && (entries.is_empty() || self.cursor.is_first_on_line());
            if !is_aligned || self.cursor.is_at("-") || self.cursor.is_at(":") {
                return self.lacks_in_block(start.line, "a key");
            }

            let (key, value) = self.block_entry()?;
            entries.push((key, value));
            self.skip_space();
            if let Some(foot) = self.comments.take_ending(start.column(), &self.cursor) {
                self.nodes[key].comments.get_or_insert_default().foot = foot;
            }
        }
        Ok(NodeKind::Map(entries))
    }

    fn block_entry(&mut self) -> Result<(NodeId, NodeId), Bad> {
        if self.skip_sign("?") {
            let key = self.block_node(After::Indicator)?;
            self.skip_space();
            let value = if self.skip_sign(":") {
                self.block_node(After::Indicator)?
            } else {
                self.start().id
            };
            return Ok((key, value));
        }

        let key = self.inline_node()?;
        if !self.skip_colon_of(key) {
            return self
                .cursor
                .fail_since(self.nodes[key].line, "a key needs a : on its line");
        }
        Ok((key, self.block_node(After::Key)?))
    }

    /// Skips a sign that stands alone in the column of the innermost collection.
    fn skip_sign(&mut self, sign: &str) -> bool {
        self.cursor.column() + 1 == self.margin && self.cursor.skip_sign(sign)
    }

    pub(super) fn lacks_in_block<T>(&self, start: usize, what: &str) -> Result<T, Bad> {
        if self.cursor.is_at(":") && !self.cursor.is_first_on_line() {
            return self
                .cursor
                .fail("a key can't begin here; check the indentation, or quote the value");
        }
        self.cursor.lacks(start, what)
    }
}
