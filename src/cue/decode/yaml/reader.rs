//! Parses tokens into documents.

mod comments;

use super::node::{Bad, Node, NodeId, NodeKind, bad};
use super::scan::{Mark, Scanner, Tok};
use rustc_hash::FxHashMap;
use std::mem::take;

/// The prefix of the standard tags, and how they are written in short.
const STANDARD: &str = "tag:yaml.org,2002:";

/// Reads documents one by one. The nodes of all of them stay: anchors hold on across documents.
pub(super) struct DocumentReader<'a> {
    scanner: Scanner<'a>,
    pub(super) nodes: Vec<Node>,
    anchors: FxHashMap<String, NodeId>,
    tags: Vec<(String, String)>,
    /// True if the next document needs no `---`.
    first: bool,
    /// A character that no document may hold.
    control: bool,
    /// The foot of the flow collection that just ended.
    flow_foot: String,
    /// The comments of a document apart from its value.
    pub(super) head: String,
}

/// Returns a fault that the parser finds.
fn fault(context: Mark, problem: Mark, text: &str) -> Bad {
    Bad {
        line: if context.line > 0 {
            context.line
        } else {
            problem.line
        },
        text: text.to_owned(),
    }
}

fn is_allowed(c: char) -> bool {
    matches!(c, '\t' | '\n' | '\r' | ' '..='~' | '\u{85}' | '\u{a0}'..='\u{fffd}' | '\u{10000}'..)
}

impl<'a> DocumentReader<'a> {
    pub(super) fn new(text: &'a str) -> DocumentReader<'a> {
        DocumentReader {
            scanner: Scanner::new(text),
            nodes: Vec::new(),
            anchors: FxHashMap::default(),
            tags: Vec::new(),
            first: true,
            control: !text.chars().all(is_allowed),
            flow_foot: String::new(),
            head: String::new(),
        }
    }

    fn tok(&mut self) -> Result<&Tok, Bad> {
        Ok(&self.scanner.peek()?.tok)
    }

    fn start(&mut self) -> Result<Mark, Bad> {
        Ok(self.scanner.peek()?.start)
    }

    /// Skips a token, and returns its end.
    fn skip(&mut self) -> Result<Mark, Bad> {
        Ok(self.scanner.next()?.end)
    }

    /// Returns the root of the next document.
    pub(super) fn document(&mut self) -> Result<Option<NodeId>, Bad> {
        if self.control {
            return bad(0, "control characters are not allowed");
        }
        self.head.clear();
        let implicit = std::mem::replace(&mut self.first, false);
        if !implicit {
            while *self.tok()? == Tok::DocumentEnd {
                self.skip()?;
            }
        }
        if *self.tok()? == Tok::StreamEnd {
            return Ok(None);
        }
        let marked = matches!(
            self.tok()?,
            Tok::Version(..) | Tok::TagDirective { .. } | Tok::DocumentStart
        );
        self.directives()?;
        let root = if implicit && !marked {
            self.split_head();
            self.node(true, false)?
        } else {
            if *self.tok()? != Tok::DocumentStart {
                let text = "did not find expected <document start>";
                return Err(fault(Mark::default(), self.start()?, text));
            }
            self.skip()?;
            match self.tok()? {
                Tok::Version(..)
                | Tok::TagDirective { .. }
                | Tok::DocumentStart
                | Tok::DocumentEnd
                | Tok::StreamEnd => {
                    let at = self.start()?;
                    self.empty(at)
                }
                _ => self.node(true, false)?,
            }
        };
        if *self.tok()? == Tok::DocumentEnd {
            self.skip()?;
        }
        self.scanner.pending = Default::default();
        Ok(Some(root))
    }

    fn directives(&mut self) -> Result<(), Bad> {
        self.tags.clear();
        let mut version = false;
        loop {
            let at = self.start()?;
            match self.tok()?.clone() {
                Tok::Version(major, minor) => {
                    if version {
                        let text = "found duplicate %YAML directive";
                        return Err(fault(Mark::default(), at, text));
                    }
                    if (major, minor) != (1, 1) {
                        let text = "found incompatible YAML document";
                        return Err(fault(Mark::default(), at, text));
                    }
                    version = true;
                }
                Tok::TagDirective { handle, prefix } => {
                    if self.tags.iter().any(|(h, _)| *h == handle) {
                        let text = "found duplicate %TAG directive";
                        return Err(fault(Mark::default(), at, text));
                    }
                    self.tags.push((handle, prefix));
                }
                _ => break,
            }
            self.skip()?;
        }
        for (handle, prefix) in [("!", "!"), ("!!", STANDARD)] {
            if !self.tags.iter().any(|(h, _)| h == handle) {
                self.tags.push((handle.to_owned(), prefix.to_owned()));
            }
        }
        Ok(())
    }

    fn add(&mut self, kind: NodeKind, at: Mark) -> NodeId {
        self.nodes.push(Node {
            kind,
            line: at.line + 1,
            at: at.line_start + at.column,
            comments: None,
        });
        self.nodes.len() - 1
    }

    /// Returns a scalar that is not there.
    fn empty(&mut self, at: Mark) -> NodeId {
        let scalar = NodeKind::Scalar {
            text: String::new(),
            plain: true,
            tag: String::new(),
        };
        self.add(scalar, at)
    }

    fn node(&mut self, block: bool, indentless: bool) -> Result<NodeId, Bad> {
        stacker::maybe_grow(64 << 10, 2 << 20, || self.node_inner(block, indentless))
    }

    fn node_inner(&mut self, block: bool, indentless: bool) -> Result<NodeId, Bad> {
        let start = self.start()?;
        if let Tok::Alias(name) = self.tok()? {
            let name = name.clone();
            return match self.anchors.get(&name) {
                Some(target) => {
                    let target = *target;
                    let id = self.add(NodeKind::Alias { name, target }, start);
                    self.comment(id);
                    self.skip()?;
                    Ok(id)
                }
                None => bad(0, format!("unknown anchor '{name}' referenced")),
            };
        }
        let (mut anchor, mut tag) = (None, None);
        loop {
            let at = self.start()?;
            match self.tok()?.clone() {
                Tok::Anchor(name) if anchor.is_none() => anchor = Some(name),
                Tok::Tag { handle, suffix } if tag.is_none() => {
                    tag = Some(self.tag(&handle, &suffix, start, at)?);
                }
                _ => break,
            }
            self.skip()?;
        }
        let has_tag = tag.is_some();
        let tag = tag.unwrap_or_default();
        let id = self.nodes.len();
        let none = NodeKind::List(Vec::new());
        let kind = match self.tok()?.clone() {
            Tok::Scalar { text, plain } => {
                self.add(NodeKind::Scalar { text, plain, tag }, start);
                self.comment(id);
                self.skip()?;
                None
            }
            Tok::BlockEntry if indentless => Some(Tok::BlockEntry),
            t @ (Tok::FlowSequence | Tok::FlowMapping) => Some(t),
            t @ (Tok::BlockSequence | Tok::BlockMapping) if block => Some(t),
            _ if anchor.is_some() || has_tag => {
                let (text, plain) = (String::new(), true);
                self.add(NodeKind::Scalar { text, plain, tag }, start);
                None
            }
            _ => {
                let text = "did not find expected node content";
                return Err(fault(start, self.start()?, text));
            }
        };
        if kind.is_some() {
            self.add(none, start);
        }
        if let Some(name) = anchor {
            self.anchors.insert(name, id);
        }
        if let Some(tok) = kind {
            self.collection(id, tok)?;
        }
        Ok(id)
    }

    /// Returns the members of a collection that begins with a token.
    fn collection(&mut self, id: NodeId, tok: Tok) -> Result<(), Bad> {
        let flow = matches!(tok, Tok::FlowSequence | Tok::FlowMapping);
        if flow {
            self.comment(id);
        } else if tok != Tok::BlockEntry {
            let head = take(&mut self.scanner.pending.stem);
            if !head.is_empty() {
                self.nodes[id].comments.get_or_insert_default().head = head;
            }
        }
        self.nodes[id].kind = match tok {
            Tok::BlockEntry => NodeKind::List(self.indentless()?),
            Tok::BlockSequence => NodeKind::List(self.block_sequence()?),
            Tok::BlockMapping => NodeKind::Map(self.block_mapping()?),
            Tok::FlowSequence => NodeKind::List(self.flow_sequence()?),
            _ => NodeKind::Map(self.flow_mapping()?),
        };
        if flow {
            let foot = take(&mut self.flow_foot);
            self.set_foot(id, foot);
        }
        Ok(())
    }

    fn tag(&self, handle: &str, suffix: &str, start: Mark, at: Mark) -> Result<String, Bad> {
        let full = if handle.is_empty() {
            suffix.to_owned()
        } else {
            match self.tags.iter().find(|(h, _)| h == handle) {
                Some((_, prefix)) => format!("{prefix}{suffix}"),
                None => return Err(fault(start, at, "found undefined tag handle")),
            }
        };
        Ok(match full.strip_prefix(STANDARD) {
            Some(short) => format!("!!{short}"),
            None => full,
        })
    }

    fn block_sequence(&mut self) -> Result<Vec<NodeId>, Bad> {
        let began = self.start()?;
        self.skip()?;
        let mut items = Vec::new();
        loop {
            match self.tok()? {
                Tok::BlockEntry => {
                    let head = self.scanner.pending.head.len();
                    let end = self.skip()?;
                    self.split_stem(head)?;
                    items.push(match self.tok()? {
                        Tok::BlockEntry | Tok::BlockEnd => self.empty(end),
                        _ => self.node(true, false)?,
                    });
                }
                Tok::BlockEnd => {
                    self.skip()?;
                    return Ok(items);
                }
                _ => {
                    let text = "did not find expected '-' indicator";
                    return Err(fault(began, self.start()?, text));
                }
            }
        }
    }

    fn indentless(&mut self) -> Result<Vec<NodeId>, Bad> {
        let mut items = Vec::new();
        while *self.tok()? == Tok::BlockEntry {
            let head = self.scanner.pending.head.len();
            let end = self.skip()?;
            self.split_stem(head)?;
            items.push(match self.tok()? {
                Tok::BlockEntry | Tok::Key | Tok::Value | Tok::BlockEnd => self.empty(end),
                _ => self.node(true, false)?,
            });
        }
        Ok(items)
    }

    fn block_mapping(&mut self) -> Result<Vec<(NodeId, NodeId)>, Bad> {
        let began = self.start()?;
        self.skip()?;
        let mut fields: Vec<(NodeId, NodeId)> = Vec::new();
        loop {
            let key = match self.tok()? {
                Tok::Key => {
                    let end = self.skip()?;
                    self.block_part(end)?
                }
                Tok::BlockEnd => {
                    let foot = self.foot_at_end();
                    if let Some((key, _)) = fields.last() {
                        self.set_foot(*key, foot);
                    }
                    self.skip()?;
                    return Ok(fields);
                }
                _ => {
                    let text = "did not find expected key";
                    return Err(fault(began, self.start()?, text));
                }
            };
            // The foot of a key is what stands after the field before it.
            if let Some((before, _)) = fields.last() {
                let (before, foot) = (*before, self.take_foot(key));
                self.set_foot(before, foot);
            }
            let value = if *self.tok()? == Tok::Value {
                let end = self.skip()?;
                self.block_part(end)?
            } else {
                let at = self.start()?;
                self.empty(at)
            };
            self.foot_to_key(key, value);
            fields.push((key, value));
        }
    }

    /// Returns a key or value of a block mapping.
    fn block_part(&mut self, end: Mark) -> Result<NodeId, Bad> {
        match self.tok()? {
            Tok::Key | Tok::Value | Tok::BlockEnd => Ok(self.empty(end)),
            _ => self.node(true, true),
        }
    }

    fn flow_sequence(&mut self) -> Result<Vec<NodeId>, Bad> {
        let began = self.start()?;
        self.skip()?;
        let mut items = Vec::new();
        while *self.tok()? != Tok::FlowSequenceEnd {
            if !items.is_empty() {
                if *self.tok()? != Tok::FlowEntry {
                    let text = "did not find expected ',' or ']'";
                    return Err(fault(began, self.start()?, text));
                }
                self.skip()?;
            }
            match self.tok()? {
                Tok::Key => {
                    let at = self.start()?;
                    let end = self.skip()?;
                    let pair = self.flow_pair(end)?;
                    items.push(self.add(NodeKind::Map(vec![pair]), at));
                }
                Tok::FlowSequenceEnd => break,
                _ => items.push(self.node(false, false)?),
            }
        }
        self.flow_foot = self.foot_at_end();
        self.skip()?;
        Ok(items)
    }

    /// Returns a mapping of one pair inside a sequence.
    fn flow_pair(&mut self, end: Mark) -> Result<(NodeId, NodeId), Bad> {
        let key = match self.tok()? {
            Tok::Value | Tok::FlowEntry | Tok::FlowSequenceEnd => self.empty(end),
            _ => self.node(false, false)?,
        };
        if *self.tok()? == Tok::Value {
            self.skip()?;
            if !matches!(self.tok()?, Tok::FlowEntry | Tok::FlowSequenceEnd) {
                return Ok((key, self.node(false, false)?));
            }
        }
        let at = self.start()?;
        Ok((key, self.empty(at)))
    }

    fn flow_mapping(&mut self) -> Result<Vec<(NodeId, NodeId)>, Bad> {
        let began = self.start()?;
        self.skip()?;
        let mut fields: Vec<(NodeId, NodeId)> = Vec::new();
        while *self.tok()? != Tok::FlowMappingEnd {
            if !fields.is_empty() {
                if *self.tok()? != Tok::FlowEntry {
                    let text = "did not find expected ',' or '}'";
                    return Err(fault(began, self.start()?, text));
                }
                self.skip()?;
            }
            match self.tok()? {
                Tok::Key => {
                    self.skip()?;
                    let key = match self.tok()? {
                        Tok::Value | Tok::FlowEntry | Tok::FlowMappingEnd => {
                            let at = self.start()?;
                            self.empty(at)
                        }
                        _ => self.node(false, false)?,
                    };
                    let value = self.flow_value()?;
                    self.foot_to_key(key, value);
                    fields.push((key, value));
                }
                Tok::FlowMappingEnd => break,
                _ => {
                    let key = self.node(false, false)?;
                    let at = self.start()?;
                    fields.push((key, self.empty(at)));
                }
            }
        }
        self.flow_foot = self.foot_at_end();
        self.skip()?;
        Ok(fields)
    }

    fn flow_value(&mut self) -> Result<NodeId, Bad> {
        if *self.tok()? == Tok::Value {
            self.skip()?;
            if !matches!(self.tok()?, Tok::FlowEntry | Tok::FlowMappingEnd) {
                return self.node(false, false);
            }
        }
        let at = self.start()?;
        Ok(self.empty(at))
    }
}
