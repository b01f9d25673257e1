//! The functions on paths, files and templates.

use super::encodings::{to_base64, to_text};
use super::{ANY, Call, STRING, Table, Unknowns, glob};
use crate::convert::require;
use crate::error::{Error, Result};
use crate::expression;
use crate::host::FileKind;
use crate::limits::MAX_BYTES;
use crate::source::Source;
use crate::syntax::is_identifier;
use crate::types;
use crate::value::Value;
use pravo_model::Type;
use pravo_model::file_path::clean;
use std::io;

pub(super) fn define(table: &mut Table) {
    table.add("abspath", &[STRING], Type::String, absolute);
    table.add("basename", &[STRING], Type::String, base_name);
    table.add("dirname", &[STRING], Type::String, |call| {
        Ok(clean(call.string(0)?.trim_end_matches(|c| c != '/')).into())
    });
    table.add("pathexpand", &[STRING], Type::String, |call| {
        Ok(expanded(call)?.into())
    });

    table.add("file", &[STRING], Type::String, |call| to_text(read(call)?));
    table.add("filebase64", &[STRING], Type::String, |call| {
        Ok(to_base64(&read(call)?))
    });
    table.add("fileexists", &[STRING], Type::Bool, exists);
    table.add(
        "fileset",
        &[STRING, STRING],
        types::set(Type::String),
        find_files,
    );

    let template = [STRING, ANY.unknowns(Unknowns::Elements)];
    table.add("templatefile", &template, Type::Dynamic, |call| {
        render(call, call.string(0)?, &to_text(read(call)?)?)
    });
    table.add("templatestring", &template, Type::Dynamic, |call| {
        let result = render(call, "<template>", &call[0])?;
        if call.scope.rules().templates_keep_types {
            return Ok(result);
        }
        require(&result, &Type::String)
    });
}

fn absolute(call: &Call<'_>) -> Result<Value> {
    let path = call.string(0)?;
    let start = if path.starts_with('/') {
        String::new()
    } else {
        call.scope.host().root_as_entered()
    };
    Ok(clean(&format!("{start}/{path}")).into())
}

fn base_name(call: &Call<'_>) -> Result<Value> {
    let path = call.string(0)?;
    let without_name = if path.is_empty() { "." } else { "/" };
    Ok(path
        .rsplit('/')
        .find(|step| !step.is_empty())
        .unwrap_or(without_name)
        .into())
}

/// Returns the path in the first argument, with the home directory in place of a `~`.
fn expanded(call: &Call<'_>) -> Result<String> {
    let path = call.string(0)?;
    match (path.strip_prefix('~'), call.scope.host().variable("HOME")) {
        (None, _) => Ok(path.to_owned()),
        (Some(rest), Some(home)) if rest.is_empty() || rest.starts_with('/') => {
            Ok(clean(&(home + rest)))
        }
        _ => Err(Error::argument(
            0,
            "~ can only stand for the directory in HOME",
        )),
    }
}

/// Returns the file that the first argument names, if the call may look at it.
fn path_of(call: &Call<'_>) -> Result<String> {
    let path = clean(&expanded(call)?);
    call.scope.check_readable(&path)?;
    Ok(path)
}

pub(super) fn unreadable(call: &Call<'_>, error: &io::Error) -> Error {
    Error::argument(0, format!("cannot read {}: {error}", call[0].quoted()))
}

/// Reads the file that the first argument names.
fn read(call: &Call<'_>) -> Result<Vec<u8>> {
    let bytes = call
        .scope
        .host()
        .read(&path_of(call)?, MAX_BYTES)
        .map_err(|error| unreadable(call, &error))?;
    if bytes.len() > MAX_BYTES {
        return Err(Error::limit(format!(
            "the file may have at most {} MiB",
            MAX_BYTES >> 20
        )));
    }
    Ok(bytes)
}

/// Passes on the file that the first argument names, piece by piece. A regular file may have any
/// size. A device may never end, so it keeps the usual limit.
pub(super) fn stream(call: &Call<'_>, take: &mut dyn FnMut(&[u8])) -> Result<()> {
    let host = call.scope.host();
    let path = path_of(call)?;
    if !matches!(host.kind(&path), Ok(FileKind::File)) {
        take(&read(call)?);
        return Ok(());
    }
    host.stream(&path, usize::MAX, take)
        .map_err(|error| unreadable(call, &error))
}

fn find_files(call: &Call<'_>) -> Result<Value> {
    let found = glob::file_set(call)?;
    for name in found
        .items()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
    {
        call.scope
            .host()
            .note_found(&clean(&format!("{}/{name}", call.string(0)?)));
    }
    Ok(found)
}

fn exists(call: &Call<'_>) -> Result<Value> {
    let path = path_of(call)?;
    match call.scope.host().kind(&path) {
        Ok(FileKind::File) => {
            call.scope.host().note_found(&path);
            Ok(true.into())
        }
        Ok(FileKind::Absent) => Ok(false.into()),
        Ok(_) => Err(Error::argument(
            0,
            format!("{} is not a regular file", call[0].quoted()),
        )),
        Err(error) => Err(unreadable(call, &error)),
    }
}

/// Evaluates a template with the variables in the second argument.
fn render(call: &Call<'_>, name: &str, text: &Value) -> Result<Value> {
    let variables = call.entries(1)?;
    if !variables.keys().all(|name| is_identifier(name)) {
        return Err(Error::argument(1, "each key has to be a valid name"));
    }

    let source = Source::new(name, text.as_str().unwrap_or_default());
    let result = expression::render(&source, variables, call.scope, call.site);
    if call.arguments.iter().all(|it| it.marks().is_empty()) {
        return result;
    }
    result
        .map_err(|error| error.hidden("the template fails, and it or its variables are sensitive"))
}
