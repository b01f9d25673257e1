//! Reads the collections in brackets.

use super::DocumentReader;
use crate::decode::yaml::node::{Bad, NodeId, NodeKind};

/// A node, and its value if it is a key.
type Entry = (NodeId, Option<NodeId>);

impl DocumentReader<'_> {
    pub(super) fn flow_list(&mut self) -> Result<NodeKind, Bad> {
        let mut items = Vec::new();
        for (node, value) in self.flow_entries(']')? {
            let Some(value) = value else {
                items.push(node);
                continue;
            };

            let pair = self.start().id;
            self.nodes[pair].kind = NodeKind::Map(vec![(node, value)]);
            self.nodes[pair].line = self.nodes[node].line;
            self.nodes[pair].at = self.nodes[node].at;
            items.push(pair);
        }
        Ok(NodeKind::List(items))
    }

    pub(super) fn flow_map(&mut self) -> Result<NodeKind, Bad> {
        let entries = self.flow_entries('}')?.into_iter();
        Ok(NodeKind::Map(
            entries
                .map(|(key, value)| (key, value.unwrap_or_else(|| self.start().id)))
                .collect(),
        ))
    }

    fn flow_entries(&mut self, close: char) -> Result<Vec<Entry>, Bad> {
        let start = self.cursor.line;
        let mut entries = Vec::new();
        self.cursor.take(1);
        self.skip_space();

        while !self.cursor.skip(close) {
            entries.push(self.flow_entry()?);
            self.skip_space();
            if !self.cursor.skip(',') && self.cursor.peek() != Some(close) {
                return self.cursor.lacks(start, &format!("',' or '{close}'"));
            }
            self.skip_space();
        }
        Ok(entries)
    }

    fn flow_entry(&mut self) -> Result<Entry, Bad> {
        if self.cursor.skip('?') {
            let key = self.node_or_nothing()?;
            self.skip_space();
            let value = if self.cursor.skip(':') {
                self.node_or_nothing()?
            } else {
                self.start().id
            };
            return Ok((key, Some(value)));
        }

        let node = self.inline_node()?;
        let value = self.skip_colon_of(node).then(|| self.node_or_nothing());
        Ok((node, value.transpose()?))
    }

    fn node_or_nothing(&mut self) -> Result<NodeId, Bad> {
        self.skip_space();
        match self.cursor.peek() {
            Some(',' | ':' | ']' | '}') => Ok(self.start().id),
            _ => self.inline_node(),
        }
    }
}
