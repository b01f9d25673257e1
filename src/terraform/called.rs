//! A module that is called from another language.
//!
//! Such a module is the root of its own [`Configuration`], and each call is an [`Evaluation`] of
//! it. The caller gives the variables their values, which may be unknown at first, and reads the
//! outputs.

use crate::configuration::{Configuration, ROOT};
use crate::data::{from_data, mark_all, marked_parts, to_plain};
use crate::error::Result;
use crate::evaluation::Evaluation;
use crate::host::Installation;
use crate::module::provider::LocalName;
use crate::program::Program;
use crate::value::{Marks, Value};
use pravo_model::terraform::ProviderName;
use pravo_model::{AttributePath, Data, Diagnostic, Type};
use std::sync::Arc;

/// A module that is ready to be called any number of times.
pub struct Callable {
    program: Arc<Program>,
    /// Its variables. An evaluation names them by their indexes here.
    pub inputs: Vec<Parameter>,
    /// Its outputs, likewise.
    pub outputs: Vec<Parameter>,
    /// The provider configurations that it takes from its caller.
    pub providers: Vec<PassedProvider>,
}

/// A variable or an output of a module.
pub struct Parameter {
    /// Its name.
    pub name: String,
    /// The type of a variable, or the type that an output has whatever the inputs are.
    pub kind: Type,
    /// Its description, which may be empty.
    pub description: String,
    /// True for a variable without a default.
    pub is_required: bool,
    /// The value of `sensitive`.
    pub is_sensitive: bool,
    /// The value of `ephemeral`.
    pub is_ephemeral: bool,
    /// The value of `deprecated`.
    pub deprecated: Option<String>,
}

/// A provider configuration that a module does not have itself.
pub struct PassedProvider {
    /// The module's name for it, such as `aws` or `aws.west`.
    pub label: String,
    /// Its source and its alias.
    pub name: ProviderName,
    /// True if the block of any resource uses it.
    pub is_used: bool,
}

/// A value that passes between a module and its caller.
#[derive(Clone, PartialEq)]
pub struct Passed {
    /// The value, which may have unknown parts.
    pub data: Data,
    /// The parts that must not be shown.
    pub sensitive: Vec<AttributePath>,
    /// The parts that must not be recorded.
    pub ephemeral: Vec<AttributePath>,
}

impl Callable {
    /// Checks the result of [`Configuration::read_callable`] against the schemas of its providers.
    ///
    /// # Errors
    /// Returns the mistakes that show without any value.
    pub fn new(
        configuration: Configuration,
        installation: Arc<dyn Installation>,
    ) -> Result<Self, Vec<Diagnostic>> {
        let program = Arc::new(Program::link(configuration, installation)?);
        Ok(Self {
            inputs: inputs(&program),
            outputs: outputs(&program),
            providers: providers(&program),
            program,
        })
    }

    /// Returns its text.
    pub fn configuration(&self) -> &Configuration {
        &self.program.configuration
    }

    /// Starts a call, in which all inputs are unknown.
    pub fn call(&self) -> Evaluation {
        Evaluation::of(Arc::clone(&self.program))
    }
}

fn inputs(program: &Program) -> Vec<Parameter> {
    let variables = program.configuration.text(ROOT).variables.iter();
    Vec::from_iter(variables.map(|variable| Parameter {
        name: variable.name.clone(),
        kind: variable.kind().clone(),
        description: variable.description.clone(),
        is_required: variable.default.is_none(),
        is_sensitive: variable.marks.sensitive,
        is_ephemeral: variable.marks.ephemeral,
        deprecated: variable.deprecated.clone(),
    }))
}

fn outputs(program: &Arc<Program>) -> Vec<Parameter> {
    let mut evaluation = Evaluation::of(Arc::clone(program));
    evaluation.instances();

    let outputs = program.configuration.text(ROOT).outputs.iter();
    Vec::from_iter(outputs.map(|output| {
        Parameter {
            name: output.name.clone(),
            // A call reports the error of an output, if it is still there with known inputs.
            kind: evaluation
                .output(&output.name)
                .map_or(Type::Dynamic, |(_, kind)| kind),
            description: output.description.clone(),
            is_required: false,
            is_sensitive: output.is_sensitive,
            is_ephemeral: output.is_ephemeral,
            deprecated: output.deprecated.clone(),
        }
    }))
}

fn providers(program: &Program) -> Vec<PassedProvider> {
    let text = program.configuration.text(ROOT);
    let blocks = program.providers.iter().enumerate();

    let mut passed = Vec::new();
    for (index, block) in blocks.filter(|(_, it)| it.written.is_none()) {
        let source = &block.name.source;
        let mut names = text.required_providers.keys().map(String::as_str);
        let provider = names
            .find(|name| text.source_of(name) == *source)
            .or(source.rsplit('/').next());
        let label = LocalName {
            provider: provider.unwrap_or_default().to_owned(),
            alias: block.name.alias.clone(),
        };
        passed.push(PassedProvider {
            label: label.to_string(),
            name: block.name.clone(),
            is_used: program
                .resources
                .iter()
                .flatten()
                .any(|it| it.provider.block == index),
        });
    }
    passed
}

impl Passed {
    /// Returns a value without secret parts.
    pub fn plain(data: Data) -> Self {
        Self {
            data,
            sensitive: Vec::new(),
            ephemeral: Vec::new(),
        }
    }

    pub(crate) fn of(value: &Value) -> Result<Self> {
        let mut passed = Self::plain(final_parts(value)?);
        let mut marked = Vec::new();
        marked_parts(value, &AttributePath::default(), &mut marked);

        for (path, part) in marked {
            let marks = part.marks();
            if marks.ephemeral {
                passed.ephemeral.push(path.clone());
            }
            if marks.sensitive || marks.suspected {
                passed.sensitive.push(path);
            }
        }
        Ok(passed)
    }

    pub(crate) fn to_value(&self) -> Result<Value> {
        let value = from_data(&self.data, &Type::Dynamic)?;
        let value = mark_all(&value, &self.sensitive, Marks::SENSITIVE);
        Ok(mark_all(&value, &self.ephemeral, Marks::EPHEMERAL))
    }
}

/// Converts a value to data whose known parts stay as they are. A set with an unknown element is
/// unknown as a whole, because its order and its length may change.
fn final_parts(value: &Value) -> Result<Data> {
    if value.has_unknown_shape() {
        return Ok(Data::Unknown);
    }
    if let Some(items) = value.items() {
        return Ok(Data::List(
            items.iter().map(final_parts).collect::<Result<_>>()?,
        ));
    }
    let Some(entries) = value.entries() else {
        return to_plain(value);
    };
    let entries = entries
        .iter()
        .map(|(name, entry)| Ok((name.as_str(), final_parts(entry)?)));
    Ok(Data::Map(entries.collect::<Result<_>>()?))
}
