//! Reaches Terraform's own state file and its lock, without reading any configuration.

pub(crate) mod local_file;
pub(crate) mod lock;
pub(crate) mod lock_share;
pub(crate) mod server;
