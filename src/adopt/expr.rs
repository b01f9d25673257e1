//! Translates expressions.
//!
//! Terraform converts between strings, numbers and bools, and CUE does not. So each expression is
//! translated with the type that is wanted of it, and returns the type that it has.

mod convert;
mod fallback;
mod files;
mod functions;
mod loops;
mod references;
mod template;

pub(crate) use convert::{element_of, field_of};

use crate::code::{Code, UNARY, member, quote};
use crate::scope::Scope;
use pravo_hcl::{Comments, Entry, Expr, Kind};
use pravo_model::Type;
use std::collections::BTreeMap;

impl Scope<'_> {
    /// Translates an expression to a plain value of the wanted type.
    pub(crate) fn value(&mut self, expr: &Expr, wanted: &Type) -> Code {
        let code = self.expr(expr, wanted);
        let code = self.plain(code);
        self.convert(code, wanted)
    }

    /// Translates an expression that may stand for resources. `wanted` is only a hint.
    pub(crate) fn expr(&mut self, expr: &Expr, wanted: &Type) -> Code {
        match &*expr.kind {
            Kind::Null => Code::new("null", wanted.clone()).or_null(true),
            Kind::Bool(flag) => scalar(&flag.to_string(), Type::Bool, wanted),
            Kind::Number(text) => scalar(&number(text), Type::Number, wanted),
            Kind::Template(parts) => match (expr.as_str(), wanted) {
                (Some(text @ ("true" | "false")), Type::Bool) => Code::new(text, Type::Bool),
                (Some(text), Type::Number) if text.parse::<serde_json::Number>().is_ok() => {
                    Code::new(text, Type::Number).with_precedence(UNARY)
                }
                _ => self.template(parts, wanted),
            },
            Kind::Name(_) | Kind::Element | Kind::Get(..) | Kind::Index(..) => self.reference(expr),
            Kind::Tuple(items) => self.tuple(items, expr.is_multiline, wanted),
            Kind::Object(entries) => {
                self.object(entries.iter().collect(), expr.is_multiline, wanted)
            }
            Kind::Splat(source, each) => self.splat(source, each, wanted),
            Kind::Call {
                name,
                arguments,
                expands,
            } => self.call(name, arguments, *expands, expr.line, wanted),
            Kind::Unary(sign, operand) => {
                let kind = if *sign == '!' {
                    Type::Bool
                } else {
                    Type::Number
                };
                let operand = self.value(operand, &kind).operand(UNARY + 1);
                Code::new(format!("{sign}{operand}"), kind).with_precedence(UNARY)
            }
            Kind::Binary(sign, left, right) => self.binary(sign, left, right),
            Kind::Conditional(condition, then, otherwise) => {
                self.conditional(condition, then, otherwise, wanted)
            }
            Kind::For { .. } => self.comprehension(expr, wanted),
        }
    }

    /// Translates an expression that has to stay on one line, such as the condition of an `if`.
    pub(crate) fn inline(&mut self, expr: &Expr, wanted: &Type) -> Code {
        self.nested(|scope| {
            scope.is_inline = true;
            scope.value(expr, wanted)
        })
    }

    /// Returns the parts of a list or a struct between its brackets.
    pub(crate) fn enclose(
        &self,
        [open, close]: [char; 2],
        parts: &[String],
        is_multiline: bool,
    ) -> String {
        if is_multiline && !self.is_inline && !parts.is_empty() {
            format!("{open}\n{}\n{close}", parts.join("\n").trim_start())
        } else {
            format!("{open}{}{close}", parts.join(", "))
        }
    }

    fn tuple(&mut self, items: &[(Expr, Comments)], is_multiline: bool, wanted: &Type) -> Code {
        let mut items = Vec::from_iter(items);
        let is_set =
            matches!(wanted, Type::Set(_)) && items.iter().all(|it| it.0.as_str().is_some());
        if is_set {
            items.sort_by_key(|it| it.0.as_str());
            items.dedup_by_key(|it| it.0.as_str());
        }
        let (mut parts, mut kinds) = (Vec::new(), Vec::new());
        for (item, comments) in items {
            let code = self.value(item, element_of(wanted));
            kinds.push(code.kind().clone());
            parts.push(if is_multiline && !self.is_inline {
                self.commented(comments, &(code.text + ","))
            } else {
                code.text
            });
        }
        let element = Box::new(common(kinds.iter()).unwrap_or(element_of(wanted)).clone());
        let kind = if is_set {
            Type::Set(element)
        } else {
            Type::List(element)
        };
        Code::new(self.enclose(['[', ']'], &parts, is_multiline), kind)
    }

    fn object(&mut self, mut entries: Vec<&Entry>, is_multiline: bool, wanted: &Type) -> Code {
        // Of two equal keys Terraform takes the last.
        let last = BTreeMap::from_iter(
            entries
                .iter()
                .enumerate()
                .filter_map(|(at, it)| Some((it.key.as_str()?, at))),
        );
        let mut positions = 0..;
        entries.retain(|it| {
            positions
                .next()
                .zip(it.key.as_str())
                .is_none_or(|(at, key)| last[key] == at)
        });
        let (mut parts, mut fields, mut has_computed_key) = (Vec::new(), BTreeMap::new(), false);
        for Entry {
            key,
            value,
            comments,
            ..
        } in entries
        {
            let name = key.as_str();
            // An object type drops the attributes that it does not name.
            if let (Type::Object(known, _), Some(name)) = (wanted, name)
                && !known.contains_key(name)
            {
                continue;
            }
            let code = self.value(value, field_of(wanted, name.unwrap_or_default()));
            let label = name
                .map(|name| self.label(name))
                .unwrap_or_else(|| self.computed_label(key));
            has_computed_key |= name.is_none();
            let is_optional = name.is_some_and(|name| convert::is_optional(wanted, name));
            let field = self.field(&label, &code, is_optional);
            fields.insert(label.trim_matches('"').to_owned(), code.kind().clone());
            parts.push(if is_multiline {
                self.commented(comments, &field)
            } else {
                field
            });
        }
        let kind = match wanted {
            Type::Object(..) | Type::Map(_)
                if *element_of(wanted) != Type::Dynamic || matches!(wanted, Type::Object(..)) =>
            {
                wanted.clone()
            }
            _ if has_computed_key => Type::Map(Box::new(
                common(fields.values()).unwrap_or(&Type::Dynamic).clone(),
            )),
            _ => Type::Object(fields, Vec::new()),
        };
        parts.retain(|part| !part.trim().is_empty());
        Code::new(self.enclose(['{', '}'], &parts, is_multiline), kind)
    }

    /// Returns a field. With `omits_null`, it is left out where its value is null.
    pub(crate) fn field(&mut self, label: &str, code: &Code, omits_null: bool) -> String {
        if !omits_null || !code.may_be_null {
            return format!("{label}: {}", code.text);
        }
        match code.text.as_str() {
            "null" => String::new(),
            text if code.is_simple() => format!("if {text} != null {{{label}: {text}}}"),
            text => self.nested(|scope| {
                let given = scope.variable("given");
                format!("for {given} in [{text}] if {given} != null {{{label}: {given}}}")
            }),
        }
    }

    pub(crate) fn computed_label(&mut self, key: &Expr) -> String {
        let code = self.inline(key, &Type::Dynamic);
        match code.kind() {
            Type::String if code.text.starts_with('"') => code.text,
            Type::String => format!("({})", code.text),
            _ => format!("\"\\({})\"", code.text),
        }
    }

    fn binary(&mut self, sign: &str, left: &Expr, right: &Expr) -> Code {
        let (precedence, operands, result) = match sign {
            "||" => (2, Type::Bool, Type::Bool),
            "&&" => (3, Type::Bool, Type::Bool),
            "==" | "!=" => (4, Type::Dynamic, Type::Bool),
            "<" | "<=" | ">" | ">=" => (4, Type::Number, Type::Bool),
            "+" | "-" => (5, Type::Number, Type::Number),
            _ => (6, Type::Number, Type::Number),
        };
        let (a, b) = (self.value(left, &operands), self.value(right, &operands));
        let text = match sign {
            "%" => format!("rem({}, {})", a.text, b.text),
            // CUE evaluates both sides, and the left one often keeps the right one from failing.
            "&&" if can_fail(right) && guards(left) => {
                format!("[if {} {{{}}}, false][0]", a.text, b.text)
            }
            "||" if can_fail(right) && guards(left) => {
                format!("[if !{} {{{}}}, true][0]", a.operand(UNARY + 1), b.text)
            }
            // A quotient is a float in CUE, which no index or `int` accepts.
            "/" => {
                let (quotient, round) = (
                    format!("{} / {}", a.operand(6), b.operand(7)),
                    member("math.Round"),
                );
                self.nested(|scope| {
                    let q = scope.variable("q");
                    format!("[for {q} in [{quotient}] if {round}({q}) == {q} {{{round}({q})}}, {quotient}][0]")
                })
            }
            _ => {
                let text = format!(
                    "{} {sign} {}",
                    a.operand(precedence),
                    b.operand(precedence + 1)
                );
                return Code::new(text, result).with_precedence(precedence);
            }
        };
        Code::new(text, result)
    }

    fn conditional(
        &mut self,
        condition: &Expr,
        then: &Expr,
        otherwise: &Expr,
        wanted: &Type,
    ) -> Code {
        let test = self.inline(condition, &Type::Bool);
        let (mut a, mut b) = (self.value(then, wanted), self.value(otherwise, wanted));
        if a.text == "null" {
            a.shape = b.shape.clone();
        } else if b.text == "null" || matches!(b.text.as_str(), "[]" | "{}") {
            b.shape = a.shape.clone();
        } else if matches!(a.text.as_str(), "[]" | "{}") {
            a.shape = b.shape.clone();
        } else if matches!(
            (a.kind(), b.kind()),
            (Type::String, Type::Number | Type::Bool) | (Type::Number | Type::Bool, Type::String)
        ) {
            (a, b) = (
                self.convert(a, &Type::String),
                self.convert(b, &Type::String),
            );
        }
        let second = if can_fail(otherwise) {
            format!("if !{} {{{}}}", test.operand(UNARY + 1), b.text)
        } else {
            b.text.clone()
        };
        let kind = convert::either(a.kind(), b.kind());
        Code::new(
            format!("[if {} {{{}}}, {second}][0]", test.text, a.text),
            kind,
        )
        .or_null(a.may_be_null || b.may_be_null)
    }
}

/// Returns a number or a bool, in quotes if a string is wanted.
fn scalar(text: &str, kind: Type, wanted: &Type) -> Code {
    if *wanted == Type::String {
        Code::new(quote(text), Type::String)
    } else {
        Code::new(text, kind)
    }
}

/// Returns a number without the zeros that Terraform ignores. In CUE, `007` is an error.
fn number(text: &str) -> String {
    let is_decimal = text.contains('.') && !text.contains(['e', 'E']);
    let text = if is_decimal {
        text.trim_end_matches('0').trim_end_matches('.')
    } else {
        text
    };
    let digits = text.trim_start_matches('0');
    if digits.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
        digits.to_owned()
    } else {
        format!("0{digits}")
    }
}

/// Returns the type that all have, if there is one.
fn common<'a>(mut kinds: impl Iterator<Item = &'a Type>) -> Option<&'a Type> {
    let first = kinds.next()?;
    Some(if kinds.all(|kind| kind == first) {
        first
    } else {
        &Type::Dynamic
    })
}

/// Returns true if an expression does more than read a variable or a local value.
fn can_fail(expr: &Expr) -> bool {
    match &*expr.kind {
        Kind::Get(inner, _) => {
            !matches!(&*inner.kind, Kind::Name(name) if name == "var" || name == "local")
        }
        Kind::Index(..)
        | Kind::Call { .. }
        | Kind::For { .. }
        | Kind::Splat(..)
        | Kind::Binary("<" | "<=" | ">" | ">=" | "/", ..) => true,
        Kind::Template(_) => expr.as_str().is_none(),
        kind => any_child(kind, can_fail),
    }
}

/// Returns true if a condition tests for null, or calls a function such as `length` or `can`.
fn guards(expr: &Expr) -> bool {
    matches!(*expr.kind, Kind::Null | Kind::Call { .. }) || any_child(&expr.kind, guards)
}

fn any_child(kind: &Kind, test: impl Fn(&Expr) -> bool) -> bool {
    let mut found = false;
    kind.for_each_child(&mut |child| found = found || test(child));
    found
}
