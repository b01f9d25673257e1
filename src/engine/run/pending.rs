//! Reads the state for a run, and checks that the run can start.
//!
//! The order matters: a wrong specification, a missing provider and a stale plan are all found
//! before a new state is created.

use super::BranchPart;
use super::access::{self, Preparation, SealStatus};
use super::{StartMode, branch, checkout, skipped};
use crate::context::Context;
use crate::error::Error;
use crate::kind::OpenedState;
use crate::providers::{installer, refuse_legacy_sources, sources, used_types};
use pravo_actors::{
    Findings, LoadedState, Options, PluginInfo, Processes, RunError, RunGoal, SkippedEffects,
    StateParts, WritePolicy, recovery,
};
use pravo_model::policy::{Policies, Role};
use pravo_model::{Event, Severity, Spelling};
use pravo_plan::{PendingTakeOver, Plan};
use pravo_spec::{CachedConfig, Settings, Specified};
use pravo_store::plans::Baseline;
use pravo_store::{Locker, moves};
use pravo_team::TrunkOptions;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A run whose state has been read.
pub(super) struct PendingRun<'a> {
    pub(super) context: &'a Context,
    pub(super) specification: CachedConfig,
    pub(super) opened: OpenedState,
    pub(super) options: Options,
    pub(super) loaded: LoadedState,
    /// The recorded policies, if a branch is compared with them.
    pub(super) policies: Policies,
    pub(super) spelling: Spelling,
    /// True if the moves of a killed command are finished only in `loaded`.
    pub(super) has_unfinished_moves: bool,
    write_policy: WritePolicy,
    mode: StartMode<'a>,
}

/// The things that the checks have found on their way.
pub(super) struct StartChecks {
    pub(super) findings: Findings,
    pub(super) installed: BTreeMap<String, PluginInfo>,
    pub(super) processes: Processes,

    pub(super) baseline: Baseline,
    pub(super) plan_with_moved_records: Option<Plan>,
    pub(super) unrecovered: Option<RunError>,
}

impl<'a> PendingRun<'a> {
    /// Reads the state.
    pub(super) fn read(
        context: &'a Context,
        specification: CachedConfig,
        opened: OpenedState,
        options: Options,
        mode: StartMode<'a>,
    ) -> Result<Self, Error> {
        let spelling = specification.spelling();
        if let Some(types) = specification.declarations().types.clone() {
            context.emit(&Event::FolderLoaded { types });
        }

        let state_parts = match mode {
            // The order matters only to a plan that marks its job as the newest.
            StartMode::Branch(BranchPart::EditsSince(_)) => StateParts::AtOnce,
            _ if mode.will_plan() => StateParts::for_plan(&options, &context.holder()),
            _ => StateParts::Records,
        };
        let reader = context.locker(opened.state.clone());
        let policies = async {
            match mode {
                StartMode::Branch(_) => reader.state().policies().await,
                _ => Ok(Policies::new()),
            }
        };
        let (mut loaded, policies) = context
            .wait(async { tokio::try_join!(LoadedState::read(&reader, state_parts), policies) })?;

        if let Some((folder, backend)) = context
            .folder()
            .zip(specification.settings().backend.as_ref())
        {
            let records = loaded.records.values().map(|it| &it.value);
            folder.refuse_lost_records(backend, &opened.state, records)?;
        }

        let mut write_policy = access::write_policy(&options, seal_status(context, &opened));
        let mut has_unfinished_moves = moves::unfinished(&loaded.records).next().is_some();

        // A killed move can leave a record at both addresses, and the old one would look removed
        // from the configuration. A plan that may not write finishes the move in memory only.
        if has_unfinished_moves && specification.declarations().conventions.carries_writes {
            moves::as_finished(&mut loaded.records);
        } else if has_unfinished_moves {
            let locker = locker_for(context, &specification, &opened, &options, write_policy)?;
            write_policy =
                context.wait(loaded.finish_moves(&locker, state_parts, write_policy, &spelling))?;
            has_unfinished_moves = false;
        }

        if loaded.records.is_empty() && mode.will_plan() {
            report_empty_state(context, specification.settings());
        }

        Ok(Self {
            context,
            specification,
            opened,
            options,
            loaded,
            policies,
            spelling,
            has_unfinished_moves,
            write_policy,
            mode,
        })
    }

    /// Checks the specification, the providers, and a saved plan or a branch.
    pub(super) fn check(&mut self) -> Result<StartChecks, Error> {
        self.check_specification()?;
        let unrecovered = self.check_recovery_files()?;
        let (installed, processes) = self.find_providers()?;

        let mut baseline = Baseline::default();
        let mut plan_with_moved_records = None;
        let mut deciding_values = None;
        let mut is_of_commit = matches!(self.mode, StartMode::Whole);
        if let StartMode::Saved(must_be_current) = self.mode {
            let plan = must_be_current();
            is_of_commit = !plan.is_destroy() && !plan.seen.scope.spares_branches();
            deciding_values = Some(plan.deciding_values.clone());
            plan_with_moved_records = checkout::check_saved(self, plan, &installed)?;
        } else {
            baseline = Baseline::of(self.loaded.records.clone());
        }

        let providers = (&installed, &processes);
        let plans_commit = self.options.goal == RunGoal::Match && self.options.trunk.is_some();
        let (branch, open_branches) = match self.mode {
            StartMode::Branch(part) => (Some(branch::find(self, part, providers)?), None),
            StartMode::Whole if plans_commit => (None, branch::find_open(self, providers)?),
            _ => (None, None),
        };
        let skipped = if is_of_commit {
            self.replay_skipped_commits()?
        } else {
            None
        };

        Ok(StartChecks {
            findings: Findings {
                write_policy: self.write_policy,
                is_state_temporary: self.opened.is_temporary,
                take_over: self.pending_take_over(),
                branch,
                open_branches,
                skipped: skipped.map(Arc::new),
                deciding_values,
            },
            installed,
            processes,
            baseline,
            plan_with_moved_records,
            unrecovered,
        })
    }

    /// A temporary state has no lineage yet. A saved plan names its place instead, so that nobody
    /// applies it to the state of another environment.
    fn pending_take_over(&self) -> Option<PendingTakeOver> {
        let backend = self.specification.settings().backend.as_ref()?;
        (self.opened.is_temporary && self.options.purpose.may_save()).then(|| PendingTakeOver {
            place: backend.place.digest(),
            lineage: None,
        })
    }

    /// Fails if a recovery file has records that the state lacks, and this plan is to be applied or
    /// kept. Any other plan warns, and returns the error for the case that it is applied after all.
    fn check_recovery_files(&self) -> Result<Option<RunError>, Error> {
        let storage = &self.context.storage;
        if storage.has_scratch_states {
            return Ok(None);
        }

        let files = recovery::Files {
            root: &self.context.root,
            spelling: &self.spelling,
            unseal: &|bytes| storage.unsealed(bytes),
        };
        let Err(error) = files.check(
            &self.context.locker(self.opened.state.clone()),
            &self.loaded,
        ) else {
            return Ok(None);
        };
        let purpose = self.options.purpose;
        let is_kept =
            purpose.applies() || purpose.may_save() || self.options.goal == RunGoal::Drift;
        if is_kept || !self.mode.will_plan() {
            return Err(error.into());
        }

        for mut diagnostic in error.diagnostics.clone() {
            diagnostic.severity = Severity::Warning;
            self.context.report(diagnostic);
        }
        Ok(Some(error))
    }

    fn check_specification(&mut self) -> Result<(), Error> {
        let context = self.context;
        let is_whole = matches!(self.mode, StartMode::Whole | StartMode::Branch(_));

        // A stray file must not make a Terraform folder look like a root with nothing to do.
        if (is_whole || self.options.destroys() && self.loaded.records.is_empty())
            && self.specification.declarations().is_empty()
            && let Some(error) = context.hidden_folder(Severity::Error)
        {
            return Err(Error::Failed(vec![error]));
        }

        // A wrong specification must not create a state.
        let is_new_state = self.opened.state.meta().is_none();
        if is_new_state && is_whole {
            let root = self.specification.language()?;
            context.kind.check_in_advance(context, root)?;
        }
        Ok(())
    }

    /// Finds the providers, also those of undeclared records, which will be destroyed.
    fn find_providers(&self) -> Result<(BTreeMap<String, PluginInfo>, Processes), Error> {
        let records = &self.loaded.records;
        let mut installer = installer(self.context, &self.specification);
        installer.types = used_types(&self.specification, records);

        let sources = sources(self.context, &self.specification, records);
        refuse_legacy_sources(self.context, &sources)?;
        let (installed, mut processes) = installer.installed(sources)?;
        processes.early = self.context.early_plugins.clone();
        Ok((installed, processes))
    }

    /// Replays the commits that a job skips, unless it has no number and asks a person.
    fn replay_skipped_commits(&mut self) -> Result<Option<SkippedEffects>, Error> {
        let holder = self.context.holder();
        let is_saved = !self.mode.will_plan();
        let is_ranked = holder.commit.is_some() || holder.sequence.is_some();
        let trunk = self.options.trunk.as_ref();
        let Some(trunk) = trunk
            .filter(|it| is_ranked && (it.is_unattended || is_saved || holder.sequence.is_some()))
        else {
            return Ok(None);
        };

        let newest = match self.loaded.newest() {
            Some(newest) => newest.clone(),
            None => self.context.wait(self.opened.state.newest())?,
        };

        // The answers that git gives before a fetch must not outlast it.
        let trunk = &TrunkOptions {
            ancestry: self.context.ancestry(),
            ..trunk.clone()
        };
        let Some(mut skipped) = skipped::replay(self, trunk, &newest)? else {
            return Ok(None);
        };

        if is_saved || self.options.limit.is_some() {
            skipped.follow_nothing();
        }
        // By now the roots before this one have dropped outputs that the skipped commits read.
        if self.options.purpose.applies() && self.context.is_one_of_many_roots() {
            skipped.trust_destroys();
        }
        Ok(Some(skipped))
    }
}

impl StartMode<'_> {
    fn will_plan(self) -> bool {
        !matches!(self, Self::Saved(_))
    }
}

/// Says where a plan that starts from no records has looked for them.
fn report_empty_state(context: &Context, settings: &Settings) {
    if let Some(backend) = &settings.backend {
        context.emit(&Event::StateIsEmpty {
            places: vec![backend.place.to_string(), settings.state.to_string()],
        });
    }
}

/// Returns the locker of a run, and creates the state if the run writes.
pub(super) fn locker_for(
    context: &Context,
    specification: &CachedConfig,
    opened: &OpenedState,
    options: &Options,
    policy: WritePolicy,
) -> Result<Locker, Error> {
    let state = opened.state.clone();
    if policy == WritePolicy::Nothing {
        return Ok(context.locker(state));
    }

    let conventions = specification.declarations().conventions;
    let seal = seal_status(context, opened);
    match access::preparation(options, conventions, seal, opened.is_temporary) {
        Preparation::Never => Ok(context.locker(state)),
        Preparation::BeforeApply => Ok(context.locker(state.for_writing_later())),
        Preparation::BeforePlan => context.storage.writer(state),
    }
}

pub(super) fn seal_status(context: &Context, opened: &OpenedState) -> SealStatus {
    match &opened.seal {
        Some(seal) if seal.acting_as(Role::Writer).is_err() => SealStatus::ReadOnly,
        _ if !opened.state.is_sealed() && context.storage.wants_seal() => SealStatus::Awaited,
        _ => SealStatus::Writable,
    }
}
