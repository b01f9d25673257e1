//! Reads a `.tftest.hcl` file. It accepts all that OpenTofu or Terraform does.

use super::mocks::{MockProvider, Override};
use crate::error::Result;
use crate::expression::Site;
use crate::expression::references::{self, Key};
use crate::host::{Host, RemoteModule};
use crate::module::condition::Condition;
use crate::module::files;
use crate::module::provider::{LocalName, Provider, ProviderRef};
use crate::module::statement::{Segment, constant_address};
use crate::module::variable::Variable;
use crate::source::Span;
use crate::syntax::{Block, Body, Expression, is_identifier};
use crate::value::Value;
use pravo_model::Address;
use pravo_model::file_path::clean;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Mutex;

/// A test file.
#[derive(Default)]
pub struct TestFile {
    /// Its path from the root.
    pub path: String,
    /// Its `run` blocks.
    pub runs: Vec<Run>,
    pub(super) variables: BTreeMap<String, Expression>,
    pub(super) declared: Vec<Variable>,
    /// Its `provider` and `mock_provider` blocks.
    pub(super) providers: Vec<(Provider, Option<MockProvider>)>,
    pub(super) overrides: Vec<Override>,
    /// True if it has syntax that only Terraform knows.
    pub(super) needs_terraform: bool,
    /// The results of functions such as `uuid` in its variables, which are called only once.
    pub(super) impure: Mutex<HashMap<ImpureCall, Value>>,
}

/// A call in the value of a variable.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct ImpureCall {
    /// The run that sets the variable, unless the file does.
    pub(super) run: Option<usize>,
    pub(super) variable: String,
    pub(super) site: Site,
}

/// A `run` block.
pub struct Run {
    /// Its label.
    pub name: String,
    /// True unless it has `command = plan`.
    pub applies: bool,
    /// True if it may run beside its neighbours.
    pub is_parallel: bool,
    /// The name of its state, which is empty for that of the root.
    pub state_key: String,
    /// Its `plan_options`.
    pub options: PlanOptions,
    pub(crate) span: Span,
    /// The module that it runs in place of the root.
    pub module: Option<RemoteModule>,
    pub(super) variables: BTreeMap<String, Expression>,
    /// Each name in the module, with the block of the file that it stands for.
    pub(super) providers: Vec<(LocalName, ProviderRef)>,
    pub(super) overrides: Vec<Override>,
    pub(crate) assertions: Vec<Condition>,
    pub(crate) expected_failures: Vec<(Segment, Span)>,
}

/// The options of a run's plan.
#[derive(Clone, Default)]
pub struct PlanOptions {
    /// True for `mode = refresh-only`.
    pub is_refresh_only: bool,
    /// True for `refresh = false`.
    pub skips_refresh: bool,
    /// The instances to replace.
    pub replace: Vec<Address>,
    /// The only parts to plan, unless it is empty.
    pub targets: Vec<Address>,
}

impl TestFile {
    pub(super) fn read(host: &dyn Host, path: &str) -> Result<Self> {
        let mut body = files::parse(host, path)?;
        let mut file = Self {
            path: path.to_owned(),
            needs_terraform: needs_terraform(&body),
            variables: take_variables(&mut body)?,
            overrides: Override::take(&mut body)?,
            ..Self::default()
        };

        let mut settings = body
            .take_block("test")?
            .map(|it| it.body)
            .unwrap_or_default();
        let is_parallel = settings.take_flag("parallel")?.unwrap_or(false);
        settings.finish()?;

        for block in body.take_blocks("variable", 1)? {
            file.declared.push(Variable::read(block)?);
        }
        for block in body.take_blocks("provider", 1)? {
            file.add_provider(Provider::read(block)?, None)?;
        }
        for block in body.take_blocks("mock_provider", 1)? {
            let mut provider = Provider::read(block)?;
            let mock = MockProvider::read(host, std::mem::take(&mut provider.body))?;
            file.add_provider(provider, Some(mock))?;
        }
        for block in body.take_blocks("run", 1)? {
            file.runs.push(Run::read(block, path, is_parallel)?);
        }

        body.finish()?;
        Ok(file)
    }

    fn add_provider(&mut self, provider: Provider, mock: Option<MockProvider>) -> Result<()> {
        if let Some((first, _)) = self
            .providers
            .iter()
            .find(|(it, _)| it.name == provider.name)
        {
            let error = provider
                .span
                .invalid(format!("the provider {} is declared twice", provider.name));
            return Err(error.through(first.span.clone()));
        }
        self.providers.push((provider, mock));
        Ok(())
    }

    /// Returns the indexes of the earlier runs whose outputs a run may read.
    pub fn runs_read_by(&self, index: usize) -> BTreeSet<usize> {
        let run = &self.runs[index];
        let mut expressions = Vec::from_iter(self.variables.values().chain(run.variables.values()));
        expressions.extend(run.assertions.iter().flat_map(Condition::expressions));
        expressions.extend(
            self.overrides
                .iter()
                .chain(&run.overrides)
                .filter_map(|it| it.values.expression.as_ref()),
        );

        let mut bodies = Vec::from_iter(self.providers.iter().map(|(it, _)| &it.body));
        while let Some(body) = bodies.pop() {
            expressions.extend(body.arguments.iter().map(|it| &it.value));
            bodies.extend(body.blocks.iter().map(|it| &it.body));
        }

        let mut read = BTreeSet::new();
        for reference in expressions.iter().flat_map(|it| references::find(&it.expr)) {
            let keys = reference.literal_keys();
            let name = keys.first().and_then(Key::as_str);
            if reference.root == "run" {
                read.extend(
                    (0..index).filter(|it| name.is_none_or(|name| self.runs[*it].name == name)),
                );
            }
        }
        read
    }
}

impl Run {
    /// Returns true if it has `expect_failures`.
    pub fn expects_failures(&self) -> bool {
        !self.expected_failures.is_empty()
    }
    fn read(block: Block, path: &str, is_parallel: bool) -> Result<Self> {
        let name = block.labels.concat();
        if !is_identifier(&name) {
            return Err(block.span.invalid(
                "the name of a run starts with a letter, and has only letters, digits, _ and -",
            ));
        }
        let mut body = block.body;
        let module = body
            .take_block("module")?
            .map(|it| helper(it, path, &name))
            .transpose()?;
        let source = module
            .as_ref()
            .map(|it| clean(&it.source))
            .unwrap_or_default();

        let mut run = Self {
            name,
            span: block.span,
            applies: take_choice(&mut body, "command", "apply", "plan")?.unwrap_or(true),
            is_parallel: body.take_flag("parallel")?.unwrap_or(is_parallel),
            state_key: body.take_text("state_key")?.unwrap_or(source),
            options: PlanOptions::take(&mut body)?,
            module,
            variables: take_variables(&mut body)?,
            providers: Vec::new(),
            overrides: Override::take(&mut body)?,
            assertions: Condition::take(&mut body, "assert")?,
            expected_failures: Vec::new(),
        };

        for [condition, _] in run.assertions.iter().map(Condition::expressions) {
            if references::find(&condition.expr).is_empty() {
                return Err(condition.span().invalid(
                    "this assertion reads nothing of the configuration, so it tests nothing",
                ));
            }
        }
        if let Some(providers) = body.take("providers") {
            for (inner, outer) in providers.entries()? {
                run.providers
                    .push((ProviderRef::read(&inner)?.name, ProviderRef::read(&outer)?));
            }
        }
        for entry in body.take_addresses("expect_failures")? {
            run.expected_failures
                .push((checkable(&entry)?, entry.span()));
        }

        body.finish()?;
        Ok(run)
    }
}

impl PlanOptions {
    fn take(outer: &mut Body) -> Result<Self> {
        let mut body = outer
            .take_block("plan_options")?
            .map(|it| it.body)
            .unwrap_or_default();
        let addresses = |entries: Vec<Expression>| {
            let address = |entry| Ok(crate::moves::record_address(&constant_address(entry)?));
            entries.iter().map(address).collect::<Result<Vec<_>>>()
        };

        let options = Self {
            is_refresh_only: take_choice(&mut body, "mode", "refresh-only", "normal")?
                == Some(true),
            skips_refresh: body.take_flag("refresh")? == Some(false),
            replace: addresses(body.take_addresses("replace")?)?,
            targets: addresses(body.take_addresses("target")?)?,
        };
        body.finish()?;
        Ok(options)
    }
}

/// Reads an entry of `expect_failures`. Attributes after the name of the block do not count.
fn checkable(entry: &Expression) -> Result<Segment> {
    let wrong = || {
        entry.span().invalid(
            "want a variable, an output, a check, a resource or a data source of the module",
        )
    };
    let address = match (constant_address(entry), &*entry.expr.kind) {
        (Ok(address), _) => address,
        (Err(_), pravo_hcl::Kind::Get(base, _) | pravo_hcl::Kind::Index(base, _)) => {
            return checkable(&entry.part(base));
        }
        (Err(_), _) => return Err(wrong()),
    };
    address
        .into_iter()
        .next()
        .filter(|it| !it.is_module() && it.kind != "local")
        .ok_or_else(wrong)
}

/// Reads the `module` block of a run. Its key is the one under which OpenTofu installs it.
fn helper(mut block: Block, path: &str, run: &str) -> Result<RemoteModule> {
    let stem = path.rsplitn(3, '.').last().unwrap_or(path);
    let module = RemoteModule {
        key: format!("test.{stem}.{run}").replace('/', "."),
        source: block.require("source")?.text()?,
        version: block.body.take_text("version")?,
    };
    block.body.finish()?;
    Ok(module)
}

fn take_variables(body: &mut Body) -> Result<BTreeMap<String, Expression>> {
    let variables = body
        .take_block("variables")?
        .map(|it| it.body)
        .unwrap_or_default();
    let arguments = variables.into_arguments()?.into_iter();
    arguments
        .map(|it| Ok((it.name, it.value.with_templates()?)))
        .collect()
}

/// Takes an argument that is one of two keywords. Returns true for the first.
pub(super) fn take_choice(
    body: &mut Body,
    name: &str,
    yes: &str,
    no: &str,
) -> Result<Option<bool>> {
    let Some(value) = body.take(name) else {
        return Ok(None);
    };
    match value.unquoted()?.keyword() {
        Some(word) if word == yes || word == no => Ok(Some(word == yes)),
        _ => Err(value.span().invalid(format!("{name}: want {yes} or {no}"))),
    }
}

fn needs_terraform(body: &Body) -> bool {
    body.blocks.iter().any(|block| {
        let has = |name: &str| block.body.arguments.iter().any(|it| it.name == name);
        let is_own = match block.name.as_str() {
            "variables" | "provider" => return false,
            "test" => true,
            "run" => has("state_key") || has("parallel"),
            "mock_provider" => has("source"),
            _ => false,
        };
        is_own || has("override_during") || needs_terraform(&block.body)
    })
}
