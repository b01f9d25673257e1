//! Pieces of CUE text, and what is known about their values.

use pravo_model::{Block, Type};
use std::collections::BTreeSet;
use std::rc::Rc;

/// The precedence of an operand, which needs no parentheses anywhere.
pub(crate) const PRIMARY: u8 = 9;

/// The precedence of `!a` and `-a`.
pub(crate) const UNARY: u8 = 8;

/// The precedence of `a | b`, the lowest.
pub(crate) const DISJUNCTION: u8 = 0;

/// The field that stands for every value which is not available. It is a tag without a value, so
/// pravo reports each resource that needs it, and nothing else.
pub(crate) const MISSING: &str = "_missing";

/// Encloses an import in the text, until [`file`] moves it to the top. Strings escape it.
const IMPORT: char = '\u{1}';

/// Words that can't be the name of a variable.
pub(crate) const KEYWORDS: &str = "package import for in if let null true false try else otherwise \
    fallback func bool string bytes int float number len close and or div mod quo rem error self";

/// A translated expression.
#[derive(Clone)]
pub(crate) struct Code {
    pub(crate) text: String,
    pub(crate) shape: Shape,
    pub(crate) precedence: u8,
    pub(crate) may_be_null: bool,
}

/// What an expression stands for. Resources and modules must not be copied, as CUE would take the
/// copy for another resource. So they are told apart from plain values.
#[derive(Clone)]
pub(crate) enum Shape {
    /// A plain value. [`Type::Dynamic`] means that its type is not known.
    Value(Type),
    /// A resource, with its schema if that is known, and the attributes whose changes it ignores.
    Resource(Option<Rc<Block>>, Rc<[String]>),
    /// A call of a module, by its name.
    Module(String),
    /// The instances of a block with `count`.
    List(Box<Shape>),
    /// The instances of a block with `for_each`.
    Map(Box<Shape>),
}

impl Code {
    /// Makes an operand that is never null.
    pub(crate) fn new(text: impl Into<String>, kind: Type) -> Self {
        Self::shaped(text, Shape::Value(kind))
    }

    pub(crate) fn shaped(text: impl Into<String>, shape: Shape) -> Self {
        Self {
            text: text.into(),
            shape,
            precedence: PRIMARY,
            may_be_null: false,
        }
    }

    pub(crate) fn or_null(self, may_be_null: bool) -> Self {
        Self {
            may_be_null,
            ..self
        }
    }

    pub(crate) fn with_precedence(self, precedence: u8) -> Self {
        Self { precedence, ..self }
    }

    /// Returns its type, if it is a plain value.
    pub(crate) fn kind(&self) -> &Type {
        match &self.shape {
            Shape::Value(kind) => kind,
            _ => &Type::Dynamic,
        }
    }

    /// Returns its text, in parentheses if it binds less tightly than `least`.
    pub(crate) fn operand(&self, least: u8) -> String {
        if self.precedence < least {
            format!("({})", self.text)
        } else {
            self.text.clone()
        }
    }

    /// Returns true if it is a name with fields after it, which is cheap to write twice.
    pub(crate) fn is_simple(&self) -> bool {
        self.text
            .chars()
            .all(|c| c.is_alphanumeric() || "_.$".contains(c))
    }
}

/// Returns the name of an imported package, with a mark that brings the import into its file.
pub(crate) fn import(name: &str, path: &str) -> String {
    format!("{IMPORT}{name} {path}{IMPORT}")
}

/// Returns a member of a package, such as `encoding/json.Marshal`.
pub(crate) fn member(qualified: &str) -> String {
    let (path, name) = qualified.rsplit_once('.').unwrap_or_default();
    let own = path.rsplit('/').next().unwrap_or(path);
    // `path` is a common name of an attribute.
    format!(
        "{}.{name}",
        import(if own == "path" { "filepath" } else { own }, path)
    )
}

/// Returns the call of a function of `pravo.dev/terraform`.
pub(crate) fn call(name: &str, arguments: &str) -> String {
    format!(
        "({} & {{args: {arguments}}}).result",
        member(&format!("pravo.dev/terraform.#{name}"))
    )
}

/// Returns the formatted text of a file, with the imports that its body uses.
pub(crate) fn file(package: &str, body: &str) -> String {
    let (mut imports, mut text) = (BTreeSet::new(), String::new());
    for (at, part) in body.split(IMPORT).enumerate() {
        match part.split_once(' ').filter(|_| at % 2 == 1) {
            Some((name, path)) => {
                let is_own = path.rsplit(['/', ':']).next() == Some(name);
                imports.insert((path.contains('.'), path, if is_own { "" } else { name }));
                text.push_str(name);
            }
            None => text.push_str(part),
        }
    }
    let lines = Vec::from_iter(
        imports
            .into_iter()
            .map(|(_, path, name)| format!("{name} {path:?}")),
    );
    let imports = match &lines[..] {
        [] => String::new(),
        [one] => format!("import {one}\n\n"),
        _ => format!("import (\n{}\n)\n\n", lines.join("\n")),
    };
    let head = if body.contains(" @embed(file=") {
        "@extern(embed)\n\n"
    } else {
        ""
    };
    indent_strings(&pravo_spec::formatted(&format!(
        "{head}package {package}\n\n{imports}{text}\n"
    )))
}

/// Indents each string of several lines below its first line. The formatter leaves them alone.
fn indent_strings(text: &str) -> String {
    let (mut out, mut indent) = (String::new(), None::<String>);
    for line in text.lines() {
        out.extend([
            indent
                .as_deref()
                .filter(|_| !line.is_empty())
                .unwrap_or_default(),
            line,
            "\n",
        ]);
        let code = match &indent {
            Some(_) => line.strip_prefix("\"\"\""),
            None => Some(line),
        };
        if let Some(code) = code {
            let tabs = &line[..line.len() - line.trim_start_matches('\t').len()];
            let opens = code.ends_with("\"\"\"") && !code.contains("// ");
            indent = opens.then(|| indent.take().unwrap_or_else(|| format!("{tabs}\t")));
        }
    }
    out
}

/// Escapes the text of a string. In one of several lines, line ends and single quotes stay.
pub(crate) fn escape(text: &str, is_block: bool) -> String {
    let mut out = String::new();
    for character in text.chars() {
        match character {
            '\\' => out.push_str("\\\\"),
            '"' if !is_block || out.ends_with('"') => out.push_str("\\\""),
            '\n' if is_block => out.push('\n'),
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            c if c.is_control() || c == '\u{feff}' => {
                out.push_str(&format!("\\u{:04x}", u32::from(c)))
            }
            c => out.push(c),
        }
    }
    out
}

pub(crate) fn quote(text: &str) -> String {
    format!("\"{}\"", escape(text, false))
}

/// Returns true if a name can be written without quotes, as a regular field.
pub(crate) fn is_plain(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        && !KEYWORDS.split(' ').any(|word| word == name)
}

/// Returns the text that selects a field: `.name`, or `["a-b"]`.
pub(crate) fn select(name: &str) -> String {
    if is_plain(name) {
        format!(".{name}")
    } else {
        format!("[{}]", quote(name))
    }
}

/// Replaces the characters that an identifier can't have.
pub(crate) fn identifier(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

/// Returns the lines of a comment, each with its line end.
pub(crate) fn comment(text: &str) -> String {
    let line = |line: &str| {
        format!("// {}", line.replace(char::is_control, " "))
            .trim_end()
            .to_owned()
            + "\n"
    };
    text.split('\n').map(line).collect()
}
