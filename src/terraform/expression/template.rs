//! Evaluates strings with interpolations and directives.

use super::Evaluator;
use super::loops::Influence;
use crate::error::{Result, catch};
use crate::limits::check_bytes;
use crate::value::Value;
use pravo_hcl::Part;
use pravo_model::Type;

/// A string that is being put together.
#[derive(Default)]
struct Rendered {
    text: String,
    influence: Influence,
    /// The length of the text before the first part that is unknown.
    known_length: Option<usize>,
}

impl<'a> Evaluator<'a> {
    /// Evaluates a template. A bare `"${x}"` is the value itself, whatever its type.
    pub(super) fn template(&mut self, parts: &'a [Part], is_bare: bool) -> Result<Value> {
        if let ([Part::Value(only)], true) = (parts, is_bare) {
            return self.value(only);
        }

        let mut out = Rendered::default();
        self.render(parts, &mut out)?;
        let result = match out.known_length {
            Some(length) => Value::starting_with(&out.text[..length]),
            None => out.text.into(),
        };
        Ok(result.marked(out.influence.marks))
    }

    /// Evaluates an interpolation. OpenTofu does not convert an unknown value, whatever its type.
    fn interpolated(&mut self, expr: &'a pravo_hcl::Expr) -> Result<Value> {
        let value = self.value(expr)?;
        let converted = super::require(&value, &Type::String);
        match (converted.map_err(|it| it.at(self.span(expr))), self.scope) {
            (Err(error), Some(scope)) if value.is_unknown() && !self.site.is_tried => {
                scope.doubt(error)?;
                Ok(Value::unknown(Type::String).marked(value.marks()))
            }
            (converted, _) => converted,
        }
    }

    /// Renders a branch of `%{if}`. One that is not taken gives only its marks.
    fn branch(&mut self, parts: &'a [Part], is_taken: bool, out: &mut Rendered) -> Result<()> {
        if is_taken {
            return self.render(parts, out);
        }

        let mut unused = Rendered::default();
        let _ = catch(self.render(parts, &mut unused))?;
        out.influence.marks = out.influence.marks.union(unused.influence.marks);
        Ok(())
    }

    fn render(&mut self, parts: &'a [Part], out: &mut Rendered) -> Result<()> {
        for part in parts {
            let start = out.text.len();
            match part {
                Part::Text(text) => out.text.push_str(text),
                Part::Value(expr) => {
                    let value = self.interpolated(expr)?;
                    out.influence.add(&value);
                    out.text.extend(value.as_str());
                }
                Part::If(condition, then, otherwise) => {
                    let condition = self.typed(condition, &Type::Bool)?;
                    out.influence.add(&condition);
                    self.branch(then, condition.as_bool() == Some(true), out)?;
                    self.branch(otherwise, condition.as_bool() == Some(false), out)?;
                }
                Part::For(head, body) => {
                    let influence =
                        self.each(head, None, &mut |evaluator| evaluator.render(body, out))?;
                    out.influence.join(influence);
                }
            }

            if out.influence.is_unknown {
                out.known_length = Some(out.known_length.map_or(start, |it| it.min(start)));
            }
            check_bytes(out.text.len())?;
        }
        Ok(())
    }
}
