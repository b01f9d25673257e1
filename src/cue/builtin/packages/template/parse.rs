//! Parses a template. One loop goes through its actions, with a stack of the open blocks.

use super::constant;
use super::cursor::{Cursor, line_of};
use super::pipeline::Pipe;
use super::value::Value;
use rustc_hash::FxHashMap;
use std::mem::take;

const KEYWORDS: &[&str] = &[
    "block", "break", "continue", "define", "else", "end", "if", "range", "template", "with",
];

/// The templates by their names. The text itself has the empty name.
pub(super) type Templates = FxHashMap<String, Vec<Node>>;

/// A part of a template. A block has two bodies, before and after `else`.
pub(super) enum Node {
    Text(String),
    Action(Pipe),
    If(Pipe, Vec<Node>, Vec<Node>),
    With(Pipe, Vec<Node>, Vec<Node>),
    Range(Pipe, Vec<Node>, Vec<Node>),
    Template {
        name: String,
        data: Option<Pipe>,
        at: usize,
    },
    Break,
    Continue,
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Self::If(_, then, other) | Self::With(_, then, other) | Self::Range(_, then, other) =
            self
        {
            crate::print::deeper(|| drop([take(then), take(other)]));
        }
    }
}

/// A block that waits for its `end`.
enum Open<'a> {
    Definition {
        name: String,
        outer_scope: Vec<String>,
    },
    Branch {
        keyword: &'a str,
        pipe: Pipe,
        /// The nodes before `else`, once that is read.
        then: Option<Vec<Node>>,
        outer_variables: usize,
        /// True after `else if` or `else with`, which share the `end` of the block around.
        is_chained: bool,
    },
}

#[derive(Default)]
struct Parser<'a> {
    templates: Templates,
    /// The open blocks, each with the nodes before it.
    open: Vec<(Vec<Node>, Open<'a>)>,
    nodes: Vec<Node>,
    scope: Vec<String>,
}

pub(super) fn parse(source: &str) -> Result<Templates, String> {
    let mut cursor = Cursor { source, at: 0 };
    Parser::default()
        .read(&mut cursor)
        .map_err(|problem| format!("template: :{}: {problem}", line_of(source, cursor.at)))
}

fn template_name(cursor: &mut Cursor<'_>) -> Result<String, String> {
    match &constant::read(cursor)? {
        Some(Value::Str(name)) => Ok(name.to_string()),
        _ => Err("want the name of a template, in quotes".to_owned()),
    }
}

impl<'a> Parser<'a> {
    fn read(mut self, cursor: &mut Cursor<'a>) -> Result<Templates, String> {
        loop {
            let text = cursor.text();
            if !text.is_empty() {
                self.nodes.push(Node::Text(text.to_owned()));
            }

            if !cursor.open_action() {
                break;
            }
            if !cursor.comment()? {
                self.action(cursor)?;
            }
            cursor.close_action()?;
        }

        if !self.open.is_empty() {
            return Err("unexpected EOF".to_owned());
        }
        self.define(String::new());
        Ok(self.templates)
    }

    fn action(&mut self, cursor: &mut Cursor<'a>) -> Result<(), String> {
        let Some(keyword) = cursor.keyword(KEYWORDS) else {
            self.nodes.push(Node::Action(Pipe::read(
                cursor,
                "command",
                &mut self.scope,
            )?));
            return Ok(());
        };

        match keyword {
            "if" | "with" | "range" => self.branch(keyword, cursor, false)?,
            "else" => self.otherwise(cursor)?,
            "end" => while self.close()? {},
            "template" | "block" => self.call(keyword, cursor)?,
            "define" if self.open.is_empty() => self.open_definition(template_name(cursor)?),
            "define" => return Err("unexpected <define> in command".to_owned()),
            _ if !self.is_in_loop() => {
                return Err(format!("{{{{{keyword}}}}} outside {{{{range}}}}"));
            }
            "break" => self.nodes.push(Node::Break),
            _ => self.nodes.push(Node::Continue),
        }
        Ok(())
    }

    fn is_in_loop(&self) -> bool {
        let blocks = self.open.iter().rev().map(|(_, it)| it);
        blocks
            .take_while(|it| matches!(it, Open::Branch { .. }))
            .any(|it| {
                matches!(
                    it,
                    Open::Branch {
                        keyword: "range",
                        then: None,
                        ..
                    }
                )
            })
    }

    fn branch(
        &mut self,
        keyword: &'a str,
        cursor: &mut Cursor<'a>,
        is_chained: bool,
    ) -> Result<(), String> {
        let outer_variables = self.scope.len();
        let pipe = Pipe::read(cursor, keyword, &mut self.scope)?;

        let block = Open::Branch {
            keyword,
            pipe,
            then: None,
            outer_variables,
            is_chained,
        };
        self.open.push((take(&mut self.nodes), block));
        Ok(())
    }

    fn otherwise(&mut self, cursor: &mut Cursor<'a>) -> Result<(), String> {
        let Some((_, Open::Branch { keyword, then, .. })) = self.open.last_mut() else {
            return Err("unexpected {{else}}".to_owned());
        };
        if then.replace(take(&mut self.nodes)).is_some() {
            return Err("a block can have only one {{else}}".to_owned());
        }

        match cursor.keyword(KEYWORDS) {
            Some(next) if next == *keyword && next != "range" => self.branch(next, cursor, true),
            Some(next) => Err(format!("unexpected <{next}> in else")),
            None => Ok(()),
        }
    }

    /// Reads the call of a template. A `block` also begins its definition.
    fn call(&mut self, keyword: &str, cursor: &mut Cursor<'a>) -> Result<(), String> {
        let at = cursor.at;
        let name = template_name(cursor)?;
        cursor.skip_spaces();
        let has_data = keyword == "block" || !cursor.is_at_action_end();
        let data = has_data
            .then(|| Pipe::read(cursor, &format!("{keyword} clause"), &mut self.scope))
            .transpose()?;

        self.nodes.push(Node::Template {
            name: name.clone(),
            data,
            at,
        });
        if keyword == "block" {
            self.open_definition(name);
        }
        Ok(())
    }

    fn open_definition(&mut self, name: String) {
        let block = Open::Definition {
            name,
            outer_scope: take(&mut self.scope),
        };
        self.open.push((take(&mut self.nodes), block));
    }

    /// A definition of only white space does not replace an earlier definition.
    fn define(&mut self, name: String) {
        let nodes = take(&mut self.nodes);
        let is_blank = nodes
            .iter()
            .all(|it| matches!(it, Node::Text(text) if text.trim().is_empty()));
        if !is_blank || !self.templates.contains_key(&name) {
            self.templates.insert(name, nodes);
        }
    }

    /// Ends the innermost block. Returns true if the block around ends too.
    fn close(&mut self) -> Result<bool, String> {
        let (before, block) = self.open.pop().ok_or("unexpected {{end}}")?;
        match block {
            Open::Definition { name, outer_scope } => {
                self.define(name);
                self.nodes = before;
                self.scope = outer_scope;
                Ok(false)
            }
            Open::Branch {
                keyword,
                pipe,
                then,
                outer_variables,
                is_chained,
            } => {
                let then = then.unwrap_or_else(|| take(&mut self.nodes));
                let other = std::mem::replace(&mut self.nodes, before);
                self.nodes.push(match keyword {
                    "if" => Node::If(pipe, then, other),
                    "with" => Node::With(pipe, then, other),
                    _ => Node::Range(pipe, then, other),
                });
                self.scope.truncate(outer_variables);
                Ok(is_chained)
            }
        }
    }
}
