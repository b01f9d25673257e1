//! Evaluates operators and conditionals.

use super::Evaluator;
use crate::codes;
use crate::convert::{convert, require};
use crate::error::{Error, Result, catch};
use crate::types;
use crate::value::{Value, equals};
use pravo_hcl::{Expr, Kind};
use pravo_model::Type;

impl<'a> Evaluator<'a> {
    pub(super) fn unary(&mut self, sign: char, operand: &'a Expr) -> Result<Value> {
        let operand = self.typed(operand, &unary_type(sign))?;
        let result: Value = match (operand.as_bool(), operand.as_number()) {
            (Some(flag), _) => (!flag).into(),
            (_, Some(number)) => number.negate().into(),
            _ => Value::unknown(unary_type(sign)).not_null(),
        };
        Ok(result.marked(operand.marks()))
    }

    pub(super) fn binary(&mut self, sign: &str, left: &'a Expr, right: &'a Expr) -> Result<Value> {
        match sign {
            "&&" | "||" => self.logical(sign == "||", left, right),
            "==" | "!=" => {
                let left = self.value(left)?;
                let right = self.value(right)?;
                let result = equals(&left, &right).map(|is_equal| is_equal == (sign == "=="));

                // A comparison with null reveals nothing about the elements.
                let marks = if left.is_null() || right.is_null() {
                    left.marks().union(right.marks())
                } else {
                    left.all_marks().union(right.all_marks())
                };
                Ok(Value::maybe(result).not_null().marked(marks))
            }
            _ => {
                let left = self.typed(left, &Type::Number)?;
                let right = self.typed(right, &Type::Number)?;
                Ok(numeric(sign, &left, &right)?
                    .marked(left.marks())
                    .marked(right.marks()))
            }
        }
    }

    /// Evaluates `&&` or `||`. An operand that equals `decisive` is the result, whatever is wrong
    /// with the other.
    fn logical(&mut self, decisive: bool, left: &'a Expr, right: &'a Expr) -> Result<Value> {
        let left = self.logical_operand(left, decisive)?;
        let right = self.logical_operand(right, decisive)?;
        let sound = || left.iter().chain(&right);
        let marks = sound().map(Value::marks).collect();

        if sound().any(|operand| operand.as_bool() == Some(decisive)) {
            return Ok(Value::from(decisive).marked(marks));
        }

        let may_decide = right
            .as_ref()
            .map_or_else(|error| error.is_provisional, Value::is_unknown);
        let left = left.map_err(|mut error| {
            if may_decide {
                error.is_provisional = true;
                self.note_skipped_text();
            }
            error
        })?;
        let result = if left.is_unknown() { left } else { right? };
        Ok(result.untraced().not_null().marked(marks))
    }

    /// Returns an operand, or the error that the other one may still make irrelevant.
    fn logical_operand(&mut self, expr: &'a Expr, decisive: bool) -> Result<Result<Value>> {
        let operand = match catch(self.value(expr))? {
            Ok(value) => convert(&value, &Type::Bool).map_err(|error| error.at(self.span(expr)))?,
            Err(error) => return Ok(Err(error)),
        };

        // `&&` takes null for false, while `||` refuses it.
        if operand.is_null() && !decisive {
            return Ok(Ok(Value::from(false).marked(operand.marks())));
        }
        Ok(require(&operand, &Type::Bool).map_err(|error| error.at(self.span(expr))))
    }

    /// Evaluates `condition ? then : otherwise`. Both sides have a say in the type and the marks.
    pub(super) fn conditional(
        &mut self,
        condition: &'a Expr,
        then: &'a Expr,
        otherwise: &'a Expr,
    ) -> Result<Value> {
        let condition = self.typed(condition, &Type::Bool)?;
        let choice = condition.as_bool();
        let then = if choice == Some(true) {
            self.value(then)?
        } else {
            self.not_taken(then)?
        };
        let otherwise = if choice == Some(false) {
            self.value(otherwise)?
        } else {
            self.not_taken(otherwise)?
        };

        let kind = result_type(&then, &otherwise)?;
        let is_type_open = kind.has_dynamic();
        let mut result = match choice {
            Some(true) => convert(&then, &kind)?,
            Some(false) => convert(&otherwise, &kind)?,
            None if then.is_null() && otherwise.is_null() => Value::null(kind),
            None => Value::either(&then, &otherwise, kind),
        };
        if is_type_open && then.has_unknown() && otherwise.has_unknown() {
            result = result.untraced();
        }

        Ok(result
            .marked(condition.marks())
            .marked(then.marks())
            .marked(otherwise.marks()))
    }

    /// Evaluates a side of a conditional whose errors do not count. A part that fails is an unknown
    /// of the type that its text shows.
    fn not_taken(&mut self, expr: &'a Expr) -> Result<Value> {
        let result = match &*expr.kind {
            Kind::Tuple(items) => self.tuple(items.iter().map(|(item, _)| item), Self::not_taken),
            Kind::Object(entries) => self.object(entries, Self::not_taken),
            _ => self.value(expr),
        };
        let kind = match &*expr.kind {
            Kind::Template(_) if !expr.is_bare_interpolation => Type::String,
            Kind::Unary(sign, _) => unary_type(*sign),
            Kind::Binary(sign, ..) => binary_type(sign),
            _ => Type::Dynamic,
        };
        Ok(catch(result)?.unwrap_or_else(|_| Value::unknown(kind)))
    }
}

fn unary_type(sign: char) -> Type {
    if sign == '!' {
        Type::Bool
    } else {
        Type::Number
    }
}

fn binary_type(sign: &str) -> Type {
    match sign {
        "+" | "-" | "*" | "/" | "%" => Type::Number,
        _ => Type::Bool,
    }
}

fn numeric(sign: &str, left: &Value, right: &Value) -> Result<Value> {
    let Some((left, right)) = left.as_number().zip(right.as_number()) else {
        let known = compare_bounds(sign, left, right);
        return Ok(known.map_or_else(|| Value::unknown(binary_type(sign)).not_null(), Value::from));
    };
    Ok(match sign {
        "+" => left.add(right)?.into(),
        "-" => left.add(&right.negate())?.into(),
        "*" => left.multiply(right)?.into(),
        "/" => left.divide(right)?.into(),
        "%" => left.remainder(right)?.into(),
        "<" => left.compare(right).is_lt().into(),
        ">" => left.compare(right).is_gt().into(),
        "<=" => (left.compare(right).is_lt() || left.equals(right)).into(),
        ">=" => (left.compare(right).is_gt() || left.equals(right)).into(),
        _ => return Err(Error::unsupported(&format!("the operator {sign}"))),
    })
}

/// Returns the result of a comparison if the bounds of the two numbers do not overlap.
fn compare_bounds(sign: &str, left: &Value, right: &Value) -> Option<bool> {
    let left = left.bounds()?;
    let right = right.bounds()?;
    let is_less = left.1 < right.0;
    let is_greater = right.1 < left.0;

    match sign {
        _ if !is_less && !is_greater => None,
        "<" | "<=" => Some(is_less),
        ">" | ">=" => Some(is_greater),
        _ => None,
    }
}

fn result_type(then: &Value, otherwise: &Value) -> Result<Type> {
    for (side, other) in [(then, otherwise), (otherwise, then)] {
        if side.is_untyped() {
            return Ok(if side.is_null() {
                other.kind()
            } else {
                Type::Dynamic
            });
        }
    }

    let kinds = [then.kind(), otherwise.kind()];
    types::unify(&kinds).ok_or_else(|| {
        // The keys of a secret may be secrets too.
        let difference = if then.all_marks().union(otherwise.all_marks()).is_empty() {
            super::mismatch::describe(&kinds[0], &kinds[1])
        } else {
            kinds.each_ref().map(types::noun).join(" and ")
        };
        Error::new(
            codes::WRONG_TYPE,
            format!("the two results have no type in common: {difference}"),
        )
    })
}
