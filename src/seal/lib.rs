//! SEAL: encrypts and signs a state. `docs/sealed-format.md` gives the bytes.
//!
//! - [`Identity`]: the secret keys of a person or job. [`Readers`]: the public ones, with roles.
//! - The roster, an object in the state, wraps the store keys for all readers. It counts only if an
//!   admin of the checkout's readers file has signed it.
//! - [`Sealed`]: a place for objects that seals what it writes to another, and opens what it reads.
//! - [`Seen`] and the signed list of policies: by these, older objects are refused.
//! - [`protect`]: seals a state, changes its keys, or unseals it.

mod envelope;
pub mod file;
mod identity;
mod plans;
mod policy_list;
pub mod protect;
mod readers;
mod roster;
mod sealed;
mod seen;

pub use envelope::is_envelope;
pub use identity::Identity;
pub use readers::{Member, READERS_FILE, Readers};
pub use roster::{Access, roster_signer};
pub use sealed::Overview;
pub use sealed::Sealed;
pub use seen::Seen;

use base64::prelude::{BASE64_STANDARD, Engine};

fn to_base64(bytes: impl AsRef<[u8]>) -> String {
    BASE64_STANDARD.encode(bytes)
}

/// Decodes base64 into a vector, or into an array if it has that length.
fn from_base64<T: TryFrom<Vec<u8>>>(text: &str) -> Option<T> {
    BASE64_STANDARD.decode(text).ok()?.try_into().ok()
}

fn random_key() -> [u8; 32] {
    <chacha20poly1305::Key as chacha20poly1305::aead::Generate>::generate().into()
}
