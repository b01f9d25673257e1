//! The variables and locals of a folder.
//!
//! Loading evaluates only constants. A local is computed when it is first read, and only once.

mod constraint;
mod files;
mod inputs;
mod variable;

use crate::codes;
use crate::error::{Error, Result};
use crate::eval::{Names, Scope, evaluate, unknown_name};
use crate::host::{FileKind, Host};
use crate::source::{Source, Span};
use crate::value::Value;
use pravo_hcl::{Attribute, Block, Item};
use std::cell::{Cell, OnceCell};
use std::collections::{BTreeMap, HashMap};
use variable::Variable;

/// The file in which Terraform keeps the name of the selected workspace.
const WORKSPACE_FILE: &str = ".terraform/environment";

pub(crate) struct Module<'h> {
    pub(crate) host: &'h dyn Host,
    variables: BTreeMap<String, Variable>,
    locals: HashMap<String, Local>,
    /// The place of each declaration, by the reference to it.
    declared: HashMap<String, Span>,
}

struct Local {
    source: Source,
    attribute: Attribute,
    value: OnceCell<Result<Value>>,
    has_begun: Cell<bool>,
}

impl<'h> Module<'h> {
    /// Loads the root, and gives its variables their values. One that has none is unknown.
    pub(crate) fn load(host: &'h dyn Host) -> Result<Self, Vec<Error>> {
        let mut module = Self {
            host,
            variables: BTreeMap::new(),
            locals: HashMap::new(),
            declared: HashMap::new(),
        };
        let names = files::names(host).map_err(|error| vec![error])?;

        let mut errors = Vec::new();
        for name in files::configuration(&names) {
            match files::parse(host, name) {
                Ok((source, body)) => errors.extend(
                    body.items
                        .iter()
                        .filter_map(|item| module.add(&source, item).err()),
                ),
                Err(error) => errors.push(error),
            }
        }
        if !errors.is_empty() {
            return Err(errors);
        }

        inputs::assign(host, &names, &mut module.variables).map_err(|error| vec![error])?;
        errors.extend(
            module
                .variables
                .values()
                .filter_map(|it| it.validate(&module).err()),
        );
        if errors.is_empty() {
            Ok(module)
        } else {
            Err(errors)
        }
    }

    fn add(&mut self, source: &Source, item: &Item) -> Result<()> {
        match item {
            Item::Block(block) => self
                .add_block(source, block)
                .map_err(|error| error.at(source.span(&block.header))),
            Item::Attribute(_) => Err(unexpected(source, item)),
        }
    }

    fn add_block(&mut self, source: &Source, block: &Block) -> Result<()> {
        let span = source.span(&block.header);
        match (block.name.as_str(), &block.labels[..]) {
            ("variable", [name]) => {
                self.declare(format!("var.{name}"), span)?;
                self.variables
                    .insert(name.clone(), Variable::read(source, block, self.host)?);
            }
            ("locals", []) => {
                for item in &block.body.items {
                    self.add_local(source, item)?;
                }
            }
            ("resource", [kind, name]) => self.declare(format!("{kind}.{name}"), span)?,
            // None of these can change a variable or a local, and a reference to one is refused.
            ("data" | "ephemeral", [_, _])
            | ("module" | "output" | "provider" | "check", [_])
            | ("terraform" | "moved" | "import" | "removed", []) => {}
            (kind, labels) => {
                return Err(Error::invalid(format!(
                    "there is no block {kind} with {} labels",
                    labels.len()
                )));
            }
        }
        Ok(())
    }

    fn add_local(&mut self, source: &Source, item: &Item) -> Result<()> {
        let Item::Attribute(attribute) = item else {
            return Err(unexpected(source, item));
        };
        self.declare(
            format!("local.{}", attribute.name),
            source.span(&attribute.range),
        )?;

        let local = Local {
            source: source.clone(),
            attribute: attribute.clone(),
            value: OnceCell::new(),
            has_begun: Cell::new(false),
        };
        self.locals.insert(attribute.name.clone(), local);
        Ok(())
    }

    fn declare(&mut self, reference: String, span: Span) -> Result<()> {
        if let Some(first) = self.declared.get(&reference) {
            let error = Error::invalid(format!("{reference} is declared twice"));
            return Err(error.at(span).through(first.clone()));
        }
        self.declared.insert(reference, span);
        Ok(())
    }

    fn compute(&self, local: &Local) -> Result<Value> {
        if local.has_begun.replace(true) && local.value.get().is_none() {
            let message = format!("local.{} depends on itself", local.attribute.name);
            return Err(Error::new(codes::CYCLE, message));
        }
        let compute = || {
            evaluate(
                &local.attribute.value,
                &local.source,
                Names::Module(self),
                self.host,
            )
        };
        local.value.get_or_init(compute).clone()
    }

    fn workspace(&self) -> Result<Value> {
        let mut name = self.host.variable("TF_WORKSPACE").unwrap_or_default();
        if name.is_empty() && !matches!(self.host.kind(WORKSPACE_FILE), Ok(FileKind::Absent)) {
            name = files::read(self.host, WORKSPACE_FILE)?
                .text()
                .trim()
                .to_owned();
        }
        Ok(if name.is_empty() { "default" } else { &name }.into())
    }
}

impl Scope for Module<'_> {
    fn resolve(&self, root: &str, name: &str) -> Result<Value> {
        let reference = || format!("{root}.{name}");
        let undeclared = || unknown_name(&reference());
        let refused = || Error::unsupported(&format!("reading {}", reference()));

        match (root, name) {
            ("var", _) => Ok(self.variables.get(name).ok_or_else(undeclared)?.value()),
            ("local", _) => self.compute(self.locals.get(name).ok_or_else(undeclared)?),
            ("path", "module" | "root") => Ok(".".into()),
            ("path", "cwd") => Ok(self.host.start_directory().into()),
            ("terraform" | "tofu", "workspace") => self.workspace(),
            ("terraform" | "tofu", "applying")
            | ("data" | "ephemeral" | "module" | "resource", _) => Err(refused()),
            ("count" | "each" | "self", _) => {
                Err(undeclared().with_help("it exists only inside a resource or a module block"))
            }
            _ if self.declared.contains_key(&reference()) => Err(refused()),
            _ => Err(undeclared()),
        }
    }
}

/// Returns the error for an argument or a block that does not belong where it stands.
fn unexpected(source: &Source, item: &Item) -> Error {
    let (what, name, range) = match item {
        Item::Attribute(attribute) => ("argument", &attribute.name, &attribute.range),
        Item::Block(block) => ("block", &block.name, &block.header),
    };
    Error::invalid(format!("the {what} {name} is not expected here")).at(source.span(range))
}
