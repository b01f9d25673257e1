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
    let mut arguments = Vec::new();

    // A qualifier begins a run of files. Only the arguments before the first one can be packages.
    for run in args.chunk_by(|_, next| qualifier(next).is_none()) {
        let (scope, names) = match (qualifier(&run[0]), &run[1..]) {
            (Some(text), []) => return fail(format!("scoped qualifier \"{text}:\" without file")),
            (Some(text), names) => (Some(scope_of(text)?), names),
            (None, _) => (None, run),
        };
        for name in names {
            arguments.push(match scope {
                None if is_package(name) => Argument::Package(name.clone()),
                _ => file(name, scope.unwrap_or_default(), stdin)?,
            });
        }
    }

    arguments.sort_by_key(|it| matches!(it, Argument::File(_)));
    Ok(arguments)
}

/// Returns the `json` of `json:`.
fn qualifier(arg: &str) -> Option<&str> {
    arg.strip_suffix(':')
        .filter(|it| !it.is_empty() && !it.contains([':', '/']))
}

fn file(name: &str, scope: Scope, stdin: Encoding) -> Result<Argument, Problems> {
    if name.is_empty() {
        return fail("an argument is empty");
    }
    if let Some((kind, rest)) = name.split_once(':') {
        return fail(match kind {
            "" => format!("\"{name}\" has no file type before its colon"),
            _ => format!("a file type needs a space behind it, as in \"{kind}: {rest}\""),
        });
    }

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

/// Returns true for a directory or an import path, and false for what looks like a file.
fn is_package(arg: &str) -> bool {
    let parts = Parts::of(arg);
    let has_version = parts.version.is_some_and(|it| !it.is_empty());

    match (parts.path.as_str(), parts.qualifier.as_deref()) {
        // `./web:prod` names a package, and `json:data.txt` lacks a space.
        (path, Some(name)) if is_name(name) || path.contains('/') => {
            path != "-" && !path.contains(':')
        }
        (_, Some(_)) => false,
        // The dot in `example.com@v1` begins no extension.
        _ if has_version => true,
        _ => match path::extension(arg) {
            "" => !matches!(arg, "" | "-"),
            _ => matches!(arg, "." | ".."),
        },
    }
}

/// Returns true if a text can name a package.
pub(crate) fn is_name(text: &str) -> bool {
    pravo_cue::syntax::literal::is_identifier(text)
}
