//! Encrypts and signs a state. `docs/reference/sealed-format.md` describes the format. Start with
//! [`Sealed`].
//!
//! - [`Sealed`] is a backend that seals what it writes to another, and opens what it reads.
//! - [`Identity`] has the secret keys of a person or job, and [`Readers`] the public ones with
//!   their roles.
//! - The keyring, an object in the state, wraps the store keys for all readers. It is trusted only
//!   if an admin in the checkout's readers file has signed it.
//! - [`Seen`] and the signed list of policies detect objects that were rolled back.
//! - [`protect`] seals, rekeys and unseals a state.

mod envelope;
pub mod file;
mod identity;
mod keyring;
mod plans;
mod policy_list;
pub mod protect;
mod readers;
mod sealed;
mod seen;

pub use envelope::is_envelope;
pub use identity::Identity;
pub use keyring::{Access, keyring_signer};
pub use readers::{Member, READERS_FILE, Readers};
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
