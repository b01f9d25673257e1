//! A session of the actors, with the checks before its start and the delivery of its events.

mod checkout;
pub(crate) mod policies;

pub(crate) use checkout::Checkout;

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::providers::{installer, sources, used_types};
use crate::terraform::take_over::{Access, Opened};
use crate::validate;
use checkout::why_stale;
use crossbeam_channel::{Receiver, bounded, select};
use pravo_actors::{
    Applied, ApplyOptions, Installer, Job, Loaded, Options, RunError, Session, Writes,
};
use pravo_plan::Plan;
use pravo_plan::saved::Inputs;
use pravo_plan::stale::expected;
use pravo_seal::Sealed;
use pravo_spec::CachedConfig;
use pravo_spec::terraform::Backend;
use pravo_state::policy::{Policies, Role};
use pravo_state::{Address, Data, Event, StateLocation};
use pravo_store::plans::Baseline;
use pravo_store::{Locker, State, moves};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The time for which events are batched after one was delivered. Waking a thread for each would
/// slow the actors.
const EVENT_PAUSE: Duration = Duration::from_millis(10);

/// The kind of input that a run starts from, which decides the checks before it starts.
#[derive(Clone, Copy, Debug)]
pub(crate) enum StartMode<'a> {
    /// A whole specification.
    Whole,
    /// One that may lack parts: for a destroy, or while a configuration is still to be written.
    Unfinished,
    /// The part of a saved plan that has to be current.
    Saved(&'a Plan),
}

/// A running session of the engine.
pub(crate) struct Run {
    session: Option<Arc<Session>>,
    events: Receiver<Event>,
    context: Context,
    pub(crate) locker: Locker,
    pub(crate) seal: Option<Arc<Sealed>>,
    /// The records that the run began with, for a look at the stored plans.
    pub(crate) baseline: Baseline,
    lock_timeout: Duration,
    /// The recorded policies, once they are read.
    policies: RefCell<Option<Policies>>,
    /// The values that the specification read from this machine.
    pub(crate) inputs: Inputs,
    /// True if other plans have moved records of the saved plan.
    has_moved_records: bool,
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
        let mode = if options.destroy {
            StartMode::Unfinished
        } else {
            StartMode::Whole
        };
        Self::with(
            context,
            load(context, options.destroy)?,
            options,
            mode,
            cancel,
        )
    }

    /// Like [`Run::start`], with a specification that is already loaded.
    ///
    /// # Errors
    /// Fails if the state can't be opened, or a provider is missing.
    pub(crate) fn with(
        context: &Context,
        mut specification: CachedConfig,
        mut options: Options,
        mode: StartMode<'_>,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        if let Some(folder) = &specification.declarations().terraform {
            context.emit(&Event::FolderLoaded {
                types: folder.types.clone(),
            });
        }

        let clock = context.clock();
        let settings = specification.settings();
        let backend = settings.backend.clone();
        let may_take_over = options.must_last && options.writes != Writes::Nothing;
        let access = if may_take_over {
            Access::Write
        } else {
            Access::Plan
        };
        let Opened {
            state: found,
            seal,
            is_temporary,
        } = context.open_root(settings, access, Some(specification.declarations()))?;
        if is_temporary && options.must_last {
            return Err(Error::failed(
                "a plan can be saved only once pravo has its own state here; leave out -read-only",
            ));
        }

        let is_writer = seal
            .as_ref()
            .is_none_or(|it| it.acting_as(Role::Writer).is_ok());
        if options.writes == Writes::All
            && is_writer
            && !is_temporary
            && found.meta().is_some()
            && let StateLocation::Bucket(location) = &settings.state
        {
            context.bucket(location)?.expect_writes();
        }

        let will_plan = !matches!(mode, StartMode::Saved(_));
        let mut loaded = context.wait(Loaded::read(&context.locker(found.clone()), will_plan))?;
        if moves::unfinished(&loaded.records).next().is_some() {
            let locker = locker(context, found.clone(), seal.as_deref(), &mut options.writes)?;
            let finished = loaded.finish_moves(&locker, &mut options.writes);
            context.wait(finished)?;
        }
        if loaded.records.is_empty() {
            context.warn_of_state_left_behind(&specification.settings().state);
        }
        if found.meta().is_none()
            && matches!(mode, StartMode::Whole)
            && let Some(whole) = specification.language()?.as_cue()
        {
            // A wrong specification must not create a state.
            whole.expect_second_pass();
            validate::check(context, whole)?;
        }

        let installer = Installer {
            types: used_types(&specification, &loaded.records),
            ..installer(context, &specification)
        };
        let (installed, plugins) = installer.installed(
            &context.root,
            sources(context, &specification, &loaded.records),
        )?;
        let mut has_moved_records = false;
        if let StartMode::Saved(plan) = mode {
            has_moved_records = moves::as_expected(&mut loaded.records, &expected(plan));
            let reasons = why_stale(plan, &specification, &found, &loaded.records, &installed);
            if !reasons.is_empty() {
                return Err(RunError::stale(true, &reasons).into());
            }
            options.deciding_values = Some(plan.deciding_values.clone());
        }
        let locker = locker(context, found, seal.as_deref(), &mut options.writes)?;
        let inputs = context.inputs(&mut specification)?;
        let lock_timeout = options.lock_timeout;
        let (events, received) = crossbeam_channel::unbounded();
        let baseline = if will_plan {
            Baseline::of(loaded.records.clone())
        } else {
            Baseline::default()
        };
        let job = Job {
            specification: Box::new(specification),
            locker: locker.clone(),
            loaded,
            plugins: Arc::new(plugins),
            installed,
            clock,
            root: context.root.clone(),
            events,
            options: Options {
                parallelism: context.options.parallelism,
                log_mask: context.options.log_mask.clone(),
                tags: context.tags.clone(),
                inject_vars: context.inject_vars,
                local_exec: context.local_exec(),
                ..options
            },
        };
        let session = Arc::new(Session::start(job)?);
        if !cancel.attach(&session) {
            return Err(Error::failed("cancelled; nothing was changed"));
        }
        context.emit(&Event::RunStarted);
        Ok(Self {
            session: Some(session),
            events: received,
            context: context.clone(),
            locker,
            seal,
            lock_timeout,
            baseline,
            policies: RefCell::default(),
            inputs,
            has_moved_records,
            backend,
            is_temporary,
        })
    }

    fn session(&self) -> &Session {
        self.session
            .as_ref()
            .expect("the session is there until it is closed")
    }

    /// Calls the session, and delivers its events to the listener in the meantime.
    pub(crate) fn call<T>(
        &self,
        work: impl FnOnce(&Session) -> Result<T, RunError>,
    ) -> Result<T, Error> {
        let (events, context) = (&self.events, &self.context);
        let result = std::thread::scope(|scope| {
            let (_working, ended) = bounded::<()>(0);
            scope.spawn(move || {
                loop {
                    select! {
                        recv(events) -> event => match event {
                            Ok(event) => context.emit(&event),
                            Err(_) => break,
                        },
                        recv(ended) -> _ => break,
                    }
                    // The work ends this pause when it is done.
                    let _ = ended.recv_timeout(EVENT_PAUSE);
                    let gathered = events.try_iter().take(events.len());
                    gathered.for_each(|event| context.emit(&event));
                }
            });
            work(self.session())
        });
        self.deliver_events();
        Ok(result?)
    }

    /// Applies a plan.
    pub(crate) fn apply(&self, options: ApplyOptions, plan: Plan) -> Result<Applied, Error> {
        if plan.has_changes()
            || plan
                .changes
                .iter()
                .any(|it| it.moved_from().is_some() || it.extras.imported.is_some())
        {
            self.begin_changes()?;
        }
        self.call(|session| session.apply_under(options, plan))
    }

    /// Like [`Context::begin_changes`].
    pub(crate) fn begin_changes(&self) -> Result<(), Error> {
        if self.is_temporary {
            return Err(Error::failed("the state has not been taken over"));
        }
        self.context
            .begin_changes(self.backend.as_ref(), self.locker.state())
    }

    fn deliver_events(&self) {
        let events = self.events.try_iter();
        events.for_each(|event| self.context.emit(&event));
    }

    /// Reserves the nodes that a plan changes, all or none. The reservations belong to the stored plan
    /// `id`, or else to the actor.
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
    pub(crate) fn move_back(&self, plan: &Plan) -> Result<(), Error> {
        if !self.has_moved_records {
            return Ok(());
        }
        self.context.wait(async {
            let moved = self.locker.move_back(&expected(plan)).await;
            moved.map_err(|refusal| RunError::rejected("apply", &refusal))
        })
    }

    /// Returns the objects that the drifted resources of a plan had in their records when the run began.
    pub(crate) fn objects_before_drift(
        &self,
        plan: &Plan,
    ) -> Result<BTreeMap<Address, Data>, Error> {
        let drifted = Vec::from_iter(plan.changes.iter().filter(|it| it.drifted || it.gone));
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

/// Returns the locks of a run, and makes the plan of a reader read-only.
fn locker(
    context: &Context,
    state: State,
    seal: Option<&Sealed>,
    writes: &mut Writes,
) -> Result<Locker, Error> {
    if *writes != Writes::All && !state.is_sealed() && context.wants_seal() {
        *writes = Writes::Nothing;
    }
    if *writes == Writes::Nothing {
        return Ok(context.locker(state));
    }
    if *writes != Writes::All && seal.is_some_and(|seal| seal.acting_as(Role::Writer).is_err()) {
        *writes = Writes::Nothing;
        return Ok(context.locker(state));
    }
    context.writer(state)
}

/// Loads what a plan needs of the specification.
///
/// # Errors
/// Fails if that part is wrong.
pub(crate) fn load(context: &Context, destroy: bool) -> Result<CachedConfig, Error> {
    if destroy {
        context.for_destroy()
    } else {
        validate::load(context)
    }
}
