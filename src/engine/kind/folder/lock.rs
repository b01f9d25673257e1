//! Records the checksums of a folder's providers for other machines.

use super::init::with_installed_modules;
use super::plugins::read_lock;
use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, emit};
use crate::project::Project;
use pravo_actors::plugins::Source;
use pravo_install::{Installer, PluginSource};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The options of [`Project::lock_providers`]. Start from the default and set what you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ProviderLockOptions {
    /// The sources of the providers. If it is empty, all are locked.
    pub providers: Vec<String>,
    /// Platforms such as `darwin_arm64`. If it is empty, that of this machine is taken.
    pub platforms: Vec<String>,
    /// A directory that has the packages. A relative path starts from the root.
    pub fs_mirror: Option<PathBuf>,
    /// The URL of a network mirror that has the packages.
    pub net_mirror: Option<String>,
}

impl Project {
    /// Adds checksums to the lock file of a Terraform folder, as `pravo providers lock` does.
    /// Returns the version of each provider by its source.
    ///
    /// # Errors
    /// Fails if a package is missing or does not verify. The lock file then stays as it is.
    pub fn lock_providers(
        &self,
        options: &ProviderLockOptions,
    ) -> Result<BTreeMap<String, String>, Error> {
        let context = &Context::begin(&self.for_writing_inputs());
        let constraints = selected_constraints(context, &options.providers)?;
        let location = match (&options.fs_mirror, &options.net_mirror) {
            (Some(directory), _) => PluginSource::Directory(context.root.join(directory)),
            (None, Some(url)) => PluginSource::Mirror(url.clone()),
            (None, None) => PluginSource::Registry,
        };

        let listener = |event: pravo_install::Event<'_>| emit(&context.storage, event);
        let installer = Installer::new(
            crate::init::options(&context.storage, &InitOptions::default()),
            &listener,
        )?;
        Ok(installer.lock_platforms(location, &constraints, &options.platforms)?)
    }
}

/// Returns the version constraints of the named providers, or of all.
fn selected_constraints(
    context: &Context,
    names: &[String],
) -> Result<BTreeMap<Source, String>, Error> {
    let folder = context
        .folder()
        .ok_or_else(|| Error::failed("providers lock is for a Terraform folder"))?;
    let lock = read_lock(context)?;

    let mut all = BTreeMap::new();
    for (source, requirement) in with_installed_modules(context)?.requirements() {
        let source = folder.source_to_install(&source, &requirement)?;
        if source.namespace != "builtin" {
            all.insert(lock.spelling(&source).clone(), requirement.constraint());
        }
    }
    if names.is_empty() {
        return Ok(all);
    }

    let select = |name: &String| {
        let named = Source::parse(name)?;
        match all.iter().find(|(source, _)| source.same(&named)) {
            Some((source, constraint)) => Ok((source.clone(), constraint.clone())),
            None => Err(Error::failed(format!(
                "this folder does not require {name}; {} lists its providers",
                context.command("providers")
            ))),
        }
    };
    names.iter().map(select).collect()
}
