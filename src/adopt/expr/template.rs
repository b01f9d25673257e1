//! Translates strings with interpolations and directives.

use crate::code::{Code, escape, member};
use crate::scope::Scope;
use pravo_hcl::Part;
use pravo_model::Type;

impl Scope<'_> {
    pub(super) fn template(&mut self, parts: &[Part], wanted: &Type) -> Code {
        // "${x}" is x itself, whatever its type.
        if let [Part::Value(only)] = parts {
            return self.expr(only, wanted);
        }
        self.string(parts)
    }

    pub(super) fn string(&mut self, parts: &[Part]) -> Code {
        let has_lines =
            |part: &Part| matches!(part, Part::Text(text) if text.trim_end().contains('\n'));
        let ends = parts
            .iter()
            .filter(|part| matches!(part, Part::Text(text) if text.contains('\n')));
        let is_block = !self.is_inline && (parts.iter().any(has_lines) || ends.count() > 1);
        let text = self.nested(|scope| {
            scope.is_inline = true;
            String::from_iter(parts.iter().map(|part| scope.part(part, is_block)))
        });
        Code::new(
            if is_block {
                format!("\"\"\"\n{text}\n\"\"\"")
            } else {
                format!("\"{text}\"")
            },
            Type::String,
        )
    }

    fn part(&mut self, part: &Part, is_block: bool) -> String {
        let code = match part {
            Part::Text(text) => return escape(text, is_block),
            Part::Value(value) => {
                let code = self.value(value, &Type::Dynamic).text;
                // A constant, such as path.module, becomes part of the text.
                match code
                    .strip_prefix('"')
                    .and_then(|rest| rest.strip_suffix('"'))
                {
                    Some(text) if !text.contains(['"', '\\']) => return text.to_owned(),
                    _ => code,
                }
            }
            Part::If(condition, then, otherwise) => {
                let test = self.value(condition, &Type::Bool);
                let (then, negated) = (self.string(then).text, test.operand(crate::code::PRIMARY));
                let otherwise = match self.string(otherwise).text {
                    text if text.contains("\\(") => format!("if !{negated} {{{text}}}"),
                    text => text,
                };
                format!("[if {} {{{then}}}, {otherwise}][0]", test.text)
            }
            Part::For(head, body) => self.nested(|scope| {
                let clause = scope.bind_loop(head, true, true);
                format!(
                    "{}([{clause} {{{}}}], \"\")",
                    member("strings.Join"),
                    scope.string(body).text
                )
            }),
        };
        format!("\\({code})")
    }
}
