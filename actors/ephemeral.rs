//! Opens ephemeral resources and calls functions when something reads them. It renews open
//! resources, and closes them at the end of a plan or apply.
//!
//! A password that a resource was given in one round is not drawn again in the next. That needs a
//! value without a lease: one that is never renewed, and whose close gets nothing to revoke.

use crate::cancellation::Cancellation;
use crate::diagnostics::{about, not_ready};
use crate::earlier_rounds::EarlierWork;
use crate::evaluator::client::EvaluatorClient;
use crate::evaluator::ephemeral::{DropEphemerals, PrepareCall, SetEphemeral};
use crate::evaluator::state::{EphemeralCall, EphemeralStep};
use crate::graph::ResourceGraph;
use crate::graph::current::CurrentGraph;
use crate::graph::ephemerals::{EphemeralKind, EphemeralReader, EphemeralValue};
use crate::plugin::PluginError;
use crate::progress::Progress;
use crate::provider::calls::{CallFunction, CloseEphemeral, OpenEphemeral, RenewEphemeral};
use crate::provider::{ProviderHandle, Providers};
use crate::run::{ErrorKind, GivenValues, RunError};
use pravo_model::{Address, ClockAndRng, Data, Diagnostic, Entries, Event, Function, Operation};
use pravo_plan::UsedEphemeral;
use pravo_provider::{CallError, Opened};
use pravo_spec::ResourceType;
use pravo_spec::arguments;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::{Mutex, oneshot};
use tokio::task::JoinHandle;

/// The time that a plugin may take to close an ephemeral resource.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Provides the values of ephemeral resources and function calls.
pub(crate) struct Ephemerals {
    graph: CurrentGraph,
    evaluator: EvaluatorClient,
    providers: Rc<Providers>,
    progress: Rc<Progress>,
    cancellation: Rc<Cancellation>,
    clock: Arc<dyn ClockAndRng>,
    earlier: Arc<EarlierWork>,
    calls: Calls,
}

/// The calls of the current plan or apply.
#[derive(Default)]
struct Calls {
    /// The results, by the index of the ephemeral value. A second caller waits for the first.
    done: RefCell<BTreeMap<usize, Rc<Mutex<Option<Done>>>>>,
    open: RefCell<Vec<Lease>>,
    /// The values that a later round can still use after they are closed.
    lasting: RefCell<GivenValues>,
    /// The indexes of the values that were needed, each with true if it is deferred to the apply.
    used: RefCell<BTreeMap<usize, bool>>,
    opened: Cell<usize>,
    called: Cell<usize>,
}

/// The result of opening an ephemeral resource or calling a function.
struct Done {
    /// Its configuration. The call is repeated if that changes.
    config: Data,
    /// See [`EphemeralCall::pending`].
    pending: usize,
    value: Result<Data, RunError>,
}

/// An open ephemeral resource. A task renews it, and closes it on request.
struct Lease {
    end: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Ephemerals {
    pub(crate) fn new(
        graph: CurrentGraph,
        evaluator: EvaluatorClient,
        providers: Rc<Providers>,
        progress: Rc<Progress>,
        cancellation: Rc<Cancellation>,
        clock: Arc<dyn ClockAndRng>,
        earlier: Arc<EarlierWork>,
    ) -> Self {
        Self {
            graph,
            evaluator,
            providers,
            progress,
            cancellation,
            clock,
            earlier,
            calls: Calls::default(),
        }
    }

    /// Returns the numbers of ephemeral resources that were opened and of functions that were
    /// called.
    pub(crate) fn counts(&self) -> (usize, usize) {
        (self.calls.opened.get(), self.calls.called.get())
    }

    /// Provides all ephemeral values that a reader needs, if their inputs are known.
    ///
    /// # Errors
    /// Fails if one can't be opened or called.
    pub(crate) async fn provide(&self, reader: EphemeralReader<'_>) -> Result<(), RunError> {
        for index in self.graph.ephemerals.of(reader) {
            self.provide_one(*index, false).await?;
        }
        Ok(())
    }

    /// Does the same for a provider instance that has to destroy a recorded object.
    ///
    /// # Errors
    /// See [`Self::provide`].
    pub(crate) async fn provide_for_delete(&self, key: &str) -> Result<(), RunError> {
        for index in self.graph.ephemerals.of(EphemeralReader::Instance(key)) {
            self.provide_one(*index, true).await?;
        }
        Ok(())
    }

    /// Does the same for all outputs.
    ///
    /// # Errors
    /// See [`Self::provide`].
    pub(crate) async fn provide_for_outputs(&self) -> Result<(), RunError> {
        for index in 0..self.graph.outputs.len() {
            self.provide(EphemeralReader::Output(index)).await?;
        }
        Ok(())
    }

    /// Lists the ephemeral resources that were opened or deferred, and the functions that were
    /// called.
    pub(crate) fn used(&self) -> Vec<UsedEphemeral> {
        let describe = |(index, deferred): (&usize, &bool)| {
            let ephemeral = &self.graph.ephemerals.list[*index];
            let (EphemeralKind::Ephemeral(resource_type, _)
            | EphemeralKind::Call(resource_type, ..)) = &ephemeral.kind
            else {
                return None;
            };
            Some(UsedEphemeral {
                address: ephemeral.address().clone(),
                is_call: ephemeral.is_call(),
                deferred: *deferred,
                type_name: resource_type.type_name.to_string(),
                provider: resource_type.provider_key.to_string(),
                dependencies: ephemeral.decl.dependencies.clone(),
            })
        };
        self.calls
            .used
            .borrow()
            .iter()
            .filter_map(describe)
            .collect()
    }

    /// Returns the values that these nodes have read, and that a later round can still use.
    pub(crate) fn given_to<'a>(&self, nodes: impl Iterator<Item = &'a Address>) -> GivenValues {
        let mut lasting = self.calls.lasting.take();
        if !lasting.0.is_empty() {
            let nodes = nodes.filter_map(|it| self.graph.index(it));
            let read = BTreeSet::from_iter(nodes.flat_map(|it| self.graph.ephemerals_sent_by(it)));
            lasting.0.retain(|address, _| read.contains(address));
        }
        lasting
    }

    /// Returns true if it is certain that a later round would get the value that this one gets.
    pub(crate) fn will_last(&self, address: &Address) -> bool {
        !self.graph.ephemerals.is_login(address)
            || self.calls.lasting.borrow().0.contains_key(address)
            || self.earlier.ephemerals.0.contains_key(address)
    }

    /// Carries the calls over to the graph of the next round, before that replaces the current one.
    pub(crate) fn renumber(&self, graph: &ResourceGraph) {
        let addresses = graph.ephemerals.list.iter().map(EphemeralValue::address);
        let indexes: BTreeMap<&Address, usize> = addresses.zip(0..).collect();
        let before = self.graph.ephemerals.list.iter();
        let moved: Vec<_> = before
            .map(|old| indexes.get(old.address()).copied())
            .collect();
        renumber(&self.calls.done, &moved);
        renumber(&self.calls.used, &moved);
    }

    async fn provide_one(&self, index: usize, for_delete: bool) -> Result<(), RunError> {
        let cell = Rc::clone(self.calls.done.borrow_mut().entry(index).or_default());
        let mut done = cell.lock().await;
        let request = self.evaluator.ask(PrepareCall { index, for_delete }).await;
        let ephemeral = &self.graph.ephemerals.list[index];
        let request = match request?? {
            EphemeralStep::Run(request) => request,
            EphemeralStep::Defer if !ephemeral.is_call() => {
                self.calls.used.borrow_mut().insert(index, true);
                return Ok(());
            }
            EphemeralStep::Defer | EphemeralStep::Nothing => return Ok(()),
        };
        let is_current =
            |done: &Done| done.config == request.config && done.pending == request.pending;
        let value = match done.take().filter(is_current) {
            Some(done) => done.value,
            None => self.run(ephemeral, &request).await,
        };
        *done = Some(Done {
            config: request.config,
            pending: request.pending,
            value: value.clone(),
        });
        let value = value?;
        self.calls.used.borrow_mut().insert(index, false);
        let given = self.evaluator.ask(SetEphemeral { index, value }).await;
        Ok(given??)
    }

    async fn run(
        &self,
        ephemeral: &EphemeralValue,
        request: &EphemeralCall,
    ) -> Result<Data, RunError> {
        if self.cancellation.is_set() {
            let address = self.graph.spell(ephemeral.address());
            return Err(RunError::failed(format!(
                "{address}: not checked, because the run was stopped"
            )));
        }
        let result = match &ephemeral.kind {
            EphemeralKind::Variable => Ok(Data::Unknown),
            EphemeralKind::Ephemeral(resource_type, _) => {
                self.open(ephemeral.address(), resource_type, request).await
            }
            EphemeralKind::Call(resource_type, _, function) => {
                self.call(
                    &resource_type.source,
                    &resource_type.type_name,
                    function,
                    &request.config,
                )
                .await
            }
        };
        match result {
            Ok(value) => Ok(value),
            Err(plugin_error) => Err(self.annotate(ephemeral, plugin_error).await),
        }
    }

    /// Adds the address and the source position of an ephemeral value to a provider's errors.
    async fn annotate(&self, ephemeral: &EphemeralValue, plugin_error: PluginError) -> RunError {
        let address = ephemeral.address();
        let named = plugin_error.diagnostics().into_iter();
        let diagnostics = named.map(|diagnostic| {
            // An error about an attribute gets the position of that attribute.
            let position = ephemeral.decl.position.as_ref();
            let position = position.filter(|_| diagnostic.attribute.is_none());
            about(address, diagnostic, &self.graph.spelling).at(position)
        });
        let mut error = RunError {
            error_kind: ErrorKind::Failed,
            diagnostics: diagnostics.collect(),
        };
        self.evaluator.add_positions(address, &mut error).await;
        error
    }

    async fn open(
        &self,
        address: &Address,
        resource_type: &ResourceType,
        request: &EphemeralCall,
    ) -> Result<Data, PluginError> {
        if let Some([config, value]) = self.earlier.ephemerals.0.get(address)
            && *config == request.config
        {
            return Ok(value.clone());
        }

        let Some(now) = &request.provider else {
            return Err(PluginError::refused("it has no provider"));
        };
        let (source, type_name) = (&resource_type.source, resource_type.type_name.as_str());
        let plugin = self.providers.of_instance(now, source).acquire().await;
        let plugin = plugin.map_err(|plugin_error| {
            let error = not_ready(&now.key, plugin_error, &self.graph.spelling);
            PluginError::Refused(error.diagnostics)
        })?;
        let call = plugin.call(OpenEphemeral {
            type_name: type_name.to_owned(),
            config: request.config.clone(),
        });
        let opened = self
            .progress
            .observed(address, Operation::Open, None, call, |_| None);
        let Opened {
            result,
            private,
            renew_at,
            warnings,
        } = opened.await?;
        self.progress.warn(address, warnings);
        self.calls.opened.set(self.calls.opened.get() + 1);

        // An object keeps what it was sent, although that is closed at the end of any apply. Only a
        // provider needs its login to be valid.
        let has_lease = renew_at.is_some() || private.as_ref().is_some_and(|it| !it.is_empty());
        if !has_lease || !self.graph.ephemerals.is_login(address) {
            let given = [request.config.clone(), result.clone()];
            let mut lasting = self.calls.lasting.borrow_mut();
            lasting.0.insert(address.clone(), given);
        }

        let (end, ended) = oneshot::channel();
        let keeper = Keeper {
            address: address.clone(),
            type_name: type_name.to_owned(),
            plugin,
            private,
            progress: Rc::clone(&self.progress),
            clock: Arc::clone(&self.clock),
        };
        let task = tokio::task::spawn_local(keeper.keep(renew_at, ended));
        self.calls.open.borrow_mut().push(Lease { end, task });
        Ok(result)
    }

    async fn call(
        &self,
        source: &str,
        name: &str,
        function: &Function,
        config: &Data,
    ) -> Result<Data, PluginError> {
        let (paths, arguments): (Vec<_>, Vec<_>) = arguments(function, config).into_iter().unzip();
        let call = CallFunction {
            name: name.to_owned(),
            arguments,
        };
        let answer = self.providers.call_function(source, call).await;
        let value = answer.map_err(|error| match error {
            CallError::Function { text, argument } => {
                let mut diagnostic = Diagnostic::error(text);
                let path = argument.and_then(|at| paths.get(at));
                diagnostic.attribute = path.map(ToString::to_string);
                PluginError::Refused(vec![diagnostic])
            }
            other => other.into(),
        })?;
        self.calls.called.set(self.calls.called.get() + 1);
        Ok(Data::Map(Entries::from([("result".to_owned(), value)])))
    }

    /// Closes all ephemeral resources and drops their values, so the next run opens them again.
    pub(crate) async fn close_all(&self) {
        let leases = self.calls.open.take();
        let mut closing = Vec::new();
        for Lease { end, task } in leases {
            // If the task has ended, it has closed the resource already.
            let _ = end.send(());
            closing.push(task);
        }
        for task in closing {
            if task.await.is_err() {
                tracing::error!("the keeper of an ephemeral resource ended by a panic");
            }
        }
        self.calls.done.borrow_mut().clear();
        self.calls.used.borrow_mut().clear();
        self.calls.lasting.take();
        self.calls.opened.set(0);
        self.calls.called.set(0);
        if !self.graph.ephemerals.list.is_empty()
            && self.evaluator.ask(DropEphemerals).await.is_err()
        {
            tracing::debug!("the evaluator stopped before the ephemeral values were dropped");
        }
    }
}

/// Moves each entry to its new index, and drops those that have none.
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
    type_name: String,
    plugin: ProviderHandle,
    /// The plugin's private data.
    private: Option<Vec<u8>>,
    progress: Rc<Progress>,
    clock: Arc<dyn ClockAndRng>,
}

impl Keeper {
    /// Renews the resource when its provider asks for that, and closes it when `ended` fires.
    async fn keep(mut self, mut renew_at: Option<SystemTime>, mut ended: oneshot::Receiver<()>) {
        while let Some(at) = renew_at {
            tokio::select! {
                biased;
                _ = &mut ended => return self.close().await,
                () = tokio::time::sleep(self.until(at)) => renew_at = self.renew().await,
            }
        }
        // A dropped sender also means that it should be closed.
        let _ = ended.await;
        self.close().await;
    }

    fn until(&self, at: SystemTime) -> Duration {
        let at = at
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        let now = u64::try_from(self.clock.now().unix_ms()).unwrap_or_default();
        at.saturating_sub(Duration::from_millis(now))
    }

    async fn renew(&mut self) -> Option<SystemTime> {
        let renew = RenewEphemeral {
            type_name: self.type_name.clone(),
            private: self.private.clone(),
        };
        match self.plugin.call(renew).await {
            Ok(renewed) => {
                self.private = renewed.private;
                self.emit_warnings(renewed.warnings);
                renewed.renew_at
            }
            Err(error) => {
                self.warn("could not be renewed", error);
                None
            }
        }
    }

    async fn close(self) {
        let call = self.plugin.call(CloseEphemeral {
            type_name: self.type_name.clone(),
            private: self.private.clone(),
        });
        match tokio::time::timeout(CLOSE_TIMEOUT, call).await {
            Ok(Ok(warnings)) => self.emit_warnings(warnings),
            Ok(Err(error)) => self.warn("could not be closed", error),
            Err(_) => {
                let text = format!(
                    "{}: its provider did not close it in time",
                    self.progress.spelling.of(&self.address)
                );
                self.send(Diagnostic::warning(text));
            }
        }
    }

    /// Reports a failure as a warning, because the value is still in use.
    fn warn(&self, what: &str, error: CallError) {
        for reported in PluginError::from(error).diagnostics() {
            let text = format!(
                "{} {what}: {}",
                self.progress.spelling.of(&self.address),
                reported.summary
            );
            let mut warning = Diagnostic::warning(text);
            warning.detail = reported.detail;
            self.send(warning);
        }
    }

    fn emit_warnings(&self, warnings: Vec<Diagnostic>) {
        for warning in warnings {
            self.send(about(&self.address, warning, &self.progress.spelling));
        }
    }

    fn send(&self, diagnostic: Diagnostic) {
        let addr = Some(self.address.clone());
        self.progress.emit(Event::Diagnosed { addr, diagnostic });
    }
}
