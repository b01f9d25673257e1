//! A provider: one configuration, and the plugin process that serves the instances which have it.
//!
//! Started by the planner when the first node needs it; asked by nodes. It talks to its process
//! only. Its end means that calls in flight fail with a typed error; nodes that were applying
//! become "outcome unknown, read first".

use crate::plugin::{Plugin, Plugins, Problem};
use crate::supervision::{EndGuard, ROOM_FOR_NODES, Who};
use actix::{
    Actor, ActorFutureExt, AsyncContext, Context, Handler, Message, Response, ResponseFuture,
    WrapFuture,
};
use crossbeam_channel::Sender;
use pravo_state::{Data, Diagnostic, Event};
use std::sync::Arc;
use tokio::sync::oneshot;

/// Gives the running plugin; starts and configures it at the first question.
#[derive(Message)]
#[rtype(result = "Result<Arc<dyn Plugin>, Problem>")]
pub(crate) struct Ready;

/// Asks the process to cut short what it is doing. Sent once, at an interrupt.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Interrupt;

/// Ends the process. Answers when it is gone.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Stop;

type Started = Result<Arc<dyn Plugin>, Problem>;

/// The number of nodes after which the memory of a process is measured.
pub(crate) const NODES_PER_CHECK: usize = 1000;

/// The number of bytes by which a process may grow after it is configured. Some plugins keep 20 KB
/// of every call. One that can't be measured is never replaced.
pub(crate) const MAX_GROWTH: u64 = 1 << 30;

pub(crate) struct Provider {
    key: String,
    source: String,
    version: String,
    config: Arc<Data>,
    plugins: Arc<dyn Plugins>,
    events: Sender<Event>,
    started: Option<Started>,
    /// The number of nodes that the process has served since it was measured.
    served: usize,
    /// The memory of the process when it was configured.
    first_memory: Option<u64>,
    /// Processes that nodes may still use, though another took their place.
    retired: Vec<Arc<dyn Plugin>>,
    starting: bool,
    waiting: Vec<oneshot::Sender<Started>>,
    _guard: EndGuard,
}

impl Provider {
    pub(crate) fn new(
        (key, source, version): (&str, &str, &str),
        config: Arc<Data>,
        plugins: Arc<dyn Plugins>,
        events: Sender<Event>,
        guard: EndGuard,
    ) -> Self {
        debug_assert_eq!(guard.who(), &Who::Provider(key.to_owned()));
        Self {
            key: key.to_owned(),
            source: source.to_owned(),
            version: version.to_owned(),
            config,
            plugins,
            events,
            started: None,
            served: 0,
            first_memory: None,
            retired: Vec::new(),
            starting: false,
            waiting: Vec::new(),
            _guard: guard,
        }
    }

    fn start_process(&mut self, ctx: &mut Context<Self>) {
        self.starting = true;
        let source = self.source.clone();
        let (plugins, config) = (Arc::clone(&self.plugins), Arc::clone(&self.config));
        let work = async move { launch(&source, plugins.as_ref(), &config).await };
        ctx.spawn(
            work.into_actor(self)
                .map(|started, provider, _| provider.begun(started)),
        );
    }

    fn begun(&mut self, started: Result<(Arc<dyn Plugin>, Vec<Diagnostic>), Problem>) {
        self.starting = false;
        self.served = 0;
        let is_first = match (self.started.take(), &started) {
            (Some(Ok(former)), Err(problem)) => {
                // What runs goes on running.
                tracing::warn!(
                    provider = self.key,
                    ?problem,
                    "a plugin could not be replaced"
                );
                self.started = Some(Ok(former));
                return;
            }
            (Some(Ok(former)), Ok(_)) => {
                self.retired.push(former);
                false
            }
            _ => true,
        };
        let started = started.map(|(plugin, warnings)| {
            self.first_memory = plugin.memory();
            let (key, source, version) =
                (self.key.clone(), self.source.clone(), self.version.clone());
            self.tell(Event::ProviderStarted {
                key,
                source,
                version,
            });
            for diagnostic in warnings.into_iter().filter(|_| is_first) {
                self.tell(Event::Diagnosed {
                    addr: None,
                    diagnostic,
                });
            }
            plugin
        });
        for waiting in self.waiting.drain(..) {
            // A node that is gone needs no plugin.
            let _ = waiting.send(started.clone());
        }
        self.started = Some(started);
    }

    /// Gives a node the plugin, or why there is none, unless the first process has yet to start.
    fn serve(&mut self, ctx: &mut Context<Self>) -> Option<Started> {
        let started = self.started.clone()?;
        if let Ok(plugin) = &started
            && self.is_worn(plugin.as_ref())
        {
            self.start_process(ctx);
        }
        let unused = self.unused();
        if !unused.is_empty() {
            ctx.spawn(close(unused).into_actor(self));
        }
        Some(started)
    }

    /// Counts a node. Answers whether another process is to take the place of this one.
    fn is_worn(&mut self, plugin: &dyn Plugin) -> bool {
        self.served += 1;
        if self.served < NODES_PER_CHECK || self.starting {
            return false;
        }
        self.served = 0;
        let memory = self.first_memory.zip(plugin.memory());
        memory.is_some_and(|(first, now)| now > first + MAX_GROWTH)
    }

    /// Takes the retired processes that no node uses any more.
    fn unused(&mut self) -> Vec<Arc<dyn Plugin>> {
        let is_unused = |plugin: &mut Arc<dyn Plugin>| Arc::strong_count(plugin) == 1;
        self.retired.extract_if(.., is_unused).collect()
    }

    fn tell(&self, event: Event) {
        // Without a listener nobody wants to know.
        let _ = self.events.send(event);
    }
}

async fn close(plugins: Vec<Arc<dyn Plugin>>) {
    for plugin in plugins {
        plugin.close().await;
    }
}

async fn launch(
    source: &str,
    plugins: &dyn Plugins,
    config: &Data,
) -> Result<(Arc<dyn Plugin>, Vec<Diagnostic>), Problem> {
    let plugin = plugins.launch(source).await?;
    match plugin.configure(config).await {
        Ok(warnings) => Ok((plugin, warnings)),
        Err(error) => {
            plugin.close().await;
            Err(error.into())
        }
    }
}

impl Actor for Provider {
    type Context = Context<Self>;

    fn started(&mut self, ctx: &mut Self::Context) {
        ctx.set_mailbox_capacity(ROOM_FOR_NODES);
    }
}

impl Handler<Ready> for Provider {
    type Result = Response<Started>;

    fn handle(&mut self, _: Ready, ctx: &mut Self::Context) -> Self::Result {
        if let Some(started) = self.serve(ctx) {
            return Response::reply(started);
        }
        let (answer, waiting) = oneshot::channel();
        self.waiting.push(answer);
        if !self.starting {
            self.start_process(ctx);
        }
        Response::fut(async move {
            waiting.await.unwrap_or_else(|_| {
                Err(Problem::refused(
                    "the provider ended before it was configured",
                ))
            })
        })
    }
}

impl Handler<Interrupt> for Provider {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: Interrupt, _: &mut Self::Context) -> Self::Result {
        let mut plugins = self.retired.clone();
        plugins.extend(self.started.clone().and_then(Result::ok));
        Box::pin(async move {
            for plugin in plugins {
                if let Err(error) = plugin.stop().await {
                    tracing::info!(%error, "a plugin did not take the request to stop");
                }
            }
        })
    }
}

impl Handler<Stop> for Provider {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: Stop, _: &mut Self::Context) -> Self::Result {
        let started = self
            .started
            .replace(Err(Problem::Refused(vec![Diagnostic::error(
                "the provider is stopped",
            )])));
        let mut plugins = std::mem::take(&mut self.retired);
        let starting = self.starting;
        let (answer, waiting) = oneshot::channel();
        if starting {
            self.waiting.push(answer);
        }
        Box::pin(async move {
            plugins.extend(started.and_then(Result::ok));
            if starting {
                plugins.extend(waiting.await.ok().and_then(Result::ok));
            }
            close(plugins).await;
        })
    }
}
