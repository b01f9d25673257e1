//! Locks the checksums of packages for any platform, without installing them.

use crate::choose::SearchResults;
use crate::{InstallError, Installer};
use pravo_provider::find::config::{Method, PluginSource};
use pravo_provider::lock::Locked;
use pravo_provider::{Constraint, FindError, Source};
use std::collections::BTreeMap;

impl Installer<'_> {
    /// Adds the checksums of some platforms to the lock file, all or none. Without any platform it
    /// takes that of this machine. Returns the version of each provider.
    ///
    /// The configured mirrors are not used, since the lock file is there to verify those.
    ///
    /// # Errors
    /// Fails if `location` lacks a package, or if one does not verify.
    pub fn lock_platforms(
        mut self,
        location: PluginSource,
        constraints: &BTreeMap<Source, String>,
        platforms: &[String],
    ) -> Result<BTreeMap<String, String>, InstallError> {
        if let Some(wrong) = platforms.iter().find(|it| !is_platform(it)) {
            return Err(InstallError::Invalid(format!(
                "{wrong:?} is no platform; want one such as linux_amd64"
            )));
        }
        let own = [self.platform.clone()];
        let platforms = if platforms.is_empty() {
            &own
        } else {
            platforms
        };
        self.config.methods = vec![Method::everything(location)];

        let mut lock = self.lock.clone();
        let mut versions = BTreeMap::new();
        for (source, constraint) in constraints {
            for platform in platforms {
                self.platform.clone_from(platform);
                let locked = self.lock_package(source, constraint, lock.get(source))?;
                versions.insert(source.to_string(), locked.version.to_string());
                lock.set(source, locked);
            }
        }

        self.write(lock)?;
        Ok(versions)
    }

    fn lock_package(
        &self,
        source: &Source,
        constraint: &str,
        before: Option<&Locked>,
    ) -> Result<Locked, InstallError> {
        let wanted = Constraint::parse(constraint).map_err(FindError::Invalid)?;
        let mut results = SearchResults::default();
        let version = match before {
            Some(locked) if !wanted.allows(&locked.version) => {
                return Err(self.conflict_with_lock(source, &locked.version, constraint));
            }
            Some(locked) => Some(locked.version.clone()),
            None => self.newest(source, &wanted, &mut results),
        };

        let package = version
            .as_ref()
            .and_then(|it| self.package(source, it, &mut results));
        let (Some(version), Some((location, _, found))) = (version.clone(), package) else {
            let version = version.map_or(constraint.to_owned(), |it| it.to_string());
            return Err(InstallError::NotFound(format!(
                "the provider {} was not found for {}; -fs-mirror or -net-mirror names another source\n  - {}",
                format!("{source} {version}").trim_end(),
                self.platform,
                results.looked.join("\n  - ")
            )));
        };

        let hashes = self
            .verify(source, &version, found)
            .map_err(|problem| InstallError::package(source, &version, &location, problem))?;
        Ok(Locked {
            version,
            constraint: wanted,
            hashes,
        })
    }
}

fn is_platform(text: &str) -> bool {
    let is_name =
        |name: &str| !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric());
    text.split_once('_')
        .is_some_and(|(system, machine)| is_name(system) && is_name(machine))
}
