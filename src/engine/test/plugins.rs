//! Shares schemas and validations between all runs of a command.

use crate::context::{Context, RunPlugins};
use crate::error::Error;
use pravo_actors::plugin::{MockPlugins, Plugins, Validator};
use pravo_actors::{FoundPlugins, PluginInfo, Processes};
use pravo_model::Mode;
use pravo_model::mock::{BUILT_IN, is_mock};
use pravo_spec::{CachedConfig, Specified};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The cache of the configurations that plugins have accepted.
const VALIDATIONS: &str = ".pravo/validations.json";

pub(super) struct SharedPlugins {
    found: Arc<FoundPlugins>,
    validator: Arc<Validator>,
}

impl SharedPlugins {
    pub(super) fn new(context: &Context, validates: bool) -> Self {
        let cache = context
            .platform
            .cache_dir()
            .and_then(|_| std::fs::read(context.root.join(VALIDATIONS)).ok());
        Self {
            found: Arc::default(),
            validator: Validator::new(validates, &cache.unwrap_or_default()).into(),
        }
    }

    /// Ends the plugins, and saves their answers.
    pub(super) fn finish(&self, context: &Context) {
        if let Some(cache) = self.validator.finish()
            && context.platform.cache_dir().is_some()
            && let Err(error) =
                crate::invocation::write(&context.root.join(VALIDATIONS), &cache, 0o600)
        {
            context.warn(&format!(
                "the next test will validate everything again: {error}"
            ));
        }
    }
}

impl RunPlugins for SharedPlugins {
    fn found(&self) -> Arc<FoundPlugins> {
        Arc::clone(&self.found)
    }

    /// Adds the mocks of a run to its real plugins.
    fn for_run(
        &self,
        processes: Processes,
        installed: &BTreeMap<String, PluginInfo>,
        root: &mut CachedConfig,
    ) -> Result<Arc<dyn Plugins>, Error> {
        // A secret comes from a variable, or from a real provider.
        let has_real_secrets = root.nodes().iter().any(|node| {
            let kind = &node.resource_type;
            !is_mock(&kind.provider_key) && (kind.source != BUILT_IN || node.mode == Mode::Data)
        });
        let has_secrets = has_real_secrets
            || !root.declarations().ephemerals.is_empty()
            || !root.open_secrets()?.is_empty();

        Ok(Arc::new(MockPlugins {
            processes: processes.into(),
            installed: installed.clone().into(),
            mocks: root
                .test()
                .map(|it| Arc::clone(&it.mocks))
                .unwrap_or_default(),
            validator: Arc::clone(&self.validator),
            has_secrets,
        }))
    }
}
