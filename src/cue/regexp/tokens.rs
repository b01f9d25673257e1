//! Splits an RE2 pattern into tokens, and spells each in the syntax of `regex-syntax`.
//!
//! The two syntaxes have the same grammar but differ in their tokens. In RE2 `\d` and `\b` are
//! ASCII, a stray `{` is a literal, and `[`, `&&` and `--` mean nothing inside a class.

use std::ops::RangeInclusive;

pub(super) type Result<T> = std::result::Result<T, &'static str>;

const BAD_ESCAPE: &str = "unknown escape";
pub(super) const BAD_FLAGS: &str = "want the flags i, m, s or U; look-around is not supported";
pub(super) const BAD_RANGE: &str = "a range of characters runs backwards";
pub(super) const BAD_CLASS: &str = "unknown class of characters";

/// A class without members.
const NOTHING: &str = "[a&&b]";

const ASCII_CLASSES: [(&str, &str); 6] = [
    (r"\d", "[0-9]"),
    (r"\D", "[^0-9]"),
    (r"\s", r"[\t\n\f\r ]"),
    (r"\S", r"[^\t\n\f\r ]"),
    (r"\w", "[[:word:]]"),
    (r"\W", "[^[:word:]]"),
];

const OPERATORS: [(&str, &str); 8] = [
    (".", "."),
    ("^", "^"),
    ("$", "$"),
    ("|", "|"),
    (r"\A", r"\A"),
    (r"\z", r"\z"),
    (r"\b", r"(?-u:\b)"),
    (r"\B", r"(?-u:\B)"),
];

const REPETITIONS: [(&str, &str); 3] = [("*", "0,"), ("+", "1,"), ("?", "0,1")];

pub(super) enum Token<'a> {
    /// A piece that is already in the other syntax.
    Plain(String),
    /// The counts are written as they would be in braces.
    Repeat {
        counts: &'a str,
        is_lazy: bool,
    },
    /// The start of a capturing group, whose name may be empty.
    Capture(&'a str),
    Flags {
        on: &'a str,
        off: &'a str,
        opens_group: bool,
    },
    Close,
}

/// The part of a pattern that is not read yet.
pub(super) struct Tokens<'a>(pub(super) &'a str);

impl<'a> Tokens<'a> {
    pub(super) fn next(&mut self) -> Result<Token<'a>> {
        if let Some(counts) = self.eat_any(&REPETITIONS).or_else(|| self.counts()) {
            return Ok(Token::Repeat {
                counts,
                is_lazy: self.eat("?"),
            });
        }
        if self.eat("(") {
            return self.group();
        }
        if self.eat(")") {
            return Ok(Token::Close);
        }

        Ok(Token::Plain(
            if let Some(operator) = self.eat_any(&OPERATORS) {
                operator.to_owned()
            } else if self.eat(r"\Q") {
                regex_syntax::escape(
                    self.until(r"\E")
                        .unwrap_or_else(|| std::mem::take(&mut self.0)),
                )
            } else if self.eat("[") {
                self.bracketed()?
            } else if let Some(class) = self.named_class()? {
                class
            } else {
                let code = self.code_point()?;
                char::from_u32(code).map_or(NOTHING.to_owned(), |_| format!(r"\x{{{code:x}}}"))
            },
        ))
    }

    fn eat(&mut self, prefix: &str) -> bool {
        self.0
            .strip_prefix(prefix)
            .map(|rest| self.0 = rest)
            .is_some()
    }

    fn eat_any(&mut self, table: &[(&str, &'static str)]) -> Option<&'static str> {
        table.iter().find(|(text, _)| self.eat(text)).map(|it| it.1)
    }

    fn eat_while(&mut self, limit: usize, test: impl Fn(char) -> bool) -> &'a str {
        let length = self
            .0
            .chars()
            .take(limit)
            .take_while(|c| test(*c))
            .map(char::len_utf8);
        let (taken, rest) = self.0.split_at(length.sum());
        self.0 = rest;
        taken
    }

    fn until(&mut self, end: &str) -> Option<&'a str> {
        let (inner, rest) = self.0.split_once(end)?;
        self.0 = rest;
        Some(inner)
    }

    /// Reads `{2}`, `{2,}` or `{2,5}`, if one of these follows.
    fn counts(&mut self) -> Option<&'a str> {
        let mut ahead = Self(self.0.strip_prefix('{')?);
        let counts = ahead.eat_while(usize::MAX, |c| c.is_ascii_digit() || c == ',');
        let (min, max) = counts.split_once(',').unwrap_or((counts, ""));

        let is_number = |text: &str| text == "0" || !text.starts_with('0') && !text.contains(',');
        if min.is_empty() || !is_number(min) || !is_number(max) || !ahead.eat("}") {
            return None;
        }
        *self = ahead;
        Some(counts)
    }

    /// Reads what follows an opening parenthesis.
    fn group(&mut self) -> Result<Token<'a>> {
        if self.eat("?P<") || self.eat("?<") {
            let name = self.eat_while(usize::MAX, |c| c.is_ascii_alphanumeric() || c == '_');
            let is_valid = !name.is_empty() && self.eat(">");
            return is_valid
                .then_some(Token::Capture(name))
                .ok_or("want a group name of letters, digits and _");
        }
        if !self.eat("?") {
            return Ok(Token::Capture(""));
        }

        let flags = self.eat_while(usize::MAX, |c| "imsU-".contains(c));
        let (on, off) = flags.split_once('-').unwrap_or((flags, ""));
        let opens_group = self.eat(":");
        if flags.ends_with('-') || off.contains('-') || !(opens_group || self.eat(")")) {
            return Err(BAD_FLAGS);
        }
        Ok(Token::Flags {
            on,
            off,
            opens_group,
        })
    }

    /// Reads a class after its `[`. Each member becomes a class of its own.
    fn bracketed(&mut self) -> Result<String> {
        let negation = if self.eat("^") { "^" } else { "" };
        let mut members = self.member()?;
        while !self.eat("]") {
            members += &self.member()?;
        }
        Ok(format!("[{negation}{members}]"))
    }

    fn member(&mut self) -> Result<String> {
        if let Some((name, rest)) = self.0.strip_prefix("[:").and_then(|it| it.split_once(":]")) {
            self.0 = rest;
            let kind = regex_syntax::ast::ClassAsciiKind::from_name(
                name.strip_prefix('^').unwrap_or(name),
            );
            return kind.map(|_| format!("[:{name}:]")).ok_or(BAD_CLASS);
        }
        if let Some(class) = self.named_class()? {
            return Ok(class);
        }

        let first = self.code_point()?;
        let is_range = !self.0.starts_with("-]") && self.eat("-");
        range(first..=if is_range { self.code_point()? } else { first })
    }

    /// Reads a class such as `\d`, `\pL` or `\P{^Greek}`, if one follows.
    fn named_class(&mut self) -> Result<Option<String>> {
        let is_negated = self.eat(r"\P");
        if !is_negated && !self.eat(r"\p") {
            return Ok(self.eat_any(&ASCII_CLASSES).map(str::to_owned));
        }

        let mut name = Self(self.braced_or(1).ok_or(BAD_CLASS)?);
        let negation = if is_negated == name.eat("^") { "" } else { "^" };
        let class = unicode_class(name.0).ok_or(BAD_CLASS)?;
        Ok(Some(format!("[{negation}{class}]")))
    }

    /// Reads a text in braces, or else so many characters.
    fn braced_or(&mut self, length: usize) -> Option<&'a str> {
        if self.eat("{") {
            return self.until("}");
        }
        Some(self.eat_while(length, |_| true)).filter(|it| it.len() == length)
    }

    /// Reads a character or its escape. The result may be a surrogate, which matches nothing.
    fn code_point(&mut self) -> Result<u32> {
        if self.eat(r"\x") {
            let digits = self.braced_or(2).filter(|it| !it.starts_with('+'));
            let code = digits.and_then(|it| u32::from_str_radix(it, 16).ok());
            return code.filter(|it| *it <= char::MAX.into()).ok_or(BAD_ESCAPE);
        }

        let is_escaped = self.eat("\\");
        if is_escaped && self.0.starts_with(|c: char| c.is_digit(8)) {
            let digits = self.eat_while(3, |c| c.is_digit(8));
            let code = u32::from_str_radix(digits, 8).ok();
            return code
                .filter(|it| *it == 0 || digits.len() > 1)
                .ok_or("back references are not supported");
        }

        let c = self
            .eat_while(1, |_| true)
            .chars()
            .next()
            .ok_or("the pattern ends inside a class or an escape")?;
        if !is_escaped || c.is_ascii() && !c.is_ascii_alphanumeric() {
            return Ok(c.into());
        }
        let mut controls = crate::syntax::chars::CONTROL_ESCAPES.into_iter();
        let control = controls.find(|(_, letter)| *letter == c && c != 'b');
        control.map(|(control, _)| control.into()).ok_or(BAD_ESCAPE)
    }
}

fn range(codes: RangeInclusive<u32>) -> Result<String> {
    if codes.is_empty() {
        return Err(BAD_RANGE);
    }

    let mut valid = codes.filter(|code| char::from_u32(*code).is_some());
    Ok(match valid.clone().next().zip(valid.next_back()) {
        Some((first, last)) => format!(r"\x{{{first:x}}}-\x{{{last:x}}}"),
        None => NOTHING.to_owned(),
    })
}

/// RE2 knows general categories and scripts, and no other property.
fn unicode_class(name: &str) -> Option<String> {
    let mut classes = ["gc", "sc"]
        .into_iter()
        .map(|property| format!(r"\p{{{property}={name}}}"));
    classes.find(|it| regex_syntax::parse(it).is_ok())
}
