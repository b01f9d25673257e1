//! Completes the package `pravo.dev/terraform` from the table of Terraform's functions.
//!
//! The functions in `terraform.cue` are written in CUE, so that the `cue` command can evaluate
//! them. Each other one passes its arguments as JSON to a builtin that only pravo has.

use crate::cue::generate::FUNCTIONS_TEXT;
use pravo_cue::builtin::{Kind, StandardLibrary};
use pravo_cue::eval::library::{Body, Call, Func, Item, Library, Matcher, Package, Param, R};
use pravo_cue::eval::value::Val;
use pravo_terraform::pure;
use serde_json::json;

const IMPORT: &str = "pravo/native";

const CALL: Func = Func {
    name: "Call",
    package: IMPORT,
    params: &[Param::of(Kind::STRING), Param::of(Kind::STRING)],
    result: Kind::STRING,
    non_concrete: false,
    raw: false,
    body: Body::Direct(call),
};

/// CUE's standard library, and that builtin.
pub(crate) struct Builtins;

impl Library for Builtins {
    fn package(&self, path: &str) -> Option<Package> {
        if path != IMPORT {
            return StandardLibrary.package(path);
        }
        Some(Package {
            path: IMPORT,
            items: vec![(CALL.name, Item::Func(CALL))],
            source: "",
        })
    }

    fn import_path(&self, name: &str) -> Option<&'static str> {
        StandardLibrary.import_path(name)
    }

    fn regexp(&self, pattern: &str) -> Result<Matcher, String> {
        StandardLibrary.regexp(pattern)
    }
}

/// Returns the package as pravo evaluates it.
pub(crate) fn text() -> String {
    let definitions = further_functions().map(|name| format!(r#"
#{name}: {{
	args: [...]
	let data = json.Marshal(args)
	let answer = json.Unmarshal(native.Call("{name}", [if data == _|_ {{error("wrong arguments \(args)")}}, data][0]))
	result: [if answer.problem != null {{error(answer.problem)}}, answer.value][0]
}}
"#));
    // The import shares a line, so that the positions in errors are those of the file for editors.
    FUNCTIONS_TEXT.replacen("import (", &format!("import (\"{IMPORT}\""), 1)
        + &String::from_iter(definitions)
}

/// Returns the package for editors and the `cue` command, in which the further functions have no
/// results.
pub(crate) fn text_with_signatures() -> String {
    let definitions = further_functions().map(|name| format!("\n// {name} is Terraform's function of that name.\n// Only pravo can evaluate it.\n#{name}: {{\n\targs: [...]\n\tresult: _\n}}\n"));
    FUNCTIONS_TEXT.to_owned() + &String::from_iter(definitions)
}

fn further_functions() -> impl Iterator<Item = &'static str> {
    let written = Vec::from_iter(
        FUNCTIONS_TEXT
            .lines()
            .filter_map(|line| Some(line.strip_prefix('#')?.split_once(':')?.0)),
    );
    pure::names()
        .into_iter()
        .filter(move |name| !written.contains(name))
}

/// Takes the name of a function and its arguments, and returns `{value, problem}`.
fn call(call: &mut Call<'_>) -> R<Val> {
    let text = |at: usize| call.ctx.str(call.args[at]).unwrap_or_default();
    let answer = match pure::call(text(0), text(1)) {
        Ok(value) => format!(r#"{{"value":{value},"problem":null}}"#),
        Err(error) => json!({"value": null, "problem": error.summary}).to_string(),
    };
    Ok(call.ctx.new_string(&answer))
}
