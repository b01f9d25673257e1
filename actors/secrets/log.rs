//! Masks secrets in log lines. The log belongs to the process, and so does this set of secrets.

use super::Secrets;
use std::sync::{LazyLock, PoisonError, RwLock};

static SECRETS: LazyLock<RwLock<Secrets>> = LazyLock::new(RwLock::default);

/// Returns a log line with `(sensitive)` in place of each secret that a run has seen so far.
pub fn mask_log(line: &str) -> String {
    let secrets = SECRETS.read().unwrap_or_else(PoisonError::into_inner);
    secrets.mask(line)
}

/// Returns true if the process writes a log.
pub(crate) fn is_enabled() -> bool {
    tracing::level_filters::LevelFilter::current() != tracing::level_filters::LevelFilter::OFF
}

/// Lets `add` extend the secrets that the log masks, if there is a log.
pub(crate) fn hide(add: impl FnOnce(&mut Secrets)) {
    if is_enabled() {
        add(&mut SECRETS.write().unwrap_or_else(PoisonError::into_inner));
    }
}
