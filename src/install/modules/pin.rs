//! An entry of `pravo.modules.lock`, and what it decides.

use super::Request;
use super::source::Package;
use serde::{Deserialize, Serialize};

/// Says who chooses among the versions that a call allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionChoice {
    /// The lock file, as in a root in CUE. It holds each call at its version or commit.
    Locked,
    /// The source, as in OpenTofu, which does not read the lock file. That only checks that an
    /// exact version or a tag still has the same files.
    Newest,
}

/// An entry of the lock file. That of a copy which Terraform installed has neither commit nor hash.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Pin {
    /// The digest of the source, or the path of a CUE module.
    pub(super) source: String,
    /// If `source` is still a text, the digest of the parameters that it leaves out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) source_digest: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) commit: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) hash: Option<String>,
}

impl Pin {
    /// Returns false if the call has been edited, or is one that the lock file has no say in.
    pub(super) fn is_for(&self, request: &Request<'_>, choice: VersionChoice) -> bool {
        let source = &request.source;
        let is_same = self.source == source.digest()
            || source.is_recorded_as(&self.source, self.source_digest.as_deref());
        let may_be_fixed =
            request.constraint.is_exact() || matches!(source.package, Package::Git(_));

        is_same
            && request.allows(self.version.as_deref())
            && (choice == VersionChoice::Locked || may_be_fixed)
    }

    /// Returns true if the entry has the text of its source. Such an entry may be that of a branch
    /// in any kind of root.
    pub(super) fn has_text(&self) -> bool {
        !self.source.starts_with("sha256:")
    }
}
