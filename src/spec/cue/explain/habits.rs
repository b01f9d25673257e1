//! Finds the syntax of Terraform and of other languages in a file that does not load.
//!
//! CUE's parser often stumbles only some tokens later, and then several times. These rules name the
//! cause instead.

use super::text::Text;
use pravo_model::diagnostic::tokens::Kind;

/// The words that begin a clause or a declaration.
const KEYWORDS: [&str; 10] = [
    "else",
    "fallback",
    "for",
    "if",
    "import",
    "in",
    "let",
    "otherwise",
    "package",
    "try",
];

/// The advice for choosing between two values.
const CHOICE: &str =
    "write [if condition {a}, b][0], or put the whole field in a condition: if condition {name: a}";

/// A piece of text that is not CUE.
pub(super) struct Habit {
    /// The index of its token.
    pub(super) at: usize,
    pub(super) message: &'static str,
    pub(super) help: String,
}

fn habit(at: usize, message: &'static str, help: impl Into<String>) -> Option<Habit> {
    Some(Habit {
        at,
        message,
        help: help.into(),
    })
}

/// Returns the first habit of each line, or else a bracket that is not closed.
pub(super) fn find(text: &Text<'_>) -> Vec<Habit> {
    let mut found = Vec::new();
    let mut is_line_done = false;
    for (at, token) in text.tokens.iter().enumerate() {
        let habit = match token.kind {
            Kind::LineEnd => {
                is_line_done = false;
                continue;
            }
            _ if is_line_done => continue,
            Kind::Comment => comment(at),
            Kind::String => string(text, at).or_else(|| statement(text, at)),
            Kind::Sign => sign(text, at),
            Kind::Word if KEYWORDS.contains(&token.text) => keyword(text, at),
            Kind::Word | Kind::Number => statement(text, at).or_else(|| value(text, at)),
            Kind::Attribute => None,
        };
        is_line_done = habit.is_some();
        found.extend(habit);
    }

    if found.is_empty() {
        found.extend(bracket(text));
    }
    found
}

fn comment(at: usize) -> Option<Habit> {
    habit(
        at,
        "this is not a comment in CUE",
        "begin each line of a comment with //",
    )
}

fn string(text: &Text<'_>, at: usize) -> Option<Habit> {
    let string = text.at(at);
    if string.starts_with("<<") {
        let help = "put the lines between \"\"\" and \"\"\", and insert values with \\(name)";
        return habit(at, "CUE has no heredoc", help);
    }
    let has_quote = |inner: &str| inner.replace("\\\"", "").contains('"');
    let mut inners = string
        .split("${")
        .skip(1)
        .filter_map(|it| it.split_once('}'));
    if string.starts_with('"')
        && !string.contains('\n')
        && !string.contains("\\(")
        && inners.any(|it| has_quote(it.0))
    {
        return habit(at, "${…} is plain text in CUE", "insert a value with \\(…)");
    }
    if string.len() == 1 || !string.trim_end_matches('#').ends_with(['"', '\'']) {
        let help = "close it with a quote, or put several lines between \"\"\" and \"\"\"";
        return habit(at, "this string is not closed", help);
    }
    None
}

fn sign(text: &Text<'_>, at: usize) -> Option<Habit> {
    match (text.before(at), text.at(at), text.at(at + 1)) {
        (_, "?", next) if next != ":" && text.rest(at).any(|it| text.at(it) == ":") => {
            habit(at, "CUE has no ? : operator", CHOICE)
        }
        ("[", "*", "]") | (".", "*", _) => habit(
            at,
            "CUE has no splat operator",
            "write a loop: [for x in items {x.id}]",
        ),
        (_, ".", _)
            if text.kind(at + 1) == Kind::Number
                && at > 0
                && text.kind(at - 1) == Kind::Word
                && text.is_joined(at - 1) =>
        {
            habit(
                at,
                "a number can't follow a dot",
                "write an index in brackets: items[0]",
            )
        }
        (_, ";", _) => habit(
            at,
            "CUE has no semicolon",
            "separate fields with a comma or a new line",
        ),
        (_, "%", _) => habit(at, "CUE has no % operator", "write mod(a, b)"),
        (":", "|" | ">", "\n") => habit(
            at,
            "CUE has no block string",
            "put the lines between \"\"\" and \"\"\"",
        ),
        ("$", "{", _) if text.is_joined(at - 1) => habit(
            at,
            "CUE has no ${…}",
            "write the reference alone, or \\(…) inside a string",
        ),
        _ => None,
    }
}

fn keyword(text: &Text<'_>, at: usize) -> Option<Habit> {
    let is_clause = text.before(at) != "." && !text.is_label(at) && text.at(at + 1) != "=";
    let header = || {
        text.rest(at)
            .take_while(|it| text.at(*it) != "{" || text.before(*it) == "in")
    };
    let find = |sign: &str| header().find(|it| text.at(*it) == sign);

    match text.at(at) {
        _ if !is_clause => None,
        "if" if text.before(at) == ":" && header().count() > 0 => {
            habit(at, "a condition is not a value", CHOICE)
        }
        "for" if text.before(at) == ":" && header().count() > 0 => {
            let help =
                "put it in brackets for a list, or in braces for a struct: [for x in xs {x}]";
            habit(at, "a loop is not a value", help)
        }
        "for" => {
            let help = "write the body in braces: [for x in xs if x != \"\" {x}], or {for k, v in m \
                        {(k): v}}";
            habit(find(":")?, "a loop has no colon", help)
        }
        "if" => match (find(":"), find("=").filter(|_| find("let").is_none())) {
            (Some(colon), _) => habit(
                colon,
                "a condition has no colon",
                "write its fields in braces: if c {…}",
            ),
            (_, equals) => habit(equals?, "= does not compare", "write =="),
        },
        "let" if text.is_label(at + 1) => {
            habit(at + 2, "let takes no colon", "write let name = value")
        }
        "import" if text.at(at + 1) == "{" => block(text, at),
        "import" if text.kind(at + 1) == Kind::Word && text.kind(at + 2) != Kind::String => habit(
            at + 1,
            "an import needs a string",
            "put the path in quotes: import \"strings\"",
        ),
        _ => None,
    }
}

/// Checks the start of what should be a field.
fn statement(text: &Text<'_>, at: usize) -> Option<Habit> {
    let is_first = text.begins_statement(at);
    if !is_first && text.before(at) != ":" {
        return None;
    }

    let is_word = text.kind(at) == Kind::Word;
    let last = text.end_of_chain(at, &["-", ".", "/"]);
    if text.at(last + 1) == ":"
        && (last > at && is_word || text.kind(at) == Kind::Number)
        && is_first
    {
        let name = text.between(at, last);
        let help = if is_word && text.end_of_chain(at, &["."]) == last {
            format!(
                "nest fields with colons, {}: …, or put the name in quotes",
                name.replace('.', ": ")
            )
        } else {
            format!("put it in quotes, \"{name}\", or use only letters, digits and _")
        };
        return habit(at, "this is not a valid name", help);
    }

    // `X=name: …` and `name: X={…}` are aliases.
    let is_alias = text.rest(last + 1).nth(1).is_some_and(|it| {
        matches!(text.at(it), ":" | "!") || text.at(it) == "?" && text.at(it + 1) == ":"
    });
    if is_first && text.at(last + 1) == "=" && !is_alias {
        let name = if is_word && last == at {
            text.at(at)
        } else {
            "name"
        };
        return habit(
            last + 1,
            "= does not set a field",
            format!("write a colon: {name}: …"),
        );
    }

    if !is_first || !is_word {
        return None;
    }
    if text.at(at).starts_with('#') && text.kind(at + 1) == Kind::Word && text.at(at + 1) != "in" {
        return comment(at);
    }
    block(text, at)
}

fn block(text: &Text<'_>, at: usize) -> Option<Habit> {
    let is_name = |it: &usize| {
        matches!(text.kind(*it), Kind::String | Kind::Word) && !KEYWORDS.contains(&text.at(*it))
    };
    let labels = Vec::from_iter(
        text.rest(at)
            .take_while(is_name)
            .map(|it| text.at(it).trim_matches('"')),
    );
    if text.at(at + labels.len() + 1) != "{" {
        return None;
    }
    habit(
        at,
        "CUE has fields instead of blocks",
        instead_of_block(text.at(at), &labels),
    )
}

/// Says what to write for a block of Terraform.
fn instead_of_block(kind: &str, labels: &[&str]) -> String {
    let node = |definition: &str, type_name: &str, name: &str| {
        let provider = type_name.split('_').next().unwrap_or(type_name);
        format!("{name}: ${provider}.{definition}.{type_name} & {{…}}")
    };
    let field = match (kind, labels) {
        ("resource", [type_name, name]) => {
            node("#Resource", type_name, name)
                + ", or translate whole .tf files with \"pravo adopt\""
        }
        ("data", [type_name, name]) => node("#Data", type_name, name),
        ("ephemeral", [type_name, name]) => node("#Ephemeral", type_name, name),
        ("variable", [name]) => format!("{name}: string @tag({name}), and set it with -t {name}=…"),
        ("output", [name]) => format!("{name}: pravo.#Output & {{value: …}}"),
        ("module", [name]) => {
            format!("a definition, #Module: {{…}}, and use it: {name}: #Module & {{…}}")
        }
        ("provider", [name]) => format!("${name}: {name}.#Provider & {{…}}"),
        ("dynamic", [name]) => format!("a loop in a list: {name}: [for x in … {{…}}]"),
        ("locals", []) => "each value as a plain field: name: value".to_owned(),
        ("lifecycle", []) => "$lifecycle: {…}".to_owned(),
        ("moved", []) => "$from: \"old_name\" in the resource".to_owned(),
        ("import", []) => "$import: \"ID\" in the resource".to_owned(),
        ("removed", []) => "$lifecycle: destroy: false in the resource, and apply".to_owned(),
        ("validation", []) => "a constraint in the field: port: int & >0".to_owned(),
        ("terraform" | "backend" | "required_providers", _) => {
            "an import for each provider, and the backend in $settings: state: …".to_owned()
        }
        ("provisioner", _) => {
            "its commands as user data; only a Terraform module can have a provisioner".to_owned()
        }
        _ => {
            format!("a colon, {kind}: {{…}}; most blocks of a provider are lists: {kind}: [{{…}}]")
        }
    };
    format!("write {field}")
}

/// Checks a value that begins with a reference.
fn value(text: &Text<'_>, at: usize) -> Option<Habit> {
    if text.before(at) != ":" || text.kind(at) != Kind::Word || text.at(at) == "$" {
        return None;
    }
    let last = text.end_of_chain(at, &["."]);
    if text.at(last + 1) != "{" {
        return None;
    }
    let help = format!("write {} & {{…}}", text.between(at, last));
    habit(last + 1, "an & is missing before the brace", help)
}

fn bracket(text: &Text<'_>) -> Option<Habit> {
    let mut open = Vec::new();
    for (at, token) in text.tokens.iter().enumerate() {
        match token.text {
            "{" => open.push((at, "}")),
            "[" => open.push((at, "]")),
            "(" => open.push((at, ")")),
            "}" | "]" | ")" => match open.last() {
                Some((_, closing)) if *closing == token.text => drop(open.pop()),
                Some(_) => break,
                None => {
                    return habit(
                        at,
                        "this bracket closes nothing",
                        "remove the extra closing bracket",
                    );
                }
            },
            _ => {}
        }
    }
    let (at, closing) = open.pop()?;
    habit(
        at,
        "this bracket is not closed",
        format!("add the missing {closing}"),
    )
}

/// Returns advice for a syntax error that no habit explains, from the tokens at its offset.
pub(super) fn at_error(text: &Text<'_>, offset: usize) -> Option<&'static str> {
    let at = text.index_at(offset);
    let is_operand = |it: usize| matches!(text.kind(it), Kind::Word | Kind::Number | Kind::String);
    let follows_value =
        at > 0 && (is_operand(at - 1) || matches!(text.before(at), "}" | "]" | ")"));
    let is_inside = text
        .tokens
        .get(at)
        .is_some_and(|token| token.start < offset);

    Some(match (text.before(at), text.at(at)) {
        (_, string) if string.starts_with("\"\"\"") && !text.source[..offset].ends_with('\\') => {
            "begin the text on a new line, and indent it at least as far as the closing \"\"\""
        }
        (_, string) if is_inside && string.contains('\\') => {
            "write a backslash twice, or use a raw string: #\"…\"#; a value is inserted with \\(…)"
        }
        (_, "else") | ("else", _) => "write a second condition: if !condition {…}",
        (_, "and" | "or") | ("not", _) => "the operators are &&, || and !",
        (_, "in") => "import \"list\" and write list.Contains(items, x)",
        (_, "import" | "package") | ("import" | "package", _) => {
            "the package clause comes first in a file, then the imports, then the fields"
        }
        (_, "=" | "=>") => "set a field with a colon, name: value, and compare with ==",
        ("\n", "&" | "|" | "&&" | "||") => "put the operator at the end of the line before",
        (_, "...") => "join lists with list.Concat([a, b]), and structs with a & b",
        _ if text.kind(at) == Kind::Number && is_inside || text.at(at).starts_with('0') => {
            "if this is text, such as an address or a file mode, put it in quotes"
        }
        (_, ":") => "put a name in quotes if it has other characters than letters, digits and _",
        _ if follows_value && text.is_label(at) => "separate fields with a comma or a new line",
        _ if follows_value && text.kind(at - 1) == Kind::Word && text.begins_statement(at - 1) => {
            "write a colon after the name of a field: name: value"
        }
        _ if follows_value => "separate values with a comma, and put text in double quotes",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::{Text, find};
    use crate::cue::generate::{FUNCTIONS_TEXT, PRAVO_TEXT};

    #[test]
    fn valid_text_has_no_habit() {
        let rare = "X=a: 1\nY=[string]: 2\nb: V={c?: V.d}\nif a > 0 &&\n\tok {}\nlet z = .5\n\
                    for k, v in b let w = v {}\ne: l[1:2] @tag(e,type=int)\n#: 1\nif: \"${\"";
        for source in [rare, PRAVO_TEXT, FUNCTIONS_TEXT] {
            let found = find(&Text::new(source));
            assert_eq!(found.first().map(|habit| habit.message), None);
        }
    }
}
