//! Decides which provider plugins an operation needs, and where to search for them.

use crate::context::Context;
use crate::error::Error;
use crate::invocation::plugins::{self, warn_of_missing_configuration};
use crate::invocation::write;
use pravo_actors::Installer;
use pravo_actors::plugins::LaunchOptions;
use pravo_model::Diagnostic;
use pravo_model::terraform::{legacy_name, public_name};
use pravo_spec::{CachedConfig, ProviderDecl, Specified};
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::ExitCode;

/// Returns the sources to look for. Declared ones are required, and those that only records name
/// are optional.
pub(crate) fn sources(
    context: &Context,
    specification: &CachedConfig,
    records: &Records,
) -> BTreeMap<String, bool> {
    let mut recorded = BTreeSet::new();
    recorded.extend(records.values().map(|record| &record.origin.provider));
    let recorded = recorded
        .into_iter()
        .map(|source| (source.to_string(), false));
    let mut sources: BTreeMap<String, bool> = recorded.collect();
    if specification.waits() {
        // An open container may declare the only instance of a provider.
        let imported = pravo_spec::provider_imports(&context.load_options()).into_keys();
        let of_modules = specification.declarations().module_providers.clone();
        let of_modules = of_modules.into_iter().flatten();
        sources.extend(imported.chain(of_modules).map(|source| (source, false)));
    }
    sources.extend(
        specification
            .providers()
            .iter()
            .map(|p| (p.source.clone(), true)),
    );
    sources
}

/// Fails if one of these sources is from a state of Terraform 0.12, and so has no namespace.
pub(crate) fn refuse_legacy_sources(
    context: &Context,
    sources: &BTreeMap<String, bool>,
) -> Result<(), Error> {
    let refusal = |name: &str| {
        let mut others = sources.keys().filter(|it| legacy_name(it).is_none());
        let declared = others.find(|it| it.rsplit('/').next() == Some(name));
        let new = declared.map_or(format!("hashicorp/{name}"), |it| {
            public_name(it).unwrap_or(it).to_owned()
        });

        Diagnostic::error(format!(
            "the state does not say where the provider {name} comes from, since Terraform 0.12 has \
             written it"
        ))
        .with_help(format!(
            "give it its source with {}",
            context.command(&format!("state replace-provider -- -/{name} {new}"))
        ))
    };
    let names = sources.keys().filter_map(|it| legacy_name(it));
    Error::failed_if_any(names.map(refusal).collect())
}

/// Returns the declared and recorded types, or `None` if undecided parts may bring others.
pub(crate) fn used_types(
    specification: &CachedConfig,
    records: &Records,
) -> Option<BTreeSet<String>> {
    let declared = specification
        .nodes()
        .iter()
        .map(|node| &*node.resource_type.type_name);
    let recorded = records.values().map(|record| &*record.origin.type_name);
    let all: BTreeSet<&str> = declared.chain(recorded).collect();
    if let Some(types) = &specification.declarations().types {
        return Some(
            all.into_iter()
                .map(str::to_owned)
                .chain(types.clone())
                .collect(),
        );
    }
    (!specification.waits()).then(|| all.into_iter().map(str::to_owned).collect())
}

/// Returns what finds and starts the plugins of a specification.
pub(crate) fn installer(context: &Context, specification: &CachedConfig) -> Installer {
    warn_of_missing_configuration(context);
    installer_for(context, constraints(specification.providers()))
}

/// Returns the `$version` constraints by source. The instances of a provider share a plugin, so all
/// their constraints must hold.
pub(crate) fn constraints(providers: &[ProviderDecl]) -> BTreeMap<String, String> {
    let mut all = BTreeMap::<String, String>::new();
    for provider in providers {
        let Some(version) = &provider.version else {
            continue;
        };
        let asked = all.entry(provider.source.clone()).or_default();
        if !asked.is_empty() {
            asked.push_str(", ");
        }
        asked.push_str(version);
    }
    all
}

/// Returns the installer for providers with these version constraints.
pub(crate) fn installer_for(context: &Context, constraints: BTreeMap<String, String>) -> Installer {
    let platform = &context.platform;
    let mut launch = LaunchOptions::new(&context.provider_dir, platform.public_variables());
    launch.log = context.options.log_mask.is_some();
    launch.terminal = context.options.providers_may_prompt;
    Installer {
        options: plugins::places(context),
        launch,
        schemas: context.schema_directory(),
        store_schema: context.is_folder().then_some(store_schema),
        constraints,
        types: None,
        found: context.run_plugins.as_ref().map(|it| it.found()),
    }
}

/// Writes a schema outside of `init`. A checkout that can't be written is still planned.
fn store_schema(directory: &Path, path: &Path, bytes: &[u8]) {
    // Without an `init`, nothing has told git to ignore these files yet.
    let written = write(&directory.join(".gitignore"), b"*\n", 0o666)
        .and_then(|()| write(path, bytes, 0o666));
    if let Err(error) = written {
        tracing::warn!(%error, "a schema is not stored, so show hides its values");
    }
}

/// Serves a bundled provider if pravo started this process as one, and returns its exit code.
/// Otherwise returns `None` at once.
///
/// Call it first in `main` if [`ProjectOptions::provider_host`](crate::ProjectOptions) names your
/// own program.
pub fn serve_bundled_provider() -> Option<ExitCode> {
    match &Vec::from_iter(std::env::args_os().skip(1))[..] {
        [plugin, serve, name] if plugin == "plugin" && serve == "serve" => {
            let environment = pravo_bundled::Environment::new(Vec::from_iter(std::env::vars_os()));
            Some(pravo_bundled::serve(&name.to_string_lossy(), &environment).into())
        }
        _ => None,
    }
}
