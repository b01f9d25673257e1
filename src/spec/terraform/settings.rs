//! Finds the settings and policies of a folder, in its backend and its optional `_pravo.cue`.

use super::Options;
use super::backend::Backend;
use crate::specification::load_file;
use crate::{Declarations, LoadOptions, Settings, SpecErrors, Specification};
use pravo_state::{Commands, Diagnostic};
use pravo_terraform::{Configuration, Host};
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

/// The file with `$settings` and the policies. CUE skips such a name, so the root stays
/// Terraform's.
pub const SETTINGS_FILE: &str = "_pravo.cue";

/// Returns the settings of a folder. No module or provider has to be installed, and only the
/// variables that the backend reads need values.
///
/// # Errors
/// Fails if the root's own files are wrong.
pub fn settings(options: &LoadOptions, own: &Options) -> Result<Settings, SpecErrors> {
    let root = Configuration::read_root(Arc::clone(&own.host), own.inputs.clone())?;
    Ok(declare(&root, &*own.host, options, own)?.settings)
}

/// Returns the settings in `_pravo.cue` alone, without reading any `.tf` file.
///
/// # Errors
/// Fails if that file is wrong.
pub fn written_settings(
    options: &LoadOptions,
    host: &dyn Host,
    workspace: &str,
) -> Result<Settings, SpecErrors> {
    let cue = read_file(host, options, workspace)?;
    Ok(cue.map(|it| it.settings().clone()).unwrap_or_default())
}

/// Returns declarations that have only the settings and the policies. For a command that reads no
/// state, they have no backend.
pub(super) fn declare(
    root: &Configuration,
    host: &dyn Host,
    options: &LoadOptions,
    own: &Options,
) -> Result<Declarations, SpecErrors> {
    let mut cue = read_file(host, options, &own.inputs.workspace)?;
    let mut declared = cue.as_ref().map(Specification::summary).unwrap_or_default();
    declared.settings.omit_null_outputs = true;
    if !options.environment.reads_outputs {
        return Ok(declared);
    }

    let mut backend = Backend::of(root, own)?;
    backend.is_published = declared.settings.publish_tfstate == Some(true);
    if cue.as_mut().is_some_and(Specification::sets_state) {
        backend.is_bypassed = own.state_file.is_some();
        backend.is_state_named = !backend.is_bypassed;
    }
    if !backend.is_state_named {
        let tfstate = backend.place.tfstate.as_ref();
        declared.settings.state = tfstate
            .ok_or_else(|| unsupported(&backend, &options.commands))?
            .state_beside(host);
    }
    declared.settings.backend = Some(backend);
    Ok(declared)
}

/// Returns declarations that have only the policies. A test takes none of the settings.
pub(super) fn declare_for_test(
    options: &LoadOptions,
    own: &Options,
) -> Result<Declarations, SpecErrors> {
    let options = LoadOptions {
        test: None,
        ..options.clone()
    };
    let cue = read_file(&*own.host, &options, &own.inputs.workspace)?;

    let mut declared = cue.as_ref().map(Specification::summary).unwrap_or_default();
    declared.settings = Settings {
        omit_null_outputs: true,
        ..Settings::default()
    };
    Ok(declared)
}

fn unsupported(backend: &Backend, commands: &Commands) -> SpecErrors {
    let kind = &backend.place.kind;
    let help = format!(
        "try a pulled copy of the state with {}; to apply, set $settings: state in \
         {SETTINGS_FILE}, and give the copy to {}",
        commands.quote("plan -state=COPY"),
        commands.quote("state import-tfstate")
    );
    Diagnostic::error(format!("pravo does not support the backend {kind} yet"))
        .with_code("unsupported")
        .at(backend.position.as_ref())
        .with_help(help)
        .into()
}

fn read_file(
    host: &dyn Host,
    options: &LoadOptions,
    workspace: &str,
) -> Result<Option<Specification>, SpecErrors> {
    let bytes = match host.read(SETTINGS_FILE, pravo_terraform::MAX_BYTES) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(SpecErrors::outside(
                format!("cannot read {SETTINGS_FILE}: {error}"),
                None,
            ));
        }
        Err(_) if options.tags.is_empty() => return Ok(None),
        Err(_) => {
            return Err(SpecErrors::outside(
                "-t is for CUE; give a variable its value with -var NAME=VALUE",
                None,
            ));
        }
    };

    // CUE refuses a tag that no field takes.
    let mut options = options.clone();
    let text = crate::decode(bytes).text;
    if text
        .lines()
        .any(|line| !line.trim_start().starts_with("//") && line.contains("@tag(workspace"))
    {
        options.tags.push(format!("workspace={workspace}"));
    }

    let cue = load_file(
        &options.root.join(SETTINGS_FILE),
        Path::new(SETTINGS_FILE),
        options,
    )?;
    if !(cue.nodes().is_empty() && cue.providers().is_empty() && cue.outputs().is_empty()) {
        return Err(SpecErrors::one(format!(
            "{SETTINGS_FILE} may declare only $settings and policies"
        )));
    }
    Ok(Some(cue))
}
