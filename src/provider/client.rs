//! The client for a running plugin.
//!
//! A call is never aborted. If the caller drops its future, the call still runs to the end, because
//! a plugin that gives up in the middle of a create leaves unrecorded objects. Calls have no
//! timeout, and at most 64 run at once.

mod answer;
mod data;
mod ephemeral;
mod function;
mod provider;
mod resource;

use crate::error::CallError;
use crate::launch::process::Process;
use crate::launch::{self, Ended, LaunchError, LaunchOptions, Protocol};
use crate::wire::{self, Names};
use crate::{Located, v5, v6};
use pravo_model::Type;
use pravo_proto::plugin;
use pravo_proto::schema::Offer;
use std::collections::{BTreeMap, HashMap};
use std::error::Error;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::{OnceCell, Semaphore};
use tonic::transport::Channel;
use tonic::{Code, Status};

/// The maximum number of concurrent calls. More gain nothing and cost the plugin memory.
const IN_FLIGHT: usize = 64;
/// The time to wait for the process to exit after its connection broke, so that the error can say
/// how it ended.
const END_SEEN: Duration = Duration::from_secs(1);
/// The time that a plugin has to exit when asked.
const GRACE: Duration = Duration::from_secs(2);

/// A running plugin. Copies share the process; when the last one is dropped it is killed.
#[derive(Clone)]
pub struct Client(Arc<Shared>);

struct Shared {
    /// The provider, for errors.
    plugin: String,
    protocol: Protocol,
    channel: Channel,
    /// The ID of the process that serves the calls, if the system reports it.
    peer: Option<u32>,
    process: Process,
    slots: Arc<Semaphore>,
    offer: OnceCell<Arc<Offer>>,
    /// The types of the resources that were asked about, by name.
    types: Mutex<BTreeMap<String, Arc<Type>>>,
    identities: OnceCell<HashMap<String, provider::IdentitySchema>>,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client")
            .field("plugin", &self.0.plugin)
            .field("protocol", &self.0.protocol)
            .finish_non_exhaustive()
    }
}

impl Client {
    /// Starts a plugin and connects to it. It must be called inside a tokio runtime, which then
    /// holds the plugin: the plugin is killed when the runtime ends.
    ///
    /// # Errors
    /// Fails if the program does not start, is not a plugin, or is not ready within 60 s.
    pub async fn launch(located: &Located, options: &LaunchOptions) -> Result<Self, LaunchError> {
        let launched = launch::launch(located, options).await?;
        let plugin = located.source.to_string();
        tracing::debug!(plugin, protocol = ?launched.protocol, "provider started");
        let client = Self(Arc::new(Shared {
            plugin,
            protocol: launched.protocol,
            channel: launched.connection.channel,
            peer: launched.connection.peer,
            process: launched.process,
            slots: Arc::new(Semaphore::new(IN_FLIGHT)),
            offer: OnceCell::new_with(provider::known(located)),
            types: Mutex::default(),
            identities: OnceCell::new(),
        }));
        client.drain_prints(options.log);
        Ok(client)
    }

    /// Returns the version of the protocol that the plugin speaks.
    pub fn protocol(&self) -> Protocol {
        self.0.protocol
    }

    /// Measures the memory in bytes of the process that serves the calls, if the system reports it.
    /// That may be a child of the one that was started.
    pub fn memory(&self) -> Option<u64> {
        launch::memory::of_process(self.0.peer?)
    }

    /// Waits for the end of the process, however it comes.
    pub async fn wait_end(&self) -> Ended {
        self.0.process.wait().await
    }

    /// Returns how the process ended, or `None` if it is running.
    pub fn ended(&self) -> Option<Ended> {
        self.0.process.ended()
    }

    /// Ends the process at once. Calls in flight are lost.
    pub fn kill(&self) {
        self.0.process.kill();
    }

    /// Asks the process to exit, and kills it after 2 s. Calls in flight are lost, so wait for them
    /// first. A reattached plugin keeps running.
    pub async fn close(&self) -> Ended {
        if self.0.process.is_foreign() {
            return Ended {
                status: "runs on".into(),
                words: String::new(),
            };
        }
        if let Some(end) = self.ended() {
            return end;
        }
        let path = "/plugin.GRPCController/Shutdown".to_owned();
        let shutdown =
            wire::unary::<_, plugin::Empty>(self.0.channel.clone(), path, plugin::Empty {});
        // A plugin that complies closes the connection before it answers.
        let _ = tokio::time::timeout(GRACE, shutdown).await;
        if let Some(end) = self.0.process.wait_up_to(GRACE).await {
            return end;
        }
        self.kill();
        self.wait_end().await
    }

    fn names(&self) -> &'static Names {
        match self.0.protocol {
            Protocol::V5 => &v5::NAMES,
            Protocol::V6 => &v6::NAMES,
        }
    }

    /// Makes one call of the provider's service.
    async fn call<Q, A>(&self, name: &str, request: Q) -> Result<A, CallError>
    where
        Q: prost::Message,
        A: prost::Message + Default,
    {
        let path = [self.names().service, name].concat();
        let exchange = wire::exchange(self.0.channel.clone(), path, request.encode_to_vec());
        match wire::decode(self.guarded(name, exchange).await?) {
            Ok(response) => Ok(response),
            Err(status) => Err(Box::pin(self.explain(name, status)).await),
        }
    }

    /// Runs a call to its end, among at most [`IN_FLIGHT`].
    async fn guarded<A: Send + 'static>(
        &self,
        name: &str,
        call: impl Future<Output = Result<A, Status>> + Send + 'static,
    ) -> Result<A, CallError> {
        let slot = self.0.slots.clone().acquire_owned().await;
        if let Some(end) = self.ended() {
            return Err(self.lost(Some(end)));
        }
        // The copy keeps the process alive for as long as the call runs.
        let client = self.clone();
        let call = tokio::spawn(async move {
            let answer = call.await;
            drop((client, slot));
            answer
        });
        let answer = call.await;
        match answer.unwrap_or_else(|ended| Err(Status::from_error(ended.into()))) {
            Ok(answer) => Ok(answer),
            Err(status) => Err(Box::pin(self.explain(name, status)).await),
        }
    }

    /// Converts a gRPC status to an error. A status with a source means that the connection broke.
    async fn explain(&self, name: &str, status: Status) -> CallError {
        let plugin = self.0.plugin.clone();
        if status.source().is_some() {
            tracing::debug!(plugin, name, "a call was lost: {status:?}");
            let end = self.0.process.wait_up_to(END_SEEN).await;
            // Without its connection a plugin is of no use.
            self.kill();
            return self.lost(end);
        }
        match status.code() {
            Code::Unimplemented => CallError::Unknown {
                plugin,
                call: name.to_owned(),
            },
            Code::OutOfRange => CallError::Breach {
                plugin,
                problem: format!(
                    "returned a response that can't be read: {}",
                    status.message()
                ),
            },
            _ => CallError::Refused {
                plugin,
                text: status.message().to_owned(),
            },
        }
    }

    fn lost(&self, end: Option<Ended>) -> CallError {
        CallError::Lost {
            plugin: self.0.plugin.clone(),
            end,
        }
    }

    fn breach(&self, problem: impl Into<String>) -> CallError {
        CallError::Breach {
            plugin: self.0.plugin.clone(),
            problem: problem.into(),
        }
    }

    /// Keeps reading the plugin's stdio stream, because a plugin blocks if nobody reads it. The
    /// stream sends nothing before the first output, so this does not wait for it.
    fn drain_prints(&self, log: bool) {
        let channel = self.0.channel.clone();
        let plugin = self.0.plugin.clone();
        tokio::spawn(async move {
            let mut client = plugin::grpc_stdio_client::GrpcStdioClient::new(channel)
                .max_decoding_message_size(usize::MAX);
            let Ok(stream) = client.stream_stdio(()).await else {
                return;
            };
            let mut stream = stream.into_inner();
            while let Ok(Some(print)) = stream.message().await {
                if log {
                    let text = String::from_utf8_lossy(&print.data);
                    tracing::debug!(target: "pravo::plugin", plugin, "{}", text.trim_end());
                }
            }
        });
    }
}
