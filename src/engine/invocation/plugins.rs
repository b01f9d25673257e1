//! The places in which plugins are looked for, with the choices that `init` has remembered.

use crate::invocation::Invocation;
use pravo_actors::plugins::{Bundled, ConfigLocations, LockFile, Options as Places};
use std::path::PathBuf;

/// The file with the values of `-plugin-dir`, one a line.
pub(crate) const PLUGIN_DIRS: &str = "plugin-dirs";

pub(crate) fn places(invocation: &Invocation) -> Places {
    let platform = &invocation.platform;
    let host = &invocation.options.provider_host;
    let usual = pravo_bundled::names()
        .into_iter()
        .filter_map(|name| Some((name, pravo_bundled::version(name)?)));
    let all = usual
        .chain([pravo_bundled::WITH_STORE])
        .filter(|_| host.is_some());
    let bundled = all.map(|(name, version)| Bundled {
        name: name.to_owned(),
        version: version.to_owned(),
    });

    Places {
        config: configuration(invocation),
        own_binary: host.clone().unwrap_or_default(),
        bundled: bundled.collect(),
        reattach: platform.variable("TF_REATTACH_PROVIDERS"),
        root: invocation.root.clone(),
        terraform_plugins: invocation.is_folder().then(|| {
            invocation
                .root
                .join(invocation.data_directory())
                .join("providers")
        }),
        installed: Some(invocation.init_directory().join("providers")),
        files: invocation.files().clone(),
        lock_file: lock_file(invocation),
        command_hints: invocation.command_hints(),
        checksums: platform.cache_dir().map(|dir| dir.join("checksums")),
    }
}

/// Warns of a CLI configuration that is named and not there.
pub(crate) fn warn_of_missing_configuration(invocation: &Invocation) {
    if let Some(file) = configuration(invocation).missing() {
        invocation.warn(&format!(
            "TF_CLI_CONFIG_FILE names {}, which does not exist; plugins are looked for without it",
            file.display()
        ));
    }
}

/// Returns the possible locations of the CLI configuration.
fn configuration(invocation: &Invocation) -> ConfigLocations {
    let path = |name: &str| invocation.platform.path(name);
    ConfigLocations {
        root: invocation.provider_dir.clone(),
        named: path("TF_CLI_CONFIG_FILE"),
        home: path("HOME"),
        xdg_config: path("XDG_CONFIG_HOME"),
        plugin_dirs: plugin_dirs(invocation),
    }
}

/// Returns the file that locks the providers of a root.
pub(crate) fn lock_file(invocation: &Invocation) -> LockFile {
    if invocation.is_folder() {
        LockFile::Shared
    } else {
        LockFile::Own
    }
}

/// Returns the directories that `init` was told to take providers from. They also hold for the CUE
/// that `pravo adopt` makes of the folder.
pub(crate) fn plugin_dirs(invocation: &Invocation) -> Vec<PathBuf> {
    let file = invocation.init_directory().join(PLUGIN_DIRS);
    let text = invocation.files().read_to_string(&file).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.is_empty());
    lines.map(PathBuf::from).collect()
}
