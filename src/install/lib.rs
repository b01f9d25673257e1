//! INSTALL: brings the plugins of providers onto this machine, from folders, network mirrors and
//! registries, and writes the lock file. It knows neither specification nor state.
//!
//! - [`Installer`]: chooses a version and makes sure that [`pravo_provider::find()`] finds it.
//! - `registry`, `mirror`, `folder`: what there is, and where.
//! - `web`, `tokens`: asking servers.
//! - `fetch`, `archive`, `signature`, `shelf`: from an archive to an installed package.

mod archive;
mod choose;
mod error;
mod fetch;
mod folder;
mod installer;
mod mirror;
mod registry;
mod shelf;
mod signature;
mod tokens;
mod web;

pub use error::InstallError;
pub use installer::{Installer, Options, Taken};

use pravo_provider::{Source, Version};
use std::collections::BTreeSet;
use std::time::Duration;
use url::Url;

/// What a person may want to know while plugins are installed.
#[derive(Debug)]
pub enum Event<'a> {
    /// So much of an archive is here.
    Download {
        /// The provider.
        source: &'a Source,
        /// The version that is installed.
        version: &'a Version,
        /// How many bytes are here.
        done: u64,
        /// How many there will be, if the server says so.
        total: Option<u64>,
    },
    /// Something is tried again after a while.
    Waiting {
        /// What did not work.
        why: &'a str,
        /// How long until the next try.
        pause: Duration,
    },
    /// Something that does not stand in the way.
    Warning(&'a str),
}

/// An archive that a server has.
pub(crate) struct Offer {
    /// Where it is.
    pub(crate) address: Url,
    /// Whether the server may get its token for this, too.
    pub(crate) token: bool,
    /// Its size in bytes, if the server states it.
    pub(crate) size: Option<u64>,
    /// Checksums of which the package must have one; there may be none.
    pub(crate) wanted: BTreeSet<String>,
    /// Checksums of the same version for all platforms.
    pub(crate) known: BTreeSet<String>,
}

#[cfg(test)]
mod tests;
