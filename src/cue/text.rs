//! Quoting, Unicode classes, durations and Base64, with the same results as Go's standard library.

pub mod base64_text;
pub(crate) mod duration;
pub(crate) mod percent;
pub(crate) mod quote;
pub mod unicode;
