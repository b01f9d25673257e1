//! Starts the actors for one plan, apply, import or drift check, and relays their events.
//!
//! `plan.rs`, `saved.rs`, `import.rs`, `drift.rs` and `why.rs` each make a [`Run`], and then use
//! [`Run::call`]. This is where blocking code meets the actors, which live on a thread of their
//! own.
//!
//! The order in [`Run::with`] matters: a wrong specification, a missing provider and a stale plan
//! are all found before a new state is created. Dropping a run ends its providers.
//!
//! Read next: `actors/session.rs`.

mod branch;
mod checkout;
mod commits;
mod late_states;
pub(crate) mod policies;
mod skipped;
mod wording;

pub(crate) use checkout::Checkout;

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::providers::{installer, sources, used_types};
use crate::root::folder::Folder;
use crate::root::{Access, Opened};
use crate::validate;
use checkout::why_stale;
use crossbeam_channel::{Receiver, bounded, select};
use pravo_actors::plugin::EarlyPlugins;
use pravo_actors::{
    Applied, ApplyOptions, Job, LastCheck, Loaded, Options, Reading, RunError, Session, Writes,
};
use pravo_plan::Plan;
use pravo_plan::saved::{Inputs, Selection};
use pravo_plan::stale::expected;
use pravo_seal::Sealed;
use pravo_spec::terraform::Backend;
use pravo_spec::{CachedConfig, Settings, Specified};
use pravo_state::policy::{Policies, Role};
use pravo_state::{Address, Data, Event, Severity, Spelling, StateLocation};
use pravo_store::plans::Baseline;
use pravo_store::{Locker, moves};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use wording::Wording;

/// The time for which events are batched after one was delivered. Waking a thread for each would
/// slow the actors.
const EVENT_PAUSE: Duration = Duration::from_millis(10);

/// The kind of input that a run starts from, which decides the checks before it starts.
#[derive(Clone, Copy)]
pub(crate) enum StartMode<'a> {
    /// A whole specification.
    Whole,
    /// A whole one, of which only the edits since it left this branch are planned.
    Branch(&'a str),
    /// One that may lack parts: for a destroy, or while a configuration is still to be written.
    Unfinished,
    /// A saved plan. The function returns the part of it that has to be current. It is called after
    /// the records are read, so that it knows of every other part that has written one of them.
    Saved(&'a dyn Fn() -> Plan),
}

/// A running session of the engine.
pub(crate) struct Run {
    /// This is `None` only while the run is dropped.
    session: Option<Arc<Session>>,
    /// The processes that were started during the load, until the plugins are closed.
    early_plugins: RefCell<Option<Arc<EarlyPlugins>>>,
    events: Receiver<Event>,
    context: Context,
    /// The place of the root's state.
    pub(crate) location: StateLocation,
    pub(crate) locker: Locker,
    pub(crate) seal: Option<Arc<Sealed>>,
    /// The records that the run began with, for a look at the stored plans.
    pub(crate) baseline: Baseline,
    lock_timeout: Duration,
    /// The recorded policies, once they are read.
    policies: RefCell<Option<Policies>>,
    /// The values that the specification read from this machine.
    pub(crate) inputs: Inputs,
    /// The saved plan, if other plans have moved its records.
    plan_with_moved_records: Option<Plan>,
    pub(crate) spelling: Spelling,
    pub(crate) wording: Wording,
    /// The backend of a Terraform folder.
    backend: Option<Backend>,
    /// True if the state is only in memory, because it has not been taken over yet.
    pub(crate) is_temporary: bool,
}

impl Run {
    /// Evaluates the specification, opens the state and starts the engine.
    ///
    /// # Errors
    /// Fails if the specification is wrong, the state can't be opened, or a provider is missing.
    pub(crate) fn start(
        context: &Context,
        options: Options,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        Self::start_from(context, None, options, cancel)
    }

    /// Like [`Run::start`], with the value of `-base`.
    ///
    /// # Errors
    /// Also fails if others have changed what the branch edits.
    pub(crate) fn start_from(
        context: &Context,
        base: Option<&str>,
        options: Options,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let mode = match base {
            _ if options.destroy => StartMode::Unfinished,
            Some(reference) => StartMode::Branch(reference),
            None => StartMode::Whole,
        };
        let early_plugins = Arc::default();
        let context = &mut context.clone();
        context.early_plugins = Arc::downgrade(&early_plugins);

        let specification = load(context, options.destroy)?;
        let opened = open_state(context, &specification, &options)?;
        Self::with(context, specification, opened, options, mode, cancel)
    }

    /// Like [`Run::start`], with a loaded specification and an opened state.
    ///
    /// # Errors
    /// Fails if the state can't be read, a provider is missing, or a saved plan is stale.
    pub(crate) fn with(
        context: &Context,
        mut specification: CachedConfig,
        opened: Opened,
        mut options: Options,
        mode: StartMode<'_>,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let types = specification.declarations().types.clone();
        let spelling = Spelling {
            syntax: context.kind.syntax(),
            types: types.clone().unwrap_or_default(),
        };
        if let Some(types) = types {
            context.emit(&Event::FolderLoaded { types });
        }

        let will_plan = !matches!(mode, StartMode::Saved(_));
        let reading = if will_plan {
            Reading::for_plan(&options, &context.holder())
        } else {
            Reading::Records
        };
        let mut loaded = read_state(context, &opened, reading, &mut options.writes)?;
        if loaded.records.is_empty() && will_plan {
            report_empty_state(context, specification.settings());
        }

        // A stray file must not make a Terraform folder look like a root with nothing to do.
        let is_whole = matches!(mode, StartMode::Whole | StartMode::Branch(_));
        if (is_whole || options.destroy && loaded.records.is_empty())
            && specification.declarations().is_empty()
            && let Some(error) = context.hidden_folder(Severity::Error)
        {
            return Err(Error::Failed(vec![error]));
        }

        // A wrong specification must not create a state.
        let is_new_state = opened.state.meta().is_none();
        if is_new_state && is_whole {
            context
                .kind
                .check_in_advance(context, specification.language()?)?;
        }

        // Records that are no longer declared need their providers too, to be destroyed.
        let mut installer = installer(context, &specification);
        installer.types = used_types(&specification, &loaded.records);
        let sources = sources(context, &specification, &loaded.records);
        let (installed, mut plugins) = installer.installed(sources)?;
        plugins.early = context.early_plugins.clone();

        let wording = Wording::new(&spelling, specification.declarations(), &loaded.records);
        let location = specification.settings().state.clone();
        let mut plan_with_moved_records = None;
        let mut baseline = Baseline::default();
        if let StartMode::Saved(must_be_current) = mode {
            let plan = must_be_current();

            // Another plan may have moved records since. That alone does not make this one stale.
            let has_moved_records = moves::as_expected(&mut loaded.records, &expected(&plan));

            let reasons = why_stale(
                &plan,
                &specification,
                &opened.state,
                &loaded.records,
                &installed,
            );
            if !reasons.is_empty() {
                let mut error = RunError::stale(true, &reasons);
                wording.error(&mut error);
                return Err(error.into());
            }
            late_states::ask_for(context, &plan, &loaded.records, &installed);
            context.check_outputs(&location, true)?;
            options.deciding_values = Some(plan.deciding_values.clone());
            plan_with_moved_records = has_moved_records.then_some(plan);
        } else {
            baseline = Baseline::of(loaded.records.clone());
        }

        if let StartMode::Branch(reference) = mode {
            let state = &opened.state;
            let edits =
                branch::compare(context, &specification, reference, state, &loaded.records)?;
            options.branch = Some(Arc::new(edits));
        }

        // Nobody reads the plan of such a job, and a saved one was made without the skipped commits.
        let is_numbered = context.holder().sequence.is_some();
        let is_whole_root = matches!(options.selection, Selection::All) && options.branch.is_none();
        if let Some(trunk) = &options.trunk
            && is_whole_root
            && (trunk.is_unattended || is_numbered && !will_plan)
        {
            let newest = match loaded.newest() {
                Some(newest) => newest.clone(),
                None => context.wait(opened.state.newest())?,
            };
            let job = skipped::Job {
                context,
                trunk,
                specification: &specification,
                installed: &installed,
                records: &loaded.records,
            };
            options.skipped = job.replay_skipped(&newest).map(Arc::new);
        }

        // All checks have passed, so the state may be created now.
        let locker = locker_for(context, &opened, &mut options.writes)?;
        let inputs = if context.has_scratch_states {
            Inputs::default()
        } else {
            context.inputs(&mut specification)?
        };
        let backend = specification.settings().backend.clone();
        let lock_timeout = options.lock_timeout;

        let plugins = match &context.run_plugins {
            Some(shared) => shared.for_run(plugins, &installed, &mut specification)?,
            None => Arc::new(plugins),
        };

        let (sender, events) = crossbeam_channel::unbounded();
        let job = Job {
            specification: Box::new(specification),
            locker: locker.clone(),
            loaded,
            plugins,
            installed,
            clock: context.clock(),
            root: context.root.clone(),
            events: sender,
            options: with_project_options(context, options),
        };
        let session = Arc::new(Session::start(job)?);
        if !cancel.attach(&session) {
            return Err(Error::failed("cancelled; nothing was changed"));
        }
        context.emit(&Event::RunStarted);

        Ok(Self {
            session: Some(session),
            early_plugins: context.early_plugins.upgrade().into(),
            events,
            context: context.clone(),
            location,
            locker,
            seal: opened.seal,
            baseline,
            lock_timeout,
            policies: RefCell::default(),
            inputs,
            plan_with_moved_records,
            spelling,
            wording,
            backend,
            is_temporary: opened.is_temporary,
        })
    }

    pub(crate) fn session(&self) -> &Session {
        self.session
            .as_ref()
            .expect("the session is there until it is closed")
    }

    /// Calls the session, and delivers its events to the listener in the meantime.
    pub(crate) fn call<T>(
        &self,
        work: impl FnOnce(&Session) -> Result<T, RunError>,
    ) -> Result<T, Error> {
        let mut result = std::thread::scope(|scope| {
            // The sender is dropped when the work returns or panics, and that ends the relay.
            let (_working, ended) = bounded(0);
            let events = &self.events;
            let context = &self.context;
            let wording = &self.wording;
            let emit = move |event| context.emit(&wording.event(event));
            scope.spawn(move || relay_events(events, &ended, emit));

            work(self.session())
        });

        self.deliver_events();
        if let Err(error) = &mut result {
            self.wording.error(error);
        }
        Ok(result?)
    }

    /// Applies a plan.
    pub(crate) fn apply(&self, mut options: ApplyOptions, plan: Plan) -> Result<Applied, Error> {
        // Other roots may change while this one waits for its locks.
        if !self.lock_timeout.is_zero() {
            let context = self.context.clone();
            let own = self.location.clone();
            let is_saved = options.later.is_some();
            options.last_check = Some(LastCheck(Box::new(move || {
                context.check_outputs(&own, is_saved)
            })));
        }
        let moves_or_imports = plan
            .changes
            .iter()
            .any(|it| it.moved_from().is_some() || it.extras.imported.is_some());
        let drift = BTreeMap::from_iter(plan.drift.iter().map(|it| (it.address.clone(), it.gone)));
        if plan.has_changes() || moves_or_imports || !drift.is_empty() {
            self.begin_changes()?;
        }
        if let Some((folder, backend)) = self.folder().filter(|_| !self.is_temporary) {
            folder.note_place(backend, self.locker.state())?;
        }

        let mut applied = self.call(|session| session.apply_under(options, plan))?;
        if let Some(error) = &mut applied.error {
            self.wording.error(error);
        }
        applied.left = applied.left.map(|names| self.wording.text(&names));
        if applied.error.is_none() && !drift.is_empty() {
            self.accept_drift(&drift)?;
        }
        Ok(applied)
    }

    /// Accepts the drift of resources, each given with true if it was gone. One that an apply has
    /// mended since is left alone.
    fn accept_drift(&self, drift: &BTreeMap<Address, bool>) -> Result<(), Error> {
        let records = self.context.wait(self.locker.state().records())?;
        let unchanged = records
            .values()
            .filter(|it| it.is_marked() && drift.get(&it.addr) == Some(&it.gone));
        let unchanged = unchanged.map(|it| it.as_ref().clone()).collect();
        self.context.wait(self.locker.accept_drift(unchanged))
    }

    /// Notes that the state of a Terraform folder is about to get ahead of Terraform's own.
    pub(crate) fn begin_changes(&self) -> Result<(), Error> {
        if self.is_temporary {
            return Err(Error::failed("the state has not been taken over"));
        }
        match self.folder() {
            Some((folder, backend)) => folder.begin_changes(backend, self.locker.state()),
            None => Ok(()),
        }
    }

    /// Returns the root with its backend, if it is a Terraform folder that has one.
    fn folder(&self) -> Option<(Folder<'_>, &Backend)> {
        self.context.folder().zip(self.backend.as_ref())
    }

    /// Delivers the events that have arrived.
    fn deliver_events(&self) {
        for event in self.events.try_iter() {
            self.context.emit(&self.wording.event(event));
        }
    }

    /// Reserves the nodes that a plan changes, all or none. The reservations belong to the stored
    /// plan `id`, or else to the actor.
    ///
    /// # Errors
    /// Fails if one of them is locked.
    pub(crate) fn reserve(
        &self,
        plan: &Plan,
        span: Duration,
        id: Option<&str>,
    ) -> Result<(), Error> {
        let locker = match id {
            Some(id) => self.locker.for_plan(id),
            None => self.locker.clone(),
        };
        let nodes: BTreeSet<Address> = plan
            .changes
            .iter()
            .filter(|change| change.needs_consent() || change.deferred())
            .map(|change| change.address.clone())
            .collect();

        let until = self.context.wait(async {
            let reserved = locker.reserve_all(&nodes, span, self.lock_timeout).await;
            reserved.map_err(|refusal| RunError::rejected("plan", &refusal))
        })?;

        self.context.emit(&Event::Reserved {
            nodes: nodes.len(),
            until,
        });
        Ok(())
    }

    /// Moves the records of a saved plan back to where it expects them.
    ///
    /// # Errors
    /// Fails if one of them is locked.
    pub(crate) fn move_back(&self) -> Result<(), Error> {
        let Some(plan) = &self.plan_with_moved_records else {
            return Ok(());
        };
        self.context.wait(async {
            let moved = self.locker.move_back(&expected(plan)).await;
            moved.map_err(|refusal| RunError::rejected("apply", &refusal))
        })
    }

    /// Returns the objects that the drifted resources of a plan had in their records when the run
    /// began.
    pub(crate) fn objects_before_drift(
        &self,
        plan: &Plan,
    ) -> Result<BTreeMap<Address, Data>, Error> {
        let entries = plan.changes.iter().chain(&plan.drift);
        let drifted = Vec::from_iter(entries.filter(|it| it.drifted || it.gone));
        if drifted.is_empty() {
            return Ok(BTreeMap::new());
        }

        let records = self
            .context
            .wait(self.baseline.records(self.locker.state()))?;
        let objects = drifted.into_iter().filter_map(|change| {
            let record = records
                .get(&change.address)
                .or_else(|| records.get(change.moved_from()?))?;
            let object = record.attributes.data(&change.schema.implied_type()).ok()?;
            Some((change.address.clone(), object))
        });
        Ok(objects.collect())
    }

    /// Ends the plugins. An apply starts them again.
    pub(crate) fn close_plugins(&self) {
        self.session().close_plugins();
        self.early_plugins.take();
        self.deliver_events();
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        // A thread that cancels may hold the session at this moment, and ends it then.
        if let Some(session) = self.session.take().and_then(Arc::into_inner) {
            session.close_without_waiting();
        }
        self.deliver_events();
        self.context.emit(&Event::RunEnded);
    }
}

/// Opens the state. That of a Terraform folder is taken over if the run's results have to last.
pub(crate) fn open_state(
    context: &Context,
    specification: &CachedConfig,
    options: &Options,
) -> Result<Opened, Error> {
    let settings = specification.settings();
    if settings.backend.as_ref().is_some_and(|it| it.is_bypassed) {
        return Err(Error::failed(
            "-state is for a folder whose state is a local file; leave it out",
        ));
    }

    let may_take_over = options.must_last && options.writes != Writes::Nothing;
    let access = if may_take_over {
        Access::Write
    } else {
        Access::Plan
    };

    let opened = context.open_root(settings, access, Some(specification.declarations()))?;
    if opened.is_temporary && options.must_last {
        return Err(Error::failed(
            "a plan can be saved only once pravo has its own state here; leave out -read-only",
        ));
    }

    // A bucket can get ready for writing while the records are read.
    let will_write = options.writes == Writes::All && may_write(&opened) && !opened.is_temporary;
    if will_write
        && opened.state.meta().is_some()
        && let StateLocation::Bucket(location) = &settings.state
    {
        context.bucket(location)?.expect_writes();
    }
    Ok(opened)
}

/// Says where a plan that starts from no records has looked for them.
fn report_empty_state(context: &Context, settings: &Settings) {
    match &settings.backend {
        None => context.warn_of_state_left_behind(&settings.state),
        Some(backend) => context.emit(&Event::StateIsEmpty {
            places: vec![backend.place.to_string(), settings.state.to_string()],
        }),
    }
}

/// Reads the records, and finishes the moves of a command that was killed.
fn read_state(
    context: &Context,
    opened: &Opened,
    reading: Reading,
    writes: &mut Writes,
) -> Result<Loaded, Error> {
    let reader = context.locker(opened.state.clone());
    let mut loaded = context.wait(Loaded::read(&reader, reading))?;

    if moves::unfinished(&loaded.records).next().is_some() {
        let locker = locker_for(context, opened, writes)?;
        context.wait(loaded.finish_moves(&locker, reading, writes))?;
    }
    Ok(loaded)
}

/// Returns the locker of a run, and creates the state if the run writes. A run that need not write
/// becomes read-only where it may not.
fn locker_for(context: &Context, opened: &Opened, writes: &mut Writes) -> Result<Locker, Error> {
    let state = opened.state.clone();

    let awaits_seal = !state.is_sealed() && context.wants_seal();
    if *writes != Writes::All && (awaits_seal || !may_write(opened)) {
        *writes = Writes::Nothing;
    }

    match writes {
        Writes::Nothing => Ok(context.locker(state)),
        _ => context.writer(state),
    }
}

/// Returns false for a mere reader of a sealed state.
fn may_write(opened: &Opened) -> bool {
    opened
        .seal
        .as_ref()
        .is_none_or(|seal| seal.acting_as(Role::Writer).is_ok())
}

fn with_project_options(context: &Context, options: Options) -> Options {
    Options {
        parallelism: context.options.parallelism,
        log_mask: context.options.log_mask.clone(),
        tags: context.tags.clone(),
        inject_vars: context.inject_vars,
        local_exec: context.local_exec(),
        ..options
    }
}

/// Passes events to the listener until `ended` is closed: the first at once, and the rest in
/// batches.
fn relay_events(events: &Receiver<Event>, ended: &Receiver<()>, emit: impl Fn(Event)) {
    loop {
        select! {
            recv(events) -> event => match event {
                Ok(event) => emit(event),
                Err(_) => return,
            },
            recv(ended) -> _ => return,
        }

        // The end of the work cuts this pause short.
        let _ = ended.recv_timeout(EVENT_PAUSE);
        for event in events.try_iter().take(events.len()) {
            emit(event);
        }
    }
}

/// Loads what a plan needs of the specification.
///
/// # Errors
/// Fails if that part is wrong.
pub(crate) fn load(context: &Context, destroy: bool) -> Result<CachedConfig, Error> {
    if destroy {
        return context.for_destroy();
    }

    // A caller may take any directory for a folder, and an empty one would plan to destroy all.
    if context.is_folder() && !pravo_spec::terraform::has_configuration_file(&context.root) {
        return Err(Error::failed(
            "the directory has no configuration files; write a .tf file, or destroy what the state \
             records with \"pravo destroy\"",
        ));
    }
    validate::load(context)
}
