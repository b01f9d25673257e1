//! The functions whose results depend on their arguments alone, for callers in another language.

use super::{TABLE, find, json, may_vary};
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::trace::Trace;
use crate::expression::{Scope, Site};
use crate::host::Host;
use crate::value::Value;
use pravo_model::meta::Dialect;
use pravo_model::{Diagnostic, Time};

/// The functions that give the same result each time, but read the machine, the plan or a value's
/// marks.
const NEED_CONTEXT: [&str; 7] = [
    "abspath",
    "pathexpand",
    "plantimestamp",
    "sensitive",
    "nonsensitive",
    "issensitive",
    "ephemeralasnull",
];

/// Returns true if there is such a function with this name.
pub fn exists(name: &str) -> bool {
    TABLE.0.contains_key(name) && !may_vary(name) && !NEED_CONTEXT.contains(&name)
}

/// Returns the names of all, sorted.
pub fn names() -> Vec<&'static str> {
    let mut names = Vec::from_iter(
        TABLE
            .0
            .keys()
            .map(String::as_str)
            .filter(|name| exists(name)),
    );
    names.sort_unstable();
    names
}

/// Calls a function with a JSON array of arguments, and returns its result as JSON.
///
/// # Errors
/// Fails if there is no such function, or it refuses the arguments.
pub fn call(name: &str, arguments: &str) -> Result<String, Diagnostic> {
    if !exists(name) {
        return Err(no_context().about(name).into());
    }
    let arguments = json::decode(arguments)?;
    let arguments = arguments
        .items()
        .ok_or_else(|| arguments.instead_of("a list of arguments"))?;
    let result = find(name)?.call(arguments, &NoContext, &Site::default());
    Ok(result
        .and_then(|value| json::encode(&value))
        .map_err(|error| error.about(name))?)
}

struct NoContext;

impl Scope for NoContext {
    fn host(&self) -> &dyn Host {
        unreachable!("a pure function reads nothing from the machine")
    }

    fn resolve(&self, _: &str, _: &[Key<'_>]) -> Result<(Value, usize)> {
        Err(no_context())
    }

    fn call_provider(&self, _: &str, _: &str, _: &[Value]) -> Result<Value> {
        Err(no_context())
    }

    fn once(&self, _: &Site, _: &dyn Fn() -> Result<Value>) -> Result<Option<Value>> {
        Err(no_context())
    }

    fn rules(&self) -> Rules {
        Rules::of(Dialect::default())
    }

    fn plan_time(&self) -> Time {
        unreachable!("a pure function does not read the time")
    }

    fn trace(&self) -> Option<&Trace> {
        None
    }
}

fn no_context() -> Error {
    Error::invalid("this works only in a Terraform module")
}
