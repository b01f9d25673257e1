//! Translates calls: to CUE's standard library, to `pravo.dev/terraform`, or to the language
//! itself.

use super::loops::mentions;
use super::{common, element_of};
use crate::code::{Code, PRIMARY, Shape, call, member, quote};
use crate::providers::Instance;
use crate::scope::Scope;
use pravo_hcl::{Expr, Kind, Part};
use pravo_model::Type;
use pravo_spec::functions::{PRINTF, STANDARD, is_in_package};
use pravo_spec::generate::Category;

/// The functions of `pravo.dev/terraform` with their types. The last argument may be repeated.
const PACKAGE: &str = "tonumber:_>n tobool:_>b toset:_>T length:_>n merge:_>M lookup:_>_ keys:_>S \
    transpose:_>M values:_>L zipmap:_>M coalesce:_>0 coalescelist:_>0 \
    compact:_>S distinct:_>0 element:_n>e \
    index:_>n one:_>e sort:_>S setunion:_>T setintersection:_>T setsubtract:_>T setproduct:_>L \
    range:n>N join:s_>s replace:s>s substr:sn>s title:s>s regexall:s>L regex:s>_ format:s_>s \
    formatlist:s_>S jsonencode:_>s cidrsubnet:sn>s cidrsubnets:sn>S cidrhost:sn>s cidrnetmask:s>s";

/// Returns the type for a letter. `0`, `e` and `T` follow the type of the first argument.
fn letter(letter: char, first: &Type) -> Type {
    let list = |inner: Type| Type::List(Box::new(inner));
    match letter {
        's' => Type::String,
        'n' => Type::Number,
        'b' => Type::Bool,
        'S' => list(Type::String),
        'N' => list(Type::Number),
        'L' => list(Type::Dynamic),
        'M' => Type::Map(Box::new(Type::Dynamic)),
        '0' => first.clone(),
        'e' => element_of(first).clone(),
        'T' => Type::Set(Box::new(element_of(first).clone())),
        _ => Type::Dynamic,
    }
}

/// Puts the arguments and the packages into a form of [`STANDARD`].
fn fill(mut form: &str, arguments: &[Code]) -> String {
    let mut text = String::new();
    while let Some(at) = form.find(['@', '$']) {
        let (rest, is_member) = (&form[at + 1..], form[at..].starts_with('@'));
        let (name, after) = rest.split_at(if is_member {
            rest.find('(').unwrap_or(0)
        } else {
            1
        });
        text += &form[..at];
        text += &name
            .parse()
            .ok()
            .map_or_else(|| member(name), |n: usize| arguments[n].text.clone());
        form = after;
    }
    text + form
}

fn joined(codes: &[Code]) -> String {
    format!(
        "[{}]",
        Vec::from_iter(codes.iter().map(|code| code.text.as_str())).join(", ")
    )
}

impl Scope<'_> {
    pub(super) fn call(
        &mut self,
        name: &str,
        arguments: &[Expr],
        expands: bool,
        line: usize,
        wanted: &Type,
    ) -> Code {
        let name = name.strip_prefix("core::").unwrap_or(name);
        if name == "sensitive" {
            self.remark(
                line,
                crate::Remark::PLAIN_SECRET,
                crate::blocks::unmarked("sensitive()"),
            );
        }

        let direct = (!expands).then(|| {
            self.in_language(name, arguments, wanted)
                .or_else(|| self.file_function(name, arguments, line))
        });
        if let Some(code) = direct.flatten() {
            return code;
        }
        if let Some(code) = self.provider_function(name, arguments).filter(|_| !expands) {
            return code;
        }
        let standard = STANDARD
            .iter()
            .find(|it| it.0 == name && !expands && it.1.len() == arguments.len() + 2);
        let own = PACKAGE
            .split(' ')
            .find_map(|entry| entry.strip_prefix(name)?.strip_prefix(':'));
        let other = match name {
            "concat" => Some("_>0"),
            "min" | "max" => Some("n>n"),
            _ => own.or(is_in_package(name).then_some("_>_")),
        };
        let Some((letters, result)) = standard
            .map(|it| it.1)
            .or(other)
            .and_then(|it| it.split_once('>'))
        else {
            return self.gap(line, &format!("the function {name} has no translation"));
        };
        let (mut codes, passes_type) = (
            Vec::new(),
            matches!(name, "merge" | "concat" | "coalesce" | "coalescelist"),
        );
        for (at, argument) in arguments.iter().enumerate() {
            let kind = match (letters.chars().nth(at).or(letters.chars().last()), wanted) {
                _ if expands && at + 1 == arguments.len() => Type::Dynamic,
                (_, Type::String | Type::Map(_) | Type::List(_)) if passes_type => wanted.clone(),
                (found, _) => letter(found.unwrap_or('_'), &Type::Dynamic),
            };
            codes.push(if name == "base64decode" {
                self.inline(argument, &kind)
            } else {
                self.value(argument, &kind)
            });
        }
        let all = match (expands, codes.split_last()) {
            (true, Some((last, []))) => last.text.clone(),
            (true, Some((last, first))) => format!(
                "{}([{}, {}])",
                member("list.Concat"),
                joined(first),
                last.text
            ),
            _ => joined(&codes),
        };
        let text = match (name, standard) {
            (_, Some((.., form))) => fill(form, &codes),
            ("concat", _) => format!("{}({all})", member("list.Concat")),
            ("min", _) => format!("{}({all})", member("list.Min")),
            ("max", _) => format!("{}({all})", member("list.Max")),
            _ => shorter(name, &codes)
                .filter(|_| !expands)
                .unwrap_or_else(|| call(name, &all)),
        };
        let kind = result_type(name, result, &codes, expands);
        Code::new(text, kind).or_null(matches!(
            name,
            "one" | "lookup" | "tonumber" | "tobool" | "jsondecode" | "yamldecode"
        ))
    }

    /// Translates a call of a provider's function with one argument. In pravo such a call is a
    /// field of its own, so its argument can't read the variable of a loop.
    fn provider_function(&mut self, name: &str, arguments: &[Expr]) -> Option<Code> {
        let (provider, function) = name.strip_prefix("provider::")?.split_once("::")?;
        let schema =
            (self.shared.job.schemas)(&self.folder.source(provider), Category::Function, function)?;
        let parameters = Vec::from_iter(schema.attributes.iter().filter(|it| !it.computed));
        let ([parameter], [argument]) = (&parameters[..], arguments) else {
            return None;
        };
        if self
            .bindings
            .iter()
            .any(|(bound, _)| mentions(argument, bound.split('.').next().unwrap_or(bound)))
        {
            return None;
        }
        let value = self.inline(argument, &parameter.kind.implied_type()).text;
        self.calls += 1;
        let (field, label) = (
            format!("{function}_{}", self.calls),
            self.label(&parameter.name),
        );
        let key = Instance {
            name: provider.to_owned(),
            alias: None,
        }
        .key();
        self.further_fields.push(format!(
            "call: {field}: {key}.#Function.{function} & {{{label}: {value}}}"
        ));
        Some(Code::new(
            format!("call.{field}.result"),
            schema.attribute("result")?.kind.implied_type(),
        ))
    }

    /// Translates the calls that the language has a form for.
    fn in_language(&mut self, name: &str, arguments: &[Expr], wanted: &Type) -> Option<Code> {
        Some(match (name, arguments) {
            ("sensitive" | "nonsensitive" | "ephemeralasnull" | "tomap", [only]) => {
                self.value(only, wanted)
            }
            ("tolist", [only]) => {
                let code = self.value(only, wanted);
                Code {
                    shape: Shape::Value(Type::List(Box::new(element_of(code.kind()).clone()))),
                    ..code
                }
            }
            // The name of the folder is a common part of names, and does not tie them to a machine.
            ("basename", [only]) if is_working_directory(only) => {
                let dir = &self.folder.dir;
                Code::new(quote(&dir.file_name()?.to_string_lossy()), Type::String)
            }
            ("merge", [base, overrides]) => self.merge_literal(base, overrides, wanted)?,
            ("tostring", [only]) => self.value(only, &Type::String),
            ("toset", [only]) if matches!(&*only.kind, Kind::Tuple(items) if items.iter().all(|it| it.0.as_str().is_some())) => {
                self.value(only, &Type::Set(Box::new(Type::String)))
            }
            ("can", [only]) => Code::new(
                format!("{} != _|_", self.value(only, &Type::Dynamic).operand(5)),
                Type::Bool,
            )
            .with_precedence(4),
            ("try", [_, ..]) => self.first_that_works(arguments, wanted),
            ("lookup", [map, key, rest @ ..]) if rest.len() < 2 => {
                let found = Expr::new(Kind::Index(map.clone(), key.clone()), map.line);
                self.first_that_works(&[&[found], rest].concat(), wanted)
            }
            ("keys", [only]) if matches!(&*only.kind, Kind::Get(..)) => {
                // Only the names of instances are read, so their secrets and unknown values play no
                // part.
                let code = self.expr(only, &Type::Dynamic);
                if !matches!(code.shape, Shape::Map(_)) {
                    return None;
                }
                let key = self.nested(|scope| scope.variable("key"));
                let names = format!("[for {key}, _ in {} {{{key}}}]", code.text);
                Code::new(
                    format!("{}({names})", member("list.SortStrings")),
                    Type::List(Box::new(Type::String)),
                )
            }
            ("length", [only]) => {
                let code = self.expr(only, &Type::Dynamic);
                let is_countable =
                    !matches!(code.shape, Shape::Value(Type::String | Type::Dynamic));
                Code::new(
                    if is_countable {
                        format!("len({})", code.text)
                    } else {
                        call("length", &format!("[{}]", code.text))
                    },
                    Type::Number,
                )
            }
            ("format", [pattern, values @ ..]) => {
                self.string(&interpolation(pattern.as_str()?, values)?)
            }
            _ => return None,
        })
    }
}

/// Returns true for `path.cwd`.
fn is_working_directory(expr: &Expr) -> bool {
    let Kind::Get(inner, name) = &*expr.kind else {
        return false;
    };
    name == "cwd" && matches!(&*inner.kind, Kind::Name(root) if root == "path")
}

/// Returns the parts of a `format` whose verbs are all `%s` or `%d`, the latter with any width.
fn interpolation(pattern: &str, values: &[Expr]) -> Option<Vec<Part>> {
    let mut pieces = pattern.split('%');
    let mut parts = vec![Part::Text(pieces.next()?.to_owned())];
    let mut values = values.iter();
    for piece in pieces {
        let (width, text) = piece.split_at(piece.find(|c: char| !c.is_ascii_digit())?);
        let (value, verb) = (values.next()?, text.get(..1)?);
        let value = match (width, verb) {
            ("", "s" | "d") => value.clone(),
            (_, "d") => {
                let template = format!("{{{{printf `%{width}d` .}}}}");
                let call = Kind::Call {
                    name: PRINTF.to_owned(),
                    arguments: vec![Expr::string(&template, value.line), value.clone()],
                    expands: false,
                };
                Expr::new(call, value.line)
            }
            _ => return None,
        };
        parts.extend([Part::Value(value), Part::Text(text[1..].to_owned())]);
    }
    values.next().is_none().then_some(parts)
}

/// Returns a form from the standard library, where the types show that it gives the same.
fn shorter(name: &str, codes: &[Code]) -> Option<String> {
    let is_strings =
        |code: &Code| matches!(code.kind(), Type::List(it) | Type::Set(it) if **it == Type::String);
    match (name, codes) {
        ("join", [_, items]) if is_strings(items) => Some(fill("@strings.Join($1, $0)", codes)),
        ("sort", [items]) if is_strings(items) => Some(fill("@list.SortStrings($0)", codes)),
        ("range", [_]) => Some(fill("@list.Range(0, $0, 1)", codes)),
        ("replace", [_, search, _])
            if search.text.starts_with('"')
                && !search.text.starts_with("\"/")
                && !search.text.contains("\\(") =>
        {
            Some(fill("@strings.Replace($0, $1, $2, -1)", codes))
        }
        ("toset", [items]) if matches!(items.kind(), Type::Set(_)) => Some(items.operand(PRIMARY)),
        _ => None,
    }
}

fn result_type(name: &str, result: &str, codes: &[Code], expands: bool) -> Type {
    let kinds = codes
        .iter()
        .filter(|code| !matches!(code.text.as_str(), "[]" | "{}" | "null"))
        .map(Code::kind);
    let element = || {
        Box::new(
            common(kinds.clone().map(element_of))
                .filter(|_| !expands)
                .unwrap_or(&Type::Dynamic)
                .clone(),
        )
    };
    match name {
        "merge" => Type::Map(element()),
        "concat" | "coalescelist" | "values" | "distinct" => Type::List(element()),
        "coalesce" => common(kinds)
            .filter(|_| !expands)
            .unwrap_or(&Type::Dynamic)
            .clone(),
        _ => letter(
            result.chars().next().unwrap_or('_'),
            codes.first().map_or(&Type::Dynamic, Code::kind),
        ),
    }
}
