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
        while let Some(inner) = without_quotes(&value) {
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

/// Returns the expression of a value that is only `"${…}"`. An expression of several lines gets
/// parentheses, unless it has them.
fn without_quotes<'a>(tokens: &[Token<'a>]) -> Option<Vec<Token<'a>>> {
    let [quote, sequence @ .., _] = tokens else {
        return None;
    };
    let inner = inside(sequence, "${").filter(|_| quote.kind == Kind::OpenQuote)?;

    // OpenTofu leaves the quotes around a heredoc that is a template.
    let heredocs = inner.split(|it| it.kind == Kind::OpenHeredoc).skip(1);
    if heredocs
        .filter_map(|it| it.iter().find(|it| it.kind != Kind::Text))
        .any(|it| it.kind == Kind::OpenSequence)
    {
        return None;
    }

    let first = inner.iter().position(|it| it.kind != Kind::LineEnd)?;
    let last = inner.iter().rposition(|it| it.kind != Kind::LineEnd)?;
    let mut value = inner[first..=last].to_vec();

    let mut depth = 0;
    let has_lines = inner[first..last].iter().any(|it| {
        depth += it.nesting();
        it.kind == Kind::LineEnd || it.ends_line() && depth == 0
    });
    if has_lines && inside(&value, "(").is_none() {
        value.insert(0, Token::new(Kind::Sign, "("));
        value.push(Token::new(Kind::Sign, ")"));
    }
    Some(value)
}

/// Returns the tokens between a bracket and its partner, if those are the first and the last.
fn inside<'t, 'a>(tokens: &'t [Token<'a>], bracket: &str) -> Option<&'t [Token<'a>]> {
    let mut depth = 0;
    let partner = tokens.iter().position(|it| {
        depth += it.nesting();
        depth == 0
    })?;
    tokens
        .get(1..partner)
        .filter(|_| tokens[0].text.starts_with(bracket) && partner + 1 == tokens.len())
}
