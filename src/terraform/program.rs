//! Joins the text of a folder with the schemas of its providers, and makes every check that needs
//! no values.
//!
//! Afterwards each body fits its schema, each resource has its provider, each reference names
//! something, and there is no cycle. That holds even for a block without instances. The next stage
//! is [`Evaluation`](crate::Evaluation).

pub(crate) mod content;
pub(crate) mod describe;
pub(crate) mod graph;
pub(crate) mod providers;
mod unset;
pub(crate) mod uses;

use crate::codes;
use crate::configuration::{Configuration, ROOT};
use crate::error::{Error, Errors, Result};
use crate::host::Installation;
use crate::module::names::Item;
use rustc_hash::FxHashSet;

use crate::module::resource::{Category, Resource};
use crate::moves::Moves;
use content::Content;
use graph::{Graph, Symbol};
use pravo_model::schema::AttributePathError;
use pravo_model::{
    Attribute, AttributeKind, AttributePath, Block, Diagnostic, OutputNames, PathStep,
    ProviderSchema, Type,
};
use providers::{Choice, ProviderBlock};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use unset::UnsetReads;

/// A folder that is ready to be evaluated. It never changes.
pub(crate) struct Program {
    pub(crate) configuration: Configuration,
    pub(crate) installation: Arc<dyn Installation>,
    /// The schemas of the providers, by source.
    pub(crate) schemas: BTreeMap<String, Arc<ProviderSchema>>,
    pub(crate) providers: Vec<ProviderBlock>,
    /// The resources of each module.
    pub(crate) resources: Vec<Vec<Linked>>,
    pub(crate) graph: Graph,
    pub(crate) moves: Arc<Moves>,
    /// The blocks that one with `create_before_destroy` depends on, directly or not.
    pub(crate) created_first: FxHashSet<Symbol>,
    pub(crate) unset_reads: UnsetReads,
    /// The outputs that each item names, with their `terraform_remote_state`.
    pub(crate) outputs_read: BTreeMap<Symbol, Vec<(Symbol, OutputNames)>>,
}

/// The parts of a resource that depend on its provider.
pub(crate) struct Linked {
    pub(crate) schema: Arc<Typed>,
    pub(crate) content: Content,
    pub(crate) provider: Choice,
    /// The paths in `ignore_changes` that have an effect.
    pub(crate) ignored: Vec<AttributePath>,
    /// The `import` blocks that name it, those of outer modules first.
    pub(crate) imports: Vec<Symbol>,
    /// For a `terraform_remote_state`, the outputs that its module reads.
    pub(crate) outputs_read: OutputNames,
}

/// A schema, and the type of its objects.
pub(crate) struct Typed {
    pub(crate) block: Block,
    pub(crate) kind: Arc<Type>,
}

/// The schemas that are in use, by source, category and type.
type Types = HashMap<(String, Category, String), Arc<Typed>>;

impl Program {
    pub(crate) fn link(
        configuration: Configuration,
        installation: Arc<dyn Installation>,
    ) -> Result<Self, Vec<Diagnostic>> {
        let mut schemas = BTreeMap::new();
        for (source, requirement) in configuration.requirements() {
            let schema = installation
                .schema(&source, &requirement)
                .map_err(Error::invalid)?;
            schemas.insert(source, schema);
        }
        let mut program = Self {
            moves: Moves::of(&configuration)?.into(),
            providers: providers::blocks(&configuration, &schemas)?,
            configuration,
            installation,
            schemas,
            resources: Vec::new(),
            graph: Graph::default(),
            created_first: FxHashSet::default(),
            unset_reads: UnsetReads::default(),
            outputs_read: BTreeMap::new(),
        };

        let mut errors = Errors::default();
        let mut types = Types::new();
        for (module, called) in program.configuration.modules.iter().enumerate() {
            errors.keep(program.check_arguments(module));
            errors.keep(program.check_passed_providers(module));
            let resources = 0..called.text.resources.len();
            let linked = resources
                .filter_map(|it| errors.keep(program.link_resource(module, it, &mut types)));
            program.resources.push(Vec::from_iter(linked));
        }

        // A resource that failed is missing from `resources`, so the steps below would find others
        // at its index.
        errors.check()?;
        for module in 0..program.configuration.modules.len() {
            program.link_imports(module)?;
        }

        let found = uses::find(&program)?;
        for (block, names) in found.outputs_read.values().flatten() {
            if let Item::Resource(index) = block.item {
                program.resources[block.module][index]
                    .outputs_read
                    .merge(names);
            }
        }
        program.outputs_read = found.outputs_read;
        program.unset_reads = UnsetReads::find(&found.uses);
        program.graph = Graph::new(&program.configuration, found.uses)?;
        program.configuration.warnings.extend(found.warnings);
        program.created_first = program.spread_create_before_destroy();
        Ok(program)
    }

    /// Passes `create_before_destroy` on to dependencies. It follows the edges between blocks, so a
    /// block without instances passes the setting on too.
    fn spread_create_before_destroy(&self) -> FxHashSet<Symbol> {
        let mut reached = FxHashSet::default();
        for symbol in self.graph.order.iter().rev() {
            let Item::Resource(index) = symbol.item else {
                continue;
            };
            let resource = &self.configuration.text(symbol.module).resources[index];
            if resource.lifecycle.create_before_destroy || reached.contains(symbol) {
                reached.extend(self.graph.reach(*symbol).iter().map(|it| it.block));
            }
        }
        reached
    }

    /// Checks that the call of a module sets all required variables, and only variables that the
    /// module declares.
    fn check_arguments(&self, module: usize) -> Result<()> {
        let Some((_, call)) = self.configuration.call_of(module) else {
            return Ok(());
        };
        let text = self.configuration.text(module);

        for (name, argument) in &call.arguments {
            if text.names.get(&format!("var.{name}")).is_none() {
                let error = Error::new(
                    codes::UNDEFINED_FIELD,
                    format!("module.{} has no variable {name}", call.name),
                );
                return Err(error
                    .at(argument.span.clone())
                    .suggesting(name, text.variables.iter().map(|it| it.name.as_str())));
            }
        }
        for variable in &text.variables {
            if variable.default.is_none() && !call.arguments.contains_key(&variable.name) {
                let error = call.span.invalid(format!(
                    "module.{} needs the argument {}",
                    call.name, variable.name
                ));
                return Err(error.through(variable.span.clone()));
            }
        }
        Ok(())
    }

    fn link_resource(&self, module: usize, index: usize, types: &mut Types) -> Result<Linked> {
        let resource = &self.configuration.text(module).resources[index];
        let provider = self.choose_provider(
            Symbol::new(module, Item::ResourceKeys(index)),
            &resource.provider,
        )?;
        let source = &self.providers[provider.block].name.source;

        let key = (source.clone(), resource.category, resource.kind.clone());
        let schema = match types.get(&key) {
            Some(schema) => Arc::clone(schema),
            None => self.schema_of(source, resource)?.into(),
        };
        types.insert(key, Arc::clone(&schema));

        let mut ignored = Vec::new();
        for (path, span) in &resource.lifecycle.ignored {
            let wrong = |why| span.invalid(format!("ignore_changes: {path}: {why}"));
            ignored.extend(ignored_part(&schema.block, path).map_err(wrong)?);
        }

        let content = if resource.is_placeholder {
            Ok(Content::default())
        } else {
            Content::read_complete(resource.body.clone(), &schema.block)
        };
        let content = content
            .map_err(|error| error.about(&resource.to_string()).at(resource.span.clone()))?;
        Ok(Linked {
            schema,
            content,
            provider,
            ignored,
            imports: Vec::new(),
            outputs_read: OutputNames::default(),
        })
    }

    fn schema_of(&self, source: &str, resource: &Resource) -> Result<Typed> {
        let offer = &self.schemas[source];
        let (types, noun) = match resource.category {
            Category::Managed => (&offer.resources, "resource"),
            Category::Data => (&offer.data_sources, "data source"),
            Category::Ephemeral => (&offer.ephemerals, "ephemeral resource"),
            Category::RemoteState => return Ok(remote_state_schema()),
        };

        let kind = &resource.kind;
        match types.get(kind) {
            Some(schema) => Ok(Typed {
                block: schema.block.clone(),
                kind: schema.block.implied_type().into(),
            }),

            None => Err(resource
                .span
                .invalid(format!("the provider {source} has no {noun} {kind}"))
                .with_help(format!(
                    "{} searches its types",
                    self.configuration.host.command_hints().quote("schema WORD")
                ))
                .suggesting(
                    kind,
                    self.installation
                        .type_names(source, resource.category)
                        .iter()
                        .map(String::as_str),
                )),
        }
    }

    fn link_imports(&mut self, own: usize) -> Result<()> {
        for (index, import) in self.configuration.text(own).imports.iter().enumerate() {
            if self.configuration.is_called() {
                return Err(import
                    .span
                    .unsupported("import blocks in a module that CUE calls"));
            }
            let Some((module, Item::Resource(target))) =
                self.configuration.find_block(own, &import.to)
            else {
                // A later plan may generate the block.
                if self.configuration.is_validating && own == ROOT && import.can_generate_block() {
                    continue;
                }
                return Err(import
                    .span
                    .invalid("the target of this import is not a declared resource")
.with_help("write its block; in the root module, \"plan -generate-config-out=FILE\" can do that"));
            };

            let resource = &self.configuration.text(module).resources[target];
            if resource.category != Category::Managed {
                return Err(import
                    .span
                    .invalid("only a managed resource can be imported"));
            }

            // The object would be read from one account, and then managed in another.
            if let Some(provider) = &import.provider
                && provider.name != resource.provider.name
            {
                return Err(provider
                    .span
                    .invalid(format!("{resource} has another provider")));
            }
            self.resources[module][target]
                .imports
                .push(Symbol::new(own, Item::Import(index)));
        }
        Ok(())
    }
}

/// Returns the part that an entry of `ignore_changes` stands for. OpenTofu allows a key in quotes
/// after a list: at the end of the path it means the whole list, and elsewhere nothing. Such a key
/// at the end also means the whole of an object.
fn ignored_part(
    schema: &Block,
    path: &AttributePath,
) -> Result<Option<AttributePath>, AttributePathError> {
    let why = match schema.locate(path) {
        Err(why @ (AttributePathError::Missing | AttributePathError::InSet)) => why,
        Ok(located) => {
            let is_key_of_object =
                |steps| matches!(steps, (&PathStep::Key(_), &PathStep::Attribute(_)));
            let first = path.0.iter().zip(&located.0).position(is_key_of_object);
            let end = first.filter(|at| *at > 0 && at + 1 == path.0.len());
            return Ok(Some(AttributePath(
                path.0[..end.unwrap_or(path.0.len())].to_vec(),
            )));
        }
        Err(_) => return Ok(Some(path.clone())),
    };

    for (at, step) in path.0.iter().enumerate() {
        let list = AttributePath(path.0[..at].to_vec());
        let is_list = schema.locate(&list.then(PathStep::Index(0))).is_ok();
        if is_list && matches!(step, PathStep::Key(_)) {
            return Ok((at + 1 == path.0.len()).then_some(list));
        }
    }
    Err(why)
}

fn remote_state_schema() -> Typed {
    let block = remote_state_block();
    Typed {
        kind: block.implied_type().into(),
        block,
    }
}

/// Returns the schema of `terraform_remote_state`, which no provider serves.
pub fn remote_state_block() -> Block {
    let optional = |name: &str, kind| Attribute {
        name: name.to_owned(),
        kind: AttributeKind::Value(kind),
        required: false,
        optional: true,
        computed: false,
        sensitive: false,
        write_only: false,
        deprecated: false,
        description: String::new(),
    };
    let attributes = vec![
        Attribute {
            required: true,
            optional: false,
            ..optional("backend", Type::String)
        },
        optional("config", Type::Dynamic),
        optional("defaults", Type::Dynamic),
        Attribute {
            computed: true,
            optional: false,
            ..optional("outputs", Type::Dynamic)
        },
        optional("workspace", Type::String),
    ];
    Block {
        attributes,
        ..Block::default()
    }
}
