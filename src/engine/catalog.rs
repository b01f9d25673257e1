//! Looks up types in the schemas that `pravo init` has saved, and the modules that it has
//! installed.

mod cue;
mod modules;
mod render;
mod terraform;

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use pravo_model::{Attribute, AttributeKind, Block, Syntax, Type};
use pravo_spec::generate::{StoredTypes, generated_sources, schema_path};
use pravo_spec::modules::Source;
use serde::Serialize;

pub use pravo_spec::generate::Category;

const REMOTE_STATE: &str = "terraform_remote_state";

const CATEGORIES: [Category; 5] = [
    Category::Provider,
    Category::Resource,
    Category::Data,
    Category::Ephemeral,
    Category::Function,
];

/// A type of a provider, the provider itself, or a module.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct SchemaEntry {
    /// Its name, such as `aws_s3_bucket`.
    pub name: String,
    /// Its category.
    #[serde(rename = "kind")]
    pub category: Category,
    /// The source address of its provider, or the source of a module.
    pub provider: String,
    /// The version of that provider, if it is known.
    pub version: Option<String>,
}

/// The place that has the schema of an entry.
enum Origin<'a> {
    Provider(&'a StoredTypes),
    Module(&'a Source),
    /// `terraform_remote_state`, which pravo reads itself.
    RemoteState,
}

/// The result of a lookup.
#[derive(Debug)]
enum Found {
    /// The entries whose names contain the text, sorted.
    Matches(Vec<SchemaEntry>),
    /// The type of exactly that name, or a block of it.
    Exact {
        /// The type.
        entry: SchemaEntry,
        /// The other entries with the same name, such as a data source beside a resource.
        namesakes: Vec<SchemaEntry>,
        /// The names of the blocks that lead to `block`; empty for the type itself.
        path: Vec<String>,
        /// The line that declares the last of them in a folder, with its fields folded.
        declaration: Option<String>,
        /// The schema.
        block: Box<Block>,
    },
}

/// The types that a search has found, or the schema of one type.
#[derive(Debug)]
pub struct SchemaLookup {
    found: Found,
    syntax: Syntax,
}

impl Project {
    /// Looks up `TYPE` or `TYPE.BLOCK…`, as `pravo schema` does. If no type has exactly that name,
    /// it searches the names. An empty text finds the providers, or everything in the given
    /// category.
    ///
    /// # Errors
    /// Fails if nothing matches, or if the schemas are missing or damaged.
    pub fn schema(&self, text: &str, category: Option<Category>) -> Result<SchemaLookup, Error> {
        let context = &Context::begin(self);
        Ok(SchemaLookup {
            found: look_up(context, text, category)?,
            syntax: context.syntax,
        })
    }
}

impl SchemaLookup {
    /// Returns the types that were found.
    pub fn entries(&self) -> &[SchemaEntry] {
        match &self.found {
            Found::Matches(entries) => entries,
            Found::Exact { entry, .. } => std::slice::from_ref(entry),
        }
    }

    /// Renders the list of types, or the attributes of one with a skeleton in the language of the
    /// root.
    pub fn to_text(&self) -> String {
        render::text(&self.found, self.syntax)
    }

    /// Returns the document of `pravo schema --json`.
    pub fn to_json(&self) -> serde_json::Value {
        render::document(&self.found)
    }
}

fn look_up(context: &Context, text: &str, category: Option<Category>) -> Result<Found, Error> {
    let (text, category) = match text.split_once('.') {
        Some(("data", name)) if context.is_folder() => (name, Some(Category::Data)),
        Some(("ephemeral", name)) if context.is_folder() => (name, Some(Category::Ephemeral)),
        Some(("resource", name)) if context.is_folder() => (name, Some(Category::Resource)),
        _ => (text, category),
    };
    let providers = read_schemas(context)?;
    let modules = pravo_spec::modules::sources(&context.load_options())?;
    if providers.is_empty() && modules.is_empty() && text != REMOTE_STATE {
        return Err(Error::failed(format!(
            "this root has no provider schemas; {} a provider and run {}",
            context.syntax.verb_for_providers(),
            context.command("init")
        )));
    }

    let wants_modules = category.is_none_or(|it| it == Category::Module);
    let mut steps = text.split('.');
    let (name, path) = (steps.next().unwrap_or_default(), steps.map(str::to_owned));
    let category = category.or(text.is_empty().then_some(Category::Provider));
    let words = Vec::from_iter(name.split_whitespace().map(str::to_lowercase));
    let mut matches = Vec::new();
    for (source, types) in &providers {
        for of in CATEGORIES
            .into_iter()
            .filter(|of| category.is_none_or(|it| it == *of))
        {
            let own = source
                .rsplit('/')
                .take(usize::from(of == Category::Provider));
            let names = types.names(of).chain(own);
            let names = names.filter(|name| words.iter().all(|word| name.contains(word)));
            matches.extend(
                names.map(|name| (entry(name, of, source, types), Origin::Provider(types))),
            );
        }
    }
    for source in modules.iter().filter(|_| wants_modules) {
        if words
            .iter()
            .all(|word| source.module.key.to_lowercase().contains(word))
        {
            matches.push((modules::entry(source), Origin::Module(source)));
        }
    }
    if context.is_folder()
        && category.is_none_or(|it| it == Category::Data)
        && words.iter().all(|word| REMOTE_STATE.contains(word))
    {
        let entry = SchemaEntry {
            name: REMOTE_STATE.to_owned(),
            category: Category::Data,
            provider: "terraform.io/builtin/terraform".to_owned(),
            version: None,
        };
        matches.push((entry, Origin::RemoteState));
    }
    matches.sort_by(|a, b| a.0.cmp(&b.0));
    let (mut exact, path) = (
        matches.iter().filter(|it| it.0.name == name),
        Vec::from_iter(path),
    );
    let Some((entry, origin)) = exact.next() else {
        if matches.is_empty() || !path.is_empty() {
            let verb = if path.is_empty() { "contains" } else { "is" };
            return Err(Error::failed(format!(
                "no type has a name that {verb} {name:?}; {} lists the providers that were \
                 searched, and {} adds those that the {} {}s",
                context.command("schema"),
                context.command("init"),
                context.syntax.noun(),
                context.syntax.verb_for_providers()
            )));
        }
        return Ok(Found::Matches(matches.into_iter().map(|it| it.0).collect()));
    };

    let mut block = match origin {
        Origin::Provider(types) => {
            let schema = types.find(entry.category, name);
            let schema =
                schema.map_err(|error| format!("{error}; run {}", context.command("init")))?;
            schema.unwrap_or_default().block
        }
        Origin::Module(source) => modules::block(context, source)?,
        Origin::RemoteState => pravo_terraform::remote_state_block(),
    };
    let mut declaration = None;
    for step in &path {
        declaration = terraform::declaration(&block, step);
        block = inner_block(&block, step).ok_or_else(|| {
            format!(
                "{name} has no block {step:?}; {} lists the blocks",
                context.command(&format!("schema {name}"))
            )
        })?;
    }
    Ok(Found::Exact {
        entry: entry.clone(),
        namesakes: exact.map(|it| it.0.clone()).collect(),
        path,
        declaration,
        block: Box::new(block),
    })
}

fn entry(name: &str, category: Category, source: &str, types: &StoredTypes) -> SchemaEntry {
    SchemaEntry {
        name: name.to_owned(),
        category,
        provider: source.to_owned(),
        version: types.version.clone(),
    }
}

fn read_schemas(context: &Context) -> Result<Vec<(String, StoredTypes)>, Error> {
    let mut providers = Vec::new();
    let schemas = context.schema_directory();
    for source in generated_sources(&schemas) {
        let path = schema_path(&schemas, &source)?;
        let bytes = std::fs::read(&path).map_err(|error| error.to_string());
        let types = bytes.and_then(|bytes| StoredTypes::read(&bytes));
        let path = path.strip_prefix(&context.root).unwrap_or(&path).display();
        let types =
            types.map_err(|error| format!("{path}: {error}; run {}", context.command("init")))?;
        providers.push((source, types));
    }

    Ok(providers)
}

/// Returns a nested block, or the fields of an attribute that holds objects.
fn inner_block(block: &Block, name: &str) -> Option<Block> {
    if let Some(nested) = block.nested(name) {
        return Some(nested.block.clone());
    }
    let outer = block.attribute(name)?;
    let attributes = match &outer.kind {
        AttributeKind::Nested(_, attributes) => attributes.clone(),
        AttributeKind::Value(kind) => fields(outer, kind)?,
    };
    Some(Block {
        attributes,
        description: outer.description.clone(),
        ..Block::default()
    })
}

/// Returns the fields of the objects in a value, each with the flags of the whole attribute.
fn fields(outer: &Attribute, kind: &Type) -> Option<Vec<Attribute>> {
    let (types, optional) = match kind {
        Type::List(inner) | Type::Set(inner) | Type::Map(inner) => return fields(outer, inner),
        Type::Object(types, optional) => (types, optional),
        _ => return None,
    };
    let field = |(name, kind): (&String, &Type)| Attribute {
        name: name.clone(),
        kind: AttributeKind::Value(kind.clone()),
        required: outer.required && !optional.contains(name),
        optional: outer.optional || optional.contains(name),
        description: String::new(),
        ..outer.clone()
    };
    Some(types.iter().map(field).collect())
}
