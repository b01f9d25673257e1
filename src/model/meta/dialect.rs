//! The two tools that read Terraform's language, and in a few places read it differently.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The tool whose reading of a folder pravo follows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Dialect {
    /// OpenTofu.
    #[default]
    OpenTofu,
    /// Terraform.
    Terraform,
}

impl Dialect {
    const ALL: [Self; 2] = [Self::OpenTofu, Self::Terraform];

    /// Returns the dialect that has a name in `$settings`.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|it| it.to_string().to_lowercase() == name)
    }

    /// Returns the host that its tool gives a provider whose source names none.
    pub fn registry(self) -> &'static str {
        match self {
            Self::OpenTofu => "registry.opentofu.org",
            Self::Terraform => "registry.terraform.io",
        }
    }

    /// Returns the tool that has written these sources of providers, if their hosts tell.
    pub fn of_sources<'a>(sources: impl Iterator<Item = &'a str> + Clone) -> Option<Self> {
        let is_named = |it: &Self| {
            let mut hosts = sources
                .clone()
                .filter_map(|source| source.split('/').next());
            hosts.any(|host| host == it.registry())
        };
        match Vec::from_iter(Self::ALL.into_iter().filter(is_named))[..] {
            [only] => Some(only),
            _ => None,
        }
    }

    /// Returns a source in pravo's spelling as its tool would write it.
    pub fn spell(self, source: &str) -> String {
        match source.split_once('/') {
            Some((host, rest)) if host == Self::OpenTofu.registry() => {
                format!("{}/{rest}", self.registry())
            }
            _ => source.to_owned(),
        }
    }
}

impl fmt::Display for Dialect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OpenTofu => "OpenTofu",
            Self::Terraform => "Terraform",
        })
    }
}
