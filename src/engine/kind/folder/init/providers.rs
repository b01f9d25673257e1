//! Installs the providers of a Terraform folder, and locks what OpenTofu or Terraform would lock.

use super::{Requirements, dialect_for_download, local_settings};
use crate::context::Context;
use crate::error::Error;
use crate::init::{BackendChange, InitOptions, origin};
use crate::invocation::write;
use crate::kind::StateAccess;
use crate::kind::folder::Folder;
use crate::kind::folder::installation::modules_at;
use crate::kind::folder::plugins::read_lock;
use crate::parallel;
use crate::providers::installer_for;
use pravo_actors::FoundProvider;
use pravo_actors::plugins::Located;
use pravo_install::{Installer, PluginOrigin};
use pravo_model::hash::sha256_hex;
use pravo_model::terraform::{full_source, legacy_name};
use pravo_spec::generate::{read_schema_of, schema_path, stored_schema};
use pravo_terraform::{Configuration, Requirement};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

/// Installs the providers of the configuration, the tests and the state, and removes all others
/// from the lock file. Returns each with the place that it was taken from.
pub(super) fn install_all(
    context: &Context,
    arguments: &InitOptions,
    installer: &mut Installer<'_>,
    configuration: &Configuration,
    mut of_tests: Requirements,
) -> Result<Vec<(FoundProvider, String)>, Error> {
    let mut needed = configuration.requirements();
    let locked = BTreeSet::from_iter(
        read_lock(context)?
            .sources()
            .map(|it| full_source(&it.to_string())),
    );

    // A team's lock file has to name every provider, or OpenTofu refuses the folder.
    let is_self_contained = locked.is_empty()
        && !modules_at(context, context.files(), &context.root)?.use_a_registry()
        && needed
            .iter()
            .chain(&of_tests)
            .all(|(source, it)| installer.needs_no_package(source, &it.constraint()));
    if !is_self_contained {
        installer.prefer_releases();
        dialect_for_download(context, arguments);
    }

    let mut providers = install_each(context, installer, &needed, configuration)?;

    let mut try_to_install = |requirements: &Requirements, problem: &str| {
        for (source, requirement) in requirements {
            let installed = install(context, installer, source, requirement)
                .and_then(|taken| finish(context, source, requirement, taken));
            match installed {
                Ok(provider) => providers.push(provider),
                Err(error) => context.warn(&format!("{problem}: {error}")),
            }
        }
    };
    of_tests.retain(|source, _| !needed.contains_key(source));
    try_to_install(&of_tests, "the tests need a provider that is not there");
    needed.extend(of_tests);

    // While the state is unknown, an entry may be needed to destroy an object, and so it stays.
    let has_spare_entries = locked.iter().any(|it| !needed.contains_key(it));
    let may_ask = has_spare_entries && arguments.backend_change != BackendChange::Ignore;
    match recorded_providers(context, may_ask) {
        Some(mut of_state) => {
            of_state.retain(|source, _| !needed.contains_key(source));
            try_to_install(
                &of_state,
                "the state holds resources of a provider that is not there",
            );
            needed.extend(of_state);
        }
        None if has_spare_entries => return Ok(providers),
        None => {}
    }

    if !arguments.is_lock_file_readonly {
        let constraints = needed
            .iter()
            .map(|(source, it)| (source.clone(), it.constraint()));
        installer.keep(&constraints.collect())?;
    }
    Ok(providers)
}

/// Installs providers one after another, while a second thread asks those that are installed for
/// their schemas. A large plugin takes seconds to answer.
fn install_each(
    context: &Context,
    installer: &mut Installer<'_>,
    requirements: &Requirements,
    configuration: &Configuration,
) -> Result<Vec<(FoundProvider, String)>, Error> {
    let (sender, installed) = crossbeam_channel::unbounded::<(&str, _, _)>();
    let finish_all = || -> Result<Vec<_>, Error> {
        installed
            .iter()
            .map(|(source, requirement, taken)| finish(context, source, requirement, taken))
            .collect()
    };
    let install_packages = move || -> Result<(), (&str, Error)> {
        for (source, requirement) in requirements {
            let taken = install(context, installer, source, requirement);
            let taken = taken.map_err(|error| (source.as_str(), error))?;
            sender.send((source, requirement, taken)).ok();
        }
        Ok(())
    };

    // An error of a schema belongs to an earlier provider than one of an installation.
    let (providers, installation) = parallel::join(finish_all, install_packages);
    let providers = providers?;
    installation.map_err(
        |(source, error)| match advice_on_source(configuration, source) {
            Some(advice) => error.into_run_error().with_advice(&advice).into(),
            None => error,
        },
    )?;
    Ok(providers)
}

/// Names the modules that need a provider, unless the root itself does. A module that writes no
/// source asks for `hashicorp/NAME`, whatever its caller requires under that name.
fn advice_on_source(configuration: &Configuration, source: &str) -> Option<String> {
    let by_module = configuration.requirements_by_module();
    let users = by_module.iter().filter(|(_, all)| all.contains_key(source));
    let users = Vec::from_iter(users.map(|(calls, _)| *calls));
    let (first, others) = users.split_first().filter(|(first, _)| !first.is_empty())?;

    let module = format!("module.{}", first.join(".module."));
    let needs = match others.len() {
        0 => format!("{module} needs this provider"),
        more => format!("{module} and {more} more need this provider"),
    };

    let name = |source: &str| source.rsplit('/').next().map(str::to_owned);
    let mut sources = by_module.values().flat_map(BTreeMap::keys);
    Some(
        match sources.find(|it| *it != source && name(it) == name(source)) {
            Some(meant) => format!(
                "{needs}. If {meant} is meant, write that source in the required_providers of the \
             module, which does not inherit them"
            ),
            None => needs,
        },
    )
}

/// Installs and locks the package of a provider.
fn install(
    context: &Context,
    installer: &mut Installer<'_>,
    source: &str,
    requirement: &Requirement,
) -> Result<PluginOrigin, Error> {
    let folder = Folder::of(context);
    let with_host = folder.source_to_install(source, requirement)?;
    let taken = installer.install(&with_host.to_string(), &requirement.constraint())?;
    if requirement.with_host.is_some() && !installer.is_lock_readonly() {
        folder.name_dialect_in_lock_file(&with_host)?;
    }
    Ok(taken)
}

/// Stores the schema of a provider. Returns the provider with the place that it was taken from.
fn finish(
    context: &Context,
    source: &str,
    requirement: &Requirement,
    taken: PluginOrigin,
) -> Result<(FoundProvider, String), Error> {
    let found = store_schema(context, source, requirement.constraint())?;
    let origin = origin(taken, &found);
    Ok((found, origin))
}

/// Stores the schema of an installed provider in the root. Its plugin is started only if no package
/// with the same checksum has given the schema on this machine before.
fn store_schema(
    context: &Context,
    source: &str,
    constraint: String,
) -> Result<FoundProvider, Error> {
    let mut plugins = installer_for(context, BTreeMap::from([(source.to_owned(), constraint)]));
    let own = schema_path(&context.schema_directory(), source)?;
    let shared = shared_schema(context, &plugins.locate(source)?);

    if let Some(bytes) = shared.as_ref().and_then(|path| fs::read(path).ok())
        && read_schema_of(&bytes[..], &BTreeSet::new()).is_ok()
    {
        write(&own, &bytes, 0o666)?;
        plugins.types = Some(BTreeSet::new());
        return Ok(plugins.one(source)?);
    }

    let found = plugins.ask_schema(source)?;
    let version = Some(found.located.version.as_str()).filter(|it| !it.is_empty());
    let bytes = stored_schema(source, version, &found.installed.schema)?;
    write(&own, &bytes, 0o666)?;
    if let Some(path) = shared {
        // A cache that can't be written only costs time.
        write(&path, &bytes, 0o666).ok();
    }
    Ok(found)
}

/// Returns the file in which this machine caches the schema of a package.
fn shared_schema(context: &Context, plugin: &Located) -> Option<PathBuf> {
    let key = format!(
        "{} {} {} {}",
        env!("CARGO_PKG_VERSION"),
        plugin.source,
        plugin.version,
        plugin.package.as_ref()?.checksum().ok()?
    );
    let directory = context.platform.cache_dir()?.join("schemas");
    Some(directory.join(sha256_hex(key.as_bytes())))
}

/// Returns the providers of the records, or `None` if the state is not read. The commands that
/// need the state report its errors.
fn recorded_providers(context: &Context, may_ask_backend: bool) -> Option<Requirements> {
    let settings = if may_ask_backend {
        context.settings().ok()?
    } else {
        local_settings(context)?
    };
    let opened = context.open_root(&settings, StateAccess::Show, None).ok()?;
    let records = context.wait(opened.state.records()).ok()?;

    let sources = records.values().map(|it| it.origin.provider.to_string());
    // A plan says how a provider of Terraform 0.12 gets its source.
    let sources = sources.filter(|it| legacy_name(it).is_none());
    Some(sources.map(|it| (it, Requirement::default())).collect())
}
