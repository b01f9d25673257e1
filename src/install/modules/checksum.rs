//! Checks an archive against the `checksum` parameter of its source.

use crate::InstallError;
use digest_io::IoWrapper;
use md5::Md5;
use pravo_model::hash::hex;
use sha1::Sha1;
use sha2::digest::Update;
use sha2::{Digest, Sha256, Sha512};
use std::fs::File;
use std::io;

/// Fails unless a file has a checksum such as `sha256:HEX`. Without a kind, its length tells.
pub(super) fn verify(file: &mut File, wanted: &str) -> Result<(), InstallError> {
    let (kind, digits) = wanted.split_once(':').unwrap_or(("", wanted));
    let (kind, found) = match (kind, digits.len()) {
        ("md5", _) | ("", 32) => ("md5", digest::<Md5>(file)),
        ("sha1", _) | ("", 40) => ("sha1", digest::<Sha1>(file)),
        ("sha256", _) | ("", 64) => ("sha256", digest::<Sha256>(file)),
        ("sha512", _) | ("", 128) => ("sha512", digest::<Sha512>(file)),
        _ => {
            return Err(InstallError::Invalid(
                "checksum: want md5, sha1, sha256 or sha512, a colon and the digits".to_owned(),
            ));
        }
    };

    let found = found.map_err(|error| InstallError::io("cannot read the archive", error))?;
    if !found.eq_ignore_ascii_case(digits) {
        return Err(InstallError::ChecksumMismatch(format!(
            "the archive has the checksum {kind}:{found}, and its source asks for another"
        )));
    }
    Ok(())
}

fn digest<D: Digest + Update>(file: &mut File) -> io::Result<String> {
    let mut hasher = IoWrapper(D::new());
    io::copy(file, &mut hasher)?;
    Ok(hex(&hasher.0.finalize()))
}
