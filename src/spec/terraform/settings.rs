//! Finds the settings and policies of a folder, in its backend and in two optional files.

mod cue;
mod hcl;

use super::Options;
use super::backend::Backend;
use crate::{Declarations, LoadOptions, Settings, SpecErrors};
use pravo_model::{CommandHints, Diagnostic};
use pravo_terraform::{Configuration, Host};
use std::sync::Arc;

/// The file with the settings of a folder.
pub const SETTINGS_FILE: &str = "pravo.hcl";

/// The file with its policies, which may have the settings instead. CUE skips such a name, so the
/// root stays Terraform's.
pub const CUE_FILE: &str = "_pravo.cue";

/// The contents of the two files.
#[derive(Default)]
pub(super) struct Written {
    /// Declarations that have only the settings and the policies.
    pub(super) declared: Declarations,
    pub(super) warnings: Vec<Diagnostic>,
}

impl Settings {
    /// Returns the file in which a folder has its settings, or should get them.
    pub fn file(&self) -> &'static str {
        if self.is_in_cue {
            CUE_FILE
        } else {
            SETTINGS_FILE
        }
    }
}

/// Returns the settings of a folder. No module or provider has to be installed, and only the
/// variables that the backend reads need values.
///
/// # Errors
/// Fails if the root's own files are wrong.
pub fn settings(options: &LoadOptions, own: &Options) -> Result<Settings, SpecErrors> {
    let root = Configuration::read_root(Arc::clone(&own.host), own.inputs.clone())?;
    Ok(declare(&root, &*own.host, options, own)?.declared.settings)
}

/// Returns the settings that a folder has written, without reading any `.tf` file.
///
/// # Errors
/// Fails if their file is wrong.
pub fn written_settings(
    options: &LoadOptions,
    host: &dyn Host,
    workspace: &str,
) -> Result<Settings, SpecErrors> {
    Ok(read_files(host, options, workspace)?.declared.settings)
}

/// Returns true if `pravo.hcl` says where the state is, or can't be read.
pub(crate) fn may_name_state(host: &dyn Host, workspace: &str) -> bool {
    hcl::read(host, workspace).map_or(true, |it| it.is_some_and(|it| it.is_state_named))
}

/// Returns the settings and the policies. For a command that reads no state, they have no backend.
pub(super) fn declare(
    root: &Configuration,
    host: &dyn Host,
    options: &LoadOptions,
    own: &Options,
) -> Result<Written, SpecErrors> {
    let mut written = read_files(host, options, &own.inputs.workspace)?;
    let declared = &mut written.declared;
    declared.settings.omit_null_outputs = true;
    if !options.environment.reads_outputs {
        return Ok(written);
    }

    let mut backend = Backend::of(root, own)?;
    if declared.settings.is_state_named {
        backend.is_bypassed = own.state_file.is_some();
        backend.is_state_named = !backend.is_bypassed;
    }
    if !backend.is_state_named {
        let tfstate = backend.place.tfstate.as_ref();
        declared.settings.state = tfstate
            .ok_or_else(|| unsupported(&backend, declared.settings.file(), &options.command_hints))?
            .state_beside(host);
    }
    declared.settings.backend = Some(backend);
    Ok(written)
}

/// Returns only the policies. A test takes none of the settings.
pub(super) fn declare_for_test(
    options: &LoadOptions,
    own: &Options,
) -> Result<Written, SpecErrors> {
    let options = LoadOptions {
        test: None,
        ..options.clone()
    };
    let mut written = cue::read(&*own.host, &options, &own.inputs.workspace)?;
    written.declared.settings = Settings {
        omit_null_outputs: true,
        ..Settings::default()
    };
    Ok(written)
}

fn unsupported(backend: &Backend, file: &str, command_hints: &CommandHints) -> SpecErrors {
    let kind = &backend.place.kind;
    let help = format!(
        "try a pulled copy of the state with {}; to apply, set state in {file}, and \
         give the copy to {}",
        command_hints.quote("plan -state=COPY"),
        command_hints.quote("state import-tfstate")
    );
    Diagnostic::error(format!("pravo does not support the backend {kind} yet"))
        .with_code("unsupported")
        .at(backend.position.as_ref())
        .with_help(help)
        .into()
}

fn read_files(
    host: &dyn Host,
    options: &LoadOptions,
    workspace: &str,
) -> Result<Written, SpecErrors> {
    let mut written = cue::read(host, options, workspace)?;
    let Some(settings) = hcl::read(host, workspace)? else {
        return Ok(written);
    };

    if written.declared.settings.is_in_cue {
        return Err(SpecErrors::one(format!(
            "both {SETTINGS_FILE} and {CUE_FILE} have settings; keep them in one file, and the \
             policies in {CUE_FILE}"
        )));
    }
    written.declared.settings = settings;
    Ok(written)
}
