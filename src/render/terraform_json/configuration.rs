//! The part `configuration` of Terraform's JSON.
//!
//! A Terraform folder describes its own text. CUE has no blocks, so there one block stands for all
//! the instances that share a name, and a constant is a value that reads no resource and that they
//! share.

use super::resource::Resource;
use super::values::is_in;
use pravo_model::path::Reference;
use pravo_model::terraform::configuration::{
    self as json, Configuration, Expression, Field, Fields, Module, may_show,
};
use pravo_model::terraform::{InstanceName, Names, ProviderNames};
use pravo_model::{Address, AttributePath, Block, Data, Nesting, PathStep};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The text of a root.
#[derive(Default)]
pub enum Root {
    /// It could not be read.
    #[default]
    Unknown,
    /// A Terraform folder.
    Folder(Configuration),
    /// A specification in CUE.
    Cue {
        /// The declared resources and data sources.
        resources: HashMap<Address, Written>,
        /// The declared provider instances.
        providers: Vec<DeclaredProvider>,
    },
}

/// A provider instance of a specification.
pub struct DeclaredProvider {
    /// Its key, such as `aws_west`.
    pub key: String,
    /// The source of its provider.
    pub source: String,
    /// The value of `$version`.
    pub version: Option<String>,
    /// Its settings.
    pub written: Written,
}

/// The values and references that a specification gives a resource or a provider.
#[derive(Default)]
pub struct Written {
    values: Fields,
    /// The references to other resources.
    pub references: Vec<Reference>,
}

impl Written {
    /// Takes the known values of a configuration, except for the attributes that are made from
    /// secrets.
    pub fn new(config: &Data, schema: &Block, secrets: &[AttributePath], redact: bool) -> Self {
        let mut values = constants(config, schema, redact);
        for (name, field) in &mut values {
            if secrets.iter().any(|path| is_in(path, name)) {
                field.hide_constants();
            }
        }
        Self {
            values,
            references: Vec::new(),
        }
    }
}

/// The instances of each block, by the block's address with its modules.
type Instances<'a> = BTreeMap<String, Vec<&'a Resource<'a>>>;

pub(super) fn of(
    root: &Root,
    resources: &[Resource<'_>],
    names: &Names,
    redact: bool,
) -> Configuration {
    let mut instances = Instances::new();
    for resource in resources.iter().filter(|it| it.after.exists()) {
        instances
            .entry(resource.name(names).block())
            .or_default()
            .push(resource);
    }

    let mut configuration = match root {
        Root::Folder(described) => described.clone(),
        Root::Cue {
            resources: written,
            providers,
        } => from_instances(resources, &instances, names, written, providers),
        Root::Unknown => from_instances(resources, &instances, names, &HashMap::new(), &[]),
    };

    complete(&mut configuration.root_module, "", &instances, redact);
    if redact {
        configuration
            .provider_config
            .values_mut()
            .for_each(json::Provider::redact);
    }
    configuration
}

/// Adds what only the instances know: the version of the schema, and which values repeat a secret.
fn complete(module: &mut Module, prefix: &str, instances: &Instances<'_>, redact: bool) {
    for block in &mut module.resources {
        let own = instances
            .get(&format!("{prefix}{}", block.address))
            .map_or(&[][..], Vec::as_slice);
        block.schema_version = own.first().map_or(0, |it| it.schema_version);

        for (name, field) in block.expressions.iter_mut().flatten() {
            if redact && (own.is_empty() || own.iter().any(|it| it.after.has_secret_in(name))) {
                field.hide_constants();
            }
        }
    }

    for (name, call) in &mut module.module_calls {
        complete(
            &mut call.module,
            &format!("{prefix}module.{name}."),
            instances,
            redact,
        );
    }
}

fn from_instances(
    resources: &[Resource<'_>],
    instances: &Instances<'_>,
    names: &Names,
    written: &HashMap<Address, Written>,
    declared: &[DeclaredProvider],
) -> Configuration {
    let mut configuration = Configuration::default();

    let mut providers = BTreeMap::from_iter(
        resources
            .iter()
            .map(|it| ((it.provider, it.provider_key), None)),
    );
    providers.extend(
        declared
            .iter()
            .map(|it| ((it.source.as_str(), it.key.as_str()), Some(it))),
    );
    let provider_names = ProviderNames::of(providers.keys().copied(), false);

    let mut config_keys = HashMap::new();
    for ((source, key), declared) in providers {
        let provider = json::Provider {
            name: source.rsplit('/').next().unwrap_or(source).to_owned(),
            full_name: source.to_owned(),
            alias: provider_names.get(source, key).alias,
            version_constraint: declared.and_then(|it| it.version.clone()),
            module_address: None,
            expressions: declared
                .map(|it| it.written.values.clone())
                .unwrap_or_default(),
        };
        let mut config_key = match &provider.alias {
            Some(alias) => format!("{}.{alias}", provider.name),
            None => provider.name.clone(),
        };
        // Providers from two namespaces may have one name.
        if configuration.provider_config.contains_key(&config_key) {
            config_key = format!("{source}.{key}");
        }
        configuration
            .provider_config
            .insert(config_key.clone(), provider);
        config_keys.insert((source, key), config_key);
    }

    for own in instances.values() {
        let first = own[0];
        let mut module = &mut configuration.root_module;
        for (call, _) in &first.name(names).modules {
            module = &mut module.module_calls.entry(call.clone()).or_default().module;
        }

        let provider_config_key = config_keys[&(first.provider, first.provider_key)].clone();
        module.resources.push(json::Resource {
            provider_config_key,
            ..block(own, names, written)
        });
    }
    configuration
}

fn block(
    instances: &[&Resource<'_>],
    names: &Names,
    written: &HashMap<Address, Written>,
) -> json::Resource {
    let first = instances[0];
    let all_written = instances.iter().filter_map(|it| written.get(it.address));

    let mut expressions = Fields::new();
    for (name, field) in all_written.clone().flat_map(|it| &it.values) {
        expressions
            .entry(name.clone())
            .or_insert_with(|| field.clone());
    }
    for (name, field) in &mut expressions {
        if all_written
            .clone()
            .any(|it| it.values.get(name) != Some(field))
        {
            field.hide_constants();
        }
    }

    let mut depends_on = BTreeSet::new();
    for instance in instances {
        let seen_from_here = |target| Some(relative(names.get(target)?, instance.name(names)));
        depends_on.extend(instance.dependencies.iter().filter_map(seen_from_here));

        for reference in written
            .get(instance.address)
            .iter()
            .flat_map(|it| &it.references)
        {
            if let Some(target) = seen_from_here(&reference.to)
                && let Some(expression) = expression_at(&mut expressions, &reference.from.0)
            {
                expression.constant_value = None;
                expression.references.extend(
                    reference
                        .attribute
                        .iter()
                        .map(|name| format!("{target}.{name}")),
                );
                expression.references.push(target);
            }
        }
    }

    let name = InstanceName {
        modules: Vec::new(),
        key: None,
        ..first.name(names).clone()
    };
    json::Resource {
        address: name.to_string(),
        pravo_address: Some(first.address.clone()),
        mode: first.mode.as_str(),
        kind: name.kind,
        name: name.name,
        provider_name: Some(first.provider.to_owned()),
        expressions: Some(expressions),
        meta: json::Meta {
            depends_on: Some(depends_on.into_iter().collect()),
            ..json::Meta::default()
        },
        ..json::Resource::default()
    }
}

/// Returns the address of a target, without its module if the reader is in the same one.
fn relative(target: &InstanceName, reader: &InstanceName) -> String {
    let mut target = target.clone();
    if target.modules == reader.modules {
        target.modules.clear();
    }
    target.to_string()
}

/// Returns the argument that a path leads into, and makes it if it is missing.
fn expression_at<'a>(fields: &'a mut Fields, path: &[PathStep]) -> Option<&'a mut Expression> {
    let [PathStep::Attribute(name) | PathStep::Key(name), rest @ ..] = path else {
        return None;
    };
    // Fields such as `$depends_on` are no part of the configuration.
    if name.starts_with('$') {
        return None;
    }

    let field = fields
        .entry(name.clone())
        .or_insert(Field::Argument(Expression::default()));
    let leads_to_argument = match (&*field, rest) {
        (Field::Argument(_), _)
        | (Field::Block(_), [PathStep::Attribute(_) | PathStep::Key(_), ..]) => true,
        (Field::Blocks(blocks), [PathStep::Index(index), _, ..]) => *index < blocks.len(),
        _ => false,
    };
    if !leads_to_argument {
        // Whole blocks come from another resource.
        *field = Field::Argument(Expression::default());
    }

    match (field, rest) {
        (Field::Argument(expression), _) => Some(expression),
        (Field::Block(inner), _) => expression_at(inner, rest),
        (Field::Blocks(blocks), [PathStep::Index(index), rest @ ..]) => {
            expression_at(&mut blocks[*index], rest)
        }
        (Field::Blocks(_), _) => None,
    }
}

fn constants(config: &Data, schema: &Block, redact: bool) -> Fields {
    let mut fields = Fields::new();
    for attribute in &schema.attributes {
        if let Some(value) = config.get(&attribute.name).filter(|it| !it.is_null()) {
            let is_shown = value.is_wholly_known() && may_show(attribute, redact);
            let expression = Expression {
                constant_value: is_shown.then(|| pravo_plan::document::value(value)),
                references: Vec::new(),
            };
            fields.insert(attribute.name.clone(), Field::Argument(expression));
        }
    }

    for nested in &schema.blocks {
        let body = |data| constants(data, &nested.block, redact);
        let field = match config.get(&nested.name) {
            Some(Data::List(items)) if !items.is_empty() => {
                Field::Blocks(items.iter().map(body).collect())
            }
            Some(Data::Map(by_label)) if nested.nesting == Nesting::Map => Field::Block(
                by_label
                    .iter()
                    .map(|(label, it)| (label.to_owned(), Field::Block(body(it))))
                    .collect(),
            ),
            Some(single @ Data::Map(_)) => Field::Block(body(single)),
            _ => continue,
        };
        fields.insert(nested.name.clone(), field);
    }
    fields
}
