//! Joins the tokens of a line. Each token has a role, and two roles have a space between them
//! unless they belong together.

use super::tokens::{Kind, Token};

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Name,
    /// The keyword of a loop.
    In,
    Number,
    /// A token that stands apart from its neighbours, even from a minus.
    Apart,
    /// A binary operator.
    Infix,
    /// `!`, or a minus without a left operand.
    Prefix,
    /// `.`, `::` and the text of a template, which touch both neighbours.
    Joint,
    Comma,
    Dots,
    /// A bracket. `$` stands for those of a sequence, and `"` for those of a template.
    Open(char),
    Close(char),
}

pub(super) fn spaced(tokens: &[Token<'_>]) -> String {
    let mut text = String::new();
    let mut left = None;
    for token in tokens {
        let role = Role::of(token, left);
        if left.is_some_and(|it| !role.touches(it)) {
            text.push(' ');
        }
        text += token.text;
        left = Some(role);
    }
    text
}

impl Role {
    fn of(token: &Token<'_>, left: Option<Self>) -> Self {
        let first = token.text.chars().next().unwrap_or_default();
        let lacks_operand = matches!(
            left,
            None | Some(Self::Infix | Self::Prefix | Self::Comma | Self::Open('(' | '[' | '{'))
        );
        match (token.kind, token.text) {
            (Kind::Name, "in") if left == Some(Self::Name) => Self::In,
            (Kind::Name, _) => Self::Name,
            (Kind::Number, _) => Self::Number,
            (Kind::Text | Kind::LineEnd, _) | (_, "." | "::") => Self::Joint,
            (Kind::Comment, _) | (_, "=>") => Self::Apart,
            (Kind::OpenQuote | Kind::OpenHeredoc, _) => Self::Open('"'),
            (Kind::CloseQuote | Kind::CloseHeredoc, _) => Self::Close('"'),
            (Kind::OpenSequence, _) => Self::Open('$'),
            (Kind::CloseSequence, _) => Self::Close('$'),
            (_, "(" | "[" | "{") => Self::Open(first),
            (_, ")" | "]" | "}") => Self::Close(first),
            (_, ",") => Self::Comma,
            (_, "...") => Self::Dots,
            (_, "!") => Self::Prefix,
            (_, "-") if lacks_operand => Self::Prefix,
            _ => Self::Infix,
        }
    }

    fn touches(self, left: Self) -> bool {
        use Role::{Close, Comma, Dots, Joint, Name, Number, Open, Prefix};

        let is_suffix = match self {
            Joint | Comma | Dots | Open('$') | Close('"') => true,
            Open('(') => left == Name || left == Self::In,
            Open('[') => matches!(left, Name | Number | Close(')' | ']' | '}')),
            Close('}') => left == Open('{'),
            Close('$') => left != Close('}'),
            Close(_) => left != Comma && left != Self::In,
            _ => false,
        };
        let follows_prefix = match left {
            Open('$') => self != Open('{'),
            other => matches!(other, Joint | Prefix | Open('(' | '[' | '"')),
        };
        is_suffix || follows_prefix
    }
}
