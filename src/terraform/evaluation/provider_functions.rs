//! Calls functions such as `provider::aws::arn_parse`. They need no configured provider.

use crate::convert::{convert, require};
use crate::data::{from_data, to_data};
use crate::error::{Error, Result};
use crate::functions::tfvars;
use crate::host::CallError;
use crate::module::Module;
use crate::module::provider::BUILT_IN;
use crate::program::Program;
use crate::value::{Marks, Value};

/// Calls a function of the provider that a module knows by a name.
pub(super) fn call(
    program: &Program,
    module: &Module,
    provider: &str,
    name: &str,
    arguments: &[Value],
) -> Result<Value> {
    if provider.contains("::") {
        return Err(Error::unsupported("functions of a provider's alias"));
    }
    if !module.required_providers.contains_key(provider) {
        return Err(Error::invalid(format!(
            "{provider} is not in the required_providers of this module"
        ))
        .fatal());
    }

    let result = match module.source_of(provider).as_str() {
        BUILT_IN => tfvars::call(name, arguments),
        source => call_plugin(program, source, name, arguments),
    };

    let marks: Marks = arguments.iter().map(Value::all_marks).collect();
    match result {
        Ok(value) => Ok(value.marked(marks)),
        Err(error) if marks.is_empty() => Err(error),
        Err(error) => Err(error.hidden("the call fails, and an argument is sensitive")),
    }
}

fn call_plugin(program: &Program, source: &str, name: &str, arguments: &[Value]) -> Result<Value> {
    let functions = &program.schemas[source].functions;
    let Some(function) = functions.get(name) else {
        let error = Error::invalid(format!("the provider {source} has no such function"));
        return Err(error
            .suggesting(name, functions.keys().map(String::as_str))
            .fatal());
    };
    let wanted = function.parameters.len();
    if arguments.len() < wanted || arguments.len() > wanted && function.variadic.is_none() {
        return Err(Error::invalid(format!(
            "want {wanted} arguments, found {}",
            arguments.len()
        )));
    }

    let parameters = function
        .parameters
        .iter()
        .chain(function.variadic.iter().cycle());
    let mut sent = Vec::with_capacity(arguments.len());
    for (argument, parameter) in arguments.iter().zip(parameters) {
        let conversion = if parameter.allow_null {
            convert
        } else {
            require
        };
        let argument =
            conversion(argument, &parameter.kind).map_err(|error| error.in_argument(sent.len()))?;
        if argument.has_unknown() && !parameter.allow_unknown {
            return Ok(Value::unknown(function.result.clone()));
        }
        sent.push(to_data(&argument, &parameter.kind)?);
    }

    match program.installation.call(source, name, sent) {
        Ok(result) => from_data(&result, &function.result),
        Err(CallError::Refused(message)) => Err(Error::invalid(message)),
        Err(CallError::Broken(message)) => Err(Error::invalid(message).fatal()),
    }
}
