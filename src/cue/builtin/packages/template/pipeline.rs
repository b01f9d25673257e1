//! Parses the inside of one action, such as `$name := .user | printf "%q"`.

use super::lexer::{Tok, Token};
use super::value::Value;
use super::{constant, functions};
use crate::builtin::quote_go;

/// The most characters of a word that a message quotes.
const MAX_QUOTED: usize = 1000;

pub(super) struct Pipe {
    pub(super) at: usize,
    /// The variables that get the result.
    pub(super) variables: Vec<String>,
    /// True for `=`, which declares nothing.
    pub(super) assign: bool,
    pub(super) commands: Vec<Vec<Arg>>,
}

impl Drop for Pipe {
    fn drop(&mut self) {
        crate::print::deeper(|| self.commands.clear());
    }
}

/// A word of a command, with its position and its text for messages.
pub(super) struct Arg {
    pub(super) kind: ArgKind,
    pub(super) at: usize,
    pub(super) text: String,
}

/// A list of strings is a path of fields.
pub(super) enum ArgKind {
    Dot,
    Nil,
    Constant(Value),
    Function(String),
    Field(Vec<String>),
    Variable(String, Vec<String>),
    Pipe(Pipe, Vec<String>),
}

/// The tokens of an action that are not read yet. They have no spaces, and end with `}}`.
pub(super) struct Action<'a> {
    pub(super) source: &'a str,
    pub(super) tokens: &'a [Token],
}

impl<'a> Action<'a> {
    fn next(&mut self) -> &'a Token {
        let first = &self.tokens[0];
        if !self.is_done() {
            self.tokens = &self.tokens[1..];
        }
        first
    }

    pub(super) fn is_done(&self) -> bool {
        self.tokens.len() == 1
    }

    pub(super) fn take(&mut self, kind: &Tok) -> Option<&'a str> {
        (self.tokens[0].tok == *kind).then(|| &*self.next().text)
    }

    pub(super) fn end(&self, place: &str) -> Result<(), String> {
        self.is_done()
            .then_some(())
            .ok_or_else(|| unexpected(&self.tokens[0], place))
    }

    /// Reads the name of a template.
    pub(super) fn name(&mut self, keyword: &str) -> Result<String, String> {
        let token = self.next();
        match token.tok {
            Tok::String | Tok::RawString => constant::string(&token.text),
            _ => Err(unexpected(token, &format!("{keyword} clause"))),
        }
    }

    /// Reads a pipeline, and adds its variables to the scope. Messages name it by its `place`.
    pub(super) fn pipe(&mut self, place: &str, scope: &mut Vec<String>) -> Result<Pipe, String> {
        let mut pipe = self.targets(place, scope)?;

        while !matches!(self.tokens[0].tok, Tok::Right | Tok::Close) {
            let mut words = vec![self.word(scope)?];
            while !ends_command(&self.tokens[0]) {
                words.push(self.word(scope)?);
            }
            self.take(&Tok::Pipe);

            let stage = pipe.commands.len() + 1;
            if stage > 1
                && matches!(
                    words[0].kind,
                    ArgKind::Dot | ArgKind::Nil | ArgKind::Constant(_)
                )
            {
                return Err(format!("step {stage} of the pipeline is no function"));
            }
            pipe.commands.push(words);
        }

        if pipe.commands.is_empty() {
            return Err(format!("this {place} is empty"));
        }
        Ok(pipe)
    }

    /// Begins a pipeline with the variables before its `:=` or `=`.
    fn targets(&mut self, place: &str, scope: &mut Vec<String>) -> Result<Pipe, String> {
        let length = match Vec::from_iter(self.tokens.iter().take(4).map(|it| &it.tok))[..] {
            [Tok::Variable, Tok::Declare | Tok::Assign, ..] => 2,
            [
                Tok::Variable,
                Tok::Comma,
                Tok::Variable,
                Tok::Declare | Tok::Assign,
            ] if place == "range" => 4,
            [Tok::Variable, Tok::Comma, ..] => {
                return Err(format!("this {place} can't set that many variables"));
            }
            _ => 0,
        };

        let (head, rest) = self.tokens.split_at(length);
        let pipe = Pipe {
            at: self.tokens[0].at,
            variables: head.iter().step_by(2).map(|it| it.text.clone()).collect(),
            assign: head.last().is_some_and(|it| it.tok == Tok::Assign),
            commands: Vec::new(),
        };
        self.tokens = rest;

        for name in &pipe.variables {
            if pipe.assign {
                require_declared(name, scope)?;
            } else {
                scope.push(name.clone());
            }
        }
        Ok(pipe)
    }

    /// Reads a term, and the fields that follow it without a space.
    fn word(&mut self, scope: &mut Vec<String>) -> Result<Arg, String> {
        let all = self.tokens;
        let term = self.term(scope)?;
        let last = &all[all.len() - self.tokens.len() - 1];
        let first_field = last.at + last.text.len();

        let mut end = first_field;
        let mut path = Vec::new();
        while self.tokens[0].at == end && !ends_command(&self.tokens[0]) {
            let field = self
                .take(&Tok::Field)
                .ok_or_else(|| unexpected(&self.tokens[0], "operand"))?;
            path.push(field[1..].to_owned());
            end += field.len();
        }

        let at = if path.is_empty() {
            all[0].at
        } else {
            first_field
        };
        let text = String::from_iter(self.source[all[0].at..end].chars().take(MAX_QUOTED));
        let kind = match term {
            term if path.is_empty() => term,
            ArgKind::Field(first) => ArgKind::Field([first, path].concat()),
            ArgKind::Variable(name, _) => ArgKind::Variable(name, path),
            ArgKind::Pipe(pipe, _) => ArgKind::Pipe(pipe, path),
            _ => return Err(format!("{} has no fields", quote_go(&text))),
        };
        Ok(Arg { kind, at, text })
    }

    fn term(&mut self, scope: &mut Vec<String>) -> Result<ArgKind, String> {
        let token = self.next();
        let text = &token.text;
        let bad_number = || format!("{} is no number", quote_go(text));

        Ok(match token.tok {
            Tok::Dot => ArgKind::Dot,
            Tok::Nil => ArgKind::Nil,
            Tok::Bool => ArgKind::Constant(Value::Bool(text == "true")),
            Tok::Number => ArgKind::Constant(constant::number(text).ok_or_else(bad_number)?),
            Tok::Char => ArgKind::Constant(constant::character(text).ok_or_else(bad_number)?),
            Tok::String | Tok::RawString => {
                ArgKind::Constant(Value::Str(constant::string(text)?.into()))
            }
            Tok::Field => ArgKind::Field(vec![text[1..].to_owned()]),
            Tok::Ident if functions::is_function(text) => ArgKind::Function(text.clone()),
            Tok::Ident => return Err(format!("function {} not defined", quote_go(text))),
            Tok::Variable => {
                require_declared(text, scope)?;
                ArgKind::Variable(text.clone(), Vec::new())
            }
            Tok::Open => {
                let pipe = crate::print::deeper(|| self.pipe("parenthesized pipeline", scope))?;
                self.take(&Tok::Close);
                ArgKind::Pipe(pipe, Vec::new())
            }
            _ => return Err(unexpected(token, "command")),
        })
    }
}

fn ends_command(token: &Token) -> bool {
    matches!(token.tok, Tok::Pipe | Tok::Right | Tok::Close)
}

fn require_declared(name: &String, scope: &[String]) -> Result<(), String> {
    if name == "$" || scope.contains(name) {
        return Ok(());
    }
    Err(format!("undefined variable {}", quote_go(name)))
}

fn unexpected(token: &Token, place: &str) -> String {
    match token.tok {
        Tok::Keyword => format!("unexpected <{}> in {place}", token.text),
        _ => format!("unexpected {} in {place}", quote_go(&token.text)),
    }
}
