//! Translates `try` and `lookup`, which take the first of several values that does not fail.

use super::convert::either;
use super::{any_child, can_fail};
use crate::code::{Code, DISJUNCTION, UNARY};
use crate::scope::Scope;
use pravo_hcl::{Expr, Kind};
use pravo_model::Type;

impl Scope<'_> {
    /// Translates a choice among expressions, of which there must be at least one.
    pub(super) fn first_that_works(&mut self, choices: &[Expr], wanted: &Type) -> Code {
        let (mut tests, mut codes, mut is_typed) = (Vec::new(), Vec::new(), true);
        for choice in choices {
            let code = self.expr(choice, wanted);
            let code = self.plain(code);
            is_typed &= !codes.is_empty() || is_fully_known(code.kind());
            tests.push(format!("{} != _|_", code.operand(5)));
            codes.push(self.convert(code, wanted));
        }
        let kind = codes[1..].iter().fold(codes[0].kind().clone(), common_type);
        let may_be_null = codes.iter().any(|code| code.may_be_null);
        let code = match (choices, &codes[..]) {
            ([_], _) => return codes.remove(0),
            // `*a | b` loses a default inside of `b`, and gives `b` if `a` has the wrong type.
            ([_, literal], [first, second]) if is_typed && !has_reference(literal) => {
                let text = format!("*{} | {}", first.operand(UNARY + 1), second.operand(1));
                Code::new(text, kind).with_precedence(DISJUNCTION)
            }
            _ => {
                let element = |(at, code): (usize, &Code)| {
                    if at + 1 == choices.len() && !can_fail(&choices[at]) {
                        code.text.clone()
                    } else {
                        format!("if {} {{{}}}", tests[at], code.text)
                    }
                };
                let elements = Vec::from_iter(codes.iter().enumerate().map(element));
                Code::new(format!("[{}][0]", elements.join(", ")), kind)
            }
        };
        code.or_null(may_be_null)
    }
}

/// Returns the type of a value that has the type `first`, or else is `second`.
fn common_type(first: Type, second: &Code) -> Type {
    match second.text.as_str() {
        "[]" if first == Type::Dynamic => second.kind().clone(),
        "null" | "[]" | "{}" => first,
        _ => either(&first, second.kind()),
    }
}

fn has_reference(expr: &Expr) -> bool {
    matches!(*expr.kind, Kind::Name(_)) || any_child(&expr.kind, has_reference)
}

fn is_fully_known(kind: &Type) -> bool {
    match kind {
        Type::Dynamic => false,
        Type::List(inner) | Type::Set(inner) | Type::Map(inner) => is_fully_known(inner),
        Type::Object(fields, _) => fields.values().all(is_fully_known),
        _ => true,
    }
}
