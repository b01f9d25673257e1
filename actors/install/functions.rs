//! Calls the functions of a provider for an evaluator, which can't wait for an actor.

use super::{FoundProvider, Installer};
use crossbeam_channel::{Sender, bounded};
use pravo_model::Data;
use pravo_provider::{CallError, Client, LaunchOptions, Located};
use std::thread::JoinHandle;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// A plugin that is never configured, on a thread of its own. Dropping it ends the plugin.
pub struct Functions {
    running: Option<(UnboundedSender<Call>, JoinHandle<()>)>,
}

/// The result of a function or the text of its refusal, unless the plugin gave no answer.
type Answer = Result<Result<Data, String>, String>;

struct Call {
    name: String,
    arguments: Vec<Data>,
    answer: Sender<Answer>,
}

impl Installer {
    /// Starts a plugin for its functions.
    pub fn functions(&self, found: &FoundProvider) -> Functions {
        let (calls, received) = unbounded_channel();
        let located = found.located.clone();
        let options = self.launch.clone();

        let thread =
            std::thread::spawn(move || {
                match tokio::runtime::Builder::new_current_thread()
                    .enable_all()
                    .build()
                {
                    Ok(runtime) => runtime.block_on(serve(&located, &options, received)),
                    Err(error) => tracing::error!(%error, "failed to start a runtime"),
                }
            });
        Functions {
            running: Some((calls, thread)),
        }
    }
}

impl Functions {
    /// Calls a function, and blocks until it has its result or the text of its refusal.
    ///
    /// # Errors
    /// Fails if the plugin gives no answer.
    pub fn call(&self, name: &str, arguments: Vec<Data>) -> Answer {
        let (answer, answered) = bounded(1);
        let call = Call {
            name: name.to_owned(),
            arguments,
            answer,
        };
        let sent = self
            .running
            .as_ref()
            .and_then(|(calls, _)| calls.send(call).ok());
        sent.and_then(|()| answered.recv().ok())
            .ok_or("the plugin has ended")?
    }
}

impl Drop for Functions {
    fn drop(&mut self) {
        if let Some((calls, thread)) = self.running.take() {
            drop(calls);
            if thread.join().is_err() {
                tracing::error!("the thread of a provider's functions ended by a panic");
            }
        }
    }
}

async fn serve(located: &Located, options: &LaunchOptions, mut calls: UnboundedReceiver<Call>) {
    let launched = Client::launch(located, options).await;

    while let Some(Call {
        name,
        arguments,
        answer,
    }) = calls.recv().await
    {
        let result = match &launched {
            Ok(client) => match client.call_function(&name, &arguments).await {
                Ok(value) => Ok(Ok(value)),
                Err(CallError::Function { text, .. }) => Ok(Err(text)),
                Err(error) => Err(error.to_string()),
            },
            Err(error) => Err(error.to_string()),
        };
        // The caller waits for it, unless the whole command has ended.
        let _ = answer.send(result);
    }

    if let Ok(client) = launched {
        client.close().await;
    }
}
