//! The actor that owns the process of a plugin. It starts, configures, replaces, interrupts and
//! ends the process, and every call goes through it.

use super::calls::Request;
use crate::plugin::{Plugin, Plugins, Problem};
use crate::supervision::{EndGuard, MAILBOX_CAPACITY};
use actix::{
    Actor, ActorFutureExt, Addr, AsyncContext, Context, Handler, Message, Response,
    ResponseActFuture, ResponseFuture, WrapFuture,
};
use crossbeam_channel::Sender;
use pravo_provider::CallError;
use pravo_state::{Data, Diagnostic, Event};
use std::sync::{Arc, OnceLock};
use tokio::sync::oneshot;

/// The number of nodes after which the memory of a process is measured.
pub(crate) const NODES_PER_CHECK: usize = 1000;

/// The number of bytes by which a process may grow after it is configured. Some plugins keep 20 KB
/// of every call. One that can't be measured is never replaced.
pub(crate) const MAX_GROWTH: u64 = 1 << 30;

/// The instance that a process is configured for.
#[derive(Clone)]
pub(super) struct Instance {
    pub(super) key: String,
    pub(super) config: Arc<Data>,
}

/// Identifies a process in calls, and keeps it running after another has replaced it.
type Lease = Arc<ProcessInfo>;

struct ProcessInfo {
    source: String,
    /// Known once the process is configured.
    plans_destroy: OnceLock<bool>,
}

/// Asks for the current process. The first request starts it, and the first one with an instance
/// configures it.
#[derive(Message)]
#[rtype(result = "Result<Lease, Problem>")]
struct Acquire(Option<Instance>);

/// Makes one call of a process.
struct Call<R>(Lease, R);

impl<R: Request> Message for Call<R> {
    type Result = Result<R::Response, CallError>;
}

/// Asks the processes to cancel their running calls. It is sent once, on an interrupt.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Interrupt;

/// Ends the processes. Responds when they are gone.
#[derive(Message)]
#[rtype(result = "()")]
pub(super) struct Stop;

/// The address of a provider whose process may not run yet.
#[derive(Clone)]
pub(crate) struct ProviderRef {
    pub(super) addr: Addr<Provider>,
    /// `None` while only functions need the process.
    pub(super) instance: Option<Instance>,
}

impl ProviderRef {
    /// Returns a handle of the running process. The request is sent before the future is polled.
    pub(crate) fn acquire(&self) -> impl Future<Output = Result<ProviderHandle, Problem>> + use<> {
        let (addr, lease) = (
            self.addr.clone(),
            self.addr.send(Acquire(self.instance.clone())),
        );
        async move {
            let lease = lease.await.map_err(|_| ended_early())??;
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
    pub(crate) async fn call<R: Request>(&self, request: R) -> Result<R::Response, CallError> {
        let response = self.addr.send(Call(Arc::clone(&self.lease), request)).await;
        response.unwrap_or_else(|_| Err(lost(&self.lease)))
    }

    /// Returns true if the provider wants to plan its deletes.
    pub(crate) fn plans_destroy(&self) -> bool {
        self.lease.plans_destroy.get() == Some(&true)
    }

    /// Returns a number that is equal for all handles of one process, while any of them exists.
    pub(super) fn process_id(&self) -> usize {
        Arc::as_ptr(&self.lease).addr()
    }
}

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

/// A plugin that is ready, with the warnings about its configuration if it got one.
type Started = Result<(Arc<dyn Plugin>, Option<Vec<Diagnostic>>), Problem>;

pub(super) struct Provider {
    source: String,
    version: String,
    instance: Option<Instance>,
    plugins: Arc<dyn Plugins>,
    events: Sender<Event>,
    /// The current process or why there is none; `None` before the first start has ended.
    current: Option<Result<Process, Problem>>,
    /// The processes that were replaced, but that nodes may still use.
    retired: Vec<Process>,
    /// The number of nodes that the current process has served since it was measured.
    served: usize,
    is_starting: bool,
    waiting: Vec<oneshot::Sender<Result<Lease, Problem>>>,
    _guard: EndGuard,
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
    fn ready(&self) -> Option<Result<Lease, Problem>> {
        match self.current.as_ref()? {
            Ok(process) if process.is_configured() != self.instance.is_some() => None,
            Ok(process) => Some(Ok(Arc::clone(&process.lease))),
            Err(problem) => Some(Err(problem.clone())),
        }
    }

    /// Configures the process that functions have started, or starts another one.
    fn start_process(&mut self, ctx: &mut Context<Self>) {
        self.is_starting = true;
        let unconfigured = self.running().filter(|process| !process.is_configured());
        let unconfigured = unconfigured.map(|process| Arc::clone(&process.plugin));
        let (source, plugins) = (self.source.clone(), Arc::clone(&self.plugins));
        let instance = self.instance.clone();
        let work = async move {
            let plugin = match unconfigured {
                Some(plugin) => plugin,
                None => plugins.launch(&source).await?,
            };
            let Some(instance) = instance else {
                return Ok((plugin, None));
            };
            match plugin.configure(&instance.config).await {
                Ok(warnings) => Ok((plugin, Some(warnings))),
                Err(error) => {
                    plugin.close().await;
                    Err(error.into())
                }
            }
        };
        ctx.spawn(work.into_actor(self).map(|started, provider, ctx| {
            provider.take_started(started);
            provider.respond_to_waiting(ctx);
        }));
    }

    fn take_started(&mut self, started: Started) {
        self.is_starting = false;
        self.served = 0;
        let is_replacement = self
            .running()
            .is_some_and(|process| process.is_configured());
        let (plugin, warnings) = match started {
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
        let lease = match self.current.take().and_then(Result::ok) {
            Some(unconfigured) if !is_replacement => unconfigured.lease,
            former => {
                self.retired.extend(former);
                Arc::new(ProcessInfo {
                    source: self.source.clone(),
                    plans_destroy: OnceLock::new(),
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
        if let (Some(instance), Some(warnings)) = (&self.instance, warnings) {
            self.emit(Event::ProviderStarted {
                key: instance.key.clone(),
                source: self.source.clone(),
                version: self.version.clone(),
            });
            for diagnostic in warnings.into_iter().filter(|_| !is_replacement) {
                self.emit(Event::Diagnosed {
                    addr: None,
                    diagnostic,
                });
            }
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
    fn wait(&mut self) -> impl Future<Output = Result<Lease, Problem>> + use<> {
        let (sender, receiver) = oneshot::channel();
        self.waiting.push(sender);
        async move { receiver.await.unwrap_or_else(|_| Err(ended_early())) }
    }

    /// Counts a node. Returns true if the process has grown so much that another has to replace it.
    fn has_grown(&mut self) -> bool {
        self.served += 1;
        if self.served < NODES_PER_CHECK || self.is_starting {
            return false;
        }
        self.served = 0;
        let configured = self.running().filter(|process| process.is_configured());
        let memory =
            configured.and_then(|process| process.first_memory.zip(process.plugin.memory()));
        memory.is_some_and(|(first, now)| now > first + MAX_GROWTH)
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

async fn close(processes: Vec<Process>) {
    for process in processes {
        process.plugin.close().await;
    }
}

fn ended_early() -> Problem {
    Problem::refused("the provider ended before it was configured")
}

fn lost(lease: &Lease) -> CallError {
    CallError::Lost {
        plugin: lease.source.clone(),
        end: None,
    }
}

impl Actor for Provider {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(MAILBOX_CAPACITY);
    }
}

impl Handler<Acquire> for Provider {
    type Result = Response<Result<Lease, Problem>>;

    fn handle(&mut self, Acquire(instance): Acquire, ctx: &mut Self::Context) -> Self::Result {
        self.instance = self.instance.take().or(instance);
        let Some(ready) = self.ready() else {
            if !self.is_starting {
                self.start_process(ctx);
            }
            return Response::fut(self.wait());
        };
        if self.has_grown() {
            self.start_process(ctx);
        }
        self.close_unused(ctx);
        Response::reply(ready)
    }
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

impl Handler<Stop> for Provider {
    type Result = ResponseActFuture<Self, ()>;

    fn handle(&mut self, _: Stop, _: &mut Self::Context) -> Self::Result {
        let starting = self.is_starting.then(|| self.wait());
        let started = async move {
            if let Some(starting) = starting {
                // The process is stopped whether or not it started successfully.
                let _ = starting.await;
            }
        };
        Box::pin(started.into_actor(self).then(|(), provider, _| {
            let stopped = Err(Problem::refused("the provider is stopped"));
            let mut processes = std::mem::take(&mut provider.retired);
            processes.extend(provider.current.replace(stopped).and_then(Result::ok));
            close(processes).into_actor(provider)
        }))
    }
}
