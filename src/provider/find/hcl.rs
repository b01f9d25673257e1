//! A reader of HCL 1, the language of CLI configurations, and of its JSON form. Quoted keys in a
//! block body are valid there and not in HCL 2, whose parsers refuse the file.

use std::iter::Peekable;
use std::str::Chars;

/// The maximum nesting depth of blocks.
const MAX_DEPTH: usize = 50;

/// A value of a configuration file.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    /// Text in quotes, a number or a word.
    Text(String),
    /// A list in brackets.
    List(Vec<Value>),
    /// Entries in braces, in the order of writing; a key may occur twice. The labels of a block
    /// are part of its key, after a space.
    Body(Vec<(String, Value)>),
}

#[derive(Clone, Debug, PartialEq)]
enum Token {
    Word(String),
    Quoted(String),
    Sign(char),
}

impl Value {
    /// Returns the entries of a body, or of the bodies of a list.
    pub(crate) fn entries(&self) -> Vec<(&str, &Value)> {
        match self {
            Self::Text(_) => Vec::new(),
            Self::List(items) => items.iter().flat_map(Self::entries).collect(),
            Self::Body(entries) => entries.iter().map(|(key, v)| (key.as_str(), v)).collect(),
        }
    }

    /// Returns the blocks of a name, each with its label. In JSON the labels are keys below the
    /// name.
    pub(crate) fn labelled(&self, name: &str) -> Vec<(&str, &Value)> {
        let mut found = Vec::new();
        for (key, value) in self.entries() {
            match key.strip_prefix(name) {
                Some("") => found.extend(value.entries()),
                Some(rest) => found.extend(rest.strip_prefix(' ').map(|label| (label, value))),
                None => {}
            }
        }
        found
    }

    /// Returns the value if it is a string.
    pub(crate) fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the texts of a list, or a text alone.
    pub(crate) fn texts(&self) -> Vec<String> {
        match self {
            Self::Text(text) => vec![text.clone()],
            Self::List(items) => items.iter().flat_map(Self::texts).collect(),
            Self::Body(_) => Vec::new(),
        }
    }
}

/// Reads a configuration file into its entries. Text that begins with a brace is JSON.
///
/// # Errors
/// Returns a sentence that names the line.
pub(crate) fn read(text: &str) -> Result<Value, String> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    if text.trim_start().starts_with('{') {
        let json = serde_json::from_str(text);
        return json
            .map(from_json)
            .map_err(|error| format!("line {}: it is not valid JSON: {error}", error.line()));
    }
    let mut reader = Reader {
        characters: text.chars().peekable(),
        line: 1,
        next: None,
    };
    reader.advance()?;
    let entries = reader.entries(0)?;
    match reader.next {
        None => Ok(Value::Body(entries)),
        Some(_) => Err(reader.fail("expected a name")),
    }
}

fn from_json(json: serde_json::Value) -> Value {
    match json {
        serde_json::Value::Null => Value::List(Vec::new()),
        serde_json::Value::String(text) => Value::Text(text),
        serde_json::Value::Array(items) => Value::List(items.into_iter().map(from_json).collect()),
        serde_json::Value::Object(entries) => {
            let entries = entries.into_iter();
            Value::Body(
                entries
                    .map(|(key, inner)| (key, from_json(inner)))
                    .collect(),
            )
        }
        scalar => Value::Text(scalar.to_string()),
    }
}

struct Reader<'a> {
    characters: Peekable<Chars<'a>>,
    line: usize,
    next: Option<Token>,
}

impl Reader<'_> {
    fn fail(&self, problem: &str) -> String {
        format!("line {}: {problem}", self.line)
    }

    /// Entries up to a closing brace or the end.
    fn entries(&mut self, depth: usize) -> Result<Vec<(String, Value)>, String> {
        let mut entries = Vec::new();
        loop {
            let mut key = match self.next.clone() {
                Some(Token::Word(key) | Token::Quoted(key)) => key,
                _ => return Ok(entries),
            };
            self.advance()?;
            while let Some(Token::Word(label) | Token::Quoted(label)) = self.next.clone() {
                key = format!("{key} {label}");
                self.advance()?;
            }
            let assigned = self.skip('=')?;
            if !assigned && self.next != Some(Token::Sign('{')) {
                return Err(self.fail(&format!("expected = or {{ after {key}")));
            }
            entries.push((key, self.value(depth + 1)?));
            self.skip(',')?;
        }
    }

    fn value(&mut self, depth: usize) -> Result<Value, String> {
        if depth > MAX_DEPTH {
            return Err(self.fail("nested too deep"));
        }
        if self.skip('{')? {
            let entries = self.entries(depth)?;
            if !self.skip('}')? {
                return Err(self.fail("expected }"));
            }
            return Ok(Value::Body(entries));
        }
        if self.skip('[')? {
            let mut items = Vec::new();
            while !self.skip(']')? {
                items.push(self.value(depth + 1)?);
                if !self.skip(',')? && self.next != Some(Token::Sign(']')) {
                    return Err(self.fail("expected , or ]"));
                }
            }
            return Ok(Value::List(items));
        }
        match self.next.clone() {
            Some(Token::Word(text) | Token::Quoted(text)) => {
                self.advance()?;
                Ok(Value::Text(text))
            }
            _ => Err(self.fail("expected a value")),
        }
    }

    /// Consumes a punctuation character if it is the next token.
    fn skip(&mut self, sign: char) -> Result<bool, String> {
        let there = self.next == Some(Token::Sign(sign));
        if there {
            self.advance()?;
        }
        Ok(there)
    }

    fn advance(&mut self) -> Result<(), String> {
        self.skip_space()?;
        self.next = match self.characters.next() {
            None => None,
            Some('"') => Some(Token::Quoted(self.quoted()?)),
            Some(sign @ ('{' | '}' | '[' | ']' | '=' | ',')) => Some(Token::Sign(sign)),
            Some(first) if is_word(first) => {
                let mut word = String::from(first);
                while let Some(next) = self.characters.next_if(|c| is_word(*c)) {
                    word.push(next);
                }
                Some(Token::Word(word))
            }
            Some('<') => Some(Token::Quoted(self.lines()?)),
            Some(other) => return Err(self.fail(&format!("unexpected {other:?}"))),
        };
        Ok(())
    }

    fn skip_space(&mut self) -> Result<(), String> {
        loop {
            match self.characters.peek() {
                Some('\n') => self.line += 1,
                Some(c) if c.is_whitespace() => {}
                Some('#') => {
                    while self.characters.next_if(|c| *c != '\n').is_some() {}
                    continue;
                }
                Some('/') => {
                    self.comment()?;
                    continue;
                }
                _ => return Ok(()),
            }
            self.characters.next();
        }
    }

    fn comment(&mut self) -> Result<(), String> {
        self.characters.next();
        match self.characters.next() {
            Some('/') => {
                while self.characters.next_if(|c| *c != '\n').is_some() {}
                Ok(())
            }
            Some('*') => {
                let mut last = ' ';
                for c in self.characters.by_ref() {
                    if last == '*' && c == '/' {
                        return Ok(());
                    }
                    self.line += usize::from(c == '\n');
                    last = c;
                }
                Err(self.fail("unterminated comment"))
            }
            _ => Err(self.fail("unexpected '/'")),
        }
    }

    /// Text between `<<NAME`, or `<<-NAME`, and a line that is `NAME`.
    fn lines(&mut self) -> Result<String, String> {
        if self.characters.next() != Some('<') {
            return Err(self.fail("unexpected '<'"));
        }
        let indented = self.characters.next_if_eq(&'-').is_some();
        let name = self.one_line().unwrap_or_default();
        if name.starts_with("<<<<<") {
            return Err(self.fail("this is the marker of a merge conflict; resolve it"));
        }
        if name.trim().is_empty() {
            return Err(self.fail("expected a name after <<"));
        }
        let mut lines = Vec::new();
        loop {
            let line = self.one_line();
            let line = line.ok_or_else(|| self.fail(&format!("{} is missing", name.trim())))?;
            if line.trim() == name.trim() {
                let indent = &line[..line.len() - line.trim_start().len()];
                if indented && lines.iter().all(|line: &String| line.starts_with(indent)) {
                    lines
                        .iter_mut()
                        .for_each(|line| *line = line.split_off(indent.len()));
                }
                return Ok(lines.concat());
            }
            lines.push(line);
        }
    }

    /// Returns the rest of the line, with its end; nothing at the end of the text.
    fn one_line(&mut self) -> Option<String> {
        let mut line = String::new();
        for c in self.characters.by_ref() {
            line.push(c);
            if c == '\n' {
                self.line += 1;
                break;
            }
        }
        (!line.is_empty()).then_some(line)
    }

    fn quoted(&mut self) -> Result<String, String> {
        let mut text = String::new();
        // This counts the braces since a `${`. Text inside them is left unchanged, including
        // quotes.
        let mut open = 0;
        loop {
            let next = self.characters.next();
            match next {
                None => return Err(self.fail("unterminated string")),
                Some('{') if open > 0 || text.ends_with('$') => open += 1,
                Some('}') if open > 0 => open -= 1,
                Some(_) if open > 0 => {}
                Some('\n') => return Err(self.fail("unterminated string")),
                Some('"') => return Ok(text),
                Some('\\') => {
                    text.push(self.escaped()?);
                    continue;
                }
                Some(_) => {}
            }
            self.line += usize::from(next == Some('\n'));
            text.extend(next);
        }
    }

    /// Returns the character that an escape stands for.
    fn escaped(&mut self) -> Result<char, String> {
        match self.characters.next() {
            Some('a') => Ok('\u{7}'),
            Some('b') => Ok('\u{8}'),
            Some('f') => Ok('\u{c}'),
            Some('n') => Ok('\n'),
            Some('r') => Ok('\r'),
            Some('t') => Ok('\t'),
            Some('v') => Ok('\u{b}'),
            Some(c @ ('"' | '\\')) => Ok(c),
            Some('x') => self.code(2, 16, 0),
            Some('u') => self.code(4, 16, 0),
            Some('U') => self.code(8, 16, 0),
            Some(c @ '0'..='7') => self.code(2, 8, u32::from(c) - u32::from('0')),
            _ => Err(self.fail("an escape is not known")),
        }
    }

    /// Returns the character of a number with so many more digits.
    fn code(&mut self, digits: usize, radix: u32, first: u32) -> Result<char, String> {
        let mut code = Some(first);
        for _ in 0..digits {
            let digit = self.characters.next().and_then(|c| c.to_digit(radix));
            code = code
                .zip(digit)
                .and_then(|(code, digit)| code.checked_mul(radix)?.checked_add(digit));
        }
        let character = code.and_then(char::from_u32);
        character.ok_or_else(|| self.fail("an escape is not known"))
    }
}

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | '+')
}
