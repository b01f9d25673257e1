//! Opens ephemeral resources and calls functions when somebody reads them; keeps open what is open,
//! and closes it at the end.

use super::World;
use crate::estate::Estate;
use crate::estate::transients::{Passing, Reader, What};
use crate::evaluator::desk::{Errand, Next};
use crate::evaluator::errands::{AskErrand, Forget, Give};
use crate::node::plan::{about, name_places, not_ready, tell_warnings};
use crate::plugin::{Plugin, Problem};
use crate::provider::Ready;
use crate::run::{Class, RunError};
use pravo_plan::UsedTransient;
use pravo_provider::{CallError, Opened};
use pravo_spec::arguments;
use pravo_state::{Address, Data, Diagnostic, Entries, Event, Function, Operation, Outside};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::{Mutex, oneshot};
use tokio::task::JoinHandle;

/// How long a plugin may take to close an ephemeral resource.
const PATIENCE: Duration = Duration::from_secs(10);

/// What was done for transients since the last end.
#[derive(Default)]
pub(crate) struct Errands {
    /// By the place of the transient. Whoever comes second waits for the first.
    done: RefCell<BTreeMap<usize, Rc<Mutex<Option<Done>>>>>,
    open: RefCell<Vec<Lease>>,
    /// The places of those that were needed, each with whether it has to wait for an apply.
    used: RefCell<BTreeMap<usize, bool>>,
    opened: Cell<usize>,
    called: Cell<usize>,
}

/// What came of an errand.
struct Done {
    /// What it was done with: another configuration is another errand.
    config: Data,
    /// See [`Errand::pending`].
    pending: usize,
    value: Result<Data, RunError>,
}

/// An ephemeral resource that is open: a task renews it, and closes it when it is told to.
struct Lease {
    end: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Errands {
    /// How many ephemeral resources were opened, and functions called.
    pub(crate) fn counts(&self) -> (usize, usize) {
        (self.opened.get(), self.called.get())
    }

    fn cell(&self, place: usize) -> Rc<Mutex<Option<Done>>> {
        Rc::clone(self.done.borrow_mut().entry(place).or_default())
    }
}

impl World {
    /// Makes sure that all transients are in place that somebody reads, as far as what they are
    /// given is known.
    ///
    /// # Errors
    /// What keeps one from being opened or called.
    pub(crate) async fn run_errands(&self, reader: Reader<'_>) -> Result<(), RunError> {
        for place in self.estate.transients.of(reader) {
            self.run_errand(*place, false).await?;
        }
        Ok(())
    }

    /// Does the same for a provider instance that has to destroy a recorded object.
    ///
    /// # Errors
    /// As for [`Self::run_errands`].
    pub(crate) async fn run_errands_for_delete(&self, key: &str) -> Result<(), RunError> {
        for place in self.estate.transients.of(Reader::Instance(key)) {
            self.run_errand(*place, true).await?;
        }
        Ok(())
    }

    /// The same for all outputs.
    ///
    /// # Errors
    /// As for [`Self::run_errands`].
    pub(crate) async fn run_errands_of_outputs(&self) -> Result<(), RunError> {
        for place in 0..self.estate.outputs.len() {
            self.run_errands(Reader::Output(place)).await?;
        }
        Ok(())
    }

    /// Lists the ephemeral resources that were opened or deferred, and the functions that were
    /// called.
    pub(crate) fn used_transients(&self) -> Vec<UsedTransient> {
        let describe = |(place, deferred): (&usize, &bool)| {
            let passing = &self.estate.transients.list[*place];
            let (What::Ephemeral(offered, _) | What::Call(offered, ..)) = &passing.what else {
                return None;
            };
            Some(UsedTransient {
                address: passing.address().clone(),
                is_call: passing.is_call(),
                deferred: *deferred,
                type_name: offered.kind.to_string(),
                provider: offered.provider_key.to_string(),
                dependencies: passing.decl.dependencies.clone(),
            })
        };
        self.errands
            .used
            .borrow()
            .iter()
            .filter_map(describe)
            .collect()
    }

    /// Goes on with the estate of the next round. What was opened or called is not asked again.
    pub(crate) fn use_estate(&self, estate: Arc<Estate>) {
        let addresses = estate.transients.list.iter().map(Passing::address);
        let places: BTreeMap<&Address, usize> = addresses.zip(0..).collect();
        let before = self.estate.transients.list.iter();
        let moved: Vec<_> = before
            .map(|old| places.get(old.address()).copied())
            .collect();
        renumber(&self.errands.done, &moved);
        renumber(&self.errands.used, &moved);
        self.estate.replace(estate);
    }

    async fn run_errand(&self, place: usize, for_delete: bool) -> Result<(), RunError> {
        let ended = |_| RunError::failed("the evaluator ended");
        let cell = self.errands.cell(place);
        let mut done = cell.lock().await;
        let errand = self.evaluator.send(AskErrand { place, for_delete }).await;
        let passing = &self.estate.transients.list[place];
        let errand = match errand.map_err(ended)?? {
            Next::Run(errand) => errand,
            Next::Defer if !passing.is_call() => {
                self.errands.used.borrow_mut().insert(place, true);
                return Ok(());
            }
            Next::Defer | Next::Nothing => return Ok(()),
        };
        let is_current =
            |done: &Done| done.config == errand.config && done.pending == errand.pending;
        let value = match done.take().filter(is_current) {
            Some(done) => done.value,
            None => self.run(passing, &errand).await,
        };
        *done = Some(Done {
            config: errand.config,
            pending: errand.pending,
            value: value.clone(),
        });
        let value = value?;
        self.errands.used.borrow_mut().insert(place, false);
        let given = self.evaluator.send(Give { place, value }).await;
        Ok(given.map_err(ended)??)
    }

    async fn run(&self, passing: &Passing, errand: &Errand) -> Result<Data, RunError> {
        if self.halt.is_set() {
            let address = passing.address();
            return Err(RunError::failed(format!(
                "{address}: not looked at; the run was stopped"
            )));
        }
        let result = match &passing.what {
            What::Variable => Ok(Data::Unknown),
            What::Ephemeral(offered, _) => {
                self.open(passing.address(), &offered.kind, errand).await
            }
            What::Call(offered, _, function) => {
                let names = (offered.source.as_str(), offered.kind.as_str());
                self.call(names, function, &errand.config).await
            }
        };
        match result {
            Ok(value) => Ok(value),
            Err(problem) => Err(self.told(passing, problem).await),
        }
    }

    /// The errors of a provider, each with the transient and its place.
    async fn told(&self, passing: &Passing, problem: Problem) -> RunError {
        let address = passing.address();
        let named = problem.diagnostics().into_iter();
        let diagnostics = named.map(|mut diagnostic| {
            // One that is about an attribute gets the place of that.
            let place = passing.decl.position.as_ref();
            let place = place.filter(|_| diagnostic.attribute.is_none());
            diagnostic = about(address, diagnostic);
            if let Some(place) = place {
                let line = match diagnostic.detail.is_empty() {
                    true => "",
                    false => "\n",
                };
                diagnostic.detail.push_str(&format!("{line}    {place}"));
            }
            diagnostic
        });
        let mut error = RunError {
            class: Class::Failed,
            diagnostics: diagnostics.collect(),
        };
        name_places(self, address, &mut error).await;
        error
    }

    async fn open(&self, address: &Address, kind: &str, errand: &Errand) -> Result<Data, Problem> {
        let Some(now) = &errand.provider else {
            return Err(Problem::refused("it has no provider"));
        };
        let source = &self.estate.instances[&now.key].decl.source;
        let ready = self.provider(now, source).send(Ready).await;
        let ready = ready.map_err(|_| Problem::refused("its provider ended"))?;
        let plugin =
            ready.map_err(|problem| Problem::Refused(not_ready(&now.key, problem).diagnostics))?;
        let call = plugin.open(kind, &errand.config);
        let opened = self.observed((address, Operation::Open), None, call, |_| None);
        let Opened {
            result,
            private,
            renew_at,
            warnings,
        } = opened.await?;
        tell_warnings(self, address, warnings);
        self.errands.opened.set(self.errands.opened.get() + 1);
        let (end, ended) = oneshot::channel();
        let keeper = Keeper {
            address: address.clone(),
            kind: kind.to_owned(),
            plugin,
            private,
            events: self.events.clone(),
            outside: Arc::clone(&self.outside),
        };
        let task = tokio::task::spawn_local(keeper.keep(renew_at, ended));
        self.errands.open.borrow_mut().push(Lease { end, task });
        Ok(result)
    }

    async fn call(
        &self,
        (source, name): (&str, &str),
        function: &Function,
        config: &Data,
    ) -> Result<Data, Problem> {
        let (paths, arguments): (Vec<_>, Vec<_>) = arguments(function, config).into_iter().unzip();
        let answer = self.plugins.call(source, name, &arguments).await;
        let value = answer.map_err(|error| match error {
            CallError::Function { text, argument } => {
                let mut diagnostic = Diagnostic::error(text);
                let path = argument.and_then(|at| paths.get(at));
                diagnostic.attribute = path.map(ToString::to_string);
                Problem::Refused(vec![diagnostic])
            }
            other => other.into(),
        })?;
        self.errands.called.set(self.errands.called.get() + 1);
        Ok(Data::Map(Entries::from([("result".to_owned(), value)])))
    }

    /// Closes what is open and takes all values away: the next plan or apply asks anew.
    pub(crate) async fn end_errands(&self) {
        let leases = self.errands.open.take();
        let mut closing = Vec::new();
        for Lease { end, task } in leases {
            // A task that is gone has closed it.
            let _ = end.send(());
            closing.push(task);
        }
        for task in closing {
            if task.await.is_err() {
                tracing::error!("the keeper of an ephemeral resource ended by a panic");
            }
        }
        self.errands.done.borrow_mut().clear();
        self.errands.used.borrow_mut().clear();
        self.errands.opened.set(0);
        self.errands.called.set(0);
        if !self.estate.transients.list.is_empty() && self.evaluator.send(Forget).await.is_err() {
            tracing::debug!("the evaluator ended before ephemeral values were taken away");
        }
    }
}

/// Moves each entry to its new place, and drops those that have none.
fn renumber<T>(entries: &RefCell<BTreeMap<usize, T>>, moved: &[Option<usize>]) {
    let old = entries.take().into_iter();
    entries.replace(
        old.filter_map(|(at, entry)| Some((moved[at]?, entry)))
            .collect(),
    );
}

/// Keeps one ephemeral resource open.
struct Keeper {
    address: Address,
    kind: String,
    plugin: Arc<dyn Plugin>,
    /// What the plugin keeps of it.
    private: Option<Vec<u8>>,
    events: crossbeam_channel::Sender<Event>,
    outside: Arc<dyn Outside>,
}

impl Keeper {
    /// Renews it whenever its provider asked for that, until the end; then closes it.
    async fn keep(mut self, mut renew_at: Option<SystemTime>, mut ended: oneshot::Receiver<()>) {
        while let Some(at) = renew_at {
            tokio::select! {
                biased;
                _ = &mut ended => return self.close().await,
                () = tokio::time::sleep(self.until(at)) => renew_at = self.renew().await,
            }
        }
        // Who is gone wants it closed too.
        let _ = ended.await;
        self.close().await;
    }

    fn until(&self, at: SystemTime) -> Duration {
        let at = at
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        let now = u64::try_from(self.outside.now().unix_ms()).unwrap_or_default();
        at.saturating_sub(Duration::from_millis(now))
    }

    async fn renew(&mut self) -> Option<SystemTime> {
        match self.plugin.renew(&self.kind, self.private.clone()).await {
            Ok(renewed) => {
                self.private = renewed.private;
                self.tell(renewed.warnings);
                renewed.renew_at
            }
            Err(error) => {
                self.warn("could not be renewed", error);
                None
            }
        }
    }

    async fn close(self) {
        let call = self.plugin.close_open(&self.kind, self.private.clone());
        match tokio::time::timeout(PATIENCE, call).await {
            Ok(Ok(warnings)) => self.tell(warnings),
            Ok(Err(error)) => self.warn("could not be closed", error),
            Err(_) => {
                let text = format!("{}: its provider did not close it in time", self.address);
                self.send(Diagnostic::warning(text));
            }
        }
    }

    /// The value stays in use, so whatever goes wrong is a warning.
    fn warn(&self, what: &str, error: CallError) {
        for told in Problem::from(error).diagnostics() {
            let text = format!("{} {what}: {}", self.address, told.summary);
            self.send(Diagnostic {
                detail: told.detail,
                ..Diagnostic::warning(text)
            });
        }
    }

    fn tell(&self, warnings: Vec<Diagnostic>) {
        for warning in warnings {
            self.send(about(&self.address, warning));
        }
    }

    fn send(&self, diagnostic: Diagnostic) {
        let addr = Some(self.address.clone());
        if self
            .events
            .send(Event::Diagnosed { addr, diagnostic })
            .is_err()
        {
            tracing::trace!("nobody listens to events");
        }
    }
}
