//! Evaluates calls. `try` and `can` take expressions, and all other functions take values.

use super::{Evaluator, Names};
use crate::error::{Error, Result, catch};
use crate::functions;
use crate::value::Value;
use pravo_hcl::Expr;
use pravo_state::Type;

impl<'a> Evaluator<'a> {
    pub(super) fn call(
        &mut self,
        call: &Expr,
        name: &str,
        arguments: &'a [Expr],
        expands: bool,
    ) -> Result<Value> {
        let depth = match self.names {
            Names::Constant => return Err(Error::invalid("a function is not allowed here")),
            Names::Module(_) => 0,
            Names::Template(_, depth) => depth,
        };
        let name = name.strip_prefix("core::").unwrap_or(name);
        let function = match name {
            "try" | "can" if expands => {
                return Err(Error::unsupported(&format!("... in a call of {name}")));
            }
            "try" => return self.first_success(arguments),
            "can" => return self.succeeds(arguments),
            _ => functions::find(name)?,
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

        function
            .call(&values, self.host, depth)
            .map_err(|mut error| {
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
        for argument in arguments {
            match catch(self.value(argument))? {
                Ok(value) if value.has_unknown() => return Ok(Value::unknown(Type::Dynamic)),
                Ok(value) => return Ok(value),
                Err(error) if error.is_provisional => return Ok(Value::unknown(Type::Dynamic)),
                Err(error) => last = error.about("no argument of try succeeds"),
            }
        }
        Err(last)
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
