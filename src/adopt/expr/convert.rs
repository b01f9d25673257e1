//! Converts values where Terraform would, and turns resources into plain values.

use crate::code::{Code, MISSING, PRIMARY, Shape, call, quote};
use crate::scope::Scope;
use pravo_model::Type;

/// Returns the type of a collection's elements.
pub(crate) fn element_of(kind: &Type) -> &Type {
    match kind {
        Type::List(inner) | Type::Set(inner) | Type::Map(inner) => inner,
        Type::Object(fields, _) => super::common(fields.values()).unwrap_or(&Type::Dynamic),
        _ => &Type::Dynamic,
    }
}

/// Returns the type of an object's attribute, or of a map's value.
pub(crate) fn field_of<'a>(kind: &'a Type, name: &str) -> &'a Type {
    match kind {
        Type::Object(fields, _) => fields.get(name).unwrap_or(&Type::Dynamic),
        other => element_of(other),
    }
}

/// Returns true if an object type lets an attribute be left out.
pub(super) fn is_optional(kind: &Type, name: &str) -> bool {
    matches!(kind, Type::Object(_, optional) if optional.iter().any(|it| it == name))
}

/// Returns what is known of a value that has one of two types.
pub(super) fn either(a: &Type, b: &Type) -> Type {
    let inner = || Box::new(either(element_of(a), element_of(b)));
    match (a, b) {
        _ if a == b => a.clone(),
        (Type::Set(_), Type::Set(_) | Type::List(_)) | (Type::List(_), Type::Set(_)) => {
            Type::Set(inner())
        }
        (Type::List(_), Type::List(_)) => Type::List(inner()),
        (Type::Map(_) | Type::Object(..), Type::Map(_) | Type::Object(..)) => Type::Map(inner()),
        _ => Type::Dynamic,
    }
}

impl Scope<'_> {
    /// Replaces resources by their attributes, and modules by their outputs.
    pub(crate) fn plain(&mut self, code: Code) -> Code {
        match &code.shape {
            Shape::Value(_) => code,
            Shape::Resource(schema, _) => {
                let kind = schema
                    .as_ref()
                    .map_or(Type::Dynamic, |block| block.implied_type());
                Code::new(format!("{}.$state", code.text), kind)
            }
            Shape::Module(_) => Code::new(
                format!("{}.outputs", code.text),
                Type::Map(Box::new(Type::Dynamic)),
            ),
            Shape::List(inner) => self.each(&code, inner, false, Self::plain),
            Shape::Map(inner) => self.each(&code, inner, true, Self::plain),
        }
    }

    /// Returns a list or a map with each element changed, or itself if `change` changes nothing.
    fn each(
        &mut self,
        code: &Code,
        element: &Shape,
        is_map: bool,
        change: impl FnOnce(&mut Self, Code) -> Code,
    ) -> Code {
        self.nested(|scope| {
            let (key, item) = (scope.variable("key"), scope.variable("item"));
            let changed = change(
                scope,
                Code::shaped(&item, element.clone()).or_null(scope.is_cautious()),
            );
            let inner = Box::new(changed.kind().clone());
            let shape = Shape::Value(if is_map {
                Type::Map(inner)
            } else {
                Type::List(inner)
            });
            if changed.text == item {
                return Code {
                    shape,
                    ..code.clone()
                };
            }
            scope.unless_null(code, shape, |source| {
                if is_map {
                    format!(
                        "{{for {key}, {item} in {source} {{({key}): {}}}}}",
                        changed.text
                    )
                } else {
                    format!("[for {item} in {source} {{{}}}]", changed.text)
                }
            })
        })
    }

    /// Returns the result of `make` for a value, or null if that is null.
    fn unless_null(
        &mut self,
        code: &Code,
        shape: Shape,
        make: impl FnOnce(&str) -> String,
    ) -> Code {
        let text = if code.may_be_null {
            let given = self.variable("given");
            format!(
                "[for {given} in [{}] if {given} != null {{{}}}, null][0]",
                code.text,
                make(&given)
            )
        } else {
            make(&code.operand(PRIMARY))
        };
        Code::shaped(text, shape).or_null(code.may_be_null)
    }

    /// Converts a plain value. One of unknown type is converted only by a cautious translation.
    pub(crate) fn convert(&mut self, code: Code, wanted: &Type) -> Code {
        let is_cautious = self.is_cautious();
        let by = |function: &str| {
            Code::new(call(function, &format!("[{}]", code.text)), wanted.clone())
                .or_null(code.may_be_null)
        };
        match (code.kind(), wanted) {
            (_, Type::Dynamic) => code,
            (own, _)
                if own == wanted
                    || matches!(code.text.as_str(), "null" | MISSING | "[]" | "{}") =>
            {
                Code {
                    shape: Shape::Value(wanted.clone()),
                    ..code
                }
            }
            (Type::Dynamic, _) if !is_cautious => Code {
                shape: Shape::Value(wanted.clone()),
                ..code
            },
            (Type::Number | Type::Bool, Type::String)
                if !code.may_be_null && !code.text.contains('\n') =>
            {
                Code::new(format!("\"\\({})\"", code.text), Type::String)
            }
            (_, Type::String) => by("tostring"),
            (_, Type::Number) => by("tonumber"),
            (_, Type::Bool) => by("tobool"),
            (own, Type::List(inner) | Type::Set(inner) | Type::Map(inner)) => {
                let element = Shape::Value(element_of(own).clone());
                let is_map = matches!(wanted, Type::Map(_));
                let mut all = self.each(&code, &element, is_map, |scope, item| {
                    scope.convert(item, inner)
                });
                if matches!(
                    (own, wanted, &**inner),
                    (
                        Type::List(_) | Type::Dynamic,
                        Type::Set(_),
                        Type::String | Type::Number
                    )
                ) {
                    all = self.nested(|scope| {
                        scope.unless_null(&all, all.shape.clone(), |it| {
                            call("toset", &format!("[{it}]"))
                        })
                    });
                }
                Code {
                    shape: Shape::Value(wanted.clone()),
                    ..all
                }
            }
            (_, Type::Object(..)) => self.nested(|scope| scope.copy_object(&code, wanted)),
            (_, Type::Tuple(_)) => code,
        }
    }

    /// Copies the attributes that an object type names. The copy is open, so it can take defaults.
    fn copy_object(&mut self, code: &Code, wanted: &Type) -> Code {
        let Type::Object(fields, optional) = wanted else {
            return code.clone();
        };
        let (key, item, mut same, mut parts) = (
            self.variable("key"),
            self.variable("item"),
            Vec::new(),
            Vec::new(),
        );
        for (name, kind) in fields {
            let own = Code::new(&item, field_of(code.kind(), name).clone());
            let is_absent =
                matches!(code.kind(), Type::Object(known, _) if !known.contains_key(name));
            let converted = self.convert(
                own.or_null(!optional.contains(name) && self.is_cautious()),
                kind,
            );
            let guard = if optional.contains(name) {
                format!(" if {item} != null")
            } else {
                String::new()
            };
            match converted.text == item {
                _ if is_absent => {}
                true if !guard.is_empty() => same.push(quote(name)),
                _ => parts.push(format!(
                    "if {key} == {}{guard} {{({key}): {}}}",
                    quote(name),
                    converted.text
                )),
            }
        }
        if !same.is_empty() {
            let contains = crate::code::member("list.Contains");
            parts.push(format!(
                "if {contains}([{}], {key}) if {item} != null {{({key}): {item}}}",
                same.join(", ")
            ));
        }
        let body = self.enclose(['{', '}'], &parts, parts.len() > 1);
        self.unless_null(code, Shape::Value(wanted.clone()), |source| {
            format!("{{for {key}, {item} in {source} {body}}}")
        })
    }
}
