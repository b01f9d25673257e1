//! Reads a branch and its base with the same records, for a plan with `-base`.

use super::commits;
use super::pending::PendingRun;
use crate::context::Context;
use crate::error::Error;
use crate::platform::git::MergeBase;
use pravo_actors::branch::{Branch, BranchWrites, CommitConfig};
use pravo_actors::{CommitRelation, applied_records};
use pravo_model::policy::Policies;
use pravo_model::text::one_line;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Diagnostic, Mode, Outputs, TransactionId};
use pravo_spec::CachedConfig;
use pravo_store::{Records, State};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The time by which the clock of a commit's author may be ahead of those that write the log.
const CLOCK_SKEW: Duration = Duration::from_secs(2 * 3600);

/// The number of transactions in which the removal of a record is looked for.
const RECENT_TRANSACTIONS: usize = 100;

/// Returns the edits that the checkout has made since it left the branch `reference`.
/// The specification is left as it is for the plan.
///
/// # Errors
/// Fails if the base can't be found or read, or if others have changed what the branch edits.
pub(super) fn compare(pending_run: &PendingRun<'_>, reference: &str) -> Result<Branch, Error> {
    let context = pending_run.context;
    let root = &pending_run.specification;
    let state = &pending_run.opened.state;

    let flag = format!("-base {}", one_line(reference));
    let base = find_base(context, root, reference).map_err(|it| format!("{flag}: {it}"))?;
    let records = &applied_records(&pending_run.loaded.records);

    // The base gets the providers of the branch, whatever it asks for.
    let read = |context: &Context, specification: CachedConfig| -> Result<CommitConfig, Error> {
        let installed = commits::providers_for(context, root, &specification, records)?;
        let (files, now) = (&base.origin.files, context.now());
        Ok(CommitConfig::read(
            Box::new(specification),
            installed,
            records,
            files,
            now,
        )?)
    };
    let own = read(context, context.cached_config()?)?;

    // What a planned output of another root reaches then differs between the two texts.
    let recorded = context.without_planned_outputs();
    let of_base = recorded.for_snapshot(Arc::clone(&base.snapshot));
    let was = commits::load(&of_base).and_then(|found| {
        let of_this_state = found.filter(|it| commits::have_same_state(context, root, it));
        of_this_state.map(|it| read(&of_base, it)).transpose()
    });
    base.snapshot
        .check()
        .map_err(|it| format!("{flag}: {it}"))?;
    let was = was.map_err(|error| {
        let commit = short_hash(&base.commit);
        let summary = format!("{flag}: the commit {commit} can't be evaluated here:");
        let diagnostic = Diagnostic::error(summary).with_causes(error.diagnostics());
        let help = "this is an error of the base; plan without -base, which shows all that is not \
                    applied yet";
        Error::Failed(vec![diagnostic.with_help(help)])
    })?;

    // Without a base, each record would pass for the work of others, and no edit would show.
    let is_of_branch = |commit: &str| base.origin.commits.contains(commit);
    let mut resources = records.values().filter(|it| it.mode == Mode::Managed);
    if was.is_none() && !resources.all(|it| it.extras.commit.as_deref().is_some_and(is_of_branch)) {
        let summary = format!(
            "{flag}: the commit {} has no root for this state in this directory, but the state has \
             resources",
            short_hash(&base.commit)
        );
        let help = "plan without -base; rename a root or move its state in a commit of its own";
        return Err(Error::Failed(vec![
            Diagnostic::error(summary).with_help(help),
        ]));
    }
    let was = was.unwrap_or_default();

    let written = written_by_branch(context, state, &base, |outputs, policies| {
        own.has_unexplained_differences(&was, records, outputs, policies)
    })?;
    Ok(Branch::between(
        was,
        &own,
        records,
        &base.origin,
        written,
        |nodes| {
            written_by_ancestors(context, state, &base, records, nodes)
                .map_err(Error::into_run_error)
        },
    )?)
}

/// Returns the nodes whose records were last written by the base, by an ancestor of it, or never.
/// An apply of uncommitted files is not the work of the commit that it names.
fn written_by_ancestors(
    context: &Context,
    state: &State,
    base: &MergeBase,
    records: &Records,
    mut nodes: Vec<&Address>,
) -> Result<BTreeSet<Address>, Error> {
    let mut log = Vec::new();
    if nodes.iter().any(|it| !records.contains_key(*it)) {
        log =
            context.wait(async { state.transactions(RECENT_TRANSACTIONS).await?.into_whole() })?;
    }

    // The commit of each last write, if it had one. Only the log knows who has removed a record.
    let mut writers = BTreeMap::new();
    for transaction in log.iter().rev() {
        let commit = transaction.holder.commit.as_ref().filter(|it| !it.dirty);
        let commit = commit.map(|it| it.hash.as_str());
        writers.extend(transaction.changes.iter().map(|it| (&it.addr, commit)));
    }

    let recorded = Vec::from_iter(nodes.iter().filter_map(|it| records.get(*it)));
    let transactions = recorded.iter().filter_map(|it| it.txn.clone()).collect();
    let authors = context.wait(async { Ok::<_, Error>(state.authors(transactions).await) })?;
    for record in recorded {
        let author = record.txn.as_ref().and_then(|it| authors.get(it));
        let is_dirty = author.is_some_and(|it| it.commit.as_ref().is_some_and(|it| it.dirty));
        let commit = record.extras.commit.as_deref().filter(|_| !is_dirty);
        writers.insert(&record.addr, commit);
    }

    let commits = BTreeSet::from_iter(nodes.iter().filter_map(|it| *writers.get(it)?));
    let commits = Vec::from_iter(commits.into_iter().filter(|it| *it != base.commit));
    let mut ancestors = BTreeSet::from([base.commit.as_str()]);
    if !commits.is_empty() {
        let related = commits
            .iter()
            .zip(context.ancestry().relations(&base.commit, &commits));
        ancestors
            .extend(related.filter_map(|(it, is)| (is == CommitRelation::Older).then_some(it)));
    }

    nodes.retain(|node| match writers.get(node) {
        Some(commit) => commit.is_some_and(|it| ancestors.contains(it)),
        None => true,
    });
    Ok(nodes.into_iter().cloned().collect())
}

fn find_base(context: &Context, root: &CachedConfig, reference: &str) -> Result<MergeBase, String> {
    let with_advice = |problem| format!("{problem}; no edit would show, so plan without -base");
    commits::refuse_cached_root(context).map_err(with_advice)?;

    let git = context.git();
    let bases = &context.command_inputs.bases;
    let base = bases.find(&git, &context.root, reference)?;
    commits::refuse_generated_sources(context, root, |it| base.snapshot.shares(it))
        .map_err(with_advice)?;
    Ok(base)
}

/// Looks up in the log what commits of the branch were the last to write, if `is_needed` says so
/// for the recorded outputs and policies.
fn written_by_branch(
    context: &Context,
    state: &State,
    base: &MergeBase,
    is_needed: impl FnOnce(&Outputs, &Policies) -> bool,
) -> Result<BranchWrites, Error> {
    let Some(began) = base.began else {
        return Ok(BranchWrites::default());
    };
    let outputs = context.wait(state.outputs())?.unwrap_or_default();
    if !is_needed(&outputs, &context.wait(state.policies())?) {
        return Ok(BranchWrites::default());
    }

    let pending_run = TransactionId::bound(began.min(context.now()), CLOCK_SKEW);
    let log = context.wait(async {
        let ids = state.transaction_ids_after(&pending_run).await?;
        state.some_transactions(&ids).await.into_whole()
    })?;
    Ok(BranchWrites::by(&base.origin.commits, &log))
}
