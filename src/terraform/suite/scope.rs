//! Evaluates the expressions of a test file, which read variables and the outputs of earlier runs.

use super::file::{ImpureCall, TestFile};
use crate::configuration::{Given, Inputs};
use crate::data::{from_data, to_data};
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::trace::Trace;
use crate::expression::{Scope, Site, evaluate, unknown_name};
use crate::host::Host;
use crate::module::Module;
use crate::module::variable::Variable;
use crate::source::Source;
use crate::syntax::Expression;
use crate::value::{Marks, Value};
use pravo_model::meta::Dialect;
use pravo_model::{Data, Time, Type};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};

/// The values that a run takes from earlier ones. A cleanup gets them from the run that it undoes.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Recorded {
    /// The outputs of each earlier run.
    pub runs: BTreeMap<String, Outputs>,
    /// The values of variables, which win over all others.
    pub variables: Outputs,
    /// The variables that were given a secret. It is not stored, and their defaults won't do.
    #[serde(default)]
    pub secrets: Vec<String>,
}

/// Values by name.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Outputs {
    /// Each value, with true if it is sensitive.
    stored: BTreeMap<String, (Data, bool)>,
    #[serde(skip)]
    ephemeral: BTreeMap<String, Data>,
}

impl Outputs {
    pub(crate) fn insert(&mut self, name: &str, value: &Value) -> Result<()> {
        let (name, data) = (name.to_owned(), to_data(value, &Type::Dynamic)?);
        let marks = value.all_marks();
        if marks.ephemeral {
            self.ephemeral.insert(name, data);
        } else {
            self.stored.insert(name, (data, !marks.is_empty()));
        }
        Ok(())
    }

    /// Returns one value. A sensitive one gets the marks `hidden`.
    fn get(&self, name: &str, hidden: Marks) -> Option<Result<Value>> {
        let (data, marks) = match self.stored.get(name) {
            Some((data, true)) => (data, hidden),
            Some((data, false)) => (data, Marks::default()),
            None => (self.ephemeral.get(name)?, Marks::EPHEMERAL),
        };
        Some(from_data(data, &Type::Dynamic).map(|value| value.marked(marks)))
    }

    fn object(&self, hidden: Marks) -> Result<Value> {
        let names = self.stored.keys().chain(self.ephemeral.keys());
        let entries =
            names.filter_map(|name| Some(self.get(name, hidden)?.map(|it| (name.clone(), it))));
        Ok(Value::object(entries.collect::<Result<Vec<_>>>()?))
    }
}

/// The names that one run can read outside of its module.
pub(super) struct TestScope {
    pub(super) host: Arc<dyn Host>,
    pub(super) inputs: Inputs,
    /// The values of flags and `.tfvars` files.
    pub(super) given: BTreeMap<String, Given>,
    pub(super) file: Arc<TestFile>,
    pub(super) run: usize,
    pub(super) module: Arc<Module>,
    /// The module under test, if the run has another one.
    pub(super) root: Option<Arc<Module>>,
    pub(super) recorded: Recorded,
}

/// A place where a variable gets its value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Level {
    Run,
    File,
    /// Flags, `.tfvars` files, the environment, and the defaults of the test file.
    Outside,
}

/// A [`TestScope`] while it evaluates the values of some variables, the innermost last.
struct Lookup<'a> {
    scope: &'a TestScope,
    unfinished: Vec<(Level, &'a str)>,
}

impl TestScope {
    /// Returns the value that the run gives to a variable of its module.
    pub(super) fn value_for(&self, variable: &Variable) -> Result<Option<Value>> {
        let Some(value) = self.lookup().variable(&variable.name)? else {
            return Ok(None);
        };

        let written = [&self.file.runs[self.run].variables, &self.file.variables];
        let span = written
            .iter()
            .find_map(|it| it.get(&variable.name))
            .map(Expression::span);
        let span = span.unwrap_or_else(|| variable.span.clone());
        if value.has_unknown() {
            let error = span.invalid(format!(
                "the value of var.{} is known only after apply",
                variable.name
            ));
            return Err(error.with_help("give the run that it comes from command = apply"));
        }
        variable
            .accept(&value)
            .map(Some)
            .map_err(|error| error.at(span))
    }

    pub(super) fn evaluate(&self, expression: &Expression) -> Result<Value> {
        evaluate(expression, &self.lookup())
    }

    pub(super) fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)> {
        self.lookup().resolve(root, keys)
    }

    /// Returns true if Terraform decides where it differs from OpenTofu.
    pub(super) fn follows_terraform(&self) -> bool {
        self.file.needs_terraform || self.inputs.dialect == Dialect::Terraform
    }

    /// Returns the marks of an earlier run's secrets. OpenTofu drops them, so there they are only
    /// hidden, and cause no error.
    fn secret_marks(&self) -> Marks {
        Marks {
            sensitive: self.follows_terraform(),
            suspected: !self.follows_terraform(),
            ..Marks::default()
        }
    }

    fn lookup(&self) -> Lookup<'_> {
        Lookup {
            scope: self,
            unfinished: Vec::new(),
        }
    }

    fn declaration(&self, name: &str) -> Option<&Variable> {
        self.file
            .declared
            .iter()
            .chain(&self.module.variables)
            .find(|it| it.name == name)
    }

    /// Returns the marks of a variable. A secret of the root stays one in the run of a helper,
    /// where OpenTofu drops the mark, so a sensitive one causes no error there.
    fn marks_of(&self, name: &str) -> Marks {
        let own = self.declaration(name).map(|it| it.marks);
        let mut of_root = self.root.iter().flat_map(|it| &it.variables);
        let of_root = of_root.find(|it| it.name == name).map(|it| it.marks);

        match (own, of_root.unwrap_or_default()) {
            (None, of_root) if of_root.ephemeral => Marks::EPHEMERAL,
            (own, of_root) => own.unwrap_or_default().union(Marks {
                suspected: !of_root.is_empty(),
                ..Marks::default()
            }),
        }
    }

    fn outside(&self, name: &str) -> Result<Option<Value>> {
        let variable = format!("TF_VAR_{name}");
        let from_environment = self
            .host
            .variable(&variable)
            .map(|text| Given::Text(Source::new(&variable, &text)));

        match (
            self.given.get(name).or(from_environment.as_ref()),
            self.declaration(name),
        ) {
            (Some(given), Some(declared)) => given.value_for(declared).map(Some),
            (Some(given), None) => given.untyped().map(Some),
            (None, _) => Ok(self
                .file
                .declared
                .iter()
                .find(|it| it.name == name)
                .and_then(|it| it.default.clone())),
        }
    }

    fn earlier_run(&self, name: &str) -> Result<Value> {
        let Some(outputs) = self.recorded.runs.get(name) else {
            let error = Error::new(
                crate::codes::UNKNOWN_NAME,
                format!("there is no earlier run {name}"),
            );
            return Err(error.suggesting(name, self.recorded.runs.keys().map(String::as_str)));
        };
        outputs.object(self.secret_marks())
    }
}

impl Lookup<'_> {
    /// Returns the value of a variable. A value in a `variables` block reads the weaker levels
    /// first, and then its neighbours.
    fn variable(&self, name: &str) -> Result<Option<Value>> {
        let scope = self.scope;
        if let Some(value) = scope.recorded.variables.get(name, scope.secret_marks()) {
            return value.map(Some);
        }

        let levels: &[Level] = match self.unfinished.last() {
            None => &[Level::Run, Level::File, Level::Outside],
            Some((Level::Run, _)) => &[Level::File, Level::Outside, Level::Run],
            Some(_) => &[Level::Outside, Level::File],
        };
        for level in levels
            .iter()
            .filter(|it| !self.unfinished.contains(&(**it, name)))
        {
            if let Some(value) = self.at_level(*level, name)? {
                return Ok(Some(value.marked(scope.marks_of(name))));
            }
        }
        Ok(None)
    }

    fn at_level(&self, level: Level, name: &str) -> Result<Option<Value>> {
        let scope = self.scope;
        let written = match level {
            Level::Run => &scope.file.runs[scope.run].variables,
            Level::File => &scope.file.variables,
            Level::Outside => return scope.outside(name),
        };

        let inner = Lookup {
            scope,
            unfinished: [&self.unfinished[..], &[(level, name)]].concat(),
        };
        written.get(name).map(|it| evaluate(it, &inner)).transpose()
    }
}

impl Scope for Lookup<'_> {
    fn host(&self) -> &dyn Host {
        &*self.scope.host
    }

    fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)> {
        let value = match (root, keys.first().and_then(Key::as_str)) {
            ("var", Some(name)) => {
                let value = self
                    .variable(name)?
                    .or_else(|| self.scope.declaration(name)?.default.clone());
                value.ok_or_else(|| Error::invalid(format!("var.{name} has no value")))?
            }
            ("run", Some(name)) => self.scope.earlier_run(name)?,
            ("path", Some("module" | "root")) => self.scope.module.directory.as_str().into(),
            _ => {
                return Err(
                    unknown_name(root).with_help("this part of a test can read only var and run")
                );
            }
        };
        Ok((value, 1))
    }

    fn call_provider(&self, _: &str, _: &str, _: &[Value]) -> Result<Value> {
        Err(Error::unsupported(
            "the functions of providers in the variables and mocks of a test",
        ))
    }

    fn once(&self, site: &Site, call: &dyn Fn() -> Result<Value>) -> Result<Option<Value>> {
        let mut result = call()?;
        if let Some((level, name)) = self.unfinished.last() {
            let key = ImpureCall {
                run: (*level == Level::Run).then_some(self.scope.run),
                variable: (*name).to_owned(),
                site: site.clone(),
            };
            let mut earlier = self
                .scope
                .file
                .impure
                .lock()
                .unwrap_or_else(PoisonError::into_inner);
            result = earlier.entry(key).or_insert(result).clone();
        }
        Ok(Some(result))
    }

    fn rules(&self) -> Rules {
        Rules::of(self.scope.inputs.dialect)
    }

    fn plan_time(&self) -> Time {
        self.scope.inputs.plan_time
    }

    fn trace(&self) -> Option<&Trace> {
        None
    }
}
