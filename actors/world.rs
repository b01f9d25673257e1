//! What the actors of one session share, on their one thread.
//!
//! Nodes share the address of an actor behind a counted pointer, as each copy of one allocates.

use crate::estate::Estate;
use crate::evaluator::Evaluator;
use crate::evaluator::desk::ProviderNow;
use crate::halt::Halt;
use crate::planner::Planner;
use crate::plugin::Plugins;
use crate::provider::Provider;
use crate::run::RunError;
use crate::session::Loaded;
use crate::supervision::{EndGuard, Ended, Who};
use actix::{Actor, Addr, Handler, Message, Recipient};
use crossbeam_channel::Sender;
use errands::Errands;
use pravo_state::{Address, Data, Event, Operation, Outside};
use pravo_store::{Locker, State};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;

pub(crate) struct World {
    pub(crate) estate: Arc<Estate>,
    pub(crate) evaluator: Addr<Evaluator>,
    pub(crate) planner: Addr<Planner>,
    /// The planner, for the ends of actors.
    pub(crate) ends: Arc<Recipient<Ended>>,
    pub(crate) state: State,
    pub(crate) locker: Locker,
    pub(crate) plugins: Arc<dyn Plugins>,
    pub(crate) outside: Arc<dyn Outside>,
    pub(crate) events: Sender<Event>,
    /// Operations at once, and the permits for them.
    pub(crate) parallelism: usize,
    pub(crate) permits: Arc<Semaphore>,
    pub(crate) root: PathBuf,
    pub(crate) halt: Rc<Halt>,
    pub(crate) providers: RefCell<Providers>,
    /// The records that the first plan starts from.
    pub(crate) loaded: RefCell<Option<Loaded>>,
    pub(crate) errands: Errands,
}

/// The running providers, by the key of their instance. One that was configured before all of its
/// configuration was known is another one than the one that applies.
#[derive(Default)]
pub(crate) struct Providers(BTreeMap<String, Vec<Running>>);

/// A provider and what it was configured with.
type Running = (Arc<Data>, Rc<Addr<Provider>>);

impl Providers {
    fn get_or(
        &mut self,
        now: &ProviderNow,
        start: impl FnOnce() -> Addr<Provider>,
    ) -> Rc<Addr<Provider>> {
        if !self.0.contains_key(&now.key) {
            self.0.insert(now.key.clone(), Vec::new());
        }
        let running = self.0.get_mut(&now.key).expect("it was just made");
        if let Some((_, provider)) = running.iter().find(|(config, _)| *config == now.config) {
            return provider.clone();
        }
        let provider = Rc::new(start());
        running.push((Arc::clone(&now.config), provider.clone()));
        provider
    }

    /// The instances that were needed.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &String> {
        self.0.keys()
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Addr<Provider>> {
        self.0.values().flatten().map(|(_, provider)| &**provider)
    }

    /// Forgets those whose actors ended.
    pub(crate) fn forget_ended(&mut self, key: &str) {
        if let Some(running) = self.0.get_mut(key) {
            running.retain(|(_, provider)| provider.connected());
        }
    }
}

impl World {
    /// The provider of an instance; starts its actor for the first who needs it.
    pub(crate) fn provider(&self, now: &ProviderNow, source: &str) -> Rc<Addr<Provider>> {
        self.providers.borrow_mut().get_or(now, || {
            let guard = self.guard(Who::Provider(now.key.clone()));
            let version = self.estate.version(source);
            let name = (now.key.as_str(), source, version);
            let (config, plugins) = (Arc::clone(&now.config), Arc::clone(&self.plugins));
            Provider::new(name, config, plugins, self.events.clone(), guard).start()
        })
    }

    /// The records that a plan starts from: those that were loaded, for the first one, else those
    /// of the state now.
    pub(crate) async fn records(&self) -> Result<Loaded, pravo_store::Error> {
        let loaded = self.loaded.borrow_mut().take();
        if let Some(loaded) = loaded {
            return Ok(loaded);
        }
        let started = std::time::Instant::now();
        let records = self.state.records().await?;
        Ok(Loaded {
            records,
            took: started.elapsed(),
        })
    }

    /// Asks the evaluator.
    pub(crate) async fn evaluate<M>(&self, question: M) -> Result<M::Result, RunError>
    where
        M: Message + Send + 'static,
        M::Result: Send,
        Evaluator: Handler<M>,
    {
        let asked = self.evaluator.send(question).await;
        asked.map_err(|_| RunError::failed("the evaluator ended"))
    }

    /// Lets the planner know of the end of an actor.
    pub(crate) fn guard(&self, who: Who) -> EndGuard {
        EndGuard::new(who, Arc::clone(&self.ends))
    }

    pub(crate) fn tell(&self, event: Event) {
        if self.events.send(event).is_err() {
            tracing::trace!("nobody listens to events");
        }
    }

    /// Runs one call that people see: tells its start, its progress and its end.
    pub(crate) async fn observed<T, E>(
        &self,
        (addr, operation): (&Address, Operation),
        id: Option<String>,
        work: impl Future<Output = Result<T, E>>,
        id_of: impl FnOnce(&T) -> Option<String>,
    ) -> Result<T, E> {
        let _running = self.halt.count();
        let id = self.shown(addr, id).await;
        let started = std::time::Instant::now();
        self.tell(Event::Started {
            addr: addr.clone(),
            operation,
            id,
        });
        let mut work = std::pin::pin!(work);
        let mut beat = Duration::from_secs(10);
        let result = loop {
            let next = tokio::time::sleep(beat.saturating_sub(started.elapsed()));
            tokio::select! {
                biased;
                result = &mut work => break result,
                () = next => {
                    self.tell(Event::Progressed { addr: addr.clone(), operation, elapsed: beat });
                    beat = next_beat(beat);
                }
            }
        };
        let elapsed = started.elapsed();
        match &result {
            Ok(value) => {
                let id = self.shown(addr, id_of(value)).await;
                self.tell(Event::Completed {
                    addr: addr.clone(),
                    operation,
                    elapsed,
                    id,
                });
            }
            Err(_) => self.tell(Event::Failed {
                addr: addr.clone(),
                operation,
                elapsed,
            }),
        }
        result
    }
}

/// 10, 30 and 60 seconds after the start, then each minute.
fn next_beat(beat: Duration) -> Duration {
    match beat.as_secs() {
        10 => Duration::from_secs(30),
        30 => Duration::from_secs(60),
        seconds => Duration::from_secs(seconds + 60),
    }
}

pub(crate) mod errands;
mod secrets;

#[cfg(test)]
mod tests;
