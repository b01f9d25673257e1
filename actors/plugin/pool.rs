//! Lets function calls and provider instances share plugin processes.
//!
//! A function needs no configuration, so any process of its provider can answer it. If there is
//! none, one is started, and the next instance that needs a process configures that one.

use super::{Answer, Plugin, Plugins};
use pravo_provider::CallError;
use pravo_state::Data;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use tokio::sync::Mutex;

/// Starts plugins, and knows those that run.
pub(crate) struct Pool {
    plugins: Arc<dyn Plugins>,
    by_source: Mutex<BTreeMap<String, Arc<Mutex<Started>>>>,
}

/// The processes of one provider.
#[derive(Default)]
struct Started {
    /// The process that was started for functions and that no instance has taken yet.
    unconfigured: Option<Arc<dyn Plugin>>,
    /// The processes of instances, which end them.
    taken: Vec<Weak<dyn Plugin>>,
}

impl Started {
    fn newest_taken(&mut self) -> Option<Arc<dyn Plugin>> {
        self.taken.retain(|plugin| plugin.strong_count() > 0);
        self.taken.last()?.upgrade()
    }
}

impl Pool {
    pub(crate) fn new(plugins: Arc<dyn Plugins>) -> Self {
        Self {
            plugins,
            by_source: Mutex::default(),
        }
    }

    /// Returns a process of a provider for a call that needs no configuration.
    pub(crate) async fn any(&self, source: &str) -> Result<Arc<dyn Plugin>, CallError> {
        let started = self.of(source).await;
        let mut locked = started.lock().await;
        match locked.newest_taken() {
            Some(plugin) => Ok(plugin),
            None => self.unconfigured(source, &mut locked).await,
        }
    }

    /// Calls a function of a provider.
    pub(crate) async fn call(
        &self,
        source: &str,
        name: &str,
        arguments: &[Data],
    ) -> Result<Data, CallError> {
        let plugin = self.any(source).await?;
        let answer = plugin.call(name, arguments).await;
        if !answer.as_ref().is_err_and(CallError::is_outcome_unknown) {
            return answer;
        }
        // An instance ends its process if the configuration is refused. Functions have no effects,
        // so the call can be repeated in another one.
        let started = self.of(source).await;
        let own = self
            .unconfigured(source, &mut *started.lock().await)
            .await?;
        if Arc::ptr_eq(&own, &plugin) {
            return answer;
        }
        own.call(name, arguments).await
    }

    /// Ends the processes that belong to no instance.
    pub(crate) async fn close_unconfigured(&self) {
        let all: Vec<_> = self.by_source.lock().await.values().cloned().collect();
        for started in all {
            let plugin = started.lock().await.unconfigured.take();
            if let Some(plugin) = plugin {
                plugin.close().await;
            }
        }
    }

    async fn of(&self, source: &str) -> Arc<Mutex<Started>> {
        let mut all = self.by_source.lock().await;
        Arc::clone(all.entry(source.to_owned()).or_default())
    }

    async fn unconfigured(
        &self,
        source: &str,
        started: &mut Started,
    ) -> Result<Arc<dyn Plugin>, CallError> {
        if let Some(plugin) = &started.unconfigured {
            return Ok(Arc::clone(plugin));
        }
        let plugin = self.plugins.launch(source).await?;
        started.unconfigured = Some(Arc::clone(&plugin));
        Ok(plugin)
    }
}

impl Plugins for Pool {
    fn launch<'a>(&'a self, source: &'a str) -> Answer<'a, Arc<dyn Plugin>> {
        Box::pin(async move {
            let started = self.of(source).await;
            let mut locked = started.lock().await;
            let plugin = if let Some(plugin) = locked.unconfigured.take() {
                plugin
            } else if locked.newest_taken().is_none() {
                // Functions wait for the first process. Further ones start at the same time.
                self.plugins.launch(source).await?
            } else {
                drop(locked);
                let plugin = self.plugins.launch(source).await?;
                locked = started.lock().await;
                plugin
            };
            locked.taken.push(Arc::downgrade(&plugin));
            Ok(plugin)
        })
    }
}
