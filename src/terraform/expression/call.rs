//! Evaluates calls. `try`, `can` and `convert` take expressions, and all other functions take
//! values.

use super::Evaluator;
use crate::error::{Error, Result, catch};
use crate::functions;
use crate::module::constraint::Constraint;
use crate::value::Value;
use pravo_hcl::{Expr, Kind};
use pravo_model::Type;

enum Callee<'a> {
    BuiltIn(&'static functions::Function),
    OfProvider(&'a str, &'a str),
}

impl<'a> Evaluator<'a> {
    pub(super) fn call(
        &mut self,
        call: &Expr,
        name: &str,
        arguments: &'a [Expr],
        expands: bool,
    ) -> Result<Value> {
        let scope = self
            .scope
            .ok_or_else(|| Error::invalid("a function is not allowed here"))?;
        let name = name.strip_prefix("core::").unwrap_or(name);
        let function = match name {
            "try" | "can" if expands => {
                return Err(Error::unsupported(&format!("... in a call of {name}")));
            }
            "try" | "can" => {
                let was_tried = std::mem::replace(&mut self.site.is_tried, true);
                let result = match name {
                    "try" => self.first_success(arguments),
                    _ => self.succeeds(arguments),
                };
                self.site.is_tried = was_tried;
                return result;
            }
            _ if self.site.is_tried && scope.rules().lacking_functions.contains(&name) => {
                let message = format!("the tool of this folder has no function {name}");
                let error = Error::invalid(message);

                // OpenTofu takes a type for a wrong reference, which nothing can catch.
                return Err(if name == "convert" {
                    error.fatal()
                } else {
                    error
                });
            }
            "convert" if !expands => return self.convert(arguments),
            _ => match name
                .strip_prefix("provider::")
                .and_then(|it| it.rsplit_once("::"))
            {
                Some((provider, function)) => Callee::OfProvider(provider, function),
                // A module may ask with `try` whether its tool has such a function.
                None if self.site.is_tried
                    && !scope.rules().has_opentofu_13
                    && name.starts_with("assume") =>
                {
                    functions::find(name)?;
                    return Err(crate::later::too_new(name, "OpenTofu 1.13"));
                }
                None => Callee::BuiltIn(functions::find(name)?),
            },
        };

        let mut values: Vec<Value> = arguments
            .iter()
            .map(|it| self.value(it))
            .collect::<Result<_>>()?;
        if let Some(last) = values.pop_if(|_| expands) {
            if last.may_be_unknown_sequence() {
                return Ok(Value::unknown(Type::Dynamic).marked(last.marks()));
            }
            let items = last
                .items()
                .ok_or_else(|| last.instead_of("a list before ..."))?;
            values.extend(items.iter().map(|item| item.clone().marked(last.marks())));
        }

        self.site.path.push(call.range.start);
        let result = match function {
            Callee::BuiltIn(function) => function.call(&values, scope, &self.site),
            Callee::OfProvider(provider, function) => {
                scope.call_provider(provider, function, &values)
            }
        };
        self.site.path.pop();

        result.map_err(|mut error| {
            let argument = error
                .take_argument()
                .and_then(|at| arguments.get(at).or(arguments.last()));
            let error = if error.has_span() {
                error
            } else {
                error.about(name)
            };
            error.through(self.span(argument.unwrap_or(call)))
        })
    }

    /// Evaluates `try`. An argument with an unknown part may still fail once that is known.
    fn first_success(&mut self, arguments: &'a [Expr]) -> Result<Value> {
        let mut last = Error::invalid("try needs an argument");
        for (at, argument) in arguments.iter().enumerate() {
            match catch(self.value(argument))? {
                Ok(value) if value.has_unknown() => {
                    self.trace_fallbacks(&arguments[at + 1..])?;
                    return Ok(Value::unknown(Type::Dynamic));
                }
                Ok(value) => return Ok(value),
                Err(error) if error.is_provisional => return Ok(Value::unknown(Type::Dynamic)),
                Err(error) => last = error.about("no argument of try succeeds"),
            }
        }
        Err(last)
    }

    /// Makes the further arguments of `try` its operands, since any of them may be its result.
    fn trace_fallbacks(&mut self, arguments: &'a [Expr]) -> Result<()> {
        if self.trace().is_some() {
            for argument in arguments {
                let _ = catch(self.value(argument))?;
            }
        }
        Ok(())
    }

    /// Evaluates `convert`, whose second argument is a type.
    fn convert(&mut self, arguments: &'a [Expr]) -> Result<Value> {
        let [value, kind] = arguments else {
            return Err(Error::invalid("convert takes a value and a type"));
        };
        let constraint = Constraint::read(self.span(kind).source(), kind)?;
        let converted = constraint.apply(&self.value(value)?);
        converted.map_err(|error| error.about("convert").at(self.span(value)))
    }

    /// Evaluates `can`.
    fn succeeds(&mut self, arguments: &'a [Expr]) -> Result<Value> {
        let [argument] = arguments else {
            return Err(Error::invalid("can takes one argument"));
        };
        Ok(match catch(self.value(argument))? {
            Ok(value) if value.has_unknown() => Value::unknown(Type::Bool),
            Err(error) if error.is_provisional => Value::unknown(Type::Bool),
            result => result.is_ok().into(),
        })
    }
}

/// Returns the calls in an expression whose functions do not exist, each with its error.
pub(crate) fn unknown_functions(expr: &Expr) -> Vec<(&Expr, Error)> {
    let mut found = Vec::new();
    let mut open = vec![expr];
    while let Some(expr) = open.pop() {
        if let Kind::Call { name, .. } = &*expr.kind {
            let name = name.strip_prefix("core::").unwrap_or(name);
            let is_special = matches!(name, "try" | "can" | "convert") || name.contains("::");
            if !is_special && let Err(error) = functions::find(name) {
                found.push((expr, error));
            }
        }
        for_each_operand(expr, &mut |operand| open.push(operand));
    }
    found
}

/// Calls a function with each expression directly inside this one that gives a value.
pub(super) fn for_each_operand<'a>(expr: &'a Expr, visit: &mut dyn FnMut(&'a Expr)) {
    match &*expr.kind {
        Kind::Call {
            name, arguments, ..
        } if name.trim_start_matches("core::") == "convert" => {
            arguments.iter().take(1).for_each(visit);
        }
        other => other.for_each_child(visit),
    }
}
