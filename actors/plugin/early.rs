//! Starts plugins while their root is still being loaded. A large one takes half a second.
//!
//! Such a process is configured only when a node needs it, like any other.

use super::{BackgroundPlugin, Processes};
use pravo_provider::{LaunchOptions, Located};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// At most one process for each provider. Dropping this ends them all.
#[derive(Default)]
pub struct EarlyPlugins(Mutex<BTreeMap<String, Early>>);

struct Early {
    /// The plugin, until a provider instance has taken the process.
    free: Option<Located>,
    process: Arc<BackgroundPlugin>,
}

impl EarlyPlugins {
    /// Starts the plugin of a provider, unless that was done before.
    pub fn start(&self, source: &str, located: &Located, options: &LaunchOptions) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.entry(source.to_owned()).or_insert_with(|| {
            let one = Processes::new(
                [(source.to_owned(), located.clone())].into(),
                options.clone(),
            );
            Early {
                free: Some(located.clone()),
                process: BackgroundPlugin::launch(one, source.to_owned()).into(),
            }
        });
    }

    /// Returns the process of a provider once, if it has the same files and knows the same types.
    pub(super) fn take(&self, source: &str, wanted: &Located) -> Option<Arc<BackgroundPlugin>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let early = all.get_mut(source)?;
        early
            .free
            .take_if(|it| it.path == wanted.path && it.known == wanted.known)?;
        Some(Arc::clone(&early.process))
    }
}
