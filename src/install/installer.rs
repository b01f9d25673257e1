//! Chooses a version of a provider and installs its package, or leaves what is there as it is.

use crate::choose::SearchResults;
use crate::error::SourceError;
use crate::http_client::HttpClient;
use crate::modules::Buckets;
use crate::plugin_dir::PluginDir;
use crate::registry::{ENFORCE_EXPIRATION, ENFORCE_SIGNATURES, SignaturePolicy};
use crate::tokens::Tokens;
use crate::{Event, InstallError, UnpackedPackages};
use pravo_model::proxy::ProxyRules;
use pravo_provider::find::config::{self, Config};
use pravo_provider::find::{bundled, find, given, on_machine};
use pravo_provider::lock::{Lock, LockFile, Locked};
use pravo_provider::package::{KnownChecksum, cached_checksum};
use pravo_provider::{Constraint, FindError, Origin, Source, Version};
use reqwest::Proxy;
use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use url::Url;

/// The options of an installation. The caller reads them from the environment.
#[derive(Clone, Debug)]
pub struct Options {
    /// The locations to search for plugins, including the root.
    pub plugins: pravo_provider::Options,
    /// The whole environment of the person: tokens, and what a credentials helper needs.
    pub environment: Vec<(OsString, OsString)>,
    /// The value of `TF_PLUGIN_CACHE_DIR`, a directory that several roots share their plugins in.
    pub cache: Option<PathBuf>,
    /// The packages of other roots, whose files this one shares by hard links.
    pub unpacked: UnpackedPackages,
    /// The reader of the buckets that hold modules.
    pub buckets: Option<Arc<dyn Buckets>>,
    /// True to choose versions again, whatever the lock file says.
    pub upgrade: bool,
    /// True if the lock file must stay as it is.
    pub is_lock_readonly: bool,
    /// True if no server may be contacted.
    pub offline: bool,
    /// The wait before something is tried again, which doubles; 1 s unless a test says otherwise.
    pub pause: Duration,
    /// Certificates to trust besides those of the system, in DER.
    pub roots: Vec<Vec<u8>>,
}

impl Options {
    /// An installation for these plugins, with an environment.
    pub fn new(plugins: pravo_provider::Options, environment: Vec<(OsString, OsString)>) -> Self {
        Self {
            plugins,
            environment,
            cache: None,
            unpacked: UnpackedPackages::default(),
            buckets: None,
            upgrade: false,
            is_lock_readonly: false,
            offline: false,
            pause: Duration::from_secs(1),
            roots: Vec::new(),
        }
    }

    /// Returns the proxy of the environment, if the HTTP client would misread its `NO_PROXY`.
    pub(crate) fn proxy(&self) -> Option<Proxy> {
        let rules = ProxyRules::read(|wanted| {
            let (_, value) = self.environment.iter().find(|(name, _)| name == wanted)?;
            value.to_str().map(str::to_owned)
        })?;
        let choose = move |url: &Url| {
            rules.proxy_for(url.scheme(), url.host_str()?, url.port_or_known_default()?)
        };
        Some(Proxy::custom(choose))
    }

    /// Returns the credentials that the environment and a CLI configuration give.
    pub(crate) fn tokens(&self, config: &Config) -> Tokens {
        let home = self.plugins.config.home.iter();
        let helpers = Vec::from_iter(home.map(|home| home.join(".terraform.d/plugins")));
        Tokens::new(config, &self.environment, &helpers)
    }
}

/// The origin of an installed plugin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PluginOrigin {
    /// It was already installed.
    Found,
    /// From a mirror, in a directory or on a server.
    Mirror,
    /// From the registry of its host.
    Registry,
    /// From the directory that several roots share.
    Cache,
}

impl fmt::Display for PluginOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Found => "installed",
            Self::Mirror => "mirror",
            Self::Registry => "registry",
            Self::Cache => "cache",
        })
    }
}

/// Installs the plugins of one root.
pub struct Installer<'a> {
    pub(crate) options: Options,
    pub(crate) config: Config,
    /// The directory in which Terraform keeps the plugins of the same folder.
    terraform_plugins: Option<PathBuf>,
    /// True if a bundled provider is taken without a look for its release.
    prefers_bundled: bool,
    /// The lock file as it was found.
    before: Lock,
    pub(crate) lock: Lock,
    /// The platform whose packages are looked for.
    pub(crate) platform: String,
    /// The providers that are done, with their origins.
    done: BTreeMap<Source, PluginOrigin>,
    /// The checksum that was computed last, for the provider that is being installed.
    pub(crate) last_checksum: RefCell<Option<KnownChecksum>>,
    http_client: OnceCell<HttpClient<'a>>,
    plugin_dir: OnceCell<PluginDir>,
    /// The addresses of services that hosts have named.
    pub(crate) services: RefCell<BTreeMap<String, Url>>,
    pub(crate) listener: &'a dyn Fn(Event<'_>),
}

impl<'a> Installer<'a> {
    /// Creates an installer that reports its progress.
    ///
    /// # Errors
    /// Fails if the CLI configuration or the lock file is invalid.
    pub fn new(
        mut options: Options,
        listener: &'a dyn Fn(Event<'_>),
    ) -> Result<Self, InstallError> {
        let mut config = config::load(&options.plugins.config)?;
        let mut variables = options.environment.iter();
        config.cache_without_lock |= variables.any(|(name, value)| {
            name == "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE"
                && !value.is_empty()
                && value != "0"
        });
        let before = Lock::read(
            &options.plugins.files.live(),
            &options.plugins.root,
            options.plugins.lock_file,
        )?;
        Ok(Self {
            // What lies there counts as installed only once its checksum is known to fit.
            terraform_plugins: options.plugins.terraform_plugins.take(),
            prefers_bundled: true,
            options,
            config,
            lock: before.clone(),
            before,
            platform: pravo_provider::package::platform(),
            done: BTreeMap::new(),
            last_checksum: RefCell::default(),
            http_client: OnceCell::new(),
            plugin_dir: OnceCell::new(),
            services: RefCell::default(),
            listener,
        })
    }

    /// Makes it install the releases of the bundled providers, as OpenTofu would. A bundled one
    /// then serves only if its release is not locked and can't be had.
    pub fn prefer_releases(&mut self) {
        self.prefers_bundled = false;
    }

    /// Returns true if the lock file must stay as it is.
    pub fn is_lock_readonly(&self) -> bool {
        self.options.is_lock_readonly
    }

    /// Returns true if a provider can be used without an installation.
    pub fn needs_no_package(&self, source: &str, constraint: &str) -> bool {
        let (Ok(source), Ok(wanted)) = (Source::parse(source), Constraint::parse(constraint))
        else {
            return false;
        };
        let is_given =
            given(&source, &self.config, &self.options.plugins).is_ok_and(|it| it.is_some());
        is_given || self.has_bundled(&source, &wanted)
    }

    /// Returns true if the bundled plugin is what a command finds while the lock file lacks it.
    fn has_bundled(&self, source: &Source, wanted: &Constraint) -> bool {
        let local = on_machine(
            source,
            wanted,
            &self.config,
            &self.options.plugins,
            &mut Vec::new(),
        );
        local.is_some_and(|it| it.origin == Origin::Bundled)
    }

    /// Makes sure that the plugin of a provider is on this machine, in a version that meets the
    /// constraint (empty: any). Afterwards [`pravo_provider::find()`] finds it.
    ///
    /// # Errors
    /// Fails if no source has the provider, or a package fails verification.
    pub fn install(
        &mut self,
        source: &str,
        constraint: &str,
    ) -> Result<PluginOrigin, InstallError> {
        let mut source = Source::parse(source).map_err(FindError::Invalid)?;
        if !self.options.upgrade {
            // The two public registries build their packages apart, so the locked checksums fit
            // only one of them.
            source = self.before.spelling(&source).clone();
        }
        let wanted = Constraint::parse(constraint).map_err(FindError::Invalid)?;
        let plugins = &self.options.plugins;
        if given(&source, &self.config, plugins)?.is_some() {
            return Ok(PluginOrigin::Found);
        }
        if let Some(taken) = self.done.get(&source).copied()
            && let Some(locked) = self.lock.get(&source).cloned()
            && wanted.allows(&locked.version)
        {
            self.record(&source, wanted, locked)?;
            return Ok(taken);
        }
        let fixed = self.before.get(&source).filter(|_| !self.options.upgrade);
        let fixed = fixed.map(|locked| locked.version.clone());
        if let Some(version) = fixed
            .as_ref()
            .filter(|version| !wanted.allows_locked(version))
        {
            return Err(self.conflict_with_lock(&source, version, constraint));
        }

        let has_bundled = fixed.is_none() && self.has_bundled(&source, &wanted);
        if has_bundled && (self.prefers_bundled || source.namespace == "builtin") {
            let mut lock = self.lock.clone();
            lock.retain(|other| !other.same(&source));
            self.write(lock)?;
            return Ok(PluginOrigin::Found);
        }

        // A locked release is never swapped: other code would then make the team's passwords.
        let may_fall_back = has_bundled && self.before.get(&source).is_none();
        if may_fall_back && self.options.is_lock_readonly {
            return Ok(self.use_bundled(&source, "the lock file lacks it and is read-only"));
        }
        let (taken, locked) = match self.provide(&source, &wanted, fixed) {
            Err(InstallError::NotFound(_)) if may_fall_back => {
                return Ok(self.use_bundled(&source, "no registry or mirror has supplied it"));
            }
            provided => provided?,
        };

        self.record(&source, wanted, locked)?;
        self.put_into_folder(&source)?;
        self.cache_last_checksum(&source);
        self.done.insert(source, taken);
        Ok(taken)
    }

    fn use_bundled(&self, source: &Source, reason: &str) -> PluginOrigin {
        let text = format!("pravo uses its bundled provider for {source}, because {reason}");
        self.emit(Event::Warning(&text));
        PluginOrigin::Found
    }

    /// Returns the error for a locked version that a constraint does not allow.
    pub(crate) fn conflict_with_lock(
        &self,
        source: &Source,
        version: &Version,
        constraint: &str,
    ) -> InstallError {
        let plugins = &self.options.plugins;
        InstallError::from(FindError::Locked {
            file: plugins.lock_file,
            source: Box::new(source.clone()),
            version: version.to_string(),
            constraint: constraint.to_owned(),
            upgrade: plugins.command_hints.quote("init -upgrade"),
        })
    }

    /// Gives a Terraform folder an installed package in both its directories, since pipelines hand
    /// on or cache either. One in a mirror is linked, because Terragrunt names that only to `init`.
    fn put_into_folder(&self, source: &Source) -> Result<(), InstallError> {
        let (Some(theirs), Some(Locked { version, .. })) =
            (&self.terraform_plugins, self.lock.get(source))
        else {
            return Ok(());
        };

        let found = find(&source.to_string(), "", &self.options.plugins)?;
        let Some(package) = &found.package else {
            return Ok(());
        };
        let plugin_dir = self.plugin_dir()?;
        let own = match found.origin {
            Origin::Mirror => plugin_dir.link(&package.directory, source, version),
            _ => Ok(package.directory.clone()),
        };
        let shared = own.and_then(|own| plugin_dir.share(&own, theirs, source, version));
        shared.map_err(|error| InstallError::file(theirs, error))
    }

    /// Ends with a lock file that holds these providers alone, each with what the specification
    /// asks of its version.
    ///
    /// # Errors
    /// Fails if the lock file can't be written.
    pub fn keep(&mut self, constraints: &BTreeMap<String, String>) -> Result<(), InstallError> {
        let mut lock = Lock::default();
        for (source, constraint) in constraints {
            let source = Source::parse(source).map_err(FindError::Invalid)?;
            if let Some(locked) = self.lock.get(&source) {
                let constraint = Constraint::parse(constraint).map_err(FindError::Invalid)?;
                let locked = Locked {
                    constraint,
                    ..locked.clone()
                };
                lock.set(self.lock.spelling(&source), locked);
            }
        }
        self.write(lock)
    }

    /// Chooses a version, unless it is fixed, and brings its package here.
    fn provide(
        &self,
        source: &Source,
        wanted: &Constraint,
        fixed: Option<Version>,
    ) -> Result<(PluginOrigin, Locked), InstallError> {
        let mut search_results = SearchResults::default();
        let bundled = bundled(source, wanted, &self.options.plugins);
        search_results.looked.extend(bundled.err());
        let is_locked = fixed.is_some();
        let version = fixed.or_else(|| self.newest(source, wanted, &mut search_results));
        let nowhere = |search_results: SearchResults| {
            if search_results.missed.is_empty() {
                InstallError::nowhere(source, &wanted.to_string(), &search_results.looked)
            } else {
                InstallError::unreachable(source, &search_results.missed, &search_results.looked)
            }
        };
        let Some(version) = version else {
            return Err(nowhere(search_results));
        };
        // The checksums that a package of this version has to have one of.
        let before = self.before.get(source);
        let before =
            before.filter(|it| it.version == version && self.before.spelling(source) == source);
        let locked = before.map_or_else(BTreeSet::new, |locked| locked.hashes.clone());
        let result = |taken, hashes| {
            let (version, constraint) = (version.clone(), wanted.clone());
            let locked = Locked {
                version,
                constraint,
                hashes,
            };
            Ok((taken, locked))
        };
        if let Some((taken, sum)) = self.at_hand(source, &version, &locked)? {
            return result(taken, [sum].into());
        }
        let Some((location, taken, found)) = self.package(source, &version, &mut search_results)
        else {
            return Err(if is_locked && search_results.missed.is_empty() {
                InstallError::locked_nowhere(source, &version, &search_results.looked)
            } else {
                nowhere(search_results)
            });
        };
        for missed in search_results.missed {
            let instead = format!("{missed}; {source} {version} was taken from {location}");
            self.emit(Event::Warning(&instead));
        }
        let hashes = self.take(source, &version, found, &locked);
        let hashes = hashes
            .map_err(|problem| InstallError::package(source, &version, &location, problem))?;
        result(taken, hashes)
    }

    /// Returns the checksum of an unpacked package.
    pub(crate) fn checksum(&self, package: &Path) -> std::io::Result<String> {
        let cache = self.options.plugins.checksums.as_deref();
        let known = KnownChecksum::of(package, || cached_checksum(package, cache))?;
        Ok(self
            .last_checksum
            .borrow_mut()
            .insert(known)
            .sum()
            .to_owned())
    }

    /// Spares the first start of an installed plugin from reading it again.
    fn cache_last_checksum(&self, source: &Source) {
        let plugins = &self.options.plugins;
        let (Some(known), Some(cache)) = (self.last_checksum.take(), &plugins.checksums) else {
            return;
        };
        let own = find(&source.to_string(), "", plugins).ok();
        let own = own.and_then(|it| it.package).map(|it| it.directory.clone());

        // A new link has changed the times of the files in the other roots, too.
        let copies = self
            .options
            .unpacked
            .matching(&[known.sum().to_owned()].into());
        if let Some(directory) = own {
            // If the files can't be read, that start says so.
            known.cache_for(&directory, cache).ok();
        }
        for copy in copies {
            copy.files.cache_for(&copy.directory, cache).ok();
        }
    }

    /// Returns the package of a version that is on this machine and has a locked checksum: where
    /// every command finds it, where Terraform has put it, or in the shared directory.
    fn at_hand(
        &self,
        source: &Source,
        version: &Version,
        locked: &BTreeSet<String>,
    ) -> Result<Option<(PluginOrigin, String)>, InstallError> {
        let known = |directory: &Path| {
            let sum = self.checksum(directory).ok()?;
            locked.contains(&sum).then_some(sum)
        };
        let found = find(&source.to_string(), "", &self.options.plugins).ok();
        let found = found.filter(|found| found.version == version.to_string());
        let package = found.and_then(|found| found.package);
        if let Some(sum) = package.and_then(|package| known(&package.directory)) {
            return Ok(Some((PluginOrigin::Found, sum)));
        }
        if let Some(directory) = &self.terraform_plugins {
            let package = PluginDir::location(directory, source, version);
            if let Some(sum) = known(&package) {
                let copy = self.plugin_dir()?.copy(&package, source, version);
                copy.map_err(|error| InstallError::file(&package, error))?;
                return Ok(Some((PluginOrigin::Found, sum)));
            }
        }

        let Some(shared) = self.shared()? else {
            return Ok(None);
        };
        let package = PluginDir::location(&shared, source, version);
        let sum = if self.config.cache_without_lock && locked.is_empty() {
            self.checksum(&package).ok()
        } else {
            known(&package)
        };
        let Some(sum) = sum else {
            return Ok(None);
        };
        let link = self.plugin_dir()?.link(&package, source, version);
        link.map_err(|error| InstallError::file(&package, error))?;
        Ok(Some((PluginOrigin::Cache, sum)))
    }

    /// Remembers what was chosen, in the lock file too: every other command reads it there. An
    /// empty constraint says nothing yet, so that of before stays until [`Installer::keep`].
    fn record(
        &mut self,
        source: &Source,
        wanted: Constraint,
        mut locked: Locked,
    ) -> Result<(), InstallError> {
        let before = self.lock.get(source);
        let same = before.filter(|before| before.version == locked.version);
        locked.constraint = match same.filter(|_| wanted == Constraint::default()) {
            Some(before) => before.constraint.clone(),
            None => wanted,
        };
        let mut lock = self.lock.clone();
        lock.set(source, locked);
        self.write(lock)
    }

    /// Writes the lock file whole, unless it says the same already.
    pub(crate) fn write(&mut self, lock: Lock) -> Result<(), InstallError> {
        if lock == self.lock {
            return Ok(());
        }
        let plugins = &self.options.plugins;
        let path = PathBuf::from(plugins.lock_file.name());

        // OpenTofu leaves its file alone if only a constraint has changed.
        let is_as_before =
            lock.has_same_packages(&self.before) && lock.has_same_packages(&self.lock);
        if plugins.lock_file == LockFile::Shared && is_as_before {
            self.lock = lock;
            return Ok(());
        }

        if !self.options.is_lock_readonly {
            let written = plugins.lock_file.write(&plugins.root, &lock);
            written.map_err(|error| InstallError::file(&path, error))?;
        } else if !lock.has_same_versions(&self.before) {
            return Err(InstallError::file(
                &path,
                format!(
                    "it lacks a provider that the root needs; run {} without -lockfile=readonly",
                    plugins.command_hints.quote("init")
                ),
            ));
        }
        self.lock = lock;
        Ok(())
    }

    /// Returns the checks of signatures that the environment enforces.
    pub(crate) fn signature_policy(&self) -> SignaturePolicy {
        let is_set = |wanted: &str| {
            let mut variables = self.options.environment.iter();
            variables.any(|(name, value)| name == wanted && value == "true")
        };
        SignaturePolicy {
            signatures: is_set(ENFORCE_SIGNATURES),
            expiration: is_set(ENFORCE_EXPIRATION),
        }
    }

    /// Returns the connection to servers, made when the first is asked.
    pub(crate) fn http_client(&self) -> Result<&HttpClient<'a>, SourceError> {
        if self.options.offline {
            let reason = "no server is asked, since PRAVO_OFFLINE is set";
            return Err(SourceError::Unasked(reason.into()));
        }
        if let Some(http_client) = self.http_client.get() {
            return Ok(http_client);
        }
        let tokens = self.options.tokens(&self.config);
        let http_client = HttpClient::new(tokens, &self.options, self.listener);
        let http_client = http_client.map_err(SourceError::Unasked)?.asking_once();
        Ok(self.http_client.get_or_init(|| http_client))
    }

    /// Returns the directory of installed plugins, opened when the first is installed.
    pub(crate) fn plugin_dir(&self) -> Result<&PluginDir, InstallError> {
        if let Some(plugin_dir) = self.plugin_dir.get() {
            return Ok(plugin_dir);
        }
        let busy = || {
            (self.listener)(Event::Warning(
                "waiting for another \"pravo init\" of this root",
            ))
        };
        let directory = &self.options.plugins.installed_directory();
        let plugin_dir = PluginDir::open(directory, busy);
        let plugin_dir = plugin_dir.map_err(|error| InstallError::file(directory, error))?;
        Ok(self.plugin_dir.get_or_init(|| plugin_dir))
    }

    /// Returns the directory that several roots share, if there is one.
    pub(crate) fn shared(&self) -> Result<Option<PathBuf>, InstallError> {
        let configured = self.config.cache.as_ref();
        let configured = configured.map(|text| expand(text, &self.options.environment));
        let configured = configured.map(|directory| self.options.plugins.root.join(directory));
        let Some(directory) = self.options.cache.clone().or(configured) else {
            return Ok(None);
        };
        if directory.is_dir() {
            Ok(Some(directory))
        } else {
            Err(InstallError::file(
                &directory,
                "the plugin cache is not a directory; make it, or change plugin_cache_dir or \
                 TF_PLUGIN_CACHE_DIR",
            ))
        }
    }

    pub(crate) fn emit(&self, event: Event<'_>) {
        (self.listener)(event);
    }
}

/// Puts in the values of `$NAME` and `${NAME}`; a variable that is not set is empty.
fn expand(text: &str, environment: &[(OsString, OsString)]) -> String {
    let value = |name: &str| {
        let found = environment.iter().find(|(other, _)| other == name);
        found.map(|(_, value)| value.to_string_lossy().into_owned())
    };
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        out.push_str(before);
        let braced = after
            .strip_prefix('{')
            .and_then(|after| after.split_once('}'));
        let end = |c: char| !c.is_ascii_alphanumeric() && c != '_';
        let (name, after) =
            braced.unwrap_or_else(|| after.split_at(after.find(end).unwrap_or(after.len())));
        out.push_str(&value(name).unwrap_or_default());
        rest = after;
    }
    out + rest
}
