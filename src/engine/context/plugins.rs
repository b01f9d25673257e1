//! Lets a caller put its own plugins into runs.

use crate::error::Error;
use pravo_actors::plugin::Plugins;
use pravo_actors::{FoundPlugins, PluginInfo, Processes};
use pravo_spec::CachedConfig;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The plugins that a caller gives to each of its runs.
pub(crate) trait RunPlugins: Send + Sync {
    /// Returns the plugins that earlier runs have found.
    fn found(&self) -> Arc<FoundPlugins>;

    /// Returns the plugins of one run, in place of its real `processes`.
    ///
    /// # Errors
    /// Fails if the root is wrong.
    fn for_run(
        &self,
        processes: Processes,
        installed: &BTreeMap<String, PluginInfo>,
        root: &mut CachedConfig,
    ) -> Result<Arc<dyn Plugins>, Error>;
}
