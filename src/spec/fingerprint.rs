//! Computes the fingerprint of a specification's files.

use pravo_model::hash::sha256_hex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The SHA-256 of each file of a root, and of all together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Fingerprint {
    /// The digest of each file, by its path in the module.
    pub(crate) files: BTreeMap<String, String>,
    /// The digest of the sorted lines `HASH  PATH`.
    pub(crate) whole: String,
}

impl Fingerprint {
    pub(crate) fn of<'a>(files: impl Iterator<Item = (&'a str, &'a [u8])>) -> Self {
        Self::of_digests(
            files
                .map(|(path, bytes)| (path.to_owned(), sha256_hex(bytes)))
                .collect(),
        )
    }

    pub(crate) fn of_digests(files: BTreeMap<String, String>) -> Self {
        let mut lines: Vec<String> = files
            .iter()
            .map(|(path, hash)| format!("{hash}  {path}\n"))
            .collect();
        lines.sort();
        Self {
            files,
            whole: sha256_hex(lines.concat().as_bytes()),
        }
    }
}

#[cfg(test)]
mod tests {
    //! The fingerprint against one made with `sha256sum`.

    use super::Fingerprint;

    #[test]
    fn the_order_of_files_does_not_matter() {
        let files: [(&str, &[u8]); 2] =
            [("a.cue", b"package a\n"), ("b.cue", b"package a\nx: 1\n")];
        let one = Fingerprint::of(files.into_iter());
        let other = Fingerprint::of(files.into_iter().rev());
        assert_eq!(one, other);
        assert_eq!(
            one.whole,
            "5c21456a244c0411d4bc74cb6673f6dcd2f6c4c6f0523223d6a60f22508f5c9b"
        );
    }
}
