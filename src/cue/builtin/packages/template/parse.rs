//! Parses a template. One loop goes through its actions, with a stack of the open blocks.

use super::lexer::{self, Tok};
use super::pipeline::{Action, Pipe};
use rustc_hash::FxHashMap;
use std::mem::take;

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
    let located =
        |at, problem: &str| format!("template: :{}: {problem}", lexer::line_of(source, at));
    let (mut tokens, problem) = lexer::tokens(source);
    tokens.retain(|it| !matches!(it.tok, Tok::Space | Tok::Left));

    let mut parser = Parser::default();
    for tokens in tokens.split_inclusive(|it| matches!(it.tok, Tok::Text | Tok::Right)) {
        match tokens {
            [text] if text.tok == Tok::Text => parser.nodes.push(Node::Text(text.text.clone())),
            [.., last] if last.tok == Tok::Right => {
                let mut action = Action { source, tokens };
                parser
                    .action(&mut action)
                    .map_err(|it| located(action.tokens[0].at, &it))?;
            }
            _ => {}
        }
    }

    if let Some((at, problem)) = problem {
        return Err(located(at, &problem));
    }
    if !parser.open.is_empty() {
        return Err(located(source.len(), "unexpected EOF"));
    }
    parser.define(String::new());
    Ok(parser.templates)
}

impl<'a> Parser<'a> {
    fn action(&mut self, action: &mut Action<'a>) -> Result<(), String> {
        let Some(keyword) = action.take(&Tok::Keyword) else {
            self.nodes
                .push(Node::Action(action.pipe("command", &mut self.scope)?));
            return Ok(());
        };

        match keyword {
            "if" | "with" | "range" => self.branch(keyword, action, false)?,
            "else" => self.otherwise(action)?,
            "end" => while self.close()? {},
            "template" | "block" => self.call(keyword, action)?,
            "define" if self.open.is_empty() => self.open_definition(action.name(keyword)?),
            "define" => return Err("unexpected <define> in command".to_owned()),
            _ if !self.is_in_loop() => {
                return Err(format!("{{{{{keyword}}}}} outside {{{{range}}}}"));
            }
            "break" => self.nodes.push(Node::Break),
            _ => self.nodes.push(Node::Continue),
        }
        action.end(keyword)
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
        action: &mut Action<'a>,
        is_chained: bool,
    ) -> Result<(), String> {
        let outer_variables = self.scope.len();
        let pipe = action.pipe(keyword, &mut self.scope)?;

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

    fn otherwise(&mut self, action: &mut Action<'a>) -> Result<(), String> {
        let Some((_, Open::Branch { keyword, then, .. })) = self.open.last_mut() else {
            return Err("unexpected {{else}}".to_owned());
        };
        if then.replace(take(&mut self.nodes)).is_some() {
            return Err("a block can have only one {{else}}".to_owned());
        }

        match action.take(&Tok::Keyword) {
            Some(next) if next == *keyword && next != "range" => self.branch(next, action, true),
            Some(next) => Err(format!("unexpected <{next}> in else")),
            None => Ok(()),
        }
    }

    /// Reads the call of a template. A `block` also begins its definition.
    fn call(&mut self, keyword: &str, action: &mut Action<'a>) -> Result<(), String> {
        let at = action.tokens[0].at;
        let name = action.name(keyword)?;
        let has_data = keyword == "block" || !action.is_done();
        let data = has_data
            .then(|| action.pipe(&format!("{keyword} clause"), &mut self.scope))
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
