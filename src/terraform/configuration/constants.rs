//! Evaluates the sources of modules and the settings of the backend. They may read only variables
//! and locals, because they are needed before any provider or state is.

use super::Configuration;
use crate::codes;
use crate::convert::convert;
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::trace::Trace;
use crate::expression::{Scope, Site, evaluate};
use crate::host::Host;
use crate::module::names::{Item, Target};
use crate::syntax::Expression;
use crate::value::{Marks, Value};
use pravo_model::{Time, Type};
use std::cell::RefCell;
use std::collections::HashMap;

pub(super) struct Constants<'a> {
    configuration: &'a Configuration,
    module: usize,
    caller: Option<Box<Self>>,
    /// The values so far. `None` stands for one that is being computed.
    values: RefCell<HashMap<Item, Option<Value>>>,
}

impl<'a> Constants<'a> {
    pub(super) fn new(configuration: &'a Configuration, module: usize) -> Self {
        let caller = configuration
            .call_of(module)
            .map(|(parent, _)| Self::new(configuration, parent).into());
        Self {
            configuration,
            module,
            caller,
            values: RefCell::default(),
        }
    }

    /// Evaluates an expression that has to be known.
    pub(super) fn known(&self, expression: &Expression) -> Result<Value> {
        let value = evaluate(expression, self)?;
        if value.has_unknown() {
            let error = expression
                .span()
                .invalid("this value has to be known before a plan");
            let unset = self.unset_variables();
            let names = match &unset[..] {
                [] => "the variables that it reads".to_owned(),
                names => names.join(", "),
            };
            let init = self.host().command_hints().quote("init");
            return Err(error.with_help(format!("set {names}, also for {init}")));
        }
        Ok(value)
    }

    /// Returns the variables of the root that were read and have no value.
    fn unset_variables(&self) -> Vec<String> {
        if let Some(caller) = &self.caller {
            return caller.unset_variables();
        }

        let values = self.values.borrow();
        let is_unset = |index: usize| {
            let value = values.get(&Item::Variable(index));
            value.is_some_and(|it| it.as_ref().is_some_and(Value::is_unknown))
        };
        let variables = self
            .configuration
            .text(self.module)
            .variables
            .iter()
            .enumerate();
        let unset = variables.filter(|(index, _)| is_unset(*index));
        unset.map(|(_, it)| format!("var.{}", it.name)).collect()
    }

    /// Evaluates a string that may be shown, or null.
    pub(super) fn text(&self, expression: &Expression) -> Result<Option<String>> {
        let value = convert(&self.known(expression)?, &Type::String)
            .map_err(|error| error.at(expression.span()))?;
        if !value.marks().is_empty() {
            return Err(expression
                .span()
                .invalid("this value can't be sensitive or ephemeral"));
        }
        Ok(value.as_str().map(str::to_owned))
    }

    fn item(&self, item: Item) -> Result<Value> {
        if let Some(begun) = self.values.borrow().get(&item) {
            return begun
                .clone()
                .ok_or_else(|| Error::new(codes::CYCLE, "this value depends on itself"));
        }

        self.values.borrow_mut().insert(item, None);
        let value = match item {
            Item::Local(index) => {
                evaluate(&self.configuration.text(self.module).locals[index], self)?
            }
            Item::Variable(index) => self.variable(index)?,
            _ => return Err(too_early()),
        };
        self.values.borrow_mut().insert(item, Some(value.clone()));
        Ok(value)
    }

    fn variable(&self, index: usize) -> Result<Value> {
        let Some(((_, call), caller)) = self
            .configuration
            .call_of(self.module)
            .zip(self.caller.as_deref())
        else {
            return self.configuration.root_value(index);
        };

        let variable = &self.configuration.text(self.module).variables[index];
        match call.arguments.get(&variable.name) {
            Some(argument) => variable.accept(&evaluate(&argument.value, caller)?),
            None => Ok(variable.fallback()),
        }
    }
}

impl Configuration {
    /// Returns the value of a reference outside of an apply. `item` looks up the variables, locals
    /// and other items of the module.
    pub(crate) fn value_of(
        &self,
        module: usize,
        target: Target,
        item: impl FnOnce(Item) -> Result<Value>,
    ) -> Result<Value> {
        Ok(match target {
            Target::Item(declared) => item(declared)?,
            Target::ModulePath => self.text(module).directory.as_str().into(),
            Target::RootPath => ".".into(),
            Target::WorkingDirectory => self.host.start_directory().into(),
            Target::Workspace => self.inputs.workspace.as_str().into(),
            Target::Applying => Value::from(false).marked(Marks::EPHEMERAL),
        })
    }
}

impl Scope for Constants<'_> {
    fn host(&self) -> &dyn Host {
        &*self.configuration.host
    }

    fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)> {
        let (target, taken) = self
            .configuration
            .text(self.module)
            .names
            .find(root, keys)
            .map_err(Error::fatal)?;
        let value = self
            .configuration
            .value_of(self.module, target, |item| self.item(item));
        Ok((value.map_err(Error::fatal)?, taken))
    }

    /// `init` sends a source to its server before anybody could have reviewed the module.
    fn check_readable(&self, path: &str) -> Result<()> {
        match &self.configuration.modules[self.module].package {
            Some(package) if !super::package::contains(self.host(), package, path) => {
                let error = Error::argument(
                    0,
                    "a downloaded module may read only the files of its own package before a plan",
                );
                Err(error.with_help("read the file in the root, and pass it in a variable"))
            }
            _ => Ok(()),
        }
    }

    fn call_provider(&self, _: &str, _: &str, _: &[Value]) -> Result<Value> {
        Err(too_early())
    }

    fn once(&self, _: &Site, _: &dyn Fn() -> Result<Value>) -> Result<Option<Value>> {
        Ok(None)
    }

    fn rules(&self) -> Rules {
        self.configuration.rules()
    }

    fn plan_time(&self) -> Time {
        self.configuration.inputs.plan_time
    }

    fn trace(&self) -> Option<&Trace> {
        None
    }
}

fn too_early() -> Error {
    Error::invalid("required_providers, the source of a module and the backend may read only variables and locals")
        .fatal()
}
