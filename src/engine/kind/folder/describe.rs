//! Answers the questions that other programs ask about a Terraform folder. None needs its state.

use super::Folder;
use super::init::with_installed_modules;
use super::plugins::read_lock;
use crate::context::Context;
use crate::error::Error;
use crate::kind::Variables;
use crate::project::Project;
use crate::providers::installer_for;
use pravo_model::{Type, json};
use pravo_render::terraform_json::schemas;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The providers that one module needs, and the modules that it calls.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct RequiredProviders {
    /// The constraint on the version of each provider, by its source. It may be empty.
    pub providers: BTreeMap<String, String>,
    /// The called modules, by the names of their calls.
    pub modules: BTreeMap<String, Self>,
}

impl Project {
    /// Returns the version of each provider in the lock file, by its source.
    ///
    /// # Errors
    /// Fails if the lock file is wrong.
    pub fn locked_providers(&self) -> Result<BTreeMap<String, String>, Error> {
        let lock = read_lock(&Context::begin(self))?;
        let versions = lock
            .sources()
            .filter_map(|source| Some((source.to_string(), lock.get(source)?.version.to_string())));
        Ok(versions.collect())
    }

    /// Returns the providers that a Terraform folder and its modules need.
    ///
    /// # Errors
    /// Fails if the folder is wrong, or a module is not installed.
    pub fn required_providers(&self) -> Result<RequiredProviders, Error> {
        let context = &Context::begin(self);
        let configuration = with_installed_modules(context)?;

        let mut root = RequiredProviders::default();
        for (path, requirements) in configuration.requirements_by_module() {
            let module = path.iter().fold(&mut root, |module, call| {
                module.modules.entry(call.clone()).or_default()
            });
            for (source, requirement) in requirements {
                let source = Folder::of(context).dialect().spell(&source);
                module.providers.insert(source, requirement.constraint());
            }
        }
        Ok(root)
    }

    /// Returns the schemas of a Terraform folder's providers, as `terraform providers schema -json`
    /// prints them.
    ///
    /// # Errors
    /// Fails if the folder is wrong or has not been initialised.
    pub fn terraform_schemas(&self) -> Result<Value, Error> {
        let context = &Context::begin(self);
        let mut all = BTreeMap::new();

        for (source, requirement) in with_installed_modules(context)?.requirements() {
            let constraints = BTreeMap::from([(source.clone(), requirement.constraint())]);
            let found = installer_for(context, constraints).one(&source)?;
            let schema = Arc::unwrap_or_clone(found.installed.schema);
            all.insert(Folder::of(context).dialect().spell(&source), schema);
        }
        Ok(schemas::providers(&all))
    }

    /// Returns the blocks of a Terraform folder's resources and data sources, each with those that
    /// it depends on.
    ///
    /// # Errors
    /// Fails if the folder is wrong or has not been initialised.
    pub fn block_dependencies(&self) -> Result<BTreeMap<String, BTreeSet<String>>, Error> {
        let mut root = Context::begin(self).load_any(Variables::Ignored)?;
        let folder = root.as_terraform();
        let folder = folder.ok_or_else(|| Error::failed("the root is no Terraform folder"))?;
        Ok(folder.evaluation().block_edges())
    }
}

/// Returns the functions of Terraform's language, as `terraform metadata functions -json` prints
/// them.
pub fn terraform_functions() -> Value {
    schemas::functions(&pravo_terraform::signatures())
}

/// Writes a value in Terraform's language, as `terraform output` does. `kind` is its type, in the
/// form that `terraform output -json` has.
pub fn terraform_value_text(value: &Value, kind: &Value) -> String {
    let kind = json::type_from_json(kind).unwrap_or(Type::Dynamic);
    let data = json::from_plain(value).ok();
    data.and_then(|data| pravo_terraform::data_text(&data, &kind))
        .unwrap_or_else(|| value.to_string())
}
