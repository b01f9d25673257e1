//! Translates `for` expressions and splats, and the clauses that all loops begin with.

use super::references::ELEMENT;
use super::{any_child, element_of};
use crate::code::{Code, PRIMARY, Shape, member, quote};
use crate::scope::Scope;
use pravo_hcl::{Expr, Kind, Loop};
use pravo_model::Type;

/// The maximum number of keys for which a `merge` is written as a loop that skips each of them.
const MAX_OVERRIDES: usize = 3;

/// The head of a loop in CUE, and the code for its variables.
pub(crate) struct Clause {
    pub(crate) text: String,
    pub(crate) key: Code,
    pub(crate) value: Code,
}

/// Returns true if an expression has the name anywhere in it.
pub(super) fn mentions(expr: &Expr, name: &str) -> bool {
    matches!(&*expr.kind, Kind::Name(own) if own == name)
        || any_child(&expr.kind, |child| mentions(child, name))
}

fn is_empty(expr: &Expr) -> bool {
    match &*expr.kind {
        Kind::Tuple(items) => items.is_empty(),
        Kind::Object(entries) => entries.is_empty(),
        _ => false,
    }
}

impl Scope<'_> {
    /// Begins a loop. If its order matters, a map is read in the order of its keys, as in
    /// Terraform.
    pub(crate) fn clause(
        &mut self,
        collection: &Expr,
        names: (Option<&str>, &str),
        is_ordered: bool,
    ) -> Clause {
        // A loop over `c ? items : []` is a condition and a loop.
        if let Kind::Conditional(test, items, otherwise) = &*collection.kind
            && is_empty(otherwise)
        {
            let test = self.inline(test, &Type::Bool).text;
            let clause = self.clause(items, names, is_ordered);
            return Clause {
                text: format!("if {test} {}", clause.text),
                ..clause
            };
        }
        let source = self.nested(|scope| {
            scope.is_inline |= !collection.is_multiline;
            scope.expr(collection, &Type::Dynamic)
        });
        let (key_kind, element) = match &source.shape {
            Shape::List(element) => (Type::Number, (**element).clone()),
            Shape::Map(element) => (Type::String, (**element).clone()),
            Shape::Value(kind @ (Type::Map(_) | Type::Object(..))) => {
                (Type::String, Shape::Value(element_of(kind).clone()))
            }
            Shape::Value(Type::List(element)) => (Type::Number, Shape::Value((**element).clone())),
            _ => (
                Type::Dynamic,
                Shape::Value(element_of(source.kind()).clone()),
            ),
        };
        let is_set = matches!(source.kind(), Type::Set(_));
        let is_sorted = is_ordered && key_kind == Type::String;
        let source = if matches!(source.shape, Shape::Resource(..) | Shape::Module(_)) {
            self.plain(source)
        } else {
            source
        };
        let key = (!is_set && (names.0.is_some() || is_sorted))
            .then(|| self.variable(names.0.unwrap_or("key")));
        let is_simple = source.is_simple();
        let (value, source) = (self.variable(names.1), source.operand(PRIMARY));
        let may_be_null = self.is_cautious() && matches!(element, Shape::Value(_));
        let item = Code::shaped(&value, element).or_null(may_be_null);
        let text = match &key {
            Some(key) if is_sorted => {
                // A `let` would be shorter, but CUE refuses one that nothing reads.
                let map = if is_simple {
                    source.clone()
                } else {
                    self.variable("map")
                };
                let head = if is_simple {
                    String::new()
                } else {
                    format!("for {map} in [{source}] ")
                };
                let sort = member("list.SortStrings");
                let keys = format!("{sort}([for {key}, _ in {map} {{{key}}}])");
                format!("{head}for {key} in {keys} for {value} in [{map}[{key}]]")
            }
            Some(key) => format!("for {key}, {value} in {source}"),
            None => format!("for {value} in {source}"),
        };
        Clause {
            text,
            key: key.map_or(item.clone(), |key| Code::new(key, key_kind)),
            value: item,
        }
    }

    /// Begins a loop of HCL, and binds its variables.
    pub(super) fn bind_loop(&mut self, head: &Loop, reads_key: bool, is_ordered: bool) -> String {
        let key = head.key.as_deref().filter(|_| reads_key);
        let clause = self.clause(&head.collection, (key, &head.value), is_ordered);
        self.bindings
            .extend(key.map(|name| (name.to_owned(), clause.key)));
        self.bindings.push((head.value.clone(), clause.value));
        clause.text
    }

    pub(super) fn comprehension(&mut self, expr: &Expr, wanted: &Type) -> Code {
        let Kind::For {
            head,
            key,
            value,
            groups,
            condition,
        } = &*expr.kind
        else {
            return self.expr(expr, wanted);
        };
        self.nested(|scope| {
            let reads_key = head.key.as_ref().is_some_and(|name| mentions(expr, name));
            let mut clauses = scope.bind_loop(head, reads_key, key.is_none() || *groups);
            if let Some(condition) = condition {
                clauses += &format!(" if {}", scope.inline(condition, &Type::Bool).text);
            }
            let wanted = match wanted {
                Type::Object(..) => &Type::Dynamic,
                _ if *groups => element_of(element_of(wanted)),
                _ => element_of(wanted),
            };
            let item = scope.value(value, wanted);
            let inner = Box::new(item.kind().clone());
            match key {
                None => Code::new(
                    format!("[{clauses} {}]", braced(&item, value)),
                    Type::List(inner),
                ),
                Some(key) if *groups => {
                    let name = scope.inline(key, &Type::String).text;
                    let [all, a, b] = ["pairs", "pair", "other"].map(|name| scope.variable(name));
                    let values = format!("[for {b} in {all} if {b}[0] == {a}[0] {{{b}[1]}}]");
                    let pairs = format!("for {all} in [[{clauses} {{[{name}, {}]}}]]", item.text);
                    Code::new(
                        format!("{{{pairs} for {a} in {all} {{({a}[0]): {values}}}}}"),
                        Type::Map(Box::new(Type::List(inner))),
                    )
                }
                Some(key) => Code::new(
                    format!(
                        "{{{clauses} {{{}: {}}}}}",
                        scope.computed_label(key),
                        item.text
                    ),
                    Type::Map(inner),
                ),
            }
        })
    }

    /// Translates `merge(base, {…})` to a loop beside the fields. Returns `None` unless the keys of
    /// `overrides` are constant.
    pub(super) fn merge_literal(
        &mut self,
        base: &Expr,
        overrides: &Expr,
        wanted: &Type,
    ) -> Option<Code> {
        let Kind::Object(entries) = &*overrides.kind else {
            return None;
        };
        let keys: Vec<_> = entries
            .iter()
            .map(|it| it.key.as_str())
            .collect::<Option<_>>()?;
        if keys.is_empty() || keys.len() > MAX_OVERRIDES {
            return None;
        }
        let wanted = if matches!(wanted, Type::Map(_)) {
            wanted
        } else {
            &Type::Dynamic
        };
        let (source, fields) = (self.inline(base, wanted), self.value(overrides, wanted));
        let (source_type, fields_type) = (element_of(source.kind()), element_of(fields.kind()));
        let element = if source_type == fields_type {
            source_type
        } else {
            &Type::Dynamic
        };
        let (key, value, map) =
            self.nested(|scope| ["k", "v", "map"].map(|it| scope.variable(it)).into());
        let head = if source.may_be_null {
            format!(
                "for {map} in [{}] if {map} != null for {key}, {value} in {map}",
                source.text
            )
        } else {
            format!("for {key}, {value} in {}", source.operand(PRIMARY))
        };
        let tests = Vec::from_iter(keys.iter().map(|name| format!("{key} != {}", quote(name))));
        let rest = fields.text.strip_prefix('{')?;
        let (before, after) = if rest.starts_with('\n') {
            ("\n", "")
        } else {
            ("", ", ")
        };
        let copy = format!("{head} if {} {{({key}): {value}}}", tests.join(" && "));
        let kind = Type::Map(Box::new(element.clone()));
        Some(Code::new(format!("{{{before}{copy}{after}{rest}"), kind))
    }

    pub(super) fn splat(&mut self, source: &Expr, each: &Expr, wanted: &Type) -> Code {
        let source = self.expr(source, &Type::Dynamic);
        self.nested(|scope| {
            let (item, text) = (scope.variable("e"), source.operand(PRIMARY));
            // A splat takes null for an empty list, and any other single value for a list of one.
            let (clauses, element) = match &source.shape {
                Shape::List(element) => (format!("for {item} in {text}"), (**element).clone()),
                Shape::Value(Type::List(element) | Type::Set(element)) => {
                    let guard = if source.may_be_null {
                        format!("if {text} != null ")
                    } else {
                        String::new()
                    };
                    (
                        format!("{guard}for {item} in {text}"),
                        Shape::Value((**element).clone()),
                    )
                }
                Shape::Value(Type::Dynamic) => {
                    let flatten = member("list.FlattenN");
                    (
                        format!("for {item} in {flatten}([{text}], 1) if {item} != null"),
                        source.shape.clone(),
                    )
                }
                Shape::Value(_) => (
                    format!("for {item} in [{text}] if {item} != null"),
                    source.shape.clone(),
                ),
                _ => {
                    scope.bindings.push((ELEMENT.to_owned(), source.clone()));
                    let only = scope.value(each, element_of(wanted));
                    return Code::new(
                        format!("[{}]", only.text),
                        Type::List(Box::new(only.kind().clone())),
                    );
                }
            };
            scope
                .bindings
                .push((ELEMENT.to_owned(), Code::shaped(item, element)));
            let read = scope.value(each, element_of(wanted));
            Code::new(
                format!("[{clauses} {{{}}}]", read.text),
                Type::List(Box::new(read.kind().clone())),
            )
        })
    }
}

/// Returns the body of a comprehension. An object brings its own braces.
fn braced(code: &Code, source: &Expr) -> String {
    let is_object = matches!(
        *source.kind,
        Kind::Object(_) | Kind::For { key: Some(_), .. }
    ) && code.text.starts_with('{');
    if is_object {
        code.text.clone()
    } else {
        format!("{{{}}}", code.text)
    }
}
