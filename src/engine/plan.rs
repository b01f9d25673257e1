//! Makes a plan, and saves, stores or applies it.

use crate::cancel::CancelToken;
use crate::context::{Context, ContextGuard};
use crate::error::Error;
use crate::plan_file::PlanFile;
use crate::project::Project;
use crate::retry::while_locked;
use crate::run::Run;
use crate::run::policies::{self, Named};
use crate::stored::{self, PlanStore, Summary};
use pravo_actors::{ApplyOptions, Options, Writes};
use pravo_plan::saved::{Saved, Selection};
use pravo_plan::{Plan, Refresh};
use pravo_state::Address;
use pravo_state::policy::{Approved, Demand};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use crate::run::Reservation;
pub use pravo_actors::Applied as Outcome;

/// The options of a plan. Start from the default and set the fields that you need.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PlanOptions {
    /// If true, plans to destroy all managed resources.
    pub destroy: bool,
    /// Selects the records that are read from their providers, as `-refresh` does.
    pub refresh: Refresh,
    /// If true, asks the providers about every resource, as `-full` does.
    pub full: bool,
    /// The resources to destroy and create again.
    pub replace: Vec<Address>,
    /// The resources to plan, as `-only` and `-except` select them.
    pub selection: Selection,
    /// Files or directories with policies that are enforced beside the recorded ones.
    pub policies: Vec<PathBuf>,
    /// The time to wait for locks that others hold.
    pub lock_timeout: Duration,
    /// If true, writes nothing to the state. Such a plan has to be saved before it is applied.
    pub read_only: bool,
    /// Cancels the plan and its apply.
    pub cancel: CancelToken,
}

impl Default for PlanOptions {
    fn default() -> Self {
        Self {
            destroy: false,
            refresh: Refresh::default(),
            full: false,
            replace: Vec::new(),
            selection: Selection::All,
            policies: Vec::new(),
            lock_timeout: Duration::ZERO,
            read_only: false,
            cancel: CancelToken::default(),
        }
    }
}

impl PlanOptions {
    fn for_session(&self, lock_timeout: Duration) -> Options {
        Options {
            destroy: self.destroy,
            refresh: self.refresh,
            full: self.full,
            replace: self.replace.clone(),
            selection: self.selection.clone(),
            lock_timeout,
            ..Options::default()
        }
    }
}

/// The intended use of a plan. This decides what it has to contain, and what it may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The plan is only shown, so the state need not be writable.
    Show,
    /// The plan is saved to a file, so the state need not be writable.
    Save,
    /// The plan is applied at once.
    Apply,
    /// The plan is applied if somebody confirms it. A Terraform folder is not taken over before
    /// that.
    Confirm,
    /// The plan may be saved, stored or applied.
    Any,
}

/// The options for keeping a plan for a later apply.
#[derive(Clone, Copy, Debug, Default)]
pub struct SaveOptions<'a> {
    /// The file to save it to.
    pub file: Option<&'a Path>,
    /// If true, it is stored in the state, unless it has nothing to apply or approve.
    pub store: bool,
    /// The lifetime of a stored plan. The default is seven days.
    pub ttl: Option<Duration>,
    /// The time for which to reserve the nodes that it changes.
    pub reserve: Option<Duration>,
}

/// A completed step of [`Pending::keep`].
#[derive(Debug)]
pub enum SaveStep<'a> {
    /// The nodes were reserved.
    Reserved(Reservation),
    /// The file was written. This command applies it.
    Saved(&'a Path, &'a str),
    /// The plan was stored, for this long.
    Stored(&'a Summary, Duration),
}

/// Checks that a plan can be saved to a file, before the time is spent on making it.
///
/// # Errors
/// Fails if the path is no regular file in a writable directory, or ends in `.cue`.
pub fn check_file(project: &Project, path: &Path) -> Result<(), Error> {
    PlanFile::to_write(&Context::begin(project), path).map(drop)
}

/// Makes a plan that lists every node with its reasons. It can't be applied.
///
/// # Errors
/// See [`Pending::new`].
pub fn explain(project: &Project, options: &PlanOptions) -> Result<Plan, Error> {
    let context = Context::begin(project);
    while_locked(options.lock_timeout, &options.cancel, |lock_timeout| {
        let session = Options {
            explain: true,
            must_last: false,
            writes: Writes::Reads,
            ..options.for_session(lock_timeout)
        };
        Run::start(&context, session, &options.cancel)?.call(|session| session.plan())
    })
}

/// A plan that was just made, with the run that can apply it.
pub struct Pending {
    saved: Saved,
    rules: Named,
    options: PlanOptions,
    /// The purpose, or [`Purpose::Save`] for a read-only plan.
    purpose: Purpose,
    /// The approvals that the plan needs, once the policies have let it pass.
    checked: Option<Option<Demand>>,
    /// The options of the apply, once the policies and approvals allow it.
    admitted: Option<ApplyOptions>,
    has_waited: bool,
    // The run has to end before its context does.
    run: Run,
    context: ContextGuard,
}

impl Pending {
    /// Makes a plan. With `explain` it also lists the nodes that it skips.
    ///
    /// # Errors
    /// Fails if the specification is wrong, or if a provider or the state fails.
    pub fn new(
        project: &Project,
        options: &PlanOptions,
        purpose: Purpose,
        explain: bool,
    ) -> Result<Self, Error> {
        Self::in_context(Context::begin(project), options, purpose, explain)
    }

    fn in_context(
        context: ContextGuard,
        options: &PlanOptions,
        purpose: Purpose,
        explain: bool,
    ) -> Result<Self, Error> {
        let rules = policies::given(&context, &options.policies)?;
        let (purpose, writes) = match purpose {
            Purpose::Show if options.read_only => (purpose, Writes::Nothing),
            _ if options.read_only => (Purpose::Save, Writes::Nothing),
            Purpose::Show | Purpose::Save => (purpose, Writes::AllIfAllowed),
            Purpose::Apply | Purpose::Confirm | Purpose::Any => (purpose, Writes::All),
        };
        let (run, plan) = while_locked(options.lock_timeout, &options.cancel, |lock_timeout| {
            let session = Options {
                explain,
                writes,
                save: matches!(purpose, Purpose::Save | Purpose::Any),
                apply_follows: matches!(purpose, Purpose::Apply | Purpose::Confirm),
                must_last: match purpose {
                    Purpose::Show => false,
                    Purpose::Confirm => context.wants_seal(),
                    _ => true,
                },
                ..options.for_session(lock_timeout)
            };
            let run = Run::start(&context, session, &options.cancel)?;
            let plan = run.plan_with_policies(&context, &rules)?;
            Ok((run, plan))
        })?;
        Ok(Self {
            saved: Saved::new(plan, run.inputs.clone()),
            rules,
            options: options.clone(),
            purpose,
            checked: None,
            admitted: None,
            has_waited: false,
            run,
            context,
        })
    }

    /// Returns the plan, with its sensitive values.
    pub fn plan(&self) -> &Plan {
        &self.saved.plan
    }

    /// Ends the run and returns the plan.
    pub fn into_plan(self) -> Plan {
        self.saved.plan
    }

    /// Returns the warnings of the plan, for a front end that adds to them before they are saved.
    pub fn warnings_mut(&mut self) -> &mut [String] {
        &mut self.saved.plan.warnings
    }

    /// Emits the warnings of the plan.
    pub(crate) fn emit_warnings(&self) {
        let warnings = self.plan().warnings.iter();
        warnings.for_each(|warning| self.context.warn(warning));
    }

    /// Emits a warning for each open stored plan that changes a resource of this one.
    pub fn warn_of_overlaps(&self) {
        stored::warn_of_overlaps(
            &self.context,
            &self.run.locker,
            &self.run.baseline,
            self.plan(),
        );
    }

    /// Checks the plan against the policies. Returns the approvals that it needs.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] if a policy refuses it.
    pub fn check(&mut self) -> Result<Option<Demand>, Error> {
        if self.checked.is_none() {
            let (_, demand) = self.run.check(&self.context, self.plan(), &self.rules)?;
            self.checked = Some(demand);
        }
        Ok(self.checked.clone().flatten())
    }

    /// Checks that the plan may be applied now, without any approval.
    ///
    /// # Errors
    /// Returns [`Error::Refused`] or [`Error::MissingApprovals`] if it may not.
    pub fn enforce(&mut self) -> Result<(), Error> {
        self.admitted = None;
        let (context, plan) = (&self.context, self.plan());
        self.admitted = Some(
            self.run
                .enforce(context, plan, &self.rules, Approved::Unstored)?,
        );
        Ok(())
    }

    /// Reserves the nodes that the plan changes, for its actor.
    ///
    /// # Errors
    /// Returns [`Error::Locked`] if somebody else holds one of them.
    pub fn reserve(&self, span: Duration) -> Result<Reservation, Error> {
        self.run.reserve(&self.context, self.plan(), span, None)
    }

    /// Prepares for a wait of any length. It ends the plugins, whose credentials may expire, and
    /// makes the apply read the policies again.
    pub fn pause(&mut self) {
        self.has_waited = true;
        self.run.close_plugins();
    }

    /// Reserves, saves and stores a plan that the policies let pass, and reports each step. Returns
    /// the ID of a stored plan.
    ///
    /// # Errors
    /// Fails if a policy refuses the plan, or if it can't be written.
    pub fn keep(
        &mut self,
        keep: &SaveOptions<'_>,
        mut report: impl FnMut(SaveStep<'_>),
    ) -> Result<Option<String>, Error> {
        match self.purpose {
            Purpose::Save if keep.store => Err(Error::failed("a read-only plan cannot be stored")),
            Purpose::Show | Purpose::Apply | Purpose::Confirm
                if keep.store || keep.file.is_some() =>
            {
                Err(Error::failed("the plan was not made to be saved"))
            }
            _ => Ok(()),
        }?;
        let needs_approval = self.check()?.is_some();
        let (context, saved) = (&self.context, &self.saved);
        let file = keep.file.map(|path| PlanFile::to_write(context, path));
        let file = file.transpose()?;
        let store = PlanStore {
            locker: self.run.locker.clone(),
            seal: self.run.seal.clone(),
        };
        // Reads and moves are no changes, but they can only be approved in a stored plan.
        let is_stored = keep.store && (saved.plan.has_work() || needs_approval);
        let draft = is_stored.then(|| store.draft(context, saved, keep));
        let draft = draft.transpose()?;
        let id = draft.as_ref().map(|draft| draft.summary.id.clone());
        if let Some(span) = keep.reserve {
            let span = draft.as_ref().map_or(span, |draft| span.min(draft.ttl));
            let reservation = self
                .run
                .reserve(context, &saved.plan, span, id.as_deref())?;
            report(SaveStep::Reserved(reservation));
        }
        let mut write = || -> Result<(), Error> {
            if let Some((file, path)) = file.as_ref().zip(keep.file) {
                file.write(store.state(), saved)?;
                report(SaveStep::Saved(path, &file.command()));
            }
            if let Some(draft) = &draft {
                store.store(context, draft, &self.run.baseline)?;
                report(SaveStep::Stored(&draft.summary, draft.ttl));
            }
            Ok(())
        };
        let written = write();
        if let (Err(_), Some(draft)) = (&written, &draft) {
            store.end_reservations(context, &draft.summary);
        }
        written.map(|()| id)
    }

    /// Applies the plan if the policies allow it. `starting` is called once they do.
    ///
    /// # Errors
    /// Fails if nothing was changed. A later failure is returned in [`Outcome::error`].
    pub fn apply(mut self, starting: impl FnOnce(&Plan)) -> Result<Outcome, Error> {
        if matches!(self.purpose, Purpose::Show | Purpose::Save) {
            return Err(Error::failed(
                "a read-only plan cannot be applied directly; save it, and apply the file",
            ));
        }
        if self.run.is_temporary {
            self = self.with_lasting_state()?;
        }

        let has_new_policies = self.has_waited && self.run.have_policies_changed(&self.context)?;
        let options = match self.admitted.take() {
            Some(options) if !has_new_policies => options,
            _ => self
                .run
                .enforce(&self.context, self.plan(), &self.rules, Approved::Unstored)?,
        };
        starting(self.plan());
        // The old records need not stay in memory.
        self.run.baseline = Default::default();
        self.run.apply(options, self.saved.plan)
    }

    /// Takes over the state of a Terraform folder, and makes the same plan there.
    fn with_lasting_state(self) -> Result<Self, Error> {
        drop(self.run);
        let again = Self::in_context(self.context, &self.options, Purpose::Apply, false)?;

        let effects = |plan: &Plan| {
            let changes = plan.changes.iter().filter(|it| it.is_change());
            Vec::from_iter(changes.map(|it| {
                (
                    it.address.clone(),
                    it.action,
                    it.before.clone(),
                    it.after.clone(),
                )
            }))
        };
        if effects(again.plan()) != effects(&self.saved.plan) {
            return Err(Error::stale(
                "the plan has changed since it was shown; run \"pravo apply\" again",
            ));
        }
        Ok(again)
    }
}
