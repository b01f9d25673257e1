//! Evaluates a checkout with the records, to tell its own work from that of other branches.

use super::commits::{self, SECRETS_FILE};
use super::pending::PendingRun;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{MergeBase, Snapshot, checkout_of};
use pravo_actors::branch::{
    Branch, BranchComparison, ChangedFiles, CommitConfig, ComparedRecords, ConfigRole,
    MainCheckout, OutsideValues, Recorded,
};
use pravo_actors::{PluginInfo, Processes, applied_records};
use pravo_model::branch::BranchName;
use pravo_model::policy::Policies;
use pravo_model::text::one_line;
use pravo_model::transaction::short_hash;
use pravo_model::{Diagnostic, Mode, NewestJobMark, Outputs};
use pravo_plan::saved::Selection;
use pravo_spec::{CachedConfig, Specified};
use pravo_team::{JobOrder, Refusal, Scope};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

/// The part of a root that git selects for a plan.
#[derive(Clone, Copy)]
pub(crate) enum BranchPart<'a> {
    /// The edits since the checkout has left this branch.
    EditsSince(&'a str),
    /// All but the work of branches that are neither merged nor among these closed ones.
    Merged(&'a [String]),
}

/// The installed providers, which may have to upgrade records for the comparison.
pub(super) type Providers<'a> = (&'a BTreeMap<String, PluginInfo>, &'a Processes);

/// The parts of a state that a checkout is compared with.
struct Compared {
    records: ComparedRecords,
    outputs: Outputs,
    policies: Policies,
    newest: NewestJobMark,
}

impl Compared {
    fn read(pending_run: &PendingRun<'_>, policies: Policies) -> Result<Self, Error> {
        let (context, state) = (pending_run.context, &pending_run.opened.state);
        let loaded = &pending_run.loaded;
        let outputs = match loaded.outputs() {
            Some(outputs) => outputs.cloned(),
            None => context.wait(state.outputs())?,
        };

        // A job outside of git has not read the mark.
        let newest = match loaded.newest() {
            Some(newest) if context.holder().commit.is_some() => newest.clone(),
            _ => context.wait(state.newest())?,
        };
        Ok(Self {
            records: ComparedRecords::new(applied_records(&loaded.records)),
            outputs: outputs.unwrap_or_default(),
            policies,
            newest,
        })
    }

    fn upgrade(
        &mut self,
        pending_run: &PendingRun<'_>,
        providers: Providers<'_>,
    ) -> Result<(), Error> {
        let (installed, processes) = providers;

        // A process that was started early belongs to the actors.
        let mut processes = processes.clone();
        processes.early = Default::default();
        Ok(self
            .records
            .upgrade(installed, &processes, &pending_run.spelling)?)
    }

    fn recorded<'a>(&'a self, pending_run: &'a PendingRun<'_>) -> Recorded<'a> {
        Recorded {
            state: &pending_run.opened.state,
            records: &self.records.stored,
            outputs: &self.outputs,
            policies: &self.policies,
            newest: &self.newest,
        }
    }
}

/// Finds a part. The specification is left as it is for the plan.
///
/// # Errors
/// Fails if git can't tell the part, or if others have changed what a branch edits.
pub(super) fn find(
    pending_run: &PendingRun<'_>,
    part: BranchPart<'_>,
    providers: Providers<'_>,
) -> Result<Branch, Error> {
    let context = pending_run.context;
    let mut compared = Compared::read(pending_run, pending_run.policies.clone())?;
    let upgraded = compared.upgrade(pending_run, providers);

    match part {
        BranchPart::EditsSince(reference) => {
            upgraded?;
            find_edits(pending_run, &compared, reference)
        }
        // Main plans all nodes anyway, and its configured providers upgrade the records for that.
        BranchPart::Merged(closed) => {
            let Some(top) =
                checkout_of(&context.root).filter(|_| context.holder().commit.is_some())
            else {
                return Err(Error::failed(
                    "-skip-unmerged needs a git checkout with a commit, to tell which branches are \
                     merged; run it in a clone of the main branch",
                ));
            };
            let is_shallow = context.git().is_shallow();
            let checkout = MainCheckout {
                closed: closed.iter().cloned().collect(),
                is_shallow: is_shallow.map_err(|it| format!("-skip-unmerged: {it}"))?,
                selection: pending_run.options.selection.clone(),
                objection: objection_to_main(pending_run, &compared.newest),
                ..main_checkout(context, top)
            };
            find_merged_work(pending_run, &compared, checkout)
        }
    }
}

/// Finds the work of unmerged branches for a plan that does not leave it out. Returns `None` if no
/// branch has written the state.
///
/// # Errors
/// Fails if the state can't be read.
pub(super) fn find_open(
    pending_run: &PendingRun<'_>,
    providers: Providers<'_>,
) -> Result<Option<Branch>, Error> {
    let (context, loaded) = (pending_run.context, &pending_run.loaded);
    let has_logged_notes = loaded.newest().is_some_and(|it| it.settled.is_some());
    if !has_logged_notes && loaded.records.values().all(|it| it.branch_note().is_none()) {
        return Ok(None);
    }

    let policies = context.wait(pending_run.opened.state.policies())?;
    let mut compared = Compared::read(pending_run, policies)?;
    // The plan itself reports a record that can't be upgraded.
    compared.upgrade(pending_run, providers).ok();

    let top = checkout_of(&context.root);
    let checkout = MainCheckout {
        name: branch_name(context, top.and_then(|_| context.git().current_branch())),
        ..main_checkout(context, top.unwrap_or(&context.root))
    };
    find_merged_work(pending_run, &compared, checkout).map(Some)
}

fn objection_to_main(pending_run: &PendingRun<'_>, newest: &NewestJobMark) -> Option<Refusal> {
    let trunk = pending_run
        .options
        .trunk
        .as_ref()
        .filter(|it| !it.allows_older)?;
    let holder = &pending_run.context.holder();
    JobOrder { trunk, holder }.objection(newest, Scope::Main)
}

/// Describes the checkout in the directory `top` as that of main.
fn main_checkout(context: &Context, top: &Path) -> MainCheckout {
    MainCheckout {
        commit: context.holder().commit,
        name: None,
        closed: BTreeSet::new(),
        bases: BTreeMap::new(),
        is_shallow: false,
        objection: None,
        files: ChangedFiles {
            untracked: BTreeSet::new(),
            top: top.to_owned(),
            root: context.root.clone(),
            edited: BTreeSet::new(),
            outdated: BTreeSet::new(),
            may_edit_values: false,
        },
        selection: Selection::All,
    }
}

fn find_merged_work(
    pending_run: &PendingRun<'_>,
    compared: &Compared,
    mut checkout: MainCheckout,
) -> Result<Branch, Error> {
    let (context, recorded) = (pending_run.context, compared.recorded(pending_run));

    // A change that only follows a planned output of another root is no edit of this one.
    let specification = context.without_planned_outputs().cached_config()?;
    let (files, records) = (&checkout.files, &compared.records);
    let own = evaluate(
        pending_run,
        context,
        specification,
        records,
        files,
        ConfigRole::Main,
    )?;

    let bases = own
        .bases_in_doubt(&records.stored)
        .into_iter()
        .filter_map(|commit| {
            let config = config_at(pending_run, &commit, records, files, ConfigRole::Main)?;
            Some((commit, config))
        });
    checkout.bases = bases.collect();
    context.wait(Branch::of_merged_work(
        own,
        checkout,
        recorded,
        context.ancestry(),
    ))
}

fn find_edits(
    pending_run: &PendingRun<'_>,
    compared: &Compared,
    reference: &str,
) -> Result<Branch, Error> {
    let (context, records) = (pending_run.context, &compared.records);
    let recorded = compared.recorded(pending_run);
    let flag = format!("-base {}", one_line(reference));
    let base = find_base(context, &pending_run.specification, reference);
    let base = base.map_err(|it| format!("{flag}: {it}"))?;
    let origin = &base.origin;

    let mut specification = context.cached_config()?;
    let outside = outside_values(context, &mut specification, &base);
    let own = evaluate(
        pending_run,
        context,
        specification,
        records,
        &origin.files,
        ConfigRole::Branch,
    )?;

    let was = evaluate_commit(
        pending_run,
        &base.snapshot,
        records,
        &origin.files,
        ConfigRole::Base(&outside),
    );
    base.snapshot
        .check()
        .map_err(|it| format!("{flag}: {it}"))?;
    let commit = short_hash(&origin.base);
    let was = was.map_err(|error| {
        let summary = format!("{flag}: the commit {commit} can't be evaluated here:");
        let causes = commits::masked_errors(context, &error);
        let diagnostic = Diagnostic::error(summary).with_causes(&causes);
        let help = "this is an error of the base; plan without -base, which shows all that is not \
                    applied yet";
        Error::Failed(vec![diagnostic.with_help(help)])
    })?;

    // Without a base, each record would pass for the work of others, and no edit would show.
    let mut resources = records
        .stored
        .values()
        .filter(|it| it.mode == Mode::Managed);
    if was.is_none() && !resources.all(|it| origin.has_written(it)) {
        let summary = format!(
            "{flag}: the commit {commit} has no root for this state in this directory, but the \
             state has resources"
        );
        let help = "plan without -base; rename a root or move its state in a commit of its own";
        return Err(Error::Failed(vec![
            Diagnostic::error(summary).with_help(help),
        ]));
    }

    let was = was.unwrap_or_default();
    let comparison = BranchComparison::new(was, own, origin.clone(), recorded, context.ancestry());
    let mut comparison = context.wait(comparison)?;
    limit_own_work(pending_run, &base, records, &mut comparison);
    context.wait(comparison.finish(recorded))
}

/// Keeps a branch from owning work that is newer than the checkout, or already merged.
fn limit_own_work(
    pending_run: &PendingRun<'_>,
    base: &MergeBase,
    records: &ComparedRecords,
    comparison: &mut BranchComparison,
) {
    let context = pending_run.context;
    if let Some(head) = context.holder().commit {
        comparison.leave_later_commits(&head.hash, &*context.ancestry());
    }
    if base.origin.is_current || !comparison.may_undo_merged_work() {
        return;
    }

    // If the tip can't be evaluated here, the branch is told to rebase.
    let config = config_at(
        pending_run,
        &base.tip,
        records,
        &base.origin.files,
        ConfigRole::Branch,
    );
    comparison.leave_merged_work(base.tip.clone(), config.as_ref(), context.ancestry());
}

/// Returns the configuration of another commit, if the clone has it and it can be evaluated here.
fn config_at(
    pending_run: &PendingRun<'_>,
    commit: &str,
    records: &ComparedRecords,
    files: &ChangedFiles,
    role: ConfigRole<'_>,
) -> Option<CommitConfig> {
    let context = pending_run.context;
    let snapshot = context
        .snapshots
        .of(&context.git().at_top().ok()?, commit)
        .ok()?;
    let config = evaluate_commit(pending_run, &snapshot, records, files, role).ok()?;
    Some(config.unwrap_or_default())
}

/// Evaluates another commit. Returns `None` if it has no root for this state.
fn evaluate_commit(
    pending_run: &PendingRun<'_>,
    snapshot: &Arc<Snapshot>,
    records: &ComparedRecords,
    files: &ChangedFiles,
    role: ConfigRole<'_>,
) -> Result<Option<CommitConfig>, Error> {
    let (context, root) = (pending_run.context, &pending_run.specification);

    // All that a planned output of another root reaches then differs between the two texts.
    let of_commit = context
        .without_planned_outputs()
        .for_snapshot(Arc::clone(snapshot));
    let found = commits::load(&of_commit)?.filter(|it| commits::have_same_state(context, root, it));
    found
        .map(|it| evaluate(pending_run, &of_commit, it, records, files, role))
        .transpose()
}

/// Evaluates a specification with the providers of the checkout, whatever it asks for.
fn evaluate(
    pending_run: &PendingRun<'_>,
    context: &Context,
    specification: CachedConfig,
    records: &ComparedRecords,
    files: &ChangedFiles,
    role: ConfigRole<'_>,
) -> Result<CommitConfig, Error> {
    let installed = commits::providers_for(
        context,
        &pending_run.specification,
        &specification,
        &records.stored,
    )?;
    Ok(CommitConfig::read(
        Box::new(specification),
        installed,
        records,
        files,
        role,
        context.now(),
    )?)
}

fn find_base(context: &Context, root: &CachedConfig, reference: &str) -> Result<MergeBase, String> {
    let with_advice = |problem| format!("{problem}; no edit would show, so plan without -base");
    commits::refuse_cached_root(context).map_err(with_advice)?;

    let git = context.git();
    let bases = &context.command_inputs.bases;
    let mut base = bases.find(&git, &context.root, reference)?;
    commits::refuse_generated_sources(context, root, |it| base.snapshot.shares(it))
        .map_err(with_advice)?;

    // Each clone has its own copy of the base's branch, so that name identifies no work.
    let is_base = |name: &String| reference == name || reference.ends_with(&format!("/{name}"));
    let current = base.current_branch.clone().filter(|it| !is_base(it));
    base.origin.name = branch_name(context, current);
    Ok(base)
}

/// Returns the name that `PRAVO_BRANCH` gives, or else that of git's `current` branch.
fn branch_name(context: &Context, current: Option<String>) -> Option<BranchName> {
    let (holder, given) = (context.holder(), context.given_branch());
    Some(BranchName {
        actor: holder.who().to_owned(),
        // Two people may well have the same name in git, and give the same reason.
        reason: holder.reason.clone().filter(|_| given.is_some()),
        name: given.or(current)?,
    })
}

/// Returns the values that come from a flag, the environment or a file that git does not have.
fn outside_values(
    context: &Context,
    specification: &mut CachedConfig,
    base: &MergeBase,
) -> OutsideValues {
    let files = &base.origin.files;
    let is_outside = |path: &str| {
        files
            .path_of(path)
            .is_none_or(|it| base.snapshot.shares(&it))
    };

    if let Some(folder) = specification.evaluated().and_then(|it| it.as_terraform()) {
        let assigned = folder.evaluation().configuration().assigned_variables();
        let outside = assigned.filter(|(_, file)| file.is_none_or(is_outside));
        return OutsideValues {
            variables: outside.map(|(name, _)| name.to_owned()).collect(),
            of_any_node: None,
        };
    }

    // In CUE any resource may use them, so they count only if the branch edits a file that they may
    // be made from.
    let has_secrets = is_outside(SECRETS_FILE);
    let name = match (has_secrets, context.tags.is_empty()) {
        _ if !files.may_edit_values => None,
        (true, _) => Some(format!("values such as those of {SECRETS_FILE}")),
        (false, false) => Some("values such as those of -t".to_owned()),
        (false, true) => None,
    };
    OutsideValues {
        variables: BTreeSet::new(),
        of_any_node: name,
    }
}
