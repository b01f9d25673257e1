//! Finds the providers of a root: their sources, their versions and their instances.

pub use pravo_model::terraform::full_source;

use crate::Job;
use crate::code::{identifier, import};
use crate::folder::{Folder, parse_file};
use crate::moved::steps;
use pravo_hcl::{Block, Expr, Kind};
use pravo_model::Step;
use pravo_spec::generate::{import_path, package_name};
use std::collections::{BTreeMap, BTreeSet};

/// The type that pravo has no provider for. Its values are copied from the state.
pub(crate) const REMOTE_STATE: &str = "terraform_remote_state";

/// A configuration of a provider, by its name in one module.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Instance {
    pub(crate) name: String,
    pub(crate) alias: Option<String>,
}

impl Instance {
    /// Reads a reference such as `aws.west`.
    pub(crate) fn parse(value: &Expr) -> Option<Self> {
        let names: Vec<String> = match value.as_str() {
            Some(text) => text.split('.').map(str::to_owned).collect(),
            None => steps(value)?
                .into_iter()
                .map(|step| {
                    if let Step::Field(name) = step {
                        Some(name)
                    } else {
                        None
                    }
                })
                .collect::<Option<_>>()?,
        };
        let mut names = names.into_iter();
        Some(Self {
            name: names.next()?,
            alias: names.next(),
        })
    }

    /// Returns the instance that a `provider` block configures, or that a resource is built from.
    pub(crate) fn of(block: &Block) -> Self {
        let first = &block.labels[0];
        if block.name == "provider" {
            let alias = block
                .body
                .get("alias")
                .and_then(Expr::as_str)
                .map(str::to_owned);
            return Self {
                name: first.clone(),
                alias,
            };
        }
        let implied = || Self {
            name: first.split('_').next().unwrap_or(first).to_owned(),
            alias: None,
        };
        block
            .body
            .get("provider")
            .and_then(Self::parse)
            .unwrap_or_else(implied)
    }

    /// Returns its field in CUE, such as `$aws_west`.
    pub(crate) fn key(&self) -> String {
        let alias = self.alias.iter().map(|alias| format!("_{alias}"));
        format!(
            "${}",
            identifier(&(self.name.clone() + &String::from_iter(alias)))
        )
    }
}

impl Folder {
    fn requirements(&self) -> impl Iterator<Item = &pravo_hcl::Attribute> {
        let inner = self
            .all("terraform")
            .flat_map(|(_, block)| block.body.blocks());
        inner
            .filter(|block| block.name == "required_providers")
            .flat_map(|block| block.body.attributes())
    }

    /// Returns `source` or `version` of a provider in `required_providers`.
    fn required(&self, name: &str, field: &str) -> Option<&str> {
        let value = &self.requirements().find(|it| it.name == name)?.value;
        match &*value.kind {
            Kind::Object(entries) => entries
                .iter()
                .find(|it| it.key.as_str() == Some(field))?
                .value
                .as_str(),
            _ => value.as_str().filter(|_| field == "version"),
        }
    }

    /// Returns the source address of a provider, by its name in this module.
    pub(crate) fn source(&self, name: &str) -> String {
        match self.required(name, "source") {
            None if name == "terraform" => "terraform.io/builtin/terraform".to_owned(),
            given => full_source(given.unwrap_or(name)),
        }
    }

    /// Returns the instances that its `provider` blocks configure.
    pub(crate) fn configured(&self) -> BTreeSet<Instance> {
        self.all("provider")
            .map(|(_, block)| Instance::of(block))
            .collect()
    }
}

/// Returns `#Provider` of a source's package.
pub(crate) fn definition(source: &str) -> String {
    let kind = source.rsplit('/').next().unwrap_or(source);
    let (package, mut path) = (package_name(kind), import_path(source).unwrap_or_default());
    path.extend((package != kind).then(|| format!(":{package}")));
    // The package's own name may be that of a field, as `local` is.
    format!(
        "{}.#Provider",
        import(
            &format!("{}_provider", package.trim_end_matches('_')),
            &path
        )
    )
}

/// An instance of the root that a called module gets.
pub(crate) struct Passed {
    /// The module's name for it.
    pub(crate) label: String,
    pub(crate) instance: Instance,
    source: String,
}

impl Job<'_> {
    /// Returns the instances that the root or a module needs and that have no block, with their
    /// sources.
    pub(crate) fn implied(&self) -> BTreeMap<Instance, String> {
        let mut needed = BTreeMap::from_iter(
            self.folder
                .used()
                .into_iter()
                .map(|it| (it.clone(), self.folder.source(&it.name))),
        );
        for (_, call) in self.folder.all("module") {
            needed.extend(
                self.passed(call)
                    .into_iter()
                    .map(|it| (it.instance, it.source)),
            );
        }
        let configured = self.folder.configured();
        needed.retain(|instance, _| !configured.contains(instance));
        needed
    }

    /// Returns the instances that a call passes, and those that its module inherits.
    pub(crate) fn passed(&self, call: &Block) -> Vec<Passed> {
        let entries = match call.body.get("providers").map(|value| &*value.kind) {
            Some(Kind::Object(entries)) => &entries[..],
            _ => &[],
        };
        let wanted = self
            .modules
            .get(&call.labels[0])
            .into_iter()
            .flat_map(|it| &it.providers);

        let passed = wanted.filter(|it| it.is_used).filter_map(|wanted| {
            let inner = Instance::parse(&Expr::string(&wanted.label, call.line));
            let instance = match entries.iter().find(|it| Instance::parse(&it.key) == inner) {
                Some(entry) => Instance::parse(&entry.value)?,
                None => self.folder.default_instance(&wanted.name.source),
            };
            Some(Passed {
                label: wanted.label.clone(),
                instance,
                source: wanted.name.source.clone(),
            })
        });
        passed.collect()
    }
}

impl Folder {
    /// Returns the instances that its own resources use.
    fn used(&self) -> BTreeSet<Instance> {
        let resources = ["resource", "data", "ephemeral"]
            .into_iter()
            .flat_map(|kind| self.all(kind));
        resources
            .filter(|(_, block)| block.labels[0] != REMOTE_STATE)
            .map(|(_, block)| Instance::of(block))
            .collect()
    }

    fn default_instance(&self, source: &str) -> Instance {
        let mut names = self.requirements().map(|it| it.name.as_str());
        let name = names
            .find(|name| self.source(name) == source)
            .or(source.rsplit('/').next());
        Instance {
            name: name.unwrap_or_default().to_owned(),
            alias: None,
        }
    }

    /// Returns true if the root reads the outputs of another state.
    pub fn reads_remote_state(&self) -> bool {
        self.all("data")
            .any(|(_, block)| block.labels[0] == REMOTE_STATE)
    }

    /// Returns the source of every provider that is used.
    pub fn sources(&self) -> BTreeSet<String> {
        let own = self.configured().into_iter().chain(self.used());
        let of_modules = self
            .called
            .values()
            .flat_map(|it| it.requirements.keys().cloned());
        own.map(|it| self.source(&it.name))
            .chain(of_modules)
            .collect()
    }

    /// Returns the version of a provider in Terraform's lock file, or else all constraints on it.
    pub(crate) fn version(&self, source: &str) -> Option<String> {
        let lock = parse_file(&self.dir.join(".terraform.lock.hcl"), "").unwrap_or_default();
        let locked = lock.blocks().find(|block| {
            block
                .labels
                .first()
                .is_some_and(|it| full_source(it) == source)
        });
        if let Some(version) = locked.and_then(|block| block.body.get("version")?.as_str()) {
            return Some(version.to_owned());
        }
        let own = self
            .requirements()
            .filter(|it| self.source(&it.name) == source);
        let of_modules = self
            .called
            .values()
            .filter_map(|it| it.requirements.get(source));
        let constraints = own
            .filter_map(|it| self.required(&it.name, "version"))
            .chain(of_modules.flat_map(|it| &it.versions).map(String::as_str));
        Some(Vec::from_iter(BTreeSet::from_iter(constraints)).join(", "))
            .filter(|text| !text.is_empty())
    }

    /// Returns a specification that only declares these providers, so that `init` gets their
    /// schemas.
    pub fn providers_file(&self, sources: &BTreeSet<String>) -> String {
        let declare =
            |(source, n): (&String, usize)| format!("$p{n}: {}\n", self.provider(source, &[]));
        crate::code::file(
            self.package(),
            &String::from_iter(sources.iter().zip(0..).map(declare)),
        )
    }

    /// Returns an instance of a provider with its version and these fields.
    pub(crate) fn provider(&self, source: &str, fields: &[String]) -> String {
        let version = self
            .version(source)
            .map(|text| format!("$version: {}", crate::code::quote(&text)));
        match (version, fields) {
            (None, []) => definition(source),
            (Some(version), []) => format!("{} & {{{version}}}", definition(source)),
            (version, _) => format!(
                "{} & {{\n{}\n}}",
                definition(source),
                [&Vec::from_iter(version), fields].concat().join("\n")
            ),
        }
    }
}
