//! The actor that owns the process of one provider instance.
//!
//! A node calls [`ProviderRef::acquire`], which starts and configures the process if it is the
//! first. It then makes its calls through the [`ProviderHandle`], side by side with those of other
//! nodes.
//!
//! A handle always reaches the process that it was given for. So when a plugin has leaked too much
//! memory and is replaced, the old process lives until its last handle is dropped. A failed start
//! is remembered, and every node gets that same error.
//!
//! Read next: `registry.rs` keeps one such actor for each instance, and `calls.rs` has the
//! requests.

use super::answers::SharedAnswers;
use super::calls::Request;
use crate::plugin::{Plugin, PluginError, Plugins};
use crate::supervision::{EndGuard, MAILBOX_CAPACITY};
use actix::{
    Actor, ActorFutureExt, Addr, AsyncContext, Context, Handler, Message, Response,
    ResponseActFuture, ResponseFuture, WrapFuture,
};
use crossbeam_channel::Sender;
use pravo_model::{Data, Diagnostic, Event};
use pravo_provider::CallError;
use std::sync::{Arc, OnceLock};
use tokio::sync::oneshot;

/// The number of nodes after which the memory of a process is measured.
pub(crate) const NODES_PER_CHECK: usize = 1000;

/// The bounds on the bytes by which a process may grow after it is configured. Some plugins keep
/// 20 KB of every call. One that can't be measured is never replaced.
const MIN_GROWTH: u64 = 1 << 26;
pub(crate) const MAX_GROWTH: u64 = 1 << 30;

/// The instance that a process is configured for.
#[derive(Clone)]
pub(super) struct Instance {
    pub(super) key: String,
    pub(super) config: Arc<Data>,
    /// The place of its declaration.
    pub(super) position: Option<pravo_model::Position>,
}

/// The address of a provider whose process may not run yet.
#[derive(Clone)]
pub(crate) struct ProviderRef {
    pub(super) addr: Addr<Provider>,
    /// `None` while only functions need the process.
    pub(super) instance: Option<Instance>,
}

impl ProviderRef {
    /// Begins to start the process. A failure is kept for the first node that needs it.
    pub(crate) fn start(&self) {
        tokio::task::spawn_local(self.acquire());
    }

    /// Returns a handle of the running process. The request is sent before the future is polled.
    pub(crate) fn acquire(
        &self,
    ) -> impl Future<Output = Result<ProviderHandle, PluginError>> + use<> {
        let addr = self.addr.clone();
        let response = addr.send(Acquire(self.instance.clone()));

        async move {
            let lease = response.await.map_err(|_| ended_early())??;
            Ok(ProviderHandle { addr, lease })
        }
    }
}

/// Sends calls to one process of a provider. They may run at the same time.
#[derive(Clone)]
pub(crate) struct ProviderHandle {
    addr: Addr<Provider>,
    lease: Lease,
}

impl ProviderHandle {
    /// Makes one call. If the actor has ended, the plugin counts as lost.
    pub(crate) async fn call<R: Request>(&self, request: R) -> Result<R::Response, CallError> {
        let response = self.addr.send(Call(Arc::clone(&self.lease), request)).await;
        response.unwrap_or_else(|_| Err(lost(&self.lease)))
    }

    /// Returns true if the provider wants to plan its deletes.
    pub(crate) fn plans_destroy(&self) -> bool {
        self.lease.plans_destroy.get() == Some(&true)
    }

    /// Returns the answers that equal data sources share in this process.
    pub(crate) fn shared_answers(&self) -> &SharedAnswers {
        &self.lease.answers
    }

    /// Returns a number that is equal for all handles of one process, while any of them exists.
    pub(super) fn process_id(&self) -> usize {
        Arc::as_ptr(&self.lease).addr()
    }
}

/// The actor.
pub(super) struct Provider {
    source: String,
    version: String,
    /// The configuration, once a resource has asked for the process. Functions need none.
    instance: Option<Instance>,
    plugins: Arc<dyn Plugins>,
    events: Sender<Event>,

    /// The current process or why there is none; `None` before the first start has ended.
    current: Option<Result<Process, PluginError>>,
    /// The processes that were replaced, but that nodes may still use.
    retired: Vec<Process>,
    /// The number of nodes that the current process has served since it was measured.
    served: usize,

    is_starting: bool,
    /// The nodes that wait for the start that is under way.
    waiting: Vec<oneshot::Sender<Result<Lease, PluginError>>>,
    _guard: EndGuard,
}

impl Actor for Provider {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_CAPACITY);
    }
}

/// Asks for the current process. The first request starts it, and the first one with an instance
/// configures it.
#[derive(Message)]
#[rtype(result = "Result<Lease, PluginError>")]
struct Acquire(Option<Instance>);

impl Handler<Acquire> for Provider {
    type Result = Response<Result<Lease, PluginError>>;

    fn handle(&mut self, Acquire(instance): Acquire, ctx: &mut Self::Context) -> Self::Result {
        if self.instance.is_none() {
            self.instance = instance;
        }

        let Some(ready) = self.ready() else {
            if !self.is_starting {
                self.start_process(ctx);
            }
            return Response::fut(self.wait_for_start());
        };

        // This node still gets the old process, so nobody waits for the new one.
        if self.count_node_and_check_growth() {
            self.start_process(ctx);
        }
        self.close_unused(ctx);
        Response::reply(ready)
    }
}

/// Makes one call of a process.
struct Call<R>(Lease, R);

impl<R: Request> Message for Call<R> {
    type Result = Result<R::Response, CallError>;
}

impl<R: Request> Handler<Call<R>> for Provider {
    type Result = ResponseFuture<Result<R::Response, CallError>>;

    fn handle(&mut self, Call(lease, request): Call<R>, _: &mut Self::Context) -> Self::Result {
        let process = self
            .processes()
            .find(|process| Arc::ptr_eq(&process.lease, &lease));
        let plugin = process.map(|process| Arc::clone(&process.plugin));

        Box::pin(async move {
            let plugin = plugin.ok_or_else(|| lost(&lease))?;
            request.send_to(plugin.as_ref()).await
        })
    }
}

/// Asks the processes to cancel their running calls. It is sent once, on an interrupt.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Interrupt;

impl Handler<Interrupt> for Provider {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: Interrupt, _: &mut Self::Context) -> Self::Result {
        let configured = self.processes().filter(|process| process.is_configured());
        let plugins = Vec::from_iter(configured.map(|process| Arc::clone(&process.plugin)));

        Box::pin(async move {
            for plugin in plugins {
                if let Err(error) = plugin.stop().await {
                    tracing::info!(%error, "could not ask a plugin to stop");
                }
            }
        })
    }
}

/// Ends the processes. Responds when they are gone.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Stop;

impl Handler<Stop> for Provider {
    type Result = ResponseActFuture<Self, ()>;

    fn handle(&mut self, _: Stop, _: &mut Self::Context) -> Self::Result {
        let starting = self.is_starting.then(|| self.wait_for_start());
        let started = async move {
            if let Some(starting) = starting {
                // The process is stopped whether or not it started successfully.
                let _ = starting.await;
            }
        };

        Box::pin(started.into_actor(self).then(|(), provider, _| {
            let stopped = Err(PluginError::refused("the provider is stopped"));
            let mut processes = std::mem::take(&mut provider.retired);
            processes.extend(provider.current.replace(stopped).and_then(Result::ok));
            close(processes).into_actor(provider)
        }))
    }
}

impl Provider {
    pub(super) fn new(
        source: &str,
        version: &str,
        plugins: Arc<dyn Plugins>,
        events: Sender<Event>,
        guard: EndGuard,
    ) -> Self {
        Self {
            source: source.to_owned(),
            version: version.to_owned(),
            instance: None,
            plugins,
            events,
            current: None,
            retired: Vec::new(),
            served: 0,
            is_starting: false,
            waiting: Vec::new(),
            _guard: guard,
        }
    }

    fn running(&self) -> Option<&Process> {
        self.current.as_ref()?.as_ref().ok()
    }

    fn processes(&self) -> impl Iterator<Item = &Process> {
        self.running().into_iter().chain(&self.retired)
    }

    /// Returns the response to [`Acquire`], or `None` while a process has to be started or
    /// configured.
    fn ready(&self) -> Option<Result<Lease, PluginError>> {
        match self.current.as_ref()? {
            Ok(process) if process.is_configured() != self.instance.is_some() => None,
            Ok(process) => Some(Ok(Arc::clone(&process.lease))),
            Err(problem) => Some(Err(problem.clone())),
        }
    }

    /// Configures the process that functions have started, or starts another one.
    fn start_process(&mut self, ctx: &mut Context<Self>) {
        self.is_starting = true;

        let unconfigured = self
            .running()
            .filter(|process| !process.is_configured())
            .map(|process| Arc::clone(&process.plugin));
        let plugins = Arc::clone(&self.plugins);
        let source = self.source.clone();
        let instance = self.instance.clone();

        let work = async move {
            let plugin = match (unconfigured, &instance) {
                (Some(plugin), _) => plugin,
                (None, Some(it)) if pravo_model::mock::is_mock(&it.key) => {
                    plugins.mock(&source, &it.key)?
                }
                (None, _) => plugins.launch(&source).await?,
            };
            configure(plugin, instance).await
        };
        ctx.spawn(work.into_actor(self).map(|started, provider, ctx| {
            provider.take_started(started);
            provider.respond_to_waiting(ctx);
        }));
    }

    /// Makes a plugin that has started the current process, or remembers why it has not.
    fn take_started(&mut self, started: Result<Started, PluginError>) {
        self.is_starting = false;
        self.served = 0;
        let is_replacement = self.running().is_some_and(Process::is_configured);

        let Started { plugin, warnings } = match started {
            Ok(started) => started,
            Err(problem) if is_replacement => {
                // The old process stays in use.
                tracing::warn!(
                    provider = self.source,
                    ?problem,
                    "a plugin could not be replaced"
                );
                return;
            }
            Err(problem) => {
                self.current = Some(Err(problem));
                return;
            }
        };

        // A process that has only been configured now keeps its lease, which function calls may
        // hold.
        let lease = match self.current.take().and_then(Result::ok) {
            Some(unconfigured) if !is_replacement => unconfigured.lease,
            former => {
                self.retired.extend(former);
                Arc::new(ProcessInfo {
                    source: self.source.clone(),
                    plans_destroy: OnceLock::new(),
                    answers: SharedAnswers::default(),
                })
            }
        };
        if warnings.is_some() {
            lease.plans_destroy.get_or_init(|| plugin.plans_destroy());
        }
        self.current = Some(Ok(Process {
            lease,
            first_memory: plugin.memory(),
            plugin,
        }));

        if let Some(instance) = &self.instance
            && let Some(warnings) = warnings
        {
            // The first process has given the same warnings.
            let new_warnings = if is_replacement { Vec::new() } else { warnings };
            self.announce_start(instance, new_warnings);
        }
    }

    fn announce_start(&self, instance: &Instance, warnings: Vec<Diagnostic>) {
        self.emit(Event::ProviderStarted {
            key: instance.key.clone(),
            source: self.source.clone(),
            version: self.version.clone(),
        });
        for diagnostic in warnings {
            self.emit(Event::Diagnosed {
                addr: None,
                diagnostic,
            });
        }
    }

    fn respond_to_waiting(&mut self, ctx: &mut Context<Self>) {
        let Some(ready) = self.ready() else {
            // An instance has asked for the process while it started for a function.
            return self.start_process(ctx);
        };

        for waiting in self.waiting.drain(..) {
            // A node that is gone needs no process.
            let _ = waiting.send(ready.clone());
        }
    }

    /// Waits for the end of the start that is under way.
    fn wait_for_start(&mut self) -> impl Future<Output = Result<Lease, PluginError>> + use<> {
        let (sender, receiver) = oneshot::channel();
        self.waiting.push(sender);
        async move { receiver.await.unwrap_or_else(|_| Err(ended_early())) }
    }

    /// Counts a node. Returns true if the process has grown so much that another has to replace it.
    fn count_node_and_check_growth(&mut self) -> bool {
        self.served += 1;
        if self.served < NODES_PER_CHECK || self.is_starting {
            return false;
        }
        self.served = 0;

        let Some(process) = self.running().filter(|it| it.is_configured()) else {
            return false;
        };
        match (process.first_memory, process.plugin.memory()) {
            // A small plugin is quick to start again.
            (Some(first), Some(now)) => now > first + (3 * first).clamp(MIN_GROWTH, MAX_GROWTH),
            _ => false,
        }
    }

    /// Ends the retired processes that no node uses any more.
    fn close_unused(&mut self, ctx: &mut Context<Self>) {
        let is_unused = |process: &mut Process| Arc::strong_count(&process.lease) == 1;
        let unused = Vec::from_iter(self.retired.extract_if(.., is_unused));
        if !unused.is_empty() {
            ctx.spawn(close(unused).into_actor(self));
        }
    }

    fn emit(&self, event: Event) {
        // It is fine if nobody receives the event.
        let _ = self.events.send(event);
    }
}

/// A running plugin.
struct Process {
    plugin: Arc<dyn Plugin>,
    lease: Lease,
    /// Its memory in bytes when it became ready.
    first_memory: Option<u64>,
}

impl Process {
    fn is_configured(&self) -> bool {
        self.lease.plans_destroy.get().is_some()
    }
}

/// Identifies a process in calls, and keeps it running after another has replaced it.
type Lease = Arc<ProcessInfo>;

struct ProcessInfo {
    source: String,
    /// True if the provider wants to plan its deletes. This is set when the process is configured.
    plans_destroy: OnceLock<bool>,
    answers: SharedAnswers,
}

/// A plugin that is ready for calls.
struct Started {
    plugin: Arc<dyn Plugin>,
    /// The warnings about its configuration, or `None` if it has not been given one.
    warnings: Option<Vec<Diagnostic>>,
}

/// Configures a plugin, if there is an instance to configure it for. If it refuses, it is ended.
async fn configure(
    plugin: Arc<dyn Plugin>,
    instance: Option<Instance>,
) -> Result<Started, PluginError> {
    let mut warnings = None;
    if let Some(instance) = instance {
        match plugin.configure(&instance.config).await {
            Ok(found) => warnings = Some(found),
            Err(error) => {
                plugin.close().await;
                let mut problem = PluginError::from(error);
                if let PluginError::Refused(all) = &mut problem
                    && let Some(position) = &instance.position
                {
                    all.iter_mut()
                        .for_each(|it| it.add_position(position.clone()));
                }
                return Err(problem);
            }
        }
    }
    Ok(Started { plugin, warnings })
}

async fn close(processes: Vec<Process>) {
    for process in processes {
        process.plugin.close().await;
    }
}

fn ended_early() -> PluginError {
    PluginError::refused("the provider ended before it was configured")
}

fn lost(lease: &Lease) -> CallError {
    CallError::Lost {
        plugin: lease.source.clone(),
        end: None,
    }
}
