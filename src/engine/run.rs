//! Starts the actors for one plan, apply, import or drift check, and relays their events.
//!
//! `plan.rs`, `saved.rs`, `import.rs`, `drift.rs` and `why.rs` each make a [`Run`], and then use
//! [`Run::call`]. This is where blocking code meets the actors, which live on a thread of their
//! own.
//!
//! Dropping a run ends its providers.
//!
//! Read next: `run/pending.rs` reads and checks before the actors start, and `actors/session.rs`
//! runs them.

mod access;
mod apply;
mod branch;
mod checkout;
mod commits;
mod late_states;
mod pending;
pub(crate) mod policies;
mod positions;
mod reads;
mod skipped;

pub(crate) use branch::BranchPart;
pub(crate) use checkout::Checkout;
pub(crate) use skipped::find_history;

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::folder::link::take_over::sync_of;
use crate::kind::{OpenedState, StateAccess};
use crate::validate;
use access::{SealStatus, state_access, writes_later};
use crossbeam_channel::{Receiver, bounded, select};
use pending::{PendingRun, StartChecks, locker_for, seal_status};
use positions::BlockPositions;
use pravo_actors::plugin::EarlyPlugins;
use pravo_actors::{Options, RunError, Session, SessionInputs, WritePolicy};
use pravo_model::policy::{Policies, Rule};
use pravo_model::{Address, Data, Event, Spelling, StateLocation};
use pravo_plan::saved::PlanInputs;
use pravo_plan::stale::expected;
use pravo_plan::{EqualTfstate, Plan};
use pravo_seal::Sealed;
use pravo_spec::terraform::{Backend, SETTINGS_FILE, Tfstate};
use pravo_spec::{CachedConfig, Specified};
use pravo_store::Locker;
use pravo_store::plans::{Baseline, PlanCatalog};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The time for which events are batched after one was delivered. Waking a thread for each would
/// slow the actors.
const EVENT_PAUSE: Duration = Duration::from_millis(10);

/// The kind of input that a run starts from, which decides the checks before it starts.
#[derive(Clone, Copy)]
pub(crate) enum StartMode<'a> {
    /// A whole specification.
    Whole,
    /// A whole one, of which only a part is planned that git selects.
    Branch(BranchPart<'a>),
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
    cancel: CancelToken,
    /// The recorded policies, once they are read.
    policies: RefCell<Option<Policies>>,
    /// The stored plans, if they have been read together with the policies.
    pub(crate) plan_catalog: RefCell<Option<PlanCatalog>>,
    /// The rules that an earlier round of this command has recorded, which count only as declared.
    pub(crate) rules_not_yet_in_force: Vec<Rule>,
    /// The values that the specification read from this machine.
    pub(crate) inputs: PlanInputs,
    /// The saved plan, if other plans have moved its records.
    plan_with_moved_records: Option<Plan>,
    /// The error for an apply, if a recovery file has records that the state lacks.
    unrecovered: Option<RunError>,
    pub(crate) spelling: Spelling,
    positions: BlockPositions,
    /// The backend of a Terraform folder.
    backend: Option<Backend>,
    /// True if the state is only in memory, because it has not been taken over yet.
    pub(crate) is_temporary: bool,
    /// True if a plan leaves its writes to the apply.
    carries_writes: bool,
    /// True if the backend has yet to get ready for writing.
    is_unprepared: bool,
    /// True if the moves of a killed command are finished only in memory.
    has_unfinished_moves: bool,
    /// True once the listener has heard of its end.
    has_ended: bool,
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

    /// Like [`Run::start`], with the part that `-base` or `-skip-unmerged` asks for.
    ///
    /// # Errors
    /// Also fails if others have changed what the branch edits.
    pub(crate) fn start_from(
        context: &Context,
        part: Option<BranchPart<'_>>,
        options: Options,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let mode = match part {
            // A destroy needs only the providers, so a broken resource must not stand in its way.
            _ if options.destroys() => StartMode::Unfinished,
            Some(part) => StartMode::Branch(part),
            None => StartMode::Whole,
        };

        // The context holds these only weakly, so that a failed load ends their processes.
        let early_plugins = Arc::default();
        let context = &mut context.clone();
        context.early_plugins = Arc::downgrade(&early_plugins);

        validate::refuse_unread_files(context)?;
        let specification = load(context, options.destroys())?;
        let opened = open_state(context, &specification, &options)?;
        Self::with(context, specification, opened, options, mode, cancel)
    }

    /// Like [`Run::start`], with a loaded specification and an opened state.
    ///
    /// # Errors
    /// Fails if the state can't be read, a provider is missing, or a saved plan is stale.
    pub(crate) fn with(
        context: &Context,
        specification: CachedConfig,
        opened: OpenedState,
        options: Options,
        mode: StartMode<'_>,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let mut pending_run = PendingRun::read(context, specification, opened, options, mode)?;
        let start_checks = pending_run.check()?;

        // All checks have passed, so the state may be created now.
        Self::launch(pending_run, start_checks, cancel)
    }

    /// Creates the state if the run writes, and starts the actors.
    fn launch(
        pending_run: PendingRun<'_>,
        start_checks: StartChecks,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let PendingRun {
            context,
            mut specification,
            opened,
            mut options,
            loaded,
            spelling,
            has_unfinished_moves,
            ..
        } = pending_run;
        let StartChecks {
            findings,
            installed,
            processes,
            baseline,
            plan_with_moved_records,
            unrecovered,
        } = start_checks;

        let policy = findings.write_policy;
        let locker = locker_for(context, &specification, &opened, &options, policy)?;
        if matches!(specification.settings().state, StateLocation::Bucket(_)) {
            locker.state().keep_records(Some(loaded.records.clone()));
        }

        let conventions = specification.declarations().conventions;
        options.records_refresh = access::records_refresh(&options, opened.is_temporary);
        let is_unprepared = writes_later(options.purpose, conventions);
        let inputs = if context.storage.has_scratch_states {
            PlanInputs::default()
        } else {
            context.inputs(&mut specification)?
        };
        let positions = BlockPositions::new(specification.declarations());
        let location = specification.settings().state.clone();
        let backend = specification.settings().backend.clone();
        let lock_timeout = options.lock_timeout;

        let plugins = match &context.run_plugins {
            Some(given) => given.for_run(processes, &installed, &mut specification)?,
            None => Arc::new(processes),
        };

        let (sender, events) = crossbeam_channel::unbounded();
        let session_inputs = SessionInputs {
            specification: Box::new(specification),
            locker: locker.clone(),
            loaded,
            plugins,
            installed,
            clock: context.clock(),
            root: context.root.clone(),
            events: sender,
            options: with_project_options(context, options),
            findings: Arc::new(findings),
        };
        let session = Arc::new(Session::start(session_inputs)?);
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
            cancel: cancel.clone(),
            policies: RefCell::default(),
            plan_catalog: RefCell::default(),
            rules_not_yet_in_force: Vec::new(),
            inputs,
            plan_with_moved_records,
            unrecovered,
            spelling,
            positions,
            backend,
            is_temporary: opened.is_temporary,
            carries_writes: conventions.carries_writes,
            is_unprepared,
            has_unfinished_moves,
            has_ended: false,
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
            let positions = &self.positions;
            let emit = move |event| context.emit(&positions.add_to_event(event));
            scope.spawn(move || relay_events(events, &ended, emit));

            work(self.session())
        });

        self.deliver_events();
        if let Err(error) = &mut result {
            self.positions.add_to_error(error);
        }
        Ok(result?)
    }

    /// Fails if a plan would run a `local-exec` provisioner without permission.
    pub(crate) fn check_commands(&self, plan: &Plan) -> Result<(), Error> {
        if self.context.local_exec().is_none() {
            pravo_actors::refuse_commands(&plan.changes, &self.spelling)?;
        }
        Ok(())
    }

    /// Fails if the run has a pulled copy in place of the state, so that its plan can only be
    /// shown.
    pub(crate) fn refuse_copy(&self) -> Result<(), Error> {
        match &self.backend {
            Some(backend) if backend.is_copy => Err(copy_is_only_planned(&self.context)),
            _ => Ok(()),
        }
    }

    /// Says what an apply would make of Terraform's state file, unless that is as usual.
    pub(crate) fn tell_of_tfstate(&self) -> Result<(), Error> {
        self.folder().map_or(Ok(()), |(folder, backend)| {
            let state = self.locker.state();
            folder.tell_before_question(backend, &self.location, state, self.is_temporary)
        })
    }

    /// Returns the local state file that has exactly the records of this run, if there is one.
    pub(crate) fn equal_tfstate(&self) -> Result<Option<EqualTfstate>, Error> {
        let state = self.locker.state();
        let is_local = |backend: &Backend| {
            backend
                .place
                .tfstate
                .as_ref()
                .is_some_and(Tfstate::is_local)
        };
        let Some((folder, backend)) = self
            .folder()
            .filter(|(_, backend)| !self.is_temporary && is_local(backend))
        else {
            return Ok(None);
        };

        // Another apply may have begun while the records were read.
        let now = folder.current_sync(state)?;
        let digest = now
            .equal_digest()
            .filter(|it| !it.is_empty() && sync_of(state) == Some(&now));
        Ok(digest.map(|digest| EqualTfstate {
            place: backend.place.digest(),
            digest: digest.to_owned(),
        }))
    }

    /// Returns the root with its backend, if it is a Terraform folder that has one.
    fn folder(&self) -> Option<(Folder<'_>, &Backend)> {
        self.context.folder().zip(self.backend.as_ref())
    }

    /// Delivers the events that have arrived.
    fn deliver_events(&self) {
        for event in self.events.try_iter() {
            self.context.emit(&self.positions.add_to_event(event));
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
        let mut nodes: BTreeSet<Address> = plan
            .changes
            .iter()
            .filter(|change| change.needs_consent() || change.deferred())
            .map(|change| change.address.clone())
            .collect();
        nodes.extend(plan.carried.moves.values().cloned());

        let until = self.context.wait(async {
            let reserved = locker.reserve_all(&nodes, span, self.lock_timeout).await;
            reserved.map_err(|refusal| RunError::rejected("plan", &refusal, &self.spelling))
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
            moved.map_err(|refusal| RunError::rejected("apply", &refusal, &self.spelling))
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

    /// Ends the plugins and tells the listener, before another run takes the place of this one.
    pub(crate) fn end(&mut self) {
        self.close_plugins();
        self.announce_end();
    }

    fn announce_end(&mut self) {
        if !std::mem::replace(&mut self.has_ended, true) {
            self.context.emit(&Event::RunEnded);
        }
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        // A thread that cancels may hold the session at this moment, and ends it then.
        if let Some(session) = self.session.take().and_then(Arc::into_inner) {
            // The actors may hold files of other commits, which an early exit would leave behind.
            let context = &self.context;
            if context.snapshots.is_empty() && context.command_inputs.bases.is_empty() {
                session.close_without_waiting();
            }
        }
        self.deliver_events();
        self.announce_end();
    }
}

/// Opens the state. That of a Terraform folder is taken over only if the run is sure to write.
pub(crate) fn open_state(
    context: &Context,
    specification: &CachedConfig,
    options: &Options,
) -> Result<OpenedState, Error> {
    let settings = specification.settings();
    let conventions = specification.declarations().conventions;
    let access = state_access(options, conventions, context.storage.wants_seal());
    if let Some((folder, backend)) = context.folder().zip(settings.backend.as_ref())
        && backend.is_copy
    {
        if !matches!(access, StateAccess::Plan | StateAccess::Check) {
            return Err(copy_is_only_planned(context));
        }
        return folder.open_copy(backend, specification.declarations());
    }

    // Planning against a local file would create again all that the real backend has.
    if settings.backend.as_ref().is_some_and(|it| it.is_bypassed) {
        return Err(Error::failed(
            "-state is for a folder whose state is a local file; leave it out",
        ));
    }

    let opened = context.open_root(settings, access, Some(specification.declarations()))?;

    // A bucket can get ready for writing while the records are read.
    let seal = seal_status(context, &opened);
    if access::write_policy(options, seal) == WritePolicy::All
        && seal != SealStatus::ReadOnly
        && !writes_later(options.purpose, conventions)
        && opened.state.meta().is_some()
        && let StateLocation::Bucket(location) = &settings.state
    {
        context.storage.bucket(location)?.expect_writes();
    }
    Ok(opened)
}

fn copy_is_only_planned(context: &Context) -> Error {
    Error::failed(format!(
        "a plan of a copy can be neither saved nor applied; set state in \
         {SETTINGS_FILE}, and give the copy to {}",
        context.command("state import-tfstate")
    ))
}

fn with_project_options(context: &Context, options: Options) -> Options {
    Options {
        parallelism: context.options.parallelism,
        log_mask: context.options.log_mask.clone(),
        tags: context.tags.clone(),
        inject_vars: context.inject_vars,
        local_exec: context.local_exec(),
        retry_budget: context.storage.retry_budget(),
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
    if context.is_folder()
        && !pravo_spec::terraform::has_configuration_file(context.files(), &context.root)
    {
        // A directory that can't be read only looks empty, and must not get the advice to destroy.
        if let Err(error) = context.files().entries(&context.root) {
            return Err(Error::failed(format!(
                "cannot read {}: {error}",
                context.root.display()
            )));
        }
        return Err(Error::failed(format!(
            "the directory has no configuration files; write a .tf file, or destroy what the \
             state records with {}",
            context.command("destroy")
        )));
    }
    validate::load(context)
}
