//! Parses expressions.

use crate::scanner::{Parsed, Parser, Start};
use crate::{Entry, Expr, Kind, Loop};

/// The binary operators with their precedence. One that begins another comes after it.
const OPERATORS: [(&str, u8); 13] = [
    ("||", 1),
    ("&&", 2),
    ("==", 3),
    ("!=", 3),
    ("<=", 4),
    (">=", 4),
    ("<", 4),
    (">", 4),
    ("+", 5),
    ("-", 5),
    ("*", 6),
    ("/", 6),
    ("%", 6),
];

impl Parser<'_> {
    pub(crate) fn expression(&mut self) -> Parsed<Expr> {
        self.skip()?;
        let start = self.start();
        let condition = self.binary(1)?;
        if !self.eat("?")? {
            return Ok(condition);
        }
        let (then, otherwise) = self.nested(self.ignores_line_ends, |parser| {
            let then = parser.expression()?;
            parser.expect(":")?;
            Ok((then, parser.expression()?))
        })?;
        self.expr(Kind::Conditional(condition, then, otherwise), start)
    }

    /// Parses operands that are joined by operators of at least this precedence.
    fn binary(&mut self, least: u8) -> Parsed<Expr> {
        self.skip()?;
        let start = self.start();
        let mut left = self.unary()?;
        loop {
            self.skip()?;
            let found = OPERATORS
                .iter()
                .find(|(sign, _)| self.rest().starts_with(sign));
            let Some(&(sign, precedence)) = found.filter(|(_, precedence)| *precedence >= least)
            else {
                return Ok(left);
            };
            self.take(sign.len());
            let right = self.binary(precedence + 1)?;
            left = self.expr(Kind::Binary(sign, left, right), start)?;
        }
    }

    fn unary(&mut self) -> Parsed<Expr> {
        self.skip()?;
        let start = self.start();
        let Some(sign @ ('-' | '!')) = self.peek() else {
            let term = self.term()?;
            return self.traversals(term, start);
        };
        self.take(1);
        let operand = self.nested(self.ignores_line_ends, Self::unary)?;
        self.expr(Kind::Unary(sign, operand), start)
    }

    fn term(&mut self) -> Parsed<Expr> {
        let start = self.start();
        let kind = match self.peek() {
            Some('"') => return self.quoted(),
            Some('<') if self.rest().starts_with("<<") => return self.heredoc(),
            Some('(') => {
                self.take(1);
                return self.bracketed(|parser| parser.closed_by(")", Self::expression));
            }
            Some('[') => self.bracketed(Self::tuple)?,
            Some('{') => self.bracketed(Self::object)?,
            Some('0'..='9') => Kind::Number(self.number()),
            Some('\'') => return self.fail("a string is written in double quotes"),
            _ => self.named()?,
        };
        self.expr(kind, start)
    }

    fn closed_by<T>(&mut self, end: &str, parse: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        let parsed = parse(self)?;
        self.expect(end)?;
        Ok(parsed)
    }

    fn digits(&mut self) -> String {
        let length = self.rest().bytes().take_while(u8::is_ascii_digit).count();
        self.take(length).to_owned()
    }

    fn number(&mut self) -> String {
        let mut text = self.digits();
        for marks in [&["."][..], &["e", "E", "e+", "E+", "e-", "E-"]] {
            let has_digits = |rest: &str| rest.starts_with(|c: char| c.is_ascii_digit());
            let mut marks = marks.iter();
            if let Some(mark) =
                marks.find(|it| self.rest().strip_prefix(**it).is_some_and(has_digits))
            {
                text += self.take(mark.len());
                text += &self.digits();
            }
        }
        text
    }

    /// Parses a keyword, a variable or a call.
    fn named(&mut self) -> Parsed<Kind> {
        let mut name = self.name("an expression")?;
        while self.take_if("::") {
            name = format!("{name}::{}", self.name("the name of a function")?);
        }
        if self.eat("(")? {
            return self.bracketed(|parser| parser.call(name));
        }
        Ok(match name.as_str() {
            "null" => Kind::Null,
            "true" | "false" => Kind::Bool(name == "true"),
            _ if name.contains("::") => return self.fail("expected \"(\""),
            _ => Kind::Name(name),
        })
    }

    fn call(&mut self, name: String) -> Parsed<Kind> {
        let (mut arguments, mut expands) = (Vec::new(), false);
        while !self.eat(")")? {
            arguments.push(self.expression()?);
            expands = self.eat("...")?;
            if expands || !self.eat(",")? {
                self.expect(")")?;
                break;
            }
        }
        Ok(Kind::Call {
            name,
            arguments,
            expands,
        })
    }

    /// Parses the attributes, indexes and splats that follow a term.
    fn traversals(&mut self, mut value: Expr, start: Start) -> Parsed<Expr> {
        loop {
            self.skip()?;
            let step_start = self.start();
            let kind = if self.rest().starts_with("...") {
                return Ok(value);
            } else if self.take_if(".*") {
                // This older form takes only the steps with a dot into the splat.
                let mut each = self.expr(Kind::Element, step_start)?;
                while !self.rest().starts_with("...")
                    && !self.rest().starts_with(".*")
                    && self.take_if(".")
                {
                    let step = self.after_dot(each)?;
                    each = self.expr(step, step_start)?;
                }
                Kind::Splat(value, each)
            } else if self.take_if(".") {
                self.after_dot(value)?
            } else if self.take_if("[") {
                match self.bracketed(|parser| parser.closed_by("]", Self::key))? {
                    Some(key) => Kind::Index(value, key),
                    None if self.is_strict
                        && !self.ignores_line_ends
                        && self.line > step_start.line =>
                    {
                        return self.fail_at(step_start.offset, "expected [*] on one line");
                    }
                    None => Kind::Splat(
                        value,
                        self.nested(self.ignores_line_ends, |it| {
                            it.traversals(it.expr(Kind::Element, step_start)?, step_start)
                        })?,
                    ),
                }
            } else {
                return Ok(value);
            };
            value = self.expr(kind, start)?;
        }
    }

    /// Parses the key of an index. Returns `None` for the `*` of a splat.
    fn key(&mut self) -> Parsed<Option<Expr>> {
        if self.eat("*")? {
            Ok(None)
        } else {
            self.expression().map(Some)
        }
    }

    fn after_dot(&mut self, value: Expr) -> Parsed<Kind> {
        let start = self.start();
        Ok(match self.digits() {
            digits if digits.is_empty() => Kind::Get(value, self.name("the name of an attribute")?),
            _ if self
                .rest()
                .strip_prefix('.')
                .is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit())) =>
            {
                return self.fail("two indexes in a row need brackets, as in a[0][1]");
            }
            digits => Kind::Index(value, self.expr(Kind::Number(digits), start)?),
        })
    }

    fn tuple(&mut self) -> Parsed<Kind> {
        self.take(1);
        if self.eat_keyword("for")? {
            return self.closed_by("]", |parser| parser.comprehension(false));
        }
        let mut items = Vec::new();
        while !self.eat("]")? {
            let mut comments = self.comments_above()?;
            let item = self.expression()?;
            if !self.eat(",")? && self.peek() != Some(']') {
                return self.fail("expected \",\" or \"]\"");
            }
            self.finish_comments(&mut comments)?;
            items.push((item, comments));
        }
        Ok(Kind::Tuple(items))
    }

    fn object(&mut self) -> Parsed<Kind> {
        self.take(1);
        if self.eat_keyword("for")? {
            return self.closed_by("}", |parser| parser.comprehension(true));
        }
        self.ignores_line_ends = false;
        let mut entries = Vec::new();
        loop {
            self.skip_lines()?;
            if self.take_if("}") {
                return Ok(Kind::Object(entries));
            }
            let mut comments = self.comments_above()?;
            let word = self.peek_name();
            let is_in_parentheses = self.peek() == Some('(');
            let mut key = self.expression()?;
            if !word.is_empty() && matches!(*key.kind, Kind::Name(_) | Kind::Null | Kind::Bool(_)) {
                key = Expr {
                    range: key.range,
                    ..Expr::string(word, key.line)
                };
            }
            if !self.eat("=")? && !self.eat(":")? {
                return self.fail("expected \"=\" after the key");
            }
            let value = self.expression()?;
            if !self.eat(",")? && !matches!(self.peek(), Some('\n' | '}')) {
                return self.fail("expected \",\", \"}\" or the end of the line");
            }
            self.finish_comments(&mut comments)?;
            entries.push(Entry {
                is_in_parentheses,
                key,
                value,
                comments,
            });
        }
    }

    /// Parses the variables and the collection after `for`.
    pub(crate) fn loop_head(&mut self) -> Parsed<Loop> {
        const WANTED: &str = "the name of a variable";
        let first = self.name(WANTED)?;
        let (key, value) = if self.eat(",")? {
            (Some(first), self.name(WANTED)?)
        } else {
            (None, first)
        };
        if !self.eat_keyword("in")? {
            return self.fail("expected \"in\"");
        }
        let collection = self.expression()?;
        Ok(Loop {
            key,
            value,
            collection,
        })
    }

    fn comprehension(&mut self, is_object: bool) -> Parsed<Kind> {
        let head = self.closed_by(":", Self::loop_head)?;
        let key = is_object
            .then(|| self.closed_by("=>", Self::expression))
            .transpose()?;
        let value = self.expression()?;
        let groups = is_object && self.eat("...")?;
        let condition = self
            .eat_keyword("if")?
            .then(|| self.expression())
            .transpose()?;
        Ok(Kind::For {
            head,
            key,
            value,
            groups,
            condition,
        })
    }
}
