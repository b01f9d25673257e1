//! Runs a plugin on a thread of its own, so that it can start before a session and outlive it.

use super::{Plugin, Plugins, Processes, unstarted};
use pravo_provider::CallError;
use std::sync::Arc;
use std::thread::JoinHandle;
use tokio::sync::{oneshot, watch};

type Launched = Result<Arc<dyn Plugin>, String>;

/// A plugin process that is starting or has started. Dropping this ends it.
pub(super) struct BackgroundPlugin {
    launched: watch::Receiver<Option<Launched>>,
    thread: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl BackgroundPlugin {
    /// Starts the plugin of a provider, and does not wait for it.
    pub(super) fn launch(processes: Processes, source: String) -> Self {
        let (report, launched) = watch::channel(None);
        let (stop, stopped) = oneshot::channel();

        let serve = async move {
            let plugin = processes.launch(&source).await.map_err(|it| it.to_string());
            report.send_replace(Some(plugin.clone()));

            stopped.await.ok();
            if let Ok(plugin) = plugin {
                plugin.close().await;
            }
        };
        let thread =
            std::thread::spawn(move || {
                match tokio::runtime::Builder::new_current_thread()
                    .enable_all()
                    .build()
                {
                    Ok(runtime) => runtime.block_on(serve),
                    Err(error) => tracing::error!(%error, "failed to start a runtime"),
                }
            });
        Self {
            launched,
            thread: Some((stop, thread)),
        }
    }

    /// Waits until the plugin has started.
    pub(super) async fn plugin(&self) -> Result<Arc<dyn Plugin>, CallError> {
        let mut launched = self.launched.clone();
        let result = launched
            .wait_for(Option::is_some)
            .await
            .ok()
            .and_then(|it| it.clone());
        result
            .unwrap_or_else(|| Err("the plugin could not be started".to_owned()))
            .map_err(unstarted)
    }
}

impl Drop for BackgroundPlugin {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            if thread.join().is_err() {
                tracing::error!("the thread of a plugin ended by a panic");
            }
        }
    }
}
