//! Classifies arguments as packages or files.

use crate::data::Encoding;
use crate::form::Form;
use crate::import::Parts;
use crate::path;
use crate::problem::{Problems, fail};
use pravo_cue::decode::jsonschema::Kind;

/// An argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Argument {
    /// A package, by path and maybe pattern.
    Package(String),
    /// A file.
    File(Named),
}

/// A file that was named.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Named {
    /// Its name as given, or `-`.
    pub(crate) name: String,
    /// Its encoding.
    pub(crate) encoding: Encoding,
    /// The form that it is restricted to.
    pub(crate) form: Option<Form>,
    /// Says if it may be a schema.
    pub(crate) schema: Schema,
}

/// Says if a data file is a schema.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Schema {
    /// The file is plain data.
    #[default]
    Never,
    /// The file is a schema if it declares itself one.
    Maybe,
    /// The file is a schema of this kind.
    Always(Kind),
}

impl Schema {
    /// Parses a qualifier such as `jsonschema:`.
    pub(crate) fn of_scope(name: &str) -> Option<Schema> {
        Some(match name {
            "auto" => Schema::Maybe,
            "jsonschema" => Schema::Always(Kind::JsonSchema),
            "openapi" => Schema::Always(Kind::OpenApi),
            _ => return None,
        })
    }
}

/// A qualifier such as `json+data:`, which applies to the files after it.
#[derive(Clone, Copy, Default)]
struct Scope {
    encoding: Option<Encoding>,
    form: Option<Form>,
    schema: Option<Schema>,
}

/// Sorts arguments: packages first, then files in order.
pub(crate) fn classify(args: &[String], stdin: Encoding) -> Result<Vec<Argument>, Problems> {
    let mut packages = Vec::new();
    let mut files = Vec::new();
    let mut scope: Option<Scope> = None;
    let mut pending: Option<&str> = None;
    for arg in args {
        if scope.is_none() && is_package(arg) {
            packages.push(Argument::Package(arg.clone()));
            continue;
        }
        match arg.split_once(':') {
            None if arg.is_empty() => return fail("an argument is empty"),
            None => {
                pending = None;
                files.push(file(arg, scope.unwrap_or_default(), stdin)?);
            }
            Some(("", _)) => return fail(format!("\"{arg}\" has no file type before its colon")),
            Some((prefix, "")) => {
                without_file(pending)?;
                pending = Some(arg);
                // The last one has no file, whatever it says.
                if !std::ptr::eq(arg, &raw const args[args.len() - 1]) {
                    scope = Some(scope_of(prefix)?);
                }
            }
            Some((prefix, name)) => {
                return fail(format!(
                    "a file type needs a space behind it, as in \"{prefix}: {name}\""
                ));
            }
        }
    }
    without_file(pending)?;
    packages.extend(files);
    Ok(packages)
}

fn without_file(scope: Option<&str>) -> Result<(), Problems> {
    match scope {
        Some(scope) => fail(format!("scoped qualifier \"{scope}\" without file")),
        None => Ok(()),
    }
}

fn file(name: &str, scope: Scope, stdin: Encoding) -> Result<Argument, Problems> {
    let encoding = match scope.encoding {
        Some(encoding) => encoding,
        None if scope.schema.is_some() => Encoding::Json,
        None if name == "-" => stdin,
        None => Encoding::of_name(name).or_else(fail)?,
    };
    let named = scope.encoding.is_some() || name == "-";
    let speaks = matches!(encoding, Encoding::Json | Encoding::Yaml | Encoding::Toml);
    let unsaid = if speaks && !named {
        Schema::Maybe
    } else {
        Schema::Never
    };
    Ok(Argument::File(Named {
        name: name.to_owned(),
        encoding,
        form: scope.form,
        schema: scope.schema.unwrap_or(unsaid),
    }))
}

/// The encoding and form of a scope such as `json` or `yaml+data`.
fn scope_of(text: &str) -> Result<Scope, Problems> {
    let mut scope = Scope::default();
    for part in text.split('+') {
        let name = part.split('=').next().unwrap_or(part);
        let fits = match (Encoding::of_scope(name), Form::of_scope(name)) {
            (Some(e), _) => *scope.encoding.get_or_insert(e) == e,
            (_, Some(form)) => *scope.form.get_or_insert(form) == form,
            _ if name == "schema" => true,
            _ if name == "pb" => {
                return fail(format!("the interpretation {name} is not built in"));
            }
            _ => match Schema::of_scope(name) {
                Some(schema) => *scope.schema.get_or_insert(schema) == schema,
                None => return fail(format!("unknown filetype {name}")),
            },
        };
        if !fits {
            return fail("these file types do not go together");
        }
    }
    Ok(scope)
}

fn is_package(arg: &str) -> bool {
    if matches!(arg, "" | "-") {
        return false;
    }
    if matches!(arg, "." | "..") {
        return true;
    }
    let parts = Parts::of(arg);
    if let Some(qualifier) = &parts.qualifier {
        let file = parts.path.contains(':') || parts.path == "-";
        return !file && (is_name(qualifier) || parts.path.contains('/'));
    }
    parts.version.is_some_and(|v| !v.is_empty()) || path::extension(arg).is_empty()
}

/// Returns true if a text can name a package.
pub(crate) fn is_name(text: &str) -> bool {
    pravo_cue::syntax::literal::is_identifier(text)
}
