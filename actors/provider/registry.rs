//! Manages the provider actors of a session: which instances and functions share one, and when they
//! stop.

use super::actor::{Instance, Interrupt, Provider, ProviderHandle, ProviderRef, Stop};
use super::calls::CallFunction;
use crate::evaluator::state::ProviderNow;
use crate::graph::current::CurrentGraph;
use crate::graph::ephemerals::{EphemeralKind, EphemeralReader};
use crate::plugin::{PluginError, Plugins};
use crate::supervision::{ActorEnded, ActorKind, EndGuard, post};
use actix::{Actor, Recipient};
use crossbeam_channel::Sender;
use pravo_model::{Data, Event};
use pravo_provider::CallError;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::{OwnedRwLockReadGuard, RwLock};

/// Keeps the other processes of a provider instance from changing objects while it is held.
pub(crate) type ApplyGuard = OwnedRwLockReadGuard<usize>;

/// Finds or starts provider actors. Instances with equal configurations share one.
///
/// A function needs no configuration, so any actor of its provider serves it. If there is none, one
/// is started, and the next instance that needs an actor configures that one.
pub(crate) struct Providers {
    graph: CurrentGraph,
    plugins: Arc<dyn Plugins>,
    events: Sender<Event>,
    supervisor: Recipient<ActorEnded>,
    running: RefCell<Vec<Running>>,
    /// The keys of the instances that were needed.
    used: RefCell<BTreeSet<String>>,
    /// For each instance, the ID of the process that is allowed to change objects.
    applying: RefCell<BTreeMap<String, Arc<RwLock<usize>>>>,
}

struct Running {
    source: String,
    provider: ProviderRef,
    /// The configuration has unknown or ephemeral values, so the next phase can't use it.
    is_temporary: bool,
}

impl Providers {
    pub(crate) fn new(
        graph: CurrentGraph,
        plugins: Arc<dyn Plugins>,
        events: Sender<Event>,
        supervisor: Recipient<ActorEnded>,
    ) -> Self {
        Self {
            graph,
            plugins,
            events,
            supervisor,
            running: RefCell::default(),
            used: RefCell::default(),
            applying: RefCell::default(),
        }
    }

    /// Returns the keys of the instances that were needed.
    pub(crate) fn used_instances(&self) -> BTreeSet<String> {
        self.used.borrow().clone()
    }

    /// Returns the provider of an instance, and starts its actor if there is none yet.
    pub(crate) fn of_instance(&self, now: &ProviderNow, source: &str) -> ProviderRef {
        self.used.borrow_mut().insert(now.key.clone());
        let mut running = self.running.borrow_mut();
        let is_equal = |one: &&Running| {
            let instance = one.provider.instance.as_ref();
            one.source == source && instance.is_some_and(|instance| instance.config == now.config)
        };
        if let Some(one) = running.iter().find(is_equal) {
            return one.provider.clone();
        }
        let ephemerals = &self.graph.ephemerals;
        let is_ephemeral =
            |at: &usize| matches!(ephemerals.list[*at].kind, EphemeralKind::Ephemeral(..));
        let read = ephemerals.of(EphemeralReader::Instance(&now.key));
        // An actor that has served functions has a real plugin.
        let one = if pravo_model::mock::is_mock(&now.key) {
            self.start(&mut running, source)
        } else {
            self.unconfigured(&mut running, source)
        };
        one.is_temporary = !now.is_known() || read.iter().any(is_ephemeral);
        one.provider.instance = Some(Instance {
            key: now.key.clone(),
            config: Arc::clone(&now.config),
            position: self
                .graph
                .instances
                .get(&now.key)
                .and_then(|it| it.decl.position.clone()),
        });
        one.provider.clone()
    }

    /// Returns the actor of a provider that no instance has taken, and starts one if there is none.
    fn unconfigured<'a>(&self, running: &'a mut Vec<Running>, source: &str) -> &'a mut Running {
        let is_free = |one: &Running| one.source == source && one.provider.instance.is_none();
        match running.iter().position(is_free) {
            Some(at) => &mut running[at],
            None => self.start(running, source),
        }
    }

    fn start<'a>(&self, running: &'a mut Vec<Running>, source: &str) -> &'a mut Running {
        let guard = EndGuard::new(
            ActorKind::Provider(source.to_owned()),
            self.supervisor.clone(),
        );
        let (plugins, events) = (Arc::clone(&self.plugins), self.events.clone());
        let addr =
            Provider::new(source, self.graph.version(source), plugins, events, guard).start();
        running.push(Running {
            source: source.to_owned(),
            provider: ProviderRef {
                addr,
                instance: None,
            },
            is_temporary: false,
        });
        running.last_mut().expect("one was just added")
    }

    async fn acquire_unconfigured(&self, source: &str) -> Result<ProviderHandle, PluginError> {
        let handle = self
            .unconfigured(&mut self.running.borrow_mut(), source)
            .provider
            .acquire();
        handle.await
    }

    /// Returns a process of a provider for a call that needs no configuration.
    pub(crate) async fn any(&self, source: &str) -> Result<ProviderHandle, PluginError> {
        let newest = {
            let running = self.running.borrow();
            let newest = running.iter().rfind(|one| one.source == source);
            newest.map(|one| one.provider.acquire())
        };
        if let Some(newest) = newest
            && let Ok(handle) = newest.await
        {
            return Ok(handle);
        }
        self.acquire_unconfigured(source).await
    }

    /// Calls a function of a provider.
    pub(crate) async fn call_function(
        &self,
        source: &str,
        call: CallFunction,
    ) -> Result<Data, CallError> {
        let unstarted =
            |plugin_error: PluginError| CallError::Diagnostics(plugin_error.diagnostics());
        let first = self.any(source).await.map_err(unstarted)?;
        let result = first.call(call.clone()).await;
        if !result.as_ref().is_err_and(CallError::is_outcome_unknown) {
            return result;
        }
        // An instance ends its process if the configuration is refused. Functions have no effects,
        // so the call can be repeated in another one.
        let second = self.acquire_unconfigured(source).await.map_err(unstarted)?;
        if second.process_id() == first.process_id() {
            return result;
        }
        second.call(call).await
    }

    /// Waits until no other process of the instance is changing objects. Plugins serialise some
    /// changes with locks in their own memory, which a second process would not see.
    pub(crate) async fn allow_apply(&self, key: &str, handle: &ProviderHandle) -> ApplyGuard {
        let process = handle.process_id();
        let applying = Arc::clone(
            self.applying
                .borrow_mut()
                .entry(key.to_owned())
                .or_default(),
        );
        let shared = Arc::clone(&applying).read_owned().await;
        if *shared == process {
            return shared;
        }
        drop(shared);
        let mut exclusive = applying.write_owned().await;
        *exclusive = process;
        exclusive.downgrade()
    }

    /// Asks every process to cancel its running calls.
    pub(crate) fn interrupt(&self) {
        for one in self.running.borrow().iter() {
            post(&one.provider.addr, Interrupt);
        }
    }

    /// Forgets the providers whose actors have ended.
    pub(crate) fn forget_ended(&self) {
        self.running
            .borrow_mut()
            .retain(|one| one.provider.addr.connected());
    }

    /// Ends every plugin process. Whoever needs one afterwards starts and configures it again.
    pub(crate) async fn stop_all(&self) {
        self.stop_where(|_| true).await;
    }

    /// Ends the processes whose configuration holds only for the phase that has just ended.
    pub(crate) async fn stop_temporary(&self) {
        self.stop_where(|one| one.is_temporary).await;
    }

    async fn stop_where(&self, is_stopped: fn(&Running) -> bool) {
        let stops: Vec<_> = {
            let mut running = self.running.borrow_mut();
            let stopped = running.extract_if(.., |one| is_stopped(one));
            stopped
                .map(|one| (one.provider.addr.send(Stop), one))
                .collect()
        };
        // The address keeps the actor alive until it has responded.
        for (stop, _address) in stops {
            if stop.await.is_err() {
                tracing::debug!("a provider ended before it was stopped");
            }
        }
    }
}
