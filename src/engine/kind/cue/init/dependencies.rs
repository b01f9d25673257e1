//! Fetches the shared CUE modules that `cue.mod/module.cue` lists.

use crate::context::Context;
use crate::error::Error;
use crate::platform::Platform;
use pravo_install::Installer;
use pravo_install::modules::cue::{self, CueModuleRequest, Settings};

/// Installs all dependencies. If one fails that this root does not import, that is only a warning:
/// it may belong to another root of the module, whose team has other credentials.
pub(super) fn install(context: &Context, installer: &Installer<'_>) -> Result<(), Error> {
    let options = context.load_options();
    let listed = options.dependencies();
    let wanted = Vec::from_iter(listed.iter().map(|it| CueModuleRequest {
        path: &it.path,
        version: &it.version,
        directory: &it.directory,
    }));
    let outcomes = cue::install(installer, &settings(&context.platform), &wanted)?;

    // The list is read again, because the new modules may import others.
    for (module, outcome) in options.dependencies().iter().zip(outcomes) {
        let Err(problem) = outcome else { continue };
        let message = format!(
            "the CUE module {}@{} was not installed: {problem}",
            module.path, module.version
        );
        if module.is_imported {
            return Err(Error::failed(message));
        }
        context.warn(&message);
    }
    Ok(())
}

fn settings(platform: &Platform) -> Settings {
    let below = |variable, rest| platform.path(variable).map(|it| it.join(rest));

    let usual_logins = if cfg!(target_os = "macos") {
        below("HOME", "Library/Application Support/cue/logins.json")
    } else {
        below("XDG_CONFIG_HOME", "cue/logins.json")
            .or_else(|| below("HOME", ".config/cue/logins.json"))
    };
    let docker = [
        below("DOCKER_CONFIG", "config.json"),
        below("HOME", ".docker/config.json"),
        below("XDG_RUNTIME_DIR", "containers/auth.json"),
    ];

    Settings {
        registry: platform.variable("CUE_REGISTRY").unwrap_or_default(),
        start: platform.start.clone(),
        evaluate: |name, text| {
            pravo_spec::export(name, text).map_err(|errors| Error::from(errors).to_string())
        },
        logins: below("CUE_CONFIG_DIR", "logins.json").or(usual_logins),
        docker: docker.into_iter().flatten().collect(),
        docker_config: platform.variable("DOCKER_AUTH_CONFIG"),
    }
}
