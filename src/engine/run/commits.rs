//! Reads the specification as another commit has it, for a branch or for a job that skips commits.

use crate::context::Context;
use crate::error::Error;
use crate::kind::Variables;
use crate::platform::git::{Snapshot, checkout_of, home_of, is_source};
use crate::providers::{installer, sources, used_types};
use pravo_actors::{PluginInfo, Secrets};
use pravo_model::Data;
use pravo_model::{Diagnostic, InputFiles};
use pravo_spec::Ephemeral;
use pravo_spec::terraform::{has_configuration_file, has_cue_file};
use pravo_spec::{CachedConfig, Specified};
use pravo_store::Records;
use pravo_terraform::Assignment;
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The file in which a root in CUE keeps values out of version control.
pub(super) const SECRETS_FILE: &str = "secrets.cue";

/// Loads the root from a context for a snapshot. Returns `None` if the commit lacks the root.
///
/// # Errors
/// Fails if it is wrong, or needs what is not installed.
pub(super) fn load(of_commit: &Context) -> Result<Option<CachedConfig>, Error> {
    let root = of_commit.locate(of_commit.root.clone());
    let has_root = if of_commit.is_folder() {
        has_configuration_file(of_commit.files(), &root)
    } else {
        has_cue_file(of_commit.files(), &root)
    };
    if !has_root {
        return Ok(None);
    }

    let has_cue = !of_commit.is_folder() || root.join(pravo_spec::terraform::CUE_FILE).exists();
    if let Some(snapshot) = of_commit.snapshot.as_ref()
        && has_cue
    {
        snapshot.write_all(reach_of_cue(snapshot, &of_commit.root));
    }

    // A later commit may have added a variable, or taken one away together with its value.
    let of_commit = &with_declared_inputs(of_commit);
    let options = of_commit
        .kind
        .load_options(of_commit, Variables::MayBeUnknown)?;
    Ok(Some(CachedConfig::load(options, None)?))
}

/// Returns the errors of another commit, without the secrets of the checkout. That commit gets the
/// same variables, but may not call them sensitive.
pub(super) fn masked_errors(context: &Context, error: &Error) -> Vec<Diagnostic> {
    let mut secrets = Secrets::default();
    if let Ok(mut own) = context.cached_config() {
        for ephemeral in own.declarations().ephemerals.iter() {
            if let Ephemeral::Variable(name) | Ephemeral::Sensitive(name) = &ephemeral.what
                && let Some(value) = context.platform.variable(name)
            {
                secrets.all(&Data::String(value));
            }
        }
        if let Some(folder) = own.evaluated().and_then(|it| it.as_terraform()) {
            for value in folder.evaluation().configuration().secret_values() {
                secrets.all(&value);
            }
        }
    }

    let mut errors = error.diagnostics().to_vec();
    for error in &mut errors {
        error.map_texts(&|text| secrets.mask(text));
    }
    errors
}

/// Returns the directory in which the loader of CUE finds files by itself.
fn reach_of_cue<'a>(snapshot: &Snapshot, root: &'a Path) -> &'a Path {
    let has = |directory: &Path, name| snapshot.place_of(&directory.join(name)).exists();
    match root.ancestors().find(|it| has(it, "cue.mod")) {
        // Any directory may replace a module.
        Some(module) if has(module, "cue.mod/local-module.cue") => {
            checkout_of(root).unwrap_or(root)
        }
        module => module.unwrap_or(root),
    }
}

fn with_declared_inputs(of_commit: &Context) -> Context {
    let mut context = of_commit.clone();
    let has_inputs = !context.tags.is_empty() || !context.options.variables.is_empty();
    if has_inputs && let Ok(sketch) = context.kind.sketch(&context) {
        context
            .storage
            .invocation
            .tags
            .retain(|tag| sketch.tags.contains(tag));
        Arc::make_mut(&mut context.storage.invocation.options)
            .variables
            .retain(|given| match given {
                Assignment::Value(name, _) => sketch.takes_variable(name),
                Assignment::File(_) => true,
            });
    }
    context
}

/// Returns the providers that the text of a commit needs, in the versions that the `own` root has.
///
/// # Errors
/// Fails if one of them is not installed.
pub(super) fn providers_for(
    context: &Context,
    own: &CachedConfig,
    of_commit: &CachedConfig,
    records: &Records,
) -> Result<BTreeMap<String, PluginInfo>, Error> {
    let mut installer = installer(context, own);
    installer.types = used_types(of_commit, records);
    Ok(installer.installed(sources(context, of_commit, records))?.0)
}

/// Returns true if two commits keep the state of a root in the same place.
pub(super) fn have_same_state(context: &Context, one: &CachedConfig, other: &CachedConfig) -> bool {
    context.state_id(&one.settings().state) == context.state_id(&other.settings().state)
}

/// Returns the places in the checkout of the files that a specification has read.
pub(super) fn files_of(context: &Context, specification: &CachedConfig) -> Vec<PathBuf> {
    let mut around = context.root.ancestors().filter(|_| !context.is_folder());
    let module = around.find(|it| it.join("cue.mod").is_dir());

    let locate = |name: &String| {
        let mut path = module.unwrap_or(&context.root).to_owned();
        for component in Path::new(name).components() {
            match component {
                Component::ParentDir => drop(path.pop()),
                Component::CurDir => {}
                other => path.push(other),
            }
        }
        path
    };
    specification.files().keys().map(locate).collect()
}

/// Fails if a tool has put the root together, so that git does not have its earlier texts.
///
/// # Errors
/// Returns a sentence that says so.
pub(super) fn refuse_cached_root(context: &Context) -> Result<(), String> {
    if home_of(&context.root) == context.root {
        return Ok(());
    }
    Err("the root lies in the cache of Terragrunt, so git does not track its files".to_owned())
}

/// Fails if resources come from a generated file, whose edits no commit shows.
///
/// # Errors
/// Returns a sentence that names the file.
pub(super) fn refuse_generated_sources(
    context: &Context,
    specification: &CachedConfig,
    is_generated: impl Fn(&Path) -> bool,
) -> Result<(), String> {
    let data = context.provider_dir.join(context.data_directory());
    let is_installed = |path: &Path| {
        let inner = path.strip_prefix(&context.root).unwrap_or(path);
        path.starts_with(&data) || inner.iter().any(|it| it == "cue.mod" || it == ".pravo")
    };

    let mut files = files_of(context, specification).into_iter();
    match files.find(|it| {
        is_generated(it) && !is_installed(it) && may_declare_resources(context.files(), it)
    }) {
        Some(file) => {
            let name = file.strip_prefix(&context.root).unwrap_or(&file).display();
            Err(format!("git does not track the source file {name}"))
        }
        None => Ok(()),
    }
}

/// Returns false for the files that people keep out of git on purpose: values, and the settings of
/// backends and providers.
pub(super) fn may_declare_resources(files: &InputFiles, path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if !is_source(path)
        || name.contains(".tfvars")
        || name == SECRETS_FILE
        || name == pravo_spec::terraform::SETTINGS_FILE
    {
        return false;
    }
    let text = files.read_to_string(path).unwrap_or_default();
    !pravo_terraform::has_only_settings(&name, &text)
}
