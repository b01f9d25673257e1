//! Finds the versions that the configured sources have, and the source of a package.

use crate::Offer;
use crate::error::Refusal;
use crate::folder::{self, Package};
use crate::installer::{Installer, Taken};
use crate::mirror::Mirror;
use crate::registry::{self, Registry};
use pravo_provider::find::config::{Method, Place};
use pravo_provider::package::platform;
use pravo_provider::{Constraint, Source, Version};
use std::path::PathBuf;

/// The location of a package.
pub(crate) enum Found {
    /// Unpacked in a folder that is searched by every command.
    Ready(PathBuf),
    /// As an archive on this machine.
    Archive(PathBuf),
    /// On a server.
    Server(Offer),
}

/// The results of all sources, for the message if nothing is found.
#[derive(Default)]
pub(crate) struct Answers {
    pub(crate) looked: Vec<String>,
    /// The sources that could not be queried.
    pub(crate) missed: Vec<String>,
}

impl Answers {
    fn add<T>(&mut self, place: &str, answer: Result<Option<T>, Refusal>) -> Option<T> {
        match answer {
            Ok(Some(found)) => return Some(found),
            Ok(None) => self.looked.push(format!("{place}: does not have it")),
            Err(refusal) => {
                let line = format!("{place}: {refusal}");
                if matches!(refusal, Refusal::Server(_)) {
                    self.missed.push(line.clone());
                }
                self.looked.push(line);
            }
        }
        None
    }
}

impl Installer<'_> {
    /// Returns the newest version that any source has and that meets the constraint.
    pub(crate) fn newest(
        &self,
        source: &Source,
        wanted: &Constraint,
        answers: &mut Answers,
    ) -> Option<Version> {
        let mut best: Option<Version> = None;
        let mut local = false;
        for method in self.methods(source) {
            // Whoever keeps a provider in such a folder has made it, or wants no other.
            if self.config.implied && local && method.place == Place::Registry {
                answers.looked.push(format!(
                    "{}: not asked, since a folder has the provider",
                    name(method, source)
                ));
                continue;
            }
            let place = name(method, source);
            let Some(versions) = answers.add(&place, self.versions(method, source)) else {
                continue;
            };
            local |= matches!(method.place, Place::Folder(_));
            let texts: Vec<String> = versions
                .iter()
                .rev()
                .take(5)
                .map(Version::to_string)
                .collect();
            let more = if versions.len() > texts.len() {
                ", …"
            } else {
                ""
            };
            answers.looked.push(match texts.is_empty() {
                true => format!("{place}: has no version for {}", platform()),
                false => format!("{place}: only {}{more}", texts.join(", ")),
            });
            let fitting = versions
                .into_iter()
                .filter(|version| wanted.allows(version));
            best = best.into_iter().chain(fitting).max();
        }
        best
    }

    /// Returns the package of a version from the first source that has it.
    pub(crate) fn package(
        &self,
        source: &Source,
        version: &Version,
        answers: &mut Answers,
    ) -> Option<(String, Taken, Found)> {
        self.methods(source).find_map(|method| {
            let place = name(method, source);
            let found = answers.add(&place, self.package_at(method, source, version))?;
            let taken = match method.place {
                Place::Registry => Taken::Registry,
                _ => Taken::Mirror,
            };
            Some((place, taken, found))
        })
    }

    fn methods<'m>(&'m self, source: &'m Source) -> impl Iterator<Item = &'m Method> {
        let methods = self.config.methods.iter();
        methods.filter(|method| method.handles(source))
    }

    /// Returns the versions that a source has for this platform, in ascending order.
    fn versions(&self, method: &Method, source: &Source) -> Result<Option<Vec<Version>>, Refusal> {
        let versions = match &method.place {
            Place::Folder(path) => {
                let packages = folder::packages(path, source).into_iter();
                let versions: Vec<Version> = packages.map(|(version, _)| version).collect();
                (!versions.is_empty()).then_some(versions)
            }
            Place::Mirror(address) => Mirror::new(self.web()?, address)?.versions(source)?,
            Place::Registry => self.registry(source)?.versions(source)?,
            Place::Unsupported(_) => return Err(Refusal::Unasked("is not supported".into())),
        };
        Ok(versions.map(|mut versions| {
            versions.sort();
            versions.dedup();
            versions
        }))
    }

    fn package_at(
        &self,
        method: &Method,
        source: &Source,
        version: &Version,
    ) -> Result<Option<Found>, Refusal> {
        Ok(match &method.place {
            Place::Folder(path) => {
                let mut packages = folder::packages(path, source).into_iter();
                let found = packages.find(|(other, _)| other == version);
                found.map(|(_, package)| match package {
                    Package::Unpacked(folder) => Found::Ready(folder),
                    Package::Packed(archive) => Found::Archive(archive),
                })
            }
            Place::Mirror(address) => {
                let mirror = Mirror::new(self.web()?, address)?;
                mirror.package(source, version)?.map(Found::Server)
            }
            Place::Registry => {
                let registry = self.registry(source)?;
                registry.package(source, version)?.map(Found::Server)
            }
            Place::Unsupported(_) => return Err(Refusal::Unasked("is not supported".into())),
        })
    }

    fn registry(&self, source: &Source) -> Result<Registry<'_>, Refusal> {
        let web = self.web()?;
        let known = self.services.borrow().get(&source.host).cloned();
        let base = match known {
            Some(base) => base,
            None => registry::discover(web, &source.host, &self.config.services)?,
        };
        let mut services = self.services.borrow_mut();
        services.insert(source.host.clone(), base.clone());
        Ok(Registry::new(web, base, self.enforced()))
    }
}

/// Returns the name of a source for messages.
fn name(method: &Method, source: &Source) -> String {
    match &method.place {
        Place::Registry => format!("registry {}", source.host),
        other => other.to_string(),
    }
}
