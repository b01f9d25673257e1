//! Describes the text of a folder in the form that a plan in Terraform's JSON has for it.

mod references;

use super::content::{Content, nested_schema};
use super::providers::ProviderBlock;
use super::{Linked, Program};
use crate::configuration::ROOT;
use crate::data::to_plain;
use crate::expression::constant;
use crate::module::call::Call;
use crate::module::names::Item;
use crate::module::provisioner::Provisioner;
use crate::module::resource::{Category, Repeat, Resource};
use crate::module::variable::Variable;
use crate::module::{Module, Output};
use crate::syntax::Expression;
use crate::value::Value;
use pravo_model::terraform::configuration::{self as json, Field, Fields, may_show};
use pravo_model::{Block, Nesting, Type};
use references::references;

pub(crate) fn describe(program: &Program, redact: bool) -> json::Configuration {
    let (provider_keys, providers): (Vec<_>, Vec<_>) = program
        .providers
        .iter()
        .map(|it| provider(program, it, redact))
        .unzip();
    let describer = Describer {
        program,
        provider_keys,
        redact,
    };

    json::Configuration {
        root_module: describer.module(ROOT),
        provider_config: describer.provider_keys.into_iter().zip(providers).collect(),
    }
}

/// Describes a provider configuration, and returns it with its key.
fn provider(program: &Program, block: &ProviderBlock, redact: bool) -> (String, json::Provider) {
    let source = &block.name.source;
    let symbol = block.written.as_ref().map(|(symbol, _)| *symbol);
    let text = program
        .configuration
        .text(symbol.map_or(ROOT, |it| it.module));

    let name = match symbol.map(|it| it.item) {
        Some(Item::Provider(index)) => &text.providers[index].name.provider,
        _ => local_name(text, source),
    };
    let module = (!block.name.modules.is_empty())
        .then(|| format!("module.{}", block.name.modules.join(".module.")));

    let mut key = name.to_owned();
    if let Some(alias) = &block.name.alias {
        key = format!("{key}.{alias}");
    }
    if let Some(module) = &module {
        key = format!("{module}:{key}");
    }

    let provider = json::Provider {
        name: name.to_owned(),
        full_name: source.clone(),
        alias: block.name.alias.clone(),
        version_constraint: text
            .required_providers
            .get(name)
            .and_then(|it| it.version.clone()),
        module_address: module,
        expressions: fields(
            &block.content,
            &program.schemas[source].provider.block,
            redact,
        ),
    };
    (key, provider)
}

fn local_name<'a>(text: &'a Module, source: &'a str) -> &'a str {
    match text
        .required_providers
        .keys()
        .find(|name| text.source_of(name) == source)
    {
        Some(name) => name,
        None => source.rsplit('/').next().unwrap_or(source),
    }
}

struct Describer<'a> {
    program: &'a Program,
    /// The key of each of the program's provider configurations.
    provider_keys: Vec<String>,
    redact: bool,
}

impl Describer<'_> {
    fn module(&self, index: usize) -> json::Module {
        let called = &self.program.configuration.modules[index];
        let text = &called.text;
        let mut module = json::Module::default();

        for (resource, linked) in text.resources.iter().zip(&self.program.resources[index]) {
            module.resources.push(self.resource(resource, linked));
        }
        module
            .resources
            .sort_by_cached_key(|it| (it.mode != "managed", it.address.clone()));

        for (call, child) in text.calls.iter().zip(&called.children) {
            module
                .module_calls
                .insert(call.name.clone(), self.call(call, *child));
        }
        for variable in &text.variables {
            module
                .variables
                .insert(variable.name.clone(), self.variable(variable));
        }
        for output in &text.outputs {
            module
                .outputs
                .insert(output.name.clone(), self.output(output));
        }
        module
    }

    fn resource(&self, resource: &Resource, linked: &Linked) -> json::Resource {
        let (mode, prefix) = match resource.category {
            Category::Managed => ("managed", ""),
            Category::Data | Category::RemoteState => ("data", "data."),
            Category::Ephemeral => ("ephemeral", "ephemeral."),
        };

        json::Resource {
            address: format!("{prefix}{}.{}", resource.kind, resource.name),
            mode,
            kind: resource.kind.clone(),
            name: resource.name.clone(),
            provider_config_key: self.provider_keys[linked.provider.block].clone(),
            provisioners: resource
                .provisioners
                .iter()
                .map(|it| self.provisioner(it))
                .collect(),
            expressions: Some(fields(&linked.content, &linked.schema.block, self.redact))
                .filter(|it| !it.is_empty()),
            meta: self.meta(&resource.repeat, &resource.depends_on),
            ..json::Resource::default()
        }
    }

    fn provisioner(&self, provisioner: &Provisioner) -> json::Provisioner {
        let mut expressions = Fields::new();
        if let Some(local) = &provisioner.local {
            let arguments = [
                ("command", Some(&local.command)),
                ("interpreter", local.interpreter.as_ref()),
                ("working_dir", local.working_dir.as_ref()),
                ("environment", local.environment.as_ref()),
            ];
            for (name, value) in arguments {
                expressions.extend(value.map(|it| (name.to_owned(), argument(it, !self.redact))));
            }
        }
        json::Provisioner {
            kind: provisioner.kind.clone(),
            expressions,
        }
    }

    fn call(&self, call: &Call, child: usize) -> json::Call {
        let mut expressions = Fields::new();
        for variable in &self.program.configuration.text(child).variables {
            if let Some(given) = call.arguments.get(&variable.name) {
                let is_shown = !self.redact && !variable.marks.ephemeral;
                expressions.insert(variable.name.clone(), argument(&given.value, is_shown));
            }
        }

        // A URL may have credentials before its host, or in its query.
        let is_shown = |source: &String| {
            !self.redact || !source.replace("?ref=", "").contains(['@', '?', '&'])
        };
        json::Call {
            source: call.source.text().ok().filter(is_shown),
            version_constraint: call.version.as_ref().and_then(|it| it.text().ok()),
            expressions,
            module: self.module(child),
            meta: self.meta(&call.repeat, &call.depends_on),
        }
    }

    fn meta(&self, repeat: &Repeat, depends_on: &[Expression]) -> json::Meta {
        let mut meta = json::Meta {
            depends_on: addresses(depends_on),
            ..json::Meta::default()
        };
        match repeat {
            Repeat::Count(count) => meta.count_expression = Some(expression(count, true)),
            Repeat::ForEach(items) => {
                meta.for_each_expression = Some(expression(items, !self.redact))
            }
            Repeat::Once | Repeat::Enabled(_) => {}
        }
        meta
    }

    fn variable(&self, variable: &Variable) -> json::Variable {
        let is_shown = !self.redact && !variable.marks.ephemeral;
        let kind = variable.kind();

        json::Variable {
            kind: (*kind != Type::Dynamic).then(|| pravo_model::json::type_to_json(kind)),
            default: variable
                .default
                .as_ref()
                .filter(|_| is_shown)
                .and_then(to_json),
            description: Some(variable.description.clone()).filter(|it| !it.is_empty()),
            required: variable.default.is_none(),
            sensitive: variable.marks.sensitive,
            ephemeral: variable.marks.ephemeral,
            deprecated: variable.deprecated.clone(),
        }
    }

    fn output(&self, output: &Output) -> json::Output {
        json::Output {
            sensitive: output.is_sensitive,
            ephemeral: output.is_ephemeral,
            deprecated: output.deprecated.clone(),
            expression: expression(&output.value, !self.redact && !output.is_ephemeral),
            depends_on: addresses(&output.depends_on),
            description: Some(output.description.clone()).filter(|it| !it.is_empty()),
        }
    }
}

/// Describes a body. Like Terraform, it leaves out the `dynamic` blocks.
fn fields(content: &Content, schema: &Block, redact: bool) -> Fields {
    let mut all = Fields::new();
    for given in &content.arguments {
        let is_shown = schema
            .attribute(&given.name)
            .is_some_and(|it| may_show(it, redact));
        all.insert(given.name.clone(), argument(&given.value, is_shown));
    }

    for nested in content.blocks.iter().filter(|it| it.dynamic.is_none()) {
        let Some(inner) = nested_schema(schema, &nested.name) else {
            continue;
        };
        let body = fields(&nested.content, &inner.block, redact);
        let label = nested.label.as_ref().and_then(|it| it.text().ok());

        let field = all
            .entry(nested.name.clone())
            .or_insert(match inner.nesting {
                Nesting::List | Nesting::Set => Field::Blocks(Vec::new()),
                Nesting::Single | Nesting::Group | Nesting::Map => Field::Block(Fields::new()),
            });
        match (field, label) {
            (Field::Blocks(list), _) => list.push(body),
            (Field::Block(by_label), Some(label)) => {
                by_label.insert(label, Field::Block(body));
            }
            (single, _) => *single = Field::Block(body),
        }
    }
    all
}

fn argument(value: &Expression, is_shown: bool) -> Field {
    Field::Argument(expression(value, is_shown))
}

fn expression(value: &Expression, is_shown: bool) -> json::Expression {
    let references = references(&value.expr);
    let constant_value = if is_shown && references.is_empty() {
        constant(value).ok().as_ref().and_then(to_json)
    } else {
        None
    };
    json::Expression {
        constant_value,
        references,
    }
}

fn addresses(depends_on: &[Expression]) -> Option<Vec<String>> {
    let addresses = depends_on
        .iter()
        .filter_map(|it| references(&it.expr).into_iter().next());
    (!depends_on.is_empty()).then(|| addresses.collect())
}

fn to_json(value: &Value) -> Option<serde_json::Value> {
    pravo_model::json::to_plain(&to_plain(value).ok()?).ok()
}
