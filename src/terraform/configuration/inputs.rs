//! Gives the variables of the root their values.

use super::{Configuration, ROOT};
use crate::data::{from_data, to_data, to_plain};
use crate::error::{Error, Errors, Result};
use crate::expression::{constant, unknown_name};
use crate::module::files;
use crate::module::variable::Variable;
use crate::source::Source;
use crate::syntax::Expression;
use crate::value::{Value, equals};
use pravo_model::file_path::clean;
use pravo_model::meta::Dialect;
use pravo_model::{Data, Diagnostic, Time, Type};
use std::collections::{BTreeMap, HashSet};
use std::fmt;
use std::sync::{Arc, LazyLock};

/// The inputs of an evaluation, other than files and environment variables.
#[derive(Clone)]
pub struct Inputs {
    /// The flags `-var` and `-var-file`, in their order.
    pub assignments: Vec<Assignment>,
    /// The result of [`Configuration::given_values`] when a saved plan was made.
    pub planned_values: Option<BTreeMap<String, Data>>,
    /// The name of the workspace.
    pub workspace: String,
    /// The result of `plantimestamp`.
    pub plan_time: Time,
    /// The tool to follow where the two read a text differently.
    pub dialect: Dialect,
    /// The minor release of that tool, if the state names one that matters.
    pub release: Option<u32>,
    /// True if an import without a resource block gets an empty one, for `-generate-config-out`.
    pub declares_import_targets: bool,
}

/// Gives values to the variables of a Terraform folder, or to the settings of its backend.
#[derive(Clone, PartialEq, Eq)]
pub enum Assignment {
    /// A name and the text of its value.
    Value(String, String),
    /// The path of a file of values, from the root.
    File(String),
}

/// Leaves out the value, which may be a secret.
impl fmt::Debug for Assignment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Value(name, _) | Self::File(name)) = self;
        f.write_str(name)
    }
}

/// A value as it was given. If a variable is set several times, only the last value is evaluated.
#[derive(Clone)]
pub(crate) enum Given {
    /// The text of a flag or of an environment variable.
    Text(Source),
    /// An expression, with the path of its file of values if it is in one.
    Expression(Expression, Option<String>),
}

impl Given {
    fn file(&self) -> Option<&str> {
        match self {
            Self::Text(_) => None,
            Self::Expression(_, path) => path.as_deref(),
        }
    }
}

/// The value of a variable of the root. It is computed when it is first needed, since most reads of
/// a root only look for its state.
#[derive(Clone)]
pub(crate) struct Assigned(Arc<LazyLock<Result<Value>, Compute>>);

type Compute = Box<dyn FnOnce() -> Result<Value> + Send>;

impl Assigned {
    fn later(compute: impl FnOnce() -> Result<Value> + Send + 'static) -> Self {
        Self(Arc::new(LazyLock::new(Box::new(compute))))
    }

    pub(crate) fn now(value: Result<Value>) -> Self {
        Self::later(|| value)
    }

    pub(crate) fn get(&self) -> Result<Value> {
        LazyLock::force(&self.0).clone()
    }
}

impl Configuration {
    /// Assigns values from the environment, the `.tfvars` files and the flags. The later one wins.
    pub(super) fn assign_variables(&mut self) -> Result<()> {
        let root = Arc::clone(&self.modules[ROOT].text);
        let from_files = self.collect(&automatic_files(&*self.host, ".")?)?;
        let from_flags = self.collect(&self.inputs.assignments.clone())?;

        for (index, variable) in root.variables.iter().enumerate() {
            let name = format!("TF_VAR_{}", variable.name);
            let from_environment = self
                .host
                .variable(&name)
                .map(|text| Given::Text(Source::new(&name, &text)));
            let from_flag = from_flags.get(&variable.name);
            let given = from_flag
                .or(from_files.get(&variable.name))
                .or(from_environment.as_ref());

            let value = match &self.inputs.planned_values {
                Some(planned) if !variable.marks.ephemeral => {
                    let value = as_planned(variable, planned.get(&variable.name), from_flag);
                    Some(Assigned::now(value))
                }
                _ => given.cloned().map(|given| {
                    let root = Arc::clone(&root);
                    Assigned::later(move || given.value_for(&root.variables[index]))
                }),
            };
            self.values.push(value);
            self.value_files
                .push(given.and_then(Given::file).map(str::to_owned));
            if from_flag.is_none() && from_files.contains_key(&variable.name) {
                self.from_automatic_files.push(variable.name.clone());
            }
        }
        Ok(())
    }

    fn collect(&mut self, assignments: &[Assignment]) -> Result<BTreeMap<String, Given>> {
        let mut given = BTreeMap::new();
        for assignment in assignments {
            match assignment {
                Assignment::Value(name, text) => {
                    self.check_declared(name)
                        .map_err(|error| error.about("-var"))?;
                    given.insert(
                        name.clone(),
                        Given::Text(Source::new(&format!("-var {name}"), text)),
                    );
                }
                Assignment::File(path) => {
                    let mut names = HashSet::new();
                    for argument in files::parse(&*self.host, path)?.into_arguments()? {
                        if !names.insert(argument.name.clone()) {
                            let message = format!("{} is already set in this file", argument.name);
                            return Err(argument.span.invalid(message));
                        }
                        if let Err(error) = self.check_declared(&argument.name) {
                            self.warnings.push(error.about(path).into_warning());
                        }
                        let value = Given::Expression(argument.value, Some(path.clone()));
                        given.insert(argument.name, value);
                    }
                }
            }
        }
        Ok(given)
    }

    fn check_declared(&self, name: &str) -> Result<()> {
        let root = self.text(ROOT);
        let reference = format!("var.{name}");
        match root.names.get(&reference) {
            Some(_) => Ok(()),
            None => Err(unknown_name(&reference)
                .suggesting(name, root.variables.iter().map(|it| it.name.as_str()))),
        }
    }

    /// Returns the value of a variable of the root, which is unknown if it has none.
    pub(crate) fn root_value(&self, index: usize) -> Result<Value> {
        match &self.values[index] {
            Some(value) => value.get(),
            None => Ok(self.text(ROOT).variables[index].fallback()),
        }
    }

    /// Checks that each variable of the root has a value.
    ///
    /// # Errors
    /// Names the variables without a value, and those with a wrong one.
    pub fn require_values(&self) -> Result<(), Vec<Diagnostic>> {
        let mut errors = Errors::default();
        for (index, Variable { name, span, .. }) in self.text(ROOT).variables.iter().enumerate() {
            let value = errors.keep(self.root_value(index));
            if value.is_some_and(|it| it.is_unknown()) {
                let help = format!(
                    "give it one with -var {name}=VALUE, with TF_VAR_{name} or in terraform.tfvars"
                );
                errors.add(
                    span.invalid(format!("var.{name} has no value"))
                        .with_help(help),
                );
            }
        }
        errors.check()
    }

    /// Returns the value of each variable of the root that has one and is not ephemeral.
    pub fn known_values(&self) -> BTreeMap<String, Data> {
        let variables = self.text(ROOT).variables.iter().enumerate();
        variables
            .filter(|(_, variable)| !variable.marks.ephemeral)
            .filter_map(|(index, variable)| {
                let value = to_plain(&self.root_value(index).ok()?).ok()?;
                value
                    .is_wholly_known()
                    .then(|| (variable.name.clone(), value))
            })
            .collect()
    }

    /// Returns the values of the root's variables that must not be shown.
    pub fn secret_values(&self) -> Vec<Data> {
        let variables = self.text(ROOT).variables.iter().enumerate();
        variables
            .filter(|(_, variable)| variable.marks.sensitive || variable.marks.ephemeral)
            .filter_map(|(index, _)| to_plain(&self.root_value(index).ok()?).ok())
            .collect()
    }

    /// Returns the names of the root's variables that nothing has given a value. They may have a
    /// default.
    pub fn unassigned_variables(&self) -> Vec<&str> {
        let variables = self.text(ROOT).variables.iter().zip(&self.values);
        let unassigned = variables.filter(|(_, value)| value.is_none());
        unassigned
            .map(|(variable, _)| variable.name.as_str())
            .collect()
    }

    /// Returns each variable of the root that was given a value, with the path of the file that has
    /// it. A flag and the environment have none.
    pub fn assigned_variables(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
        let sources = self.values.iter().zip(&self.value_files);
        let variables = self.text(ROOT).variables.iter().zip(sources);
        variables
            .filter(|(_, (value, _))| value.is_some())
            .map(|(variable, (_, file))| (variable.name.as_str(), file.as_deref()))
    }

    /// Returns the names of the variables whose `TF_VAR_` has another value than they have,
    /// although no `-var` or automatic file overrides it. A saved plan does that.
    pub fn overridden_in_environment(&self) -> Vec<&str> {
        let is_overridden = |index: usize, variable: &Variable| {
            let name = format!("TF_VAR_{}", variable.name);
            let text = self.host.variable(&name)?;
            let given = Given::Text(Source::new(&name, &text)).value_for(variable);
            Some(equals(&given.ok()?, &self.root_value(index).ok()?) == Some(false))
        };
        let is_flag = |name: &str| {
            let mut flags = self.inputs.assignments.iter();
            flags.any(|it| matches!(it, Assignment::Value(own, _) if own == name))
        };

        let variables = self.text(ROOT).variables.iter().enumerate();
        let overridden = variables.filter(|(index, it)| is_overridden(*index, it) == Some(true));
        let names = overridden.map(|(_, it)| it.name.as_str());
        names
            .filter(|name| !is_flag(name) && !self.from_automatic_files.iter().any(|it| it == name))
            .collect()
    }

    /// Returns the names of those that get their values from `terraform.tfvars` and its like.
    pub fn variables_from_automatic_files(&self) -> Vec<&str> {
        self.from_automatic_files
            .iter()
            .map(String::as_str)
            .collect()
    }

    /// Returns the values that a saved plan has to keep: all that were given and are not ephemeral.
    ///
    /// # Errors
    /// Fails if one can't be stored.
    pub fn given_values(&self) -> Result<BTreeMap<String, Data>, Vec<Diagnostic>> {
        let mut given = BTreeMap::new();
        for (variable, value) in self.text(ROOT).variables.iter().zip(&self.values) {
            if let Some(value) = value
                && !variable.marks.ephemeral
            {
                let data = to_data(&value.get()?, &Type::Dynamic)
                    .map_err(|error| error.at(variable.span.clone()))?;
                given.insert(variable.name.clone(), data);
            }
        }
        Ok(given)
    }

    /// Returns the values of the root's sensitive and ephemeral variables.
    pub fn secrets(&self) -> Vec<Data> {
        let values = (0..self.values.len()).filter_map(|index| self.root_value(index).ok());
        values
            .flat_map(|it| marked_elements(&it))
            .filter_map(|it| to_plain(&it).ok())
            .collect()
    }
}

/// Returns the files of a directory that give values without being named, the weakest first.
pub(crate) fn automatic_files(host: &dyn crate::Host, directory: &str) -> Result<Vec<Assignment>> {
    let names = files::all_names(host, directory)?;
    let is_dangling = |name: &str| {
        let path = format!("{directory}/{name}");
        host.link_target(&path).is_some()
            && matches!(host.kind_of_input(&path), Ok(crate::FileKind::Absent))
    };
    let default = names
        .iter()
        .filter(|it| it.trim_end_matches(".json") == "terraform.tfvars" && !is_dangling(it));
    let further = names
        .iter()
        .filter(|it| it.trim_end_matches(".json").ends_with(".auto.tfvars"));

    let paths = default
        .chain(further)
        .map(|name| clean(&format!("{directory}/{name}")));
    Ok(paths.map(Assignment::File).collect())
}

/// Returns the value that a variable had in a saved plan. A flag may repeat it, but not change it.
fn as_planned(
    variable: &Variable,
    planned: Option<&Data>,
    from_flag: Option<&Given>,
) -> Result<Value> {
    let value = match planned {
        Some(data) => from_data(data, &Type::Dynamic)?.marked(variable.marks),
        None => variable.fallback(),
    };

    if let Some(given) = from_flag
        && equals(&given.value_for(variable)?, &value) != Some(true)
    {
        let error = Error::invalid(format!(
            "var.{} has another value in the saved plan",
            variable.name
        ));
        return Err(error.with_help("leave the flag out, or make a new plan"));
    }
    Ok(value)
}

/// Returns the outermost parts of a value that are marked.
fn marked_elements(value: &Value) -> Vec<Value> {
    if !value.marks().is_empty() {
        return vec![value.clone()];
    }

    let entries = value.entries().into_iter().flat_map(|it| it.values());
    let elements = entries.chain(value.items().unwrap_or_default());
    elements
        .filter(|it| !it.all_marks().is_empty())
        .flat_map(marked_elements)
        .collect()
}

impl Given {
    /// Returns its value where no declaration says which type it has.
    pub(crate) fn untyped(&self) -> Result<Value> {
        match self {
            Self::Text(source) => Ok(source.text().into()),
            Self::Expression(expression, _) => constant(expression),
        }
    }

    pub(crate) fn value_for(&self, variable: &Variable) -> Result<Value> {
        let (value, span) = match self {
            Self::Text(source) if variable.takes_plain_text() => {
                (source.text().into(), source.span(&(0..0)))
            }
            Self::Text(source) => (constant(&Expression::parse(source)?)?, source.span(&(0..0))),
            Self::Expression(expression, _) => (constant(expression)?, expression.span()),
        };
        variable.accept(&value).map_err(|error| error.at(span))
    }
}
