//! Finds the plugin of a provider on this machine. The order is: a reattached plugin,
//! `dev_overrides`, the version in the lock file, configured filesystem mirrors, the bundled
//! plugins, and the default mirror directories. `pravo-install` downloads plugins beforehand.

pub mod config;
pub(crate) mod hcl;
mod reattach;
mod source;
mod version;

pub use config::ConfigLocations;
pub use reattach::Running;
pub use source::{DEFAULT_HOST, Source};
pub use version::{Constraint, Version};

use crate::lock::{Lock, LockFile, Locked};
use crate::package::{self, INSTALLED, Package, platform};
use config::{Config, Method, PluginSource};
use pravo_model::{CommandHints, ProviderSchema};
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A plugin that is bundled in the pravo binary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bundled {
    /// The type of the provider, such as `random`; its namespace is `hashicorp`.
    pub name: String,
    /// The version of the released plugin that it behaves as.
    pub version: String,
}

/// The options of a search. The caller reads them from the environment.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The possible locations of the CLI configuration.
    pub config: ConfigLocations,
    /// The pravo binary, which is started as `BINARY plugin serve NAME` for a bundled plugin.
    pub own_binary: PathBuf,
    /// The bundled plugins.
    pub bundled: Vec<Bundled>,
    /// The value of `TF_REATTACH_PROVIDERS`.
    pub reattach: Option<String>,
    /// The root of the specification, which holds the lock file and the installed plugins.
    pub root: PathBuf,
    /// The directory that plugins are installed in, unless it is the usual one in the root.
    pub installed: Option<PathBuf>,
    /// In a Terraform folder, the directory in which Terraform keeps the plugins. A pipeline may
    /// hand on only that one.
    pub terraform_plugins: Option<PathBuf>,
    /// The input files of the command.
    pub files: pravo_model::InputFiles,
    /// The file that locks the providers.
    pub lock_file: LockFile,
    /// The directory in which the checksums of packages are cached.
    pub checksums: Option<PathBuf>,
    /// The flags for the commands that errors suggest.
    pub command_hints: CommandHints,
}

impl Options {
    /// Returns the directory that plugins are installed in.
    pub fn installed_directory(&self) -> PathBuf {
        self.installed
            .clone()
            .unwrap_or_else(|| self.root.join(INSTALLED))
    }
}

/// The kind of location in which a plugin was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// In the pravo binary.
    Bundled,
    /// In a directory that the CLI configuration names for this provider.
    DevOverrides,
    /// In a filesystem mirror of the CLI configuration.
    Mirror,
    /// Among the plugins that `init` installed below the root.
    Installed,
    /// A running plugin that `TF_REATTACH_PROVIDERS` names.
    Attached,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Bundled => "bundled",
            Self::DevOverrides => "dev_overrides",
            Self::Mirror => "mirror",
            Self::Installed => "installed",
            Self::Attached => "attached",
        })
    }
}

/// A plugin that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Located {
    /// The provider.
    pub source: Source,
    /// The kind of location.
    pub origin: Origin,
    /// Its version; empty where it has none, as in `dev_overrides`.
    pub version: String,
    /// The executable.
    pub path: PathBuf,
    /// The arguments to start it with.
    pub arguments: Vec<OsString>,
    /// Its package, which is compared with the lock file before the plugin is started.
    pub package: Option<Arc<Package>>,
    /// The address of a reattached plugin.
    pub running: Option<Running>,
    /// Its schema, as cached for exactly these files. If the plugin allows it, it is not requested
    /// again.
    pub known: Option<Arc<ProviderSchema>>,
}

impl Located {
    /// A plugin that is started without arguments, whatever its files hold.
    pub fn new(source: &Source, origin: Origin, version: String, path: PathBuf) -> Self {
        Self {
            source: source.clone(),
            origin,
            version,
            path,
            arguments: Vec::new(),
            package: None,
            running: None,
            known: None,
        }
    }
}

/// The reason why no plugin was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FindError {
    /// The source or the version constraint is invalid.
    Invalid(String),
    /// `TF_REATTACH_PROVIDERS` does not say how to reach the plugin.
    Reattach(String),
    /// The CLI configuration cannot be read.
    Config {
        /// The file.
        file: PathBuf,
        /// The problem, with its line.
        problem: String,
    },
    /// The lock file cannot be used.
    Lock {
        /// The file.
        file: PathBuf,
        /// The problem.
        problem: String,
    },
    /// The lock file names a version that does not meet the constraint.
    Locked {
        /// The lock file.
        file: LockFile,
        /// The provider.
        source: Box<Source>,
        /// The version in the lock file.
        version: String,
        /// The constraint in the specification.
        constraint: String,
        /// The quoted command that chooses another version.
        upgrade: String,
    },
    /// A directory of `dev_overrides` holds no executable of the provider.
    Override {
        /// The provider.
        source: Source,
        /// The directory.
        directory: PathBuf,
    },
    /// The provider was not found anywhere.
    Nowhere {
        /// The provider.
        source: Source,
        /// The locations that were searched, and what was found there, one line each.
        looked: Vec<String>,
    },
}

impl fmt::Display for FindError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invalid(problem) => f.write_str(problem),
            Self::Reattach(problem) => write!(
                f,
                "TF_REATTACH_PROVIDERS is set, but {problem}; copy the text that the plugin prints, \
                 or unset the variable"
            ),
            Self::Config { file, problem } => {
                write!(f, "the CLI configuration {}: {problem}", file.display())
            }
            Self::Lock { file, problem } => {
                write!(f, "the lock file {}: {problem}", file.display())
            }
            Self::Locked {
                file,
                source,
                version,
                constraint,
                upgrade,
            } => write!(
                f,
                "{} holds {version} of the provider {source}, but the root asks for \
                 {constraint:?}; run {upgrade} to choose another",
                file.name()
            ),
            Self::Override { source, directory } => write!(
                f,
                "{} holds no executable terraform-provider-{}, but dev_overrides names it for \
                 {source}",
                directory.display(),
                source.kind
            ),
            Self::Nowhere { source, looked } => {
                write!(f, "the provider {source} was not found")?;
                for line in looked {
                    write!(f, "\n  - {line}")?;
                }
                Ok(())
            }
        }
    }
}

impl std::error::Error for FindError {}

/// Finds the plugin of a provider whose version meets a constraint (empty: any). The two public
/// registries, `registry.opentofu.org` and `registry.terraform.io`, name the same providers.
///
/// # Errors
/// Fails if it is not found, or if the configuration is invalid.
pub fn find(source: &str, constraint: &str, options: &Options) -> Result<Located, FindError> {
    let source = Source::parse(source).map_err(FindError::Invalid)?;
    let wanted = Constraint::parse(constraint).map_err(FindError::Invalid)?;
    let config = config::load(&options.config)?;
    if let Some(located) = given(&source, &config, options)? {
        return Ok(located);
    }
    let lock = Lock::read(&options.files, &options.root, options.lock_file)?;
    let mut looked = Vec::new();
    let found = match lock.get(&source) {
        Some(locked) if !wanted.allows_locked(&locked.version) => {
            return Err(FindError::Locked {
                file: options.lock_file,
                source: source.into(),
                version: locked.version.to_string(),
                constraint: constraint.to_owned(),
                upgrade: options.command_hints.quote("init -upgrade"),
            });
        }
        Some(locked) => {
            let found = chosen(
                lock.spelling(&source),
                locked,
                &config,
                options,
                &mut looked,
            );
            found.map(|it| Located {
                source: source.clone(),
                ..it
            })
        }
        None => on_machine(&source, &wanted, &config, options, &mut looked),
    };
    found.ok_or(FindError::Nowhere { source, looked })
}

/// Finds the plugin of a provider that the lock file does not name: in a configured mirror, among
/// the bundled plugins, or in a default mirror.
pub fn on_machine(
    source: &Source,
    wanted: &Constraint,
    config: &Config,
    options: &Options,
    looked: &mut Vec<String>,
) -> Option<Located> {
    let (before, after) = if config.implied {
        (&[][..], &config.methods[..])
    } else {
        (&config.methods[..], &[][..])
    };
    if let Some(located) = mirrored(source, wanted, before, &options.command_hints, looked) {
        return Some(located);
    }
    match bundled(source, wanted, options) {
        Ok(located) => return Some(located),
        Err(reason) => looked.push(reason),
    }
    mirrored(source, wanted, after, &options.command_hints, looked)
}

/// Returns the plugin that the user has named explicitly, whatever its version: a reattached one,
/// or one in `dev_overrides`.
///
/// # Errors
/// Fails if the variable is invalid, or the directory lacks the executable.
pub fn given(
    source: &Source,
    config: &Config,
    options: &Options,
) -> Result<Option<Located>, FindError> {
    let text = options.reattach.as_deref().filter(|text| !text.is_empty());
    let running = text.map(|text| reattach::running(text, source));
    if let Some(running) = running.transpose().map_err(FindError::Reattach)?.flatten() {
        let path = running.location.to_string().into();
        return Ok(Some(Located {
            running: Some(running),
            ..Located::new(source, Origin::Attached, String::new(), path)
        }));
    }
    let mut overrides = config.overrides.iter();
    let Some((_, directory)) = overrides.find(|(other, _)| other.same(source)) else {
        return Ok(None);
    };
    match package::executable(directory, &source.kind) {
        Some(path) => {
            let origin = Origin::DevOverrides;
            Ok(Some(Located::new(source, origin, String::new(), path)))
        }
        None => Err(FindError::Override {
            source: source.clone(),
            directory: directory.clone(),
        }),
    }
}

/// Returns the version that the lock file names, among the installed plugins or in a mirror.
fn chosen(
    source: &Source,
    locked: &Locked,
    config: &Config,
    options: &Options,
    looked: &mut Vec<String>,
) -> Option<Located> {
    let version = &locked.version;
    let own = [options.installed_directory(), options.root.join(INSTALLED)];
    let directories = own.iter().chain(&options.terraform_plugins);
    let mut seen = directories.flat_map(|it| package::unpacked(it, source, &platform()));
    let mut located = match seen.find(|(seen, _)| seen == version) {
        Some((_, directory)) => unpacked(source, Origin::Installed, version, &directory),
        None => {
            looked.push(format!(
                "{} names {version}, which is not in {}; run {}",
                options.lock_file.name(),
                Path::new(".")
                    .join(own[0].strip_prefix(&options.root).unwrap_or(&own[0]))
                    .display(),
                options.command_hints.quote("init")
            ));
            let wanted = Constraint::exactly(version);
            mirrored(
                source,
                &wanted,
                &config.methods,
                &options.command_hints,
                looked,
            )
        }
    }?;
    let directory = located.path.parent()?.to_owned();
    let package = Package::new(directory, locked.hashes.clone(), options);
    located.package = Some(Arc::new(package));
    Some(located)
}

/// Returns the newest version in a mirror that meets the constraint.
fn mirrored(
    source: &Source,
    wanted: &Constraint,
    methods: &[Method],
    command_hints: &CommandHints,
    looked: &mut Vec<String>,
) -> Option<Located> {
    let mut best: Option<(Version, PathBuf)> = None;
    for method in methods.iter().filter(|method| method.handles(source)) {
        let location = &method.location;
        let PluginSource::Directory(mirror) = location else {
            looked.push(match location {
                PluginSource::Unsupported(_) => format!("{location}: is not supported"),
                _ => format!(
                    "{location}: {} installs plugins from there",
                    command_hints.quote("init")
                ),
            });
            continue;
        };
        let seen = package::unpacked(mirror, source, &platform());
        let versions: Vec<String> = seen.iter().map(|(v, _)| v.to_string()).collect();
        looked.push(if versions.is_empty() {
            format!("{location}: no unpacked plugin for {}", platform())
        } else {
            format!("{location}: only {}", versions.join(", "))
        });
        let fitting = seen
            .into_iter()
            .filter(|(version, _)| wanted.allows(version));
        let newer = |old: (Version, PathBuf), new: (Version, PathBuf)| {
            if new.0 > old.0 { new } else { old }
        };
        best = best.into_iter().chain(fitting).reduce(newer);
    }
    let (version, directory) = best?;
    unpacked(source, Origin::Mirror, &version, &directory)
}

fn unpacked(
    source: &Source,
    origin: Origin,
    version: &Version,
    directory: &Path,
) -> Option<Located> {
    let path = package::executable(directory, &source.kind)?;
    Some(Located::new(source, origin, version.to_string(), path))
}

/// Returns the bundled plugin of a provider.
///
/// # Errors
/// Returns a line that says why there is none.
pub fn bundled(source: &Source, wanted: &Constraint, options: &Options) -> Result<Located, String> {
    // A further version of a plugin has an `@` in its name, and serves only if the first can't.
    let is_allowed =
        |plugin: &Bundled| Version::parse(&plugin.version).is_some_and(|it| wanted.allows(&it));
    let versions = options
        .bundled
        .iter()
        .filter(|it| it.name.split('@').next() == Some(&source.kind));
    let plugin = versions.min_by_key(|it| !is_allowed(it));
    let public = match source.kind.as_str() {
        "terraform" => source.host == "terraform.io" && source.namespace == "builtin",
        _ => source.hosts().contains(&DEFAULT_HOST) && source.namespace == "hashicorp",
    };
    let plugin = plugin
        .filter(|_| public)
        .ok_or("bundled: not among the plugins that pravo brings along")?;
    let version = &plugin.version;
    if !is_allowed(plugin) {
        return Err(format!("bundled: only {version}"));
    }
    let program = options.own_binary.clone();
    Ok(Located {
        arguments: ["plugin", "serve", &plugin.name].map(OsString::from).into(),
        ..Located::new(source, Origin::Bundled, version.clone(), program)
    })
}

#[cfg(test)]
mod tests;
