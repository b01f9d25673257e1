//! States that are encrypted and signed.

mod format;
mod keys;
mod recovery;
mod roles;
mod rollback;
mod tampering;
