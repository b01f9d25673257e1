//! Evaluates the provisioners of an object. The caller decides if they may run, and runs them.

use super::Evaluation;
use super::frame::Frame;
use crate::configuration::{Configuration, ROOT};
use crate::convert::{convert, require};
use crate::data::mark_all;
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::trace::Trace;
use crate::expression::{Scope, Site, evaluate, unknown_name};
use crate::host::Host;
use crate::module::names::Item;
use crate::module::provisioner::Provisioner;
use crate::module::statement::Segment;
use crate::moves::{segments, without_keys};
use crate::syntax::Expression;
use crate::types;
use crate::value::{Marks, Value};
use pravo_model::command::{PlannedCommand, ProvisionerPhase};
use pravo_model::terraform::InstanceName;
use pravo_model::{
    Address, AttributePath, Block, Data, Diagnostic, Mode, Position, Step, Time, Type,
};

const SHELL: [&str; 2] = ["/bin/sh", "-c"];

/// An object whose provisioners are asked for.
#[derive(Clone, Copy)]
pub struct Provisioned<'a> {
    /// The moment in its life.
    pub when: ProvisionerPhase,
    /// The address of its record.
    pub address: &'a Address,
    /// Its type.
    pub type_name: &'a str,
    /// The schema of that type.
    pub block: &'a Block,
    /// Its values. Those of a new object have to be filled in too.
    pub object: &'a Data,
    /// The parts that its record marks as sensitive.
    pub sensitive: &'a [AttributePath],
    /// The module that had commands for its destruction, as its record says.
    pub module: Option<&'a str>,
}

/// An evaluated `local-exec` provisioner.
pub struct Command {
    /// The form in which a plan shows it.
    pub planned: PlannedCommand,
    /// The position of its block.
    pub position: Position,
    /// The process to start, once all its values are known.
    pub process: Option<Process>,
    /// True if a secret goes into it, so that its output must not be shown.
    pub has_secret: bool,
    /// True for `on_failure = continue`.
    pub may_fail: bool,
}

/// A process that a provisioner starts.
pub struct Process {
    /// The program and its arguments.
    pub words: Vec<String>,
    /// Its working directory, from the root.
    pub directory: String,
    /// Further environment variables.
    pub environment: Vec<(String, String)>,
}

/// The scope of a provisioner with `when = destroy`. Its instance need not be declared any more.
struct Destroyed<'a> {
    evaluation: &'a Evaluation,
    module: usize,
    object: Value,
    key: Option<Step>,
}

impl Evaluation {
    /// Returns the commands that run for an object, in their order.
    ///
    /// # Errors
    /// Fails if one is wrong, or a provisioner is of another type than `local-exec`.
    pub fn commands(&self, subject: Provisioned<'_>) -> Result<Vec<Command>, Diagnostic> {
        let found = match (subject.when, self.find_node(subject.address)) {
            (ProvisionerPhase::Create, Some(node)) => commands(
                &self.resource_of(node).provisioners,
                ProvisionerPhase::Create,
                &Frame::of_node(self, node),
            ),
            (ProvisionerPhase::Create, None) => Ok(Vec::new()),
            (ProvisionerPhase::Destroy, _) => self.commands_before_destroy(subject),
        };
        Ok(found.map_err(|error| error.inside(|| subject.address.to_string()))?)
    }

    fn commands_before_destroy(&self, subject: Provisioned<'_>) -> Result<Vec<Command>> {
        let parse =
            |address: &Address| InstanceName::parse(address, Mode::Managed, subject.type_name);
        let Some(name) =
            parse(subject.address).and_then(|name| parse(&self.program.moves.fate(&name).address))
        else {
            return Ok(Vec::new());
        };
        let Some((module, provisioners @ [_, ..])) =
            provisioners_at(self.configuration(), &segments(&name))
        else {
            return Ok(Vec::new());
        };

        let object = self.object_from(subject.address, subject.block, subject.object)?;
        let object = mark_all(&object, subject.sensitive, Marks::SENSITIVE);
        commands(
            provisioners,
            ProvisionerPhase::Destroy,
            &Destroyed {
                evaluation: self,
                module,
                object,
                key: name.key,
            },
        )
    }
}

/// Returns the provisioners in the block of an address, or else in its `removed` block, with their
/// module.
fn provisioners_at<'a>(
    configuration: &'a Configuration,
    address: &[Segment],
) -> Option<(usize, &'a [Provisioner])> {
    if let Some((module, Item::Resource(index))) = configuration.find_block(ROOT, address) {
        return Some((
            module,
            &configuration.text(module).resources[index].provisioners,
        ));
    }
    let block = without_keys(address);
    configuration
        .modules
        .iter()
        .enumerate()
        .find_map(|(module, called)| {
            let removed = called
                .text
                .removed
                .iter()
                .find(|it| called.prefix() + &without_keys(&it.from) == block)?;
            Some((module, &removed.provisioners[..]))
        })
}

fn commands(
    provisioners: &[Provisioner],
    when: ProvisionerPhase,
    scope: &dyn Scope,
) -> Result<Vec<Command>> {
    let due = provisioners.iter().filter(|it| it.when == when);
    due.map(|it| command(it, scope).map_err(|error| error.at(it.span.clone())))
        .collect()
}

fn command(provisioner: &Provisioner, scope: &dyn Scope) -> Result<Command> {
    let Some(local) = &provisioner.local else {
        return Err(Error::unsupported(&format!(
            "the provisioner {}",
            provisioner.kind
        )));
    };
    let optional = |argument: &Option<Expression>, kind: Type| match argument {
        Some(argument) => {
            convert(&evaluate(argument, scope)?, &kind).map_err(|error| error.at(argument.span()))
        }
        None => Ok(Value::null(kind)),
    };
    let command = require(&evaluate(&local.command, scope)?, &Type::String)
        .map_err(|error| error.at(local.command.span()))?;
    let interpreter = optional(&local.interpreter, types::list(Type::String))?;
    let directory = optional(&local.working_dir, Type::String)?;
    let environment = optional(&local.environment, types::map(Type::String))?;

    let mut text = Vec::from_iter(local.interpreter.iter().map(|it| shown(it, &interpreter)));
    text.push(shown(&local.command, &command));
    let planned = PlannedCommand {
        when: provisioner.when,
        text: text.join(" "),
        known: !command.has_unknown() && !interpreter.has_unknown(),
    };

    let mut program = strings(&interpreter);
    if program.is_empty() {
        program.extend(SHELL.map(str::to_owned));
    }
    let variables = environment.entries().into_iter().flatten();
    let process = Process {
        words: [program, strings(&command)].concat(),
        directory: strings(&directory).concat(),
        environment: variables
            .filter_map(|(name, it)| Some((name.clone(), it.as_str()?.to_owned())))
            .collect(),
    };

    let all = Value::tuple([command, interpreter, directory, environment]);
    Ok(Command {
        planned,
        position: provisioner.span.start(),
        process: (!all.has_unknown()).then_some(process),
        has_secret: !all.all_marks().is_empty(),
        may_fail: provisioner.may_fail,
    })
}

/// Returns a string or the strings of a list, without nulls.
fn strings(value: &Value) -> Vec<String> {
    let items = value.items().unwrap_or(std::slice::from_ref(value));
    items
        .iter()
        .filter_map(Value::as_str)
        .map(str::to_owned)
        .collect()
}

fn shown(argument: &Expression, value: &Value) -> String {
    if !value.all_marks().is_empty() {
        return "(sensitive)".to_owned();
    }
    if value.has_unknown() {
        return argument
            .source
            .text()
            .get(argument.expr.range.clone())
            .unwrap_or("(known after apply)")
            .to_owned();
    }
    strings(value).join(" ")
}

impl Scope for Destroyed<'_> {
    fn host(&self) -> &dyn Host {
        &*self.evaluation.configuration().host
    }

    fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)> {
        match (root, &self.key) {
            ("self", _) => Ok((self.object.clone(), 0)),
            ("count", Some(Step::Index(index))) => Ok(((*index).into(), 1)),
            ("each", Some(Step::Field(key))) => Ok((key.as_str().into(), 1)),
            _ => {
                let configuration = self.evaluation.configuration();
                let (target, taken) = configuration.text(self.module).names.find(root, keys)?;
                Ok((
                    configuration.value_of(self.module, target, |_| Err(unknown_name(root)))?,
                    taken,
                ))
            }
        }
    }

    fn call_provider(&self, provider: &str, function: &str, arguments: &[Value]) -> Result<Value> {
        let program = &self.evaluation.program;
        super::provider_functions::call(
            program,
            program.configuration.text(self.module),
            provider,
            function,
            arguments,
        )
    }

    fn once(&self, _: &Site, call: &dyn Fn() -> Result<Value>) -> Result<Option<Value>> {
        self.evaluation.impure.is_some().then(call).transpose()
    }

    fn rules(&self) -> Rules {
        self.evaluation.configuration().rules()
    }

    fn plan_time(&self) -> Time {
        self.evaluation.configuration().inputs.plan_time
    }

    fn trace(&self) -> Option<&Trace> {
        None
    }
}
