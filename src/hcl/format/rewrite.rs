//! Replaces the forms of Terraform 0.11: bare labels, a value that is only `"${…}"`, and quoted
//! types.

use super::tokens::{Kind, Token};
use crate::{Attribute, Block, Body, Item};

/// Returns the tokens of a file in today's forms.
pub(super) fn modernise<'a>(tokens: &[Token<'a>], body: &Body) -> Vec<Token<'a>> {
    let mut rewriter = Rewriter {
        rest: tokens,
        out: Vec::with_capacity(tokens.len()),
    };
    rewriter.body(body, Level::File);
    rewriter.copy_up_to(usize::MAX);
    rewriter.out
}

#[derive(Clone, Copy, PartialEq)]
enum Level {
    File,
    Variable,
    Other,
}

struct Rewriter<'t, 'a> {
    rest: &'t [Token<'a>],
    out: Vec<Token<'a>>,
}

impl<'t, 'a> Rewriter<'t, 'a> {
    fn body(&mut self, body: &Body, level: Level) {
        for item in &body.items {
            self.copy_up_to(item.range().start);
            match item {
                Item::Attribute(attribute) => self.attribute(attribute, level),
                Item::Block(block) => self.block(block, level),
            }
        }
    }

    fn attribute(&mut self, attribute: &Attribute, level: Level) {
        let tokens = self.take_up_to(attribute.range.end);

        // The value comes after the name, the `=` and any comments.
        let mut code = (0..tokens.len()).filter(|at| tokens[*at].kind != Kind::Comment);
        let (head, value) = tokens.split_at(code.nth(2).unwrap_or(tokens.len()));
        self.out.extend(head);

        if level == Level::Variable && attribute.name == "type" {
            self.out.extend(modern_type(value));
            return;
        }
        let mut value = value.to_vec();
        while let Some(inner) = unwrapped(&value) {
            value = inner;
        }
        self.out.extend(value);
    }

    fn block(&mut self, block: &Block, level: Level) {
        let header = self.take_up_to(block.header.end);
        let is_label = |it: &Token<'_>| matches!(it.kind, Kind::Name | Kind::CloseQuote);
        let first = header.iter().skip(1).find(|it| is_label(it));
        let last = header.iter().rfind(|it| is_label(it));

        for (index, token) in header.iter().enumerate() {
            let is_between_labels = first.is_some_and(|it| it.offset < token.offset)
                && last.is_some_and(|it| token.offset < it.offset);
            match token.kind {
                // OpenTofu drops these too.
                Kind::Comment if is_between_labels => {}
                Kind::Name if index > 0 => self.out.extend([
                    Token::new(Kind::OpenQuote, "\""),
                    Token::new(Kind::Text, token.text),
                    Token::new(Kind::CloseQuote, "\""),
                ]),
                _ => self.out.push(*token),
            }
        }

        let is_variable = level == Level::File && block.name == "variable";
        let inner = if is_variable {
            Level::Variable
        } else {
            Level::Other
        };
        self.body(&block.body, inner);
    }

    fn take_up_to(&mut self, offset: usize) -> &'t [Token<'a>] {
        let count = self.rest.partition_point(|it| it.offset < offset);
        let (taken, rest) = self.rest.split_at(count);
        self.rest = rest;
        taken
    }

    fn copy_up_to(&mut self, offset: usize) {
        let tokens = self.take_up_to(offset);
        self.out.extend(tokens);
    }
}

fn modern_type<'a>(tokens: &[Token<'a>]) -> Vec<Token<'a>> {
    let name = |text| Token::new(Kind::Name, text);
    let collection = |kind, element| {
        let sign = |text| Token::new(Kind::Sign, text);
        vec![name(kind), sign("("), name(element), sign(")")]
    };

    match Vec::from_iter(tokens.iter().map(|it| it.text))[..] {
        [kind @ ("list" | "map" | "set")] => collection(kind, "any"),
        ["\"", kind @ ("list" | "map"), "\""] => collection(kind, "string"),
        ["\"", "string", "\""] => vec![name("string")],
        _ => tokens.to_vec(),
    }
}

/// Returns the expression in a string that is one interpolation and nothing else.
fn unwrapped<'a>(tokens: &[Token<'a>]) -> Option<Vec<Token<'a>>> {
    let [open_quote, open, inside @ .., close, close_quote] = tokens else {
        return None;
    };
    let is_wrapped = open_quote.kind == Kind::OpenQuote
        && open.kind == Kind::OpenSequence
        && open.text.starts_with('$')
        && close.kind == Kind::CloseSequence
        && close_quote.kind == Kind::CloseQuote;
    if !is_wrapped || has_own_sequence(inside) {
        return None;
    }

    let first = inside.iter().position(|it| it.kind != Kind::LineEnd)?;
    let last = inside.iter().rposition(|it| it.kind != Kind::LineEnd)?;
    let mut value = inside[first..=last].to_vec();
    if needs_parentheses(&value) {
        value.insert(0, Token::new(Kind::Sign, "("));
        value.push(Token::new(Kind::Sign, ")"));
    }
    Some(value)
}

/// Returns true if a sequence begins or ends among the tokens, outside of the strings in them.
fn has_own_sequence(tokens: &[Token<'_>]) -> bool {
    let mut quotes = 0;
    tokens.iter().any(|token| {
        quotes += isize::from(token.kind == Kind::OpenQuote);
        quotes -= isize::from(token.kind == Kind::CloseQuote);
        quotes <= 0 && matches!(token.kind, Kind::OpenSequence | Kind::CloseSequence)
    })
}

/// Returns true if an expression has several lines, and no parentheses that hold them together.
fn needs_parentheses(tokens: &[Token<'_>]) -> bool {
    let [first, .., last] = tokens else {
        return false;
    };

    let mut depth = 0;
    let would_end_early = tokens[..tokens.len() - 1].iter().any(|token| {
        depth += token.nesting();
        depth == 0 && token.ends_line()
    });
    let has_line_end = tokens.iter().any(|it| it.kind == Kind::LineEnd);
    would_end_early || has_line_end && !(first.is(&["("]) && last.is(&[")"]))
}
