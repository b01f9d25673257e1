//! Has the real plugins validate mocked resources, and remembers what they have accepted.

use crate::plugin::{BackgroundPlugin, Plugin, Processes};
use pravo_model::hash::sha256_hex;
use pravo_model::{Data, Diagnostic, Mode};
use pravo_provider::{CallError, Origin};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The number of remembered configurations above which those are dropped that were not used.
const MAX_REMEMBERED: usize = 20_000;

/// The warnings about each accepted configuration, by a digest of it and of the plugin.
type Accepted = BTreeMap<String, Vec<String>>;

/// One process for each provider, which all runs share. It starts only when it is needed.
pub struct Validator {
    is_enabled: bool,
    /// The answers of earlier commands.
    earlier: Accepted,
    used: Mutex<Accepted>,
    running: Mutex<BTreeMap<String, Arc<BackgroundPlugin>>>,
}

pub(super) struct Question<'a> {
    pub(super) source: &'a str,
    pub(super) mode: Mode,
    pub(super) type_name: &'a str,
    pub(super) config: Data,
    pub(super) has_secrets: bool,
}

impl Validator {
    /// Creates a validator from what [`Validator::finish`] returned last time. If it is not
    /// enabled, it accepts everything.
    pub fn new(is_enabled: bool, cache: &[u8]) -> Self {
        Self {
            is_enabled,
            earlier: serde_json::from_slice(cache).unwrap_or_default(),
            used: Mutex::default(),
            running: Mutex::default(),
        }
    }

    /// Ends the plugins. Returns the content of the cache, if it has changed.
    pub fn finish(&self) -> Option<Vec<u8>> {
        lock(&self.running).clear();

        let mut all = std::mem::take(&mut *lock(&self.used));
        if all.keys().all(|key| self.earlier.contains_key(key)) {
            return None;
        }
        if self.earlier.len() < MAX_REMEMBERED {
            all.extend(self.earlier.clone());
        }
        serde_json::to_vec(&all).ok()
    }

    pub(super) async fn validate(
        &self,
        processes: &Processes,
        question: Question<'_>,
    ) -> Result<Vec<Diagnostic>, CallError> {
        if !self.is_enabled {
            return Ok(Vec::new());
        }

        let key = question.digest(processes);
        let known = key
            .as_ref()
            .and_then(|key| lock(&self.used).get(key).or(self.earlier.get(key)).cloned());
        let warnings = match known {
            Some(warnings) => warnings,
            None => {
                let plugin = self.plugin(processes, question.source).await?;
                let warnings = plugin
                    .validate(question.mode, question.type_name, &question.config)
                    .await?;
                warnings
                    .iter()
                    .map(|it| format!("{} {}", it.summary, it.detail).trim().to_owned())
                    .collect()
            }
        };

        lock(&self.used).extend(key.map(|key| (key, warnings.clone())));
        Ok(warnings.into_iter().map(Diagnostic::warning).collect())
    }

    pub(super) async fn plugin(
        &self,
        processes: &Processes,
        source: &str,
    ) -> Result<Arc<dyn Plugin>, CallError> {
        let launch = || {
            Arc::new(BackgroundPlugin::launch(
                processes.clone(),
                source.to_owned(),
            ))
        };
        let process = Arc::clone(
            lock(&self.running)
                .entry(source.to_owned())
                .or_insert_with(launch),
        );
        process.plugin().await
    }
}

impl Question<'_> {
    /// Returns its key in the cache. There is none if it has a secret, which a digest would help to
    /// guess, or if the plugin can change without a new version.
    fn digest(&self, processes: &Processes) -> Option<String> {
        let located = processes
            .located
            .get(self.source)
            .filter(|_| !self.has_secrets)?;
        let plugin = match &located.package {
            Some(package) => package.checksum().ok()?.to_string(),
            None if matches!(located.origin, Origin::Bundled) => located.version.clone(),
            None => return None,
        };

        let parts = (
            env!("CARGO_PKG_VERSION"),
            self.source,
            plugin,
            self.mode,
            self.type_name,
            &self.config,
        );
        Some(sha256_hex(&serde_json::to_vec(&parts).ok()?))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
