//! Reads the blocks of one directory. Only constants are evaluated, and no schema is needed.

pub(crate) mod action;
pub(crate) mod call;
pub(crate) mod condition;
pub(crate) mod constraint;
pub(crate) mod files;
pub(crate) mod names;
mod overrides;
pub(crate) mod parsed;
pub(crate) mod provider;
pub(crate) mod provisioner;
pub(crate) mod resource;
pub(crate) mod statement;
pub(crate) mod variable;

use crate::error::{Errors, Result};
use crate::host::Host;
use crate::source::Span;
use crate::syntax::{Block, Body, Expression, is_identifier};
use call::Call;
use condition::Condition;
use constraint::Constraint;
use names::{Item, Names};
use provider::{Provider, RequiredProvider};
use resource::Resource;
use statement::{Import, Moved, Removed, Segment};
use std::collections::BTreeMap;
use variable::Variable;

/// The declarations of a directory, however often it is called.
#[derive(Clone, Default)]
pub(crate) struct Module {
    /// The path of the directory, from the root.
    pub(crate) directory: String,
    /// The paths of its files.
    pub(crate) files: Vec<String>,
    pub(crate) names: Names,
    pub(crate) variables: Vec<Variable>,
    pub(crate) locals: Vec<Expression>,
    pub(crate) outputs: Vec<Output>,
    pub(crate) resources: Vec<Resource>,
    pub(crate) calls: Vec<Call>,
    pub(crate) providers: Vec<Provider>,
    pub(crate) required_providers: BTreeMap<String, RequiredProvider>,
    /// The arguments of each `provider_meta` block as JSON, by the local name of its provider.
    pub(crate) provider_metas: BTreeMap<String, String>,
    /// The assertions of each `check` block.
    pub(crate) checks: Vec<Vec<Condition>>,
    pub(crate) imports: Vec<Import>,
    pub(crate) moved: Vec<Moved>,
    pub(crate) removed: Vec<Removed>,
    /// The `backend` or `cloud` block.
    pub(crate) backend: Option<Block>,
    pub(crate) encryption: Vec<Block>,
    pub(crate) required_versions: Vec<(String, Span)>,
}

#[derive(Clone)]
pub(crate) struct Output {
    pub(crate) name: String,
    pub(crate) span: Span,
    pub(crate) value: Expression,
    pub(crate) constraint: Option<Constraint>,
    pub(crate) description: String,
    pub(crate) is_sensitive: bool,
    pub(crate) is_ephemeral: bool,
    pub(crate) deprecated: Option<String>,
    pub(crate) depends_on: Vec<Expression>,
    pub(crate) preconditions: Vec<Condition>,
}

impl Module {
    /// Reads these files of a directory. The result is incomplete if it adds errors.
    pub(crate) fn read(
        host: &dyn Host,
        directory: &str,
        files: &[String],
        errors: &mut Errors,
    ) -> Self {
        let mut module = Self {
            directory: directory.to_owned(),
            files: files.to_vec(),
            ..Self::default()
        };
        for block in files::blocks(host, files, errors) {
            errors.keep(module.add(block));
        }
        module
    }

    fn add(&mut self, block: Block) -> Result<()> {
        if let Some(label) = block.labels.iter().find(|it| !is_identifier(it)) {
            let error = block.span.invalid(format!("{label:?} is not a valid name"));
            return Err(error
                .with_help("begin with a letter or _, and go on with letters, digits, _ and -"));
        }

        let labels = block.labels.join(".");
        let mut declare = |prefix: &str, item| {
            self.names
                .declare(format!("{prefix}{labels}"), item, &block.span)
        };
        match block.name.as_str() {
            "variable" => {
                declare("var.", Item::Variable(self.variables.len()))?;
                self.variables.push(Variable::read(block)?);
            }
            "output" => {
                declare("output.", Item::Output(self.outputs.len()))?;
                self.outputs.push(Output::read(block)?);
            }
            "module" => {
                declare("module.", Item::Call(self.calls.len()))?;
                self.calls.push(Call::read(block)?);
            }
            "check" => {
                declare("check.", Item::Check(self.checks.len()))?;
                self.add_check(block)?;
            }
            "resource" | "data" | "ephemeral" => self.add_resource(Resource::read(block)?)?,
            "provider" => self.add_provider(Provider::read(block)?)?,
            "locals" => self.add_locals(block)?,
            "terraform" => self.add_settings(block)?,
            "language" => self.add_language(block)?,
            // No action is ever run. A plan that would trigger one is refused.
            "action" => {}
            "import" => self.imports.push(Import::read(block)?),
            "moved" => self.moved.push(Moved::read(block)?),
            "removed" => self.removed.push(Removed::read(block)?),
            _ => return Err(block.unexpected()),
        }
        Ok(())
    }

    fn add_resource(&mut self, resource: Resource) -> Result<()> {
        self.names.declare(
            resource.to_string(),
            Item::Resource(self.resources.len()),
            &resource.span,
        )?;
        self.resources.push(resource);
        Ok(())
    }

    /// Returns the imports into this module that have no resource block, each with its target.
    pub(crate) fn undeclared_imports(
        &self,
    ) -> impl Iterator<Item = (&Import, &Segment<Expression>)> {
        self.imports
            .iter()
            .filter_map(|import| Some((import, import.own_target()?)))
            .filter(|(_, target)| self.names.get(&target.block()).is_none())
    }

    /// Adds an empty resource block for each import that has none.
    pub(crate) fn declare_import_targets(&mut self) -> Result<()> {
        let mut placeholders = Vec::new();
        for (import, target) in self.undeclared_imports() {
            if !import.can_generate_block() {
                let error = import
                    .span
                    .invalid("no configuration is generated for count or for_each");
                return Err(error
                    .with_help("write the resource block, or import to an address without a key"));
            }

            let block = Block {
                name: "resource".to_owned(),
                labels: vec![target.kind.clone(), target.name.clone()],
                body: Body::default(),
                span: import.span.clone(),
            };
            placeholders.push(Resource {
                provider: import.provider_for(target),
                is_placeholder: true,
                ..Resource::read(block)?
            });
        }
        placeholders
            .into_iter()
            .try_for_each(|it| self.add_resource(it))
    }

    fn add_provider(&mut self, provider: Provider) -> Result<()> {
        self.names.declare(
            format!("provider.{}", provider.name),
            Item::Provider(self.providers.len()),
            &provider.span,
        )?;
        self.providers.push(provider);
        Ok(())
    }

    fn add_locals(&mut self, block: Block) -> Result<()> {
        for local in block.body.into_arguments()? {
            self.names.declare(
                format!("local.{}", local.name),
                Item::Local(self.locals.len()),
                &local.span,
            )?;
            self.locals.push(local.value.with_templates()?);
        }
        Ok(())
    }

    fn add_check(&mut self, mut block: Block) -> Result<()> {
        for data in block.body.take_blocks("data", 2)? {
            self.add_resource(Resource {
                check: Some(self.checks.len()),
                ..Resource::read(data)?
            })?;
        }

        let assertions = Condition::take(&mut block.body, "assert")?;
        if assertions.is_empty() {
            return Err(block.span.invalid("a check needs an assert block"));
        }
        self.checks.push(assertions);
        block.body.finish()
    }

    /// Reads a `terraform` block.
    fn add_settings(&mut self, block: Block) -> Result<()> {
        let mut body = block.body;
        body.refuse_later_features("terraform")?;
        self.require_version(body.take("required_version"))?;
        check_edition(body.take("language"), "TF2021")?;
        refuse_experiments(&mut body)?;
        self.encryption.extend(body.take_block("encryption")?);

        for required in body.take_blocks("required_providers", 0)? {
            for argument in required.body.into_arguments()? {
                let provider = RequiredProvider::read(&argument)?;
                if self
                    .required_providers
                    .insert(argument.name, provider)
                    .is_some()
                {
                    return Err(argument.span.invalid("this provider is required twice"));
                }
            }
        }

        for backend in overrides::take_backends(&mut body)? {
            if let Some(first) = &self.backend {
                return Err(backend
                    .span
                    .invalid("a module may have only one backend")
                    .through(first.span.clone()));
            }
            self.backend = Some(backend);
        }

        for meta in body.take_blocks("provider_meta", 1)? {
            let name = meta.labels.concat();
            self.provider_metas.insert(name, provider::read_meta(meta)?);
        }
        body.finish()
    }

    /// Reads OpenTofu's `language` block.
    fn add_language(&mut self, block: Block) -> Result<()> {
        let mut body = block.body;
        check_edition(body.take("edition"), "tofu2024")?;
        refuse_experiments(&mut body)?;

        // Its other arguments are meant for other tools.
        for mut tools in body.take_blocks("compatible_with", 0)? {
            self.require_version(tools.body.take("opentofu"))?;
        }
        body.finish()
    }

    fn require_version(&mut self, constraint: Option<Expression>) -> Result<()> {
        if let Some(constraint) = constraint {
            self.required_versions
                .push((constraint.text()?, constraint.span()));
        }
        Ok(())
    }
}

/// Fails unless an edition of the language is the only one that there is.
fn check_edition(edition: Option<Expression>, only: &str) -> Result<()> {
    match edition {
        Some(other) if other.keyword() != Some(only) => Err(other
            .span()
            .unsupported(&format!("editions of the language other than {only}"))),
        _ => Ok(()),
    }
}

fn refuse_experiments(body: &mut Body) -> Result<()> {
    match body.take_addresses("experiments")?.first() {
        Some(experiment) => Err(experiment.span().unsupported("experiments")),
        None => Ok(()),
    }
}

impl Output {
    fn read(mut block: Block) -> Result<Self> {
        let value = block.require("value")?.with_templates()?;
        let mut body = block.body;

        let output = Self {
            name: block.labels.concat(),
            span: block.span,
            value,
            constraint: Constraint::take(&mut body)?,
            description: body.take_text("description")?.unwrap_or_default(),
            is_sensitive: body.take_flag("sensitive")?.unwrap_or(false),
            is_ephemeral: body.take_flag("ephemeral")?.unwrap_or(false),
            deprecated: body.take_text("deprecated")?,
            depends_on: body.take_addresses("depends_on")?,
            preconditions: Condition::take(&mut body, "precondition")?,
        };
        body.finish()?;
        Ok(output)
    }
}
