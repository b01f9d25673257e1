//! Tells from digests if a checkout has the edit of a branch.
//!
//! A squash or a rebase gives the edit another commit, so git can't tell that.

use crate::{ProviderConfig, Record, RecordedLifecycle, hash};
use serde::{Deserialize, Serialize};

/// The number of hexadecimal digits that a digest keeps.
const DIGITS: usize = 32;

/// The configuration of a resource, in parts that a branch can edit one by one. A part is `None` if
/// it is not known, or does not matter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConfigDigests {
    /// The digest of its type, its arguments and its lifecycle settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arguments: Option<String>,
    /// The digest of its provider's configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    /// The digest of the files that its arguments name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub files: Option<String>,
    /// The version of its provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// The parts of a configuration in which a branch differs from its base. A side that lacks the
/// resource is `None`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// Those parts in the base.
    pub before: Option<ConfigDigests>,
    /// Those parts in the branch.
    pub after: Option<ConfigDigests>,
}

/// Says if a checkout has the edit of a branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MergeStatus {
    /// It has the configuration of the branch.
    Merged,
    /// It has that of the branch's base, so the pull request is open or was closed.
    Unmerged,
    /// It has a third configuration.
    Unclear,
}

impl ConfigDigests {
    /// Returns the configuration that a record was written with.
    pub fn of(record: &Record) -> Self {
        let origin = &record.origin;
        let has_hash = !record.config_hash.is_empty() && !record.is_taken_over();
        let arguments = || {
            let lifecycle = record.recorded_lifecycle();
            Self::of_arguments(&origin.type_name, &record.config_hash, lifecycle)
        };
        let provider = || Self::of_provider(&origin.provider_key, &record.extras.provider_config);

        let is_known = !record.is_from_tfstate();
        Self {
            arguments: has_hash.then(arguments),
            provider: is_known.then(provider),
            files: record.extras.files.as_deref().map(str::to_owned),
            version: is_known.then(|| origin.provider_version.to_string()),
        }
    }

    /// Returns the configuration of something that has only one part, such as an output.
    pub fn only(digest: String) -> Self {
        Self {
            arguments: Some(digest),
            ..Self::default()
        }
    }

    /// Returns the digest of a resource's arguments. `config` is their hash, or any other text for
    /// them while they have unknown parts.
    pub fn of_arguments(type_name: &str, config: &str, lifecycle: RecordedLifecycle) -> String {
        Self::digest(&serde_json::json!([type_name, config, lifecycle]))
    }

    /// Returns the digest of the configuration of the provider instance with this key.
    pub fn of_provider(key: &str, config: &ProviderConfig) -> String {
        Self::digest(&serde_json::json!([key, config.digest, config.plain_parts]))
    }

    /// Returns the digest of any facts.
    pub fn digest(facts: &serde_json::Value) -> String {
        hash::sha256_hex(facts.to_string().as_bytes())[..DIGITS].to_owned()
    }

    /// Takes each part that is missing from another configuration.
    pub(super) fn complete_from(&mut self, mut other: Self) {
        for (own, other) in self.parts_mut().into_iter().zip(other.parts_mut()) {
            if own.is_none() {
                *own = other.take();
            }
        }
    }

    fn parts_mut(&mut self) -> [&mut Option<String>; 4] {
        let Self {
            arguments,
            provider,
            files,
            version,
        } = self;
        [arguments, provider, files, version]
    }

    /// Returns the parts that a text decides.
    fn edited_parts(&self) -> [Option<&String>; 3] {
        [&self.arguments, &self.provider, &self.files].map(Option::as_ref)
    }
}

impl Edit {
    /// Keeps the parts in which two configurations are known to differ.
    pub fn between(mut before: Option<ConfigDigests>, mut after: Option<ConfigDigests>) -> Self {
        match (&mut before, &mut after) {
            (Some(before), Some(after)) => {
                for (was, is) in before.parts_mut().into_iter().zip(after.parts_mut()) {
                    if was.is_none() || is.is_none() || was == is {
                        (*was, *is) = (None, None);
                    }
                }
            }
            // A resource that is added or removed is known by its own block alone.
            (Some(only), None) | (None, Some(only)) => (only.provider, only.version) = (None, None),
            (None, None) => {}
        }
        Self { before, after }
    }

    /// Returns true if the branch has what its base has.
    pub fn is_empty(&self) -> bool {
        self.before == self.after
    }

    /// Says if a `checkout` has this edit. Its configuration, and the `recorded` one, is `None` if
    /// it lacks the resource.
    pub fn status(
        &self,
        recorded: Option<&ConfigDigests>,
        checkout: Option<&ConfigDigests>,
    ) -> MergeStatus {
        // Only the very version of the base counts. With any other, each upgrade that is merged
        // without an apply would put all resources in doubt.
        let version = |side: Option<&ConfigDigests>| side?.version.clone();
        let old_version = version(self.before.as_ref());
        if old_version.is_some()
            && version(checkout) == old_version
            && version(recorded) != old_version
        {
            return MergeStatus::Unmerged;
        }

        if self.fits(self.after.as_ref(), checkout) || self.fits(recorded, checkout) {
            MergeStatus::Merged
        } else if self.fits(self.before.as_ref(), checkout) {
            MergeStatus::Unmerged
        } else {
            MergeStatus::Unclear
        }
    }

    /// Returns true if a checkout agrees with one side in each edited part that it knows.
    fn fits(&self, side: Option<&ConfigDigests>, checkout: Option<&ConfigDigests>) -> bool {
        let edited = self.after.as_ref().or(self.before.as_ref());
        let (Some(edited), Some(side), Some(checkout)) = (edited, side, checkout) else {
            return side.is_none() && checkout.is_none();
        };

        let pairs = side.edited_parts().into_iter().zip(checkout.edited_parts());
        let mut parts = edited.edited_parts().into_iter().zip(pairs);
        parts
            .all(|(edited, (wanted, found))| edited.is_none() || found.is_none() || wanted == found)
    }
}
