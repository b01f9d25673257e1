//! The code of an evaluation error, and the advice that follows from its reason alone.
//!
//! No advice repeats a value, which may be a secret.

use crate::codes;
use pravo_cue::print::Reason;
use pravo_model::diagnostic::tokens::{Kind, tokens};

/// Returns the code for a reason.
pub(super) fn code(reason: &Reason) -> &'static str {
    match reason {
        Reason::Conflict { types: Some(_), .. }
        | Reason::WrongType { .. }
        | Reason::Operands { .. }
        | Reason::NotIterable(_)
        | Reason::NotCallable => codes::WRONG_TYPE,
        Reason::Conflict { .. }
        | Reason::OutOfBound(_)
        | Reason::Unsatisfied { .. }
        | Reason::ListLengths
        | Reason::NoAlternative => codes::CONFLICT,
        Reason::NotAllowed => codes::UNKNOWN_FIELD,
        Reason::Required => codes::MISSING_FIELD,
        Reason::Undefined(_) | Reason::OutOfRange => codes::UNDEFINED_FIELD,
        Reason::Unresolved => codes::UNKNOWN_NAME,
        Reason::Incomplete => codes::NOT_CONCRETE,
        Reason::StructuralCycle => codes::CYCLE,
        Reason::InInterpolation(cause) | Reason::InCall(cause) => code(cause),
        _ => codes::INVALID,
    }
}

/// Returns the advice for a reason.
pub(super) fn advice(reason: &Reason) -> Option<String> {
    let text = match reason {
        Reason::Conflict { types: None, .. } => {
            "a second value never overrides the first; remove or rename one, or make it a default \
             with a star, as in *2 | int"
        }
        Reason::Conflict {
            values,
            types: Some([one, other]),
        } => {
            if is_value(&values[0]) {
                conversion(one, other)?
            } else {
                conversion(other, one)?
            }
        }
        Reason::WrongType { found, wanted } if wanted == "bool" && found != "bytes" => {
            "a condition has to be true or false; compare the value, as in x != \"\" or len(x) > 0"
        }
        Reason::WrongType { found, wanted } => conversion(found, wanted)?,
        Reason::Operands { operator, types } => for_operands(operator, types)?,
        Reason::ListLengths => {
            "a second list neither replaces nor extends the first; join them with list.Concat([a, \
             b]), or make one a default: *[…] | [...]"
        }
        Reason::NotIterable(kind) if is_number(kind) => {
            "to count, import \"list\" and write: for i in list.Range(0, n, 1) {…}"
        }
        Reason::NotIterable(_) => "a loop goes over a list or a struct: for x in [a, b] {…}",
        Reason::NotCallable => {
            "only built-in functions can be called; fill in a definition with &, as in #Name & {…} \
             or (terraform.#merge & {args: [a, b]}).result, and make a string with \"\\(x)\""
        }
        Reason::OutOfRange => {
            "indexes start at 0; to fall back on a default, write *l[i] | default"
        }
        Reason::Undefined(_) => {
            "check the name; pravo schema TYPE lists the attributes of a resource. A field that may \
             be absent needs a default: *x.name | default"
        }
        Reason::StructuralCycle => {
            "the value contains itself; if a label hides the name that you mean, put the label in \
             quotes"
        }
        Reason::InInterpolation(cause) => match &**cause {
            Reason::WrongType { found, .. } => conversion(found, "string")?,
            other => return advice(other),
        },
        Reason::InCall(cause) => return advice(cause),
        _ => return None,
    };
    Some(text.to_owned())
}

/// Returns true unless a text is a type or a bound.
fn is_value(text: &str) -> bool {
    tokens(text).next().is_some_and(|first| match first.kind {
        Kind::Word => ["true", "false", "null"].contains(&first.text),
        Kind::Sign => {
            ["-", "[", "{"].contains(&first.text)
                && !text.starts_with("[...")
                && !text.starts_with("{[")
        }
        _ => true,
    })
}

fn is_number(kind: &str) -> bool {
    matches!(kind, "int" | "float" | "number")
}

/// Says how to get a value of one type from a value of another.
fn conversion(found: &str, wanted: &str) -> Option<&'static str> {
    Some(match (found, wanted) {
        ("string", _) if is_number(wanted) => {
            "write a number without quotes, or convert the string with strconv.Atoi(x)"
        }
        ("string", "bool") => "write true or false without quotes, or compare: x == \"true\"",
        (_, "bool") => "write true or false, or a comparison such as x != 0",
        ("bytes", "string") => {
            "single quotes make bytes; write a string in double quotes, or convert with \"\\(x)\""
        }
        ("int" | "float" | "number" | "bool", "string") => {
            "CUE converts nothing by itself; put the value in quotes, or interpolate it: \"\\(x)\""
        }
        ("list", "string") => {
            "take one element with x[0], or make a string: strings.Join(x, \",\"), json.Marshal(x)"
        }
        ("struct", "string") => "read one of its fields, or make JSON with json.Marshal(x)",
        ("float", "int") => "/ gives a fraction; divide whole numbers with div(a, b)",
        ("null", _) => {
            "to set a field only sometimes, put it in a condition: if x != null {name: x}"
        }
        ("list" | "struct", _) if is_number(wanted) => "for the number of elements, write len(x)",
        (_, "list") => "a list is written in brackets: [a, b]",
        (_, "struct") => "a map or an object is written in braces: {name: value}",
        _ => return None,
    })
}

fn for_operands(operator: &str, [left, right]: &[String; 2]) -> Option<&'static str> {
    let has = |kind: &str| left == kind || right == kind;
    Some(match operator {
        "+" if has("struct") => "join structs with a & b, or with terraform.#merge to override",
        "+" if has("list") => "join lists with list.Concat([a, b])",
        "+" if has("string") => {
            "join text by interpolation, \"\\(a)\\(b)\", or convert a string with strconv.Atoi(x)"
        }
        "&&" | "||" => "&& and || take only booleans; unify with &, and give a default with *a | b",
        _ if has("string") => "convert a string to a number with strconv.Atoi(x)",
        _ => return None,
    })
}
