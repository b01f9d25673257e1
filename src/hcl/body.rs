//! Parses attributes and blocks.

use crate::scanner::{Parsed, Parser};
use crate::{Attribute, Block, Body, Item};
use std::collections::HashSet;

impl Parser<'_> {
    pub(crate) fn file(&mut self) -> Parsed<Body> {
        let body = self.body()?;
        match self.peek() {
            None => Ok(body),
            Some(_) => self.fail("this \"}\" closes no block"),
        }
    }

    /// Parses items up to a `}` or the end of the text.
    fn body(&mut self) -> Parsed<Body> {
        let (mut items, mut names) = (Vec::new(), HashSet::new());
        loop {
            let mut comments = self.comments_above()?;
            if matches!(self.peek(), None | Some('}')) {
                let last_comments = comments.above;
                return Ok(Body {
                    items,
                    last_comments,
                });
            }
            let (start, line) = (self.offset(), self.line);
            let name = self.name("the name of an argument or a block")?;
            items.push(if self.eat("=")? {
                if !names.insert(name.clone()) {
                    return self.fail_at(start, "this argument is already set");
                }
                let value = self.expression()?;
                self.finish_comments(&mut comments)?;
                Item::Attribute(Attribute {
                    name,
                    value,
                    range: self.range_from(start),
                    comments,
                })
            } else {
                let labels = self.labels()?;
                let header = self.range_from(start);
                let body = self.nested(false, Self::body)?;
                if !self.take_if("}") {
                    return self.fail_at(start, "this block is not closed by \"}\"");
                }
                self.finish_comments(&mut comments)?;
                Item::Block(Block {
                    name,
                    labels,
                    body,
                    line,
                    range: self.range_from(start),
                    header,
                    comments,
                })
            });
            if !matches!(self.peek(), None | Some('\n' | '}')) {
                return self.fail("expected the end of the line");
            }
        }
    }

    /// Parses the labels of a block, and its `{`.
    fn labels(&mut self) -> Parsed<Vec<String>> {
        let mut labels = Vec::new();
        while !self.eat("{")? {
            let start = self.offset();
            let value = self.rest().strip_prefix('=').map(str::trim_start);
            if value.is_some_and(|it| it.starts_with('{')) && !labels.is_empty() {
                return self.fail("a block has no \"=\" before its \"{\"");
            }
            labels.push(if self.peek() == Some('"') {
                match self.quoted()?.as_str() {
                    Some(text) => text.to_owned(),
                    None => return self.fail_at(start, "a label can't have an interpolation"),
                }
            } else {
                self.name("\"=\" for an argument, or a label or \"{\" for a block")?
            });
        }
        Ok(labels)
    }
}
